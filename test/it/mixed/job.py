"""One job of the campaign: submits it, waits for its end, and remembers all that was done to it."""
import subprocess
import time
from dataclasses import dataclass

from cluster import BOUND_S, background, parse, poll
from plan import NODES

RETRIES = 2


@dataclass
class End:
    status: int
    is_lost: bool
    text: str
    at: float


class Job:
    def __init__(self, cluster, spec, gate=None, origin=None, checkpoint=None):
        self.cluster, self.spec, self.traits = cluster, spec, spec.traits
        self.gate = gate  # the job of --after
        self.origin, self.checkpoint = origin, checkpoint  # of a restored job
        self.directory = origin.directory if origin else f"/home/{spec.user}/mixed/{spec.name}"
        self.port = origin.port if origin else 8000 + int(spec.name.rpartition("j")[2]) if "port" in spec.traits else 0
        self.id = self.end = self.submitted = self.client = self.successor = None
        self.output = ""  # of an attached job
        self.harms = []  # (time, fault) for the faults that may cost this job its running copy
        self.outages = []  # when each outage of its node or its home was over
        self.home_failures = []  # the times of power cuts at its home
        self.saved_at = None  # when it was first known to have a checkpoint for a recovery
        self.kills = set()  # the signals that were sent to end it
        self.killed_at = None  # when it was first sent SIGKILL
        self.was_killed_early = False  # it may have been starting then
        self.must_die = False  # a kill was accepted, so it gets no file "stop"
        self.is_held = False  # it was frozen or parked by a command
        self.is_frozen = self.is_pressed = False  # by a command; the memory guard of its node has begun to act
        self.was_told_to_stop = self.is_stopped = False  # the file "stop" may exist; it does
        self.signals_sent = self.signals_accepted = 0

    def __str__(self):
        return f"{self.spec.name} ({self.id})"

    def inside(self, *words):
        return ["env", "-C", self.directory, *words]

    def run(self, *words, quiet=False):
        return self.cluster.run(self.spec.home, *self.inside(*words), user=self.spec.user, quiet=quiet)

    def control(self, *words):
        return self.cluster.run(self.spec.home, "mosixctl", *words, user=self.spec.user).returncode == 0

    def path(self, name=""):
        return self.cluster.path(self.spec.home, f"{self.directory}/{name}")

    def read(self, name):
        try:
            return self.path(name).read_text(errors="replace")
        except OSError:
            return ""

    def row(self):
        return next((row for row in self.cluster.rows[self.spec.home]
                     if row["name"] == self.spec.name and not row["parent"]), {})

    def children(self):
        return [row for row in self.cluster.rows[self.spec.home] if row["parent"] and row["parent"] == self.id]

    def last_record(self):
        """Returns the time in seconds and the number of signals, or None if this job has not written a record."""
        words = self.read("ledger.main").split()[-4:]
        if len(words) < 4 or not all(map(str.isdigit, words)) or int(words[0]) / 1e9 < self.submitted:
            return None
        return int(words[0]) / 1e9, int(words[3])

    def options(self):
        spec = self.spec
        by_trait = {
            "queue": ["-q", "--cpus", spec.cpus, "--priority", spec.priority],
            "after": ["--after", self.gate and self.gate.id],
            "limit": ["--time-limit", f"{spec.limit_s}s"],
            "retry": ["--retry", RETRIES],
            "memory": ["-m", "48M"],
            "series": ["--checkpoint-every", 5, "--checkpoint-file", f"series.{spec.name}"],
            "recover": ["--recover"],
        }
        if not self.origin:  # a checkpoint keeps these
            others = ",".join(str(node) for node in NODES if node != spec.home)
            by_trait |= {"net": ["--net"], "port": ["-p", f"{self.port}:80"],
                         "spread": ["--spread", "--send", "child", "--on", others]}
        words = ["-J", spec.name] + [word for trait in sorted(self.traits) for word in by_trait.get(trait, [])]
        if spec.node and "spread" not in self.traits:
            words += ["-n", spec.node]
        return words

    def command(self):
        spec = self.spec
        if self.origin:
            return ["--restore", self.checkpoint]
        flags = {"attached": "piped=1", "port": "serves=1", "spread": "children=1"}
        return ["/opt/mixed/worker.py", "main", f"ticks={spec.ticks}", f"status={spec.status}", f"mib={spec.mib}",
                *(flag for trait, flag in flags.items() if trait in self.traits)]

    def submit(self):
        """Returns the reason if the job is refused."""
        if not self.origin:
            self.cluster.run(self.spec.home, "mkdir", "-p", self.directory, user=self.spec.user, quiet=True)
        self.submitted = time.time()
        if "attached" in self.traits:
            background(self.be_the_shell)
            self.id = poll(BOUND_S, lambda: self.end or self.row()) and self.row().get("job")
            return None if self.id else str(self.end)
        output = [] if self.origin else ["-o", "out"]
        done = self.run("mosix-run", "-d", *output, *self.options(), *self.command())
        if done.returncode != 0:
            return done.stderr or f"status {done.returncode}"
        self.id = done.stdout.strip()
        background(self.await_end)
        return None

    def has_ended(self, end):
        self.cluster.note(f"{self} has ended: {end}")
        self.end = end

    def be_the_shell(self):
        words = ["mosix-run", *map(str, self.options() + self.command())]
        self.cluster.note(f"n{self.spec.home}$ {' '.join(words)}")
        done = subprocess.run(self.cluster.argv(self.spec.home, self.inside(*words), self.spec.user), text=True,
                              input=self.cluster.path(self.spec.home, "/opt/mixed/input").read_text(),
                              capture_output=True, errors="replace")
        self.output = done.stdout
        status = done.returncode if done.returncode >= 0 else 128 - done.returncode
        self.has_ended(End(status, status == 125 and "lost" in done.stderr, done.stderr, time.time()))

    def await_end(self):
        """Asks again only if home has not answered: the job's number must survive whatever happens."""
        while True:
            done = self.cluster.run(self.spec.home, "mosixctl", "wait", "--json", self.id, user=self.spec.user,
                                    quiet=True, seconds=None)
            if answer := parse(done.stdout).get("jobs"):
                break
            time.sleep(0.5)
        end = answer[0]
        text = " ".join([end.get("text") or "", end.get("problem") or "", *end.get("notices", [])])
        self.has_ended(End(end["exit_status"], end.get("lost", False), text, time.time()))

    def connect(self):
        home = self.spec.home
        words = ["python3", "-IS", "/opt/mixed/client.py", f"10.77.0.{home}", self.port]
        self.client = subprocess.Popen(self.cluster.argv(home, words), stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                       stderr=subprocess.STDOUT, text=True)

    def stop(self):
        self.was_told_to_stop = True
        self.is_stopped = self.run("touch", "stop").returncode == 0
