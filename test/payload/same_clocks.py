#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Without arguments, prints its monotonic clocks. With a command, which must run this program somewhere, checks that
the clocks which that prints lie between its own before and after the command."""
import os
import subprocess
import sys
import time


def clocks():
    with open("/proc/uptime") as f:
        uptime = round(float(f.read().split()[0]) * 100)
    return {"monotonic": time.monotonic_ns(), "boottime": time.clock_gettime_ns(time.CLOCK_BOOTTIME), "uptime": uptime}


def start_time():
    with open("/proc/self/stat") as f:
        return int(f.read().rpartition(")")[2].split()[19]) * 100 // os.sysconf("SC_CLK_TCK")


if len(sys.argv) == 1:
    print("clocks", *clocks().values(), start_time())
    sys.exit()
before = clocks()
output = subprocess.run(sys.argv[1:], stdout=subprocess.PIPE, text=True, check=True).stdout
after = clocks()
readings = [line.split()[1:] for line in output.splitlines() if line.startswith("clocks ")]
assert readings, f"no clocks in {output!r}"
for reading in readings:
    for name, seen in zip([*before, "uptime"], map(int, reading)):
        assert before[name] <= seen <= after[name], f"{name} {seen} is not between {before[name]} and {after[name]}"
