# shellcheck shell=bash
# lib.sh - steps, assertions and lab setup for every test file in test/it. A test file looks like this:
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
# A step passes if no command in it fails. It runs under set -e in a subshell, so its assignments are lost. The report
# shows all output of a failed step, and the lines that begin with "# " of a passed one. A file exits with 0 if all
# steps passed, 1 if some failed, and 77 if it was skipped as a whole. Register clean-up with on_exit; a file needs no
# final call.
#
# Bash ignores set -e in $(...), and in a function that is called before || or && or as a condition. So a failed assert_*,
# wait_for or fails also fails its step wherever it stands. Use is_true to ask a question with them.
set -uo pipefail

# Use the system's own tools: another python3 in PATH may take ten times as long to start.
export PATH=/usr/sbin:/usr/bin:/sbin:/bin

test_dir=$(dirname "$(realpath "${BASH_SOURCE[0]}")")
lab_command=$(realpath "$test_dir/../lab/lab")
test_tmp=$(mktemp -d "${TMPDIR:-/tmp}/mosix-it.XXXXXX")
export LAB_NAME=${LAB_NAME:-lab}

steps=0
steps_failed=0
step_name= # name of the running step
step_start=
failed_checks=/dev/null # the file that collects the failed checks of the running step
sanitizers= # "yes" once a lab is up whose programs were built with sanitizers

# test/run watches this link, because a step that prints is making progress.
[ -z "${TEST_STEP_LINK:-}" ] || ln -sf "$test_tmp/step" "$TEST_STEP_LINK"

lab() { "$lab_command" "$@"; }

# on_exit COMMAND: registers a shell command to run when the test file ends for any reason; last in, first out.
# A file holds the commands, because steps run in subshells.
on_exit() { printf '%s\0' "$1" >>"$test_tmp/.exit-commands"; }

finish() {
	local status=$? i exit_commands=()
	trap - EXIT
	trap '' INT TERM
	[ "$status" != 143 ] || step_unfinished
	[ -z "$sanitizers" ] || [ "$status" -gt 1 ] || try "the sanitizers found nothing" no_reports
	[ ! -e "$test_tmp/.exit-commands" ] || readarray -d '' exit_commands <"$test_tmp/.exit-commands"
	for ((i = ${#exit_commands[@]} - 1; i >= 0; i--)); do
		eval "${exit_commands[i]}"
	done
	rm -rf "$test_tmp"
	[ "$status" != 0 ] || echo "1..$steps"
	[ "$steps_failed" = 0 ] || exit 1
	exit "$status"
}

# step_unfinished: reports which step was running when the time limit expired, and its last output
step_unfinished() {
	[ -z "$step_name" ] || echo "# not finished after $(($(now_ms) - step_start)) ms: $step_name"
	! [ -s "$test_tmp/step" ] || tail -n 20 "$test_tmp/step" | sed 's/^/#   /'
}

readonly -f finish # a test that took this name would skip its clean-up and the sanitizers' reports
trap finish EXIT
trap 'exit 130' INT
trap 'exit 143' TERM

# skip REASON: skips this file or, inside a step, this step
skip() {
	echo "# SKIP $*"
	exit 77
}

# requires REASON COMMAND...: skips unless COMMAND succeeds
requires() {
	local reason=$1
	shift
	is_true "$@" >/dev/null 2>&1 || skip "$reason"
}

# campaign: succeeds in the long run (test/run --all), fails in the shorter ones
campaign() { [ -n "${TEST_CAMPAIGN:-}" ]; }
# in_campaign WORD...: prints the words in a campaign, and nothing in the everyday run. Extends a list:
#	for step in first $(in_campaign second third); do ...
in_campaign() { ! campaign || echo "$@"; }

needs_fail_points() { requires "needs a build with -Dfailpoints=true" lab sh n1 grep -qa /run/mosix-fail /usr/sbin/mosixd; }

# needs_repeats: skips unless the kernel can resend FUSE requests. Other kernels lose open files when mosix-mfs dies
# (mfsfuse/wire/kernel_features.h).
needs_repeats() {
	requires "needs Linux 6.12.96, 6.18.39, 7.1.4 or later" \
		lab sh n1 sh -c '! journalctl -u mosixd --no-pager | grep -q "cannot repeat its requests"'
}

needs_moves() {
	[[ ! ${LAB_MESON_ARGS:-} =~ sanitize=thread ]] ||
		skip "ThreadSanitizer adds a thread to each forked process, which then cannot enter a job's mounts"
}

lab_up_or_end() {
	lab up "$@" >"$test_tmp/up" 2>&1 || {
		echo "not ok 1 - the lab comes up"
		sed 's/^/#   /' "$test_tmp/up"
		steps_failed=1
		exit 1
	}
}

# leftover_jobs: lists the job and guest records on all nodes
leftover_jobs() { each_node_up find /run/mosix/jobs /run/mosix/guests -type f 2>/dev/null; }
# end_jobs_of USER: kills the user's jobs on all nodes, and waits for their end
end_jobs_of() { each_node_up sh -c "mosixctl kill -KILL --user $1; timeout 30 mosixctl wait --user $1; [ \$? != 124 ]" >/dev/null 2>&1; }
# no_link_down: succeeds if no running mosixd reports a link as down
no_link_down() { [[ $(each_node_up mosixctl nodes --json) != *'"up": false'* ]]; }

# lab_need N [OPTION...]: provides a lab of N nodes, all up and linked; the options go to "lab up". Test files share a
# lab in any order, so it is rebooted if the previous file left jobs behind. Without options the lab has at least four
# nodes, so that more files can share it.
lab_need() {
	local count=$1
	shift
	[ "$count" -ge 4 ] || [ $# -gt 0 ] || count=4
	lab_up_or_end "$count" --reuse "$@"
	if [ -n "$(leftover_jobs)" ] || ! wait_for 4 no_link_down; then
		echo "# the lab was not clean; rebooting it"
		lab down
		lab_up_or_end "$count" "$@"
		wait_for 20 no_link_down || exit 1
	fi
	each_node_up sh -c "rm -rf /run/mosix-fail; $forget_settings; $forget_controls; $skip_twins" \
		"$(<"${lab_command%/*}/../../conf/mosixd.conf")" "$(<"$test_dir/without-twins")" >/dev/null
	! lab sh n1 test -d /var/log/sanitizers || {
		sanitizers=yes
		each_node_up sh -c 'rm -f /var/log/sanitizers/*; journalctl -q --rotate --vacuum-time=1s'
	} >/dev/null 2>&1
}

# Script for a node: restores mosixd.conf, which tests change or remove. $0 is the text of the installed file.
forget_settings='[ "$(cat /etc/mosix/mosixd.conf 2>/dev/null)" = "$0" ] ||
	{ printf "%s\n" "$0" >/etc/mosix/mosixd.conf && systemctl try-reload-or-restart mosixd; }'
# Script for a node: installs $1 as pgrep and pkill.
skip_twins='for name in /usr/local/bin/pgrep /usr/local/bin/pkill; do printf "%s\n" "$1" >$name; chmod 755 $name; done'
# Script for a node: undoes drain, block, stay and "balance off".
forget_controls='[ ! -s /var/lib/mosix/controls ] || for c in undrain unblock unstay "balance on"; do mosixctl $c; done'

# unbalanced: turns balancing off until the test ends, so that jobs stay where the test puts them
unbalanced() {
	each_node_up mosixctl balance off >/dev/null
	on_exit "each_node_up mosixctl balance on >/dev/null 2>&1"
}

# each_node_up COMMAND...: runs COMMAND on every running node
each_node_up() {
	local node
	for node in $(lab ls | awk '$3 == "up" { print $1 }'); do
		lab sh "$node" "$@" </dev/null
	done
}

# test_number NAME VALUE [NODE...]: sets TEST_NUMBER(NAME) of common/fail_point.h on these nodes, or on all
test_number() {
	local name=$1 value=$2 node
	shift 2
	# shellcheck disable=SC2046
	[ $# -gt 0 ] || set -- $(lab ls | awk '$3 == "up" { print $1 }')
	for node; do
		lab sh "$node" sh -c 'install -m 777 -d /run/mosix-fail && echo "$1" >"/run/mosix-fail/$0"' "${name/\//.}" "$value"
	done
}
# shorten NAME VALUE [NODE...]: shortens a timeout with test_number in the everyday run; a campaign keeps the real one
shorten() { campaign || test_number "$@"; }

# drop_stocks NODE: ends the node's ready containers, as any change of its mounts does
drop_stocks() {
	lab sh "$1" sh -ec 'mount -t tmpfs none /mnt; umount /mnt'
	wait_for 10 fails lab sh "$1" pgrep -x mosix-ready
}

# no_reports: prints the sanitizer reports of all processes on all nodes; fails if there are any
no_reports() {
	local found
	# shellcheck disable=SC2016
	found=$(each_node_up bash -c '
		cd /var/log/sanitizers && for f in report.*; do
			# The search for leaks says this if its process is killed while it exits.
			! grep -qsv "Unable to get registers from thread" "$f" || { echo "--- $HOSTNAME: $f" && head -n 60 "$f"; }
		done
		journalctl -q -b -o cat | grep -E -A 20 "Sanitizer|runtime error:"; true')
	[ -z "$found" ] || {
		echo "$found"
		return 1
	}
}

# try NAME FUNCTION [ARG...]: runs one step and prints its line of the report
try() {
	local name=$1 status failed_checks=$test_tmp/failed.$steps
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
	if [ "$status" = 0 ] && [ -s "$failed_checks" ]; then
		{ echo "the step went on after this:" && cat "$failed_checks"; } >>"$test_tmp/step"
		status=1
	fi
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

# try_or_end: like try, but ends the file if the step fails
try_or_end() {
	local failed=$steps_failed
	try "$@" # no "||" here: it would switch off set -e in the step
	[ "$steps_failed" = "$failed" ] || exit 1
}

# steps_of NAME COMMAND...: runs COMMAND, which prints "ok 1 - TEXT" or "not ok 1 - TEXT" for each of its tests. Reports
# each as a step "NAME: TEXT".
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
	[ "$status" = 0 ] || grep -q '^not ok ' "$log" || try "$name runs to completion" fails_as "" "$log"
}
fails_as() { # LINE LOG: prints the context of LINE, or the end of the log, and fails
	if [ -n "$1" ]; then grep -m 1 -F -B 20 -A 30 -e "$1" "$2" | grep -v '^ok '; else tail -n 50 "$2"; fi
	return 1
}

# kill_listed NODE COMMAND...: kills the processes whose PIDs COMMAND prints there, and fails if it prints none. The
# death of one may end the others before their turn.
# shellcheck disable=SC2016
kill_listed() { lab sh "$1" sh -c 'pids=$("$@"); [ -n "$pids" ] && { kill -KILL $pids || true; }' sh "${@:2}"; }

# freeze_process NODE PID, thaw_process NODE: no signal wakes such a process, as the end of its job wakes a stopped mosix-run
# shellcheck disable=SC2016
freeze_process() {
	lab sh "$1" sh -ec 'cd "$(findmnt -fno TARGET -t cgroup2)"; mkdir -p frozen; echo $0 >frozen/cgroup.procs; echo 1 >frozen/cgroup.freeze' "$2"
}
# shellcheck disable=SC2016
thaw_process() { lab sh "$1" sh -c 'echo 0 >"$(findmnt -fno TARGET -t cgroup2)/frozen/cgroup.freeze"'; }

# lose_guests NODE: kills the guests there together with their standbys, so that their jobs are lost
lose_guests() { lab sh "$1" sh -c 'pkill -STOP -x mosix-guest && pkill -STOP -x mosix-standby; pkill -KILL -x "mosix-(guest|standby)"'; }

# nap SECONDS: sleeps without starting a process, which would cost more than most polled commands
exec {nap_fd}<> <(:)
nap() { read -r -t "$1" -u "$nap_fd" _ || true; }

# check_failed TEXT: prints TEXT, and fails both the caller and the step
check_failed() {
	printf '%s\n' "$1" >>"$failed_checks"
	printf '%s\n' "$1"
	return 1
}

# is_true COMMAND...: succeeds if COMMAND and all checks in it succeed. Their failure does not fail the step.
is_true() {
	local failed_checks=$test_tmp/asked.$BASHPID.${#FUNCNAME[@]}
	: >"$failed_checks"
	"$@" && [ ! -s "$failed_checks" ]
}

# wait_for SECONDS COMMAND...: polls until COMMAND succeeds; on timeout prints its last output. SECONDS is the most that
# an idle machine needs. The real limit is five times that, so that a busy machine fails no test. The interval grows,
# because each poll also costs the nodes time.
wait_for() {
	local begin=${EPOCHREALTIME/[.,]/} limit=$(($1 * 5000000)) pause=20000 spent
	shift
	until is_true "$@" >"$test_tmp/wait.$BASHPID" 2>&1; do
		spent=$((${EPOCHREALTIME/[.,]/} - begin))
		if [ "$spent" -ge "$limit" ]; then
			check_failed "timed out after $((spent / 1000000)) s waiting for: $*" || tail -n 20 "$test_tmp/wait.$BASHPID"
			return 1
		fi
		nap "$(printf 0.%06d "$pause")"
		pause=$((spent / 8 < 20000 ? 20000 : spent / 8 > 300000 ? 300000 : spent / 8))
	done
}

# fails COMMAND...: succeeds if COMMAND fails; ! would hide a failure from set -e
fails() {
	if failed_checks=/dev/null "$@"; then check_failed "should have failed: $*"; fi
}

# assert_status STATUS COMMAND...: checks that COMMAND exits with STATUS
assert_status() {
	local want=$1 status=0
	shift
	"$@" || status=$?
	[ "$status" = "$want" ] || check_failed "exit status $status instead of $want: $*"
}

assert_eq() { # GOT WANT [WHAT]
	[ "$1" = "$2" ] || check_failed "${3:-wrong value}: got"$'\n'"$1"$'\ninstead of\n'"$2"
}

assert_match() { # GOT EXTENDED-REGEX [WHAT]
	[[ $1 =~ $2 ]] || check_failed "${3:-wrong value}: got"$'\n'"$1"$'\n'"which does not match $2"
}

# assert_between GOT LOW HIGH [WHAT]: checks that the integer GOT is within LOW..HIGH
assert_between() {
	{ [ "$1" -ge "$2" ] && [ "$1" -le "$3" ]; } || check_failed "${4:-wrong value}: $1 is not within $2..$3"
}

# oom_kills NODE...: prints the number of OOM kills on these nodes
oom_kills() {
	local n
	for n; do
		lab sh -x "$n" sh -c 'cat /run/cgroup1/memory/memory.oom_control /sys/fs/cgroup/memory.events 2>/dev/null; true'
	done | awk '$1 == "oom_kill" { n += $2 } END { print n + 0 }'
}

# log_count NODE PATTERN: counts the matching lines in mosixd's log since the node booted
log_count() { lab sh -x "$1" journalctl -q -b -o cat -u mosixd | grep -cE "$2" || true; }

# log_has NODE PATTERN [BEFORE]: succeeds if more than BEFORE (default 0) lines match. Call it through wait_for, because
# the journal may lag. It avoids grep -q, which exits at the first match: a journalctl with more output would then fail,
# and the pipeline with it.
log_has() { [ "$(log_count "$1" "$2")" -gt "${3:-0}" ]; }

# has_write_log DIRECTORY: n1 has saved a write log since the last change of a name there
has_write_log() {
	lab sh n1 sh -c 'for log in /var/lib/mosix/trails/*[0-9]; do od -An -tu8 -j24 -N8 "$log"; done |
		awk -v changed="$(stat -c %.3Z "$0")" "\$1 / 1e9 > changed + 0.02" | grep . && sync -f /var/lib/mosix' "$1"
}
# overwrite_unseen JOB: alice's job waits for her, because n1 has missed its writes; she lets it go on
overwrite_unseen() {
	wait_for 90 lab sh -u alice n1 sh -c "mosixctl explain $1 | tr -s '\\n ' ' ' | grep -e '--overwrite goes on.*mosixctl update'"
	lab sh -u alice n1 mosixctl update --roll-back --overwrite "$1"
}

now_ms() { echo $((${EPOCHREALTIME/[.,]/} / 1000)); }

# Outside a step, bash would only complain and go on, so a step with a wrong first word would never run.
command_not_found_handle() {
	echo "$1: command not found" >&2
	[ "${FUNCNAME[1]}" != main ] || echo "not ok - $1: command not found"
	return 127
}
