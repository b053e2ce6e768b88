#!/bin/bash
# Runs the package on two virtual machines with Debian 13's own kernel and criu; lab nodes share the host's kernel.
# campaign: the package in virtual machines with Debian's kernel and criu: jobs, --net, NFS, reboots, protected pages, CPU models, swap, nice
# time limit: 3600 s
# machine: alone
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
campaign || skip "only in the campaign"
[[ ! ${LAB_MESON_ARGS:-} =~ sanitize ]] || skip "packages have no sanitizers"
steps_of "Debian's own kernel" "$test_dir/../lab/mkmachine" /src/test/it/machines/steps
steps_of "different CPUs" "$test_dir/../lab/mkmachine" /src/test/it/machines/cpus
steps_of "memory and the owner" "$test_dir/../lab/mkmachine" /src/test/it/machines/memory
steps_of "protected pages" "$test_dir/../lab/mkmachine" /src/test/it/machines/protection
