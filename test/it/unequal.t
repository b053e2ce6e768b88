#!/bin/bash
# Checks moves between unequal nodes. Nodes of a lab have their own uptimes, but share CPU and kernel, so there they only
# pretend to differ; it/machines has real differences.
# everyday: a job has its home's clocks wherever it starts, moves or is restored, and it keeps its permission to use AMX
# shellcheck disable=SC2016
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

# Home's kernel keeps its real identity, which a starting job is told.
for n in 2 3; do test_number node/kernel $n n$n; done

with_clocks() {
	new_directory
	lab push n1 "$test_dir/../payload/same_clocks.py" "$job_base/work/$name/same"
	lab push n1 "$test_dir/../payload/clocks.py" "$job_base/work/$name/clocks.py"
	lab sh n1 chown -R alice: "$job_base/work/$name"
}

# n2 has been up for longer than home, and n3 for less.
starts() {
	local node
	with_clocks
	for node in n2 n3; do here ./same mosix-run -n $node ./same; done
	lab sh n1 env -C "$job_base/work/$name" unshare --time --monotonic 5000000 --boottime 7000000 --fork \
		./same mosix-run -n n1 ./same
	here ./same mosix-run -q -n n2 ./same
	here ./same sh -c 'mosixctl wait "$(mosix-run -qd -n n2 --retry 1 -o out sh -c "./same; ! mkdir tried")" && cat out'
	here ./same sh -c 'yes ./same | head -n 3 | mosix-batch --nodes n2,n3'
	here ./same sh -c 'echo "all: ; @./same" >Makefile; mosix-make --nodes n2'
	here ./same mosix-run -q --nodes 3 sh -ec 'for n in $(uniq "$MOSIX_NODE_FILE"); do mosix-rsh "$n" ./same; done'
	here mosix-run --spread --on n2 --send same python3 same ./same
}
try "a job that starts on another node has the clocks of its caller" starts

# offsets: prints those of the shell's time namespace, in nanoseconds
offsets='offsets() { while read -r _ sec nsec; do printf "%s " $((sec * 1000000000 + nsec)); done </proc/self/timens_offsets; echo; }'
# behind MONOTONIC BOOTTIME [MONOTONIC BOOTTIME]: prints by how much the first offsets are lower than the second, or than
# home's. All nodes of a lab have one kernel, so that is the time which a job has lost.
behind() {
	# shellcheck disable=SC2046
	[ $# = 4 ] || set -- "$@" $(lab sh n1 sh -c "$offsets; offsets")
	echo $(($3 - $1)) $(($4 - $2))
}

lost() {
	job_goes_on clocks
	job_goes_on clocks
	# shellcheck disable=SC2046
	behind $(lab sh n1 tail -n 1 "$job_base/work/clocks/out")
}

comes_home() {
	job_dir clocks
	lab push n1 "$test_dir/../payload/clocks.py" "$job_base/work/clocks/clocks.py"
	job_start clocks -n n2 -- "python3 clocks.py"
	job_goes_on clocks
	job_move clocks n1
	assert_eq "$(lost)" "0 0" "nanoseconds lost"
	lab sh -u alice n1 touch work/clocks/stop
	job_wait clocks 20
}
try "when it comes home, it has exactly home's clocks" comes_home

# The parent's clocks stand still while it is saved. They run again while its child is still being restored.
restored_family() {
	local lost_ns stall_ns=1000000000
	with_clocks
	here tee family >/dev/null <<-SH
		$offsets
		./clocks.py >>child </dev/null &
		until [ -e go ]; do sleep 0.05; done
		python3 same ./same && python3 same mosix-run -n n2 ./same && offsets >parent && : >stop && wait \$!
	SH
	here chmod +x clocks.py
	job=$(here mosix-run -d -o out --spread --on n2 --send clocks.py,same sh family)
	wait_for 30 here test -s child
	here mosixctl checkpoint "$job" saved
	kill_job
	test_number ckpt/received pause n2
	here mosix-run -d --on n2 --overwrite --restore saved >"$test_tmp/job" &
	wait_for 30 lab sh n2 test -e /run/mosix-fail/ckpt.received.reached
	nap $((stall_ns / 1000000000))
	lab sh n2 rm /run/mosix-fail/ckpt.received{,.reached}
	wait $!
	here touch go
	here mosixctl wait "$(<"$test_tmp/job")" || here sh -c 'cat out; false'
	# shellcheck disable=SC2046
	for lost_ns in $(behind $(here tail -qn 1 child parent)); do
		assert_between "$lost_ns" 0 $((stall_ns / 2)) "nanoseconds that the child is behind its parent"
	done
}
try "the old and new children of a restored job have its clocks" restored_family

standstill_passes() {
	local lost_ns stall_ns=1000000000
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

refused() { # PATTERN COMMAND...
	fails "${@:2}" >"$test_tmp/said" 2>&1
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
	each_node_up rm -f /run/mosix-fail/ckpt.amx-registers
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
