"""Plays drawn stories (draw.py), and checks that no restore or recovery destroys a line or gives a wrong result.

Run it on n1 as root, who can kill a job's guest. The jobs and all that meddle belong to the user.
"""
import argparse
import os
import random
import re
import shutil
import signal
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from draw import draw

USER = "alice"
PATIENCE = 120  # seconds
# The gates lie where no restore looks.
JOB = """gate() {{ : >{gates}/at$1; until [ -e {gates}/go$1 ]; do sleep 0.1; done; read -r run <{gates}/run; }}
run=0
{before}
gate 1
{{ {after}
}} 2>/dev/null
gate 2"""
outcomes = []  # of each restore: whether it was refused, and whether somebody has meddled


def wait_for(is_there, what):
    deadline = time.monotonic() + PATIENCE
    while not is_there():
        assert time.monotonic() < deadline, f"{what} does not come"
        time.sleep(0.02)


class Play:
    def __init__(self, top, seed):
        self.story, self.rng = draw(seed), random.Random(seed)
        self.top = top / str(seed)
        self.work, self.gates = self.top / "w", Path(f"/run/lock/restores-{seed}")
        self.script = JOB.format(gates=self.gates, before=self.story.before, after=self.story.after)
        # Nobody can know that the job will use a file that it has not written so far.
        self.known = self.story.before + self.story.after * self.story.goes_on
        self.said, self.done, self.job = "", [], None

    def run(self, *command, check=True):
        return subprocess.run(command, cwd=self.work, user=USER, group=USER, extra_groups=[], stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=PATIENCE, check=check)

    def begin(self):
        for directory in self.top, self.gates:
            shutil.rmtree(directory, ignore_errors=True)
        for directory in self.top, self.work, self.gates:
            directory.mkdir()
            shutil.chown(directory, USER, USER)
        (self.gates / "run").write_text("1\n")
        self.run("bash", "-ec", self.story.setup)

    def pass_gates(self, *numbers):
        for number in numbers:
            (self.gates / f"go{number}").touch()

    def await_gate(self, number):
        wait_for((self.gates / f"at{number}").exists, f"gate {number}")

    def files(self):
        return {str(p.relative_to(self.work)): p.read_bytes() for p in self.work.rglob("*") if p.is_file()}

    def lines(self):
        paths = [p for p in self.top.rglob("*") if p.is_file() and not p.name.startswith("saved")]
        return {line for path in paths for line in re.findall(rb"(?:job|old|other)[-\d]+(?: \d)?", path.read_bytes())}

    def meddle(self):
        for command, line in self.story.meddlings:
            names = [name for name in sorted(self.files())
                     if (use := re.match(r"(in/)?f\d", name)) and use[0] in self.known]
            if names:
                self.done.append(command.format(name=self.rng.choice(names), line=line))
                self.run("bash", "-ec", self.done[-1])

    def lose_copy(self):
        """The guest's standby would take its place."""
        def status(pid):
            return dict(re.findall(r"^(\w+):\t(.*)", Path(f"/proc/{pid}/status").read_text(), re.MULTILINE))

        def pids(*pattern):
            return subprocess.run(["pgrep", *pattern], capture_output=True, text=True, check=False).stdout.split()

        guest = shell = pids("-of", f"^bash -c .*{self.gates}/")[0]
        while status(guest)["Name"] != "mosix-guest":
            guest = status(guest)["PPid"]
        parent = status(guest)["PPid"]
        both = [guest, *pids("-x", "mosix-standby", "-P", guest),
                *[parent] * (status(parent)["Name"] == "mosix-standby")]
        for number in signal.SIGSTOP, signal.SIGKILL:
            for pid in both:
                os.kill(int(pid), number)
        wait_for(lambda: not Path(f"/proc/{shell}/cwd").exists(), "the end of the lost copy")

    def start_and_save(self, options):
        story = self.story
        recovery = ["--checkpoint-every", "1h", "--checkpoint-file", "../saved", *options]
        command = ["mosix-run", "-d", "-o", "../output", "-n", story.nodes[0], *recovery * (story.way == "recovery")]
        self.job = self.run(*command, "bash", "-c", self.script).stdout.strip()
        self.await_gate(1)
        self.run("mosixctl", "checkpoint", self.job, str(self.top / "saved"))

    def wait(self):
        """A detached job's user must find the account in its output."""
        ended = self.run("mosixctl", "wait", self.job, check=False)
        self.said += (self.top / "output").read_text()
        return ended

    def waits_for_user(self):
        def is_told():
            return "Mend those files" in " ".join(self.run("mosixctl", "explain", self.job, check=False).stdout.split())

        wait_for(lambda: is_told() or self.job not in self.run("mosixctl", "ps", "-o", "job").stdout.split(),
                 "the end of the recovery")
        return is_told()

    def restore(self, options):
        command = ["mosix-run", "-n", self.story.nodes[1], "--restore", "../saved", *options]
        result = self.run(*command, *["-d"] * (self.story.way == "detached"), check=False)
        if self.story.way == "detached" and not result.returncode:
            self.job = result.stdout.strip()
            return self.wait()
        self.said += result.stderr * (not result.returncode)
        return result

    def break_and_resume(self):
        """Returns the files and lines from before the restore, and whether it was refused."""
        story, options = self.story, ["--roll-back"] * self.story.rolls_back
        self.start_and_save(options)
        if story.goes_on:
            self.pass_gates(1)
            self.await_gate(2)
        if not story.meddles_late:
            self.meddle()
        if story.way == "recovery":
            before = self.files(), self.lines()
            self.lose_copy()
        else:
            self.run("mosixctl", "kill", "-KILL", self.job)
            self.run("mosixctl", "wait", self.job, check=False)
            if story.meddles_late:
                self.meddle()
            before = self.files(), self.lines()
        (self.gates / "run").write_text("2\n")
        self.pass_gates(1, 2)
        if story.way == "recovery" and self.waits_for_user():
            self.run("mosixctl", "kill", "-KILL", self.job)
            return *before, True
        result = self.wait() if story.way == "recovery" else self.restore(options)
        assert not result.returncode or re.search("--overwrite|--roll-back", result.stderr), result.stderr
        return *before, bool(result.returncode)

    def check(self):
        self.begin()
        self.pass_gates(1, 2)
        self.run("bash", "-c", self.script)
        right, lasting = self.files(), self.lines()
        self.begin()
        files, before, is_refused = self.break_and_resume()
        outcomes.append((is_refused, bool(self.done)))
        if is_refused:
            return [] if self.files() == files else ["the refused restore has changed files"]
        # The unbroken run itself writes over some of the lines from before the checkpoint.
        needed = {line for line in before if line in lasting or not re.match(rb"old|job\d+ 0", line)}
        faults = [f"rule 1: {line.decode()} is destroyed" for line in sorted(needed - self.lines())]
        result = self.files()
        for name in (name for name in self.story.names if name in self.known or not self.done):
            mine = [{path: re.sub(rb" \d\n", b"\n", data) for path, data in files.items() if path.startswith(name)}
                    for files in (right, result)]
            if mine[0] != mine[1]:
                faults.append(f"rule 2: {name} is wrong")
        return faults


def check(top, seed):
    play = Play(top, seed)
    try:
        faults = play.check()
    except (AssertionError, subprocess.SubprocessError) as e:
        faults = [f"{e} {getattr(e, 'stderr', '')}"]
        if play.job:
            play.run("mosixctl", "kill", "-KILL", play.job, check=False)
    shutil.rmtree(play.gates)
    if not faults:
        shutil.rmtree(play.top)
        return None
    story = play.story
    return "\n".join([f"FAILS: --seed {seed}", *faults, f"{story[5:]}", "before:", story.before, "after:", story.after,
                      "others:", *play.done, "said:", play.said])


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("directory", type=Path)
    parser.add_argument("--seed", type=int, default=1, help="of the first story")
    parser.add_argument("--stories", type=int, default=1)
    parser.add_argument("--at-once", type=int, default=4)
    parser.add_argument("--failures", type=int, default=3, help="stop after so many")
    options = parser.parse_args()
    options.directory.mkdir(exist_ok=True)
    stories = failures = 0
    with ThreadPoolExecutor(options.at_once) as pool:
        seeds = range(options.seed, options.seed + options.stories)
        for report in pool.map(lambda seed: check(options.directory, seed), seeds):
            stories, failures = stories + 1, failures + bool(report)
            if report:
                print(report, flush=True)
            if failures == options.failures:
                pool.shutdown(cancel_futures=True)
                break
    alone, meddled = ([is_refused for is_refused, by_other in outcomes if by_other == each] for each in (False, True))
    print(f"# {stories} stories, {failures} failures; refused: {sum(alone)} of {len(alone)} without another writer, "
          f"{sum(meddled)} of {len(meddled)} with one")
    sys.exit(failures > 0)


if __name__ == "__main__":
    main()
