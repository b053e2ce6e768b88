#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Two sorts with far too little memory; one has its runs in /tmp. See test/it/interrupted.t.
set -euo pipefail
numbers() {
	for ((step = 1; step <= STEPS; step++)); do
		seq "$step" "$STEPS" $((STEPS * 8000))
		sleep 0.03
		echo "$step" >&2
	done
	until [ -e "$END" ]; do sleep 0.05; done
}
{ numbers | tee /dev/fd/3 | sort -n -S 200K -o rising; } 3>&1 | sort -nr -S 200K -T . >falling
cksum rising falling
