#!/bin/bash
# Checks how the programs of a job with --spread leave at their start, and what ties them to their family.
# everyday: which programs leave; what they inherit; shared input, groups, orphans and pulls; crashes during a start
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/family.sh
. "${0%/*}/family.sh"
lab_need 3
needs_fail_points
unbalanced
lab sh n1 rm -rf /run/mosix/history

# gives WANTED: runs the script on standard input with "family". There "spread SCRIPT" runs a family whose children go to
# n2, and in which a program whose name begins with "far" always leaves.
gives() {
	assert_eq "$({ echo "spread() { mosix-run --spread --on n2 --send 'far*' bash -c \"\$1\"'; exit'; }"; cat; } | family)" "$1"
}

named() {
	gives $'home\naway\n7\n143' <<-'SH'
		program far <<<'eval "$1"'
		spread 'where; far where; far "exit 7"; echo $?; { far "kill \$\$"; } 2>/dev/null; echo $?'
	SH
}
try "a named program leaves, and its end reaches its parent" named

# KILL names the process, or with a minus its group.
dead_means_dead() { # KILL
	gives $'away\n137\nfree\nmine' <<-SH
		program far <<<'where; exec 9>lock; flock 9; : >ready; while :; do echo its >result; done'
		spread 'set -m; far & await ready; exec 8<lock; { kill -KILL -- $1\$!; wait \$!; } 2>/dev/null; echo \$?
			set +m; flock -n 8 && echo free; echo mine >result; mosix-run -n n2 true 8<&-; cat result'
	SH
}
try "a child that was killed and waited for holds no lock, and writes no more" dead_means_dead ""
try "... also if its whole group was killed" dead_means_dead -

killed_unread() {
	gives $'-9\n-9' <<-'SH'
		program far <<<': >$1; exec head -c $1 /dev/zero'
		program parent /usr/bin/python3 <<-'PY'
			import os, subprocess
			for size in "200000", "99999999999":
			    child = subprocess.Popen(["far", size], stdout=subprocess.PIPE)
			    subprocess.run(["await", size])
			    child.kill()
			    print(child.wait())
		PY
		spread parent 2>/dev/null
	SH
}
try "its parent sees the signal, even if it has not read the child's output" killed_unread

leftover() {
	gives $'first away\nbetween\nsecond\nlast' <<-'SH'
		program far <<<'eval "$1"'
		spread '{ far "(await go) & echo first \$(where)"; echo between; far "echo second; : >go; sleep 0.5"; echo last; } >log'
		cat log
	SH
}
try "a child's silent leftover does not disturb the offset that its relatives share" leftover

every_signal() {
	gives "$(printf '%s\n' PIPE XFSZ ABRT SEGV WINCH TTIN)" <<-'SH'
		program far <<<'trap "echo $1; exit" $1; : >$1; while :; do sleep 0.02; done'
		spread 'for name in PIPE XFSZ ABRT SEGV WINCH TTIN; do far $name & await $name; kill -$name $!; wait $!; done'
	SH
}
try "signals that a deputy could cause itself reach the child's handler" every_signal

# "heavy" computes for 180 ms. From 250 ms on, a split could take its first run away.
learns() {
	gives $'home\naway\nhome\nhome\nhome\nhome' <<-'SH'
		program heavy <<<'until read -ra s </proc/$$/stat; ((s[13] > 17)); do for ((i = 0; i < 999; i++)); do :; done; done; where'
		program parallel <<<'for i in 1 2; do timeout 0.6 sh -c "while :; do :; done" & done; wait; where'
		spread heavy; spread 'heavy; where; where; parallel; parallel'
	SH
}
try "a heavy program leaves from its second run; light and parallel ones stay" learns

# crowd WANTED COMMAND: runs COMMAND beside two busy runs of the Python script "busy", which cannot leave
crowd() {
	gives "$1" <<-SH
		cat >busy <<'END'
		import mmap, os, sys
		tie = mmap.mmap(-1, 1); open(sys.argv[1], "w")
		while not os.path.exists("end"): sum(range(99999))
		END
		echo 'import os; os.system("where")' >new
		spread 'for i in 1 2; do python3 busy \$i 2>&- & await \$i; done; $2; : >end; wait' 2>/dev/null
	SH
}
try "a new script leaves beside two busy ones, but a command of the shell stays" crowd $'home\naway' 'sh -c where; python3 new'
# shellcheck disable=SC2016
try "so does Python with -c" crowd away 'python3 -c "$(<new)"'

compiles() {
	gives away <<-'SH'
		echo 'int main(void) { return 0; }' >a.c
		program spy <<<'where >place; exec "$@"'
		spread 'gcc --version' >/dev/null
		spread 'gcc -wrapper spy -o a a.c'; gcc -o b a.c; cmp a b; cat place
	SH
}
try "a compiler leaves at once, also after it was asked for its version" compiles

named_like_a_compiler() {
	gives away <<-'SH'
		program far-g++ <<<'file=$(mktemp); where >$file; echo $file'
		spread 'file=$(far-g++); cat $file; rm $file'
	SH
}
try "whatever its name, its relatives find its temporary files" named_like_a_compiler

inherits() {
	gives $'away\nsame' <<-'SH'
		program far /usr/bin/python3 <<-'PY'
		import os, re, sys
		print(re.findall("Sig[BI].*|Umask.*", open("/proc/self/status").read()), os.nice(0), sys.argv[1:], os.getcwd())
		print(os.getpid() == int(os.environ["ME"]), os.getppid() == int(os.environ["PARENT"]), os.getpgrp() == os.getpid())
		print(open("/proc/self/comm").read(), [e for e in os.environ.items() if re.match("LD_|D_|MOSIX", e[0])], flush=True)
		os.system("ls /proc/$PPID/fd; where >place")
		PY
		run='umask 027; (ME=$BASHPID PARENT=$$ LD_LIBRARY_PATH=. exec nice env --block-signal=USR1 --ignore-signal=ALRM far "" "a b" 7</dev/null)'
		echo damaged >libprotobuf-c.so.1
		bash -c "$run; :" >plain; spread "$run" >job; cat place; diff plain job && echo same
	SH
}
try "it keeps PID, parent, signals, environment and descriptors" inherits

tied() {
	gives $'home\nhome\nhome\nhome\nhome' <<-'SH'
		program far <<<where
		spread 'far 2>&-; far 3<>file; far </dev/zero; (sleep 1 & exec far) | cat; (ulimit -f 100; far)'
	SH
}
try "a process with ties stays" tied

own_output() {
	gives $'one\naway' <<-'SH'
		program far <<<'for file in part all; do [ $file -ef /dev/stdout ] || cat $file; done; where'
		echo one >part; spread '{ echo two; far; } >all'; sed 1d all
	SH
}
try "a program of any name knows its output among its inputs" own_output

closed_input() {
	gives $'away closed\nhome closed\nhome' <<-'SH'
		program far <<<'echo $(where) $([ /proc/$$/fd/0 -ef /dev/null ] || echo closed) >>said'
		program far-mute <<<'where >>said'
		spread 'far <&-; far <&- 3<>said; far-mute <&- 2>&-'; cat said
	SH
}
try "a closed input stays closed" closed_input

shared_input() {
	gives $'away\naway\naway\nsame\n1 2 3\n3 6' <<-'SH'
		program far <<<'where >&2; : >$1; await a; await b; await c; dd bs=4 status=none'
		spread 'seq 100 999 | { for i in a b c; do far $i <&0 & done; wait; }' | sort | cmp - <(seq 100 999) && echo same
		program far <<<'eval "$1"'
		echo $(spread 'seq 3 | while read -r x; do far "echo $x"; done')
		echo $(spread 'seq 3 | { far "wc -l /dev/stdin | cut -c1"; :; }; echo 6 | { far "read -t 99 x; echo \$x"; :; }')
	SH
}
try "readers of one pipe get each byte once" shared_input

groups() {
	gives $'parent\nchild\n124\n143' <<-'SH'
		program far <<<'eval "$1"'
		spread 'trap "echo parent" USR1; far "trap \"echo child >>log\" USR1; kill -USR1 0"; cat log'
		spread 'far "exec timeout 0.1 sleep 99"; echo $?'
		spread 'far "exec setsid sh -c \": >ready; exec sleep 99\"" & await ready; until kill -- -$! 2>/dev/null; do sleep 0.02; done
			wait $! 2>/dev/null; echo $?'
	SH
}
try "it shares its process group with the family until it makes its own" groups

orphans() {
	gives $'first\n3\naway' <<-'SH'
		program far <<<'echo first; { await go; where; } & exit 3'
		spread '{ far; echo $?; : >go; } | cat'
	SH
}
try "its parent does not wait for what it leaves running" orphans

pulls() { # WANTED BEFORE CHILD AFTER
	gives $'away\nhome\n'"$1" <<-SH
		program far <<'END'
		where; $3; where
		END
		spread '$2; far; $4'
	SH
}
try "shared memory pulls it home" pulls b 'echo a >/dev/shm/family' \
	'python3 -c "import mmap, os; mmap.mmap(os.open(\"/dev/shm/family\", 2), 0)[0] = 98"' 'cat /dev/shm/family; rm /dev/shm/family'
# shellcheck disable=SC2016
try "System V IPC pulls it home" pulls removed : 'ipcmk -Q >queue' 'ipcrm -q $(tr -dc 0-9 <queue) && echo removed'
try "a named pipe pulls it home" pulls token 'mkfifo pipe; head -n 1 <>pipe >got & until [ -p /proc/$!/fd/0 ]; do :; done' \
	'echo token 1<>pipe' 'wait; cat got'

in_turn() {
	gives $'home\naway' <<-'SH'
		program far <<<'mosixctl ps >/dev/null; where; far2; :'
		program far2 <<<where
		spread far
	SH
}
try "the programs of a child that has come home leave it" in_turn

# maps WANTED BEFORE-THE-MAPPING AFTER-IT [MODE]: the child waits for "b" in a read-only mapping of a file that holds "a"
maps() {
	gives "$1" <<-SH
		printf a >f
		program far /usr/bin/python3 <<'END'
		import mmap, os, time
		m = mmap.mmap(os.open("f", os.${4:-O_RDONLY}), 0, prot=mmap.PROT_READ); m[0]
		os.system("where; : >ready")
		while m[:] != b"b" and not os.path.exists("end"): time.sleep(0.02)
		END
		program near /usr/bin/python3 <<'END'
		import mmap, os, subprocess
		def map_it(): return mmap.mmap(os.open("f", os.O_RDWR), 0)
		$2
		p = subprocess.Popen("far"); os.system("await ready"); $3; p.wait()
		END
		spread near 2>said; grep -o 'may have missed changes' said || true
	SH
}
try "it stays away with a mapping of a file that nobody writes" maps away '' 'open("end", "w")'
try "a mapping that mprotect could make writable pulls it" maps home '' 'open("end", "w")' O_RDWR
try "a mapping of a file that its parent writes pulls it" maps home 'm = map_it()' 'm[0] = 98'
try "a writer that comes after the mapping pulls it, with a warning" maps $'away\nmay have missed changes' '' \
	'm = map_it(); os.system("until grep -q missed said; do sleep 0.02; done"); m[0] = 98'

terminal() {
	gives ok <<-'SH'
		program far <<<'eval "$1"'
		program in-front <<<'read -ra s </proc/$$/stat; ((s[4] == s[7])) && echo in front'
		python3 - <<-'PY'
		import os, pty, select
		pid, tty = pty.fork()
		if not pid: os.execvp("env", "env PS1=> TERM=dumb mosix-run --spread --on n2 --send far bash --norc".split())
		def type(keys, wanted):
		    os.write(tty, keys.encode()); seen = b""
		    while wanted.encode() not in seen:
		        assert select.select([tty], [], [], 60)[0], (keys, seen)
		        seen += os.read(tty, 1)
		type("", ">")
		type("far '[ -t 1 ] && where; until in-front; do sleep 0.02; done; exec sleep 99' &\n", "away\r\n")
		type("echo $((6 * 7))\n", "42"); type("fg\n", "in front"); type("\x1a", "Stopped")
		type("kill %1; wait -f %1; far 'where; until in-front; do sleep 0.02; done; read x; echo $x$x; read x' &\n", "away")
		type("fg\n", "in front"); type("ab\n", "abab"); type("\x03", "\n>"); type("echo $?\n", "130")
		type("", ">"); os.write(tty, b"exit\n"); os.wait(); print("ok")
		PY
	SH
}
try "job control works in a cluster shell" terminal

locks() {
	gives $'away\nhome\nlocked\nflock: 2: No locks available' <<-'SH'
		program far <<<'eval "$1"'
		spread 'exec 9>lock; far "where; flock 9; where"; flock -n lock true || echo locked'
		spread 'far "flock 2" 2>log; cat log'
	SH
}
try "a lock on an inherited file holds, or fails" locks

hasty_poll() {
	gives $'away\ninput' <<-'SH'
		program far <<<'where; read -t 0 && echo input'
		spread '{ seq 3; : >written; } | { await written; far; :; }'
	SH
}
try "a poll without a wait finds shared input" hasty_poll

is_ignored() { # PROGRAM
	lab sh n1 bash -c 'grep -q "^fanotify ino:$(printf %x "$(stat -Lc %i "$0")") " /proc/$(pgrep -nx mosix-watcher)/fdinfo/*' "$1"
}

vain_runs() {
	lab sh n1 rm -f /tmp/spread.go
	gives away <<-'SH' &
		program far /bin/dash <<<where
		spread 'until [ -e /tmp/spread.go ]; do dash -c :; done; far'
	SH
	wait_for 20 is_ignored /bin/dash
	lab sh n1 touch /tmp/spread.go
	wait $!
}
try "a shell that only runs short commands is not stopped each time, but its scripts still leave" vain_runs

no_gain() {
	local queue
	queue=$(lab sh n2 ipcmk -Q | grep -o '[0-9]*$')
	on_exit "lab sh n2 ipcrm -q $queue"
	gives $'away\n1' <<-'SH'
		program far <<<'where; wc -l </proc/sysvipc/msg'
		spread 'touch ready; await go; far' & await ready
		pkill -ALRM -u alice -x mosix-watcher; : >go; wait
	SH
}
try "the watcher ignores its user's SIGALRM, and a child does not see its node's IPC" no_gain

crashes() { # NODE POINT
	lab sh "$1" sh -c "mkdir -p /run/mosix-fail; chmod 777 /run/mosix-fail"
	[ "$1" = n1 ] || lab sh "$1" sh -c "echo kill >/run/mosix-fail/$2"
	gives $'0\nran' <<-SH
		program far <<<'echo ran >>log'
		program far2 <<<where
		mkfifo ready go
		spread ': >ready; : <go; far; echo \$?; cat log; until [ \$(far2) = away ]; do sleep 0.1; done' &
		: <ready; [ $1 != n1 ] || echo kill >/run/mosix-fail/$2; : >go; wait
	SH
	lab sh "$1" test ! -e "/run/mosix-fail/$2"
}
on_exit "each_node_up rm -rf /run/mosix-fail"
for point in watcher.seized watcher.prepared watcher.diverted daemon.job.start; do
	try "a program runs once after a crash at $point, and later ones leave" crashes n1 $point
done

for point in guest.cgroup guest.start; do
	try "and after a crash of its guest at $point" crashes n2 $point
done

# replaced WANTED COMMAND: while the job of COMMAND starts, its directory and the link "far-link" get other targets
replaced() {
	lab sh n1 install -m 777 -d /run/mosix-fail
	gives "$1" <<-SH
		mkdir work; echo old >work/name; ln -s /usr/bin/basename .bin/far-link
		program far <<<'cat name'
		point=/run/mosix-fail/daemon.job.start
		program hold <<<": >\$PWD/ready; await \$PWD/go"
		(cd work; $2) &
		await ready; rm -f \$point.reached; echo pause >\$point; : >go; await \$point.reached
		mv work moved; mkdir work; echo new >work/name; ln -sf /usr/bin/dirname .bin/far-link
		rm \$point; wait
	SH
}
try "a child keeps its directory if another takes that name" replaced old "spread 'hold; far'"
try "mosix-run refuses" replaced 1 'hold; mosix-run -n n2 far 2>&1 | grep -c "renamed or replaced"'
try "a child keeps a program of the system if the link to it changes" replaced b "spread 'hold; cd /; far-link a/b'"

no_daemon() {
	lab sh n1 rm -f /tmp/spread.ready /tmp/spread.go
	gives home <<<"program far <<<where; spread ': >/tmp/spread.ready; await /tmp/spread.go; far; rm /tmp/spread.ready'" &
	wait_for 5 lab sh n1 test -e /tmp/spread.ready
	lab sh n1 sh -c 'systemctl stop mosixd; : >/tmp/spread.go'
	wait_for 5 lab sh n1 test ! -e /tmp/spread.ready
	lab sh n1 systemctl start mosixd
	wait $!
	wait_for 10 no_link_down
}
try "without a daemon, programs run at home" no_daemon

lost_child() {
	gives $'137\nis lost' <<<"program far <<<'exec sleep 99'; spread '{ far; } 2>/dev/null; echo \$?' 2>said; grep -o 'is lost' said" &
	wait_for 5 lab sh n2 pgrep -u alice -x sleep
	lose_guests n2
	wait $!
}
try "a lost child looks killed" lost_child

no_shm() {
	lab sh n1 sh -c 'echo /dev/shm n2 none >/etc/mosix/exports; systemctl reload mosixd'
	gives 8 <<<"program far <<<where; mosix-run --spread --on n2,n3 --send far sh -c 'seq 8 | xargs -P8 -n1 far' | grep -c away"
}
try "children avoid a node that may not use home's /dev/shm" no_shm
lab sh n1 sh -c 'rm -f /etc/mosix/exports; systemctl reload mosixd'
