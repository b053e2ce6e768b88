# SPDX-License-Identifier: GPL-2.0-or-later
"""Holds a mapping of a file while a test disturbs the client.

mapper.py write FILE NOTE: writes to a mapping of FILE under a lock and creates the file NOTE. When NOTE is
removed, it unlocks and creates NOTE.free. When that is removed, it exits.
mapper.py read FILE: maps FILE, prints "ready", and reads from the mapping when it gets SIGUSR1.
"""
import fcntl
import mmap
import os
import signal
import sys
import time


def create_and_wait(note):
    open(note, "w").close()
    while os.path.exists(note):
        time.sleep(0.05)


if sys.argv[1] == "write":
    file = open(sys.argv[2], "r+b")
    memory = mmap.mmap(file.fileno(), 0)
    fcntl.lockf(file, fcntl.LOCK_EX)
    memory[:3] = b"new"
    create_and_wait(sys.argv[3])
    fcntl.lockf(file, fcntl.LOCK_UN)
    create_and_wait(sys.argv[3] + ".free")
else:
    file = open(sys.argv[2], "rb")
    memory = mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ)
    memory.madvise(mmap.MADV_RANDOM)  # no read-ahead: the fault requests the page and waits for it
    signal.signal(signal.SIGUSR1, lambda *_: None)
    print("ready", flush=True)
    signal.pause()
    memory[0]
