#!/bin/bash
# Checks that unconfigured machines form a cluster with mosixctl init and join, and leave it with mosixctl leave.
# everyday: init, join over ssh and by a token, /mfs after a reboot, leave; each command a second time
# campaign: join waits for a late link; a dead node is removed from the cluster
# shellcheck source=test/it/lib.sh
. "$(dirname "$(realpath "$0")")/lib.sh"
lab_need 4

# ---------------------------------------------------------------- machines on which MOSIX was never set up

at_once() { # FUNCTION NODE...
	local function=$1 node pids=() p
	shift
	for node; do
		"$function" "$node" &
		pids+=($!)
	done
	for p in "${pids[@]}"; do wait "$p" || return; done
}

# Script for a node: stops everything that belongs to MOSIX.
stop_all='systemctl -q disable --now mosixd; systemctl kill -s KILL mosixd mosix-jobs 2>/dev/null
	systemctl stop mosix-jobs
	umount -q -l /mfs /run/mosix/mfs; rm -rf --one-file-system /run/mosix;'

fresh() {
	lab sh "$1" sh -c "$stop_all"'
		mkdir -p /root/before/lib && cp -a /etc/mosix /etc/fstab /root/before && cp -a /var/lib/mosix /root/before/lib
		rm -rf --one-file-system /etc/mosix/mosix.map /etc/mosix/cluster.key /mfs
		find /var/lib/mosix -type f ! -name speed -delete
		: >/etc/fstab'
}

# Lets all nodes log in to n1 as root by ssh.
with_ssh() {
	# shellcheck disable=SC2016
	lab sh n1 sh -c 'install -d -m 700 /root/.ssh && cd /root/.ssh && ssh-keygen -q -t ed25519 -N "" -f id_ed25519 &&
		cp id_ed25519.pub authorized_keys && echo "n1,10.77.0.1 $(cat /etc/ssh/ssh_host_ed25519_key.pub)" >known_hosts
		systemctl start ssh'
	lab pull n1 /root/.ssh "$test_tmp/ssh"
	for n in n2 n3 n4; do lab push $n "$test_tmp/ssh" /root/.ssh; done
}

restore() {
	lab sh "$1" sh -c "$stop_all"'
		systemctl -q disable --now ssh; rm -rf /etc/mosix /var/lib/mosix /root/.ssh; rmdir /mfs
		cd /root/before && mv mosix fstab /etc && mv lib/mosix /var/lib/ && rm -r /root/before
		systemctl daemon-reload; systemctl -q enable mosixd; systemctl start mosixd'
}

forget_keys() { lab sh "$1" rm -rf /root/.ssh; }

# ---------------------------------------------------------------- checks

states_of() { # NODE: "n1 alive, n2 dead, "
	lab sh -x "$1" mosixctl nodes --json | python3 -c '
import json, sys
print(*sorted("%s %s" % (n["name"], n["state"]) for n in json.load(sys.stdin)["nodes"]), sep=", ")'
}
see_each_other() { # NODE...: checks that they see each other as alive, and no other node
	local n want
	want=$(printf ', %s alive' "$@")
	for n; do assert_eq "$(states_of "$n")" "${want#, }" "what $n sees"; done
}

# traces NODE: prints everything that the commands change on NODE
traces() { lab sh "$1" sh -c 'sha256sum /etc/mosix/* /etc/fstab; cat /var/lib/mosix/node; systemctl is-enabled mosixd'; }

# unchanged NODE COMMAND...: checks that COMMAND reports no change and makes none
unchanged() {
	local node=$1 before
	shift
	before=$(traces "$node")
	assert_eq "$(lab sh "$node" "$@" --json | python3 -c 'import json, sys; print(json.load(sys.stdin)["changed"])')" False
	assert_eq "$(traces "$node")" "$before" "files"
}

# ---------------------------------------------------------------- the usual setup

begin() {
	lab sh n1 mosix-run -n n1 --net true # leaves the gateway's device, whose address init must ignore
	at_once fresh n1 n2 n3 n4
	lab sh n1 ip -4 address show mosix0 | grep inet >/dev/null
	with_ssh
}
undo() {
	lab sh n4 ip address del 10.78.0.4/24 dev eth0
	lab start n2
	at_once restore n1 n2 n3 n4
}
on_exit "undo >/dev/null 2>&1"
try_or_end "four machines on which MOSIX was never set up" begin

# slow_mount NODE: makes mount(8) on NODE so slow that mosixd closes the idle connection of mosixctl
slow_mount() {
	shorten control/idle-seconds 3 "$1"
	lab sh "$1" install -D /dev/stdin /run/slow/mount <<-'SH'
		#!/bin/sh
		while ss -xH | grep -q /run/mosix/control.sock; do sleep 0.1; done
		exec /usr/bin/mount "$@"
	SH
}

three_commands() {
	slow_mount n3
	lab sh n1 mosixctl init
	join() { lab sh "$1" sh -c 'PATH=/run/slow:$PATH mosixctl join n1'; }
	at_once join n2 n3
	lab sh n3 rm -rf /run/slow /run/mosix-fail
	wait_for 10 see_each_other n1 n2 n3
	assert_eq "$(lab sh n1 mosixctl nodes --json | python3 -c 'import json, sys
print(sorted(n["node"] for n in json.load(sys.stdin)["nodes"]))')" "[1, 2, 3]"
	# n1 also gets a seed to contact after a long absence.
	assert_match "$(lab sh n1 grep ^seeds /etc/mosix/mosixd.conf)" "10.77.0.1, 10.77.0.[23]  # set by mosixctl$"
}
try_or_end "mosixctl init on the first, mosixctl join on two others at once, one of them slow" three_commands

cluster_works() {
	# shellcheck disable=SC2016
	lab sh -u alice n2 sh -c 'cd && rm -f fifo && mkfifo fifo
		mosix-run sh -c "read -r line; cat /etc/hostname" <>fifo >out & job=$!
		until mosixctl ps | grep -w "$job.*running"; do sleep 0.1; done
		mosixctl migrate "$job" n3 && echo go >fifo && wait "$job"'
	assert_eq "$(lab sh n2 cat /home/alice/out)" n2
	assert_eq "$(lab sh n1 cat /mfs/n3/etc/hostname)" n3
}
try "a job moves, and nodes see each other's files" cluster_works

late_link() {
	lab sh n2 nft 'table ip late { chain in { type filter hook input priority 0; ip saddr 10.77.0.3 ip protocol tcp drop; }; }'
	wait_for 20 lab sh n3 sh -c 'mosixctl nodes | grep "n2.*unlinked"'
	lab sh n3 mosixctl join -q n1 >"$test_tmp/join" 2>&1 &
	# shellcheck disable=SC2016
	is_true wait_for 3 lab sh n3 sh -c 'grep "^230 " "/proc/$(pgrep -x mosixctl)/syscall"' || true # clock_nanosleep
	lab sh n2 nft delete table ip late
	wait $!
	assert_eq "$(<"$test_tmp/join")" "" "problems"
}
! campaign || try "join does not blame a node whose link comes late" late_link

repeated_commands() {
	unchanged n1 mosixctl init
	unchanged n2 mosixctl join n1
}
try "repeating init and join changes nothing" repeated_commands

# orphan_is_listed JOB: checks that n1 lists a job that runs there, and reports that its home n2 did not answer
orphan_is_listed() {
	lab sh -x n1 mosixctl ps -acj >"$test_tmp/jobs" && return 1
	python3 - "$1" "$test_tmp/jobs" <<-'END'
		import json, sys
		m = json.load(open(sys.argv[2]))
		assert [n["name"] for n in m["missing"]] == ["n2"], m["missing"]
		assert [j["node"] for j in m["jobs"] if j["job"] == sys.argv[1]] == [1], m["jobs"]
	END
}

reboot() {
	local job
	job=$(lab sh -u alice n2 mosix-run -d -n n1 sleep 1000)
	lab kill n2
	orphan_is_listed "$job"
	lab start n2
	wait_for 10 see_each_other n1 n2 n3
	wait_for 10 lab sh n2 test -e /mfs/n1/etc/hostname
}
try "after a reboot the node is back, and so is /mfs" reboot

in_a_map() {
	local failed=0
	lab sh n1 sh -c 'echo "4 10.77.0.4 1 n4" >/etc/mosix/mosix.map; systemctl reload mosixd'
	lab sh n1 mosixctl leave n4 >"$test_tmp/said" 2>&1 || failed=$?
	lab sh n1 sh -c 'rm /etc/mosix/mosix.map; systemctl reload mosixd'
	assert_eq "$failed" 1
	assert_match "$(cat "$test_tmp/said")" "1 node still lists n4: The map names it"
}
try "mosixctl leave fails for a node that a map still lists, and says why" in_a_map

two_addresses() {
	lab sh n4 sh -c 'rm -r /etc/mosix; ip address add 10.78.0.4/24 dev eth0'
	assert_match "$(fails lab sh n4 mosixctl init 2>&1)" "--address .*10.77.0.4 .*10.78.0.4"
	lab sh n4 test ! -e /etc/mosix/cluster.key
	# Simulate a disk that becomes full in the middle of a line.
	lab sh n4 bash -c 'printf "# %4060s\n" "" >/etc/fstab'
	assert_match "$(fails lab sh n4 bash -c 'trap "" XFSZ; ulimit -f 4; mosixctl init --address 10.78.0.4' 2>&1)" "cannot write /etc/fstab"
	assert_eq "$(lab sh n4 sh -c 'wc -l </etc/fstab; : >/etc/fstab')" 1 "lines in /etc/fstab"
	lab sh n4 mosixctl init --address 10.78.0.4
	assert_eq "$(lab sh n4 cut -d " " -f 1 /var/lib/mosix/node)" 1 "the first node's number"
	assert_eq "$(lab sh n4 mosixctl init --json --address 10.77.0.4 |
		python3 -c 'import json, sys; print(json.load(sys.stdin)["address"])')" 10.77.0.4
}
try "on a machine with several addresses, init needs --address" two_addresses

refused() {
	local before
	before=$(traces n3)
	assert_match "$(fails lab sh n4 mosixctl join n1 2>&1)" "in another cluster.*mosixctl leave"
	at_once forget_keys n3
	assert_match "$(fails lab sh n3 mosixctl join n1 2>&1)" "mosixctl invite.*--token"
	assert_match "$(fails lab sh -u alice n3 mosixctl join n1 2>&1)" "only root"
	assert_match "$(fails lab sh n3 sh -c 'cd /mfs && mosixctl leave' 2>&1)" "cannot unmount /mfs"
	assert_eq "$(lab sh n3 mosixctl status --json | python3 -c 'import json, sys; print(json.load(sys.stdin)["self"]["flags"])')" "[]"
	assert_eq "$(traces n3)" "$before" "files"
}
try "join is refused with advice for a machine of another cluster, without ssh, and for a user" refused

by_token() {
	local token
	# n4 has settings of the old cluster, some of them made by the administrator.
	lab sh n4 sh -c 'cd /etc/mosix && echo older >mosix.map.old && echo "1 10.77.0.4 1" | tee mosix.map >nodes
		printf "[node]\nport = 7251  # set by mosixctl\nmap = /etc/mosix/nodes # ours\n" >>mosixd.conf
		mosixctl leave -q; cat mosix.map.old; ls nodes.old; grep "#" mosixd.conf; rm mosix.map*' >"$test_tmp/left"
	assert_eq "$(cat "$test_tmp/left")" "$(printf '%s\n' older nodes.old "#seeds =" "#port = 7250" "#map = /etc/mosix/nodes # ours")"
	token=$(lab sh n1 mosixctl invite -q)
	assert_match "$token" '^([0-9a-z]{4}-){5}[0-9a-z]{4}$'
	assert_match "$(fails lab sh n4 mosixctl join n1 --token <<<frob 2>&1)" "invalid token"
	assert_match "$(fails lab sh n4 mosixctl join n1 --token <<<"${token%?????}-0000" 2>&1)" "not valid"
	lab sh n4 mosixctl join n1 --token <<<"$token"
	wait_for 10 see_each_other n1 n2 n3 n4
	assert_match "$(fails lab sh n3 mosixctl join n1 --token <<<"$token" 2>&1)" "not valid"
	lab sh n4 mosixctl leave -q
}
try "a machine joins with a token instead of ssh, and the token works only once" by_token

leave() {
	local guest
	guest=$(lab sh -u alice n2 mosix-run -d -n n3 sleep 1001)
	lab sh -u alice n3 sh -c 'mosix-run -d -n n1 sleep 1002; nohup mosix-run sleep 1003 >/dev/null 2>&1 &'
	wait_for 10 lab sh n3 sh -c 'mosixctl ps -a | grep "running.*sleep 1003"'
	assert_match "$(fails lab sh n3 mosixctl leave 2>&1)" "started on this machine .*--force"
	lab sh n3 systemctl stop mosixd
	assert_match "$(fails lab sh n3 mosixctl leave 2>&1)" "start mosixd first"
	lab sh n3 sh -c 'systemctl start mosixd; cd /root/before && chmod 640 /etc/fstab && mv /etc/fstab linked && ln -s "$PWD/linked" /etc/fstab'
	lab sh n3 mosixctl leave --force
	assert_match "$(lab sh n2 mosixctl ps -a)" "$guest .*running"
	lab sh n2 mosixctl kill -KILL "$guest"
	lab sh n1 sh -c '! pgrep -fx "sleep 1002"'
	assert_eq "$(lab sh n3 sh -c 'readlink /etc/fstab; stat -L -c %a /etc/fstab')" "$(printf '/root/before/linked\n640')"
	wait_for 10 see_each_other n1 n2
	assert_match "$(lab sh n1 ls /mfs | tr "\n" " ")" "^1 [23] n1 n2 $" # n2 and n3 joined at once
	lab sh n3 sh -c 'cmp /etc/mosix/mosixd.conf /root/before/mosix/mosixd.conf && ! test -e /etc/mosix/cluster.key &&
		! grep mfs /proc/self/mounts /etc/fstab && ! pgrep mosix && ! systemctl is-enabled mosixd'
	lab sh n3 mosixctl leave
}
try "mosixctl leave --force: own jobs end, guests move away, and nothing of MOSIX is left" leave

# A machine that will never come back cannot announce that it leaves.
dead() {
	lab kill n2
	wait_for 20 dead_is n1 n2
	assert_match "$(fails lab sh n1 mosixctl check)" "n2 is dead.*mosixctl leave n2"
	lab sh n1 mosixctl leave n2
	wait_for 10 see_each_other n1
}
dead_is() { assert_match "$(states_of "$1")" "$2 dead"; }
! campaign || try "mosixctl leave NODE: the others forget a dead one" dead
