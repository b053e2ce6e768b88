#!/bin/bash
# accounts.t - checks what home does when a job has ended: its exit status, mosixctl usage and mosix-run --on-end.
# everyday: sums by user and node; moves and families; --on-end, its rights and limits; kill -9; old exit statuses
# campaign: kill -9 at every step; a slow command; a drained home; lost jobs; a full disk; a power cut
# shellcheck disable=SC2016
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
lab_need 2
needs_fail_points
unbalanced

dir=/home/alice/accounts
alice() { lab sh -u alice n1 env -C $dir "$@"; }
has() { assert_eq "$(alice cat "$1")" "$2" "$1"; }
is_idle() { assert_eq "$(lab sh n1 ls /run/mosix/jobs)" ""; }
is_on_disk() { lab sh n1 test ! -e /run/mosix/accounts -a ! -e /run/mosix/statuses; }
is_linked() { lab sh n1 mosixctl usage && no_link_down; }
daemon() { lab sh n1 systemctl show --value -p MainPID mosixd; }
is_replaced() { [ "$(daemon)" != "$1" ] && is_linked; }
crash() {
	local pid
	pid=$(daemon)
	lab sh n1 sh -c "kill -KILL $pid"
	wait_for 20 is_replaced "$pid"
}
# used FIELD [NODE]: prints one of alice's sums
used() {
	alice mosixctl usage --json --by node | python3 -c '
import json, sys
print(int(sum(r[sys.argv[1]] for r in json.load(sys.stdin)["usage"] if sys.argv[2] in ("", str(r["node"])))))' "$1" "${2:-}"
}
# field NAME: prints that number from the JSON on standard input
field() { sed -nE "s/.*\"$1\": ([0-9]+).*/\1/p" | tail -n 1; }
metric() { lab sh n1 mosixctl metrics | awk -v name="$1" '$1 == name { print $2 }'; }

step() {
	lab sh n1 sh -c "systemctl reset-failed mosixd; rm -rf $dir; install -o alice -d $dir"
	try "$@"
	lab sh n1 rm -rf /run/mosix-fail
}
on_exit "lab sh n1 rm -rf $dir /run/mosix-fail"

sums_the_cluster() {
	local all here failed
	all=$(used jobs) here=$(used jobs 1) failed=$(metric 'mosix_job_ends_total{result="failed"}')
	assert_status 1 alice mosix-run -n n1 false
	alice sh -c 'mosixctl wait $(mosix-run -d -n n2 true)'
	lab sh -u alice n2 mosix-run -n n1 true
	lab sh -u bob n1 mosix-run true
	assert_eq "$(used jobs) $(used jobs 1)" "$((all + 3)) $((here + 2))"
	assert_eq "$(metric 'mosix_job_ends_total{result="failed"}')" $((failed + 1))
	assert_eq "$(lab sh -u bob n2 mosixctl usage | awk '{ print $1 }' | xargs)" "USER bob"
	assert_match "$(lab sh n2 mosixctl usage --by user,node,day --since yesterday)" \
		'PERIOD +USER +NODE +JOBS +CPU +MEMORY.*-[0-9]{2} +alice +n2 .* bob .*total'
	assert_eq "$(alice mosixctl usage --json --until 2001-01 | field jobs)" 0
	assert_status 2 alice mosixctl usage --by colour
	assert_status 2 alice mosixctl usage --since today --until 3d
}
step "usage sums the jobs of all homes; only root sees other users" sums_the_cluster

burner='
import os, sys, time
memory = b"x" * (50 << 20)
for name in sys.argv[1:]:
    end = time.process_time() + 0.3
    while time.process_time() < end:
        pass
    while not os.path.exists(name):
        open("awaits-" + name, "w").close()
        time.sleep(0.1)'
is_measured() { [ "$(alice mosixctl ps --json | field 'rss[a-z_]*')" -gt $((50 << 20)) ]; }

counts_each_node() {
	local job one two memory total began=$SECONDS
	needs_moves
	one=$(used cpu_usec 1) two=$(used cpu_usec 2) memory=$(used memory_byte_seconds 1)
	job=$(alice mosix-run -d -n n1 python3 -c "$burner" moved .)
	wait_for 10 alice test -e awaits-moved
	wait_for 20 is_measured
	alice mosixctl migrate "$job" n2
	crash
	alice touch moved
	total=$(alice mosixctl wait --json "$job" | field cpu_usec)
	one=$(($(used cpu_usec 1) - one)) two=$(($(used cpu_usec 2) - two))
	assert_between $one 250000 $((total - 250000)) "CPU time on n1"
	assert_eq $((one + two)) "$total" "CPU time"
	assert_between $(($(used memory_byte_seconds 1) - memory)) 1000000 $(((SECONDS - began + 1) * (200 << 20))) memory
}
step "a moved job counts on each node, across kill -9" counts_each_node

counts_a_family_once() {
	local jobs cpu away job total
	jobs=$(used jobs) cpu=$(used cpu_usec) away=$(used cpu_usec 2)
	job=$(alice mosix-run -d --spread mosix-run -n n2 python3 -c "$burner" .)
	total=$(alice mosixctl wait --json "$job" | field cpu_usec)
	assert_eq "$(used jobs) $(used cpu_usec)" "$((jobs + 1)) $((cpu + total))"
	assert_between $(($(used cpu_usec 2) - away)) 250000 "$total"
}
step "a family counts once" counts_a_family_once

tells_the_facts() {
	local job
	job=$(alice env SECRET=1 mosix-run -d -n n2 -o out --name '$(false)' --on-end \
		'echo "$MOSIX_JOB $MOSIX_NAME $MOSIX_STATE $MOSIX_STATUS $MOSIX_LAST_NODE $HOME$SECRET"; exit 9' \
		sh -c 'echo work; exit 3')
	wait_for 10 has out "work
$job \$(false) failed 3 n2 /home/alice
mosix: the --on-end command of job $job exited with status 9"
	wait_for 10 log_has n1 "command of job $job has not succeeded"
	alice mosixctl ps --ended | grep -E " 9 .*\(end of $job\) echo"
	alice mkdir gone
	job=$(alice env -C gone mosix-run -d --on-end true rmdir $dir/gone)
	wait_for 10 log_has n1 "command of job $job has not succeeded"
	alice mosixctl ps --ended | grep -E " 12[567] .*\(end of $job\) true"
}
step "--on-end gets the facts, appends to the output, and its failure is reported" tells_the_facts

has_the_rights_of_its_job() {
	local show='(id; umask; ulimit -Hn; nice; pwd; ls /dev; grep -E "^(Cap|NoNew|Seccomp:)" /proc/self/status)' user want
	for user in alice root; do
		want=$(lab sh -u $user n1 env -C $dir sh -c \
			'umask 023; ulimit -n 99; nice -n 3 mosix-run -n n1 --on-end "$0 >$1" sh -c "$0"' "$show" $user)
		wait_for 10 has $user "$want"
	done
	want=$(alice mosix-run --spread mosix-run -n n1 --on-end "$show >inner" sh -c "$show")
	wait_for 10 has inner "$want"
	lab sh n1 sh -c "echo kept >$dir/closed"
	alice mosix-run -o out -d --on-end 'echo changed; touch ran' ln -sf closed out
	wait_for 10 alice test -e ran
	has closed kept
}
step "the command has the rights and limits of its job, and no more" has_the_rights_of_its_job

has_lines() { assert_eq "$(alice cat "$1" | wc -l) $(alice sort -u "$1" | wc -l)" "$2 $2"; }
holder='echo $MOSIX_JOB >>ran; until [ -e go ]; do sleep 0.2; done'

runs_four_at_a_time() {
	alice sh -ec 'for i in 1 2 3 4 5 6; do mosix-run --on-end "$0" true; done' "$holder"
	wait_for 10 has_lines ran 4
	crash
	lab sh n1 mosix-run --on-end "touch $dir/other" true
	wait_for 10 alice test -e other
	has_lines ran 4
	test_number on-end/bytes 1 n1
	alice mosix-run --on-end "$holder" true
	wait_for 10 log_has n1 "will not run: too many commands"
	alice touch go
	wait_for 10 has_lines ran 6
	wait_for 10 is_idle
	has_lines ran 6
}
step "a user's commands run four at a time, each once, across kill -9" runs_four_at_a_time

ends_a_slow_command() {
	local job
	test_number on-end/seconds 1 n1
	job=$(alice mosix-run -d --on-end 'sleep 1000' true)
	wait_for 20 log_has n1 "command of job $job has not succeeded"
}
! campaign || step "a command has a time limit" ends_a_slow_command

follows_the_queue() {
	local jobs first second note='echo $MOSIX_STATE $MOSIX_STATUS'
	jobs=$(used jobs)
	first=$(alice mosix-run -d sleep 1000)
	second=$(alice mosix-run -qd --after "$first" --on-end "$note >>killed" true)
	alice mosixctl kill "$second"
	alice mosixctl kill "$first"
	alice mosix-run -qd --retry 1 --on-end "$note >>retried" sh -c 'echo try >>retried; exit 3'
	alice mosix-run -d --time-limit 1 --on-end "$note >>late" sleep 1000
	wait_for 10 has killed "killed 143"
	wait_for 20 has retried $'try\ntry\nfailed 3'
	wait_for 20 has late "timeout 124"
	wait_for 10 is_idle
	assert_eq "$(used jobs)" $((jobs + 4))
}
step "a job that waited, was tried again or timed out counts and calls once" follows_the_queue

survives_a_kill_at() {
	local jobs pid
	jobs=$(used jobs) pid=$(daemon)
	alice mosix-run -d --on-end 'echo ran >>ran' sh -c 'until [ -e go ]; do sleep 0.1; done'
	[ "${1%/*}" != ledger ] || wait_for 10 is_on_disk
	test_number "$1" kill n1
	alice touch go
	wait_for 20 is_replaced "$pid"
	wait_for 20 has ran ran
	wait_for 10 is_idle
	has ran ran
	assert_eq "$(used jobs)" $((jobs + 1))
}
for point in accounts/counted on-end/recorded $(in_campaign accounts/ended on-end/begun ledger/write ledger/written); do
	step "kill -9 at $point: the job counts once, and its command runs once" survives_a_kill_at "$point"
done

# old_job: prints a job that has ended with status 7, and whose whole record is gone
old_job() {
	test_number ended/records 1 n1
	alice sh -c 'job=$(mosix-run -d sh -c "exit 7"); mosixctl wait $job; mosixctl wait $(mosix-run -d false); echo $job'
}

needs_no_disk() {
	local job jobs
	jobs=$(used jobs)
	test_number ledger/write pause n1
	job=$(old_job)
	wait_for 10 lab sh n1 test -e /run/mosix-fail/ledger.write.reached -a ! -e "/var/lib/mosix/jobs/$job"
	assert_status 7 alice mosixctl wait "$job"
	crash
	assert_status 7 alice mosixctl wait "$job"
	assert_status 127 lab sh -u bob n1 mosixctl wait "$job"
	assert_eq "$(used jobs)" $((jobs + 2))
}
step "old exit statuses and sums survive kill -9 while the disk hangs" needs_no_disk

names_a_missing_home() {
	local jobs
	jobs=$(used jobs)
	lab sh n1 sh -c 'systemctl stop mosixd; echo rubbish >>/var/lib/mosix/accounts'
	on_exit "lab sh n1 systemctl start mosixd"
	assert_status 1 lab sh n2 mosixctl usage 2>"$test_tmp/err"
	lab sh n1 systemctl start mosixd
	grep "jobs of n1 are missing" "$test_tmp/err"
	wait_for 20 is_linked
	wait_for 10 log_has n1 "damaged entries of /var/lib/mosix/accounts: 1"
	assert_eq "$(used jobs)" "$jobs"
}
step "a home that does not answer is named, and damage is skipped" names_a_missing_home

campaign || exit 0

waits_for_a_drained_home() {
	local before
	before=$(log_count n1 "must wait: n1 is being drained")
	lab sh n1 mosixctl drain
	alice mosix-run -n n2 --on-end 'echo ran >>ran' true
	wait_for 10 log_has n1 "must wait: n1 is being drained" "$before"
	lab sh n1 mosixctl undrain
	wait_for 20 has ran ran
}
step "a command waits while its home is drained" waits_for_a_drained_home

reports_a_lost_job() {
	alice mosix-run -d -n n2 --on-end 'echo $MOSIX_STATE $MOSIX_STATUS ${MOSIX_REASON:+why} >>lost' sleep 1000
	lose_guests n2
	wait_for 20 has lost "lost 125 why"
}
step "the command runs when its job is lost" reports_a_lost_job

survives_a_power_cut() {
	local job jobs
	job=$(old_job)
	alice sh -ec 'for i in 1 2 3 4 5; do mosix-run --on-end "$0" true; done' "$holder"
	wait_for 10 has_lines ran 4
	wait_for 10 is_on_disk
	lab sh n1 sh -c 'mv /var/lib/mosix/accounts /tmp; ln -s /dev/full /var/lib/mosix/accounts'
	alice mosix-run true
	wait_for 20 is_on_disk
	jobs=$(used jobs)
	alice sync ran .
	lab kill n1
	lab start n1
	wait_for 30 is_linked
	lab sh n1 rm -f /run/nologin
	alice touch go
	assert_status 7 alice mosixctl wait "$job"
	wait_for 100 has_lines ran 5
	wait_for 20 is_idle
	has_lines ran 5
	assert_eq "$(used jobs)" "$jobs"
}
step "a full disk and a power cut lose no status, sum or due command" survives_a_power_cut
