#!/bin/bash
# smoke.t - checks that four nodes boot, run mosixd, and reach each other
# everyday: nodes boot, and reach each other
# shellcheck source=test/it/lib.sh
. "$(dirname "$(realpath "$0")")/lib.sh"

lab_need 4

nodes=(n1 n2 n3 n4)

all_running() {
	local n
	for n in "${nodes[@]}"; do
		assert_eq "$(lab sh "$n" systemctl is-system-running)" running "$n"
	done
}
try "systemd is running on every node" all_running

all_active() {
	local n
	lab sh n1 test -e /usr/lib/systemd/system/mosixd.service || skip "mosixd is not installed"
	for n in "${nodes[@]}"; do
		assert_eq "$(lab sh "$n" systemctl is-active mosixd)" active "$n"
	done
}
try "mosixd is active on every node" all_active

limits_are_raised() {
	local file
	# shellcheck disable=SC2016
	for file in inotify/max_user_instances fanotify/max_user_groups; do
		wait_for 10 lab sh n1 awk '{ print FILENAME, $1; exit $1 < 32768 }' "/proc/sys/fs/$file"
	done
}
try "mosixd raises the kernel's limits on watching files" limits_are_raised

all_reach_all() {
	local a
	for a in "${nodes[@]}"; do
		# shellcheck disable=SC2016
		lab sh "$a" sh -c 'for b; do ping -qc 1 -W 60 "$b" || exit; done' - "${nodes[@]}"
	done
}
try "every node reaches every other" all_reach_all
