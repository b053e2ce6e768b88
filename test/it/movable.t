#!/bin/bash
# Checks programs with unusual resources: those that can move do, and explain predicts which cannot.
# wide: semaphores, worker pools, thread timers, unread datagrams, thread files, shared logs, criu's version and configuration
# time limit: 300 s
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
lab_need 2
unbalanced
needs_fail_points
on_exit 'lab sh n2 sh -c "rm -rf /run/mosix-fail; systemctl restart mosixd"'
try_or_end "the programs are built" payload_install

has_line() { lab sh n1 grep -q "$2" "$job_base/work/$1/out"; }
say() { lab sh -u "$job_user" n1 touch "work/$1/$2"; }
explained() { assert_match "$(lab sh n1 mosixctl explain "$(job_id "$1")" 2>&1)" "$2"; }
refused() { # NAME REASON
	wait_for 20 explained "$1" "$2"
	fails lab sh n1 mosixctl migrate "$(job_id "$1")" n2
}

# odd NAME: starts payload/odd.py NAME as a job and waits until it is ready
odd() {
	job_dir "$1"
	job_start "$1" -n n1 -- "$job_base/payload/odd.py $1"
	wait_for 20 has_line "$1" ready
}

semaphores() {
	odd semaphores
	job_move semaphores n2
	job_move semaphores n1
	job_move semaphores n2
	say semaphores go
	job_wait semaphores 30
	has_line semaphores '^1000$'
}
try "a lock of Python's multiprocessing is the same lock after moves" semaphores

# Workers exit after four tasks, so new workers start after each move. With forkserver, a process that listens on a
# socket starts them.
pool() { # forkserver or spawn
	local node
	job_dir "$1"
	lab push n1 - "$job_base/work/$1/pool.py" <<-'PY'
		import multiprocessing, os, sys, time

		def square(n):
		    end = time.process_time() + 0.01
		    while time.process_time() < end:
		        pass
		    return n * n

		if __name__ == "__main__":
		    with multiprocessing.get_context(sys.argv[1]).Pool(3, maxtasksperchild=4) as pool:
		        while not os.path.exists("stop"):
		            print(pool.map(square, range(12), 1) == [n * n for n in range(12)], flush=True)
	PY
	job_start "$1" -n n1 -- "python3 pool.py $1"
	for node in n2 n1 n2; do
		job_goes_on "$1"
		job_move "$1" $node
	done
	job_goes_on "$1"
	say "$1" stop
	job_wait "$1" 30
	assert_eq "$(lab sh n1 sort -u "$job_base/work/$1/out")" True "result of each round"
}
try "a Python pool with a fork server moves while it works" pool forkserver
try "a Python pool with spawned workers moves while it works" pool spawn

# The file's size changes between the dump and the restore.
shared_log() {
	local node
	job_dir log
	lab push n1 - "$job_base/work/log/log.py" <<-'PY'
		import os
		lines = 0
		with open("log", "a+") as log:
		    while not os.path.exists("stop"):
		        log.write("job\n")
		        log.flush()
		        lines += 1
		print(lines)
	PY
	lab sh -u "$job_user" n1 sh -c 'cd work/log && while echo other >>log && ! [ -e stop ]; do :; done' &
	job_start log -n n1 -- "python3 log.py"
	for node in n2 n1 n2; do
		wait_for 20 job_worked log "n$(job_field log node)"
		lab sh n1 mosixctl migrate "$(job_id log)" $node
	done
	wait_for 20 job_worked log n2
	say log stop
	job_wait log 20
	wait
	assert_eq "$(lab sh n1 sh -c "cd $job_base/work/log && sort -u log && grep -c job log")" "job
other
$(lab sh n1 cat "$job_base/work/log/out")" "lines of the log, and how many are the job's"
}
try "a log to which others append all the time does not keep a job from moving" shared_log
say log stop

ticks() {
	job_dir ticks
	job_start ticks -n n1 -- "$job_base/payload/ticks"
	wait_for 10 has_line ticks '^[1-9]'
	job_move ticks n2
	lab sh n1 truncate -s 0 "$job_base/work/ticks/out"
	wait_for 10 has_line ticks '[1-9]'
	say ticks end
	job_wait ticks 10
}
try "a timer keeps signalling its thread after a move" ticks

alarms() {
	local i
	job_dir alarms
	job_start alarms -n n1 -- "$job_base/payload/alarms"
	wait_for 10 has_line alarms waiting
	for i in {1..12}; do job_move alarms n$((i % 2 + 1)); done
	say alarms end
	job_wait alarms 10
	assert_eq "$(lab sh n1 cat "$job_base/work/alarms/rc")" 0
}
try "a timer that expires during a move signals once, and interrupts a waiting call" alarms

datagram() {
	odd datagram
	refused datagram 'has unread datagrams on a UDP socket'
	say datagram go
	wait_for 10 has_line datagram waited
	job_move datagram n2
	say datagram end
	job_wait datagram 10
}
try "an unread datagram is not lost: the job moves once it has read it" datagram

connection() {
	odd connection
	refused connection 'has not accepted a connection to one of its unix sockets yet'
	say connection go
	wait_for 10 has_line connection accepted
	job_move connection n2
	say connection end
	job_wait connection 10
}
try "a pending connection is not lost: the job moves once it has accepted it" connection

# MOSIX cannot check that criu reopens the same file for a descriptor in flight.
sent_file() {
	odd sent_file
	refused sent_file 'a descriptor waits in one of its unix sockets'
	say sent_file go
	wait_for 10 has_line sent_file received
	job_move sent_file n2
	say sent_file end
	job_wait sent_file 10
}
try "a descriptor in flight is not lost: the job moves once it has received it" sent_file

# One process of the job sends datagrams to the other, which lags behind half of the time.
datagrams() {
	local node
	job_dir datagrams
	lab push n1 - "$job_base/work/datagrams/talk.py" <<-'PY'
		import os, socket, time
		s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
		s.bind(("127.0.0.1", 0))
		if not os.fork():
		    n = 0
		    while not os.path.exists("stop"):
		        n += 1
		        s.sendto(b"%d" % n, s.getsockname())
		        time.sleep(0 if n % 4 else 0.02)
		    s.sendto(b"0", s.getsockname())
		    os._exit(0)
		last = lost = 0
		while n := int(s.recv(100)):
		    lost += n != last + 1
		    last = n
		    time.sleep(0.003)
		print("lost", lost)
	PY
	job_start datagrams -- "python3 talk.py"
	for node in n2 n1 n2; do job_move datagrams $node; done
	lab sh n1 touch "$job_base/work/datagrams/stop"
	job_wait datagrams 20
	assert_eq "$(lab sh n1 cat "$job_base/work/datagrams/out")" "lost 0"
}
try "a constant stream of datagrams loses none across moves" datagrams

thread_file() {
	odd thread_file
	refused thread_file 'files of threads cannot move'
	say thread_file go
	job_wait thread_file 10
}
try "a job that has a /proc file of one of its threads open stays, and explain says why" thread_file

dispatch() {
	odd dispatch
	assert_match "$(fails lab sh n1 mosixctl migrate "$(job_id dispatch)" n2 2>&1)" "handles its own system calls"
	say dispatch go
	wait_for 10 has_line dispatch stopped
	job_move dispatch n2
	say dispatch end
	job_wait dispatch 10
}
try "a job stays for as long as it handles its own system calls" dispatch

# The destination notices that the image connection breaks, and may report that to home before the source reports the
# real cause.
failure_reason() {
	local i
	job_dir reason
	job_start reason -n n2 -- "sleep 1000"
	lab sh n2 sh -c 'mkdir -p /run/mosix-fail && echo error >/run/mosix-fail/ckpt.seized'
	for i in 1 2 3 4 5; do
		lab sh n1 mosixctl migrate "$(job_id reason)" n1 >"$test_tmp/reason" 2>&1 || true
		assert_match "$(cat "$test_tmp/reason")" 'The dump was made to fail'
	done
	assert_match "$(lab sh n1 mosixctl explain "$(job_id reason)")" 'The last try to move it failed: The dump was made'
	lab sh n2 rm -r /run/mosix-fail
	lab sh n1 mosixctl kill "$(job_id reason)"
	wait_for 10 job_ended reason
}
try "a failed move reports its cause, not the broken connection" failure_reason

exhausted() { # FAIL-POINT REASON
	job_dir "$1"
	job_start "$1" -n n1 -- "sleep 1000"
	test_number "guest/$1" error n2
	assert_match "$(fails lab sh n1 mosixctl migrate "$(job_id "$1")" n2 2>&1)" "$2"
	assert_match "$(fails lab sh -u "$job_user" n1 mosix-run -n n2 sleep 10 2>&1)" "$2"
	lab sh n2 rm -r /run/mosix-fail
	job_move "$1" n2
	lab sh n1 mosixctl kill "$(job_id "$1")"
	wait_for 10 job_ended "$1"
}
try "a job survives a move to a node that has no inotify watch left" exhausted watch 'raise .*max_user_watches'
try "... or that cannot serve its tether" exhausted listener 'out of memory or threads'

restart_n2() {
	lab sh n2 systemctl restart mosixd
	wait_for 20 lab sh n1 sh -c 'mosixctl nodes --json | python3 -c "
import json, sys
sys.exit(not all(n[\"up\"] for n in json.load(sys.stdin)[\"nodes\"]))"'
}
away() { lab sh -u alice n2 mosix-run -d -r n1 sleep 1000 >"$test_tmp/away"; }
older_criu() {
	lab sh n2 sh -c 'mkdir -p /run/mosix-fail && echo 40101 >/run/mosix-fail/node.criu-version'
	restart_n2
	job_dir newer
	job_start newer -n n1 --on n1,n2 -- "sleep 1000"
	refused newer 'n2 has criu 4.1.1, which cannot read what criu 4.2'
	lab sh n1 mosixctl kill "$(job_id newer)"
	job_dir older
	job_start older -n n2 -- "sleep 1000"
	job_move older n1
	lab sh n1 mosixctl kill "$(job_id older)"
	# A job of n2 that starts on n1 cannot move home.
	wait_for 10 away
	assert_match "$(lab sh n2 mosixctl explain "$(cat "$test_tmp/away")")" 'The job starts [^.]* but cannot move home from there'
	lab sh n2 mosixctl kill "$(cat "$test_tmp/away")"
	lab sh n2 rm -r /run/mosix-fail
	restart_n2
}
try "jobs can leave a node with an older criu, but cannot move to it" older_criu

# Until mosixd restarts it knows only the old version, so first the worker must refuse.
newer_criu() {
	local reason='criu 4.3.0 is newer than those that this MOSIX was tested with.*install criu 4.2'
	job_dir untested
	job_start untested -n n1 -- "sleep 1000"
	test_number ckpt/criu-version 40300 n2
	assert_match "$(fails lab sh n1 mosixctl migrate "$(job_id untested)" n2 2>&1)" "$reason"
	restart_n2
	assert_match "$(fails lab sh n1 mosixctl check 2>&1 | tr -s ' \n' ' ')" \
		"jobs cannot move to or from n2.*$reason"
	lab sh n2 rm -r /run/mosix-fail
	restart_n2
	job_move untested n2
	lab sh n1 mosixctl kill "$(job_id untested)"
}
try "no job moves with a criu that is newer than the tested ones, and check says what to do" newer_criu

# The administrator also uses criu, with a configuration that would break every move and with an invalid plugin.
own_criu_configuration() {
	local node
	for node in n1 n2; do lab sh $node sh -c 'mkdir -p /etc/criu && printf "leave-running\nno-such-option\n" >/etc/criu/default.conf'; done
	lab sh n2 sh -c 'mkdir -p /srv/lib/criu && echo nonsense >/srv/lib/criu/plugin.so &&
		mount -t overlay plugins -o lowerdir=/srv/lib:/usr/lib /usr/lib'
	job_dir configured
	job_start configured -n n1 -- "sleep 1000"
	for node in n2 n1 n2; do lab sh n1 mosixctl migrate "$(job_id configured)" $node; done
	lab sh n1 mosixctl kill "$(job_id configured)"
	wait_for 10 job_ended configured
}
not_configured() {
	lab sh n2 sh -c 'umount -l /usr/lib; rm -rf /srv/lib'
	for n in n1 n2; do lab sh $n rm -rf /etc/criu; done
}
on_exit "not_configured 2>/dev/null"
try "a node's own criu configuration and plugins do not affect moves" own_criu_configuration
not_configured

multipath() {
	local at program=$job_base/payload/odd.py
	for at in n1 n2; do
		assert_eq "$(lab sh -u "$job_user" n1 mosix-run -n $at "$program" multipath)" 'Protocol not supported'
	done
	assert_eq "$(lab sh -u "$job_user" n1 mosix-run -h "$program" multipath)" "$(lab sh -u "$job_user" n1 "$program" multipath)"
}
try "multipath TCP is hidden from jobs, unless they are bound to their home" multipath

name_service() {
	lab push n1 - /root/nss.py <<-'PY'
		import os, socket, sys
		sys.path.insert(0, "/home/alice/payload")
		import odd
		os.makedirs("/var/lib/sss/pipes", exist_ok=True)
		with socket.socket(socket.AF_UNIX) as s:
		    s.bind("/var/lib/sss/pipes/nss")
		    os.chmod("/var/lib/sss/pipes/nss", 0o666)
		    s.listen()
		    odd.answer(s)
	PY
	lab sh n1 sh -c 'rm -f /var/lib/sss/pipes/nss; systemd-run --unit=nss -q python3 /root/nss.py'
	wait_for 10 lab sh n1 test -S /var/lib/sss/pipes/nss
	odd users
	has_line users answered
	explained users 'can move'
	job_move users n2
	job_move users n1
	say users go
	wait_for 10 eval '[ "$(lab sh n1 grep -c answered "$job_base/work/users/out")" = 2 ]'
	job_move users n2
	say users end
	job_wait users 10
	lab sh n1 sh -c 'systemctl stop nss; rm -r /var/lib/sss'
}
try "a connection to the name service does not keep a job from moving" name_service

asked() { lab sh -u "$job_user" n1 python3 -c "
import socket
s = socket.socket(socket.AF_UNIX)
s.settimeout(5)
s.connect('$job_base/work/server/asked')
s.send(b'x')
assert s.recv(1) == b'x'"; }
names() { lab sh n1 ls -A "$job_base/work/server"; }
one_name() { assert_eq "$(names | grep -c asked)" 1; }
server() {
	local i
	odd server
	asked
	lab sh n1 sh -c 'mkdir -p /run/mosix-fail && echo 1 >/run/mosix-fail/guest.sockets-seconds'
	lab sh n2 sh -c 'mkdir -p /run/mosix-fail && echo error >/run/mosix-fail/destination.restored'
	for i in 1 2 3; do
		fails lab sh n1 mosixctl migrate "$(job_id server)" n2
		asked
	done
	wait_for 10 one_name
	asked
	lab sh n2 rm -r /run/mosix-fail
	job_move server n2
	one_name
	job_move server n1
	asked
	wait_for 10 one_name
	lab sh n1 rm -r /run/mosix-fail
	lab sh n1 mosixctl kill "$(job_id server)"
	wait_for 10 job_ended server
}
try "a server answers on its unix socket after successful and failed moves" server

# The source pauses before it removes the socket's second name.
arrival() {
	odd server
	test_number ckpt/commit pause n1
	lab sh n1 mosixctl migrate "$(job_id server)" n2
	wait_for 10 one_name
	lab sh n1 rm -r /run/mosix-fail
	lab sh n1 mosixctl kill "$(job_id server)"
	wait_for 10 job_ended server
}
try "a job that arrives finds no second name of its socket, however slow the source is" arrival

# criu removes any file that has the name of a socket that it restores.
taken_name() {
	local before
	job_dir taken
	job_start taken -n n1 -- "python3 -uc '
import os, socket, time
s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM); s.bind(\"/tmp/taken\"); os.unlink(\"/tmp/taken\")
l = socket.socket(socket.AF_UNIX); l.bind(\"/tmp/taken\"); l.listen(); os.unlink(\"/tmp/taken\"); print(\"ready\")
while not os.path.exists(\"go\"): time.sleep(0.02)
l.close(); print(\"closed\")
while not os.path.exists(\"end\"): time.sleep(0.02)'"
	wait_for 20 has_line taken ready
	lab sh -u bob n1 python3 -c 'import socket; socket.socket(socket.AF_UNIX).bind("/tmp/taken")'
	before=$(lab sh n1 stat -c %i-%U /tmp/taken)
	refused taken 'listens at a unix socket whose name was removed'
	say taken go
	wait_for 10 has_line taken closed
	job_move taken n2
	job_move taken n1
	assert_eq "$(lab sh n1 stat -c %i-%U /tmp/taken)" "$before"
	say taken end
	job_wait taken 10
	lab sh n1 rm /tmp/taken
}
try "restoring a socket whose name was removed leaves the new file of that name alone" taken_name
