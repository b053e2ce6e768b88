#!/bin/bash
# Lets TLS change its keys every few records instead of every eight million, and checks the data.
# wide: pipes, files and a move's memory stay intact while their connections change keys
# threads: yes
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/jobs.sh
. "${0%/*}/jobs.sh"
lab_need 2
needs_fail_points
unbalanced

connect_again() {
	lab sh n1 sh -c 'pkill -KILL -x mosix-mfsd; systemctl reset-failed mosixd; systemctl restart mosixd'
	wait_for 20 lab sh n1 mosix-run -n n2 true
}
on_exit 'each_node_up rm -rf /run/mosix-fail; connect_again'
test_number tls/records-per-key 3
try_or_end "the nodes connect again" connect_again

# Pipes and files would hide a broken connection by making a new one.
connections() { lab sh n2 ss -Htn state established dst 10.77.0.1 | awk '{ print $3, $4 }' | sort; }

pipes_and_files() {
	local before
	before=$(connections)
	job_dir keys
	lab sh -u "$job_user" n1 bash -ec 'cd work/keys; head -c 16M /dev/urandom >data
		cat data | mosix-run -n n2 sh -c "cat data | cat >copy & cat; wait" | cmp - data; cmp copy data; rm copy data'
	assert_eq "$(comm -23 <(echo "${before:?}") <(connections))" "" "broken connections"
}
try "pipes and files work in both directions at once" pipes_and_files

memory() {
	needs_moves
	lab push n1 "$test_dir/../payload/fill.py" "$job_base/fill.py"
	job_start keys -n n1 -- "$job_base/fill.py noise 16"
	wait_for 30 job_more_lines keys 0
	job_move keys n2
	lab sh n1 mosixctl kill -TERM "$(job_id keys)"
	job_wait keys 20
}
try "a job moves" memory
