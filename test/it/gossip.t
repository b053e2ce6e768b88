#!/bin/bash
# Checks gossip and membership: joining by a seed, leaving, death and partitions; a new key; nodes that leave the map or
# keep no state across a boot; datagrams that are forged, replayed or use another key; and the jobs of dead nodes.
# test/unit/policy/test_gossip.c checks the speed and traffic of gossip with a simulated clock.
# everyday: membership: joining, leaving, death, a partition, foreign datagrams, links in a large cluster
# campaign: more ways to leave, to hang and to return; a foreign key; measured traffic
# time limit: 500 s
# shellcheck source=test/it/lib.sh
. "$(dirname "$(realpath "$0")")/lib.sh"
# shellcheck source=test/it/jobs.sh
. "$(dirname "$(realpath "$0")")/jobs.sh"
relayed_output

lab_need 4
needs_fail_points
lab sh -u alice n1 mkdir -p work

# all_see OTHER STATE NODE...: succeeds if each NODE sees OTHER in STATE
all_see() {
	local other=$1 state=$2 n
	shift 2
	for n; do
		[ "$(see "$n" "$other")" = "$state" ] || return 1
	done
}

all_alive() {
	local n
	for n in n1 n2 n3 n4; do
		[ "$(states $n)" = "alive alive alive alive" ] || return 1
	done
}

metric() { # NODE NAME-AND-LABELS
	lab sh "$1" mosixctl metrics | awk -v name="$2" '$1 == name { print int($2) }'
}

# ---------------------------------------------------------------- a seed

configure() {
	local n
	for n in n1 n2 n3 n4; do
		lab sh $n sh -c "systemctl stop mosixd && cp -a /etc/mosix /root/mosix.good
			printf '[cluster]\nseeds = 10.77.0.1\ngrace = 1\n[balance]\nenabled = no\n' >/etc/mosix/mosixd.conf
			rm -f /var/lib/mosix/node" &
	done
	wait
	# n1 to n3 have a map that lists only them. n4 has no map, and the others have never heard of it.
	for n in n1 n2 n3; do
		lab sh $n sh -c 'echo "1 10.77.0.1 3 n" >/etc/mosix/mosix.map; systemctl start mosixd'
	done
	lab sh n4 rm /etc/mosix/mosix.map
}
restore() {
	local n
	for n in n1 n2 n3 n4; do
		lab sh $n sh -c 'rm -rf /etc/mosix && mv /root/mosix.good /etc/mosix && systemctl restart mosixd
			rm -rf /run/mosix-fail' &
	done
	wait
}
on_exit "restore >/dev/null 2>&1"

address_of() { # NODE OTHER: prints the address that NODE has for OTHER
	lab sh -x "$1" mosixctl nodes --json | python3 -c '
import json, sys
print(*[n["address"] for n in json.load(sys.stdin)["nodes"] if n["name"] == sys.argv[1]])' "$2"
}

join() {
	local n
	configure
	wait_for 10 all_see n3 alive n1 n2
	assert_eq "$(see n1 n4)" "" "n4 before it joined"
	lab sh n4 systemctl start mosixd
	wait_for 10 all_alive
	# A node may hear that another one is alive before it has that node's card, with its name and address.
	wait_for 10 all_see n4 alive n1 n2 n3
	for n in n1 n2 n3; do wait_for 10 all_see $n alive n4; done
	assert_eq "$(address_of n2 n4)" 10.77.0.4
}
try "a node without a map joins through one seed, and all nodes learn of it" join

new_node_runs_jobs() {
	assert_eq "$(lab sh -u alice n2 mosix-run -n n4 cat /etc/hostname)" "$(lab sh n2 cat /etc/hostname)"
	assert_eq "$(lab sh -u alice n4 mosix-run -n n3 cat /etc/hostname)" "$(lab sh n4 cat /etc/hostname)"
}
try "the new node runs jobs of others, and its jobs run elsewhere" new_node_runs_jobs

keeps_number() {
	local before
	before=$(lab sh n4 cat /var/lib/mosix/node)
	lab sh n4 systemctl restart mosixd
	wait_for 10 all_alive
	assert_eq "$(lab sh n4 cat /var/lib/mosix/node)" "$before"
}
try "the new node keeps its number across a restart" keeps_number

# As at a boot, another network card gets its address first.
late_address() {
	local address
	address=$(lab sh n4 ip -brief -4 address show eth0 | awk '{ print $3 }')
	trap "lab sh n4 sh -c 'ip address del 192.0.2.4/32 dev lo; rm /root/routes'" EXIT
	lab sh n4 sh -ec "systemctl stop mosixd; ip route save >/root/routes
		ip address del $address dev eth0; ip address add 192.0.2.4/32 dev lo
		systemctl start mosixd
		ip address add $address dev eth0; ip route restore </root/routes"
	wait_for 10 log_has n4 "address is now ${address%/*}"
	wait_for 10 all_alive
	wait_for 10 no_link_down
	assert_eq "$(address_of n1 n4)" "${address%/*}"
}
try "a node that starts before it has its address finds the cluster" late_address

unit=/run/systemd/system/mosixd.service.d/unsupervised.conf
supervise_again() {
	lab sh n4 sh -c "ip address del 192.0.2.4/32 dev lo; rm /root/routes $unit
		systemctl daemon-reload; systemctl restart mosixd"
	wait_for 10 all_alive
}

# Nobody would start this daemon again, so it must not exit.
late_address_unsupervised() {
	local address pid
	address=$(lab sh n4 ip -brief -4 address show eth0 | awk '{ print $3 }')
	trap supervise_again EXIT
	lab sh n4 sh -ec "systemctl stop mosixd; ip route save >/root/routes; mkdir -p ${unit%/*}
		printf '%s\n' [Service] Type=exec Restart=no UnsetEnvironment=NOTIFY_SOCKET >$unit
		systemctl daemon-reload
		ip address del $address dev eth0; ip address add 192.0.2.4/32 dev lo
		systemctl start mosixd"
	wait_for 10 lab sh n4 mosixctl nodes
	pid=$(lab sh n4 systemctl show -P MainPID mosixd)
	lab sh n4 sh -ec "ip address add $address dev eth0; ip route restore </root/routes"
	wait_for 10 log_has n4 "address is now ${address%/*}: restart mosixd to use it"
	lab sh n4 mosixctl nodes
	assert_eq "$(lab sh n4 systemctl show -P MainPID mosixd)" "$pid"
}
! campaign || try "without a service manager, the daemon only asks for a restart" late_address_unsupervised

# A node that is configured with another node's number logs the conflict and disturbs no other node.
same_number() {
	lab sh n4 sh -c 'systemctl stop mosixd; cp /etc/mosix/mosixd.conf /root/mosixd.conf.good
		cp /var/lib/mosix/node /root/node.good; rm /var/lib/mosix/node
		printf "[node]\nnumber = 2\n" >>/etc/mosix/mosixd.conf; systemctl start mosixd'
	wait_for 20 log_has n4 'Another machine has number 2 as well: give one of them another'
	assert_eq "$(address_of n1 n2) $(address_of n3 n2)" "10.77.0.2 10.77.0.2" "address of n2 on n1 and n3"
	all_see n2 alive n1 n3
	assert_eq "$(lab sh -u alice n1 mosix-run -n n2 sh -c 'echo it runs')" "it runs"
	lab sh n4 sh -c 'systemctl stop mosixd; mv /root/mosixd.conf.good /etc/mosix/mosixd.conf
		mv /root/node.good /var/lib/mosix/node; systemctl start mosixd'
	wait_for 20 all_alive
}
try "a node with a duplicate number reports the conflict" same_number

# ---------------------------------------------------------------- leaving, death, a hung node

leave() {
	lab sh n4 systemctl kill -s PWR --kill-whom=main mosixd
	wait_for 5 all_see n4 left n1 n2 n3
	lab sh n4 systemctl restart mosixd
	wait_for 10 all_alive
}
try "a node leaves cleanly and comes back" leave

# The node returns at various moments between two gossip steps (0.5 s) and between two attempts to reach it.
returns() {
	local pause
	for pause in 0 0.1 0.2 0.3 0.4 0.5; do
		lab sh n4 systemctl kill -s PWR --kill-whom=main mosixd
		wait_for 5 all_see n4 left n1 n2 n3
		lab sh n4 sh -c "systemctl stop mosixd && sleep $pause && systemctl start mosixd"
		wait_for 10 all_alive || {
			echo "after it was away for $pause s"
			return 1
		}
	done
}
! campaign || try "a node that has left can come back at any moment" returns

is_off() { lab ls | awk '$1 == "n4" { print $3 }' | grep -qv up; }
shut_down() {
	lab sh n4 systemctl poweroff
	wait_for 30 all_see n4 left n1 n2 n3
	wait_for 60 is_off
	lab start n4
	wait_for 20 all_alive
}
! campaign || try "a node that is shut down leaves cleanly and comes back" shut_down

hung() {
	lab freeze n2
	wait_for 20 all_see n2 dead n1 n3 n4
	lab thaw n2
	wait_for 15 all_alive
}
! campaign || try "a hung node is declared dead, and alive again when it resumes" hung

# ---------------------------------------------------------------- jobs of dead nodes

# number_of NODE: prints the node's number; that of n4 differs from the one in the original map
number_of() {
	lab sh -x n1 mosixctl nodes --json | python3 -c '
import json, sys
print(*[n["node"] for n in json.load(sys.stdin)["nodes"] if n["name"] == sys.argv[1]])' "$1"
}
at() { [ "$(job_field "$1" node)" = "$(number_of "$2")" ]; }
# guests_frozen NODE: succeeds if a copy on NODE is frozen
guests_frozen() { lab sh "$1" sh -c 'grep -qx 1 /sys/fs/cgroup/mosix-jobs.service/jobs/*/cgroup.freeze'; }
no_guests() { lab sh "$1" sh -c '! ls -d /sys/fs/cgroup/mosix-jobs.service/jobs/*.*/'; }

killed() {
	shorten dead-nodes/margin-ms 0
	job_dir lost
	job_start lost -n n3 -- "sleep 1000"
	lab sh -u alice n1 mosix-run -d -n n3 sleep 1000 >"$test_tmp/detached"
	lab sh -u alice n3 sh -c 'setsid -f mosix-run -n n2 sleep 1000 </dev/null >/dev/null 2>&1'
	wait_for 10 fails no_guests n2
	runs() { assert_eq "$(job_field lost state)" running; }
	wait_for 10 runs
	lab kill n3
	wait_for 20 all_see n3 dead n1 n2 n4
}
try_or_end "all nodes see a killed node as dead" killed

lost_job() {
	wait_for 20 job_ended lost
	assert_match "$(lab sh n1 cat "$job_base/work/lost/err")" "n3.* is dead"
}
try "the deputy reports that its job was lost with its node" lost_job
try "a guest whose home has died is ended" wait_for 20 no_guests n2

detached_job_waits() {
	local job
	job=$(<"$test_tmp/detached")
	assert_match "$(lab sh -u alice n1 mosixctl ps | grep "^$job ")" unreachable
	lab sh -u alice n1 mosixctl kill -KILL "$job"
	assert_status 125 lab sh -u alice n1 mosixctl wait "$job"
}
try "a detached job waits for its node, unless it is killed" detached_job_waits

dead_node_returns() {
	lab start n3
	wait_for 20 all_alive
}
try_or_end "a dead node rejoins when it boots" dead_node_returns

heal() { lab net n3 heal; }
on_exit heal
# count_start: starts a job on n3 that writes a number ten times a second
count_start() {
	job_dir alone
	job_start alone -n n3 -- "bash -c 'for ((i = 1; i < 100000; i++)); do echo \$i; sleep 0.1; done'"
	wait_for 10 at alone n3
	wait_for 10 job_more_lines alone 0
}
# counted_on: checks that the job still runs on n3 and has not lost or repeated a number, and ends it
counted_on() {
	assert_eq "$(job_field alone state) $(job_field alone node)" "running 3"
	job_goes_on alone
	lab sh -u alice n1 mosixctl kill "$(job_id alone)"
	wait_for 10 job_ended alone
	# shellcheck disable=SC2016
	lab sh n1 awk '$1 != NR { exit 1 }' "$job_base/work/alone/out"
}

partition() {
	split() { all_see n3 dead n1 n2 n4 && all_see n1 dead n3 && all_see n2 dead n3 && all_see n4 dead n3; }
	test_number dead-nodes/end-graces 100000 # no node may give up the job during this step
	count_start
	lab net n3 cut
	wait_for 20 split
	all_see n2 alive n1 n4
	wait_for 10 guests_frozen n3
	heal
	wait_for 10 all_alive
	thawed() { ! guests_frozen n3; }
	wait_for 15 thawed
	counted_on
}
try "a partition is seen on both sides; a guest is frozen until its home is back" partition

# backs_off: succeeds if n1's link to n3 has ended, or if TCP will not try again before the link times out
backs_off() {
	! no_link_down || [[ $(lab sh n1 sh -c 'ss -Htnip dst 10.77.0.3 | grep -A 1 \"mosixd\"') =~ backoff:[4-9] ]]
}

short_cut() {
	local job killer
	job=$(lab sh -u alice n3 mosix-run -d -n n3 sleep 1000)
	on_exit "lab sh n3 nft delete table inet short_cut 2>/dev/null"
	lab sh n3 nft 'add table inet short_cut; add chain inet short_cut in { type filter hook input priority 0; }
		add rule inet short_cut in ip saddr 10.77.0.1 ip protocol tcp drop'
	wait_for 10 backs_off
	lab sh n3 nft delete table inet short_cut
	lab sh -u alice n1 mosixctl kill "$job" &
	killer=$!
	assert_eq "$(lab sh -u alice n1 mosix-run -n n3 echo once)" once
	wait $killer
	assert_status 143 lab sh -u alice n3 mosixctl wait "$job"
}
try "a start and a request succeed just after a cut, although the old link then times out" short_cut

killed_without_link() {
	local deputy
	lab sh n3 nft 'add table inet short_cut; add chain inet short_cut in { type filter hook input priority 0; }
		add rule inet short_cut in ip saddr 10.77.0.1 ip protocol tcp drop'
	wait_for 10 is_unlinked
	job_dir unsent
	job_start unsent -n n3 -- true
	deputy=$(job_field unsent pid)
	lab sh n1 kill -KILL "$deputy"
	lab sh n3 nft delete table inet short_cut
	wait_for 20 no_link_down
	wait_for 10 fails job_id unsent
}
is_unlinked() { lab sh n1 mosixctl nodes | grep -q unlinked; }
! campaign || try "a job that is killed while its start waits for a link does not stay listed" killed_without_link

# The new daemon cannot ask home whether the copy is still wanted, so it keeps the copy until home is back.
restarted_meanwhile() {
	count_start
	lab net n3 cut
	lab sh n3 systemctl restart mosixd
	wait_for 10 lab sh n3 mosixctl status
	heal
	wait_for 20 all_alive
	counted_on
}
try "a daemon that restarts while a guest's home is unreachable keeps the guest" restarted_meanwhile

# ---------------------------------------------------------------- a new key, a new map

# note NODE OTHER PATTERN: succeeds if the problem that NODE reports about OTHER matches PATTERN
note() {
	lab sh -x "$1" mosixctl nodes --json | python3 -c '
import json, re, sys
nodes = {n["name"]: n["problem"] or "" for n in json.load(sys.stdin)["nodes"]}
print(nodes)
sys.exit(not re.search(sys.argv[2], nodes[sys.argv[1]]))' "$2" "$3"
}
reload() { lab sh "$1" mosixd --reload; }

# make_key: creates a new key on n1 and prints it; give_key installs it on the other nodes
make_key() {
	lab sh n1 sh -c 'rm /etc/mosix/cluster.key; mosixctl keygen >&2; cat /etc/mosix/cluster.key; mosixd --reload >&2'
}
give_key() { # KEY
	local n
	for n in n2 n3 n4; do
		lab sh $n sh -c 'echo "$0" >/etc/mosix/cluster.key' "$1"
		reload $n
	done
}

# While the keys differ, both sides report it. Afterwards jobs continue where they are.
new_key() {
	local n key
	thawed() { ! guests_frozen n3; }
	test_number dead-nodes/end-graces 100000
	count_start
	key=$(make_key)
	for n in n2 n3 n4; do
		wait_for 10 note n1 $n 'another cluster key'
		wait_for 10 note $n n1 'another cluster key'
	done
	give_key "$key"
	wait_for 20 all_alive
	for n in n2 n3 n4; do wait_for 10 note n1 $n '^$'; done
	wait_for 15 thawed
	counted_on
	assert_eq "$(lab sh -u alice n1 mosix-run -n n4 echo there)" there
}
try "the cluster key can be replaced while jobs run" new_key

files_with_old_key() {
	local key
	files() { lab sh n2 timeout 2 stat -f /run/mosix/mfs/1/; }
	files
	key=$(make_key)
	wait_for 20 fails files
	give_key "$key"
	wait_for 20 files
	wait_for 20 all_alive
}
try "a node with the old key loses access to the others' files after the grace period" files_with_old_key

# set_map NODE LINES: replaces the node's map until old_map NODE restores it
set_map() {
	lab sh "$1" sh -c 'cp -n /etc/mosix/mosix.map /root/map.good; printf "$0" >/etc/mosix/mosix.map' "$2"
	reload "$1"
}
old_map() {
	lab sh "$1" sh -c '[ ! -e /root/map.good ] || mv /root/map.good /etc/mosix/mosix.map'
	reload "$1"
}
# datagrams in|out: prints how many datagrams n1 has received from n3, or sent to it, since the counters were created
datagrams() { lab sh n1 nft list chain ip counted "$1" | grep -oP 'packets \K[0-9]+'; }

# n3 keeps running and sending, and n4, which has no map, keeps gossiping about it.
out_of_map() {
	local n
	for n in n1 n2; do set_map $n "1 10.77.0.1 2 n\\n"; done
	lab sh n1 nft 'add table ip counted
		add chain ip counted in { type filter hook input priority 0; }
		add chain ip counted out { type filter hook output priority 0; }
		add rule ip counted in udp sport 7250 ip saddr 10.77.0.3 counter
		add rule ip counted out udp dport 7250 ip daddr 10.77.0.3 counter'
	forgotten() { [ "$(see n1 n3)$(see n2 n3)" = "" ] && lab sh n1 sh -c '! ls /run/mosix/mfs | grep -x n3'; }
	insists() { [ "$(datagrams in)" -gt "$1" ]; }
	forgotten
	wait_for 20 insists 4
	lab sh n1 systemctl restart mosixd
	wait_for 10 all_see n4 alive n1
	wait_for 20 insists $(($(datagrams in) + 4))
	forgotten
	assert_eq "$(datagrams out)" 0 "datagrams that n1 sent to n3"
}
back_in_map() {
	lab sh n1 nft delete table ip counted || true
	old_map n1
	old_map n2
	wait_for 20 all_alive
}
try "a node that is removed from the map is forgotten" out_of_map
try "the node is back when the map lists it again" back_in_map

firewall() { # PROTOCOL: makes n2 drop that protocol on port 7250
	lab sh n2 nft "add table ip closed; add chain ip closed in { type filter hook input priority 0; }
		add rule ip closed in $1 dport 7250 drop"
}
open_firewall() { lab sh n2 nft delete table ip closed; }
on_exit "open_firewall >/dev/null 2>&1"

closed_ports() {
	firewall udp
	lab sh n2 systemctl restart mosixd
	wait_for 30 note n1 n2 'UDP port 7250 does not answer'
	wait_for 30 note n2 n1 'UDP port 7250 does not answer'
	open_firewall
	wait_for 20 all_alive
	wait_for 10 note n1 n2 '^$'
	firewall tcp
	lab sh n2 systemctl restart mosixd
	wait_for 30 note n1 n2 'TCP port 7250 does not answer'
	wait_for 30 note n2 n1 'does not reach TCP port 7250 of this node'
	assert_match "$(fails lab sh n1 mosixctl unblock n2 2>&1)" 'n2 cannot be reached: TCP port 7250 does not answer'
	open_firewall
	# n2 is alive, but the link is not up yet: the request waits for it.
	lab sh n1 mosixctl unblock n2
	wait_for 20 note n1 n2 '^$'
	wait_for 20 note n2 n1 '^$'
}
try "both sides report a port that a firewall blocks" closed_ports

# On n2 the name of n3 resolves to 127.0.1.1, so n2 learns the real address from the other nodes.
wrong_hosts() {
	lab sh n2 sh -c 'cp /etc/hosts /root/hosts.good; printf "127.0.0.1 localhost\n127.0.1.1 third\n" >/etc/hosts'
	set_map n2 "1 10.77.0.1 2 n\\n3 third 1 n3\\n"
	wait_for 20 all_alive
	wait_for 10 note n2 n3 '^$'
	assert_eq "$(address_of n2 n3)" 10.77.0.3
	lab net n2 cut # so that no other node can supply the address
	lab sh n2 systemctl restart mosixd
	wait_for 10 note n2 n3 'resolves to 127.0.1.1'
}
right_hosts() {
	lab net n2 heal
	lab sh n2 mv /root/hosts.good /etc/hosts
	old_map n2
	wait_for 20 all_alive
}
try "a node whose name resolves to 127.0.1.1 is found through gossip" wrong_hosts
try "the node is found again with the correct map" right_hosts

# ---------------------------------------------------------------- diskless nodes

boot_anew() {
	lab kill n4
	lab start n4
	wait_for 30 all_alive
}

diskless() {
	local number
	number=$(lab sh n4 cut -d' ' -f1 /var/lib/mosix/node)
	# Simulate a machine that boots from an image: the same files each time, and state only in memory.
	lab sh n4 sh -c 'rm -rf /var/lib/mosix/*; echo "tmpfs /var/lib/mosix tmpfs mode=700 0 0" >>/etc/fstab'
	on_exit "lab sh n4 sh -c 'sed -i /tmpfs.mode=700/d /etc/fstab; umount -l /var/lib/mosix' >/dev/null 2>&1"
	boot_anew
	assert_eq "$(lab sh n4 findmnt -no FSTYPE /var/lib/mosix)" tmpfs
	assert_eq "$(lab sh n4 cut -d' ' -f1 /var/lib/mosix/node)" "$number" "its number"
	assert_eq "$(lab sh -u alice n1 mosix-run -n n4 echo there)" there
	assert_eq "$(lab sh -u alice n4 mosix-run -n n2 echo there)" there
}
try "a diskless node gets the same number after a boot, and runs jobs" diskless

# Machines that boot copies of one image share a host name, and perhaps the file with the node's identity.
same_image() {
	local number
	number=$(lab sh n4 cut -d' ' -f1 /var/lib/mosix/node)
	lab sh n4 sh -c 'hostname n3; echo "3 0123456789abcdef 10.77.0.3 2:0:0:0:0:99" >/var/lib/mosix/node
		systemctl restart mosixd'
	wait_for 20 all_see "n3-$number" alive n1 n2
	assert_eq "$(address_of n1 n3)" 10.77.0.3
	assert_eq "$(lab sh -u alice n1 mosix-run -n "n3-$number" echo there)" there
	lab sh n4 sh -c 'hostname n4; systemctl restart mosixd'
	wait_for 20 all_see n4 alive n1 n2 n3
}
try "machines that run copies of one image are told apart" same_image

# ---------------------------------------------------------------- hostile datagrams

# beliefs: prints n1's view of the cluster, without the values that change by themselves
beliefs() {
	lab sh n1 mosixctl nodes --json | python3 -c '
import json, sys
for n in json.load(sys.stdin)["nodes"]:
    print(*[n[k] for k in ("node", "name", "address", "up", "state", "incarnation", "problem")])'
}

refused() { metric n1 mosix_gossip_refused_datagrams_total; }

# replay LEAST: sends n1 the captured datagrams and variants of them. n1 must refuse at least LEAST, and its view of the
# cluster must not change.
replay() {
	local before
	before=$(refused)
	beliefs >"$test_tmp/beliefs"
	lab sh n2 python3 /root/gossip_replay.py replay /root/captured 10.77.0.1
	beliefs | diff "$test_tmp/beliefs" -
	echo "refused: $(($(refused) - before))"
	[ $(($(refused) - before)) -ge "$1" ]
}

# Captures gossip on n2 for a while, then sends it to n1 again: unchanged, modified, truncated and reordered.
hostile_datagrams() {
	local before after alive_before sent_before sent_after count=12
	! campaign || count=40
	alive_before=$(log_count n1 ' is (dead|left|alive)')
	lab push n2 "$test_dir/gossip_replay.py" /root/gossip_replay.py
	lab sh n2 python3 /root/gossip_replay.py capture /root/captured "$count"
	# Replay to the mosixd that ran during the capture.
	before=$(lab sh n1 systemctl show -p MainPID --value mosixd)
	sent_before=$(metric n1 'mosix_gossip_bytes_total{direction="sent"}')
	replay $((10 * count))
	sent_after=$(metric n1 'mosix_gossip_bytes_total{direction="sent"}')
	after=$(lab sh n1 systemctl show -p MainPID --value mosixd)
	assert_eq "$after" "$before" "process of mosixd"
	all_alive
	assert_eq "$(log_count n1 ' is (dead|left|alive)')" "$alive_before" "changes that n1 saw"
	echo "answers: $((sent_after - sent_before)) bytes"
	# Replay to a restarted mosixd.
	lab sh n1 systemctl restart mosixd
	wait_for 10 all_alive
	alive_before=$(log_count n1 ' is (dead|left|alive)')
	replay $((10 * count))
	all_alive
	assert_eq "$(log_count n1 ' is (dead|left|alive)')" "$alive_before" "changes after the restart"
}
try "replayed, changed and foreign datagrams change nothing" hostile_datagrams

other_key() {
	lab sh n4 sh -c 'systemctl stop mosixd && mv /etc/mosix/cluster.key /root/ && mosixctl keygen && systemctl start mosixd'
	wait_for 12 all_see n4 dead n1 n2 n3
	lab sh n4 sh -c 'mv /root/cluster.key /etc/mosix/ && systemctl restart mosixd'
	wait_for 15 all_alive
}
! campaign || try "a node with another key is declared dead" other_key

# ---------------------------------------------------------------- cost

keeps_sending() {
	local n start sent
	start=$(now_ms)
	declare -A before
	for n in n1 n2 n3 n4; do
		before[$n]=$(metric $n 'mosix_gossip_bytes_total{direction="sent"}')
	done
	sleep 8 # the measuring interval
	for n in n1 n2 n3 n4; do
		sent=$(($(metric $n 'mosix_gossip_bytes_total{direction="sent"}') - before[$n]))
		echo "# $n sends $((sent * 1000 / ($(now_ms) - start))) bytes/s"
		[ "$sent" -gt 0 ]
	done
	echo "# $(lab sh n1 sh -c 'grep VmRSS /proc/$(pidof mosixd)/status')"
}
! campaign || try "each node keeps sending gossip" keeps_sending

# ---------------------------------------------------------------- more nodes than a full mesh

# links NODE: counts the links of the node's mosixd, but not the connections of /mfs, which use the same port
links() { lab sh "$1" ss -Htnp state established '( dport = :7250 or sport = :7250 )' | grep -c '"mosixd"' || true; }
few_links() { [ "$(links n1)" -le "$1" ]; }

large() {
	local n
	shorten links/keep-ms 1000
	for n in n1 n2 n3 n4; do
		lab sh $n sh -c 'sed -i "s/^\[cluster\]/&\nmesh = 2/" /etc/mosix/mosixd.conf; systemctl reload mosixd'
	done
	wait_for 70 few_links 0 # the nodes drop unused links
	job_dir large
	job_start large -n n3 -- "sleep 1000"
	wait_for 10 at large n3
	few_links 2
	lab sh n1 mosixctl migrate "$(job_id large)" n2
	at large n2
	assert_eq "$(lab sh -u alice n1 mosix-run -n n3 echo there)" there
}
try_or_end "beyond the mesh, links are made when jobs need them" large

unreachable() {
	local id
	id=$(job_id large)
	lab net n4 cut
	on_exit heal4
	assert_match "$(lab sh n1 mosixctl migrate "$id" n4 2>&1)" "n4: .*mosixctl nodes"
	assert_match "$(lab sh -u alice n1 mosix-run -n n4 true 2>&1)" "n4 cannot be reached"
	at large n2
	heal4
	wait_for 15 all_alive
}
heal4() { lab net n4 heal; }
try "a move or a start fails with a clear message if no link can be made" unreachable

automatic_move_waits() {
	lab sh n3 mosixctl block
	assert_status 1 lab sh n1 mosixctl drain -q # n1 is home to jobs that would end with it
	lab sh n1 mosixctl drain -q n2
	wait_for 20 at large n4
	# The first attempt must succeed: n2, which decided the move, logs no failure.
	assert_eq "$(log_count n2 'did not move to .*(no link|Nothing is known|cannot be reached)')" 0 \
		"moves that failed for want of a link"
	for n in n1 n2; do lab sh $n mosixctl undrain; done
	lab sh n3 mosixctl unblock
	lab sh n3 mosixctl kill "$(job_id large)"
	wait_for 10 job_ended large
}
undo() { each_node_up sh -c "$forget_controls"; }
on_exit "undo >/dev/null 2>&1"
try "an automatic move waits for its link too" automatic_move_waits

# version_at NODE OTHER: prints the version of OTHER in the table of NODE
version_at() {
	lab sh -x "$1" mosixctl nodes -l | awk -v name="$2" '
		NR == 1 { column = index($0, "VERSION") }
		$2 == name { $0 = substr($0, column); print $1 }'
}
has_version() { assert_eq "$(version_at "$1" "$2")" "$3" "version of $2 at $1"; }

upgrade_n4() {
	test_number node/upgraded "$1" n4
	lab sh n4 systemctl restart mosixd
}

versions() {
	local usual n
	usual=$(lab sh n1 mosixd --version | cut -d' ' -f2)
	wait_for 70 few_links 0
	for n in n2 n3 n4; do wait_for 20 has_version n1 $n "$usual"; done
	upgrade_n4 1
	for n in n1 n2 n3; do wait_for 20 has_version $n n4 "$usual+1"; done
	assert_match "$(lab sh n1 mosixctl nodes --json)" "\"version\": \"${usual}[+]1\""
	# n4's cards now reach no node unasked, as in a cluster so large that two nodes seldom meet.
	test_number gossip/greeting-card error n4
	upgrade_n4 0
	for n in n1 n2 n3; do wait_for 20 has_version $n n4 "$usual"; done
	few_links 0
}
try "a node's version follows an upgrade without a link" versions

# Without a higher incarnation, other nodes would not ask for the version again.
quick_restarts() {
	local seen
	seen=$(lab sh n4 sh -ec 'for i in 1 2 3 4; do
		systemctl reset-failed mosixd
		systemctl restart mosixd
		mosixctl nodes --json | python3 -c "$0"
	done' 'import json, sys
print(*(n["incarnation"] for n in json.load(sys.stdin)["nodes"] if n["name"] == "n4"))')
	assert_eq "$(sort -nu <<<"$seen" | wc -l)" 4 "different incarnations among ${seen//$'\n'/ }"
	wait_for 15 all_alive
}
try "each start of mosixd has a new incarnation, even within one second" quick_restarts

# No datagram of n4 reaches the restarted n1, which so can learn n4's version only from n2 or n3.
version_by_hearsay() {
	local version
	version=$(version_at n2 n4)
	lab sh n4 ip route add blackhole 10.77.0.1/32
	lab sh n1 systemctl restart mosixd
	wait_for 30 has_version n1 n4 "$version"
}
try "a node learns a version from other nodes" version_by_hearsay
lab sh n4 ip route del blackhole 10.77.0.1/32
