#!/bin/bash
# Saves jobs that need names in the file system: named pipes, unix sockets, watched files, and closed temporary files.
# wide: these names are stale, gone or in use at the restore; the files of other programs stay out
# campaign: the same from and to other nodes; Python's Manager; what a checkpoint or a parking refuses
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
. "${0%/*}/ledger.sh"
lab_need 3
unbalanced
needs_fail_points
tmp=/tmp/saved-names
every_file=/opt/every_file.py
on_exit "each_node_up rm -rf /run/mosix-fail $every_file $tmp"
lab push n1 "$test_dir/../payload/every_file.py" $every_file

end_with_step() { trap 'here mosixctl kill -KILL "$job" 2>/dev/null || true' EXIT; }

# start NODE COMMAND...: starts $job, and waits for its first line. It has the empty directory $tmp.
start() {
	new_directory
	lab sh n1 sh -c "rm -rf $tmp && install -d -o alice -g alice $tmp"
	job=$(here mosix-run -d -o out -n "$@")
	end_with_step
	wait_for 20 job_more_lines "$name" 0
}
start_with() { start "$1" env -C $tmp python3 $every_file "${@:2}"; } # NODE KIND...
save() { wait_for 20 here mosixctl checkpoint "$job" saved; }
restore() { job=$(here mosix-run -d --restore saved -n "$@"); }

refused() { # PATTERN COMMAND...
	(fails "${@:2}") >"$test_tmp/said" 2>&1
	assert_match "$(<"$test_tmp/said")" "$1"
}

# answers TEXT: checks the job's answer to SIGUSR1
answers() {
	local lines
	lines=$(job_lines "$name")
	here mosixctl kill -USR1 "$job"
	wait_for 20 job_more_lines "$name" "$lines"
	assert_eq "$(here tail -n "+$((lines + 1))" out)" "$1" "the job's answer"
}

names() { here find "$@" -printf '%p %M %n %l\n' | sort; }

# ---------------------------------------------------------------- pipes, sockets and watches

stale_or_gone() { # FROM TO [watch]
	local before
	start_with "$1" fifo unix_socket other_name "${@:3}"
	before=$(names $tmp)
	save
	assert_eq "$(names $tmp)" "$before" "names after the checkpoint"
	answers right
	refused 'fifo is in use; end the original job first' restore "$2" --overwrite
	answers right
	kill_job
	restore "$2" --overwrite
	answers right
	kill_job
	here rm -r $tmp
	restore "$1" --overwrite 2>"$test_tmp/said"
	[ $# = 2 ] || grep 'watches .* will not report' "$test_tmp/said"
	answers right
	assert_eq "$(names $tmp)" "$before" "names after the restore"
	kill_job
}
try "pipes, sockets and second names are restored, whether stale or gone" stale_or_gone n2 n1
try "so are watches, at home" stale_or_gone n1 n1 watch
! campaign || try "also from home to another node" stale_or_gone n1 n2

# outsider CODE: runs Python's CODE in $tmp outside of MOSIX, and keeps what it has opened until outsider_ends
outsider() {
	here env -C $tmp python3 -c "import os, socket, time
$1
os.mkdir('held')
while os.path.exists('held'): time.sleep(0.02)" &
	wait_for 10 here test -e $tmp/held
}
outsider_ends() { here rmdir $tmp/held && wait $!; }

in_use() {
	local inode
	start_with n1 fifo unix_socket
	save
	kill_job
	outsider 'os.unlink("socket"); s = socket.create_server("socket", family=socket.AF_UNIX)'
	inode=$(here stat -c %i $tmp/socket)
	refused "$tmp/socket is in use" restore n1
	refused "$tmp/socket is in use" restore n2
	assert_eq "$(here stat -c %i $tmp/socket)" "$inode"
	outsider_ends
	outsider 'os.open("fifo", os.O_RDWR)'
	refused "named pipe $tmp/fifo is in use" restore n1
	outsider_ends
	here sh -c "rm $tmp/socket; echo mine >$tmp/socket"
	refused "$tmp/socket has been replaced" restore n1
	assert_eq "$(here cat $tmp/socket)" mine
}
try "a restore leaves the sockets and pipes of other programs alone" in_use

third_node() {
	start_with n1 unix_socket
	save
	kill_job
	here mosixctl checkpoint --verify saved >"$test_tmp/said"
	fails grep newer "$test_tmp/said"
	here rm $tmp/{,second-}socket
	job=$(here mosix-run -d -o other -n n3 env -C $tmp python3 $every_file unix_socket)
	wait_for 20 here test -s other
	here mosixctl checkpoint --verify saved | grep 'replaces the socket'
	(restore n2 2>"$test_tmp/said" && kill_job)
	grep "replaces the socket $tmp/.*socket, which is newer" "$test_tmp/said"
	kill_job
}
! campaign || try "the user is told of a socket that a job on a third node may have" third_node

failed_late() {
	start_with n1 unix_socket
	save
	kill_job
	here touch $tmp/socket
	test_number ckpt.pre-resume error n1
	trap 'lab sh n1 rm -f /run/mosix-fail/ckpt.pre-resume' EXIT
	refused 'replaces the socket' restore n1
}
! campaign || try "a restore that fails gives that warning too" failed_late

start_python() { # CODE [EXPRESSION]: starts a job in $tmp that runs CODE, and answers with EXPRESSION
	start n1 env -C $tmp TMPDIR=$tmp python3 -uc "import ctypes, multiprocessing, os, signal, socket
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
libc = ctypes.CDLL(None)
$1
print('ready')
while signal.sigwait([signal.SIGUSR1]): print(${2:-})"
}

manager() {
	start_python 'm = multiprocessing.Manager(); first = m.list([1])' 'first, m.list([2])'
	save
	refused 'socket .* is in use; end the original job first' restore n2
	kill_job
	here rm -r $tmp
	restore n2
	answers '[1] [2]'
	kill_job
}
! campaign || try "Python's Manager takes new clients after a restore" manager

closed_directory() {
	start_python 'os.makedirs("a/b"); libc.inotify_add_watch(libc.inotify_init(), b"a/b", 0x100)'
	save
	kill_job
	lab sh n1 sh -c "chown root $tmp/a && chmod 700 $tmp/a"
	refused "${tmp#/}/a/b" restore n1
}
! campaign || try "a watch is not restored where its user can no longer go" closed_directory

reader_of_other_name() {
	start_python 'os.mkdir("d"); print(7, file=open("a", "w")); os.link("a", "d/b"); f = open("a"); os.unlink("a")' \
		'int(f.read())'
	save
	kill_job
	here rm -r $tmp
	restore n1
	answers 7
	kill_job
}
! campaign || try "a reader gets a copy of a file whose other name is elsewhere" reader_of_other_name

not_saved() { # PATTERN CODE
	start_python "$2" 1
	wait_for 10 refused "$1" here mosixctl checkpoint "$job" saved
	answers 1
	kill_job
}
late_event() {
	start_python 'libc.inotify_add_watch(libc.inotify_init(), b".", 0x100)'
	test_number ckpt/before-freeze pause n1
	refused 'unread inotify events' here mosixctl checkpoint "$job" saved &
	wait_for 20 lab sh n1 test -e /run/mosix-fail/ckpt.before-freeze.reached
	here touch $tmp/new
	lab sh n1 rm -r /run/mosix-fail
	wait $!
	kill_job
}
not_parked() {
	start_with n1 fifo
	wait_for 10 refused 'at its named pipe' here mosixctl park "$job"
	answers right
	kill_job
}
if campaign; then
	try "a writer of such a file is not saved" not_saved 'has a name elsewhere' \
		'os.mkdir("d"); f = open("a", "w"); os.link("a", "d/b"); os.unlink("a")'
	try "nor is a socket behind a symbolic link" not_saved 'has a symbolic link' \
		"os.symlink('.', 'l'); s = socket.create_server('$tmp/l/s', family=socket.AF_UNIX)"
	try "nor a watch that has only a file handle" not_saved 'watch .* no name' \
		'n = b"/var/tmp/w"; f = open(n, "w"); libc.inotify_add_watch(libc.inotify_init(), n, 2); os.unlink(n)'
	try "nor a job with an event that it has not read at the freeze" late_event
	try "a job with a named pipe is not parked" not_parked
fi

# ---------------------------------------------------------------- closed files

# Of the files that the job names, one is older than the job, one is bob's, and one is a checkpoint.
scratch_job='
file=$(mktemp) deep=$(mktemp -p "$TMPDIR/older.d") near=$(mktemp -p .) dir=$(mktemp -d -p /var/tmp) empty=$(mktemp -d -p /tmp)
echo 1 >"$file"; echo 2 >"$deep"; echo 3 >"$near"
sh -c "cd $dir && mkdir -m 750 \$\$ && echo 4 >\$\$/\$\$ && ln -s \$\$/\$\$ link && mkfifo pipe"
: older.file of-bob earlier
trap "cat $file $deep $near $dir/link | xargs" USR1
echo "$file $deep $near $dir $empty"
while :; do sleep 0.1; done'

scratch() { # FROM TO
	local own before others=("$tmp"/{older.file,of-bob,unrelated,older.d/unrelated,earlier})
	lab sh n1 rm -rf $tmp
	lab sh -u alice n1 sh -c "mkdir -m 777 $tmp $tmp/older.d && touch $tmp/older.file $tmp/older.d/file && sleep 0.02"
	new_directory
	job=$(here env TMPDIR=$tmp mosix-run -d -o out -n "$1" bash -c "$scratch_job")
	end_with_step
	wait_for 20 job_more_lines "$name" 0
	read -ra own < <(here cat out)
	before=$(names "${own[@]}")
	here touch $tmp/unrelated $tmp/older.d/unrelated
	lab sh -u bob n1 touch $tmp/of-bob
	wait_for 20 here mosixctl checkpoint "$job" $tmp/earlier
	kill_job
	job=$(here mosix-run -d --restore $tmp/earlier -n "$1")
	save
	kill_job
	here rm -rf "${own[@]}" "${others[@]}"
	restore "$2"
	assert_eq "$(names "${own[@]}")" "$before" "the job's files"
	assert_eq "$(here ls -d "${others[@]}" 2>/dev/null)" "" "other files"
	answers "1 2 3 4"
	kill_job
	here rm -r "${own[@]}"
}
try "closed temporary files come back, and no others" scratch n1 n2
! campaign || try "also if the job was saved away from home" scratch n2 n1

numbered() {
	start n1 env TMPDIR=$tmp sh -c 'umask 77; (for i in 1 2 30; do echo $i >$TMPDIR/part$i; done); echo; sleep 1000; :'
	here touch $tmp/{party1,part1x,unrelated1}
	save
	kill_job
	here sh -c "rm $tmp/*; echo newer >$tmp/part2"
	refused 'part2 was replaced' restore n1 --roll-back
	restore n1 --roll-back --overwrite
	assert_eq "$(here sh -c "cd $tmp; ls -A; cat *" | xargs)" "part1 part2 part30 1 newer 30"
	kill_job
}
try "so do numbered files whose names the job computes, but none is rolled back" numbered

displaced() {
	start n1 --keep-files 40M env TMPDIR=$tmp sh -c 'f=$(mktemp); truncate -s 22M $f; echo part$i; sleep 1000; :'
	here truncate -s 21M $tmp/part1
	save
	kill_job
	here sh -c "rm $tmp/*"
	refused 'part1 is gone' restore n1
	restore n1 --overwrite
	assert_match "$(here ls $tmp)" '^tmp[.][[:alnum:]]*$'
	kill_job
}
! campaign || try "such a file does not take the room of one whose name the job has" displaced

guessed() {
	start n1 env TMPDIR=$tmp sh -c 'mkdir results; f=$(mktemp); echo old >$f; echo $f; sleep 1000'
	here sh -c 'echo old >results/of-sibling'
	save
	kill_job
	here sh -c 'echo new | tee results/of-sibling $(cat out)'
	restore n1 --roll-back --overwrite
	assert_eq "$(here sh -c 'cat results/of-sibling $(head -n 1 out)' | xargs)" "new old"
	kill_job
}
! campaign || try "of these, --roll-back changes only the private and temporary ones" guessed

only_watched() {
	start_python 'open("krb5cc_1", "w").close(); libc.inotify_add_watch(libc.inotify_init(), b"krb5cc_1", 2)'
	save
	kill_job
	here rm $tmp/krb5cc_1
	refused 'krb5cc_1 is gone' restore n1
	lab sh n1 install -o bob /dev/null $tmp/krb5cc_1
	refused 'krb5cc_1 now belongs to user' restore n1
}
! campaign || try "a watched ticket does not come back, nor may another user replace it" only_watched

cut_short() { # LIMIT
	test_number "scratch/$1" 1 n1
	start_python pass
	here touch $tmp/not-of-the-job
	wait_for 20 here sh -c 'mosixctl checkpoint $0 saved 2>&1 | grep "may lack some"' "$job"
	lab sh n1 rm -r /run/mosix-fail
	kill_job
	restore n1 2>"$test_tmp/said"
	grep "may lack some of the job's temporary files" "$test_tmp/said"
	kill_job
}
for limit in $(in_campaign entries memory-mib); do
	try "save and restore say if the search for temporary files was cut short ($limit)" cut_short "$limit"
done
