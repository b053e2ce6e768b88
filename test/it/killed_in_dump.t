#!/bin/bash
# Checks that a process which is killed while criu saves its job stays dead, and takes no other process with it.
# wide: a kill before and after criu's work in the processes; an abort, and a kill of criu
# campaign: kills at many moments of the dump, and while criu collects the processes
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
. "${0%/*}/ledger.sh"
. "${0%/*}/family.sh"
lab_need 2
unbalanced
needs_fail_points
. "${0%/*}/stages.sh"
on_exit 'lab sh n1 sh -c "rm -rf $job_base/work/killed_in_dump.t*"'

# Prints the statuses of the victim, and of its twenty siblings with a thread each, which read a pipe to its end.
family='import os, threading
ended, end = os.pipe(); told, tell = os.pipe(); children = []
for i in range(21):
    children.append(os.fork())
    if children[-1]: os.read(told, 1); continue
    os.close(end); reader = threading.Thread(target=os.read, args=(ended, 1)); reader.start()
    if i == 2: open("/proc/self/comm", "w", buffering=1).write("victim\n")
    os.write(tell, b"."); reader.join(); os._exit(0)'
statuses='os.close(end); ends = [os.waitpid(c, 0)[1] for c in children]; print(ends.pop(2), set(ends))'

# The worker waits at POINT, so the move cannot end before the kill. AWAIT is a command that runs before the kill.
killed_at() { # POINT [AWAIT]
	local mover file=/run/mosix-fail/${1/\//.}
	start '-n n1' "$family" "$statuses"
	trap 'lab sh n1 rm -r /run/mosix-fail' EXIT
	test_number "$1" pause n1
	here mosixctl migrate "$job" n2 &
	mover=$!
	lab sh n1 timeout 60 bash -ec 'victim=$(pgrep -o ^victim)
		until [ -e "$0.reached" ]; do :; done
		eval "$1"
		kill -KILL "$victim"
		while grep -qs "^State:.[^Z]" "/proc/$victim"/task/*/status; do :; done
		rm "$0"' "$file" "${2-}"
	fails wait "$mover"
	ends_with 1 '9 {0}'
}
try "a process dies before criu runs its code in the others" killed_at ckpt/seized
try "a process dies when criu has saved it" killed_at ckpt/frozen-again

# criu asks the guest about a relayed file while its code is in the job. The job's own filter forbids getppid().
spinner='import ctypes, os, struct
libc = ctypes.CDLL(None)
code = ctypes.create_string_buffer(struct.pack("HBBI" * 4, 32, 0, 0, 0, 21, 0, 1, 110, 6, 0, 0, 0x50001, 6, 0, 0, 0x7fff0000))
assert libc.prctl(38, 1, 0, 0, 0) == libc.prctl(22, 2, struct.pack("HP", 4, ctypes.addressof(code))) == 0
def areas(): return [line.split()[0] for line in open("/proc/self/maps") if "x" in line.split()[1]]
before = areas(); open("/proc/self/comm", "w", buffering=1).write("spinner\n"); allowed = 0
while not os.path.exists("end"): allowed += sum(libc.syscall(110) >= 0 for _ in range(100000))
print("allowed", allowed, "unchanged", areas() == before)'

# Stops the loop of a guest, but not the thread that serves /proc, until it gets SIGCONT itself.
holder='import ctypes, signal, sys
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGCONT])
seize, interrupt = 0x4206, 0x4207
assert not any(ctypes.CDLL(None).ptrace(request, int(sys.argv[1]), None, None) for request in (seize, interrupt))
signal.sigwait([signal.SIGCONT])'

# ACTION runs while criu waits for the guest, which is stopped. It gets the PIDs of criu and of the holder.
disturbed_dump() { # ACTION WANTED
	local runner mover pids
	family >"$test_tmp/said" <<-SH &
		exec 3>log
		mosix-run -n n2 python3 -c '$spinner' >&3 2>&3 & echo \$! \$PWD >~/spinner
		wait \$!; cat log; rm ~/spinner
	SH
	runner=$!
	wait_for 30 lab sh n2 pgrep ^spinner
	trap 'lab sh n2 rm -rf /run/mosix-fail' EXIT
	test_number ckpt/seized pause n2
	lab sh -u alice n1 sh -c 'read -r pid dir <~/spinner; ! mosixctl migrate $pid n1 && touch $dir/end' &
	mover=$!
	wait_for 30 lab sh n2 test -e /run/mosix-fail/ckpt.seized.reached
	pids=$(lab sh n2 timeout 30 bash -ec 'criu=$(pgrep -x criu) guest=$(ps -o ppid= -p "$(pgrep -x mosix-ckpt)")
		python3 -c "$0" $guest >/dev/null & until grep -q "^State:.t" /proc/$((guest))/status; do :; done
		rm /run/mosix-fail/ckpt.seized
		until grep -q request_wait_answer /proc/$criu/wchan &&
			[[ $(readlink /proc/$criu/fd/$(($(cut -d" " -f2 /proc/$criu/syscall)))) == /proc/pipe:* ]]; do :; done
		echo $criu $!' "$holder")
	# shellcheck disable=SC2086
	"$1" $pids
	wait "$mover" "$runner"
	assert_match "$(cat "$test_tmp/said")" "$2"
}

# The source's worker must not notice the failure itself.
destination_fails() {
	lab sh n2 sh -c "pkill -STOP -x mosix-ckpt; kill -STOP $1; kill -CONT $2"
	wait_for 30 lab sh n2 grep -q '^State:.T' "/proc/$1/status"
	kill_listed n1 pgrep -x mosix-ckpt
}
try "criu leaves a job with a relayed file in good order when its move is aborted" \
	disturbed_dump destination_fails '^allowed 0 unchanged True$'

criu_dies() { lab sh n2 sh -c "kill -KILL $1; kill -CONT $2"; }
try "a job never runs without its filters when criu is killed" disturbed_dump criu_dies '^allowed 0 '

campaign || exit 0

for loops in $(seq 0 2000 40000); do
	try "a process dies $loops loops after the last round" killed_at ckpt/last-round-sent "for ((i = 0; i < $loops; i++)); do :; done"
done

# criu lets each stopped process run for a moment, long before it collects the last one.
killed_in_collection() {
	local mover
	start '-n n1' 'import os, signal
ended, end = os.pipe(); told, tell = os.pipe(); children = []
for i in range(150):
    children.append(os.fork())
    if children[-1]: os.read(told, 1); continue
    if i == 149: open("/proc/self/comm", "w", buffering=1).write("victim\n")
    os.close(end); os.write(tell, b"."); os.read(ended, 1); os._exit(0)
for c in children[100:140]: os.kill(c, signal.SIGSTOP); os.waitpid(c, os.WUNTRACED)' \
		'os.close(end); [os.kill(c, signal.SIGCONT) for c in children]
ends = [os.waitpid(c, 0)[1] for c in children]; print(ends.pop(), set(ends))'
	trap 'lab sh n1 rm -r /run/mosix-fail' EXIT
	test_number ckpt/pre-dump pause n1
	here mosixctl migrate "$job" n2 >"$test_tmp/said" 2>&1 &
	mover=$!
	wait_for 60 lab sh n1 test -e /run/mosix-fail/ckpt.pre-dump.reached
	test_number ckpt/seized pause n1
	lab sh n1 timeout 60 bash -ec 'victim=$(pgrep -o ^victim)
		rm /run/mosix-fail/ckpt.pre-dump
		until [[ $(<"/proc/$victim/stat") = *") t "* ]]; do :; done
		kill -KILL "$victim"
		rm /run/mosix-fail/ckpt.seized'
	wait "$mover" || fails grep 'no progress' "$test_tmp/said"
	ends_with 1 '9 {0}'
}
try "a process dies while criu collects a job with stopped ones" killed_in_collection
