#!/bin/bash
# Checks what MOSIX does on kernels whose version says little, like those of Ubuntu and RHEL.
# wide: kernel_fixes keeps open files when mosix-mfs dies on Linux 6.12.0; refusals with EPERM; check names SELinux
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/upgrade.sh
. "${0%/*}/upgrade.sh"
lab_need 4
needs_fail_points
needs_repeats
on_exit "lab down" # the steps change the mounts of n2 and n3

# survives: kills mosix-mfs on n2, and succeeds if a file that was open there can still be read
survives() {
	# shellcheck disable=SC2016
	lab sh n2 sh -ec 'exec 3</run/mosix/mfs/1/srv/vendor; pid=$(pgrep -ox mosix-mfs); kill -KILL "$pid"
		while [ -e "/proc/$pid" ]; do sleep 0.1; done; text=$(cat <&3); [ "$text" = there ]'
}

reachable() { wait_for 30 lab sh n2 cat /run/mosix/mfs/1/srv/vendor; }

setting_vouches() {
	lab sh n1 sh -c 'echo there >/srv/vendor'
	test_number mfs/kernel 6012000 n2
	lab sh n2 sh -c 'cp /etc/mosix/mosixd.conf /root; printf "[files]\nkernel_fixes = yes\n" >>/etc/mosix/mosixd.conf
		systemctl reload mosixd'
	reachable
	survives
	lab sh n2 sh -c 'mv /root/mosixd.conf /etc/mosix; systemctl reload mosixd'
	reachable
	fails survives
	reachable
}

write_fails_with() { assert_match "$(fails lab sh -u alice n1 sh -c ': >>running' 2>&1)" "$1"; }

# No kernel accepts ENOENT as the reason for a refusal.
refusal_falls_back() {
	lab sh -u alice n1 cp /usr/bin/sleep running
	lab sh -u alice n1 mosix-run -n n2 ./running 1000 >/dev/null 2>&1 &
	wait_for 20 lab sh n2 pgrep -x running
	write_fails_with 'Text file busy|Operation not permitted'
	test_number mfs/refusal 2 n1
	write_fails_with 'Operation not permitted'
	end_jobs_of alice
	wait
}

# A file in /sys stands in for SELinux, which the lab cannot turn on.
selinux_is_named() {
	requires "this machine has a security module of its own" has_no_findings security
	# shellcheck disable=SC2016
	lab sh n3 sh -ec 'mkdir -p /run/fs/selinux /run/fs/cgroup /run/fs/fuse; echo 1 >/run/fs/selinux/enforce
		for d in cgroup fuse; do mount --rbind /sys/fs/$d /run/fs/$d; done; mount --rbind /run/fs /sys/fs'
	has_finding security 'hint: SELinux is enforcing on n3.*semanage permissive -a [a-z_]+_t'
	has_finding security 'hint: SELinux is on at n3, but not at n1, n2, n4'
}

criu_comes_before_its_libraries() {
	printf '#!/bin/sh\n[ -e /run/libraries ] && exec /usr/sbin/criu "$@"\n' |
		lab sh n4 install /dev/stdin /usr/local/sbin/criu
	wait_for 10 has_finding criu 'from n4 .*does not run'
	lab sh n4 touch /run/libraries
	wait_for 10 has_no_findings criu
}

try "a criu that does not run yet is asked again" criu_comes_before_its_libraries
try "a program that runs on another node is protected, also if the kernel rejects the error number" refusal_falls_back
try "open files survive the death of mosix-mfs on Linux 6.12.0 only with kernel_fixes" setting_vouches
try "mosixctl check names SELinux, with a remedy" selinux_is_named
