#!/bin/bash
# Checks how a job's memory crosses the link, by counting the bytes that the destination's network card receives.
# wide: equal pages are sent once, slow links compress, memory is reserved, all mappings are sent before the freeze
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
if [[ ${LAB_MESON_ARGS:-} =~ sanitize ]]; then lab_need 4; else lab_need 4 --mem 512M; fi
unbalanced
needs_fail_points
on_exit 'lab net n1 heal; each_node_up rm -rf /run/mosix-fail'
for program in fill.py mappings.py merges.py reads_mapping.py; do
	lab push n1 "$test_dir/../payload/$program" "$job_base/$program"
done

start() { # NAME NODE KIND MIB
	job_dir "$1"
	job_start "$1" -n "$2" -- "$job_base/fill.py $3 $4"
	wait_for 30 job_more_lines "$1" 0
}
ends_well() { # NAME
	lab sh n1 mosixctl kill -TERM "$(job_id "$1")"
	job_wait "$1" 20
}
received_mib() { lab sh "$1" awk '$1 == "eth0:" { print int($2 / 1048576) }' /proc/net/dev; }

# carries KIND LEAST MOST: checks that moving a job of 64 MiB sends LEAST to MOST MiB. The job moves home, so that its
# file accesses add no traffic.
carries() {
	local before mib
	start "$1" n2 "$1" 64
	before=$(received_mib n1)
	job_move "$1" n1
	mib=$(($(received_mib n1) - before))
	ends_well "$1"
	echo "# $mib MiB"
	assert_between "$mib" "$2" "$3" "MiB that the link carried"
}
try "pages of zeros travel once" carries zeros 0 16
lab net n1 rate 200mbit
try "a slow link carries compressed memory" carries text 0 32

fast_writer() {
	job_dir writer
	job_start writer -n n2 -- "$job_base/fill.py restless 16"
	wait_for 30 job_more_lines writer 0
	lab net n1 rate 50mbit
	assert_match "$(lab sh n1 mosixctl migrate "$(job_id writer)" n1 2>&1)" 'will stand still for about [0-9.]+ s.moved'
	ends_well writer
}
try "a job that writes faster than the link moves, and its user is warned" fast_writer
lab net n1 heal

hold() { lab sh "$1" sh -c 'mkdir -p /run/mosix-fail && echo pause >/run/mosix-fail/ckpt.$0' "$2"; } # NODE POINT
held() { wait_for 20 lab sh "$1" test -e "/run/mosix-fail/ckpt.$2.reached"; }                         # NODE POINT

# moves_at_once NAME: resumes the job's move from n2, which is paused before the freeze, and checks that it does not
# send the job's 32 MiB again
moves_at_once() {
	local before
	before=$(received_mib n1)
	lab sh n2 rm -r /run/mosix-fail
	wait $!
	assert_between $(($(received_mib n1) - before)) 0 30 "MiB that the link carried from the freeze on"
	ends_well "$1"
}

copied_early() { # NAME PAYLOAD-COMMAND
	job_dir "$1"
	job_start "$1" -n n2 --own-shm --own-ipc -- "$job_base/$2"
	wait_for 30 job_more_lines "$1" 0
	hold n2 before-freeze
	lab sh n1 mosixctl migrate "$(job_id "$1")" n1 &
	held n2 before-freeze
	lab sh n2 pkill -USR1 -u "$job_user" -f "python3 $job_base/$2"
	wait_for 10 job_more_lines "$1" 1
	moves_at_once "$1"
}
for kind in anonymous memfd system-v shm deleted-shm private-file private-after-fork; do
	try "a mapping travels before the freeze, and its last changes follow: $kind" \
		copied_early $kind "mappings.py $kind 32 100" # the last page is incomplete
done
try "a small mapping that tracking merges with a new one keeps its last changes" copied_early merges merges.py

maps_file() { # NAME [REDIRECTION]: starts a job that maps a new file of 32 MiB, and sets $data to that
	data=$job_base/work/$1/data
	job_dir "$1"
	lab sh -u "$job_user" n1 sh -c "head -c 32M /dev/urandom >$data && chmod 644 $data"
	job_start "$1" -n n1 -- "sh -c 'exec $job_base/reads_mapping.py ${2:-}'"
	wait_for 30 job_more_lines "$1" 0
}
move_until_freeze() { # NAME
	hold n1 before-freeze
	test_number ckpt/fetch-ms 20000 n2
	lab sh n1 mosixctl migrate "$(job_id "$1")" n2 &
	held n1 before-freeze
}
reads_file_there() { # NAME LINES: lets the move go on, and has the job read its mapping again
	each_node_up rm -rf /run/mosix-fail
	wait $!
	lab sh n1 mosixctl kill -USR1 "$(job_id "$1")"
	wait_for 30 job_more_lines "$1" "$2"
	assert_eq "$(lab sh n1 tail -n 1 "$job_base/work/$1/out")  $data" "$(lab sh n1 md5sum "$data")" "sum of the mapping"
	ends_well "$1"
}

# is_calm FILE: home lets another node keep the pages only of a file that has not just changed
is_calm() { lab sh n1 sh -c '[ $(($(date +%s) - $(stat -c %Z "$0"))) -gt "$1" ]' "$1" "$calm_seconds"; }
calm_seconds=2
printf '%s\n' 6.13 "$(uname -r)" | sort --check=quiet --version-sort || calm_seconds=10

fetches_file() { # NAME MODE BEFORE AFTER: how many times the file crosses the link before and after the freeze
	local data before frozen
	maps_file "$1"
	lab sh n1 chmod "$2" "$data"
	wait_for 11 is_calm "$data"
	before=$(received_mib n2)
	move_until_freeze "$1"
	frozen=$(received_mib n2)
	[ "$2" = 644 ] || lab sh n1 chmod 644 "$data"
	reads_file_there "$1" 1
	assert_eq "$(((frozen - before) / 32)) $((($(received_mib n2) - frozen) / 32))" "$3 $4" "crossings of the file"
}
try "the destination fetches a job's mapped file before the freeze, and keeps it" fetches_file library 644 1 0
try "it does not fetch a file that the user may not open" fetches_file secret 000 0 1

changed_by_another() {
	local data
	maps_file changed
	move_until_freeze changed
	lab sh n1 sh -c "echo changed | dd of=$data bs=1 seek=5000 conv=notrunc status=none"
	reads_file_there changed 1
}
try "the job sees a change that another program has made to the fetched file" changed_by_another

changed_by_itself() {
	local data
	maps_file changes '9<>data'
	move_until_freeze changes
	lab sh n1 pkill -USR2 -u "$job_user" -f "^/usr/bin/python3 $job_base/reads_mapping.py"
	wait_for 10 job_more_lines changes 1
	reads_file_there changes 2
}
try "the job sees a change that it has made to the fetched file" changed_by_itself

started_meanwhile() {
	job_dir late
	job_start late -n n2 -- "bash -c 'echo; until [ -e go ]; do sleep 0.05; done; exec $job_base/fill.py noise 32'"
	wait_for 30 job_more_lines late 0
	hold n2 copied
	hold n2 before-freeze
	lab sh n1 mosixctl migrate "$(job_id late)" n1 &
	held n2 copied
	lab sh n1 touch "$job_base/work/late/go"
	wait_for 30 job_more_lines late 1
	lab sh n2 rm /run/mosix-fail/ckpt.copied
	held n2 before-freeze
	lab sh n2 sh -c 'grep -q "^VmFlags:.* uw" /proc/$(pgrep -u $0 -f "python3 .*fill.py noise")/smaps' "$job_user"
	moves_at_once late
}
try "a large program that starts during the copy is tracked and copied, too" started_meanwhile

criu_waits() { lab sh n2 sh -c 'grep -q lock /proc/$(pgrep -x criu)/wchan'; }
last_round_fails() { # NAME NODE: kills the worker on NODE during the last round
	local move
	start "$1" n2 restless 32
	hold n2 last-round
	lab sh n1 mosixctl migrate "$(job_id "$1")" n1 &
	move=$!
	held n2 last-round
	wait_for 20 criu_waits
	lab sh "$2" pkill -KILL -x mosix-ckpt
	lab sh n2 rm -r /run/mosix-fail
	fails wait "$move"
	job_move "$1" n3
	ends_well "$1"
}
try "the job continues if the source's worker dies while criu waits for the last round" last_round_fails source n2
try "the job continues if the destination's worker dies while criu waits for the last round" \
	last_round_fails destination n1

copies_at() { # NICE NODE COMMAND...: COMMAND makes the job leave NODE; the worker must run at NICE
	local nice
	hold "$2" copied
	lab sh "${@:2}" &
	held "$2" copied
	nice=$(lab sh "$2" ps -C mosix-ckpt -o ni=,args= | awk '/ source / { print $1 }')
	lab sh "$2" rm -r /run/mosix-fail
	wait $!
	assert_eq "$nice" "$1" "nice value of the worker"
}
priority() {
	start polite n1 zeros 1
	copies_at 0 n1 mosixctl migrate "$(job_id polite)" n2
	copies_at -10 n2 mosixctl drain
	ends_well polite
}
try "the worker has priority over jobs only when its node is drained" priority
lab sh n2 mosixctl undrain >/dev/null

refused() { # NAME MODE
	local before
	before=$(received_mib n2)
	assert_match "$(lab sh n1 mosixctl migrate --mode "$2" "$(job_id "$1")" n2 2>&1)" \
		'needs 2[0-9][0-9] MiB, but the destination has room for [0-9]+ MiB beside the jobs that are moving there'
	assert_between $(($(received_mib n2) - before)) 0 1 "MiB that the link carried"
}

# n2 has room for one of the two jobs.
reserved() {
	local move
	[ -z "$sanitizers" ] || skip "these nodes have too little memory for sanitizers"
	start first n3 zeros 240
	start second n4 zeros 240
	hold n2 reserved
	lab sh n1 mosixctl migrate "$(job_id first)" n2 &
	move=$!
	held n2 reserved
	refused second live
	refused second stop
	lab sh n2 sh -c 'kill -KILL $(pgrep -o -x mosix-ckpt) && rm -r /run/mosix-fail'
	fails wait "$move"
	job_move second n2
	ends_well first
	ends_well second
}
try "a move is refused while another move has reserved the memory, until that move's worker dies" reserved
