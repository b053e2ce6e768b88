#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs each case plainly and as jobs, and compares standard output and error, exit status and files. Prints TAP.

usage: compare.py CASES NODE [PATTERN]
"""
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

LIMIT_SECONDS = 120
PRELUDE = 'await() { until [ -e "$1" ]; do sleep 0.02; done; }\n'
WITH_PIPES = 'set -o pipefail; exec 3>&1; { "$@" bash -c "$0" 3>&- | cat >&3; } 2>&1 | cat >&2'

# The program "run" of each way. A job that moves waits until it has reached the other node, with its input under way,
# and is moved back while it works.
WAYS = {
    "plainly": 'exec "$@"',
    "at home": 'exec mosix-run -n home -- "$@"',
    "on another node": 'exec mosix-run -n {node} -- "$@"',
    "moved": """: >{control}/$$.waits
        exec mosix-run -n home sh -c 'until [ -e "$0" ]; do sleep 0.02; done; exec "$@"' {control}/$$.go "$@"
    """,
    "with --spread": 'exec mosix-run --spread -- "$@"',
    "scattered": 'exec "$@"',
}
# In these ways the case's shell is itself a job. Every program that it starts leaves home if it can.
AROUND = {"scattered": "mosix-run --spread --wait-all --send * --on {node}"}


def read_cases(path):
    """Returns (title, is known to differ, script) for each case."""
    parts = re.split(r"^(==|!=) (.*)\n", Path(path).read_text(), flags=re.M)[1:]
    return [(title, mark == "!=", script) for mark, title, script in zip(parts[::3], parts[1::3], parts[2::3])]


def migrate(pid, node):
    return subprocess.run(["mosixctl", "migrate", pid, node], capture_output=True).returncode == 0


def move_waiting_jobs(control, node):
    for waits in control.glob("*.waits"):
        if migrate(waits.stem, node):
            waits.rename(waits.with_suffix(".go"))
            migrate(waits.stem, "home")  # fails if the job has ended


def outcome(script, way, node, top):
    control, work = top / "control", top / "work"
    for directory in control, work:
        shutil.rmtree(directory, ignore_errors=True)
        directory.mkdir()
    (control / "run").write_text("#!/bin/sh\n" + WAYS[way].format(node=node, control=control) + "\n")
    (control / "run").chmod(0o755)
    around = AROUND.get(way, "").format(node=node).split()
    with open(control / "out", "ab") as out, open(control / "err", "ab") as err:
        shell = subprocess.Popen(["bash", "-c", WITH_PIPES, PRELUDE + script, *around],
                                 cwd=work, stdin=subprocess.DEVNULL, stdout=out, stderr=err, start_new_session=True,
                                 env={**os.environ, "PATH": f"{control}:{os.environ['PATH']}"})
    end = time.monotonic() + LIMIT_SECONDS
    while shell.poll() is None:
        if time.monotonic() > end:
            os.killpg(shell.pid, signal.SIGKILL)
        move_waiting_jobs(control, node)
        time.sleep(0.005)
    result = {"exit status": shell.returncode, "output": (control / "out").read_bytes(),
              "errors": (control / "err").read_bytes()}
    for path in work.rglob("*"):
        result[f"file {path.relative_to(work)}"] = path.lstat().st_mode, path.is_file() and path.read_bytes()
    return result


def differences(script, node, top):
    """Yields a line for each difference. A case must work without MOSIX, or equal failures would pass."""
    wanted = outcome(script, "plainly", node, top)
    if wanted["exit status"] or not wanted["output"]:
        sys.exit(f"this case fails or prints nothing without MOSIX: {script}{wanted}")
    for way in list(WAYS)[1:]:
        got = outcome(script, way, node, top)
        for key in sorted(wanted.keys() | got.keys()):
            if got.get(key) != wanted.get(key):
                yield f"{way}, {key}: {got.get(key)!r:.300} instead of {wanted.get(key)!r:.300}"


def main(path, node, pattern=""):
    cases = [case for case in read_cases(path) if re.search(pattern, case[0])]
    failed = False
    print(f"1..{len(cases)}")
    with tempfile.TemporaryDirectory(dir=".") as top:
        for number, (title, known, script) in enumerate(cases, 1):
            found = differences(script, node, Path(top).resolve())
            if known:
                title += " still differs"
                problems = [] if next(found, None) else ["it does not: mark it with ==, and correct the manual"]
            else:
                problems = list(found)
            failed |= bool(problems)
            print(f"{'not ok' if problems else 'ok'} {number} - {title}", *problems, sep="\n#   ", flush=True)
    return failed


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
