#!/bin/bash
# Checks mosix-rsh inside a job with --nodes; resident.t checks it outside.
# wide: mosix-rsh in a job with --nodes: streams, status, signals, names, strangers on its port
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
lab_need 4
. "$test_dir/queue.sh"

step() { try "$1" afresh_and "$2"; }

# in_job [OPTION...]: runs standard input as a script in a job on the nodes $own, $part and $other
in_job() {
	{
		cat <<-'SH'
			read -r own part other < <(uniq "$MOSIX_NODE_FILE" | xargs)
			same() { [ "$1" = "$2" ] || { echo "got '$1' instead of '$2'"; exit 1; }; }
			status() { "$@" >&2 && echo 0 || echo $?; }
			await() { until "$@"; do sleep 0.05; done; }
			set -ex
		SH
		cat
	} | here tee job.sh >/dev/null
	here mosix-run -q --nodes 3 --on n1,n2,n3 --time-limit 200s "$@" bash job.sh
}

context() {
	in_job --scratch <<-'SH'
		mkdir 'a b'; cd 'a b'; umask 027; export WORD=$'two\nlines'
		same "$(mosix-rsh $part hostname ';' pwd ';' umask ';' 'echo "$WORD" $MOSIX_JOB')" \
			"$(printf '%s\n' $part "$PWD" 0027 "$WORD $MOSIX_JOB")"
		touch $TMPDIR/mine
		same "$(TMPDIR=$TMPDIR/sub mosix-rsh $part 'touch $TMPDIR/yours; ls $TMPDIR')" yours
		same "$(mosix-rsh $own 'ls $TMPDIR')" mine
		same "$(mosix-rsh $part pgrep -c -x -P 1 mosix-rshd)" 1
		mkdir $TMPDIR/sub; cd $TMPDIR/sub
		mosix-rsh $part true 2>&1 | grep "$part: cannot enter /run/scratch/sub"
	SH
}
step "a command has the caller's environment, directory and umask, and the part's scratch folder" context

streams() {
	in_job <<-'SH'
		same "$(seq 1000000 | mosix-rsh $part cat | cksum)" "$(seq 1000000 | cksum)"
		same "$(mosix-rsh $part 'echo out; echo error >&2' 2>&1 >/dev/null)" error
		same "$(echo kept | { mosix-rsh -n $part cat; cat; })" kept
		same "$(mosix-rsh $part 'cat; echo closed' <&-)" closed
		same "$(yes | mosix-rsh $part head -n 1)" y
		mosix-rsh $part exec yes | head -n 1; same "${PIPESTATUS[0]}" 141
		same "$(mosix-rsh $part '(sleep 0.2; echo late) &')" late
		same "$(status mosix-rsh $part exit 7)" 7
		same "$(status mosix-rsh $part 'kill -SEGV $$')" 139
		same "$(status sh -c "mosix-rsh $part echo lost >/dev/full")" 125
		same "$(for i in {1..40}; do mosix-rsh $part echo $i & done | sort -n)" "$(seq 40)"
	SH
}
step "streams and status pass, also for many calls at once" streams

signals() {
	in_job <<-'SH'
		set -m
		mkfifo $MOSIX_JOB.pipe; exec 3<>$MOSIX_JOB.pipe
		for signal in HUP INT TERM USR1 USR2; do
			mosix-rsh $part "trap 'touch got.$signal; exit 9' $signal; touch ready.$signal; yes" </dev/zero >&3 &
			await test -e ready.$signal
			kill -$signal $!
			await test -e got.$signal
			kill -KILL $! || true # it may have ended with the command
		done
		mosix-rsh $part 'touch ready; sleep 1000; true' &
		await test -e ready
		kill $!; wait $! || same $? 143
	SH
}
step "signals pass, although nobody reads the input or the output" signals

deaths() {
	in_job <<-'SH'
		sleepers() { [ "$(mosix-rsh $part pgrep -c -x sleep)" = $1 ]; }
		mosix-rsh $part 'setsid sleep 1000 >/dev/null 2>&1 &'
		mosix-rsh $part '(setsid sleep 1000 &); sleep 1000' </dev/zero &
		await sleepers 3
		kill -KILL $!
		await sleepers 1
	SH
}
step "the command's processes end with its mosix-rsh; the daemon of an earlier command stays" deaths

hosts=$(lab sh n1 cat /etc/hosts)
set_hosts() { lab sh n1 sh -c 'rm -f /etc/hosts /srv/hosts /run/hosts; cat >"$0"; [ -e /etc/hosts ] || ln -s "$0" /etc/hosts' "$1"; }
on_exit 'set_hosts /etc/hosts <<<"$hosts"'

names() {
	printf '127.0.0.1 localhost\n127.0.1.1 n1 n2\n10.77.0.4 n3\n' | set_hosts /etc/hosts
	in_job <<-'SH'
		for node in n1 n2 n3; do
			same "$(mosix-rsh $node getent hosts n1 n2 n3 | xargs)" "10.77.0.1 n1 10.77.0.2 n2 10.77.0.3 n3"
			same "$(mosix-rsh -x -o BatchMode=yes -q 10.77.0.${node#n} hostname)" $node
		done
		same "$(mosix-rsh localhost hostname)" $own
		same "$(mosix-rsh $part mosix-rsh $other hostname)" $other
		same "$(mosix-rsh $part mosix-rsh $part hostname)" $part
		mosix-rsh $part mosix-rsh $own true 2>&1 | grep "$own is the job's first node"
		mosix-rsh n4 true 2>&1 | grep 'n4 is not a node of this job'
		same "$(status mosix-rsh n4 true)" 125
		same "$(MOSIX_RSH_KEY_FILE=/etc/hostname status mosix-rsh $part true)" 125
	SH
	set_hosts /etc/hosts <<<"$hosts"
}
step "names and addresses lead to the job's nodes, whatever /etc/hosts says, and to no others" names

secret() {
	in_job <<-'SH'
		key=$(cat "$MOSIX_RSH_KEY_FILE")
		same ${#key} 64
		for node in $own $part; do
			same "$(mosix-rsh $node stat -c %U:%a "$MOSIX_RSH_KEY_FILE")" alice:400
			same "$(mosix-rsh $node 'env; cat /proc/[0-9]*/environ' | grep -a -c "$key")" 0
		done
	SH
}
step "a script that prints its variables does not reveal the job's key" secret

own_names() {
	lab sh n3 hostname third.example.org
	on_exit "lab sh n3 hostname n3; crash n3"
	crash n3
	wait_for 20 no_link_down
	in_job <<<'same "$(mosix-rsh third.example.org hostname)" third.example.org'
	lab sh n3 hostname n3
	crash n3
}
step "so does a host name that differs from the node's name" own_names

odd_hosts() {
	local path
	for path in /srv/hosts /run/hosts; do
		printf '127.0.1.1 n1\n10.1.1.1 far\n' | set_hosts $path
		assert_eq "$(here mosix-rsh n2 getent hosts n1 far | xargs)" "10.77.0.1 n1 10.1.1.1 far"
	done
	{ seq -f '0.0.0.0 banner%g.example.org' 20000 && echo '127.0.1.1 n1'; } | set_hosts /etc/hosts
	assert_match "$(here mosix-rsh n2 getent hosts n1 2>&1)" 'only the first 256 KiB.*10\.77\.0\.1 +n1'
	set_hosts /etc/hosts <<<"$hosts"
}
step "a resident job finds its home if /etc/hosts is a link, or very large" odd_hosts

# The test starts the server itself, to come before it.
strangers() {
	lab sh -u alice n2 python3 - <<-'PY'
		import os, re, socket, subprocess, time
		key = os.urandom(32).hex()
		with open("rsh-key", "w") as f:
		    f.write(key)
		env = dict(os.environ, MOSIX_RSH_KEY_FILE="rsh-key", MOSIX_RSH_ADDRESS="10.77.0.2")
		def serve(**changes):
		    server = subprocess.Popen(["/usr/libexec/mosix/mosix-rshd"], env=dict(env, **changes))
		    while server.poll() is None:
		        lines = subprocess.check_output(["ss", "-Hltnp"], text=True)
		        if found := re.search(rf":(\d+) .*pid={server.pid},", lines):
		            return server, int(found[1])
		        time.sleep(0.02)
		def call():
		    variables = "MOSIX_RSH_KEY_FILE=rsh-key MOSIX_RSH_NODES=n1=10.77.0.1,n2=10.77.0.2"
		    words = ["sh", "-c", f"printf {key} >rsh-key; {variables} mosix-rsh -n n2 hostname"]
		    return subprocess.Popen(["mosix-run", "--resident", "-n", "n1", *words], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE)
		first, port = serve()
		first.kill()
		first.wait()
		silent = socket.create_server(("", port))
		caller = call()
		held = silent.accept()
		misled, _ = serve(MOSIX_RSH_ADDRESS="10.77.0.3")
		server, port = serve()
		try:
		    assert 21000 <= port <= 21999
		    assert caller.communicate(timeout=100)[0] == b"n2\n"
		    idle = [socket.create_connection(("10.77.0.2", port)) for _ in range(300)]
		    idle[-1].send(b"GET / HTTP/1.0\r\n\r\n")
		    assert call().communicate(timeout=100)[0] == b"n2\n"
		    assert misled.poll() is None
		finally:
		    server.kill()
		    misled.kill()
	PY
}
step "a late server, strangers on its ports and idle connections break no call" strangers

# A silent stranger holds the server in its handshake, and then a stopped server holds the client.
roots_job() {
	user=root in_job <<-'SH'
		reads_without_rights() {
			local status
			status=$(cat "/proc/$(pgrep -n -x mosix-handshake)/status") &&
				grep -q '^Uid:\s*[1-9]' <<<"$status" && grep -q '^CapPrm:\s*0*$' <<<"$status" &&
				{ grep -q '^Seccomp:\s*2' <<<"$status" || ldd /usr/bin/mosix-rsh | grep -q 'lib.san'; }
		}
		soon() { for _ in {1..400}; do "$@" && return; sleep 0.05; done; false; }
		same "$(mosix-rsh $part id -u)" 0
		unshare -r mosix-rsh $part true
		setpriv --bounding-set=-all mosix-rsh $part true
		port=$(mosix-rsh $part ss -Hltnp | sed -n 's/.*:\(21[0-9]*\) .*mosix-rshd.*/\1/p')
		exec 3<>"/dev/tcp/$part/$port"
		CHECK="$(declare -f soon reads_without_rights); soon reads_without_rights" mosix-rsh $part 'bash -c "$CHECK"'
		mosix-rsh $part pkill -STOP -x -P 1 mosix-rshd
		mosix-rsh $part true &
		soon reads_without_rights
		kill $!
	SH
}
step "in a job of root, a process without rights makes the handshakes at both ends" roots_job

# MPICH sends with sendmsg(), and a call that the guest holds puts the sender to sleep.
sends_freely() {
	assert_between "$(here mosix-run --resident -n n2 python3 -c 'import resource, socket
ours, theirs = socket.socketpair()
before = resource.getrusage(resource.RUSAGE_SELF).ru_nvcsw
for _ in range(2000):
    ours.sendmsg([b"x"])
    theirs.recv(1)
print(resource.getrusage(resource.RUSAGE_SELF).ru_nvcsw - before)')" 0 200 "sleeps"
}
step "the guest holds no sendmsg() of a resident job" sends_freely
