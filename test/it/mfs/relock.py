# SPDX-License-Identifier: GPL-2.0-or-later
"""Opens, locks and closes a file repeatedly, and checks that the lock of the previous round is always gone."""
import fcntl
import os
import sys

for n in range(500):
    f = os.open(sys.argv[1], os.O_RDONLY)
    try:
        fcntl.flock(f, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        sys.exit("round %d: the file is still locked" % n)
    os.close(f)
