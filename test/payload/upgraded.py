"""Uses files in all the ways that an upgrade of the /mfs processes could disturb.

upgraded.py job DIR      works until the file "stop" exists, then checks its results; DIR takes a second deleted file
upgraded.py rival        runs on the files' node: holds the lock that the job waits for, and tries to take its locks
"""
import fcntl
import mmap
import os
import struct
import sys
import tempfile
import threading
import time


def wait_for(name):
    while not os.path.exists(name):
        time.sleep(0.02)


def deleted_file(directory):
    fd, name = tempfile.mkstemp(dir=directory)
    os.write(fd, b"nameless")
    os.unlink(name)
    return fd


def job(other_directory):
    wait_for("rival")
    flocked, ranged, awaited, shared = (open(n, "r+b") for n in ("flock", "range", "awaited", "shared"))
    fcntl.flock(flocked, fcntl.LOCK_EX)
    fcntl.lockf(ranged, fcntl.LOCK_EX, 10, 5)
    described = open("described", "w")
    fcntl.fcntl(described, fcntl.F_OFD_SETLK, struct.pack("hhqqi4x", fcntl.F_WRLCK, 0, 0, 0, 0))
    deleted = [deleted_file("."), deleted_file(other_directory)]
    granted = []
    waiter = threading.Thread(target=lambda: granted.append(fcntl.flock(awaited, fcntl.LOCK_EX)), daemon=True)
    waiter.start()
    fcntl.lockf(shared, fcntl.LOCK_EX, 8, 0)
    page = mmap.mmap(shared.fileno(), 4096)
    page[0:8] = b"job's 1 "
    log = os.open("log", os.O_WRONLY | os.O_CREAT | os.O_APPEND)
    open("locked", "w").close()

    count = 0
    while not os.path.exists("stop"):
        assert not granted
        os.write(log, b"same line\n")
        os.mkdir("a")
        os.rename("a", "b")
        os.rmdir("b")
        page[0:8] = b"job's 2 "
        count += 1
        print(count, flush=True)
        time.sleep(0.002)

    fcntl.lockf(shared, fcntl.LOCK_UN, 8, 0)
    os.close(log)
    assert os.stat("log").st_size == count * len(b"same line\n")
    for fd in deleted:
        os.pwrite(fd, b" still", 8)
        os.fsync(fd)
        os.posix_fadvise(fd, 0, 0, os.POSIX_FADV_DONTNEED)
        assert os.pread(fd, 99, 0) == b"nameless still" and os.fstat(fd).st_nlink == 0
    waiter.join()
    assert granted
    fcntl.flock(flocked, fcntl.LOCK_UN)
    fcntl.lockf(ranged, fcntl.LOCK_UN, 10, 5)
    described.close()
    wait_for("rival-done")


def gets(take):
    try:
        take()
    except OSError:
        return False
    return True


def rival():
    flocked, ranged, awaited, shared = (open(n, "w+b", 0) for n in ("flock", "range", "awaited", "shared"))
    shared.truncate(4096)
    fcntl.lockf(shared, fcntl.LOCK_EX, 8, 8)
    fcntl.flock(awaited, fcntl.LOCK_EX)
    open("rival", "w").close()
    wait_for("locked")
    number = 0
    while True:
        got = gets(lambda: fcntl.flock(flocked, fcntl.LOCK_EX | fcntl.LOCK_NB))
        got |= gets(lambda: fcntl.lockf(ranged, fcntl.LOCK_EX | fcntl.LOCK_NB, 10, 5))
        if os.path.exists("stop"):
            break
        assert not got, "a lock of the job was free"
        assert os.pread(shared.fileno(), 8, 8) == number.to_bytes(8), "the job's page has overwritten our bytes"
        number += 1
        os.pwrite(shared.fileno(), number.to_bytes(8), 8)
        time.sleep(0.002)
    awaited.close()
    fcntl.flock(flocked, fcntl.LOCK_EX)
    fcntl.lockf(ranged, fcntl.LOCK_EX, 10, 5)
    fcntl.lockf(open("described", "w"), fcntl.LOCK_EX)
    assert os.pread(shared.fileno(), 16, 0) == b"job's 2 " + number.to_bytes(8)
    open("rival-done", "w").close()


if sys.argv[1] == "job":
    job(sys.argv[2])
else:
    rival()
