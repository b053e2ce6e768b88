#!/bin/bash
# Checks that the CPU clocks of a job's processes and threads go on after moves and restores.
# everyday: CPU clocks do not run backwards after a move or a restore
# campaign: many more moves
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
. "${0%/*}/ledger.sh"
lab_need 2
unbalanced

start() { # OPTION...
	new_directory
	here sh -c 'cat >job.py' <"$test_dir/../payload/cpu_clocks.py"
	job=$(here mosix-run -d -J "$name" -o out -n n1 "$@" python3 job.py)
	job_goes_on "$name"
}
ends_well() {
	here touch stop
	here mosixctl wait "$job" || { here tail -n 3 out && return 1; }
}
shims() { lab sh "$1" sh -c 'grep -c " r-xp .* 0 *$" "/proc/$(pgrep -o -f "^python3 job.py")/maps"'; }

moved() {
	local i rounds=2 read_ms
	! campaign || rounds=20
	start
	for ((i = 0; i < rounds; i++)); do
		job_move "$name" n2
		job_move "$name" n1
		job_goes_on "$name"
	done
	assert_between "$(shims n1)" 2 4 "mappings that the moves have added"
	# The clock must not run ahead either. The job's total includes its children.
	read_ms=$(here awk 'END { print int($1 * 1000) }' out)
	ends_well
	assert_between "$read_ms" 1 "$(here mosixctl ps --ended --json | python3 -c '
import json, sys
print(next(j["cpu_usec"] for j in json.load(sys.stdin)["jobs"] if j["job"] == sys.argv[1]) // 1000)' "$job")" "CPU time"
}
try "the clocks of a process, its threads and its children go on after moves" moved

restored() {
	start
	wait_for 20 here mosixctl checkpoint "$job" saved
	kill_job
	job=$(here mosix-run -d -n n2 --restore saved)
	job_goes_on "$name"
	ends_well
}
try "... and after a restore" restored

left_alone() {
	start --no-tether
	wait_for 20 here mosixctl migrate "$job" n2
	assert_status 1 here mosixctl wait "$job"
	here grep '^wrong: (' out
}
try "--no-tether leaves the program's code alone, so its clocks start again" left_alone

# The filter kills for getpid() and gettid(), which the program never calls.
own_filter() {
	new_directory
	job=$(here mosix-run -d -J "$name" -o out -n n1 python3 -c 'import ctypes, os, struct, time
def watch_until(file):
    last = 0, 0, 0
    while not os.path.exists(file):
        now = time.process_time(), time.thread_time(), os.times().user
        assert all(a <= b for a, b in zip(last, now)), (last, now)
        last = now
        print(file, flush=True); time.sleep(0.02)
watch_until("moved")
steps = (0x20, 0, 0, 0), (0x15, 2, 0, 39), (0x15, 1, 0, 186), (6, 0, 0, 0x7fff0000), (6, 0, 0, 0x80000000)
code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *step) for step in steps))
assert ctypes.CDLL(None).prctl(22, 2, struct.pack("HP", len(steps), ctypes.addressof(code))) == 0
watch_until("stop")
os._exit(0)')
	job_goes_on "$name"
	job_move "$name" n2
	here touch moved
	wait_for 20 here grep -q stop out
	job_move "$name" n1
	job_goes_on "$name"
	ends_well
}
try "a program may install a seccomp filter between two moves" own_filter

unknown_code() {
	new_directory
	job=$(here mosix-run -d -n n1 python3 -c 'import ctypes, time
libc = ctypes.CDLL(None)
code = ctypes.cast(libc.times, ctypes.c_void_p).value
def protect(rights): assert libc.mprotect(ctypes.c_void_p(code & ~4095), 16 + code % 4096, rights) == 0
protect(7); ctypes.memset(code, 0, 16); protect(5)
open("ready", "w").close(); time.sleep(1000)')
	wait_for 20 here test -e ready
	assert_match "$(here mosixctl migrate "$job" n2 2>&1)" 'A CPU clock of the job starts again at zero'
	kill_job
}
try "the move warns if it does not know the code of the C library" unknown_code

no_thread_data() {
	new_directory
	here gcc -static -x c -o job - <<-'C'
		#include <asm/prctl.h>
		#include <sys/syscall.h>
		#include <time.h>
		#include <unistd.h>
		int main(void)
		{
			syscall(SYS_arch_prctl, ARCH_SET_FS, 4096);
			for (struct timespec t; !clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);) {
				syscall(SYS_write, 1, "on\n", 3);
				syscall(SYS_poll, 0, 0, 20);
			}
		}
	C
	job=$(here mosix-run -d -J "$name" -o out -n n1 ./job)
	job_goes_on "$name"
	job_move "$name" n2
	job_goes_on "$name"
	kill_job
}
try "a program whose %fs points at no memory can read its thread's clock after a move" no_thread_data

# The program stands where the loader does when it has mapped the code of glibc, but not yet its data.
half_loaded() {
	new_directory
	here gcc -static -x c -o job - <<-'C'
		#include <asm/prctl.h>
		#include <fcntl.h>
		#include <sys/mman.h>
		#include <sys/syscall.h>
		#include <unistd.h>
		int main(void)
		{
			char *libc = mmap(0, 8192, PROT_READ, MAP_PRIVATE, open("/lib/x86_64-linux-gnu/libc.so.6", O_RDONLY), 0);

			mprotect(libc + 4096, 4096, PROT_READ | PROT_EXEC);
			for (syscall(SYS_arch_prctl, ARCH_SET_FS, 0);; syscall(SYS_poll, 0, 0, 20))
				syscall(SYS_write, 1, "on\n", 3);
		}
	C
	job=$(here mosix-run -d -J "$name" -o out -n n1 ./job)
	job_goes_on "$name"
	assert_eq "$(here mosixctl migrate "$job" n2 2>&1 | sed '/^moved/d')" ""
	kill_job
}
try "a process that is still being loaded causes no warning" half_loaded

limited() {
	new_directory
	job_start "$name" -n n1 -- 'sh -c "ulimit -t 1000; : >ready; until [ -e stop ]; do sleep 0.1; done"'
	wait_for 20 here test -e ready
	lab sh n1 mosixctl drain -W
	wait_for 20 here grep '^mosix-run: the job has moved to .* limit of CPU time' err
	here touch stop
	job_wait "$name" 20
}
on_exit "lab sh n1 mosixctl undrain"
try "mosix-run warns if a move that nobody waits for starts a CPU limit again" limited
