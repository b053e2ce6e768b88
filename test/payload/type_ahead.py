#!/usr/bin/env python3
"""Types two and a half lines while the command in the arguments reads one, and prints what is left for the shell."""
import os
import pty
import sys


def read_until(fd, end):
    text = b""
    while end not in text:
        text += os.read(fd, 999)
    return text.decode()


pid, terminal = pty.fork()
if not pid:
    job = "echo ready; read -r a; echo job: $a; until [ -e go ]; do sleep 0.02; done"
    shell = '"$@"; echo ended; read -r a; read -r b; echo "shell: $a, $b."'
    os.execvp("sh", ["sh", "-c", shell, "sh", *sys.argv[1:], "sh", "-c", job])
read_until(terminal, b"ready")
os.write(terminal, b"one\rtwx\x7fo\rthr")
read_until(terminal, b"thr")
open("go", "w").close()
said = read_until(terminal, b"ended")
os.write(terminal, b"ee\r" + b"lost\r" * ("type them again" in said))
print(read_until(terminal, b".\r").splitlines()[-1])
os.waitpid(pid, 0)
os.unlink("go")
