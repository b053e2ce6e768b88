#!/bin/bash
# Checks children in states that only one kernel knows: stopped, or holding a semaphore with SEM_UNDO.
# wide: SIGKILL ends a stopped child at once; no split or move breaks a System V lock
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/family.sh
. "${0%/*}/family.sh"
lab_need 2 --cpu 50

# as_plain WANTED: runs the Python program on standard input plainly, and as a family. The program "far" starts on n2
# there, and runs its argument as Python.
as_plain() {
	lab sh n1 rm -rf /run/mosix/history
	assert_eq "$(
		family <<-SH
			program far /usr/bin/python3 <<<'import os, signal, sys; exec(sys.argv[1])'
			cat >p.py <<'END'
			import ctypes, os, signal, struct, subprocess, time
			def is_away(): return " / fuse" in open("/proc/mounts").read()
			$(cat)
			END
			python3 p.py
			SPREADS=1 mosix-run --spread --on n2 --send far python3 p.py 2>&1 | grep -v ^mosix-run:
		SH
	)" "$1"$'\n'"$1"
}

killed_when_stopped() {
	as_plain "{(b'', -9)}" <<-'PY'
		def run():
		    p = subprocess.Popen(["far", "while True: signal.raise_signal(19); os.write(1, b'on')"], stdout=-1)
		    os.waitpid(p.pid, os.WUNTRACED); p.kill()
		    return p.communicate(timeout=10)[0], p.wait()
		print({run() for _ in range(20)})
	PY
}
try "SIGKILL does not let a stopped child run on" killed_when_stopped

killed_while_stopping() {
	as_plain '{-9}' <<-'PY'
		def run(delay):
		    p = subprocess.Popen(["far", "os.write(1, b'x'); signal.raise_signal(19)"], stdout=-1)
		    p.stdout.read(1); time.sleep(delay); p.kill()
		    return p.wait(10)
		print({run(i / 20000) for i in range(30)})
	PY
}
try "... and ends one that is just stopping" killed_while_stopping

# A family sends by hand what the tether sends for SIGKILL, but without the SIGCONT.
killed_without_waking() {
	as_plain -9 <<-'PY'
		p = subprocess.Popen(["far", "signal.raise_signal(19)"]); os.waitpid(p.pid, os.WUNTRACED)
		ctypes.CDLL(None).sigqueue(p.pid, 63 if "SPREADS" in os.environ else 9, 0x6d6b6c70)
		print(p.wait(20))
	PY
}
try "... even if its deputy has missed the SIGCONT" killed_without_waking

# The worker gives the lock back, and ends while its parent has it.
keeps_lock() {
	as_plain 0 <<-'PY'
		c = ctypes.CDLL(None); s = c.semget(0, 1, 0o600); c.semctl(s, 0, 16, 1)
		def add(n): c.semop(s, struct.pack("3h", 0, n, 0x1000), 1)
		def work(end):
		    while "SPREADS" in os.environ and not is_away() and time.monotonic() < end: sum(range(5000000))
		r, w = os.pipe()
		if not os.fork():
		    add(-1); os.write(w, b"x"); work(time.monotonic() + 8); add(1); add(0); os._exit(0)
		os.read(r, 1)
		if not (free := os.fork()):
		    work(float("inf")); os._exit(0)  # it has no lock, so it leaves
		work(time.monotonic() + 8)
		while not os.waitpid(free, os.WNOHANG)[0]: sum(range(5000000))
		add(-1); os.wait()
		print(c.semctl(s, 0, 12)); c.semctl(s, 0, 0)
	PY
}
try "a worker that holds a semaphore with SEM_UNDO is not split off" keeps_lock

# moved_with CODE END: tries to move a child that CODE has brought home, and lets it run END
moved_with() {
	family <<-SH
		echo data >file
		program far /usr/bin/python3 <<'END'
		import ctypes, mmap, os, struct, time
		c = ctypes.CDLL(None)
		$1
		open("ready", "w").close()
		while not os.path.exists("end"): time.sleep(0.05)
		$2
		END
		mosix-run --spread --on n2 --send far bash -c 'far; :' &
		await ready
		mosixctl migrate "\$(mosixctl ps --tree | grep -oE '\b1\.[0-9]+ .*far' | tail -1 | cut -d' ' -f1)" n2 || true
		: >end; wait
	SH
}
refuses_move() {
	assert_match "$(moved_with 's = c.semget(0, 1, 0o600); c.semop(s, struct.pack("3h", 0, 1, 0x1000), 1)' \
		'print("value", c.semctl(s, 0, 12)); c.semctl(s, 0, 0)')" 'SEM_UNDO.*value 1'
}
try "... and mosixctl migrate does not take it from home" refuses_move

# A semaphore without SEM_UNDO is no obstacle.
warns_of_move() {
	assert_match "$(moved_with 's = c.semget(0, 1, 0o600); c.semop(s, struct.pack("3h", 0, 1, 0), 1)
m = mmap.mmap(os.open("file", os.O_RDWR), 0)' 'c.semctl(s, 0, 0)')" 'may share a mapping'
}
try "mosixctl migrate warns if the child may share something else" warns_of_move

drain_says() { { lab sh n1 mosixctl drain 2>&1 || true; } | grep "$1"; }
stays_in_drain() {
	family >"$test_tmp/out" <<-'SH' &
		echo data >file
		program far /usr/bin/python3 <<'END'
		import mmap, os, time
		m = mmap.mmap(os.open("file", os.O_RDWR), 0); open("/tmp/mapped", "w").close()
		while os.path.exists("/tmp/mapped"): time.sleep(0.05)
		os.system("where")
		END
		mosix-run --spread --on n2 --send far bash -c 'far; :' 2>/dev/null
	SH
	wait_for 20 lab sh n1 test -e /tmp/mapped
	wait_for 30 drain_says 'may share'
	lab sh n1 rm /tmp/mapped
	wait $!
	assert_eq "$(<"$test_tmp/out")" home
}
on_exit "lab sh n1 mosixctl undrain -q"
try "a drain leaves such a child at home" stays_in_drain
