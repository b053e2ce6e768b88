#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""test_program.py MOSIX_SIM - tests mosix-sim's reports, charts and errors, on clusters that run in no time."""
import gzip
import json
import os
import random
import re
import subprocess
import sys
import tempfile
import xml.etree.ElementTree as ElementTree

sys.dont_write_bytecode = True
from fake_cluster import run_tests

SIM = os.path.realpath(sys.argv[1])
SMALL = "--nodes", "8", "--cpus", "2", "--speed", "0.5-2", "--hours", "0.03"
POLICIES = ["none", "random", "ours"]
SOME = *SMALL, "--policy", ",".join(POLICIES)
CHARTS = ["gossip-age.svg", "slowdown-cdf.svg", "slowdown.svg", "spread.svg"]
SVG = "{http://www.w3.org/2000/svg}"


def sim(*options, check=0, out=subprocess.PIPE, data=None):
    """Runs mosix-sim. Returns its output, or its standard error if it is expected to fail."""
    done = subprocess.run([SIM, *options], input=data, stdout=out, stderr=subprocess.PIPE, text=True)
    assert done.returncode == check, "%s: status %d, not %d\n%s" % (options, done.returncode, check, done.stderr)
    assert bool(check) == bool(done.stderr), done.stderr
    return done.stderr if check else done.stdout


def tables(text):
    """Returns a report's tables as lists of rows, headers first. Cells may contain blanks."""
    return [[re.split(r" {2,}|(?<!/) (?!bound|%|job)", line.strip()) for line in part.splitlines()]
            for part in text.split("\n\n") if part.startswith("policy ")]


def report():
    text = sim(*SOME, "--seed", "5")
    assert re.match(r"8 nodes, 16 CPUs \([\d.]+ standard ones\), 32\.0 GiB; \d+ jobs, [\d.]+ CPU hours; seed 5\n\n",
                    text), text
    assert re.search(r"\n\ngossip of \d+ entries: age [\d.]+ steps on average .* bytes per node and second\n$", text)
    slowdowns, moves = tables(text)
    assert slowdowns[0] == ["policy", "slowdown", "median", "95 %", "99 %", "makespan", "/ bound", "spread",
                            "unended"], slowdowns[0]
    assert moves[0] == ["policy", "remote", "moves", "per job", "useless", "overloads", "avoidable", "OOM", "refused",
                        "lost"], moves[0]
    for table in slowdowns, moves:
        assert [row[0] for row in table[1:]] == POLICIES, table
        assert {len(row) for row in table} == {len(table[0])}, table
    for row in slowdowns[1:]:
        mean, median, most, nearly_all, makespan, bound = (float(cell.rstrip("s")) for cell in row[1:7])
        assert 1 <= median <= most <= nearly_all and mean >= 1 and makespan > 0 and bound >= 1, row
    assert moves[1][1:3] == ["0", "0"] and int(moves[2][1]) > 0, moves
    # --json gives the same numbers.
    found = json.loads(sim(*SOME, "--seed", "5", "--json"))
    assert (found["nodes"], found["seed"]) == (8, 5), found
    for row, counts, r in zip(slowdowns[1:], moves[1:], found["results"], strict=True):
        assert row[:3] == [r["policy"], "%.2f" % r["slowdown"]["mean"], "%.2f" % r["slowdown"]["p50"]], (row, r)
        assert counts[:3] == [r["policy"], str(r["remote_starts"]), str(r["moves"]["all"])], (counts, r)
    # By default all policies that --help lists are run.
    known = re.findall(r"^  ([a-z-]+) ", sim("--help").split("\nPolicies:\n")[1], re.M)
    assert set(POLICIES) < set(known), known
    assert [row[0] for row in tables(sim(*SMALL))[0][1:]] == known


def chart(directory, name):
    with open(os.path.join(directory, name), "rb") as f:
        text = f.read()
    root = ElementTree.fromstring(text)
    assert root.tag == SVG + "svg", root.tag
    lines = [[tuple(float(v) for v in point.split(",")) for point in line.get("points").split()]
             for line in root.iter(SVG + "polyline")]
    for line in lines:
        assert line and all(0 <= x <= 900 and 0 <= y <= 520 for x, y in line), (name, line)
    return text, lines, [t.text for t in root.iter(SVG + "text")], list(root.iter(SVG + "rect"))


def charts():
    """Each chart is well-formed SVG with one labelled series per policy."""
    with tempfile.TemporaryDirectory() as tmp:
        directory = os.path.join(tmp, "charts")
        assert sim(*SOME, "--plot", directory) == sim(*SOME)
        assert sorted(os.listdir(directory)) == CHARTS
        for name in "slowdown-cdf.svg", "spread.svg":
            _, lines, texts, _ = chart(directory, name)
            assert len(lines) == len(POLICIES) and [t for t in texts if t in POLICIES] == POLICIES, (name, texts)
            for line in lines:
                assert len(line) > 5 and line == sorted(line, key=lambda point: point[0]), (name, line)
        for line in chart(directory, "slowdown-cdf.svg")[1]:
            assert [y for _, y in line] == sorted((y for _, y in line), reverse=True), line
        _, lines, texts, bars = chart(directory, "slowdown.svg")
        # Two of the rectangles are the background and the frame.
        assert not lines and len(bars) == len(POLICIES) + 2, bars
        assert [t for t in texts if t in POLICIES] == POLICIES, texts
        means = ["%.2f" % r["slowdown"]["mean"] for r in json.loads(sim(*SOME, "--json"))["results"]]
        assert [t for t in texts if t in means] == means, (texts, means)
        _, lines, texts, _ = chart(directory, "gossip-age.svg")
        assert len(lines) == 4 and texts[-4:] == ["ages", "average", "formula", "largest, formula"], texts


def by_seed():
    """The same seed gives identical output, and another seed does not."""
    def run(seed):
        with tempfile.TemporaryDirectory() as tmp:
            text = sim(*SMALL, "--seed", seed, "--plot", tmp)
            return [text[text.index("\n"):]] + [chart(tmp, name)[0] for name in CHARTS]

    first, again, other = run("7"), run("7"), run("8")
    assert first == again
    for one, two in zip(first, other):
        assert one != two, one


def large_window():
    """A window that no datagram can hold counts as the largest possible one."""
    for kind in "real", "model":
        options = "--nodes", "150", "--hours", "0.01", "--policy", "none", "--gossip", kind, "--json", "--window"
        largest = sim(*options, "64")
        assert json.loads(largest)["results"][0]["gossip"]["window"] == 64, largest
        assert sim(*options, "1000") == largest, kind


def line_ends():
    """Scenarios and traces mean the same with every kind of line end."""
    with tempfile.TemporaryDirectory() as tmp:
        for end in "\n", "\r\n", "\r":
            for name, text in (("scenario", "; small\n[cluster]\nnodes = 3\n"),
                               ("trace", "# two\n1 0 1 10 100 0 1\n2 1.5 2 20 100 0 1\n")):
                with open(os.path.join(tmp, name), "w", newline=end) as f:
                    f.write(text)
            text = sim("--scenario", tmp + "/scenario", "--trace", tmp + "/trace", "--policy", "none")
            assert re.match("3 nodes, .*; 2 jobs", text), (end, text)


def errors():
    """Invalid options give status 2 before anything runs; later failures give status 1."""
    for line, text in (("--frob", "unrecognized option '--frob'"), ("frob", 'unexpected argument "frob"'),
                       ("--nodes", "requires an argument"), ("--nodes 0", 'nodes: invalid value "0"'),
                       ("--nodes 10001", 'nodes: invalid value "10001"'), ("--seed -1", 'seed: invalid value "-1"'),
                       ("--policy ours,frob", 'policy: invalid value "ours,frob"'),
                       ("--scenario /none", "/none is not a preset and cannot be opened"),
                       ("--nodes 8 --homes 9", "homes: there are only 8 nodes"),
                       ("--cpus 0.5-2", "cpus: a range counts whole CPUs"),
                       ("--length pareto:1,1", "needs job lengths with a finite mean")):
        said = sim(*line.split(), check=2)
        assert re.match(r"\S*mosix-sim: ", said) and text in said.splitlines()[0], (line, said)
    for line, text in (("--hours 0.0001 --arrivals rate:0.001", "no job arrives in this time"),
                       ("--trace /none", "the trace /none cannot be read: No such file"),
                       ("--write-trace /none/x", "/none/x cannot be written: No such file"),
                       ("--plot /none/x", "/none/x cannot be created: No such file")):
        said = sim(*SMALL, *line.split(), check=1)
        assert said.startswith("mosix-sim: ") and said.count("\n") == 1 and text in said, (line, said)
    for options in [], ["--json"]:
        with open("/dev/full", "w") as full:
            said = sim(*SOME, *options, check=1, out=full)
        assert said.startswith("mosix-sim: the results cannot be written"), said


def swf(*jobs):
    """Returns a log. Each job is (submission, run time, processors, requested time, user)."""
    return "".join("%d %d -1 %d %d -1 -1 -1 %d -1 1 %d 1 -1 -1 -1 -1 -1\n" % (i, *job) for i, job in enumerate(jobs))


def queues(log, options):
    return {r["policy"]: r for r in json.loads(sim("--swf", "-", "-j", *options.split(), data=log))["results"]}


def queue_rivals():
    """The second job is the widest. The third would delay it, the fourth ends in time, the last uses a spare CPU."""
    log = swf((0, 100, 4, 100, 1), (1, 100, 7, 100, 1), (2, 50, 2, 200, 1), (3, 50, 2, 50, 1), (4, 500, 1, 500, 1))
    got = queues(log, "--nodes 1 --cpus 8")
    assert got["fcfs"]["wait_seconds"] == {"mean": (99 + 198 + 197 + 196) / 5, "max": 198, "widest": 99}, got
    for name in "easy", "easy-pooled", "ours":
        assert got[name]["wait_seconds"] == {"mean": (99 + 198) / 5, "max": 198, "widest": 99}, got
        assert abs(got[name]["bounded_slowdown"] - (3 + 1.99 + 4.96) / 5) < 1e-6, got
    assert queues(log, "--nodes 1 --cpus 8 --estimates 1")["easy"]["wait_seconds"]["max"] == 99
    assert queues(log, "--nodes 1 --cpus 8 --estimates none")["easy"]["wait_seconds"]["mean"] == (99 + 198 + 197) / 5


def queue_parts():
    """A wide job ends with its last part. A move joins two idle CPUs, and its job pays for it."""
    for r in queues(swf((0, 100, 5, -1, 1)), "--nodes 2 --cpus 2").values():
        assert round(r["bounded_slowdown"], 2) == 2 and round(r["bounded_slowdown_of_parts"], 2) == 1.33, r
    log = swf((0, 900, 1, -1, 1), (10, 50, 1, -1, 1), (20, 900, 1, -1, 1), (100, 10, 2, -1, 2))
    got = queues(log, "--nodes 2 --cpus 2 --move-fixed 20")
    assert [got[name]["wait_seconds"]["widest"] for name in ("easy", "easy-pooled")] == [800, 0], got
    waits = got["ours"]["wait_seconds"]
    assert got["ours"]["moves"] == 1 and 20 < waits["widest"] < 30 and waits["mean"] > 40 / 4, got


def queue_goal():
    """Users differ in the length of their jobs, as they do in real logs."""
    draw = random.Random(1).random
    users = [int(8 * draw()) for _ in range(600)]
    log = swf(*((35 * i, 20 * 2 ** user * draw(), 2 ** int(4 * draw()), -1, user) for i, user in enumerate(users)))
    for estimates in "1", "5", "none":
        got = queues(log, "--nodes 5 --cpus 8 --estimates " + estimates)
        assert got["ours"]["bounded_slowdown"] < got["easy"]["bounded_slowdown"] < got["fcfs"]["bounded_slowdown"], got


def queue_nodes():
    """The nodes of a part start together. The third job would delay the second, and the last ends in time."""
    log = swf((0, 100, 2, 100, 1), (20, 100, 6, 100, 1), (40, 500, 2, 500, 1), (50, 20, 2, 20, 1))
    got = queues(log, "--nodes 3 --cpus 2 --part-nodes 3")
    assert got["fcfs"]["wait_seconds"] == {"mean": (80 + 160 + 150) / 4, "max": 160, "widest": 80}, got
    for name in "easy", "easy-pooled", "ours":
        waits = got[name]["wait_seconds"]
        assert 80 <= waits["widest"] < 83 and 60 <= waits["mean"] < 62, got
        assert abs(got[name]["utilization"] - 1840 / 700 / 6) < 0.01 and got[name]["held_idle"] < 0.001, got
    for r in queues(swf((0, 100, 10, -1, 1)), "--nodes 3 --cpus 2 --part-nodes 9").values():
        assert 100 <= r["wait_seconds"]["max"] < 103, r


def queue_nodes_goal():
    """Jobs have up to four of six nodes."""
    draw = random.Random(1).random
    users = [int(8 * draw()) for _ in range(600)]
    log = swf(*((100 * i, 20 * 2 ** user * draw(), 2 ** int(6 * draw()), -1, user) for i, user in enumerate(users)))
    got = queues(log, "--nodes 6 --cpus 8 --part-nodes 6")
    assert got["ours"]["bounded_slowdown"] < got["easy"]["bounded_slowdown"], got
    assert got["ours"]["held_idle"] < 0.01, got


def log_forms():
    log = swf((0, 100, 2, -1, 1), (5, 0, 1, -1, -1), (7, -1, 1, -1, 1), (8, 5, -1, -1, 1))
    log += "5 9 -1 12.5 -1 -1 -1 2 10 -1 1 2\n5 9 -1 6 2 -1 -1 2 10 -1 2 2\n"
    options = "--swf", "-", "--nodes", "1", "--cpus", "2"
    text = sim(*options, data=log)
    assert "3 jobs in 3 parts, 3 lines skipped" in text, text
    assert [row[0] for row in tables(text)[0]] == ["policy", "fcfs", "easy", "easy-pooled", "ours"], text
    for form in ("\ufeff; Version: 2.2\r\n\r\n" + log.replace("\n", "\r\n"), " " + log.replace(" ", "\t "),
                 "\n".join(reversed(log.splitlines()))):
        assert sim(*options, data=form) == text, form


def log_errors():
    for log, text in (("; nothing\n", "has no job"), (";\n1 2 3\n", ":2: not in the Standard Workload Format"),
                      ("1 nan 3\n", "field 2 is not a number"), (swf((0, 10 ** 12, 1, 1, 1)), "too large"),
                      (swf((0, 1, 10 ** 8, 1, 1)), "raise --cpus")):
        assert text in sim("--swf", "-", check=1, data=log), log
    with tempfile.NamedTemporaryFile(buffering=0) as packed:
        packed.write(gzip.compress(swf((0, 1, 1, 1, 1)).encode()))
        assert "zcat FILE | mosix-sim --swf -" in sim("--swf", packed.name, check=1)
    for line in "--nodes 257", "--cpus 1-2", "--cpus 1.5", "--memory 8M", "--policy ours", "--plot x", "--estimates 0":
        assert line.split()[0][2:] in sim("--swf", "/none", *line.split(), check=2), line


run_tests([report, charts, by_seed, large_window, line_ends, errors, queue_rivals, queue_parts, queue_goal,
           queue_nodes, queue_nodes_goal, log_forms, log_errors])
