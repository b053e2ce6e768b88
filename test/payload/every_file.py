#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""usage: every_file.py KIND...

Holds a file of each KIND in the working directory and prints "ready". For each SIGUSR1 it checks all of them, and
prints a line: "right", or the kinds that are wrong."""
import ctypes
import mmap
import os
import select
import signal
import socket
import stat
import struct
import sys

CREATE = os.O_RDWR | os.O_CREAT


def writes_through(writer, reader):
    """Returns a check that READER finds what is written to the descriptor WRITER."""
    def check():
        data = os.urandom(8)
        os.pwrite(writer, data, 0)
        return reader() == data
    return check


def contents(name):
    with open(name, "rb") as f:
        return f.read(8)


def plain():
    return writes_through(os.open("plain", CREATE, 0o600), lambda: contents("plain"))


def read_only():
    """cp and git write to files that they have created without write permission."""
    same = writes_through(os.open("read-only", CREATE, 0o400), lambda: contents("read-only"))
    closed = os.open("closed", CREATE, 0)
    os.unlink("closed")
    same_deleted = writes_through(closed, lambda: os.pread(closed, 8, 0))
    return lambda: same() and same_deleted() and stat.S_IMODE(os.stat("read-only").st_mode) == 0o400


def mapped():
    fd = os.open("mapped", CREATE, 0o600)
    os.ftruncate(fd, 4096)
    memory = mmap.mmap(fd, 4096)
    return writes_through(fd, lambda: memory[:8])


def directory():
    os.mkdir("directory", 0o700)
    os.symlink("nowhere", "directory/link")
    fd = os.open("directory", os.O_RDONLY)
    link = os.open("directory/link", os.O_PATH | os.O_NOFOLLOW)
    return lambda: os.listdir(fd) == ["link"] and os.readlink("", dir_fd=link) == "nowhere"


def deleted():
    """Open twice and mapped, and with a mode that would be dangerous for a file of root."""
    first = os.open("deleted", CREATE, 0o600)
    os.write(first, b"x" * 65536)
    second = os.open("deleted", os.O_RDWR)
    memory = mmap.mmap(second, 4096)
    program = os.open("deleted-program", CREATE, 0o600)
    os.write(program, b"no program")
    os.fchmod(program, 0o4755)
    os.unlink("deleted")
    os.unlink("deleted-program")
    by_descriptor = writes_through(first, lambda: os.pread(second, 8, 0))
    by_mapping = writes_through(first, lambda: memory[:8])
    return lambda: (by_descriptor() and by_mapping() and os.fstat(first).st_nlink == 0
                    and (os.fstat(program).st_uid, os.fstat(program).st_mode) == (os.getuid(), 0o104755))


def deleted_with_directory():
    os.makedirs("gone/too")
    fd = os.open("gone/too/file", CREATE, 0o600)
    os.unlink("gone/too/file")
    os.removedirs("gone/too")
    same = writes_through(fd, lambda: os.pread(fd, 8, 0))
    return lambda: same() and not os.path.exists("gone")


def other_name():
    fd = os.open("first-name", CREATE, 0o600)
    os.link("first-name", "second-name")
    os.unlink("first-name")
    return writes_through(fd, lambda: contents("second-name"))


def fifo():
    os.mkfifo("fifo", 0o600)
    fd = os.open("fifo", os.O_RDWR)
    os.write(fd, b"waits")
    return lambda: os.read(fd, 5) == b"waits" and os.write(fd, b"waits")


def unix_socket():
    server = socket.create_server("socket", family=socket.AF_UNIX)
    second = socket.create_server("second-socket", family=socket.AF_UNIX)
    pair = socket.socketpair()

    def check():
        with socket.socket(socket.AF_UNIX) as client:
            client.connect("second-socket")
            second.accept()[0].close()
        with socket.socket(socket.AF_UNIX) as client:
            client.connect("socket")
            server.accept()[0].close()
            peers = {struct.unpack("3i", s.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))[1:]
                     for s in (client, *pair)}
        return os.stat("socket").st_uid == os.getuid() and peers == {(os.getuid(), os.getgid())}
    return check


def watch():
    libc = ctypes.CDLL(None)
    os.mkdir("watched", 0o700)
    fd = libc.inotify_init()
    assert libc.inotify_add_watch(fd, b"watched", 0x100) >= 0  # IN_CREATE

    def check():
        os.mkdir("watched/new")
        os.rmdir("watched/new")
        return select.select([fd], [], [], 30)[0] and b"new" in os.read(fd, 4096)
    return check


def shared_memory():
    os.mkdir("/dev/shm/closed")
    os.mkdir("/dev/shm/read-only")
    fds = [os.open(name, CREATE, 0) for name in ("/dev/shm/closed/file", "/dev/shm/read-only/file")]
    os.chmod("/dev/shm/closed", 0)
    os.chmod("/dev/shm/read-only", 0o555)
    os.symlink("/etc", "/dev/shm/link")
    same = writes_through(os.open("/dev/shm/open", CREATE, 0o400), lambda: contents("/dev/shm/open"))
    return lambda: (same() and all(os.fstat(fd).st_nlink == 1 for fd in fds) and os.path.isdir("/dev/shm/link")
                    and os.lstat("/dev/shm/link").st_uid == os.getuid())


def kernel():
    """Files that the kernel provides, some of which only their process may open."""
    names = "/proc/self/environ", "/proc/self/fd", "/proc/1/status", "/dev/zero"
    fds = [os.open(name, os.O_RDONLY) for name in names]
    master, slave = os.openpty()
    return lambda: all(os.fstat(fd) for fd in fds) and os.write(slave, b"x") and os.read(master, 1) == b"x"


def main():
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
    checks = {kind: globals()[kind]() for kind in sys.argv[1:]}
    print("ready", flush=True)
    while signal.sigwait([signal.SIGUSR1]):
        print(" ".join(kind for kind, check in checks.items() if not check()) or "right", flush=True)


main()
