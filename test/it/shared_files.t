#!/bin/bash
# A job and a process outside it use the same file. Checks that the job stays if a move would split their shared data.
# wide: a job stays while it shares a deleted file, or mapped memory without locks, with another process
# campaign: more combinations of nodes for the job and the other process
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
lab_need 3
unbalanced
needs_fail_points
on_exit 'lab sh n1 rm -rf /run/mosix-fail'
try_or_end "the programs are built" payload_install

# share JOB-NODE JOB-USE OTHER-NODE OTHER-USE: starts the job and the other process, which is a job too unless it runs
# at home. Sets $name and $work.
share() {
	local run=
	name=share$steps work=$job_base/work/share$steps
	[ "$3" = n1 ] || run="mosix-run -n $3"
	job_dir "$name"
	lab sh -u "$job_user" n1 sh -c "echo contents >$work/shared"
	job_start "$name" -n "$1" -- "../../payload/share.py job $2"
	wait_for 20 lab sh n1 test -e "$work/job.ready"
	lab sh -u "$job_user" n1 sh -c "cd $work && $run ../../payload/share.py other $4" &
	other=$!
	wait_for 20 lab sh n1 test -e "$work/other.ready"
}

end_other() {
	lab sh n1 touch "$work/other.end"
	wait "$other"
}

moves_and_ends() { # NODE
	job_move "$name" "$1"
	lab sh n1 touch "$work/job.end"
	job_wait "$name" 20
	assert_eq "$(lab sh n1 cat "$work/out")" contents
}

# stays_while_shared NODE WHAT: checks that explain and migrate name the file, and that the job moves once the other
# process has ended
stays_while_shared() {
	local reason="shares $2 $work/shared.* with a process outside of the job"
	assert_match "$(lab sh n1 mosixctl explain "$(job_id "$name")" 2>&1)" "$reason"
	assert_match "$(lab sh n1 mosixctl migrate "$(job_id "$name")" "$1" 2>&1)" "$reason"
	end_other
	moves_and_ends "$1"
}

deleted() {
	share "$@"
	lab sh n1 rm "$work/shared"
	stays_while_shared n3 "the deleted file"
}
try "a job stays at home while a process there reads the deleted file that the job writes" deleted n1 write n1 read
try "a job stays away while a process at home writes the deleted file that the job reads" deleted n2 read n1 write
try "a job stays away while a job on a third node writes the deleted file that it reads" deleted n2 read n3 write
if campaign; then
	try "a job stays away while a job on the same node writes the deleted file that it reads" \
		deleted n2 read n2 write
	try "a job stays at home while a job elsewhere has its deleted file open" deleted n1 write n2 read
fi

deleted_late() {
	share n1 write n1 read
	lab sh n1 sh -c 'mkdir -p /run/mosix-fail && echo pause >/run/mosix-fail/ckpt.pre-dump'
	lab sh n1 mosixctl migrate "$(job_id "$name")" n2 >"$test_tmp/move" 2>&1 &
	wait_for 20 lab sh n1 test -e /run/mosix-fail/ckpt.pre-dump.reached
	lab sh n1 rm -r "$work/shared" /run/mosix-fail
	fails wait $!
	assert_match "$(cat "$test_tmp/move")" "shares the deleted file $work/shared"
	end_other
	moves_and_ends n2
}
try "a move is aborted if the file is deleted after the freeze" deleted_late

only_read() {
	share n1 read n1 read
	lab sh n1 rm "$work/shared"
	moves_and_ends n2
	end_other
}
try "a deleted file that nobody writes keeps no job from moving" only_read

mapped() { # NODE [JOB-USE]
	share "$1" "${2:-map}" "$1" map
	stays_while_shared n3 "memory in the file"
}
try "a job stays while it shares mapped memory without locks" mapped n1
try "it also stays if it only reads that memory" mapped n1 map-read
! campaign || try "a job away from home stays while it shares mapped memory without locks" mapped n2

moves_mapped() { # USE
	share n1 "$1" n1 "$1"
	moves_and_ends n2
	end_other
}
try "a job that shares mapped memory moves if the programs lock the file" moves_mapped map-locked
try "it also moves if both only read" moves_mapped map-read

lags() {
	share n2 map-read n1 write
	wait_for 20 lab sh n1 grep -q "maps $work/shared as shared memory, and may have missed changes" "$work/err"
	wait_for 20 is_at_home
	end_other
	moves_and_ends n2
}
is_at_home() { [ "$(job_field "$name" node)" = 1 ]; }
try "a job comes home to the later writer of a file that it maps, and its user hears of that" lags
