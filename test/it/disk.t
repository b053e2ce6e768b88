#!/bin/bash
# disk.t - checks full file systems: the journal (/run/mosix), the sequence numbers (/var/lib/mosix) and a job's own
# files. An operation that cannot be recorded does not start, running jobs continue, and the error gives the reason.
# wide: full disks: an operation that cannot be recorded does not start, and nothing is lost
# campaign: a full disk on each node, before and during a move
# time limit: 600 s
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/jobs.sh
. "${0%/*}/jobs.sh"
relayed_output
lab_need 4
unbalanced

# fill NODE DIRECTORY: tries again if a job that has just ended frees some room
# shellcheck disable=SC2016
fill() { wait_for 10 lab sh "$1" sh -c 'cat /dev/zero >>"$0"; ! echo x >>"$0" && [ -e "$0" ]' "$2/fill"; }
# shellcheck disable=SC2016
fill_run() {
	wait_for 10 lab sh "$1" sh -c 'mount -o remount,size=$(($(df -k --output=used /run | tail -n 1)))k /run'
	fill "$1" /run
}
free_run() { lab sh "$1" sh -c 'rm -f /run/fill; mount -o remount,size=50% /run'; }

cover_state() { # NODE: mounts a small file system over /var/lib/mosix
	lab sh "$1" sh -c 'cp -a /var/lib/mosix /tmp/state && mount -t tmpfs -o size=64k,mode=700 none /var/lib/mosix &&
		mkdir -m 700 /var/lib/mosix/jobs && cd /tmp/state &&
		cp -a $(ls -A | grep -vx -e jobs -e profiles -e trails -e reserve -e "queue.*" -e "statuses.*" -e "accounts.*") /var/lib/mosix/' # leave out what earlier jobs have left
}
uncover_state() { lab sh "$1" sh -c 'rm -f /var/lib/mosix/fill; cp -a /var/lib/mosix/. /tmp/state/; umount /var/lib/mosix && cp -a /tmp/state/. /var/lib/mosix/; rm -r /tmp/state'; }
fill_state() { fill "$1" /var/lib/mosix; }

restore() {
	local n
	for n in n1 n2 n3; do
		free_run $n
		lab sh $n rm -rf /run/mosix-fail
	done
	lab sh n1 sh -c 'mountpoint -q /var/lib/mosix' && uncover_state n1 && lab sh n1 systemctl restart mosixd
	lab sh n1 umount /srv/small
}
on_exit "restore >/dev/null 2>&1"

# step NAME FUNCTION…: like try, for a step that fills a file system
step() {
	try "$@"
	restore >/dev/null 2>&1
}

where() { assert_eq "$(job_field "$1" node)" "$2" node; }
is_back() { lab sh -u alice n1 mosix-run -n "$1" true; }
# The oldest process of each name, because a daemon's child bears that name for a moment.
daemons() { lab sh "$1" sh -ec 'pgrep -ox mosixd; pgrep -ox mosix-mfs; pgrep -ox mosix-mfsd'; }
has_no_further_daemon() { assert_eq "$(lab sh "$1" pidof mosixd mosix-mfs mosix-mfsd | wc -w)" 3 "daemons of $1"; }

count_up='sh -c "i=0; while [ ! -e stop ]; do echo \$i; i=\$((i+1)); sleep 0.1; done; exit 7"'

prepare() {
	lab sh -u alice n1 mkdir -p work
	job_dir runner
	job_start runner -- "$count_up"
	job_move runner n2
	for n in n1 n2 n3; do daemons $n >"$test_tmp/daemons.$n"; done
}
try_or_end "a job runs" prepare

no_start_at_home() {
	fill_run n1
	assert_status 125 lab sh -u alice n1 mosix-run true >"$test_tmp/out" 2>&1
	cat "$test_tmp/out"
	grep -q "No space left" "$test_tmp/out"
	grep -q "/run/mosix" "$test_tmp/out"
	job_goes_on runner
	lab sh n1 mosixctl ps >/dev/null
	free_run n1
	is_back 1
}
step "/run is full at home: a start is refused with the reason" no_start_at_home

no_start_remotely() {
	local status=0
	fill_run n3
	lab sh -u alice n1 mosix-run -n n3 true >"$test_tmp/out" 2>&1 || status=$?
	cat "$test_tmp/out"
	[ $status = 0 ] || { [ $status = 125 ] && grep -q "No space left" "$test_tmp/out"; }
	free_run n3
	is_back 3
}
step "/run is full on the chosen node: the job starts, or is refused with the reason" no_start_remotely

no_numbers() {
	cover_state n1
	fill_state n1
	lab sh n1 systemctl restart mosixd
	job_goes_on runner
	assert_status 125 lab sh -u alice n1 mosix-run true >"$test_tmp/out" 2>&1
	cat "$test_tmp/out"
	grep -q "No space left" "$test_tmp/out"
	grep -q "/var/lib/mosix" "$test_tmp/out"
	lab sh n1 mosixctl migrate "$(job_id runner)" n3 >"$test_tmp/out" 2>&1 && where runner 3 || {
		cat "$test_tmp/out"
		grep -q "No space left" "$test_tmp/out"
		grep -q "/var/lib/mosix" "$test_tmp/out"
		where runner 2
	}
	job_goes_on runner
	uncover_state n1
	is_back 1
	job_move runner n2
}
step "/var/lib/mosix is full at home: no new job numbers, and nothing is lost" no_numbers

# The exit status of a detached job is written as soon as there is room, even by the next daemon.
detached_end_on_full_disk() {
	local job
	lab sh -u alice n1 rm -f go
	cover_state n1
	job=$(lab sh -u alice n1 mosix-run -d -n n2 sh -c 'until [ -e go ]; do sleep 0.1; done; exit 7')
	fill_state n1
	lab sh -u alice n1 touch go
	wait_for 20 log_has n1 "Job $job has ended"
	lab sh n1 systemctl restart mosixd
	lab sh n1 rm /var/lib/mosix/fill
	assert_status 7 lab sh -u alice n1 mosixctl wait "$job"
	uncover_state n1
}
step "/var/lib/mosix is full when a detached job ends: its exit status is not lost" detached_end_on_full_disk
daemons n1 >"$test_tmp/daemons.n1"

move_with_full_run() { # NODE: moves the job while /run of NODE is full
	local status=0
	fill_run "$1"
	lab sh n1 timeout 300 mosixctl migrate "$(job_id runner)" n3 >"$test_tmp/out" 2>&1 || status=$?
	cat "$test_tmp/out"
	if [ $status = 0 ]; then
		where runner 3
	else
		assert_eq $status 1 "exit status"
		grep -qE "No space left|/run/mosix" "$test_tmp/out"
		where runner 2
	fi
	job_goes_on runner
	free_run "$1"
	job_move runner n3
	job_goes_on runner
	job_move runner n2
}
step "/run is full at home: a move succeeds, or is refused with the reason" move_with_full_run n1
! campaign || step "/run is full at the source: a move succeeds, or is refused with the reason" move_with_full_run n2
! campaign || step "/run is full at the destination: a move succeeds, or is refused with the reason" \
	move_with_full_run n3

# fills_in_between NODE POINT FULL: fills /run of node FULL while the move waits at a fail point of NODE
fills_in_between() {
	local status=0
	needs_fail_points
	lab sh "$1" sh -c "mkdir -p /run/mosix-fail && echo pause >/run/mosix-fail/$2"
	lab sh n1 timeout 300 mosixctl migrate "$(job_id runner)" n3 >"$test_tmp/out" 2>&1 &
	wait_for 20 lab sh "$1" test -e "/run/mosix-fail/$2.reached"
	fill_run "$3"
	lab sh "$1" rm "/run/mosix-fail/$2" "/run/mosix-fail/$2.reached"
	wait $! || status=$?
	cat "$test_tmp/out"
	if [ $status = 0 ]; then
		where runner 3
	else
		where runner 2
		grep -qE "No space left|/run/mosix" "$test_tmp/out"
	fi
	job_goes_on runner
	free_run "$3"
	job_move runner n3
	job_goes_on runner
	job_move runner n2
}
step "/run becomes full at the destination during a move" fills_in_between n3 ckpt.received n3
! campaign || step "/run becomes full at the source during a move" fills_in_between n2 ckpt.confirmed n2
! campaign || step "/run becomes full at home during a move" fills_in_between n2 ckpt.confirmed n1

small() {
	lab sh n1 sh -c 'umount /srv/small 2>/dev/null; mkdir -p /srv/small && mount -t tmpfs -o size=1M,mode=1777 none /srv/small'
}

# A program that prints what it sees when its disk is full. The output must be the same on every node.
writer='import errno, os, sys
fd = os.open("/srv/small/file", os.O_WRONLY | os.O_CREAT, 0o644)
done = 0
try:
    while True:
        done += os.write(fd, b"x" * 65536)
except OSError as e:
    print(errno.errorcode[e.errno])
print("fsync", os.fsync(fd), "close", os.close(fd), done == os.stat("/srv/small/file").st_size, done)
try:
    os.mkdir("/srv/small/d")
    with open("/srv/small/d/more", "w") as f:
        f.write("y" * 9000)
except OSError as e:
    print(errno.errorcode[e.errno])
os.unlink("/srv/small/file")
with open("/srv/small/d/more", "w") as f:
    print(f.write("y" * 9000))'

no_space_for_jobs() {
	local n
	for n in 0 1 2 $(! campaign || echo 3); do # without a job, at home, elsewhere
		small
		# shellcheck disable=SC2046
		lab sh -u alice n1 $([ $n = 0 ] || echo mosix-run -n $n) python3 -c "$writer" >"$test_tmp/out.$n" 2>&1
		grep -q ENOSPC "$test_tmp/out.$n"
		diff "$test_tmp/out.0" "$test_tmp/out.$n"
	done
}
step "a job whose own disk is full sees ENOSPC, wherever it runs" no_space_for_jobs

# says_no_space COMMAND: checks that COMMAND fails with "No space left" on standard error, which goes to a file
says_no_space() {
	local status=0
	# shellcheck disable=SC2016
	lab sh -u alice n1 timeout 200 bash -c 'eval "$1" 2>/tmp/says; s=$?; cat /tmp/says; exit $s' - "$1" >"$test_tmp/out" || status=$?
	cat "$test_tmp/out"
	[ $status != 0 ] && [ $status != 124 ] || {
		echo "exit status $status of $1: it reported success or timed out"
		return 1
	}
	grep -q "No space left" "$test_tmp/out"
}

# A program that cannot write its output fails. The same must hold when MOSIX does the writing.
no_space_for_output() {
	local n
	small
	lab sh n1 sh -c 'cat /dev/zero >/srv/small/fill' 2>/dev/null || true
	for n in 1 2; do
		says_no_space "mosix-run -n $n seq 100000 >/srv/small/out"
		says_no_space "mosix-run --pipe-output -n $n seq 100000 >/srv/small/out"
		# This job ends before its output is written.
		says_no_space "mosix-run --pipe-output -n $n seq 10 >/srv/small/out"
	done
	says_no_space "mosix-run -d true >/srv/small/out"
	says_no_space "echo 'seq 10' | mosix-batch -o /srv/small/outputs"
	says_no_space "echo 'seq 10' | mosix-batch --state /srv/small/state"
	says_no_space "mosixctl keygen -f /srv/small/key"
}
step "output that cannot be written is an error" no_space_for_output

ends_with_full_run() {
	local n
	fill_run n1
	lab sh -u alice n1 touch work/runner/stop
	wait_for 20 job_ended runner
	assert_eq "$(lab sh n1 cat "$job_base/work/runner/rc")" 7 "exit status"
	lab sh n1 sh -c "cd $job_base/work/runner && seq 0 \$((\$(wc -l <out) - 1)) | cmp - out"
	free_run n1
	for n in n1 n2 n3; do
		assert_eq "$(daemons $n)" "$(cat "$test_tmp/daemons.$n")" "daemons of $n"
		wait_for 10 has_no_further_daemon $n
	done
}
step "a job that ends while /run is full at home keeps its status and output" ends_with_full_run

# Only the guest still knows how the job ended: the deputy is stopped and accepts neither output nor the exit status,
# the link breaks, and /run is full when the home daemon dies.
end_with_the_guest() {
	local deputy
	job_dir kept
	job_start kept --node 2 -- "$count_up"
	deputy=$(job_field kept pid)
	lab sh n1 kill -STOP "$deputy"
	wait_for 10 is_stopped
	freeze_process n1 "$deputy"
	fill_run n1
	# shellcheck disable=SC2016
	lab sh n2 sh -c 'kill -KILL $(pgrep -P $(pgrep -x mosix-parent))'
	wait_for 20 program_is_gone
	lab net n2 cut
	wait_for 20 link_is False
	lab net n2 heal
	wait_for 20 link_is True
	lab sh n1 systemctl kill --kill-whom=main -s KILL mosixd
	free_run n1
	lab sh n1 kill -CONT "$deputy"
	thaw_process n1
	wait_for 20 job_ended kept
	assert_eq "$(lab sh n1 cat "$job_base/work/kept/rc")" 137 "exit status"
}
# shellcheck disable=SC2016
program_is_gone() { lab sh n2 sh -c '! pgrep -P $(pgrep -x mosix-parent)'; }
link_is() {
	assert_eq "$(lab sh n1 mosixctl nodes --json |
		python3 -c 'import json, sys; print(*[n["up"] for n in json.load(sys.stdin)["nodes"] if n["node"] == 2])')" "$1" "n2 is up"
}
is_stopped() { assert_eq "$(job_field kept state)" stopped; }
step "an exit status that only the guest still knows is not lost" end_with_the_guest
try "nothing is left" wait_for 20 no_leftovers
