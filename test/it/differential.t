#!/bin/bash
# Runs shell idioms and programs without MOSIX and as jobs, and compares output, exit status and files. The cases are in
# differential/cases.txt. CASES='loop|timeout' picks some by a regular expression.
# wide: shell idioms and programs give the same results plainly, at home, on another node, moved and spread
# time limit: 600 s
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
lab_need 2
unbalanced
for f in compare.py cases.txt; do lab push n1 "$test_dir/differential/$f" "/home/alice/differential-$f"; done
steps_of "as without MOSIX" lab sh -u alice n1 python3 differential-compare.py differential-cases.txt n2 "${CASES:-}"
