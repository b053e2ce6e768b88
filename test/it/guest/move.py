#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Tests moves between two guest processes on one node, with the real engine. guest.t runs this file."""
import os, re, signal, struct, sys, tempfile, time
from guestlib import *

COUNT = int(os.environ.get("MOVES", "6"))

# Jobs that could end too soon wait for this file, which the test makes after its last move.
MOVED = "/tmp/moved"
UNTIL_MOVED = f"until [ -e {MOVED} ]; do sleep 0.02; done"


def moved():
    open(MOVED, "w").close()


def sh(cmd):
    return ["/bin/sh", "-c", cmd]


def abort_refused_move(w, g, n):
    """Ends the destination @n of a move that @g has refused."""
    n.send(pb.MSG_MOVE_DECISION, pb.MoveDecision(move=n.move, job=g.job, gen=n.gen))
    w.wait("the destination's end", lambda: n.process.poll() is not None)
    w.guests.remove(n)
    g.messages.clear()


@test
def small_job(w):
    """a small job moves and ends"""
    g = w.start(sh("echo a; read x; echo $x; exit 4"))
    w.wait("a", lambda: g.deputy.output[OUT] == b"a\n")
    t = time.time()
    g = w.move(g)
    print(f"# {(time.time() - t) * 1000:.0f} ms in all")
    g.deputy.write(b"b\n")
    m = w.finish(g)
    assert m.status == 4 << 8 and g.deputy.output[OUT] == b"a\nb\n", (m, g.deputy.output)


@test
def logged_states(w):
    """at level debug, source and destination log their states"""
    with tempfile.TemporaryFile("a+") as w.debug_log:
        w.move(w.start(["/bin/sleep", "1000"]))
        w.debug_log.seek(0)
        steps = re.findall(r"guest goes from (\w+ to \w+)", w.debug_log.read())
    for step in "RUNNING to SEARCHING", "DUMPING to DUMPED", "KILLING to GONE", "RESTORING to READY", "READY to RUNNING":
        assert steps.count(step) == 1, (step, steps)


@test
def full_pipes(w):
    """no data is lost from full pipes in both directions, over committed and aborted moves"""
    g = w.start(["python3", "-uc", """
import sys
n = 0
for line in sys.stdin.buffer:
    assert int(line) == n, (line, n)
    n += 1
    sys.stdout.buffer.write(line)
print('lines', n, file=sys.stderr)
"""])
    total = 300000
    data = b"".join(b"%d\n" % i for i in range(total))
    g.deputy.write(data)
    g.deputy.close()
    for i in range(COUNT):
        # The user reads part of the output between two moves.
        g.deputy.taken[OUT] = 200000 * i
        g.deputy.pump()
        w.wait("progress", lambda: len(g.deputy.output[OUT]) > 200000 * i)
        g = w.move(g, commit=i % 3 != 2)
    g.deputy.taken[OUT] = None
    g.deputy.pump()
    m = w.finish(g, 60)
    assert g.deputy.output[OUT] == data, len(g.deputy.output[OUT])
    assert m.status == 0 and g.deputy.output[ERR] == b"lines %d\n" % total


@test
def unread_output(w):
    """no output is lost if the user does not read during many moves"""
    g = w.start(sh("head -c 3000000 /dev/zero | tr '\\0' x; echo done >&2"))
    g.deputy.taken[OUT] = 1000
    w.wait("the window to fill", lambda: len(g.deputy.output[OUT]) >= WINDOW)
    for i in range(COUNT):
        g = w.move(g, commit=i % 3 != 1)
    g.deputy.taken[OUT] = None
    g.deputy.pump()
    m = w.finish(g)
    assert g.deputy.output[OUT] == b"x" * 3000000 and g.deputy.output[ERR] == b"done\n"


# Real-time signals are queued, and arrive in order. Ordinary ones merge, and input can overtake them.
COUNTED, LAST = signal.SIGRTMIN + 1, signal.SIGRTMIN + 2
SIGNAL_COUNTER = ["python3", "-uc", f"""
import signal
signal.pthread_sigmask(signal.SIG_BLOCK, [{COUNTED}, {LAST}])
print('ready')
n = 0
while signal.sigwait([{COUNTED}, {LAST}]) != {LAST}:
    n += 1
print(n)
"""]


@test
def signal_meanwhile(w):
    """a signal sent while the job is frozen arrives once, at the copy that runs"""
    g = w.start(SIGNAL_COUNTER)
    w.wait("ready", lambda: g.deputy.output[OUT] == b"ready\n")
    for commit in (True, False):
        n = w.prepare(g)
        w.begin(g, n)
        g.deputy.say(SIGNAL, COUNTED)
        g = w.decide(g, n, commit)
        done = len(g.deputy.control)
        w.wait("the signal", lambda: g.deputy.control_done == done)
    g.deputy.say(SIGNAL, LAST)
    w.finish(g)
    assert g.deputy.output[OUT] == b"ready\n2\n", g.deputy.output


@test
def signals_from_home(w):
    """numbered signals from home are not accepted while the job is frozen, and never twice"""
    g = w.start(SIGNAL_COUNTER)

    def send(g, seq):
        g.send(pb.MSG_GUEST_SIGNAL, pb.GuestSignal(job=g.job, gen=g.gen, seq=seq, signal=COUNTED))

    def taken(g):
        return max([m.seq for m in g.got(pb.MSG_GUEST_SIGNAL_ACK)], default=0)

    w.wait("ready", lambda: g.deputy.output[OUT] == b"ready\n")
    send(g, 1)
    send(g, 3)
    w.wait("the first one is taken", lambda: taken(g) == 1)
    sent = 1
    for commit in (True, False):
        n = w.prepare(g)
        w.begin(g, n)
        for x in (g, n):
            send(x, sent + 1)
        g = w.decide(g, n, commit)
        assert taken(g) <= sent, "a signal was accepted while the job was frozen"
        for seq in (sent, sent + 1, sent + 1):
            send(g, seq)
        sent += 1
        w.wait("the next one is taken", lambda: taken(g) == sent)
    g.deputy.say(SIGNAL, LAST)
    w.finish(g)
    assert g.deputy.output[OUT] == b"ready\n3\n", g.deputy.output


@test
def stopped(w):
    """a stopped job stays stopped"""
    g = w.start(sh("echo a; while :; do sleep 0.05; done"))
    w.wait("a", lambda: g.deputy.output[OUT])
    g.deputy.say(SIGNAL, signal.SIGSTOP)
    w.wait("stop", lambda: g.deputy.control_in == [signal.SIGSTOP])
    g = w.move(g)
    w.wait("statistics", lambda: g.got(pb.MSG_GUEST_STATS))
    assert g.got(pb.MSG_GUEST_STATS)[0].stopped
    g.deputy.say(CONT)
    w.wait("running", lambda: not g.got(pb.MSG_GUEST_STATS)[-1].stopped)
    g.deputy.say(SIGNAL, signal.SIGTERM)
    m = w.finish(g)
    assert os.WTERMSIG(m.status) == signal.SIGTERM, m


@test
def continued(w):
    """a stopped job that is continued right after a move reports no second stop"""
    g = w.start(sh("while read x; do echo $x; done"))
    for i in range(COUNT):
        g.deputy.say(SIGNAL, signal.SIGSTOP)
        w.wait("stop", lambda: len(g.deputy.control_in) == i + 1)
        n = w.prepare(g)
        w.begin(g, n)
        g.deputy.say(CONT)
        g.deputy.write(b"x\n")
        g = w.decide(g, n, True)
        w.wait("answer", lambda: len(g.deputy.output[OUT]) == 2 * (i + 1))
        w.wait("running", lambda: g.got(pb.MSG_GUEST_STATS) and not g.got(pb.MSG_GUEST_STATS)[-1].stopped)
        assert g.deputy.control_in == [signal.SIGSTOP] * (i + 1), g.deputy.control_in
    g.deputy.close()
    assert w.finish(g).status == 0


def start_tty(w, argv, **kw):
    g = w.start(argv, check=False, stdio=(TTY, TTY, TTY), **kw)
    assert not g.started.error and not g.started.exec_error, g.started
    w.link(g)
    return g


@test
def terminal(w):
    """a terminal keeps typed lines, a partial line and its size over moves"""
    g = start_tty(w, ["bash", "-c", f"""
echo ready
{UNTIL_MOVED}
while read -r l; do echo "<$l>"; stty size; done
echo end
"""])
    w.wait("ready", lambda: b"ready" in g.deputy.output[TTY_OUT])
    g.deputy.say(WINSIZE, 0, struct.pack("HHHH", 41, 121, 0, 0))
    g.deputy.write(b"first\nsecond\nhal", TTY_IN)
    w.wait("taken", lambda: g.deputy.base[TTY_IN] == 16)
    for i in range(COUNT):
        g = w.move(g, commit=i % 3 != 2)
    moved()
    w.wait("lines", lambda: b"<second>\r\n41 121\r\n" in g.deputy.output[TTY_OUT])
    g.deputy.write(b"f line\n", TTY_IN)
    w.wait("lines", lambda: b"<half line>" in g.deputy.output[TTY_OUT])
    g.deputy.write(b"\x04", TTY_IN)
    m = w.finish(g)
    out = g.deputy.output[TTY_OUT].replace(b"\r\n", b"\n")
    assert m.status == 0, (m, out)
    # Typed text is echoed only once.
    assert out == (b"ready\nfirst\nsecond\nhal" + b"<first>\n41 121\n<second>\n41 121\n" +
                   b"f line\n<half line>\n41 121\nend\n"), out


@test
def terminal_eof(w):
    """an end of file that was typed ahead survives moves"""
    g = start_tty(w, ["bash", "-c", f"echo ready; {UNTIL_MOVED}; cat; echo end"])
    w.wait("ready", lambda: b"ready" in g.deputy.output[TTY_OUT])
    g.deputy.write(b"text\n\x04", TTY_IN)
    w.wait("taken", lambda: g.deputy.base[TTY_IN] == 6)
    for i in range(3):
        g = w.move(g, commit=i != 1)
    moved()
    m = w.finish(g)
    assert m.status == 0 and b"text\r\ntext\r\nend\r\n" in g.deputy.output[TTY_OUT]


@test
def terminal_keys(w):
    """Ctrl-Z, continue, Ctrl-C and the controlling terminal work after moves"""
    g = start_tty(w, ["python3", "-uc", """
import os, time
print('ready')
try:
    n = 0
    while True:
        time.sleep(0.05)
        n += 1
        if n % 10 == 0:
            t = open('/dev/tty', 'w')
            print('tick', n, os.tcgetpgrp(0) == os.getpgrp(), file=t)
            t.close()
            print('closed')
except KeyboardInterrupt:
    print('interrupted')
"""], uid=1234, gid=1234, groups=[1234])
    w.wait("ready", lambda: b"closed" in g.deputy.output[TTY_OUT])
    g = w.move(g)
    n = len(g.deputy.output[TTY_OUT])
    w.wait("ticks", lambda: b"closed" in g.deputy.output[TTY_OUT][n:])
    g.deputy.write(b"\x1a", TTY_IN)
    w.wait("stop", lambda: g.deputy.control_in == [signal.SIGTSTP])
    g = w.move(g)
    n = len(g.deputy.output[TTY_OUT])
    g.deputy.say(CONT)
    w.wait("ticks", lambda: b"closed" in g.deputy.output[TTY_OUT][n:])
    g.deputy.write(b"\x03", TTY_IN)
    m = w.finish(g)
    out = g.deputy.output[TTY_OUT]
    assert m.status == 0 and b"interrupted" in out and b"False" not in out, out


@test
def terminal_foreground(w):
    """a job stays in the background or in the foreground over moves"""
    g = start_tty(w, ["python3", "-uc", """
import os, time
while True:
    print('mine' if os.tcgetpgrp(1) == os.getpgrp() else 'theirs')
    time.sleep(0.02)
"""], background=True)

    def expect(word):
        at = len(g.deputy.output[TTY_OUT])
        w.wait(word, lambda: g.deputy.output[TTY_OUT][at:].count(word) > 5)
        assert set(g.deputy.output[TTY_OUT][at:].split(b"\r\n")[2:-1]) == {word}

    for word in (b"theirs", b"mine", b"theirs"):
        if word == b"mine" or g.gen > 1:
            g.deputy.say(GROUND, word == b"mine")
            w.wait("the guest's acknowledgement", lambda: g.deputy.control_done == len(g.deputy.control))
            w.wait("the job to see the change", lambda: g.deputy.output[TTY_OUT].split(b"\r\n")[-2] == word)
        expect(word)
        g = w.move(g)
        expect(word)
    g.deputy.say(SIGNAL, signal.SIGTERM)
    w.finish(g)


@test
def terminal_flood(w):
    """bulk output on a terminal survives moves"""
    g = start_tty(w, ["seq", "1", "200000"])
    for i in range(COUNT):
        # The user reads part of the output between two moves.
        g.deputy.taken[TTY_OUT] = 150000 * i
        g.deputy.pump()
        w.wait("progress", lambda: len(g.deputy.output[TTY_OUT]) > 150000 * i)
        g = w.move(g, commit=i % 3 != 2)
    g.deputy.taken[TTY_OUT] = None
    g.deputy.pump()
    w.finish(g, 60)
    out = g.deputy.output[TTY_OUT]
    assert out == b"".join(b"%d\r\n" % i for i in range(1, 200001)), len(out)


@test
def tree_of_processes(w):
    """a shell with children and a pipeline moves"""
    g = w.start(["bash", "-c", f"""
seq 1 60000 | while read x; do echo $((x * 2)); done | awk '{{s += $1}} END {{print s}}' &
until [ -e {MOVED} ]; do sleep 0.2; /bin/true; done
wait
echo status $?
"""])
    for i in range(COUNT):
        time.sleep(0.1)
        w.pump()
        g = w.move(g, commit=i % 3 != 2)
    moved()
    m = w.finish(g, 60)
    assert m.status == 0 and g.deputy.output[OUT] == b"3600060000\nstatus 0\n", g.deputy.output


@test
def closed_streams(w):
    """a broken output and an ended input stay so after moves"""
    g = w.start(sh("exec 3>&2; read a; read b || echo end >&2; " + UNTIL_MOVED + "; "
                   "trap '' PIPE; echo x || echo broken >&3"))
    g.deputy.write(b"a\n")
    g.deputy.close()
    w.wait("end", lambda: g.deputy.output[ERR] == b"end\n")
    g.deputy.break_stream(OUT)
    g = w.move(g)
    g = w.move(g)
    moved()
    m = w.finish(g)
    assert g.deputy.output[ERR].endswith(b"broken\n"), g.deputy.output


@test
def no_stdio(w):
    """a job without any standard stream moves"""
    g = w.start(sh(f"{UNTIL_MOVED}; echo x > /tmp/done"), stdio=(NULL, NULL, NULL))
    g = w.move(g)
    moved()
    assert w.finish(g).status == 0 and open("/tmp/done").read() == "x\n"


@test
def ends_at_the_wrong_moment(w):
    """a job that ends just as a move begins keeps its exit status"""
    for i in range(8):
        g = w.start(sh(f"sleep 0.0{i}; exit 7"))
        n = w.prepare(g)
        w.begin(g, n)
        if g.got(pb.MSG_MOVE_DUMPED) and n.got(pb.MSG_MOVE_READY):
            g = w.decide(g, n, i % 2 == 0)
        else:
            d = pb.MoveDecision(move=n.move, job=g.job, gen=n.gen, commit=False)
            g.send(pb.MSG_MOVE_DECISION, d)
            if n.process.poll() is None:
                n.send(pb.MSG_MOVE_DECISION, d)
            w.wait("the destination's end", lambda: n.process.poll() is not None)
            w.guests.remove(n)
        m = w.finish(g)
        assert m.status == 7 << 8 and not m.lost, m


@test
def refused(w):
    """a job that cannot move is refused with the reason, and keeps running"""
    g = w.start(["python3", "-uc", """
import os, sys
d = os.scandir('/usr')
next(d)
print('open')
sys.stdin.readline()
d.close()
print('closed')
sys.stdin.readline()
"""])
    w.wait("open", lambda: b"open" in g.deputy.output[OUT])
    n = w.prepare(g)
    t = time.time()
    w.begin(g, n)
    f = g.got(pb.MSG_MOVE_FAILED)
    assert f and f[0].refused and "/usr" in f[0].text and time.time() - t > 1.5, f
    abort_refused_move(w, g, n)
    g.deputy.write(b"\n")
    w.wait("closed", lambda: b"closed" in g.deputy.output[OUT])
    g = w.move(g)
    g.deputy.write(b"\n")
    assert w.finish(g).status == 0


def kill_children(g, name):
    """Kills one process called @name (the worker or criu) below the guest. Returns true if there was one."""
    for p in os.listdir("/proc"):
        try:
            stat = open(f"/proc/{p}/stat").read()
            if f"({name})" in stat and int(stat.split(") ")[1].split()[1]) in pids_below(g):
                os.kill(int(p), signal.SIGKILL)
                return True
        except (OSError, ValueError, IndexError):
            pass
    return False


def pids_below(g):
    found = {g.process.pid}
    for _ in range(3):
        for p in os.listdir("/proc"):
            try:
                stat = open(f"/proc/{p}/stat").read()
                if int(stat.split(") ")[1].split()[1]) in found:
                    found.add(int(p))
            except (OSError, ValueError, IndexError):
                pass
    return found


@test
def worker_killed_after_votes(w):
    """the source's worker dies after both votes: nothing runs until the decision"""
    for commit in (False, True):
        g = w.start(sh("n=0; while :; do n=$((n + 1)); echo $n; sleep 0.01; done"))
        w.wait("output", lambda: len(g.deputy.output[OUT]) > 20)
        n = w.prepare(g)
        w.begin(g, n)
        assert g.got(pb.MSG_MOVE_DUMPED) and n.got(pb.MSG_MOVE_READY)
        assert kill_children(g, "mosix-ckpt"), "no worker"
        time.sleep(0.3)
        w.pump()
        assert open(g.cgroup + "/cgroup.events").read().split()[3] == "1", "the source is not frozen"
        assert open(n.cgroup + "/cgroup.events").read().split()[3] == "1", "the destination is not frozen"
        g = w.decide(g, n, commit)
        n = len(g.deputy.output[OUT])
        w.wait("output", lambda: len(g.deputy.output[OUT]) > n + 20)
        g.deputy.say(SIGNAL, signal.SIGTERM)
        w.finish(g)
        lines = g.deputy.output[OUT].split()
        assert lines == [b"%d" % i for i in range(1, len(lines) + 1)]


@test
def daemons_restart_after_votes(w):
    """a move completes when both daemons restart after the votes"""
    for commit in (False, True):
        g = w.start(sh("echo a; read x; echo $x"))
        w.wait("a", lambda: g.deputy.output[OUT] == b"a\n")
        n = w.prepare(g)
        w.begin(g, n)
        for x in (g, n):
            x.chan.sock.close()
            x.chan = None
        time.sleep(0.5)
        w.listen()
        w.wait("hello of both", lambda: g.chan and n.chan)
        assert g.hello.state == pb.GUEST_DUMPED and g.hello.move == n.move, g.hello
        assert n.hello.state == pb.GUEST_READY and n.hello.move == n.move, n.hello
        g = w.decide(g, n, commit)
        # Send the decision again, as an arbiter does that has missed the reply.
        g.send(pb.MSG_MOVE_DECISION,
               pb.MoveDecision(move=w.moves, job=g.job, gen=g.gen + (not commit), commit=commit))
        w.wait("finished", lambda: g.got(pb.MSG_MOVE_FINISHED))
        g.deputy.write(b"b\n")
        assert w.finish(g).status == 0 and g.deputy.output[OUT] == b"a\nb\n"


@test
def locks(w):
    """a job that locks a file most of the time moves between two locks"""
    g = w.start(["python3", "-uc", """
import fcntl, os, time
f = open('/tmp/locked', 'w')
while not os.path.exists('%s'):
    fcntl.lockf(f, fcntl.LOCK_EX)
    time.sleep(0.02)
    fcntl.lockf(f, fcntl.LOCK_UN)
    time.sleep(0.003)
""" % MOVED])
    for _ in range(COUNT):
        w.pump()
        g = w.move(g)
    moved()
    assert w.finish(g).status == 0


@test
def vfork(w):
    """a shell that starts programs all the time moves many times"""
    count = 500 * COUNT
    g = w.start(["sh", "-c", "n=0; while [ $n -lt $0 ]; do n=$((n + 1)); /bin/echo $n; done", str(count)])
    g.deputy.taken[OUT] = 0
    moves = 0
    while not w.ended(g) and moves < COUNT * 3:
        at = len(g.deputy.output[OUT])
        w.wait("output", lambda: len(g.deputy.output[OUT]) > at or w.ended(g))
        if w.ended(g):
            break
        n = w.prepare(g)
        w.begin(g, n)
        if g.got(pb.MSG_MOVE_FAILED):
            break
        g = w.decide(g, n, True)
        moves += 1
    g.deputy.taken[OUT] = None
    g.deputy.pump()
    m = w.finish(g, 60)
    print(f"# {moves} moves")
    assert g.deputy.output[OUT] == b"".join(b"%d\n" % i for i in range(1, count + 1))


# The child of this program stays between vfork() and execve() until its FIFO has a writer.
SPAWN_FIFO = "/tmp/spawn-fifo"
SPAWNER = f"""
import os
child = os.posix_spawn("/bin/echo", ["echo", "spawned"], {{}},
                       file_actions=[(os.POSIX_SPAWN_OPEN, 0, "{SPAWN_FIFO}", os.O_RDONLY, 0)])
print("status", os.waitpid(child, 0)[1])
"""


def status_field(pid, name):
    return re.search(rf"^{name}:\s*(\S+)", open(f"/proc/{pid}/status").read(), re.M)[1]


def start_spawner(w, argv):
    """Starts a job that runs SPAWNER. Returns its guest, the parent and the child once the child waits."""
    if not os.path.exists(SPAWN_FIFO):
        os.mkfifo(SPAWN_FIFO)
    g = w.start(argv)

    def pythons():
        pids = [int(pid) for pid in open(f"{g.cgroup}/cgroup.procs")]
        return [pid for pid in pids if status_field(pid, "Name") == "python3"]
    w.wait("the child", lambda: len(pythons()) == 2)
    a, b = pythons()
    return (g, a, b) if int(status_field(b, "PPid")) == a else (g, b, a)


@test
def stopped_in_vfork(w):
    """a job that is stopped inside vfork() reports the stop, and moves"""
    g, parent, child = start_spawner(w, ["python3", "-c", SPAWNER])
    g.send(pb.MSG_GUEST_SIGNAL, pb.GuestSignal(job=g.job, gen=g.gen, signal=signal.SIGSTOP, group=True))
    w.wait("the signal", lambda: int(status_field(parent, "ShdPnd"), 16) >> (signal.SIGSTOP - 1) & 1)
    with open(SPAWN_FIFO, "r+b", buffering=0):
        w.wait("stop", lambda: g.deputy.control_in == [signal.SIGSTOP], 30)
    w.wait("the child's stop", lambda: (status_field(child, "Name"), status_field(child, "State")) == ("echo", "T"))
    assert not g.deputy.output[OUT]
    g = w.move(g)
    g.deputy.say(CONT)
    assert w.finish(g).status == 0
    assert g.deputy.output[OUT] == b"spawned\nstatus 0\n", g.deputy.output


@test
def partly_stopped_in_vfork(w):
    """a busy job with a stopped vfork() child refuses at most one move"""
    g, _, child = start_spawner(w, ["bash", "-c", 'python3 -c "$0" & while :; do :; done', SPAWNER])
    os.kill(child, signal.SIGSTOP)
    w.wait("the child's stop", lambda: status_field(child, "State") == "T")
    with open(SPAWN_FIFO, "r+b", buffering=0):
        n = w.prepare(g)
        w.begin(g, n)
        # If an overloaded machine makes the job look idle, the guest completes the stop earlier. The move is then
        # refused because the child shares the named pipe.
        w.wait("the refusal", lambda: g.got(pb.MSG_MOVE_FAILED))
        abort_refused_move(w, g, n)
        w.wait("the child's program", lambda: status_field(child, "Name") == "echo")
    n = w.prepare(g)
    w.begin(g, n)
    g = w.decide(g, n, True)
    assert not g.deputy.output[OUT]


@test
def times(w):
    """reports how long a move takes"""
    g = w.start(sh("while :; do echo x; sleep 0.001; done"))
    took = []
    for _ in range(COUNT):
        n = w.prepare(g)
        t = time.time()
        w.begin(g, n)
        g = w.decide(g, n, True)
        at = len(g.deputy.output[OUT])
        w.wait("output", lambda: len(g.deputy.output[OUT]) > at)
        took.append(time.time() - t)
    took.sort()
    print(f"# begin to first output: median {took[COUNT // 2] * 1000:.0f} ms, best {took[0] * 1000:.0f} ms")
    g.deputy.say(SIGNAL, signal.SIGTERM)
    w.finish(g)


if __name__ == "__main__":
    main()
