#!/bin/bash
# Compares the rights of MOSIX's processes, as /proc shows them, with the table in SECURITY.md, and checks that root
# reads nothing of a stranger.
# everyday: each process has the user, capabilities and filter of SECURITY.md; root leaves handshakes to a helper
# shellcheck disable=SC2016
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
lab_need 2
needs_fail_points
unbalanced

alice() { lab sh -u alice n1 bash -eo pipefail -c "mkdir -p rights; cd rights; $1"; }
pause_at() { lab sh "$1" sh -c "mkdir -p -m 777 /run/mosix-fail; rm -f /run/mosix-fail/$2.reached; echo pause >/run/mosix-fail/$2"; } # NODE POINT
reached() { lab sh "$1" test -e "/run/mosix-fail/$2.reached"; }
go_on() { lab sh "$1" rm -f "/run/mosix-fail/$2"; }
clean() {
	each_node_up bash -c 'rm -f /run/mosix-fail/{store,verify,inspect}.*; systemctl start mosixd'
	end_jobs_of alice
	lab sh n1 sh -c 'rm -rf ~alice/rights; sed -i "/^# privileges.t/,\$d" /etc/mosix/mosixd.conf; systemctl reload mosixd'
}
on_exit 'clean >/dev/null 2>&1'

# has_table NODE NAME...: all its processes are as the table says, and these are among them
has_table() {
	local node=$1 seen name
	shift
	seen=$(lab sh "$node" python3 /tmp/privileges.py /tmp/SECURITY.md 1001 ${sanitizers:+--no-filters}) || return
	for name; do
		[[ " $seen " == *" $name "* ]] || { echo "no $name among $seen" && return 1; }
	done
}

long_lived() {
	for node in n1 n2; do
		lab push $node "$test_dir/../payload/privileges.py" /tmp/privileges.py
		lab push $node "$test_dir/../../SECURITY.md" /tmp/SECURITY.md
	done
	lab sh n1 sh -c 'printf "# privileges.t\n[metrics]\nlisten = 127.0.0.1:9251\n" >>/etc/mosix/mosixd.conf; systemctl reload mosixd'
	alice 'mosix-run -d -n n2 --net sleep 1000; mosix-run -d --spread sleep 1000'
	alice 'mosix-run -d -n n2 --checkpoint-every 1h --checkpoint-file series --recover sleep 1000'
	wait_for 10 has_table n1 mosixd mosix-{mfsd,mfs,closer,handshake,metrics,anchor,relay,relay-aux,guest,init,watcher,usage}
	wait_for 10 has_table n2 mosix-{guest,standby,keeper,usage}
}
try_or_end "the processes of nodes and of running jobs" long_lived

short_lived() {
	local job
	job=$(alice 'mosix-run -d -n n1 sleep 1000')
	pause_at n1 inspect.running
	pause_at n1 store.received
	alice "mosixctl checkpoint $job saved" &
	wait_for 10 reached n1 inspect.running
	wait_for 5 has_table n1 mosix-inspect
	go_on n1 inspect.running
	wait_for 10 reached n1 store.received
	wait_for 5 has_table n1 mosix-store
	go_on n1 store.received
	wait $!
	alice "mosixctl kill -KILL $job; mosixctl wait $job || true"
	pause_at n1 verify.confined
	alice 'mosixctl checkpoint --verify saved' &
	wait_for 10 reached n1 verify.confined
	wait_for 5 has_table n1 mosix-verify mosix-preview
	go_on n1 verify.confined
	wait $!
}
try "those that inspect, save and verify a job" short_lived

open_pipe() {
	local job
	job=$(alice 'mkfifo pipe; mosix-run -d -n n1 sh -c "exec 3<>pipe; : >first; exec sleep 1000"')
	wait_for 10 alice 'test -e first'
	alice "mosixctl checkpoint $job piped; mosixctl kill -KILL $job; mosixctl wait $job || true; mosixctl checkpoint --verify piped"
	alice 'mosix-run -d -n n1 sh -c "exec 3<>pipe; : >second; exec sleep 1000"'
	wait_for 10 alice 'test -e second'
	assert_match "$(fails alice 'mosixctl checkpoint --verify piped' 2>&1)" 'named pipe .* is in use'
}
try "--verify sees that another job has the saved job's named pipe open" open_pipe

owner_is_taken() {
	on_exit "lab sh n2 sed -i '/:4026531840:/d' /etc/subuid"
	lab sh n2 sh -c 'echo containers:4026531840:65536 >>/etc/subuid; systemctl reload mosixd'
	alice 'mosix-run -n n2 true'
	lab sh n2 sh -c 'echo bob:4026531840:65536 >>/etc/subuid; systemctl reload mosixd'
	assert_match "$(fails alice 'mosix-run -n n2 true' 2>&1)" 'user ID that MOSIX reserves'
	lab sh n2 sh -c 'sed -i /:4026531840:/d /etc/subuid; systemctl reload mosixd'
}
try "a node takes no job whose namespace another user would own" owner_is_taken

# readers PORT: prints the users and names of the processes on n1 that hold a connection from that port
readers() {
	lab sh n1 sh -c 'for pid in $(ss -Htnp "dport = :$0" | grep -o "pid=[0-9]*" | cut -d= -f2); do
		ps -o user:20=,comm= -p $pid; done | sort -u | xargs' "$1"
}
has_reader() { [[ $(readers "$1") == *"$2"* ]]; }

strangers() {
	local kind
	on_exit "lab sh n2 pkill -f '^python3 -c import socket'"
	for kind in 1 3; do # a daemon's link, and the file service
		lab sh n2 python3 -c "import socket, time
s = socket.create_connection(('10.77.0.1', 7250), source_address=('', 2000$kind))
s.send(b'MOSIX' + bytes([1, $kind, 0]) + bytes(16) + bytes([22, 3, 1, 1, 0]))
time.sleep(100)" >/dev/null 2>&1 &
		wait_for 3 has_reader 2000$kind "_mosix mosix-handshake"
	done
	lab sh n1 python3 -c "import socket, subprocess
s = socket.create_connection(('127.0.0.1', 9251))
s.send(b'GET /metrics HTTP/1.1\r\n\r\n')
assert s.recv(100).startswith(b'HTTP/1.1 200')
print(subprocess.getoutput('ss -Htanp dport = :%d' % s.getsockname()[1]))" | grep -v '"mosixd"' | grep '"mosix-metrics"'
}
try "helpers read what strangers send" strangers

one_helper() { [ "$(lab sh "$1" pgrep -cx mosix-handshake)" = 1 ]; }
reads_home() { lab sh n2 sh -c 'ss -Kt dst 10.77.0.1 dport = :7250 >/dev/null; echo $0 >/run/mosix/mfs/n1/tmp/rights; rm /run/mosix/mfs/n1/tmp/rights' "$1"; }

helpers_return() {
	end_jobs_of alice
	kill_listed n1 pgrep -x 'mosix-(handshake|metrics)'
	reads_home "after a kill"
	wait_for 10 lab sh n1 python3 -c 'import urllib.request as u; u.build_opener(u.ProxyHandler({})).open("http://127.0.0.1:9251/metrics")'
	lab sh n2 systemctl stop mosixd
	reads_home "without mosixd"
	lab sh n2 systemctl start mosixd
	wait_for 10 one_helper n2
	wait_for 20 no_link_down
}
try "mosixd replaces a killed helper, and files reconnect while mosixd is stopped" helpers_return
