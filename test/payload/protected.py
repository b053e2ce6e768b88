#!/usr/bin/python3
"""Keeps memory that it may not write or read, and commits rows to SQLite. Prints the number of each round until the
file "stop" exists. Then it verifies the rows and the memory, and prints "right".

usage: protected.py KIB-OF-EACH-AREA
"""
import ctypes
import mmap
import os
import sqlite3
import sys
import time
import zlib

libc = ctypes.CDLL(None)


def protect(area, protection):
    address = ctypes.addressof(ctypes.c_char.from_buffer(area))
    assert libc.mprotect(ctypes.c_void_p(address), ctypes.c_size_t(len(area)), protection) == 0


def make_area(flags, protection):
    area = mmap.mmap(-1, int(sys.argv[1]) << 10, flags)
    area.write(os.urandom(len(area)))
    checksum = zlib.crc32(area)
    protect(area, protection)
    return area, checksum


def verify(areas):
    for area, checksum in areas:
        protect(area, mmap.PROT_READ)
        assert zlib.crc32(area) == checksum, "the memory has changed"


def connect():
    return sqlite3.connect("results", isolation_level=None)


def numbers():
    status = os.stat("results")
    return status.st_dev, status.st_ino


areas = [make_area(flags, protection)
         for flags in (mmap.MAP_PRIVATE, mmap.MAP_SHARED) for protection in (mmap.PROT_READ, 0)]
db = connect()
db.executescript("pragma journal_mode=wal; create table t(x)")
first = numbers()
rounds = 0
while not os.path.exists("stop"):
    # Under other numbers, this connection would remove the log from under the first one.
    other = connect()
    other.execute("insert into t values(1)")
    other.close()
    db.execute("insert into t values(2)")
    rounds += 1
    print(rounds, flush=True)
    time.sleep(0.2)
db.close()
rows = connect().execute("select count(*) from t").fetchone()[0]
assert rows == 2 * rounds, f"{rows} of {2 * rounds} rows remain"
assert numbers() == first, "the file has other numbers"
verify(areas)
print("right")
