"""Runs generated programs plainly and under MOSIX, and compares their output, files and exit status.

Run it on n1 as an ordinary user. It shrinks a program that differs or hangs, and prints what is left.
The kinds of programs (draw.py) take turns.
"""
import argparse
import collections
import contextlib
import difflib
import fnmatch
import itertools
import json
import os
import random
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path

from draw import KINDS, draw, smaller, walk
from expand import expand
from render import HELPERS, PROBES, render

NODES = ["n1", "n2", "n3"]
TRIES = 2  # of each smaller program, because a fault may need luck
MOVE_CHANCE = 0.05  # in each 20 ms
# What starts the main program, and what starts a far process, in each setting.
FAMILY = (f"mosix-run --spread --on {','.join(NODES[1:])} --send far-*", "")
SETTINGS = {"plain": ("", ""), "spread": FAMILY, "logged": FAMILY,
            "home": ("", "mosix-run -n n1"), "away": ("", "mosix-run -n n2"), "moved": ("", "mosix-run -n n1")}
# These kinds are known to differ (doc/manual/silent-limits.md, doc/tether.md), so only --kinds draws them.
FAULTY = ["copy-readers/*", "after-close/home", "after-close/moved", "after-close/spread",
          "close-then-post/spread", "later-input/*", "held/*"]
HANGS = "it hangs"
moves = []


def in_order(lines, depth=1):
    """Sorts the lines of each parallel idiom by their branches; see expand.py."""
    def branch(line):
        return (line.split(" ")[0].split("/")[depth:] or [""])[0]

    result = []
    for number, group in itertools.groupby(lines, lambda line: branch(line).split(".")[0]):
        if not number:
            result += group
            continue
        for name, part in itertools.groupby(sorted(group, key=branch), branch):
            result += sorted(part) if name.endswith("*") else in_order(list(part), depth + 1)
    return result


def summary(name, data):
    lines = in_order(data.decode(errors="replace").split("\n"))
    return [f"{name}: {line.rstrip()[:400]!r} in {len(line)}" for line in lines]


def session_of(pid: int) -> int | None:
    with contextlib.suppress(ProcessLookupError):
        return os.getsid(pid)


def end_session(session: int) -> None:
    for pid in map(int, filter(str.isdigit, os.listdir("/proc"))):
        if session_of(pid) == session:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)


def move_jobs(root, setting, rng):
    """Moves the children of a family, or else the ordinary jobs of the program."""
    jobs = json.loads(subprocess.check_output(["mosixctl", "ps", "--tree", "--json"]))["jobs"]
    family = [job["job"] for job in jobs if job["pid"] == root]
    for job in jobs:
        if job.get("parent") in family if SETTINGS[setting] == FAMILY else session_of(job["pid"]) == root:
            node = rng.choice([node for node in NODES if node != job["node"]])
            moved = subprocess.run(["mosixctl", "migrate", job["job"], node], capture_output=True, check=False)
            moves.append(not moved.returncode)


def serve_moves(directory, process, setting):
    """Moves the jobs when the program asks for that, and now and then by chance."""
    rng = random.Random(directory.name)
    may_move = setting in ("spread", "logged", "moved")
    while process.poll() is None:
        if may_move and rng.random() < MOVE_CHANCE:
            move_jobs(process.pid, setting, rng)
        for request in directory.glob("move.*"):
            request.unlink()
            if may_move:
                move_jobs(process.pid, setting, rng)
            request.with_name(f"moved{request.suffix}").touch()
        time.sleep(0.02)


def play(options, files, setting, is_logged):
    """Returns the result as a list of lines. A logged program writes to two files that we have open too."""
    directory = Path(tempfile.mkdtemp(dir=options.directory))
    for name, text in files.items():
        (directory / name).write_text(text)
        (directory / name).chmod(0o755)
    front, run = SETTINGS[setting]
    variables = {"PLAIN": "1" * (setting == "plain"), "RUN": run}
    logs = [(directory / name).open("wb") for name in ("stdout", "stderr") if is_logged]
    stdout, stderr = logs or [subprocess.PIPE] * 2
    with subprocess.Popen(front.split() + ["./main"], cwd=directory, env=os.environ | variables,
                          stdin=subprocess.DEVNULL, stdout=stdout, stderr=stderr, start_new_session=True) as process:
        mover = threading.Thread(target=serve_moves, args=(directory, process, setting))
        mover.start()
        try:
            output, errors = process.communicate(timeout=options.patience)
            output, errors = [Path(log.name).read_bytes() for log in logs] or [output, errors]
            result = [f"status {process.returncode}"] + summary("output", output) + summary("errors", errors)
        except subprocess.TimeoutExpired:
            end_session(process.pid)
            result = [HANGS]
    mover.join()
    for log in logs:
        log.close()
    for path in sorted(directory.glob("out.*")):
        result += summary(path.name, path.read_bytes())
    shutil.rmtree(directory, ignore_errors=True)
    return result


def difference(options, setting, tree):
    files = render(expand(tree))
    plain, other = (play(options, files, each, setting == "logged") for each in ("plain", setting))
    if plain[0] != "status 0" or any("Traceback" in line for line in plain):
        return ["the plain run fails", *plain[:12]]
    if other[0] == HANGS:
        return other[:12]
    lines = [line for line in difflib.unified_diff(plain, other, "plain", setting, lineterm="", n=0) if line[0] != "@"]
    return lines[:12] + [line for line in lines[12:] if "mosix" in line][:3]


def shrink(options, setting, tree, found):
    deadline = time.monotonic() + options.shrink
    candidates = smaller(tree)
    while time.monotonic() < deadline and (candidate := next(candidates, None)):
        again = next(filter(None, (difference(options, setting, candidate) for _ in range(TRIES))), None)
        if again:
            tree, found, candidates = candidate, again, smaller(candidate)
    return tree, found


def check(options, kind, seed):
    """Returns the number of moves, and the report of a failure or None."""
    moves.clear()
    tree = draw(kind, seed)
    setting = "plain" if options.plain else kind.split("/")[1]
    found = difference(options, setting, tree)
    if not found:
        return sum(moves), None
    tree, found = shrink(options, setting, tree, found)
    texts = [f"--- {name}\n{text}" for name, text in render(expand(tree)).items() if name not in HELPERS | PROBES]
    idioms = ", ".join(sorted({idiom.get("function", idiom["kind"]) for idiom in walk(tree)}))
    verdict = f"DIFFERS: --kinds {kind} --seed {seed}, with {idioms}"
    return sum(moves), "\n".join(texts * options.prints + found + [verdict])


def matching(patterns: list[str]) -> list[str]:
    return [kind for kind in KINDS if any(fnmatch.fnmatch(kind, pattern) for pattern in patterns)]


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("directory")
    parser.add_argument("--kinds", type=lambda text: matching(text.split(",")),
                        default=[kind for kind in KINDS if kind not in matching(FAULTY)],
                        help="patterns such as 'kill/*,*/home'; by default all kinds that are not known to differ")
    parser.add_argument("--plain", action="store_true", help="test the programs: compare two plain runs")
    parser.add_argument("--seed", type=int, default=1, help="of the first program")
    parser.add_argument("--programs", type=int, default=1)
    parser.add_argument("--at-once", type=int, default=4)
    parser.add_argument("--failures", type=int, default=1, help="stop after so many")
    parser.add_argument("--patience", type=float, default=120, help="seconds after which a program hangs")
    parser.add_argument("--shrink", type=float, default=60, help="seconds")
    parser.add_argument("--no-texts", dest="prints", action="store_false", help="do not print a program that fails")
    options = parser.parse_args()
    if not options.kinds:
        parser.error(f"--kinds matches none of {' '.join(KINDS)}")
    seeds = range(options.seed, options.seed + options.programs)
    kinds = [options.kinds[seed % len(options.kinds)] for seed in seeds]
    programs, failures, moved = collections.Counter(), collections.Counter(), 0
    with ProcessPoolExecutor(options.at_once) as pool:
        for kind, (count, report) in zip(kinds, pool.map(check, itertools.repeat(options), kinds, seeds)):
            programs[kind] += 1
            moved += count
            if report:
                failures[kind] += 1
                print(report, flush=True)
            if failures.total() == options.failures:
                pool.shutdown(cancel_futures=True)
                break
    for kind, count in sorted(failures.items()):
        print(f"# {kind}: {count} of {programs[kind]} differ")
    print(f"# {programs.total()} programs, {moved} moves, {failures.total()} failures")
    sys.exit(bool(failures))


if __name__ == "__main__":
    main()
