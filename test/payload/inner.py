#!/usr/bin/python3
"""Holds TCP connections to itself, with unread data, and checks them whenever the file "go" appears.

inner.py PORT: one of the connections is at PORT, whose listener is closed.
"""
import os
import socket
import sys
import time


def pair(listener, host):
    client = socket.create_connection((host, listener.getsockname()[1]))
    client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    client.setsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, 77000)
    return client, listener.accept()[0]


def describe(s):
    options = (socket.TCP_NODELAY, socket.TCP_USER_TIMEOUT)
    return s.getsockname(), s.getpeername(), [s.getsockopt(socket.IPPROTO_TCP, o) for o in options]


def expect(s, data):
    assert s.recv(len(data), socket.MSG_WAITALL) == data


def send_window(s):
    return int.from_bytes(s.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 232)[228:], sys.byteorder)


def stream(a, b):
    data = os.urandom(8 << 20)
    if not os.fork():
        a.sendall(data)
        os._exit(0)
    expect(b, data)
    os.wait()


both = socket.create_server(("::", 0), family=socket.AF_INET6, dualstack_ipv6=True)
pairs = [pair(both, "127.0.0.1"), pair(both, "::1")]
with socket.create_server(("127.0.0.1", int(sys.argv[1]))) as closed:
    pairs += [pair(closed, "127.0.0.1"), pair(closed, "127.0.0.1")]
ends = pairs + [(b, a) for a, b in pairs]
before = [describe(a) for a, _ in ends]
while True:
    unread = [os.urandom(i * 5000) for i in range(len(ends))]
    for (a, _), data in zip(ends, unread):
        a.sendall(data)
    print("ready", flush=True)
    while not os.path.exists("go"):
        time.sleep(0.05)
    os.remove("go")
    assert [describe(a) for a, _ in ends] == before
    for (a, b), data in zip(ends, unread):
        assert send_window(a) > 0
        a.sendall(b"more")
        expect(b, data + b"more")
    stream(*ends[0])
    stream(*ends[-1])
