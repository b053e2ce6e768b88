#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""usage: mappings.py KIND MIB [MORE_BYTES]

Maps memory of that kind, fills all but its first MiB with noise, and prints a line. At each SIGUSR1 it changes some
pages, and prints another line; if the memory is shared, a child makes the change. At SIGTERM it exits with status 0
if the memory is correct.
"""
import ctypes
import mmap
import os
import random
import signal
import sys

MIB = 1 << 20
kind, count = sys.argv[1], int(sys.argv[2])
size = count * MIB + sum(map(int, sys.argv[3:]))


def of_file(fd, **how):
    os.ftruncate(fd, size)
    return mmap.mmap(fd, size, **how)


def of_path(path, delete=False, **how):
    mapping = of_file(os.open(path, os.O_RDWR | os.O_CREAT), **how)
    if delete:
        os.unlink(path)
    return mapping


def system_v():
    libc = ctypes.CDLL(None)
    libc.shmat.restype = ctypes.c_void_p
    return (ctypes.c_char * size).from_address(libc.shmat(libc.shmget(0, size, 0o600), None, 0))


def after_fork():
    """This process shares 8 MiB with a child before it maps its own memory."""
    global inherited
    inherited = b"x" * (8 * MIB)
    ends, lifeline = os.pipe()
    if os.fork() == 0:
        os.close(lifeline)
        os._exit(len(os.read(ends, 1)))
    return mmap.mmap(-1, size, flags=mmap.MAP_PRIVATE)


kinds = {
    "anonymous": lambda: mmap.mmap(-1, size),
    "memfd": lambda: of_file(os.memfd_create("memory")),
    "system-v": system_v,
    "shm": lambda: of_path("/dev/shm/memory"),
    "deleted-shm": lambda: of_path("/dev/shm/memory", delete=True),
    "private-file": lambda: of_path("memory", flags=mmap.MAP_PRIVATE),
    "private-after-fork": after_fork,
}


def fill(target):
    for n in range(1, count):
        target[n * MIB:(n + 1) * MIB] = random.Random(n).randbytes(MIB)
    target[size - 4:size] = b"last"


def change(target, turn):
    for n in range(count):
        target[n * MIB + turn * 4096:n * MIB + turn * 4096 + 4] = b"turn"


signals = [signal.SIGUSR1, signal.SIGTERM]
signal.pthread_sigmask(signal.SIG_BLOCK, signals)
memory, turns = kinds[kind](), 0
fill(memory)
print("ready", flush=True)
while signal.sigwait(signals) == signal.SIGUSR1:
    turns += 1
    if kind.startswith("private"):
        change(memory, turns)
    elif os.fork() == 0:
        change(memory, turns)
        os._exit(0)
    else:
        os.wait()
    print("changed", flush=True)
expected = bytearray(size)
fill(expected)
for turn in range(1, turns + 1):
    change(expected, turn)
sys.exit(memory[:] != expected)
