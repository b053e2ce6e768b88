#!/bin/bash
# Checks that jobs run in mosix-jobs.service, and outlive whatever happens to that unit. it/machines.t has the steps
# that need the controllers of cgroup v2.
# wide: jobs survive the end of their unit, and run in mosixd's without it; a node changes places only when it is idle
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/jobs.sh
. "${0%/*}/jobs.sh"
lab_need 2
unbalanced
needs_moves
on_exit 'lab sh n2 sh -c "systemctl unmask --runtime mosix-jobs; systemctl start mosix-jobs" >/dev/null 2>&1'

own=system.slice/mosixd.service top=mosix-jobs.service

starts_in() { assert_match "$(lab sh -u alice n1 mosix-run -n n2 cat /proc/self/cgroup </dev/null)" "0::/$1/jobs/"; }
crash_daemon() {
	lab sh n2 sh -c 'systemctl reset-failed mosixd; systemctl kill -s KILL --kill-whom=main mosixd; systemctl restart mosixd'
}

# survives COMMAND...: a job on n2 goes on through COMMAND and the death of mosixd, and can then move
survives() {
	job_dir counts
	job_start counts -n n2 -- 'sh -c "until [ -e stop ]; do echo line; sleep 0.1; done"'
	job_goes_on counts
	"$@"
	crash_daemon
	job_goes_on counts
	job_move counts n1
	job_move counts n2
	lab sh -u alice n1 touch work/counts/stop
	job_wait counts 20
}

anchor_killed() {
	lab sh n2 pkill -KILL -x mosix-anchor
	starts_in $top
	wait_for 30 lab sh n2 pgrep -x mosix-anchor
}

unit_masked() {
	lab sh n2 sh -c 'systemctl stop mosix-jobs && systemctl mask --runtime mosix-jobs'
	starts_in $top
}

unit_is_back() {
	lab sh n2 sh -c 'systemctl unmask --runtime mosix-jobs && systemctl start mosix-jobs'
	starts_in $own
}

idle_restart() {
	wait_for 20 lab sh n2 sh -c 'systemctl reset-failed mosix-jobs; systemctl restart mosix-jobs; ! test -e /sys/fs/cgroup/mosix-jobs.service/jobs'
	lab sh n2 systemctl reload mosixd
	starts_in $top
}

try "jobs run in their own unit" wait_for 20 starts_in $top
try "the daemon makes their cgroup again if systemd has removed it" idle_restart
try "a job survives the death of the unit's process" survives anchor_killed
try "… and a restart of the unit" survives lab sh n2 systemctl restart mosix-jobs
try "… and its end" survives unit_masked
try "without the unit, jobs run in mosixd's" wait_for 20 starts_in $own
limit_refused() {
	needs_fail_points
	on_exit "lab sh n2 sh -c 'rm -rf /run/mosix-fail /etc/mosix/mosixd.conf; systemctl restart mosixd'"
	test_number daemon/systemd 252 n2
	lab sh n2 sh -c 'printf "[users]\nprocesses = 100\n" >/etc/mosix/mosixd.conf; systemctl reload mosixd'
	(fails lab sh -u alice n1 mosix-run -n n2 true) >"$test_tmp/said" 2>&1
	assert_match "$(<"$test_tmp/said")" 'could then not restart mosixd'
	lab sh n2 sh -c 'rm -r /run/mosix-fail /etc/mosix/mosixd.conf; systemctl reload mosixd; mosixctl balance off'
}
try "there they get no limits that would keep systemd from restarting mosixd" limit_refused
try "they stay there while one of them runs" survives unit_is_back
try "the next job of an idle node runs in their own unit again" wait_for 20 starts_in $top
