#!/bin/bash
# Checks jobs with their own network as users see them. net_moves.t checks the connections during moves.
# everyday: mosix-run --net and -p: addresses, ports, outgoing connections, names, refusals, ps, metrics, checkpoints
# campaign: a repeated FIN; balancing brings a job to the job that it talks to
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/jobs.sh
. "${0%/*}/jobs.sh"
# shellcheck source=test/it/net.sh
. "${0%/*}/net.sh"
# shellcheck source=test/it/net_probes.sh
. "${0%/*}/net_probes.sh"

lab_need 4
needs_fail_points
unbalanced
try_or_end "the programs are installed" probes_install

server() { step_job "$@" -- "$net_payload/netserver.py"; } # NAME [OPTION...]

# inside NAME SCRIPT: prints the output of a script, run by a job that is "netprobe.py obey"
inside() {
	local dir=$job_base/work/$1
	lab sh -u "$job_user" n1 sh -c 'cd "$0" && rm -f answer && echo "$1" >new && mv new order' "$dir" "$2"
	wait_for 10 lab sh n1 test -e "$dir/answer"
	lab sh n1 cat "$dir/answer"
}

# ---------------------------------------------------------------- addresses and ports

keeps_addresses() {
	local addresses node
	step_job agent --net -- "$netprobe obey"
	addresses="$(job_field agent address) $(job_field agent address6)"
	assert_match "$addresses" '^10\.213\.[0-9.]+ fd[0-9a-f:]+$'
	prints "$addresses" inside agent 'hostname -I | xargs'
	for node in n2 n1; do
		job_move agent $node
		prints "$addresses" inside agent 'hostname -I | xargs'
		prints "$addresses" of_jobs 'j["address"], j["address6"]'
	done
}
step "a job has an IPv4 and an IPv6 address, and keeps them when it moves" keeps_addresses

port_forms() {
	local chosen
	server forms -n n2 -p 8080:80 -p $home4:8180:80/tcp -p "[$home6]:8181:80" -p 127.0.0.1:8182:80 \
		-p 8280-8282:80-82 -p 80 -p 8090:90/udp
	prints "10.77.0.4 -" ask n4 who $home4 8080
	prints "fd77::4 -" ask n4 who $home6 8080
	ask n4 who $home4 8180
	ask n4 who $home6 8181
	ask n1 who 127.0.0.1 8182
	ask n1 who localhost 8080
	ask n4 release $home4 8280
	ask n4 who $home4 8281
	ask n4 who $home6 8282
	chosen=$(of_jobs 'j["ports"][-2]["host_port"]')
	ask n4 who $home4 "$chosen"
	wait_for 5 prints ok probe n4 lookup $home4 8090
	wait_for 5 prints ok probe n4 lookup $home6 8090
	wait_for 5 prints "ECONNREFUSED ECONNREFUSED ECONNREFUSED ECONNREFUSED ECONNREFUSED ECONNREFUSED" \
		probe n4 reach $home6:8180 $home4:8181 $home4:8182 $home4:8090 $home4:8283 10.77.0.2:8080
	wait_for 5 prints ECONNREFUSED probe n4 lookup $home4 8080
}
step "each form of -p publishes its port and no other, and the server sees the client's address" port_forms

outgoing() {
	local client=$net_payload/netclient.py
	mock n4 server "$net_payload/netserver.py"
	prints "$home4 -"$'\n'"$home6 -" run --net -n n2 sh -c "$client who 10.77.0.4 80 && $client who fd77::4 80"
}
step "connections of a job on another node come from its home" outgoing

own_home() {
	local client=$net_payload/netclient.py
	server target -n n3 -p 8080:80
	run --net -n n2 sh -c "$client who $home4 8080 && $client who $home6 8080"
	step_job self -p 8081:80 -- "sh -c '$net_payload/netserver.py & exec $netprobe obey >/dev/null'"
	assert_match "$(inside self "$client who $home4 8081")" '^10\.213\.0\.1 -$' "a job at its own port"
}
step "a job reaches the ports that its home publishes" own_home

# ---------------------------------------------------------------- names

resolves() {
	prints $'192.0.2.17\n192.0.2.6' inside agent \
		'for o in "" use-vc; do RES_OPTIONS=$o getent hosts name.test | cut -d" " -f1; done'
}

names() { # [FILE]: the file to which resolv.conf links
	mock_resolver
	if [ $# -gt 0 ]; then
		after_step "lab sh n1 rm -r ${1%/*}"
		lab sh n1 sh -c "mkdir ${1%/*} && mv /etc/resolv.conf $1 && ln -s ..$1 /etc/resolv.conf"
	fi
	step_job agent --net -- "$netprobe obey"
	resolves
	job_move agent n2
	resolves
	job_move agent n1
	resolves
	assert_match "$(run --net -n n3 getent hosts name.test)" '^192\.0\.2\.17 '
}
step "a job resolves names at its home's loopback, over UDP and TCP, wherever it runs" names
step "the same holds if resolv.conf is a link into /run" names /run/mock-resolver/resolv.conf

# ---------------------------------------------------------------- refusals

bad_ports() {
	local text
	mock n1 server "$net_payload/netserver.py"
	refused 125 'Cannot publish 80:80: the port is in use' lab sh n1 mosix-run -p 80:80 true
	refused 125 'Cannot publish 90:90/udp: the port is in use' lab sh n1 mosix-run -p 90:90/udp true
	server first -p 8080:80
	refused 125 "Cannot publish 8080:81: job $(job_id first) publishes that port" run -p 8080:81 true
	refused 125 "Cannot publish $home4:8080:81: job $(job_id first) publishes that port" run -p $home4:8080:81 true
	refused 125 "job $(job_id first) publishes that port" run -p '[::]:8080:81' true
	refused 1 'Address already in use' lab sh n1 socat TCP-LISTEN:8080,reuseaddr,accept-timeout=1 -
	refused 125 'Cannot publish 443:80: only root may use ports below 1024' run -p 8081:80 -p 443:80 true
	lab sh n1 mosix-run -p 8081:80 -p 443:80 true
	refused 125 'Cannot publish 10.77.0.2:8081:80: that is no address of this node' run -p 10.77.0.2:8081:80 true
	for text in '' http 8080: 65536:80 8080:80/sctp 8080-8082:80-81 81-80 n1:8080:80 $home6:8080:80; do
		refused 125 "'$text' is not a port to publish: write it like 8080:80" run -p "$text" true
	done
	refused 125 'a number from 1 to 65535' run -p 8081:0 true
	refused 125 'cannot forward from \[::ffff:127.0.0.1\]' run -p '[::ffff:127.0.0.1]:8081:80' true
	refused 125 '--no-net excludes --net and --publish' run --no-net -p 8081:80 true
	ask n4 who $home4 8080
}
step "ports that are taken, privileged, foreign or misspelt are refused with the reason" bad_ports

pool_off() {
	network_setting 'pool = off'
	refused 125 'pool is off in mosixd.conf' run --net true
	run true
}
step "a node without a pool refuses --net" pool_off

small_pool() {
	local i
	network_setting 'pool = 10.214.0.0/29'
	for i in 1 2 3 4 5; do step_job "small$i" --net -- "sh -c 'echo ready; exec sleep 1000'"; done
	assert_eq "$(of_jobs 'j["address"]' | sort | xargs)" "$(echo 10.214.0.{2..6})"
	refused 125 'All addresses for jobs are in use' run --net true
	end_job small3
	server last -p 8080:80
	ask n4 who $home4 8080
	undo_step
	run --net true
	assert_eq "$(lab sh n1 ip route show root 10.214.0.0/16)" "" "routes to the former pool"
}
step "a full pool refuses jobs until one ends, and a former pool leaves no route" small_pool

overlapping_pool() {
	network_setting 'pool = 10.77.0.0/16'
	refused 125 '10.77.0.0/16, overlap a network of eth0; choose another \[network\] pool' run --net true
	run -n n2 true
	undo_step
	after_step "lab sh n1 sh -c 'ip route flush table 52; ip -6 route flush table 52'"
	lab sh n1 ip route add 10.213.7.0/24 dev eth0 table 52
	refused 125 '10.213.0.0/16, overlap a network of eth0' run -p 8080:80 true
	lab sh n1 sh -c 'ip route flush table 52 && ip route add fd6d:6f73:6978::ad5:700/120 dev eth0 table 52'
	refused 125 'ad5:0/112, overlap a network of eth0' run -p 8080:80 true
	undo_step
	run --net -n n2 true
}
step "a pool that overlaps a network of the node is refused, and does no harm" overlapping_pool

# ---------------------------------------------------------------- the end of a job

port_is_free() {
	lab sh -u "$job_user" n1 sh -ec 'for node in n1 n2 n1 n2 n1 n2; do
		mosix-run -n $node -p 8080:80 -p 8080:80/udp true
		socat UDP-RECV:8080 EXEC:true
	done'
	wait_for 5 prints ECONNREFUSED probe n4 reach $home4:8080
}
step "a port is free as soon as its job has ended" port_is_free

udp_successor() {
	local name
	mock n4 four "$netprobe" pester $home4 8090
	mock n4 six "$netprobe" pester $home6 8090
	for name in first second; do
		step_job $name -n n2 -p 8090:90/udp -- "$netprobe sign 90 $name"
		wait_for 4 mock_says n4 four $name
		wait_for 4 mock_says n4 six $name
		end_job $name
	done
}
step "a UDP client that keeps sending reaches each new job at the port" udp_successor

close_wait=net.netfilter.nf_conntrack_tcp_timeout_close_wait
late_answer() { # SETTING-AFTERWARDS
	after_step "lab sh n1 sysctl $close_wait=60"
	lab sh n1 sysctl -q $close_wait=1
	server late -n n2 -p 8080-8081:80-81
	client_start n4 unaccepted $home4 8081
	client_start n4 unaccepted $home6 8081
	nap 2 # the silence
	ask n4 release $home4 8080
	clients_end_well
	prints "$1" lab sh n1 sysctl -n $close_wait
}
has_timeouts_per_rule() {
	lab sh n1 nft --check 'table ip probe { ct timeout t { protocol tcp; policy = { close_wait: 9 }; }; }'
}
late_answer_for_jobs() {
	requires "needs CONFIG_NF_CONNTRACK_TIMEOUT" has_timeouts_per_rule
	late_answer 1
}
late_answer_for_all() {
	step_number gateway/timeouts error n1
	late_answer "$(lab sh n1 sysctl -n net.netfilter.nf_conntrack_tcp_timeout_established)"
}
step "a client that has closed its half of a connection gets a late answer; other timeouts stay" late_answer_for_jobs
! campaign || step "it gets the answer on a kernel without timeouts per rule, too" late_answer_for_all

# Connection tracking takes a repeated FIN for the server's. The job's own timeouts would not follow the setting.
time_wait=net.netfilter.nf_conntrack_tcp_timeout_time_wait
seems_closed() { lab sh n1 grep -q "^$1 .* TIME_WAIT .* dport=8081 " /proc/net/nf_conntrack; }
repeated_fin() {
	after_step "lab sh n1 sysctl $close_wait=60 $time_wait=120"
	step_number gateway/timeouts error n1
	lab sh n1 sysctl -q $time_wait=15
	server late -n n2 -p 8080-8081:80-81
	lab sh n4 nft 'table inet deaf { chain input { type filter hook input priority 0; tcp sport 8081 tcp flags == ack drop; }; }'
	after_step "lab sh n4 nft destroy table inet deaf"
	client_start n4 unaccepted $home4 8081
	client_start n4 unaccepted $home6 8081
	wait_for 10 seems_closed ipv4
	wait_for 10 seems_closed ipv6
	lab sh n4 nft delete table inet deaf
	nap 22 # the silence
	ask n4 release $home4 8080
	clients_end_well
}
! campaign || step "a client that had to repeat its FIN gets a late answer" repeated_fin

killed_server() {
	server victim -n n2 -p 8080:80
	mock n4 talking "$netprobe" hold $home4 8080 talking
	mock n4 silent "$netprobe" hold $home6 8080 silent
	end_job victim
	wait_for 5 mock_says n4 talking 'ended (ECONNRESET|ESHUTDOWN|EPIPE)'
	wait_for 5 mock_says n4 silent 'ended (ECONNRESET|ESHUTDOWN)'
}
step "the clients of a killed job see their connections end" killed_server

checkpoint() {
	local address file=$job_base/work/saved/checkpoint
	server saved -n n2 -p 8080:80
	address=$(job_field saved address)
	mock n4 talking "$netprobe" hold $home4 8080 talking
	wait_for 20 lab sh -u "$job_user" n1 mosixctl checkpoint "$(job_id saved)" "$file"
	refused 125 "The saved job needs its address $address" run --restore "$file"
	mock_output n4 talking | fails grep ended
	end_job saved
	wait_for 5 mock_says n4 talking 'ended (ECONNRESET|ESHUTDOWN|EPIPE)'
	after_step "end_job restored"
	job_dir restored
	job_start restored -n n3 --restore "$file" -- ""
	prints "$address" job_field restored address
	wait_for 10 prints "10.77.0.4 -" ask n4 who $home4 8080
	wait_for 5 lab sh n1 grep ConnectionResetError "$job_base/work/restored/err"
}
step "a saved server is restored with its address and port, and finds its old connection reset" checkpoint

rules_return() {
	server flushed -n n2 -p 8080:80
	step_number gateway/repeat-ms 500 n1
	lab sh n1 nft flush ruleset
	wait_for 5 ask n4 who $home4 8080
}
step "published ports work again after the node's firewall rules were flushed" rules_return

# ---------------------------------------------------------------- settings and reports

default_network() {
	assert_match "$(run hostname -I)" "^$home4 "
	network_setting 'default = yes'
	assert_match "$(run -n n2 hostname -I)" '^10\.213\.'
	assert_match "$(run --no-net hostname -I)" "^$home4 "
}
step "[network] default gives each job its own network, unless it has --no-net" default_network

advice() {
	mock n4 server "$net_payload/netserver.py"
	step_job plain -- "$netprobe hold 10.77.0.4 80 silent"
	refused 1 'TCP connection to 10.77.0.4.*mosix-run --net' lab sh n1 mosixctl explain "$(job_id plain)"
	prints "None None []" of_jobs 'j["address"], j["address6"], j["ports"]'
	lab sh n1 mosixctl ps --all | fails grep -E 'ADDRESS|PORTS'
}
step "explain advises --net when a connection keeps a job from moving" advice

listing() {
	server listed -p 8080:80 -p 127.0.0.1:8090:90/udp
	assert_match "$(lab sh n1 mosixctl ps --all)" \
		"ADDRESS +PORTS +COMMAND.* $(job_field listed address) +8080:80,127.0.0.1:8090:90/udp "
	prints "None 8080 80 tcp 127.0.0.1 8090 90 udp" \
		of_jobs '*(p[k] for p in j["ports"] for k in ("host_address", "host_port", "port", "protocol"))'
}
step "ps shows address and ports, in its table and in JSON" listing

restarted_home() {
	local i before
	for i in 1 2 3; do server "kept$i" -n n$i -p 808$i:80; done
	before=$(of_jobs 'j["job"], j["address"], j["ports"]')
	lab sh n1 systemctl restart mosixd
	wait_for 10 prints "$before" of_jobs 'j["job"], j["address"], j["ports"]'
	wait_for 10 no_link_down
	wait_for 5 refused 1 'Address already in use' lab sh n1 socat TCP-LISTEN:8083,reuseaddr,accept-timeout=1 -
	ask n4 who $home4 8083
}
step "a restarted daemon lists the same jobs in the same order, and reserves their ports" restarted_home

received='mosix_relay_bytes_total{direction="received"}'
sent='mosix_relay_bytes_total{direction="sent"}'
traffic=20000000

counted() {
	local home_in node_out jobs
	server counted -n n2 -p 8080:80
	home_in=$(metric n1 "$received") node_out=$(metric n2 "$sent") jobs=$(metric n2 mosix_job_network_bytes_total)
	prints $traffic lab sh n4 sh -c "echo down $traffic | socat -t 60 - TCP:$home4:8080 | wc -c"
	wait_for 5 metric_above n1 "$received" $((home_in + traffic))
	wait_for 5 metric_above n2 "$sent" $((node_out + traffic))
	wait_for 5 metric_above n2 mosix_job_network_bytes_total $((jobs + traffic))
	assert_between $(($(metric n1 "$received") - home_in)) $traffic $((traffic * 3 / 2)) "bytes that home received"
}
step "the metrics count the relay's traffic" counted

# caller_start [OPTION...]: starts a job on n2 that streams to the job "callee"
caller_start() {
	step_job caller --net -n n2 "$@" -- \
		"sh -c 'echo ready; exec $net_payload/netclient.py stream $(job_field callee address) 80'"
}

direct() {
	local home node
	server callee --net -n n3
	home=$(metric n1 "$received") node=$(metric n3 "$received")
	caller_start
	wait_for 20 metric_above n3 "$received" $((node + 4 * traffic))
	lab sh n1 touch "$job_base/work/caller/stop"
	job_wait caller 20
	assert_between $(($(metric n1 "$received") - home)) 0 $((traffic / 2)) "bytes that passed through home"
}
step "two jobs away from home talk to each other directly" direct

joins_partner() {
	server callee --net -n n3 -L
	caller_start -i
	step_number balance/age-factor 100 n2
	after_step "each_node_up mosixctl balance off"
	each_node_up mosixctl balance on
	wait_for 40 prints 3 job_field caller node
	lab sh n1 touch "$job_base/work/caller/stop"
	job_wait caller 20
}
! campaign || step "balancing brings a job to the job that it talks to" joins_partner

try "nothing is left" wait_for 20 no_leftovers
