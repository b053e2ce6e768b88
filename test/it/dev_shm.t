#!/bin/bash
# Checks that the user learns when it matters that a job has its own /dev/shm.
# everyday: warnings about input in home's /dev/shm and about results in the job's
. "${0%/*}/lib.sh"
lab_need 2
on_exit 'lab sh n1 rm -f /dev/shm/input.dat'

# said NODE SCRIPT: prints the job's messages
said() { lab sh -u alice n1 sh -c 'mosix-run -n "$0" sh -c "$1" 2>&1' "$@"; }

input() {
	assert_eq "$(said n1 'test ! -e /dev/shm/input.dat')" ''
	lab sh -u alice n1 touch /dev/shm/input.dat
	assert_match "$(said n1 'test -e /dev/shm/input.dat')" '^mosix-run: .* will not see the files'
	assert_match "$(said n2 'for f in /dev/shm/*.dat; do :; done')" '^mosix-run: .* will not see the files'
}
try "mosix-run warns if the command names files in home's /dev/shm" input

results() {
	for node in n1 n2; do
		assert_match "$(said $node 'echo 42 >/dev/shm/result')" '^mosix-run: the job has left files in its own /dev/shm'
		assert_status 3 said $node 'echo 42 >/dev/shm/result; exit 3'
		assert_eq "$(said $node 'echo 42 >/dev/shm/scratch; rm /dev/shm/scratch')" ''
	done
	assert_match "$(lab sh -u alice n1 script -qc 'mosix-run touch /dev/shm/result' /dev/null)" 'has left files'
}
try "mosix-run warns if the job leaves files in its /dev/shm" results
