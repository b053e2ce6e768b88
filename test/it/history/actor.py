"""Makes the calls of one program in a history (run.py). Reads and writes one line of JSON for each step.

    ["call", argument...] -> ["ok", value] or ["error", errno name]
"""
import ctypes
import errno
import fcntl
import json
import mmap
import os
import struct
import subprocess
import sys
import time

CHUNK = 1 << 16
held = {}  # descriptors that stay open, by name and flags


class Opened:
    """Opens a file for one step; with @keep, for the rest of this program's life."""

    def __init__(self, name, flags, keep=False):
        self.keep = keep
        self.fd = held[name, flags] if keep and (name, flags) in held else os.open(name, flags, 0o644)
        if keep:
            held[name, flags] = self.fd

    def __enter__(self):
        return self.fd

    def __exit__(self, *_):
        if not self.keep:
            os.close(self.fd)


def scratch(data=b""):
    """Returns a file without a name, on the disk of the others."""
    name = f"scratch.{os.getpid()}"
    f = open(name, "w+b", buffering=0)
    os.unlink(name)
    f.write(data)
    return f


def splice(source, target, count, source_offset, target_offset):
    out, into = os.pipe()
    try:
        n = os.splice(source, into, min(count, CHUNK), offset_src=source_offset)
        done = 0
        while done < n:
            done += os.splice(out, target, n - done, offset_dst=target_offset + done)
        return n
    finally:
        os.close(out)
        os.close(into)


def sendfile(source, target, count, source_offset, target_offset):
    os.lseek(target, target_offset, os.SEEK_SET)
    return os.sendfile(target, source, source_offset, count)


# None of these asks for the size of its source.
COPIES = {"sendfile": sendfile, "splice": splice, "copy_file_range": os.copy_file_range}


def copy(way, source, target, target_offset):
    done = 0
    while n := COPIES[way](source, target, 1 << 24, done, target_offset + done):
        done += n
    return done


def read_all(fd, way):
    if way in COPIES:
        with scratch() as f:
            return os.pread(f.fileno(), copy(way, fd, f.fileno(), 0), 0)
    if way == "mapping":
        return mmap.mmap(fd, 0, prot=mmap.PROT_READ)[:] if os.fstat(fd).st_size else b""
    if way == "direct":
        buffer = mmap.mmap(-1, 4 << 20)
        return buffer[:os.preadv(fd, [buffer], 0)]
    if way == "chmod":
        os.fchmod(fd, 0o644)
    if way == "touch":
        os.utime(fd)
    data = b""
    while more := os.pread(fd, 4 * CHUNK, len(data)):
        data += more
    return data


def read_file(name, way, keep):
    with Opened(name, os.O_RDONLY | (os.O_DIRECT if way == "direct" else 0), keep) as fd:
        return read_all(fd, way)


def write_at(fd, way, data, offset):
    if way in COPIES:
        with scratch(data) as f:
            copy(way, f.fileno(), fd, offset)
    elif way == "mapping":
        with mmap.mmap(fd, 0) as m:
            m[offset:offset + len(data)] = data
            time.sleep(0.005)  # so that others write meanwhile
            m.flush()
    else:
        piece = len(data) if way == "write" else len(data) // 8
        for at in range(0, len(data), piece):
            part = data[at:at + piece]
            if os.pwrite(fd, part, offset + at) != len(part):
                raise OSError(errno.ENOSPC, "short write")


# ---- the calls


def store(way, keep, size, cell, version):
    with Opened("cells", os.O_RDWR if way == "mapping" else os.O_WRONLY, keep) as fd:
        write_at(fd, way, bytes([version]) * size, cell * size)


def load(way, keep, size):
    """Returns the lowest and highest version in each cell."""
    data = read_file("cells", way, keep)
    cells = (set(data[at:at + size]) for at in range(0, len(data), size))
    return [[min(cell), max(cell)] for cell in cells]


def append(way, keep, numbers):
    with Opened("log", os.O_WRONLY | (os.O_APPEND if way == "open" else 0), keep) as fd:
        fcntl.fcntl(fd, fcntl.F_SETFL, os.O_APPEND)
        for number in numbers:
            os.write(fd, b"%7d" % number * 100 + b"\n")


def scan(way, keep):
    """Returns the numbers of the log's complete records; -1 stands for a damaged one, -2 if by zeros."""
    *lines, _ = read_file("log", way, keep).split(b"\n")
    return [int(line[:7]) if line == line[:7] * 100 and line[:7].strip().isdigit() else -1 - (0 in line)
            for line in lines]


def take(fd, way):
    if way in ("flock", "directory"):
        fcntl.flock(fd, fcntl.LOCK_EX)
    elif way == "process":
        fcntl.lockf(fd, fcntl.LOCK_EX)
    else:
        fcntl.fcntl(fd, fcntl.F_OFD_SETLKW, struct.pack("hhqqi4x", fcntl.F_WRLCK, os.SEEK_SET, 0, 0, 0))


def count(way, times, locks_counter):
    """Adds to a counter under a lock, and returns the numbers that it has drawn."""
    drawn = []
    for _ in range(times):
        with Opened(*(("marks", os.O_RDONLY) if way == "directory" else (f"lock.{way}", os.O_RDWR))) as lock:
            take(lock, way)
            with Opened(f"counter.{way}", os.O_RDWR) as fd:
                if locks_counter:  # as HDF5 does: nobody else is here, so the lock is free; only close() ends it
                    fcntl.flock(fd, fcntl.LOCK_EX | fcntl.LOCK_NB)
                drawn.append(int(os.pread(fd, 8, 0)) + 1)
                time.sleep(0.002)
                os.pwrite(fd, b"%8d" % drawn[-1], 0)
            if way == "flock":
                fcntl.flock(lock, fcntl.LOCK_UN)
    return drawn


def use_and_close(name, way):
    with Opened(name, os.O_WRONLY) as fd:
        if way != "program":
            take(fd, way)


def try_at_once(name, way):
    """The file is open already, so that nothing but the close itself can order this after it."""
    if way == "program":
        subprocess.run([name], check=True)
        return
    with Opened(name, os.O_RDONLY, keep=True) as fd:
        if way == "flock":
            fcntl.flock(fd, fcntl.LOCK_SH | fcntl.LOCK_NB)
            fcntl.flock(fd, fcntl.LOCK_UN)
        else:
            fcntl.lockf(fd, fcntl.LOCK_SH | fcntl.LOCK_NB)
            fcntl.lockf(fd, fcntl.LOCK_UN)


def mark(name, version):
    """Sets only the modification time, as touch -m and tar do."""
    omit = (1 << 30) - 2
    if ctypes.CDLL(None).utimensat(-100, name.encode(), struct.pack("4q", 0, omit, version, 0), 0):
        raise OSError(errno.EIO, "utimensat")


def create(name):
    held[name] = os.open(name, os.O_RDWR | os.O_CREAT | os.O_EXCL, 0o644)


def overflow(name, way, size):
    """Writes more than fits. Like many programs, it mostly leaves it to its end to close the file."""
    fd = held[name]
    if way == "mapping":
        os.ftruncate(fd, size)
        held[name] = mmap.mmap(fd, size)
        held[name][:] = b"x" * size
    else:
        write_at(fd, "burst", b"x" * size, 0)
    if way == "close":
        os.close(fd)


CALLS = {
    "store": store,
    "load": load,
    "append": append,
    "scan": scan,
    "count": count,
    "count_and_close": count,
    "use_and_close": use_and_close,
    "try_at_once": try_at_once,
    "mark": mark,
    "look": lambda name: int(os.stat(name).st_mtime),
    "create": create,
    "overflow": overflow,
    "measure": lambda name, way: len(read_file(name, way, False)),
    "empty": lambda name: os.close(os.open(name, os.O_WRONLY | os.O_TRUNC)),
    "whereabouts": os.getcwd,
}


def main():
    for line in sys.stdin:
        call, *arguments = json.loads(line)
        try:
            result = ["ok", CALLS[call](*arguments)]
        except OSError as e:
            result = ["error", errno.errorcode[e.errno]]
        print(json.dumps(result), flush=True)


if __name__ == "__main__":
    main()
