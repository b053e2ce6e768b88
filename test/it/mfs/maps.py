# SPDX-License-Identifier: GPL-2.0-or-later
"""Checks that only one node can map a file that several nodes write to without locks.

usage: maps.py A B HOME [home]

A, B and HOME are the same directory through two clients and at home. With "home", it checks mappings at home.
"""
import errno
import fcntl
import mmap
import os
import sys
import time

A, B, home = (way + "/f" for way in sys.argv[1:4])
RW = mmap.PROT_READ | mmap.PROT_WRITE


def error_of(function, *args, **kwargs):
    """Calls @function, closes its result, and returns the errno or 0."""
    try:
        result = function(*args, **kwargs)
    except OSError as e:
        return e.errno
    if isinstance(result, int):
        os.close(result)
    else:
        result.close()
    return 0


def map_error(fd, flags=mmap.MAP_SHARED, prot=RW):
    return error_of(mmap.mmap, fd, 4096, flags, prot)


def expect_soon(path, what, wanted=0):
    """Reopens @path until mmap gives @wanted, and returns the descriptor. The server learns of a close shortly after
    close() returns.
    """
    end = time.monotonic() + 20
    while True:
        fd = os.open(path, os.O_RDWR)
        got = map_error(fd)
        if got == wanted or time.monotonic() > end:
            expect(got, wanted, what)
            return fd
        os.close(fd)


def expect(got, wanted, what):
    assert got == wanted, f"{what}: {errno.errorcode.get(got, got)}, not {errno.errorcode.get(wanted, wanted)}"


with open(home, "wb") as f:
    f.write(bytes(8192))
os.chmod(home, 0o755)

if sys.argv[4:]:
    a = os.open(A, os.O_RDWR)
    h = os.open(home, os.O_RDWR)
    expect(map_error(h), errno.EBUSY, "a shared mapping at home")
    expect(map_error(h, prot=mmap.PROT_READ), errno.EBUSY, "as LMDB maps its data")
    expect(map_error(h, mmap.MAP_PRIVATE), 0, "a private mapping at home")
    expect(map_error(os.open(home, os.O_RDONLY), prot=mmap.PROT_READ), 0, "a mapping of a read-only descriptor")
    if os.fork() == 0:
        with open("/proc/self/comm", "w") as comm:
            comm.write("criu")
        os.setuid(os.getuid() or 1001)
        os._exit(map_error(h))
    expect(os.waitstatus_to_exitcode(os.wait()[1]), errno.EBUSY, "a user's program that calls itself criu")
    os.pwrite(h, b"home", 0)
    assert os.pread(a, 4, 0) == os.pread(h, 4, 0) == b"home"
    fcntl.lockf(h, fcntl.LOCK_SH)
    expect(map_error(h), 0, "with a lock at home")
    fcntl.lockf(h, fcntl.LOCK_UN)
    os.close(a)
    os.close(expect_soon(home, "when the client has closed the file"))
    a = expect_soon(A, "when home opened the file first", errno.ENODEV)
    again = os.open(A, os.O_RDWR)
    expect(map_error(os.open(home, os.O_RDWR)), 0, "beside a client that cannot map")
    sys.exit()

# The second node is refused, and everything but mapping works there.
a = os.open(A, os.O_RDWR)
memory = mmap.mmap(a, 4096)
memory[0:5] = b"alone"
b = os.open(B, os.O_RDWR)
expect(map_error(b), errno.ENODEV, "a shared mapping on the second node")
expect(map_error(a), 0, "a second mapping on the first node")
memory.flush()
assert os.pread(b, 5, 0) == b"alone"
os.pwrite(b, b"bbb", 5000)
assert os.pread(a, 3, 5000) == b"bbb"
appending = os.open(B, os.O_WRONLY | os.O_APPEND)
os.write(appending, b"end")
os.close(appending)
assert os.fstat(b).st_size == os.stat(home).st_size == 8195
# Further opens on a node get the same treatment as its first open.
expect(error_of(os.open, B, os.O_RDONLY), 0, "opening to read")
expect(error_of(os.open, B, os.O_RDWR | os.O_CREAT), 0, "opening to create")
expect(error_of(os.open, B, os.O_RDWR | os.O_DIRECT), errno.EINVAL, "O_DIRECT")
again = os.open(B, os.O_RDWR)
expect(map_error(again), errno.ENODEV, "a second open file on the second node")
os.close(b)
reader = os.open(B, os.O_RDONLY)
os.close(again)
expect(map_error(reader, prot=mmap.PROT_READ), errno.ENODEV, "a reader that was opened beside a refused writer")
os.close(reader)
# A mapping keeps the file open, so the second node is still refused.
os.close(a)
b = os.open(B, os.O_RDWR)
expect(map_error(b), errno.ENODEV, "while only a mapping is left")
os.close(b)
memory.close()

# Once the first node has closed the file, the second can map it. Readers do not count.
a = os.open(A, os.O_RDONLY)
b = expect_soon(B, "after the first node has closed the file")
expect(map_error(a, prot=mmap.PROT_READ), 0, "a read-only mapping of a file that another node writes")
os.close(a)
os.close(b)

# A node that already has a reader cannot refuse mappings. It refuses the open instead, but only while another node
# has the file mapped.
a = expect_soon(A, "before the reader")
reader = os.open(B, os.O_RDONLY)
memory = mmap.mmap(a, 4096)
expect(error_of(os.open, B, os.O_RDWR), errno.EBUSY, "beside a reader, mapped elsewhere")
expect(error_of(os.open, B, os.O_WRONLY), 0, "only to write")
memory.close()
expect(error_of(os.open, B, os.O_RDWR), 0, "beside a reader, not mapped elsewhere")
os.close(reader)
os.close(a)

# Programs that use locks are trusted to coordinate their mappings.
a = expect_soon(A, "before the checks with locks")
fcntl.lockf(a, fcntl.LOCK_EX)
fcntl.lockf(a, fcntl.LOCK_UN)
b = os.open(B, os.O_RDWR)
expect(map_error(b), 0, "with locks")
os.close(a)
os.close(b)
a = os.open(A, os.O_RDWR)
fcntl.flock(a, fcntl.LOCK_SH)
b = os.open(B, os.O_RDWR)
expect(map_error(b), 0, "with flock()")
os.close(a)
os.close(b)

# Processes at home count as well.
h = os.open(home, os.O_RDWR)
os.close(expect_soon(A, "written at home", errno.ENODEV))
fcntl.lockf(h, fcntl.LOCK_SH)
a = os.open(A, os.O_RDWR)
expect(map_error(a), 0, "locked at home")
os.close(a)
os.close(h)
a = expect_soon(A, "closed at home")
os.close(a)
