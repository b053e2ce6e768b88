# SPDX-License-Identifier: GPL-2.0-or-later
"""Checks that system calls give the same results through the mount as at home, errors included.

usage: as_local.py MOUNTED HOME"""
import errno
import os
import stat
import sys
import time

XATTRS = ["user.a", "user.", "user", "trusted.a", "none.a", "user." + "n" * 251]
MODES = [0o6755, 0o6745, 0o4644]


def make(path, data=b"x", flags=os.O_WRONLY, mode=0o644):
    f = os.open(path, flags | os.O_CREAT, mode)
    os.write(f, data)
    os.close(f)


def mode_of(path):
    return oct(os.lstat(path).st_mode)


def times_of(fn):
    """Returns which times of the file "f" the call changes."""
    before = os.stat("f")
    time.sleep(0.03)
    fn()
    after = os.stat("f")
    return [t for t in ("st_atime_ns", "st_mtime_ns", "st_ctime_ns") if getattr(before, t) != getattr(after, t)]


def set_id(mode, fn):
    """Returns the mode of the file "f" after the call."""
    os.chmod("f", mode)
    fn()
    return mode_of("f")


def as_other(fn):
    """Calls @fn as a user who does not own the file."""
    os.setegid(1002)
    os.seteuid(1002)
    try:
        return fn()
    finally:
        os.seteuid(0)
        os.setegid(0)


def opens():
    for flags in (os.O_ACCMODE, os.O_RDWR | os.O_DIRECTORY, os.O_TRUNC, os.O_TMPFILE, os.O_CREAT | os.O_EXCL):
        for path in ("f", "d", "link"):
            yield "open %s %o" % (path, flags), lambda: os.close(os.open(path, flags))


def changes():
    writer = os.open("f", os.O_RDWR)
    for name, fn in {
            "chown nothing": lambda: os.chown("f", -1, -1), "chown": lambda: os.chown("f", 0, 0),
            "write": lambda: os.pwrite(writer, b"x", 0), "truncate": lambda: os.truncate("f", 1),
            "truncate to the same": lambda: os.truncate("f", 1), "allocate": lambda: os.posix_fallocate(writer, 0, 99),
            "allocate the same": lambda: os.posix_fallocate(writer, 0, 9),
            "attribute": lambda: os.setxattr("f", "user.b", b"")}.items():
        yield "times after " + name, lambda: times_of(fn)
        for mode in MODES:
            yield "mode %o after %s" % (mode, name), lambda: set_id(mode, fn)


def others():
    os.chmod("f", 0o666)
    writer = as_other(lambda: os.open("f", os.O_RDWR))
    for name, fn in {
            "write": lambda: os.pwrite(writer, b"x", 0), "truncate": lambda: os.truncate("f", 1),
            "allocate": lambda: os.posix_fallocate(writer, 0, 99)}.items():
        yield "mode after another user's " + name, lambda: set_id(0o6777, lambda: as_other(fn))


def attributes():
    for name in XATTRS:
        yield "set " + name, lambda: os.setxattr("f", name, b"1")
        yield "get " + name, lambda: os.getxattr("f", name)
        yield "remove " + name, lambda: os.removexattr("f", name)
    yield "attribute of a link", lambda: os.setxattr("link", "user.a", b"1", follow_symlinks=False)


def names():
    yield "longest target", lambda: (os.symlink("t" * 4095, "long"), len(os.readlink("long")))
    yield "empty target", lambda: os.symlink("", "empty")
    yield "link to a link", lambda: (os.link("link", "link2", follow_symlinks=False), mode_of("link2"))
    yield "directory onto a file", lambda: os.rename("d", "f")
    yield "file onto a directory", lambda: os.rename("f", "d")
    yield "directory into itself", lambda: os.rename("d", "d/e")
    yield "all bits of a directory", lambda: (os.mkdir("bits", 0o7777), mode_of("bits"))
    yield "all bits of a file", lambda: (make("bits2", mode=0o7777), mode_of("bits2"))
    yield "largest device", lambda: (os.mknod("dev", stat.S_IFCHR, os.makedev(4095, 1048575)), os.stat("dev").st_rdev)
    for second in (-2**31 - 1, -1, 2**32, 2**34, 2**40):
        yield "time %d" % second, lambda: (os.utime("f", (second, second)), os.stat("f").st_mtime)


def removed():
    os.mkdir("gone")
    gone = os.open("gone", os.O_RDONLY)
    os.rmdir("gone")
    yield "list a removed directory", lambda: os.listdir(gone)
    yield "its links", lambda: os.stat(gone).st_nlink
    yield "make a file in it", lambda: os.open("a", os.O_CREAT, dir_fd=gone)
    yield "link into it", lambda: os.link("f", "a", dst_dir_fd=gone)
    os.mkdir("left")
    left = os.open("left", os.O_PATH)
    os.rmdir("left")
    yield "open a removed directory", lambda: os.listdir(os.open(".", os.O_RDONLY, dir_fd=left))


def results(top):
    os.chdir(top)
    os.umask(0o022)
    make("f")
    os.mkdir("d")
    os.symlink("f", "link")
    for kind in (opens, changes, others, attributes, names, removed):
        for name, fn in kind():
            try:
                yield name, fn()
            except OSError as e:
                yield name, errno.errorcode[e.errno]


failed = False
for mounted, home in zip(list(results(sys.argv[1])), list(results(sys.argv[2]))):
    if mounted != home:
        print("%s: %s, at home %s" % (*mounted, home[1]))
        failed = True
sys.exit(failed)
