#!/bin/bash
# Checks that jobs with their own network, their nodes and other machines are kept apart. Each step also shows that its
# probe succeeds where it is allowed to.
# wide: a job cannot forge addresses, reach a node's private services or see others' traffic; home is no router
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

gateway4=10.213.0.1
gateway6=fd6d:6f73:6978::ad5:1
pool4=10.213.0.0/16

neighbour_starts() {
	on_exit "end_job neighbour >/dev/null 2>&1"
	server_start neighbour -n n2 -p 8080:80 -p 8090:90/udp
}
try_or_end "a server starts" neighbour_starts
neighbour4=$(job_field neighbour address)
neighbour6=$(job_field neighbour address6)

job_of() { lab sh -u "$1" n1 mosix-run --net -n "$2" "${@:3}"; } # USER NODE COMMAND...

# none_ok COMMAND...: checks that a probe prints outcomes, and that none is "ok"
none_ok() { assert_match "$("$@")" '^((E[A-Z]+|silence)( |$))+$' "outcomes of $*"; }

# ---------------------------------------------------------------- what a job can do

no_privileges() { # USER
	local node change
	for node in n1 n2; do
		prints "EPERM EPERM EPERM EPERM" job_of "$1" $node "$netprobe" privileges
	done
	for change in "addr add $neighbour4/16 dev eth0" "addr add $neighbour6 dev eth0" "link set eth0 down" \
		"route del default"; do
		refused 2 'Operation not permitted' job_of "$1" n2 sh -c "PATH=/usr/sbin:\$PATH ip $change"
	done
}
step "a job cannot change its address or open raw sockets" no_privileges alice
step "nor can a job of root" no_privileges root

forged_sender() { # USER
	local forbidden='mosix_relay_dropped_packets_total{reason="forbidden"}' before to4 to6
	mock n4 record "$netprobe" record 7000 0.0.0.0 ::
	step_job record --net -n n3 -- "$netprobe record 7000 0.0.0.0 ::"
	to4=$(job_field record address) to6=$(job_field record address6)
	before=$(metric n2 "$forbidden")
	job_of "$1" n2 sh -c "
		$netprobe send forged 7000 $neighbour4 10.77.0.4 $neighbour6 fd77::4 10.77.0.3 10.77.0.4 fd77::3 fd77::4 \
			$neighbour4 $to4 $neighbour6 $to6 $home4 $to4 $home6 $to6
		$netprobe send honest 7000 0.0.0.0 10.77.0.4 :: fd77::4 0.0.0.0 $to4 :: $to6"
	wait_for 5 prints 2 lab sh n4 grep -c honest /tmp/mock-record
	wait_for 5 prints 2 lab sh n1 grep -c honest "$job_base/work/record/out"
	fails mock_says n4 record forged
	fails job_says record forged
	wait_for 5 metric_above n2 "$forbidden" "$before"
}
step "a job cannot send with another's address" forged_sender alice
step "nor can a job of root" forged_sender root

private_services() {
	local node user targets="127.0.0.1:7001 ::1:7001 abstract"
	mock n1 private "$netprobe" private 7001
	mock n2 private "$netprobe" private 7001
	for node in n1 n2; do
		# shellcheck disable=SC2086
		prints "ok ok ok" run -n $node "$netprobe" reach $targets
		for user in alice root; do
			# shellcheck disable=SC2086
			none_ok job_of $user $node "$netprobe" reach $targets eth0%127.0.0.1:7001 $gateway4:7001 $home4:7001 \
				10.77.0.2:7001 $home6:7001
		done
	done
}
step "a job reaches no loopback service or abstract socket of its home or of its node" private_services

eavesdropper() {
	step_job victim --net -n n2 -- "$netprobe record 7000 0.0.0.0 ::"
	local to4 to6
	to4=$(job_field victim address) to6=$(job_field victim address6)
	step_job spy --net -n n2 -- "$netprobe record 7000 0.0.0.0 :: $to4 $to6"
	probe n1 send secret 7000 0.0.0.0 "$to4" :: "$to6"
	job_of alice n2 "$netprobe" send secret 7000 0.0.0.0 "$to4" :: "$to6"
	wait_for 5 prints 4 lab sh n1 grep -c secret "$job_base/work/victim/out"
	probe n1 send last 7000 0.0.0.0 "$(job_field spy address)" :: "$(job_field spy address6)"
	wait_for 5 prints 2 lab sh n1 grep -c last "$job_base/work/spy/out"
	fails job_says spy secret
}
step "a job does not receive what is sent to another job, even if it binds to that address" eavesdropper

other_home() {
	local node targets=("$neighbour4:80" "$neighbour6:80")
	wait_for 5 prints "ok ok" job_of alice n2 "$netprobe" reach "${targets[@]}"
	for node in n1 n2 n3; do
		none_ok lab sh -u alice n3 mosix-run --net -n $node "$netprobe" reach "${targets[@]}"
	done
	prints "10.77.0.3 -" lab sh -u alice n3 mosix-run --net -n n2 "$net_payload/netclient.py" who $home4 8080
}
step "a job of another home with the same pool reaches only published ports" other_home

far_mirrors=(10.77.0.4:7002 fd77::4:7002)
# all_seen WORD COMMAND...: checks that every mirror that "netprobe.py seen" asks gives this result
all_seen() { assert_match "$("${@:2}")" "^$1( $1)+\$" "source ports of ${*:2}"; }

reserved_ports() {
	local user port=700
	mock n4 mirror "$netprobe" mirror 7002
	mock n1 mirror "$netprobe" mirror 7002
	step_job mirror -n n3 -p 7003:80 -p 7003:80/udp -- "$netprobe mirror 80"
	all_seen kept probe n1 seen 699 "${far_mirrors[@]}"
	for user in alice root; do
		all_seen high job_of $user n2 "$netprobe" seen $((port++)) "${far_mirrors[@]}" \
			{$gateway4,$gateway6}:7002 {$home4,$home6}:7003
	done
	mock_says n1 mirror "from ${pool4%0.0/16}"
	fails mock_says n1 mirror "from ($home4|$home6|$gateway4|$gateway6)\$"
}
step "a job's port below 1024 reaches no other machine, nor home, nor a published port" reserved_ports

ports_of_others() {
	mock n4 mirror "$netprobe" mirror 7002
	mock n1 mirror "$netprobe" mirror 7004
	step_job mirror -n n3 -p 7003:80 -- "$netprobe mirror 80"
	all_seen high job_of alice n2 "$netprobe" seen 7003 "${far_mirrors[@]}"
	all_seen high job_of alice n2 "$netprobe" seen 7004 "${far_mirrors[@]}"
	all_seen kept job_of alice n2 "$netprobe" seen 7005 "${far_mirrors[@]}"
	all_seen kept job_of alice n2 -p $home4:7006:7006 -p $gateway4:7006:7006 -p "[::]:7006:7006" -p 7006:7006/udp \
		"$netprobe" seen 7006 "${far_mirrors[@]}"
	all_seen kept job_of root n2 -p 706:706 -p 706:706/udp "$netprobe" seen 706 "${far_mirrors[@]}"
}
step "a job sends from a free port of home or one that it publishes, but not from another server's" ports_of_others

without_sock_diag() {
	needs_fail_points
	on_exit 'lab sh n1 rm -f /run/mosix-fail/gateway.sock-diag'
	test_number gateway/sock-diag error n1
	mock n4 mirror "$netprobe" mirror 7002
	mock n1 mirror "$netprobe" mirror 7014
	all_seen high job_of alice n2 -p 7016:80 "$netprobe" seen 7014 "${far_mirrors[@]}"
	all_seen kept job_of alice n2 -p 7016:80 "$netprobe" seen 7015 "${far_mirrors[@]}"
	lab sh n1 rm /run/mosix-fail/gateway.sock-diag
}
step "... also on a kernel without udp_diag and tcp_diag" without_sock_diag

many_closed_ports() {
	local port last=12500
	! campaign || last=60000
	mock n4 mirror "$netprobe" mirror 7002
	mock n1 ports "$netprobe" occupy 10000 $last
	for port in 10000 11500 $last; do
		all_seen high job_of alice n2 -p 7007:80 "$netprobe" seen $port "${far_mirrors[@]}"
	done
	all_seen kept job_of alice n2 -p 7007:80 "$netprobe" seen 7008 "${far_mirrors[@]}"
}
step "the ports of thousands of servers are closed too, although they need several rules" many_closed_ports

# relay/gateway/rules.c says why.
no_sets_of_ranges() {
	step_job mirror -n n3 -p 7003:80 -p 7004:80 -- "$netprobe mirror 80"
	lab sh n1 nft list table inet mosix >"$test_tmp/rules"
	grep -E 'sport \{.* 7003, 7004' "$test_tmp/rules"
	fails grep -E '\{[^}]*[-/][0-9]' "$test_tmp/rules"
}
step "the rules have no set of ranges, which could miss a closed port while they are replaced" no_sets_of_ranges

# rights_of NODE NAME: prints the user, capabilities, no_new_privs and seccomp mode of a process
rights_of() {
	# shellcheck disable=SC2016
	lab sh "$1" sh -c 'awk "/^(Uid|CapPrm|CapBnd|NoNewPrivs|Seccomp):/ { print \$2 }" /proc/$(pgrep -x "$0")/status' "$2" |
		sed 's/^0*\(.\)/\1/' | xargs
}

confined_relay() {
	local mode=2
	[ -z "$sanitizers" ] || mode=0
	prints "$(lab sh n1 id -u _mosix) 0 0 1 $mode" rights_of n1 mosix-relay
	prints "0 1400 1400 1 $mode" rights_of n1 mosix-relay-aux
	# shellcheck disable=SC2016
	fails lab sh n1 sh -c 'setpriv --reuid _mosix --regid _mosix --clear-groups cat /proc/$(pgrep -x mosix-relay)/maps'
	# Where BBR is the default, only root may choose CUBIC.
	assert_match "$(lab sh n1 ss -Htinp state established | grep -A 1 '"mosix-relay"')" cubic "links of the relay"
	lab sh n1 pkill -KILL -x mosix-relay-aux
	lab sh n1 ip link del mosix0
	run -p 7007:80 true
	wait_for 10 prints "ok ok" probe n4 reach $home4:8080 $home6:8080
}
step "the relay runs without privileges, and starts anew if its helper is gone" confined_relay

# ---------------------------------------------------------------- what another machine can do

# route NODE NETWORK ROUTER: adds a route during this step
route() {
	after_step "lab sh $1 ip route del $2 via $3"
	lab sh "$1" ip route add "$2" via "$3"
}

# n4 plays the other machine.
unpublished_ports() {
	route n4 "$neighbour4" $home4
	route n4 "$neighbour6" $home6
	wait_for 5 prints "ok ok" probe n4 reach $home4:8080 $home6:8080
	wait_for 5 prints "ok ok" probe n1 reach "$neighbour4:81" "$neighbour6:81"
	none_ok probe n4 reach "$neighbour4:81" "$neighbour6:81" "$neighbour4:80"
	none_ok probe n4 lookup "$neighbour4" 90
}
step "a machine with a route to the pool reaches no job directly" unpublished_ports

resolver() {
	local port
	mock_resolver
	route n4 $pool4 $home4
	wait_for 5 prints ok job_of alice n2 "$netprobe" lookup $gateway4 53
	lab sh n4 ping -c 1 $gateway4
	for port in 53 725; do
		none_ok probe n4 lookup $gateway4 $port
		none_ok probe n4 lookup $home4 $port
		none_ok probe n4 reach $gateway4:$port $home4:$port
	done
}
step "such a machine cannot use the resolver of the jobs" resolver

# Gives n1 a second network with one machine, the namespace "behind".
second_network() {
	after_step "lab sh n1 sh -c 'ip link del eth1; ip netns del behind'"
	lab sh n1 sh -ec 'ip netns add behind
		ip link add eth1 up type veth peer name eth0 netns behind
		ip addr add 10.78.0.1/24 dev eth1; ip addr add fd78::1/64 dev eth1 nodad
		ip -n behind link set eth0 up
		ip -n behind addr add 10.78.0.2/24 dev eth0; ip -n behind addr add fd78::2/64 dev eth0 nodad
		ip -n behind route add default via 10.78.0.1; ip -n behind route add default via fd78::1'
	mock n1 behind ip netns exec behind "$net_payload/netserver.py"
	route n4 10.78.0.0/24 $home4
	route n4 fd78::/64 $home6
}

no_router() {
	local targets=(10.78.0.2:80 fd78::2:80)
	second_network
	step_number gateway/repeat-ms 500 n1
	# The node is as after a boot with two networks: MOSIX switches forwarding on.
	lab sh n1 sysctl net.ipv4.ip_forward=0 net.ipv6.conf.all.forwarding=0
	wait_for 10 prints "ok ok" job_of alice n2 "$netprobe" reach "${targets[@]}"
	none_ok probe n4 reach "${targets[@]}"
	lab sh n1 nft flush ruleset
	wait_for 5 prints "ok ok" probe n4 reach $home4:8080 $home6:8080
	wait_for 5 none_ok probe n4 reach "${targets[@]}"
}
step "home does not route between its other networks, even after its firewall rules were flushed" no_router

nothing_is_left() {
	job_stop neighbour
	wait_for 20 no_leftovers
}
try "nothing is left" nothing_is_left
