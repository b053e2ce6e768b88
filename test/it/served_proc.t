#!/bin/bash
# Checks that a job sees the processes of its home in /proc, and that its own files there still work.
# everyday: ps and pgrep in jobs; other jobs; own files; moves; a killed guest; no mosixd; hidepid
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
. "${0%/*}/family.sh"
lab_need 2
unbalanced

soon='soon() { for _ in {1..500}; do eval "$1" && return; sleep 0.02; done; echo "never: $1"; return 1; }'
gives() { assert_eq "$({ echo "$soon"; cat; } | family | xargs -d '\n')" "$1"; }

# alike SCRIPT: it prints the same at home, away and without MOSIX. Its argument is the PID of a sleeping process.
alike() {
	local script=${1//$'\t'/}
	gives '' <<-SH
		program look <<'EOF'
		$script
		EOF
		sleep 996 & soon "grep -q 996 /proc/\$!/cmdline"
		look \$! >plain 2>&1; grep Error plain || true
		for node in home n2; do mosix-run -n \$node look \$! 2>&1 | diff plain -; done
	SH
}
try "ps, pgrep, pidof and top find a process of home" alike '
	ps -o pid,ppid,pgid,user,vsz,comm,args -p $1; pgrep -fx "sleep 996"; pidof sleep | grep -ow $1
	ps -L -o lwp= -p $1; top -bn1 | awk "\$1 == $1 { print \$NF }"'
try "its files in /proc are the same, and those of no process are missing" alike '
	cd /proc/$1; cat comm limits task/$1/comm; readlink exe cwd; ls task; stat -c "%U %F" . stat
	for pid in 0$1 4194000; do [ -d /proc/$pid ] || cat /proc/$pid/{stat,environ} || ls /proc/$pid || echo none; done'
try "the job's own files and the node's are as usual" alike '
	python3 -c "import os; print(os.readlink(\"/proc/self\") == str(os.getpid()), os.readlink(\"/proc/self/exe\"))
	print(os.readlink(\"/proc/thread-self\") == \"%d/task/%d\" % (os.getpid(), os.getpid()))"
	cat /proc/$$/comm /proc/sys/kernel/ostype <(echo pipe); stat -c %U /proc/$$; ls -a /proc | grep -v "^[0-9]" | sort
	true & wait; ls -d /proc/$! 2>/dev/null; pgrep -cx look; pgrep -cP $$
	sleep 0.3 & [ -d /proc/$! ]; wait; ls -d /proc/$! 2>/dev/null; pgrep -fx "sleep 0.3"
	sysctl kernel.ostype; find /proc/sys -name ostype
	unshare -Urpf --mount-proc ps -o pid= -e'

try "a sandbox in the job gets no more of it" alike '
	for file in io smaps_rollup; do for way in "" "unshare -U"; do $way cat /proc/$1/$file &>/dev/null; echo $?; done; done
	unshare -U readlink /proc/$1/exe; echo $?'

try "pidfd_open() does not take a process of home for dead" alike '
	python3 -c "import errno, os
	os.pidfd_open(os.getpid()); os.pidfd_open(os.getppid())
	try: os.pidfd_open($1)
	except OSError as e: assert e.errno == errno.ENOSYS; os.kill($1, 0)
	try: os.pidfd_open(4194000)
	except ProcessLookupError: print(\"none\")"'

links_change() {
	gives 'a b' <<-'SH'
		mkdir a b; (cd a; await ../go; cd ../b; : >../went; await ../end) & soon "[ /proc/$!/cwd -ef a ]"
		mosix-run -n n2 sh -c "basename \$(readlink /proc/$!/cwd); : >go; await went; basename \$(readlink /proc/$!/cwd)"; : >end
	SH
}
try "nothing of home is cached" links_change

other_jobs() {
	gives '3 3 1' <<-'SH'
		program nightly <<<'pgrep -cx nightly >"$1"; [ "$2" ] || await end'
		mosix-run -n home nightly a & mosix-run -n n2 sh -c 'nightly b; exit' &
		soon '[ -s a -a -s b ] && pgrep -fx ".*bash.*/nightly b" >/dev/null'
		mosix-run -n home nightly c once; mosix-run -n n2 nightly d once; cat c d; : >end; wait
		program guarded <<<'pgrep -cf "guarded 99[5]"; exit'
		{ mosix-run -n n2 guarded $((990 + 5)); echo; } >shared; head -1 shared
	SH
}
try "each process of a job counts once, wherever it runs" other_jobs

moves() {
	gives 'same same' <<-'SH'
		program holder /usr/bin/python3 <<<'import os, subprocess, sys
		files = [open(name) for name in ("/proc/self/comm", "/proc/%d/comm" % os.getpid(), "/proc/sys/kernel/ostype")]
		first = [f.read() for f in files]; os.open("/proc/self", os.O_RDONLY); open("ready", "w")
		while not os.path.exists("end"): subprocess.run(["ps", "-p", sys.argv[1]], check=True, stdout=subprocess.DEVNULL); subprocess.run(["sleep", "0.05"])
		print("same" if first == [f.seek(0) or f.read() for f in files] else "changed")'
		mosix-run -n home holder $$ & await ready
		for node in n2 n1 n2; do mosixctl migrate -q $! $node; done
		mosixctl checkpoint -q $! saved; : >end; wait $!
		mosix-run --restore saved
	SH
}
try "a job with files of /proc, which runs ps all the time, moves and is restored" moves

# The worker's own figures are the measure. It has computed before its move, and has started a process with memory.
accounts() {
	gives 'True True True True True True python3' <<-SH
		program worker /usr/bin/python3 <<<'import os, subprocess, sys, time
		data = b"x" * (60 << 20)
		while time.process_time() < 0.3: pass
		if sys.argv[1:]: subprocess.run([sys.executable, sys.argv[0]])
		else: open("ready", "w").write(str(os.getpid())); subprocess.run(["await", "end"])'
		program monitor /usr/bin/python3 <<<'import json, os, subprocess, sys
		def read(pid, name): return open(f"/proc/{pid}/{name}").read()
		def stat(pid): return [0, 0, 0] + read(pid, "stat").rpartition(")")[2].split()
		def kib(pid, name, key): return int(read(pid, name).split(key)[1].split()[0])
		worker = subprocess.Popen(sys.argv[1:]); pid = worker.pid; start = stat(pid)[22]
		subprocess.run(["sh", "-c", "await ready; until [ -s ready ]; do sleep 0.02; done; await /proc/\$(cat ready)"])
		subprocess.run(["await", "moved"]); inner = open("ready").read()
		print(all(int(stat(p)[14]) + int(stat(p)[15]) >= 28 for p in (pid, inner)), stat(inner)[4] == str(pid),
		    min(kib(p, *k) for p in (pid, inner) for k in (("status", "VmRSS:"), ("smaps_rollup", "Pss:"))) > 60 << 10,
		    int(read(pid, "statm").split()[1]) > 60 << 8, stat(pid)[22] == start and stat(pid)[4] == str(os.getpid()),
		    "fd" in os.listdir(f"/proc/{pid}") and "0" in os.listdir(f"/proc/{pid}/fd"), os.readlink(f"/proc/{pid}/exe").split("/")[-1][:7])
		open("end", "w"); worker.wait()'
		mosix-run --spread --send worker --on n2 monitor worker outer & await ready
		mosixctl migrate -q "\$(mosixctl ps --tree -o job,node,command | awk '\$2 == "n2" && /worker outer/ { print \$1 }')" n1
		: >moved; wait \$!
	SH
}
try "a job sees the true CPU time and memory of a process that has left it, and of its child" accounts

stays() {
	gives 'leave it has /proc open' <<-'SH'
		mosix-run -n home sh -c "cd /proc; : >$PWD/a; await $PWD/go; cd $PWD; exec 3</proc; : >b; await end" & await a
		mosixctl migrate -q $! n2 2>&1 | grep -o 'leave it' | uniq; : >go; await b
		mosixctl migrate -q $! n2 2>&1 | grep -o 'has /proc open'; : >end; wait $!
	SH
}
try "it stays while it is in /proc, or has that open" stays

as_alice() { lab sh -u alice n1 "$@"; }
on_exit 'lab sh n1 systemctl start mosixd; lab sh n1 mount -o remount,hidepid=0 /proc; lab sh n1 rm -f /tmp/turn /tmp/seen'
has_seen() { [ "$(lab sh n1 cat /tmp/seen | xargs)" = "$1" ]; }
failures() {
	local job
	job=$(as_alice mosix-run -d -n home -o /tmp/seen sh -c 'turn() { until [ "$(cat /tmp/turn 2>/dev/null)" = $1 ]; do sleep 0.02; done; }
		echo ready; turn 1; pgrep -cx mosixd
		turn 2; cat /proc/self/comm; timeout 0.1 pgrep -cx mosixd; echo $?; pgrep -cx mosixd')
	wait_for 5 has_seen ready
	kill_listed n1 pgrep -x mosix-guest
	lab sh n1 sh -c 'echo 1 >/tmp/turn'
	wait_for 5 has_seen 'ready 1'
	lab sh n1 sh -c 'systemctl stop mosixd; echo 2 >/tmp/turn'
	wait_for 5 has_seen 'ready 1 cat 124'
	lab sh n1 systemctl start mosixd
	as_alice mosixctl wait "$job"
	has_seen 'ready 1 cat 124 1'
}
try "it outlasts a killed guest; without mosixd a look at home waits, and can be killed" failures

guards() {
	lab sh n1 mount -o remount,hidepid=2 /proc
	gives '0 none' <<<'mosix-run -n n2 sh -c "pgrep -cx mosixd; [ -d /proc/'"$(lab sh n1 pgrep -x mosixd)"' ] || echo none"'
	lab sh n1 mount -o remount,hidepid=0 /proc
	assert_eq "$(lab sh n1 mosix-run -n home sh -c 'pgrep -cx mosixd; setpriv --reuid alice pgrep -cx mosixd; true' | xargs)" '1 0'
}
try "a job sees no process that its user cannot; one of root's that has become a user sees none" guards
