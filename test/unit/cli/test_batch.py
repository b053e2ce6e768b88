#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""test_batch.py FAKE_MOSIXD MOSIX_BATCH - tests the input, output and state file of mosix-batch, with a fake daemon
that runs jobs as plain children (fake_mosixd.c)."""
import glob
import os
import re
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


def script_runs_nothing():
    with Daemon() as d:
        os.mkdir(d.path("tmp"))
        d.write("precious", "")
        d.write("tidy up", "#!/bin/sh\n\ncd tmp\nrm -f precious\n")
        for options in (), ("--detach",), ("--dry-run",):
            said = d.batch(*options, "-s", "state", "-o", "logs", "tidy up", check=125).stderr
            assert "line 3 " in said and said.endswith(" mosix-run -q -d bash 'tidy up'\n"), said
        assert [os.path.exists(d.path(name)) for name in ("precious", "state", "logs")] == [True, False, False]
        os.chmod(d.path("tidy up"), 0o755)
        assert d.batch("tidy up", check=125).stderr.endswith(" -d ./'tidy up'\n")
        assert d.batch("--independent", "tidy up").stderr == ""
        assert not os.path.exists(d.path("precious"))


def dependent_lines():
    """Each of these makes a script if other lines surround it."""
    lines = r"""cd a ¦ cd "$(dirname "$0")" # here ¦ cd a || exit 1 ¦ cd a || { echo no; exit 1; } ¦ mkdir a && cd a
        pushd a >/dev/null ¦ [ -d a ] && cd a ¦ cd a; ¦ A=1 ¦ A='x y' B=$(date) ¦ A=`date` ¦ A=(1 2) ¦ A+=x
        export A=1 ¦ unset A ¦ . ./env ¦ source env ¦ cd a && . ./env ¦ if [ -f e ]; then . ./e; fi ¦ set -eu
        module load gcc ¦ module purge; module load a ¦ conda activate a ¦ eval "$(conda shell.bash hook)"
        umask 077 ¦ ulimit -s unlimited ¦ trap 'rm t' EXIT ¦ exec >log 2>&1 ¦ read -r a <f ¦ f() { ./run; }
        function f { ./run; } ¦ f() ¦ for a in 1 2 ¦ for a in 1 2; do ¦ while true; do ./run ¦ if true; then
        case $a in ¦ case $a in a) ./run;; ¦ { ¦ (./run ¦ echo $(date ¦ echo ${a ¦ echo 'a ¦ echo "a ¦ echo `a
        cat <<END ¦ python3 - <<-'END' >log ¦ ./run \ ¦ ./run | ¦ ./run && ¦ ./run || # else ¦ wait ¦ echo $?
        while read l; do export "$l"; done <.env ¦ cd a; \ ¦ ./run & \
        #SBATCH --mem=1G ¦ #PBS -l ncpus=2 ¦ #$ -cwd ¦ #BSUB -n 2"""
    with Daemon() as d:
        for line in re.split(r" ¦ |\n +", lines):
            d.write("lines", "true\n%s\ntrue\n" % line)
            assert "mosix-batch: line 2 " in d.batch("-d", "lines", check=125).stderr, line


def completed_later():
    """As a whole, each of these is a valid script."""
    scripts = r"""cat <<END ¦ END
        echo 'a ¦ b'
        echo "a ¦ b"
        echo `date ¦ true`
        echo ${a:-b ¦ c}
        case a in a) true ¦ esac
        { true ¦ }
        (true ¦ )"""
    with Daemon() as d:
        for text in re.split(r"\n +", scripts):
            d.write("lines", "true\n" * 9000 + text.replace(" ¦ ", "\n"))
            assert "line 9001 is not a complete command" in d.batch("-d", "lines", check=125).stderr, text
        d.write("lines", "true; }; touch ran; { true\necho " + "$(" * 65000)
        d.batch("-d", "lines", check=125)
        assert not os.path.exists(d.path("ran"))


def independent_lines():
    lines = r"""cd a && ./run ¦ cd a; ./run; cd .. ¦ cd a || exit; ./run ¦ (cd a && ./run) ¦ X=1 ./run ¦ X=1; echo $X
        export X=1; ./run; unset X ¦ . ./env && ./run ¦ module load a; ./run; module unload a ¦ module list
        ./run; status=$? ¦ ./run || { e=1; echo $e; } ¦ ./run; echo $? ¦ ./a & ./b & wait ¦ exec ./run ¦ umask
        ulimit -n ¦ set | sort ¦ f() { ./run; }; f ¦ for a in do if; do echo done; done ¦ for a do ./run; done
        if a; then b; elif c; then d; else e; fi ¦ while read a; do ./run $a; done <f ¦ { ./a; ./b; } >log
        case $a in (if|a) ./a;; for) ./b;; esac ¦ echo $(case a in a) echo ')';; esac) ¦ echo $((1 << 2)) $# ${#a}
        echo "it's" 'a "b' \' a#'b' # it's \ ¦ echo "${a:-it's}" "$(echo ")")" ¦ echo \\ ¦ echo '<<' \|
        until ./run $n; do n=$((n + 1)); done ¦ for i in 1 2; do ./run $i; n=$((n + 1)); done
        bash -c "./run; echo \$? >rc" ¦ echo "$(./run; echo $?)" >f ¦ . ./env || true && ./run
        find . -exec rm {} \; ¦ echo cd if { ¦ ./cd a ¦ dd if=a of=b ¦ >marker ¦ eval ./run
        echo `echo \`date\`` ¦ awk '{ print $1 }' a | sort ¦ # cd a ¦ ##SBATCH -c 2 ¦ #$HOME is full ¦ echo $$?"""
    with Daemon() as d:
        for text in ("true\n%s\ntrue\n" % re.sub(r" ¦ |\n +", "\n", lines), ". ./job1\ncd a && . ./job2\n",
                     "true\ncd a\n"):
            d.write("lines", text)
            d.batch("-d", "lines")


def inherited_state():
    """A line may do work of its own, and yet leave something behind for the next."""
    scripts = r"""cd a; ls ¦ rm -f *.dat
        if ! cd a; then exit 1; fi ¦ echo in ¦ for f in *; do /bin/rm $f; done
        #!/bin/sh ¦ mkdir a && cd a && pwd ¦ find . -delete
        #!/bin/sh ¦ cp a b ¦ rm a
        TOP=a; mkdir $TOP ¦ rm -rf "$TOP"/*
        export A=1 TOP=a && echo ¦ true ¦ echo $A_ ${TOP%a}"""
    batches = r"""cd a && ./run ¦ ./other; rm t
        (cd a && ./run) ¦ echo $(cd a; pwd) ¦ rm t
        #!/bin/sh ¦ cd a && ./run ¦ cd b && ./run ¦ (cd c && ./run)
        #!/bin/sh ¦ rm -f 1; ./run 1 ¦ rm -f 2; ./run 2
        n=1; ./run $n ¦ n=2; ./run $n ¦ for n in 3; do ./run $n; done ¦ ./run ${n:-4} '$n' \$n $nn $$
        n=1 ./run ¦ (n=1; ./run) ¦ dd n=1 ¦ ./run $n
        PATH=/a:$PATH; ./run ¦ echo $PATH"""
    with Daemon() as d:
        for texts, status in (scripts, 125), (batches, 0):
            for text in re.split(r"\n +", texts):
                lines = text.split(" ¦ ")
                d.write("lines", "\n".join(lines))
                said = d.batch("-d", "lines", check=status).stderr
                assert not status or said.startswith("mosix-batch: line %d " % len(lines)), said


def joined_files():
    with Daemon() as d:
        d.write("lines", "\ufeffecho 1\r\n\ufeff# second file\r\necho 2\r\n")
        assert d.batch("-d", "lines").stdout == "1\techo 1\n3\techo 2\n"
        d.write("lines", "\ufeffcd a\r\necho 1\r\n")
        assert "line 1 only prepares" in d.batch("lines", check=125).stderr


def warnings():
    with Daemon() as d:
        d.write("lines", "echo a >log\ncd a && ./gone >gone/log\n$GONE\nPATH=/x gone\n~/gone\necho '&>\u00a0'\n")
        assert d.batch("-d", "lines").stderr == ""
        assert "--detach queues" in d.batch("-q", "-d", "lines").stderr
        assert "--nodes chooses" in d.batch("-d", "--on", "n2", "lines").stderr
        assert "replace %j" in d.batch("-d", "-o", "logs.%j", "lines").stderr
        assert "--name" in d.batch("-J", "night", "lines", check=125).stderr
        for line, text in {"A=1 ./gone": "line 1: as things are now, the job cannot run ./gone", "gone a": "in PATH",
                           "true >>gone/log": "gone/log: No such", "echo $SLURM_PROCID": "not set $SLURM_PROCID",
                           "rm a\u00a0b": "no-break space", "ls \u2013l": "dash", "ls \u201ca b\u201d": "quote",
                           "true &>log": "'>FILE 2>&1'", "#!/bin/sh\ntrue\ntrue": "side by side"}.items():
            d.write("lines", line + "\n")
            assert text in d.batch("-d", "lines").stderr, line
        d.write("lines", "".join("./gone%d\n" % n for n in range(100)))
        assert len(d.batch("-d", "lines").stderr.splitlines()) == 6


def earlier_output_stays():
    def run(words, *options):
        d.write("lines", "".join("echo %s\n" % word for word in words))
        return d.batch("-o", "logs", *options, "lines").stderr

    def outputs(pattern):
        return {os.path.basename(path): d.read(path).strip() for path in glob.glob(d.path(pattern))}

    with Daemon() as d:
        assert run("bc", "-s", "state") == ""
        assert "line 1 writes to logs/1.2.out" in run("abc", "-s", "state")
        run("zabc", "-s", "state")
        assert outputs("logs/*.out") == {"1.out": "b", "2.out": "c", "1.2.out": "a", "1.3.out": "z"}
        # An edited line takes the place of its older form.
        assert "logs/.replaced-1/" in run("zCab", "-s", "state")
        assert (d.read("logs/2.out"), outputs("logs/.replaced-1/*")) == ("C\n", {"2.out": "c", "2.err": ""})
        assert "logs/.replaced-2/" in run("x")
        assert (d.read("logs/1.out"), outputs("logs/.replaced-2/*.out")) == ("x\n", {"1.out": "b"})


def running_batch_keeps_names():
    """It keeps those of the lines that it has not started too, and none once it has ended."""
    with Daemon() as d:
        d.write("first", "touch runs; while [ ! -e go ]; do sleep 0.05; done; echo a\necho b\n")
        d.write("second", "echo x\necho y\n")
        p = subprocess.Popen([BATCH, "-j", "1", "-o", "logs", "first"], env=d.env, cwd=d.dir)
        try:
            wait_until(lambda: os.path.exists(d.path("runs")), "the first line runs")
            assert "line 2 writes to logs/2.2.out" in d.batch("-o", "logs", "second").stderr
        finally:
            d.write("go", "")
            assert p.wait() == 0
        assert [d.read("logs/%s.out" % name) for name in ("1", "2", "1.2", "2.2")] == ["a\n", "b\n", "x\n", "y\n"]
        assert not glob.glob(d.path("logs/.*"))
        d.batch("-o", "logs", "second")
        assert d.read("logs/1.out") == "x\n"


run_tests([in_order_and_resumed, in_order_and_interrupted, progress, dry_run_changes_nothing, closed_descriptors,
           removed_lines_are_counted, long_tmpdir, script_runs_nothing, dependent_lines, completed_later,
           independent_lines, inherited_state, joined_files, warnings, earlier_output_stays,
           running_batch_keeps_names])
