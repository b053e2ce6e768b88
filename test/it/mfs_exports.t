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
lab sh n1 sh -c "rm -rf $top; mkdir -p $top && cd $top && mkdir -p open many data/scratch 'secret things/public' &&
	seq -f many/%g 100 | xargs touch &&
	for d in open data 'secret things' 'secret things/public'; do echo text >\"\$d/file\"; done"

on() { lab sh "$1" env -C "/mfs/1$top" bash -ec "$2"; }
refuses() { assert_match "$(on "$1" "$2" 2>&1)" "$3" "$2"; } # NODE SCRIPT ERROR
shows() { # NODE PYTHON-CONDITION
	lab sh -u alice "$1" mosixctl mfs --json | python3 -c "import json, sys; m = json.load(sys.stdin); sys.exit(not ($2))"
}
drop_names() { lab sh n1 sh -c "mount -o remount \$(stat -c %m $top)"; } # empties the kernel's cache of dentries

n2_holds() { shows n1 "sum(c['delegated_files'] for c in m['clients'] if c['node'] == 2) >= $1"; } # FILES
# is_delegated FILE: reads the file on n2. True if n1 has delegated its contents: that takes a lease, attributes do not.
is_delegated() {
	on n2 "for i in 1 2 3 4; do cat '$1'; done" && n2_holds 1 &&
		lab sh n1 sh -c "grep \"LEASE.*:\$(stat -c %i '$top/$1') \" /proc/locks"
}

takes_effect() {
	wait_for 20 is_delegated "secret things/file"
	on n2 'ls -l "secret things"' >/dev/null
	printf '%s\r\n' $'\xef\xbb\xbf# as typed on another system' "$top/data/ N2,3-9 RO" "$top/data/scratch	n2 rw" \
		"\"$top/secret things\" * none" "\"$top/secret things/public\" all ro" \
		"$top/many * rw" "$top/many n3 none" | lab push n1 - /etc/mosix/exports
	assert_match "$(lab sh n1 mosixctl config check)" 'exports: 6 lines'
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
	refuses n3 'ls many' 'Permission denied' # a later line overrides the one that offers it
	refuses n3 'mv ../exports ../renamed' 'Device or resource busy'
}
try "a hidden tree only gives access to exports below it, and its parent cannot be renamed" hidden

are_listed_files_delegated() { on n2 'ls -l many' && n2_holds 100; }
path_not_cached() {
	wait_for 20 are_listed_files_delegated
	on n2 'cat many/1'
	drop_names
	on n2 'echo more >>many/1'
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

status() {
	on n2 'head -c 3000000 /dev/zero >open/large; cat open/large >/dev/null'
	wait_for 20 shows n2 '"/mfs" in m["mounts"] and 0 < m["hits"] < m["operations"] and
		any(s["node"] == 1 and s["connected"] and min(s["read_bytes"], s["written_bytes"]) >= 3e6 for s in m["servers"])'
	wait_for 20 shows n1 'any(c["node"] == 2 and c["written_bytes"] >= 3e6 and c["delegated_directories"] for c in m["clients"])'
	lab sh n2 mosixctl mfs | tee "$test_tmp/output"
	assert_match "$(<"$test_tmp/output")" 'Mounts: .* /mfs.*Hits: +[0-9]+ %.*uses the files of:.*n1 +up +[0-9]+ +[0-9]+ +[0-9.]+ [MG]iB'
}
try "mosixctl mfs shows mounts, connections, delegations, hits and bytes" status

# A process on n2 keeps files open while the exports change and n1's server restarts.
lab push n2 "$test_dir/mfs/agent.py" /srv/agent.py
ask() { # OPERATION JSON-ARGUMENTS: prints the answer of agent.py
	local answer
	echo "[\"$1\", $2]" >&"$to_agent"
	read -r -t 100 -u "$from_agent" answer
	echo "$answer"
}
open_as() { ask open_with "\"/mfs/1$top/$1\", $2" | tr -dc 0-9; } # FILE FLAGS: prints the descriptor
is_refused() { assert_eq "$(ask "$@")" '["error", "EACCES"]'; }
has_ended() { ! lab sh n1 test -e "/proc/$1"; }
open_files() {
	local read=0 write=1 path=$((8#10000000)) kept frozen cached hidden handle server fd
	lab sh n1 sh -c "cd $top && mkdir frozen hidden &&
		echo text | tee open/kept frozen/file hidden/cached hidden/file hidden/handle"
	coproc agent { lab sh n2 python3 /srv/agent.py; }
	exec {from_agent}<&"${agent[0]}" {to_agent}>&"${agent[1]}"
	wait_for 20 is_delegated hidden/cached
	cached=$(open_as hidden/cached $read) hidden=$(open_as hidden/file $read) handle=$(open_as hidden/handle $path)
	kept=$(open_as open/kept $write) frozen=$(open_as frozen/file $write)

	printf '%s\n' "$top/frozen all ro" "$top/hidden all none" | lab push n1 - /etc/mosix/exports
	lab sh n1 systemctl reload mosixd
	# Do not probe the hidden tree: after a refused lookup, n2 itself refuses fstat below it (denied_names.h).
	wait_for 20 fails on n2 'test -w frozen/file'
	lab sh n1 sh -c "touch $top/hidden/*" # recalls the attributes
	wait_for 20 is_refused fstat "$handle" # O_PATH does not open the file
	is_refused xattrs "\"/proc/self/fd/$handle\""
	assert_eq "$(ask burst "$frozen, [[0, \"a\"]]") $(ask fsync "$frozen")" '["ok", null] ["ok", null]'
	for fd in "$cached" "$hidden"; do
		assert_eq "$(ask pread "$fd") $(ask fstat "$fd") $(ask xattrs "$fd")" '["ok", "text\n"] ["ok", 5] ["ok", []]'
	done

	# Freeze n2, so that it reopens its files only after n1 has forgotten their paths.
	server=$(lab sh n1 pgrep -x mosix-mfsd)
	lab freeze n2
	lab sh n1 kill -KILL "$server"
	wait_for 20 has_ended "$server"
	drop_names
	lab thaw n2
	wait_for 20 on n2 'cat open/file'
	assert_eq "$(ask burst "$kept, [[0, \"b\"]]") $(ask fsync "$kept")" '["ok", null] ["ok", null]'
	assert_eq "$(ask burst "$frozen, [[0, \"b\"]]")" '["error", "ESTALE"]'
	assert_eq "$(lab sh n1 cat $top/open/kept $top/frozen/file)" $'bext\naext'
	for fd in "$cached" "$hidden" "$handle" "$kept" "$frozen"; do ask close "$fd"; done
}
try "open files outlast a change of the exports, but after a restart of the server the new exports decide" open_files

# ---------------------------------------------------------------- jobs of other nodes

export_only() { # LINE...: replaces n1's exports, and waits until they are in force
	local mark
	mark=$(lab sh n1 mktemp -d -p $top)
	printf '%s\n' "$@" "$mark ${export_mark:-all} ro" | lab push n1 - /etc/mosix/exports
	lab sh n1 systemctl reload mosixd
	wait_for 5 fails on n2 "test -w ${mark##*/}"
}
job_of() { lab sh -u alice "$1" mosix-run -n "$2" sh -c "$3" 2>&1; } # HOME NODE SCRIPT

output_is_relayed() {
	lab sh n1 mkdir -m 777 $top/results
	export_only "$top/results n2 ro"
	assert_eq "$(lab sh -u alice n1 bash -c "mosix-run -n n1 stat -Lc %F /dev/stdout >$top/results/out; cat $top/results/out")" fifo
}
try "a job gets a pipe for output that another node may not write, so that it can move there" output_is_relayed

jobs_follow_their_home() {
	local node
	lab sh n1 sh -c "cd $top && mkdir -m 777 payroll reports && echo text | tee payroll/file reports/file"
	export_only "$top/payroll/* n2 none" "$top/reports n2 ro"
	for node in n1 n2 n3; do
		assert_match "$(job_of n2 $node "cd /mfs/1$top; cat payroll/file reports/file; touch reports/new")" \
			$'payroll/file: Permission denied\ntext\n.*Read-only file system' "n2's job on $node"
	done
	assert_eq "$(job_of n3 n1 "cat /mfs/1$top/payroll/file")" text
	assert_match "$(job_of n3 n2 "cat /mfs/1$top/payroll/file")" 'Permission denied'
}
try "the rules for a node bind its jobs on every node, also on the one that has the files" jobs_follow_their_home

# n1's own programs are served before the exports arrive. The view is the one that n2's jobs get on n1.
starting_server() {
	local point=/run/mosix-fail/mfs.configure view=/run/mosix/mfs/.home-2/1$top reader
	needs_fail_points
	trap 'lab sh n1 rm -f /run/mosix-fail/mfs.configure' EXIT
	lab sh n1 sh -c "echo text >$top/payroll/new; mkdir -p ${point%/*}; rm -f $point.reached; echo pause >$point"
	lab sh n1 kill -KILL "$(lab sh n1 pgrep -x mosix-mfsd)"
	wait_for 20 lab sh n1 test -e $point.reached
	lab sh n1 cat $view/payroll/new >"$test_tmp/early" 2>&1 &
	reader=$!
	lab sh n1 cat /run/mosix/mfs/1$top/payroll/new
	assert_status 137 lab sh n1 timeout -s KILL 1 touch $view/reports/early
	lab sh n1 rm $point
	fails wait $reader
	assert_match "$(<"$test_tmp/early")" 'Permission denied'
	fails lab sh n1 test -e $top/reports/early
}
try "a server that starts serves no job of another home before it has the exports" starting_server

# The exports restrict n2, but not n3.
is_admitted() { [ "$(job_of "$1" n1 'echo runs')" = runs ]; }
is_turned_away() { assert_match "$(job_of n2 n1 "cat /mfs/1$top/payroll/file")" "$1"; }
without_views() {
	needs_fail_points
	trap 'lab sh n1 rm -f /run/mosix-fail/container.view' EXIT
	export_mark=n2 export_only "$top/payroll n2 none"
	lab sh n1 sh -c 'echo error >/run/mosix-fail/container.view'
	lab sh n1 systemctl reload mosixd # drops the containers that are ready
	is_turned_away 'exports.*mosixctl check'
	is_admitted n3
	lab sh n1 rm /run/mosix-fail/container.view
}
try "a node that lacks the view with the exports takes no job of a restricted home" without_views

# n2 lists directories in same_trees. n1 makes the first read-only, hides a part of the second, and offers the third.
same_trees() {
	local node
	for node in n1 n2; do
		lab sh $node sh -c "mkdir -p $top/same && cd $top/same && mkdir -p 1 2/part 3 && echo $node | tee 1/file 2/part/file 3/file &&
			chmod 666 1/file"
	done
	export_only "$top/same/1 all ro" "$top/same/2/part n2 none" "$top/same/3 n3 none"
	lab sh n2 sh -c "printf '\n[cluster]\nsame_trees = $top/same/1 $top/same/2 $top/same/3\n' >>/etc/mosix/mosixd.conf
		systemctl reload mosixd"
	assert_eq "$(job_of n2 n1 "cd $top/same; cat 1/file 2/part/file 3/file" | xargs)" 'n1 n2 n1'
	assert_match "$(job_of n2 n1 "echo >>$top/same/1/file")" 'Read-only file system'
}
on_exit "lab sh n2 sh -c 'rm -rf $top; sed -i /^same_trees/d /etc/mosix/mosixd.conf; systemctl reload mosixd'"
try "same_trees gives a job no more access than its home has" same_trees

# The job keeps a file of the read-only tree open, and reports whose tree it has and whether it may write there.
read_only_tree() {
	local job step
	lab sh n3 sh -c "mkdir -p $top/same && cd $top/same && mkdir -p 1 2 3 && echo n3 >1/file && chmod 666 1/file"
	lab sh -u alice n2 sh -c "rm -f stop; mosix-run -n n1 sh -c 'exec <$top/same/1/file
		until [ -e stop ]; do (true >>$top/same/1/file) 2>/dev/null && access=rw || access=ro
			echo \$(cat $top/same/1/file) \$access; sleep 0.2; done; rm stop'" >"$test_tmp/sees" &
	job_sees() { assert_eq "$(tail -1 "$test_tmp/sees")" "$1"; }
	wait_for 10 job_sees 'n1 ro'
	job=$(lab sh -u alice n2 mosixctl ps --json | python3 -c 'import json, sys; print(json.load(sys.stdin)["jobs"][0]["job"])')
	for step in 'n3 rw' 'n1 ro' 'n2 rw' 'n1 ro'; do
		wait_for 10 lab sh n2 mosixctl migrate "$job" "${step% *}"
		wait_for 10 job_sees "$step"
	done
	lab sh -u alice n2 touch stop
	wait $!
}
try "such a tree is read-only on that node alone, wherever the job comes from" read_only_tree

# The job has a file of a partly hidden tree open, which is n2's copy on n1 and n3's copy on n3.
moved_job() {
	local node job
	export_only "$top/same/1/part all none" "$top/payroll n2 none"
	lab sh -u alice n2 sh -c "rm -f stop; mosix-run -n n3 sh -c 'exec <$top/same/1/file
		until [ -e stop ]; do sleep 0.05; done; cat - /mfs/1$top/payroll/file 2>&1; rm stop'" >"$test_tmp/moved" &
	wait_for 10 lab sh n3 pgrep -x sleep
	job=$(lab sh -u alice n2 mosixctl ps --json | python3 -c 'import json, sys; print(json.load(sys.stdin)["jobs"][0]["job"])')
	for node in n1 n3 n1; do wait_for 10 lab sh n2 mosixctl migrate "$job" $node; done
	lab sh -u alice n2 touch stop
	wait $!
	assert_match "$(<"$test_tmp/moved")" $'^n2\n.*payroll/file: Permission denied'
}
on_exit "lab sh n3 rm -rf $top"
try "a job gains no access by a move to the node that has the files" moved_job

# ---------------------------------------------------------------- paths

# n1's kernel reports the name of a file that it has seen last: here one outside the mount, or one in a hidden tree.
hard_links() {
	local mount
	lab sh n1 sh -c "mkdir $top/links && cd $top/links &&
		mkdir -p plain ruled/closed mount1 mount2 backup work && echo text | tee plain/file ruled/file work/file &&
		ln plain/file outside1 && ln ruled/file outside2 && ln work/file backup/file &&
		mount --bind plain mount1 && mount --bind ruled mount2"
	export_only "$top/links/mount2/closed all none" "$top/links/backup all none"
	for mount in mount1 mount2 work; do
		on n2 "cd links/$mount; cat file; echo more >>file; chmod 600 file; python3 -c 'import os; os.fchmod(0, 0o644)' <file"
	done
	refuses n2 'cat links/backup/file' 'Permission denied'
	export_only "$top/links/mount1 all ro" "$top/links/mount2 all ro" "$top/links/mount2/closed all none"
	for mount in mount1 mount2; do
		refuses n2 "echo >>links/$mount/file" 'Read-only file system'
		assert_eq "$(on n2 "cat links/$mount/file")" $'text\nmore'
	done
}
on_exit "lab sh n1 umount -l $top/links/mount1 $top/links/mount2 2>/dev/null"
try "a file with hard links has the access of the path that the node uses, also on a bind mount" hard_links

misspelt() {
	local before
	before=$(log_count n1 'payrol does not exist')
	export_only "$top/*/file all none"
	assert_match "$(lab sh n1 mosixctl config check 2>&1)" 'file has no effect.*wildcards'
	export_only "$top/payrol all none"
	assert_match "$(lab sh n1 mosixctl config check 2>&1)" "exports: $top/payrol does not exist"
	wait_for 5 log_has n1 'payrol does not exist' "$before"
	lab sh n1 mkdir -p $top/payroll
	export_only "$top/payroll n3, 0-2 none"
	refuses n2 'ls payroll' 'Permission denied'
}
try "a wildcard or a missing path brings a warning, and node lists may have blanks" misspelt
