#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs tests of ZDTM as jobs, moves each to n2 and back, and prints one line for each: RESULT, NAME and a remark.

usage: zdtm.py FOLDER [PATTERN...]

FOLDER is what test/lab/mkzdtm made. A test of ZDTM sets up some state, becomes a daemon, and checks that state when it
gets SIGTERM. A test that does not pass as an unmoved job, mostly because it needs root, is "unusable". A test for which
explain recommends --net runs a second time, with that option.
"""
import fnmatch
import json
import os
import re
import select
import subprocess
import sys
import tempfile
import time

LIMIT_S = 120  # ends a test that hangs
START_S = 20  # some tests that need root hang at their start
# The verdict of these tests is a race, also without MOSIX: this one signals a thread that is exiting.
NO_VERDICT = {"pidfd_of_thread"}
# These wait for ever at their start: for a child that needed root, or for a client that criu's own driver would start.
LEFT_OUT = ("different_creds", "thread_different_uid_gid", "netns_sub", "tempfs_overmounted01", "tempfs_subns",
            "mntns_ghost", "mntns_ro_root", "mntns_root_bind*", "sk-unix-mntns", "net_lock_socket_*")
# This one needs a process 1 that never reaps. With any other, it passes only if it is faster than process 1.
LEFT_OUT += ("helper_zombie_child",)

# The job's main process. Its arguments are the test's command line; NAME.out appears when the test exits.
SCRIPT = """
"$@" >start.log 2>&1 </dev/null && read -r pid <"$1.pid" || [ -n "$pid" ] || exit
echo ready
read -r _
kill -TERM "$pid" || exit
echo alive
while kill -0 "$pid" 2>/dev/null; do sleep 0.02; done
"""


def mosixctl(*args):
    return subprocess.run(["mosixctl", *args], capture_output=True, text=True, check=False)


class Job:
    """One run of a test, in a folder of its own."""

    def __init__(self, suite, command, options):
        self.name = os.path.basename(command[0])
        self.folder = tempfile.TemporaryDirectory(dir=".", prefix="", ignore_cleanup_errors=True)
        os.symlink(os.path.join(suite, self.name), os.path.join(self.folder.name, self.name))
        self.run = subprocess.Popen(["mosix-run", "-n", "n1", "--own-ipc", "--own-shm", *options,
                                     "sh", "-c", SCRIPT, "sh", *command],
                                    cwd=self.folder.name, bufsize=0, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                    stderr=subprocess.DEVNULL)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        if self.run.poll() is None:
            mosixctl("kill", "-KILL", str(self.run.pid))
        self.run.communicate(timeout=LIMIT_S)
        self.folder.cleanup()

    def says(self, word, limit=LIMIT_S):
        return bool(select.select([self.run.stdout], [], [], limit)[0]) and self.run.stdout.readline() == word + b"\n"

    def obstacle(self):
        """Returns what explain has against a move, or None. An answer that names nothing does not count."""
        until = time.monotonic() + LIMIT_S
        while self.run.poll() is None and time.monotonic() < until:
            answer = json.loads(mosixctl("explain", "--json", str(self.run.pid)).stdout or "{}")
            if answer.get("movable"):
                break
            reasons = " ".join(r for r in answer.get("reasons", []) if not r.startswith("The last try"))
            if reasons and not re.search("cannot be (inspected|listed)|not running here", reasons):
                return reasons
            time.sleep(0.2)
        return None

    def travel(self):
        for node in "n2", "n1":
            if reasons := self.obstacle():
                return "refused", f"(to {node}) {reasons[:300]}"
            move = mosixctl("migrate", str(self.run.pid), node)
            # Some tests change their state after they have said "ready": pthread02 ends its main thread.
            if move.returncode and (reasons := self.obstacle()) and reasons in move.stderr:
                return "refused", f"(to {node}) {reasons[:300]}"
            if move.returncode:
                return "frozen" if "no progress" in move.stderr else "failed", move.stderr
        return "passed", ""

    def finish(self):
        """Lets the test check its state. Returns None if it passes, else a result and a remark."""
        try:
            self.run.stdin.write(b"\n")
        except BrokenPipeError:
            pass
        if not self.says(b"alive"):
            return "killed", "its processes are gone"
        try:
            self.run.wait(LIMIT_S)
        except subprocess.TimeoutExpired:
            return "wrong", "it does not end"
        if self.name in NO_VERDICT:
            return None
        log = ""
        for suffix in ".out", ".out.inprogress":
            path = os.path.join(self.folder.name, self.name + suffix)
            if os.path.exists(path):
                with open(path, errors="replace", encoding="utf-8") as f:
                    log += f.read()
        return None if ": PASS" in log and ": FAIL" not in log else ("wrong", log[-300:])


def classify(suite, command, options):
    with Job(suite, command, options) as job:
        begun = time.monotonic()
        if not job.says(b"ready", START_S):
            return "unusable", "it does not start" if time.monotonic() < begun + START_S else "it hangs at its start"
        result = job.travel()
        fault = job.finish()
    if not fault:
        return result
    with Job(suite, command, options) as job:
        if not job.says(b"ready") or job.finish():
            return "unusable", "it fails without a move"
    return fault[0], f"{fault[1]} {result[1]}"


def matches(name, patterns):
    return any(fnmatch.fnmatchcase(name, p) for p in patterns)


def main():
    suite, patterns = sys.argv[1], sys.argv[2:] or ["*"]
    with open(os.path.join(suite, "commands"), encoding="ascii") as f:
        commands = [line.split() for line in f]
    for command in commands:
        name = os.path.basename(command[0])
        if matches(name, LEFT_OUT) or not matches(name, patterns):
            continue
        for options in [], ["--net"]:
            result, remark = classify(suite, command, options)
            print(result, name + "".join(options), *remark.split(), flush=True)
            if result != "refused" or "--net" not in remark:
                break


if __name__ == "__main__":
    main()
