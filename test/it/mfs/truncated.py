# SPDX-License-Identifier: GPL-2.0-or-later
"""Extends and truncates a file while a mapping has a dirty page, and checks that the page is not lost."""
import mmap
import os
import sys
import time

f = os.open(sys.argv[1], os.O_RDWR)
m = mmap.mmap(f, 4096)
for n in range(1, 60):
    second = int(time.time())
    os.utime(f, (second, second))
    m[0] = n
    os.ftruncate(f, 4096 + n % 2 * 4096)
    assert os.fstat(f).st_size == 4096 + n % 2 * 4096
    assert os.pread(f, 1, 0)[0] == n
