#!/bin/bash
# Checks mosixd: it starts only when it should, links the nodes, keeps jobs across its own restart or death, answers
# users only about their own jobs, and supervises the file-system processes.
# everyday: mosixd: links, restarts, deputies, requests of users, its file-system processes
# campaign: a cut cable
# time limit: 400 s
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/jobs.sh
. "${0%/*}/jobs.sh"
relayed_output
lab_need 3
unbalanced

# restore: undoes the changes of a failed step
restore() {
	lab net n3 heal
	lab sh n1 sh -c '[ ! -e /etc/mosix/good.map ] || mv /etc/mosix/good.map /etc/mosix/mosix.map'
	lab sh n2 rm -f /etc/mosix/mosixd.conf
	lab sh n3 sh -c '[ ! -e /etc/mosix/good.key ] || mv /etc/mosix/good.key /etc/mosix/cluster.key
		chmod 600 /etc/mosix/cluster.key'
	each_node_up systemctl restart mosixd
}

# step NAME FUNCTION: like try, for a step that changes the configuration
step() { try "$@" || restore >/dev/null 2>&1; }

# ---------------------------------------------------------------- starting

refuses_users() {
	local out
	out=$(lab sh -u alice n1 /usr/sbin/mosixd 2>&1) && return 1
	assert_match "$out" "must run as root"
}
try "mosixd refuses to start as an ordinary user" refuses_users

refuses_twice() {
	local out
	out=$(lab sh n1 /usr/sbin/mosixd 2>&1) && return 1
	assert_match "$out" "Another mosixd runs"
}
try "a second mosixd refuses to start" refuses_twice

up_from_everywhere() {
	local a
	for a in n1 n2 n3; do
		lab sh $a mosixctl nodes --json | python3 -c '
import json, sys
nodes = json.load(sys.stdin)["nodes"]
sys.exit(not all(n["up"] for n in nodes if n["node"] <= 3))' || return 1
	done
}
try_or_end "every node sees all nodes as up" wait_for 10 up_from_everywhere

bad_key_mode() {
	lab sh n3 chmod 644 /etc/mosix/cluster.key
	fails lab sh n3 systemctl restart mosixd
	lab sh n3 chmod 600 /etc/mosix/cluster.key
	wait_for 20 lab sh n3 systemctl is-active mosixd
	wait_for 10 log_has n3 'cluster.key'
	wait_for 10 up_from_everywhere
}
step "mosixd refuses to start with a key that others can read" bad_key_mode

other_key() {
	lab sh n3 cp -a /etc/mosix/cluster.key /etc/mosix/good.key
	lab sh n3 sh -c 'head -c 32 /dev/zero | od -v -An -tx1 | tr -d " \n" >/etc/mosix/cluster.key; echo >>/etc/mosix/cluster.key'
	lab sh n3 systemctl restart mosixd
	wait_for 10 log_has n1 'n3.*(cluster key|handshake)'
	fails up_from_everywhere
	lab sh n3 mv /etc/mosix/good.key /etc/mosix/cluster.key
	lab sh n3 systemctl restart mosixd
	wait_for 10 up_from_everywhere
}
step "a node with another cluster key gets no link" other_key

bad_reload() {
	local before
	lab sh n1 cp /etc/mosix/mosix.map /etc/mosix/good.map
	lab sh n1 sh -c 'echo "this is no map" >>/etc/mosix/mosix.map'
	fails lab sh n1 systemctl reload mosixd
	wait_for 5 log_has n1 'not reloaded: /etc/mosix/mosix.map:[0-9]+:'
	wait_for 10 up_from_everywhere
	lab sh n1 mv /etc/mosix/good.map /etc/mosix/mosix.map
	before=$(log_count n1 'was reloaded')
	lab sh n1 systemctl reload mosixd
	wait_for 5 log_has n1 'was reloaded' "$before"
	up_from_everywhere
}
step "a map with an error is refused and the old one stays" bad_reload

n3_down() { # as n1 sees it
	lab sh n1 mosixctl nodes --json | python3 -c '
import json, sys
sys.exit([n["up"] for n in json.load(sys.stdin)["nodes"] if n["node"] == 3] != [False])'
}

cut_cable() {
	lab net n3 cut
	wait_for 10 n3_down
	lab net n3 heal
	wait_for 10 up_from_everywhere
}
! campaign || step "a cut cable and its repair are both noticed" cut_cable

# ---------------------------------------------------------------- the port

# strangers LEAST COUNT: opens connections from n2 to the port of n1 that do not speak the protocol. Waits until n1 has
# closed all that send garbage, and LEAST of COUNT silent ones. Prints how many silent ones were closed.
strangers() {
	lab sh n2 timeout 100 python3 -c '
import select, socket, sys

def dial(text=b""):
    s = socket.create_connection(("10.77.0.1", 7250))
    s.sendall(text)
    s.setblocking(False)
    return s

def closed(socks, least):
    gone = set()
    while len(gone) < least:
        for s in select.select([s for s in socks if s not in gone], [], [])[0]:
            try:
                if s.recv(100) != b"":
                    sys.exit("an answer to a stranger")
            except ConnectionResetError:
                pass
            gone.add(s)
    return len(gone)

closed([dial(b"GET / HTTP/1.1\r\nHost: n1\r\n\r\n"), dial(bytes(24)), dial(b"\xff" * 24)], 3)
print(closed([dial() for i in range(int(sys.argv[2]))], int(sys.argv[1])))' "$@"
}

port_is_guarded() {
	needs_fail_points
	test_number listener/preamble-seconds 600 n1
	assert_eq "$(strangers 24 40)" 24 "silent connections closed by the limit of 16 per address"
	lab sh n1 rm /run/mosix-fail/listener.preamble-seconds
	shorten listener/preamble-seconds 1 n1
	assert_eq "$(strangers 1 1)" 1 "silent connections closed by the timeout"
	up_from_everywhere
}
on_exit "lab sh n1 rm -rf /run/mosix-fail"
try "foreign clients get no reply and only a few connections" port_is_guarded

# ---------------------------------------------------------------- jobs across restarts

# count_start NAME [OPTION...]: starts a job that writes a number ten times a second, until count_end
count_start() {
	job_dir "$1"
	job_start "$@" -- "sh -c 'i=0; while [ ! -e stop ]; do echo \$i; i=\$((i+1)); sleep 0.1; done; exit 3'"
}
# count_end NAME: ends the job and checks that it has written each number once
count_end() {
	lab sh -u alice n1 touch "work/$1/stop"
	wait_for 10 job_ended "$1"
	assert_eq "$(lab sh n1 cat "$job_base/work/$1/rc")" 3 "exit status of $1"
	# shellcheck disable=SC2016
	lab sh n1 awk '$1 != NR - 1 { print "line", NR, $0; exit 1 } END { exit !NR }' "$job_base/work/$1/out"
}

kill_daemon() { kill_listed "$1" pidof mosixd; }
restart_daemon() { lab sh "$1" systemctl restart mosixd; }

survives() {
	local n
	for n in n1 n2; do count_start "keep-$n" -n $n; done
	for n in n1 n2; do
		"$1" $n
		wait_for 10 lab sh $n systemctl is-active mosixd
		job_goes_on keep-n1
		job_goes_on keep-n2
	done
	for n in n1 n2; do count_end "keep-$n"; done
}
lab sh -u alice n1 mkdir -p work
try "jobs survive a restart of mosixd at home and on their node" survives restart_daemon
try "jobs survive kill -9 of mosixd at home and on their node" survives kill_daemon

ends_while_away() {
	job_dir away
	job_start away -n n2 -- "sh -c 'echo begun; sleep 1000; echo ended; exit 4'"
	wait_for 10 lab sh n2 pgrep -x sleep
	lab sh n1 systemctl stop mosixd
	lab sh n2 pkill -x sleep
	wait_for 20 lab sh n2 sh -c '! pgrep -x mosix-init'
	lab sh n1 systemctl start mosixd
	wait_for 20 job_ended away
	assert_eq "$(lab sh n1 cat $job_base/work/away/out | xargs)" "begun ended" output
	assert_eq "$(lab sh n1 cat $job_base/work/away/rc)" 4 "exit status"
}
try "a job that ends while its home's daemon is down is not lost" ends_while_away

# ---------------------------------------------------------------- the deputy

nothing_runs() { lab sh "$1" sh -c '! pgrep -x mosix-guest && ! ls /run/mosix/guests | grep .'; }

deputy_dies() {
	job_dir deputy
	job_start deputy -n "$1" -- "sleep 1000"
	wait_for 5 lab sh "$1" pgrep -x mosix-guest
	lab sh n1 sh -c "kill -9 $(job_field deputy pid)"
	wait_for 10 nothing_runs "$1"
	wait_for 5 fails job_id deputy
}
try "killing the deputy ends its job" deputy_dies n1
try "killing the deputy ends its job on another node" deputy_dies n2

deputy_dies_unseen() {
	job_dir deputy
	job_start deputy -n n2 -- "sleep 1000"
	local pid
	pid=$(job_field deputy pid)
	lab sh n1 systemctl stop mosixd
	lab sh n1 kill -9 "$pid"
	lab sh n1 systemctl start mosixd
	wait_for 20 nothing_runs n2
}
try "killing the deputy while the daemon is down ends its job" deputy_dies_unseen

guest_dies() {
	job_dir guest
	job_start guest -n "$1" -- "sleep 1000"
	wait_for 5 lab sh "$1" pgrep -x mosix-guest
	lose_guests "$1"
	wait_for 10 job_ended guest
	wait_for 10 nothing_runs "$1"
	lab sh "$1" sh -c '! pgrep -x mosix-init'
	lab sh n1 grep -q lost $job_base/work/guest/err
}
try "a job whose guest and standby are killed is reported as lost" guest_dies n1
try "and so is one on another node" guest_dies n2

spare_ready() { lab sh n1 pgrep -x mosix-spare; }

spare_dies() {
	wait_for 5 spare_ready
	lab sh n1 sh -c 'kill -9 $(pgrep -x mosix-spare)'
	assert_eq "$(lab sh n1 mosix-run -h echo one)" one "output of a job without a spare guest"
	wait_for 5 spare_ready
	assert_eq "$(lab sh n1 mosix-run -h echo two)" two "output of a job with a spare guest"
}
try "a killed spare guest process is replaced" spare_dies

# A job must see file systems that were mounted while its spare guest was waiting.
spare_outdated() {
	wait_for 5 spare_ready
	lab sh n1 sh -c 'mkdir -p /mnt/a && mount -t tmpfs a /mnt/a && mount --make-private /mnt/a &&
		mkdir /mnt/a/b && mount -t tmpfs b /mnt/a/b && echo text >/mnt/a/b/file'
	assert_eq "$(lab sh n1 mosix-run -h cat /mnt/a/b/file)" text "a file on a new mount"
	assert_eq "$(lab sh n1 mosix-run -n 2 cat /mnt/a/b/file)" text "the file, read on n2"
	lab sh n1 umount -l /mnt/a/b /mnt/a
}
try "a spare guest from before a mount is not used" spare_outdated

node_reboots() {
	job_dir reboot
	job_start reboot -n n3 -- "sleep 1000"
	runs() { assert_eq "$(job_field reboot state)" running; }
	wait_for 10 runs
	lab kill n3
	wait_for 10 n3_down
	assert_eq "$(job_field reboot state)" unreachable "state"
	lab start n3
	wait_for 20 job_ended reboot
	lab sh n1 grep -q lost $job_base/work/reboot/err
	wait_for 10 up_from_everywhere
}
try "a job is lost with its node" node_reboots

detached() {
	local id
	id=$(lab sh -u alice n1 mosix-run -d -J detached -n n2 sleep 1000)
	assert_eq "$(job_field detached job)" "$id"
	restart_daemon n1
	wait_for 10 job_id detached
	lab sh -u alice n1 mosixctl kill "$id"
	wait_for 10 fails job_id detached
	wait_for 10 nothing_runs n2
}
try "a detached job has no deputy and ends on mosixctl kill" detached

# ---------------------------------------------------------------- requests

own_jobs_only() {
	local id pid
	job_dir mine
	job_start mine -- "sleep 1000"
	id=$(job_id mine)
	pid=$(job_field mine pid)
	lab sh -u bob n1 mosixctl ps --json | fails grep -q '"mine"'
	assert_status 1 lab sh -u bob n1 mosixctl ps --all --json | fails grep -q '"mine"'
	fails lab sh -u bob n1 mosixctl kill "$id" 2>&1 | grep -q "no job"
	fails lab sh -u bob n1 mosixctl kill "$pid" 2>&1 | grep -q "belongs to no job"
	fails lab sh -u bob n1 mosixctl explain "$id"
	fails lab sh -u bob n1 mosixctl migrate "$id" n2
	fails lab sh -u bob n2 mosixctl kill "$id" 2>&1 | grep -q "no job"
	wait_for 10 lab sh -u alice n2 mosixctl explain "$id"
	lab sh -u alice n2 mosixctl kill -TERM "$id"
	wait_for 10 job_ended mine
	assert_eq "$(lab sh n1 cat $job_base/work/mine/rc)" 143 "exit status"
}
try "users see and control only their own jobs, from any node" own_jobs_only

by_process() {
	local pid
	job_dir process
	job_start process -- "sleep 1000"
	lab sh -u alice n1 mosixctl migrate "$(job_field process pid)" n2
	assert_eq "$(job_field process node)" 2
	pid=$(lab sh n2 pgrep -x sleep)
	lab sh -u alice n2 mosixctl migrate "$pid" home
	assert_eq "$(job_field process node)" 1
	assert_eq "$(job_field process moves)" 2 moves
	lab sh n1 mosixctl kill "$(job_id process)"
	wait_for 10 job_ended process
}
try "a job can be named by the pid of its deputy or of one of its processes" by_process

refuse_guests() {
	local before
	before=$(log_count n2 'was reloaded')
	job_dir refused
	lab sh n2 sh -c 'printf "[guests]\nmax = 0\n" >/etc/mosix/mosixd.conf; systemctl reload mosixd'
	wait_for 5 log_has n2 'was reloaded' "$before"
	assert_match "$(lab sh -u alice n1 mosix-run -n n2 true 2>&1)" "takes no jobs of other nodes"
	job_start refused -- "sleep 1000"
	assert_match "$(lab sh n1 mosixctl migrate "$(job_id refused)" n2 2>&1)" \
		"takes no jobs of other nodes"
	assert_eq "$(job_field refused state)" running
	lab sh n2 sh -c 'rm /etc/mosix/mosixd.conf; systemctl reload mosixd'
	lab sh n1 mosixctl kill "$(job_id refused)"
	wait_for 10 job_ended refused
}
step "a node can refuse the jobs of other nodes" refuse_guests

locked() {
	job_dir locked
	job_start locked -L -- "sleep 1000"
	assert_match "$(lab sh n1 mosixctl migrate "$(job_id locked)" n2 2>&1)" "locked"
	lab sh n1 mosixctl kill "$(job_id locked)"
	wait_for 10 job_ended locked
}
try "a locked job does not move" locked

move_many() {
	local i ids=() pids=()
	for i in 1 2 3 4; do
		count_start "many$i"
		ids+=("$(job_id "many$i")")
	done
	for i in "${ids[@]}"; do
		lab sh n1 mosixctl migrate "$i" n2 &
		pids+=($!)
	done
	for i in "${pids[@]}"; do wait "$i"; done
	for i in 1 2 3 4; do
		assert_eq "$(job_field "many$i" node)" 2
	done
	for i in 1 2 3 4; do count_end "many$i"; done
}
try "several jobs move at the same time" move_many

# ---------------------------------------------------------------- the log

logs_ends() {
	local id
	count_start exits -n n2
	id=$(job_id exits)
	count_end exits
	wait_for 10 log_has n1 "^Job $id has ended: it exited with status 3$"
	count_start shot -n n2
	id=$(job_id shot)
	lab sh n1 mosixctl kill -KILL "$id"
	wait_for 10 log_has n1 "^Job $id has ended: it was killed by SIGKILL$"
	wait_for 10 job_ended shot
}
try "mosixd logs in words how a job has ended" logs_ends

# steps NODE SUBJECT: prints the changes of state that NODE has logged for SUBJECT, in one line
steps() {
	lab sh -x "$1" journalctl -q -b -o cat -u mosixd | sed -nE "s/^$2: (\w+) -> (\w+)$/\1>\2/p" | paste -sd' '
}
has_steps() { assert_match "$(steps "$1" "$2")" "$3" "steps of $2 on $1"; }

logs_steps() {
	local id n
	for n in n1 n2; do
		lab sh $n sh -c 'printf "[log]\nlevel = debug\n" >>/etc/mosix/mosixd.conf; systemctl reload mosixd'
	done
	count_start steps -n n1
	id=$(job_id steps)
	job_move steps n2
	count_end steps
	wait_for 10 has_steps n1 "Job $id" '^STARTING>RUNNING RUNNING>MOVING MOVING>RUNNING RUNNING>ENDED ENDED>GONE$'
	has_steps n1 "Copy $id.1" '^new>starting starting>running .*running>dumping dumping>dumped$'
	has_steps n1 "Move [0-9:]+ of job $id .arbiter." 'MOVING>.*>DONE$'
	wait_for 10 has_steps n2 "Copy $id.2" '^new>restoring restoring>ready ready>running running>ended$'
	lab sh n3 systemctl stop mosixd
	wait_for 30 has_steps n1 "Node 3" 'alive>(suspect|left)'
	lab sh n3 systemctl start mosixd
	wait_for 20 has_steps n1 "Node 3" '>alive$'
	assert_eq "$(lab sh n1 journalctl -q -b -o cat -u mosixd -p info | grep -e ' -> ')" "" "steps above level debug"
}
try "mosixd logs each step of jobs, copies, moves and nodes at level debug" logs_steps
for n in n1 n2; do
	lab sh $n sh -c 'sed -i "/^\[log\]$/{N;/\nlevel = debug$/d}" /etc/mosix/mosixd.conf; systemctl reload mosixd'
done

# ---------------------------------------------------------------- file systems

mfs_back() { lab sh n1 test -d /run/mosix/mfs/2/etc; }

mfs_dies() {
	kill_listed n1 pidof "$1"
	wait_for 10 lab sh n1 pidof "$1"
	wait_for 10 mfs_back
	wait_for 10 lab sh n2 test -d /run/mosix/mfs/1/etc
}
try "mosix-mfs is started again when it dies" mfs_dies mosix-mfs
try "mosix-mfsd is started again when it dies" mfs_dies mosix-mfsd

# The daemon learns the status only of its own children, such as the server that the last step made it start.
logs_helper_end() {
	mfs_dies mosix-mfsd
	wait_for 10 log_has n1 '^mosix-mfsd .process [0-9]+. was killed by SIGKILL; restarting it$'
}
try "mosixd logs in words how mosix-mfsd has ended" logs_helper_end

mfs_kept() {
	local before
	before=$(lab sh n1 sh -c 'pidof mosix-mfs mosix-mfsd')
	kill_daemon n1
	wait_for 10 lab sh n1 systemctl is-active mosixd
	wait_for 10 log_has n1 'mosix-mfs is back'
	assert_eq "$(lab sh n1 sh -c 'pidof mosix-mfs mosix-mfsd')" "$before" "processes"
	mfs_back
}
try "mosix-mfs and mosix-mfsd survive the death of mosixd" mfs_kept

try "nothing is left" wait_for 10 no_leftovers
