#!/bin/bash
# Checks that a write() which waits for its reader returns the whole count, whatever freezes the job meanwhile.
# everyday: a long write to a pipe, socket or terminal goes on through moves and freezes, also in a static program; a signal still ends it
# campaign: further calls; a stopped terminal; parking and checkpoints; many moves while the reader takes pieces
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
. "${0%/*}/ledger.sh"
lab_need 3
unbalanced
. "${0%/*}/stages.sh"
on_exit 'lab sh n1 sh -c "rm -rf $job_base/work/long_writes.t* $job_base/work/writer"'

# A child makes one write, and exits with 0 only for the whole count. take(N) reads N more bytes, and checks them.
begin() { # KIND [CALL]
	cat <<-PY
		import os, random, select, signal, socket, tty
		data, taken = random.randbytes(4 << 20), 0
		near, far = {"pipe": os.pipe, "terminal": os.openpty, "socket": lambda: [s.detach() for s in socket.socketpair()]}["$1"]()
		if os.isatty(far): tty.setraw(far)
		signal.signal(signal.SIGUSR1, lambda *_: None); signal.siginterrupt(signal.SIGUSR1, False)
		pieces = [data[:5], b"", data[5:400000], data[400000:400001], data[400001:]]
		def static():
		    os.dup2(os.memfd_create("data"), 0); os.pwrite(0, data, 0); os.dup2(far, 1); os.execl("../writer/static", "static")
		child = os.fork()
		if not child: os._exit(${2:-os.write(far, data)} != len(data))
		def is_waiting(): return select.select([near], [], [], 0)[0] and ") S " in open(f"/proc/{child}/stat").read()
		def take(count):
		    global taken
		    end = taken + count
		    while taken < end:
		        assert select.select([near], [], [], 60)[0], "the rest is missing"
		        piece = os.read(near, end - taken)
		        assert piece == data[taken:taken + len(piece)]
		        taken += len(piece)
		    while taken < len(data) and not is_waiting(): assert os.waitpid(child, os.WNOHANG)[0] == 0
		take(1)
	PY
}
piece='take(300000)'
rest='take(len(data) - taken); print(os.wait()[1])'

moved() { # KIND [CALL]
	start '-n n1' "$(begin "$@")" "$piece" "$piece" "$rest"
	job_move "$name" n2
	go_on 1
	job_move "$name" n3
	job_move "$name" n1
	go_on 2
	ends_with 3 0
}
try "a write to a pipe goes on through moves" moved pipe
try "... and one to a socket" moved socket

# A thread that waits for its output to arrive, before it changes a file, does not freeze in the pauses of a live move.
beside_changes() {
	start '-n n2' "$(begin pipe)
large, log = bytearray(b'x') * (32 << 20), os.open('log', os.O_WRONLY | os.O_CREAT)
busy = os.fork()
while not busy: os.write(2, b'.'); os.pwrite(log, b'x', 0)" "os.kill(busy, 9); os.waitpid(busy, 0); $rest"
	wait_for 20 here mosixctl migrate --mode live "$job" n3
	ends_with 1 0
}
try "... also in a live move, while another process prints and changes a file" beside_changes

frozen() { # KIND [CALL]
	start '-n n1' "$(begin "$@")" "$piece" "$rest"
	here sh -ec "mosixctl freeze $job; mosixctl continue $job"
	go_on 1
	here sh -ec "mosixctl freeze $job; mosixctl continue $job"
	ends_with 2 0
}
try "a write to a terminal goes on through freezes" frozen terminal
try "... and so does a writev() to a pipe" frozen pipe 'os.writev(far, pieces)'

static_program() { # STEP [WAITS-IN-VFORK]
	job_dir writer
	lab sh -u alice n1 gcc -static -DWAITS="${2:-0}" -x c -o work/writer/static - <<-'C'
		#include <unistd.h>
		static char data[4 << 20];
		int main(void) {
			int ends[2], began[2];
			if (WAITS && !pipe(ends) && !pipe(began)) {
				if (!fork()) {
					close(ends[1]);
					if (!vfork()) _exit(write(began[1], "", 1) + read(ends[0], data, 1));
					_exit(0);
				}
				read(began[0], data, 1);
			}
			return write(1, data, read(0, data, sizeof(data))) != sizeof(data);
		}
	C
	"$1" pipe 'static()'
}
try "the write of a static program goes on through moves" static_program moved

has_child_job() { [ "$(here mosixctl ps --tree -o name | grep -c tail)" = 1 ]; }
beside_deputy() {
	start '--on n2 --send tail' "import subprocess; sent = subprocess.Popen(['tail', '-f', '/dev/null'])
$(begin "$@")" "sent.kill(); sent.wait(); $rest"
	wait_for 20 has_child_job
	here sh -ec "mosixctl freeze $job; mosixctl continue $job"
	ends_with 1 0
}
try "... and through the freeze of a family" static_program beside_deputy

signalled() {
	start '-n n1' "$(begin pipe)" 'os.kill(child, signal.SIGUSR1); print(os.waitstatus_to_exitcode(os.wait()[1]))'
	job_move "$name" n2
	ends_with 1 1
}
try "a signal with a handler still cuts it short, even with SA_RESTART" signalled

cancelled() {
	job_dir writer
	lab sh -u alice n1 gcc -shared -fPIC -x c -o work/writer/writer.so - <<-'C'
		#include <unistd.h>
		static char data[1 << 20];
		void *writer(void *fd) { while (write((long)fd, data, sizeof(data)) > 0); return 0; }
	C
	start '-n n1' 'import ctypes, os, select
libc, thread, (near, far) = ctypes.CDLL(None), ctypes.c_ulong(), os.pipe()
libc.pthread_create(ctypes.byref(thread), None, ctypes.CDLL("../writer/writer.so").writer, ctypes.c_long(far))
select.select([near], [], [])' 'libc.pthread_cancel(thread); print(libc.pthread_join(thread, None))'
	here sh -ec "mosixctl freeze $job; mosixctl continue $job"
	ends_with 1 0
}
try "... and so does pthread_cancel()" cancelled

own_terminal() {
	start '-n n1' 'import os, tty; near, far = os.openpty(); tty.setraw(far); os.write(far, b"unread")' \
		'print(os.read(near, 9))' 'print(os.get_blocking(near), os.get_blocking(far))'
	refused 'a terminal that it has made holds unread data' mosixctl checkpoint "$job" saved
	go_on 1
	wait_for 60 here mosixctl checkpoint "$job" saved
	ends_with 2 $'b\'unread\'\nTrue True'
}
try "a checkpoint takes no data from a terminal that the job has made, which still blocks" own_terminal

# criu would write both lines again: the terminal would add a second carriage return, and echo once more.
unread_lines() {
	start '-n n1' "import os; near, far = os.openpty(); os.write(far, b'out\\n'); os.write(near, b'in\\nhalf')" \
		"print(os.read(near, 99)); os.write(near, b'\\177\\n'); print(os.read(far, 99), os.read(far, 99))"
	job_move "$name" n2
	ends_with 1 "b'out\\r\\nin\\r\\nhalf'"$'\n'"b'in\\n' b'hal\\n'"
}
try "a move carries such data as they are, with a half-typed line" unread_lines

closed_writer() {
	start '-n n1' "import os, select; near, far = os.openpty(); os.write(far, b'line\\n'); os.close(far)" 'print(os.read(near, 9))
assert select.select([near], [], [], 0)[0]
try: os.read(near, 9)
except OSError as e: print(e.strerror)'
	job_move "$name" n2
	ends_with 1 "b'line\\r\\n'"$'\nInput/output error'
}
try "... and their reader still learns that the writer has closed the terminal" closed_writer

# script(1) sends an end of file when its own input ends.
waiting_eof() {
	start '-n n1' "import os, select; near, far = os.openpty(); os.dup(far); os.write(near, b'\\4')" \
		'while select.select([far], [], [], 0)[0]: print(os.read(far, 9))'
	wait_for 60 here mosixctl checkpoint "$job" saved
	job_move "$name" n2
	ends_with 1 "b''"
}
try "an end of file that waits there survives a checkpoint and a move" waiting_eof

unopened() {
	start '-n n1' "import os; near = os.posix_openpt(os.O_RDWR); os.unlockpt(near); os.write(near, b'in\\n')" \
		'far = os.open(os.ptsname(near), os.O_RDWR | os.O_NOCTTY)' 'print(os.read(far, 9))'
	refused 'has not opened the other end of a terminal' mosixctl migrate "$job" n2
	go_on 1
	job_move "$name" n2
	ends_with 2 "b'in\\n'"
}
try "a job stays until it has opened the other end of such a terminal, which may hold input" unopened

campaign || exit 0

stopped() {
	start '-n n1' "import os; near, far = os.openpty(); os.write(near, b'\\23in\\n'); os.read(far, 9)" \
		"os.write(near, b'\\21'); print(os.read(near, 9))" pass
	refused 'takes no output, as after Ctrl-S' mosixctl migrate "$job" n2
	go_on 1
	job_move "$name" n2
	ends_with 2 "b'in\\r\\n'"
}
try "... and while Ctrl-S holds back an echo" stopped

try "a writev() to a pipe goes on through moves" moved pipe 'os.writev(far, pieces)'
try "... and so does a sendmsg()" moved socket 'socket.socket(fileno=far).sendmsg(pieces)'
try "the write of a static program goes on through freezes" static_program frozen
try "... even while another process waits in vfork()" static_program frozen 1
try "... and so does a writev() to a terminal" frozen terminal 'os.writev(far, pieces)'

whole_message() {
	start '-n n1' "import os, select, socket; near, far = socket.socketpair(); near.send(b'one')
if not os.fork(): near.close(); print(far.recv(6, socket.MSG_WAITALL)); exit()
while select.select([far], [], [], 0)[0]: pass" "near.send(b'two'); near.close(); os.wait()"
	job_move "$name" n2
	ends_with 1 "b'onetwo'"
}
try "recv() with MSG_WAITALL still waits for all" whole_message

endless_input() {
	start '-n n1' "import os; zero = os.open('/dev/zero', os.O_RDONLY)
if not os.fork():
    while not os.path.exists('end'): assert len(os.read(zero, 32 << 20)) == 32 << 20
    os._exit(0)" "open('end', 'w'); print(os.wait()[1])"
	here sh -ec "for i in 1 2 3 4 5; do mosixctl freeze $job; mosixctl continue $job; done"
	job_move "$name" n2
	ends_with 1 0
}
try "a long read() of /dev/zero stays whole" endless_input

full_terminal() { # WRITTEN-END DATA READ-END
	start '-n n1' "import os, termios; near, far = os.openpty()
modes = termios.tcgetattr(far); modes[3] &= ~termios.ECHO; termios.tcsetattr(far, termios.TCSANOW, modes)
data = $2; os.write($1, data)" "while data: piece = os.read($3, 9999); assert data.startswith(piece); data = data[len(piece):]" pass
	refused 'a terminal that it has made holds unread data' mosixctl migrate "$job" n2
	go_on 1
	job_move "$name" n2
	ends_with 2 ''
}
try "a move waits for the reader of a terminal that holds much" full_terminal far "b'x' * 3000" near
try "... or that a long line has filled" full_terminal near "b'short\\n' + b'x' * 4090 + b'\\n'" far

job_control() { # COMMAND WARNINGS OBSTACLES
	start '-n n1' "import os, pty; pid, near = pty.fork(); seen = b''
if not pid: os.execlp('bash', 'bash', '-c', '$1')
while b'ready' not in seen: seen += os.read(near, 99)" pass
	assert_eq "$(here mosixctl explain "$job" | grep -c 'on a terminal that the job has made')" "$3"
	job_move "$name" n2
	ends_with 1 ''
	assert_eq "$(grep -c 'loses /dev/tty and job control' "$test_tmp/err")" "$2"
}
try "the user learns that a shell below the leader of such a terminal loses its job control" \
	job_control 'PS1=ready bash --norc -i; :' 1 1
try "... and so does a background process" job_control 'set -m; sleep 600 & echo ready; wait' 1 1
try "... but a session with one group is still balanced" job_control 'sleep 600 & echo ready; wait' 1 0
try "... and a leader alone causes no warning" job_control 'echo ready; read -r' 0 0

bare_leader() {
	start '-n n1' "import os, pty, signal; closed, close = os.pipe(); pid, near = pty.fork()
if not pid: os.closerange(0, 999); signal.pause()
os.close(close); os.read(closed, 1)" 'os.kill(pid, 9); os.wait()'
	refused 'controls a terminal but has no open descriptor' mosixctl park "$job"
	refused 'controls a terminal but has no open descriptor' mosixctl checkpoint "$job" saved
	ends_with 1 ''
}
try "a job is not saved if criu could not restore the leader of such a terminal" bare_leader

bared_late() {
	local parker
	needs_fail_points
	start '-n n1' "import os, pty, signal; closed, close = os.pipe(); asked, ask = os.pipe(); pid, near = pty.fork()
if not pid: os.read(asked, 1); os.closerange(0, 999); signal.pause()" \
		"os.close(close); os.write(ask, b'.'); os.read(closed, 1)" 'os.kill(pid, 9); os.wait()'
	trap 'lab sh n1 rm -r /run/mosix-fail' EXIT
	test_number source/look-ms 600000 n1
	test_number ckpt/before-freeze pause n1
	refused 'controls a terminal but has no open descriptor' mosixctl park "$job" &
	parker=$!
	wait_for 60 lab sh n1 test -e /run/mosix-fail/ckpt.before-freeze.reached
	go_on 1
	lab sh n1 rm /run/mosix-fail/ckpt.before-freeze
	wait "$parker"
	ends_with 2 ''
}
try "... even if it closes its descriptors just before the freeze" bared_late

# The thread that the tether holds is the only reader.
pulled() {
	local server
	lab sh -u alice n1 python3 -c 'import socket; socket.create_server(("127.0.0.1", 7101)).accept()[0].send(b"home")' &
	server=$!
	wait_for 60 lab sh n1 sh -c 'ss -Hltn sport = 7101 | grep .'
	start '-n n2' "import os, socket; near, far = os.openpty(); os.write(far, b'ready')" \
		'print(socket.create_connection(("127.0.0.1", 7101)).recv(9), os.read(near, 9))'
	ends_with 1 "b'home' b'ready'"
	wait "$server"
}
try "a job with unread data there comes home for a server" pulled

signalling() {
	start '-n n1' 'import fcntl, os; near, far = os.openpty(); fcntl.fcntl(near, fcntl.F_SETFL, os.O_ASYNC)' \
		'print(fcntl.fcntl(near, fcntl.F_GETFL) & os.O_ASYNC > 0)'
	wait_for 60 here mosixctl checkpoint "$job" saved
	ends_with 1 True
}
try "a checkpoint leaves O_ASYNC on such a terminal" signalling

# The worker waits until criu has changed the terminal, and then fails or is killed.
failed_move() { # POINT [NODE-WHOSE-WORKER-IS-KILLED]
	local mover
	needs_fail_points
	start '-n n1' "import os, select; near, far = os.openpty(); os.write(near, b'\\4'); os.write(far, b'x'); os.dup2(far, 9)" \
		'print(os.get_blocking(near), os.get_blocking(far), os.read(near, 9).decode())
while select.select([far], [], [], 0)[0]: print(os.read(far, 9))'
	trap 'lab sh n1 rm -r /run/mosix-fail' EXIT
	test_number ckpt/last-round-sent pause n1
	test_number "$1" error n1
	here mosixctl migrate "$job" n2 &
	mover=$!
	wait_for 60 lab sh n1 sh -c 'grep -q "^flags:.*4...$" "/proc/$(pgrep -nf "^python3 ../stages")/fdinfo/9"'
	if [ $# = 2 ]; then
		lab sh "$2" sh -c 'kill -KILL "$(pgrep -ox mosix-ckpt)"'
	else
		lab sh n1 rm /run/mosix-fail/ckpt.last-round-sent
	fi
	fails wait "$mover"
	ends_with 1 $'True True x\nb\'\''
}
try "a move that fails after its dump leaves such a terminal as it was" failed_move ckpt/frozen-again
try "... and so does one that fails during it" failed_move ckpt/dumping
try "... and one whose worker is killed" failed_move ckpt/dumping n1
try "... and one that the destination aborts" failed_move ckpt/dumping n2

# Two children hold the master, and the older one is killed after the guest has emptied the terminal.
dead_holder() {
	local mover
	needs_fail_points
	start '-n n1' "import os, signal; asked, ask = os.pipe(); told, tell = os.pipe()
if not os.fork():
    near, far = os.openpty(); os.write(far, b'unread'); os.set_blocking(near, False)
    if os.fork(): open('/proc/self/comm', 'w', buffering=1).write('holder\\n'); os.write(tell, b'.'); signal.pause()
    os.read(asked, 1); os.write(tell, os.read(near, 9)); os._exit(0)
os.close(tell); os.read(told, 1)" "os.write(ask, b'.'); print(os.read(told, 9))"
	trap 'lab sh n1 rm -r /run/mosix-fail' EXIT
	test_number ckpt/last-round-sent pause n1
	test_number ckpt/dumping error n1
	here mosixctl migrate "$job" n2 &
	mover=$!
	wait_for 60 lab sh n1 sh -c 'grep -q "^TracerPid:.[1-9]" "/proc/$(pgrep -o ^holder)/status" && pgrep -x criu'
	lab sh n1 sh -c 'kill -KILL "$(pgrep -o ^holder)"; rm /run/mosix-fail/ckpt.last-round-sent'
	fails wait "$mover"
	ends_with 1 "b'unread'"
}
try "... and one during which a holder of that terminal dies" dead_holder

failed_early() {
	needs_fail_points
	start '-n n1' "import os; near, far = os.openpty(); os.write(far, b'x'); os.set_blocking(near, False)" 'print(os.read(near, 9))'
	trap 'lab sh n1 rm -r /run/mosix-fail' EXIT
	test_number ckpt/seized error n1
	fails here mosixctl migrate "$job" n2
	ends_with 1 "b'x'"
}
try "... and one that fails before its dump" failed_early

closed() { # KIND STATUS
	start '-n n1' "$(begin "$1" | sed 's/^if not child: /&os.close(near); signal.signal(signal.SIGPIPE, signal.SIG_DFL); /')" \
		'os.close(near); print(os.waitstatus_to_exitcode(os.wait()[1]))'
	job_move "$name" n2
	ends_with 1 "$2"
}
try "a socket whose reader leaves gives the count so far, and no SIGPIPE" closed socket 1
try "... but a pipe gives SIGPIPE" closed pipe -13

# The filter kills its process for poll().
filtered() { # OPTION [CALL] [KIND]
	start "$1" "import ctypes, struct
code = ctypes.create_string_buffer(struct.pack('HBBI' * 4, 32, 0, 0, 0, 21, 0, 1, 7, 6, 0, 0, 1 << 31, 6, 0, 0, 0x7fff0000))
libc = ctypes.CDLL(None); libc.prctl(38, 1, 0, 0, 0)
assert libc.prctl(22, 2, struct.pack('HP', 4, ctypes.addressof(code))) == 0
$(begin "${3:-pipe}" "${2:-}")" "$piece" "$rest"
	here sh -ec "mosixctl freeze $job; mosixctl continue $job"
	go_on 1
	here sh -ec "mosixctl freeze $job; mosixctl continue $job"
	ends_with 2 0
}
try "a program with its own seccomp filter goes on without poll()" filtered -nn1
try "... also in writev()" filtered -nn1 'os.writev(far, pieces)'
try "... also in sendmsg()" filtered -nn1 'socket.socket(fileno=far).sendmsg(pieces)' socket
try "... also without a tether" filtered '-nn1 --no-tether'
try "... and in a job that has no filter of MOSIX" filtered -h

saved() {
	start '-n n2' "$(begin pipe)" "$piece" "$rest"
	wait_for 60 here mosixctl park "$job"
	here mosixctl migrate "$job" n3
	go_on 1
	wait_for 60 here mosixctl checkpoint "$job" saved
	ends_with 2 0
	assert_eq "$(here mosix-run -n n1 --restore saved)" 0
}
try "it goes on after parking, a checkpoint and its restore" saved

to_caller() {
	local i
	new_directory
	here mosix-run -J "$name" -n n1 python3 -uc 'print("x" * (40 << 20))' </dev/null |
		{ for i in {1..12}; do
			head -c $((1 << 20))
			job_move "$name" n$((i % 3 + 1)) >&2
		done && cat; } | wc -c >"$test_tmp/count"
	assert_eq "$(<"$test_tmp/count")" $(((40 << 20) + 1))
}
try "python3 -u loses nothing of a long line, at home and away" to_caller
