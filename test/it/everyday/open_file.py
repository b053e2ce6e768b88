#!/usr/bin/python3
"""A pool's workers inherit the file to which their parent writes the results."""
import multiprocessing

from collatz import TASKS, longest

if __name__ == "__main__":
    with open("lengths", "w+") as file, multiprocessing.Pool(8) as workers:
        for length in workers.imap(longest, TASKS):
            print(length, file=file, flush=True)
        file.seek(0)
        print(file.read())
