# shellcheck shell=bash
# systems.sh - the steps that show that a build for another system works. Needs lib.sh and jobs.sh, and two nodes.

# make_allsorts: compiles payload/allsorts for nodes that have no compiler
make_allsorts() {
	lab root sh -c 'gcc -O2 -D_GNU_SOURCE -pthread -static -o /tmp/a test/payload/allsorts.c && cat /tmp/a' \
		>"${test_tmp:?}/allsorts"
}

jobs_run() {
	local n
	wait_for 30 lab sh n1 mosix-run -n n2 true
	for n in n1 n2; do lab sh $n mosixctl balance off; done
	lab sh -u alice n1 mkdir -p work payload
	assert_eq "$(lab sh -u alice n1 sh -c 'echo in | mosix-run -n n2 sh -c "cat >work/file; ln -sf file work/link" &&
		cat work/link')" in
	assert_status 7 lab sh -u alice n1 mosix-run -n n2 sh -c 'exit 7'
	# This needs the operation tmpfile of libfuse 3.17. The number is O_TMPFILE | O_RDWR.
	lab sh -u alice n1 mosix-run -n n2 perl -e 'sysopen(F, "work", 020200002) or die $!'
	assert_eq "$(lab sh -u alice n1 mosix-run --spread sh -c 'seq 4 | xargs -P 4 -n 1 echo | sort | xargs')" "1 2 3 4"
}

# The job has threads, children, pipes, timers and files, and must write the same as without MOSIX.
jobs_move() {
	local n
	lab push n1 "$test_tmp/allsorts" "${job_base:?}/payload/allsorts"
	lab sh n1 chmod 755 "$job_base/payload/allsorts"
	allsorts_start sorts
	for n in n1 n2 n1 n2; do
		job_goes_on sorts
		[ "$(job_field sorts node)" = "${n#n}" ] || job_move sorts $n
	done
	wait_for 20 job_more_lines sorts 20
	wait_for 20 lab sh -u alice n1 mosixctl checkpoint "$(job_id sorts)" work/saved
	lab sh -u alice n1 mosixctl checkpoint --verify work/saved
	job_goes_on sorts
	allsorts_ends_well sorts
}
