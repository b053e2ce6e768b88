#!/usr/bin/python3
"""A job with sockets of every kind inside its own network. It prints "ready", waits for the file "stop", checks that
the sockets are as they were, and prints "ok"."""
import os
import socket
import struct
import threading
import time
from socket import IPPROTO_IP, IPPROTO_IPV6, IPPROTO_TCP, SOL_SOCKET

SO_MAX_PACING_RATE = 47
GROUP = socket.inet_aton("239.1.2.3")
OPTIONS = [
    (IPPROTO_TCP, socket.TCP_USER_TIMEOUT, struct.pack("i", 654321)),
    (IPPROTO_TCP, socket.TCP_NOTSENT_LOWAT, struct.pack("i", 4321)),
    (IPPROTO_TCP, socket.TCP_CONGESTION, b"reno" + bytes(12)),
    (IPPROTO_TCP, socket.TCP_KEEPIDLE, struct.pack("i", 77)),
    (IPPROTO_IPV6, socket.IPV6_TCLASS, struct.pack("i", 0x20)),
    (SOL_SOCKET, socket.SO_KEEPALIVE, struct.pack("i", 1)),
]


def pair(listener):
    client = socket.create_connection(listener.getsockname()[:2])
    return client, listener.accept()[0]


def fill(conn):
    """Sends until the buffers at both ends are full, and returns the number of bytes."""
    conn.setblocking(False)
    count = 0
    try:
        while True:
            count += conn.send(b"x" * 4096)
    except BlockingIOError:
        conn.setblocking(True)
        return count


def read_all(conn):
    with conn.makefile("rb") as stream:
        return stream.read()


def send_until_stop(conn):
    conn.setsockopt(SOL_SOCKET, socket.SO_SNDBUF, 1 << 18)
    while not os.path.exists("stop"):
        conn.sendall(b"x" * 4096)
    conn.shutdown(socket.SHUT_WR)


socket.setdefaulttimeout(60)
listeners = [socket.create_server(("127.0.0.1", 0)), socket.create_server(("::1", 0), family=socket.AF_INET6)]
full = [(client, server, fill(client)) for client, server in map(pair, listeners)]
# The kernel goes on sending this one's data, slowly, while the job is frozen.
paced = pair(listeners[0])
paced[0].setsockopt(SOL_SOCKET, SO_MAX_PACING_RATE, 2000000)
trickle = threading.Thread(target=send_until_stop, args=(paced[0],))
trickle.start()
trickled = []
drain = threading.Thread(target=lambda: trickled.append(len(read_all(paced[1]))))
drain.start()
half_closed = [pair(listener) for listener in listeners]
for client, server in half_closed:
    client.sendall(b"question")
    client.shutdown(socket.SHUT_WR)
closed = pair(listeners[0])
closed[0].sendall(b"last words")
for end in closed:
    end.shutdown(socket.SHUT_WR)
tuned = pair(listeners[1])
for option in OPTIONS:
    tuned[0].setsockopt(*option)
waiting = [socket.create_connection(listener.getsockname()[:2]) for listener in listeners]
for client in waiting:
    client.sendall(b"waiting")
deferring = socket.create_server(("127.0.0.1", 0))
deferring.setsockopt(IPPROTO_TCP, socket.TCP_DEFER_ACCEPT, 600)
deferral = deferring.getsockopt(IPPROTO_TCP, socket.TCP_DEFER_ACCEPT)
half_open = socket.create_connection(deferring.getsockname())

abstract = socket.socket(socket.AF_UNIX)
abstract.bind("\0inside")
abstract.listen()
unix_client = socket.socket(socket.AF_UNIX)
unix_client.connect("\0inside")
unix_server = abstract.accept()[0]
unix_client.sendall(b"unix")

member = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
member.bind(("", 5000))
member.setsockopt(IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, GROUP + bytes(4))
buffer_size = member.getsockopt(SOL_SOCKET, socket.SO_RCVBUF)
sender = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
sender.sendto(b"unread", ("127.0.0.1", 5000))

print("ready", flush=True)
while not os.path.exists("stop"):
    time.sleep(0.02)

drain.join()
assert trickled and trickled[0] and trickled[0] % 4096 == 0, trickled
for client, server, count in full:
    client.shutdown(socket.SHUT_WR)
    assert read_all(server) == b"x" * count
for client, server in half_closed:
    assert read_all(server) == b"question"
    server.sendall(b"answer")
    server.close()
    assert read_all(client) == b"answer"
assert [read_all(end) for end in closed] == [b"", b"last words"]
for level, name, value in OPTIONS:
    assert tuned[0].getsockopt(level, name, len(value)) == value, name
for listener, client in zip(listeners, waiting):
    server, peer = listener.accept()
    assert peer == client.getsockname() and server.recv(100) == b"waiting"
    server.sendall(b"accepted")
    assert client.recv(100) == b"accepted"
assert deferring.getsockopt(IPPROTO_TCP, socket.TCP_DEFER_ACCEPT) == deferral
half_open.sendall(b"at last")
assert deferring.accept()[0].recv(100) == b"at last"
assert unix_server.recv(100) == b"unix"
assert member.recvfrom(100) == (b"unread", ("127.0.0.1", sender.getsockname()[1]))
sender.sendto(b"to the group", (socket.inet_ntoa(GROUP), 5000))
assert member.recv(100) == b"to the group"
deadline = time.monotonic() + 60
while member.getsockopt(SOL_SOCKET, socket.SO_RCVBUF) != buffer_size:
    assert time.monotonic() < deadline, "the receive buffer stays enlarged"
    time.sleep(0.05)
print("ok")
