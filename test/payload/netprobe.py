#!/usr/bin/python3
"""Small servers and probes for the tests of mosix-run --net: netprobe.py KIND [ARGUMENT...].

A server prints "ready" when it listens, and runs until it is killed. A probe prints its result.
"""
import collections
import ctypes
import errno
import os
import socket
import struct
import subprocess
import sys
import threading
import time

TIMEOUT = 60
PATIENCE = 0.5  # for an answer that must not come
IP_FREEBIND = 15
ABSTRACT = "\0netprobe"


def family_of(host):
    return socket.AF_INET6 if ":" in host else socket.AF_INET


def ready(*loops):
    for loop, *args in loops:
        threading.Thread(target=loop, args=args, daemon=True).start()
    print("ready", flush=True)
    threading.Event().wait()


def outcome(action, *args):
    """Returns "ok", "silence" or the name of the error."""
    try:
        action(*args)
        return "ok"
    except TimeoutError:
        return "silence"
    except OSError as error:
        return errno.errorcode[error.errno]


def free_socket(host, port):
    """Returns a UDP socket that is bound to host, even if that is not our address."""
    sock = socket.socket(family_of(host), socket.SOCK_DGRAM)
    sock.setsockopt(socket.IPPROTO_IP, IP_FREEBIND, 1)
    if ":" in host:
        sock.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 1)
    sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    sock.bind((host, int(port)))
    return sock


# ---------------------------------------------------------------- servers

def obey():
    """Runs each shell script that appears as the file "order", and puts its output into the file "answer"."""
    print("ready", flush=True)
    while True:
        if os.path.exists("order"):
            os.rename("order", "script")
            with open("output", "wb") as output:
                subprocess.run(["sh", "script"], stdout=output, stderr=output, check=False)
            os.rename("output", "answer")
        time.sleep(0.03)


def dns_answer(query, address):
    question = query[12:query.index(b"\0", 12) + 5]
    record = b"\xc0\x0c" + struct.pack("!HHIH", 1, 1, 0, 4) + socket.inet_aton(address)
    wanted = question.endswith(struct.pack("!HH", 1, 1))
    return query[:2] + struct.pack("!5H", 0x8180, 1, wanted, 0, 0) + question + record * wanted


def resolver(host):
    """Resolves every name: to 192.0.2.17 over UDP, and to 192.0.2.6 over TCP."""
    def over_udp(sock):
        while True:
            query, peer = sock.recvfrom(2000)
            sock.sendto(dns_answer(query, "192.0.2.17"), peer)

    def over_tcp(listener):
        while True:
            with listener.accept()[0] as conn, conn.makefile("rb") as stream:
                while size := stream.read(2):
                    answer = dns_answer(stream.read(int.from_bytes(size)), "192.0.2.6")
                    conn.sendall(len(answer).to_bytes(2) + answer)

    ready((over_udp, free_socket(host, 53)), (over_tcp, socket.create_server((host, 53))))


def private(port):
    """Listens where only the node itself may connect: on loopback, and on an abstract unix socket."""
    listeners = [socket.create_server((host, int(port)), family=family_of(host)) for host in ("127.0.0.1", "::1")]
    listeners.append(socket.create_server(ABSTRACT, family=socket.AF_UNIX))
    ready()


def record(port, *hosts):
    """Prints each datagram that arrives for one of the hosts, and its sender."""
    def print_all(sock):
        while True:
            data, peer = sock.recvfrom(2000)
            os.write(1, b"%s from %s\n" % (data, peer[0].encode()))

    ready(*((print_all, free_socket(host, port)) for host in hosts))


def sign(port, text):
    """Answers each datagram with the text."""
    def answer_all(sock):
        while True:
            sock.sendto(text.encode(), sock.recvfrom(2000)[1])

    ready(*((answer_all, free_socket(host, port)) for host in ("0.0.0.0", "::")))


def mirror(port):
    """Answers each connection and each datagram with the port that it came from, and prints the address."""
    def port_of(peer):
        os.write(1, b"from %s\n" % peer[0].encode())
        return b"%d" % peer[1]

    def over_udp(sock):
        while True:
            peer = sock.recvfrom(2000)[1]
            sock.sendto(port_of(peer), peer)

    def over_tcp(listener):
        while True:
            conn, peer = listener.accept()
            with conn:
                conn.sendall(port_of(peer))

    hosts = "0.0.0.0", "::"
    ready(*((over_udp, free_socket(host, port)) for host in hosts),
          *((over_tcp, socket.create_server((host, int(port)), family=family_of(host))) for host in hosts))


def occupy(first, last):
    """Binds these UDP ports on 127.0.0.2, in as many processes as their limit of descriptors demands."""
    for start in range(int(first), int(last) + 1, 1000):
        held = [free_socket("127.0.0.2", port) for port in range(start, min(start + 1000, int(last) + 1))]
        if not os.fork():
            threading.Event().wait()
        for sock in held:
            sock.close()
    ready()


def replace_rules():
    """Replaces the gateway's rules by the same ones for ever, as mosix-gateway does now and then."""
    table = b"table inet mosix"
    commands = b"flush %s\n" % table + subprocess.check_output([b"nft", b"list", *table.split()])
    nft = ctypes.CDLL("libnftables.so.1")
    nft.nft_ctx_new.restype = ctypes.c_void_p
    context = ctypes.c_void_p(nft.nft_ctx_new(0))
    assert nft.nft_run_cmd_from_buffer(context, commands) == 0
    print("ready", flush=True)
    while True:
        assert nft.nft_run_cmd_from_buffer(context, commands) == 0


# ---------------------------------------------------------------- probes

def seen(own, *targets):
    """Asks each mirror, HOST:PORT, from the port own, over TCP and UDP. Prints "kept", "high" or "low" for each."""
    def ask(host, port, kind):
        with socket.socket(family_of(host), kind) as sock:
            sock.settimeout(TIMEOUT)
            sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            sock.bind(("", int(own)))
            sock.connect((host, int(port)))
            if kind == socket.SOCK_DGRAM:
                sock.send(b"?")
            answer = int(sock.recv(99))
        return "kept" if answer == int(own) else "high" if answer >= 1024 else "low"

    print(*(ask(*target.rsplit(":", 1), kind) for target in targets for kind in (socket.SOCK_STREAM, socket.SOCK_DGRAM)))


def reach(*targets):
    """Connects to each target, "abstract" or [DEVICE%]HOST:PORT, and prints the outcomes."""
    def connect(target):
        device, _, target = target.rpartition("%")
        host, _, port = target.rpartition(":")
        with socket.socket(family_of(host) if host else socket.AF_UNIX) as sock:
            sock.settimeout(PATIENCE)
            if device:
                sock.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, device.encode())
            sock.connect((host, int(port)) if host else ABSTRACT)

    print(*(outcome(connect, target) for target in targets))


def send(text, port, *pairs):
    """Sends the text once for each pair of a source and a destination, and prints the outcomes."""
    def send_one(source, host):
        free_socket(source, 0).sendto(text.encode(), (host, int(port)))

    print(*(outcome(send_one, *pair) for pair in zip(pairs[::2], pairs[1::2])))


def lookup(host, port):
    """Sends a DNS query in a datagram, and prints the outcome."""
    sock = socket.socket(family_of(host), socket.SOCK_DGRAM)
    sock.settimeout(PATIENCE)
    sock.connect((host, int(port)))
    sock.send(struct.pack("!6H", 1, 0x100, 1, 0, 0, 0) + b"\4test\0" + struct.pack("!HH", 1, 1))
    print(outcome(sock.recv, 2000))


def privileges():
    """Prints the outcomes of opening raw and packet sockets, and of setting IP_TRANSPARENT."""
    print(outcome(socket.socket, socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_UDP),
          outcome(socket.socket, socket.AF_INET6, socket.SOCK_RAW, socket.IPPROTO_UDP),
          outcome(socket.socket, socket.AF_PACKET, socket.SOCK_RAW),
          outcome(socket.socket().setsockopt, socket.IPPROTO_IP, socket.IP_TRANSPARENT, 1))


def pester(host, port):
    """Sends datagrams from one socket for ever, and prints each answer that differs from the last."""
    sock, last = socket.socket(family_of(host), socket.SOCK_DGRAM), None
    sock.settimeout(0.05)
    print("ready", flush=True)
    while True:
        sock.sendto(b"?", (host, int(port)))
        try:
            if (answer := sock.recv(2000)) != last:
                print((last := answer).decode(), flush=True)
            time.sleep(0.02)
        except TimeoutError:
            pass


def hold(host, port, manner):
    """Keeps a connection to netserver.py, "silent" or "talking", and prints how it ends."""
    def exchange():
        while conn.recv(1):
            time.sleep(0.02)
            if manner == "talking":
                conn.sendall(b"x")
        raise ConnectionError(errno.ESHUTDOWN, "closed")

    conn = socket.create_connection((host, int(port)), TIMEOUT)
    conn.sendall(b"echo\nx")
    conn.recv(1, socket.MSG_PEEK)
    print("ready", flush=True)
    print("ended", outcome(exchange), flush=True)


def tally(host, port, count):
    """Makes requests to netserver.py, and prints a line for each replica: its number and its answers."""
    answers = collections.Counter()
    for _ in range(int(count)):
        with socket.create_connection((host, int(port)), TIMEOUT) as conn:
            conn.sendall(b"who\n")
            answers[conn.makefile().read().split()[1]] += 1
    for replica in sorted(answers):
        print(replica, answers[replica])


globals()[sys.argv[1]](*sys.argv[2:])
