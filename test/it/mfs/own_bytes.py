"""The steps of home_bytes.t, in which a program at home and a job on n2 use one file. Run it on n1.

    own_bytes.py STEP
"""
import errno
import fcntl
import mmap
import os
import subprocess
import sys
import threading
import time

PAGE = 4096


class Job:
    """Evaluates lines of Python on another node."""

    def __init__(self, node="n2"):
        loop = "import fcntl, mmap, os, sys\nfor line in sys.stdin: print(repr(eval(line)), flush=True)"
        self.process = subprocess.Popen(["mosix-run", "-n", node, "python3", "-c", loop], stdin=subprocess.PIPE,
                                        stdout=subprocess.PIPE, text=True)

    def send(self, line):
        print(line, file=self.process.stdin, flush=True)

    def answer(self):
        return eval(self.process.stdout.readline() or "'the job has ended'")

    def __call__(self, line):
        self.send(line)
        return self.answer()

    def control(self, command, *arguments):
        done = subprocess.run(["mosixctl", command, str(self.process.pid), *arguments], capture_output=True, text=True)
        return done.stdout + done.stderr


def expect(got, want):
    if got != want:
        sys.exit(f"{got!r:.300} instead of {want!r:.300}")


def long_write():
    """Linux sets the mtime when a write begins, so the job must not keep what it reads during that."""
    size = 128 << 20
    with open("file", "w+b", buffering=0) as f:
        f.truncate(size)
        job = Job()
        fd = job("os.open('file', os.O_RDONLY)")
        last = f"os.pread({fd}, 1, {size - 1})"
        for value in (b"a", b"b", b"c"):
            before = os.stat("file").st_mtime_ns
            writer = threading.Thread(target=os.pwrite, args=(f.fileno(), value * size, 0))
            writer.start()
            while os.stat("file").st_mtime_ns == before:
                pass
            job(last)
            writer.join()
            expect(job(last), value)


def same_mtime():
    """As rsync --inplace --times does."""
    with open("file", "w+b", buffering=0) as f:
        job = Job()
        fd = job("os.open('file', os.O_RDONLY)")
        for value in (b"a", b"b"):
            os.pwrite(f.fileno(), value, 0)
            os.utime("file", (1e9, 1e9))
            expect(job(f"os.pread({fd}, 1, 0)"), value)


def turns():
    """Several writes fall into one tick of the clock."""
    with open("file", "w+b", buffering=0) as f:
        job = Job()
        fd = job("os.open('file', os.O_RDONLY)")
        for n in range(1000, 1500):
            os.pwrite(f.fileno(), b"%d" % n, 0)
            expect(job(f"os.pread({fd}, 4, 0)"), b"%d" % n)


def large_mapping():
    """The job maps the file first, and alone. It has more pages than its node keeps copies of."""
    pages = 12000
    with open("file", "wb") as f:
        f.truncate(pages * PAGE)
    job = Job()
    job("(m := mmap.mmap(os.open('file', os.O_RDWR), 0)) and 0")
    job(f"m.__setitem__(slice(0, None, {PAGE}), b'a' * {pages})")
    with open("file", "r+b", buffering=0) as f:
        job(f"m.__setitem__(slice(2, None, {PAGE}), b'c' * {pages})")
        for page in range(pages):
            os.pwrite(f.fileno(), b"b", page * PAGE + 1)
        job("m.flush()")
        expect({os.pread(f.fileno(), 3, page * PAGE) for page in range(pages)}, {b"abc"})


def busy_mapper():
    """The job faults its pages in again while home's open still waits for their write-back."""
    pages = 2048
    with open("file", "wb") as f:
        f.truncate(pages * PAGE)
    job = Job()
    job("(m := mmap.mmap(os.open('file', os.O_RDWR), 0)) and 0")
    job(f"m.__setitem__(slice(0, None, {PAGE}), b'a' * {pages})")
    job.send(f"[m.__setitem__(slice(0, None, {PAGE}), b'a' * {pages})"
             " for _ in iter(lambda: os.access('done', 0), True)] and 0")
    with open("file", "r+b", buffering=0) as f:
        for page in range(pages):
            os.pwrite(f.fileno(), b"b", page * PAGE + 1)
        open("done", "w").close()
        job.answer()
        job("m.flush()")
        expect({os.pread(f.fileno(), 2, page * PAGE) for page in range(pages)}, {b"ab"})


def writer_moves():
    """Two jobs of one node write the file, so that node is its only writer until one of them leaves."""
    pages = 256
    with open("file", "wb") as f:
        f.truncate(pages * PAGE)
    mapper, writer = Job(), Job()
    fd = writer("os.open('file', os.O_WRONLY)")
    mapper("(m := mmap.mmap(os.open('file', os.O_RDWR), 0)) and len(m[:])")
    said = writer.control("migrate", "home")
    expect("n1" in said and "mosixctl:" not in said or said, True)
    writer(f"os.pwrite({fd}, b'b', {(pages - 1) * PAGE + 1})")
    mapper(f"m.__setitem__({(pages - 1) * PAGE}, ord('a')) or m.flush()")
    with open("file", "rb") as f:
        expect(os.pread(f.fileno(), 2, (pages - 1) * PAGE), b"ab")


def hidden_mapper():
    """A client that has the file open must not hide home's mapping from the next one."""
    with open("file", "w+b") as f:
        f.truncate(PAGE)
        with mmap.mmap(f.fileno(), 0):
            job = Job()
            job("os.open('file', os.O_WRONLY)")
            job("exec('def attempt():\\n try: mmap.mmap(os.open(\"file\", os.O_RDWR), 0)\\n"
                " except OSError as e: return e.errno')")
            expect(job("attempt()"), errno.ENODEV)


def directory_lock():
    fd = os.open(".", os.O_RDONLY)
    job = Job()
    job("fcntl.flock(os.open('.', os.O_RDONLY), fcntl.LOCK_SH)")
    said = job.control("migrate", "n2")
    expect(f"holds a lock on the directory {os.getcwd()}" in said or said, True)
    try:
        fcntl.flock(fd, fcntl.LOCK_EX | fcntl.LOCK_NB)
        sys.exit("home gets the lock too")
    except BlockingIOError:
        pass


def snapshot():
    """../copy is a copy of this disk's blocks, in which the files have the same handles."""
    job = Job()
    expect(job("[open(name).read() for name in ('../copy/file', 'file')]"), ["old\n"] * 2)
    with open("file", "w") as f:
        f.write("new\n")
    os.chmod("file", 0o600)
    open("later", "w").close()
    expect(job("open('file').read(), os.stat('file').st_mode & 0o777, 'later' in os.listdir()"), ("new\n", 0o600, True))
    expect(job("open('../copy/file').read()"), "old\n")


def subvolumes():
    """The job watches a directory on each of two subvolumes, and on another disk."""
    directories = ["subvolume", "second", "/srv/own"]
    job = Job()
    job("(libc := __import__('ctypes').CDLL(None)) and (fd := libc.inotify_init1(os.O_NONBLOCK))")
    for directory in directories:
        job(f"libc.inotify_add_watch(fd, b'{directory}', 0x100)")
    for number, directory in enumerate(directories):
        name, deadline = f"seen{number}", time.monotonic() + 60
        while not job(f"__import__('select').select([fd], [], [], 0.1)[0] and b'{name}' in os.read(fd, 65536)"):
            expect(time.monotonic() < deadline or f"no event from {directory}", True)
            open(f"{directory}/{name}.{time.monotonic()}", "w").close()  # a new watch takes a moment


globals()[sys.argv[1]]()
