#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Keeps files open in several ways. Whenever the number in the file "ask" changes, writes that number to "log"
and "data", and prints the contents of "data", a mapping and two directories."""
import mmap
import os
import time

top = os.getcwd()
log = os.open("log", os.O_WRONLY | os.O_APPEND)
data = os.open("data", os.O_RDWR)
fd = os.open("map", os.O_RDONLY)
mapping = mmap.mmap(fd, 0, prot=mmap.PROT_READ)
os.close(fd)
directory = os.open("dir", os.O_RDONLY)
os.chdir("cwd")

last = "0"
while last != "end":
    with open(top + "/ask", encoding="ascii") as f:
        number = f.read().strip()
    if number not in ("", last):
        os.write(log, (number + "\n").encode())
        os.pwrite(data, number.encode(), 10)
        print(number, os.pread(data, 4, 0).decode(), mapping[:3].decode(), os.listdir(directory),
              os.listdir("."), flush=True)
        last = number
    time.sleep(0.02)
