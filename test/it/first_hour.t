#!/bin/bash
# Follows doc/manual/first-hour.md word by word, on machines on which MOSIX was never set up.
# wide: each command of the page prints what the page shows
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
page=first-hour.md
# shellcheck source=test/it/reader.sh
. "${0%/*}/reader.sh"
lab down
on_exit 'lab down'
lab_need 3 --no-start --cpu 100 --mem 4G

new_machines() {
	each_node_up rm /etc/mosix/mosix.map /etc/mosix/cluster.key
	# shellcheck disable=SC2016
	lab sh n1 sh -ec 'install -d -m 700 .ssh; cd .ssh; ssh-keygen -q -t ed25519 -N "" -f id_ed25519
		cp id_ed25519.pub authorized_keys; echo "n1 $(cat /etc/ssh/ssh_host_ed25519_key.pub)" >known_hosts
		systemctl start ssh'
	for node in n2 n3; do lab sh n1 tar -c .ssh | lab sh $node tar -x; done
}
try_or_end "three new machines, whose roots can log in to n1" new_machines
try_or_end "init and join" follow "Make a cluster"

# On a busy host, balancing might take the counter from the node where the page expects it.
for node in n2 n3; do lab sh $node mosixctl balance -q off; done

try_or_end "a first job" follow "Run a job"

# shellcheck disable=SC2016
counted() {
	lab sh -u alice n1 awk '/^mosix-run: the job has appended/ { next }
		$3 != ++n { print "line " NR ": " $0; exit 1 } END { print n }' count.log
}
has_counted_beyond() { [ "$(counted)" -gt "$1" ]; }
counts_on_after() {
	follow "$1"
	wait_for 10 has_counted_beyond "$(counted)"
}
try_or_end "a move, after which the job counts on" counts_on_after "Move it"

spreads() {
	follow_away "Spread one command"
	assert_eq "$(lab sh -u alice n1 sh -c 'xzcat part*.xz | cksum')" "$(seq 600000 | cksum)"
}
try_or_end "--spread uses other nodes" spreads
try_or_end "the queue" follow "Queue more than fits"
try_or_end "a checkpoint, from which the job counts on" counts_on_after "Save a job"

drains() {
	wait_for 30 is_idle # a busy node may refuse the job at first, and the drain would say so
	follow "Free a machine"
}
try_or_end "a drain" drains

balances() {
	test_number balance/age-factor 100 n1 # a job must be old enough for its move to pay
	each_node_up mosixctl balance on
	follow "Watch jobs move by themselves"
}
try_or_end "jobs leave a busy node, and mosixctl mon shows the load" balances
try "no section with commands was left out" followed_all
