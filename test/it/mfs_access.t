#!/bin/bash
# mfs_access.t - checks that a user has the same permissions over /mfs as on the file's own node, and no more
# everyday: a user has the same permissions over /mfs as on the file's node, and no more
# shellcheck source=test/it/lib.sh
. "$(dirname "$(realpath "$0")")/lib.sh"
lab_need 2
unbalanced

lab push n1 "$test_dir/mfs/access.py" /srv/access.py
lab push n2 "$test_dir/mfs/access.py" /srv/access.py
# mosix-mfsd caches a user's groups for a minute, so restart it after adding the group.
lab sh n2 sh -c 'getent group team || { groupadd -g 2001 team && usermod -aG team alice && pkill -KILL -x mosix-mfsd; }'
on_exit 'lab sh n1 umount /mfs 2>/dev/null'
lab sh n1 sh -c 'mkdir -p /mfs && { mountpoint -q /mfs || mount -t mfs mosix /mfs; }'
wait_for 20 lab sh n1 test -d /mfs/2/srv

fresh_tree() { lab sh n2 python3 /srv/access.py make /srv/access; }

# at_n2 OPTION...: runs all attempts of access.py on n2, which has the files. over_mfs runs them from n1.
at_n2() {
	fresh_tree
	lab sh n2 setpriv "$@" -- python3 /srv/access.py try /srv/access >"$test_tmp/local"
}
over_mfs() {
	fresh_tree
	lab sh n1 setpriv "$@" -- python3 /srv/access.py try /mfs/2/srv/access >"$test_tmp/mfs"
}

same_as_local() { # OPTION-OF-SETPRIV...
	at_n2 "$@"
	over_mfs "$@"
	diff "$test_tmp/local" "$test_tmp/mfs"
}

outcome() { # LINE-START: prints the result of that attempt in the last run over /mfs
	sed -n "s|^$1: ||p" "$test_tmp/mfs"
}

alice_permissions() {
	same_as_local --reuid 1001 --regid 1001 --init-groups
	assert_eq "$(outcome 'root: read')" EACCES
	assert_eq "$(outcome 'alice: read')" ali
	assert_eq "$(outcome 'team: read')" tea "by group"
	assert_eq "$(outcome 'group-less: read')" "gro" "the owner's own file"
	assert_eq "$(outcome 'unseen/file: read')" EACCES
	assert_eq "$(outcome 'unseen/: list')" EACCES
	assert_eq "$(outcome 'sticky/bob: unlink')" EPERM
	assert_eq "$(outcome 'sticky/bob: write')" None
	assert_eq "$(outcome 'alice: chown root')" EPERM
	assert_eq "$(outcome 'anybody/: mknod')" EPERM
}

bob_permissions() {
	same_as_local --reuid 1002 --regid 1002 --init-groups
	assert_eq "$(outcome 'alice: read')" EACCES
	assert_eq "$(outcome 'team: read')" EACCES
	assert_eq "$(outcome 'bob: read')" bob
	assert_eq "$(outcome 'shared/: list')" EACCES
}

root_permissions() {
	same_as_local --reuid 0 --regid 0 --clear-groups
	assert_eq "$(outcome 'nobody: read')" nob "root reads a file of mode 000"
}

nobody_permissions() { same_as_local --reuid 65534 --regid 65534 --clear-groups; }

# The file's node, n2, decides which groups a user is in. Groups that a process on n1 adds or drops make no
# difference.
groups_of_n2() {
	fails lab sh n1 setpriv --reuid 1002 --regid 1002 --groups 2001,0 cat /mfs/2/srv/access/team
	fails lab sh n1 setpriv --reuid 1002 --regid 2001 --clear-groups cat /mfs/2/srv/access/team
	fails lab sh n1 setpriv --reuid 1002 --regid 0 --clear-groups ls /mfs/2/srv/access/shared
	lab sh n1 setpriv --reuid 1001 --regid 1001 --clear-groups cat /mfs/2/srv/access/team
}

# The capabilities of a process that is not root do not count on another node.
capabilities() {
	fails lab sh n1 setpriv --reuid 1002 --regid 1002 --clear-groups --inh-caps +all \
		--ambient-caps +all cat /mfs/2/srv/access/alice
	fails lab sh n1 setpriv --reuid 1002 --regid 1002 --clear-groups --inh-caps +all \
		--ambient-caps +all chown 1002 /mfs/2/srv/access/alice
}

set_user_id() {
	lab sh n2 sh -c 'cp /usr/bin/id /usr/bin/cat /srv/access && cd /srv/access && chmod 4755 id cat &&
		mknod null c 1 3 && chmod 666 null'
	assert_eq "$(lab sh -u alice n2 /srv/access/id -u)" 0 "at home"
	assert_eq "$(lab sh -u alice n1 /mfs/2/srv/access/id -u)" 1001 "over /mfs"
	fails lab sh -u alice n1 /mfs/2/srv/access/cat /mfs/2/srv/access/root
	fails lab sh n1 sh -c 'echo x >/mfs/2/srv/access/null' # devices of another node cannot be opened
	lab sh n2 install -m 711 /usr/bin/id /srv/access/secret
	lab sh -u alice n2 /srv/access/secret
	fails lab sh -u alice n1 /mfs/2/srv/access/secret # alice could read the file from the memory of the process
	lab sh n1 /mfs/2/srv/access/secret
}

tmp_of_others() {
	lab sh -u alice n1 sh -c 'echo hers >/mfs/2/tmp/alice'
	fails lab sh -u bob n1 rm -f /mfs/2/tmp/alice
	fails lab sh -u bob n1 mv /mfs/2/tmp/alice /mfs/2/tmp/bob
	fails lab sh -u bob n1 sh -c 'echo his >>/mfs/2/tmp/alice'
	assert_eq "$(lab sh -u bob n1 cat /mfs/2/tmp/alice)" hers
	lab sh -u alice n1 rm /mfs/2/tmp/alice
}

# A process of alice on n1 creates fifos and sockets below /mfs. Other users may use only those whose mode allows it.
pipes() {
	local pid top=/mfs/2/tmp/pipes
	lab push n1 "$test_dir/mfs/pipes.py" /srv/pipes.py
	lab sh -u alice n1 mkdir "$top"
	lab sh -u alice n1 sh -c "sleep 1000 | python3 /srv/pipes.py make $top >/tmp/pipes" &
	pid=$!
	wait_for 20 lab sh n1 grep -q ready /tmp/pipes
	for user in alice bob alice root; do
		lab sh -u $user n1 python3 /srv/pipes.py use $top >"$test_tmp/$user"
	done
	kill $pid
	lab sh n1 pkill -f 'pipes.py make'
	assert_eq "$(cat "$test_tmp/alice")" 'fifo600: x
socket600: connected
fifo666: x
socket666: connected'
	assert_eq "$(cat "$test_tmp/root")" "$(cat "$test_tmp/alice")"
	assert_eq "$(cat "$test_tmp/bob")" 'fifo600: nothing
socket600: Connection refused
fifo666: x
socket666: connected'
	lab sh n1 rm -r "$top"
}

try "alice has the same permissions over /mfs as on the file's node" alice_permissions
try "other users cannot use alice's private fifos and sockets" pipes
fresh_tree
try "the file's node decides which groups a user is in" groups_of_n2
try "capabilities do not apply on another node" capabilities
try "set-user-id bits and devices of another node have no effect" set_user_id
try "bob has the same permissions over /mfs as on the file's node" bob_permissions
try "... and so has the user nobody" nobody_permissions
try "... and so has root" root_permissions
try "/tmp of another node is sticky" tmp_of_others

# ---------------------------------------------------------------- a file system that squashes root

# alice's job runs on n1 in a private directory of n2, its home. Root's requests, which n2's server also serves, fail there.
nfs=/srv/nfs
on_exit "lab sh n2 sh -c 'umount -l $nfs; systemctl stop no-root; rm -rf $nfs $nfs.disk /srv/no_root*' 2>/dev/null"
in_private() { lab sh -u alice n2 env -C $nfs/private sh -c "$1"; }
server_is_not() { local now && now=$(lab sh n2 pgrep -x mosix-mfsd) && [ "$now" != "$1" ]; }
squashed_root() {
	local server job
	lab push n2 "$test_dir/mfs/no_root.c" /srv/no_root.c
	lab sh n2 sh -c "gcc -D_GNU_SOURCE -o /srv/no_root /srv/no_root.c -lfuse3 && mkdir $nfs &&
		install -d -m 700 -o alice -g alice $nfs.disk $nfs.disk/private && systemd-run -q -u no-root /srv/no_root $nfs.disk $nfs"
	wait_for 10 in_private 'cp /usr/bin/echo .'
	fails lab sh n2 ls $nfs/private
	in_private 'cat >job.py' <<-'PY'
		import fcntl, os, subprocess, time
		log = open("log", "w+", buffering=1)
		fcntl.lockf(log, fcntl.LOCK_EX)
		os.mkdir("below", 0o700)
		os.chdir("below")
		while not os.path.exists("../stop"):
		    with open("new", "wb") as f:
		        f.write(subprocess.check_output(["../echo", "text"]))
		    os.rename("new", "file")
		    assert os.listdir() == ["file"] and os.stat("file").st_size == 5 and open("file").read() == "text\n"
		    os.unlink("file")
		    print(os.fstat(log.fileno()).st_size, file=log)
		    time.sleep(0.02)
	PY
	in_private 'mosix-run -n n1 python3 job.py' &
	job=$!
	goes_on() { # makes requests as root until the job has written ten more lines
		wait_for 20 in_private 'test -s log'
		wait_for 20 lab sh n1 sh -c "ls /mfs/2/srv/* /mfs/2$nfs; [ \$(wc -l </mfs/2$nfs.disk/private/log) -gt $(($(in_private 'wc -l <log') + 10)) ]"
	}
	goes_on
	server=$(lab sh n2 pgrep -x mosix-mfsd)
	lab sh n2 kill -KILL "$server"
	wait_for 20 server_is_not "$server"
	goes_on
	fails in_private "python3 -c 'import fcntl; fcntl.lockf(open(\"log\"), fcntl.LOCK_SH | fcntl.LOCK_NB)'"
	in_private ': >stop'
	wait $job
}
try "a job works in a private directory on a file system that squashes root, also after a restart of the server" squashed_root

# Such a file system's server gives the inode number of a deleted directory to the next one, whoever still holds it.
reused_inode() {
	local first
	first=$(in_private 'mkdir first && stat -c %i first')
	in_private 'cd first && mosix-run -n n1 cp ../echo file && rm file'
	in_private "rmdir first"
	[ "$(in_private 'mkdir second && stat -c %i second')" = "$first" ] || skip "the disk has not reused the number"
	in_private 'cd second && mosix-run -n n1 cp ../echo file && test -e file'
}
try "a job works in a new directory there that has the inode number of an old one" reused_inode
