#!/bin/bash
# config.t - checks that mosixd accepts mosixd.conf, mosix.map and cluster.key as people write them. After an error in
# one of them, a start fails and names the file and line; a reload fails and keeps the old configuration.
# wide: errors in each configuration file are refused with file and line
# campaign: every kind of error in these files
# build: sanitizers
# time limit: 600 s
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
lab_need 4

restore() {
	local n
	for n in n1 n4; do
		lab sh $n sh -c 'cd /etc/mosix && rm -rf mosixd.conf mosix.map cluster.key && cp -a /root/good/. . && systemctl reset-failed mosixd; systemctl reload-or-restart mosixd'
	done
}
for n in n1 n4; do lab sh $n sh -c 'rm -rf /root/good; cp -a /etc/mosix /root/good'; done
on_exit "restore >/dev/null 2>&1"

# damage NODE FILE SHELL-COMMAND: restores the good files, then runs the command to change FILE; {} stands for its path
damage() {
	lab sh "$1" sh -c "cd /etc/mosix && rm -rf mosixd.conf mosix.map cluster.key && cp -a /root/good/. . && $(sed "s,{},/etc/mosix/$2,g" <<<"$3")"
}

# start_fails FILE COMMAND PATTERN: damages FILE on n4, whose daemon is stopped. Both mosixd and mosixctl config check
# must fail with a message that matches PATTERN.
start_fails() {
	local status=0
	damage n4 "$1" "$2"
	lab sh n4 timeout 200 /usr/sbin/mosixd >"$test_tmp/out" 2>&1 || status=$?
	assert_eq $status 1 "exit status of mosixd: $(head -c 2000 "$test_tmp/out")"
	assert_match "$(head -c 2000 "$test_tmp/out")" "$3" "message of mosixd"
	assert_eq "$(wc -l <"$test_tmp/out")" 1 "lines in the message"
	status=0
	lab sh n4 mosixctl config check >"$test_tmp/out" 2>&1 || status=$?
	assert_eq $status 1 "exit status of mosixctl config check: $(head -c 2000 "$test_tmp/out")"
	assert_match "$(head -c 3000 "$test_tmp/out")" "$3" "message of mosixctl"
}

# reload NODE: reloads mosixd as an administrator's script would
reload() { lab sh "$1" systemctl reload mosixd; }

log_since() { lab sh n1 journalctl -q -o cat -u mosixd --after-cursor "$1" | head -c 20000; }
refused() { [[ $(log_since "$1") == *"not reloaded"* ]]; }

# reload_fails FILE COMMAND PATTERN: damages FILE on n1; the reload must fail, and mosixd must keep running
reload_fails() {
	local cursor pid
	cursor=$(lab sh n1 journalctl -q -n 0 --show-cursor | sed -n 's/^-- cursor: //p')
	pid=$(lab sh n1 systemctl show -P MainPID mosixd)
	damage n1 "$1" "$2"
	fails reload n1
	assert_match "$(lab sh n1 systemctl status mosixd)" "not reloaded: .*$3" "the status"
	wait_for 10 refused "$cursor"
	assert_match "$(log_since "$cursor")" "$3" "the log"
	assert_eq "$(lab sh n1 systemctl show -P MainPID mosixd)" "$pid" "process of mosixd"
	lab sh n1 mosixctl nodes --json | python3 -c '
import json, sys
nodes = {n["node"]: n for n in json.load(sys.stdin)["nodes"]}
sys.exit(not (len(nodes) == 4 and nodes[2]["up"] and nodes[3]["up"]))'
}

bad() { # FILE COMMAND PATTERN
	start_fails "$@"
	reload_fails "$@"
}

stop_n4() {
	lab sh n4 systemctl stop mosixd
	lab sh n4 sh -c '! pidof mosixd'
}
try_or_end "n4 has no daemon" stop_n4

conf() { try "mosixd.conf: $1" bad mosixd.conf "$2" "$3"; }
map() { try "mosix.map: $1" bad mosix.map "$2" "$3"; }
key() { try "cluster.key: $1" bad cluster.key "$2" "$3"; }

# One error of each kind: a wrong line, an unreadable file, a file that is inconsistent with the rest.
conf "unknown key" 'printf "[node]\nnumbr = 1\n" >{}' 'mosixd\.conf:2: unknown key: numbr'
conf "bad number" 'printf "[node]\nport = 72x\n" >{}' 'mosixd\.conf:2: port must be a number from 1 to 65535: 72x'
conf "an endless file" 'rm {}; ln -s /dev/zero {}' 'mosixd\.conf'
map "missing" 'rm {}' 'mosix\.map.*No such file'
map "too few fields" 'printf "# x\n1 10.77.0.1\n" >{}' 'mosix\.map:2: '
map "overlapping numbers" 'printf "1 10.77.0.1 4\n3 10.77.0.9 2\n" >{}' 'mosix\.map:2: '
map "this machine is not in it" 'printf "1 10.77.0.101 4\n" >{}' 'mosix\.map: none of this machine'
key "readable by others" 'chmod 644 {}' 'cluster\.key.*mode 0644'
key "too short" 'echo abcdef >{}' 'cluster\.key is not a cluster key'

every_kind_of_error() {
	conf "unknown section" 'printf "\n\n[nodes]\nport = 1\n" >{}' 'mosixd\.conf:[34]: unknown section: nodes'
	conf "no section" 'printf "port = 7250\n" >{}' 'mosixd\.conf:1: a \[section\]'
	conf "number out of range" 'printf "[node]\nport = 99999999999999999999\n" >{}' 'mosixd\.conf:2: port must be'
	conf "negative number" 'printf "[guests]\nmax = -1\n" >{}' 'mosixd\.conf:2: max must be'
	conf "bad level" 'printf "[log]\nlevel = loud\n" >{}' 'mosixd\.conf:2: level must be'
	conf "same_trees with a path that is private to each node" \
		'printf "[cluster]\nsame_trees = /usr /proc\n" >{}' 'mosixd\.conf:2: this path cannot be the same on all nodes: /proc'
	conf "relative path" 'printf "[node]\nmap = mosix.map\n" >{}' 'mosixd\.conf:2: an absolute path'
	conf "set twice" 'printf "[node]\nport = 7250\nport = 7250\n" >{}' 'mosixd\.conf:3: this is set a second time: port'
	conf "no assignment" 'printf "[node]\nport\n" >{}' 'mosixd\.conf:2: '
	conf "a number that is not in the map" 'printf "[node]\nnumber = 77\n" >{}' 'node 77'
	conf "a map that is not there" 'printf "[node]\nmap = /etc/mosix/none\n" >{}' '/etc/mosix/none.*No such file'
	conf "a key that is not there" 'printf "[node]\nkey = /etc/mosix/none\n" >{}' '/etc/mosix/none.*No such file'
	conf "binary" 'head -c 5000 /bin/true >{}' 'mosixd\.conf(:[0-9]+)?[: ]'
	conf "a line of 1 MB" 'head -c 1000000 /dev/zero | tr "\0" x >{}' 'mosixd\.conf'
	conf "10 MB" 'yes "# comment" | head -c 10000000 >{}' 'mosixd\.conf.*(too large|large)'
	conf "a directory" 'rm {}; mkdir {}' 'mosixd\.conf.*(directory)'
	map "empty" ': >{}' 'mosix\.map: there is no node'
	map "only comments" 'printf "# nothing\n\n" >{}' 'mosix\.map'
	map "not numbers" 'printf "one 10.77.0.1 4\n" >{}' 'mosix\.map:1: '
	map "number 0" 'printf "0 10.77.0.1 4\n" >{}' 'mosix\.map:1: '
	map "number too large" 'printf "65535 10.77.0.1 4\n" >{}' 'mosix\.map:1: '
	map "count 0" 'printf "1 10.77.0.1 0\n" >{}' 'mosix\.map:1: '
	map "count of billions" 'printf "1 10.77.0.1 4000000000\n" >{}' 'mosix\.map:1: '
	map "addresses past the end" 'printf "1 255.255.255.254 4\n" >{}' 'mosix\.map:1: '
	map "a bad address" 'printf "1 10.77.0.300 4\n" >{}' 'mosix\.map:1: '
	map "overlapping addresses" 'printf "1 10.77.0.1 4\n11 10.77.0.2 2\n" >{}' 'mosix\.map:2: '
	map "binary" 'head -c 5000 /bin/true >{}' 'mosix\.map'
	map "10 MB" 'yes "1 10.77.0.1 4" | head -c 10000000 >{}' 'mosix\.map'
	map "a directory" 'rm {}; mkdir {}' 'mosix\.map.*(directory)'
	key "missing" 'rm {}' 'cluster\.key.*No such file'
	key "of another user" 'chown alice {}' 'cluster\.key belongs to user 1001'
	key "empty" ': >{}' 'cluster\.key is not a cluster key'
	key "no digits" 'head -c 64 /dev/zero | tr "\0" z >{}' 'cluster\.key is not a cluster key'
	key "too long" 'cat {} {} >/tmp/k; cat /tmp/k >{}' 'cluster\.key is not a cluster key'
	key "10 MB" 'head -c 10000000 /dev/zero >{}' 'cluster\.key is not a cluster key'
	key "a directory" 'rm {}; mkdir -m 700 {}' 'cluster\.key is not a regular file'
	key "a device" 'rm {}; ln -s /dev/zero {}' 'cluster\.key is not a regular file'
}
! campaign || every_kind_of_error

# accepted FILE COMMAND: checks that the file passes mosixctl config check on n4 and a reload on n1
accepted() {
	damage n4 "$1" "$2"
	lab sh n4 mosixctl config check
	damage n1 "$1" "$2"
	reload n1
	assert_eq "$(lab sh n1 mosixctl nodes | wc -l)" 5 "lines (a heading and four nodes)"
}
good() { try "accepted: $1" accepted "$2" "$3"; }

bom='\357\273\277'
good "settings with a byte-order mark, CR LF, capitals, comments" mosixd.conf \
	"printf '${bom}[Log]\\r\\n  Level = INFO # or debug\\r\\n[GUESTS]\\r\\n\\towner-first = No ; never' >{}"
good "a map with a byte-order mark and CR LF" mosix.map "{ printf '$bom'; sed 's/\$/\\r/' /root/good/mosix.map; } >{}"
good "a key with blanks and CR LF" cluster.key "printf ' %s \\r\\n\\r\\n' \$(cat /root/good/cluster.key) >{}"

# hosts LINES: sets /etc/hosts of n4 until the next call
hosts() {
	lab sh n4 sh -c '[ -e /root/hosts ] || cp /etc/hosts /root/hosts; printf "127.0.0.1 localhost\n$0" >/etc/hosts' "$1"
}
on_exit "lab sh n4 sh -c 'mv /root/hosts /etc/hosts' >/dev/null 2>&1"

host_names() {
	hosts '10.77.0.1 server\n'
	start_fails mosix.map 'printf "1 server 1 n1\n2 server2 1\n" >{}' 'mosix\.map:2: neither .*: server2'
	damage n4 mosix.map 'printf "1 Server 3\n4 10.77.0.4 1 N4\n" >{}'
	lab sh n4 mosixctl config check
}
try "the map accepts host names from /etc/hosts as well as addresses" host_names

# Debian maps a machine's own name to 127.0.1.1. The node must recognise itself by that name and report its real
# address.
own_name() {
	hosts "127.0.1.1 $(lab sh n4 hostname)\n"
	damage n4 mosix.map 'printf "1 10.77.0.1 3 n\n4 $(hostname) 1\n" >{}'
	lab sh n4 mosixctl config check | grep -F 'this machine is node 4'
	lab sh n4 mosixctl config check | grep -E '4 +10\.77\.0\.4 '
}
try "a node finds itself in the map by a name that resolves to 127.0.1.1" own_name

ignored_tree() {
	damage n4 mosixd.conf 'printf "[cluster]\nsame_trees = /usr/, /ussr\n" >{}'
	assert_match "$(lab sh n4 mosixctl config check 2>&1)" 'same_trees has no effect for /ussr: there is no such directory'
}
try "a directory of same_trees that does not exist is named" ignored_tree

retired_settings() {
	local warning='remove what has no effect any more: late_pages, change_log'
	damage n4 mosixd.conf 'printf "[files]\nchange_log = yes\n[moves]\nlate_pages = no\n" >{}'
	lab sh n4 mosixctl config check
	assert_match "$(lab sh n4 mosixctl config check 2>&1)" "$warning"
	lab sh n4 systemctl restart mosixd
	wait_for 20 lab sh n4 journalctl -u mosixd --grep "$warning"
	lab sh n4 systemctl stop mosixd
}
try "retired settings draw a warning, and the daemon starts" retired_settings

seeds_only() {
	damage n4 mosixd.conf 'rm /etc/mosix/mosix.map; printf "[cluster]\nseeds = 10.77.0.1\n" >{}'
	lab sh n4 mosixctl config check
	start_fails mosixd.conf 'rm /etc/mosix/mosix.map; : >{}' 'mosix\.map: No such file'
}
try "without a map there must be seeds" seeds_only

status_shows_it() {
	damage n4 mosixd.conf 'printf "[node]\nnumbr = 1\n" >{}'
	fails lab sh n4 systemctl start mosixd
	wait_for 10 in_status 'mosixd.conf:2: unknown key: numbr'
	wait_for 10 in_status 'status=1/FAILURE|code=exited'
	damage n4 mosixd.conf :
	wait_for 30 lab sh n4 systemctl is-active mosixd
}
in_status() { { lab sh n4 systemctl status mosixd || true; } | grep -E "$1"; }
try "systemctl status shows the error, and mosixd starts by itself once the file is repaired" status_shows_it
