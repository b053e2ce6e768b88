#!/bin/bash
# Checks mosix-run --replicas, and the answers to HAProxy's agent-check.
# everyday: replicas share requests by load; none fails while they move, end or start; the agent-check's answers
# campaign: no request fails while the gateway's rules are replaced without pause
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/jobs.sh
. "${0%/*}/jobs.sh"
# shellcheck source=test/it/net.sh
. "${0%/*}/net.sh"
# shellcheck source=test/it/net_probes.sh
. "${0%/*}/net_probes.sh"

lab_need 4
unbalanced
try_or_end "the programs are installed" probes_install

dir=$job_base/work/web

replicas() { of_jobs 'j["job"], j["node"], j["weight"], j["address"]'; }
serving() { assert_eq "$(replicas | awk '$3 > 0' | wc -l)" "$1"; } # COUNT
# replica NUMBER COLUMN: prints job (1), node (2) or weight (3) of a replica
replica() {
	replicas | awk -v address="$(lab sh n1 cat "$dir/address.$1")" -v c="$2" '$4 == address { print $c }' | grep .
}
is_replaced() { replica "$1" 1 | grep -vxF "$2"; } # NUMBER FORMER-JOB
answering() { probe n4 tally $home4 8080 200 | cut -d' ' -f1 | xargs; }
service_signal() { lab sh n1 sh -c "kill -$1 \$(cat $dir/pid)"; }
service_end() { job_ended web || { service_signal TERM && wait_for 20 job_ended web; }; }

# service_start COUNT [OPTION...]: starts the service "web". Replica N does not listen while the file hold.N exists.
service_start() {
	job_dir web
	lab push n1 - "$dir/server" <<-END
		hostname -I | cut -d' ' -f1 >address.\$MOSIX_REPLICA
		while [ -e hold.\$MOSIX_REPLICA ]; do sleep 0.1; done
		exec $net_payload/netserver.py
	END
	lab sh n1 chmod 644 "$dir/server"
	lab sh -u "$job_user" n1 bash -c "cd $dir; env --default-signal mosix-run -J web --replicas $* -p 8080:80 \
		sh server >out 2>err & echo \$! >pid; wait \$!; echo \$? >rc.new; mv rc.new rc" >/dev/null 2>&1 </dev/null &
	wait_for 10 serving "$1"
}

# ---------------------------------------------------------------- one service through all steps

spread() {
	on_exit "service_end >/dev/null 2>&1"
	each_node_up mosixctl balance on
	service_start 3
	each_node_up mosixctl balance off
	wait_for 5 prints "1 2 3" answering
	assert_eq "$(of_jobs 'j["node"]' | sort -u | wc -l)" 3 "number of their nodes"
}
step "replicas start on different nodes, and each gets requests" spread

port_is_theirs() {
	refused 125 'Cannot publish 8080:80' run -p 8080:80 true
	refused 125 'Cannot publish 8080:80' lab sh -u bob n1 mosix-run --replicas 1 -p 8080:80 true
}
step "no other job or service can publish the port of the replicas" port_is_theirs

move() { wait_for 20 lab sh n1 mosixctl migrate "$(replica "$1" 1)" "$2"; }
put_apart() { local i; for i in 1 2 3; do [ "$(replica $i 2)" = $((i + 1)) ] || move $i n$((i + 1)); done; }

requests_start() {
	after_step '! compgen -G "$test_tmp/client.*" || clients_end_well'
	client_start n4 requests $home4 8080
	client_start n4 requests $home6 8080
}

moving() {
	put_apart
	requests_start
	move 1 n1
	move 2 n4
	put_apart
	clients_end_well
}
step "no request fails while replicas move" moving

ended() {
	local i job
	requests_start
	for i in 1 2; do
		job=$(replica $i 1)
		lab sh n1 mosixctl kill "$job"
		wait_for 15 is_replaced $i "$job"
		lab sh n1 grep -F "replica $i (job $job) was ended by signal 15" "$dir/err"
	done
	wait_for 10 serving 3
	clients_end_well
	wait_for 5 prints "1 2 3" answering
}
step "no request fails while replicas are ended and replaced" ended

killed() {
	local job
	job=$(replica 3 1)
	after_step "lab sh n1 rm -f $dir/hold.3"
	lab sh n1 touch "$dir/hold.3"
	lab sh n1 mosixctl kill -KILL "$job"
	probe n4 tally $home4 8080 100
	wait_for 10 is_replaced 3 "$job"
	prints "1 2" answering
	prints 0 replica 3 3
	lab sh n1 rm "$dir/hold.3"
	wait_for 10 prints "1 2 3" answering
}
step "new connections succeed after SIGKILL of a replica; its successor gets none until it listens" killed

none_on() { replicas | awk -v node="$1" '$2 == node { exit 1 }'; }
drained() {
	put_apart
	requests_start
	after_step "lab sh n1 mosixctl undrain n3"
	lab sh n1 mosixctl drain n3
	wait_for 20 none_on 3
	wait_for 10 serving 3
	clients_end_well
}
step "no request fails while a node is drained" drained

rules_replaced() {
	mock n1 rules "$netprobe" replace_rules
	probe n4 tally $home4 8080 10000
	probe n1 tally 127.0.0.1 8080 10000
	lab sh n1 systemctl is-active mock-rules
}
! campaign || step "no request fails while the gateway's rules are replaced" rules_replaced

daemon_restarts() {
	local jobs job
	jobs=$(of_jobs 'j["job"]' | sort)
	requests_start
	lab sh n1 systemctl restart mosixd
	wait_for 10 no_link_down
	wait_for 10 serving 3
	assert_eq "$(of_jobs 'j["job"]' | sort)" "$jobs"
	port_is_theirs
	job=$(replica 1 1)
	lab sh n1 mosixctl kill "$job"
	wait_for 15 is_replaced 1 "$job"
	wait_for 10 prints "1 2 3" answering
	clients_end_well
}
step "no request fails while home's daemon restarts, and replicas are still replaced" daemon_restarts

# ---------------------------------------------------------------- weights

agent() { lab sh n1 sh -c 'printf "$0" | socat -t 60 - TCP:127.0.0.1:9252' "${1:+$1\n}"; } # [QUESTION]
agent_weight() { agent "$1" | sed -n 's/^up \([1-9][0-9]*\)%$/\1/p' | grep .; }

is_lighter() { [ $((2 * $(replica 1 3))) -lt "$(replica 2 3)" ]; }
gets_fewer() { probe n4 tally $home4 8080 300 | awk '{ n[$1] = $2; print } END { exit !(3 * n[1] < 2 * n[2]) }'; }
agent_agrees() { [ $((2 * $(agent_weight "node n2"))) -lt "$(agent_weight "node n3")" ]; }

loaded_node() {
	put_apart
	network_setting 'agent_check = 127.0.0.1:9252'
	# The quota keeps the loops waiting for a CPU, which is load, without taking much time from other tests.
	step_job load -n n2 -L -- \
		"sh -c 'echo ready; for i in \$(seq \$((6 * \$(nproc)))); do while :; do :; done & done; wait'"
	lab sh n2 sh -c 'for f in $(find /sys/fs/cgroup -path "*/jobs/$0.*/cpu.max"); do echo 20000 >"$f"; done' \
		"$(job_id load)"
	wait_for 20 is_lighter
	wait_for 5 gets_fewer
	wait_for 5 agent_agrees
}
step "the replica on a loaded node has a smaller weight and gets fewer requests" loaded_node

# Does to the copy what its node does when memory runs out.
short_of_memory() { # JOB NODE 1|0
	lab sh "n$2" python3 -c 'import glob, os, sys
group, = glob.glob(f"/sys/fs/cgroup/**/jobs/{sys.argv[1]}.*/", recursive=True)
if sys.argv[2] == "1": os.setxattr(group, "user.mosix.awaits_memory", b"1")
else: os.removexattr(group, "user.mosix.awaits_memory")
open(group + "cgroup.freeze", "w").write(sys.argv[2])' "$1" "$3"
}

frozen_for_memory() {
	local job node
	job=$(replica 2 1) node=$(replica 2 2)
	prints "1 2 3" answering # a job that has just worked reports soon
	short_of_memory "$job" "$node" 1
	after_step "short_of_memory $job $node 0; wait_for 20 serving 3"
	wait_for 20 serving 2
	wait_for 10 prints "1 3" answering
}
step "a replica that is frozen for lack of memory gets no connections" frozen_for_memory

outweighs() { [ "$(agent_weight "$1")" -gt "$(agent_weight "$2")" ]; }

agent_answers() {
	local question job
	network_setting 'agent_check = 127.0.0.1:9252'
	job=$(replica 2 1)
	for question in "" "node n2" "node 3" "job $job" "job web" "job :8080"; do
		wait_for 5 agent_weight "$question"
	done
	assert_match "$(lab sh n1 socat -u TCP:127.0.0.1:9252 -)" '^up [0-9]+%$' "answer to a silent client"
	wait_for 5 outweighs "job web" "job $job"
	prints "down #no such node" agent "node n9"
	prints "down #no such job" agent "job other"
	prints "down #no such job" agent "job :8081"
	prints "down #send node NODE or job JOB" agent "hello"
	lab sh n1 mosixctl freeze "$job"
	wait_for 5 prints "up 0%" agent "job $job"
	lab sh n1 mosixctl continue "$job"
	wait_for 5 agent_weight "job $job"
	service_end
	prints "down #no such job" agent "job web"

	after_step "lab sh n1 mosixctl undrain n3"
	lab sh n1 mosixctl drain n3
	wait_for 5 prints "up 0%" agent "node n3"
	after_step "lab sh n4 systemctl start mosixd; wait_for 10 no_link_down"
	lab sh n4 systemctl stop mosixd
	wait_for 10 prints "down #unreachable" agent "node n4"
}
step "the agent-check answers for nodes and for jobs" agent_answers

# ---------------------------------------------------------------- the end of a service

signalled() { # SIGNAL STATUS
	service_end
	service_start 2
	service_signal "$1"
	wait_for 10 job_ended web
	prints "$2" lab sh n1 cat "$dir/rc"
	prints "" replicas
	run -p 8080:80 true
}
step "SIGTERM ends all replicas and frees the port" signalled TERM 143
step "so does ^C" signalled INT 130

bad_programs() {
	refused 3 'has ended with status 3.*giving up, because the program keeps ending' \
		run --replicas 2 -p 8080:80 sh -c 'exit 3'
	refused 125 'a server must stay in the foreground' run --replicas 1 -p 8080:80 true
	refused 127 'replica [12]: .*no-such-program' run --replicas 2 -p 8080:80 no-such-program
	wait_for 5 prints "" replicas
}
step "mosix-run gives up a program that keeps ending or does not exist" bad_programs

bad_options() {
	local count
	for count in 0 -1 two 100000; do
		refused 125 "--replicas needs a number from 1 to [0-9]+, not '$count'" run --replicas $count -p 8080:80 true
	done
	refused 125 '--replicas needs a port to spread' run --replicas 2 --net true
	refused 125 'Replicas need a port of this node, as in -p 8080:80' run --replicas 2 -p 80 true
	refused 125 '--replicas excludes --detach' run --replicas 2 -p 8080:80 -d true
	refused 125 'takes no checkpoint options' \
		run --replicas 2 -p 8080:80 --checkpoint-every 1m --checkpoint-file saved true
	step_job single -p 8080:80 -- "$net_payload/netserver.py"
	refused 125 "job $(job_id single) publishes that port" run --replicas 2 -p 8080:80 true
}
step "wrong options and a taken port are refused" bad_options

try "nothing is left" wait_for 20 no_leftovers
