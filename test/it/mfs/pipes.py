# SPDX-License-Identifier: GPL-2.0-or-later
"""Tests fifos and sockets in a directory. "make" creates and serves them; "use" prints what the caller can access."""
import os
import socket
import sys

MODES = (0o600, 0o666)


def make(top):
    os.umask(0)
    fifos, sockets = [], []
    for mode in MODES:
        os.mkfifo(f"{top}/fifo{mode:o}", mode)
        fifos.append(os.open(f"{top}/fifo{mode:o}", os.O_RDWR))
        os.write(fifos[-1], b"x" * 100)
        sockets.append(socket.socket(socket.AF_UNIX))
        sockets[-1].bind(f"{top}/socket{mode:o}")
        os.chmod(f"{top}/socket{mode:o}", mode)
        sockets[-1].listen()
    print("ready", flush=True)
    sys.stdin.read()


def use(top):
    for mode in MODES:
        fd = os.open(f"{top}/fifo{mode:o}", os.O_RDONLY | os.O_NONBLOCK)
        print(f"fifo{mode:o}: {os.read(fd, 1).decode() or 'nothing'}")
        with socket.socket(socket.AF_UNIX) as s:
            try:
                s.connect(f"{top}/socket{mode:o}")
                print(f"socket{mode:o}: connected")
            except OSError as e:
                print(f"socket{mode:o}: {e.strerror}")


{"make": make, "use": use}[sys.argv[1]](sys.argv[2])
