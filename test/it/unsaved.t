#!/bin/bash
# Checks that a user learns of failed checkpoints, and that a checkpoint waits for a busy job.
# wide: failed checkpoints show on standard error, in ps and in the metrics; a checkpoint waits for a move
# campaign: a checkpoint waits for a start, and gives way to a move
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
. "${0%/*}/ledger.sh"
lab_need 3
unbalanced
needs_fail_points
on_exit 'each_node_up rm -rf /run/mosix-fail'
try_or_end "the programs are built" payload_install

metric() { lab sh n1 mosixctl metrics | awk -v name="$1" '$1 == name { print $2 }'; }
failures() { metric 'mosix_checkpoints_total{result="failed"}'; }
has_failures() { [ "$(failures)" -ge "$1" ]; }
is_saved() { [ "$(job_field "$name" saved)" != null ]; }

reported() {
	local before attached
	new_directory
	before=$(failures)
	here sh -c 'echo mine | tee saved >other'
	here sh -c "exec mosix-run -J other$name --checkpoint-every 1 --checkpoint-file other sleep 1000 2>err" &
	attached=$!
	job=$(here mosix-run -d -n 2 -J "$name" -o out --checkpoint-every 1 --checkpoint-file saved sleep 1000)
	wait_for 30 here test -s out -a -s err
	wait_for 30 has_failures $((before + 6))
	assert_match "$(here mosixctl ps --name "$name")" 'running, unsaved'
	assert_match "$(here mosixctl ps -o saved,unsaved)" '- +saved exists and is not a checkpoint'
	assert_match "$(job_field "$name" save_problem)" 'saved exists'
	assert_eq "$(metric mosix_unsaved_jobs)" 2
	here rm saved
	wait_for 30 is_saved
	assert_eq "$(job_field "$name" save_problem) $(metric mosix_unsaved_jobs)" "null 1"
	kill_job
	here mosixctl kill --name "other$name"
	fails wait "$attached"
	assert_eq "$(here cat out)" "mosix-run: cannot save job $job: saved exists and is not a checkpoint; choose another name"
	assert_eq "$(here grep -c 'cannot save job .*other exists' err)" 1
}
try "a series that fails says so once on standard error, and in ps and the metrics until it works" reported

hold() { test_number "$1" pause n2; }
await_hold() { wait_for 30 lab sh n2 test -e "/run/mosix-fail/${1/\//.}.reached"; }
release() { lab sh n2 rm -r /run/mosix-fail; }
# save_later FILE: asks for a checkpoint in the background, and returns when that waits
save_later() {
	here script -qfec "echo \$\$ >$1.pid; exec env --default-signal=INT mosixctl checkpoint $job $1" "$1.log" </dev/null &
	wait_for 30 here grep "waiting for the job" "$1.log"
}
sleeper() {
	new_directory
	job=$(here mosix-run -d -J "$name" -n "$1" sleep 1000)
}

during_move() {
	local pids=() pid
	sleeper n1
	hold ckpt/received
	here mosixctl migrate "$job" n2 &
	pids+=($!)
	await_hold ckpt/received
	save_later first
	pids+=($!)
	save_later second
	pids+=($!)
	save_later third
	here sh -c 'kill -INT $(cat third.pid)'
	wait_for 30 here grep 'It was cancelled' third.log
	release
	for pid in "${pids[@]}"; do wait "$pid"; done
	here test -s first -a -s second -a ! -e third
	kill_job
}
try "checkpoints wait for a move and for each other; ^C cancels neither of those" during_move

campaign || exit 0

during_start() {
	new_directory
	hold guest/start
	here mosix-run -d -J "$name" -n 2 sleep 1000 &
	await_hold guest/start
	job=$(job_id "$name")
	save_later saved
	release
	wait $!
	here test -s saved
	kill_job
}
try "a checkpoint waits for the job's start" during_start

gives_way() {
	sleeper n2
	hold store/received
	here mosixctl checkpoint "$job" saved &
	await_hold store/received
	job_move "$name" n3
	wait $!
	release
	assert_eq "$(here ls -A)" saved
	kill_job
}
try "a checkpoint that gives way to a move is made afterwards" gives_way

replaced_output() { # OWNER MODE COMMAND
	local before
	new_directory
	job=$(here mosix-run -d -o out --checkpoint-every 1 --checkpoint-file saved sleep 1000)
	next_checkpoint
	lab sh n1 install -o "$1" -m "$2" /dev/null "$job_base/work/$name/other"
	before=$(failures)
	here sh -c "mv out old && $3 other out && chmod 500 ."
	wait_for 30 has_failures $((before + 4))
	here chmod 700 .
	kill_job
	assert_eq "$(here cat out)" ""
}
try "the notice goes to no file that the user may not write" replaced_output alice 444 mv
try "the notice goes to no file of another user" replaced_output bob 666 mv
try "the notice follows no link in the place of the output" replaced_output alice 644 'ln -s'
