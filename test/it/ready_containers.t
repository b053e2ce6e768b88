#!/bin/bash
# Checks the containers that a node builds in advance for the children of a family, and for other jobs.
# everyday: a child in a ready container is like any other; changes at home; other users; moves; the end of a stock
# shellcheck disable=SC2016
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
lab_need 2
needs_fail_points
unbalanced
top=/var/tmp/ready
runtime=/run/user/$(lab sh n1 id -u alice)
on_exit "lab sh n1 rm -rf $top; each_node_up rm -rf /run/mosix-fail"
on_exit "lab sh n1 sh -c '! umount -ql $runtime || rmdir $runtime'"

# Prints the user namespace of each ready container on n2. Its guest also holds two mount namespaces, and that of the node.
ready() {
	lab sh n2 sh -c 'for pid in $(pgrep -x mosix-spare); do
		links=$(readlink /proc/$pid/fd/*)
		[ $(echo "$links" | grep -c ^mnt:) != 3 ] || echo "$links" | grep ^user:
	done'
}
has_ready() { [ -n "$(ready)" ]; }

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
	local first look='cut -d " " -f 4- /proc/self/mountinfo | sort; cat /proc/1/comm /proc/self/uid_map /proc/self/oom_score_adj'
	look+='; cat /proc/self/limits /proc/sysvipc/msg; grep -E "^(Cap|Sig[BI]|Sec|NoNew)" /proc/self/status; ls /proc/$$/fd'
	look+='; hostname; nice'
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
