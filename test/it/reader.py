"""Follows one section of a page of the manual on the lab, as a user at a terminal would, and prints the session.

usage: reader.py PAGE HEADING

In a block marked "console", a line such as "alice@n1:~/dir$ COMMAND" is typed as that user on that node. The command
must succeed and print the lines that follow it. These differences are allowed:

- spacing, figures with a unit or a decimal point (job numbers too), the version, and the bars and scale of a chart;
- a node that the command does not name; but if the page shows a node other than the prompt's, so must the output;
- any lines in place of a line "...".

Any other block is a file. The text before it ends with "`NAME`:", and the shell of the next command saves it.
"""
import os
import re
import shlex
import subprocess
import sys
import time

LAB = os.path.join(os.path.dirname(os.path.realpath(__file__)), "../lab/lab")
SETTLE_SECONDS = 120

BLOCK = re.compile(r"(?:`([^`\n]+)`:\n\n)?^```(\w*)\n(.*?)^```$", re.M | re.S)
PROMPT = re.compile(r"^(\w+)@(n\d+):(\S+)[$#] ((?:.*\\\n)*.*)\n", re.M)
# These only look. A person types slowly enough for the cluster to settle; we repeat them instead.
LOOKS = re.compile(r"mosixctl (nodes|nproc|ps|mon)\b|tail ")

NODE = r"\bn\d+\b"
NUMBER = r"\d+(?:\.\d+)?"
DURATION = rf"(?:\d+ min )?{NUMBER} (?:us|ms|s|min)\b"
SIZE = rf"{NUMBER} (?:[KMG]i)?B\b"
DECIMAL = r"(?<![\d.])\d+\.\d+(?![\d.])"
VERSION = r"(?<![\d.])\d+\.\d+\.\d+(?![\d.])"
# What varies on the page, and what may stand in its place.
VARYING = {DURATION: DURATION, SIZE: SIZE, DECIMAL: NUMBER, VERSION: VERSION, NODE: NODE}


class Shell:
    """An interactive bash on a terminal of a node."""

    def __init__(self, user, node):
        start = r"stty -echo cols 120 rows 40; PS1='<status $?>' PS2= HISTFILE= exec bash --norc --noediting -i"
        self.process = subprocess.Popen([LAB, "sh", "-t", "-u", user, node, "sh", "-c", start], bufsize=0,
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                        env={**os.environ, "TERM": "xterm"})
        self.read_output("bash")

    def read_output(self, command):
        data = b""
        while not (prompt := re.search(rb"<status (\d+)>", data)):
            more = self.process.stdout.read(65536)
            if not more:
                sys.exit(f"{data.decode(errors='replace')}\nno prompt after: {command}")
            data += more
        text = re.sub(r"\033\[[0-9;?]*[a-zA-Z]", "", data[:prompt.start()].decode())
        # A carriage return wipes a line of progress.
        text = re.sub(r".*\r", "", re.sub(r" *\r+\n", "\n", text))
        if prompt[1] != b"0":
            sys.exit(f"{text}exit status {int(prompt[1])}: {command}")
        return text

    def type(self, command):
        self.process.stdin.write(f"{command}\n".encode())
        return self.read_output(command)

    def save(self, name, text):
        self.type(f"printf %s {shlex.quote(text)} | install -D -m 644 /dev/stdin {name}")

    def close(self):
        self.process.communicate(b"exit\n")


def plain_lines(text):
    text = re.sub(r"^ *[\d.]*│[ ▁-█]*$", "│", text, flags=re.M)
    return [" ".join(line.split()) + "\n" for line in text.splitlines()]


def pattern_of(line, command):
    if line == "...\n":
        return r"(?:.*\n)*"
    pattern = ""
    for part in re.split(f"({'|'.join(VARYING)})", line):
        for shown, allowed in VARYING.items():
            if re.fullmatch(shown, part) and part not in command.split():
                pattern += allowed
                break
        else:
            pattern += re.escape(part)
    return pattern


def is_as_shown(output, shown, node, command):
    if set(re.findall(NODE, shown)) - {node} and not set(re.findall(NODE, output)) - {node}:
        return False
    pattern = "".join(pattern_of(line, command) for line in plain_lines(shown))
    return bool(re.fullmatch(pattern, "".join(plain_lines(output))))


def follow(shell, node, command, shown):
    is_screen = command == "mosixctl mon"
    if is_screen:
        shell.type(f"tmux new -d -x 80 -y {len(shown.splitlines())} {command}")
    end = time.monotonic() + SETTLE_SECONDS
    while not is_as_shown(output := shell.type("tmux capture-pane -p" if is_screen else command), shown, node, command):
        if not LOOKS.match(command) or time.monotonic() > end:
            sys.exit(f"{output}but the page shows:\n{shown}")
        time.sleep(0.2)
    if is_screen:
        shell.type("tmux send q")
    print(output, end="", flush=True)


def main(page, heading):
    with open(page, encoding="utf-8") as file:
        section = file.read().split(f"\n## {heading}\n")[1].split("\n## ")[0]
    shells, files = {}, []
    for name, language, text in BLOCK.findall(section):
        if language != "console":
            assert name, f"a file without a name:\n{text}"
            files.append((name, text))
            continue
        before, *parts = PROMPT.split(text)
        assert not before, f"output without a command:\n{before}"
        for at in range(0, len(parts), 5):
            user, node, directory, command, shown = parts[at:at + 5]
            if (user, node) not in shells:
                shells[user, node] = Shell(user, node)
            shell = shells[user, node]
            shell.type(f"cd {directory}")
            while files:
                shell.save(*files.pop())
            print(f"{user}@{node}:{directory}{'#' if user == 'root' else '$'} {command}", flush=True)
            follow(shell, node, command, shown)
    assert shells and not files, "the section does not end with a command"
    for shell in shells.values():
        shell.close()


if __name__ == "__main__":
    main(*sys.argv[1:])
