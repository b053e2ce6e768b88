#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# client.sh KIND HOST PORT - runs a client until the file ../stop exists, then prints a summary. Fails if the client has
# seen an error or a wrong byte. The file "progress" changes its size whenever the client gets on.
set -euo pipefail
here=${0%/*} kind=$1 host=$2 port=$3
url=http://$host:$port
[[ $host != *:* ]] || url="http://[$host]:$port"
PATH=$(echo /usr/lib/postgresql/*/bin):$PATH
export PGHOST=$host PGPORT=$port PGUSER=alice PGDATABASE=postgres

stopped() { [ -e ../stop ]; }
wait_for_stop() { until stopped || ! kill -0 "$1"; do sleep 0.2; done; } # PID

run_wrk() { # OPTION...
	local pid
	wrk -t1 -c16 -d1h --timeout 60s -s "$here/check.lua" "$@" "$url/small" >report &
	pid=$!
	wait_for_stop $pid
	for _ in {1..600}; do
		[ "$(wc -l <finished)" -lt 16 ] || break
		sleep 0.1
	done
	kill -INT $pid
	wait $pid
	if grep -E 'errors|Non-2xx|wrong' report || [ "$(wc -l <finished)" -lt 16 ]; then
		echo "$(wc -l <finished) of 16 connections got their last answer"
		return 1
	fi
	echo "$(stat -c %s progress) requests"
}

download() { # CURL-OPTION...
	local count=0 expected
	expected=$(md5sum <"$here/www/large")
	until stopped; do
		curl -fsS --speed-limit 1 --speed-time 60 "$@" -o progress "$url/large"
		[ "$(md5sum <progress)" = "$expected" ] || cmp progress "$here/www/large"
		count=$((count + 1))
		sleep 0.2
	done
	echo "$count downloads"
}

requests() {
	until stopped; do
		curl -fsS --max-time 60 "$url/small" | cmp - "$here/www/small"
		echo >>progress
		sleep 0.05
	done
	echo "$(wc -l <progress) requests"
}

redis() { redis-cli -h "$host" -p "$port" "$@"; }

redis_benchmark() {
	local count=0
	until stopped; do
		timeout 60 redis-benchmark -h "$host" -p "$port" -q -c 16 -n 2000 incr benchmark >report
		timeout 60 redis-benchmark -h "$host" -p "$port" -q -c 4 -n 200 -r 1000 -d 10000 -t set,get >report
		count=$((count + 2000))
		echo >>progress
		sleep 0.1
	done
	echo "$(redis get benchmark) of $count increments"
	[ "$(redis get benchmark)" = $count ]
}

# redis-cli would reconnect silently; the ID shows that it has not.
redis_session() {
	{
		echo client id
		until stopped; do
			echo incr session
			sleep 0.05
		done
		echo client id
	} | redis >progress
	[ "$(head -n 1 progress)" = "$(tail -n 1 progress)" ]
	sed '1d; $d' progress | cmp - <(seq "$(redis get session)")
	echo "$(redis get session) increments"
}

count_transactions() {
	if grep '^number of failed transactions: [^0]' report; then return 1; fi
	awk '/^number of transactions actually processed/ { sum += $6 } END { print sum, "transactions" }' report
}

# SIGALRM tells pgbench that its time is over.
pgbench_sessions() {
	local pid
	pgbench --no-vacuum --time 3600 --log --client 4 --rate 100 >report &
	pid=$!
	ln -s pgbench_log.$pid progress
	wait_for_stop $pid
	kill -ALRM $pid
	wait $pid
	count_transactions
}

pgbench_connections() {
	until stopped; do
		pgbench --no-vacuum --connect --client 2 --transactions 2 >>report
		echo >>progress
		sleep 0.1
	done
	count_transactions
}

listen() {
	curl -fsS --no-buffer -o progress "$url/live"
	stopped
	python3 -c 'import sys; sys.exit(open("progress", "rb").read() not in open("../source/progress", "rb").read())'
	echo "$(stat -c %s progress) bytes"
}

case $kind in
keep-alive) run_wrk ;;
close) run_wrk -H 'Connection: close' ;;
download) download ;;
slow-download) download --limit-rate 2M ;;
requests) requests ;;
redis-benchmark) redis_benchmark ;;
redis-session) redis_session ;;
pgbench) pgbench_sessions ;;
pgbench-connect) pgbench_connections ;;
source) "$here/source.py" "$host" "$port" && echo "$(stat -c %s progress) bytes" ;;
listen*) listen ;;
*) exit 2 ;;
esac
