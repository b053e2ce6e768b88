#!/bin/bash
# Checks a job with a log of changes against a model: random calls on its new files, and home's disk at each line of
# its output (log_model/checker.py). To run some seeds without faults: SEEDS='1 2 3' BURSTS=200 test/it/log_model.t
# wide: one seed each without faults, with crashes, and with the death of the job's node
# campaign: more seeds and bursts; frozen processes, cut links, and crashes at fail points
# time limit: 1500 s
# threads: yes
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
. "${0%/*}/change_log.sh"
lab_need 2
unbalanced
needs_fail_points
work=$job_base/work/j
on_exit 'lab net n2 heal >/dev/null 2>&1; each_node_up rm -rf /run/mosix-fail /srv/log_model'
on_exit set_change_log
set_change_log yes
lab push n1 "$test_dir/log_model" /srv/log_model

# ---------------------------------------------------------------- the checker

begin() { # SEED
	lab sh n1 sh -c 'pkill -KILL -u alice; true'
	each_node_up rm -rf /run/mosix-fail
	test_number mfs/backoff-ms 200 n1 n2
	if (($1 % 2)); then # long runs of records, however busy the machine is
		test_number mfs/busy-ms 60000 n2
		test_number mfs/streak-ms 60000 n2
	fi
	wait_for 20 fails lab sh n2 pgrep -u alice
	job_dir j
	lab sh -u alice n1 env -C "$work" sh -c 'python3 -B /srv/log_model/checker.py $0 mosix-run -n n2 >out 2>err
		echo $? >rc.new; mv rc.new rc' "$1" >/dev/null 2>&1 &
	await job_more_lines j 0
}
# Prints the checker's complaint, and the calls up to the first one that it names.
explain() {
	lab sh n1 env -C "$work" sh -c 'n=$(grep -oPm 1 "call \K\d+" err | head -n 1)
		sed "/^($n,/q" history | tail -n 40; fold -w 200 err; echo "all calls are in n1:$PWD/history"'
	return 1
}
holds_or_ended() { "$@" || job_ended j; }
await() { { wait_for 60 holds_or_ended "$@" && ! job_ended j; } || explain; }
more_bursts() { await job_more_lines j $(($(job_lines j) + $1 - 1)); }
tell() { lab sh n1 env -C "$work" sh -c 'echo "$1" >new; mv new "$0"' "$@"; }
verdict() {
	job_wait j 60 >/dev/null || explain
	echo "# $(lab sh n1 tail -n 1 "$work/out")"
}

# hold NODE FAIL-POINT: returns when the log stands still there, which shows that the job makes records
hold() {
	test_number "mfs/$2" pause "$1"
	await lab sh "$1" test -e "/run/mosix-fail/mfs.$2.reached"
}
release() { lab sh "$1" rm -f "/run/mosix-fail/mfs.$2"{,.reached}; }

# ---------------------------------------------------------------- without faults

agrees() { # SEED BURSTS
	begin "$1"
	if (($1 % 2)); then
		hold n2 unborn
		release n2 unborn
	fi
	more_bursts $(($2 / 3))
	tell stall
	while ! job_more_lines j "$2"; do more_bursts 10; done
	lab sh n1 rm -f /run/mosix-fail/mfs.apply.reached
	await lab sh n1 test -e /run/mosix-fail/mfs.apply.reached # the log is still in use
	tell stop
	verdict
}
bursts=100
! campaign || bursts=500
for seed in ${SEEDS:-1 $(in_campaign 2 3 4)}; do
	try "job and home agree with the model, seed $seed" agrees "$seed" "${BURSTS:-$bursts}"
done
[ -z "${SEEDS:-}" ] || exit 0

# ---------------------------------------------------------------- faults

crash() { kill_listed "$1" pgrep -x "$2"; }
freeze() { # NODE PROGRAM SECONDS
	lab sh "$1" pkill -STOP -x "$2"
	release n1 apply
	nap "$3"
	lab sh "$1" pkill -CONT -x "$2"
}
cut_link() { # SECONDS [COMMAND...]
	lab net n2 cut
	release n1 apply
	nap "$1"
	"${@:2}"
	lab net n2 heal
}
crash_at() { # NODE FAIL-POINT
	test_number "mfs/$2" kill "$1"
	release n1 apply
	await lab sh "$1" test ! -e "/run/mosix-fail/mfs.$2"
}

survives() { # SEED FAULT...
	local fault
	needs_repeats
	# mosixd gives up a mount whose mosix-mfs dies early eight times, and systemd limits restarts too.
	each_node_up systemctl reset-failed mosixd
	lab sh n2 systemctl restart mosixd
	wait_for 20 no_link_down
	begin "$1"
	for fault in "${@:2}"; do
		tell fault "$fault"
		more_bursts 2 # the job has now seen home's last changes
		hold n1 apply
		echo "$fault, after $(lab sh n1 tail -n 1 "$work/out")"
		$fault
		release n1 apply
		more_bursts 2
		hold n1 apply # the log is in use again
		release n1 apply
		lab sh n1 rm "$work/fault"
		more_bursts 2
	done
	tell stop
	verdict
}
for seed in ${FAULT_SEEDS:-11 $(in_campaign 12 13)}; do
	try "... while processes crash, seed $seed" survives "$seed" 'crash n2 mosix-mfs' 'crash n1 mosix-mfsd' 'crash n2 mosixd'
	campaign || continue
	try "... while they crash at fail points, seed $seed" survives $((seed + 100)) \
		'crash_at n2 '{record,settle,record,settle} 'crash_at n1 '{apply,done,changed,file-added} 'crash n1 mosixd'
	# Clients and servers wait two seconds for each other.
	try "... while they are frozen, seed $seed" survives $((seed + 200)) \
		'freeze '{'n2 mosix-mfs','n1 mosix-mfsd','n2 mosixd','n1 mosixd'}' '{0.3,3}
	try "... while the link is cut, seed $seed" survives $((seed + 300)) \
		'cut_link '{0.3,3} 'cut_link 0.3 crash '{'n2 mosix-mfs','n1 mosix-mfsd'}
done

node_dies() { # SEED
	local synced
	begin "$1"
	tell fault death
	more_bursts 5
	# Home's server stands still and dies too, or it would apply all records that were sent.
	if (($1 % 2)); then hold n1 apply; else lab sh n1 pkill -STOP -x mosix-mfsd; fi
	synced=$(lab sh n2 pgrep -ol '^synced-')
	lab sh n2 pkill -STOP -x mosix-mfs
	crash n1 mosix-mfsd
	trap 'lab start n2; wait_for 30 no_link_down; wait_for 30 has_no_jobs; lab sh n2 mosixctl balance off' EXIT
	lab kill n2
	release n1 apply
	tell dead "${synced##*-}"
	verdict
}
has_no_jobs() { [ -z "$(leftover_jobs)" ]; }
for seed in ${FAULT_SEEDS:-21 $(in_campaign {22..28})}; do
	try "after its node dies, home has the calls up to its last fsync or output at least, seed $seed" node_dies "$seed"
done
