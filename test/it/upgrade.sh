# shellcheck shell=bash
# upgrade.sh - helpers for tests of upgrades and of mosixctl check. Needs lib.sh and jobs.sh.

# findings CHECK: prints what mosixctl check on n1 finds under this name, as "problem: TEXT -> REMEDY" or "hint: …"
findings() {
	{ lab sh n1 mosixctl check --json || [ $? = 1 ]; } | python3 -c '
import json, sys
o = json.load(sys.stdin)
assert not [f for f in o["problems"] if f["check"] == "nodes"], o
for kind in "problem", "hint":
    for f in o[kind + "s"]:
        if f["check"] == sys.argv[1]:
            print(kind + ":", f["text"], "->", f["remedy"])' "$1"
}
has_finding() { assert_match "$(findings "$1")" "$2"; }
has_no_findings() {
	local found
	found=$(findings "$1") && assert_eq "$found" ""
}

# old_helpers_are NODE NAMES: all helpers run, and exactly these run a program that has been replaced
old_helpers_are() {
	# shellcheck disable=SC2016
	assert_eq "$(lab sh "$1" sh -c 'for name in mosix-mfs mosix-mfs-inoti mosix-mfsd mosix-relay mosix-spare; do
		exe=$(readlink /proc/$(pgrep -r R,S,D -ox $name)/exe) || echo "no-$name"
		case $exe in *deleted*) echo $name ;; esac
	done' | xargs)" "$2" "old helpers on $1"
}

# echo_start NODE: starts the job "echo" with its own network, and a client on n1 that talks to it all the time
echo_start() {
	job_dir echo
	job_start echo -n "$1" -p 7070:7070 -- "python3 -c 'import socket
s = socket.create_server((\"\", 7070)); print(flush=True); c = s.accept()[0]
while data := c.recv(99): c.sendall(data); print(flush=True)'"
	wait_for 20 job_more_lines echo 0
	lab sh n1 python3 -c 'import os, socket, time
f = socket.create_connection(("127.0.0.1", 7070)).makefile("rw")
while not os.path.exists("/run/hang-up"):
    line = f"{time.time()}\n"; f.write(line); f.flush(); assert f.readline() == line; time.sleep(0.02)
os.unlink("/run/hang-up")' &
	echo_client=$!
	job_goes_on echo
}

# echo_end: checks that the connection has lasted
echo_end() {
	job_goes_on echo
	lab sh n1 touch /run/hang-up
	wait "$echo_client"
	job_wait echo 20
}
