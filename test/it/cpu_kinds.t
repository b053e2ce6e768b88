#!/bin/bash
# Checks moves between CPUs with different registers. n2 has the real CPU, and the other nodes pretend to have only
# those of AVX. it/machines has real differences.
# everyday: a job moves or is restored to a CPU with more registers, or is refused and runs on; no release mixes them up
# campaign: parking, recovery and splits reach such a CPU; balancing avoids it
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
. "${0%/*}/family.sh"
lab_need 4
unbalanced
needs_fail_points
grep -qwE 'avx512f|ospke' /proc/cpuinfo || skip "needs a CPU with more registers than those of AVX"

# mosixd reads the CPU only when it starts.
restart() {
	lab sh "$1" systemctl restart mosixd
	wait_for 20 lab sh n1 mosix-run -n "$1" true
}
on_exit 'end_jobs_of alice; each_node_up rm -rf /run/mosix-fail; for n in n1 n2 n3 n4; do
	lab sh $n sh -c "mosixctl undrain; mosixctl unblock"; restart $n; done >/dev/null'

alice() { lab sh -u alice n1 sh -c 'cd work/cpus && exec "$@"' sh "$@"; }
is_refused() { # PATTERN COMMAND...: a request right after a failed move may come too soon
	! "${@:2}" >"$test_tmp/said" 2>&1 && cat "$test_tmp/said" && grep -q "$1" "$test_tmp/said"
}
refused() { wait_for 20 is_refused "$@"; }

# started ARGUMENT MOSIX-RUN-OPTION...: sets $job
started() {
	alice rm -f go out
	job=$(alice mosix-run -d -o out "${@:2}" ./registers "$1")
	wait_for 20 alice grep waits out
}
moved() { wait_for 20 alice mosixctl migrate "$job" "$1"; }
ends_well() { # NODE-NUMBER
	alice touch go
	alice timeout 100 mosixctl wait --json "$job" >"$test_tmp/end"
	assert_match "$(<"$test_tmp/end")" "\"node\": $1"
	assert_eq "$(alice tail -n 1 out)" right
}

prepared() {
	local n
	job_dir cpus
	alice gcc -O2 -D_GNU_SOURCE -pthread -o registers -x c - <"$test_dir/../payload/registers.c"
	test_number node/fewer-registers $((0x7ffffff8)) n1 n3 n4
	test_number node/xsave-size 832 n1 n3 n4
	for n in n1 n3 n4 n2; do restart $n; done
}
try_or_end "the nodes differ" prepared

kinds_shown() {
	wait_for 20 alice sh -c 'mosixctl nodes -l | grep "CPU kind 1: n1, n3, n4; jobs can move on to kind 2, but not back"'
	assert_match "$(alice mosixctl nodes -l)" 'CPU kind 2: n2; jobs can move to no other kind'
	assert_eq "$(alice mosixctl nodes --json | python3 -c 'import json, sys
print(*[(n["cpu_kind"], n["cpu_moves_to"]) for n in json.load(sys.stdin)["nodes"][:3]])')" '(1, [2]) (2, []) (1, [2])'
	lab sh n1 mosixctl check >"$test_tmp/check" || true
	assert_match "$(<"$test_tmp/check")" 'run on n2 cannot move to n1, n3, n4'
	fails grep 'cannot move to n2' "$test_tmp/check"
}
try "nodes and check say which nodes can exchange jobs" kinds_shown

moves_up() {
	started plain -n n1
	wait_for 20 alice mosixctl checkpoint "$job" saved
	assert_match "$(alice mosixctl explain "$job")" 'Balancing does not take it to n2, because it could not come home'
	restart n1 # the journal must know that the job can be adapted
	assert_match "$(wait_for 20 alice sh -c "mosixctl migrate --trace $job n2 >trace" && alice cat trace)" 'adapted to this CPU'
	refused 'n3 lacks' alice mosixctl migrate "$job" n3
	ends_well 2
}
try "a job moves to the CPU with more registers, but not back" moves_up

restored() {
	alice sh -c 'rm go; echo waits >out'
	job=$(alice mosix-run -d -n n2 --restore saved)
	ends_well 2
}
try "its checkpoint from the smaller CPU is restored there" restored

stays() { # ARGUMENT REASON
	started "$1" -n n1
	refused "$2" alice mosixctl migrate "$job" n2
	moved n3
	ends_well 3
}
try "a job that saves the registers itself is refused, and still moves among its own kind" stays own-xsave 'saves them itself'
try "… and so is one with a small signal stack" stays small-stack 'signal stack (sigaltstack) of 4096 bytes'

resumed() {
	started own-xsave -n n1
	wait_for 20 alice mosixctl park "$job"
	refused 'saves them itself' alice mosixctl migrate "$job" n2
	alice mosixctl continue "$job"
	ends_well '[134]'
	started plain -n n1
	wait_for 20 alice mosixctl park "$job"
	moved n2
	ends_well 2
}
! campaign || try "a parked job resumes there, or stays parked" resumed

# Loses a job on n3, which cannot take it back.
lost_on_drained() { # ARGUMENT
	started "$1" -n n3 --on n2,n3 --recover --checkpoint-every 1
	wait_for 20 alice test -e "mosix-$job.ckpt"
	alice mosixctl lock "$job"
	lab sh n3 sh -c 'timeout 1 mosixctl drain; true'
	wait_for 20 alice sh -c 'mosixctl nodes | grep "n3.*draining"'
	lose_guests n3
}
recovered() {
	lost_on_drained plain
	wait_for 60 log_has n1 "Job $job is restored on n2"
	ends_well 2
	lab sh n3 mosixctl undrain
	lost_on_drained own-xsave
	wait_for 60 alice sh -c "mosixctl explain $job | grep 'recovery waits for another node than n2.*saves them itself'"
	restart n1
	lab sh n3 mosixctl undrain
	ends_well 3
}
! campaign || try "a job is recovered there if its own kind is closed, or else waits for that" recovered

# The job has a small signal stack at its only checkpoint, but not when it moves.
lost_after_move() {
	alice sh -c 'rm -f go out; mkdir first second kept'
	job=$(alice mosix-run -d -o out -n n3 --on n2,n3 --recover --checkpoint-every 3600 --checkpoint-file kept/saved \
		sh -c 'cd first; ../registers small-stack; cd ../second; echo second; ../registers plain')
	wait_for 20 alice grep waits out
	wait_for 20 alice mosixctl checkpoint "$job" kept/saved
	alice sh -c 'chmod a-w kept; touch first/go'
	wait_for 20 alice grep second out
	moved n2
	restart n1
	lose_guests n2
	alice chmod u+w kept
	wait_for 60 log_has n1 "Job $job is restored on n3"
	alice touch second/go
	ends_well 3
}
! campaign || try "a job that is lost after such a move goes back to the CPU of its checkpoint" lost_after_move

# The subshell executes no program, so it can leave only by a split.
worker_splits() {
	assert_eq "$(family <<-'EOF'
		mosix-run -q --spread --on n2 bash -c '(until [[ $(</proc/mounts) == *" / fuse"* ]]; do
			for ((i = 0; i < 20000; i++)); do :; done; done; echo away); true'
	EOF
	)" away
	job=$(alice mosix-run -d -o /dev/null --spread sleep 1000)
	wait_for 20 alice sh -c "mosixctl explain $job | grep 'Its processes avoid n2, because its CPU'"
	alice mosixctl kill "$job"
}
! campaign || try "a worker is split off to it if its user names it, and explain says why others stay" worker_splits

refusals_of() { lab sh n1 journalctl -u mosixd | grep -c "Job $1 did not move to n2: it could not come home"; }
has_three_refusals() { [ "$(refusals_of "$job")" = 3 ]; }
is_on() { assert_match "$(alice mosixctl explain "$job")" "Now it stays on $1"; }
balanced() {
	local jobs=()
	lab sh n3 mosixctl block
	lab sh n4 mosixctl block
	test_number balance/age-factor 1000 n1
	for _ in $(seq $(($(lab sh n1 nproc) + 2))); do
		jobs+=("$(alice mosix-run -d -o /dev/null -n n1 sh -c 'while :; do :; done')")
	done
	job=${jobs[0]}
	alice mosixctl lock "${jobs[@]:1}"
	each_node_up mosixctl balance on
	wait_for 120 has_three_refusals
	alice mosixctl kill "${jobs[@]:1}"
	each_node_up mosixctl balance off
	is_on n1
	lab sh n1 timeout 100 mosixctl drain
	is_on n2
	lab sh n1 mosixctl undrain
	each_node_up mosixctl unblock
	alice mosixctl kill "$job"
}
! campaign || try "balancing takes no job where it could not come home from, but a drain does" balanced

older_release() {
	test_number node/adapts-registers 0 n2 n3
	restart n2
	restart n3
	started plain -n n1
	refused 'n2 has a MOSIX that cannot adapt' alice mosixctl migrate "$job" n2
	refused 'n2 has a MOSIX that cannot adapt' alice mosix-run -d -n n2 --restore saved
	assert_match "$(lab sh n1 mosixctl check)" 'cannot move to n2, nor the other way'
	moved n3
	moved n1
	test_number node/adapts-registers 1 n2
	restart n2
	refused 'has run under a MOSIX that is too old' alice mosixctl migrate "$job" n2
	ends_well 1
}
try "a node of an older release exchanges jobs only with its own kind" older_release
