#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Threads wait for 3 s, each in a different system call, while one more measures how long the job was frozen.
Prints the calls that returned too early, with an error, or later than the timeout and the freeze explain."""
import ctypes
import signal
import threading
import time

SECONDS = 3
libc = ctypes.CDLL(None, use_errno=True)


class Timespec(ctypes.Structure):
    _fields_ = [("sec", ctypes.c_long), ("nsec", ctypes.c_long)]


time_out = Timespec(SECONDS, 0)
word = ctypes.c_int(7)
epoll = libc.epoll_create1(0)
events = ctypes.create_string_buffer(12)
signals = ctypes.create_string_buffer(128)
signals[1] = 2  # SIGUSR2 - 1 is bit 11, SIGUSR1 - 1 is bit 9
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
calls = {  # the call, and its return value on timeout
    "nanosleep": (lambda: libc.syscall(35, ctypes.byref(time_out), None), 0),
    "clock_nanosleep": (lambda: libc.syscall(230, 1, 0, ctypes.byref(time_out), None), 0),
    "poll": (lambda: libc.poll(None, 0, SECONDS * 1000), 0),
    "epoll_wait": (lambda: libc.epoll_wait(epoll, events, 1, SECONDS * 1000), 0),
    "select": (lambda: libc.select(0, None, None, None, ctypes.byref(Timespec(SECONDS, 0))), 0),
    "futex": (lambda: libc.syscall(202, ctypes.byref(word), 128, 7, ctypes.byref(time_out), None, 0), -1),
    "sigtimedwait": (lambda: libc.syscall(128, signals, None, ctypes.byref(time_out), 8), -1),
}
begin = time.monotonic()
wrong, done = [], []
still = 0.0  # seconds


def wait(name, call, want):
    got = call()
    errno = ctypes.get_errno()
    took = time.monotonic() - begin
    if got != want or (want and errno not in (11, 110)):
        wrong.append("%s returned %d, error %d" % (name, got, errno))
    elif took < SECONDS - 0.05:
        wrong.append("%s came back after %.2f s" % (name, took))
    elif took - still > SECONDS * 1.6:
        wrong.append("%s came back after %.2f s, of which all stood still for %.2f" % (name, took, still))
    done.append(name)


def watch():
    global still
    before = time.monotonic()
    while len(done) < len(calls):
        time.sleep(0.01)
        now = time.monotonic()
        still += now - before - 0.01
        before = now


threads = [threading.Thread(target=wait, args=(name, *call)) for name, call in calls.items()]
threads.append(threading.Thread(target=watch))
print("begun", flush=True)
for t in threads:
    t.start()
for t in threads:
    t.join()
assert time_out.sec == SECONDS and time_out.nsec == 0, "the time-out itself was changed"
print(wrong)
