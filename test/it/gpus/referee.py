"""Listens on a node's loopback. A job sends its number and its cards, and holds them until its connection ends.

Prints "held JOB CARD" for each card, or "twice JOB CARD OTHER-JOB".
"""
import select
import socket

server = socket.create_server(("127.0.0.1", 7477), backlog=100)
holders = {}
while True:
    connection = server.accept()[0]
    words = connection.makefile().readline().split()
    for card in words[1:]:
        other, job = holders.get(card, (None, None))
        if other and not select.select([other], [], [], 0)[0]:
            print("twice", words[0], card, job, flush=True)
        else:
            print("held", words[0], card, flush=True)
        holders[card] = connection, words[0]
