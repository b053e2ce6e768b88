# shellcheck shell=bash
# building.sh - helpers for the benchmarks that build a real project
. "${BASH_SOURCE[0]%/*}/common.sh"
. "$bench_dir/../it/project.sh"
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT

# project_lab PROJECT N [OPTION...]: starts a lab with the project on n1; ends it on exit unless KEEP is set
project_lab() {
	project_use "$1"
	say "configuring"
	project_source "$tmp"
	[ -n "${KEEP:-}" ] || trap 'rm -rf "$tmp"; lab down >/dev/null' EXIT
	lab up "${@:2}" --reuse >&2
	lab push n1 "$tmp/project.tar" /home/alice/project.tar
}

# Declares /usr identical on all nodes, as it is in most clusters.
same_usr() {
	lab sh n1 sh -c 'grep -qs ^same_trees /etc/mosix/mosixd.conf ||
		{ printf "\n[cluster]\nsame_trees = /usr\n" >>/etc/mosix/mosixd.conf && systemctl reload mosixd; }'
}

start_distccd() { # NODE...
	local node
	for node; do
		lab sh "$node" sh -c 'pgrep -x distccd >/dev/null ||
			distccd --daemon --user nobody --allow 10.77.0.1 --listen $0 --jobs 3 --enable-tcp-insecure' "10.77.0.${node#n}"
	done
}

seconds() { # COMMAND...: prints its run time
	local begin=$EPOCHREALTIME
	"$@" >"$tmp/log" 2>&1 || { tail -n 20 "$tmp/log" >&2 && exit 1; }
	awk "BEGIN { printf \"%.1f\", $EPOCHREALTIME - $begin }"
}
made() { # DIR COMMAND...: runs it as alice in DIR on n1
	local dir=$1
	shift
	# shellcheck disable=SC2016
	lab sh -u alice n1 sh -c 'cd "$0" && exec "$@"' "$dir" "$@"
}

# in_turn ROUNDS FIRST SECOND: alternates two functions that build the folder "project"; prints their times and the
# ratio
in_turn() {
	local way
	for _ in $(seq "$1"); do
		for way in "$2" "$3"; do
			say "$way"
			project_install n1 project
			sleep 3 # the server does not delegate files that have just changed
			echo "$way $(seconds "$way")" >>"$tmp/times"
			diff "$tmp/objects" <(project_objects n1 project) >&2
		done
	done
	sort -k2n "$tmp/times" | awk -v first="$2" -v second="$3" '
		function median(way) { return time[way, int((count[way] + 1) / 2)] }
		{ time[$1, ++count[$1]] = $2; all[$1] = all[$1] " " $2 }
		END { printf "%s:%s s; %s:%s s; ratio of the medians %.2f\n", first, all[first], second, all[second],
			median(first) / median(second) }'
}
