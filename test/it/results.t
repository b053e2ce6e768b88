#!/bin/bash
# Checks that no command calls failed or unknown work a success.
# everyday: output that is not written; wait and mosix-batch --state after failures; lists that lack jobs; long names
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
lab_need 2
. "$test_dir/queue.sh"

step() { try "$1" afresh_and "$2"; }
slurm() { here env PATH=/usr/lib/mosix/slurm:/usr/bin "$@"; }
shows() { assert_eq "$(slurm "${@:2}" | xargs)" "$1"; } # TEXT COMMAND...
says() {                                                # STATUS PATTERN COMMAND...
	local said
	said=$(assert_status "$1" slurm "${@:3}" 2>&1)
	assert_match "$said" "$2"
}
await_go='until [ -e go ]; do sleep 0.05; done'

# attached PROGRAM REDIRECTION: starts a job of the queue with its mosix-run, and one that follows it; sets $first and $next
attached() {
	here bash -c 'mosix-run -q --on n2 --on-end "echo \$MOSIX_STATE \$MOSIX_STATUS >end" sh -c "$0" '"$2" \
		"echo \$MOSIX_JOB >number; $await_go; $1" </dev/null &
	wait_for 20 here test -s number
	first=$(here cat number)
	next=$(submit --after "$first" -o /dev/null touch followed)
	here touch go
}

all_agree() { # STATUS STATE
	ends_with "$1" "$first"
	ends_with "$1" "$next"
	wait_for 20 here test -s end
	assert_eq "$(here cat end)" "$2 $1"
	ends_with "$1" "$first"
	[ "$1" = 0 ] || here test ! -e followed
}

full_disk() {
	attached 'echo result' '>/dev/full'
	assert_status 125 wait $!
	all_agree 125 failed
	shows FAILED sacct -nPo State -j "${first#1.}001"
}
step "a job whose output cannot be written has failed for everybody" full_disk

# The first page of the shell's memory is a regular file whose writes fail with EIO.
bad_disk() {
	says 1 'echo: write error: Input/output' sh -c 'exec 3>/proc/$$/mem; mosix-run -n n2 echo result >&3 3>&-; exit'
	says 125 'cannot write to standard output' sh -c 'exec 3>/proc/$$/mem; mosix-run -n n2 --pipe-output echo result >&3 3>&-; exit'
}
step "an I/O error of the output file fails the job" bad_disk

# NFS reports a full quota in this way.
bad_close() {
	says 125 'cannot write to standard output: Disk quota' sh -c \
		'strace -E ASAN_OPTIONS=detect_leaks=0 -qo /dev/null -P "$PWD/out" -e inject=close:error=EDQUOT mosix-run --pipe-output -n n2 echo result >out'
}
step "so does an error at its close" bad_close

# unconfirmed: leaves a job whose program has succeeded, and whose mosix-run has not confirmed that
unconfirmed() {
	needs_fail_points
	on_exit confirm
	test_number deputy/delivered pause n1
	attached 'echo result' '>out'
	wait_for 20 state_is "$first" ending
}
confirm() { lab sh n1 sh -c 'rm -f /run/mosix-fail/deputy.delivered*'; }

late_success() {
	unconfirmed
	crash n1
	state_is "$next" waiting
	here test ! -e end
	lab sh n1 systemctl stop mosixd
	confirm
	lab sh n1 systemctl start mosixd
	wait $!
	all_agree 0 'done'
}
step "a job succeeds when its mosix-run says so, also across restarts of mosixd" late_success

dead_deputy() {
	unconfirmed
	here kill -KILL "$(here mosixctl ps -o pid "$first" | tail -n +2 | xargs)"
	confirm
	all_agree 125 lost
}
step "a job is lost if its mosix-run dies before that" dead_deputy

killed_unconfirmed() {
	unconfirmed
	here mosixctl kill "$first"
	all_agree 125 lost
	confirm
	wait $!
}
step "kill ends the wait for a mosix-run that hangs" killed_unconfirmed

waits() {
	local name=w$$ bad good
	says 127 'no job of this node matches' mosixctl wait --name "$name"
	good=$(submit -J "$name" true)
	ends_with 0 --name "$name"
	bad=$(submit -J "$name" sh -c 'exit 3')
	says 3 "job $bad has ended with status 3" mosixctl wait --name "$name"
	ends_with 3 "$bad" "$good"
	on_exit 'lab sh n1 rm -f /run/mosix-fail/ended.records'
	test_number ended/records 1 n1
	ends_with 0 "$(submit -J "$name" true)"
	ends_with 3 --name "$name"
	lab sh n1 rm /run/mosix-fail/ended.records
	ends_with 0 --user alice
}
step "wait fails if any of its jobs has failed, or if a name matches none" waits

# wait takes its jobs in turn, so it may come to one long after its end.
attached_results() {
	local jobs=() status
	for status in 0 3; do
		here rm -f go
		here mosix-run -J "a$status" sh -c "$await_go; exit $status" </dev/null &
		wait_for 20 here sh -c 'mosixctl ps -o job --name "$0" | tail -n +2 | grep . >number' "a$status"
		jobs+=("$(here xargs -a number)")
		here touch go
		assert_status "$status" wait $!
	done
	ends_with 0 "${jobs[0]}"
	ends_with 3 "${jobs[@]}"
}
step "wait knows how an attached job has ended" attached_results

night() { here mosix-batch --detach --state state -o logs night; }
failed_lines() {
	local jobs
	here sh -c 'cat >night' <<-EOF
		test -e input && echo b >>ran
		echo a >>ran
		$await_go; echo c >>ran
	EOF
	mapfile -t jobs < <(night)
	ends_with 1 "${jobs[@]:0:2}"
	says 125 "line 3 has not ended as job ${jobs[2]}" mosix-batch --state state night
	here touch input
	mapfile -t -O 3 jobs < <(night)
	assert_eq "${#jobs[@]}" 4
	here touch go
	ends_with 0 "${jobs[@]:1}"
	assert_eq "$(night)" ""
	assert_eq "$(here sort ran | xargs)" 'a b c'
	here sed -i '$s/ [0-9.]*$/ 1.99999999 queued/' state
	says 125 'line 3 .* is no longer known' mosix-batch --detach --state state night
}
step "mosix-batch --detach --state runs failed lines again, and no others" failed_lines

draining() {
	local job
	job=$(here mosix-run -d -L -n n2 sleep 1000)
	shows mixed sinfo -hn n2 -o %T
	on_exit 'lab sh n2 mosixctl undrain -q n2'
	fails lab sh n2 mosixctl drain -W n2
	wait_for 10 shows draining sinfo -hn n2 -t drain -o %T
	here mosixctl kill "$job"
	wait_for 10 shows drained sinfo -hn n2 -o %T
	lab sh n2 mosixctl undrain -q n2
}
step "sinfo calls a node drained only when no job is left" draining

hidden() {
	local id
	user=bob slurm mosixctl ps --all
	id=$(slurm sbatch --parsable --wrap 'sleep 1000')
	for command in 'mosixctl ps --all' 'mosixctl ps --all --cluster' 'mosixctl ps --all --ended' \
		'squeue -u alice' 'sacct -u alice' 'scancel -u alice'; do
		# shellcheck disable=SC2086
		user=bob says 1 'only root can see' $command
	done
	user=bob says 1 "you have no job $id" scancel "$id"
}
step "a list that the user may not see fails" hidden

long_names() {
	local name one two
	name=$(printf %0254d 0)
	one=$(slurm sbatch --parsable -J "${name}1" --wrap 'sleep 1000')
	two=$(slurm sbatch --parsable -J "${name}2" --wrap 'sleep 1000')
	slurm scancel -n "${name}1"
	wait_for 20 shows CANCELLED sacct -nPo State -j "$one"
	wait_for 20 shows "$two ${name}2 R" squeue -ho '%i %j %t'
	says 125 'name exceeds 255 bytes' mosix-run -J "${name}12" true
}
step "a name is kept whole or refused" long_names

many_tasks() {
	local gate id
	gate=$(slurm sbatch --parsable --wrap "$await_go")
	id=$(slurm sbatch --parsable -d "afterok:$gate" -a 1-3000 -o /dev/null --wrap 'echo $SLURM_ARRAY_TASK_ID >>ran')
	slurm scancel "${id}_[2-1500,1502-2999]"
	crash n1
	lab sh n1 systemctl restart mosixd
	shows "${id}_[1,1501,3000]" squeue -ho %i -j "$id"
	here touch go
	says 143 '2997 of its 3000 tasks' mosixctl wait "$id"
	assert_eq "$(here sort -n ran | xargs)" '1 1501 3000'
}
step "scancel ends thousands of an array's tasks" many_tasks

home_is_down() {
	on_exit 'lab sh n2 systemctl start mosixd'
	home=n2 slurm sbatch -w n2 --wrap 'sleep 1000'
	lab sh n2 systemctl stop mosixd
	wait_for 60 shows down sinfo -hn n2 -o %T
	for command in squeue 'sacct -s R' 'scancel --me' 'mosixctl ps --cluster' 'mosixctl moves'; do
		# shellcheck disable=SC2086
		says 1 'n2 are missing' $command
	done
	lab sh n2 systemctl start mosixd
}
step "a list fails if it is empty because a home is down" home_is_down
