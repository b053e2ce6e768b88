#!/bin/bash
# Moves Debian's servers while their usual clients check every answer. The servers are installed only on their home, n1;
# the clients run on n4. SERVERS="nginx redis" selects steps, and MOVES=5 shortens them.
# campaign: nginx, Apache, Tomcat, Node.js, Redis, PostgreSQL and icecast move under their clients; replicas; HAProxy
# time limit: 2400 s
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
. "${0%/*}/net.sh"
campaign || skip "only in the campaign"
packages=$("$test_dir/../lab/mkservers") || exit 1
lab_need 4 --writable-usr
unbalanced

selected=${SERVERS:-nginx apache tomcat node redis postgres twice icecast replicas haproxy}
moves=${MOVES:-20}
tour=(n2 n3 n1)
payload=/opt/servers
clients=/tmp/server-clients

# Without -P, tar creates symbolic links last, and fails if overlayfs has changed the inode number of their directory.
unpack() { tar -C "$packages" -c "${@:2}" | lab sh "$1" tar -C / -xP; } # NODE TAR-ARGUMENT...

install_servers() {
	local node
	on_exit "each_node_up ip -6 addr flush dev eth0 to fd77::/64"
	for node in n1 n4; do lab sh $node ip addr replace fd77::${node#n}/64 dev eth0 nodad; done
	unpack n1 usr etc/alternatives "$(cd "$packages" && echo etc/java-*)" etc/ld.so.cache etc/apache2 etc/icecast2
	unpack n4 --exclude=usr/lib/jvm --exclude=usr/share usr etc/ld.so.cache
	mkdir "$test_tmp/www"
	seq 1000 >"$test_tmp/www/small"
	head -c 16M /dev/urandom >"$test_tmp/www/large"
	for node in n1 n4; do
		tar -c -C "$test_dir/../payload/servers" . -C "$test_tmp" www |
			lab sh $node sh -c "mkdir -p $payload && tar -C $payload -x && chmod -R a+rX $payload"
	done
	lab sh n1 sh -c "mkdir -p /var/www && ln -sfn $payload/www /var/www/html"
}
try_or_end "the servers are installed on n1, and the clients on n4" install_servers

# ---------------------------------------------------------------- servers

ids_of() { # NAME
	jobs_json | python3 -c '
import json, sys
print(*[j["job"] for j in json.load(sys.stdin)["jobs"] if j["name"] == sys.argv[1] and j["state"] != "ended"])' "$1"
}

serve() { # NAME SERVER MOSIX-RUN-OPTION...
	job_dir "$1"
	lab sh -u "$job_user" n1 sh -c "cd work/$1 && {
		mosix-run -J $1 ${*:3} $payload/serve.sh $2 >out 2>err & echo \$! >mosix-run.pid
		wait \$!; echo \$? >rc; rm mosix-run.pid; }" >/dev/null 2>&1 </dev/null &
	wait_for 10 job_id "$1"
}
serves_files() { lab sh n4 curl -fsS --max-time 10 -o /dev/null "http://$home4:$1/small"; } # PORT

# move ID NODE: moves the job. Only a refusal that says "try again" is repeated; the file "retries" collects them.
move() {
	local answer
	for _ in {1..100}; do
		answer=$(lab sh n1 mosixctl migrate "$1" "$2" 2>&1) && return
		[[ $answer == *"try again"* ]] || break
		echo "$answer" >>"$test_tmp/retries"
		nap 0.1
	done
	echo "job $1 did not move to $2: $answer"
	return 1
}

print_retries() {
	echo "# $moves moves, $(wc -l <"$test_tmp/retries") retries"
	sed 's/[0-9][0-9.]*/N/g' "$test_tmp/retries" | sort | uniq -c | sed 's/^ */#   /'
}

# ---------------------------------------------------------------- clients

# start_client KIND HOST PORT: starts payload/servers/client.sh on n4, and waits for its first progress
start_client() {
	lab sh n4 sh -c "mkdir -p $clients/$1 && cd $clients/$1 && echo \$\$ >pid &&
		{ $payload/client.sh $* >log 2>&1; echo \$? >rc; }" >/dev/null 2>&1 </dev/null &
	wait_for 20 lab sh n4 sh -c "cd $clients/$1 && { test -s progress || test -s rc; }"
}

progress() { lab sh n4 sh -c "cd $clients && stat -L -c '%n %s' */progress"; }
ended_clients() { lab sh n4 sh -c "cd $clients && grep -s '' */rc || true"; }
all_got_on() { [ -n "$(ended_clients)" ] || ! progress | grep -Fx "$1"; } # EARLIER-PROGRESS

clients_go_on() {
	wait_for 12 all_got_on "$(progress)"
	assert_eq "$(ended_clients)" "" "clients that have ended early"
}

all_clients_ended() { lab sh n4 sh -c "cd $clients && for c in */; do test -s \$c/rc || { echo \$c; exit 1; }; done"; }
stop_clients() {
	lab sh n4 touch $clients/stop
	wait_for 20 all_clients_ended
	lab sh n4 sh -c "cd $clients && for c in */; do echo \"# \${c%/}: \$(cat \$c/log)\"; done"
	assert_eq "$(ended_clients | grep -v ':0$')" "" "clients that have failed"
}

moves_under_clients() { # NAME
	local id i
	id=$(job_id "$1")
	for ((i = 0; i < moves; i++)); do
		clients_go_on
		echo "move $((i + 1)) to ${tour[i % 3]}" >"$test_tmp/last-move"
		move "$id" "${tour[i % 3]}"
		assert_eq "$(job_field "$1" node)" "${tour[i % 3]#n}" "node of $1"
	done
	clients_go_on
	print_retries
	stop_clients
}

# ---------------------------------------------------------------- steps

# end_all: ends the clients and the jobs, so that a failed step does not disturb the next one
end_all() {
	lab sh n4 bash -c 'end() { local child; for child in $(pgrep -P "$1"); do end "$child"; done; kill "$1"; }
		for c in "$0"/*/; do [ -e "$c/rc" ] || end "$(cat "$c/pid")"; done; rm -rf "$0"' $clients
	lab sh n1 sh -c "cat $job_base/work/*/mosix-run.pid | xargs -r kill -KILL"
	wait_for 10 no_leftovers
} >/dev/null 2>&1
on_exit end_all

print_logs() { # NAME
	cat "$test_tmp/last-move"
	lab sh n4 sh -c "cd $clients && tail -n 5 */log"
	lab sh n1 sh -c "cd $job_base/work/$1 && find . -name err -o -name error.log | xargs tail -n 8"
	each_node_up journalctl -q -o cat -u mosixd -p warning -n 8
}

step() { # NAME TEXT FUNCTION [ARG...]
	local failed=$steps_failed
	[[ " $selected " == *" $1 "* ]] || return 0
	: >"$test_tmp/retries"
	: >"$test_tmp/last-move"
	try "${@:2}"
	[ "$steps_failed" = "$failed" ] || print_logs "$1" 2>&1 | sed 's/^/#   /'
	end_all
}

web_server() { # NAME PORT
	serve "$1" "$1" -n n1 -p "8080:$2"
	wait_for 30 serves_files 8080
	start_client keep-alive $home4 8080
	start_client close $home6 8080
	start_client download $home6 8080
	start_client slow-download $home4 8080
	moves_under_clients "$1"
}
step nginx "nginx with three workers" web_server nginx 80
step apache "Apache with the event MPM" web_server apache 80
step tomcat "Tomcat" web_server tomcat 8080
step node "Node.js" web_server node 8080

redis() {
	serve redis redis -n n1 -p 6379:6379
	wait_for 10 lab sh n4 redis-cli -h $home4 ping
	start_client redis-benchmark $home4 6379
	start_client redis-session $home6 6379
	moves_under_clients redis
}
step redis "Redis, which saves its data meanwhile" redis

postgres_client() { lab sh n4 sh -c 'exec /usr/lib/postgresql/*/bin/"$0" -h '$home4' -U alice "$@" postgres' "$@"; }
postgres() {
	local transactions
	serve postgres postgres -n n1 --own-ipc --own-shm -p 5432:5432
	wait_for 30 postgres_client psql -c 'select 1'
	postgres_client pgbench --initialize --quiet
	start_client pgbench $home4 5432
	start_client pgbench-connect $home6 5432
	moves_under_clients postgres
	transactions=$(lab sh n4 sh -c "cat $clients/*/log" | awk '{ sum += $1 } END { print sum }')
	assert_eq "$(postgres_client psql -Atc 'select count(*),
		sum(delta) - (select sum(abalance) from pgbench_accounts),
		sum(delta) - (select sum(tbalance) from pgbench_tellers),
		sum(delta) - (select sum(bbalance) from pgbench_branches) from pgbench_history')" \
		"$transactions|0|0|0" "transactions, and errors in the balances"
}
step postgres "PostgreSQL" postgres

# Outside jobs nobody finds the server's process, so its PID file looks stale. Its segment is at home.
started_twice() {
	job_dir twice
	assert_match "$(lab sh -u alice n1 timeout 200 bash -ec 'cd work/twice; PATH=$(echo /usr/lib/postgresql/*/bin):$PATH
		server() { "${@:2}" pg_ctl -D data -l "log$1" -o "-h \"\" -k $PWD -p $1" start; }
		initdb --no-sync data >/dev/null
		server 6001 mosix-run --wait-all >out 2>err & until grep -qs started out; do sleep 0.1; done
		fails() { ! "$@"; }; fails server 6002 mosix-run >/dev/null 2>&1; test ! -s err
		trap "pg_ctl -D data -m immediate stop >/dev/null; mosixctl kill -KILL --user alice" EXIT
		fails server 6003 >/dev/null 2>&1; cat log6003')" 'shared memory block .* is still in use'
}
step twice "a second PostgreSQL on one directory fails, as a job or not" started_twice

icecast_has() { lab sh n4 curl -fsS --max-time 10 "http://$home4:8000/status-json.xsl" | grep "$1"; }
icecast() {
	serve icecast icecast -n n1 -p 8000:8000
	wait_for 10 icecast_has icestats
	start_client source $home4 8000
	wait_for 10 icecast_has /live
	start_client listen4 $home4 8000
	start_client listen6 $home6 8000
	moves_under_clients icecast
}
step icecast "icecast with a source and two listeners" icecast

# ---------------------------------------------------------------- replicas

served_by_replicas() { lab sh n1 sh -c "cd $job_base/work/replicas && stat -c '%n %s' copy[123]/access.log"; }
all_replicas_served() { ! served_by_replicas | grep -Fx "$1"; } # EARLIER-SIZES
node_of() { jobs_json | awk -v id="\"$1\"," '$1 == "\"job\":" { hit = $2 == id } hit && $1 == "\"node\":" { print $2 + 0; exit }'; }

replicas() {
	local ids i id
	serve replicas nginx --replicas 3 -p 8080:80
	wait_for 20 served_by_replicas
	wait_for 20 serves_files 8080
	read -ra ids < <(ids_of replicas)
	assert_eq ${#ids[@]} 3 "number of replicas"
	start_client keep-alive $home4 8080
	start_client close $home6 8080
	start_client requests $home4 8080
	for ((i = 0; i < moves; i++)); do
		id=${ids[i % 3]}
		move "$id" "n$(($(node_of "$id") % 3 + 1))"
		clients_go_on
		wait_for 10 all_replicas_served "$(served_by_replicas)"
	done
	print_retries
	stop_clients
	assert_eq "$(ids_of replicas)" "${ids[*]}" "replicas after the moves"
}
step replicas "three replicas of nginx move behind one port" replicas

# ---------------------------------------------------------------- HAProxy

[[ " $selected " == *" haproxy "* ]] || exit 0

declare -A proxy_port=([nodes]=9001 [named-nodes]=9002 [jobs]=9003)

# proxy_stat PROXY SERVER FIELD: prints a field of HAProxy's statistics
proxy_stat() {
	lab sh n4 python3 -c '
import csv, socket, sys
s = socket.socket(socket.AF_UNIX)
s.connect("/run/haproxy.sock")
s.sendall(b"show stat\n")
print(*[r[sys.argv[3]] for r in csv.DictReader(s.makefile()) if [r["# pxname"], r["svname"]] == sys.argv[1:3]])' "$@"
}
tell_proxy() { echo "$1" | lab sh n4 socat -t 60 - UNIX-CONNECT:/run/haproxy.sock; } # COMMAND
proxy_says() { assert_match "$(proxy_stat "$1" "$2" "$3")" "$4" "$3 of $1/$2"; }
# HAProxy says "no check" of a server that is up and has only an agent.
is_up() { proxy_says "$1" "$2" status '^(UP|no check)'; }

# share_of PROXY SERVER: sends 60 requests, which must all succeed, and prints how many of them the server got
share_of() {
	local before
	before=$(proxy_stat "$1" "$2" lbtot)
	lab sh n4 curl -fsS --fail-early --max-time 60 "http://127.0.0.1:${proxy_port[$1]}/small?[1-60]" >/dev/null || return
	echo $(($(proxy_stat "$1" "$2" lbtot) - before))
}
gets_requests() { assert_between "$(share_of "$1" "$2")" "$3" "$4" "requests of $1/$2"; } # PROXY SERVER LOW HIGH

start_haproxy() {
	local n proxy
	for n in 1 2 3; do
		lab sh n$n sh -c "sed -i 's/^#agent_check.*/agent_check = 10.77.0.$n:9252/' /etc/mosix/mosixd.conf &&
			systemctl reload mosixd"
	done
	for n in 2 3; do
		serve web$n nginx -n n$n -p 808$n:80
		wait_for 20 serves_files 808$n
	done
	on_exit "lab sh n4 systemctl stop test-haproxy"
	lab sh n4 systemd-run --quiet --collect --unit test-haproxy /usr/sbin/haproxy -db -f $payload/haproxy.cfg
	for proxy in "${!proxy_port[@]}"; do
		for n in 2 3; do
			wait_for 10 proxy_says "$proxy" web$n agent_status L7OK
			is_up "$proxy" web$n
		done
		gets_requests "$proxy" web2 1 59
	done
}
try_or_end "HAProxy asks the agents of nodes and jobs, and uses both servers" start_haproxy

weighs_less() { [ $((4 * $(proxy_stat "$1" "$2" weight))) -lt "$(proxy_stat "$1" "$3" weight)" ]; } # PROXY LIGHT HEAVY
weights_follow_speed() { # SLOW FAST
	local proxy
	lab sh n1 mosixctl speed "n$1" 1000
	lab sh n1 mosixctl speed "n$2" 10000
	for proxy in "${!proxy_port[@]}"; do
		wait_for 10 weighs_less "$proxy" "web$1" "web$2"
		gets_requests "$proxy" "web$1" 0 20
	done
}
weights_arrive() {
	on_exit "each_node_up mosixctl speed 0 >/dev/null"
	weights_follow_speed 2 3
	weights_follow_speed 3 2
	lab sh n1 mosixctl speed n3 10000
}
try "the slower node gets the lower weight and fewer requests" weights_arrive

drained_node() {
	local proxy
	on_exit "lab sh n1 mosixctl undrain n2 >/dev/null 2>&1"
	lab sh n1 mosixctl drain n2
	for proxy in nodes named-nodes; do
		wait_for 10 proxy_says $proxy web2 weight '^0$'
		gets_requests $proxy web2 0 0
	done
	# The job has left the node, and goes on.
	wait_for 10 is_up jobs web2
	wait_for 10 gets_requests jobs web2 1 59
	lab sh n1 mosixctl undrain n2
	for proxy in nodes named-nodes; do
		wait_for 10 is_up $proxy web2
		wait_for 10 gets_requests $proxy web2 1 59
	done
}
try "a drained node gets no requests until it is back" drained_node

# HAProxy takes a new weight from an answer, so the weight shows that the agent has answered.
administrator_decides() { # STATE STATUS
	tell_proxy "set server nodes/web2 state $1"
	lab sh n1 mosixctl speed n2 1000
	wait_for 10 weighs_less nodes web2 web3
	proxy_says nodes web2 status "$2"
	gets_requests nodes web2 0 0
	lab sh n1 mosixctl speed n2 10000
	tell_proxy "set server nodes/web2 state ready"
	wait_for 10 fails weighs_less nodes web2 web3
	wait_for 10 gets_requests nodes web2 1 59
}
try "a server that HAProxy's administrator has drained stays drained" administrator_decides drain ^DRAIN
try "one that is in maintenance stays there" administrator_decides maint ^MAINT

ended_job() { # NUMBER
	job_stop "web$1"
	wait_for 10 proxy_says jobs "web$1" status ^DOWN
	gets_requests jobs "web$1" 0 0
	serve "web$1" nginx -p "808$1:80"
	wait_for 20 serves_files "808$1"
	wait_for 10 is_up jobs "web$1"
	wait_for 10 gets_requests jobs "web$1" 1 59
}
try "a job, known by its name, is down from its end until it starts again" ended_job 2
try "a job, known by its port, is down from its end until it starts again" ended_job 3
