"""Deletes files of a directory while reading it, and checks that every name appears exactly once."""
import os
import sys

path, count = sys.argv[1], int(sys.argv[2])
seen = set()
with os.scandir(path) as it:
    for e in it:
        assert e.name not in seen, e.name
        seen.add(e.name)
        if len(seen) % 3 == 0:
            os.unlink(os.path.join(path, e.name))
assert len(seen) == count, len(seen)
assert len(os.listdir(path)) == count - count // 3
for name in os.listdir(path):
    os.unlink(os.path.join(path, name))
assert os.listdir(path) == []
