"""Sends malformed requests to the test's mosix-mfsd, which must refuse them or disconnect, and keep running."""
import errno
import os
import random
import struct
import sys

from peer import (CREATE, EVENTS, GETATTR, HELLO, LINK, LOOKUP, MKDIR, OPEN, OPENDIR, PARENT, PATCH, PING, READ,
                  READDIR, RENAME, REPLY, ROOT, SYMLINK, UNLINK, WRITE, Peer, protocol_of, string)

SOCK, HOME, FILE_SYSTEM = sys.argv[1:]

p = Peer(SOCK)
inside = p.call(LOOKUP, b"srv")[1][:40]
assert inside != ROOT

# Names that are not exactly one path component are refused.
for name in (b"", b".", b"..", b"/", b"../etc", b"srv/x", b"/etc/passwd", b"a\0b", b"\0"):
    for op in (LOOKUP, MKDIR, UNLINK, 20, 25):
        err, _ = p.call(op, name, node=inside)
        assert err == errno.EINVAL, (name, op, err)
    assert p.call(CREATE, name, node=inside, file=1, a=os.O_RDWR, b=0o600)[0] == errno.EINVAL
    assert p.call(SYMLINK, string(name) + string(b"x"), node=inside)[0] == errno.EINVAL
    assert p.call(LINK, inside + string(name), node=inside)[0] == errno.EINVAL
    for names in ((name, b"x"), (b"x", name)):
        assert p.call(RENAME, inside + string(names[0]) + string(names[1]), node=inside)[0] == errno.EINVAL
assert p.call(LOOKUP, b"n" * 256, node=inside)[0] == errno.ENAMETOOLONG

# The parent of the root is the root.
assert p.call(PARENT)[1][:40] == ROOT
up = inside
for _ in range(5):
    err, body = p.call(PARENT, node=up)
    up = body[:40]
assert up == ROOT

# Symbolic links are never followed by the server.
os.symlink("/", HOME + "/srv/out")
err, body = p.call(LOOKUP, b"out", node=inside)
assert err == 0
assert p.call(LOOKUP, b"etc", node=body[:40])[0] == errno.ENOTDIR
assert p.call(OPEN, node=body[:40], file=2)[0] == errno.ELOOP
assert p.call(OPENDIR, node=body[:40], file=2)[0] in (errno.ELOOP, errno.ENOTDIR)
os.unlink(HOME + "/srv/out")

# Pipes and devices are not opened.
os.mkfifo(HOME + "/srv/pipe")
os.mknod(HOME + "/srv/zero", 0o20666, os.makedev(1, 5))
for name in (b"pipe", b"zero"):
    body = p.call(LOOKUP, name, node=inside)[1]
    assert p.call(OPEN, node=body[:40], file=2)[0] == errno.ENXIO
    assert p.call(CREATE, name, node=inside, file=2, a=os.O_RDWR, b=0o600)[0] == errno.ESTALE
os.unlink(HOME + "/srv/pipe")
os.unlink(HOME + "/srv/zero")

# Files that are not open, file numbers that are in use, and sizes that are too large.
for op in (READ, WRITE, READDIR, 39, 40, 62):
    assert p.call(op, file=77, b=10, a=1)[0] == errno.EBADF, op
assert p.call(43, file=77, a=1)[0] == 0  # FLUSH releases locks, and there are none
assert p.call(CREATE, b"f", node=inside, file=5, a=os.O_RDWR, b=0o600)[0] == 0
assert p.call(OPEN, node=p.call(LOOKUP, b"f", node=inside)[1][:40], file=5)[0] == errno.EEXIST
assert p.call(READ, file=5, b=1 << 30)[0] == errno.EINVAL
assert p.call(READ, file=5, a=1 << 63, b=1)[0] == errno.EINVAL
assert p.call(WRITE, b"x", file=5, a=(1 << 64) - 1)[0] == errno.EFBIG
assert p.call(PATCH, b"x", file=5, a=(1 << 64) - 1)[0] == errno.EFBIG
for body in (b"x", struct.pack("<II", 0, 2) + b"x", struct.pack("<II", 0, 0xffffffff), struct.pack("<II", 0, 1) + b"xy"):
    assert p.call(PATCH, body, file=5)[0] == errno.EPROTO, body
# A file that is open for reading cannot be patched, even with O_APPEND.
assert p.call(OPEN, node=p.find("srv/f"), file=6, a=os.O_RDONLY | os.O_APPEND)[0] == 0
assert p.call(PATCH, struct.pack("<II", 0, 1) + b"x", file=6)[0] == errno.EBADF
assert p.call(READDIR, file=5, b=4096)[0] == errno.ENOTDIR
assert p.call(999)[0] == errno.ENOSYS
assert p.call(LOOKUP, b"srv", uid=0xffffffff)[0] == errno.EPERM
assert p.call(UNLINK, b"f", node=inside)[0] == 0

# A user who may search a directory, but not read it, cannot watch it.
os.mkdir(HOME + "/srv/shut")
os.chmod(HOME + "/srv/shut", 0o711)
shut = p.call(LOOKUP, b"shut", node=inside)[1][:40]
assert p.call(EVENTS, node=shut, a=0x100, uid=1234, gid=1234)[0] == errno.EACCES
# overlayfs does not report all changes, so the server watches nothing there.
assert p.call(EVENTS, node=shut, a=0x100)[0] == (errno.EOPNOTSUPP if FILE_SYSTEM == "overlayfs" else 0)
assert p.call(EVENTS, node=shut)[0] == 0
os.rmdir(HOME + "/srv/shut")

# Handles that the server never issued.
random.seed(2)
for _ in range(300):
    n = random.choice((0, 8, 12, 16, 24))
    fh = struct.pack("<QBBHI", random.choice((0, 1, struct.unpack("<Q", inside[:8])[0])),
                     random.choice((1, 2, 3)), n, random.choice((0, 1, 2, 0x81)), 0)
    fh += random.randbytes(n) + bytes(24 - n)
    p.call(GETATTR, node=fh)
    p.call(LOOKUP, b"x", node=fh)
    p.call(OPEN, node=fh, file=9)
assert p.call(PING)[0] == 0

# Invalid frames end the connection.
for bad in (
    lambda q: q.send(PING, length=(1 << 20) + 5000),
    lambda q: q.send(PING, flags=REPLY),
    lambda q: q.send(LOOKUP, b"srv", node=b"\xff" * 40),
    lambda q: q.send(LOOKUP, b"srv", node=struct.pack("<QBBHI24s", 0, 0, 0, 0, 0, b"x")),
):
    q = Peer(SOCK)
    bad(q)
    assert q.is_closed()
q = Peer(SOCK, hello=False)
q.send(LOOKUP, b"srv")
assert q.is_closed()
q = Peer(SOCK, hello=False)
q.send(HELLO, struct.pack("<IB", protocol_of(SOCK), 0))
assert q.is_closed()
for other in (protocol_of(SOCK) - 1, protocol_of(SOCK) + 1):
    q = Peer(SOCK, hello=False)
    assert q.greet(other).err == errno.EPROTONOSUPPORT
    assert q.is_closed()

# Truncated bodies, and random bytes.
for op in range(70):
    if op == 46:  # MAPPED, here an answer without a question; it gets no reply
        p.send(op, a=random.getrandbits(64), b=1)
    if op in (1, 2, 3, 46):
        continue
    for n in (0, 1, 7, 39, 40, 41, 64):
        q = p.call(op, random.randbytes(n), node=inside, uid=1001, gid=1001, file=3, a=random.getrandbits(64))
for _ in range(50):
    q = Peer(SOCK, hello=random.random() < 0.7)
    try:
        q.s.sendall(random.randbytes(random.randrange(1, 3000)))
    except ConnectionError:
        pass
    q.s.close()
assert Peer(SOCK).call(PING)[0] == 0
