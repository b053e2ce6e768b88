#!/bin/bash
# Checks the migration engine without mosixd: ckpt-drive plays the guests and the arbiter, and moves real programs back
# and forth on one node, through criu and TLS.
# wide: the migration engine without daemons: programs move, and survive one fault of each kind
# campaign: more moves, every fault point
# time limit: 600 s
. "${0%/*}/lib.sh"
lab_need 4
moves=4
times=1 # factor by which a campaign lengthens the short steps
! campaign || { moves=20 && times=2; }
drive=/root/ckpt/ckpt-drive

prepare() {
	local f
	lab push n1 "$test_dir/../payload" /root/ckpt
	for f in ckpt-drive ckpt-mem; do
		lab root cat "/build/test/it/drive/$f" >"$test_tmp/$f"
		lab push n1 "$test_tmp/$f" "/root/ckpt/$f"
	done
	lab sh n1 sh -c 'cd ckpt && chmod +x ckpt-* *.sh *.py && for p in allsorts forks records resizes storm; do gcc -O2 -D_GNU_SOURCE -pthread -o $p $p.c || exit; done'
}
try_or_end "the programs are installed" prepare

# moved OPTIONS -- PROGRAM...: runs PROGRAM under the driver and prints its output; the driver's messages go to
# $test_tmp/moves. Memory is copied while the program runs, unless $stops is set.
moved() {
	lab sh n1 sh -c 'cd /root/ckpt && exec "$0" "$@"' "$drive" ${stops:+-s} "$@" 2>"$test_tmp/moves" || {
		local status=$?
		cat "$test_tmp/moves" >&2
		return $status
	}
}

# Programs that could end too soon wait for the last move. They do so in bash: dash uses vfork(), and criu waits in vain
# for a process that is inside vfork(). (Real guests choose a better moment.)
until_moved='until [ -e /root/ckpt/moved ]; do sleep 0.02; done'

# committed N, taken_back N: check that the driver has committed, or aborted, N moves
committed() { moves_were committed "$1"; }
taken_back() { moves_were 'taken back' "$1"; }
moves_were() {
	assert_eq "$(grep -c " $1" "$test_tmp/moves")" "$2" "moves that were $1" || {
		cat "$test_tmp/moves"
		return 1
	}
}

# mostly_committed N: checks that at least one of N moves was committed; in a campaign, three quarters
mostly_committed() {
	local made
	made=$(grep -c ' committed' "$test_tmp/moves") || true
	echo "# $made of $1 moves"
	[ "$made" -ge 1 ] && { ! campaign || [ $((made * 4)) -ge $(($1 * 3)) ]; }
}

# unmoved PROGRAM...: prints the program's output without moves (with a parent in its own pid namespace)
unmoved() { lab sh n1 sh -c 'cd /root/ckpt && "$@"; exit $?' sh "$@"; }

# same_as_unmoved MOVES COMMAND: checks that moves do not change the output of COMMAND
same_as_unmoved() {
	unmoved sh -c "$2" >"$test_tmp/want"
	moved -n "$1" -w 20 -- /bin/bash -c "$2; $until_moved" >"$test_tmp/got"
	cmp "$test_tmp/want" "$test_tmp/got"
	mostly_committed "$1"
}
try "threads, timers, signals, pipes, shared memory, a deleted file: $moves moves" \
	same_as_unmoved $moves "/root/ckpt/allsorts $((moves * 12))"
try "a script with children, pipes and traps" same_as_unmoved $((moves / 2)) "/root/ckpt/tree.sh $((moves * 3))"
! campaign || try "threads of python" same_as_unmoved 4 "/root/ckpt/threads.py 40"

memory() {
	moved -r -n $((2 * times)) -- /bin/bash -c "/root/ckpt/ckpt-mem 64 $((2 * times)) 5000; $until_moved" >"$test_tmp/got"
	assert_match "$(cat "$test_tmp/got")" 'bad 0 gap'
	mostly_committed $((2 * times))
}
try "64 MiB that change all the time" memory
stops=1 try "64 MiB that change all the time, copied only after the freeze" memory

storm() { # THREADS SECONDS
	moved -r -n $moves -w 50 -- /bin/bash -c "/root/ckpt/storm $1 $2 2>&1; $until_moved" >"$test_tmp/got"
	assert_eq "$(tail -n 1 "$test_tmp/got")" "bad 0" || { cat "$test_tmp/got" "$test_tmp/moves" && return 1; }
	mostly_committed $moves
}
for threads in 3 $(in_campaign 1 16 64); do
	try "memory that $threads threads map, move, drop, protect and inherit" storm "$threads" $((moves * 2))
done

resizes() {
	assert_eq "$(moved -n $moves -w 50 -- /root/ckpt/resizes /root/ckpt/moved)" "bad 0"
	committed $moves
}
try "mappings that grow when the copy begins stay in one piece" resizes

locked_grows() {
	assert_eq "$(moved -n 4 -w 300 -- /root/ckpt/locked_grows.py /root/ckpt/moved)" "bad 0"
	committed 4
}
! campaign || try "a locked mapping grows right after a move" locked_grows

# as_large COMMAND...: treats small processes as large ones. The worker tracks their writes, and they inherit their memory
# from criu.
as_large() {
	lab sh n1 sh -c 'mkdir -p /run/mosix-fail && cd /run/mosix-fail && echo 0 | tee ckpt.pool-kib >ckpt.watched-kib'
	"$@"
	lab sh n1 rm -r /run/mosix-fail
}
if lab sh n1 grep -qa /run/mosix-fail /usr/libexec/mosix/mosix-ckpt; then
	try "small processes inherit memory that changes in every way" as_large storm 16 $((moves * 2))
	try "inherited memory survives further moves" as_large same_as_unmoved $moves "/root/ckpt/allsorts $((moves * 12))"
fi

forks() {
	moved -r -n $moves -w 50 -- /bin/bash -c "/root/ckpt/forks 40 $((moves * 2)) & /root/ckpt/forks 40 $((moves * 2)); wait; $until_moved" >"$test_tmp/got"
	assert_eq "$(sort -u "$test_tmp/got")" "bad 0"
	mostly_committed $moves
}
try "processes that fork while their memory is copied" forks

slow_network() { # MEBIBYTES RATE
	lab sh n1 unshare --net sh -c 'ip link set lo up && tc qdisc add dev lo root tbf rate $1 burst 2m latency 50ms &&
		cd /root/ckpt && exec ./ckpt-drive -r -n 1 -- /bin/bash -c "/root/ckpt/ckpt-mem $0 1; $2"' \
		"$1" "$2" "$until_moved" >"$test_tmp/got" 2>"$test_tmp/moves"
	assert_match "$(cat "$test_tmp/got")" 'bad 0 gap'
	committed 1
}
try "100 MiB through a network that is slower than criu" slow_network 100 800mbit
! campaign || try "500 MiB through a network that is slower than criu" slow_network 500 3gbit

aborted() {
	moved -a 2 -n $moves -w 20 -- /bin/bash -c "/root/ckpt/allsorts 60; $until_moved" >"$test_tmp/got"
	unmoved /root/ckpt/allsorts 60 | cmp - "$test_tmp/got"
	committed $((moves / 2))
	taken_back $((moves / 2))
}
try "every other move is aborted after both votes" aborted

shared_files() {
	assert_eq "$(moved -n $((2 * times)) -w 200 -- /bin/bash -c 'cd /dev/shm && mkdir d && echo one >d/x && ln d/x y &&
		exec 5<>open && rm open && truncate -s 5M sparse && chmod 600 y
		for i in 1 2 3 4 5 6; do echo $i >&5; sleep 0.1; done
		'"$until_moved"'
		echo $(cat /proc/self/fd/5 d/x) $(stat -c "%a %s %h" y sparse) $(du -k sparse | cut -f1)')" \
		"1 2 3 4 5 6 one 600 4 2 644 5242880 1 0"
	committed $((2 * times))
}
try "files in /dev/shm travel" shared_files

other_names() {
	# The job holds a deleted name of a file that has a second name. No temporary name may remain.
	assert_eq "$(moved -a 2 -n 2 -w 200 -- /bin/bash -c 'd=$(mktemp -d /root/ckpt/d.XXXXXX) && cd $d && echo x >a && ln a b &&
		exec 5<a && rm a && { '"$until_moved"'; } && cat <&5 && ls && rm -r $d')" "x
b"
	committed 1
	taken_back 1
}
try "a file that is open by a deleted name but has a second name" other_names

settings() {
	assert_eq "$(moved -n $((2 * times)) -w 100 -- /bin/bash -c 'taskset -pc 0 $$ >/dev/null; ionice -c 2 -n 7 -p $$; renice -n 3 $$ >/dev/null
		for i in $(seq 20); do /bin/true & n=$!; [ $n -gt ${last:-0} ] || echo "number $n after $last"; last=$n; sleep 0.05; done
		'"$until_moved"'; wait; taskset -pc $$; ionice -p $$; nice' | sed 's/^pid [0-9]*//')" \
		"'s current affinity list: 0
best-effort: prio 7
3"
	committed $((2 * times))
}
try "affinity and priorities survive moves, and no process ID is reused" settings

priority() {
	lab sh n1 sh -c 'cd /root/ckpt && exec nice -n -5 ./ckpt-drive -n $1 -w 100 -- /bin/bash -c "$0; nice"' \
		"$until_moved" "$times" >"$test_tmp/got" 2>"$test_tmp/moves"
	assert_eq "$(cat "$test_tmp/got")" -5
	committed "$times"
}
try "a priority that only root can set survives moves" priority

no_eintr() {
	moved -n $((3 * times)) -w 100 -- /usr/bin/python3 -c '
import ctypes, time, threading
libc = ctypes.CDLL(None, use_errno=True)
p = libc.epoll_create1(0)
bad = []
def waiter(call):
    ctypes.set_errno(0)
    if call() != 0: bad.append((call.__name__, ctypes.get_errno()))
def epoll(): return libc.epoll_wait(p, ctypes.create_string_buffer(100), 1, 1500)
def poll(): return libc.poll(None, 0, 1500)
def sleep(): return libc.usleep(1500000)
t = [threading.Thread(target=waiter, args=(f,)) for f in (epoll, poll, sleep)]
[x.start() for x in t]; [x.join() for x in t]
print(bad)' >"$test_tmp/got"
	assert_eq "$(cat "$test_tmp/got")" "[]" "interrupted system calls"
	mostly_committed $((3 * times))
}
try "blocking system calls are not interrupted" no_eintr

# The remaining time of a timeout survives committed moves (-a 9) and aborted moves (-a 1).
timeouts() { # ABORTS
	assert_eq "$(moved -r -a "$1" -n 5 -w 700 -- /usr/bin/python3 /root/ckpt/timeouts.py | tail -n 1)" "[]" "time-outs"
	grep -qE ' committed| taken back' "$test_tmp/moves"
}
try "timeouts continue across moves" timeouts 9
try "timeouts continue across aborted moves" timeouts 1

# The kernel does not restart calls on a socket that has its own timeout (SO_RCVTIMEO).
socket_timeouts() { # ABORTS
	assert_eq "$(moved -r -a "$1" -n 3 -w 200 -- /usr/bin/python3 -c '
import ctypes, os, socket, struct, threading, time
libc = ctypes.CDLL(None, use_errno=True)
bad = []
def wait(name, s):
    s.setsockopt(socket.SOL_SOCKET, socket.SO_RCVTIMEO, struct.pack("ll", 1, 500000))
    room = ctypes.create_string_buffer(100)
    calls = {"recv": lambda: libc.recv(s.fileno(), room, 10, 0), "read": lambda: libc.read(s.fileno(), room, 10),
             "accept": lambda: libc.accept(s.fileno(), None, None)}
    if calls[name]() != -1 or ctypes.get_errno() != 11: bad.append((name, ctypes.get_errno()))
server = socket.socket(socket.AF_UNIX); server.bind("/root/ckpt/server"); server.listen()
pairs = [socket.socketpair() for i in range(2)]
t = [threading.Thread(target=wait, args=a) for a in (("recv", pairs[0][0]), ("read", pairs[1][0]), ("accept", server))]
[x.start() for x in t]; print("ready", flush=True); [x.join() for x in t]
os.unlink("/root/ckpt/server")
print(bad)' | tail -n 1)" "[]" "interrupted calls"
	lab sh n1 sh -c 'rm -f /root/ckpt/.mosix-aside.server'
	grep -qE ' committed| taken back' "$test_tmp/moves"
}
try "moves do not interrupt calls on sockets with timeouts" socket_timeouts 9
try "aborted moves do not interrupt calls on sockets with timeouts" socket_timeouts 1

# A connection that waits to be accepted is an obstacle, and here one often does.
named_sockets() {
	assert_eq "$(moved -p -a 2 -n 4 -w 200 -- /usr/bin/python3 -c '
import os, select, socket, threading, time
d = "/root/ckpt/sockets"
os.makedirs(d)
server = socket.socket(socket.AF_UNIX); server.bind(d + "/name"); server.listen()
def answer():
    while select.select([server], [], []): time.sleep(0.005); server.accept()[0].send(b"x")
threading.Thread(target=answer, daemon=True).start()
n = 0
while n <= 50 or not os.path.exists("/root/ckpt/moved"):
    with socket.socket(socket.AF_UNIX) as s:
        s.connect(d + "/name"); assert s.recv(1) == b"x"; n += 1
    time.sleep(0.01)
print(os.path.exists(d + "/name"))')" "True"
	lab sh n1 rm -r /root/ckpt/sockets
	committed 2
	taken_back 2
}
try "a unix socket is reachable by its name after committed and aborted moves" named_sockets

# ---------------------------------------------------------------- jobs that cannot move

reports_connection() {
	moved -r -n 1 -- /usr/bin/python3 -c '
import socket, time
a = socket.create_server(("127.0.0.1", 0)); b = socket.create_connection(a.getsockname()); c = a.accept()
b.shutdown(socket.SHUT_WR)
print("connected", flush=True); time.sleep(0.3); print("goes on")' >"$test_tmp/got"
	assert_eq "$(tail -n 1 "$test_tmp/got")" "goes on"
	assert_match "$(cat "$test_tmp/moves")" 'cannot move: Process 2 \(python3\) has a TCP connection to 127.0.0.1:'
}
try "a half-closed TCP connection is reported before the job is disturbed" reports_connection

failed_dump() {
	moved -r -x -n 2 -w 100 -- /usr/bin/python3 -c '
import os, socket, time
a = socket.create_server(("127.0.0.1", 0)); b = socket.create_connection(a.getsockname()); c = a.accept()[0]
c.shutdown(socket.SHUT_WR)
for i in range(10): b.send(b"%d" % i); print(c.recv(10), flush=True); time.sleep(0.1)
while not os.path.exists("/root/ckpt/moved"): time.sleep(0.02)' >"$test_tmp/got"
	assert_eq "$(wc -l <"$test_tmp/got")" 10 "lines"
	assert_match "$(cat "$test_tmp/moves")" 'taken back.*a TCP connection'
}
try "a dump that fails leaves the job as it was" failed_dump

# ---------------------------------------------------------------- faults

survives_kill() { # OPTION POINT
	local args=(-n 2 -f "$2")
	[ "$1" != criu ] || args+=(-c)
	[ "$2" != abort ] || args+=(-a 1)
	moved "${args[@]}" -- /root/ckpt/allsorts 40 >"$test_tmp/got"
	unmoved /root/ckpt/allsorts 40 | cmp - "$test_tmp/got"
}

leaves_no_file() { # POINT
	# Descriptor 5: its name is deleted but the file has a second one, so the dump creates a link. Descriptor 6: the
	# file has no name, so the restore creates a file.
	assert_eq "$(moved -b -f "$1" -n 2 -w 300 -- /bin/bash -c 'd=$(mktemp -d /root/ckpt/d.XXXXXX) && cd $d && echo x >a && ln a b &&
		exec 5<a 6<>gone && rm a gone && { '"$until_moved"'; } && cat <&5 && ls -A && rm -r $d')" "x
b"
	taken_back 2
}

# The records would reveal two copies that ran at once, even for a moment.
no_second_copy() { # OPTION POINT
	local records=$((10000 * times)) args=(-r -n 2 -w 100 -f "$2")
	[ "$1" != criu ] || args+=(-c)
	moved "${args[@]}" -- /bin/bash -c "/root/ckpt/records /root/ckpt/records.out $records; $until_moved" >/dev/null
	assert_eq "$(lab sh n1 awk '$1 != NR - 1' /root/ckpt/records.out | head -n 3)" "" "records out of order"
	assert_eq "$(lab sh n1 sh -c 'wc -l </root/ckpt/records.out')" $records records
	taken_back 2
}

if lab sh n1 grep -qa /run/mosix-fail /usr/libexec/mosix/mosix-ckpt; then
	for point in copied confirmed $(in_campaign pre-dump seized frozen-again commit abort); do
		try "source: worker killed at $point" survives_kill worker $point
	done
	try "source: worker killed while it scans for written pages" as_large survives_kill worker paused
	for point in frozen-again $(in_campaign pre-dump seized confirmed commit abort); do
		try "source: criu killed at $point" survives_kill criu $point
	done
	for point in detach $(in_campaign unfrozen traced); do
		try "destination: no second copy runs when criu or worker is killed at $point" \
			no_second_copy worker $point
	done
	for point in unfrozen $(in_campaign pre-resume); do
		try "destination: no second copy runs when criu is killed at $point" no_second_copy criu $point
	done
	for point in post-restore $(in_campaign frozen-again confirmed setup-namespaces pre-resume); do
		try "no file is left when worker and criu are killed at $point" leaves_no_file $point
	done
	for point in received $(in_campaign setup-namespaces post-restore pre-resume restored); do
		try "destination: worker killed at $point" survives_kill worker $point
	done
	for point in pre-resume $(in_campaign received setup-namespaces post-restore); do
		try "destination: criu killed at $point" survives_kill criu $point
	done
fi

nothing_left() {
	assert_eq "$(lab sh n1 sh -c 'pgrep -x "criu|mosix-ckpt|allsorts|ckpt-drive"; ls /run | grep drive; find /root/ckpt /tmp -name "*.ghost" -o -name "link_remap*" -o -name ".criu*"; find /sys/fs/cgroup -name "copy*"')" "" "left"
}
try "nothing is left" wait_for 10 nothing_left # killed processes may take a moment to exit
