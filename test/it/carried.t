#!/bin/bash
# Checks the descriptors that a deputy holds for its job (doc/carried.md). sockets.t compares what programs see of sockets.
# everyday: a worker leaves beside inherited files and comes home to use one; sockets survive crashes; other users; a checkpoint
# campaign: each kind of use; further calls that the deputy makes; a cut link; a dead node; many sockets
# time limit: 600 s
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/family.sh
. "${0%/*}/family.sh"
lab_need 3
needs_fail_points
unbalanced

# script: runs the script on standard input with "family". There "spread COMMAND" runs a family whose children go to n2, and
# in which the program "far" always leaves. "play" runs the Python on standard input so, with the module "work". "last" names
# the newest job.
script() {
	cat <(cat <<-'SH'
		spread() { mosix-run --spread --on n2 --send far "$@"; }
		play() { spread "$@" python3 -uc "from work import *"$'\n'"$(cat)"; }
		last() { mosixctl ps --tree -o job | tail -n 1; }
		leave() { local i m; until read -rd '' m </proc/mounts; [[ $m == *" / fuse"* ]]; do for ((i = 0; i < 20000; i++)); do :; done; done; }
		export -f leave
		program far <<<'eval "$1"'
		cat >work.py <<-'PY'
		import fcntl, mmap, os, select, socket, struct, subprocess, threading, time
		def where(): return "away" if " / fuse" in open("/proc/mounts").read() else "home"
		def mark(name): open(name, "w").close()
		def await_file(name):
		    while not os.path.exists(name): time.sleep(0.02)
		def worker(work, closes=()):
		    if os.fork(): return
		    for f in closes: f.close()
		    while where() == "home": sum(range(3000000))
		    work(); os._exit(0)
		PY
	SH
	) - | family
}
gives() { assert_eq "$(script)" "$1"; }

# ------------------------------------------------------------------ inherited descriptors

unused() {
	gives $'away\nfirst last' <<-'SH'
		play <<-'PY'
		out = open("out", "w", 1); out.write("first\n"); fcntl.flock(out, fcntl.LOCK_EX)
		event, watch, pair = os.eventfd(0), select.epoll(), socket.socketpair(); watch.register(event)
		server = socket.create_server(("127.0.0.1", 0)); client = socket.create_connection(server.getsockname())
		udp, scratch = socket.socket(type=socket.SOCK_DGRAM), os.open(".", os.O_TMPFILE | os.O_RDWR)
		worker(lambda: subprocess.run(["sh", "-c", "cat out >/dev/null; where"])); os.wait(); out.write("last\n")
		PY
		xargs <out
	SH
}
try "a worker leaves beside files, locks, sockets and epoll sets that it never uses" unused

used() { # EXPRESSION RESULT CONTENTS [WHERE]
	gives "$2 ${4:-home}"$'\n'"$3" <<-SH
		play <<-'PY'
		f = os.open("out", os.O_RDWR | os.O_CREAT); os.write(f, b"abcdef"); os.lseek(f, 2, 0)
		event, (a, b) = os.eventfd(5), socket.socketpair(); a.send(b"xy")
		worker(lambda: print($1, where())); os.wait(); os.write(f, b"!")
		PY
		cat out
	SH
}
try "it comes home to write to one, at the common offset" used 'os.writev(f, [b"__"])' 2 'ab__!f'
try "and to read a socket that others have too" used 'b.recv(1)' "b'x'" 'ab!def'
try "and to give one to a program, through vfork()" used 'subprocess.call(["printf", "__"], stdout=f)' 0 'ab__!f'
if campaign; then
	try "and to read its name" used 'os.path.realpath(f"/dev/fd/{f}") == os.path.abspath("out")' True 'ab!def'
	try "and to change its mode" used 'os.chmod(f"/proc/self/fd/{f}", 0o604), oct(os.stat("out").st_mode)' 'None 0o100604' 'ab!def'
	try "and to open it without a wait" used 'os.read(os.open(f"/dev/fd/{f}", os.O_NONBLOCK), 9)' "b'abcdef'" 'ab!def'
	try "and to truncate it by that path" used 'os.truncate(f"/dev/fd/{f}", 4)' None 'ab!d'
	try "and before it connects to another machine" used '(u := socket.socket(type=socket.SOCK_DGRAM)).connect(("10.77.0.3", 9))' None 'ab!def'
	try "and to read a file in parts" used 'os.readv(f, [bytearray(1)])' 1 'abc!ef'
	try "and to duplicate it" used 'os.lseek(os.dup(f), 0, 0)' 0 '!bcdef'
	try "and to map it" used 'mmap.mmap(f, 3)[:]' "b'abc'" 'ab!def'
	try "and to copy from it" used 'os.sendfile(os.open("/dev/null", os.O_WRONLY), f, None, 2)' 2 'abcd!f'
	try "and to open it through /dev/fd" used 'open(f"/dev/fd/{f}").read()' abcdef 'ab!def'
	try "and to poll an eventfd" used 'len(select.select([event], [], [], 0)[0]), os.eventfd_read(event)' '1 5' 'ab!def'
	try "and to poll the socket" used 'len(select.select([b], [], [], 0)[0])' 1 'ab!def'
	try "and to read a duplicate of that" used 'b.dup().recv(1)' "b'x'" 'ab!def'
fi
try "it stays away to look at one through /dev/fd" used 'os.path.getsize(f"/dev/fd/{f}")' 6 'ab!def' away
! campaign || try "and to read a file" used 'os.read(f, 1)' "b'c'" 'abc!ef' away

logs() {
	gives $'away 5\naway 5\nhome\n40 True' <<-'SH'
		play <<-'PY'
		f = os.open("out", os.O_WRONLY | os.O_CREAT)
		def log(): print(*[(sum(range(3000000)), os.write(f, b"line\n"), where())[:0:-1] for _ in range(20)][-1])
		def chat():
		    while where() == "away": os.lseek(f, 0, os.SEEK_CUR)
		    print(where())
		worker(log); worker(log); os.wait(); os.wait(); worker(chat); os.wait()
		print(open("out").read().count("line\n"), os.lseek(f, 0, os.SEEK_CUR) == 200)
		PY
	SH
}
try "it stays away while it writes a log now and then, but not if it does little else" logs

writes_as_at_home() { # FLAGS PREPARATION RESULT
	gives "$3" <<-SH
		play <<-'PY'
		import resource, signal
		f, page = os.open("out", os.O_WRONLY | os.O_CREAT | $1), mmap.mmap(-1, 4096, mmap.MAP_PRIVATE)
		def work(): $2; print(os.write(f, page), where())
		worker(work); os.wait()
		PY
	SH
}
try "such a write may be direct" writes_as_at_home os.O_DIRECT pass '4096 away'
try "it comes home for one that a timer could interrupt" writes_as_at_home 0 'signal.signal(signal.SIGALRM, print)' '4096 home'
try "and for one that its limit cuts short" writes_as_at_home 0 'resource.setrlimit(resource.RLIMIT_FSIZE, (99, 99))' '99 home'

stuck() {
	assert_match "$(script <<-'SH'
		play <<-'PY'
		f = os.open("out", os.O_RDWR | os.O_CREAT); os.write(f, b"abc"); a, b = socket.socketpair(); big = os.urandom(300000)
		def work():
		    obstacle = open("/proc/thread-self/stat")
		    os.writev(f, [b"d", b"ef"]); os.write(f, big); os.fsync(f); b.send(b"?")
		    print(os.fstat(f).st_size, os.pread(f, 400000, 6) == big, os.lseek(f, 1, 0), os.read(f, 2), b.recv(9), where())
		worker(work); a.send(a.recv(1) + b"!"); os.wait(); print(os.read(f, 3))
		PY
	SH
	)" "cannot move.*300006 True 1 b'bc' b'\?!' away.b'def'$"
}
try "if it cannot come, its deputy makes the calls" stuck

stuck_waiting() {
	assert_match "$(script <<-'SH'
		play <<-'PY'
		import signal
		(a, b), big = socket.socketpair(), os.urandom(700000)
		def work():
		    obstacle = open("/proc/thread-self/stat"); sent = b.send(big)
		    signal.signal(signal.SIGALRM, signal.default_int_handler); signal.setitimer(0, 0.2)
		    try: b.recv(1)
		    except KeyboardInterrupt: print(sent, where())
		    signal.signal(signal.SIGPIPE, signal.SIG_DFL); mark("ready"); await_file("go"); b.send(b".")
		worker(work, [a]); same = a.recv(len(big), socket.MSG_WAITALL) == big
		await_file("ready"); a.close(); mark("go"); print(same, os.wait()[1])
		PY
	SH
	)" '700000 away.True 13$'
}
try "such a call waits for room, and for signals" stuck_waiting

# forwards WANTED: plays the Python on standard input, in which "pinned" starts a worker that cannot come home
forwards() {
	assert_eq "$(script <<-SH | grep -v '^mosix-run: .*cannot move'
		play <<-'PY'
		def pinned(work, closes=()): worker(lambda: (open("/proc/thread-self/stat"), work()), closes)
		$(cat)
		PY
	SH
	)" "$1"
}

stuck_stat() {
	forwards '3 True True 3 away' <<-'PY'
		import ctypes, stat
		f, (a, b) = os.open("out", os.O_RDWR | os.O_CREAT), socket.socketpair(); os.write(f, b"abc")
		def work():
		    path, x = f"/dev/fd/{f}", ctypes.create_string_buffer(256); ctypes.CDLL(None).statx(-100, path.encode(), 0, 0x7ff, x)
		    print(os.path.getsize(path), os.path.samefile(path, "out"), stat.S_ISSOCK(os.stat(f"/dev/fd/{b.fileno()}").st_mode), x.raw[40], where())
		pinned(work); os.wait()
	PY
}
! campaign || try "its deputy also answers a stat() through /dev/fd" stuck_stat

stuck_fifo() { # BYTES-READ RESULT
	forwards "True $2" <<-PY
		import signal
		os.mkfifo("fifo"); big = os.urandom(16 << 20)
		if not os.fork(): print(open("fifo", "rb").read($1) == big[:$1], end=" "); os._exit(0)
		w = os.open("fifo", os.O_WRONLY)
		pinned(lambda: (signal.signal(signal.SIGPIPE, signal.SIG_DFL), os.write(w, big))); print(max(os.wait()[1], os.wait()[1]))
	PY
}
! campaign || try "it writes 16 MiB to a named pipe" stuck_fifo '16 << 20' 0
! campaign || try "and gets SIGPIPE if the reader leaves meanwhile" stuck_fifo 5000 13

stuck_crowd() {
	local kib
	lab sh n1 rm -f /tmp/carried.{full,go}
	forwards True <<-'PY' &
		pairs, big = [socket.socketpair() for _ in range(10)], os.urandom(16 << 20)
		def work():
		    threads = [threading.Thread(target=os.writev, args=(b.fileno(), [big[:99999], memoryview(big)[99999:]])) for _, b in pairs]
		    [t.start() for t in threads]; [t.join() for t in threads]
		pinned(work); [a.recv(1, socket.MSG_PEEK) for a, _ in pairs]; mark("/tmp/carried.full"); await_file("/tmp/carried.go")
		print(all(a.recv(len(big), socket.MSG_WAITALL) == big for a, _ in pairs)); os.wait()
	PY
	wait_for 60 lab sh n1 test -e /tmp/carried.full
	kib=$(lab sh n2 ps -C mosix-guest -o rss= | sort -n | tail -n 1)
	lab sh n1 touch /tmp/carried.go
	wait $!
	assert_eq "$((kib > 120000 ? kib : 0))" 0
}
! campaign || try "the guest keeps no copy of each long write that waits" stuck_crowd

stuck_dialogue() {
	forwards '400 away' <<-'PY'
		a, b = socket.socketpair()
		pinned(lambda: print(sum(b.send(b"?") * len(b.recv(1)) for _ in range(400)), where()))
		for _ in range(400): a.recv(1); sum(range(500000)); a.send(b"!")
		os.wait()
	PY
}
! campaign || try "it soon gets the input for which it waits" stuck_dialogue

# The fail point keeps the signal pending until a freeze has interrupted the write.
jumps_out() { # MILLISECONDS MOVE FURTHER-DEED RESULT
	on_exit 'lab sh n2 rm -rf /run/mosix-fail'
	test_number kept/result-ms "$1" n2
	lab sh n2 sh -c 'echo error >/run/mosix-fail/kept.signal'
	assert_match "$(script <<-SH
		cat >jump.pl <<-'PL'
		use POSIX; sigaction SIGUSR1, POSIX::SigAction->new(sub { die }); \$text = "a" x 300000;
		system ": >ready; await go";
		for (1, 2) { eval { POSIX::write 5, \$text, 300000 }; select undef, undef, undef, 0.02 until -e "on"; $3 }
		exec "where";
		PL
		mkfifo fifo; spread bash -c 'exec 5<>fifo; far "exec perl jump.pl"; :' & exec 6<fifo
		await ready; job=\$(last); mosixctl lock \$job >/dev/null; : >go; head -c 1 <&6 >/dev/null
		mosixctl kill -USR1 \$job >/dev/null; mosixctl unlock \$job >/dev/null
		move() { mosixctl migrate \$job n1 >/dev/null; }; $2 || echo "wrong outcome of the move"
		: >on; tr -cd b <&6 | wc -c; wait
	SH
	)" "$4"
	lab sh n2 rm -rf /run/mosix-fail
}
! campaign || try "it can move after a signal handler has jumped out of such a call" \
	jumps_out 500 'move || move || move' last 'has not returned.*home.0$'
! campaign || try "and its next write is not taken for that one" jumps_out 600000 '! move' "\$text =~ tr/a/b/" '300000$'

spare_terminal() {
	gives $'away\nhome' <<-'SH'
		cat >kernel.py <<-'PY'
		from work import *
		terminal, null = os.dup(1), os.open("/dev/null", os.O_RDWR); [os.dup2(null, fd) for fd in range(3)]
		worker(lambda: [os.write(terminal, f"{where()}\n".encode()) for _ in range(2)]); os.wait()
		PY
		python3 -c 'import pty, sys; pty.spawn(sys.argv[1:])' mosix-run --spread --on n2 python3 kernel.py </dev/null | tr -d '\r'
	SH
}
try "a worker leaves beside a spare descriptor of the terminal, as in Jupyter" spare_terminal

own_memory() {
	gives "b'new' away" <<-'SH'
		play <<-'PY'
		import ctypes
		if os.fork(): os.wait(); exit()
		text, memory = ctypes.create_string_buffer(b"old"), os.open("/proc/self/mem", os.O_RDWR)
		while where() == "home": sum(range(3000000))
		os.pwrite(memory, b"new", ctypes.addressof(text)); print(text.value, where())
		PY
	SH
}
try "a worker leaves with /proc/self/mem, as Julia's have it" own_memory

guarded() { gives 'away home' <<<"spread bash -c 'exec 5>log; far \"where; flock lock where\"; :' | xargs"; }
try "it comes home before it waits for a lock that may guard such a file" guarded

at_exec() {
	gives $'away\naway\nhome\none two three' <<-'SH'
		spread bash -c 'exec 5>log; echo one >&5; far where; far "where; echo two >&5; where"; echo three >&5'
		xargs <log
	SH
}
try "a new program leaves beside an inherited log, and comes home to write it" at_exec

named() { gives $'home\n4' <<<"spread bash -c 'exec 5>log; echo one >&5; far \"where; stat -Lc %s /dev/fd/5\"; :'"; }
try "it stays if its arguments name that descriptor" named

unnamed() { gives $'away\n4\naway' <<<"spread bash -c 'exec 5>log; echo one >&5; far \"where; stat -Lc %s /dev/fd/\\\$((5)); where\"; :'"; }
! campaign || try "and its deputy answers a statx() if they do not" unnamed

# The worker undoes what has changed in the code of its shims since that release.
old_shim() {
	gives '3 away' <<-'SH'
		play <<-'PY' &
		f = os.open("out", os.O_RDWR | os.O_CREAT); os.write(f, b"abc")
		import ctypes
		def protect(at, rights): assert ctypes.CDLL(None).mprotect(ctypes.c_void_p(at), 0x11000, rights) == 0
		def work():
		    with open("/proc/self/mem", "r+b", 0) as memory:
		        for at in [int(l.split("-")[0], 16) for l in open("/proc/self/maps") if " r-xp 00000000 00:00 0 " in l]:
		            if os.pread(memory.fileno(), 13, at) != b"MOSIX numbers": continue
		            protect(at, 7)
		            os.pwrite(memory.fileno(), b"\x44\x0f\xb7\x75\x06", at + 253); os.pwrite(memory.fileno(), bytes(124), at + 900)
		            protect(at, 5)
		    assert not os.path.getsize(f"/dev/fd/{f}"); mark("ready"); await_file("go"); print(os.path.getsize(f"/dev/fd/{f}"), where())
		worker(work); os.wait()
		PY
		await ready; for node in n1 n2; do mosixctl migrate $(last) $node >/dev/null; done; : >go; wait
	SH
}
! campaign || try "a move teaches that to a stat shim of release 0.7.0" old_shim

closes() {
	gives $'held\nfree away' <<-'SH'
		spread bash -c 'exec 5>lock; flock 5; far ": >ready; await go; exec perl -MPOSIX -e \"POSIX::close(5); exec q(await end; where)\"" &
			await ready; exec 5>&-; flock -n lock true || echo held; : >go; flock lock echo -n "free "; : >end; wait'
	SH
}
try "its lock lasts until it closes the file" closes

back_and_forth() {
	gives $'away\nhome\none two three' <<-'SH'
		spread bash -c 'exec 5>log; echo one >&5; far ": >ready; await go; where; echo two >&5; where"; echo three >&5' &
		await ready; for node in n1 n2; do mosixctl migrate $(last) $node >/dev/null; done; : >go; wait
		xargs <log
	SH
}
try "the offset stays common when it comes home and leaves again" back_and_forth

sent_from_home() {
	gives $'home\na descriptor that waits in a socket\n4' <<-'SH'
		python3 -c 'from work import *
		s = socket.socket(socket.AF_UNIX); s.bind("socket"); s.listen(); mark("bound"); await_file("receive")
		f = socket.recv_fds(c := s.accept()[0], 1, 1)[1][0]; mark("received")
		await_file("written"); print(os.lseek(f, 0, os.SEEK_CUR))' &
		await bound
		play <<-'PY' &
		def send():
		    f, s = os.open("f", os.O_WRONLY | os.O_CREAT), socket.socket(socket.AF_UNIX); s.connect("socket")
		    socket.send_fds(s, [b"f"], [f]); s.close(); print(where()); mark("sent")
		    await_file("go"); os.write(f, b"text"); mark("written")
		worker(send); os.wait()
		PY
		await sent; mosixctl explain $(last) | grep -om1 'a descriptor that waits in a socket' || :
		: >receive; await received; mosixctl migrate $(last) n2 >/dev/null; : >go; wait
	SH
}
try "balancing leaves it at home until a file that it has sent has arrived" sent_from_home

shared_input() {
	gives $'1 away\n2\n3 away\n4' <<-'SH'
		seq 4 >list
		spread bash -c 'while read -r n; do far "echo $n \$(where); head -n 1; : >$n" & await $n; done <list; wait'
	SH
}
try "the programs of a loop leave beside the list that it reads" shared_input

deleted_output() {
	gives 'before away after' <<-'SH'
		spread bash -c 'exec 5>out 6<out; rm out; { echo before; (leave; where); echo after; } >&5; xargs <&6'
	SH
}
try "a running process leaves with a deleted file as its output" deleted_output

# ------------------------------------------------------------------ sockets

shared_output() {
	gives "6000 {1} ['away', 'away', 'away']" <<-'SH'
		play <<-'PY'
		a, b = socket.socketpair()
		def write(): [b.sendall(letter * (i * 37 % 4000 + 5) + b"\n") for i in range(2000)]; b.sendall(where().encode() + b"\n")
		out = os.dup(1); os.dup2(b.fileno(), 1)
		for letter in b"a", b"b", b"c": worker(write)
		os.dup2(out, 1); b.close(); lines = a.makefile().read().split()
		long = [l for l in lines if len(l) > 4]; print(len(long), {len(set(l)) for l in long}, [l for l in lines if len(l) == 4])
		PY
	SH
}
try "workers that share a socket for their output keep their writes whole" shared_output

turns() { # TAKE GIVE
	gives "20 {1} ['away', 'away']" <<-SH
		play <<-'PY'
		import multiprocessing
		(a, b), lock = socket.socketpair(), multiprocessing.Lock()
		def write():
		    mark(letter); await_file("a"); await_file("b")
		    for line in [letter * 300000] * 10 + [where()]: $1; b.sendall(line.encode() + b"\n"); $2
		out = os.dup(1); os.dup2(b.fileno(), 1)
		for letter in "ab": worker(write)
		os.dup2(out, 1); b.close(); lines = [time.sleep(0.02) or l.strip() for l in a.makefile()]
		long = [l for l in lines if len(l) > 4]; print(len(long), {len(set(l)) for l in long}, [l for l in lines if len(l) == 4])
		PY
	SH
}
try "and long ones too, under a semaphore" turns 'lock.acquire()' 'lock.release()'
try "or a locked file" turns 'fcntl.lockf(f := open("lock", "a"), fcntl.LOCK_EX)' 'f.close()'

unread() { # LAST-DEED
	gives $'True\nTrue' <<-SH
		play <<-'PY'
		server, log = socket.create_server(("127.0.0.1", 0)), open("log", "w", 1)
		def work():
		    b.settimeout(0.3); sent = 0
		    try:
		        while True: sent += b.send(bytes(9000))
		    except TimeoutError: print(sent, file=open("sent", "w")); $1
		for a, b in socket.socketpair(), (socket.create_connection(server.getsockname()), server.accept()[0]):
		    worker(work, [a]); b.close(); os.wait(); print(len(a.makefile("rb").read()) == int(open("sent").read()))
		PY
	SH
}
try "all that a worker has written to a full socket is there after its crash" unread 'os.kill(os.getpid(), 9)'
try "and it can come home and exit before that is read" unread 'print("done", file=log)'

stops() {
	gives away <<-'SH'
		play <<-'PY'
		a, b = socket.socketpair()
		worker(lambda: (b.send(where().encode()), os.kill(os.getpid(), 19)), [a]); b.close()
		pid = os.waitpid(-1, os.WUNTRACED)[0]; print(a.recv(9, socket.MSG_DONTWAIT).decode()); os.kill(pid, 18); os.wait()
		PY
	SH
}
try "what it has sent arrives before its stop" stops

accepts() {
	gives $'away\nhome' <<-'SH'
		play <<-'PY'
		import signal
		log = open("log", "w", 1)
		def work():
		    s = socket.create_server(("127.0.0.1", 0)); s.setblocking(False)
		    for _ in range(20): c = socket.create_connection(s.getsockname()); s.accept()
		    s.setblocking(True); signal.signal(signal.SIGALRM, signal.default_int_handler); signal.setitimer(0, 0.3)
		    try: s.accept()
		    except KeyboardInterrupt: c = socket.create_connection(s.getsockname()); select.select([s], [], [])
		    print(where()); os.dup(log.fileno()); s.accept(); print(where())
		worker(work); os.wait()
		PY
	SH
}
try "an accept() finds a client at once, and takes none after a signal has ended it" accepts

forkserver() {
	gives 190 <<-'SH'
		play --send 'python*' <<-'PY'
		import multiprocessing
		print(sum(multiprocessing.get_context("forkserver").Pool(1).apply(abs, (-n,)) for n in range(20)))
		PY
	SH
}
! campaign || try "Python's fork server starts any number of pools" forkserver

redials() {
	gives 'away away away away' <<-'SH'
		play <<-'PY' | xargs
		server = socket.create_server(("127.0.0.1", 0)); name = server.getsockname()
		def task(count):
		    all = [socket.create_connection(name) for _ in range(count)]; sum(range(1500000))
		    for s in all: s.send(b"?"); assert s.recv(1) == b"?"
		for _ in range(4):
		    if os.fork(): continue
		    while where() == "home": [task(count) for count in (1, 3, 2, 0)]
		    task(2); os.write(1, f"{where()} ".encode()); os._exit(0)
		def serve():
		    while c := server.accept()[0]: threading.Thread(target=lambda c=c: c.send(c.recv(1))).start()
		threading.Thread(target=serve, daemon=True).start(); assert not any(os.wait()[1] for _ in range(4))
		PY
	SH
}
try "workers leave while they open and close connections" redials

siblings() {
	gives $'hello away\nrefused away\nfree again away' <<-'SH'
		play <<-'PY'
		def serve():
		    with socket.create_server(("127.0.0.1", 7201)) as s: mark("ready"); c = s.accept()[0]
		    c.send(b"hello"); c.close(); await_file("done")
		    socket.create_server(("127.0.0.1", 7201)); print("free again", where())
		def ask():
		    await_file("ready"); print(socket.create_connection(("localhost", 7201)).recv(9).decode(), where())
		    try: socket.create_connection(("localhost", 7201))
		    except ConnectionRefusedError: print("refused", where()); mark("done")
		worker(serve); worker(ask); os.wait(); os.wait()
		PY
	SH
}
try "a worker listens for its sibling, and its port is free when it has closed it" siblings

long_path() { # PLACE PATH
	gives "away b'hello'" <<-SH
		play <<-'PY'
		os.mkdir("dir"); server = socket.create_server("dir/socket", family=socket.AF_UNIX)
		def ask():
		    place, s = os.open("$1", os.O_PATH), socket.socket(socket.AF_UNIX)
		    s.connect(f"$2"); print(where(), s.recv(9))
		worker(ask, [server]); threading.Thread(target=lambda: server.accept()[0].send(b"hello"), daemon=True).start(); os.wait()
		PY
	SH
}
try "it connects to a unix socket through a descriptor of its directory" long_path dir '/proc/self/fd/{place}/socket'
! campaign || try "or of the socket's file" long_path dir/socket '/proc/{os.getpid()}/fd/{place}'

other_users() {
	local name
	lab sh n1 rm -f /tmp/carried.{ready,socket}
	gives "1002 away" <<-'SH' &
		play <<-'PY'
		def serve():
		    os.umask(0o77)
		    closed = socket.create_server(("127.0.0.1", 7202)), socket.create_server("/tmp/carried.socket", family=socket.AF_UNIX)
		    s = socket.create_server("\0carried", family=socket.AF_UNIX); mark("/tmp/carried.ready")
		    print(struct.unpack("3i", s.accept()[0].getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))[1], where())
		    assert not select.select(closed, [], [], 0)[0]
		worker(serve); os.wait()
		PY
	SH
	wait_for 30 lab sh n1 test -e /tmp/carried.ready
	for name in TCP4:127.0.0.1:7202 TCP4:10.77.0.1:7202 ABSTRACT-CONNECT:carried UNIX-CONNECT:/mfs/n1/tmp/carried.socket; do
		fails lab sh -u bob n2 socat -u /dev/null "$name"
	done
	fails lab sh -u bob n1 socat -u /dev/null UNIX-CONNECT:/tmp/carried.socket
	fails lab sh -u bob n1 mosix-run -n n2 socat -u /dev/null UNIX-CONNECT:/tmp/carried.socket
	lab sh -u bob n1 mosix-run -n n3 socat -u /dev/null ABSTRACT-CONNECT:carried
	wait $!
	lab sh n1 rm /tmp/carried.{ready,socket}
}
try "another user reaches its listeners only as at home, and under his own name" other_users

# echoes: a parent sends counted blocks over a unix and a TCP connection, and its worker sends them back. Each round writes the
# file /tmp/carried.round, until /tmp/carried.end exists.
echoes() {
	script <<-'SH'
		play --on n2,n3 <<-'PY'
		server = socket.create_server(("127.0.0.1", 0))
		pairs = socket.socketpair(), (socket.create_connection(server.getsockname()), server.accept()[0])
		own, theirs = zip(*pairs)
		def echo():
		    while (s := select.select(theirs, [], [])[0][-1]) and (data := s.recv(7001)): sum(range(200000)); s.sendall(data)
		worker(echo, own)
		for s in theirs: s.close()
		readers, n = [s.makefile("rb") for s in own], 0
		while not os.path.exists("/tmp/carried.end"):
		    block = struct.pack("5000q", *range(n, n := n + 5000))
		    try: [s.sendall(block) for s in own]; back = [r.read(len(block)) for r in readers]
		    except ConnectionError: back = [b""]
		    assert all(block.startswith(b) for b in back)
		    if back != [block, block]: print("the peer is gone"); break
		    mark("/tmp/carried.round")
		for s in *readers, *own: s.close()
		print("status", os.wait()[1])
		PY
	SH
}
next_round() { lab sh n1 rm -f /tmp/carried.{round,end} && wait_for 90 lab sh n1 test -e /tmp/carried.round; }
child() { lab sh n1 mosixctl ps -a --tree -o "$1" | tail -n 1 | xargs; }
is_on() { [ "$(child node)" = "$1" ] || { lab sh n1 mosixctl migrate "$(child job)" "$1" && false; }; }
crash() { lab sh "$1" systemctl kill -s KILL --kill-whom=main mosixd && wait_for 30 lab sh n1 mosix-run -n n2 true; }
crashes() { crash n1 && next_round && crash n2; }
moves() {
	local node
	for node in n3 n1 n2 $(in_campaign n1 n3 n2 n3 n1 n2); do wait_for 30 is_on "$node" && next_round; done
}
failed_moves() {
	local node
	for node in n1 n3 n2; do
		lab sh "$node" sh -c 'mkdir -p /run/mosix-fail; echo error >/run/mosix-fail/destination.restored'
		fails lab sh n1 mosixctl migrate "$(child job)" "$node"
		lab sh "$node" rm -rf /run/mosix-fail
		next_round
		wait_for 30 is_on "$node"
	done
}
cut_link() { lab net n2 cut && wait_for 60 fails no_link_down && lab net n2 heal; }

survives() { # FAULT
	lab sh n1 rm -f /tmp/carried.end
	echoes >"$test_tmp/said" &
	next_round
	wait_for 30 is_on n2
	"$1"
	next_round
	lab sh n1 touch /tmp/carried.end
	wait $!
	assert_eq "$(grep -v '^mosix-run: ' "$test_tmp/said")" 'status 0'
}
try "no byte is lost or repeated when either mosixd crashes" survives crashes
try "nor in moves" survives moves
! campaign || try "nor in moves that fail" survives failed_moves
! campaign || try "nor when the link is cut" survives cut_link

dead_node() {
	wait_for 60 no_link_down
	lab sh n1 rm -f /tmp/carried.end
	echoes >"$test_tmp/said" &
	next_round
	wait_for 30 is_on n2
	lab kill n2
	lab start n2
	wait $!
	assert_eq "$(grep -v '^mosix-run: ' "$test_tmp/said")" $'the peer is gone\nstatus 9'
	wait_for 60 no_link_down
}
! campaign || try "a dead node looks like a killed peer" dead_node

saved() { # NODE
	gives "a b cdefgh 0 one two" <<-SH
		job=\$(play -d -o said <<-'PY'
		log = open("log", "w", 1); print("one", file=log)
		a, b = socket.socketpair(); server = socket.create_server(("127.0.0.1", 0))
		def work():
		    c = socket.create_connection(server_name); first = b.recv(1), c.recv(1); mark("ready"); await_file("go")
		    b.sendall(b" ".join([*first, b.recv(9) + c.recv(9)])); print("two", file=log)
		server_name = server.getsockname(); worker(work, [a]); b.close()
		a.send(b"acde"); c = server.accept()[0]; c.send(b"bfgh"); print(a.recv(99).decode(), os.wait()[1], file=open("out", "w"))
		PY
		)
		await ready; [ $1 = n2 ] || mosixctl migrate \$(last) $1 >/dev/null
		mosixctl checkpoint \$job saved >/dev/null; mosixctl kill -KILL \$job >/dev/null; mosixctl wait \$job >/dev/null 2>&1 || :
		: >go; mosix-run --restore saved; cat out log | xargs
	SH
}
try "a family is saved and restored with unread input in its sockets" saved n2
! campaign || try "also with a child that has come home" saved n1

closed_since() {
	gives "b'x'" <<-'SH'
		job=$(play -d -o said <<-'PY'
		server = socket.create_server(("127.0.0.1", 0)); a = socket.create_connection(server.getsockname()); b = server.accept()[0]
		mark("ready"); await_file("go"); a.send(b"x"); a.close(); print(b.recv(1), file=open("out", "w"))
		PY
		)
		await ready; mosixctl checkpoint $job saved >/dev/null; : >go; mosixctl wait $job >/dev/null; rm out
		mosix-run --restore saved 2>errors || cat errors; cat out
	SH
}
try "and while its old connections are in TIME_WAIT" closed_since

campaign || exit 0

unsaved() {
	assert_match "$(script <<-'SH'
		socat -d -d UNIX-LISTEN:socket 'SYSTEM:touch ready; await go; echo answer' 2>log & until grep -qs listening log; do sleep 0.02; done
		mosix-run -n n2 socat -u UNIX-CONNECT:socket - & await ready
		mosixctl checkpoint $! saved || :; : >go; wait
	SH
	)" 'a connection cannot be saved.*answer$'
}
try "an ordinary job with a connection is not saved" unsaved

# client JOB SERVER: runs this Python in an ordinary job on n2, and in a server at home to which that has connected
client() {
	script <<-SH
		python3 -u - <<-'PY'
		from work import *
		server = socket.create_server(("127.0.0.1", 7203), backlog=0)
		code = """from work import *; dial = lambda: socket.create_connection(("127.0.0.1", 7203)); s = dial(); $1"""
		job = subprocess.Popen(["mosix-run", "-n", "n2", "python3", "-c", code], process_group=0); s = server.accept()[0]
		$2
		job.wait()
		PY
	SH
}
prints() { assert_eq "$("${@:2}")" "$1"; }
try "a job that has connected to its home can be called back" prints home \
	client 'l = socket.create_server(("127.0.0.1", 7204)); s.send(b"."); l.accept(); print(where())' \
	's.recv(1); socket.create_connection(("127.0.0.1", 7204))'
try "a stopped job moves with its connection" prints "b'.' home" client 's.send(b"."); print(s.recv(1), where())' \
	's.recv(1); job.send_signal(20); os.waitpid(job.pid, os.WUNTRACED); \
	subprocess.check_output(["mosixctl", "migrate", str(job.pid), "n1"]); s.send(b"."); job.send_signal(18)'

full_queue() {
	assert_match "$(client 'pin = open("/proc/thread-self/stat"); a = dial(); s.send(b"."); dial(); print(where())' \
		's.recv(1); time.sleep(1); server.accept()  # longer than the deputy waits')" 'away$'
}
try "one that cannot move waits at a server's full queue" full_queue

many() {
	gives $'away\nhome\n250' <<-'SH'
		play <<-'PY'
		server = socket.create_server("\0many", family=socket.AF_UNIX, backlog=300)
		def work():
		    all = []
		    for n in range(250):
		        all.append(socket.socket(socket.AF_UNIX)); all[-1].connect("\0many")
		        if n in (190, 249): print(where())
		    for s in all: s.send(b"x")
		worker(work); os.wait(); print(sum(len(server.accept()[0].recv(9)) for _ in range(250)))
		PY
	SH
}
try "a worker with too many sockets takes them all home" many
