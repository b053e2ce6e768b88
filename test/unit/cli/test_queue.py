#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""test_queue.py MOSIXCTL MOSIX_RUN MOSIX_BATCH - tests the commands for the queue. Each test plays the daemon step
by step, for orders of events that a real one produces only by chance."""
import fcntl
import itertools
import json
import os
import re
import shlex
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
        key = number(first)
        v = 8 if key & 7 == 1 else number(next(rest))  # the length of a fixed64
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

    def __init__(self, *argv, stdin=subprocess.DEVNULL):
        self.listener = socket.socket(socket.AF_UNIX)
        self.dir = tempfile.TemporaryDirectory()
        self.listener.bind(self.dir.name + "/socket")
        self.listener.listen()
        self.stream = None
        self.process = subprocess.Popen(
            argv, env=dict(os.environ, MOSIX_CONTROL=self.dir.name + "/socket", TZ="UTC"), encoding="utf-8",
            stdin=stdin, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
            preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL))

    def receive(self, message):
        while not self.stream or not (head := self.stream.read(8)):
            self.stream = self.listener.accept()[0].makefile("rwb")
            if head := self.stream.read(8):
                length, frame, _ = struct.unpack("<IHH", head)
                assert frame == ENUMS["MSG_HELLO"], frame
                self.stream.read(length)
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
    def spec(*words, first="-d"):
        c = Command(RUN, first, *words, "true")
        start = c.receive("JobStart")
        c.refuse()
        c.ends(125)
        return start["spec"]

    assert not {"queue", "time_limit", "on_end"} & spec().keys()
    assert spec("-q")["queue"] == {} and spec("--on-end", "mail me")["on_end"] == "mail me"
    for line in "--cpus 2", "--gpus 1", "--nodes 2", "--priority 0", "--after 1.1", "--after-any 1.1", "--retry 1":
        assert "queue" in spec(*line.split()), line
    assert spec(first="--retry=1")["detach"] and spec("--checkpoint-every=9", first="--recover")["detach"]
    assert spec("--send", "a")["spread"]
    queue = spec(*"--cpus 3 --priority -100 --retry 2 --after 1.1,1.2 -q --after".split(), "1.3\t1.4\r\n")["queue"]
    assert queue == dict(cpus=3, priority=-100, retries=2, after=[HOME + n for n in (1, 2, 3, 4)])
    for text, seconds in {"90": 90, "1.5h": 5400, "30:05": 1805, "1:30:09": 5409, "2-1": 176400, "1-0:30": 88200,
                          "1-01:01:01": 90061, "1h30m": 5400, "1.1h": 3960, "1.5s": 2,
                          "2 h 5 min": 7500, "1w1d1h1m1s\n": 694861}.items():
        assert spec("--time-limit", text)["time_limit"] == seconds, text
    for text, size in {"0.5Gi": 1 << 29, "3\tmi": 3 << 20, "4gb": 1 << 32}.items():
        assert spec("-m", text)["memory_hint"] == size, text
    assert spec("--spread", "--send", "a,\tb\nc,")["send"] == ["a", "b", "c"]


def wrong_options():
    times = """0 0:00 1: :1 1:1:1:1 1-1:1:1:1 1:1-1 -1 99999-0 1:3m 1h30 30m1h 1h1h 1h-5m 1x5m
        1.5 2.0 1.500h 1e3 0x10""".split()
    sizes = "1G512M 16.000 16.000M 0.5 1,5G 1e3 0x10 inf".split()
    shared = [("-q --cpus 0", "from 1 to"), ("-q --priority -101", "-100 to 100"), ("-q --after=", "like 1.17"),
              ("-q --after 1.1,7", "not '7'"), ("-q --after " + "1.1," * 1001, "1000 jobs"), ("--on-end=", "a command"),
              ("-q --after ,", "like 1.17"), *[("-m " + m, "not a memory size") for m in sizes],
              ("-q --detach --retry 101", "100")] + [("--time-limit " + t, "not a time") for t in times]
    for program, cases in ((RUN, [("-q --replicas 2 -p 8080:80", "and --queue exclude")]),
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
    c = Command(BATCH, "--detach", "--dry-run", "--state", "state", "lines")
    c.answer("OP_PS", jobs=[row(int(job[2:])) for job in out.split()])
    c.answer("OP_PS")
    left = c.ends(0)[0]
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


def write(name, text, mode=0o644):
    with open(name, "w") as f:
        f.write(text)
    os.chmod(name, mode)


def batch_leaves_names_to_live_jobs():
    """The jobs of an earlier batch have no files while they wait, and must keep theirs while they run."""
    def submit(listed):
        write("lines", "true\n" * 3)
        c = Command(BATCH, "--detach", "-o", "shared", "lines")
        c.answer_nodes()
        if listed is not None:
            c.answer("OP_PS", jobs=listed)
        names = []
        for _ in range(3):
            start = c.receive("JobStart")
            names.append(os.path.basename(start["spec"]["output"]))
            c.send("MSG_JOB_START_RESULT", pack("JobStartResult", dict(job=next(jobs), serial=start["serial"])))
        return " ".join(names), c.ends(0)[1]

    jobs = itertools.count(HOME + 1)
    assert submit(None) == ("1.out 2.out 3.out", "")
    write("shared/1.out", "ended")
    write("shared/2.out", "runs")
    names, said = submit([row(2, "running"), row(3)])
    assert names == "1.out 2.2.out 3.2.out" and "line 3 writes to shared/3.2.out" in said, (names, said)
    assert os.listdir("shared/.replaced-1") == ["1.out"] and os.path.exists("shared/2.out")
    assert submit([row(3), row(6)])[0] == "1.out 2.out 3.3.out"
    assert submit([])[0] == "1.out 2.out 3.out"
    with open("shared/.mosix-batch") as f:
        assert len(f.readlines()) == 3, "the records of ended jobs pile up"
    attached = os.open("shared", os.O_RDONLY)
    fcntl.lockf(attached, fcntl.LOCK_SH, 1)  # as a batch does while it runs
    assert submit([])[0] == "1.2.out 2.2.out 3.2.out"
    os.close(attached)


def submitted(line, **more):
    """Accepts the job of mosix-run, and returns the warnings."""
    c = Command(RUN, *shlex.split(line), **more)
    c.receive("JobStart")
    c.send("MSG_JOB_START_RESULT", pack("JobStartResult", dict(job=HOME + 1, waits=1)))
    out, err = c.ends(0)
    assert out == "1.1\n", out
    return err


def warnings_at_submission():
    write("good", "#!/bin/sh\n# SBATCH -c 2\necho ${SLURM_NTASKS:-1}\n", 0o755)
    write("text", "true\n")
    write("dos", "#!/bin/sh\r\n", 0o755)
    write("marked", "\ufeff#!/bin/sh\n", 0o755)
    write("orphan", "#! /no/shell -e\n", 0o755)
    write("slurm", "#!/bin/sh\n#SBATCH --mem=2G\n", 0o755)
    write("pbs", "cd $PBS_O_WORKDIR\n")
    for line in ("./good", "-c sh text", "sh -c nothing", "-o 50%noise.log true", "-o /dev/null true", "-q true 2",
                 "--time-limit 60s --time 1:00 true", "--wait-all true --wait", "date +%j", "cat /dev/fd/77"):
        assert submitted("-q -d " + line) == "", line
    for line, text in {
            "./gone": "run ./gone: No such", "./text": "denied", "/": "Is a directory", "gone": "not found in PATH",
            "good": "write ./good", "bash gone.sh": "read gone.sh: No such", "./dos": "end in CR",
            "./marked": "byte-order mark", "./orphan": "/no/shell", "./slurm": "ignores the #SBATCH",
            "sh pbs": "not set $PBS_O_WORKDIR", "-o gone/log true": "gone/log: No such", "-o . true": "Is a directory",
            "-o text/log true": "Not a directory", "-o log.%j true": "replace %j", "-o a_%3a.txt true": "replace %3a",
            "-o ${PBS_JOBID}.out true": "replace ${PBS_JOBID} in", "--time 60 true": "60 means seconds",
            "-c 2 true": "--cpus N", "-d afterok:7 true": "--after JOBS",
            "-q long ./good": "only one queue", "-v N=1 true": "NAME=VALUE", "-i text true": "--io-bound",
            "--checkpoint-every 1h --checkpoint-file %x true": "replace %x", "--wait true": "mosixctl wait"}.items():
        assert text in submitted("-q -d " + line), line
    assert "nothing runs" in Command(RUN, "-V", "-q", "true").ends(0)[1]
    assert Command(RUN, "-V").ends(0)[1] == ""


def lost_input():
    def is_named(stdin):
        return "does not get this standard input" in submitted("-q -d true", stdin=stdin)

    write("data", "1\n2\n")
    with open("data", "rb", buffering=0) as f:
        assert is_named(f) and f.read(2) == b"1\n"
        assert not is_named(f), "the input of a loop"
    reader, writer = os.pipe()
    assert is_named(reader), "a slow writer"
    os.write(writer, b"x")
    os.close(writer)
    assert is_named(reader) and os.read(reader, 9) == b"x"
    assert not is_named(reader), "an empty pipe"
    master, terminal = os.openpty()
    os.write(master, b"typed ahead\n")
    assert not is_named(terminal)
    # As under ssh, the shell has an idle pipe.
    for script, text in ('"$0" -q -d true; exit', None), ('"$0" -q -d cat <(:); exit', "/dev/fd/"):
        reader, writer = os.pipe()
        c = Command("bash", "-c", script, RUN, stdin=reader)
        c.accept(c.receive("JobStart"))
        said = c.ends(0)[1]
        assert text in said if text else not said, said


def wait_for_unknown_name():
    for name, status in ("typo", 127), ("a", 0):
        c = Command(CTL, "wait", "--name", name)
        c.answer_nodes()
        c.answer("OP_PS")
        assert c.answer("OP_PS", jobs=[row(1, "done")])["ended"]
        assert ("no job of this node matches" in c.ends(status)[1]) == bool(status), name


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
    for line, op, jobs in (("kill --name a", "OP_KILL", [3, 1, 4, 2]), ("priority -5 --waiting", "OP_UPDATE", [3, 5]),
                           ("wait --waiting --name [ab]", "OP_WAIT", [3, 5]), ("park --name c", "OP_PARK", [])):
        c = Command(CTL, *line.split())
        c.answer_nodes()
        answer_pages(c)
        for seq in jobs:
            request = c.answer(op, error=3 if seq == jobs[-1] else 0, jobs=[row(seq, status=256)])
            assert request["job"] == HOME + seq and request.get("priority") == (-5 if "-5" in line else None), request
        c.ends(125 if op == "OP_WAIT" else 0 if jobs else 1)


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
               chosen_jobs, fields, top_takes_one_page, batch_leaves_names_to_live_jobs, warnings_at_submission,
               lost_input, wait_for_unknown_name])
