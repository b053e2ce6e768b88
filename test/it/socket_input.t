#!/bin/bash
# Checks workers whose standard input is a socket that others have too, as under Node or inetd.
# everyday: they leave, and see the input that waits, at exec and after a split
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/family.sh
. "${0%/*}/family.sh"
lab_need 2
unbalanced

sees_input() { # WORKER
	assert_eq "$(family <<-SH
		program far <<<'exec python3 -c "import ask; ask.ask()"'
		cat >ask.py <<-'PY'
		import fcntl, termios
		def ask(): print(fcntl.ioctl(0, termios.FIONREAD, bytes(4))[0], flush=True)
		def leave():
		    while " / fuse" not in open("/proc/mounts").read(): sum(range(3000000))
		PY
		cat >serve.py <<-'PY'
		import os, socket
		from ask import *
		a, b = socket.socketpair(); a.send(b"abc")
		if not os.fork():
		    os.dup2(b.fileno(), 0); os.dup2(b.fileno(), 1); a.close(); b.close()
		    $1; os._exit(0)
		os.wait(); print(a.recv(99).decode())
		PY
		mosix-run --spread --on n2 --send far python3 serve.py
	SH
	)" 3
}
try "a new program sees the input that waits in the socket of its output" sees_input 'os.execlp("far", "far")'
try "and so does a process that has left" sees_input 'leave(); ask()'

only_input() { # EXPRESSION RESULT
	assert_eq "$(family <<-SH
		program far /usr/bin/python3 <<'PY'
		import fcntl, os, select, socket, termios
		def passed(): a, b = socket.socketpair(); socket.send_fds(a, [b"x"], [0]); return socket.recv_fds(b, 1, 1)[1][0]
		def ends(p): p.register(0, select.POLLRDHUP); return len(p.poll(0))
		def where(): return "away" if " / fuse" in open("/proc/mounts").read() else "home"
		print(where(), $1, where())
		PY
		cat >serve.py <<-'PY'
		import socket, subprocess
		a, b = socket.socketpair(); a.send(b"abc")
		subprocess.run("far; cat", shell=True, stdin=(a.shutdown(socket.SHUT_WR), b)[1])
		PY
		mosix-run --spread --on n2 --send far python3 serve.py
	SH
	)" "away $2"
}
try "a program leaves beside a socket that is only its shell's input" only_input None $'None away\nabc'
try "it comes home to ask how much waits there" only_input 'fcntl.ioctl(0, termios.FIONREAD, bytes(4))[0]' $'3 home\nabc'
try "and to read a duplicate without a wait" only_input \
	'socket.socket(fileno=os.dup(0)).recv(1, socket.MSG_DONTWAIT)' $'b\'a\' home\nbc'
try "or a copy that has passed through a socket" only_input \
	'socket.socket(fileno=passed()).recv(1, socket.MSG_DONTWAIT)' $'b\'a\' home\nbc'
try "poll() sees the end of that input" only_input 'ends(select.poll())' $'1 home\nabc'
try "and so does epoll" only_input 'ends(select.epoll())' $'1 home\nabc'
try "it comes home to change a flag that its relatives see too" only_input \
	'os.set_blocking(0, False)' $'None home\nabc'
try "and to shut that socket down" only_input \
	'socket.socket(fileno=0).shutdown(socket.SHUT_RD)' $'None home\nabc'
