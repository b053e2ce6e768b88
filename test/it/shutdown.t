#!/bin/bash
# Checks that jobs outlive an orderly shutdown of their node or home, and their time limits, without any command of their user.
# everyday: guests move or are parked; own jobs go on with their temporary files; the rest is lost or requeued; slices of time
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
. "${0%/*}/ledger.sh"
lab_need 3
unbalanced
needs_moves

declare -A jobs
# Half of its numbers wait in temporary files: one that is closed, one that is open, and one in a folder of its own.
begin() {
	new_directory
	jobs=()
	lab push n1 - "$job_base/work/$name/sum" <<-'SH'
		closed=$(mktemp) open=$(mktemp) folder=$(mktemp -d -p /dev/shm)
		exec 3>>"$open"
		add() { seq "$@" | tee -a "$closed" "$folder/rows" >&3; }
		echo started; add 50
		: >"ready-$1"; until [ -e go ]; do sleep 0.1; done
		add 51 100
		cat "$closed" "$open" "$folder/rows" | wc -l; rm -r "$closed" "$open" "$folder"
	SH
}
start() { # NAME OPTION...
	jobs[$1]=$(here mosix-run -d -J "$name-$1" -o "out-$1" "${@:2}" sh -e sum "$1")
	wait_for 20 here test -e "ready-$1"
}
finish_all() {
	local each
	here touch go
	for each in "${!jobs[@]}"; do
		here timeout 100 mosixctl wait -q "${jobs[$each]}"
		assert_eq "$(here grep -v '^mosix' "out-$each" | xargs)" 'started 300' "output of $each"
	done
}
boot() {
	lab start "$1"
	wait_for 60 lab sh -u alice n1 mosix-run -n "$1" true
}

guests() {
	begin
	start free -n n2
	start bound --on n2
	lab stop n2
	assert_eq "$(job_field "$name-free" state) $(job_field "$name-bound" state)" 'running parked'
	boot n2
	finish_all
}
try "a guest moves when its node shuts down, or else waits on disk until that is back" guests

own_jobs() {
	begin
	start home -n n1
	start bound -h
	start away -n n2
	start queued -q
	start parked -n n1
	wait_for 20 here mosixctl park "${jobs[parked]}"
	lab stop n1
	boot n1
	here mosixctl continue "${jobs[parked]}"
	finish_all
}
try "the detached jobs of a home go on after its reboot, with their temporary files" own_jobs

# A resident job cannot be parked, and runs on.
survivors() {
	local script='eval "$1"; : >"ready-$0"; until [ -e go ]; do sleep 0.1; done' plain temporary
	new_directory
	lab sh n1 find /tmp /dev/shm /run/lock -mindepth 1 -maxdepth 1 -user bob -exec rm -rf {} +
	plain=$(lab sh -u bob n1 sh -c 'cd; rm -f go ready-*; mosix-run -d --resident -n n2 sh -c "$0" plain :' "$script")
	temporary=$(here mosix-run -d --resident -n n2 sh -c "$script" temporary mktemp)
	wait_for 20 here test -e ready-temporary
	wait_for 20 lab sh n1 test -e /home/bob/ready-plain
	lab stop n1
	boot n1
	here touch go
	lab sh -u bob n1 sh -c 'cd; touch go; timeout 100 mosixctl wait "$0"; status=$?; rm go ready-*; exit $status' "$plain"
	assert_match "$(assert_status 125 here timeout 100 mosixctl wait "$temporary" 2>&1 | xargs -0)" 'its home was restarted'
}
try "one that runs on elsewhere fails in the end, if it may have had such files" survivors

too_large() {
	begin
	start small --keep-files 0 -n n1
	lab stop n1
	boot n1
	wait_for 60 here sh -c "mosixctl explain ${jobs[small]} | xargs -0 | grep -q 'is gone since'"
	assert_eq "$(job_field "$name-small" state)" parked
	job=${jobs[small]} kill_job
}
try "one whose temporary files were not saved stays parked, and says why" too_large

name_is_taken() {
	local closed
	begin
	start taken -n n1
	wait_for 20 here mosixctl park "${jobs[taken]}"
	closed=$(here sh -c 'ls -d /dev/shm/tmp.*/rows')
	lab stop n1
	boot n1
	here sh -c 'mkdir "${0%/*}" && echo other >"$0"' "$closed"
	here mosixctl continue "${jobs[taken]}"
	wait_for 60 here sh -c "mosixctl explain ${jobs[taken]} | xargs -0 | grep -q 'has taken the name'"
	here rm "$closed"
	here mosixctl continue "${jobs[taken]}"
	finish_all
}
try "one whose temporary file has a successor waits until that is gone" name_is_taken

home_restarts() {
	local shutdown
	begin
	start bound --on n2
	lab sh n1 systemctl stop mosixd
	wait_for 20 fails lab sh -u alice n2 timeout 5 mosix-run -n n1 true
	lab stop n2 &
	shutdown=$!
	wait_for 20 log_has n2 'shuts down'
	lab sh n1 systemctl start mosixd
	wait $shutdown
	boot n2
	finish_all
}
try "a shutdown waits for a home whose mosixd restarts" home_restarts

passing_obstacle() {
	local shutdown before
	begin
	jobs[locked]=$(here mosix-run -d -h -o out-locked sh -c \
		'flock lock sh -c ": >held; until [ -e free ]; do sleep 0.1; done"; exec sh -e sum locked')
	wait_for 20 here test -e held
	before=$(log_count n1 'is not parked')
	lab sh n1 mosixd --shut-down &
	shutdown=$!
	wait_for 20 log_has n1 'is not parked' $((before + 2))
	here touch free
	wait $shutdown
	lab stop n1
	boot n1
	finish_all
}
try "it also waits for a lock that keeps a job from being parked" passing_obstacle

resident() {
	local job id
	new_directory
	job=$(here mosix-run -d --resident -n n2 sh -c 'trap ": >told; exit 0" TERM; : >ready; while :; do sleep 0.1; done')
	id=$(here /usr/lib/mosix/slurm/sbatch --parsable -w n2 --wrap 'echo >>starts; [ "$(wc -l <starts)" = 2 ] || sleep 900')
	wait_for 20 here test -e ready -a -e starts
	lab stop n2
	here test -e told
	assert_status 125 here timeout 10 mosixctl wait "$job"
	assert_match "$(here mosixctl explain "$job" | xargs -0)" 'node has shut down'
	boot n2
	here timeout 60 mosixctl wait -q "$id"
	assert_eq "$(here sh -c 'wc -l <starts')" 2 starts
}
try "a job that can do neither gets SIGTERM and counts as lost, and one of sbatch starts again" resident

counts() { here mosix-run -q -d -o out --time-limit 2s --checkpoint-every 1h --checkpoint-file saved "$@" \
	sh -c 'i=0; until [ -e go ]; do echo $((i += 1)); sleep 0.1; done'; }
has_tries() { [ "$(here mosixctl ps -o tries "$1" | tail -n 1 | tr -dc '0-9/' | cut -d / -f 1)" -ge "$2" ]; }
slices() {
	local job
	new_directory
	job=$(counts --retry 20)
	wait_for 60 has_tries "$job" 3
	here touch go
	here timeout 60 mosixctl wait -q "$job"
	assert_eq "$(here grep -v '^mosix' out)" "$(seq "$(here grep -vc '^mosix' out)")"
}
try "with checkpoints and --retry, a job goes on in slices of its time limit" slices

after_failure() { # COMMAND: before the first failure
	local job
	new_directory
	job=$(here mosix-run -o out --checkpoint-every 1h --checkpoint-file saved --retry 2 sh -c 'echo begins; : >ready
		until [ -e go ]; do sleep 0.1; done
		echo goes on; [ -e mended ] || { until [ -e fail ]; do sleep 0.1; done; exit 3; }')
	wait_for 20 here test -e ready
	here mosixctl checkpoint -q "$job" saved
	here touch go
	wait_for 20 here grep -q 'goes on' out
	here sh -c "$1; : >fail"
	here timeout 100 mosixctl wait -q "$job" 2>/dev/null || echo "status $?"
	here grep -v '^mosix' out
	here mosixctl explain "$job" | tr -s '\n ' ' ' | grep -o 'try . exited'
}
retries() {
	assert_eq "$(after_failure ': >mended' | xargs)" 'begins goes on try 1 exited'
	assert_eq "$(after_failure : | xargs)" 'status 3 begins goes on try 1 exited try 2 exited'
	assert_eq "$(after_failure 'echo other >>out' | xargs)" 'status 3 begins goes on other try 1 exited'
	assert_eq "$(after_failure 'rm saved*' | xargs)" 'status 3 begins goes on try 1 exited'
}
try "a job that fails gets its retries from the checkpoint, or else keeps its status" retries

last_slice() {
	local job
	new_directory
	job=$(counts --retry 1)
	assert_status 124 here timeout 60 mosixctl wait -q "$job"
	assert_eq "$(here grep -cx 1 out)" 1 starts
	here touch go
	here timeout 60 mosixctl wait -q "$(here mosix-run -d --restore saved)"
}
try "after its last slice it is saved, and then ends" last_slice

node_restarts() {
	local job
	new_directory
	job=$(counts --on n2 --retry 20)
	wait_for 20 here test -s out
	lab sh n2 systemctl stop mosixd
	wait_for 20 here grep -qx 35 out
	lab sh n2 systemctl start mosixd
	wait_for 60 has_tries "$job" 2
	here touch go
	here timeout 60 mosixctl wait -q "$job"
	assert_eq "$(here grep -cx 1 out)" 1 starts
}
try "a slice lasts until the mosixd of its node is back" node_restarts

no_slices() {
	local job
	new_directory
	job=$(counts --on n1 --retry 5 flock lock)
	assert_status 124 here timeout 100 mosixctl wait -q "$job"
	assert_eq "$(here grep -cx 1 out)" 1 starts
	here test -e saved
}
try "a job that cannot be parked keeps its checkpoint, and does not start again" no_slices
