"""Uses a Jupyter kernel as a notebook server does, and fails if it misbehaves.

usage: notebook.py mosix|wide       the job of the first moves meanwhile
"""
import subprocess
import sys

from jupyter_client.manager import start_new_kernel

SECONDS = 300
MOVES = sys.argv[1] == "mosix"
manager, client = start_new_kernel(kernel_name=sys.argv[1], startup_timeout=SECONDS)


def run(code, on_output=lambda message: None):
    """Returns the name of the cell's exception, or "ok"."""
    reply = client.execute_interactive(code, output_hook=on_output, stop_on_error=False, timeout=SECONDS)["content"]
    return reply.get("ename", reply["status"])


def move(node):
    if MOVES:
        subprocess.run(["mosixctl", "migrate", str(manager.provisioner.pid), node], check=True)


def move_and_interrupt(message):
    if message["msg_type"] == "stream":
        move("n3")
        manager.interrupt_kernel()


try:
    assert run("import sys, time; answer = 42") == "ok"
    move("n2")
    assert run(f"assert answer == 42 and (' / fuse' in open('/proc/mounts').read()) == {MOVES}") == "ok"
    assert run("sys.stdout.write('busy')\nwhile True: time.sleep(0.1)", move_and_interrupt) == "KeyboardInterrupt"
    assert run("assert answer == 42") == "ok"
    for by_force in False, True:
        manager.restart_kernel(now=by_force)
        client.stop_channels()
        client = manager.client()
        client.start_channels()
        client.wait_for_ready(SECONDS)
        assert run("answer") == "NameError"
        move("n2")
        assert run("answer = 42") == "ok"
finally:
    client.stop_channels()
    manager.shutdown_kernel()
