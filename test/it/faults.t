#!/bin/bash
# Kills a process, or freezes or cuts off a node, while a job moves from n2 to n3. Checks that exactly one copy of the
# job continues and that its output is correct. The home of all jobs is n1.
# everyday: a process is killed, or a node frozen or cut off, during a move: exactly one copy continues
# campaign: every fault point
# time limit: 1200 s
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
relayed_output
lab_need 4
unbalanced
needs_fail_points

for n in n1 n2 n3; do on_exit "lab net $n heal; lab thaw $n; lab sh $n rm -rf /run/mosix-fail"; done >/dev/null 2>&1

job=faults

# copies: prints a line "NODE JOB.GEN" for each copy that is able to run
copies() {
	local n id
	id=$(job_id $job) || return
	for n in n1 n2 n3; do
		# shellcheck disable=SC2016
		lab sh $n sh -c 'for g in $(find /sys/fs/cgroup -regex ".*/jobs/'"$id"'[.][0-9]*/cgroup.freeze"); do
			d=${g%/*}
			grep -q "populated 1" $d/cgroup.events && grep -q "frozen 0" $d/cgroup.events && echo '$n' ${d##*/}
		done; true'
	done
}

one_copy() {
	local found
	found=$(copies)
	assert_eq "$(wc -l <<<"$found")" 1 "copies that can run: $found" && [ -n "$found" ]
}

rounds() { lab sh n1 sh -c "cat /home/alice/work/$job/*.log | wc -l"; }

progresses() {
	local before
	before=$(rounds)
	wait_for 30 more_than "$before"
}
more_than() { [ "$(rounds)" -gt "$1" ]; }

# While the source is frozen, the one copy may be a restore that has yet to be given up.
runs_once() {
	state_is running && one_copy && assert_eq "$(copies | cut -d' ' -f1)" "n$(job_field $job node)" "node of the copy"
}

# settled: checks that exactly one copy runs, makes progress, and is on the node that home reports
settled() {
	wait_for 90 runs_once
	progresses
	runs_once
}
state_is() { assert_eq "$(job_field $job state)" "$1" state; }

at_n2() { [ "$(job_field $job node)" = 2 ] || job_move $job n2; }

# linked: succeeds if home has links to all other nodes and sees them as alive
linked() {
	lab sh n1 mosixctl nodes --json | python3 -c 'import json, sys
sys.exit(not all(n["up"] and n["state"] == "alive" for n in json.load(sys.stdin)["nodes"]))'
}

# arm NODE POINT ACTION: arms a fail point. First recovers from the previous step, which may have killed a mosixd, cut a
# link, or failed with its own fail point armed.
arm() {
	each_node_up rm -rf /run/mosix-fail
	wait_for 60 at_n2
	wait_for 20 linked
	lab sh "$1" sh -c "mkdir /run/mosix-fail && echo $3 >/run/mosix-fail/$2"
}

# fault NODE POINT ACTION: arms the fail point, moves the job from n2 to n3, and checks that it continues
fault() {
	local node=$1 point=$2 action=$3
	arm "$node" "$point" "$action"
	timeout 60 "$lab_command" sh n1 mosixctl migrate "$(job_id $job)" n3 >"$test_tmp/move" 2>&1 || true
	if [ "$action" != pause ] && lab sh "$node" test -e "/run/mosix-fail/$point"; then
		lab sh "$node" rm -f "/run/mosix-fail/$point"
		echo "the fail point $point was not reached on $node: $(cat "$test_tmp/move")"
		return 1
	fi
	settled || {
		cat "$test_tmp/move"
		return 1
	}
}

# at_pause NODE POINT COMMAND...: pauses the move at the fail point, runs COMMAND, and resumes the move
at_pause() {
	local node=$1 point=$2
	shift 2
	arm "$node" "$point" pause
	timeout 100 "$lab_command" sh n1 mosixctl migrate "$(job_id $job)" n3 >"$test_tmp/move" 2>&1 &
	wait_for 20 lab sh "$node" test -e "/run/mosix-fail/$point.reached"
	"$@"
	lab sh "$node" rm -f "/run/mosix-fail/$point" "/run/mosix-fail/$point.reached"
	wait_for 100 move_command_ended $!
	settled
}
move_command_ended() { ! kill -0 "$1" 2>/dev/null; }

# cut_off NODE, frozen NODE: cut off or freeze NODE until another node notices and drops the link
cut_off() { until_link_drops "$1" "lab net $1 cut" "lab net $1 heal"; }
frozen() { until_link_drops "$1" "lab freeze $1" "lab thaw $1"; }
until_link_drops() { # NODE FAULT REPAIR
	local witness=n1 line="^Link to $1 .*: silent" before status=0
	[ "$1" != n1 ] || witness=n2
	before=$(log_count $witness "$line")
	$2
	wait_for 20 log_has $witness "$line" "$before" || status=$?
	$3
	return $status
}

begin() {
	payload_install
	allsorts_start faults
	job_move faults n2
	progresses
}
try_or_end "a job runs on n2, its home is n1" begin

for point in daemon.move.commit-persisted $(in_campaign daemon.move.prepare daemon.move.begin daemon.move.dumped \
	daemon.move.ready daemon.move.commit-sent daemon.move.finished); do
	try "home: mosixd killed at $point" fault n1 $point kill
done
for point in daemon.source.dumped $(in_campaign daemon.source.begin daemon.source.decision-told); do
	try "source: mosixd killed at $point" fault n2 $point kill
done
for point in daemon.destination.ready $(in_campaign daemon.destination.prepare daemon.destination.decision-told); do
	try "destination: mosixd killed at $point" fault n3 $point kill
done
for point in ckpt.confirmed $(in_campaign ckpt.pre-dump ckpt.seized ckpt.frozen-again ckpt.commit); do
	try "source: worker killed at $point" fault n2 $point kill
done
for point in ckpt.received $(in_campaign ckpt.setup-namespaces ckpt.post-restore ckpt.pre-resume ckpt.restored); do
	try "destination: worker killed at $point" fault n3 $point kill
done
for point in ckpt.confirmed $(in_campaign ckpt.seized); do
	try "source cut off at $point" at_pause n2 $point cut_off n2
done
for point in $(in_campaign ckpt.seized ckpt.confirmed); do
	try "source frozen at $point" at_pause n2 $point frozen n2
	try "home cut off at $point" at_pause n2 $point cut_off n1
done
for point in ckpt.restored $(in_campaign ckpt.received); do
	try "destination frozen at $point" at_pause n3 $point frozen n3
done
for point in $(in_campaign ckpt.received ckpt.restored); do
	try "destination cut off at $point" at_pause n3 $point cut_off n3
	try "home frozen at $point" at_pause n3 $point frozen n1
done
try "the output of the job is that of an unmoved run" allsorts_ends_well faults

# ---------------------------------------------------------------- no second copy, not even for an instant

begin_records() {
	job_dir records
	job_start records -- '/home/alice/payload/records records.log'
	job_move records n2
	progresses
}

# Even a short-lived second copy would repeat a number. (Each earlier step has checked that new records appear.)
records_are_right() {
	lab sh n1 mosixctl kill -TERM "$(job_id records)"
	wait_for 20 job_ended records
	assert_eq "$(lab sh n1 awk '$1 != NR - 1' /home/alice/work/records/records.log | head -n 3)" "" "records out of order"
	! campaign || assert_between "$(rounds)" 1000 100000000 records
}

job=records
try_or_end "a job that writes a record each 0.1 ms runs on n2" begin_records
for point in ckpt.post-restore $(in_campaign ckpt.setup-namespaces ckpt.unfrozen ckpt.pre-resume ckpt.restored); do
	try "destination: no second copy writes when the worker is killed at $point" fault n3 $point kill
done
for point in ckpt.detach $(in_campaign ckpt.traced); do
	try "destination: no second copy writes when criu is killed at $point" fault n3 $point kill
done
try "no record was written twice" records_are_right
# The job scans its memory again and again, starting at the first page.
missing_memory() {
	local i
	for i in 1 2 3; do
		job_dir missing
		job_start missing -n n1 -- "python3 -uc '
memory = b\"x\" * (256 << 20)
print(\"ready\")
while memory.count(b\"x\") == len(memory): pass
open(\"wrong\", \"w\")'"
		wait_for 30 lab sh n1 grep -q ready "$job_base/work/missing/out"
		job_move missing n2
		lose_guests n2
		wait_for 30 job_ended missing
		fails lab sh n1 test -e "$job_base/work/missing/wrong"
	done
}
try "a job whose guest is killed just after a move reads no zeros" missing_memory
try "nothing is left" wait_for 10 no_leftovers
