#!/bin/bash
# Checks moves between CPUs with different registers. n2 has the real CPU, and the other nodes pretend to have only
# those of AVX; the real one may add just the register of protection keys.
# it/machines has real differences.
# everyday: a job moves or is restored to a CPU with more registers, or is refused and runs on; other makers need consent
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

smaller() { # NODE...
	local n
	test_number node/fewer-registers $((0x7ffffff8)) "$@"
	test_number node/xsave-size 832 "$@"
	for n; do restart "$n"; done
}
prepared() {
	job_dir cpus
	alice gcc -O2 -D_GNU_SOURCE -pthread -o registers -x c - <"$test_dir/../payload/registers.c"
	smaller n1 n3 n4
	restart n2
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
	assert_match "$(alice mosixctl explain "$job")" 'Balancing does not take it to n2, because its results could change'
	restart n1 # the journal must know that the job can be adapted
	assert_match "$(wait_for 20 alice sh -c "mosixctl migrate --trace $job n2 >trace" && alice cat trace)" 'adapted to this CPU'
	refused 'n3 \(lacks\|does not save\)' alice mosixctl migrate "$job" n3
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
	wait_for 20 alice sh -c "mosixctl explain $job | grep -e 'Its processes avoid n2, because its CPU' \
		-e 'Running workers avoid n2, because their results could change'"
	alice mosixctl kill "$job"
}
! campaign || try "a worker is split off to it if its user names it, and explain says why others stay" worker_splits

# family_saved FILE MOSIX-RUN-OPTION...: starts a job with a child, and sets $job
family_saved() {
	alice rm -f go out2
	job=$(alice mosix-run -d -o out2 --spread --send perl "${@:2}" --recover --checkpoint-every 3600 --checkpoint-file "$1" \
		sh -c 'perl -e "\$| = 1; print qq(waits\n); sleep 1 until -e q(go)"; echo right')
	wait_for 20 alice grep waits out2
	wait_for 20 alice mosixctl checkpoint "$job" "$1"
}
family_ends_well() {
	alice touch go
	alice timeout 100 mosixctl wait "$job"
	assert_eq "$(alice tail -n 1 out2)" right
}
waits_for_node() { wait_for 100 alice sh -c "mosixctl explain $1 | grep 'waits for a suitable node.*kill -KILL $1'"; }

kind_is_lost() {
	local single
	started plain -n n2 --recover --checkpoint-every 3600
	single=$job
	wait_for 20 alice mosixctl checkpoint "$single" "mosix-$single.ckpt"
	family_saved waiting --on n2
	lab sh n1 sh -c 'printf "[cluster]\ngrace = 1\n" >>/etc/mosix/mosixd.conf; systemctl reload mosixd'
	lab kill n2
	waits_for_node "$single"
	waits_for_node "$job"
	lab sh n1 sh -c 'sed -i /^grace/d /etc/mosix/mosixd.conf; systemctl reload mosixd'
	lab start n2
	wait_for 100 alice sh -c "mosixctl ps --tree | grep 'n2 .*running.*perl'"
	family_ends_well
	assert_eq "$(lab sh n1 journalctl -u mosixd | grep -c "Job $job is restored on")" 2 "restores of the root"
	job=$single
	ends_well 2
}
! campaign || try "a job and a family wait for a node of their kind, and say so" kind_is_lost

child_is_damaged() {
	family_saved zeroed --on n2
	alice sh -c 'dd if=/dev/zero of="$(echo zeroed.child-*)" bs=1k seek=1 count=100 conv=notrunc'
	lose_guests n2
	assert_status 125 alice timeout 100 mosixctl wait "$job"
	assert_match "$(alice mosixctl explain "$job" 2>&1 || true)" 'damaged|cut off'
}
! campaign || try "a family whose child cannot be restored does not wait" child_is_damaged

# Placement would choose home or n3.
child_finds_its_kind() {
	lab sh n4 rm -r /run/mosix-fail
	restart n4
	family_saved family --on n4
	alice mosixctl kill -KILL "$job"
	fails alice mosixctl wait "$job"
	lab sh n4 mosixctl block
	job=$(alice mosix-run -d --spread --on n1,n2,n3,n4 --restore family)
	family_ends_well
	lab sh n4 mosixctl unblock
	smaller n4
}
! campaign || try "a child is restored on another node of its kind" child_finds_its_kind

refusals_of() { lab sh n1 journalctl -u mosixd | grep -c "Job $1 did not move to n2: its results could change"; }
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
	fails lab sh n1 timeout 5 mosixctl drain
	is_on n1
	lab sh n1 mosixctl undrain
	each_node_up mosixctl unblock
	alice mosixctl kill "$job"
}
! campaign || try "neither balancing nor a drain takes a job there" balanced

# n3 is drained, and only n4 takes guests.
other_maker() {
	local agreed
	test_number node/other-maker 1 n4
	restart n4
	lab sh n2 mosixctl block
	started plain -n n3 --on all
	agreed=$job
	job=$(alice mosix-run -d -o /dev/null -n n3 sleep 1000)
	lab sh n1 timeout 100 mosixctl drain
	wait_for 20 lab sh n3 sh -c "timeout 1 mosixctl drain 2>&1 | grep 'job $job stays.*n4 (has another kind of CPU'"
	is_on n3
	moved n4
	alice mosixctl kill "$job"
	job=$agreed
	wait_for 60 alice sh -c "mosixctl ps | grep '^ *$job .* n4 '"
	ends_well 4
}
try "a job goes to the CPU of another maker only with its user's consent" other_maker
