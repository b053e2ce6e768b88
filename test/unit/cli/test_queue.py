#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""test_queue.py MOSIXCTL MOSIX_RUN MOSIX_BATCH - tests the commands for the queue. Each test plays the daemon step
by step, for orders of events that a real one produces only by chance."""
import json
import os
import re
import signal
import socket
import struct
import subprocess
import sys
import tempfile

from fake_cluster import run_tests

CTL, RUN, BATCH = (os.path.realpath(p) for p in sys.argv[1:4])
HOME = 1 << 32
with open(os.path.join(os.path.dirname(__file__), "../../../proto/mosix.proto")) as proto:
    PROTO = proto.read()
ENUMS = {name: int(n) for name, n in re.findall(r"^  ([A-Z_]+) = (\d+);", PROTO, re.M)}
MESSAGES = {message: {name: (int(tag), kind, label == "repeated")
                      for label, kind, name, tag in re.findall(r"^  (\w+) (\w+) (\w+) = (\d+)", body, re.M)}
            for message, body in re.findall(r"^message (\w+) {(.*?)^}", PROTO, re.M | re.S)}


def varint(n):
    return bytes([n]) if n < 128 else bytes([n & 127 | 128]) + varint(n >> 7)


def pack(message, fields):
    out = b""
    for name, values in fields.items():
        tag, kind, repeated = MESSAGES[message][name]
        for v in values if repeated else [values]:
            if isinstance(v, int):
                out += varint(tag << 3) + varint(v << 1 ^ v >> 31 if kind == "sint32" else v)
            else:
                data = pack(kind, v) if kind in MESSAGES else os.fsencode(v)
                out += varint(tag << 3 | 2) + varint(len(data)) + data
    return out


def unpack(message, data):
    def number(first):
        return first if first < 128 else first & 127 | number(next(rest)) << 7

    fields, rest = {}, iter(data)
    names = {field[0]: name for name, field in MESSAGES[message].items()}
    for first in rest:
        key, v = number(first), number(next(rest))
        name = names[key >> 3]
        _, kind, repeated = MESSAGES[message][name]
        if key & 7:
            body = bytes(next(rest) for _ in range(v))
            v = unpack(kind, body) if kind in MESSAGES else os.fsdecode(body)
        elif kind == "sint32":
            v = v >> 1 ^ -(v & 1)
        fields[name] = fields.get(name, []) + [v] if repeated else v
    return fields


class Command:
    """Runs a command, and is its daemon."""

    def __init__(self, *argv):
        self.listener = socket.socket(socket.AF_UNIX)
        self.dir = tempfile.TemporaryDirectory()
        self.listener.bind(self.dir.name + "/socket")
        self.listener.listen()
        self.stream = None
        self.process = subprocess.Popen(
            argv, env=dict(os.environ, MOSIX_CONTROL=self.dir.name + "/socket", TZ="UTC"), encoding="utf-8",
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
            preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL))

    def receive(self, message):
        while not self.stream or not (head := self.stream.read(8)):
            self.stream = self.listener.accept()[0].makefile("rwb")
        return unpack(message, self.stream.read(struct.unpack("<IHH", head)[0]))

    def send(self, frame, body):
        self.stream.write(struct.pack("<IHH", len(body), ENUMS[frame], 0) + body)
        self.stream.flush()

    def answer(self, op, **reply):
        request = self.receive("Request")
        assert request["op"] == ENUMS[op], request
        self.send("MSG_REPLY", pack("Reply", reply))
        return request

    def answer_nodes(self):
        self.answer("OP_NODES", nodes=[{"node": 1, "name": "n1", "self": 1, "up": 1}])

    def refuse(self, **more):
        self.send("MSG_JOB_START_RESULT", pack("JobStartResult", dict(error=125, text="Full", **more)))

    def accept(self, *starts):
        for start in starts:
            result = dict(job=HOME + 1 + start["serial"], serial=start["serial"], waits=1)
            self.send("MSG_JOB_START_RESULT", pack("JobStartResult", result))

    def ends(self, status):
        out, err = self.process.communicate(timeout=60)
        assert self.process.returncode == status, (self.process.args, self.process.returncode, out, err)
        return out, err


def row(seq, state="waiting", **more):
    return {"job": HOME + seq, "home": 1, "node": int(state == "running"), "state": state, "name": "a", **more}


def options():
    def spec(*words):
        c = Command(RUN, "-d", *words, "true")
        start = c.receive("JobStart")
        c.refuse()
        c.ends(125)
        return start["spec"]

    assert not {"queue", "time_limit", "on_end"} & spec().keys()
    assert spec("-q")["queue"] == {} and spec("--on-end", "mail me")["on_end"] == "mail me"
    queue = spec(*"--cpus 3 --priority -100 --retry 2 --after 1.1,1.2 -q --after".split(), "1.3\n1.4\n")["queue"]
    assert queue == dict(cpus=3, priority=-100, retries=2, after=[HOME + n for n in (1, 2, 3, 4)])
    for text, seconds in {"90": 90, "1.5h": 5400, "30:05": 1805, "1:30:09": 5409, "2-1": 176400, "1-0:30": 88200,
                          "1-01:01:01": 90061}.items():
        assert spec("--time-limit", text)["time_limit"] == seconds, text


def wrong_options():
    times = "0 0:00 1: :1 1:1:1:1 1-1:1:1:1 1:1-1 -1 99999-0 1:3m".split()
    shared = [("--cpus 2", "need --queue"), ("--priority 0", "need --queue"), ("--after 1.1", "need --queue"),
              ("-q --cpus 0", "from 1 to"), ("-q --priority -101", "-100 to 100"), ("-q --after=", "like 1.17"),
              ("-q --after 1.1,7", "not '7'"), ("-q --after " + "1.1," * 1001, "1000 jobs"), ("--on-end=", "a command"),
              ("-q --detach --retry 101", "100")] + [("--time-limit " + t, "not a time") for t in times]
    for program, cases in ((RUN, [("-d --retry 1", "needs --queue"), ("-q --retry 1", "needs --detach"),
                                  ("-qd --retry 1 --recover --checkpoint-every 9", "--retry excludes"),
                                  ("-q --replicas 2 -p 8080:80", "and --queue exclude")]),
                           (BATCH, [("--detach " + o, "--detach excludes") for o in ("-j2", "-k", "-f", "-v")])):
        for line, text in shared + cases:
            assert text in Command(program, *line.split(), "true").ends(125)[1], line
    for line in "priority", "priority 5", "priority 1.1 5", "priority 101 1.1", "kill --waiting 1.1", "park":
        Command(CTL, *line.split()).ends(2)


def batch(count, *words):
    """Submits so many lines and accepts the first. Returns the command, and the requests that it sends unanswered."""
    with open("lines", "w") as f:
        f.writelines("echo %d\n" % n for n in range(count))
    c = Command(BATCH, "--detach", *words, "lines")
    c.answer_nodes()
    c.accept(c.receive("JobStart"))
    return c, [c.receive("JobStart") for _ in range(min(count - 1, 256))]


def batch_keeps_order():
    c, starts = batch(4, "-R2", "-m1", "-o", "out")
    c.accept(*reversed(starts))
    assert c.ends(0) == ("1.1\n1.2\n1.3\n1.4\n", "")
    spec = starts[0]["spec"]
    assert (spec["name"], spec["output"], spec["queue"]) == ("lines", "out/2.out", {"retries": 2}), spec


def batch_refused():
    c, starts = batch(300, "--state", "state")
    c.refuse(serial=starts.pop(3)["serial"])
    c.accept(*starts)
    out, err = c.ends(125)
    assert len(out.split()) == 256 and err == (
        "mosix-batch: queued lines: 1-4,6-257\nmosix-batch: lines that are not queued: 5,258-300\n"
        "mosix-batch: cannot queue line 5: Full\n"), err
    left = Command(BATCH, "--detach", "--dry-run", "--state", "state", "lines").ends(0)[0]
    assert [int(line.split()[0]) for line in left.splitlines()] == [5, *range(258, 301)], left


def batch_interrupted():
    for gives_up in False, True:
        c, starts = batch(300)
        c.process.send_signal(signal.SIGINT)
        assert "^C again" in c.process.stderr.readline()
        if gives_up:
            c.process.send_signal(signal.SIGINT)
        else:
            c.accept(*starts)
        ranges = re.findall(r": ([-\d]+)\n", c.ends(-signal.SIGINT)[1])
        assert ranges == (["1", "2-257", "258-300"] if gives_up else ["1-257", "258-300"]), ranges


def batch_loses_daemon():
    c, starts = batch(4, "--json")
    c.accept(starts[1])
    c.stream.close()
    assert json.loads(c.ends(125)[0]) == dict(lines=4, queued=2, skipped=0, unconfirmed=[2, 4],
                                              jobs=[dict(line=1, job="1.1"), dict(line=3, job="1.3")])


def answer_pages(c):
    """During the listing 1.2 starts after its page, 1.4 before its page, and 1.1 goes back into the queue."""
    c.answer("OP_PS", jobs=[row(1, "running")], waiting_from=2)
    assert c.answer("OP_PS", jobs=[row(2), row(3)], waiting_from=4)["waiting_from"] == 2
    assert c.answer("OP_PS", jobs=[row(5, name="b")])["waiting_from"] == 4
    c.answer("OP_PS", jobs=[row(2, "running"), row(4, "running"), row(HOME + 1, "running", home=2)], waiting_from=1)


def pages():
    c = Command(CTL, "ps", "-s", "job", "-o", "job,node,state")
    answer_pages(c)
    c.answer_nodes()
    assert " ".join(c.ends(0)[0].split()[3:]) == (
        "1.1 n1 running 1.2 n1 running 1.3 - waiting 1.4 n1 running 1.5 - waiting 2.1 n1 running")


def chosen_jobs():
    """The last of the jobs ends before the command reaches it."""
    for line, op, jobs in (("kill --name a", "OP_KILL", [3, 1, 4, 2]), ("priority -5 --waiting", "OP_PRIORITY", [3, 5]),
                           ("wait --waiting --name [ab]", "OP_WAIT", [3, 5]), ("park --name c", "OP_PARK", [])):
        c = Command(CTL, *line.split())
        c.answer_nodes()
        answer_pages(c)
        for seq in jobs:
            request = c.answer(op, error=3 if seq == jobs[-1] else 0, jobs=[row(seq, status=256)])
            assert request["job"] == HOME + seq and request.get("priority") == (-5 if "-5" in line else None), request
        c.ends(0 if jobs else 1)


def fields():
    rows = [row(1, "parked", memory_hint=1 << 30, time_limit=5400, command='say "a\\b"\n',
                queue=dict(priority=-7, cpus=2, tries=1, after=[HOME + 8, HOME + 9], submitted_ms=86400000)),
            row(2, "running", name="\udcff", network=dict(ports=[dict(port=80)]))]
    c = Command(CTL, "ps", "-o", "priority,cpus,declared,limit,tries,submitted,after")
    c.answer("OP_PS", jobs=rows)
    c.answer_nodes()
    assert " ".join(c.ends(0)[0].split()[7:]) == "-7 2 1.0 GiB 1 h 30 min 2 1970-01-02 00:00 1.8,1.9" + " -" * 7
    for listed in [], rows:
        c = Command(CTL, "ps", "--json")
        c.answer("OP_PS", jobs=listed)
        text = c.ends(0)[0]
        assert text == json.dumps(json.loads(text), indent=2) + "\n", text
    keys = "priority cpus memory_declared_bytes time_limit_s tries submitted after command name".split()
    assert [[job[key] for key in keys] for job in json.loads(text)["jobs"]] == [
        [-7, 2, 1 << 30, 5400, 2, 86400, ["1.8", "1.9"], 'say "a\\b"\n', "a"], [None] * 6 + [[], "", "?"]], text


def top_takes_one_page():
    c = Command(CTL, "top", "-n1", "-o", "job")
    c.answer("OP_PS", jobs=[row(900, "running"), row(901, "parked")], waiting_from=1, waiting_jobs=9000)
    c.answer("OP_PS", jobs=[row(n) for n in range(1, 601)], waiting_from=601)
    c.answer_nodes()
    heading, table = c.ends(0)[0].split("\n\n")
    assert heading.endswith(", 1 job, 9000 waiting, 1 parked"), heading
    assert table.split()[1:] == ["1.%d" % n for n in (900, 901, *range(1, 501))]


socket.setdefaulttimeout(60)
with tempfile.TemporaryDirectory() as directory:
    os.chdir(directory)
    run_tests([options, wrong_options, batch_keeps_order, batch_refused, batch_interrupted, batch_loses_daemon, pages,
               chosen_jobs, fields, top_takes_one_page])
