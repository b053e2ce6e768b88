"""The probe (probes.py) for pairs of channels: whoever sees the second effect must see the first."""
import fcntl
import os
import select
import signal
import socket

import probes
from helpers import say, wait
from probes import EXTRA, await_file, has_ended, launch, load, store, until

ROUNDS = 8
BLOCK = b"x" * 399 + b"\n"
# The worker's descriptors for the channels that are pipes. Each round closes one of "close".
PIPES = {"input": [0], "output": [1], "errors": [2], "pipe": [EXTRA], "close": range(EXTRA + 1, EXTRA + 1 + ROUNDS)}


class Channel:
    """One end of a way by which a process has an effect on its @peer, once in each round."""

    def __init__(self, name: str, peer: int, fds: list[int], blocks: int) -> None:
        self.name, self.peer, self.fds, self.blocks = name, peer, fds, blocks
        self.count = 0  # of what has arrived

    def prepare_to_give(self) -> None:
        pass

    def prepare_to_see(self) -> None:
        pass

    def give(self, turn: int) -> None:
        for _ in range(self.blocks):
            os.write(self.fds[0], BLOCK)

    def has_arrived(self, turn: int) -> bool:
        """Never waits."""
        while select.select(self.fds, [], [], 0)[0] and (data := os.read(self.fds[0], 65536)):
            self.count += len(data)
        return self.count == (turn + 1) * self.blocks * len(BLOCK)


class Log(Channel):
    def has_arrived(self, turn: int) -> bool:
        return len(load(self.name)) == (turn + 1) * self.blocks * len(BLOCK)


class Append(Log):
    def prepare_to_give(self) -> None:
        self.fds = [os.open(self.name, os.O_WRONLY | os.O_APPEND)]


class File(Channel):
    def give(self, turn: int) -> None:
        store(self.name, str(turn))

    def has_arrived(self, turn: int) -> bool:
        return load(self.name) == str(turn)


class Name(Channel):
    def give(self, turn: int) -> None:
        os.mkdir(f"{self.name}.{turn}")

    def has_arrived(self, turn: int) -> bool:
        return os.path.exists(f"{self.name}.{turn}")


class Unlock(Channel):
    def prepare_to_see(self) -> None:
        self.fds = [os.open(f"{self.name}.{turn}", os.O_WRONLY | os.O_CREAT) for turn in range(ROUNDS)]

    def prepare_to_give(self) -> None:
        self.prepare_to_see()
        for fd in self.fds:
            fcntl.flock(fd, fcntl.LOCK_EX)

    def give(self, turn: int) -> None:
        fcntl.flock(self.fds[turn], fcntl.LOCK_UN)

    def has_arrived(self, turn: int) -> bool:
        return probes.libc.flock(self.fds[turn], fcntl.LOCK_EX | fcntl.LOCK_NB) == 0


class Signal(Channel):
    def prepare_to_see(self) -> None:
        signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])

    def give(self, turn: int) -> None:
        os.kill(self.peer, signal.SIGUSR1)

    def has_arrived(self, turn: int) -> bool:
        self.count += signal.sigtimedwait([signal.SIGUSR1], 0) is not None
        return self.count > turn


class Semaphore(Channel):
    def give(self, turn: int) -> None:
        probes.semaphore.release()

    def has_arrived(self, turn: int) -> bool:
        self.count += probes.semaphore.acquire(False)
        return self.count > turn


class Close(Channel):
    def give(self, turn: int) -> None:
        os.close(self.fds[turn])

    def has_arrived(self, turn: int) -> bool:
        return bool(select.select([self.fds[turn]], [], [], 0)[0])


class Exit(Channel):
    def give(self, turn: int) -> None:
        os._exit(0)

    def has_arrived(self, turn: int) -> bool:
        return has_ended(self.peer)


CLASSES = {"log": Log, "append": Append, "file": File, "name": Name, "unlock": Unlock, "signal": Signal,
           "semaphore": Semaphore, "close": Close, "exit": Exit}


def play(name: str, ways: list[str], blocks: int, gives: bool, peer: int, fds: dict, is_caller: bool) -> None:
    first, second = (CLASSES.get(way, Channel)(f"{name}.{way}", peer, fds.get(way, []), blocks) for way in ways)
    worker, late = peer * is_caller, False
    for channel in first, second:
        channel.prepare_to_give() if gives else channel.prepare_to_see()
    store(f"{name}.ready.{gives}")
    await_file(f"{name}.ready.{not gives}", worker)
    for turn in range(1 if "exit" in ways else ROUNDS):
        if gives:
            if turn == 2:
                store(f"move.{name}")
            first.give(turn)
            second.give(turn)
            await_file(f"{name}.seen.{turn}", worker)
        else:
            until(lambda: second.has_arrived(turn), worker, pause=0)
            late |= not first.has_arrived(turn)
            until(lambda: first.has_arrived(turn), worker)
            store(f"{name}.seen.{turn}")
    if not gives:
        say(ways[1], "overtakes" if late else "follows", ways[0])


def play_worker(name: str, ways: list[str], blocks: int, gives: bool, caller: int) -> None:
    fds = PIPES | {"log": [1]}
    if "socket" in ways:
        connection = socket.socket(socket.AF_UNIX)
        connection.connect(f"{name}.listener")
        fds["socket"] = [connection.fileno()]
    play(name, ways, blocks, gives, caller, fds, False)


def pair(name: str, place: str, ways: list[str], blocks: int, giver: str) -> None:
    own, workers = {}, {}
    for way in ways:
        store(f"{name}.{way}")
        for number in PIPES.get(way, []):
            reader, writer = os.pipe()
            mine, workers[number] = (reader, writer) if giver == "worker" else (writer, reader)
            own.setdefault(way, []).append(mine)
    if "log" in ways:
        workers[1] = workers[2] = os.open(f"{name}.log", os.O_WRONLY)
    if "semaphore" in ways:
        probes.make_semaphore(0)
    if "socket" in ways:
        listener = socket.socket(socket.AF_UNIX)
        listener.bind(f"{name}.listener")
        listener.listen()
    worker = launch(place, play_worker, name, ways, blocks, giver == "worker", os.getpid(), fds=workers)
    for fd in set(workers.values()):
        os.close(fd)
    if "socket" in ways:
        own["socket"] = [listener.accept()[0].detach()]
    play(name, ways, blocks, giver == "caller", worker, own, True)
    say("status", wait(worker))
