#!/bin/bash
# Checks a job with --spread while the network or a node fails. it/spread and it/split crash single processes.
# campaign: a cut link and a dead node at the steps of a start and a split; a node that may not use home's /dev/shm
# time limit: 900 s
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/family.sh
. "${0%/*}/family.sh"
campaign || skip "only in the campaign"
lab_need 2
needs_fail_points
on_exit "lab down"
for node in n1 n2; do
	lab sh $node sh -c 'printf "[cluster]\ngrace = 8\n" >>/etc/mosix/mosixd.conf; systemctl reload mosixd'
done

# Prints the status of a process that logs its rounds until /tmp/end exists. A second copy would repeat a number.
count() { # exec|split
	family <<-SH | grep -v '^mosix-run:'
		cat >count.py <<-'PY'
		import itertools, os
		log = os.open("log", os.O_WRONLY | os.O_APPEND)
		for n in itertools.count(1):
		    os.write(log, b"%d\n" % n); sum(range(300000))
		    if os.path.exists("/tmp/end"): break
		PY
		program far /usr/bin/python3 <count.py; : >log
		mosix-run --spread --on n2 --send far python3 -c 'import os
		if os.fork(): print(os.wait()[1])
		elif "$1" == "exec": os.execlp("far", "far")
		else: import count'
		seq "\$(wc -l <log)" | cmp - log
	SH
}

cut_link() {
	lab net n2 cut
	lab sh "$1" rm -rf /run/mosix-fail
	wait_for 30 fails no_link_down
	lab net n2 heal
}

kill_node() {
	lab kill n2
	lab sh n1 rm -rf /run/mosix-fail
	lab start n2
}

survives() { # WAY NODE POINT FAULT STATUS
	wait_for 30 lab sh n1 mosix-run -n n2 rm -f /tmp/end
	lab sh "$2" sh -c "mkdir -p /run/mosix-fail; echo pause >/run/mosix-fail/$3"
	count "$1" >"$test_tmp/status" &
	wait_for 20 lab sh "$2" test -e "/run/mosix-fail/$3.reached"
	"$4" "$2"
	lab sh n1 touch /tmp/end
	wait $!
	assert_eq "$(<"$test_tmp/status")" "$5"
}

try "a program runs once if the link is cut at its start" survives exec n2 guest.start cut_link 0
try "it looks killed if its node dies then" survives exec n2 guest.start kill_node 9
for step in 'n2 guest.cgroup 0' 'n1 source.frozen 0' 'n2 destination.restored 0' 'n1 daemon.move.commit-persisted 9'; do
	read -r node point status <<<"$step"
	try "a split survives a cut link at $point" survives split "$node" "$point" cut_link 0
	try "the death of the destination at $point gives status $status" survives split "$node" "$point" kill_node "$status"
done

withheld() {
	wait_for 30 lab sh n1 mosix-run -n n2 true
	lab sh n1 sh -c 'echo "/dev/shm n2 none" >/etc/mosix/exports; systemctl reload mosixd'
	wait_for 10 fails lab sh n2 ls /mfs/1/dev/shm
	assert_eq "$(family <<<"mosix-run --spread --on n2 --send where sh -c 'where; :'")" home
}
try "programs stay at home if the other node may not use its /dev/shm" withheld
