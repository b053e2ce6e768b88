"""The steps of a history that need files or jobs of their own. Each returns None, or a text that says what went wrong.

@stage is the history's Stage (run.py), and @actor names the program that has drawn the step.
"""
import os
import shutil
import time

from draw import NODES
from program import Program

BLOCK = 4096
MORE_THAN_FITS = 2 << 20
HAND_OVERS = 3
PATIENCE_SECONDS = 20


def overflow(stage, actor, node, disk, way, moves):
    """A job writes to a disk that is full, or that says so only at close(). Somebody must hear of it."""
    name = stage.new_name(stage.faulty[disk], ".late")
    job = Program(stage.directory, node)
    other = next((n for n in NODES if n != node), "home")
    job.call("create", name)
    if moves == "before":
        job.move(other)
    error, _ = job.call("overflow", name, way, MORE_THAN_FITS)
    if moves == "after":
        job.move(other)
    status, messages = job.end()
    with open(name, "rb") as f:
        stored = f.read().count(b"x")
    os.unlink(name)
    if error or stored == MORE_THAN_FITS or (status != 0 and os.path.basename(name) in messages):
        return None
    return f"only {stored} bytes are stored, but the job ends with status {status} and says {messages!r}"


def bad_block(stage, actor, way, block):
    """The reader of a file with a bad block gets an error, and not the end of the file."""
    name = stage.new_name(stage.faulty["late"], f".bad{block}")
    with open(name, "wb") as f:
        f.write(bytes(50 * BLOCK))
    error, length = stage.ask(actor, "measure", name, way)
    os.unlink(name)
    return None if error == "EIO" else f"the reader gets {error or length} instead of EIO"


def replace_program(stage, actor, node, writer, moves):
    """Nobody can write to the program of a running job, until that ends."""
    name = stage.new_name(stage.directory, ".program")
    shutil.copy("/bin/cat", name)
    job = Program(stage.directory, "home" if moves else node, [name])
    job.ask("are you there?")
    if moves:
        job.move(node)
    error, _ = stage.ask(writer, "empty", name)
    answer = job.ask("still?")
    status, _ = job.end()
    if (answer, status) != ("still?\n", 0):
        return f"the write ends with {error}, and the job with status {status}"
    error, _ = stage.ask(writer, "empty", name)
    return error and f"the program has ended, but a write fails with {error}"


def hand_over(stage, actor, successor, way):
    """Who hears that a program has closed a file can lock it or run it."""
    name = stage.new_name(stage.directory, ".handed")
    shutil.copy("/bin/true", name)
    for _ in range(HAND_OVERS):
        for who, call in (successor, "try_at_once"), (actor, "use_and_close"), (successor, "try_at_once"):
            error, _ = stage.ask(who, call, name, way)
            if error:
                return f"{call} of {who} fails with {error}"
    return None


def rename_directory(stage, actor, node, which):
    """A job's working directory follows a rename."""
    old, new = stage.new_name(stage.directory, ".old"), stage.new_name(stage.directory, ".new")
    os.makedirs(f"{old}/work")
    job = Program(f"{old}/work", node)
    job.call("whereabouts")
    if which == "itself":
        os.mkdir(new)
        os.rename(f"{old}/work", f"{new}/work")
    else:
        os.rename(old, new)
    deadline = time.monotonic() + PATIENCE_SECONDS
    while (found := job.call("whereabouts")) != (None, f"{new}/work") and time.monotonic() < deadline:
        time.sleep(0.05)
    job.end()
    return None if found[1] == f"{new}/work" else f"the job is in {found[1] or found[0]} instead of {new}/work"


SCENES = {f.__name__: f for f in (overflow, bad_block, hand_over, replace_program, rename_directory)}
