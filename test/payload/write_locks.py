# write_locks.py hold KIND...: takes a write lock of each KIND (flock, ofd, posix) on the file of
#   that name, and shares the descriptors with a child. Unlocks when the file "unlock" exists, locks
#   again at "relock", closes the files at "close", and exits at "stop". Prints each step, and
#   fails if its descriptors have changed.
# write_locks.py rival NAME KIND...: tries to get these locks, both waiting and polling. Creates the
#   file "got.NAME.KIND" when it has had one, and exits when it has had all.
# write_locks.py visitor NAME KIND...: the same, but it only polls, and opens the file for each try.
# write_locks.py once KIND: tries once, and exits with 3 if the lock is taken.
# write_locks.py child: opens the file, and a child holds a POSIX write lock on it until "stop".
# write_locks.py share: holds a POSIX write lock and a read lock until "stop"; a child holds another
#   read lock. Sends the descriptor to "write_locks.py receive", which keeps it until "drop".
# write_locks.py lend: the same with a flock.
# write_locks.py log: appends to a file under a flock, and sends the descriptor only at "stop".
# write_locks.py twice: holds a POSIX write lock until "stop", and has its file open a second time.
# write_locks.py write: holds a POSIX write lock, and writes to its file until that fails.
# write_locks.py bystander: has the file open, and waits in epoll_wait() and write() until "enough".
import ctypes
import fcntl
import os
import select
import socket
import struct
import sys
import threading
import time


def lock(kind, fd, take=True, wait=False):
    if kind == "flock":
        fcntl.flock(fd, (fcntl.LOCK_EX if take else fcntl.LOCK_UN) | (0 if wait else fcntl.LOCK_NB))
        return
    commands = {"ofd": (fcntl.F_OFD_SETLK, fcntl.F_OFD_SETLKW), "posix": (fcntl.F_SETLK, fcntl.F_SETLKW)}
    fcntl.fcntl(fd, commands[kind][wait], struct.pack("hhqqi", fcntl.F_WRLCK if take else fcntl.F_UNLCK, 0, 10, 0, 0))


def wait_for(name):
    while not os.path.exists(name):
        time.sleep(0.05)


def describe(fds):
    return [(os.fstat(fd)[1:3], os.lseek(fd, 0, os.SEEK_CUR), os.pread(fd, 9, 0), os.get_inheritable(fd),
             fcntl.fcntl(fd, fcntl.F_GETFL)) for fd in fds.values()] + os.listdir("/proc/self/fd")


def hold(kinds):
    fds = {kind: os.open(kind, os.O_RDWR | os.O_CREAT, 0o600) for kind in kinds}
    for kind, fd in fds.items():
        lock(kind, fd)
        os.write(fd, b"held")
    before = describe(fds)
    if os.fork() == 0:
        wait_for("close")
        os._exit(describe(fds) != before)
    print("locked", flush=True)
    for step, take in ("unlock", False), ("relock", True):
        wait_for(step)
        assert describe(fds) == before, (describe(fds), before)
        for kind, fd in fds.items():
            lock(kind, fd, take, wait=False)
        print(step, flush=True)
    assert os.wait()[1] == 0
    for fd in fds.values():
        os.close(fd)
    print("close", flush=True)
    wait_for("stop")


def rival(name, kind, wait):
    # Rivals use open file description locks for records, so that threads do not share them.
    fd = os.open(kind, os.O_RDWR)
    while True:
        try:
            lock("flock" if kind == "flock" else "ofd", fd, wait=wait)
            break
        except BlockingIOError:
            time.sleep(0.005)
    os.close(fd)
    open(f"got.{name}.{kind}", "w").close()


def visitor(name, kind):
    while True:
        with open(kind, "r+") as file:
            try:
                lock("flock" if kind == "flock" else "ofd", file.fileno())
                break
            except BlockingIOError:
                pass
        time.sleep(0.005)
    open(f"got.{name}.{kind}", "w").close()


def once(kind):
    try:
        lock(kind, os.open(kind, os.O_RDWR))
    except BlockingIOError:
        sys.exit(3)


def child():
    fd = os.open("posix", os.O_WRONLY | os.O_CREAT, 0o600)
    if os.fork() == 0:
        lock("posix", os.dup(fd))
        print("locked", flush=True)
    wait_for("stop")


def twice():
    os.open("posix", os.O_RDONLY | os.O_CREAT, 0o600)
    child()


def write():
    fd = os.open("posix", os.O_WRONLY | os.O_CREAT, 0o600)
    lock("posix", fd)
    print("locked", flush=True)
    while os.pwrite(fd, b"x", 0):
        time.sleep(0.05)


def bystander():
    os.open("posix", os.O_RDONLY)
    poller, (news, tell), (reader, writer) = select.epoll(), os.pipe(), os.pipe()
    poller.register(news, select.EPOLLIN)
    results = {}
    calls = {"waited for": lambda: ctypes.CDLL(None).epoll_wait(poller.fileno(), bytes(64), 1, -1),
             "wrote": lambda: os.write(writer, bytes(1000000))}
    threads = [threading.Thread(target=lambda name=name: results.update({name: calls[name]()})) for name in calls]
    for thread in threads:
        thread.start()
    print("ready", flush=True)
    wait_for("enough")
    os.write(tell, b"x")
    threading.Thread(target=os.fdopen(reader, "rb").read, args=(1000000,), daemon=True).start()
    for thread in threads:
        thread.join()
    print(", ".join(f"{name} {results[name]}" for name in calls), flush=True)


def send(fd):
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as outsider:
        outsider.connect("socket")
        socket.send_fds(outsider, [b"x"], [fd])


def lend():
    fd = os.open("flock", os.O_RDWR | os.O_CREAT, 0o600)
    lock("flock", fd)
    send(fd)
    print("locked", flush=True)
    wait_for("stop")


def log():
    fd = os.open("flock", os.O_WRONLY | os.O_APPEND)
    lock("flock", fd)
    for _ in range(50):
        os.write(fd, b"x")
    print("locked", flush=True)
    wait_for("stop")
    send(fd)
    assert fcntl.fcntl(fd, fcntl.F_GETSIG) == 0


def share():
    fd = os.open("posix", os.O_RDWR | os.O_CREAT, 0o600)
    lock("posix", fd)
    fcntl.lockf(fd, fcntl.LOCK_SH, 1, 0)
    send(fd)
    if os.fork() == 0:
        fcntl.lockf(fd, fcntl.LOCK_SH, 1, 2)
        print("locked", flush=True)
    wait_for("stop")


def receive():
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as own:
        own.bind("socket")
        open("listens", "w").close()
        fds = socket.recv_fds(own, 1, 1)[1]
    wait_for("drop")
    print(fcntl.fcntl(fds[0], fcntl.F_GETOWN))


if sys.argv[1] == "hold":
    hold(sys.argv[2:])
elif sys.argv[1] == "once":
    once(sys.argv[2])
elif sys.argv[1] == "child":
    child()
elif sys.argv[1] == "twice":
    twice()
elif sys.argv[1] == "write":
    write()
elif sys.argv[1] == "bystander":
    bystander()
elif sys.argv[1] == "lend":
    lend()
elif sys.argv[1] == "log":
    log()
elif sys.argv[1] == "share":
    share()
elif sys.argv[1] == "receive":
    receive()
elif sys.argv[1] == "visitor":
    for each in sys.argv[3:]:
        threading.Thread(target=visitor, args=(sys.argv[2], each)).start()
    print("ready", flush=True)
else:
    for each in sys.argv[3:]:
        for waits in False, True:
            threading.Thread(target=rival, args=(sys.argv[2], each, waits)).start()
    print("ready", flush=True)
