#!/bin/bash
# Checks Python programs that leave a family at their start, and the semaphores that they open afterwards.
# wide: joblib's workers start on another node; a child's own locks and pools do not pull it home
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/family.sh
. "${0%/*}/family.sh"
layer=$("${0%/*}/../lab/mkparallel" joblib)
lab_need 2
unbalanced
on_exit "lab sh n1 rm -rf /opt/joblib"
lab push n1 "$layer/usr/lib/python3/dist-packages" /opt/joblib

# gives WANTED: runs the Python program on standard input as a root whose children go to n2. It has these functions:
#	where()       returns "home" or "away"
#	child(ARG)    runs the same program with ARG on n2
#	attach(NAME)  opens a semaphore
#	error(F, ARG) returns the name of the OSError that F raises, or None
gives() {
	lab sh n1 rm -rf /run/mosix/history
	assert_eq "$(family <<-SH
		program far /usr/bin/python3 <<'PY'
		import multiprocessing as m, os, subprocess, sys
		from _multiprocessing import SemLock, sem_unlink
		def where(): return "away" if " / fuse" in open("/proc/mounts").read() else "home"
		def child(arg=""): subprocess.run(["far", arg], check=True)
		def attach(name): return SemLock._rebuild(0, 1, 99, name)
		def error(call, arg):
		    try: call(arg)
		    except OSError as e: return type(e).__name__
		is_child = len(sys.argv) > 1
		$(cat)
		PY
		PYTHONPATH=/opt/joblib mosix-run --spread --on n2 --send far python3 .bin/far
	SH
	)" "$1"
}

# The tasks use no CPU time, so no split takes their workers.
joblib_workers() {
	gives "{('away', None)} True" <<-'PY'
		from joblib import Parallel, delayed
		run = lambda task, inputs: Parallel(3)(map(delayed(task), inputs))
		blocks = [bytes([n]) * 200000 for n in range(12)]
		print(set(run(lambda n: (where(), os.getenv("LD_PRELOAD")), range(9))), run(bytes, blocks) == blocks)
	PY
}
try "joblib's workers start away from home, and their large messages stay whole" joblib_workers

joblib_moves() {
	gives '[0, 1, 4, 9] True' <<-'PY'
		from joblib import Parallel, delayed
		import time
		def task(n):
		    if n == 0:
		        os.symlink(str(os.getpid()), "pid")
		        while not os.path.exists("moved"): time.sleep(0.02)
		    return n * n
		mover = subprocess.Popen("until [ -L pid ]; do sleep 0.02; done; mosixctl migrate -q $(readlink pid) home; s=$?; : >moved; exit $s", shell=True)
		print(Parallel(2)(map(delayed(task), range(4))), mover.wait() == 0)
	PY
}
try "such a worker moves with its semaphores" joblib_moves

joblib_loses() {
	gives TerminatedWorkerError <<-'PY'
		from joblib import Parallel, delayed
		try: Parallel(2)([delayed(os._exit)(3)])
		except Exception as e: print(type(e).__name__)
	PY
}
try "joblib notices the death of one" joblib_loses

own_locks() {
	gives "{'away'} False 2" <<-'PY'
		if not is_child: child(); exit()
		import joblib
		locks, three = [m.Lock() for _ in range(70)], m.Semaphore(3)
		p = m.Process(target=lambda: (locks[-1].acquire(), three.acquire())); p.start(); p.join()
		with m.Pool(2) as pool: print(set(pool.starmap(where, [()] * 999, 1)), locks[-1].acquire(False), three.get_value())
	PY
}
try "a child stays away with its own locks and pool" own_locks

through_env() {
	assert_eq "$(family <<-'SH'
		program heavy '/usr/bin/env python3' <<-'PY'
		import multiprocessing, os, socket, sys, time
		if sys.argv[1] == "again": multiprocessing.Lock(); os.system("where"); exit()
		tie = socket.socket()
		while time.process_time() < 0.5: sum(range(99999))
		PY
		for run in first again; do mosix-run --spread --on n2 sh -c "heavy $run; :"; done
	SH
	)" away
}
try "so does a script that env starts" through_env

# Prints what a Python that a child starts knows of itself, and where it is once it has a lock.
below_script() {
	family <<-'SH'
		program tool /usr/bin/python3 <<-'PY'
		import multiprocessing, os, sys
		multiprocessing.Lock()
		print(open("/proc/self/comm").read().strip(), sys.executable, sys.argv[1:], sys.stdin.read(), os.getenv("LD_PRELOAD"),
		      [name for name in os.environ if "FAR" in name], flush=True)
		os.system("where")
		PY
		program far <<<'printf in | LD_PRELOAD=libm.so.6 tool "" "a b"; echo $?'
		mosix-run --spread --on n2 --send far sh -c 'far; :'
	SH
}
wanted="tool /usr/bin/python3 ['', 'a b'] in libm.so.6 []"
with_library() { assert_eq "$(below_script)" "$wanted"$'\naway\n0'; }
try "so does a Python that the child starts" with_library

lone_at_home() {
	gives 'away home True' <<-'PY'
		if not is_child: child(); exit()
		if sys.argv[1]: print(sys.argv[1], where(), "mosix-far" in open("/proc/self/maps").read()); exit()
		first = where(); SemLock(1, 1, 1, "/mine", True)
		os.execv(sys.argv[0], ["far", first])
	PY
}
try "a Python gets the library in a child that has just come home, too" lone_at_home

without_library() {
	needs_fail_points
	on_exit 'lab sh n2 rm -f /run/mosix-fail/tether.execve'
	lab sh n2 sh -c 'mkdir -p /run/mosix-fail; echo error >/run/mosix-fail/tether.execve'
	assert_eq "$(below_script)" "$wanted"$'\nhome\n0'
	lab sh n2 rm /run/mosix-fail/tether.execve
}
try "if that cannot execute itself again, it runs on and comes home for its lock" without_library

# The loader takes this program for the library. The fail point makes each patch repeat the held call.
restarted_once() {
	needs_fail_points
	trap 'lab sh n2 rm -f /run/mosix-fail/ckpt.proc-mem' EXIT
	test_number ckpt.proc-mem error n2
	assert_eq "$(FAMILY_SECONDS=30 family <<-'SH'
		cc -xc -o .bin/python-own -Wl,-soname,"$(find /usr/lib* -name mosix-far.so)" - <<'C'
		#include <stdio.h>
		int main(int count, char **words, char **variables) { while (*variables) puts(*variables++); }
		C
		program far <<<'python-own | grep -c ^LD_PRELOAD=; where'
		mosix-run --spread --on n2 --send far sh -c 'far; :'
	SH
	)" $'1\naway'
}
try "it begins again only once, even if it still lacks the library" restarted_once

# The filter kills at an execve() with any other address of the path, as those of online judges do.
sandboxed() {
	gives '0' <<-'PY'
		import ctypes, struct
		if not is_child: child("outer"); exit()
		if sys.argv[1] == "outer": print(subprocess.call([sys.argv[0], "box"])); exit()
		c, path = ctypes.CDLL(None), ctypes.create_string_buffer(b"/usr/bin/python3")
		code = [(0x20, 0, 0, 0), (0x15, 0, 3, 59), (0x20, 0, 0, 16), (0x15, 1, 0, ctypes.addressof(path) % 2**32),
		        (6, 0, 0, 0x80000000), (6, 0, 0, 0x7fff0000)]
		text = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *i) for i in code))
		assert not c.prctl(22, 2, struct.pack("HP", len(code), ctypes.addressof(text)))
		c.execv(path, (ctypes.c_char_p * 3)(b"python3", b"-cpass"))
	PY
}
try "one with a seccomp filter of its own does not try that" sandboxed

spawned_pool() {
	gives "away {'home'}" <<-'PY'
		if __name__ == "__main__":
		    if not is_child: child(); exit()
		    first = where()
		    with m.get_context("spawn").Pool(2) as pool: print(first, set(pool.starmap(where, [()] * 99, 1)))
	PY
}
try "a child whose pool needs the names comes home" spawned_pool

late_error() {
	gives FileExistsError <<-'PY'
		if not is_child: child(); exit()
		create = lambda name: SemLock(1, 1, 1, name, False)
		first = create("/mp-first"); os.mkdir("/dev/shm/sem.mp-first")
		print(error(create, "/mp-second")); os.rmdir("/dev/shm/sem.mp-first")
	PY
}
try "if a semaphore cannot get its file, the next one fails" late_error

named() {
	gives $'True FileNotFoundError -1 away\n4' <<-'PY'
		import ctypes
		if is_child:
		    s = attach(sys.argv[1]); is_same = attach(sys.argv[1]).handle == s.handle
		    sem_unlink(sys.argv[1]); s.acquire()
		    print(is_same, error(attach, sys.argv[1]), ctypes.CDLL(None).sem_close(None), where()); exit()
		s = SemLock(1, 5, 99, f"/mp-{os.getpid()}", False); child(s.name); print(s._get_value())
	PY
}
try "a child opens a semaphore of its parent" named

too_many() {
	gives 'mosix-run: a worker on another node can open only 64 semaphores; pass it fewer locks and queues, or do not use --spread' <<-'PY'
		names = [f"/mp-{n}" for n in range(65)]
		if is_child: errors = [error(attach, name) for name in names]; print(errors.count(None), errors[-1]); exit()
		for name in names: SemLock(1, 1, 1, name, False)
		done = subprocess.run(["far", ""], capture_output=True, text=True)
		for name in names: sem_unlink(name)
		assert (done.stdout, done.stderr) == ("64 OSError\n", ""), done
	PY
}
try "the user is told if it opens too many" too_many

other_name() {
	gives 'away True home' <<-'PY'
		if is_child: print(where(), SemLock(1, 1, 1, "/mine", True).acquire(), where())
		else: child()
	PY
}
try "a name that Python has not made up pulls it home" other_name

dropped_root() {
	FAMILY_USER=root gives 'away PermissionError' <<-'PY'
		if is_child: os.seteuid(65534); print(where(), error(attach, "/mp-root")); exit()
		SemLock(1, 1, 1, "/mp-root", False); child(); sem_unlink("/mp-root")
	PY
}
try "a child that has given up root's rights does not get them from its deputy" dropped_root

# n2 has the same programs, but has lost the library.
no_library() {
	lab sh n2 sh -ec "cp -a $libexec /root/libexec; rm /root/libexec/mosix-far.so; mount --bind /root/libexec $libexec"
	lab sh n1 sh -c "printf '\n[cluster]\nsame_trees = $libexec\n' >>/etc/mosix/mosixd.conf; systemctl reload mosixd"
	gives home <<<'print(where()) if is_child else child()'
}
libexec=/usr/libexec/mosix
on_exit "lab sh n1 sh -c 'sed -i /^same_trees/d /etc/mosix/mosixd.conf; systemctl reload mosixd'"
on_exit "lab sh n2 sh -c 'umount -l $libexec; rm -rf /root/libexec'"
try "a Python runs at home if the other node lacks mosix-far.so" no_library

# Now n2 has the library again, but only for root. The loader would complain of a library that it cannot open.
closed_library() {
	lab sh n1 cat $libexec/mosix-far.so | lab sh n2 sh -c 'umask 077; cat >/root/libexec/mosix-far.so'
	assert_eq "$(family <<-'SH'
		program far <<<'python3 -c "import os; os.system(\"where\")"; :'
		mosix-run --spread --on n2 --send far sh -c 'far; :'
	SH
	)" away
}
try "the user's rights, not root's, decide whether a Python in a child gets it" closed_library
