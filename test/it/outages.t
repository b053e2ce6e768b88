#!/bin/bash
# Starts many short jobs and children while links are cut, nodes hang and mosixd restarts. No node dies, so each task runs
# exactly once, unless its start was refused. TASKS and SEED can be set.
# campaign: 5,000 short jobs and children run exactly once through cuts and hangs of 1 to 30 s, and restarts of mosixd
# time limit: 2400 s
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/jobs.sh
. "${0%/*}/jobs.sh"
campaign || skip "only in the campaign"
lab_need 3
on_exit "lab down"
each=$((${TASKS:-5000} / 5))
RANDOM=${SEED:-1}

prepare() {
	lab sh -u alice n1 bash -ec 'mkdir outages; cd outages; seq "$0" >list
		printf "#!/bin/bash\necho \$2 >>\$1.ran; sleep 0.3; echo \$2\n" >task; chmod +x task
		sed "s|^|./task batch |" list >lines' "$each"
}
try_or_end "the tasks are written" prepare

# A task whose start is refused leaves its number and the reason in WAY.err.
declare -A ways=(
	[spread]='mosix-run --spread --on n2,n3 --send task xargs -a list -P4 -n1 ./task spread'
	[batch]='mosix-batch -r n2,n3 -j4 lines'
	[run]='xargs -a list -P4 -I@ sh -c "mosix-run --on n2,n3 ./task run @ || { echo refused @ >&2; sleep 1; }"'
	[queue]='xargs -a list -P4 -I@ sh -c "mosix-run -q --on n2,n3 ./task queue @ || { echo refused @ >&2; sleep 1; }"'
)

# A process that waits for a frozen mosix-mfs never counts as frozen itself.
fault() {
	local node=n$((RANDOM % 3 + 1)) seconds=$((RANDOM % 3 ? RANDOM % 10 + 1 : RANDOM % 21 + 10))
	case $((RANDOM % 4)) in
	0) echo "# $node is cut off for $seconds s"; lab net $node cut; nap $seconds; lab net $node heal ;;
	1) echo "# $node hangs for $seconds s"; lab freeze $node 2>/dev/null || true; nap $seconds; lab thaw $node ;;
	2) echo "# mosixd of $node restarts"; lab sh $node systemctl restart mosixd ;;
	3) echo "# mosixd of $node is killed"; lab sh $node systemctl kill --kill-whom=main -s KILL mosixd ;;
	esac
	wait_for 20 no_link_down
	lab sh $node systemctl reset-failed mosixd
	nap $((RANDOM % 4 + 2))
}

is_busy() { [ "$(lab sh n1 sh -c 'cat /home/alice/outages/*.status 2>/dev/null | wc -l')" -lt ${#ways[@]} ]; }

run_with_faults() {
	local way
	for way in "${!ways[@]}"; do
		lab sh -u alice n1 sh -c "cd outages; ${ways[$way]} >$way.out 2>$way.err; echo \$? >$way.status" </dev/null &
	done
	nap 2
	while is_busy; do fault; done
	wait
}
try_or_end "all commands end" run_with_faults

file() { lab sh n1 cat "/home/alice/outages/$1"; }

# Refusals that mean that the job has not begun.
refusals='cannot be reached|mosixd (does not run|went away before it answered)|was restarted (before|on its node before)|start was lost with the link|None of the nodes|which has not begun'

ran_once() { # WAY
	local refused
	refused=$(file "$1.err" | sed -nE "s/^refused //p; s/^mosix-batch: line ([0-9]+) is lost: .*($refusals).*/\1/p")
	assert_eq "$(file "$1.err" | grep -viE "^refused |lines failed$|waiting for mosixd|$refusals" | sort | uniq -c | head)" "" "other messages"
	[ -n "$refused" ] || assert_eq "$(file "$1.status")" 0 "exit status"
	assert_eq "$({ file "$1.ran"; echo "$refused"; } | grep . | sort -n)" "$(seq $each)" "tasks that ran or were refused"
	assert_eq "$(file "$1.out" | sort -n)" "$(file "$1.ran" | sort -n)" output
	echo "# $(grep -c . <<<"$refused" || true) starts were refused"
}
for way in "${!ways[@]}"; do
	try "each task has run once: $way" ran_once "$way"
done
try "nothing is left" wait_for 20 no_leftovers
