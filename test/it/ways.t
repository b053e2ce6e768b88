#!/bin/bash
# Checks the lists behind mosixctl web: mosixctl moves, nodes --history, ps --max-waiting and ps --ended --cluster.
# everyday: a job's moves and their reasons outlast mosixd and the job; the history of loads; lists of all homes
# campaign: a way keeps its last 64 moves
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
lab_need 3
unbalanced
on_exit "end_jobs_of alice"

alice() { lab sh -u alice n1 "$@"; }
# ask EXPRESSION COMMAND...: prints the Python EXPRESSION, in which j is the answer of mosixctl on n3
ask() {
	lab sh -u alice n3 mosixctl "${@:2}" --json | python3 -c 'import json, sys; j = json.load(sys.stdin); print(eval(sys.argv[1]))' "$1"
}
way_is() { assert_eq "$(ask '" ".join("{reason}:{from}-{to}".format(**m) for m in j["moves"])' moves "${@:2}")" "$1"; }
job=$(alice mosix-run -d -n n1 sleep 9000)
way='request:1-2 bring:2-1 park:1-0 resume:0-3'

reasons() {
	way_is '' "$job"
	wait_for 10 lab sh n1 sh -c "mosixctl migrate --json $job n2 >moved"
	lab sh n1 grep '"from": 1' moved
	downtime=$(lab sh n1 grep -oP 'downtime_usec": \K\d+' moved)
	alice mosixctl bring
	wait_for 10 alice mosixctl park "$job"
	alice mosixctl migrate "$job" n3
	way_is "$way" "$job"
	assert_eq "$(ask 'j["moves"][0]["downtime_usec"]' moves "$job")" "$downtime"
	assert_match "$(lab sh n2 mosixctl moves "$job")" "$job +n1 +n2 +[0-9.]+ m?s +[0-9.]+ .iB +request +sleep"
	assert_eq "$(lab sh -u bob n2 mosixctl moves --all "$job" | wc -l)" 1
	assert_status 1 alice mosixctl moves 99.1
}
try_or_end "moves lists each change of node with its reason, for the owner and root" reasons

restart() {
	lab sh n1 sh -c 'systemctl kill -s KILL --kill-whom=main mosixd; systemctl restart mosixd'
	wait_for 20 way_is "$way" "$job"
	wait_for 20 no_link_down
}
try "the way outlasts mosixd" restart

other_home() {
	far=$(lab sh -u alice n2 mosix-run -d -n n2 sleep 9000)
	wait_for 10 alice mosixctl migrate "$far" n3
	alice mosixctl kill "$far"
	assert_status 143 alice mosixctl wait "$far"
	way_is 'resume:0-3 request:2-3' --last 2
	assert_match "$(alice mosixctl ps --ended --cluster)" "$far +alice +n3 +SIGTERM"
}
try "the newest moves and the ended jobs of all homes are merged" other_home

few_waiting() {
	for _ in 1 2 3; do alice mosix-run -q -d -o /dev/null --after "$job" true; done
	assert_eq "$(ask 'len(j["jobs"]), j["waiting"]' ps --cluster --waiting --max-waiting 2)" '(2, 3)'
}
try "--max-waiting shortens the list, but counts all" few_waiting

has_history() {
	assert_eq "$(ask 'all(len(n["history"]["runnable"]) > 1 and 0 < n["history"]["memory_used_mib"][-1] << 20 <=
		n["memory_usable_bytes"] for n in j["nodes"])' nodes --history)" True
}
try "mosixd has the history of every node" wait_for 20 has_history

recovered() {
	saved=$(alice mosix-run -d -n n2 --on n2 --recover --checkpoint-every 1h --checkpoint-file "ways.$$" sleep 9000)
	wait_for 10 alice mosixctl checkpoint "$saved" "ways.$$"
	lose_guests n2
	wait_for 30 way_is recover:0-2 "$saved"
}
try "a recovery is part of the way" recovered

long_way() {
	for _ in {1..33}; do alice sh -c "mosixctl migrate $job n1 && mosixctl migrate $job n2"; done
	way_is "$(yes request:2-1 request:1-2 | head -n 32 | xargs)" "$job" --last 1000
	way_is 'request:1-2 request:2-1 request:1-2' --last 3
}
! campaign || try "a way keeps its last 64 moves" long_way
