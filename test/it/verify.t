#!/bin/bash
# Checks mosixctl checkpoint --verify and --info. A real restore must agree with each verdict.
# everyday: --verify names all that is in the way of a restore, and changes nothing; --info lists the contents
# campaign: damage, users, groups, mounts and addresses; a check that hangs
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
. "${0%/*}/ledger.sh"
lab_need 3
unbalanced
needs_fail_points
on_exit 'each_node_up rm -rf /run/mosix-fail'
try_or_end "the programs are built" payload_install

as_root() { lab sh n1 env -C "$job_base/work/$name" "$@"; }
listing() { as_root find . -printf '%p %i %s %C@\n'; }
save() { wait_for 20 here mosixctl checkpoint "$job" saved; }
# holder SCRIPT OPTION...: starts a job that runs SCRIPT and then sleeps, and saves it
holder() {
	job=$(here mosix-run -d "${@:2}" sh -c "$1; exec sleep 1001")
	wait_for 20 here pgrep -fx 'sleep 1001'
	save
}

# verdict STATUS PATTERN...
verdict() {
	local before said pattern status=0
	before=$(listing)
	said=$(here mosixctl checkpoint --verify saved) || status=$?
	assert_eq "$status" "$1" "the status after: $said"
	for pattern in "${@:2}"; do assert_match "$said" "$pattern"; done
	assert_eq "$(listing)" "$before" files
}
restores() {
	verdict 0 '^saved would restore now' "$@"
	job=$(here mosix-run -d --restore saved)
	kill_job
}
is_refused() {
	local said
	verdict 1 '^saved would not restore now' "$@"
	said=$(fails here mosix-run -d --restore saved 2>&1)
	fails grep -i 'try again' <<<"$said"
}

files() {
	new_directory
	as_root install -m 666 /dev/null closed
	here sh -c 'seq 9 | tee gone deleted >replaced'
	holder 'exec 3>>closed 4<>gone 5<>replaced 6<deleted; rm deleted'
	verdict 0 "job $job .*end it first"
	kill_job
	assert_eq "$(here mosixctl checkpoint --verify saved)" "saved would restore now"
	assert_match "$(here mosixctl checkpoint --info saved)" "job: +$job of alice.*processes: sleep.*18 B +write +yes +[^ ]*/gone"
	as_root chmod 644 closed
	here sh -c 'mv replaced old && echo new >replaced && rm gone'
	is_refused 'obstacle: [^ ]*/closed is closed to you' 'obstacle: [^ ]*/replaced was replaced'
	here sh -c 'mosixctl checkpoint -j --info saved >info; ! mosixctl checkpoint -j --verify saved >verdict'
	here python3 -c '
import json, os
info, verdict = json.load(open("info")), json.load(open("verdict"))
assert info["bytes"] == os.path.getsize("saved") and info["processes"] == ["sleep"], info
assert dict(name=os.path.abspath("gone"), bytes=18, written=True, kept=True) in info["files"], info
assert not verdict["restorable"] and [o["check"] for o in verdict["obstacles"]] == ["files"] * 2, verdict'
	as_root chmod 666 closed
	assert_match "$(here mosixctl checkpoint --verify --roll-back saved)" 'replaced would be rolled back'
	here mv old replaced
	restores 'gone, and would be put back'
}
try "--verify names each file that is in the way, and --info those that the checkpoint holds" files

campaign || exit 0

flip() { here perl -0777 -i -pe 'substr($_, length() / 2, 1) ^= chr 2' "$1"; }
damage() {
	ledger_start 8 --checkpoint-every 1h --checkpoint-file saved
	save
	save
	kill_job
	assert_match "$(here mosixctl checkpoint --info saved)" 'base: +saved.1'
	flip saved.1
	flip saved.2
	is_refused 'saved.1 is cut off or damaged' 'saved.2 is cut off or damaged'
	flip saved.1
	flip saved.2
	here mv saved.1 away
	is_refused 'put the base back'
	here mv away saved.1
	restores
	assert_match "$(fails here mosixctl checkpoint --verify out 2>&1)" 'out is not a checkpoint'
	assert_status 2 here mosixctl checkpoint --verify --info saved
}
try "--verify finds damage in a checkpoint and in its base" damage

users() {
	local said
	new_directory
	job=$(as_root setpriv --reuid 1001 --regid 1001 --groups 4242,4243 mosix-run -d sleep 1000)
	save
	kill_job
	is_refused 'group 4242' 'group 4243'
	here install -m 644 saved /tmp/verified
	said=$(fails lab sh -u bob n1 mosixctl checkpoint --info /tmp/verified 2>&1)
	assert_match "$said" 'only user 1001 can restore it.*command: +sleep 1000'
	fails grep libc <<<"$said"
	here rm /tmp/verified
}
try "--verify names each lost group, and another user sees only the head" users

mounts() {
	new_directory
	as_root sh -ec 'mkdir used idle disk; touch disk/file; mount --bind disk used; mount -t tmpfs tmpfs idle'
	holder 'exec 3<used/file'
	kill_job
	as_root sh -ec 'umount -l used idle; rmdir used idle'
	is_refused 'the mount point [^ ]*/used does not exist'
	as_root mount --mkdir --bind disk used
	restores
	as_root umount -l used
}
try "a mount that is gone is in the way only if the job uses it" mounts

address() {
	new_directory
	holder true --net
	is_refused 'needs its address'
	kill_job
	restores
}
try "--verify finds that the job's address is taken" address

not_kept() {
	new_directory
	here sh -c 'seq 9999 | tee gone >replaced; cp /usr/bin/sleep .; mkfifo pipe'
	holder 'exec 3<gone 4<replaced 5<>pipe; PATH=.' --keep-files 1K
	verdict 1 'named pipe [^ ]* is in use'
	kill_job
	here sh -c 'mv gone away; mv replaced old; touch replaced; echo >>sleep'
	is_refused 'obstacle: [^ ]*/gone' 'obstacle: [^ ]*/replaced' 'obstacle: [^ ]*/sleep has changed'
	here sh -c 'mv away gone; mv old replaced; cp /usr/bin/sleep .'
	is_refused 'obstacle: [^ ]*/gone has changed' 'obstacle: [^ ]*/replaced has changed'
	job=$(here mosix-run -d --restore saved --overwrite)
	kill_job
}
try "--verify checks named pipes, and the files that a checkpoint does not hold" not_kept

unfit_home() {
	new_directory
	holder true
	kill_job
	test_number node/criu-version 40101 n1
	trap 'lab sh n1 sh -c "rm -r /run/mosix-fail && systemctl restart mosixd"' EXIT
	lab sh n1 systemctl restart mosixd
	wait_for 30 no_link_down
	wait_for 30 here mosix-run -n 2 true
	verdict 0 'restore it with --node [2-4]: .*n1 has criu 4.1.1'
}
try "--verify names another node if home cannot run the job" unfit_home

hangs() {
	new_directory
	holder true
	test_number verify/started pause n1
	here sh -c 'echo $$ >pid; exec mosixctl checkpoint --verify saved' &
	wait_for 20 lab sh n1 test -e /run/mosix-fail/verify.started.reached
	kill_job
	here sh -c 'kill $(cat pid)'
	wait_for 20 fails lab sh n1 pgrep -x mosix-verify
	lab sh n1 rm -r /run/mosix-fail
}
try "mosixd works while a check hangs, and ends the check with its mosixctl" hangs
