#!/bin/bash
# Checks that jobs leave a small node when they outgrow its memory. The kernel's OOM killer never acts while another
# node has room, and the jobs lose no data. test/unit/policy/test_memory.c checks how early a job must leave for a given
# rate of growth.
# everyday: jobs that outgrow their node leave it
# campaign: many small jobs, and jobs that declare their memory with -m
# time limit: 400 s
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/jobs.sh
. "${0%/*}/jobs.sh"
# shellcheck source=test/it/balance.sh
. "${0%/*}/balance.sh"
lab_need 4 --mem 512M
[ -z "$sanitizers" ] || skip "these nodes have too little memory for sanitizers"
on_exit "kill_jobs >/dev/null 2>&1"

prepare() {
	spin_install
	configure "[balance]
memory_reserve = 150"
	wait_for 30 links_up
}
try_or_end "the programs are installed and the nodes configured" prepare

all_have() { # COUNT MIB: checks that COUNT jobs have grown to MIB
	lab sh -x n1 sh -c 'cat "$0"/work/grow*.out' "$job_base" >"$test_tmp/sizes"
	assert_eq "$(grep -cx "$2 MiB" "$test_tmp/sizes")" "$1" "jobs that have $2 MiB"
}

# outgrow COUNT HOW MIB...: starts COUNT jobs with the mosix-run options HOW. They grow to the next size as soon as
# every node has room for its jobs. The jobs of a node may need at most 490 MiB before one leaves: the node also holds
# the unsent part of the leaving job's dump, which is all of it when the processors are busy.
outgrow() {
	local count=$1 how=$2 before i mib
	shift 2
	before=$(oom_kills n{1..4})
	lab sh -u "$job_user" n1 sh -c 'rm -f work/grow*; echo "$0" >work/size' "$1"
	# shellcheck disable=SC2086
	run_jobs grow "$count" $how /home/alice/grow size
	for mib; do
		lab sh -u "$job_user" n1 sh -c 'echo "$0" >work/size.new; mv work/size.new work/size' "$mib"
		wait_for 60 all_have "$count" "$mib"
		wait_for 60 spread "$count" 0 $((340 / mib)) 1 2 3 4
	done
	echo "# $count jobs of $mib MiB are on nodes $(where), after $(moves) moves"
	kill_jobs -TERM
	for ((i = 1; i <= count; i++)); do
		wait_for 30 lab sh -x n1 test -e "$job_base/work/grow$i.rc"
		assert_match "$(lab sh -x n1 cat "$job_base/work/grow$i.rc" "$job_base/work/grow$i.out" | xargs)" '^0 .*all right$'
	done
	assert_eq "$(oom_kills n{1..4})" "$before" "OOM kills"
}
step() {
	try "$@"
	kill_jobs >/dev/null 2>&1
}
# All jobs start at home and together outgrow it.
step "three jobs that outgrow their node leave it" outgrow 3 "-n 1" 110 150
campaign || exit 0
step "eight small jobs that outgrow their node leave it" outgrow 8 "-n 1" 40 55 75 100
step "automatically placed jobs leave a node that they outgrow" outgrow 8 "" 40 55 75 100
# Home has room for only one of these jobs, and their size is known in advance.
step "jobs that declare their memory start where there is room" outgrow 4 "-m 250" 250
