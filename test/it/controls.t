#!/bin/bash
# Checks the controls that administrators set on nodes and users on their jobs (drain, block, expel, bring, lock, freeze
# and others): who may set them, their effect, and that they survive restarts of the daemon.
# everyday: drain, block, expel, bring, lock, freeze: permissions, effects, persistence across restarts
# campaign: freezing a job on another node; more invalid node names
# time limit: 400 s
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/jobs.sh
. "${0%/*}/jobs.sh"
# shellcheck source=test/it/balance.sh
. "${0%/*}/balance.sh"
lab_need 4
nodes=(n1 n2 n3 n4)

ctl() { lab sh n1 mosixctl "$@"; }
ctl_as() { # USER ARG...
	local user=$1
	shift
	lab sh -u "$user" n1 mosixctl "$@"
}

# restore: undoes the changes of a step, whether it passed or failed. The jobs in this file are nearly idle, so no node
# gains anything by moving them.
restore() {
	local n
	# shellcheck disable=SC2016
	for n in "${nodes[@]}"; do
		lab sh "$n" sh -c '
			'"$forget_controls"'
			mosixctl speed 0
			[ ! -e /etc/mosix/mosixd.conf ] || { rm /etc/mosix/mosixd.conf; systemctl reload mosixd; }
			mosixctl ps --all --json | grep -o "\"job\": \"[0-9.]*" | cut -d\" -f4 | xargs -r -n 1 mosixctl kill -KILL' &
	done
	wait
	wait_for 20 no_jobs
}
on_exit "restore >/dev/null 2>&1"
step() {
	try "$@"
	restore >/dev/null 2>&1
}

# unlike PATTERN USER NODE COMMAND...: runs each mosixctl COMMAND as USER on NODE, and prints those that succeed or
# whose message does not match PATTERN
unlike() {
	# shellcheck disable=SC2016
	lab sh -u "$2" "$3" sh -c 'pattern=$0
		for c; do ! out=$(mosixctl $c 2>&1) && echo "$out" | grep -q "$pattern" || echo "$c: $out"; done' "$1" "${@:4}"
}

# counting NAME [OPTION...]: starts a job that writes a line ten times a second
counting() {
	local name=$1
	shift
	job_dir "$name"
	job_start "$name" "$@" -- "sh -c 'i=0; while :; do echo \$i; i=\$((i+1)); sleep 0.1; done'"
	wait_for 10 job_more_lines "$name" 0
}
# counted NAME: checks that the job's output so far is 0, 1, 2, …, with no line lost or repeated
# shellcheck disable=SC2016
counted() { lab sh n1 awk '$1 != NR - 1 { print "line", NR, $0; exit 1 }' "$job_base/work/$1/out"; }
none_on() { [ "$(count_on "$1")" = 0 ]; }
restart_daemon() {
	lab sh "$1" systemctl restart mosixd
	wait_for 10 lab sh "$1" systemctl is-active mosixd
	wait_for 20 links_up
}
controls_of() { lab sh "$1" sh -c 'cat /var/lib/mosix/controls 2>/dev/null' | tr '\n' ' '; }

lab sh -u alice n1 mkdir -p work
restore >/dev/null 2>&1

# ---------------------------------------------------------------- permissions

only_root() {
	assert_eq "$(unlike "Only root" alice n1 drain undrain expel block unblock stay unstay 'speed 5000' 'balance off' \
		'drain n2' 'undrain n2' 'block n2' 'speed n2 5000' 'balance off n2')" "" "commands not refused"
	assert_eq "$(controls_of n1)$(controls_of n2)" "" "controls that a user could set"
}
step "only root may set the controls of a node" only_root

owners() {
	local id n
	counting mine
	id=$(job_id mine)
	for n in n1 n2; do
		assert_eq "$(unlike "no job" bob $n "lock $id" "unlock $id" "freeze $id" "continue $id")" "" "bob allowed on $n"
	done
	lab sh -u alice n2 mosixctl lock "$id"
	assert_eq "$(job_field mine lock)" true "lock"
}
step "users control only their own jobs, from any node" owners

names() {
	local n list=('n2;reboot' $'\e[31mn2')
	! campaign || list+=(../n2 n99 "$(printf 'n%0300d' 2)" "n2 n3" '%s%n' 10.77.0.99)
	for n in "${list[@]}"; do
		assert_match "$(ctl drain "$n" 2>&1)" "no node" "$n"
		assert_match "$(ctl bring "$n" 2>&1)" "no node" "$n"
	done
	assert_eq "$(ctl drain -q 10.77.0.2)$(controls_of n2)" "drain " "a node by its address"
}
step "hostile node names are treated as unknown nodes" names

bad_file() {
	lab sh n2 sh -c 'head -c 3000 /dev/urandom >/var/lib/mosix/controls; printf "\nblock\n.drain\ndrainx\n" >>/var/lib/mosix/controls'
	restart_daemon n2
	assert_match "$(lab sh -u alice n1 mosix-run -n n2 true 2>&1)" "takes no jobs of other nodes"
	lab sh n2 sh -c 'head -c 100000 /dev/zero >/var/lib/mosix/controls'
	restart_daemon n2
	lab sh -u alice n1 mosix-run -n n2 true
	lab sh n2 sh -c 'rm /var/lib/mosix/controls; mkdir /var/lib/mosix/controls'
	restart_daemon n2
	assert_match "$(ctl block n2 2>&1)" "controls"
	lab sh -u alice n1 mosix-run -n n2 true
	lab sh n2 rmdir /var/lib/mosix/controls
}
step "a corrupt controls file does no harm" bad_file

# ---------------------------------------------------------------- jobs

locks() {
	local id
	counting locks -n n1
	id=$(job_id locks)
	ctl_as alice lock "$id"
	assert_match "$(ctl migrate "$id" n2 2>&1)" "locked"
	assert_match "$(ctl explain "$id")" "locked"
	restart_daemon n1
	assert_match "$(ctl migrate "$id" n2 2>&1)" "locked"
	ctl_as alice unlock "$id"
	ctl migrate "$id" n2
	assert_eq "$(job_field locks node)" 2
	counted locks
}
step "a locked job stays, also after a restart of the daemon" locks

stands_still() {
	local before
	before=$(job_lines "$1")
	sleep 1 # a running job would write ten lines in this time
	assert_eq "$(job_lines "$1")" "$before" "lines of a frozen job"
}

freezes() {
	local id n=$1
	counting ice -n "$n"
	id=$(job_id ice)
	ctl_as alice freeze "$id"
	assert_eq "$(job_field ice state)" frozen
	stands_still ice
	restart_daemon n1
	restart_daemon n2
	assert_eq "$(job_field ice state)" frozen
	stands_still ice
	ctl_as alice migrate "$id" n3
	stands_still ice
	assert_eq "$(job_field ice node) $(job_field ice state)" "3 frozen"
	ctl_as alice continue "$id"
	job_goes_on ice
	counted ice
	ctl_as alice freeze "$id"
	ctl_as alice kill -KILL "$id"
	wait_for 10 job_ended ice
}
step "a frozen job stays frozen across restarts and moves until it is continued" freezes n1
! campaign || step "a job frozen on another node stays frozen too" freezes n2

# ---------------------------------------------------------------- drain

drains() {
	local i out
	for i in 1 2; do counting "away$i" -n n2; done
	lab sh n2 sh -c 'mosix-run -d -h sleep 1000' # stays: its user has bound it to its home
	lab sh n2 sh -c 'mosix-run -d -n home sleep 1000'
	out=$(ctl drain --json n2 2>&1) || true
	none_on 2
	assert_match "$out" "its user allows it on no other node"
	assert_eq "$(controls_of n2)" "drain "
	for i in 1 2; do
		job_goes_on "away$i"
		counted "away$i"
	done
	restart_daemon n2
	assert_match "$(lab sh -u alice n1 mosix-run -n n2 true 2>&1)" "drained"
	assert_match "$(ctl migrate "$(job_id away1)" n2 2>&1)" "drained"
	assert_match "$(lab sh n2 mosix-run -n n2 true 2>&1)" "drained"
	assert_match "$(lab sh n2 mosix-run -v true 2>&1)" 'n[134]' "where a job of a drained node starts"
	ctl undrain n2
	assert_eq "$(controls_of n2)" ""
	lab sh -u alice n1 mosix-run -n n2 true
	lab sh n2 sh -c 'mosixctl ps --json | grep -o "2\.[0-9]*" | sort -u | xargs -n 1 mosixctl kill'
}
step "all jobs that may move leave a drained node, and it accepts no new ones" drains

is_drained() { assert_eq "$(controls_of "$1")" "drain " "controls of $1"; }
interrupted() {
	local i status=0
	for i in 1 2; do counting "wait$i" -n n2; done
	for i in n3 n4; do ctl block $i; done
	assert_status 1 ctl drain n1 # or n1 would take its jobs back; exit 1: they would end with n1
	lab sh n1 mosixctl drain n2 &
	wait_for 10 is_drained n2
	lab sh n1 pkill -INT -x mosixctl
	wait $! || status=$?
	fails [ "$status" = 0 ]
	is_drained n2 # although no command waits for the drain any more
	assert_eq "$(count_on 2)" 2
	ctl unblock n3
	wait_for 30 none_on 2
	counted wait1
	counted wait2
}
step "interrupting mosixctl ends the wait, but not the drain" interrupted

# While it waits, mosixctl reports why jobs cannot leave; they leave once the obstacle is gone.
says() { lab sh n1 grep -qE "$1" /root/drain.err; }
json_when_interrupted() { # JOB
	local status=0
	lab sh n1 timeout -s INT 1 mosixctl drain --json n2 >"$test_tmp/json" 2>"$test_tmp/err" || status=$?
	[ "$status" != 0 ] && stays "$1" False "n3 \(blocked" <"$test_tmp/json" && grep "the drain goes on" "$test_tmp/err"
}
drain_without_destination() {
	local id
	counting held -n n2
	counting waits -n n2
	id=$(job_id waits)
	ctl lock "$(job_id held)"
	ctl block n3
	lab sh n4 sh -c 'printf "[guests]\nmax = 0\n" >/etc/mosix/mosixd.conf; systemctl reload mosixd'
	assert_status 1 ctl drain -q n1 # n1 is home to jobs that would end with it
	lab sh n1 sh -c 'rm -f /root/drain.*; mosixctl drain n2 >/root/drain.out 2>/root/drain.err; echo $? >/root/drain.rc' &
	wait_for 10 says "job $id stays for now: no other node can take it: .*n1 \(drained\)"
	wait_for 10 says "n3 \(blocked[^)]*\), n4 \(blocked"
	says "job $(job_id held) stays: it is locked"
	says "even if you interrupt this command"
	on_node waits 2
	# The JSON lists the obstacles too, both with -W and when the command is interrupted.
	ctl drain --json -W n2 >"$test_tmp/json"
	stays "$id" False "n1 \(drained\)" <"$test_tmp/json"
	stays "$(job_id held)" True "locked" <"$test_tmp/json"
	wait_for 10 json_when_interrupted "$id"
	ctl unblock n3
	wait_for 20 on_node waits 3
	wait_for 10 lab sh n1 test -s /root/drain.rc
	assert_eq "$(lab sh n1 cat /root/drain.rc)" 1 "exit status with a job that is held"
	says "cannot leave where they are"
	counted waits
	counted held
}
# stays JOB HELD REGEX: checks the job's entry under "stays" in the JSON on standard input
stays() {
	python3 -c '
import json, re, sys
rows = [r for r in json.load(sys.stdin)["stays"] if r["job"] == sys.argv[1]]
assert rows and rows[0]["held"] == (sys.argv[2] == "True") and re.search(sys.argv[3], rows[0]["text"]), rows' "$@"
}
step "a drain with no destination reports the obstacles, and continues when they are gone" drain_without_destination

# ---------------------------------------------------------------- guests

blocks() {
	counting inside -n n2
	ctl block n2
	assert_match "$(lab sh -u alice n1 mosix-run -n n2 true 2>&1)" "takes no jobs of other nodes"
	restart_daemon n2
	assert_match "$(lab sh -u alice n1 mosix-run -n n2 true 2>&1)" "takes no jobs of other nodes"
	assert_eq "$(job_field inside node)" 2 "node of the guest that was already there"
	lab sh n2 mosix-run -n n2 true
	ctl unblock n2
	lab sh -u alice n1 mosix-run -n n2 true
}
step "a blocked node accepts no new guests and keeps its current ones" blocks

expels() {
	local i own
	for i in 1 2; do counting "guest$i" -n n2; done
	own=$(lab sh n2 mosix-run -d -n n2 sleep 1000)
	ctl expel n2
	none_on 2
	assert_match "$(lab sh n2 mosixctl ps --json)" "\"$own\""
	for i in 1 2; do
		job_goes_on "guest$i"
		counted "guest$i"
	done
	lab sh -u alice n1 mosix-run -n n2 true
	lab sh n2 mosixctl kill "$own"
}
step "expel sends the guests away but does not block new ones" expels

takes_guests() { # 0 or 1: checks whether n2 reports that it accepts guests
	lab sh n2 mosixctl metrics | grep "^mosix_node_flag{flag=\"no_guests\"} $((1 - $1))" >/dev/null
}
cancelled_expel() {
	local i
	counting kept -n n2
	for i in n3 n4; do ctl block $i; done
	assert_status 1 ctl drain -q n1 # n1 is home to jobs that would end with it
	lab sh n1 sh -c 'rm -f /root/expel.*; mosixctl expel n2 >/root/expel.err 2>&1; echo $? >/root/expel.rc' &
	wait_for 10 takes_guests 0
	ctl unblock n2
	wait_for 10 lab sh n1 test -s /root/expel.rc
	assert_eq "$(lab sh n1 cat /root/expel.rc)" 1 "exit status of a cancelled expel"
	assert_match "$(lab sh n1 cat /root/expel.err)" "takes jobs of other nodes again"
	takes_guests 1
	on_node kept 2
	counted kept
}
step "unblock cancels a waiting expel" cancelled_expel

at_most_one() { [ "$(count_on 2)" -le 1 ]; }
lowered_maximum() {
	local i
	for i in 1 2; do counting "more$i" -n n2; done
	lab sh n2 sh -c 'printf "[guests]\nmax = 1\n" >/etc/mosix/mosixd.conf; systemctl reload mosixd'
	wait_for 20 at_most_one
	sleep 2 # no other job may leave in this time
	assert_eq "$(count_on 2)" 1 "guests that may stay"
	for i in 1 2; do counted "more$i"; done
}
step "guests above a lowered maximum leave" lowered_maximum

brings() {
	local i
	for i in 2 3; do counting "back$i" -n n$i; done
	lab sh -u bob n1 mosix-run -d -J bobs -n n2 sleep 1000
	ctl_as alice bring
	for i in 2 3; do
		assert_eq "$(job_field "back$i" node)" 1 "node of back$i"
		counted "back$i"
	done
	assert_eq "$(job_field bobs node)" 2 "node of another user's job"
	ctl bring --all
	assert_eq "$(job_field bobs node)" 1
	ctl kill "$(job_id bobs)"
}
step "bring moves a user's own jobs home; with --all, root moves all jobs" brings

# ---------------------------------------------------------------- other settings

settings() {
	ctl stay n2
	ctl balance off n2
	ctl block n2
	assert_eq "$(controls_of n2)" "block stay balance-off "
	restart_daemon n2
	ctl unstay n2
	ctl unblock n2
	assert_eq "$(controls_of n2)" "balance-off "
	lab sh n2 sh -c 'printf "[balance]\nenabled = no\n" >/etc/mosix/mosixd.conf; systemctl reload mosixd'
	assert_match "$(ctl balance on n2 2>&1)" "mosixd.conf"
	lab sh n2 sh -c 'rm /etc/mosix/mosixd.conf; systemctl reload mosixd'
	ctl balance on n2
	assert_eq "$(controls_of n2)" ""
}
step "controls survive a restart, and cleared ones are removed" settings

speed_of() { # NODE: prints its speed as n1 knows it
	lab sh n1 mosixctl nodes --json | python3 -c '
import json, sys
print(*(n["speed"] for n in json.load(sys.stdin)["nodes"] if n["name"] == sys.argv[1]))' "$1"
}
speed_is() { [ "$(speed_of "$1")" = "$2" ]; }
speeds() {
	local measured
	measured=$(speed_of n2)
	assert_between "$measured" 100 1000000 "measured speed"
	ctl speed n2 $((measured * 2))
	wait_for 10 speed_is n2 $((measured * 2))
	restart_daemon n2
	wait_for 10 speed_is n2 $((measured * 2))
	ctl speed n2 0
	wait_for 10 speed_is n2 "$measured"
}
step "a speed that was set applies until it is cleared, also after a restart" speeds

bad_config() {
	local accepted
	# shellcheck disable=SC2016
	accepted=$(lab sh n2 sh -c 'for text; do
		printf "$text\n" >/etc/mosix/mosixd.conf
		mosixctl config check 2>&1 | grep -q "mosixd.conf:2" || echo "$text"
	done' - '[balance]\n'{'enabled = maybe','home_threshold = -1','hysteresis = x','frob = 1','residency = 1e9'} \
		'[guests]\nclasses = 1 8')
	assert_eq "$accepted" "" "wrong settings without a message"
	lab sh n2 sh -c "printf '[guests]\nclasses = 0 2 7\n[balance]\nenabled = yes\nhysteresis = 40\n' >/etc/mosix/mosixd.conf"
	lab sh n2 mosixctl config check
}
step "invalid settings are reported with file and line" bad_config

try "nothing is left" wait_for 10 no_leftovers
