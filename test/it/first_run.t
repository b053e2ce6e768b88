#!/bin/bash
# Checks the first run of a program on a node, which has cached nothing. n1 is home.
# wide: its round trips
# campaign: crashes
# time limit: 600 s
# threads: yes
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
. "${0%/*}/round_trips.sh"
lab_need 4
needs_fail_points
needs_repeats
on_exit 'each_node_up rm -rf /run/mosix-fail /opt/f'
test_number mfs/restless-seconds 0 n1
test_number mfs/settled-seconds 0 n1

as_root() { lab sh "$1" env -C /opt/f bash -ec "$2"; } # NODE SCRIPT
on() { lab sh -u "${user:-alice}" n1 env -C /opt/f mosix-run -L -n "$@" 2>&1 </dev/null; } # NODE COMMAND...
is_sealed() { on n4 grep -q " /opt .*default_permissions" /proc/mounts; }

# fresh: makes a program that no node has seen. It reads 40 small files, a missing one, and 10 MB.
fresh() {
	program=/opt/f/program$SRANDOM
	each_node_up sh -c 'rm -rf /opt/f; mkdir /opt/f'
	as_root n1 "mkdir d; seq 40 | split -l 1 - d/; seq 1400000 >big; cp /usr/bin/sum $program"
	files=(d/a{a..z} d/b{a..n} missing big)
	wait_for 20 is_sealed
	wait_for 5 as_root n1 "[ \$(stat -c %Z $program) -lt \$EPOCHSECONDS ]" # home delegates no younger file
}
expected() { lab sh -u alice n1 env -C /opt/f "$program" "${files[@]}" 2>&1 || true; }
runs_on() { assert_eq "$(on "$1" "$program" "${files[@]}")" "$(expected)"; }

# The node begins without connections and caches. This gcc creates no files, whose cost is the same in each run.
compiler() {
	local trips
	lab kill n2
	lab start n2
	lab sh -u alice n1 sh -c 'cat >first.c' <"$test_dir/../payload/spin.c"
	wait_for 20 no_link_down
	fresh
	trips=$(round_trips_of n2 on n2 gcc -O2 -pipe -c -o /dev/null /home/alice/first.c)
	echo "# $trips round trips"
	assert_between "$trips" 260 510
	lab sh -u alice n1 rm first.c
}
try "the first gcc on a node needs few round trips" compiler

campaign || exit 0

server_holds() { lab sh n1 sh -c 'ls -l /proc/$(pgrep -x mosix-mfsd)/fd 2>&1' | grep "$1"; }
killed_in_open() {
	fresh
	on n3 cat d/aa
	test_number mfs/sealed-open kill n3
	assert_eq "$(on n3 cat d/ab)" 2
	fails lab sh n3 test -e /run/mosix-fail/mfs.sealed-open
	as_root n1 'rm d/ab'
	wait_for 20 fails server_holds /opt/f/d/ab
}
try "home closes a file that a killed mosix-mfs was opening" killed_in_open

killed() { # NODE POINT
	fresh
	test_number "mfs/$2" kill "$1"
	runs_on n3
	fails lab sh "$1" test -e "/run/mosix-fail/mfs.$2"
}
try "a job survives the death of mosix-mfs in its first run" killed n3 sealed-open
try "... and of mosix-mfsd" killed n1 received
