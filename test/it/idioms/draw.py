"""Draws a program as a tree of idioms, and lists the smaller trees that shrinking tries.

An idiom is a dict. Its "parts" are lists of further idioms, and its "who" are processes. The result of a tree does not
depend on timing, whatever its parts are, so shrinking may leave any of them out.
"""
import copy
import random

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


def draw_idiom(rng, depth):
    kinds = LEAVES | ({k: 2 * depth * n for k, n in NESTING.items()} if depth else {})
    kind = rng.choices(list(kinds), list(kinds.values()))[0]
    count = rng.randint(2, 3) if kind in ("parallel", "burst", "readers", "lines", "fifo", "count") else 1
    idiom = {"kind": kind, "who": [[rng.choice(LANGUAGES), rng.choice(PLACES)] for _ in range(count)],
             "parts": [draw_list(rng, depth - 1, 2) for _ in range(count)] if kind in NESTING else []}
    choices = {"say": {"fd": [1, 1, 2], "size": SIZES}, "burst": {"size": SIZES[3:]}, "process": {"status": [0, 0, 7]},
               "redirect": {"to": OUTPUTS}, "turns": {"by": ["file", "lock", "signal"]},
               "move": {"waits": [True, False]},
               "readers": {"by": ["read", "copy", "copy", "poll", "path"]}, "kill": {"signal": FATAL},
               "trap": {"signal": CAUGHT}}
    return idiom | {name: rng.choice(values) for name, values in choices.get(kind, {}).items()}


def draw_list(rng, depth, most):
    return [draw_idiom(rng, rng.randint(0, depth)) for _ in range(rng.randint(1, most))]


def draw(seed):
    rng = random.Random(seed)
    return {"kind": "redirect", "to": rng.choice(OUTPUTS), "who": [[rng.choice(LANGUAGES), "near"]],
            "parts": [draw_list(rng, 2, 3)]}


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
