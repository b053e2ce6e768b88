#!/usr/bin/python3
"""Clients of netserver.py that check every byte: netclient.py KIND HOST PORT.

A client prints "started" when it is under way, goes on until the file "stop" exists in its directory, and then prints
a line "ok ...". Any error ends it with a traceback.
"""
import errno
import os
import select
import socket
import struct
import sys
import threading
import time

from netserver import pattern

TIMEOUT = 60


def connect(address, command=b""):
    conn = socket.create_connection(address, TIMEOUT)
    conn.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    conn.sendall(command)
    return conn


def going():
    return not os.path.exists("stop")


def wait_for_stop():
    print("started", flush=True)
    while going():
        time.sleep(0.02)


def check_stream(conn):
    """Reads the pattern up to its end, and returns the number of bytes."""
    count = 0
    while data := conn.recv(len(pattern(count, 1 << 18))):
        assert data == pattern(count, len(data)), f"wrong bytes after {count}"
        count += len(data)
    return count


def who(address):
    with connect(address, b"who\n") as conn:
        print(conn.makefile().readline().strip() or sys.exit("no answer"))


def release(address):
    connect(address, b"release\n").close()


def stream(address):
    """Sends the pattern at up to 60 MB/s, and reads it back."""
    conn, sent, received = connect(address, b"echo\n"), 0, []
    reader = threading.Thread(target=lambda: received.append(check_stream(conn)))
    reader.start()
    print("started", flush=True)
    while going():
        sent += conn.send(pattern(sent, 1 << 18))
        time.sleep(0.004)
    conn.shutdown(socket.SHUT_WR)
    reader.join()
    assert received == [sent], (received, sent)
    print("ok", sent, "bytes")


def pingpong(address):
    """Also prints each pause of over 10 ms, and how often TCP had to retransmit."""
    conn, count = connect(address, b"echo\n"), 0
    print("started", flush=True)
    while going():
        before, count = time.monotonic(), count + 1
        conn.sendall(b"%016d" % count)
        assert conn.recv(16) == b"%016d" % count
        if (pause := time.monotonic() - before) > 0.01:
            print("pause", round(pause * 1e6), flush=True)
        time.sleep(0.001)
    print("ok", count, "round trips")


def requests(address):
    """Opens a connection for each request, in four threads, and counts the answers of each replica."""
    answers, errors = {}, []

    def ask():
        try:
            while going():
                with connect(address, b"who\n") as conn:
                    replica = conn.makefile().read().split()[1]
                answers[replica] = answers.get(replica, 0) + 1
                time.sleep(0.005)
        except (OSError, IndexError) as error:
            errors.append(error)

    threads = [threading.Thread(target=ask) for _ in range(4)]
    for thread in threads:
        thread.start()
    print("started", flush=True)
    for thread in threads:
        thread.join()
    assert not errors, errors
    print("ok", *(f"{replica}:{count}" for replica, count in sorted(answers.items())))


def udp_socket(address):
    sock = socket.socket(socket.AF_INET6 if ":" in address[0] else socket.AF_INET, socket.SOCK_DGRAM)
    sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4 << 20)
    sock.settimeout(TIMEOUT)
    sock.connect(address)
    return sock


def datagrams(address):
    """Keeps up to 50 numbered datagrams under way; each must come back exactly once."""
    sock, sent, waiting = udp_socket(address), 0, set()
    print("started", flush=True)
    while waiting or going():
        while len(waiting) < 50 and going():
            sent += 1
            waiting.add(sent)
            sock.send(struct.pack("Q", sent) + pattern(sent, 100))
        if waiting:
            data = sock.recv(2000)
            number = struct.unpack_from("Q", data)[0]
            waiting.remove(number)
            assert data[8:] == pattern(number, 100)
            time.sleep(0.0005)
    print("ok", sent, "datagrams")


def unread(address):
    """Sends datagrams of several sizes that the server reads only later."""
    sock, messages = udp_socket(address), [pattern(size, size) for size in (0, 1, 1000, 0, 30000, 17)]
    for message in messages:
        sock.send(message)
    wait_for_stop()
    assert [sock.recv(65536) for _ in messages] == messages
    print("ok")


def unaccepted(address):
    """Makes connections that the server accepts only later: silent, with a command, with data, and half closed."""
    conns = [(connect(address), 0) for _ in range(5)]
    for size in 0, 10, 50000, 400000:
        for ended in False, True:
            conn = connect(address, b"echo\n")
            conn.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 1 << 20)
            conn.sendall(pattern(0, size))
            if ended:
                conn.shutdown(socket.SHUT_WR)
            conns.append((conn, size if ended else -size - 1))
    wait_for_stop()
    for i, (conn, size) in enumerate(conns):
        if i < 5:
            conn.sendall(b"echo\n")
        if i < 5 or size < 0:
            size = max(0, -size - 1)
            conn.sendall(pattern(size, 5000))
            conn.shutdown(socket.SHUT_WR)
            size += 5000
        assert check_stream(conn) == size, f"connection {i}"
    print("ok")


def finished(address):
    """As a job: holds a connection that has ended with unread data, one that was reset, and a refused one."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        broken = socket.create_connection(listener.getsockname())
        with listener.accept()[0] as peer:
            peer.sendall(b"x" * 30000)
            peer.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    conn, refused = connect(address, b"down 30000\n"), socket.socket(socket.AF_INET)
    conn.shutdown(socket.SHUT_WR)
    refused.setblocking(False)
    refused.connect_ex((address[0], 1))
    for sock in conn, broken, refused:
        ended = select.poll()
        ended.register(sock, 0)
        assert ended.poll(TIMEOUT * 1000)
    wait_for_stop()
    assert check_stream(conn) == 30000
    assert broken.recv(65536) == b"x" * 30000
    assert broken.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) == errno.ECONNRESET
    assert refused.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) == errno.ECONNREFUSED
    print("ok")


def slow(address):
    """Asks for less than fits into the server's buffer, so that the server closes, but reads it only later."""
    conn = socket.socket(socket.AF_INET6 if ":" in address[0] else socket.AF_INET)
    conn.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 16384)
    conn.settimeout(TIMEOUT)
    conn.connect(address)
    conn.sendall(b"down 300000\n")
    conn.recv(1, socket.MSG_PEEK)
    wait_for_stop()
    assert check_stream(conn) == 300000
    print("ok")


globals()[sys.argv[1]]((sys.argv[2], int(sys.argv[3])))
