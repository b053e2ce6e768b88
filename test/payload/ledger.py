#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""usage: ledger.py MIB

Counts on standard output, and records each number in a different page of its random memory and in a deleted file.
Exits once the file "stop" exists, with status 0 if the memory and the file are correct.
"""
import os
import random
import sys
import tempfile
import time


def fresh_memory():
    return bytearray(random.Random(1).randbytes(int(sys.argv[1]) << 20))


def note(memory, number):
    memory[number * 4099 % len(memory)] ^= 0xff


used, count = fresh_memory(), 0
deleted = tempfile.TemporaryFile(buffering=0, dir=".")
while not os.path.exists("stop"):
    count += 1
    note(used, count)
    deleted.write(b".")
    os.write(1, b"%d\n" % count)
    time.sleep(0.05)
expected = fresh_memory()
for n in range(count):
    note(expected, n + 1)
deleted.seek(0)
sys.exit(used != expected or deleted.read() != b"." * count)
