#!/bin/bash
# The nodes of a lab share this machine's kernel. Here two virtual machines have Debian 13's own, and its own criu.
# campaign: the package on two virtual machines with Debian's own kernel and criu: jobs, moves, /mfs, reboots, limits of users
# time limit: 3600 s
# machine: alone
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
campaign || skip "only in the campaign"
[[ ! ${LAB_MESON_ARGS:-} =~ sanitize ]] || skip "packages have no sanitizers"
steps_of "Debian's own kernel" "$test_dir/../lab/mkmachine" /src/test/it/machines/steps
