#!/bin/bash
# Checks that the lines of jobs reach the system log of their home.
# everyday: jobs of each kind; moves and checkpoints with an open connection; a restart of mosixd
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
. "${0%/*}/family.sh"
lab_need 2
unbalanced
needs_fail_points

gives() { assert_eq "$(family | xargs -d '\n')" "$1"; }
on_exit "lab sh n1 sh -c 'systemctl stop test-log; rm -rf /run/test-log /srv/log; ln -sf $(lab sh n1 readlink /dev/log) /dev/log'"

to_journal() {
	gives '' <<<'mosix-run -n n2 python3 -c "import syslog; syslog.syslog(\"a line from away\")"'
	wait_for 10 lab sh n1 sh -c 'journalctl -q -o cat _SYSTEMD_UNIT=mosix-jobs.service _UID=$(id -u alice) | grep -x "a line from away"'
}
try "syslog() on another node reaches home's journal" to_journal

no_log() {
	lab sh n1 rm /dev/log
	gives none <<<'mosix-run -n n2 test -e /dev/log || echo none'
}
try "without a log at home, a job has none" no_log

# serve PATH: a log at PATH, which appends each line and its sender's user to /srv/log
serve() {
	lab sh n1 sh -ec 'systemctl stop test-log 2>/dev/null || true; rm -rf /dev/log /run/test-log; mkdir /run/test-log; : >/srv/log
		systemd-run -q --collect -u test-log python3 -c "$0" $1; [ $1 = /dev/log ] || ln -s $1 /dev/log' '
import os, pwd, socket, struct, sys
s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
s.setsockopt(socket.SOL_SOCKET, socket.SO_PASSCRED, 1)
os.umask(0); s.bind(sys.argv[1])
while True:
    line, extras, _, _ = s.recvmsg(1 << 18, 64)
    with open("/srv/log", "a") as log:
        print(pwd.getpwuid(struct.unpack("3I", extras[0][2])[1]).pw_name, line.split()[-1].decode(), file=log)' "$1"
	wait_for 10 lab sh n1 test -S /dev/log
}
has_logged() { assert_eq "$(lab sh n1 sed 's/^alice //' /srv/log | xargs)" "$(xargs <<<"$1")"; }

each_kind() {
	serve /run/test-log/socket
	gives away <<-'SH'
		for way in '-h' '-n home' '-n n2' '-q --on n1' '-q --on n2' '--resident -n n2' '--net -n n2'; do
			mosix-run $way logger $((++count)) 2>/dev/null
		done
		mosixctl wait "$(mosix-run -d -n n2 logger 8)" >/dev/null
		program far <<<'logger 9; where'
		mosix-run --spread --on n2 --send far bash -c 'far; exit'
	SH
	wait_for 10 has_logged "$(seq 9)"
}
try "each kind of job writes to home's log as its user, and stays where it is" each_kind

# It would fail if the socket were closed or unconnected, which the C library hides.
writer='program writer /usr/bin/python3 <<<"import os, socket, time
log = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM); log.connect(\"/dev/log\"); count = 0
open(\"ready\", \"w\")
while not os.path.exists(\"end\"): count += 1; log.send(b\"%d\" % count); time.sleep(0.005)
open(\"/tmp/count\", \"w\").write(str(count))"'
has_all_lines() { wait_for 10 has_logged "$(seq "$(lab sh n1 cat /tmp/count)")"; }
on_exit 'lab sh n1 rm -f /tmp/count'

moves() { # PATH
	serve "$1"
	gives '' <<-SH
		$writer
		mosix-run -n home writer & await ready
		for node in n2 n1 n2; do
			until mosixctl migrate -q \$! \$node 2>said; do grep -q 'system log' said; done
			mosixctl checkpoint -q \$! saved
		done
		: >end; wait \$!
	SH
	has_all_lines
}
try "moves and checkpoints lose and repeat no line of an open connection" moves /run/test-log/socket
try "... also if home's /dev/log is no link" moves /dev/log

worker_dies() {
	on_exit 'lab sh n1 rm -rf /run/mosix-fail'
	serve /run/test-log/socket
	lab sh n1 sh -c 'mkdir -p /run/mosix-fail; echo kill >/run/mosix-fail/ckpt.dumping'
	gives stays <<-'SH'
		mosix-run -n home python3 -c 'import os, socket
		log = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM); log.connect("/dev/log")
		os.system(": >ready; await go"); log.send(b"after")' & job=$!
		await ready; mosixctl migrate -q $job n2 2>said || echo stays
		: >go; wait $job
	SH
	lab sh n1 rm -r /run/mosix-fail
	wait_for 10 has_logged after
}
try "the connection outlasts a worker that dies during the dump" worker_dies

restored() {
	serve /run/test-log/socket
	gives '' <<-'SH'
		mosix-run -n n2 python3 -c 'import os, socket
		log = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM); log.connect("/dev/log")
		log.send(b"before"); os.system(": >ready; await go"); log.send(b"after")' &
		await ready; mosixctl checkpoint -q $! saved; : >go; wait $!
		mosix-run --restore saved
	SH
	wait_for 10 has_logged 'before after after'
}
try "a restored job has its connection" restored

home_restarts() {
	serve /run/test-log/socket
	lab sh n1 rm -f /tmp/log-{ready,go,done}
	gives '' <<<'mosix-run -n n2 sh -c ": >/tmp/log-ready; await /tmp/log-go; seq 5 | logger; : >/tmp/log-done" 2>said || cat said' &
	wait_for 30 lab sh n1 test -e /tmp/log-ready
	lab sh n1 sh -c 'systemctl stop mosixd; : >/tmp/log-go'
	wait_for 30 lab sh n1 test -e /tmp/log-done
	lab sh n1 systemctl start mosixd
	wait $!
	wait_for 10 has_logged "$(seq 5)"
}
try "the last lines of a job arrive although home's mosixd was down" home_restarts
