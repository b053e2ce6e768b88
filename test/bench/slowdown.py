#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""usage: slowdown.py PAGES

A job of 512 MiB that computes, and writes PAGES pages in each step. SIGUSR1 starts a second period and SIGTERM ends
it. Prints by how many percent the job was slower in the second period than in the first.
"""
import os
import signal
import sys
import time

memory = bytearray(os.urandom(512 << 20))
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1, signal.SIGTERM])


def speed_until(end):
    begin, steps, at = time.time(), 0, 0
    while not signal.sigtimedwait([end], 0):
        steps += 1
        sum(range(50000))
        for _ in range(int(sys.argv[1])):
            at = (at + 4096) % len(memory)
            memory[at] ^= 1
    return steps / (time.time() - begin)


print("ready", flush=True)
before = speed_until(signal.SIGUSR1)
print(100 - 100 * speed_until(signal.SIGTERM) / before)
