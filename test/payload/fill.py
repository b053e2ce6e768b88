#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""usage: fill.py zeros|text|noise|restless MIB

Fills memory and prints "ready". At SIGTERM it ends with status 0 if the memory is unchanged. "restless" is
noise that the program rotates by one byte ten times a second.
"""
import random
import signal
import sys
import zlib

MIB = 1 << 20
kinds = {
    "zeros": lambda n: bytearray(b"\0") * MIB,
    "text": lambda n: b"".join(b"%-127d\n" % (n * MIB + line) for line in range(MIB // 128)),
    "noise": lambda n: random.Random(n).randbytes(MIB),
    "restless": lambda n: bytearray(kinds["noise"](n)),
}
memory = [kinds[sys.argv[1]](n) for n in range(int(sys.argv[2]))]
sums = list(map(zlib.crc32, memory))
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
print("ready", flush=True)
if sys.argv[1] == "restless":
    turns = 0
    while not signal.sigtimedwait([signal.SIGTERM], 0.1):
        turns += 1
        for piece in memory:
            piece[:] = piece[1:] + piece[:1]
    memory = [piece[-turns:] + piece[:-turns] for piece in memory]
else:
    signal.sigwait([signal.SIGTERM])
sys.exit(sums != list(map(zlib.crc32, memory)))
