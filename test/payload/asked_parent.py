"""asked_parent.py COMMAND...: runs the command, and learns of its stops only when a signal asks for that.

On SIGUSR1 it takes a pending SIGCHLD and the report of waitid(), and names both in the file "news". On SIGUSR2 it takes
only the SIGCHLD.
"""
import os
import signal
import sys

ASKS = {signal.SIGUSR1, signal.SIGUSR2}

child = os.posix_spawn(sys.argv[1], sys.argv[1:], os.environ)
signal.pthread_sigmask(signal.SIG_BLOCK, ASKS | {signal.SIGCHLD})
while True:
    wants_report = signal.sigwait(ASKS) == signal.SIGUSR1
    words = ["SIGCHLD"] if signal.sigtimedwait({signal.SIGCHLD}, 0) else []
    report = wants_report and os.waitid(os.P_PID, child, os.WSTOPPED | os.WCONTINUED | os.WNOHANG)
    if report:
        words.append("report of " + signal.Signals(report.si_status).name)
    with open("news", "w") as news:
        print(", ".join(words) or "nothing", file=news)
