#!/usr/bin/python3
"""A pool in a Jupyter kernel inherits the kernel's sockets, eventfds, epoll sets and history database."""
from jupyter_client.manager import run_kernel

CELL = """
import multiprocessing, collatz
with multiprocessing.Pool(8) as workers:
    print(workers.map(collatz.longest, range(128), 2))
"""


def main():
    with run_kernel(startup_timeout=300) as client:
        assert client.execute_interactive(CELL, allow_stdin=False)["content"]["status"] == "ok"


main()
