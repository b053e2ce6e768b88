#!/bin/bash
# mfs_exports.t - checks that /etc/mosix/exports limits access to n1's files, and the output of mosixctl mfs
# everyday: /etc/mosix/exports limits what other nodes read and write; mosixctl mfs shows who uses what
. "${0%/*}/lib.sh"
lab_need 3
unbalanced

top=/srv/exports
on_exit 'lab sh n1 sh -c "rm -rf /etc/mosix/exports $top; systemctl reload mosixd"; each_node_up umount /mfs 2>/dev/null'
for node in n2 n3; do
	lab sh $node sh -c 'mkdir -p /mfs && { mountpoint -q /mfs || mount -t mfs mosix /mfs; }'
	wait_for 20 lab sh $node test -d /mfs/1/srv
done
lab sh n1 sh -c "rm -rf $top; mkdir -p $top && cd $top && mkdir -p open data/scratch 'secret things/public' &&
	for d in open data 'secret things' 'secret things/public'; do echo text >\"\$d/file\"; done"

on() { lab sh "$1" env -C "/mfs/1$top" bash -ec "$2"; }
refuses() { assert_match "$(on "$1" "$2" 2>&1)" "$3" "$2"; } # NODE SCRIPT ERROR

takes_effect() {
	# Read the file until it is delegated.
	on n2 'for i in 1 2 3 4; do cat "secret things/file"; ls -l "secret things"; sleep 0.6; done' >/dev/null
	printf '%s\r\n' $'\xef\xbb\xbf# as typed on another system' "$top/data/ N2,3-9 RO" "$top/data/scratch	n2 rw" \
		"\"$top/secret things\" * none" "\"$top/secret things/public\" all ro" | lab push n1 - /etc/mosix/exports
	assert_match "$(lab sh n1 mosixctl config check)" 'exports: 4 lines'
	lab sh n1 systemctl reload mosixd
	wait_for 20 fails on n2 'cat "secret things/file"'
}
try_or_end "a reload revokes access to files that another node has cached" takes_effect

read_only() {
	local change
	assert_eq "$(on n2 'cat data/file')" text
	for change in 'echo >>data/file' ': >data/new' 'mkdir data/new' 'rm data/file' 'chmod 600 data/file' \
		'truncate -s 0 data/file' 'ln -s x data/new' 'mkfifo data/new' 'setfattr -n user.a data/file' \
		'ln data/file open/link' 'mv data/file open/moved' 'mv open/file data/moved'; do
		refuses n2 "$change" 'Read-only file system'
	done
	fails on n2 'test -w data/file'
	assert_eq "$(lab sh n1 sh -c "cd $top && cat data/file && ls data open | xargs")" $'text\ndata: file scratch open: file'
}
try "not even root can change a read-only export" read_only

per_node() {
	on n2 'echo a >data/scratch/file; echo b >open/new'
	refuses n3 'echo c >data/scratch/file' 'Read-only file system'
	lab sh n1 sh -c "echo d >>/run/mosix/mfs/1$top/data/file"
}
try "the longest matching path applies, only to the nodes on its line and never to the node itself" per_node

hidden() {
	refuses n3 'cat "secret things/file"' 'Permission denied'
	refuses n3 'ls -l "secret things"' "cannot access .*file.*Permission denied"
	assert_eq "$(on n3 'cat "secret things/public/file"')" text
	refuses n3 'mv ../exports ../renamed' 'Device or resource busy'
}
try "a hidden tree only gives access to exports below it, and its parent cannot be renamed" hidden

path_not_cached() {
	on n2 'sleep 2; ls -l open; cat open/file' >/dev/null
	lab sh n1 sh -c "mount -o remount \$(stat -c %m $top)" # drops the kernel's cached names (dentries)
	on n2 'echo more >>open/file'
}
try "a file can be written after the server's kernel has dropped its path from the cache" path_not_cached

bad_line() { # LINE MESSAGE
	echo "$1" | lab push n1 - /etc/mosix/exports
	assert_match "$(lab sh n1 mosixctl config check 2>&1)" "/etc/mosix/exports.*$2"
}
bad_lines() {
	bad_line '/data ro' ':1: /data: a line needs three columns'
	bad_line 'data * ro' 'absolute path'
	bad_line '/data n2,nobody ro' 'nobody: no such node in the map'
	bad_line '/data * readonly' 'must be rw, ro or none'
	bad_line '/bin * ro' 'has a symbolic link'
	fails lab sh n1 systemctl reload mosixd
	refuses n2 'echo >>data/file' 'Read-only file system'
}
try "a bad line is reported, and the old exports stay in force" bad_lines

shows() { # NODE PYTHON-CONDITION
	lab sh -u alice "$1" mosixctl mfs --json | python3 -c "import json, sys; m = json.load(sys.stdin); sys.exit(not ($2))"
}
status() {
	on n2 'head -c 3000000 /dev/zero >open/large; cat open/large >/dev/null'
	wait_for 20 shows n2 '"/mfs" in m["mounts"] and 0 < m["hits"] < m["operations"] and
		any(s["node"] == 1 and s["connected"] and min(s["read_bytes"], s["written_bytes"]) >= 3e6 for s in m["servers"])'
	wait_for 20 shows n1 'any(c["node"] == 2 and c["written_bytes"] >= 3e6 and c["delegated_directories"] for c in m["clients"])'
	lab sh n2 mosixctl mfs | tee "$test_tmp/output"
	assert_match "$(<"$test_tmp/output")" 'Mounts: .* /mfs.*Hits: +[0-9]+ %.*uses the files of:.*n1 +up +[0-9]+ +[0-9]+ +[0-9.]+ [MG]iB'
}
try "mosixctl mfs shows mounts, connections, delegations, hits and bytes" status
