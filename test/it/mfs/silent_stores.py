"""Changes a file through a mapping so that its times stay the same, and checks what jobs read afterwards.

usage: silent_stores.py DIRECTORY MOSIX-RUN...

The server must delegate a file at most one second after its last change.
"""
import mmap
import os
import subprocess
import sys
import tempfile
import time

# For each line of its input, a job opens the file anew, and prints its first word as it reads it and as it maps it.
READER = """
import mmap, sys
for _ in sys.stdin:
    with open(sys.argv[1], "rb") as f, mmap.mmap(f.fileno(), 0, prot=mmap.PROT_READ) as m:
        print(f.read(4).decode(), m[:4].decode(), flush=True)
"""


def start_reader(path):
    return subprocess.Popen([*sys.argv[2:], "python3", "-c", READER, path], stdin=subprocess.PIPE,
                            stdout=subprocess.PIPE, text=True)


def check(reader, word):
    print(file=reader.stdin, flush=True)
    got = reader.stdout.readline().split()
    assert got == [word, word], f"a job has read {got} instead of {word}"


def end(reader):
    reader.stdin.close()
    assert reader.wait() == 0


def map_file(path):
    with open(path, "r+b") as f:
        return mmap.mmap(f.fileno(), 0, trackfd=False)


def store(mapping, word):
    assert mapping[:4] != word.encode()
    mapping[:4] = word.encode()


def main(path):
    running = start_reader(path)
    with map_file(path) as mapping:
        for word in "ant.", "bee.":
            store(mapping, word)
            check(running, word)
        store(mapping, "cat.")
        new = start_reader(path)
        check(new, "cat.")
        end(new)
        store(mapping, "dog.")
    # The writer is gone, so the next open begins a delegation, and the one after it needs no server.
    time.sleep(max(0, int(os.stat(path).st_ctime) + 2 - time.time()))
    check(running, "dog.")
    check(running, "dog.")
    with map_file(path) as mapping:
        store(mapping, "eel.")
    check(running, "eel.")
    end(running)


fd, name = tempfile.mkstemp(dir=sys.argv[1])
try:
    os.write(fd, bytes(4096))
    os.close(fd)
    main(name)
finally:
    os.unlink(name)
