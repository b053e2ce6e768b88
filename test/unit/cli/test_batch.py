#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""test_batch.py FAKE_MOSIXD MOSIX_BATCH - tests the output and the state file of mosix-batch, with a fake daemon
that runs jobs as plain children (fake_mosixd.c)."""
import os
import signal
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
from fake_cluster import is_listening, run_tests, wait_until
from screen import Terminal

FAKE, BATCH = (os.path.realpath(p) for p in sys.argv[1:3])


class Daemon:
    """A context manager that runs the fake daemon. Programs find it through d.env and run in d.dir."""

    def __enter__(self):
        self.tmp = tempfile.TemporaryDirectory()
        self.dir = self.tmp.name
        socket = self.path("control.sock")
        self.env = dict(os.environ, MOSIX_CONTROL=socket, LC_ALL="C.UTF-8", TMPDIR=self.dir)
        self.process = subprocess.Popen([FAKE, socket])
        wait_until(lambda: is_listening(socket), "the fake daemon listens")
        return self

    def __exit__(self, *args):
        self.process.terminate()
        self.process.wait()
        self.tmp.cleanup()

    def path(self, name):
        return os.path.join(self.dir, name)

    def read(self, name):
        if not os.path.exists(self.path(name)):
            return ""
        with open(self.path(name)) as f:
            return f.read()

    def write(self, name, text):
        with open(self.path(name), "w") as f:
            f.write(text)

    def noted(self):
        return [line.split()[1] for line in self.read("state").splitlines()[1:]]

    def batch(self, *options, check=0):
        done = subprocess.run([BATCH, *options], env=self.env, cwd=self.dir, capture_output=True, text=True,
                              timeout=60)
        assert done.returncode == check, "%s: status %d, not %d\n%s%s" % (
            options, done.returncode, check, done.stdout, done.stderr)
        return done


def in_order_and_resumed():
    """A run is killed while output waits for an earlier line. With the next run, all output appears exactly once."""
    with Daemon() as d:
        d.write("lines", "echo 1\n"
                "while [ ! -e go ]; do sleep 0.05; done; echo 2\n"
                "echo 3\n"
                "echo 4; [ -e go ] || exit 1\n")
        options = "-k", "-j", "2", "-s", "state", "lines"
        with open(d.path("out"), "w") as out:
            p = subprocess.Popen([BATCH, *options], env=d.env, cwd=d.dir, stdout=out, stderr=subprocess.PIPE,
                                 text=True)
            # Line 2 occupies one of the two slots, so line 3 ends before line 4.
            assert p.stderr.readline() == "mosix-batch: line 4 failed with status 1\n"
            p.send_signal(signal.SIGKILL)
            p.wait()
            p.stderr.close()
        assert d.read("out") == "1\n", d.read("out")
        assert d.noted() == ["1"], d.read("state")
        d.write("go", "")
        assert d.batch(*options).stdout == "2\n3\n4\n"
        assert d.noted() == ["1", "2", "3", "4"], d.read("state")
        assert d.batch(*options).stdout == ""


def in_order_and_interrupted():
    """On SIGTERM, output that waited for an earlier line is printed, and its line is recorded as done."""
    with Daemon() as d:
        d.write("lines", "while [ ! -e go ]; do sleep 0.05; done; exit 1\necho 2\nexit 3\n")
        options = "-k", "-j", "2", "-s", "state", "lines"
        p = subprocess.Popen([BATCH, *options], env=d.env, cwd=d.dir, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                             text=True)
        assert p.stderr.readline() == "mosix-batch: line 3 failed with status 3\n"
        p.send_signal(signal.SIGTERM)
        assert p.communicate(timeout=30)[0] == "2\n"
        assert p.returncode == -signal.SIGTERM, p.returncode
        assert d.noted() == ["2"], d.read("state")
        d.write("go", "")
        assert d.batch(*options, check=1).stdout == ""


def progress():
    """A terminal shows a progress line, which is erased before each message and at the end."""
    with Daemon() as d:
        d.write("lines", "".join("while [ ! -e go%d ]; do sleep 0.05; done%s\n" % (i, "; exit 7" if i == 2 else "")
                                 for i in (1, 2, 3)))
        with Terminal([BATCH, "-j", "2", d.path("lines")], d.env, cwd=d.dir) as t:
            t.shows(r"^0 of 3 done, 2 running, 0:\d\d$")
            d.write("go1", "")
            t.shows(r"^1 of 3 done, 2 running, 0:\d\d$")
            d.write("go2", "")
            t.shows(r"^mosix-batch: line 2 failed with status 7\n2 of 3 done, 1 running, 1 failed, 0:\d\d$")
            d.write("go3", "")
            t.ends(1)
            assert t.picture.text().rstrip() == (
                "mosix-batch: line 2 failed with status 7\nmosix-batch: 1 of 3 lines failed"), t.picture.text()
        assert " done" not in d.batch("lines", check=1).stderr, "progress without a terminal"


def dry_run_changes_nothing():
    with Daemon() as d:
        d.write("lines", "true\n")
        assert d.batch("-d", "-s", "state", "lines").stdout == "1\ttrue\n"
        assert not os.path.exists(d.path("state"))
        for torn in "mosix-ba", "mosix-batch state 1\n0123":
            d.write("state", torn)
            assert d.batch("-d", "-s", "state", "lines").stdout == "1\ttrue\n"
            assert d.read("state") == torn


def removed_lines_are_counted():
    message = "mosix-batch: the state file lists %s no longer in the input; changed lines run again\n"
    with Daemon() as d:
        d.write("lines", "echo 1\necho 2\n")
        d.batch("-s", "state", "lines")
        d.write("lines", "echo 1\n")
        assert message % "1 finished line that is" in d.batch("-d", "-s", "state", "lines").stderr
        d.write("lines", "echo 3\n")
        assert message % "2 finished lines that are" in d.batch("-d", "-s", "state", "lines").stderr


def closed_descriptors():
    """Neither a job's files nor the state file take the number of a closed standard descriptor."""
    with Daemon() as d:
        def batch(words):
            return subprocess.run(["sh", "-c", '"$0" ' + words, BATCH], env=d.env, cwd=d.dir, capture_output=True,
                                  text=True, timeout=60)

        d.write("lines", "cat; echo out; echo err >&2\n")
        done = batch("-o logs lines <&- >&- 2>&-")
        assert (done.returncode, d.read("logs/1.out"), d.read("logs/1.err")) == (0, "out\n", "err\n"), done
        assert batch("-s state lines >&-").returncode == 125
        assert d.read("state") == "mosix-batch state 1\n", d.read("state")


def long_tmpdir():
    with Daemon() as d:
        d.write("lines", "true\n")
        d.env["TMPDIR"] = d.path("x" * 5000)
        assert "TMPDIR is too long" in d.batch("lines", check=125).stderr


run_tests([in_order_and_resumed, in_order_and_interrupted, progress, dry_run_changes_nothing, closed_descriptors,
           removed_lines_are_counted, long_tmpdir])
