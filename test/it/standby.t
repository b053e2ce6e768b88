#!/bin/bash
# Checks that mosix-standby replaces a guest that is killed (doc/jobs.md).
# wide: streams, signals, held calls and moves go on; a guest that dies at work loses its job
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/family.sh
. "${0%/*}/family.sh"
lab_need 2
needs_fail_points
unbalanced
on_exit "each_node_up rm -rf /run/mosix-fail /tmp/standby"

# kill_guest NODE: kills the oldest guest there while it waits in epoll_wait(), and waits for the successor's standby
kill_guest() {
	# shellcheck disable=SC2016
	lab sh "$1" timeout 30 bash -ec 'until guest=$(pgrep -o -x mosix-guest -r S,R) && heir=$(pgrep -P $guest -x mosix-standby -r S); do :; done
		until kill -STOP $guest; until grep -q "^State:.T" /proc/$guest/status; do :; done; grep -q "^232 " /proc/$guest/syscall
		do kill -CONT $guest; sleep 0.01; done
		kill -KILL $guest
		until pgrep -P $heir -x mosix-standby; do kill -0 $heir; done'
}
no_guests() { fails lab sh "$1" ps -C mosix-guest,mosix-standby,mosix-init -o pid,ppid,stat,wchan:20,comm; }

# gives WANTED FAULT...: runs the script on standard input with "family", and FAULT while its job runs "meanwhile"
gives() {
	local script
	script="program meanwhile <<<': >/tmp/standby/ready; await /tmp/standby/go'; $(cat)"
	lab sh n1 sh -c 'rm -rf /tmp/standby; mkdir -m 777 /tmp/standby'
	family <<<"$script" >"$test_tmp/said" &
	wait_for 10 lab sh n1 test -e /tmp/standby/ready
	"${@:2}"
	lab sh n1 touch /tmp/standby/go
	wait $!
	assert_eq "$(cat "$test_tmp/said")" "$1"
	wait_for 10 no_guests n1
	wait_for 10 no_guests n2
}
thrice() { "$@" && "$@" && "$@"; }

goes_on() { # NODE OTHER-NODE FAULT...
	gives $'status 7\nsame' "${@:3}" <<-SH
		seq 300000 >in; mkfifo out; { await /tmp/standby/go; cat; } <out >got &
		cat in | mosix-run -n $1 bash -c 'trap "exit 7" USR1; cat <&0 & meanwhile; wait; : >done; await never & wait' >out 2>/dev/null &
		await done; until mosixctl migrate \$! $2 >/dev/null 2>&1; do kill -0 \$!; done
		kill -USR1 \$!; wait \$! || echo status \$?; wait; cmp in got && echo same
	SH
}
try "a job at home outlives three guests with its input and output, and then moves" goes_on n1 n2 thrice kill_guest n1
try "and so does a job on another node" goes_on n2 n1 thrice kill_guest n2

standby_first() { kill_listed n2 pgrep -x mosix-standby && kill_guest n2; }
try "a standby that is killed is replaced" goes_on n2 n1 standby_first

no_daemon() { lab sh n2 systemctl stop mosixd && kill_guest n2 && lab sh n2 systemctl start mosixd; }
try "a new mosixd accepts a successor" goes_on n2 n1 no_daemon

ends() { gives $'alice\n3' kill_guest n2 <<<"mosix-run -n n2 $* sh -c 'meanwhile; id -un; exit 3' || echo \$?"; }
try "a successor serves user names, and reports the job's end" ends
try "also with the job's own network" ends --net

spreads() {
	gives away kill_guest n1 <<<"mosix-run --spread --on n2 bash -c 'meanwhile
		(until read -rd \"\" m </proc/mounts; [[ \$m == *\" / fuse\"* ]]; do : {1..20000}; done; where); :'"
}
try "a family outlives the guest of its root" spreads

kill_at() { # NODE POINT NODE-OF-THE-GUEST
	lab sh "$1" sh -c "install -m 777 -d /run/mosix-fail; echo pause >/run/mosix-fail/$2"
	lab sh n1 touch /tmp/standby/go
	wait_for 10 lab sh "$1" test -e "/run/mosix-fail/$2.reached"
	kill_guest "$3"
	lab sh "$1" rm -f "/run/mosix-fail/$2"{,.reached}
}
connects() {
	gives $'home\n1' kill_at "$@" <<-'SH'
		socat -d -d TCP4-LISTEN:7140,bind=127.0.0.1,reuseaddr,fork 'SYSTEM:echo >>count; echo home' 2>log &
		until grep -qs listening log; do sleep 0.02; done
		mosix-run -n n2 sh -c 'meanwhile; socat -u TCP4:localhost:7140 -'; wc -l <count
	SH
}
pulled() {
	on_exit 'lab sh n1 rm -f /run/mosix-fail/job.carries'
	test_number job/carries 0 n1
	connects "$@"
}
try "a held call is made once if its guest is killed before the verdict" connects n2 tether.judge n2
try "or before the move home, if its deputy carries no sockets" pulled n1 daemon.pull n2
try "or during the dump" pulled n2 ckpt.seized n2
try "or after its vote" pulled n1 ckpt.restored n2
try "or if the guest at home is killed after the commit" pulled n1 daemon.move.commit-persisted n1

# The stopped mosix-run keeps the job in its kill(). Home must not stop the job before it gets there.
signals_once() {
	test_number deputy/forwards-stops 0 n1
	trap 'test_number deputy/forwards-stops 1 n1' EXIT
	gives 1 kill_guest n2 <<-'SH'
		python3 -c 'import signal
		signal.pthread_sigmask(signal.SIG_BLOCK, [40, 41]); open("counting", "w"); n = 0
		while signal.sigwait([40, 41]) == 40: n += 1
		print(n)' & counter=$!
		await counting
		mosix-run -n n2 sh -c ": >ready; await stopped; : >calls; kill -40 $counter" &
		await ready; kill -STOP $!; : >stopped; await calls; meanwhile; kill -CONT $!
		wait $!; kill -41 $counter; wait
	SH
}
try "a signal for a process of home arrives once" signals_once

both_hang() {
	test_number guests/kill-seconds 1 n2
	local job
	job=$(lab sh -u alice n1 mosix-run -d -n n2 sleep 1000)
	lab sh n2 pkill -STOP -x 'mosix-(guest|standby)'
	lab sh -u alice n1 mosixctl kill -KILL "$job"
	wait_for 10 fails lab sh n2 pgrep -u alice -x sleep
	# A child that the guest has just forked has its name, and so may have been stopped too.
	lab sh n2 pkill -CONT -x 'mosix-(guest|standby)'
	wait_for 10 no_guests n2
}
try "a job can be killed while guest and standby hang, and the late successor ends" both_hang

at_work() {
	gives lost lab sh n2 sh -c 'mkdir -p /run/mosix-fail; echo kill >/run/mosix-fail/source.frozen' <<-'SH'
		mosix-run -n n2 sh -c 'meanwhile; await never' 2>said &
		await /tmp/standby/go; while kill -0 $! 2>/dev/null; do mosixctl migrate $! n1 >/dev/null 2>&1 || :; done; grep -o lost said
	SH
}
try "a guest that dies while it handles an event has no successor, and its job is reported as lost" at_work
