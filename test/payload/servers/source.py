#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
# source.py HOST PORT - sends random bytes at 256 kbit/s to icecast's /live, and copies them to the file "progress".
# Ends when the file ../stop exists.
import base64
import os
import socket
import sys
import time

server = socket.create_connection((sys.argv[1], int(sys.argv[2])), timeout=60)
server.sendall(b"PUT /live HTTP/1.1\r\nHost: n1\r\nContent-Type: audio/mpeg\r\nAuthorization: Basic %s\r\n\r\n"
               % base64.b64encode(b"source:test"))
answer = server.recv(4096)
assert b" 200 " in answer, answer
with open("progress", "wb", buffering=0) as sent:
    while not os.path.exists("../stop"):
        block = os.urandom(1600)
        sent.write(block)
        server.sendall(block)
        time.sleep(0.05)
