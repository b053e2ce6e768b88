#!/bin/bash
# Checks that a job's output reaches its pipe or terminal before its later unlock or change to a file reaches anybody.
# everyday: each way to unlock; markers; the job's own log; appends; jobs at home, which have the pipe itself; a reader that is slow, or waits for the lock
# campaign: moves between the turns
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
. "${0%/*}/family.sh"
lab_need 3
unbalanced

# gives WANTED: runs the script on standard input with "family". There "turns HOW COUNT" prints COUNT lines in several
# writes each, and takes their numbers from a file that the lock protects. "judge" counts those that are whole and in order.
gives() {
	assert_eq "$(cat <(cat <<-'SH'
		program turns /usr/bin/python3 <<'END'
		import fcntl, os, struct, subprocess, sys
		kind, end = sys.argv[1].split("-")
		def turn():
		    fd = os.open("lock", os.O_RDWR)
		    lock = {"flock": fcntl.flock, "posix": fcntl.lockf, "ofd": lambda fd, how: fcntl.fcntl(fd, fcntl.F_OFD_SETLKW,
		            struct.pack("hhqqi", fcntl.F_WRLCK if how == fcntl.LOCK_EX else fcntl.F_UNLCK, 0, 0, 0, 0))}[kind]
		    lock(fd, fcntl.LOCK_EX)
		    with open("count", "ab") as count:
		        number = count.tell()
		        count.write(b"x")
		    for part in b"%d " % number, b"x" * 20000, b"\n":
		        while part:  # a move can cut a blocked write short
		            part = part[os.write(1, part):]
		    if end == "call":
		        lock(fd, fcntl.LOCK_UN)
		    if end == "exit":
		        os._exit(0)
		    os.close(fd)
		for _ in range(int(sys.argv[2])):
		    if end != "exit" or not os.fork():
		        turn()
		    else:
		        os.wait()
		END
		program judge /usr/bin/python3 <<'END'
		import sys, time
		good = 0
		for number, line in enumerate(sys.stdin):
		    good += line.rstrip() == "%d %s" % (number, "x" * 20000)
		    time.sleep(0.04 if number < 30 else 0.01)
		print(good)
		END
		: >lock
	SH
	) - | family)" "$1"
}

in_turns() { gives 24 <<<"{ mosix-run -n n2 turns $1 12 & mosix-run -n n3 turns $1 12; wait; } | judge"; }
for how in flock-call flock-close flock-exit posix-call posix-close posix-exit ofd-call ofd-close; do
	try "jobs on two nodes take turns at a slow pipe: $how" in_turns "$how"
done

# The script has "lines COUNT", which takes turns with flock(1).
with_lines() {
	gives "$1" < <(cat <<-'SH'
		program line <<<'n=$(wc -c <count); printf x >>count; printf "%d " "$n"; head -c 20000 /dev/zero | tr "\0" x; echo'
		program lines <<<'for ((i = 0; i < $1; i++)); do flock lock line; done'
		: >count
	SH
	cat)
}

with_home() { with_lines 30 <<<'{ mosix-run -n n2 lines 10 & mosix-run -n n3 lines 10 & lines 10; wait; } | judge'; }
try "so do flock(1) in jobs and flock(1) in a program that is no job" with_home

at_home() {
	with_lines 46 <<-'SH'
		export ten='turns flock-close 10'
		{ mosix-run -h $ten & mosix-run -n n1 sh -c '$ten >&2' 2>&1 & mosix-run -n n1 sh -c '$ten >&7' 7>&1 >/dev/null &
			mosix-run --spread $ten & mosix-run -n n2 lines 6; wait; } | judge
	SH
}
try "so do jobs at home, also on standard error and a further descriptor" at_home

comes_home() {
	with_lines 30 <<-'SH'
		{ mosix-run -n n1 sh -c ': >started; await left; lines 4; flock -o lock sh -c "line; line; : >written; await back"; lines 12' &
			await started; mosixctl migrate -q $! n2; : >left
			await written; mosixctl migrate -q $! n1; : >back
			lines 12; wait; } | judge
	SH
}
try "and a job that has left and come home" comes_home

stays_behind() {
	needs_fail_points
	trap 'lab sh n2 rm -f /run/mosix-fail/source.output-ms' EXIT
	shorten source/output-ms 100 n2
	gives $'1\nsame' <<-'SH'
		{ mosix-run -n n2 sh -c 'flock lock true; seq 30000; : >written; await back; seq 30001 40000; : >over' 2>said &
			await written; mosixctl migrate -q $! n1; : >back; wait; } | { await over; cat >got; }
		grep -c -m1 'its lines may mix' said
		seq 40000 | cmp - got && echo same
	SH
}
try "if it comes home while nobody reads, its output keeps its order, and the user is told" stays_behind

# WAY: the nodes that the job visits first
closes() {
	gives $'its own\n1048576\none\ntwo\nend' <<-SH
		program job <<'END'
		python3 -c 'import fcntl; fcntl.fcntl(1, fcntl.F_SETPIPE_SZ, 1 << 20)'
		: >started; until [ -e moved ]; do : >/dev/null; done
		[ "\$(readlink /proc/\$\$/fd/1)" != "\$(cat name)" ] || echo its own
		python3 -c 'import fcntl; print(fcntl.fcntl(1, fcntl.F_GETPIPE_SZ))'
		echo one; exec 3>/dev/stdout 4</dev/stdout >&-; await seen; echo two >&3; exec 3>&-; await over
		END
		{ mosix-run -n n1 job & echo \$! >pid; exec >&-; wait; } | { readlink /proc/self/fd/0 >name; await started
			for node in $1; do mosixctl migrate -q "\$(cat pid)" \$node; done
			: >moved; for i in 1 2 3; do read -r line; echo "\$line"; done; : >seen; cat; echo end; : >over; }
	SH
}
try "the reader sees the end when a job at home has closed its last write end of the pipe" closes ''
try "... also after moves, which keep the size of the pipe" closes 'n2 n1'

resumes() {
	gives 40 <<-'SH'
		export ten='turns flock-close 10'
		{ mosix-run -n n1 sh -c ': >written; await go; $ten; : >done' &
			await written; job=$(mosixctl ps -o job | tail -n 1)
			mosixctl checkpoint -q $job saved; mosixctl park $job >/dev/null; mosixctl migrate -q $job n1
			: >go; await done; $ten; wait; rm done
			mosix-run -n n1 --restore saved --overwrite & await done; $ten; wait; } 2>/dev/null | judge
	SH
}
try "a job also takes turns at home after parking and after a restore" resumes

children() {
	gives $'20\nhome' <<-'SH'
		program far <<<'flock . true; where >place; turns flock-close 10; : >done'
		mosix-run --spread --on n2 --send far bash -c '{ far & await done; turns flock-close 10; wait; } | judge' 2>said
		cat place
	SH
}
try "so do the children of a family that have come home" children

one_pipe_twice() {
	gives $'1\n2\n3\n4' <<-'SH'
		{ mosix-run -n n1 sh -c 'echo 1; exec 4</dev/stdout; : >written; await left; echo 2 >&2; echo 3; await back; echo 4 >&2' 2>/dev/stdout &
			await written; mosixctl migrate -q $! n2; : >left; mosixctl migrate -q $! n1; : >back; wait; } | { await back; cat; }
	SH
}
try "a job moves with several open files of its pipe, and the unread output stays as it is" one_pipe_twice

locks_output() {
	with_lines 18 <<-'SH'
		program own <<<'for i in {1..6}; do flock /dev/stdout line; done'
		{ mosix-run -n n2 own & mosix-run -n n1 own & own; wait; } 2>said | judge
	SH
}
try "a job comes home to lock its output pipe" locks_output

on_terminal() {
	gives 40 <<<"script -qec 'stty -opost; mosix-run -n n2 turns flock-close 20 </dev/null & mosix-run -n n3 turns flock-call 20 </dev/null; wait' /dev/null | judge"
}
try "the same at a terminal" on_terminal

reader_locks() {
	gives $'100000\n0' <<-'SH'
		mosix-run -n n2 flock lock sh -c 'head -c 30000 /dev/zero; : >written' 2>said | { await written; flock lock true; cat >got; }
		head -c 70000 /dev/zero | cat - got | wc -c
		wc -c <said
	SH
}
try "a reader may wait for the lock while the pipe has room" reader_locks

reader_blocks() {
	needs_fail_points
	trap 'lab sh n2 rm -f /run/mosix-fail/guest.unlock-seconds' EXIT
	shorten guest/unlock-seconds 2 n2
	gives $'200000\n1' <<-'SH'
		mosix-run -n n2 bash -c 'head -c 200000 /dev/zero & flock lock sh -c "until [ -e written ]; do sleep 0.1; done; : >locked" &
			wait %1; : >written; wait; flock lock true' 2>said | { await locked; flock lock true; wc -c; }
		grep -c 'its lines may mix' said
	SH
}
try "if it waits for the lock while another process has filled the pipe, the lock goes, and the user is told" reader_blocks

held_up() {
	gives $'it gives up a lock\nfree' <<-'SH'
		mosix-run -n n2 flock -o lock sh -c 'head -c 200000 /dev/zero; echo $PPID >pid; : >written' | timeout 60 await over &
		await written
		mosixctl migrate "$(cat pid)" n3 2>&1 | grep -o 'it gives up a lock'
		kill -KILL "$(cat pid)"
		flock lock echo free
		: >over; wait 2>/dev/null
	SH
}
try "while an unlock waits, a move is refused, and the job can be killed" held_up

# On a loaded machine, output may take longer than a change waits.
patient() {
	needs_fail_points
	trap 'lab sh n2 rm -f /run/mosix-fail/guest.change-ms' EXIT
	shorten guest/change-ms 12000 n2
}

markers() {
	patient
	gives '0 late' <<-'SH'
		program job /usr/bin/python3 <<'END'
		import os, socket, sys
		out = socket.socket(socket.AF_UNIX)
		fd = out.connect("socket") or out.fileno() if sys.argv[1] == "socket" else 1
		log = os.open("log", os.O_WRONLY | os.O_APPEND)
		for n in range(40):
		    os.write(fd, b"x")
		    [lambda: os.mkdir("m%d" % n), lambda: open("m%d" % n, "w").close(), lambda: os.symlink(".", "m%d" % n),
		     lambda: os.write(log, b"x")][n % 4]()
		    while not os.path.exists("seen%d" % n):
		        pass
		END
		program watch /usr/bin/python3 <<'END'
		import os, select, socket, subprocess
		late = 0
		for kind in "pipe", "terminal", "socket":
		    os.mkdir(kind + "s"), os.chdir(kind + "s"), open("log", "w").close()
		    server = socket.socket(socket.AF_UNIX)
		    server.bind("socket"), server.listen()
		    ours, its = os.openpty() if kind == "terminal" else os.pipe()
		    job = subprocess.Popen(["mosix-run", "-n", "n2", "job", kind], stdin=subprocess.DEVNULL, stdout=its)
		    ours = server.accept()[0].detach() if kind == "socket" else ours
		    for n in range(40):
		        while not (os.path.getsize("log") > n // 4 if n % 4 == 3 else os.path.lexists("m%d" % n)):
		            os.sched_yield()
		        late += not select.select([ours], [], [], 0)[0]
		        os.read(ours, 1), open("seen%d" % n, "w").close()
		    job.wait(), os.chdir("..")
		print(late, "late")
		END
		watch
	SH
}
try "a job's output to a pipe, terminal or connection arrives before its next change to a file" markers

own_log() {
	patient
	gives $'n1 0 0 0\nn2 0 0 0' <<-'SH'
		program job /usr/bin/python3 <<'END'
		import os, sys
		short, reader = 0, os.open("log", os.O_RDONLY)
		for n in range(1, 61):
		    os.write(2, b"x" * 30000)
		    short += n * 30000 != [lambda: os.stat("log").st_size, lambda: len(open("log").read()),
		                           lambda: len(os.pread(reader, 1 << 21, 0))][n % 3]()
		sys.exit(short)
		END
		for node in n1 n2; do
			mosix-run -n $node job >log 2>&1; both=$?
			mosix-run -n $node job 2>log; errors=$?
			{ mosix-run -n $node job & wait $!; } >log 2>&1; shared=$?
			echo $node $both $errors $shared
		done
	SH
}
try "a job finds all its output in its log, at home and away" own_log

early_writes() { lab sh n2 mosixctl mfs --json | awk '/early_writes/ { sum += $2 } END { print sum + 0 }'; }
early_writes_exceed() { [ "$(early_writes)" -gt "$1" ]; }
early_output() {
	needs_fail_points
	trap 'lab sh n2 rm -f /run/mosix-fail/mfs.burst-ms' EXIT
	test_number mfs/burst-ms 60000 n2
	local before
	before=$(early_writes)
	gives same <<-'SH'
		sh -c 'echo 0; mosix-run -n n2 sh -c "for i in \$(seq 500); do echo \$i; done"; echo 501' >log
		seq 0 501 | cmp - log && echo same
	SH
	wait_for 20 early_writes_exceed $((before + 100))
}
try "a job need not wait for each line of an output file that its caller keeps open" early_output

# The lock is on another file system than the log, so its server does not order the two.
appends_in_turns() {
	gives '0 late' <<-'SH'
		program append /usr/bin/python3 <<'END'
		import fcntl, os, sys, time
		lock, lines, turns = os.open(sys.argv[1], os.O_RDWR), int(sys.argv[2]), int(sys.argv[3])
		while not os.path.exists("end") and (turns := turns - 1):
		    fcntl.flock(lock, fcntl.LOCK_EX)
		    turn = os.fstat(lock).st_size
		    os.ftruncate(lock, turn + 1)
		    for _ in range(lines):
		        os.write(1, b"%d\n" % turn)
		    fcntl.flock(lock, fcntl.LOCK_UN), time.sleep(0.0005)
		END
		lock=$(mktemp -p /tmp)
		{ append "$lock" 1 0 & mosix-run -n n2 append "$lock" 20 250; : >end; wait; } >>log
		rm "$lock"
		awk '{ late += $1 < last; last = $1 } END { print late, "late" }' log
	SH
}
try "a job and a program at home that take turns append their lines in that order" appends_in_turns

full_pipe() {
	gives 1000000 <<-'SH'
		mosix-run -n n2 bash -c 'head -c 200000 /dev/zero; head -c 800000 /dev/zero & for i in {1..400}; do : >file; done; : >written; wait' |
			{ await written; wc -c; }
	SH
}
try "a full pipe does not keep a job from changing files" full_pipe

campaign || exit 0

moved() {
	gives $'600\nmoved' <<-SH
		{ mosix-run -n n2 turns $1 300 & echo \$! >pid; turns $1 300; wait; : >over; } | judge &
		await pid
		until [ -e over ]; do for node in n3 n1 n2; do ! mosixctl migrate -q "\$(cat pid)" \$node 2>/dev/null || echo >>moves; done; done
		wait
		[ "\$(wc -l <moves)" -ge 3 ] && echo moved
	SH
}
for how in flock-close posix-call; do
	try "the order holds through moves: $how" moved "$how"
done
