#!/bin/bash
# promises.t - checks compatibility with release 0.1.0. promises.list records what users' scripts could rely on then;
# each command in it must still exit with the same status and print the same fields.
# everyday: scripts written for release 0.1.0 still work: commands, options, exit codes, JSON fields, settings
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/jobs.sh
. "${0%/*}/jobs.sh"
lab_need 2
unbalanced

begin() {
	local file
	for file in promises.list promises.py; do lab push n1 "$test_dir/$file" /srv/$file; done
	lab sh -u alice n1 mkdir -p work
	job_dir promised
	job_start promised -n n1 -- 'sleep 1000'
}
on_exit 'lab sh n1 sh -c "rm -f /srv/promises.*; mosixctl unlock $job; mosixctl kill $job" >/dev/null 2>&1'
try_or_end "a job runs" begin
job=$(job_id promised)
pid=$(job_field promised pid)

kept() { # USER PART
	[ "$2" != mosix-sim ] || [ -z "$sanitizers" ] || skip "whole simulations take minutes with sanitizers"
	lab sh -u "$1" n1 env job="$job" pid="$pid" /srv/promises.py /srv/promises.list "$2"
}

while IFS=: read -r user part; do
	try "${part# }" kept "$user" "${part# }"
done < <(sed -n 's/^== //p' "$test_dir/promises.list")
