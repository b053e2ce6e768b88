"""Draws a program as a tree of idioms, and lists the smaller trees that shrinking tries.

An idiom is a dict. Its "parts" are lists of further idioms, and its "who" are processes. The result of a tree does not
depend on timing, whatever its parts are, so shrinking may leave any of them out.
"""
import copy
import random
from typing import NamedTuple

LANGUAGES = ["bash", "bash", "python"]
# A "near" process stays at home, and a "far" one leaves at exec. A fork may compute until it is split off.
PLACES = ["near"] * 3 + ["far"] * 12 + ["fork"] * 3 + ["split"]
SIZES = [0, 0, 0, 3000, 4096, 6000, 70000, 1100000]
OUTPUTS = [">", ">>", "> 2>&1", ">> 2>>", "2>", "|"]
FATAL = ["KILL", "KILL", "TERM", "PIPE", "USR1", "XFSZ", "ALRM"]
CAUGHT = ["TERM", "HUP", "PIPE", "XFSZ", "ABRT", "USR2", "SEGV", "BUS", "WINCH", "URG", "CONT", "TTIN", "PROF", "RTMIN"]
NESTING = {"process": 3, "redirect": 5, "parallel": 3, "turns": 2}
LEAVES = {"say": 6, "burst": 3, "seek": 1, "move": 3, "leftover": 2, "readers": 1, "lines": 1, "fifo": 1, "count": 1,
          "kill": 2, "trap": 2, "timeout": 1}
CHOICES = {"say": {"fd": [1, 1, 2], "size": SIZES}, "burst": {"size": SIZES[3:]}, "process": {"status": [0, 0, 7]},
           "redirect": {"to": OUTPUTS}, "turns": {"by": ["file", "lock", "signal"]}, "move": {"waits": [True, False]},
           "readers": {"by": ["read", "copy", "copy", "poll", "path"]}, "kill": {"signal": FATAL},
           "trap": {"signal": CAUGHT}, "reread": {"fd": [1, 1, 2]}, "inspect": {"fd": [1, 1, 2]}}

# The keys of probes.call_table(). Those that may bring the job home come last.
HELD = ["kill", "killpg", "setpgid", "open", "stat", "raw stat", "getdents", "fstatfs", "flock", "mmap", "affinity",
        "read", "lseek", "fsync", "ftruncate", "fcntl", "ioctl", "poll", "select", "epoll_ctl", "sendmsg", "getsockopt",
        "accept", "listen", "connect", "sendto", "bind", "shmget", "personality"]
# A shim repeats the others, because their arguments show that they cannot wait (doc/tether.md, "Signals").
UNREPEATED = ["read", "ioctl", "select", "sendmsg", "accept", "connect", "sendto"]
REPEATED = [call for call in HELD if call not in UNREPEATED]
# The channels of pairs.py.
STREAMS = ["output", "errors", "pipe"]
CHANGES = ["file", "append", "name", "unlock"]
EVENTS = ["signal", "close"]
EFFECTS = STREAMS + CHANGES + EVENTS + ["log", "socket", "exit"]

# In these settings the program runs plainly, and each outermost far process is an ordinary job.
JOBS = ("home", "away", "moved")
SPREAD = ("spread",)


class Topic(NamedTuple):
    """Says what the programs consist of. A *kind* of program is a topic in one setting, such as "kill/away"."""
    settings: tuple[str, ...]
    leaves: dict[str, int] = {}  # with their weights
    nesting: dict[str, int] = {}
    probes: dict[str, dict[str, list]] = {}  # further leaves, with the choices for their arguments
    choices: dict[str, dict[str, list]] = {}  # instead of CHOICES
    needs_forks: bool = False


def pairs(firsts: list[str], seconds: list[str], giver: str = "worker") -> dict[str, dict[str, list]]:
    ways = [[a, b] for a in firsts for b in seconds if a != b and {a, b} not in ({"log", "output"}, {"log", "errors"})]
    return {"pairs.pair": {"ways": ways, "blocks": [1, 50], "giver": [giver]}}


LOGS = {"redirect": {"to": OUTPUTS + ["> 2>&1"] * 4 + [">> 2>&1"]}}
TOPICS = {
    "family": Topic(SPREAD + ("logged",), LEAVES, NESTING),
    # A descriptor keeps its kind.
    "streams": Topic(JOBS, {k: LEAVES[k] for k in ("say", "burst", "seek", "move", "lines", "count")}, NESTING),
    "reread": Topic(JOBS + SPREAD, {"reread": 4, "say": 1, "move": 1}, {"redirect": 1}, choices=LOGS),
    "inspect": Topic(JOBS + SPREAD, {"inspect": 4, "seek": 1, "move": 1}, {"redirect": 1}, choices=LOGS),
    "readers": Topic(JOBS, {"readers": 1}, choices={"readers": {"by": ["read", "poll"]}}),
    "copy-readers": Topic(JOBS, {"readers": 1}, choices={"readers": {"by": ["copy", "path"]}}),
    "racing": Topic(JOBS, probes={"probes.racing_readers": {"source": ["pipe", "pipe", "file"], "seed": range(1000)}}),
    "growing": Topic(JOBS + SPREAD, probes={"probes.growing_input": {}}),
    "pipe": Topic(JOBS + SPREAD, probes={"probes.unread_output": {"group": [20, 33, 50]}, "probes.lost_reader": {}}),
    # Effects arrive in order.
    "after-output": Topic(JOBS + SPREAD, probes=pairs(STREAMS + ["log"], EFFECTS)),
    "after-socket": Topic(JOBS + SPREAD, probes=pairs(["socket"], EFFECTS)),
    "after-change": Topic(JOBS + SPREAD, probes=pairs(CHANGES, EFFECTS)),
    "before-close": Topic(JOBS + SPREAD, probes=pairs(STREAMS + ["log"], ["close"])),
    "after-signal": Topic(JOBS + SPREAD, probes=pairs(["signal"], EFFECTS)),
    "after-close": Topic(JOBS + SPREAD, probes=pairs(["close"], EFFECTS)),
    "close-then-post": Topic(SPREAD, probes=pairs(["close"], ["semaphore"]), needs_forks=True),
    "after-semaphore": Topic(SPREAD, probes=pairs(["semaphore"], EFFECTS), needs_forks=True),
    "before-semaphore": Topic(SPREAD, needs_forks=True, probes=pairs(
        [way for way in EFFECTS if way not in ("close", "exit")], ["semaphore"])),
    "news": Topic(JOBS + SPREAD, probes=pairs(CHANGES, ["input", "socket"] + EVENTS, "caller")),
    "input-first": Topic(JOBS + SPREAD, probes=pairs(["input", "pipe"], EVENTS, "caller")),
    "later-input": Topic(JOBS + SPREAD, probes=pairs(["input", "pipe"], CHANGES, "caller")),
    "input": Topic(JOBS + SPREAD, probes={"probes.waiting_input": {
        "source": ["pipe", "pipe", "file"], "by": ["poll", "select", "FIONREAD", "fstat", "read"],
        "size": [2, 3000, 60000], "is_shared": [False, True]}}),
    # A job is as dead, or as stopped, as it seems.
    "kill": Topic(JOBS, {"kill": 4, "timeout": 1}, choices={"kill": {"signal": FATAL + ["KILL"] * 5}}),
    "trap": Topic(JOBS, {"trap": 1}),
    "stop": Topic(JOBS + SPREAD, probes={"probes.stop": {"by": ["STOP", "TSTP"]}}),
    "semaphore": Topic(SPREAD, needs_forks=True, probes={
        "probes.semaphore_count": {"workers": [1, 2]}, "probes.semaphore_kill": {"by": ["TERM", "KILL"]}}),
    # MOSIX causes no error of its own.
    "held": Topic(JOBS + SPREAD, probes={"probes.held_calls": {"calls": [HELD[i::3] for i in range(3)]}}),
    "repeated": Topic(("away", "spread"), probes={"probes.held_calls": {"calls": [REPEATED[i::3] for i in range(3)]}}),
    "alarm": Topic(("away", "moved", "spread"), probes={"probes.alarm": {"by": ["poll", "poll", "select"]}}),
    "long-write": Topic(("moved", "spread"), probes={"probes.long_write": {"by": ["write", "writev", "raw"]}}),
    "terminal": Topic(("moved",), probes={"probes.terminal": {"state": ["open", "unopened", "stopped"]}}),
    "locked": Topic(("away", "spread"), probes={"probes.home_under_lock": {
        "lock": ["flock", "lockf"], "need": ["mapping", "descriptor"]}}),
}
KINDS = [f"{name}/{setting}" for name, topic in TOPICS.items() for setting in topic.settings]


class Drawer:
    def __init__(self, kind: str, seed: int) -> None:
        name, setting = kind.split("/")
        self.topic = TOPICS[name]
        self.choices = CHOICES | self.topic.choices | self.topic.probes
        self.rng = random.Random(seed if name == "family" else f"{kind} {seed}")
        if self.topic.needs_forks:
            self.places = ["split"]
        elif self.topic.nesting:
            self.places = [place for place in PLACES if place != "split" or setting not in JOBS]
        else:
            self.places = ["far"] * 2 + ["split"] * (setting == "spread")

    def idiom(self, depth: int) -> dict:
        rng, topic = self.rng, self.topic
        kinds = topic.leaves | dict.fromkeys(topic.probes, 1) | {k: 2 * depth * n for k, n in topic.nesting.items()}
        kind = rng.choices(list(kinds), list(kinds.values()))[0]
        count = rng.randint(2, 3) if kind in ("parallel", "burst", "readers", "lines", "fifo", "count") else 1
        idiom = {"kind": kind, "who": [[rng.choice(LANGUAGES), rng.choice(self.places)] for _ in range(count)],
                 "parts": [self.idioms(depth - 1, 2) for _ in range(count)] if kind in NESTING else []}
        chosen = {name: rng.choice(values) for name, values in self.choices.get(kind, {}).items()}
        return idiom | ({"kind": "probe", "function": kind, "arguments": chosen} if kind in topic.probes else chosen)

    def idioms(self, depth: int, most: int) -> list[dict]:
        return [self.idiom(self.rng.randint(0, depth)) for _ in range(self.rng.randint(1, most))]


def draw(kind: str, seed: int) -> dict:
    drawer = Drawer(kind, seed)
    return {"kind": "redirect", "to": drawer.rng.choice(drawer.choices["redirect"]["to"]),
            "who": [[drawer.rng.choice(LANGUAGES), "near"]], "parts": [drawer.idioms(2, 3)]}


def walk(idiom):
    yield idiom
    for part in idiom["parts"]:
        for inner in part:
            yield from walk(inner)


def changes(idiom):
    """Yields functions, each of which makes a copy of this idiom simpler."""
    for p, part in enumerate(idiom["parts"]):
        for i, inner in enumerate(part):
            yield lambda x, p=p, i=i: x["parts"][p].pop(i)
            for inside in inner["parts"]:
                yield lambda x, p=p, i=i, inside=inside: x["parts"][p].__setitem__(slice(i, i + 1), inside)
    for w, (_, place) in enumerate(idiom["who"]):
        if place != "near":
            yield lambda x, w=w: x["who"][w].__setitem__(1, "near")


def smaller(tree):
    for number, idiom in enumerate(walk(tree)):
        for change in changes(idiom):
            result = copy.deepcopy(tree)
            change(list(walk(result))[number])
            yield result
