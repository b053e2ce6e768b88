# shellcheck shell=bash disable=SC2154,SC2016
# memory.sh - the steps of "memory". Each machine has one CPU. Needs lib.sh and machines.sh.

jobs_group=/sys/fs/cgroup/mosix-jobs.service/jobs

configure() { # N TEXT
	on "$1" sh -ec 'cd /etc/mosix; [ -e first.conf ] || cp mosixd.conf first.conf
		{ cat first.conf; printf "[balance]\nenabled = no\n$0\n"; } >mosixd.conf; systemctl reload mosixd' "${2:-}"
}

sweeps_installed() {
	local n
	gcc -O2 -o "$test_tmp/sweeps" /src/test/payload/sweeps.c
	for n in 1 2; do
		on $n sh -c 'cat >/usr/local/bin/sweeps && chmod +x /usr/local/bin/sweeps' <"$test_tmp/sweeps"
		configure $n
	done
}

tidy_up() {
	on 1 sh -c 'mosixctl kill -KILL --user alice; mosixctl wait --user alice; systemctl stop owner.service
		rm -f /home/alice/go /home/alice/out*'
}
step() {
	try "$@"
	tidy_up >/dev/null 2>&1
}

says() { on 1 grep -qx "$1" "/home/alice/$2"; } # LINE FILE
field() { on 1 mosixctl ps -a --json | python3 -c 'import json, sys; print(json.load(sys.stdin)["jobs"][0][sys.argv[1]])' "$1"; }
size_is() { assert_between $(($(field rss_bytes) >> 20)) "$1" "$2" "MiB of the job"; }
counter() { on 1 sed -n "s/^$1 //p" /proc/vmstat; }
ram_mib() { on 1 awk '/^MemTotal/ { print int($2 / 1024) }' /proc/meminfo; }

# ---------------------------------------------------------------- the owner's CPU

spin="sh -c 'while :; do :; done'"
owner_runs() { on "$1" systemd-run -q --collect -u owner --slice user.slice "${@:2}"; } # N COMMAND...

# jobs_take N LEAST MOST: checks the jobs' percentage of what they and the owner get in ten seconds
jobs_take() {
	local share
	share=$(on "$1" sh -c 'used() { sed -n "s/^usage_usec //p" $1/cpu.stat; }
		owner=/sys/fs/cgroup/user.slice/owner.service
		a=$(used $0) b=$(used $owner); sleep 10; a=$(($(used $0) - a)) b=$(($(used $owner) - b))
		echo $((100 * a / (a + b)))' $jobs_group)
	echo "# jobs take $share %"
	assert_between "$share" "$2" "$3" "percent for jobs"
}
weight_is() { assert_between "$(on "$1" cat $jobs_group/../cpu.weight)" "$2" "$3" "the jobs' weight"; } # N LEAST MOST

gives_way() { # LAUNCHER
	as_alice 1 "$1 $spin"
	owner_runs 1 sh -c 'while :; do :; done'
	wait_for 60 weight_is 1 1 2
	jobs_take 1 0 5
}

guest_gives_way() {
	configure 2 '[guests]\nowner_first = yes'
	as_alice 1 "mosix-run -d -L -n vm2 $spin"
	owner_runs 2 sh -c 'while :; do :; done'
	wait_for 60 weight_is 2 1 2
	jobs_take 2 0 5
	configure 2
	wait_for 60 weight_is 2 100 100
	on 2 systemctl stop owner.service
}

ordinary_wakes() {
	as_alice 1 "rm -f bell; mkfifo bell; mosix-run -d -h sh -c 'read -r _ <bell; while :; do :; done'"
	gives_way 'nice -n 19 mosix-run -d -h'
	as_alice 1 'echo >bell'
	wait_for 60 weight_is 1 90 100
	jobs_take 1 35 65
}

niced_moves() {
	local id
	id=$(as_alice 1 'nice -n 19 mosix-run -d -n vm1 -o out sweeps 8 100000000')
	wait_for 60 says full out
	owner_runs 1 sh -c 'while :; do :; done'
	wait_for 60 weight_is 1 1 2
	on 1 mosixctl migrate "$id" vm2
	wait_for 60 weight_is 1 100 100
}

job_cgroup() { as_alice 1 'mosix-run -h cat /proc/self/cgroup; exit'; }
runs_in() { assert_match "$(job_cgroup)" "^0::/$1/jobs/"; }
limit_kept() {
	on 1 systemctl set-property --runtime mosixd MemoryMax=500M
	wait_for 60 runs_in system.slice/mosixd.service
	on 1 systemctl set-property --runtime mosixd MemoryMax=infinity
	wait_for 60 runs_in mosix-jobs.service
	on 1 systemctl set-property --runtime mosix-jobs MemoryMax=300M
	wait_for 60 on 1 sh -c "mosixctl metrics | grep -x 'mosix_memory_size_bytes $((300 << 20))'"
	on 1 systemctl set-property --runtime mosix-jobs MemoryMax=infinity
}

# ---------------------------------------------------------------- the size of a job

shared_drained() {
	local id
	id=$(as_alice 1 'mosix-run -d -n vm1 -o out sweeps 100 0 15')
	wait_for 100 says full out
	wait_for 100 size_is 100 115
	on 1 timeout 400 mosixctl drain
	on 1 mosixctl undrain
	wait_for 100 size_is 100 115
	as_alice 1 'touch go'
	on 1 mosixctl wait "$id"
	says right out
}

is_stopped() { assert_eq "$(field state)" stopped; }
swapped_counted() { # [VARIABLE=VALUE]
	local id
	id=$(as_alice 1 "${1:-} mosix-run -d -h -o out sweeps 100 0")
	wait_for 100 says full out
	on 1 sh -c 'echo 90M >$0/memory.reclaim' $jobs_group
	assert_between $(($(on 1 cat $jobs_group/memory.swap.current) >> 20)) 80 105 "MiB in the swap"
	on 1 mosixctl kill -STOP "$id" # the report of the stop has a new size
	wait_for 100 is_stopped
	size_is 95 115 # the kernel counts in batches
}

# ---------------------------------------------------------------- shortage

swap_on() { # MIB
	on 1 sh -ec 'swapoff -a; rm -f /swap; fallocate -l $0M /swap; chmod 600 /swap; mkswap -q /swap; swapon /swap' "$1"
}
zram_on() {
	on 1 sh -ec 'swapoff -a; modprobe zram; zramctl -s 2G /dev/zram0; mkswap -q /dev/zram0; swapon /dev/zram0'
}
freezes() { on 1 mosixctl metrics | awk '/^mosix_memory_actions_total.*"freeze"/ { print $2 }'; }

# Four jobs, of which at most two fit. Without turns they would read the swap in each of their 600 rounds.
in_turns() {
	local ram read kills frozen
	ram=$(ram_mib) read=$(counter pswpin) kills=$(counter oom_kill) frozen=$(freezes)
	as_alice 1 "for i in 1 2 3 4; do mosix-run -d -h -o out\$i sweeps $((ram * 3 / 10)) 600; done" >"$test_tmp/jobs"
	# shellcheck disable=SC2046
	on 1 mosixctl wait $(<"$test_tmp/jobs")
	assert_eq "$(on 1 sh -c 'cat /home/alice/out?' | grep -cx right)" 4 "right results"
	assert_eq "$(counter oom_kill)" "$kills" "kills"
	[ "$(freezes)" -gt "$frozen" ]
	read=$((($(counter pswpin) - read) / 256))
	echo "# $read MiB were read from the swap, with $ram MiB of memory"
	assert_between "$read" 0 $((2 * ram)) "MiB read from the swap"
	wait_for 60 on 1 grep -qx max $jobs_group/memory.high
}

user_limit_covers_swap() {
	configure 1 '[users]\nmemory = 100'
	as_alice 1 'mosix-run -h sweeps 50 1; exit'
	assert_status 137 as_alice 1 'mosix-run -h sweeps 150 1; exit'
	assert_match "$(as_alice 1 'mosix-run -h sh -c "sweeps 150 1 | cat"; exit' 2>&1)" 'the kernel has killed a process'
	configure 1
}

binding() {
	local id
	configure 1 '[queue]\nbinding = yes'
	as_alice 1 'mosix-run -q -h -m 100 sweeps 50 1; exit'
	assert_match "$(assert_status 137 as_alice 1 'mosix-run -q -h -m 100 sweeps 150 1; exit' 2>&1)" 'no more than its -m'
	id=$(as_alice 1 'mosix-run -q -d -n vm2 --cpus 1 -m 100 -o /dev/null sleep 1000')
	wait_for 100 as_alice 1 "mosixctl migrate -q $id vm1"
	wait_for 20 has_limits "$id" "100000 100000 104857600 0"
	on 1 systemctl restart mosixd
	configure 1
	wait_for 20 has_limits "$id" "max 100000 max max"
}
has_limits() { [ "$(on 1 sh -c "cd $jobs_group/$1.*; cat cpu.max memory.max memory.swap.max" | xargs)" = "$2" ]; }

# A release before 0.8.0 has left the limit on swap open.
is_frozen_for_memory() { on 1 sh -c 'grep -qx 1 $0/$1.*/cgroup.freeze' $jobs_group "$1"; }
zram_not_counted() {
	local ram id
	ram=$(ram_mib)
	as_alice 1 "mosix-run -d -h -o out1 sweeps $((ram * 4 / 10)) 100000000"
	wait_for 200 says full out1
	id=$(as_alice 1 "mosix-run -d -h -o out2 sweeps $((ram * 6 / 10)) 0")
	wait_for 200 is_frozen_for_memory "$id"
	fails says full out2
}

oomd_takes_job() {
	local ram id
	ram=$(ram_mib)
	on 1 sh -ec 'systemctl start systemd-oomd; systemctl set-property --runtime -- -.slice ManagedOOMSwap=kill'
	owner_runs 1 -p WorkingDirectory=/home/alice -p StandardOutput=file:/home/alice/out1 sweeps $((ram / 8)) 0
	wait_for 100 says full out1
	id=$(as_alice 1 "mosix-run -d -h -o out2 sweeps $ram 0")
	(fails on 1 mosixctl wait "$id") >"$test_tmp/said" 2>&1
	assert_match "$(<"$test_tmp/said")" 'systemd-oomd killed it|the kernel has killed a process'
	as_alice 1 'touch go'
	wait_for 100 says right out1
}
