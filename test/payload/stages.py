#!/usr/bin/python3
"""Runs each argument as Python code. After the Nth it creates the directory doneN; the next waits for the file goN."""
import os
import sys
import time

names = {"os": os}
for number, code in enumerate(sys.argv[1:]):
    while number and not os.path.exists(f"go{number}"):
        time.sleep(0.05)
    exec(code, names)
    sys.stdout.flush()
    os.makedirs(f"done{number + 1}", exist_ok=True)
