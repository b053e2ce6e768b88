#!/bin/bash
# Checks which jobs have home's /dev/shm; that what the others leave in their own reaches it; and that the user learns of the rest.
# everyday: files of each kind, taken names, killed jobs, a full /dev/shm; who has home's; shared memory with home, also in a restore
# campaign: exports that withhold /dev/shm; moved jobs; a cut link
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
. "${0%/*}/ledger.sh"
lab_need 2
unbalanced
clear_shm() { lab sh n1 find /dev/shm -mindepth 1 -delete; }
on_exit clear_shm

begin() {
	clear_shm
	new_directory
}
# leaves NODE SCRIPT: runs it in a job's own /dev/shm; prints the job's messages
leaves() { here sh -c 'printf "cd /dev/shm\n%s\n" "$1" >script; mosix-run --own-shm -n "$0" sh -e script 2>&1 || echo "status $?"' "$@"; }
at_home() { lab sh -u alice n1 sh -ec "cd /dev/shm; $1" | xargs; }

kinds() { # NODE
	begin
	assert_eq "$(leaves "$1" 'mkdir -p d/closed; echo 1 >d/closed/f; echo 2 >.hidden; cp /bin/true tool; touch -d @1000 tool
		chmod 6755 tool; chmod 0 d/closed/f d/closed; chmod 750 d; ln -s /etc/shadow link; mkfifo pipe d/pipe
		truncate -s 1T sparse; echo 3 >>sparse; truncate -s 2T sparse; printf %032d 4 >sem.txt
		python3 -c "import ctypes; assert ctypes.CDLL(None).sem_open(b\"/mp-abc\", 0o100, 0o600, 1)"')" ''
	assert_eq "$(at_home 'LC_ALL=C ls -A . d')" '.: .hidden d link sem.txt sparse tool d: closed'
	assert_eq "$(at_home 'stat -c %U:%a d d/closed tool; stat -c %Y tool; readlink link')" 'alice:750 alice:0 alice:755 1000 /etc/shadow'
	assert_eq "$(at_home 'chmod -R u+rwx d; cmp tool /bin/true; cat d/closed/f .hidden; dd if=sparse bs=1 skip=1T count=2 status=none')" '1 2 3'
	assert_eq "$(at_home 'stat -c %s sparse')" $((2 << 40))
	assert_between "$(at_home 'stat -c %b sparse')" 1 8192 "blocks of the sparse file"
}
try "files, directories and links reach home's /dev/shm; pipes, semaphores and set-ID bits do not" kinds n1
try "the same from another node" kinds n2

taken() { # NODE
	local told
	begin
	here mkdir target
	at_home "echo old >file; mkdir own; echo old >own/a; ln -s $job_base/work/$name/target link"
	lab sh -u bob n1 mkdir -m 777 /dev/shm/bobs
	told=$(leaves "$1" 'echo new >file')
	assert_match "$told" '^mosix-run: /dev/shm/file was taken, so .* /dev/shm/file.job-1\.[0-9]+$'
	assert_eq "$(at_home "cat file ${told##* }")" 'old new'
	assert_match "$(leaves "$1" 'mkdir own link bobs; for f in own/a own/b link/c bobs/d; do echo new >$f; done')" 'further names'
	assert_eq "$(at_home 'cat own/a own/a.job-* own/b link.job-*/c bobs.job-*/d; ls -A link/ bobs')" 'old new new new new bobs: link/:'
}
for node in n2 $(in_campaign n1); do
	try "from $node nothing is overwritten, no link is followed, and the user learns the new name" taken "$node"
done

waiting='echo 42 >/dev/shm/result; : >ready; exec sleep 1000'
killed() {
	begin
	job=$(here mosix-run --own-shm -d -n n2 sh -c "$waiting")
	wait_for 10 here test -e ready
	[ $# = 0 ] || "$@"
	kill_job
	assert_eq "$(at_home 'ls -A; cat result')" 'result 42'
}
try "a detached job that is killed delivers before its end is reported" killed

deputy_killed() {
	begin
	here mosix-run --own-shm -J "$name" -n n2 sh -c "$waiting" &
	wait_for 10 here test -e ready
	here bash -c "kill -KILL $(job_field "$name" pid)"
	wait_for 20 lab sh n1 grep -q 42 /dev/shm/result
}
try "so does a job whose mosix-run is killed" deputy_killed

full() {
	begin
	lab sh n1 mount -o remount,size=1M /dev/shm
	trap 'lab sh n1 mount -o remount,size=50% /dev/shm' EXIT
	assert_match "$(leaves n2 'mkdir d; seq 400000 >d/large; echo 1 >d/small')" "No space left.*the rest is in .*/$name/dev-shm.job-"
	assert_eq "$(at_home 'find . -type f')" ./d/small
	here sh -c 'seq 400000 | cmp - dev-shm.job-*/d/large'
	assert_match "$(lab sh -u alice n1 env -C / mosix-run --own-shm -n n2 sh -c 'seq 400000 >/dev/shm/large' 2>&1)" 'are lost: .*No space left'
}
try "what home's /dev/shm cannot take goes to the job's directory, or else the user is told" full

# finds COMMAND...: prints what COMMAND, followed by a script that reads /dev/shm/input, finds there
finds() { here "$@" sh "$job_base/work/$name/reader"; }
give_input() {
	begin
	at_home 'echo 7 >input'
	here sh -c 'echo "cat /dev/shm/input 2>/dev/null || echo none" >reader'
}

chosen() { # NODE
	give_input
	assert_eq "$(finds mosix-run -n "$1")" 7
	assert_eq "$(finds mosix-run -n "$1" --own-shm)" none
	assert_eq "$(finds mosix-run -q -r "$1")" 7
	assert_eq "$(finds mosix-run -n "$1" --resident)" none
	assert_eq "$(finds mosix-run -n "$1" --checkpoint-every 1h)" none
	assert_eq "$(finds mosix-run -n "$1" --resident --home-shm)" 7
	assert_eq "$(finds env -C /dev/shm mosix-run -n "$1" --resident)" 7
}
for node in n2 $(in_campaign n1); do
	try "on $node a job has home's /dev/shm, unless it is resident, has a series or wants its own" chosen "$node"
done

# counts OPTION...: starts a job that adds the first byte of a block of shared memory to the second, for each SIGUSR1
counts() {
	begin
	here tee adds.py >/dev/null <<-'PY'
		import mmap, os, signal
		signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
		fd = os.open("/dev/shm/block", os.O_RDWR | os.O_CREAT | os.O_EXCL)
		os.ftruncate(fd, 2)
		memory = mmap.mmap(fd, 2)
		memory[0] = 7
		while not print(memory[1], flush=True) and signal.sigwait([signal.SIGUSR1]):
		    memory[1] += memory[0]
	PY
	job=$(here mosix-run -d -o out "$@" python3 adds.py)
	trap 'here mosixctl kill -KILL "$job" 2>/dev/null || true' EXIT
	wait_for 20 here grep -qx 0 out
}
adds_up_to() { here mosixctl kill -USR1 "$job" && wait_for 20 here grep -qx "$1" out; }

shared_with_home() {
	counts -n n2
	assert_eq "$(here python3 -c 'import mmap, os; m = mmap.mmap(os.open("/dev/shm/block", 2), 2); print(m[0]); m[0] = 9')" 7
	adds_up_to 9
}
try "a program at home shares memory with a job that has made it on another node" shared_with_home

viewed_at_home() {
	counts -n n2
	assert_eq "$(here od -An -tu1 -N1 /dev/shm/block | xargs)" 7
}
try "a reader there sees the job's stores" viewed_at_home

viewed_away() {
	begin
	assert_eq "$(here python3 -c 'if 1:
		import mmap, os, subprocess as s
		fd = os.open("/dev/shm/block", os.O_RDWR | os.O_CREAT); os.ftruncate(fd, 1); memory = mmap.mmap(fd, 1)
		view = "import mmap, os; m = mmap.mmap(os.open(\"/dev/shm/block\", 0), 1, prot=1); print(m[0]); input(); print(m[0])"
		job = s.Popen(["mosix-run", "-n", "n2", "python3", "-uc", view], stdin=s.PIPE, stdout=s.PIPE)
		job.stdout.readline(); memory[0] = 7; print(int(job.communicate(b"\n")[0]))')" 7
}
try "and a job that only reads sees those of a program at home" viewed_away

restored_memory() {
	counts -n n2 --keep-files 0
	wait_for 20 here mosixctl checkpoint "$job" saved
	adds_up_to 7
	adds_up_to 14
	kill_job
	assert_match "$(fails here mosix-run -d --restore saved 2>&1)" '/dev/shm/block has changed.*--roll-back'
	job=$(here mosix-run -d --restore saved --roll-back)
	adds_up_to 7
	assert_eq "$(here grep -v ^mosix-run: out | xargs)" '0 7'
}
try "a restore refuses that memory if it has changed, or resets it" restored_memory

parked() {
	counts -n n2
	wait_for 20 here mosixctl park "$job"
	wait_for 20 here mosixctl migrate "$job" n2
	adds_up_to 7
}
try "a job is parked with it" parked

# glibc maps a new semaphore under a name that it then deletes, so criu makes a link beside it.
semaphore() {
	begin
	here tee takes.py >/dev/null <<-'PY'
		import _multiprocessing, mmap, os, signal
		signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
		lock = _multiprocessing.SemLock(1, 1, 1, "/lock", False)
		fd = os.open("/dev/shm/block", os.O_RDWR | os.O_CREAT)
		os.unlink("/dev/shm/block")
		os.write(fd, b"kept")
		print("ready", flush=True)
		signal.sigwait([signal.SIGUSR1])
		print(lock.acquire(False), os.pread(fd, 9, 0).decode(), flush=True)
		signal.pause()
	PY
	job=$(here mosix-run -d -o out -n n1 python3 takes.py)
	trap 'here mosixctl kill -KILL "$job" 2>/dev/null || true' EXIT
	wait_for 20 here grep -qx ready out
	lab sh -u bob n1 bash -c 'cd /dev/shm; touch link_remap.{1..99} block block.cr.{1..9}.ghost'
	wait_for 20 here mosixctl migrate "$job" n2
	wait_for 20 here mosixctl checkpoint "$job" saved
	adds_up_to 'True kept'
	kill_job
	assert_match "$(fails here mosix-run -d --restore saved 2>&1)" '/dev/shm/.* has changed'
	job=$(here mosix-run -d --restore saved --roll-back)
	adds_up_to 'True kept'
	fails here grep False out
}
try "a job moves whatever names others have taken there, and its semaphore is rolled back" semaphore

other_commands() {
	give_input
	assert_eq "$(here sh -c 'echo "cat /dev/shm/input" | mosix-batch --nodes n2')" 7
	assert_eq "$(here sh -c 'echo "all: ; @cat /dev/shm/input" >Makefile; mosix-make --nodes n2')" 7
	here env -C /dev/shm mosix-run --on-end 'cp input copy' true
	wait_for 10 lab sh n1 test -s /dev/shm/copy
	assert_status 125 here mosix-run --own-shm --spread true
}
try "the same holds for mosix-batch, mosix-make and --on-end" other_commands

# The pool's locks are deleted files in /dev/shm, which its processes map.
travels() {
	begin
	here tee pool.py >/dev/null <<-'PY'
		import multiprocessing, os, time
		from multiprocessing.shared_memory import SharedMemory
		memory = SharedMemory("counter", create=True, size=8)
		with multiprocessing.Pool(2) as pool, open("/dev/shm/log", "w", 1) as log:
		    while not os.path.exists("/dev/shm/stop"):
		        memory.buf[0] = pool.apply(abs, [-42])
		        print(memory.buf[0], file=log)
		        time.sleep(0.05)
		memory.unlink()
	PY
	job=$(here mosix-run -d -o out -n n2 python3 pool.py)
	goes_on
	for node in n1 n2; do
		wait_for 20 here mosixctl migrate "$job" "$node"
		goes_on
	done
	wait_for 20 here mosixctl checkpoint "$job" saved
	kill_job
	job=$(here mosix-run -d -n n1 --restore saved)
	goes_on
	at_home ': >stop'
	here mosixctl wait "$job"
	assert_eq "$(at_home 'sort -u log')" 42
}
log_lines() { at_home 'cat log 2>/dev/null | wc -l'; }
has_more_lines() { [ "$(log_lines)" -gt "$1" ]; }
goes_on() { wait_for 20 has_more_lines "$(log_lines)"; }
try "a pool keeps it through moves and a restore" travels

campaign || exit 0

deep() {
	begin
	assert_match "$(leaves n1 'echo 1 >top; mkdir -p $(seq -s / 300)')" 'are lost: .*too long'
	assert_eq "$(at_home 'cat top')" 1
}
try "a tree that is too deep costs no other file" deep

moves() {
	wait_for 20 here mosixctl migrate "$job" n1
	wait_for 20 here mosixctl park "$job"
	wait_for 20 here mosixctl migrate "$job" n2
	assert_eq "$(at_home 'ls -A')" ''
}
try "a job that has moved and was parked delivers once, at its end" killed moves

cut_off() {
	begin
	job=$(here mosix-run --own-shm -d -n n2 sh -c 'echo 42 >/dev/shm/result; : >ready; exec sleep 1001')
	wait_for 10 here test -e ready
	wait_for 10 lab sh n2 pgrep -fx 'sleep 1001'
	trap 'lab net n2 heal' EXIT
	lab net n2 cut
	lab sh n2 sh -c 'kill $(pgrep -fx "sleep 1001")'
	wait_for 60 fails no_link_down
	lab net n2 heal
	assert_status 143 here mosixctl wait "$job"
	assert_eq "$(at_home 'cat result')" 42
}
try "the delivery waits for a link that is cut" cut_off

withheld() {
	begin
	trap 'lab sh n1 sh -c "rm /etc/mosix/exports; systemctl reload mosixd"' EXIT
	lab sh n1 sh -c 'echo "/dev/shm n2 none" >/etc/mosix/exports; systemctl reload mosixd'
	wait_for 10 fails lab sh n2 ls /run/mosix/mfs/1/dev/shm
	assert_match "$(leaves n2 'echo 42 >result')" 'the rest is in'
	assert_eq "$(here sh -c 'cat dev-shm.job-*/result; ls -A /dev/shm')" 42
}
try "a node that may not use home's /dev/shm delivers to the job's directory" withheld

avoids() { # PATTERN
	give_input
	assert_match "$(finds mosix-run -n n2 2>&1)" "$1"
	assert_eq "$(finds mosix-run --best --on n1,n2)" 7
	job=$(here mosix-run -d -n n1 sleep 1000)
	assert_match "$(here mosixctl migrate "$job" n2 2>&1)" "$1"
	kill_job
	assert_eq "$(here sh -c 'yes "cat /dev/shm/input; sleep 1" | head -n 8 | mosix-batch --queue --nodes n1,n2' | xargs)" '7 7 7 7 7 7 7 7'
}
withheld_from_job() {
	trap 'lab sh n1 sh -c "rm /etc/mosix/exports; systemctl reload mosixd"' EXIT
	lab sh n1 sh -c 'echo "/dev/shm n2 none" >/etc/mosix/exports; systemctl reload mosixd'
	wait_for 10 fails lab sh n2 ls /run/mosix/mfs/1/dev/shm
	avoids 'may not use the /dev/shm'
}
try "a job with home's /dev/shm avoids such a node" withheld_from_job
