#!/bin/bash
# Compares generated programs in bash and Python with and without MOSIX (idioms/run.py).
# IDIOMS='--kinds kill/away --seed 7' repeats a program that has failed. IDIOMS="--kinds * --programs 200" also draws the
# kinds that are known to differ.
# everyday: programs that share files, pipes, locks and signals give the plain run's result as jobs and with --spread
# campaign: 2,000 such programs; programs of all kinds that are not known to differ, also without real-time threads
# time limit: 3600 s
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"

prepare() { # LAB-OPTION...
	lab_need 3 "$@"
	unbalanced
	lab sh n1 rm -rf /srv/idioms
	lab push n1 "$test_dir/idioms" /srv/idioms
}
compare() { lab sh -u alice n1 python3 -B /srv/idioms/run.py /home/alice "$@" </dev/null; }

prepare
on_exit 'lab sh n1 rm -rf /srv/idioms'
if [ -n "${IDIOMS:-}" ]; then
	read -ra options <<<"$IDIOMS"
	try "the chosen programs give the same result" compare "${options[@]}"
	exit
fi

try "generated programs give the same result with --spread" compare --kinds family/spread --programs 16
try "so do callers with their jobs" \
	compare --kinds after-change/away,long-write/moved,terminal/moved --seed 3 --programs 3
campaign || exit 0
try "further programs give the same result with --spread" compare --kinds family/spread --seed 17 --programs 1984
try "programs of all kinds give the same result" compare --seed 2001 --programs 1000

# A kernel that schedules real-time threads by control group gives none to a node with a CPU limit.
without_real_time() {
	requires "needs a kernel with CONFIG_RT_GROUP_SCHED" fails lab sh n2 chrt -f 1 true
	compare --seed 3001 --programs 300
}
prepare --cpu 200
try "so they do on nodes without real-time threads" without_real_time
