#!/bin/bash
# Checks the output files that a job shares with others (job/guest/lent_files.h, relayed_files.h).
# wide: redirections; moves, parking and checkpoints; seeks, flags and locks; /dev/stdout; epoll; a full disk
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
. "${0%/*}/family.sh"
lab_need 3
unbalanced

# gives WANTED: runs the script on standard input with "family". There "job" runs the Python code of its argument. That
# can call kind(FD), and stop(NAME), which waits until the script has done "at NAME COMMAND...".
gives() {
	assert_eq "$(cat <(cat <<-'SH'
		program job /usr/bin/python3 <<'END'
		import fcntl, os, select, stat, sys, time
		def kind(fd=1):
		    return "file" if stat.S_ISREG(os.fstat(fd).st_mode) else "pipe"
		def say(*words, fd=1):
		    os.write(fd, (" ".join(map(str, words)) + "\n").encode())
		def stop(name):
		    open(name, "w").close()
		    while not os.path.exists(name + ".done"):
		        time.sleep(0.02)
		exec(sys.argv[1])
		END
		at() { await "$1"; "${@:2}"; : >"$1.done"; }
		move() { mosixctl migrate -q $! "$1"; }
		refusal() { mosixctl migrate $! n2 2>&1 | grep -o "$1"; }
	SH
	) - | family)" "$1"
}

redirections() {
	gives $'file\nfile\nfile\nfile\npipe\npipe' <<-'SH'
		mosix-run -n n1 job 'say(kind())' >log 2>&1
		mosix-run -n n1 job 'say(kind(2), fd=2)' 2>>log
		{ mosix-run -n n1 job 'say(kind(), fd=3); say(kind(3), fd=3)' 3>&1 & wait $!; } >shared
		mosix-run -n n1 --pipe-output job 'say(kind())' >>log 2>&1
		mosix-run -n n1 --checkpoint-every 1h job 'say(kind())' >>log 2>&1
		head -2 log; cat shared; tail -2 log
	SH
}
try "a job at home has its output files, unless its user wants a pipe" redirections

# The script writes at the same offset during each stop.
round_trip() {
	gives $'1 file\nscript\n2 file\nscript\n3 file\nscript\n4 file\nscript\n5 file\nscript' <<-SH
		park() { mosixctl park \$! >/dev/null; move n1; }
		step() { echo script; "\$@"; }
		exec 3${1}log 4<log
		${2:-}
		{
			mosix-run -n n1 --close-fds job 'for n in range(1, 5):
		    say(n, kind(), fd=1 + n % 2); os.fsync(1); stop(str(n))
		say(5, kind())' 2>&1 &
			at 1 step move n2; at 2 step move n1; at 3 step park; at 4 step mosixctl checkpoint -q \$! saved
			wait \$!; echo script
		} >&3
		grep -v ^mosix-run: <&4
	SH
}
try "the job shares the offset through moves, parking and a checkpoint" round_trip '>'
try "so it does in a deleted file that is open for reading too" round_trip '<>' 'rm log'

flags() {
	gives $'first\nTrue\n300000\nother\nTrue' <<-'SH'
		echo first >log
		mosix-run -n n1 job 'appends = lambda: bool(fcntl.fcntl(1, fcntl.F_GETFL) & os.O_APPEND)
		say(appends()); os.set_blocking(1, False); stop("1")
		say(os.write(1, bytes(300000))); stop("2"); stop("3"); say(appends())' >>log 2>&1 &
		at 1 move n2; at 2 move n1; at 3 eval 'echo other >>log'
		wait $!; tr -d '\0' <log
	SH
}
try "the file keeps its flags" flags

direct() {
	gives '12288' <<-'SH'
		mosix-run -n n1 job 'import mmap
		block = mmap.mmap(-1, 4096); fcntl.fcntl(1, fcntl.F_SETFL, os.O_DIRECT)
		os.write(1, block); stop("1"); os.write(1, block); os.write(1, block)' >log 2>&1 &
		at 1 move n2; wait $!; wc -c <log
	SH
}
try "a job that has set O_DIRECT, as dd does, goes on writing after a move" direct

seeks() {
	gives $'ABcdef\n7 away' <<-'SH'
		mosix-run -n n1 job 'os.write(1, b"abc"); copy = os.dup(1); stop("1"); stop("2")
		os.write(1, b"def\nrest"); os.ftruncate(1, 7); os.lseek(copy, 0, os.SEEK_SET)
		os.write(1, b"AB"); os.lseek(1, 0, os.SEEK_END)
		say(sys.stdout.tell(), os.popen("where").read().strip())' >log 2>&1 &
		at 1 move n2; at 2 move n3; wait $!; cat log
	SH
}
try "a job that has left can still seek and truncate" seeks

comes_home() {
	gives $'file\nfile' <<-SH
		echo -n >empty
		mosix-run -n n1 job 'say(kind()); stop("1"); $1; say(kind())' >log 2>&1 &
		at 1 move n2; wait \$!; grep -v ^mosix-run: log
	SH
}
try "it comes home to write at an offset" comes_home 'os.pwrite(1, b"f", 0)'
try "and to lock its output" comes_home 'fcntl.lockf(2, fcntl.LOCK_EX)'

locks() {
	gives $'holds a lock on its output file\nlocked\nfree' <<-'SH'
		is_free() { flock -n log echo free || echo locked; }
		mosix-run -n n1 job 'fcntl.lockf(1, fcntl.LOCK_EX); stop("1"); fcntl.lockf(1, fcntl.LOCK_UN)
		fcntl.flock(1, fcntl.LOCK_EX); stop("2"); stop("3"); fcntl.flock(1, fcntl.LOCK_UN); stop("4")' >log 2>&1 &
		at 1 refusal 'holds a lock on its output file'; at 2 move n2; at 3 is_free; at 4 is_free; wait $!
	SH
}
try "a job leaves only with a lock that stays on the file" locks

further_opens() {
	gives $'one\ntwo\nthree\nfour\nfive\nsix\nseven' <<-'SH'
		mosix-run -n n1 job 'own = os.open("/dev/stderr", os.O_WRONLY); named = os.open("log", os.O_WRONLY | os.O_APPEND)
		say("one", fd=own); stop("1"); say("two", fd=own); say("three"); stop("2")
		say("four", fd=own); say("five"); stop("3"); say("six"); say("seven", fd=named)
		assert kind(named) == "file"' >log 2>&1 &
		at 1 move n2; at 2 move n1; at 3 move n2; wait $!; cat log
	SH
}
try "a job moves with its log open by its name and as /dev/stderr" further_opens

own_offset() {
	gives $'would write over a part of it\nAbc' <<-'SH'
		mosix-run -n n1 job 'own = os.open("/dev/stdout", os.O_WRONLY); say("abc"); stop("1"); os.write(own, b"A")' >log 2>&1 &
		at 1 refusal 'would write over a part of it'; wait $!; cat log
	SH
}
try "but not while an offset of its own is inside the file" own_offset

two_offsets() {
	gives 'AAAbb' <<-'SH'
		{ mosix-run -n n1 job 'os.write(2, b"bbbb"); stop("1"); os.write(2, b"b"); os.fsync(2); os.write(1, b"AAA")' &
			at 1 move n2; wait $!; } >log 2>log
		cat log
	SH
}
try "two streams to one file keep their offsets" two_offsets

busy_shell() {
	gives 'in order' <<-'SH'
		mosix-run -n n1 bash -c ': >1; until [ -e 1.done ]; do echo $((++n)); echo >/dev/null; echo >other; done; echo $n >count' >log 2>&1 &
		trips() { for node in n2 n1 n2 n1 n2 n1; do move $node; done; }
		at 1 trips; wait $!; seq "$(cat count)" | cmp - log && echo in order
	SH
}
try "a shell that keeps writing and redirecting moves to and fro" busy_shell

watched() {
	gives 'file 1' <<-'SH'
		mosix-run -n n2 job 'e = select.epoll(); e.register(1, select.EPOLLOUT); stop("1"); say(kind(), len(e.poll()))' >log 2>&1 &
		at 1 move n1; wait $!; cat log
	SH
}
try "a job that watches its output with epoll comes home with it" watched

restores() {
	gives $'before\nafter' <<-'SH'
		mosix-run -n n1 job 'say("before"); stop("1"); say("after")' >log 2>&1 &
		at 1 mosixctl checkpoint -q $! saved; wait $!
		mosix-run -n n1 --restore saved >>log 2>&1; grep -v ^mosix-run: log
	SH
}
try "a restore cuts from the log what the job has written since" restores

attributes() {
	gives $'same\nsame' <<-'SH'
		mosix-run -n n2 job 'same = lambda: say("same" if os.fstat(1) == os.stat("log") == os.stat("/dev/stderr") else "other")
		same(); stop("1"); same()' >log 2>&1 &
		at 1 move n3; wait $!; cat log
	SH
}
try "away from home, the output has the attributes of the real file" attributes

own_input() {
	gives $'a\ncat: all.txt: input file is output file\naway' <<-'SH'
		echo a >a.txt; mosix-run -n n2 sh -c 'cat *.txt; where' >all.txt 2>&1; cat all.txt
	SH
}
try "so cat does not read it, and stays away" own_input

whole_writes() {
	gives '900 0' <<-'SH'
		for node in n1 n2 n3; do
			mosix-run -n $node job "for n in range(300): os.write(1 + n % 2, b'${node#n}' * (1 + n * 701) + b'\n')" &
		done >log 2>&1
		wait; awk '{ torn += $0 !~ /^(1+|2+|3+)$/ } END { print NR, torn }' log
	SH
}
try "the writes of several jobs stay whole" whole_writes

in_turns() {
	gives '0 late' <<-'SH'
		mosix-run -n n2 job 'for n in range(1, 300):
		    for _ in range(10): say(n, fd=2)
		    say(n)' 2>log | while read -r n; do [ "$(wc -l <log)" -ge $((10 * n)) ] || echo; done | { echo "$(wc -l) late"; }
	SH
}
try "a pipe does not overtake a burst of lines" in_turns

burst() {
	gives 20000 <<-'SH'
		mosix-run -n n2 job 'for _ in range(50): os.write(1, bytes(400))
		time.sleep(1000)' >log 2>&1 &
		for _ in $(seq 1000); do [ "$(wc -c <log)" -lt 20000 ] || break; sleep 0.02; done; wc -c <log; kill $!
	SH
}
try "a burst arrives although the job does nothing more" burst

through_stdout() {
	gives 'in order' <<-'SH'
		mosix-run -n n2 job 'own = os.open("/dev/stdout", os.O_WRONLY | os.O_TRUNC)
		for n in range(1, 3001): say(n, fd=own); n % 1000 or stop(str(n))' >log 2>&1 &
		at 1000 mosixctl checkpoint -q $! saved; at 2000 move n3; at 3000 move n1; wait $!; seq 3000 | cmp - log && echo in order
	SH
}
try "a job that writes its log as /dev/stdout is saved and moved" through_stdout

reopened() {
	gives $'HEADbody\nsame' <<-'SH'
		mosix-run -n n2 job 'os.dup2(os.open("/dev/stdout", os.O_WRONLY), 1)
		os.write(1, b"....body\n"); os.lseek(1, 0, os.SEEK_SET); os.write(1, b"HEAD")' >log 2>&1; cat log
		echo 'int main(void) {}' >x.c; gcc x.c -o /dev/stdout >plain 2>&1
		mosix-run -n n2 gcc x.c -o /dev/stdout >log 2>&1; cmp plain log && echo same
	SH
}
try "a job can seek and read in /dev/stdout" reopened

stopped() {
	gives $'file\nfile' <<-'SH'
		mosix-run -n n2 job 'say(kind()); stop("1"); say(kind())' >log 2>&1 &
		stopped_trip() { kill -STOP $!; move n3; mosixctl checkpoint -q $! saved; kill -CONT $!; }
		at 1 stopped_trip; wait $!; cat log
	SH
}
try "it is moved and saved while mosix-run is stopped" stopped

detached() {
	gives $'one\nother\ntwo\nHEADbody\nHEADbody\nHEADbody\n....body\nHEAD' <<-SH
		program seek /usr/bin/python3 <<<'import os; os.write(1, b"....body\\n"); os.lseek(1, 0, 0); os.write(1, b"HEAD")'
		detach() { job=\$(mosix-run -d -o log $1 "\$@"); }
		finish() { mosixctl wait -q "\$job"; cat log; }
		detach job 'say("one"); stop("1"); os.lseek(1, sys.stdout.tell(), os.SEEK_SET); say("two")'
		at 1 eval 'echo other >>log'; finish
		detach $2 seek; finish
		detach $2 sh -c 'seek 2>/dev/null'; finish
		detach job 'say("....body"); stop("2"); os.pwrite(1, b"HEAD", 0)'
		at 2 eval 'mosixctl checkpoint -q \$job saved; mosixctl migrate -q \$job n3'; finish
		detach $2 sh -c 'seek >>log'; finish
	SH
}
try "the file of -o appends until the job seeks in it" detached '-n n1' ''
try "so it does away from home" detached '-n n2' ''
try "and for a job that the job starts" detached '' '--spread mosix-run -n n2'
try "and for a child" detached '' '--send seek'

duplicates() {
	gives $'input file is output file\nhead\nB' <<-'SH'
		seq 3 >log; mosix-run -n n2 sh -c 'cat log >&2' 2>>log >/dev/null || grep -o 'input file is output file' log
		mosix-run -n n2 job 'say("head"); os.lseek(1, 0, 0); fcntl.fcntl(1, fcntl.F_SETFL, os.O_APPEND); say("B", fd=2)' >log 2>&1; cat log
	SH
}
try "away, descriptors 1 and 2 can stand for each other, and share their flags" duplicates

child_at_home() {
	gives $'True\nTrue\nTrue\nTrue\nparent' <<-'SH'
		mosix-run --spread --on n2,n3 --send job bash -c 'job "$0"; echo parent' 'for name in "123 ":
		    say(os.path.samestat(os.fstat(1), os.stat("log")))
		    if name != " ": stop(name)' >log 2>&1 &
		move_child() { until mosixctl migrate -q "$(mosixctl ps --tree --json | grep -o '"job": "[^"]*' | tail -n 1 | cut -d'"' -f4)" "$1"; do :; done; }
		at 1 move_child n1; at 2 move_child n3; at 3 move_child n1; wait $!; cat log
	SH
}
try "a child's output is the same file at home and away" child_at_home

full_disk() {
	lab sh n1 sh -c 'mkdir -p /mnt/small && mount -t tmpfs -o size=64k,mode=777 small /mnt/small'
	on_exit 'lab sh n1 umount -l /mnt/small; lab sh n1 rmdir /mnt/small'
	gives $'ENOSPC\nENOSPC' <<-'SH'
		for node in n1 n2; do mosix-run -n $node job 'import errno
		try:
		    for _ in range(17):
		        os.write(2, bytes(4096))
		except OSError as e:
		    say(errno.errorcode[e.errno])' 2>/mnt/small/log; done
	SH
}
try "the job itself learns that the disk is full" full_disk

fills_at_once() {
	lab sh n1 sh -c 'mkdir -p /mnt/sudden && mount -t tmpfs -o size=1G,mode=777 sudden /mnt/sudden'
	on_exit 'lab sh n1 umount -l /mnt/sudden; lab sh n1 rmdir /mnt/sudden'
	lab sh -u alice n1 sh -c 'cd /mnt/sudden; mosix-run -n n2 sh -c "echo first >&2; until [ -e go ]; do sleep 0.02; done
		printf %9000s >&2" 2>log' </dev/null &
	wait_for 20 lab sh n1 test -s /mnt/sudden/log
	lab sh n1 sh -c 'mount -o remount,size=4k /mnt/sudden && : >/mnt/sudden/go'
	assert_status 125 wait $!
}
try "if it fills all at once, mosix-run fails" fills_at_once
