# shellcheck shell=bash
# jobs.sh - helpers that start and move jobs, wait for them and compare their output. Needs lib.sh.
#
# A job runs as alice on n1 in /home/alice/work/NAME; its output goes to the files out and err there,
# its exit status to rc. The payload programs are in /home/alice/payload.

job_user=alice
job_base=/home/$job_user
job_options=

# relayed_output: makes the output of the following jobs pass through the job link, instead of /mfs
relayed_output() { job_options=--pipe-output; }

# payload_install: copies the payload programs to n1 and compiles the C programs there
payload_install() {
	lab push n1 "${test_dir:?}/../payload" "$job_base/payload"
	lab sh n1 chown -R "$job_user:" "$job_base/payload"
	lab sh -u "$job_user" n1 sh -c 'mkdir -p work && cd payload && for c in *.c; do gcc -O2 -D_GNU_SOURCE -pthread -o "${c%.c}" "$c" || exit; done'
}

# job_dir NAME: creates an empty working directory for the job
job_dir() {
	lab sh -u "$job_user" n1 sh -c "rm -rf work/$1 && mkdir -p work/$1"
}

# job_start NAME [MOSIX-RUN-OPTION...] -- SHELL-COMMAND: starts a job in the background and waits until n1 lists it
job_start() {
	local name=$1 options=()
	shift
	while [ "$1" != -- ]; do
		options+=("$1")
		shift
	done
	shift
	lab sh -u "$job_user" n1 bash -c "cd work/$name && rm -f rc && {
		mosix-run -J $name $job_options ${options[*]} -- $1 >out 2>err </dev/null; echo \$? >rc.new; mv rc.new rc; }" \
		>/dev/null 2>&1 </dev/null &
	wait_for 10 job_id "$name"
}

# jobs_json: prints all jobs that n1 knows; runs outside the node's limits, so it adds no load
jobs_json() { lab sh -x n1 mosixctl ps --all --json; }

# job_field NAME FIELD: prints a field of the named job; fails if there is no such job. Relies on the JSON having one
# field per line.
job_field() {
	jobs_json | awk -v name="\"$1\"" -v field="\"$2\":" '
		{ value = $0; sub(/^[^:]*: /, "", value); sub(/,$/, "", value) }
		$1 == field { wanted = value }
		$1 == "\"name\":" && value == name { hit = !seen }
		/^    }/ && hit { result = wanted; seen = 1; hit = 0 }
		END {
			if (!seen) { print "there is no job " name >"/dev/stderr"; exit 1 }
			gsub(/^"|"$/, "", result); print result
		}'
}

job_id() { job_field "$1" job; }
# job_worked NAME NODE [MS]: succeeds if the job has used MS (default 20) ms of CPU time since it came to NODE
job_worked() {
	local id
	id=$(job_id "$1") || return 1
	# shellcheck disable=SC2016
	lab sh "$2" sh -c 'for f in $(find /sys/fs/cgroup -path "*/jobs/$0.*/cpu.stat"); do
		awk -v ms="$1" "/^usage_usec/ && \$2 >= ms * 1000 { found = 1 } END { exit !found }" "$f" && exit
	done; exit 1' "$id" "${3:-20}"
}

job_ended() { lab sh n1 test -e "$job_base/work/$1/rc"; }

# job_move NAME NODE: moves the job; retries while the job is temporarily unable to move
job_move() {
	local id
	id=$(job_id "$1") || return 1
	wait_for 20 lab sh n1 mosixctl migrate "$id" "$2"
	assert_eq "$(job_field "$1" node)" "${2#n}" "node of $1 after its move to $2"
}

# job_wait NAME SECONDS: waits until the job has ended; its exit status must be 0
job_wait() {
	wait_for "$2" job_ended "$1" || {
		jobs_json
		return 1
	}
	assert_eq "$(lab sh n1 cat "$job_base/work/$1/rc")" 0 "exit status of $1" || {
		lab sh n1 tail -n 15 "$job_base/work/$1/err"
		return 1
	}
}

# job_goes_on NAME: waits until the job writes another line of output
job_lines() { lab sh n1 sh -c "wc -l <$job_base/work/$1/out"; }
job_more_lines() { [ "$(job_lines "$1")" -gt "$2" ]; }
job_goes_on() {
	local before
	before=$(job_lines "$1")
	wait_for 20 job_more_lines "$1" "$before"
}

# allsorts_start NAME: starts payload/allsorts, which uses many kernel features, as a job. Also starts a reference run
# without mosix-run in the directory NAME.ref.
allsorts_start() {
	job_dir "$1"
	job_dir "$1.ref"
	lab sh -u "$job_user" n1 bash -c "cd work/$1.ref && { ../../payload/allsorts 1000000 >out & } && echo \$! >pid
		wait" >/dev/null 2>&1 </dev/null &
	job_start "$1" -- "$job_base/payload/allsorts 1000000"
}

# allsorts_ends_well NAME: ends the job and the reference run, and checks that both have written the same
allsorts_ends_well() {
	lab sh n1 mosixctl kill -TERM "$(job_id "$1")"
	wait_for 20 job_ended "$1"
	assert_eq "$(lab sh n1 cat "$job_base/work/$1/rc")" 143 "exit status after SIGTERM"
	job_more_lines "$1" 20
	wait_for 60 job_more_lines "$1.ref" "$(job_lines "$1")"
	lab sh n1 sh -c "cd $job_base/work && kill \$(cat $1.ref/pid) &&
		cmp -n \$(stat -c %s $1/out) $1/out $1.ref/out &&
		cmp -n \$(stat -c %s $1/allsorts.log) $1/allsorts.log $1.ref/allsorts.log"
}

# no_leftovers: succeeds if no job, guest, cgroup or mount of a job is left on any node
no_leftovers() {
	local n
	for n in n1 n2 n3 n4; do
		lab sh $n sh -c '
			! pgrep -l "mosix-(guest|ckpt|init)" &&
			! pgrep -l criu &&
			! find /sys/fs/cgroup -path "*/jobs/*" -type d | grep . &&
			! ls /run/mosix/job 2>/dev/null | grep . &&
			! ls /run/mosix/jobs 2>/dev/null | grep .' || return 1
	done
}

# states NODE: prints the state of each node as NODE sees it
states() {
	lab sh -x "$1" mosixctl nodes --json | python3 -c '
import json, sys
print(*[n["state"] for n in json.load(sys.stdin)["nodes"]])'
}

# see NODE OTHER: prints the state of OTHER as NODE sees it
see() {
	lab sh -x "$1" mosixctl nodes --json | python3 -c '
import json, sys
print(*[n["state"] for n in json.load(sys.stdin)["nodes"] if n["name"] == sys.argv[1]])' "$2"
}
