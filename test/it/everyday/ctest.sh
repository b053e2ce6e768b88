#!/bin/bash
# The tests of ctest inherit its log.
set -euo pipefail
for first in {0..63..4}; do
	echo "add_test(from$first python3 collatz.py $(seq -s ' ' "$first" $((first + 3))))"
done >CTestTestfile.cmake
ctest -j 8 >&2
grep '^longest: ' Testing/Temporary/LastTest.log | sort
