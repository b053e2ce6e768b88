#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A script whose steps pass their results on in temporary files. See test/it/interrupted.t.
set -eu
tmp=$(mktemp -d)
trap 'rm -r "$tmp"' EXIT
echo 0 >"$tmp/sums.0"
for ((step = 1; step <= STEPS; step++)); do
	seq $((step * 1000)) $((step * 1000 + 20000)) | rev >"$tmp/numbers"
	gzip -n "$tmp/numbers"
	sleep 0.03
	until ((step < STEPS)) || [ -e "$END" ]; do sleep 0.05; done
	gzip -dc "$tmp/numbers.gz" | cat "$tmp/sums.$((step - 1))" - | cksum >"$tmp/sums.$step"
	rm "$tmp/numbers.gz" "$tmp/sums.$((step - 1))"
	cp "$tmp/sums.$step" "result.$step"
	echo "$step $(<"result.$step")"
done
