# shellcheck shell=bash disable=SC2154
# machines.sh - boots two virtual machines, vm1 and vm2, and makes a cluster of them. Needs lib.sh.

# ---------------------------------------------------------------- the machines

start_machine() { # NUMBER CPU-MODEL
	# An emulated CPU needs no defence against speculation, which would make it several times slower.
	local fast='mitigations=off no_timer_check systemd.ssh_auto=no'
	# On a busy host, systemd would give up on devices and on the network.
	fast+=' systemd.default_timeout_start_sec=900 systemd.default_device_timeout_sec=900'
	# This is the default from Linux 7.1 on: only a tracer may ignore a page's protection through /proc/PID/mem.
	local rule=proc_mem.force_override=${mem_rules[$1]:-ptrace}
	qemu-system-x86_64 -machine q35,accel=tcg -cpu "$2" -m "${machine_mib:-1024}" -nodefaults -display none \
		-kernel /machine/vmlinuz -initrd /machine/initrd.img \
		-append "root=/dev/vda rw console=ttyS0 quiet $fast $rule net.ifnames=0 systemd.hostname=vm$1 systemd.machine_id=$(printf %032x "$1")" \
		-drive file=/machine/disk,if=virtio,format=raw,snapshot=on -serial "file:$test_tmp/console$1" \
		-netdev "user,id=ssh,restrict=on,hostfwd=tcp:127.0.0.1:220$1-:22" -device virtio-net-pci,netdev=ssh,romfile= \
		-netdev "stream,id=cable,addr.type=unix,addr.path=$test_tmp/cable,server=$([ "$1" = 1 ] && echo on || echo off)" \
		-device "virtio-net-pci,netdev=cable,mac=02:00:00:00:00:0$1,romfile=" &
}

# on N COMMAND...: runs COMMAND as root on vmN
on() {
	timeout 600 ssh -q -i /machine/key -p "220$1" -o BatchMode=yes -o ConnectTimeout=20 -o ServerAliveInterval=20 \
		-o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null root@127.0.0.1 "$(printf '%q ' "${@:2}")"
}
as_alice() { on "$1" runuser -l alice -c "$2"; } # N SHELL-COMMAND

# Prints what explains a machine that has stopped answering, and fails.
show_machines() {
	local n
	for n in 1 2; do
		echo "vm$n:"
		tail -n 40 "$test_tmp/console$n"
		on $n sh -c 'ip -brief address; ps -eo stat,wchan:30,args | grep mosix; journalctl -b -n 40' || true
	done
	return 1
}

booted() { # CPU-MODEL CPU-MODEL
	local n
	start_machine 1 "$1"
	wait_for 10 test -S "$test_tmp/cable"
	start_machine 2 "$2"
	for n in 1 2; do
		wait_for 240 on $n systemctl is-active -q multi-user.target || {
			tail -n 30 "$test_tmp/console$n"
			return 1
		}
		on $n sh -c 'useradd -m -s /bin/bash alice; hostname >/etc/hostname'
	done
	echo "# Linux $(on 1 uname -r), criu $(on 1 dpkg-query -W -f '${Version}' criu)"
}

# ---------------------------------------------------------------- MOSIX

installed() {
	local n
	for n in 1 2; do
		on $n sh -c 'cat >/root/mosix.deb' </build/mosix_*.deb
		assert_match "$(on $n env DEBIAN_FRONTEND=noninteractive apt-get -qy install /root/mosix.deb 2>&1)" \
			'Next, .*mosixctl init'
	done
}

alive() { [ "$(on "$1" mosixctl nodes --json | grep -c '"state": "alive"')" = 2 ]; }

cluster_made() {
	on 1 mosixctl init --address 10.77.0.1
	on 2 mosixctl join 10.77.0.1 --address 10.77.0.2 --token <<<"$(on 1 mosixctl invite -q)"
	wait_for 60 alive 1
	wait_for 60 alive 2
}
