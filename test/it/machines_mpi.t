#!/bin/bash
# Runs MPI between two virtual machines; lab nodes share a kernel and its boot ID, which could hide a fault.
# campaign: Open MPI and MPICH compute on two virtual machines, of which only one has them
# time limit: 1800 s
# machine: alone
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
campaign || skip "only in the campaign"
[[ ! ${LAB_MESON_ARGS:-} =~ sanitize ]] || skip "packages have no sanitizers"
LAB_SHARE=$("$test_dir/../lab/mkparallel" mpi) || exit 1
export LAB_SHARE
steps_of "MPI" "$test_dir/../lab/mkmachine" /src/test/it/machines/mpi
