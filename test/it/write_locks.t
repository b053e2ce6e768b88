#!/bin/bash
# Checks that write locks move with a job and are never free in between. Rivals at home and on another node wait and poll
# for the locks all the time.
# wide: each kind of lock in moves that succeed, fail or are refused
# campaign: processes are killed at each step while a POSIX lock leaves home
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
lab_need 3
unbalanced

program=$job_base/write_locks.py
lab push n1 "$test_dir/../payload/write_locks.py" "$program"
on_exit "each_node_up rm -rf /run/mosix-fail"

here() { lab sh -u "$job_user" n1 sh -c "cd work/$job && $1"; }
step() { here "touch $1" && wait_for 20 here "grep -qx $1 out"; }
nobody_got_in() { assert_eq "$(here 'ls | grep ^got || true')" "" "locks that rivals got"; }

declare -A rival_command=([home]='' [away]='mosix-run -n n3 --')
places='home away'
rivals() {
	local place
	here 'rm -f got.* rival.*'
	for place in $places; do
		here "${rival_command[$place]} python3 $program $rival $place $kinds >rival.$place; touch rival.$place.end" \
			>/dev/null 2>&1 </dev/null &
	done
	for place in $places; do
		wait_for 30 here "grep -q ready rival.$place"
	done
}
rivals_get_in() {
	local place
	for place in $places; do
		wait_for 20 here "test -e rival.$place.end"
	done
	assert_eq "$(here 'ls | grep -c ^got')" $(($(wc -w <<<"$places") * $(wc -w <<<"$kinds"))) "locks that rivals got"
}

begin() { # NODE
	job_dir "$job"
	job_start "$job" -n "$1" -- "python3 $program hold $kinds"
	wait_for 30 job_more_lines "$job" 0
	rivals
}
moved() {
	job_move "$job" "$1"
	nobody_got_in
}
refused() { # NODE MESSAGE
	fails lab sh n1 mosixctl migrate "$(job_id "$job")" "$1" >"$test_tmp/out" 2>&1
	assert_match "$(cat "$test_tmp/out")" "$2"
	nobody_got_in
}
has_no_copy() { lab sh "$1" sh -c "! find /sys/fs/cgroup -path '*/jobs/$(job_id "$job").*' | grep ."; }
fault() { lab sh "$1" sh -c "install -m 777 -d /run/mosix-fail && echo $3 >/run/mosix-fail/$2"; }
aborted() { # NODE POINT ACTION [NODE-OF-THE-FAULT]
	needs_fail_points
	fault "${4:-$1}" "$2" "$3"
	refused "$1" 'fail point|was killed'
	lab sh "${4:-$1}" rm -r /run/mosix-fail
	wait_for 20 has_no_copy "$1"
	nobody_got_in
}
restart() { # NODE PROGRAM
	local old
	old=$(lab sh "$1" pgrep -xo "$2")
	lab sh "$1" kill -KILL "$old"
	wait_for 20 lab sh "$1" sh -c "pgrep -x $2 | grep -vx $old"
}
# The old copy's mosix-mfs takes its locks again after a restart, and must then still leave them to the new copy.
client_killed() { # FROM TO
	needs_fail_points
	needs_repeats
	fault "$2" ckpt.restored pause
	lab sh n1 mosixctl migrate "$(job_id "$job")" "$2" &
	wait_for 20 lab sh "$2" test -e /run/mosix-fail/ckpt.restored.reached
	restart "$1" mosix-mfs
	lab sh "$2" rm -r /run/mosix-fail
	wait $!
	wait_for 20 has_no_copy "$1"
	nobody_got_in
}
unlocks() {
	nobody_got_in
	step unlock
	rivals_get_in
}
# A close ends the locks, although the old copy has shared them.
closes() { # NODE
	step relock
	rivals
	moved "$1"
	step close
	rivals_get_in
	here 'touch stop'
	job_wait "$job" 20
}

job=leaves rival=rival kinds='flock ofd'
try_or_end "a job at home holds a flock and an open file description lock" begin n1
try "it keeps them when its move fails" aborted n2 destination.restored error
try "it keeps them when the source's worker is killed" aborted n2 ckpt.confirmed kill n1
try "it takes them away from home" moved n2
try "it takes them on to a third node" moved n3
try "its unlocking lets the rivals in" unlocks
try "so does closing the files after another move" closes n2

job=roams kinds='flock ofd posix'
try_or_end "a job away from home holds a POSIX lock too" begin n2
try "it keeps them when the destination's worker is killed" aborted n3 ckpt.restored kill
try "it takes them to the rival's node while the source's mosix-mfs is killed" client_killed n2 n3
stranger() {
	lab sh n1 sh -c "cd $job_base/work/$job; exec 3<posix; touch opened; until [ -e drop ]; do sleep 0.05; done" &
	wait_for 20 here 'test -e opened'
	refused n1 "locked for writing, $job_base/work/roams/posix, in process [0-9]+, .*belongs to another user"
	here 'touch drop'
	wait $!
}
try "its POSIX lock does not stop another user's program to come home, and the refusal says so" stranger
try "its unlocking lets the rivals in" unlocks
try "so does closing the files after another move" closes n2

round_trips() {
	for _ in 1 2; do
		moved n2
		moved n1
	done
	kernel_has flock ofd
}
kernel_has() { # KIND...
	local kind
	for kind; do
		assert_match "$(here "grep :\$(stat -c %i $kind)' ' /proc/locks")" "${kind^^}.* WRITE"
	done
}
dies() {
	begin n2
	moved n1
	lab sh n1 mosixctl kill -KILL "$(job_id "$job")"
	rivals_get_in
	wait_for 20 job_ended "$job"
}
is_saved() {
	here "mosixctl checkpoint $(job_id "$job") saved"
	nobody_got_in
}
job=awaited kinds='flock ofd'
try_or_end "rivals at home and away wait for two kinds of lock of a job away" begin n2
try "it keeps them when its move home fails" aborted n1 destination.restored error
try "it keeps them when home's worker is killed" aborted n1 ckpt.restored kill
try "it takes them home" moved n1
try "it can be saved there" is_saved
try "it takes them away and back twice" round_trips
try "its unlocking lets the rivals in" unlocks
comes_and_closes() {
	job_move "$job" n2
	closes n1
}
try "so does closing the files after another move home" comes_and_closes
job=dies
try "so does its death at home" dies

appends() {
	job_dir "$job"
	job_start "$job" -n n2 -- "sh -c 'exec 9>>log; flock 9; echo ready; until [ -e stop ]; do sleep 0.05; done'"
	wait_for 30 job_more_lines "$job" 0
	here 'exec 9<log; touch waits; flock 9' &
	wait_for 20 here 'test -e waits'
	job_move "$job" n1
	assert_match "$(here "mosixctl checkpoint $(job_id "$job") saved" 2>&1)" 'brought its lock on .*/log home'
	job_move "$job" n2
	here "mosixctl checkpoint $(job_id "$job") saved && touch stop"
	job_wait "$job" 20
	wait $!
}
job=appends
try "a job that appends to such a file is saved only away from home" appends

# The bystander has the file open too, and waits in calls that a stop would end.
job=awaited-posix kinds='flock ofd posix'
bystander() {
	begin n2
	here "python3 $program bystander >bystander" >/dev/null 2>&1 </dev/null &
	wait_for 20 here 'grep -q ready bystander'
}
undisturbed() {
	here 'touch enough'
	wait_for 20 here 'grep -q wrote bystander'
	assert_eq "$(here 'tail -n 1 bystander')" "waited for 1, wrote 1000000"
}
try_or_end "rivals at home and away wait for all three kinds" bystander
try "the job keeps them when its move home fails" aborted n1 destination.restored error
try "it keeps them when home's worker is killed" aborted n1 ckpt.restored kill
try "it takes them home" moved n1
try "a program that has stood still for that has noticed nothing" undisturbed
try "its unlocking lets the rivals in" unlocks
try "so does closing the files after another move home" comes_and_closes

tracer_killed() {
	needs_fail_points
	job_dir "$job"
	job_start "$job" -n n2 -- "python3 $program write"
	wait_for 30 job_more_lines "$job" 0
	here 'exec 3<posix; touch opened; until [ -e drop ]; do sleep 0.05; done' &
	wait_for 20 here 'test -e opened'
	fault n1 mfs.lent pause
	fails lab sh n1 mosixctl migrate "$(job_id "$job")" n1 &
	wait_for 20 lab sh n1 test -e /run/mosix-fail/mfs.lent.reached
	lab sh n1 sh -c 'kill -KILL $(pgrep -x mosix-rivals); rm -r /run/mosix-fail'
	wait $!
	wait_for 20 job_ended "$job"
	here 'touch drop'
	assert_match "$(here 'cat err')" 'Input/output error'
}
job=untraced
try "a job gets an error if its rivals have run while its lock was free" tracer_killed

# The server has freed the locks for the new copy, which does not exist yet.
lent() {
	needs_fail_points
	fault n1 mfs.lent pause
	lab sh n1 mosixctl migrate "$(job_id "$job")" n1 &
	wait_for 20 lab sh n1 test -e /run/mosix-fail/mfs.lent.reached
	assert_eq "$(here 'timeout -s KILL 0.5 flock -n flock true; echo $?' 2>/dev/null)" 137 "status of a newcomer"
	lab sh n1 rm -r /run/mosix-fail
	wait $!
	nobody_got_in
}
job=returns rival=visitor
try_or_end "a job away from home holds all three kinds, and its rivals come and go" begin n2
try "it keeps them when its move home fails" aborted n1 destination.restored error
try "it keeps them when home's worker is killed" aborted n1 ckpt.restored kill
try "it takes them home, and newcomers wait meanwhile" lent
try "its unlocking lets the rivals in" unlocks
here 'touch relock close stop'

job=commutes kinds='flock ofd'
try_or_end "a job at home holds two kinds" begin n1
try "it takes them away and back twice, and they are then the kernel's own" round_trips
try "its unlocking lets the rivals in" unlocks
try "so does closing the files after another move" closes n3

# paused NODE POINT COMMAND...: runs the command while a move to n2 waits at a fail point, and lets the move end
paused() {
	local move
	needs_fail_points
	fault "$1" "$2" pause
	lab sh n1 mosixctl migrate "$(job_id "$job")" n2 &
	move=$!
	wait_for 20 lab sh "$1" test -e "/run/mosix-fail/$2.reached"
	"${@:3}"
	lab sh "$1" rm -r /run/mosix-fail
	wait $move || true
}
newcomer() { here "timeout -s KILL $1 python3 $program once posix; echo \$?" 2>/dev/null; }
newcomer_waits() { assert_eq "$(newcomer 0.5)" 137 "status of a newcomer"; }
is_only_on() { has_no_copy "n$((3 - ${1#n}))" && assert_eq "n$(job_field "$job" node)" "$1" node; }
# holds_on NODE COMMAND...: after the command the job is on n1 or n2 with its lock, and the gate is open
holds_on() {
	"${@:2}"
	wait_for 40 is_only_on "$1"
	assert_eq "$(newcomer 20)" 3 "status of a newcomer"
	nobody_got_in
}
returns_from_n2() {
	holds_on n2 "$@"
	moved n1
	kernel_has posix
}
killed_at() { # NODE POINT
	needs_fail_points
	fault "$1" "$2" kill
	lab sh n1 mosixctl migrate "$(job_id "$job")" n2 || true
	wait_for 20 lab sh "$1" test ! -e "/run/mosix-fail/$2"
	wait_for 40 all_are_up
}
all_are_up() { [ "$(see n1 n2) $(see n2 n1)" = 'alive alive' ] && no_link_down; }
kill_source() { lab sh n1 sh -c 'worker=$(pgrep -xo mosix-ckpt) && kill -KILL $worker $(ps -o ppid= -p $worker)'; }
new_client_killed() {
	needs_repeats
	paused n2 ckpt.restored restart n2 mosix-mfs
}
job=pledges kinds='flock posix'
try_or_end "a job at home holds a POSIX lock" begin n1
try "it keeps it when its move fails" holds_on n1 aborted n2 destination.restored error
try "it keeps it when the source's worker is killed" holds_on n1 aborted n2 ckpt.confirmed kill n1
try "it takes it away and back, and newcomers wait until the server has it" \
	returns_from_n2 paused n1 mfs.holder-ended newcomer_waits
if campaign; then
	for point in n1:ckpt.pre-dump n1:ckpt.frozen-again n2:ckpt.restored n2:destination.restored \
		n1:daemon.source.dumped n1:daemon.move.ready; do
		try "it stays with its lock after a kill at $point" holds_on n1 killed_at "${point%:*}" "${point#*:}"
	done
	for point in n1:ckpt.commit n1:daemon.move.commit-persisted n2:daemon.destination.decision-told; do
		try "it leaves with its lock after a kill at $point" returns_from_n2 killed_at "${point%:*}" "${point#*:}"
	done
	try "it leaves with its lock if the source's guest and worker are killed" \
		returns_from_n2 paused n1 daemon.move.commit-persisted kill_source
	try "it leaves with its lock if the destination's mosix-mfs is killed" returns_from_n2 new_client_killed
	try "it stays with its lock if mosix-mfsd is killed at the pledge" holds_on n1 killed_at n1 mfs.pledged
	try "or before the source's vote" holds_on n1 paused n1 ckpt.confirmed restart n1 mosix-mfsd
	try "or during the restore" holds_on n1 paused n2 ckpt.post-restore restart n1 mosix-mfsd
fi
try "it leaves home again" holds_on n2 moved n2
try "its unlocking lets the rivals in" unlocks
here 'touch relock close stop'

posix_stays() {
	begin n1
	refused n2 "locked for writing, $job_base/work/$job/posix, in process [0-9]+, .*cannot leave home: .*also open elsewhere"
	unlocks
	step relock
	here 'rm got.*'
}
job=stays rival=rival kinds=posix
try "a POSIX lock does not leave home while rivals have the file open" posix_stays
leaves_and_closes() {
	moved n2
	rivals
	nobody_got_in
	step close
	rivals_get_in
	here 'touch stop'
	job_wait "$job" 20
}
try "it leaves once they have closed it, and then ends with the job's own close" leaves_and_closes

# The job has passed its descriptor to an outsider, which needs no open(2) to take the lock.
shared_description() {
	job_dir "$job"
	here "python3 $program receive" >/dev/null 2>&1 </dev/null &
	wait_for 20 here 'test -e listens'
	job_start "$job" -- "python3 $program share"
	wait_for 30 job_more_lines "$job" 0
	refused n2 'cannot leave home: .*also open elsewhere'
	here 'touch drop'
	holds_on n2 moved n2
	assert_eq "$(here "grep -c \"OFDLCK.*READ.*:\$(stat -c %i posix) [02] \" /proc/locks")" 2 "read locks"
	here 'touch stop'
	job_wait "$job" 20
}
job=shares
! campaign || try "it stays while an outsider has its descriptor, and then leaves with the job's read locks" shared_description

# Whoever shares a description chooses the signal that its owner gets.
no_owner() {
	job_dir "$job"
	here "python3 $program receive >owner" >/dev/null 2>&1 </dev/null &
	wait_for 20 here 'test -e listens'
	job_start "$job" -- "python3 $program lend"
	wait_for 30 job_more_lines "$job" 0
	moved n2
	here 'exec 3<flock; touch opened; until [ -e drop ]; do sleep 0.05; done' &
	wait_for 20 here 'test -e opened'
	moved n1
	here 'touch drop stop'
	job_wait "$job" 20
	wait_for 20 here 'test -s owner'
	assert_eq "$(here 'cat owner')" 0 "owner of the description"
}
job=owner
try "mosix-mfsd does not become the owner of a description that a user shares" no_owner

# The server asks for a lease in vain when a client writes a file that is open at home.
adopts_no_owner() {
	job_dir "$job"
	here "touch flock; python3 $program receive >owner 3<flock" >/dev/null 2>&1 </dev/null &
	wait_for 20 here 'test -e listens'
	job_start "$job" -n n2 -- "python3 $program log"
	wait_for 30 job_more_lines "$job" 0
	moved n1
	here 'touch drop stop'
	wait_for 20 here 'test -s owner'
	assert_eq "$(here 'cat owner')" 0 "owner of the description"
	job_wait "$job" 20
}
job=adopts
try "nor does it stay the owner of one that a job adopts" adopts_no_owner

child_locks() {
	job_dir "$job"
	job_start "$job" -- "python3 $program child"
	wait_for 30 job_more_lines "$job" 0
	returns_from_n2 moved n2
	here 'touch stop'
	job_wait "$job" 20
}
job=child
try "a child's POSIX lock on a file that its parent has opened leaves and returns" child_locks

child_is_restored() {
	local id
	job_dir "$job"
	id=$(here "mosix-run -d -n n1 -o out python3 $program child")
	wait_for 30 job_more_lines "$job" 0
	here "mosixctl checkpoint $id saved && mosixctl kill -KILL $id"
	assert_status 137 here "mosixctl wait $id"
	id=$(here 'mosix-run -d -n n1 --restore saved')
	assert_eq "$(newcomer 20)" 3 "status of a newcomer"
	here "touch stop && mosixctl wait $id"
}
job=saved
try "a restore gives it back too" child_is_restored

# kept_by NODE TO MESSAGE COMMAND: the shell command takes a lock, and the job then cannot move from NODE to TO
kept_by() {
	job_dir "$job"
	job_start "$job" -n "$1" -- "sh -c '$4; echo ready; until [ -e stop ]; do sleep 0.05; done'"
	wait_for 30 job_more_lines "$job" 0
	refused "$2" "$3"
	here 'touch stop'
	job_wait "$job" 20
}
job=twice
try "a job stays if it has a file with a POSIX lock open twice" \
	kept_by n1 n2 'which it has open twice' "exec python3 $program twice"
job=foreign
foreign_posix() {
	lab sh n1 install -m 666 /dev/null "$job_base/work/posix"
	kept_by n1 n2 'work/posix, .*belongs to another user, in process' \
		"ln -s ../posix; exec python3 $program child"
}
! campaign || try "so does one with a POSIX lock on another user's file" foreign_posix

# comes_home FILE COMMAND: the shell command, away from home, takes a flock on the file
comes_home() {
	job_dir "$job"
	job_start "$job" -n n2 -- "sh -c '$2; echo ready; until [ -e stop ]; do sleep 0.05; done'"
	wait_for 30 job_more_lines "$job" 0
	for node in n1 n2 n1; do
		moved $node
		fails here "flock -n $1 true"
	done
	here 'touch stop'
	job_wait "$job" 20
	here "flock -n $1 true"
}
job=others
try "a flock on another user's file comes home" comes_home /etc/hostname 'exec 3</etc/hostname; flock 3'
job=reopened
try "so does one on a file that the job has open twice" comes_home f 'exec 3>>f 4<f; flock 3'

# The kernel forgets the path of the description when the mounts of the first copy end.
returns_nameless() {
	local lock=/tmp/$job.lock
	job_dir "$job"
	job_start "$job" -- "sh -c 'exec 3>$lock; flock 3; echo ready; until [ -e close ]; do sleep 0.05; done
		exec 3>&-; until [ -e stop ]; do sleep 0.05; done'"
	wait_for 30 job_more_lines "$job" 0
	moved n2
	here "exec 3<$lock; touch opened; flock 3; rm $lock; touch got" >/dev/null 2>&1 </dev/null &
	wait_for 20 here 'test -e opened'
	moved n1
	refused n2 'not on a mount of the job: close it'
	here 'touch close'
	wait_for 20 here 'test -e got'
	job_move "$job" n2
	here 'touch stop'
	job_wait "$job" 20
}
job=nameless
try "a lock that has left home on another mount returns, and keeps the job there until it closes the file" returns_nameless

flock_command() {
	job_dir "$job"
	job_start "$job" -- "flock -n lock sh -c 'echo ready; until [ -e stop ]; do sleep 0.05; done'"
	wait_for 30 job_more_lines "$job" 0
	moved n2
	moved n1
	here 'flock lock touch got' >/dev/null 2>&1 </dev/null &
	moved n2
	moved n3
	fails here 'flock -n lock true'
	here 'touch stop'
	job_wait "$job" 20
	wait_for 20 here 'test -e got'
}
job=script
try "flock(1) moves with its script, and the next one waits until it ends" flock_command

# Databases lock a file that they also map, and mix read and write locks in it.
transaction() {
	job_dir "$job"
	lab push n1 - "$job_base/work/$job/job.py" <<-'PY'
		import fcntl, mmap, os, time
		index = open("index", "w+b")
		index.truncate(4096)
		memory = mmap.mmap(index.fileno(), 4096, trackfd=False)
		fcntl.lockf(index, fcntl.LOCK_SH, 1, 8)
		fcntl.lockf(index, fcntl.LOCK_EX, 1, 0)
		print("writing", flush=True)
		while not os.path.exists("stop"):
		    time.sleep(0.05)
		memory[:4] = b"kept"
	PY
	job_start "$job" -n n1 -- 'python3 job.py'
	wait_for 30 job_more_lines "$job" 0
	moved n2
	moved n3
	fails lock_byte SH 0
	fails lock_byte EX 8
	lock_byte SH 8
	here 'touch stop'
	job_wait "$job" 20
	assert_eq "$(here 'head -c 4 index')" kept
}
lock_byte() { here "python3 -c 'from fcntl import *; lockf(open(\"index\", \"r+\"), LOCK_$1 | LOCK_NB, 1, $2)'"; }
job=mixed
try "a job moves with read and write locks in a mapped file, and keeps others out" transaction

is_told() { wait_for 20 here "grep -q \"^mosix-run: the job's lock on $1 \" err"; }
pledge_not_taken() {
	needs_fail_points
	job_dir "$job"
	job_start "$job" -- "python3 $program write"
	wait_for 30 job_more_lines "$job" 0
	fault n1 mfs.holder-ended error
	job_move "$job" n2
	wait_for 20 job_ended "$job"
	lab sh n1 rm -r /run/mosix-fail
	assert_match "$(here 'cat err')" 'Input/output error'
	is_told posix
}
job=untaken
try "a job gets an error if the server cannot take its pledged lock" pledge_not_taken

# flock(1) never uses its file again, so no error can reach it.
guarded_script() { # NODE
	job_dir "$job"
	job_start "$job" -n "$1" -- "flock lock sh -c 'until [ -e stop ]; do echo works; sleep 0.05; done'"
	job_goes_on "$job"
}
server_killed() { # NODE
	guarded_script "$1"
	[ "$1" = n2 ] || moved n2
	restart n1 mosix-mfsd
	is_told lock
	job_goes_on "$job"
	wait_for 20 here '! flock -n lock true'
	here 'touch stop'
	job_wait "$job" 20
}
job=gap
try "the user is told that a lock was free when mosix-mfsd died" server_killed n2
job=moved-gap
try "also if the job has brought that lock from home" server_killed n1
no_gap() {
	needs_repeats
	guarded_script n2
	restart n2 mosix-mfs
	here 'touch stop'
	job_wait "$job" 20
	assert_eq "$(here 'cat err')" ""
}
job=no-gap
try "but not when mosix-mfs died, which frees no lock" no_gap
