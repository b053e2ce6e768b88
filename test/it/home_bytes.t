#!/bin/bash
# Checks the ways to get old bytes or lose new ones that it/histories would meet only by luck, or not on its disks.
# wide: long writes, times that are set back, large mappings, locks on directories; held directories, own FUSE mounts, snapshots, subvolumes and quotas
# threads: yes
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/disks.sh
. "$test_dir/disks.sh"
lab_need 3
unbalanced
needs_fail_points
on_exit 'each_node_up rm -rf /run/mosix-fail /srv/own_bytes.py /srv/own'
lab push n1 "$test_dir/mfs/own_bytes.py" /srv/own_bytes.py
test_number mfs/restless-seconds 0 n1

step_in() { lab sh -u alice n1 env -C "$1" python3 /srv/own_bytes.py "$2"; } # DIRECTORY STEP
step() {
	lab sh n1 sh -c 'rm -rf /srv/own && install -d -o alice /srv/own'
	step_in /srv/own "$1"
}

try "a job that reads during a long write sees its end" step long_write
try "... and a change whose mtime was set back" step same_mtime
try "... also by sendfile() and splice()" step copied_pages
try "a job copies all of a file that has grown" step grown_file
try "a job that follows a log gets no zeros" step followed_log
try "a large mapping and the writes of home both stay" step large_mapping
try "... also if the job stores while home opens the file" step busy_mapper

moving_step() {
	needs_moves
	step "$1"
}
try "a job that moves away from a mapping on its node keeps its writes" moving_step writer_moves
try "a job comes home to lock a directory, and stays while it has the lock" moving_step directory_lock
try "a job comes home to map a file that home has mapped" moving_step hidden_mapper
try "... also if it only reads through its mapping" moving_step reading_mapper
try "two jobs that map one file come home" moving_step mappers_gather
try "a job comes home when a program there maps its file" moving_step home_maps_later

mapper_stays() {
	moving_step mapper_stays 2>"$test_tmp/said"
	assert_match "$(<"$test_tmp/said")" 'maps /srv/own/file as shared memory, but that fails, because the programs that write'
}
try "... and the user hears why a mapping fails if that job cannot come" mapper_stays

neighbours_stay() {
	local status=0
	each_node_up mosixctl block -q
	lab sh n2 mosixctl unblock -q
	lab sh n1 mosixctl speed -q 100
	moving_step neighbours_stay || status=$?
	each_node_up mosixctl unblock -q
	lab sh n1 mosixctl speed -q 0
	return $status
}
try "a job stays with the jobs on its node that share the file and cannot come" neighbours_stay

mapper_after_restart() {
	needs_moves
	moving_step mapper_after_restart &
	wait_for 30 lab sh n1 test -e /srv/own/opened
	lab sh n2 sh -c 'kill -KILL "$(pgrep -ox mosix-mfs)"'
	lab sh n1 rm /srv/own/opened
	wait $!
}
try "a new mosix-mfs knows that a job must come home for its mapping" mapper_after_restart

is_held() { lab sh n1 sh -c 'ls -l /proc/"$(pidof mosix-mfsd)"/fd' | grep -q ' /srv/busy/work$'; }
working_directory() {
	local job
	lab sh n1 sh -c 'mkdir /srv/busy && mount -t tmpfs tmpfs /srv/busy && install -d -o alice /srv/busy/work'
	job=$(lab sh -u alice n1 env -C /srv/busy/work mosix-run -d -n n2 sleep 1000)
	wait_for 30 is_held
	fails lab sh n1 umount /srv/busy
	lab sh n1 mosixctl kill "$job"
	wait_for 30 lab sh n1 sh -c 'umount /srv/busy && rmdir /srv/busy'
}
try "home holds a job's working directory until the job ends" working_directory

as_alice() { lab sh -u alice n1 sh -ec "cd /srv/own; $1" 2>&1; }
own_mount() {
	local root='stat -f -c %T /' job
	needs_moves
	lab sh n1 sh -c 'rm -rf /srv/own && install -d -o alice /srv/own'
	on_exit 'lab sh n1 umount -ql /srv/own/mounted'
	as_alice 'mkdir store mounted; echo data >store/input
		printf "#!/bin/sh\nexec /usr/lib/openssh/sftp-server\n" >pipe; chmod +x pipe
		sshfs -o ssh_command=$PWD/pipe here:$PWD/store mounted >/dev/null 2>&1'
	assert_eq "$(as_alice 'mosix-run -n n2 cat store/../mounted/input')" data
	assert_match "$(as_alice "mosix-run -b $root")" 'stays at home.*/srv/own/mounted.*allow_root'
	assert_match "$(as_alice "mosix-run -n n2 $root")" '^fuse'
	job=$(as_alice 'mosix-run -d -b sleep 1000 2>/dev/null')
	assert_match "$(as_alice "mosixctl explain $job")" 'cannot use your FUSE mount /srv/own/mounted.*--on all'
	assert_match "$(as_alice "! mosixctl migrate $job n2")" 'cannot use your FUSE mount'
	as_alice "mosixctl kill $job; fusermount3 -u mounted"
}
try "a user's private FUSE mount keeps a job at home, unless the user names nodes for one that does not name it" own_mount

ticks() {
	disk ramfs /srv/ticks
	step_in /srv/ticks turns
}
try "a job sees each write where times advance only with the clock's tick" ticks

snapshot() {
	disk ext4 /srv/original
	lab sh -u alice n1 sh -c 'echo old >/srv/original/file'
	lab sh n1 sh -c 'fsfreeze -f /srv/original; mkdir /srv/copy'
	cp --sparse=always "$test_tmp/original.disk" "$test_tmp/copy.disk"
	lab sh n1 fsfreeze -u /srv/original
	on_exit "lab sh n1 sh -c 'umount -l /srv/copy; rmdir /srv/copy'"
	mount_image "$test_tmp/copy.disk" /srv/copy
	step_in /srv/original snapshot
}
try "a snapshot of a disk hides no change of the original" snapshot

subvolumes() {
	disk btrfs /srv/btrfs
	step_in /srv/btrfs subvolumes
}
try "inotify works on btrfs subvolumes and beside them" subvolumes

# The two ioctls enable quotas, and limit the subvolume to 4 MiB.
quota() {
	lab sh n1 python3 -c 'import fcntl, os, struct
fd = os.open("/srv/btrfs/second", os.O_RDONLY)
fcntl.ioctl(fd, 0xc0109428, struct.pack("2Q", 1, 0))
fcntl.ioctl(fd, 0x8030942b, struct.pack("6Q", 0, 1, 4 << 20, 0, 0, 0))'
	fails lab sh -u alice n1 env -C /srv/btrfs/second mosix-run -n n2 dd if=/dev/zero of=file bs=64k count=100 \
		2>"$test_tmp/said"
	assert_match "$(<"$test_tmp/said")" "^dd: error writing 'file': Disk quota exceeded"
}
try "under a quota of btrfs, the failing write itself says so" quota
