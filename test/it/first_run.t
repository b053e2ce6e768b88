#!/bin/bash
# Checks duplicates (doc/files.md). n1 is home, and n3 runs a program for the first time.
# wide: round trips and bytes of the first run on a node; files that change or differ
# campaign: unsuitable duplicates, and crashes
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
received_kib() { echo $(($(lab sh "$1" awk '$1 == "eth0:" { print $2 }' /proc/net/dev) / 1024)); }
kib_of() { # NODE COMMAND...: runs COMMAND, and prints how much NODE has received meanwhile
	local before
	before=$(received_kib "$1") && "${@:2}" >&2 && echo $(($(received_kib "$1") - before))
}

# fresh: makes a program that no node has seen. It reads 40 small files, a missing one, and 10 MB.
fresh() {
	program=/opt/f/program$SRANDOM
	each_node_up sh -c 'rm -rf /opt/f /var/lib/mosix/profiles; mkdir /opt/f'
	as_root n1 "mkdir d; seq 40 | split -l 1 - d/; seq 1400000 >big; cp /usr/bin/sum $program"
	files=(d/a{a..z} d/b{a..n} missing big)
	wait_for 20 is_sealed
	wait_for 5 as_root n1 "[ \$(stat -c %Z $program) -lt \$EPOCHSECONDS ]" # home delegates no younger file
}
expected() { lab sh -u alice n1 env -C /opt/f "$program" "${files[@]}" 2>&1 || true; }
runs_on() { assert_eq "$(on "$1" "$program" "${files[@]}")" "$(expected)"; }
duplicate() { as_root n3 "seq 1400000 >big; ${1:-}"; }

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
	assert_between "$trips" 200 450
	assert_between "$(received_kib n2)" 100 3000 KiB
	lab sh -u alice n1 rm first.c
}
try_or_end "the first gcc on a node receives few bytes" compiler

with_duplicate() { # CHANGE LOW HIGH: the KiB that must come from home
	fresh
	duplicate "$1"
	assert_between "$(kib_of n3 runs_on n3)" "$2" "$3"
}
try "a node reads its own identical file" with_duplicate true 0 2000
try "... up to a block that differs" with_duplicate 'echo x | dd of=big bs=1M seek=6 conv=notrunc' 1 7000

# The first byte brings the hashes of 4 MiB, but the kernel reads at most one ahead.
late_difference() { # NODE
	fresh
	duplicate
	on n3 head -c 1 big
	as_root "$1" 'echo z | dd of=big bs=1M seek=3 conv=notrunc'
	runs_on n3
}
try "... even if it changes after the hashes have come" late_difference n3

campaign || exit 0

try "... or if home's file does" late_difference n1
try "it leaves a private file alone" with_duplicate 'chmod 640 big' 9800 15000
try "... one in a private directory" with_duplicate 'chmod 750 .' 9800 15000
try "... a user's file" with_duplicate 'chown bob big' 9800 15000
try "... a symbolic link" with_duplicate 'mv big other; ln -s other big' 9800 15000
try "... and a FIFO" with_duplicate 'rm big; mkfifo big' 9800 15000

# ---------------------------------------------------------------- failures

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
	duplicate
	test_number "mfs/$2" kill "$1"
	runs_on n3
	fails lab sh "$1" test -e "/run/mosix-fail/mfs.$2"
}
try "a job survives the death of mosix-mfs in its first run" killed n3 sealed-open
try "... and of mosix-mfsd" killed n1 received
