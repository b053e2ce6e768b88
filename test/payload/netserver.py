#!/usr/bin/python3
"""A server for the tests of mosix-run --net; netclient.py is its client. It prints "ready" when it listens.

TCP port 80 reads one line with a command:
  who        answers with the client's address and MOSIX_REPLICA
  echo       returns all that follows
  down N     sends N bytes of the pattern and closes at once
  release    makes the ports 81, 82 and 91 work
TCP ports 81 and 82 (with TCP_DEFER_ACCEPT and a small buffer) do the same, but accept nothing before "release".
UDP port 90 returns each datagram; so does port 91, after "release".
"""
import os
import random
import socket
import threading

BLOCK = random.Random(1).randbytes(1000003)
released = threading.Event()


def pattern(offset, size):
    """Returns up to size bytes of an endless stream."""
    start = offset % len(BLOCK)
    return BLOCK[start:start + size]


def serve(conn, peer):
    with conn, conn.makefile("rb") as lines:
        conn.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        command, *args = lines.readline().split() or [b""]
        if command == b"who":
            conn.sendall(f"{peer[0].removeprefix('::ffff:')} {os.environ.get('MOSIX_REPLICA', '-')}\n".encode())
        elif command == b"release":
            released.set()
        elif command == b"down":
            sent = 0
            while sent < int(args[0]):
                sent += conn.send(pattern(sent, int(args[0]) - sent))
        elif command == b"echo":
            while data := lines.read1(1 << 18):
                conn.sendall(data)


def accept_all(listener, late):
    if late:
        released.wait()
    while True:
        threading.Thread(target=serve, args=listener.accept(), daemon=True).start()


def return_datagrams(sock, late):
    if late:
        released.wait()
    while True:
        sock.sendto(*sock.recvfrom(65536))


def main():
    for port in 80, 81, 82:
        listener = socket.create_server(("::", port), family=socket.AF_INET6, dualstack_ipv6=True, backlog=1024)
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 1 << 20)
        if port == 82:
            listener.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 50000)
            listener.setsockopt(socket.IPPROTO_TCP, socket.TCP_DEFER_ACCEPT, 600)
        threading.Thread(target=accept_all, args=(listener, port != 80), daemon=True).start()
    for port in 90, 91:
        sock = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM)
        sock.bind(("::", port))
        threading.Thread(target=return_datagrams, args=(sock, port != 90), daemon=True).start()
    print("ready", flush=True)
    threading.Event().wait()


if __name__ == "__main__":
    main()
