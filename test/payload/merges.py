#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""usage: merges.py

Fills a large mapping and prints a line. At SIGUSR1 it replaces all but a small piece by a new mapping, rewrites that
piece, and prints another line. The kernel merges the two mappings when a userfaultfd watches both. At SIGTERM it
exits with status 0 if the piece is correct.
"""
import ctypes
import mmap
import signal
import sys

PAGE, PIECE, SIZE = 4096, 1 << 19, 32 << 20
MAP_FIXED = 0x10

signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1, signal.SIGTERM])
libc = ctypes.CDLL(None)
memory = mmap.mmap(-1, SIZE, flags=mmap.MAP_PRIVATE)
start = ctypes.addressof(ctypes.c_char.from_buffer(memory))
memory[:] = b"o" * SIZE
assert libc.munmap(ctypes.c_void_p(start), PAGE) == 0  # keeps the piece apart from the mapping below
print("ready", flush=True)
signal.sigwait([signal.SIGUSR1])
assert libc.mmap(ctypes.c_void_p(start + PIECE), SIZE - PIECE, mmap.PROT_READ | mmap.PROT_WRITE,
                 mmap.MAP_PRIVATE | mmap.MAP_ANONYMOUS | MAP_FIXED, -1, ctypes.c_long(0)) != -1
memory[PAGE:PIECE] = b"n" * (PIECE - PAGE)
print("changed", flush=True)
signal.sigwait([signal.SIGTERM])
sys.exit(memory[PAGE:PIECE] != b"n" * (PIECE - PAGE))
