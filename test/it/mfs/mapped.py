"""Maps a file on the mount (first path), and checks the mappings against the file at home (second path)."""
import ctypes
import fcntl
import mmap
import os
import sys

path, home = sys.argv[1:]
size = 1 << 20
with open(home, "wb") as f:
    f.write(b"h" * size)
f = os.open(path, os.O_RDWR)
m = mmap.mmap(f, size)
assert m[:] == b"h" * size
m[5000:5003] = b"abc"
m.flush()
assert open(home, "rb").read()[4999:5004] == b"habch"
p = mmap.mmap(f, size, flags=mmap.MAP_PRIVATE)
p[0:1] = b"p"
assert os.pread(f, 1, 0) == b"h" and p[0:1] == b"p"
# A new mapping shows what was changed at home meanwhile.
with open(home, "r+b") as g:
    g.seek(100)
    g.write(b"new")
n = os.open(path, os.O_RDONLY)
r = mmap.mmap(n, size, prot=mmap.PROT_READ)
assert r[99:104] == b"hnewh", r[99:104]
m[200:203] = b"end"
m.close()
os.close(f)
os.fsync(os.open(path, os.O_RDWR))
assert open(home, "rb").read()[200:203] == b"end"
# A store to a mapping of an O_APPEND descriptor changes the file in place instead of appending.
a = os.open(path, os.O_RDWR | os.O_APPEND)
m = mmap.mmap(a, size)
m[300:303] = b"app"
m.flush()
data = open(home, "rb").read()
assert len(data) == size and data[299:304] == b"happh", (len(data), data[299:304])


def punch(fd, length):
    keep_size_and_punch_hole = 3
    assert ctypes.CDLL(None).fallocate(fd, keep_size_and_punch_hole, ctypes.c_long(100), ctypes.c_long(length)) == 0


def cut(fd, length):
    os.ftruncate(fd, 100)
    os.ftruncate(fd, length)


def clear_at_home(fd, length):
    with open(home + ".again", "r+b") as g:
        g.write(bytes(length))
    os.fstat(fd)


# A program that starts its result again stores the same bytes as before. They must arrive, although an old copy of the
# page has them already. mosix-mfs takes copies of a locked file, and of the first pages of any other.
for clear in punch, cut, clear_at_home:
    for locks in False, True:
        with open(home + ".again", "wb") as g:
            g.write(b"r" * size)
        f = os.open(path + ".again", os.O_RDWR)
        if locks:
            fcntl.lockf(f, fcntl.LOCK_EX)
        m = mmap.mmap(f, size)
        m.madvise(mmap.MADV_RANDOM)
        assert all(m[at] == ord("r") for at in range(0, size, 4096))
        clear(f, size)
        assert m[100] == 0
        m[:] = b"r" * size
        m.flush()
        lost = open(home + ".again", "rb").read().count(0)
        assert not lost, (clear.__name__, locks, lost)
        m.close()
        os.close(f)
        os.unlink(path + ".again")

# Home clears a flag that the program sets again and again.
with open(home + ".flag", "wb", buffering=0) as g:
    g.write(bytes(4096))
m = mmap.mmap(os.open(path + ".flag", os.O_RDWR), 4096)
for turn in range(5):
    m[0] = 1
    m.flush()
    with open(home + ".flag", "r+b", buffering=0) as g:
        assert g.read(1) == b"\1", turn
        os.pwrite(g.fileno(), b"\0", 0)

# fstat() shows the true time, and makes sendfile() read anew, even if two writes get the same time.
with open(home + ".sent", "wb", buffering=0) as g:
    f = os.open(path + ".sent", os.O_RDONLY)
    pipe = os.pipe()
    for turn in range(200):
        os.pwrite(g.fileno(), b"%8d" % turn, 0)
        assert os.fstat(f).st_mtime_ns == os.fstat(g.fileno()).st_mtime_ns, turn
        os.sendfile(pipe[1], f, 0, 8)
        assert os.read(pipe[0], 8) == b"%8d" % turn, turn

# One process counts in a mapped header. Another writes records to that page, past the page cache.
with open(home + ".records", "wb") as g:
    g.write(bytes(4096))
m = mmap.mmap(os.open(path + ".records", os.O_RDWR), 4096)
writer = os.fork()
if not writer:
    f = os.open(path + ".records", os.O_WRONLY)
    for at in range(8, 4096):
        os.pwrite(f, b"r", at)
    os.close(f)
    os._exit(0)
while not os.waitpid(writer, os.WNOHANG)[0]:
    m[0] = (m[0] + 1) % 256
m.flush()
lost = 4096 - 8 - open(home + ".records", "rb").read()[8:].count(b"r")
assert not lost, lost
