#!/bin/bash
# mfs.t - tests /mfs without a cluster: mosix-mfsd and mosix-mfs run in one set of namespaces
#
# Two clients (A and B) mount the same server. It serves a tree of its own, which the test also
# accesses directly ("home"). The campaign repeats the steps on overlayfs, which has no file
# handles. The helper programs are in mfs/.
# everyday: /mfs without daemons, on ext4: POSIX semantics, permissions, locks, restarts
# campaign: the same on overlayfs, larger trees, more restarts
# time limit: 600 s
# threads: yes
# shellcheck source=test/it/lib.sh
. "$(dirname "$(realpath "$0")")/lib.sh"

if [ -z "${MFS_IN_ROOT:-}" ]; then
	lab build >"$test_tmp/build" 2>&1 || {
		cat "$test_tmp/build"
		exit 1
	}
	trap - EXIT
	rm -rf "$test_tmp"
	exec "$lab_command" root env MFS_IN_ROOT=1 "MFS_ONLY=${MFS_ONLY:-}" \
		"TEST_CAMPAIGN=${TEST_CAMPAIGN:-}" /src/test/it/mfs.t
fi

bin=${MFS_BIN:-/build/mfsfuse}
tools=$test_dir/mfs
requires "there is no FUSE here" test -c /dev/fuse

home=$test_tmp/home # the tree that the server serves
A=$test_tmp/A/1     # the same tree through client A
B=$test_tmp/B/1     # the same tree through client B
key=$test_tmp/key
addr=127.0.0.1:7251
pids=()
server_files=4096 # the server's limit of file descriptors
chmod 755 "$test_tmp"

# There are no nodes here, so the last step of lib.sh must look for the sanitizers' reports in the programs' logs.
! grep -qE 'lib(a|t|ub)san' "$bin/server/mosix-mfsd" || sanitizers=yes
no_reports() { fails grep -E -A 60 'Sanitizer|runtime error:' "$test_tmp"/*.log; }

# Sizes of the workloads
names=2000                # files in the large directory
headers=linux/netfilter   # the part of /usr/include that programs.sh works on
operations=500            # random operations of fsx.py
restarts=2                # restarts of the server or a client under load
if campaign; then
	names=10000 headers=linux operations=1500 restarts=5
fi

# ---------------------------------------------------------------- server and clients

# Creates the served tree. It has its own user database, in which alice is a member of the group team.
make_tree() {
	mkdir -p "$1"/{etc,tmp,proc,sys,dev,run,srv,home/alice}
	printf '%s\n' root:x:0:0::/root:/bin/sh alice:x:1001:1001::/home/alice:/bin/sh \
		bob:x:1002:1002::/home/bob:/bin/sh >"$1/etc/passwd"
	printf '%s\n' root:x:0: alice:x:1001: bob:x:1002: team:x:2001:alice >"$1/etc/group"
	chmod 1777 "$1/tmp"
	chown 1001:1001 "$1/home/alice"
}

start_server() {
	launch_server
	wait_for 5 test -S "$test_tmp/server.sock"
	wait_for 5 bash -c "exec 3<>/dev/tcp/${addr/:/\/}"
}

launch_server() {
	(
		ulimit -n "$server_files"
		exec "$bin/server/mosix-mfsd" --listen "$addr" --key "$key" --root "$home" \
			--socket "$test_tmp/server.sock" 2>>"$test_tmp/server.log"
	) &
	echo $! >"$test_tmp/server.pid"
}

start_client() { # NAME [OPTION...]
	local name=$1
	shift
	mkdir -p "$test_tmp/$name"
	"$bin/client/mosix-mfs" --node "1=$addr" --key "$key" "$@" "$test_tmp/$name" 2>>"$test_tmp/$name.log" &
	echo $! >"$test_tmp/$name.pid"
	pids+=($!)
	wait_for 5 mountpoint -q "$test_tmp/$name"
}

stop() { # NAME
	local pid
	pid=$(cat "$test_tmp/$1.pid" 2>/dev/null) || return 0
	umount -l "$test_tmp/$1" 2>/dev/null || true
	kill -9 "$pid" 2>/dev/null || true
	wait_for_exit "$pid"
	rm -f "$test_tmp/$1.pid"
}

wait_for_exit() { wait_for 5 fails kill -0 "$1"; }

kill_server() {
	server_signal KILL
	wait_for_exit "$(cat "$test_tmp/server.pid")"
}

server_signal() {
	local pid
	pid=$(cat "$test_tmp/server.pid")
	kill "-$1" "$pid"
	# One thread handles SIGSTOP first; the other threads run until then.
	[ "$1" != STOP ] || wait_for 5 is_stopped "$pid"
}
is_stopped() { fails grep -qv ') T ' <(cat /proc/"$1"/task/*/stat); }

# as UID COMMAND...: runs COMMAND as that user, without supplementary groups
as() {
	local uid=$1
	shift
	setpriv --reuid "$uid" --regid "$uid" --clear-groups -- "$@"
}

# fresh_dir NAME: creates an empty, world-writable directory in the served tree and sets $d to its relative path
fresh_dir() {
	d=srv/$1
	rm -rf "${home:?}/$d"
	mkdir -m 1777 "$home/$d"
}

# ---------------------------------------------------------------- metadata

# Two trees that the same commands create, one at home and one through the mount, must be identical.
same_as_local() {
	fresh_dir same
	mkdir "$home/$d/local" "$home/$d/mfs"
	(cd "$home/$d/local" && umask 022 && bash -e "$tools/metadata.sh")
	(cd "$A/$d/mfs" && umask 022 && bash -e "$tools/metadata.sh")
	assert_eq "$(describe "$home/$d/mfs")" "$(describe "$home/$d/local")" "seen at home"
	assert_eq "$(describe "$A/$d/mfs")" "$(describe "$home/$d/local")" "seen through the mount"
	# Inode numbers (apart from the upper 16 bits) and directory order must match, too. Overlayfs is skipped: its
	# inode numbers in directory entries may differ from those of stat(2).
	[ "$(stat -f -c %T "$home")" = overlayfs ] || assert_eq "$(inodes "$A/$d/mfs")" "$(inodes "$home/$d/mfs")" "inode numbers"
}
inodes() {
	python3 -c '
import os, sys
for top, dirs, files in os.walk(sys.argv[1]):
    for e in os.scandir(top):
        st = e.stat(follow_symlinks=False)
        assert st.st_ino == e.inode() or os.path.ismount(e.path), e.path
        print(st.st_ino % 2**48, os.path.relpath(e.path, sys.argv[1]), st.st_blocks)' "$1"
}

describe() {
	(cd "$1" && find . -type d -printf '%P %y %m %n %U %G %T@\n' -o -type l -printf '%P %y %m %n %U %G %l %T@\n' \
		-o -printf '%P %y %m %n %s %U %G %T@ %A@\n' | sort
	getfattr -R -h -d -m - . 2>/dev/null | sort)
}

# Makes hundreds of system calls through the mount and at home, and compares the results, errors included.
calls_as_local() {
	fresh_dir calls
	mkdir "$home/$d/local" "$home/$d/mfs"
	python3 "$tools/as_local.py" "$A/$d/mfs" "$home/$d/local"
}

umask_and_acl() {
	fresh_dir acl
	(umask 027 && touch "$A/$d/f" && mkdir "$A/$d/g")
	assert_eq "$(stat -c %a "$home/$d/f") $(stat -c %a "$home/$d/g")" "640 750"
	setfacl -d -m u:1002:rw,g::rw,o::- "$home/$d/g"
	(umask 077 && touch "$A/$d/g/f" "$home/$d/g/local")
	assert_eq "$(getfacl -cpn "$A/$d/g/f")" "$(getfacl -cpn "$home/$d/g/local")" "inherited ACL"
	setfacl -m u:1001:rwx "$A/$d/f"
	assert_match "$(getfacl -cpn "$home/$d/f")" user:1001:rwx
}

statfs_like_home() {
	assert_eq "$(stat -f -c '%s %S %b %c %l' "$A/srv")" "$(stat -f -c '%s %S %b %c %l' "$home/srv")"
}

rename_kinds() {
	fresh_dir rename
	echo a >"$A/$d/a" && echo b >"$A/$d/b"
	python3 "$tools/rename.py" "$A/$d"
	assert_eq "$(cat "$home/$d/a")" b
	mv "$A/$d/a" "$A/$d/c"
	assert_eq "$(cat "$home/$d/c")" b
	mkdir -p "$A/$d/x/y"
	fails mv "$A/$d/x" "$A/$d/x/y/z"
}

big_directory() {
	local n
	fresh_dir big
	mkdir "$home/$d/many"
	(cd "$A/$d/many" && seq -f 'a-name-of-some-length-%g' $names | xargs touch)
	# shellcheck disable=SC2012
	n=$(ls -U "$A/$d/many" | wc -l)
	assert_eq "$n" "$names" "names"
	assert_eq "$(ls -U "$A/$d/many" | sort | md5sum)" "$(ls -U "$home/$d/many" | sort | md5sum)"
	python3 "$tools/readdir.py" "$A/$d/many" "$names"
	rmdir "$A/$d/many"
}

# ---------------------------------------------------------------- permissions

permissions() {
	fresh_dir perm
	echo secret >"$home/$d/root-only" && chmod 600 "$home/$d/root-only"
	install -o 1001 -g 1001 -m 600 /dev/null "$home/$d/alice"
	install -o 0 -g 2001 -m 660 /dev/null "$home/$d/team"
	mkdir -m 700 "$home/$d/closed" && echo x >"$home/$d/closed/f" && chmod 644 "$home/$d/closed/f"
	fails as 1001 cat "$A/$d/root-only"
	fails as 1001 cat "$A/$d/closed/f"
	fails as 1001 ls "$A/$d/closed"
	fails as 1001 test -r "$A/$d/root-only"
	fails as 1001 bash -c "echo x >'$A/$d/root-only'"
	fails as 1002 cat "$A/$d/alice"
	as 1001 bash -c "echo mine >'$A/$d/alice' && cat '$A/$d/alice'"
	# Groups come from the server's user database, not from the client.
	as 1001 bash -c "echo ours >'$A/$d/team'"
	fails as 1002 bash -c "echo x >'$A/$d/team'"
	fails setpriv --reuid 1002 --regid 2001 --clear-groups cat "$A/$d/team"
	fails setpriv --reuid 1002 --regid 1002 --groups 2001,0 cat "$A/$d/team"
	cat "$A/$d/root-only" "$A/$d/closed/f"
	# A lookup that was cached for one user must not give another user access.
	cat "$A/$d/closed/f" && fails as 1001 cat "$A/$d/closed/f"
}

# bob's refused lookups must not invalidate the working directory and the open file in alice's private directory.
refusal_keeps_cwd() {
	fresh_dir private
	as 1001 mkdir -p "$A/$d/p/sub"
	as 1001 bash -c "echo hers >'$A/$d/p/sub/f' && chmod 700 '$A/$d/p'"
	(
		cd "$A/$d/p/sub"
		exec 5<f
		for path in sub sub/f sub/../sub/f sub/none; do
			fails as 1002 stat "$A/$d/p/$path"
			fails as 1002 cat "$A/$d/p/$path"
		done
		fails as 1002 ls "$A/$d/p/sub"
		fails as 1002 touch "$A/$d/p/sub/new"
		fails as 1002 bash -c "cd '$A/$d/p/sub'"
		assert_match "$(as 1002 cat "$A/$d/p/sub/f" 2>&1)" "Permission denied"
		assert_eq "$(readlink /proc/self/cwd /proc/self/fd/5)" "$A/$d/p/sub"$'\n'"$A/$d/p/sub/f" "cwd and fd"
		assert_eq "$(cat f <&5) $(/bin/pwd)" "hers $A/$d/p/sub"
	)
	# bob gets access once the mode allows it.
	chmod 755 "$home/$d/p"
	wait_for 5 as 1002 cat "$A/$d/p/sub/f"
}

# An O_PATH descriptor must not give bob access to alice's private directory, even after a restart of the client.
o_path_refused() {
	local fuse state asker tail
	fresh_dir closed
	rm -f "$test_tmp/go"
	mkdir -p "$test_tmp/C"
	rm -f "$test_tmp/state"
	exec {fuse}<>/dev/fuse {state}<>"$test_tmp/state"
	start_kept_client
	as 1001 mkdir -p "$test_tmp/C/1/$d/p/sub"
	as 1001 bash -c "echo hers >'$test_tmp/C/1/$d/p/sub/f' && chmod 700 '$test_tmp/C/1/$d/p'"
	as 1001 tail -f "$test_tmp/C/1/$d/p/sub/f" >"$test_tmp/tail" {fuse}>&- &
	tail=$!
	wait_for 5 grep -q hers "$test_tmp/tail"
	as 1002 python3 "$tools/stand_in.py" "$test_tmp/C/1/$d/p/sub" "$test_tmp/go" >"$test_tmp/asker" 2>&1 {fuse}>&- &
	asker=$!
	wait_for 10 grep -q ready "$test_tmp/asker"
	kill_client
	start_kept_client
	touch "$test_tmp/go"
	wait "$asker" || fails cat "$test_tmp/asker"
	as 1001 cat "$test_tmp/C/1/$d/p/sub/f"
	kill "$tail" 2>/dev/null || true
	exec {fuse}>&- {state}>&-
	stop C
}

native_ownership() {
	fresh_dir own
	as 1001 touch "$A/$d/f"
	assert_eq "$(stat -c '%u %g' "$home/$d/f")" "1001 1001"
	fails as 1001 chown 1002 "$A/$d/f"
	fails as 1002 chmod 777 "$A/$d/f"
	as 1001 chgrp 2001 "$A/$d/f"
	fails as 1001 chgrp 1002 "$A/$d/f"
	as 1001 chmod 4755 "$A/$d/f"
	assert_eq "$(stat -c %a "$home/$d/f")" 4755
	as 1001 bash -c "echo x >>'$A/$d/f'"
	assert_eq "$(stat -c %a "$home/$d/f")" 755 "mode of a set-user-id file after a write"
	chmod 6755 "$A/$d/f" && chown 1002:1002 "$A/$d/f"
	assert_eq "$(stat -c %a "$home/$d/f")" 755 "mode of a set-user-id file after chown"
	mkdir "$A/$d/s" && chmod 3777 "$A/$d/s" && touch "$A/$d/s/root"
	fails as 1001 rm -f "$A/$d/s/root"
	as 1001 touch "$A/$d/s/alice"
	fails as 1002 rm -f "$A/$d/s/alice"
	as 1001 rm "$A/$d/s/alice"
}

# A user must not be able to do anything that needs a capability, including those that setfsuid(2) does not drop.
no_capabilities() {
	fresh_dir caps
	install -o 1001 -m 755 /bin/true "$home/$d/f"
	fails as 1001 mknod "$A/$d/dev" c 1 3
	fails as 1001 setcap cap_net_raw+ep "$A/$d/f"
	fails as 1001 setfattr -n trusted.x -v 1 "$A/$d/f"
	fails as 1001 setfattr -n security.capability -v 0x0100000200000000000000000000000000000000 \
		"$A/$d/f"
	fails as 1001 chown 0 "$A/$d/f"
	as 1001 mkfifo "$A/$d/fifo"
	mknod "$A/$d/null" c 1 3
	setfattr -n trusted.x -v 1 "$A/$d/f"
	assert_eq "$(getfattr --only-values -n trusted.x "$home/$d/f")" 1
}

hidden_trees() {
	local t
	echo secret >"$home/run/secret"
	for t in proc sys dev run; do
		assert_eq "$(ls -A "$A/$t")" "" "$t"
		fails touch "$A/$t/x"
		fails mkdir "$A/$t/x"
	done
	fails cat "$A/run/secret"
	fails cat "$A/srv/../run/secret"
	rm "$home/run/secret"
}

other_mounts() {
	fresh_dir mounts
	mkdir "$home/$d/tmpfs" "$home/$d/proc" "$home/$d/loop"
	mount -t tmpfs t "$home/$d/tmpfs"
	mount -t proc p "$home/$d/proc"
	mount --bind "$test_tmp/A" "$home/$d/loop"
	echo x >"$A/$d/tmpfs/f"
	assert_eq "$(cat "$B/$d/tmpfs/f")" x
	assert_eq "$(ls -A "$A/$d/proc")" ""
	ls -l "$A/$d"
	fails timeout 5 ls "$A/$d/loop"
	fails timeout 5 ls "$A/$d/loop/1"
	# The server releases an idle mount, so that it can be unmounted.
	wait_for 20 umount "$home/$d/tmpfs"
	wait_for 20 umount "$home/$d/loop"
	umount "$home/$d/proc"
	fails cat "$A/$d/tmpfs/f"
}

# ---------------------------------------------------------------- data

unlinked_but_open() {
	fresh_dir unlink
	python3 "$tools/unlinked.py" "$A/$d"
}

deleted_but_held() {
	fresh_dir deleted
	python3 "$tools/deleted.py" "$A/$d" "$home/$d"
}

append_from_both_sides() {
	local i
	fresh_dir append
	for i in 1 2 3 4 5; do
		echo "A$i" >>"$A/$d/f"
		echo "home$i" >>"$home/$d/f"
		echo "B$i" >>"$B/$d/f"
		assert_eq "$(cat "$A/$d/f")" "$(cat "$home/$d/f")"
	done
	python3 "$tools/append.py" "$A/$d/g" "$B/$d/g" "$home/$d/g"
}

# Clients see new names of the server at once only while it grants none: for ten seconds after it has first met a
# directory that has just changed. A slow run takes longer than that.
coherent_data() {
	mkdir -p "$home/run/mosix-fail"
	trap 'rm -r "$home/run/mosix-fail"' EXIT
	echo 600 >"$home/run/mosix-fail/mfs.restless-seconds"
	fresh_dir coherent
	python3 "$tools/coherent.py" "$A/$d/f" "$B/$d/f" "$home/$d/f"
}

random_operations() {
	fresh_dir random
	timeout 100 python3 "$tools/fsx.py" "$RANDOM" "$operations" "$A/$d/one"
	timeout 100 python3 "$tools/fsx.py" "$RANDOM" "$operations" "$A/$d/three" "$B/$d/three" "$home/$d/three"
}

growing_log() {
	fresh_dir growing
	touch "$home/$d/f"
	timeout 60 python3 "$tools/growing.py" "$A/$d/f" "$home/$d/f"
}

truncate_while_mapped() {
	fresh_dir truncated
	head -c 4096 /dev/zero >"$home/$d/f"
	timeout -s KILL 60 python3 "$tools/truncated.py" "$A/$d/f"
}

mappings() {
	fresh_dir mmap
	python3 "$tools/mapped.py" "$A/$d/f" "$home/$d/f"
}

shared_memory() {
	fresh_dir shared
	timeout 120 python3 "$tools/shared.py" "$A/$d" "$B/$d" "$home/$d"
}

mapped_by_one() {
	fresh_dir maps
	timeout 60 python3 "$tools/maps.py" "$A/$d" "$B/$d" "$home/$d"
}

mapped_at_home() {
	printf '%s\n' 6.14 "$(uname -r)" | sort -CV || skip "this kernel has no fanotify event for mmap"
	[[ $(stat -f -c %T "$home") =~ ext|xfs|btrfs ]] || skip "this file system has no fanotify event for mmap"
	fresh_dir maps-home
	timeout 60 python3 "$tools/maps.py" "$A/$d" "$B/$d" "$home/$d" home
}

inotify_events() {
	fresh_dir inotify
	timeout 120 python3 "$tools/inotify.py" "$A/$d" "$home/$d"
}

sparse() {
	fresh_dir sparse
	python3 "$tools/sparse.py" "$A/$d/f" "$home/$d/f"
}

extended_attributes() {
	fresh_dir xattr
	touch "$A/$d/f"
	setfattr -n user.a -v one "$A/$d/f"
	setfattr -n user.b -v "$(head -c 3000 /dev/zero | tr '\0' x)" "$A/$d/f"
	assert_eq "$(getfattr -d "$B/$d/f" | grep -v '^#')" "$(getfattr -d "$home/$d/f" | grep -v '^#')"
	setfattr -x user.a "$A/$d/f"
	fails getfattr -n user.a "$home/$d/f"
}

temporary_file() {
	fresh_dir tmpfile
	python3 "$tools/tmpfile.py" "$A/$d"
	assert_eq "$(cat "$home/$d/linked")" "temporary"
}

exec_programs() {
	fresh_dir exec
	cp /bin/echo "$A/$d/echo"
	assert_eq "$("$A/$d/echo" hello)" hello
	printf '#!/bin/sh\necho script $1\n' >"$A/$d/script" && chmod 755 "$A/$d/script"
	assert_eq "$("$A/$d/script" runs)" "script runs"
	chmod 711 "$A/$d/echo" "$A/$d/script"
	fails as 1001 "$A/$d/echo" hello # alice could read the file from the memory of the process
	fails as 1001 cat "$A/$d/echo"
	fails as 1001 "$A/$d/script"
	chmod 700 "$A/$d/echo"
	fails as 1001 "$A/$d/echo" hello
	chmod 644 "$A/$d/echo"
	fails "$A/$d/echo" hello
	# A running program may be replaced by renaming.
	cp /bin/sleep "$A/$d/sleep"
	"$A/$d/sleep" 100 &
	cp /bin/sleep "$A/$d/new" && mv "$A/$d/new" "$A/$d/sleep"
	kill $!
	assert_eq "$(sha256sum <"$A/$d/sleep")" "$(sha256sum </bin/sleep)"
}

special_files() {
	fresh_dir special
	mkfifo "$A/$d/fifo"
	(echo through >"$A/$d/fifo") &
	assert_eq "$(timeout 5 cat "$A/$d/fifo")" through
	timeout 5 python3 "$tools/unix_socket.py" "$A/$d/socket"
	mknod "$A/$d/null" c 1 3
	assert_eq "$(stat -c '%t %T' "$A/$d/null")" "1 3"
	fails bash -c "echo x >'$A/$d/null'"
}

# ---------------------------------------------------------------- locks

# The file handles that NFS servers give out contain inode numbers. An old handle must never lead to another file.
handles() {
	local handle
	fresh_dir handles
	echo one >"$home/$d/one"
	echo two >"$home/$d/two"
	start_client C
	handle=$(python3 "$tools/handles.py" get "$test_tmp/C/1/$d/one")
	assert_eq "$(python3 "$tools/handles.py" open "$test_tmp/C" "$handle")" one
	stop C
	start_client C
	cat "$test_tmp/C/1/$d/two"
	assert_eq "$(python3 "$tools/handles.py" open "$test_tmp/C" "$handle")" 'Stale file handle'
	stop C
}

locks() {
	fresh_dir locks
	timeout 60 python3 "$tools/locks.py" "$A/$d/f" "$B/$d/f" "$home/$d/f"
	timeout 60 python3 "$tools/relock.py" "$A/$d/f"
}

open_file_locks() {
	fresh_dir open_file_locks
	timeout 200 python3 "$tools/open_file_locks.py" "$A/$d/f" "$B/$d/f" "$home/$d/f"
}

# ---------------------------------------------------------------- programs

programs() {
	fresh_dir programs
	mkdir "$home/$d/local" "$home/$d/mfs"
	(cd "$home/$d/local" && bash -e "$tools/programs.sh" "$headers") >"$test_tmp/local" 2>&1 ||
		fails tail "$test_tmp/local"
	(cd "$A/$d/mfs" && bash -e "$tools/programs.sh" "$headers") >"$test_tmp/mfs" 2>&1 || fails tail "$test_tmp/mfs"
	assert_eq "$(cat "$test_tmp/mfs")" "$(cat "$test_tmp/local")"
}

programs_as_user() {
	mkdir "$home/home/alice/work"
	chown 1001:1001 "$home/home/alice/work"
	(cd "$A/home/alice/work" && as 1001 bash -e "$tools/programs.sh" "$headers") >"$test_tmp/mfs" 2>&1 ||
		fails tail "$test_tmp/mfs"
	assert_eq "$(cat "$test_tmp/mfs")" "$(cat "$test_tmp/local")"
	rm -rf "$home/home/alice/work"
}

# ---------------------------------------------------------------- failures

# survivor.py holds files, locks and a directory across the restart. A process at home has "contended" open for
# writing.
server_restart() {
	local pid writer
	fresh_dir restart
	truncate -s 4096 "$home/$d/contended"
	exec {writer}<>"$home/$d/contended"
	python3 "$tools/survivor.py" "$A/$d/f" "$test_tmp/go" >"$test_tmp/survivor" 2>&1 &
	pid=$!
	wait_for 5 grep -q ready "$test_tmp/survivor"
	kill_server
	start_server
	touch "$test_tmp/go"
	wait "$pid" || fails cat "$test_tmp/survivor"
	exec {writer}>&-
	assert_eq "$(cat "$home/$d/f")" "before
after" "the file at home"
}

# An operation that is in flight when the server dies takes effect exactly once.
restart_under_load() {
	local writer i
	fresh_dir load
	python3 "$tools/load.py" "$A/$d" >"$test_tmp/load" 2>&1 &
	writer=$!
	for ((i = 0; i < restarts; i++)); do
		wait_for 20 has_grown "$home/$d/log" 20
		kill_server
		start_server
	done
	touch "$home/$d/stop"
	wait "$writer" || fails cat "$test_tmp/load"
}

# This step holds the /dev/fuse descriptor and the state file, as mosixd does, and restarts the client on them.
client_restart() {
	local pid other fuse state writer i
	fresh_dir kept
	mkdir -p "$test_tmp/C"
	rm -f "$test_tmp/state"
	exec {fuse}<>/dev/fuse {state}<>"$test_tmp/state"
	start_kept_client
	python3 "$tools/steady.py" "$test_tmp/C/1/$d" unlinked >"$test_tmp/steady" 2>&1 {fuse}>&- &
	pid=$!
	for ((i = 0; i < restarts; i++)); do
		wait_for 20 has_grown "$home/$d/log" 3 || fails cat "$test_tmp/steady" "$test_tmp/C.log"
		kill_client
		# These requests arrive while no client runs.
		touch "$test_tmp/C/1/$d/meanwhile" {fuse}>&- &
		other=$!
		wait_for 5 waits_for_fuse "$other"
		start_kept_client
		wait "$other"
		rm "$home/$d/meanwhile"
	done
	touch "$home/$d/stop"
	wait "$pid" || fails cat "$test_tmp/steady"
	assert_eq "$(cat "$test_tmp/steady")" right
	# Kill client and server together: open files and locks must still be recovered.
	fresh_dir kept2
	truncate -s 4096 "$home/$d/contended"
	exec {writer}<>"$home/$d/contended"
	python3 "$tools/survivor.py" "$test_tmp/C/1/$d/f" "$test_tmp/go2" >"$test_tmp/survivor" 2>&1 {fuse}>&- &
	pid=$!
	wait_for 5 grep -q ready "$test_tmp/survivor"
	kill_client
	kill_server
	(exec {fuse}>&- {writer}>&- && start_server)
	start_kept_client
	touch "$test_tmp/go2"
	wait "$pid" || fails cat "$test_tmp/survivor"
	exec {writer}>&-
	# The server must have closed every file that was open.
	wait_for 5 nothing_open
	kill_client
	exec {fuse}>&- {state}>&-
	fails timeout 5 ls "$test_tmp/C/1" # fails, because no process holds the FUSE connection any more
	stop C
	rm "$test_tmp/go2"
}

# Starts client C on the caller's descriptors $fuse (/dev/fuse) and $state (the state file).
start_kept_client() {
	"$bin/client/mosix-mfs" --kept --node "1=$addr" --key "$key" "$test_tmp/C" 4<&"$fuse" 5<&"$state" \
		2>>"$test_tmp/C.log" &
	echo $! >"$test_tmp/C.pid"
	wait_for 5 mountpoint -q "$test_tmp/C"
}

kill_client() {
	kill -9 "$(cat "$test_tmp/C.pid")"
	wait_for_exit "$(cat "$test_tmp/C.pid")"
}

nothing_open() {
	local fd flags proc
	proc=/proc/$(cat "$test_tmp/server.pid")
	for fd in "$proc"/fd/*; do
		[[ $(readlink "$fd") == */$d/* ]] || continue
		fd=${fd##*/}
		flags=$(sed -n 's/^flags:[[:space:]]*//p' "$proc/fdinfo/$fd")
		# An O_PATH descriptor only pins an inode that the client knows; it is not an open file.
		((8#$flags & 8#10000000)) || fails readlink "$proc/fd/$fd"
	done
}

# has_grown FILE LINES: succeeds once FILE has at least LINES more lines than at the first call
has_grown() {
	local n
	n=$(wc -l <"$1") || return
	[ -e "$test_tmp/length" ] || echo "$n" >"$test_tmp/length"
	[ "$n" -ge $(($(cat "$test_tmp/length") + $2)) ] && rm "$test_tmp/length"
}

lost_answers() { # error|kill
	local keeper
	grep -q mosix-fail "$bin/server/mosix-mfsd" || skip "the build has no fail points"
	fresh_dir replay
	rm -f "$test_tmp/replay-failed"
	mkdir -p "$home/run/mosix-fail"
	[ "$1" = error ] || keep_server &
	keeper=$!
	timeout 120 python3 "$tools/replay.py" "$A/$d" "$home/run/mosix-fail/mfs.done" "$1" ||
		touch "$test_tmp/replay-failed"
	touch "$test_tmp/enough"
	wait "$keeper"
	rm -rf "$test_tmp/enough" "$home/run/mosix-fail"
	[ ! -e "$test_tmp/replay-failed" ]
}

# keep_server: restarts the server whenever it dies. Does not wait for it to listen: a client may reach it, and make
# it die again, before this script checks.
keep_server() {
	while [ ! -e "$test_tmp/enough" ]; do
		kill -0 "$(cat "$test_tmp/server.pid")" 2>/dev/null || launch_server
		sleep 0.02
	done
}

# While the server is stopped, a caller must get an error instead of waiting for it to continue.
dead_server() {
	local t
	start_client C --timeout 6
	ls "$test_tmp/C/1" >/dev/null
	server_signal STOP
	t=$(now_ms)
	assert_status 1 timeout 100 stat "$test_tmp/C/1/etc/passwd"
	echo "# the first error came after $(($(now_ms) - t)) ms"
	t=$(now_ms)
	assert_status 1 timeout 100 cat "$test_tmp/C/1/etc/passwd"
	echo "# the second one after $(($(now_ms) - t)) ms"
	ls "$test_tmp/C" >/dev/null # the root of the mount, which lists the nodes, still works
	server_signal CONT
	wait_for 10 cat "$test_tmp/C/1/etc/passwd"
	stop C
}

# bob looks up paths in a private directory while the server cannot check his permission. He must be refused access to
# them once the server is back.
o_path_refused_after_outage() {
	local asker tail
	fresh_dir away
	start_client C --timeout 6
	as 1001 mkdir -p "$test_tmp/C/1/$d/p/sub"
	as 1001 bash -c "echo hers >'$test_tmp/C/1/$d/p/sub/f' && chmod 700 '$test_tmp/C/1/$d/p'"
	as 1001 tail -f "$test_tmp/C/1/$d/p/sub/f" >"$test_tmp/tail" &
	tail=$!
	wait_for 5 grep -q hers "$test_tmp/tail"
	rm -f "$test_tmp/go"
	server_signal STOP
	fails cat "$test_tmp/C/1/etc/passwd"
	as 1002 python3 "$tools/stand_in.py" "$test_tmp/C/1/$d/p/sub" "$test_tmp/go" >"$test_tmp/asker" 2>&1 &
	asker=$!
	wait_for 60 grep -q ready "$test_tmp/asker"
	server_signal CONT
	wait_for 10 as 1001 cat "$test_tmp/C/1/$d/p/sub/f"
	touch "$test_tmp/go"
	wait "$asker" || fails cat "$test_tmp/asker"
	kill "$tail" 2>/dev/null || true
	stop C
}

# Jobs have mounts on top of directories of their home. The kernel detaches such a mount if the client reports that
# the directory is gone.
mounts_on_top() {
	local top=$test_tmp/C/1/srv/top/mount
	fresh_dir top
	mkdir "$home/$d/mount"
	start_client C --timeout 6
	mount -t tmpfs tmpfs "$top"
	echo there >"$top/file"
	ls -l "$test_tmp/C/1/srv/top" >/dev/null
	server_signal STOP
	fails cat "$test_tmp/C/1/etc/passwd"
	assert_eq "$(cat "$top/file")" there "while the server is stopped"
	server_signal CONT
	wait_for 10 cat "$test_tmp/C/1/etc/passwd"
	assert_eq "$(cat "$top/file")" there "after the server has continued"
	kill_server
	start_server
	wait_for 10 cat "$test_tmp/C/1/etc/passwd"
	assert_eq "$(cat "$top/file")" there "after a restart of the server"
	umount "$top"
	stop C
}

# waits_for_fuse PID: succeeds if the process waits in the kernel for a FUSE reply
waits_for_fuse() { grep -q request_wait_answer "/proc/$1/stack"; }

killed_while_waiting() {
	local pid
	start_client C --timeout 60
	ls "$test_tmp/C/1" >/dev/null
	server_signal STOP
	cat "$test_tmp/C/1/etc/passwd" &
	pid=$!
	wait_for 5 waits_for_fuse "$pid"
	kill -TERM "$pid" # any fatal signal ends the wait, not only SIGKILL
	assert_status 143 wait "$pid" # the status would be 1 if cat had waited for the timeout
	python3 "$tools/stubborn.py" "$test_tmp/C/1/etc/group" &
	pid=$!
	wait_for 5 waits_for_fuse "$pid"
	kill -USR1 "$pid" # a handled signal must not end the wait
	sleep 0.5
	waits_for_fuse "$pid"
	kill -KILL "$pid"
	assert_status 137 wait "$pid"
	server_signal CONT
	stop C
}

hostile_peer() {
	timeout 60 python3 "$tools/hostile.py" "$test_tmp/server.sock" "$home" "$(stat -f -c %T "$home")"
	cat "$A/etc/passwd" >/dev/null
}

# requests STEP: runs one step of requests.py, which starts its own server
requests() {
	grep -q mosix-fail "$bin/server/mosix-mfsd" || skip "the build has no fail points"
	rm -rf "$disk/requests"
	mkdir "$disk/requests"
	timeout 60 python3 "$tools/requests.py" "$bin/server/mosix-mfsd" "$disk/requests/tree" "$1" 2>"$test_tmp/$1.log" ||
		fails cat "$test_tmp/$1.log"
	rm -rf "$disk/requests"
}

wrong_key() {
	mkdir -p "$test_tmp/C"
	head -c 32 /dev/urandom | od -An -v -tx1 | tr -d ' \n' >"$test_tmp/key2"
	echo >>"$test_tmp/key2" && chmod 600 "$test_tmp/key2"
	"$bin/client/mosix-mfs" --node "1=$addr" --key "$test_tmp/key2" --timeout 6 "$test_tmp/C" \
		2>>"$test_tmp/C.log" &
	echo $! >"$test_tmp/C.pid"
	wait_for 5 mountpoint -q "$test_tmp/C"
	fails cat "$test_tmp/C/1/etc/passwd"
	stop C
}

clean_unmount() {
	local pid
	start_client C
	cat "$test_tmp/C/1/etc/passwd" >/dev/null
	pid=$(cat "$test_tmp/C.pid")
	kill -HUP "$pid"
	cat "$test_tmp/C/1/etc/passwd" >/dev/null
	kill -TERM "$pid"
	wait "$pid"
	fails mountpoint -q "$test_tmp/C"
	rm "$test_tmp/C.pid"
}

no_leaks() {
	wait_for 20 few_fds
}

few_fds() {
	local n
	n=$(find "/proc/$(cat "$test_tmp/server.pid")/fd" -mindepth 1 | wc -l)
	assert_between "$n" 5 $((60 + server_files / 40)) "descriptors of the server"
}

# ---------------------------------------------------------------- all steps, on each file system

# Runs a step only if its name matches the regular expression MFS_ONLY, if that is set. This is for debugging.
step() { # NAME FUNCTION
	[[ $1 =~ ${MFS_ONLY:-} ]] || return 0
	try "$@"
}

continue_server() { server_signal CONT; }

requests_all() {
	step "a lock that is granted after its file was closed is still held" requests closed_while_waiting
	step "a request does not depend on the user that its thread served before" requests served_by_anybody
	step "a disconnected client does not block a writer" requests lost_client
	step "a change waits for its own recall, even after the delegation has ended" requests recalled_twice
	step "a RELEASE that overtakes the reply to OPEN closes the file" requests released_at_once
	step "a server that is paused while it waits for a writer still forbids mapping" requests paused_while_waiting
	step "a replayed RENAME grants no names" requests replayed_rename
	step "a request that its resent copy has overtaken does not run" requests overtaken_by_its_copy
	step "nor does one whose connection a newer one has overtaken" requests overtaken_after_hello
	step "a lost reply outlasts thousands of later requests" requests lost_under_load
	step "a lock is not answered before its resent request has come" requests locked_before_its_copy
	step "the second attempt to open a file that is replaced again succeeds" requests replaced_twice
	step "a slow group lookup does not block other users" requests slow_groups
	step "a slow close does not block other requests" requests slow_close
	step "a client that looks up very many files leaves descriptors for others" requests many_files
	step "a file that is watched through two mounts gets events through both" requests two_mounts
}

run_all() { # FILE-SYSTEM
	local on="on $1:"
	try_or_end "$on server and clients start" start_all
	step "$on metadata is the same as on a local file system" same_as_local
	step "$on system calls return the same results as locally" calls_as_local
	step "$on umask and access control lists" umask_and_acl
	step "$on statfs" statfs_like_home
	step "$on rename with all flags" rename_kinds
	step "$on a directory of thousands of names, also while they are deleted" big_directory
	step "$on permissions are checked for the calling user" permissions
	step "$on a refused lookup does not invalidate another user's directory or file" refusal_keeps_cwd
	step "$on ... and O_PATH gives no access below a private directory" o_path_refused
	step "$on names that are too long fail with ENAMETOOLONG" python3 "$tools/long_names.py" "$A/tmp"
	step "$on owner, group and set-user-id change as they do locally" native_ownership
	step "$on a user has no capability at the server" no_capabilities
	step "$on /proc, /sys, /dev and /run are empty" hidden_trees
	step "$on mounts in the served tree are followed, except those of /mfs itself" other_mounts
	step "$on an unlinked file stays usable while it is open" unlinked_but_open
	step "$on fstat works on deleted fifos, sockets, links and O_PATH descriptors" deleted_but_held
	step "$on appends by two clients and home are not lost" append_from_both_sides
	step "$on a write is visible at once to the other client and at home" coherent_data
	step "$on random operations through one path and through three match a model" random_operations
	step "$on a growing log is read completely" growing_log
	step "$on a file with a dirty mapped page can be truncated and extended" truncate_while_mapped
	step "$on shared and private mappings" mappings
	step "$on nodes share memory through a file with locks" shared_memory
	step "$on without locks only one node can map a file that several write to" mapped_by_one
	[ "$1" = overlayfs ] || step "$on without locks home cannot map a file that a client writes" mapped_at_home
	# overlayfs does not report all changes.
	[ "$1" = overlayfs ] || step "$on inotify reports changes made at home" inotify_events
	step "$on sparse files" sparse
	step "$on extended attributes" extended_attributes
	step "$on O_TMPFILE" temporary_file
	step "$on programs can be executed" exec_programs
	step "$on pipes, sockets, devices" special_files
	step "$on an old file handle never opens another file" handles
	step "$on locks exclude each other between clients and home" locks
	step "$on the lock of an open file ends with it, and F_GETLK names a local holder" open_file_locks
	step "$on tar, gcc, sqlite and find give the same results as locally" programs
	step "$on ... also for an ordinary user" programs_as_user
	step "$on open files and locks survive a restart of the server" server_restart
	step "$on nothing is lost or done twice when the server dies" restart_under_load
	step "$on a new client continues where a killed one stopped" client_restart
	stop C # in case that step failed
	step "$on operations run once when a reply is lost with the connection" lost_answers error
	step "$on operations run once when the server dies before it replies" lost_answers kill
	step "$on calls fail while the server does not respond" dead_server
	! campaign || step "$on paths looked up during an outage give no access afterwards" o_path_refused_after_outage
	continue_server # in case a failed step left it stopped
	step "$on mounts on top of directories survive an outage of the server" mounts_on_top
	continue_server # in case a failed step left it stopped
	step "$on waiting processes can be killed" killed_while_waiting
	continue_server # in case a failed step left it stopped
	step "$on the server survives malformed requests" hostile_peer
	step "$on a client with the wrong key is refused" wrong_key
	step "$on SIGTERM unmounts, SIGHUP does not" clean_unmount
	[ "$1" = overlayfs ] || try "$on the server leaks no file descriptors" no_leaks
	stop_all
}

start_all() {
	make_tree "$home"
	start_server
	start_client A
	start_client B
	ls "$A" "$B" >/dev/null
}

stop_all() {
	local name
	for name in A B C; do
		stop "$name"
	done
	kill -9 "$(cat "$test_tmp/server.pid")" 2>/dev/null
	wait_for_exit "$(cat "$test_tmp/server.pid")"
	rm -f "$test_tmp/server.sock" "$test_tmp/go"
}

head -c 32 /dev/urandom | od -An -v -tx1 | tr -d ' \n' >"$key"
echo >>"$key"
chmod 600 "$key"

# ext4 or whatever the build directory is on
disk=$(mktemp -d /build/mfs-test.XXXXXX)
export PYTHONDONTWRITEBYTECODE=1 # Python would write __pycache__ into the source tree
on_exit "rm -rf '$disk'"
[ -z "${MFS_KEEP_LOGS:-}" ] || on_exit "mkdir -p '$MFS_KEEP_LOGS' && cp '$test_tmp'/*.log '$MFS_KEEP_LOGS'"
on_exit "umount -l '$home' '$test_tmp/upper' 2>/dev/null"
on_exit stop_all
chmod 755 "$disk"
mkdir -p "$home"
mount --bind "$disk" "$home"
mount --make-shared "$home"
run_all "$(stat -f -c %T "$disk")"
requests_all
campaign || exit 0

umount -l "$home"
mkdir "$test_tmp/lower" "$test_tmp/upper"
mount -t tmpfs tmpfs "$test_tmp/upper"
mkdir "$test_tmp"/upper/{up,work}
mount -t overlay overlay -o "lowerdir=$test_tmp/lower,upperdir=$test_tmp/upper/up,workdir=$test_tmp/upper/work" "$home"
mount --make-shared "$home"
# The server uses half of its descriptors to pin inodes. This limit makes that too few for the files of the tests.
server_files=400
run_all overlayfs
