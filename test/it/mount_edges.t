#!/bin/bash
# Checks commands that ask to stay on one file system, which programs cannot tell in /mfs without a stat shim.
# wide: without a tether, a command with -xdev or the like stays at home, or fails at other mounts and its user is warned
# campaign: rsync too
# threads: yes
. "${0%/*}/lib.sh"
lab_need 2
on_exit 'lab sh n1 bash -c "umount -ql /home/alice/tree/disk; umount -ql /mfs; rm -rf /home/alice/{tree,copy,empty,script,Makefile,tools}"'

run() { lab sh -u alice n1 mosix-run --no-tether "$@" 2>&1; }

stays() {
	local job
	lab sh -u alice n1 sh -ec 'mkdir -p tree/disk; touch tree/old'
	lab sh n1 mount -t tmpfs none /home/alice/tree/disk
	lab sh -u alice n1 touch tree/disk/kept
	job=$(run -d sh -c 'until [ -e tree/go ]; do sleep 0.05; done; find tree -xdev -type f -delete' | tail -n 1)
	lab sh n1 mosixctl migrate "$job" n2 || true
	lab sh -u alice n1 touch tree/go
	lab sh -u alice n1 mosixctl wait "$job"
	assert_eq "$(lab sh -u alice n1 find tree -type f)" tree/disk/kept
}
try "find -xdev -delete spares another disk, although the job was told to move" stays

tells() {
	assert_match "$(run /usr/bin/du -sx tree)" 'the job stays there'
	assert_match "$(run -n n2 rm -rf --one-file-system nothing)" 'use --home'
	assert_eq "$(run -h rm -rf --one-file-system nothing)" ''
	assert_eq "$(run sh -c 'du --exclude=x tree >/dev/null; test -x tree')" ''
}
try "mosix-run says what it does about such an option, and ignores similar ones" tells

in_batch() {
	local job
	trap 'end_jobs_of alice' EXIT
	job=$(lab sh -u alice n1 mosix-batch --no-tether --detach -o copy <<<'du -sx tree; sleep 1000' 2>"$test_tmp/said")
	wait_for 20 lab sh n1 test -s /home/alice/copy/1.out
	assert_match "$(fails lab sh n1 mosixctl migrate "$job" n2 2>&1)" home
	assert_match "$(<"$test_tmp/said")" 'line 1 asks .* such lines stay there'
	assert_match "$(lab sh -u alice n1 mosix-batch --no-tether -r n2 <<<'du -sx /dev/null' 2>&1)" 'use --home'
}
try "mosix-batch does the same for its lines" in_batch

# ---------------------------------------------------------------- commands that mosix-run does not see

at_home() { lab sh -u alice n1 bash -ec "$1" 2>&1; }
prepare() { # COMMAND
	at_home 'rm -rf copy; mkdir -p empty tree/plain tree/disk/a/b/c/d/e/f/g; touch tree/plain/old tree/disk/kept'
	lab push n1 - /home/alice/script <<<"$1"
}
assert_spared() { # OUTPUT
	assert_match "$1" 'disk.*Invalid cross-device link|cannot remove .tree/disk'
	assert_eq "$(at_home 'find . -regex "./\(tree\|copy\|empty\)/.*kept"')" ./tree/disk/kept
}
spares() { # COMMAND [CHECK-AT-HOME]
	local output
	prepare "$1"
	output=$(fails run -n n2 sh script)
	assert_spared "$output"
	assert_match "$output" 'run the job with -h'
	at_home "${2:-test ! -e tree/plain/old}"
}
works() { # COMMAND: it prints the same as at home
	local want
	prepare "$1"
	want=$(at_home 'sh -e script')
	assert_match "$want" kept
	prepare "$1"
	assert_eq "$(run -n n2 sh -e script)" "$want" "$1"
}

try "in a script away from home, find -xdev spares another disk" spares 'find tree -xdev -type f -delete'
try "... also if it is cached, and a word names it" spares 'ls -R tree; cd tree; find . -mount ! -name disk -delete'
try "... so does rm" spares 'rm -rf --one-file tree'
try "... cp" spares 'cp -ax tree copy' 'test -e copy/plain/old'
try "... du" spares 'du -ax tree >copy' 'grep old copy; ! grep kept copy'
try "... and tar" spares 'tar --one-file-system -cf copy tree' 'tar -tf copy | grep old; ! grep kept copy'
try "walks that begin on that disk or have no such option work" works 'find tree/disk tree/disk/ -xdev; du -ax tree/*
	cp -ax tree/disk/ copy; tar --one-file-system -cvf copy/all tree/disk/; find tree; du -a --exclude=x tree
	tar --one-file-system -cvf copy/all -C ~/tree/disk .; cd tree/disk; find -xdev; cd /; find ~/tree/disk -xdev'

in_batch_and_make() {
	prepare 'find tree -xdev -type f -delete'
	lab sh n1 mosixctl drain
	trap 'lab sh n1 mosixctl undrain' EXIT
	at_home 'mosix-batch script; test ! -e tree/plain/old; touch tree/plain/old; echo "all:; sh script" >Makefile; mosix-make'
	assert_eq "$(at_home 'find tree -type f')" tree/disk/kept
}
try "the commands of mosix-batch and mosix-make have a tether, and spare it without an error" in_batch_and_make

from_the_top() {
	lab sh n1 sh -c 'mkdir -p /mfs && { mountpoint -q /mfs || mount -t mfs mosix /mfs; }'
	prepare 'find / -xdev -maxdepth 1'
	assert_match "$(run -n n2 sh script)" 'may skip /usr'
	prepare 'find / -xdev -maxdepth 2 -path "/mfs/*"'
	assert_match "$(run -n n2 sh script)" '/mfs[^/]*Invalid cross-device link'
}
try "a walk from / warns of the sealed trees, and stays out of /mfs" from_the_top

outside_jobs() {
	prepare ''
	assert_spared "$(lab sh -u alice n2 find /run/mosix/mfs/1/home/alice/tree -xdev -type f -delete 2>&1)"
}
try "a program in /mfs spares the disk too" outside_jobs

after_crash() {
	needs_repeats
	{
		wait_for 20 at_home 'test -e copy'
		kill_listed n2 pgrep -x mosix-mfs
		at_home 'rm copy'
	} &
	spares 'cd tree; touch ../copy; while [ -e ../copy ]; do sleep 0.05; done; find -xdev -type f -delete'
	wait $!
}
try "... and a job after a crash of mosix-mfs" after_crash

campaign || exit 0
tar -C "$("$test_dir/../lab/mktools")/usr" -c . | at_home 'mkdir tools; tar -C tools -x'
rsync='LD_LIBRARY_PATH=tools/lib/x86_64-linux-gnu tools/bin/rsync'
try "rsync -x --delete spares a disk in its destination" spares "$rsync -ax --delete empty/ tree"
try "... and copies none in its source" spares "$rsync -ax tree copy" 'test -e copy/tree/plain/old'
try "... also from within" spares "$rsync -ax ~/tree/ copy" 'test -e copy/plain/old'
try "... but it copies a disk that is its source" works "for d in tree/disk ./tree/disk/ ~/tree/disk; do $rsync -aix \$d copy; done
	$rsync -rx --delete copy/disk/ tree/disk"
