"""Checks that a watch on the mount reports changes made at home, and the watcher's own changes exactly once.

usage: inotify.py WATCHED HOME    the same directory through the mount and at home
"""
import ctypes
import os
import select
import struct
import sys
import time

watched, home = sys.argv[1:]
MODIFY, ATTRIB, CLOSE_WRITE = 0x2, 0x4, 0x8
MOVED_FROM, MOVED_TO, CREATE, DELETE, DELETE_SELF, MOVE_SELF = 0x40, 0x80, 0x100, 0x200, 0x400, 0x800
ISDIR = 0x40000000
ALL = MODIFY | ATTRIB | CLOSE_WRITE | MOVED_FROM | MOVED_TO | CREATE | DELETE | DELETE_SELF

libc = ctypes.CDLL(None, use_errno=True)
fd = libc.inotify_init1(os.O_NONBLOCK)


def watch(path, mask=ALL):
    wd = libc.inotify_add_watch(fd, os.fsencode(path), mask)
    assert wd > 0, os.strerror(ctypes.get_errno())
    return wd


def read_events(seconds):
    """Returns the events, as (watch, mask, cookie, name), that arrive until there is a pause of @seconds."""
    events = []
    while select.select([fd], [], [], seconds)[0]:
        data = os.read(fd, 65536)
        while data:
            wd, mask, cookie, size = struct.unpack_from("iIII", data)
            events.append((wd, mask, cookie, data[16:16 + size].rstrip(b"\0").decode()))
            data = data[16 + size:]
    return events


def expect(*wanted):
    """Waits for these (mask, name) events in this order; other events may come in between."""
    events = []
    end = time.monotonic() + 20
    left = list(wanted)
    while left and time.monotonic() < end:
        for event in read_events(0.1):
            events.append(event)
            if left and event[1] == left[0][0] and event[3] == left[0][1]:
                left.pop(0)
    assert not left, f"expected {left}, got {events}"
    return events


def wait_until_watched(touch, name):
    """Calls @touch until an event for @name arrives. The client finds new watches only by polling."""
    end = time.monotonic() + 30
    while not any(event[3] == name for event in read_events(0.1)):
        assert time.monotonic() < end, "no event arrives"
        touch()
    read_events(1)


os.chdir(home)
os.mkdir("in")
os.mkdir("out")
for name in "in/old", "out/old":
    open(name, "w").close()
in_dir = watch(watched + "/in")
wait_until_watched(lambda: os.utime("in/old"), "old")

with open("in/new", "w") as f:
    f.write("x")
expect((CREATE, "new"), (MODIFY, "new"), (CLOSE_WRITE, "new"))
os.chmod("in/new", 0o600)
expect((ATTRIB, "new"))
os.rename("in/new", "in/newer")
moved = expect((MOVED_FROM, "new"), (MOVED_TO, "newer"))
assert len({event[2] for event in moved if event[1] in (MOVED_FROM, MOVED_TO)}) == 1, moved
os.rename("in/newer", "out/newer")
expect((MOVED_FROM, "newer"))
os.rename("out/newer", "in/back")
expect((MOVED_TO, "back"))
os.mkdir("in/sub")
expect((CREATE | ISDIR, "sub"))
os.rmdir("in/sub")
expect((DELETE | ISDIR, "sub"))
os.symlink("old", "in/link")
expect((CREATE, "link"))
os.unlink("in/back")
expect((DELETE, "back"))
assert sorted(os.listdir(watched + "/in")) == ["link", "old"]
assert not os.path.exists(watched + "/in/back") and os.path.exists(watched + "/out/old")

# The watcher's own changes are reported once, and replaying events has not changed any file at home.
before = sorted((name, os.stat("in/" + name).st_mtime_ns) for name in os.listdir("in"))
read_events(1)
with open(watched + "/in/own", "w") as f:
    f.write("x")
os.unlink(watched + "/in/own")
own = [event[1] for event in read_events(1) if event[3] == "own"]
assert own.count(CREATE) == 1 and own.count(DELETE) == 1 and own.count(CLOSE_WRITE) == 1, own
assert before == sorted((name, os.stat("in/" + name).st_mtime_ns) for name in os.listdir("in"))

# Watch a single file while it is modified, renamed and replaced.
file = watch(watched + "/out/old", MODIFY | DELETE_SELF | MOVE_SELF)


def append():
    with open("out/old", "a") as f:
        f.write("line\n")


wait_until_watched(append, "")
append()
assert any(event[:2] == (file, MODIFY) for event in expect((MODIFY, "")))
os.rename("out/old", "out/older")
expect((MOVE_SELF, ""))
os.rename("out/older", "out/old")
expect((MOVE_SELF, ""))
assert os.stat(watched + "/out/old").st_size > 0  # a new lookup must not hide the next event
os.rename("in/old", "out/old")
os.stat(watched + "/out/old")
expect((DELETE_SELF, ""))
