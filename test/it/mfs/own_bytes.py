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
FOLLOW = """def follow(size):
    at = zeros = 0
    while at < size:
        with open("file", "rb", 0) as f:
            f.seek(max(at - 5000, 0))
            while data := f.read(1 << 20):
                zeros += data.count(0)
            at = f.tell()
    return zeros"""
ATTEMPT = """def attempt():
    global m
    with open("file"):
        try:
            m = mmap.mmap(os.open("file", os.O_RDWR), 0)
        except OSError as e:
            return e.errno"""


class Job:
    """Evaluates lines of Python on another node."""

    def __init__(self, *options):
        loop = "import fcntl, mmap, os, sys, time\nfor line in sys.stdin: print(repr(eval(line)), flush=True)"
        self.process = subprocess.Popen(["mosix-run", *(options or ["-n", "n2"]), "python3", "-c", loop],
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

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

    def is_at_home(self):
        return self("' / fuse' not in open('/proc/mounts').read()")

    def map(self):
        """Returns None or the error. As in numpy.load(), the file is open for reading too."""
        self(f"exec({ATTEMPT!r}, globals())")
        return self("attempt()")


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


def copied_pages():
    """These calls take pages from the cache without a look at the file's times."""
    with open("file", "w+b", buffering=0) as f:
        job = Job()
        fd, (r, w), copy = job("os.open('file', os.O_RDONLY)"), job("os.pipe()"), job("os.memfd_create('copy')")
        for call in (f"os.read({r}, os.sendfile({w}, {fd}, 0, 1))", f"os.read({r}, os.splice({fd}, {w}, 1, 0))",
                     f"os.pread({copy}, os.sendfile({copy}, {fd}, 0, 1), os.lseek({copy}, 0, 1) - 1)"):
            for value in (b"a", b"b"):
                os.pwrite(f.fileno(), value, 0)
                expect(job(call), value)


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
            expect((job.map(), job.is_at_home()), (None, True))


def new_page():
    with open("file", "wb") as f:
        f.truncate(PAGE)


def mappers_gather():
    """A job that maps a file alone stays. With a second one both come home, and share its memory."""
    new_page()
    first, second = Job(), Job("-n", "n3")
    expect((first.map(), first.is_at_home()), (None, False))
    first("m.__setitem__(0, 1)")
    expect((second.map(), first.is_at_home(), second.is_at_home()), (None, True, True))
    second("m.__setitem__(1, 2)")
    expect(first("m[:2]"), b"\1\2")


def reading_mapper():
    """As LMDB does, both read through a mapping and write with pwrite()."""
    new_page()
    with open("file", "r+b", buffering=0) as f:
        job = Job()
        job("(m := mmap.mmap(os.open('file', os.O_RDWR), 0, prot=mmap.PROT_READ))[0]")
        f.write(b"a")
        expect((job("m[:1]"), job.is_at_home()), (b"a", True))


def grown_file():
    """An open through /proc looks up no name, and so brings the kernel no size."""
    with open("file", "w+b", buffering=0) as f:
        job = Job()
        place = job("os.open('file', os.O_PATH)")
        f.write(b"x" * 5000)
        expect(job(f"os.sendfile(os.pipe()[1], os.open('/proc/self/fd/{place}', os.O_RDONLY), 0, 9000)"), 5000)


def followed_log():
    """One job follows the end of a log to which another on its node appends."""
    open("file", "w").close()
    writer, reader = Job(), Job()
    writer("os.write(fd := os.open('file', os.O_WRONLY | os.O_APPEND), b'x')")
    reader(f"exec({FOLLOW!r}, globals())")
    reader.send("follow(701 * 20 * 1000)")
    writer("[[os.write(fd, b'x' * 701) for _ in range(20)] and time.sleep(0.003) for _ in range(1000)][0]")
    expect(reader.answer(), 0)


def home_maps_later():
    new_page()
    job = Job()
    job.map()
    with open("file", "r+b") as f, mmap.mmap(f.fileno(), 0) as m:
        job("m.__setitem__(0, 1)")
        expect(m[0], 1)


def mapper_stays():
    """The first job cannot come home, so the second one gets an error, and its user hears why."""
    new_page()
    first, second = Job("-L", "-n", "n2"), Job("-n", "n3")
    first.map()
    expect(second.map(), errno.ENODEV)
    second.process.communicate()


def neighbours_stay():
    """Two jobs share a mapping on n2, so neither can move. Balancing puts a third one there, which joins them."""
    new_page()
    deadline = time.monotonic() + 60
    while (third := Job("-b")).is_at_home() and time.monotonic() < deadline:  # until home knows that n2 takes jobs
        third.process.communicate()
    jobs = [Job(), Job(), third]
    for number, job in enumerate(jobs):
        expect(job.map(), None)
        job(f"m.__setitem__({number}, 1)")
    expect([(job("m[:3]"), job.is_at_home()) for job in jobs], [(b"\1\1\1", False)] * 3)


def mapper_after_restart():
    """The test restarts mosix-mfs between the job's open() and its mmap()."""
    new_page()
    with open("file", "r+b") as f, mmap.mmap(f.fileno(), 0) as m:
        job = Job()
        fd = job("os.open('file', os.O_RDWR)")
        open("opened", "w").close()
        while os.path.exists("opened"):
            time.sleep(0.02)
        job(f"mmap.mmap({fd}, 0).__setitem__(0, 1)")
        expect((m[0], job.is_at_home()), (1, True))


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
    job = Job("-n", "n2", "--lock")
    job("(libc := __import__('ctypes').CDLL(None)) and (fd := libc.inotify_init1(os.O_NONBLOCK))")
    for directory in directories:
        job(f"libc.inotify_add_watch(fd, b'{directory}', 0x100)")
    for number, directory in enumerate(directories):
        name, deadline = f"seen{number}", time.monotonic() + 60
        while not job(f"__import__('select').select([fd], [], [], 0.1)[0] and b'{name}' in os.read(fd, 65536)"):
            expect(time.monotonic() < deadline or f"no event from {directory}", True)
            open(f"{directory}/{name}.{time.monotonic()}", "w").close()  # a new watch takes a moment


globals()[sys.argv[1]]()
