#!/bin/bash
# Checks that whoever hears from a job finds its earlier changes to files, and the other way round (mosix-consistency(7)).
# everyday: a worker's writes and closes precede its news through a socket, a pipe, a semaphore or a signal
# campaign: an ordinary job; a peer on a third node
# threads: yes
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/family.sh
. "${0%/*}/family.sh"
lab_need 3
needs_fail_points
needs_moves
unbalanced

test_number mfs/burst-ms 60000 n2
test_number mfs/writes-idle-ms 60000 n1
test_number mfs/restless-seconds 0 n1
on_exit 'each_node_up rm -rf /run/mosix-fail'

# script: runs the script on standard input with "family". There "play OPTION..." runs the Python on standard input as
# a job, with the module "work". "hold POINT ROUND..." stops n1 at that fail point in each round, from the job's
# begin(ROUND) until its report(ROUND). Nothing shows that news waits, so it gets 0.3 s in which to arrive too early.
script() {
	cat <(cat <<-'SH'
		play() { mosix-run "$@" python3 -uc "from work import *"$'\n'"$(cat)"; }
		await() { until [ -e $1 ]; do sleep 0.02; done; } # unlike the program, it ends with the script
		hold() {
			local point=/run/mosix-fail/$1 round
			for round in "${@:2}"; do
				await $round.ready; echo pause >$point; : >$round.go
				await $point.reached; timeout 0.3 await $round.seen || true; rm $point $point.reached
			done
		}
		cat >work.py <<-'PY'
		import fcntl, multiprocessing, os, signal, socket, time
		def where(): return "away" if " / fuse" in open("/proc/mounts").read() else "home"
		def mark(name): open(name, "w").close()
		def await_file(name):
		    while not os.path.exists(name): time.sleep(0.02)
		def worker(work, closes=()):
		    if os.fork(): return
		    for f in closes: f.close()
		    while where() == "home": sum(range(3000000))
		    work(); os._exit(0)
		def begin(round): mark(round + ".ready"); await_file(round + ".go")
		def report(round, result): print(round, result); mark(round + ".seen")
		def write(round):
		    f = os.open(round, os.O_WRONLY | os.O_CREAT); os.write(f, b"old"); begin(round); os.write(f, b"new")
		def report_size(round): report(round, os.stat(round).st_size)
		def is_free(name):
		    try: return not fcntl.flock(open(name), fcntl.LOCK_EX | fcntl.LOCK_NB)
		    except BlockingIOError: return False
		PY
	SH
	) - | family
}
gives() { assert_eq "$(script | xargs)" "$1"; }

writes() {
	gives 'send 6 shutdown 6 close 6 pipe 6 post 6 signal 6 exit 6 away' <<-'SH'
		hold mfs.write send shutdown close pipe post signal exit &
		play --spread --on n2 <<-'PY'
		(a, b), (c, d), (r, w), posted = socket.socketpair(), socket.socketpair(), os.pipe(), multiprocessing.Semaphore(0)
		parent = os.getpid(); signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
		ways = {"send": (lambda: b.send(b"."), lambda: a.recv(1)),
		        "shutdown": (lambda: b.shutdown(socket.SHUT_WR), lambda: a.recv(1)),
		        "close": (d.close, lambda: c.recv(1)),
		        "pipe": (lambda: os.write(w, b"."), lambda: os.read(r, 1)),
		        "post": (posted.release, posted.acquire),
		        "signal": (lambda: os.kill(parent, signal.SIGUSR1), lambda: signal.sigwait([signal.SIGUSR1])),
		        "exit": (lambda: os.write(w, where().encode()), os.wait)}
		def work():
		    os.close(r)
		    for way, (tell, _) in ways.items(): write(way); tell(); way == "exit" or await_file(way + ".seen")
		worker(work, [a, c]); b.close(); d.close(); os.close(w)
		for way, (_, hear) in ways.items(): hear(); report_size(way)
		print(os.read(r, 9).decode())
		PY
	SH
}
try "a worker's writes to an open file are at home before its parent hears from it" writes

output() {
	gives 'out 6' <<-'SH'
		hold mfs.write out &
		play -L -n n2 <<-'PY' | { read -r; echo out $(stat -c %s out); : >out.seen; }
		write("out"); print(); await_file("out.seen")
		PY
	SH
}
try "so are a job's writes before its output" output

connected() {
	gives 'send 6 away' <<-'SH'
		hold mfs.write send &
		python3 -c 'from work import *
		server = socket.create_server(("127.0.0.1", 0)); os.symlink(str(server.getsockname()[1]), "port"); mark("listens")
		c = server.accept()[0]; c.recv(1); report_size("send"); print(c.recv(9).decode())' & peer=$!
		await listens
		play -n n2 <<-'PY'
		c = socket.create_connection(("127.0.0.1", int(os.readlink("port"))))
		write("send"); c.send(b"."); await_file("send.seen"); c.send(where().encode())
		PY
		wait $peer
	SH
}

sibling() {
	gives 'send 6 away' <<-'SH'
		hold mfs.write send &
		play --spread --on n2,n3 <<-'PY' & family=$!
		a, b = socket.socketpair()
		worker(lambda: (begin("n3"), a.recv(1), report_size("send"), print(where())), [b]); a.close(); await_file("n3.go")
		worker(lambda: (begin("n2"), write("send"), b.send(b"."), await_file("send.seen"))); b.close()
		os.wait(); os.wait()
		PY
		for node in n3 n2; do
			await $node.ready; read -r job place < <(mosixctl ps --tree -o job,node | tail -n 1)
			[ $place = $node ] || mosixctl migrate $job $node >/dev/null; : >$node.go
		done
		wait $family
	SH
}

if campaign; then
	try "and before its message to a server at home" connected
	try "a sibling on a third node sees them too" sibling
fi

closes() {
	gives 'lock True away' <<-'SH'
		hold mfs.flock-ends lock &
		play --spread --on n2 <<-'PY'
		a, b = socket.socketpair()
		def work():
		    f = open("lock", "w"); fcntl.flock(f, fcntl.LOCK_EX); begin("lock")
		    f.close(); b.send(where().encode()); await_file("lock.seen")
		worker(work, [a]); b.close(); place = a.recv(9).decode(); report("lock", is_free("lock")); print(place); os.wait()
		PY
	SH
}
try "a close frees its lock before a later message arrives" closes

# The guest has woken for the first byte, and finds the rest with it. On the slow link, all that follows those is late.
# The worker changes no file after that byte, because the guest would then send it without a stop at the fail point.
kept_lock() {
	local point=/run/mosix-fail/guest.sockets-due gate=/run/lock/file-order-$$ job
	on_exit "lab net n2 heal; lab sh n1 sh -c 'rm -f $gate.*'"
	gives 'True away' <<-SH &
		play --spread --on n2 <<-'PY'
		a, b = socket.socketpair()
		def work():
		    begin("$gate.1"); b.send(b"?"); await_file("$gate.2.go")
		    lock.close(); b.send(bytes(60000)); mark("$gate.sent"); b.recv(1); b.send(where().encode())
		lock = open("lock", "w"); fcntl.flock(lock, fcntl.LOCK_EX)
		worker(work, [a]); b.close(); lock.close(); a.recv(2, socket.MSG_WAITALL); print(is_free("lock"))
		a.recv(59999, socket.MSG_WAITALL); a.send(b"."); print(a.recv(9).decode()); os.wait()
		PY
	SH
	job=$!
	wait_for 30 lab sh n1 test -e "$gate.1.ready"
	test_number guest/sockets-due pause n2
	lab sh n1 touch "$gate.1.go"
	wait_for 20 lab sh n2 test -e $point.reached
	lab sh n1 touch "$gate.2.go"
	wait_for 20 lab sh n1 test -e "$gate.sent"
	lab net n2 rate 1mbit
	lab sh n2 rm $point $point.reached
	wait $job
	lab net n2 heal
}
try "... also a lock that the worker has brought from home" kept_lock

# The server's watch thread stands still, so only a barrier brings the recalls.
changed_at_home() {
	gives '644 False 600 True away' <<-'SH'
		: >file; mkdir dir
		{ await watch.ready; echo pause >/run/mosix-fail/mfs.watch; await /run/mosix-fail/mfs.watch.reached; : >watch.go; } &
		play --spread --on n2 <<-'PY'
		a, b = socket.socketpair()
		def look(): return f"{os.stat('file').st_mode & 0o777:o} {os.path.exists('dir/new')}"
		def work():
		    while time.time() < os.stat("file").st_ctime + 3: time.sleep(0.1) # younger attributes are not cached
		    look(); b.send(look().encode()); b.recv(1); b.send(f"{look()} {where()}".encode())
		os.chmod("file", 0o644); worker(work, [a]); b.close(); print(a.recv(99).decode()); begin("watch")
		os.chmod("file", 0o600); mark("dir/new"); a.send(b"."); print(a.recv(99).decode()); os.wait()
		PY
		rm /run/mosix-fail/mfs.watch*
	SH
}
try "a worker sees a change at home before it receives a later message" changed_at_home
