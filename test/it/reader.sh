# shellcheck shell=bash disable=SC2154
# reader.sh - steps that follow the sections of $page, a file in doc/manual. Needs lib.sh.

page_path=$test_dir/../../doc/manual/$page

# follow HEADING: types the commands of that section, and compares their output (reader.py)
follow() {
	echo "$1" >>"$test_tmp/followed"
	python3 "$test_dir/reader.py" "$page_path" "$1"
}

followed_all() {
	assert_eq "$(<"$test_tmp/followed")" \
		"$(awk '/^## / { heading = substr($0, 4) } /^```/ && !seen[heading]++ { print heading }' "$page_path")" sections
}

is_idle() { lab sh -x n1 mosixctl nodes --json | awk '$1 == "\"load\":" && $2 + 0 >= 50 { print; busy = 1 } END { exit busy }'; }

# cpu_away_ms: prints the CPU time that ended jobs have used on other nodes than n1
cpu_away_ms() {
	lab sh -x n1 mosixctl usage --by node --json | python3 -c '
import json, sys
print(sum(row["cpu_usec"] for row in json.load(sys.stdin)["usage"] if row["node"] != 1) // 1000)'
}
has_used_away() { [ "$(cpu_away_ms)" -ge "$1" ]; }

# follow_away HEADING: follows a section whose jobs must compute on other nodes, for longer than a mere start takes
follow_away() {
	local before
	wait_for 30 is_idle
	before=$(cpu_away_ms)
	follow "$1"
	wait_for 10 has_used_away $((before + 50))
	echo "# other nodes have computed for $(($(cpu_away_ms) - before)) ms"
}
