#!/bin/bash
# same_trees.t - checks directories that are declared the same on all nodes: a job reads its current node's copy
# everyday: jobs read directories listed in same_trees from the node that they run on
# time limit: 300 s
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/jobs.sh
. "${0%/*}/jobs.sh"
lab_need 3
unbalanced

restore() { lab sh n1 sh -c 'cp -a /root/mosixd.conf /etc/mosix/mosixd.conf && systemctl reload mosixd'; }
lab sh n1 sh -c 'touch /etc/mosix/mosixd.conf; cp -a /etc/mosix/mosixd.conf /root/mosixd.conf'
on_exit "restore >/dev/null 2>&1"

# The trees are the same except for one file, which shows whose copy a job reads.
for n in n1 n2 n3; do
	lab sh "$n" sh -c "rm -rf /srv/same /srv/other; mkdir -p /srv/same/below /srv/other &&
		echo text >/srv/same/below/text && echo $n | tee /srv/same/node >/srv/other/node"
done
lab sh n1 sh -c 'mkdir /srv/other/same; ln -s other/same /srv/link
	printf "\n[cluster]\nsame_trees = /srv/same /srv/none /srv/link /srv/silent\n" >>/etc/mosix/mosixd.conf && systemctl reload mosixd'

on() { lab sh -u alice n1 mosix-run -n "$@"; }
reads_own() { [ "$(on "$1" cat /srv/same/node)" = "n$1" ]; }
starts() {
	wait_for 10 reads_own 2
	assert_eq "$(on 1 cat /srv/same/node)" n1
	assert_eq "$(on 3 cat /srv/same/node /srv/other/node)" "n3
n1"
	assert_eq "$(on 3 ls /srv)" "$(lab sh n1 ls /srv)" "entries of /srv"
}
try "a job reads same_trees from its own node, and everything else from home" starts

# The files that the job holds open exist on each node.
moves() {
	local to want=n2
	job_dir same
	lab push n1 - $job_base/work/same/same.py <<-'PY'
		import os
		os.chdir("/srv/same/below")
		text = open("text")
		old = None
		while not os.path.exists("/home/alice/work/same/stop"):
		    node = open("../node").read()
		    assert text.seek(0) == 0 and text.read() == "text\n"
		    if node != old:
		        print(node, end="", flush=True)
		        old = node
	PY
	job_start same -n 2 -- 'python3 same.py'
	seen() { [ "$(lab sh n1 cat $job_base/work/same/out)" = "$1" ]; }
	wait_for 10 seen "$want"
	for to in n3 n1 n2; do
		job_move same "$to"
		want+=$'\n'$to
		wait_for 10 seen "$want"
	done
	lab sh -u "$job_user" n1 touch work/same/stop
	job_wait same 10
	assert_eq "$(lab sh n1 cat $job_base/work/same/rc $job_base/work/same/err)" 0
}
try "a job moves with files open in same_trees, and finds them on each node" moves

output_stays_home() {
	assert_eq "$(lab sh n1 timeout 100 bash -ec 'cd /srv/other
		mosix-run -n n1 sh -c "echo a; until [ -e go ]; do sleep 0.02; done; echo b" >../same/out &
		until [ -s ../same/out ] && mosixctl migrate -q $! n2; do sleep 0.02; done
		: >go; wait $!; xargs <../same/out')" "a b"
}
try "a job whose output lies in same_trees moves, and writes to home's file" output_stays_home

missing_directory() {
	lab sh n3 rm -r /srv/same
	fails on 3 cat /srv/same/node >"$test_tmp/out" 2>&1
	assert_match "$(cat "$test_tmp/out")" 'cannot bind /srv/same'
	assert_eq "$(on 2 cat /srv/same/node)" n2
}
try "a start on a node that lacks the directory fails with the reason" missing_directory

# n3 still lacks the directory.
stays() {
	job_dir stays
	job_start stays -n 2 -- 'sh -c "until [ -e stop ]; do sleep 0.1; done"'
	fails lab sh n1 mosixctl migrate "$(job_id stays)" n3 >"$test_tmp/out" 2>&1
	assert_match "$(cat "$test_tmp/out")" 'cannot bind /srv/same'
	assert_eq "$(job_field stays node)" 2 "where the job is"
	lab sh -u "$job_user" n1 touch work/stays/stop
	job_wait stays 10
}
try "a move to a node that lacks the directory fails, and the job continues" stays

# One directory of same_trees is on a file system whose server never answers. Nothing may hang.
hung_file_system() {
	lab push n1 - /root/silent.py <<-'PY'
		import ctypes, os, signal
		fd = os.open("/dev/fuse", os.O_RDWR)
		os.makedirs("/srv/silent")
		options = b"fd=%d,rootmode=40000,user_id=0,group_id=0" % fd
		assert ctypes.CDLL(None).mount(b"silent", b"/srv/silent", b"fuse", 0, options) == 0
		signal.pause()
	PY
	lab sh n1 systemd-run -q --unit silent python3 /root/silent.py
	wait_for 10 lab sh n1 grep -q /srv/silent /proc/self/mountinfo
	assert_eq "$(lab sh -u alice n1 timeout 200 mosix-run -n 1 echo fine)" fine
	lab sh n1 timeout 200 mosixctl nodes >/dev/null
}
on_exit "lab sh n1 sh -c 'systemctl stop silent; umount -l /srv/silent; rmdir /srv/silent' >/dev/null 2>&1"
try "a hung file system in same_trees does not block the home node" hung_file_system
