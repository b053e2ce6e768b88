#!/bin/bash
# Checks mosix-batch, which runs each line as a job: order of output, state file, failures, retries and ^C.
# everyday: mosix-batch: order, state, failures, retries, ^C
# time limit: 300 s
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
lab_need 4

on_n1() { lab sh -u alice n1 "$@"; }

# batch OPTION...: runs mosix-batch on the lines of standard input; output goes to $test_tmp/out and err
batch() { on_n1 mosix-batch "$@" >"$test_tmp/out" 2>"$test_tmp/err"; }

all_lines() {
	seq 16 | sed 's/.*/echo out &; echo err & >\&2/' | batch -j 8
	assert_eq "$(sort -n -k2 "$test_tmp/out")" "$(seq 16 | sed 's/^/out /')" "standard output"
	assert_eq "$(sort -n -k2 "$test_tmp/err")" "$(seq 16 | sed 's/^/err /')" "standard error"
}
try "all lines run, and their output arrives" all_lines

in_order() {
	on_n1 rm -f last
	printf '%s\n' '# the first ends last' '' 'while [ ! -e last ]; do sleep 0.05; done; echo one' 'echo two' 'echo three' \
		'echo >last; echo four' | batch -k -j 4
	assert_eq "$(tr '\n' ' ' <"$test_tmp/out")" 'one two three four '
}
try "--keep-order prints output in the order of the lines" in_order

line_ends() {
	printf '# it'\''s a comment\recho one # two'\''s\r\recho "3\r4" | tr "\r" -\r\necho five\r' | batch -k
	assert_eq "$(tr '\n' ' ' <"$test_tmp/out")" 'one 3-4 five '
}
try "a CR ends a line, except within quotes" line_ends

endless_input() {
	local limited='ulimit -v 4000000;'
	[ -z "$sanitizers" ] || limited=
	assert_match "$(fails on_n1 sh -c "$limited { echo true; tr '\0' x </dev/zero; } | mosix-batch" 2>&1)" \
		'line 2 has more than 131071 bytes'
	assert_match "$(fails on_n1 sh -c "$limited mosix-batch /dev/zero" 2>&1)" 'line 1 is not text'
	printf 'echo %0131066d\n' 0 | batch
	assert_eq "$(wc -c <"$test_tmp/out")" 131067 "the output of the longest line"
}
try "an endless line is refused, and the longest one runs" endless_input

empty_file() {
	batch /dev/null
	assert_match "$(cat "$test_tmp/err")" '/dev/null has no line to run'
}
try "a file without commands is reported" empty_file

to_directory() {
	on_n1 rm -rf results
	printf '%s\n' 'echo a; pwd' '# b' 'echo c >&2' | batch -o results
	assert_eq "$(on_n1 sh -c 'cat results/1.out; cat results/3.err; ls results | wc -l')" "$(printf 'a\n/home/alice\nc\n4')"
	assert_eq "$(cat "$test_tmp/out" "$test_tmp/err")" ""
}
try "--output writes separate files for each line" to_directory

failures() {
	assert_status 1 eval "printf '%s\n' true 'exit 3' 'kill -9 \$\$' true | batch"
	assert_match "$(cat "$test_tmp/err")" 'line 2 failed with status 3'
	assert_match "$(cat "$test_tmp/err")" 'line 3 was ended by signal 9'
	assert_match "$(cat "$test_tmp/err")" '2 of 4 lines failed'
	assert_status 125 eval "echo true | on_n1 mosix-batch --frob"
	assert_status 125 eval "on_n1 mosix-batch /nonexistent"
	assert_status 125 eval "echo true | on_n1 mosix-batch -r frob"
	assert_status 125 eval "echo true | on_n1 env MOSIX_CONTROL=/run/nothing mosix-batch"
	assert_status 0 eval ": | batch"
}
try "exit statuses and messages of failures" failures

summary() {
	assert_status 1 eval "printf '%s\n' true 'exit 3' 'echo x >/dev/null' | batch --json -o results"
	python3 - "$test_tmp/out" <<-'PY'
		import json, sys
		s = json.load(open(sys.argv[1]))
		assert (s["lines"], s["succeeded"], s["failed"], s["skipped"], s["not_started"]) == (3, 2, 1, 0, 0), s
		(f,) = s["failures"]
		assert (f["line"], f["status"], f["command"], f["lost"]) == (2, 3, "exit 3", False), f
	PY
}
try "--json prints a summary" summary

fails_fast() {
	on_n1 rm -f fast
	assert_status 1 eval "printf '%s\n' 'exit 1' 'sleep 60' 'echo >fast' | batch -f -j 2"
	assert_match "$(cat "$test_tmp/err")" '1 of 3 lines were not started'
	on_n1 test ! -e fast
	wait_for 5 eval '[ -z "$(lab sh n1 mosixctl ps --all | tail -n +2)" ]'
}
try "--fail-fast ends the other lines" fails_fast

resumes_from_state() {
	on_n1 sh -c 'rm -f state done; printf "%s\n" "echo a >>done" "echo b >>done" "[ -e ready ] && echo c >>done" "echo b >>done" >lines'
	on_n1 rm -f ready
	assert_status 1 batch -j 1 -s state lines
	assert_eq "$(on_n1 cat 'done' | tr '\n' ' ')" 'a b b '
	# Cut the last record in the middle, as a crash would: its line runs again.
	on_n1 sh -c 'truncate -s -3 state; touch ready'
	batch -j 1 -s state lines
	assert_eq "$(on_n1 cat 'done' | tr '\n' ' ')" 'a b b c b '
	batch -s state lines
	assert_eq "$(on_n1 cat 'done' | wc -l)" 5
	# Lines that have moved are recognised; changed lines run again.
	on_n1 sh -c 'printf "%s\n" "echo new >>done" "echo b >>done" "echo changed >>done" "echo b >>done" "[ -e ready ] && echo c >>done" >lines'
	batch -j 1 -s state lines
	assert_match "$(cat "$test_tmp/err")" '^mosix-batch: the state file lists 1 finished line that is no longer'
	assert_eq "$(on_n1 tail -n +6 'done' | tr '\n' ' ')" 'new changed '
	assert_status 125 batch -s lines lines
	assert_eq "$(on_n1 mosix-batch -s state -d lines)" ""
}
try "--state: a rerun runs only the unfinished lines" resumes_from_state

# After kill -9, a rerun skips the lines that the state file records and runs all others.
resumes_after_kill() {
	on_n1 sh -c 'rm -f state done ready; for i in 1 2 3 4 5 6; do
		echo "[ $i -lt 3 ] || while [ ! -e ready ]; do sleep 0.1; done; echo $i >>done"
	done >lines
	mosix-batch -j 2 -s state lines & echo $! >pid; wait' &
	wait_for 20 on_n1 sh -c '[ -e state ] && [ "$(grep -c . state)" = 3 ] && [ "$(grep -c . done)" = 2 ]'
	wait_for 20 eval '[ "$(lab sh n1 mosixctl ps --all | tail -n +2 | wc -l)" = 2 ]'
	on_n1 sh -c 'kill -9 $(cat pid)'
	wait_for 10 eval '[ -z "$(lab sh n1 mosixctl ps --all | tail -n +2)" ]'
	on_n1 touch ready
	batch -j 2 -s state lines
	assert_eq "$(on_n1 sort 'done' | tr '\n' ' ')" '1 2 3 4 5 6 '
	batch -j 2 -s state lines
	assert_eq "$(on_n1 cat 'done' | wc -l)" 6
	lab sh n1 sh -c 'rm -rf /tmp/mosix-batch.*'
}
try "after kill -9 a rerun does the rest" resumes_after_kill

lost_batch() {
	on_n1 mosix-batch -j 1 -R "$1" -r n3 -v lines </dev/null >"$test_tmp/out" 2>"$test_tmp/err"
}
lost_line() { on_n1 test -e started; }
lost() {
	local status=0
	on_n1 sh -c 'rm -f started; echo "[ -e started ] && exit 0; echo >started; sleep 100" >lines'
	lost_batch "$1" &
	wait_for 20 lost_line
	lose_guests n1 || lose_guests n2 || lose_guests n3 || lose_guests n4
	wait $! || status=$?
	assert_eq "$status" "$2"
	assert_match "$(cat "$test_tmp/err")" "$3"
}
try "a line whose job is lost counts as failed" lost 0 1 'line 1 is lost: '
try "--retry restarts a line whose job is lost" lost 1 0 'line 1 is started again: '

# interrupted COUNT: types ^C COUNT times on the terminal of a running batch
interrupted() {
	cat >"$test_tmp/ctrl-c.py" <<-'PY'
		import os, pty, sys, time
		times = int(sys.argv[1])
		for name in "running", "ended", "go":
		    if os.path.exists(name):
		        os.unlink(name)
		run = ["echo >running; while [ ! -e go ]; do sleep 0.05; done; echo >ended", "sleep 600"][:times]
		with open("lines", "w") as f:
		    f.write("\n".join(run + ["echo >never"] * 3) + "\n")
		pid, fd = pty.fork()
		if pid == 0:
		    os.execvp("mosix-batch", ["mosix-batch", "-j", str(times), "lines"])
		while not os.path.exists("running"):
		    time.sleep(0.02)
		os.write(fd, b"\x03")
		text = b""
		while b"still run" not in text:
		    text += os.read(fd, 1000)
		if times == 2:
		    os.write(fd, b"\x03")
		else:
		    open("go", "w").close()
		while True:
		    try:
		        data = os.read(fd, 1000)
		    except OSError:
		        break
		    if not data:
		        break
		    text += data
		status = os.waitpid(pid, 0)[1]
		assert os.WIFSIGNALED(status) and os.WTERMSIG(status) == 2, status
		assert os.path.exists("ended") == (times == 1), text
		assert not os.path.exists("never") and b"not started" in text, text
	PY
	lab push n1 "$test_tmp/ctrl-c.py" /home/alice/ctrl-c.py
	on_n1 timeout 200 python3 ctrl-c.py "$1"
}
try "after ^C no more lines start" interrupted 1
try "a second ^C ends the jobs" interrupted 2

# waits_in_queue [WRAPPER...]: interrupts a batch while another job holds all CPUs of n2
waits_in_queue() {
	local holder
	trap 'end_jobs_of alice' EXIT
	holder=$(on_n1 mosix-run -q -d -o /dev/null -n n2 --cpus "$(lab sh n2 nproc)" sleep 1000)
	wait_for 60 on_n1 sh -c "mosixctl ps | grep -E '$holder .*running'"
	on_n1 sh -c 'rm -f never; yes "echo >never" | head -n 2 >lines; echo $$ >pid
		exec env --default-signal=INT "$@" mosix-batch -r n2 lines' sh "$@" 2>"$test_tmp/err" &
	wait_for 60 on_n1 sh -c '[ "$(mosixctl ps | grep -c waiting)" = 2 ]'
	on_n1 sh -c 'kill -INT $(cat pid)'
	wait_for 60 test -s "$test_tmp/err"
	assert_match "$(cat "$test_tmp/err")" '^mosix-batch: 2 of 2 lines were not started'
	fails wait $!
	on_n1 test ! -e never
}
try "lines wait for a free CPU, and ^C takes them out of the queue" waits_in_queue
try "so it does inside a job" waits_in_queue mosix-run --spread

inside_queued_job() {
	assert_eq "$(on_n1 timeout 100 mosix-run -q --spread --cpus "$(lab sh n1 nproc)" mosix-batch -r n1 <<<'echo inner')" inner
}
try "inside a job of the queue, lines do not wait for the CPUs that it holds" inside_queued_job

jobs_end_with_batch() {
	on_n1 sh -c 'printf "%s\n" "echo \$\$ >pid1; sleep 100" "sleep 100" >lines; rm -f pid1; mosix-batch lines & echo $! >pid; wait' &
	wait_for 20 on_n1 test -s pid1
	on_n1 sh -c 'kill -9 $(cat pid)'
	wait_for 10 eval '[ -z "$(lab sh n1 mosixctl ps --all | tail -n +2)" ]'
	wait
	on_n1 sh -c '! ls -d /tmp/mosix-batch.* 2>/dev/null' || lab sh n1 sh -c 'rm -rf /tmp/mosix-batch.*'
}
try "jobs do not outlive mosix-batch" jobs_end_with_batch
try "nothing is left" wait_for 10 no_leftovers
