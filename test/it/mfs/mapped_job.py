# SPDX-License-Identifier: GPL-2.0-or-later
"""A job for mfs_jobs.t: increments a counter in a mapped file, without locks, until the file "stop" appears.

It maps the file again in every round. That must also work while a frozen copy of the job exists on another node.
"""
import mmap
import os
import struct
import time

kept = os.open("table", os.O_RDWR)
first = mmap.mmap(kept, 4096)
n = 0
while not os.path.exists("stop"):
    n += 1
    struct.pack_into("=I", first, 0, n)
    fd = os.open("table", os.O_RDWR)
    with mmap.mmap(fd, 4096) as second:
        os.close(fd)
        found = struct.unpack_from("=II", second, 0)
        assert found == (n, n - 1), (n, found)
        struct.pack_into("=I", second, 4, n)
    found = struct.unpack_from("=II", first, 0)
    assert found == (n, n), (n, found)
    print(n, flush=True)
    time.sleep(0.005)
