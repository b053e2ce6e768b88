#!/bin/bash
# Checks the error messages and exit statuses of the commands, and that their JSON is valid for any job name.
# everyday: messages and exit statuses of the commands, JSON with hostile names
# campaign: a job with each hostile name moves
. "${0%/*}/lib.sh"
lab_need 2
unbalanced

on_n1() { lab sh -u alice n1 "$@"; }

# says STATUS PATTERN COMMAND...: checks that COMMAND exits with STATUS, prints one line that matches PATTERN on
# standard error, and prints nothing on standard output
says() {
	local want=$1 pattern=$2 status=0
	shift 2
	on_n1 "$@" >"$test_tmp/out" 2>"$test_tmp/err" || status=$?
	assert_eq "$status" "$want" "exit status of $*"
	assert_match "$(cat "$test_tmp/err")" "$pattern" "message of $*"
	assert_eq "$(wc -l <"$test_tmp/err") $(wc -c <"$test_tmp/out")" "1 0" "lines of errors, bytes of output of $*"
}

all_have_help() {
	local without
	# shellcheck disable=SC2016
	without=$(on_n1 sh -c 'for c; do mosixctl $c --help 2>&1 | grep -q "^Usage: mosixctl" || echo $c; done' - \
		status nodes ps migrate kill explain keygen config help)
	assert_eq "$without" "" "commands without help"
	assert_match "$(on_n1 mosixctl --help)" '^Usage: mosixctl'
	assert_match "$(on_n1 mosix-run --help)" '^Usage: mosix-run'
	assert_match "$(on_n1 mosixctl --version) $(on_n1 mosix-run --version)" '^mosixctl [0-9.]+ mosix-run [0-9.]+$'
}
try "every command has help" all_have_help

all_have_version() {
	local version programs program
	version=$(sed -n "s/^  version: '\(.*\)',$/\1/p" "$test_dir/../../meson.build")
	programs=$(lab sh n1 find /usr/bin /usr/sbin /usr/libexec/mosix -type f -executable ! -name '*.so' \
		'(' -name 'mosix*' -o -name mount.mfs ')')
	assert_match "$programs" /usr/libexec/mosix/mosix-guest
	for program in $programs; do
		assert_eq "$(on_n1 "$program" --version)" "${program##*/} $version"
	done
}
try "every program prints the version of the project" all_have_version

usage_errors() {
	says 2 "no command 'frob'.*mosixctl help" mosixctl frob
	says 2 "does not know the option '--frob'" mosixctl ps --frob
	says 2 "takes no argument" mosixctl nodes x
	says 2 "needs a job .*and a node" mosixctl migrate 1.1
	says 2 "is not a job number; write HOME.NUMBER" mosixctl explain 1.x
	says 2 "neither a process number nor a job" mosixctl kill x
	says 2 "no signal 'FROB'" mosixctl kill -FROB 1.1
	says 2 "no signal '0'" mosixctl kill -0 1.1
	says 2 "no signal '99'" mosixctl kill -99 1.1
	says 2 "needs a file name" mosixctl keygen -f
	says 2 "check" mosixctl config frob
	assert_status 125 on_n1 mosix-run --frob true
	assert_status 125 on_n1 mosix-run
	assert_status 125 on_n1 mosix-run -h -n n2 true
	assert_status 2 on_n1 mosixctl
}
try "usage errors exit with 2 (mosix-run: 125)" usage_errors

refused() {
	says 1 "no job 1.99999" mosixctl migrate 1.99999 n2
	says 1 "no job 1.99999" mosixctl kill 1.99999
	says 1 "no job 1.99999" mosixctl explain 1.99999
	says 1 "belongs to no job" mosixctl explain 1
	says 125 "no node frob" mosix-run -n frob true
	says 127 "nonexistent" mosix-run /nonexistent
	says 126 "Permission denied|permission" mosix-run /etc/passwd
}
try "refused requests exit with 1 (mosix-run: 125 to 127) and give the reason" refused

no_daemon() {
	says 3 "systemctl start mosixd" env MOSIX_CONTROL=/run/nothing mosixctl ps
	says 126 "systemctl start mosixd" env MOSIX_CONTROL=/run/nothing mosix-run true
}
try "without a daemon, commands exit with 3 (mosix-run: 126) and say what to do" no_daemon

full_output() {
	local c status
	for c in status nodes ps "ps --json" help; do
		status=0
		on_n1 sh -c "mosixctl $c >/dev/full" 2>"$test_tmp/err" || status=$?
		assert_eq "$status" 1 "status of mosixctl $c on a full disk"
		assert_match "$(cat "$test_tmp/err")" 'No space left'
	done
}
try "an output that cannot be written is an error" full_output

# Uses names with characters that are special to a terminal, a table or JSON.
hostile() {
	cat >"$test_tmp/hostile.py" <<-'PY'
		import json, re, subprocess, sys, time
		names = [b'a"b\\c', b"new\nline\ttab", b"\x1b[31mred\x1b]0;title\x07", b"\xff\xfe\x80", b"\xc3",
		         "ü\u202e\u0085".encode(), b"</script>{}[]", b"%s%n%d", b"", b"x" * 255, b"\x01\x7f",
		         "\x9b2J".encode(), b"\x9b2J", b"\xed\xa0\x80"]
		jobs = [subprocess.Popen(["mosix-run", "-J", name, "sh", "-c", "sleep 100; :", name], stderr=subprocess.PIPE)
		        for name in names]
		ctl = lambda *args: subprocess.run(["mosixctl", *args], capture_output=True)
		end = time.monotonic() + 100
		while True:
		    text = ctl("ps", "--json").stdout
		    rows = json.loads(text)["jobs"]
		    alive = [p for p in jobs if p.poll() is None]
		    if len(rows) == len(alive) and all(r["state"] == "running" for r in rows):
		        break
		    assert time.monotonic() < end, (len(rows), len(alive))
		    time.sleep(0.05)
		assert len(alive) == len(names), [p.stderr.read() for p in jobs if p.poll() is not None]
		assert 'a"b\\c' in [r["name"] for r in rows], rows
		assert "\x9b2J" in [r["name"] for r in rows] and all("command" in r for r in rows), rows
		controls = re.compile("[\0-\t\v-\x1f\x7f-\x9f]")
		for args in ("status",), ("nodes",), ("ps",):
		    out = ctl(*args, "--json").stdout
		    json.loads(out.decode())
		    assert not controls.search(out.decode()), out
		out = ctl("ps").stdout.decode()
		assert len(out.splitlines()) == len(rows) + 1, out
		assert not controls.search(out), out
		for command in (["mosixctl", "top", "-b", "-n", "1", "-d", "100ms"], ["mosixctl", "explain", "--json", "\x9b"],
		                ["mosix-run", "--restore", "\x9b"], ["mosix-make", "--nodes", "\x9b"]):
		    out = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT).stdout.decode()
		    assert out and not controls.search(out), out
		for r in rows if "campaign" in sys.argv else rows[:1]:
		    json.loads(ctl("migrate", "--json", r["job"], "n2").stdout)
		for r in rows:
		    json.loads(ctl("explain", "--json", r["job"]).stdout)
		    assert ctl("kill", "-KILL", r["job"]).returncode == 0
		for p in jobs:
		    p.wait()
	PY
	lab push n1 "$test_tmp/hostile.py" /home/alice/hostile.py
	on_n1 python3 hostile.py ${TEST_CAMPAIGN:+campaign}
}
try "JSON and tables with hostile names of jobs" hostile

# The newer job comes first in the order of kill. strace lets its signal arrive before the command's next step.
kills_own_name() { # OPTIONS
	local other
	other=$(on_n1 mosix-run -d -o /dev/null -J twins sleep 1000)
	# shellcheck disable=SC2086
	assert_status 137 on_n1 mosix-run $1 -J twins sh -c 'strace -E ASAN_OPTIONS=detect_leaks=0 -qo /dev/null \
		-e inject=sendmsg,sendto:delay_exit=200000 mosixctl kill -KILL --name twins; sleep 1000'
	assert_status 137 on_n1 timeout 20 mosixctl wait "$other"
}
try "kill --name ends its own job last" kills_own_name -h
try "... also away from home" kills_own_name '-n n2'

kills_own_array() {
	local other
	other=$(on_n1 mosix-run -d -o /dev/null sleep 1000)
	on_n1 mosix-run --array 1-1 -o task%a sh -c 'strace -E ASAN_OPTIONS=detect_leaks=0 -qo /dev/null \
		-e inject=sendmsg,sendto:delay_exit=200000 mosixctl kill -KILL "$MOSIX_ARRAY" "$0"; sleep 1000' "$other"
	assert_status 137 on_n1 timeout 60 mosixctl wait "$other"
}
try "kill ends the array of its own task last" kills_own_array

lost_attached_job() {
	local job
	on_n1 mosix-run -n n2 -J lost sleep 1000 &
	wait_for 10 lab sh n2 pgrep -u alice -x sleep
	job=$(on_n1 mosixctl ps --name lost --json | python3 -c 'import json, sys; print(json.load(sys.stdin)["jobs"][0]["job"])')
	lose_guests n2
	assert_status 125 wait $!
	wait_for 10 fails lab sh n1 test -e "/run/mosix/jobs/$job"
	says 125 "job $job is lost: see the messages of its mosix-run" mosixctl wait "$job"
}
try "wait says where to learn why an attached job was lost" lost_attached_job

completion() {
	on_n1 bash -c '. /usr/share/bash-completion/completions/mosixctl &&
		COMP_WORDS=(mosixctl migrate 1.1 "") COMP_CWORD=3 && _mosixctl && printf "%s\n" "${COMPREPLY[@]}"' >"$test_tmp/words"
	assert_match "$(tr '\n' ' ' <"$test_tmp/words")" '^(n1 )?.*n2 .*home $'
	on_n1 sh -c 'for c in status nodes ps; do mosixctl $c --json | python3 -m json.tool >/dev/null || exit; done'
}
try "bash completes the names of nodes" completion
