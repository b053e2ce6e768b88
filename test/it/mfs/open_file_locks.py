"""Checks open file description locks, and the PID that F_GETLK reports.

Arguments: the file's path through two clients and at home.
"""
import fcntl
import os
import struct
import sys
import time

A, B, home = sys.argv[1:]
open(home, "w").close()


def request(fd, command, kind, start=0, length=0):
    return struct.unpack("hhqqi", fcntl.fcntl(fd, command, struct.pack("hhqqi", kind, 0, start, length, 0)))


def lock(fd, kind=fcntl.F_WRLCK, start=0, length=0):
    request(fd, fcntl.F_OFD_SETLK, kind, start, length)


def conflict(path, start=0, length=0):
    fd = os.open(path, os.O_RDWR)
    try:
        return request(fd, fcntl.F_OFD_GETLK, fcntl.F_WRLCK, start, length)
    finally:
        os.close(fd)


def is_free(*args):
    return conflict(*args)[0] == fcntl.F_UNLCK


def until(condition, *args):
    """The release of a file reaches the server shortly after close() returns."""
    end = time.monotonic() + 20
    while not condition(*args):
        assert time.monotonic() < end, (condition, args)
        time.sleep(0.01)


def has_no_writer():
    fd = os.open(home, os.O_RDONLY)
    try:
        fcntl.fcntl(fd, fcntl.F_SETLEASE, fcntl.F_RDLCK)
        fcntl.fcntl(fd, fcntl.F_SETLEASE, fcntl.F_UNLCK)
        return True
    except BlockingIOError:
        return False
    finally:
        os.close(fd)


def holder_seen_by_child(path):
    r, w = os.pipe()
    if os.fork() == 0:
        os.write(w, b"%d" % request(os.open(path, os.O_RDWR), fcntl.F_GETLK, fcntl.F_WRLCK)[4])
        os._exit(0)
    os.close(w)
    os.wait()
    return int(os.read(r, 20))


# The lock lasts until the last descriptor of the open file is closed.
a = os.open(A, os.O_RDWR)
lock(a)
copy = os.dup(a)
os.close(a)
assert not is_free(B) and not is_free(home)
os.close(copy)
until(is_free, home)

# The server does not keep the file open, whether the program unlocks it or not.
a = os.open(A, os.O_RDWR)
lock(a)
lock(a, fcntl.F_UNLCK)
os.close(a)
until(has_no_writer)

# On one node the lock is free when close() returns. The next open file, which the kernel may
# allocate at the same address, neither inherits the lock nor loses its own.
other = os.open(A, os.O_RDWR)
for i in range(100):
    a = os.open(A, os.O_RDWR)
    lock(a, start=i, length=1)
    assert not is_free(home, i, 1)
    os.close(a)
    if i % 2:
        lock(other)
        lock(other, fcntl.F_UNLCK)
os.close(other)

# A POSIX lock outlives an earlier open file of its process.
a = os.open(A, os.O_RDWR)
fcntl.lockf(a, fcntl.LOCK_EX)
r, w = os.pipe()
if os.fork() == 0:
    os.read(r, 1)
    os._exit(0)
os.close(a)
a = os.open(A, os.O_RDWR)
fcntl.lockf(a, fcntl.LOCK_EX)
os.write(w, b"1")
os.wait()
assert not is_free(B)

# F_GETLK names a holder on the same node, and never a process of another node.
assert holder_seen_by_child(A) == os.getpid()
assert holder_seen_by_child(B) == 0
os.close(a)
h = os.open(home, os.O_RDWR)
fcntl.lockf(h, fcntl.LOCK_EX)
assert holder_seen_by_child(A) == 0
