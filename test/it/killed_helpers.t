#!/bin/bash
# Kills the helper processes that stay for long. Other files kill guests, standbys, holders and the workers of moves.
# wide: a node replaces each of its killed helpers, and a job survives the death of each of its own
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
lab_need 2
. "$test_dir/queue.sh"
unbalanced

step() { try "$1" afresh_and "$2"; }
pids() { lab sh "$1" pgrep -x "$2"; }
has_other() { pids "$1" "$2" | grep -vxF "$3"; }
waiting='echo begun; touch runs; until [ -e go ]; do sleep 0.1; done; cat go'

# finishes PID [WORD]: lets the job of that mosix-run end, and checks its status and output
finishes() {
	here sh -c 'echo ended >go.new; mv go.new go'
	wait "$1"
	assert_eq "$(here cat out | xargs)" "begun ended${2:+ $2}"
	here rm go runs
}

of_nodes() {
	local job name node before
	here sh -c 'mosix-run -n n2 --net sh -c "$0" >out' "$waiting" &
	job=$!
	wait_for 10 here test -e runs
	for name in closer closer mfs-inoti relay-aux relay handshake spare mfsd; do
		for node in n1 n2; do
			wait_for 10 pids $node mosix-$name
			before=$(pids $node mosix-$name)
			kill_listed $node pgrep -x mosix-$name
			# These two come back when they are needed.
			[[ $name =~ spare|aux ]] || wait_for 10 has_other $node mosix-$name "$before"
		done
		wait_for 10 here mosix-run -n n2 --net test -e runs
	done
	finishes $job
}
step "the helpers of nodes" of_nodes

# of_job NODE NAMES OPTION...
of_job() {
	local job name
	afresh
	for name in $2; do
		here sh -c 'mosix-run "$@" sh -c "$0" >out' "$waiting" "${@:3}" &
		job=$!
		wait_for 10 here test -e runs
		wait_for 10 pids "$1" "mosix-$name"
		kill_listed "$1" pgrep -x "mosix-$name"
		finishes $job
	done
}
try "those of a job at home" of_job n1 "signals usage" -n n1
try "the parent of its program" of_job n2 parent -n n2
try "those of a job that is away" of_job n2 "numbers usage" -n n2
try "that of a family" of_job n1 watcher --spread

shared_output() {
	local job
	# mosix-run must see the caller's parent, so timeout stands above it.
	here timeout 300 sh -c '{ mosix-run -n n2 sh -c "$0"; echo next; } >out' "$waiting" &
	job=$!
	wait_for 10 here test -e runs
	wait_for 10 pids n1 mosix-output
	kill_listed n1 pgrep -x mosix-output
	finishes $job next
}
step "that of an output file that the caller shares" shared_output

keeper() {
	local job before
	job=$(here mosix-run -d -o out -n n2 --checkpoint-every 1h --checkpoint-file series --recover sh -c "$waiting")
	wait_for 10 pids n2 mosix-keeper
	before=$(pids n2 mosix-keeper)
	kill_listed n2 pgrep -x mosix-keeper
	wait_for 10 has_other n2 mosix-keeper "$before"
	here touch go
	ends_with 0 "$job"
}
step "the keeper of a job's lease is replaced" keeper
