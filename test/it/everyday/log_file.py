#!/usr/bin/python3
"""Workers write to the log that their parent has opened."""
import logging
import multiprocessing

from collatz import TASKS, longest


def work(task):
    logging.warning("%d: %d", task, longest(task))


if __name__ == "__main__":
    logging.basicConfig(filename="log", filemode="w")
    with multiprocessing.Pool(8) as workers:
        workers.map(work, TASKS, 1)
    with open("log") as log:
        print(*sorted(log))
