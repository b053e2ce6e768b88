"""Checks the flags of renameat2() in a directory with the files a and b, and leaves the two exchanged."""
import ctypes
import errno
import os
import sys

NOREPLACE, EXCHANGE = 1, 2
libc = ctypes.CDLL(None, use_errno=True)


def rename(old, new, flags):
    if libc.renameat2(-100, old.encode(), -100, new.encode(), flags) == 0:
        return 0
    return ctypes.get_errno()


os.chdir(sys.argv[1])
assert rename("a", "b", NOREPLACE) == errno.EEXIST
assert rename("a", "c", NOREPLACE) == 0 and not os.path.exists("a")
assert rename("c", "a", NOREPLACE) == 0
assert rename("a", "missing", EXCHANGE) == errno.ENOENT
assert rename("a", "b", EXCHANGE) == 0
assert open("a").read() == "b\n" and open("b").read() == "a\n"
