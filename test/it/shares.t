#!/bin/bash
# alice uses up one shared resource after the other. Meanwhile a job of bob starts on n2, works on files, moves and ends.
# wide: one user's blocked opens, locks, open files, signals, watches, processes and large starts leave another user's job unharmed
# shellcheck disable=SC2016
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
lab_need 2
unbalanced

alice() { lab sh -u alice n1 bash -eo pipefail -c "cd shares; $1"; }
bob() { lab sh -u bob n1 bash -eo pipefail -c "cd shares; $1"; }
program() { lab sh -u "$1" n1 sh -c "cat >shares/$2"; } # USER NAME
server_threads() { lab sh n1 sh -c 'ls /proc/$(pgrep -ox mosix-mfsd)/task | wc -l'; }
has_threads() { [ "$(server_threads)" -ge "$1" ]; }

clean() {
	lab net n2 heal
	lab sh n2 rm -f /run/mosix-fail/copies.max
	end_jobs_of alice
	end_jobs_of bob
	lab sh n1 sh -c 'rm -rf ~alice/shares ~bob/shares; prlimit -p $(pgrep -ox mosix-mfsd) --nofile=$(($0)):' "$files_max"
}
files_max=$(lab sh n1 sh -c 'prlimit -p $(pgrep -ox mosix-mfsd) --nofile -o SOFT --noheadings')
on_exit 'clean >/dev/null 2>&1'
step() { try "$1" afresh "$2"; }
afresh() {
	clean >/dev/null 2>&1
	for user in alice bob; do lab sh -u $user n1 mkdir shares; done
	"$1"
}

# His job also waits for a lock, which a process at home gives up only then.
bob_works() {
	local job began
	program bob job.sh <<-'SH'
		set -e
		for i in $(seq 20); do mkdir d$i; echo $i >d$i/f; done
		flock lock true; : >locked
		until [ -e moved ]; do sleep 0.02; done
		cat d*/f | sort -n | xargs
	SH
	bob 'flock lock sh -c ": >held; until [ -e free ] || [ ! -e held ]; do sleep 0.02; done"' >/dev/null &
	wait_for 10 bob 'test -e held'
	began=$(now_ms)
	job=$(bob 'mosix-run -d -n n2 -o out bash job.sh')
	wait_for 10 bob 'grep -- "-> .*:$(stat -c %i lock) " /proc/locks'
	bob ': >free'
	wait_for 10 bob 'test -e locked'
	assert_eq "$(bob "mosixctl migrate -q $job n1; : >moved; mosixctl wait $job; cat out")" "$(seq 20 | xargs)"
	echo "# bob's job took $(($(now_ms) - began)) ms"
}
step "bob alone" bob_works

blocked_opens() {
	local job
	program alice lease.py <<-'PY'
		import fcntl, os, signal, time
		signal.signal(signal.SIGIO, signal.SIG_IGN)
		fcntl.fcntl(os.open("file", os.O_RDWR | os.O_CREAT), fcntl.F_SETLEASE, fcntl.F_WRLCK)
		open("leased", "w").close()
		time.sleep(1000)
	PY
	program alice opens.py <<-'PY'
		import threading
		done = []
		threads = [threading.Thread(target=lambda: done.append(open("file").close())) for _ in range(600)]
		for t in threads: t.start()
		for t in threads: t.join()
		print(len(done))
	PY
	on_exit "lab sh n1 pkill -u alice -f '^python3 lease.py'"
	alice 'exec python3 lease.py' >/dev/null 2>&1 &
	wait_for 10 alice 'test -e leased'
	job=$(alice 'mosix-run -d -n n2 -o out python3 opens.py')
	wait_for 20 has_threads 512
	assert_between "$(lab sh n1 awk '/BREAKER/ { n++ } END { print n + 0 }' /proc/locks)" 0 16 "opens that poll in the kernel"
	bob_works
	# Linux would break the lease after 45 s.
	assert_eq "$(alice 'cat out')" "" "output of alice's job before the lease ends"
	lab sh n1 pkill -u alice -f '^python3 lease.py'
	assert_eq "$(alice "mosixctl wait $job; cat out")" 600
}
step "opens that wait for a lease; all of them succeed later" blocked_opens

lock_waiters() {
	program alice locks.py <<-'PY'
		import fcntl, threading
		def wait():
		    try: fcntl.flock(open("lock"), fcntl.LOCK_EX)
		    except OSError as e: print(e.strerror, flush=True)
		first = open("lock", "w")
		fcntl.flock(first, fcntl.LOCK_EX)
		for _ in range(420): threading.Thread(target=wait).start()
	PY
	alice 'mosix-run -d -n n2 -o out python3 locks.py'
	wait_for 20 alice '[ $(grep -o "No locks available" out | wc -l) = 20 ]'
	bob_works
}
step "threads that wait for a lock" lock_waiters

open_files() {
	program alice leak.py <<-'PY'
		import os, resource, time
		resource.setrlimit(resource.RLIMIT_NOFILE, (4000, 4000))
		while True:
		    try: os.open("file", os.O_WRONLY | os.O_CREAT)
		    except OSError as e: print(e.strerror, flush=True); time.sleep(0.1)
	PY
	lab sh n1 sh -c 'pid=$(pgrep -ox mosix-mfsd); prlimit -p $pid --nofile=$((3 * $(ls /proc/$pid/fd | wc -l) + 3000)):'
	alice 'mosix-run -d -n n2 -o out python3 leak.py'
	wait_for 20 alice 'grep -q "Too many open files in system" out'
	bob_works
	log_has n1 "User 1001 has [0-9]+ files open"
}
step "leaked descriptors" open_files

record_locks() {
	program alice owners.py <<-'PY'
		import fcntl, os, time
		files = [os.open(f"f{i}", os.O_RDWR | os.O_CREAT) for i in range(100)]
		for _ in range(40):
		    if not os.fork():
		        try: [fcntl.lockf(f, fcntl.LOCK_SH) for f in files]
		        except OSError as e: print(e.strerror, flush=True)
		        break
		time.sleep(1000)
	PY
	lab sh n1 sh -c 'pid=$(pgrep -ox mosix-mfsd); prlimit -p $pid --nofile=$((3 * $(ls /proc/$pid/fd | wc -l) + 1500)):'
	alice 'mosix-run -d -n n2 -o out python3 owners.py'
	wait_for 20 alice 'grep -q "No locks available" out'
	bob_works
}
step "record locks of many processes" record_locks

# An unlock waits until the job's earlier output has reached its reader.
unlocks() {
	program alice unlocks.py <<-'PY'
		import fcntl, os, select, threading
		files = [os.open("file", os.O_RDWR | os.O_CREAT) for _ in range(1100)]
		for f in files: fcntl.flock(f, fcntl.LOCK_SH)
		while select.select([], [1], [], 0.3)[1]: os.write(1, bytes(4096))
		for f in files: threading.Thread(target=fcntl.flock, args=(f, fcntl.LOCK_UN)).start()
	PY
	alice 'ulimit -n 2000; mosix-run -n n2 python3 unlocks.py | while [ -e unlocks.py ]; do head -c 8192; sleep 1; done' >/dev/null 2>&1 &
	wait_for 20 client_waits
	bob 'mosix-run -n n2 flock mine echo locked' | grep -x locked
	client_waits
	bob_works
	alice 'rm unlocks.py'
}
client_waits() { lab sh n2 sh -c '[ $(ls -l /proc/$(pgrep -ox mosix-mfs)/fd | grep -c socket:) -ge 1100 ]'; }
step "unlocks that wait for a slow reader" unlocks

client_tables() {
	needs_fail_points
	program alice tables.py <<-'PY'
		import fcntl, itertools, os, time
		f = os.open("file", os.O_RDWR | os.O_CREAT)
		for fill in lambda i: fcntl.lockf(f, fcntl.LOCK_EX, 1, 2 * i), lambda i: os.open("/etc/hostname", os.O_RDONLY) and os.open("file", 0):
		    try: [fill(i) for i in itertools.count()]
		    except OSError as e: print(e.strerror, flush=True)
		time.sleep(1000)
	PY
	test_number mfs/user-share 200 n2
	wait_for 10 alice 'mosix-run -n n2 cat tables.py' # the files of the last step are closed
	alice 'mosix-run -d -n n2 --pipe-output -o out python3 tables.py'
	wait_for 20 alice '[ "$(xargs <out)" = "No locks available Too many open files in system" ]'
	bob_works
	end_jobs_of alice
	wait_for 10 alice 'mosix-run -n n2 python3 -c "import fcntl; fcntl.lockf(open(\"file\", \"w\"), fcntl.LOCK_EX)"'
	lab sh n2 rm /run/mosix-fail/mfs.user-share
}
step "the tables of locks and files in mosix-mfs; her share is free again afterwards" client_tables

# start_writes KIB: her 40 threads each write that much, with a share of 20 MiB; sets $job
start_writes() {
	needs_fail_points
	program alice writes.py <<-'PY'
		import os, sys, threading, time
		def write(f):
		    try: os.write(f, bytes(int(sys.argv[1]) << 10))
		    except OSError as e: print(e.strerror, flush=True)
		files = [os.open(f"f{i}", os.O_WRONLY | os.O_CREAT | os.O_SYNC) for i in range(40)]
		print("open", flush=True)
		while not os.path.exists("go"): time.sleep(0.02)
		for f in files: threading.Thread(target=write, args=(f,)).start()
	PY
	job=$(alice "rm -f go out; mosix-run -d -n n2 --pipe-output -o out python3 writes.py $1")
	wait_for 20 alice 'grep -q open out'
	lab net n2 rate 40mbit
	test_number mfs/user-share 20 n2
	alice ': >go'
}

large_writes() {
	local job
	start_writes 1024
	wait_for 20 alice 'grep -q "Cannot allocate memory" out'
	bob 'mosix-run -n n2 dd if=/dev/zero of=big bs=1M count=1 oflag=sync status=none'
	lab net n2 heal
	lab sh n2 rm /run/mosix-fail/mfs.user-share
	alice "mosixctl wait $job"
}
step "large writes that wait for the link" large_writes

smaller_writes() {
	local job
	start_writes 128
	alice "mosixctl wait $job"
	lab net n2 heal
	lab sh n2 rm /run/mosix-fail/mfs.user-share
	assert_eq "$(alice 'cat out')" open
}
step "their share counts bytes, so as many smaller writes all succeed" smaller_writes

# After the rename, only the server's descriptor leads to bob's directory.
files_without_handles() {
	local job
	needs_fail_points
	on_exit 'lab sh n1 sh -c "umount -l /srv/pins; rm -f /run/mosix-fail/mfsd.pins" 2>/dev/null'
	lab sh n1 sh -c 'mkdir -p /srv/pins; mount -t ramfs -o mode=1777 none /srv/pins'
	test_number mfsd/pins 200 n1
	program bob stay.py <<-'PY'
		import os, time
		os.mkdir("/srv/pins/old")
		directory = os.open("/srv/pins/old", os.O_PATH)
		open("ready", "w").close()
		while not os.path.exists("go"): time.sleep(0.02)
		os.mkdir("made", dir_fd=directory)
	PY
	job=$(bob 'mosix-run -d -n n2 python3 stay.py')
	wait_for 10 bob 'test -e ready'
	bob 'mv /srv/pins/old /srv/pins/new'
	alice 'cd /srv/pins; mosix-run -n n2 sh -c "mkdir \$(seq 500)"'
	bob ": >go; mosixctl wait $job; test -d /srv/pins/new/made"
	lab sh n1 sh -c 'umount -l /srv/pins; rm /run/mosix-fail/mfsd.pins'
}
step "many files on a file system without handles" files_without_handles

last_copies() {
	needs_fail_points
	test_number copies/max 16 n2
	assert_match "$(alice 'while mosix-run -d -n n2 sleep 1000; do :; done' 2>&1)" 'keeps its last places'
	bob_works
}
step "the last places for jobs on a node" last_copies

# All labs share the kernel's counts, so these steps need a user whom no other test has.
carol() { lab sh -u carol n1 bash -eo pipefail -c "cd shares; $1"; }
add_carol() {
	on_exit 'remove_carol >/dev/null 2>&1'
	each_node_up useradd -m -u $((2000 + BASHPID % 50000)) carol
	lab sh -u carol n1 mkdir shares
}
remove_carol() { end_jobs_of carol || true; each_node_up userdel -rf carol 2>/dev/null; }

# Prints the signals that count against root on a node.
roots_signals() { lab sh "$1" sed -n 's|^SigQ:.\([0-9]*\)/.*|\1|p' /proc/self/status; }

kernel_allowances() {
	local job
	add_carol
	program carol fill.py <<-'PY'
		import ctypes, os, resource, signal, threading, time
		libc = ctypes.CDLL(None)
		if os.environ.get("SEGMENT"): ctypes.memset(ctypes.CFUNCTYPE(ctypes.c_void_p, ctypes.c_int, ctypes.c_void_p, ctypes.c_int)(("shmat", libc))(libc.shmget(0, 8 << 20, 0o600), None, 0), 1, 8 << 20)
		print("ready", flush=True)
		while not os.path.exists("moved"): time.sleep(0.02)
		signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGRTMIN])
		for _ in range(2000): signal.pthread_kill(threading.get_ident(), signal.SIGRTMIN)
		while libc.inotify_init() >= 0: pass
		print("full", flush=True)
		time.sleep(1000)
	PY
	for start in "-n n2 env" "-n n1 env" "-n n1 --own-ipc env SEGMENT=1"; do
		job=$(carol "rm -f out moved; mosix-run -d -o out $start python3 fill.py")
		wait_for 20 carol 'grep -q ready out'
		[[ $start == *n2* ]] || carol "mosixctl migrate -q $job n2"
		carol ': >moved'
		wait_for 20 carol 'grep -q full out'
		assert_between "$(roots_signals n2)" 0 1000 "root's queued signals after $start"
		bob "mosix-run -n n2 python3 -c 'import ctypes; assert ctypes.CDLL(None).inotify_init() >= 0'"
	done
	bob_works
	remove_carol
}
step "queued signals and instances of inotify, in jobs that have started or arrived" kernel_allowances

# Each job prints how many children it could start.
processes() {
	local first second
	add_carol
	program carol forks.py <<-'PY'
		import os, time
		while not os.path.exists("go"): time.sleep(0.02)
		count = 0
		try:
		    while count < 100:
		        if not os.fork(): time.sleep(1000)
		        count += 1
		except BlockingIOError: pass
		print(count, flush=True)
		time.sleep(1000)
	PY
	first=$(carol 'ulimit -u 60; mosix-run -d -n n2 -o first python3 forks.py')
	second=$(carol 'ulimit -u 60; mosix-run -d -n n1 -o second python3 forks.py')
	carol "mosixctl migrate -q $second n2; : >go"
	wait_for 20 carol '[ -s first ] && [ -s second ]'
	assert_between $(($(carol 'cat first') + $(carol 'cat second'))) 50 60 "children of $first and $second together"
	bob_works
	remove_carol
}
step "a hard limit on processes counts all her jobs on a node" processes

file_size() {
	local job
	job=$(alice 'ulimit -f 100; mosix-run -d -n n2 python3 -c "import os, time; data = os.urandom(4 << 20); open(\"ready\", \"w\"); time.sleep(1000)"')
	wait_for 20 alice 'test -e ready'
	assert_match "$(fails alice "mosixctl checkpoint $job saved" 2>&1)" 'limit on files \(ulimit -Hf\).*File too large'
	assert_eq "$(alice 'ls -A')" ready
	alice "mosixctl migrate -q $job n1"
}
step "a checkpoint obeys the job's limit on the size of files" file_size

# Together they exceed what a link can queue. They begin at once, or a busy machine would be slower than the link.
many_starts() {
	program alice many.py <<-'PY'
		import subprocess
		command = ["sh", "-c", 'read _; exec mosix-run -n n2 true "$@"', "sh"] + ["m" * 100000] * 15
		starts = [subprocess.Popen(command, stdin=subprocess.PIPE) for _ in range(60)]
		for p in starts: p.stdin.close()
		print(sum(p.wait() == 0 for p in starts))
	PY
	lab net n2 rate 10mbit
	alice 'python3 many.py' >"$test_tmp/started" 2>"$test_tmp/errors" &
	wait_for 20 alice '[ $(mosixctl ps | grep -c starting) -ge 45 ]'
	lab net n2 rate 40mbit
}

large_starts() {
	local resets
	resets=$(log_count n1 "Link to n2")
	many_starts
	bob 'mosix-run -n n2 true'
	alice 'mosixctl ps' | grep starting >/dev/null
	lab net n2 heal
	wait $!
	assert_eq "$(cat "$test_tmp/started" "$test_tmp/errors")" 60
	assert_eq "$(log_count n1 "Link to n2")" "$resets" "messages about the link"
}
step "large starts on a slow link; bob's start overtakes them, and the link holds" large_starts

link_breaks() {
	local resets port
	resets=$(log_count n1 "Link to n2")
	port=$(lab sh n1 ss -Htnp dst 10.77.0.2 | awk '/"mosixd"/ { sub(/.*:/, "", $4); print $4 }')
	many_starts
	lab sh n1 ss -Kt dst 10.77.0.2 sport = ":$port" >/dev/null
	lab net n2 heal
	wait_for 10 log_has n1 "Link to n2" "$resets"
	wait $!
	assert_eq "$(cat "$test_tmp/started" "$test_tmp/errors")" 60
}
step "... and if it breaks, they take the next one" link_breaks
