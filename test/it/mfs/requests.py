"""Checks how mosix-mfsd handles rare orders of requests and clients that do not answer. mfs.t runs each step.

usage: requests.py MOSIX-MFSD DIRECTORY STEP

Each step starts its own server, which serves a new tree in DIRECTORY.
"""
import errno
import fcntl
import os
import resource
import signal
import socket
import struct
import subprocess
import sys
import time

from peer import (ACCESS, CREATE, DELEGATE, EVENT, EVENTS, FLUSH, LOOKUP, MKDIR, OPEN, PING, RECALL, RECALLED,
                  RELEASE, RENAME, REPLAY, SAME_SESSION, SETATTR, SETLK, WRITE, Peer, string)

PROGRAM, TREE, STEP = sys.argv[1:]
SOCK = TREE + ".sock"
FAIL = TREE + "/run/mosix-fail/"
FILES = 400  # the server's limit of descriptors; half of them are for inodes that it must pin
GRANT_NAME, GRANT_FILE = 1, 4
MODIFY, MOVED_FROM, MOVED_TO = 0x2, 0x40, 0x80
ALICE, BOB, UNKNOWN = 1001, 1002, 5000


def wait_for(what, is_so):
    end = time.monotonic() + 20
    while not is_so():
        assert time.monotonic() < end, what
        time.sleep(0.005)


def write(path, text=""):
    with open(path, "w") as f:
        f.write(text)


def make_tree():
    for name in ("etc", "run", "srv"):
        os.makedirs(f"{TREE}/{name}")
    os.makedirs(FAIL)
    os.chmod(FAIL, 0o777)
    os.chmod(TREE + "/srv", 0o777)
    write(TREE + "/etc/passwd", "root:x:0:0::/:/bin/sh\nalice:x:1001:1001::/:/bin/sh\nbob:x:1002:1002::/:/bin/sh\n")
    write(TREE + "/etc/group", "root:x:0:\nalice:x:1001:\nbob:x:1002:\n")
    write(TREE + "/srv/f", "contents")
    # Delegate even files that have just changed.
    write(FAIL + "mfs.restless-seconds", "0")


def start_server():
    def limit():
        resource.setrlimit(resource.RLIMIT_NOFILE, (FILES, FILES))

    server = subprocess.Popen(
        [PROGRAM, "--socket", SOCK, "--root", TREE, "--listen", "127.0.0.1:7252", "--plain"], preexec_fn=limit
    )

    def listens():
        assert server.poll() is None, "the server has ended"
        try:
            socket.socket(socket.AF_UNIX).connect(SOCK)
        except (FileNotFoundError, ConnectionRefusedError):
            return False
        return True

    wait_for("the server does not start", listens)
    return server


class Pause:
    """A fail point that pauses every thread that reaches it, until end(). wait() returns once a thread is there."""

    def __init__(self, name):
        self.path = FAIL + name
        write(self.path, "pause")

    def wait(self):
        wait_for(f"no thread reaches {self.path}", lambda: os.path.exists(self.path + ".reached"))

    def let_others_pass(self):
        """Only the threads that are there already go on waiting."""
        write(self.path, "pass")

    def end(self):
        os.unlink(self.path)


def lock(kind):
    return struct.pack("<IIQQ", kind, 0, 0, 0)


def open_files(server, path):
    """Returns how many descriptors the server has for the file, not counting those with O_PATH."""
    count = 0
    for fd in os.listdir(f"/proc/{server.pid}/fd"):
        try:
            same = os.path.samefile(f"/proc/{server.pid}/fd/{fd}", path)
            with open(f"/proc/{server.pid}/fdinfo/{fd}") as f:
                flags = int(f.read().split("flags:")[1].split()[0], 8)
        except OSError:
            continue
        count += same and not flags & os.O_PATH
    return count


def is_in_kernel(server, function):
    """Returns true if a thread of the server is blocked in that kernel function."""
    for tid in os.listdir(f"/proc/{server.pid}/task"):
        try:
            with open(f"/proc/{server.pid}/task/{tid}/stack") as f:
                if function in f.read():
                    return True
        except OSError:
            continue  # the thread has exited
    return False


def as_user(p, uid):
    """Sends so many requests as @uid that every thread of the connection has last acted as that user."""
    for _ in range(10):
        for xid in [p.send(ACCESS, a=os.R_OK, uid=uid, gid=uid) for _ in range(50)]:
            assert p.answer(xid).err == 0


def reconnect(p):
    """Returns a new connection of the same session, which the server has made the current one."""
    q = Peer(SOCK, session=p.session)
    q.xid = p.xid + 1000
    assert q.call(PING)[0] == 0
    return q


def resend(p, xid, op, body, **kw):
    """Sends request @xid again, as a client does after a broken connection."""
    last, p.xid = p.xid, xid - 1
    p.send(op, body, flags=REPLAY | SAME_SESSION, **kw)
    p.xid = last
    return xid


def count_sockets(server):
    count = 0
    for fd in os.listdir(f"/proc/{server.pid}/fd"):
        try:
            count += os.readlink(f"/proc/{server.pid}/fd/{fd}").startswith("socket:")
        except OSError:
            continue  # the server has closed it
    return count


def is_awaited(path):
    """Returns true if somebody waits for a lock on the file."""
    inode = f":{os.stat(path).st_ino} "
    with open("/proc/locks") as locks:
        return any("->" in line and inode in line for line in locks)


def get_delegation(p, f, name=None):
    """Gets the client a delegation of the file @f and, if @name is given, of that name in /srv."""
    parent = p.find("srv")
    assert p.call(DELEGATE)[0] == 0
    for number in range(100, 104):
        r = p.answer(p.send(OPEN, node=f, file=number, a=os.O_RDONLY))
        assert r.err == 0
        assert p.call(RELEASE, file=number)[0] == 0
    assert r.b & GRANT_FILE, "the file is not delegated"
    if name:
        assert p.answer(p.send(LOOKUP, name, node=parent)).b & GRANT_NAME, "the name is not delegated"


def is_leased(path):
    """Returns true if the file has a lease, for which a writer would have to wait."""
    inode = f":{os.stat(path).st_ino} "
    with open("/proc/locks") as locks:
        return any("LEASE" in line and inode in line for line in locks)


# ---------------------------------------------------------------- steps


def closed_while_waiting(server):
    """A thread waits for a lock while another one closes the file."""
    path = TREE + "/srv/f"
    p, other = Peer(SOCK), Peer(SOCK)
    f = p.find("srv/f")
    for q in (p, other):
        assert q.call(OPEN, node=f, file=1, a=os.O_RDWR)[0] == 0
    assert other.call(SETLK, lock(fcntl.F_WRLCK), node=f, file=1, a=5)[0] == 0
    xid = p.send(SETLK, lock(fcntl.F_WRLCK), node=f, file=1, a=7, b=1)
    wait_for("the lock request does not block", lambda: is_awaited(path))
    assert p.call(FLUSH, node=f, a=7)[0] == 0
    assert other.call(SETLK, lock(fcntl.F_UNLCK), node=f, file=1, a=5)[0] == 0
    assert p.answer(xid).err == 0
    assert other.call(SETLK, lock(fcntl.F_WRLCK), node=f, file=1, a=5)[0] == errno.EAGAIN, "two owners hold the lock"
    # That was the last close(): the client's kernel releases the lock, and the server keeps no descriptor for it.
    assert p.call(SETLK, lock(fcntl.F_UNLCK), node=f, file=1, a=7)[0] == 0
    assert other.call(SETLK, lock(fcntl.F_WRLCK), node=f, file=1, a=5)[0] == 0
    assert other.call(FLUSH, node=f, a=5)[0] == 0
    assert open_files(server, path) == 2


def served_by_anybody(_):
    """A request does not depend on the user for whom its thread acted last."""
    p = Peer(SOCK)
    parent = p.find("srv")
    for n in range(5):
        name, kw = f"log{n}", {"file": n + 1, "uid": ALICE, "gid": ALICE}
        assert p.call(CREATE, name.encode(), node=parent, a=os.O_WRONLY | os.O_APPEND, b=0o600, **kw)[0] == 0
        assert p.call(WRITE, b"once", **kw)[0] == 0
        as_user(p, BOB)
        assert p.call(WRITE, b"once", flags=REPLAY, **kw)[0] == 0
        with open(f"{TREE}/srv/{name}") as f:
            assert f.read() == "once", "a replayed append was written twice"
        # The first watch of a session must work on such a thread, too.
        q = Peer(SOCK)
        as_user(q, BOB)
        err, _ = q.call(EVENTS, node=parent, a=MODIFY)
        assert err == 0, os.strerror(err)


def replayed_rename(_):
    """The cached reply to a replayed RENAME grants neither name."""
    p = Peer(SOCK)
    parent = p.find("srv")
    assert p.call(DELEGATE)[0] == 0
    body = parent + string(b"f") + string(b"g")
    first = p.answer(p.send(RENAME, body, node=parent))
    assert first.err == 0 and first.a & first.b & GRANT_NAME, "the names are not delegated"
    p.xid -= 1
    again = p.answer(p.send(RENAME, body, node=parent, flags=REPLAY))
    assert (again.err, again.a, again.b) == (0, 0, 0)


def overtake(server, p, parent, pause):
    """The client resends a request that waits at @pause, and removes the new directory again."""
    path = TREE + "/srv/d"
    xid = p.send(MKDIR, b"d", node=parent, a=0o700)
    pause.wait()
    sockets = count_sockets(server)
    pause.let_others_pass()
    q = reconnect(p)
    assert q.answer(resend(q, xid, MKDIR, b"d", node=parent, a=0o700)).err == 0
    assert q.call(PING, struct.pack("<Q", xid))[0] == 0
    os.rmdir(path)
    pause.end()
    wait_for("the first connection stays", lambda: count_sockets(server) <= sockets)
    assert not os.path.exists(path), "the first copy of the request has run too"
    assert q.call(PING)[0] == 0


def overtaken_by_its_copy(server):
    """A thread is slow to begin a request."""
    p = Peer(SOCK)
    overtake(server, p, p.find("srv"), Pause("mfs.received"))


def overtaken_after_hello(server):
    """A thread is slow to go on after it has answered HELLO."""
    other = Peer(SOCK)
    parent = other.find("srv")
    pause = Pause("mfs.greeted")
    overtake(server, Peer(SOCK), parent, pause)


def lost_under_load(_):
    """The server answers thousands of requests between a reply that is lost and the resent request."""
    p = Peer(SOCK)
    parent = p.find("srv")
    assert p.call(CREATE, b"log", node=parent, file=1, a=os.O_WRONLY | os.O_APPEND, b=0o600)[0] == 0
    made, appended = p.send(MKDIR, b"d", node=parent, a=0o700), p.send(WRITE, b"once", file=1)
    assert p.answer(made).err == p.answer(appended).err == 0
    for _ in range(100):
        for xid in [p.send(MKDIR, b"f", node=parent) for _ in range(50)]:
            assert p.answer(xid).err == errno.EEXIST
    q = reconnect(p)
    assert q.answer(resend(q, made, MKDIR, b"d", node=parent, a=0o700)).err == 0
    assert q.answer(resend(q, appended, WRITE, b"once", file=1)).err == 0
    assert os.path.getsize(TREE + "/srv/log") == len("once")
    # A confirmed reply takes no more memory.
    assert q.call(PING, struct.pack("<QB", made, 0))[0] == 0
    assert q.answer(resend(q, made, MKDIR, b"d", node=parent, a=0o700)).err == errno.EEXIST


def locked_before_its_copy(_):
    """A lock is granted while its request is being resent. An earlier reply would let the unlock overtake that copy."""
    path = TREE + "/srv/f"
    p = Peer(SOCK)
    kw = {"node": p.find("srv/f"), "file": 1}
    assert p.call(OPEN, a=os.O_RDWR, **kw)[0] == 0
    with open(path, "r+") as holder:
        fcntl.lockf(holder, fcntl.LOCK_EX)
        xid = p.send(SETLK, lock(fcntl.F_WRLCK), a=7, b=1, **kw)
        wait_for("the lock request does not block", lambda: is_awaited(path))
        q = reconnect(p)
    assert not q.has_come(0.3), "the reply has come on a connection that did not ask for it"
    assert q.answer(resend(q, xid, SETLK, lock(fcntl.F_WRLCK), a=7, b=1, **kw)).err == 0


def replaced_twice(_):
    """A file is replaced after each lookup. The kernel repeats an open only once, so that attempt must succeed."""
    p = Peer(SOCK)

    def open_replaced(number):
        f = p.find("srv/f")
        write(TREE + "/srv/new")
        os.rename(TREE + "/srv/new", TREE + "/srv/f")
        return f, p.call(OPEN, node=f, file=number, a=os.O_RDONLY)[0]

    assert open_replaced(1)[1] == errno.ESTALE
    f, err = open_replaced(2)
    assert err == 0, os.strerror(err)
    assert p.call(RELEASE, file=2)[0] == 0
    wait_for("the server keeps the deleted file for ever", lambda: p.call(ACCESS, node=f)[0] == errno.ESTALE)


def lost_client(_):
    """A file that a disconnected client may still have open, but no longer caches, can be written at once."""
    path = TREE + "/srv/f"
    lost, p = Peer(SOCK), Peer(SOCK)
    f = lost.find("srv/f")
    get_delegation(lost, f, b"new")
    parent = p.find("srv")
    get_delegation(p, f)
    lost.s.close()
    # This waits until the server has fenced off the lost client.
    assert p.call(CREATE, b"new", node=parent, file=1, a=os.O_RDWR, b=0o600)[0] == 0
    as_user(p, BOB)
    assert is_leased(path)
    writer = subprocess.Popen(["truncate", "-s", "0", path])
    assert p.call(PING)[0] == 0
    p.send(RECALLED, a=p.told(RECALL).a)
    wait_for("a disconnected client blocks the writer", lambda: not is_leased(path))
    assert writer.wait() == 0


def recalled_twice(_):
    """A change waits for its own recall, even if an earlier recall has ended the delegation."""
    path = TREE + "/srv/f"
    p, other = Peer(SOCK), Peer(SOCK)
    f, same = p.find("srv/f"), other.find("srv/f")
    get_delegation(p, f)
    os.chmod(path, 0o645)
    first = p.told(RECALL).a
    pause = Pause("mfs.changed")
    xid = other.send(SETATTR, struct.pack("<IIIIQqqII", 1, 0o644, 0, 0, 0, 0, 0, 0, 0), node=same)
    second = p.told(RECALL).a
    pause.wait()
    p.send(RECALLED, a=first)
    wait_for("the file stays delegated", lambda: not is_leased(path))
    pause.end()
    assert not other.has_come(0.3), "a change was answered before the other client had acknowledged the recall"
    p.send(RECALLED, a=second)
    assert other.answer(xid).err == 0


def released_at_once(server):
    """A RELEASE arrives before the server has answered the OPEN with the same file number."""
    p = Peer(SOCK)
    f = p.find("srv/f")
    pause = Pause("mfs.file-added")
    xid = p.send(OPEN, node=f, file=7, a=os.O_RDONLY)
    pause.wait()
    assert p.call(RELEASE, file=7)[0] == 0
    pause.end()
    assert p.answer(xid).err == 0
    assert open_files(server, TREE + "/srv/f") == 0


def paused_while_waiting(server):
    """The server does not run for a while, as in a virtual machine that is paused."""
    write(FAIL + "mfs.again-ms", "10")
    p, other = Peer(SOCK), Peer(SOCK)
    f = p.find("srv/f")
    assert other.call(OPEN, node=f, file=1, a=os.O_RDWR)[0] == 0
    # This OPEN waits a tenth of a second for the other writer to close the file.
    xid = p.send(OPEN, node=f, file=1, a=os.O_RDWR | os.O_APPEND, c=1)
    time.sleep(0.03)
    server.send_signal(signal.SIGSTOP)
    time.sleep(0.15)
    server.send_signal(signal.SIGCONT)
    assert p.answer(xid).a == 1, "a file with two writers may be mapped"


def slow_groups(server):
    """The group lookup for one user hangs; other users are still served."""
    path = TREE + "/etc/group"
    p = Peer(SOCK)
    as_user(p, ALICE)
    os.mkfifo(path + ".slow")
    os.rename(path + ".slow", path)
    xid = p.send(ACCESS, a=os.R_OK, uid=UNKNOWN, gid=UNKNOWN)
    # The lookup blocks until the fifo is opened for writing.
    wait_for("the server does not read the group file", lambda: is_in_kernel(server, "fifo_open"))
    assert p.call(ACCESS, a=os.R_OK, uid=ALICE, gid=ALICE)[0] == 0
    os.close(os.open(path, os.O_WRONLY | os.O_NONBLOCK))
    assert p.answer(xid).err == 0


def slow_close(_):
    """Closing a file is slow; other requests are served meanwhile."""
    p = Peer(SOCK)
    f = p.find("srv/f")
    assert p.call(OPEN, node=f, file=1, a=os.O_RDWR)[0] == 0
    assert p.call(SETLK, lock(fcntl.F_WRLCK), node=f, file=1, a=7)[0] == 0
    pause = Pause("mfs.locks-end")
    xid = p.send(FLUSH, node=f, a=7)
    pause.wait()
    assert p.call(PING)[0] == 0
    pause.end()
    assert p.answer(xid).err == 0
    assert p.call(RELEASE, file=1)[0] == 0
    # The same for the server's last descriptor of a deleted file.
    parent = p.find("srv")
    get_delegation(p, f)
    pause = Pause("mfs.close")
    os.unlink(TREE + "/srv/f")
    p.send(RECALLED, a=p.told(RECALL).a)
    pause.wait()
    assert p.call(LOOKUP, b"f", node=parent)[0] == errno.ENOENT
    pause.end()


def many_files(_):
    """A client that looks up more files than the server can pin leaves descriptors for other clients."""
    p, other = Peer(SOCK), Peer(SOCK)
    parent = p.find("srv/overlay")
    for n in range(FILES):
        assert p.call(LOOKUP, b"%d" % n, node=parent)[0] == 0, n
    other.find("srv/overlay/1")


def two_mounts(_):
    """A file that is watched through two mounts gets its events through both."""
    p = Peer(SOCK)
    for name, mask in (("/f", MODIFY), ("", MOVED_FROM | MOVED_TO)):
        seen = [p.find(top + name) for top in ("srv", "srv2")]
        assert seen[0] != seen[1]
        for node in seen:
            assert p.call(EVENTS, node=node, a=mask)[0] == 0
        if name:
            with open(TREE + "/srv/f", "w") as f:
                f.write("other")
            assert {p.told(EVENT).node, p.told(EVENT).node} == set(seen)
            while p.has_come(0.1):
                p.told(EVENT)
            continue
        os.rename(TREE + "/srv/f", TREE + "/srv/g")
        told = [p.told(EVENT) for _ in range(4)]
        assert [e.a for e in told] == [MOVED_FROM, MOVED_TO] * 2, "the two events of a rename are not adjacent"
        assert [e.node for e in told[::2]] == [e.node for e in told[1::2]] and told[0].node != told[2].node
        assert told[0].c == told[1].c != told[2].c == told[3].c
    # Removing one watch does not remove the other.
    assert p.call(EVENTS, node=seen[0])[0] == 0
    os.rename(TREE + "/srv/g", TREE + "/srv/f")
    assert p.told(EVENT).node == seen[1]


def mount_overlay():
    """Prepares an overlayfs, whose files have no persistent handles, and returns the arguments for mount(8)."""
    for name in ("lower", "empty", "srv/overlay"):
        os.mkdir(f"{TREE}/{name}")
    for n in range(FILES):
        write(f"{TREE}/lower/{n}")
    return ["-t", "overlay", "overlay", "-o", f"lowerdir={TREE}/lower:{TREE}/empty", TREE + "/srv/overlay"]


def mount_again():
    os.mkdir(TREE + "/srv2")
    return ["--bind", TREE + "/srv", TREE + "/srv2"]


MOUNTS = {"many_files": mount_overlay, "two_mounts": mount_again}
STEPS = {
    step.__name__: step
    for step in (
        closed_while_waiting,
        served_by_anybody,
        replayed_rename,
        overtaken_by_its_copy,
        overtaken_after_hello,
        lost_under_load,
        locked_before_its_copy,
        replaced_twice,
        lost_client,
        recalled_twice,
        released_at_once,
        paused_while_waiting,
        slow_groups,
        slow_close,
        many_files,
        two_mounts,
    )
}


def main():
    make_tree()
    mount = MOUNTS[STEP]() if STEP in MOUNTS else None
    if mount:
        subprocess.run(["mount", *mount], check=True)
    server = start_server()
    try:
        STEPS[STEP](server)
        assert Peer(SOCK).call(PING)[0] == 0
    finally:
        server.kill()
        server.wait()
        os.unlink(SOCK)
        if mount:
            subprocess.run(["umount", mount[-1]], check=True)


main()
