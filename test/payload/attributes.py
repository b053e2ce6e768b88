#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Prints the attributes of this process, one "name: value" per line, at the start and again when the file "go"
appears. With the argument "own" it first changes attributes that need no privileges."""
import ctypes
import os
import queue
import re
import resource
import sys
import threading
import time

libc = ctypes.CDLL(None, use_errno=True)
questions, answers = queue.Queue(), queue.Queue()
ASKED = {  # prctl() options that return a value
    "dumpable": 3, "keepcaps": 7, "timing": 13, "securebits": 27, "timerslack": 30, "no_new_privs": 39,
    "thp_disable": 42, "mce_kill": 34, "mdwe": 66, "memory_merge": 68,
}
STORED = {"pdeathsig": 2, "tsc": 25, "child_subreaper": 37}  # prctl() options that store it through a pointer
SAME = "Uid Gid Groups SigBlk SigIgn SigCgt CapInh CapPrm CapEff CapBnd CapAmb NoNewPrivs Seccomp Umask".split()


def read(name):
    try:
        with open("/proc/self/" + name, encoding="ascii") as f:
            return f.read().strip()
    except OSError as e:
        return e.strerror


def serve_thread():
    """Restricts only itself, and then reports that whenever it is asked."""
    if sys.argv[1:] == ["own"]:
        libc.prctl(53, 1, 8, 0, 0)  # PR_SPEC_INDIRECT_BRANCH, for good
        libc.prctl(33, 1, 0, 0, 0)  # PR_MCE_KILL_LATE
    while questions.get():
        answers.put((libc.prctl(52, 1, 0, 0, 0), libc.prctl(34, 0, 0, 0, 0)))


def ask_thread():
    questions.put(True)
    return answers.get()


def attributes():
    for name in "oom_score_adj", "timerslack_ns", "coredump_filter", "personality", "loginuid", "sessionid":
        yield name, read(name)
    for line in read("status").splitlines():
        name, value = line.split(":", 1)
        if name in SAME:
            yield name, value.strip()
    for name, option in ASKED.items():
        yield name, libc.prctl(option, 0, 0, 0, 0)
    for name, option in STORED.items():
        value = ctypes.c_int(-1)
        libc.prctl(option, ctypes.byref(value), 0, 0, 0)
        yield name, value.value
    for name in sorted(n for n in dir(resource) if re.match("RLIMIT_", n)):
        yield name, resource.getrlimit(getattr(resource, name))
    yield "scheduler", (os.sched_getscheduler(0), os.sched_getparam(0).sched_priority, os.nice(0))
    yield "ioprio", libc.syscall(252, 1, 0)
    yield "session keyring", libc.syscall(250, 0, -3, 0)
    yield "speculation", [libc.prctl(52, which, 0, 0, 0) for which in (0, 1)]
    yield "a thread's own", ask_thread()
    yield "membarrier", libc.syscall(324, 0, 0, 0)


def show():
    for name, value in attributes():
        print("%s: %s" % (name, value))
    print("all", flush=True)


def write(name, text):
    with open("/proc/self/" + name, "w", encoding="ascii") as f:
        f.write(text)


def change():
    libc.prctl(29, 123456, 0, 0, 0)  # PR_SET_TIMERSLACK
    libc.prctl(41, 1, 0, 0, 0)  # PR_SET_THP_DISABLE
    libc.prctl(36, 1, 0, 0, 0)  # PR_SET_CHILD_SUBREAPER
    libc.prctl(1, 10, 0, 0, 0)  # PR_SET_PDEATHSIG
    libc.prctl(65, 1, 0, 0, 0)  # PR_SET_MDWE
    libc.prctl(67, 1, 0, 0, 0)  # PR_SET_MEMORY_MERGE
    libc.prctl(33, 1, 1, 0, 0)  # PR_MCE_KILL_EARLY
    libc.prctl(53, 0, 4, 0, 0)  # PR_SPEC_STORE_BYPASS
    write("oom_score_adj", "300")
    write("coredump_filter", "0x7")
    os.sched_setscheduler(0, os.SCHED_BATCH, os.sched_param(0))
    os.nice(3)
    libc.syscall(251, 1, 0, 2 << 13 | 6)  # ioprio_set
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))


threading.Thread(target=serve_thread, daemon=True).start()
if sys.argv[1:] == ["own"]:
    change()
show()
while not os.path.exists("go"):
    time.sleep(0.02)
show()
