#!/bin/bash
# Checks what a job finds in its input, and the order of what passes through its deputy.
# everyday: shared input files keep offset and kind; waiting input is there; pipes hold as much, and lose readers; no signal overtakes
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/family.sh
. "${0%/*}/family.sh"
lab_need 2
unbalanced

# gives WANTED: runs the script on standard input with "family". There "spread COMMAND" runs a family whose children go to n2,
# and in which "far CODE" always leaves. It runs Python with the module "work", and so does "play" for its standard input.
gives() {
	assert_eq "$(cat <(cat <<-'SH'
		spread() { mosix-run --spread --on n2 --send far "$@"; }
		play() { spread python3 -uc "from work import *"$'\n'"$(cat)"; }
		program far /usr/bin/python3 <<<'import sys; sys.path.append("."); from work import *; exec(sys.argv[1])'
		cat >work.py <<-'PY'
		import fcntl, os, select, signal, socket, stat, subprocess, sys, termios, time
		def where(): return "away" if " / fuse" in open("/proc/mounts").read() else "home"
		def mark(name): open(name, "w").close()
		def await_file(name):
		    while not os.path.exists(name): time.sleep(0.02)
		def worker(work):
		    if pid := os.fork(): return pid
		    while where() == "home": sum(range(3000000))
		    work(); os._exit(0)
		PY
	SH
	) - | family)" "$1"
}

# ------------------------------------------------------------------ shared input files

grows() { # DESCRIPTOR
	gives "b'' b'2' b'' b'4' away"$'\n'"b'5'" <<-SH
		printf 1 >tasks
		play <<-'PY'
		f = $1; os.read(f, 9)
		def add(text): open("tasks", "a").write(text)
		def work():
		    seen = [os.read(f, 1)]; add("23"); seen.append(os.read(f, 1)); mark("ready"); await_file("go")
		    seen.append(os.read(f, 1)); add("45"); print(*seen, os.read(f, 1), where())
		worker(work); await_file("ready"); os.read(f, 1); mark("go"); os.wait(); print(os.read(f, 9))
		PY
	SH
}
try "a worker that leaves at the end of a shared file keeps the common offset" grows 'os.open("tasks", os.O_RDONLY)'
try "... also on standard input" grows 'os.dup2(os.open("tasks", os.O_RDONLY), 0)'

input_file() { # EXPRESSION RESULT
	gives "$2" <<-SH
		printf abcdef >in
		spread bash -c '{ read -n1; far "print($1, where())" <&0 & await done; wait; cat; } <in' >out &
		until [ -s out ]; do sleep 0.02; done; : >done; wait; cat out
	SH
}
try "a new program finds that a shared file on standard input is that file" input_file \
	'os.fstat(0).st_size, os.path.samestat(os.fstat(0), os.stat(\"in\")), os.read(0, 2)' $'6 True b\'bc\' away\ndef'
try "... and comes home to map it" input_file '__import__(\"mmap\").mmap(0, 0, prot=1)[:]' $'b\'abcdef\' home\nbcdef'

# ------------------------------------------------------------------ input that waits

at_start() { # NODE
	gives "$(yes 'input more' | head -n 10)"$'\nrest' <<-SH
		for _ in {1..10}; do mosix-run -n $1 bash -c 'read -t 0 && read -t 0 -u 3 && cat - /dev/fd/3' <<<input 3<<<more | xargs; done
		{ mosix-run -n $1 true; cat; } <<<rest
	SH
}
try "a job finds the input that has waited for its start, and leaves what it does not read" at_start n2
try "... also at home" at_start n1

counts() {
	gives $'4\nabc' <<-'SH'
		spread bash -c '{ far "print(fcntl.ioctl(0, termios.FIONREAD, bytes(4))[0])"; cat; } <<<abc'
	SH
}
try "a child learns how much waits in a pipe that it shares" counts

# The worker looks all the time, and so also in its first moment on n2.
after_split() {
	gives '60000 60000 60000 60000 60000 60000' <<-'SH'
		play <<-'PY'
		def work():
		    least = 60000
		    while True:
		        for _ in range(5000): least = min(least, int.from_bytes(fcntl.ioctl(reader, termios.FIONREAD, bytes(4)), "little"))
		        if where() == "away": return least
		for turn in range(6):
		    reader, writer = os.pipe(); os.write(writer, bytes(60000)); os.close(writer)
		    if not (pid := os.fork()): print(work(), end=" " * (turn < 5)); os._exit(0)
		    os.close(reader); os.waitpid(pid, 0)
		PY
	SH
}
try "a worker that has just left finds the input that was waiting" after_split

# ------------------------------------------------------------------ output pipes

unread_lines() {
	gives 61248 <<-'SH'
		cat >parent.py <<-'PY'
		from work import *
		job = subprocess.Popen(["mosix-run", "-n", "n2", "far", """
		for group in range(29):
		    os.write(1, bytes(33 * 64)); await_file(str(group))"""], stdout=subprocess.PIPE)
		for group in range(29):
		    while int.from_bytes(fcntl.ioctl(job.stdout, termios.FIONREAD, bytes(4)), "little") <= group * 33 * 64: time.sleep(0.01)
		    mark(str(group))
		job.wait(); print(len(job.stdout.read()))
		PY
		python3 parent.py
	SH
}
try "a caller can wait for a job before it reads 60 KiB that have come in parts of half a page" unread_lines

lost_reader() { gives ready <<<'echo ready >log; mosix-run -n n2 tail -f log | grep -m1 ready'; }
try "a job that polls its output learns that the reader has gone" lost_reader

lost_at_home() {
	gives 'away 8' <<-'SH'
		mosix-run -n n1 far 'print(flush=True); p = select.poll(); p.register(1, 0); p.poll(); mark("ready"); await_file("go")
		print(where(), p.poll()[0][1], file=sys.stderr)' | read -r &
		await ready; mosixctl migrate -q $(mosixctl ps -o job | tail -n 1) n2; : >go; wait
	SH
}
try "... also at home, and can move then" lost_at_home

restored_with_reader() { # NODE
	gives late <<-SH
		mosix-run -n $1 far 'print(flush=True); p = select.poll(); p.register(1, 0); p.poll(); mark("ready"); await_file("go")
		print("late", flush=True)' | read -r &
		await ready; job=\$(mosixctl ps -o job | tail -n 1)
		mosixctl checkpoint -q \$job saved; mosixctl kill -KILL \$job >/dev/null; wait; : >go
		mosix-run --restore saved | cat
	SH
}
for node in n1 n2; do try "a job that has lost its reader on $node gets a new one at a restore" restored_with_reader $node; done

next_reader() {
	gives $'one\ntwo' <<-'SH'
		mkfifo pipe; mosix-run -n n2 sh -c 'echo one; await go; echo ready >&2; await on; echo two' >pipe 2>said &
		head -n 1 pipe; : >go; until [ -s said ]; do sleep 0.02; done; { : >on; cat; } <pipe; wait
	SH
}
try "a named pipe can get another reader" next_reader

named_at_home() {
	gives $'True False 131072\nFalse False 131072\nclosed\nclosed at home' <<-'SH'
		mkfifo pipe; mosix-run -n n1 python3 -c 'from work import *
		os.set_blocking(1, False); fcntl.fcntl(1, fcntl.F_SETPIPE_SZ, 131072)
		for step in "12":
		    is_real = os.path.samestat(os.fstat(1), os.stat("pipe"))
		    print(is_real, os.get_blocking(1), fcntl.fcntl(1, fcntl.F_GETPIPE_SZ), flush=True); mark(step); await_file(step + ".done")' >pipe & job=$!
		{ cat pipe; echo closed; } &
		await 1; mosixctl checkpoint -q $job saved; mosixctl migrate -q $job n2; : >1.done; : >2.done; wait
		mosix-run -n n1 sh -c 'exec >&-; await end' >pipe & cat pipe; echo closed at home; : >end; wait
	SH
}
try "a job that starts at home has the named pipe itself, and can leave or close it" named_at_home

# ------------------------------------------------------------------ order

input_then_signal() {
	gives 20 <<-'SH'
		cat >parent.py <<-'PY'
		from work import *
		job = subprocess.Popen(["mosix-run", "-n", "n2", "far", """
		signal.pthread_sigmask(signal.SIG_BLOCK, [10]); os.set_blocking(0, False)
		while os.write(1, b".") and signal.sigwait([10]): os.read(0, 1)"""], stdin=-1, stdout=-1, bufsize=0)
		job.stdout.read(1)
		print(sum((job.stdin.write(b"x"), job.send_signal(10), len(job.stdout.read(1)))[2] for _ in range(20))); job.terminate()
		PY
		python3 parent.py
	SH
}
try "input is there when a later signal arrives" input_then_signal

input_then_close() {
	gives '20' <<-'SH'
		cat >parent.py <<-'PY'
		from work import *
		(data, give), *ends = [os.pipe() for _ in range(21)]
		code = f"""total = 0
		for end in {[end for end, _ in ends]}:
		    print(flush=True); os.read(end, 1); total += (n := len(os.read({data}, 60000))) == 60000
		    while n < 60000: n += len(os.read({data}, 60000))
		print(total)"""
		job = subprocess.Popen(["mosix-run", "-n", "n2", "far", code], stdout=-1, pass_fds=[data] + [end for end, _ in ends])
		for fd in [data] + [end for end, _ in ends]: os.close(fd)
		for _, end in ends:
		    job.stdout.readline(); os.write(give, bytes(60000)); os.close(end)
		print(int(job.stdout.read())); job.wait()
		PY
		python3 parent.py
	SH
}
try "input is there when another input ends, however many the job has" input_then_close

output_then_signal() {
	gives 20 <<-'SH'
		cat >parent.py <<-'PY'
		from work import *
		signal.pthread_sigmask(signal.SIG_BLOCK, [10]); total = 0
		job = subprocess.Popen(["mosix-run", "-n", "n2", "far", "while os.read(0, 1): os.write(1, bytes(40000)); os.kill(os.getppid(), 10)"],
		                       stdin=-1, stdout=-1, bufsize=0)
		for _ in range(20):
		    job.stdin.write(b"x"); signal.sigwait([10])
		    total += int.from_bytes(fcntl.ioctl(job.stdout, termios.FIONREAD, bytes(4)), "little") == 40000
		    rest = 40000
		    while rest: rest -= len(job.stdout.read(rest))
		print(total); job.stdin.close(); job.wait()
		PY
		python3 parent.py
	SH
}
try "output is there when the job's later signal arrives" output_then_signal

post_at_home() {
	gives '300 home' <<-'SH'
		play <<-'PY'
		import multiprocessing
		posted, (news, tell), (turn, give) = multiprocessing.get_context("spawn").Semaphore(0), os.pipe(), os.pipe()
		def work():
		    mark("away"); await_file("back")
		    for _ in range(300): posted.release(); os.write(tell, b"."); os.read(turn, 1)
		    open("where", "w", buffering=1).write(where() + "\n")
		pid, early = worker(work), 0; await_file("away"); os.set_blocking(news, False)
		while subprocess.run(["mosixctl", "migrate", "-q", str(pid), "n1"], capture_output=True).returncode: pass
		mark("back")
		for _ in range(300):
		    while not select.select([news], [], [], 0)[0]: pass
		    os.read(news, 1); early += (taken := posted.acquire(False)); taken or posted.acquire(); os.write(give, b".")
		os.waitpid(pid, 0); print(early, open("where").read().strip())
		PY
	SH
}
try "a child that has come home posts before its later output arrives" post_at_home

free_port() {
	gives '20 away' <<-'SH'
		play <<-'PY'
		(news, tell), (turn, give) = os.pipe(), os.pipe()
		def serve():
		    for _ in range(20): socket.create_server(("127.0.0.1", 7301)).close(); os.write(tell, b"."); os.read(turn, 1)
		    os.write(tell, where().encode())
		def is_free():
		    try: return not socket.create_server(("127.0.0.1", 7301)).close()
		    except OSError: return False
		worker(serve); print(sum((os.read(news, 1), is_free(), os.write(give, b"."))[1] for _ in range(20)), os.read(news, 9).decode())
		os.wait()
		PY
	SH
}
try "a worker's port is free when it says that it has closed it" free_port

waiter_ends() {
	gives 'True True True' <<-'SH'
		play <<-'PY' | xargs
		import multiprocessing
		for turn in "abc":
		    lock = multiprocessing.Lock()
		    with lock:
		        pid = worker(lambda: (mark(turn), lock.acquire(), lock.release())); await_file(turn)
		        while "futex" not in open(f"/proc/{pid}/wchan").read(): time.sleep(0.01)
		        os.kill(pid, signal.SIGTERM)
		    os.wait(); print(lock.acquire(False))
		PY
	SH
}
try "a worker that is terminated while it waits for a lock does not take it" waiter_ends

# The guest waits just before the freeze, while the child writes to its connection and then to its relayed file.
written_in_freeze() {
	needs_fail_points
	trap 'lab sh n2 rm -rf /run/mosix-fail; lab sh n1 rm -f /tmp/may-write' EXIT
	test_number source/freezing pause n2
	gives True <<-'SH' &
		play <<-'PY'
		server = socket.socket(socket.AF_UNIX); server.bind("server"); server.listen()
		log = open("log", "w")
		child = subprocess.Popen(["far", """s = socket.socket(socket.AF_UNIX); s.connect("server"); mark("connected")
		await_file("/tmp/may-write"); s.send(b"x"); os.write(1, b"x"); await_file("end")"""], stdout=log)
		peer = server.accept()[0]; await_file("connected")
		move = subprocess.Popen(f"mosixctl migrate {child.pid} n1 >/dev/null", shell=True)
		while not os.fstat(log.fileno()).st_size: pass
		print(bool(select.select([peer], [], [], 0)[0])); move.wait(); mark("end"); child.wait()
		PY
	SH
	wait_for 30 lab sh n2 test -e /run/mosix-fail/source.freezing.reached
	lab sh n1 touch /tmp/may-write
	# shellcheck disable=SC2016
	wait_for 30 lab sh n2 sh -c 'grep -q "^1 0x1 " /proc/$(pgrep -x far)/syscall'
	lab sh n2 rm -r /run/mosix-fail
	wait $!
}
try "a write to a shared file follows one to a connection, also as a move begins" written_in_freeze
