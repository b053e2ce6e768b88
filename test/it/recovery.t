#!/bin/bash
# Checks mosix-run --recover: after a failure a job continues from its last checkpoint, and two copies never run.
# everyday: a job continues from its last checkpoint when its node fails, and never runs twice
# campaign: a cut link; a power cut at home; a node that dies during a move; a disk that refuses the record
# time limit: 600 s
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
. "${0%/*}/ledger.sh"
lab_need 3
unbalanced
needs_fail_points
on_exit 'lab start n2 2>/dev/null; lab net n2 heal; lab sh n1 sh -c ": >/etc/mosix/mosixd.conf; systemctl reload mosixd"'
set_grace() { lab sh "${2:-n1}" sh -c "printf '[cluster]\ngrace = $1\n' >/etc/mosix/mosixd.conf; systemctl reload mosixd"; }
set_grace 1
shorten dead-nodes/margin-ms 0 n1
try_or_end "the programs are built" payload_install

series=(--recover --checkpoint-every 1 --checkpoint-file saved)
signal_daemon() { signal_process n2 "$1" mosixd; }
hang_and_lose() { signal_daemon STOP && lose_guests n2; }
stop_both() { signal_daemon STOP && signal_process n2 STOP mosix-guest; }
continue_both() { signal_process n2 CONT mosix-guest && signal_daemon CONT; }
has_no_guest() { fails lab sh "$1" pgrep -x 'mosix-(guest|keeper)'; }
is_recovered() { log_has n1 "Job $job is restored on"; }

# recovered FAILURE REPAIR [NODE]: starts a job on NODE (default n2), runs FAILURE, waits for recovery, runs REPAIR
recovered() {
	wait_for 30 no_link_down
	ledger_start 1 -n "${3:-n2}" "${series[@]}"
	next_checkpoint
	$1
	wait_for 60 is_recovered
	next_checkpoint
	$2
	ledger_ends_well 1
	wait_for 30 has_no_guest n2
}
try "a job is recovered when its guest is killed" recovered "lose_guests n2" true
try "a job is recovered when its node loses power" recovered "lab kill n2" "lab start n2"

# Home's file server had the file open for the dead node.
open_state() {
	wait_for 30 no_link_down
	new_directory
	job=$(here mosix-run -d -n n2 --checkpoint-every 1h --checkpoint-file saved bash -c 'echo 1 >count; exec 3<>count; : >ready
		until [ -e go ]; do sleep 0.1; done; echo $(($(<count) + 1)) >&3; until [ -e end ]; do sleep 0.1; done')
	wait_for 20 here test -e ready
	here mosixctl checkpoint "$job" saved
	here touch go
	wait_for 20 here grep -qx 2 count
	lab kill n2
	here touch end
	here timeout 100 mosixctl wait "$job"
	lab start n2
	assert_eq "$(here cat count .count.replaced-1 | xargs)" '2 2'
}
! campaign || try "... and a file that it had open is rolled back" open_state

# The other job would go on with a file that no longer has a name.
open_for_two() {
	local other
	wait_for 30 no_link_down
	new_directory
	job=$(here mosix-run -d -n n2 --checkpoint-every 1h --checkpoint-file saved bash -c 'echo 1 >count; : >ready
		until [ -e go ]; do sleep 0.1; done; echo 2 >count; sleep 1000')
	wait_for 20 here test -e ready
	other=$(here mosix-run -d -n n2 bash -c 'exec 3<>count; : >opened; sleep 1000')
	wait_for 20 here test -e opened
	here mosixctl checkpoint "$job" saved
	here touch go
	wait_for 20 here grep -qx 2 count
	lab kill n2
	wait_for 30 waits_for_user
	lab start n2
	assert_eq "$(here cat count)" 2
	here mosixctl kill -KILL "$job"
	fails here timeout 100 mosixctl wait "$other"
}
waits_for_user() { [[ $(here mosixctl explain "$job" | tr -s '\n ' ' ') == */count\ has\ changed* ]]; }
! campaign || try "... unless another job there has it open too" open_for_two
# The old copy can still reach its files.
try "a job is recovered when only its node's mosixd hangs; the old copy stops first" \
	recovered "signal_daemon STOP" "signal_daemon CONT"
try "a job is recovered when its node's mosixd hangs and its guest is killed" \
	recovered hang_and_lose "signal_daemon CONT"
try "a job is recovered when its node's mosixd and its guest both hang" recovered stop_both continue_both

is_frozen() { lab sh n2 find /sys/fs/cgroup -path "*/$job.*" -name cgroup.events -exec cat {} + | grep 'frozen 1'; }
other_keeper() { lab sh n2 pgrep -x mosix-keeper | grep -vx "$1"; }
hung_guest() {
	local keeper
	wait_for 30 no_link_down
	ledger_start 1 -n 2 --recover --checkpoint-every 1h
	wait_for 20 lab sh n2 pgrep -x mosix-keeper
	keeper=$(lab sh n2 pgrep -x mosix-keeper)
	lab sh n2 kill -KILL "$keeper"
	wait_for 20 other_keeper "$keeper"
	wait_for 20 lab sh n2 sh -c 'grep "it_interval: (1," /proc/$(pgrep -x mosix-keeper)/fdinfo/*'
	signal_process n2 STOP mosix-guest
	wait_for 30 is_frozen
	signal_process n2 CONT mosix-guest
	ledger_ends_well 0
}
try "a killed keeper is replaced; a job that its keeper froze resumes when its guest does" hung_guest

silent_home() {
	wait_for 30 no_link_down
	ledger_start 1 -n 2 "${series[@]}"
	job_move "$name" n3
	job_goes_on "$name"
	signal_process n1 STOP mosixd
	wait_for 30 log_has n3 "Job $job is frozen until its home answers"
	signal_process n1 CONT mosixd
	ledger_ends_well 0
}
try "a job that has lost its lease resumes when its home answers again" silent_home

# The recovery of the second job shows that home has given the node up.
before_first_checkpoint() {
	local early
	wait_for 30 no_link_down
	new_directory
	early=$(here mosix-run -d -n 2 -o /dev/null --checkpoint-every 1h sh -c 'trap "exit 7" USR1; while sleep 0.1; do :; done')
	ledger_start 1 -n 2 "${series[@]}"
	next_checkpoint
	signal_daemon STOP
	wait_for 60 is_recovered
	signal_daemon CONT
	ledger_ends_well 1
	wait_for 30 no_link_down
	here mosixctl kill -USR1 "$early"
	assert_status 7 here mosixctl wait "$early"
}
try "a job that has no checkpoint yet waits for its node" before_first_checkpoint

limits_of_recovery() {
	wait_for 30 no_link_down
	ledger_start 1 -n 2 "${series[@]}"
	next_checkpoint
	kill_job
	fails is_recovered
	job=$(here mosix-run -d -n 3 --restore saved --recover --checkpoint-every 1h)
	lose_guests n3
	wait_for 20 is_recovered
	ledger_ends_well 2
	ledger_start 1 -n 2 --recover --checkpoint-every 1h
	lose_guests n2
	assert_status 125 here mosixctl wait "$job"
	assert_match "$(here mosixctl wait "$job" 2>&1)" "Its recovery failed: Cannot open mosix-$job.ckpt"
}
try "a killed job is not recovered; without a new checkpoint a job returns to the restored one, or is lost" \
	limits_of_recovery

kill_with_full_queue() {
	wait_for 30 no_link_down
	ledger_start 1 -n 2 "${series[@]}"
	next_checkpoint
	# A stopped guest takes no signals, so they fill the job's queue at home.
	signal_process n2 STOP mosix-guest
	# shellcheck disable=SC2016
	here sh -ec 'for i in $(seq 64); do mosixctl kill -WINCH "$0"; done' "$job"
	assert_match "$(here mosixctl kill -TERM "$job" 2>&1 || true)" "signals are already pending"
	here mosixctl kill -KILL "$job"
	lose_guests n2
	fails here mosixctl wait "$job"
	fails is_recovered
}
try "home never refuses SIGKILL, which would leave a job running without its recovery" kill_with_full_queue

as_bob() { lab sh -u bob n1 env -C "$shared" "$@"; }
own_members() { lab sh n1 find "$shared" -user alice -type f -regex '.*/saved\.[0-9]*' -printf '%f\n' | cut -d . -f 2 | sort -n; }
has_member_after() { [ "$(own_members | tail -n 1)" -gt "$1" ]; }
has_few_members() { [ "$(own_members | wc -l)" -le 2 ]; } # the newest, and its base
two_more_members() {
	for _ in 1 2; do wait_for 30 has_member_after "$(own_members | tail -n 1 | grep . || echo 0)"; done
}

shared_directory() {
	shared=$(lab sh n1 mktemp -d /srv/shared.XXXXXX)
	on_exit "lab sh n1 rm -rf $shared"
	lab sh n1 chmod 1777 "$shared"
	as_bob touch saved.{1,3,4,5,7} saved.9223372036854775806 saved
	as_bob mkdir saved.2
	wait_for 30 no_link_down
	ledger_start 1 -n 2 --recover --checkpoint-every 1 --keep 1 --checkpoint-file "$shared/saved"
	two_more_members
	lose_guests n2
	wait_for 60 is_recovered
	two_more_members
	wait_for 10 has_few_members
	assert_match "$(here mosixctl explain "$job")" "Another user has taken the name saved"
	as_bob rm saved
	wait_for 30 here test -s "$shared/saved"
	ledger_ends_well 1
	assert_eq "$(as_bob find . -mindepth 1 -user bob -empty | wc -l)" 7 "files of bob"
}
try "another user's files in a shared directory stop neither checkpoints nor recovery" shared_directory

# Only the copy on n2 gets SIGUSR1, and its changes then wait for the link.
recover_from_late_changes() {
	wait_for 30 no_link_down
	new_directory
	here sh -c 'echo first | tee log result >/dev/null; echo draft >draft; : >tagged; cat >job.py' <<-'PY'
		import os, signal, threading
		signals = [signal.SIGUSR1, signal.SIGUSR2]
		signal.pthread_sigmask(signal.SIG_BLOCK, signals)
		log, result = os.open("log", os.O_WRONLY | os.O_APPEND), os.open("result", os.O_WRONLY)
		changes = [(os.write, log, b"late\n"), (os.ftruncate, result, 0), (os.unlink, "draft"),
		           (os.setxattr, os.open("tagged", os.O_RDONLY), "user.late", b"1")]
		open("ready", "w").close()
		while signal.sigwait(signals) == signal.SIGUSR1:
		    for call, *words in changes:
		        threading.Thread(target=call, args=words).start()
		os.write(log, b"last\n")
	PY
	job=$(here mosix-run -d -n n2 --recover --checkpoint-every 1h --checkpoint-file saved python3 job.py)
	wait_for 10 here test -e ready
	here mosixctl checkpoint "$job" saved
	test_number recovery/node 1 n1
	trap 'test_number recovery/node 0 n1' EXIT
	lab net n2 cut
	lab sh n2 pkill -USR1 -u alice -f job.py
	wait_for 60 is_recovered
	wait_for 30 here mosixctl checkpoint "$job" saved
}

late_changes() {
	recover_from_late_changes
	lab net n2 heal
	wait_for 30 has_no_guest n2
	wait_for 30 no_link_down
	assert_eq "$(here mosix-run -n n2 cat log result draft | xargs)" "first first draft"
	assert_eq "$(here python3 -c 'import os; print(os.listxattr("tagged"))')" "[]"
	wait_for 30 here mosixctl migrate "$job" n2
	here mosixctl kill -USR2 "$job"
	here mosixctl wait "$job"
	assert_eq "$(here cat log result draft | xargs)" "first last first draft"
}
try "the copy on a node that was cut off changes no file when that node returns" late_changes

# Home kills the job long before it would give the node up.
killed_while_cut() { # [CONDITION]: what to wait for before the link returns
	local deputy losses
	wait_for 30 no_link_down
	new_directory
	set_grace 30
	trap 'set_grace 1' EXIT
	here sh -c 'echo first >result; echo $$ >deputy; exec mosix-run -n n2 python3 -c "$0"' 'import os, signal
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
result = os.open("result", os.O_WRONLY); open("ready", "w").close()
signal.sigwait([signal.SIGUSR1]); os.ftruncate(result, 0)' &
	wait_for 10 here test -e ready
	deputy=$(here cat deputy)
	losses=$(log_count n1 'Link to n2.*silent')
	lab net n2 cut
	lab sh n2 pkill -USR1 -u alice -x python3
	lab sh n1 kill -KILL "$deputy"
	wait_for 30 log_has n1 'Link to n2.*silent' "$losses"
	wait_for 30 "${1:-true}"
	lab net n2 heal
	wait_for 30 has_no_guest n2
	wait_for 30 no_link_down
	assert_eq "$(here mosix-run -n n2 cat result)" first
}
try "nor does a copy whose mosix-run was killed meanwhile" killed_while_cut

# The copy on n2 appends until it is cut off. mosix-mfs has then answered writes that n3 does not have.
late_at_third_node() {
	local file=/tmp/third-node.log losses failed='Node 3 failed a write'
	wait_for 30 no_link_down
	new_directory
	lab sh n1 systemctl start mfs.mount
	set_grace 1 n2
	test_number mfs/burst-ms 1000 n2
	test_number recovery/node 1 n1
	trap 'test_number recovery/node 0 n1; test_number mfs/burst-ms 5 n2; set_grace 120 n2; lab net n2 heal
		lab sh n1 umount -l /mfs' EXIT
	lab sh -u alice n3 truncate -s 0 $file
	job=$(here mosix-run -d -n n2 --recover --checkpoint-every 1h --checkpoint-file saved python3 -c 'import os, signal, sys, time
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
open("ready", "w").close(); signal.sigwait([signal.SIGUSR1])
log = os.open(sys.argv[1], os.O_WRONLY | os.O_APPEND)
while os.write(log, b"old\n"): time.sleep(0.1)' /mfs/n3$file)
	wait_for 10 here test -e ready
	here mosixctl checkpoint "$job" saved
	losses=$(log_count n2 "$failed")
	lab sh n2 pkill -USR1 -u alice -x python3
	wait_for 10 lab sh n3 sh -c "find $file -size +20c | grep ." # an open would end the early answers
	lab net n2 cut
	wait_for 60 is_recovered
	wait_for 30 log_has n2 "$failed" "$losses"
	lab sh -u alice n3 sh -c "echo new >>$file"
	lab net n2 heal
	wait_for 30 has_no_guest n2
	wait_for 30 no_link_down
	kill_job
	assert_eq "$(here mosix-run -n n2 sh -c "echo last >>/mfs/n3$file; tail -n 2 /mfs/n3$file" | xargs)" "new last"
	wait_for 10 log_has n1 "Job $job: .*could not store"
	assert_eq "$(here mosixctl explain "$job" | grep -c 'could not store')" 0 "notices about the old copy"
}
try "nor does a copy change the files of a third node" late_at_third_node

# A reboot empties /run.
lost_copies_return() {
	wait_for 10 lab sh n1 diff -r --no-dereference /run/mosix/lost-copies /var/lib/mosix/lost-copies
	lab sh n1 sh -ec 'systemctl stop mosixd; rm -r /run/mosix/lost-copies; systemctl start mosixd'
	assert_match "$(lab sh n1 ls /run/mosix/lost-copies/2)" '^[0-9]'
	wait_for 30 no_link_down
}
try "home keeps the records of such copies on its disk" lost_copies_return

campaign || exit 0

# When a node fails that has been up for long, home forgets its old lost copies.
has_forgotten() { fails lab sh n1 test -L /var/lib/mosix/lost-copies/2/0; }
killed_on_settled_node() {
	test_number dead-nodes/settled-ms 15000 n1
	lab sh n1 sh -c 'ln -s lost /run/mosix/lost-copies/2/0; ln -s lost /var/lib/mosix/lost-copies/2/0'
	nap 16 # no command shows that the node counts as settled
	killed_while_cut has_forgotten
}
try "nor does such a copy on a node that had been up for long" killed_on_settled_node
test_number dead-nodes/settled-ms 600000 n1

power_cut_at_home() { lab kill n1 && lab start n1; }
dies_while_moving() {
	test_number ckpt/received pause n3
	fails here mosixctl migrate "$job" n3 &
	wait_for 20 lab sh n3 test -e /run/mosix-fail/ckpt.received.reached
	lab kill n2
	wait $!
	lab sh n3 rm -r /run/mosix-fail
}
try "a job is recovered when its node is cut off" recovered "lab net n2 cut" "lab net n2 heal"
try "a job is recovered when its node dies during a move" recovered dies_while_moving "lab start n2"

# The restore sends home a list of the files that the job has closed, which the crash drops.
server_crashes() {
	wait_for 30 no_link_down
	new_directory
	job=$(here mosix-run -d -n n2 --recover --checkpoint-every 1h --checkpoint-file saved \
		sh -c 'until [ -e go ]; do echo line >>log; sleep 0.1; done')
	wait_for 10 here test -e log
	here mosixctl checkpoint "$job" saved
	here mosixctl checkpoint "$job" saved
	test_number recovery/node 3 n1
	trap 'test_number recovery/node 0 n1' EXIT
	test_number witness/restore pause n1
	lose_guests n2
	wait_for 30 lab sh n1 test -e /run/mosix-fail/witness.restore.reached
	lab sh n1 sh -c 'kill -KILL $(pgrep -x mosix-mfsd); rm /run/mosix-fail/witness.restore*'
	wait_for 30 log_has n1 "Job $job goes back to its last checkpoint: home has lost the list"
	overwrite_unseen "$job"
	here touch go
	here mosixctl wait "$job"
}
try "a job is recovered although home's file server crashes meanwhile" server_crashes
cut_between_checkpoints() {
	here mosixctl update --checkpoint-every 1h "$job"
	here mosixctl checkpoint "$job" saved
	wait_for 30 has_write_log "$job_base/work/$name"
	power_cut_at_home
	wait_for 60 is_recovered
	wait_for 60 here mosixctl update --checkpoint-every 1 "$job"
}
try "a job that ran at home is recovered after a power cut there" recovered cut_between_checkpoints true n1

# The job may run only on n2, so its recovery waits, and home finds the old copy first.
found_again() {
	wait_for 30 no_link_down
	new_directory
	job=$(here mosix-run -d --on n2 --recover --checkpoint-every 1h --checkpoint-file saved python3 -c 'import os, signal
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
result = os.open("result", os.O_WRONLY | os.O_CREAT | os.O_SYNC); open("ready", "w").close()
signal.sigwait([signal.SIGUSR1]); os.write(result, b"done")')
	wait_for 10 here test -e ready
	here mosixctl checkpoint "$job" saved
	lab sh n1 sync
	lab kill n1
	lab net n2 cut
	lab sh n2 pkill -USR1 -u alice -x python3
	lab start n1
	wait_for 60 log_has n1 "Job $job goes back to its last checkpoint"
	lab net n2 heal
	assert_status 125 here mosixctl wait "$job"
	assert_eq "$(here cat result)" "done"
}
try "a copy that a rebooted home finds late can still write" found_again

given_up_while_waiting() { # COMMAND...: what happens before the link returns
	wait_for 30 no_link_down
	new_directory
	job=$(here mosix-run -d --on n2 --recover --checkpoint-every 1h --checkpoint-file saved python3 -c 'import os, signal
signals = [signal.SIGUSR1, signal.SIGUSR2]
signal.pthread_sigmask(signal.SIG_BLOCK, signals); open("draft", "w").close()
while signal.sigwait(signals) == signal.SIGUSR1: os.unlink("draft")')
	wait_for 10 here test -e draft
	here mosixctl checkpoint "$job" saved
	lab net n2 cut
	lab sh n2 pkill -USR1 -u alice -x python3
	wait_for 60 log_has n1 "Job $job goes back to its last checkpoint"
	# Until its disk has this mark, a rebooted home takes the old copy back, as in found_again.
	wait_for 10 lab sh n1 test -L "/var/lib/mosix/lost-copies/2/${job#*.}"
	lab sh n1 sync
	"$@"
	lab net n2 heal
	[ "$1" != power_cut_at_home ] || overwrite_unseen "$job"
	wait_for 60 is_recovered
	here mosixctl kill -USR2 "$job"
	here mosixctl wait "$job"
	here test -e draft
}
try "a copy that is given up changes no file while its recovery waits" given_up_while_waiting true
try "... and a new mosixd does not take it back" given_up_while_waiting lab sh n1 systemctl restart mosixd
try "... nor does a rebooted home" given_up_while_waiting power_cut_at_home

# The process is in exit(0), which waits for its mapped page. Home refuses that page.
ends_while_given_up() {
	wait_for 30 no_link_down
	new_directory
	job=$(here mosix-run -d --on n2 --recover --checkpoint-every 1h --checkpoint-file saved python3 -c 'import mmap, os, signal
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
file = os.open("result", os.O_RDWR | os.O_CREAT); os.write(file, b"none"); os.fsync(file)
result = mmap.mmap(file, 4); open("ready", "w").close()
while not signal.sigtimedwait([signal.SIGUSR1], 0.01): result[:] = b"half"
result[:] = b"done"; os._exit(0)')
	wait_for 10 here test -e ready
	here mosixctl checkpoint "$job" saved
	lab net n2 cut
	lab sh n2 pkill -USR1 -u alice -x python3
	wait_for 60 log_has n1 "Job $job goes back to its last checkpoint"
	# A new mosixd waits for a whole lease, so the exit comes first.
	set_grace 15
	trap 'set_grace 1' EXIT
	lab sh n1 systemctl restart mosixd
	lab net n2 heal
	wait_for 10 is_recovered
	here mosixctl kill -USR1 "$job"
	here mosixctl wait "$job"
	assert_eq "$(here cat result)" "done"
}
try "the exit of a copy that is given up does not end its job" ends_while_given_up

late_changes_after_reboot() {
	recover_from_late_changes
	here mosixctl kill -USR2 "$job"
	here mosixctl wait "$job"
	lab sh n1 sync
	power_cut_at_home
	lab net n2 heal
	wait_for 30 has_no_guest n2
	wait_for 30 no_link_down
	assert_eq "$(here mosix-run -n n2 cat log result draft | xargs)" "first last first draft"
}
try "one that home has given up changes no file, even after a reboot of home" late_changes_after_reboot

signal_before_checkpoint() {
	wait_for 30 no_link_down
	new_directory
	# shellcheck disable=SC2016
	job=$(here mosix-run -d -n n1 --recover --checkpoint-every 1h --checkpoint-file saved bash -c '
		trap "n=\$((n + 1)); : >got" RTMIN; : >ready; until [ -e go ]; do sleep 0.05; done; exit $n')
	wait_for 10 here test -e ready
	here mosixctl kill -RTMIN "$job"
	wait_for 10 here test -e got
	here mosixctl checkpoint "$job" saved
	power_cut_and_consent
	wait_for 60 is_recovered
	job_move bash n2 # a repeated signal has come by then
	here touch go
	assert_status 1 here mosixctl wait "$job"
}
try "... and does not get a signal again that it had before its checkpoint" signal_before_checkpoint

waits_for_disk() { assert_match "$(here mosixctl explain "$job" 2>&1)" 'Its recovery waits until n1 can write to'; }
takes_records() { lab sh n1 umount -l /var/lib/mosix/jobs; }
lose_without_records() {
	on_exit 'takes_records 2>/dev/null'
	lab sh n1 mount -o bind,ro /var/lib/mosix/jobs /var/lib/mosix/jobs
	lose_guests n2
	wait_for 30 waits_for_disk
	fails is_recovered
}
disk_fails_for_a_while() { lose_without_records && takes_records; }
try "a recovery waits until home's disk takes its record" recovered disk_fails_for_a_while true

chosen_node_goes() {
	trap 'set_grace 1; test_number recovery/node 0 n1; lab sh n3 systemctl start mosixd' EXIT
	set_grace 120 # home must not give n3 up
	test_number recovery/node 3 n1
	lose_without_records
	lab sh n3 systemctl stop mosixd
	takes_records
}
n3_had_no_try() { fails log_has n1 "Job $job is restored on n3"; }
try "a node that goes down during that wait costs the job no try" recovered chosen_node_goes n3_had_no_try

kill_while_disk_fails() {
	ledger_start 1 -n 2 "${series[@]}"
	next_checkpoint
	lose_without_records
	here mosixctl kill -KILL "$job"
	assert_match "$(here mosixctl wait "$job" 2>&1 || true)" "It was killed"
	takes_records
	fails is_recovered
}
try "SIGKILL ends a recovery that waits for the disk" kill_while_disk_fails

unmount_and_lose() { lab sh n1 sh -c 'umount -l /srv/stick && rmdir /srv/stick' && lose_guests n2; }
gone_mount() {
	lab sh n1 mount -m -t tmpfs stick /srv/stick
	recovered unmount_and_lose true
}
try "a job is recovered although a mount that it does not use has gone" gone_mount

has_begun() { [ "$(lab sh n1 sh -c "ls /run/lock/$name.* | wc -l")" = "$1" ]; } # TIMES
three_tries() {
	local run
	lab sh n1 mount -m -t tmpfs stick /srv/stick
	wait_for 30 no_link_down
	new_directory
	job=$(here mosix-run -d --on n2 --recover --checkpoint-every 1h --checkpoint-file saved \
		sh -c "until [ -e /run/lock/$name ]; do sleep 0.2; done; mktemp /run/lock/$name.XXXXXX; exec sleep 1000")
	on_exit "lab sh n1 sh -c 'rm -f /run/lock/$name*'"
	wait_for 30 here mosixctl checkpoint "$job" saved
	lab sh n1 sh -c "umount -l /srv/stick && rmdir /srv/stick && : >/run/lock/$name"
	for run in 1 2 3 4; do
		wait_for 60 has_begun $run
		lose_guests n2
	done
	assert_match "$(here mosixctl wait "$job" 2>&1)" "Three tries"
}
try "the try with that mount is none of the job's three" three_tries
