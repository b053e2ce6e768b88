#!/usr/bin/python3 -IS
"""The job of the campaign. It mostly sleeps, and runs in a directory of its own.

usage: worker.py MEMBER [ticks=N] [status=N] [mib=N] [piped=1] [serves=1] [children=1]

Five times a second it checks a line of input and a page of memory, prints its count, and appends a record to the file
ledger.MEMBER: the time, the time of the record before, the count, and the number of signals so far. It ends after N
ticks, or when the file "stop" exists. Once the file "grow" exists, it takes much memory for a moment.
"""
import mmap
import os
import signal
import socket
import sys
import time

PAGE = 4096
LINE = 8  # bytes in a line of input
GROWTH_MIB, GROWTH_STEP_MIB = 160, 8
CHILD_WAS_KILLED, WRONG = 99, 70

member = sys.argv[1]
options = {key: int(value) for key, value in (word.split("=") for word in sys.argv[2:])}


def append(line):
    ledger = os.open(f"ledger.{member}", os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o644)
    os.write(ledger, f"{line}\n".encode())
    os.close(ledger)


def expect(what, got, wanted):
    if got != wanted:
        append(f"WRONG {what}: {got!r:.60} instead of {wanted!r:.60}")
        os._exit(WRONG)


class Memory:
    """Pages that each hold their number and how often they were written."""

    def __init__(self, mib):
        self.bytes = mmap.mmap(-1, mib << 20, flags=mmap.MAP_PRIVATE)
        self.writes = [0] * ((mib << 20) // PAGE)
        for page in range(len(self.writes)):
            self.write(page)

    def contents(self, page):
        return (page << 32 | self.writes[page]).to_bytes(8, "little") * (PAGE // 8)

    def write(self, page):
        self.writes[page] += 1
        self.bytes[page * PAGE:(page + 1) * PAGE] = self.contents(page)

    def check(self, page):
        expect(f"page {page}", self.bytes[page * PAGE:(page + 1) * PAGE], self.contents(page))

    def touch(self, count):
        page = count * 37 % len(self.writes)
        self.check(page)
        self.write(page)

    def check_all(self):
        for page in range(len(self.writes)):
            self.check(page)


class Growth:
    def __init__(self):
        self.pieces, self.is_over = [], False

    def tick(self):
        if self.is_over or not os.path.exists("grow"):
            return
        if len(self.pieces) * GROWTH_STEP_MIB < GROWTH_MIB:
            self.pieces.append(Memory(GROWTH_STEP_MIB))
        else:
            self.end()

    def end(self):
        while self.pieces:
            self.pieces.pop().check_all()
        self.is_over = True


class Server:
    """Echoes what its clients send."""

    def __init__(self):
        self.listener = socket.create_server(("", 80))
        self.listener.setblocking(False)
        self.clients = []

    def tick(self):
        try:
            self.clients.append(self.listener.accept()[0])
        except BlockingIOError:
            pass
        for client in self.clients[:]:
            try:
                data = client.recv(100, socket.MSG_DONTWAIT)
                client.sendall(data)
            except BlockingIOError:
                continue
            except OSError:  # the client tells whether it has seen that too
                data = b""
            if not data:
                self.clients.remove(client)
                client.close()


class Child:
    """Runs this program under the name that --send gives away, and checks its output and status."""
    STATUS = 3

    def __init__(self, name, ticks):
        self.pipe, end = os.pipe()
        self.output = b""
        self.pid = os.fork()
        if self.pid == 0:
            os.dup2(end, 1)
            os.execv("/opt/mixed/child", ["child", name, f"ticks={ticks}", f"status={self.STATUS}"])
        os.close(end)
        os.set_blocking(self.pipe, False)

    def has_ended(self):
        try:
            while data := os.read(self.pipe, 65536):
                self.output += data
        except BlockingIOError:
            return False
        os.close(self.pipe)
        status = os.waitstatus_to_exitcode(os.waitpid(self.pid, 0)[1])
        if status in (-signal.SIGKILL, -signal.SIGTERM):
            os._exit(CHILD_WAS_KILLED)
        expect("a child's status", status, self.STATUS)
        lines = self.output.decode().split()
        expect("a child's output", lines, [str(n) for n in range(1, len(lines))] + ["end"])
        return True


class Children:
    """One child that stays, and short ones that follow each other."""

    def __init__(self):
        self.started = 0
        self.long, self.short = Child("long", 0), None

    def tick(self):
        if self.long and self.long.has_ended():
            self.long = None
        if not self.short or self.short.has_ended():
            self.started += 1
            self.short = Child(f"short{self.started}", 20)

    def end(self):
        for child in self.long, self.short:
            while child and not child.has_ended():
                time.sleep(0.1)


def read_line(source):
    line = b""
    while len(line) < LINE and (data := os.read(source, LINE - len(line))):
        line += data
    return line


def count_signals():
    """Real-time signals do not merge, so their number is exact. Python's sigtimedwait() invents one after a freeze."""
    count = 0
    while signal.SIGRTMIN in signal.sigpending():
        signal.sigwait([signal.SIGRTMIN])
        count += 1
    return count


def main():
    signal.signal(signal.SIGRTMIN, lambda *_: None)  # or it would end a parked job
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGRTMIN])
    if member != "main":
        signal.signal(signal.SIGPIPE, signal.SIG_DFL)  # an orphan ends without a word
    source = 0 if options.get("piped") else os.open("/opt/mixed/input", os.O_RDONLY)
    memory, growth = Memory(options.get("mib", 1)), Growth()
    server = Server() if options.get("serves") else None
    children = Children() if options.get("children") else None
    parts = [part for part in (growth if member == "main" else None, server, children) if part]
    count = signals = before = 0
    while True:
        count += 1
        expect("input", read_line(source), b"%07d\n" % count)
        memory.touch(count)
        os.write(1, b"%d\n" % count)
        now = time.time_ns()
        append(f"{now} {before} {count} {signals}")
        before = now
        if count == options.get("ticks") or os.path.exists("stop"):
            break
        for part in parts:
            part.tick()
        time.sleep(0.2)
        signals += count_signals()
    if children:
        children.end()
    growth.end()
    memory.check_all()
    os.write(1, b"end\n")
    sys.exit(options.get("status", 0))


main()
