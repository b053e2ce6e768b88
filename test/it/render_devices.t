#!/bin/bash
# Gives jobs real render devices, which only a virtual machine has.
# campaign: a job with --gpus uses render devices of Debian's kernel
# time limit: 1800 s
# machine: alone
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
campaign || skip "only in the campaign"
[[ ! ${LAB_MESON_ARGS:-} =~ sanitize ]] || skip "packages have no sanitizers"
steps_of "render devices" "$test_dir/../lab/mkmachine" /src/test/it/machines/gpus
