#!/usr/bin/python3
"""Counts on standard output for ever. Has all that a move traces: much memory, threads in timed waits, a child."""
import itertools
import os
import select
import threading


def wait(ms=3600 * 1000):
    select.poll().poll(ms)


if os.fork() == 0:
    wait()
memory = b"x" * (24 << 20)
for _ in range(3):
    threading.Thread(target=wait, daemon=True).start()
for count in itertools.count(1):
    print(count, flush=True)
    wait(20)
