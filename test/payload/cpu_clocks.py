#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Reads all of its CPU clocks in three threads, under frequent signals, until the file "stop" exists. Fails if a clock
runs backwards, or if that of a new child or thread does not begin near zero. Prints a line for each round."""
import os
import resource
import signal
import sys
import threading
import time
import warnings

ROUND_SECONDS = 0.05


def fail(*why):
    print("wrong:", *why, flush=True, file=sys.stderr)
    os._exit(1)


def clocks():
    kinds = resource.RUSAGE_SELF, resource.RUSAGE_THREAD, resource.RUSAGE_CHILDREN
    own = time.pthread_getcpuclockid(threading.get_ident())
    return (time.process_time(), time.thread_time(), time.clock_gettime(own),
            *os.times()[:4], *(seconds for kind in kinds for seconds in resource.getrusage(kind)[:2]))


def compute(last):
    """Returns the clocks after a round."""
    end = last[1] + ROUND_SECONDS
    while last[1] < end:
        now = clocks()
        if any(a > b for a, b in zip(last, now)):
            fail(last, now)
        last = now
    return last


def check_is_new(born):
    if time.thread_time() > time.monotonic() - born + ROUND_SECONDS:
        fail("a new thread has", clocks())


def run_child():
    born = time.monotonic()
    if os.fork() == 0:
        if compute(clocks())[0] > time.monotonic() - born + ROUND_SECONDS:
            fail("a new child has", clocks())
        os._exit(0)
    if os.wait()[1]:
        fail("a child has failed")


def watch(after_round):
    last = clocks()
    while not os.path.exists("stop"):
        last = compute(last)
        after_round()


def finish_round():
    run_child()
    threading.Thread(target=check_is_new, args=[time.monotonic()]).start()
    print(time.process_time(), flush=True)


warnings.simplefilter("ignore", DeprecationWarning)  # about fork() beside threads
threading.excepthook = fail
signal.signal(signal.SIGALRM, lambda *_: None)
signal.setitimer(signal.ITIMER_REAL, 0.005, 0.005)
for _ in range(2):
    threading.Thread(target=watch, args=[lambda: None]).start()
watch(finish_round)
signal.setitimer(signal.ITIMER_REAL, 0)
