#!/bin/bash
# Moves payload/layouts, whose five processes have mappings of many kinds and verify each word.
# wide: processes inherit their memory from criu, with its flags and its size, also without huge pages
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
lab_need 3
unbalanced
needs_moves
needs_fail_points
on_exit 'end_jobs_of alice; each_node_up rm -rf /run/mosix-fail'

processes=5
process_mib=44
# In the payload, each kind of mapping has an address that begins with its own three digits.
dense=100 small=102 locked=106

begin() {
	lab push n1 "$test_dir/../payload/layouts.c" /tmp/layouts.c
	lab sh -u alice n1 gcc -O2 -D_GNU_SOURCE -o layouts /tmp/layouts.c
	job_dir layouts
	job_start layouts -n n1 -- "$job_base/layouts"
	wait_for 30 job_more_lines layouts $((processes - 1))
	layout n1 >"$test_tmp/layout"
	assert_match "$(cat "$test_tmp/layout")" ' lo '
}

# shellcheck disable=SC2016
smaps() { lab sh "$1" sh -c 'for p in $(pgrep -x "$0"); do cat /proc/$p/smaps; done' "${2:-layouts.*}"; }

# Prints the payload's mappings with their size in memory and their flags, and any that criu has left where they waited.
# The kernel's accounting (ac) of memory that is not writable may differ, and a child's lock comes back on fault (lf).
layout() { # NODE
	smaps "$1" | awk '
		/^[0-9a-f]+-/ { range = $1; writable = $2 ~ /w/ }
		/^Anonymous:/ { kib = $2 }
		/^VmFlags:/ && ((range ~ /^10/ && index(range, "-") == 12) || (range ~ /^4/ && index(range, "-") == 13)) {
			if (!writable) sub(/ ac/, "")
			gsub(/ (sd|lf)/, "")
			print range, kib, $0
		}' | sort
}

mib() { # NODE NAME KIND FIELD: sums a field over the mappings of a kind in the processes of that name
	smaps "$1" "$2" | awk -v kind="$3" -v field="$4:" '
		/^[0-9a-f]+-/ { counts = index($1, kind) == 1 && index($1, "-") == 12 }
		counts && $1 == field { kib += $2 }
		END { print int(kib / 1024) }'
}

checks() { # NODE SIGNAL
	local lines
	lines=$(job_lines layouts)
	lab sh "$1" pkill "-$2" -x 'layouts.*'
	wait_for 30 job_more_lines layouts $((lines + processes - 1))
	fails lab sh n1 grep -v good "$job_base/work/layouts/out"
}

is_unchanged() { # NODE
	layout "$1" | diff "$test_tmp/layout" -
	checks "$1" USR2
}

pause_at() { # FAIL-POINT NODE
	test_number "ckpt/$1" pause "$2"
	lab sh n1 mosixctl migrate "$(job_id layouts)" "$2" &
	wait_for 30 lab sh "$2" rm "/run/mosix-fail/ckpt.$1.reached"
}

go_on() { # FAIL-POINT NODE
	lab sh "$2" rm "/run/mosix-fail/ckpt.$1"
	wait $!
}

# The worker copies pages only after this fail point. Three of the processes can inherit theirs.
inherits() { # NODE
	local dense_mib small_mib
	pause_at post-restore "$1"
	dense_mib=$(mib "$1" 'layouts.*' $dense Anonymous)
	small_mib=$(mib "$1" 'layouts.*' $small Anonymous)
	go_on post-restore "$1"
	assert_eq "$dense_mib $small_mib" "48 0" "MiB that criu has passed on"
	is_unchanged "$1"
}

huge_pages() {
	assert_between "$(mib n2 layouts $dense AnonHugePages)" 2 42 "MiB in huge pages"
	assert_eq "$(mib n2 'layouts.*' $small AnonHugePages)" 0 "MiB with MADV_NOHUGEPAGE"
	assert_eq "$(mib n2 layouts-small 10 AnonHugePages)" 0 "MiB with PR_SET_THP_DISABLE"
	assert_eq "$(mib n2 'layouts.*' $locked Locked)" $((processes * 4)) "locked MiB"
}

without_huge_pages() {
	test_number ckpt/huge-pages 0 n3
	inherits n3
}

# Linux charges a page to the cgroup of the process that first has it.
is_charged_to_job() {
	local cgroup kib
	pause_at received n2
	# shellcheck disable=SC2016
	cgroup=$(lab sh n2 sh -c 'cat /proc/$(pgrep -x criu)/cgroup')
	# shellcheck disable=SC2016
	kib=$(lab sh n2 sh -c 'awk "/^RssAnon/ { print \$2 }" /proc/$(pgrep -x criu)/status')
	go_on received n2
	assert_match "$cgroup" "/jobs/$(job_id layouts)\."
	assert_between $((kib / 1024)) $((processes * process_mib)) $((processes * process_mib + 8)) "MiB in criu"
	is_unchanged n2
}

# The source's worker may still track the job's writes when the user hears of the failure.
is_unwatched() { [[ $(layout "$1") != *' uw '* ]]; }

criu_dies() {
	pause_at caught-up n3
	kill_listed n3 pgrep -x criu
	lab sh n3 rm /run/mosix-fail/ckpt.caught-up
	fails wait $!
	wait_for 10 is_unwatched n2
	is_unchanged n2
}

ends() {
	checks n2 USR1
	job_wait layouts 30
}

try_or_end "five processes fill their mappings" begin
try "they inherit their pages, and each mapping keeps its flags and its size" inherits n2
if lab sh n2 grep -qE '\[(always|madvise)\]' /sys/kernel/mm/transparent_hugepage/enabled; then
	try "huge pages stay whole, and go only where the job allows them" huge_pages
fi
try "a node without huge pages passes small ones on" without_huge_pages
try "the pages wait in the job's cgroup" is_charged_to_job
try "the job stays if criu is killed while it holds them" criu_dies
try "a mapping with a guard can still grow as one" ends
