#!/usr/bin/python3
"""A pool's workers use the objects of a Manager, over unix sockets."""
import functools
import multiprocessing

from collatz import TASKS, longest


def record(rows, total, lock, task):
    length = longest(task)
    rows.append((task, length))
    with lock:
        total.value += length


if __name__ == "__main__":
    with multiprocessing.Manager() as server:
        rows, total = server.list(), server.Value("i", 0)
        with multiprocessing.Pool(8) as workers:
            workers.map(functools.partial(record, rows, total, server.Lock()), TASKS)
        print(total.value, sorted(rows))
