#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Plays scenes between a parent and its worker over sockets, and prints what both have seen.

usage: sockets.py unix|abstract|tcp|tcp6 WAY [SCENE...]

WAY says how the worker gets its connections: it inherits them in an "exec" or a "fork", or it "dials" or "listens".
$WORKER is put before its command, and with $LEAVES set it computes until it is away from home. In the middle of the
scenes it creates the file "ready", and waits for the file "go". The file "where" tells where it has ended.
"""
import errno
import hashlib
import os
import random
import select
import signal
import socket
import struct
import subprocess
import sys
import threading
import time

BULK = random.Random(1).randbytes(3 << 20)


def await_file(name):
    while not os.path.exists(name):
        time.sleep(0.01)


def mark(name, text=""):
    with open(name + ".new", "w") as f:
        f.write(text)
    os.rename(name + ".new", name)


def is_away():
    with open("/proc/mounts") as f:
        return " / fuse" in f.read()


def attempt(call, *args):
    try:
        return call(*args)
    except OSError as e:
        return errno.errorcode[e.errno]


def read(s, count):
    return s.recv(count, socket.MSG_WAITALL)


def read_all(s):
    return b"".join(iter(lambda: s.recv(1 << 16), b""))


def digest(data):
    return len(data), hashlib.sha1(data).hexdigest()


def await_event(s, events):
    poll = select.poll()
    poll.register(s, events)
    return poll.poll()[0][1]


def write_until_error(s):
    while True:
        result = attempt(s.send, b"x")
        if isinstance(result, str):
            return result in ("EPIPE", "ECONNRESET")
        time.sleep(0.01)


def identity(s):
    peer = struct.unpack("3i", s.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))
    return s.getsockname(), s.getpeername(), peer


# The worker's part of a scene is a generator, which yields in the middle. Both parts return what they have seen.

class Unread:
    def parent(s):
        s.sendall(b"0123456789")
        return read_all(s)

    def worker(s):
        first = read(s, 3), s.recv(2, socket.MSG_PEEK)
        yield
        s.sendall(read(s, 7))
        return first


class Bulk:
    def parent(s):
        s.sendall(BULK)
        return digest(read_all(s))

    def worker(s):
        first = read(s, 1000001)
        yield
        s.sendall(first + read(s, len(BULK) - len(first)))


class WorkerEndsOutput:
    def parent(s):
        got = read_all(s)
        await_file("go")
        s.sendall(got.upper())

    def worker(s):
        s.sendall(b"question")
        s.shutdown(socket.SHUT_WR)
        yield
        return attempt(s.send, b"more"), read_all(s)


class ParentEndsOutput:
    def parent(s):
        s.sendall(b"question")
        s.shutdown(socket.SHUT_WR)
        return read_all(s)

    def worker(s):
        events = await_event(s, select.POLLRDHUP)
        yield
        s.sendall(read_all(s).upper())
        return events


class BothEnd:
    def parent(s):
        s.sendall(read_all(s) + b"last words")

    def worker(s):
        s.shutdown(socket.SHUT_WR)
        await_event(s, select.POLLRDHUP)
        first = read(s, 2)
        yield
        return first, read_all(s)


class ParentCloses:
    def parent(s):
        s.sendall(read(s, 3))

    def worker(s):
        s.sendall(b"bye")
        await_event(s, select.POLLRDHUP)
        yield
        return read_all(s), write_until_error(s)


class ParentIsKilled:
    def parent(s):
        await_file("go")
        await_event(s, select.POLLIN)
        holder = subprocess.Popen(["sleep", "100"], pass_fds=[s.fileno()])
        s.sendall(b"half")
        s.close()
        holder.kill()
        holder.wait()

    def worker(s):
        yield
        s.sendall(b"never read")
        await_event(s, select.POLLRDHUP)
        return read(s, 4), attempt(s.recv, 1), attempt(s.recv, 1), write_until_error(s)


class WorkerLeavesInput:
    def parent(s):
        s.sendall(b"too much")
        return attempt(s.recv, 1)

    def worker(s):
        yield
        return read(s, 3)


class Names:
    def parent(s):
        own, other, peer = identity(s)
        seen, pid = eval(read_all(s))
        fit = [(a, b) == (other, own) for a, b, _ in seen]
        if s.family != socket.AF_UNIX:
            return fit
        # The PIDs of an ordinary job at home are those of another namespace.
        pids = {os.getpid(): "parent", pid: "worker"}
        return fit, [(pids.get(p[0]), p[1:]) for p in (peer, seen[0][2])], seen[1][2][1:]

    def worker(s):
        first = identity(s)
        yield
        s.sendall(repr(([first, identity(s)], os.getpid())).encode())


class Options:
    def parent(s):
        await_file("go")
        s.sendall(read(s, 4))

    def worker(s):
        options = [(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1), (socket.SOL_SOCKET, socket.SO_SNDBUF, 50000),
                   (socket.IPPROTO_TCP, socket.TCP_KEEPIDLE, 77), (socket.IPPROTO_TCP, socket.TCP_NODELAY, 0)]
        results = [attempt(s.setsockopt, *o) for o in options]
        s.setblocking(False)
        copy, epoll = s.dup(), select.epoll()
        epoll.register(s, select.EPOLLIN | select.EPOLLET)
        yield
        results += [attempt(s.getsockopt, *o[:2]) for o in options] + [attempt(s.recv, 1)]
        copy.sendmsg([b"ec", b"ho"])
        return results, len(epoll.poll()), copy.recv(4), s.getsockopt(socket.SOL_SOCKET, socket.SO_DOMAIN)


class FileFirst:
    def parent(s):
        seen = []
        while name := s.recv(1).decode():
            with open(name, "r+") as f:
                seen.append(f.read())
                f.write(" and back")
            s.sendall(b".")
        return seen

    def worker(s):
        seen = []
        for name in "abcdef":
            if name == "d":
                yield
            with open(name, "w") as f:
                f.write("there")
            s.sendall(name.encode())
            s.recv(1)
            with open(name) as f:
                seen.append(f.read())
        return seen


USUAL = [Unread, Bulk, WorkerEndsOutput, ParentEndsOutput, BothEnd, ParentCloses, ParentIsKilled, WorkerLeavesInput,
         Names, Options, FileFirst]


class WorkerIsKilled:
    def parent(s):
        return digest(read_all(s))

    def worker(s):
        yield
        s.sendall(BULK[:50000])
        mark("where", "away" if is_away() else "home")
        os.kill(os.getpid(), signal.SIGKILL)


# These bring the worker home.

class DescriptorIn:
    def parent(s):
        out, into = os.pipe()
        s.sendall(read(s, 4))
        socket.send_fds(s, [b"!"], [into])
        os.close(into)
        return os.read(out, 9), os.read(out, 9)

    def worker(s):
        yield
        s.sendall(b"text")
        text = read(s, 4)
        data, fds, _, _ = socket.recv_fds(s, 1, 1)
        os.write(fds[0], text + data)
        os.close(fds[0])


class DescriptorOut:
    def parent(s):
        return read(s, 4), os.read(socket.recv_fds(s, 1, 1)[1][0], 9)

    def worker(s):
        out, into = os.pipe()
        yield
        s.sendall(b"text")
        socket.send_fds(s, [b"!"], [out])
        os.write(into, b"through")


class Credentials:
    def parent(s):
        s.sendall(read(s, 1))

    def worker(s):
        yield
        s.setsockopt(socket.SOL_SOCKET, socket.SO_PASSCRED, 1)
        s.sendall(b".")
        return struct.unpack("3i", s.recvmsg(1, 64)[1][0][2])[1:]


class UrgentIn:
    def parent(s):
        s.send(read(s, 3), socket.MSG_OOB)
        await_event(s, select.POLLRDHUP)

    def worker(s):
        yield
        s.sendall(b"ab!")
        await_event(s, select.POLLPRI)
        return s.recv(1, socket.MSG_OOB), read(s, 2)


class UrgentOut:
    def parent(s):
        await_event(s, select.POLLPRI)
        return s.recv(1, socket.MSG_OOB), read_all(s)

    def worker(s):
        yield
        s.send(b"ab!", socket.MSG_OOB)


class Chatter:
    def parent(s):
        while s.recv(1):
            s.sendall(b".")

    def worker(s):
        yield
        while is_away():
            for _ in range(50):
                s.sendall(b".")
                s.recv(1)


def listen():
    server = socket.socket(FAMILY)
    server.bind(ADDRESS)
    server.listen(len(SCENES))
    mark("address", repr(server.getsockname()))
    return server


def dial():
    await_file("address")
    s = socket.socket(FAMILY)
    with open("address") as f:
        s.connect(eval(f.read()))
    return s


def accept(server, index):
    """Takes turns at the ways in which programs wait for a client."""
    server.settimeout(None if index % 3 else 100)
    if index % 3 == 2:
        select.select([server], [], [])
    return server.accept()[0]


def work(sockets):
    while os.environ.get("LEAVES") and not is_away():
        sum(range(3000000))
    if WAY == "dials":
        sockets = [dial() for _ in SCENES]
    elif WAY == "listens":
        server = listen()
        sockets = [accept(server, i) for i in range(len(SCENES))]
    parts = [scene.worker(s) for scene, s in zip(SCENES, sockets)]
    for part in parts:
        next(part)
    mark("ready")
    await_file("go")
    if WAY == "listens":
        print("a client that has waited:", read_all(accept(server, 0)), flush=True)
    for scene, part, s in zip(SCENES, parts, sockets):
        try:
            next(part)
        except StopIteration as end:
            print(scene.__name__, "worker:", end.value, flush=True)
        s.close()
    mark("where", "away" if is_away() else "home")


def start_worker():
    """Returns its PID, and the parent's ends."""
    server = WAY != "listens" and listen()
    theirs = [dial() for _ in SCENES] if WAY in ("exec", "fork") else []
    own = [server.accept()[0] for _ in theirs]
    pid = os.fork()
    if not pid and WAY == "fork":
        for s in own:
            s.close()
        # The last holder of a unix listener stays at home.
        if FAMILY == socket.AF_UNIX:
            server.close()
        work(theirs)
        os._exit(0)
    if not pid:
        for s in theirs:
            s.set_inheritable(True)
        os.environ["SOCKETS"] = " ".join(str(s.fileno()) for s in theirs)
        command = os.environ.get("WORKER", "").split() + sys.argv
        os.execvp(command[0], command)
    for s in theirs:
        s.close()
    own = own or [server.accept()[0] if server else dial() for _ in SCENES]
    if not server:
        dial().sendall(b"patience")
    return pid, own


def play():
    pid, sockets = start_worker()
    seen = {}

    def play_one(scene, s):
        with s:
            seen[scene] = scene.parent(s)

    threads = [threading.Thread(target=play_one, args=pair) for pair in zip(SCENES, sockets)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    print("status", os.waitpid(pid, 0)[1])
    for scene in SCENES:
        print(scene.__name__, "parent:", seen[scene])


FAMILY, ADDRESS = {"unix": (socket.AF_UNIX, "./socket"), "abstract": (socket.AF_UNIX, "\0" + os.getcwd()),
                   "tcp": (socket.AF_INET, ("127.0.0.1", 0)), "tcp6": (socket.AF_INET6, ("::1", 0))}[sys.argv[1]]
WAY = sys.argv[2]
SCENES = [globals()[name] for name in sys.argv[3:]] or USUAL
if "SOCKETS" in os.environ:
    work([socket.socket(fileno=int(fd)) for fd in os.environ["SOCKETS"].split()])
else:
    play()
