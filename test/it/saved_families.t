#!/bin/bash
# Checks that a job with --spread is saved, restored and recovered as a whole (doc/families.md).
# wide: xargs and a Python pool are restored; a failed save harms nothing; a lost child takes the family back
# campaign: make; pipes in full flow; a child at home; refusals; output; semaphores; a terminal; crashes at each step; a full disk; power cuts
# time limit: 900 s
# shellcheck disable=SC2016
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
lab_need 3
needs_fail_points
unbalanced
on_exit 'lab start n2 2>/dev/null; lab sh n1 sh -c ": >/etc/mosix/mosixd.conf; systemctl reload mosixd; rm -rf /home/alice/saved.*"'

here() { lab sh -u alice n1 env -C "$dir" "$@"; }
program() { { echo "#!${2:-/bin/bash}"; cat; } | here sh -c "cat >$1; chmod +x $1"; }
no_jobs() { [ -z "$(leftover_jobs)" ]; }
count_files() { here find -L . -name "$1" | wc -l; }
has_files() { [ "$(count_files "$2")" = "$1" ]; }
save() { here mosixctl checkpoint "$job" "${1:-saved}"; }
kill_family() { here mosixctl kill -KILL "$job" && wait_for 30 no_jobs; }
restore() { job=$(here mosix-run -d --on n2,n3 --restore saved "$@"); }

# begin: makes a directory with the program "task N". That says where it begins, waits for the file "go", and exits with N.
begin() {
	wait_for 30 no_link_down
	dir=$(lab sh -u alice n1 mktemp -d /home/alice/saved.XXXXXX)
	program task /usr/bin/perl <<-'PL'
		$| = 1; $n = shift;
		open M, "/proc/mounts"; print "$n ", (grep(m{ / fuse}, <M>) ? "away" : "home"), "\n"; close M;
		mkdir "ready.$n";
		select undef, undef, undef, 0.2 until -e "go";
		print "$n ends\n"; exit $n;
	PL
}

# start COUNT COMMAND [OPTION...]: starts a family, and waits until COUNT of its tasks are ready
start() {
	job=$(here mosix-run -d -o errors --spread --on "${nodes:-n2,n3}" --send task "${@:3}" bash -c "$2")
	wait_for 60 has_files "$1" 'ready.*'
}

# ends_with TEXT: lets the family end, and checks its file "result". Only notices may be among its errors.
ends_with() {
	here touch go
	here timeout 200 mosixctl wait "$job"
	assert_eq "$(here sed '/^mosix-run: /d' errors result | xargs)" "$1"
	wait_for 30 no_jobs
}

start_xargs() {
	begin
	start 2 'all=$(seq 3 | xargs -P 2 -n 1 sh -c "./task \$0; echo \$0 status \$?" | sort); echo "$all" >result' "$@"
}
xargs_ends_well() { ends_with "1 away 1 ends 1 status 1 2 away 2 ends 2 status 2 3 away 3 ends 3 status 3"; }

with_xargs() {
	start_xargs
	save
	has_files 2 'saved.child-*'
	xargs_ends_well
	here rm go result
	here mosixctl checkpoint --verify saved
	restore
	xargs_ends_well
}
try "xargs -P runs on after its checkpoint; restored, it gets all output and statuses, and spreads again" with_xargs

with_pool() {
	begin
	program pool /usr/bin/python3 <<-'PY'
		import multiprocessing, os, time
		def square(n):
		    while " / fuse" not in open("/proc/mounts").read(): sum(range(3000000))
		    os.makedirs(f"ready.{n}", exist_ok=True)
		    while not os.path.exists("go"): time.sleep(0.2)
		    return n * n
		def squares(workers):
		    with multiprocessing.get_context("fork").Pool(workers) as pool: return pool.map(square, range(5), 1)
		print(*squares(2), *squares(1), file=open("result", "w"))
	PY
	start 2 ./pool
	save
	has_files 2 'saved.child-*'
	kill_family
	restore
	ends_with "0 1 4 9 16 0 1 4 9 16"
}
try "a Python pool is restored with its split workers, and the next pool is split too" with_pool

# fails_to_save POINT ACTION NODE
fails_to_save() {
	local before
	before=$(here cksum saved)
	test_number "$@"
	fails save
	lab sh "$3" rm -f "/run/mosix-fail/${1//\//.}"
	assert_eq "$(here cksum saved)" "$before"
	wait_for 30 here mosixctl ps
	wait_for 30 no_link_down
	wait_for 30 none_is_frozen
}
none_is_frozen() { [[ $(each_node_up find /sys/fs/cgroup -path '*/jobs/*' -name cgroup.freeze -exec cat {} +) != *1* ]]; }
is_recovered() { log_has n1 "Job $job is restored on"; }

start_recoverable() {
	nodes=${1:-n2,n3} start_xargs --recover --checkpoint-every 1h --checkpoint-file saved --keep 1
	save
}

lost_child() {
	start_recoverable n2
	fails_to_save source/frozen error n2
	lose_guests n2
	wait_for 60 is_recovered
	xargs_ends_well
}
try "a failed save leaves the earlier checkpoint, to which the loss of a child takes the family back" lost_child

not_saved_yet() {
	begin
	nodes=n2 start 1 './task 1 >/dev/null; echo $? >result' --checkpoint-every 1h
	lose_guests n2
	here timeout 200 mosixctl wait "$job"
	assert_eq "$(here cat result)" 137
}
try "before the first checkpoint, a lost child looks killed and its root goes on" not_saved_yet

is_stalled() { [ "$(here mosixctl ps -o state "$job" | tail -n 1)" = stalled ]; }
changed_input() {
	begin
	here sh -c 'echo 1 >input'
	program task /usr/bin/perl <<-'PL'
		open F, "input"; mkdir "ready.1"; select undef, undef, undef, 0.2 until -e "go"; print <F>;
	PL
	nodes=n2 start 1 './task saved >result; exit' --checkpoint-every 1h --checkpoint-file saved
	save
	save
	here mosixctl checkpoint --verify saved
	here sh -c 'echo 2 >input'
	lose_guests n2
	wait_for 60 is_stalled
	assert_match "$(here mosixctl explain "$job" | tr -s '\n ' ' ')" 'input has changed.*mosixctl update'
	here mosixctl update --overwrite "$job"
	here touch go
	here timeout 200 mosixctl wait "$job"
	assert_eq "$(here cat result)" 2
}
try "a family waits for its user if a child's file has changed" changed_input

campaign || exit 0

with_make() {
	begin
	program Makefile <<-'MK'
		result: 1.o 2.o 3.o; @cat $^ >$@
		%.o: ; @./task $* >$@; echo status $$? >>$@
	MK
	start 2 'make -j2'
	save
	kill_family
	restore
	ends_with "1 away 1 ends status 1 2 away 2 ends status 2 3 away 3 ends status 3"
}
try "make -j is restored with the files that its children write" with_make

has_newer_checkpoint() { [[ $(here readlink saved) =~ ^saved && $(here readlink saved) != "$1" ]]; }
next_checkpoint() { wait_for 60 has_newer_checkpoint "$(here readlink saved || true)"; }

# busy_family COMMAND [RESTORE-OPTION...]: restores it three times from a series. It must print "right" once "go" exists.
busy_family() {
	local series=(--checkpoint-every 1 --checkpoint-file saved)
	start 2 "last=\$($1); echo \$last >result" "${series[@]}"
	for _ in 1 2 3; do
		next_checkpoint
		next_checkpoint
		kill_family
		restore "${series[@]}" "${@:2}"
	done
	ends_with right
}

flowing_pipes() {
	begin
	program task /usr/bin/perl <<-'PL'
		$role = shift; mkdir "ready.$role";
		if ($role eq "write") { do { print ++$n, "\n" for 1 .. 1000 } until -e "go"; print "right\n"; exit }
		while (<STDIN>) {
			last if $_ eq "right\n";
			$_ == ++$n or die "got $_ for $n";
			select undef, undef, undef, 0.02 unless $n % 500 or -e "go";
		}
		print;
	PL
	busy_family './task write | ./task read'
}
try "a series loses and doubles no byte of a pipe between two children" flowing_pipes

compilers() {
	begin
	program Makefile <<-'MK'
		all: 1.o 2.o 3.o
		%.o: ; @mkdir -p ready.$$(($* % 2)); gcc -O2 -c -o $@ a.c; sleep 0.3
	MK
	here sh -c 'seq 40 | sed "s/.*/int f&(int n) { int s = 0; while (n--) s += s % & + n; return s; }/" >a.c; gcc -O2 -c a.c'
	busy_family 'until [ -e go ]; do make -rsBj2 || echo failed; done; make -rsBj2 && cmp a.o 3.o && echo right' \
		--roll-back --overwrite
}
try "make goes on with compilers that were saved at any moment" compilers

short_tasks() {
	begin
	program task <<<'mkdir -p ready.$(($1 % 2)); sleep 0.$(($1 % 7)); echo $1; exit $(($1 % 100))'
	program loop <<-'SH'
		until [ -e go ]; do
			i=$((i + 1))
			[ "$(./task $i; echo $?)" = $i$'\n'$((i % 100)) ] || echo wrong $i
		done
	SH
	busy_family './loop & ./loop & wait; echo right'
}
try "children that come and go lose no output and no status" short_tasks

# The signal stops the process before its first instruction, as a busy node would.
diverted_start() {
	begin
	here mkdir ready.0
	start 1 'until [ -e begin ]; do sleep 0.1; done; ./task 3 >/dev/null; echo $? >result'
	trap 'lab sh n1 rm -r /run/mosix-fail' EXIT
	test_number watcher/diverted pause n1
	here touch begin
	wait_for 60 lab sh n1 test -e /run/mosix-fail/watcher.diverted.reached
	lab sh n1 sh -c 'pkill -STOP -x task; rm /run/mosix-fail/watcher.diverted'
	fails save 2>"$test_tmp/said"
	assert_match "$(<"$test_tmp/said")" 'it keeps starting programs'
	lab sh n1 pkill -CONT -x task
	wait_for 60 has_files 2 'ready.*'
	save
	kill_family
	restore
	ends_with 3
}
try "a checkpoint waits for a process that is about to become a deputy" diverted_start

# Here the split's own freeze then keeps that process from running.
diverted_in_split() {
	begin
	program tree /usr/bin/perl <<-'PL'
		unless (fork) { select undef, undef, undef, 0.05 until -e "begin"; exec "./task", 3 }
		mkdir "ready.0";
		until (-e "go") { for (1 .. 100000) {} }
		wait; open R, ">result"; print R $? >> 8;
	PL
	trap 'here touch begin go; lab sh n1 rm -r /run/mosix-fail' EXIT
	test_number inspect/running pause n1
	start 1 './tree >/dev/null; true'
	wait_for 60 lab sh n1 test -e /run/mosix-fail/inspect.running.reached
	test_number watcher/diverted pause n1
	here touch begin
	wait_for 60 lab sh n1 test -e /run/mosix-fail/watcher.diverted.reached
	lab sh n1 timeout 60 bash -ec 'cd /run/mosix-fail; task=$(pgrep -x task)
		kill -STOP "$task"; rm watcher.diverted
		until [[ $(<"/proc/$task/stat") = *") T "* ]]; do sleep 0.01; done
		echo 1 >"$(dirname "$(grep -rlsx "$task" --include=cgroup.procs /sys/fs/cgroup)")/cgroup.freeze"
		kill -CONT "$task"; rm inspect.running'
	wait_for 60 has_files 2 'ready.*'
	ends_with 3
}
try "... and so does the split of its parent" diverted_in_split

working_pool() {
	begin
	program pool /usr/bin/python3 <<-'PY'
		import multiprocessing, os, time
		def double(data):
		    while " / fuse" not in open("/proc/mounts").read(): sum(range(3000000))
		    os.makedirs(f"ready.{os.getpid()}", exist_ok=True)
		    time.sleep(0.1)
		    return data * 2
		with multiprocessing.get_context("fork").Pool(2) as pool:
		    while not os.path.exists("go"):
		        tasks = [os.urandom(50000) for _ in range(3)]
		        assert pool.map(double, tasks, 1) == [data * 2 for data in tasks]
		print("right")
	PY
	busy_family ./pool
}
try "nor does a pool whose workers fetch tasks and wait for locks" working_pool

find_root() { # COUNT
	wait_for 60 has_files "$1" 'ready.*'
	job=$(lab sh n1 ls -v /run/mosix/jobs | sed -n 1p)
}

attached() {
	begin
	on_exit "lab sh n1 umount -l $dir/gone 2>/dev/null"
	lab sh n1 mount -m -t tmpfs tmpfs "$dir/gone"
	here sh -c 'mosix-run --spread --on n2 --send task sh -c "./task 1; echo \$?; exit 7" >>result 2>/dev/null </dev/null' &
	find_root 1
	save
	kill_family
	lab sh n1 sh -c "umount -l $dir/gone; rmdir $dir/gone"
	here touch go
	assert_status 7 here mosix-run --restore saved --same-output
	assert_eq "$(here xargs -a result)" "1 away 1 ends 1"
}
try "a family with a mosix-run keeps its output file, and does without a mount that is gone" attached

# new_output REDIRECTION: task 1 writes the root's output file, and task 2 its own
new_output() {
	begin
	program both <<<'./task 2 >own & ./task 1; echo $?; wait'
	here sh -c "exec mosix-run --spread --on n2 --send task ./both $1 out 2>errors </dev/null" &
	find_root 2
	save
	here touch go
	wait $!
	wait_for 30 no_jobs
	here sh -c 'mosix-run --restore saved >>out'
	assert_eq "$(here cat out own errors | xargs)" "1 away 1 ends 1 2 away 2 ends"
	wait_for 30 no_jobs
	here rm out
	# The restore does not need that file, so it neither puts it back nor fails.
	[[ ! $(here mosixctl checkpoint --verify saved | tr -s '\n ' ' ') =~ /out\ is\ gone,?\ and ]]
	assert_eq "$(here mosix-run --restore saved | xargs)" "1 ends 1"
	has_files 0 out
	wait_for 30 no_jobs
}
try "the children write to the new standard output" new_output '>'

new_errors() {
	begin
	program both <<<'./task 2 >&2 & wait; echo done >&2'
	here sh -c "exec mosix-run --spread --on n2 --send task ./both 2>errors </dev/null" &
	find_root 1
	save
	here touch go
	wait $!
	wait_for 30 no_jobs
	here sh -c 'mosix-run --restore saved 2>later'
	assert_eq "$(here sed '/^mosix-run: /d' errors later | xargs)" "2 away 2 ends done 2 ends done"
	wait_for 30 no_jobs
}
try "... and to the new standard error" new_errors
try "so they do if the old standard output was open for appending" new_output '>>'

with_terminal() {
	begin
	here mkfifo keys
	program task <<<'mkdir ready.1; until [ -e go ]; do sleep 0.2; done; read -r word; [ -t 1 ] && echo "got $word"; exit 3'
	program both <<-'SH'
		./task; echo status $?
		perl -MFcntl -e 'print "blocking\n" unless fcntl(STDIN, F_GETFL, 0) & O_NONBLOCK'
	SH
	here sh -c 'script -qec "mosix-run --spread --on n2 --send task ./both" /dev/null <>keys >/dev/null' &
	find_root 1
	save
	has_files 1 'saved.child-*'
	kill_family
	here touch go
	assert_match "$(here sh -c '{ echo keys >&0; timeout 100 script -qec "mosix-run --restore saved" /dev/null; } <>keys')" \
		'got keys.*status 3.*blocking'
	wait_for 30 no_jobs
}
try "a restored child reads and writes the new terminal" with_terminal

split_tree() {
	begin
	program tree /usr/bin/perl <<-'PL'
		sub is_away { open my $m, "/proc/mounts"; grep m{ / fuse}, <$m> }
		pipe R, W;
		unless (fork) {
			$leaf = fork or sleep 1000, exit;
			syswrite W, "$leaf\n";
			until (is_away) { $x++ for 1 .. 1000000 }
			mkdir "ready.1"; wait; exit $?;
		}
		$leaf = <R>;
		select undef, undef, undef, 0.2 until -e "go";
		kill "TERM", $leaf + 0; wait; open F, ">result"; print F $? >> 8, "\n";
	PL
	start 1 ./tree
	save
	kill_family
	restore
	ends_with 15
}
try "a restored proxy passes a signal on to a descendant of a split process" split_tree

semaphore_files() { lab sh n1 ls -A /dev/shm | xargs; }

# named_semaphores METHOD: restores the pool when its semaphores have changed, and when they are gone
named_semaphores() {
	local before
	before=$(semaphore_files)
	begin
	program pool /usr/bin/python3 <<-'PY'
		import multiprocessing, os, sys, time
		def square(n):
		    while " / fuse" not in open("/proc/mounts").read(): sum(range(3000000))
		    os.makedirs(f"ready.{n}", exist_ok=True)
		    while not os.path.exists("go"): time.sleep(0.2)
		    return n * n
		if __name__ == "__main__":
		    context = multiprocessing.get_context(sys.argv[1])
		    counter = context.Semaphore(7)
		    with context.Pool(2) as pool:
		        squares = pool.map_async(square, range(5), 1)
		        while not os.path.exists("count"): time.sleep(0.2)
		        counter.release()
		        os.makedirs("counted", exist_ok=True)
		        print(*squares.get(), counter.get_value(), file=open("result", "w"))
	PY
	start 2 "./pool $1" "${@:2}"
	save
	assert_match "$(restore 2>&1)" "while the original job runs"
	here touch count
	wait_for 30 has_files 1 counted
	kill_family
	for _ in changed gone; do
		here rm -f result
		here mosixctl checkpoint --verify saved
		restore
		ends_with "0 1 4 9 16 8"
		assert_eq "$(semaphore_files)" "$before"
	done
}
try "Python's named semaphores go back with a pool of the method spawn" named_semaphores spawn
try "so do the semaphores of forkserver, whatever the limit" named_semaphores forkserver --keep-files 1K

with_joblib() {
	begin
	lab push n1 "$("$test_dir/../lab/mkparallel" joblib)/usr/lib/python3/dist-packages" "$dir/modules"
	program pool /usr/bin/python3 <<-'PY'
		import joblib, os, time
		def square(n):
		    while " / fuse" not in open("/proc/mounts").read(): sum(range(3000000))
		    os.makedirs(f"ready.{n}", exist_ok=True)
		    while not os.path.exists("go"): time.sleep(0.2)
		    return n * n
		print(*joblib.Parallel(2)(map(joblib.delayed(square), range(5))), file=open("result", "w"))
	PY
	start 2 'PYTHONPATH=modules ./pool'
	save
	ends_with "0 1 4 9 16"
	here rm result
	restore
	ends_with "0 1 4 9 16"
}
try "so do the semaphores of joblib" with_joblib

shelves() { here find . -name 'saved.files-*' | sort; }
stored_once() {
	local first
	begin
	here cp /usr/bin/perl own-perl
	here sed -i "1c#!$dir/own-perl" task
	start 5 'all=$(for i in 1 2 3 4 5; do (./task $i; echo $?) | tail -n 1 & done | sort); echo $all >result' \
		--checkpoint-every 1h --checkpoint-file saved --keep 1
	save
	first=$(shelves)
	save
	assert_eq "$(comm -13 <(echo "$first") <(shelves))" "" "new shelves"
	assert_eq "$(here find . -name 'saved.child-*' -size +1024k)" "" "files with a program"
	kill_family
	here rm own-perl
	restore
	ends_with "1 2 3 4 5"
}
try "a series stores the programs of five children only in its first checkpoint" stored_once

held_program() {
	begin
	here cp /bin/sleep nap
	program hold /usr/bin/python3 <<-'PY'
		import os, subprocess, time
		programs = "/bin/sleep", "./nap"
		held = [os.open(p, os.O_PATH) for p in programs]
		sleepers = [subprocess.Popen([p, "1000"]) for p in programs]
		os.unlink("nap"); os.mkdir("ready.1")
		while not os.path.exists("go"): time.sleep(0.2)
		print(*(s.kill() or s.wait() for s in sleepers), file=open("result", "w"))
	PY
	job=$(here mosix-run -d -n n1 -o errors ./hold)
	wait_for 60 has_files 1 ready.1
	save
	kill_family
	restore -n n2
	here mosixctl migrate "$job" n3
	ends_with "-9 -9"
}
try "any job is restored and moved if one process holds another's program with O_PATH, as deputies do" held_program

children() { lab sh n1 ls /run/mosix/jobs | grep -vxF "$job"; }
child_at_home() {
	nodes=n2 start_xargs
	here mosixctl migrate "$(children | sed -n 1p)" home
	# Each save meets deputies that are still dialling after the last.
	here sh -ec 'for i in $(seq 20); do mosixctl checkpoint $0 saved; done' "$job"
	has_files 2 'saved.child-*'
	kill_family
	lab sh n2 mosixctl block
	restore
	lab sh n2 mosixctl unblock
	xargs_ends_well
}
try "children at home are saved too, and home takes one that its node refuses" child_at_home

cancelled_at_home() {
	nodes=n2 start_xargs
	here mosixctl migrate "$(children | sed -n 1p)" home
	assert_match "$(save task 2>&1)" "is not a checkpoint"
	wait_for 30 has_files 0 'task.*'
	xargs_ends_well
}
try "the children get their links back if the root fails to stop" cancelled_at_home

refusals() {
	local file
	start_xargs
	assert_match "$(here mosixctl checkpoint "$(children | sed -n 1p)" child 2>&1)" "save job $job"
	assert_match "$(here mosixctl park "$job" 2>&1)" "under --spread"
	has_files 0 'saved*'
	save
	kill_family
	file=$(here find . -name 'saved.child-*' -printf %f -quit)
	assert_match "$(here mosix-run --restore "$file" 2>&1)" "holds only a child"
	here rm "$file"
	assert_match "$(fails here mosixctl checkpoint --verify saved 2>&1)" "$file"
	assert_match "$(restore 2>&1)" "lacks a child of the job: .*$file"
	wait_for 30 no_jobs
}
try "what cannot be saved or restored is refused with the reason" refusals

crashes() {
	local step
	start_recoverable n2
	for step in held dumped complete; do
		fails_to_save "family/$step" kill n1
	done
	fails_to_save store/received kill n2
	for _ in 1 2 3; do fails_to_save store/received kill n1; done
	[ "$(count_files 'saved.child-????????????????')" -le 4 ]
	test_number family/loaded kill n1
	lose_guests n2
	wait_for 60 log_has n1 "Job $job is restored on" 1
	wait_for 60 save
	xargs_ends_well
}
try "a crash at any step of a save or recovery leaves nobody frozen, and the checkpoint whole" crashes

full_disk() {
	on_exit "lab sh n1 sh -c 'umount -l /srv/small; rmdir /srv/small'"
	start_xargs
	lab sh n1 mount -m -t tmpfs -o size=64m tmpfs /srv/small
	here ln -s /srv/small small
	save small/saved
	fails here cp /dev/zero small/rest
	here truncate -s -100K small/rest
	assert_match "$(save small/saved 2>&1)" "No space left"
	wait_for 30 none_is_frozen
	wait_for 30 has_files 3 'saved*'
	kill_family
	restore --restore small/saved
	xargs_ends_well
}
try "so does a full disk, which was mounted after the start" full_disk

# recovered FAILURE REPAIR
recovered() {
	lab sh n1 sh -c 'printf "[cluster]\ngrace = 1\n" >/etc/mosix/mosixd.conf; systemctl reload mosixd'
	start_recoverable
	lab sh n2 pgrep -x task || here mosixctl migrate "$(children | sed -n 1p)" n2
	lab sh n1 sync -f "$dir"
	$1
	wait_for 60 is_recovered
	$2
	xargs_ends_well
}
hang_daemon() { lab sh n2 systemctl kill --kill-whom=main -s STOP mosixd; }
wake_daemon() {
	local states
	states=$(lab sh n2 find /sys/fs/cgroup -path '*/jobs/1.*' -name cgroup.freeze -exec cat {} + | sort -u)
	lab sh n2 systemctl kill --kill-whom=main -s CONT mosixd
	assert_eq "$states" 1 "the freezers of the old children"
}
power_cut_at_home() { wait_for 30 has_write_log "$dir" && lab kill n1 && lab start n1; }
try "a family is recovered when a child's node hangs; the old child stops first" recovered hang_daemon wake_daemon
try "a family is recovered when a child's node loses power" recovered "lab kill n2" "lab start n2"
try "a family is recovered after a power cut at home" recovered power_cut_at_home true
