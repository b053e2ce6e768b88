#!/bin/bash
# Checks saving and restoring jobs: mosixctl checkpoint, mosix-run --restore and --checkpoint-every.
# everyday: jobs are saved and restored; bad files and other users are refused; a failed checkpoint harms no job
# campaign: more rounds for a job whose memory changes in every way
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
. "${0%/*}/ledger.sh"
lab_need 3
unbalanced
needs_fail_points
on_exit 'each_node_up rm -rf /run/mosix-fail'
try_or_end "the programs are built" payload_install

save() { wait_for 20 here mosixctl checkpoint "$job" saved; }
restore() { job=$(here mosix-run -d --restore "$@"); }
refused() { # PATTERN COMMAND...
	(fails "${@:2}") >"$test_tmp/said" 2>&1
	assert_match "$(<"$test_tmp/said")" "$1"
}
files_are() { assert_eq "$(here ls -A -I 'saved.files-*' | xargs)" "$1" files; }

# ---------------------------------------------------------------- saved and restored

restored() { # FROM TO
	ledger_start 24 -n "$1"
	save
	assert_eq "$(here stat -c '%U %a' saved)" "alice 600"
	ledger_ends_well 0
	restore saved -n "$2"
	assert_match "$(job_field "$name" command)" 'ledger.py 24'
	job_move "$name" n3
	ledger_ends_well 0
	files_are ".out.later-1 out saved"
}
try "a job continues after a checkpoint at home, and can be restored on another node" restored n1 n2
try "a job saved on another node can be restored at home" restored n2 n1

just_moved() {
	ledger_start 1 -n n2
	trap 'lab sh n2 rm -f /run/mosix-fail/daemon.source.decision-told{,.reached}' EXIT
	lab sh n2 sh -c 'mkdir -p /run/mosix-fail && echo pause >/run/mosix-fail/daemon.source.decision-told'
	wait_for 20 here mosixctl migrate "$job" n3
	here mosixctl checkpoint "$job" saved
	lab sh n2 rm /run/mosix-fail/daemon.source.decision-told
	ledger_ends_well 0
	wait_for 30 no_link_down
}
try "a job can be saved after a move while its former node still clears up" just_moved

# payload/storm verifies each of its pages.
changing_memory() {
	local i rounds=1
	! campaign || rounds=10
	new_directory
	job=$(here mosix-run -d -J "$name" -o out --checkpoint-every 1 --checkpoint-file saved ../../payload/storm 2 1000)
	for ((i = 0; i < rounds; i++)); do
		next_checkpoint
		kill_job
		restore saved -n $((i % 3 + 1)) --checkpoint-every 1 --checkpoint-file saved
	done
	wait_for 20 job_worked "$name" "n$(((i - 1) % 3 + 1))" 500
	here mosixctl kill -USR1 "$job"
	here mosixctl wait "$job"
	assert_eq "$(here cat out)" $'begun\nbad 0'
}
try "memory that changes in every way is restored correctly" changing_memory

shared_memory() {
	new_directory
	job=$(here mosix-run -d -J "$name" -o out --checkpoint-every 1 --checkpoint-file saved ../../payload/mappings.py shm 24)
	wait_for 30 job_more_lines "$name" 0
	next_checkpoint
	here mosixctl kill -USR1 "$job"
	wait_for 10 job_more_lines "$name" 1
	next_checkpoint
	kill_job
	assert_between "$(here stat -L -c %s saved)" 1 $((12 << 20)) "bytes of a later checkpoint"
	restore saved -n n2
	here mosixctl kill -TERM "$job"
	here mosixctl wait "$job"
}
try "a series holds only the changes of shared memory, too" shared_memory

json_and_options() {
	ledger_start 4
	wait_for 20 here sh -c 'mosixctl checkpoint --json "$0" saved >said' "$job"
	here python3 -c '
import json, os
said = json.load(open("said"))
assert os.path.samefile(said["file"], "saved") and said["bytes"] == os.path.getsize("saved"), said
assert 0 < said["downtime_usec"] <= said["total_usec"], said'
	ledger_ends_well 0
	refused 'need --checkpoint-every' here mosix-run --keep 2 true
	refused '--keep needs a number' here mosix-run --checkpoint-every 1m --keep 0 true
	refused '--restore takes no program' here mosix-run --restore saved true
}
try "--json describes a checkpoint, and conflicting options are refused" json_and_options

locked() { # FROM TO
	new_directory
	job=$(here mosix-run -d -n "$1" flock lock sh -c 'touch ready; exec sleep 1000')
	wait_for 20 here test -e ready
	save
	fails here flock -n -s lock true
	kill_job
	wait_for 20 here flock -n lock true
	restore saved -n "$2"
	fails here flock -n -s lock true
	kill_job
}
try "a job keeps its exclusive lock, and has it again after a restore" locked n1 n2
try "a job saved on another node has its exclusive lock after a restore" locked n2 n1

threads_and_children() {
	new_directory
	job_start "$name" -n 2 -- "../../payload/allsorts 1000000"
	job=$(job_id "$name")
	job_goes_on "$name"
	save
	wait_for 20 job_more_lines "$name" $(($(job_lines "$name") + 30))
	here mosixctl kill "$job"
	wait_for 20 job_ended "$name"
	refused 'restore it without --detach' restore saved
	here sh -c 'mosix-run --restore saved | head -n 20 >again'
	assert_eq "$(here sh -c 'tail -n +2 out | grep -Fxf again')" "$(here cat again)"
	assert_eq "$(here grep -c . again)" 20
}
try "threads, children, timers and pipes continue where they were saved" threads_and_children

piped_input() {
	new_directory
	here sh -c "seq 300000 | mosix-run --pipe-output -J $name sh -c 'read a; touch ready; until [ -e stop ]; do sleep 0.1; done; cksum' >out" &
	wait_for 20 here test -e ready
	job=$(job_id "$name")
	save
	here touch stop
	wait $!
	assert_eq "$(seq 300000 | here mosix-run -n 2 --restore saved)" "$(seq 2 300000 | cksum)"
	here rm stop
	refused 'give it the same input again' here mosix-run --restore saved </dev/null
}
try "a restored job skips the input that it has read, and fails without it" piped_input

on_terminal() { here script -qec "$1" /dev/null; }
terminal_job() {
	new_directory
	{
		echo first
		wait_for 60 here test -e stop >&2
		echo second
	} | on_terminal "mosix-run -J $name sh -c 'read a; touch ready; read b; test -t 0 && echo \$a+\$b'" >"$test_tmp/shown" &
	wait_for 20 here test -e ready
	job=$(job_id "$name")
	save
	here touch stop
	wait $!
	assert_match "$(<"$test_tmp/shown")" 'first\+second'
	assert_match "$(echo third | on_terminal 'mosix-run -n 2 --restore saved')" 'first\+third'
	refused 'restore it on one' here mosix-run --restore saved
}
try "a job saved on a terminal continues on another terminal" terminal_job

series() {
	local last base
	ledger_start 24 -n 2 --checkpoint-every 1h --checkpoint-file saved --keep 2
	refused "Job $job writes its checkpoints to" here mosix-run --checkpoint-every 1h --checkpoint-file saved true
	here sh -c 'echo mine >saved.1'
	save
	save
	job_move "$name" n3
	save
	save
	files_are "out saved saved.1 saved.2 saved.4 saved.5"
	read -r base last < <(here stat -Lc %s saved.2 saved | xargs)
	echo "# $base bytes, then $last"
	assert_between "$last" 1 $((base / 8)) "bytes of a later checkpoint"
	ledger_ends_well 0
	restore saved.4
	ledger_ends_well 1
	here rm saved.2
	refused 'saved.5 holds only the changes since saved.2: Cannot open' restore saved
}
try "a series holds only changes, also after a move, and keeps what --keep needs" series

# Simulates a crash: saved.2 is complete, but the link still points to saved.1.
stale_link() {
	ledger_start 24 --checkpoint-every 1h --checkpoint-file saved --keep 2
	save
	here rm saved
	save
	here ln -sf saved.1 saved
	save
	ledger_ends_well 0
	restore saved
	ledger_ends_well 1
}
try "a series keeps the base of each checkpoint that it keeps" stale_link

# ---------------------------------------------------------------- refusals

# changed OFFSET: copies "saved" to "bad" and changes the byte at OFFSET
changed() { here perl -0777 -pe "substr(\$_, $1, 1) ^= chr 2" saved | here sh -c 'cat >bad'; }

bad_files() {
	ledger_start 1
	save
	kill_job
	refused 'out is not a checkpoint' restore out
	changed 9
	refused 'has format 514, and this MOSIX reads formats 1 and 2' restore bad
	changed 20
	refused 'is damaged, or has another user' restore bad
	changed 500000
	refused 'bad is cut off or damaged' restore bad
	here sh -c 'head -c -1 saved >bad'
	refused 'bad is cut off or damaged' restore bad
	here install -m 644 saved /tmp/saved
	refused 'only user 1001 can restore it, on node 1' lab sh -u bob n1 mosix-run --restore /tmp/saved
	here cat saved | lab push n2 - /tmp/saved
	refused 'only user 1001 can restore it, on node 1' lab sh -u alice n2 mosix-run --restore /tmp/saved
	each_node_up rm -f /tmp/saved
}
try "a checkpoint that is changed, truncated, of a newer format or of another user is refused" bad_files

lost_rights() { # NODE
	local file
	new_directory
	file=$job_base/work/$name/roots
	lab sh n1 install -m 666 /dev/null "$file"
	job=$(here mosix-run -d sh -c 'exec 3>>roots; touch ready; until [ -e stop ]; do sleep 0.1; done; echo line >&3')
	wait_for 20 here test -e ready
	save
	kill_job
	here touch stop
	lab sh n1 chmod 644 "$file"
	refused "$file open, which its user may no longer open" restore saved -n "$1"
	lab sh n1 chmod 666 "$file"
	here mosix-run --restore saved -n "$1"
	assert_eq "$(here cat roots)" line
	here sh -c 'mv roots old && touch roots'
	refused "$file was replaced by another file after the checkpoint" restore saved -n "$1"
}
try "a restore opens no file that the user may no longer open" lost_rights n1
try "a restore on another node opens no such file either" lost_rights n2

lost_group() {
	new_directory
	job=$(lab sh n1 env -C / setpriv --reuid 1001 --regid 1001 --groups 4242 mosix-run -d sleep 1000)
	save
	kill_job
	refused 'is in group 4242, and you are not' restore saved
}
try "a restore is refused if the user has left one of the job's groups" lost_group

goes_on_saving() {
	local latest
	new_directory
	job=$(here mosix-run -d --checkpoint-every 1 --checkpoint-file saved --keep 9 sleep 1000)
	wait_for 30 here test -e saved.2
	kill_job
	latest=$(here readlink saved)
	restore saved.1
	wait_for 30 here test -e "mosix-$job.ckpt"
	kill_job
	assert_eq "$(here readlink saved)" "$latest"
	refused 'has not seen all' restore saved
	restore saved --overwrite
	wait_for 30 here test -e "saved.$((${latest#*.} + 2))" -a -e saved.1
	kill_job
}
try "a restored job goes on saving, in its series only if it comes from the latest checkpoint" goes_on_saving

overwritten_program() {
	new_directory
	here cp /usr/bin/sleep program
	job=$(here mosix-run -d --keep-files 0 ./program 1000)
	save
	kill_job
	here cp /usr/bin/yes program
	refused 'program has changed' restore saved
	refused 'program has bad (size|build-ID)' restore saved --overwrite
}
try "a job whose program was overwritten is not restored without a copy of that" overwritten_program

explains_failure() {
	new_directory
	job=$(here mosix-run -d --checkpoint-every 1 sh -c 'mkdir d; cd d; rmdir ../d; touch "$OLDPWD/ready"; exec sleep 1000')
	wait_for 20 here test -e ready
	wait_for 20 here sh -c "mosixctl explain $job | grep 'mosix-$job.ckpt every 1 s.* deleted directories'"
	kill_job
}
try "explain tells why the checkpoints of a job fail" explains_failure

# ---------------------------------------------------------------- failures

unwritable_files() {
	local small
	ledger_start 4 -n 2
	small=$job_base/work/$name/small
	refused 'There is no job' lab sh -u bob n1 mosixctl checkpoint "$job" saved
	refused 'Cannot write /etc/saved: Permission denied' here mosixctl checkpoint "$job" /etc/saved
	refused 'out exists and is not a checkpoint' here mosixctl checkpoint "$job" out
	lab sh n1 mount --mkdir -t tmpfs -o size=1M tmpfs "$small"
	refused 'Cannot write saved: No space left on device' here mosixctl checkpoint "$job" small/saved
	wait_for 20 fails lab sh n2 pgrep -x mosix-store
	assert_eq "$(here ls small)" ""
	lab sh n1 umount -l "$small"
	ledger_ends_well 0
}
try "the job goes on if its checkpoint cannot be written" unwritable_files

# disturbed POINT PATTERN COMMAND...: runs COMMAND while a second checkpoint waits at the fail point. That checkpoint
# must fail with a message that matches PATTERN.
disturbed() {
	local sum asker
	save
	sum=$(here cksum saved)
	test_number "$1" pause n2
	refused "$2" here env --default-signal=INT mosixctl checkpoint "$job" saved &
	asker=$!
	wait_for 20 lab sh n2 test -e "/run/mosix-fail/${1/\//.}.reached"
	"${@:3}"
	wait "$asker"
	wait_for 20 fails lab sh n2 pgrep -x 'mosix-(store|ckpt)'
	lab sh n2 rm -r /run/mosix-fail
	assert_eq "$(here cksum saved)" "$sum" "checksum of the previous checkpoint"
	job_goes_on "$name"
}

failures() {
	ledger_start 1 -n 2
	disturbed ckpt/copied 'It was cancelled' signal_process n1 INT mosixctl
	disturbed ckpt/frozen-again 'was killed|has ended' signal_process n2 KILL mosix-ckpt
	disturbed ckpt/seized 'was killed' signal_process n2 KILL mosix-store
	disturbed ckpt/frozen-again 'The link to its node broke' signal_process n2 KILL mosixd
	ledger_ends_well 0
	files_are "out saved"
}
try "^C or a killed process leave the job and its last checkpoint as they were" failures
