#!/bin/bash
# Checks that each waiting job runs exactly once, or is reported as lost with its node, whatever fails.
# wide: 1,000 waiting jobs through kill -9, a partition, and power cuts of a node and of home; a full disk; dead locks
# campaign: 1,000 jobs for each fault; --retry with a dead node; a damaged file
# time limit: 1200 s
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
lab_need 4
. "$test_dir/queue.sh"
needs_fail_points
on_exit "for n in n1 n2 n3; do lab start \$n; lab net \$n heal; done >/dev/null 2>&1"

boots() {
	lab start "$1"
	wait_for 60 lab sh "$1" mosixctl status
	shorten recall/dial-ms 3000 "$1"
}
fail_at() { test_number "$2" "$3" "$1"; }
mend() { lab sh "$1" rm -f "/run/mosix-fail/$2"; }

# Job number I of the file "jobs" appends I to the file "ran". The last hundred wait until all faults are over.
submit_many() {
	afresh
	gate=$(submit --on n4 sh -c 'until [ -e over ]; do sleep 0.5; done')
	here sh -c ': >ran; seq 1000 | sed "s/.*/echo & >>ran; [ -e over ] || sleep 0.3/" >lines
		{ head -n 900 lines | mosix-batch --detach; tail -n 100 lines | mosix-batch --detach --after "$0"; } >jobs' "$gate"
}
runs() { here sh -c 'wc -l <ran'; }
has_run() { [ "$(runs)" -ge "$1" ]; }
goes_on() {
	local wanted=$(($(runs) + 10))
	wait_for 30 has_run $((wanted < 800 ? wanted : 800))
}

# each_ran_once [NODE...]: only the jobs that these nodes had at their death may be lost
each_ran_once() {
	here touch over
	here sh -c 'timeout 600 mosixctl wait --json $(cat jobs) >ends; true'
	here python3 - "$cpus" "${@#n}" <<-'PY'
		import collections, json, sys
		cpus, *dead = map(int, sys.argv[1:])
		runs = collections.Counter(map(int, open("ran")))
		ends = {end["job"]: end for end in json.load(open("ends"))["jobs"]}
		jobs = open("jobs").read().split()
		assert len(set(jobs)) == 1000
		for line, job in enumerate(jobs, 1):
		    end = ends[job]
		    if end["lost"]:
		        assert end["node"] in dead and runs[line] <= 1, (end, runs[line])
		    elif end["exit_status"] and 1 in dead:
		        assert "its home was restarted" in str(end) and runs[line] == 1, (end, runs[line])
		    else:
		        assert end["exit_status"] == 0 and runs[line] == 1, (end, runs[line])
		print("# lost:", sum(end["lost"] for end in ends.values()))
	PY
}

crashes() {
	local point node
	for point in queue/granted daemon/job.recorded $(in_campaign ledger/write ledger/written); do
		fail_at n1 "$point" kill
		wait_for 20 lab sh n1 test ! -e "/run/mosix-fail/${point/\//.}"
		lab sh n1 systemctl restart mosixd
		goes_on
	done
	for node in n1 n2 $(in_campaign n{1,2,1,3,1,2,1,3}); do
		crash "$node"
		goes_on
	done
}

partition() {
	lab split n2 n3
	goes_on
	! campaign || wait_for 30 fails no_link_down
	for node in n1 n2 n3 n4; do lab net $node heal; done
	goes_on
}

dead_node() {
	lab kill n3
	goes_on
	boots n3
}

reboot() {
	lab kill n1
	boots n1
	goes_on
	wait_for 60 here sh -c "mosixctl ps -o state $gate | grep running"
	here mosixctl continue "$gate"
}

# survive FAULTS [DEAD-NODE...]
survive() {
	local fault
	submit_many
	goes_on
	for fault in $1; do $fault; done
	each_ran_once "${@:2}"
}
if campaign; then
	try "1,000 jobs run exactly once through kill -9 of mosixd" survive crashes
	try "... through a partition" survive partition
	try "... or are lost with a node that dies" survive dead_node n3
	try "... or with their home, whose reboot the waiting ones survive" survive reboot n1
fi
try "1,000 jobs run exactly once or are lost with their node, through all faults" \
	survive "crashes partition dead_node reboot" n1 n3

# recorded_start FAULT...: home has recorded the start, but not sent it
recorded_start() {
	local job blocker
	afresh
	blocker=$(occupy n2)
	job=$(submit --on n2 sh -c 'echo once >>ran')
	fail_at n1 daemon/job.recorded pause
	lab sh n2 pkill -u alice -x sleep
	wait_for 20 lab sh n1 test -e /run/mosix-fail/daemon.job.recorded.reached
	"$@"
	mend n1 daemon.job.recorded.reached
	mend n1 daemon.job.recorded
	ends_with 0 "$job"
	ends_with 143 "$blocker"
	assert_eq "$(here cat ran)" once
}
! campaign || try "a job whose start a power cut of home has held back runs later" recorded_start eval "lab kill n1; boots n1"
! campaign || try "a job whose grant its node has forgotten runs once" recorded_start crash n2

# The second task starts while the disk takes no entries of the queue.
unrecorded_task() {
	local array
	afresh
	array=$(here mosix-run --array 1-2%1 --on n1 --retry 1 -o /dev/null sh -c \
		'echo $MOSIX_INDEX >>ran; sync . ran; until [ -e go$MOSIX_INDEX ]; do sleep 0.1; done')
	wait_for 20 here test -s ran
	fail_at n1 ledger/write pause
	here touch go1
	wait_for 20 here grep -qx 2 ran
	lab kill n1
	boots n1
	here touch go1 go2
	ends_with 0 "$array"
	assert_eq "$(here grep -cx 2 ran)" 2 "tries of the second task"
}
try "a task that has only just started keeps its --retry through a power cut of home" unrecorded_task

# A machine without power closes no connection, so home's file server still holds its locks.
own_locks() {
	local retried recovered
	local program='exec 3>>$0; flock -n 3 || exit 9; : >$0.held; until [ -e go ]; do sleep 0.2; done'
	afresh
	retried=$(submit -n n2 --retry 1 sh -c "$program" one)
	recovered=$(here mosix-run -d -n n2 --recover --checkpoint-every 1h --checkpoint-file saved sh -c "$program" two)
	wait_for 20 here test -e one.held -a -e two.held
	wait_for 20 here mosixctl checkpoint "$recovered" saved
	lab net n2 cut
	lab kill n2
	boots n2
	lab net n2 heal
	here touch go
	ends_with 0 "$retried"
	ends_with 0 "$recovered"
}
try "the locks that jobs had on a rebooted node hinder neither --retry nor --recover" own_locks

full_disk() {
	local blocker job
	afresh
	blocker=$(occupy n2)
	job=$(submit --on n2 sh -c 'echo once >>ran')
	on_exit "lab sh n1 umount -ql /var/lib/mosix"
	lab sh n1 mount --bind -o ro /var/lib/mosix /var/lib/mosix
	assert_match "$(fails submit sh -c 'echo refused >>ran' 2>&1)" "/var/lib/mosix"
	here mosixctl kill "$blocker"
	wait_for 10 explains "$job" "cannot write"
	lab sh n1 umount -l /var/lib/mosix
	campaign || crash n1
	ends_with 0 "$job"
	assert_eq "$(here cat ran)" once
}
try "while the disk takes no writes, new jobs are refused and the others wait" full_disk

campaign || exit 0

retry_elsewhere() {
	local blocker job
	afresh
	lab sh n1 sh -c 'printf "[cluster]\ngrace = 1\n" >/etc/mosix/mosixd.conf; systemctl reload mosixd'
	blocker=$(occupy n2)
	job=$(submit --on n2,n3 --retry 1 -o out sh -c 'echo try; [ $(wc -l <out) = 2 ] || sleep 1000')
	wait_for 20 here test -s out
	lab net n3 cut
	here mosixctl kill "$blocker"
	ends_with 0 "$job"
	lab sh n3 sh -c 'grep -x 1 $(find /sys/fs/cgroup -path "*/jobs/$0.*/cgroup.freeze")' "$job"
	lab net n3 heal
	wait_for 30 fails lab sh n3 pgrep -u alice sleep
}
try "--retry replaces a job on a silent node, where the old copy stands still" retry_elsewhere

damaged() {
	local blocker jobs=()
	afresh
	blocker=$(occupy n2)
	for name in before victim after; do jobs+=("$(submit --on n2 -J $name true)"); done
	lab sh n1 sh -c 'systemctl stop mosixd; sed -i s/victim/damage/ /var/lib/mosix/queue; systemctl start mosixd'
	wait_for 10 log_has n1 "damaged entries of /var/lib/mosix/queue"
	here mosixctl kill "$blocker"
	ends_with 0 "${jobs[0]}" "${jobs[2]}"
}
try "a damaged entry on disk is reported, and costs no other job" damaged
