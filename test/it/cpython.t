#!/bin/bash
# Compares CPython's tests of pools with and without --spread. Each program is sent away, and each process of
# multiprocessing computes until it has left, for at most FORCE_MS (10000). It may stay only if it shares memory, or if a
# worker has started it through a fork server.
# CPYTHON=REGEX picks modules, like 'fork.test_manager', MATCH=GLOB their cases, and LIMIT=SECONDS ends a module.
# campaign: CPython's tests of multiprocessing and concurrent.futures pass while their processes leave
# time limit: 3600 s
# machine: alone
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
layer=$("$test_dir/../lab/mkparallel" cpython) || exit 1
lab_need 3 --layer "$layer"
on_exit 'lab sh n1 rm -rf /srv/cpython /home/alice/cpython'
lab push n1 "$test_dir/cpython" /srv/cpython
folder=/home/alice/cpython

# run_module MODULE [PREFIX...]: prints the verdict of each case, and keeps the output in $test_tmp/log
run_module() {
	lab sh n1 rm -f $folder/cases.xml
	lab sh -u alice n1 timeout -k 5 "${LIMIT:-3000}" "${@:2}" \
		python3 -m test -v --junit-xml $folder/cases.xml ${MATCH:+--match "$MATCH"} "$1" >"$test_tmp/log" 2>&1 ||
		echo "status $?"
	lab sh n1 python3 - $folder/cases.xml <<-'PY' || echo "no verdicts"
		import sys, xml.etree.ElementTree as xml
		for case in xml.parse(sys.argv[1]).iter("testcase"):
		    print(case.get("name"), *[part.tag for part in case if part.tag in ("skipped", "failure", "error")] or ["ok"])
	PY
}

# The shared memory of one class would keep the forks of all later ones at home.
run_classes() { # MODULE [PREFIX...]
	local class
	[[ $1 == *_fork.test_processes && -z ${MATCH:-} ]] || { run_module "$@"; return; }
	for class in $(lab sh -u alice n1 python3 -m test --list-cases "$1" | cut -d. -f4 | uniq); do
		MATCH=$class run_module "$@"
	done
}

compare() { # MODULE
	local places
	lab sh -u alice n1 sh -c "mkdir -p $folder && : >$folder/places && : >$folder/places.why"
	run_classes "$1" >"$test_tmp/plain"
	[ -z "${MATCH:-}" ] || requires "no case matches" grep -q '^test' "$test_tmp/plain"
	grep -q '^test' "$test_tmp/plain" || check_failed "the plain run has no cases: $(tail "$test_tmp/log")"
	lab sh n1 rm -rf /run/mosix/history
	run_classes "$1" env PYTHONPATH=/srv/cpython PLACES=$folder/places "FORCE_MS=${FORCE_MS:-10000}" \
		mosix-run --spread --send '*' --on 2-3 >"$test_tmp/spread"
	places=$(lab sh n1 sort $folder/places | uniq -c | xargs)
	echo "# $(grep -c ' ok$' "$test_tmp/spread") cases pass; processes: ${places:-none}"
	grep -v ' ok$' "$test_tmp/log" | tail -n 150
	lab sh n1 cat $folder/places.why
	diff "$test_tmp/plain" "$test_tmp/spread"
	assert_match "$places" '^([0-9]+ away( [0-9]+ nested)?( [0-9]+ sharing)?)?$' "where the processes began"
}

for path in "$layer"/usr/lib/python3.*/test/test_{multiprocessing_{fork,forkserver,spawn},concurrent_futures}/test_*.py; do
	module=${path##*/test/} module=${module%.py} module=${module/\//.}
	[[ ! $module =~ ${CPYTHON:-.} ]] || try "$module" compare "$module"
done
[ "$steps" -gt 0 ] || try "CPYTHON matches a module" false
