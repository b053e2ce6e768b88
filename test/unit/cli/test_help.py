#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""test_help.py FAKE_CLUSTER MOSIXCTL - tests mosixctl's help, its suggestions for typos, and errors as JSON."""
import json
import os
import re
import subprocess
import sys

sys.dont_write_bytecode = True
from fake_cluster import Cluster, run_tests

FAKE, CTL = (os.path.realpath(p) for p in sys.argv[1:3])


def ctl(*args, status=0, **kwargs):
    done = subprocess.run([CTL, *args], capture_output=True, text=True, **kwargs)
    assert done.returncode == status, (args, done)
    return done


def command_help():
    """help COMMAND describes only that command and its options."""
    text = ctl("help", "migrate").stdout
    assert text.startswith("Usage: mosixctl migrate [OPTION...] PID|JOB NODE|home\n"), text
    assert "--quiet" in text and "mosixctl migrate 1.17 n2" in text, text
    assert "--sort" not in text and "drain" not in text, text
    assert ctl("migrate", "1.1", "--help", "n2").stdout == text
    for command in re.findall(r"^  ([a-z]+) ", ctl("help").stdout, re.M):
        lines = ctl("help", command).stdout.splitlines()
        assert lines[0].startswith("Usage: mosixctl " + command), lines
        assert max(map(len, lines)) <= 88, (command, max(lines, key=len))


def typos():
    for line, meant in (("migrat 1.1 n2", "'migrate'"), ("mirgate", "'migrate'"), ("undrian", "'undrain'"),
                        ("node", "'nodes'"), ("expl 1.1", "'explain'"), ("help migrat", "'migrate'"),
                        ("ps --jsn", "'--json'"), ("ps --filds=x", "'--fields'"), ("drain --no-wiat", "'--no-wait'")):
        done = ctl(*line.split(), status=2)
        assert "did you mean %s?" % meant in done.stderr, (line, done.stderr)
        assert done.stderr.count("\n") == 1 and not done.stdout, done
    # There is no suggestion if nothing is similar, or only another command's option.
    for line in ["frob"], ["x"], ["ps", "--frob"], ["nodes", "--sort=load"], ["x" * 1000], [""], ["ps", "--j="]:
        assert "did you mean" not in ctl(*line, status=2).stderr, line


def json_errors():
    with Cluster(FAKE, 2, 1) as c:
        def error(*args, status):
            done = ctl(*args, status=status, env=c.env)
            o = json.loads(done.stdout)
            assert o["exit_status"] == status and "mosixctl: " + o["error"] in done.stderr, done
            return o["error"]

        assert "needs a job" in error("migrate", "--json", status=2)
        assert "--frob" in error("ps", "--frob", "--json", status=2)
        assert "--frob" in error("ps", "-aj", "--frob", status=2)
        assert "frobnicate" in error("frobnicate", "-j", status=2)
        assert error("explain", "-j", "9.9", status=1)
        # No JSON if "j" or "--json" is only a value, or if the command lacks that option.
        for args in (("ps", "-sj", "--frob"), ("kill", "x", "--json"), ("ps", "--frob", "--", "--json")):
            assert not ctl(*args, status=2, env=c.env).stdout, args
    env = dict(os.environ, MOSIX_CONTROL="/nonexistent/socket")
    o = json.loads(ctl("ps", "-j", status=3, env=env).stdout)
    assert o["exit_status"] == 3 and "systemctl start mosixd" in o["error"], o


run_tests([command_help, typos, json_errors])
