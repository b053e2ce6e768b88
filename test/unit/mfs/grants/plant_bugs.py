#!/usr/bin/python3
# plant_bugs.py - plants one bug at a time in the client's rules, and expects check_grants to find it. Prints TAP.
#
# usage: plant_bugs.py SOURCE-ROOT COMPILER...
import subprocess
import sys
import tempfile
from pathlib import Path

TOP = Path(sys.argv[1])
RULES = TOP / "mfsfuse/client/rules"
CC = [*sys.argv[2:], "-O2", "-w", "-D_GNU_SOURCE", f"-I{TOP}"]

# What is wrong, the file, its text, and what replaces that.
BUGS = [
    ("a reply counts although a recall has overtaken it", "grants.c", " && age >= g->last_recall", ""),
    ("a reply from an earlier term counts", "grants.c", " && age >= g->term->min_age", ""),
    ("a reply counts between two terms", "grants.c", "g->term->is_on && ", ""),
    ("grants outlive their term", "grants.c", "t->number++;", ""),
    ("the recall of an unknown inode is lost", "grants.c", "t->unknown_recall = number;", ""),
    ("a recall is forgotten with its inode", "grants.c",
     "g->term->unknown_recall = MAX(g->term->unknown_recall, g->last_recall);", ""),
    ("a recall of attributes leaves them", "grants.c", "[GRANT_STAT] = MFS_RECALL_ATTR | ", "[GRANT_STAT] = "),
    ("a recall leaves the right to write early", "grants.c", "[GRANT_WRITES] = MFS_RECALL_ATTR | MFS_RECALL_ALL,", ""),
    ("a recall leaves the right to search", "grants.c", "[GRANT_SEARCH] = MFS_RECALL_ALL,", ""),
    ("a grant's time runs from its reply", "grants.c", "r.asked_ms + clock.stat_ms", "clock.now_ms + clock.stat_ms"),
    ("an expired reply replaces newer attributes", "grants.c", " || clock.now_ms >= until_ms", ""),
    ("a grant lasts a moment too long", "grants.c", "clock.now_ms < g->held", "clock.now_ms <= g->held"),
    ("an open file's attributes need no lease", "grants.c", "if (g->opens || ", "if ("),
    ("the kernel keeps attributes at an open without a lease", "grants.c", "return drops;", "return false;"),
    ("attributes outlive the lease of their open file", "grants.c", "g->renews_on_release && !g->opens", "true"),
    ("our own change leaves a directory's attributes", "grants.c", "\tend(dir, GRANT_CONTENTS);", ""),
    ("a directory's attributes may predate our change", "grants.c",
     "!is_change && r.dir_changes != dir->term->dir_changes", "false"),
    ("a lookup may predate our change", "grants.c", "is_lookup && dir->dir_changes > r.dir_changes", "false"),
    ("everybody may open a private file", "rights.c", "g->bits & MFS_GRANT_PRIVATE && g->attr.uid != uid", "false"),
    ("access() trusts a mode that is not granted", "rights.c", "if (grants_attr_ms(g, clock))", ""),
    ("two writes in open order leave the bytes cached", "own_changes.c", "\tif (s->unordered)\n\t\treturn false;", ""),
    ("a read sees a write that may still fail", "own_changes.c", "s->has_size && !s->unordered", "s->has_size"),
    ("attributes are given out during a change", "own_changes.c", "s && !s->changes && ", "s && "),
]


def compile_to(folder, source):
    output = folder / f"{source.stem}.o"
    subprocess.run([*CC, "-c", source, "-o", output], check=True)
    return output


def find_bug(folder, objects, name, old, new):
    """Returns what the checker says about the bug, or None if it finds nothing."""
    text = (RULES / name).read_text()
    if text.count(old) != 1:
        sys.exit(f"Bail out! {name} must have this once: {old!r}")
    source = folder / "planted.c"
    source.write_text(text.replace(old, new))
    others = [path for key, path in objects.items() if key != name]
    subprocess.run([*CC, source, *others, "-o", folder / "check"], check=True)
    result = subprocess.run([folder / "check"], capture_output=True, text=True)
    return result.stdout.splitlines()[-2] if result.returncode == 1 else None


def main():
    missed = 0
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        sources = [*RULES.glob("*.c"), *Path(__file__).parent.glob("*.c")]
        objects = {source.name: compile_to(folder, source) for source in sources}
        print(f"1..{len(BUGS)}")
        for number, (title, *bug) in enumerate(BUGS, 1):
            verdict = find_bug(folder, objects, *bug)
            missed += not verdict
            print(f"{'ok' if verdict else 'not ok'} {number} - {title}\n{verdict or '# not found'}", flush=True)
    sys.exit(missed != 0)


main()
