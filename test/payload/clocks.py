#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Keeps printing the offsets of CLOCK_MONOTONIC and CLOCK_BOOTTIME from the clocks of its kernel, in nanoseconds.
Fails if one of these clocks runs backwards, and ends when the file "stop" exists."""
import os
import time

last = (0, 0)
while not os.path.exists("stop"):
    now = time.monotonic_ns(), time.clock_gettime_ns(time.CLOCK_BOOTTIME)
    assert now[0] >= last[0] and now[1] >= last[1], (last, now)
    last = now
    with open("/proc/self/timens_offsets") as f:
        offsets = [int(sec) * 10**9 + int(nsec) for _, sec, nsec in map(str.split, f)]
    print(*offsets, flush=True)
    time.sleep(0.05)
