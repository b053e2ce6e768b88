#!/bin/bash
# Checks where mosix-run starts jobs (lists of nodes, the best node, home as a fallback) and which requests it refuses.
# everyday: the options of mosix-run that choose a job's node
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
lab_need 4

on_n1() { lab sh -u alice n1 "$@"; }

# start_node OPTION...: prints the number of the node where a job with these options starts
start_node() {
	on_n1 mosix-run -v "$@" -- true 2>"$test_tmp/err" || cat "$test_tmp/err" >&2
	sed -n 's/^mosix-run: job [0-9.]* runs on n\([0-9]*\)$/\1/p' "$test_tmp/err"
}

says() { # PATTERN OPTION...
	local pattern=$1 status=0
	shift
	on_n1 mosix-run "$@" -- true 2>"$test_tmp/err" || status=$?
	assert_eq $status 125 "exit status of mosix-run $*"
	assert_match "$(cat "$test_tmp/err")" "$pattern" "message of mosix-run $*"
}

lists() {
	assert_eq "$(start_node -r n3)" 3
	assert_eq "$(start_node -r 4)" 4
	assert_eq "$(start_node -r home)" 1
	for _ in 1 2; do
		assert_match "$(start_node -b -r 2,n4)" '^[24]$'
		assert_match "$(start_node -r 3-9)" '^[34]$'
	done
	assert_eq "$(start_node -r n2,n3 -n n3)" 3
	assert_eq "$(start_node -r all -n n3 -m 0.1GiB)" 3
	assert_eq "$(start_node -r 0-3 -n n3)" 3
	assert_eq "$(start_node -h)" 1
	assert_match "$(start_node -b)" '^[1-4]$'
	assert_eq "$(start_node -m 300 -c -G 3 -h)" 1
}
try "jobs start on the nodes that the options allow" lists

# Each home knows only its own jobs, so n3 is busier than all of them expect.
crowded() {
	local node pids=() pid
	for node in n1 n2 n4; do
		lab sh -u alice "$node" sh -c 'seq 4 | xargs -P 4 -I {} mosix-run -r n3 -- sleep 0.5' &
		pids+=($!)
	done
	for pid in "${pids[@]}"; do wait "$pid"; done
}
try "a job starts on the only node that it may use, however busy that is" crowded

refuses() {
	says "no node 'frob'" -r n1,frob
	says "no node '77'" -r 77
	says "no node within '70-77'" -r 70-77
	says "'4-2' is not a range" -r 4-2
	says "n4 is not among those of --on 2,3" -r 2,3 -n n4
	says "exclude each other" -b -n 2
	says "needs --on" -F
}
try "invalid nodes and conflicting options are refused with the reason" refuses

# megabytes NODE: prints the node's usable memory in MiB, as n1 knows it
megabytes() { lab sh n1 mosixctl nodes --json | python3 -c '
import json, sys
print(*[n["memory_usable_bytes"] >> 20 for n in json.load(sys.stdin)["nodes"] if n["node"] == int(sys.argv[1])])' "$1"; }

too_large() {
	local most
	most=$(megabytes 2)
	says "No node has 4.0 TiB of memory: the largest, n[1-4], has [0-9.]+ [MG]iB. .*--memory" -m 4096G
	says "No node has .* of memory" -m $((most + 1)) -b
	says "No node has .* of memory" -m 4096G -n n2
	says "No node that the job may run on has .*: the largest, n2, has" -m 4096G -r n2
	assert_match "$(start_node -m "$most")" '^[1-4]$'
	# A node that mosixd has not seen since it started has an unknown size, so it may be large enough.
	lab sh n1 sh -c 'cp /etc/mosix/mosix.map /root/map.before; echo "9 10.77.0.99 1" >>/etc/mosix/mosix.map
		systemctl reload mosixd'
	on_exit "lab sh n1 sh -c 'mv /root/map.before /etc/mosix/mosix.map && systemctl reload mosixd' >/dev/null 2>&1"
	assert_match "$(start_node -m 4096G)" '^[1-4]$'
	says "No node that the job may run on has" -m 4096G -r 1-4
	lab sh n1 sh -c 'mv /root/map.before /etc/mosix/mosix.map && systemctl reload mosixd'
	wait_for 10 says "No node has" -m 4096G
}
try "a job too large for every node is refused, and the message names the largest node" too_large

# A list restricts moves, too.
stays_in_list() {
	local id
	on_n1 sh -c 'mosix-run -J listed -r n1,n2 -- sleep 100 >/dev/null 2>&1 &'
	id() { lab sh n1 mosixctl ps -a -o job,name | awk '$2 == "listed" { print $1; found = 1 } END { exit !found }'; }
	wait_for 10 id
	id=$(id)
	assert_status 1 lab sh n1 mosixctl migrate "$id" n3 2>"$test_tmp/err" || {
		lab sh n1 mosixctl kill -KILL "$id"
		return 1
	}
	lab sh n1 mosixctl migrate "$id" n2
	lab sh n1 mosixctl kill -KILL "$id"
}
try "the list of nodes also restricts moves" stays_in_list

down_and_back() {
	on_exit "lab sh n3 systemctl start mosixd >/dev/null 2>&1"
	lab sh n3 systemctl stop mosixd
	gone() { ! lab sh n1 mosixctl nodes --json | python3 -c '
import json, sys
sys.exit(not [n for n in json.load(sys.stdin)["nodes"] if n["node"] == 3 and n["up"]])'; }
	wait_for 20 gone
	says "n3|node" -r n3
	assert_eq "$(start_node -r n3 -F)" 1
	assert_match "$(start_node -r n3,n2)" 2
	lab sh n3 systemctl start mosixd
	wait_for 20 fails gone
}
try "a start on a node that is down fails, or runs at home with --or-home" down_and_back
