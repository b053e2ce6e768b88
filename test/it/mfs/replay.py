"""Checks that callers do not notice lost replies. The server carries out each operation, and then drops the
connection ("error") or dies ("kill") before it replies.

usage: replay.py DIRECTORY FAIL-FILE error|kill"""
import os
import sys

path, fail, how = sys.argv[1:]
os.chdir(path)


def with_lost_reply(fn, *args, **kw):
    """Runs one operation and makes the server lose its reply."""
    with open(fail + ".new", "w") as f:
        f.write(how)
    os.rename(fail + ".new", fail)
    result = fn(*args, **kw)
    if how == "error":
        os.unlink(fail)
    else:
        assert not os.path.exists(fail), "the server did not die"
    return result


with_lost_reply(os.mkdir, "d")
with_lost_reply(os.symlink, "target", "s")
f = with_lost_reply(os.open, "f", os.O_RDWR | os.O_CREAT | os.O_EXCL, 0o644)
assert with_lost_reply(os.write, f, b"contents") == 8
with_lost_reply(os.link, "f", "l")
with_lost_reply(os.rename, "f", "r")
with_lost_reply(os.setxattr, "r", "user.a", b"1", os.XATTR_CREATE)
with_lost_reply(os.removexattr, "r", "user.a")
with_lost_reply(os.mkfifo, "p")
with_lost_reply(os.unlink, "l")
with_lost_reply(os.rmdir, "d")
if how == "error":
    a = os.open("r", os.O_WRONLY | os.O_APPEND)
    assert with_lost_reply(os.write, a, b" and more") == 9
    os.close(a)
    assert open("r").read() == "contents and more"
g = with_lost_reply(os.open, "r", os.O_RDONLY)
assert os.read(g, 8) == b"contents"
assert sorted(os.listdir(".")) == ["p", "r", "s"] and os.stat("r").st_nlink == 1
