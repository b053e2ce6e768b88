#!/bin/bash
# Checks /mfs with public test suites of file systems (lab/mksuites).
# campaign: stress-ng's file stressors, gnulib's tests of system calls and fsx, on /mfs and in jobs
# time limit: 3600 s
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
campaign || skip "only in the campaign"
suites=$("$test_dir/../lab/mksuites") || exit 1
lab_need 2
unbalanced
on_exit 'each_node_up sh -c "umount /mfs; rm -rf /opt/suites /srv/suites" >/dev/null 2>&1'
for node in n1 n2; do lab push $node "$suites" /opt/suites; done
lab sh n2 sh -c 'mkdir -p /mfs && { mountpoint -q /mfs || mount -t mfs mosix /mfs; }'
wait_for 20 lab sh n2 test -d /mfs/1/srv

stressed() {
	lab sh -u alice n1 mkdir -p stress
	lab sh -u alice n2 sh -c 'cd /mfs/1/home/alice/stress && LD_LIBRARY_PATH=/opt/suites/lib \
		/opt/suites/stress-ng --class filesystem --sequential 1 --timeout 2 --verify --temp-path . 2>&1' |
		sed -n 's/.* info:  *\[[0-9]*\] \(skipped\|passed\|failed\): /# \1 /p' | cut -c -300 | tee "$test_tmp/stress"
	grep -q '^# passed [1-9]' "$test_tmp/stress"
	grep -q '^# failed 0' "$test_tmp/stress"
}
try "stress-ng's file stressors, with --verify" stressed

# calls_pass COMMAND...: runs each of gnulib's tests in a new directory, in a shell that COMMAND starts
calls_pass() {
	# shellcheck disable=SC2016
	"$@" sh -ec 'cd "$(mktemp -d -p .)"; failed=0
		for test in /opt/suites/calls/*; do
			mkdir "${test##*/}"
			env -C "${test##*/}" "$test" || { echo "$test has failed with status $?"; failed=1; }
		done
		exit $failed'
}
lab sh n1 install -d -m 777 /srv/suites
try "gnulib's tests of system calls pass on ext4" calls_pass lab sh -u alice n1 env -C /srv/suites
try "... on /mfs" calls_pass lab sh -u alice n2 env -C /mfs/1/srv/suites
try "... also for root" calls_pass lab sh n2 env -C /mfs/1/srv/suites
try "... and in a job" calls_pass lab sh -u alice n1 env -C /srv/suites mosix-run -L -n n2

# This fsx needs -c, which says how often it closes and reopens the file.
fsx_passes() {
	local seed
	for seed in 1 2 3; do
		lab sh -u alice n2 env -C /mfs/1/srv/suites /opt/suites/fsx -q -c 100 -N 10000 -S $seed fsx.$seed
	done
}
try "fsx finds no error on /mfs" fsx_passes

# A file has its mirror only while it is new, so these runs are many and short.
fsx_passes_in_job() {
	# shellcheck disable=SC2016
	lab sh -u alice n1 mosix-run -L -n n2 sh -ec 'cd "$(mktemp -d -p /srv/suites)"
		for seed in $(seq 200); do /opt/suites/fsx -q -c 10 -N 50 -S $seed $seed; done'
}
try "... nor in the new files of a job" fsx_passes_in_job
