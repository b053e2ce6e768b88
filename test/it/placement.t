#!/bin/bash
# Where jobs go by themselves on four small nodes, and that they respect what users and administrators said of jobs
# and nodes; explain and the log have the numbers of each decision. How well jobs spread, and when a move pays,
# test/unit/policy/test_{balance,cluster,placement}.c show by a simulated clock.
# everyday: jobs start and move where it is best, as far as users and administrators let them
# campaign: a job is drawn to its files; its node does not answer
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

# restore: undo what a step has changed, whatever became of it. Moving a job pays only after minutes on such small
# nodes; the nodes take each job for 100 times as old as it is.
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
on_exit "each_node_up rm -rf /run/mosix-fail"
on_exit "restore >/dev/null 2>&1"
step() {
	try "$@"
	restore >/dev/null 2>&1
}

# setting NODE TEXT: as its mosixd.conf, until the step ends
setting() {
	printf '%s\n' "$2" | lab push "$1" - /etc/mosix/mosixd.conf
	lab sh "$1" systemctl reload mosixd
}

# busy NAME [OPTION...]: a job that computes for ever
busy() {
	local name=$1
	shift
	run -d -J "$name" "$@" ./spin
}
# place OPTION...: the name of the node where a job with these options starts
place() { run -v "$@" true 2>&1 | grep -oE 'runs on .*n[1-4]' | grep -oE 'n[1-4]$'; }

prepare() {
	spin_install
	wait_for 30 links_up
}
try_or_end "programs" prepare
restore >/dev/null 2>&1

# ---------------------------------------------------------------- why

# A job that cannot move at this moment has the exit status 1.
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
	assert_match "$(ctl explain "$(job_id spread2)")" 'It starts|moved to'
	# Each decision is in the log of the node that made it, with its numbers.
	wait_for 10 log_has n1 '^Job 1\.[0-9]+ is (placed|to move) from n[1-4] to n[1-4] \([a-z]+\): cost here [0-9.e+-]+, there [0-9.e+-]+, threshold [0-9.e+-]+; load'
}
step "jobs spread, and explain and the log have the numbers" explained

# ---------------------------------------------------------------- what was said

said() {
	busy locked -n n1 -L
	busy home -h
	busy bound -n n1 -r n1,n2
	busy free -n n1
	left() { [[ $(where bound free) =~ ^2\ [234]$ ]]; }
	wait_for "$moved_s" left
	sleep "$settle_s" # in which no other job may move
	assert_match "$(where locked home bound)" '^1 1 [12]$' "where jobs are that may not be everywhere"
}
step "locks, -h and lists of nodes are respected" said

blocked() {
	local i
	ctl block n4
	ctl drain n2
	for i in 1 2 3; do busy "blocked$i" -n n1; done
	wait_for "$moved_s" spread 3 1 2 1 3
	sleep "$settle_s" # in which no job may come to n2 or n4
	assert_eq "$(count_on 2) $(count_on 4)" "0 0" "jobs on the drained and on the blocked node"
	ctl unblock n4
	ctl undrain n2
	wait_for "$moved_s" spread 3 0 1 1 2 3 4
}
step "a blocked and a drained node get no jobs until they may have some again" blocked

# Two switches keep jobs where they are: each must do so alone.
stays() {
	local i
	ctl stay n1
	for i in 1 2 3; do busy "stay$i" -n n1; done
	sleep "$settle_s" # in which no job may move
	assert_eq "$(where)" "1 1 1" "jobs of a home whose jobs stay"
	ctl balance off n1
	ctl unstay n1
	sleep "$settle_s" # in which no job may move
	assert_eq "$(where)" "1 1 1" "jobs of a node that does not balance"
	assert_match "$(ctl explain "$(job_id stay1)")" "balancing is off" "why they stay"
	assert_eq "$(place)" n1 "where a new job starts"
	ctl balance on n1
	wait_for "$moved_s" spread 3 0 1 1 2 3 4
}
step "jobs stay while their home says so, or while balancing is off" stays

# All nodes have the same load: only the owner of n2 is a reason to move.
owner() {
	local i
	wait_for 30 calm # what jobs of the last step have left of load would count as the owner's
	setting n2 $'[guests]\nowner_first = yes'
	for i in 1 2 3 4; do busy "owner$i" -n "n$i"; done
	sleep "$settle_s" # in which no job may move
	assert_eq "$(where)" "1 2 3 4" "jobs on nodes whose owners do nothing"
	lab sh n2 systemd-run -q --unit owner sh -c 'while :; do :; done'
	wait_for "$moved_s" spread 4 0 0 2
	wait_for 10 log_has n2 '^Job 1\.[0-9]+ is to move from n2 to n[1-4] \(owner\)'
	assert_eq "$(place -r n2 -F)" n1 "where a job starts that may run on n2 or at home"
	lab sh n2 systemctl stop owner
	wait_for "$moved_s" spread 4 1 1 1 2 3 4
}
step "guests leave when a node's owner needs it, and come back when he does not" owner

maximum() {
	local i
	setting n2 $'[guests]\nmax = 1'
	for i in 1 2 3; do busy "max$i" -r n1,n2; done
	wait_for "$moved_s" spread 3 1 1 2
	sleep "$settle_s" # in which no other job may come
	assert_eq "$(count_on 2)" 1 "jobs on a node that takes one guest"
	assert_match "$(run -n n2 true 2>&1)" 'max is 1' "why no more come"
}
step "no more guests than a node takes" maximum

# ---------------------------------------------------------------- placement

loaded() { # NODE: as n1 knows
	ctl nodes --json | python3 -c '
import json, sys
sys.exit(not any(n["name"] == sys.argv[1] and n["load"] >= 600 for n in json.load(sys.stdin)["nodes"]))' "$1"
}

starts_on() { assert_eq "$(place "${@:2}")" "$1"; }
placed() {
	local i
	# This high, because the test's own commands are much work for a quarter of a CPU.
	setting n1 $'[balance]\nhome_threshold = 100000'
	for i in 1 2 3; do busy "other$i" -n n2 -L; done # much more than the jobs that this test starts elsewhere
	wait_for 20 loaded n2
	assert_eq "$(place)" n1 "where a job starts below the home threshold"
	assert_match "$(place -b)" '^n[134]$' "the best node, whatever the threshold"
	assert_eq "$(place -r n3)" n3
	assert_match "$(place -r 2-4)" '^n[234]$'
	wait_for 20 starts_on n3 -b -r n2,n3 # the idle one, once the jobs before it no longer count as load there
	ctl block n3
	assert_match "$(run -r n3 true 2>&1)" "None of the nodes|takes no jobs"
	assert_eq "$(place -r n3 -F)" n1 "at home since it may not be on n3"
	ctl unblock n3
	setting n3 $'[guests]\nclasses = 0 1'
	wait_for 20 starts_on n3 -r n3 -G 1 # once n1 has heard that n3 takes jobs again
	assert_match "$(run -r n3 -G 2 true 2>&1)" "None of the nodes|class"
	assert_match "$(run -r n9 true 2>&1)" "n9" "a node that does not exist"
}
step "new jobs start where it is best, and only where they may" placed

# A job that reads files of n2 moves there if its user says that reading is what counts (-i), but not if computing is (-c).
hinted() {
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
	sleep "$settle_s" # in which it must not move on
	on_node reads 2
}
! campaign || step "a job that reads is drawn to the files" hinted

# A job stands still while its node tries to move it. After a try that failed it rests for 5 s, and for 20 times as long
# as the try took if that is more.
pause_of() { ctl explain "$1" | sed -n 's/.*tried again in \([0-9]*\) s.*/\1/p'; }
long_try() {
	local i begin failed rest
	begin=$(now_ms)
	lab sh n1 sh -c 'echo pause >/run/mosix-fail/ckpt.seized'
	for i in 1 2; do busy "long$i" -n n1; done
	wait_for "$moved_s" lab sh n1 test -e /run/mosix-fail/ckpt.seized.reached
	sleep 3 # how long the try takes
	lab sh n1 sh -c 'pkill -KILL -x mosix-ckpt; rm /run/mosix-fail/ckpt.*' # it would go on without the file
	failed=$(now_ms)
	paused() { for i in 1 2; do pause_of "$(job_id "long$i")"; done | grep .; }
	wait_for 10 paused
	rest=$(($(paused | sort -n | tail -n 1) + ($(now_ms) - failed) / 1000))
	assert_between "$rest" 45 $((20 * (failed - begin) / 1000 + 20)) "seconds until the next try after one of 3 s or more"
}
step "after a long try to move a job rests for longer" long_try

# A node that does not answer may have started the job: home must not start it elsewhere.
unknown() {
	local status=0
	lab freeze n3
	lab sh -u alice n1 timeout 60 mosix-run -r n3 -F sh -c 'echo x >>/home/alice/started' 2>"$test_tmp/err" || status=$?
	lab thaw n3
	wait_for 20 links_up
	cat "$test_tmp/err"
	assert_eq "$status" 125
	wait_for 20 no_jobs
	assert_between "$(lab sh n1 sh -c 'cat /home/alice/started 2>/dev/null | wc -l')" 0 1 "how often it ran"
	lab sh n1 rm -f /home/alice/started
}
! campaign || step "a job is not started twice when its node does not answer" unknown

try "nothing is left" wait_for 20 no_leftovers
