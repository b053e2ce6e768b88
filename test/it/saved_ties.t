#!/bin/bash
# Checks that a saved job goes on only where a move could have taken it (doc/checkpoints.md).
# everyday: a restore, a recovery and a resume keep directory locks and shared mappings at home
# campaign: servers, --lock, private mounts, the queue, and a child of a family
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
. "${0%/*}/ledger.sh"
lab_need 2
unbalanced
needs_fail_points
on_exit 'each_node_up rm -rf /run/mosix-fail; end_jobs_of alice; lab sh n1 sh -c "rm -rf $job_base/work/saved_ties.t*"'

# start PYTHON-CODE OPTION...: the job runs the code, and ends with 0 once the first byte of "shared" is 1
start() {
	new_directory
	here sh -c 'mkdir data; head -c 4096 /dev/zero >shared'
	job=$(here mosix-run -d -J "$name" "${@:2}" python3 -c "import fcntl, mmap, os, socket, time
pages = [0]
$1
os.mkdir('ready')
while not pages[0]: time.sleep(0.1)")
	wait_for 30 here test -e ready
}
locks='fcntl.flock(os.open("data", os.O_RDONLY), fcntl.LOCK_EX)'
maps='pages = mmap.mmap(os.open("shared", os.O_RDWR), 0)'
listens='s = socket.create_server(("127.0.0.1", 7431))'

save_and_kill() {
	wait_for 30 here mosixctl checkpoint "$job" saved
	kill_job
}
restore() { job=$(here mosix-run -d -J "$name" --restore saved "$@" 2>"$test_tmp/said"); }
runs_on() { assert_eq "$(job_field "$name" state) $(job_field "$name" node)" "running $1"; }
is_locked() { fails here flock -n data true; }

directory_lock() {
	start "$locks" -n n1
	save_and_kill
	restore -n n2
	is_locked
	runs_on 1
	assert_match "$(<"$test_tmp/said")" 'lock on .*/data'
	kill_job
	fails restore --on n2
	assert_match "$(<"$test_tmp/said")" 'lock on .*/data, which works only at its home'
	restore -n n2 --lock
	runs_on 2
	kill_job
}
try "a job with a lock on a directory is restored at home, unless --lock binds it elsewhere" directory_lock

# recovers_on NODE: loses the job, has its recovery begin on that node or on any, and waits until it runs
recovers_on() {
	wait_for 30 here mosixctl checkpoint "$job" saved
	[ -z "$1" ] || test_number recovery/node "$1" n1
	lose_guests "n$(job_field "$name" node)"
	wait_for 60 log_has n1 "Job $job is restored on"
	wait_for 60 here mosixctl checkpoint "$job" saved
	lab sh n1 rm -f /run/mosix-fail/recovery.node
}
series=(--recover --checkpoint-every 1h --checkpoint-file saved)

recovered_lock() {
	start "$locks" -n n1 "${series[@]}"
	recovers_on 2
	is_locked
	kill_job
}
try "it is also recovered at home" recovered_lock

# The other program maps the file, and sets its first byte when it is told to.
writer="import mmap, os, time
$maps
os.mkdir('mapped')
while not os.path.exists('go'): time.sleep(0.1)
pages[0] = 1"
map_at_home() {
	here timeout 300 python3 -c "$writer" &
	wait_for 30 here test -e mapped
}
sees_the_byte() {
	runs_on 1
	here touch go
	here timeout 60 mosixctl wait "$job"
	wait
}

mapping() {
	start "$maps" -n n2
	save_and_kill
	restore -n n2
	runs_on 2
	kill_job
	map_at_home
	restore -n n2
	sees_the_byte
}
try "a job is restored at home if another program has mapped its file meanwhile" mapping

parked_mapping() {
	start "$maps" -n n2
	wait_for 30 here mosixctl park "$job"
	wait_for 30 here mosixctl migrate "$job" n2
	wait_for 30 here mosixctl park "$job"
	map_at_home
	assert_match "$(fails here mosixctl migrate "$job" n2 2>&1)" 'shares memory in the file .*/shared'
	wait_for 60 runs_on 1
	sees_the_byte
}
try "a parked one resumes there" parked_mapping

campaign || exit 0

is_placed_away() {
	local job node
	job=$(here mosix-run -d -J probe sleep 1000)
	node=$(job_field probe node)
	kill_job
	[ "$node" != 1 ]
}
server() {
	trap 'each_node_up mosixctl balance off; here touch idle' EXIT
	start "$listens" -n n1 "${series[@]}"
	here timeout 300 sh -c 'for i in $(seq $(($(nproc) + 1))); do until [ -e idle ]; do :; done & done; wait' &
	each_node_up mosixctl balance on
	wait_for 60 is_placed_away
	recovers_on ''
	runs_on 1
	save_and_kill
	restore
	runs_on 1
	kill_job
}
try "a server that was saved at home is recovered and restored there, although home is busy" server

locked_job() {
	start "$locks" -n n2 --lock "${series[@]}"
	recovers_on ''
	runs_on 2
	kill_job
}
try "a job with --lock is recovered on its node, whatever it locks" locked_job

# The job with "--on all" shows when a parked job could have gone elsewhere.
private_mount() {
	local free
	trap 'lab sh n1 mosixctl undrain; here fusermount3 -uz mounted' EXIT
	start ''
	free=$(here mosix-run -d -J free -n n1 --on all sleep 1000)
	here sh -ec 'mkdir mounted; printf "#!/bin/sh\nexec /usr/lib/openssh/sftp-server\n" >pipe; chmod +x pipe
		sshfs -o ssh_command=$PWD/pipe here:$PWD/data mounted >/dev/null 2>&1'
	wait_for 30 here mosixctl park "$job"
	wait_for 30 here mosixctl park "$free"
	lab sh n1 mosixctl drain -W
	here mosixctl continue "$job" "$free"
	wait_for 60 here sh -c "mosixctl ps -o state $free | grep -E 'running|sleeping'"
	assert_eq "$(job_field "$name" state)" parked
	lab sh n1 mosixctl undrain
	wait_for 60 runs_on 1
	kill_job
	job=$free kill_job
}
try "a parked job waits for its home if its user has made a private FUSE mount there" private_mount

queued() {
	start "$locks" -n n1
	save_and_kill
	restore -q -n n2
	wait_for 60 runs_on 1
	is_locked
	kill_job
}
try "a restore that has waited in the queue goes home too" queued

mapped_by_job() {
	local other
	start "$maps" -n n1
	save_and_kill
	other=$(here mosix-run -d -n n2 python3 -c "$writer")
	wait_for 30 here test -e mapped
	restore -n n1
	assert_eq "$(here mosixctl ps -o node "$other" | tail -n 1 | xargs)" n1 "node of the other job"
	sees_the_byte
	here mosixctl wait "$other"
}
try "a restore at home calls another job home that maps the same file" mapped_by_job

# The child maps the file before anybody else does.
family() {
	new_directory
	here sh -c 'head -c 4096 /dev/zero >shared; cat >task; chmod +x task' <<-'PY'
		#!/usr/bin/python3
		import mmap, os, time
		pages = mmap.mmap(os.open("shared", os.O_RDONLY), 0, prot=mmap.PROT_READ)
		os.mkdir("ready")
		while not pages[0]: time.sleep(0.1)
	PY
	job=$(here mosix-run -d -J "$name" --spread --on n2 --send task sh -c './task; exit $?')
	wait_for 30 here test -e ready
	lab sh n2 pgrep -x task
	wait_for 30 here mosixctl checkpoint "$job" saved
	kill_job
	map_at_home
	restore --on n2
	wait_for 30 lab sh n1 pgrep -x task
	sees_the_byte
}
try "a child comes back at home if its mapping needs that" family
