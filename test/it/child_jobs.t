#!/bin/bash
# Checks jobs that are started inside a job with --spread (doc/families.md).
# everyday: our commands inside a job; kill, freeze and allowed nodes cover the family; refusals
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/family.sh
. "${0%/*}/family.sh"
lab_need 3
unbalanced

commands_work() {
	assert_eq "$(family <<-'SH'
		printf 'all:\n\t@expr 1 + 1\n' >Makefile
		mosix-run --spread sh -ec 'mosix-run -n n2 where; mosixctl nodes | grep -c n3; echo echo batch | mosix-batch
			mosix-make -v 2>log; grep -c "runs on" log; mosix-run -n n2 sh -c "exit 7" || echo $?'
	SH
	)" $'away\n1\nbatch\n2\n1\n7'
}
try "mosix-run, mosixctl, mosix-batch and mosix-make work inside the job" commands_work

other_jobs_name_the_option() {
	assert_match "$(family <<<'mosix-run mosix-run true')" "inside a job.*mosix-run --spread"
	assert_match "$(family <<<'echo "all: ; @ls -d /" >Makefile; mosix-run mosix-make')" $'inside a job.*mosix-run --spread.*\n/$'
}
try "in another job they name --spread" other_jobs_name_the_option

detached_driver() {
	assert_eq "$(family <<-'SH'
		mosixctl wait "$(mosix-run -d -o log --spread sh -c 'mosix-run -n n2 where; mosix-run -d -o late sh -c "await go; echo on" >id')" >/dev/null
		: >go; mosixctl wait "$(cat id)" >/dev/null; cat log late
	SH
	)" $'away\non'
}
try "a driver can be detached, and a job that it detaches outlives it" detached_driver

grandchild() {
	assert_eq "$(family <<<"mosix-run --spread mosix-run -n n2 sh -c 'where; mosix-run -n n3 where; where'")" $'away\naway\nhome'
}
try "a child that starts a job comes home for that" grandchild

bound_child() {
	local option
	for option in --resident '-q --scratch' -L; do
		assert_eq "$(family <<-SH
			mosix-run --spread mosix-run $option -n n2 sh -ec 'mosixctl wait -q \$(mosix-run -q -d -o out echo ran); where'
			cat out; rm out
		SH
		)" $'away\nran' "with $option"
	done
	assert_match "$(family <<<'mosix-run --spread mosix-run -L -n n2 mosix-run true')" 'cannot come home.*use --detach'
}
try "a child that cannot come home runs mosixctl and starts detached jobs where it is" bound_child

inner_pids() {
	assert_eq "$(family <<-'SH'
		mosix-run --spread sh -ec 'mosix-run sh -c ": >ready; await go; where" & await ready
			until mosixctl migrate $! n2 >/dev/null 2>&1; do kill -0 $!; done; : >go; wait'
	SH
	)" away
}
try "mosixctl takes the PIDs that the job sees" inner_pids

allowed_nodes() {
	assert_match "$(family <<-'SH'
		mosix-run --spread -r n2 sh -c 'where; mosix-run -v true 2>&1 | grep -o "on n."; mosix-run -n n3 true; mosix-run -r n3 true'
	SH
	)" '^home.on n2.*n3 is not among the nodes.*may use none of these nodes'
}
try "--on binds the children, and the root stays at home" allowed_nodes

child_is() { lab sh n2 mosixctl ps -a -o state | grep -qx " *$1 *"; }
no_child() { fails lab sh n2 pgrep -u alice -x sleep; }
steering() {
	local job
	job=$(lab sh -u alice n1 mosix-run -d --spread sh -c 'mosix-run -n n2 sleep 300; :')
	wait_for 5 child_is running
	assert_match "$(lab sh n1 mosixctl migrate "$job" n2 2>&1)" 'only its children move'
	assert_match "$(lab sh -u alice n1 mosixctl checkpoint "$job" /tmp/family.ckpt 2>&1)" 'under --spread'
	lab sh n1 mosixctl freeze "$job"
	wait_for 5 child_is frozen
	lab sh n1 systemctl restart mosixd
	wait_for 5 lab sh n1 mosixctl continue "$job"
	wait_for 5 child_is running
	lab sh n1 mosixctl kill "$job"
	wait_for 5 no_child
}
try "freeze and kill reach the children, also through a new daemon" steering

refusals() {
	assert_match "$(family <<<'mosix-run --spread --net true')" 'cannot have its own network, because'
	assert_match "$(family <<<'mosix-run --spread mosix-run --checkpoint-every 1h true')" 'cannot be saved or restored by itself'
	assert_match "$(family <<<'mosix-run --spread mosix-run --net true')" 'cannot have its own network'
	assert_match "$(lab sh n1 mosix-run --spread mosixctl drain 2>&1)" 'not inside a job'
}
try "what a family cannot do is refused" refusals
