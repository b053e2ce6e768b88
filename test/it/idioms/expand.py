"""Turns a tree of idioms (draw.py) into steps, which render.py writes in bash or Python.

Each line of output begins with its *strand*: the branches of parallel idioms in which it was written, such as
"/4.0/9.1". Only lines of different branches may change places. In the branch "*" all lines may.
"""
import itertools
from typing import NamedTuple

PIPE_BUF = 4096
APPEND_MAX = 1000000  # /mfs keeps an append of up to 1 MiB whole
ITEMS = 30


class Context(NamedTuple):
    strand: str = "/"
    pipes: tuple = (1, 2)  # the descriptors that are no regular files
    appends: bool = False
    is_alone: bool = True  # nobody else writes to standard output now
    files: dict = {}  # the names of the regular files among the descriptors

    def branch(self, number, name):
        return self._replace(strand=f"{self.strand}{number}.{name}/", is_alone=False)

    def size(self, fd, size):
        """A pipe keeps only small writes whole."""
        if fd in self.pipes and not self.is_alone:
            return min(size, PIPE_BUF - 200)
        return min(size, APPEND_MAX) if self.appends else size


class Expander:
    def __init__(self):
        self.numbers = itertools.count()

    def steps(self, idioms, c):
        return [step for idiom in idioms for step in getattr(self, idiom["kind"])(idiom, c, next(self.numbers))]

    @staticmethod
    def start(name, who, steps, **how):
        return ("start", f"p{name}", *who, steps, how)

    def run(self, name, who, steps, c, **how):
        return [self.start(name, who, steps, **how), ("wait", f"p{name}", c.strand)]

    def run_all(self, n, idiom, c, steps_of, **how):
        names = [f"{n}_{i}" for i in range(len(idiom["who"]))]
        return ([self.start(name, who, steps_of(i), **how) for i, (name, who) in enumerate(zip(names, idiom["who"]))] +
                [("wait", f"p{name}", c.branch(n, "*").strand) for name in names])

    def say(self, idiom, c, n):
        return [("say", idiom["fd"], f"{c.strand} say{n} ", c.size(idiom["fd"], idiom["size"]), 1)]

    def seek(self, idiom, c, n):
        return [("seek", f"{c.strand} seek{n} ")] if c.is_alone and 1 not in c.pipes else []

    def reread(self, idiom: dict, c: Context, n: int) -> list[tuple]:
        """A process finds its output in the file as soon as it has written it. It needs to be the only writer."""
        fd = idiom["fd"]
        look = [("size", c.files[fd], c.strand)] if c.files.get(fd) else []
        return self.run(n, idiom["who"][0], ([("say", fd, f"{c.strand} reread{n} ", 60, 200)] + look) * 8, c)

    def inspect(self, idiom: dict, c: Context, n: int) -> list[tuple]:
        """A process asks what its descriptor is. It needs to be the only writer."""
        fd = idiom["fd"]
        look = ("is_file", fd, c.files[fd], c.strand) if c.files.get(fd) else ("is_pipe", fd, c.strand)
        return self.run(n, idiom["who"][0], [("say", fd, f"{c.strand} inspect{n} ", 0, 1), look], c)

    def probe(self, idiom: dict, c: Context, n: int) -> list[tuple]:
        arguments = {"name": f"probe{n}", "place": idiom["who"][0][1]} | idiom["arguments"]
        text = ", ".join(f"{name}={value!r}" for name, value in arguments.items())
        return self.run(n, ["python", "near"], [("probe", *idiom["function"].split("."), text)], c)

    def move(self, idiom, c, n):
        return [("mark", f"move.{n}")] + [("await", f"moved.{n}")] * idiom["waits"]

    def process(self, idiom, c, n):
        return self.run(n, idiom["who"][0], self.steps(idiom["parts"][0], c) + [("exit", idiom["status"])], c)

    def redirect(self, idiom, c, n):
        """The process looks at its file before it ends, and so does its parent afterwards."""
        to, file = idiom["to"], f"out.{n}"
        fds = {2} if to == "2>" else {1, 2} if "2" in to else {1}
        inner = c._replace(pipes=tuple(set(c.pipes) | fds if to == "|" else set(c.pipes) - fds),
                           appends=c.appends or ">>" in to, is_alone=c.is_alone or fds == {1, 2},
                           files=c.files | dict.fromkeys(fds, None if to == "|" else file))
        steps = self.steps(idiom["parts"][0], inner) + [("size", file, c.strand)] * (to != "|")
        return self.run(n, idiom["who"][0], steps, c, to=to, file=file) + [("size", file, c.strand)]

    def parallel(self, idiom, c, n):
        return self.run_all(n, idiom, c, lambda i: self.steps(idiom["parts"][i], c.branch(n, i)))

    def burst(self, idiom, c, n):
        def steps(i):
            size = c.branch(n, i).size(1, idiom["size"])
            return ([("mark", f"ready.{n}.{i}")] + [("await", f"ready.{n}.{k}") for k in range(len(idiom["who"]))] +
                    [("say", 1, f"{c.branch(n, i).strand} burst ", size, max(3, 300000 // size))])

        writers = [["python", "near" if place == "near" else "far"] for _, place in idiom["who"]]
        return self.run_all(n, idiom | {"who": writers}, c, steps)

    def turns(self, idiom, c, n):
        """The parent writes as soon as its child says that it has written. To a pipe, that needs a signal."""
        by = "signal" if c.pipes else idiom["by"]
        before, give, take = {
            "file": ([], [("mark", f"turn.{n}")], [("await", f"turn.{n}")]),
            "lock": ([("lock", f"lock.{n}"), ("mark", f"ready.{n}")], [("unlock",)],
                     [("await", f"ready.{n}"), ("pass", f"lock.{n}")]),
            "signal": ([], [("ring", f"p{n}")], [("rung",)])}[by]
        steps = before + self.steps(idiom["parts"][0], c) + [("say", 1, f"{c.strand} child{n}", 0, 1)] + give
        return ([("listen", f"p{n}")] * (by == "signal") +
                [self.start(n, idiom["who"][0], steps + [("await", f"end.{n}")])] +
                take + [("say", 1, f"{c.strand} parent{n}", 0, 1), ("mark", f"end.{n}"), ("wait", f"p{n}", c.strand)])

    def leftover(self, idiom, c, n):
        silent = self.start(f"{n}_0", ["bash", "near"], [("await", f"end.{n}"), ("mark", f"ended.{n}")])
        return (self.run(n, idiom["who"][0], [silent, ("say", 1, f"{c.strand} first{n}", 0, 1)], c) +
                self.run(f"{n}_1", idiom["who"][0], [("say", 1, f"{c.strand} second{n}", 0, 1)], c) +
                [("mark", f"end.{n}"), ("await", f"ended.{n}")])

    def readers(self, idiom, c, n):
        take = [("take", idiom["by"], f"lock.{n}", c.branch(n, "*").strand)]
        return self.run(n, ["bash", "near"], self.run_all(n, idiom, c, lambda i: take), c, items=ITEMS)

    def lines(self, idiom, c, n):
        steps = [step for i, who in enumerate(idiom["who"])
                 for step in self.run(f"{n}_{i}", who, [("line", c.strand)], c) + [("line", c.strand)]]
        return self.run(n, ["bash", "near"], steps, c, lines=f"in.{n}")

    def fifo(self, idiom, c, n):
        name, count = f"fifo.{n}", len(idiom["who"]) - 1
        return [("mkfifo", name)] + self.run_all(
            n, idiom, c, lambda i: [("send", name, i) if i else ("receive", name, count, c.branch(n, "*").strand)])

    def count(self, idiom, c, n):
        steps = [("lock", f"lock.{n}"), ("add", f"sum.{n}"), ("unlock",)] * 5
        return ([("store", f"sum.{n}", 0)] + self.run_all(n, idiom, c, lambda i: steps) +
                [("show", f"sum.{n}", c.strand)])

    def kill(self, idiom, c, n):
        steps = [("lock", f"lock.{n}"), ("default", idiom["signal"]), ("mark", f"ready.{n}"),
                 ("scribble", f"result.{n}")]
        return [self.start(n, idiom["who"][0], steps), ("await", f"ready.{n}"),
                ("kill", f"p{n}", idiom["signal"], c.strand),
                ("try", f"lock.{n}", c.strand), ("store", f"result.{n}", 1), ("pause",),
                ("show", f"result.{n}", c.strand)]

    def trap(self, idiom, c, n):
        steps = [("trap", idiom["signal"], c.strand), ("mark", f"ready.{n}"), ("await", "never")]
        return [self.start(n, idiom["who"][0], steps), ("await", f"ready.{n}"),
                ("kill", f"p{n}", idiom["signal"], c.strand)]

    def timeout(self, idiom, c, n):
        language, place = idiom["who"][0]
        who = [language, "near" if place == "near" else "far"]
        return (self.run(n, who, [("scribble", f"result.{n}")], c, timeout=0.3) +
                [("store", f"result.{n}", 1), ("pause",), ("show", f"result.{n}", c.strand)])


def expand(tree):
    return Expander().steps([tree], Context())
