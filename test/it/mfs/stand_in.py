"""Opens paths in a forbidden directory with O_PATH, and checks later that the descriptors give no access.

usage: stand_in.py DIRECTORY GO

DIRECTORY contains a world-readable file f. The checks start when the file GO appears.
"""
import os
import sys
import time

directory, go = sys.argv[1:]


def refused(fn, what):
    try:
        fn()
    except PermissionError:
        return
    except OSError as e:
        sys.exit(f"{what}: {e}")
    sys.exit(f"{what}: was allowed")


held = []
for path, flags in (directory, os.O_PATH | os.O_DIRECTORY), (directory + "/f", os.O_PATH):
    try:
        held.append(os.open(path, flags))
    except PermissionError:
        held.append(None)
print("ready", flush=True)
while not os.path.exists(go):
    time.sleep(0.05)
for _ in range(2):
    if held[0] is not None:
        refused(lambda: os.open("f", os.O_RDONLY, dir_fd=held[0]), "opening f relative to the O_PATH directory")
        refused(lambda: os.listdir("/proc/self/fd/%d" % held[0]), "listing the O_PATH directory")
    if held[1] is not None:
        refused(lambda: os.open("/proc/self/fd/%d" % held[1], os.O_RDONLY), "reopening the O_PATH file")
    refused(lambda: os.open(directory + "/f", os.O_RDONLY), "opening f by its path")
