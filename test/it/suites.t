#!/bin/bash
# Checks that public test suites give the same results on /mfs as on a local file system, except as mosix-mfs(8)
# documents. Debian lacks two of them: set PJDFSTEST to the folder with the program pjdfstest and its tests/, and FSX to
# the fsx of xfstests.
# campaign: stress-ng's file stressors on /mfs; pjdfstest and fsx, if the variables PJDFSTEST and FSX name them
# time limit: 3600 s
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
campaign || skip "only in the campaign"
suites=$("$test_dir/../lab/mksuites") || exit 1
lab_need 2
unbalanced
on_exit 'each_node_up sh -c "umount /mfs; rm -rf /opt/suites /srv/suites" >/dev/null 2>&1'
lab push n2 "$suites" /opt/suites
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

# posix DIR: runs pjdfstest in DIR and prints its results; each failed step becomes a line with its file and number
posix() {
	lab sh n2 mkdir -p "$1"
	lab sh n2 bash -s "$1" <<-'SH'
		cd "$1"
		mkdir -p /opt/suites/bin # pjdfstest makes file names from openssl checksums
		printf '#!/bin/sh\nmd5sum | cut -c-32\n' >/opt/suites/bin/openssl
		chmod 755 /opt/suites/bin/openssl
		PATH=/opt/suites/bin:$PATH
		for t in /opt/suites/tests/*/*.t; do
			timeout 300 sh "$t" 2>/dev/null | sed -E "s,^not ok ([0-9]+).*,not ok ${t#/opt/suites/tests/} \1,"
		done
	SH
}
# These test files change the groups of users in ways that the file's node does not know of.
other_groups='^not ok \(chmod/00\|chown/00\|chown/05\|open/06\)\.t '
failures() { grep '^not' "$1" | grep -v "$other_groups"; }
same_posix_results() {
	[ -n "${PJDFSTEST:-}" ] || skip "PJDFSTEST is not set"
	lab push n2 "$PJDFSTEST/pjdfstest" /opt/suites/pjdfstest
	lab push n2 "$PJDFSTEST/tests" /opt/suites/tests
	posix /srv/suites >"$test_tmp/local"
	posix /mfs/1/srv/suites >"$test_tmp/mfs"
	echo "# $(grep -c '^ok' "$test_tmp/local") steps pass on ext4, $(grep -c '^ok' "$test_tmp/mfs") on /mfs"
	assert_between "$(grep -c '^ok' "$test_tmp/mfs")" 8000 100000 "steps that pass"
	assert_eq "$(diff <(failures "$test_tmp/local") <(failures "$test_tmp/mfs"))" ""
}
try "pjdfstest has the same failures on /mfs as on ext4" same_posix_results

fsx_passes() {
	local seed
	[ -n "${FSX:-}" ] || skip "FSX is not set"
	lab push n2 "$FSX" /opt/suites/fsx
	for seed in 1 2 3; do
		lab sh -u alice n2 /opt/suites/fsx -q -N 10000 -S $seed -P /tmp /mfs/1/home/alice/fsx.$seed
	done
}
try "fsx finds no error on /mfs" fsx_passes

# A file has its mirror and its records only while it is new, so these runs are many and short.
fsx_passes_in_job() {
	[ -n "${FSX:-}" ] || skip "FSX is not set"
	lab push n1 "$FSX" /home/alice/fsx
	# shellcheck disable=SC2016
	lab sh -u alice n1 mosix-run -L -n n2 sh -ec 'cd "$(mktemp -d -p .)"
		for seed in $(seq 200); do ../fsx -q -N 50 -FKuHzCIJBE -S $seed $seed; done'
}
try "... nor in the new files of a job" fsx_passes_in_job
