# shellcheck shell=bash
# net.sh - helpers for tests of jobs with their own network: payload/netserver.py as a job of n1, and its clients.
# Needs lib.sh and jobs.sh.

# shellcheck disable=SC2034
home4=10.77.0.1
# shellcheck disable=SC2034
home6=fd77::1
# shellcheck disable=SC2034
all_ports='-p 8080:80 -p 8081:81 -p 8082:82 -p 8090:90/udp -p 8091:91/udp'
net_payload=/usr/local/lib/mosix-net-test

# net_install: copies the programs to all nodes, and gives the nodes IPv6 addresses
net_install() {
	local n
	for n in 1 2 3 4; do
		tar -C "${test_dir:?}/../payload" -c netserver.py netclient.py netinside.py |
			lab sh n$n sh -c "mkdir -p $net_payload && tar -C $net_payload -x && ip addr replace fd77::$n/64 dev eth0 nodad"
	done
	on_exit "each_node_up sh -c 'ip -6 addr flush dev eth0 to fd77::/64; pkill -f ^/usr/bin/python3.$net_payload/netclient' || true"
}

job_says() { lab sh n1 grep -q "$2" "${job_base:?}/work/$1/out"; } # NAME PATTERN

# server_start NAME [MOSIX-RUN-OPTION...]
server_start() {
	local name=$1
	shift
	job_dir "$name"
	job_start "$name" "$@" -- "$net_payload/netserver.py"
	wait_for 10 job_says "$name" ready
}

job_stop() { # NAME
	lab sh n1 mosixctl kill "$(job_id "$1")"
	wait_for 10 job_ended "$1"
}

# ask NODE KIND HOST PORT: runs a client that ends by itself
ask() { lab sh "$1" "$net_payload/netclient.py" "${@:2}"; }

# client_start NODE KIND HOST PORT: starts a client in the background
client_start() {
	local node=$1 log=${test_tmp:?}/client.$1.$2.$3.$4
	shift
	lab sh "$node" sh -c 'mkdir -p /tmp/clients && cd /tmp/clients && rm -f stop && "$0" "$@" || echo failed' \
		"$net_payload/netclient.py" "$@" >"$log" 2>&1 </dev/null &
	wait_for 10 grep -qE '^(started|failed)' "$log"
}

# clients_end_well: stops all clients, and checks that none has seen an error
clients_end_well() {
	local log status=0
	each_node_up sh -c 'mkdir -p /tmp/clients && touch /tmp/clients/stop'
	for log in "$test_tmp"/client.*; do
		if wait_for 15 grep -qE '^(ok|failed)' "$log" && grep -q ^ok "$log"; then
			echo "# ${log##*/client.}: $(grep ^ok "$log")"
		else
			echo "${log##*/}:" && tail "$log"
			status=1
		fi
		mv "$log" "$test_tmp/ended.${log##*/client.}"
	done
	return $status
}

# metric NODE NAME: prints a sample of mosixctl metrics; NAME includes the labels
metric() { lab sh -x "$1" mosixctl metrics | awk -v name="$2" '$1 == name { printf "%d\n", $2 }'; }
metric_above() { [ "$(metric "$1" "$2")" -gt "$3" ]; }
