#!/bin/bash
# alice uses up one shared resource after the other. Meanwhile a job of bob starts on n2, works on files, moves and ends.
# wide: one user's blocked opens, lock waiters, open files and large starts leave another user's job unharmed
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
	local job
	program bob job.sh <<-'SH'
		set -e
		for i in $(seq 20); do mkdir d$i; echo $i >d$i/f; done
		flock lock true; : >locked
		until [ -e moved ]; do sleep 0.02; done
		cat d*/f | sort -n | xargs
	SH
	bob 'flock lock sh -c ": >held; until [ -e free ] || [ ! -e held ]; do sleep 0.02; done"' >/dev/null &
	wait_for 10 bob 'test -e held'
	job=$(bob 'mosix-run -d -n n2 -o out bash job.sh')
	wait_for 10 bob 'grep -- "-> .*:$(stat -c %i lock) " /proc/locks'
	bob ': >free'
	wait_for 10 bob 'test -e locked'
	assert_eq "$(bob "mosixctl migrate -q $job n1; : >moved; mosixctl wait $job; cat out")" "$(seq 20 | xargs)"
}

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

# Together they exceed what a link can queue.
many_starts() {
	program alice many.py <<-'PY'
		import subprocess
		command = ["mosix-run", "-n", "n2", "true"] + ["m" * 100000] * 15
		print(sum(p.wait() == 0 for p in [subprocess.Popen(command) for _ in range(60)]))
	PY
	lab net n2 rate 40mbit
	alice 'python3 many.py' >"$test_tmp/started" 2>"$test_tmp/errors" &
	wait_for 20 alice '[ $(mosixctl ps | grep -c starting) -ge 45 ]'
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
