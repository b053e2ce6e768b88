#!/bin/bash
# Lets a program at home and two jobs use the same files at once, and checks the history (history/run.py).
# HISTORY='--themes log --seed 7' repeats a history that has failed, and HISTORY='--seconds 600' searches on each disk.
# everyday: programs at home and jobs that overlap get home's bytes and home's errors
# campaign: more histories, also on XFS, a btrfs subvolume, tmpfs and with coarse times; planted bugs
# time limit: 900 s
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/disks.sh
. "$test_dir/disks.sh"
lab_need 3
unbalanced
needs_fail_points
on_exit 'each_node_up rm -rf /run/mosix-fail /srv/history /srv/own'

prepare() {
	lab push n1 "$test_dir/history" /srv/history
	lab sh n1 install -d -o alice /srv/own
	test_number mfs/restless-seconds 0 n1 # or nothing would be delegated in a history's short life
	disk full /srv/full
	disk late /srv/late
}
try_or_end "home has a full disk, and one that fails late" prepare

# shellcheck disable=SC2086
histories() { # DIRECTORY [OPTION...]
	lab sh -u alice n1 python3 -B /srv/history/run.py "$@" --full /srv/full --late /srv/late ${HISTORY:-}
}

quick=(cells log locks closes times)
count=2
! campaign || count=20
for theme in "${quick[@]}" errors programs directories; do
	try "histories of the theme '$theme' keep the promises" histories /srv/own --themes "$theme" --histories $count
done
campaign || exit 0

on_disk() { # KIND [SUBDIRECTORY]
	disk "$1" "/srv/$1"
	histories "/srv/$1/${2:-}" --themes "${quick[@]}" programs directories --seed 100 --histories 4
}
try "... also on XFS" on_disk xfs
try "... on a subvolume of btrfs" on_disk btrfs subvolume
try "... on tmpfs" on_disk tmpfs
try "... and where times are whole seconds" on_disk coarse

# Each of these numbers switches one mend off.
planted() { # NUMBER THEME [OPTION...]
	local status=0
	test_number "$1" 0
	HISTORY='' histories /srv/own --themes "${@:2}" --seconds 120 --shrink 0 >"$test_tmp/found" 2>&1 || status=$?
	each_node_up rm "/run/mosix-fail/${1/\//.}"
	assert_match "$status $(<"$test_tmp/found")" '^1 .*WRONG: '
}
try "a planted bug is found: an open keeps the old size" planted mfs/size-at-open log
try "... a lost write is not put on record" planted mfs/lost-writes errors
try "... a close can be overtaken" planted mfs/close-order closes
try "... jobs that map one file do not come home" planted tether/holds-maps cells
try "... home does not hold a working directory" planted mfs/holds-directories directories --length 10
