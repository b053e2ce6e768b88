#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Checks one part of promises.list against the programs on this node. promises.list describes its own format.

usage: promises.py LIST PART    with $job and $pid in the environment

Prints one line for each broken promise, with the reason.
"""
import json
import os
import subprocess
import sys
import tempfile

TYPES = {"string": {str}, "integer": {int}, "number": {int, float}, "boolean": {bool}, "list": {list}, "null": {type(None)}}
SETTING = """setting() {
	for line in "${@:2}"; do printf '[%s]\\n%s\\n' "$1" "$line" >conf; mosixctl config check conf || exit; done
}
"""


def read(path, part):
    """Returns the promises of that part, each as (exit status, command, [(type, field)])."""
    here = False
    promises = []
    with open(path) as f:
        for line in f:
            if line.startswith("== "):
                here = line.split(": ", 1)[1].strip() == part
            elif here and line.startswith("\t"):
                kind, fields = line.strip().split(": ")
                promises[-1][2].extend((kind, field) for field in fields.split(", "))
            elif here and line.strip():
                status, command = line.strip().split(" ", 1)
                promises.append((int(status), command, []))
    return promises


def values(at, field):
    """Returns all values of a field such as nodes[].name. Raises KeyError if there is none."""
    name, _, rest = field.partition(".")
    found = at[name.removesuffix("[]")]
    if name.endswith("[]"):
        if not found:
            raise KeyError
    else:
        found = [found]
    return [v for item in found for v in (values(item, rest) if rest else [item])]


def wrong_field(printed, kind, field):
    types = set().union(*(TYPES[k] for k in kind.split(" or ")))
    try:
        others = [v for v in values(printed, field) if type(v) not in types]
    except KeyError:
        return "%s is missing" % field
    return "%s is not of type %s: %s" % (field, kind, json.dumps(others[0])) if others else None


def broken(status, command, fields):
    """Runs the command and returns how it breaks its promise, or a false value if it keeps it."""
    done = subprocess.run(["bash", "-c", SETTING + command + "\nexit $?"], capture_output=True, stdin=subprocess.DEVNULL)
    if done.returncode != status:
        said = done.stderr.decode(errors="replace").strip().splitlines() or [""]
        return "exit status %d instead of %d: %s" % (done.returncode, status, said[-1])
    if not fields:
        return None
    try:
        printed = json.loads(done.stdout)
    except ValueError:
        return "the output is not JSON: %.60r" % done.stdout.decode(errors="replace")
    return "; ".join(filter(None, (wrong_field(printed, *f) for f in fields)))


def main(path, part):
    promises = read(path, part)
    bad = 0
    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        for promise in promises:
            what = broken(*promise)
            if what:
                bad += 1
                print("%s: %s" % (promise[1], what))
        os.chdir("/")
    print("# %d of %d promises are kept" % (len(promises) - bad, len(promises)))
    return 1 if bad or not promises else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
