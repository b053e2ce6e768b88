"""Runs commands on the lab's nodes, writes them to a diary, and keeps a recent list of all jobs."""
import json
import math
import os
import subprocess
import threading
import time
from pathlib import Path

from plan import HOMES, NODES

HERE = Path(__file__).resolve().parent
LAB = str(HERE.parent.parent / "lab/lab")
BOUND_S = int(os.environ.get("MIXED_BOUND_SECONDS", 180))  # for whatever must happen once no fault is in the way


class Stuck(Exception):
    pass


class Closed(SystemExit):
    """Ends the threads of a failed round without a word."""


def poll(seconds, condition, pause=0.1):
    """Returns the first true result of the condition, or None after that time."""
    end = time.monotonic() + seconds
    while not (result := condition()):
        if time.monotonic() > end:
            return None
        time.sleep(pause)
    return result


def must(what, condition, pause=0.3):
    result = poll(BOUND_S, condition, pause)
    if not result:
        raise Stuck(f"still not after {BOUND_S} s: {what}")
    return result


def background(function, *arguments):
    thread = threading.Thread(target=function, args=arguments, daemon=True)
    thread.start()
    return thread


def parse(text):
    try:
        return json.loads(text)
    except ValueError:
        return {}


class Cluster:
    def __init__(self, logs):
        self.logs, self.is_closed = logs, False
        logs.mkdir()
        self.diary = open(logs / "diary", "a", buffering=1)
        self.roots = {}
        self.rows = {home: [] for home in HOMES}
        self.sightings = {}  # when ps has last shown a job, or a child of it, on a node
        self.parents = {}  # of all jobs that ps has shown; a job without one is its own
        for node in NODES:
            self.has_booted(node)
        self.cpus = math.ceil(self.ask(NODES[0], "status")["self"]["cpus_usable"] / 1000)  # of each node
        for home in HOMES:
            background(self.watch, home)

    def note(self, text):
        now = time.time()
        self.diary.write(f"{time.strftime('%T', time.gmtime(now))}.{int(now % 1 * 1000):03} {text}\n")

    def check_open(self):
        if self.is_closed:
            raise Closed

    def lab(self, *words):
        self.check_open()
        self.note(f"lab {' '.join(words)}")
        subprocess.run([LAB, *words], check=True, stdin=subprocess.DEVNULL, stdout=self.diary, stderr=self.diary)

    def argv(self, node, words, user=None):
        """Root's commands run outside the node's memory limit."""
        self.check_open()
        return [LAB, "sh", *(["-u", user] if user else ["-x"]), f"n{node}", *map(str, words)]

    def run(self, node, *words, user=None, quiet=False, seconds=2 * BOUND_S):
        if not quiet:
            self.note(f"n{node}$ {' '.join(map(str, words))}")
        try:
            done = subprocess.run(self.argv(node, words, user), stdin=subprocess.DEVNULL, capture_output=True,
                                  text=True, errors="replace", timeout=seconds)
        except subprocess.TimeoutExpired:
            raise Stuck(f"this does not return on n{node}: {' '.join(map(str, words))}") from None
        if not quiet:
            said = " ".join((done.stdout + done.stderr).split())
            self.note(f"n{node}: {' '.join(map(str, words)):.60} -> {done.returncode} {said:.600}")
        return done

    def ask(self, node, *words):
        return parse(self.run(node, "mosixctl", *words, "--json", quiet=True).stdout)

    def path(self, node, name):
        """Looks into a node without a process there."""
        self.check_open()
        return self.roots[node] / name.lstrip("/")

    def has_booted(self, node):
        namespace = subprocess.check_output([LAB, "netns", f"n{node}"], text=True).strip()
        self.roots[node] = Path(namespace).parent.parent / "root"
        self.run(node, "sh", "-c", "install -m 777 -d /run/mosix-fail; cd /run/mosix-fail;"
                 "echo 3 >memory.time-factor; echo 3000 >recall.dial-ms", quiet=True)
        with open(self.logs / f"n{node}.log", "a") as log:
            subprocess.Popen(self.argv(node, ["journalctl", "-f", "-n", "100", "-o", "short-precise"]),
                             stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def forget_logs(self):
        self.sightings, self.parents = {}, {}
        for name in ["diary"] + [f"n{node}.log" for node in NODES]:
            os.truncate(self.logs / name, 0)

    def refresh(self, home):
        rows = self.ask(home, "ps", "--all", "--tree").get("jobs")
        if rows is None:
            return
        rows = [row for row in rows if row["home"] == home]
        before = {(row["job"], row["state"], row["node"]) for row in self.rows[home]}
        self.rows[home] = rows
        for row in rows:
            self.parents[row["job"]] = row["parent"] or row["job"]
            self.sightings[row["parent"] or row["job"], row["node"]] = time.time()
            if (row["job"], row["state"], row["node"]) not in before:
                self.note(f"ps: {row['job']} ({row['parent'] or row['name']}) is {row['state']} on {row['node']}")

    def watch(self, home):
        while True:
            self.refresh(home)
            time.sleep(0.4)

    def is_linked(self):
        return all(self.ask(node, "status").get("nodes_up") == len(NODES) for node in NODES)

    def metric(self, node, name):
        lines = self.run(node, "mosixctl", "metrics", quiet=True).stdout.splitlines()
        return sum(float(line.split()[-1]) for line in lines if line.startswith(name))

    def leftovers(self):
        script = """mosixctl ps --all -o job,state,name | tail -n +2
            find /run/mosix/jobs /run/mosix/guests /var/lib/mosix/parked -type f 2>/dev/null
            find /home /var/tmp /tmp -name '.mosix-parked.*'
            find /sys/fs/cgroup -path '*/jobs/*' -type d
            pgrep -l -x 'mosix-(guest|standby|keeper|ckpt|store|holder|init|run)|criu|worker.py|child'"""
        return [f"n{node}: {line}" for node in NODES
                for line in self.run(node, "sh", "-c", script, quiet=True).stdout.splitlines()]


class Hold:
    """Stops all programs at a fail point, on every node."""

    def __init__(self, cluster, point):
        self.files = [cluster.path(node, f"/run/mosix-fail/{point}") for node in NODES]
        self.marks = [Path(f"{file}.reached") for file in self.files]
        self.each(self.marks, Path.unlink)
        self.each(self.files, lambda file: file.write_text("pause\n"))

    @staticmethod
    def each(files, function):
        for file in files:
            try:
                function(file)
            except OSError:  # there is no such file, or the node is down
                pass

    def is_reached(self):
        return any(map(os.path.exists, self.marks))

    def release(self):
        self.each(self.files, Path.unlink)
