#!/bin/bash
# Moves payload/shared_memory.py, which changes each kind of shared memory while a fail point holds the move.
# everyday: shared memory arrives in the files that the job maps, with all late changes
# campaign: failures at the destination
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
lab_need 4
unbalanced
needs_fail_points
on_exit 'each_node_up rm -rf /run/mosix-fail'
lab push n1 "$test_dir/../payload/shared_memory.py" "$job_base/shared_memory.py"

start() { # NAME STEP...
	name=$1
	each_node_up rm -rf /run/mosix-fail
	test_number ckpt/slice-kib 700 n1 n2
	job_dir "$name"
	job_start "$name" -n n1 --own-shm --own-ipc -- "$job_base/shared_memory.py ${*:2}"
	wait_for 30 job_more_lines "$name" 0
	id=$(job_id "$name")
}
job_pid() { lab sh "$1" pgrep -n -u "$job_user" -f "^python3 $job_base/shared_memory.py"; } # NODE
step() { # NODE
	local lines
	lines=$(job_lines "$name")
	lab sh "$1" kill -USR1 "$(job_pid "$1")"
	wait_for 30 job_more_lines "$name" "$lines" || ! lab sh n1 cat "$job_base/work/$name/err"
}
ends_well() { step "$1" && job_wait "$name" 30; } # NODE

move_until() { # POINT FROM TO [OPTION]
	test_number "ckpt/$1" pause "$2"
	lab sh n1 mosixctl migrate "${@:4}" "$id" "$3" &
	wait_for 30 lab sh "$2" test -e "/run/mosix-fail/ckpt.$1.reached"
}
move_on() { # POINT FROM
	lab sh "$2" rm "/run/mosix-fail/ckpt.$1"{,.reached}
	wait $!
}

# shared_files NODE DIRECTORY: identifies the files of 2 MiB behind the links in a directory of /proc
shared_files() {
	lab sh "$1" sh -c "stat -L -c '%s %d:%i:%.9W' $2/* 2>/dev/null" | awk 'int($1 / 8192) == 256 { print $2 }' | sort -u
}
allocator() { lab sh n2 pgrep -x mosix-pages; }
worker_files() { shared_files n2 "/proc/$(lab sh n2 awk '/^PPid/ { print $2 }' "/proc/$(allocator)/status")/fd"; }
has_all_files() { [ "$(worker_files | wc -l)" = 10 ]; }
maps_all_pages() {
	lab sh n2 awk '/^RssShmem/ { exit $2 < 20000 }' "/proc/$(job_pid n2)/status" && ! lab sh n2 pgrep -x mosix-touch
}

in_place() {
	local prepared cgroup
	start place write check_with_times write check_with_times
	move_until before-freeze n1 n2
	wait_for 30 has_all_files
	prepared=$(worker_files)
	cgroup=$(lab sh n2 grep ^0:: "/proc/$(allocator)/cgroup")
	assert_eq "$(lab sh n2 cat "/proc/$(allocator)/oom_score_adj")" 1000 "the allocator's rank for the OOM killer"
	step n1
	move_on before-freeze n1
	assert_eq "$(shared_files n2 "/proc/$(job_pid n2)/map_files")" "$prepared" "files that the job maps"
	assert_eq "$(lab sh n2 grep ^0:: "/proc/$(job_pid n2)/cgroup")" "$cgroup" "cgroup that has allocated their pages"
	wait_for 30 maps_all_pages
	step n2
	move_until before-freeze n2 n1
	step n2
	move_on before-freeze n2
	ends_well n1
}
try "the job maps the files that received its pages, with the changes of children, descriptors and lost mappings" in_place

changes_at() { # POINT STEP...
	local i
	start "$2" "${@:2}" check
	move_until "$1" n1 n2
	for ((i = 1; i < $#; i++)); do step n1; done
	move_on "$1" n1
	ends_well n2
}
try "files grow, and change their names, keys, seals and mappings just before the freeze" changes_at before-freeze grow write reshape
try "files shrink after their pages have arrived" changes_at before-freeze cut
try "the source fills no hole that opens while it reads" changes_at shared-file punch
try "files shrink while the source reads them" changes_at shared-file shrink

# watched_move FROM TO STEPS: takes STEPS before the freeze, and prints how the last round has found their changes
watched_move() {
	local i
	{
		move_until before-freeze "$1" "$2" --trace
		for ((i = 0; i < $3; i++)); do step "$1"; done
		move_on before-freeze "$1"
	} 2>&1 | grep -o 'copied shared.*'
}

watched() {
	start watched store check store check store_in_mirror check_mirror write check
	test_number ckpt/watched-kib 1024 n1 n2
	test_number ckpt/pause-ms 20000 n1 n2
	assert_eq "$(watched_move n1 n2 1)" "copied shared writes" "first move"
	step n2
	assert_eq "$(watched_move n2 n1 1)" "copied shared writes" "move of restored memory"
	step n1
	assert_eq "$(watched_move n1 n2 1)" "copied shared memory" "move with a second mapping"
	step n2
	assert_eq "$(watched_move n2 n1 1)" "copied shared memory" "move with a fork"
	ends_well n1
}
try "only the written pages of anonymous memory are compared, unless the job maps it again" watched

refilled_holes() {
	start holes punch_and_spawn read_holes read_holes
	test_number ckpt/watched-kib 1024 n1
	test_number ckpt/pause-ms 20000 n1
	test_number ckpt/before-freeze pause n1
	move_until copied n1 n2
	step n1
	lab sh n1 rm /run/mosix-fail/ckpt.copied
	wait_for 30 lab sh n1 test -e /run/mosix-fail/ckpt.before-freeze.reached
	step n1
	move_on before-freeze n1
	ends_well n2
}
try "a page that was sent, removed and then only read arrives as zeros" refilled_holes

slow_destination() {
	start slow store check
	test_number ckpt/caught-up pause n2
	lab sh n1 mosixctl migrate "$id" n2 &
	wait_for 30 lab sh n2 test -e /run/mosix-fail/ckpt.caught-up.reached
	step n1
	move_on caught-up n2
	ends_well n2
}
try "the job runs until the destination has stored a large round" slow_destination

allocator_dies() {
	start dies grow check
	move_until before-freeze n1 n2
	wait_for 30 has_all_files
	lab sh n2 kill -KILL "$(allocator)"
	step n1
	if move_on before-freeze n1; then return 1; fi
	job_move "$name" n2
	ends_well n2
}

worker_dies() {
	start killed check
	test_number ckpt/received kill n2
	if lab sh n1 mosixctl migrate "$id" n2; then return 1; fi
	wait_for 30 lab sh n2 sh -c '! pgrep -x mosix-pages'
	ends_well n1
}

watcher_dies() {
	start unwatched write check
	test_number ckpt/watched-kib 1024 n1
	test_number ckpt/last-round kill n1
	if lab sh n1 mosixctl migrate "$id" n2; then return 1; fi
	step n1
	ends_well n1
}

watcher_dies_in_fork() {
	local pid worker lines
	start forking write check
	test_number ckpt/watched-kib 1024 n1
	test_number ckpt/pause-ms 20000 n1
	test_number ckpt/before-freeze stop n1
	pid=$(job_pid n1) lines=$(job_lines "$name")
	lab sh n1 mosixctl migrate "$id" n2 &
	wait_for 30 lab sh n1 pgrep -r T -x mosix-ckpt
	worker=$(lab sh n1 pgrep -r T -x mosix-ckpt)
	lab sh n1 kill -USR1 "$pid"
	wait_for 30 lab sh n1 grep -q '^State:.D' "/proc/$pid/status"
	lab sh n1 kill -KILL "$worker"
	if wait $!; then return 1; fi
	wait_for 30 job_more_lines "$name" "$lines"
	ends_well n1
}

holds_whole_job() {
	local cgroup state
	start held check
	cgroup=$(lab sh n1 sed -n s/^0:://p "/proc/$(job_pid n1)/cgroup")
	test_number ckpt/watched-kib 1024 n1
	test_number ckpt/pause-ms 20000 n1
	move_until injected n1 n2
	state=$(lab sh n1 ps -o state= -p "$(lab sh n1 pgrep -d, --cgroup "$cgroup")" | sort -u)
	move_on injected n1
	assert_eq "$state" t "state of the processes"
	ends_well n2
}

if campaign; then
	try "no process runs while another has the userfaultfd for shared memory" holds_whole_job
	try "a fork that waits for the worker goes on when the worker is killed" watcher_dies_in_fork
	try "the job can fork after the worker that watched its memory is killed" watcher_dies
	try "the job stays whole if its cgroup cannot pay for a page" allocator_dies
	try "the job stays whole if the destination's worker is killed" worker_dies
fi
try "nothing is left behind" wait_for 30 no_leftovers
