#!/bin/bash
# Checks that more jobs than the memory holds destroy no work (doc/scheduling.md). test/unit/policy/test_shortage.c checks
# which job is frozen or parked.
# everyday: declared memory is reserved; a job that grows waits for memory, across a crash of mosixd
# campaign: moves and parking of such jobs, the last resorts, and 20 jobs on 4 GiB
# time limit: 1800 s
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/jobs.sh
. "${0%/*}/jobs.sh"
# shellcheck source=test/it/balance.sh
. "${0%/*}/balance.sh"
lab_need 4 --mem 1G
[ -z "$sanitizers" ] || skip "these nodes have too little memory for sanitizers"
needs_fail_points
try_or_end "the programs are installed" spin_install

groups=/sys/fs/cgroup/mosix-jobs.service/jobs
as_user() { lab sh -u "$job_user" n1 "$@"; }
file_of() { lab sh -x n1 cat "$job_base/work/$1"; }
resize() { as_user sh -c 'echo "$1" >"work/$0.new"; mv "work/$0.new" "work/$0.size"' "$@"; }
grow() { # NAME MIB OPTION...: starts the job NAME1, which takes MIB
	resize "$1" "$2"
	as_user rm -f "work/${1}1.out" "work/${1}1.err"
	run_jobs "$1" 1 "${@:3}" "$job_base/grow" "$1.size"
}
has() { assert_match "$(file_of "${1}1.out")" "$2 MiB"; }
is() { assert_eq "$(job_field "${1}1" state)" "$2" "state of $1"; }
was_told() { assert_eq "$(file_of "${1}1.err" | grep -c "$2")" 1 "messages"; }
# ends_well NAME: ends the job, which checks its memory
ends_well() {
	as_user mosixctl kill "$(job_id "${1}1")"
	wait_for 60 file_of "${1}1.rc"
	assert_match "$(file_of "${1}1.rc") $(file_of "${1}1.out" | xargs)" '^0 .*all right$'
}
actions() { lab sh -x "$1" mosixctl metrics | awk -v a="\"$2\"" '/^mosix_memory_actions_total/ && index($1, a) { print $2 }'; }
# time_factor N: sets the speed of n2's patience; at 0 it neither parks nor gives up
time_factor() { test_number memory/time-factor "$1" n2; }
crash_daemon() {
	lab sh -x n2 sh -c 'systemctl reset-failed mosixd; kill -KILL "$(systemctl show -P MainPID mosixd)"; systemctl restart mosixd'
	wait_for 30 links_up
}

with_kills() { # COUNT COMMAND...: checks that the kernel kills COUNT processes meanwhile
	local before
	before=$(oom_kills n{1..4})
	"${@:2}"
	assert_eq $(($(oom_kills n{1..4}) - before)) "$1" "OOM kills"
}
step() { # TEXT KILLS COMMAND...
	try "$1" with_kills "${@:2}"
	kill_jobs >/dev/null 2>&1
	time_factor 1
}

reserved() {
	grow first 1 -n 2 -L -m 600
	wait_for 30 has first 1
	assert_eq "$(file_of first1.err)" ""
	crash_daemon
	assert_match "$(as_user mosix-run -n 2 -m 600 true 2>&1)" 'is not free.* -q '
}
step "declared memory stays reserved, and a job without room gets a warning" 0 reserved

has_or_is_frozen() { is_true has "$@" || is "$1" frozen; }
# stuck [HOLDER-OPTION...]: leaves the job "holder" on n2, and beside it the job "grower", frozen
stuck() {
	local mib=200
	time_factor 0
	grow holder 500 -n 2 -L "$@"
	wait_for 60 has holder 500
	grow grower $mib -n 2 -L
	# Small steps, so that the result does not depend on how soon mosixd gets a CPU.
	while wait_for 60 has_or_is_frozen grower $mib && ! is_true is grower frozen; do
		mib=$((mib + 30))
		resize grower $mib
	done
	is grower frozen
	resize grower 600
}
waits() {
	stuck
	wait_for 30 was_told grower 'frozen until its node has memory'
	assert_eq "$(actions n2 freeze)" 1 "freezes"
	crash_daemon
	wait_for 30 is grower frozen
	is holder running
	ends_well holder
	time_factor 1
	wait_for 60 has grower 600
	ends_well grower
	was_told grower 'frozen until'
}
step "a job that grows is frozen until there is room, even if mosixd crashes" 0 waits

campaign || exit 0

placed() {
	local refusals
	refusals=$(log_count n1 'refused by n2')
	grow first 1 -n 2 -L -m 600
	grow other 100 -n 3 -L
	wait_for 30 has first 1
	wait_for 30 has other 100
	crash_daemon
	grow second 1 -r 2,3 -m 600
	wait_for 30 has second 1
	on_node second1 3
	assert_eq "$(log_count n1 'refused by n2')" "$refusals" refusals
}
step "placement avoids the node with the most free memory if that is reserved" 0 placed

killed() {
	stuck
	as_user mosixctl kill -HUP "$(job_id grower1)"
	wait_for 60 file_of grower1.rc
	assert_eq "$(file_of grower1.rc)" 129
}
step "a signal ends a job that waits for memory" 0 killed

is_frozen_on_n2() { lab sh -x n2 sh -c "grep -qx 1 $groups/$1.*/cgroup.freeze"; }
user_freezes() {
	local id thaws
	stuck
	id=$(job_id grower1) thaws=$(log_count n2 'no longer waits')
	as_user mosixctl freeze "$id"
	ends_well holder
	time_factor 1
	wait_for 30 log_has n2 'no longer waits' "$thaws"
	lab sh -x n2 mosixctl nodes
	is_frozen_on_n2 "$id"
	as_user mosixctl continue "$id"
	wait_for 60 has grower 600
}
step "free memory does not thaw a job that its user has frozen" 0 user_freezes

ushered() {
	needs_moves
	stuck
	as_user mosixctl unlock "$(job_id grower1)"
	wait_for 90 has grower 600
	wait_for 30 fails on_node grower1 2
	assert_eq "$(lab sh "n$(where grower1)" sh -c "sed 's|.*|/proc/&/oom_score_adj|' $groups/*/cgroup.procs | xargs sort -nu" | xargs)" "0 1000"
	ends_well grower
}
step "a frozen job moves to a node with room, and stays first for the OOM killer" 0 ushered

parked() {
	needs_moves
	stuck
	time_factor 10
	wait_for 120 has grower 600
	wait_for 30 is holder parked
	ends_well grower
	wait_for 120 is holder running
	ends_well holder
}
step "an idle job is parked for one that grows" 0 parked

refused() {
	needs_moves
	stuck -p 8080
	time_factor 10
	wait_for 120 is grower parked
	log_has n2 'is not parked: it publishes ports'
	ends_well holder
	wait_for 120 has grower 600
	ends_well grower
}
step "if home refuses to park that job, the one that grows is parked" 0 refused

modest() {
	needs_moves
	on_exit 'lab sh n2 rm -f /tmp/owner'
	lab sh n2 sh -c 'head -c 100M /dev/zero >/tmp/owner'
	stuck -p 8080
	time_factor 10
	wait_for 120 is grower parked
	time_factor 0
	lab sh n2 rm /tmp/owner
	assert_match "$(as_user mosixctl explain "$(job_id grower1)")" 'waits for [0-9]+ MiB'
	test_number park/modest-ms 0 n1
	wait_for 60 was_told grower 'has resumed'
}
step "a job that has been parked for long resumes without room to grow" 0 modest
lab sh n1 rm -f /run/mosix-fail/park.modest-ms

# n2's mosixd does not know yet that it has lost its home when it finds the memory free.
without_lease() {
	local id thaws
	on_exit "lab net n2 heal"
	lab sh n1 sh -c 'printf "[cluster]\ngrace = 5\n" >/etc/mosix/mosixd.conf; systemctl reload mosixd'
	time_factor 0
	lab sh n2 sh -c 'head -c 500M /dev/zero >/tmp/owner'
	resize leased 600
	id=$(as_user env -C work mosix-run -q -d -n 2 -L --retry 1 -J leased1 "$job_base/grow" leased.size)
	wait_for 60 is leased frozen
	lab net n2 cut
	wait_for 30 log_has n2 "$id is frozen until its home answers"
	thaws=$(log_count n2 'no longer waits')
	lab sh -x n2 sh -c "grep usage_usec $groups/$id.*/cpu.stat >/tmp/used; rm /tmp/owner"
	time_factor 1
	wait_for 30 log_has n2 'no longer waits' "$thaws"
	lab sh -x n2 sh -c "mosixctl status; grep usage_usec $groups/$id.*/cpu.stat | cmp - /tmp/used"
	lab net n2 heal
	wait_for 120 as_user grep '600 MiB' "work/mosix-$id.out"
}
step "free memory does not thaw a job whose lease has ended" 0 without_lease

cached() {
	local before
	before=$(actions n2 freeze)
	on_exit 'lab sh n2 rm -f /var/tmp/cached'
	lab sh n2 sh -ec 'cd /var/tmp; dd if=/dev/zero of=cached bs=1M count=800 conv=fsync; cat cached cached cached >/dev/null'
	grow large 600 -q -r 2 -m 620
	wait_for 60 has large 600
	assert_eq "$(actions n2 freeze)" "$before" freezes
	lab sh n2 rm /var/tmp/cached
}
step "a full page cache is no shortage" 0 cached

owner() {
	needs_moves
	grow holder 500 -n 2 -L
	wait_for 60 has holder 500
	on_exit 'lab sh n2 rm -f /tmp/owner'
	local asked
	asked=$(actions n2 park)
	while [ "$(actions n2 park)" = "$asked" ]; do
		lab sh n2 sh -c 'head -c 10M /dev/zero >>/tmp/owner'
	done
	wait_for 120 is holder parked
	lab sh n2 rm /tmp/owner
	wait_for 120 is holder running
	ends_well holder
}
step "a job is parked while the owner needs the memory" 0 owner

nearly_all() {
	local before mib=800
	before=$(actions n2 give_up)
	grow large $mib -n 2 -L
	while wait_for 60 has large $mib && [ "$(actions n2 give_up)" = "$before" ]; do
		mib=$((mib + 20))
		resize large $mib
	done
	has large $mib
	ends_well large
}
step "a job may use nearly all of a node" 0 nearly_all

too_large() {
	grow large 1500 -n 2
	wait_for 180 file_of large1.rc
	assert_eq "$(file_of large1.rc)" 137
	was_told large 'fits on no node'
}
step "a job that fits on no node ends with a message" 1 too_large

too_large_in_pipeline() {
	local job
	resize piped 1500
	job=$(as_user sh -c 'cd work; mosix-run -d -n 2 -L sh -c "$0 piped.size | cat"' "$job_base/grow")
	assert_match "$(as_user mosixctl wait "$job" 2>&1 && echo succeeded)" 'kernel killed a process.*succeeded'
}
step "the user of a pipeline that ends with status 0 learns of the kill" 1 too_large_in_pipeline

crowd() { # SECONDS OPTION...: the jobs take their memory after SECONDS
	# shellcheck disable=SC2016
	as_user bash -ec 'cd work; rm -f done*
		for i in $(seq 20); do
			mosix-run -d "$@" python3 -c "import time; time.sleep($0); b = b\"x\" * (307 << 20); time.sleep(15)
assert b.count(b\"x\") == 307 << 20; open(\"done$i\", \"w\")" </dev/null
		done >ids
		timeout 500 mosixctl wait $(cat ids)' "$@"
	assert_eq "$(as_user sh -c 'ls work/done* | wc -l')" 20 "jobs that have finished"
}
step "20 jobs that declare more memory than the cluster has all finish" 0 crowd 8 -m 327
step "so do 20 jobs that declare nothing" 0 crowd 8
step "so do 20 jobs that take their memory at once" 0 crowd 0

switched_off() {
	stuck
	configure $'[balance]\nmemory_guard = no'
	wait_for 60 lab sh -x n1 sh -c "cat $job_base/work/holder1.rc $job_base/work/grower1.rc | grep -x 137"
}
step "with memory_guard = no, a frozen job goes on and the kernel decides" 1 switched_off
