#!/bin/bash
# Checks mosix-run --array and --after-any, and the jobs that other jobs submit.
# everyday: an array runs each task once and is one job to its user; any job can submit jobs
# campaign: a power cut of the home of an array
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
lab_need 2
. "$test_dir/queue.sh"

step() { try "$1" afresh_and "$2"; }
task() { echo "1.$((${1#1.} + $2))"; } # ARRAY NUMBER, from 1
has_lines() { [ "$(here sh -c "cat $1 | wc -l")" -ge "$2" ]; }
await_go='until [ -e go ]; do sleep 0.05; done'

each_task_once() {
	local array next
	array=$(here mosix-run --array 9,1-5:2,3 --on-end 'echo $MOSIX_STATE >>ends' sh -c 'echo $MOSIX_ARRAY $MOSIX_INDEX $MOSIX_JOB')
	next=$(submit --after "$array" -o all sh -c 'cat mosix-*_[0-9].out')
	ends_with 0 "$array" "$next"
	assert_eq "$(here cat all)" "$(for i in 1:1 3:2 5:3 9:4; do echo "$array ${i%:*} $(task "$array" "${i#*:}")"; done)"
	wait_for 10 here test -s ends
	assert_eq "$(here cat ends)" 'done'
	assert_match "$(fails here mosixctl logs "$array" 2>&1)" "name one of its tasks, like ${array}_1"
	assert_eq "$(here mosixctl logs "${array}_1")" "$array 1 $(task "$array" 1)"
}
step "each index runs once; --after and --on-end wait for all of them" each_task_once

failure() {
	local array strict any one
	array=$(here mosix-run --array 1-4%1 -o /dev/null sh -c "$await_go"'; [ $MOSIX_INDEX != 2 ] || exit 7')
	strict=$(submit --after "$array" true)
	any=$(submit --after-any "$array" true)
	one=$(submit --after "$(task "$array" 4)" true)
	here touch go
	assert_match "$(assert_status 7 here mosixctl wait "$array" 2>&1)" '1 of its 4 tasks did not succeed'
	ends_with 125 "$strict"
	ends_with 0 "$any" "$one"
}
step "a failed task fails the array; --after-any runs all the same" failure

both_kinds() {
	local first second
	first=$(submit sh -c "$await_go; exit 3")
	second=$(submit --after "$first" --after-any "$first" true)
	here touch go
	ends_with 125 "$second"
}
step "--after-any does not weaken --after for the same job" both_kinds

status_after_kill() {
	local spared failed
	spared=$(here mosix-run --array 1 -o /dev/null sh -c "echo >>began; $await_go")
	failed=$(here mosix-run --array 1-3%1 -o /dev/null sh -c '[ $MOSIX_INDEX != 1 ] || exit 7; echo >>began; '"$await_go")
	wait_for 20 has_lines began 2
	here mosixctl kill --waiting
	here touch go
	ends_with 0 "$spared"
	ends_with 7 "$failed"
}
step "after a kill too, the tasks decide the array's status" status_after_kill

private() {
	local array
	array=$(here mosix-run --array 7 -o /dev/null sh -c "$await_go")
	assert_match "$(user=bob fails here mosixctl explain "${array}_7" 2>&1)" "no job ${array}_7"
	here touch go
	ends_with 0 "$array"
	assert_match "$(user=bob fails here mosixctl explain "${array}_7" 2>&1)" "no job ${array}_7"
}
step "other users cannot find out an array's indexes" private

output_names() {
	local array
	here mkdir d1 d2
	array=$(here mosix-run --array 1-2 -o 'd%a/out-%a.txt' sh -c 'echo $MOSIX_INDEX' 2>&1)
	assert_match "$array" '^1\.[0-9]+$'
	ends_with 0 "$array"
	assert_eq "$(here cat d1/out-1.txt d2/out-2.txt | xargs)" "1 2"
}
step "%a names each task's output, without a warning" output_names

limit_and_kill() {
	local array
	array=$(here mosix-run --array 1-100000%1 -o /dev/null sh -c 'echo $MOSIX_INDEX >>ran; exec sleep 1000')
	wait_for 20 has_lines ran 1
	assert_match "$(fails here mosixctl logs "$array" 2>&1)" "like ${array}_1"
	explains "$array" 'array of 100000 tasks.*At most 1 of them'
	assert_match "$(here mosixctl ps -o job,state | tail -n +2)" "^$array +array: 1 running, 99999 waiting\$"
	here mosixctl kill "$(task "$array" 2)" "${array}_1"
	wait_for 20 has_lines ran 2
	here mosixctl kill --waiting
	ends_with 143 "${array}_50"
	assert_match "$(here mosixctl ps -o job,state "${array}_3")" "$(task "$array" 3) +running"
	here mosixctl kill "$array"
	ends_with 143 "$array"
	ends_with 143 "$(task "$array" 100000)"
	assert_eq "$(here xargs -a ran)" "1 3"
	assert_eq "$(here mosixctl ps -o job | wc -l)" 1
	assert_eq "$(here mosixctl ps --ended --name sh | grep -c ">>ran")" 1
}
step "a large array is one line, obeys its limit, and ends with one kill" limit_and_kill

slow_kill() {
	local array
	needs_fail_points
	on_exit 'test_number queue/unborn-ends 4096 n1'
	test_number queue/unborn-ends 0 n1
	array=$(here mosix-run --array 1-200000%1 -o /dev/null sleep 1000)
	here mosixctl kill "$array"
	assert_match "$(here mosixctl ps -o state "$array")" ' [1-9][0-9]* waiting, [0-9]+ failed'
	crash n1
	test_number queue/unborn-ends 4096 n1
	ends_with 143 "$array"
	ends_with 143 "${array}_2" "${array}_200000"
}
step "mosixd answers while it ends a large array, and goes on after kill -9" slow_kill

frozen() {
	local array
	array=$(here mosix-run --array 1-3%1 -o /dev/null sh -c 'echo >>ran; '"$await_go")
	wait_for 20 has_lines ran 1
	here mosixctl freeze "$array"
	assert_match "$(here mosixctl ps --tree -o job,state)" "$(task "$array" 1) +frozen"
	here mosixctl kill -KILL "${array}_1"
	ends_with 137 "${array}_1"
	explains "$array" 'held back'
	here touch go
	here mosixctl continue "$array"
	ends_with 137 "$array"
	assert_eq "$(here grep -c '' ran)" 3
}
step "freeze and continue act on all tasks" frozen

crashes() {
	local array round
	array=$(here mosix-run --array 1-60%3 -o /dev/null sh -c 'echo $MOSIX_INDEX >>ran; sleep 0.1; [ $MOSIX_INDEX != 5 ]')
	for round in 1 2 3; do
		wait_for 60 has_lines ran $((round * 12))
		crash n1
	done
	assert_match "$(assert_status 1 here mosixctl wait "$array" 2>&1)" '1 of its 60 tasks'
	assert_eq "$(here sort -n ran)" "$(seq 60)"
}
step "kill -9 of home's mosixd loses no task, and repeats none" crashes

# The running tasks may fail for lack of their files, and then run again.
power_cut() {
	local array
	array=$(here mosix-run --array 1-30%2 --on n2 --retry 1 -o /dev/null sh -c 'echo $MOSIX_INDEX >>ran && sync . ran && sleep 0.1')
	wait_for 60 here grep -qx 10 ran
	lab kill n1
	lab start n1
	wait_for 60 here mosixctl status
	ends_with 0 "$array"
	assert_eq "$(here sort -nu ran)" "$(seq 30)"
	assert_between "$(here grep -c '' ran)" 30 32 "runs"
}
! campaign || step "an array goes on after a power cut of its home" power_cut

with_others() {
	local first array
	first=$(submit sleep 1000)
	array=$(here mosix-run --array 1-3 -o /dev/null --after-any "$first" true)
	here mosixctl kill "$first" "$array"
	ends_with 143 "$array"
	first=$(submit --after "$(submit sleep 1000)" true)
	array=$(here mosix-run --array 1-3%1 -o /dev/null sh -c 'touch runs; exec sleep 1000')
	wait_for 20 here test -e runs
	here mosixctl kill "$first" "$array"
	ends_with 143 "$array"
}
step "kill takes an array among other jobs, whether or not a task runs" with_others

refusals() {
	assert_match "$(fails here mosix-run --array 1-300000 true 2>&1)" 'at most 200000 tasks'
	assert_match "$(fails here mosix-run --array 5-1 true 2>&1)" "'5-1' is no range"
	assert_match "$(fails here mosix-run --array 1-5 -o out true 2>&1)" 'needs %a'
}
step "a wrong array is refused, with the reason" refusals

# The inner job has the limits of its caller, and none of the variables that describe the outer job.
submits() {
	local node
	here sh -c 'cat >outer.sh' <<-'SH'
		ulimit -n 500
		job=$(mosix-run -q -d --cpus 1 -o inner sh -c 'echo $(id -un) $(ulimit -Hn) $MOSIX_JOB ${MOSIX_MEMORY_MIB-none}; exit 3')
		mosixctl wait -q $job
		echo $? $job
		mosix-run true
	SH
	for node in n1 n2; do
		here env MOSIX_MEMORY_MIB=5 mosix-run -n $node -L sh outer.sh >"$test_tmp/out" 2>"$test_tmp/errors" || true
		assert_match "$(cat "$test_tmp/out")" '^3 1\.[0-9]+$'
		assert_eq "$(here cat inner)" "alice 500 $(cut -d' ' -f2 "$test_tmp/out") none"
		assert_match "$(cat "$test_tmp/errors")" 'can start only detached jobs'
	done
}
step "a job submits a job and waits for it, at home and away" submits

after_move() {
	local job
	job=$(here mosix-run -d -n n1 -o out sh -c "mosixctl ps >/dev/null; : >asked; $await_go; mosixctl wait \$(mosix-run -d touch made)")
	wait_for 10 here test -e asked
	wait_for 10 here mosixctl migrate -q "$job" n2
	here touch go
	ends_with 0 "$job"
	here test -e made
}
step "... also after a move" after_move

stays_confined() {
	assert_match "$(fails here mosix-run -n n2 --resident unshare -rm mosix-run -d true 2>&1)" 'a job would be free of that'
	assert_match "$(fails lab sh n1 mosix-run -n n2 mosixctl block 2>&1)" 'not inside a job'
}
step "a caller in a job gains no rights that way" stays_confined
