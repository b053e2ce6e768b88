#!/bin/bash
# Checks the file systems that home mounts after a job has started. it/machines has the steps with a real automounter.
# everyday: a job sees what its home mounts later, moves with files open there, and lets go after an unmount; it obeys restrictions
# campaign: replaced and restricted mounts, checkpoints and watches
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
lab_need 2
unbalanced

top=/srv/later
on_exit "lab sh n1 sh -c 'for m in $top/* $top/*/*; do while umount -l \$m; do :; done; done 2>/dev/null; rm -rf $top'"
lab sh n1 mkdir -p $top

# mount_at NAME: mounts a new file system of alice at $top/NAME, with a file that holds NAME. Its source looks like a
# tag in mountinfo, and alice could also write to the directory that it covers.
mount_at() {
	lab sh n1 sh -ec "install -d -o alice $top/$1; mount -t tmpfs -o uid=alice shared:$1 $top/$1
		runuser -u alice -- sh -c 'echo $1 >$top/$1/name'"
}

# shell_start NAME [OPTION...]: starts a job that runs the commands of in_job
shell_start() {
	shell=$1
	job_dir "$shell"
	job_start "$@" -- "sh -c 'w=\$PWD; while :; do
		if [ -e \$w/order ]; then . \$w/order >\$w/new 2>&1; rm \$w/order; mv \$w/new \$w/answer; fi; sleep 0.02; done'"
}

# in_job COMMAND: runs COMMAND in that job's shell, and prints its output
in_job() {
	lab sh -u alice n1 timeout 30 sh -ec 'cd "work/$0"; rm -f answer; printf "%s\n" "$1" >next; mv next order
		until [ -e answer ]; do sleep 0.02; done; cat answer' "$shell" "$1"
}
job_says() { [ "$(in_job "$1")" = "$2" ]; }
shell_end() {
	lab sh n1 mosixctl kill "$(job_id "$shell")"
	wait_for 20 job_ended "$shell"
}

appears() {
	shell_start appears -n n1
	mount_at a
	mount_at a/inner
	wait_for 10 job_says "cat $top/a/inner/name" a/inner
	in_job "cd $top/a/inner; exec 3>>log 4>gone 5<gone; rm gone; echo kept >&4; echo n1 >&3"
	job_move appears n2
	in_job 'echo n2 >&3'
	mount_at b
	wait_for 10 job_says "cat $top/b/name" b
	in_job "exec 6<$top/b/name"
	job_move appears n1
	assert_eq "$(in_job 'echo back >&3; cat log - <&5; cat <&6; pwd -P' | xargs)" "n1 n2 back kept b $top/a/inner"
	mount_at c
	wait_for 10 job_says "cat $top/c/name" c
	shell_end
}
try "a later mount appears in the job, which moves away and back with files open there" appears

is_mounted_in_job() { in_job 'cat /proc/self/mountinfo' | grep " $top/$1 "; }

vanishes() {
	shell_start vanishes -n n1
	mount_at idle
	mount_at used
	wait_for 10 job_says "cat $top/idle/name $top/used/name | xargs" "idle used"
	in_job "cd $top/used"
	lab sh n1 umount $top/used $top/idle
	wait_for 10 fails is_mounted_in_job idle
	assert_eq "$(in_job 'cat name; cd /')" used
	wait_for 20 fails is_mounted_in_job used
	shell_end
}
try "after an unmount the job keeps a later mount only while it uses it" vanishes

replaced() {
	mount_at disk
	shell_start replaced -n n1
	lab sh n1 umount $top/disk
	mount_at disk
	lab sh n1 sh -c "echo second >$top/disk/name"
	wait_for 10 job_says "cat $top/disk/name" second
	job_move replaced n2
	assert_eq "$(in_job "cat $top/disk/name")" second
	shell_end
}
! campaign || try "a file system that replaces one of the job's start appears too" replaced

restrictions() {
	local n says="python3 -c 'import ctypes; ctypes.CDLL(\"$top/rules/libz.so\")' 2>&1 | grep -o 'failed to map'
		cat $top/rules/link 2>&1 | grep -o 'Too many levels'"
	mount_at rules
	lab sh n1 sh -ec "cp -L /usr/lib/*/libz.so.1 $top/rules/libz.so; ln -s name $top/rules/link
		mount -o remount,bind,noexec,nosymfollow $top/rules"
	shell_start rules -n n2
	for n in n1 n2 ''; do
		assert_eq "$(in_job "$says")" $'failed to map\nToo many levels'
		[ -z "$n" ] || job_move rules "$n"
	done
	shell_end
	assert_eq "$(lab sh -u alice n1 mosix-run -n n1 sh -c "$says")" $'failed to map\nToo many levels'
	lab sh n1 umount -l $top/rules
}
try "noexec and nosymfollow hold on every node, and after moves" restrictions

# restricted NAME OPTIONS: like mount_at, with a library, a program, a link to it and data
restricted() {
	mount_at "$1"
	lab sh n1 sh -ec "cd $top/$1; cp -L /usr/lib/*/libz.so.1 libz.so; cp /bin/true program; ln -s name link
		mount -o remount,bind,$2 ."
}
# tries DIRECTORY: prints a command that says what the job can do there
tries() {
	echo "python3 -c 'import ctypes, mmap, os
f = open(\"$1/libz.so\")
for word, step in dict(map=lambda: mmap.mmap(f.fileno(), 0, prot=mmap.PROT_READ), load=lambda: ctypes.CDLL(f.name),
		run=lambda: os.spawnl(os.P_WAIT, \"$1/program\", \"true\") and open(\"\"), follow=lambda: open(\"$1/link\")).items():
	try: step(); print(word)
	except OSError: pass' | xargs"
}

later_restrictions() {
	local n
	shell_start later-rules -n n1
	restricted strict noexec,nosymfollow
	restricted strict/free exec
	restricted unused noexec
	wait_for 10 job_says "$(tries $top/strict); $(tries $top/strict/free)" $'map\nmap load run follow'
	in_job "cd $top/strict; exec 3<name"
	for n in n2 n1 n2; do
		job_move later-rules $n
		assert_eq "$(in_job "$(tries .); $(tries $top/strict); $(tries free)")" $'map\nmap\nmap load run follow'
	done
	assert_eq "$(in_job 'cat <&3; exec 3<&-')" strict
	lab sh n1 mount -o remount,bind,exec $top/strict
	wait_for 10 job_says "$(tries .)" "map load run"
	lab sh n2 systemctl restart mosixd
	lab sh n1 mount -o remount,bind,noexec,symfollow $top/strict
	wait_for 20 job_says "$(tries .)" "map follow"
	in_job 'cd /'
	lab sh n1 umount -l $top/strict
	wait_for 10 fails is_mounted_in_job strict
	is_mounted_in_job unused
	lab sh n1 umount $top/unused # the job's bind does not keep it busy
	wait_for 10 fails is_mounted_in_job unused
	shell_end
}
try "noexec and nosymfollow of a later mount hold on every node, and end with it" later_restrictions

# The change of the marker's flags shows that the job's node has heard of all earlier mounts.
no_bind_under_job() {
	shell_start entered -n n1
	restricted marker noexec
	wait_for 10 is_mounted_in_job marker
	job_move entered n2
	restricted early noexec
	in_job "exec 3>$top/early/new"
	lab sh n1 mount -o remount,bind,exec $top/marker
	wait_for 10 job_says "$(tries $top/marker)" "map load run follow"
	assert_eq "$(in_job "ln -L /proc/self/fd/3 $top/early/final; echo \$?; $(tries $top/early)")" $'0\nmap load follow'
	job_move entered n1
	job_move entered n2
	assert_eq "$(in_job "$(tries $top/early)")" "map follow"
	shell_end
	lab sh n1 umount -l $top/early $top/marker
}
try "a mount that comes while the job is away refuses programs and breaks no link(); a move brings its flags" no_bind_under_job

free_below_strict() { # OPTIONS ALLOWED
	local n
	restricted outer "$1"
	shell_start "below-${1%,*}" -n n1
	restricted outer/free exec
	lab sh n1 sh -ec "cd $top/outer; mkdir -pm 700 closed; mkdir closed/mount; mount -t tmpfs tmpfs closed/mount"
	wait_for 10 job_says "$(tries $top/outer/free)" "map load run follow"
	in_job "cp /bin/sleep $top/outer/free; $top/outer/free/sleep 1000 & sleeper=\$!"
	wait_for 10 job_says 'cat /proc/$sleeper/comm' sleep
	for n in n2 n1 n2; do
		job_move "$shell" $n
		assert_eq "$(in_job "$(tries $top/outer/free); $(tries $top/outer)")" $'map load run follow\n'"$2"
	done
	in_job 'kill $sleeper'
	shell_end
	lab sh n1 umount -l $top/outer
}
try "a later mount and the mount above it each keep their own flags in a move" free_below_strict noexec,nosymfollow map
! campaign || try "also with nosymfollow alone" free_below_strict nosymfollow "map load run"

# The mount of a sealed tree has no opens, so home cannot refuse the program.
sealed_restrictions() {
	local top=/usr/local/later
	lab sh n1 mkdir -p $top/sealed
	trap 'lab sh n1 sh -c "umount -l /usr/local/later/sealed; rm -r /usr/local/later"' EXIT
	wait_for 60 lab sh -u alice n1 mosix-run -n n2 grep -q ' /usr ' /proc/self/mountinfo
	shell_start sealed -n n2
	lab sh n1 sh -ec "mount -t tmpfs -o noexec,nosymfollow,mode=755 tmpfs $top/sealed; cd $top/sealed
		cp -L /usr/lib/*/libz.so.1 libz.so; cp /bin/true program; ln -s program link"
	for n in n1 n2; do
		job_move sealed $n
		assert_eq "$(in_job "$(tries $top/sealed)")" map
	done
	shell_end
}
! campaign || try "they hold inside a sealed tree too" sealed_restrictions

covered_files() {
	lab sh n1 sh -ec "mkdir -p $top/covered; cd $top/covered; echo secret >early; cp early late; echo cover >cover
		mount --bind /dev/null early"
	shell_start covered -n n1
	assert_eq "$(in_job "cat $top/covered/early 2>/dev/null")" ""
	lab sh n1 mount --bind $top/covered/cover $top/covered/late
	wait_for 10 job_says "cat $top/covered/late" cover
	for n in n2 n1; do
		job_move covered $n
		assert_eq "$(in_job "cat $top/covered/early $top/covered/late 2>/dev/null")" cover
	done
	lab sh n1 umount -l $top/covered/late $top/covered/early
	wait_for 10 job_says "cat $top/covered/late" secret
	shell_end
}
try "a job reads no file that a mount covers" covered_files

kernel_covers() {
	local show="cd $top/kernel; ls early-dir late-dir; cat early late 2>/dev/null; cd"
	lab sh n1 sh -ec "mkdir -p $top/kernel/early-dir $top/kernel/late-dir; cd $top/kernel
		echo secret | tee early late early-dir/file late-dir/file
		mount --bind /proc/version early; mount -t sysfs sysfs early-dir"
	shell_start kernel -n n1
	assert_eq "$(in_job "$show" | xargs)" "early-dir: late-dir: file secret"
	lab sh n1 sh -ec "cd $top/kernel; mount --bind /proc/version late; mount -t proc proc late-dir"
	wait_for 10 job_says "{ $show; } | xargs" "early-dir: late-dir:"
	for n in n2 n1; do
		job_move kernel $n
		assert_eq "$(in_job "$show" | xargs)" "early-dir: late-dir:"
	done
	lab sh n1 umount -l $top/kernel/{early,late}{,-dir}
	wait_for 10 job_says "{ $show; } | xargs" "early-dir: file late-dir: file secret secret"
	shell_end
}
try "nor what one of the kernel's file systems covers" kernel_covers

# Each marker that the job reads must be one that a plain process reads too.
node_covers() {
	local files="/dev/shm/covered /dev/shm/covered-dir/file /run/lock/covered /dev/covered"
	local show="cat $files 2>/dev/null | xargs; ls /sys/class/mem /sys/class/misc | xargs"
	on_exit "each_node_up sh -c 'umount -l $files /dev/shm/covered-dir /sys/class/m[ei]*; rm -rf $files /dev/shm/covered-dir' 2>/dev/null"
	lab sh n1 sh -ec "mkdir /dev/shm/covered-dir; echo secret | tee $files; echo cover >$top/cover
		for f in /dev/shm/covered /run/lock/covered /dev/covered; do mount --bind $top/cover \$f; done
		mount -t tmpfs tmpfs /dev/shm/covered-dir"
	for n in n1 n2; do lab sh $n sh -ec "mount -t tmpfs tmpfs /sys/class/mem; touch /sys/class/mem/$n"; done
	assert_eq "$(lab sh -u alice n1 mosix-run -h --home-shm sh -c "$show")" "$(lab sh -u alice n1 sh -c "$show")"
	assert_eq "$(lab sh -u alice n1 mosix-run -n n2 --home-shm sh -c 'cat /dev/shm/covered; ls /dev/shm/covered-dir; ls /sys/class/mem' | xargs)" "cover n2"
	shell_start node -n n1
	for n in n2 n1 n2; do
		job_move node $n
		assert_eq "$(in_job 'ls /sys/class/mem')" $n
	done
	lab sh n2 mount -t proc proc /sys/class/misc
	wait_for 10 job_says "ls /sys/class/misc" ""
	lab sh n2 umount /sys/class/misc /sys/class/mem
	wait_for 10 job_says "ls -d /sys/class/mem/null /sys/class/misc/fuse | wc -l" 2
	shell_end
	lab sh n1 sh -ec "umount -l /dev/covered /dev/shm/covered* /run/lock/covered /sys/class/mem"
}
try "nor what its node covers in /sys, /dev and /run" node_covers

covered_same_tree() {
	on_exit 'lab sh n2 umount -q /usr/share/doc'
	lab sh n1 sh -c 'printf "[cluster]\nsame_trees = /usr\n" >>/etc/mosix/mosixd.conf; systemctl reload mosixd'
	lab sh n2 mount -t tmpfs tmpfs /usr/share/doc
	assert_eq "$(lab sh -u alice n1 mosix-run -n n2 ls /usr/share/doc | wc -l)" 0
	lab sh n2 umount /usr/share/doc
	assert_match "$(lab sh -u alice n1 mosix-run -n n2 ls /usr/share/doc | wc -l)" '^[1-9]'
	lab sh n1 sh -c 'sed -i "\$d" /etc/mosix/mosixd.conf; systemctl reload mosixd'
}
try "or in one of same_trees" covered_same_tree

covered_proc() {
	local said read
	lab sh n1 mount --bind /dev/null /proc/cmdline
	said=$(lab sh -u alice n1 mosix-run -n n1 cat /proc/cmdline 2>&1) || true
	lab sh n1 sh -c "mkdir $top/proc; mount -t proc proc $top/proc"
	read=$(lab sh -u alice n1 mosix-run -n n1 sh -c 'cat /proc/cmdline 2>/dev/null; echo ran') || true
	lab sh n1 umount /proc/cmdline $top/proc
	assert_match "$said" "a mount covers /proc/cmdline"
	assert_eq "$read" ran "beside an uncovered proc"
}
try "a covered file in /proc stays covered, or the refused start names it" covered_proc

# A chroot has such mounts. mosixd learns of this one in the background, a second later at most.
below_kernel_mount() {
	local until=$((SECONDS + 3))
	lab sh n1 sh -ec "mkdir $top/sys; mount -t sysfs sysfs $top/sys; mount -t tmpfs tmpfs $top/sys/fs/cgroup"
	for ((i = 0; i < 3 || SECONDS < until; i++)); do
		for n in n1 n2; do lab sh -u alice n1 mosix-run -n $n true; done
	done
	lab sh n1 umount -Rl $top/sys
}
! campaign || try "a mount inside one of the kernel's file systems hinders no start" below_kernel_mount

# As with Docker's mounts in /var/lib/docker. The open file shows that a mount of the job's start does not pass for a
# later one because of its source.
closed() {
	lab sh n1 sh -ec "install -d -m 700 $top/closed; cd $top/closed; mkdir early secret; mount -t tmpfs tmpfs early"
	mount_at closed-open
	shell_start closed -n n1
	in_job "exec 3<$top/closed-open/name"
	lab sh n1 mount -t tmpfs tmpfs $top/closed/secret
	mount_at open
	wait_for 10 is_mounted_in_job open
	fails is_mounted_in_job closed/secret
	job_move closed n2
	job_move closed n1
	assert_match "$(in_job "ls $top/closed/early")" 'Permission denied'
	shell_end
}
try "a mount that the user cannot reach is not added, and hinders no move" closed

saved() {
	shell_start saved -n n1
	mount_at saved
	wait_for 10 job_says "cat $top/saved/name" saved
	in_job "exec 3<$top/saved/name"
	lab sh -u alice n1 rm work/saved/answer # or the restore would put it back
	wait_for 20 lab sh -u alice n1 mosixctl checkpoint "$(job_id saved)" work/saved/file
	shell_end
	lab sh -u alice n1 mosix-run -n n1 --restore work/saved/file </dev/null >/dev/null 2>&1 &
	assert_eq "$(in_job 'cat <&3')" saved
	lab sh -u alice n1 sh -c 'echo exit >work/saved/next && mv work/saved/next work/saved/order'
	wait $!
}
! campaign || try "a checkpoint keeps a file that is open on a later mount" saved

# As when an administrator prepares a chroot. A real machine shares its mounts.
filtered() {
	shell_start filtered -n n1
	lab sh n1 sh -ec "mkdir $top/root; mount -t tmpfs --make-shared tmpfs $top/root; cd $top/root; mkdir proc files"
	wait_for 10 is_mounted_in_job root
	lab sh n1 sh -ec "cd $top/root; mount -t proc proc proc; mount -t tmpfs tmpfs files"
	wait_for 10 job_says "touch $top/root/files/new && echo done" "done"
	assert_eq "$(in_job "ls $top/root/proc")" ""
	lab sh n1 mount -o remount,bind,ro $top/root/files
	wait_for 10 job_says "touch $top/root/files/new 2>&1 | grep -c Read-only" 1
	shell_end
}
! campaign || try "the job gets no later /proc, and loses write access with home" filtered

explain_says() { assert_match "$(lab sh n1 mosixctl explain "$(job_id "$shell")")" "$1"; }

watched() {
	shell_start watched -n n1
	mount_at watched
	wait_for 10 job_says "cat $top/watched/name" watched
	in_job "tail -f $top/watched/name >/dev/null 2>&1 &"
	wait_for 10 explain_says "watches files with inotify"
	shell_end
}
! campaign || try "explain names a watch on a later mount as an obstacle" watched

# automount(8) can leave such a mount in /tmp.
removed_source() {
	local node
	lab sh n1 sh -ec "cd $top; mkdir source removed; : >removed/covered; mount --bind source removed; rmdir source"
	shell_start removed -n n1
	for node in n2 n1; do
		assert_eq "$(in_job "ls -A $top/removed; echo \$?")" 0
		lab sh n1 mosixctl migrate -q "$(job_id "$shell")" $node
	done
	assert_eq "$(in_job "ls -A $top/removed; echo \$?")" 0
	fails lab sh n1 mosix-run -n n1 touch $top/removed/new
	shell_end
	lab sh n1 sh -ec "cd $top; : >source; : >file; mount --bind source file; rm source"
	assert_match "$(lab sh n1 mosix-run -n n1 true 2>&1)" "$top/file.*has been deleted.*unmount it"
	lab sh n1 umount $top/file
}
try "a mount of a removed directory is empty in a job, and one of a removed file is named" removed_source
