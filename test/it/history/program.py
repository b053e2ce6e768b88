"""Starts an actor (actor.py) as a plain program or as a job, and talks to it."""
import json
import os
import subprocess
import sys
import tempfile

ACTOR = os.path.join(os.path.dirname(os.path.abspath(__file__)), "actor.py")


class Program:
    def __init__(self, directory, node, command=(sys.executable, "-ISB", ACTOR)):
        """Without @node, it is no job."""
        self.errors = tempfile.TemporaryFile("w+", dir="/dev/shm")
        self.process = subprocess.Popen((["mosix-run", "--pipe-output", "-n", node] if node else []) + list(command),
                                        cwd=directory, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                        stderr=self.errors, text=True)

    def ask(self, line):
        """Returns the line that answers @line, or "" if the program has ended."""
        try:
            print(line, file=self.process.stdin, flush=True)
        except BrokenPipeError:
            return ""
        return self.process.stdout.readline()

    def call(self, *words):
        """Returns the error's name or None, and the value."""
        status, value = json.loads(self.ask(json.dumps(words)) or '["error", "the end of the program"]')
        return (None, value) if status == "ok" else (value, None)

    def move(self, node):
        """A job may refuse to move, for instance because it shares a mapping."""
        subprocess.run(["mosixctl", "migrate", str(self.process.pid), node], capture_output=True)

    def end(self):
        """Returns the exit status and the messages."""
        self.process.communicate()
        with self.errors:
            self.errors.seek(0)
            return self.process.returncode, self.errors.read()
