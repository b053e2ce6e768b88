#!/bin/bash
# Checks that a restore undoes what the job alone has written since its checkpoint (doc/checkpoints.md).
# everyday: appended files and streams are cut, new files are set aside, and other writers' lines stay
# campaign: moves, older checkpoints, a full disk, crashes of mosix-mfsd, of the job's node and of its home
# threads: yes
# time limit: 900 s
# shellcheck disable=SC2016
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
. "$test_dir/disks.sh"
lab_need 2
unbalanced
needs_fail_points

# script [ARGUMENT...]: runs the bash script on standard input as alice, in the step's directory, and prints all its
# output but the account of a restore. "refused" prints CHANGED unless its restore fails and changes no file.
# A job stops at "gate N" until "pass N". The gates lie where the tracker does not look.
script() {
	lab sh -u alice n1 timeout 250 bash -ec 'mkdir -p "$1"; cd "$1"; export gates=/run/lock/${1##*/}; shift
		gate() { : >"$gates.at$1"; until [ -e "$gates.go$1" ]; do sleep 0.1; done; }
		export -f gate
		trap "jobs -rp | xargs -r kill 2>/dev/null || true" EXIT
		await() { until [ -e "$gates.at$1" ]; do sleep 0.05; done; }
		pass() { : >"$gates.go$1"; }
		save() { while [[ $(mosixctl ps -o state) = *starting* ]]; do :; done; mosixctl checkpoint "$@" >/dev/null; }
		move() { until mosixctl migrate "$@" >/dev/null 2>&1; do kill -0 "$1"; done; }
		end() { { mosixctl kill -KILL "$1" >/dev/null; wait "$1" || true; } 2>/dev/null; }
		go_beyond() { await 1; save "$1" saved; pass 1; await 2; }
		state() { find "${top:-.}" ! -name "saved*" \( -type f -exec cksum {} + -o -print \) | sort; }
		refused() { local before; before=$(state); ! mosix-run "$@" 2>&1 && [ "$(state)" = "$before" ] || echo CHANGED; }
		show() { for f; do echo "$f:" $(tr "\0" 0 <"$f" | sed "/: the job has appended to /d"); done; }
		eval "$0"' "$(cat)" "$(directory)" "$@" 2>&1 </dev/null |
		sed -E "s,$(directory)/,,g; /^mosix.*; the restore (moves|renames|copies) /d"
}
directory() { echo "/home/alice/later-$$-$steps"; }
on_exit 'lab sh n1 sh -c "rm -rf /home/alice/later-* /run/lock/later-* /run/mosix-fail/witness.*"'

appended() { # FROM TO
	assert_eq "$(script "$@" <<-'SH'
		seq 3 >in; echo old >closed
		mosix-run -L -n "$1" bash -c 'exec 4>>open; for g in 1 2 2; do read -r n
			echo $n; echo $n >&2; echo $n >&3; echo $n >&4; /bin/echo $n >>closed; gate $g; done' <in >out 2>err 3>>third &
		go_beyond $!; end $!; pass 2
		mosix-run -n "$2" --restore saved >>out 2>>err
		show out err third open closed .{out,closed}.later-1
		mosix-run -n "$1" --restore saved >>out 2>>err
		show out err closed .open.later-2
	SH
	)" "$(printf '%s: 1 2 3\n' out err third open)
closed: old 1 2 3
.out.later-1: 2
.closed.later-1: 2
out: 1 2 3
err: 1 2 3
closed: old 1 2 3
.open.later-2: 2 3"
}
try "appended files and streams come out as from one run, also at a second restore" appended n1 n2
! campaign || try "so they do if the job was saved away" appended n2 n2

second_try() {
	assert_eq "$(script <<-'SH'
		mosix-run -n n1 bash -c 'exec 3<>state; echo 1 | tee state; gate 1; echo 2; echo 2 >&3; gate 2' >>out 2>&1 &
		go_beyond $!; end $!; pass 2
		! mosix-run --restore saved >>out 2>&1
		echo 1 >state
		mosix-run --restore saved >>out 2>&1
		grep -v ^mosix-run out
	SH
	)" $'1\n2'
}
try "the message of a refusal in the job's output does not stop the next try" second_try

# The job keeps its state in a closed file, in two generations of another, and in two databases.
own_state() { # FROM TO
	assert_eq "$(script "$@" <<-'SH'
		cat >job.py <<'PY'
		import os, sqlite3, subprocess
		bases = [sqlite3.connect(name, isolation_level=None) for name in ("journal.db", "wal.db")]
		bases[1].execute("pragma journal_mode = wal")
		for base in bases: base.execute("create table t(n)")
		for name in "count", "state": open(name, "w").write("0")
		for gate in "122":
		    count = int(open("count").read()) + 1
		    open("count", "w").write(str(count))
		    open("new", "w").write(str(int(open("state").read()) + 1))
		    os.rename("state", "previous"); os.rename("new", "state")
		    for base in bases: base.execute("insert into t values(?)", [count])
		    subprocess.run(["bash", "-c", "gate " + gate])
		print(*(open(name).read() for name in ("count", "state", "previous")),
		      *(base.execute("select sum(n) from t").fetchone()[0] for base in bases))
		PY
		mosix-run -n "$1" python3 job.py &
		job=$!; go_beyond $job 2>said || cat said; end $job; pass 2
		mosixctl checkpoint --verify saved | tr -s '\n ' ' ' | sed 's/.*\(count would be rolled back\).*/\1\n/'
		mosix-run -n "$2" --restore saved 2>said || cat said
		show .{count,state,previous}.replaced-1
	SH
	)" "count would be rolled back
3 3 2 6 6
.count.replaced-1: 2
.state.replaced-1: 2
.previous.replaced-1: 1"
}
try "files that the job alone has rewritten or replaced are rolled back" own_state n1 n2
! campaign || try "also if it was saved away" own_state n2 n1

not_alone() { # COMMAND: before the restore
	assert_eq "$(script "$1" <<-'SH'
		mkdir .far; echo 0 >.far/input
		sleep 0.1 # The file must be older than the job, or it counts as its scratch file.
		mosix-run -n n1 bash -c 'echo 1 >count; gate 1; echo 2 >count; [ ! -e .take ] || mv .far/input count; gate 2' &
		job=$!; await 1; save $job saved
		[ "$1" != take ] || : >.take
		pass 1; await 2; end $job; pass 2
		[ "$1" = take ] || eval "$1"
		refused --restore saved | grep -oE 'count (has changed|was replaced)|CHANGED' | cut -c 1-5
		pass 3
	SH
	)" count
}
try "but not after another program has written one" not_alone 'echo 3 >count'
try "or while it may" not_alone '(gate 3) >>count & await 3'
try "even from another node" not_alone 'mosix-run -n n2 bash -c "gate 3 >>count" & await 3'
try "or if the file has a further name" not_alone 'ln count other'
try "or other rights" not_alone 'chmod 600 count'
try "or is an older one that the checkpoint lacks" not_alone take

successor() { # COMMAND RESULT: the job builds each version of its file on the last
	assert_eq "$(script "$1" <<-'SH'
		mosix-run -n n1 bash -c 'echo 1 >rows; exec 3>>log; gate 1; { cat rows; echo 2; } >new; mv new rows; echo 2 >&3; gate 2' &
		job=$!; await 1; save $job saved
		eval "$1"
		pass 1; await 2; end $job; pass 2
		(gate 3) >>log & await 3
		refused --restore saved | grep CHANGED || true
		pass 3; wait
		for _ in 1 2; do mosix-run --restore saved 2>/dev/null || echo refused; done; show rows
	SH
	)" "$2"
}
try "a file with a longer successor is rolled back, also after a refusal and a second time" successor : 'rows: 1 2'
try "but not if another program had written to it" successor 'echo other >>rows' $'refused\nrefused\nrows: 1 other 2'
try "or had replaced it" successor 'sed -i s/1/other/ rows' $'refused\nrefused\nrows: other 2'

account() {
	assert_eq "$(script <<-'SH'
		echo 1 >in; echo 1 >tmp
		sleep 0.1 # The files must be older than the job, or they count as its scratch files.
		job=$(mosix-run -d -n n1 -o out bash -c 'exec 3>>log 4<tmp; gate 1; echo 2 >&3; echo 2 >new; rm in tmp; gate 2')
		go_beyond "$job"; pass 2; mosixctl wait "$job"
		mosixctl checkpoint --verify saved | tr -s '\n ' ' ' | grep -oE '(appended to|created|obstacle: the job has removed) [^ ]*' | xargs
		refused -d -n n2 --restore saved | grep -oE 'removed.*|puts back|CHANGED'
		job=$(mosix-run -d -n n2 --restore saved --roll-back --overwrite 2>/dev/null); mosixctl wait "$job" &>/dev/null || true
		until grep -q removed out; do sleep 0.1; done
		grep -oE '(appended to|created|removed|puts back) [^ ]*' out | xargs
		mosixctl explain "$job" | tr -s '\n ' ' ' | grep -o 'appended to [^ ]*'
	SH
	)" "obstacle: the job has removed in appended to log created new
removed in since the checkpoint; --overwrite goes on with the files as they are
puts back tmp appended to log created new removed in
appended to log"
}
try "a refusal takes back what it has put back; --verify, a detached job's output and explain give the account" account

inbox() {
	assert_eq "$(script <<-'SH'
		mkdir in done; for n in 1 2 3; do echo $n >in/$n; done; sleep 0.1 # see above
		mosix-run -n n1 bash -c 'while n=$(ls in | head -n 1); [ -n "$n" ]; do cat in/$n >>results; mv in/$n done; gate $n; done' &
		go_beyond $!; end $!; pass 2; pass 3
		refused --restore saved | grep -oE '/2|CHANGED'
		refused --restore saved --roll-back | grep -oE '/2|CHANGED'
		mosix-run --restore saved --overwrite 2>&1 | grep -o 'written to .*stays'; show results
	SH
	)" $'/2\n/2\nwritten to results since the checkpoint, and that stays\nresults: 1 2 3'
}
try "no result is cut off if its input stays filed away, and --overwrite undoes nothing then" inbox

temporary_and_empty() {
	assert_eq "$(script <<-'SH'
		mosix-run -n n1 bash -c 't=$(mktemp); : >rows
			for g in 1 2; do echo $(($(cat $t) + 1)) 1<>$t; gate $g; cat $t >>rows; done; rm $t' &
		go_beyond $!; end $!; pass 2
		refused --restore saved | grep -o 'has changed\|CHANGED'
		mosix-run --restore saved --roll-back 2>/dev/null; show rows
	SH
	)" $'has changed\nrows: 1 2'
}
try "only --roll-back resets a temporary file that nobody has watched, and a file that was empty is cut" temporary_and_empty

newer_after_older() {
	assert_match "$(script <<-'SH'
		mkdir work results; cd work
		mosix-run -n n1 bash -c 'gate 1; [ ! -e ../skip ] || exit 0; echo 1 >../results/r; gate 2; echo 2 >>../results/r' &
		go_beyond $!; save $! saved-later; end $!; pass 2; : >../skip
		mosix-run --restore saved 2>/dev/null
		top=.. refused --restore saved-later
	SH
	)" 'results/r.*as they are$'
}
try "the restore of an older checkpoint makes a newer one doubtful" newer_after_older

replaces_checkpoint() {
	assert_eq "$(script <<-'SH'
		for _ in 1 2 3; do
			mosix-run -n n1 bash -c 'gate 1' &
			await 1; save $! saved; end $!; rm $gates.at1
			mosixctl checkpoint --verify -q saved
		done 2>&1 | grep -c obstacle
	SH
	)" 0
}
try "the checkpoint that a new one replaces is no file of the job" replaces_checkpoint

recovery_waits() {
	local job
	job=$(script <<-'SH'
		job=$(mosix-run -d -n n2 -o out --retry 1 --checkpoint-every 1h --checkpoint-file saved \
			bash -c 'for g in 1 2; do echo $g; echo $g >>log; gate $g; done')
		go_beyond "$job"; echo other >>log; echo "$job"
	SH
	)
	lose_guests n2
	wait_for 30 lab sh n1 sh -c "mosixctl explain $job | tr -s '\\n ' ' ' | grep 'to wait for you.*written to /.*/log'"
	assert_eq "$(script "$job" <<-'SH'
		mv log shared; pass 2; mosixctl continue "$1"; mosixctl wait "$1" &>/dev/null; sed -i /^mosix/d out; show out log shared
	SH
	)" $'out: 1 2\nlog: 1 2\nshared: 1 2 other'
}
try "a lost job with a retry goes on from its checkpoint, once its user has mended a file" recovery_waits

# The write tracker looks for the new file's directory on all local disks, while writes through /mfs wait.
disk_below_dead_server() {
	local job
	lab push n1 "$test_dir/mfs/no_root.c" /root/no_root.c
	trap 'lab sh n1 sh -c "systemctl kill -s CONT far; umount -l /srv/far; systemctl stop far; rm -rf /srv/far* /root/no_root*"' EXIT
	lab sh n1 sh -ec 'gcc -D_GNU_SOURCE -o /root/no_root /root/no_root.c -lfuse3; mkdir -p /srv/far /srv/far.disk/below
		systemd-run -q --collect --unit far /root/no_root /srv/far.disk /srv/far'
	wait_for 10 lab sh n1 mountpoint -q /srv/far
	lab sh n1 mount -t tmpfs below /srv/far/below
	job=$(script <<-'SH'
		mkdir .unseen
		job=$(mosix-run -d -L -n n2 bash -c 'gate 1; echo 1 >.unseen/new; sync .unseen/new; gate 2')
		mosix-run -d -L -n n2 bash -c 'gate 3; for n in {1..50}; do echo $n >other; sync other; done' >/dev/null
		await 1; await 3; save "$job" saved; echo "$job"
	SH
	)
	lab sh n1 systemctl kill -s STOP far
	script <<<'pass 1'
	wait_for 20 lab sh n1 test -s "$(directory)/.unseen/new"
	script <<<'pass 3'
	wait_for 20 lab sh n1 grep -qx 50 "$(directory)/other"
	lab sh n1 systemctl kill -s CONT far
	script "$job" <<<'pass 2; mosixctl wait "$1"'
	assert_eq "$(script <<<'mosix-run -n n2 --restore saved; show .unseen/.new.later-1')" ".unseen/.new.later-1: 1"
}
try "a local disk below a dead file server holds up no write through /mfs" disk_below_dead_server

not_own() {
	lab sh -u alice n1 mkdir "$(directory)"
	lab sh n1 install -o bob -m 666 /dev/null "$(directory)/bobs"
	assert_match "$(script <<-'SH'
		mosix-run -L -n n1 bash -c 'exec 3>>bobs; for g in 1 2; do echo $g >&3; gate $g; done' &
		go_beyond $!; end $!; pass 2
		refused -n n1 --restore saved
	SH
	)" 'bobs.*as they are$'
}
! campaign || try "another user's file is not cut" not_own

others() { # NODE
	assert_eq "$(script "$@" <<-'SH'
		mosix-run -L -n "$1" bash -c 'exec 3>>by-shell 4>>by-job 5>>own
			for g in 1 2; do echo $g >&3; echo $g >&4; echo $g >&5; gate $g; done' &
		go_beyond $!
		/bin/echo other >>by-shell; mosix-run -n "$1" sh -c 'echo other >>by-job'
		end $!; pass 2
		refused --restore saved | grep -o 'another program .* since\|CHANGED'
		mosix-run --restore saved --roll-back --overwrite 2>/dev/null
		show by-shell by-job own
	SH
	)" "another program may have written to by-shell, by-job since
by-shell: 1 2 other 2
by-job: 1 2 other 2
own: 1 2"
}
try "the lines of other programs and jobs are never cut" others n2
! campaign || try "nor are they at home" others n1

held() {
	assert_eq "$(script <<-'SH'
		: >read; sleep 1000 <read >>held 2>&1 &
		python3 -c 'import ctypes, threading, time
		threading.Thread(target=time.sleep, args=[1000]).start(); ctypes.CDLL(None).pthread_exit(0)' >>by-thread 2>&1 &
		until grep -q zombie /proc/$!/status; do sleep 0.05; done
		{
			sleep 1000 2>&1 &
			mosix-run -L -n n1 bash -c 'for g in 1 2; do echo $g | tee -a held by-thread read; gate $g; done' &
			go_beyond $!; end $!; pass 2
			refused -n n1 --restore saved >$gates.said
			mosix-run -n n1 --restore saved --roll-back --overwrite 2>/dev/null
		} >out
		grep -o 'another program has .* open\|CHANGED' $gates.said | grep -o 'held\|CHANGED'
		show held by-thread read out; echo .*.later-*
	SH
	)" "held
held: 1 2 2
by-thread: 1 2 2
read: 1 2
out: 1 2
.out.later-1 .read.later-1"
}
try "a file that another program has open for writing is not cut, but the shell's own output is" held

created() { # NODE
	assert_eq "$(script "$@" <<-'SH'
		mosix-run -L -n "$1" bash -ec 'gate 1; mkdir step2 step2/empty; echo a >step2/tmp; mv step2/tmp step2/a
			mkdir -p both; ln -s step2 link; [ -e x.o ] || { echo half; gate 2; echo rest; } >x.o' &
		go_beyond $!; end $!; pass 2
		echo mine | tee mine >both/mine
		refused --restore saved | grep -o 'written to .* since\|CHANGED'
		rm -r both; mosix-run -n "$1" --restore saved
		show x.o .x.o.later-1 link/a .step2.later-1/a mine
	SH
	)" "written to both since
x.o: half rest
.x.o.later-1: half
link/a: a
.step2.later-1/a: a
mine: mine"
}
try "new files are set aside, unless somebody else's lie among them" created n1

# ---------------------------------------------------------------- newer bytes

# keeps NODE PATTERN: runs a script that leaves "NOTE" where the restored job will write, and restores "saved". The
# restore must be refused, and then say PATTERN with --overwrite.
keeps() {
	assert_match "$(script "$1" < <(echo 'node=$1 top=$PWD; run() { mosix-run -L -n "$node" bash -c "$1" & await 1; }'
		cat
		echo 'refused -n "$node" --restore saved | grep -o "as they are$\|CHANGED"
		mosix-run -n "$node" --restore saved --overwrite 2>&1'))" $'^as they are\nmosix.*'"$2"
}

replaced_output() {
	keeps "$1" 'cannot undo the changes to out' <<-'SH'
		run 'exec 3>out; echo 1 >&3; gate 1; seq 2 5 >&3; sort -n out >t; mv t out'; save $! saved; pass 1; wait $!
		echo NOTE | dd of=out bs=1 seek=2 conv=notrunc status=none
	SH
}

link_left() { # NODE COMMAND
	keeps "$1" 'write over.* big/.*summary' <<-SH
		mkdir results big
		run ': >results/summary; gate 1; echo sum >results/summary'; save \$! saved; pass 1; wait \$!
		echo NOTE >>results/summary; $2
	SH
}

moved_at_once() {
	keeps "$1" "the job's results/out" <<-'SH'
		mkdir work results; cd work
		run 'gate 1; echo first >../results/out'; save $! saved; pass 1; wait $!
		mv ../results ../first-run; mkdir ../results; echo NOTE >../results/out
	SH
}

mapped() {
	keeps "$1" 'write over counts' <<-'SH'
		echo 0123456789 >counts; touch -d yesterday counts
		echo 'import mmap; f = open("counts", "r+b"); mmap.mmap(f.fileno(), 0)[:4] = b"done"' >change.py
		run 'gate 1; python3 change.py'; save $! saved; pass 1; wait $!
		printf NOTE | dd of=counts conv=notrunc status=none
	SH
}

removed_by_thread() {
	keeps "$1" "has removed input" <<-'SH'
		echo 1 >input; touch -d yesterday input
		echo 'import os, threading; threading.Thread(target=os.remove, args=["input"]).start()' >remove.py
		run 'gate 1; python3 remove.py 2>/dev/null'; save $! saved; pass 1; wait $!
	SH
}

forgotten_checkpoint() {
	keeps "$1" 'cannot tell what the job has written to out' <<-'SH'
		run 'gate 1; gate 2; [ -e skip ] || echo result >out'; save $! older; pass 1; await 2; save $! saved
		: >skip; pass 2; wait $!; mosix-run --restore older 2>/dev/null; rm skip
		mosix-run --restore saved --overwrite 2>/dev/null; echo NOTE >>out
	SH
}

many_closed() {
	keeps "$1" 'write over tmp/' <<-'SH'
		mkdir work tmp; cd work; export TMPDIR=$top/tmp
		run 'd=$(mktemp -d); for g in 1 2; do for i in {1..600}; do echo $g >$d/part-$i; done; gate $g; done'
		save $! saved; end $!; pass 1; pass 2
		for f in $TMPDIR/tmp.*/part-*; do echo NOTE >$f; done
	SH
}

old_output() {
	keeps "$1" 'write over result' <<-'SH'
		echo yesterday >result
		run 'sleep 0.1; for g in 1 2; do echo step $g >result; gate $g; done'; save $! saved; end $!; pass 1; pass 2
		echo NOTE >result
	SH
}

computed_name() {
	keeps "$1" 'write over.* state_1' <<-'SH'
		run 'for g in 1 2; do python3 -c "print($g, file=open(f\"state_{1}\", \"w\"))"; gate $g; done'
		save $! saved; end $!; pass 1; pass 2
		echo NOTE >>state_1
	SH
}

moved_before_next() { # NODE COMMAND
	keeps "$1" "the job's results/out" <<-SH
		mkdir results
		run 'gate 1; echo first >results/out; gate 2'; save \$! saved; pass 1; await 2
		$2; echo NOTE >results/out
		save \$! saved-later; pass 2; wait \$!
	SH
}

swapped() {
	keeps "$1" "the job's data/out" <<-'SH'
		mkdir work data data.new; echo NOTE >data.new/out; cd work
		run 'gate 1; echo first >../data/out'; save $! saved; pass 1; wait $!
		mv ../data ../data.old; mv ../data.new ../data
	SH
}

consumed() { # NODE PATTERN COMMAND
	keeps "$1" "has removed $2" <<-SH
		mkdir work todo; echo 1 >todo/input; cd work
		run 'gate 1; $3'; save \$! saved; pass 1; wait \$!
	SH
}

staged() {
	keeps "$1" "the job's .*gone/data.*stage/out" <<-'SH'
		run 'gate 1; mkdir gone stage; echo 1 >gone/data; echo 1 >stage/out; rm -r gone; mv stage final'
		save $! saved; pass 1; wait $!
		mkdir gone stage; echo NOTE >gone/data; echo NOTE >stage/out
	SH
}

new_directory_moved() {
	keeps "$1" "the job's made/out" <<-'SH'
		run 'gate 1; mkdir made; echo 1 >made/out; gate 2; echo 2 >made/out'; save $! saved-first; pass 1; await 2
		mv made first; mkdir made; save $! saved; end $!; pass 2
		echo NOTE >made/out
	SH
}

# taken_over NODE PATH JOB USER: the job runs JOB after its checkpoint, and then its user runs USER
taken_over() {
	keeps "$1" "write over.* $2" <<-SH
		mkdir old; echo NOTE >old/result; echo NOTE >earlier; touch -d yesterday old/result earlier
		run 'gate 1; $3'; save \$! saved; pass 1; wait \$!
		$4
	SH
}

away_and_back() {
	keeps "$1" 'write over.* result' <<-'SH'
		echo NOTE >result; touch -d yesterday result
		run 'gate 1; echo 1 >result'; save $! saved; mv result old; pass 1; wait $!
		mv result new; mv old result
	SH
}

corrected() { # NODE COMMAND
	keeps "$1" 'write over table' <<-SH
		seq 20000 >table; touch -d yesterday table
		run '$2; gate 1; seq 20001 >table'; save \$! saved; pass 1; wait \$!
		printf NOTE | dd of=table bs=1 seek=50000 conv=notrunc status=none
	SH
}

renamed_by() { # NODE CLASS
	keeps "$1" 'write over.* result1' <<-SH
		cat >rename.py <<-'PY'
		import multiprocessing, os, threading
		for i in range(8):
		    open(f"draft{i}", "w").write("done")
		    $2(target=os.rename, args=[f"draft{i}", f"result{i}"]).start()
		PY
		run 'gate 1; python3 rename.py; gate 2'; save \$! saved; pass 1; await 2; save \$! saved-later; pass 2; wait \$!
		for f in result?; do echo NOTE >>\$f; done
	SH
}

only_opened() {
	assert_eq "$(script "$1" <<-'SH'
		mkdir work; echo 1 >lock; cd work
		mosix-run -L -n "$1" bash -c 'gate 1; flock 9 9>>../lock' &
		await 1; save $! saved; pass 1; wait $!
		for _ in 1 2; do
			while [ -n "$(ls /run/mosix/witness 2>/dev/null)" ]; do sleep 0.1; done
			mosix-run -n "$1" --restore saved 2>&1 | wc -l
		done
	SH
	)" $'0\n0'
}

neighbours() {
	assert_eq "$(script <<-'SH'
		mosix-run -L -n n1 bash -c 'gate 1' & job=$!; await 1
		mosix-run -L -n n1 bash -c 'echo 1 >other; gate 2; echo 2 >other; gate 3' & await 2
		save $job saved; pass 2; await 3; save $job saved-later; pass 3; pass 1; wait
		mosix-run --restore saved 2>&1 | wc -l
	SH
	)" 0
}

taken_back() {
	keeps "$1" 'write over out' <<-'SH'
		run 'gate 1; [ -e skip ] || echo result >out'; save $! saved; pass 1; wait $!
		: >skip; mosix-run --restore saved --roll-back 2>/dev/null; rm skip
		mv .out.later-1 out; echo NOTE >>out
	SH
}

for node in n1 $(! campaign || echo n2); do
	try "on $node, a restore is refused for an output that the job has replaced" replaced_output "$node"
	try "a file whose directory was moved just after the job wrote it" moved_at_once "$node"
	try "one that the job has changed through a mapping" mapped "$node"
	campaign || continue
	try "one in a directory that is now a link" link_left "$node" 'mv results big; ln -s big/results .'
	try "one that is now a link" link_left "$node" 'mv results/summary big; ln -s ../big/summary results'
	try "one that is older than the job" old_output "$node"
	try "one that its user has taken back after --roll-back" taken_back "$node"
	try "one that the job wrote only before its first checkpoint" computed_name "$node"
	try "one that has taken a name before a later checkpoint" moved_before_next "$node" 'mv results/out first'
	try "or whose directory has" moved_before_next "$node" 'mv results first; mkdir results'
	try "one in a directory that has just taken the place of the job's" swapped "$node"
	try "files in directories that the job has made and removed or renamed" staged "$node"
	try "or that its user has moved" new_directory_moved "$node"
	try "the user's files in a directory that the job clears" taken_over "$node" out/deep/notes \
		'rm -rf out; mkdir out; echo 1 >out/a' 'mkdir out/deep; echo NOTE >out/deep/notes'
	try "or makes and removes" taken_over "$node" tmp/mine 'mkdir -p tmp; rm -r tmp' 'mkdir tmp; echo NOTE >tmp/mine'
	try "the job's own backup" taken_over "$node" old.bak/result 'rm -rf old.bak; mv old old.bak; mkdir old' :
	try "an older file behind a new link" taken_over "$node" old/result 'echo 1 >result' 'ln -sf old/result result'
	try "or under a name that the job removes" taken_over "$node" result 'rm -f result; echo 1 >result' 'mv earlier result'
	try "or that its user has moved away and back" away_and_back "$node"
	try "a correction in the middle of a long table" corrected "$node" :
	try "also if the job had it open" corrected "$node" 'exec 3>>table'
	try "results that short-lived threads have renamed" renamed_by "$node" threading.Thread
	try "or short-lived processes" renamed_by "$node" multiprocessing.Process
	try "600 scratch files" many_closed "$node"
	try "and the job's files after the restore of an older checkpoint" forgotten_checkpoint "$node"
	try "an input that a short-lived thread has removed" removed_by_thread "$node"
	try "one that the job has edited and removed" consumed "$node" todo/input 'sed -i p ../todo/input; rm ../todo/input'
	try "or has removed in a directory of its own" consumed "$node" work/own/input 'mkdir own; mv ../todo/input own; rm -r own'
	try "but not for a file that the job has only opened" only_opened "$node"
done
! campaign || try "nor for another job's output in the same directory" neighbours
! campaign || try "so are new files of a job that is away" created n2

busy() { # NODE OPTION
	assert_eq "$(script "$@" <<-'SH'
		grows() { local n; n=$(wc -l <out); until [ "$(wc -l <out)" -gt $((n + 50)) ]; do sleep 0.05; done; }
		{
			mosix-run -n "$1" "$2" perl -e '$| = 1; open L, ">>log"; until (-e "$ENV{gates}.go1") {
				for (1 .. 9) { print ++$n, "\n"; syswrite L, "$n\n" } select $x, $x, $x, 0.002 }' &
			for _ in 1 2 3; do
				grows; save $! saved; grows; end $!
				mosix-run -n "$1" --restore saved &
			done
			grows; pass 1; wait $!
		} >out
		seq "$(wc -l <out)" | cmp - out; cmp out log; ls -A | grep -c '^\.log\.later'
	SH
	)" 3
}

moved() {
	assert_eq "$(script <<-'SH'
		mosix-run -n n1 bash -c 'for g in 1 2 3 4; do /bin/echo $g >>log; gate $g; done' &
		go_beyond $!; move $! n2; save $! newer; pass 2; await 3; move $! n1; pass 3; await 4; end $!; pass 4
		mosixctl checkpoint --verify saved | tr -s '\n ' ' ' | grep -o 'appended to [^ ]*'
		mosix-run --restore saved; show log .log.later-1
	SH
	)" $'appended to log\nlog: 1 2 3 4\n.log.later-1: 2 3 4'
}

warned() {
	assert_eq "$(script <<-'SH'
		echo old >in
		mosix-run -n n1 bash -c 'exec 3<in; for g in 1 2; do echo $g; gate $g; done' >out 2>&1 &
		go_beyond $!; end $!; pass 2; echo new >in
		mosix-run -n n1 --restore saved --roll-back >>out 2>&1
		grep -c 'in has changed' out; sed -i /^mosix/d out; show out
	SH
	)" $'1\nout: 1 2'
}

new_output() {
	assert_eq "$(script <<-'SH'
		mosix-run -n n1 bash -c 'for g in 1 2; do echo $g; gate $g; done' >first &
		go_beyond $!; end $!; pass 2; echo old >second
		for _ in 1 2; do mosix-run --restore saved >>second; done
		show first second
	SH
	)" $'first: 1 2\nsecond: old 2'
}

built() { # NODE
	assert_eq "$(script "$@" <<-'SH'
		printf 'all: a.o b.o c.o\n\tcat $^ >$@\n%%.o: first\n\t{ echo $*; gate 2; echo end; } >$@\nfirst:\n\tgate 1; : >$@\n' >Makefile
		mosix-run -L -n "$1" make -rs -j3 SHELL=bash &
		go_beyond $!; end $!; pass 2
		mosix-run --restore saved; show all
	SH
	)" "all: a end b end c end"
}

family() {
	assert_eq "$(script <<-'SH'
		cat >task <<-'PL'
			#!/usr/bin/perl
			$| = 1; open M, "/proc/mounts"; grep m{ / fuse}, <M> or die "at home"; close M; open L, ">>log";
			for (@ARGV) { print "$_\n"; syswrite L, "$_\n"; mkdir "$ENV{gates}.at$_";
				select $x, $x, $x, 0.1 until -e "$ENV{gates}.go$_" }
		PL
		chmod +x task
		job=$(mosix-run -d -o out --spread --on n2 --send task bash -c './task 1 2; ./task 3; echo end')
		go_beyond "$job"; pass 2; pass 3; mosixctl wait "$job"
		for _ in 1 2; do mosixctl wait "$(mosix-run -d --on n2 --restore saved)"; done
		show out log .log.later-2
	SH
	)" $'out: 1 2 3 end\nlog: 1 2 3\n.log.later-2: 2 3'
}

rights() {
	assert_eq "$(script <<-'SH'
		echo 1 | tee locked swapped >target
		mosix-run -n n1 bash -c 'gate 1; [ -e $gates.at2 ] || echo 2 | tee -a locked >>swapped; gate 2' &
		go_beyond $!; chmod a-w locked; end $!; pass 2
		echo 2 >>target; ln -sf target swapped
		mosix-run --restore saved --roll-back --overwrite 2>&1 | grep -o 'no permission.* since'
		show locked target
	SH
	)" $'no permission to undo what the job has written to locked since\nlocked: 1 2\ntarget: 1 2'
}

failed_save() {
	assert_eq "$(script <<-'SH'
		mkdir in
		job=$(mosix-run -d -n n1 -o out --checkpoint-every 1 --checkpoint-file in/saved \
			bash -c 'echo 1; gate 1; echo 2; gate 2')
		await 1; save "$job" saved; pass 1; await 2; chmod 0 in
		until grep -q 'cannot save' out; do sleep 0.1; done
		mosixctl kill -KILL "$job" >/dev/null; mosixctl wait "$job" &>/dev/null || pass 2
		mosixctl wait "$(mosix-run -d --restore saved)"; show out
	SH
	)" "out: 1 2"
}

left_alone() {
	assert_eq "$(script <<-'SH'
		echo a | tee rewritten edited >afterwards; sleep 0.1 # see above
		mosix-run -n n1 bash -c 'echo 1; gate 1; echo 2; [ ! -e $gates.at2 ] || exit 0
			echo longer >rewritten; sed -i s/a/b/ edited; echo 2 >>afterwards; gate 2' >out &
		go_beyond $!
		refused --restore saved | grep -o 'still runs.*;\|CHANGED'
		end $!; show afterwards
	SH
	)" $'still runs, and has written to afterwards;\nafterwards: a 2'
	wait_for 30 watches_nothing
	assert_eq "$(script <<-'SH'
		echo other >>afterwards
		mosix-run --restore saved --roll-back --overwrite 2>&1 | grep -o 'written to .* since\|changes to .* since'
		show out rewritten edited afterwards
	SH
	)" "written to afterwards since
changes to rewritten, edited since
out: 1 2
rewritten: longer
edited: b
afterwards: a 2 other"
}
watches_nothing() { lab sh n1 sh -c '! grep -s "^fanotify sdev" /proc/$(pgrep -x mosix-mfsd)/fdinfo/*'; }

saved_and_ended() {
	script <<-'SH'
		mosix-run -n n1 bash -c 'exec 3>>a 4>>b; gate 1; echo 1 >&3; seq 100000 >&4; mkdir new; gate 2' &
		await 1; save $! "$PWD.saved"; pass 1; await 2; end $!; pass 2
	SH
	wait_for 30 watches_nothing
}
restore() { script <<<'mosix-run -n n1 --roll-back --restore "$PWD.saved" || true; echo $(LC_ALL=C ls -A; cat a b | wc -l)'; }
fail_at() { lab sh n1 sh -c "mkdir -p /run/mosix-fail; echo $2 >/run/mosix-fail/$1"; }

moved_in() {
	script <<-'SH'
		echo precious >other
		mosix-run -n n1 bash -c 'gate 1; echo 2 >result; gate 2' &
		go_beyond $!; end $!; pass 2
	SH
	fail_at ckpt.pre-resume pause
	lab sh n1 timeout 250 bash -c 'until [ -e $0.reached ]; do sleep 0.05; done
		mv "$1/other" "$1/result"; rm $0 $0.reached' /run/mosix-fail/ckpt.pre-resume "$(directory)" &
	assert_match "$(script <<<'mosix-run -n n1 --restore saved || cat result')" $'taken the place.*\nprecious$'
	wait $!
}
try "a file that somebody moves in during the restore counts too" moved_in

failed_restore() {
	lab sh n1 mount -m -t tmpfs -o "size=800k,uid=$(lab sh n1 id -u alice)" small "$(directory)"
	on_exit "lab sh n1 umount -l $(directory) 2>/dev/null"
	saved_and_ended
	assert_match "$(restore)" "cannot keep what the job has written to b .*No space left.*"$'\na b new 100001$'
	lab sh n1 mount -o remount,size=9m "$(directory)"
	for point in destination.restored witness.kept; do
		fail_at $point error
		assert_match "$(restore)" $'(fail point|given up).*\na b new 100001$'
		fail_at $point none
	done
	fail_at witness.kept kill
	assert_match "$(restore)" '\.b\.later-1 .*\.new\.later-1 a b new 100001$'
	lab sh n1 umount -l "$(directory)"
}

backdated() {
	script <<-'SH'
		job=$(mosix-run -d -n n1 -o out bash -c 'for g in 1 2; do echo $g | tee -a log; gate $g; done')
		go_beyond "$job"; pass 2; mosixctl wait "$job"
	SH
	wait_for 30 watches_nothing
	assert_eq "$(script <<-'SH'
		echo other >>log; touch -d yesterday log
		refused -d --restore saved | grep -o 'written to .* since\|CHANGED'
	SH
	)" 'written to log since'
}

raced() {
	script <<-'SH'
		mosix-run -n n1 bash -c 'exec 3>>log; for g in 1 2; do echo $g >&3; gate $g; done' &
		go_beyond $!; end $!; pass 2
	SH
	fail_at witness.cut pause
	lab sh n1 chown alice /run/mosix-fail # the cut has her rights
	# The cut pauses after its last look at the size, until the other writer waits or has written.
	lab sh n1 timeout 250 bash -c 'until [ -e $0.reached ]; do sleep 0.05; done
		echo other >>"$1/log" &
		while [ -e /proc/$! ] && ! grep -qs notify /proc/$!/wchan; do sleep 0.05; done
		rm $0 $0.reached; chown root ${0%/*}; wait' /run/mosix-fail/witness.cut "$(directory)" &
	assert_eq "$(script <<<'mosix-run -n n1 --restore saved')" ""
	wait $!
	assert_eq "$(script <<<'sort log')" $'1\n2\nother'
}

raced_from_afar() {
	local other
	other=$(script <<-'SH'
		mosix-run -d -L -n n2 -o /dev/null bash -c 'exec 3>>log; gate 3; echo other >&3'; await 3
		mosix-run -n n1 bash -c 'exec 3>>log; for g in 1 2; do echo $g >&3; gate $g; done' &
		go_beyond $!; end $!; pass 2
	SH
	)
	fail_at witness.cut pause
	lab sh n1 chown alice /run/mosix-fail
	# Nothing shows that the line waits, so it gets three seconds in which to arrive too early.
	script <<-'SH' &
		until [ -e /run/mosix-fail/witness.cut.reached ]; do sleep 0.05; done
		pass 3
		timeout 3 sh -c 'while [ $(stat -c %s log) = 4 ]; do sleep 0.1; done' || true
		rm -f /run/mosix-fail/witness.cut*
	SH
	assert_eq "$(script <<<'mosix-run -n n1 --restore saved')" ""
	wait $!
	lab sh n1 chown root /run/mosix-fail
	assert_eq "$(script "$other" <<<'mosixctl wait "$1"; sort log')" $'1\n2\nother'
}

long_search() {
	fail_at witness.search-ms 0
	trap 'lab sh n1 rm /run/mosix-fail/witness.search-ms' EXIT
	assert_match "$(script <<-'SH'
		mosix-run -n n1 bash -c 'exec 3>>log; for g in 1 2; do echo $g >&3; gate $g; done' &
		go_beyond $!; end $!; pass 2
		refused -n n1 --restore saved
	SH
	)" 'written to log.*as they are$'
}

unwatched() {
	lab sh n1 mount -m -t ramfs -o mode=777 unwatched "$(directory)"
	on_exit "lab sh n1 umount -l $(directory) 2>/dev/null"
	assert_eq "$(script <<-'SH'
		mosix-run -n n1 bash -c 'exec 3>>log; for g in 1 2; do echo $g >&3; gate $g; done' &
		await 1; save $! "$PWD.saved"; pass 1; await 2; end $!; pass 2
		refused -n n1 --restore "$PWD.saved" | grep -o 'written to .* since\|CHANGED'
		mv log old; refused -n n1 --restore "$PWD.saved" | grep -o 'has not seen all\|CHANGED'
		mosix-run -n n1 --restore "$PWD.saved" --overwrite 2>&1 | grep -o 'has not seen all'; show old log
	SH
	)" $'written to log since\nhas not seen all\nhas not seen all\nold: 1 2\nlog: 1 2'
	lab sh n1 umount -l "$(directory)"
}

# has_saved_trail: true once the trail on home's disk has the job's last file
recovered() { # NODE
	local job
	wait_for 60 no_link_down
	job=$(script "$1" "last-$$-$steps" <<-'SH'
		job=$(mosix-run -d -n "$1" -o out --checkpoint-every 1h --checkpoint-file saved \
			bash -ec 'echo 1 | tee log; gate 1; echo 2 | tee -a log; mkdir $0; gate 2; echo 3 | tee -a log' "$2")
		go_beyond "$job"; echo "$job"
	SH
	)
	wait_for 30 has_write_log "$(directory)"
	lab kill "$1"
	lab start "$1"
	wait_for 90 log_has n1 "Job $job is restored on"
	assert_match "$(script "$job" <<<'pass 1; pass 2; mosixctl wait "$1"; sed -i /^mosix/d out; show out log .out.later-1')" \
		$'^out: 1 2 3\nlog: 1 2 3\n.out.later-1: 2$'
}

# The job runs COMMAND after the tracker's last save, and home then loses power.
unlogged() { # COMMAND
	wait_for 60 no_link_down
	job=$(script "$1" "last-$$-$steps" <<-'SH'
		: >old; : >.hidden; sleep 0.1 # These must be older than the job.
		job=$(mosix-run -d -n n1 -o /dev/null --checkpoint-every 1h --checkpoint-file saved bash -c '
			echo 1 | tee log >count; gate 1; echo 2 >>log; echo $(($(<count) + 1)) >count; : >$1; gate 2
			echo 3 >>log; echo $(($(<count) + 1)) >count; eval "$0"; gate 3' "$@")
		go_beyond "$job"; echo "$job"
	SH
	)
	wait_for 30 has_write_log "$(directory)"
	lab sh n1 timeout 60 sh -c 'kill -STOP $(pgrep -x mosix-mfsd); gates=/run/lock/later-$0
		: >$gates.go2; until [ -e $gates.at3 ]; do sleep 0.05; done' "$$-$steps"
	lab kill n1
	lab start n1
}
last_seconds() {
	local job
	unlogged :
	wait_for 30 lab sh n1 test -S /run/mosix/witness.sock
	script <<<': >after-the-boot'
	assert_eq "$(script "$job" <<<'pass 1; pass 2; pass 3; mosixctl wait "$1" 2>/dev/null; show log count')" $'log: 1 2 3\ncount: 3'
}
hidden_change() { # COMMAND
	local job
	unlogged "$1"
	wait_for 90 lab sh -u alice n1 sh -c "mosixctl ps -o state $job | grep stalled"
	lab sh n1 mosixctl kill -KILL "$job"
}

# A file that was not on disk yet comes back empty, with its old times.
lost_data() {
	local job disk image=$test_tmp/image
	disk=$(directory)/disk
	wait_for 60 no_link_down
	on_exit "lab sh n1 umount -l $disk"
	script <<<'mkdir disk'
	mkfs.ext4 -q -O ^has_journal -E root_owner=1001:1001 "$image" 16M
	mount_image "$image" "$disk"
	job=$(script <<-'SH'
		job=$(cd disk; mosix-run -d -n n1 -o /dev/null --checkpoint-every 1h --checkpoint-file ../saved \
			bash -c 'gate 1; seq 1000 >part$((6 * 7)); gate 2')
		go_beyond "$job"; save "$job" saved; echo "$job"
	SH
	)
	wait_for 30 has_write_log "$(directory)"
	lab sh n1 sync -f "$disk"
	lab kill n1
	lab start n1
	cp "$image" "$image.after"
	debugfs -w -R 'set_inode_field part42 size 0' "$image.after"
	mount_image "$image.after" "$disk"
	wait_for 90 lab sh -u alice n1 sh -c "mosixctl ps -o state $job | grep stalled"
	lab sh n1 mosixctl kill -KILL "$job"
}

last_moment() {
	local job
	job=$(script "last-$$-$steps" <<-'SH'
		job=$(mosix-run -d -n n1 -o /dev/null bash -c 'echo 1 >log; gate 1; echo 2 >>log; : >$0; gate 2' "$1")
		go_beyond "$job"; echo "$job"
	SH
	)
	wait_for 30 has_write_log "$(directory)"
	lab sh n1 sh -c "kill -STOP \$(pgrep -x mosix-mfsd); cd $(directory); echo other >>log
		mosixctl kill -KILL $job; mosixctl wait $job; sync -f . /var/lib/mosix"
	lab kill n1
	lab start n1
	wait_for 60 no_link_down
	# On a slow machine, the line comes too late to be the job's.
	assert_match "$(script <<<'pass 1; pass 2; refused -n n1 --restore saved')" \
		'(wrote last|may have written) to log.*as they are$'
}

if campaign; then
	try "a busy writer loses and repeats nothing through its deputy" busy n2 --pipe-output
	try "nor does a busy writer at home" busy n1 -L
	try "moves and newer checkpoints do not break the write log, and --verify only tells" moved
	try "a restore into another file leaves the first, and can be repeated" new_output
	try "make -j builds a half-written file again" built n1
	try "the writes of children count as their root's" family
	try "a cut needs the user's right to write, and follows no link" rights
	try "the report of a failed save is no foreign line" failed_save
	try "nor is a warning of the restore" warned
	try "nothing is cut while the job runs, after an unseen write, or from a rewritten file" left_alone
	try "a foreign line stays although its writer has set the time back" backdated
	try "a line that comes at the moment of the cut stays" raced
	try "so does that of a job on another node, which has the file open" raced_from_afar
	try "nothing is cut if the search for other writers takes too long" long_search
	try "on an unwatched file system a longer file is refused, and comes back if it is moved away" unwatched
	try "a full disk or a failed restore changes no file, and a crash loses nothing" failed_restore
	try "a recovered job repeats no output after a power cut at its node" recovered n2
	try "nor after a power cut at home" recovered n1
	try "or after changes that the tracker had not saved" last_seconds
	try "it waits if one of those was to a further file" hidden_change 'echo 3 >>old'
	try "or removed one" hidden_change 'rm .hidden'
	try "or if the disk has lost data from before the checkpoint" lost_data
	try "a foreign line from just before home went down stays" last_moment
fi
