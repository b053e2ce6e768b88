#!/bin/bash
# Moves one job repeatedly through three nodes, and checks that no move fails and nothing leaks. Also checks migrate
# --trace, cancelling a move, and the bandwidth limit.
# wide: a job moves 21 times, and nothing leaks
# campaign: the job moves 201 times
# time limit: 900 s
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
relayed_output
moves=21
! campaign || moves=201
lab_need 4
unbalanced
[ -z "$sanitizers" ] && sanitized=0 || sanitized=1

# usage NODE: prints the descriptors (total and by kind) and memory of mosixd and the file-system processes, then the
# node's numbers of processes, cgroups and mounts. The memory excludes the 1 MiB buffer of each FUSE thread, because the
# load decides how many of each mount's 16 have started. Buffers that are not resident yet take nothing away.
usage() {
	lab sh "$1" bash -c '
		kinds() {
			find /proc/$1/fd -type l -printf "%l\n" |
				sed "s/:\[[0-9]*\]$//; s/.*\[\(.*\)\]/\1/; s/[^[:graph:]]/_/g" | sort | uniq -c
		}
		rss() {
			workers=$(cat /proc/$1/task/*/comm | grep -c -m 32 ^fuse_worker)
			awk -v buffers=$((workers * 1024)) "/^Rss(File|Shmem)/ { n += \$2 }
				/^RssAnon/ && \$2 > buffers { n += \$2 - buffers } END { print n }" /proc/$1/status
		}
		for name in mosixd mosix-mfsd mosix-mfs; do
			pid=$(pgrep -o -x $name) || continue
			kinds $pid | awk -v name=$name "
				{ print name \".fds:\" \$2, \$1; n += \$1 }
				END { print name \".fds\", n + 0 }"
			echo "$name.rss $(rss $pid)"
		done
		echo "processes $(ls -d /proc/[0-9]* | wc -l)"
		echo "cgroups $(find /sys/fs/cgroup -type d | wc -l)"
		echo "mounts $(wc -l </proc/self/mountinfo)"'
}

# settled NODE: checks that exactly one spare guest is left, as on an idle node; moves in quick succession make mosixd
# keep more
settled() { assert_eq "$(lab sh "$1" pgrep -c -x mosix-spare)" 1 "spare guests on $1"; }

# remember WHEN: saves the resource usage of each node in a file
remember() {
	local n
	for n in n1 n2 n3; do
		wait_for 20 settled $n
		usage $n | sort >"$test_tmp/$1.$n"
	done
}

# grown NODE: fails if a count grew by more than 4, or memory by more than 8 MiB; then also prints the kinds of
# descriptors that grew
grown() {
	# Sanitizers hold on to freed memory for a while.
	join -a 2 -e 0 -o 0,1.2,2.2 "$test_tmp/before.$1" "$test_tmp/after.$1" |
		awk -v node="$1" -v rss=$((sanitized ? 262144 : 8192)) '
			/:/ { if ($3 > $2) kinds = kinds "\n  " $0; next }
			{ limit = $1 ~ /rss/ ? rss : 4 }
			$3 - $2 > limit { print "grew on " node ":", $0; bad = 1 }
			END { if (bad && kinds) print "descriptors on " node ":" kinds; exit bad }'
}

# The first moves fill caches, so the baseline is taken after the third. The job is at home at both measurements.
many_moves() {
	local i id begin n failed=
	allsorts_start moves
	id=$(job_id moves)
	for i in $(seq "$moves"); do
		begin=$(now_ms)
		lab sh n1 mosixctl migrate "$id" n$((i % 3 + 1))
		echo $(($(now_ms) - begin)) >>"$test_tmp/times"
		[ "$i" != 3 ] || remember before
	done
	remember after
	for n in n1 n2 n3; do grown $n || failed=1; done
	[ -z "$failed" ]
}

try_or_end "payload programs are built" payload_install
try "$moves moves of one job, nothing leaks" many_moves
try "the job's output is that of an unmoved run" allsorts_ends_well moves
try "nothing is left" wait_for 10 no_leftovers
! [ -s "$test_tmp/times" ] || sort -n "$test_tmp/times" | awk '{ t[NR] = $1 } END {
	printf "# whole command, %d moves: median %d ms, 90 %% %d ms\n", NR, t[int((NR + 1) / 2)], t[int(NR * .9)] }'

traced() { # MODE STEP...: checks that the trace of the source has these steps
	local job mode=$1
	shift
	job=$(lab sh -u alice n1 mosix-run -d -n home sleep 1000)
	lab sh -u alice n1 mosixctl migrate --json --trace --mode "$mode" "$job" n2 >"$test_tmp/trace"
	lab sh -u alice n1 mosixctl kill "$job"
	cat "$test_tmp/trace"
	python3 - "$test_tmp/trace" "$@" <<-'PY'
		import json, sys
		m = json.load(open(sys.argv[1]))
		times = [s["at_usec"] for s in m["steps"]]
		assert times == sorted(times) and times[-1] <= m["total_usec"] + 1000
		done = {1: ["asked"] + sys.argv[2:] + ["sent", "decided", "runs there"], 2: ["asked", "received", "checked"]}
		copies = {"copied", "copied the rest"}
		for node, names in done.items():
		    steps = [s["step"] for s in m["steps"] if s["node"] == node]
		    assert [s for s in steps if s in copies or s in names[1:]] == names[1:], steps
	PY
}
try "a live move copies memory while the job runs; migrate --trace shows the steps of both ends" \
	traced live copied frozen "copied the rest"
try "with --mode stop, memory is copied only after the freeze" traced stop frozen

cancelled() {
	local job
	needs_fail_points
	job=$(lab sh -u alice n1 mosix-run -d -n home sleep 1000)
	lab sh n1 sh -c 'mkdir -p /run/mosix-fail && echo pause >/run/mosix-fail/ckpt.copied'
	# shellcheck disable=SC2016
	lab sh -u alice n1 bash -c 'env --default-signal=INT mosixctl migrate "$0" n2 2>said & pid=$!
		until [ -e /run/mosix-fail/ckpt.copied.reached ]; do sleep 0.05; done
		kill -INT $pid; wait $pid; echo $?; cat said' "$job" >"$test_tmp/said" 2>&1
	lab sh n1 rm -r /run/mosix-fail
	assert_eq "$(cat "$test_tmp/said")" "130
mosixctl: The move was cancelled"
	lab sh -u alice n1 mosixctl migrate -q "$job" n2
	lab sh -u alice n1 mosixctl kill "$job"
}
try "^C cancels a move while the job still runs" cancelled

# A mebibyte of random data takes at least 21 ms at 400 Mbit/s, however fast the machine is.
limited() {
	local job
	lab sh n1 sh -c 'printf "[moves]\nbandwidth = 400\n" >/etc/mosix/mosixd.conf; systemctl reload mosixd'
	job=$(lab sh -u alice n1 mosix-run -d -n home python3 -c 'import os, time; x = os.urandom(64 << 20); open("full", "w"); time.sleep(1000)')
	wait_for 20 lab sh -u alice n1 test -e full
	lab sh -u alice n1 script -qec "mosixctl migrate $job n2" said >/dev/null
	lab sh -u alice n1 mosixctl kill "$job"
	lab sh -u alice n1 sh -c 'cat said; rm full' >"$test_tmp/said"
	assert_match "$(tr '\r' '\n' <"$test_tmp/said")" 'sending, round 1, [0-9.]+ MiB sent, [0-9.]+ MiB to go'
	python3 - "$test_tmp/said" <<-'PY'
		import re, sys
		ms = re.search(r"total ([0-9.]+) (m?s)", open(sys.argv[1]).read()).groups()
		assert float(ms[0]) * (1000 if ms[1] == "s" else 1) > 63 * 21, ms
	PY
}
undo_limit() { lab sh n1 sh -c 'rm -f /etc/mosix/mosixd.conf; systemctl reload mosixd'; }
on_exit undo_limit
try "a move respects [moves] bandwidth, and shows its progress on a terminal" limited
