#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Compares the users, capabilities and filters of this node's MOSIX processes with the table in SECURITY.md.

usage: privileges.py SECURITY.md UID [--no-filters]

UID is the user whose jobs run. Prints the names of the processes that it has compared, and fails if one differs or
has no row."""
import os
import pwd
import re
import sys

AGENT = 4294966784
CAPABILITIES = """chown dac_override dac_read_search fowner fsetid kill setgid setuid setpcap linux_immutable
net_bind_service net_broadcast net_admin net_raw ipc_lock ipc_owner sys_module sys_rawio sys_chroot sys_ptrace sys_pacct
sys_admin sys_boot sys_nice sys_resource sys_time sys_tty_config mknod lease audit_write audit_control setfcap
mac_override mac_admin syslog wake_alarm block_suspend audit_read perfmon bpf checkpoint_restore""".split()


def status(pid):
    with open(f"/proc/{pid}/status", encoding="utf-8", errors="replace") as f:
        return dict(line.rstrip("\n").split(":\t", 1) for line in f if ":\t" in line)


def mask(text):
    return sum(1 << CAPABILITIES.index(name) for name in re.findall(r"`(\w+)`", text))


def read_table(path):
    with open(path, encoding="utf-8") as f:
        lines = f.read().split("| processes | user | capabilities | filter |\n")[1].split("\n\n")[0].splitlines()
    rows = {}
    for line in lines[1:]:
        names, user, capabilities, calls = (cell.strip() for cell in line.strip("|").split("|"))
        for name in re.findall(r"mosix[\w-]+", names):
            rows[name[:15]] = user, capabilities, calls
    return rows


def differences(process, row, uid, machine):
    """Yields each way in which the process is not as its row says. A "may" begins what it need not have."""
    user, capabilities, calls = row
    helper = pwd.getpwnam("_mosix").pw_uid
    ids = {"root": [0] * 3, "`_mosix`": [helper] * 3, "the user": [uid] * 3, "an agent": [AGENT, uid, AGENT]}[user]
    if [int(n) for n in process["Uid"].split()[:3]] != ids:
        yield f"has the users {process['Uid']}, not {user}"
    always, _, sometimes = capabilities.partition("may")
    least = (~mask(always) if always.startswith("all but") else mask(always)) & int(machine["CapPrm"], 16)
    has = int(process["CapPrm"], 16)
    if not process["is_in_job"] and not (has & least == least and has & ~(least | mask(sometimes)) == 0):
        yield f"has the capabilities {has:x}, not {least:x}"
    if process["is_in_job"] != always.startswith("only in the job"):
        yield "is in the wrong user namespace"
    has_filter = int(process["Seccomp_filters"]) > int(machine["Seccomp_filters"])
    if "--no-filters" not in sys.argv and has_filter != (calls != "none") and not calls.startswith("may"):
        yield f"has {process['Seccomp_filters']} filters"


def main():
    rows, machine = read_table(sys.argv[1]), status(1)
    seen, faults = set(), []
    for pid in filter(str.isdigit, os.listdir("/proc")):
        try:
            process = status(pid)
            process["is_in_job"] = os.readlink(f"/proc/{pid}/ns/user") != os.readlink("/proc/1/ns/user")
        except OSError:
            continue
        name = process["Name"]
        if not name.startswith("mosix") or name == "mosixctl" or process["State"][0] in "ZX":
            continue
        seen.add(name)
        found = differences(process, rows[name], int(sys.argv[2]), machine) if name in rows else ["has no row"]
        faults += [f"{name} {fault}" for fault in found]
    print(" ".join(sorted(seen)))
    sys.exit("\n".join(faults) or 0)


main()
