#!/bin/bash
# Runs tests of coreutils, bash and git without MOSIX and as jobs, and compares their verdicts. differential/known.txt
# lists the accepted differences. UPSTREAM='^git/' picks tests by a regular expression; all of git's take hours.
# campaign: the tests of coreutils and bash, and a sample of git's, at home, on another node and moved; UPSTREAM picks others
# time limit: 3000 s
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
campaign || [ -n "${UPSTREAM:-}" ] || skip "only in the campaign"
suites=$("$test_dir/../lab/mkupstream") || exit 1
lab_need 2
unbalanced
top=/opt/upstream
on_exit "lab sh n1 rm -rf $top"
lab push n1 "$suites" $top
lab push n1 "$test_dir/differential" $top
lab sh n1 chown -R alice: $top
steps_of "as without MOSIX" lab sh -u alice n1 python3 $top/suites.py $top $top/known.txt n2 "${UPSTREAM:-}"
