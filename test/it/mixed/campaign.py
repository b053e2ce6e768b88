"""Plays rounds with successive seeds for some time, and prints what they have reached and what has failed. Standard
error gets a line after each round. Needs the lab of ../mixed.t.

usage: campaign.py SEED SECONDS
"""
import collections
import itertools
import shutil
import subprocess
import sys
import tempfile
import time
import traceback
from pathlib import Path

import oracle
import plan
from cluster import HERE, LAB, Cluster, Stuck
from play import Round

# A long run must see all of these happen, an action in each state, and half of all pairs of a state and an action. What
# one round reaches depends on its timing, so a short run needs only two thirds of the effects.
EFFECTS = {"end", "move", "freeze", "continue", "lock", "signal", "park", "resume", "checkpoint", "series", "restore",
           "recovery", "dependency", "time limit", "kill", "drain", "freeze for memory", "child away", "connection",
           *plan.FAULTS}
RARE_EFFECTS = {"loss", "retry", "cancelled dependency", "killed child", "park for memory", "park by a node",
                "end with its home"}  # only for a long run
LONG_RUN_S = 1800
SHORT_EXTRA_ROUNDS, LONG_EXTRA_ROUNDS = 2, 15  # played beyond the time while something is missing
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
        if not is_long:
            missing = sorted(EFFECTS - set(self.effects))
            return missing if 3 * len(missing) > len(EFFECTS) else []
        missing = sorted((EFFECTS | RARE_EFFECTS) - set(self.effects))
        missing += [f"an action while {state}" for state in plan.STATES
                    if not any((state, action) in self.pairs for action in ACTIONS)]
        if 2 * self.count_pairs() < len(plan.STATES) * len(ACTIONS):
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
            script += "; dmesg -T | grep 'Killed process' | tail -n 5"
            script += "".join(f"; mosixctl explain {job.id}" for job in jobs if job.spec.home == node and not job.end)
            done = cluster.run(node, "timeout", "60", "sh", "-c", script, quiet=True)
            print(f"--- n{node}", done.stdout, done.stderr, sep="\n", file=file)
    for node in plan.HOMES:
        with open(cluster.logs / f"n{node}.tar", "w") as file:
            words = ["sh", "-c", "find /home/*/mixed -type f ! -name '*series.*' ! -name 'saved.*' | tar -c -T -"]
            subprocess.run(cluster.argv(node, ["timeout", "60", *words]), stdout=file, stderr=subprocess.DEVNULL)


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
    except Exception:
        game.problems.append(f"the campaign itself has failed: {traceback.format_exc()}")
    if game.problems:
        keep_evidence(cluster, game.jobs)
    return game.problems


def open_cluster(logs):
    cluster = Cluster(logs)
    install(cluster)
    return cluster


def reboot(cluster, evidence):
    """Gives the next round a clean lab, whatever has failed."""
    cluster.is_closed = True
    cluster.logs.rename(evidence)
    for words in ["down"], ["up", str(len(plan.NODES)), "--mem", "768M"]:
        subprocess.run([LAB, *words], check=True, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)
    return open_cluster(cluster.logs)


def report(text):
    print(f"# {text}", file=sys.stderr, flush=True)


def main():
    first, seconds = map(int, sys.argv[1:])
    top = Path(tempfile.mkdtemp(prefix="mosix-mixed.", dir="/var/tmp"))
    report(f"the logs are in {top}")
    cluster, tally, failures = open_cluster(top / "now"), Tally(), []
    begin, is_long = time.monotonic(), seconds >= LONG_RUN_S
    extra = LONG_EXTRA_ROUNDS if is_long else SHORT_EXTRA_ROUNDS
    for seed in itertools.count(first):
        problems = play_round(cluster, seed, tally)
        took, missing = time.monotonic() - begin, tally.missing(is_long)
        failures += [f"seed {seed}: {problem}" for problem in problems]
        report(f"round {seed} has {'FAILED' if problems else 'passed'} after {took:.0f} s with {tally.count_pairs()} "
               f"pairs; still needed: {', '.join(missing) or 'nothing'}")
        for problem in problems:
            report(" ".join(problem.split()))
        if took >= seconds:
            if failures or not (seconds and missing and extra):
                break
            extra -= 1
        if problems:
            cluster = reboot(cluster, top / str(seed))
    cluster.is_closed = True
    print(f"# {seed + 1 - first} rounds in {took:.0f} s")
    tally.print()
    if problems:
        cluster.logs.rename(top / str(seed))
    if failures:
        print(*failures, f"MIXED_SEED draws such a round again; its plan and logs are in {top}/SEED", sep="\n")
        return 1
    shutil.rmtree(top)
    if seconds and missing:
        print("never reached:", ", ".join(missing))
        return 1
    return 0


sys.exit(main())
