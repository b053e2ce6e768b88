#!/bin/bash
# Checks that write locks move with a job and are never free in between. Rivals at home and on another node wait and poll
# for the locks all the time.
# everyday: each kind of lock in moves that succeed, fail or are refused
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

rivals() {
	here 'rm -f got.* rival.*'
	here "python3 $program $rival home $kinds >rival.home; touch rival.home.end" >/dev/null 2>&1 </dev/null &
	here "mosix-run -n n3 -- python3 $program $rival away $kinds >rival.away; touch rival.away.end" >/dev/null 2>&1 </dev/null &
	wait_for 30 here 'grep -q ready rival.home && grep -q ready rival.away'
}
rivals_get_in() {
	wait_for 20 here 'test -e rival.home.end && test -e rival.away.end'
	assert_eq "$(here 'ls | grep -c ^got')" $((2 * $(wc -w <<<"$kinds"))) "locks that rivals got"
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
older_destination() {
	needs_fail_points
	test_number destination/stream-version 3 "$1"
	refused "$1" 'locked for writing, .*older version'
	lab sh "$1" rm -r /run/mosix-fail
}
# The old copy's mosix-mfs takes its locks again after a restart, and must then still leave them to the new copy.
client_killed() { # FROM TO
	local old
	needs_fail_points
	needs_repeats
	fault "$2" ckpt.restored pause
	lab sh n1 mosixctl migrate "$(job_id "$job")" "$2" &
	wait_for 20 lab sh "$2" test -e /run/mosix-fail/ckpt.restored.reached
	old=$(lab sh "$1" pgrep -xo mosix-mfs)
	lab sh "$1" kill -KILL "$old"
	wait_for 20 lab sh "$1" sh -c "pgrep -x mosix-mfs | grep -vx $old"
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
try "it does not move to an older node" older_destination n3
try "it takes them to the rival's node while the source's mosix-mfs is killed" client_killed n2 n3
try "it does not move home while rivals have the files open, and the refusal says so" \
	refused n1 "locked for writing, $job_base/work/roams/flock, in process [0-9]+, .*also open elsewhere"
try "its unlocking lets the rivals in" unlocks
try "so does closing the files after another move" closes n2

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
kernel_has() { # KIND...
	local kind
	for kind; do
		assert_match "$(here "grep :\$(stat -c %i $kind)' ' /proc/locks")" "${kind^^}.* WRITE"
	done
}
job=returns rival=visitor
try_or_end "a job away from home holds all three kinds, and its rivals come and go" begin n2
try "it keeps them when its move home fails" aborted n1 destination.restored error
try "it keeps them when home's worker is killed" aborted n1 ckpt.restored kill
try "it takes them home, and newcomers wait meanwhile" lent
try "its unlocking lets the rivals in" unlocks
here 'touch relock close stop'

round_trips() {
	for _ in 1 2; do
		moved n2
		moved n1
	done
	kernel_has flock ofd
}
job=commutes kinds='flock ofd'
try_or_end "a job at home holds two kinds" begin n1
try "it takes them away and back twice, and they are then the kernel's own" round_trips
try "its unlocking lets the rivals in" unlocks
try "so does closing the files after another move" closes n3

posix_stays() {
	job_dir "$job"
	job_start "$job" -- "python3 $program hold posix"
	wait_for 30 job_more_lines "$job" 0
	refused n2 "locked for writing, $job_base/work/$job/posix, .*Linux cannot pass on, in process [0-9]+ \(python3\)"
	assert_match "$(lab sh n1 mosixctl explain "$(job_id "$job")" 2>&1)" 'locked for writing'
	here 'touch unlock relock close stop'
	job_wait "$job" 20
}
job=stays
try "a job with a POSIX lock stays at home" posix_stays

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
try "so does one that has its locked file open twice" kept_by n1 n2 'which it has open twice' 'exec 3>f 4<f; flock 3'
job=foreign
try "a lock on another user's file does not come home, because opens of that file would wait" \
	kept_by n2 n1 'belongs to another user' 'exec 3</etc/hostname; flock 3'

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

# SQLite locks a file that it also maps, and mixes read and write locks in it.
transaction() {
	job_dir "$job"
	lab push n1 - "$job_base/work/$job/job.py" <<-'PY'
		import os, sqlite3, time
		db = sqlite3.connect("db", isolation_level=None)
		for statement in "PRAGMA journal_mode=WAL", "CREATE TABLE t(x)", "BEGIN IMMEDIATE", "INSERT INTO t VALUES(1)":
		    db.execute(statement)
		print("writing", flush=True)
		while not os.path.exists("stop"):
		    time.sleep(0.05)
		db.execute("COMMIT")
	PY
	job_start "$job" -n n2 -- 'python3 job.py'
	wait_for 30 job_more_lines "$job" 0
	moved n3
	assert_match "$(sql 'INSERT INTO t VALUES(2)' 2>&1 || true)" 'database is locked'
	here 'touch stop'
	job_wait "$job" 20
	assert_eq "$(sql 'SELECT x FROM t')" '[(1,)]'
}
sql() { here "python3 -c 'import sqlite3; print(sqlite3.connect(\"db\", timeout=0).execute(\"$1\").fetchall())'"; }
job=sqlite
try "SQLite moves within a transaction, and keeps other writers out" transaction
