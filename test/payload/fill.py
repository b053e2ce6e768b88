#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""usage: fill.py zeros|text|noise MIB

Fills memory and prints "ready". At SIGTERM it ends with status 0 if the memory is unchanged.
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
}
memory = [kinds[sys.argv[1]](n) for n in range(int(sys.argv[2]))]
sums = list(map(zlib.crc32, memory))
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
print("ready", flush=True)
signal.sigwait([signal.SIGTERM])
sys.exit(sums != list(map(zlib.crc32, memory)))
