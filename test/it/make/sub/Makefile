# Tests .ONESHELL with a SHELL other than /bin/sh.
SHELL = /usr/bin/python3
.SHELLFLAGS = -c
.ONESHELL:
all: a b
a b:
	@import os, sys
	for i in range(3):
	    print("$@", i, os.path.basename(os.getcwd()))
	sys.stdout.flush()
