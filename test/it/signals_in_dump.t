#!/bin/bash
# Checks that a move, a checkpoint and parking neither lose nor make up a signal, a stop or an EINTR. The signals go
# straight to the process, so that no guest holds them back.
# wide: stopped jobs with pending signals, what their parents learn, and signals that arrive during a dump or after it
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
. "${0%/*}/family.sh"
lab_need 2
unbalanced
needs_fail_points

prepare() {
	job_dir program
	lab push n1 "$test_dir/../payload/waiter.c" "$job_base/work/program/waiter.c"
	lab push n1 "$test_dir/../payload/asked_parent.py" "$job_base/work/program/asked_parent.py"
	lab sh -u "$job_user" n1 gcc -D_GNU_SOURCE -pthread -o work/program/waiter work/program/waiter.c
}
try_or_end "the program is built" prepare

# process COMMAND [ARGUMENT...]: runs a shell command on the job's node, with the process in $pid
find_process='pid=$(pgrep -nx waiter)'
process() { lab sh "n$(job_field waiter node)" bash -ec "$find_process; $1" bash "${@:2}"; }
send() { process 'for signal; do kill -"$signal" "$pid"; done' "$@"; }
is_stopped() { process '[ "$(cat /proc/"$pid"/task/*/status | grep -c "^State:.T")" = 2 ]'; }
is_waiting() { process 'grep -q "^State:.S" "/proc/$pid/status"; grep -Eq "^(7|219) " "/proc/$pid/syscall"'; }
# has_said WORDS: the job waits again, and has printed these
has_said() { is_waiting && assert_eq "$(lab sh n1 sort "$job_base/work/waiter/out" | xargs)" "$1"; }

# Below a shell, its stops do not stop mosix-run.
start() { # SIGNAL...: those that it catches
	job_dir waiter
	trap 'lab sh n1 sh -c "rm -rf /run/mosix-fail; mosixctl kill -KILL $job || true"; lab sh n2 rm -rf /run/mosix-fail
		wait_for 10 fails job_id waiter' EXIT
	job_start waiter -n n1 -- "sh -c '${launcher:-} ../program/waiter $(kill -l "$@" | xargs); exit \$?'"
	job=$(job_id waiter)
	wait_for 10 is_waiting
}
stop() { # [SIGNAL]
	send "${1:-STOP}"
	wait_for 10 is_stopped
}
continues_with() { # WORDS
	wait_for 10 is_stopped
	assert_eq "$(job_lines waiter)" 0 "lines while it is stopped"
	send CONT
	wait_for 10 has_said "$1"
}

move() { lab sh n1 mosixctl migrate "$job" n2; }
save() { lab sh -u "$job_user" n1 mosixctl checkpoint "$job" work/waiter/saved; }
is_restored() { [[ $(job_field waiter state) =~ ^(running|stopped)$ ]] && process true; }
park() {
	lab sh n1 mosixctl park "$job" && lab sh n1 mosixctl continue "$job" && wait_for 20 is_restored
}
restore() {
	save
	lab sh n1 mosixctl kill -KILL "$job"
	wait_for 10 job_ended waiter
	lab sh -u "$job_user" n1 sh -c 'cd work/waiter; mosix-run --restore saved >>out 2>>err </dev/null' &
	wait_for 20 is_restored
	job=$(job_id waiter)
}

# The second SIGSTOP stays pending.
keeps_pending() { # ACTION
	start USR1 CHLD RTMIN
	stop
	send STOP USR1 CHLD RTMIN RTMIN
	"$1"
	continues_with 'CHLD RT RT USR1 woken'
}
for action in move save restore park; do
	try "a stopped job keeps its pending signals: $action" keeps_pending $action
done

stays_until_continued() { # SIGNAL
	start USR1
	stop "$1"
	send TSTP TERM
	move
	wait_for 10 is_stopped
	assert_eq "$(process 'cut -d " " -f 52 "/proc/$pid/stat"')" "$(kill -l "$1")" "the signal that waitpid() would report"
	send CONT
	wait_for 10 job_ended waiter
	assert_eq "$(lab sh n1 cat "$job_base/work/waiter/rc")" 143
}
for signal in TSTP TTIN; do
	try "a job that SIG$signal has stopped moves, and SIGTERM ends it only when it continues" stays_until_continued $signal
done

find_parent='parent=$(ps -o ppid= "$pid" | xargs)'
parent_is_in() { process "$find_parent"'; grep -q "^$1 " "/proc/$parent/syscall"' "$1"; } # CALL
parent_waits() { parent_is_in 128; }
parent_has_sigchld() { process "$find_parent"'; grep -q "^ShdPnd:.*10000$" "/proc/$parent/status"'; }
start_below_parent() {
	launcher='python3 ../program/asked_parent.py' start CONT
	wait_for 10 parent_waits
}
# parent_finds NEWS [USR2]: see asked_parent.py
parent_finds() {
	local news=$job_base/work/waiter/news
	lab sh n1 rm -f "$news"
	process "$find_parent"'; kill -"$1" "$parent"' "${2:-USR1}"
	wait_for 10 lab sh n1 test -s "$news"
	assert_eq "$(lab sh n1 cat "$news")" "$1"
	wait_for 10 parent_waits
}
# takes nothing|signal|both SIGNAL: the parent takes so much of the news that SIGNAL has caused
takes() {
	wait_for 10 parent_has_sigchld
	case $1 in
	signal) parent_finds SIGCHLD USR2 ;;
	both) parent_finds "SIGCHLD, report of SIG$2" ;;
	esac
}
finds_the_rest() { # as for takes
	case $1 in
	nothing) parent_finds "SIGCHLD, report of SIG$2" ;;
	signal) parent_finds "report of SIG$2" ;;
	both) parent_finds nothing ;;
	esac
}

hears_of_stop() { # ACTION TAKEN SIGNAL
	start_below_parent
	stop "$3"
	takes "$2" "$3"
	"$1"
	finds_the_rest "$2" "$3"
	continues_with 'CONT woken'
	takes both CONT
}
hears_of_continuation() { # ACTION TAKEN
	start_below_parent
	stop
	takes both STOP
	continues_with 'CONT woken'
	takes "$2" CONT
	"$1"
	finds_the_rest "$2" CONT
	wait_for 10 has_said 'CONT woken'
}
for taken in nothing signal both; do
	try "a parent that has taken $taken hears once of a stop: move" hears_of_stop move $taken STOP
	try "a parent that has taken $taken hears once of a continuation: move" hears_of_continuation move $taken
done
try "a parent hears once of a stop by SIGTSTP" hears_of_stop move both TSTP
for action in save restore park; do
	try "a parent hears once of a stop: $action" hears_of_stop $action both STOP
	try "a parent hears once of a continuation: $action" hears_of_continuation $action signal
done

# The parent blocks SIGCHLD, and prints a line for each report.
with_32_bits() {
	job_dir waiter
	trap 'lab sh n1 mosixctl kill -KILL "$job"; wait_for 10 fails job_id waiter' EXIT
	lab push n1 - "$job_base/work/waiter/waiter.c" <<-'C'
		static int call(int nr, long a, long b, long c)
		{
			__asm__ volatile("int $0x80" : "+a"(nr) : "b"(a), "c"(b), "d"(c), "S"(8) : "memory");
			return nr;
		}
		enum { FORK = 2, WRITE = 4, WAITPID = 7, PAUSE = 29, SIGPROCMASK = 175 };
		void _start(void)
		{
			call(SIGPROCMASK, 0, (long)&(long long){1 << 16}, 0);
			if (!call(FORK, 0, 0, 0))
				for (;;)
					call(PAUSE, 0, 0, 0);
			while (call(WAITPID, -1, 0, 2 /* WUNTRACED */) > 0)
				call(WRITE, 1, (long)"stop\n", 5);
		}
	C
	lab sh -u "$job_user" n1 gcc -m32 -nostdlib -static -o work/waiter/waiter work/waiter/waiter.c
	job_start waiter -n n1 --no-tether -- ./waiter
	job=$(job_id waiter)
	wait_for 10 parent_is_in 7
	send STOP
	wait_for 10 job_more_lines waiter 0
	move
	wait_for 10 parent_is_in 7
	send CONT
	lab sh n1 mosixctl migrate "$job" n1
	send STOP
	wait_for 10 job_more_lines waiter 1
	assert_eq "$(job_lines waiter)" 2
}
try "a 32-bit parent hears once of each stop" with_32_bits

keeps_blocked() { # SIGNAL
	local pending
	launcher="env --block-signal=$1" start USR1
	stop
	send USR1
	continues_with 'USR1 woken'
	send "$1"
	pending=$(process 'grep ShdPnd "/proc/$pid/status"')
	assert_match "$pending" '[28]0000$'
	move
	wait_for 10 has_said 'USR1 woken'
	assert_eq "$(process 'grep ShdPnd "/proc/$pid/status"')" "$pending"
}
for signal in CONT TSTP; do
	try "a process that has been continued keeps a blocked SIG$signal" keeps_blocked $signal
done

poll_goes_on() { # ACTION
	start USR1
	stop
	send WINCH
	"$1"
	continues_with ''
}
try "poll() goes on after a stop and a checkpoint" poll_goes_on save
try "and after a stop and a move, with an ignored signal pending" poll_goes_on move

poll_ends() {
	start USR1
	stop
	save
	send USR1
	continues_with 'USR1 woken'
}
try "a signal after that checkpoint ends poll()" poll_ends

# during NODE POINT ACTION SIGNAL...: sends the signals while the action waits at the point. The action may be refused.
during() {
	local file=/run/mosix-fail/${2//\//.}
	test_number "${2//\//.}" pause "$1"
	"$3" >"$test_tmp/said" 2>&1 &
	wait_for 20 lab sh "$1" test -e "$file.reached"
	lab sh n1 bash -ec "$find_process"'; for signal; do kill -"$signal" "$pid"; done' bash "${@:4}"
	lab sh "$1" rm "$file" "$file.reached"
	wait $! || assert_match "$(<"$test_tmp/said")" 'got (signal|SIG).* while it was saved'
}
arrives() { # NODE POINT ACTION SIGNAL
	start "$4"
	during "$@"
	wait_for 10 has_said "$4 woken"
}
is_continued() { # NODE POINT ACTION
	start USR1
	stop
	during "$@" CONT
	wait_for 10 has_said ''
}
is_stopped_by() { # NODE POINT ACTION
	start USR1
	during "$@" STOP
	continues_with ''
}
for point in ckpt/seized ckpt/frozen-again $(in_campaign ckpt/threads-held ckpt/pre-dump); do
	for action in save move; do
		try "SIGTRAP at $point arrives once: $action" arrives n1 "$point" $action TRAP
		try "SIGCONT at $point continues the job: $action" is_continued n1 "$point" $action
		try "SIGSTOP at $point stops it: $action" is_stopped_by n1 "$point" $action
	done
done
try "a signal that misses the images of a move arrives once" arrives n1 ckpt/confirmed move USR1
try "so does one that misses those of parking" arrives n1 ckpt/confirmed park USR1
try "and one that comes just before the parked job is killed" arrives n1 source/parked park USR1

# The source has voted when home's mosixd gets to this point.
after_vote() { during n1 daemon/move/dumped move "$@"; }
has_moved() { assert_eq "$(job_field waiter node)" 2; }
move_is_over() { fails lab sh n1 sh -c 'find /sys/fs/cgroup -path "*/jobs/*$0.*" | grep .' "$job"; }

# The first SIGRTMIN is in the images.
follows_the_job() {
	start USR1 RTMIN
	stop
	send RTMIN
	after_vote USR1 RTMIN RTMIN
	has_moved
	wait_for 10 move_is_over
	continues_with 'RT RT RT USR1 woken'
}
try "signals after the source's vote follow the job, once each" follows_the_job
try "SIGCONT after the vote continues the job" is_continued n1 daemon/move/dumped move
try "SIGSTOP after the vote stops it" is_stopped_by n1 daemon/move/dumped move

ends_after_vote() { # SIGNAL
	start USR1
	after_vote "$1"
	wait_for 10 job_ended waiter
	assert_eq "$(lab sh n1 cat "$job_base/work/waiter/rc")" $((128 + $(kill -l "$1")))
}
for signal in TERM KILL; do
	try "SIG$signal after the vote ends it" ends_after_vote $signal
done

answer_is_lost() {
	start RTMIN
	test_number destination/signalled error n2
	after_vote RTMIN
	wait_for 10 has_said 'RT woken'
	lab sh n2 rm /run/mosix-fail/destination.signalled
	wait_for 10 move_is_over
	has_said 'RT woken'
}
try "such a signal arrives once, although the source has to repeat it" answer_is_lost

pause_fails() {
	start USR1
	test_number ckpt/watched-kib 1 n1
	test_number ckpt/threads-held error n1
	fails move 2>"$test_tmp/said"
	assert_match "$(<"$test_tmp/said")" 'cannot resume the job cleanly after a pause'
	send USR1
	wait_for 10 has_said 'USR1 woken'
	lab sh n1 rm /run/mosix-fail/ckpt.threads-held
	job_move waiter n2
}
try "an error after a pause fails the move, and the job goes on" pause_fails

undo_fails() {
	launcher='env --ignore-signal=TRAP' start USR1
	test_number ckpt/frozen-again pause n1
	save &
	wait_for 20 lab sh n1 test -e /run/mosix-fail/ckpt.frozen-again.reached
	test_number ckpt/threads-held error n1
	lab sh n1 rm /run/mosix-fail/ckpt.frozen-again
	wait $!
	wait_for 10 lab sh n1 grep -q 'may have stopped ignoring SIGTRAP' "$job_base/work/waiter/err"
	send USR1
	wait_for 10 has_said 'USR1 woken'
}
try "the user hears of an error after a dump, and the job goes on" undo_fails

# Each signal waits for the last one's line, so that none merges with another.
bombarded() {
	local sender count
	start TRAP
	process 'out=$1/out count=0
		until [ -e "$1/enough" ]; do
			kill -STOP "$pid"; kill -CONT "$pid"; kill -TRAP "$pid"
			((++count))
			until [ "$(grep -c TRAP "$out")" = $count ]; do kill -CONT "$pid"; done
		done
		echo $count' "$job_base/work/waiter" >"$test_tmp/count" &
	sender=$!
	for _ in $(seq 10); do
		save >"$test_tmp/said" 2>&1 || assert_match "$(<"$test_tmp/said")" SIGTRAP
	done
	lab sh n1 touch "$job_base/work/waiter/enough"
	wait_for 10 test -s "$test_tmp/count"
	wait "$sender"
	count=$(lab sh n1 grep -c TRAP "$job_base/work/waiter/out")
	assert_eq "$count" "$(<"$test_tmp/count")"
	save
}
try "a job survives SIGSTOP, SIGCONT and SIGTRAP at any moment of its checkpoints" bombarded

# Linux resumes the call as restart_syscall(). A byte ends a poll().
resumed() { # CALL WANTED
	assert_eq "$(family <<-SH
		mkfifo input; exec 3<>input
		mosix-run -n n1 python3 -c 'import ctypes, struct, threading, time
		libc, pair = ctypes.CDLL(None), lambda a, b: (ctypes.c_long * 2)(a, b)
		polled, semaphore = ctypes.create_string_buffer(struct.pack("ihh", 0, 1, 0)), (ctypes.c_long * 4)()
		libc.sem_init(semaphore, 0, 0); began = time.monotonic()
		def watch():
		    calls = "7 ", "230 ", f"202 {ctypes.addressof(semaphore):#x} "
		    while not open("/proc/self/syscall").read().startswith(calls): time.sleep(0.02)
		    open("/proc/self/comm", "w", buffering=1).write("sleeper\\n"); open("ready", "w")
		threading.Thread(target=watch).start()
		print($1)' <input 3>&- &
		await ready; process=\$(pgrep ^sleeper)
		has_state() { until grep -q "^State:.\$1" /proc/\$process/status; do sleep 0.02; done; }
		kill -STOP \$process; has_state T; kill -CONT \$process; has_state S
		mosixctl migrate -q \$! n2 2>&1 | grep -o 'stopped and continued' || true
		echo >&3; wait \$!
	SH
	)" "$2"
}
try "a poll() that was stopped and continued goes on after a move" resumed 'libc.poll(polled, 1, -1)' 1
try "so does a sleep" resumed 'libc.sleep(4), time.monotonic() - began > 4' '0 True'
try "so does the wait for a semaphore" resumed \
	'libc.sem_timedwait(semaphore, pair(int(time.time()) + 5, 0)), time.monotonic() - began > 4' '-1 True'
try "a job stays if it cannot tell how long its poll() has left" resumed 'libc.poll(polled, 1, 99000)' $'stopped and continued\n1'
