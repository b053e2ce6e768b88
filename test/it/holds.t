#!/bin/bash
# Checks the resources that a job holds when it moves. Its locks move with it, and none is ever lost.
# Pipes may be full, directories may be open, and home may have many mounts.
# wide: locks, full pipes, open directories and mounts survive moves
# campaign: hundreds of mounts, many more moves
# time limit: 400 s
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
lab_need 4
unbalanced

work=$job_base/work/locks
in_work() { lab sh -u "$job_user" n1 sh -c "cd $work && $1"; }
holds() { assert_eq "$(in_work 'cat holds')" "$1" "locks that the job holds"; }

# bytes START: succeeds if a write lock on 5 bytes of file b at START is available
bytes() {
	in_work "python3 -c 'import fcntl; fcntl.lockf(open(\"b\", \"r+\"), fcntl.LOCK_EX | fcntl.LOCK_NB, 5, $1)'"
}

shared_locks_hold() {
	fails in_work 'flock -n -x a true'
	in_work 'flock -n -s a true'
	fails bytes 12
	bytes 40
}

begin() {
	payload_install
	job_dir locks
	job_start locks -- 'python3 /home/alice/payload/locks.py'
	wait_for 10 holds ab
	shared_locks_hold
}

moved() {
	job_move locks "$1"
	shared_locks_hold
}

exclusive_moves() { # DESTINATION
	in_work 'touch exclusive'
	wait_for 10 holds abc
	job_move locks "$1"
	fails in_work 'flock -n -s c true'
	shared_locks_hold
	in_work 'rm exclusive'
	wait_for 10 holds ab
	in_work 'flock -n -x c true'
}

ends() {
	in_work 'touch stop'
	job_wait locks 10
	in_work 'flock -n -x a true'
	bytes 12
}

# A job moves $moves times, cycling through $nodes nodes.
moves=3
nodes=3
! campaign || { moves=20 && nodes=4; }

try_or_end "a job at home holds shared locks" begin
try "a job with an exclusive lock among them leaves home" exclusive_moves n2
for node in n3 $(in_campaign n1 n3) n2; do
	try "the job holds its shared locks after its move to $node" moved $node
done
try "it moves home with an exclusive lock among them" exclusive_moves n1
try "the locks are released when the job ends" ends

# python_job NAME: starts the program on standard input as a job on n2, and waits for its first line
python_job() {
	job_dir "$1"
	lab push n1 - "$job_base/work/$1/job.py"
	job_start "$1" -n n2 -- 'python3 job.py'
	wait_for 10 job_more_lines "$1" 0
}

# Two open files and the process hold overlapping shared locks. At home, /proc/locks shows their kinds.
locks_at_home() {
	local major minor inode file
	# The list has the OFD locks of other labs too, whose disks use the same inode numbers.
	read -r major minor inode < <(lab sh n1 stat -c '%Hd %Ld %i' "$job_base/work/kinds/file")
	printf -v file '%02x:%02x:%d' "$major" "$minor" "$inode"
	lab sh n1 grep " $file " /proc/locks | awk '{ print $2, $7, $8 }' | sort | xargs
}
has_locks_at_home() { assert_eq "$(locks_at_home)" "$1"; }
lock_kinds() {
	python_job kinds <<-'PY'
		import fcntl, os, struct, time
		for start, command in (0, fcntl.F_OFD_SETLK), (1, fcntl.F_OFD_SETLK), (2, fcntl.F_SETLK):
		    fd = os.open("file", os.O_RDWR | os.O_CREAT, 0o600)
		    fcntl.fcntl(fd, command, struct.pack("hhqqi", fcntl.F_RDLCK, 0, start, 5, 0))
		print("locked", flush=True)
		while not os.path.exists("stop"):
		    time.sleep(0.02)
	PY
	job_move kinds n3
	job_move kinds n1
	wait_for 5 has_locks_at_home 'OFDLCK 0 4 OFDLCK 1 5 POSIX 2 6'
	lab sh -u "$job_user" n1 touch work/kinds/stop
	job_wait kinds 10
	wait_for 5 has_locks_at_home ''
}
try "locks of open files and of the process come home as what they were, and leave none behind" lock_kinds

mapped_lock() {
	local node
	python_job mapped <<-'PY'
		import fcntl, mmap, os, time
		fd = os.open("file", os.O_RDWR | os.O_CREAT, 0o600)
		os.ftruncate(fd, 4096)
		pages = mmap.mmap(fd, 4096)
		fcntl.lockf(fd, fcntl.LOCK_SH, 1, 128)
		print("locked", flush=True)
		while not os.path.exists("stop"):
		    time.sleep(0.02)
	PY
	for node in n3 n1 n2 n1; do job_move mapped $node; done
	fails lab sh -u "$job_user" n1 python3 -c 'import fcntl; fcntl.lockf(open("work/mapped/file", "r+"), fcntl.LOCK_EX | fcntl.LOCK_NB)'
	lab sh -u "$job_user" n1 touch work/mapped/stop
	job_wait mapped 10
}
try "a POSIX lock on a mapped file, as SQLite holds one, survives moves" mapped_lock

many_locks() {
	python_job many <<-'PY'
		import fcntl, mmap, os, time
		fd = os.open("file", os.O_RDWR | os.O_CREAT, 0o600)
		os.ftruncate(fd, 4096)
		pages = mmap.mmap(fd, 4096)
		child = os.fork()
		for byte in range(2 if child else 0, 200, 4):
		    fcntl.lockf(fd, fcntl.LOCK_SH, 1, byte)
		if child:
		    while not os.path.exists("child"):
		        time.sleep(0.02)
		    print("locked", flush=True)
		else:
		    open("child", "w").close()
		while not os.path.exists("stop"):
		    time.sleep(0.02)
	PY
	job_move many n3
	job_move many n1
	assert_eq "$(lab sh n1 sh -c "grep -c \"POSIX.*:\$(stat -c %i $job_base/work/many/file) \" /proc/locks")" 100 locks
	lab sh -u "$job_user" n1 touch work/many/stop
	job_wait many 10
}
try "two processes keep fifty such locks each" many_locks

# ---------------------------------------------------------------- rotated logs

in_log() { lab sh -u "$job_user" n1 sh -c "cd work/log && $1"; }

names_rotated_file() {
	job_dir log
	in_log 'echo old >log'
	job_start log -n n2 -- "sh -c 'exec 3<log; echo ready; exec sleep 1000'"
	wait_for 10 job_more_lines log 0
	in_log 'mv log log.1 && echo new >log'
	fails lab sh n1 mosixctl migrate "$(job_id log)" n3 >"$test_tmp/out" 2>&1
	assert_match "$(cat "$test_tmp/out")" "process [0-9]+ uses $job_base/work/log/log, whose name now belongs to another"
	lab sh n1 mosixctl kill -TERM "$(job_id log)"
	wait_for 10 job_ended log
}
try "a move that a rotation prevents names the file and the process" names_rotated_file

# ---------------------------------------------------------------- pipes

# Nothing reads the job's output, and the job reads no input, until the file "go" exists.
begin_pipes() {
	job_dir pipes
	lab sh -u "$job_user" n1 bash -c 'cd work/pipes
		later() { until [ -e go ]; do sleep 0.05; done; wc -c >$1; }
		head -c 3000000 /dev/zero | mosix-run -J pipes -- python3 /home/alice/payload/pipes.py \
			2> >(later err) > >(later out); echo $? >rc' >/dev/null 2>&1 </dev/null &
	wait_for 20 lab sh n1 test -e $job_base/work/pipes/full
}

nothing_is_lost() {
	lab sh -u "$job_user" n1 touch work/pipes/go
	job_wait pipes 20
	wait_for 10 lab sh n1 sh -c "cd $job_base/work/pipes && [ -s out ] && [ -s err ]"
	assert_eq "$(lab sh n1 sh -c "cd $job_base/work/pipes && cat out err | tr '\n' ' ' && echo 3000000")" \
		"$(lab sh n1 cat $job_base/work/pipes/counts)" "bytes of output, error, input"
}

try_or_end "a job with large pipes runs" begin_pipes
for node in n2 n3 n1; do
	try "the job moves to $node with full pipes of the maximum size" job_move pipes $node
done
try "no byte in the pipes is lost" nothing_is_lost

# Shell scripts use a deleted fifo as a semaphore. This one is made away from home.
deleted_fifo() {
	local node
	job_dir fifo
	job_start fifo -n n2 -- "sh -c 'mkfifo -m 640 p; exec 3<>p; rm p; echo token >&3; echo ready
		until [ -e stop ]; do sleep 0.05; done; head -n 1 <&3; stat -L -c \"%F %h %a %U %G\" /dev/fd/3; ls'"
	wait_for 10 job_more_lines fifo 0
	for node in n3 n1 n2; do job_move fifo $node; done
	lab sh -u "$job_user" n1 touch work/fifo/stop
	job_wait fifo 10
	assert_eq "$(lab sh n1 cat $job_base/work/fifo/out | xargs)" 'ready token fifo 0 640 alice alice err out stop'
}
try "a job with a deleted fifo moves between other nodes, home and away" deleted_fifo

deleted_link() {
	local node
	python_job link <<-'PY'
		import os, time
		os.symlink("target", "link")
		fd = os.open("link", os.O_PATH | os.O_NOFOLLOW)
		os.unlink("link")
		print("ready", flush=True)
		while not os.path.exists("stop"):
		    time.sleep(0.02)
		print(os.readlink("", dir_fd=fd), os.fstat(fd).st_nlink, os.path.lexists("link"))
	PY
	for node in n3 n1 n2; do job_move link $node; done
	lab sh -u "$job_user" n1 touch work/link/stop
	job_wait link 10
	assert_eq "$(lab sh n1 cat $job_base/work/link/out | xargs)" 'ready target 0 False'
}
! campaign || try "so does a job that holds a deleted symbolic link" deleted_link

# ---------------------------------------------------------------- directories

begin_directory() {
	job_dir directory
	job_start directory -- "python3 -c 'import os, time
fd = os.open(\".\", os.O_RDONLY)
while not os.path.exists(\"stop\"): time.sleep(0.02)
print(sorted(os.listdir(fd)))'"
	job_move directory n2
	job_move directory n3
	job_move directory n1
	lab sh -u "$job_user" n1 touch work/directory/stop
	job_wait directory 10
	assert_eq "$(lab sh n1 cat $job_base/work/directory/out)" "['err', 'out', 'stop']"
}
try "a job with an open directory moves" begin_directory

# ---------------------------------------------------------------- ended children

zombies() {
	job_dir zombies
	lab push n1 - $job_base/work/zombies/job.py <<-'PY'
		import ctypes, os, struct, time
		def set_action(signal, action):  # the C library refuses its own signals, 32 and 33
		    assert ctypes.CDLL(None).syscall(13, signal, struct.pack("4Q", action, 0, 0, 0), None, 8) == 0
		codes = {}
		set_action(32, 0)
		set_action(33, 0)
		for code in 0, 3, 127, 128, 200, 255, -9, -15, -32, -33, -64:
		    pid = os.fork()
		    if not pid:
		        os._exit(code) if code >= 0 else os.kill(os.getpid(), -code)
		    os.waitid(os.P_PID, pid, os.WEXITED | os.WNOWAIT)
		    codes[pid] = code
		# The restore of a child must not use its parent's actions; 1 is SIG_IGN.
		set_action(32, 1)
		set_action(33, 1)
		print("ready", flush=True)
		while not os.path.exists("stop"):
		    time.sleep(0.05)
		for pid, code in codes.items():
		    assert open(f"/proc/{pid}/comm").read() == "python3\n"
		    os.kill(pid, 0)
		    assert os.waitid(os.P_PID, pid, os.WEXITED | os.WNOWAIT).si_uid == os.getuid()
		    assert os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]) == code, code
	PY
	job_start zombies -n n1 -- 'python3 job.py'
	wait_for 30 job_more_lines zombies 0
	job_move zombies n2
	job_move zombies n1
	lab sh -u "$job_user" n1 touch work/zombies/stop
	job_wait zombies 30
}
try "children that have ended keep their names and statuses" zombies

dumped_core() {
	job_dir core
	lab push n1 - $job_base/work/core/job.py <<-'PY'
		import os, resource, time
		if not os.fork():
		    resource.setrlimit(resource.RLIMIT_CORE, resource.getrlimit(resource.RLIMIT_CORE)[1:] * 2)
		    os.abort()
		print(os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOWAIT).si_code == os.CLD_DUMPED, flush=True)
		while not os.path.exists("stop"):
		    time.sleep(0.05)
	PY
	job_start core -n n1 -- 'python3 job.py'
	wait_for 30 job_more_lines core 0
	lab sh n1 mosixctl migrate "$(job_id core)" n2 >"$test_tmp/out" 2>&1
	lab sh -u "$job_user" n1 touch work/core/stop
	job_wait core 30
	lab sh n1 grep -q True $job_base/work/core/out || skip "this machine writes no core dumps"
	assert_match "$(cat "$test_tmp/out")" 'no longer reports that it dumped core'
}
try "the user is told that such a child forgets its core dump" dumped_core

# ---------------------------------------------------------------- walks through trees

# These programs compare device numbers while they walk a tree: find, du, and Python's rmtree (like rm -r).
walks() { # OPTION...
	local i refused=0
	job_dir walk
	lab push n1 - $job_base/work/walk/walk.sh <<-'SH'
		n=0
		until [ -e stop ]; do
			mkdir -p t/a/b/c/d t/e/f/g t/h && : >t/a/b/c/d/file || exit
			find t -type d | wc -l
			du t | wc -l
			python3 -c 'import os, shutil; shutil.rmtree("t"); print(os.path.exists("t"))'
			n=$((n + 1))
		done
		echo $n >&2
	SH
	job_start walk "$@" -- 'sh walk.sh'
	for ((i = 1; i <= moves; i++)); do
		until lab sh n1 mosixctl migrate "$(job_id walk)" n$((i % nodes + 1)) >"$test_tmp/out" 2>&1; do
			assert_match "$(cat "$test_tmp/out")" 'read.* directory|directory.*reading|vfork'
			refused=$((refused + 1))
			[ $refused -lt 30 ]
		done
	done
	echo "# $moves moves, $refused refused"
	! campaign || [ $refused -le $moves ]
	lab sh -u "$job_user" n1 touch work/walk/stop
	job_wait walk 30
	assert_eq "$(lab sh n1 sh -c "cd $job_base/work/walk && cat rc && sort -u out | tr '\n' ' '")" "0
9 False " "exit status and what each walk found"
	assert_match "$(lab sh n1 cat $job_base/work/walk/err)" '^[0-9]+$'
}
try "a job that constantly walks directories moves, and every walk is complete" walks
try "... also without a tether" walks --no-tether

deep_walk() {
	local job said
	job_dir deep
	job=$(lab sh -u "$job_user" n1 env -C work/deep mosix-run -d -n n1 python3 -c 'import os, time
path = "/".join([200 * "x"] * 15)
os.makedirs(path); [os.mkdir(f"{path}/{n:0200}") for n in range(500)]
walk = os.scandir(path); next(walk); open("ready", "w").close(); time.sleep(1000)')
	wait_for 20 lab sh n1 test -e $job_base/work/deep/ready
	said=$(lab sh n1 mosixctl migrate "$job" n2 2>&1) || true
	lab sh n1 mosixctl kill -KILL "$job"
	assert_status 137 lab sh n1 mosixctl wait "$job"
	assert_match "$said" 'is reading the directory'
}
try "... and does not move while it reads a directory with a long path" deep_walk

# cp knows the directory that it has made by its numbers. Here it waits at a FIFO, with no directory open.
copy_into_itself() {
	job_dir itself
	lab sh -u "$job_user" n1 sh -c 'cd work/itself && rm -rf dir && mkdir dir && mkfifo dir/fifo'
	job_start itself -n n2 -- "sh -c '! cp --copy-contents -R dir dir'"
	wait_for 20 lab sh n1 test -d $job_base/work/itself/dir/dir
	job_move itself n1
	lab sh -u "$job_user" n1 sh -c ': >work/itself/dir/fifo'
	job_wait itself 30
	assert_match "$(lab sh n1 cat $job_base/work/itself/err)" 'into itself'
}
try "cp -r notices after a move that it copies a directory into itself" copy_into_itself

# cp skips a file whose device number changes between stat() and open().
copies() { # COMMAND
	local i
	job_dir copy
	lab sh -u "$job_user" n1 sh -c 'cd work/copy && mkdir from to && cd from && seq 200 | xargs touch'
	job_start copy --no-tether -- "bash -ec 'until [ -e stop ]; do $1 from/* to >log; rm to/{1..100}; done'"
	for ((i = 1; i <= moves; i++)); do
		lab sh n1 mosixctl migrate "$(job_id copy)" n$((i % 2 + 1))
	done
	lab sh -u "$job_user" n1 touch work/copy/stop
	job_wait copy 30
	assert_eq "$(lab sh n1 sh -c "cd $job_base/work/copy && cat rc err")" 0 "exit status and errors"
}
try "such a job does not move between its stat() and its open() of a file" copies cp
try "... nor if it prints the file's name in between" copies 'stdbuf -o0 install -v'

# A move rarely falls between a program's lstat() and fstat() of a directory, so this job does nothing else.
stats_agree() {
	local i
	job_dir looks
	lab push n1 - $job_base/work/looks/looks.py <<-'PY'
		import os
		n = 0
		while not os.path.exists("stop"):
		    a = os.lstat(".")
		    fd = os.open(".", os.O_RDONLY | os.O_NONBLOCK)
		    b = os.fstat(fd)
		    os.close(fd)
		    n += 1
		    if not os.path.samestat(a, b):
		        print("look", n, a, b, flush=True)
		print("all the same")
	PY
	job_start looks -- 'python3 looks.py'
	for ((i = 1; i <= moves; i++)); do
		job_move looks n$((i % nodes + 1))
	done
	lab sh -u "$job_user" n1 touch work/looks/stop
	job_wait looks 30
	assert_eq "$(lab sh n1 cat $job_base/work/looks/out)" "all the same"
}
try "lstat and fstat of a directory always agree while the job moves" stats_agree

# ---------------------------------------------------------------- mounts

mounts=30
! campaign || mounts=300

mounts() { # mount or umount
	lab sh n1 sh -c "mkdir -p /srv/m && cd /srv/m && for i in \$(seq $mounts); do
		if [ $1 = mount ]; then mkdir -p \$i && mount -t tmpfs -o size=4k m\$i \$i; else umount -l \$i; fi || exit; done"
}

many_mounts() {
	mounts mount
	job_dir mounts
	job_start mounts -- 'sleep 1000'
	job_move mounts n2
	job_move mounts n3
	job_move mounts n1
	lab sh n1 mosixctl kill -TERM "$(job_id mounts)"
	wait_for 20 job_ended mounts
}
on_exit "mounts umount >/dev/null 2>&1"
try "a job moves while its home has $mounts mounts" many_mounts

# Root recreates a job's mounts on each node, and can reach places that the job's user cannot. Here one of the job's
# file systems is unmounted at home, and alice puts a symbolic link to a directory of root into its path.
linked() { # NAME FROM TO ALICE'S-COMMAND
	local point=$job_base/work/$1/way/point node
	job_dir "$1"
	lab sh -u "$job_user" n1 mkdir -p "work/$1/way/point"
	for node in n1 n2; do
		lab sh $node sh -c 'mkdir -p -m 700 /srv/bait && mkdir -p /srv/bait/point && echo "of root" >/srv/bait/point/file'
	done
	lab sh n1 sh -c "mount -t tmpfs -o size=4k m $point && echo own >$point/file"
	job_start "$1" -n "$2" -- "sh -c 'cat way/point/file; until [ -e stop ]; do sleep 0.05; done; cat way/point/file'"
	wait_for 10 lab sh n1 grep -q own "$job_base/work/$1/out"
	lab sh n1 umount -l "$point"
	lab sh -u "$job_user" n1 sh -c "cd work/$1 && $4"
	fails lab sh n1 mosixctl migrate "$(job_id "$1")" "$3" >"$test_tmp/out" 2>&1
	assert_match "$(cat "$test_tmp/out")" "cannot bind .*the job's $point: Too many levels of symbolic links"
	lab sh -u "$job_user" n1 touch "work/$1/stop"
	wait_for 10 job_ended "$1"
	assert_eq "$(lab sh n1 cat "$job_base/work/$1/out")" own "what the job could read"
}
on_exit "for n in n1 n2; do lab sh \$n rm -rf /srv/bait; done"
try "a move away from home follows no symbolic link at a mount point of the job" \
	linked linked n1 n2 'rmdir way/point && ln -s /srv/bait/point way/point'
try "a move home follows no symbolic link in the path to a mount point" \
	linked way n2 n1 'mv way old && ln -s /srv/bait way'
