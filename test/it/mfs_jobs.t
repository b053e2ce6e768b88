#!/bin/bash
# mfs_jobs.t - checks that jobs keep using their home's files across moves and crashes of mosix-mfs and mosix-mfsd
# wide: jobs keep running when the processes of /mfs are killed
# campaign: more kills and more moves
# time limit: 400 s
# shellcheck source=test/it/lib.sh
. "$(dirname "$(realpath "$0")")/lib.sh"
# shellcheck source=test/it/jobs.sh
. "$test_dir/jobs.sh"
relayed_output
lab_need 3
unbalanced
on_exit "each_node_up rm -rf /run/mosix-fail"

lab sh -u alice n1 mkdir -p payload work
for program in steady mapped_job watcher; do
	lab push n1 "$test_dir/mfs/$program.py" /home/alice/payload/$program.py
done
lab sh n1 chown -R alice: /home/alice/payload

# The nodes find each other some time after they have booted.
wait_for 20 lab sh n1 mosix-run -n 2 true

rounds() { lab sh n1 sh -c "wc -l </home/alice/work/$1/log 2>/dev/null || echo 0"; }
more_than() { [ "$(rounds "$1")" -gt "$2" ]; }

# progresses NAME: waits until the job has done three more rounds
progresses() { wait_for 60 more_than "$1" $(($(rounds "$1") + 2)); }

# pid_of NODE NAME: prints the pid of the process; fails if there is none
pid_of() { lab sh "$1" pgrep -x "$2"; }

# kill_and_wait NODE NAME...: kills these processes at once, then waits until they have been restarted
kill_and_wait() {
	local node=$1 name pid pids=()
	shift
	[[ " $* " != *" mosix-mfs "* ]] || needs_repeats
	for name in "$@"; do
		wait_for 20 pid_of "$node" "$name"
		pids+=("$(pid_of "$node" "$name")")
	done
	lab sh "$node" kill -9 "${pids[@]}"
	for name in "$@"; do
		wait_for 20 has_new_pid "$node" "$name" "${pids[*]}"
	done
}
has_new_pid() {
	local pid
	pid=$(pid_of "$1" "$2") && [[ " $3 " != *" $pid "* ]]
}

# survives_kills NAME NODE PROCESS... [-- ARG]: checks that a job on n2 keeps working while these processes are killed
survives_kills() {
	local name=$1 node=$2 args=() processes=()
	shift 2
	while [ $# -gt 0 ] && [ "$1" != -- ]; do
		processes+=("$1")
		shift
	done
	[ $# = 0 ] || args=("${@:2}")
	job_dir "$name"
	job_start "$name" -n 2 -- "python3 $job_base/payload/steady.py . ${args[*]}"
	progresses "$name"
	for _ in $(seq "$(campaign && echo 4 || echo 1)"); do
		kill_and_wait "$node" "${processes[@]}"
		progresses "$name"
	done
	lab sh n1 touch "$job_base/work/$name/stop"
	job_wait "$name" 60
	assert_eq "$(lab sh n1 cat "$job_base/work/$name/out")" right "the job's output"
}

try "a job's files stay open when its mosix-mfs is killed" survives_kills client n2 mosix-mfs -- unlinked
try "... together with mosixd" survives_kills both n2 mosixd mosix-mfs -- unlinked
try "... and when the server at home is killed" survives_kills server n1 mosix-mfsd

watcher_hears() { # NAME: writes to that file, and succeeds if the job has heard of it
	lab sh -u alice n1 sh -c "cd $job_base/work/watcher && echo line >>$1 && grep -qx 'written $1' out"
}
locked_watcher() {
	job_dir watcher
	lab sh -u alice n1 touch "$job_base/work/watcher/"{first,second}
	job_start watcher -n n2 --lock -- "python3 $job_base/payload/watcher.py first second"
	wait_for 20 watcher_hears first
	kill_and_wait n2 mosix-mfs
	wait_for 30 watcher_hears second
	lab sh n1 mosixctl kill "$(job_id watcher)"
	wait_for 20 job_ended watcher
}
try "a job that cannot come home hears of writes there, also after mosix-mfs has died" locked_watcher

# While a job moves, its copy on the other node has the same files open for writing. That copy must not count as a
# second writer, which would keep the job from mapping the files.
mapping_survives_moves() {
	local node
	job_dir mapped
	lab sh -u alice n1 truncate -s 4096 "$job_base/work/mapped/table"
	job_start mapped -n 2 -- "python3 $job_base/payload/mapped_job.py"
	job_goes_on mapped
	for node in n3 n1 n2 $(in_campaign n3 n2 n1 n3 n2); do
		job_move mapped "$node"
		job_goes_on mapped
	done
	lab sh n1 touch "$job_base/work/mapped/stop"
	job_wait mapped 60
	assert_eq "$(lab sh n1 od -An -tu4 -N4 "$job_base/work/mapped/table" | xargs)" \
		"$(lab sh n1 tail -n1 "$job_base/work/mapped/out")" "the last number in the file"
}
try "a job shares memory through a file before, while and after it moves" mapping_survives_moves

# If the kernel cannot resend FUSE requests, mosix-mfs gets a fresh mount: open files are lost, everything else works.
old_kernel() {
	needs_fail_points
	lab sh n2 sh -c 'mkdir -p /run/mosix-fail && echo 6012050 >/run/mosix-fail/mfs.kernel'
	kill_and_wait n2 mosix-mfs
	wait_for 60 lab sh n1 mosix-run -n 2 true
	lab sh n2 rm -r /run/mosix-fail
	kill_and_wait n2 mosix-mfs
	wait_for 60 lab sh n1 mosix-run -n 2 true
}
try "on a kernel that cannot resend FUSE requests, jobs start after mosix-mfs has died" old_kernel

# The server dies after it has appended the data, but before it replies.
append_replayed_once() {
	needs_fail_points
	# The directory is world-writable, because the server acts as the user.
	lab sh n1 sh -c 'install -m 777 -d /run/mosix-fail && echo kill >/run/mosix-fail/mfsfuse.server.written'
	lab sh -u alice n1 sh -c 'rm -f work/appended && exec mosix-run -n 2 sh -c "for i in 1 2 3; do echo \$i; done >>work/appended"'
	fails lab sh n1 test -e /run/mosix-fail/mfsfuse.server.written
	assert_eq "$(lab sh n1 cat /home/alice/work/appended | xargs)" "1 2 3" "what was appended"
}
try "an append happens once if the server dies before its reply" append_replayed_once

# A job changes a directory, and the kernel holds the directory's lock until home replies. The next mosix-mfs
# invalidates names in that directory, and so waits for the lock. If it is killed then, it cannot exit until a third
# one answers the job's request.
killed_while_invalidating() {
	local name=locked pid
	needs_fail_points
	job_dir "$name"
	test_number mfs/restless-seconds 1 n1
	lab push n1 - "$job_base/work/$name/locked.py" <<-'PY'
		import os
		os.mkdir("only")
		while not os.path.exists("stop"):
		    os.path.exists("only/none")
		    os.mkdir("only/new")
		    os.rmdir("only/new")
		    print("changed", flush=True)
	PY
	job_start "$name" -n 2 -- "python3 locked.py"
	job_goes_on "$name"
	sleep 1.5 # after a second n2 may cache names in the new directory
	job_goes_on "$name"
	lab sh n1 sh -c 'echo pause >/run/mosix-fail/mfs.done'
	wait_for 10 lab sh n1 test -e /run/mosix-fail/mfs.done.reached
	pid=$(pid_of n2 mosix-mfs)
	lab sh n2 kill -9 "$pid"
	wait_for 20 new_client_invalidates "$pid"
	pid=$(pid_of n2 mosix-mfs)
	lab sh n2 kill -9 "$pid"
	wait_for 20 has_new_pid n2 mosix-mfs "$pid"
	lab sh n1 rm -r /run/mosix-fail
	job_goes_on "$name"
	lab sh n1 touch "$job_base/work/$name/stop"
	job_wait "$name" 60
}
new_client_invalidates() { # PID: succeeds if a mosix-mfs other than PID is blocked in an invalidation
	has_new_pid n2 mosix-mfs "$1" &&
		lab sh n2 sh -c 'grep -q fuse_reverse_inval /proc/$(pgrep -x mosix-mfs)/task/*/stack'
}
try "a job survives a kill of mosix-mfs while that waits for the lock of the job's directory" killed_while_invalidating

# If the client crashes at every start, jobs must get errors instead of hanging, and new jobs must work.
client_keeps_crashing() {
	local name=hopeless before
	job_dir "$name"
	job_start "$name" -n 2 -- "python3 $job_base/payload/steady.py ."
	progresses "$name"
	shorten mfs/backoff-ms 200 n2 # the longest pause before a restart
	before=$(log_count n2 "mosix-mfs cannot resume its mount")
	wait_for 20 gives_up "$before"
	wait_for 30 job_ended "$name"
	fails lab sh n1 grep -x 0 "$job_base/work/$name/rc"
	wait_for 20 lab sh n2 test -d /run/mosix/mfs/1/etc
	assert_eq "$(lab sh -u alice n1 mosix-run -n 2 -- cat /etc/hostname)" n1 "a new job"
}
gives_up() { # COUNT: kills mosix-mfs; succeeds once mosixd has logged more than COUNT times that it gives up
	lab sh n2 pkill -9 -x mosix-mfs
	log_has n2 "mosix-mfs cannot resume its mount" "$1"
}
try "if mosix-mfs keeps crashing, jobs get errors and the mount is replaced" client_keeps_crashing
