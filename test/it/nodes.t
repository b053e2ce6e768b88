#!/bin/bash
# Checks mosix-run --nodes without MPI. SEED=N repeats the last step.
# everyday: a job with --nodes gets all its nodes or none, leaves no part behind, and learns of their losses; two homes never deadlock
# campaign: faults while it gathers and runs; no CPU is granted twice under kill -9 and partitions
# time limit: 900 s
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
lab_need 4
. "$test_dir/queue.sh"

step() { try "$1" afresh_and "$2"; }
await_go='until [ -e go ]; do sleep 0.05; done'
on_each='for node in $(uniq $MOSIX_NODE_FILE); do mosix-rsh -n $node "$0" & done; wait'
wide() { submit --nodes 3 --on n2,n3,n4 --cpus "$cpus" "$@"; }
parts() { # prints JOB NODE STATE for each part
	here mosixctl ps --tree -o job,node,state,command | awk '/mosix-rshd/ { sub(/,/, ""); print $1, $2, $3 }'
}
has_parts() { [ "$(parts | grep -c " ${2:-running}\$")" = "$1" ]; }
no_part_left() { [ -z "$(parts)" ] && [ -z "$(each_node_up pgrep -x mosix-rshd)" ]; }
has_lines() { [ "$(here sh -c "cat $1 | wc -l")" -ge "$2" ]; }
is_lost() { assert_match "$(here timeout 150 mosixctl wait --json "$1")" '"lost": true'; }

# running [OPTION...]: sets $job, which has a command on each node until the file "go" exists
running() {
	job=$(wide "$@" sh -c "$on_each" "hostname >>began; $await_go; hostname >>ended")
	wait_for 20 has_lines began 3
}
completes() {
	here touch go
	ends_with 0 "$job"
	assert_eq "$(here sort ended | xargs)" "n2 n3 n4"
	wait_for 10 no_part_left
}

attached() {
	local told='echo $(hostname) $MOSIX_CPUS $OMP_NUM_THREADS' losses
	losses=$(log_count n1 'is lost')
	assert_eq "$(here mosix-run -q --nodes 4 --cpus "$cpus" sh -c "$on_each" "$told" | sort)" \
		"$(printf "%s $cpus 1\n" n1 n2 n3 n4)"
	assert_status 3 here mosix-run -q --nodes 2 --cpus "$cpus" sh -c '[ $(wc -l <$MOSIX_NODE_FILE) = $0 ] && exit 3' $((2 * cpus))
	wait_for 10 no_part_left
	assert_eq "$(log_count n1 'is lost')" "$losses"
}
step "an attached job runs commands on all its nodes, and its parts end with it" attached

all_or_none() {
	local small blocker
	blocker=$(occupy n4)
	job=$(wide sh -c "$on_each" "hostname >>began; $await_go; hostname >>ended")
	wait_for 10 explains "$job" 'of the 3 nodes'
	ends_with 0 "$(submit --on n2 --priority 1 true)"
	here test ! -e began
	here mosixctl kill "$blocker"
	wait_for 20 has_lines began 3
	small=$(submit --on n2,n3,n4 true)
	wait_for 10 explains "$small" CPU
	completes
	ends_with 0 "$small"
}
step "a detached job starts only when it has all nodes, and then holds them" all_or_none

two_homes() {
	local rounds=5 script='for i in $(seq $0); do mosix-run -q -d -o /dev/null --nodes 4 --cpus $1 true; done'
	! campaign || rounds=60
	here sh -c "$script >jobs" $rounds "$cpus" &
	user=bob home=n2 here sh -c "$script >jobs" $rounds "$cpus"
	wait $!
	here sh -c 'timeout 280 mosixctl wait -q $(cat jobs)'
	user=bob home=n2 here sh -c 'timeout 280 mosixctl wait -q $(cat jobs)'
	wait_for 10 no_part_left
}
step "two homes that each want all nodes, many times, never deadlock" two_homes

frozen() {
	running
	here mosixctl freeze "$job"
	wait_for 10 has_parts 2 frozen
	here touch go
	ends_with 0 "$(submit --on n1 sleep 0.3)"
	here test ! -e ended
	here mosixctl continue "$job"
	completes
}
step "freeze and continue reach the parts" frozen

part_killed() {
	running --retry 1
	here mosixctl kill -KILL "$(parts | awk '{ print $1; exit }')"
	wait_for 30 has_lines began 6
	here mosixctl freeze "$job"
	here mosixctl kill -KILL "$(parts | awk '{ print $1; exit }')"
	is_lost "$job"
	wait_for 10 no_part_left
}
step "a killed part ends the job as lost, even a frozen one; --retry runs it again" part_killed

inner_job() {
	local names='env | grep -E "^(OMPI_|PRTE_|HYDRA_|OMP_|MOSIX_(RSH|NODE|DEF))" | sort'
	here env HYDRA_BOOTSTRAP=ssh mosix-run -q --nodes 2 sh -c "$names"' >outer; export HYDRA_RMK=own
		mosixctl wait -q $(mosix-run -q -d -o queued sh -c "$0") $(mosix-run -d -o plain sh -c "$0")' "$names"
	here grep -x OMPI_MCA_plm_rsh_agent=/usr/bin/mosix-rsh outer
	fails here grep ^HYDRA_LAUNCHER outer
	assert_eq "$(here cat queued plain | xargs)" "HYDRA_BOOTSTRAP=ssh HYDRA_RMK=own HYDRA_BOOTSTRAP=ssh HYDRA_RMK=own"
}
step "MPI's variables yield to the user's, and stay out of jobs that the job submits" inner_job

# The stores of lose.py to a mapping do not fit on the disk, and no call tells it so.
small_disk() {
	lab sh n1 sh -ec 'mkdir -p $0; mountpoint -q $0 || mount -t tmpfs -o size=1m,mode=777 small $0' /home/alice/small
	here tee lose.py >/dev/null <<-EOF
		import mmap
		with open("../small/out", "w+b") as f:
		    f.truncate(4 << 20)
		    with mmap.mmap(f.fileno(), 4 << 20) as m:
		        m[:] = b"x" * (4 << 20)
	EOF
}
on_exit "lab sh n1 sh -c 'umount -l /home/alice/small && rmdir /home/alice/small' 2>/dev/null"
on_part='mosix-rsh -n $(tail -1 $MOSIX_NODE_FILE)'

lost_writes() {
	local next
	small_disk
	assert_match "$(assert_status 125 here mosix-run -q --nodes 2 --on n2,n3 sh -c "$on_part python3 lose.py" 2>&1)" \
		'could not store data.*125 instead of 0'
	assert_match "$(assert_status 3 here mosix-run -q --nodes 2 --on n2,n3 sh -c "$on_part python3 lose.py; exit 3" 2>&1)" \
		'could not store data'
	job=$(wide sh -c "$on_part python3 lose.py")
	next=$(submit --after "$job" touch ran)
	ends_with 125 "$job"
	explains "$job" 'could not store data'
	ends_with 125 "$next"
	here test ! -e ran
}
step "data that is lost on a further node gives a warning, and 125 instead of 0" lost_writes

part_notices() {
	assert_eq "$(here mosix-run -q --nodes 2 --on n2,n3 sh -c "$on_part flock . true" 2>&1 | grep -c 'locks the directory')" 1
	assert_eq "$(here mosix-run -q --nodes 2 --on n2,n3 sh -c "$on_part 'sleep 1000 >/dev/null 2>&1 &'" 2>&1)" ""
	no_part_left
}
step "a part's warning reaches the user once, its usual end gives none, and it ends before the job" part_notices

campaign || exit 0
needs_fail_points
on_exit "for n in n1 n2 n3 n4; do lab start \$n; lab net \$n heal; done >/dev/null 2>&1"

# gathering [OPTION...]: sets $job, which holds n2 and n3, and takes n4 only after "go_on"
gathering() {
	test_number queue/pause-with-parts 1 n1
	job=$(wide "$@")
	wait_for 20 has_parts 2
}
unpause() { test_number queue/pause-with-parts 0 n1; }
go_on() { unpause && here mosixctl continue "$job"; }
long_step() {
	unpause
	step "$@"
}

makes_room() {
	local small
	small=$(submit -n n2 sleep 1000)
	wait_for 20 state_is "$small" running
	ends_with 0 "$(wide true)"
	wait_for 10 state_is "$small" running
	assert_match "$(node_of "$small")" '^n1|home'
}
long_step "a running job moves to make room" makes_room

one_node() {
	requires "needs two CPUs" test "$cpus" -ge 2
	job=$(submit -n n2 --cpus 2 -o out sh -c "echo >began; $await_go"'; cat $HYDRA_HOST_FILE')
	wait_for 20 has_lines began 1
	wait_for 10 here mosixctl migrate -q "$job" n3
	here mosixctl checkpoint "$job" saved
	here touch go
	ends_with 0 "$job"
	assert_eq "$(here xargs -a out)" "localhost localhost"
	assert_eq "$(here mosix-run -q --cpus 2 sh -c 'wc -l <$MOSIX_NODE_FILE')" 2
	here mosix-run --restore saved
}
long_step "a job with one node has its node file after a move and a restore" one_node

stopped_while_gathering() {
	gathering true
	here mosixctl freeze "$job"
	wait_for 10 no_part_left
	here mosixctl continue "$job"
	wait_for 20 has_parts 2
	here mosixctl kill "$job"
	ends_with 143 "$job"
	wait_for 10 no_part_left
	here mosix-run -q --nodes 3 --on n2,n3,n4 true &
	wait_for 20 has_parts 2
	kill_listed n1 pgrep -x mosix-run
	wait_for 10 no_part_left
}
long_step "freeze, kill and the death of its mosix-run free the nodes that a job has gathered" stopped_while_gathering

stopped_while_running() {
	running
	here mosixctl kill "$job"
	ends_with 143 "$job"
	wait_for 10 no_part_left
	here rm began
	running
	here mosixctl freeze "$job"
	here mosixctl kill -KILL "$job"
	ends_with 137 "$job"
	wait_for 10 no_part_left
	ends_with 124 "$(wide --time-limit 2s sh -c "$on_each" 'sleep 1000')"
	wait_for 10 no_part_left
}
long_step "kill and the time limit leave no part behind" stopped_while_running

drained() {
	on_exit "lab sh n2 mosixctl undrain >/dev/null"
	gathering true
	lab sh n2 timeout 60 mosixctl drain
	wait_for 10 no_part_left
	lab sh n2 mosixctl undrain
	wait_for 30 has_parts 2
	go_on
	ends_with 0 "$job"
}
long_step "a job that gathers gives its nodes back if one is drained" drained

crashes() {
	local node
	gathering sh -c "$on_each" "hostname >>began; $await_go; hostname >>ended"
	for node in n1 n2 n4; do
		crash $node
		wait_for 30 has_parts 2
	done
	go_on
	wait_for 30 has_lines began 3
	for node in n1 n2 n3 n4; do crash $node; done
	wait_for 20 no_link_down
	completes
	assert_eq "$(here grep -c '' began)" 3
}
long_step "kill -9 of any mosixd harms no job, whether it gathers or runs" crashes

crash_at_end() {
	small_disk
	lab sh n1 sh -c 'echo kill >/run/mosix-fail/queue.parts-ended'
	job=$(wide sh -c "$on_part python3 lose.py")
	wait_for 30 lab sh n1 test ! -e /run/mosix-fail/queue.parts-ended
	wait_for 30 here mosixctl status
	ends_with 125 "$job"
	lab sh n1 sh -c 'echo kill >/run/mosix-fail/queue.parts-ended'
	assert_eq "$(here mosix-run -q --nodes 3 --on n2,n3,n4 echo ran)" ran
	lab sh n1 test ! -e /run/mosix-fail/queue.parts-ended
}
long_step "kill -9 of home between the end of the parts and that of the job keeps its status" crash_at_end

array() {
	local array
	array=$(here mosix-run --array 1-6 --nodes 2 --cpus "$cpus" -o 'out.%a' sh -c "$on_each" 'echo $MOSIX_INDEX $(hostname)')
	ends_with 0 "$array"
	assert_eq "$(here sh -c 'sort -u out.? | cut -c1 | xargs')" "1 1 2 2 3 3 4 4 5 5 6 6"
	array=$(here mosix-run --array 1-6 --nodes 3 --cpus "$cpus" -o /dev/null sh -c 'echo >>began; sleep 1000')
	wait_for 20 has_lines began 1
	here mosixctl kill "$array"
	ends_with 143 "$array"
	wait_for 10 no_part_left
}
long_step "each task of an array gets its own nodes" array

boots() {
	lab start "$1"
	wait_for 60 lab sh "$1" mosixctl status
}
dead_while_gathering() {
	gathering true
	lab kill n2
	wait_for 60 fails lab sh n3 pgrep -x mosix-rshd
	boots n2
	go_on
	ends_with 0 "$job"
	wait_for 20 no_part_left
}
long_step "a node dies while the job gathers: it waits on" dead_while_gathering

heal() { for n in n1 n2 n3 n4; do lab net $n heal; done; }
is_dead() { here mosixctl nodes | grep -E "$1 .*dead"; }
outage() {
	local node
	running
	node=$(parts | awk '{ print $2; exit }')
	lab net "$node" cut
	wait_for 60 is_dead "$node"
	ends_with 0 "$(submit --on n1 sleep 2)"
	heal
	wait_for 30 no_link_down
	completes
}
long_step "a running job outlasts a short outage of a part's node" outage

home_reboots() {
	job=$(wide -o /dev/null sh -c "$on_each" 'touch began.$(hostname); cd /; exec sleep 1000')
	wait_for 20 here test -e began.n2 -a -e began.n3 -a -e began.n4
	lab kill n1
	boots n1
	wait_for 60 has_parts 2
	assert_match "$(here mosixctl ps -o state "$job")" running
	wait_for 20 here mosixctl kill "$job"
	ends_with 143 "$job"
	wait_for 20 no_part_left
}
long_step "a job and its parts are found again after a reboot of home" home_reboots

dead_while_running() {
	local node
	test_number dead-nodes/margin-ms 500 n1
	lab sh n1 sh -c 'printf "[cluster]\ngrace = 1\n" >/etc/mosix/mosixd.conf; systemctl reload mosixd'
	running --retry 1
	node=$(parts | awk '{ print $2; exit }')
	lab kill "$node"
	wait_for 60 no_part_left
	boots "$node"
	wait_for 60 has_lines began 6
	node=$(here mosixctl ps -o node | tail -n +2 | xargs)
	lab kill "$node"
	is_lost "$job"
	wait_for 20 no_part_left
	boots "$node"
	lab sh n1 sh -c ': >/etc/mosix/mosixd.conf; systemctl reload mosixd'
}
long_step "the death of a part's node, or of the first node, ends the whole job; --retry runs it again" dead_while_running

# exits_during_outage: sets $job, which has exited with 0, and $node, which is cut off and has its part
exits_during_outage() {
	here rm -f began go
	job=$(submit --nodes 2 --on n2,n3 sh -c "echo >began; $await_go")
	wait_for 20 has_lines began 1
	node=$(parts | awk '{ print $2 }')
	lab net "$node" cut
	wait_for 60 is_dead "$node"
	here touch go
	wait_for 20 fails has_job_shell
	assert_match "$(here mosixctl ps -o job)" "$job"
}
has_job_shell() { [ -n "$(each_node_up pgrep -f '^sh -c echo >began')" ]; }
outage_at_end() {
	local node
	exits_during_outage
	crash n1
	heal
	ends_with 0 "$job"
	wait_for 30 no_link_down
	exits_during_outage
	here mosixctl kill -KILL "$job"
	ends_with 137 "$job"
	heal
	wait_for 30 no_link_down
	wait_for 30 no_part_left
	exits_during_outage
	test_number dead-nodes/margin-ms 500 n1
	lab sh n1 sh -c 'printf "[cluster]\ngrace = 1\n" >/etc/mosix/mosixd.conf; systemctl reload mosixd'
	ends_with 125 "$job"
	explains "$job" "its part on $node.* is lost"
	lab sh n1 sh -c ': >/etc/mosix/mosixd.conf; systemctl reload mosixd'
	heal
	wait_for 30 no_link_down
	wait_for 30 no_part_left
}
long_step "a job that has exited waits for a part's silent node, and fails if that dies or the job is killed" outage_at_end

# Each process of a job holds a connection to the witness of its node, who so sees even the end of a killed one.
witness='
import select, socket, sys
listener, held = socket.create_server(("127.0.0.1", 7433)), {}
while True:
    caller = listener.accept()[0]
    job = caller.makefile().readline().split()
    if job == ["over"]:
        break
    for ended in select.select(list(held), [], [], 0)[0]:
        print("end", *held.pop(ended), flush=True)
        ended.close()
    if job:
        held[caller] = job
        print("start", *job, flush=True)
'
submit_some() { # COUNT
	local i options
	for ((i = 0; i < $1; i++)); do
		options="--cpus $((1 + RANDOM % cpus)) --retry 9 -o /dev/null"
		case $((RANDOM % 4)) in
		0) echo "$options --resident bash hold $((RANDOM % 2)).$((RANDOM % 10))" ;;
		1) echo "$options --no-tether --lock bash hold $((RANDOM % 2)).$((RANDOM % 10))" ;;
		*) echo "$options --nodes $((2 + RANDOM % 3)) sh -c '$on_each' 'bash hold $((RANDOM % 2)).$((RANDOM % 10))'" ;;
		esac
	done >"$test_tmp/lines"
	here tee hold >/dev/null <<<'exec 3<>/dev/tcp/127.0.0.1/7433; echo $MOSIX_JOB $MOSIX_CPUS >&3; sleep $1'
	here sh -c 'xargs -L 1 mosix-run -q -d >jobs' <"$test_tmp/lines"
}
starts() { cat "$test_tmp"/seen.* | grep -c ^start || true; }
has_more_starts() { [ "$(starts)" -ge "$1" ] || [ "$(here mosixctl ps -o job | wc -l)" = 1 ]; }
lacks_links() { ! no_link_down; }

never_twice() {
	local seed=${SEED:-$RANDOM} node round
	echo "# SEED=$seed"
	RANDOM=$seed
	for node in n1 n2 n3 n4; do
		lab sh $node python3 -c "$witness" >"$test_tmp/seen.$node" &
		on_exit "lab sh $node bash -c 'echo over >/dev/tcp/127.0.0.1/7433' 2>/dev/null"
		wait_for 10 lab sh $node bash -c ': >/dev/tcp/127.0.0.1/7433'
	done
	submit_some 60
	user=bob home=n2 submit_some 60
	for round in {1..12}; do
		node=n$((1 + RANDOM % 4))
		if ((round % 4)); then
			crash "$node"
		else
			lab split "$node" n$((1 + RANDOM % 4))
			wait_for 30 lacks_links
			heal
		fi
		wait_for 60 has_more_starts $(($(starts) + 4))
	done
	here sh -c 'timeout 600 mosixctl wait $(cat jobs)'
	user=bob home=n2 here sh -c 'timeout 600 mosixctl wait $(cat jobs)'
	wait_for 30 no_part_left
	assert_eq "$(cat "$test_tmp"/seen.* | cut -d' ' -f2 | sort -u | wc -l)" 120 "jobs that the witnesses saw"
	for node in n1 n2 n3 n4; do
		assert_eq "$(awk '{ held += $1 == "start" ? $3 : -$3; if (held > most) most = held } END { print most }' \
			"$test_tmp/seen.$node")" "$cpus" "the most CPUs that jobs held on $node"
	done
	echo "# $(starts) starts"
}
long_step "no node grants more CPUs than it has, while daemons are killed and links are cut" never_twice
