#!/bin/bash
# hostile.t - sends invalid and random input to every socket of the daemons, with and without the cluster key. Checks
# that no daemon restarts or leaks descriptors and that a running job is unharmed. Set FUZZ_SEED and FUZZ_COUNT
# (connections per socket) to search further.
# everyday: invalid and random input at every socket of the daemons
# campaign: more input of each kind
# build: sanitizers
# time limit: 900 s
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/jobs.sh
. "${0%/*}/jobs.sh"
lab_need 4
unbalanced
seed=${FUZZ_SEED:-1}
count=${FUZZ_COUNT:-$(campaign && echo 120 || echo 15)}

on_exit "lab sh n3 sh -c 'systemctl start mosixd; for i in \$(seq 100 163); do ip addr del 10.77.0.\$i/32 dev lo; done'
	for n in n1 n4; do lab sh \$n rm -rf /run/mosix-fail; done" >/dev/null 2>&1

# ---------------------------------------------------------------- invariants

pids() { lab sh "$1" sh -c 'for p in mosixd mosix-mfsd mosix-mfs mosix-relay; do echo $p $(pidof $p); done'; }
fds() { lab sh "$1" sh -c 'for p in mosixd mosix-mfsd mosix-mfs mosix-relay; do echo $p $(ls /proc/$(pidof $p)/fd | wc -l); done'; }

remember() {
	local n
	for n in n1 n4; do
		pids $n >"$test_tmp/pids.$n"
		fds $n >"$test_tmp/fds.$n"
	done
}

same_processes() {
	local n
	for n in n1 n4; do
		assert_eq "$(pids $n)" "$(cat "$test_tmp/pids.$n")" "processes on $n"
	done
}

# same_fds PROGRAMS: checks that each has at most 3 descriptors more than before, to allow for passing connections
same_fds() {
	local n
	for n in n1 n4; do
		fds $n | grep -E "^($1) " | join "$test_tmp/fds.$n" - | awk '{ if ($3 > $2 + 3) { print; bad = 1 } } END { exit bad }'
	done
}

links_up() { # between the nodes that are not attackers
	local a
	for a in n1 n2 n4; do
		lab sh $a mosixctl nodes --json | python3 -c '
import json, sys
sys.exit(not all(n["up"] for n in json.load(sys.stdin)["nodes"] if n["node"] in (1, 2, 4)))' || return 1
	done
}

lines() { lab sh n1 sh -c "wc -l <$job_base/work/witness/out"; }
more_lines() { [ "$(lines)" -gt "$1" ]; }

unharmed() {
	local before
	same_processes
	wait_for 20 links_up
	before=$(lines)
	wait_for 10 more_lines "$before"
}

prepare() {
	local n server
	# The old server keeps the files open that it has delegated for earlier tests, and slow() would count them.
	server=$(lab sh n1 pidof mosix-mfsd)
	lab sh n1 kill -KILL "$server"
	wait_for 20 lab sh n1 pidof -o "$server" mosix-mfsd
	lab root cat /build/test/it/hostile/stranger >"$test_tmp/stranger"
	for n in n1 n3 n4; do
		lab push $n "$test_tmp/stranger" /usr/local/bin/stranger
		lab sh $n chmod 755 /usr/local/bin/stranger
	done
	lab sh -u alice n1 mkdir -p work
	job_dir witness
	job_start witness -- "sh -c 'i=0; while [ ! -e /home/alice/work/witness/stop ]; do echo \$i; i=\$((i+1)); sleep 0.1; done'"
	job_move witness n4
	wait_for 20 links_up
	remember
	unharmed
}
try_or_end "a job of n1 runs on n4" prepare

# stranger ADDRESS ARGUMENT...: runs the hostile client on n3, which the target knows as a machine of the cluster
stranger() { lab sh n3 timeout 600 stranger "$@"; }

# ---------------------------------------------------------------- without the right key

keyless() {
	local to kind
	for to in 10.77.0.1 10.77.0.4; do
		for kind in peer mfs relay; do
			stranger $to $kind "$1"
		done
	done
	unharmed
}
for what in wrong-key other-key no-tls tls12; do
	try "the connection is refused: $what" keyless $what
done
try "the relay closes a silent connection" stranger 10.77.0.4 relay silence

noise() {
	local kind
	for kind in peer bulk mfs relay; do
		stranger 10.77.0.4 $kind handshakes 0 "$seed" "$count"
		stranger 10.77.0.1 $kind handshakes 0 "$((seed + 1))" "$((count / 3))"
	done
	unharmed
	wait_for 20 same_fds mosixd
}
try "noise and damaged handshakes, for each kind of connection" noise

# Opens connections from 64 addresses that send little or nothing, and slowly.
slow() { # HOW-MANY
	lab sh n3 sh -c 'for i in $(seq 100 163); do ip addr add 10.77.0.$i/32 dev lo; done'
	lab sh n1 ip route add 10.77.0.96/27 via 10.77.0.3
	lab sh n1 ip route add 10.77.0.128/26 via 10.77.0.3
	lab sh n3 python3 - "$1" <<-'END' &
		import select, socket, sys, time
		magic = b"MOSIX\1"
		says = [b"", b"MOS", magic + b"\1" + bytes(17), magic + b"\3" + bytes(17),
		        magic + b"\1" + bytes(17) + b"\x16\x03\x01\x02\x00\x01",
		        magic + b"\3" + bytes(17) + b"\x16\x03\x01\x02\x00\x01"]
		socks = {}
		for i in range(int(sys.argv[1])):
		    s = socket.socket()
		    s.bind((f"10.77.0.{100 + i % 64}", 0))
		    s.settimeout(30)
		    try:
		        s.connect(("10.77.0.1", 7250))
		        s.sendall(says[i % len(says)])
		    except OSError:
		        continue
		    s.setblocking(False)
		    socks[s] = i
		start = time.time()
		while socks and time.time() < start + 200:
		    for s in select.select(list(socks), [], [], 0.5)[0]:
		        try:
		            if s.recv(100):
		                continue # an alert
		        except OSError:
		            pass
		        del socks[s]
		        s.close()
		    for s, i in socks.items(): # one byte now and then
		        try:
		            if i % len(says) > 3:
		                s.send(b"\0")
		        except OSError:
		            pass
		if socks:
		    sys.exit(f"{len(socks)} slow connections were kept, {sorted(set(i % len(says) for i in socks.values()))}")
	END
	local most=0 now
	# Meanwhile mosixd answers users, and keeps its links.
	while kill -0 $! 2>/dev/null; do
		# A connection counts once, even if mosixd passes it on between the two listings.
		now=$(lab sh n1 sh -c 'readlink /proc/$(pidof mosixd)/fd/* /proc/$(pidof mosix-mfsd)/fd/* |
			awk "!/^socket:/ || !seen[\$0]++" | wc -l')
		[ "$now" -le "$most" ] || most=$now
		timeout 60 "$lab_command" sh n1 mosixctl status >/dev/null
		wait_for 20 links_up
		sleep 0.5
	done
	wait $!
	echo "at most $most descriptors"
	# 256 and 64 connections may be in their handshake, each with a further one to mosix-handshake.
	assert_between "$most" 1 $((130 + 2 * (256 + 64))) "descriptors of mosixd and mosix-mfsd under attack"
	unharmed
	wait_for 20 same_fds mosixd
}
try "silent and slow connections are limited in number, and each is closed" slow "$(campaign && echo 1000 || echo 600)"

# ---------------------------------------------------------------- with the key

# n4 accepts a link from this address only as node 3, so the real daemon of n3 must be stopped.
posing() {
	stranger 10.77.0.4 peer "$@"
	same_processes
}
lab sh n3 systemctl stop mosixd
try "a link of another version" posing version 3
for node in 0 1 2 4 99; do
	try "a link that claims to be node $node" posing wrong-node $node
done
try "messages before Hello" posing early 3
try "messages that no peer may send" posing late 3
try "oversized frames on a peer link" posing oversize 3
try "oversized frames to the file server" stranger 10.77.0.4 mfs oversize

fuzz_peer() {
	posing fuzz 3 "$seed" "$count"
	posing fuzz 3 "$((seed + 1))" "$count"
	lab sh n3 systemctl start mosixd
	unharmed
	wait_for 20 same_fds mosixd
}
try "random messages from a peer" fuzz_peer

fuzz_mfs() {
	stranger 10.77.0.4 mfs fuzz 0 "$seed" "$count"
	stranger 10.77.0.1 mfs fuzz 0 "$((seed + 1))" "$count"
	unharmed
	wait_for 20 same_fds mosixd
}
try "random requests to the file server" fuzz_mfs

# ---------------------------------------------------------------- local sockets

fuzz_local() { # USER SOCKET
	local n
	for n in n1 n4; do
		lab sh -u "$1" $n timeout 600 stranger "/run/mosix/$2" peer fuzz 0 "$seed" "$((count * 2))"
	done
	unharmed
	wait_for 20 same_fds mosixd
}
try "random requests from a user" fuzz_local bob control.sock

# The request is for a job of n4, so n1 forwards it. Either n1 refuses it or the link carries it without breaking.
long_request() {
	local links size
	links="$(links_made)"
	for size in 1000 62000 64000 64450 64480 65000 65480 65500 65520 65530 70000; do
		fails lab sh -u bob n1 sh -c 'mosixctl migrate 4.1 "$(head -c '$size' /dev/zero | tr "\\0" x)"' 2>/dev/null
	done
	assert_eq "$(links_made)" "$links" "number of links made"
	unharmed
}
links_made() { log_count n1 '^Link to .* is up'; }
try "very long requests from a user break no link" long_request
try "random requests from root" fuzz_local root control.sock
try "random messages on guest.sock" fuzz_local root guest.sock

# mosixd kills a process that falsely claims to be a file-system process.
impostors() {
	local i status
	for i in $(seq "$(campaign && echo 10 || echo 2)"); do
		status=0
		lab sh n4 timeout 60 stranger /run/mosix/mfs.sock peer fuzz 0 "$((seed + i))" 20 || status=$?
		[ $status = 0 ] || [ $status = 137 ]
	done
	unharmed
	wait_for 20 same_fds mosixd
}
try "random messages on mfs.sock" impostors
try "random messages on mfsd.sock" fuzz_local root mfsd.sock

# ---------------------------------------------------------------- the end

job_is_right() {
	lab sh -u alice n1 touch work/witness/stop
	job_wait witness 30
	lab sh n1 sh -c "cd $job_base/work/witness && seq 0 \$((\$(wc -l <out) - 1)) | cmp - out"
}
try "the job's output is right" job_is_right
# The file server keeps a client's open files for a minute, in case the client comes back.
no_descriptors() {
	shorten mfs/grace-ms 1000 n1 n4
	wait_for 100 same_fds 'mosixd|mosix-mfsd|mosix-mfs|mosix-relay'
}
try "no descriptor has leaked" no_descriptors
try "nothing is left" wait_for 20 no_leftovers
