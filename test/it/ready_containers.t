#!/bin/bash
# Checks the containers that a node builds in advance for the children of a family, and for other jobs.
# wide: a job in a ready container is like any other; changes at home; other users; faults; moves; the end of a stock
# shellcheck disable=SC2016
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
lab_need 2
needs_fail_points
unbalanced
top=/var/tmp/ready
runtime=/run/user/$(lab sh n1 id -u alice)
on_exit "each_node_up rm -rf $top /run/mosix-fail; drop_stocks n1; drop_stocks n2"
on_exit "lab sh n1 sh -c '! umount -ql $runtime || rmdir $runtime'"

# waiting [NODE]: prints the directory in /proc of each mosix-init that waits there, or on n2
waiting() {
	lab sh "${1:-n2}" sh -c 'for pid in $(pgrep -x mosix-ready); do
		! grep -qs ^mosix-init /proc/$pid/cmdline || echo /proc/$pid
	done'
}
has_ready() { [ -n "$(waiting "${1:-}")" ]; }
# Prints the user namespace of each ready container on n2.
ready() { waiting | lab sh n2 xargs -I {} readlink {}/ns/user; }

# A script that prints what a job has inherited.
look='cut -d " " -f 4- /proc/self/mountinfo | sed "s/shared:[0-9]*//" | sort; cat /proc/1/comm /proc/self/uid_map /proc/self/oom_score_adj'
look+='; cat /proc/self/limits /proc/sysvipc/msg; grep -E "^(Cap|Sig[BI]|Sec|NoNew)" /proc/self/status; ls /proc/$$/fd'
look+='; grep ^CapBnd /proc/1/status; grep -c /jobs/ /proc/1/cgroup; hostname; nice'

# begin_family USER: starts a family that runs a child on n2 for each call of "child"
begin_family() {
	wait_for 20 fails has_ready
	test_number daemon/stock-seconds 600 n2
	lab sh n1 sh -ec "rm -rf $top; install -d -o $1 $top"
	lab sh -u "$1" n1 sh -ec "cd $top; mkfifo orders; cp /bin/sh far"
	lab sh -u "$1" n1 mosix-run --spread --on n2 --send far sh -c "cd $top
		while read -r script <orders && [ \"\$script\" != end ]; do ./far -c \"\$script\" >part 2>&1; mv part out; done" &
	root=$!
	trap 'kill $root 2>/dev/null || true' EXIT
}

order() { lab sh n1 sh -c "rm -f $top/out; printf '%s\n' \"\$0\" >$top/orders" "$1"; }
child() { order "$1" && wait_for 20 lab sh n1 test -e $top/out && lab sh n1 cat $top/out; } # SCRIPT

# child_in_ready SCRIPT [CHANGE]: prints "ready" or "new" for the child's container, and its output. CHANGE runs at home
# when the container is there.
child_in_ready() {
	local held out
	wait_for 10 has_ready
	held=$(ready)
	lab sh n1 sh -ec "${2:-:}"
	out=$(child "readlink /proc/self/ns/user; $1")
	if grep -qxF "${out%%$'\n'*}" <<<"$held"; then echo ready; else echo new; fi
	tail -n +2 <<<"$out"
}

end_family() {
	test_number daemon/stock-seconds 0 n2
	child :
	order end
	wait "$root"
	wait_for 20 fails has_ready
}

is_like_any_other() { # USER
	local first
	begin_family "$1"
	first=$(child "$look")
	assert_match "$first" 'fuse.*mosix-init'
	assert_eq "$(child_in_ready "$look")" "ready"$'\n'"$first"
	end_family
}
try "a child in a ready container sees what the first child saw" is_like_any_other alice
try "so does a child of root" is_like_any_other root

follows_home() {
	local mount="mount -t tmpfs -o X-mount.mkdir none $runtime"
	begin_family alice
	assert_eq "$(child "ls $runtime")" ""
	assert_eq "$(child_in_ready "ls $runtime" "$mount; : >$runtime/first")" $'new\nfirst'
	end_family
	begin_family alice
	assert_eq "$(child "ls $runtime")" first
	assert_eq "$(child_in_ready "ls $runtime" "umount -l $runtime; $mount; : >$runtime/second")" $'new\nsecond'
	end_family
}
try "a child gets a new container if a directory has appeared or been replaced at home" follows_home

is_for_one_family() {
	local held other namespace=(readlink /proc/self/ns/user)
	begin_family alice
	child :
	wait_for 10 has_ready
	held=$(ready)
	other=$(lab sh -u alice n1 mosix-run -n n2 "${namespace[@]}")
	fails grep -xF "$other" <<<"$held"
	other=$(lab sh -u bob n1 mosix-run --spread mosix-run -n n2 "${namespace[@]}")
	fails grep -xF "$other" <<<"$held"
	order end
	wait "$root"
	lab sh n2 systemctl restart mosixd
	wait_for 10 fails has_ready
	wait_for 10 no_link_down
}
try "no other job gets a family's container, which ends with its daemon" is_for_one_family

is_for_one_user() {
	local held other namespace=(mosix-run -n n2 readlink /proc/self/ns/user)
	wait_for 20 fails has_ready
	test_number daemon/stock-seconds 600 n2
	lab sh -u alice n1 "${namespace[@]}"
	wait_for 10 has_ready
	held=$(ready)
	other=$(lab sh -u bob n1 "${namespace[@]}")
	fails grep -xF "$other" <<<"$held"
	other=$(lab sh -u alice n1 "${namespace[@]}")
	grep -xF "$other" <<<"$held"
	lab sh n2 systemctl restart mosixd
	wait_for 10 no_link_down
}
try "an ordinary job leaves a container for the next one of its user alone" is_for_one_user

# Its connection to a server at home pulls it there.
moves() {
	begin_family alice
	child :
	assert_eq "$(child_in_ready 'mosixctl nproc >/dev/null; grep -c " / fuse" /proc/mounts')" $'ready\n0'
	end_family
}
try "a child moves out of a ready container" moves

# job SCRIPT: runs it as $user with the options $how, after "ready" or "new" for its container
job() {
	# shellcheck disable=SC2086
	lab sh -u "$user" n1 nice mosix-run $how sh -c "readlink /proc/self/ns/user | cmp -s /run/mark && echo ready || echo new
		$1"
}
user=alice

# stock NODE [SCRIPT]: runs a first job, which leaves one ready container on NODE, and marks that
stock() {
	test_number daemon/stock-seconds 600 "$1"
	drop_stocks "$1"
	job "${2:-:}"
	wait_for 10 has_ready "$1"
	lab sh "$1" sh -c "cd $(waiting "$1") && readlink ns/user >root/run/mark"
}

is_alike_at_home() { # USER OPTIONS
	local user=$1 how=$2 first
	first=$(stock n1 "$look")
	assert_match "$first" '^new.*mosix-init'
	assert_eq "$(job "$look")" "ready${first#new}"
}
try "at home, a job in a ready container sees what the first job saw" is_alike_at_home alice '-n n1'
try "so does a job of root that is bound to its home" is_alike_at_home root --home

is_for_bound_jobs() {
	how=--home stock n1
	assert_eq "$(how='-n n1' job :)" new
}
try "only a job that is bound to its home gets a container with home's devices" is_for_bound_jobs

follows_mounts() {
	local how=--home
	lab sh n1 mkdir -p $top/disk
	stock n1
	lab sh n1 mount -t tmpfs none $top/disk
	assert_eq "$(job "stat -fc %T $top/disk")" $'new\ntmpfs'
	stock n1
	lab sh n1 mount -o remount,bind,ro $top/disk
	assert_match "$(job "touch $top/disk/file 2>&1")" '^new.*Read-only'
	stock n1
	lab sh n1 umount $top/disk
	wait_for 10 fails lab sh n1 sh -c "grep -qs $top/disk /proc/[0-9]*/mountinfo"
}
try "ready containers follow home's mounts, and let go of an unmounted file system" follows_mounts

follows_same_tree() {
	local how='-n n2' tree=$top/same
	each_node_up sh -c "mkdir -p $tree; hostname >$tree/node"
	lab sh n1 sh -c "printf '\n[cluster]\nsame_trees = $tree\n' >>/etc/mosix/mosixd.conf; systemctl reload mosixd"
	stock n2
	assert_eq "$(job "cat $tree/node")" $'ready\nn2'
	stock n2
	lab sh n1 sh -c "mv $tree $tree.old; cp -r $tree.old $tree"
	assert_eq "$(job "cat $tree/node")" $'new\nn2'
}
on_exit "lab sh n1 sh -c 'sed -i /^same_trees/d /etc/mosix/mosixd.conf; systemctl reload mosixd'"
try "a job gets a new container if home has replaced the mount point of one of same_trees" follows_same_tree

follows_init() {
	local how='-n n1' libexec=/usr/libexec/mosix
	lab sh n1 sh -ec "cp -a $libexec $top/libexec; mount --bind $top/libexec $libexec"
	stock n1
	lab sh n1 sh -ec "cd $libexec; cp mosix-init new; mv new mosix-init"
	assert_eq "$(job :)" new
}
on_exit "lab sh n1 umount -ql /usr/libexec/mosix"
try "so does a job after mosix-init has been replaced" follows_init

survives_loss() {
	local how='-n n2' init
	stock n2
	kill_listed n2 pgrep -x mosix-ready
	wait_for 10 fails has_ready
	assert_eq "$(job 'echo once')" $'new\nonce'
	stock n2
	init=$(waiting)
	lab sh n2 kill -STOP "${init#/proc/}"
	job 'echo once' >"$test_tmp/out" &
	# The guest passes the job's nice value on when it has checked the container.
	wait_for 10 lab sh n2 sh -c "ps -o nice= ${init#/proc/} | grep -qvw 0"
	lab sh n2 kill -KILL "${init#/proc/}"
	wait $!
	assert_eq "$(<"$test_tmp/out")" $'new\nonce'
}
try "a job runs once if the waiting mosix-init is killed, before or during the start" survives_loss

leaves_home() {
	local how='-n n1' id
	stock n1
	job "until [ -e $top/go ]; do sleep 0.05; done; grep -c ' / fuse' /proc/mounts" >"$test_tmp/moved" &
	wait_for 10 test -s "$test_tmp/moved"
	id=$(lab sh n1 ls /run/mosix/jobs)
	lab sh n1 mosixctl migrate "$id" n2
	lab sh n1 touch $top/go
	wait $!
	assert_eq "$(<"$test_tmp/moved")" $'ready\n1'
}
try "a job moves out of a ready container at home" leaves_home

has_built() { lab sh n2 sh -c 'for pid in $(pgrep -x mosix-spare); do
	grep -q copy/root /proc/$pid/mountinfo && grep -q poll /proc/$pid/wchan && exit; done; false'; }

distrusts_restricted_home() {
	local how='-n n2'
	lab sh n2 sh -c "echo '/srv all ro' >/etc/mosix/exports; systemctl reload mosixd"
	drop_stocks n2
	job :
	wait_for 10 has_built
	fails has_ready
	job :
}
on_exit "lab sh n2 sh -c 'rm -f /etc/mosix/exports; systemctl reload mosixd'"
try "the mosix-init of a home that the exports restrict never waits outside a job" distrusts_restricted_home
