#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""usage: share.py NAME read|write|map|map-read|map-locked

Uses the file "shared" that way and creates NAME.ready. Prints the file's contents when NAME.end appears.
"""
import fcntl
import mmap
import os
import sys
import time

name, use = sys.argv[1:]
fd = os.open("shared", os.O_RDONLY if use.endswith("read") else os.O_RDWR)
access = mmap.ACCESS_READ if use == "map-read" else mmap.ACCESS_WRITE
memory = mmap.mmap(fd, 0, access=access) if use.startswith("map") else None
if use == "map-locked":
    fcntl.lockf(fd, fcntl.LOCK_SH)
os.mkdir(name + ".ready")
while not os.path.exists(name + ".end"):
    time.sleep(0.02)
sys.stdout.buffer.write(memory[:] if memory else os.pread(fd, 100, 0))
