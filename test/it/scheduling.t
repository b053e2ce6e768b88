#!/bin/bash
# Checks that a job gets the chrt, ionice and taskset of its caller, and what becomes of them and of pinned threads in
# a move.
# wide: chrt, ionice and taskset in each kind of start and in moves; pinned threads; NUMA policies
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/jobs.sh
. "${0%/*}/jobs.sh"
lab_need 2
unbalanced

# "show [PID]" prints the policy, its priority, the I/O class and the CPUs of a process, by default of itself.
lab push n1 - /usr/local/bin/show <<'END'
#!/bin/sh
pid=${1:-$$}
echo $(chrt -p $pid | sed 's/.*: //; 2q') $(ionice -p $pid | tr -d : | sed 's/ prio//; s/none.*/none/') $(taskset -pc $pid | sed 's/.*: //')
END
# "show-real" prints the node's CPUs in place of those that the job sees.
lab sh n1 sh -c 'cd /usr/local/bin && sed "s|taskset -pc .pid.*|sed -n s/^Cpus_allowed_list://p /proc/\$pid/status)|" show >show-real'
lab sh n1 chmod 755 /usr/local/bin/show /usr/local/bin/show-real
lab sh -u alice n1 mkdir -p work

alice() { lab sh -u alice n1 sh -ec "cd work; $1"; }
all=$(alice show | awk '{ print $NF }')
last=${all##*[,-]}
low="chrt -i 0 ionice -c 3 taskset -c $last"
# Root gives alice's command real time, which her limits would not.
real_time() { lab sh n1 sh -ec "cd $job_base/work; $1 setpriv --reuid alice --regid alice --init-groups sh -ec \"\$0\"" "$2"; }
fifo='chrt -f 7 ionice -c 1 -n 2'
needs_real_time() { requires "needs real-time priorities" real_time "$fifo" true; }
needs_cpus() { requires "needs two CPUs" [ "$all" != "$last" ]; }

at_home() {
	local how
	for how in -h '-n n1' '-q --on n1'; do
		assert_eq "$(alice "$low mosix-run $how show 2>&1")" "SCHED_IDLE 0 idle $last" "$how"
	done
	assert_eq "$(alice 'mosix-run -n n1 show 2>&1')" "SCHED_OTHER 0 none $all"
}
try "a job at home has the policy, I/O class and CPUs of its caller" at_home

ready_namespaces() { lab sh n1 sh -c 'for pid in $(pgrep -x mosix-ready); do
	! grep -qs ^mosix-init /proc/$pid/cmdline || readlink /proc/$pid/ns/user; done | grep .'; }
ready() {
	local held out
	needs_fail_points
	on_exit 'lab sh n1 rm -f /run/mosix-fail/daemon.stock-seconds; drop_stocks n1'
	test_number daemon/stock-seconds 600 n1
	drop_stocks n1
	wait_for 10 fails ready_namespaces
	alice 'mosix-run -n n1 true'
	wait_for 10 ready_namespaces
	held=$(ready_namespaces)
	out=$(alice "$low mosix-run -n n1 sh -c 'readlink /proc/self/ns/user; show' 2>&1")
	grep -xF "${out%%$'\n'*}" <<<"$held"
	assert_eq "${out#*$'\n'}" "SCHED_IDLE 0 idle $last"
}
try "... also in a container that was ready before" ready

away() {
	assert_eq "$(alice "chrt -b 0 ionice -c 2 -n 6 taskset -c $last mosix-run -n n2 show 2>&1")" "SCHED_BATCH 0 best-effort 6 $all"
}
try "a job on another node has all of its CPUs" away

unattended() {
	local how
	for how in '-n n1' '-q --on n1'; do
		alice "rm -f out end; mosixctl wait \$($low mosix-run --detach -o out $how --on-end 'show >end' show)"
		assert_eq "$(alice 'cat out')" "SCHED_IDLE 0 idle $last" "$how"
		wait_for 20 alice "grep -qx 'SCHED_IDLE 0 idle $last' end"
	done
	assert_eq "$(alice "echo show | $low mosix-batch --nodes n2 2>/dev/null")" "SCHED_IDLE 0 idle $all"
}
try "so have detached and queued jobs, --on-end and mosix-batch" unattended

children() {
	alice 'cp /bin/sh far'
	assert_eq "$(alice "$low mosix-run --spread --on n2 --send far sh -c \
		'show; ./far -c \"show; grep -c \\\" / fuse\\\" /proc/mounts\"; :' 2>&1 </dev/null")" \
		"SCHED_IDLE 0 idle $last"$'\n'"SCHED_IDLE 0 idle $last"$'\n1'
}
try "a child of such a job still leaves, and sees the same policy, class and CPUs" children

workers() {
	alice 'cat >worker.sh' <<-'SH'
		(until read -rd '' m </proc/mounts; [[ $m == *" / fuse"* ]]; do for ((i = 0; i < 20000; i++)); do :; done; done; show; :)
		show
	SH
	assert_eq "$(alice "chrt -b 0 ionice -c 3 taskset -c $last timeout 120 mosix-run --spread --on n2 bash worker.sh 2>&1 </dev/null")" \
		"SCHED_BATCH 0 idle $last"$'\n'"SCHED_BATCH 0 idle $last"
}
try "so does a running worker" workers

# start NAME MOSIX-RUN...: prints the command for a detached job, which runs a line of shell for each "ask NAME LINE"
start() { echo "rm -f $1.*; $2 --detach -J $1 -o $1.log sh -c 'until [ -e \$0.end ]; do
	[ -e \$0.ask ] && { . ./\$0.ask >\$0.new 2>&1; rm \$0.ask; mv \$0.new \$0.out; }; sleep 0.05; done' $1"; }
ask() {
	alice "rm -f $1.out; echo '$2' >$1.next; mv $1.next $1.ask"
	wait_for 20 alice "test -e $1.out"
	alice "cat $1.out"
}
stop() {
	lab sh n1 mosixctl kill -KILL "$(job_id "$1")"
	wait_for 60 fails job_id "$1"
}
move() { wait_for 20 lab sh n1 sh -c "mosixctl migrate $(job_id "$1") $2 >/tmp/said 2>&1"; }
said() { lab sh n1 cat /tmp/said; }

moves() {
	alice "$(start low "$low mosix-run -n $1")"
	[ "$1" = n2 ] || move low n2
	assert_eq "$(ask low show-real)" "SCHED_IDLE 0 idle $(alice show-real | awk '{ print $NF }')"
	move low n1
	assert_eq "$(ask low show-real)" "SCHED_IDLE 0 idle $last"
	stop low
}
try "they survive moves, and the taskset comes back at home" moves n1
try "a job that has started away gets the taskset when it comes home" moves n2

real_time_at_home() {
	needs_real_time
	real_time "$fifo" "$(start fast 'mosix-run -n n1')"
	assert_eq "$(ask fast 'show; chrt -p 1 | grep -o SCHED.*')" "SCHED_FIFO 7 realtime 2 $all"$'\nSCHED_OTHER'
	move fast n2
	assert_match "$(said)" 'no real-time priority'
	assert_eq "$(ask fast show)" "SCHED_OTHER 0 none $all"
	move fast n1
	assert_eq "$(ask fast 'show; chrt -p 1 | grep -o SCHED.*')" "SCHED_FIFO 7 realtime 2 $all"$'\nSCHED_OTHER'
	stop fast
}
try "real time holds only at home" real_time_at_home

real_time_ends() {
	needs_real_time
	needs_cpus
	alice 'rm -f spins'
	real_time "$fifo taskset -c $last" "exec mosix-run -h -J spins bash -c ': >spins; while ((SECONDS < 60)); do :; done'" &
	wait_for 20 alice 'test -e spins'
	assert_eq "$(lab sh n1 ps -o cls= -C mosix-signals | xargs)" TS "the class of the witness of group signals"
	lab sh n1 kill -TERM "$(job_field spins pid)"
	assert_status 143 wait $!
}
try "a real-time job that never waits still gets the signals of its mosix-run" real_time_ends

real_time_is_lost() {
	needs_real_time
	assert_eq "$(real_time "$fifo" 'mosix-run -n n2 show 2>err')" "SCHED_OTHER 0 none $all"
	assert_match "$(alice 'cat err')" 'no real-time priority'
	assert_eq "$(real_time 'chrt -f 7' 'exec chrt -R -f 7 mosix-run -h show 2>err')" "SCHED_OTHER 0 none $all"
	assert_match "$(alice 'cat err')" 'cannot have the scheduling policy'
}
try "a job that starts away, or whose caller may not hand it on, lacks it and says so" real_time_is_lost

real_time_family() {
	needs_real_time
	assert_eq "$(real_time 'ionice -c 1 -n 2' "mosix-run --spread --on n2 --send far sh -c './far -c show; :' 2>/dev/null </dev/null")" \
		"SCHED_OTHER 0 realtime 2 $all"
	assert_eq "$(real_time "$fifo" 'mosix-run -h show')" "SCHED_FIFO 7 realtime 2 $all"
}
try "its children stay at home, and keep it" real_time_family

pins() {
	local name
	needs_cpus
	for name in one two; do
		alice "$(start $name 'mosix-run -n n1')"
		ask $name 'taskset -pc 0 $$'
		move $name n2
	done
	[ "$(ask one show)" != "$(ask two show)" ]
	assert_match "$(ask one show) $(ask two show)" '^(SCHED_OTHER 0 none [0-9]+ ?){2}$'
	stop one
	stop two
}
try "two jobs that are pinned to CPU 0 get different CPUs on the next node" pins

too_few() {
	needs_cpus
	alice "$(start pair "taskset -c $last mosix-run -n n2")"
	ask pair "taskset -c 0 sleep 1000 & a=\$!; taskset -c $last sleep 1000 & b=\$!"
	wait_for 10 lab sh n2 sh -c '[ "$(pgrep -cfx "sleep 1000")" = 2 ]'
	move pair n1
	assert_match "$(said)" 'no longer pinned'
	assert_eq "$(ask pair 'show-real $a; show-real $b')" "SCHED_OTHER 0 none $last"$'\n'"SCHED_OTHER 0 none $last"
	stop pair
}
try "pins that do not fit into the taskset end, and the user is told" too_few

numa() {
	local interleave='import ctypes, os, sys; ctypes.CDLL(None).syscall(238, 3, b"\1" + bytes(7), 64); os.execvp(sys.argv[1], sys.argv[1:])'
	requires "needs a kernel with NUMA" lab sh n1 test -e /proc/self/numa_maps
	alice "echo '$interleave' >interleave.py"
	assert_match "$(alice 'python3 interleave.py mosix-run -h true 2>&1')" 'does not inherit a NUMA policy'
	alice "$(start numa 'mosix-run -n n1' | sed 's/ sh -c / python3 interleave.py&/')"
	assert_match "$(ask numa 'head -1 /proc/$$/numa_maps')" ' interleave'
	move numa n2
	assert_match "$(said)" 'lost its NUMA policy'
	assert_match "$(ask numa 'head -1 /proc/$$/numa_maps')" ' default '
	stop numa
}
try "a move drops a NUMA policy, and says so" numa
