#!/bin/bash
# Builds the packages from a clone of the last commit on other releases of Debian, and installs them there.
# SYSTEMS='bookworm rpm' picks some; SYSTEM_CFLAGS='-O0 -g0' shortens the builds.
# campaign: the package builds, installs, runs and moves jobs on Debian 12, 13 and 14; so does the rpm; mixed builds
# time limit: 3600 s
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/jobs.sh
. "${0%/*}/jobs.sh"
# shellcheck source=test/it/systems.sh
. "${0%/*}/systems.sh"
# shellcheck source=test/it/upgrade.sh
. "${0%/*}/upgrade.sh"
campaign || skip "only in the campaign"
[[ ! ${LAB_MESON_ARGS:-} =~ sanitize ]] || skip "packages have no sanitizers"
requires "needs a git checkout" git -c safe.directory="*" -C "$test_dir" rev-parse HEAD

mksystem() { "$test_dir/../lab/mksystem" "$@"; }

# apt_install NODE FOLDER [FILE]: installs the packages of a folder of mksystem, with FILE from there
apt_install() {
	lab sh "$1" rm -rf /root/new
	lab push "$1" "$2/needs" /root/new
	[ -z "${3:-}" ] || lab push "$1" "$2/$3" "/root/new/$3"
	lab sh "$1" sh -c 'DEBIAN_FRONTEND=noninteractive apt-get install -qy /root/new/*.deb'
}

# install_on NODE SUITE KIND
install_on() {
	local folder said
	folder=$(mksystem "$2" "$3")
	if [ "$3" = deb ]; then
		said=$(apt_install "$1" "$folder" mosix.deb)
	else
		apt_install "$1" "$folder" mosix.rpm
		said=$(lab sh "$1" rpm -i --nodeps /root/new/mosix.rpm)
	fi
	assert_match "$said" 'kept.*systemctl enable --now mosixd'
	lab sh "$1" cmp /usr/share/mosix/mosixd.conf /etc/mosix/mosixd.conf
	lab sh "$1" systemctl enable --now mosixd
}

# installed SUITE KIND [SUITE2]: boots two nodes of SUITE. The second gets the package of SUITE2.
installed() {
	lab down
	lab up 2 --root "$(mksystem "$1")" --writable-usr
	install_on n1 "$1" "$2"
	if [ -n "${3:-}" ]; then
		apt_install n2 "$(mksystem "$1" deb)"
		lab push n2 "$(mksystem "$3" deb)/mosix.deb" /root/other.deb
		lab sh n2 sh -c 'apt-get install -qy /root/other.deb && systemctl enable --now mosixd'
	else
		install_on n2 "$1" "$2"
	fi
}

criu_suits() { # SUITE
	local n folder
	[ "$1" = bookworm ] || ! is_true has_no_findings criu || return 0
	folder=$(mksystem "$1" criu)
	if [ "$1" = bookworm ]; then
		has_finding criu 'problem: .* n2 -> .*does not run.*source package'
		for n in n1 n2; do apt_install $n "$folder"; done
	fi
	wait_for 20 has_finding criu 'problem: .* n2 -> .*criu [0-9.]+ does not work with Linux.*Getting criu'
	lab sh n1 grep -q '^## Getting criu' /usr/share/doc/mosix/doc/manual/setup.md
	for n in n1 n2; do
		if [ "$1" = bookworm ]; then
			lab sh $n install /dev/stdin /usr/local/sbin/criu <"$folder/criu"
		else
			apt_install $n "$folder"
		fi
	done
	wait_for 20 has_no_findings criu
}

upgraded_and_removed() { # SUITE KIND
	local n pid
	job_dir stays
	job_start stays -n n2 -- 'sh -c "while echo line; do sleep 0.1; done"'
	for n in n2 n1; do
		pid=$(lab sh $n systemctl show -P MainPID mosixd)
		lab push $n "$(mksystem "$1" "$2")/mosix.$2" "/root/mosix.$2"
		if [ "$2" = deb ]; then
			lab sh $n dpkg -i /root/mosix.deb
		else
			lab sh $n rpm --reinstall --nodeps /root/mosix.rpm
		fi
		fails [ "$(lab sh $n systemctl show -P MainPID mosixd)" = "$pid" ]
		job_goes_on stays
	done
	job_move stays n1
	for n in n2 n1; do
		if [ "$2" = deb ]; then lab sh $n dpkg -r mosix; else lab sh $n rpm -e --nodeps mosix; fi
		wait_for 10 fails lab sh $n pgrep -l mosix
		assert_eq "$(lab sh $n sh -c 'systemctl list-units --all --no-legend "*mosix*"; findmnt -t fuse.mfs')" ""
		fails lab sh $n ls /usr/libexec/mosix
		lab sh $n ls /etc/mosix/{cluster.key,mosixd.conf}
	done
	wait_for 10 job_ended stays
}

built() { # SUITE KIND
	mksystem "$@" || {
		[ $? != 77 ] || skip "needs micromamba"
		return 1
	}
	: >"$test_tmp/built"
}

# steps_on NAME SUITE KIND [SUITE2]
steps_on() {
	local failed=$steps_failed
	rm -f "$test_tmp/built"
	try "$1: the package builds" built "${4:-$2}" "$3"
	[ -e "$test_tmp/built" ] || return 0
	try "$1: it installs" installed "${@:2}"
	[ "$steps_failed" = "$failed" ] || return 0
	try "$1: jobs run" jobs_run
	try "$1: criu suits the kernel, or check names the remedy, which helps" criu_suits "$2"
	try "$1: a job moves and is saved" jobs_move
	[ -n "${4:-}" ] || try "$1: an upgrade keeps a job, and a removal leaves nothing running" upgraded_and_removed "$2" "$3"
}

try_or_end "the test's job is compiled" make_allsorts
for system in ${SYSTEMS:-bookworm trixie forky rpm mixed}; do
	case $system in
	rpm) steps_on "the rpm on trixie" trixie rpm ;;
	mixed) steps_on "the packages of trixie and bookworm together" trixie deb bookworm ;;
	*) steps_on "$system" "$system" deb ;;
	esac
done
lab down
