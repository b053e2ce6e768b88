#!/bin/bash
# While a job moves, the names of its open files pass to other files: its user links them to files of root, or they are
# replaced as in log rotation. Checks that the job continues with its own files or stays where it was.
# wide: a job that moves keeps its own files, whatever happens to their names
# campaign: every kind of file, every change, in both directions
# time limit: 400 s
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
lab_need 2
unbalanced
needs_fail_points
on_exit 'lab sh n1 rm -rf /run/mosix-fail /srv/bait; lab sh n2 rm -rf /run/mosix-fail'

work=$job_base/work/own
bait='log data map dir/secret cwd/secret'
as_alice() { lab sh -u "$job_user" n1 sh -ec "cd $work && $1"; }

prepare() {
	lab sh n1 sh -ec "mkdir -p /srv/bait/dir /srv/bait/cwd && cd /srv/bait && for f in $bait; do echo 'of root' >\$f; done"
	payload_install
	job_dir own
	as_alice 'mkdir dir cwd && touch log dir/inside cwd/inside && echo 0 >ask && echo data >data && echo map >map'
	job_start own -- "$job_base/payload/own_files.py"
	answers
}

number=0
# answers: checks that the job still reads and writes its own files
answers() {
	number=$((number + 1))
	as_alice "echo $number.$BASHPID >ask.new && mv ask.new ask"
	wait_for 20 has_answered "$number.$BASHPID"
	assert_eq "$(lab sh n1 tail -n 1 "$work/out")" "$number.$BASHPID data map ['inside'] ['inside']" "what the job finds"
	assert_eq "$(lab sh n1 sh -c "cd /srv/bait && cat $bait | sort -u")" "of root" "files of root"
}
has_answered() { lab sh n1 grep -q "^$1 " "$work/out"; }

# change alters what a name refers to; undo reverts that.
change() { # HOW NAME
	case $1 in
	linked) as_alice "mv $2 $2.old && ln -s /srv/bait/$2 $2" ;;
	rotated) as_alice "mv $2 $2.old && cp -r $2.old $2" ;;
	renamed) as_alice "mv $2 $2.old" ;;
	deleted) as_alice "rm $2" ;;
	esac
}
undo() { # HOW NAME
	[ "$1" = deleted ] || as_alice "rm -rf $2 && mv $2.old $2"
}

# moved HOW NAME: moves the job to the other node, and changes the name between the dump and the restore
moved() {
	local to=n2 status=0
	[ "$(job_field own node)" = 1 ] || to=n1
	lab sh $to sh -c 'mkdir -p /run/mosix-fail && echo pause >/run/mosix-fail/ckpt.received'
	lab sh n1 mosixctl migrate "$(job_id own)" $to >"$test_tmp/move" 2>&1 &
	wait_for 20 lab sh $to test -e /run/mosix-fail/ckpt.received.reached
	change "$1" "$2"
	lab sh $to rm -r /run/mosix-fail
	wait $! || status=$?
	answers
	undo "$1" "$2"
	if [ $status != 0 ]; then
		assert_match "$(cat "$test_tmp/move")" "${work#/}/$2"
		echo "# stays: $(tr '\n' ' ' <"$test_tmp/move")"
	fi
	job_move own $to
	answers
}

try_or_end "a job has open files, a mapped file and a working directory" prepare
for name in log $(in_campaign data map dir cwd); do
	for how in linked $(in_campaign rotated renamed); do
		try "$how while the job moves away: $name" moved "$how" "$name"
		try "$how while the job comes home: $name" moved "$how" "$name"
	done
done
if ! campaign; then
	try "rotated while the job moves away: data" moved rotated data
	try "linked while the job comes home: cwd" moved linked cwd
	try "renamed while the job moves away: map" moved renamed map
fi
# These steps come last, because the files have no names afterwards.
try "deleted while the job moves away: log" moved deleted log
try "deleted while the job comes home: data" moved deleted data
! campaign || try "deleted while the job moves away: map" moved deleted map

# The job's working directory is deleted during a move, and a file takes its name. criu runs as root and would mistake
# the file for the directory: it would set its owner and mode, and remove it.
without_directory() { # FAIL-POINT SECONDS REASON: deletes it at FAIL-POINT, resumes after SECONDS
	local id file=$job_base/work/gone/here
	job_dir gone
	lab sh -u "$job_user" n1 mkdir work/gone/here
	job_start gone -n n1 -- "sh -c 'cd here && exec sleep 1000'"
	id=$(job_id gone)
	wait_for 10 job_is_in "$file"
	lab sh n1 sh -c "mkdir -p /run/mosix-fail && echo pause >/run/mosix-fail/$1"
	lab sh n1 mosixctl migrate "$id" n2 >"$test_tmp/move" 2>&1 &
	wait_for 20 lab sh n1 test -e "/run/mosix-fail/$1.reached"
	lab sh n1 sh -c "rmdir $file && umask 077 && echo 'of root' >$file"
	nap "$2"
	lab sh n1 rm -r /run/mosix-fail
	fails wait $!
	assert_match "$(cat "$test_tmp/move")" "$file.* $3"
	assert_match "$(lab sh n1 mosixctl explain "$id" 2>&1)" "has $file .*deleted directories cannot move"
	assert_eq "$(lab sh n1 stat -c '%U %a %s' "$file")" "root 600 8" "the new file"
	lab sh n1 mosixctl kill "$id"
	wait_for 10 job_ended gone
	assert_eq "$(lab sh n1 cat "$job_base/work/gone/rc")" 143 "exit status"
}
job_is_in() { lab sh n1 sh -c "readlink /proc/[0-9]*/cwd | grep -qxF $1"; }
try "a job whose directory is deleted stays, and the new file of that name is untouched" \
	without_directory ckpt.pre-dump 0 'has been deleted'
# The result of the check before the memory copy stays valid for half a second.
try "the job also stays if the directory is deleted after its memory was copied" \
	without_directory ckpt.copied 0.6 'deleted directories cannot move'

ends() {
	as_alice "echo end >ask.new && mv ask.new ask"
	job_wait own 20
}
try "the job ends normally" ends
