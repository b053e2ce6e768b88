#!/bin/bash
# Checks the sealed mount, through which jobs read their home's /usr, /etc and /opt. The tests use /opt/s of n1.
# wide: who gets the mount; permissions, replaced files, locks, inotify and moves on it
# time limit: 600 s
# threads: yes
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
lab_need 3
unbalanced
needs_fail_points
needs_repeats
on_exit 'lab net n2 heal >/dev/null 2>&1; each_node_up rm -rf /run/mosix-fail; lab sh n1 rm -rf /opt/s; survey_again'
test_number mfs/restless-seconds 0 n1

as_root() { lab sh n1 env -C /opt/s bash -ec "$1"; }
on() { lab sh -u "${user:-alice}" n1 env -C /opt/s mosix-run -L -n "$1" bash -c "$2" 2>&1 </dev/null; } # NODE SCRIPT
is_sealed() { on n2 'grep -q " /opt .*default_permissions" /proc/mounts'; }
with_setting() { lab sh n1 sh -c "sed -i /^sealed_trees/d /etc/mosix/mosixd.conf; printf '$1' >>/etc/mosix/mosixd.conf; systemctl reload mosixd"; }
survey_again() { with_setting '\n[files]\nsealed_trees = no\n' && with_setting ''; }
fresh() { # [SCRIPT]: empties /opt/s, and runs SCRIPT there
	lab sh n1 sh -c 'pkill -KILL -u alice; rm -rf /opt/s; mkdir /opt/s'
	as_root "${1:-true}"
	is_sealed || { survey_again && wait_for 20 is_sealed; }
}

# begin NODE SCRIPT: starts the job "s" in /opt/s, and waits for its first "pause". go_on ends a pause, and waits for the
# next one or for the job's end.
begin() {
	job_dir s
	lab sh n1 install /dev/stdin "$job_base/work/s/pause" <<<'cd ~/work/s; : >paused; while [ -e paused ]; do sleep 0.02; done'
	lab push n1 - "$job_base/work/s/script" <<<"PATH=\$PATH:\$PWD; cd /opt/s; $2"
	job_start s -n "$1" "${@:3}" -- 'bash -e script'
	wait_for 20 is_paused
}
is_paused() { lab sh n1 test -e "$job_base/work/s/paused" -o -e "$job_base/work/s/rc"; }
go_on() { lab sh n1 rm "$job_base/work/s/paused" && wait_for 40 is_paused; }
ends_with() { go_on && job_wait s 20 && assert_eq "$(lab sh n1 cat "$job_base/work/s/out" | xargs)" "$1"; }
restart() { # NODE PROGRAM
	local starts
	starts=$(log_count "$1" "^$2 is started")
	kill_listed "$1" pgrep -x "$2"
	wait_for 20 log_has "$1" "^$2 is started" "$starts"
}
server_holds() { lab sh n1 sh -c 'ls -l /proc/$(pgrep -x mosix-mfsd)/fd 2>&1' | grep "$1"; }

# ---------------------------------------------------------------- who gets it

without_requests() {
	fresh 'echo data >file'
	on n2 'for i in {1..5}; do read -r <file; done'
	on n2 'python3 -c "if 1:
		import os, resource
		waits = lambda: resource.getrusage(resource.RUSAGE_SELF).ru_nvcsw
		before = waits()
		for _ in range(1000): assert open(\"file\", \"rb\", 0).read() == b\"data\n\"
		for _ in range(1000): assert os.listdir(\".\") == [\"file\"]
		assert waits() - before < 20, waits() - before"'
	user=root fails is_sealed
	fails lab sh -u alice n2 ls /run/mosix/sealed/1
}
try "a user's job opens and reads a cached file without waiting" without_requests

listings() { # RESTLESS-SECONDS
	test_number mfs/restless-seconds "$1" n1
	fresh 'mkdir d; cd d; seq 3000 | xargs touch; touch -d @1 .'
	has_names() { assert_eq "$(on n2 'for i in 1 2 3 4; do ls d | wc -l & done; wait' | uniq)" "$1"; }
	has_names 3000
	as_root 'rm d/1; touch -d @1 d'
	wait_for 5 has_names 2999
	as_root 'rm d/2'
	has_names 2998
}
try "it sees each change of a directory that is not delegated" listings 10
try "... or that is" listings 0

writable() { # CHANGE SEALED-FOR-BOB
	fresh 'mkdir -p a/b; : >a/b/file'
	as_root "$1"
	fails is_sealed
	if [ "$2" = yes ]; then user=bob wait_for 10 is_sealed; else user=bob fails is_sealed; fi
	wait_for 10 on n2 'grep -q " /usr .*default_permissions" /proc/mounts'
}
try "a tree is not sealed for the owner of a file in it" writable 'chown alice a/b/file' yes
try "... for a group that may write" writable 'install -d -g alice -m 775 a/b/c/d' yes
try "... after such a file was moved in" writable 'install -D -o alice /dev/null /srv/new/x/y; mv /srv/new a/b' yes
try "... for anybody, if all may write" writable 'chmod o+w a/b' no
try "... or if an ACL lets somebody" writable 'setfacl -m u:alice:w a/b/file' no

late_survey() {
	fresh
	test_number mfs/survey pause n1
	as_root 'chown alice .'
	fails is_sealed
	lab sh n1 rm /run/mosix-fail/mfs.survey
}
try "... or while a change is not examined yet" late_survey

switched_off() {
	fresh
	with_setting '\n[files]\nsealed_trees = no\n'
	assert_eq "$(on n2 'grep -cE " /opt |default_permissions" /proc/mounts')" 0
}
try "the setting turns it off" switched_off

# ---------------------------------------------------------------- reading

same_rights() {
	local user tries='for f in public private group allowed barred */file; do cat $f; [ -r $f ]; echo $?; done
		cat closed/file shut/file; ls closed shut; ./public; ./tool; echo >public; rm -f public; mkdir x; chmod 0 public; getfacl barred'
	for user in bob alice; do assert_eq "$(on n2 "$tries")" "$(on n1 "$tries")" "what $user may do"; done
}
permissions() {
	fresh 'mkdir closed shut; for f in public private group allowed barred {closed,shut}/file; do echo $f >$f; done; cp /bin/pwd tool'
	for _ in 1 2 3; do same_rights; done
	as_root 'chmod 600 private allowed; chgrp bob group closed tool; chmod 640 group; chmod 750 closed tool
		setfacl -m u:bob:r allowed; setfacl -m u:alice:- barred shut'
	same_rights
	as_root 'setfacl -b barred shut; setfacl -m u:bob:- barred shut allowed'
	same_rights
	is_sealed
}
try "modes and ACLs count as at home, also for cached files" permissions

hidden() {
	fresh 'mkdir d; seq 2 >d/file'
	begin n2 'exec 3<d/file; read -r <&3; pause; cat d/file || cat /dev/fd/3 || cat <&3'
	lab sh n1 sh -c 'echo "/opt/s/d all none" >/etc/mosix/exports; systemctl reload mosixd'
	wait_for 20 fails on n2 'cat d/file'
	ends_with 2
	lab sh n1 sh -c 'rm /etc/mosix/exports; systemctl reload mosixd'
}
on_exit 'lab sh n1 rm -f /etc/mosix/exports'
try "a file that the exports hide cannot be opened any more, but stays open" hidden

later_mount() {
	fresh 'mkdir m'
	begin n2 'pause; cat m/private || cat m/public'
	as_root 'mount -t ramfs none m; echo public >m/public; echo private >m/private; chmod 640 m/private'
	ends_with public
	as_root 'umount -l m'
}
try "a job reads a later mount whose file system has no ACLs" later_mount

rewritten() {
	fresh
	for n in 1 2 3 4 5; do
		as_root "echo $n >file; touch -d 2001-01-01 file"
		assert_eq "$(on n2 'cat file')" $n
	done
}
try "a job sees new contents that have the old size and time" rewritten

# The job has used neither the library's data nor the file. OPENS decides whether they are delegated.
replaced() { # OPENS [COMMAND before] [COMMAND after]
	local build='echo "const char big[9999999] = {[5000000] = V}; int version() { return *(volatile char *)&big[5000000]; }" |
		gcc -shared -fPIC -xc - -o new'
	local load='import ctypes, os; l = ctypes.CDLL("./lib.so")'
	fresh "$build -DV=1; mv new lib.so; echo old >file"
	begin n2 "for i in \$(seq 2 $1); do : <file <lib.so; done; exec 3<file
		python3 -c '$load; os.system(\"pause\"); print(l.version())'; cat <&3"
	sleep 2 # mosix-mfs closes what it takes for unused
	eval "${2:-}"
	as_root "$build -DV=2; mv new lib.so; echo new >new; mv new file"
	eval "${3:-}"
	assert_eq "$(on n2 "python3 -c '$load; print(l.version())'; cat file" | xargs)" '2 new'
	ends_with '1 old'
	[ $# -gt 1 ] || wait_for 20 fails server_holds '/s/.*(deleted)'
}
try "a running job keeps a library that home replaces, and a new job gets the new one" replaced 1
try "... if it was delegated" replaced 4
try "... while the link is cut" replaced 4 'lab net n2 cut; sleep 1.5' 'lab net n2 heal; wait_for 30 on n2 true'
try "... while mosix-mfs is down" replaced 4 'lab sh n2 pkill -STOP -x mosix-mfs' 'restart n2 mosix-mfs'
try "... after a restart of mosix-mfsd" replaced 4 'restart n1 mosix-mfsd; wait_for 20 server_holds lib.so; wait_for 20 server_holds s/file'

# ---------------------------------------------------------------- locks

is_free() { as_root 'flock -n file true'; }

flocks() {
	fresh ': >file'
	begin n2 'for i in {1..20}; do flock -n file true; done
		exec 3<file 4<file; flock 3; flock -n 4 || echo refused; exec 5<&3 3<&- 4<&-; pause; pause; exec 5<&-; pause'
	fails is_free
	fails on n3 'flock -n file true'
	eval "${1:-}"
	go_on
	fails is_free
	go_on
	wait_for 10 is_free
	ends_with refused
}
try "a lock excludes all nodes, and ends with the last descriptor of its open file" flocks
try "... after a crash of mosix-mfs" flocks 'restart n2 mosix-mfs'
try "... after moves" flocks 'needs_moves; job_move s n3; fails is_free; job_move s n2'

crowd() {
	fresh ': >file'
	assert_eq "$(on n2 'cd; echo 0 >count; seq 120 | xargs -P 40 -n 1 flock /opt/s/file sh -c "n=\$(cat count); echo \$((n + 1)) >count"
		cat count; rm count')" 120
}
try "forty processes take turns at one lock" crowd

database() {
	fresh 'sqlite3 db "create table t (n); insert into t values (1)"'
	begin n2 'sqlite3 db "begin; select sum(n) from t" ".shell pause" commit ".shell pause" "select sum(n) from t"' \
		--renumber-files
	needs_moves
	job_move s n3
	assert_match "$(as_root 'sqlite3 db "insert into t values (2)"' 2>&1)" 'database is locked'
	go_on
	as_root 'sqlite3 db "insert into t values (2)"'
	ends_with '1 3'
}
try "a reader of an SQLite database keeps root from writing it" database

# ---------------------------------------------------------------- the rest

moves() {
	needs_moves
	fresh 'seq 4 >file; cp /bin/sleep .; echo gone >gone'
	begin n1 'exec 3<file 4<gone; ./sleep 999 & for i in 1 2 3 4; do pause; read -r <&3; echo $REPLY \
		$(grep -c " /opt .*default_permissions" /proc/mounts); done; kill $!; cat <&4'
	job_move s n2
	go_on
	as_root 'rm gone sleep'
	job_move s n3
	go_on
	as_root 'install -d -o alice hers'
	job_move s n2
	go_on
	job_move s n1
	ends_with '1 1 2 1 3 0 4 0 gone'
}
try "a job moves between home, the sealed mount and the ordinary one" moves

has_event() { as_root 'echo >>file; : >new; rm new' && lab sh n1 grep -qx "$1" "$job_base/work/s/out"; }
events() {
	fresh ': >file'
	begin n2 'python3 -uc "if 1:
		import ctypes, os, struct
		c = ctypes.CDLL(None); fd = c.inotify_init(); c.inotify_add_watch(fd, b\".\", 0x20a)
		while True: print(\"%x %s\" % (lambda m, n: (m, n.strip(bytes(1)).decode()))(*struct.unpack(\"4xI8x16s\", os.read(fd, 32))))" &
		pause; kill $!' --lock
	for event in '2 file' '8 file' '200 new'; do wait_for 20 has_event "$event"; done
	go_on
}
try "inotify reports home's changes to a job that cannot come" events

late_right() {
	local fences
	fresh
	fences=$(log_count n1 'did not answer a cache recall')
	begin n2 'pause; cd hers; seq 99999 >a; echo 1 >a; echo 2 >>a; (umask 222; echo 3 >b); cp b c; fallocate -l 9 d; sync d
		sqlite3 db "create table t (n); insert into t values (4)"; cp /bin/echo .; ./echo 5; pause'
	as_root 'install -d -o alice hers'
	go_on
	assert_eq "$(as_root 'cd hers; cat a b c; sqlite3 db "select n from t"; stat -c "%U %s" d' | xargs)" '1 2 3 3 4 alice 9'
	wait_for 20 lab sh n1 grep -q 'has become writable' "$job_base/work/s/err"
	ends_with 5
	fails log_has n1 'did not answer a cache recall' "$fences"
}
try "a running job can use a new right to write, and its user is told the limits" late_right
