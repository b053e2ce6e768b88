#!/usr/bin/python3
"""A pool chooses its own size."""
import multiprocessing

from collatz import TASKS, longest

if __name__ == "__main__":
    with multiprocessing.Pool() as workers:
        print(workers.map(longest, TASKS))
