#!/usr/bin/env python3
"""Runs random readers and writers on home and two clients, with every kind of I/O, against a model of the files.

    model.py LAB-COMMAND SEED STEPS [TURN]

One node acts at a time, for about TURN steps. Data that is read must equal the model at once. So must sizes and
names, with two exceptions: clients learn of changes at home a moment later, and stat(2) at home does not wait for
a client's writes.
"""
import os
import random
import sys
import time

from delegation import CALM, Node, soon

NAMES = "abcde"
SIZE_MAX = 200000
WRITE_MODES = [os.O_WRONLY, os.O_RDWR, os.O_WRONLY | os.O_APPEND, os.O_WRONLY | os.O_TRUNC, os.O_RDWR | os.O_CREAT]


class File:
    def __init__(self):
        self.data = ""

    def put(self, offset, text):
        self.data = self.data.ljust(offset, "\0")
        self.data = self.data[:offset] + text + self.data[offset + len(text):]


class Model:
    def __init__(self, nodes, seed, turn):
        self.nodes, self.home, self.r = nodes, nodes[0], random.Random(seed)
        self.turn, self.actor = turn, nodes[1]
        self.files = {}
        self.open = []  # (node, descriptor, flags, file)
        self.history = []
        self.home_changed = False

    def do(self, node, op, *args):
        self.history.append(f"{node.name} {op} {str(args)[:100]}")
        return node.must(op, *args)

    def expect(self, got, want):
        if got != want:
            print(*self.history[-25:], sep="\n")
            sys.exit(f"{len(str(got))} bytes {got!r:.200} instead of {len(str(want))} bytes {want!r:.200}")

    def text(self):
        return f"<{len(self.history)}>" * self.r.choice([1, 40, 700, 3000])

    def writers(self, file):
        return [h for h in self.open if h[3] is file and h[2] & os.O_ACCMODE]

    def sizes(self):
        return {name: len(f.data) for name, f in self.files.items()}

    # ---- changes

    def open_file(self, node, name):
        flags = self.r.choice(WRITE_MODES + [os.O_RDONLY] * 2)
        if name not in self.files:
            self.files[name], flags = File(), self.r.choice(WRITE_MODES) | os.O_CREAT | os.O_EXCL
        file = self.files[name]
        if flags & os.O_TRUNC:
            file.data = ""
        self.open.append((node, self.do(node, "open_with", f"/m/{name}", flags), flags, file))
        self.use(self.open[-1])

    def use(self, handle):
        node, fd, flags, file = handle
        if flags & os.O_ACCMODE != os.O_RDONLY and len(file.data) < SIZE_MAX:
            writes = [(self.r.randrange(len(file.data) + 100), self.text()) for _ in range(self.r.choice([1, 3, 12]))]
            for offset, text in writes:
                file.put(len(file.data) if flags & os.O_APPEND else offset, text)
            self.do(node, "burst", fd, writes)
            self.home_changed |= node.home
        if flags & os.O_ACCMODE != os.O_WRONLY:
            self.expect(self.do(node, "read_open", fd), file.data)

    def change(self, node, name):
        file, path, other = self.files[name], f"/m/{name}", self.r.choice(NAMES)
        how = self.r.choice(["truncate", "unlink", "rename", "map"])
        if how == "truncate":
            file.data = file.data[:self.r.randrange(len(file.data) + 1)]
            self.do(node, "truncate", path, len(file.data))
            self.home_changed |= node.home
            if node.home and self.writers(file):  # the file's creator may read from its mirror
                self.wait_for_sizes()
        elif how == "unlink":
            del self.files[name]
            self.do(node, "unlink", path)
        elif how == "rename":
            self.files[other] = self.files.pop(name)
            self.do(node, "rename", path, f"/m/{other}")
        elif len(file.data) > 100 and all(h[3] is not file for h in self.open):
            offset, text = self.r.randrange(len(file.data) - 50), f"[{len(self.history)}]"
            # A client's close may still be in flight; the mapping is refused until it arrives.
            soon("a mapping is allowed", lambda: node.do("store_mapped", path, offset, text)[0] == "ok")
            file.put(offset, text)

    # ---- reads

    def wait_for_sizes(self):
        if self.home_changed:
            for node in self.nodes[1:]:
                soon(f"{node.name} sees {self.sizes()}", lambda n=node: n.do("sizes", "/m") == ["ok", self.sizes()])
        self.home_changed = False

    def check_read(self, node, name):
        file, path = self.files[name], f"/m/{name}"
        way = self.r.choice(["read", "pread", "mapped", "sendfile", "direct", "size", "sizes"])
        if way in ("size", "sizes"):
            self.wait_for_sizes()
            if not node.home or not any(map(self.writers, self.files.values())):
                self.expect(self.do(node, way, path if way == "size" else "/m"),
                            len(file.data) if way == "size" else self.sizes())
        # mosix-mfs(8) says when these two are refused.
        elif way not in ("mapped", "direct") or not self.writers(file):
            self.expect(self.do(node, "read_by", path, way), file.data)

    def step(self):
        if self.r.randrange(self.turn) == 0:
            self.actor = self.r.choice(self.nodes)
        node, name, dice = self.actor, self.r.choice(NAMES), self.r.random()
        names = {n: id(f) for n, f in self.files.items()}
        if name not in self.files or (dice < 0.15 and len(self.open) < 4):
            self.open_file(node, name)
        elif dice < 0.3 and self.open:
            self.use(self.r.choice(self.open))
        elif dice < 0.5 and self.open:
            holder, fd, _, _ = self.open.pop(self.r.randrange(len(self.open)))
            self.do(holder, "close", fd)
        elif dice < 0.6:
            self.flush_writers(node, name)
            self.change(node, name)
        else:
            return self.check_read(node, name)
        self.home_changed |= node.home
        if node.home and names != {n: id(f) for n, f in self.files.items()}:
            self.wait_for_recalls()

    def flush_writers(self, node, name):
        """truncate(2) at home opens no file, so it does not wait for a client's writes."""
        for holder, fd, _, _ in self.writers(self.files[name]) if node.home else []:
            self.do(holder, "fsync", fd)

    def wait_for_recalls(self):
        for node in self.nodes[1:]:
            for name in NAMES:
                want = self.home.do("inode", f"/m/{name}")
                soon(f"{node.name} sees {name}", lambda n=node, p=f"/m/{name}", w=want: n.do("inode", p) == w)

    def pause_and_cache(self):
        """Closes all files, waits until they can be delegated, and makes both clients cache them."""
        while self.open:
            holder, fd, _, _ = self.open.pop()
            self.do(holder, "close", fd)
        time.sleep(CALM)
        for node in self.nodes[1:]:
            self.expect(self.do(node, "sizes", "/m"), self.sizes())
            for name in self.r.sample(sorted(self.files), len(self.files) // 2):
                self.check_read(node, name)


def main():
    lab, seed, steps = sys.argv[1], int(sys.argv[2]), int(sys.argv[3])
    model = Model([Node(lab, n) for n in ("n1", "n2", "n3")], seed, int((sys.argv[4:] or [1])[0]))
    model.nodes[1].must("mkdir", "/m")
    for step in range(steps):
        if step % 100 == 99:
            model.pause_and_cache()
        model.step()


main()
