#!/bin/bash
# Checks jobs that know their open files by device and inode numbers, with SQLite as the example.
# everyday: moves, splits, pulls and restores keep SQLite's rows; where the numbers change, a lock holds the job
# campaign: --renumber-files; drains; older checkpoints; recovery
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
. "${0%/*}/ledger.sh"
. "${0%/*}/family.sh"
lab_need 3
unbalanced
needs_fail_points
. "${0%/*}/stages.sh"
on_exit 'lab sh n1 sh -c "rm -rf $job_base/work/databases.t*"'
on_exit 'each_node_up rm -rf /run/mosix-fail'
no_fail_points() { each_node_up rm -rf /run/mosix-fail; }

connect='import sqlite3; db = sqlite3.connect("results", isolation_level=None)'
create='db.executescript("pragma journal_mode=wal; create table t(x); insert into t values(1)")'
# Under other numbers, the second connection would remove the log from under the first one.
finish='
for _ in range(3):
    other = sqlite3.connect("results", isolation_level=None); other.execute("insert into t values(2)"); other.close()
    db.execute("insert into t values(3)")
db.close()
db = sqlite3.connect("results"); print(*db.execute("select count(*) from t").fetchone()); db.close()'
reason='rocess [0-9]+ .*has locked a part of /.*/results.*would lose data.*--renumber-files'
warning='has /.*/results open for update, which may have other device or inode numbers'
has_lock() { fails here python3 -c 'import fcntl; fcntl.lockf(open("results", "r+"), fcntl.LOCK_EX | fcntl.LOCK_NB)'; }

moves() {
	local node
	start '-n n1' "$connect; $create" "$finish"
	for node in n2 n3 n1 n2; do job_move "$name" "$node"; done
	has_lock
	ends_with 1 7
	assert_eq "$(<"$test_tmp/err")" ''
}
try "a job moves with an open database and its locks" moves

# The source is slow to kill its copy, whose read lock would keep the new one from writing.
slow_source() { # FROM TO
	local mover
	trap no_fail_points EXIT
	start "-n $1" "$connect; db.executescript('pragma busy_timeout=0; create table t(x); begin; select * from t')" \
		"db.execute('insert into t values(1)'); db.commit(); print('written')"
	test_number ckpt.commit pause "$1"
	here mosixctl migrate "$job" "$2" &
	mover=$!
	wait_for 30 lab sh "$1" test -e /run/mosix-fail/ckpt.commit.reached
	here touch go1
	lab sh "$2" find /sys/fs/cgroup -path "*/$job.*" -name cgroup.events -exec cat {} + | grep 'frozen 1'
	lab sh "$1" rm /run/mosix-fail/ckpt.commit
	wait "$mover"
	ends_with 1 written
}
try "it runs on only when its old copy's locks are gone" slow_source n2 n1

pulled() {
	local server
	start '-n n2' "$connect; $create" \
		'import socket; print(socket.socket().connect_ex(("127.0.0.1", int(open("port").read()))) != 0)' "$finish"
	here python3 -c 'import os, socket, time
s = socket.create_server(("127.0.0.1", 0)); open("new", "w").write(str(s.getsockname()[1])); os.rename("new", "port")
while not os.path.exists("done2"): time.sleep(0.1)' &
	server=$!
	wait_for 30 here test -e port
	go_on 1
	wait "$server"
	ends_with 2 $'False\n7'
}
try "a call that needs home brings it there" pulled

spread() {
	assert_eq "$(family <<-SH
		cat >p.py <<-'PY'
		import os
		if os.fork(): exit(os.waitstatus_to_exitcode(os.wait()[1]))
		$connect; db.execute("create table t(x)")
		while " / fuse" not in open("/proc/mounts").read(): sum(range(3000000))
		db.execute("insert into t values(1)"); print(*db.execute("select count(*) from t").fetchone(), flush=True)
		os.system("where")
		PY
		mosix-run --spread --on n2 python3 p.py
		rm results
		program far /usr/bin/python3 <<-'PY'
		$connect; db.execute("pragma mmap_size=1000000"); $create; $finish
		import os, sys; sys.stdout.flush(); os.system("where")
		PY
		mosix-run --spread --on n2 --send far sh -c 'far; exit'
	SH
	)" $'1\naway\n7\naway'
}
try "a process with a database is split off; a child that is away may open and map one" spread

save_and_kill() {
	wait_for 60 here sh -c "mosixctl checkpoint $job saved 2>told"
	kill_stages
	here touch go1
}
restored_elsewhere() {
	start '-n n2' "$connect; $create" "$finish"
	save_and_kill
	assert_match "$(here cat told)" 'a part of /.*/results, so a restore needs that very file, unless'
	here mosixctl checkpoint --verify saved >"$test_tmp/said"
	fails grep 'restore it on' "$test_tmp/said"
	assert_eq "$(here mosix-run -n n1 --restore saved 2>&1)" 7
}
try "its checkpoint is restored on another node" restored_elsewhere

# The job's end removes the log and its index, which it has locked too; so these come back with other numbers.
rolled_back() {
	start '-n n2' "$connect; $create" "$finish"
	wait_for 60 here mosixctl checkpoint "$job" saved
	ends_with 1 7
	assert_eq "$(here mosix-run -n n1 --roll-back --restore saved)" 7
}
try "... also with --roll-back, after the job has closed the database" rolled_back

brought_back() { # CODE [OPTION]
	start '-n n1' 'import fcntl; file = open("results", "w+b", 0); fcntl.lockf(file, fcntl.LOCK_EX, 1); file.write(b"1")' \
		"print(os.pread(file.fileno(), 9, 0)); file.seek(0); file.write(b'2'); $1"
	wait_for 60 here mosixctl checkpoint "$job" saved
	ends_with 1 "b'1'"
	[ $# = 2 ] || here mosixctl checkpoint --verify --roll-back saved
	assert_eq "$(here mosix-run --roll-back "${@:2}" --restore saved 2>"$test_tmp/said")" "b'1'"
	assert_match "$(<"$test_tmp/said")" "$warning"
}
try "a restore that rolls another locked file back only warns" brought_back pass
# The second name keeps the file system from giving the new file the old number.
try "... and so does one that puts it back" brought_back 'os.link("results", "old"); os.remove("results")' --overwrite

second_is_replaced() {
	start '-n n1' 'import fcntl; files = [open(name, "w+b", 0) for name in ("scratch", "results")]
for file in files: fcntl.lockf(file, fcntl.LOCK_EX, 1)' pass
	wait_for 60 here mosixctl checkpoint "$job" saved
	ends_with 1 ""
	here sh -ec 'mv scratch old-scratch; mv results old; cp -p old results'
	refused 'locked file [^ ]*/results was removed or replaced' mosix-run --restore saved
}
try "... but it still refuses a further locked file that was replaced" second_is_replaced

# ---------------------------------------------------------------- numbers that would change

in_own_memory() {
	start '-n n1 --own-shm' "import sqlite3; db = sqlite3.connect('/dev/shm/results'); $create" pass
	refused 'has locked a part of /dev/shm/results' mosixctl migrate "$job" n2
	kill_stages
}
try "a database in the job's own /dev/shm keeps the job where it is" in_own_memory

stays() { # FROM TO
	start "--no-tether -n $1" "$connect; $create" "$finish" 'print("end")'
	explains "cannot move now.*$reason"
	refused "$reason" mosixctl migrate "$job" "$2"
	has_lock
	go_on 1
	job_move "$name" "$2"
	ends_with 2 $'7\nend'
}
try "without a tether, a job stays at home with its locks until it has closed its database" stays n1 n2

updated_in_own_memory() {
	start '-n n1 --own-shm' "from multiprocessing.shared_memory import SharedMemory; memory = SharedMemory('m', True, 9)" \
		"file = open('/dev/shm/results', 'w+')" "memory.close(); memory.unlink()"
	fails grep 'open for update' <<<"$(here mosixctl explain "$job")"
	go_on 1
	explains 'has /dev/shm/results open for update.*balancing leaves'
	wait_for 60 here sh -c "mosixctl migrate $job n2 2>told"
	assert_match "$(here cat told)" 'has /dev/shm/results open for update, which may have other'
	ends_with 2 ''
}
try "balancing spares a job that updates a file there, unless it is shared memory" updated_in_own_memory

opened_late() {
	local mover
	trap no_fail_points EXIT
	start '--no-tether -n n1' pass "$connect; $create" "$finish"
	test_number source/look-ms 600000 n1
	test_number ckpt/before-freeze pause n1
	refused "$reason" mosixctl migrate "$job" n2 &
	mover=$!
	wait_for 30 lab sh n1 test -e /run/mosix-fail/ckpt.before-freeze.reached
	go_on 1
	lab sh n1 rm /run/mosix-fail/ckpt.before-freeze
	wait "$mover"
	ends_with 2 7
}
try "a database that is opened after the last look at the running job counts" opened_late

restored() { # SAVED-ON OTHER
	start "--no-tether -n $1" "$connect; $create" "$finish"
	save_and_kill
	assert_match "$(here cat told)" "a part of /.*/results, so a restore .* must run on $1"
	assert_match "$(here mosixctl checkpoint --verify saved)" "restore it on $1"
	refused "had another device on $1.*restore the job there.*--renumber-files" mosix-run -n "$2" --restore saved
	here sh -c 'mkdir aside; mv results aside; cp -p aside/results .'
	refused 'results was removed or replaced.*--renumber-files' mosixctl checkpoint --verify saved
	refused 'results was removed or replaced.*--renumber-files' mosix-run -n "$1" --restore saved
	here mv aside/results .
	assert_eq "$(here mosix-run -n "$1" --restore saved 2>&1)" 7
}
try "a checkpoint is restored only where the database has its numbers" restored n1 n2

plain="$connect; db.executescript('create table t(x); insert into t values(1)')"
reading="$plain; db.executescript('begin; select * from t')"
count='print(*db.execute("select count(*) from t").fetchone())'
restored_anyway() { # NODE [OPTION]
	assert_eq "$(here mosix-run -n "$@" --restore saved 2>"$test_tmp/said")" 1
	assert_match "$(<"$test_tmp/said")" "$warning"
}
renumbered() {
	start '--no-tether -n n1 --renumber-files' "$reading" 'db.commit()' "$count"
	wait_for 60 here sh -c "mosixctl migrate $job n2 2>told"
	assert_match "$(here cat told)" "$warning"
	wait_for 60 here sh -c "mosixctl checkpoint $job saved 2>told"
	fails here grep 'must run on' told
	go_on 1
	wait_for 60 here mosixctl park "$job"
	here mosixctl migrate "$job" n3
	save_and_kill
	here touch go2
	here rm results
	here mosixctl checkpoint --verify saved
	restored_anyway n1
}
try "a job with --renumber-files moves, is parked, and is restored without its file" renumbered

older_checkpoint() { # NOTES
	trap no_fail_points EXIT
	test_number node/notes-numbers "$1" n1
	start '--no-tether -n n1' "$reading" "$count"
	save_and_kill
	refused 'where (it|the job) was saved.*--renumber-files' mosix-run -n n2 --restore saved
	restored_anyway n2 --renumber-files
	assert_eq "$(here mosix-run -n n1 --restore saved 2>"$test_tmp/said")" 1
	fails grep "$warning" "$test_tmp/said"
}
try "--renumber-files restores a checkpoint of release 0.4.0 elsewhere; its own node needs no option" older_checkpoint 0

without_lock() { # NOTES
	trap no_fail_points EXIT
	test_number node/notes-numbers "$1" n1
	start '--no-tether -n n1' "$plain" "$count"
	save_and_kill
	restored_anyway n2
	assert_eq "$(here mosix-run -n n1 --restore saved 2>"$test_tmp/said")" 1
	fails grep "$warning" "$test_tmp/said"
}
try "a file without a lock draws a warning, but only under other numbers" without_lock 1

other_files() {
	start '--no-tether -n n1' "$plain; db.close(); copied = open('results'); gone = open('gone', 'w+'); os.remove('gone')
import fcntl; whole = open('lock', 'w'); fcntl.lockf(whole, fcntl.LOCK_EX)" pass
	job_move "$name" n2
	ends_with 1 ''
	fails grep 'open for update' "$test_tmp/err"
}
try "a job moves that only reads a database, has a file without a name, and locks a whole file" other_files

campaign || exit 0

try "--renumber-files restores a checkpoint that notes its database elsewhere" older_checkpoint 1
try "a restore looks for updated files itself if the checkpoint has no notes" without_lock 0

drained() {
	start '--no-tether -n n1' "$plain" "$count"
	trap 'lab sh n1 mosixctl undrain' EXIT
	lab sh n1 mosixctl drain -W
	wait_for 30 grep -E "the job has moved to n.\. the job $warning" "$test_tmp/err"
	ends_with 1 1
}
try "a drain moves a job with such a file, and mosix-run warns" drained

spread_word_by_word() {
	trap no_fail_points EXIT
	test_number ckpt.proc-mem error
	spread
}
try "processes and programs also leave if only PTRACE_POKEDATA writes read-only pages" spread_word_by_word

cannot_leave() { # FAIL-POINT
	trap no_fail_points EXIT
	start '-n n1' "$connect; $create" "$finish"
	test_number "$1" error n2
	refused 'Input/output error' mosixctl migrate "$job" n2
	ends_with 1 7
}
try "a job does not move to a node that gives it no tether" cannot_leave ckpt.tether
try "... or no shim" cannot_leave ckpt.poke

parked_by_older() {
	trap no_fail_points EXIT
	test_number node/notes-numbers 0 n1
	start '--no-tether -n n1' "$plain" "$count"
	wait_for 60 here mosixctl park "$job"
	here mosixctl migrate "$job" n2
	ends_with 1 1
	assert_match "$(<"$test_tmp/err")" "$warning"
}
try "a job that an older release has parked with a database resumes on another node" parked_by_older

try "a job with a database does not move between two other nodes" stays n2 n3
try "a checkpoint that was taken away from home is restored only there" restored n2 n3

special() { # CODE COMMAND PATTERN ARGUMENT
	start '--no-tether -n n1 --own-shm' "$1" pass
	refused "$3" mosixctl "$2" "$job" "$4"
	kill_stages
}
try "a database that is only read counts" special \
	"$connect; $create; db.close(); db = sqlite3.connect('file:results?mode=ro', uri=True); db.execute('select * from t')" \
	migrate "$reason" n2
try "a checkpoint that could never be restored is refused" special \
	"$connect; db = sqlite3.connect('/dev/shm/results'); $create" checkpoint 'keep the file on a disk' saved

older() {
	trap no_fail_points EXIT
	test_number node/notes-numbers 0 n1
	start '--no-tether -n n1' "$connect; $create" "$finish"
	save_and_kill
	refused 'restore the job on the node where it was saved' mosix-run -n n2 --restore saved
	assert_eq "$(here mosix-run -n n1 --restore saved 2>&1)" 7
}
try "a restore looks for databases if the checkpoint notes none" older

is_recovered() { log_has n1 "Job $job is restored on n1"; }
recovered() {
	new_directory
	job=$(here mosix-run -d --no-tether -n n1 -o out --recover --checkpoint-every 1 --checkpoint-file saved \
		python3 ../stages/run.py "$connect; $create" "$finish")
	wait_for 60 here test -e done1
	next_checkpoint
	trap no_fail_points EXIT
	test_number recovery/node 2 n1
	lose_guests n1
	wait_for 60 is_recovered
	log_has n1 "Job $job is restored on n2"
	here touch go1
	here mosixctl wait "$job"
	assert_eq "$(here tail -n 1 out)" 7
}
try "a recovery that another node refuses goes on where the job was" recovered

recovered_anyway() {
	new_directory
	job=$(here mosix-run -d --no-tether -n n1 -o out --renumber-files --recover --checkpoint-every 1 --checkpoint-file saved \
		python3 ../stages/run.py "$reading" "$count")
	wait_for 60 here test -e done1
	next_checkpoint
	trap no_fail_points EXIT
	test_number recovery/node 2 n1
	lose_guests n1
	wait_for 60 log_has n1 "Job $job is restored on n2"
	here touch go1
	assert_match "$(here mosixctl wait "$job" 2>&1)" "$warning"
	assert_eq "$(here tail -n 1 out)" 1
}
try "a job with --renumber-files is recovered on another node" recovered_anyway
