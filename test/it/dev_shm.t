#!/bin/bash
# Checks that what a job leaves in its own /dev/shm reaches that of its home, and that the user learns of the rest.
# everyday: files of each kind, taken names, killed jobs, a full /dev/shm; the warning about input in home's
# campaign: exports that withhold /dev/shm; moved jobs; a cut link
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
. "${0%/*}/jobs.sh"
. "${0%/*}/ledger.sh"
lab_need 2
unbalanced
clear_shm() { lab sh n1 find /dev/shm -mindepth 1 -delete; }
on_exit clear_shm

# said NODE SCRIPT: prints the job's messages
said() { lab sh -u alice n1 sh -c 'mosix-run -n "$0" sh -c "$1" 2>&1' "$@"; }

input() {
	assert_eq "$(said n1 'test ! -e /dev/shm/input.dat')" ''
	lab sh -u alice n1 touch /dev/shm/input.dat
	assert_match "$(said n1 'test -e /dev/shm/input.dat')" '^mosix-run: .* will not see the files'
	assert_match "$(said n2 'for f in /dev/shm/*.dat; do :; done')" '^mosix-run: .* will not see the files'
}
try "mosix-run warns if the command names files in home's /dev/shm" input

begin() {
	clear_shm
	new_directory
}
# leaves NODE SCRIPT: runs it in /dev/shm, from a file so that mosix-run sees no names; prints the job's messages
leaves() { here sh -c 'printf "cd /dev/shm\n%s\n" "$1" >script; mosix-run -n "$0" sh -e script 2>&1' "$@"; }
at_home() { lab sh -u alice n1 sh -ec "cd /dev/shm; $1" | xargs; }

kinds() { # NODE
	begin
	assert_eq "$(leaves "$1" 'mkdir -p d/closed; echo 1 >d/closed/f; echo 2 >.hidden; cp /bin/true tool; touch -d @1000 tool
		chmod 6755 tool; chmod 0 d/closed/f d/closed; chmod 750 d; ln -s /etc/shadow link; mkfifo pipe d/pipe
		truncate -s 1T sparse; echo 3 >>sparse; truncate -s 2T sparse; printf %032d 4 >sem.txt
		python3 -c "import ctypes; assert ctypes.CDLL(None).sem_open(b\"/mp-abc\", 0o100, 0o600, 1)"')" ''
	assert_eq "$(at_home 'LC_ALL=C ls -A . d')" '.: .hidden d link sem.txt sparse tool d: closed'
	assert_eq "$(at_home 'stat -c %U:%a d d/closed tool; stat -c %Y tool; readlink link')" 'alice:750 alice:0 alice:755 1000 /etc/shadow'
	assert_eq "$(at_home 'chmod -R u+rwx d; cmp tool /bin/true; cat d/closed/f .hidden; dd if=sparse bs=1 skip=1T count=2 status=none')" '1 2 3'
	assert_eq "$(at_home 'stat -c %s sparse')" $((2 << 40))
	assert_between "$(at_home 'stat -c %b sparse')" 1 8192 "blocks of the sparse file"
}
try "files, directories and links reach home's /dev/shm; pipes, semaphores and set-ID bits do not" kinds n1
try "the same from another node" kinds n2

taken() { # NODE
	local told
	begin
	here mkdir target
	at_home "echo old >file; mkdir own; echo old >own/a; ln -s $job_base/work/$name/target link"
	lab sh -u bob n1 mkdir -m 777 /dev/shm/bobs
	told=$(leaves "$1" 'echo new >file')
	assert_match "$told" '^mosix-run: /dev/shm/file was taken, so .* /dev/shm/file.job-1\.[0-9]+$'
	assert_eq "$(at_home "cat file ${told##* }")" 'old new'
	assert_match "$(leaves "$1" 'mkdir own link bobs; for f in own/a own/b link/c bobs/d; do echo new >$f; done')" 'further names'
	assert_eq "$(at_home 'cat own/a own/a.job-* own/b link.job-*/c bobs.job-*/d; ls -A link/ bobs')" 'old new new new new bobs: link/:'
}
for node in n2 $(in_campaign n1); do
	try "from $node nothing is overwritten, no link is followed, and the user learns the new name" taken "$node"
done

waiting='echo 42 >/dev/shm/result; : >ready; exec sleep 1000'
killed() {
	begin
	job=$(here mosix-run -d -n n2 sh -c "$waiting")
	wait_for 10 here test -e ready
	[ $# = 0 ] || "$@"
	kill_job
	assert_eq "$(at_home 'ls -A; cat result')" 'result 42'
}
try "a detached job that is killed delivers before its end is reported" killed

deputy_killed() {
	begin
	here mosix-run -J "$name" -n n2 sh -c "$waiting" &
	wait_for 10 here test -e ready
	here bash -c "kill -KILL $(job_field "$name" pid)"
	wait_for 20 lab sh n1 grep -q 42 /dev/shm/result
}
try "so does a job whose mosix-run is killed" deputy_killed

full() {
	begin
	lab sh n1 mount -o remount,size=1M /dev/shm
	trap 'lab sh n1 mount -o remount,size=50% /dev/shm' EXIT
	assert_match "$(leaves n2 'mkdir d; seq 400000 >d/large; echo 1 >d/small')" "No space left.*the rest is in .*/$name/dev-shm.job-"
	assert_eq "$(at_home 'find . -type f')" ./d/small
	here sh -c 'seq 400000 | cmp - dev-shm.job-*/d/large'
	assert_match "$(lab sh -u alice n1 env -C / mosix-run -n n2 sh -c 'seq 400000 >/dev/shm/large' 2>&1)" 'are lost: .*No space left'
}
try "what home's /dev/shm cannot take goes to the job's directory, or else the user is told" full

campaign || exit 0

deep() {
	begin
	assert_match "$(leaves n1 'echo 1 >top; mkdir -p $(seq -s / 300)')" 'are lost: .*too long'
	assert_eq "$(at_home 'cat top')" 1
}
try "a tree that is too deep costs no other file" deep

moves() {
	wait_for 20 here mosixctl migrate "$job" n1
	wait_for 20 here mosixctl park "$job"
	wait_for 20 here mosixctl migrate "$job" n2
	assert_eq "$(at_home 'ls -A')" ''
}
try "a job that has moved and was parked delivers once, at its end" killed moves

cut_off() {
	begin
	job=$(here mosix-run -d -n n2 sh -c 'echo 42 >/dev/shm/result; : >ready; exec sleep 1001')
	wait_for 10 here test -e ready
	wait_for 10 lab sh n2 pgrep -fx 'sleep 1001'
	trap 'lab net n2 heal' EXIT
	lab net n2 cut
	lab sh n2 sh -c 'kill $(pgrep -fx "sleep 1001")'
	wait_for 60 fails no_link_down
	lab net n2 heal
	assert_status 143 here mosixctl wait "$job"
	assert_eq "$(at_home 'cat result')" 42
}
try "the delivery waits for a link that is cut" cut_off

withheld() {
	begin
	trap 'lab sh n1 sh -c "rm /etc/mosix/exports; systemctl reload mosixd"' EXIT
	lab sh n1 sh -c 'echo "/dev/shm n2 none" >/etc/mosix/exports; systemctl reload mosixd'
	wait_for 10 fails lab sh n2 ls /run/mosix/mfs/1/dev/shm
	assert_match "$(leaves n2 'echo 42 >result')" 'the rest is in'
	assert_eq "$(here sh -c 'cat dev-shm.job-*/result; ls -A /dev/shm')" 42
}
try "a node that may not use home's /dev/shm delivers to the job's directory" withheld
