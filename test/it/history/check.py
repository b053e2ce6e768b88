"""Checks a history against the promises of mosix-consistency(7).

An event is a step with its result, and with the times at which it began and ended. All times are taken at home, so an
event that ended before another one began has really come first.
"""
import collections

from draw import CELLS, COPIES

Event = collections.namedtuple("Event", "step begin end error value")


def of_call(events, call):
    return [e for e in events if e.step.call == call]


def bounds(writes, read, is_due=lambda write: True):
    """Returns the lowest and highest version that @read may see. The last argument of a write is its version."""
    done = [w.step.arguments[-1] for w in writes if w.end < read.begin and not w.error and is_due(w)]
    begun = [w.step.arguments[-1] for w in writes if w.begin < read.end]
    return max(done, default=0), max(begun, default=0)


def check_cells(events):
    stores = of_call(events, "store")
    for e in of_call(events, "load"):
        if len(e.value) != CELLS:
            yield e, f"read {len(e.value)} cells of {CELLS}"
        was_open = e.step.arguments[1]
        for cell, (lowest, highest) in enumerate(e.value):
            # A program that keeps the file open sees the stores to a mapping late.
            low, high = bounds([w for w in stores if w.step.arguments[3] == cell], e,
                               lambda write: not was_open or write.step.arguments[0] != "mapping")
            if lowest < low or highest > high:
                yield e, f"cell {cell} has versions {lowest} to {highest} instead of {low} to {high}"


def may_see_zeros(events, scan):
    """The manual allows that if the other job appends meanwhile, except for a read() after its earlier appends."""
    other = [e for e in events if e.step.actor not in ("home", scan.step.actor) and e.begin < scan.end]
    arrived = max((e.end for e in other if e.step.call in ("move", "restart")), default=0)
    appends = of_call(other, "append")
    way, was_open = scan.step.arguments
    return (scan.step.actor != "home" and any(scan.begin < e.end for e in appends) and
            (was_open or way in COPIES or not any(arrived < e.end < scan.begin for e in appends)))


def check_log(events):
    for e in of_call(events, "scan"):
        seen = collections.Counter(e.value)
        if seen.pop(-2, 0) and not may_see_zeros(events, e):
            yield e, "the log has zeros"
        if -1 in seen or max(seen.values(), default=1) > 1:
            yield e, "the log has damaged or repeated records"
        for write in of_call(events, "append"):
            missing = [n for n in write.step.arguments[-1] if n not in seen]
            if missing and write.end < e.begin:
                yield e, f"the log lacks the records {missing}"


def check_counters(events):
    drawn = set()
    for e in of_call(events, "count") + of_call(events, "count_and_close"):
        for number in e.value:
            if (e.step.arguments[0], number) in drawn:
                yield e, f"two programs have drawn the number {number} under one lock"
            drawn.add((e.step.arguments[0], number))


def check_times(events):
    for e in of_call(events, "look"):
        low, high = bounds([w for w in of_call(events, "mark") if w.step.arguments[0] == e.step.arguments[0]], e)
        if not low <= e.value <= high:
            yield e, f"the time is {e.value} instead of {low} to {high}"


def check_scenes(events):
    """A scene (scenes.py) judges itself, and returns what went wrong."""
    for e in events:
        if isinstance(e.value, str):
            yield e, e.value


def faults(events):
    """Returns pairs of an event and what is wrong with it."""
    found = [(e, f"failed with {e.error}") for e in events if e.error]
    answered = [e for e in events if not e.error]
    for check in (check_cells, check_log, check_counters, check_times, check_scenes):
        found += check(answered)
    return found
