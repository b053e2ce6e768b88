#!/bin/bash
# Checks that only those suffer from a hung or full disk who need it. fsfreeze makes each change on a disk hang.
# wide: mosixd goes on while the scratch disk, its own disk or the log hangs, and while a job fills the disk
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
lab_need 2
. "$test_dir/queue.sh"
. "$test_dir/disks.sh"
needs_fail_points
unbalanced

state=/var/lib/mosix
spool=/var/spool/mosix
scratch=$spool/mosix-scratch

# use_disk DIRECTORY: puts the state and the scratch folders on one disk, as they are by default
use_disk() {
	on_exit "lab sh n1 sh -c 'systemctl stop mosixd; cp $state/*.seq /tmp; umount -l $state $spool; mv /tmp/*.seq $state'"
	lab sh n1 sh -ec "systemctl stop mosixd; cd $1; mkdir -p spool $spool; cp -a $state state; rm -rf state/reserve
		mount --bind state $state; mount --bind spool $spool; systemctl start mosixd"
	wait_for 20 no_link_down
}
on_exit 'lab sh n1 systemctl start mosixd'
disk ext4 /srv/disk
use_disk /srv/disk

hang() { lab sh n1 fsfreeze -f /srv/disk; }
go_on() { lab sh n1 sh -c 'fsfreeze -u /srv/disk; rm -rf /run/mosix-fail; pkill -CONT -x systemd-journal' 2>/dev/null || true; }
on_exit go_on
step() {
	try "$1" afresh_and "$2"
	go_on
}
answers() { lab sh n1 timeout 20 mosixctl status >/dev/null; }
serves_bob() { answers && user=bob here timeout 40 mosix-run -n n1 true; }
has_hung() { lab sh n1 sh -c 'grep -qsE "percpu_rwsem_wait|sb_start_write" /proc/[0-9]*/task/*/wchan'; }
has_no_folder() { [ -z "$(lab sh n1 find $scratch -mindepth 1 ! -path $scratch/gone)" ]; }
waiting='touch runs; until [ -e go ]; do sleep 0.1; done'

hung_scratch() {
	local job
	job=$(here mosix-run -d -n n1 --scratch sh -c "touch \$TMPDIR/file; $waiting")
	wait_for 20 here test -e runs
	hang
	here mosix-run -n n1 --scratch sh -c 'touch $TMPDIR/file' &
	wait_for 20 has_hung
	serves_bob
	here touch go
	wait_for 20 log_has n1 "Job $job has ended"
	serves_bob
	go_on
	wait $!
	wait_for 20 has_no_folder
}
step "a job starts and another ends on a hung scratch disk" hung_scratch

hung_state() {
	local block array
	hang
	lab sh n1 mosixctl block &
	block=$!
	wait_for 20 has_hung
	serves_bob
	lab sh n1 timeout 20 systemctl reload mosixd
	here mosix-run --name patient --array 1-5000%1 sleep 1000 &
	array=$!
	assert_status 124 here timeout 6 mosix-run --name impatient --array 1-5000%1 sleep 1000
	serves_bob
	go_on
	wait $block
	wait $array
	assert_match "$(lab sh n1 cat $state/controls)" block
	assert_eq "$(here mosixctl ps --json | grep -oE '"(im)?patient"' | sort -u)" '"patient"'
	lab sh n1 mosixctl unblock
}
step "jobs start while the disk of mosixd hangs, and commands that need that disk wait" hung_state

disk late /srv/server
on_exit "lab sh n1 sh -c 'systemctl kill -s CONT late-disk; sed -i /^#hung/,\\\$d /etc/mosix/mosixd.conf'"
hung_server() {
	lab sh n1 sh -ec 'cd /srv/server.disk; chmod 755 .; mkdir tree; install -m 644 /etc/mosix/mosix.map map
		printf "#hung\n[cluster]\nsame_trees = /srv/server/tree\n[node]\nmap = /srv/server/map\n" >>/etc/mosix/mosixd.conf
		systemctl reload mosixd'
	here mosix-run true
	lab sh n1 systemctl kill -s STOP late-disk
	here timeout 60 mosix-run -n n1 true &
	assert_match "$(fails lab sh n1 timeout 20 mosixd --reload 2>&1)" "timed out"
	answers
	lab sh n1 systemctl kill -s CONT late-disk
	wait $!
	lab sh n1 sh -c 'sed -i "/^#hung/,\$d" /etc/mosix/mosixd.conf'
	wait_for 20 lab sh n1 systemctl reload mosixd
}
step "mosixd answers while the server of its map and of one of same_trees hangs" hung_server

# mosixd stands still meanwhile, so that it gets the last reference to what the client passes. New kernels show
# the stat file of a process that hangs in execve(), so a mount makes that wait too. No job starts beside that mount.
slow_client() {
	local signal='systemctl kill --kill-whom=main -s'
	lab push n1 "$test_dir/slow_client.py" /tmp/slow_client.py
	lab sh n1 install -m 644 /dev/null /srv/server.disk/file
	here rm -f opened hung left "done"
	here python3 /tmp/slow_client.py "$kind" /srv/server/file &
	wait_for 20 here test -e opened
	[ "$kind" != exec ] || lab sh n1 sh -c 'mount --bind /srv/server/file /proc/$(pgrep -u alice -nf slow_client.py)/stat'
	lab sh n1 sh -c "$signal STOP late-disk; $signal STOP mosixd"
	here touch hung
	wait_for 20 here test -e left
	[ "$kind" != exec ] || wait_for 20 lab sh n1 sh -c 'grep -qs request_wait_answer /proc/[0-9]*/wchan'
	lab sh n1 sh -c "$signal CONT mosixd"
	answers
	[ "$kind" = exec ] || serves_bob
	answers
}
for kind in file bundle unread exec; do
	try "mosixd answers while a client's descriptor or process hangs: $kind" afresh_and slow_client
	lab sh n1 systemctl kill -s CONT late-disk mosixd
	here touch "done"
	lab sh n1 sh -c 'grep -o "/proc/[0-9]*/stat" /proc/self/mountinfo | xargs -r umount -l' 2>/dev/null
	wait_for 20 answers
done

hung_key() {
	local job key=$state/checkpoint.key
	job=$(here mosix-run -d -n n1 sleep 1000)
	here mosixctl checkpoint "$job" first
	lab sh n1 sh -ec "mv $key $key.kept; ln -s /srv/server/file $key; systemctl kill -s STOP late-disk"
	is_true here mosixctl checkpoint "$job" second || true
	lab sh n1 sh -ec "systemctl kill -s CONT late-disk; mv $key.kept $key"
	wait_for 20 here mosixctl checkpoint --verify second
	here mosixctl kill "$job"
}
step "a job is saved while the disk of the checkpoint key hangs" hung_key

hung_thaw() {
	local job
	job=$(here mosix-run -d -n n1 sh -c "$waiting")
	wait_for 20 here test -e runs
	here mosixctl freeze "$job"
	lab sh n1 sh -c 'mkdir -p /run/mosix-fail; echo pause >/run/mosix-fail/daemon.guest.thaw'
	here mosixctl continue "$job"
	wait_for 20 lab sh n1 test -e /run/mosix-fail/daemon.guest.thaw.reached
	lab sh n1 sh -c 'mosixctl status && pgrep -x mosix-thaw'
	here mosixctl migrate "$job" n2 &
	go_on
	wait $!
	here touch go
	ends_with 0 "$job"
}
step "mosixd answers while a job is being continued, and a move waits for that" hung_thaw

hung_log() {
	lab sh n1 pkill -STOP -x systemd-journal
	lab sh n1 timeout 60 python3 -c 'import ctypes, os, socket, sys
pid = int(os.popen("systemctl show -P MainPID mosixd").read())
log = socket.socket(fileno=ctypes.CDLL(None).syscall(438, os.pidfd_open(pid), 2, 0))  # pidfd_getfd
try:
    while True: log.send(b"\n" * 4096, socket.MSG_DONTWAIT)
except BlockingIOError: pass'
	lab sh n1 timeout 20 mosixctl unstay
	serves_bob
}
step "nor does it wait for room in the log" hung_log

mounted_below() {
	local job
	job=$(here mosix-run -d -n n1 --scratch sh -c "mkdir \$TMPDIR/lent; touch \$TMPDIR/own; $waiting")
	wait_for 20 here test -e runs
	lab sh n1 sh -ec "mkdir /srv/disk/data; touch /srv/disk/data/kept; mount --bind /srv/disk/data $scratch/$job.*/lent"
	here touch go
	ends_with 0 "$job"
	wait_for 20 log_has n1 "Cannot delete all files in $scratch"
	assert_eq "$(lab sh n1 find $scratch -type f -printf %f)" kept
	lab sh n1 sh -c "umount $scratch/gone/*/lent"
}
step "a job's end deletes nothing behind a mount in its scratch folder" mounted_below

# Without /etc and /usr nothing runs on a node, so mosixd may read those. It may change no file on any disk.
calls_on_disks() {
	lab sh n1 cat /tmp/trace | grep -oE '^[a-z0-9_]+\(([0-9]+<|AT_FDCWD<[^>]*>, "|")/[^">]*.*' |
		sed -E 's/AT_FDCWD<[^>]*>, //' | grep -vE '^[a-z0-9_]+\([0-9]*[<"]/(run|proc|sys|dev|memfd:)' |
		grep -vE '^openat2\(.*O_PATH|^(statx|close)\([0-9]+<' |
		grep -vE '^(newfstatat|statx|access|readlink|read|fstat|close|openat)\([0-9]*[<"]/(etc|usr|opt|sbin)[/">]'
}
traced() {
	local job
	lab sh n1 sh -c 'systemd-run -q --collect --unit trace strace -y -e trace=%file,%desc -o /tmp/trace \
		-p $(systemctl show -P MainPID mosixd)'
	wait_for 20 lab sh n1 test -s /tmp/trace
	here mosix-run -n n1 --scratch true
	here mosix-run --net true
	here mosixctl kill "$(here mosix-run --array 1-300%1 sleep 1000)"
	job=$(here mosix-run -d -n n1 --recover --checkpoint-every 1h --checkpoint-file series sleep 1000)
	for command in "freeze $job" "continue $job" "migrate $job n2" "explain $job" \
		"checkpoint $job saved" "park $job" ps nodes; do
		# shellcheck disable=SC2086
		here mosixctl $command
	done
	here mosixctl kill -KILL "$job"
	lab sh n1 sh -ec 'for c in block unblock "speed 9000" "speed 0"; do mosixctl $c; done; systemctl reload mosixd'
	lab sh n1 systemctl stop trace
	assert_match "$(lab sh n1 grep -c /run/mosix/jobs /tmp/trace)" '^[1-9]' "calls in the trace"
	assert_eq "$(calls_on_disks | sort -u)" "" "calls of the event loop"
}
step "the event loop makes no call on a disk" traced

disk tmpfs /srv/small-disk
lab sh n1 mount -o remount,size=100m,nr_inodes=2000 /srv/small-disk
use_disk /srv/small-disk
full_scratch() {
	here mosix-run -d -n n1 --scratch sh -c "cat /dev/zero >\$TMPDIR/big; while true >\$TMPDIR/\$((i += 1)); do :; done; $waiting"
	wait_for 60 here test -e runs
	user=bob
	ends_with 0 "$(here mosix-run -d true)"
	ends_with 0 "$(here mosix-run --array 1-2 true)"
	lab sh n1 sh -ec 'mosixctl stay; mosixctl unstay'
}
step "others start jobs while one has filled the disk with its scratch folder" full_scratch
