#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Leaves the input that the arguments name unread, prints "ready", and checks the input once the file "go" exists."""
import ctypes
import errno
import os
import select
import socket
import struct
import sys

from odd import gate

SO_PEERNAME = 28


def hung_up(s):
    p = select.poll()
    p.register(s, 0)
    p.poll()
    return s


def ended_connection(address, data, reset):
    """Returns a client whose server has sent data and closed."""
    family = socket.AF_INET6 if ":" in address else socket.AF_INET
    client = socket.socket(family)
    client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 200000)
    with socket.create_server((address, 0), family=family, dualstack_ipv6=":" in address) as listener:
        client.connect(listener.getsockname())
        with listener.accept()[0] as server:
            server.sendall(data)
            if data:
                client.recv(len(data), socket.MSG_PEEK | socket.MSG_WAITALL)
            if reset:
                server.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            else:
                client.shutdown(socket.SHUT_WR)
    return hung_up(client)


def rest_of(s):
    """Returns what is left to read, the error that follows it or 0, and the error of a write."""
    data, error = b"", 0
    try:
        while more := s.recv(65536):
            data += more
    except OSError as e:
        error = e.errno
    try:
        s.send(b"x")
    except OSError as e:
        return data, error, e.errno
    return data, error, 0


def connections(address):
    """Holds TCP connections that have ended in every way."""
    data = os.urandom(100000)
    wanted = {
        ended_connection(address, b"", False): (b"", 0),
        ended_connection(address, data, False): (data, 0),
        ended_connection("::ffff:" + address, data, False): (data, 0),
        ended_connection(address, data, True): (data, errno.ECONNRESET),
        ended_connection(address, b"", True): (b"", errno.ECONNRESET),
    }
    on_loopback = ended_connection("127.0.0.2", b"", False)
    wanted[on_loopback] = b"", 0
    names = on_loopback.getsockname(), on_loopback.getsockopt(socket.SOL_SOCKET, SO_PEERNAME, 16)
    with socket.socket() as deaf:
        deaf.bind((address, 0))
        refused = socket.socket()
        refused.setblocking(False)
        refused.connect_ex(deaf.getsockname())
        wanted[hung_up(refused)] = b"", errno.ECONNREFUSED
    gate()
    assert (on_loopback.getsockname(), on_loopback.getsockopt(socket.SOL_SOCKET, SO_PEERNAME, 16)) == names
    for i, (s, rest) in enumerate(wanted.items()):
        got = rest_of(s)
        assert got == (*rest, errno.EPIPE), (i, len(got[0]), got[1:])


def port(number):
    """Holds an ended connection from a port, and tries to listen there once another user does."""
    client = socket.socket()
    client.bind(("127.0.0.1", int(number)))
    client.connect(client.getsockname())
    client.shutdown(socket.SHUT_WR)
    hung_up(client)
    gate()
    ctypes.CDLL(None).connect(client.fileno(), bytes(16), 16)  # AF_UNSPEC
    try:
        client.listen()
    except OSError:
        return
    assert client.getsockname()[1] != int(number)


def urgent():
    """Holds an ended connection with data on both sides of an urgent byte."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        client = socket.create_connection(listener.getsockname())
        with listener.accept()[0] as server:
            server.send(b"abc!", socket.MSG_OOB)
            server.send(b"def")
            client.shutdown(socket.SHUT_WR)
    hung_up(client)
    gate()
    assert rest_of(client)[0] == b"abcdef"


def datagram_socket(name=None):
    s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    s.settimeout(60)
    if name:
        s.bind(name)
    return s


def senders():
    """Holds datagrams from all kinds of senders, at a path and at an abstract name, and a reply at a client."""
    prefix = b"\0unread-" + os.urandom(8).hex().encode()
    servers = [datagram_socket("server"), datagram_socket(prefix + b"server")]
    clients = [datagram_socket(n)
               for n in (prefix + b"closed", "first", None, prefix + b"held", os.path.abspath("last"))]
    clients[1].connect("server")
    sent = [(data, c) for c in clients for data in (os.urandom(100), b"")][1:]
    for server in servers:
        for data, client in sent:
            client.sendto(data, server.getsockname())
    wanted = [(data, client.getsockname() or None) for data, client in sent]
    servers[0].sendto(b"reply", "first")
    clients[0].close()
    gate()
    for server in servers:
        got = [server.recvfrom(200) for _ in wanted]
        assert got == wanted, got
    assert clients[1].recvfrom(200) == (b"reply", "server")
    assert not select.select(servers + clients[1:], [], [], 0)[0]


def unlinked(shm="home"):
    """Keeps clients connected to a socket whose name now belongs to a file."""
    server, clients = datagram_socket("server"), [datagram_socket(), datagram_socket("client")]
    for client in clients:
        client.connect("server")
        client.send(b"before")
    os.unlink("server")
    with open("server", "w", encoding="ascii") as f:
        f.write("kept")
    gate()
    for client in clients:
        client.send(b"after")
    got = [server.recvfrom(10) for _ in range(4)]
    assert got == [(data, name) for data in (b"before", b"after") for name in (None, "client")], got
    with open("server", encoding="ascii") as f:
        assert f.read() == "kept"
    names = os.listdir("/dev/shm")
    if shm == "own":
        assert not names, names
    else:  # Other programs use home's /dev/shm too.
        assert not [name for name in names if "mosix" in name], names


def hidden():
    """Holds a datagram that cannot move behind one that can."""
    server = datagram_socket("server")
    for name in None, "closed":
        with datagram_socket(name) as client:
            client.sendto(b"x", "server")
    gate()
    assert [server.recvfrom(1, socket.MSG_PEEK)[1] for _ in range(2)] == [None, None]
    assert [server.recvfrom(1)[1] for _ in range(2)] == [None, "closed"]


def records():
    """Holds an empty record between two others, from a peer that has closed."""
    reader, writer = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    sent = [b"first", b"", b"last"]
    for data in sent:
        writer.send(data)
    writer.close()
    gate()
    assert [reader.recv(10) for _ in sent] == sent


def credentials():
    """Holds a datagram with its sender's credentials behind an empty one."""
    server = datagram_socket("server")
    server.setsockopt(socket.SOL_SOCKET, socket.SO_PASSCRED, 1)
    with datagram_socket() as client:
        for data in b"", b"command":
            client.sendto(data, "server")
    gate()
    for _ in range(2):
        assert struct.unpack("iII", server.recvmsg(10, 100)[1][0][2])[1] == os.getuid()


def own_credentials():
    """Holds a datagram from a socket that attaches credentials, and asks for them only later."""
    server, client = datagram_socket("server"), datagram_socket("client")
    client.setsockopt(socket.SOL_SOCKET, socket.SO_PASSCRED, 1)
    client.sendto(b"command", "server")
    gate()
    server.setsockopt(socket.SOL_SOCKET, socket.SO_PASSCRED, 1)
    assert struct.unpack("iII", server.recvmsg(10, 100)[1][0][2])[1] == os.getuid()


def empty(kind):
    """Holds an empty datagram between two others, reads them, and waits for the file "again"."""
    if kind == "pair":
        server, client = socket.socketpair(socket.AF_UNIX, socket.SOCK_DGRAM)
    else:
        server, client = datagram_socket(b"\0unread-" + os.urandom(8).hex().encode()), datagram_socket()
        client.connect(server.getsockname())
    sent = [b"first", b"", b"last"]
    for data in sent:
        client.send(data)
    gate()
    assert [server.recv(10) for _ in sent] == sent
    print("read", flush=True)
    while not os.path.exists("again"):
        select.select([], [], [], 0.05)


if __name__ == "__main__":
    globals()[sys.argv[1]](*sys.argv[2:])
