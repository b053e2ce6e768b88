#!/bin/bash
# Checks guest processes without their daemon: the job's environment, streams and terminal, and moves between two guests
# of one node. The tests themselves are in guest/run.py and guest/move.py.
# wide: guest processes without a daemon: streams, terminal, moves
# campaign: more moves of each job
# time limit: 300 s
. "${0%/*}/lib.sh"
lab_need 4
node=n4

# The guests connect to the daemon's socket, so the test stops the daemon and listens there itself.
on_exit "lab sh $node systemctl start mosixd" >/dev/null 2>&1
lab sh "$node" systemctl stop mosixd
lab push "$node" "$test_dir/guest" /root/guest-test
lab push "$node" "$test_dir/../../proto/mosix.proto" /root/guest-test/mosix.proto
requires "protoc cannot generate a Python module on the node" lab sh "$node" \
	protoc -I/root/guest-test --python_out=/root/guest-test /root/guest-test/mosix.proto

moves=3
! campaign || moves=6
for part in run.py move.py; do
	steps_of $part lab sh "$node" env MOSIX_PB=/root/guest-test MOVES=$moves python3 /root/guest-test/$part
done
