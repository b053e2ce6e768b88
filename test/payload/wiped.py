#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Forks until the file "stop" exists. Fails if a child draws its parent's random numbers, or inherits memory that
MADV_WIPEONFORK withholds. Prints a line for each child."""
import mmap
import os
import time

MADV_WIPEONFORK = 18
PAGE = mmap.PAGESIZE

# The first page of each area is ordinary. MOSIX copies the large area itself.
areas = [mmap.mmap(-1, size, flags=mmap.MAP_PRIVATE) for size in (2 * PAGE, 8 << 20)]
for area in areas:
    area.madvise(MADV_WIPEONFORK, PAGE)
    area.write(b"x" * len(area))
reader, writer = os.pipe()
is_last = False
while not is_last:
    is_last = os.path.exists("stop")
    if os.fork() == 0:
        os.write(writer, os.urandom(16))
        os._exit(any(area[PAGE - 1:PAGE + 1] != b"x\0" or area[-1] for area in areas))
    assert os.read(reader, 16) != os.urandom(16), "the child has the same random numbers"
    assert os.wait()[1] == 0, "the child's memory is wrong"
    assert all(area[PAGE] and area[-1] for area in areas), "the parent's memory is wrong"
    print("right", flush=True)
    time.sleep(0.2)
