#!/usr/bin/python3
"""Obeys the few commands of the sqlite3 shell that rounds.sh uses."""
import sqlite3
import sys

connections = {}
current = "0"
for line in sys.stdin:
    match line.split():
        case [".open", name]:
            connections[current] = sqlite3.connect(name, isolation_level=None)
        case [".connection", "close", number]:
            connections.pop(number).close()
        case [".connection", number]:
            current = number
        case _:
            for row in connections[current].execute(line):
                print(*row, flush=True)
