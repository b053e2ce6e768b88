#!/usr/bin/env python3
"""Runs file operations on its node for a test that drives it. Reads and writes one line of JSON per operation.

    ["op", argument...] -> ["ok", value] or ["error", errno name]
"""
import ctypes
import errno
import json
import mmap
import os
import signal
import stat
import struct
import sys
import time
from concurrent.futures import ThreadPoolExecutor

libc = ctypes.CDLL(None, use_errno=True)
files = {}
maps = {}


def kind(path):
    st = os.lstat(path)
    return [stat.filemode(st.st_mode), st.st_nlink, st.st_size if stat.S_ISREG(st.st_mode) else 0]


def times(path):
    """Returns kind(path), followed by mtime and ctime."""
    st = os.lstat(path)
    return kind(path) + [st.st_mtime_ns, st.st_ctime_ns]


def open_read(path):
    """Opens the file for reading, keeps it open and returns the descriptor."""
    fd = os.open(path, os.O_RDONLY)
    files[fd] = path
    return fd


def open_map(path):
    fd = os.open(path, os.O_RDONLY)
    maps[fd] = mmap.mmap(fd, 0, mmap.MAP_SHARED, mmap.PROT_READ)
    return fd


def read(path):
    with open(path, "rb") as f:
        return f.read().decode()


def write(path, text, flags=os.O_WRONLY | os.O_CREAT | os.O_TRUNC):
    start = time.monotonic()
    fd = os.open(path, flags, 0o644)
    waited = time.monotonic() - start
    os.write(fd, text.encode())
    os.close(fd)
    return waited


def overwrite(path, text):
    return write(path, text, os.O_WRONLY)


def create(path):
    os.close(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o644))


def exchange(a, b):
    if libc.renameat2(-100, a.encode(), -100, b.encode(), 2) != 0:
        raise OSError(ctypes.get_errno(), "renameat2")


def fork_as(uid, op, *args):
    """Runs an operation in a child process as the user @uid."""
    r, w = os.pipe()
    pid = os.fork()
    if pid == 0:
        os.setgroups([])
        os.setgid(uid)
        os.setuid(uid)
        os.write(w, json.dumps(run(op, args)).encode())
        os._exit(0)
    os.close(w)
    with os.fdopen(r) as f:
        answer = json.load(f)
    os.waitpid(pid, 0)
    return answer


def hammer(path, number, count):
    """Creates and removes names as fast as possible while other nodes do the same. Returns the counts of errors."""
    errors = {}
    for i in range(count):
        a, b = f"{path}/{number}.{i % 7}", f"{path}/{number}.{i % 7}.new"
        try:
            write(b, str(i))
            os.rename(b, a)
            if read(a) != str(i):
                return "wrong contents"
            os.path.exists(f"{path}/shared")
            try:
                create(f"{path}/shared")
            except FileExistsError:
                pass
            try:
                os.unlink(f"{path}/shared")
            except FileNotFoundError:
                pass
            os.unlink(a)
        except OSError as e:
            name = errno.errorcode[e.errno]
            errors[name] = errors.get(name, 0) + 1
    return errors


def replace_often(a, b, count):
    for i in range(count):
        write(a, f"{i}")
        os.rename(a, b)


def read_often(path, last, threads):
    """Reads the file in several threads until it contains @last, and returns the number of reads. The file must
    exist at all times.
    """

    def reader(_):
        count = 0
        while read(path) != last:
            os.stat(path)
            count += 1
        return count

    # map() raises a reader's exception in this thread.
    with ThreadPoolExecutor(threads) as pool:
        return sum(pool.map(reader, range(threads)))


def burst(fd, writes):
    """Writes [offset, text] pairs in quick succession."""
    for offset, text in writes:
        if os.pwrite(fd, text.encode(), offset) != len(text):
            raise OSError(errno.ENOSPC, "short write")


def store_mapped(path, offset, text):
    with open(path, "r+b") as f, mmap.mmap(f.fileno(), 0) as m:
        m[offset:offset + len(text)] = text.encode()
        m.flush()


def read_mapped(fd):
    size = os.fstat(fd).st_size
    return mmap.mmap(fd, size, prot=mmap.PROT_READ)[:] if size else b""


def read_direct(fd):
    buffer = mmap.mmap(-1, 1 << 20)
    return buffer[:os.readv(fd, [buffer])]


def read_sent(fd):
    with open(os.memfd_create("sent"), "rb") as f:
        os.sendfile(f.fileno(), fd, 0, os.fstat(fd).st_size)
        return os.pread(f.fileno(), 1 << 20, 0)


READS = {
    "read": lambda fd: b"".join(iter(lambda: os.read(fd, 5000), b"")),
    "pread": lambda fd: os.pread(fd, 1 << 20, 0),
    "mapped": read_mapped,
    "direct": read_direct,
    "sendfile": read_sent,
}


def read_by(path, way):
    fd = os.open(path, os.O_RDONLY | os.O_NONBLOCK | (os.O_DIRECT if way == "direct" else 0))
    try:
        return READS[way](fd).decode()
    finally:
        os.close(fd)


CAPABILITY = struct.pack("<IIIII", 0x02000001, 1 << 10, 0, 0, 0)  # cap_net_bind_service, effective


OPS = {
    "capability": lambda path: os.getxattr(path, "security.capability").hex(),
    "set_capability": lambda path: os.setxattr(path, "security.capability", CAPABILITY),
    "open_with": lambda path, flags: os.open(path, flags, 0o644),
    "burst": burst,
    "fsync": os.fsync,
    "store_mapped": store_mapped,
    "read_by": read_by,
    "read_open": lambda fd: READS["pread"](fd).decode(),
    "inode": lambda path: os.stat(path).st_ino % (1 << 48),  # the upper bits identify the node
    "size": lambda path: os.stat(path).st_size,
    "sizes": lambda path: {e.name: e.stat().st_size for e in os.scandir(path)},
    "xattrs": os.listxattr,
    "set_xattr": lambda path, name: os.setxattr(path, name, b"value"),
    "enter": os.chdir,
    "kind": kind,
    "read": read,
    "write": write,
    "overwrite": overwrite,
    "create": create,
    "open": open_read,
    "pread": lambda fd: os.pread(fd, 4096, 0).decode(),
    "close": lambda fd: os.close(fd),
    "map": open_map,
    "mapped": lambda fd, n: maps[fd][:n].decode(),
    "unlink": os.unlink,
    "mkdir": lambda path: os.mkdir(path, 0o755),
    "rmdir": os.rmdir,
    "symlink": os.symlink,
    "readlink": os.readlink,
    "link": os.link,
    "rename": os.rename,
    "exchange": exchange,
    "chmod": os.chmod,
    "truncate": os.truncate,
    "list": lambda path: sorted(os.listdir(path)),
    "times": times,
    "as": fork_as,
    "hammer": hammer,
    "replace_often": replace_often,
    "read_often": read_often,
    "fstat": lambda fd: os.fstat(fd).st_size,
}


def run(op, args):
    try:
        return ["ok", OPS[op](*args)]
    except OSError as e:
        return ["error", errno.errorcode[e.errno]]


signal.signal(signal.SIGINT, signal.SIG_IGN)
for line in sys.stdin:
    op, *args = json.loads(line)
    print(json.dumps(run(op, args)), flush=True)
