#!/bin/bash
# Checks that signals act on a child's calls as in a plain run, although the tether or mosix-far.so takes part in them.
# everyday: a signal ends a poll() or a wait for a semaphore on another node, also beside a thread
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/family.sh
. "${0%/*}/family.sh"
lab_need 2
unbalanced

# in_child WANTED: runs the Python on standard input in a child on n2, which has a second thread and its parent's empty
# "semaphore". ends(WAIT) calls WAIT 20 times under an alarm, which repeats later. In a plain run too, an alarm
# may come just before the wait, so this allows for a few repetitions.
in_child() {
	assert_eq "$(family <<-SH
		program far /usr/bin/python3 <<'PY'
		import ctypes, os, select, signal, subprocess, sys, threading
		from _multiprocessing import SemLock, sem_unlink
		if len(sys.argv) == 1:
		    semaphore = SemLock(1, 0, 9, f"/mp-{os.getpid()}", False)
		    status = subprocess.call(["far", semaphore.name]); sem_unlink(semaphore.name); exit(status)
		semaphore = SemLock._rebuild(0, 1, 9, sys.argv[1])
		threading.Thread(target=threading.Event().wait, daemon=True).start()
		signal.signal(signal.SIGALRM, signal.default_int_handler)
		def ends(wait, restarts=False):
		    signal.siginterrupt(signal.SIGALRM, not restarts)
		    alarms, note = os.pipe2(os.O_NONBLOCK); signal.set_wakeup_fd(note)
		    for turn in range(20):
		        try: signal.setitimer(signal.ITIMER_REAL, 0.05 + turn / 1000, 3); wait(); return False
		        except KeyboardInterrupt: signal.setitimer(signal.ITIMER_REAL, 0)
		    return len(os.read(alarms, 999)) < 24
		$(cat)
		print("away" if " / fuse" in open("/proc/mounts").read() else "home")
		PY
		mosix-run --spread --on n2 --send far python3 .bin/far
	SH
	)" "$1"$'\naway'
}

polls() {
	in_child 'True True' <<-'PY'
		quiet = select.poll()
		for _ in range(200): quiet.register(os.pipe()[0], select.POLLIN)
		print(ends(quiet.poll), ends(quiet.poll, restarts=True))
	PY
}
try "each alarm ends a poll(), even with SA_RESTART" polls

ready_poll() {
	in_child '{1}' <<-'PY'
		libc, (near, far) = ctypes.CDLL(None), os.pipe()
		os.write(far, b"."); asked = (ctypes.c_int * 2)(near, select.POLLIN)
		signal.signal(signal.SIGALRM, lambda *_: None); signal.setitimer(signal.ITIMER_REAL, 0.0002, 0.0002)
		results = {libc.poll(asked, 1, 0) for _ in range(3000)}
		signal.setitimer(signal.ITIMER_REAL, 0); print(results)
	PY
}
try "no alarm ends one that has found input" ready_poll

semaphore() { in_child True <<<'print(ends(lambda: semaphore.acquire(True, 999), restarts=True))'; }
try "each alarm ends a timed wait for a semaphore, even with SA_RESTART" semaphore

own_handler() {
	in_child 'True True' <<-'PY'
		libc, old = ctypes.CDLL(None), (ctypes.c_void_p * 19)()
		libc.signal.restype, handler = ctypes.c_void_p, ctypes.cast(libc.getpid, ctypes.c_void_p)
		libc.signal(signal.SIGUSR1, handler); libc.sigaction(signal.SIGUSR1, None, old)
		os.kill(os.getpid(), signal.SIGUSR1)
		print(old[0] == handler.value, libc.signal(signal.SIGUSR1, None) == handler.value)
	PY
}
try "a program gets back the handler that it has set" own_handler
