#!/bin/bash
# mfs_access.t - checks that a user has the same permissions over /mfs as on the file's own node, and no more
# everyday: a user has the same permissions over /mfs as on the file's node, and no more
# shellcheck source=test/it/lib.sh
. "$(dirname "$(realpath "$0")")/lib.sh"
lab_need 2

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
