#!/bin/bash
# Runs Apptainer, which only n1 has, in jobs.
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
		head -c 9000000 /dev/urandom | base64 >root/large
		apptainer -s build root.sif root'
}
try_or_end "n1 has Apptainer and an image" prepare

runs() { # IMAGE OPTION...
	here rm -f result
	assert_eq "$(here mosix-run "${@:2}" apptainer exec -B .:/work "$1" sh -c 'read word </word; echo $word >/work/result' 2>&1 |
		grep -e mosix -e sandbox)" ""
	assert_eq "$(here cat result)" inside
}
for image in root root.sif; do
	for options in -h "-n n1" "-n n2" "-q --on n2" "--resident -n n2"; do
		# shellcheck disable=SC2086
		try "$image runs with $options, and writes a file of home" runs $image $options
	done
done

private_device() {
	on_exit 'lab sh n2 chmod 666 /dev/fuse'
	lab sh n2 chmod 600 /dev/fuse
	wait_for 10 fails here mosix-run -n n2 test -e /dev/fuse
	lab sh n2 chmod 666 /dev/fuse
	wait_for 10 here mosix-run -n n2 test -e /dev/fuse
}
try "a job lacks /dev/fuse if its node keeps that from users" private_device

# is_refused PATTERN WORD...: a request right after another may come too soon
is_refused() { assert_match "$(fails here timeout 60 mosixctl "${@:2}" 2>&1)" "$1" "$2"; }
stays() { # JOB PATTERN
	wait_for 10 is_refused "$2" migrate "$1" n1
	wait_for 10 is_refused "$2" checkpoint "$1" saved
	wait_for 10 is_refused "$2" park "$1"
	is_refused "$2" explain "$1"
	lab sh n2 mosixctl drain >"$test_tmp/drain" 2>&1 &
	wait_for 20 grep -E "$2" "$test_tmp/drain"
	lab sh n2 mosixctl undrain
	wait $! || true
	assert_eq "$(node_of "$1")" n2
}

open_device() {
	local job
	job=$(here mosix-run -d -n n2 sh -c 'exec 3<>/dev/fuse; touch has; until [ -e close ]; do sleep 0.1; done
		exec 3<&-; touch closed; until [ -e end ]; do sleep 0.1; done; test -c /dev/fuse')
	wait_for 20 here test -e has
	stays "$job" "the device /dev/fuse"
	here touch close
	wait_for 20 here test -e closed
	wait_for 20 here mosixctl migrate "$job" n1
	here touch end
	ends_with 0 "$job"
}
try "a job cannot move or be saved while it has /dev/fuse open, and can afterwards" open_device

is_stuck() { lab sh n2 sh -c 'grep -qsE "request_wait_answer|folio_wait" /proc/[0-9]*/wchan'; }
signal_servers() { lab sh n2 pkill "-$1" -u alice -f '^[^ ]*(squashfuse|fuse-overlayfs)'; }
# hang OPTION...: sets $job, which counts the lines of a file whose server has stopped
hang() {
	wait_for 30 has_no_jobs n1
	here rm -f runs go count
	job=$(here mosix-run -d -n n2 "$@" apptainer exec -B .:/work root.sif sh -c 'exec 3</large 4</bin; >/work/runs
		until [ -e /work/go ]; do sleep 0.1; done; n=0; while read line; do n=$((n + 1)); done <&3; echo $n >/work/count')
	wait_for 20 here test -e runs
	signal_servers STOP
	here touch go
	wait_for 20 is_stuck
}
# Prints our processes that wait for a FUSE server, or have been given up.
stuck_helpers() {
	lab sh n2 ps -eo wchan:30,comm | grep -E '^(request_wait_answer|folio_wait).* (mosix|criu)' || true
	lab sh n2 journalctl -q -b -o cat | grep "takes too long" || true
}
has_no_stuck_helper() { assert_eq "$(stuck_helpers)" ""; }

hung_server() {
	local job other
	hang
	stays "$job" "containers inside a job"
	other=$(here mosix-run -d -n n2 sleep 1000)
	wait_for 20 here mosixctl migrate "$other" n1
	here mosixctl kill -KILL "$other"
	here timeout 60 mosixctl freeze "$job"
	here timeout 60 mosixctl continue "$job"
	crash n2
	wait_for 20 here mosix-run -n n2 true
	assert_match "$(home=n2 here timeout 60 mosixctl ps --long)" "$job"
	wait_for 2 has_no_stuck_helper
	signal_servers CONT
	ends_with 0 "$job"
	assert_eq "$(here cat count)" "$(here sh -c 'wc -l <root/large')"
}
try "while a job's FUSE server hangs, its node refuses to move it, restarts and moves others; the job then goes on" hung_server

killed() {
	local job
	hang "$@"
	here mosixctl kill -KILL "$job"
	ends_with 137 "$job"
	wait_for 20 fails is_stuck
	has_no_stuck_helper
}
try "such a job can be killed" killed
try "also if it is resident" killed --resident
