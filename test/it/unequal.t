#!/bin/bash
# Checks moves between unequal nodes. Nodes of a lab share CPU and kernel, so they only pretend to differ; it/machines
# has real differences.
# everyday: a job's clocks keep running through moves, and it keeps its permission to use AMX
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
. "${0%/*}/ledger.sh"
lab_need 3
unbalanced
needs_fail_points

restart_n2() {
	lab sh n2 systemctl restart mosixd
	wait_for 20 lab sh n1 mosix-run -n n2 true
}
on_exit 'each_node_up rm -rf /run/mosix-fail; restart_n2 >/dev/null'

# ---------------------------------------------------------------- clocks

# All kernels of a lab have the same clocks, so the offsets are what the job has lost.
lost() {
	job_goes_on clocks
	job_goes_on clocks
	lab sh n1 tail -n 1 "$job_base/work/clocks/out" | { read -r monotonic boottime && echo $((-monotonic)) $((-boottime)); }
}

standstill_passes() {
	local n lost_ns stall_ns=1000000000
	for n in 1 2 3; do test_number node/kernel $n n$n; done
	job_dir clocks
	lab push n1 "$test_dir/../payload/clocks.py" "$job_base/work/clocks/clocks.py"
	job_start clocks -n n1 -- "python3 clocks.py"
	assert_eq "$(lost)" "0 0" "offsets at the start"
	test_number ckpt/received pause n2
	job_move clocks n2 &
	wait_for 20 lab sh n2 test -e /run/mosix-fail/ckpt.received.reached
	nap $((stall_ns / 1000000000))
	lab sh n2 rm /run/mosix-fail/ckpt.received
	wait $!
	lost >"$test_tmp/lost"
	for lost_ns in $(<"$test_tmp/lost"); do
		assert_between "$lost_ns" 0 $((stall_ns / 2)) "nanoseconds lost"
	done
	echo "# nanoseconds lost: $(<"$test_tmp/lost")"
}
try_or_end "the time for which a moving job stands still passes on its clocks" standstill_passes

errors_do_not_add_up() {
	local n first now
	for n in 3 2 3 2; do job_move clocks n$n; done
	read -r first _ <"$test_tmp/lost"
	now=$(lost)
	assert_between "${now% *}" 0 "$first" "nanoseconds lost at the third visit"
	job_move clocks n1
	assert_eq "$(lost)" "0 0" "nanoseconds lost after the return"
	lab sh -u alice n1 touch work/clocks/stop
	job_wait clocks 20
}
try "further moves lose no more time, and the clocks never run backwards" errors_do_not_add_up

# ---------------------------------------------------------------- registers

is_answered() { # COMMAND...: a request right after a failed move may come too soon
	(fails "$@") >"$test_tmp/said" 2>&1
	! grep -q 'still being cleaned up\|being moved already' "$test_tmp/said"
}
refused() { # PATTERN COMMAND...
	wait_for 20 is_answered "${@:2}"
	assert_match "$(<"$test_tmp/said")" "$1"
}

# Few CPUs have AMX. In its place stand the registers of SSE, which every process may use, and on n2 some that no
# process can get.
amx_permission() {
	job_dir amx
	job_start amx -n n1 -- "python3 -uc 'import time
while True: print(); time.sleep(0.05)'"
	job_goes_on amx
	test_number ckpt/amx-registers 1 n1 n3
	job_move amx n3
	job_goes_on amx
	test_number ckpt/amx-registers 40 n2
	refused 'does not permit the job to use AMX' lab sh n1 mosixctl migrate "$(job_id amx)" n2
	test_number destination/stream-version 6 n2
	for _ in {1..10}; do # source and destination both report the failure, in either order
		refused 'would lose its permission to use AMX' lab sh n1 mosixctl migrate "$(job_id amx)" n2
	done
	each_node_up rm -f /run/mosix-fail/{ckpt.amx-registers,destination.stream-version}
	job_goes_on amx
	lab sh n1 mosixctl kill "$(job_id amx)"
	wait_for 10 job_ended amx
	grep -qw amx_tile /proc/cpuinfo || return 0
	job_start amx -n n1 -- "python3 -uc 'import ctypes, os, time
call, permitted = ctypes.CDLL(None).syscall, ctypes.c_uint64()
assert call(158, 0x1023, 18) == 0
while not os.path.exists(\"moved\"): print(); time.sleep(0.05)
assert call(158, 0x1022, ctypes.byref(permitted)) == 0 and permitted.value >> 18 & 1'"
	job_goes_on amx
	job_move amx n2
	lab sh -u alice n1 touch work/amx/moved
	job_wait amx 20
}
try "a job keeps its permission to use AMX, or does not move" amx_permission

size_not_reported() {
	job_dir cpus
	job_start cpus -n n1 -- "sleep 1000"
	test_number node/xsave-size 0 n2
	test_number node/adapts-registers 0 n2
	restart_n2
	job_move cpus n2
	job_move cpus n1
	lab sh n1 mosixctl kill "$(job_id cpus)"
	wait_for 10 job_ended cpus
}
try "jobs move to and from an older node, which reports its registers but not their size" size_not_reported
