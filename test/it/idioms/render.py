"""Writes steps (expand.py) as programs in bash and Python, and the helpers that they share."""
import textwrap
from pathlib import Path

# For each step, its text in bash and in Python. {0}, {1}, ... are its arguments.
STEPS = {
    "say": ("for ((i = 0; i < {3}; i++)); do printf '%s%{2}s\\n' '{1}' '' >&{0}; done",
            "for _ in range({3}): os.write({0}, b'{1}' + b' ' * {2} + b'\\n')"),
    "seek": (":", "at = os.lseek(1, 0, os.SEEK_CUR); say('{0}old'); os.lseek(1, at, os.SEEK_SET); say('{0}new')"),
    "is_file": ('[ -f /dev/fd/{0} ]; x=$?; [ /dev/fd/{0} -ef {1} ]; echo "{2} file $x same $?"',
                "x = os.fstat({0}); say('{2} type', x.st_mode >> 12, 'size', x.st_size,\n"
                "                       'same', os.path.samestat(x, os.stat('{1}')))"),
    "is_pipe": ('[ -p /dev/fd/{0} ]; echo "{1} pipe $?"', "say('{1} type', os.fstat({0}).st_mode >> 12)"),
    "probe": (None, "import {0}; {0}.{1}({2})"),
    "exit": ("exit {0}", "os._exit({0})"),
    "pause": ("sleep 0.05", "time.sleep(0.05)"),
    "mark": (": >{0}", "open('{0}', 'w').close()"),
    "await": ("until [ -e {0} ]; do sleep 0.02; done", "while not os.path.exists('{0}'): time.sleep(0.02)"),
    "size": ('echo "{1} {0} has $(wc -c <{0})"', "say('{1} {0} has', len(open('{0}').read()))"),
    "store": ("echo {1} >{0}", "with open('{0}', 'w') as f: print({1}, file=f)"),
    "show": ('echo "{1} {0} is $(<{0})"', "say('{1} {0} is', open('{0}').read().strip())"),
    "add": ("echo $(($(<{0}) + 1)) >{0}",
            "n = int(open('{0}').read())\nwith open('{0}', 'w') as f: print(n + 1, file=f)"),
    "scribble": ("while :; do echo 0 >{0}; done", "while True:\n    with open('{0}', 'w') as f: print(0, file=f)"),
    "lock": ("exec {{lock}}>>{0}; flock $lock", "lock = open('{0}', 'a'); fcntl.flock(lock, fcntl.LOCK_EX)"),
    "unlock": ("flock -u $lock; exec {{lock}}>&-", "fcntl.flock(lock, fcntl.LOCK_UN); lock.close()"),
    "pass": ("flock {0} true", "with open('{0}', 'a') as f: fcntl.flock(f, fcntl.LOCK_EX)"),
    "try": ('flock -n {0} true; echo "{1} lock $?"',
            "import subprocess; say('{1} lock', subprocess.call(['flock', '-n', '{0}', 'true']))"),
    "wait": ('wait ${0} 2>/dev/null; echo "{1} {0} ends with $?"', "say('{1} {0} ends with', wait({0}))"),
    "kill": ('{{ kill -{1} ${0}; wait ${0}; }} 2>/dev/null; echo "{2} {0} ends with $?"',
             "os.kill({0}, signal.SIG{1}); say('{2} {0} ends with', wait({0}))"),
    "default": ("ulimit -c 0", "'{0}' == 'KILL' or signal.signal(signal.SIG{0}, signal.SIG_DFL)"),
    "trap": ("trap 'echo {1} caught {0}; exit 3' {0}",
             "signal.signal(signal.SIG{0}, lambda *_: (say('{1} caught {0}'), os._exit(3)))"),
    "listen": ("rung=; trap rung=1 URG; export {0}_parent=$BASHPID",
               "rung = []; signal.signal(signal.SIGURG, lambda *_: rung.append(1))\n"
               "os.environ['{0}_parent'] = str(os.getpid())"),
    "ring": ("kill -URG ${0}_parent", "os.kill(int(os.environ['{0}_parent']), signal.SIGURG)"),
    "rung": ('until [ "$rung" ]; do sleep 0.02; done', "while not rung: time.sleep(0.02)"),
    "line": ('read -r x; echo "{0} line $x"', "say('{0} line', line(0))"),
    "take": ("take {0} {1} '{2}'", "take('{0}', '{1}', '{2}')"),
    "mkfifo": ("mkfifo {0}", "os.mkfifo('{0}')"),
    "send": ("echo {1} >{0}", "with open('{0}', 'w') as f: print({1}, file=f)"),
    "receive": ('for ((i = 0; i < {1}; i++)); do until read -r x; do sleep 0.02; done; echo "{2} got $x"; done <{0}',
                "with open('{0}') as f:\n    for _ in range({1}):\n"
                "        while not (x := line(f.fileno())): time.sleep(0.02)\n"
                "        say('{2} got', x)"),
}

# A process that cannot be split off goes on after a while. A far one becomes a job if $RUN has the command for that.
HELPERS = {"helpers.sh": r'''
[[ ! $RUN || $0 != ./far-* ]] || RUN= exec $RUN "$0"
leave() {
    local i m until=$((SECONDS + 4))
    until [ "$PLAIN" ] || ((SECONDS > until)); do
        read -rd '' m </proc/mounts
        [[ $m != *" / fuse"* ]] || break
        for ((i = 0; i < 20000; i++)); do :; done
    done
}
take() { # WAY LOCK STRAND
    local x
    while :; do
        {
            flock 9
            case $1 in
            read) read -ru 3 x ;;
            copy) read -r x <&3 ;;
            poll) read -rt 99 -u 3 x ;;
            path) read -r x </dev/fd/3 ;;
            esac
        } 9>>$2 || break
        echo "$3 item $x"
        sleep 0.005
    done
}
''', "helpers.py": r'''
import fcntl, os, select, signal, sys, time
def say(*words): os.write(1, " ".join(map(str, words)).encode() + b"\n")
def wait(pid): return os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])
def line(fd):
    text = b""
    while (byte := os.read(fd, 1)) not in b"\n": text += byte
    return text.decode()
def leave():
    until = time.monotonic() + 4
    while not os.getenv("PLAIN") and time.monotonic() < until and " / fuse" not in open("/proc/mounts").read():
        sum(range(2000000))
def take(way, lock, strand):
    fd = os.dup(3) if way == "copy" else os.open("/dev/fd/3", os.O_RDONLY) if way == "path" else 3
    while True:
        with open(lock, "a") as f:
            fcntl.flock(f, fcntl.LOCK_EX)
            if way == "poll": select.select([fd], [], [])
            item = line(fd)
        if not item: return
        say(strand, "item", item); time.sleep(0.005)
def execute(*words):
    for number in signal.SIGPIPE, signal.SIGXFSZ: signal.signal(number, signal.SIG_DFL)
    os.execvp(words[0], words)
def redirect(to, file):
    for word in to.split():
        flags = os.O_WRONLY | os.O_CREAT | os.O_APPEND * (">>" in word)
        fd = os.dup(1) if word == "2>&1" else os.open(file, flags, 0o666)
        os.dup2(fd, 2 if word[0] == "2" else 1); os.close(fd)
if sys.argv[0].startswith("./far-") and os.getenv("RUN"): execute(*os.environ.pop("RUN").split(), *sys.argv)
'''}
HEADS = {"bash": "#!/bin/bash\n. ./helpers.sh\n", "python": "#!/usr/bin/python3 -SB\nfrom helpers import *\n"}
PROBES = {name: Path(__file__).with_name(name).read_text() for name in ("probes.py", "pairs.py")} | {
    "far-probe": HEADS["python"] + "eval(sys.argv[2], vars(__import__(sys.argv[1])))\n"}
BASH_BYTES = 3000  # its printf needs several writes for more


def shell_line(command, how):
    """Adds redirections and the like to a command of bash."""
    to, file = how.get("to", ""), how.get("file")
    if "timeout" in how:
        return f"timeout {how['timeout']} {command}"
    if "items" in how:
        return f"seq {how['items']} | {command} 3<&0 </dev/null"
    if "lines" in how:
        return f"{{ seq 9 >{how['lines']}; {command} <{how['lines']}; }}"
    if to == "|":
        return f"{{ {command} | cat >{file}; }}"
    return " ".join([command, "<&0"] + [word + file * (word != "2>&1") for word in to.split()])


class Renderer:
    def __init__(self):
        self.files = dict(HELPERS)

    def program(self, name, language, steps):
        self.files[name] = HEADS[language] + self.block(language, steps) + "\n"
        return f"./{name}"

    def block(self, language, steps):
        return "\n".join(self.step(language, *step) for step in steps + [("exit", 0)])

    def step(self, language, kind, *arguments):
        if kind == "start":
            return self.start(language, *arguments)
        if kind == "say" and language == "bash" and arguments[2] > BASH_BYTES:
            return self.program(f"near-say{len(self.files)}", "python", [(kind, *arguments)])
        if kind == "probe":
            self.files |= PROBES
        return STEPS[kind][language == "python"].format(*arguments)

    def start(self, parent, name, language, place, steps, how):
        """Sets the variable @name to the PID of a new process."""
        needs_shell = how.get("to") == "|" or how.keys() - {"to", "file"}
        is_fork = place in ("fork", "split") and (parent == "bash" or not needs_shell)
        if is_fork:
            body = {"bash": "leave\n", "python": "leave()\n"}[parent] * (place == "split") + self.block(parent, steps)
            command = f"(\n{textwrap.indent(body, '    ')}\n)"
        else:
            command = self.program(f"{'near' if place == 'near' else 'far'}-{name}", language, steps)
        if parent == "bash":
            return f"{shell_line(command, how)} &\n{name}=$!"
        if needs_shell:
            body = f"execute('/bin/bash', '-c', {shell_line(command, how)!r})"
        elif not is_fork:
            body = f"execute('{command}')"
        if how and not needs_shell:
            body = f"redirect('{how['to']}', '{how['file']}')\n{body}"
        return f"if not ({name} := os.fork()):\n{textwrap.indent(body, '    ')}"


def render(steps):
    """Returns the text of each file. The program is "main"."""
    renderer = Renderer()
    renderer.program("main", "bash", steps)
    return renderer.files
