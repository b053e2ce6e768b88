# shellcheck shell=bash
# ledger.sh - runs payload/ledger.py as a detached job of alice, in a new directory for each step. Needs jobs.sh.

# here COMMAND...: runs COMMAND as alice on n1, in the step's directory
here() { lab sh -u alice n1 env -C "${job_base:?}/work/$name" "$@"; }

new_directory() {
	name=${0##*/}${steps:?}
	job_dir "$name"
}

# ledger_start MIB OPTION...: starts the job and sets $job
ledger_start() {
	new_directory
	job=$(here mosix-run -d -J "$name" -o out "${@:2}" ../../payload/ledger.py "$1")
	job_goes_on "$name"
}

# ledger_ends_well JUMPS: ends the job and checks that its count jumped back at most JUMPS times, and never ahead. Two
# copies that ran at once would cause both kinds of jump.
ledger_ends_well() {
	job_goes_on "$name"
	here touch stop
	here mosixctl wait "$job"
	here rm stop
	# shellcheck disable=SC2016
	assert_between "$(here awk '/^mosix-run: / { next } $1 != last + 1 { n += $1 > last || $1 == 1 ? 1000 : 1 } { last = $1 } END { print n + 0 }' out)" \
		0 "$1" "jumps in the count"
}

signal_process() { lab sh "$1" sh -c "kill -$2 \$(pgrep -x $3)"; } # NODE SIGNAL NAME

kill_job() {
	here mosixctl kill -KILL "$job"
	assert_status 137 here mosixctl wait "$job"
}

# newest: prints the number of the last checkpoint in the series "saved"
newest() { here readlink saved | grep -o '[0-9]*$' || echo 0; }
is_saved_after() { [ "$(newest)" -gt "$1" ]; }
# next_checkpoint: waits for a checkpoint that began after this call
next_checkpoint() { wait_for 30 is_saved_after $(($(newest) + 1)); }
