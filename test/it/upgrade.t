#!/bin/bash
# Checks that new programs reach a running node. it/package does the same with packages and with old versions.
# everyday: a reload replaces changed helpers under locks, deleted files and connections; check names old code; a new criu
# campaign: libraries, damaged programs, closing connections; many replacements under programs that never pause
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/jobs.sh
. "${0%/*}/jobs.sh"
# shellcheck source=test/it/upgrade.sh
. "${0%/*}/upgrade.sh"
lab_need 2 --writable-usr
needs_fail_points
unbalanced
test_number replacement/seconds 1
lab push n1 "$test_dir/../payload/upgraded.py" /srv/upgraded.py
helpers='mosix-mfsd mosix-mfs mosix-mfs-inotify mosix-relay mosix-guest'

# renew NODE PROGRAM...: gives each program a new file, as dpkg does
renew() { lab sh "$1" sh -ec 'cd /usr/libexec/mosix; for p; do cp -p $p $p.new && mv $p.new $p; done' sh "${@:2}"; }
reload() { lab sh "$1" systemctl reload mosixd; }
# upgrade NODE PROGRAM...
upgrade() {
	renew "$@"
	reload "$1"
	wait_for 20 old_helpers_are "$1" ""
}

# ---------------------------------------------------------------- all helpers

# shellcheck disable=SC2086
idle_node() {
	assert_eq "$(findings upgrade)" ""
	renew n2 $helpers
	old_helpers_are n2 "mosix-mfs mosix-mfs-inoti mosix-mfsd mosix-relay mosix-spare"
	assert_match "$(findings upgrade)" 'problem: mosix-mfsd on n2 still runs its old program -> on n2: systemctl reload mosixd'
	assert_eq "$(findings upgrade | cut -d' ' -f2 | xargs)" "$helpers"
	reload n2
	wait_for 20 old_helpers_are n2 ""
	assert_eq "$(findings upgrade)" ""
	upgrade n2 mosix-mfs-inotify
	wait_for 10 lab sh n2 sh -c '! ps -eo stat,comm | grep "^Z.*mosix"'
}
try "check names each helper whose program has changed, and a reload replaces it" idle_node

library() {
	lab sh n2 sh -ec 'l=$(realpath /usr/lib/*/libfuse3.so.4); cp -p $l $l.new; mv $l.new $l'
	assert_match "$(findings upgrade)" '^hint: mosix-mfs on n2 still runs an old library'
	reload n2
	wait_for 20 has_no_findings upgrade
}
! campaign || try "the same for a library" library

# ---------------------------------------------------------------- files

# The job's second deleted file is on /usr, an overlayfs, where the server needs pins.
under_files() {
	local rival before
	lab sh n1 install -d -m 1777 /usr/scratch
	job_dir files
	lab sh -u alice n1 sh -c 'cd work/files && python3 /srv/upgraded.py rival' &
	rival=$!
	job_start files -n n2 -- "python3 /srv/upgraded.py job /usr/scratch"
	job_goes_on files
	before=$(lab sh n1 pgrep -x mosix-mfsd; lab sh n2 pgrep -x mosix-mfs)
	for _ in 1 $(in_campaign {2..20}); do
		upgrade n1 mosix-mfsd
		job_goes_on files
		upgrade n2 mosix-mfs
		job_goes_on files
	done
	"$@"
	assert_eq "$(lab sh n1 pgrep -x mosix-mfsd; lab sh n2 pgrep -x mosix-mfs)" "$before" "the processes"
	lab sh -u alice n1 touch work/files/stop
	job_wait files 20
	wait $rival
}

without_resend() {
	test_number mfs/kernel 6012057 n2
	upgrade n2 mosix-mfs
	job_goes_on files
	lab sh n2 rm /run/mosix-fail/mfs.kernel
}
try "a job keeps its locks, deleted files, appends and mapped pages, also if the kernel cannot resend" \
	under_files without_resend

# The server holds these locks in descriptions that the job has brought from home.
moved_locks() {
	local rival='python3 /srv/write_locks.py rival home flock ofd' pid
	lab push n1 "$test_dir/../payload/write_locks.py" /srv/write_locks.py
	job_dir moved
	job_start moved -- 'python3 /srv/write_locks.py hold flock ofd'
	wait_for 20 job_more_lines moved 0
	lab sh -u alice n1 sh -c "cd work/moved && $rival" &
	pid=$!
	job_move moved n2
	upgrade n1 mosix-mfsd
	lab sh -u alice n1 sh -c 'cd work/moved && ! ls got.* && touch unlock'
	wait_for 20 lab sh -u alice n1 ls work/moved/got.home.flock work/moved/got.home.ofd
	wait $pid
	lab sh -u alice n1 sh -c 'cd work/moved && touch relock close stop'
	job_wait moved 20
}
try "a job keeps the write locks with which it has moved" moved_locks

# Each worker writes and compares large files, or counts under a lock, as fast as it can.
under_load() {
	local workers
	lab sh n1 sh -c 'rm -rf /srv/load; mkdir /srv/load; echo 0 >/srv/load/count'
	test_number mfs/kernel 6012057 n2
	lab sh n2 bash -ec 'rm -f /run/enough; head -c 20M /dev/urandom >/tmp/data; cd /run/mosix/mfs/1/srv/load
		copy() { until [ -e /run/enough ]; do cp /tmp/data $1; cmp /tmp/data $1; rm $1; done; }
		count() { until [ -e /run/enough ]; do
			flock count sh -ec "n=\$(cat count); echo \$((n + 1)) >count"; echo x >>turns; done; }
		for work in "copy a" "copy b" count count count; do $work & pids+=($!); done
		for pid in "${pids[@]}"; do wait $pid; done
		[ "$(cat count)" = "$(wc -l <turns)" ]' &
	workers=$!
	for _ in {1..15}; do
		renew n1 mosix-mfsd
		reload n1
		upgrade n2 mosix-mfs
		wait_for 20 old_helpers_are n1 ""
	done
	lab sh n2 sh -c 'touch /run/enough; rm /run/mosix-fail/mfs.kernel'
	wait $workers
}
! campaign || try "busy programs lose no write and no lock in 15 upgrades of both sides" under_load

narrower_exports() {
	local reader
	lab sh n1 sh -c 'mkdir -p /srv/narrow && : >/srv/narrow/file'
	lab sh n2 sh -ec 'rm -f /run/open /run/go; exec 3>>/run/mosix/mfs/1/srv/narrow/file; touch /run/open
		until [ -e /run/go ]; do sleep 0.05; done; echo late >&3' &
	reader=$!
	wait_for 10 lab sh n2 test -e /run/open
	on_exit "lab sh n1 sh -c 'rm -f /etc/mosix/exports; systemctl reload mosixd'"
	lab sh n1 sh -c 'echo "/srv/narrow * ro" >/etc/mosix/exports'
	upgrade n1 mosix-mfsd
	upgrade n2 mosix-mfs
	fails lab sh n2 touch /run/mosix/mfs/1/srv/narrow/new
	lab sh n2 touch /run/go
	wait $reader
	assert_eq "$(lab sh n1 cat /srv/narrow/file)" late
}
try "new exports apply after an upgrade, but not to a file that was open before" narrower_exports

# n1's kernel reports the name of the file that it has seen last, which is in a hidden tree.
hard_link() {
	local owner
	lab sh n1 sh -ec 'rm -rf /srv/links; mkdir /srv/links; cd /srv/links; mkdir work backup; : >work/file
		ln work/file backup/file; echo "/srv/links/backup * none" >/etc/mosix/exports; systemctl reload mosixd'
	wait_for 10 fails lab sh n2 ls /run/mosix/mfs/1/srv/links/backup
	lab sh n2 rm -f /run/open /run/go
	lab sh n2 python3 -c 'import os, time
f = open("/run/mosix/mfs/1/srv/links/work/file"); os.mknod("/run/open")
while not os.path.exists("/run/go"): time.sleep(0.02)
os.fchmod(f.fileno(), 0o600)' &
	owner=$!
	wait_for 10 lab sh n2 test -e /run/open
	upgrade n1 mosix-mfsd
	lab sh n2 touch /run/go
	wait $owner
	assert_eq "$(lab sh n1 stat -c %a /srv/links/work/file)" 600
}
try "an open file with a hard link in a hidden tree keeps its access" hard_link

busy_server() {
	local writer
	trap 'lab sh n1 rm -f /run/mosix-fail/mfs.done' EXIT
	lab sh n1 sh -c 'echo pause >/run/mosix-fail/mfs.done'
	lab sh n2 mkdir /run/mosix/mfs/1/srv/once &
	writer=$!
	wait_for 10 lab sh n1 test -e /run/mosix-fail/mfs.done.reached
	renew n1 mosix-mfsd
	renew n2 mosix-mfs
	reload n1
	reload n2
	wait_for 10 log_has n1 'mosix-mfsd keeps running old code because a request takes long'
	wait_for 10 log_has n2 'mosix-mfs keeps running old code because programs wait'
	lab sh n1 rm /run/mosix-fail/mfs.done
	wait $writer
	wait_for 20 has_no_findings upgrade
	lab sh n1 rmdir /srv/once
}
try "a request that does not end postpones the upgrade of server and client until it does" busy_server

# The server has read each request, but not run it. Meanwhile n1 itself makes the same change.
requests_that_never_ran() {
	local point=/run/mosix-fail/mfs.received change pids=()
	trap 'lab sh n1 rm -f /run/mosix-fail/mfs.received' EXIT
	lab sh n1 sh -c 'rm -rf /srv/race; mkdir /srv/race; cd /srv/race; mkdir a b c; touch c/file log'
	lab sh n2 sh -ec 'rm -f /run/open /run/go; exec 3>>/run/mosix/mfs/1/srv/race/log; touch /run/open
		until [ -e /run/go ]; do sleep 0.05; done; echo line >&3' &
	pids+=($!)
	wait_for 10 lab sh n2 test -e /run/open
	lab sh n1 sh -c "rm -f $point.reached; echo pause >$point"
	lab sh n2 touch /run/go
	wait_for 10 lab sh n1 rm $point.reached
	lab sh n1 sh -c 'echo line >>/srv/race/log'
	for change in 'mkdir a/lock' 'set -C; true >b/lock' 'unlink c/file'; do
		lab sh n2 sh -c "cd /run/mosix/mfs/1/srv/race; if $change; then echo '$change'; fi" >>"$test_tmp/twice" &
		pids+=($!)
		wait_for 10 lab sh n1 rm $point.reached
		lab sh n1 sh -c "cd /srv/race; $change"
	done
	upgrade n1 mosix-mfsd
	lab sh n1 rm $point
	wait "${pids[@]}"
	assert_eq "$(cat "$test_tmp/twice"; lab sh n1 cat /srv/race/log)" $'line\nline'
}
try "requests that an upgrade discards lose no append, and win no name that is taken" requests_that_never_ran

# A request that does not end makes the upgrade fail, so the server runs the lock request that it has held up.
interrupted_lock() {
	local points=/run/mosix-fail/mfs waiter writer
	trap 'lab sh n1 rm -f /run/mosix-fail/mfs.done /run/mosix-fail/mfs.server-closed /run/held' EXIT
	lab sh n1 flock /srv/held sh -c 'touch /run/held; while [ -e /run/held ]; do sleep 0.05; done' &
	wait_for 10 lab sh n1 test -e /run/held
	lab sh n2 rm -f /run/open /run/go /run/rang /run/interrupted
	lab sh n2 python3 -c 'import fcntl, os, signal, time
f = open("/run/mosix/mfs/1/srv/held", "a"); os.mknod("/run/open")
while not os.path.exists("/run/go"): time.sleep(0.02)
signal.signal(signal.SIGALRM, signal.default_int_handler); signal.setitimer(signal.ITIMER_REAL, 0.2)
if not os.fork(): time.sleep(0.6); os.mknod("/run/rang"); os._exit(0)
try: fcntl.flock(f, fcntl.LOCK_EX)
except KeyboardInterrupt: os.mknod("/run/interrupted")' &
	waiter=$!
	wait_for 10 lab sh n2 test -e /run/open
	lab sh n1 sh -c "rm -f $points.*.reached; echo pause | tee $points.done $points.server-closed"
	lab sh n2 mkdir /run/mosix/mfs/1/srv/slow &
	writer=$!
	wait_for 10 lab sh n1 test -e $points.done.reached
	renew n1 mosix-mfsd
	reload n1
	wait_for 10 lab sh n1 test -e $points.server-closed.reached
	lab sh n2 sh -c 'touch /run/go; until [ -e /run/rang ]; do sleep 0.02; done'
	lab sh n1 rm $points.server-closed
	wait_for 10 lab sh n2 test -e /run/interrupted
	lab sh n1 rm $points.done /run/held
	wait $waiter $writer
	wait_for 20 old_helpers_are n1 ""
	lab sh n1 rmdir /srv/slow
}
try "a signal interrupts a wait for a lock that an attempt to upgrade has held up" interrupted_lock

damaged_program() {
	lab sh n1 sh -ec 'cd /usr/libexec/mosix; cp -p mosix-mfsd good; cp /bin/false bad; mv bad mosix-mfsd'
	reload n1
	wait_for 10 has_finding upgrade 'mosix-mfsd on n1 still runs its old program, because .* is damaged'
	lab sh n2 cat /run/mosix/mfs/1/etc/hostname
	lab sh n1 mv /usr/libexec/mosix/good /usr/libexec/mosix/mosix-mfsd
	wait_for 20 has_no_findings upgrade
}
! campaign || try "a damaged program does not replace a working one" damaged_program

# ---------------------------------------------------------------- jobs and their networks

under_connection() {
	local id
	echo_start n2
	id=$(job_id echo)
	upgrade n1 mosix-relay
	upgrade n2 mosix-relay mosix-guest
	assert_match "$(findings upgrade)" "^hint: mosix-guest on n2 still runs old code for job $id -> .*mosixctl migrate"
	job_move echo n1
	wait_for 10 has_no_findings upgrade
	echo_end
}
try "a connection survives new relays; check names the old guest of a job until it moves" under_connection

# The job ends with data unsent, because its client does not read yet.
closing_connection() {
	local client
	job_dir sender
	job_start sender -n n2 -p 7071:7071 -- "python3 -c 'import socket
s = socket.create_server((\"\", 7071)); print(flush=True); c = s.accept()[0]
c.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 200000); c.sendall(bytes(100000))'"
	wait_for 20 job_more_lines sender 0
	test_number relay/closing-seconds 30 n2
	lab sh n1 python3 -c 'import os, socket, time
s = socket.socket(); s.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096); s.connect(("127.0.0.1", 7071))
while not os.path.exists("/run/read"): time.sleep(0.02)
assert len(s.makefile("rb").read()) == 100000; os.unlink("/run/read")' &
	client=$!
	job_wait sender 20
	renew n2 mosix-relay
	reload n2
	wait_for 10 has_finding upgrade 'mosix-relay on n2 .*still closing'
	lab sh n1 touch /run/read
	wait $client
	test_number relay/closing-seconds 0 n2
	wait_for 20 has_no_findings upgrade
}
! campaign || try "the relay stays until a connection that a job has closed is done" closing_connection

# ---------------------------------------------------------------- criu

new_criu() {
	local criu
	criu=$(lab sh n2 sh -c 'command -v criu')
	on_exit "lab sh n2 sh -c '[ ! -e $criu.away ] || mv $criu.away $criu'"
	lab sh n2 mv "$criu" "$criu.away"
	wait_for 10 has_finding criu 'cannot move to or from n2 .*criu does not run'
	lab sh n2 mv "$criu.away" "$criu"
	wait_for 10 has_no_findings criu
	job_dir idle
	job_start idle -n n1 -- 'sh -c "until [ -e stop ]; do sleep 0.1; done"'
	job_move idle n2
	lab sh -u alice n1 touch work/idle/stop
	job_wait idle 20
}
try "other nodes learn that criu was removed and installed, without a reload" new_criu

criu_fails_once() {
	on_exit 'lab sh n2 rm -f /usr/local/sbin/criu'
	lab sh n2 sh -ec 'systemctl stop mosixd
		printf "#!/bin/sh\nrm /run/criu-fails && exit 1\nexec %s \"\$@\"\n" "$(command -v criu)" >/run/criu
		install /run/criu /usr/local/sbin/criu
		touch /run/criu-fails
		systemctl start mosixd'
	wait_for 10 lab sh n2 test ! -e /run/criu-fails
	wait_for 20 has_no_findings criu
	lab sh n2 rm /usr/local/sbin/criu
}
try "a node asks criu again if it did not answer when the daemon started" criu_fails_once

oomd() {
	assert_eq "$(lab sh n1 systemctl show -P ManagedOOMPreference mosixd)" omit
	lab sh n1 python3 -c 'import os
os.chdir("/sys/fs/cgroup")
groups = ["system.slice/mosixd.service/main", "system.slice/mosixd.service/guests", "mosix-jobs.service/main"]
assert [g for g in groups + ["mosix-jobs.service/jobs"] if "user.oomd_omit" in os.listxattr(g)] == groups'
}
try "systemd-oomd is told to spare the daemon and its helpers, but not jobs" oomd
