#!/usr/bin/python3
"""A TCP server without SO_REUSEADDR, and its clients.

usage: port_pair.py serve ADDRESS PORT
       port_pair.py bind|who|echo|reset|hold|flood|close ADDRESS PORT

The server listens again after "close" when it gets SIGUSR1.
"""
import os
import signal
import socket
import struct
import sys
import threading

mode, address = sys.argv[1], (sys.argv[2], int(sys.argv[3]))
family = socket.AF_INET6 if ":" in address[0] else socket.AF_INET


def say(text):
    print(text, flush=True)


def listen():
    s = socket.socket(family)
    s.bind(address)
    s.listen()
    return s


def user_of_peer(s):
    ports = ["%04X" % end[1] for end in (s.getpeername(), s.getsockname())]
    for table in "tcp", "tcp6":
        with open("/proc/net/" + table) as f:
            for row in map(str.split, f):
                if [row[1][-4:], row[2][-4:]] == ports:
                    return row[7]


def read_all(s):
    data = bytearray()
    try:
        while chunk := s.recv(1 << 16):
            data += chunk
    except ConnectionResetError:
        data += b"(reset)"
    return data


def reset_on_close(s, on):
    s.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", on, 0))


def answer(s, request):
    with s:
        if request == "who":
            s.sendall(user_of_peer(s).encode())
        elif request == "echo":
            s.sendall(read_all(s))
        elif request == "reset":
            s.sendall(b"half")
        elif request == "hold":
            s.sendall(b".")
            say(read_all(s).decode())
        reset_on_close(s, request == "reset")
        while request == "flood":
            s.sendall(bytes(1 << 16))


def serve():
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
    listener = listen()
    say("ready")
    while True:
        s = listener.accept()[0]
        reset_on_close(s, True)  # if the server is killed before its answer
        request = s.recv(8, socket.MSG_WAITALL).decode().strip()
        if request != "close":
            threading.Thread(target=answer, args=(s, request)).start()
            continue
        listener.close()
        answer(s, "reset")
        say("refused" if socket.socket(family).connect_ex(address) else "connected")
        signal.sigwait([signal.SIGUSR1])
        listener = listen()


def ask():
    s = socket.create_connection(address, 30)
    s.sendall(mode.ljust(8).encode())
    if mode == "echo":
        data = os.urandom(8 << 20)
        s.sendall(data)
        s.shutdown(socket.SHUT_WR)
        sys.exit(read_all(s) != data)
    if mode in ("hold", "flood"):
        s.recv(1)
        say("ready")
    if mode == "flood":
        signal.pause()
    say(read_all(s).decode())


{"serve": serve, "bind": listen}.get(mode, ask)()
