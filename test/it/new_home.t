#!/bin/bash
# Checks mosix-run --restore --new-home. All nodes mount the job's files; the lost home is n3, and the new one n2.
# campaign: a checkpoint restores at a new home, and the old home that returns runs no second copy; changed keys
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
. "${0%/*}/ledger.sh"
export LAB_SHARE=$test_tmp/share
install -d -m 755 "$LAB_SHARE"
install -d -o 1001 -g 1001 "$LAB_SHARE/work"
on_exit 'lab down'
lab_need 3
unbalanced
needs_fail_points
each_node_up sh -ec "echo /run/lab-share/work $job_base/work none bind,X-mount.mkdir >>/etc/fstab; mount $job_base/work" 2>/dev/null
lab push n1 "$test_dir/../payload/ledger.py" "$job_base/work/ledger.py"

series=(--recover --checkpoint-every 2 --checkpoint-file saved)
at() { lab sh -u alice "$1" env -C "$job_base/work/$name" "${@:2}"; }
refused() { assert_match "$(fails "${@:2}" 2>&1)" "$1"; }
is_dead() { [ "$(see n2 "${1:-n3}")" = dead ]; }
# A new home has not seen what the job has written.
needs_only_overwrite() { # NODE FILE
	local said
	said=$(fails at "$1" mosixctl checkpoint --verify "$2")
	[[ $said == *obstacle:*--new-home* && -z $(sed -n '/obstacle:/{/--overwrite/!p}' <<<"$said") ]]
}

lost_home() { # NODE
	local old
	new_directory
	lab sh n3 mount --mkdir -t tmpfs tmpfs /only-here
	old=$(at n3 mosix-run -d -n "$1" -o out "${series[@]}" ../ledger.py 1)
	job_goes_on "$name"
	next_checkpoint
	refused 'the home of the saved job is up' at n2 mosix-run -d --restore saved --new-home
	lab kill n3
	wait_for 60 is_dead
	refused 'n3, does not answer; if it is gone for good' at n2 mosix-run -d --restore saved
	needs_only_overwrite n2 saved
	at n2 install -m 644 saved /tmp/saved
	refused 'only user 1001 can restore it' lab sh -u bob n2 mosix-run --restore /tmp/saved --new-home
	at n2 rm /tmp/saved
	job=$(at n2 mosix-run -d -n 2 --restore saved --new-home --overwrite --recover --checkpoint-every 1h)
	wait_for 60 fails lab sh n1 pgrep -f 'ledger[.]py'
	job_goes_on "$name"
	wait_for 60 at n2 test -e "mosix-$job.ckpt"
	lose_guests n2
	wait_for 30 log_has n2 "Job $job is restored on"
	at n2 mosixctl checkpoint "$job" again
	kill_job
	lab start n3
	wait_for 60 no_link_down
	refused 'restored it on another node' at n3 mosixctl wait "$old"
	refused 'the home of the saved job is up' at n3 mosix-run -d --restore again
	job=$(at n2 mosix-run -d --restore again)
	ledger_ends_well 3
}
try "a job goes on at a new home that lacks a mount, and the old home does not recover it" lost_home n3
try "the new home ends a copy that waits for the old one on a third node" lost_home n1

# Each job empties its result when it begins, and when it finds the file "go" adds a line.
not_again() {
	local old=() new kind program=': >$0.result; until [ -e go ]; do sleep 0.2; done; echo done >>$0.result'
	new_directory
	old+=("$(at n3 mosix-run -d -q -n 3 --retry 2 --checkpoint-every 1h --checkpoint-file series sh -c "$program" series)")
	old+=("$(at n3 mosix-run -d -q -n 3 --retry 2 sh -c "$program" single)")
	old+=("$(at n3 mosix-run -d -n 3 sh -c "$program" parked)")
	wait_for 60 at n3 test -e series.result -a -e single.result -a -e parked.result
	wait_for 60 at n3 mosixctl checkpoint "${old[0]}" series
	wait_for 60 at n3 mosixctl checkpoint "${old[1]}" single
	wait_for 60 at n3 mosixctl checkpoint "${old[2]}" parked
	wait_for 60 at n3 mosixctl park "${old[2]}"
	lab kill n3
	wait_for 60 is_dead
	at n2 touch go
	for kind in series single parked; do
		new=$(at n2 mosix-run -d -n 2 --restore $kind --new-home --overwrite)
		at n2 mosixctl wait "$new"
	done
	at n2 rm go
	lab start n3
	wait_for 60 no_link_down
	refused 'restored it on another node' at n3 timeout 200 mosixctl wait "${old[0]}"
	refused 'restored it on another node' at n3 timeout 200 mosixctl wait "${old[1]}"
	refused 'restored it on another node' at n3 mosixctl migrate "${old[2]}" n3
	at n3 mosixctl kill -KILL "${old[2]}"
	assert_eq "$(at n2 cat series.result single.result parked.result | xargs)" "done done done"
}
try "the old home neither retries nor resumes a job that has ended at the new one" not_again

cut_off() {
	local old other
	new_directory
	old=$(at n3 mosix-run -d -n 3 sleep 1000)
	other=$(at n3 mosix-run -d -n 3 sleep 1000)
	at n3 mosixctl checkpoint "$old" saved
	lab net n3 cut
	wait_for 60 is_dead
	wait_for 60 needs_only_overwrite n2 saved
	job=$(at n2 mosix-run -d -n 2 --restore saved --new-home --overwrite 2>"$test_tmp/said")
	lab sh n2 systemctl restart mosixd
	lab net n3 heal
	assert_match "$(<"$test_tmp/said")" "if n3 is only cut off, job $old may still run"
	wait_for 60 log_has n3 "Job $old is killed: its user has restored it"
	refused "was killed" at n3 mosixctl wait "$old"
	wait_for 60 no_link_down
	kill_job
	job=$other kill_job
}
try "the user is warned of a home that is only cut off, which ends its job when it returns" cut_off

# replace_cut_off [OPTION...]: cuts n3 off, and restores its job $old on n1 as $job
replace_cut_off() {
	new_directory
	old=$(at n3 mosix-run -d -n 3 sleep 1000)
	at n3 mosixctl checkpoint "$old" saved
	lab net n3 cut
	wait_for 60 is_dead
	wait_for 60 needs_only_overwrite n2 saved
	job=$(at n2 mosix-run -d -n 1 --restore saved --new-home --overwrite "$@")
}

# spared_until COMMAND...: n3 is back, and kills $old only after COMMAND
spared_until() {
	wait_for 60 at n2 mosix-run -n 3 true
	fails log_has n3 "Job $old is killed"
	"$@"
	wait_for 60 log_has n3 "Job $old is killed: its user has restored it"
	wait_for 60 no_link_down
	kill_job
}

later_try() {
	new_directory
	old=$(at n3 mosix-run -d -q -n 3 --retry 2 sh -c 'echo >>tries; until rm fail 2>/dev/null; do sleep 0.2; done; exit 1')
	wait_for 60 at n3 test -s tries
	wait_for 60 at n3 mosixctl checkpoint "$old" saved
	lab net n3 cut
	at n3 touch fail
	wait_for 200 at n3 sh -c '[ "$(wc -l <tries)" = 2 ]'
	wait_for 60 is_dead
	wait_for 60 needs_only_overwrite n2 saved
	job=$(at n2 mosix-run -d -n 1 --restore saved --new-home --overwrite)
	lab net n3 heal
	wait_for 60 log_has n3 "Job $old is killed: its user has restored it"
	refused 'killed|restored it' at n3 timeout 60 mosixctl wait "$old"
	wait_for 60 no_link_down
	kill_job
}
try "the old home also ends a later try than the saved one" later_try

back_during_search() {
	replace_cut_off
	lab kill n2
	lab net n1 cut
	lab net n3 heal
	lab start n2
	spared_until lab net n1 heal
}
try "a new home that has rebooted has the old job ended once it has found its own" back_during_search

back_while_node_is_dead() {
	replace_cut_off
	lab net n1 cut
	wait_for 60 is_dead n1
	lab net n3 heal
	spared_until lab net n1 heal
}
try "the old job is spared while the node of the new one is dead" back_while_node_is_dead

signal_guests() { lab sh n1 pkill "-$1" -x mosix-guest; }
back_while_job_is_silent() {
	replace_cut_off
	trap 'signal_guests CONT || true' EXIT
	signal_guests STOP
	lab net n3 heal
	spared_until signal_guests CONT
}
try "... and until the new one reports, although its node still has a link" back_while_job_is_silent

back_during_recovery() {
	replace_cut_off --recover --checkpoint-every 1h
	wait_for 60 at n2 test -e "mosix-$job.ckpt"
	test_number ckpt/post-restore pause
	trap 'each_node_up rm -rf /run/mosix-fail' EXIT
	lose_guests n1
	wait_for 60 log_has n2 "Job $job is restored on"
	lab net n3 heal
	spared_until each_node_up rm -rf /run/mosix-fail
}
try "it is also spared while the new one is being recovered" back_during_recovery

back_during_resume() {
	replace_cut_off
	at n2 mosixctl park "$job"
	test_number ckpt/post-restore pause n1
	trap 'each_node_up rm -rf /run/mosix-fail' EXIT
	wait_for 60 at n2 mosixctl migrate "$job" n1 &
	wait_for 60 lab sh n1 test -e /run/mosix-fail/ckpt.post-restore.reached
	lab net n3 heal
	spared_until end_pause $!
}
end_pause() { # PID of the command that waits
	lab sh n1 rm -r /run/mosix-fail
	wait "$1"
}
try "... and while the new one resumes after parking" back_during_resume

second_new_home() {
	local second
	replace_cut_off
	second=$job
	at n2 mosixctl checkpoint "$second" again
	lab net n2 cut
	wait_for 60 needs_only_overwrite n1 again
	job=$(at n1 mosix-run -d -n 1 --restore again --new-home --overwrite 2>"$test_tmp/said")
	lab net n3 heal
	wait_for 60 log_has n3 "Job $old is killed: its user has restored it"
	lab net n2 heal
	assert_match "$(<"$test_tmp/said")" "also replaces job $old"
	refused 'was killed|no longer on n1' at n2 mosixctl wait "$second"
	wait_for 60 no_link_down
	kill_job
}
try "after a second change of home, the first home still ends its job" second_new_home

lost_family() {
	new_directory
	at n3 sh -c 'cat >task; chmod +x task' <<-'PL'
		#!/usr/bin/perl
		mkdir "ready"; select undef, undef, undef, 0.2 until -e "go"; print "ends\n"; exit 3;
	PL
	job=$(at n3 mosix-run -d -o out --spread --on n1 --send task sh -c './task; echo $?')
	wait_for 60 at n3 test -e ready
	lab sh n1 pgrep -x task
	at n3 mosixctl checkpoint "$job" saved
	lab kill n3
	wait_for 60 is_dead
	needs_only_overwrite n2 saved
	job=$(at n2 mosix-run -d --on n2 --restore saved --new-home --overwrite)
	wait_for 60 fails lab sh n1 pgrep -x task
	at n2 mosixctl checkpoint "$job" again
	kill_job
	at n2 touch go
	at n2 mosixctl wait "$(at n2 mosix-run -d --restore again)"
	assert_eq "$(at n2 grep -v ^mosix-run: out | xargs)" "ends 3"
	lab start n3
	wait_for 60 no_link_down
}
try "a family goes on at a new home, which ends its old child" lost_family

# with_new_key FILE COMMAND...: runs COMMAND while n2 has another key in FILE
with_new_key() (
	# shellcheck disable=SC2064
	trap "lab sh n2 sh -c 'mv $1.old $1 && systemctl reload mosixd'" EXIT
	lab sh n2 sh -c "mv $1 $1.old && mosixctl keygen -f $1 && systemctl reload mosixd"
	"${@:2}"
)
on_n2() { lab sh -u alice n2 env -C /tmp "$@"; }
restores() { on_n2 sh -ec 'job=$(mosix-run -d -n 2 --restore keyed); mosixctl kill $job; ! mosixctl wait $job'; }

changed_keys() {
	local own=/var/lib/mosix/checkpoint.key cluster=/etc/mosix/cluster.key
	on_n2 sh -ec 'job=$(mosix-run -d sleep 1000); mosixctl checkpoint $job keyed; mosixctl kill $job'
	with_new_key "$own" restores
	with_new_key "$cluster" restores
	with_new_key "$own" with_new_key "$cluster" refused 'has another user or home' restores
	on_n2 rm keyed
	wait_for 60 no_link_down
}
try "a checkpoint survives the loss of its home's key or a new cluster key, but not both" changed_keys

child_runs() { lab sh n1 pgrep -fx 'sleep 1002'; }
family() {
	wait_for 60 on_n2 mosix-run -n 1 true
	job=$(on_n2 mosix-run -d --spread --on n1 --send sleep bash -c 'sleep 1002; true')
	wait_for 30 child_runs
	wait_for 30 on_n2 mosixctl checkpoint "$job" keyed
	on_n2 sh -c "mosixctl kill -KILL $job; ! mosixctl wait $job"
	with_new_key /var/lib/mosix/checkpoint.key on_n2 sh -ec '
		job=$(mosix-run -d --on n1 --restore keyed)
		mosixctl checkpoint $job keyed
		mosixctl checkpoint --info keyed | grep ^child:
		mosixctl kill -KILL $job; rm keyed*'
}
try "a family is restored and saved again without its home's key" family

saves_for_new_home() {
	on_n2 mosixctl checkpoint "$job" keyed
	with_new_key /var/lib/mosix/checkpoint.key on_n2 mosixctl checkpoint --verify keyed
}
changed_in_series() {
	job=$(on_n2 mosix-run -d -n 2 --checkpoint-every 1h --checkpoint-file keyed sleep 1000)
	saves_for_new_home
	with_new_key /etc/mosix/cluster.key saves_for_new_home
	on_n2 sh -c "mosixctl kill $job; rm keyed*"
	wait_for 60 no_link_down
}
try "after a change of the cluster key, a series needs no earlier base or shelf" changed_in_series

# The series is in a sticky directory. The name of the fence is made from the random field 225 of the spec in the head.
others_fence() {
	local fence
	new_directory
	at n2 chmod 1777 .
	job=$(at n2 mosix-run -d -n 2 --checkpoint-every 1h --checkpoint-file saved sleep 1000)
	at n2 mosixctl checkpoint "$job" saved
	fence=mosix-$job.new-home-$(at n2 perl -0777 -ne '$_ = substr $_, 0, index $_, "sleep 1000"; printf "%016x", unpack "Q<", (/saved.*\x89\x0e(.{8})/s)[0]' saved)
	at n2 touch "$fence"
	at n2 mosixctl park "$job"
	refused 'restored it on another node' at n2 mosixctl migrate "$job" n2
	lab sh n2 chown bob "$job_base/work/$name/$fence"
	wait_for 60 at n2 mosixctl checkpoint "$job" saved
	kill_job
}
try "the user's fence holds a parked job back, and another user's does not" others_fence
