#!/bin/bash
# Checks the files and pipes that a child shares with its family (doc/families.md). it/idioms combines them at random.
# everyday: a shared output file stays a file, also in moves; readers of one pipe and users of a named pipe lose nothing
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/jobs.sh
. "${0%/*}/jobs.sh"
# shellcheck source=test/it/family.sh
. "${0%/*}/family.sh"
lab_need 3
needs_fail_points
unbalanced

# gives WANTED: runs the script on standard input with "family". There "spread SCRIPT" runs a family in which "far SCRIPT"
# and "far-python SCRIPT" run on n2, and "move NODE" moves the only child.
gives() {
	assert_eq "$(cat <(cat <<-'SH'
		spread() { mosix-run --spread --on n2 --send 'far*' bash -c "$1; exit"; }
		move() { mosixctl migrate -q "$(mosixctl ps --tree --json | python3 -c 'import json, sys
		print(*[j["job"] for j in json.load(sys.stdin)["jobs"] if j["parent"]])')" "$1"; }
		program far <<<'eval "$1"'
		program far-python /usr/bin/python3 <<<'import fcntl, os, select, sys, time; exec(sys.argv[1])'
	SH
	) - | family)" "$1"
}

# REDIRECTION leads to the file "out", and stands inside the family or outside it.
whole() { # BYTES INSIDE OUTSIDE
	gives "9 of 9" <<-SH
		program writers <<'END'
		for x in a b c; do far-python "
		open('\$x', 'w')
		while not all(map(os.path.exists, 'abc')): time.sleep(0.01)
		for i in range(3): os.writev(1, [b'\$x' * $1, b'\\\\n']) if i else os.write(1, b'\$x' * $1 + b'\\\\n')" & done; wait
		END
		spread 'writers $2' $3
		python3 -c 'print(sum(len(l) == $1 + 1 and len(set(l)) == 2 for l in open("out")), "of 9")'
	SH
}
try "records of three children stay whole" whole 70000 '>out' ''
try "... even if the kernel passes them in parts" whole 5000000 '>out' ''
try "... and in the root's own output with 2>&1" whole 70000 '' '>out 2>&1'
try "... and in its standard error alone" whole 70000 '>&2' '2>out'
try "... and in an output that a running process has too" whole 70000 '' '>out & wait $!'

# The child is the only process of the job that has the file, but the script writes there too.
root_shares() {
	gives $'script\nfile away\nscript\nend' <<-'SH'
		program steps <<<'[ -f /dev/stdout ] && echo file $(where); : >ready; await go; echo end'
		{ echo script; spread '(await closed; exec far ". steps") & exec >&-; : >closed; wait' & await ready; echo script; : >go; wait $!; } >out
		cat out
	SH
}
try "a child shares the offset of its root's caller" root_shares

is_file() {
	gives $'away\nfile of 5\nread 15\nfirst\nsecond\nthird' <<-'SH'
		spread 'far "where; [ -f /dev/stdout ] && echo file of \$(stat -Lc%s /proc/\$\$/fd/1); echo read \$(wc -c <out)" >out 2>&1'
		spread '{ far "echo first; echo second >&2; : >written; await go" & await written; echo third; : >go; wait; } >>out 2>>out'
		cat out
	SH
}
try "it looks like a file, and a write is in it when it returns" is_file

full_disk() {
	on_exit "lab sh n1 sh -c 'umount /srv/small; rmdir /srv/small'"
	lab sh n1 sh -c 'mkdir -p /srv/small; mount -t tmpfs -o size=64k,mode=777 small /srv/small'
	gives $'65536\n28' <<-'SH'
		spread 'far-python "
		said = open(\"said\", \"w\"); print(os.write(1, bytes(99999)), file=said)
		try: os.write(1, b\"x\")
		except OSError as e: print(e.errno, file=said)" >/srv/small/out 2>&1; cat said'
	SH
}
try "the writer learns of a full disk" full_disk

opened_again() {
	gives $'would write there before the end\nnew long line' <<-'SH'
		spread 'far "echo the long line; exec 5<>/dev/stdout; : >ready; await go; echo -n new >&5; exec 5>&-; : >closed; await end" >out 2>&1' &
		await ready; move n1 2>&1 | grep -o 'would write there before the end'
		: >go; await closed; move n1; cat out; : >end; wait
	SH
}
try "/dev/stdout has an offset of its own, and the child moves when it is closed" opened_again

needs_home() {
	gives $'first\nsecond\nhi' <<-'SH'
		mkfifo pipe
		spread '{ far "exec >/dev/stderr; echo first; echo hi >pipe; echo second" & cat pipe >got; wait; } 2>out'; cat out got
	SH
}
try "... or when it needs its home" needs_home

# PROGRAM writes "out" as it would without MOSIX.
as_plain() { # PROGRAM
	gives '' <<-SH
		{ seq 9000; head -c 1M /dev/zero; echo x; } | tee data | xz -1 >data.xz
		bash -c '$1'; mv out plain; spread '$1'; cmp out plain; stat -c %a out plain | uniq -u
	SH
}
try "xz leaves holes in a file that it shares for appending" as_plain 'echo x >out; { far "xz -dc data.xz"; echo end; } >>out 2>&1'
try "chmod changes the present mode" as_plain '{ far "chmod +x /dev/stdout"; } >out 2>&1'
try "cp -p sets the mode and the time" as_plain '{ far "cp -p data /dev/stdout" || echo failed; } >out 2>&1'

clears_append() {
	gives $((8 * 2688895)) <<-'SH'
		seq 400000 | xz -0 >data.xz
		spread 'seq 8 | xargs -P4 -I@ far "xz -dc data.xz" >>out 2>&1'; stat -c %s out
	SH
}
try "several that clear O_APPEND share one offset" clears_append

small_pieces() {
	gives 90 <<-'SH'
		spread 'for x in a b c; do far-python "
		open(\"$x\", \"w\")
		while not all(map(os.path.exists, \"abc\")): time.sleep(0.01)
		for i in range(30): os.writev(1, [b\"$x\" * 10] * 600 + [b\"\\n\"])" & done >out; wait'
		grep -cE '^(a{6000}|b{6000}|c{6000})$' out
	SH
}
try "a record of many small pieces stays whole" small_pieces

root_seeks() {
	gives $'start\nnew\nend\nmosix-run' <<-'SH'
		{ echo start; mosix-run --spread python3 -c 'import os; os.write(1, b"old\n"); os.lseek(1, -4, 1); os.write(2, b"new\n")'
			echo end; } >out 2>&1
		mosix-run --spread -v true >said 2>&1; cat out; grep -om1 ^mosix-run said
	SH
}
try "a root seeks in its output after 2>&1, and the messages of mosix-run follow" root_seeks

own_output() {
	gives 1 <<-'SH'
		echo word >in; mosix-run --spread --on n2 --send grep bash -c 'echo word; grep -h word in out 2>said; exit' >out || true
		grep -c 'also the output' said
	SH
}
try "grep knows its own output" own_output

restored() { # INSIDE OUTSIDE AT-THE-RESTORE
	gives 'a b c d e' <<-SH
		spread '{ echo a; far "echo b; : >ready; await go; echo c; echo d"; echo e; } $1' $2 &
		await ready; job=\$(mosixctl ps -o job,state | awk '\$2 == "running" { print \$1; exit }')
		mosixctl checkpoint -q \$job saved; { mosixctl kill -KILL \$job >/dev/null; wait; } 2>/dev/null; : >go
		mosix-run --restore saved $3; grep -x . out | xargs
	SH
}
try "a restored child goes on at the family's offset" restored '>out' '2>said' ''
# The shell around mosix-run writes "Killed" to that file.
try "... also in the root's output" restored '' '>out 2>&1' '--overwrite >>out 2>&1'

moves() {
	gives same <<-'SH'
		spread '{ far-python "
		n = 0; open(\"ready\", \"w\")
		while not os.path.exists(\"end\"): n += 1; os.write(1 + n % 2, b\"%d\\n\" % n)
		open(\"count\", \"w\").write(str(n))"; echo last; } >out 2>&1' &
		await ready
		for node in n1 n2 n1 n2; do move $node; done
		: >end; wait; { seq "$(<count)"; echo last; } | cmp - out && echo same
	SH
}
try "a child moves while it writes without a pause" moves

stopped_deputy() {
	gives '' <<-'SH'
		spread 'far "echo \$\$ >pid; : >ready; while :; do echo x; done" >out 2>&1 & await ready
			kill -STOP $!; { env kill -q 0 -s KILL $!; wait; } 2>/dev/null' 2>/dev/null
	SH
	wait_for 10 no_leftovers
}
try "a writer ends when its deputy is killed" stopped_deputy

split_part() {
	gives 50 <<-'SH'
		spread '( { until [ $(where) = away ]; do for ((i = 0; i < 50000; i++)); do :; done; done; seq 50; } >part 2>&1; wc -l <part )'
	SH
}
try "a subshell that is split off finds what it has written" split_part

split_errors() { # REDIRECTION
	gives 'a b c' <<-SH
		program busy <<<'until [ \$(where) = away ]; do for ((i = 0; i < 50000; i++)); do :; done; done'
		spread 'echo a >&2; (. busy; echo b >&2); echo c >&2' $1; xargs <out
	SH
}
try "a subshell with the root's standard error is split off" split_errors '2>out'
try "... also if it appends" split_errors '2>>out'
try "... or has a further file of its caller" split_errors '2>>out 3>&2 4>other & wait $!'
try "... or if a running process shares both outputs" split_errors '>out 2>&1 & wait $!'

split_appends() {
	gives 'a b c' <<-'SH'
		spread '( until [ $(where) = away ]; do for ((i = 0; i < 50000; i++)); do :; done; done
			echo a; echo b >>out; echo c )' >>out 2>&1; xargs <out
	SH
}
try "... and goes on appending" split_appends

readers() { # HOW-TO-READ
	gives $'away\naway\naway\nsame' <<-SH
		cat >worker.py <<'END'
		os.system("where >&2"); open(sys.argv[2], "w"); copy = os.dup(3)
		while not all(map(os.path.exists, "abc")): time.sleep(0.01)
		while True:
		    with open("lock", "w") as lock:
		        fcntl.flock(lock, fcntl.LOCK_EX)
		        item = $1
		    if not item: break
		    os.write(1, item); time.sleep(0.01)
		END
		spread 'seq 100 159 | { for x in a b c; do far-python "\$(<worker.py)" \$x & done; wait; } 3<&0' | sort | cmp - <(seq 100 159) && echo same
	SH
}
try "workers that share a pipe under a lock get each item once" readers 'os.read(copy, 4)'
try "... also if they poll" readers 'b"".join(select.select([copy], [], []) and os.read(copy, 1) for _ in range(4))'

polls() {
	gives $'away\nhome\n1\n2\n3' <<-'SH'
		spread '{ await late; seq 3; } | { far "where; read -t 0.1 x; where; : >late; read x; echo \$x; : >ready; await go; read x; echo \$x"; cat; }' &
		await ready; move n2; : >go; wait
	SH
}
try "a child that polls a shared pipe gets that pipe at home, and can leave again" polls

closes() { # READ WHERE
	gives "$2" <<-SH
		spread '{ await late; yes; : >done; } | { far "$1; : >late; exec <&-; await done; where" <&0 & await late; exec <&-; wait; }'
	SH
}
try "... and its writer notices when the child closes it" closes 'read -t 0.1 x' home
try "... also if the child has never read" closes : away

stops() {
	gives $'21\n22' <<-'SH'
		cat >parent.py <<'END'
		import os, signal, subprocess
		child = subprocess.Popen(["far", ": >ready; await go"], process_group=0, stdin=subprocess.DEVNULL)
		subprocess.run(["await", "ready"])
		for number in signal.SIGTTIN, signal.SIGTTOU:
		    child.send_signal(number); print(os.WSTOPSIG(os.waitpid(child.pid, os.WUNTRACED)[1]))
		    child.send_signal(signal.SIGCONT); os.waitpid(child.pid, os.WCONTINUED); subprocess.run(["sleep", "1"])
		open("go", "w"); child.wait()
		END
		spread 'python3 parent.py'
	SH
}
try "SIGTTIN and SIGTTOU stop a child" stops

named_pipe() {
	gives '1 2 3 4 5' <<-'SH'
		mkfifo pipe
		spread 'far "for i in {1..5}; do until read x; do sleep 0.02; done; echo \$x; done <pipe" &
			for i in 1 2 3; do far "echo $i >pipe" & done; echo 4 >pipe & echo 5 >pipe; wait' | sort | xargs
	SH
}
try "children on one node do not meet in its copy of a named pipe" named_pipe

stays_at_pipe() {
	gives $'named pipe\n1\n2' <<-'SH'
		mkfifo pipe
		spread 'far "{ cat; : >ready; await sent; cat; } <pipe" & echo 1 >pipe; await go; echo 2 >pipe; : >sent; wait' >out &
		await ready; { move n2 2>&1 || true; } | grep -o 'named pipe'; : >go; wait; cat out
	SH
}
try "a child that has a named pipe open stays at home" stays_at_pipe
