#!/bin/bash
# Moves large runtimes while they are busy. Each verifies its own data, and is installed only on its home node.
# campaign: Java, Node.js, numpy and PostgreSQL move while they are busy
# time limit: 1200 s
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
campaign || skip "only in the campaign"
runtimes=$("$test_dir/../lab/mkruntimes") || exit 1
lab_need 3 --writable-usr
unbalanced

# Without -P, tar creates symbolic links last, and fails if overlayfs has changed the inode number of their directory.
install_runtimes() {
	(cd "$runtimes" && tar -c usr etc/alternatives etc/java-* etc/ld.so.cache) | lab sh n1 tar -C / -xP
	lab push n1 "$test_dir/../payload/runtimes" /opt/runtimes
}
try_or_end "the runtimes are installed on n1" install_runtimes

moves_while_busy() { # NAME COMMAND
	local node
	job_dir "$1"
	job_start "$1" -n n1 "${@:3}" -- "$2"
	for node in n2 n3 n1 n2; do
		job_goes_on "$1"
		job_move "$1" $node
	done
	job_goes_on "$1"
	lab sh n1 touch "$job_base/work/$1/end"
	job_wait "$1" 60
}
try "a JVM with 256 MiB of live objects" moves_while_busy java "java -Xmx512m /opt/runtimes/Heap.java"
try "Node.js with 256 MiB of live objects" moves_while_busy node "node /opt/runtimes/heap.js"
try "Python with numpy" moves_while_busy numpy /opt/runtimes/arrays.py
try "PostgreSQL with pgbench" moves_while_busy postgres /opt/runtimes/postgres.sh --own-ipc --own-shm

only_bad_moments() { assert_eq "$(lab sh n1 journalctl -qo cat -u mosixd | grep 'arbiter) failed' | grep -v 'try again')" ""; }
try "no move failed, except while its job was temporarily unable to move" only_bad_moments
