"""Checks that processes on several nodes can share memory through a mapped file, directly and through SQLite's WAL.

usage: shared.py DIRECTORY…    the same directory through several paths
"""
import fcntl
import mmap
import os
import sqlite3
import struct
import sys

ways = sys.argv[1:]
ROUNDS = 200


def in_each_way(work):
    """Runs work(number, directory) in one process for each path."""
    pids = []
    for number, way in enumerate(ways):
        pid = os.fork()
        if pid == 0:
            work(number, way)
            os._exit(0)
        pids.append(pid)
    for pid in pids:
        assert os.waitpid(pid, 0)[1] == 0


def word(memory, number, more=0):
    value = struct.unpack_from("=I", memory, 4 * number)[0] + more
    if more:
        struct.pack_into("=I", memory, 4 * number, value)
    return value


def count_words(number, way):
    """Increments a common word under a common lock, and its own word under its own lock."""
    f = os.open(way + "/words", os.O_RDWR)
    memory = mmap.mmap(f, 4096)
    for i in range(ROUNDS):
        for lock, at in (0, 0), (1 + number, 1 + number):
            fcntl.lockf(f, fcntl.LOCK_EX, 1, lock)
            value = word(memory, at, 1)
            assert at == 0 or value == i + 1, f"{way}: {value} after {i + 1} rounds"
            fcntl.lockf(f, fcntl.LOCK_UN, 1, lock)


def add_rows(number, way):
    db = sqlite3.connect(way + "/db", timeout=60, isolation_level=None)
    for i in range(ROUNDS // 4):
        db.execute("begin immediate")
        db.execute("update total set n = n + 1")
        db.execute("insert into row values (?, ?)", (number, i))
        db.execute("commit")


def look_at_rows(way, end):
    """Checks that a concurrent reader sees only whole transactions."""
    db = sqlite3.connect(way + "/db", timeout=60, isolation_level=None)
    n = 0
    while n < end:
        n, rows = db.execute("select n, (select count(*) from row) from total").fetchone()
        assert n == rows, f"{way}: {n} transactions, {rows} rows"


with open(ways[-1] + "/words", "wb") as f:
    f.write(bytes(4096))
in_each_way(count_words)
with open(ways[-1] + "/words", "rb") as f:
    memory = f.read()
got = [word(memory, i) for i in range(1 + len(ways))]
assert got == [ROUNDS * len(ways)] + [ROUNDS] * len(ways), got

db = sqlite3.connect(ways[-1] + "/db")
assert db.execute("pragma journal_mode=wal").fetchone() == ("wal",)
db.executescript("create table total (n int); insert into total values (0); create table row (who int, i int);")
db.close()
rows = ROUNDS // 4 * len(ways)
readers = []
for way in ways:
    pid = os.fork()
    if pid == 0:
        look_at_rows(way, rows)
        os._exit(0)
    readers.append(pid)
in_each_way(add_rows)
for pid in readers:
    assert os.waitpid(pid, 0)[1] == 0
db = sqlite3.connect(ways[0] + "/db")
assert db.execute("select n, (select count(*) from row) from total").fetchone() == (rows, rows)
assert db.execute("pragma integrity_check").fetchone() == ("ok",)
