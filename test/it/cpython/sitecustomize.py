"""Makes each new process of multiprocessing compute until it has left home, and notes in $PLACES where it then is."""
import os
import sys
import time
from multiprocessing.process import BaseProcess

bootstrap = BaseProcess._bootstrap


def is_away():
    with open("/proc/mounts", "rb") as mounts:
        return b" / fuse" in mounts.read()


def leave_first(*args, **options):
    give_up = time.process_time() + int(os.environ["FORCE_MS"]) / 1000
    while not is_away() and time.process_time() < give_up:
        sum(range(2_000_000))
    with open(os.environ["PLACES"], "ab") as places:
        places.write(b"away\n" if is_away() else b"home\n")
    return bootstrap(*args, **options)


BaseProcess._bootstrap = leave_first
# This check makes a named lock, which would bring each spawned worker home before its test begins.
if "--multiprocessing-fork" in sys.orig_argv:
    from test import support
    support.skip_if_broken_multiprocessing_synchronize = lambda: None
