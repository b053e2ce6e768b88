#!/bin/bash
# Runs Apptainer, which only n1 has, in resident jobs.
# campaign: Apptainer's images and directories run on any node, and a job's hung FUSE server holds up nothing else
# time limit: 600 s
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
layer=$("$test_dir/../lab/mkapptainer") || { [ $? = 77 ] && skip "needs micromamba" || exit 1; }
on_exit 'lab down'
lab_need 2 --writable-usr
. "$test_dir/queue.sh"

prepare() {
	tar -C "$layer" -c usr | lab sh -x n1 tar -C / -xP
	lab sh n1 sh -c 'ln -s /usr/lib/apptainer/bin/*squash* /usr/lib/apptainer/bin/fuse-overlayfs /usr/bin'
	here sh -ec 'mkdir -p root/bin root/dev root/etc root/proc root/sys root/tmp root/work
		for program in /bin/sh /bin/sleep; do
			cp -L --parents $program $(ldd $program | grep -o "/[^ ]*") root
		done
		touch root/etc/passwd root/etc/group
		echo inside >root/word
		head -c 9000000 /dev/urandom >root/large
		apptainer -s build root.sif root'
}
try_or_end "n1 has Apptainer and an image" prepare

runs() { # IMAGE NODE
	here rm -f result
	here mosix-run --resident -n "$2" apptainer exec -B .:/work "$1" sh -c 'read word </word; echo $word >/work/result'
	assert_eq "$(here cat result)" inside
}
for image in root root.sif; do
	for node in n1 n2; do
		try "$image runs on $node, and writes a file of home" runs $image $node
	done
done

is_stuck() { lab sh n2 sh -c 'grep -qsE "request_wait_answer|folio_wait" /proc/[0-9]*/wchan'; }
hung_server() {
	local job
	job=$(here mosix-run -d --resident -n n2 apptainer exec -B .:/work root.sif sh -c \
		'exec 3</large; >/work/runs; until [ -e /work/go ]; do sleep 0.1; done; while read line; do :; done <&3')
	wait_for 20 here test -e runs
	lab sh n2 pkill -STOP -u alice -f '^[^ ]*(squashfuse|fuse-overlayfs)'
	here touch go
	wait_for 20 is_stuck
	crash n2
	wait_for 20 here mosix-run -n n2 true
	assert_match "$(fails here timeout 60 mosixctl explain "$job")" "belongs to its node"
	assert_match "$(home=n2 here timeout 60 mosixctl ps --long)" "$job"
	here mosixctl kill -KILL "$job"
	ends_with 137 "$job"
	wait_for 20 fails is_stuck
}
try "while a job's FUSE server hangs, its node answers, restarts, runs other jobs and kills it" hung_server
