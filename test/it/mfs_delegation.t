#!/bin/bash
# mfs_delegation.t - checks that nodes never use stale names, attributes or contents of another node's files
#
# n1 has the files; n2 and n3 use them. The steps are in mfs/delegation.py.
# wide: cached names, attributes and contents of another node's files are never stale
# campaign: longer random runs, every kind of failure
# time limit: 600 s
# threads: yes
# shellcheck source=test/it/lib.sh
. "$(dirname "$(realpath "$0")")/lib.sh"
lab_need 3
unbalanced
needs_fail_points

for node in n1 n2 n3; do lab push $node "$test_dir/mfs/agent.py" /srv/agent.py; done
on_exit 'lab net n2 heal >/dev/null 2>&1; each_node_up umount /mfs 2>/dev/null; lab sh n1 rm -rf /srv/delegation /var/lib/data /run/mosix-fail'
lab sh n1 mkdir -p /srv/delegation
test_number mfs/restless-seconds 1 n1 # delegate after one second without changes instead of ten
test_number mfs/settled-seconds 1 n1  # delegate root's files at the first open
for node in n2 n3; do
	lab sh $node sh -c 'mkdir -p /mfs && { mountpoint -q /mfs || mount -t mfs mosix /mfs; }'
	wait_for 20 lab sh $node test -d /mfs/1/srv
done

fresh() { lab sh n1 sh -c 'rm -rf /srv/delegation && mkdir -m 755 /srv/delegation'; }
drive() { timeout 500 python3 "$test_dir/mfs/delegation.py" "$lab_command" "$@"; }
step() {
	fresh
	drive "$@"
}

# served: prints how many requests n1's server has answered, not counting pings and the ends of delegations
served() {
	lab sh n1 mosixctl metrics | awk '/^mosix_mfs_requests_total/ && !/"(ping|recalled|return)"/ { sum += $2 } END { print sum + 0 }'
}
# Prints the count once it is stable. The counters lag by up to a second.
served_steady() {
	local before now
	now=$(served)
	until [ "$now" = "${before:-}" ]; do
		before=$now
		sleep 1.2
		now=$(served)
	done
	echo "$now"
}

# ---------------------------------------------------------------- failures

process() { lab sh "$1" pgrep -x "$2"; }
has_new_pid() {
	local pid
	pid=$(process "$1" "$2") && [ "$pid" != "$3" ]
}
kill_process() { # NODE NAME
	local pid
	[ "$2" != mosix-mfs ] || needs_repeats
	pid=$(process "$1" "$2")
	lab sh "$1" kill -9 "$pid"
	wait_for 20 has_new_pid "$1" "$2" "$pid"
}

server_killed() {
	step warm
	kill_process n1 mosix-mfsd
	wait_for 20 lab sh n2 test -d /mfs/1/srv
	drive changed
	drive seen
}

client_killed() {
	step warm
	kill_process n2 mosix-mfs
	drive changed
	drive seen
}

# The files change while n2 has no client that could receive the recall.
client_killed_meanwhile() {
	local pid daemon status=0
	step warm
	pid=$(process n2 mosix-mfs)
	daemon=$(lab sh n2 systemctl show -P MainPID mosixd)
	lab sh n2 kill -STOP "$daemon"
	lab sh n2 kill -9 "$pid"
	drive changed || status=$?
	lab sh n2 kill -CONT "$daemon"
	[ "$status" = 0 ]
	wait_for 20 has_new_pid n2 mosix-mfs "$pid"
	drive seen
}

link_cut() {
	step warm
	lab net n2 cut
	drive changed
	lab net n2 heal
	wait_for 20 lab sh n2 timeout 5 test -d /mfs/1/srv
	drive seen
}

client_frozen() {
	local pid status=0
	step warm
	pid=$(process n2 mosix-mfs)
	lab sh n2 kill -STOP "$pid"
	drive changed || status=$?
	lab sh n2 kill -CONT "$pid"
	[ "$status" = 0 ]
	wait_for 20 lab sh n2 timeout 5 test -d /mfs/1/srv
	drive seen
}

# ---------------------------------------------------------------- jobs

# Works like make: writes a file, then starts a job on another node that reads it. Before the write, n2 has cached
# each file or its absence. Each file has its own directory, because changing a cached name ends the delegation of the
# whole directory.
barrier() { # ROUNDS FILES
	# shellcheck disable=SC2016
	lab sh -u alice n1 bash -ec 'rm -rf work && mkdir work && cd work
		for ((round = 0; round < $0; round++)); do
			for ((i = 0; i < $1; i++)); do
				mkdir -p $i
				case $((i % 4)) in
				3) rm -f $i/newest ;;
				*) echo old >$i/newest ;;
				esac
			done
			sleep 1.5
			mosix-run -n 2 sh -c "for n in 1 2 3; do cat */newest; ls -l */newest [0-9]/none; done >/dev/null 2>&1; true"
			for ((i = 0; i < $1; i++)); do
				case $((i % 4)) in
				0 | 3) echo "$round.$i" >$i/newest ;;
				1) echo "$round.$i" >$i/new && mv $i/new $i/newest ;;
				2) rm $i/newest && echo "$round.$i" >$i/newest ;;
				esac
				got=$(mosix-run -n 2 cat $i/newest)
				[ "$got" = "$round.$i" ] || { echo "a job on n2 reads $got instead of $round.$i"; exit 1; }
			done
		done' "$@"
}

compile='cc -O2 -I. -c -o out.o main.c'
write_sources() {
	lab sh -u alice n1 sh -c 'rm -rf work && mkdir -p work/compile && cd work/compile && for h in a b c d e f; do echo "int $h;" >$h.h; done &&
		{ for h in a b c d e f; do echo "#include \"$h.h\""; done
		printf "#include <%s>\n" stdio.h stdlib.h string.h unistd.h errno.h sys/stat.h sys/socket.h pthread.h
		echo "int main(void) { return puts(\"\"); }"; } >main.c'
}

# A repeated compilation needs very few requests once n2 holds the delegations. A grant that a recall has overtaken is
# lost until the next run, hence the loop.
repeated_compilation() {
	local before after
	write_sources
	sleep 1.5 # the server does not delegate files that have just changed
	after=$(served_steady)
	for _ in 1 2 3 4 5 6 7 8; do
		before=$after
		lab sh -u alice n1 sh -c "cd work/compile && mosix-run -n 2 $compile"
		after=$(served_steady)
		echo "$((after - before)) requests"
		[ $((after - before)) -ge 150 ] || break
	done
	lab sh n1 mosixctl metrics | grep '^mosix_mfs_requests'
	assert_between $((after - before)) 1 149 "requests of a compilation"
}

read_until_leased() { # FILE
	lab sh n2 cat "/mfs/1$1" >/dev/null
	lab sh n1 grep -q "LEASE *ACTIVE.*:$(lab sh n1 stat -c %i "$1") " /proc/locks
}

# truncate(1) opens with O_NONBLOCK, so it does not wait for a lease.
truncated() { # USER FILE
	lab sh -u "$1" n1 sh -c "echo text >$2"
	wait_for 20 read_until_leased "$2"
	assert_eq "$(lab sh -u "$1" n1 cat "$2")" text
	lab sh -u "$1" n1 truncate -s 0 "$2"
	assert_eq "$(lab sh n2 cat "/mfs/1$2")" ""
}

# server_has_open FILE: succeeds if n1's server has FILE open other than with O_PATH
server_has_open() {
	# shellcheck disable=SC2016
	lab sh n1 sh -c 'cd /proc/$(pidof mosix-mfsd)/fd && for fd in *; do
		[ ! "$fd" -ef "$0" ] || grep -q "^flags:.*1.......$" ../fdinfo/$fd || exit 0
	done; exit 1' "$1"
}

# A file is closed on n2 while n1 recalls its delegation.
close_during_recall() {
	local file=/srv/delegation/warm0
	step warm
	lab sh n2 sh -c 'install -m 777 -d /run/mosix-fail && echo pause >/run/mosix-fail/mfs.release'
	lab sh n2 cat /mfs/1$file
	wait_for 10 lab sh n2 test -e /run/mosix-fail/mfs.release.reached
	lab sh n1 sh -c "echo more >>$file"
	lab sh n2 sh -c 'rm /run/mosix-fail/mfs.release; rm /run/mosix-fail/mfs.release.reached'
	# Check this before reading the file again: a read would give the server a reason to keep it open.
	wait_for 10 fails server_has_open $file
	assert_eq "$(lab sh n2 cat /mfs/1$file)" oldmore
}

# A user who was refused gets access as soon as the mode allows it, whatever the kernel has cached by then.
access_after_chmod() {
	lab sh -u alice n1 sh -c 'rm -rf shut && mkdir -p shut/sub && echo text >shut/sub/f && chmod 700 shut'
	lab sh -u alice n2 cat /mfs/1/home/alice/shut/sub/f
	fails lab sh -u bob n2 cat /mfs/1/home/alice/shut/sub/f
	lab sh -u alice n1 chmod 755 shut
	sleep 1.5 # until the directory can be delegated again
	lab sh -u alice n2 sh -c 'for i in 1 2 3; do cat /mfs/1/home/alice/shut/sub/f; done'
	lab sh -u bob n2 cat /mfs/1/home/alice/shut/sub/f
}

# cache_directories NAME...: creates these directories and makes n2 cache their attributes
cache_directories() {
	fresh
	lab sh n1 env -C /srv/delegation mkdir "$@"
	sleep 2 # until they can be delegated
	lab sh n2 env -C /mfs/1/srv/delegation stat "$@" "$@" "$@"
}

# The server's thread that sends recalls is paused, so the client cannot rely on it.
own_chmod_visible() {
	local seen
	cache_directories own
	lab sh n1 sh -c 'echo pause >/run/mosix-fail/mfs.callback'
	seen=$(lab sh n2 sh -c 'cd /mfs/1/srv/delegation && chmod 700 own && stat -c %a own') || true
	lab sh n1 sh -c 'rm /run/mosix-fail/mfs.callback*'
	assert_eq "$seen" 700
}

# n2's client is stopped for half a second, well within its two seconds for answering a recall.
slow_client() {
	cache_directories slow
	coproc lab sh n2 sh -c 'cd /mfs/1/srv/delegation/slow && stat . >&2 && kill -STOP $0 || exit
		{ sleep 0.5; kill -CONT $0; } &
		echo stopped; read -r _; stat -c "mode %a" . >/run/mode; wait' "$(process n2 mosix-mfs)"
	read -r _ <&"${COPROC[0]}"
	lab sh n3 chmod 700 /mfs/1/srv/delegation/slow
	echo changed >&"${COPROC[1]}"
	wait $!
	assert_eq "$(lab sh n2 cat /run/mode)" "mode 700"
}

try "clients see names that home or another client has changed" step names 1 2 40
try "clients see current contents: read, mapped, truncated, replaced, removed" step contents 48
try "changes of permissions apply to cached files" step access 6
try "... and a refused user gets access once the mode allows it" access_after_chmod
try "a user can truncate a file that another node has cached" truncated alice /home/alice/data
lab sh n1 install -o alice -m 644 /dev/null /var/lib/data
try "... also in a system directory" truncated alice /var/lib/data
try "... and so can root" truncated root /srv/delegation/log
try "a file that is closed during its recall is closed at the server, too" close_during_recall
try "clients see current entries, times and permissions of directories" step directories
try "a client sees the mode that it has just given to a directory" own_chmod_visible
try "... and so does another client that is slow to answer the recall" slow_client
try "three nodes change one directory at once" step together
try "a file is replaced while another node reads it" step replaced 100
try "a job on another node reads what was written before it was started" barrier 1 8
try "a repeated compilation needs few requests" repeated_compilation
try "nothing is stale after the server is killed" server_killed
try "nothing is stale when files change while the client is dead" client_killed_meanwhile
try "a frozen client does not block changes, and sees them afterwards" client_frozen
campaign || exit 0

try "nothing is stale when files change after the client was restarted" client_killed
try "nothing is stale after the link was cut" link_cut
try "contents, with more rounds" step contents 200
try "permissions, with more rounds" step access 20
try "names, with more rounds" step names 1 4 40
try "... and with another seed" step names 2 2 80
try "a file is replaced more often" step replaced 1000
try "jobs read many files that were written before they were started" barrier 5 40
