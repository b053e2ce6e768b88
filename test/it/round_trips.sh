# shellcheck shell=bash
# round_trips.sh - counts how often programs wait for n1's file server. For tests and benchmarks.

# round_trips NODE: prints the count of that node's mosix-mfs. It reports once a second, so this makes a request to the
# node's own server, and waits for the report that shows it.
# shellcheck disable=SC2016
round_trips() {
	lab sh "$1" timeout 60 bash -ec '
		count() { mosixctl metrics | sed -n "s/^mosix_mfs_round_trips_total{server=\"$1\"} //p" | grep . || echo 0; }
		before=$(count "$0")
		stat -f "/run/mosix/mfs/$0/" >/dev/null
		while [ "$(count "$0")" = "$before" ]; do sleep 0.1; done
		count 1' "${1#n}"
}

# round_trips_of NODE COMMAND...: runs COMMAND, and prints by how much that count has risen
round_trips_of() {
	local before after
	before=$(round_trips "$1") && "${@:2}" >&2 && after=$(round_trips "$1") && echo $((after - before))
}
