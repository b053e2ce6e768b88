#!/usr/bin/env python3
"""The steps of mfs_delegation.t: one node caches names and contents, and another node or home changes them.

    delegation.py LAB-COMMAND STEP

The server delegates a directory or file that has not changed for a second (ten without the fail point).
The steps therefore make changes in bursts, with pauses after which the clients read.

Drives an agent (agent.py) on each of n1 (home), n2 and n3. A client's change must be visible to the others as
soon as its call returns. A change at home must be visible soon after. Without a recall that would take an hour
(CACHED_SECONDS), so the test can be patient; it only prints the longest delay.
"""
import json
import random
import subprocess
import sys
import time

HOME = "/srv/delegation"
FAR = "/mfs/1" + HOME
CALM = 1.5  # seconds without a change, after which names and files are delegated
PATIENCE = 60  # seconds after which a recall counts as lost
slowest = {}  # the longest time in seconds, by description


class Node:
    def __init__(self, lab, name):
        self.name = name
        self.home = name == "n1"
        self.base = HOME if self.home else FAR
        self.p = subprocess.Popen(
            [lab, "sh", name, "python3", "-u", "/srv/agent.py"],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
        )

    def path(self, arg):
        return self.base + arg if isinstance(arg, str) and arg.startswith("/") else arg

    def send(self, op, *args):
        self.p.stdin.write(json.dumps([op, *map(self.path, args)]) + "\n")
        self.p.stdin.flush()

    def answer(self):
        return json.loads(self.p.stdout.readline())

    def do(self, op, *args):
        self.send(op, *args)
        return self.answer()

    def must(self, op, *args):
        status, value = self.do(op, *args)
        if status != "ok":
            sys.exit(f"{self.name}: {op} {args}: {value}")
        return value


def note(what, start):
    slowest[what] = max(slowest.get(what, 0), time.monotonic() - start)


def soon(what, is_so):
    """Waits until @is_so() returns true; exits after PATIENCE seconds."""
    start = time.monotonic()
    while not is_so():
        if time.monotonic() - start > PATIENCE:
            sys.exit(f"timed out waiting for: {what}")
    note("until a change at home was seen", start)


def same_soon(node, truth, op, *args):
    """Waits until the operation gives the same result on @node as on @truth (home)."""
    want = truth.do(op, *args)
    soon(f"{node.name}: {op} {args}: {want}", lambda: node.do(op, *args) == want)


def same_now(node, truth, op, *args):
    want, got = truth.do(op, *args), node.do(op, *args)
    if got != want:
        sys.exit(f"{node.name}: {op} {args}: {got} instead of {want}")


def change(r, node):
    """Makes one random change on @node, and returns the paths that it may affect."""
    names = [f"/{d}/{n}" for d in ("a", "b") for n in "uvwxyz"]
    a, b = r.sample(names, 2)
    op = r.choice(
        ["write", "create", "unlink", "mkdir", "rmdir", "rename", "exchange", "link", "symlink", "chmod"]
    )
    args = {
        "write": [a, str(r.random())],
        "rename": [a, b],
        "exchange": [a, b],
        "link": [a, b],
        "symlink": ["target", a],
        "chmod": [a, r.choice([0o600, 0o644, 0o755])],
    }.get(op, [a])
    status, value = node.do(op, *args)
    if status == "error" and value not in ("EEXIST", "ENOENT", "ENOTDIR", "EISDIR", "ENOTEMPTY", "EPERM"):
        sys.exit(f"{node.name}: {op} {args}: {value}")
    return [a, b]


def names(nodes, seed, spurts, count):
    n1, n2, n3 = nodes
    r = random.Random(seed)
    for d in ("/a", "/b"):
        n1.must("mkdir", d)
    for i in range(spurts * count):
        if i % count == 0:
            time.sleep(CALM)
            for _ in range(3):
                for node in (n2, n3):
                    for path in [f"/{d}/{n}" for d in "ab" for n in "uvwxyz"] + ["/a", "/b"]:
                        same_now(node, n1, "kind", path)
        who = r.choice(nodes)
        paths = change(r, who) + [f"/{r.choice('ab')}/{r.choice('uvwxyz')}"]
        for node in (n2, n3):
            for path in paths + [p.rsplit("/", 1)[0] for p in paths]:
                (same_soon if who.home else same_now)(node, n1, "times", path)
    for d in ("/a", "/b"):
        for node in (n2, n3):
            same_soon(node, n1, "list", d)


def contents(nodes, count):
    n1, n2, n3 = nodes
    n1.must("write", "/file", "0" * 100)
    for node in (n2, n3):
        node.fd = node.must("open", "/file")
        node.m = node.must("map", "/file")
    for i in range(count):
        text = f"{i:08d}" * 10
        if i % (count // 3) == 0:
            time.sleep(CALM)
        for node in (n2, n3):
            for _ in range(2):
                node.must("read", "/file")
            node.must("mapped", node.m, 8)
        who = (n1, n2, n3)[i % 3]
        start = time.monotonic()
        who.must("overwrite", "/file", text)
        note("until a write had returned", start)
        for node in (n2, n3):
            for op, args in (("read", ["/file"]), ("pread", [node.fd]), ("mapped", [node.m, 8])):
                got = node.must(op, *args)
                if got[:8] != text[:8]:
                    sys.exit(f"{node.name}: {op}: {got[:8]} instead of {text[:8]}, written at {who.name}")
    # Truncate the file, replace it, and unlink it while it is open.
    n1.must("truncate", "/file", 50)
    for node in (n2, n3):
        if len(node.must("read", "/file")) != 50:
            sys.exit(f"{node.name}: a file that was truncated has its old size")
    for i in range(count // 4):
        n3.must("write", "/other", f"new {i}")
        n2.must("read", "/file")
        n3.must("rename", "/other", "/file")
        if n2.must("read", "/file") != f"new {i}":
            sys.exit("n2: a file that was replaced has its old contents")
    time.sleep(CALM)
    for _ in range(3):
        n2.must("close", n2.must("open", "/file"))
    fd = n2.must("open", "/file")
    n1.must("unlink", "/file")
    if n2.must("pread", fd) != f"new {i}" or n2.must("fstat", fd) != len(f"new {i}"):
        sys.exit("n2: an open file lost its contents when it was unlinked")
    same_soon(n2, n1, "read", "/file")


def access(nodes, count):
    n1, n2, _ = nodes
    alice, bob = 1001, 1002
    n1.must("mkdir", "/open")
    n1.must("mkdir", "/open/private")
    n1.must("write", "/open/private/file", "secret")
    n1.must("chmod", "/open/private", 0o711)
    n1.must("chmod", "/open/private/file", 0o644)
    time.sleep(CALM)
    for who in (alice, bob):
        if n2.must("as", who, "read", "/open/private/file")[1] != "secret":
            sys.exit("a world-readable file cannot be read")
    for i in range(count):
        if i == count // 2:
            time.sleep(CALM)
        for mode, want in ((0o700, ["error", "EACCES"]), (0o711, ["ok", "secret"])):
            n1.must("chmod", "/open/private", mode)
            # Root's reads cache names in the directory, whatever its mode.
            n2.must("read", "/open/private/file")
            soon(
                f"bob gets {want} after chmod {mode:o}",
                lambda want=want: n2.must("as", bob, "read", "/open/private/file") == want,
            )
            n2.must("read", "/open/private/file")
            if n2.must("as", bob, "read", "/open/private/file") != want:
                sys.exit("root's read changed bob's access to the file")
            if n2.must("as", bob, "enter", "/open/private")[0] != want[0]:
                sys.exit(f"the result of bob's chdir does not match mode {mode:o}")
    time.sleep(CALM)
    for who in (alice, bob):
        n2.must("as", who, "read", "/open/private/file")
    n1.must("chmod", "/open/private/file", 0o600)
    denied = ["error", "EACCES"]
    soon("bob can no longer read the file", lambda: n2.must("as", bob, "read", "/open/private/file") == denied)
    capabilities(n1, n2)


def capabilities(n1, n2):
    """Checks that file capabilities set at home are visible on a node that has cached the file."""
    n1.must("write", "/open/program", "a program")
    time.sleep(CALM)
    for _ in range(2):
        n2.must("read", "/open/program")
        if n2.do("capability", "/open/program") != ["error", "ENODATA"]:
            sys.exit("a plain file has capabilities")
    n1.must("set_capability", "/open/program")
    same_soon(n2, n1, "capability", "/open/program")
    n2.must("read", "/open/program")
    if n2.do("capability", "/open/program")[0] != "ok":
        sys.exit("the file lost its capabilities after it was opened")


def directories(nodes):
    """Checks the entries, times and permissions of cached directories."""
    n1, n2, n3 = nodes
    bob = 1002
    n1.must("mkdir", "/d")
    n1.must("mkdir", "/d/sub")
    for i in range(5):
        n1.must("create", f"/d/{i}")
    time.sleep(CALM)
    for spurt in range(2):
        for _ in range(3):
            for node in (n2, n3):
                for op in ("list", "times"):
                    same_now(node, n1, op, "/d")
        for who, change in (
            (n2, ("create", f"/d/new{spurt}")),
            (n2, ("unlink", f"/d/{spurt}")),
            (n3, ("mkdir", f"/d/dir{spurt}")),
            (n3, ("rename", f"/d/dir{spurt}", f"/d/sub/dir{spurt}")),
            (n1, ("create", f"/d/home{spurt}")),
            (n1, ("mkdir", f"/d/homedir{spurt}")),
        ):
            who.must(*change)
            for node in (n2, n3):
                for path in ("/d", "/d/sub"):
                    for op in ("list", "times"):
                        (same_soon if who.home else same_now)(node, n1, op, path)
        time.sleep(CALM)
    # Renaming a directory changes its times. A directory that is removed while open is empty.
    for who, other in ((n3, "/d2"), (n1, "/d3")):
        for node in (n2, n3):
            same_now(node, n1, "times", "/d/sub")
        who.must("rename", "/d/sub", "/d/sub.new")
        for node in (n2, n3):
            (same_soon if who.home else same_now)(node, n1, "times", "/d/sub.new")
        who.must("rename", "/d/sub.new", "/d/sub")
        n1.must("mkdir", other)
        time.sleep(CALM)
        fds = {}
        for node in (n2, n1):
            node.must("list", other)
            node.must("list", other)
            fds[node] = node.must("open", other)
        who.must("rmdir", other)
        if n2.do("list", fds[n2]) != n1.do("list", fds[n1]):
            sys.exit(f"n2: {n2.do('list', fds[n2])} in a removed directory")
    time.sleep(CALM)
    for mode, want in ((0o711, "error"), (0o755, "ok"), (0o700, "error")):
        for _ in range(2):
            n2.must("as", bob, "list", "/d")
        n1.must("chmod", "/d", mode)
        soon(
            f"bob gets {want} after chmod {mode:o}",
            lambda want=want: n2.must("as", bob, "list", "/d")[0] == want,
        )


def together(nodes):
    """Has all nodes create and remove the same names at once, and checks that none gets a wrong error."""
    n1, n2, n3 = nodes
    n1.must("mkdir", "/hammer")
    n1.do("chmod", "/hammer", 0o777)
    time.sleep(CALM)
    for node in (n2, n3):
        for name in ("shared", *(f"{n.name}.{i}" for n in nodes for i in range(7))):
            same_now(node, n1, "kind", f"/hammer/{name}")
    start = time.monotonic()
    for node in nodes:
        node.send("hammer", "/hammer", node.name, 100)
    for node in nodes:
        answer = node.answer()
        if answer != ["ok", {}]:
            sys.exit(f"{node.name}: {answer}")
    note("for 300 rounds", start)
    for node in (n2, n3):
        same_soon(node, n1, "list", "/hammer")


def replaced(nodes, count):
    """Has one node replace a file repeatedly while another reads it, and checks that both finish."""
    n1, n2, n3 = nodes
    n1.must("mkdir", "/r")
    n1.must("chmod", "/r", 0o777)
    n1.must("write", "/r/file", "old")
    time.sleep(CALM)
    n2.send("read_often", "/r/file", str(count - 1), 4)
    n3.send("replace_often", "/r/other", "/r/file", count)
    for node in (n3, n2):
        status, value = node.answer()
        if status != "ok":
            sys.exit(f"{node.name}: {value}")
        print(f"{node.name} has finished")


def warm(nodes):
    """Makes n2 and then n3 cache names, missing names and contents. changed() and seen() follow it."""
    n1, n2, n3 = nodes
    for i in range(20):
        n1.must("write", f"/warm{i}", "old")
    time.sleep(CALM)
    for node in (n2, n3):
        for i in range(20):
            for _ in range(3):
                node.must("read", f"/warm{i}")
                node.do("kind", f"/none{i}")


def changed(nodes):
    """Changes the files of warm() at home by unlink, create and write, and checks that the healthy n3 sees that."""
    n1, _, n3 = nodes
    for i in range(20):
        start = time.monotonic()
        if i % 2:
            n1.must("unlink", f"/warm{i}")
        else:
            n1.must("overwrite", f"/warm{i}", "new")
        n1.must("create", f"/none{i}")
        note("until home had made two changes", start)
        for op, path in (("read", f"/warm{i}"), ("kind", f"/none{i}")):
            same_soon(n3, n1, op, path)


def seen(nodes):
    """Checks that n2 sees the results of changed() at its first attempt."""
    n1, n2, _ = nodes
    for i in range(20):
        want = ["error", "ENOENT"] if i % 2 else ["ok", "new"]
        got = n2.do("read", f"/warm{i}")
        if got != want:
            sys.exit(f"/warm{i}: {got} instead of {want}")
        if n2.do("kind", f"/none{i}")[0] != "ok":
            sys.exit(f"/none{i} does not exist")


def main():
    lab, step, *args = sys.argv[1:]
    nodes = [Node(lab, n) for n in ("n1", "n2", "n3")]
    steps = {
        "names": lambda: names(nodes, *map(int, args)),
        "contents": lambda: contents(nodes, *map(int, args)),
        "access": lambda: access(nodes, *map(int, args)),
        "directories": lambda: directories(nodes),
        "together": lambda: together(nodes),
        "replaced": lambda: replaced(nodes, *map(int, args)),
        "warm": lambda: warm(nodes),
        "changed": lambda: changed(nodes),
        "seen": lambda: seen(nodes),
    }
    steps[step]()
    for what, seconds in slowest.items():
        print(f"# at most {seconds:.2f} s {what}")


if __name__ == "__main__":
    main()
