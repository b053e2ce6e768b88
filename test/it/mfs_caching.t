#!/bin/bash
# mfs_caching.t - checks that /mfs answers from its caches where it can, and that those answers are correct
#
# n1 has the files; n2 and n3 use them.
# wide: listings, attributes and small files need few requests; write-behind survives failures
# campaign: longer random runs against a model of the files
# time limit: 900 s
# threads: yes
. "${0%/*}/lib.sh"
lab_need 3
unbalanced
needs_fail_points

home=/srv/delegation
far=/mfs/1$home
for node in n1 n2 n3; do lab push $node "$test_dir/mfs/agent.py" /srv/agent.py; done
on_exit 'lab net n2 heal >/dev/null 2>&1; each_node_up rm -rf /run/mosix-fail; each_node_up umount /mfs 2>/dev/null; lab sh n1 rm -rf $home'
test_number mfs/restless-seconds 1 n1
for node in n2 n3; do
	lab sh $node sh -c 'mkdir -p /mfs && { mountpoint -q /mfs || mount -t mfs mosix /mfs; }'
	wait_for 20 lab sh $node test -d /mfs/1/srv
done

at_home() { lab sh -u alice n1 env -C $home bash -ec "$1"; }
away() { lab sh -u alice "${2:-n2}" env -C $far bash -ec "$1"; }
fresh() { # [SCRIPT]: empties the test directory, then runs SCRIPT in it as alice
	lab sh n1 sh -c "rm -rf $home && install -d -o alice $home"
	at_home "${1:-true}"
	lab sh n1 mosix-run -n n2 true # a job starts only after all recalls
}
wait_until_delegable() { sleep 1.1; } # the server does not delegate files that changed within the last second

# served REQUEST...: prints how many requests of these types n1 has answered. The counters lag by up to a second, so
# this sends a statfs and waits until that is counted.
served() {
	local marks
	marks=$(counted statfs)
	lab sh n2 stat -f /mfs/1/srv >/dev/null
	wait_for 20 fails counts_are statfs "$marks"
	counted "$@"
}
counted() {
	lab sh n1 mosixctl metrics | awk -v names="\"($(IFS='|' && echo "$*"))\"" \
		'/^mosix_mfs_requests_total/ && $0 ~ names { sum += $2 } END { print sum + 0 }'
}
counts_are() { [ "$(counted "$1")" = "$2" ]; }
assert_requests_at_most() { # MOST SCRIPT REQUEST...
	local before
	before=$(served "${@:3}")
	away "$2" >"$test_tmp/output"
	assert_between $(($(served "${@:3}") - before)) 0 "$1" "requests (${*:3}) of '$2'"
}
same_as_home() { [ "$(away "$1")" = "$(at_home "$1")" ]; }

# ---------------------------------------------------------------- reading

listing() { # MODE of the directory
	fresh "mkdir -m $1 many; cd many; seq 1500 | split -l 1 -a 3; ln -s xaaa link"
	wait_until_delegable
	assert_requests_at_most 100 'ls -l many; ls -l many; du -s many' lookup getattr getxattr listxattr list readdir
	same_as_home 'ls -l many'
	at_home 'echo more >>many/xaab; chmod 600 many/xaac; ln many/xaad elsewhere; echo more >>elsewhere; rm many/xaae'
	wait_for 20 same_as_home 'ls -l many'
	away 'echo more >>many/xaba; touch -d 2001-01-01 many/xabb; setfacl -m u:bob:r many/xabc; : >many/new' n3
	same_as_home 'ls -l many'
}
private_listing() {
	listing 700
	fails lab sh -u bob n2 stat "$far/many/xaaa"
	assert_match "$(lab sh -u bob n2 stat "$far/many/none" 2>&1)" 'Permission denied'
}
try "a listing fetches the attributes of its files, and later changes are visible" listing 755
try "... also in a private directory, but only for its owner" private_listing

names_only() {
	fresh 'mkdir -m 700 a; mkdir b c d; for dir in a b c d; do seq 1500 | split -l 1 -a 3 - $dir/x; done'
	wait_until_delegable
	assert_requests_at_most 0 'find a b c -name xaaa' list
	assert_requests_at_most 100 'du -s c' lookup getattr list
	assert_requests_at_most 100 'rm -r d' lookup getattr list
	# These change after their attributes have been fetched, and before the kernel has asked for them.
	away 'stat {a,b}/xaa{a..z}' >/dev/null
	assert_match "$(lab sh -u bob n2 stat "$far/a/xabc" 2>&1)" 'Permission denied'
	away 'echo more >>a/xaba; chmod 600 a/xabb; rm b/xaba; mv b/xabb b/xabc' n3
	same_as_home 'python3 -c "import os; os.sendfile(1, os.open(\"a/xaba\", 0), 0, 99)" | cat' # trusts the size
	same_as_home 'stat -c "%n %s %a" {a,b}/xab{a..d} 2>&1 || cat b/xabc'
}
try "find -name fetches no attributes, and a later du gets them in bulk" names_only

# The recall of the attributes is delayed, so the reader must detect the change when it opens the file.
read_after_write() {
	fresh 'echo short >file'
	wait_until_delegable
	away 'stat file' >/dev/null
	lab sh n1 sh -c 'echo pause >/run/mosix-fail/mfs.watch'
	wait_for 20 lab sh n1 test -e /run/mosix-fail/mfs.watch.reached
	at_home 'echo "much longer" >file'
	away 'cat file' >"$test_tmp/output" || true
	lab sh n1 sh -c 'rm /run/mosix-fail/mfs.watch*'
	assert_eq "$(<"$test_tmp/output")" "much longer"
}
try "a file that was written just before it is opened is read completely" read_after_write

# Each store follows a load from its page. On tmpfs it then sets no time; on a disk only the first does.
mapped_at_home() { # DIRECTORY
	fresh
	lab push n1 "$test_dir/mfs/silent_stores.py" /srv/silent_stores.py
	at_home "python3 /srv/silent_stores.py $1 mosix-run -L -n n2"
}
try "a job that opens a file sees what a program at home has stored in its mapping on tmpfs" mapped_at_home /tmp
try "... and on a disk" mapped_at_home .

# Prints the mode of "file" for each line of input and each SIGUSR1. The recall is held up, so the job would see the old
# mode if it did not wait for the recall.
told_of_change() { # HOW
	local deputy answer
	fresh 'echo text >file; chmod 644 file'
	wait_until_delegable
	coproc lab sh -u alice n1 env -C $home sh -c 'echo $$; exec "$@"' - mosix-run -n n2 python3 -uc '
import os, signal, sys
def show(*_): print(oct(os.stat("file").st_mode)[-3:])
signal.signal(signal.SIGUSR1, show)
show()
for line in sys.stdin: show()'
	read -r -t 60 deputy <&"${COPROC[0]}"
	read -r -t 60 answer <&"${COPROC[0]}"
	assert_eq "$answer" 644
	lab sh n1 sh -c 'echo pause >/run/mosix-fail/mfs.watch'
	wait_for 20 lab sh n1 test -e /run/mosix-fail/mfs.watch.reached
	case $1 in
	input) at_home 'chmod 600 file'; echo >&"${COPROC[1]}" ;;
	signal) at_home "chmod 600 file; kill -USR1 $deputy" ;;
	mosixctl) at_home "chmod 600 file; mosixctl kill -USR1 $deputy" ;;
	esac
	read -r -t 60 answer <&"${COPROC[0]}" || true
	lab sh n1 sh -c "rm /run/mosix-fail/mfs.watch*; kill $deputy"
	wait_for 20 fails lab sh n1 test -d "/proc/$deputy"
	assert_eq "$answer" 600
}
try "a job sees a change at home before it reads later input" told_of_change input
try "... and before it gets a later signal" told_of_change signal
try "... also from mosixctl kill" told_of_change mosixctl

small_files() {
	fresh 'seq 200000 | split -l 1000'
	wait_until_delegable
	assert_requests_at_most 20 'cat x*' read getattr
	seq 200000 | cmp - "$test_tmp/output"
}
try "the reply to OPEN carries the contents of a small file" small_files

delegated() {
	lab sh n1 mosixctl mfs --json | python3 -c 'import json, sys; print(sum(c["delegated_files"] for c in json.load(sys.stdin)["clients"]))'
}
fewer_delegated() { [ "$(delegated)" -lt "$1" ]; }
attributes_expire() {
	local before
	test_number mfs/stat-seconds 3 n1 n2
	fresh 'seq 3000 | split -l 1 -a 3'
	served list >/dev/null
	before=$(delegated)
	wait_until_delegable
	away 'ls -l' >/dev/null
	wait_for 20 fails fewer_delegated $((before + 100))
	wait_for 30 fewer_delegated $((before + 100))
	at_home 'echo more >>xaaa'
	same_as_home 'ls -l'
	each_node_up rm -f /run/mosix-fail/mfs.stat-seconds
}
try "attributes that have expired at the server are fetched again" attributes_expire

remounted() {
	fresh 'mkdir disk'
	lab sh n1 sh -c "mount -t tmpfs -o mode=777 disk $home/disk && echo short >$home/disk/file"
	lab sh n1 mosix-run -n n2 true
	wait_until_delegable
	away 'ls -l disk' >/dev/null
	lab sh n1 sh -c "umount -l $home/disk && mount -t tmpfs -o mode=777 disk $home/disk && echo 'much longer' >$home/disk/file"
	wait_for 20 same_as_home 'ls -l disk'
	lab sh n1 umount -l $home/disk
}
try "cached attributes are dropped when their file system is unmounted" remounted

first_open() {
	fresh 'seq 100 | split -l 1'
	wait_until_delegable
	away 'cat x*' >/dev/null
	assert_requests_at_most 5 'cat x*' open
	at_home 'echo more >>xaa; truncate -s 0 xab'
	same_as_home 'cat x*'
}
try "a user's file is delegated at its first open" first_open

bob_is_refused() { assert_match "$(lab sh -u bob n2 env -C $far "$@" 2>&1)" 'Permission denied'; }
private_files() {
	fresh 'umask 077; seq 100 | split -l 1; mkdir d{1..50}; cp /bin/true .; chmod 644 xab; setfacl -m u:bob:- xab'
	wait_until_delegable
	away 'cat x*; ls d*; ./true' >/dev/null
	assert_requests_at_most 10 'cat x*; ls d*; ./true' open opendir
	bob_is_refused cat xaa
	bob_is_refused cat xab
	bob_is_refused ls d1
	bob_is_refused ./true
	at_home 'echo more >>xaa'
	same_as_home 'cat x*'
	away 'chmod 200 xac d2; chmod 600 true' n3
	fails away 'cat xac'
	fails away 'ls d2'
	fails away ./true
}
try "... also a private one, but only to its owner" private_files

rights() { # USER NODE DIRECTORY
	lab sh -u "$1" "$2" env -C "$3" python3 -c 'import glob, os
for name in sorted(glob.glob("*/*")): print(name, [os.access(name, mask) for mask in range(8)])'
}
rights_are_homes() {
	local user
	for user in alice bob root; do diff <(rights $user n1 $home) <(rights $user n2 $far); done
}
cached_access() {
	fresh 'mkdir plain acl noexec'
	lab sh n1 mount -t tmpfs -o noexec,mode=777 noexec $home/noexec
	trap 'lab sh n1 umount -l $home/noexec' EXIT
	at_home 'for name in {plain,acl,noexec}/{755,644,700,705,750,055,111}; do
		install -m ${name#*/} /dev/null $name; mkdir -m ${name#*/} $name.d; done; setfacl -m u:bob:- acl/*'
	lab sh n1 sh -c "chgrp bob $home/plain/*; mosix-run -n n2 true"
	wait_until_delegable
	assert_requests_at_most 30 'stat */*; for i in {1..100}; do test -x plain/755; test -r plain/644; test -x plain/700.d; done' access
	rights_are_homes
	away 'chmod a-x plain/*' n3
	rights_are_homes
}
try "access() needs no request if the mode decides, and answers as at home" cached_access

after_mount() { lab sh n1 env -C $home sh -c "$1 && cd / && mosix-run -n n2 true"; }
mounts() {
	fresh 'mkdir disk; echo below >disk/file; seq 100 | split -l 1'
	trap 'while lab sh n1 umount -l $home/disk; do :; done' EXIT
	wait_until_delegable
	away 'cat x* disk/file' >/dev/null
	after_mount 'mount -t tmpfs disk disk && echo above >disk/file && cp /bin/true disk'
	assert_eq "$(away 'cat disk/file')" above
	assert_requests_at_most 20 'cat x*' lookup open read
	wait_until_delegable
	after_mount 'mount -t tmpfs disk disk && umount disk'
	away disk/true
	after_mount 'mount -o remount,noexec disk'
	fails away disk/true
	after_mount 'umount -l disk'
	assert_eq "$(away 'cat disk/file')" below
}
try "a mount recalls only what it changes" mounts

# Each wait for mosix-mfs is a voluntary context switch.
waits() { # STATEMENT: prints how often 200 runs wait
	away "python3 -c 'import os, resource
fds = [os.open(\"roots\", os.O_RDONLY) for i in range(2)]
before = resource.getrusage(resource.RUSAGE_SELF).ru_nvcsw
for i in range(200): $1
print(resource.getrusage(resource.RUSAGE_SELF).ru_nvcsw - before)'"
}
hardly_waits() { assert_between "$(waits "$1")" 0 20 "waits for $1"; }
no_waits() {
	fresh 'ln -s target link'
	lab sh n1 install -m 644 /etc/passwd $home/roots
	wait_for 10 hardly_waits 'os.readlink("link")'
	wait_for 10 hardly_waits 'os.close(os.dup(fds[1]))'
	away 'python3 -c "import fcntl; f = open(\"roots\"); fcntl.lockf(f, fcntl.LOCK_SH)"'
	wait_for 10 lab sh n1 python3 -c "import fcntl; f = open('$home/roots', 'a'); fcntl.lockf(f, fcntl.LOCK_EX | fcntl.LOCK_NB)"
	away 'ln -sf other link' n3
	assert_eq "$(away 'readlink link')" other
}
try "the kernel reads links and closes root's files by itself, and their locks still end" no_waits

lasting_lock() {
	fresh
	lab sh n1 install -m 644 /etc/passwd $home/roots
	coproc at_home 'mosix-run -n n2 python3 -c "import fcntl, os, resource
waits = lambda: resource.getrusage(resource.RUSAGE_SELF).ru_nvcsw
while True:
    f, before = open(\"roots\"), waits()
    for i in range(200): os.close(os.dup(f.fileno()))
    if waits() == before: break
fcntl.lockf(f, fcntl.LOCK_SH)
input()"' >"$test_tmp/output" 2>&1
	wait_for 30 grep 'lock on roots may outlast close' "$test_tmp/output"
	echo >&"${COPROC[1]}"
	wait $!
}
try "the user hears of a lock that such a close may leave" lasting_lock

private_link() { # PATH
	fresh "mkdir -m 700 own; mkdir own/open; ln -s secret $1"
	wait_until_delegable
	assert_eq "$(away "readlink $1")" secret
	assert_match "$(lab sh -u bob n2 readlink -v "$far/$1" 2>&1)" 'Permission denied'
	assert_eq "$(away "readlink $1")" secret
}
try "a cached link in a private directory stays private" private_link own/link
try "... and so does one further down" private_link own/open/link

# ---------------------------------------------------------------- making files

new_directory_needs_no_lookups() {
	fresh
	test_number mfs/busy-ms 60000 n2
	assert_requests_at_most 50 'mkdir -p a/b; touch -d 2001-01-01 a a/b; seq 500 | split -l 1 - a/b/x' lookup
	away ': >a/b/theirs' n3
	away 'test -e a/b/theirs'
	lab sh n2 rm /run/mosix-fail/mfs.busy-ms
}
try "a client needs no lookups in a directory that it created, until another adds a name" new_directory_needs_no_lookups

# ---------------------------------------------------------------- write-behind

test_number mfs/burst-ms 60000 n2
test_number mfs/writes-idle-ms 60000 n1

ask_agent() { # JSON: sends a command to agent.py on n2 and prints the reply
	local answer
	echo "$1" >&"${COPROC[1]}"
	read -r -t 60 answer <&"${COPROC[0]}"
	echo "$answer"
}
# Makes the agent on n2 write 20 numbers to descriptor 3 while a fail point keeps the server from carrying them out.
write_behind() { # OPEN-FLAGS
	fresh
	wait_for 20 delegating
	coproc lab sh -u alice n2 python3 -u /srv/agent.py
	assert_eq "$(ask_agent "[\"open_with\", \"$far/file\", $1]")" '["ok", 3]'
	lab sh n1 sh -c 'echo pause >/run/mosix-fail/mfs.write'
	ask_agent "[\"burst\", 3, [$(for i in {0..19}; do printf '[%d, "%d "],' $((i * 3)) $((i + 10)); done | sed 's/,$//')]]" >"$test_tmp/output"
}
delegating() {
	away 'stat . >/dev/null'
	lab sh n2 mosixctl mfs --json | python3 -c '
import json, sys
sys.exit(not any(s["node"] == 1 and s["delegating"] for s in json.load(sys.stdin)["servers"]))'
}
resume_writes() { lab sh n1 sh -c 'rm -f /run/mosix-fail/mfs.write /run/mosix-fail/mfs.write.reached'; }
assert_writes_arrived() {
	assert_eq "$(<"$test_tmp/output")" '["ok", null]'
	assert_eq "$(ask_agent '["close", 3]')" '["ok", null]'
	assert_eq "$(at_home 'cat file')" "$(echo {10..29}) "
}
kill_process() { lab sh "$1" pkill -KILL -x "$2"; }
new=$((8#101)) appending=$((8#2101))

reader_waits() {
	write_behind $new
	# grep opens with O_NONBLOCK.
	assert_eq "$(lab sh n1 sh -c "grep -c '^10 .* 29 \$' $home/file & reader=\$!
		until grep -q fanotify /proc/\$reader/wchan; do kill -0 \$reader || exit; done
		rm /run/mosix-fail/mfs.write; wait")" 1
	resume_writes
	assert_writes_arrived
}
try "writes return before the server has them, and a reader at home waits for them" reader_waits

both_killed() { # OPEN-FLAGS
	needs_repeats
	write_behind "$1"
	lab net n2 cut
	kill_process n1 mosix-mfsd
	resume_writes
	kill_process n2 mosix-mfs
	lab net n2 heal
	assert_writes_arrived
}
try "such writes arrive although the link is cut and both client and server are killed" both_killed $new
try "... and appends arrive exactly once" both_killed $appending

# The server is paused, and the queue has room for far fewer entries than these writes.
joined() { # OPEN-FLAGS [WHAT THE CLIENT DOES AFTER A JOIN]
	[ -z "${2:-}" ] || needs_repeats
	fresh ': >file'
	wait_for 20 delegating
	coproc lab sh -u alice n2 python3 -u /srv/agent.py
	assert_eq "$(ask_agent "[\"open_with\", \"$far/file\", $1]")" '["ok", 3]'
	assert_eq "$(ask_agent '["burst", 3, [[0, "100 "], [4, "101 "]]]')" '["ok", null]'
	lab sh n1 sh -c 'echo pause >/run/mosix-fail/mfs.write'
	trap resume_writes EXIT
	[ -z "${2:-}" ] || lab sh n2 sh -c "echo $2 >/run/mosix-fail/mfs.joined"
	echo "[\"burst\", 3, [$(for i in {2..199}; do printf '[%d, "%d "],' $((i * 4)) $((i + 100)); done | sed 's/,$//')]]" >&"${COPROC[1]}"
	if [ -n "${2:-}" ]; then
		wait_for 20 lab sh n2 test ! -e /run/mosix-fail/mfs.joined
		resume_writes
	fi
	read -r -t 60 answer <&"${COPROC[0]}"
	resume_writes
	assert_eq "$answer $(ask_agent '["close", 3]')" '["ok", null] ["ok", null]'
	assert_eq "$(at_home 'cat file')" "$(echo {100..299}) "
}
try "small writes join one another, so that they need not wait for the server" joined $new
try "a joined append arrives exactly once if the client dies before it answers" joined $appending kill

client_frozen() {
	write_behind $new
	lab sh n2 pkill -STOP -x mosix-mfs
	at_home 'cat file' || true
	resume_writes
	lab sh n2 pkill -CONT -x mosix-mfs
	assert_writes_arrived
}
try "a frozen client does not block a reader for long, and loses no write" client_frozen

assert_newer_data_stay() {
	assert_eq "$(ask_agent '["close", 3]')" '["error", "ETIMEDOUT"]'
	assert_eq "$(at_home 'cat file')" newer
}
overtaken() {
	write_behind $new
	lab net n2 cut
	at_home 'echo newer >file'
	resume_writes
	lab net n2 heal
	assert_newer_data_stay
}
try "writes that a cut link has held up fail, rather than overwrite newer data" overtaken

overtaken_without_session() {
	write_behind $new
	lab sh n2 sh -c 'echo pause >/run/mosix-fail/mfs.reopen'
	kill_process n1 mosix-mfsd
	resume_writes
	wait_for 20 lab sh n2 test -e /run/mosix-fail/mfs.reopen.reached
	wait_until_delegable
	at_home 'echo newer >file'
	lab sh n2 sh -c 'rm /run/mosix-fail/mfs.reopen*'
	assert_newer_data_stay
}
try "... also if the server has forgotten the client meanwhile" overtaken_without_session

late_error() {
	write_behind $new
	wait_for 20 lab sh n1 test -e /run/mosix-fail/mfs.write.reached
	lab sh n1 sh -c 'echo error >/run/mosix-fail/mfsfuse.server.written && rm /run/mosix-fail/mfs.write'
	assert_eq "$(ask_agent '["close", 3]')" '["error", "EIO"]'
	lab sh n1 rm /run/mosix-fail/mfsfuse.server.written
	resume_writes
}
try "close reports the error of a write that has already returned" late_error

# The job ends without close(), as most programs do.
late_error_of_output() {
	fresh
	wait_for 20 delegating
	trap 'lab sh n1 rm -f /run/mosix-fail/mfsfuse.server.written; resume_writes' EXIT
	coproc at_home "mosix-run -n n2 perl -e 'while (<>) { syswrite STDOUT, \$_; warn \$_; last if \$. == 3 }' >file ||
		echo \$?" >"$test_tmp/output" 2>&1
	printf '%s\n' first second >&"${COPROC[1]}" # only a burst gets the grant
	wait_for 20 grep second "$test_tmp/output"
	lab sh n1 sh -c 'echo pause >/run/mosix-fail/mfs.write'
	echo third >&"${COPROC[1]}"
	wait_for 20 grep third "$test_tmp/output"
	lab sh n1 sh -c 'echo error >/run/mosix-fail/mfsfuse.server.written && rm /run/mosix-fail/mfs.write'
	wait $!
	assert_match "$(<"$test_tmp/output")" 'cannot write to standard output: Input/output error.*[^0-9]125$'
}
try "so does mosix-run for the job's standard output" late_error_of_output

late_error_ignored() {
	fresh
	wait_for 20 delegating
	trap 'lab sh n1 rm -f /run/mosix-fail/mfsfuse.server.written; resume_writes' EXIT
	test_number mfs/write pause n1
	at_home "mosix-run -n n2 perl -e 'open F, q(>result); syswrite F, 1; warn qq(written\n)'" >"$test_tmp/output" 2>&1 &
	wait_for 20 grep written "$test_tmp/output"
	lab sh n1 sh -c 'echo error >/run/mosix-fail/mfsfuse.server.written && rm /run/mosix-fail/mfs.write'
	assert_status 125 wait $!
	assert_match "$(<"$test_tmp/output")" 'could not store data that the job had written to result: Input/output error'
}
try "... and for any other file, whose close the job may not check" late_error_ignored

full_disk() {
	fresh 'mkdir small'
	lab sh n1 mount -t tmpfs -o size=1m,mode=777 small $home/small
	wait_for 20 same_as_home 'stat -c %a small'
	away 'dd if=/dev/zero of=small/file bs=64k count=20' 2>"$test_tmp/output" || true
	wait_for 30 lab sh n1 umount -l $home/small
	assert_match "$(<"$test_tmp/output")" 'error writing .*No space left.*16\+0 records out'
}
try "on a nearly full disk, the failing write itself reports ENOSPC" full_disk

moves_while_writing() {
	local job node
	needs_moves
	fresh
	job=$(lab sh -u alice n1 env -C $home mosix-run -d -n n2 python3 -c '
import os
fd, n = os.open("numbers", os.O_WRONLY | os.O_CREAT), 0
while n % 500 or not os.path.exists("end"):
    n += 1
    os.write(fd, b"%d\n" % n)')
	for node in n3 n1 n2 n1 n3; do
		at_home 'size=$(stat -c %s numbers || echo 0); until [ "$(stat -c %s numbers)" -gt $((size + 1000)) ]; do sleep 0.02; done' 2>/dev/null
		lab sh n1 mosixctl migrate -q "$job" $node
	done
	at_home ': >end'
	lab sh n1 mosixctl wait -q "$job"
	at_home 'seq $(wc -l <numbers) | cmp - numbers'
}
try "a job that moves while it writes loses no data" moves_while_writing

# ---------------------------------------------------------------- mirrors

test_number mfs/mirror-ms 20000 n1 n2

read_back() {
	local work='import os
for n in range(50):
    fd = os.open(f"f{n}", os.O_RDWR | os.O_CREAT); os.pwrite(fd, b"abc", n); os.ftruncate(fd, n + 2); os.pwrite(fd, b"z", 60)
    print(os.pread(fd, 99, 0)); os.close(fd)
    for mode in "a", "w", "a":
        with open(f"f{n}", mode) as f: f.write(mode)
    os.chmod(f"f{n}", 0o600); print(os.stat(f"f{n}")[::6], open(f"f{n}").read())'
	fresh 'mkdir here'
	wait_for 20 delegating
	assert_requests_at_most 100 "python3 -c '$work'" read getattr getxattr
	at_home "cd here; python3 -c '$work'" | diff - "$test_tmp/output"
	same_as_home 'stat -c "%n %s %a %z" f*'
}
try "a program reads its new files back without requests" read_back

# The agent keeps the file open, so no reply of the server shows it the change.
foreign_change() { # COMMAND...
	fresh
	coproc lab sh -u alice n2 python3 -u /srv/agent.py
	ask_agent "[\"open_with\", \"$far/file\", $((8#102))]"
	ask_agent '["burst", 3, [[0, "old"]]]'
	assert_eq "$(ask_agent '["read_open", 3]')" '["ok", "old"]'
	"$@"
	assert_eq "$(ask_agent '["read_open", 3]')" '["ok", "new"]'
}
try "... but sees a write at home at once" foreign_change at_home 'printf new | dd of=file conv=notrunc oflag=nonblock'
try "... and one of another client" foreign_change away 'printf new 1<>file' n3
try "... and a copy by the server" foreign_change away 'printf new >other; cp other file'

closed_file() { # CHANGE
	fresh
	away 'echo old >file; stat file' >/dev/null
	at_home "$1; mosix-run -n n2 true"
	same_as_home 'stat -c "%s %a %h %z" file; cat file'
}
for change in 'echo new 1<>file' 'chmod 600 file' 'ln file other' 'perl -e "truncate q(file), 1"'; do
	try "... and after its close: $change" closed_file "$change"
done

each_node_up rm -f /run/mosix-fail/mfs.mirror-ms

is_marked() { lab sh n1 sh -c "cat /proc/\$(pgrep -x mosix-mfsd)/fdinfo/* | grep \"^fanotify ino:\$(printf %x \$(stat -c %i $home/file)) \""; }
mirror_ends() {
	fresh
	away 'echo text >file'
	is_marked
	wait_for 20 fails is_marked
}
try "the server stops watching a file that its client leaves alone" mirror_ends

# ---------------------------------------------------------------- all together

each_node_up rm -f /run/mosix-fail/mfs.burst-ms /run/mosix-fail/mfs.writes-idle-ms
model() { # SEED STEPS [TURN]
	lab sh n1 sh -c "rm -rf $home && mkdir $home"
	lab sh n1 mosix-run -n n2 true
	timeout 500 python3 -B "$test_dir/mfs/model.py" "$lab_command" "$@"
}
try "readers and writers on three nodes agree with a model" model 1 500
try "... also if each acts for a while" model 1 500 20
without_room() {
	test_number mfs/contents-bytes 0 n2 n3
	model 6 300 20
	each_node_up rm -f /run/mosix-fail/mfs.contents-bytes
}
try "... or if the clients can keep the contents of only one file" without_room
campaign || exit 0
for seed in 2 3 4; do try "... with seed $seed" model $seed 2000; done
try "... with longer turns" model 5 2000 20
