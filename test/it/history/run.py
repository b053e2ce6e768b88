"""Lets a program at home and two jobs use the same files at the same time, and checks what they see.

Run it on n1 as an ordinary user. It draws histories from a seed (draw.py), records when each step begins and ends, and
checks that against the manual (check.py). It shrinks a history that fails, and prints what is left.
"""
import argparse
import itertools
import os
import shutil
import sys
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor, wait

from check import Event, faults
from draw import ACTORS, CELLS, LOCKS, MARKS, NODES, THEMES, Step, draw
from program import Program
from scenes import SCENES

TRIES = 2  # of each smaller history, because a fault may need luck


class Stage:
    """The files and programs of one history."""

    def __init__(self, options, size):
        self.directory = tempfile.mkdtemp(dir=options.directory)
        self.faulty = {"full": options.full, "late": options.late}
        self.numbers = itertools.count()
        os.chmod(self.directory, 0o755)
        os.makedirs(f"{self.directory}/marks/directory")
        contents = {"cells": bytes(size * CELLS), "log": b"", "marks/file": b""}
        for way in LOCKS:
            contents |= {f"lock.{way}": b"", f"counter.{way}": b"%8d" % 0}
        for name, data in contents.items():
            with open(f"{self.directory}/{name}", "wb") as f:
                f.write(data)
        for name in MARKS:
            os.utime(f"{self.directory}/{name}", (0, 0))
        self.programs = {actor: Program(self.directory, node) for actor, node in zip(ACTORS, [None] + NODES)}
        self.turns = {actor: threading.Lock() for actor in ACTORS}

    def new_name(self, directory, suffix):
        return f"{directory}/{os.path.basename(self.directory)}.{next(self.numbers)}{suffix}"

    def ask(self, actor, *words):
        with self.turns[actor]:
            return self.programs[actor].call(*words)

    def end(self, actor):
        status, messages = self.programs[actor].end()
        return f"status {status}: {messages}" if status else None

    def perform(self, step):
        """Returns the error's name or None, and the value."""
        is_job = step.actor != "home"
        if step.call in SCENES:
            return None, SCENES[step.call](self, step.actor, *step.arguments)
        if step.call == "move":
            return None, self.programs[step.actor].move(*step.arguments) if is_job else None
        if step.call != "restart":
            return self.ask(step.actor, step.call, *step.arguments)
        with self.turns[step.actor]:
            error = self.end(step.actor)
            self.programs[step.actor] = Program(self.directory, step.arguments[0] if is_job else None)
        return error, None

    def record(self, step):
        begin = time.monotonic()
        result = self.perform(step)
        return Event(step, begin, time.monotonic(), *result)


def play(options, size, steps):
    """Returns the events of a history. In the end, home reads everything."""
    stage = Stage(options, size)
    latest, futures = {}, []
    closing = [Step("home", True, "load", ["read", False, size]), Step("home", True, "scan", ["read", False])]
    with ThreadPoolExecutor(len(ACTORS)) as pool:
        for step in steps + closing:
            wait([f for actor, f in latest.items() if step.alone or actor == step.actor])
            latest[step.actor] = pool.submit(stage.record, step)
            futures.append(latest[step.actor])
    events = [f.result() for f in futures]
    events += [Event(Step(actor, True, "end", []), 0, 0, stage.end(actor), None) for actor in ACTORS]
    shutil.rmtree(stage.directory)
    return events


def shrink(options, size, steps, events):
    """Leaves out parts of a failed history while it still fails, and returns the events of the smallest."""
    deadline = time.monotonic() + options.shrink
    part = len(steps) // 2
    while part:
        at = 0
        while at < len(steps) and time.monotonic() < deadline:
            smaller = steps[:at] + steps[at + part:]
            failed = next(filter(faults, (play(options, size, smaller) for _ in range(TRIES))), None)
            if failed:
                steps, events = smaller, failed
            else:
                at += part
        part //= 2
    return events


def report(events):
    zero, found = events[0].begin, faults(events)
    for e in events:
        wrong = [text for event, text in found if event is e]
        if e.end or wrong:
            print(f"{max(e.begin - zero, 0) * 1000:8.1f} to {max(e.end - zero, 0) * 1000:8.1f} ms", e.step.actor,
                  e.step.call, str(e.step.arguments)[:70], *(f"\n    WRONG: {text[:300]}" for text in wrong[:3]))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("directory")
    parser.add_argument("--themes", nargs="+", choices=THEMES, default=list(THEMES))
    parser.add_argument("--seed", type=int, default=1, help="of the first history of each theme")
    parser.add_argument("--histories", type=int, default=1, help="of each theme")
    parser.add_argument("--seconds", type=float, default=0, help="go on with further seeds for so long")
    parser.add_argument("--length", type=int, default=100, choices=range(10, 256), metavar="10..255")
    parser.add_argument("--shrink", type=float, default=60, help="seconds")
    parser.add_argument("--full", help="a directory on a disk with less than 2 MiB")
    parser.add_argument("--late", help="a directory of mfs/no_root.c")
    options = parser.parse_args()
    deadline = time.monotonic() + options.seconds
    for seed in itertools.count(options.seed):
        if seed - options.seed >= options.histories and time.monotonic() >= deadline:
            print(f"# {(seed - options.seed) * len(options.themes)} histories")
            return
        for theme in options.themes:
            size, steps = draw(seed, theme, options.length)
            events = play(options, size, steps)
            if faults(events):
                report(shrink(options, size, steps, events))
                sys.exit(f"failed: --themes {theme} --seed {seed} --length {options.length}")


if __name__ == "__main__":
    main()
