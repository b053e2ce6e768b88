#!/bin/bash
# Checks that a worker which has stayed at home, or has come home, leaves when the reason has gone (doc/families.md).
# wide: shared memory, System V IPC, a named pipe and tiny tasks keep a child at home only while they last
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/family.sh
. "${0%/*}/family.sh"
lab_need 3 --cpu 25

# gives WANTED: runs the script on standard input with "family". There "spread COMMAND" runs a family whose children go to
# n2, and whose first process keeps home busy. In Python's module "work", "leave" computes until its process is away from
# home, and "stays" for longer than an untied child needs for that.
gives() {
	lab sh n1 rm -rf /run/mosix/history
	assert_eq "$(cat <(cat <<-'SH'
		spread() { mosix-run --spread --on n2 --send far bash -c "{ $1; : >end; } & until [ -e end ]; do for i in {1..9999}; do :; done; done"; }
		export PYTHONPATH=$PWD
		cat >work.py <<-'PY'
		import time
		def is_away(): return " / fuse" in open("/proc/mounts").read()
		def compute(): sum(range(5000000))
		def leave():
		    while not is_away(): compute()
		    return "left"
		def stays(step=compute):
		    end = time.monotonic() + 15
		    while time.monotonic() < end and not is_away(): step()
		    return "left too soon" if is_away() else "stayed"
		PY
	SH
	) - | family)" "$1"
}

while_it_lasts() { # BEGIN END
	gives $'left\nstayed\nleft' <<-SH
		echo data >file; mkfifo pipe
		program far /usr/bin/python3 <<'END'
		import ctypes, mmap, os, select, struct, work
		c = ctypes.CDLL(None)
		print(work.leave()); $1; print(work.stays()); $2; print(work.leave())
		END
		spread 'tail -f /dev/null --pid \$\$ | { far; : >end; }' 2>&1 | grep -v ^mosix-run:
	SH
}
try "a child stays at home while it maps a file, and then leaves again" while_it_lasts \
	'm = mmap.mmap(os.open("file", os.O_RDWR), 0)' 'm.close()'
try "... while it holds a System V semaphore with SEM_UNDO" while_it_lasts \
	's = c.semget(0, 1, 0o600); c.semop(s, struct.pack("3h", 0, 1, 0x1000), 1)' 'c.semctl(s, 0, 0)'
try "... while it has a System V segment" while_it_lasts \
	'c.shmat.restype = p = ctypes.c_void_p; s = c.shmget(0, 9, 0o600); m = c.shmat(s, 0, 0); c.shmctl(s, 0, 0)' 'c.shmdt(p(m))'
try "... while it has a named pipe" while_it_lasts 'p = os.open("pipe", os.O_RDWR)' 'os.close(p)'
try "... while it watches a shared pipe" while_it_lasts 'e = select.epoll(); e.register(0)' 'e.close()'

talks() {
	gives $'left\nstayed\nleft\nTrue' <<-'SH'
		cat >p.py <<-'PY'
		import multiprocessing, work
		with multiprocessing.get_context("fork").Pool(1) as pool:
		    def talk(): return pool.map(abs, range(200), 1) == list(range(200))
		    print(pool.apply(work.leave))
		    while pool.apply(work.is_away): talk()
		    def talk_at_home(): assert talk() and not pool.apply(work.is_away)
		    print(work.stays(talk_at_home)); print(pool.apply(work.leave)); print(talk())
		PY
		spread 'python3 p.py' 2>&1 | grep -v ^mosix-run:
	SH
}
try "a worker that has come home for tiny tasks leaves when they are large again" talks

talks_on_socket() {
	gives $'left\nstayed\nleft\nTrue' <<-'SH'
		cat >p.py <<-'PY'
		import os, socket, work
		ours, theirs = socket.socketpair()
		if os.fork():
		    theirs.close()
		    while data := ours.recv(1): ours.send(data)
		    os.wait(); exit()
		def talk(): return all(theirs.send(b"x") and sum(range(5000)) and theirs.recv(1) == b"x" for _ in range(200))
		ours.close(); print(work.leave())
		while work.is_away(): talk()
		print(work.stays(talk)); print(work.leave()); print(talk())
		PY
		spread 'python3 p.py' 2>&1 | grep -v ^mosix-run:
	SH
}
try "so does one that has talked on a socket" talks_on_socket
