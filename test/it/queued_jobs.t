#!/bin/bash
# Checks what a job of the queue learns and keeps, and how its user looks at it.
# wide: variables of queued jobs, queued listeners, mosixctl logs, and ps for one job
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
lab_need 2
. "$test_dir/queue.sh"

step() { try "$1" afresh_and "$2"; }

variables() {
	local job show='echo "$MOSIX_JOB $MOSIX_CPUS ${MOSIX_MEMORY_MIB-none} ${OMP_NUM_THREADS-none}"'
	job=$(submit -o out --on n2 --cpus 1 -m 30M sh -c "$show; nproc")
	ends_with 0 "$job"
	assert_eq "$(here xargs -a out)" "$job 1 30 1 1"
	assert_match "$(here env MOSIX_JOB=x MOSIX_MEMORY_MIB=5 mosix-run -q sh -c "$show")" '^1\.[0-9]+ 1 none none$'
	assert_match "$(here env OMP_NUM_THREADS=9 mosix-run -q --cpus 1 sh -c "$show")" ' 9$'
	assert_match "$(here mosix-batch -q --cpus 1 <<<"$show")" ' 1 none 1$'
}
step "variables give a job its number, CPUs and memory" variables

# The task poses as a job with a card. Each inner job prints what it has of the task's variables.
inner_jobs() {
	local array
	here sh -c 'cat >show' <<<'echo "${MOSIX_JOB:+job} $MOSIX_INDEX $MOSIX_CPUS $MOSIX_GPUS $CUDA_VISIBLE_DEVICES $OMP_NUM_THREADS"'
	here sh -c 'cat >outer' <<-'SH'
		export MOSIX_GPUS=1 CUDA_VISIBLE_DEVICES=0
		inner() { mosixctl wait -q $(mosix-run -d -o inner "$@" sh show); xargs <inner; }
		inner; inner -q --spread; CUDA_VISIBLE_DEVICES=3 inner
	SH
	array=$(here mosix-run --array 7 --on n2 --cpus 1 -o out-%a sh outer)
	ends_with 0 "$array"
	assert_eq "$(here cat out-7)" $'\njob 1\n3'
	array=$(here env OMP_NUM_THREADS=1 mosix-run --array 8 --spread -o out-%a sh -c 'mosix-batch show; mosix-batch -q show')
	ends_with 0 "$array"
	assert_eq "$(here xargs -L 1 -a out-8)" $'job 8 1 1\njob 1 1'
	assert_eq "$(here env MOSIX_INDEX=5 mosix-batch show | xargs)" "job 5 1"
}
step "a job that another one submits lacks its variables, but the lines of a plain mosix-batch keep them" inner_jobs

batch_options() {
	local options
	assert_eq "$(here mosix-batch -q --scratch --nodes n2 <<<'echo $(hostname) $TMPDIR')" 'n2 /run/scratch'
	assert_match "$(here mosix-batch --name --lock --class 3 --spread <<<'mosixctl ps -o name,state')" ' *--lock +running$'
	assert_match "$(fails here mosix-batch --recover --checkpoint-every=1h <<<true 2>&1)" '^mosix-batch: --recover needs --detach'
	assert_match "$(assert_status 125 here mosix-batch --detach --spread --send <<<true 2>&1)" "'--send' requires an argument"
	for options in '-q --gpus 1 '{--net,--spread,--checkpoint-every=1h} '--home -r n2'; do
		# shellcheck disable=SC2086
		assert_match "$(assert_status 125 here mosix-batch $options <<<true 2>&1)" '^mosix-batch: --(gpus|home) .*exclude'
	done
	here mosix-batch --detach --recover --checkpoint-every 1s <<<'sleep 1000'
	wait_for 20 here sh -c 'ls mosix-*.ckpt'
}
step "mosix-batch takes the options of mosix-run" batch_options

# listener PORT: starts a job that listens on a free port, and then on PORT, once "PORT.go" exists; prints its number
listener() {
	local job
	job=$(submit -o "$1.out" python3 -uc "import os, socket, time
while not os.path.exists('$1.go'): time.sleep(0.05)
socket.create_server(('', 0)).close()
s = socket.create_server(('', $1)); print('listens'); time.sleep(600)")
	wait_for 20 state_is "$job" running >&2
	echo "$job"
}
# where_it_listens JOB PORT: lets it listen, prints its node, and ends it
where_it_listens() {
	here touch "$2.go"
	wait_for 20 here grep -qx listens "$2.out" >&2
	node_of "$1"
	here mosixctl kill "$1" >&2
	ends_with 143 "$1"
	here rm "$2.go"
}
listeners() {
	local blocker job
	blocker=$(occupy n1)
	job=$(listener 0)
	assert_match "$(where_it_listens "$job" 0)" '^n[2-9]$'
	assert_match "$(fails here mosixctl wait "$job" 2>&1)" "listens for clients, but does so on n"
	assert_eq "$(where_it_listens "$(listener 7432)" 7432)" n1
	here rm 0.out
	job=$(listener 0)
	here mosixctl kill "$blocker"
	ends_with 143 "$blocker"
	assert_eq "$(where_it_listens "$job" 0)" n1
}
step "a job that listens on a free port comes home only into free room" listeners

logs() {
	local blocker job follower
	blocker=$(occupy n2)
	job=$(submit --on n2 sh -c 'echo one; until [ -e go ]; do sleep 0.1; done; echo two')
	assert_match "$(here mosixctl logs "$job" 2>&1)" "waits in the queue"
	here mosixctl logs -f "$job" >"$test_tmp/followed" &
	follower=$!
	here mosixctl kill "$blocker"
	wait_for 20 grep -q one "$test_tmp/followed"
	assert_eq "$(home=n2 here mosixctl logs "$job")" one
	crash n1
	here touch go
	wait "$follower"
	assert_eq "$(xargs <"$test_tmp/followed")" "one two"
	crash n1
	assert_eq "$(here mosixctl logs "$job" | xargs)" "one two"
	assert_eq "$(lab sh n1 mosixctl logs "$job" | xargs)" "one two"
	user=bob fails here mosixctl logs "$job"
	here ln -sf /dev/zero "mosix-$job.out"
	assert_match "$(fails here mosixctl logs "$job" 2>&1)" "no regular file"
	here ln -sf /etc/shadow "mosix-$job.out"
	assert_match "$(fails lab sh n1 mosixctl logs "$job" 2>&1)" "Permission denied"
	# Root's mosixctl has a file open that alice cannot reach.
	lab sh n1 sh -c 'echo marker >/root/marker; chmod 644 /root/marker'
	for target in /dev/stdin /proc/self/environ /proc/self/cmdline /proc/self/cwd/marker; do
		here ln -sf $target "mosix-$job.out"
		assert_match "$(fails lab sh n1 sh -c "cd /root; mosixctl logs $job <marker" 2>&1)" "leads into /proc"
		assert_match "$(fails lab sh n1 sh -c "cd /root; mosixctl logs --json $job <marker" 2>&1)" "leads into /proc"
	done
	lab sh n1 rm /root/marker
}
step "logs follows a job from the queue to its end, and reads with its user's rights" logs

holdings() {
	local blocker job
	blocker=$(user=bob occupy n2 -m 40M)
	job=$(submit --on n2 true)
	wait_for 10 explains "$job" "usage --now"
	assert_eq "$(here mosixctl usage --now | xargs)" "NODE USER JOBS CPUS MEMORY GPUS n2 bob 1 $cpus.0 40.0 MiB 0"
	assert_match "$(here mosixctl usage --now --json)" '"memory_bytes": 41943040'
	user=bob here mosixctl kill "$blocker"
	ends_with 0 "$job"
}
step "a waiting user sees how much others hold" holdings

one_job() {
	local first second
	first=$(submit sleep 600)
	second=$(submit --after "$first" true)
	assert_eq "$(here mosixctl ps -o job "$second" | xargs)" "JOB $second"
	assert_eq "$(here mosixctl ps -o job "$first" | xargs)" "JOB $first"
	here mosixctl kill "$first"
	ends_with 143 "$first"
	assert_match "$(fails here mosixctl ps "$first" 2>&1)" "try .*--ended"
	assert_eq "$(here mosixctl ps --ended "$first" | awk 'NR > 1 { print $1 }')" "$first"
}
step "ps lists the jobs that it is given" one_job
