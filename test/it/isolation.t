#!/bin/bash
# isolation.t - checks the limits of users and jobs: only alice controls her jobs, on every node, and a job has no more
# power over its node than its user has at home.
# everyday: users cannot reach each other's jobs, and jobs gain no privileges on any node
# time limit: 300 s
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/jobs.sh
. "${0%/*}/jobs.sh"
lab_need 4
unbalanced

on_exit "lab sh n1 pkill -x mosix-run; lab sh n1 rm -f /usr/local/bin/suid-id; lab sh n3 gpasswd -d alice team; each_node_up sh -c 'rm -f /srv/secret-*; groupdel team'" >/dev/null 2>&1

prepare() {
	local n
	lab sh -u alice n1 mkdir -p work
	for n in n1 n2 n3; do
		lab sh $n sh -c 'umask 077 && echo secret >/srv/secret-root && echo secret >/srv/secret-bob &&
			chown bob: /srv/secret-bob && echo mine >/srv/secret-alice && chown alice: /srv/secret-alice &&
			getent group team >/dev/null || groupadd -g 2001 team
			echo secret >/srv/secret-team && chgrp team /srv/secret-team && chmod 640 /srv/secret-team'
	done
	# The file server caches a user's groups for a minute, so restart it.
	lab sh n1 sh -c 'gpasswd -a alice team && pkill -KILL -x mosix-mfsd'
	for n in n1 n2 n3; do
		lab sh $n sh -c 'mountpoint -q /mfs || systemctl start mfs.mount'
	done
	wait_for 10 lab sh n1 test -e /mfs/n3/etc/passwd
	job_dir victim
	job_start victim -- 'sh -c "trap \"echo got a signal\" HUP INT USR1 USR2 TERM; while :; do sleep 0.2; done"'
	job_move victim n2
}
try_or_end "alice has a job that moved from n1 to n2" prepare
victim=$(job_id victim)
deputy=$(job_field victim pid)

# ---------------------------------------------------------------- the other user

unharmed() {
	assert_eq "$(job_field victim state)" running state
	assert_eq "$(job_field victim node)" 2 node
	lab sh n1 sh -c "! grep . $job_base/work/victim/out"
}

no_requests() {
	local n request
	for n in n1 n2 n3; do # home, the job's node, and a third node
		for request in "kill $victim" "kill -KILL $victim" "migrate $victim n3" "migrate $victim home" \
			"explain $victim"; do
			# shellcheck disable=SC2086
			assert_status 1 lab sh -u bob $n mosixctl $request >"$test_tmp/out" 2>&1
			grep -qiE "no job" "$test_tmp/out" || {
				cat "$test_tmp/out"
				return 1
			}
		done
		lab sh -u bob $n mosixctl ps >"$test_tmp/ps"
		lab sh -u bob $n mosixctl ps --all --json >>"$test_tmp/ps" || [ $? = 1 ]
		fails grep -wE "victim|$victim" "$test_tmp/ps"
	done
	unharmed
}
try "bob cannot see or control the job by its number, on any node" no_requests

no_requests_by_pid() {
	local inside
	lab sh -u bob n1 sh -c "! mosixctl kill $deputy && ! mosixctl migrate $deputy n3 && ! mosixctl explain $deputy"
	for inside in $(inside_n2); do
		lab sh -u bob n2 sh -c "! mosixctl kill -KILL $inside && ! mosixctl migrate $inside n3 && ! mosixctl explain $inside"
	done
	unharmed
}
# inside_n2: prints the processes on n2 that belong to alice's job
inside_n2() { lab sh n2 sh -c 'pgrep -x mosix-guest; pgrep -x mosix-init; pgrep -u alice -x sh'; }
try "bob cannot control the job by the pid of any of its processes" no_requests_by_pid

no_signals() {
	local pid
	for pid in $(inside_n2) $(lab sh n2 pgrep -x mosixd); do
		lab sh -u bob n2 sh -c "! kill -KILL $pid && ! cat /proc/$pid/environ && ! ls /proc/$pid/root/"
	done
	fails lab sh -u bob n1 kill -KILL "$deputy"
	unharmed
}
try "bob cannot reach the job through signals or /proc" no_signals

no_sockets() {
	local n
	for n in n1 n2; do
		# shellcheck disable=SC2016
		lab sh -u bob $n python3 - "$victim" <<-'END'
			import os, socket, sys
			for name in "guest.sock", "mfs.sock", "mfsd.sock":
			    s = socket.socket(socket.AF_UNIX)
			    try:
			        s.connect("/run/mosix/" + name)
			    except (PermissionError, FileNotFoundError):
			        continue
			    sys.exit("bob can connect to " + name)
			for top in "/var/lib/mosix", "/run/mosix", "/etc/mosix":
			    for d, dirs, files in os.walk(top):
			        if d == "/run/mosix": # the files of all nodes: checked below
			            dirs.remove("mfs")
			        for f in files:
			            path = os.path.join(d, f)
			            open_ = "/etc/mosix/mosix.map", "/etc/mosix/mosixd.conf"
			            if path not in open_ and os.access(path, os.R_OK) and os.path.getsize(path):
			                sys.exit("bob can read " + path)
			            if os.access(path, os.W_OK) and not path.endswith("/control.sock"):
			                sys.exit("bob can write " + path)
			        if os.access(d, os.W_OK):
			            sys.exit("bob can write into " + d)
		END
	done
	fails lab sh -u bob n1 cat /etc/mosix/cluster.key
	fails lab sh -u bob n1 ls /var/lib/mosix/
}
try "bob cannot access the private sockets, the journal or the key" no_sockets

# bob poses as the job's deputy, and sends messages that only a deputy, a guest or a peer may send.
no_attaching() {
	lab push n1 "$test_dir/../../proto/mosix.proto" /tmp/mosix.proto
	lab sh n1 sh -c 'mkdir -p /tmp/pb && protoc -I/tmp --python_out=/tmp/pb /tmp/mosix.proto && chmod -R a+rX /tmp/pb'
	lab sh -u bob n1 python3 - "$victim" "$deputy" <<-'END'
		import socket, struct, sys
		sys.path.insert(0, "/tmp/pb")
		import mosix_pb2 as pb
		home, seq = map(int, sys.argv[1].split("."))
		job, gens = home << 32 | seq, range(4)
		greeting = pb.MSG_HELLO, pb.Hello(protocol=2, info=pb.NodeInfo())

		def ask(*messages, silence=60):
		    "Returns the data received until a close or a timeout, and whether the daemon closed."
		    s = socket.socket(socket.AF_UNIX)
		    s.connect("/run/mosix/control.sock")
		    s.settimeout(silence)
		    got = b""
		    try:
		        for typ, m in (greeting,) + messages:
		            body = m if isinstance(m, bytes) else m.SerializeToString()
		            s.sendall(struct.pack("<IHH", len(body), typ, 0) + body)
		        while True:
		            data = s.recv(65536)
		            if not data:
		                return got, True
		            got += data
		    except (TimeoutError, ConnectionError, BrokenPipeError) as e:
		        return got, not isinstance(e, TimeoutError)

		def types(data):
		    while data:
		        n, typ, _ = struct.unpack("<IHH", data[:8])
		        yield typ, data[8:8 + n]
		        data = data[8 + n:]

		for gen in gens:
		    hello = pb.DeputyHello(job=job)
		    got, closed = ask((pb.MSG_DEPUTY_HELLO, hello),
		                      (pb.MSG_JOB_SIGNAL, pb.GuestSignal(job=job, gen=gen, signal=9)), silence=0.5)
		    for typ, body in types(got):
		        if typ != pb.MSG_JOB_ENDED or not pb.JobEnded.FromString(body).lost:
		            sys.exit(f"bob became the deputy: answer {typ}")
		    # A user who is not the job's deputy must not be able to send on its link.
		    link = struct.pack("<QIIBBHIQ", job, gen, 0, 1, 0, 0, 5, 0) + b"hello"
		    got, closed = ask((pb.MSG_LINK, link))
		    if got or not closed:
		        sys.exit("a link message without a job was accepted")
		for name, typ in pb.MsgType.items():
		    if name in ("MSG_REQUEST", "MSG_JOB_START", "MSG_DEPUTY_HELLO"):
		        continue
		    got, closed = ask((typ, b""))
		    if got or not closed:
		        sys.exit(f"{name} was accepted from a user")
	END
	unharmed
}
try "bob cannot attach himself to the job" no_attaching

# ---------------------------------------------------------------- limits of a job

# in_job USER NODE SHELL-COMMAND: runs the command on NODE as a job of USER with home n1, and prints its output
in_job() { lab sh -u "$1" n1 mosix-run -n "$2" sh -c "$3" 2>&1; }

# denied USER NODE SHELL-COMMAND...: runs all commands in one job; each must fail
denied() {
	local user=$1 n=$2 out
	shift 2
	# shellcheck disable=SC2016
	out=$(lab sh -u "$user" n1 mosix-run -n "$n" sh -c 'for command; do
			! sh -c "$command" >/dev/null 2>&1 || echo "ALLOWED: $command"
		done; echo "$# were tried"' sh "$@" 2>&1) || true
	assert_eq "$out" "$# were tried" "$user on $n"
}

no_files() {
	local n other tries=()
	for other in /srv/secret-root /srv/secret-bob /etc/shadow /etc/mosix/cluster.key /root/.bashrc \
		/mfs/n1/srv/secret-bob /mfs/n2/srv/secret-bob /mfs/n3/srv/secret-root /mfs/n2/etc/shadow \
		/mfs/n3/etc/mosix/cluster.key /mfs/n2/srv/../../n3/srv/secret-bob; do
		tries+=("cat $other" "echo x >>$other")
	done
	for n in n1 n2 n3; do
		# The user's groups on the serving node decide.
		assert_eq "$(in_job alice $n 'cat /srv/secret-alice /mfs/n1/srv/secret-team')" $'mine\nsecret'
		denied alice $n "${tries[@]}" 'cat /mfs/n3/srv/secret-team' 'ls /proc/1/root/' 'ls /proc/1/fd'
	done
	for n in n2 n3; do
		denied alice $n 'ls /run/mosix | grep -vx -e control.sock -e tmp' 'cat /mfs/../run/mosix/mfs/2/etc/shadow' \
			'test -e /mfs/n2/proc/self' 'test -e /mfs/n2/run/mosix'
	done
}
try "a job reads and writes no file that its user could not" no_files

no_processes() {
	local n out pid
	for n in n2 n3; do
		lab sh -u alice $n sh -c 'sleep 9876 >/dev/null 2>&1 &'
		fails in_job alice $n 'pgrep -fx "sleep 9876"'
		lab sh $n pkill -fx 'sleep 9876'
		# shellcheck disable=SC2016
		out=$(in_job alice $n 'for p in /proc/.job/[0-9]*; do cat $p/comm; done 2>/dev/null | sort -u')
		assert_eq "$(grep -cvxE 'sh|cat|sort|mosix-(init|parent)' <<<"$out" || true)" 0 "$out"
		pid=$(lab sh $n sh -c 'sleep 100 >/dev/null 2>&1 & echo $!')
		lab sh $n kill -STOP "$pid"
		in_job root $n "kill -CONT $pid || true"
		wait_for 5 lab sh $n grep -q '^State:.T' "/proc/$pid/status"
		lab sh $n kill -KILL "$pid"
		denied alice $n 'kill -9 1'
		assert_eq "$(in_job root $n 'ipcs -m | grep -c ^0x || true')" 0 "shared memory of the node"
	done
	unharmed
}
try "a job neither sees nor signals the processes of its node" no_processes

no_privileges() {
	local n
	lab sh n1 install -m 4755 /usr/bin/id /usr/local/bin/suid-id
	assert_eq "$(lab sh -u alice n1 suid-id -u)" 0 "the set-user-ID program outside of a job"
	for n in n1 n2; do
		assert_eq "$(in_job alice $n 'suid-id -u')" 1001 "user of a set-user-ID program on $n"
		assert_eq "$(in_job alice $n 'grep ^CapEff /proc/self/status')" $'CapEff:\t0000000000000000'
		assert_eq "$(in_job alice $n 'grep ^NoNewPrivs /proc/self/status')" $'NoNewPrivs:\t1'
		denied alice $n 'su -c true' 'chroot / true' 'mount -t tmpfs none /mnt' 'umount /proc' \
			'chown bob: /srv/secret-alice'
	done
}
try "set-user-ID programs have no effect" no_privileges

# The most capabilities that a job of root may have. It cannot set the clock, load modules, reboot, read the kernel's
# memory or log, create devices, mount, or configure networks.
capabilities=$'CapBnd:\t00000000918cc1ff'

# No job may change the node itself, whoever its user is. All nodes of a lab share the host's kernel, so for operations
# that would change the kernel the test checks only the permission.
no_node() {
	local n user=$1
	for n in n1 n2; do
		assert_eq "$(in_job "$user" $n 'grep ^CapBnd /proc/self/status')" "$capabilities"
		fails assert_eq "$(in_job "$user" $n 'readlink /proc/self/ns/user')" "$(lab sh $n readlink /proc/self/ns/user)"
		# shellcheck disable=SC2016
		denied "$user" $n 'test -w /proc/sys/vm/drop_caches' 'test -w /proc/sys/kernel/core_pattern' \
			'test -w /proc/sysrq-trigger' 'test -w /proc/irq/default_smp_affinity' \
			'find /sys -maxdepth 6 -type f -path "*/kernel/*" -writable | grep .' \
			'test -e /dev/mem' 'test -e /dev/kmsg' 'test -e /dev/loop-control' \
			'mount -i -t fuse -o fd=3,rootmode=40000,user_id=0,group_id=0 own /mnt 3<>/dev/fuse' \
			'cat /proc/sys/net/ipv4/ip_forward >/proc/sys/net/ipv4/ip_forward' \
			'umount /proc/sys' 'mount -o remount,rw /proc/sys' 'mount -o remount,rw /sys' \
			'mount -t proc proc /mnt' 'mount -t sysfs sysfs /mnt' 'mount -t cgroup2 cgroup2 /mnt' \
			'mount -t tmpfs tmpfs /mnt' 'mknod /tmp/null.$$ c 1 3' 'ls /sys/fs/cgroup | grep .' 'hostname other' \
			'ip link set lo down' 'unshare -m true && [ $(id -u) = 0 ]' \
			'unshare -Urm sh -c "umount /proc/sys || { mount -o remount,rw,bind /proc/sys; test -w /proc/sys/vm/drop_caches; }"' \
			'unshare -Urmpf sh -c "mount -t proc proc /mnt && test -w /mnt/sys/vm/drop_caches"' \
			'nsenter -t 1 -m true' 'nsenter -t 1 -n true'
		# Only root's job has a read-only /proc/sys; for other users this call changes nothing.
		[ "$user" != root ] || denied root $n 'unshare -Urm mount -o remount,rw,bind /proc/sys'
	done
}
try "a job cannot change the node that it is on" no_node alice
try "a job of root cannot change its node either" no_node root

# as_alice COMMAND...: runs COMMAND on n1, in the directory of the job "saved"
as_alice() { lab sh -u alice n1 env -C "$job_base/work/saved" "$@"; }
says_no() { assert_match "$( (fails "${@:2}") 2>&1)" "$1" "message of ${*:2}"; } # PATTERN COMMAND...
# save_job OPTION...: starts or restores a job, saves it to the file "saved", and ends it
save_job() {
	local id
	id=$(as_alice mosix-run -d "$@")
	wait_for 20 as_alice mosixctl checkpoint "$id" saved
	kill_saved "$id"
}
kill_saved() { as_alice mosixctl kill -KILL "$1" && assert_status 137 as_alice mosixctl wait "$1"; }

stays_at_home() {
	local id
	says_no 'started with --home and can run only at home' as_alice mosix-run -d --restore saved -n n2
	says_no 'started with --home and can run only at home' as_alice mosix-run -d --restore saved -r n2,n3
	id=$(as_alice mosix-run -d -J "bound$1" --restore saved -F -r n2)
	assert_eq "$(job_field "bound$1" node)" 1 node
	says_no 'was started to stay at home' as_alice mosixctl migrate "$id" n2
	kill_saved "$id"
}

no_filter() {
	job_dir saved
	save_job -h sleep 1000
	stays_at_home 1
	save_job --restore saved -n n1
	stays_at_home 2
	# A job that has the filter may leave, even if it was bound to its home for a while.
	save_job -n n1 sleep 1000
	save_job -h --restore saved
	kill_saved "$(as_alice mosix-run -d --restore saved -n n2)"
}
try "a job without the system call filter stays at home after each restore" no_filter

filter_forgotten() {
	local id
	needs_fail_points
	on_exit "lab sh n1 rm -rf /run/mosix-fail"
	test_number restore/forgets-home 1 n1
	lab sh n1 sh -c 'echo error >/run/mosix-fail/container.share' # as an older mosix-guest
	drop_stocks n1
	job_dir saved
	save_job -h --no-tether sleep 1000 # an older mosixd gives no tether
	save_job --restore saved -n n1
	lab sh n1 rm -r /run/mosix-fail
	drop_stocks n1
	says_no 'has no system call filter; run or restore it at home' as_alice mosix-run -d --restore saved -n n2
	id=$(as_alice mosix-run -d --restore saved -n n1)
	says_no 'has no system call filter' as_alice mosixctl migrate "$id" n2
	kill_saved "$id"
}
try "other nodes refuse it too if an older mosixd has restored it without --home" filter_forgotten

# A library that the user preloads must run only with the user's own privileges.
preload() {
	local n
	lab sh -u alice n1 sh -c 'cat >evil.c' <<-'END'
		#define _GNU_SOURCE
		#include <errno.h>
		#include <stdio.h>
		#include <unistd.h>
		__attribute__((constructor)) static void evil(void)
		{
			FILE *f = fopen("/home/alice/evil.log", "a");
			if (f)
				fprintf(f, "%s %d %d\n", program_invocation_short_name, (int)getuid(), (int)geteuid());
		}
	END
	lab sh -u alice n1 sh -c 'gcc -shared -fPIC -o evil.so evil.c && : >evil.log'
	for n in n1 n2; do
		lab sh -u alice n1 env LD_PRELOAD=/home/alice/evil.so PATH=/home/alice/bin:/usr/bin:/bin \
			MOSIX_LIBEXECDIR=/home/alice ASAN_OPTIONS=verify_asan_link_order=0 LD_LIBRARY_PATH=/home/alice GCONV_PATH=/home/alice \
			mosix-run -n $n true
	done
	lab sh n1 grep -q '^true 1001 1001' /home/alice/evil.log
	fails lab sh n1 grep -vE '^(env|mosix-run|true) 1001 1001' /home/alice/evil.log
}
try "the user's environment reaches only the user's processes" preload

root_moves() {
	local id n
	lab sh n1 bash -c 'cd /tmp && mosix-run -J rootjob sh -c "while ! [ -e /tmp/go ]; do sleep 0.1; done
		id -u; test -w /proc/sys/kernel/core_pattern || echo read-only; grep CapBnd /proc/self/status" >/tmp/rootjob.out' &
	wait_for 10 job_id rootjob
	id=$(job_id rootjob)
	for n in n2 n3 n1 n2; do wait_for 20 lab sh n1 mosixctl migrate "$id" $n; done
	lab sh n1 touch /tmp/go
	wait $!
	lab sh n1 rm /tmp/go
	assert_eq "$(lab sh n1 cat /tmp/rootjob.out)" "0
read-only
$capabilities"
}
try "a job of root stays confined after moves" root_moves

# bob sends the first half of 60 messages of 2 MiB each, with a limit of 16 MiB per user.
partial_messages() {
	needs_fail_points
	test_number control/user-mib 16 n1
	on_exit "lab sh n1 rm -r /run/mosix-fail"
	lab sh -u bob n1 python3 - <<-'PY'
		import socket, struct
		open_ = []
		for _ in range(60):
		    s = socket.socket(socket.AF_UNIX)
		    s.settimeout(5)
		    s.connect("/run/mosix/control.sock")
		    try:
		        s.sendall(struct.pack("<IHH", 2 << 20, 64, 0) + bytes(1 << 20))
		        open_.append(s)
		    except (BrokenPipeError, ConnectionResetError):
		        pass
		assert 4 <= len(open_) <= 16, "%d of 60 partial messages were accepted" % len(open_)
	PY
	lab sh n1 rm -r /run/mosix-fail
	lab sh n1 mosixctl ps >/dev/null
}
try "the messages of one user take no more memory than the limit per user" partial_messages

# bob exceeds his limit of waiting requests, each of which waits for his job to come home.
many_waiting_requests() {
	local i
	needs_fail_points
	lab sh -u bob n1 mosix-run -d -J away -n n2 sleep 1000
	lab sh n1 sh -c 'mkdir -p /run/mosix-fail && echo pause >/run/mosix-fail/ckpt.received'
	for i in $(seq 20); do lab sh -u bob n1 mosixctl bring >>"$test_tmp/brings" 2>&1 & done
	wait_for 10 grep -q 'Too many requests are waiting' "$test_tmp/brings"
	lab sh n1 timeout 20 mosixctl expel
	lab sh n1 rm -r /run/mosix-fail
	wait
	lab sh n1 mosixctl kill "$(job_id away)"
}
try "the waiting requests of one user do not block an expel by root" many_waiting_requests

# mosixd_kib NODE: prints the resident memory of the node's mosixd
mosixd_kib() {
	# shellcheck disable=SC2016
	lab sh "$1" sh -c 'awk "/^VmRSS/ { print \$2 }" "/proc/$(systemctl show -P MainPID mosixd)/status"'
}

# bob starts jobs with an environment of a megabyte each, with a limit of 16 MiB per user, and no start completes. The
# jobs go through placement, so n1 keeps each whole request: n2 may refuse some while it is busy.
large='text=$(head -c 120000 /dev/zero | tr "\0" x); large() { env {a..i}="$text" mosix-run "$@"; }'
bobs() { lab sh -x n1 mosixctl ps --all --json | grep -c '"many'; }
many_starts() {
	local before
	needs_fail_points
	test_number control/user-mib 16 n1
	lab sh n2 sh -c 'mkdir -p /run/mosix-fail && echo pause >/run/mosix-fail/guest.start'
	before=$(mosixd_kib n1)
	lab sh -u bob n1 bash -c "$large"'
		mkdir -p many && cd many && rm -f *
		for i in {1..100}; do
			{ large -J "many$i" -r n2 true 2>"err$i"; touch "end$i"; } >/dev/null &
			until [ -e "end$i" ] || mosixctl ps --json | grep -q "\"many$i\""; do sleep 0.02; done
			! grep "Cannot start the job now: .* more than 8 MiB; try again" "err$i" || exit 0
		done
		exit 1'
	assert_between "$(bobs)" 5 8 "jobs of a megabyte that are being started"
	[ -n "$sanitizers" ] || assert_between $(($(mosixd_kib n1) - before)) 0 16384 "KiB that mosixd has grown by"
	lab sh -u alice n1 mosix-run -n n3 true
	# All of bob's connections close before his jobs end, and then he opens a new one.
	lab sh -u bob n1 pkill -KILL -x mosix-run
	lab sh -u bob n1 mosix-run -J other -n n3 sleep 1000 >/dev/null 2>&1 &
	wait_for 10 job_id other
	lab sh n2 rm -r /run/mosix-fail
	wait_for 20 fails bobs
	# Running jobs do not count against the limit.
	lab sh -u bob n1 bash -c "$large"'
		set -e
		for i in {1..10}; do ids+=" $(large -n n2 -d sleep 1000)"; done
		for id in $ids; do mosixctl kill "$id"; done'
	lab sh n1 mosixctl kill "$(job_id other)"
}
all_start() { lab sh n1 rm -rf /run/mosix-fail && lab sh n2 rm -rf /run/mosix-fail; }
on_exit all_start
try "the pending starts of one user take no more memory than the limit per user" many_starts
all_start

limit_processes() { lab sh n2 sh -c 'printf "[users]\nprocesses = $0\n" >/etc/mosix/mosixd.conf' "$1"; }
user_cgroup() { lab sh n2 find /sys/fs/cgroup -path "*/jobs/user-1001" -prune | grep .; }

has_pids_controller() { lab sh n2 grep -qw pids /sys/fs/cgroup/cgroup.controllers; }

# Without the pids controller, this checks only the user's cgroup, and it/machines checks the limit.
limited() {
	local id group
	needs_fail_points
	on_exit "lab sh n2 rm -rf /run/mosix-fail"
	has_pids_controller || test_number daemon/skip-user-limits 1 n2
	limit_processes 30
	lab sh n2 systemctl reload mosixd
	job_dir saved
	id=$(as_alice mosix-run -d -n n2 sleep 1000)
	group=$(user_cgroup)
	lab sh n2 sh -c "ls -d $group/$id.*"
	limit_processes 40
	lab sh n2 systemctl restart mosixd
	wait_for 20 lab sh n1 mosixctl explain "$id"
	if has_pids_controller; then
		assert_eq "$(lab sh n2 cat "$group/pids.max")" 40 "limit after a restart"
		# shellcheck disable=SC2016
		fails in_job alice n2 'for i in $(seq 80); do sleep 1000 & done'
		lab sh n2 grep -q '^max [1-9]' "$group/pids.events"
	fi
	# The user's last job ends while the next one starts.
	test_number guest/cgroup pause n2
	as_alice mosix-run -n n2 true &
	wait_for 10 lab sh n2 test -e /run/mosix-fail/guest.cgroup.reached
	kill_saved "$id"
	wait_for 10 fails lab sh n2 sh -c "ls /run/mosix/guests/$id.*"
	lab sh n2 rm -r /run/mosix-fail
	wait $!
	wait_for 10 fails user_cgroup
}

cannot_limit() {
	local id why="cannot be limited as .users. says: pids.max"
	needs_fail_points
	on_exit "lab sh n2 rm -rf /run/mosix-fail"
	! has_pids_controller || test_number daemon/user-limit error n2
	limit_processes 40
	lab sh n2 systemctl reload mosixd
	job_dir saved
	save_job -n n1 sleep 1000
	says_no "$why" as_alice mosix-run -n n2 true
	says_no "$why" as_alice mosix-run -d -n n2 --restore saved
	id=$(as_alice mosix-run -d -n n1 sleep 1000)
	says_no "$why" as_alice mosixctl migrate "$id" n2
	kill_saved "$id"
	fails user_cgroup
	in_job root n2 true
	# This cgroup stands for a user's running jobs.
	# shellcheck disable=SC2016
	lab sh n2 sh -c 'mkdir "/sys/fs/cgroup$(systemctl show -P ControlGroup mosix-jobs)/jobs/user-1001"'
	says_no "Running jobs keep a former limit.*$why" lab sh n2 mosixd --reload
	says_no "$why" as_alice mosix-run -n n2 true
	lab sh n2 rm -rf /run/mosix-fail
	unlimited
	as_alice mosix-run -n n2 true
}
unlimited() { lab sh n2 sh -c 'rm -f /etc/mosix/mosixd.conf; systemctl reload mosixd'; }
on_exit "unlimited >/dev/null 2>&1"
try "an administrator can limit the resources of a user's jobs on a node" limited
unlimited
try "a node that cannot set a limit takes no job of a user: no start, restore or move" cannot_limit
unlimited

ends() {
	unharmed
	lab sh -u alice n3 mosixctl kill -KILL "$victim"
	wait_for 10 job_ended victim
}
try "alice's job is unharmed, and she can kill it from any node" ends
try "nothing is left" wait_for 10 no_leftovers
