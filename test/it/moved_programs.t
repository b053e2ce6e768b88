#!/bin/bash
# Moves programs that know files by their device and inode numbers at random moments, and compares with a plain run.
# wide: SQLite from C, Python and Go, LMDB, git, tar, rsync and the tar of Node.js, with 4 moves each
# campaign: 200 moves each; all but LMDB go wrong without home's numbers
# time limit: 1200 s
#
# MOVES sets the number of moves, and SEED repeats the pauses and nodes of an earlier run. WORKLOADS picks some of those
# in payload/moved_programs/rounds.sh.
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
programs=$("$test_dir/../lab/mkprograms") || exit 1
lab_need 3 --writable-usr
needs_moves
unbalanced

moves=${MOVES:-$(campaign && echo 200 || echo 4)}
seed=${SEED:-$RANDOM}
workloads=${WORKLOADS:-sqlite-c sqlite-python sqlite-cgo sqlite-go lmdb git tar rsync node-tar}
rounds=/opt/moved_programs/rounds.sh
echo "# SEED=$seed"

# Without -P, tar creates symbolic links last, and fails if overlayfs has changed the inode number of their directory.
install_programs() {
	lab sh n1 test -e "/opt/${programs##*/}" ||
		tar -C "$programs" -c usr etc/alternatives etc/ld.so.cache | lab sh n1 tar -C / -xP
	lab sh n1 sh -c "touch /opt/${programs##*/} && rm -rf ${rounds%/*}"
	lab push n1 "$test_dir/../payload/moved_programs" "${rounds%/*}"
}
try_or_end "the programs are installed on n1" install_programs

in_dir() { lab sh -u "$job_user" n1 env -C "work/$1" "${@:2}"; } # NAME COMMAND...

make_dir() { # NAME
	local disk=$job_base/work/$1/tree/disk
	job_dir "$1"
	in_dir "$1" mkdir -p tree/disk
	lab sh n1 mount -t tmpfs none "$disk"
}

clean_up() { # NAME
	end_jobs_of "$job_user" || true
	lab sh n1 bash -c "cd $job_base/work && umount -l $1{,.plain}/tree/disk; rm -rf $1{,.plain}"
}

round_count() { in_dir "$1" awk '/^round / { n++ } END { print n + 0 }' out; }
has_reached() { [ "$(round_count "$1")" -ge "$2" ] || job_ended "$1"; } # NAME ROUND

# move_about NAME: asks for moves until enough have happened, or the job has ended. Home's answers go to NAME.moved and
# NAME.refused.
move_about() {
	local id from to answer count=0 refusals=0
	id=$(job_id "$1")
	RANDOM=$seed
	while [ "$count" -lt "$moves" ] && [ "$refusals" -lt 50 ]; do
		nap "0.$((RANDOM % 4))$((RANDOM % 10))$((RANDOM % 10))"
		from=$(job_field "$1" node) || break
		to=$(((from + RANDOM % 2) % 3 + 1))
		# LMDB maps the file that it locks, so it stays at home once it has come back (mosix-consistency(7)).
		[ "$1" != moved-lmdb ] || to=$((count == moves - 1 ? 1 : from == 2 ? 3 : 2))
		if answer=$(lab sh n1 mosixctl migrate "$id" "n$to" 2>&1) && grep -q '^moved ' <<<"$answer"; then
			count=$((count + 1)) refusals=0
			echo "${answer//$'\n'/ }" >>"$test_tmp/$1.moved"
			# At least one whole round runs away from home, however slow that is.
			[ "$count" != 1 ] || wait_for 20 has_reached "$1" $(($(round_count "$1") + 2))
		else
			refusals=$((refusals + 1))
			echo "${answer//$'\n'/ }" >>"$test_tmp/$1.refused"
		fi
	done
}

# run_both NAME WORKLOAD [MOSIX-RUN-OPTION...]: runs the moved job, and then as many rounds without MOSIX
run_both() {
	local name=$1 workload=$2 count
	# shellcheck disable=SC2064
	trap "clean_up $name" EXIT
	make_dir "$name"
	make_dir "$name.plain"
	touch "$test_tmp/$name".{moved,refused}
	job_start "$name" -n n1 "${@:3}" -- "$rounds $workload"
	wait_for 20 has_reached "$name" 1
	move_about "$name"
	in_dir "$name" touch end
	wait_for 60 job_ended "$name"
	count=$(round_count "$name")
	echo "# $(wc -l <"$test_tmp/$name.moved") moves in $count rounds, $(wc -l <"$test_tmp/$name.refused") refused"
	sed -E '/^moved /d; s/ moved .*, downtime .*//; s/[0-9]+/N/g' "$test_tmp/$name".{moved,refused} |
		sort | uniq -c | sort -rn | sed 's/^/# /'
	in_dir "$name.plain" sh -c "$rounds $workload $count >out 2>err; echo \$? >rc"
	assert_eq "$(in_dir "$name.plain" cat rc err)" 0 "status and messages of the plain run"
}

# differences NAME: prints the first lines that only the plain run (<) or only the job (>) has written
differences() {
	# shellcheck disable=SC2016
	in_dir "$1" sh -c 'for f in rc err out; do
		diff "../$0.plain/$f" "$f" | awk "/^[<>]/ && seen[\$1]++ < 5"
	done' "$1"
}

works() { # WORKLOAD
	run_both "moved-$1" "$1"
	assert_eq "$(differences "moved-$1")" "" "differences from the plain run"
	assert_eq "$(wc -l <"$test_tmp/moved-$1.moved")" "$moves" "number of moves"
}
for workload in $workloads; do
	try "$workload gives the plain run's results in $moves moves" works "$workload"
done

# Shows that the workloads would notice. Only LMDB never looks at the numbers.
goes_wrong() { # WORKLOAD
	local moves=10 found
	needs_fail_points
	test_number job/home-numbers 0 n1
	run_both "renumbered-$1" "$1" --renumber-files
	found=$(differences "renumbered-$1" | grep '^>' | grep -v mosix-run)
	head -n 3 <<<"$found" | sed 's/^/# /'
}
on_exit 'lab sh n1 rm -f /run/mosix-fail/job.home-numbers'
for workload in $(in_campaign "${workloads/lmdb/}"); do
	try "$workload goes wrong without home's numbers" goes_wrong "$workload"
done
