#!/bin/bash
# Moves and saves payload/forked, whose processes share memory since their forks and verify each page.
# wide: memory that is shared since a fork travels once, and stays shared
# campaign: no wrong byte in 100 moves while processes write, drop pages and fork
# time limit: 900 s
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
lab_need 4
unbalanced
needs_moves
needs_fail_points
test_number ckpt/huge-kib 1024 n1 n2

build() {
	lab push n1 "$test_dir/../payload/forked.c" /tmp/forked.c
	lab sh -u alice n1 gcc -O2 -D_GNU_SOURCE -o forked /tmp/forked.c
}

start() { # NAME ARGUMENTS [VARIABLE=VALUE]
	name=$1
	job_dir "$name"
	job_start "$name" -n n1 -- "env ${3:-} $job_base/forked $2"
	wait_for 30 job_more_lines "$name" 0
}

checks() { # SIGNAL
	local lines
	lines=$(job_lines "$name")
	lab sh n1 mosixctl kill "-$1" "$(job_id "$name")"
	wait_for 30 job_more_lines "$name" "$lines"
	assert_eq "$(lab sh n1 tail -n 1 "$job_base/work/$name/out")" "bad 0"
}

ends() {
	checks USR1
	job_wait "$name" 30
}

pss_mib() { # NODE
	# shellcheck disable=SC2016
	lab sh "$1" sh -c 'for p in $(pgrep -x forked); do cat /proc/$p/smaps_rollup; done' |
		awk '/^Pss_Anon:/ { kib += $2 } END { print int(kib / 1024) }'
}

# shellcheck disable=SC2016
mappings() { lab sh "$1" sh -c 'for p in $(pgrep -x forked); do grep ^100 /proc/$p/maps; done | sort'; }

has_size() { assert_between $(($(job_field "$1" rss_bytes) >> 20)) "$2" "$3" "MiB in ps"; }

# Ten processes have 32 MiB each, and 45 MiB together.
stays_shared() {
	local before node
	start tree "32 0"
	before=$(mappings n1)
	wait_for 60 has_size tree 40 70
	for node in n2 n1; do
		wait_for 20 lab sh n1 sh -c "mosixctl migrate $(job_id tree) $node >/tmp/moved"
		assert_match "$(lab sh n1 cat /tmp/moved)" ' [45][0-9](\.[0-9])? MiB'
		checks USR2
		assert_between "$(pss_mib $node)" 40 56 "MiB on $node"
		assert_eq "$(mappings $node)" "$before"
	done
	ends
}

is_saved_once() {
	local file=$job_base/work/saved/ckpt
	start saved "32 0"
	lab sh -u alice n1 mosixctl checkpoint "$(job_id saved)" "$file"
	assert_between "$(($(lab sh n1 stat -c %s "$file") >> 20))" 40 64 "MiB in the file"
	ends
	lab sh -u alice n1 sh -c "cd work/saved; rm rc; mosix-run -n n2 --restore ckpt >out; echo \$? >rc.new; mv rc.new rc" </dev/null &
	wait_for 30 is_running
	checks USR2
	assert_between "$(pss_mib n2)" 40 56 MiB
	ends
}
is_running() { [ "$(job_field "$name" state)" = running ]; }

toggles_child_at() { # FAIL-POINT FROM TO
	test_number "ckpt/$1" pause "$2"
	job_move "$name" "$3" &
	wait_for 30 lab sh "$2" rm "/run/mosix-fail/ckpt.$1.reached"
	checks HUP
	lab sh "$2" rm "/run/mosix-fail/ckpt.$1"
	wait $!
	checks USR2
	assert_between "$(pss_mib "$3")" 30 40 MiB
}

forks_meanwhile() { # FAIL-POINT
	start late "32 0 alone"
	toggles_child_at "$1" n1 n2
	toggles_child_at "$1" n2 n1
	ends
}

# Prints each run of addresses with the same flags, because a move may join mappings.
attributes() { # NODE
	# shellcheck disable=SC2016
	lab sh "$1" sh -c 'for p in $(pgrep -x forked); do cat /proc/$p/smaps; done' | awk -F '[- ]' '
		/^[0-9a-f]+-/ { start = $1 }
		/^VmFlags/ {
			flags = ""
			for (i = 2; i <= NF; i++) if ($i ~ /^(rd|wr|lo|dc|dd|wf|nh)$/) flags = flags " " $i
			if (start ~ /^100/ && flags != last) print start flags
			last = flags
		}' | sort
}

alters_meanwhile() {
	local before guard=
	if lab sh n1 criu check --feature pagemap_scan_guard_pages; then guard=GUARD=1; fi
	start altered "32 0" "$guard"
	test_number ckpt/before-freeze pause n1
	job_move altered n2 &
	wait_for 30 lab sh n1 rm /run/mosix-fail/ckpt.before-freeze.reached
	checks ALRM
	before=$(attributes n1)
	lab sh n1 rm /run/mosix-fail/ckpt.before-freeze
	wait $!
	assert_match "$before" wf
	assert_eq "$(attributes n2)" "$before"
	ends
}

criu_saves_more() { # TEST-NUMBER MIB-REGEX
	local moved
	start more "32 0"
	test_number "ckpt/$1" 0 n1
	moved=$(lab sh n1 mosixctl migrate "$(job_id more)" n2)
	lab sh n1 rm "/run/mosix-fail/ckpt.$1"
	ends
	assert_match "$moved" " $2(\.[0-9])? MiB"
}

storm() { # JOBS MOVES
	local i k
	for ((k = 0; k < $1; k++)); do
		start storm "20 $((1 << k))"
		for ((i = 1; i <= $2; i++)); do job_move storm n$((i % 2 + 1)); done
		ends
	done
}

many_threads() {
	job_dir threads
	job_start threads -n n1 -- "python3 -uc 'import threading as t; e = t.Event()
for _ in range(1030): t.Thread(target=e.wait).start()
print(1); e.wait()'"
	wait_for 60 job_more_lines threads 0
	assert_eq "$(lab sh n1 mosixctl migrate -q "$(job_id threads)" n2 2>&1)" ""
	lab sh n1 mosixctl kill -KILL "$(job_id threads)"
}

try_or_end "the program is built" build
try "shared pages count and travel once, and stay shared over two moves" stays_shared
try "a checkpoint holds them once" is_saved_once
try "a child starts or ends just before the freeze" forks_meanwhile before-freeze
try "mappings change just before the freeze" alters_meanwhile
try "children keep their pages if criu saves their parent's too" criu_saves_more hide '[56][0-9]'
if campaign; then
	try "criu saves them for a process with too many mappings" criu_saves_more mappings '3[0-9][0-9]'
	try "a child starts or ends between the rounds" forks_meanwhile copied
	try "the tree of processes is readable with 1,030 threads" many_threads
	try "100 moves while the memory changes" storm 5 20
fi
