#!/bin/bash
# Checks what a job inherits from its caller where it cannot be the same as without MOSIX, and across moves and
# checkpoints. it/differential covers the rest.
# wide: descriptors that cannot travel; further pipes in moves and checkpoints; processes that a program leaves
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
lab_need 2
unbalanced

# script: runs the bash script on standard input as alice, in an empty directory, and prints all its output
script() {
	# shellcheck disable=SC2016
	lab sh -u alice n1 timeout 200 bash -ec 'cd "$(mktemp -d -p ~)"
		trap "rm -r $PWD; jobs -rp | xargs -r kill 2>/dev/null || true" EXIT
		await() { until [ -e "$1" ]; do sleep 0.02; done; }
		move() { until mosixctl migrate "$@" >/dev/null 2>&1; do kill -0 "$1"; done; }
		save() { while [[ $(mosixctl ps -o state) = *starting* ]]; do :; done; mosixctl checkpoint "$@" >/dev/null; }
		export waits=": >ready; until [ -e go ]; do sleep 0.02; done"
		eval "$0"' "$(cat)" 2>&1 </dev/null
}

real_socket() {
	local out
	out=$(script <<-'SH'
		python3 -c 'import os, socket, subprocess, time
		a, b = socket.socketpair()
		job = subprocess.Popen(["mosix-run", "-v", "-b", "sh", "-c", f"echo ping >&{b.fileno()}; head -n 1 <&{b.fileno()}"],
		                       pass_fds=[b.fileno()])
		b.close()
		print(a.recv(9), flush=True)
		subprocess.run(["mosixctl", "migrate", str(job.pid), "n2"])
		a.send(b"pong\n")
		assert a.recv(9) == b"" and job.wait() == 0'
	SH
	)
	assert_match "$out" "the job stays on this node, because descriptor 4 cannot travel"
	assert_match "$out" "b'ping.*stays at home, because it has inherited descriptor 4.*pong"
}
try "a socket keeps the job at home, which gets the socket itself" real_socket

real_lock() {
	assert_eq "$(script <<-'SH'
		(flock 9; exec mosix-run sh -c "$waits; flock -u 9; : >free; until [ -e end ]; do sleep 0.02; done") 9>lock &
		await ready; flock -n lock true || echo held
		: >go; await free; flock -n lock echo free
		: >end; wait $!
	SH
	)" $'held\nfree'
}
try "a job can give up a lock that it has inherited" real_lock

jobserver() {
	assert_eq "$(script <<-'SH'
		printf 'all:\n\t+@mosix-run $(MAKE) a b\na b:\n\t@: >$@; until [ -e a -a -e b ]; do sleep 0.02; done\n' >Makefile
		make -s -j3 --jobserver-style=pipe; echo [ab]
	SH
	)" 'a b'
}
try "a make below make shares its jobserver" jobserver

cannot_travel() {
	local out
	out=$(script <<-'SH'
		mosix-run -n n2 sh -c 'ls /proc/$$/fd; :' 3<>file 4<file 5<. | xargs
		mosix-run -n n2 --close-fds sh -c 'ls /proc/$$/fd; :' 3<>file 4<file | xargs
		mosix-run -n n1 sh -c 'ls /proc/$$/fd; :' 3<>file | xargs
	SH
	)
	assert_eq "$out" "mosix-run: the job does not get descriptor 3, 5, which cannot leave this node; --close-fds silences this
0 1 2 4
0 1 2
0 1 2 3"
}
try "a job that must start elsewhere goes without such a descriptor, and the user is told" cannot_travel

many() {
	assert_eq "$(script <<-'SH'
		eval "mosix-run cat $(seq -f '<(echo %g)' 40 | xargs)" | sha1sum | cmp - <(seq 40 | sha1sum)
		for i in $(seq 250); do exec {fd}</dev/null; done
		mosix-run true || echo $?
	SH
	)" $'mosix-run: a job can inherit 249 descriptors above 2 at most; close some, or use --close-fds\n125'
}
try "more pipes than the link has streams keep the job at home; too many descriptors are refused" many

moves() {
	assert_eq "$(script <<-'SH'
		seq 300000 >file
		{
			mosix-run -n n2 bash -c "read a; read b <&3; echo \$a \$b; seq 20000 >&4; $waits
				read a; echo \$a; sha1sum <&3; seq 20001 90000 >&4" 3< <(seq 300000) 4> >(await go; sha1sum >sum; : >done) &
			await ready; move $! n1; move $! n2; move $! n1
			: >go; wait $!; read -r next; echo "$next"
		} <file <&0 | cmp - <(echo 1 1; echo 2; seq 2 300000 | sha1sum; echo 3)
		await done; seq 90000 | sha1sum | cmp - sum; echo same
	SH
	)" same
}
try "further pipes and a shared file keep their places in moves" moves

whole_writes() {
	assert_eq "$(script <<-'SH'
		for c in a b; do
			mosix-run -n n2 python3 -c 'import os, select, sys
		for i in range(3000):
		    if not select.select([], [1], [], 0.5)[1]: open(sys.argv[1], "w").close()
		    os.write(1, sys.argv[1].encode() * 299 + b"\n")' $c &
			echo $! >$c.pid
		done | { await go; dd bs=512 status=none; } | grep -cxE 'a{299}|b{299}' &
		for c in a b; do await $c; move "$(cat $c.pid)" n1; done
		: >go; wait $!
	SH
	)" 6000
}
try "small writes that wait for a slow reader stay whole in a move" whole_writes

# takes_turns SOURCE: SOURCE gives the lines from 1 to 9 to the command that follows it.
takes_turns() {
	assert_eq "$(script <<-SH
		seq 9 >list
		$1 { mosix-run -n n2 sh -c "read x; echo \\\$x; \$waits; read x; echo \\\$x" <&0 &
			await ready; read -r x; echo "\$x"; move \$! n1; : >go; wait \$!; cat; } ${2:-} | xargs
	SH
	)" '1 2 3 4 5 6 7 8 9'
}
try "a job and another process take turns at one open file" takes_turns '' '<list'
try "and at one pipe" takes_turns 'cat list |'

# The records of each worker are in order, and together they are the input.
workers() {
	assert_eq "$(script <<-SH
		seq 1000000 1020000 >list
		work() {
			for n in 1 2 2; do mosix-run -n n\$n dd bs=64 status=none of=\$((++i)).part <&0 & ((++i)); done
			dd bs=8 status=none of=0.part; wait
		}
		$1
		for part in *.part; do sort -c \$part; done; sort *.part | cmp - list && echo whole
	SH
	)" whole
}
try "workers divide a file among them without a lock" workers 'work <list'
try "and a pipe that a slow writer fills" workers 'dd bs=8 status=none <list | work'

large_reads() {
	assert_eq "$(script <<-'SH'
		seq 1000000 1300000 >list
		cat list | { for n in 1 2; do mosix-run -n n$n dd bs=128k status=none of=$n.part <&0 & done; wait; }
		cat *.part | fold -w1 | sort | cmp - <(fold -w1 list | sort) && echo whole
	SH
	)" whole
}
try "and a full pipe, with long reads" large_reads

# two_readers SOURCE...: as for takes_turns
two_readers() {
	assert_eq "$(script <<-SH
		seq 1000000 1004000 >list
		echo 'while b := __import__("os").read(0, 64): print(b.decode(), end=""); __import__("time").sleep(0.001)' >slow.py
		$1 { mosix-run -n n2 bash -c 'python3 slow.py >a.part <&0 & python3 slow.py >b.part; wait' <&0 &
			python3 slow.py >c.part; wait \$!; } ${2:-}
		sort *.part | cmp - list && echo whole
	SH
	)" whole
}
try "two processes of one job share a file with a third" two_readers '' '<list'
try "and a pipe" two_readers 'dd bs=64 status=none <list |'

given_up() {
	assert_eq "$(script <<-'SH'
		{ await ready; seq 3; sleep 0.2; : >go; } | {
			mosix-run -n n2 sh -c "timeout 0.2 cat; dd iflag=nonblock 2>/dev/null; $waits" <&0 & sleep 1000 <&0 &
			wait -n; xargs; kill $!; }
	SH
	)" '1 2 3'
}
try "a read that the job has given up takes no later input" given_up

interrupted_claims() {
	assert_eq "$(script <<-'SH'
		seq 1000000 1006000 >list
		dd bs=8 status=none <list | { sleep 1000 <&0 & idle=$!
			mosix-run -n n2 bash -c 'dd bs=8 status=none <&0 & : >ready
				while kill -STOP $! && sleep 0.01 && kill -CONT $!; do sleep 0.03; done 2>/dev/null' <&0 >copy &
			await ready; save $! first 2>warnings; move $! n1; wait $!; kill $idle; }
		cmp list copy && echo whole
	SH
	)" whole
}
try "stops, a checkpoint and a move do not disturb its claims" interrupted_claims

left_alone() {
	assert_eq "$(script <<-'SH'
		seq -f line-number-%g 1000 1199 >list
		for rest in : 'await go'; do
			rm -f ready go
			{ cat list; $rest; } | { mosix-run -n n2 sh -c "$waits; while read x; do echo \$x; done" <&0 >out &
				await ready; for _ in {1..100}; do read -r _; done; : >go; wait $!; }
			tail -100 list | cmp - out && echo same
		done
	SH
	)" $'same\nsame'
}
try "a job goes on behind a reader that has finished" left_alone

killed_reader() {
	assert_eq "$(script <<-'SH'
		yes | { sleep 1000 <&0 & mosix-run -n n2 sh -c 'timeout 0.2 cat >/dev/null; echo done'; kill $!; }
	SH
	)" 'done'
}
try "it is no failure if a process of the job is killed while it reads" killed_reader

second_writer() {
	assert_eq "$(script <<-'SH'
		mkfifo pipe; { echo a >pipe; await ready; echo b >pipe; : >go; } &
		mosix-run -n n2 sh -c "$waits; xargs" <pipe
	SH
	)" 'a b'
}
try "a named pipe does not end before the job has read it" second_writer

shared_restore() {
	assert_eq "$(script <<-'SH'
		seq 9 | { mosix-run -n n2 sh -c "read x; $waits; cat" <&0 >first & await ready; save $! saved; kill $!; wait; }
		: >go; seq 9 | mosix-run --restore saved 2>/dev/null | xargs
	SH
	)" '2 3 4 5 6 7 8 9'
}
try "a restore skips what a job has claimed" shared_restore

shared_file() {
	assert_match "$(script <<-'SH'
		seq 9 >list
		{ mosix-run bash -c "exec 5<&0; $waits; read -u 5 x" <&0 & await ready; read -r x; : >go; wait $! || echo $?; } <list
	SH
	)" 'another process has read too; if they are to share a file at the same time.*125$'
}
try "the user is told if the job has read the same bytes through a duplicate" shared_file

checkpoint() {
	assert_eq "$(script <<-'SH'
		mosix-run sh -c "read a <&3; $waits; read b <&3; echo \$a \$b >&4; echo end" 3< <(seq 5) 4> >(cat) &
		await ready; save $! saved; { mosixctl kill -KILL $!; wait $!; } 2>/dev/null || true
		: >go
		mosix-run -n n2 --restore saved 3< <(seq 5) 4>result; cat result
		mosix-run --restore saved 3< <(seq 5)
	SH
	)" "end
1 2
mosix-run: the job does not get descriptor 4, which it had when it was saved; --close-fds silences this
end"
}
try "a restored job goes on with the pipes that it is given" checkpoint

# The remover stays: a restore warns if a process that has ended, and so may have been the job, has removed its file.
restored_output() { # COMMAND-BEFORE-CHECKPOINT DESCRIPTOR
	assert_eq "$(script <<-SH
		mosix-run -n n1 sh -c "test -f /dev/stdout && exec 3>>/dev/stdout && \$waits && echo b && echo c >&$2" >first &
		await ready; $1; save \$! saved; kill -9 \$!; wait \$! 2>/dev/null || true
		perl -e 'unlink "first"; sleep' & until [ ! -e first ]; do sleep 0.02; done
		mosix-run -n n2 --restore saved >second &
		move \$! n1; save \$! again; : >go; wait \$!
		mosix-run --restore again | cat second - | xargs; ls -A | xargs
	SH
	)" $'b c b c\nagain go ready saved second'
}
try "a restored job writes to its new output, not to the file that it had" restored_output : 3
try "even if it was saved on another node" restored_output 'move $! n2' 3
try "or if that file was deleted" restored_output 'rm first; move $! n2' 1

same_output() {
	assert_eq "$(script <<-'SH'
		mosix-run -n n1 sh -c "echo .... body; $waits; perl -e 'seek STDOUT, 0, 0 or die; print qw(head)'" >first &
		await ready; save $! saved; { mosixctl kill -KILL $!; wait $!; } 2>/dev/null || true
		mosix-run -n n2 --restore saved --same-output >second &
		move $! n1; : >go; wait $!; cat first second
	SH
	)" "head body"
}
try "with --same-output it goes on in its file, and can seek there" same_output

same_output_refused() { # OPTION MESSAGE
	assert_match "$(script <<-SH
		mosix-run -n n2 $1 sh -c "echo a; \$waits; echo b" >first &
		await ready; save \$! saved; : >go; wait \$!
		for n in n1 n2; do mosix-run -n \$n --restore saved --same-output --overwrite >first || echo \$? \$(wc -c <first); done
	SH
	)" "$2.*125 0.*$2.*125 0$"
}
try "but not if the file was emptied" same_output_refused "" "has become shorter"
try "or if the job had a pipe" same_output_refused --pipe-output "did not write a file"

piped_output() {
	assert_eq "$(script <<-'SH'
		kind='stat -Lc %F /dev/stdout'
		mosix-run -n n2 $kind >a; mosix-run --pipe-output $kind >b; mosix-run -n n2 $kind >c 2>&1; cat a b c
	SH
	)" $'regular empty file\nfifo\nregular empty file'
}
try "only --pipe-output gives the job a pipe for a file" piped_output

# The first file of each new tmpfs has the same inode number.
namesake() {
	trap 'lab sh n1 sh -c "sed -i s/^#strict/strict/ /etc/mosix/mosixd.conf; systemctl reload mosixd"' EXIT
	lab sh n1 sh -c 'sed -i s/^strict/#strict/ /etc/mosix/mosixd.conf; systemctl reload mosixd' # admits the caller
	on_exit 'lab sh n1 sh -c "umount -l /srv/namesake; rmdir /srv/namesake"'
	assert_eq "$(lab sh n1 sh -ec 'mount -m -t tmpfs tmpfs $0; echo other >$0/file
		unshare -m bash -ec "mount -t tmpfs tmpfs $0; for n in n1 n2; do mosix-run -n \$n echo \$n >>$0/file; done
			mosix-run -n n2 cat <$0/file"; cat $0/file' /srv/namesake | xargs)" "n1 n2 other"
}
try "a job does not take a file of the same name and number for its caller's" namesake

overwritten_output() {
	assert_match "$(script <<-'SH'
		env --default-signal python3 -c 'import os, signal, subprocess, sys
		signal.signal(signal.SIGUSR1, lambda *_: (os.write(1, b"handler"), open("go", "w")))
		sys.exit(subprocess.call(["mosix-run", "sh", "-c", os.environ["waits"] + "; echo job"]))' >log &
		await ready; kill -USR1 $!; wait $! || echo $?
	SH
	)" 'another process wrote to standard output while the job ran.*125$'
}
try "the user is told if a signal handler of the caller writes to the job's file" overwritten_output

named_timeout() {
	assert_eq "$(script <<-'SH' | xargs
		printf '%s\n' '#!/bin/bash' '"$@" & until [ -e ready ]; do :; done; echo caller; : >go; wait' >timeout
		chmod +x timeout
		./timeout mosix-run -n n2 sh -c "$waits; echo job" >log; cat log
		timeout 100 mosix-run -n n2 stat -Lc %F /dev/stdout >log; cat log
	SH
	)" "caller job regular empty file"
}
try "a caller that is only named timeout may write to that file too" named_timeout

killed_with_output() { # SIGN: "-" kills the whole process group
	assert_eq "$(script <<-SH
		echo 'echo \$\$ >pid; : >ready; while echo job; do sleep 0.02; done' >job
		env --default-signal sh -c 'mosix-run true; setsid mosix-run -n n2 sh job; echo next' >log 2>said &
		await ready; kill -KILL -- $1\$(cat pid); wait; tail -n 1 log; grep mosix-run said || true
	SH
	)" next
}
try "the caller of a killed mosix-run goes on in that file after the job" killed_with_output ''
try "even if it is killed with its process group" killed_with_output -

killed_with_parent() {
	assert_match "$(script <<-'SH'
		echo 'echo $PPID >pid; : >ready; while echo job; do sleep 0.02; done' >job
		env --default-signal sh -c 'mosix-run true; timeout 100 mosix-run -n n2 sh job; echo next' >log 2>said &
		await ready; deputy=$(pgrep -P "$(<pid)"); kill -KILL "$(<pid)"; wait; kill -KILL "$deputy"
		until grep -o 'killed before its job' said; do sleep 0.02; done
	SH
	)" '^killed before its job$'
}
try "the user is told if its parent is killed too, as by timeout -s KILL" killed_with_parent

leftovers() {
	assert_eq "$(script <<-'SH'
		mosix-run -n n2 sh -c 'nohup sleep 100 >/dev/null 2>&1 & exit 3' || echo $?
		mosix-run -n n1 --wait-all sh -c "(while kill -0 \$\$ 2>/dev/null; do sleep 0.02; done; $waits; echo late) & exit 4" &
		await ready; move $! n2; : >go; wait $! || echo $?
		rm ready go
		mosix-run --wait-all sh -c "(while kill -0 \$\$ 2>/dev/null; do sleep 0.02; done; $waits) & exit 5" &
		await ready; kill $!; wait $! || echo $?
	SH
	)" "mosix-run: the program has left processes running, which were killed; --wait-all waits for them
3
late
4
5"
}
try "mosix-run says when it kills what the program has left, and --wait-all waits for it" leftovers

placeholder_killed() {
	# shellcheck disable=SC2016
	assert_status 6 lab sh n1 bash -o pipefail -c '
		mosix-run -n n1 sh -c "echo; while [ -e /proc/\$PPID ]; do sleep 0.02; done; exit 6" |
			{ read -r && pkill -KILL -x mosix-parent; }'
}
try "a job survives the death of its parent's placeholder" placeholder_killed

usage() {
	local out
	out=$(script <<-'SH'
		program='b = bytearray(200 << 20); b[::4096] = bytes(len(b) >> 12)'
		mosix-run -v -n n2 python3 -c "$program"
		job=$(mosix-run -d python3 -c "$program"); mosixctl wait -q "$job"
		until mosixctl ps --ended -l | grep "^ *$job "; do sleep 0.02; done
		mosixctl wait --json "$job"
	SH
	)
	assert_match "$out" 'has used [0-9.]+ m?s of CPU time and at most 2[0-9.]{2,4} MiB of memory'
	assert_match "$out" 's +2[0-9.]{2,4} MiB .*"max_rss_bytes": 2[0-9]{8}'
}
try "-v and ps --ended report CPU time and peak memory" usage

typed_ahead() {
	requires "needs dev.tty.legacy_tiocsti = 1" grep -qx 1 /proc/sys/dev/tty/legacy_tiocsti
	assert_eq "$(script <<-'SH'
		for how in env 'mosix-run -n n1' 'mosix-run -n n2'; do python3 ~/type_ahead.py $how; done | uniq -c | xargs
	SH
	)" "3 shell: two, three."
}
lab push n1 "$test_dir/../payload/type_ahead.py" /home/alice/type_ahead.py
try "the keys that a job has not read reach the shell" typed_ahead

# Only a process with the terminal as its own may put keys into it.
keys_are_lost() {
	assert_eq "$(script <<<'python3 ~/type_ahead.py setsid -w mosix-run -n n2')" "shell: ee, lost."
}
try "mosix-run says so if the kernel does not take them back" keys_are_lost

real_standard() {
	assert_eq "$(script <<-'SH' | xargs
		printf 'aaa\nbbb\nccc\n' >f; mosix-run sh -c 'read x; echo YYY' <>f >&0; cat f
		mosix-run sha1sum <. 2>/dev/null || echo directory $?
		mosix-run cat 0>>f 2>/dev/null || echo direction $?
		mosix-run sh -c 'echo x >&2 || echo full' 2>/dev/full
		(flock 0; mosix-run flock -n 0 && echo own lock) <f
		python3 -c 'import socket, subprocess
		a, b = socket.socketpair(type=socket.SOCK_DGRAM); a.send(b"one"); a.send(b"two")
		subprocess.run("mosix-run dd bs=9 count=1 status=none".split(), stdin=b); print("", b.recv(9).decode())'
		mosix-run -n n2 true <. 2>&1 | grep -o 'is a directory'
	SH
	)" "aaa YYY ccc directory 1 direction 1 full own lock one two is a directory"
}
try "a standard descriptor that no pipe can replace keeps the job at home" real_standard

reset_input() {
	assert_match "$(script <<-'SH'
		python3 -c 'import socket, struct, subprocess
		server = socket.create_server(("127.0.0.1", 0)); client = socket.create_connection(server.getsockname())
		job = subprocess.Popen("mosix-run -n n2 cat".split(), stdin=client, stdout=subprocess.PIPE)
		peer = server.accept()[0]; peer.send(b"part\n"); job.stdout.readline()
		peer.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0)); peer.close(); print(job.wait())'
	SH
	)" $'Connection reset by peer\n125$'
}
try "an error that ends a job's input is no success" reset_input

harmless_ends() {
	assert_eq "$(script <<-'SH' | xargs
		python3 -c 'import os, pty, socket, subprocess
		a, b = socket.socketpair(); a.send(b"request\n")
		job = subprocess.Popen(["mosix-run", "sh", "-c", "read x; echo reply; until [ -e go ]; do sleep 0.02; done"], stdin=b, stdout=b)
		b.close(); a.recv(1); a.close(); open("go", "w"); print(job.wait(), flush=True)
		near, far = pty.openpty(); os.close(near)
		job = subprocess.Popen(["mosix-run", "-n", "n1", "sh", "-c", "cat; echo; exec sleep 99"], stdin=far, stdout=subprocess.PIPE)
		job.stdout.readline(); print(subprocess.call(["mosixctl", "migrate", "-q", str(job.pid), "n2"])); job.kill(); job.wait()'
	SH
	)" "0 0"
}
try "a client that leaves early is no such error, and a terminal that has hung up ties no job" harmless_ends
