#!/bin/bash
# Checks the files that a checkpoint keeps, and what a restore does with them (doc/checkpoints.md).
# everyday: files that are gone come back; a replaced library and --roll-back work; databases, mosix-init and a full disk
# campaign: the same between other nodes; crashes, series, limits, parked jobs, --recover and older checkpoints
# shellcheck disable=SC2016,SC2086
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
. "${0%/*}/ledger.sh"
lab_need 2
unbalanced
on_exit 'lab sh n1 sh -c "rm -rf $job_base/work/kept_files.t*"'
needs_fail_points
on_exit 'each_node_up rm -rf /run/mosix-fail'
try_or_end "the programs are built" payload_install

as_root() { lab sh n1 env -C "$job_base/work/$name" "$@"; }
# start BEFORE AFTER OPTION...: a shell runs BEFORE, waits for the file "go", and runs AFTER
start() {
	job=$(here mosix-run -d -J "$name" "${@:3}" ${shell:-sh} -ec \
		"top=\$PWD; $1; : >\$top/ready; until [ -e \$top/go ]; do sleep 0.2; done; $2")
	wait_for 60 here test -e ready
}
save() { wait_for 60 here mosixctl checkpoint "$job" "${1:-saved}"; }
save_and_tell() { wait_for 60 here sh -c "mosixctl checkpoint $job saved 2>told" >&2 && here cat told; }
restore() {
	job=$(here mosix-run -d -J "$name" --restore "$@" 2>"$test_tmp/said") && return
	cat "$test_tmp/said" >&2
	return 1
}
said() { assert_match "$(<"$test_tmp/said")" "$1"; }
refused() { # PATTERN ARGUMENT...
	fails restore "${@:2}"
	said "$1"
}
run_out() {
	here touch go
	here mosixctl wait "$job"
	here rm go
}
has() { assert_eq "$(here cat "$1" | xargs)" "$2" "contents of $1"; }
# describe DIRECTORY: prints the names, attributes and contents below it
describe() { here find "$1" -printf '%p %M %u %g %T@\n' -type f -printf '%p %n\n' -exec cksum {} \; | sort; }
contents() { here find "$1" -printf '%p %i\n' -type f -exec cksum {} \; | sort; }
no_fail_points() { each_node_up rm -rf /run/mosix-fail; }
reached() { wait_for 60 lab sh "$2" test -e "/run/mosix-fail/${1/\//.}.reached"; } # POINT NODE
store_ends() { wait_for 30 fails lab sh "$1" pgrep -x mosix-store; }

# ---------------------------------------------------------------- files that are gone

gone() { # FROM TO
	local before inode warning=
	new_directory
	here sh -c 'mkdir -p tmp/deep; cd tmp/deep; seq 400000 >input; truncate -s 3M holes; : >one; ln one two
		chmod 440 input; chmod 710 ..; touch -d 2001-02-03 input'
	start 'cd tmp/deep; exec 3>one 4<two 5<input 6<>holes 7</proc/self/stat; echo first >&3; read -r line <&5' \
		'echo second >&3; { cat <&4; wc -l <&5; } >$top/result; cd /; rm -rf $top/tmp' -n "$1"
	save
	before=$(describe tmp) inode=$(here stat -c %i tmp/deep/holes)
	run_out
	here rm result
	restore saved -n "$2"
	# The file system may give the new file the old number, and then nothing has changed for the job.
	[ "$(here stat -c %i tmp/deep/holes)" = "$inode" ] ||
		warning=$'mosix-run: the job has [^ ]*/holes open for update[^\n]*\n'
	said "^${warning}mosix-run: the restore puts back [^ ]*/tmp\$"
	assert_eq "$(describe tmp)" "$before"
	run_out
	has result "first second 399999"
}
try "files that are gone come back with their directories, links, modes and times" gone n2 n1

in_the_way() {
	new_directory
	as_root mkdir -m 1777 tmp
	start 'mkdir tmp/mine other; exec 3>tmp/mine/file; echo first >&3' 'echo second >&3'
	save
	kill_job
	here rm -r tmp/mine
	as_root install -d -o bob -m 777 tmp/mine
	refused 'tmp/mine now belongs to user 1002' saved
	as_root sh -c 'rmdir tmp/mine && ln -s ../other tmp/mine && chown -h bob tmp/mine'
	refused 'tmp/mine now belongs to user 1002' saved
	as_root chown -h alice tmp/mine
	refused 'tmp/mine is now a link' saved
	as_root sh -c 'rmdir other && rm tmp/mine'
	here sh -c 'mkdir tmp/mine; echo first >tmp/mine/file; chmod 666 tmp/mine/file'
	as_root chown bob tmp/mine/file
	refused 'file was replaced by another file' saved
	refused 'a file of another kind or user' saved --roll-back
	has tmp/mine/file first
}
try "nothing is put back into another user's directory, link or file" in_the_way

# ---------------------------------------------------------------- files that have changed

# The job adds one to the number in a file that it keeps open.
start_counter() { # FILE OPTION...
	start "echo 1 >$1; exec 3<>$1" "echo \$((\$(cat $1) + 1)) >&3" "${@:2}"
}

# meddle FILE: changes no byte, but the job is then not the file's only writer
meddle() { here dd status=none if="$1" of="$1" bs=1 count=1 conv=notrunc; }

rolled_back() { # NODE
	new_directory
	start_counter count -n "$1"
	save
	run_out
	meddle count
	refused 'count has changed since the checkpoint.*--roll-back.*--overwrite' saved -n "$1"
	restore saved --overwrite -n "$1"
	said 'count has changed since the checkpoint'
	run_out
	has count 3
	restore saved --roll-back -n "$1"
	said 'count is rolled back; its later contents are in .count.replaced-1'
	run_out
	has count 2
	has .count.replaced-1 3
	here sh -c 'echo newer >new; mv new count'
	refused 'count was replaced by another file.*move it away or use --roll-back' saved -n "$1"
	has count newer
}
try "a file that others have changed too is refused, or rolled back" rolled_back n1

# A further write to a page that is dirty already changes none of the file's times.
equal_times() {
	new_directory
	here sh -c 'echo 0 >small; { echo 0; head -c 2M /dev/zero; } >large; mkfifo digits'
	here timeout 300 python3 -c 'import mmap, os
maps = [mmap.mmap(os.open(name, os.O_RDWR), 0) for name in ("small", "large")]
for digit in open(os.open("digits", os.O_RDWR), "rb"):
    for pages in maps: pages[0] = int(digit) + 48' 2>/dev/null &
	put() { here sh -c "echo $1 >digits" && wait_for 10 here grep -aqx "$1" large; }
	put 1
	wait_for 10 here sh -c '[ $(($(date +%s) - $(stat -c %Z large))) -gt 2 ]'
	start 'exec 3<small 4<large' 'head -qn 1 /dev/fd/3 /dev/fd/4 >result' -n n1 --checkpoint-every 1h --checkpoint-file saved
	save
	put 2
	save
	kill_job
	put 3
	restore saved --overwrite -n n1
	said 'large has changed since the checkpoint'
	said 'small has changed since the checkpoint'
	kill_job
	here sh -c 'echo end >digits; rm small large'
	wait
	restore saved -n n1
	run_out
	has result "2 2"
}
try "a series and a restore notice new bytes under the old times" equal_times

equal_times_beyond_limit() {
	new_directory
	here sh -c 'echo 1 >input; echo 2 >other; touch -r input other'
	start 'exec 3<input' : -n n1 --keep-files 0
	save
	kill_job
	here sh -c 'echo 3 >input; touch -r other input'
	refused 'input has changed since the checkpoint' saved -n n1
	here mv other input
	refused 'input was replaced by another file.*--overwrite' saved -n n1
	restore saved -n n1 --overwrite
	kill_job
}
try "the old size and modification time do not vouch for a file that the checkpoint lacks" equal_times_beyond_limit

# Whoever opens the file sends the job SIGIO, and that kills it.
write_lease() { # NODE ACCESS-MODE
	new_directory
	here sh -c 'echo data >leased'
	job=$(here mosix-run -d -J "$name" -n "$1" python3 -c "import fcntl, os, time
def await_file(name):
    while not os.path.exists(name): time.sleep(0.1)
fd = os.open('leased', os.$2)
fcntl.fcntl(fd, fcntl.F_SETLEASE, fcntl.F_WRLCK)
os.mkdir('ready')
await_file('release')
fcntl.fcntl(fd, fcntl.F_SETLEASE, fcntl.F_UNLCK)
await_file('go')")
	wait_for 60 here test -e ready
	assert_match "$(fails here mosixctl checkpoint "$job" saved 2>&1)" 'has a write lease on .*/leased'
	here touch release
	save
	run_out
}
try "a job with a write lease survives the attempt to save it, and is saved afterwards" write_lease n1 O_RDWR
! campaign || try "... also if it only reads the file" write_lease n1 O_RDONLY
! campaign || try "... and away from home" write_lease n2 O_RDWR

sql() { here python3 -c 'import sqlite3, sys; print(*sqlite3.connect("db").execute(sys.argv[1]).fetchone())' "$1"; }
# The job is saved within a transaction, which is too large for its cache.
start_database() { # JOURNAL-MODE NODE
	new_directory
	job=$(here mosix-run -d -n "$2" -J "$name" python3 -c "import os, sqlite3, time
db = sqlite3.connect('db', isolation_level=None)
db.executescript('pragma journal_mode=$1; pragma cache_size=1; create table t(x); begin')
def fill(): db.executemany('insert into t values(?)', [[bytes(3000)]] * 50)
fill()
os.mkdir('ready')
while not os.path.exists('go'): time.sleep(0.2)
db.execute('commit'); db.execute('begin'); fill(); db.execute('commit'); db.close()")
	wait_for 60 here test -e ready
}
database() { # JOURNAL-MODE NODE
	local before
	start_database "$@"
	save
	run_out
	for _ in 1 2; do
		restore saved -n "$2"
		run_out
		assert_eq "$(sql 'select count(*) from t')" 100
	done
	here sh -c 'rm .db*'
	meddle db
	before=$(contents .)
	refused '/db has changed since the checkpoint; --roll-back' saved
	assert_eq "$(contents .)" "$before"
	before=$(here sh -c 'cksum <db')
	restore saved --roll-back -n "$2"
	assert_eq "$(here sh -c 'cksum <.db.replaced-1')" "$before"
	run_out
	assert_eq "$(sql 'pragma integrity_check') $(sql 'select count(*) from t')" "ok 100"
}
try "an old journal comes back only together with its database" database delete n1

# The shell and its C library lie in a directory of root's.
start_installed() { # OPTION...
	new_directory
	as_root sh -c 'mkdir usr; cp /bin/sh /lib/x86_64-linux-gnu/libc.so.6 usr'
	shell="env LD_LIBRARY_PATH=usr usr/sh" start 'unset LD_LIBRARY_PATH' 'echo well >result' "$@"
}
upgrade() { as_root sh -c 'rm usr/sh; cp /bin/true usr/new; mv usr/new usr/libc.so.6'; }

upgraded() { # FROM TO
	local before
	start_installed -n "$1"
	save
	kill_job
	as_root sh -c 'cp -r usr new; rm -r usr; mv new usr'
	restore saved -n "$2"
	said '^$'
	kill_job
	upgrade
	before=$(describe usr)
	restore saved -n "$2"
	said 'libc.so.6 has changed, so the job uses its copy from the checkpoint'
	job_move "$name" "$1"
	save again
	kill_job
	restore again
	run_out
	has result well
	assert_eq "$(describe usr)" "$before"
}
try "a job outlives an upgrade of its program and library, then moves and is saved again" upgraded n1 n2

init=/usr/libexec/mosix/mosix-init
# init_file NODE: prints the owner, mode and number of names of the program of the job's process 1
init_file() { lab sh "$1" sh -c 'stat -Lc "%U %a %h" /proc/$(pgrep -ou alice -f "exec 3<.*mosix-init")/root/proc/1/exe'; }
writable_init() {
	new_directory
	as_root sh -c "mkdir libexec && cp -a ${init%/*}/. libexec && mount --bind libexec ${init%/*}"
	trap 'as_root umount -l ${init%/*}' EXIT
}
deleted_init() { # [--spread]
	writable_init
	start "exec 3<$init" 'chmod u+w /proc/self/fd/3 || echo refused >result' "$@"
	as_root sh -c "cp -p $init $init-new && mv $init-new $init"
	if [ $# = 0 ]; then
		job_move "$name" n2
		assert_eq "$(init_file n2)" "root 555 0" "after a move"
	fi
	save
	kill_job
	restore saved
	said '^$'
	assert_eq "$(init_file n1)" "root 555 0" "after a restore"
	run_out
	has result refused
}
try "the copy of a deleted mosix-init belongs to root" deleted_init

# The job maps mosix-far.so, and has mosix-init open.
start_with_ours() {
	writable_init
	shell="env LD_PRELOAD=${init%/*}/mosix-far.so sh" start "exec 3<$init" 'chmod u+w /proc/self/fd/3 || echo refused >result' "$@"
}
install_others() { as_root sh -ec "cd ${init%/*}"'; for f in mosix-init mosix-far.so; do cp -p $f new; echo >>new; mv new $f; done'; }
runs_own_init() { # NODE
	assert_eq "$(init_file "$1")" "root 555 0"
	run_out
	has result refused
}
other_init() { # TO OPTION...
	start_with_ours --keep-files 0 "${@:2}"
	save
	kill_job
	install_others
	here mosixctl checkpoint --verify saved
	restore saved --on "$1"
	said 'mosix-far.so has changed, so the job uses its copy from the checkpoint$'
	runs_own_init "$1"
}
try "a checkpoint holds mosix-init and mosix-far.so whatever its limit; the user cannot change the copy" other_init n2 -n n1

full_disk() {
	local before
	new_directory
	as_root mount --mkdir -t tmpfs -o size=12M tmpfs small
	trap 'as_root umount -l small' EXIT
	start 'cd small; mkdir dir; echo 1 >count; head -c 2M /dev/urandom >dir/big; exec 3<>count 4<dir/big' \
		'echo 2 >&3; rm -r dir'
	save small/saved
	# There is room for the job's memory, but not for its files.
	here sh -c 'cat /dev/zero >small/filler 2>&-; truncate -s -1536K small/filler'
	before=$(contents small)
	wait_for 60 here sh -c "mosixctl checkpoint $job small/saved 2>&1 | grep 'No space left on device'"
	store_ends n1
	assert_eq "$(contents small)" "$before"
	run_out
	here sh -c 'head -c 2M /dev/zero >>small/filler'
	before=$(contents small)
	refused 'cannot put back .*big: No space left on device' small/saved --roll-back
	assert_eq "$(contents small)" "$before"
	here rm small/filler
	restore small/saved --roll-back
	has small/count 1
	run_out
}
try "a full disk leaves the last checkpoint and the user's files as they were" full_disk

# ---------------------------------------------------------------- saving does no harm

reserve() {
	new_directory
	as_root sh -c 'mkdir small; mount -t tmpfs -o size=40m,mode=777 small small'
	on_exit "lab sh n1 umount -l $job_base/work/$name/small"
	start 'head -c 45M /dev/urandom >input; exec 3<input' :
	assert_match "$(fails here mosixctl checkpoint "$job" small/saved 2>&1)" 'reserve'
	run_out
}
try "a checkpoint that does not fit leaves a reserve to the job" reserve

members() { here sh -c 'echo saved.[0-9]*'; }
others_stay() {
	new_directory
	start : :
	save
	run_out
	here rm ready
	here mkdir below
	start : : --checkpoint-every 1h --checkpoint-file saved --keep 1
	assert_match "$(fails here env -C below mosix-run --checkpoint-every 1h --checkpoint-file ../saved true 2>&1)" \
		'writes its checkpoints to'
	save saved.10
	here cp saved.10 saved.20
	save
	kill_job
	here rm ready
	start : : --checkpoint-every 1h --checkpoint-file saved --keep 1
	save
	here cp -L saved saved.20270101
	for _ in 1 2 3; do save; done
	here ls saved.{10,20,21,22,20270101} >/dev/null
	fails here test -e saved.20270102
	run_out
}
try "a series removes no checkpoint of another job, and none that its user has saved or copied" others_stay

stopping() { # NODE COMMAND [UNIT]: COMMAND stops the job; UNIT restarts at home meanwhile
	local before deputy
	new_directory
	here mkfifo keys
	here tee stops.sh >/dev/null <<<'trap ": >stops" TERM INT; echo $$ >pid; until [ -e go ]; do sleep 0.2; done'
	here sh -c "script -qec 'exec mosix-run -J $name -n $1 --checkpoint-every 1 --checkpoint-file saved sh stops.sh' /dev/null <>keys >/dev/null" &
	deputy=$!
	wait_for 30 here test -e saved -a -s pid
	here sh -c "$2"
	wait_for 30 here test -e stops
	store_ends "$1"
	before=$(members)
	[ -z "${3:-}" ] || { lab sh n1 systemctl restart "$3" && wait_for 60 no_link_down; }
	nap 3 # nothing shows that a checkpoint is left out
	assert_eq "$(members)" "$before"
	here touch go
	wait "$deputy"
}
try "a series pauses while its job stops after Ctrl-C" stopping n2 "printf '\\003' >keys"

campaign || exit 0

try "a series pauses after kill" stopping n1 'kill $(cat pid)'
try "and after mosixctl kill, beyond a restart of mosixd" stopping n2 'mosixctl kill $(cat pid)' mosixd

fed_by_others() {
	new_directory
	start 'mkfifo items; exec 3<>items' : -n n1
	assert_match "$(save_and_tell)" 'others have sent to its named pipe /.*/items'
	kill_job
	restore saved
	said 'others have sent to its named pipe /.*/items'
	run_out
}
try "a checkpoint and its restore warn of a named pipe that others may feed" fed_by_others
try "files come back through /mfs" gone n1 n2
try "a file is rolled back through /mfs" rolled_back n2
try "a job that was saved away from home outlives an upgrade" upgraded n2 n1

try "an old write-ahead log comes back only together with its database" database wal n1
try "a database is rolled back through /mfs" database delete n2

database_fails() { # NODE TMPFILE
	local before
	trap no_fail_points EXIT
	start_database delete "$1"
	save
	run_out
	before=$(contents .)
	test_number store/tmpfile "$2" "$1"
	test_number ckpt/pre-resume error "$1"
	fails restore saved --roll-back -n "$1"
	store_ends "$1"
	assert_eq "$(contents .)" "$before"
	here cp db newer
	test_number store/inode-written kill "$1"
	fails restore saved --roll-back -n "$1"
	here cmp newer .db.replaced-1
	assert_eq "$(sql 'pragma integrity_check') $(sql 'select count(*) from t')" "ok 0"
}
try "a roll-back that fails or crashes leaves a database whole" database_fails n1 0
try "also a database in /mfs" database_fails n2 1

failed_roll_back_changes_nothing() { # NODE
	local before
	trap no_fail_points EXIT
	before=$(contents .)
	test_number ckpt/pre-resume error "$1"
	fails restore saved --roll-back -n "$1"
	store_ends "$1"
	no_fail_points
	assert_eq "$(contents .)" "$before"
}

newer_journal() { # NODE
	new_directory
	start_counter db
	save
	run_out
	here sh -c 'echo newer >db-wal; echo stale >.db.replaced-1-journal'
	failed_roll_back_changes_nothing "$1"
	restore saved --roll-back -n "$1"
	here test ! -e db-wal
	has .db.replaced-2-wal newer
	run_out
}
try "a newer journal goes aside with its database" newer_journal n1
try "also through /mfs" newer_journal n2

closed_journal() { # SAVED-CONTENTS NODE
	new_directory
	start "echo 1 >db; exec 3<>db; printf '$1' >db-journal" 'echo 2 >&3'
	save
	run_out
	here sh -c 'echo hot >db-journal'
	failed_roll_back_changes_nothing "$2"
	restore saved --roll-back -n "$2"
	here test -e db-journal
	has db-journal "$1"
	has .db.replaced-1-journal hot
	run_out
}
try "a closed journal is rolled back with its database" closed_journal cold n1
try "also a journal that was empty" closed_journal '' n2

left_journal() {
	local before
	trap no_fail_points EXIT
	new_directory
	start_counter db
	save
	kill_job
	here sh -c 'rm db; echo newer >db-wal'
	before=$(contents .)
	refused 'the journal db-wal could damage it' saved
	test_number ckpt/pre-resume error n1
	fails restore saved --roll-back -n n1
	store_ends n1
	no_fail_points
	assert_eq "$(contents .)" "$before"
	restore saved --roll-back
	said 'its later journal is in .db.replaced-1'
	here test ! -e db-wal
	has .db.replaced-1-wal newer
	run_out
	has db 2
}
try "a database that is gone does not come back beside a newer journal" left_journal

former_numbers() {
	key=/var/lib/mosix/checkpoint.key
	new_directory
	start : : --checkpoint-every 1h --checkpoint-file saved
	save
	kill_job
	here mv saved.1 saved.42
	trap 'as_root sh -c "mv $key.old $key && systemctl reload mosixd"' EXIT
	as_root sh -c "mv $key $key.old && mosixctl keygen -f $key && systemctl reload mosixd"
	restore saved.42 --checkpoint-every 1h --checkpoint-file saved
	save
	assert_eq "$(here readlink saved)" saved.43
	run_out
}
try "the numbers of a series follow those of a former home" former_numbers

child_tmpdir() {
	new_directory
	start 'umask 077; echo 1 >private; TMPDIR=$PWD sh -c ": >runs; exec sleep 1000" & :' 'echo 2 >private; kill $!'
	wait_for 60 here test -e runs
	save
	run_out
	restore saved --roll-back
	has private 1
	run_out
}
try "a child's TMPDIR is temporary although its parent works there" child_tmpdir

try "a series that another node has made holds mosix-init" other_init n1 -n n2 --checkpoint-every 1h --checkpoint-file saved
try "so does the checkpoint of a family" other_init n1 --spread

parked_init() {
	start_with_ours -n n2
	wait_for 60 here mosixctl park "$job"
	install_others
	wait_for 20 here mosixctl migrate "$job" n1
	runs_own_init n1
}
try "so does the image of a parked job" parked_init

# The job's own tmpfs already has the name that criu gives to the copy.
planted_init() {
	local copy=/dev/shm/.deleted$init
	writable_init
	start "exec 3<$init; mkdir -p ${copy%/*}; cp /usr/bin/true $copy" : --own-shm
	save
	kill_job
	install_others
	restore saved
	assert_eq "$(init_file n1)" "root 555 0"
	run_out
}
try "a file of the job does not stand in for mosix-init" planted_init
try "a family's copy of a deleted mosix-init belongs to root too" deleted_init --spread

original_runs() {
	local original before
	new_directory
	start_counter count
	original=$job
	save
	here sh -c 'echo 5 1<>count'
	before=$(contents .)
	refused 'cannot roll back .*count while the original job runs' saved --roll-back
	assert_match "$(here mosixctl checkpoint --verify --roll-back saved 2>&1)" 'obstacle: cannot roll back'
	assert_eq "$(contents .)" "$before"
	job=$original run_out
	has count 6
}
try "no file is rolled back while the original job runs" original_runs

two_names() {
	new_directory
	start 'echo 1 >one; ln one two; exec 3<>one 4<two' 'echo 2 >&3; cat <&4 >result'
	save
	run_out
	here rm result
	restore saved --roll-back
	run_out
	has result 2
}
try "a file that the job writes and reads under two names is rolled back as one" two_names

closed_and_taken() {
	new_directory
	start 'echo 1 >closed' :
	save
	kill_job
	as_root install -o bob -m 666 /dev/null closed
	refused 'closed now belongs to user 1002' saved
}
try "a job is not restored if another user has the name of its closed file" closed_and_taken

# Another user's file has the name only while criu opens it.
swapped() {
	trap no_fail_points EXIT
	new_directory
	start_counter count
	save
	kill_job
	test_number store/files-written pause n1
	test_number ckpt/pre-resume pause n1
	refused 'count .deleted. was replaced by another file' saved &
	reached store/files-written n1
	as_root sh -c 'mv count old; install -o bob -m 666 old count; rm /run/mosix-fail/store.*'
	reached ckpt/pre-resume n1
	here mv old count
	no_fail_points
	wait $!
}
try "the job gets no file that has taken the name during the restore" swapped

named_temporaries() {
	trap no_fail_points EXIT
	test_number store/tmpfile 0 n1
	test_number store/pulse-ms 0 n1
	gone n1 n1
}
try "files come back where a new file must have a name, as on NFS" named_temporaries

crashes() { # NODE
	local before point
	trap no_fail_points EXIT
	new_directory
	start 'mkdir files; cd files; echo 1 >count; exec 3<>count 4>scratch; echo a >&4' 'echo 2 >&3; rm scratch'
	save
	run_out
	before=$(contents files)
	for point in 'store/files-written kill' 'ckpt/pre-resume error'; do
		test_number "${point% *}" "${point#* }" "$1"
		fails restore saved --roll-back -n "$1"
		store_ends "$1"
		no_fail_points
		assert_eq "$(contents files)" "$before" "files after $point"
	done
	test_number store/set-beside kill "$1"
	fails restore saved --roll-back -n "$1"
	has files/count 2
	restore saved --roll-back -n "$1"
	has files/count 1
	has files/scratch a
	run_out
}
try "a restore that crashes or fails leaves the user's files whole" crashes n1
try "also on another node" crashes n2

# mosix-store waits just after the thaw, while the job changes one file and removes the other.
frozen_moment() {
	trap no_fail_points EXIT
	new_directory
	here cp /bin/sh program
	shell=./program start 'echo 1 >count; exec 3<>count' 'echo 2 >&3; rm program; exec sleep 1000'
	test_number store/received pause n1
	save &
	reached store/received n1
	here touch go
	wait_for 30 here test ! -e program
	no_fail_points
	wait $!
	kill_job
	here rm go count
	restore saved
	has count 1
	here cmp program /bin/sh
	kill_job
}
try "a checkpoint holds the files of the frozen moment, and reads programs while the job runs" frozen_moment

changed_after_thaw() {
	trap no_fail_points EXIT
	new_directory
	here sh -c 'head -c 2M /dev/zero >input; touch -r input time'
	wait_for 10 here sh -c '[ $(($(date +%s) - $(stat -c %Z input))) -gt 2 ]'
	start 'exec 3<input' : -n n1
	test_number store/received pause n1
	save_and_tell >"$test_tmp/said" &
	reached store/received n1
	here sh -c 'echo new 1<>input; touch -r time input'
	no_fail_points
	wait $!
	said 'does not hold .*/input .it changed meanwhile'
	kill_job
}
try "it leaves out an input that changes before it is read, although the old time is put back" changed_after_thaw

shelves() { here sh -c 'ls saved.files-*'; }
series() {
	local first sum
	trap no_fail_points EXIT
	new_directory
	here cp /bin/sleep program
	job=$(here mosix-run -d -J "$name" --checkpoint-every 1h --checkpoint-file saved --keep 1 \
		sh -c 'head -c 8M /dev/urandom >data; exec ./program 1000 3<>data')
	wait_for 30 lab sh n1 pgrep -x program
	save
	first=$(shelves)
	here sh -c 'head -c 8M /dev/urandom 1<>data'
	save
	job_move "$name" n2
	save
	here sh -c 'test ! -e saved.1 && echo changed 1<>data'
	save
	assert_eq "$(shelves)" "$first" "shelves after a new base"
	assert_between "$(here stat -Lc %s saved)" $((1 << 20)) $((2 << 20)) "bytes of a later checkpoint"
	test_number store/received kill n2
	fails here mosixctl checkpoint "$job" saved
	kill_job
	sum=$(here cksum data program)
	here sh -c "rm data program; mv $first away"
	refused "cannot put back .*program: Cannot open $first" saved
	here mv away "$first"
	restore saved
	assert_eq "$(here cksum data program)" "$sum"
	kill_job
	restore saved --checkpoint-every 1h --checkpoint-file saved --keep 1 --keep-files 0
	save
	fails shelves
	kill_job
}
try "a series stores programs once and files by their changes, and removes what no member needs" series

left_out() {
	new_directory
	here truncate -s 1T input
	start 'exec 3<input' :
	assert_match "$(save_and_tell)" 'does not hold .*/input .too large for --keep-files'
	kill_job
	restore saved
	kill_job
	here rm input
	refused 'input is gone and cannot be put back: the checkpoint does not hold it' saved
}
try "a file beyond the limit is named, and must stay" left_out

unreadable() {
	new_directory
	as_root install -m 711 /bin/sh program
	shell=./program start : :
	assert_match "$(save_and_tell)" 'does not hold .*/program .Permission denied'
	kill_job
	here rm -f program
	refused 'program is gone and cannot be put back: the checkpoint does not hold it' saved
}
try "a checkpoint holds no program that its user may only execute" unreadable

locks_and_acl() {
	local acl='import os; print(os.getxattr("file", "system.posix_acl_access"))' before
	new_directory
	start 'echo 1 >file; exec 3<>file; flock 3' 'echo 2 >&3'
	here python3 -c 'import os, struct
entries = (1, 6, -1), (2, 4, 1002), (4, 0, -1), (16, 4, -1), (32, 0, -1)
os.setxattr("file", "system.posix_acl_access", b"\2\0\0\0" + b"".join(struct.pack("<HHi", *e) for e in entries))'
	before=$(here python3 -c "$acl")
	save
	kill_job
	here rm file
	restore saved -n n2
	assert_eq "$(here python3 -c "$acl")" "$before" ACL
	fails here flock -n file true
	run_out
	refused 'file has changed since the checkpoint' saved
}
try "a file comes back with its ACL and lock, and a second restore is refused" locks_and_acl

of_other_node() {
	local node file=/mfs/2/tmp/kept$RANDOM
	trap 'lab sh n1 umount -l /mfs' EXIT
	lab sh n1 sh -c 'mkdir -p /mfs && { mountpoint -q /mfs || mount -t mfs mosix /mfs; }'
	new_directory
	start_counter "$file"
	assert_match "$(save_and_tell)" "$file .it is no file of the job's home"
	kill_job
	for node in n1 n2; do
		restore saved --roll-back -n $node
		said "$file is no file of home and is not rolled back"
		run_out
	done
	has "$file" 3
	here rm "$file"
}
try "another node's file is left out, and the job gets it as it is" of_other_node

same_trees() {
	trap 'lab sh n1 sh -c "sed -i /^same_trees/d /etc/mosix/mosixd.conf; mosixd --reload"; each_node_up rm -r /srv/same' EXIT
	new_directory
	each_node_up install -D /bin/sh /srv/same/sh
	lab sh n1 sh -c 'printf "\n[cluster]\nsame_trees = /srv/same\n" >>/etc/mosix/mosixd.conf; mosixd --reload'
	shell=/srv/same/sh start : 'echo well >result' -n n2
	save
	kill_job
	lab sh n2 install /bin/true /srv/same/sh
	restore saved -n n2
	said '/srv/same/sh has changed'
	run_out
	has result well
}
try "a job outlives an upgrade in its node's same_trees" same_trees

too_slow() {
	trap no_fail_points EXIT
	new_directory
	start_counter count
	test_number store/frozen-ms 0 n1
	assert_match "$(save_and_tell)" 'count .it would keep the job frozen too long'
	run_out
	refused 'count has changed since the checkpoint, and cannot be rolled back' saved --roll-back
}
try "files that take too long are left out, and are not rolled back" too_slow

parked() { # NODE
	start_installed -n "$1"
	wait_for 60 here mosixctl park "$job"
	upgrade
	here mosixctl continue "$job"
	run_out
	has result well
}
try "a parked job outlives an upgrade of its library" parked n1
try "also away from home" parked n2

output_matches() { [[ $(here cat out) =~ $1 ]]; }
# recover BEFORE AFTER OPTION...: the job is lost when it has done AFTER
recover() {
	new_directory
	start "$1" "$2"'; : >result; until [ -e end ]; do sleep 0.2; done' \
		-n n2 --checkpoint-every 1h --checkpoint-file saved -o out --recover "${@:3}"
	save
	here touch go
	wait_for 30 here test -e result
	[ -z "${meddled:-}" ] || meddle "$meddled"
	lose_guests n2
	here touch end
}
counts=('echo 1 >count; exec 3<>count 4>scratch; echo a >&4' 'echo $(($(cat count) + 1)) >&3; cat scratch >copy; rm scratch')
replaces='echo $(($(cat state) + 1)) >new; mv new state'
recovered() { # FILE OUTPUT ARGUMENT...
	recover "${@:3}"
	run_out
	has "$1" 2
	wait_for 30 output_matches "$2"
}
waits() { # FILE REASON OPTION RESULT ARGUMENT...
	meddled=$1 recover "${@:5}"
	wait_for 30 here sh -c "mosixctl explain $job | tr -s '\\n ' ' ' | grep '$1 $2.*mosixctl update'"
	has "$1" 2
	here mosixctl update "$3" "$job"
	run_out
	has "$1" "$4"
}
try "--recover puts back and rolls back too" recovered count 'count is rolled back.*puts back [^ ]*/scratch' "${counts[@]}"
try "after another writer it waits for --roll-back" waits count 'has changed' --roll-back 2 "${counts[@]}"
try "it sets aside the file by which the job has replaced an open one" \
	recovered state 'state is rolled back.*in .state.replaced-1' 'echo 1 >state; exec 3<>state' "$replaces"
try "or a closed one" recovered state 'state is rolled back' 'echo 1 >state' "$replaces"
try "after another writer it waits" waits state 'was replaced' --roll-back 2 'echo 1 >state; exec 3<>state' "$replaces"
try "also for a closed one" waits state 'was replaced' --overwrite 3 'echo 1 >state' "$replaces"

replaced_database() {
	local file
	new_directory
	start 'echo 1 | tee db >db-wal; exec 3<>db 4<>db-wal' :
	save
	kill_job
	for file in db db-wal; do
		here sh -c "mv $file old; echo 2 >$file"
		refused "$file was replaced" saved --checkpoint-every 1h --recover
		here mv old $file
	done
}
try "it does not part a database from its journal" replaced_database

crowded() {
	new_directory
	shell="env TMPDIR=$job_base/work/$name sh" \
		start 'umask 77; mkdir dir; for i in $(seq 20); do echo 1 >dir/$i; done; echo 1 >last' \
		'echo 2 | tee dir/*; rm last; mkdir last'
	save
	run_out
	restore saved --roll-back --overwrite
	said "further files have changed.*last has changed since the checkpoint, and cannot be rolled back"
	kill_job
}
try "many harmless remarks do not hide a warning" crowded

forked_under_asan() {
	new_directory
	here gcc -fsanitize=address -o program -x c - <<-'C'
		#include <stdlib.h>
		#include <sys/stat.h>
		#include <sys/wait.h>
		#include <unistd.h>
		int main(void)
		{
			char *bytes = malloc(5);
			int status;

			if (fork())
				_exit(wait(&status) < 0 || WEXITSTATUS(status) != 1);
			for (mkdir("ready", 0700); access("go", F_OK);)
				usleep(200000);
			bytes[4] = 0;
			return bytes[5];
		}
	C
	job=$(here mosix-run -d -n n1 -o out ./program)
	wait_for 60 here test -e ready
	save
	kill_job
	restore saved -n n2
	wait_for 60 here mosixctl park "$job"
	here mosixctl continue "$job"
	run_out
	here grep 'READ of size 1' out
}
try "a program that has forked under AddressSanitizer is restored and parked, and still finds its fault" forked_under_asan

# The restore divides the mapping at 8191 GiB. 0x4000 is MAP_NORESERVE.
divided() {
	new_directory
	job=$(here mosix-run -d -n n1 -o out python3 -c 'import mmap, os, time
m, data = mmap.mmap(-1, 9 << 40, mmap.MAP_PRIVATE | 0x4000), os.urandom(8 << 20)
across = slice((8191 << 30) - (4 << 20), (8191 << 30) + (4 << 20))
m[across] = data
child = os.fork()
child or os.mkdir("ready")
while not os.path.exists("go"): time.sleep(0.2)
child and os.wait()
print(m[across] == data)')
	wait_for 60 here test -e ready
	save
	kill_job
	restore saved -n n2
	run_out
	assert_eq "$(here cat out)" $'True\nTrue'
}
! campaign || try "a mapping of 9 TiB keeps its bytes in parent and child" divided

older() {
	trap no_fail_points EXIT
	new_directory
	start_counter count --checkpoint-every 1h --checkpoint-file saved
	test_number node/keeps-files 0 n1
	save
	no_fail_points
	save
	kill_job
	refused 'holds no files; restore it without --roll-back' saved.1 --roll-back
	restore saved.1
	run_out
	refused 'has not seen all' saved.2 --roll-back
	restore saved.2 --roll-back --overwrite
	run_out
	has count 2
}
try "a checkpoint without files restores, and its series goes on" older
