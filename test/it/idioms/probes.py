"""Idioms that need system calls which bash lacks. run.py puts this file beside each program that uses it.

A probe plays the caller. It starts a worker, which becomes a job or a child, and both print what they see.
Each probe takes a name for its files, and the worker's place (draw.py).
"""
import ctypes
import errno
import fcntl
import mmap
import os
import random
import select
import signal
import struct
import sys
import termios
import time
from collections import Counter
from collections.abc import Callable

from helpers import execute, leave, line, say, wait

EXTRA = 60  # the first descriptor that a worker inherits beside the standard ones
LINE = b"x" * 63 + b"\n"
libc = ctypes.CDLL(None, use_errno=True)
libc.mmap.restype = ctypes.c_long
semaphore = None  # only forks can share it


def launch(place: str, work: Callable, *arguments: object, fds: dict[int, int] | None = None,
           has_group: bool = False) -> int:
    """Starts a worker. @fds has its descriptors as keys, and the caller's as values."""
    if pid := os.fork():
        return pid
    if has_group:
        os.setpgid(0, 0)
    for number, fd in (fds or {}).items():
        os.dup2(fd, number)
    os.closerange(3, EXTRA)
    if place == "far":
        execute("./far-probe", work.__module__, f"{work.__name__}(*{arguments!r})")
    if place == "split":
        leave()
    work(*arguments)
    os._exit(0)


def make_semaphore(value: int) -> None:
    global semaphore
    import multiprocessing
    semaphore = multiprocessing.get_context("fork").Semaphore(value)


def store(path: str, text: str = "") -> None:
    with open(path, "w") as file:
        file.write(text)


def load(path: str) -> str:
    with open(path) as file:
        return file.read()


def has_ended(pid: int) -> bool:
    return bool(os.waitid(os.P_PID, pid, os.WEXITED | os.WNOHANG | os.WNOWAIT))


def until(condition: Callable[[], object], worker: int = 0, pause: float = 0.005) -> None:
    """Waits for a condition, but not for one that an ended @worker still owes."""
    while not condition():
        if worker and has_ended(worker) and not condition():
            sys.exit(f"the worker has ended early with {wait(worker)}")
        time.sleep(pause)


def await_file(path: str, worker: int = 0) -> None:
    until(lambda: os.path.exists(path), worker)


def move(name: str) -> None:
    store(f"move.{name}")
    await_file(f"moved.{name}")


def drain(fd: int) -> int:
    return sum(map(len, iter(lambda: os.read(fd, 65536), b"")))


def waiting_input(name: str, place: str, source: str, by: str, size: int, is_shared: bool) -> None:
    """The input is complete before the worker starts. The worker asks for it without waiting, and takes half."""
    if source == "file":
        store(name, "x" * size)
        reader = os.open(name, os.O_RDONLY)
    else:
        reader, writer = os.pipe()
        os.write(writer, b"x" * size)
        os.close(writer)
    worker = launch(place, ask_for_input, by, size // 2, fds={0: reader})
    if not is_shared:
        os.close(reader)
    say("status", wait(worker), "left", is_shared and drain(reader))


def ask_for_input(by: str, count: int) -> None:
    if by == "FIONREAD":
        say(by, *struct.unpack("i", fcntl.ioctl(0, termios.FIONREAD, bytes(4))))
    elif by == "select":
        say(by, select.select([0], [], [], 0)[0])
    elif by == "poll":
        poller = select.poll()
        poller.register(0)
        say(by, [events & select.POLLIN for _, events in poller.poll(0)])
    elif by == "fstat":
        say(by, os.fstat(0).st_mode >> 12, os.fstat(0).st_size)
    else:
        os.set_blocking(0, False)
    say("read", len(os.read(0, count)))


def growing_input(name: str, place: str) -> None:
    """Caller and worker take turns at a file that was empty when the worker left."""
    store(name)
    reader = os.open(name, os.O_RDONLY)
    worker = launch(place, read_in_turn, name, fds={0: reader})
    await_file(f"{name}.ready", worker)
    store(name, "1\n2\n3\n")
    first = line(reader)
    store(f"{name}.turn")
    say("status", wait(worker), "the caller has", first, line(reader))


def read_in_turn(name: str) -> None:
    store(f"{name}.ready")
    await_file(f"{name}.turn")
    say("the worker has", line(0))


def racing_readers(name: str, place: str, source: str, seed: int) -> None:
    """Two workers and the caller read one input without a lock, and each byte reaches one of them."""
    rng = random.Random(seed)
    size = rng.choice([1, 7, 400, 4096, 200000])
    data = b"".join(b"the-same-start-%d\n" % number for number in range(min(15 * size, 100000)))
    if source == "file":
        store(name, data.decode())
        reader = os.open(name, os.O_RDONLY)
    else:
        reader, writer = os.pipe()
    workers = [launch(place, read_share, f"{name}.{i}", size, rng.random(), fds={0: reader}) for i in range(2)]
    if source != "file":
        workers.append(launch("near", feed, data, size, rng.random(), fds={1: writer}))
        os.close(writer)
    await_file(f"{name}.0", workers[0])
    store(f"move.{name}")
    os.dup2(reader, 0)
    read_share(f"{name}.2", size, rng.random())
    statuses = [wait(worker) for worker in workers[:2]]
    rest = b"".join(iter(lambda: os.read(0, 65536), b""))
    shares = rest + "".join(load(f"{name}.{i}") for i in range(3)).encode()
    say("statuses", statuses + [wait(worker) for worker in workers[2:]], "whole", Counter(shares) == Counter(data))


def feed(data: bytes, size: int, seed: float) -> None:
    rng, rest = random.Random(seed), memoryview(data)
    while rest:
        rest = rest[os.write(1, rest[:rng.randint(1, 4 * size)]):]
        time.sleep(rng.choice([0, 0, 0.002]))


def read_share(name: str, size: int, seed: float) -> None:
    rng = random.Random(seed)
    with open(name, "wb") as share:
        for _ in range(rng.choice([3, 40, 10000])):
            if not share.write(os.read(0, rng.randint(1, size))):
                return
            time.sleep(rng.choice([0, 0, 0.001]))


def unread_output(name: str, place: str, group: int) -> None:
    """The output fits into the pipe, so the caller may wait first and read afterwards."""
    reader, writer = os.pipe()
    worker = launch(place, write_groups, group, fds={1: writer})
    os.close(writer)
    say("status", wait(worker), "read", drain(reader))


def write_groups(group: int) -> None:
    for number in range(1, 1000):
        os.write(1, LINE)
        if number % group == 0:
            time.sleep(0.01)


def lost_reader(name: str, place: str) -> None:
    """The worker writes nothing more, and ends when its reader has gone."""
    reader, writer = os.pipe()
    worker = launch(place, outlast_reader, fds={1: writer})
    os.close(writer)
    line(reader)
    os.close(reader)
    say("status", wait(worker))


def outlast_reader() -> None:
    os.write(1, LINE)
    poller = select.poll()
    poller.register(1, 0)
    poller.poll()


def stop(name: str, place: str, by: str) -> None:
    """A worker that counts as stopped writes nothing."""
    worker = launch(place, scribble, name, has_group=True)  # Linux drops SIGTSTP in an orphaned group
    await_file(name, worker)
    os.kill(worker, signal.Signals[f"SIG{by}"])
    say("stopped by", os.WSTOPSIG(os.waitpid(worker, os.WUNTRACED)[1]))
    store(name, "the caller")
    time.sleep(0.1)
    say("the last writer is", load(name))
    os.kill(worker, signal.SIGCONT)
    until(lambda: load(name) != "the caller", worker)
    os.kill(worker, signal.SIGTERM)
    say("status", wait(worker))


def scribble(name: str) -> None:
    while True:
        store(name, "the worker")
        time.sleep(0.001)


def semaphore_count(name: str, place: str, workers: int) -> None:
    make_semaphore(1)
    store(name, "0")
    pids = [launch(place, count_up, name) for _ in range(workers)]
    count_up(name)
    say("statuses", [wait(pid) for pid in pids], "sum", load(name), "value", semaphore.get_value())


def count_up(name: str) -> None:
    for _ in range(20):
        with semaphore:
            store(name, str(int(load(name)) + 1))


def semaphore_kill(name: str, place: str, by: str) -> None:
    """A worker that is killed while it waits does not take the semaphore."""
    make_semaphore(0)
    worker = launch(place, take_semaphore, name)
    await_file(name, worker)
    time.sleep(0.05)
    os.kill(worker, signal.Signals[f"SIG{by}"])
    semaphore.release()
    say("status", wait(worker), "value", semaphore.get_value())


def take_semaphore(name: str) -> None:
    store(name)
    semaphore.acquire()


def held_calls(name: str, place: str, calls: list[str]) -> None:
    """None of these calls waits, so no signal may interrupt it."""
    reader, writer = os.pipe()
    os.write(writer, bytes(4096))
    store(name, "x" * 4096)
    fds = {0: reader, EXTRA: os.open(name, os.O_RDONLY)}
    say("status", wait(launch(place, call_under_timer, name, os.getpid(), calls, fds=fds)))


def call_table(name: str, caller: int) -> dict[str, Callable[[], int]]:
    """Returns the calls of draw.HELD. Some of them always fail, which does not keep the tether from holding them."""
    def closed(fd: int) -> int:
        return fd if fd < 0 else libc.close(fd)

    store(f"{name}.own", "x")
    path = f"{name}.own".encode()
    own, folder, poller = os.open(path, os.O_RDONLY), os.open(".", os.O_RDONLY), libc.epoll_create1(0)
    buffer, zeros, pair = ctypes.create_string_buffer(4096), bytes(128), (ctypes.c_int * 2)()
    unix, stream, datagram = 1, 1, 2
    libc.socketpair(unix, stream, 0, pair)
    sender, nobody = libc.socket(unix, datagram, 0), struct.pack("H", unix) + b"nobody\0"
    page = ctypes.c_long(libc.mmap(None, 4096, mmap.PROT_READ, mmap.MAP_PRIVATE, own, 0))
    map_fixed, so_peercred, sys_stat, no_randomize = 0x10, 17, 4, 0x40000
    return {
        "kill": lambda: libc.kill(caller, 0),
        "killpg": lambda: libc.kill(0, 0),
        "setpgid": lambda: libc.setpgid(0, 0),
        "open": lambda: closed(libc.open(path, os.O_RDWR)),
        "stat": lambda: libc.stat(path, buffer),
        "raw stat": lambda: libc.syscall(sys_stat, path, buffer),
        "getdents": lambda: libc.getdents64(folder, buffer, 4096),
        "fstatfs": lambda: libc.fstatfs(own, buffer),
        "flock": lambda: libc.flock(own, fcntl.LOCK_SH | fcntl.LOCK_NB),
        "mmap": lambda: libc.mmap(page, 4096, mmap.PROT_READ, mmap.MAP_SHARED | map_fixed, own, 0),
        "affinity": lambda: libc.sched_getaffinity(0, 128, buffer),
        "read": lambda: libc.read(0, buffer, 1),
        "lseek": lambda: libc.lseek(EXTRA, 1, os.SEEK_SET),
        "fsync": lambda: libc.fsync(EXTRA),
        "ftruncate": lambda: libc.ftruncate(EXTRA, 0),
        "fcntl": lambda: libc.fcntl(EXTRA, fcntl.F_SETLK, zeros),
        "ioctl": lambda: libc.ioctl(own, termios.TCSETS, zeros),
        "poll": lambda: libc.poll(ctypes.create_string_buffer(struct.pack("ihh", own, select.POLLIN, 0)), 1, 0),
        "select": lambda: libc.select(own + 1, (ctypes.c_ulong * 16)(1 << own), None, None, None),
        "epoll_ctl": lambda: libc.epoll_ctl(poller, 1, pair[0], zeros),
        "sendmsg": lambda: libc.sendmsg(pair[0], zeros, 0),
        "getsockopt": lambda: libc.getsockopt(pair[0], 1, so_peercred, buffer, (ctypes.c_int * 1)(12)),
        "accept": lambda: libc.accept(pair[0], None, None),
        "listen": lambda: libc.listen(pair[0], 1),
        "connect": lambda: libc.connect(sender, nobody, len(nobody)),
        "sendto": lambda: libc.sendto(sender, zeros, 1, 0, nobody, len(nobody)),
        "bind": lambda: libc.bind(sender, nobody, 2),
        "shmget": lambda: libc.shmget(0, 0, 0),
        "personality": lambda: libc.personality(no_randomize),
    }


def call_under_timer(name: str, caller: int, calls: list[str]) -> None:
    table = call_table(name, caller)
    signal.signal(signal.SIGALRM, lambda *_: None)  # without SA_RESTART
    for call in calls:
        errors, end = set(), time.monotonic() + 0.15
        signal.setitimer(signal.ITIMER_REAL, 0.0005, 0.0005)
        for turn in range(1000):
            if table[call]() == -1:
                errors.add(errno.errorcode[ctypes.get_errno()])
            if turn > 1 and time.monotonic() > end:
                break
        signal.setitimer(signal.ITIMER_REAL, 0)
        say(call, *sorted(errors))


def alarm(name: str, place: str, by: str) -> None:
    """A handler ends a wait for quiet pipes, one of which the caller has too."""
    reader, _ = os.pipe()
    make_semaphore(0)  # as a pool has
    say("status", wait(launch(place, wait_for_alarms, by, fds={0: reader})))


def wait_for_alarms(by: str) -> None:
    fds = [0] + [os.pipe()[0] for _ in range(100)]
    polled = ctypes.create_string_buffer(b"".join(struct.pack("ihh", fd, select.POLLIN, 0) for fd in fds))
    selected = sum(1 << fd for fd in fds).to_bytes(128, "little")
    signal.signal(signal.SIGALRM, lambda *_: None)
    missed = 0
    for turn in range(20):
        arguments = ((polled, len(fds), 1000) if by == "poll" else
                     (max(fds) + 1, ctypes.create_string_buffer(selected), None, None, (ctypes.c_long * 2)(1)))
        call = getattr(libc, by)
        signal.setitimer(signal.ITIMER_REAL, 0.09 + 0.002 * turn)
        missed += call(*arguments) == 0
    say(by, "misses alarms:", missed > 1)  # on a busy machine, one may come before its call


def long_write(name: str, place: str, by: str) -> None:
    """The worker is moved while one write waits for the reader."""
    reader, writer = os.pipe()
    worker = launch(place, write_once, by, fds={1: writer})
    os.close(writer)
    os.read(reader, 1)
    move(name)
    say(by, 1 + drain(reader), "status", wait(worker))


def write_once(by: str) -> None:
    data, sys_write = bytes(8000000), 1
    if by == "write":
        os.write(1, data)
    elif by == "writev":
        os.writev(1, [data[:100], data[100:]])
    else:
        libc.syscall(sys_write, 1, data, len(data))


def terminal(name: str, place: str, state: str) -> None:
    """The worker is moved while a line waits in a terminal of its own."""
    say("status", wait(launch(place, type_ahead, name, state)))


def type_ahead(name: str, state: str) -> None:
    flags = os.O_RDWR | os.O_NOCTTY
    master = os.open("/dev/ptmx", flags)
    libc.unlockpt(master)
    libc.ptsname.restype = ctypes.c_char_p
    slave = None if state == "unopened" else os.open(libc.ptsname(master), flags)
    os.write(master, b"\x13" * (state == "stopped") + b"typed\n")
    move(name)
    slave = slave or os.open(libc.ptsname(master), flags)
    os.write(master, b"\x11last\n")
    say("input", *iter(lambda: line(slave), "last"))
    say("echo", *iter(lambda: line(master).strip(), "last"))


def home_under_lock(name: str, place: str, lock: str, need: str) -> None:
    """Each worker needs its home while it has a lock for which the other one waits."""
    store(name, "0")
    fds = {EXTRA: os.open(f"{name}.log", os.O_WRONLY | os.O_CREAT)}
    pids = [launch(place, work_under_lock, name, number, lock, need, fds=fds) for number in range(2)]
    say("statuses", [wait(pid) for pid in pids], load(name), load(f"{name}.log").split())


def work_under_lock(name: str, number: int, lock: str, need: str) -> None:
    store(f"{name}.{number}")
    await_file(f"{name}.{1 - number}")
    getattr(fcntl, lock)(os.open(f"{name}.lock", os.O_WRONLY | os.O_CREAT), fcntl.LOCK_EX)
    time.sleep(0.1)
    if need == "mapping":
        with open(name, "r+b") as file, mmap.mmap(file.fileno(), 0) as counter:
            counter[0] += 1
    else:
        wait(os.posix_spawn("/bin/echo", ["echo", "done"], {}, file_actions=[(os.POSIX_SPAWN_DUP2, EXTRA, 1)]))
