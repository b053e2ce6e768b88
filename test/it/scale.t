#!/bin/bash
# Checks what many jobs need: moves that overlap, and limits that refuse a job at once and say why.
# wide: drain, expel and bring move several jobs at a time; ps in pages; the limits of copies, deputies and descriptors
# campaign: the same with 60 jobs
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
lab_need 2
needs_fail_points
needs_moves
unbalanced

count=6
! campaign || count=60
alice() { lab sh -u alice n1 "$@"; }
listed() { alice mosixctl ps -o "$1" | awk 'NR > 1 { print $1 }'; }
has_rows() { assert_eq "$(listed "$1" | grep -cx "$2")" "$3" "jobs with $1 $2"; }
has_no_jobs() { [ -z "$(leftover_jobs)" ]; }
end_jobs() {
	each_node_up sh -c 'rm -f /run/mosix-fail/*; mosixctl undrain -q; mosixctl unblock -q'
	listed job | alice xargs -rn 1 mosixctl kill -KILL
	wait_for 20 has_no_jobs
}
on_exit end_jobs

# All later steps use such containers too.
without_pivot() {
	local node
	for node in n1 n2; do
		test_number container/many-threads 100000 $node
		mounts $node >"$test_tmp/mounts"
		test_number container/many-threads 1 $node
		test_number container/pivot error $node
		mounts $node --net >/dev/null
		for _ in 1 2 3; do mounts $node | diff "$test_tmp/mounts" -; done
	done
}
mounts() { alice mosix-run -n "$@" sh -c 'ls /..; cut -d " " -f 5-8 /proc/self/mountinfo | sed "s/:[0-9]*//g" | sort'; }
try_or_end "among many threads, a job gets the same mounts without pivot_root()" without_pivot

start_jobs() { seq $count | alice xargs -I{} mosix-run -d -n n1 --on n1,n2 sleep 1d; }
try_or_end "$count jobs start" start_jobs

pages() {
	local all
	all=$(listed job)
	test_number control/page-bytes 150 n1
	assert_eq "$(listed job)" "$all" "jobs at home"
	assert_eq "$(lab sh -u alice n2 mosixctl ps -c -o job | awk 'NR > 1 { print $1 }')" "$all" "jobs as n2 sees them"
	lab sh n1 rm /run/mosix-fail/control.page-bytes
}
try "ps lists jobs that do not fit into one reply" pages

moving() { listed state | grep -cx moving; }
has_several_moves() { [ "$(moving)" -ge 3 ]; }
# overlaps FROM TO COMMAND...: holds every move at its source until three are under way
overlaps() {
	lab sh "$1" sh -c 'install -m 777 -d /run/mosix-fail; echo pause >/run/mosix-fail/ckpt.before-freeze'
	"${@:3}" &
	wait_for 10 has_several_moves
	assert_between "$(moving)" 3 8 "moves at a time"
	lab sh "$1" rm /run/mosix-fail/ckpt.before-freeze
	wait $!
	lab sh "$1" mosixctl undrain -q
	wait_for 10 has_rows node "$2" $count
	wait_for 10 has_rows state running $count
}
try_or_end "a drain moves several jobs at a time" overlaps n1 n2 lab sh n1 mosixctl drain
try_or_end "so does bring" overlaps n2 n1 alice mosixctl bring

# libev builds a new epoll set, with the descriptors of all copies, after an event of a file that mosixd has closed.
keeps_epoll_set() {
	local tracer
	lab sh n2 sh -c 'echo $$ >/tmp/tracer; exec strace -e epoll_create1 -p "$(systemctl show -P MainPID mosixd)"' \
		2>"$test_tmp/calls" &
	tracer=$!
	wait_for 10 grep -q attached "$test_tmp/calls"
	listed job | alice xargs -I{} mosixctl migrate {} n2
	lab sh n2 sh -c 'kill "$(cat /tmp/tracer)"'
	wait $tracer || true
	echo "# $(grep -c epoll_create "$test_tmp/calls") new epoll sets"
	assert_between "$(grep -c epoll_create "$test_tmp/calls")" 0 $((count - 1)) "new epoll sets"
}
try_or_end "a job that arrives does not make mosixd watch all descriptors anew" keeps_epoll_set

# is_refused PATTERN OPTION...
is_refused() {
	assert_status 125 alice mosix-run "${@:2}" true 2>"$test_tmp/err"
	assert_match "$(<"$test_tmp/err")" "$1"
}

copies() {
	test_number copies/max $count n2
	is_refused "n2 has reached its limit of $count running jobs" -n n2
	lab sh n2 rm /run/mosix-fail/copies.max
	alice mosix-run -n n2 true
}
try "a node refuses a job beyond its limit" copies

descriptors() {
	local daemon limit
	daemon=$(lab sh n2 systemctl show -P MainPID mosixd)
	limit=$(lab sh n2 prlimit -p "$daemon" -n -o HARD --noheadings --raw)
	on_exit "lab sh n2 prlimit -p $daemon -n$limit:"
	lab sh n2 prlimit -p "$daemon" -n$((100 + 3 * count)):
	is_refused "mosixd on n2 is near its limit of [0-9]+ open files" -n n2
	lab sh n2 prlimit -p "$daemon" -n"$limit":
	alice mosix-run -n n2 true
}
try "a daemon that is short of descriptors refuses a job" descriptors

try "expel moves several jobs at a time" overlaps n2 n1 lab sh n2 mosixctl expel

deputies() {
	alice mosix-run -h sleep 1d &
	wait_for 10 has_rows state running $((count + 1))
	test_number control/user-deputies 1 n1
	is_refused "limit of 1 commands that wait for jobs.*mosix-run -d" -h
	alice mosix-run -d -h sleep 1d
	lab sh -u bob n1 mosix-run -h true
}
try "a user with too many waiting commands can still detach a job" deputies
