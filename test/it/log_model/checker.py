"""Runs tree.py as a job, feeds it the model's bursts, and compares home's disk with the model after each.

    checker.py SEED COMMAND...

COMMAND starts the job. The checker prints a line for each burst, and writes all calls to the file "history". The test
steers it with files in its directory:

    fault   names a fault that may happen now, so expect only what mosix-consistency(7) promises then
    dead    the job's node has died; the file holds the number of the last fsync that has returned
    stall   make home apply no record at the start of each burst, so that output could overtake the records
    stop    let the job end
"""
import json
import mmap
import os
import pathlib
import re
import select
import subprocess
import sys
import tempfile
import time

import tree
from model import STAMPS_NS, Model

APPLY = pathlib.Path("/run/mosix-fail/mfs.apply")
TIME_MASK = ~3  # inode_shift_time() of mosix-mfs uses these bits


def expect(what, got, want):
    if got != want:
        sys.exit(f"{what}: {got!r} instead of {want!r}")


def told(name):
    try:
        with open(name) as f:
            return f.read()
    except FileNotFoundError:
        return ""


def snapshot(t):
    return {(path, t.call("stat", path), t.call("readlink", path), t.call("contents", path)) for path, _ in t.walk()}


def replay_in_parts(t, call):
    """Yields after each part of a call that may reach home alone: the kernel splits writes between pages."""
    if call[0] != "write":
        yield t.call(*call)
        return
    data = tree.data_of(*call[2:])
    while data:
        try:
            os.write(t.at(call[1]), data[:1])  # O_APPEND shows the offset only afterwards
        except OSError:
            return
        size = 1 + -t.seek(call[1], 0, os.SEEK_CUR) % mmap.PAGESIZE
        yield os.write(t.at(call[1]), data[1:size])
        data = data[size:]


class Checker:
    def __init__(self, seed, scratch):
        os.mkdir("tree")
        self.scratch = scratch
        self.model, self.home = Model(tempfile.mkdtemp(dir=scratch), seed), tree.Tree("tree")
        self.inodes, self.times = {}, {}  # what was seen first for an inode and a version of the twin
        self.began_ns = time.time_ns() - 10**9
        self.log = open("history", "w")

    def plan(self, who, action):
        first = len(self.model.history)
        action()
        steps = [(n, s.call, s.result) for n, s in enumerate(self.model.history[first:], first)]
        print(f"--- {who}", *steps, sep="\n", file=self.log, flush=True)
        return steps

    def act_at_home(self, action):
        for number, call, want in self.plan("home", action):
            expect(f"call {number} at home", self.home.call(*call), want)

    def check_seen(self, what, seen, version):
        inode, mtime = seen[0], seen[1] & TIME_MASK
        where, first = self.inodes.setdefault(version[0], (what, inode))
        expect(f"inode number in {what}, after {where}", inode, first)
        if version[1] < STAMPS_NS:
            expect(f"mtime in {what}", mtime, version[1] & TIME_MASK)
            return
        where, first = self.times.setdefault(version, (what, mtime))
        expect(f"mtime in {what}, after {where}", mtime, first)
        expect(f"mtime {mtime} in {what} is recent", self.began_ns <= mtime <= time.time_ns(), True)

    def compare(self, calls, but=()):
        twin = self.model.twin
        entries = list(twin.walk())
        expect("names that only home or only the model has", set(self.home.walk()) ^ set(entries), set())
        for path, _ in entries:
            if os.lstat(twin.at(path)).st_ino in but:
                continue
            for call in ["readlink", "stat"] if os.path.islink(twin.at(path)) else calls:
                what = f"{call} of {path} at home before call {len(self.model.history)}"
                expect(what, self.home.call(call, path), twin.call(call, path))
                if twin.seen:
                    self.check_seen(what, self.home.seen, twin.seen)

    def check_home(self, has_faults):
        """An open at home waits for the job's writes, and ends delegations. So stat comes first, and often alone."""
        being_written = self.model.inodes_being_written()
        self.compare(["stat"], but=being_written)
        if self.model.chance(40):
            return
        self.compare(["contents", "stat"], but=being_written if has_faults else ())
        if not has_faults and self.model.chance(50):
            self.act_at_home(self.model.interfere)

    def check_prefix(self, count_min):
        """Home must be as it was after @count_min calls, or at some later point."""
        replay, found = tree.Tree(tempfile.mkdtemp(dir=self.scratch)), snapshot(self.home)
        history = self.model.history
        for step in history[:count_min]:
            replay.call(*step.call)
        nearest, count = found ^ snapshot(replay), count_min
        for number, step in enumerate(history[count_min:], count_min):
            for _ in replay_in_parts(replay, step.call) if nearest else ():
                difference = found ^ snapshot(replay)
                if len(difference) < len(nearest):
                    nearest, count = difference, number + 1
        if nearest:
            sys.exit(f"home holds no prefix of {count_min} calls or more. The nearest has {count} and "
                     f"{sorted(nearest - found)}, but home has {sorted(nearest & found)}")
        print(f"home holds {count} of {len(history)} calls, and had to hold {count_min}")

    def send(self, job):
        print(json.dumps(self.plan("job", self.model.burst)), file=job.stdin, flush=True)

    def send_stalled(self, job):
        APPLY.write_text("pause")
        try:
            self.send(job)
            if select.select([job.stdout], [], [], 0.02)[0]:
                self.compare(["stat"], but=self.model.inodes_being_written())
        finally:
            APPLY.unlink()

    def run(self, job):
        while not told("stop"):
            reported, fault = len(self.model.history), told("fault")
            self.model.server_may_die = bool(re.search("crash.* n1", fault))
            self.model.syncs_often = fault == "death"
            if told("stall"):
                self.send_stalled(job)
            else:
                self.send(job)
            while not select.select([job.stdout], [], [], 0.05)[0]:
                if told("dead"):
                    return self.check_prefix(max(reported, int(told("dead")) + 1))
            line = job.stdout.readline()
            if not line:
                sys.exit(f"the job has ended with status {job.wait()}")
            for number, seen in json.loads(line):
                self.check_seen(f"call {number}", seen, self.model.history[number].seen)
            self.check_home(has_faults=bool(fault))
            print(len(self.model.history), "calls", flush=True)
        job.stdin.close()
        expect("the job's exit status", job.wait(), 0)
        self.compare(["stat", "contents"])


def main():
    with tempfile.TemporaryDirectory(dir="/dev/shm") as scratch:
        checker = Checker(int(sys.argv[1]), scratch)
        checker.act_at_home(checker.model.set_up)
        job = subprocess.Popen([*sys.argv[2:], "python3", "-IS", tree.__file__, "tree"], text=True,
                               stdin=subprocess.PIPE, stdout=subprocess.PIPE, pipesize=1 << 20)
        try:
            checker.run(job)
        finally:
            job.kill()


main()
