#!/bin/bash
# Moves jobs with their own network while clients check every byte.
# everyday: connections, waiting and closing connections, datagrams and socket options survive moves and faults
# campaign: more moves, every fault point
# time limit: 900 s
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
. "${0%/*}/net.sh"

lab_need 4
needs_fail_points
unbalanced
try_or_end "the programs are installed" net_install
# shellcheck disable=SC2086
try_or_end "a server starts" server_start server $all_ports

rounds=1
! campaign || rounds=7

# Unlike job_move, retries only a move that was postponed: a second attempt could hide what the first has damaged.
move() { # NAME NODE
	local said
	until said=$(lab sh n1 mosixctl migrate "$(job_id "$1")" "$2" 2>&1); do
		assert_match "$said" 'try again' "the move of $1 to $2"
	done
}

tour() { # NAME ROUNDS: takes the job through every kind of move, and back home
	local node
	for _ in $(seq "$2"); do
		for node in n2 n3 n1; do move "$1" $node; done
	done
}

start_tcp_clients() {
	client_start n4 stream $home4 8080
	client_start n4 pingpong $home6 8080
	client_start n4 requests $home4 8080
	client_start n1 pingpong 127.0.0.1 8080
}

busy_clients() {
	start_tcp_clients
	client_start n4 datagrams $home4 8090
	client_start n4 datagrams $home6 8090
	tour server $((rounds + 1))
	clients_end_well
}
try "streams, new connections and datagrams go on through moves" busy_clients

closing_connections() {
	client_start n4 slow $home4 8080
	move server n2
	client_start n4 slow $home6 8080
	move server n3
	move server n1
	client_start n1 slow 127.0.0.1 8080
	move server n4
	move server n1
	clients_end_well
}
try "connections that the server has closed deliver the rest of their data" closing_connections

# fault NODE POINT ACTION: arms a fail point
fault() { lab sh "$1" sh -c 'install -m 777 -d /run/mosix-fail && echo "$1" >"/run/mosix-fail/$0"' "${2/\//.}" "$3"; }
runs_on() { [ "$(job_field "$1" state) $(job_field "$1" node)" = "running ${2#n}" ]; }

# failed_move NAME FROM TO NODE POINT ACTION
failed_move() {
	fault "${@:4}"
	fails lab sh n1 mosixctl migrate "$(job_id "$1")" "$3"
	lab sh "$4" rm -f "/run/mosix-fail/${5/\//.}"
	wait_for 10 runs_on "$1" "$2"
}

# A connection to port 82 stays half open until its client sends something.
waiting_input() {
	local host
	# The answers to the datagrams come after all moves, which may take longer than home's NAT remembers a client.
	on_exit "lab sh n1 sysctl -q net.netfilter.nf_conntrack_udp_timeout=30"
	lab sh n1 sysctl -q net.netfilter.nf_conntrack_udp_timeout=900
	for host in $home4 $home6; do
		client_start n4 unaccepted "$host" 8081
		client_start n4 unaccepted "$host" 8082
		client_start n4 unread "$host" 8091
	done
	tour server $rounds
	failed_move server n1 n2 n2 destination/restored error
	move server n2
	ask n4 release $home4 8080
	clients_end_well
	move server n1
}
try "unaccepted and half-open connections and unread datagrams move, and survive an abort" waiting_input

inner_sockets() {
	job_dir inside
	job_start inside --net -- "$net_payload/netinside.py"
	wait_for 10 job_says inside ready
	tour inside $rounds
	failed_move inside n1 n2 n2 destination/restored error
	move inside n2
	lab sh n1 touch "$job_base/work/inside/stop"
	job_wait inside 20
}
try "sockets inside the job keep their data, state and options" inner_sockets

finished_connections() {
	job_dir reader
	job_start reader --net -- "$net_payload/netclient.py finished $home4 8080"
	wait_for 10 job_says reader started
	tour reader $rounds
	lab sh n1 touch "$job_base/work/reader/stop"
	job_wait reader 20
}
try "a connection that has ended keeps its unread data and its outcome" finished_connections

job_as_client() {
	job_dir caller
	job_start caller --net -n n2 -- "$net_payload/netclient.py stream $(job_field server "$1") 80"
	wait_for 10 job_says caller started
	move server n3
	for _ in $(seq $rounds); do
		move caller n3
		move server n4
		move caller n1
		move server n1
		move caller n2
		move server n3
	done
	lab sh n1 touch "$job_base/work/caller/stop"
	job_wait caller 20
	move server n1
}
try "two jobs that talk to each other both move" job_as_client address6

given_up_moves() {
	local point
	start_tcp_clients
	client_start n4 datagrams $home4 8090
	move server n2
	failed_move server n2 n3 n3 destination/restored error
	failed_move server n2 n3 n2 ckpt/frozen-again kill
	for point in $(in_campaign source/frozen ckpt/seized); do failed_move server n2 n1 n2 "$point" error; done
	for point in $(in_campaign ckpt/setup-namespaces ckpt/post-restore ckpt/restored); do
		failed_move server n2 n3 n3 "$point" kill
	done
	move server n3
	clients_end_well
}
try "connections go on when a move is given up in mid-stream" given_up_moves

# Nothing is left to take the sockets out of repair mode, or to keep them in it.
criu_is_killed() {
	local mover
	start_tcp_clients
	fault n3 ckpt/frozen-again pause
	lab sh n1 mosixctl migrate "$(job_id server)" n2 &
	mover=$!
	wait_for 10 lab sh n3 test -e /run/mosix-fail/ckpt.frozen-again.reached
	lab sh n3 sh -c 'pkill -KILL -x criu; pkill -KILL -x mosix-ckpt; rm /run/mosix-fail/ckpt.*'
	fails wait $mover
	wait_for 10 runs_on server n3
	fault n3 ckpt/commit kill
	move server n2
	clients_end_well
}
try "connections go on when criu or the worker is killed before or after the commit" criu_is_killed

relay_is_not() { [ "$(lab sh "$1" pgrep -x mosix-relay)" -ne "$2" ]; }
kill_relay() { # NODE
	local pid
	pid=$(lab sh "$1" pgrep -x mosix-relay)
	lab sh "$1" kill -KILL "$pid"
	wait_for 10 relay_is_not "$1" "$pid"
	ask n4 who $home4 8080
}

processes_are_killed() {
	start_tcp_clients
	kill_relay n1
	kill_relay n2
	lab sh n1 systemctl kill --kill-whom=main -s KILL mosixd
	wait_for 10 no_link_down
	lab sh n1 systemctl stop mosixd
	ask n4 who $home4 8080
	lab sh n1 systemctl start mosixd
	wait_for 10 runs_on server n2
	move server n3
	clients_end_well
}
try "connections go on when relays or home's daemon are killed, and while it is stopped" processes_are_killed

link_is_cut() {
	on_exit "lab net n3 heal"
	start_tcp_clients
	lab net n3 cut
	nap 5 # the length of the cut
	lab net n3 heal
	ask n4 who $home4 8080
	clients_end_well
	wait_for 10 no_link_down
}
try "connections go on when the job's link is cut for 5 s" link_is_cut

tail_outlives_job() {
	client_start n4 slow $home4 8080
	job_stop server
	clients_end_well
}
try "a closed connection delivers its data after the job has ended" tail_outlives_job

holds_no_device() { ! lab sh "$1" sh -c 'grep -s "^iff:.eth0" /proc/$(pgrep -x mosix-relay)/fdinfo/*'; }
nothing_is_left() {
	local node
	test_number relay/closing-seconds 0
	wait_for 10 no_leftovers
	for node in n1 n2 n3 n4; do wait_for 5 holds_no_device $node; done
}
try "no job and no network namespace is left" nothing_is_left
