"""Draws the steps of a history from a seed. Any part of such a list is a valid history too."""
import collections
import os
import random

ACTORS = ["home", "a", "b"]  # a plain program at home, and two jobs
NODES = os.environ.get("HISTORY_NODES", "n2 n3").split()  # two, which may be the same
CELLS = 6  # each belongs to one actor, and neighbours share pages
MARKS = ["marks", "marks/file", "marks/directory"]  # one for each actor
LOCKS = ["flock", "process", "description", "directory"]
COPIES = ["sendfile", "splice", "copy_file_range"]
READS_OF_OPEN = ["read", "chmod", "touch"]
READS = READS_OF_OPEN + COPIES + ["mapping", "direct"]

# With `alone`, the step waits for all earlier ones; otherwise only for those of its actor.
Step = collections.namedtuple("Step", "actor alone call arguments")


class Drawer:
    def __init__(self, seed, theme):
        self.random = random.Random(f"{theme} {seed}")
        self.size = self.random.choice([1001, 1001, 100_003])
        self.marks = self.random.sample(MARKS, len(MARKS))
        self.lock = LOCKS[seed % len(LOCKS)]
        self.version = 0

    def pick(self, *choices):
        return self.random.choice(choices)

    def next_version(self):
        self.version += 1
        return self.version

    def read(self):
        keep = self.random.random() < 0.4
        return [self.pick(*READS_OF_OPEN if keep else READS), keep]

    def store(self, actor):
        way = self.pick("write", "write", "burst", "mapping", "mapping", *COPIES)
        cell = self.random.randrange(ACTORS.index(actor), CELLS, len(ACTORS))
        return [way, self.random.random() < 0.15, self.size, cell, self.next_version()]

    def load(self, _):
        return self.read() + [self.size]

    def append(self, _):
        first = self.next_version() * 100
        return [self.pick("open", "fcntl"), self.random.random() < 0.15,
                list(range(first, first + self.pick(1, 1, 20)))]

    def scan(self, _):
        return self.read()

    def count(self, _):
        return [self.lock, self.pick(1, 5, 10), False]

    def count_and_close(self, _):
        return [self.lock, self.pick(1, 5, 10), True]

    def hand_over(self, _):
        return [self.pick(*ACTORS), self.pick("flock", "description", "program")]

    def mark(self, actor):
        return [self.marks[ACTORS.index(actor)], self.next_version()]

    def look(self, _):
        return [self.pick(*MARKS)]

    def restart(self, _):
        return [self.pick(*NODES)]

    def move(self, _):
        return [self.pick(*NODES, "home")]

    def overflow(self, _):
        return [self.pick(*NODES), self.pick("full", "late"), self.pick("write", "close", "mapping"),
                self.pick("never", "never", "before", "after")]

    def bad_block(self, _):
        return [self.pick("read", "sendfile", "splice"), self.pick(1, 5, 40)]

    def replace_program(self, _):
        return [self.pick(*NODES), self.pick(*ACTORS), self.random.random() < 0.3]

    def rename_directory(self, _):
        return [self.pick(*NODES), self.pick("itself", "parent")]


# A history has the calls of one theme, so that they meet often. The names repeat by their weight.
THEMES = {
    "cells": ["store"] * 5 + ["load"] * 8,
    "log": ["append"] * 5 + ["scan"] * 6,
    "locks": ["count"] * 10,
    "closes": ["count_and_close"] * 4 + ["hand_over"] * 6,
    "times": ["mark"] * 3 + ["look"] * 7,
    "errors": ["overflow", "overflow", "bad_block"],
    "programs": ["replace_program"],
    "directories": ["rename_directory"],
}
SLOW_THEMES = ["errors", "programs", "directories"]  # nearly each of their steps starts a job


def draw(seed, theme, length):
    """Returns the size of a cell and the steps. @length is at most 255, because a version is one byte."""
    d = Drawer(seed, theme)
    overlap = d.pick(0.2, 0.9)
    steps = []
    for _ in range(length // 10 if theme in SLOW_THEMES else length):
        actor, call = d.pick(*ACTORS), d.pick(*THEMES[theme])
        if theme not in SLOW_THEMES and d.random.random() < 0.06:
            call = d.pick("restart", "restart", "move")
        steps.append(Step(actor, d.random.random() > overlap, call, getattr(d, call)(actor)))
    return d.size, steps
