# SPDX-License-Identifier: GPL-2.0-or-later
"""Checks that every operation fails with ENAMETOOLONG for a name of 256 bytes, as on a local file system."""
import errno
import os
import sys

os.chdir(sys.argv[1])
good, bad = "x" * 255, "x" * 256
open("f", "w").close()
open(good, "w").close()
os.unlink(good)
for name, attempt in {
        "stat": lambda: os.stat(bad), "create": lambda: open(bad, "w"), "mkdir": lambda: os.mkdir(bad),
        "mkfifo": lambda: os.mkfifo(bad), "link": lambda: os.link("f", bad), "symlink": lambda: os.symlink("f", bad),
        "rename": lambda: os.rename("f", bad), "rename from": lambda: os.rename(bad, "g"),
        "unlink": lambda: os.unlink(bad), "rmdir": lambda: os.rmdir(bad)}.items():
    try:
        attempt()
        sys.exit("%s: no error" % name)
    except OSError as e:
        assert e.errno == errno.ENAMETOOLONG, "%s: %s" % (name, e)
