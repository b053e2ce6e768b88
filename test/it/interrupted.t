#!/bin/bash
# Saves and kills real programs at random moments, empties /tmp, reinstalls libc, and restores them. Their output and
# files must equal those of a run without MOSIX. SEED and MOMENTS search further.
# wide: make -j, sort and a script are each interrupted once
# campaign: these, a JVM, numpy and R are each interrupted 20 times
# time limit: 3000 s
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
. "${0%/*}/ledger.sh"
moments=${MOMENTS:-1} length=10
if campaign; then
	moments=${MOMENTS:-20} length=40
	runtimes=$("$test_dir/../lab/mkruntimes") && pools=$("$test_dir/../lab/mkparallel" pools) || exit 1
fi
lab_need 2 --writable-usr
on_exit 'lab down >/dev/null' # its daemons will run on a deleted libc
unbalanced

# Each program prints a line for each of its $STEPS, and does not end before the file $END exists.
bin=/opt/interrupted
aside=$job_base/work/interrupted
settings=(env "STEPS=$length" "END=$aside/end")

install_programs() {
	lab push n1 "$test_dir/../payload/interrupted" $bin
	campaign || return 0
	(cd "$runtimes" && tar -c usr etc/alternatives etc/java-*) | lab sh n1 tar -C / -xP
	(cd "$pools" && tar -c usr etc/alternatives etc/R) | lab sh n1 sh -c 'tar -C / -xP && ldconfig'
}
try_or_end "the programs are installed on n1" install_programs

# The lab has no mirror, so this replaces the libraries as dpkg does.
# shellcheck disable=SC2016
change_the_world() {
	lab sh n1 sh -ec 'find /tmp -mindepth 1 -user alice -delete
		cd /usr/lib/x86_64-linux-gnu
		for f in ld-linux-x86-64.so.2 libc.so.6 libm.so.6; do cp -p $f $f.dpkg-new && mv $f.dpkg-new $f; done'
}

# interrupt LINES: saves the job once it has printed more than LINES, lets it run on a little, kills and restores it
interrupt() {
	local signals=(KILL TERM) node=$((RANDOM % 2 + 1))
	local signal=${signals[RANDOM % 2]}
	echo "after $1 lines: SIG$signal, restored on n$node"
	wait_for 30 job_more_lines "$name" "$1"
	nap 0.0$((RANDOM % 10))
	wait_for 20 here mosixctl checkpoint "$job" "$aside/saved"
	nap 0.$((RANDOM % 3))$((RANDOM % 10))
	here mosixctl kill "-$signal" "$job"
	# bash can hang in its exit trap if SIGTERM comes between two forks of a pipeline.
	here timeout 15 mosixctl wait "$job" || [ $? != 124 ] || here mosixctl kill -KILL "$job" || true
	fails here mosixctl wait "$job"
	change_the_world
	job=$(here mosix-run -d -n $node --roll-back --restore "$aside/saved")
}

# A run takes two moments, so that restored jobs are saved too.
survives() { # COMMAND...
	local left node
	RANDOM=$((${SEED:-1} * 100 + steps))
	job_dir interrupted
	new_directory
	# shellcheck disable=SC2016
	here "${settings[@]}" sh -ec ': >"$END"; "$@" >out 2>&1; cp -r . "$0/plain"' "$aside" "$@"
	trap 'here tail out; here mosixctl kill -KILL "$job"' EXIT
	for ((left = moments; left > 0; left -= 2)); do
		new_directory
		here rm "$aside/end"
		node=$((RANDOM % 2 + 1))
		echo "started on n$node"
		job=$(here "${settings[@]}" mosix-run -d -n $node -o out "$@")
		interrupt $((RANDOM % (length / 3)))
		((left == 1)) || interrupt $((length / 3 + RANDOM % (length / 2)))
		here touch "$aside/end"
		here mosixctl wait "$job"
		# A restore keeps what it has undone, and tells of it.
		here diff -r -I '^mosix-run: .*\(the restore \|is rolled back; \|open for update, \)' -x '.*later-*' -x '.*.replaced-*' "$aside/plain" .
	done
	trap - EXIT
}
try "a script of several steps" survives $bin/steps.sh
try "sort" survives $bin/sort.sh
try "make -j" survives make -j3 -f $bin/build.mk
campaign || exit 0
try "Python with numpy" survives $bin/arrays.py
try "R" survives Rscript $bin/samples.R
try "a JVM" survives java -Xmx64m $bin/Chain.java
