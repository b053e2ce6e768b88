#!/bin/bash
# Checks mosix-run --resident and mosix-rsh.
# wide: a resident job has its node's name, devices and ports, and nothing moves or saves it
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
lab_need 2
. "$test_dir/queue.sh"
needs_fail_points

step() { try "$1" afresh_and "$2"; }

names() {
	here touch mark
	assert_eq "$(here mosix-run -n n2 hostname)" n1
	assert_eq "$(here mosix-run --resident -n n2 sh -c 'hostname; ls' | xargs)" "n2 mark"
	assert_eq "$(here mosix-run --resident -q --on n2 hostname)" n2
	assert_eq "$(here mosix-run --resident -n n1 hostname)" n1
}
step "a resident job has home's files and its node's name" names

on_exit 'lab sh n2 rm -rf /dev/test-{cards,private,closed,listed}'
devices() {
	lab sh n2 sh -ec 'cd /dev; mkdir test-cards; mkdir -m 705 test-closed
		mknod -m 666 test-cards/0 c 1 5; mknod -m 666 test-closed/0 c 1 5; mknod -m 660 test-private c 1 5
		mknod -m 666 test-listed c 1 5; setfacl -m u:alice:--- test-listed'
	assert_eq "$(here mosix-run --resident -n n2 sh -c 'echo /dev/test-*; head -c 3 /dev/test-cards/0 | wc -c' | xargs)" \
		"/dev/test-cards 3"
	fails here mosix-run -n n2 test -e /dev/test-cards
}
step "it gets the devices that everybody may use on its node, and no others" devices

hosts=$(lab sh n1 cat /etc/hosts)
set_hosts() { lab sh n1 sh -c 'cat >/etc/hosts'; }
on_exit 'set_hosts <<<"$hosts"'
finds_home() {
	local address
	address=$(lab sh n2 getent hosts n1 | cut -d' ' -f1)
	printf '127.0.1.1 n1\n%s\n' "$(grep -vw n1 <<<"$hosts")" | set_hosts
	assert_match "$(here getent hosts n1)" '^127\.0\.1\.1 '
	assert_match "$(here mosix-rsh n2 getent hosts n1)" "^$address "
	set_hosts <<<"$hosts"
}
step "home's name leads to home, even if home's /etc/hosts gives it a loopback address" finds_home

# Root makes the job's copies of these files. Their modes say that everybody may read them.
private_names() {
	local file=/run/resolvconf/resolv.conf
	on_exit "lab sh n1 sh -c 'setfacl -b /etc/hosts /etc/resolv.conf; cat /root/resolv.conf >/etc/resolv.conf; rm -rf ${file%/*}'"
	printf '127.0.1.1 n1 # marker\n127.0.0.9 marker\n%s\n' "$(grep -vw n1 <<<"$hosts")" | set_hosts
	lab sh n1 sh -ec "cp /etc/resolv.conf /root; mkdir ${file%/*}
		printf 'search marker\nnameserver 127.0.0.53\n' | tee $file >/etc/resolv.conf
		chmod 644 $file; setfacl -m u:alice:--- /etc/hosts /etc/resolv.conf $file"
	finds() { assert_match "$(here mosix-run "${@:3}" grep -c marker "$2" 2>&1)" "$1" "$user's $2"; }
	user=bob finds '^1$' /etc/hosts --resident -n n2
	user=bob finds '^1$' /etc/resolv.conf --net -n n1
	user=bob finds '^1$' $file -n n1
	finds "Permission denied" /etc/hosts --resident -n n2
	finds "Permission denied" /etc/resolv.conf --net -n n1
	finds "No such file" $file -n n1
	lab sh n1 setfacl -b /etc/hosts
	set_hosts <<<"$hosts"
}
step "a job gets no copy of /etc/hosts or resolv.conf that its user may not read" private_names

server='import socket; c = socket.create_server(("127.0.0.1", 7431)).accept()[0]; c.send(b"here"); c.recv(1)'
answers() { [ "$(lab sh n2 bash -c 'head -c 4 </dev/tcp/127.0.0.1/7431')" = here ]; }
listens() {
	local job
	job=$(submit --resident --on n2 python3 -c "$server")
	wait_for 20 answers
	ends_with 0 "$job"
}
step "it listens on its node" listens

on_exit 'lab sh n2 mosixctl undrain'
stays() {
	local job command
	job=$(submit --resident --on n2 sh -c 'touch runs; until [ -e go ]; do sleep 0.1; done')
	wait_for 20 here test -e runs
	for command in "migrate $job n1" "unlock $job" "checkpoint $job saved" "park $job" "explain $job"; do
		# shellcheck disable=SC2086
		assert_match "$(fails here mosixctl $command 2>&1)" "belongs to its node" "$command"
	done
	crash n2
	lab sh n2 mosixctl drain >"$test_tmp/drain" 2>&1 &
	wait_for 20 grep -q "belongs to its node" "$test_tmp/drain"
	assert_eq "$(node_of "$job")" n2
	here touch go
	ends_with 0 "$job"
	wait $!
	lab sh n2 mosixctl undrain
}
step "it is not moved, saved or parked, and a drain waits for it and says so" stays

scratch=/var/spool/mosix/mosix-scratch
has_no_scratch() { [ -z "$(lab sh n2 find $scratch -mindepth 1 ! -path $scratch/gone)" ]; }
scratch() {
	local job
	here mkdir kept
	here touch kept/file
	job=$(here env TMPDIR=/tmp mosix-run -d -o out -n n2 --scratch sh -ec '
		file=$(mktemp); echo data >"$file"; ln -s "$PWD/kept" $TMPDIR/link; cat $TMPDIR/link/file
		mkdir -p $TMPDIR/closed/deep; chmod 0 $TMPDIR/closed
		touch runs; until [ -e go ]; do sleep 0.1; done; cat "$file"')
	wait_for 20 here test -e runs
	assert_eq "$(lab sh n2 sh -c "cat $scratch/$job.*/tmp.*")" data
	user=bob home=n2 fails here ls $scratch
	assert_eq "$(here mosix-run -n n2 --scratch sh -c 'ls -A $TMPDIR')" ""
	lab sh n2 mkdir -p $scratch/1.999999.1/left $scratch/../1.999999.1
	crash n2
	wait_for 20 lab sh n2 test ! -e $scratch/1.999999.1
	here touch go
	ends_with 0 "$job"
	assert_eq "$(here cat out)" data
	wait_for 20 has_no_scratch
	here test -e kept/file
	lab sh n2 rmdir $scratch/../1.999999.1
}
step "--scratch gives a private TMPDIR on the node's disk, which lasts as long as the job" scratch

submits_from() { here mosix-run -n n2 --scratch bash -c "$1" 2>&1; }
private_folders() {
	local submit sbatch=/usr/lib/mosix/slurm/sbatch
	for submit in 'cd $TMPDIR; mosix-run -q -d --scratch true' 'cd $TMPDIR; mosix-batch --detach <<<true' \
		"$sbatch -D \$TMPDIR --wrap true" "$sbatch -e \$TMPDIR/%j --wrap true" \
		'ln -s $TMPDIR link; mosix-run --array 1-2 -o link/%a/out true' \
		'cd /dev/shm; mosix-run -d true' 'cd /dev/shm; out=$PWD/out; cd; mosix-run -d -o $out true'; do
		assert_match "$(fails submits_from "$submit")" "only this job has; use a directory of its home" "$submit"
	done
	submits_from 'TMPDIR=$TMPDIR/sub; mosixctl wait $(mosix-run -d sh -c "rm \$(mktemp)")'
	here mosix-run -n n2 bash -c 'cd /dev/shm; mosixctl wait $(mosix-run -d true)'
	here sh -c 'cd /dev/shm; mosixctl wait $(mosix-run -d true)'
}
step "a job cannot submit one that would work or write in its scratch folder or its own /dev/shm" private_folders

on_exit "lab sh n2 sh -c 'rm -rf /etc/mosix/exports $scratch; systemctl reload mosixd'"
no_scratch() { assert_match "$(fails here mosix-run -n n2 --scratch true 2>&1)" "$1"; }
foreign_scratch() {
	lab sh n2 sh -c "mkdir -p $scratch/1.999999.1; chown alice $scratch"
	crash n2
	wait_for 20 no_scratch "only root can enter"
	assert_eq "$(here mosix-run --on n2 --or-home --scratch hostname)" n1
	wait_for 10 log_has n1 "was refused by n2: .*only root can enter"
	lab sh n2 test -e $scratch/1.999999.1
	lab sh n2 sh -c "rm -r $scratch; echo '/srv all ro' >/etc/mosix/exports; systemctl reload mosixd"
	wait_for 20 no_scratch "exports of n2"
	lab sh n2 sh -c 'rm /etc/mosix/exports; systemctl reload mosixd'
}
step "there is no scratch in a user's folder, or for a home that the exports restrict" foreign_scratch

refusals() {
	local option
	for option in --spread --net "--checkpoint-every 1h"; do
		# shellcheck disable=SC2086
		assert_match "$(fails here mosix-run --resident $option true 2>&1)" resident "$option"
	done
}
step "options that need a move or a checkpoint are refused" refusals

launcher() {
	assert_eq "$(here mosix-rsh n2 'A=1; export A;' hostname ';' printenv A | xargs)" "n2 1"
	assert_eq "$(echo input | here mosix-rsh n2 cat)" input
	assert_status 7 here mosix-rsh n2 exit 7
	assert_status 125 here mosix-rsh n2
	assert_status 125 here mosix-rsh '' true
	assert_status 127 here mosix-rsh n2 -V
	assert_status 125 here mosix-rsh nowhere true
	here mosix-rsh n2 '(sleep 0.3; touch late) &'
	here test -e late
}
step "mosix-rsh runs shell text, and passes input and status" launcher
