#!/bin/bash
# Checks automatic placement on four small nodes: it respects the controls that users and administrators set, and
# explain and the log show the numbers behind each decision. test/unit/policy/test_{balance,cluster,placement}.c check
# with a simulated clock how well jobs spread and when a move pays.
# everyday: jobs start on and move to the best node, within the limits that users and administrators set
# campaign: a job moves to the node with its files; the chosen node does not answer
# time limit: 500 s
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/jobs.sh
. "${0%/*}/jobs.sh"
# shellcheck source=test/it/balance.sh
. "${0%/*}/balance.sh"
lab_need 4 --cpu 25
needs_fail_points
nodes=(n1 n2 n3 n4)
settle_s=2 # how long the test watches that nothing moves: each node decides once a second
moved_s=40

ctl() { lab sh -x n1 mosixctl "$@"; }
run() { lab sh -u alice n1 mosix-run "$@"; }

# restore: undoes the changes of a step, whether it passed or failed. Also makes the nodes treat each job as 100 times
# its age, because on such small nodes a move would pay only after minutes.
restore() {
	local n
	lab thaw n3
	kill_jobs
	for n in "${nodes[@]}"; do
		# shellcheck disable=SC2016
		lab sh -x "$n" sh -c '
			systemctl stop owner 2>/dev/null
			rm -rf /run/mosix-fail; mkdir /run/mosix-fail; echo 100 >/run/mosix-fail/balance.age-factor
			'"$forget_controls"'
			[ ! -e /etc/mosix/mosixd.conf ] || { rm /etc/mosix/mosixd.conf; systemctl reload mosixd; }' &
	done
	wait
}
calm() { ctl nodes --json | python3 -c '
import json, sys
sys.exit(any(n["load"] >= 20 for n in json.load(sys.stdin)["nodes"]))'; }
all_busy() { ctl nodes --json | python3 -c '
import json, sys
sys.exit(any(n["load"] < 60 for n in json.load(sys.stdin)["nodes"]))'; }
on_exit "each_node_up rm -rf /run/mosix-fail"
on_exit "restore >/dev/null 2>&1"
step() {
	try "$@"
	restore >/dev/null 2>&1
}

# setting NODE TEXT: makes TEXT the node's mosixd.conf until the step ends
setting() {
	printf '%s\n' "$2" | lab push "$1" - /etc/mosix/mosixd.conf
	lab sh "$1" systemctl reload mosixd
}

# busy NAME [OPTION...]: starts a job that computes for ever
busy() {
	local name=$1
	shift
	run -d -J "$name" "$@" ./spin
}
# place OPTION...: prints the name of the node where a job with these options starts
place() { run -v "$@" true 2>&1 | grep -oE 'runs on .*n[1-4]' | grep -oE 'n[1-4]$'; }

prepare() {
	spin_install
	wait_for 30 links_up
}
try_or_end "the programs are installed" prepare
restore >/dev/null 2>&1

# ---------------------------------------------------------------- reasons for decisions

# explain exits with 1 while the job is temporarily unable to move.
explain_json() { ctl explain --json "$(job_id "$1")" >"$test_tmp/explain"; }
explained() {
	local i
	for i in 1 2 3 4 5 6; do busy "spread$i"; done
	wait_for 40 spread 6 1 3 1 2 3 4
	wait_for 10 explain_json spread1
	python3 - "$test_tmp/explain" <<-'PY'
		import json, sys
		d = json.load(open(sys.argv[1]))["decisions"]
		assert d, "no decisions"
		for x in d:
		    assert x["reason"] and {"cost_here", "cost_there", "threshold"} <= set(x), x
	PY
	assert_match "$(ctl explain "$(job_id spread2)")" 'The job starts|moved to'
	# Each decision is in the log of the node that made it, with its numbers.
	wait_for 10 log_has n1 '^Job 1\.[0-9]+ is (placed|to move) from n[1-4] to n[1-4] \([a-z]+\): cost here [0-9.e+-]+, there [0-9.e+-]+, threshold [0-9.e+-]+; load'
}
step "jobs spread, and explain and the log have the numbers" explained

# ---------------------------------------------------------------- controls

restrictions_hold() {
	busy locked -n n1 -L
	busy home -h
	busy bound -n n1 -r n1,n2
	busy free -n n1
	left() { [[ $(where bound free) =~ ^2\ [234]$ ]]; }
	wait_for "$moved_s" left
	sleep "$settle_s" # no other job may move in this time
	assert_match "$(where locked home bound)" '^1 1 [12]$' "nodes of the restricted jobs"
}
step "locks, -h and lists of nodes are respected" restrictions_hold

blocked() {
	local i
	ctl block n4
	ctl drain n2
	for i in 1 2 3; do busy "blocked$i" -n n1; done
	wait_for "$moved_s" spread 3 1 2 1 3
	sleep "$settle_s" # no job may move to n2 or n4 in this time
	assert_eq "$(count_on 2) $(count_on 4)" "0 0" "jobs on the drained and on the blocked node"
	ctl unblock n4
	ctl undrain n2
	wait_for "$moved_s" spread 3 0 1 1 2 3 4
}
step "blocked and drained nodes get no jobs until they are unblocked or undrained" blocked

# Both "stay" and "balance off" keep jobs where they are; each must work on its own.
stays() {
	local i
	ctl stay n1
	for i in 1 2 3; do busy "stay$i" -n n1; done
	sleep "$settle_s" # no job may move in this time
	assert_eq "$(where)" "1 1 1" "jobs of a home whose jobs stay"
	ctl balance off n1
	ctl unstay n1
	sleep "$settle_s" # no job may move in this time
	assert_eq "$(where)" "1 1 1" "jobs of a node that does not balance"
	assert_match "$(ctl explain "$(job_id stay1)")" "balancing is off" "why they stay"
	assert_eq "$(place)" n1 "where a new job starts"
	ctl balance on n1
	wait_for "$moved_s" spread 3 0 1 1 2 3 4
}
step "jobs stay while their home is set to stay, or while balancing is off" stays

# All nodes have the same load, so only the owner's work on n2 is a reason to move.
owner() {
	local i
	wait_for 30 calm # leftover load from the previous step would count as the owner's
	setting n2 $'[guests]\nowner_first = yes'
	for i in 1 2 3 4; do busy "owner$i" --lock -n "n$i"; done
	wait_for 30 all_busy # a node that still looks idle would attract a job
	for i in 1 2 3 4; do ctl unlock "$(job_id "owner$i")"; done
	sleep "$settle_s" # no job may move in this time
	assert_eq "$(where)" "1 2 3 4" "jobs on nodes whose owners do nothing"
	lab sh n2 systemd-run -q --unit owner sh -c 'while :; do :; done'
	wait_for "$moved_s" spread 4 0 0 2
	wait_for 10 log_has n2 '^Job 1\.[0-9]+ is to move from n2 to n[1-4] \(owner\)'
	assert_eq "$(place -r n2 -F)" n1 "where a job starts that may run on n2 or at home"
	lab sh n2 systemctl stop owner
	wait_for "$moved_s" spread 4 1 1 1 2 3 4
}
step "guests leave while a node's owner needs it, and come back afterwards" owner

maximum() {
	local i
	setting n2 $'[guests]\nmax = 1'
	for i in 1 2 3; do busy "max$i" -r n1,n2; done
	wait_for "$moved_s" spread 3 1 1 2
	sleep "$settle_s" # no other job may arrive in this time
	assert_eq "$(count_on 2)" 1 "jobs on a node that takes one guest"
	assert_match "$(run -n n2 true 2>&1)" 'max is 1' "why no more come"
}
step "a node gets no more guests than its maximum" maximum

# ---------------------------------------------------------------- placement

loaded() { # NODE: succeeds if n1 sees a high load on NODE
	ctl nodes --json | python3 -c '
import json, sys
sys.exit(not any(n["name"] == sys.argv[1] and n["load"] >= 600 for n in json.load(sys.stdin)["nodes"]))' "$1"
}

starts_on() { assert_eq "$(place "${@:2}")" "$1"; }
placed() {
	local i
	# The threshold is this high because the test's own commands are heavy load for a quarter of a CPU.
	setting n1 $'[balance]\nhome_threshold = 100000'
	for i in 1 2 3; do busy "other$i" -n n2 -L; done # far more load than the test's other jobs
	wait_for 20 loaded n2
	assert_eq "$(place)" n1 "where a job starts below the home threshold"
	assert_match "$(place -b)" '^n[134]$' "the best node, whatever the threshold"
	assert_eq "$(place -r n3)" n3
	assert_match "$(place -r 2-4)" '^n[234]$'
	wait_for 20 starts_on n3 -b -r n2,n3 # n3 is idle once the earlier jobs no longer count as load
	ctl block n3
	assert_match "$(run -r n3 true 2>&1)" "None of the nodes|takes no jobs"
	assert_eq "$(place -r n3 -F)" n1 "at home since it may not be on n3"
	ctl unblock n3
	setting n3 $'[guests]\nclasses = 0 1'
	wait_for 20 starts_on n3 -r n3 -G 1 # once n1 has heard that n3 takes jobs again
	assert_match "$(run -r n3 -G 2 true 2>&1)" "None of the nodes|class"
	assert_match "$(run -r n9 true 2>&1)" "n9" "a node that does not exist"
}
step "new jobs start on the best node that they are allowed on" placed

# A job that reads files of n2 moves there if it is marked as I/O-bound (-i). A CPU-bound job (-c) runs beside it.
io_bound_job() {
	lab sh n2 dd if=/dev/urandom of=/srv/data bs=1M count=4
	lab sh n1 sh -c 'mkdir -p /mfs && { mountpoint -q /mfs || mount -t mfs mosix /mfs; }'
	setting n1 $'[balance]\nhome_threshold = 100000'
	# shellcheck disable=SC2016
	run -d -J reads -i -n n1 bash -c 'while :; do dd if=$0 of=/dev/null bs=64k iflag=direct status=none; done' /mfs/n2/srv/data
	# shellcheck disable=SC2016
	run -d -J computes -c -n n1 bash -c 'while :; do dd if=$0 of=/dev/null bs=64k count=1 status=none
		for ((i = 0; i < 20000; i++)); do :; done; done' /mfs/n2/srv/data
	wait_for "$moved_s" on_node reads 2
	assert_match "$(ctl explain "$(job_id reads)")" 'moved to n2 \(cost' "why it went there"
	sleep "$settle_s" # the job must not move again in this time
	on_node reads 2
}
! campaign || step "an I/O-bound job moves to the node with its files" io_bound_job

# A job stands still while its node tries to move it. After a failed attempt, the next one waits 5 s or 20 times the
# duration of the attempt, whichever is longer.
pause_of() { ctl explain "$1" | sed -n 's/.*tried again in \([0-9]*\) s.*/\1/p'; }
long_try() {
	local i begin failed rest
	begin=$(now_ms)
	lab sh n1 sh -c 'echo pause >/run/mosix-fail/ckpt.seized'
	for i in 1 2; do busy "long$i" -n n1; done
	wait_for "$moved_s" lab sh n1 test -e /run/mosix-fail/ckpt.seized.reached
	sleep 3 # the duration of the attempt
	lab sh n1 sh -c 'pkill -KILL -x mosix-ckpt; rm /run/mosix-fail/ckpt.*' # kill first, or the move resumes
	failed=$(now_ms)
	paused() { for i in 1 2; do pause_of "$(job_id "long$i")"; done | grep .; }
	wait_for 10 paused
	rest=$(($(paused | sort -n | tail -n 1) + ($(now_ms) - failed) / 1000))
	assert_between "$rest" 45 $((20 * (failed - begin) / 1000 + 20)) "seconds until the next try after one of 3 s or more"
}
step "a slow failed move delays the next attempt for longer" long_try

# A node that does not answer may have started the job: home must wait for it, not start the job elsewhere.
silent_node() {
	lab freeze n3
	lab sh -u alice n1 timeout 100 mosix-run -r n3 -F sh -c 'echo x >>/home/alice/started' &
	wait_for 30 eval 'ctl nodes | grep -w n3 | grep -qw dead'
	fails lab sh n1 test -e /home/alice/started
	lab thaw n3
	wait $!
	wait_for 20 links_up
	wait_for 20 no_jobs
	assert_eq "$(lab sh n1 cat /home/alice/started)" x "what it wrote"
	lab sh n1 rm -f /home/alice/started
}
! campaign || step "a job is not started twice when its node does not answer" silent_node

try "nothing is left" wait_for 20 no_leftovers
