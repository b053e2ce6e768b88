# SPDX-License-Identifier: GPL-2.0-or-later
"""lock_holder.py flock|record FILE [NOTE]

Waits for an exclusive lock on FILE, creates the file NOTE once it has the lock, and holds the lock until killed.
On SIGUSR1 it creates NOTE.signal and keeps waiting. Without NOTE it only tests the lock, and exits with status 1
if another process holds it.
"""
import fcntl
import signal
import sys

lock = {"flock": fcntl.flock, "record": fcntl.lockf}[sys.argv[1]]
file = open(sys.argv[2], "r+")
if len(sys.argv) == 3:
    try:
        lock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        sys.exit(1)
    sys.exit()
note = sys.argv[3]
signal.signal(signal.SIGUSR1, lambda *_: open(note + ".signal", "w").close())
lock(file, fcntl.LOCK_EX)
open(note, "w").close()
while True:
    signal.pause()
