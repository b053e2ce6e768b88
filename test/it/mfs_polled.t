#!/bin/bash
# mfs_polled.t - checks the caching of file systems that report only some changes (doc/files.md)
#
# n1 has an overlay. The lab has no NFS, so the server then treats an overlay like NFS, and writes to the upper layer
# stand for other machines. it/machines.t has a real server.
# wide: jobs need few requests on overlayfs, and see all changes; the same by the rules for NFS
# campaign: random runs against a model of the files
# threads: yes
. "${0%/*}/lib.sh"
# shellcheck source=test/it/round_trips.sh
. "$test_dir/round_trips.sh"
lab_need 3
unbalanced
needs_fail_points

home=/srv/delegation
layers=/srv/layers
on_exit 'each_node_up rm -rf /run/mosix-fail; each_node_up umount /mfs 2>/dev/null; lab sh n1 sh -c "umount -l $home; rm -rf $home $layers"'
test_number mfs/restless-seconds 0 n1
test_number mfs/unleased-seconds 0 n1
test_number mfs/settled-seconds 0 n1
for node in n2 n3; do
	lab sh $node sh -c 'mkdir -p /mfs && { mountpoint -q /mfs || mount -t mfs mosix /mfs; }'
	wait_for 20 lab sh $node test -d /mfs/1/srv
done

at_home() { lab sh -u alice n1 env -C $home bash -ec "$1"; }
in_job() { lab sh -u alice n1 env -C $home mosix-run -L -n n2 bash -ec "$1" </dev/null; }
away() { lab sh -u alice "${2:-n2}" env -C /mfs/1$home bash -ec "$1"; } # passes no barrier
unreported() { lab sh n1 env -C $layers/upper bash -ec "$1"; }
agrees() { assert_eq "$("$1" "$2" 2>&1)" "$(at_home "$2" 2>&1)" "'$2'"; } # WHERE SCRIPT
give_to_root() { lab sh n1 env -C $home sh -c "chown -h root $1"; } # on an overlay, only root's files are cached
fresh() { # SCRIPT: mounts a new overlay, whose lower layer SCRIPT fills
	test_number mfs/poll-ms 600000 n1
	lab sh n1 sh -ec "umount -l $home || mkdir -p $home; rm -rf $layers
		install -d -o alice $layers/lower $layers/upper $layers/work; cd $layers
		runuser -u alice -- env -C lower bash -ec \"\$0\"
		mount -t overlay overlay -o lowerdir=lower,upperdir=upper,workdir=work $home; mosix-run -n n2 true" "$1"
}

survey='cat d/* 2>&1 || true; stat -c "%n %s %a" d/*; readlink d/link*; ls -d d/new 2>&1 || true'
files='mkdir d; seq 30 | split -l 1 - d/x; for n in {1..20}; do ln -s xaa d/link$n; done'

few_requests() { # WHERE [COMMAND...]
	fresh "$files"
	"${@:2}"
	"$1" "$survey; $survey" >/dev/null
	in_job true # polls
	assert_between "$(round_trips_of n2 agrees "$1" "$survey")" 0 15 "round trips"
}

changes_seen() {
	fresh "$files"
	away "$survey"
	at_home 'echo more >>d/xab; chmod 600 d/xac; truncate -s 0 d/xad; rm d/xae; mv d/xaf d/xag; ln -sf xab d/link1; : >d/new'
	agrees in_job "$survey"
	at_home 'echo again >>d/xab; chmod 640 d/xac'
	agrees in_job "$survey"
	away "$survey"
	away 'echo more >>d/xah; chmod 600 d/xai; rm d/xaj d/new; mv d/xak d/xal; ln -sf xah d/link2' n3
	agrees away "$survey"
	assert_match "$(lab sh -u bob n2 cat /mfs/1$home/d/xai 2>&1)" 'Permission denied'
}

hard_links() {
	fresh 'echo old >a; ln a b'
	in_job 'cat a b'
	at_home 'echo new >b'
	agrees in_job 'cat a b'
}

deleted_while_open() {
	fresh 'echo 1 >own; echo 2 >other'
	away 'cat own other'
	assert_eq "$(away 'exec 3<own 4<other; rm own; echo 3 >new; mv new other; cat <&3; cat - other <&4' | xargs)" "1 2 3"
}

cached_file() { # WHERE [COMMAND...]
	fresh true
	at_home 'echo old >file'
	"${@:2}"
	"$1" 'cat file file'
	unreported 'echo newer >file'
}
polled() {
	cached_file away give_to_root file
	assert_eq "$(away 'cat file')" old
	test_number mfs/poll-ms 100 n1
	wait_for 20 agrees away 'cat file'
}

mapped_at_home() {
	fresh true
	lab push n1 "$test_dir/mfs/silent_stores.py" /srv/silent_stores.py
	at_home 'python3 /srv/silent_stores.py . mosix-run -L -n n2'
}

model() {
	local node
	for node in n1 n2 n3; do lab push $node "$test_dir/mfs/agent.py" /srv/agent.py; done
	fresh true
	test_number mfs/poll-ms 100 n1
	test_number mfs/restless-seconds 1 n1
	trap 'test_number mfs/restless-seconds 0 n1' EXIT
	python3 -B "$test_dir/mfs/model.py" "$lab_command" 1 1000
}

try "a second reading of an overlay needs few requests" few_requests away give_to_root 'd/x*'
try "changes are seen, also those that copy a file up" changes_seen
try "... and that part two hard links" hard_links
try "an open file outlives its name" deleted_while_open
try "polling finds a change that raises no event" polled
try "jobs see the stores to a mapping whose file is closed" mapped_at_home
! campaign || try "readers and writers on three nodes agree with a model" model

# ---------------------------------------------------------------- as on NFS

test_number mfs/overlay-is-shared 1 n1

new_job() {
	cached_file in_job
	assert_eq "$(in_job 'cat file')" newer
}

hung_server() {
	cached_file in_job
	lab sh n1 sh -c 'echo pause >/run/mosix-fail/mfs.poll'
	trap 'lab sh n1 rm -f /run/mosix-fail/mfs.poll{,.reached}' EXIT
	assert_eq "$(in_job 'cat file')" newer
}

opened() {
	cached_file away
	assert_eq "$(away 'cat file')" newer
}

locked() { # COMMAND: locks descriptor 3
	fresh true
	at_home 'echo old >file'
	assert_eq "$(away "cat file >/dev/null; exec 3<file; read -r <&3; echo more >>/mfs/1$layers/upper/file; $1; cat <&3")" more
}

try "without leases, a new job needs few requests too" few_requests in_job
try "... changes are seen" changes_seen
try "... and an open file outlives its name" deleted_while_open
try "a new job sees the changes of other machines" new_job
try "... also if the polling hangs" hung_server
try "so does any other program that opens the file" opened
try "... or takes a flock" locked 'flock -s 3'
try "... or a record lock" locked 'python3 -c "import fcntl; fcntl.lockf(3, fcntl.LOCK_SH)"'
