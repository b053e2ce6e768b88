#!/bin/bash
# mfs_client.t - checks that client and server agree on names, open files and locks after signals, crashes and outages
#
# n1 has the files, apart from one on n3; n2 uses them.
# wide: names, open files and locks of /mfs after interrupted calls and broken connections
# threads: yes
# shellcheck source=test/it/lib.sh
. "$(dirname "$(realpath "$0")")/lib.sh"
lab_need 3
unbalanced
needs_fail_points

on_exit 'lab net n2 heal >/dev/null 2>&1; each_node_up sh -c "umount /mfs; rm -rf /run/mosix-fail" 2>/dev/null; each_node_up rm -rf /srv/client'
on_exit 'lab sh n1 rm -rf /run/mosix-fail' # runs first: a thread paused there would block the other clean-up
test_number mfs/restless-seconds 1 n1 n3 # delegate after one second without changes instead of ten
test_number mfs/settled-seconds 1 n1 n3  # delegate root's files at the first open
lab sh n2 sh -c 'mkdir -p /mfs && { mountpoint -q /mfs || mount -t mfs mosix /mfs; }'
wait_for 20 lab sh n2 test -d /mfs/1/srv

# Each step has its own directory on n1, owned by root. All are created now, so that they are old enough to be
# delegated.
steps_with_files=(refused_create killed_makers killed_dropping killed_opening killed_under_mapping closed_reconnecting
	closed_cut_off interrupted_cut_off killed_cut_off mapped_while_closing locked_while_closing)
lab sh n1 sh -ec 'mkdir -m 755 /srv/client && cd /srv/client && mkdir "$@"
	for dir; do echo old | tee $dir/f $dir/flock >$dir/record; done' - "${steps_with_files[@]}"
lab sh n3 sh -c 'echo old >/srv/client'
sleep 1.5
step() {
	home=/srv/client/$1 far=/mfs/1/srv/client/$1
	"$@"
}

# pause_at NODE NAME sets a fail point, resume_at clears it, and is_at succeeds once a thread has reached it.
pause_at() { lab sh "$1" sh -c "install -m 777 -d /run/mosix-fail && echo pause >/run/mosix-fail/$2"; }
resume_at() { lab sh "$1" sh -c "rm -f /run/mosix-fail/$2; rm -f /run/mosix-fail/$2.reached"; }
is_at() { lab sh "$1" test -e "/run/mosix-fail/$2.reached"; }

# ---------------------------------------------------------------- names

# n2's kernel caches that the name does not exist. That entry must be recalled even after a failed create.
refused_create() {
	fails lab sh -u alice n2 sh -c "test -e $far/new || test -e $far/new || echo x >$far/new"
	lab sh n1 sh -c "echo there >$home/new"
	wait_for 20 lab sh n2 cat $far/new
}

# Kills a process on n2 after n1 has created a name for it, but before the reply. n2 has cached that the name does not
# exist, and must drop that entry.
killed_maker() { # NAME COMMAND...
	local name=$1 pid
	shift
	lab sh n2 sh -c "cd $far; test -e $name || test -e $name || echo \$\$ >/run/maker; exec $*" &
	wait_for 10 is_at n1 mfs.done
	pid=$(lab sh n2 cat /run/maker)
	lab sh n2 kill -9 "$pid"
	fails wait $!
	resume_at n1 mfs.done
	wait_for 20 lab sh n2 ls -d "$far/$name"
}
killed_makers() {
	local kind
	for kind in "dir mkdir dir" "file touch file"; do
		pause_at n1 mfs.done
		# shellcheck disable=SC2086
		killed_maker $kind
	done
}

# ---------------------------------------------------------------- the client dies

client_pid() { lab sh n2 pgrep -x mosix-mfs; }
another_client() {
	local pid
	pid=$(client_pid) && [ "$pid" != "$1" ]
}

# reset_connection: breaks n2's connection to n1; n2 may reconnect
reset_connection() { lab sh n2 ss -Kt dst 10.77.0.1 dport = :"$mfs_port" >/dev/null; }

# Kills n2's client when it is about to invalidate the kernel's cache of n1's files. n1 creates a file before the next
# client starts. A program whose working directory is there must see that file.
killed_dropping() {
	local pid program daemon
	needs_repeats
	lab sh n2 sh -c "cd $far && for i in 1 2 3; do ! test -e new; done && touch /run/inside
		while [ -e /run/inside ]; do sleep 0.05; done; cat new" >"$test_tmp/new" &
	program=$!
	wait_for 10 lab sh n2 test -e /run/inside
	pid=$(client_pid)
	pause_at n2 mfs.drop
	reset_connection
	wait_for 10 is_at n2 mfs.drop
	daemon=$(lab sh n2 systemctl show -P MainPID mosixd)
	lab sh n2 kill -STOP "$daemon"
	lab sh n2 kill -9 "$pid"
	resume_at n2 mfs.drop
	lab sh n1 sh -c "echo more >$home/new"
	lab sh n2 kill -CONT "$daemon"
	wait_for 20 another_client "$pid"
	wait_for 20 lab sh n2 ls $far
	lab sh n2 rm /run/inside
	wait "$program"
	assert_eq "$(cat "$test_tmp/new")" more
}

# Kills the client after it has opened a delegated file without the server, but before it replies to the kernel.
killed_opening() {
	local pid
	needs_repeats
	lab sh n2 sh -c "cat $far/f $far/f $far/f"
	pid=$(client_pid)
	lab sh n2 sh -c 'echo kill >/run/mosix-fail/mfs.opened'
	assert_eq "$(lab sh n2 cat $far/f)" old
	another_client "$pid"
}

# Kills the client while a program has written to a shared mapping under a lock. The unlock must still write it back.
killed_under_mapping() {
	local pid mapper
	needs_repeats
	lab sh n2 python3 /srv/mapper.py write $far/f /run/mapped &
	mapper=$!
	wait_for 10 lab sh n2 test -e /run/mapped
	pid=$(client_pid)
	lab sh n2 kill -9 "$pid"
	wait_for 20 another_client "$pid"
	lab sh n2 rm /run/mapped
	wait_for 10 lab sh n2 test -e /run/mapped.free
	assert_eq "$(lab sh n1 cat $home/f)" new
	lab sh n2 rm /run/mapped.free
	wait "$mapper"
}

# ---------------------------------------------------------------- other nodes

# n2 is stuck invalidating its cache of n1's files. It must still process recalls from n3.
other_nodes_unaffected() {
	local program
	lab sh n2 sh -c "cat /mfs/1/srv/client/*/flock /mfs/1/srv/client/*/flock >/dev/null; cat /mfs/3/srv/client"
	lab sh n2 sh -c "exec 3</mfs/3/srv/client && cat <&3 && touch /run/inside
		while [ -e /run/inside ]; do sleep 0.05; done; stat -L -c %s /dev/fd/3" >"$test_tmp/size" &
	program=$!
	wait_for 10 lab sh n2 test -e /run/inside
	pause_at n2 mfs.drop
	reset_connection
	wait_for 10 is_at n2 mfs.drop
	lab sh n3 sh -c 'echo newer >/srv/client'
	lab sh n2 rm /run/inside
	wait "$program"
	resume_at n2 mfs.drop
	assert_eq "$(cat "$test_tmp/size")" $'old\n6'
}

# ---------------------------------------------------------------- the connection breaks

# server_has_open FILE: succeeds if n1's server has FILE open other than with O_PATH
server_has_open() {
	# shellcheck disable=SC2016
	lab sh n1 sh -c 'cd /proc/$(pidof mosix-mfsd)/fd && for fd in *; do
		[ ! "$fd" -ef "$0" ] || grep -q "^flags:.*1.......$" ../fdinfo/$fd || exit 0
	done; exit 1' "$1"
}

# A program closes a file that n2 opened without the server, just as n2 reconnects and is about to reopen it on n1.
closed_reconnecting() {
	lab sh n2 sh -c "cat $far/f $far/f $far/f; exec 3<$far/f; touch /run/reader; while [ -e /run/reader ]; do sleep 0.05; done" &
	wait_for 10 lab sh n2 test -e /run/reader
	pause_at n2 mfs.drop # dropping the cache would also make n1 open the file
	pause_at n2 mfs.reopen
	reset_connection
	wait_for 10 is_at n2 mfs.reopen
	lab sh n2 rm /run/reader
	wait $!
	resume_at n2 mfs.reopen
	lab sh n2 ls $far # needs a reply from n1
	resume_at n2 mfs.drop
	wait_for 10 fails server_has_open $home/f
}

# start_holder NODE KIND FILE NOTE: starts lock_holder.py, which takes the lock or waits for it
start_holder() {
	lab sh "$1" sh -c "rm -f $4 $4.signal; echo \$\$ >$4.pid; exec python3 /srv/lock_holder.py $2 $3 $4" &
}
signal_holder() { lab sh "$1" sh -c "kill -$3 \$(cat $2.pid)"; }
no_holder() { fails signal_holder "$1" "$2" 0; }
has_lock() { lab sh "$1" test -e "$2"; }
is_free() { lab sh n1 python3 /srv/lock_holder.py "$1" "$home/$2"; }
# Succeeds if n1's kernel shows a waiter for a lock on the file.
is_waited_for() { lab sh n1 sh -c "grep -q -- \"-> .*:\$(stat -c %i $home/$1) \" /proc/locks"; }

cut_off() {
	lab net n2 cut
	reset_connection
}

# Programs on n2 that hold locks are killed while n1 is unreachable, and n2's unlock requests time out.
closed_cut_off() {
	test_number mfs/patience-ms 500 n2
	for kind in flock record; do start_holder n2 $kind $far/$kind /run/$kind; done
	for kind in flock record; do wait_for 10 has_lock n2 /run/$kind; done
	cut_off
	for kind in flock record; do signal_holder n2 /run/$kind KILL; done
	for kind in flock record; do wait_for 20 no_holder n2 /run/$kind; done
	fails lab sh n2 cat $far/none # waits until requests to n1 time out
	lab net n2 heal
	lab sh n2 rm /run/mosix-fail/mfs.patience-ms
	for kind in flock record; do wait_for 20 is_free $kind $kind; done
}

# A program on n2 waits for a lock, handles a signal while n1 is unreachable, and waits again. One lock (of kind $1)
# becomes free before n2 reconnects, the other afterwards.
interrupted_cut_off() {
	local kind
	for kind in flock record; do start_holder n1 $kind $home/$kind /run/$kind; done
	for kind in flock record; do wait_for 10 has_lock n1 /run/$kind; done
	for kind in flock record; do start_holder n2 $kind $far/$kind /run/$kind; done
	for kind in flock record; do wait_for 10 is_waited_for $kind; done
	cut_off
	for kind in flock record; do signal_holder n2 /run/$kind USR1; done
	for kind in flock record; do wait_for 10 has_lock n2 /run/$kind.signal; done
	signal_holder n1 /run/$1 KILL
	lab net n2 heal
	wait_for 20 has_lock n2 /run/$1
	[ "$1" = flock ] || signal_holder n1 /run/flock KILL
	[ "$1" = record ] || signal_holder n1 /run/record KILL
	for kind in flock record; do wait_for 20 has_lock n2 /run/$kind; done
	for kind in flock record flock record; do fails is_free $kind $kind; done
	for kind in flock record; do signal_holder n2 /run/$kind KILL; done
	for kind in flock record; do wait_for 20 is_free $kind $kind; done
}

# A job of n1 on n2 faults in a page of a file that n2 opened without the server, while n1 is unreachable.
killed_cut_off() {
	local pid
	lab sh n2 sh -c "for i in 1 2 3; do : <$far/f; done"
	lab sh -u alice n1 mosix-run -n 2 python3 /srv/mapper.py read $home/f >"$test_tmp/job" &
	wait_for 10 grep ready "$test_tmp/job"
	pid=$(lab sh n2 pgrep -f '^python3 /srv/mapper.py read')
	cut_off
	lab sh n2 kill -USR1 "$pid"
	wait_for 10 lab sh n2 grep -q request_wait "/proc/$pid/wchan"
	lab sh n2 kill -9 "$pid"
	wait_for 10 fails lab sh n2 test -e "/proc/$pid"
	lab net n2 heal
	fails wait $!
}

# The server is slow to close the file, as on a busy disk.
mapped_while_closing() {
	local status=0
	pause_at n1 mfs.writer-closes
	lab sh n2 sh -c "echo new >$far/f"
	wait_for 10 is_at n1 mfs.writer-closes
	lab sh n2 python3 -c "import mmap, os; mmap.mmap(os.open('$far/f', os.O_RDWR), 0)" || status=$?
	resume_at n1 mfs.writer-closes
	return $status
}

# locked_while_closing POINT: the server pauses at that fail point while it closes the file of the lock's last holder
locked_while_closing() {
	lab sh n1 sh -c 'echo 100000 >/run/mosix-fail/mfs.closed-ticks'
	pause_at n1 "$1"
	lab sh n2 sh -c "flock 9 9>$far/f"
	wait_for 10 is_at n1 "$1"
	lab sh n2 flock -n "$far/f" true &
	sleep 0.5 # the server's delay: far longer than it would wait for a lock whose file is still open
	resume_at n1 "$1"
	lab sh n1 rm /run/mosix-fail/mfs.closed-ticks
	wait $!
}

for file in lock_holder.py mapper.py; do
	for node in n1 n2; do lab push $node "$test_dir/mfs/$file" /srv/$file; done
done
mfs_port=$(lab sh n2 ss -tnpH dst 10.77.0.1 | awk '/"mosix-mfs"/ { sub(/.*:/, "", $5); print $5; exit }')

try "after a refused create, the client sees the file when another node creates it" step refused_create
try "a name is visible although the program that created it was killed before the reply" step killed_makers
try "the client is killed while it drops its cache" step killed_dropping
try "... while it opens a file" step killed_opening
try "... while a program has changed a shared mapping under a lock" step killed_under_mapping
try "a stuck cache invalidation for one node does not delay recalls of another" other_nodes_unaffected
try "a file that is closed during a reconnection is closed at the server, too" step closed_reconnecting
try "locks of programs that end while their node is cut off are released afterwards" step closed_cut_off
try "a program that is interrupted while it waits for a lock gets and keeps it" step interrupted_cut_off record
try "a job that waits for a page from an unreachable home can be killed" step killed_cut_off
try "a program can map the file that it has just written and closed" step mapped_while_closing
for point in mfs.flock-ends mfs.writer-closes; do
	try "flock -n gets the lock of a closed file while the server is slow at $point" step locked_while_closing $point
done

# No kernel has a fanotify permission event for mmap on tmpfs.
guarded_open() {
	local file=/tmp/guarded
	lab sh n1 truncate -s 4096 "$file"
	lab sh n2 python3 -uc "import mmap, os, signal
memory = mmap.mmap(os.open('/mfs/1$file', os.O_RDWR), 0)
print(os.getpid())
signal.pause()" >"$test_tmp/mapper" &
	wait_for 20 test -s "$test_tmp/mapper"
	assert_status 1 lab sh n1 bash -c "true <>$file"
	lab sh n1 sh -c "true <$file >>$file"
	lab sh n2 kill "$(<"$test_tmp/mapper")"
	fails wait $!
	lab sh n1 sh -c "true <>$file && rm $file"
}
try "home cannot open a file to map it while a client has it mapped" guarded_open

# After a long outage, calls fail at once until n2's next attempt to connect. The link of mosixd may be back earlier.
start_after_outage() {
	on_exit 'lab sh n2 nft destroy table ip outage'
	lab sh n2 nft "add table ip outage; add chain ip outage out { type filter hook output priority 0; };
		add rule ip outage out ip daddr 10.77.0.1 tcp flags == syn reject"
	reset_connection
	wait_for 30 no_link_down
	lab sh n2 sh -c 'until timeout -s KILL 1 stat /mfs/1/none 2>&1 | grep "No route"; do :; done'
	lab sh n1 mosix-run -n n2 true &
	lab sh n2 timeout 20 sh -c 'until pgrep -x mosix-guest; do sleep 0.02; done; nft destroy table ip outage'
	wait $!
}
try "a job starts although mosix-mfs has not yet noticed the end of an outage" start_after_outage
