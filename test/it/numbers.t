#!/bin/bash
# Checks that a job sees home's device and inode numbers on every node, and that they never change.
# everyday: all ways to ask, on all of home's disks; moves, parking and restores; dlopen; walks; tracers; 32 bits; threads; no shim
# campaign: btrfs subvolumes; hashed inode numbers; disks that a reboot renumbers; killed helpers; jobs without shims
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
. "${0%/*}/ledger.sh"
. "${0%/*}/disks.sh"
. "${0%/*}/family.sh"
lab_need 3
unbalanced
needs_fail_points
. "${0%/*}/stages.sh"
on_exit 'lab sh n1 sh -c "rm -rf $job_base/work/numbers.t* $job_base/work/numbers"'
on_exit 'each_node_up rm -rf /run/mosix-fail'
on_exit 'lab sh n1 umount -ql /mfs'

programs=$job_base/work/numbers
build() {
	job_dir numbers
	name=numbers
	lab push n1 "$test_dir/../payload/numbers.c" "$programs/numbers.c"
	here sh -c 'gcc -O2 -D_GNU_SOURCE -pthread -c numbers.c && gcc -o dynamic numbers.o && gcc -static -o static numbers.o'
	lab push n1 "$test_dir/../payload/stat32.S" "$programs/stat32.S"
	here gcc -m32 -nostdlib -static -z noexecstack -o stat32 stat32.S
	lab sh n1 sh -c 'mkdir -p /mfs && { mountpoint -q /mfs || mount -t mfs mosix /mfs; }'
}
try_or_end "the programs are built" build
disk tmpfs /srv/memory
paths=(/ /usr /usr/share/common-licenses /etc/passwd /tmp/. /srv/memory /mfs /mfs/n3/etc/hostname "$programs")

same_away() { # PROGRAM PATH...
	name=numbers
	assert_eq "$(here mosix-run -n n2 "./$1" "${@:2}" 2>&1)" "$(here "./$1" "${@:2}")"
}
try "a job that starts elsewhere sees the numbers of home" same_away dynamic "${paths[@]}"
try "... also a static program" same_away static "${paths[@]}"

later_mount() { # PATH
	start '-n n2' pass "st = os.stat('$1'); print(st.st_dev, st.st_ino)"
	disk tmpfs "$1"
	ends_with 1 "$(here stat -c '%d %i' "$1")"
}
try "... also on a disk that is mounted later" later_mount /srv/later

watch() { # PROGRAM OPTION...
	new_directory
	job=$(here mosix-run -d -J "$name" -o out "${@:2}" "$programs/$1" --watch "${paths[@]}")
	wait_for 20 here test -e ready
}
has_kept_them() { # OUTPUT-AT-HOME
	here touch stop
	here mosixctl wait "$job" || here cat out
	assert_eq "$(here grep -v '^mosix-run: ' out)" "$1"
}
stays_the_same() { # PROGRAM NODE...
	local want node
	watch "$1" -n "$2"
	want=$(here "$programs/$1" "${paths[@]}")
	for node in "${@:3}"; do job_move "$name" "$node"; done
	wait_for 20 here mosixctl park "$job"
	job_move "$name" n2
	wait_for 20 here mosixctl checkpoint "$job" saved
	kill_job
	job=$(here mosix-run -d -J "$name" -n n3 --restore saved)
	job_move "$name" n1
	has_kept_them "$want"
}
try "moves, parking and a restore change no number" stays_the_same dynamic n1 n2 n3 n1 n3

loaded_once() {
	start '-n n2' 'import ctypes; ctypes.CDLL("libz.so.1")' \
		'os.symlink(os.path.realpath("/lib/x86_64-linux-gnu/libz.so.1"), "z.so"); os.symlink("/lib/x86_64-linux-gnu/libm.so.6", "m.so")
ctypes.CDLL("./z.so"); ctypes.CDLL("./m.so")
print(*(sum(" r-xp " in line and name in line for line in open("/proc/self/maps")) for name in ("/libz.", "/libm.")))'
	job_move "$name" n1
	ends_with 1 '1 1'
}
try "dlopen() knows a library under another name after a move" loaded_once

stays_on_disk() {
	new_directory
	here sh -ec 'mkdir -p tree/own; touch tree/own/old /srv/memory/kept; ln -s /srv/memory tree/link
		echo "find -L tree/ -xdev -type f -delete; find /etc /usr -maxdepth 0 -printf \"%D\n\"" >script'
	assert_eq "$(here mosix-run -n n2 sh script 2>&1)" "$(here stat -c %d /etc /usr)"
	assert_eq "$(here find -L tree -type f)" tree/link/kept
}
try "find -L -xdev -delete spares another disk" stays_on_disk

traced() { # TRACER...
	name=numbers
	here mosix-run -n n2 "$@" ./dynamic /etc/passwd | grep ^/etc >"$test_tmp/seen"
	assert_eq "$(<"$test_tmp/seen")" "$(here ./dynamic /etc/passwd)"
}
try "a job comes home before strace traces its program" traced strace -o /dev/null
try "... or gdb" traced gdb -batch -ex run --args

cannot_come() { # STATUS MESSAGE COMMAND...
	name=numbers
	assert_status "$1" here sh -c 'mosix-run -L -n n2 "$@" >seen 2>told' - "${@:3}"
	assert_match "$(here cat told)" "$2"
	assert_eq "$(here cat seen)" ''
}
try "if the job cannot come, the traced program fails" cannot_come 127 'stat\(\) fails in a traced process' strace -o /dev/null ./dynamic /

leak_check() {
	name=numbers
	here gcc -fsanitize=leak -o leaks -x c - <<<'void *malloc(unsigned long); int main(void) { for (int i = 0; i < 9; i++) malloc(99); }'
	assert_status 23 here sh -c 'mosix-run -n n2 ./leaks 2>told'
	fails here grep mosix-run told
}
try "LeakSanitizer, which traces its own threads, works away from home" leak_check

with_32_bits() {
	name=numbers
	assert_eq "$(here mosix-run -n n2 sh -c './stat32 </dev/null | od -t u8')" "$(here sh -c './stat32 </dev/null | od -t u8')"
}
try "a 32-bit program brings its job home" with_32_bits
try "... or is killed if the job cannot come" cannot_come 137 'a 32-bit process is killed' ./stat32

in_child() { # COMMAND
	assert_eq "$(family <<-SH | grep -v '^mosix-run: '
		program far <<<'where; $1; where'
		mosix-run --spread --on n2 --send far sh -c 'far; exit'
	SH
	)" $'away\nhome'
}
try "a child job comes home for a 32-bit program" in_child "$programs/stat32 </dev/null >seen"
try "... and for a tracer" in_child 'strace -o seen stat / >/dev/null'

kept_by_32_bits() {
	start '-n n1' "import subprocess; p = subprocess.Popen('exec $programs/stat32 >seen', shell=True, stdin=subprocess.PIPE)" 'p.communicate()'
	wait_for 20 lab sh n1 pgrep -x stat32
	refused 'is a 32-bit program' mosixctl migrate "$job" n2
	wait_for 20 here mosixctl checkpoint "$job" saved
	kill_stages
	here touch go1
	here mosix-run -n n2 --restore saved </dev/null
	here sh -c "$programs/stat32 </dev/null | cmp - seen"
}
try "a 32-bit program keeps its job at home, and brings it back after a restore elsewhere" kept_by_32_bits

# This fail point leaves only PTRACE_POKEDATA, which needs a tracer on every kernel.
written_by_tracer() {
	local node
	trap 'each_node_up rm -rf /run/mosix-fail' EXIT
	test_number ckpt.proc-mem error
	same_away dynamic "${paths[@]}"
	later_mount /srv/still-later
	new_directory
	lab push n1 "$test_dir/../payload/protected.py" "$programs/protected.py"
	job=$(here mosix-run -d -J "$name" -n n2 -o out python3 "$programs/protected.py" 1024)
	for node in n3 n1 n2; do
		job_goes_on "$name"
		job_move "$name" "$node"
	done
	job_goes_on "$name"
	here touch stop
	here mosixctl wait "$job" || here tail out
	assert_eq "$(here grep -v '^[0-9]*$' out)" right
}
try "numbers, SQLite's rows and protected memory are kept if only a tracer may write read-only pages" written_by_tracer

comes_home() { # FAIL-POINT VALUE PATH
	trap 'each_node_up rm -rf /run/mosix-fail' EXIT
	test_number "$1" "$2" n2
	start '-n n2' pass "st = os.stat('$3'); print(st.st_dev, st.st_ino, ' / fuse' in open('/proc/mounts').read())"
	ends_with 1 "$(here stat -c '%d %i False' "$3")"
}
try "a program that can get no shim comes home" comes_home ckpt.poke error /etc

# A new disk can get the number, and so the key, of one that has been unmounted.
no_key() {
	local n
	for n in $(seq 50); do
		disk tmpfs "/srv/keyless$n"
		lab sh n2 od -An -v -w8 -t u4 /run/mosix/disk-marks/1 | awk '{ print $1 }' >"$test_tmp/keyed"
		grep -qx "$(lab sh n1 stat -c %Ld "/srv/keyless$n")" "$test_tmp/keyed" || break
	done
	comes_home mfs.disk-keys 0 "/srv/keyless$n"
}
try "... and so does one that looks at a disk for which its node has no key left" no_key

waits_for_shim() {
	trap 'each_node_up rm -rf /run/mosix-fail' EXIT
	start '-L -n n2' pass 'st = os.stat("/srv/last"); print(st.st_dev, st.st_ino)'
	test_number ckpt.poke error n2
	disk tmpfs /srv/last
	here touch go1
	wait_for 60 grep "cannot get home's file numbers.*it waits on n2" "$test_tmp/err"
	lab sh n2 rm /run/mosix-fail/ckpt.poke
	ends_with 1 "$(here stat -c '%d %i' /srv/last)"
}
try "if its shim cannot be written and its job cannot move, it waits" waits_for_shim

# Code outside a file is never patched, so each of its calls is held, like those of Go.
start_unpatched() { # sets $pid
	start '-L -n n2' 'import ctypes, mmap, struct
page = mmap.mmap(-1, 4096, mmap.MAP_PRIVATE, 7); page.write(bytes.fromhex("b804000000 0f05 c3"))
stat = ctypes.CFUNCTYPE(ctypes.c_long, ctypes.c_char_p, ctypes.c_char_p)(ctypes.addressof(ctypes.c_char.from_buffer(page)))' \
		'st = bytes(144); print(stat(b"/etc", st), *struct.unpack_from("QQ", st))'
	pid=$(lab sh n2 pgrep -u alice -x python3)
}
call_under() { # TRACER...
	lab sh n2 systemd-run -q --collect --unit tracer "$@" "$pid"
	wait_for 20 lab sh n2 grep -q '^TracerPid:.[1-9]' "/proc/$pid/status"
	here touch go1
}
ends_without_tracer() {
	lab sh n2 systemctl kill -s KILL tracer
	ends_with 1 "$(here stat -c '0 %d %i' /etc)"
}
traced_later() {
	start_unpatched
	call_under strace -o /dev/null -p
	wait_for 60 grep "cannot get home's file numbers (it is traced.*it waits on n2" "$test_tmp/err"
	ends_without_tracer
}
try "... as it does while a tracer outside the job keeps a call from its shim" traced_later

# This stands for a helper between PTRACE_SEIZE and PTRACE_INTERRUPT.
seized_by_helper() {
	start_unpatched
	call_under python3 -c 'import ctypes, signal, sys
c = ctypes.CDLL(None); c.prctl(15, b"mosix-helper"); c.ptrace(0x4206, int(sys.argv[1]), 0, 0); signal.pause()'
	wait_for 20 lab sh n2 grep -q '^4 ' "/proc/$pid/syscall"
	ends_without_tracer
}
try "... or a helper of MOSIX, which has not interrupted it" seized_by_helper

beside() { # KIND RESULT
	name=numbers
	assert_eq "$(here mosix-run -n n2 ./static --beside "$1" 2>&1)" "$2"
}
try "a call is patched while another thread is idle" beside waits patched
try "... but not while that runs" beside computes held
try "... or would get EINTR" beside polls held

killed_in_mmap() { # STEP
	name=numbers
	test_number "tether.$1-mmap" kill n2
	same_away dynamic /etc/passwd
	fails lab sh n2 test -e "/run/mosix-fail/tether.$1-mmap"
}
try "a program survives if mosix-numbers is killed just before it maps the shim" killed_in_mmap before
try "... or just after" killed_in_mmap after

campaign || exit 0

try "a static program keeps its numbers too" stays_the_same static n2 n1 n3 n2 n1

subvolumes() {
	disk btrfs /srv/btrfs
	same_away dynamic /srv/btrfs /srv/btrfs/subvolume /srv/btrfs/second
}
try "each subvolume of btrfs has its device" subvolumes

# These numbers take all 64 bits, as those of CIFS and mergerfs do.
hashed() {
	local list='import os; print([(e.name, e.inode(), e.stat().st_ino, e.stat().st_dev) for e in os.scandir("/srv/hashed")])'
	lab push n1 "$test_dir/mfs/hashed.c" /root/hashed.c
	on_exit "lab sh n1 sh -c 'umount -l /srv/hashed; rmdir /srv/hashed; rm /root/hashed*'"
	lab sh n1 sh -ec 'gcc -o /root/hashed /root/hashed.c -lfuse3; mkdir /srv/hashed
		systemd-run -q --collect /root/hashed -f -o allow_other /srv/hashed'
	wait_for 10 lab sh n1 mountpoint -q /srv/hashed
	same_away dynamic /srv/hashed /srv/hashed/{1..9}
	assert_eq "$(here mosix-run -n n2 python3 -c "$list" 2>&1 | sha256sum)" "$(here python3 -c "$list" | sha256sum)"
}
try "a disk with hashed inode numbers keeps them, and its device" hashed

disk tmpfs /srv/first
disk tmpfs /srv/second
# Two empty disks change places, which looks as if a reboot had found them in another order.
renumbered() { # NODE...
	local node want
	paths+=(/srv/first /srv/second)
	watch dynamic -n n2
	want=$(here "$programs/dynamic" "${paths[@]}")
	wait_for 20 here mosixctl checkpoint "$job" saved
	kill_job
	lab sh n1 sh -ec 'cd /srv; mount -m --bind first spare; umount -l first; mount --bind second first
		umount -l second; mount --bind spare second; umount spare; rmdir spare'
	fails test "$(here "$programs/dynamic" "${paths[@]}")" = "$want"
	job=$(here mosix-run -d -J "$name" -n "$1" --restore saved)
	for node in "${@:2}"; do job_move "$name" "$node"; done
	wait_for 20 here mosixctl park "$job"
	job_move "$name" n1
	has_kept_them "$want"
}
try "a restored job keeps the numbers of disks that have got other ones" renumbered n1 n3 n1 n2
try "... also if it is restored elsewhere" renumbered n2 n1

killed_meanwhile() { # NAME
	new_directory
	job=$(here mosix-run -d -J "$name" -n n2 -o out sh -c ': >ready; until [ -e go ]; do :; done; stat -c "%d %i" /etc')
	wait_for 20 here test -e ready
	test_number tether.stat pause n2
	here touch go
	wait_for 20 lab sh n2 test -e /run/mosix-fail/tether.stat.reached
	kill_listed n2 pgrep -x "$1"
	lab sh n2 rm -r /run/mosix-fail
	here mosixctl wait "$job"
	assert_eq "$(here cat out)" "$(here stat -c '%d %i' /etc)"
}
try "a program gets them although mosix-numbers is killed at its start" killed_meanwhile mosix-numbers
try "... or the guest" killed_meanwhile mosix-guest

many_starts() {
	local node
	new_directory
	job=$(here mosix-run -d -J "$name" -n n2 -o out sh -c ': >ready
		loop() { until [ -e stop ]; do stat -c "%d %i" /etc; done; }; loop & loop; wait')
	wait_for 20 here test -e ready
	for node in n3 n2 n1 n3 n2 n3 n1 n2 n3 n2; do job_move "$name" "$node"; done
	here touch stop
	here mosixctl wait "$job"
	assert_eq "$(here sort -u out)" "$(here stat -c '%d %i' /etc)"
}
try "a job moves while it keeps starting programs" many_starts

updates() { # OPTIONS WARNINGS
	start "-n n1 $1" 'data = open("data", "w+")' pass
	[ -z "$1" ] || explains 'has /.*/data open for update.*balancing leaves'
	[ -z "$1" ] || refused 'has /.*/data open for update, and a resume' mosixctl park "$job"
	wait_for 20 here sh -c "mosixctl migrate $job n2 2>told"
	[ -n "$1" ] || { wait_for 20 here mosixctl park "$job" && here mosixctl continue "$job"; }
	ends_with 1 ''
	assert_eq "$(here grep -c 'data open for update' told)" "$2"
}
try "without a tether, balancing and parking spare a job with a file open for update, and migrate warns" updates --no-tether 1
try "with one, it does not" updates '' 0
