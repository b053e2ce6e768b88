#!/bin/bash
# Checks what mosixctl shows of a job with --spread.
# wide: ps, top, mon and explain with a family; nproc; the advice to use --spread
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/family.sh
. "${0%/*}/family.sh"
lab_need 4
unbalanced

alice() { lab sh -u alice n1 "$@"; }
start() { # ARG...: starts a detached job, and prints its number
	local job
	job=$(alice mosix-run -d "$@")
	on_exit "{ alice mosixctl kill -KILL $job; alice mosixctl wait $job; } >/dev/null 2>&1"
	echo "$job"
}
lists() { assert_eq "$(alice mosixctl ps "${@:2}" | tail -n +2 | xargs)" "$1"; }
job_named() { alice mosixctl ps --tree -o name,job | awk -v name="$1" '$1 == name { print $2 }'; }

go=$(alice mktemp -u)
root=$(start -J root --spread sh -c "mosix-run -J a -n n2 sleep 300 & until rm $go; do sleep 0.05; done
	mosix-run -J b -n n3 sleep 300; wait")

rows() {
	wait_for 5 lists 'root a' --tree -o name
	start -J other -n home sleep 300
	alice touch "$go"
	wait_for 5 lists "root n1 - 2 a n2 $root - b n3 $root - other n1 - -" --tree -o name,node,parent,children
	lists 'root 2 other -' -o name,children
	lists 'root other' --cluster -o name
	lists 'root b a other' --cluster --tree -o name -s -node
	assert_eq "$(lab sh -u bob n1 mosixctl ps --tree -o name)" NAME
}
try_or_end "ps has one row for a family, and --tree lists its children" rows

sums() {
	python3 - "$(alice mosixctl ps -j)" "$(alice mosixctl ps -jt)" <<-'PY'
	import json, sys
	(whole, other), (root, a, b, _) = (json.loads(text)["jobs"] for text in sys.argv[1:])
	for key in "cpu_usec", "rss_bytes", "processes":
	    assert a[key] and b[key] and whole[key] == root[key] + a[key] + b[key], key
	assert [(j["spread"], j["parent"], j["children"]) for j in (whole, a, other)] == [
	    (True, None, 2), (False, root["job"], 0), (False, None, 0)]
	PY
}
try "the root's row sums its children" wait_for 10 sums

inside() {
	assert_eq "$(family <<-'SH'
		mosix-run -J shell --spread sh -ec 'mosix-run -J inner -n n2 sh -c ": >ready; await go" & await ready
			mosixctl ps -o name,pid | sed "s/ $$$/ mine/; s/ $!$/ its/" | xargs; : >go; wait'
	SH
	)" 'NAME PID root - other - shell mine inner its'
}
try "inside a family, ps lists its members with the PIDs that it sees" inside

screen() { alice tmux -L family-views "$@"; }
screen_has() { assert_match "$(screen capture-pane -p)" "$1"; }
screens() {
	assert_match "$(alice mosixctl top -n 1 --tree -o name -s job | xargs)" '2 jobs, 2 children NAME root a b other$'
	on_exit 'screen kill-server 2>/dev/null'
	screen new-session -d -x 120 -y 24 'mosixctl top; mosixctl mon'
	wait_for 5 screen_has '2 jobs, 2 children'
	fails screen_has '_ sleep'
	screen send-keys t
	wait_for 5 screen_has '\\_ sleep'
	screen send-keys q
	wait_for 5 screen_has 'j jobs'
	screen send-keys j
	wait_for 5 screen_has '_ sleep.*_ sleep.* sleep.*\(2 child jobs\)'
	screen send-keys Down
	wait_for 5 screen_has "child of $root"
}
try "top and mon show the children" screens

explains() {
	assert_status 1 alice mosixctl explain "$root"
	assert_match "$(alice mosixctl migrate -j "$(job_named b)" home)" '"from": 3'
	assert_match "$(alice mosixctl explain "$root")" 'cannot move.*only its children move.*2 children, 1 away'
	alice mosixctl freeze "$root"
	lists 'frozen frozen frozen running' --tree -o state
	assert_match "$(lab sh n2 mosixctl explain -j "$(job_named a)")" "\"family\": \"It is a child of job $root.*frozen with"
	alice mosixctl continue "$root"
}
try "explain knows roots and children" explains

counts_nodes() { assert_match "$(alice mosixctl nproc --json)" "\"nodes\": $1"; }
usable_nodes() {
	local all
	wait_for 10 counts_nodes 4
	all=$(alice mosix-run --spread mosixctl nproc)
	on_exit 'lab sh n4 mosixctl unblock -q'
	lab sh n4 mosixctl block
	wait_for 10 counts_nodes 3
	assert_between "$(alice mosixctl nproc)" 6 $((all - 2))
	assert_eq "$(alice sh -c 'MOSIX_CONTROL=/run/nothing mosixctl nproc; echo $?')" $'1\n3'
}
try "nproc counts usable nodes, and always prints a number" usable_nodes

is_advised() { assert_match "$(alice mosixctl explain "$1")" 'wait for a CPU.*mosix-run --spread'; }
is_crowded() { alice mosixctl ps -o job,demand | awk -v job="$1" '$1 "" == job && $2 >= 2 { found = 1 } END { exit !found }'; }
advice() { # CHECK ARG...: starts a job whose tasks share one CPU
	local job
	job=$(start -n home "${@:2}")
	wait_for 10 is_crowded "$job"
	$1 is_advised "$job"
	alice mosixctl kill -KILL "$job"
}
crowd=(python3 -c 'import hashlib, os, sys, threading
os.sched_setaffinity(0, [min(os.sched_getaffinity(0))])
for _ in range(2):
    if sys.argv[1] == "processes": os.fork()
for _ in range(4): threading.Thread(target=hashlib.pbkdf2_hmac, args=("sha1", b"", b"", 10**9)).start()')
try "explain advises --spread if processes wait beside idle nodes" advice 'wait_for 10' "${crowd[@]}" processes
try "but not for threads" advice fails "${crowd[@]}" threads
try "nor if the job may use no idle node" advice fails --on n1 "${crowd[@]}" processes
try "nor with --net" advice fails --net "${crowd[@]}" processes
try "checkpoints do not prevent that advice" advice 'wait_for 10' --checkpoint-every 1h "${crowd[@]}" processes
