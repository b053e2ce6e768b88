#!/bin/bash
# Checks that detached jobs survive a reboot and a power cut of their home, with their files and exit statuses.
# After a power cut, a status of 0 needs mosixctl continue.
# wide: detached jobs survive a reboot and a power cut of their home; their exit statuses are kept
# campaign: each of four homes in turn, ten jobs each; a power cut at every step of a move
# time limit: 900 s
. "${0%/*}/lib.sh"
lab_need 4
unbalanced
on_exit "each_node_up mosixctl undrain >/dev/null 2>&1"
on_exit "for n in n1 n2 n3 n4; do lab start \$n >/dev/null 2>&1; done"

nodes=(n1 n2 n3 n4)
count=$(campaign && echo 10 || echo 3) # jobs of each home

on() { lab sh -u alice "$@"; } # NODE COMMAND...

# jobs_start HOME [NODE]: starts numbered detached jobs that count into files; on NODE, or else on nodes other than HOME
jobs_start() {
	local i others=("${nodes[@]/$1/}")
	on "$1" sh -c 'rm -rf counts && mkdir counts'
	lab push "$1" - /home/alice/count.sh <<-'SH'
		i=0
		while [ ! -e counts/stop ]; do
			i=$((i + 1))
			echo $i
			sleep 0.1
		done
		exit "$1"
	SH
	read -ra others <<<"${others[*]}"
	for ((i = 1; i <= count; i++)); do
		on "$1" mosix-run -d -n "${2:-${others[i % 3]}}" -o "counts/$i" sh count.sh "$i"
	done >"$test_tmp/jobs"
	wait_for 20 counted "$1" 3
}

counted() { [ "$(on "$1" sh -c "cat counts/$count | wc -l")" -gt "$2" ]; } # HOME LINES

all_run() { [ "$(on "$1" mosixctl ps | grep -c ' running .*count.sh')" = "$count" ]; }

# jobs_end_well HOME: checks that the jobs continue, skip and repeat no number, and exit with the right status
jobs_end_well() {
	local i=0 job
	wait_for 60 all_run "$1"
	wait_for 30 counted "$1" "$(on "$1" sh -c "cat counts/$count | wc -l")"
	on "$1" touch counts/stop
	while read -r job; do
		i=$((i + 1))
		assert_status "$i" on "$1" mosixctl wait "$job"
		on "$1" sh -c "seq \$(tail -n 1 counts/$i) | cmp - counts/$i"
	done <"$test_tmp/jobs"
	assert_eq "$i" "$count" "jobs"
}

boots() {
	lab start "$1"
	wait_for 60 lab sh "$1" mosixctl status >/dev/null
}

# mapped_start HOME NODE: starts a job on NODE that counts in a mapped file; prints the job's number
mapped_start() {
	lab push "$1" - /home/alice/mapped.py <<-'PY'
		import errno, mmap, os, time
		with open("counts/mapped", "wb+") as f:
		    f.truncate(4096)
		    memory = mmap.mmap(f.fileno(), 4096)
		    i, failed = 0, False
		    while not os.path.exists("counts/stop"):
		        i += 1
		        memory[:8] = b"%08d" % i
		        try:
		            memory.flush()
		        except OSError as e:
		            # The power cut may catch a write before its sync, which then fails once.
		            if e.errno != errno.EIO or failed:
		                raise
		            failed = True
		            continue
		        time.sleep(0.05)
		print(i)
	PY
	on "$1" mosix-run -d -n "$2" -o counts/mapped.out python3 mapped.py
}

power_cut() {
	local mapped
	jobs_start "$1"
	mapped=$(mapped_start "$1" "$2")
	wait_for 20 on "$1" grep -qa 1 counts/mapped
	lab kill "$1"
	# Wait longer than the timeout for operations on files of an absent node.
	nap 12
	boots "$1"
	jobs_end_well "$1"
	assert_status 125 on "$1" mosixctl wait "$mapped" || { on "$1" cat counts/mapped.out && false; }
	assert_eq "$(on "$1" head -c 8 counts/mapped)" "$(printf %08d "$(on "$1" cat counts/mapped.out)")"
}

drain_and_reboot() {
	jobs_start "$1" "$1"
	assert_status 0 lab sh "$1" mosixctl drain -q
	lab stop "$1"
	boots "$1"
	lab sh "$1" mosixctl undrain -q
	jobs_end_well "$1"
}

# A job changes a file and its directory. When its home is back, it calls fsync() twice on each.
unsynced() {
	local job
	on n1 sh -c 'rm -rf counts && mkdir counts'
	lab push n1 - /home/alice/unsynced.py <<-'PY'
		import os, time
		directory = os.open("counts", os.O_RDONLY)
		file = os.open("counts/data", os.O_RDWR | os.O_CREAT)

		def fsync(fd):
		    try:
		        os.fsync(fd)
		        return "confirmed"
		    except OSError as e:
		        return e.strerror

		for event in "power_cut", "reboot":
		    os.write(file, b"x")
		    os.mkdir("counts/" + event)
		    print("changed before", event, flush=True)
		    while not os.path.exists("counts/after_" + event):
		        time.sleep(0.05)
		    for fd in file, directory, file, directory:
		        print(event, fsync(fd), flush=True)
	PY
	job=$(on n1 mosix-run -d -n n2 -o counts/out python3 unsynced.py)
	wait_for 20 on n1 grep -q "before power_cut" counts/out
	lab kill n1
	boots n1
	on n1 touch counts/after_power_cut
	wait_for 20 on n1 grep -q "before reboot" counts/out
	wait_for 20 on n1 sh -c "mosixctl explain $job | xargs -0 | grep -q 'was restarted'"
	on n1 mosixctl continue "$job"
	lab stop n1
	boots n1
	on n1 touch counts/after_reboot
	assert_status 0 on n1 mosixctl wait "$job"
	assert_eq "$(on n1 grep -v before counts/out)" "$(printf '%s\n' \
		"power_cut Input/output error" "power_cut Input/output error" "power_cut confirmed" "power_cut confirmed" \
		"reboot confirmed" "reboot confirmed" "reboot confirmed" "reboot confirmed")"
}
try "fsync fails after a power cut of home, which may have lost changes, but not after a reboot" unsynced

for node in n1 $(in_campaign n2 n3 n4); do
	other=$([ "$node" = n2 ] && echo n3 || echo n2)
	try "detached jobs of $node survive a power cut there" power_cut "$node" "$other"
	try "detached jobs of $node survive a drain and a reboot there" drain_and_reboot "$node"
done

# impatient NODE: makes NODE quickly give up the jobs on a node that it cannot reach
impatient() {
	test_number recall/dial-ms 100 "$1"
	test_number dead-nodes/margin-ms 0 "$1"
}
patient() { lab sh n1 sh -c 'rm -rf /etc/mosix/mosixd.conf /run/mosix-fail; systemctl reload mosixd'; }
on_exit "patient >/dev/null 2>&1; lab net n2 heal >/dev/null 2>&1"

# given_up JOB: tries to kill JOB; succeeds once home counts the job's node as dead and so drops the unreachable job
given_up() {
	on n1 mosixctl kill -KILL "$1" || true
	[ "$(on n1 mosixctl ps -o job | grep -cx "$1")" = 0 ]
}
# still_waited_for OTHER: checks that home gives up the killed job OTHER, but keeps waiting for the counting jobs
still_waited_for() {
	wait_for 30 given_up "$1"
	nap 2 # home looks for jobs to give up each second
	assert_eq "$(on n1 mosixctl ps | grep -c count.sh)" "$count" "jobs that are waited for"
}

# Home gives up other jobs after twice the grace period, but waits a week for detached jobs.
out_of_reach() {
	local other
	lab sh n1 sh -c 'printf "[cluster]\ngrace = 1\n" >/etc/mosix/mosixd.conf'
	jobs_start n1 n2
	other=$(on n1 mosix-run -d -n n2 sleep 1000)
	lab kill n1
	lab net n2 cut
	boots n1
	impatient n1
	still_waited_for "$other"
	lab net n2 heal
	jobs_end_well n1
	patient
}
try "a rebooted home waits for detached jobs on an unreachable node" out_of_reach

# A move that cannot be aborted yet is no reason to give up the job.
out_of_reach_in_move() {
	local other
	lab sh n1 sh -c 'printf "[cluster]\ngrace = 1\n" >/etc/mosix/mosixd.conf; systemctl reload mosixd'
	impatient n1
	jobs_start n1 n2
	other=$(on n1 mosix-run -d -n n2 sleep 1000)
	lab sh n2 sh -c 'mkdir -p /run/mosix-fail && echo pause >/run/mosix-fail/source.frozen'
	on n1 mosixctl migrate "$(head -n 1 "$test_tmp/jobs")" n3 >/dev/null 2>&1 &
	wait_for 20 lab sh n2 test -e /run/mosix-fail/source.frozen.reached
	lab net n2 cut
	lab sh n2 rm -r /run/mosix-fail
	wait
	still_waited_for "$other"
	lab net n2 heal
	jobs_end_well n1
	patient
}
! campaign || try "home waits for a detached job whose node becomes unreachable during a move" out_of_reach_in_move

# cut_in_move STEP: cuts the power of home at STEP of a move; exactly one copy of the job must continue
cut_in_move() {
	local job
	jobs_start n1 n2
	job=$(head -n 1 "$test_tmp/jobs")
	lab sh n1 sh -c "mkdir -p /run/mosix-fail && echo stop >/run/mosix-fail/daemon.move.$1"
	on n1 mosixctl migrate "$job" n3 >/dev/null 2>&1 &
	wait_for 20 stopped n1
	lab kill n1
	boots n1
	wait
	jobs_end_well n1
}

stopped() { lab sh "$1" sh -c "grep -q '^State:.*T' /proc/\$(systemctl show -P MainPID mosixd)/status"; }

for step in commit-persisted $(in_campaign dumped ready finished); do
	try "home loses power during a move: $step" cut_in_move "$step"
done

how_they_ended() {
	local job
	job=$(on n1 mosix-run -d -n n2 sh -c 'kill -TERM $$')
	assert_status 143 on n2 mosixctl wait "$job"
	lab sh n1 systemctl restart mosixd
	assert_match "$(on n1 mosixctl ps --ended | grep "^$job ")" " SIGTERM "
	assert_eq "$(on n1 mosixctl wait --json "$job" | python3 -c 'import json, sys; print(json.load(sys.stdin)["jobs"][0]["signal"])')" 15
	assert_status 127 on n1 mosixctl wait 1.999999
	assert_status 127 lab sh -u bob n1 mosixctl wait "$job"
}
try "the exit statuses of detached jobs are kept" how_they_ended

wait_over_restart() {
	local job
	on n1 rm -f go
	job=$(on n1 mosix-run -d -n n2 sh -c 'while [ ! -e go ]; do sleep 0.1; done; exit 5')
	on n3 sh -c "mosixctl wait $job; echo \$?" >"$test_tmp/status" 2>/dev/null &
	on n1 sh -c "mosixctl wait $job; echo \$?" >"$test_tmp/status.home" 2>/dev/null &
	wait_for 10 lab sh n1 sh -c 'pgrep -x mosixctl >/dev/null'
	lab sh n1 systemctl restart mosixd
	on n1 touch go
	wait
	assert_eq "$(<"$test_tmp/status")" 5 "status on another node"
	assert_eq "$(<"$test_tmp/status.home")" 5 "status at home"
}
try "mosixctl wait reports the end of a job across a restart of mosixd" wait_over_restart

jobs_of_all() {
	local a b
	a=$(on n1 mosix-run -d sleep 30)
	b=$(on n2 mosix-run -d sleep 30)
	assert_eq "$(on n3 mosixctl ps --cluster | awk -v "a=$a" -v "b=$b" '$1 == a || $1 == b' | wc -l)" 2 "jobs"
	on n3 mosixctl kill "$a"
	on n3 mosixctl kill "$b"
}
try "ps --cluster shows the jobs of all homes" jobs_of_all
