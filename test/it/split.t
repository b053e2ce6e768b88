#!/bin/bash
# Checks how running processes leave a job with --spread (doc/families.md).
# everyday: subshells, trees and Python's pools leave and keep their pipes, files, semaphores and terminal; some crashes
# campaign: a crash at every step of a split; a large pool
# time limit: 600 s
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/family.sh
. "${0%/*}/family.sh"
lab_need 2
needs_fail_points
unbalanced

# gives WANTED: runs the script on standard input with "family". There "spread COMMAND" runs a family whose children go to
# n2. In bash and in Python's module "work", "leave" computes until its process is away from home.
gives() {
	assert_eq "$(cat <(cat <<-'SH'
		spread() { mosix-run --spread --on n2 "$@"; }
		leave() { local i m; until read -rd '' -u 9 m 9</proc/mounts; [[ $m == *" / fuse"* ]]; do for ((i = 0; i < 20000; i++)); do :; done; done; }
		export -f leave
		cat >work.py <<-'PY'
		import os
		def is_away(): return " / fuse" in open("/proc/mounts").read()
		def leave():
		    while not is_away(): sum(range(3000000))
		def square(n): leave(); return n * n
		PY
	SH
	) - | family)" "$1"
}

subshell() {
	gives $'1\n2 same\nstatus 5\n3' <<-'SH'
		seq 3 | spread bash -c 'read a; echo $a; (me=$BASHPID; leave; read b; [ $me = $BASHPID ] && echo $b same; exit 5)
			echo status $?; cat'
	SH
}
try "a subshell leaves with its PID, and shares input and output" subshell

# criu keeps that mount only for an instant, so the test makes one that lasts.
beside_another_split() {
	lab sh n1 rm -f /tmp/split.mounted
	gives away <<<"spread bash -c 'sleep 987 & await /tmp/split.mounted; kill \$!; (leave; where); :'" &
	wait_for 20 lab sh n1 pgrep -fx 'sleep 987'
	# shellcheck disable=SC2016
	lab sh n1 sh -ec 'job=$(pgrep -fx "sleep 987") guest=$(ps -o ppid= $(pgrep -nx mosix-watcher))
		nsenter -m -t $guest mkdir -p /run/mosix/job/copy/ext/run/mosix/split-2/proc.crtools
		nsenter -m -p -t $job mount -nt proc proc /run/mosix/split-2/proc.crtools; : >/tmp/split.mounted'
	wait $!
}
try "the mount of another split's criu does not disturb it" beside_another_split

files() {
	gives $'before\n1\nafter\n2\nown\nown again' <<-'SH'
		seq 2 >in
		spread bash -c '{ echo before; (exec 5>own; echo own >&5; leave; read a; echo $a; echo own again >&5); echo after; cat; } <in >log; :'
		cat log own
	SH
}
try "shared files keep one offset, and its own ones go along" files

signals() {
	gives $'trapped\n137' <<-'SH'
		spread bash -c '(trap "echo trapped >said; : >got" USR1; leave; : >ready; while :; do :; done) & await ready
			kill -USR1 $!; await got; cat said; { kill -KILL $!; wait $!; } 2>/dev/null; echo $?'
	SH
}
try "signals reach it" signals

killed() {
	gives $'has also ended its descendants\nmay have dropped its last output' <<-'SH'
		spread bash -c '(leave; sleep 99 & head -c 100000 /dev/zero; echo $BASHPID >pid; : >ready; wait) | {
			await ready; env kill -q 0 -s KILL $(<pid); until grep -q dropped said; do sleep 0.02; done; }' 2>said
		sed -n 's/^mosix-run: SIGKILL for process [0-9]* \([^;]*\);.*/\1/p' said
	SH
}
try "the user learns what else a SIGKILL by sigqueue() has cost" killed

orphan() {
	gives '1 False' <<-'SH'
		cat >p.py <<-'PY'
		import mmap, os, time, work
		parent = os.getpid()
		if os.fork(): os.system("await left"); exit()
		work.leave(); open("left", "w").write("x")
		while os.getppid() == parent: time.sleep(0.02)
		mmap.mmap(os.open("left", os.O_RDWR), 1); print(os.getppid(), work.is_away())
		PY
		spread sh -c 'python3 p.py | cat'
	SH
}
try "a worker notices the end of its parent, and can still come home" orphan

tree() {
	gives $'before\nunread\naway\nstatus 4\nafter' <<-'SH'
		spread bash -c '{ echo before
			(exec 5> >(exec 5>&-; trap "cat; where; exit 4" USR1; : >ready; while :; do sleep 0.2; done)
				echo unread >&5; await ready; leave; exec 5>&-; kill -USR1 $!; wait $!; echo status $?)
			echo after; } >log; :'
		cat log
	SH
}
try "a process leaves with its descendants, their pipes and their shared output" tree

proxies() {
	gives $'alive\n143\n137\ngone' <<-'SH'
		spread bash -c '(sleep 98 & a=$!; sleep 99 & echo $a $! >pids; leave; : >ready; wait $a; echo $?; wait $!; echo $?) 2>/dev/null &
			await ready; read a b <pids; kill -0 $a && echo alive; kill $a; while kill -0 $a 2>/dev/null; do sleep 0.02; done
			kill -KILL $b; wait; kill -0 $b 2>/dev/null || echo gone'
	SH
}
try "signals from home still reach those descendants" proxies

killed_proxies() {
	gives 'both have ended' <<-'SH'
		spread bash -c '(exec 5< <(sleep 999 & echo $BASHPID $! >pids; wait); leave; : >ready; cat <&5; echo both have ended) &
			await ready; kill -KILL $(<pids); wait' 2>/dev/null
	SH
}
try "and so does SIGKILL for a child and its child" killed_proxies

short_programs() {
	gives same <<-'SH'
		spread bash -c '(left=9; until ((!left)); do x=$(sh -c "i=0; while [ \$i -lt 9000 ]; do i=\$((i + 1)); done; echo $((n + 1)) >>log; echo 1")
			((n += x)); read -rd "" m </proc/mounts; [[ $m != *" / fuse"* ]] || ((left--)); done; echo $n >count); :'
		seq $(<count) | cmp - log && echo same
	SH
}
try "a loop of short programs leaves, and runs each once" short_programs

changing_pipes() {
	gives $'keeps changing the pipes\naway' <<-'SH'
		cat >loop <<-'LOOP'
		until read -rd '' m </proc/mounts; [[ $m == *" / fuse"* ]]; do
			[ -e enough ] || exec 3< <(:)
			sh -c 'i=0; while [ $i -lt 9000 ]; do i=$((i + 1)); done'
		done
		echo away
		LOOP
		mosix-run --spread --on n2 bash -c '(. ./loop >out); :' 2>/dev/null &
		until mosixctl explain $! 2>&1 | grep -oE 'keeps changing the pipes|has failed to move'; do sleep 0.1; done
		: >enough; wait; cat out
	SH
}
try "no split is tried with a pipe that the loop has only for a moment" changing_pipes

tied_descendant() {
	gives 'has a descendant that cannot leave' <<-'SH'
		mosix-run --spread --on n2 bash -c '(flock . await end & until [ -e end ]; do : {1..9999}; done; wait); :' &
		until mosixctl explain $! 2>&1 | grep -o 'has a descendant that cannot leave'; do sleep 0.1; done; : >end; wait
	SH
}
try "a descendant with a lock keeps the tree at home" tied_descendant

terminal() {
	gives $'terminal\r\nstatus 0\r' <<-'SH'
		mkfifo keys
		SHELL=/bin/bash script -qec "mosix-run --spread --on n2 bash -c '(leave; [ -t 1 ] && echo terminal >/dev/tty); echo status \$?'" /dev/null <>keys
	SH
}
try "it keeps a terminal" terminal

pool() { # EXPRESSION
	gives '2470 None' <<-SH
		cat >p.py <<-'PY'
		import concurrent.futures, multiprocessing, os, work
		if __name__ == "__main__":
		    with $1 as pool: print(sum(pool.map(work.square, range(20))), os.environ.get("LD_PRELOAD"))
		PY
		spread python3 p.py
	SH
}
for method in fork forkserver spawn; do
	try "the workers of a Pool leave: $method" pool "multiprocessing.get_context('$method').Pool(3)"
done
try "and those of concurrent.futures" pool 'concurrent.futures.ProcessPoolExecutor(3)'
! campaign || try "and those with more pipes than a job has streams" pool 'multiprocessing.Pool(20)'

# Each process gives its later siblings two pipes. Further pipes stand for 350 more processes, of which 50 end.
late_worker() {
	gives $'True False True\nfrom the worker' <<-SH
		ulimit -Sn 1024
		spread python3 - <<-'PY'
		import fcntl, multiprocessing as m, os, signal, subprocess, time, work
		def last():
		    while not os.path.exists("closed"): time.sleep(0.02)
		    work.leave(); fcntl.flock(lock := open("lock", "w"), fcntl.LOCK_EX); lock.close(); first = work.is_away()
		    log.stdin.write(b"from the worker\\n"); log.stdin.close(); second = work.is_away()
		    os.symlink(str(os.getpid()), "pid"); work.leave()
		    print(first, second, work.is_away(), flush=True)
		pipes = [os.close((pair := os.pipe())[0]) or pair[1] for _ in range(700)]
		for _ in range(20): m.Process(target=signal.pause, daemon=True).start()
		log = subprocess.Popen("cat >log", shell=True, stdin=subprocess.PIPE)
		p = m.Process(target=last); p.start(); [os.close(fd) for fd in pipes[:99]]; open("closed", "w")
		os.system("until [ -L pid ]; do sleep 0.02; done; mosixctl migrate -q \$(readlink pid) n2"); p.join(); log.communicate()
		PY
		cat log
	SH
}
try "a worker leaves with hundreds of its parent's pipes, comes home to use one, and leaves again" late_worker

scratch_files() {
	gives True <<-'SH'
		spread python3 - <<-'PY'
		import os, tempfile, work
		if os.fork(): os.wait(); exit()
		while not work.is_away():
		    with tempfile.TemporaryFile(dir=".") as f: f.write(b"text"); f.flush(); sum(range(900000)); f.seek(0); text = f.read()
		print(text == b"text")
		PY
	SH
}
try "a worker leaves although it makes a new temporary file for each task" scratch_files

file_on_its_way() {
	gives "b'text'" <<-'SH'
		spread python3 - <<-'PY'
		import os, socket, tempfile, time, work
		a, b = socket.socketpair()
		if os.fork(): os.wait(); print(os.pread(socket.recv_fds(a, 1, 1)[1][0], 9, 0)); exit()
		a.close(); f = tempfile.TemporaryFile(dir="."); socket.send_fds(b, [b"f"], [f.fileno()]); b.close()
		end = time.time() + 5
		while time.time() < end and not work.is_away(): sum(range(900000))
		os.write(f.fileno(), b"text")
		PY
	SH
}
try "a file that a worker has sent stays shared, although its parent has not received it yet" file_on_its_way

# A process outside the job receives the worker's file only when the worker has left, or MOSIX has said why it stays.
sent_outside() { # SOCKET-TYPE CODE-AFTER-THE-SEND
	gives 4 <<-SH
		python3 - <<-'PY' &
		import os, socket
		s = socket.socket(socket.AF_UNIX, socket.$1); s.bind("socket"); s.type == socket.SOCK_DGRAM or s.listen()
		open("bound", "w"); os.system("await receive")
		f = socket.recv_fds(s if s.type == socket.SOCK_DGRAM else (c := s.accept()[0]), 1, 1)[1][0]
		os.system("await written"); print(os.lseek(f, 0, os.SEEK_CUR))
		PY
		await bound
		mosix-run --spread --on n2 python3 -c 'import os, socket, work
		if os.fork(): os.wait(); exit()
		f = os.open("f", os.O_WRONLY | os.O_CREAT); s = socket.socket(socket.AF_UNIX, socket.$1); s.connect("socket")
		socket.send_fds(s, [b"f"], [f]); $2
		work.leave(); open("left", "w"); os.write(f, b"text"); open("written", "w")' 2>/dev/null &
		until [ -e left ] || mosixctl explain \$! 2>&1 | grep -q 'may have sent'; do sleep 0.1; done; : >receive; wait
	SH
}
try "and so does one that is on its way out of the job" sent_outside SOCK_STREAM pass
try "also if the worker has closed its socket" sent_outside SOCK_STREAM 's.close()'
! campaign || try "or has sent a datagram" sent_outside SOCK_DGRAM 's.close()'

other_receiver() {
	FAMILY_USER=root gives 4 <<-'SH'
		chmod 777 .
		setpriv --reuid bob python3 - <<-'PY' &
		import os, socket
		s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM); s.bind("socket"); open("bound", "w")
		f = socket.recv_fds(s, 1, 1)[1][0]; open("received", "w")
		os.system("until [ -e written ]; do sleep 0.02; done"); print(os.lseek(f, 0, os.SEEK_CUR))
		PY
		await bound
		mosix-run --spread --on n2 python3 -c 'import os, socket, work
		if os.fork(): os.wait(); exit()
		f = os.open("f", os.O_WRONLY | os.O_CREAT); s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM); s.connect("socket")
		socket.send_fds(s, [b"f"], [f]); s.close(); os.system("await received")
		while not work.is_away() and not os.path.exists("end"): sum(range(300000))
		os.write(f, b"text"); open("written", "w")' 2>/dev/null &
		until [ -e written ] || mosixctl explain $! 2>&1 | grep -q 'in common with other'; do sleep 0.1; done; : >end; wait
	SH
}
try "and one that another user's process has received" other_receiver

unrelated_descriptors() {
	gives $'left with a file\n14' <<-'SH'
		cat >p.py <<-'PY'
		import os, socket, subprocess
		def run(code): subprocess.run(["mosix-run", "--spread", "--on", "n2", "python3", "-c", "import os, work\n" + code], check=True)
		a, b = socket.socketpair(); socket.send_fds(a, [b"x"], [0])
		run('if os.fork(): os.wait()\nelse: f = open("f", "w"); work.leave(); print("left with a file")')
		a.close()  # now anybody may have sent it
		run('import multiprocessing as m\nwith m.Pool(2) as pool: print(sum(pool.map(work.square, range(4))))')
		PY
		python3 p.py
	SH
}
try "workers leave while other programs of their user pass descriptors" unrelated_descriptors

queues() {
	gives 'False 7 True empty False' <<-'SH'
		spread python3 - <<-'PY'
		import multiprocessing as m, queue, threading, work
		q, lock = m.Queue(), m.Lock()
		def worker():
		    threading.Thread(target=threading.Event().wait, daemon=True).start(); work.leave()
		    seen = q.empty(), q.get_nowait(), q.empty()
		    try: q.get(timeout=0.15)
		    except queue.Empty: print(*seen, "empty", lock.acquire(timeout=0.01))
		lock.acquire(); p = m.Process(target=worker); p.start(); q.put(7); p.join()
		PY
	SH
}
try "a worker with threads sees the true state of queues and locks" queues

full_pipe() {
	gives 600000 <<-'SH'
		spread python3 - <<-'PY'
		import multiprocessing as m, time, work
		tasks, results = m.JoinableQueue(), m.Queue()
		def worker():
		    work.leave()
		    for i in range(3): tasks.get(); results.put(bytes(100000)); time.sleep(0.05); tasks.task_done()
		for i in range(2): m.Process(target=worker).start()
		for i in range(6): tasks.put(i)
		tasks.join(); print(sum(len(results.get()) for i in range(6)))
		PY
	SH
}
try "a full pipe stops only the thread that writes it, and its lock" full_pipe

blocked_writer() {
	gives '100000 True' <<-'SH'
		spread python3 - <<-'PY'
		import multiprocessing as m, time, work
		lock, (reader, writer) = m.Semaphore(), m.Pipe(False)
		def worker(): work.leave(); writer.send(bytes(100000)); lock.acquire(); lock.release()
		m.Process(target=worker).start(); reader.poll(None)
		time.sleep(0.5)  # longer than the deputy waits for a full pipe
		is_free = lock.get_value() == 1
		print(len(reader.recv()), is_free)
		PY
	SH
}
try "that thread takes no lock meanwhile" blocked_writer

stays_for() { # CODE-BEFORE-THE-FORK [CODE-IN-THE-WORKER]
	gives '/f' <<-SH
		seq 9 >f
		mosix-run --spread --on n2 python3 -c 'import mmap, os; $1
		if os.fork(): os.wait(); exit()
		${2:-}
		while not os.path.exists("end"): sum(range(300000))' &
		until mosixctl explain \$! 2>&1 | grep -oPm1 'could not leave.*the file \S*\K/f(?= .*descriptor)'; do sleep 0.1; done; : >end; wait
	SH
}
try "a worker stays for a deleted file that it has opened again, and explain says so" stays_for 'a = open("f", "w"); b = open("f"); os.unlink("f")' \
	'c = open(f"/dev/fd/{a.fileno()}", "w"); a.close(); b.close()'
try "and for a mapping of a file that its parent writes" stays_for 'f = open("f", "a")' \
	'f.close(); m = mmap.mmap(os.open("f", os.O_RDONLY), 0, prot=mmap.PROT_READ)'

# The worker that has no reason to stay starts last, and its departure ends the others.
tied_workers() {
	gives 'False False True' <<-'SH'
		spread python3 - <<-'PY' 2>&1 | grep -v 'waits at home beside'
		import multiprocessing as m, os, time, work
		def note(name): time.process_time() > 0.4 and os.makedirs(name, exist_ok=True)
		def tiny(n): return sum(range(9000)) and n == 0 and (note("mapped") or work.is_away())
		def count(value):
		    while not os.path.exists("left"): sum(range(300000)); note("counted")
		    value.value = work.is_away()
		def free(): os.system("await counted; await mapped"); work.leave(); open("left", "w")
		pool = m.Pool(1); other = m.Process(target=free); other.start()
		value = m.Value("i", 1); p = m.Process(target=count, args=[value]); p.start()
		away = False
		while other.is_alive(): away |= any(pool.map(tiny, range(200), 1))
		p.join(); print(bool(value.value), away, other.exitcode == 0); pool.terminate()
		PY
	SH
}
try "workers with shared memory or tiny tasks stay" tied_workers

tie_goes() {
	gives True <<-'SH'
		cat >p.py <<-'PY'
		import mmap, os, time, work
		m = mmap.mmap(-1, 1)
		if os.fork(): os.wait(); exit()
		def compute_until(done):
		    begun = time.monotonic()
		    while not done(time.monotonic() - begun): sum(range(3000000))
		    return time.monotonic() - begun
		tied = compute_until(lambda seconds: seconds > 36); m.close()
		print(compute_until(lambda seconds: work.is_away()) < tied / 2)
		PY
		spread python3 p.py 2>/dev/null
	SH
}
! campaign || try "a worker that was tied for long does not rest as long again" tie_goes

comes_back() {
	gives back <<-'SH'
		spread python3 - <<-'PY'
		import multiprocessing as m, work
		with m.Pool(1) as pool:
		    pool.apply(work.leave)
		    while pool.apply(work.is_away): pool.map(abs, range(100), 1)
		print("back")
		PY
	SH
}
try "a worker comes back when its tasks become tiny" comes_back

inherited_memory() {
	local before sent shared received='lab sh n2 cat /sys/class/net/eth0/statistics/rx_bytes'
	before=$($received)
	test_number ckpt/before-freeze pause n1
	trap 'lab sh n1 sh -c "rm -f /run/mosix-fail/ckpt.before-freeze*"' EXIT
	gives True <<-'SH' &
		spread python3 - <<-'PY'
		import os, work, zlib
		data = bytearray(os.urandom(100 << 20)); wanted = zlib.crc32(data); n = 0
		if os.fork(): os.wait(); exit()
		while not work.is_away(): data[n % 999 << 12] ^= 1; n += 1; sum(range(1000000))
		for i in range(n): data[i % 999 << 12] ^= 1
		print(zlib.crc32(data) == wanted)
		PY
	SH
	wait_for 60 lab sh n1 test -e /run/mosix-fail/ckpt.before-freeze.reached
	sent=$(($($received) - before))
	shared=$(lab sh n1 sh -c 'cat /proc/$(pgrep -n -u alice -x python3)/smaps_rollup' | awk '/^Shared_Dirty/ { print $2 }')
	lab sh n1 sh -c 'rm /run/mosix-fail/ckpt.before-freeze*'
	wait $!
	assert_between $((sent >> 20)) 80 200 "MiB that have travelled"
	assert_between $((shared >> 10)) 80 200 "MiB that are still shared at home"
}
try "the memory that a worker shares with its parent travels before its pause" inherited_memory

# The worker logs each of its rounds, so a second copy or a step back would repeat a number.
crashes() { # NODE POINT [CODE-IN-THE-WORKER]
	lab sh "$1" sh -c "systemctl reset-failed mosixd; mkdir -p /run/mosix-fail; chmod 777 /run/mosix-fail; echo kill >/run/mosix-fail/$2"
	gives 0 <<-SH
		spread python3 - <<-'PY'
		import itertools, os, work
		if os.fork(): print(os.wait()[1]); exit()
		${3:-}
		log = os.open("log", os.O_WRONLY | os.O_CREAT | os.O_APPEND); left = 20
		for n in itertools.count(1):
		    os.write(log, b"%d\n" % n); sum(range(300000)); left -= work.is_away()
		    if not left: break
		PY
		seq "\$(wc -l <log)" | cmp - log; [ ! -e other ] || seq "\$(wc -l <other)" | cmp - other
	SH
	lab sh "$1" test ! -e "/run/mosix-fail/$2"
	wait_for 10 no_link_down
}
on_exit "each_node_up rm -rf /run/mosix-fail"
for fault in n1:source.frozen n1:split.converting n1:daemon.move.commit-persisted n2:destination.restored \
	$(in_campaign n1:{inspect.frozen,ckpt.{before-freeze,pre-dump,seized,frozen-again,abort}} \
		n1:daemon.{move.{prepare,begin,dumped,ready,commit-sent,finished},source.{begin,dumped,decision-told}} \
		n2:daemon.destination.{prepare,ready,decision-told}); do
	try "the process runs once after a crash at $fault" crashes "${fault%:*}" "${fault#*:}"
done
descendant='import atexit, subprocess; p = subprocess.Popen("until [ -e end ]; do echo $((n += 1)) >>other; sleep 0.05; done", shell=True)
atexit.register(lambda: (open("end", "w"), p.wait()))'
for fault in n1:split.converting $(in_campaign n1:{source.frozen,daemon.move.commit-persisted} n2:destination.restored); do
	try "and so does its descendant after one at $fault" crashes "${fault%:*}" "${fault#*:}" "$descendant"
done

signalled_in_dump() {
	lab sh n1 sh -c 'mkdir -p /run/mosix-fail; echo pause >/run/mosix-fail/ckpt.seized'
	gives $'SIGCONT SIGTRAP\n0' <<-'SH' &
		spread python3 - <<-'PY'
		import os, signal, work
		if os.fork(): print(os.wait()[1]); exit()
		got = []
		for s in signal.SIGCONT, signal.SIGTRAP: signal.signal(s, lambda n, _: got.append(signal.Signals(n).name))
		with open("/proc/self/comm", "w") as name: name.write("leaver")
		work.leave(); print(*sorted(got))
		PY
	SH
	wait_for 10 lab sh n1 test -e /run/mosix-fail/ckpt.seized.reached
	lab sh n1 sh -ec 'for s in STOP CONT TRAP; do pkill -$s -x leaver; done; rm /run/mosix-fail/ckpt.seized*'
	wait $!
}
try "signals that arrive during the dump of a split reach the process once" signalled_in_dump

# The stopped guest of the root learns of the commit only after home has forgotten the job. It cannot try again, so
# no process of the tree may end meanwhile: a pending SIGCHLD would abort the split. That guest would hold a kill().
killed_after_commit() {
	local guest
	lab sh n1 sh -c 'rm -f /tmp/split.*; mkdir -p /run/mosix-fail; echo pause >/run/mosix-fail/ckpt.frozen-again'
	gives 'has also ended its descendants' <<-'SH' &
		spread bash -c '( (while :; do echo $((++n)) >>log; read -t 0.05; done < <(sleep 999)) & leave; : >/tmp/split.left; wait) &
			await /tmp/split.left; env kill -q 0 -s KILL $!; until grep -o -m1 "has also ended its descendants" < <(grep "while it left" said); do sleep 0.05; done' 2>said
		seq "$(wc -l <log)" | cmp - log
	SH
	wait_for 10 lab sh n1 test -e /run/mosix-fail/ckpt.frozen-again.reached
	guest=$(lab sh n1 pgrep -o -x mosix-guest)
	lab sh n1 sh -c "kill -STOP $guest; rm /run/mosix-fail/ckpt.frozen-again*"
	wait_for 10 lab sh n1 test -e /tmp/split.left
	wait_for 10 fails lab sh n2 pgrep -x mosix-guest
	lab sh n1 kill -CONT "$guest"
	wait $!
}
try "descendants do not run twice if their ancestor is killed just after the commit" killed_after_commit
