"""Draws what a job does to its files around a checkpoint, and what others do to them before the restore.

Each line that anybody writes is unique. The job's lines end with the number of its run.
"""
import itertools
import random
from typing import NamedTuple

WRITE = "echo job{line} $run"
BINARY = "{{ head -c 40000 /dev/zero; echo; echo job{line} $run; }}"
# How the job uses a file: whether it exists at the start, the commands before the checkpoint, and those after it.
USES = {
    "appends": (True, "exec {fd}>>{name}; " + WRITE + " >&{fd}", WRITE + " >&{fd}"),
    "writes": (False, "exec {fd}>{name}; " + WRITE + " >&{fd}", WRITE + " >&{fd}"),
    "opens": (False, "exec {fd}>{name}", WRITE + " >&{fd}"),
    "writes binary": (False, "exec {fd}>{name}; " + BINARY + " >&{fd}", BINARY + " >&{fd}"),
    "updates": (True, "exec {fd}<>{name}; " + WRITE + " >&{fd}", WRITE + " >&{fd}"),
    "finishes": (False, "exec {fd}>{name}.tmp; " + WRITE + " >&{fd}",
                 WRITE + " >&{fd}; exec {fd}>&-; mv {name}.tmp {name}"),
    "logs": (False, WRITE + " >>{name}", WRITE + " >>{name}"),
    "logs binary": (False, BINARY + " >>{name}", BINARY + " >>{name}"),
    "logs to old": (True, ":", WRITE + " >>{name}"),
    "rewrites": (False, WRITE + " >{name}", WRITE + " >{name}"),
    "replaces": (False, WRITE + " >{name}", WRITE + " >{name}.tmp; mv {name}.tmp {name}"),
    "extends": (False, WRITE + " >{name}", "{{ cat {name}; " + WRITE + "; }} >{name}.tmp; mv {name}.tmp {name}"),
    "maps": (False, "{{ echo 0; " + WRITE + "; }} >{name}",
             "python3 -Sc 'import mmap, os; mmap.mmap(os.open(\"{name}\", os.O_RDWR), 1)[0] += 1'"),
    "creates": (False, ":", WRITE + " >{name}"),
    "fills": (False, ":", "mkdir -p {name}; " + WRITE + " >{name}/part"),
    "edits": (False, "seq 9999 >{name}",
              "sed s/^5000$/done/ {name} >{name}.tmp; cat {name}.tmp >{name}; rm {name}.tmp"),
    "sums up": (True, "exec {fd}>>{name}", "exec {fd}>&-; " + WRITE + " >{name}"),
    "links": (False, ":", WRITE + " >{name}.tmp; ln -f {name}.tmp {name}; rm {name}.tmp"),
    "consumes": (True, ":", "[ ! -e {name} ] || {{ " + WRITE + " >>{name}.sum; rm {name}; }}"),
    "files away": (True, ":", "[ ! -e {name} ] || mv {name} {name}.done"),
}
# What its user or another program does to one of these files.
MEDDLINGS = [
    "echo other{line} >>{name}",
    "echo other{line} >{name}",
    "echo other{line} >new; mv new {name}",
    "cp {name} new; echo other{line} >>new; mv new {name}",
    "rm {name}",
    "rm {name}; seq -f other{line}-%g 9 >{name}",
    "mv {name} mine{line}",
    "mv {name} mine{line}; echo other{line} >{name}",
    "[ ! -e in ] || mv in mine{line}",
    "rm -rf in; mkdir -p in $(dirname {name}); echo other{line} >{name}",
    "[ ! -e in ] || {{ mv in mine{line}; mkdir -p $(dirname {name}); echo other{line} >{name}; }}",
]


class Story(NamedTuple):
    names: list  # each begins the names of one use
    setup: str
    before: str
    after: str
    meddlings: list  # each needs a name
    goes_on: bool  # the job gets past its checkpoint
    meddles_late: bool  # when the job has ended
    way: str
    rolls_back: bool
    nodes: list


def draw(seed):
    rng, lines = random.Random(seed), itertools.count()
    names, setup, before, after = [], ["mkdir in"], [], []
    for number in range(rng.randint(1, 4)):
        name = f"{rng.choice(['', 'in/'])}f{number}"
        exists, first, later = USES[rng.choice(list(USES))]
        names.append(name)
        setup += [f"echo old{next(lines)} >{name}"] * exists
        before.append(first.format(name=name, fd=3 + number, line=next(lines)))
        after.append(later.format(name=name, fd=3 + number, line=next(lines)))
    way = rng.choice(["attached", "detached", "recovery"])
    meddlings = [(rng.choice(MEDDLINGS), next(lines)) for _ in range(rng.choice([0, 1, 1, 2, 3]))]
    return Story(names, "\n".join(setup), "\n".join(before), "\n".join(after), meddlings, rng.random() < 0.8,
                 way != "recovery" and rng.random() < 0.6, way, rng.random() < 0.3,
                 ["n1" if way == "recovery" else rng.choice(["n1", "n2"]), rng.choice(["n1", "n2"])])
