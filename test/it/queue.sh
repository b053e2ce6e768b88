# shellcheck shell=bash
# queue.sh - helpers that submit jobs to the queue and look at them. Needs lib.sh.
#
# Commands run as $user (alice) on $home (n1), in the directory ~/queue.

user=alice
home=n1

# shellcheck disable=SC2016
here() { lab sh -u "$user" "$home" sh -c 'mkdir -p queue && cd queue && exec "$@"' sh "$@"; }
submit() { here mosix-run -q -d "$@"; }
state_is() { [[ $(here mosixctl ps -o job,state | awk -v job="$1" '$1 "" == job { print $2 }') = "$2" ]]; }
node_of() { here mosixctl ps -o node "$1" | tail -n +2; }
ends_with() { assert_status "$1" here timeout "${WAIT:-150}" mosixctl wait -q "${@:2}"; }
explains() { assert_match "$(here mosixctl explain "$1")" "$2"; }
node_number() { lab sh n1 mosixctl nodes --json | awk -v field="\"$1\":" '$1 == field && !seen++ { sub(/,/, ""); print $2 }'; }
cpus=$((($(node_number cpus_usable) + 999) / 1000))

# occupy NODE [OPTION...]: fills all CPUs of NODE with a job that nothing displaces; prints its number
occupy() {
	local job
	job=$(submit --on "$1" --cpus "$cpus" --priority 100 "${@:2}" sleep 1000)
	wait_for 20 state_is "$job" running >&2
	echo "$job"
}

has_no_jobs() {
	# shellcheck disable=SC2016
	lab sh "$1" sh -c 'jobs=$(mosixctl ps --all -o job | tail -n +2); [ -z "$jobs" ] || { mosixctl kill -KILL $jobs; exit 1; }'
}

# afresh: ends all jobs of n1 and n2, and empties the directories
afresh() {
	local node
	for node in n1 n2; do
		wait_for 30 has_no_jobs $node
		lab sh $node rm -rf /home/alice/queue /home/bob/queue
	done
}
on_exit afresh
afresh_and() {
	afresh
	"$1"
}

# crash NODE: kills its mosixd, and waits for the next one
crash() {
	# shellcheck disable=SC2016
	lab sh "$1" sh -c 'kill -KILL "$(systemctl show -P MainPID mosixd)"; systemctl restart mosixd'
}
