#!/bin/bash
# Checks prefetch and duplicates (doc/files.md). n1 is home, n2 teaches it a program, and n3 then runs that.
# wide: round trips and bytes of the first run on a node; files that change or differ
# campaign: unsuitable duplicates, exports, crashes and a stuck home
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
reached() { lab sh "$1" test -e "/run/mosix-fail/mfs.$2.reached"; } # NODE POINT
go_on() { lab sh "$1" rm "/run/mosix-fail/mfs.$2"{,.reached}; }
profiles_name() { lab sh n1 grep -rqaF "$1" /var/lib/mosix/profiles; }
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
teach() {
	fresh
	runs_on n2
	round_trips n2 # its report follows the last note
	wait_for 5 profiles_name /opt/f/big
}
duplicate() { as_root n3 "seq 1400000 >big; ${1:-}"; }

# after_prefetch COMMAND...: runs the program on n3, and COMMAND between the prefetch and its start
after_prefetch() {
	test_number mfs/prefetched pause n3
	runs_on n3 &
	wait_for 20 reached n3 prefetched
	"$@"
	go_on n3 prefetched
	wait $!
}

# ---------------------------------------------------------------- prefetch

# Both nodes begin without connections and caches. This gcc creates no files, whose cost is the same in each run.
compiler() {
	local node trips gcc=(gcc -O2 -pipe -c -o /dev/null /home/alice/first.c)
	for node in n2 n3; do { lab kill $node && lab start $node; } & done
	wait
	test_number mfs/prefetch-ms 60000
	lab sh -u alice n1 sh -c 'cat >first.c' <"$test_dir/../payload/spin.c"
	wait_for 20 no_link_down
	fresh
	trips=$(round_trips_of n2 on n2 "${gcc[@]}")
	echo "# $trips round trips without a profile"
	assert_between "$trips" 200 450
	wait_for 5 profiles_name libbfd
	trips=$(round_trips_of n3 on n3 "${gcc[@]}")
	echo "# $trips with it"
	assert_between "$trips" 5 30
	for node in n2 n3; do assert_between "$(received_kib $node)" 100 3000 "KiB for $node"; done
	lab sh -u alice n1 rm first.c
}
try_or_end "the first gcc on a node waits for few round trips, once another node has run it" compiler

contents() {
	teach
	assert_between "$(round_trips_of n3 runs_on n3)" 5 25
}
try "so does a program whose files only home has" contents

change() {
	as_root n1 'echo new >missing; rm d/aa; chmod 600 d/ab; echo x >new; mv new d/ac; echo y 1<>d/ad; echo z 1<>big'
	is_sealed # the start of a job waits for all recalls
}
changed() {
	teach
	after_prefetch change
}
try "a job sees what has changed since the prefetch" changed

forbidden() {
	teach
	as_root n1 'chmod 600 big; chmod 700 d'
	assert_between "$(kib_of n3 runs_on n3)" 0 2000
}
try "nothing is fetched that the user may no longer read" forbidden

# ---------------------------------------------------------------- duplicates

with_duplicate() { # CHANGE LOW HIGH: the KiB that must come from home
	fresh
	duplicate "$1"
	assert_between "$(kib_of n3 runs_on n3)" "$2" "$3"
}
try "a node reads its own identical file" with_duplicate true 0 2000
try "... up to a block that differs" with_duplicate 'echo x | dd of=big bs=1M seek=6 conv=notrunc' 1 7000

late_difference() { # NODE
	teach
	duplicate
	after_prefetch as_root "$1" 'echo z 1<>big'
}
try "... even if it changes after the hashes have come" late_difference n3

campaign || exit 0

try "... or if home's file does" late_difference n1
try "it leaves a private file alone" with_duplicate 'chmod 640 big' 9800 15000
try "... one in a private directory" with_duplicate 'chmod 750 .' 9800 15000
try "... a user's file" with_duplicate 'chown bob big' 9800 15000
try "... a symbolic link" with_duplicate 'mv big other; ln -s other big' 9800 15000
try "... and a FIFO" with_duplicate 'rm big; mkfifo big' 9800 15000

# ---------------------------------------------------------------- profiles and failures

own_profile() {
	teach
	assert_between "$(user=bob kib_of n3 on n3 "$program" --version)" 0 2000
	assert_between "$(kib_of n3 on n3 "$program" --version)" 9800 15000
}
try "each user has a profile" own_profile

damaged() {
	teach
	lab sh n1 sh -c 'for f in /var/lib/mosix/profiles/*; do truncate -s 100 $f; seq 100 >>$f; done'
	runs_on n3
	wait_for 5 profiles_name /opt/f/big
}
try "a damaged profile is learnt again" damaged

# The job itself opens only files that n3 has cached.
stuck() {
	teach
	user=bob on n3 "$program" --version
	test_number mfs/prefetch-ms 1000 n3
	test_number mfs/received pause n1
	on n3 "$program" --version
	wait_for 5 reached n1 received
	go_on n1 received
	test_number mfs/prefetch-ms 60000 n3
	runs_on n3
}
try "a job starts although its prefetch is stuck" stuck

served() { lab sh n1 mosixctl metrics | awk -v op="\"$1\"" '$0 ~ op { sum += $2 } END { print sum + 0 }'; }
has_served() { [ "$(served "$1")" -gt "$2" ]; } # REQUEST BEFORE
lookups() { # waits for a report that follows all earlier requests
	local before
	before=$(served fsync) && lab sh n4 sync /run/mosix/mfs/1/opt/f/d/aa && wait_for 5 has_served fsync "$before" && served lookup
}
withheld() {
	local before undo='lab sh n1 sh -c "rm -f /etc/mosix/exports; systemctl reload mosixd"'
	teach
	on_exit "$undo"
	as_root n1 'printf "%s n3 none\n" /opt/f/d/* >/etc/mosix/exports; systemctl reload mosixd'
	wait_for 20 fails on n3 cat d/aa
	user=bob on n3 "$program" --version
	before=$(lookups)
	on n3 "$program" --version
	assert_between $(($(lookups) - before)) 1 39
	eval "$undo"
	wait_for 20 on n3 cat d/aa
}
try "a node does not learn the names that exports withhold" withheld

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
	teach
	test_number "mfs/$2" kill "$1"
	runs_on n3
	fails lab sh "$1" test -e "/run/mosix-fail/mfs.$2"
}
try "a job survives the death of mosix-mfs in its prefetch" killed n3 sealed-open
try "... and of mosix-mfsd" killed n1 received
