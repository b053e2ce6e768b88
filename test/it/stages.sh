# shellcheck shell=bash
# stages.sh - runs payload/stages.py as a job of alice, in a new directory for each step. Needs jobs.sh and ledger.sh.

job_dir stages
lab push n1 "${test_dir:?}/../payload/stages.py" "${job_base:?}/work/stages/run.py"

# start "OPTIONS" CODE...: starts the job, sets $job, and waits until the first CODE has run
start() {
	new_directory
	# shellcheck disable=SC2086
	here mosix-run -J "${name:?}" $1 python3 ../stages/run.py "${@:2}" >"${test_tmp:?}/out" 2>"$test_tmp/err" </dev/null &
	deputy=$!
	wait_for 60 here test -e done1
	job=$(job_id "$name")
}
go_on() { here touch "go$1" && wait_for 60 here test -e "done$(($1 + 1))"; } # STAGES-SO-FAR
ends_with() { # STAGES-SO-FAR OUTPUT
	local status=0
	here touch "go$1"
	wait "$deputy" || status=$?
	assert_eq "$status: $(<"$test_tmp/out")" "0: $2" "status and output, with the messages '$(<"$test_tmp/err")'"
}
kill_stages() {
	here mosixctl kill -KILL "$job"
	assert_status 137 wait "$deputy"
}

refused() { # PATTERN COMMAND...
	fails here "${@:2}" >"$test_tmp/said" 2>&1
	assert_match "$(<"$test_tmp/said")" "$1"
}
explains() { assert_match "$(here mosixctl explain "$job" || true)" "$1"; }
