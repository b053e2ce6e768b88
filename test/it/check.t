#!/bin/bash
# Checks that mosixctl check finds the faults of a cluster.
# everyday: mosixctl check finds a closed port, a different key and differing user IDs
# shellcheck source=test/it/lib.sh
. "$(dirname "$(realpath "$0")")/lib.sh"
lab_need 4

# found: prints the names of the checks that report a problem ("keys ports …"), each once; ignores hints
found() {
	{ lab sh n1 mosixctl check --json || [ $? = 1 ]; } | python3 -c '
import json, sys
o = json.load(sys.stdin)
assert o["ok"] == (not o["problems"]) and all(p["text"] and p["remedy"] for p in o["problems"] + o["hints"]), o
print(*sorted({p["check"] for p in o["problems"]}))'
}
finds() { assert_eq "$(found)" "$1"; }

healthy_cluster() {
	wait_for 10 finds ""
	lab sh n1 mosixctl check
	assert_match "$(fails lab sh -u alice n1 mosixctl check 2>&1)" "only root"
}
try "a healthy cluster has no problems, and only root may check it" healthy_cluster

mended() {
	lab sh n3 sh -c 'nft delete table ip closed; usermod -u 1002 bob'
	lab sh n4 sh -c '[ ! -e /root/cluster.key ] || { mv /root/cluster.key /etc/mosix/ && systemctl restart mosixd; }'
}
on_exit "mended >/dev/null 2>&1"

broken_cluster() {
	lab sh n3 sh -c 'nft add table ip closed && nft add chain ip closed in "{ type filter hook input priority 0; }" &&
		nft add rule ip closed in udp dport 7250 drop && usermod -u 1005 bob'
	lab sh n4 sh -c 'cp -a /etc/mosix/cluster.key /root && rm /etc/mosix/cluster.key && mosixctl keygen && systemctl restart mosixd'
	finds "keys ports users"
	assert_match "$(fails lab sh n1 mosixctl check)" "UDP port 7250 of n3"
	mended
	wait_for 20 finds ""
}
try "a closed port, a different key and a user with two IDs are reported until they are repaired" broken_cluster
