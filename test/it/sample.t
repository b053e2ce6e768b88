#!/bin/bash
# Checks what nodes with a quarter of a CPU and 512 MiB measure about themselves and their jobs.
# wide: nodes measure their own load and the CPU, memory, file and network use of their jobs
# campaign: one busy job, a job that begins to compute late, pipes, a restart
# time limit: 400 s
# shellcheck source=test/it/lib.sh
. "$(dirname "$(realpath "$0")")/lib.sh"

lab_need 2 --cpu 25 --mem 512M

# Turns on debug logging, which prints the samples. Fixes the speed, so that the load index is predictable. Turns
# balancing off, so that only the test moves jobs.
prepare() {
	local n
	for n in n1 n2; do
		wait_for 20 lab sh "$n" grep -q 'measured [1-9]' /var/lib/mosix/speed
		lab sh "$n" sh -c 'grep -q "^level = debug" /etc/mosix/mosixd.conf ||
			sed -i "s/^#level = info/level = debug/" /etc/mosix/mosixd.conf
			[ -e /root/speed ] || cp /var/lib/mosix/speed /root/speed
			printf "measured 10000\nset 0\n" >/var/lib/mosix/speed
			systemctl restart mosixd'
		wait_for 10 lab sh "$n" mosixctl balance off
	done
	lab sh n1 sh -c 'mkdir -p /mfs && { mountpoint -q /mfs || mount -t mfs mosix /mfs; }'
}

# Streams the logs to this machine, because polling them on the nodes would add load. The remaining queries run outside
# the nodes' limits (lab sh -x).
follow() {
	local n
	for n in n1 n2; do
		lab sh "$n" journalctl -q -u mosixd -o cat -n 0 -f >"$test_tmp/$n.log" 2>/dev/null </dev/null &
		on_exit "kill $!"
	done
}

# last_line NODE START: prints the node's last log line that begins with START
last_line() { tail -n 100 "$test_tmp/$1.log" | grep "^$2" | tail -n 1 | grep .; }

# word_after LINE WORD: prints the number that follows WORD
word_after() { sed -n "s/.* $2 \([0-9]*\).*/\1/p" <<<"$1 " | grep .; }

node_fact() { word_after "$(last_line "$1" 'Node: ')" "$2"; }

# copy_fact NODE JOB FACT: prints a value from the last sample of the job's copy on NODE
copy_fact() { word_after "$(last_line "$1" "Copy $2\.")" "$3"; }

# within LOW HIGH COMMAND...: checks that COMMAND prints a number from LOW to HIGH
within() {
	local got low=$1 high=$2
	shift 2
	got=$("$@") && assert_between "$got" "$low" "$high" "$*"
}

# start NAME COMMAND...: starts a job of root on n1, in the background
start() {
	local name=$1
	shift
	# shellcheck disable=SC2016
	lab sh n1 bash -c 'name=$0; mosix-run --own-shm -n n1 -J "$name" -- "$@" >/dev/null 2>"/root/$name.err" </dev/null &' \
		"$name" "$@"
	wait_for 10 job_id "$name" || {
		lab sh n1 cat "/root/$name.err"
		return 1
	}
}

job_id() {
	lab sh -x n1 mosixctl ps --all --json | python3 -c '
import json, sys
print([r["job"] for r in json.load(sys.stdin)["jobs"] if r["name"] == sys.argv[1]][0])' "$1"
}

stop_all() {
	local id
	for id in $(lab sh -x n1 mosixctl ps --all --json |
		python3 -c 'import json, sys; [print(r["job"]) for r in json.load(sys.stdin)["jobs"]]'); do
		lab sh n1 mosixctl kill -s KILL "$id"
	done
	wait_for 10 lab sh -x n1 sh -c '! mosixctl ps --all --json | grep -q "\"job\""'
}

load_of() {
	lab sh -x n1 mosixctl nodes --json | python3 -c '
import json, sys
print([r["load"]["load"] if isinstance(r["load"], dict) else r["load"]
    for r in json.load(sys.stdin)["nodes"] if r["name"] == sys.argv[1]][0])' "$1"
}

measured() {
	local n
	for n in n1 n2; do
		within 500 200000 lab sh "$n" sed -n 's/measured //p' /root/speed
		lab sh "$n" sh -c 'test -e /root/speed && ! pgrep mosix-speed'
		assert_eq "$(lab sh "$n" cat /var/lib/mosix/speed)" $'measured 10000\nset 0' "kept"
	done
}

sizes() {
	local n
	for n in n1 n2; do
		wait_for 10 node_fact "$n" cpus
		assert_eq "$(node_fact "$n" cpus)" 250
		assert_eq "$(node_fact "$n" memory)" 512
		within 300 512 node_fact "$n" free
	done
	wait_for 30 within 0 300 node_fact n1 runnable
}

# busy_jobs COUNT: checks that each job has a demand of 1000, however much CPU it gets, and adds a load of 400
busy_jobs() {
	local i others=400
	# With sanitizers, the daemons often wait for the node's quarter of a CPU too. Each job's own demand stays exact.
	[ -z "$sanitizers" ] || others=2400
	for ((i = 1; i <= $1; i++)); do start "busy$i" sh -c 'while :; do :; done'; done
	for ((i = 1; i <= $1; i++)); do
		wait_for 20 within 950 1050 copy_fact n1 "$(job_id "busy$i")" demand
	done
	wait_for 20 within $((1000 * $1 - 100)) $((1000 * $1 + others)) node_fact n1 runnable
	wait_for 20 within $((1000 * $1 - 100)) $((1000 * $1 + others)) node_fact n1 leaving
	wait_for 30 within $((400 * $1 - 40)) $((400 * $1 + others * 2 / 5)) load_of n1
	# The value is lower if the host cannot give each node its full share.
	wait_for 10 within 50 270 node_fact n1 busy
	wait_for 20 within 0 300 node_fact n2 runnable
}

# Runs four processes at a time; each ends within a second and is followed by the next. The parent is runnable too while
# it starts the next one, but the processes live long enough for that not to matter.
short_processes() {
	# shellcheck disable=SC2016
	start make bash -c 'one() { while :; do bash -c "for ((i = 0; i < 20000; i++)); do :; done"; done; }
		one & one & one & one & wait'
	wait_for 30 within 3600 4800 copy_fact n1 "$(job_id make)" demand
	wait_for 30 within 3400 5200 node_fact n1 runnable
}

# When the job begins to compute, its guest samples it only every few seconds.
wakes_up() {
	start sleeper sh -c 'sleep 12; while :; do :; done'
	wait_for 20 within 0 50 copy_fact n1 "$(job_id sleeper)" demand
	wait_for 40 within 300 1100 copy_fact n1 "$(job_id sleeper)" demand
}

memory() {
	local before
	before=$(node_fact n1 free)
	start big python3 -c 'import time; x = bytearray(100 << 20); time.sleep(1000)'
	wait_for 30 within 100 130 copy_fact n1 "$(job_id big)" memory
	wait_for 10 within $((before - 150)) $((before - 80)) node_fact n1 free
}

# The job changes 32 of its 128 MiB again and again.
writes() {
	start writer python3 -c 'import itertools, time
x = bytearray(b"x") * (128 << 20)
for n in itertools.count():
    x[:32 << 20:4096] = bytes([n % 256]) * 8192
    time.sleep(0.05)'
	wait_for 30 within 28 38 copy_fact n1 "$(job_id writer)" written
	wait_for 30 within 128 140 copy_fact n1 "$(job_id writer)" copyable
	assert_match "$(lab sh n1 mosixctl explain "$(job_id writer)")" 'takes about .*, stops the job for'
}

# The same with shared memory, half of it in /dev/shm. Comparing it counts as 4 MiB that cannot be copied.
shared_writes() {
	start sharer python3 -c 'import itertools, mmap, tempfile, time
file = tempfile.TemporaryFile(dir="/dev/shm")
file.truncate(64 << 20)
x, y = (mmap.mmap(fd, 64 << 20, mmap.MAP_SHARED | mmap.MAP_POPULATE) for fd in (file.fileno(), -1))
for n in itertools.count():
    x[:32 << 20:4096] = bytes([n % 256]) * 8192
    time.sleep(0.05)'
	wait_for 30 within 27 38 copy_fact n1 "$(job_id sharer)" written
	wait_for 30 within 124 136 copy_fact n1 "$(job_id sharer)" copyable
}

# rate_of NODE JOB OWNER: prints the KiB/s that the job's copy on NODE reads from and writes to the files of OWNER
rate_of() {
	last_line "$1" "Copy $2\." | sed -n "s/.* files.* $3:\([0-9]*\).*/\1/p" | grep .
}

# mostly NODE JOB OWNER: succeeds if OWNER is listed first, which means that it has nearly all of the job's file traffic
mostly() { last_line "$1" "Copy $2\." | grep -E " files $3:[0-9]{3,}"; }

# shellcheck disable=SC2016
reads='while :; do dd if="$0" of=/dev/null bs=64k iflag=direct; sleep 0.3; done'

files() {
	local id n
	for n in n1 n2; do lab sh "$n" dd if=/dev/urandom of=/root/data bs=1M count=8; done
	start near bash -c "$reads" /root/data
	start far bash -c "$reads" /mfs/n2/root/data
	wait_for 30 mostly n1 "$(job_id near)" 1
	wait_for 30 mostly n1 "$(job_id far)" 2
	fails rate_of n1 "$(job_id far)" 1
	# After its move to n2, the first job still reads a file of n1.
	id=$(job_id near)
	lab sh n1 mosixctl migrate "$id" n2
	wait_for 30 mostly n2 "$id" 1
	fails rate_of n2 "$id" 2
}

explains_files() {
	[[ $(lab sh n1 mosixctl explain "$1") =~ "files: it uses files of n1 or talks to it; on another node it takes" ]]
}

# The job opens files but transfers no data.
small_files() {
	local id
	start opens python3 -c '
import itertools, os
for n in itertools.count():
    os.close(os.open(f"/root/small.{n}", os.O_CREAT))
    os.unlink(f"/root/small.{n}")'
	id=$(job_id opens)
	wait_for 60 explains_files "$id"
	lab sh n1 mosixctl migrate "$id" n2
	wait_for 30 mostly n2 "$id" 1
}

# Traffic through pipes does not count as file traffic.
pipes() {
	start pipes bash -c 'dd if=/dev/zero bs=64k | dd bs=64k of=/dev/null'
	wait_for 30 within 900 3000 copy_fact n1 "$(job_id pipes)" demand
	fails rate_of n1 "$(job_id pipes)" 1
}

# net_bytes NODE NAME: prints the job's network bytes as mosixctl on NODE reports them
net_bytes() {
	lab sh -x "$1" mosixctl ps --all --json | python3 -c '
import json, sys
print([r["net_bytes"] for r in json.load(sys.stdin)["jobs"] if r["name"] == sys.argv[1]][0])' "$2"
}

# A SYN and a FIN count as a byte each.
sent_mib() { within $(($2 << 20)) $((($2 << 20) + 16)) net_bytes "$1" net; }

# Starts a job that waits for a file before each phase, so that the test can check each phase.
sender() {
	lab push n1 - /root/sender.py <<'END'
import os, socket, time
def wait_for(path):
    while not os.path.exists(path):
        time.sleep(0.1)
def send(c, mib):
    for _ in range(mib):
        c.sendall(bytes(1 << 20))
c = socket.create_connection(("10.77.0.2", 5555))
send(c, 8)
wait_for("/root/more")
send(c, 4)
c.shutdown(socket.SHUT_WR)
c.recv(1)
c.close()
wait_for("/root/again")
c = socket.create_connection(("10.77.0.1", 5555))
send(c, 3)
wait_for("/root/never")
END
	local n
	lab sh n1 rm -f /root/more /root/again
	for n in n1 n2; do
		lab sh "$n" sh -c 'pkill -x socat
			socat -u TCP4-LISTEN:5555,fork,reuseaddr OPEN:/dev/null >/dev/null 2>&1 </dev/null &'
		wait_for 10 lab sh "$n" sh -c 'ss -Hltn sport = 5555 | grep -q .'
	done
	start net python3 /root/sender.py
}

network() {
	local n
	sender
	wait_for 20 sent_mib n1 8
	wait_for 10 within 100 12000 copy_fact n1 "$(job_id net)" net
	# Bytes sent between the last sample and the close of a connection count too.
	lab sh n1 touch /root/more
	wait_for 20 sent_mib n1 12
	! campaign || wait_for 40 within 0 0 copy_fact n1 "$(job_id net)" net
	# The guest keeps the count while the daemon is down, and home keeps it across a move.
	! campaign || lab sh n1 systemctl restart mosixd
	wait_for 20 sent_mib n1 12
	wait_for 20 lab sh n1 mosixctl migrate "$(job_id net)" n2
	sent_mib n1 12
	lab sh n1 touch /root/again
	wait_for 20 sent_mib n1 15
	sent_mib n2 3
	for n in n1 n2; do lab sh "$n" pkill -x socat; done
}

# alone FUNCTION [ARG...]: ends the jobs of the previous step, then runs FUNCTION
alone() {
	stop_all
	wait_for 10 within 0 300 node_fact n1 leaving
	"$@"
}

try_or_end "two nodes are prepared" prepare
follow
try "the speed was measured once and is kept" measured
try "a quarter of a CPU and 512 MiB are seen" sizes
! campaign || try "one busy job is one runnable task, load 400" alone busy_jobs 1
try "three busy jobs are three runnable tasks, load 1200" alone busy_jobs 3
try "short-lived processes are counted, four at a time" alone short_processes
! campaign || try "a job that begins to compute after a while is noticed" alone wakes_up
try "the memory of a job and of its node is measured" alone memory
try "a node knows how much memory a job writes, and explain uses it" alone writes
! campaign || try "shared memory counts as copied while the job runs" alone shared_writes
try "bytes are counted for the node whose files are read" alone files
try "small files count too, at home and away, and explain says so" alone small_files
! campaign || try "pipes do not count as files" alone pipes
try "what a job sends is counted, also when it has moved" alone network
