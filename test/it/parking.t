#!/bin/bash
# Checks that a parked job gives up its memory and later goes on as it was, exactly once (doc/scheduling.md).
# everyday: parked jobs keep their streams and signals, and can be killed; renamed and removed files; refusals; a failed resume
# campaign: killed processes, cut links and power cuts while a job is saved, parked or resumed; small nodes
# time limit: 900 s
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
. "${0%/*}/ledger.sh"
lab_need 3
unbalanced
needs_moves
needs_fail_points
on_exit 'each_node_up rm -rf /run/mosix-fail'
try_or_end "the programs are built" payload_install

park() { wait_for 20 here mosixctl park "$job"; }
is() { [ "$(job_field "$name" state) $(job_field "$name" node)" = "$*" ]; } # STATE NODE
is_parked() { [ "$(job_field "$name" state)" = parked ]; }
resume() { wait_for 20 here mosixctl migrate "$job" "$1"; }
no_images() { assert_eq "$(lab sh n1 ls /var/lib/mosix/parked)" "" images; }
no_copy() { fails lab sh "$1" pgrep -x 'mosix-(guest|init)'; }
has() { here grep -q "$2" "$1"; } # FILE PATTERN
refused() { # PATTERN MOSIXCTL-ARGUMENT...
	(fails here mosixctl "${@:2}") >"$test_tmp/said" 2>&1 && assert_match "$(<"$test_tmp/said")" "$1"
}

# attached SHELL-COMMAND: runs it in the background, with $run for mosix-run, until its job has made the file "ready"
attached() {
	new_directory
	here env --default-signal run="mosix-run -J $name" bash -c "$1"'; echo $? >rc.new; mv rc.new rc' &
	wait_for 10 here test -e ready
	job=$(job_id "$name")
}
ends_with() {
	wait_for 20 job_ended "$name"
	assert_eq "$(here cat rc)" "$1" "exit status"
	wait_for 10 no_images
}
signal_deputy() { here bash -c "kill -$1 $(job_field "$name" pid)"; }

# ---------------------------------------------------------------- the job goes on

detached() {
	local from=n1 to
	ledger_start 24 -n n1 "$@"
	for to in n2 n2 n1; do
		park
		is_parked
		wait_for 10 no_copy $from
		refused 'It is parked' checkpoint "$job" saved
		fails here ls /var/lib/mosix/parked
		resume $to
		is running "${to#n}"
		from=$to
	done
	wait_for 10 no_images
	job_move "$name" n3
	ledger_ends_well 0
}
try "a parked job has no processes, and resumes on another node or the same" detached

continued() {
	ledger_start 1 -n n2
	park
	here mosixctl lock "$job"
	refused 'locked to n2' migrate "$job" n3
	here mosixctl continue "$job"
	wait_for 20 is running 2
	ledger_ends_well 0
}
try "mosixctl continue lets it resume, a locked one on its node" continued

# The reader takes nothing at first, so that all buffers are full.
streams() {
	attached 'set -o pipefail; seq 400000 | $run -n n2 sh -c "echo \$\$ >ready; cat; read -r now _ </proc/self/stat
		[ \$now = \$(cat ready) ] && exit 7" 2>err | { until [ -e go ]; do sleep 0.05; done; cat >out; }'
	park
	resume n1
	park
	here touch go
	resume n3
	ends_with 7
	here sh -c 'seq 400000 | cmp - out'
	assert_eq "$(here cut -d : -f 2 err | xargs)" \
		"job $job is parked job $job has resumed on n1 job $job is parked job $job has resumed on n3"
}
try "an attached job keeps its PID, streams and exit status, and its user is told" streams

files_and_signals() {
	attached '$run -n n2 sh -c "trap \"echo usr1\" USR1; trap \"echo term; echo 3 >&3; exit 3\" TERM
		exec 3>>log; echo 1 >&3; echo begun; : >ready; while :; do sleep 0.05; done" >out 2>err'
	park
	here sh -c 'echo 2 >>log'
	signal_deputy USR1
	resume n3
	wait_for 10 has out usr1
	park
	here mosixctl kill -TERM "$job"
	resume n1
	ends_with 3
	assert_eq "$(here cat out log | xargs)" "begun usr1 term 1 2 3"
}
try "signals with handlers wait for the resume, and open files may grow meanwhile" files_and_signals

# ---------------------------------------------------------------- its files change

# changes FROM TO PREPARATION CHANGE REPORT EXPECTED [FAULT...]: a script in a/b, run by a copy of bash, holds a log, an
# input and a directory. It is parked on FROM. After the shell command CHANGE it resumes on TO, and runs REPORT.
changes() {
	new_directory
	here sh -ec 'mkdir -p a/b/dir; cd a/b; cp /bin/bash shell; seq 3 >input; echo inner >dir/file; eval "$0"
		printf "%s\n" "exec 3<input 4<dir 5>>log; echo before >&5; : >\$top/ready" \
			"until [ -e \$top/stop ]; do sleep 0.05; done" "exec >\$top/report" "$1" >script' "$3" "$5"
	job=$(here sh -c 'export top=$PWD; cd a/b; mosix-run -d -J "$0" -n "$1" -o out ./shell script' "$name" "$1")
	wait_for 10 here test -e ready
	park
	here sh -ec "$4"
	[ $# -lt 7 ] || "${@:7}"
	resume "$2"
	assert_eq "$(here find . /var/tmp -name '.mosix-parked.*' 2>/dev/null)" "" "stand-ins"
	here touch stop
	here mosixctl wait "$job"
	assert_eq "$(here cat report | xargs)" "$6"
	wait_for 10 no_images
	wait_for 10 fails lab sh n1 pgrep -x mosix-holder
}
renamed() { # FROM TO [FAULT...]
	changes "$1" "$2" : 'mv a/b/log a/b/log.1; echo new >a/b/log; mv a/b/input a/x; mv a/b/script a/b/input; mv a c; echo 4 >>c/x' \
		'echo after >&5; cat log.1 log - /dev/fd/4/file <&3; basename "$(dirname "$(pwd -P)")"' 'before after new 1 2 3 4 inner c' "${@:3}"
}
replaced() {
	changes "$1" "$2" : 'cd a/b; sed -i s/cat/false/ script; sed -i s/1/9/ input; ln log ../log; rm log out; cp /bin/false x; mv x shell' \
		'echo after >&5; cat - input ../log <&3' '1 2 3 9 2 3 before after' "${@:3}"
}
removed() {
	changes "$1" "$2" : 'rm -r a' 'echo after >&5; cat /dev/fd/5 - <&3; touch new 2>/dev/null || echo gone' 'before after 1 2 3 gone' "${@:3}"
}
try "a parked job keeps files and directories that are renamed" renamed n2 n1
try "it keeps files that are replaced, and writes to one that has another name" replaced n1 n2
try "it goes on when its whole directory is removed" removed n2 n2

temporary_file() {
	new_directory
	here mkdir -p a/b
	job=$(here mosix-run -d -J "$name" -n n2 python3 -c 'import os, time
f = os.open("a/b", os.O_TMPFILE | os.O_RDWR); os.write(f, b"kept"); os.mkdir("ready")
while not os.path.exists("stop"): time.sleep(0.05)
assert os.pread(f, 9, 0) == b"kept"')
	wait_for 30 here test -e ready
	park
	here mv a c
	resume n1
	here touch stop
	here mosixctl wait "$job"
	assert_eq "$(here find . -mindepth 1 | sort | xargs)" './c ./c/b ./ready ./stop'
}
try "it keeps a file without a name that it has made away from home, when that directory is renamed" temporary_file

# ---------------------------------------------------------------- the job is killed

killed() { # STATUS COMMAND...
	attached '$run -n n2 sh -c ": >ready; exec sleep 1000" 2>err'
	park
	"${@:2}"
	ends_with "$1"
	fails has err lost
}
by_mosixctl() { here mosixctl kill -KILL "$job"; }
try "SIGTERM ends a parked job" killed 143 signal_deputy TERM
try "mosixctl kill ends it" killed 137 by_mosixctl
try "the death of its deputy ends it" killed 137 signal_deputy KILL

handled_below() {
	local solver='$SIG{TERM} = sub { mkdir "saved"; exit }; mkdir "ready"; sleep'
	attached "echo ${solver@Q} >solver"'; $run -n n2 sh -c "perl solver; true" 2>err'
	park
	here mosixctl kill "$job"
	resume n1
	ends_with 143
	here test -e saved
}
try "SIGTERM waits for the resume if a program below the script handles it" handled_below

killed_with_files() {
	attached '$run --own-shm -n n2 sh -c "echo 1 >/dev/shm/result; : >ready; exec sleep 1000" 2>err'
	park
	by_mosixctl
	ends_with 137
	has err 'files in its own /dev/shm are lost'
}
try "its user is told if files in its /dev/shm end with it" killed_with_files

# in_terminal SHELL-COMMAND: runs it as a job in a terminal, whose keys come from type_keys
in_terminal() { attached "mkfifo keys; echo ${1@Q} >job.sh"'; script -qefc "exec $run -n n2 sh job.sh" /dev/null <>keys >out'; }
type_keys() { here sh -c 'printf "$0" >keys' "$1"; }
is_told() { [ "$(here grep -c 'is parked' out)" = "$1" ]; } # TIMES

terminal() {
	in_terminal ': >ready; exec sed -u s/^/got-/'
	park
	type_keys 'one\n'
	resume n3
	wait_for 10 has out got-one
	park
	wait_for 10 is_told 2
	type_keys '\003'
	ends_with 130
}
try "keys wait for the resume, but ^C ends a parked job" terminal

handles_interrupt() {
	in_terminal 'trap : INT; : >ready; read -r line'
	park
	wait_for 10 is_told 1
	type_keys '\003'
	wait_for 10 has out 'interrupt it again'
	is_parked
	type_keys '\003'
	ends_with 137
}
try "if the job handles ^C, a second one kills it" handles_interrupt

# ---------------------------------------------------------------- refusals

stays() { # PATTERN NODE PYTHON-CODE [-L]
	new_directory
	job=$(here mosix-run -d -J "$name" -n "$2" "${@:4}" python3 -c "import fcntl, os, socket, time
$3
os.mkdir('ready'); time.sleep(1000)")
	wait_for 10 here test -e ready
	wait_for 10 refused "$1" park "$job"
	[ -z "${4:-}" ] || wait_for 10 is running "${2#n}" # a small node briefly freezes a locked job that grows
	is running "${2#n}"
	kill_job
}
for node in n2 $(in_campaign n1); do
	try "a job with a file lock on $node is not parked" \
		stays 'holds a lock on .*/file' "$node" 'f = open("file", "w"); fcntl.flock(f, fcntl.LOCK_SH)'
	try "nor one with a file that it could not open again" \
		stays 'may not open again' "$node" 'os.open("file", os.O_WRONLY | os.O_CREAT, 0o444)'
done
try "nor one that listens" stays 'clients would not find it' n1 's = socket.create_server(("127.0.0.1", 0))'
try "nor one that waits for others at a named pipe" \
	stays 'would not find it at its named pipe' n1 'os.mkfifo("pipe"); os.open("pipe", os.O_RDWR)'

full_disk() {
	ledger_start 8 -n n2
	test_number store/reserve-mib 2000000000 n2
	trap 'lab sh n2 rm /run/mosix-fail/store.reserve-mib' EXIT
	wait_for 10 refused 'No space left' park "$job"
	wait_for 10 no_images
	ledger_ends_well 0
}
try "a job runs on if home's disk is full" full_disk

# The job is parked as by release 0.4.0, without a holder.
failed_resume() {
	test_number park/holds-files 0 n1
	trap 'lab sh n1 rm /run/mosix-fail/park.holds-files' EXIT
	attached '$run -n n2 sh -c "exec 3>file; : >ready; until [ -e stop ]; do sleep 0.05; done" 2>err'
	park
	here mv file aside
	refused 'cannot resume on n3' migrate "$job" n3
	is_parked
	wait_for 10 has err 'stays parked: .*file'
	here mv aside file
	here touch stop
	ends_with 0
	assert_match "$(here mosixctl metrics)" 'mosix_resumes_total.result="failed". [1-9]'
}
try "after a failed resume the job stays parked, its user is told, and home tries again" failed_resume

campaign || exit 0

# ---------------------------------------------------------------- faults

on_exit 'for n in n1 n2 n3; do lab start $n; lab net $n heal; done >/dev/null 2>&1'

try "a job with its own network can be parked" detached --net
try "so can one that is saved for a recovery" detached --recover --checkpoint-every 1

# hold_at NODE FAIL-POINT MOSIXCTL-ARGUMENT...: gives the command, and waits until it has come to the fail point
hold_at() {
	test_number "${2//\//.}" pause "$1"
	here mosixctl "${@:3}" &
	wait_for 30 lab sh "$1" test -e "/run/mosix-fail/${2//\//.}.reached"
}
go_on() { lab sh "$1" rm -rf /run/mosix-fail; }
comes_through() {
	wait_for 30 no_link_down
	wait_for 60 here mosixctl migrate "$job" n4
	here mosixctl continue "$job"
	ledger_ends_well 0
	wait_for 10 no_images
	wait_for 30 no_leftovers
}

kill_one() { lab sh "$1" sh -c "systemctl reset-failed mosixd; kill -KILL \$(pgrep -x $2)"; } # NODE NAME
power_cut() {
	lab kill "$1"
	lab start "$1"
	wait_for 30 lab sh "$1" mosixctl balance off
}
cut_link() {
	lab net "$1" cut
	wait_for 60 fails no_link_down
	go_on "$1"
	lab net "$1" heal
}

while_saved() { # NODE FAIL-POINT FAULT...
	ledger_start 8 -n n2
	hold_at "$1" "$2" park "$job"
	"${@:3}"
	go_on "$1"
	comes_through
}
while read -ra row; do
	try "the job survives at ${row[1]} of its parking: ${row[*]:2}" while_saved "${row[@]}"
done <<'END'
n2 store/received kill_one n2 mosix-store
n2 store/received kill_one n2 mosix-guest
n2 store/received kill_one n2 mosixd
n2 store/received kill_one n1 mosixd
n2 store/received cut_link n2
n2 ckpt/confirmed kill_one n2 mosix-ckpt
n1 daemon/park/reported kill_one n1 mosixd
n1 daemon/park/reported power_cut n1
n1 daemon/park/recorded kill_one n1 mosixd
n1 daemon/park/recorded power_cut n1
n1 daemon/park/recorded power_cut n2
END

while_resumed() { # NODE FAIL-POINT FAULT...
	ledger_start 8 -n n2
	park
	hold_at "$1" "$2" migrate "$job" n3
	"${@:3}"
	go_on "$1"
	comes_through
}
while read -ra row; do
	try "the job survives at ${row[1]} of its resume: ${row[*]:2}" while_resumed "${row[@]}"
done <<'END'
n1 daemon/resume/recorded kill_one n1 mosixd
n3 ckpt/restored kill_one n3 mosix-ckpt
n3 ckpt/restored lose_guests n3
n3 ckpt/restored kill_one n3 mosixd
n3 ckpt/restored cut_link n3
n3 ckpt/restored power_cut n3
n3 ckpt/restored power_cut n1
n3 destination/restored kill_one n1 mosixd
n1 daemon/resume/reported kill_one n1 mosixd
END

not_repeated() {
	new_directory
	job=$(here mosix-run -qd -J "$name" --retry 1 sh -c 'echo once >>ran; until [ -e stop ]; do sleep 0.05; done')
	wait_for 30 here test -e ran
	park
	hold_at n1 daemon/resume/recorded migrate "$job" n3
	kill_one n3 mosixd
	go_on n1
	wait_for 30 no_link_down
	resume n2
	here touch stop
	here mosixctl wait "$job"
	assert_eq "$(here cat ran)" once
}
try "a job with --retry succeeds only once, although a link has lost the order to resume it" not_repeated

killed_on_dead_node() {
	ledger_start 1 -n n2
	park
	lab sh n1 sh -c 'printf "[cluster]\ngrace = 1\n" >/etc/mosix/mosixd.conf; systemctl reload mosixd'
	trap 'lab sh n1 sh -c ": >/etc/mosix/mosixd.conf; systemctl reload mosixd"; lab start n3' EXIT
	shorten dead-nodes/margin-ms 0 n1
	hold_at n3 destination/taken migrate "$job" n3
	lab kill n3
	wait_for 30 refused 'There is no job' kill -KILL "$job"
	wait_for 10 no_images
}
try "SIGKILL ends a job that was resuming on a dead node" killed_on_dead_node

try "a parked job keeps renamed files on the way from home" renamed n1 n2
try "and replaced ones on the way home" replaced n2 n1
try "and removed ones at home" removed n1 n1
try "it keeps its files when home's mosixd is killed" removed n2 n3 kill_one n1 mosixd

changed_while_saved() { # FAIL-POINT
	new_directory
	job=$(here mosix-run -d -J "$name" -n n1 sh -c 'exec 3>log; : >ready; until [ -e stop ]; do sleep 0.05; done; echo end >&3')
	wait_for 10 here test -e ready
	hold_at n1 "$1" park "$job"
	here mv log log.1
	go_on n1
	fails wait $!
	wait_for 10 no_images
	here touch stop
	here mosixctl wait "$job"
	has log.1 end
}
try "a job runs on if a file is renamed after criu has saved its name" changed_while_saved ckpt/list-files
try "or just before its holder opens it" changed_while_saved store/hold

has_noted() { lab sh n1 sh -c 'grep -qa "$0" /var/lib/mosix/parked/*-answer' "$1"; }
cut_when_noted() {
	wait_for 10 has_noted /c/x
	lab sh n1 sync
	power_cut n1
	wait_for 30 no_link_down
}
try "it finds renamed files after a power cut at home" renamed n2 n3 cut_when_noted

# A shutdown ends with SIGTERM for all processes.
shut_down() {
	signal_process n1 TERM mosix-holder
	wait_for 10 has_noted .mosix-parked
	lab sh n1 sync
	power_cut n1
	wait_for 30 no_link_down
}
try "and removed ones after a reboot" removed n2 n3 shut_down

# The file system gives the new file the inode number of the old one.
replaced_unheld() {
	new_directory
	here sh -c 'echo old >input'
	job=$(here mosix-run -d -J "$name" -n n2 sh -c 'exec <input; : >ready; exec sleep 1000')
	wait_for 10 here test -e ready
	park
	lab sh n1 systemctl stop mosixd
	signal_process n1 KILL mosix-holder
	wait_for 10 fails lab sh n1 pgrep -x mosix-holder
	here sh -c 'rm input; echo new >input'
	lab sh n1 systemctl start mosixd
	wait_for 30 refused 'input was replaced' migrate "$job" n1
	kill_job
}
try "it does not resume with another file, if that was replaced while nothing held it" replaced_unheld

try "it survives when a large program of its user is overwritten, and when files shrink" \
	changes n1 n2 'truncate -s 40M shell' 'cp /bin/false a/b/shell; : >a/b/log; echo 7 >a/b/input' 'echo after >&5; cat log - <&3' 'after 7'
try "and when that program is renamed first" changes n2 n1 : 'mv a/b/shell old; cp /bin/false old' 'cat <&3' '1 2 3'
try "or may no longer be executed" changes n2 n1 : 'chmod -x a/b/shell' 'cat <&3' '1 2 3'

system_program() {
	new_directory
	lab sh n1 sh -c 'cp /bin/dash /opt/large; truncate -s 40M /opt/large'
	job=$(here mosix-run -d -J "$name" -n n2 /opt/large -c ': >ready; until [ -e stop ]; do sleep 0.05; done')
	wait_for 10 here test -e ready
	park
	lab sh n1 rm /opt/large
	resume n3
	here touch stop
	here mosixctl wait "$job"
	assert_eq "$(lab sh n1 find /var/tmp -name '.mosix-parked.*')" ""
}
try "and when a large program of root is removed" system_program

# The job has no deleted file, which would not survive.
found_again() {
	new_directory
	job=$(here mosix-run -d -J "$name" -n n2 -o out sh -c 'until [ -e stop ]; do echo $((i += 1)); sleep 0.05; done')
	park
	hold_at n1 daemon/resume/reported migrate "$job" n3
	job_goes_on "$name"
	power_cut n1
	comes_through
}
try "after a reboot home finds a job that has resumed unnoticed" found_again

new_daemon() {
	local before
	before=$(log_count n1 'its deputy is back')
	kill_one n1 mosixd
	wait_for 20 log_has n1 'its deputy is back' "$before"
	signal_deputy TERM
}
try "a parked job keeps its deputy when mosixd is killed" killed 143 new_daemon

# Home has not heard that the copy ran.
not_twice() {
	ledger_start 8 -n n2
	park
	hold_at n1 daemon/resume/reported migrate "$job" n3
	job_goes_on "$name"
	power_cut n3
	kill_one n1 mosixd
	go_on n1
	wait_for 60 refused lost wait "$job"
	wait_for 10 no_images
}
try "a job that has run on a node which then dies is lost, and does not run again" not_twice

# The old copy outlives the move, because its worker is held.
move_not_over() {
	ledger_start 1 -n n2
	hold_at n2 ckpt/commit migrate "$job" n3
	wait_for 20 refused 'last move is not over' park "$job"
	go_on n2
	park
	comes_through
}
try "a job is not parked before its last move is over" move_not_over

# The held guest keeps the copy of the aborted move alive.
stale_copy() {
	ledger_start 1 -n n2
	hold_at n3 destination/restored migrate "$job" n3
	kill_one n1 mosixd
	park
	wait_for 10 refused 'earlier copy is still there' migrate "$job" n3
	go_on n3
	resume n3
	comes_through
}
try "a resume does not hang on the copy of an aborted move" stale_copy

taken_unheard() { # FAULT...
	ledger_start 1 -n n2
	park
	test_number destination/taken error n3
	test_number daemon.guest.started error n3
	here mosixctl migrate "$job" n3 &
	wait_for 30 lab sh n1 sh -c 'ls /var/lib/mosix/parked/*.taken'
	wait_for 30 no_copy n3
	"$@"
	go_on n3
	comes_through
}
try "a job survives if a copy takes its image and fails, and the link loses that report" taken_unheard cut_link n3
try "the same if home's mosixd dies instead" taken_unheard kill_one n1 mosixd

# The next daemon finds the image taken and the copy missing, just as above.
lost_unheard() {
	ledger_start 1 -n n2
	park
	test_number daemon.guest.started error n3
	test_number daemon.resume.gone pause n1
	here mosixctl migrate "$job" n3 &
	wait_for 30 lab sh n1 sh -c 'ls /var/lib/mosix/parked/*.taken'
	job_goes_on "$name"
	lose_guests n3
	wait_for 30 lab sh n1 test -e /run/mosix-fail/daemon.resume.gone.reached
	wait_for 30 fails lab sh n3 sh -c 'ls /run/mosix/guests/*'
	kill_one n1 mosixd
	go_on n1
	go_on n3
	wait_for 60 refused lost wait "$job"
	wait_for 10 no_images
}
try "but it does not run again if that copy has run" lost_unheard

# The job has no checkpoint, so only its image could make it run again.
lost_unrecorded() {
	ledger_start 1 -n n2 --recover --checkpoint-every 1h
	park
	test_number daemon.parked.remove error n1
	hold_at n1 daemon/resume/reported migrate "$job" n3
	lab sh n1 mount -o bind,ro /run/mosix/jobs /run/mosix/jobs
	trap 'lab sh n1 sh -c "! mountpoint -q /run/mosix/jobs || umount -l /run/mosix/jobs"' EXIT
	test_number daemon.recovery.restore pause n1
	lab sh n1 rm /run/mosix-fail/daemon.resume.reported
	job_goes_on "$name"
	lose_guests n3
	wait_for 30 lab sh n1 test -e /run/mosix-fail/daemon.recovery.restore.reached
	wait_for 30 fails lab sh n3 sh -c 'ls /run/mosix/guests/*'
	lab sh n1 umount -l /run/mosix/jobs
	kill_one n1 mosixd
	go_on n1
	wait_for 60 log_has n1 "Job $job is restored on"
	wait_for 60 refused 'recovery failed' wait "$job"
	wait_for 70 no_images
}
try "nor does a job with --recover, whose home could record neither its resume nor its loss" lost_unrecorded

# small_disk DIRECTORY: mounts a new file system of 16 MiB there on n1, until the step ends
small_disk() {
	local loop disk=$test_tmp/disk$steps
	truncate -s 16M "$disk"
	mkfs.ext4 -q "$disk"
	loop=$(losetup -f --show "$disk")
	# shellcheck disable=SC2064
	trap "lab sh n1 sh -c '! mountpoint -q $1 || umount -l $1'; losetup -d $loop" EXIT
	lab sh n1 sh -c "mknod /root/disk b 7 ${loop#/dev/loop} && mount /root/disk $1 && rm -r /root/disk $1/lost+found"
}

really_full() { # NODE
	small_disk /var/lib/mosix/parked
	ledger_start 24 -n "$1"
	test_number store/reserve-mib 0 "$1"
	wait_for 10 refused 'No space left' park "$job"
	go_on "$1"
	wait_for 10 no_images
	ledger_ends_well 0
}
for node in n1 n2; do
	try "a job on $node runs on if its image fills a real disk" really_full $node
done

# The power cut takes the full disk away, and uncovers the record of the running job.
unrecorded() { # FAULT...
	local before
	new_directory
	job=$(here mosix-run -d -J "$name" -n n2 -o out sh -c 'until [ -e stop ]; do echo $((i += 1)); sleep 0.05; done')
	small_disk /var/lib/mosix/jobs
	lab sh n1 sh -c 'cd /var/lib/mosix/jobs; cat /dev/zero >full; sync -f .; while echo >"full$((i += 1))"; do :; done'
	before=$(log_count n1 'Cannot write to /var/lib/mosix/jobs')
	here sh -c 'until mosixctl park "$0"; do sleep 0.1; done' "$job" &
	wait_for 20 is_parked
	wait_for 20 log_has n1 'Cannot write to /var/lib/mosix/jobs' "$before"
	"$@"
	wait_for 20 refused 'being parked' migrate "$job" n3
	power_cut n1
	comes_through
}
try "a job survives a reboot of a home that could not record its parking" unrecorded true
next_daemon_fails() {
	kill_one n1 mosixd
	wait_for 20 log_has n1 'Cannot write to /var/lib/mosix/jobs' $((before + 1))
	wait_for 30 no_link_down
}
try "the same if mosixd was killed in between" unrecorded next_daemon_fails

# ---------------------------------------------------------------- ports, tail -F and kill()

publishes() {
	ledger_start 1 -n n2 -p 8080:80
	wait_for 10 refused 'publishes ports' park "$job"
	ledger_ends_well 0
}
try "a job that publishes ports is not parked" publishes

follows_name() {
	new_directory
	here touch log
	job=$(here mosix-run -d -J "$name" -n n1 tail -F log)
	wait_for 10 lab sh n1 sh -c 'grep -q "^inotify wd:2 " /proc/$(pgrep -nf "^tail -F log")/fdinfo/*'
	wait_for 10 refused inotify park "$job"
	kill_job
}
try "nor is tail -F, which would give its file up on another node" follows_name

signal_by_job() { here mosix-run -n n3 sh -c 'kill "-$0" "$(cat pid)"' "$1"; }
signalled_by_job() {
	new_directory
	job=$(here mosix-run -d -J "$name" -n n2 -o out sh -c 'trap "echo usr1" USR1; echo $$ >pid; while :; do sleep 0.05; done')
	wait_for 10 here test -s pid
	park
	signal_by_job 0
	signal_by_job USR1
	resume n2
	wait_for 10 has out usr1
	park
	signal_by_job TERM
	assert_status 143 here mosixctl wait "$job"
	assert_eq "$(here cat out)" usr1
}
try "another job's kill() reaches the main process of a parked job" signalled_by_job

# ---------------------------------------------------------------- small nodes

[ -z "$sanitizers" ] || exit 0
lab_need 2 --mem 512M
unbalanced

# Without -L the large jobs may leave for lack of memory.
fills_its_node() { # NODE
	new_directory
	job=$(here mosix-run -d -J "$name" -n "$1" -L python3 -c "import os, time, zlib
memory = os.urandom(300 << 20); before = zlib.crc32(memory)
os.mkdir('ready')
while not os.path.exists('stop'): time.sleep(0.05)
exit(zlib.crc32(memory) != before)")
	wait_for 30 here test -e ready
	park
	resume "$1"
	here touch stop
	here mosixctl wait "$job"
	assert_eq "$(oom_kills "$1")" 0 "OOM kills"
}
try "a job of 300 MiB is parked and resumed on a home of 512 MiB" fills_its_node n1
try "the same on another node of 512 MiB" fills_its_node n2
try "a job is not parked if its forks make its image too large for 512 MiB" \
	stays 'since a fork' n2 'memory = os.urandom(250 << 20); os.fork() or time.sleep(1000)' -L
try "nor if it is larger than its node can grant" stays 'it would need .* can grant' n2 'memory = os.urandom(385 << 20)' -L

declares_all() {
	new_directory
	job=$(here mosix-run -d -J "$name" -n n2 -m 500M sh -c 'until [ -e stop ]; do sleep 0.05; done')
	park
	here touch stop
	here mosixctl continue "$job"
	wait_for 30 fails is_parked
	here mosixctl wait "$job"
}
try "a job resumes although it has declared more than a node can grant" declares_all

# A file in /dev/shm takes the memory before the recovery begins.
full_home() {
	local kills
	needs_fail_points
	trap 'lab sh n1 rm -rf /dev/shm/full /run/mosix-fail' EXIT
	new_directory
	job=$(here mosix-run -d -J "$name" -n n1 --recover --checkpoint-every 1h --checkpoint-file saved python3 -c "import os, time
memory = os.urandom(150 << 20)
os.mkdir('ready')
while not os.path.exists('stop'): time.sleep(0.05)")
	wait_for 30 here test -e ready
	wait_for 30 here mosixctl checkpoint "$job" saved
	kills=$(oom_kills n1)
	test_number daemon.recovery.restore pause n1
	lose_guests n1
	wait_for 20 fails lab sh n1 pgrep -x python3
	lab sh n1 sh -c 'fallocate -l 400M /dev/shm/full && rm -r /run/mosix-fail'
	wait_for 60 log_has n1 "Job $job is restored on n2"
	here touch stop
	here mosixctl wait "$job"
	assert_match "$(fails here mosix-run --restore saved 2>&1)" 'does not have enough memory'
	assert_eq "$(oom_kills n1)" "$kills" "OOM kills"
}
try "a home that lacks memory refuses a restore, and has its job recovered elsewhere" full_home

seems_larger_than_node() { [ "$(job_field "$name" rss_bytes)" -gt $((512 << 20)) ]; }
maps_one_file() {
	local cpus
	new_directory
	cpus=$(here mosixctl nodes --json | awk '$1 == "\"cpus_usable\":" && !seen++ { print int(($2 + 999) / 1000) }')
	here truncate -s 100M file
	job=$(here mosix-run -q -d -J "$name" --on n1 --cpus "$cpus" python3 -c "import mmap, os, time
file = open('file'); pages = mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ)
os.fork(); os.fork(); os.fork(); pages[::4096]
while not os.path.exists('stop'): time.sleep(0.2)")
	wait_for 30 seems_larger_than_node
	here mosix-run -q -d --on n1 --priority 1 sh -c 'until [ -e stop ]; do sleep 0.1; done'
	wait_for 30 is_parked
	here touch stop
	here timeout 150 mosixctl wait "$job"
}
try "a job whose 8 processes map one file resumes after an urgent job" maps_one_file
