#!/bin/bash
# Runs the programs of everyday/ under --spread, or those named wide_* under --wide, each without a history of runs.
# EVERYDAY=REGEX picks programs, SIZE=PERCENT scales their work, and LIMIT=SECONDS ends a run.
# campaign: R, dask, Julia, Jupyter, Node.js, Go, GNU parallel, pytest and ctest give the plain result, and mostly compute away from home
# time limit: 900 s
# machine: alone
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
layer=$("$test_dir/../lab/mkparallel" everyday) || exit 1
julia=$("$test_dir/../lab/mkjulia") || [ $? = 77 ] || exit 1
lab_need 4 --cpu 25 --layer "$layer" ${julia:+--layer "$julia"}
on_exit 'lab sh -x n1 rm -rf /srv/everyday /home/alice/everyday'
lab push n1 "$test_dir/everyday" /srv/everyday
size=${SIZE:-100}
in_folder=(env -C everyday "SIZE=$size" timeout -k 5 "${LIMIT:-400}")
plain_results=${MOSIX_LAB_CACHE:-/var/cache/mosix-lab}/everyday
mkdir -p "$plain_results"

aside() { lab sh -x -u alice n1 "$@"; }
new_folder() { aside sh -c 'rm -rf everyday && cp -r /srv/everyday .'; }

# plain_result PROGRAM: prints its output without MOSIX, which the cache keeps
plain_result() {
	local kept
	kept=$plain_results/$1.$(cat - "$test_dir"/everyday/{"$1",collatz.*} <<<"$layer $julia $size" | sha256sum | cut -c1-16)
	if [ ! -s "$kept" ]; then
		new_folder
		aside "${in_folder[@]}" "./$1" >"$test_tmp/plain"
		mv "$test_tmp/plain" "$kept"
	fi
	grep '' "$kept"
}

# cpu_ms: prints the CPU time of alice's ended jobs at home, and on the other nodes
cpu_ms() {
	aside mosixctl usage --by node --json | python3 -c '
import json, sys
times = [0, 0]
for row in json.load(sys.stdin)["usage"]:
    times[row["node"] != 1] += row["cpu_usec"] // 1000
print(*times)'
}

no_jobs() { [ -z "$(leftover_jobs)" ]; }

# watched_run OPTION PROGRAM: runs it as a job, and samples what mosixctl says about it
# shellcheck disable=SC2016
watched_run() {
	local job tick=0
	lab sh -u alice n1 "${in_folder[@]}" sh -c 'echo $$ >.pid; exec mosix-run "$@"' sh "$1" "./$2" \
		>"$test_tmp/got" 2>"$test_tmp/errors" &
	job=$!
	while nap 0.2 && kill -0 "$job" 2>/dev/null; do
		((++tick % 20)) || aside sh -c 'mosixctl explain "$(cat everyday/.pid)"; mosixctl ps --tree'
	done >"$test_tmp/explained" 2>&1
	wait "$job"
}

print_evidence() { # SINCE
	echo '--- standard error'
	tail -n 30 "$test_tmp/errors"
	echo '--- explain'
	awk '!seen[$0]++' "$test_tmp/explained" | tail -n 40
	echo "--- the log of n1's mosixd"
	lab sh -x n1 journalctl -q -o cat -u mosixd --since "@$1" | tail -n 60
}

spreads() { # PROGRAM
	local option=--spread status=0 before after home away since
	[[ $1 != *.jl || -n $julia ]] || skip "needs micromamba to install Julia"
	[[ $1 != wide_* ]] || option=--wide
	plain_result "$1" >"$test_tmp/wanted"
	new_folder
	lab sh -x n1 rm -rf /run/mosix/history
	read -ra before < <(cpu_ms)
	since=$EPOCHSECONDS
	watched_run "$option" "$1" || status=$?
	wait_for 10 no_jobs || end_jobs_of alice
	read -ra after < <(cpu_ms)
	home=$((after[0] - before[0])) away=$((after[1] - before[1]))
	echo "# $1: $((100 * away / (home + away + 1))) % of $((home + away)) ms away from home"
	print_evidence "$since"
	assert_eq "$status" 0 "exit status"
	diff "$test_tmp/wanted" "$test_tmp/got"
	((away > 0 && away >= home)) || check_failed "the result is right, but most of the work has stayed at home"
}

for path in "$test_dir"/everyday/*.*; do
	program=${path##*/}
	[[ ! -x $path || ! $program =~ ${EVERYDAY:-.} ]] || try "$program" spreads "$program"
done
[ "$steps" -gt 0 ] || try "EVERYDAY matches a program" false
