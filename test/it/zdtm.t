#!/bin/bash
# Runs the static tests of ZDTM, criu's test suite, as jobs of an ordinary user, and moves each away and back. Each must
# pass, or explain must name an obstacle beforehand. ZDTM='fifo* sigtrap' picks tests, and shows the result of each.
# campaign: criu's own tests move, or explain refuses them beforehand; the variable ZDTM picks some
# time limit: 3600 s
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
campaign || [ -n "${ZDTM:-}" ] || skip "only in the campaign"
suite=$("$test_dir/../lab/mkzdtm") || exit 1
lab_need 2
unbalanced
on_exit 'lab sh n1 rm -rf /opt/zdtm /home/alice/zdtm'
lab push n1 "$suite" /opt/zdtm
lab push n1 "$test_dir/zdtm.py" /opt/zdtm/zdtm.py
results=$test_tmp/results
read -ra patterns <<<"${ZDTM:-}"

count() { grep -c "^$1 " "$results" || true; }

run_all() {
	lab sh -u alice n1 sh -c 'mkdir -p zdtm && cd zdtm && exec python3 "$0/zdtm.py" "$0" "$@"' /opt/zdtm "${patterns[@]}" |
		tee "$results"
	[ -z "${ZDTM:-}" ] || sed 's/^/# /' "$results"
	echo "# $(count passed) passed, $(count refused) refused beforehand, $(count killed) killed, $(count wrong) wrong," \
		"$(count frozen) frozen in vain, $(count failed) failed; $(count unusable) do not run as a user's job"
	[ -s "$results" ]
	# Refusing everything would be no success.
	[ -n "${ZDTM:-}" ] || assert_between "$(count passed)" 220 10000 "tests that moved and passed"
}
try "the tests run" run_all

none() { ! grep "^$1 " "$results"; }
try "no test is killed" none killed
try "no test finds its state changed" none wrong
try "no test stays frozen until its move times out" none frozen
try "no move fails for which explain knew no obstacle" none failed
