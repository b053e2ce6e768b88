#!/bin/bash
# Checks that process attributes (priorities, limits, scores, capabilities, …) are the same after a move or a remote
# start, even if the other node's mosixd runs with different attributes.
# wide: priorities, limits, scores and capabilities of processes survive a move
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
lab_need 2
unbalanced

service=/run/systemd/system/mosixd.service.d/attributes.conf
as_usual() { lab sh n2 sh -c "rm -f $service; systemctl daemon-reload; systemctl restart mosixd"; }
on_exit 'as_usual >/dev/null 2>&1'
prepare() {
	payload_install
	lab sh n2 mkdir -p "${service%/*}"
	lab push n2 - $service <<-'END'
		[Service]
		OOMScoreAdjust=100
		Nice=5
		CPUSchedulingPolicy=batch
		IOSchedulingClass=best-effort
		IOSchedulingPriority=7
		TimerSlackNSec=1ms
		CoredumpFilter=0x1
		UMask=0077
		IgnoreSIGPIPE=yes
	END
	lab sh n2 sh -c 'systemctl daemon-reload; systemctl restart mosixd'
	wait_for 20 lab sh n1 mosixctl nodes
}
try_or_end "mosixd of n2 runs with unusual process attributes" prepare

# first FILE, second FILE: print the program's output from before and from after "go"
first() { awk '/^all$/ { exit } { print }' "$1"; }
second() { sed '1,/^all$/d' "$1"; }
shown() { lab sh n1 grep -q '^all$' "$job_base/work/$1/out"; }

keeps_attributes() { # [own]
	set -- "${1:-}"
	job_dir "same$1"
	job_start "same$1" -n n1 -- "$job_base/payload/attributes.py $1"
	wait_for 20 shown "same$1"
	job_move "same$1" n2
	lab sh -u "$job_user" n1 touch "work/same$1/go"
	job_wait "same$1" 20
	lab pull n1 "$job_base/work/same$1/out" "$test_tmp/out$1"
	diff <(first "$test_tmp/out$1"; echo all) <(second "$test_tmp/out$1")
}
try "a job that moves to n2 keeps its attributes" keeps_attributes
try "a job keeps the attributes that it has changed itself" keeps_attributes own

starts_with_home_attributes() {
	job_dir there
	lab sh -u "$job_user" n1 touch work/there/go
	job_start there -n n2 -- "$job_base/payload/attributes.py"
	job_wait there 20
	lab pull n1 "$job_base/work/there/out" "$test_tmp/there"
	diff <(first "$test_tmp/out") <(first "$test_tmp/there")
}
try "a job that starts on n2 has the same attributes as at home" starts_with_home_attributes

leaves() {
	lab sh -u "$job_user" n1 timeout 30 mosix-run --spread --on n2 python3 -c 'import os
if os.fork():
    exit(os.wait()[1])
while " / fuse" not in open("/proc/mounts").read():
    sum(range(3000000))'
}
try "a worker leaves its family for n2, whatever the umask of that mosixd" leaves

personality() {
	job_dir old
	job_start old -- "setarch linux32 sleep 1000"
	wait_for 10 fails lab sh n1 mosixctl migrate "$(job_id old)" n2
	assert_match "$(lab sh n1 mosixctl explain "$(job_id old)" 2>&1)" 'runs under linux32 or setarch'
	lab sh n1 mosixctl kill "$(job_id old)"
	wait_for 10 job_ended old
}
try "a job under setarch cannot move, and explain says why" personality

# Julia ignores SIGTRAP. The kernel stops that at each trap with which criu or MOSIX ends a call in the process.
survives_trap() { # ID
	local lines
	lines=$(job_lines trap)
	lab sh n1 mosixctl kill -TRAP "$1"
	lab sh n1 mosixctl kill -USR1 "$1"
	wait_for 10 job_more_lines trap "$lines"
}
is_running() { [ "$(job_field "$1" state)" = running ]; }
ignored_trap() { # COMMAND [OPTION]: prints a line at once and for each SIGUSR1
	local id
	needs_fail_points
	job_start trap -n n1 "${@:2}" -- "env --ignore-signal=TRAP $1"
	wait_for 20 job_more_lines trap 0
	id=$(job_id trap)
	job_move trap n2
	survives_trap "$id"
	lab sh -u "$job_user" n1 mosixctl checkpoint "$id" work/trap/saved
	survives_trap "$id"
	test_number ckpt/post-restore kill n1
	fails lab sh n1 mosixctl migrate "$id" n1
	survives_trap "$id"
	job_move trap n1
	survives_trap "$id"
	lab sh n1 mosixctl kill -KILL "$id"
	wait_for 10 job_ended trap
	lab sh -u "$job_user" n1 sh -c 'cd work/trap; mosix-run --restore saved >>out 2>>err </dev/null' &
	wait_for 20 is_running trap
	survives_trap "$(job_id trap)"
	lab sh n1 mosixctl kill "$(job_id trap)"
	assert_status 143 wait $!
}
trap_with_threads() {
	job_dir trap
	lab push n1 - "$job_base/work/trap/job.py" <<-'PY'
		import signal, threading
		signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
		threading.Thread(target=threading.Event().wait).start()
		memory = b"x" * (64 << 20)
		while True:
		    print("ready", flush=True)
		    signal.sigwait([signal.SIGUSR1])
	PY
	ignored_trap "python3 job.py"
}
trap_with_32_bits() {
	job_dir trap
	lab push n1 "$test_dir/../payload/rseq32.S" "$job_base/work/trap/job.S"
	lab sh -u "$job_user" n1 gcc -m32 -nostdlib -static -z noexecstack -o work/trap/job work/trap/job.S
	ignored_trap ./job --no-tether
}
try "a job still ignores SIGTRAP after moves, a failed move, a checkpoint and a restore" trap_with_threads
! campaign || try "so does a 32-bit program" trap_with_32_bits

signalled_during_dump() { # CALL SIGNAL...: starts a job that waits in CALL, ignores HUP and catches USR1
	needs_fail_points
	job_dir quiet
	lab push n1 - "$job_base/work/quiet/job.c" <<-C
		#include <poll.h>
		#include <signal.h>
		#include <stdio.h>
		#include <unistd.h>
		static void nothing(int number) {}
		int main(void)
		{
			signal(SIGHUP, SIG_IGN);
			signal(SIGUSR1, nothing);
			puts("all");
			for (; fflush(stdout) == 0; puts("interrupted"))
				$1;
		}
	C
	lab sh -u "$job_user" n1 gcc -o work/quiet/quiet work/quiet/job.c
	job_start quiet -n n1 -- ./quiet
	wait_for 20 shown quiet
	wait_for 20 lab sh n1 sh -c 'grep -Eq "^(7|34) " "/proc/$(pgrep -nx quiet)/syscall"' # poll() or pause()
	test_number ckpt/frozen-again pause n1
	lab sh -u "$job_user" n1 mosixctl checkpoint "$(job_id quiet)" work/quiet/saved &
	wait_for 20 lab sh n1 test -e /run/mosix-fail/ckpt.frozen-again.reached
	# mosix-run has the same name, and is older.
	lab sh n1 sh -ec 'for signal; do pkill -$signal -nx quiet; done; rm /run/mosix-fail/ckpt.frozen-again*' sh "${@:2}"
	wait $!
}
end_after_lines() { # COUNT
	lab sh n1 mosixctl kill "$(job_id quiet)"
	wait_for 10 job_ended quiet
	assert_eq "$(job_lines quiet)" "$1"
}
# The kernel queues an ignored signal while criu traces the process.
ignored_during_dump() {
	signalled_during_dump 'poll(0, 0, -1)' HUP WINCH
	job_move quiet n2
	end_after_lines 1
}
caught_during_dump() {
	signalled_during_dump 'pause()' USR1
	wait_for 5 job_more_lines quiet 1
	end_after_lines 2
}
try "ignored signals that arrive during a checkpoint interrupt no call" ignored_during_dump
try "a caught one ends pause()" caught_during_dump

# The program may not read the time stamp counter, so it uses no clock.
restrictions() {
	needs_fail_points
	job_dir strict
	lab push n1 - "$job_base/work/strict/job.c" <<-'C'
		#include <stdio.h>
		#include <sys/mman.h>
		#include <sys/prctl.h>
		#include <unistd.h>
		int main(void)
		{
			int tsc = 0;
			if (prctl(65, 1, 0, 0, 0) || prctl(PR_SET_TSC, PR_TSC_SIGSEGV))
				return 77;
			for (puts("all"), fflush(stdout); access("go", F_OK);)
				usleep(20000);
			prctl(PR_GET_TSC, &tsc);
			return tsc != PR_TSC_SIGSEGV || mmap(0, 1, PROT_WRITE | PROT_EXEC, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0) != MAP_FAILED;
		}
	C
	lab sh -u "$job_user" n1 gcc -o work/strict/job work/strict/job.c
	job_start strict -n n1 -- ./job
	wait_for 20 shown strict
	job_move strict n2
	lab sh -u "$job_user" n1 mosixctl checkpoint "$(job_id strict)" work/strict/saved
	job_move strict n1
	lab sh -u "$job_user" n1 touch work/strict/go
	job_wait strict 20
	lab sh -u "$job_user" n1 sh -c 'cd work/strict; mosix-run --restore saved'
}
try "a job's own restrictions hold after moves and a restore" restrictions

stays_restricted() {
	job_dir family
	lab push n1 - "$job_base/work/family/job.py" <<-'PY'
		import ctypes, os, shutil
		shutil.copy("/usr/bin/python3", "child")
		assert ctypes.CDLL(None).prctl(65, 1, 0, 0, 0) == 0
		os.system("""for i in 1 2 3 4 5 6; do ./child -c 'import ctypes, time
		while time.process_time() < 0.3: pass
		print(ctypes.CDLL(None).prctl(66, 0, 0, 0, 0))' & done; wait""")
	PY
	assert_eq "$(lab sh -u "$job_user" n1 sh -c 'cd work/family; mosix-run --spread --send child python3 job.py' | tr -d '\n')" 111111
}
try "the programs of a family keep PR_SET_MDWE" stays_restricted

without_stack() {
	job_dir bare
	lab push n1 - "$job_base/work/bare/job.c" <<-'C'
		#include <stdio.h>
		int main(void) { puts("all"); fflush(stdout); __asm__ volatile("xor %esp, %esp; 1: mov $34, %eax; syscall; jmp 1b"); }
	C
	lab sh -u "$job_user" n1 gcc -o work/bare/job work/bare/job.c
	job_start bare -n n1 -- ./job
	wait_for 20 shown bare
	job_move bare n2
	lab sh n1 mosixctl kill "$(job_id bare)"
	wait_for 10 job_ended bare
}
try "a thread without a stack moves" without_stack

not_offered() {
	assert_eq "$(lab sh -u "$job_user" n1 mosix-run python3 -c 'import ctypes, errno
c = ctypes.CDLL(None, use_errno=True)
for call in (462, 0, 0, 0), (330, 0, 0), (157, 62, 1, 0, 0, 0), (158, 0x1012, 0):
    print(c.syscall(*call), errno.errorcode[ctypes.get_errno()])' | xargs)" "-1 ENOSYS -1 ENOSYS -1 EINVAL -1 ENODEV"
}
try "a job gets no restriction that a move would lift: mseal, protection keys, core scheduling, CPUID faults" not_offered

# The job has two threads, of which only the second restricts itself.
bound_job() { # RESTRICTION
	job_dir "$1"
	lab push n1 - "$job_base/work/$1/job.py" <<-'PY'
		import ctypes, mmap, os, sys, threading, time
		call, word = ctypes.CDLL(None).syscall, ctypes.c_long
		page = mmap.mmap(-1, 4096, mmap.MAP_PRIVATE)
		address = word(ctypes.addressof(ctypes.c_char.from_buffer(page)))
		def work():
		    failed = {"nothing": lambda: 0,
		        "Landlock": lambda: call(446, fd := call(444, ctypes.byref(word(1 << 11)), word(8), 0), 0) or call(3, fd),
		        "mseal": lambda: call(462, address, word(4096), word(0)),
		        "protection": lambda: call(329, address, word(4096), word(3), call(330, word(0), word(0))) or call(330, word(0), word(0)) < 0,
		        "core": lambda: call(157, 62, word(1), word(0), word(0), word(0)),
		        "CPUID": lambda: call(158, 0x1012, word(0))}[sys.argv[1]]()
		    before = os.listdir("/proc/self/fd"), os.listdir("/proc/self/task")
		    print("lacking\nall" if failed else "all", flush=True)
		    while not os.path.exists("go"):
		        time.sleep(0.02)
		    os._exit(before != (os.listdir("/proc/self/fd"), os.listdir("/proc/self/task")))
		threading.Thread(target=work).start()
	PY
	job_start "$1" -h -- "python3 job.py $1"
	wait_for 20 shown "$1"
	lab sh n1 grep -q lacking "$job_base/work/$1/out" || return 0
	let_end "$1"
	skip "this machine lacks it"
}
save() { lab sh -u "$job_user" n1 mosixctl checkpoint "$(job_id "$1")" "work/$1/saved"; }
let_end() {
	lab sh -u "$job_user" n1 touch "work/$1/go"
	job_wait "$1" 20
}

prevents_saving() {
	bound_job "$1"
	assert_match "$(fails save "$1" 2>&1)" "python3. has restricted itself with $1"
	assert_match "$(fails lab sh n1 mosixctl park "$(job_id "$1")" 2>&1)" "has restricted itself with $1"
	let_end "$1"
}
try "a job with -h is neither saved nor parked under Landlock" prevents_saving Landlock
try "nor with sealed memory" prevents_saving mseal
try "nor with a protection key" prevents_saving protection
try "nor with core scheduling" prevents_saving core
try "nor with CPUID faulting" prevents_saving CPUID

# A second checkpoint would find what the first has left behind.
unrestricted() {
	bound_job nothing
	lab sh n1 mosixctl kill -STOP "$(job_id nothing)"
	wait_for 10 lab sh n1 pgrep -r T -f 'job.py nothing'
	save nothing
	lab sh n1 pgrep -r T -f 'job.py nothing'
	lab sh n1 mosixctl kill -CONT "$(job_id nothing)"
	wait_for 10 fails lab sh n1 pgrep -r T -f 'job.py nothing'
	save nothing
	let_end nothing
	lab sh -u "$job_user" n1 sh -c 'cd work/nothing; timeout -s KILL 30 mosix-run --restore saved'
}
try "without them it is saved, also while it is stopped, and notices nothing" unrestricted

no_room_for_probe() {
	job_dir full
	job_start full -h -- "prlimit --nproc=0 python3 -c 'import os, time
print(\"all\", flush=True)
while not os.path.exists(\"go\"): time.sleep(0.02)'"
	wait_for 20 shown full
	assert_match "$(fails save full 2>&1)" "at its limit of processes"
	let_end full
}
try "at its limit of processes it is not saved, and the message says why" no_room_for_probe
