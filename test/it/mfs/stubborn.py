"""Reads a file, with a handler for SIGUSR1. That signal must not interrupt the read."""
import signal
import sys

signal.signal(signal.SIGUSR1, lambda *_: None)
open(sys.argv[1]).read()
