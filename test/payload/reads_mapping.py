#!/usr/bin/python3
"""Maps the file "data" as a library is mapped, and prints its MD5 sum at the start and after each SIGUSR1. SIGUSR2 makes
it print a line after changing the file through descriptor 9. It ends on SIGTERM."""
import hashlib
import mmap
import os
import signal

signals = {signal.SIGUSR1, signal.SIGUSR2, signal.SIGTERM}
signal.pthread_sigmask(signal.SIG_BLOCK, signals)
with open("data", "rb") as file:
    data = mmap.mmap(file.fileno(), 0, mmap.MAP_PRIVATE, mmap.PROT_READ)
got = signal.SIGUSR1
while got != signal.SIGTERM:
    if got == signal.SIGUSR2:
        os.pwrite(9, b"changed", 5000)
    print(hashlib.md5(data).hexdigest(), flush=True)
    got = signal.sigwait(signals)
