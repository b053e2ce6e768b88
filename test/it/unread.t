#!/bin/bash
# Checks the input at sockets that criu alone would lose or falsify (ckpt/sockets/unread_input.h).
# wide: ended and inner TCP connections and unix datagrams keep data, errors and senders in moves and checkpoints
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
lab_need 2
unbalanced
lab sh n1 sh -c "rm -rf $job_base/unread && mkdir $job_base/unread"
for f in odd.py unread.py; do lab push n1 "$test_dir/../payload/$f" "$job_base/unread/$f"; done

is_ready() { lab sh n1 grep -q ready "$job_base/work/$1/out"; }
start() { # NAME ARGUMENTS [OPTION]
	job_dir "$1"
	job_start "$1" -n n1 "${@:3}" -- "python3 $job_base/unread/unread.py $2"
	wait_for 20 is_ready "$1"
}
go() { lab sh -u "$job_user" n1 touch "work/$1/go"; }

moves() { # NAME ARGUMENTS [OPTION]
	local node
	start "$@"
	for node in n2 n1 n2; do
		lab sh n1 mosixctl explain "$(job_id "$1")"
		lab sh n1 mosixctl migrate "$(job_id "$1")" $node 2>&1 | tee -a "$test_tmp/$1.moves"
	done
	go "$1"
	job_wait "$1" 20
}
try "TCP connections at the node's address that have ended keep their data and errors" moves ended "connections 10.77.0.1"
try "they do so in a job with its own network" moves ended_net "connections 127.0.0.1" --net
try "unix datagrams keep their senders, also empty ones" moves senders senders
try "they do so in a job with its own network" moves senders_net senders --net
try "clients stay connected to a datagram socket whose name was removed" moves unlinked unlinked
try "such a move leaves nothing in the /dev/shm of the job" moves unlinked_own "unlinked own" --own-shm

warnings() {
	assert_match "$(<"$test_tmp/ended.moves")" 'connection that has ended now reports loopback addresses'
	assert_eq "$(grep -c 'no longer reports that name' "$test_tmp/unlinked.moves")" 1 "warnings about the name"
	assert_eq "$(grep -c 'reports' "$test_tmp/senders.moves")" 0 "warnings without a cause"
}
try "a move warns when a job can tell that its socket was restored" warnings

restored() { # NAME ARGUMENTS
	start "$@"
	lab sh -u "$job_user" n1 mosixctl checkpoint "$(job_id "$1")" "work/$1/saved"
	go "$1"
	job_wait "$1" 20
	lab sh -u "$job_user" n1 mosix-run --restore "work/$1/saved"
}
try "a checkpoint keeps ended connections, and leaves those of the running job alone" restored saved "connections 10.77.0.1"

stays() { # NAME REASON
	start "$1" "$1"
	fails lab sh n1 mosixctl migrate "$(job_id "$1")" n2 2>"$test_tmp/reason"
	assert_match "$(<"$test_tmp/reason")" "has not yet read $2"
	go "$1"
	job_wait "$1" 20
}
try "a job stays, unharmed, while it has a datagram whose sender cannot be restored" \
	stays hidden 'a datagram from a socket that the job does not hold'
try "or one with its sender's credentials" stays credentials "a message with its sender's credentials"
try "also if only the sender has asked for them" stays own_credentials "a message with its sender's credentials"
try "or an empty record from a peer that has closed" stays records 'an empty datagram'
try "or urgent data in a connection that has ended" stays urgent 'urgent data'

bob_listens() { # PORT
	lab sh n2 systemd-run -q --collect -u "listener-$1" --uid bob socat "TCP-LISTEN:$1,bind=127.0.0.1,fork" EXEC:'echo bob'
	on_exit "lab sh n2 systemctl stop listener-$1"
	wait_for 10 lab sh n2 socat -u "TCP:127.0.0.1:$1" -
}
foreign_port() { # PORT
	bob_listens "$1"
	start "port$1" "port $1"
	lab sh n1 mosixctl migrate "$(job_id "port$1")" n2
	go "port$1"
	job_wait "port$1" 20
}
try "an ended connection gives a job no port on which another user listens" foreign_port 4711
try "nor one from the range of clients" foreign_port 47110

# The first attempt looks at the queue, and Linux shows an empty datagram in it only once.
second_attempt() { # NAME KIND COMMAND...
	local name=$1
	start "$name" "empty $2"
	"${@:3}" "$name"
	fails lab sh n1 mosixctl migrate "$(job_id "$name")" n2 2>"$test_tmp/second"
	assert_match "$(<"$test_tmp/second")" 'has not yet read an empty datagram'
	go "$name"
	wait_for 20 lab sh n1 grep -q '^read$' "$job_base/work/$name/out"
	lab sh n1 mosixctl migrate "$(job_id "$name")" n2
	lab sh -u "$job_user" n1 touch "work/$name/again"
	job_wait "$name" 20
}
is_saved() { lab sh -u "$job_user" n1 mosixctl checkpoint "$(job_id "$1")" "work/$1/saved"; }
is_refused() { fails lab sh n1 mosixctl migrate "$(job_id "$1")" n2; }
try "a move after a checkpoint loses no empty datagram" second_attempt after_saving named is_saved
try "a move after a refused one loses no empty datagram" second_attempt after_refusal pair is_refused

lab push n1 "$test_dir/../payload/inner.py" "$job_base/unread/inner.py"
inner_start() { # NAME PORT
	job_dir "$1"
	job_start "$1" -n n1 -- "python3 $job_base/unread/inner.py $2"
	on_exit "lab sh n1 mosixctl kill -KILL $(job_id "$1") 2>/dev/null"
	wait_for 20 is_ready "$1"
}
inner_checks() { # NAME
	local lines
	lines=$(job_lines "$1")
	go "$1"
	wait_for 5 job_more_lines "$1" "$lines" || { lab sh n1 cat "$job_base/work/$1/err" && false; }
}
inner_moves() {
	local node
	inner_start inner 4720
	for node in n2 n1 n2; do
		lab sh n1 mosixctl migrate "$(job_id inner)" $node
		inner_checks inner
	done
	lab sh n1 mosixctl migrate "$(job_id inner)" n1
	lab sh n1 mosixctl migrate "$(job_id inner)" n2
	lab sh -u "$job_user" n1 mosixctl checkpoint "$(job_id inner)" work/inner/saved
	inner_checks inner
}
try "TCP connections inside a job keep their data, addresses and options" inner_moves

inner_refused() {
	bob_listens 4721
	inner_start taken 4721
	fails lab sh n1 mosixctl migrate "$(job_id taken)" n2 2>"$test_tmp/taken"
	assert_match "$(<"$test_tmp/taken")" 'one of its ports is in use on the destination'
	assert_eq "$(lab sh n2 socat -u TCP:127.0.0.1:4721 -)" bob
	inner_checks taken
}
try "such a job stays, unharmed, if another user has one of their ports at the destination" inner_refused
