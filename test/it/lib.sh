# shellcheck shell=bash
# lib.sh - what every test file in test/it uses. A test file looks like this:
#
#	#!/bin/bash
#	. "${0%/*}/lib.sh"
#	lab_need 2
#
#	writes_the_file() {
#		lab sh n1 touch /srv/file
#		wait_for 5 lab sh n2 test -e /mfs/n1/srv/file
#	}
#	try "a file of n1 appears on n2" writes_the_file
#
# A step passes if no command in it fails (it runs under set -e, in a subshell: what it assigns is
# lost). The output of a failed step is shown, of others lines that begin with "# ". Exit status of a
# file: 0 all passed, 1 some failed, 77 skipped as a whole. Clean up with on_exit; nothing needs to be called at the end.
set -uo pipefail

# The system's own tools: elsewhere there may be a python3 that takes ten times as long to start.
export PATH=/usr/sbin:/usr/bin:/sbin:/bin

test_dir=$(dirname "$(realpath "${BASH_SOURCE[0]}")")
lab_command=$(realpath "$test_dir/../lab/lab")
test_tmp=$(mktemp -d "${TMPDIR:-/tmp}/mosix-it.XXXXXX")
export LAB_NAME=${LAB_NAME:-lab}

steps=0
steps_failed=0
step_name= # of the one that runs
step_start=
exit_commands=("rm -rf '$test_tmp'")
sanitizers= # "yes" once there is a lab whose programs were built with sanitizers

lab() { "$lab_command" "$@"; }

# on_exit COMMAND: a shell command to run when the test file ends, however it ends; last in, first out
on_exit() { exit_commands+=("$1"); }

finish() {
	local status=$? i
	trap - EXIT
	trap '' INT TERM
	[ "$status" != 143 ] || step_unfinished
	[ -z "$sanitizers" ] || [ "$status" -gt 1 ] || try "the sanitizers found nothing" no_reports
	for ((i = ${#exit_commands[@]} - 1; i >= 0; i--)); do
		eval "${exit_commands[i]}"
	done
	[ "$status" != 0 ] || echo "1..$steps"
	[ "$steps_failed" = 0 ] || exit 1
	exit "$status"
}

# step_unfinished: which step was running when the time was over, and what it had said by then
step_unfinished() {
	[ -z "$step_name" ] || echo "# not finished after $(($(now_ms) - step_start)) ms: $step_name"
	! [ -s "$test_tmp/step" ] || tail -n 20 "$test_tmp/step" | sed 's/^/#   /'
}

trap finish EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

# skip REASON: this file (or, inside a step, this step) cannot run here
skip() {
	echo "# SKIP $*"
	exit 77
}

# requires REASON COMMAND...: skip unless COMMAND succeeds
requires() {
	local reason=$1
	shift
	"$@" >/dev/null 2>&1 || skip "$reason"
}

# campaign: does this run search further than the everyday run (test/run --all)?
campaign() { [ -n "${TEST_CAMPAIGN:-}" ]; }
# in_campaign WORD...: prints the words in a campaign, and nothing in the everyday run. Extends a list:
#	for step in first $(in_campaign second third); do ...
in_campaign() { ! campaign || echo "$@"; }

needs_fail_points() { requires "needs a build with -Dfailpoints=true" lab sh n1 grep -qa /run/mosix-fail /usr/sbin/mosixd; }

# needs_repeats: with other kernels what is open is lost when mosix-mfs dies (mfsfuse/wire/kernel_features.h)
needs_repeats() {
	requires "needs Linux 6.12.96, 6.18.39, 7.1.4 or later" \
		lab sh n1 sh -c '! journalctl -u mosixd --no-pager | grep -q "cannot repeat its requests"'
}

lab_up_or_end() {
	lab up "$@" >"$test_tmp/up" 2>&1 || {
		echo "not ok 1 - the lab comes up"
		sed 's/^/#   /' "$test_tmp/up"
		steps_failed=1
		exit 1
	}
}

# leftover_jobs: prints the records that the nodes have of jobs and guests
leftover_jobs() { each_node_up find /run/mosix/jobs /run/mosix/guests -type f 2>/dev/null; }
# no_link_down: no mosixd that runs misses a link
no_link_down() { [[ $(each_node_up mosixctl nodes --json) != *'"up": false'* ]]; }

# lab_need N [OPTION...]: a lab of N nodes (and those options of lab up), all of them up and linked. Test files
# share a lab in any order, so it boots anew if the file before has left jobs behind. Four nodes are made where
# fewer are needed, so that more files can share them.
lab_need() {
	local count=$1
	shift
	[ "$count" -ge 4 ] || [ $# -gt 0 ] || count=4
	lab_up_or_end "$count" --reuse "$@"
	if [ -n "$(leftover_jobs)" ] || ! wait_for 4 no_link_down; then
		echo "# the lab was not clean, and boots anew"
		lab down
		lab_up_or_end "$count" "$@"
		wait_for 20 no_link_down || exit 1
	fi
	each_node_up sh -c "rm -rf /run/mosix-fail; $forget_settings; $forget_controls" \
		"$(<"$test_dir/../../conf/mosixd.conf")" >/dev/null
	! lab sh n1 test -d /var/log/sanitizers || {
		sanitizers=yes
		each_node_up sh -c 'rm -f /var/log/sanitizers/*; journalctl -q --rotate --vacuum-time=1s'
	} >/dev/null 2>&1
}

# A node runs this with the text of the installed mosixd.conf as $0: other test files change or remove that file.
forget_settings='[ "$(cat /etc/mosix/mosixd.conf 2>/dev/null)" = "$0" ] ||
	{ printf "%s\n" "$0" >/etc/mosix/mosixd.conf && systemctl try-reload-or-restart mosixd; }'
# What a node runs so that it is not drained, blocked, … any more.
forget_controls='[ ! -s /var/lib/mosix/controls ] || for c in undrain unblock unstay "balance on"; do mosixctl $c; done'

# unbalanced: jobs stay where the test puts them, until it ends
unbalanced() {
	each_node_up mosixctl balance off >/dev/null
	on_exit "each_node_up mosixctl balance on >/dev/null 2>&1"
}

# each_node_up COMMAND...: on every node that runs
each_node_up() {
	local node
	for node in $(lab ls | awk '$3 == "up" { print $1 }'); do
		lab sh "$node" "$@" </dev/null
	done
}

# test_number NAME VALUE [NODE...]: what TEST_NUMBER(NAME) of common/fail_point.h is on these nodes, or on all
test_number() {
	local name=$1 value=$2 node
	shift 2
	# shellcheck disable=SC2046
	[ $# -gt 0 ] || set -- $(lab ls | awk '$3 == "up" { print $1 }')
	for node; do
		lab sh "$node" sh -c 'install -m 777 -d /run/mosix-fail && echo "$1" >"/run/mosix-fail/$0"' "${name/\//.}" "$value"
	done
}
# shorten NAME VALUE [NODE...]: the same for a time that the everyday run need not live through; a campaign does
shorten() { campaign || test_number "$@"; }

# no_reports: fails when a sanitizer complained of any process on any node, and shows what it said
no_reports() {
	local found
	# shellcheck disable=SC2016
	found=$(each_node_up bash -c '
		cd /var/log/sanitizers && for f in report.*; do
			[ ! -s "$f" ] || { echo "--- $HOSTNAME: $f" && head -n 60 "$f"; }
		done
		journalctl -q -b -o cat | grep -E -A 20 "Sanitizer|runtime error:"; true')
	[ -z "$found" ] || {
		echo "$found"
		return 1
	}
}

# try NAME FUNCTION [ARG...]: one step, one line of the report
try() {
	local name=$1 status
	shift
	steps=$((steps + 1))
	step_name=$name
	step_start=$(now_ms)
	(
		trap - EXIT
		set -e
		"$@"
	) >"$test_tmp/step" 2>&1 </dev/null
	status=$?
	step_name=
	case $status in
	0)
		echo "ok $steps - $name ($(awk "BEGIN { printf \"%.1f\", ($(now_ms) - $step_start) / 1000 }") s)"
		grep '^# ' "$test_tmp/step"
		return 0
		;;
	77) echo "ok $steps - $name $(grep -m 1 '^# SKIP' "$test_tmp/step" || echo '# SKIP')" ;;
	*)
		echo "not ok $steps - $name"
		sed 's/^/#   /' "$test_tmp/step"
		echo "#   (exit status $status)"
		steps_failed=$((steps_failed + 1))
		return 1
		;;
	esac
}

# try_or_end: as try, where nothing after it makes sense if it fails
try_or_end() {
	local failed=$steps_failed
	try "$@" # behind which "||" would switch set -e off in the step
	[ "$steps_failed" = "$failed" ] || exit 1
}

# steps_of NAME COMMAND...: COMMAND prints "ok 1 - TEXT" or "not ok 1 - TEXT" for each of its tests; each becomes
# a step "NAME: TEXT"
steps_of() {
	local name=$1 line status=0 log=$test_tmp/steps_of
	shift
	step_name=$name
	step_start=$(now_ms)
	"$@" >"$test_tmp/step" 2>&1 </dev/null || status=$?
	step_name=
	mv "$test_tmp/step" "$log"
	while read -r line; do
		case $line in
		'ok '*) try "$name: ${line#ok * - }" true ;;
		'not ok '*) try "$name: ${line#not ok * - }" fails_as "$line" "$log" ;;
		'# '*) [ "$status" != 0 ] || echo "$line" ;;
		esac
	done <"$log"
	[ "$status" = 0 ] || grep -q '^not ok ' "$log" || try "$name comes to its end" fails_as "" "$log"
}
fails_as() { # LINE LOG: shows what stands around the line, or the end of the log
	if [ -n "$1" ]; then grep -m 1 -F -B 20 -A 30 -e "$1" "$2"; else tail -n 50 "$2"; fi
	return 1
}

# nap SECONDS: a sleep without a process, which would cost more than most questions
exec {nap_fd}<> <(:)
nap() { read -r -t "$1" -u "$nap_fd" _ || true; }

# wait_for SECONDS COMMAND...: until COMMAND succeeds; its last output is shown if it never does. SECONDS is the
# most that an idle machine needs. A busy one gets five times as long: how fast it is decides no test. Asks less
# and less often, as each question costs the nodes time, too.
wait_for() {
	local begin=${EPOCHREALTIME/[.,]/} limit=$(($1 * 5000000)) pause=20000 spent
	shift
	until "$@" >"$test_tmp/wait.$BASHPID" 2>&1; do
		spent=$((${EPOCHREALTIME/[.,]/} - begin))
		if [ "$spent" -ge "$limit" ]; then
			echo "after $((spent / 1000000)) s still not: $*"
			tail -n 20 "$test_tmp/wait.$BASHPID"
			return 1
		fi
		nap "$(printf 0.%06d "$pause")"
		pause=$((spent / 8 < 20000 ? 20000 : spent / 8 > 300000 ? 300000 : spent / 8))
	done
}

# fails COMMAND...: succeeds if COMMAND fails; ! would hide a failure from set -e
fails() {
	if "$@"; then
		echo "should have failed: $*"
		return 1
	fi
}

# assert_status STATUS COMMAND...: COMMAND exits with STATUS
assert_status() {
	local want=$1 status=0
	shift
	"$@" || status=$?
	[ "$status" = "$want" ] || {
		echo "exit status $status instead of $want: $*"
		return 1
	}
}

assert_eq() { # GOT WANT [WHAT]
	[ "$1" = "$2" ] || {
		printf '%s: got\n%s\ninstead of\n%s\n' "${3:-wrong value}" "$1" "$2"
		return 1
	}
}

assert_match() { # GOT EXTENDED-REGEX [WHAT]
	[[ $1 =~ $2 ]] || {
		printf '%s: got\n%s\nwhich does not match %s\n' "${3:-wrong value}" "$1" "$2"
		return 1
	}
}

# assert_between GOT LOW HIGH [WHAT]: whole numbers
assert_between() {
	if [ "$1" -lt "$2" ] || [ "$1" -gt "$3" ]; then
		echo "${4:-wrong value}: $1 is not within $2..$3"
		return 1
	fi
}

# log_count NODE PATTERN: lines in mosixd's log since the node was started
log_count() { lab sh -x "$1" journalctl -q -b -o cat -u mosixd | grep -cE "$2" || true; }

# log_has NODE PATTERN [BEFORE]: more of these lines than there were before; ask by wait_for, as the journal may be
# late. Not by grep -q: it ends at the first, and a journalctl that still has something to say then fails, and the
# pipe with it.
log_has() { [ "$(log_count "$1" "$2")" -gt "${3:-0}" ]; }

now_ms() { echo $((${EPOCHREALTIME/[.,]/} / 1000)); }
