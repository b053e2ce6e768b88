#!/bin/bash
# Checks that moves and checkpoints use a job's paths with the rights of its user. squash-fs (it/squash/) traces every
# system call on these paths, and gives root no rights there, as NFS does.
# wide: root makes no call on a user's path in a move or a restore, and gives a job no file that is not its own
# time limit: 400 s
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
lab_need 3
unbalanced
needs_fail_points

top=/srv/rights
libexec=/usr/libexec/mosix
on_exit "each_node_up sh -c 'umount -l $top/nfs /usr/bin/tar; rm -rf $top /run/mosix-fail /usr/local/sbin/criu' 2>/dev/null"

as_root() { lab sh n1 sh -ec "$1"; }
as_bob() { lab sh -u bob n1 sh -ec "$1"; }
as_alice() { lab sh -u alice n1 sh -ec "cd $work; $1"; }

prepare() {
	lab root cat /build/test/it/squash/squash-fs >"$test_tmp/squash-fs"
	as_root "mkdir -p $top/disk $top/nfs && install -d -o alice -g alice -m 700 $top/disk/alice"
	lab push n1 "$test_tmp/squash-fs" "$top/squash-fs"
	lab push n1 "$test_dir/../payload/every_file.py" "$top/every_file.py"
	as_root "chmod 755 $top/squash-fs $top/every_file.py
		systemd-run -q --collect $top/squash-fs $top/disk $top/nfs $top/calls"
	wait_for 10 lab sh n1 mountpoint -q "$top/nfs"
}
try_or_end "a file system that squashes root is mounted" prepare

# ---------------------------------------------------------------- helpers

# new_work [PARENT]: gives the step an empty directory of alice, $work
new_work() {
	work=${1:-$top}/work.$steps
	if [ $# = 0 ]; then as_root "install -d -o alice -g alice $work"; else lab sh -u alice n1 mkdir -m 700 "$work"; fi
}

has_lines() { [ "$(as_alice 'wc -l <out')" -ge "$1" ]; }

start_detached() { as_alice "mosix-run -d -n n1 --own-shm -o out $1"; }
start_attached() {
	as_alice "setsid sh -c 'mosix-run -n n1 -J job$steps $1; :' </dev/null >out 2>err &"
	wait_for 20 has_lines 1
	job_id "job$steps"
}

# start COMMAND: starts a job, $job, and waits for its first line
start() {
	job=$("${starter:-start_detached}" "$1")
	on_exit "lab sh n1 mosixctl kill -KILL $job >/dev/null 2>&1"
	wait_for 20 has_lines 1
	assert_eq "$(as_alice 'cat out')" ready
}

# start_python CODE EXPRESSION: starts a job that runs CODE, and prints EXPRESSION for each SIGUSR1
start_python() {
	printf '%s\n' 'import mmap, os, signal' 'signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])' "$1" \
		'print("ready", flush=True)' "while signal.sigwait([signal.SIGUSR1]): print($2, flush=True)" |
		lab sh -u alice n1 sh -c "cat >$work/job.py"
	start "python3 job.py"
}

# answers TEXT: checks the job's answer to SIGUSR1
answers() {
	local lines
	lines=$(as_alice 'wc -l <out')
	as_alice "mosixctl kill -USR1 $job"
	wait_for 20 has_lines $((lines + 1))
	assert_eq "$(as_alice "tail -n +$((lines + 1)) out")" "$1" "the job's answer"
}

# move NODE: moves the job, once the nodes have cleaned up after an earlier move
move() {
	wait_for 10 move_begins "$1"
	cat "$test_tmp/move"
	return "$(<"$test_tmp/move.status")"
}
move_begins() {
	local status=0
	as_alice "mosixctl migrate $job $1" >"$test_tmp/move" 2>&1 || status=$?
	echo $status >"$test_tmp/move.status"
	! grep "is being moved already" "$test_tmp/move"
}

# travels TEXT: moves the job away, on and home; it must answer TEXT on each node
travels() {
	for node in n2 n3 n1; do
		move $node
		answers "$1"
	done
}

end_job() { as_alice "mosixctl kill -KILL $job; ! mosixctl wait $job"; }
save_and_end() { wait_for 4 as_alice "mosixctl checkpoint $job saved" && end_job; }
restore() {
	job=$(as_alice "mosix-run -d --restore saved -n $*") || return
	on_exit "lab sh n1 mosixctl kill -KILL $job >/dev/null 2>&1"
}

# refused PATTERN COMMAND...
refused() {
	local pattern=$1
	shift
	fails "$@" >"$test_tmp/refusal" 2>&1 || { cat "$test_tmp/refusal" && return 1; }
	assert_match "$(cat "$test_tmp/refusal")" "$pattern"
}

# move_despite NODE COMMAND...: runs COMMAND between the dump and the restore of a move
move_despite() {
	local to=$1
	shift
	lab sh "$to" sh -c 'mkdir -p /run/mosix-fail && echo pause >/run/mosix-fail/ckpt.received'
	as_alice "mosixctl migrate $job $to" &
	wait_for 20 lab sh "$to" test -e /run/mosix-fail/ckpt.received.reached
	"$@"
	lab sh "$to" rm -r /run/mosix-fail
	wait $!
}

# wrap_tar NODE COMMAND: makes the node's new guests run the shell COMMAND before each start of tar
wrap_tar() {
	lab sh "$1" sh -ec "mkdir -p $top && cp /usr/bin/tar $top/tar && install /dev/stdin $top/wrapper
		mount --bind $top/wrapper /usr/bin/tar" <<-SH
		#!/bin/sh
		$2
		exec $top/tar "\$@"
	SH
}

changed() { lab sh "$1" stat -c %z "$2"; } # NODE DIRECTORY

# ---------------------------------------------------------------- the trace

# traced OPERATION...: checks that root made no call since the last check, and that criu made each OPERATION as the user
traced() {
	as_root "cat $top/calls && : >$top/calls" >"$test_tmp/calls"
	# To keep other nodes' caches right, the file server looks at what it is about to change for the user.
	assert_eq "$(grep -vE '^user |^capable (lookup|open) .* mosix-mfsd$' "$test_tmp/calls" | sort | uniq -c)" "" "calls of root"
	for operation; do
		grep -qE "^user $operation .* criu$" "$test_tmp/calls" || { echo "criu made no $operation" && false; }
	done
}

kinds="plain mapped directory deleted deleted_with_directory shared_memory kernel other_name fifo unix_socket"

every_file_moves() {
	new_work "$top/nfs/alice"
	as_alice 'install -m 700 /usr/bin/python3 python3'
	start "./python3 $top/every_file.py $kinds"
	travels right
	end_job
	traced lookup open create mknod mkdir link unlink rmdir setattr
}
try "root makes no call on the paths of a job with every kind of file that moves" every_file_moves

lent_file_moves() {
	new_work "$top/nfs/alice"
	printf '%s\n' 'exec 3>/dev/stderr; [ -f /dev/stderr ] && echo first >&3' 'echo ready; until [ -e go ]; do sleep 0.02; done; echo second >&2' |
		lab sh -u alice n1 sh -c "cat >$work/job.sh"
	starter=start_attached start 'sh job.sh'
	move n2
	move n1
	as_alice ': >go'
	wait_for 20 as_alice 'grep -q second err'
	assert_eq "$(as_alice 'cat err')" $'first\nsecond'
	traced
}
try "root makes none on the file that a job has for its standard error at home" lent_file_moves

every_file_is_restored() {
	new_work "$top/nfs/alice"
	start "$top/every_file.py $kinds"
	move n2
	save_and_end
	for node in n2 n1; do
		restore $node --overwrite
		answers right
		end_job
	done
	traced lookup open create mkdir link unlink rmdir setattr
}
try "root makes none when the job is saved and restored" every_file_is_restored

# ---------------------------------------------------------------- files that the user cannot open

own_modes() { # [PARENT OPTION]
	new_work "${@:1:1}"
	start "$top/every_file.py read_only deleted"
	travels right
	save_and_end
	restore n1 "${@:2}"
	answers right
	end_job
}
try "a job writes to a read-only file of its user wherever it runs" own_modes
try "it also does where root has no rights" own_modes "$top/nfs/alice" --overwrite

watches() {
	new_work
	start "$top/every_file.py watch"
	save_and_end
	restore n1
	answers right
	end_job
}
try "a restored job keeps watching a directory" watches

lost_access() {
	new_work
	as_root "cd $work && mkdir -p closed searchable && touch log && chmod 666 log && echo inside >closed/file"
	start_python 'log = os.open("log", os.O_WRONLY)
inside = os.open("closed/file", os.O_RDONLY)
again = os.open("closed/file", os.O_RDONLY)
os.chdir("searchable")' 'os.write(log, b"x"), os.pread(inside, os.fstat(inside).st_size - 1, 0), os.path.basename(os.getcwd())'
	as_root "cd $work && chmod 600 log && chmod 700 closed && chmod 711 searchable"
	travels "1 b'inside' searchable"
	save_and_end
	refused "$work/log open, which its user may no longer open" restore n1
	as_root "chmod 666 $work/log"
	refused "$work/closed/file open, which its user may no longer open" restore n2
	as_root "chmod 711 $work/closed"
	restore n1
	answers "1 b'inside' searchable"
	end_job
}
try "files that the user can no longer open move with the job, but no checkpoint gives them back" lost_access

swapped() {
	new_work
	as_root "echo secret >$work/roots"
	start_python 'roots = os.open("roots", os.O_RDONLY)
own = os.open("own", os.O_RDWR | os.O_CREAT)' 'os.fstat(own).st_uid == os.getuid()'
	as_root "chmod 600 $work/roots"
	refused "$work/own open, which its user may no longer open" \
		move_despite n2 as_root "cd $work && mv own own.old && ln roots own"
	answers True
	end_job
}
try "a file that the job holds for reading is not opened for writing under another name" swapped

namesake='old = os.open("d/file", os.O_RDWR | os.O_CREAT)
os.unlink("d/file")
new = os.open("d/file", os.O_RDWR | os.O_CREAT)'

namesake_in_move() { # MODE PATTERN
	new_work
	as_alice 'mkdir -m 777 d'
	as_bob "echo of bob >$work/d/bobs && chmod $1 $work/d/bobs"
	start_python "$namesake" 'os.pread(new, 9, 0)'
	refused "$work/d/file $2" move_despite n2 as_alice 'mv d/bobs d/file'
	answers "b''"
	end_job
}
try "a deleted file of the same name lets no other user's file in" namesake_in_move 600 'open, which its user'
try "nor a file that the user could open" namesake_in_move 666 'was replaced by another file'

closed_directory() {
	new_work
	as_alice 'mkdir d'
	start_python 'own = os.open("d/file", os.O_RDWR | os.O_CREAT)' 'own'
	save_and_end
	as_root "chown bob $work/d && chmod 700 $work/d"
	# /mfs answers in another way once n2's kernel knows the name.
	lab sh n2 stat "/run/mosix/mfs/1$work/d/file"
	for node in n1 n2; do
		refused "$work/d/file open, which its user may no longer open" restore $node
	done
}
try "a restore does not open the user's own file in a directory that is closed to the user" closed_directory

other_device() {
	new_work
	as_root "cd $work && mkdir disk other && mount -t tmpfs tmpfs disk && mount -t tmpfs tmpfs other
		for d in disk other; do mkdir \$d/d && echo \$d >\$d/d/file; done"
	on_exit "lab sh n1 umount -R -l $work/disk $work/other"
	assert_eq "$(as_alice 'stat -c %i disk/d/file')" "$(as_alice 'stat -c %i other/d/file')" "the inode number"
	start_python 'fd = os.open("disk/d/file", os.O_RDONLY)' 'os.pread(fd, 4, 0)'
	refused "disk/d/file was replaced" move_despite n2 as_root "mount --bind $work/other/d $work/disk/d"
	answers "b'disk'"
	end_job
}
try "a file with the same inode number on another disk is another file" other_device

deleted_during_dump() {
	new_work
	start_python 'fd = os.open("file", os.O_RDWR | os.O_CREAT)
os.write(fd, b"kept")' 'os.pread(fd, 4, 0)'
	lab sh n1 sh -c 'mkdir -p /run/mosix-fail && echo pause >/run/mosix-fail/ckpt.pre-dump'
	as_alice "mosixctl migrate $job n2" &
	wait_for 20 lab sh n1 test -e /run/mosix-fail/ckpt.pre-dump.reached
	as_alice 'rm file'
	lab sh n1 rm -r /run/mosix-fail
	wait $!
	answers "b'kept'"
	end_job
}
try "a file that is deleted during the dump moves as a copy" deleted_during_dump

# This file only looks like such a copy.
deleted_twin() {
	new_work
	as_root "cd $work && for d in disk other twin; do
		mkdir \$d && mount -t tmpfs tmpfs \$d && install -d -o alice \$d/d; done; touch other/d/spacer"
	on_exit "lab sh n1 umount -R -l $work/disk $work/other $work/twin"
	as_alice 'for d in disk other twin; do echo $d >"$d/d/file (deleted)"; done'
	assert_eq "$(as_alice 'stat -c %i disk/d/file*')" "$(as_alice 'stat -c %i twin/d/file*')" "the inode number"
	start_python 'fd, twin = (os.open(d + "/d/file (deleted)", os.O_RDONLY) for d in ("disk", "twin"))
os.unlink("twin/d/file (deleted)")' 'os.pread(fd, 4, 0)'
	refused "disk/d/file .*was replaced" move_despite n2 as_root "mount --bind $work/other/d $work/disk/d"
	answers "b'disk'"
	end_job
}
try "a deleted file with the same inode number on another disk excuses no change" deleted_twin

# A node that has just booted knows no real attributes of home's "/", by which devices are compared.
first_move() {
	new_work
	lab stop n3
	lab start n3
	wait_for 20 no_link_down
	wait_for 20 lab sh n3 mosixctl balance off
	job=$(wait_for 20 as_alice 'mosix-run -n n3 true' && as_alice 'mosix-run -d -n n3 sleep 1000')
	move n2
	end_job
}
try "the first job on a node can leave it" first_move

# ---------------------------------------------------------------- deleted files

foreign_directory() {
	local before
	new_work
	as_alice 'mkdir d'
	start_python 'fd = os.open("d/file", os.O_RDWR | os.O_CREAT)
os.write(fd, b"kept")
os.unlink("d/file")' 'os.pread(fd, 9, 0)'
	save_and_end
	as_root "rmdir $work/d && install -d -o bob -m 700 $work/d"
	before=$(changed n1 "$work/d")
	restore n1
	answers "b'kept'"
	assert_eq "$(changed n1 "$work/d")" "$before" "the time of bob's directory"
	end_job
}
try "a deleted file is not restored in a directory that has passed to another user" foreign_directory

upgraded_program() {
	local before
	new_work
	as_root "cd $work && mkdir bin && install -m 4755 /usr/bin/python3 bin/python3"
	start "bin/python3 $top/every_file.py plain"
	as_root "rm $work/bin/python3"
	before=$(changed n1 "$work/bin")
	assert_match "$(move n2)" 'copy of the deleted file .*/bin/python3 lies below /dev/shm/.deleted'
	move n1
	travels right
	assert_eq "$(changed n1 "$work/bin")" "$before" "the time of root's directory"
	end_job
}
try "a job moves after root has deleted its program, and nothing is created in root's directory" upgraded_program

link_in_shm() {
	local before
	new_work
	for node in n1 n2; do lab sh $node mkdir -p -m 700 "$top/roots"; done
	start_python "os.mkdir('/dev/shm/d')
fd = os.open('/dev/shm/d/file', os.O_RDWR | os.O_CREAT)
os.write(fd, b'kept')
os.unlink('/dev/shm/d/file')
os.rmdir('/dev/shm/d')
os.symlink('$top/roots', '/dev/shm/d')" 'os.pread(fd, 9, 0)'
	before=$(changed n1 "$top/roots" && changed n2 "$top/roots")
	move n2
	answers "b'kept'"
	assert_eq "$(changed n1 "$top/roots" && changed n2 "$top/roots")" "$before" "the times of root's directories"
	end_job
}
try "a symbolic link in /dev/shm leads criu into no directory of root" link_in_shm

# The link replaces the file after criu has saved the job's descriptors, and before tar looks.
link_to_proc() {
	new_work
	# shellcheck disable=SC2016
	wrap_tar n1 'until [ -s /proc/$(pgrep -x criu)/cwd/inventory.img ]; do sleep 0.05; done
		ln -sf /proc/1/clear_refs /proc/self/fd/3/file && chown -h alice: /proc/self/fd/3/file'
	start_python 'fd = os.open("/dev/shm/file", os.O_WRONLY | os.O_CREAT, 0o200)' 'os.readlink(f"/proc/self/fd/{fd}")'
	refused "dev/shm/file" as_alice "mosixctl migrate $job n2"
	lab sh n1 umount -l /usr/bin/tar
	answers "/dev/shm/file (deleted)"
	end_job
}
try "a symbolic link in /dev/shm gives the job no file of root in /proc" link_to_proc

unreadable_contents() {
	new_work
	as_root "install -m 600 /etc/hostname $work/roots"
	start_python 'fd = os.open("roots", os.O_PATH)' 'os.fstat(fd).st_uid'
	travels 0
	as_root "rm $work/roots"
	wait_for 4 refused "$work/roots" as_alice "mosixctl checkpoint $job saved"
	answers 0
	end_job
}
try "a checkpoint does not copy a deleted file that the job cannot read" unreadable_contents

# obstacle PREPARE FLAGS CHANGE REASON: root prepares d/file, the job opens it, and root changes it
obstacle() {
	new_work
	as_root "cd $work && mkdir d && $1"
	start_python "fd = os.open('d/file', $2)" 1
	as_root "cd $work && $3"
	assert_match "$(as_alice "mosixctl explain $job")" "$work/d/file.*$4"
	end_job
}
try "explain names such a file" obstacle 'install -m 622 /dev/null d/file' os.O_WRONLY 'rm d/file' 'may not read'
try "explain names a pipe that the user may only read" \
	obstacle 'mkfifo d/file' 'os.O_RDONLY | os.O_NONBLOCK' true 'may not both read and write'
try "explain names a file that the user cannot link again" \
	obstacle 'install -o alice /dev/null other && ln other d/file' os.O_RDONLY 'rm d/file' 'may not create files'

# ---------------------------------------------------------------- the libraries

without_library() { # NODE
	new_work
	start_python '' 1
	lab sh "$1" sh -c 'mkdir -p /usr/local/sbin && install /dev/stdin /usr/local/sbin/criu' <<-'SH'
		#!/bin/sh
		read -r caller </proc/$PPID/comm && echo "$caller" >>/run/criu-callers
		exec env -u LD_PRELOAD /usr/sbin/criu "$@"
	SH
	refused "criu runs without MOSIX's libraries in $libexec" as_alice "mosixctl migrate $job n2"
	# mosixd asks a new criu for its version, and would drop its links if the script vanished just then.
	wait_for 10 lab sh "$1" grep -qx mosixd /run/criu-callers
	lab sh "$1" rm /usr/local/sbin/criu /run/criu-callers
	move n2
	answers 1
	end_job
}
try "a criu that ignores LD_PRELOAD saves no job" without_library n1
try "nor does it restore one" without_library n2

unknown_image() {
	new_work
	start_python '' 1
	lab sh n1 sh -c 'mkdir -p /run/mosix-fail && echo pause >/run/mosix-fail/ckpt.frozen-again'
	refused 'does not know \(future-1.img\)' as_alice "mosixctl migrate $job n2" &
	wait_for 20 lab sh n1 test -e /run/mosix-fail/ckpt.frozen-again.reached
	as_root 'touch /proc/$(pgrep -x criu)/cwd/future-1.img && rm -r /run/mosix-fail'
	wait $!
	answers 1
	end_job
}
try "a job stays if criu writes an image that MOSIX does not know" unknown_image

tar_without_library() {
	new_work
	start_python 'open("/dev/shm/file", "w").write("kept")' 'open("/dev/shm/file").read()'
	wrap_tar n2 'unset LD_PRELOAD'
	refused "tar runs without MOSIX's libraries" move n2
	lab sh n2 umount -l /usr/bin/tar
	answers kept
	end_job
}
try "a tar that ignores LD_PRELOAD restores no /dev/shm" tar_without_library

# The kernel charges a page of /dev/shm to the cgroup that writes it first.
shm_is_charged() {
	new_work
	start_python 'open("/dev/shm/file", "w").write("kept")' 'open("/dev/shm/file").read()'
	wrap_tar n2 "grep ^0:: /proc/self/cgroup >$top/cgroup"
	move n2
	lab sh n2 umount -l /usr/bin/tar
	answers kept
	assert_match "$(lab sh n2 cat "$top/cgroup")" "/jobs/$job\.[0-9]+$" "the cgroup of tar"
	end_job
}
try "the files in /dev/shm count as the job's memory after a move" shm_is_charged

# ---------------------------------------------------------------- a job that deceives criu

# forged_move SCRIPT: moves the job; SCRIPT changes its images as the job could through criu's code inside it
forged_move() (
	trap 'lab sh n1 rm -rf /run/mosix-fail' EXIT
	lab sh n1 sh -c 'mkdir -p /run/mosix-fail && echo pause >/run/mosix-fail/ckpt.frozen-again'
	move n2 &
	wait_for 20 lab sh n1 test -e /run/mosix-fail/ckpt.frozen-again.reached
	as_root "read -r pid parent <$work/pids; cd /proc/\$(pgrep -x criu)/cwd; $1; rm -r /run/mosix-fail"
	wait $!
)
# A job in the foreground has a second process of root, as its parent.
start_forger() {
	new_work
	starter=start_attached start_python 'open("pids", "w").write(f"{os.getpid()} {os.getppid()}\n")
file = open("/proc/self/oom_score_adj", "r+b", 0)' 'os.getuid()'
}

# Field 1 of the rights is the uid. Both numbers, 1001 and 0, are written with two bytes.
forged_rights() {
	start_forger
	refused 'with its own IDs and rights' forged_move \
		"perl -0777 -pi -e 's/\x08\xe9\x07\x10/\x08\x80\x00\x10/' core-\$pid.img"
	refused 'with its own IDs and rights' forged_move 'rm core-$pid.img'
	move n2
	answers 1001
	as_alice "mosixctl kill -KILL $job"
}
try "a job stays if its dump names another user, or takes it for one of root's processes" forged_rights

# Slashes keep the length of the name.
forged_file() {
	local name
	start_forger
	for name in 1/mem '$parent/mem' kpageflags; do
		refused 'which its user may no longer open' forged_move "NAME=$name perl -0777 -pi -e '
			s{(?<=/proc)/\\d+/oom_score_adj}{\"/\" x (length(\$&) - length \$ENV{NAME}) . \$ENV{NAME}}e' files.img"
	done
	answers 1001
	as_alice "mosixctl kill -KILL $job"
}
try "root opens files in /proc for a job only if they belong to the user's processes" forged_file

# Section type 11 is the table of symbols.
forged_vdso() {
	new_work
	start_python 'import ctypes, struct
base, end = next([int(n, 16) for n in line.split()[0].split("-")] for line in open("/proc/self/maps") if "[vdso]" in line)
def protect(rights): ctypes.CDLL(None).mprotect(ctypes.c_void_p(base), end - base, rights)
memory = os.open("/proc/self/mem", os.O_RDWR)
def read(form, at): return struct.unpack(form, os.pread(memory, struct.calcsize(form), base + at))[0]
section = next(at for at in range(read("Q", 40), 65536, 64) if read("I", at + 4) == 11)
last = read("Q", section + 24) + read("Q", section + 32) - 24
protect(7); os.pwrite(memory, struct.pack("q", -4096), base + last + 8); protect(5)
os.close(memory)' 1
	refused 'has changed its vDSO' move n2
	answers 1
	end_job
}
try "a job stays if a symbol of its vDSO points to other memory" forged_vdso

guarded_memory() {
	lab sh n1 env LD_PRELOAD=$libexec/mosix-criu-dump.so python3 -c 'import mmap, os
def maps(): return [line.split() for line in open("/proc/self/maps")]
fd = os.memfd_create("shared")
os.ftruncate(fd, 4096)
with mmap.mmap(fd, 4096):
    lines = maps()
guard = next(b for a, b in zip(lines, lines[1:]) if "/memfd:shared" in a)
start, end = (int(number, 16) for number in guard[0].split("-"))
assert guard[1] == "---p" and end - start > 24 << 32 and guard not in maps(), guard'
}
try "no 32-bit index leads from criu's shared memory to its other memory" guarded_memory

# The job's processes inherit the mask of its first. Signals 9, 17 and 19 never reach a handler of the job.
blocked_signals() {
	local masks
	new_work
	start_python '' '[line for line in open("/proc/self/status") if "SigBlk" in line][0].split()[1]'
	test_number ckpt/setup-namespaces pause n2
	move n2 &
	wait_for 20 lab sh n2 test -e /run/mosix-fail/ckpt.setup-namespaces.reached
	masks=$(lab sh n2 sh -c 'ps -o pidns=,blocked= -C criu | grep -v "$(ps -o pidns= 1)"; rm -r /run/mosix-fail')
	wait $!
	assert_eq "${masks#* }" fffffffffffafeff
	answers 0000000000000200
	end_job
}
try "no signal reaches a handler of the job while its process is root" blocked_signals

# The kernel writes the thread's CPU to the area as soon as it is registered.
late_rseq() {
	local cpu
	new_work
	start_python 'import ctypes, sys
if "GLIBC_TUNABLES" not in os.environ:
    os.execve(sys.executable, ["python3", "job.py"], {"GLIBC_TUNABLES": "glibc.pthread.rseq=0"})
file = open("area", "w+b")
file.truncate(4096)
area = (ctypes.c_char * 32).from_buffer(mmap.mmap(file.fileno(), 4096))
libc = ctypes.CDLL(None, use_errno=True)
assert libc.syscall(334, area, 32, 0, 7) == 0' 'libc.syscall(334, area, 32, 0, 7), ctypes.get_errno(), area[7]'
	save_and_end
	as_alice 'printf ....none 1<>area'
	lab sh n1 sh -c 'mkdir -p /run/mosix-fail && echo pause >/run/mosix-fail/ckpt.post-restore'
	as_alice "mosix-run -d --restore saved --overwrite -n n1" >"$test_tmp/job" &
	wait_for 20 lab sh n1 test -e /run/mosix-fail/ckpt.post-restore.reached
	cpu=$(as_alice 'head -c 8 area | cat -v')
	lab sh n1 rm -r /run/mosix-fail
	wait $!
	job=$(<"$test_tmp/job")
	answers "-1 16 b'\x00'"
	end_job
	assert_eq "$cpu" ....none "the area while the job's thread is root"
}
try "a restored thread gets its restartable sequences only when it is no longer root" late_rseq

rseq_32bit() {
	new_work
	lab push n1 "$test_dir/../payload/rseq32.S" "$work/job.S"
	as_root "cd $work; gcc -m32 -nostdlib -static -z noexecstack -o job job.S"
	start "--no-tether ./job"
	travels ready
	end_job
}
! campaign || try "a 32-bit program keeps them too" rseq_32bit
