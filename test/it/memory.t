#!/bin/bash
# Nodes with little memory: jobs that outgrow their node leave it. The kernel's OOM killer never acts where another
# node has room, and nothing that jobs keep in memory is lost. How early a job has to leave, by how fast it grows,
# test/unit/policy/test_memory.c shows.
# everyday: jobs that outgrow their node leave it
# campaign: many small ones, and ones whose need was said
# time limit: 400 s
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/jobs.sh
. "${0%/*}/jobs.sh"
# shellcheck source=test/it/balance.sh
. "${0%/*}/balance.sh"
lab_need 4 --mem 512M
[ -z "$sanitizers" ] || skip "sanitizers need the memory of such small nodes themselves"
on_exit "kill_jobs >/dev/null 2>&1"

# oom_kills: by the kernel, on any node
oom_kills() {
	local n
	for n in n1 n2 n3 n4; do
		lab sh -x $n sh -c 'cat /run/cgroup1/memory/memory.oom_control /sys/fs/cgroup/memory.events 2>/dev/null; true'
	done | awk '$1 == "oom_kill" { n += $2 } END { print n + 0 }'
}

prepare() {
	spin_install
	configure "[balance]
memory_reserve = 150"
	wait_for 30 links_up
}
try_or_end "programs and configuration" prepare

all_have() { # COUNT MIB: so many jobs have grown to that size
	lab sh -x n1 sh -c 'cat "$0"/work/grow*.out' "$job_base" >"$test_tmp/sizes"
	assert_eq "$(grep -cx "$2 MiB" "$test_tmp/sizes")" "$1" "jobs that have $2 MiB"
}

# outgrow COUNT HOW MIB...: jobs that mosix-run starts with the options HOW. They grow from one size to the next as
# soon as no node has more of them than it has room for. Before one of them leaves, those of a node may need 490 MiB
# at most: the node also holds what it has saved of the one that leaves and not sent yet, which is all of it where
# processors are busy.
outgrow() {
	local count=$1 how=$2 before i mib
	shift 2
	before=$(oom_kills)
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
	assert_eq "$(oom_kills)" "$before" "processes that the kernel has killed for memory"
}
step() {
	try "$@"
	kill_jobs >/dev/null 2>&1
}
# All start at home, which they outgrow together.
step "three jobs that outgrow their node leave it" outgrow 3 "-n 1" 110 150
campaign || exit 0
step "so do eight, each of which is small" outgrow 8 "-n 1" 40 55 75 100
step "and where nobody says where they start" outgrow 8 "" 40 55 75 100
# Home has room for one: their need is known.
step "jobs whose need was said start where there is room" outgrow 4 "-m 250" 250
