#!/bin/bash
# The programs of a loop inherit the list that the loop reads.
set -euo pipefail
seq 0 63 | xargs -n 8 >list
while read -ra tasks; do
	python3 collatz.py "${tasks[@]}" >"from.${tasks[0]}" &
done <list
wait
cat from.*
