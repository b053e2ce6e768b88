#!/bin/bash
# Checks the tether (doc/tether.md): "this machine" is home for a job on any node.
# everyday: home's loopback, unix sockets and processes from another node; crashes and signals while a call is held
# campaign: a cut link while a call is held; a repeat shim for an older process
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
. "${0%/*}/family.sh"
lab_need 2
needs_fail_points
unbalanced

# script: runs the bash script on standard input on n1, in an empty directory of alice, and prints all its output. It
# runs as root. "$job" runs a job of alice, "$alice" a plain program. The jobs come home to connect, as detached ones do;
# sockets.t has those whose deputy connects for them.
script() {
	# shellcheck disable=SC2016
	lab sh n1 timeout 200 bash -ec 'cd "$(mktemp -d -p ~alice)"; chown alice: .
		trap "kill \$(jobs -p) 2>/dev/null || true; mosixctl undrain >/dev/null; rm -rf $PWD /run/mosix-fail" EXIT
		install -m 777 -d /run/mosix-fail; echo 0 >/run/mosix-fail/job.carries
		alice="setpriv --reuid alice --regid alice --init-groups" job="$alice mosix-run"
		export waits=": >ready; until [ -e go ]; do sleep 0.02; done"
		await() { until [ -e "$1" ]; do sleep 0.02; done; }
		move() { until mosixctl migrate "$@" >/dev/null 2>&1; do kill -0 "$1"; done; }
		serve() { $alice socat -d -d "$1,fork" "SYSTEM:$2" 2>log & until grep -qsE "listening|receiving" log; do sleep 0.02; done; }
		# Starts a shell command as a job that the cluster, not its user, has put on another node.
		placed() {
			mosixctl drain >/dev/null
			$job sh -c "$waits; $1" &
			await ready; mosixctl undrain >/dev/null
		}
		node() { mosixctl ps -a -o pid,node | awk -v p="$1" "\$1 == p { print \$2 }"; }
		eval "$0"' "$(cat)" 2>&1 </dev/null
}

reaches() { # SERVER CLIENT WHAT [VERB]
	assert_match "$(script <<-SH
		serve $1 'read x; echo home'
		\$job -n n2 sh -c "echo | socat -t 100 - $2,readbytes=5 >got; \$waits" &
		await ready; cat got; node \$!; mosixctl explain \$!; : >go; wait \$!
	SH
	)" "^home.n1.*It came home because process [0-9]+ ${4:-connects} to $3\\."
}
try "a job reaches a TCP server on home's loopback" reaches \
	TCP4-LISTEN:7101,bind=127.0.0.1,reuseaddr TCP4:localhost:7101 'TCP port 7101 of localhost'
try "and one on ::1" reaches 'TCP6-LISTEN:7102,bind=[::1],reuseaddr' 'TCP6:[::1]:7102' 'TCP port 7102 of localhost'
try "and a UDP server" reaches UDP4-RECVFROM:7103 UDP4:127.0.0.1:7103 'UDP port 7103 of localhost'
try "and a unix socket" reaches UNIX-LISTEN:agent UNIX:agent 'the unix socket agent'
try "and an abstract one" reaches ABSTRACT-LISTEN:bus ABSTRACT:bus 'the unix socket @bus'
try "a datagram reaches home without connect()" reaches \
	UDP4-RECVFROM:7114 UDP4-SENDTO:127.0.0.1:7114 'UDP port 7114 of localhost' sends

many_datagrams() {
	assert_match "$(script <<-'SH'
		echo 'import socket as s
		u = s.socket(type=s.SOCK_DGRAM)
		for i in range(300): u.sendto(b"%d\n" % i, ("10.77.0.1", 7115))' >send.py
		$alice socat -d -d -u UDP4-RECV:7115,rcvbuf=1000000 CREATE:got 2>log & until grep -qs starting log; do sleep 0.02; done
		all() { until [ "$(tail -n 1 got)" = 299 ] && [ "$(wc -l <got)" -ge "$1" ]; do sleep 0.02; done; }
		placed "python3 send.py; exec sleep 100"; : >go; all 300; mosixctl explain $!
		$job -n n2 sh -c "python3 send.py; exec sleep 100" & all 600; node $!
		{ seq 0 299; seq 0 299; } | cmp - got
	SH
	)" 'came home because it sends many datagrams.*n2$'
}
try "a job that sends many comes home unless its user has placed it, and sends each once" many_datagrams

free_udp_port() {
	assert_match "$(script <<-'SH'
		echo 'import socket as s
		u = s.socket(type=s.SOCK_DGRAM)
		u.bind(("", 0))
		u.sendmsg([b"hello"], [], 0, ("127.0.0.1", 7116))' >send.py
		$alice socat -d -d -u UDP4-RECV:7116 CREATE:got 2>log & until grep -qs starting log; do sleep 0.02; done
		placed "python3 send.py; exec sleep 100"; : >go
		until [ -s got ]; do sleep 0.02; done; mosixctl explain $!; cat got
	SH
	)" 'came home because process [0-9]+ binds to a free UDP port.*hello$'
}
try "so does one that binds to a free UDP port, as Node.js does before sendmsg()" free_udp_port

named_pipe() {
	assert_match "$(script <<-'SH'
		$alice mkfifo in out
		$job -n n2 sh -c "cat in >got; $waits" & echo down >in
		await ready; cat got; mosixctl explain $!; : >go; wait $!
		$job -n n2 --net sh -c 'echo up >out' & cat out; wait $!
	SH
	)" '^down.*came home because process [0-9]+ waits at the named pipe in\..*up$'
}
try "and named pipes, in both directions" named_pipe

hasty_pipe() {
	assert_match "$(script <<-'SH'
		$job -L -n n2 sh -c 'mkfifo own; exec 3<>own; echo token >&3; head -n 1 <&3'
		$job -n n2 sh -c 'test -p own && echo found'
		$job -L -n n2 sh -c 'exec 3<>own; echo lost >&3'
	SH
	)" '^token.found.mosix-run: .* named pipe own without waiting; [^:]*$'
}
try "the user is told if a locked job opens another's named pipe without waiting" hasty_pipe

own_pipe() {
	assert_match "$(script <<-'SH'
		$job -n n2 sh -c "mkfifo control; exec 3<>control; $waits; head -n 1 <&3" &
		await ready; mosixctl explain $!; echo stop 1<>control; : >go; wait $!
	SH
	)" 'came home because process [0-9]+ opens the named pipe control\..*stop$'
}
try "any other job comes home for that, also if it has made the pipe" own_pipe

several_openers() {
	assert_eq "$(script <<-'SH' | sort | xargs
		$alice mkfifo meeting; exec 7<>meeting
		$job -n n2 sh -c 'echo 1 1<>meeting & echo 2 1<>meeting; wait' 7>&-
		echo 3 | $job -n n2 dd of=meeting oflag=nonblock status=none 7>&-
		timeout 20 head -n 3 <&7
	SH
	)" '1 2 3'
}
try "nothing is lost if several of its processes open it at once, or with O_TRUNC" several_openers

system_v() {
	assert_match "$(script <<-'SH'
		$alice perl -e 'semop(semget(73, 1, 01600), pack "s3", 0, 1, 0) or die'
		$job -n n2 perl -e 'semop(semget(73, 0, 0), pack "s3", 0, -1, 0x1800) or die; system $ENV{waits}' &
		await ready; node $!
		$job -n n2 perl -e 'semop(semget(73, 0, 0), pack "s3", 0, -1, 0x800) or print "$!\n"'
		mosixctl migrate $! n2 || : >go; wait $!
		$job -n n2 --own-ipc perl -e 'semget(73, 0, 0) // print "$!\n"'
		$job -n n2 --lock perl -e 'semget(73, 0, 0) // print "$!\n"'
		ipcrm -S 73
	SH
	)" '^n1.Resource temporarily unavailable.*SEM_UNDO.*--own-ipc.*No such file.*without --own-ipc.*Function not implemented'
}
try "a job comes home for System V IPC, and stays while it holds a semaphore" system_v

segment() {
	assert_match "$(script <<-'SH'
		$job -n n2 python3 -c 'import ctypes, os
		c = ctypes.CDLL(None); c.shmat.restype = ctypes.c_void_p
		s = c.shmget(0, 9, 0o600); m = c.shmat(s, 0, 0); c.shmctl(s, 0, 0)
		os.system(os.environ["waits"]); c.shmdt(ctypes.c_void_p(m)); os.system("until [ -e end ]; do sleep 0.02; done")' &
		await ready; mosixctl migrate $! n2 || : >go
		move $! n2; node $!; : >end; wait $!
	SH
	)" 'has attached System V shared memory.*--own-ipc.*n2$'
}
try "or has attached a segment, and no longer" segment

watcher() {
	assert_match "$(script <<-'SH'
		: >input
		$job -n n2 python3 -c 'import ctypes, os
		c = ctypes.CDLL(None); fd = c.inotify_init(); c.inotify_add_watch(fd, b"input", 0x20)
		os.system(os.environ["waits"]); print(os.read(fd, 99)[4])' &
		await ready; node $!; mosixctl migrate $! n2 || cat input
		: >go; wait $!
	SH
	)" '^n1.*watches files with inotify.*32$'
}
try "a job comes home to watch a file, stays there, and so hears of an open" watcher

deaf_watch() {
	on_exit 'lab sh n1 sh -c "umount -l /srv/deaf; rmdir /srv/deaf"'
	lab sh n1 sh -c 'mkdir /srv/deaf; mount -t ramfs -o mode=777 deaf /srv/deaf'
	assert_match "$(script <<-'SH'
		$job -n n2 --lock python3 -c 'import ctypes, signal
		c = ctypes.CDLL(None); fd = c.inotify_init()
		for path in b".", b"/srv/deaf": assert c.inotify_add_watch(fd, path, 0x100) > 0
		signal.pause()' 2>told &
		until [ -s told ]; do sleep 0.05; done; cat told
	SH
	)" "^mosix-run: the job's inotify watch on deaf misses"
}
try "the user of a locked job is told if home cannot report changes to its watch" deaf_watch

shared_pipe() {
	assert_match "$(script <<-'SH'
		$alice mkfifo pipe
		$job -n n1 sh -c 'exec <pipe; : >ready; exec cat' >out & exec 3>pipe
		await ready; mosixctl migrate $! n2 || echo data >&3
		exec 3>&-; wait $!; cat out
	SH
	)" 'Process [0-9]+ shares the named pipe /.*/pipe with a process outside.*data$'
}
try "a job stays while it shares a named pipe" shared_pipe

awaited_pipe() { # REDIRECTIONS PATTERN
	assert_match "$(script <<-SH
		\$alice mkfifo pipe
		\$job -n n1 sh -c "exec $1; \$waits" & await ready
		mosixctl explain \$! | grep -o 'named pipe.*' || echo free
		until mosixctl migrate \$! n2 2>told >/dev/null; do kill -0 \$!; done
		cat told; : >go; wait \$!
	SH
	)" "$2"
}
try "balancing leaves a job that expects others at a named pipe, and another move warns" awaited_pipe \
	'3<>pipe' '^named pipe /.*/pipe only there, so balancing leaves.*they will miss the job'
try "but not one that holds both ends" awaited_pipe '3<>pipe 4<pipe 5>pipe 3<&-' '^free$'

stays_away() {
	assert_eq "$(script <<-'SH'
		$job -n n2 sh -c "socat - TCP4:localhost:7104 2>&1 | grep -m 1 -o 'Connection refused'
			socat -U TCP4-LISTEN:7105,reuseaddr EXEC:'echo own' & socat -u TCP4:localhost:7105,retry=500,interval=0.02 - 2>/dev/null
			$waits" &
		await ready; node $!; : >go; wait $!
	SH
	)" $'Connection refused\nown\nn2'
}
try "a job stays where it is for a port that home lacks, and for its own server" stays_away

whose_service() {
	local n
	for n in n1 n2 n3 n4; do
		on_exit "lab sh $n systemctl stop whose"
		lab sh $n systemd-run -q --collect --unit whose socat -U TCP4-LISTEN:7106,bind=127.0.0.1,reuseaddr,fork "EXEC:echo $n"
		wait_for 10 lab sh $n socat -u TCP4:localhost:7106 -
	done
	assert_eq "$(script <<-'SH'
		ask='socat -u TCP4:localhost:7106 -'
		$job -n n2 $ask; $job -r n3 $ask 2>&1 | grep -m 1 -o 'No route to host'; $job --resident -n n3 $ask
		$job -n n1 sh -c "$waits; $ask" & await ready; move $! n4; : >go; wait $!
		rm ready go; placed "$ask"; : >go; wait $!
		rm /run/mosix-fail/job.carries; $job -r n3 $ask
	SH
	)" $'n1\nNo route to host\nn3\nn1\nn1\nn1'
}
try "a node's own service answers only resident jobs" whose_service

# Home has port 7106, and only n2 has port 7120.
strangers() {
	on_exit 'lab sh n2 systemctl stop stranger-tcp stranger-udp; lab sh n2 rm -f /run/stranger'
	lab sh n2 systemd-run -q --collect --unit stranger-udp socat -u UDP4-RECV:7120 CREATE:/run/stranger
	lab sh n2 systemd-run -q --collect --unit stranger-tcp socat -U TCP4-LISTEN:7120,reuseaddr,fork 'EXEC:echo n2'
	wait_for 10 lab sh n2 sh -c 'test -e /run/stranger && socat -u TCP4:localhost:7120 -'
	assert_eq "$(script <<-'SH'
		run() { $job "$1" n2 python3 -c "from socket import *; $2"; }
		run -r 'print(socket(type=SOCK_DGRAM).sendto(b"lost", ("127.0.0.1", 7120)), socket().connect_ex(("127.0.0.1", 7120)))'
		run -n 's = socket(); s.sendmsg([b"x"], [], MSG_FASTOPEN, ("127.0.0.1", 7106)); print(s.recv(2).decode())'
		run -n 'own = create_server(("::1", 7106), family=AF_INET6); print(create_connection(("127.0.0.1", 7106)).recv(2).decode())'
	SH
	)" $'4 111\nn1\nn1'
	lab sh n2 test ! -s /run/stranger
}
try "no other way leads there: a port that home lacks, Fast Open, the job's own port at another address" strangers

sibling() {
	assert_eq "$(script <<-'SH'
		$job -n n2 socat -d -d -U TCP4-LISTEN:7119,bind=127.0.0.1,reuseaddr EXEC:'echo sibling' 2>log &
		until grep -qs listening log; do sleep 0.02; done
		$job -r n2 socat -u TCP4:localhost:7119 -
	SH
	)" sibling
}
try "but a server that the user has put there answers that home's other jobs" sibling

listens_at_home() {
	assert_match "$(script <<-'SH'
		placed "socat -U TCP4-LISTEN:7107,bind=127.0.0.1,reuseaddr EXEC:'echo served'; : >done; sleep 100"
		: >go; socat -u TCP4:localhost:7107,retry=2000,interval=0.02 - 2>/dev/null
		await done; until mosixctl explain --json $! | grep '"pulled"'; do sleep 0.1; done; mosixctl explain $!
	SH
	)" '^served.*came home because process [0-9]+ binds to port 7107.*stays at home for a while'
}
try "a server that the cluster has placed comes home to listen, and stays for a while" listens_at_home

finds_tmux() {
	assert_eq "$(script <<-'SH'
		tmux="$alice tmux -S socket"
		$tmux new -d -s first 'sleep 100'
		$job -n n2 tmux -S socket new -d -s second 'sleep 100'
		$tmux ls -F '#S'; $tmux kill-server
	SH
	)" $'first\nsecond'
}
try "tmux on another node finds the server at home" finds_tmux

cannot_come() {
	assert_match "$(script <<-'SH'
		serve TCP4-LISTEN:7108,reuseaddr 'echo home'
		$job -r n2 sh -c "socat -u TCP4:localhost:7108 - 2>&1 | grep -m 1 -o 'No route to host'; $waits" >out &
		await ready; mosixctl explain $! >>why; : >go; wait $!; cat out why
	SH
	)" 'connects to TCP port 7108 of localhost, but that fails on .*n2.*, because it cannot move home.*No route.*could not come home'
}
try "the call fails if the job cannot come home, and the user is told" cannot_come

all_drained() {
	assert_match "$(script <<-'SH'
		serve TCP4-LISTEN:7118,reuseaddr 'echo home'
		$job -n n2 sh -c "$waits; socat -u TCP4:localhost:7118 -" & first=$!
		await ready; rm ready
		$job --spread sh -c "$waits; mosix-run echo child" >out &
		await ready
		nodes=$(mosixctl nodes --json | grep -o '"n[0-9]"' | tr -d '"')
		for n in $nodes; do mosixctl block $n; done >/dev/null
		for n in $nodes; do mosixctl drain -qW $n || true; done >/dev/null 2>&1
		: >go; wait $first $! || true; cat out
		for n in $nodes; do mosixctl undrain $n; mosixctl unblock $n; done >/dev/null
	SH
	)" '^home.child$'
}
try "a drained home takes a job that needs it from a drained node, and a family's new child" all_drained

threads_and_moves() {
	assert_eq "$(script <<-'SH'
		serve TCP4-LISTEN:7109,reuseaddr 'echo home'
		$job -n n1 python3 -c 'import os, re, socket, threading, time
		def ask():
		    open("ready", "w").close()
		    while not os.path.exists("go"): time.sleep(0.02)
		    print(socket.create_connection(("127.0.0.1", 7109)).recv(9).decode(), end="")
		threading.Thread(target=ask).start()' &
		filters() { awk '/^Seccomp_filters/ { print $2 }' "/proc/$(pgrep -n -u alice -x python3)/status"; }
		await ready; move $! n2; move $! n1; before=$(filters)
		move $! n2; move $! n3; move $! n1; [ "$(filters)" = "$before" ] || echo "the filters pile up"
		move $! n2; : >go; wait $!
	SH
	)" home
}
try "each thread has the tether after moves, and only once" threads_and_moves

messages() { # SERVER CLIENT
	assert_eq "$(script <<-SH
		\$alice socat -d -d -u $1 CREATE:got 2>log & until grep -qs starting log; do sleep 0.02; done
		send='from socket import *; send = lambda family, to: socket(family, SOCK_DGRAM).sendmsg([b"x"], [], 0, to)'
		\$job -r n2 python3 -c "\$send; send(AF_INET, ('127.0.0.1', 7142)); print('no server')"
		\$job -n n2 python3 -c "\$send; send($2)"
		until [ -s got ]; do sleep 0.02; done; cat got
	SH
	)" $'no server\nx'
}
try "the first datagram of a sendmsg() reaches home" messages UDP4-RECV:7141 "AF_INET, ('127.0.0.1', 7141)"
try "also with IPv6" messages UDP6-RECV:7141 "AF_INET6, ('::1', 7141)"
try "and at a unix socket" messages UNIX-RECV:log.socket "AF_UNIX, 'log.socket'"

connected_datagrams() {
	assert_match "$(script <<-'SH'
		serve UDP4-RECVFROM:7143 'cat'
		$job -n n1 bash -c "exec 3>/dev/udp/127.0.0.1/7143; $waits" &
		await ready; mosixctl migrate $! n2 || true; : >go; wait $!
	SH
	)" 'sends datagrams to 127.0.0.1:7143'
}
try "a job stays at home while its socket is connected to a UDP server there" connected_datagrams

survives() { # FAIL-POINT NODE [ACTION]
	lab sh "$2" sh -c "install -m 777 -d /run/mosix-fail; echo ${3:-kill} >/run/mosix-fail/$1"
	assert_eq "$(script <<-'SH'
		serve TCP4-LISTEN:7110,reuseaddr 'echo >>count; echo home'
		$job -n n2 socat -u TCP4:localhost:7110 -
		wc -l <count; [ ! -e /run/mosix-fail/daemon.pull ] || echo "the daemon has not crashed"
	SH
	)" $'home\n1'
	lab sh "$2" test ! -e "/run/mosix-fail/$1"
}
try "a held call is made once if its judge crashes" survives tether.judge n2
try "and if home's daemon crashes" survives daemon.pull n1
try "or the guest that is to receive the job" survives destination.restored n1
try "or the daemon of the job's node" survives daemon.source.dumped n2
try "or if the worker finds its channel closed after its last event" survives ckpt.told-restored n1 error

link_breaks() {
	lab sh n1 sh -c 'install -m 777 -d /run/mosix-fail; echo pause >/run/mosix-fail/ckpt.restored'
	script >"$test_tmp/said" <<-'SH' &
		serve TCP4-LISTEN:7110,reuseaddr 'echo >>count; echo home'
		$job -n n2 socat -u TCP4:localhost:7110 -
		wc -l <count
	SH
	wait_for 20 lab sh n1 test -e /run/mosix-fail/ckpt.restored.reached
	lab net n2 cut
	wait_for 60 fails no_link_down
	lab sh n1 rm /run/mosix-fail/ckpt.restored
	lab net n2 heal
	wait $!
	wait_for 60 lab sh -u alice n1 mosix-run -n n2 true
	assert_eq "$(cat "$test_tmp/said")" $'home\n1'
}
! campaign || try "or if the link breaks" link_breaks

# Python installs its handlers without SA_RESTART, and ctypes does not repeat a call.
handles_signals() {
	assert_eq "$(script <<-'SH'
		serve ABSTRACT-LISTEN:late 'echo home'
		install -m 777 -d /run/mosix-fail; echo pause >/run/mosix-fail/daemon.pull
		$job -n n2 python3 -c 'import ctypes, os, signal, socket, threading, time
		def interrupt():
		    while not os.path.exists("held"): time.sleep(0.02)
		    signal.pthread_kill(threading.main_thread().ident, signal.SIGUSR1); open("sent", "w").close()
		signal.signal(signal.SIGUSR1, lambda *_: print("handled", end=" "))
		threading.Thread(target=interrupt).start(); s = socket.socket(socket.AF_UNIX)
		print(ctypes.CDLL(None).connect(s.fileno(), b"\1\0\0late", 7), s.recv(4))' &
		await /run/mosix-fail/daemon.pull.reached; : >held
		await sent; rm /run/mosix-fail/daemon.pull; wait $!
	SH
	)" "handled 0 b'home'"
}
try "a signal does not make a held call fail" handles_signals

# A process at home that counts its signals. Real-time signals queue, so it sees each repetition.
counter='import signal, sys
signal.pthread_sigmask(signal.SIG_BLOCK, [40, 41]); open("counting", "w").close(); n = 0
while signal.sigwait([40, 41]) == 40: n += 1
print(n)'

signals_once() {
	script >"$test_tmp/counted" <<-SH &
		\$alice python3 -c '$counter' & counter=\$!
		await counting
		\$job -n n2 sh -c "n=0; until [ -e go ]; do kill -40 \$counter || exit; n=\\\$((n + 1)); : >ready; sleep 0.01; done
			echo \\\$n >sent" &
		await ready; move \$! n1; move \$! n3; move \$! n2
		: >/run/lock/moved; until [ ! -e /run/lock/moved ]; do sleep 0.02; done
		rm ready; await ready; : >go; wait \$!; kill -41 \$counter; wait \$counter; cat sent
	SH
	wait_for 60 lab sh n1 test -e /run/lock/moved
	lab sh n2 systemctl kill -s KILL --kill-whom=main mosixd
	wait_for 20 lab sh -u alice n1 mosix-run -n n2 true
	lab sh n1 systemctl kill -s KILL --kill-whom=main mosixd
	wait_for 20 lab sh -u alice n1 mosix-run -n n2 true
	lab sh n1 rm /run/lock/moved
	wait $!
	assert_match "$(xargs <"$test_tmp/counted")" '^([0-9]+) \1$' "signals received and sent"
}
try "each signal for a process of home arrives once, despite moves and crashed daemons" signals_once

only_own_rights() {
	assert_eq "$(script <<-'SH'
		sleep 100 & of_root=$!
		$alice sh -c 'exit' & gone=$!; wait $gone
		for n in n1 n2; do $job -n $n sh -c "kill $of_root; kill $gone" 2>&1 | sed -n 's/.*kill: //p'; done
		kill -0 $of_root
	SH
	)" $'Operation not permitted\nNo such process\nOperation not permitted\nNo such process'
}
try "a job signals only what its user may" only_own_rights

keeps_pids() {
	assert_eq "$(script <<-'SH'
		$alice sleep 100 &
		$job -n n2 sh -c ": & a=\$!; wait; for i in 1 2 3 4 5 6 7 8; do kill -0 $! || exit; done; : & echo \$((\$! - a)); wait"
	SH
	)" 1
}
try "asking for a process of home uses up none of the job's PIDs" keeps_pids

# The end of each child would interrupt a call that the guest has not taken yet.
takes_at_once() {
	requires "needs real-time threads" lab sh n1 chrt -f 1 true
	assert_match "$(script <<-'SH'
		$job -n n1 sh -c "$waits" &
		await ready; ps -L -o policy= -C mosix-guest | xargs; : >go; wait $!
	SH
	)" FF
}
try "a real-time thread takes the held calls" takes_at_once

lab push n1 "$test_dir/../payload/held_calls.c" /srv/held_calls.c
on_exit 'lab sh n1 rm -f /srv/held_calls /srv/held_calls.c'
try "the program that makes held calls is built" \
	lab sh n1 gcc -O2 -D_GNU_SOURCE -pthread -fexceptions -o /srv/held_calls /srv/held_calls.c
uninterrupted() { assert_eq "$(family <<<"$1" | grep -v '^mosix-run: ')" "done"; } # SCRIPT
try "a signal ends only the calls that wait, and threads can be cancelled" uninterrupted 'mosix-run -L -n n2 /srv/held_calls'
# shellcheck disable=SC2016
try "... also after a move" uninterrupted 'mosix-run -n n1 /srv/held_calls later & await ready
	until mosixctl migrate $! n2 >/dev/null 2>&1; do kill -0 $!; done; : >go; wait $!'
# shellcheck disable=SC2016
try "... and in the child of a family" uninterrupted 'program far <<<"/srv/held_calls; [ \$(where) = away ]"
	: | mosix-run --spread --on n2 --send far sh -c "far; exit"'
# The fail point leaves a process with only a stat shim, as in the checkpoint of an older release.
gets_shim_later() {
	trap 'lab sh n2 rm -rf /run/mosix-fail' EXIT
	test_number ckpt.repeat error n2
	test_number ckpt.proc-mem error n3
	# shellcheck disable=SC2016
	uninterrupted 'mosix-run -n n2 /srv/held_calls later & await ready
		until mosixctl migrate $! n3 >/dev/null 2>&1; do kill -0 $!; done; : >go; wait $!'
}
! campaign || try "... and if it gets its shim in a later move, from a tracer" gets_shim_later

own_address() { # COMMAND
	assert_match "$(script <<-SH
		cat >ask <<'END'
		$1
		END
		placed 'sh ask'
		: >go; wait \$!
	SH
	)" '^[^2]*10\.77\.0\.1\b'
}
try "a job learns home's address from the list of cards" own_address 'hostname -I | tr " " "\n" | grep 10.77'
try "and from iproute2" own_address 'ip -o route get 10.77.0.9 | grep -o "src [0-9.]*"'
try "and from a route" own_address 'python3 -c "import socket as s; u = s.socket(type=s.SOCK_DGRAM)
u.connect((\"10.77.0.9\", 53)); print(u.getsockname()[0])"'
try "and from a card" own_address 'python3 -c "import fcntl, socket as s
print(s.inet_ntoa(fcntl.ioctl(s.socket(), 0x8915, b\"eth0\".ljust(40, bytes(1)))[20:24]))"'
sorts_addresses() {
	assert_eq "$(script <<-'SH'
		placed 'getent ahosts localhost >/dev/null; : >sorted; until [ -e end ]; do sleep 0.02; done'
		: >go; await sorted; [ "$(node $!)" = n1 ] || echo away; : >end; wait $!
	SH
	)" away
}
try "it stays away to look localhost up" sorts_addresses

pid_file() {
	assert_eq "$(script <<-'SH'
		once='! kill -0 "$(cat pid 2>/dev/null)" 2>/dev/null || { echo running; exit; }; echo $$ >pid; echo started'
		$job -n n2 sh -c "$once; $waits" &
		await ready; $job -n n3 sh -c "$once"; $job -h sh -c "$once"
		$job -n n1 sh -c 'kill "$(cat pid)"'; wait $! || echo $?
		$job -n n3 sh -c "$once"
	SH
	)" $'started\nrunning\nrunning\n143\nstarted'
}
try "a PID file keeps a second job from starting, and another job can end the first" pid_file

# pg_ctl and most start scripts leave the PID of a child in the file.
pid_file_of_child() { # OPTION...
	assert_eq "$(script <<-SH
		echo '! kill -0 "\$(cat pid 2>/dev/null)" 2>/dev/null || { echo running >>said; exit; }
			sleep 100 & echo \$! >pid; echo started >>said; : >ready; wait \$!; echo \$? >>said; : >ended' >once
		run() { \$job $* "\$@" >/dev/null 2>&1; }
		said() { until [ "\$(wc -l <said)" = "\$1" ]; do sleep 0.02; done; }
		run -n n2 sh once &
		await ready; run -n n3 sh once; said 2; run -h sh once; said 3
		setpriv --reuid bob --regid bob --init-groups env -C / mosix-run -n n2 sh -c "kill \$(cat pid)" 2>&1 | sed -n 's/.*kill: //p'
		run -n n1 sh -c 'kill "\$(cat pid)"'; await ended; wait; rm ready ended
		run -n n3 sh once &
		await ready; run -n n3 sh -c 'kill -9 "\$(cat pid)"'; await ended; wait; xargs <said
	SH
	)" $'Operation not permitted\nstarted running running 143 started 137'
}
try "so does the PID file of a job's later process, which no other user can signal" pid_file_of_child
try "and that of a detached job" pid_file_of_child -d

# The process has no twin yet. The first answer is lost, and the job that has got the signal moves before the question
# comes again.
signals_job_once() {
	lab sh n2 bash -c 'install -m 777 -d /run/mosix-fail; echo error | tee /run/mosix-fail/guest.{killed,listed} >/dev/null'
	assert_eq "$(script <<-SH
		\$job -n n2 sh -c 'python3 -c "\$0" & echo \$! >pid; wait' "\$(cat <<'PY'
		${counter/n += 1/n += 1; open(\"got\", \"w\").close()}
		PY
		)" & counting=\$!
		await counting; await pid
		\$job -n n3 sh -c 'kill -40 "\$(cat pid)" && kill -40 "\$(cat pid)" && kill -41 "\$(cat pid)"' &
		await got; move \$counting n1; wait \$!; wait \$counting
	SH
	)" 2
	lab sh n2 rm -f /run/mosix-fail/guest.{killed,listed}
}
try "a signal for another job arrives once, although that job moves" signals_job_once

many_pid_files() {
	assert_eq "$(script <<-'SH'
		for i in $(seq 30); do
			$job -h sh -c "for f in pid.*; do [ ! -e \$f ] || kill -0 \$(cat \$f); done
				sleep 200 & echo \$! >new; mv new pid.$i; wait \$! 2>/dev/null; :" &
			await "pid.$i"
		done
		$job -h sh -c "kill $(cat pid.* | xargs)"; wait; echo done
	SH
	)" "done"
}
try "each of 30 jobs finds the processes of those before it" many_pid_files

untethered() {
	assert_eq "$(script <<-'SH'
		serve TCP4-LISTEN:7112,reuseaddr 'echo home'
		$job --no-tether -n n2 sh -c "kill -0 $! || socat -u TCP4:localhost:7112 - || echo neither" 2>/dev/null
	SH
	)" neither
}
try "--no-tether leaves the job to its node" untethered

restored() {
	assert_eq "$(script <<-'SH'
		serve TCP4-LISTEN:7111,reuseaddr 'echo home'; server=$!
		for where in -h '-n n2'; do
			$job $where sh -c "$waits; kill -0 $server && socat -u TCP4:localhost:7111 -" &
			await ready; $alice mosixctl checkpoint $! saved >/dev/null; { $alice mosixctl kill -KILL $!; wait $!; } 2>/dev/null || true
			: >go; $job $where --restore saved; rm ready go saved
		done
	SH
	)" $'home\nhome'
}
try "a restored job has the tether too" restored
