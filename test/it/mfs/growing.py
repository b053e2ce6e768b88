# SPDX-License-Identifier: GPL-2.0-or-later
"""Reads a log through the mount (first path) while it grows at home (second path) with whole-second times.

Checks that the reader gets at least as many bytes as fstat() reported, and every line once.
"""
import os
import sys
import time

path, home = sys.argv[1:]
LINES = 400
if os.fork() == 0:
    f = os.open(home, os.O_WRONLY | os.O_APPEND)
    for n in range(LINES):
        os.write(f, b"line %07d\n" % n)
        second = int(time.time())
        os.utime(f, (second, second))
        time.sleep(0.002)
    os._exit(0)
f = os.open(path, os.O_RDONLY)
text = b""
while text.count(b"\n") < LINES:
    size = os.fstat(f).st_size
    text += os.pread(f, 1 << 20, len(text))
    assert len(text) >= size, "read ends at %d, fstat() said %d" % (len(text), size)
assert os.wait()[1] == 0
assert text == b"".join(b"line %07d\n" % n for n in range(LINES))
