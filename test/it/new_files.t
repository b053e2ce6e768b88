#!/bin/bash
# Checks the files that a job creates away from home.
# wide: home takes a name first, or changes a new directory; a second mount; crashes during creations
# time limit: 600 s
# threads: yes
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
lab_need 2
unbalanced
needs_fail_points
work=$job_base/work/j
on_exit 'each_node_up rm -rf /run/mosix-fail; lab sh n1 umount /srv/again 2>/dev/null'
test_number mfs/busy-ms 60000 n2

at_home() { lab sh -u alice n1 env -C "$work" bash -ec "$1"; }
crash() { kill_listed "$1" pgrep -x "$2"; }
go() { lab sh n2 pkill -USR1 -x ready; }

# begin BEFORE AFTER: starts the job "j" on n2, which runs the Python code BEFORE, makes 20 files and waits for "go".
# Then it makes five more, and runs AFTER.
begin() {
	lab sh n1 sh -c 'pkill -KILL -u alice; true'
	wait_for 20 fails lab sh n2 pgrep -u alice
	job_dir j
	lab push n1 - "$work/job.py" <<-PY
		import os, signal
		def make(n):
		    fd = os.open(f"{n}", os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o400, dir_fd=new)
		    os.write(fd, b"%d " % n); os.fchmod(fd, 0o444); os.utime(fd, (n, n)); os.close(fd)
		signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
		$1
		os.mkdir("new"); new = os.open("new", os.O_PATH)
		for n in range(10, 30): make(n)
		os.write(os.open("/proc/self/comm", os.O_WRONLY), b"ready"); signal.sigwait([signal.SIGUSR1])
		for n in range(30, 35): make(n)
		$2
	PY
	job_start j -n n2 -- 'python3 -u job.py'
	wait_for 20 lab sh n2 pgrep -x ready
}
assert_files() { assert_eq "$(at_home 'cat new/*; stat -c "%Y %a" new/*' | xargs)" "$(echo {10..34} {10..34}\ 444)"; }

# The server's watch thread stands still, so the job's node does not hear of the changes at home in time.
shares_names() {
	begin 'open("mine", "w").close()
def attempt(call, name):
    try: call(name)
    except OSError as e: print(name, e.strerror)
create = make; make = lambda n: attempt(create, n)' 'attempt(os.unlink, "mine")'
	trap 'lab sh n1 rm -f /run/mosix-fail/mfs.watch{,.reached}' EXIT
	test_number mfs/watch pause n1
	wait_for 20 lab sh n1 test -e /run/mosix-fail/mfs.watch.reached
	at_home 'echo theirs >new/31; mv mine taken'
	go
	job_wait j 20
	assert_eq "$(at_home 'cat out new/31')" $'31 File exists\nmine No such file or directory\ntheirs'
}
try "a job survives if home takes a name first, or renames the job's new file" shares_names

read_only_file() {
	begin '' ''
	test_number mfs/changed kill n1
	go
	job_wait j 40
	fails lab sh n1 test -e /run/mosix-fail/mfs.changed
	assert_files
}
try "the creation of a read-only file survives a crash of mosix-mfsd" read_only_file

two_mounts() {
	lab sh n1 sh -c 'mkdir -p /srv/again; mount --bind /home/alice /srv/again'
	begin '' 'os.mkdir("/srv/again/work/j/new/x"); os.stat("new/x")'
	go
	job_wait j 20
	wait_for 20 lab sh n1 umount /srv/again
}
try "a job sees its own change through another mount of the directory" two_mounts

# The server's watch thread stands still, so only the reply that shows the job "flag" can bring the recalls.
sees_home() {
	begin 'os.mkdir("own"); open("own/a", "w").write("old"); make = int' \
		'assert os.path.exists("flag"); print(open("own/a").read(), os.path.exists("own/d"))'
	test_number mfs/watch pause n1
	wait_for 20 lab sh n1 test -e /run/mosix-fail/mfs.watch.reached
	at_home 'printf new >a; mv a own/a; : >own/d; : >flag'
	go
	job_wait j 20
	lab sh n1 rm /run/mosix-fail/mfs.watch{,.reached}
	assert_eq "$(at_home 'cat out')" 'new True'
}
try "a job that has seen a change at home sees the earlier ones" sees_home

unpacks() { # [NODE PROGRAM]
	job_dir j
	at_home 'tar -C /usr -cf all.tar include; mkdir there'
	job_start j -n n2 -- 'sh -c "tar -C there -xpf all.tar; sleep 0.5"'
	[ $# = 0 ] || { needs_repeats && wait_for 20 at_home '[ $(find there | wc -l) -gt 200 ]' && crash "$@"; }
	job_wait j 60
	assert_eq "$(at_home 'cat err; tar -C there -df all.tar | grep -v "[UG]id differs"; diff -r --no-dereference {/usr,there}/include')" ''
}
lab sh n2 rm /run/mosix-fail/mfs.busy-ms
try "tar unpacks /usr/include" unpacks
try "... while mosix-mfsd crashes" unpacks n1 mosix-mfsd
try "... while mosix-mfs crashes" unpacks n2 mosix-mfs
