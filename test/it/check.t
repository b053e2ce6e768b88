#!/bin/bash
# Checks that mosixctl check finds the faults of a cluster.
# everyday: mosixctl check finds a closed port, a different key, differing user IDs and a firewall that blocks jobs
# shellcheck source=test/it/lib.sh
. "$(dirname "$(realpath "$0")")/lib.sh"
# shellcheck source=test/it/upgrade.sh
. "${0%/*}/upgrade.sh"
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

# The tables are those of Docker's kind, of firewalld's kind, and an administrator's own.
firewalls() {
	local remedy
	on_exit "lab sh n2 nft 'destroy table ip filter; destroy table inet firewalld; destroy table inet mine'"
	lab sh n2 nft -f - <<'END'
table ip filter {
	chain DOCKER-USER { counter return; }
	chain FORWARD { type filter hook forward priority 0; policy drop; jump DOCKER-USER; iifname "docker0" accept; }
}
table inet firewalld {
	chain zones { }
	chain filter_FORWARD {
		type filter hook forward priority 10
		ct state { established, related } accept; ct status dnat accept; ct state invalid drop
		jump zones; reject with icmpx admin-prohibited
	}
}
table inet mine { chain onward { type filter hook forward priority 0; policy drop; }; }
END
	findings firewall >"$test_tmp/found"
	grep 'firewall of n2 (docker, .* iptables -I DOCKER-USER -i mosix0 -j ACCEPT' "$test_tmp/found"
	grep 'firewall of n2 (firewalld, .*--add-interface=mosix0' "$test_tmp/found"
	remedy=$(sed -n 's/.*(nft, chain onward).*(8)): //p' "$test_tmp/found")
	lab sh n2 sh -c "$remedy"
	lab sh n2 nft 'add rule inet firewalld zones iifname vmap { "mosix0" : accept }
		insert rule ip filter DOCKER-USER iifname "mosix0" accept'
	assert_eq "$(findings firewall | grep -o 'n2 ([a-z]*')" "n2 (docker"
	lab sh n2 nft 'insert rule ip filter DOCKER-USER oifname "mosix*" counter accept'
	has_no_findings firewall
}
try "a firewall that drops the forwarded packets of jobs is reported until both directions are open" firewalls
