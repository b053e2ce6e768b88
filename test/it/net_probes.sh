# shellcheck shell=bash
# net_probes.sh - helpers that run payload/netprobe.py and other mocks on the nodes, and that undo the changes of each
# step. Needs lib.sh, jobs.sh and net.sh.

netprobe=${net_payload:?}/netprobe.py

# remove_gateways: makes each node that has been the home of a job with its own network as it was after its boot
remove_gateways() {
	each_node_up sh -c 'ip link show mosix0 || exit 0
		systemctl stop mosixd
		/usr/libexec/mosix/mosix-gateway --remove
		sysctl net.ipv4.ip_forward=0 net.ipv6.conf.all.forwarding=0
		nft flush ruleset
		systemctl reset-failed mosixd; systemctl start mosixd'
	wait_for 10 no_link_down
}

probes_install() {
	local node
	on_exit "remove_gateways >/dev/null 2>&1"
	net_install
	for node in n1 n2 n3 n4; do lab push $node "${test_dir:?}/../payload/netprobe.py" "$netprobe"; done
}

probe() { lab sh "$1" "$netprobe" "${@:2}"; } # NODE KIND [ARG...]
run() { lab sh -u "${job_user:?}" n1 mosix-run "$@"; }
prints() { assert_eq "$("${@:2}")" "$1"; } # TEXT COMMAND...

# after_step COMMAND: registers a shell command to run when the step has passed or failed; last in, first out
after_step() { printf '%s\n' "$1" >>"${test_tmp:?}/undo"; }
undo_step() {
	local commands
	[ -e "$test_tmp/undo" ] || return 0
	commands=$(tac "$test_tmp/undo")
	rm "$test_tmp/undo"
	eval "$commands"
} >/dev/null 2>&1
on_exit undo_step

step() {
	try "$@"
	undo_step
}

end_job() { ! lab sh n1 mosixctl kill -KILL "$(job_id "$1")" || wait_for 10 job_ended "$1"; }

# step_job NAME [MOSIX-RUN-OPTION...] -- SHELL-COMMAND: starts a job for this step, and waits until it prints "ready"
step_job() {
	after_step "end_job $1"
	job_dir "$1"
	job_start "$@"
	wait_for 10 job_says "$1" ready
}

mock_output() { lab sh "$1" cat "/tmp/mock-$2"; } # NODE NAME
mock_says() { lab sh "$1" grep -qE "$3" "/tmp/mock-$2"; } # NODE NAME PATTERN

# mock NODE NAME COMMAND...: runs a program outside MOSIX during this step, and waits until it prints "ready"
mock() {
	after_step "lab sh $1 sh -c 'systemctl stop mock-$2; rm /tmp/mock-$2'"
	lab sh "$1" systemd-run -q --collect --unit "mock-$2" -p "StandardOutput=truncate:/tmp/mock-$2" "${@:3}"
	wait_for 10 mock_says "$1" "$2" ready
}

# mock_resolver: makes a mock on n1's loopback the only name server during this step
mock_resolver() {
	after_step "each_node_up mv /etc/resolv.conf.saved /etc/resolv.conf"
	each_node_up sh -c 'mv /etc/resolv.conf /etc/resolv.conf.saved && echo nameserver 127.0.0.53 >/etc/resolv.conf'
	mock n1 resolver "$netprobe" resolver 127.0.0.53
}

# network_setting LINE: makes LINE the [network] section of n1's mosixd.conf during this step
network_setting() {
	after_step "lab push n1 $test_dir/../../conf/mosixd.conf /etc/mosix/mosixd.conf; lab sh n1 systemctl reload mosixd"
	printf '[network]\n%s\n' "$1" | lab push n1 - /etc/mosix/mosixd.conf
	lab sh n1 systemctl reload mosixd
}

# step_number NAME VALUE NODE: sets a test_number during this step
step_number() {
	after_step "lab sh $3 rm /run/mosix-fail/${1/\//.}"
	test_number "$@"
}

# refused STATUS PATTERN COMMAND...: checks the exit status and the message of a command
refused() {
	assert_status "$1" "${@:3}" >"$test_tmp/said" 2>&1 || { cat "$test_tmp/said" && return 1; }
	assert_match "$(<"$test_tmp/said")" "$2" "message of ${*:3}"
}

# of_jobs EXPRESSION: prints a Python expression for each job j of n1
of_jobs() {
	jobs_json | python3 -c '
import json, sys
for j in json.load(sys.stdin)["jobs"]:
    print(*eval(f"[{sys.argv[1]}]"))' "$1"
}
