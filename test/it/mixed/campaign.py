"""Plays rounds with successive seeds for some time, and prints what they have reached. Needs the lab of ../mixed.t.

usage: campaign.py SEED SECONDS
"""
import collections
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import oracle
import plan
from cluster import HERE, Cluster, Stuck
from play import Round

# Each run must see these happen. It plays up to EXTRA_ROUNDS more for that.
EFFECTS = {"end", "move", "freeze", "continue", "lock", "signal", "park", "resume", "checkpoint", "series", "restore",
           "recovery", "dependency", "time limit", "kill", "drain", "freeze for memory", "child away", "connection",
           *plan.FAULTS}
EXTRA_ROUNDS = 6
# A long run must also see these, and half of all pairs of a state and an action.
RARE_EFFECTS = {"loss", "retry", "cancelled dependency", "killed child", "park for memory", "park by a node",
                "end with its home"}
LONG_RUN_S = 1800
ACTIONS = plan.COMMANDS + plan.FAULTS


class Tally:
    def __init__(self):
        self.pairs, self.effects = collections.Counter(), collections.Counter()

    def reached(self, state, action):
        self.pairs[state, action] += 1

    def took_effect(self, effect):
        self.effects[effect] += 1

    def count_pairs(self):
        return sum((state, action) in self.pairs for state in plan.STATES for action in ACTIONS)

    def missing(self, is_long):
        missing = sorted((EFFECTS | RARE_EFFECTS if is_long else EFFECTS) - set(self.effects))
        missing += [f"an action while {state}" for state in plan.STATES
                    if not any((state, action) in self.pairs for action in ACTIONS)]
        if is_long and 2 * self.count_pairs() < len(plan.STATES) * len(ACTIONS):
            missing.append("half of all pairs")
        return missing

    def print(self):
        print(f"# {self.count_pairs()} of {len(plan.STATES) * len(ACTIONS)} pairs of a state and an action:")
        print(f"# {'':15}", *plan.STATES, sep="  ")
        for action in ACTIONS:
            print(f"# {action:15}", *(f"{self.pairs[state, action] or '.':>{len(state)}}" for state in plan.STATES),
                  sep="  ")
        print("# effects:", ", ".join(f"{name} {count}" for name, count in sorted(self.effects.items())))


def install(cluster):
    for node in plan.HOMES:
        cluster.lab("push", f"n{node}", str(HERE), "/opt/mixed")
        cluster.run(node, "sh", "-ec", "cd /opt/mixed; cp worker.py child; seq -f %07.0f 8000 >input; chmod -R a+rX .")


def keep_evidence(cluster, jobs):
    with open(cluster.logs / "state", "w") as file:
        for node in plan.NODES:
            script = "mosixctl nodes; mosixctl ps -alt; ps -e -o pid,ppid,stat,wchan:20,cgroup:60,comm"
            script += "".join(f"; mosixctl explain {job.id}" for job in jobs if job.spec.home == node and not job.end)
            done = cluster.run(node, "timeout", "60", "sh", "-c", script, quiet=True)
            print(f"--- n{node}", done.stdout, done.stderr, sep="\n", file=file)
    for node in plan.HOMES:
        with open(cluster.logs / f"n{node}.tar", "w") as file:
            words = ["sh", "-c", "find /home/*/mixed -type f ! -name '*series.*' ! -name 'saved.*' | tar -c -T -"]
            subprocess.run(cluster.argv(node, words), stdout=file, stderr=subprocess.DEVNULL)


def play_round(cluster, seed, tally):
    """Returns what went wrong."""
    drawn = plan.draw(seed)
    cluster.forget_logs()
    (cluster.logs / "plan").write_text(plan.describe(drawn))
    game = Round(cluster, drawn, tally)
    try:
        game.play()
        game.problems = game.problems or oracle.judge(game.jobs, game.faults.times, tally.took_effect)
    except Stuck as error:
        game.problems.append(f"stuck: {error}")
    if game.problems:
        keep_evidence(cluster, game.jobs)
    return game.problems


def main():
    first, seconds = map(int, sys.argv[1:])
    sys.stdout.reconfigure(line_buffering=True)
    cluster, tally = Cluster(Path(tempfile.mkdtemp(prefix="mosix-mixed.", dir="/var/tmp"))), Tally()
    print(f"the logs are in {cluster.logs}")
    install(cluster)
    begin, seed, extra, is_long = time.monotonic(), first, 0, seconds >= LONG_RUN_S
    while True:
        if problems := play_round(cluster, seed, tally):
            print(*problems, f"MIXED_SEED={seed} draws this round again; its plan and logs are in {cluster.logs}",
                  sep="\n")
            return 1
        print(f"round {seed} has passed after {time.monotonic() - begin:.0f} s, not yet reached:",
              ", ".join(tally.missing(is_long)) or "nothing")
        seed += 1
        if time.monotonic() - begin >= seconds:
            if seconds == 0 or extra == EXTRA_ROUNDS or not tally.missing(is_long):
                break
            extra += 1
    print(f"# {seed - first} rounds in {time.monotonic() - begin:.0f} s")
    tally.print()
    shutil.rmtree(cluster.logs)
    if seconds and (missing := tally.missing(is_long)):
        print("never reached:", ", ".join(missing))
        return 1
    return 0


sys.exit(main())
