"""Runs generated programs plainly and with --spread, and compares their output, files and exit status.

Run it on n1 as an ordinary user. It shrinks a program that differs or hangs, and prints what is left.
"""
import argparse
import difflib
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

from draw import draw, smaller, walk
from expand import expand
from render import HELPERS, render

NODES = ["n1", "n2", "n3"]
TRIES = 2  # of each smaller program, because a fault may need luck
MOVE_CHANCE = 0.05  # in each 20 ms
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


def move_children(root, rng):
    jobs = json.loads(subprocess.check_output(["mosixctl", "ps", "--tree", "--json"]))["jobs"]
    family = [job["job"] for job in jobs if job["pid"] == root]
    for job in jobs:
        if job.get("parent") in family:
            node = rng.choice([node for node in NODES if node != job["node"]])
            moved = subprocess.run(["mosixctl", "migrate", job["job"], node], capture_output=True, check=False)
            moves.append(not moved.returncode)


def serve_moves(directory, process, is_plain):
    """Moves the children when the program asks for that, and now and then by chance."""
    rng = random.Random(directory.name)
    while process.poll() is None:
        if not is_plain and rng.random() < MOVE_CHANCE:
            move_children(process.pid, rng)
        for request in directory.glob("move.*"):
            request.unlink()
            if not is_plain:
                move_children(process.pid, rng)
            request.with_name(f"moved{request.suffix}").touch()
        time.sleep(0.02)


def play(options, files, is_plain):
    """Returns the result as a list of lines."""
    directory = Path(tempfile.mkdtemp(dir=options.directory))
    for name, text in files.items():
        (directory / name).write_text(text)
        (directory / name).chmod(0o755)
    spread = [] if is_plain else ["mosix-run", "--spread", "--on", ",".join(NODES[1:]), "--send", "far-*"]
    with subprocess.Popen(spread + ["./main"], cwd=directory, env=os.environ | {"PLAIN": "1" * is_plain},
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                          start_new_session=True) as process:
        mover = threading.Thread(target=serve_moves, args=(directory, process, is_plain))
        mover.start()
        try:
            output, errors = process.communicate(timeout=options.patience)
            result = [f"status {process.returncode}"] + summary("output", output) + summary("errors", errors)
        except subprocess.TimeoutExpired:
            os.killpg(process.pid, signal.SIGKILL)
            result = ["it hangs"]
    mover.join()
    for path in sorted(directory.glob("out.*")):
        result += summary(path.name, path.read_bytes())
    shutil.rmtree(directory, ignore_errors=True)
    return result


def difference(options, tree):
    files = render(expand(tree))
    plain, spread = play(options, files, True), play(options, files, False)
    if plain[0] != "status 0":
        return ["the plain run fails", *plain[:12]]
    lines = list(difflib.unified_diff(plain, spread, "plain", "spread", lineterm="", n=0))
    return lines[:12] + [line for line in lines[12:] if "mosix" in line][:3]


def shrink(options, tree, found):
    deadline = time.monotonic() + options.shrink
    candidates = smaller(tree)
    while time.monotonic() < deadline and (candidate := next(candidates, None)):
        again = next(filter(None, (difference(options, candidate) for _ in range(TRIES))), None)
        if again:
            tree, found, candidates = candidate, again, smaller(candidate)
    return tree, found


def check(options, seed):
    """Returns the number of moves, and the report of a failure or None."""
    moves.clear()
    tree = draw(seed)
    found = difference(options, tree)
    if not found:
        return sum(moves), None
    tree, found = shrink(options, tree, found)
    texts = [f"--- {name}\n{text}" for name, text in render(expand(tree)).items() if name not in HELPERS]
    kinds = ", ".join(sorted({idiom["kind"] for idiom in walk(tree)}))
    return sum(moves), "\n".join(texts * options.prints + found + [f"DIFFERS: --seed {seed}, with {kinds}"])


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("directory")
    parser.add_argument("--seed", type=int, default=1, help="of the first program")
    parser.add_argument("--programs", type=int, default=1)
    parser.add_argument("--at-once", type=int, default=4)
    parser.add_argument("--failures", type=int, default=1, help="stop after so many")
    parser.add_argument("--patience", type=float, default=120, help="seconds after which a program hangs")
    parser.add_argument("--shrink", type=float, default=60, help="seconds")
    parser.add_argument("--no-texts", dest="prints", action="store_false", help="do not print a program that fails")
    options = parser.parse_args()
    programs = moved = failures = 0
    with ProcessPoolExecutor(options.at_once) as pool:
        for count, report in pool.map(check, itertools.repeat(options),
                                      range(options.seed, options.seed + options.programs)):
            programs, moved, failures = programs + 1, moved + count, failures + bool(report)
            if report:
                print(report, flush=True)
            if failures == options.failures:
                pool.shutdown(cancel_futures=True)
                break
    print(f"# {programs} programs, {moved} moves, {failures} failures")
    sys.exit(failures > 0)


if __name__ == "__main__":
    main()
