"""Judges the ended jobs of a round by their status, ledgers, output and clients. README.md gives the rules."""
import re
import signal
import subprocess

from job import RETRIES

CHILD_WAS_KILLED = 99
RECOVERIES = 3


class Wrong(Exception):
    pass


def demand(condition, text):
    if not condition:
        raise Wrong(text)


def line_of(job):
    """Returns the job and those that were restored from it, which share their files."""
    return [job] + (line_of(job.successor) if job.successor else [])


def read_ledgers(job):
    """Returns each member's records by time, with those that a restore has cut off and kept."""
    members = {}
    for file in job.path().rglob("*ledger.*"):
        records = members.setdefault(re.search(r"ledger\.(\w+)", file.name)[1], set())
        for line in file.read_text(errors="replace").splitlines():
            demand(re.fullmatch(r"\d+ \d+ \d+ \d+", line), f"{file.name} says: {line!r}")
            records.add(tuple(map(int, line.split())))
    return {member: sorted(records) for member, records in members.items()}


def find_rollbacks(member, records, restores, may_lack_records):
    """Each record names the one before it. Returns the times at which the job went back to an earlier one. A second
    copy would go on from a record that such a rollback has abandoned; only a restore may do that."""
    parents, head, times = {0: None}, 0, []

    def is_behind_head(record):
        step = head
        while step is not None and step != record:
            step = parents[step]
        return step is not None

    for at, before, count, _ in records:
        if before not in parents:
            demand(may_lack_records, f"ledger.{member} lacks the record before number {count}")
            before = head
        elif before != head:
            demand(is_behind_head(before) or any(head < restore * 1e9 < at for restore in restores),
                   f"two copies of {member} have run: see record {at}")
            times.append(at / 1e9)
        parents[at], head = before, at
    return times


def reasons_to_go_back(job):
    """Returns the times after which the job may go back, once for each."""
    harms = [at for at, _ in job.harms] if job.traits & {"recover", "retry"} else []
    harms += job.home_failures if "retry" in job.traits else []
    return harms + ([job.submitted] if job.origin else [])


def check_rollbacks(member, times, reasons):
    for number, at in enumerate(times):
        demand(sum(reason < at for reason in reasons) > number, f"{member} has gone back without a reason at {at:.3f}")


def may_be_lost(job, fault_times):
    if not job.harms:
        return False
    if job.kills:
        return True
    if "retry" in job.traits:
        return len(job.harms) > RETRIES
    first = min(at for at, _ in job.harms)
    if "recover" in job.traits and (job.origin or job.saved_at and job.saved_at < first):
        return sum(at >= first - 0.1 for at in fault_times) > RECOVERIES  # any fault can spoil a try
    return True


def was_given_up(job):
    """SIGKILL makes a job count as lost while it starts, or while its node is dead."""
    return job.killed_at and (job.was_killed_early or any(over > job.killed_at for over in job.outages))


def ancestors(job):
    while job := job.origin:
        yield job


def outcome(job, records, fault_times):
    """Returns the name of the way in which the job has ended, if it was allowed to end that way."""
    end, spec = job.end, job.spec
    if "attached" in job.traits and end.status == 137 and job.home_failures:
        return "end with its home"
    # A checkpoint can hold a SIGTERM that was on its way, or a child that has just died.
    kills = job.kills.union(*(earlier.kills - {signal.SIGKILL} for earlier in ancestors(job)))
    if job.gate and job.gate.end.status != 0:
        demand(not records and (end.status == 125 or end.status - 128 in kills),
               "it has not been cancelled, although its dependency has failed")
        return "cancelled dependency" if end.status == 125 else "kill"
    if end.is_lost:
        demand(end.status == 125 and (may_be_lost(job, fault_times) or was_given_up(job)), "it is lost")
        return "loss"
    if end.status - 128 in kills:
        return "kill"
    if end.status == 124 and spec.limit_s:
        demand(end.at - job.submitted >= spec.limit_s, "its time limit came early")
        return "time limit"
    if end.status == CHILD_WAS_KILLED:
        demand(kills or any(may_be_lost(one, fault_times) for one in (job, *ancestors(job))), "it has lost a child")
        return "killed child"
    is_doubted = job.home_failures and not spec.status and end.status == 125 and "home was restarted" in end.text
    demand(end.status == spec.status or is_doubted, "its status is wrong")
    demand(records and (job.was_told_to_stop or records[-1][2] == spec.ticks), "it has ended before its time")
    return "end"


def check_output(job, records, rollbacks, is_complete):
    text = job.output if "attached" in job.traits else job.read("out")
    lines = [line for line in text.splitlines() if not line.startswith("mosix-run: ")]
    # A recovery may cut the file, and a restore then go on from a later checkpoint.
    may_lack_lines = any(one.home_failures or one.successor and one.harms for one in line_of(job))
    last, jumps = 0, 0
    for line in lines:
        if line == "end":
            continue
        demand(line.isdigit(), f"its output has the line {line!r}")
        if int(line) <= last:
            jumps += 1
        else:
            demand(int(line) == last + 1 or may_lack_lines, f"its output leaps from {last} to {line}")
        last = int(line)
    demand(jumps <= rollbacks, "its output repeats lines")
    if is_complete and not may_lack_lines:
        demand(lines[-1:] == ["end"] and last == records[-1][2], f"its output ends with {lines[-2:]}")


def check_client(job, is_unharmed):
    job.client.stdin.close()
    try:
        job.client.wait(1)
    except subprocess.TimeoutExpired:  # nobody has told it that the job is gone
        demand(not is_unharmed, "its client hangs")
        return False
    said = job.client.stdout.read().strip()
    demand("WRONG" not in said and (said == "ok" or not is_unharmed or job.home_failures), f"its client says: {said}")
    return said == "ok"


def check_line(first, fault_times, took_effect):
    line = line_of(first)
    ledgers = read_ledgers(first)
    reasons = [at for job in line for at in reasons_to_go_back(job)]
    for member, records in ledgers.items():
        times = find_rollbacks(member, records, [job.submitted for job in line[1:]],
                               any(job.home_failures for job in line))
        check_rollbacks(member, times, reasons)
        if times and len(line) == 1:
            took_effect("retry" if "retry" in first.traits else "recovery")
    main = ledgers.get("main", [])
    signals = main[-1][3] if main else 0
    demand(signals <= sum(job.signals_sent for job in line), "it has got a signal twice")
    if signals:
        took_effect("signal")
    if first.gate and main:
        before = read_ledgers(first.gate).get("main")
        demand(before and main[0][0] > before[-1][0], "it has begun before its dependency had ended")
        took_effect("dependency")
    for job in line:
        way = outcome(job, main, fault_times)
        took_effect(way)
        if job.origin and way == "end":
            took_effect("restore")
        if job.client and check_client(job, way == "end" and not (job.harms or job.kills or job.origin)):
            took_effect("connection")
    check_output(first, main, len(reasons), way == "end")


def judge(jobs, fault_times, took_effect):
    """Returns what is wrong."""
    problems = []
    for job in jobs:
        if job.origin:
            continue
        try:
            check_line(job, fault_times, took_effect)
        except Wrong as error:
            ends = [f"{one} [{' '.join(sorted(one.traits))}] {one.end}, harms: {one.harms}" for one in line_of(job)]
            problems.append(f"{error}: {'; restored as '.join(ends)}")
    return problems
