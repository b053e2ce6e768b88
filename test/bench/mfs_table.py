"""Runs the workloads of test/bench/mfs and prints the table. usage: mfs_table.py LAB-COMMAND [ROUNDS [WORK...]]"""
import collections
import os
import re
import statistics
import subprocess
import sys
import time

SOURCE = "/srv/source"
CALM = 11  # seconds after which every version of the server delegates files that a local process has created
# way: the node that has the files, and the path under which n2 sees its /srv/bench
WAYS = {"local": ("n2", "/srv/bench"), "fuse": ("n2", "/srv/fuse"), "mfs": ("n1", "/mfs/1/srv/bench"),
        "sshfs": ("n1", "/srv/sshfs")}

# `prepare` runs at the files' node. `command` runs on n2, once for each name in `passes`.
Work = collections.namedtuple("Work", "command prepare passes", defaults=("", ("",)))
MANY = f"split -a 5 -b 100 {SOURCE}/lines"
WORKS = {
    "tar": Work(f"tar xf {SOURCE}/tree.tar"),
    "clone": Work(f"git clone -q --no-hardlinks {SOURCE}/repo ."),
    "status": Work("git status --porcelain", f"git clone -q {SOURCE}/repo . && sleep 1 && git status",
                   ("cold", None, "warm")),
    "create": Work(MANY),
    "ls": Work("ls -l", MANY, ("cold", None, "warm")),
    "du": Work("du -s", MANY, ("cold", None, "warm")),
    "find": Work("find . -name none", MANY),
    "cat": Work("find . -type f -exec cat {} +", f"tar xf {SOURCE}/tree.tar"),
    "rsync": Work(f"rsync -a {SOURCE}/tree/ ."),
    "dbench": Work("dbench -t 5 -D . 3 >/tmp/dbench"),
    "locks": Work("python3 -S /srv/mfs_locks.py"),
    "write": Work(f"dd if={SOURCE}/large of=large bs=1M status=none"),
    "read": Work("cat large", f"cp {SOURCE}/large ."),
}
lab_command, rounds, *chosen = sys.argv[1:] if len(sys.argv) > 2 else (sys.argv[1], 3)
ways = os.environ.get("WAYS", " ".join(WAYS)).split()
times = collections.defaultdict(list)


def shell(node, script, user="alice"):
    return subprocess.run([lab_command, "sh", "-u", user, node, "bash", "-ec", script], check=True, text=True,
                          stdout=subprocess.PIPE, stdin=subprocess.DEVNULL).stdout


def requests():
    time.sleep(1.2)  # the counters are a second old
    found = re.findall(r'^mosix_mfs_requests_total\{.*request="(\w+)".*\} (\d+)', shell("n1", "mosixctl metrics"), re.M)
    return collections.Counter({name: int(count) for name, count in found if name != "ping"})


def milliseconds(name, way):
    """Returns the run time of a workload. dbench runs for a fixed time, so its result is the time per 100 MB."""
    begin, end = shell("n2", f"cd {WAYS[way][1]}/{way}.{name}; echo $EPOCHREALTIME\n"
                             f"{{ {WORKS[name].command}; }} >/dev/null; echo $EPOCHREALTIME").split()
    if name == "dbench":
        return 1e5 / float(shell("n2", "awk '/^Throughput/ { print $2 }' /tmp/dbench"))
    return (float(end) - float(begin)) * 1000


def mount_fuse(name):
    """Mounts passthrough_ll. Returns False if the file descriptor limit is too low: it needs one for each file."""
    limit = int(shell("n2", """! mountpoint -q /srv/fuse || umount /srv/fuse; ulimit -n hard; ulimit -n
        passthrough_ll -o source=/srv/bench,cache=always,xattr,allow_other /srv/fuse >/dev/null""", "root"))
    return limit > 21000 or MANY not in WORKS[name]


def measure(name, way):
    if (name, way) == ("locks", "sshfs"):  # sshfs shows hard links as separate files
        return
    if way == "fuse" and not mount_fuse(name):
        return
    for label in WORKS[name].passes:
        before = requests() if way == "mfs" and os.environ.get("PROFILE") else None
        took = milliseconds(name, way)
        if label is not None:
            times[f"{name} {label}", way].append(took)
        if before is not None:
            print(name, label or "", *(f"{n} {what}," for what, n in (requests() - before).most_common()), flush=True)


def one_round(names):
    for node in ("n1", "n2"):
        shell(node, "rm -rf /srv/bench/*", "root")
    for name in names:
        for way in ways:
            shell(WAYS[way][0], f"mkdir /srv/bench/{way}.{name}; cd $_; {WORKS[name].prepare}")
    time.sleep(CALM)
    for name in names:
        for way in ways:
            measure(name, way)


def cell(label, way):
    runs = times.get((label, way))
    if not runs:
        return "-".rjust(30)
    ratio = f" {statistics.median(runs) / statistics.median(times[label, 'local']):5.1f}x" if "local" in ways else ""
    return f"{statistics.median(runs):.0f} ({min(runs):.0f} to {max(runs):.0f}){ratio}".rjust(30)


for _ in range(int(rounds)):
    one_round(chosen or list(WORKS))
print(f"Milliseconds: median of {rounds} rounds (range), and the ratio to the local disk")
print(" " * 12, *(way.rjust(30) for way in ways))
for label in dict.fromkeys(label for label, _ in times):
    print(label.ljust(12), *(cell(label, way) for way in ways))
