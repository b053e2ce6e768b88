"""Breaks and repairs a node, and notes which jobs the manual lets that fault harm. One fault happens at a time."""
import os
import time

from cluster import must
from plan import HOMES

GRACE_S = 30  # longer than the usual outages; a family waits this long for its recovery after a reboot of its home
SHORT_GRACE_S = 5

# Prints the guests of the job $0: each is the parent of a mosix-init in the job's cgroup.
GUESTS = """for p in $(cat /sys/fs/cgroup/mosix-jobs.service/jobs/$0.*/cgroup.procs); do
    ps -o comm=,ppid= -p $p | awk '$1 == "mosix-init" { print $2 }'
done | while read -r p; do [ "$(cat /proc/$p/comm)" != mosix-guest ] || echo $p; done"""


class Faults:
    def __init__(self, cluster, jobs, is_impatient):
        self.cluster, self.jobs, self.is_impatient = cluster, jobs, is_impatient
        self.times = []

    def strike(self, fault, node, job, member, dice, struck):
        """Calls struck() as soon as the damage is done, and returns after the repair: true unless it found no victim.
        The member is the job's number, or that of a child."""
        at = time.time()
        self.times.append(at)
        if fault in ("kill guest", "lose guest"):
            return self.kill_guest(node, job, member, fault == "lose guest")
        # A link breaks after 5 s of silence. Home gives a job up after twice the grace and 10 s.
        seconds = 2 * SHORT_GRACE_S + 22 if self.is_impatient and dice % 2 else (1, 2, 7)[dice % 3]
        if fault == "power cut":
            there = self.power_cut(node, at, struck)
        elif fault == "kill mosixd":
            there = self.outage(node, 0, struck, lambda: self.signal_daemon(node, "KILL"), lambda: self.cluster.run(
                node, "sh", "-c", "systemctl reset-failed mosixd; systemctl start mosixd"))
        elif fault == "hang mosixd":
            there = self.outage(node, seconds, struck, lambda: self.signal_daemon(node, "STOP"),
                                lambda: self.signal_daemon(node, "CONT"))
        elif fault == "cut link":
            there = self.outage(node, seconds, struck, lambda: self.cluster.lab("net", f"n{node}", "cut"),
                                lambda: self.cluster.lab("net", f"n{node}", "heal"))
        else:
            return self.cluster.run(node, "sh", "-c", 'kill -KILL $(pgrep -x "$0")', fault.split()[1]).returncode == 0
        must(f"all nodes are linked after: {fault} on n{node}", self.cluster.is_linked)
        self.note_outage([job for job in self.jobs if job in there or job.spec.home == node], at, fault)
        return True

    def signal_daemon(self, node, signal):
        self.cluster.run(node, "systemctl", "kill", "--kill-whom=main", "-s", signal, "mosixd")

    def harm(self, jobs, at, fault):
        for job in jobs:
            if (not job.end or job.end.at > at) and all(at != earlier for earlier, _ in job.harms):
                self.cluster.note(f"{job} may be harmed by: {fault}")
                job.harms.append((at, fault))

    def kill_guest(self, node, job, member, with_standby):
        at = time.time()
        kill = "s=$(pgrep -P $g -x mosix-standby); kill -STOP $g $s; kill -KILL $g $s" if with_standby else "kill -9 $g"
        script = f"g=$({GUESTS} | head -n 1); [ -n \"$g\" ] || exit 1; {kill}; true"
        self.cluster.note(f"n{node}: kills the guest of {member}" + (" with its standby" if with_standby else ""))
        if self.cluster.run(node, "sh", "-c", script, member, quiet=True).returncode != 0:
            return False
        self.harm([job], at, "its guest was killed")
        return True

    def jobs_on(self, node, copies, since):
        """Returns the jobs with one of these copies, and those that their home has sent to the node or seen there. A
        child counts for its family. One that ps has never shown can belong to any family of its home."""
        numbers = {name.rpartition(".")[0] for name in copies}
        known = {self.cluster.parents.get(number, number) for number in numbers}
        homes = {number.partition(".")[0] for number in numbers
                 if number not in self.cluster.parents and all(job.id != number for job in self.jobs)}
        return {job for job in self.jobs if job.id in known or self.cluster.sightings.get((job.id, node), 0) > since or
                "spread" in job.traits and str(job.spec.home) in homes}

    def journal(self, node):
        """Opens the node's list of copies, which can then still be read after a power cut."""
        return os.open(self.cluster.path(node, "/run/mosix/guests"), os.O_RDONLY)

    def note_outage(self, jobs, at, fault):
        """Goes by the clock, because a busy machine makes outages longer than planned. A detached job waits for a
        week, unless its home can replace it."""
        now = time.time()
        for job in jobs:
            job.outages.append(now)
        if now - at > (SHORT_GRACE_S if self.is_impatient else GRACE_S):
            self.harm([job for job in jobs if job.traits & {"attached", "recover", "retry", "spread"}], at,
                      f"{fault} beyond the grace")

    def outage(self, node, seconds, struck, begin, end):
        """Returns the jobs on the node."""
        at, journal = time.time(), self.journal(node)
        begin()
        struck()
        time.sleep(seconds)
        copies = os.listdir(journal)
        os.close(journal)
        end()
        return self.jobs_on(node, copies, at)

    def power_cut(self, node, at, struck):
        """Returns the jobs on the node."""
        journal = self.journal(node)
        self.cluster.lab("kill", f"n{node}")
        struck()
        copies = os.listdir(journal)
        os.close(journal)
        for home in set(HOMES) - {node}:  # until the node is back, ps shows what was sent there
            self.cluster.refresh(home)
        self.cluster.lab("start", f"n{node}")
        there = self.jobs_on(node, copies, at)
        self.cluster.has_booted(node)
        own = [job for job in self.jobs if job.spec.home == node]
        for job in own:
            if not job.end or job.end.at > at:
                job.home_failures.append(at)
        self.harm(there | {job for job in own if "attached" in job.traits}, at, f"power cut of n{node}")
        return there
