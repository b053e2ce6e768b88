#!/bin/bash
# Checks mosixctl update.
# everyday: the time limit, memory, limit of tasks and interval of checkpoints change for waiting and running jobs
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
lab_need 2
. "${0%/*}/queue.sh"
unbalanced

update() { here mosixctl update "$@"; }
refused() { assert_match "$(fails update "${@:2}" 2>&1)" "$1"; } # PATTERN ARGUMENT...
field() { here mosixctl ps --json "$1" | tr -d ' ,' | sed -n "s/^\"$2\"://p"; }
gate() { here mosix-run -d sh -c 'until [ -e go ]; do sleep 0.1; done'; }

waiting() {
	local gate job attached
	afresh
	gate=$(gate)
	job=$(submit --after "$gate" -m 100 --time-limit 1s --checkpoint-every 1h --checkpoint-file saved \
		sh -c 'echo $MOSIX_MEMORY_MIB >memory; until [ -e saved.2 ]; do sleep 0.1; done')
	update --time-limit none -m 200 --checkpoint-every 1s "$job"
	here mosix-run --after "$gate" -J attached --time-limit 1h sleep 1000 2>/dev/null &
	attached=$!
	wait_for 20 update --time-limit 1s --name attached
	refused 'memory' -m 999T "$job"
	lab sh n1 systemctl restart mosixd
	here touch go
	ends_with 0 "$job"
	assert_eq "$(here cat memory)" 200
	assert_status 124 wait $attached
}
try "a waiting job starts with the new values, also after a restart of mosixd" waiting

running() {
	local job
	afresh
	job=$(submit --on n2 -m 100 --time-limit 1h --checkpoint-every 1h --checkpoint-file saved sleep 1000)
	wait_for 20 state_is "$job" running
	refused 'only root' --time-limit 2h --checkpoint-every 1s "$job"
	refused 'only root' -m 200 "$job"
	refused 'no array' --at-once 2 "$job"
	refused 'give the time limit a unit' --time-limit 90 "$job"
	lab sh n1 mosixctl update --time-limit 2h -m 200 "$job"
	assert_eq "$(field "$job" time_limit_s) $(field "$job" memory_declared_bytes)" "7200 $((200 << 20))"
	update --checkpoint-every 1s "$job"
	wait_for 20 here test -e saved
	update --time-limit 1s "$job"
	ends_with 124 "$job"
}
try "so does a running one, but only root can give it more" running

has_started() { assert_eq "$(here sh -c 'echo task-*')" "$1"; }
array() {
	local job
	afresh
	job=$(submit --array 1-3%1 sh -c ': >task-$MOSIX_INDEX; exec sleep 1000')
	wait_for 20 has_started task-1
	refused 'without --checkpoint-every' --checkpoint-every 1m "$job"
	update --at-once 2 --time-limit 1h "$job"
	wait_for 20 has_started 'task-1 task-2'
	assert_eq "$(field "${job}_1" time_limit_s) $(field "${job}_2" time_limit_s)" '3600 3600'
	refused 'not all of its tasks.*only root' --time-limit 2h "$job"
	refused 'no array' --at-once 3 "${job}_1"
}
try "an array runs more tasks at once, and passes a time limit on to them" array

called() {
	local gate attached
	afresh
	gate=$(gate)
	here sh -c 'mosix-run -J called --after "$0" --time-limit 1h true & echo $! >pid; wait $!' "$gate" &
	attached=$!
	wait_for 20 update --time-limit 30m --name called
	here sh -c 'kill -STOP $(cat pid); : >go'
	ends_with 0 "$gate"
	wait_for 20 is_granted
	here sh -c 'kill -CONT $(cat pid)'
	wait $attached
}
is_granted() { update --time-limit 1m --name called && refused 'only root' --time-limit 2m --name called; }
try "a job cannot grow between its turn and its start" called
