# shellcheck shell=bash disable=SC2154
# disks.sh - gives n1 further file systems, which belong to alice and go when the test file ends. Needs lib.sh.

# mount_image FILE DIRECTORY
mount_image() {
	local loop
	loop=$(losetup -f --show "$1")
	lab sh n1 sh -c "mknod /root/loop b 7 ${loop#/dev/loop} && mount /root/loop $2; rm /root/loop; mountpoint -q $2"
	losetup -d "$loop" # takes effect when it is unmounted
}

# disk KIND DIRECTORY: KIND is an image of lab/mkdisks, tmpfs, ramfs, full (room for 1 MiB) or late (mfs/no_root.c)
disk() {
	lab sh n1 mkdir -p "$2"
	on_exit "lab sh n1 sh -c 'umount -l $2; rmdir $2'"
	case $1 in
	tmpfs | ramfs) lab sh n1 mount -t "$1" "$1" "$2" ;;
	full) lab sh n1 mount -t tmpfs -o size=1m tmpfs "$2" ;;
	late)
		on_exit "lab sh n1 sh -c 'systemctl stop late-disk; rm -rf $2.disk /root/no_root*'"
		lab push n1 "$test_dir/mfs/no_root.c" /root/no_root.c
		lab sh n1 sh -ec "gcc -D_GNU_SOURCE -o /root/no_root /root/no_root.c -lfuse3; install -d -o alice $2.disk
			systemd-run -q --collect --unit late-disk /root/no_root $2.disk $2"
		wait_for 10 lab sh n1 mountpoint -q "$2"
		return
		;;
	*)
		cp --sparse=always "$("$test_dir/../lab/mkdisks")/$1" "$test_tmp/${2##*/}.disk"
		mount_image "$test_tmp/${2##*/}.disk" "$2"
		;;
	esac
	lab sh n1 sh -c "chown -R alice: $2; chmod 755 $2"
}
