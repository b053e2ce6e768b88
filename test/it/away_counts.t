#!/bin/bash
# Counts how often short programs in a new job on a warm node wait for home ("trips"), and for mosix-mfs at all ("waits").
# wide: gcc, Python and a script
# campaign: numpy and tar
# time limit: 1200 s
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
. "${0%/*}/project.sh"
. "${0%/*}/away_work.sh"
. "${0%/*}/round_trips.sh"
lab_need 2
unbalanced
needs_fail_points
needs_repeats
on_exit 'each_node_up rm -rf /run/mosix-fail /opt/{git,numpy} /home/alice/work; lab sh n1 chmod 755 /home/alice'
test_number mfs/settled-seconds 0 n1 # the lab's /usr is new
test_number mfs/restless-seconds 0 n1
# The counts must not depend on how busy the machine is.
test_number mfs/busy-ms 2000 n2
for limit in mirror writes-idle; do test_number "mfs/$limit-ms" 60000; done
work_prepare

away() { in_work mosix-run -L -n n2 bash -ec "$1" </dev/null >/dev/null; }

# Prints the kernel's requests between two calls of statfs (11), except FORGET (02, 2a) and RELEASE (12, 1d).
waits_of() { # SCRIPT
	lab sh n2 sh -c 'rm -f /tmp/reads*; echo $$ >/tmp/tracer
		exec strace -fxx -s 5 -e trace=read -P /dev/fuse -o /tmp/reads -p $(pgrep -x mosix-mfs) 2>/tmp/reads.log' &>/dev/null &
	wait_for 20 lab sh n2 sh -c 'grep -q attached /tmp/reads.log && rm /tmp/reads.log' >&2
	away "LC_ALL=C stat -f /; ($1); LC_ALL=C stat -f /"
	lab sh n2 sh -c 'kill $(cat /tmp/tracer)'
	wait $! || true
	lab sh n2 grep -oP '"(\\x..){4}\\x\K..' /tmp/reads |
		awk '/11/ { seen = 1; total = n; next } seen && !/02|2a|12|1d/ { n++ } END { print total + 0 }'
}

# The first runs fill the caches, and any change of the lab's /usr empties them.
comes_down_to() { # WHAT MIN MAX COMMAND...
	local count
	for _ in {1..12}; do
		count=$("${@:4}")
		((count > $3)) || break
	done
	echo "# $count $1"
	assert_between "$count" "$2" "$3"
}

counts() { # TITLE TRIPS WAITS
	away "$(work_script "$1")"
	comes_down_to trips 0 "$2" round_trips_of n2 away "$(work_script "$1")"
	comes_down_to waits 1 "$3" waits_of "$(work_script "$1")"
}
row() { try "$1: at most $2 trips and $3 waits" counts "$@"; }

# Each absolute path through the private home costs a wait: 26 of Python's, 41 of numpy's and 514 of its own copy's.
row python 0 75
row '55 commands' 0 105
row 'gcc -c' 12 60
if campaign; then
	work_download
	row numpy 0 180
	row 'own numpy' 0 860
	row 'tar x' 2200 7000
fi
