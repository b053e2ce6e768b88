"""Keeps one connection to a job's echo server busy until its own input ends. Prints "ok", or what went wrong.

usage: client.py ADDRESS PORT
"""
import itertools
import select
import signal
import socket
import struct
import sys
import time


def connect():
    while True:
        try:
            return socket.create_connection((sys.argv[1], int(sys.argv[2])))
        except OSError:
            time.sleep(0.5)


def main():
    signal.alarm(1500)  # a lost job neither accepts nor closes a connection
    connection = connect()
    # After a power cut, a socket that lingers would keep the node's network alive.
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    answers = connection.makefile("rb")
    for number in itertools.count():
        is_last = select.select([0], [], [], 0)[0]
        line = b"%d\n" % number
        try:
            connection.sendall(line)
            answer = answers.readline()
        except OSError as error:
            sys.exit(f"broken: {error}")
        if answer != line:
            sys.exit(f"WRONG: {answer} instead of {line}" if answer else "broken: closed")
        if is_last:
            print("ok")
            return
        time.sleep(0.1)


main()
