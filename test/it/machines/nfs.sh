# shellcheck shell=bash
# nfs.sh - steps in a private directory that vm1 mounts from vm2 by NFS, with root_squash. Needs machines.sh.
# shellcheck disable=SC2016

nfs_mounted() {
	on 2 sh -ec 'install -d -m 700 -o alice /srv/export/alice
		echo "/srv/export vm1(rw,async,root_squash,no_subtree_check)" >/etc/exports
		nfsconf --set nfsd grace-time 10
		systemctl start nfs-server'
	on 1 mount -o X-mount.mkdir vm2:/srv/export /nfs
	fails on 1 ls /nfs/alice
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
		: >go; mosixctl wait $(mosix-run -d -n vm1 --restore saved)
		xargs <log; ls -A | xargs
	SH
	)" $'a b\ngo log program saved'
}
