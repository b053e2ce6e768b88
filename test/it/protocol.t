#!/bin/bash
# Checks that programs with unequal numbers of the protocol refuse each other (common/protocol.h).
# everyday: a node of another protocol is refused and named, and its jobs are not given up; commands; guests
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
lab_need 3
unbalanced
needs_fail_points
on_exit 'each_node_up sh -c "rm -rf /run/mosix-fail /etc/mosix/mosixd.conf; systemctl restart mosixd"'
each_node_up sh -c 'printf "[cluster]\ngrace = 5\n" >/etc/mosix/mosixd.conf; systemctl reload mosixd'
release=$(lab sh n1 mosixd --version | cut -d' ' -f2)

# speaks PROTOCOL: restarts n2 with that number; 0 restores its own
speaks() {
	test_number peer/protocol "$1" n2
	test_number node/upgraded "$1" n2
	[ "$1" != 0 ] || lab sh n2 rm /run/mosix-fail/peer.protocol
	lab sh n2 systemctl restart mosixd
}

# check_says NODE PATTERN
check_says() { assert_match "$(fails lab sh "$1" mosixctl check | tr -s ' \n' ' ')" "$2"; }

# n2 accepts the link of n1, and dials n3.
refused_and_named() {
	local node
	speaks 1000
	for node in n1 n3; do
		wait_for 20 check_says "$node" "n2 has MOSIX ${release}[+]1.* $release of $node.*mosixctl upgrade"
		wait_for 20 check_says n2 "$node has MOSIX $release,.* ${release}[+]1 of n2.*mosixctl upgrade"
	done
	assert_match "$(fails lab sh -u alice n1 mosix-run -n n2 true 2>&1)" "MOSIX ${release}[+]1.*mosixctl upgrade"
	lab sh -u alice n1 mosix-run -n n3 true
	speaks 0
	wait_for 30 no_link_down
}
try "both sides of a refused link name both releases and the remedy" refused_and_named

# Home would give up a job on a dead node after two grace periods and the margin.
not_dead() {
	test_number dead-nodes/margin-ms 0 n1
	job_dir beats
	job_start beats -n n2 -- "sh -c 'echo started; until [ -e stop ]; do sleep 0.1; done'"
	wait_for 10 job_more_lines beats 0
	speaks 1000
	lab sh n1 mosix-run -n n3 sleep 12
	assert_eq "$(see n1 n2)" unlinked
	fails job_ended beats
	speaks 0
	lab sh -u alice n1 touch work/beats/stop
	job_wait beats 30
	assert_eq "$(job_lines beats)" 1 "starts of the job"
}
try "a refused node does not count as dead, and its job goes on" not_dead

commands() {
	local told="MOSIX $release, which cannot work with the running mosixd $release.*mosixctl upgrade"
	test_number control/protocol 1000 n1
	trap 'lab sh n1 rm /run/mosix-fail/control.protocol' EXIT
	assert_match "$(fails lab sh n1 mosixctl ps 2>&1)" "$told"
	assert_match "$(fails lab sh -u alice n1 mosix-run touch ran 2>&1)" "$told"
	fails lab sh -u alice n1 test -e ran
}
try "mosixd refuses a command of another protocol" commands

is_kept_out() { lab sh n2 journalctl -u mosixd | grep "Job $1 runs here under another release.*mosixctl upgrade"; }
other_guest() {
	local job
	test_number guests/protocol 1000 n2
	job=$(lab sh -u alice n2 mosix-run -d -h sh -c 'until [ -e go ]; do sleep 0.1; done; : >done')
	lab sh n2 rm /run/mosix-fail/guests.protocol
	fails lab sh n2 systemctl restart mosixd
	wait_for 10 is_kept_out "$job"
	lab sh -u alice n2 touch go
	wait_for 10 lab sh -u alice n2 test -e 'done'
	lab sh n2 sh -c 'kill -KILL $(pgrep -x mosix-standby) $(pgrep -x mosix-guest)'
	wait_for 30 lab sh n2 mosixctl status
}
try "mosixd does not start beside a job of another protocol, which runs on" other_guest
