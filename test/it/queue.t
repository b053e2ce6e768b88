#!/bin/bash
# Checks mosix-run -q: room, order, options, and what mosixctl does with waiting jobs.
# everyday: room, order, fair turns, --after, --retry, --time-limit, notices, changed scripts, waiting deputies,
#   parking for an urgent job
# campaign: a stopped deputy, a move and a drain with a full queue, a large job among small ones
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
lab_need 4
. "$test_dir/queue.sh"
needs_fail_points

step() { try "$1" afresh_and "$2"; }

detached() {
	local job
	job=$(here env WORD=night mosix-run -q -d -n n2 sh -c 'echo "$WORD $0 $PWD"; echo error >&2; exit 3' 'a b')
	ends_with 3 "$job"
	assert_eq "$(here cat "mosix-$job.out")" "night a b /home/alice/queue"$'\n'error
	ends_with 127 "$(submit ./missing)"
	ends_with 125 "$(submit -o missing/out true)"
	assert_match "$(here mosixctl ps --ended --json)" "cannot write the job's output"
}
step "a detached job keeps its arguments, environment and status, and writes to a file" detached

refusals() {
	assert_match "$(fails submit --cpus 4000 true 2>&1)" "ask for at most $cpus with --cpus"
	assert_match "$(fails submit -m 900T true 2>&1)" "No node has"
	assert_match "$(fails submit --after 1.999999 true 2>&1)" "there is no job 1.999999"
	assert_match "$(fails submit --after 2.1 true 2>&1)" "submit on n2"
	occupy n2
	test_number queue/user-jobs 1 n1
	submit --on n2 true
	assert_match "$(fails submit true 2>&1)" "limit of 1 waiting jobs"
	user=bob submit true
}
step "a job that could never run, or one too many, is refused at once" refusals
lab sh n1 rm -f /run/mosix-fail/queue.user-jobs

in_order() {
	local blocker name
	local -A job
	blocker=$(occupy n2)
	for name in a b c d e f; do
		job[$name]=$(submit --on n2 --cpus "$cpus" sh -c "echo $name >>order")
	done
	wait_for 10 explains "${job[c]}" "waits for $cpus CPU.*2 jobs ahead of it, first job ${job[a]}"
	assert_match "$(here mosixctl metrics)" "mosix_waiting_jobs 6"
	user=bob fails here mosixctl kill "${job[a]}"
	user=bob fails submit --after "${job[a]}" true
	user=bob state_is "${job[a]}" ""
	here mosixctl priority 5 "${job[d]}"
	here mosixctl priority -5 "${job[a]}"
	here mosixctl freeze "${job[b]}"
	home=n2 here mosixctl kill "${job[e]}"
	crash n1
	ends_with 143 "${job[e]}"
	here mosixctl kill "$blocker"
	ends_with 0 "${job[a]}"
	here mosixctl continue "${job[b]}"
	ends_with 0 "${job[b]}"
	assert_eq "$(here xargs -a order)" "d c f a b"
}
step "jobs start by priority and submission; changes to them survive kill -9" in_order

# Each job prints when it began and ended. All nodes of a lab have the same clock.
two_homes() {
	local blocker i first=() second=() turn=(--on n3 --cpus "$cpus" sh -c 'b=$(date +%s%N); sleep 0.1; echo $b $(date +%s%N) $USER')
	blocker=$(occupy n3)
	for i in 1 2 3 4; do first+=("$(submit -o "turn$i" "${turn[@]}")"); done
	for i in 1 2 3 4; do second+=("$(user=bob home=n2 submit -o "turn$i" "${turn[@]}")"); done
	wait_for 20 explains "${first[0]}" "next job on n3 is ${second[0]}"
	here mosixctl kill "$blocker"
	ends_with 0 "${first[@]}"
	user=bob ends_with 0 "${second[@]}"
	{ here sh -c 'cat turn?' && user=bob home=n2 here sh -c 'cat turn?'; } | sort | tee "$test_tmp/turns"
	awk '$1 < end || (NR == 1 && $3 != "bob") { wrong = 1 } { end = $2 } END { exit wrong || NR != 8 }' "$test_tmp/turns"
}
step "two homes never share a room, and the user with less recent use goes first" two_homes

memory() {
	local size first second
	size=$(($(node_number memory_free_bytes) * 6 / 10 >> 20))
	first=$(here mosix-run -d --on n2 -m $size sleep 1000)
	second=$(submit --on n2 -m $size true)
	wait_for 10 explains "$second" "waits for $size MiB of memory"
	ends_with 0 "$(submit --on n2 -m 10 true)"
	state_is "$second" waiting
	here mosixctl kill "$first"
	ends_with 0 "$second"
}
step "a job waits for memory that another has declared, and a small one fills the gap" memory

after() {
	local first second third fourth fifth
	first=$(submit sh -c 'until [ -e go ]; do sleep 0.1; done; echo 1 >>order')
	second=$(submit --after "$first" sh -c 'echo 2 >>order')
	third=$(submit --after "$first,$second" sh -c 'echo 3 >>order; exit 1')
	fourth=$(submit --after "$third" sh -c 'echo 4 >>order')
	fifth=$(submit --after "$fourth" sh -c 'echo 5 >>order')
	crash n1
	explains "$second" "waits for job $first"
	here touch go
	ends_with 125 "$fifth"
	assert_match "$(fails here mosixctl wait "$fourth" 2>&1)" "because job $third has failed"
	assert_eq "$(here xargs -a order)" "1 2 3"
	here mosix-run -q --after "$first" true
	assert_status 125 here mosix-run -q --after "$third" true
}
step "--after starts a job when the others have succeeded, and ends it if one fails" after

retries() {
	local job
	job=$(submit --retry 5 -o third sh -c 'echo try; [ $(wc -l <third) = 3 ]')
	ends_with 0 "$(submit --after "$job" true)" "$job"
	ends_with 7 "$(submit -n n2 --retry 1 -o never sh -c 'echo try; exit 7')"
	assert_eq "$(here xargs -a third), $(here xargs -a never)" "try try try, try try"
	job=$(occupy n2 --retry 5)
	here mosixctl kill "$job"
	ends_with 143 "$job"
}
step "--retry starts a failed job again under its number, but not a killed one" retries

time_limits() {
	local job
	shorten queue/kill-after-ms 2000 n1
	job=$(submit --time-limit 3s -o out sh -c 'trap "echo term" TERM; while :; do sleep 0.1; done 2>/dev/null')
	assert_match "$(assert_status 124 here mosix-run --time-limit 1s sleep 1000 2>&1 && echo right)" "time limit of 1 s.right"
	ends_with 124 "$job"
	assert_eq "$(here cat out)" term
}
step "--time-limit sends SIGTERM, then SIGKILL, and gives status 124" time_limits

field_of() { here mosixctl ps --waiting --name "$1" -o "$2" | awk 'NR == 2 { print $1 } END { exit NR != 2 }'; }
has_written() { assert_eq "$(here xargs -a "$1")" "$2"; }

# Writes ./saver NAME, which logs each SIGTERM in the file NAME, and needs more than a second to save its work.
write_saver() {
	here tee saver >/dev/null <<-'EOF'
		#!/usr/bin/perl
		open LOG, ">", $ARGV[0]; LOG->autoflush;
		$SIG{TERM} = sub { print LOG "term\n"; $terms++ };
		print LOG "ready\n";
		sleep 1 until $terms;
		select undef, undef, undef, 0.1 for 1 .. 15;
		print LOG "saved\n";
	EOF
	here chmod +x saver
}

time_to_save() {
	local jobs=() cancelled name
	lab sh n1 rm -f /run/mosix-fail/queue.kill-after-ms
	write_saver
	jobs+=("$(here mosix-run -d --time-limit 4s -n n2 sh -c 'setsid ./saver apart & ./saver below; true')")
	jobs+=("$(here mosix-run -d --time-limit 4s sh -c 'trap : TERM; ./saver trapped')")
	jobs+=("$(here mosix-run -d --time-limit 4s --spread mosix-run -n n2 sh -c 'setsid ./saver child & wait')")
	cancelled=$(here mosix-run -d sh -c './saver cancelled; true')
	wait_for 10 has_written cancelled ready
	here mosixctl kill "$cancelled"
	ends_with 143 "$cancelled"
	for name in "${jobs[@]}"; do ends_with 124 "$name"; done
	for name in apart below trapped child cancelled; do has_written $name "ready term saved"; done
}
step "the programs below a script get one SIGTERM, and time to save their work" time_to_save

first_process_only() {
	local job
	job=$(here mosix-run -d --spread mosix-run -n n2 perl -e 'pipe R, W; fork or do { close W; <R>; exit 0 };
		$SIG{TERM} = sub { close W; wait; exit($? ? 1 : 7) }; mkdir "listens"; sleep')
	wait_for 10 here test -e listens
	here mosixctl kill "$job"
	ends_with 7 "$job"
}
step "mosixctl kill spares the workers of a program that runs as a child job" first_process_only

# tells JOB PATTERN: checks each command that reports on an ended job
tells() {
	assert_match "$(here mosixctl wait "$1" 2>&1 || true)" "$2" wait
	assert_match "$(here mosixctl wait --json "$1" 2>/dev/null || true)" "$2" "wait --json"
	assert_match "$(here mosixctl ps --ended | grep "^${1/./\\.} ")" "$2" "ps --ended"
	assert_match "$(home=n2 here mosixctl explain "$1" || true)" "$2" explain
}
is_silent() { assert_eq "$(here mosixctl wait "$@" 2>&1)" ""; }

notices() {
	local leaver parent lost
	leaver=$(submit -n n2 sh -c 'sleep 1000 &')
	parent=$(here mosix-run -d --spread mosix-run -n n2 sh -c 'sleep 1000 &')
	lost=$(submit -o missing/out true)
	ends_with 0 "$leaver" "$parent"
	crash n1
	wait_for 20 no_link_down
	tells "$leaver" "left processes running"
	tells "$parent" "left processes running"
	tells "$lost" "output to missing/out"
	assert_match "$(here mosixctl wait --json "$leaver")" '"problem": null'
	assert_match "$(user=bob fails here mosixctl explain "$leaver" 2>&1)" "There is no job"
	is_silent "$(submit true)"
}
step "wait, ps --ended and explain tell what mosix-run would have printed" notices

# rewrite FILE TEXT: changes FILE in place, and keeps its size and time if TEXT is as long
rewrite() { here sh -c 'touch -r "$0" time; printf "#!/bin/sh\n%s\n" "$1" >"$0"; touch -r time "$0"' "$@"; }

changed_scripts() {
	local gate direct read_by_sh line below same copied odd=$'odd\ename' attached
	gate=$(here mosix-run -d sh -c 'until [ -e go ]; do sleep 0.1; done')
	here sh -c 'touch job same "$0"; chmod +x job' "$odd"
	rewrite job 'echo old; until [ -e end ]; do sleep 0.1; done'
	rewrite same 'cat "$1"'
	here sh -c 'echo "echo old" | tee data >"$0"' "$odd"
	direct=$(submit --after "$gate" -n n2 ./job)
	read_by_sh=$(submit --after "$gate" sh -e "$odd")
	line=$(here sh -c 'echo "./job >/dev/null" | mosix-batch --detach --after "$0"' "$gate")
	here mkdir -p below
	below=$(submit --after "$gate" sh -c 'cd below && true && cd .. && ./job | tee -a data')
	same=$(submit --after "$gate" -n n2 sh same data)
	copied=$(submit --after "$gate" -n n2 -o copied --copy-script ./job)
	here mosix-run -q -J attached --after "$gate" sh job >"$test_tmp/attached" 2>&1 &
	attached=$!
	wait_for 10 field_of attached job
	rewrite job 'echo new; until [ -e end ]; do sleep 0.1; done'
	rewrite "$odd" 'echo new'
	here sh -c 'echo more >>data; cp same new; mv new same; touch go'
	wait_for 20 explains "$direct" "Notices:.*job has changed"
	# The copy that knows of the change ends without a word.
	here mosixctl migrate "$direct" n3
	crash n1
	here touch end
	wait "$attached"
	assert_match "$(<"$test_tmp/attached")" "mosix-run: job has changed since the job was submitted"
	wait_for 20 no_link_down
	tells "$direct" "\./job has changed"
	tells "$line" "\./job has changed"
	tells "$below" "/job has changed"
	tells "$read_by_sh" "odd\?name has changed"
	is_silent "$same" "$copied"
	has_written copied old
	assert_match "$(fails submit --copy-script true 2>&1)" "names no script"
}
step "a script that has changed while its job waited is named, and --copy-script runs the old one" changed_scripts

kill_many() {
	local jobs
	jobs=("$(occupy n2)")
	readarray -t -O 1 jobs < <(here sh -c 'yes "echo started" | head -n 200 | mosix-batch --detach --nodes n2')
	user=bob fails here mosixctl kill "${jobs[@]}" 2>/dev/null
	state_is "${jobs[1]}" waiting
	home=n2 here mosixctl kill "${jobs[@]}"
	assert_eq "$(here mosixctl wait "${jobs[@]}" 2>&1 | grep -c 'killed while it waited')" 200
	assert_eq "$(here ls)" "mosix-${jobs[0]}.out"
}
step "killing a running job together with those behind it starts none of them" kill_many

# deputy NAME COMMAND: runs the shell command as a waiting job with a deputy; prints its number
deputy() {
	here sh -c 'echo input | { echo before; mosix-run -q --on n2 -J "$0" sh -c "$1"; echo "status $?"; } >"$0"' "$@" >/dev/null &
	wait_for 10 field_of "$1" job >&2
	field_of "$1" job
}

deputies() {
	local blocker kept signalled follower
	blocker=$(occupy n2)
	kept=$(deputy kept cat)
	follower=$(submit --after "$kept" true)
	here mosixctl freeze "$follower"
	signalled=$(deputy signalled cat)
	deputy killed cat
	here mosixctl kill -HUP "$(field_of killed pid)"
	wait_for 10 has_written killed "before status 129"
	crash n1
	here kill "$(field_of signalled pid)"
	wait_for 10 has_written signalled "before status 143"
	wait_for 10 state_is "$signalled" ""
	state_is "$kept" waiting
	here mosixctl kill "$blocker"
	wait_for 20 has_written kept "before input status 0"
	# Only the queue remembers how a job with a deputy has ended.
	crash n1
	here mosixctl continue "$follower"
	ends_with 0 "$follower"
}
step "mosix-run -q waits with its streams, through a restart, until it runs or is killed" deputies

urgent() {
	local slow
	slow=$(submit --on n2 --cpus "$cpus" -o slow sh -c 'echo begun; until [ -e ran ]; do sleep 0.1; done; echo ended')
	wait_for 20 has_written slow begun
	submit --on n2 --priority 1 sh -c 'until [ -e ran ]; do sleep 0.1; done'
	wait_for 30 state_is "$slow" parked
	wait_for 10 explains "$slow" "It is parked.*waits for $cpus CPU"
	here touch ran
	ends_with 0 "$slow"
	has_written slow "begun ended"
}
step "an urgent job parks another, which goes on afterwards" urgent

campaign || exit 0

mass_end() {
	local first
	first=$(occupy n2)
	here sh -c 'yes touch ran $(seq 100) | head -n 6000 | mosix-batch --detach --after "$0,$0" >jobs' "$first"
	assert_eq "$(home=n2 here mosixctl ps --cluster | grep -c waiting)" 6000
	here mosixctl kill "$first"
	ends_with 125 "$(here sed -n 1000p jobs)"
	here mosix-run true
	crash n1
	ends_with 125 "$(here tail -n 1 jobs)"
	assert_eq "$(here sh -c 'mosixctl wait --json $(cat jobs)' | grep -c '"exit_status": 125')" 6000
	here test ! -e ran
}
step "6,000 jobs end with the one that they wait for, and other jobs start meanwhile" mass_end

stopped_deputy() {
	local blocker pid next
	blocker=$(occupy n2)
	deputy stopped cat
	pid=$(field_of stopped pid)
	here kill -STOP "$pid"
	next=$(submit --on n2 --cpus "$cpus" true)
	here mosixctl kill "$blocker"
	ends_with 0 "$next"
	here kill -CONT "$pid"
	wait_for 20 has_written stopped "before input status 0"
}
step "a stopped mosix-run gives its room back, and runs when it is continued" stopped_deputy

is_on() { [[ $(here mosixctl ps -o job,node) =~ ${1/./\\.}\ +n?$2 ]]; }

makes_room() {
	local small
	requires "needs two CPUs" test "$cpus" -ge 2
	small=$(submit -n n2 sleep 1000)
	wait_for 20 state_is "$small" running
	ends_with 0 "$(submit --on n2 --cpus "$cpus" true)"
	wait_for 10 state_is "$small" running
	fails is_on "$small" 2
}
step "a running job moves to make room for a large one" makes_room

not_starved() {
	here sh -c 'for i in $(seq $((600 * $0))); do echo sleep 0.$((i % 9 + 1)); done | mosix-batch --detach --nodes n2 >small' "$cpus"
	user=bob ends_with 0 "$(user=bob home=n2 submit --on n2 --cpus "$cpus" true)"
	state_is "$(here tail -n 1 small)" waiting
}
step "a stream of small jobs does not starve a large one" not_starved

drains() {
	local job later
	on_exit "lab sh n2 mosixctl undrain >/dev/null"
	occupy n3
	job=$(occupy n2,n3)
	later=$(submit --on n2 true)
	lab sh n2 timeout 120 mosixctl drain
	is_on "$job" 3
	wait_for 10 explains "$later" drained
	lab sh n2 mosixctl undrain
	ends_with 0 "$later"
}
step "a drain empties a node although the others are full, and it then grants no room" drains

terminal() {
	here python3 - "$(occupy n2)" <<-'PY'
		import os, pty, signal, subprocess, sys
		signal.alarm(150)
		def read_until(fd, text):
		    seen = b""
		    while text not in seen:
		        seen += os.read(fd, 999)
		def waiting():
		    pid, fd = pty.fork()
		    if not pid:
		        signal.signal(signal.SIGINT, signal.SIG_DFL)
		        os.execvp("mosix-run", ["mosix-run", "-q", "-r", "n2", "sh", "-c", "read a; echo got $a $(stty size)"])
		    read_until(fd, b"waits in the queue")
		    return pid, fd
		pid, fd = waiting()
		os.write(fd, b"\x03")
		assert os.waitpid(pid, 0)[1] == signal.SIGINT
		pid, fd = waiting()
		os.write(fd, b"keys\n")
		subprocess.run(["stty", "rows", "33", "cols", "77"], stdin=fd, check=True)
		subprocess.run(["mosixctl", "kill", sys.argv[1]], check=True)
		read_until(fd, b"got keys 33 77")
		assert os.waitpid(pid, 0)[1] == 0
	PY
}
step "^C ends a waiting job; another gets its terminal as it is at the start" terminal

other_options() {
	local job
	here sh -c 'exec mosix-run -q -n n2 echo both ways 1<>out'
	has_written out "both ways"
	assert_eq "$(here sh -c 'seq 3 | mosix-run -q --spread xargs -P 3 -n 1 echo | sort | xargs')" "1 2 3"
	ends_with 0 "$(submit --spread mosix-run -n n2 true)"
	ends_with 0 "$(submit -p 8080 grep -q eth0 /proc/net/dev)"
	job=$(submit sh -c 'until [ -e go ]; do sleep 0.1; done; exit 5')
	wait_for 20 here mosixctl checkpoint "$job" saved
	here mosixctl kill "$job"
	here touch go
	ends_with 5 "$(submit --restore saved)"
}
step "-q works with --spread, --publish and --restore" other_options

never_starts() {
	local before
	before=$(log_count n1 'goes back into the queue')
	test_number queue/failed-starts 3 n1
	test_number container/many-threads 100000 n2
	test_number container/pivot error n2
	trap 'each_node_up rm -rf /run/mosix-fail' EXIT
	ends_with 125 "$(submit --on n2 --net true)"
	wait_for 5 log_has n1 'goes back into the queue' $((before + 1))
}
step "a job that no node can start ends after some tries" never_starts

restart_all() {
	each_node_up systemctl restart mosixd
	wait_for 30 no_link_down
}

on_exit "each_node_up rm -f /etc/mosix/mosixd.conf; restart_all"
without_mesh() {
	each_node_up sh -c 'printf "[cluster]\nmesh = 2\n" >/etc/mosix/mosixd.conf'
	restart_all
	for _ in 1 2 3 4; do occupy n1,n2,n3,n4; done
}
step "a home makes the links that its wishes need" without_mesh
