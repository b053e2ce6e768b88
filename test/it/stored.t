#!/bin/bash
# Checks that what earlier releases have stored still opens. Each release makes its data on a cluster of its own; the
# nodes then get today's programs, and boot again. RELEASES=0.9 picks some.
# campaign: checkpoints, series, families, parked jobs, queues, records, accounts and settings of earlier releases
# time limit: 1800 s
# shellcheck disable=SC2016
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/jobs.sh
. "${0%/*}/jobs.sh"
# shellcheck source=test/it/ledger.sh
. "${0%/*}/ledger.sh"
[[ ! ${LAB_MESON_ARGS:-} =~ sanitize ]] || skip "the earlier releases are not tested with sanitizers"

# Together, these have written each released version of each format in ARCHITECTURE.md. Add the last release that
# writes a version when that version gets a successor.
releases=(
	0.2.0:af9d0f1 # checkpoints of format 1, without the job's files
	0.4.0:5eaa557 # format 2, kept files, the first write logs, and the first queue, accounts, parked jobs and families
	0.9.0:8b388e0 # later write logs and guest states, the stat shim, arrays
	0.9.1:87c2be3 # fences, queued lines of mosix-batch, added tasks; the last checkpoints without mosix-init
)
requires "this checkout has no history" git -c safe.directory="*" -C "$test_dir/../.." cat-file -e "${releases[0]#*:}"
todays_lab=$lab_command
on_exit "$todays_lab down"

is_since() { printf '%s\n' "$1" "$old" | sort --check=quiet --version-sort; } # VERSION: it is not newer than $old
# at NAME: makes "here" and the helpers of ledger.sh use that directory, and the job that "note" has recorded there
at() {
	name=$1
	job=$(here sh -c 'cat job 2>/dev/null; true')
}
begin() { name=$1 && job_dir "$name"; }
note() { here sh -c "echo $job >job"; }
save() { wait_for 20 here mosixctl checkpoint "$job" saved; }
restore() { job=$(here mosix-run -d --restore saved "$@"); }
ends_with() { assert_status "$1" here timeout 200 mosixctl wait "${2:-$job}"; } # STATUS [JOB]
has() { assert_eq "$(here sh -c "cat $1" | xargs)" "$2" "$1"; }
await_go='until [ -e go ]; do sleep 0.1; done'

ledger() { # NAME MIB OPTION...
	begin "$1"
	job=$(here mosix-run -d -J "$name" -o out "${@:3}" ../../payload/ledger.py "$2")
	note
	job_goes_on "$name"
}

# Each kind of data has two functions: make_KIND runs on the earlier release, and open_KIND on today's.

# ---------------------------------------------------------------- settings

make_settings() {
	local n text='[guests]\nmax = 7\n'
	! is_since 0.4.0 || text+='[files]\nchange_log = yes\n'
	for n in n1 n2; do
		lab sh $n sh -ec 'printf "$0" >>/etc/mosix/mosixd.conf; mosixctl config check; systemctl reload mosixd
			mosixctl balance off' "$text"
	done
	lab sh n2 sh -ec 'echo "/srv * ro" >/etc/mosix/exports; systemctl reload mosixd'
}

open_settings() {
	lab sh n1 mosixctl config check
	lab sh n2 mosixctl config check
	wait_for 20 lab sh n1 test -d /run/mosix/mfs/2/srv
	assert_match "$(fails lab sh n1 touch /run/mosix/mfs/2/srv/new 2>&1)" 'Read-only'
	# n2 was blocked, and the steps that follow need it.
	fails lab sh -u alice n1 mosix-run -n n2 true
	lab sh n2 mosixctl unblock
	wait_for 20 lab sh -u alice n1 mosix-run -n n2 true
}

# ---------------------------------------------------------------- checkpoints

# The job has moved, so it has shims.
make_checkpoint() {
	begin allsorts
	job_start "$name" -n n1 -- "../../payload/allsorts 1000000"
	job=$(job_id "$name")
	job_goes_on "$name"
	job_move "$name" n2
	save
	wait_for 20 job_more_lines "$name" $(($(job_lines "$name") + 30))
	here mosixctl kill "$job"
	wait_for 20 job_ended "$name"
}

# The restored job repeats the lines that it wrote after its checkpoint.
open_checkpoint() {
	at allsorts
	here sh -c 'mosix-run -n n2 --restore saved "$@" | head -n 20 >again' - "${without_log[@]}"
	assert_eq "$(here sh -c 'tail -n +2 out | grep -Fxf again')" "$(here cat again)"
	assert_eq "$(here grep -c . again)" 20
}

holds_only_changes() { assert_between "$(here stat -L -c %s saved)" 1 $((12 << 20)) "bytes of the last checkpoint"; }

make_series() {
	ledger series 24 -n n2 --net --checkpoint-every 1 --checkpoint-file saved
	next_checkpoint
	wait_for 30 holds_only_changes # one that follows the job's growth is complete
	kill_job
	holds_only_changes
}

# Today's release continues the series, and that needs no file of the earlier installation.
open_series() {
	at series
	ends_with 137
	here mosixctl checkpoint --verify saved
	assert_match "$(here mosixctl checkpoint --info saved)" 'ledger.py 24.*libc'
	restore -n n1 --checkpoint-every 1 --checkpoint-file saved "${without_log[@]}"
	job_move "$name" n2
	next_checkpoint
	kill_job
	lab sh n1 sh -c 'mv /usr/libexec/mosix/mosix-init.* /root'
	trap 'lab sh n1 sh -c "mv /root/mosix-init.* /usr/libexec/mosix"' EXIT
	restore -n n1 --checkpoint-every 1h --checkpoint-file saved
	# With a write log, a restore cuts off the output that followed the checkpoint.
	if is_since 0.4.0; then ledger_ends_well 0; else ledger_ends_well 1; fi
}

# The job has an input that is gone at the restore, and appends to a log after its checkpoint.
make_files() {
	begin files
	here sh -c 'echo input >input'
	job=$(here mosix-run -d -n n2 sh -c "exec 3<input 4>>log; echo before >&4; $await_go; cat <&3 >&4")
	wait_for 20 here test -s log
	save
	here touch go
	ends_with 0
	here rm input
}

open_files() {
	at files
	restore --roll-back
	ends_with 0
	has log "before input"
	has input input
}

make_family() {
	begin family
	here sh -c 'cat >task; chmod +x task' <<-'END'
		#!/usr/bin/perl
		$| = 1; $n = shift;
		open M, "/proc/mounts"; print "$n ", (grep(m{ / fuse}, <M>) ? "away" : "home"), "\n"; close M;
		mkdir "ready.$n";
		select undef, undef, undef, 0.2 until -e "go";
		exit $n;
	END
	job=$(here mosix-run -d -o errors --spread --on n2 --send task bash -c \
		'all=$(seq 3 | xargs -P 2 -n 1 sh -c "./task \$0; echo \$0 status \$?" | sort); echo "$all" >result')
	wait_for 60 here test -e ready.1 -a -e ready.2
	save
	kill_job
}

open_family() {
	at family
	restore --on n2
	here touch go
	ends_with 0
	has result "1 away 1 status 1 2 away 2 status 2 3 away 3 status 3"
}

# The workers use the earlier mosix-far.so. With the argument "socket", they also have carried descriptors.
make_pool() {
	local option=
	! is_since 0.9.0 || option=socket
	begin pool
	here sh -c 'cat >pool; chmod +x pool' <<-'END'
		#!/usr/bin/python3
		import multiprocessing, os, socket, sys, time
		pair = socket.socketpair() if sys.argv[1] else None
		def square(n):
		    while n < 2 and " / fuse" not in open("/proc/mounts").read(): sum(range(3000000))
		    os.makedirs(f"ready.{n}", exist_ok=True)
		    while not os.path.exists("go"): time.sleep(0.2)
		    if pair: pair[0].send(b".")
		    return n * n
		with multiprocessing.get_context("fork").Pool(2) as pool: squares = pool.map(square, range(5), 1)
		assert not pair or pair[1].recv(5, socket.MSG_WAITALL) == b"....."
		print(*squares, file=open("result", "w"))
	END
	job=$(here mosix-run -d -o errors --spread --on n2 ./pool "$option")
	wait_for 60 here test -e ready.0 -a -e ready.1
	save
	assert_eq "$(here find . -name 'saved.child-*' | wc -l)" 2 "saved children"
	kill_job
}

open_pool() {
	at pool
	restore --on n2
	here touch go
	ends_with 0
	has result "0 1 4 9 16"
}

make_parked() {
	ledger parked 4 -n n2
	wait_for 20 here mosixctl park "$job"
}

open_parked() {
	at parked
	assert_eq "$(job_field "$name" state)" parked
	wait_for 20 here mosixctl migrate "$job" n2
	job_move "$name" n1
	ledger_ends_well 0
}

# The library in that make starts each line through mosix-line.
make_build() {
	begin build
	printf '%s\n' 'all: first ; echo "$$0" two | sort >>result' "first: ; : >ready; $await_go; echo one >result" |
		here sh -c 'cat >Makefile'
	job=$(here mosix-run -d -o errors -n n1 mosix-make)
	wait_for 60 here test -e ready
	save
	kill_job
	wait_for 20 lab sh n1 test ! -L "/run/mosix/witness/$job" -a ! -e "/run/mosix/witness/$job" # its write log is closed
}

open_build() {
	at build
	restore
	here touch go
	ends_with 0
	has result "one /bin/sh two"
}

# ---------------------------------------------------------------- records and accounts

usage() { lab sh n1 mosixctl usage --json --by user | sed -n '/"bob"/,/}/p' | grep -E '"(jobs|cpu_usec)"'; }

make_records() {
	lab sh -u bob n1 sh -ec 'mosix-run -d -o out -n n2 sh -c "echo output; exit 7" >job; mosixctl wait $(cat job) || [ $? = 7 ]'
	! is_since 0.4.0 || wait_for 20 usage
	! is_since 0.4.0 || usage >"$test_tmp/usage"
}

open_records() {
	assert_status 7 lab sh -u bob n1 sh -c 'mosixctl wait $(cat job)'
	! is_since 0.9.0 || assert_eq "$(lab sh -u bob n1 sh -c 'mosixctl logs $(cat job)')" output
	! is_since 0.4.0 || assert_eq "$(usage)" "$(<"$test_tmp/usage")" "bob's account"
}

make_marks() {
	lab sh n1 sh -ec 'mkdir -p /var/lib/mosix/lost-copies/7; ln -s lost /var/lib/mosix/lost-copies/7/9999'
	lab sh -u alice n1 mosix-run -n n1 --scratch true
	lab sh n1 mkdir /var/spool/mosix/mosix-scratch/1-9999.1
}

open_marks() {
	wait_for 20 lab sh n1 test -L /run/mosix/lost-copies/7/9999
	wait_for 20 lab sh n1 test ! -e /var/spool/mosix/mosix-scratch/1-9999.1
}

# ---------------------------------------------------------------- mosix-batch

make_batch() {
	begin batch
	here sh -c 'printf "%s\n" "echo 1 >>ran" "test -e go && echo 2 >>ran" >lines'
	fails here mosix-batch --state state --output results lines
	has ran 1
}

open_batch() {
	at batch
	here touch go
	here mosix-batch --state state --output results lines
	has ran "1 2"
}

# ---------------------------------------------------------------- waiting jobs

# The first task ends, and the others wait, as all jobs for n2 do from now on.
make_array() {
	begin array
	job=$(here mosix-run --array 1-4%1 --on n2 sh -c 'echo $MOSIX_INDEX >>ran; '"$await_go")
	note
	wait_for 20 here test -s ran
	here mosixctl kill "${job}_3"
	lab sh n2 mosixctl block
	here touch go
	ends_with 0 "${job}_1"
}

open_array() {
	at array
	fails here timeout 200 mosixctl wait "$job"
	ends_with 0 "${job}_4"
	has ran "1 2 4"
}

make_queue() {
	begin queue
	lab sh n2 mosixctl block
	! is_since 0.4.0 || submit_jobs
}

submit_jobs() {
	job=$(here env WORD=first mosix-run -q -d --on n2 sh -c 'echo $WORD >>ran')
	job=$(here mosix-run -q -d --after "$job" --on-end 'echo $MOSIX_STATUS >>ran' sh -c 'echo second >>ran; exit 3')
	note
	here sh -c 'echo "echo line >>lines-ran" >lines'
	here mosix-batch --detach --nodes n2 --state state --output results lines
	fails here test -e ran -o -e lines-ran
}

open_queue() {
	is_since 0.4.0 || skip "release $old has no queue"
	at queue
	ends_with 3
	wait_for 20 has ran "first second 3"
	wait_for 20 has lines-ran line
	assert_eq "$(here mosix-batch --detach --nodes n2 --state state --output results lines)" "" "lines that are queued again"
}

# ---------------------------------------------------------------- the releases

# FIRST-RELEASE:KIND:WHAT, in the order in which they are made and opened
kinds=(
	"0.2.0:settings:settings, exports and a node's controls"
	"0.2.0:checkpoint:a checkpoint with threads, children and pipes"
	"0.2.0:series:a series of a job with its own network"
	"0.4.0:files:a checkpoint with the job's files"
	"0.4.0:family:a checkpoint of a family"
	"0.4.0:pool:a checkpoint of a Python pool"
	"0.4.0:parked:a parked job"
	"0.2.0:records:the record and account of an ended job"
	"0.9.0:build:a checkpoint of mosix-make"
	"0.9.0:marks:a lost copy and a leftover scratch folder"
	"0.2.0:batch:a state file of mosix-batch"
	"0.9.0:array:an array that has begun"
	"0.2.0:queue:waiting jobs and a detached batch"
)

each_kind() { # make|open VERB
	local row first kind what
	for row in "${kinds[@]}"; do
		IFS=: read -r first kind what <<<"$row"
		! is_since "$first" || try "$old $2: $what" "$1_$kind"
	done
}

built() {
	"$test_dir/../lab/mkrelease" "$commit" >"$test_tmp/tree"
	"$todays_lab" build
	"$todays_lab" root tar -C /install -c usr >"$test_tmp/today.tar"
}

# Like the package, this keeps the old mosix-init (ckpt/files/former_init.h).
upgraded() {
	local n
	for n in n1 n2; do
		lab sh $n sh -ec 'systemctl stop mosixd; cd /usr/libexec/mosix
			cp -p mosix-init mosix-init.$(readelf -n mosix-init | sed -n "s/.*Build ID: //p").$(stat -c %s mosix-init)
			tar -C / -x --keep-directory-symlink' <"$test_tmp/today.tar"
	done
	for n in n1 n2; do lab stop $n; done
	for n in n1 n2; do lab start $n; done
	wait_for 20 no_link_down
	fails [ "$(lab sh n1 mosixd --version | cut -d ' ' -f 2)" = "$old" ]
}

for release in "${releases[@]}"; do
	[[ $release =~ ^(${RELEASES:-.}) ]] || continue
	old=${release%:*} commit=${release#*:} without_log=()
	is_since 0.4.0 || without_log=(--overwrite)
	try_or_end "$old is built" built
	lab down
	lab_command=$(<"$test_tmp/tree")/test/lab/lab
	lab_need 2 --writable-usr
	try_or_end "the programs are built" payload_install
	each_kind make makes
	try_or_end "the nodes boot with today's programs" upgraded
	each_kind open "has left"
done
