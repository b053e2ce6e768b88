# SPDX-License-Identifier: GPL-2.0-or-later
"""Watches directories and files with inotify, and prints the type and the name of each event.

usage: watcher.py PATH…"""
import ctypes
import os
import struct
import sys

EVENTS = {2: "modified", 8: "written", 0x40: "from", 0x80: "to", 0x100: "created", 0x200: "deleted"}
libc = ctypes.CDLL(None, use_errno=True)
fd = libc.inotify_init()
watches = {libc.inotify_add_watch(fd, path.encode(), sum(EVENTS)): path for path in sys.argv[1:]}
assert min(watches) > 0
print("watching", flush=True)
while True:
    data = os.read(fd, 65536)
    while data:
        wd, mask, _, size = struct.unpack_from("iIII", data)
        name = data[16:16 + size].rstrip(b"\0").decode()
        print(EVENTS.get(mask & 0xfff, hex(mask)), name or watches.get(wd, wd), flush=True)
        data = data[16 + size:]
