#!/bin/bash
# Checks that clients find a job that listens.
# everyday: balancing leaves a job that listens, migrate warns, a drain moves it, and home forwards its ports
# campaign: more addresses and crashes, clients during a move, ports that others take
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/jobs.sh
. "${0%/*}/jobs.sh"
# shellcheck source=test/it/net.sh
. "${0%/*}/net.sh"
# shellcheck source=test/it/net_probes.sh
. "${0%/*}/net_probes.sh"

lab_need 3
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

# ---------------------------------------------------------------- forwarded ports

pair=/usr/local/bin/port_pair.py
for node in n1 n2; do lab push $node "$test_dir/../payload/port_pair.py" $pair; done
bob=$(lab sh n1 id -u bob)
# The server cannot bind a port that an earlier run has left in TIME_WAIT.
port=$((10000 + EPOCHSECONDS % 1000 * 20))
port_step() {
	port=$((port + 1))
	step "$@"
}
serve() { step_job web -n n1 -- "$pair serve ${1:-127.0.0.1} $port"; }
client() { lab sh -u bob n1 $pair "$1" "${2:-127.0.0.1}" $port; } # REQUEST [ADDRESS]
mock_as_bob() { mock "$1" "$2" --uid bob $pair "$2" 127.0.0.1 $port; } # NODE REQUEST
reached() { prints "$bob" client who "$@"; }
restart() { # NODE
	lab sh "$1" sh -c 'systemctl reset-failed mosixd; systemctl restart mosixd'
	wait_for 20 no_link_down
}

follows() {
	serve
	reached # leaves the port in TIME_WAIT
	assert_match "$(migrate web n2)" "still reach the job through localhost.*moved"
	reached
	client echo
	prints 'half(reset)' client reset
	refused 1 refused client who 127.0.0.2
	refused 1 'in use' lab sh -u bob n1 timeout 10 socat TCP4-LISTEN:$port,bind=127.0.0.1,reuseaddr,reuseport -
	job_move web n3
	reached
	prints "$bob" lab sh -u bob n1 mosix-run -n n2 $pair who 127.0.0.1 $port
}
port_step "clients at home reach a job that has moved, as their own user" follows

only_loopback() { # ADDRESS CLIENT-ADDRESS...
	local address
	serve "$1"
	job_move web n2
	for address in "${@:2}"; do reached "$address"; done
	refused 1 refused lab sh -u bob n2 $pair who 10.77.0.1 $port
}
port_step "a listener on all addresses is forwarded only on loopback" only_loopback :: ::1 127.0.0.1 127.0.0.2
if campaign; then
	port_step "also one of IPv4" only_loopback 0.0.0.0 127.0.0.1 127.0.0.2
	port_step "and one on ::1" only_loopback ::1 ::1
fi

gives_up() {
	serve
	job_move web n2
	client close
	wait_for 10 job_says web refused
	prints 2 job_field web node
	wait_for 10 client bind
	lab sh n1 mosixctl kill -USR1 "$(job_id web)"
	wait_for 10 client echo
	end_job web
	client bind
}
port_step "home frees the port while the job does not listen, and when it ends" gives_up

comes_home() {
	serve
	job_move web n2
	reached
	step_number destination/restored error n1
	refused 1 'fail point' migrate web n1
	lab sh n1 rm /run/mosix-fail/destination.restored
	wait_for 10 reached
	job_move web n1
	reached
	lab sh n1 ss -Hltp sport $port | fails grep mosixd
}
port_step "the job gets its port back at home, and home does if that move fails" comes_home

slow_client() {
	serve
	job_move web n2
	mock_as_bob n1 flood
	client echo
	step_number tunnels/per-user 1 n2
	fails reached
	lab sh -u alice n1 $pair who 127.0.0.1 $port
	lab sh n1 systemctl stop mock-flood
	wait_for 10 reached
}
port_step "a client that does not read holds up no other, and each client's connections are limited" slow_client

crash() { # NODE
	serve
	reached
	job_move web n2
	mock_as_bob n1 hold
	lab sh "$1" systemctl kill --kill-whom=main -s KILL mosixd
	wait_for 10 mock_says n1 hold reset
	wait_for 10 job_says web reset
	wait_for 20 reached
}
port_step "a crash of home's daemon resets both ends, and the next one forwards again" crash n1
campaign || exit 0
port_step "and so does a crash on the job's node" crash n2

client_waits() { lab sh n1 ss -Hlt sport $port | grep '^LISTEN *1 '; }
during_move() { # ANSWER COMMAND...
	local asker
	serve
	job_move web n2
	after_step "lab sh n2 rm /run/mosix-fail/ckpt.before-freeze.reached"
	step_number ckpt/before-freeze pause n2
	migrate web n3 &
	wait_for 20 lab sh n2 test -e /run/mosix-fail/ckpt.before-freeze.reached
	prints "$1" client who &
	asker=$!
	wait_for 10 client_waits
	"${@:2}"
	lab sh n2 rm /run/mosix-fail/ckpt.before-freeze
	wait $asker
}
kill_job() { lab sh n1 mosixctl kill -KILL "$(job_id web)"; }
port_step "a client waits while the job moves on" during_move "$bob" true
port_step "and gets a reset if the job ends meanwhile" during_move '(reset)' kill_job

other_server() {
	step_number tunnels/check-ms 600000 n1
	serve
	job_move web n2
	client close
	wait_for 10 job_says web refused
	mock_as_bob n2 serve
	lab sh n1 ss -Hltp sport $port | grep mosixd
	fails reached
}
port_step "no client reaches another program that has taken the port on the job's node" other_server

port_taken() {
	serve
	job_move web n2
	after_step "restart n1"
	lab sh n1 systemctl stop mosixd
	mock_as_bob n1 serve
	restart n1
	wait_for 20 lab sh n1 grep "cannot forward TCP port $port" "$job_base/work/web/err"
	lab sh n1 systemctl stop mock-serve
	wait_for 10 reached
}
port_step "home leaves the port to a program that has taken it meanwhile" port_taken
