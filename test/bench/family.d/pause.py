"""Forks a worker that computes until it is on another node, and prints its longest pause in ms.

usage: pause.py MIB [alone]

With "alone" it is the worker itself, so that a move carries as much as a split.
"""
import os
import sys
import time


def compute(last):
    """Watches the clock for 0.2 s. Returns its last reading, and the longest gap since `last`."""
    end, gap = time.time() + 0.2, 0
    while last < end:
        now = time.time()
        last, gap = now, max(gap, now - last)
    return last, gap


home = os.stat("/").st_dev
memory = os.urandom(int(sys.argv[1]) << 20)
if len(sys.argv) == 2 and os.fork():
    sys.exit(os.wait()[1] != 0)
begin = last = time.time()
os.mkdir("ready")
longest, is_away = 0, False
while not is_away:
    if last > begin + 30:
        sys.exit("the worker has not left within 30 s")
    is_away = os.stat("/").st_dev != home
    last, gap = compute(last)
    longest = max(longest, gap)
print(longest * 1000)
