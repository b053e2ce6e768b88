#!/bin/bash
# Checks commands that ask to stay on one file system, which programs cannot tell away from home.
# everyday: a command with -xdev or the like stays at home, or its user is warned
. "${0%/*}/lib.sh"
lab_need 2
on_exit 'lab sh n1 sh -c "umount -ql /home/alice/tree/disk; rm -rf /home/alice/tree"'

run() { lab sh -u alice n1 mosix-run "$@" 2>&1; }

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
