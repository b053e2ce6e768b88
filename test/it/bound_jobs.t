#!/bin/bash
# Checks what jobs share with their home in /run, above all those that are bound to it (mosix-run -h).
# everyday: /run/lock, /run/user/UID, servers in /run, and System V IPC; checkpoints of bound jobs, old ones too
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
. "${0%/*}/ledger.sh"
lab_need 2
unbalanced
needs_fail_points

runtime=/run/user/$(lab sh n1 id -u alice)
on_exit "lab sh n1 rm -rf /run/mosix-fail /run/lock/test $runtime"
bound() { lab sh -u alice n1 mosix-run -h "$@"; }

run_directories() {
	lab sh n1 install -d -m 700 -o alice "$runtime"
	bound sh -c "echo shared >$runtime/file"
	assert_eq "$(lab sh n1 cat "$runtime/file")" shared
	assert_status 7 lab sh -u alice n1 flock /run/lock/test mosix-run -h flock -n -E 7 /run/lock/test true
}
try "a bound job shares /run/lock and /run/user/UID with home" run_directories

away() { lab sh -u alice n1 mosix-run -n n2 "$@"; }
run_directories_away() {
	assert_eq "$(away cat "$runtime/file")" shared
	assert_status 7 lab sh -u alice n1 flock /run/lock/test mosix-run -n n2 flock -n -E 7 /var/lock/test true
	fails lab sh -u bob n2 cat "/mfs/n1$runtime/file"
	assert_eq "$(away ls /mfs/n1/run/ /mfs/n2/run/ | grep -c '^[a-z]' || true)" 0 "names that /mfs lists in /run"
	lab sh -u alice n1 timeout 60 socat "UNIX-LISTEN:$runtime/agent" 'EXEC:echo agent' &
	wait_for 10 lab sh n1 test -S "$runtime/agent"
	assert_eq "$(away socat -u "UNIX-CONNECT:$runtime/agent" -)" agent
}
try "so does a job on another node, which also reaches the user's agent there" run_directories_away

logout() {
	lab sh n1 mount -t tmpfs -o uid=alice,mode=700 tmpfs "$runtime"
	job_dir logout
	job_start logout -- "flock /run/lock/test sh -c 'until [ -e stop ]; do echo \$(ls $runtime 2>&1); sleep 0.05; done'"
	wait_for 30 job_more_lines logout 0
	job_move logout n2
	lab sh n1 sh -c "umount -l $runtime && rm -r $runtime"
	fails lab sh -u alice n1 mosix-run -n n2 touch "$runtime/file"
	job_move logout n1
	job_move logout n2
	fails lab sh -u alice n1 flock -n /run/lock/test true
	lab sh -u alice n1 touch work/logout/stop
	job_wait logout 20
	lab sh n1 install -d -m 700 -o alice "$runtime"
}
servers() {
	local socket sockets='/run/test-db/.s.5432 /run/test-engine.sock' where
	on_exit 'lab sh n1 sh -c "systemctl stop test-server-*; rm -rf /run/test-{db,engine.sock,private}"'
	lab sh n1 mkdir -p /run/test-db /run/test-private
	for socket in $sockets /run/test-private/socket; do
		lab sh n1 systemd-run -q --collect -u "test-server-${socket##*/}" \
			socat "UNIX-LISTEN:$socket,fork,mode=$([[ $socket = *private* ]] && echo 600 || echo 666)" 'EXEC:echo served'
		wait_for 10 lab sh n1 test -S "$socket"
	done
	for socket in $sockets; do
		for where in '-n n1' '-n n2'; do
			# shellcheck disable=SC2086
			assert_eq "$(lab sh -u alice n1 mosix-run $where socat -u "UNIX-CONNECT:/var$socket" -)" served
		done
	done
	away test ! -e /run/test-private
	job_dir servers
	job_start servers -- "sh -c 'until [ -e stop ]; do for s in $sockets; do socat -u UNIX-CONNECT:\$s - 2>/dev/null || echo gone; done; sleep 0.05; done'"
	for where in n2 n1; do
		job_goes_on servers
		job_move servers $where
	done
	fails lab sh n1 grep -q gone "$job_base/work/servers/out"
	lab sh n1 sh -c 'systemctl stop test-server-*; rm -rf /run/test-db /run/test-engine.sock'
	for where in n2 n1; do
		job_move servers $where
		job_goes_on servers
	done
	lab sh -u alice n1 touch "$job_base/work/servers/stop"
	job_wait servers 20
}
try "it reaches the servers in home's /run from every node, and moves on when they are gone" servers
try "a job moves with a lock in /run/lock, also after its user has logged out" logout

saved_and_restored() { # COMMAND: root runs it before the restore
	new_directory
	job=$(here mosix-run -h -d -J "$name" -o out python3 -c '
import os, time
held = open("/dev/urandom"), os.openpty()
while not os.path.exists("stop"):
    print("running", flush=True)
    time.sleep(0.02)')
	job_goes_on "$name"
	wait_for 20 here mosixctl checkpoint "$job" saved
	here sh -c "touch stop && mosixctl wait $job && rm stop"
	lab sh n1 sh -c "$1"
	job=$(here mosix-run -d --restore saved)
	job_goes_on "$name"
	wait_for 20 here mosixctl checkpoint "$job" again
	here sh -c "touch stop && mosixctl wait $job && rm stop"
	job=$(here mosix-run -d --restore again)
	here sh -c "touch stop && mosixctl wait $job"
}
try "a bound job is restored after its user has logged out" saved_and_restored "rm -r $runtime"

old_checkpoint() {
	lab sh n1 sh -c 'mkdir -p /run/mosix-fail && echo error >/run/mosix-fail/container.share'
	drop_stocks n1
	bound test ! -e /run/lock
	saved_and_restored 'rm -r /run/mosix-fail'
	drop_stocks n1
}
try "the checkpoint of a bound job that shared nothing is restored" old_checkpoint

# ---------------------------------------------------------------- System V IPC

# ipcrm -a would also empty /dev/shm, and fail at a directory there.
remove_ipc() { lab sh -u alice n1 sh -ec 'ipcrm --all=shm; ipcrm --all=sem; ipcrm --all=msg'; }
on_exit remove_ipc
segments() { lab sh -u alice n1 "$@" sh -c 'ipcs -m | grep -c alice' || true; }

shares_ipc() {
	lab sh -u alice n1 ipcmk -M 4096
	assert_eq "$(segments mosix-run -h)" 1
	assert_eq "$(segments mosix-run -h --own-ipc)" 0
	assert_eq "$(segments mosix-run -h --checkpoint-every 1h)" 0
	remove_ipc
}
try "a bound job shares the System V IPC of its home, unless it is to be saved" shares_ipc

start_with_ipc() { # CODE OPTION...
	new_directory
	job=$(here mosix-run -h -d -J "$name" -o out "${@:2}" python3 -c "
import ctypes, os, time
c = ctypes.CDLL(None)
$1
while not os.path.exists('stop'):
    print('running', flush=True)
    time.sleep(0.02)
os.system('ipcs >objects')")
	job_goes_on "$name"
}
stop_job() { here sh -c "touch stop && mosixctl wait $job && rm stop"; }
restore_and_count() { here sh -c 'touch stop; mosixctl wait $(mosix-run -d --restore saved) >&2; grep -c alice objects'; }
attach='i = c.shmget(0, 4096, 0o600); c.shmat(i, None, 0); c.shmctl(i, 0, None)'

saved_with_ipc() {
	start_with_ipc "$attach"
	assert_match "$(here mosixctl checkpoint "$job" saved 2>&1)" 'System V shared memory.*--own-ipc'
	stop_job
	start_with_ipc 'c.semget(0, 1, 0o600)'
	assert_match "$(here mosixctl checkpoint "$job" saved 2>&1)" 'does not hold the System V .*--own-ipc'
	assert_match "$(here mosixctl park "$job" 2>&1)" 'may be using the System V objects'
	stop_job
	assert_match "$(here mosixctl checkpoint --verify saved | tr -s '\n ' ' ')" 'does not hold the System V'
	assert_eq "$(restore_and_count)" 1 "objects of home that the restored job sees"
	remove_ipc
	start_with_ipc "$attach; c.semget(0, 1, 0o600)" --own-ipc
	wait_for 20 here mosixctl checkpoint "$job" saved
	stop_job
	assert_eq "$(restore_and_count)" 2 "objects of the restored job"
}
try "its checkpoint tells of the objects that it cannot hold, and holds them with --own-ipc" saved_with_ipc
