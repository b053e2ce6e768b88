#!/bin/bash
# Builds against conda-forge's sysroots of RHEL 9 and 10. The programs run on Debian 13, the static ones with that glibc.
# campaign: builds without a warning against glibc 2.34 and 2.39 and their headers of Linux; jobs run and move
# time limit: 1800 s
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/jobs.sh
. "${0%/*}/jobs.sh"
# shellcheck source=test/it/systems.sh
. "${0%/*}/systems.sh"
campaign || skip "only in the campaign"
[[ ! ${LAB_MESON_ARGS:-} =~ sanitize ]] || skip "the sysroots have no sanitizers"

try_or_end "the test's job is compiled" make_allsorts
export LAB_MESON_ARGS LAB_SHARE
usual_args=${LAB_MESON_ARGS:-}

built() { # VERSION
	local newest
	lab up 2 --reuse
	newest=$(lab root sh -c 'find /install -type f -executable -exec readelf -V {} + 2>/dev/null' |
		grep -o 'GLIBC_2\.[0-9]*' | sort -V | tail -n 1)
	assert_between "${newest#GLIBC_2.}" 34 "${1#2.}" "the newest version of glibc that a program needs"
	assert_match "$(lab root sh -c 'ninja -C /build -t deps | grep -o "[^ ]*/features\.h$" | sort -u')" \
		'^[^[:space:]]*/sysroot/usr/include/features.h$'
}

for version in ${GLIBCS:-2.34 2.39}; do
	LAB_SHARE=$("$test_dir/../lab/mksysroot" "$version") || {
		[ $? = 77 ] || exit 1
		skip "needs micromamba"
	}
	LAB_MESON_ARGS="$usual_args -Dtests=disabled --native-file=/run/lab-share/$version.ini"
	try_or_end "glibc $version: MOSIX builds" built "$version"
	try "glibc $version: jobs run" jobs_run
	try "glibc $version: a job moves and is saved" jobs_move
done
