#!/usr/bin/env python3
"""slow_client.py KIND FILE: a client of mosixd that leaves it something slow. Touches "left" then, and stays.

It opens FILE, touches "opened", and waits for "hung": FILE's server must no longer answer then.
"""
import os
import socket
import struct
import sys
import time
from pathlib import Path

JOB_START = 64
HAS_FD = 1


def await_file(name):
    while not os.path.exists(name):
        time.sleep(0.02)


def lingering_socket():
    """Returns a socket whose last close() waits, because its peer reads nothing."""
    s = socket.create_connection(listener.getsockname())
    s.setblocking(False)
    try:
        while True:
            s.send(bytes(65536))
    except BlockingIOError:
        s.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 1000))
    return s


def send_last_reference(to, data, s):
    socket.send_fds(to, [data], [s.fileno()])
    s.close()


kind = sys.argv[1]
file = os.open(sys.argv[2], os.O_RDONLY | os.O_CLOEXEC)
listener = socket.create_server(("127.0.0.1", 0))
Path("opened").touch()
await_file("hung")
daemon = socket.socket(socket.AF_UNIX)
daemon.connect("/run/mosix/control.sock")
daemon.sendall(struct.pack("<IHH4B", 4, 1, 0, 0x08, 2, 0x22, 0))  # a Hello of protocol 2
empty_start = struct.pack("<IHH", 0, JOB_START, HAS_FD)
if kind == "file":
    socket.send_fds(daemon, [empty_start], [file] * 8)
elif kind == "bundle":
    ours, bundle = socket.socketpair()
    send_last_reference(ours, b"x", lingering_socket())
    send_last_reference(daemon, empty_start, bundle)
elif kind == "unread":
    daemon.sendall(b"\xff" * 100000)
    send_last_reference(daemon, b"x", lingering_socket())
Path("left").touch()
if kind == "exec":
    os.execv("/bin/true", ["true"])
await_file("done")
