"""A minimal client of mosix-mfsd, with which tests send requests in any order, including malformed ones."""
import functools
import os
import select
import socket
import struct

HDR = struct.Struct("<IHHQIIIIQQQQ")
ROOT = bytes(40)
REPLY, REPLAY, SAME_SESSION = 1, 2, 32
HELLO, PING = 1, 2
LOOKUP, PARENT, GETATTR, SETATTR, READLINK, ACCESS = 10, 11, 12, 13, 14, 15
MKDIR, SYMLINK, LINK, UNLINK, RENAME = 21, 22, 23, 24, 26
OPEN, CREATE, OPENDIR, RELEASE, READ, WRITE, READDIR, FLUSH, PATCH = 30, 31, 34, 35, 36, 37, 38, 43, 44
SETLK = 61
DELEGATE, RECALLED, EVENTS = 70, 71, 73
RECALL, EVENT = 0x8000, 0x8001


class Reply:
    def __init__(self, head, body):
        _, self.op, self.flags, self.xid, self.err, *_, self.a, self.b, self.c = HDR.unpack(head[:64])
        self.node = head[64:]
        self.body = body


@functools.cache
def protocol_of(path):
    """The server names its number when it refuses another."""
    return struct.unpack_from("<I", Peer(path, hello=False).greet(0).body)[0]


class Peer:
    def __init__(self, path, hello=True, session=None):
        self.s = socket.socket(socket.AF_UNIX)
        self.s.settimeout(10)
        self.s.connect(path)
        self.xid = 0
        self.came = []  # messages that were received but not yet consumed
        self.session = session or os.urandom(16)
        if hello:
            assert self.greet(protocol_of(path)).err == 0

    def greet(self, protocol):
        return self.answer(self.send(HELLO, struct.pack("<IIQ16sII32x", protocol, 0, 0, self.session, 9, 0)))

    def send(self, op, body=b"", node=ROOT, file=0, a=0, b=0, c=0, uid=0, gid=0, length=None, flags=0):
        """Sends a request and returns its number (xid)."""
        self.xid += 1
        n = len(body) if length is None else length
        self.s.sendall(HDR.pack(n, op, flags, self.xid, 0, uid, gid, 0o22, file, a, b, c) + node + body)
        return self.xid

    def read(self, size):
        data = b""
        while len(data) < size:
            got = self.s.recv(size - len(data))
            if not got:
                raise EOFError
            data += got
        return data

    def next(self, is_wanted):
        """Returns the first message for which @is_wanted is true, and queues the others."""
        for r in self.came:
            if is_wanted(r):
                self.came.remove(r)
                return r
        while True:
            head = self.read(104)
            r = Reply(head, self.read(HDR.unpack(head[:64])[0]))
            if is_wanted(r):
                return r
            self.came.append(r)

    def answer(self, xid):
        return self.next(lambda r: r.flags == REPLY and r.xid == xid)

    def told(self, op):
        """Returns the next message of type @op that is not a reply, such as a recall or an event."""
        return self.next(lambda r: r.flags == 0 and r.op == op)

    def has_come(self, seconds):
        """Returns true if data arrives within @seconds."""
        return bool(select.select([self.s], [], [], seconds)[0])

    def call(self, op, body=b"", **kw):
        r = self.answer(self.send(op, body, **kw))
        return r.err, r.body

    def find(self, path):
        """Looks up @path and returns its handle."""
        node = ROOT
        for name in path.encode().split(b"/"):
            err, body = self.call(LOOKUP, name, node=node)
            assert err == 0, (path, os.strerror(err))
            node = body[:40]
        return node

    def is_closed(self):
        try:
            self.read(1)
        except (EOFError, ConnectionError):
            return True
        return False


def string(s):
    return struct.pack("<H", len(s)) + s
