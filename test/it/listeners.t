#!/bin/bash
# Checks that clients find a job that listens.
# everyday: balancing leaves a job that listens, migrate warns, and a drain moves it
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/jobs.sh
. "${0%/*}/jobs.sh"
# shellcheck source=test/it/net.sh
. "${0%/*}/net.sh"
# shellcheck source=test/it/net_probes.sh
. "${0%/*}/net_probes.sh"

lab_need 2
needs_fail_points
unbalanced

start() { # NAME COMMAND [OPTION...]
	after_step "end_job $1"
	job_dir "$1"
	job_start "$1" -n n1 "${@:3}" -- "$2"
}
explain() { lab sh n1 mosixctl explain "$(job_id "$1")" "${@:2}"; }
explains() { assert_match "$(explain "$1" "${@:3}")" "$2"; } # NAME PATTERN [OPTION]
migrate() { lab sh n1 mosixctl migrate "$(job_id "$1")" "$2" 2>&1; }

listens() { # SOCAT-ADDRESS PATTERN
	start server "socat -u $1 /dev/null"
	wait_for 10 explains server "can move.*Process [0-9]+ listens at $2, so balancing leaves the job"
	wait_for 20 explains server '"reason": "listens"' --json
	assert_match "$(migrate server n2)" "listens at $2: clients .* will not find it.*moved"
}
step "explain and migrate name a TCP listener" listens TCP4-LISTEN:7001,bind=127.0.0.1 'TCP port 7001'
step "and a UDP server" listens UDP6-RECV:7002 'UDP port 7002'
step "and a unix socket" listens UNIX-LISTEN:socket 'the unix socket socket'
step "and an abstract one for datagrams" listens ABSTRACT-RECV:box 'the unix socket @box'

no_listener() {
	start client "sh -c 'sleep 1000 | socat -u - UDP4:127.0.0.1:7003'"
	wait_for 10 lab sh n1 sh -c 'ss -Hun dport 7003 | grep .'
	explain client | fails grep listens
	wait_for 20 migrate client n2 | fails grep listens
}
step "a socket with a peer is no listener" no_listener

# Balancing has decided, and the first search is over, before the job begins to listen.
listens_late() {
	local busy='while :; do :; done'
	after_step "each_node_up mosixctl balance off"
	after_step "lab sh n1 sh -c 'systemctl stop owner; rm -f /run/mosix-fail/ckpt.before-freeze*'"
	step_number balance/age-factor 1000 n1
	lab sh n1 sh -c 'echo pause >/run/mosix-fail/ckpt.before-freeze'
	start late "sh -c 'until [ -e go ]; do :; done; exec socat TCP4-LISTEN:7004,fork EXEC:\"echo here\"'" -c
	lab sh n1 systemd-run -q --collect --unit owner sh -c "for i in \$\$(seq \$\$((3 * \$\$(nproc)))); do $busy & done; wait"
	each_node_up mosixctl balance on
	wait_for 20 lab sh n1 test -e /run/mosix-fail/ckpt.before-freeze.reached
	lab sh n1 systemctl stop owner
	lab sh -u "$job_user" n1 touch work/late/go
	wait_for 10 prints here lab sh n1 socat -u TCP4:127.0.0.1:7004 -
	lab sh n1 rm /run/mosix-fail/ckpt.before-freeze
	wait_for 20 explains late 'but it did not move: [^.]*listens at TCP port 7004'
	prints 1 job_field late node
	prints here lab sh n1 socat -u TCP4:127.0.0.1:7004 -
}
step "balancing gives a move up if the job has begun to listen meanwhile" listens_late

drained() {
	local warnings
	warnings=$(log_count n1 'port 7005: clients')
	after_step "lab sh n1 mosixctl undrain"
	start drained "socat -u TCP4-LISTEN:7005 /dev/null" -r n1,n2
	wait_for 20 explains drained '"reason": "listens"' --json
	lab sh n1 mosixctl drain -W
	wait_for 20 prints 2 job_field drained node
	wait_for 10 log_has n1 'port 7005: clients' "$warnings"
	wait_for 10 lab sh n1 grep '^mosix-run: the job has moved to n2\. .* port 7005: clients' "$job_base/work/drained/err"
}
step "a drain moves a job that listens, and the log and mosix-run warn" drained
