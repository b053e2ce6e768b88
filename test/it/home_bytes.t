#!/bin/bash
# Checks the ways to get old bytes or lose new ones that it/histories would meet only by luck, or not on its disks.
# wide: long writes, times that are set back, large mappings, locks on directories; snapshots, subvolumes and quotas
# threads: yes
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/disks.sh
. "$test_dir/disks.sh"
lab_need 2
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
try "a large mapping and the writes of home both stay" step large_mapping
try "... also if the job stores while home opens the file" step busy_mapper
try "a job's open file does not hide a mapping of home" step hidden_mapper

moving_step() {
	needs_moves
	step "$1"
}
try "a job that moves away from a mapping on its node keeps its writes" moving_step writer_moves
try "a job comes home to lock a directory, and stays while it has the lock" moving_step directory_lock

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
