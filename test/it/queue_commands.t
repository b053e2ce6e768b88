#!/bin/bash
# queue_commands.t - tests the commands that fill, show and steer the queue. unit/cli/test_queue.py has the rare orders
# of events.
# everyday: mosix-batch --detach and -q; ps, top, mon, explain, priority, kill, drain and leave with waiting jobs
# campaign: a queue of several pages; mosixd dies while mosix-batch submits
# shellcheck disable=SC2016
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
lab_need 2
unbalanced

alice() { lab sh -u alice n1 bash -eo pipefail -c "cd queue_commands; $1"; }
listed() { alice "mosixctl ps $*" | awk 'NR > 1 { $1 = $1; print }'; } # OPTION...: the rows, without padding
lists() { assert_eq "$(listed "${@:2}")" "$1"; }                       # ROWS OPTION...

lab sh -u alice n1 mkdir -p queue_commands
on_exit 'lab sh n1 sh -c "mosixctl kill -KILL --user alice; mosixctl wait --user alice; rm -rf ~alice/queue_commands" 2>/dev/null'
# Jobs wait for this one, however many CPUs the machine has.
gate=$(alice 'mosix-run -d -n n2 -J gate sleep 1000')
count=600
! campaign || count=9000

detached_batch() {
	local name=night$$
	alice "cat >$name" <<-'EOF'
		echo one; echo two >&2
		# a comment
		echo try; ! mkdir failed 2>/dev/null
		exit 3
	EOF
	assert_status 3 alice "mosix-batch --detach -o out --retry 1 --state state $name >numbers; mosixctl wait --name $name"
	assert_eq "$(alice 'cat out/{1,3}.out | xargs')" "one two try try"
	assert_eq "$(alice 'for job in $(<numbers); do mosixctl wait $job && echo 0 || echo $?; done | xargs')" "0 0 3"
	assert_eq "$(listed --ended --name "$name" | wc -l)" 3
	assert_eq "$(alice "sed -i 's/exit 3/echo new/' $name; job=\$(mosix-batch --detach --state state $name)"'
		mosixctl wait $job; cat mosix-$job.out')" new
}
try "mosix-batch --detach runs each line once, retries, and later queues only new lines" detached_batch

two_batches() {
	alice 'first=$(mosix-run -d -h sh -c "until [ -e both ]; do sleep 0.05; done")
		for word in one two; do echo "echo $word" | mosix-batch --detach --after $first -o same; done >numbers
		touch both; mosixctl wait $(<numbers)
		mosixctl wait $(echo "echo three" | mosix-batch --detach -o same)'
	assert_eq "$(alice 'cat same/{.replaced-1/1,1.2,1}.out | xargs')" "one two three"
}
try "batches that share a directory overwrite no output, even if their jobs wait" two_batches

attached_batch() {
	assert_eq "$(alice 'seq -f "echo %g" 5 | mosix-batch -q -k -j 5 -r n2 | xargs')" "1 2 3 4 5"
	assert_match "$(alice 'echo sleep 1000 | mosix-batch -q --time-limit 1 --json || true')" '"status": 124'
}
try "mosix-batch -q waits for its lines, and reports a time limit" attached_batch

killed_line() {
	alice "echo true | mosix-batch -q --name doomed --after $gate --retry 3 --json >summary" &
	wait_for 10 alice 'mosixctl kill --name doomed'
	assert_status 1 wait $!
	assert_match "$(alice 'cat summary')" '"tries": 1,.*"signal": 15'
}
try "mosix-batch -q does not retry a waiting line that its user has killed" killed_line

reasons() {
	local job
	job=$(alice "mosix-run -q -d -J reason$$ -o missing/out true")
	assert_match "$(alice "mosixctl wait $job 2>&1")" "job $job has failed: .*missing/out"
	assert_match "$(alice "mosixctl wait -qj $job")" '"problem": ".*missing/out'
	assert_match "$(listed --ended --name reason$$)" 'true # .*missing/out'
}
try "wait and ps --ended say why a queued job could not start" reasons

refused() {
	assert_status 125 alice 'seq 3 | mosix-batch --detach --after 1.99999999 2>err'
	assert_match "$(alice 'cat err')" 'not queued: 1-3.*cannot queue line 1: .*1\.99999999'
	lists "" --waiting
}
try "a refused batch queues nothing, and says so" refused

shown() {
	alice "seq -f ': %g' $count | mosix-batch --detach --name many --after $gate --priority 3 -m 5 --time-limit 1:30:00 >numbers"
	lists "$(alice 'cat numbers' | awk '{ print $1, "/bin/sh -c :", NR }')" --waiting -o job,command
	assert_eq "$(listed --name many -o node,state,priority,cpus,declared,limit,tries,after | uniq)" \
		"- waiting 3 1 5.0 MiB 1 h 30 min 0 $gate"
	assert_eq "$(lab sh n2 mosixctl ps --cluster --all --json | grep -c '"state": "waiting"')" "$count"
	assert_eq "$(lab sh -u bob n1 mosixctl ps --all | wc -l)" 1
	assert_match "$(alice 'mosixctl explain $(head -n 1 numbers) || true')" "waits:.*$gate"
	wait_for 10 alice "mosixctl status | grep ' $count waiting, 0 parked'"
}
try_or_end "ps, status and explain show the waiting jobs, numbered in the order of the lines" shown

screens() {
	lab push n1 "$test_dir/../unit/cli/screen.py" /root/screen.py
	lab sh n1 env PYTHONPATH=/root python3 - <<-EOF
		import os
		from screen import END, Terminal
		with Terminal(["mosixctl", "top"], os.environ) as t:
		    t.shows(r" $count\s+waiting", 60).shows(r"running .*\n.* waiting ", 60)
		    t.key(END)
		    t.shows(" -c : 500$", 60)
		with Terminal(["mosixctl", "mon"], os.environ) as t:
		    t.shows("n1: .* $count waiting", 60)
		    t.key("j")
		    t.shows("1 job, $count waiting", 60).shows(" waiting .* -c : 1$", 60)
	EOF
}
try "top and mon count all waiting jobs, and list the oldest" screens

stranded() {
	assert_match "$(lab sh n1 mosixctl leave 2>&1)" "$((count + 1)) jobs that were started .* in the queue"
	assert_match "$(lab sh n2 sh -c 'mosixctl drain n1; mosixctl undrain n1')" "$count waiting jobs of the node cannot start"
}
try "leave and drain name the jobs that would be stranded" stranded

chosen() {
	alice "mosix-run -q -d -J other --after $gate true; mosixctl priority -7 --name 'm*'; mosixctl freeze --name other"
	assert_eq "$(listed --waiting -o name,priority,state | uniq)" $'many -7 waiting\nother 0 waiting, frozen'
	assert_status 1 lab sh -u bob n1 mosixctl kill --user alice
	assert_status 1 lab sh n1 mosixctl kill --waiting
	lab sh n1 mosixctl kill --user alice --name many
	assert_status 143 alice 'mosixctl wait $(<numbers)'
	lists $'gate\nother' -o name
	alice 'mosixctl kill --waiting'
	lists gate -o name
}
try "--waiting, --name and --user choose exactly their jobs" chosen

daemon_dies() {
	local batch
	alice "seq -f ': %g' 150000 | mosix-batch --detach --after $gate --state cut >numbers 2>err" &
	batch=$!
	lab sh n1 timeout 100 sh -c 'until grep -qs " 1000 " ~alice/queue_commands/cut; do sleep 0.01; done
		kill -KILL "$(systemctl show -P MainPID mosixd)"'
	assert_status 125 wait "$batch"
	wait_for 20 lab sh n1 mosixctl status
	listed --waiting -o job | alice 'sort >waiting'
	assert_eq "$(alice 'sort numbers | comm -23 - waiting')" "" "confirmed jobs that are gone"
	assert_between "$(alice 'sort numbers | comm -13 - waiting | wc -l')" 0 256 "unconfirmed jobs"
	assert_match "$(alice 'cat err')" 'queued lines: 1-.*not queued: [0-9]+-150000'
}
! campaign || try "each number that mosix-batch prints survives a kill of mosixd" daemon_dies
