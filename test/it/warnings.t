#!/bin/bash
# Checks the warnings for a result that may differ from a plain run's, and that correct jobs get none.
# everyday: a node with another time; a torn append
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
lab_need 3
needs_fail_points
unbalanced
on_exit 'each_node_up rm -rf /run/mosix-fail; end_jobs_of alice'

# script: runs the bash script on standard input as alice on n1, in an empty directory, and prints all its output
script() {
	# shellcheck disable=SC2016
	lab sh -u alice n1 timeout 100 bash -ec 'cd "$(mktemp -d -p ~)"
		trap "touch go; wait; rm -rf $PWD" EXIT
		export waits="until [ -e go ]; do sleep 0.02; done"
		await() { until grep -qs "$1" "$2"; do sleep 0.02; done; }
		eval "$0"' "$(cat)" 2>&1 </dev/null
}

has_clock_warning() { [[ $(lab sh -u alice n1 mosix-run -n "$1" true 2>&1) =~ $2 ]]; }

clocks() {
	test_number peer/clock-ahead-ms 3600000 n2
	wait_for 10 has_clock_warning n2 'on n2, whose clock is 3[56].. s ahead of that of its home'
	has_clock_warning n3 '^$'
	test_number peer/clock-ahead-ms 3600000 n1
	wait_for 10 has_clock_warning n2 '^$'
	wait_for 10 has_clock_warning n3 'on n3, whose clock is 3[56].. s behind'
	script <<-'SH'
		mosix-run -n n1 sh -c "echo runs; $waits" >out 2>err &
		await runs out; test ! -s err
		until mosixctl migrate $! n3; do kill -0 $!; done
		await 'on n3, whose clock' err
	SH
}
try "the user is told if a job starts on or moves to a node with another time" clocks
each_node_up rm -f /run/mosix-fail/peer.clock-ahead-ms
wait_for 10 has_clock_warning n3 '^$'

# The two writes are those into which the kernel divides one that crosses the end of a page.
torn_append() {
	assert_match "$(script <<-'SH'
		appends() {
			head -c 4090 /dev/zero >$1
			mosix-run -n n2 python3 -c "import fcntl, os
		fd = os.open('$1', os.O_RDWR); fcntl.fcntl(fd, fcntl.F_SETFL, os.O_APPEND)
		os.write(fd, b'first '); os.system('$2'); os.write(fd, b'second')"
		}
		appends alone true
		appends shared "$waits" &
		await first shared; echo other >>shared; : >go; wait $!
	SH
	)" "^mosix-run: the job's appends to shared may be torn [^:]*$"
}
try "the user is told if another node appends in the middle of a job's write" torn_append
