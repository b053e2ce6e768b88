"""Makes each new process of multiprocessing compute until it has left home, and notes in $PLACES where it then is."""
import os
import sys
import time
from multiprocessing.process import BaseProcess

bootstrap = BaseProcess._bootstrap
os.environ.setdefault("FAMILY", str(os.getpid()))


def is_away():
    with open("/proc/mounts", "rb") as mounts:
        return b" / fuse" in mounts.read()


def shares_memory():
    with open("/proc/self/maps", "rb") as maps:
        return any(b" rw-s " in line and b"sem" not in line for line in maps)


def find_place(process):
    if shares_memory() and not is_away():
        return "sharing"
    give_up = time.process_time() + int(os.environ["FORCE_MS"]) / 1000
    while not is_away():
        if time.process_time() > give_up:
            os.system('mosixctl explain $FAMILY >>"$PLACES.why" 2>&1')
            # One that a fork server starts for a worker may get the queue of that worker's pool.
            return "nested" if process._parent_name != "MainProcess" and "forkserver" in sys.orig_argv[2] else "home"
        sum(range(2_000_000))
    return "away"


def leave_first(process, *args, **options):
    place = find_place(process)
    with open(os.environ["PLACES"], "ab") as places:
        places.write(place.encode() + b"\n")
    return bootstrap(process, *args, **options)


BaseProcess._bootstrap = leave_first
# This check makes a named lock, which would bring each spawned worker home before its test begins.
if "--multiprocessing-fork" in sys.orig_argv:
    from test import support
    support.skip_if_broken_multiprocessing_synchronize = lambda: None
