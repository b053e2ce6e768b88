"""For bench/net: moves netserver.py round three nodes, and compares the longest pause that a client sees in each move
with the downtime that mosixctl reports. Runs on n1. usage: net_pause.py MOVES"""
import json
import socket
import statistics
import subprocess
import sys
import threading
import time


def run(*argv):
    return subprocess.run(argv, check=True, capture_output=True, text=True).stdout


def connect(command):
    while True:
        try:
            conn = socket.create_connection(("10.77.0.1", 8080))
        except ConnectionRefusedError:
            time.sleep(0.05)
            continue
        conn.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        conn.sendall(command)
        return conn


def ping_pong():
    with connect(b"echo\n") as conn:
        while True:
            time.sleep(0.0005)
            conn.send(b"x")
            yield conn.recv(1)


def new_connections():
    while True:
        time.sleep(0.0005)
        with connect(b"who\n") as conn:
            yield conn.recv(100)


def download():
    buffer = bytearray(1 << 20)
    with connect(b"down 1000000000000000\n") as conn:
        while True:
            yield conn.recv_into(buffer)


def measure(job, client, moves):
    """Returns the downtime and the client's longest pause for each move, in milliseconds."""
    pauses, rows, done = [0], [], threading.Event()

    def watch():
        last = time.monotonic()
        for answer in client():
            assert answer
            now = time.monotonic()
            pauses[-1], last = max(pauses[-1], now - last), now
            if done.is_set():
                return

    watcher = threading.Thread(target=watch)
    watcher.start()
    for move in range(moves):
        time.sleep(0.3)
        pauses.append(0)
        reply = json.loads(run("mosixctl", "migrate", "--json", job, f"n{(move + 1) % 3 + 1}"))
        time.sleep(1.2)  # a retransmission would come within this time
        rows.append((reply["downtime_usec"] / 1000, pauses[-1] * 1000))
    done.set()
    watcher.join()
    return rows


def spread(values):
    return f"{statistics.median(values):.1f} ({min(values):.1f} to {max(values):.1f})"


def main():
    job = run("mosix-run", "-d", "-n", "n1", "-p", "8080:80", "python3", "/root/netserver.py").strip()
    print(f"{'client':16} {'downtime, ms':24} {'pause, ms':24} pause - downtime, ms")
    for client in ping_pong, new_connections, download:
        rows = measure(job, client, int(sys.argv[1]))
        print(f"{client.__name__:16} {spread([r[0] for r in rows]):24} {spread([r[1] for r in rows]):24}",
              spread([r[1] - r[0] for r in rows]), flush=True)
    run("mosixctl", "kill", job)


main()
