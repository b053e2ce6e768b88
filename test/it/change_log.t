#!/bin/bash
# Checks the log of changes, with which a job away from home goes on before its new files have arrived there.
# wide: jobs have none by default; nobody hears from the job before home has its files; own files; refused records; crashes and a cut link
# time limit: 600 s
# threads: yes
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
. "${0%/*}/change_log.sh"
lab_need 3
unbalanced
needs_fail_points
work=$job_base/work/j
on_exit 'lab net n2 heal >/dev/null 2>&1; each_node_up rm -rf /run/mosix-fail /tmp/sign{,.ckpt}; lab sh n1 umount /srv/again /mfs 2>/dev/null'
on_exit set_change_log
lab sh n1 sh -c 'mkdir -p /mfs && { mountpoint -q /mfs || mount -t mfs mosix /mfs; }'
test_number mfs/busy-ms 60000 n2
test_number mfs/streak-ms 60000 n2
test_number mfs/writes-idle-ms 60000 n1
relayed_output

at_home() { lab sh -u alice n1 env -C "$work" bash -ec "$1"; }
has_stage() { lab sh n2 pgrep -x "$1"; }
resume_log() { lab sh n1 sh -c 'rm -f /run/mosix-fail/mfs.apply*'; }
crash() { kill_listed "$1" pgrep -x "$2"; }
go() { lab sh n2 pkill -USR1 -x ready; }

# begin BEFORE AFTER [OPTION...]: starts the job "j" on n2, and waits for its stage "ready". After "go" it makes five
# files, reaches the stage "ahead", and runs the Python code AFTER. A stage is its process's name, which no log holds up.
begin() {
	resume_log
	lab sh n1 sh -c 'pkill -KILL -u alice; true'
	wait_for 20 fails lab sh n2 pgrep -u alice
	job_dir j
	lab push n1 - "$work/job.py" <<-PY
		import fcntl, os, signal, socket, time
		def stage(name): os.write(comm, name.encode())
		def make(n):
		    fd = os.open(f"{n}", os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o400, dir_fd=new)
		    os.write(fd, b"%d " % n); os.fchmod(fd, 0o444); os.utime(fd, (n, n)); os.close(fd)
		comm = os.open("/proc/self/comm", os.O_WRONLY)
		signal.pthread_sigmask(signal.SIG_BLOCK, go := [signal.SIGUSR1, signal.SIGUSR2])
		$1
		os.mkdir("new"); new = os.open("new", os.O_PATH)
		for n in range(10, 30): make(n)
		os.mkdir("drained"); stage("ready"); is_watched = signal.sigwait(go) == signal.SIGUSR2
		for n in range(30, 35): make(n)
		stage("ahead")
		if is_watched: signal.sigwait(go)
		$2
	PY
	job_start j -n n2 "${@:3}" -- 'python3 -u job.py'
	wait_for 20 has_stage ready
}
# Like "go", but home applies nothing. The job stays at "ahead" until the test has seen it there.
run_ahead() {
	test_number mfs/apply pause n1
	lab sh n2 pkill -USR2 -x ready
	wait_for 20 lab sh n2 pkill -USR2 -x ahead
	fails at_home 'test -e new/30'
}
assert_files() { assert_eq "$(at_home 'cat new/*; stat -c "%Y %a" new/*' | xargs)" "$(echo {10..34} {10..34}\ 444)"; }

# ---------------------------------------------------------------- the default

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
try "by default a job survives if home takes a name first, or renames the job's new file" shares_names

# ---------------------------------------------------------------- the promise

set_change_log yes

held() { # BEFORE AFTER SIGN...: the command SIGN succeeds once somebody has heard from the job
	begin "$1" "$2"
	run_ahead
	sleep 0.5 # nothing shows that a sign is being held
	fails "${@:3}"
	resume_log
	wait_for 20 "${@:3}"
	assert_files
}
stay='; time.sleep(99)'
try "the job runs ahead of home, but its output waits" held '' "print('sign')$stay" at_home 'test -s out'
try "... so does a file on another disk" held 'f = open("/tmp/sign", "ab", 0)' "f.write(b'x')$stay" at_home 'test -s /tmp/sign'
try "... a file on a third node" held 'd = os.open("/mfs/3/tmp", 0)' "os.mkdir('sign', dir_fd=d)$stay" lab sh n3 test -e /tmp/sign
try "... a signal" held '' "os.kill(os.getppid(), signal.SIGSTOP)$stay" lab sh n1 pgrep -u alice -r T
try "... a socket" held '' "s = socket.socket(); s.bind(('', 4711)); stage('bound')$stay" has_stage bound
lock='f = os.open("/tmp/sign", os.O_RDWR | os.O_CREAT); fcntl.flock(f, fcntl.LOCK_EX); os.close(os.dup(f))'
try "... an unlock" held "$lock" "fcntl.flock(f, fcntl.LOCK_UN)$stay" at_home 'flock -n /tmp/sign true'
try "... the close of a locked file" held "$lock" "os.close(f)$stay" at_home 'flock -n /tmp/sign true'
try "... and fsync" held 'f = open("/tmp/sign")' "os.fsync(f); stage('synced')$stay" has_stage synced

exits() { # [COMMAND]
	begin '' 'stage("ready"); signal.sigwait([signal.SIGUSR1]); os._exit(0)'
	test_number mfs/apply pause n1
	go
	wait_for 20 lab sh n1 test -e /run/mosix-fail/mfs.apply.reached
	wait_for 20 go
	wait_for 20 fails has_stage 'ready|ahead'
	eval "${1:-}"
	sleep 0.5
	fails job_ended j
	resume_log
	job_wait j 30
	assert_files
}
try "its exit status waits" exits
try "... also through a restart of mosixd" exits 'lab sh n2 systemctl restart mosixd; wait_for 10 no_link_down'

moves() {
	needs_moves
	begin '' 'f = os.open("open", os.O_WRONLY | os.O_CREAT, dir_fd=new); stage("ready"); signal.sigwait([signal.SIGUSR1])
os.write(f, b"late"); os.rename("new/open", "open")'
	test_number mfs/apply pause n1
	go
	wait_for 20 lab sh n1 test -e /run/mosix-fail/mfs.apply.reached
	lab sh n1 mosixctl migrate "$(job_id j)" n3 &
	sleep 0.5
	assert_eq "$(job_field j node)" 2
	resume_log
	wait $!
	lab sh n3 pkill -USR1 -x ready
	job_wait j 20
	assert_files
	assert_eq "$(at_home 'cat open')" late
}
try "a move waits, and takes a new open file along" moves

no_checkpoint() {
	begin '' 'time.sleep(999)'
	run_ahead
	lab sh -u alice n1 mosixctl checkpoint "$(job_id j)" /tmp/sign.ckpt >"$test_tmp/output" 2>&1 &
	sleep 3 # the guest gives up, but its answer waits like all others
	fails at_home 'test -e /tmp/sign.ckpt'
	resume_log
	wait $! || grep 'have not reached its home' "$test_tmp/output"
}
try "so does a checkpoint" no_checkpoint

own_view() {
	begin '' 'for n in range(40, 90):
    f = os.open(f"{n}", os.O_WRONLY | os.O_CREAT, 0o666, dir_fd=new); os.write(f, b"text"); path = f"/proc/self/fd/{f}"
    [lambda: os.ftruncate(f, 2), lambda: os.link(f"new/{n}", f"link{n}"), lambda: open(path, "a").write("more"), int][n % 4]()
    os.utime(f); os.lseek(f, 0, os.SEEK_END); os.write(f, b"."); s = os.fstat(f); os.close(f)
    print(s.st_ino % 2**48, s.st_size, s.st_nlink, "%d.%09d" % divmod(s.st_mtime_ns, 10**9), open(f"new/{n}").read())'
	go
	job_wait j 20
	at_home 'for n in {40..89}; do echo $(stat -c "%i %s %h %.9Y" new/$n) $(cat new/$n); done | diff - out'
	assert_eq "$(at_home 'cat new/4[0-3]')" te.text.textmore.text.
}
try "the job sees home's inode numbers and times" own_view

without_log() { # BEFORE [OPTION...]
	begin "$1" '' "${@:2}"
	test_number mfs/apply error n1
	go
	job_wait j 20
	assert_files
}
switched_off() {
	trap 'set_change_log yes' EXIT
	set_change_log no
	without_log ''
}
try "a job has no log after it has used a socket" without_log 'socket.socket().connect_ex(("10.77.0.1", 9))'
try "... without the tether" without_log '' --no-tether
try "... or with change_log = no" switched_off

# ---------------------------------------------------------------- failures

refused() { # AFTER [COMMAND]
	begin 'open("good", "w").write("good")' "$1"
	run_ahead
	at_home 'echo theirs >new/31'
	eval "${2:-}"
	resume_log
	wait_for 30 job_ended j
	assert_match "$(at_home 'cat rc err')" '^[1-9].*could not create 31 \(File exists\)'
	assert_eq "$(at_home 'cat out good new/3?')" 'good30 theirs'
	wait_for 20 fails lab sh n2 pgrep -u alice
}
try "a refused record fails the job, and nothing later happens" refused 'print("done"); os.rename("new/30", "good")'
try "... also if the job is silent" refused 'time.sleep(999)'
try "... or if the server has crashed in between" refused 'print("done")' 'crash n1 mosix-mfsd'

survives() { # COMMAND
	needs_repeats
	begin '' 'os.stat("new/34"); print(len(os.listdir("new")))'
	run_ahead
	eval "$1"
	resume_log
	job_wait j 40
	assert_files
	assert_eq "$(at_home 'cat out')" 25
	wait_for 20 fails lab sh n1 sh -c "ls -l /proc/\$(pgrep -x mosix-mfsd)/fd | grep $work/new/"
}
try "the log survives a crash of mosix-mfs" survives 'crash n2 mosix-mfs'
try "... of mosix-mfsd" survives 'crash n1 mosix-mfsd'
try "... of both, after home has applied it and a cut link has lost the replies" survives \
	'lab net n2 cut; resume_log; wait_for 20 assert_files; crash n1 mosix-mfsd; crash n2 mosix-mfs; lab net n2 heal'
try "... and a frozen mosix-mfs" survives \
	'lab sh n2 pkill -STOP -x mosix-mfs; resume_log; wait_for 20 assert_files; lab sh n2 pkill -CONT -x mosix-mfs'

dies_at() { # FAIL-POINT
	needs_repeats
	begin '' ''
	test_number "$1" kill n2
	go
	job_wait j 40
	fails lab sh n2 test -e "/run/mosix-fail/${1/\//.}"
	assert_files
}
for point in unborn record settle; do try "mosix-mfs dies at mfs/$point" dies_at mfs/$point; done

read_only_file() {
	begin '' '' --no-tether
	test_number mfs/changed kill n1
	go
	job_wait j 40
	fails lab sh n1 test -e /run/mosix-fail/mfs.changed
	assert_files
}
try "without a log, the creation of a read-only file survives a crash of mosix-mfsd too" read_only_file

# ---------------------------------------------------------------- own files

# mosixd gives up a mount whose mosix-mfs dies early eight times. A new one counts afresh.
lab sh n2 sh -c 'systemctl reset-failed mosixd; systemctl restart mosixd'
wait_for 20 no_link_down
test_number mfs/mirror-ms 600000 n1 n2
own='os.mkdir("own"); os.chdir("own")
def put(name, flags, text): f = os.open(name, os.O_WRONLY | flags, 0o644); os.write(f, text); os.close(f)
for name in "abc": put(name, os.O_CREAT, b"old ")
here = os.open(".", os.O_PATH); os.chdir("..")'
changes='os.fchdir(here); os.unlink("c"); put("a", os.O_APPEND, b"1 "); put("a", os.O_APPEND, b"2 ")
put("b", os.O_TRUNC, b"3"); os.chmod("b", 0o400); stage("changed"); signal.sigwait(go); print(*sorted(os.listdir()))'
are_changes_home() { [ "$(at_home 'cat own/[ab]; stat -c " %a" own/b')" = 'old 1 2 3 400' ]; }
change_own_files() { # COMMAND
	begin "$own" "$changes"
	run_ahead
	wait_for 20 lab sh n2 pkill -USR1 -x changed
	assert_eq "$(at_home 'stat -c %s own/[abc]' | xargs)" '4 4 4'
	eval "$1"
	resume_log
}
own_files() { # COMMAND NAMES
	change_own_files "$1"
	job_wait j 40
	are_changes_home
	assert_eq "$(at_home 'cat out')" "$2"
	wait_for 20 fails lab sh n1 sh -c "ls -l /proc/\$(pgrep -x mosix-mfsd)/fd | grep /own/"
}
lose_replies() { lab net n2 cut && resume_log && wait_for 20 at_home '[ $(stat -c %a own/b) = 400 ]'; }
try "a job appends to, truncates and removes its own files ahead of home" own_files '' 'a b'
try "... through a crash of mosix-mfs" own_files 'needs_repeats; crash n2 mosix-mfs' 'a b'
try "... once, if a new server gets the records again; a new file of that name stays" own_files \
	'lose_replies; crash n1 mosix-mfsd; at_home ": >own/c"; lab net n2 heal' 'a b c'

renamed_at_home() {
	change_own_files 'at_home "mv own/c own/d"'
	wait_for 30 job_ended j
	assert_match "$(at_home 'cat rc err')" '^[1-9].*could not remove c '
	assert_eq "$(at_home 'cat out own/*')" 'old old old '
}
try "the job fails if home has renamed a file that it takes for removed" renamed_at_home

dies_in_open() {
	needs_repeats
	begin "$own" 'put("own/a", os.O_TRUNC, b"1")'
	test_number mfs/own-open kill n2
	go
	job_wait j 40
	fails lab sh n2 test -e /run/mosix-fail/mfs.own-open
	assert_eq "$(at_home 'cat own/a')" 1
}
try "O_TRUNC survives a crash of mosix-mfs" dies_in_open

# mosix-mfs dies after home has removed the file, but before the kernel has its answer.
dies_in_unlink() {
	needs_repeats
	begin "$own; make = int" 'os.unlink("own/c")'
	test_number mfs/record pause n2
	go
	wait_for 20 at_home '[ ! -e own/c ] && echo theirs >own/c'
	crash n2 mosix-mfs
	lab sh n2 rm /run/mosix-fail/mfs.record{,.reached}
	job_wait j 40
	assert_eq "$(at_home 'cat own/c')" theirs
}
try "... and a repeated unlink spares the next file of that name" dies_in_unlink

two_mounts() {
	lab sh n1 sh -c 'mkdir -p /srv/again; mount --bind /home/alice /srv/again'
	begin "$own" 'os.mkdir("/srv/again/work/j/own/x"); os.stat("own/x")'
	go
	job_wait j 20
	wait_for 20 lab sh n1 umount /srv/again
}
try "a job sees its own change through another mount of the directory" two_mounts

deleted_at_home() {
	begin "$own" 'f = os.open("a", os.O_RDWR | os.O_APPEND, dir_fd=here); os.write(f, b"new"); stage("changed")
signal.sigwait(go); os.fsync(f); print(os.pread(f, 9, 0).decode(), os.fstat(f).st_nlink)'
	run_ahead
	wait_for 20 lab sh n2 pkill -USR1 -x changed
	lab sh n1 rm "$work/own/a" /run/mosix-fail/mfs.apply
	job_wait j 20
	assert_eq "$(at_home 'cat out')" 'old new 0'
}
try "an early open works although home deletes the file first" deleted_at_home

# The server's watch thread stands still, so only the reply that shows the job "flag" can bring the recalls.
sees_home() {
	begin "$own"'; make = int' 'assert os.path.exists("flag"); print(open("own/a").read(), os.path.exists("own/d"))'
	test_number mfs/watch pause n1
	wait_for 20 lab sh n1 test -e /run/mosix-fail/mfs.watch.reached
	at_home 'printf new >a; mv a own/a; : >own/d; : >flag'
	go
	job_wait j 20
	lab sh n1 rm /run/mosix-fail/mfs.watch{,.reached}
	assert_eq "$(at_home 'cat out')" 'new True'
}
try "a job that has seen a change at home sees the earlier ones" sees_home

same_as_at_home() {
	local node script='mkdir d; cd d; can() { eval "$1" 2>/dev/null && echo yes || echo no; }
		echo : >f; can ./f; chmod 700 f; can ./f; can "[ -x f ]"
		echo >g; chmod 400 g; can ": >>g"; can "[ -w g ]"; echo >h; chmod 200 h; can "cat h"; can ": <>h"
		echo >i; chmod 500 .; can "rm -f i"; can "[ -w . ]"; chmod 700 .; ls
		echo 1 >j; echo 2 >k; cat j >>k; cat j k >l; cat l; cd ..; rm -rf d'
	job_dir j
	lab push n1 - "$work/script" <<<"$script"
	for node in 1 2; do at_home "mosix-run -L -n $node bash script >$node"; done
	at_home 'grep -q no 1; diff 1 2'
}
try "own files keep their permissions" same_as_at_home
each_node_up rm -f /run/mosix-fail/mfs.{mirror-ms,watch}

# ---------------------------------------------------------------- a real program

unpacks() { # [NODE PROGRAM]
	job_dir j
	at_home 'tar -C /usr -cf all.tar include; mkdir there'
	job_start j -n n2 -- 'sh -c "tar -C there -xpf all.tar; sleep 0.5"'
	[ $# = 0 ] || { needs_repeats && wait_for 20 at_home '[ $(find there | wc -l) -gt 200 ]' && crash "$@"; }
	job_wait j 60
	assert_eq "$(at_home 'cat err; tar -C there -df all.tar | grep -v "[UG]id differs"; diff -r --no-dereference {/usr,there}/include')" ''
}
lab sh n2 rm /run/mosix-fail/mfs.{busy,streak}-ms
try "tar unpacks /usr/include" unpacks
try "... while mosix-mfsd crashes" unpacks n1 mosix-mfsd
try "... while mosix-mfs crashes" unpacks n2 mosix-mfs
