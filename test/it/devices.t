#!/bin/bash
# Checks that jobs get the devices of their home. These are copies of /dev/zero under other names.
# everyday: each kind of open() and stat() brings a job home; rights are the user's; the queue tells of a missed GPU
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
. "${0%/*}/family.sh"
lab_need 2
unbalanced

on_exit 'lab sh n1 sh -c "rm -rf /dev/test /dev/test-* /dev/nvidiactl; ln -sf pts/ptmx /dev/ptmx"'
lab sh n1 sh -ec 'mkdir /dev/test; mknod -m 600 /dev/test/open c 1 5; chown alice /dev/test/open; ln -s test/open /dev/test-link
	ln -s /dev/test-link /dev/test-absolute; mknod -m 600 /dev/test-closed c 1 5; mknod -m 666 /dev/nvidiactl c 1 5'
gives() { assert_eq "$(family | xargs -d '\n')" "$1"; }

at_home() {
	gives '3 Permission denied /dev/pts/0' <<-'SH'
		mosix-run -n home head -c 3 /dev/test/open | wc -c
		mosix-run -n home head -c 3 /dev/test-closed 2>&1 | grep -o 'Permission denied'
		mosix-run -h script -qc tty /dev/null | tr -d '\r'
	SH
}
try "a job at home opens the devices that its user can open" at_home

comes_for() { # COMMAND
	gives 'away done home' <<-SH
		mosix-run -n n2 bash -c 'where; $1 && echo done; where'
	SH
}
try "a job comes home to open one for reading and writing" comes_for 'exec 3<>/dev/test/open && [ $(head -c 3 <&3 | wc -c) = 3 ]'
try "... or only for reading, through links" comes_for 'exec 3</dev/test-absolute && [ $(head -c 3 <&3 | wc -c) = 3 ]'
try "... or only for writing" comes_for 'echo lost >/dev/test/open'
try "... or for both in two processes" comes_for '{ echo lost >/dev/test/open & [ $(head -c 3 /dev/test/open | tr "\0" 0) = 000 ]; }'
try "... or in a folder that it holds" comes_for 'cd /dev/test && ls -lR . | grep -q ^c && du -s /dev >/dev/null'
try "... or to look at it" comes_for '[ "$(stat -c "%F %t %T" /dev/test/open)" = "character special file 1 5" ]'

stays_away() {
	gives 'open away' <<-'SH'
		mosix-run -n n2 bash -c 'cd /dev/test; echo *; head -c 3 /dev/urandom /dev/zero >/dev/null; [ -e /dev/test-closed ] || where'
	SH
}
try "it stays away for the usual devices, and for the names of the others" stays_away

changes() {
	lab sh n1 chown bob /dev/test/open
	gives 'No such file' <<<'mosix-run -n n2 head -c 1 /dev/test/open 2>&1 | grep -o "No such file"'
	lab sh n1 sh -c 'chown alice /dev/test/open; mknod -m 666 /dev/test/new c 1 5'
	gives '3' <<<'mosix-run -n n2 sh -c "head -c 3 <>/dev/test/new" | wc -c'
}
try "a new job finds devices and rights that have changed" changes

in_family() {
	gives 'away 3 home' <<-'SH'
		program far <<<'where; head -c 3 <>/dev/nvidiactl | wc -c; where'
		mosix-run --spread --on n2 --send far bash -c 'far; exit'
	SH
}
try "the child of a family comes home too" in_family

cannot_come() { # COMMAND ERROR
	gives "$2 cannot move home" <<-SH
		mosix-run -n n2 bash -c ': >ready; await go; $1 || until [[ \$(find /dev/test -type f) ]]; do sleep 0.1; done' 2>said &
		await ready; mosixctl lock \$! >/dev/null; : >go; wait \$!; grep -o '$2' said; grep -o 'cannot move home' said
	SH
}
try "if the job cannot come, the call fails" cannot_come '(exec 3<>/dev/test/open)' 'No such device'
try "... also one that waits" cannot_come 'head -c 3 /dev/test/open' 'No such file'
as_root() { FAMILY_USER=root "$@"; }
try "... also one of root that may create the file" as_root cannot_come 'echo lost >/dev/test/open' 'No such file'
try "... and one that only looks" cannot_come 'stat -L /dev/test/open' 'No such file'

moves_later() {
	lab sh n1 sh -ec 'rm /dev/ptmx; mknod -m 666 /dev/ptmx c 5 2'
	gives 'has /dev/test/open away line home line' <<-'SH'
		program terminal /usr/bin/python3 <<<'import os, sys
		master, slave = os.openpty()
		with open("/dev/test/open", "w"): os.system(": >1; await go1")
		for step in "23": os.system(f": >{step}; await go{step}; where"); os.write(master, b"line\n"); os.write(1, os.read(slave, 9))'
		mosix-run -n home terminal >out &
		await 1; mosixctl migrate -q $! n2 2>&1 | tr -s '\n ' ' ' | grep -o 'has /dev/test/open'
		move() { mosixctl migrate -q $! $1; }
		: >go1; await 2; move n2; : >go2; await 3; move n1; : >go3; wait $!; cat out
	SH
}
try "a job stays while it has a device open, and then moves with a terminal of home's /dev/ptmx" moves_later

in_queue() { # NODE
	gives 'cpu looked for a GPU quiet cpu' <<-SH
		mosix-run -q --on $1 bash -c '{ : <>/dev/nvidiactl; } 2>/dev/null || echo cpu' 2>said; grep -o 'looked for a GPU' said
		mosix-run -q --on $1 sh -c '[ ! -e /dev/test/open ] && mosixctl wait \$(mosix-run -d test ! -e /dev/test/open)' >/dev/null 2>said
		grep GPU said || echo quiet
		mosix-run -q --on $1 bash -c '[ -e /dev/nvidiactl ] || echo cpu; until grep -q GPU said; do sleep 0.1; done' 2>said
	SH
}
try "a job of the queue gets no device, and is told when it looks for a GPU" in_queue n1
try "... also on another node" in_queue n2
