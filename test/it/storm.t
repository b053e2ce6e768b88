#!/bin/bash
# Moves payload/storm, which verifies each of its pages, hundreds of times. All of its processes count as large: the
# kernel tracks their writes, and they inherit their memory: from huge pages, from small ones, or on the third node not at
# all. it/forked does the same for memory that is shared since a fork.
# campaign: no wrong byte in 500 moves of memory that changes in every way, and in 500 of all kinds of shared memory
# time limit: 2700 s
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
campaign || skip "only in the campaign"
lab_need 4
unbalanced
needs_fail_points
test_number ckpt/watched-kib 0 n1 n2 n3
test_number ckpt/pool-kib 0 n1 n2
test_number ckpt/huge-pages 0 n2
test_number ckpt/pool-kib 1000000000 n3
try_or_end "the programs are built" payload_install

survives() { # THREADS MOVES [shared|steady]
	local name=storm$1${3:-} id i
	job_dir "$name"
	job_start "$name" -n n1 --own-ipc --own-shm -- "$job_base/payload/storm $1 1800 ${3:-}"
	wait_for 20 job_more_lines "$name" 0
	id=$(job_id "$name")
	for ((i = 1; i <= $2; i++)); do lab sh n1 mosixctl migrate -q "$id" n$((i % 3 + 1)) || break; done
	lab sh n1 mosixctl kill -USR1 "$id" || true # if the job has ended, job_wait shows why
	job_wait "$name" 60
	assert_eq $((i - 1)) "$2" moves
	assert_eq "$(lab sh n1 tail -n 1 "$job_base/work/$name/out")" "bad 0"
}

# Threads that compete for their address space can delay the source's scans for longer than a move may be silent.
slow_scan() {
	job_dir slow
	job_start slow -n n1 -- "$job_base/payload/storm 1 1800"
	wait_for 20 job_more_lines slow 0
	test_number ckpt/copied pause n1
	trap 'lab sh n1 rm -f /run/mosix-fail/ckpt.copied' EXIT
	lab sh n1 mosixctl migrate -q "$(job_id slow)" n2 &
	wait_for 20 lab sh n1 test -e /run/mosix-fail/ckpt.copied.reached
	nap 36
	lab sh n1 rm /run/mosix-fail/ckpt.copied
	wait $!
	lab sh n1 mosixctl kill -USR1 "$(job_id slow)"
	job_wait slow 60
}

try "a move goes on while its source works without sending" slow_scan
try "1 thread, 420 moves" survives 1 420
try "4 threads, 65 moves" survives 4 65
try "16 threads, 10 moves" survives 16 10
try "64 threads, 5 moves" survives 64 5
try "shared memory, 1 thread, 360 moves" survives 1 360 shared
try "shared memory, 4 threads, 40 moves" survives 4 40 shared
try "shared memory whose mappings rarely change, 100 moves" survives 2 100 steady
