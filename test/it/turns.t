#!/bin/bash
# Checks that a job's output reaches its pipe or terminal before its later unlock reaches anybody.
# everyday: each way to unlock; a reader that is slow, or waits for the lock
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
		        os.write(1, part)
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

with_home() {
	gives 30 <<-'SH'
		program line <<<'n=$(wc -c <count); printf x >>count; printf "%d " "$n"; head -c 20000 /dev/zero | tr "\0" x; echo'
		program lines <<<'for i in {1..10}; do flock lock line; done'
		: >count
		{ mosix-run -n n2 lines & mosix-run -n n3 lines & lines; wait; } | judge
	SH
}
try "so do flock(1) in jobs and flock(1) in a program that is no job" with_home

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

campaign || exit 0

moved() {
	gives $'600\nmoved' <<-SH
		{ mosix-run -n n2 turns $1 300 & echo \$! >pid; turns $1 300; wait; : >over; } | judge &
		await pid
		until [ -e over ]; do for node in n3 n2; do ! mosixctl migrate -q "\$(cat pid)" \$node 2>/dev/null || echo >>moves; done; done
		wait
		[ "\$(wc -l <moves)" -ge 3 ] && echo moved
	SH
}
for how in flock-close posix-call; do
	try "the order holds through moves: $how" moved "$how"
done
