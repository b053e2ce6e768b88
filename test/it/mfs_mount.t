#!/bin/bash
# mfs_mount.t - checks mounting /mfs (options, fstab, errors), and that the mount survives restarts and outages
# wide: mounting /mfs; open files survive restarts and outages
# time limit: 300 s
# shellcheck source=test/it/lib.sh
. "$(dirname "$(realpath "$0")")/lib.sh"
lab_need 3

on_exit 'lab net n2 heal; lab sh n3 umount -l /mfs 2>/dev/null; lab sh n1 sh -c "umount /mfs; rmdir /srv/mfs; sed -i /mfs/d /etc/fstab" 2>/dev/null'
lab sh n1 sh -c 'umount -l /mfs 2>/dev/null; mkdir -p /mfs /srv/mfs' # another test may have left it mounted
lab sh n2 sh -c 'echo there >/srv/file && chmod 644 /srv/file && cp /bin/true /srv/true'
wait_for 20 lab sh n1 test -d /run/mosix/mfs/2/etc

# refused STATUS MESSAGE COMMAND...: checks that COMMAND fails on n1 with that exit status and error message
refused() {
	local status=$1 message=$2
	shift 2
	assert_status "$status" lab sh n1 "$@" 2>"$test_tmp/error" || return
	assert_match "$(cat "$test_tmp/error")" "$message"
}

options_of() { lab sh n1 findmnt -no OPTIONS "$1"; }

mounted() {
	lab sh n1 mount -t mfs mosix /mfs
	assert_eq "$(lab sh n1 findmnt -no FSTYPE /mfs)" fuse.mfs
	assert_match "$(options_of /mfs)" 'rw,nosuid,nodev'
	assert_eq "$(lab sh -u alice n1 cat /mfs/2/srv/file /mfs/n2/srv/file)" $'there\nthere'
	lab sh n1 sh -c 'echo new >/mfs/2/srv/new && /mfs/2/srv/true'
	assert_eq "$(lab sh n2 cat /srv/new)" new
}

# cwd_survives_job HOME COMMAND...: a job of HOME runs COMMAND on n1, while a process there has its working directory
# in n2's tree
cwd_survives_job() {
	local home=$1
	shift
	lab sh n1 sh -c 'rm -f /run/there /run/go; cd /mfs/2/srv && touch /run/there &&
		until [ -e /run/go ]; do sleep 0.1; done; /bin/pwd' >"$test_tmp/place" &
	wait_for 10 lab sh n1 test -e /run/there
	lab sh -u alice "$home" mosix-run -n n1 "$@"
	lab sh n1 touch /run/go
	wait $!
	assert_eq "$(cat "$test_tmp/place")" /mfs/2/srv
}

# Jobs see /mfs if their home has it.
same_directory() {
	lab sh n3 sh -c 'mkdir -p /mfs && { mountpoint -q /mfs || mount -t mfs mosix /mfs; }'
	cwd_survives_job n3 ls /mfs/2/srv
}

mounted_twice() {
	refused 32 'already mounted on /mfs' mount -t mfs mosix /mfs
	# A second mount at another place is allowed.
	lab sh n1 mount -t mfs -o ro,noexec mosix /srv/mfs
	assert_match "$(options_of /srv/mfs)" 'ro,nosuid,nodev,noexec'
	fails lab sh n1 touch /srv/mfs/2/srv/new
	fails lab sh n1 /srv/mfs/2/srv/true
	lab sh n1 touch /mfs/2/srv/new
	lab sh n1 umount /srv/mfs
}

# A mount below a shared mount is shared too, so that other mount namespaces see it appear and disappear.
shared_propagation() {
	# shellcheck disable=SC2016
	lab sh n1 unshare -m --propagation unchanged sh -c 'set -e
		mount -t tmpfs tmpfs /srv/mfs && mount --make-shared /srv/mfs && mkdir /srv/mfs/mfs
		mount -t mfs mosix /srv/mfs/mfs
		[ "$(findmnt -no PROPAGATION /srv/mfs/mfs)" = shared ]
		umount -R /srv/mfs'
}

remounted() {
	lab sh n1 mount -o remount,ro /mfs
	assert_match "$(options_of /mfs)" 'ro,nosuid,nodev'
	fails lab sh n1 touch /mfs/2/srv/new
	lab sh n1 mount -o remount,rw,noexec /mfs
	assert_match "$(options_of /mfs)" 'rw,nosuid,nodev,noexec'
	fails lab sh n1 /mfs/2/srv/true
	lab sh n1 mount -o remount,rw,exec,suid,dev /mfs
	assert_match "$(options_of /mfs)" 'rw,nosuid,nodev,[^n]' "nosuid and nodev cannot be switched off"
	lab sh n1 /mfs/2/srv/true
	refused 32 'not mounted on /srv/mfs' mount.mfs mosix /srv/mfs -o remount,ro
}

mount_errors() {
	refused 1 "unknown mount option 'frobnicate'" mount -t mfs -o ro,frobnicate mosix /srv/mfs
	refused 32 'No such file' mount.mfs mosix /srv/none
	refused 1 usage: mount.mfs mosix
	refused 1 usage: mount.mfs -X mosix /srv/mfs
	refused 32 'is mosixd running' unshare -m sh -c 'umount -l /run/mosix/mfs; mount -t mfs mosix /srv/mfs'
	fails lab sh -u alice n1 mount.mfs mosix /srv/mfs
	fails lab sh n1 mountpoint -q /srv/mfs
}

unmounted() {
	lab sh n1 umount /mfs
	fails lab sh n1 mountpoint -q /mfs
	refused 32 'not mounted' umount /mfs
	lab sh n1 test -d /run/mosix/mfs/2/etc
}

# Uses the fstab line from mount.mfs(8).
in_fstab() {
	lab sh n1 sh -c 'echo "mosix /mfs mfs noauto,_netdev,nofail,x-systemd.requires=mosixd.service 0 0" >>/etc/fstab
		systemctl daemon-reload && mount /mfs'
	assert_eq "$(lab sh n1 cat /mfs/2/srv/file)" there
	lab sh n1 umount /mfs
	lab sh n1 systemctl start mfs.mount
	assert_eq "$(lab sh n1 cat /mfs/2/srv/file)" there
}

# with_open_file COMMAND...: checks that a file of n2 that a program on n1 has open is still readable after COMMAND
with_open_file() {
	local reader
	lab sh n1 rm -f /run/go /run/open
	lab sh n1 sh -c 'exec 3</mfs/2/srv/file && touch /run/open &&
		while [ ! -e /run/go ]; do sleep 0.1; done; cat <&3' >"$test_tmp/read" &
	reader=$!
	wait_for 10 lab sh n1 test -e /run/open
	"$@"
	lab sh n1 touch /run/go
	wait "$reader"
	assert_eq "$(cat "$test_tmp/read")" there "the file that was open"
	assert_eq "$(lab sh n1 cat /mfs/2/srv/file)" there "the file, opened again"
}

main_pid() { lab sh "$1" systemctl show -P MainPID mosixd; }
restart() { lab sh "$1" systemctl restart mosixd; }
stop_and_start() {
	lab sh n1 systemctl stop mosixd
	assert_eq "$(lab sh n1 cat /mfs/2/srv/file)" there "without a daemon"
	lab sh n1 systemctl start mosixd
	wait_for 10 knows_client
}
# Succeeds if the new daemon has stored what it needs to restart mosix-mfs: two descriptors for each mount.
knows_client() {
	local mounts=1
	! lab sh n1 mountpoint -q /run/mosix/sealed || mounts=2
	assert_eq "$(lab sh n1 systemctl show -P NFileDescriptorStore mosixd)" $((2 * mounts))
}
kill_daemon() {
	local pid
	pid=$(main_pid "$1")
	lab sh "$1" systemctl kill -s KILL --kill-whom=main mosixd
	wait_for 20 new_daemon "$1" "$pid"
}
new_daemon() {
	local pid
	lab sh "$1" systemctl is-active mosixd && pid=$(main_pid "$1") && [ "$pid" != "$2" ] && [ "$pid" != 0 ]
}

kill_client() {
	local pid
	needs_repeats
	pid=$(lab sh n1 pgrep -x mosix-mfs)
	lab sh n1 kill -9 "$pid"
	wait_for 20 new_client "$pid"
}
new_client() {
	local pid
	pid=$(lab sh n1 pgrep -xn mosix-mfs) && [ "$pid" != "$1" ]
}
stop_kill_start() {
	stop_and_start
	kill_client
}

# hung_after SECONDS: sets the timeout of n1's hang detector, until clear_fail_points
hung_after() { test_number mfs/hung-seconds "$1" n1; }
clear_fail_points() { lab sh n1 rm -rf /run/mosix-fail; }
on_exit clear_fail_points

is_stopped() { # PID: succeeds if all its threads are stopped
	# shellcheck disable=SC2016
	lab sh n1 sh -c '! grep -h "^State:" "/proc/$0/task/"*/status | grep -qv "T (stopped)"' "$1"
}
stop_client() {
	local pid reader
	needs_repeats
	campaign || hung_after 5
	lab sh n2 sh -c 'echo late >/srv/late'
	pid=$(lab sh n1 pgrep -x mosix-mfs)
	lab sh n1 kill -STOP "$pid"
	wait_for 10 is_stopped "$pid"
	lab sh n1 cat /mfs/2/srv/late >"$test_tmp/late" &
	reader=$!
	wait_for 60 new_client "$pid"
	wait "$reader"
	assert_eq "$(cat "$test_tmp/late")" late "the read that waited for the hung client"
	wait_for 10 log_has n1 "mosix-mfs \(process $pid\) hangs: it has read no waiting request"
	clear_fail_points
}

# More requests than the client has threads wait for a frozen server, for longer than the hang timeout, until they
# fail. mosixd must not take that for a hung client.
frozen_server() {
	local pid i readers=()
	needs_fail_points
	hung_after 5
	pid=$(lab sh n1 pgrep -x mosix-mfs)
	lab freeze n2
	for i in $(seq 40); do
		lab sh n1 cat "/mfs/2/srv/none$i" 2>"$test_tmp/none$i" &
		readers+=($!)
	done
	for i in "${readers[@]}"; do
		fails wait "$i"
	done
	lab thaw n2
	assert_eq "$(cat "$test_tmp"/none* | grep -c 'No route to host')" 40
	assert_eq "$(lab sh n1 pgrep -x mosix-mfs)" "$pid" "pid of the client"
	wait_for 20 lab sh n1 cat /mfs/2/srv/file
	clear_fail_points
}
on_exit 'lab thaw n2 2>/dev/null'

cut_and_heal() {
	lab net n2 cut
	# n1 serves the file from its cache until it notices that n2 is unreachable.
	wait_for 20 fails lab sh n1 timeout 200 cat /mfs/2/srv/file
	lab sh n1 ls /mfs/3/ >/dev/null
	lab net n2 heal
	wait_for 20 lab sh n1 cat /mfs/2/srv/file
}

# n1's own tree below /mfs is its real tree, also for its jobs, so programs can tell that two names are the same file.
one_identity() {
	local node
	lab sh n1 sh -c 'mountpoint -q /mfs || mount -t mfs mosix /mfs; echo precious >/srv/one; chown -R alice: /srv/one'
	wait_for 20 lab sh -u alice n1 mosix-run -n n2 true
	for node in n1 n2; do
		# shellcheck disable=SC2016
		lab sh -u alice n1 mosix-run -n $node sh -c '
			cp /srv/one /mfs/1/srv/one; echo $?; mv /srv/one /mfs/n1/srv/one; echo $?; cat /srv/one
			[ /srv -ef /mfs/n1/srv ] && ! [ / -ef /mfs/2/ ] && ! [ /mfs/2/ -ef /mfs/3/ ] && cat /mfs/2/etc/hostname /mfs/1/etc/hostname' >"$test_tmp/one" 2>&1
		assert_eq "$(sed 's/^.* are the same file$/same/' "$test_tmp/one")" $'same\n1\nsame\n1\nprecious\nn2\nn1' "on $node"
	done
	assert_eq "$(lab sh n1 sh -c 'cp /srv/one /mfs/1/srv/one; cat /srv/one')" precious
	lab sh n1 rm /srv/one
	lab sh n1 umount /mfs
}

# Aborts the FUSE connection, as an administrator may do when something hangs.
aborted_connection() {
	lab sh n1 sh -ec 'mkdir -p /mfs "/srv/m two"; mount -t mfs mosix /mfs; mount -t mfs -o ro mosix "/srv/m two"
		mountpoint -q /sys/fs/fuse/connections || mount -t fusectl none /sys/fs/fuse/connections
		echo 1 >"/sys/fs/fuse/connections/$(mountpoint -d /run/mosix/mfs | cut -d : -f 2)/abort"'
	wait_for 20 lab sh n1 test -d /mfs/2/srv
	wait_for 20 lab sh n1 test -d "/srv/m two/2/srv"
	fails lab sh n1 touch "/srv/m two/2/srv/x"
	lab sh n1 touch /mfs/2/srv/x
	lab sh n1 umount /mfs "/srv/m two"
}

# Three clients in a row hang, and cannot exit when they are killed: in each, a thread makes the kernel write back a
# mapped file, and n2 does not reply.
clients_keep_hanging() {
	local i pid before programs=() again='mosix-mfs hangs each time .*; creating a new mount'
	needs_fail_points
	needs_repeats
	lab push n1 "$test_dir/mfs/mapper.py" /run/mapper.py
	lab sh n1 sh -c 'mkdir -p /mfs && mount -t mfs mosix /mfs'
	before=$(log_count n1 "$again")
	hung_after 2
	for i in 1 2 3; do
		lab sh n2 sh -c "echo old >/srv/map$i"
		lab sh n1 python3 /run/mapper.py write "/mfs/2/srv/map$i" "/run/map$i" &
		programs+=($!)
		wait_for 10 lab sh n1 test -e "/run/map$i"
	done
	lab sh n2 sh -c 'install -m 777 -d /run/mosix-fail && echo pause >/run/mosix-fail/mfs.done'
	for i in 1 2 3; do
		pid=$(lab sh n1 pgrep -xn mosix-mfs)
		lab sh n1 rm "/run/map$i"
		wait_for 10 writes_back "$pid"
		lab sh n1 kill -STOP "$pid"
		lab sh n1 ls "/mfs/3/srv/none$i" &
		programs+=($!)
		wait_for 20 new_client "$pid"
	done
	wait_for 10 log_has n1 "$again" "$before"
	wait_for 20 lab sh n1 touch /mfs/3/srv/x
	for i in "${programs[@]}"; do
		fails wait "$i"
	done
	lab sh n1 umount /mfs
	clear_fail_points
	resume_n2
}
# shellcheck disable=SC2016
writes_back() { lab sh n1 sh -c 'cat "/proc/$0/task/"*/stack | grep fuse_reverse_inval_inode' "$1"; }
resume_n2() { lab sh n2 sh -c 'rm -rf /run/mosix-fail; rm -f /srv/late /srv/map?'; }
on_exit resume_n2

# All nodes have the same key. With the addresses of n2 and n3 swapped in its map, n1 must not show the files of one
# under the name of the other.
swapped_addresses() {
	lab sh n1 sh -c 'cp /etc/mosix/mosix.map /srv/map &&
		printf "1 10.77.0.1 1\n2 10.77.0.3 1\n3 10.77.0.2 1\n" >/etc/mosix/mosix.map && systemctl restart mosixd'
	wait_for 20 lab sh n1 mosixctl status
	wait_for 20 fails lab sh n1 timeout 5 cat /run/mosix/mfs/2/etc/hostname
	wait_for 10 lab sh n1 sh -c 'journalctl -q -b -u mosixd -o cat | grep "node 3 answers at the address of node 2"'
	unswapped
	wait_for 20 assert_name n2
}
unswapped() { lab sh n1 sh -c '[ ! -e /srv/map ] || { mv /srv/map /etc/mosix/mosix.map && systemctl restart mosixd; }'; }
on_exit unswapped
assert_name() { assert_eq "$(lab sh n1 cat "/run/mosix/mfs/${1#n}/etc/hostname")" "$1"; }

try "mount -t mfs mosix /mfs" mounted
try "an arriving job does not invalidate a working directory below /mfs" cwd_survives_job n2 true
try "... nor does a job that uses the same directory" same_directory
try "a second mount fails at the same place, and can be read-only and noexec at another" mounted_twice
try "a mount below a shared mount is shared" shared_propagation
try "remount changes the options" remounted
try "mount errors have clear messages and exit statuses" mount_errors
try "umount" unmounted
try "mount(8) and systemd accept the line in fstab" in_fstab
try "an open file survives when mosixd is restarted" with_open_file restart n1
try "... mosixd is restarted on the file's node" with_open_file restart n2
try "... mosixd is killed" with_open_file kill_daemon n1
try "... mosixd is killed on the file's node" with_open_file kill_daemon n2
try "... mosixd is stopped for a time" with_open_file stop_and_start
try "... mosix-mfs is killed" with_open_file kill_client
try "... mosix-mfs is killed under a mosixd that did not start it" with_open_file stop_kill_start
try "... mosix-mfs hangs" with_open_file stop_client
try "... the other node hangs, and mosix-mfs waits" with_open_file frozen_server
try "... the network is cut" with_open_file cut_and_heal
try "umount" unmounted
try "all mounts of an aborted FUSE connection are replaced" aborted_connection
try "... also when every new mosix-mfs hangs" clients_keep_hanging
try "a node's own files have one identity" one_identity
try "a node that answers at another node's address is refused" swapped_addresses
