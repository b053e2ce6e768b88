# shellcheck shell=bash
# nfs.sh - steps in a private directory that vm1 mounts from vm2 by NFS, with root_squash. Needs machines.sh.
# shellcheck disable=SC2016

nfs_mounted() {
	on 2 sh -ec 'install -d -m 700 -o alice /srv/export/alice
		echo "/srv/export 10.77.0.0/24(rw,async,root_squash,no_subtree_check)" >/etc/exports
		nfsconf --set nfsd grace-time 10
		systemctl start nfs-server'
	on 1 mount -o X-mount.mkdir vm2:/srv/export /nfs
	fails on 1 ls /nfs/alice
	# Only files that are a minute old are cached, so the later steps need them now.
	as_alice 2 'set -e; cd /srv/export/alice; mkdir old; cd old; mkdir read changed open gone
		for dir in *; do seq 20 | split -l 1 - $dir/x; done'
	# The ACL of "barred" leaves the mode at 644, and gives user 65533 no rights.
	on 2 python3 -c 'import os, struct
for name in "public", "barred": open("/srv/export/" + name, "w").write("text")
entries = (1, 6, -1), (2, 0, 65533), (4, 4, -1), (16, 4, -1), (32, 4, -1)
os.setxattr("/srv/export/barred", "system.posix_acl_access", b"\2\0\0\0" + b"".join(struct.pack("<HHi", *e) for e in entries))'
}

# on_nfs: runs the script on standard input as alice on vm1, in an empty directory
on_nfs() { as_alice 1 "set -e; cd \$(mktemp -d -p /nfs/alice); $(cat)" 2>&1; }

# NFS renames a deleted file to .nfsNUMBER for as long as anybody on its client holds it.
nfs_job_deletes() {
	assert_eq "$(on_nfs <<-'SH'
		mosix-run -L -n vm2 python3 -c 'import os, pathlib
		new, file = pathlib.Path("d/new"), pathlib.Path("d/file")
		for i in range(10):
		    os.mkdir("d")
		    for text in "a", "b":
		        new.write_text(text)
		        place = os.open(new, os.O_PATH)
		        new.rename(file)
		        assert os.fstat(place).st_size == 1 and file.read_text() == text
		        os.close(place)
		    file.unlink()
		    assert not (left := os.listdir("d")), left
		    os.rmdir("d")
		print("done")'
	SH
	)" "done"
}

nfs_home_deletes() {
	assert_eq "$(on_nfs <<-'SH'
		mkdir d; echo text >d/in
		mosix-run -L -n vm2 cp d/in d/out
		cat d/out; rm -r d
	SH
	)" text
}

nfs_open_files_kept() {
	assert_eq "$(on_nfs <<-'SH'
		mkdir d; echo 1 >renamed; echo 22 >deleted; echo 333 >d/below; echo 4444 >own
		mosix-run -L -n vm2 sh -c 'exec 3<renamed 4<deleted 5<d/below 6<own; rm own; : >ready
			until [ -e go ]; do sleep 0.2; done
			cat renamed; for n in 3 4 5 6; do chmod 600 /dev/fd/$n; cat /dev/fd/$n; done' | xargs &
		until [ -e ready ]; do sleep 0.2; done
		mv renamed other; echo new >renamed; rm deleted; mv d e; : >go
		wait
	SH
	)" "new 1 22 333 4444"
}

nfs_job_moved() {
	on 1 mosixctl balance off
	on 2 mosixctl balance off
	assert_eq "$(on_nfs <<-'SH'
		cp /bin/dash program
		job=$(mosix-run -d -n vm1 ./program -c 'exec 3>log; echo a >&3; until [ -e go ]; do sleep 1; done; echo b >&3')
		until [ -s log ]; do sleep 0.2; done
		for node in vm2 vm1 vm2; do mosixctl migrate -q $job $node; done
		mosixctl checkpoint -q $job saved; mosixctl kill -KILL $job; mosixctl wait $job >/dev/null 2>&1 || true
		: >go; mosix-run -n vm1 --restore saved 2>&1 | grep -o 'has not seen all.*--roll-back' | sed 's/.*/refused/'
		said=$(mosixctl wait $(mosix-run -d -n vm1 --restore saved --overwrite 2>/dev/null) 2>&1)
		echo "$said" | sed 's/.*home has not seen all that the job has written.*/warned/'
		xargs <log; ls -A | xargs
	SH
	)" $'refused\nwarned\na b\ngo log program saved'
}

nfs_histories() {
	local theme
	tar -C /src/test/it -c history | on 1 tar -C /srv -x
	for theme in cells log locks closes times directories; do
		as_alice 1 "HISTORY_NODES='vm2 vm2' python3 -B /srv/history/run.py /nfs/alice --themes $theme --length 30 --shrink 0"
	done
}

nfs_full() {
	on 2 sh -ec 'mount -t tmpfs -o size=1m,X-mount.mkdir tmpfs /srv/small
		exportfs -o rw,fsid=7 10.77.0.0/24:/srv/small'
	on 1 mount -o X-mount.mkdir vm2:/srv/small /small
	assert_match "$(as_alice 1 'head -c 3M /dev/urandom >large; ! mosix-run -n vm2 mv large /small && wc -c large' 2>&1)" \
		'No space left on device.*3145728 large'
}

# ---------------------------------------------------------------- caching

in_old() { as_alice 1 "set -e; cd /nfs/alice/old; $1" 2>&1; }
job_in_old() { in_old "mosix-run -L -n vm2 sh -ec '$1' </dev/null"; }

# Prints how many requests vm1 has answered for which a reader waits. The counters lag, so a statfs marks the present.
served() {
	local marks
	marks=$(counted statfs)
	on 2 stat -f /mfs/1/srv >/dev/null
	wait_for 20 has_more statfs "$marks"
	counted 'lookup|getattr|open|opendir|read|readdir|list'
}
counted() { on 1 mosixctl metrics | awk "/^mosix_mfs_requests_total.*\"($1)\"/ { n += \$2 } END { print n + 0 }"; }
has_more() { [ "$(counted "$1")" -gt "$2" ]; }

reads_from_cache() {
	local before
	before=$(served)
	job_in_old 'for file in read/*; do read -r line <$file; test "$line"; : </nfs/public; done' &&
		assert_between $(($(served) - before)) 0 15 requests
}
nfs_cached() { wait_for 180 reads_from_cache; }

nfs_acl_kept() {
	local stranger=(setpriv --reuid 65533 --regid 65533 --clear-groups)
	as_alice 2 'cat /mfs/1/nfs/barred /mfs/1/nfs/public'
	on 2 "${stranger[@]}" cat /mfs/1/nfs/public
	assert_match "$(on 2 "${stranger[@]}" cat /mfs/1/nfs/barred 2>&1)" 'Permission denied'
}

nfs_changes_seen() {
	job_in_old 'cat changed/*; test ! -e changed/new'
	as_alice 2 'cd /srv/export/alice/old/changed; echo a >xaa; mv xab kept; echo b >xab; echo c >new'
	assert_eq "$(job_in_old 'cd changed; cat xaa xab new' | xargs)" "a b c"
	# Input passes a barrier without polling, so only an event can show this change.
	assert_eq "$(in_old '{ until [ -e ../started ]; do sleep 0.2; done; echo d >changed/xad; echo; } |
		mosix-run -L -n vm2 sh -c "cat changed/xad; : >../started; read -r line; cat changed/xad"' | xargs)" "4 d"
	# Only a job's first five seconds rely on the round before its start.
	job_in_old 'sleep 5; cat changed/xae; : >/tmp/has-read; while [ -e /tmp/has-read ]; do sleep 0.2; done
		test "$(cat changed/xae)" = longer' &
	wait_for 60 on 1 test -e /tmp/has-read
	as_alice 2 'echo longer >/srv/export/alice/old/changed/xae'
	on 1 rm /tmp/has-read
	wait $!
}

nfs_cached_files_deleted() {
	job_in_old 'cat gone/* open/*'
	assert_eq "$(in_old '{ until [ -e ../opened ]; do sleep 0.2; done; rm open/xaa; echo; } | mosix-run -L -n vm2 sh -c "
		exec 3<open/xaa; : >../opened; read -r line; test -e open/xaa || echo gone
		exec 4<open/xab; rm open/xab; cat <&3; cat <&4"' | xargs)" "gone 1 2"
	in_old 'rm -r gone'
}

# ---------------------------------------------------------------- a node's own mount

type_in_job() { job_in_old 'stat -f -c %T .'; }
nfs_own_mount() {
	on 2 mount -o X-mount.mkdir 10.77.0.2:/srv/export /nfs
	assert_match "$(type_in_job)" ^fuse
	on 1 sh -c 'printf "[files]\nown_nfs = yes\n" >>/etc/mosix/mosixd.conf && systemctl reload mosixd'
	assert_eq "$(type_in_job)" nfs
	on 2 mount -o remount,bind,ro /nfs
	assert_match "$(type_in_job)" ^fuse
	on 2 mount -o remount,bind,rw /nfs
}

nfs_own_mount_left() {
	assert_eq "$(on_nfs <<-'SH'
		mosix-run -L -n vm2 echo a >log
		job=$(mosix-run -d -n vm2 sh -c 'exec 3>>log 4>lock; flock 4; stat -f -c %T . >&3
			until [ -e ~/unlock ]; do sleep 1; done; exec 4>&-; echo b >&3; rm ~/unlock
			until [ -e go ]; do sleep 1; done; stat -f -c %T . | cut -c -4 >&3')
		until grep -q nfs log; do sleep 0.2; done
		mosixctl migrate -q $job vm1 2>&1 | grep -q unlock; mosixctl unlock $job >/dev/null
		flock -n lock true || echo locked
		mosixctl migrate -q $job vm1 2>/dev/null || echo stays
		: >~/unlock; while [ -e ~/unlock ]; do sleep 0.2; done
		for node in vm1 vm2; do mosixctl migrate -q $job $node; done
		: >go; mosixctl wait $job
		xargs <log
	SH
	)" $'locked\nstays\na nfs b fuse'
}
