"""Checks descriptors that the server does not know (fifos, sockets, O_PATH) after their files are deleted.

usage: deleted.py DIRECTORY SAME-DIRECTORY-AT-HOME
"""
import os
import socket
import stat
import sys

os.chdir(sys.argv[1])
home = sys.argv[2]


def make_socket(name):
    with socket.socket(socket.AF_UNIX) as s:
        s.bind(name)


def replace(name):
    open("other", "w").close()
    os.rename("other", name)


def unlink_at_home(name):
    os.unlink(f"{home}/{name}")


def check(make, flags, remove):
    make("x")
    os.lchown("x", 1001, 2001)
    fd = os.open("x", flags | os.O_NOFOLLOW)
    before = os.fstat(fd)
    remove("x")
    after = os.fstat(fd)
    assert after.st_nlink == 0, after
    for field in "st_mode", "st_ino", "st_uid", "st_gid", "st_size":
        assert getattr(after, field) == getattr(before, field), (before, after)
    assert os.fstatvfs(fd).f_blocks == os.statvfs(".").f_blocks
    if stat.S_ISLNK(after.st_mode) and remove != unlink_at_home:
        assert os.readlink("", dir_fd=fd) == "target"
    os.close(fd)
    if remove == replace:
        os.unlink("x")
    assert not os.path.lexists("x")


for how in os.unlink, replace, unlink_at_home:
    check(os.mkfifo, os.O_RDWR, how)
    check(make_socket, os.O_PATH, how)
    check(lambda name: os.symlink("target", name), os.O_PATH, how)
for how in os.unlink, replace:
    check(lambda name: os.mknod(name, stat.S_IFREG | 0o640), os.O_PATH, how)
check(os.mkdir, os.O_PATH, os.rmdir)
