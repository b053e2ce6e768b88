# SPDX-License-Identifier: GPL-2.0-or-later
"""Helpers for the Python unit tests: runs the fake daemon (fake_cluster.c), and reports results as TAP."""
import os
import subprocess
import sys
import tempfile
import time
import traceback


def wait_until(condition, what, seconds=20):
    """Polls until condition() is true, and returns its value."""
    end = time.monotonic() + seconds
    while True:
        result = condition()
        if result:
            return result
        assert time.monotonic() < end, "after %d s still not: %s" % (seconds, what)
        time.sleep(0.02)


def is_listening(path):
    """The socket's file appears before listen(), while clients are still refused."""
    with open("/proc/net/unix", "rb") as f:
        return any(line.endswith(b" %s\n" % os.fsencode(path)) and b" 00010000 " in line for line in f)


class Cluster:
    """A context manager that runs the fake daemon. Programs find it through c.env."""

    def __init__(self, program, nodes, jobs, prefix=None):
        self.program, self.nodes, self.jobs, self.prefix = program, nodes, jobs, prefix
        self.dir = tempfile.TemporaryDirectory()
        self.socket = os.path.join(self.dir.name, "control.sock")
        self.log_path = os.path.join(self.dir.name, "log")
        self.env = dict(os.environ, MOSIX_CONTROL=self.socket, LC_ALL="C.UTF-8", TZ="UTC")
        self.process = None

    def start(self):
        self.process = subprocess.Popen(
            [self.program, self.socket, str(self.nodes), str(self.jobs), self.log_path] +
            ([self.prefix] if self.prefix else []))
        wait_until(lambda: is_listening(self.socket), "the fake daemon listens")

    def stop(self):
        self.process.terminate()
        self.process.wait()
        os.unlink(self.socket)

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *args):
        self.stop()
        self.dir.cleanup()

    def log(self):
        """Returns the requests so far, as lists of words."""
        if not os.path.exists(self.log_path):
            return []
        with open(self.log_path) as f:
            return [line.split() for line in f]

    def last(self, op):
        """Returns the last request with this operation, as a dictionary."""
        line = [words for words in self.log() if words[0] == op][-1]
        return dict(word.split("=", 1) for word in line[1:])

    def run(self, *argv, check=0, **kwargs):
        done = subprocess.run(argv, env=self.env, capture_output=True, text=True, timeout=60, **kwargs)
        assert done.returncode == check, "%s: status %d, not %d\n%s%s" % (
            argv, done.returncode, check, done.stdout, done.stderr)
        return done


def run_tests(tests):
    """Runs the tests, prints TAP, and exits with status 1 if any failed."""
    failed = 0
    for number, test in enumerate(tests, 1):
        try:
            test()
            print("ok %d - %s" % (number, test.__name__), flush=True)
        except Exception:  # any exception fails only this test
            failed += 1
            print("not ok %d - %s" % (number, test.__name__), flush=True)
            traceback.print_exc()  # meson shows only the standard error of a TAP test
    print("1..%d" % len(tests))
    sys.exit(1 if failed else 0)
