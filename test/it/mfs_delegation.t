#!/bin/bash
# mfs_delegation.t - what nodes keep of the files of another one is never old
#
# n1 has the files; n2 and n3 use them. The steps are in mfs/delegation.py.
# everyday: what other nodes keep of files is never old
# campaign: longer searches, every kind of failure
# time limit: 600 s
# shellcheck source=test/it/lib.sh
. "$(dirname "$(realpath "$0")")/lib.sh"
lab_need 3
unbalanced
needs_fail_points

for node in n1 n2 n3; do lab push $node "$test_dir/mfs/agent.py" /srv/agent.py; done
on_exit 'lab net n2 heal >/dev/null 2>&1; each_node_up umount /mfs 2>/dev/null; lab sh n1 rm -rf /srv/delegation /var/lib/data /run/mosix-fail'
lab sh n1 mkdir -p /srv/delegation
test_number mfs/restless-seconds 1 n1 # what has been left alone for a second is delegated, not ten
test_number mfs/settled-seconds 1 n1  # at the first look, if it is root's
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

# served: how many requests n1's server has answered, but for signs of life
served() {
	lab sh n1 mosixctl metrics | awk '/^mosix_mfs_requests_total/ && !/"(ping|recalled|return)"/ { sum += $2 } END { print sum + 0 }'
}
# The counters are a second old.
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
another() {
	local pid
	pid=$(process "$1" "$2") && [ "$pid" != "$3" ]
}
kill_process() { # NODE NAME
	local pid
	[ "$2" != mosix-mfs ] || needs_repeats
	pid=$(process "$1" "$2")
	lab sh "$1" kill -9 "$pid"
	wait_for 20 another "$1" "$2" "$pid"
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

# It is changed while there is nobody at n2 to hear of it.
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
	wait_for 20 another n2 mosix-mfs "$pid"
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

# What make does: it writes a file, then has a job on another node read it. n2 keeps each of them, or
# that it is not there, when it is written; each is in a directory of its own, as to change a name that is kept
# ends the delegation of its directory.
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
source_of() {
	lab sh -u alice n1 sh -c 'rm -rf work && mkdir -p work/compile && cd work/compile && for h in a b c d e f; do echo "int $h;" >$h.h; done &&
		{ for h in a b c d e f; do echo "#include \"$h.h\""; done
		printf "#include <%s>\n" stdio.h stdlib.h string.h unistd.h errno.h sys/stat.h sys/socket.h pthread.h
		echo "int main(void) { return puts(\"\"); }"; } >main.c'
}

# A compilation that was done before asks for next to nothing, once n2 has been given what it needs. What a
# recall has overtaken is given the next time.
requests() {
	local before after
	source_of
	sleep 1.5 # what has just been made is not delegated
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

# kept_open FILE: the server has it open, and not only what names it
kept_open() {
	# shellcheck disable=SC2016
	lab sh n1 sh -c 'cd /proc/$(pidof mosix-mfsd)/fd && for fd in *; do
		[ ! "$fd" -ef "$0" ] || grep -q "^flags:.*1.......$" ../fdinfo/$fd || exit 0
	done; exit 1' "$1"
}

# A file is closed on n2 while n1 takes back what n2 had kept of it.
closed_meanwhile() {
	local file=/srv/delegation/warm0
	step warm
	lab sh n2 sh -c 'install -m 777 -d /run/mosix-fail && echo pause >/run/mosix-fail/mfs.release'
	lab sh n2 cat /mfs/1$file
	wait_for 10 lab sh n2 test -e /run/mosix-fail/mfs.release.reached
	lab sh n1 sh -c "echo more >>$file"
	lab sh n2 sh -c 'rm /run/mosix-fail/mfs.release; rm /run/mosix-fail/mfs.release.reached'
	# Not read before that, which would be a reason to keep it open.
	wait_for 10 fails kept_open $file
	assert_eq "$(lab sh n2 cat /mfs/1$file)" oldmore
}

# A user who was refused is let in as soon as he may, whatever the kernel keeps by then.
let_in() {
	lab sh -u alice n1 sh -c 'rm -rf shut && mkdir -p shut/sub && echo text >shut/sub/f && chmod 700 shut'
	lab sh -u alice n2 cat /mfs/1/home/alice/shut/sub/f
	fails lab sh -u bob n2 cat /mfs/1/home/alice/shut/sub/f
	lab sh -u alice n1 chmod 755 shut
	sleep 1.5 # as above
	lab sh -u alice n2 sh -c 'for i in 1 2 3; do cat /mfs/1/home/alice/shut/sub/f; done'
	lab sh -u bob n2 cat /mfs/1/home/alice/shut/sub/f
}

# kept_directories NAME...: n2 caches their attributes
kept_directories() {
	fresh
	lab sh n1 env -C /srv/delegation mkdir "$@"
	sleep 2 # as above
	lab sh n2 env -C /mfs/1/srv/delegation stat "$@" "$@" "$@"
}

# The server's thread for recalls is late.
own_change() {
	local seen
	kept_directories own
	lab sh n1 sh -c 'echo pause >/run/mosix-fail/mfs.callback'
	seen=$(lab sh n2 sh -c 'cd /mfs/1/srv/delegation && chmod 700 own && stat -c %a own') || true
	lab sh n1 sh -c 'rm /run/mosix-fail/mfs.callback*'
	assert_eq "$seen" 700
}

# n2's client is slow, but well within the two seconds that it has for a recall.
slow_client() {
	kept_directories slow
	coproc lab sh n2 sh -c 'cd /mfs/1/srv/delegation/slow && stat . >&2 && kill -STOP $0 || exit
		{ sleep 0.5; kill -CONT $0; } &
		echo stopped; read -r _; stat -c "mode %a" . >/run/mode; wait' "$(process n2 mosix-mfs)"
	read -r _ <&"${COPROC[0]}"
	lab sh n3 chmod 700 /mfs/1/srv/delegation/slow
	echo changed >&"${COPROC[1]}"
	wait $!
	assert_eq "$(lab sh n2 cat /run/mode)" "mode 700"
}

try "names, changed at home and by others" step names 1 2 40
try "contents: read, mapped, cut, replaced, removed" step contents 48
try "who may look at them" step access 6
try "... who was refused is let in when he may" let_in
try "a user can truncate a file that another node keeps" truncated alice /home/alice/data
lab sh n1 install -o alice -m 644 /dev/null /var/lib/data
try "... also in a folder of the system" truncated alice /var/lib/data
try "... and so can root" truncated root /srv/delegation/log
try "a file that is closed while the right to keep it ends is closed at its node, too" closed_meanwhile
try "directories: what is in them, their times, who may read them" step directories
try "a client sees the mode that it has just given to a directory" own_change
try "... and so does another client that is slow to obey the recall" slow_client
try "three nodes change one directory at once" step together
try "a file is replaced while others look at it" step replaced 100
try "a job on another node reads what was written before it was started" barrier 1 8
try "a compilation that was done before needs few requests" requests
try "the server is killed" server_killed
try "the client is killed, and not there when something is changed" client_killed_meanwhile
try "the client is frozen: who changes something does not wait for its return" client_frozen
campaign || exit 0

try "the client is killed, and back when something is changed" client_killed
try "the link is cut" link_cut
try "contents, more often" step contents 200
try "who may look at them, more often" step access 20
try "more names" step names 1 4 40
try "... other ones" step names 2 2 80
try "a file is replaced more often" step replaced 1000
try "jobs read many files that were written before they were started" barrier 5 40
