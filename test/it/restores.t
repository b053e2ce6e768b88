#!/bin/bash
# Draws what a job and others do to its files between checkpoint and restore (restores/run.py).
# RESTORES='--seed 7 --stories 1' repeats a story that has failed.
# everyday: a restore or recovery gives the unbroken run's result, or fails and changes no file
# campaign: 1,000 such restores and recoveries
# time limit: 3600 s
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
lab_need 2
unbalanced
on_exit 'lab sh n1 rm -rf /srv/restores /home/alice/r'
lab push n1 "$test_dir/restores" /srv/restores
count=20
! campaign || count=1000

# shellcheck disable=SC2086
play() { lab sh n1 python3 -B /srv/restores/run.py /home/alice/r --stories $count ${RESTORES:-} </dev/null; }
try "restores and recoveries are exact, or are refused and change nothing" play

has_no_process() { [ -z "$(each_node_up pgrep -u alice -f '^bash -c .*restores-404')" ]; }
late_warning() {
	needs_fail_points
	on_exit 'lab sh n1 rm -rf /run/mosix-fail'
	lab sh n1 sh -c 'mkdir -p /run/mosix-fail; echo pause >/run/mosix-fail/daemon.notice'
	RESTORES='--seed 404 --stories 1' play &
	wait_for 60 lab sh n1 test -e /run/mosix-fail/daemon.notice.reached
	wait_for 60 has_no_process
	assert_match "$(lab sh n1 mosixctl ps --all)" bash "the job whose end waits"
	lab sh n1 rm /run/mosix-fail/daemon.notice
	wait $!
}
try "a recovered job does not end before its warnings are in its output" late_warning
