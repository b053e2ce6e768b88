#!/bin/bash
# Checks the Debian package: apt and dpkg install, upgrade and remove it on nodes where jobs run and /mfs is in use.
# everyday: the Debian package is installed, upgraded under jobs and mounts, removed and purged; /mfs after a boot
# campaign: a working cluster is upgraded from each old release: versions rise, helpers are replaced, checkpoints restore
# time limit: 1800 s
# shellcheck source=test/it/lib.sh
. "${0%/*}/lib.sh"
# shellcheck source=test/it/jobs.sh
. "${0%/*}/jobs.sh"
# shellcheck source=test/it/ledger.sh
. "${0%/*}/ledger.sh"
# shellcheck source=test/it/upgrade.sh
. "${0%/*}/upgrade.sh"
# shellcheck source=test/web/browser.sh
. "${0%/*}/../web/browser.sh"
[[ ! ${LAB_MESON_ARGS:-} =~ sanitize ]] || skip "packages have no sanitizers"
fstab='mosix /mfs mfs _netdev,nofail,x-systemd.after=mosixd.service,x-systemd.wants=mosixd.service 0 0'

# needed NAME FUNCTION: like try, but ends the file if a step has failed
needed() {
	try "$@"
	[ "$steps_failed" = 0 ] || exit 1
}

made() { "$test_dir/../lab/mkpackage" >"$test_tmp/made"; }
needed "the package builds" made
package=$(tail -n 1 "$test_tmp/made")
lab_need 2 --writable-usr --no-start

# plain: removes MOSIX from the nodes but keeps the cluster's map and key; makes dpkg install documentation too
plain() {
	local n
	lab root sh -c 'cd /install && find . ! -type d -printf "/%P\n"' >"$test_tmp/files"
	for n in n1 n2; do
		lab sh $n sh -ec 'systemctl stop mosixd; dpkg --purge mosix; xargs -d "\n" rm -f
			rm -rf /usr/libexec/mosix /usr/lib/mosix
			sed -i /exclude/d /etc/dpkg/dpkg.cfg.d/*
			systemctl daemon-reload' <"$test_tmp/files"
		lab push $n "$package" /root/mosix.deb
	done
}
needed "MOSIX is removed from the nodes" plain

# Checks installation without a package, by meson install.
meson_install_keeps_files() {
	lab root bash -ec 'export DESTDIR=/tmp/new
		mkdir -p /tmp/new/etc/mosix && cd /tmp/new/etc/mosix && tee mosixd.conf mosix.map cluster.key <<<mine
		meson install -C /build --no-rebuild --quiet
		[ "$(cat ./*)" = "$(printf "mine\nmine\nmine")" ] && [ -x /tmp/new/usr/sbin/mosixd ]'
}
try "meson install keeps what is in /etc/mosix" meson_install_keeps_files

# newer: creates the same package with a higher version, on both nodes
newer() {
	lab sh n1 sh -ec 'cd /root && dpkg-deb -R mosix.deb new && sed -i "s/^Version: .*/&+next/" new/DEBIAN/control &&
		dpkg-deb -Znone -b new new.deb >&2 && rm -r new && cat new.deb' | lab push n2 - /root/new.deb
}

apt() { # NODE APT-ARGUMENT...
	lab sh "$1" env DEBIAN_FRONTEND=noninteractive apt-get -qy "${@:2}" 2>&1 </dev/null
}

# ---------------------------------------------------------------- installation

installed() {
	local before
	before=$(lab sh n2 sh -c 'printf "[guests]\nmax = 7\n" >>/etc/mosix/mosixd.conf; sha256sum /etc/mosix/*')
	lab sh n1 mv /etc/mosix /root/mosix
	assert_match "$(apt n1 install /root/mosix.deb)" 'Next, .*mosixctl init'
	lab sh n1 sh -c 'diff /usr/share/mosix/mosixd.conf /etc/mosix/mosixd.conf && cp /root/mosix/* /etc/mosix'
	assert_match "$(apt n2 install /root/mosix.deb)" 'kept.*systemctl enable --now mosixd'
	assert_eq "$(lab sh n2 sha256sum -c - <<<"$before" | grep -vc 'OK$')" 0 "what changed in /etc/mosix"
	fails lab sh n1 systemctl is-active mosixd
	lab sh n1 mosixctl config check
}

started() {
	local n
	for n in n1 n2; do
		lab sh $n sh -ec 'echo "$1" >>/etc/fstab; systemctl enable remote-fs.target; systemctl enable --now mosixd' \
			sh "$fstab"
	done
	lab sh n1 mkdir -p /mfs
	lab sh n1 mount /mfs
	wait_for 20 lab sh n1 test -d /mfs/n2/etc
	wait_for 20 lab sh n1 mosix-run -n n2 true
}

slurm_on_path() {
	fails lab sh n1 sh -c 'command -v sbatch'
	lab push n1 "${package/mosix_/mosix-slurm_}" /root/mosix-slurm.deb
	apt n1 install /root/mosix-slurm.deb
	lab sh -u alice n1 sbatch --wait -o slurm.out -w n2 --wrap 'srun hostname'
	assert_eq "$(lab sh -u alice n1 cat slurm.out)" n2
	lab sh n1 test -e /usr/share/man/man1/sbatch.1.gz
	apt n1 purge mosix-slurm
}

page_works() {
	browser_start "$test_tmp"
	page open "$(web_start alice)"
	page sees '[aria-label=n2] .pill' alive
	page click 'nav a:text("Manual")'
	page sees dt 'mosix-run(1)'
	web_stop
}

booted() {
	lab stop n1
	lab start n1
	wait_for 20 lab sh n1 test -d /mfs/n2/etc
	lab sh n1 systemctl restart mosixd
	lab sh n1 test -d /mfs/n2/etc
	lab sh n1 systemctl stop mosixd
	lab sh n1 test -d /mfs/n2/etc
	lab sh n1 systemctl start mosixd
	lab sh n1 findmnt -n /mfs
}

# ---------------------------------------------------------------- upgrade

# This job writes a chain of checksums, and at its end verifies that the file has all of them.
cat >"$test_tmp/chain.py" <<'END'
import hashlib, os
sums, last = [], b""
with open("chain", "w+") as f:
    while not os.path.exists("stop"):
        for _ in range(20000):
            last = hashlib.sha256(last).digest()
        sums.append(last.hex())
        print(last.hex(), file=f, flush=True)
    f.seek(0)
    assert f.read().split() == sums
END

# with_users COMMAND...: runs COMMAND and checks that it disturbs none of these: a computing job that moves before and
# after, mosix-run on a terminal, and a process on n1 that reads a file through /mfs
with_users() {
	local terminal reader mount n
	for n in n1 n2; do lab sh $n mosixctl balance off; done # apt's load would send the job away
	lab sh -u alice n1 mkdir -p work
	job_dir chain
	lab push n1 "$test_tmp/chain.py" "$job_base/work/chain.py"
	job_start chain -n n2 -- "python3 ../chain.py"
	round_trip

	rm -f "$test_tmp/keys"
	mkfifo "$test_tmp/keys"
	lab sh -t -u alice n1 mosix-run -n n2 sh -c 'tty; while read -r line; do echo "got $line"; done' \
		<"$test_tmp/keys" >"$test_tmp/screen" &
	terminal=$!
	exec {keys}>"$test_tmp/keys"
	echo before >&"$keys"
	wait_for 20 grep -q 'got before' "$test_tmp/screen"

	lab sh n2 sh -c 'echo there >/srv/file'
	lab sh n1 sh -c 'rm -f /run/go; cd /mfs/n2/srv && exec 3<file && touch /run/open &&
		while [ ! -e /run/go ]; do sleep 0.1; done; cat - file <&3' >"$test_tmp/read" &
	reader=$!
	wait_for 20 lab sh n1 test -e /run/open
	mount=$(lab sh n1 findmnt -no ID /mfs)

	"$@"

	assert_eq "$(lab sh n1 findmnt -no ID /mfs)" "$mount" "the mount"
	lab sh n1 touch /run/go
	assert_status 0 wait "$reader"
	assert_eq "$(cat "$test_tmp/read")" $'there\nthere' "what was read through /mfs"
	echo after >&"$keys"
	wait_for 20 grep -q 'got after' "$test_tmp/screen"
	exec {keys}>&-
	assert_status 0 wait "$terminal"
	assert_match "$(cat "$test_tmp/screen")" /dev/pts/
	round_trip
	lab sh -u alice n1 touch work/chain/stop
	job_wait chain 20
}

round_trip() {
	wait_for 20 job_worked chain n2
	job_move chain n1
	job_move chain n2
}

holds_only_changes() { assert_between "$(here stat -L -c %s saved)" 1 $((12 << 20)) "bytes of the last checkpoint"; }

# series_saved OPTION...: saves a detached job with a deleted file in a series of checkpoints, and kills it
series_saved() {
	lab sh -u alice n1 mkdir -p work payload
	lab push n1 "$test_dir/../payload/ledger.py" "$job_base/payload/ledger.py"
	ledger_start 24 -n n2 --checkpoint-every 1 --checkpoint-file saved "$@"
	next_checkpoint
	wait_for 30 holds_only_changes # one that follows the job's growth is complete
	kill_job
	holds_only_changes
	echo "$name $job" >"$test_tmp/series"
}

series_restored() {
	read -r name job <"$test_tmp/series"
	assert_status 137 here mosixctl wait "$job"
	here mosixctl checkpoint --verify saved
	assert_match "$(here mosixctl checkpoint --info saved)" 'ledger.py 24.*libc'
	job=$(here mosix-run -d -n n1 --restore saved)
	job_move "$name" n2
	ledger_ends_well 1
}

upgraded() {
	local n pid
	newer
	for n in n2 n1; do
		pid=$(lab sh $n systemctl show -P MainPID mosixd)
		apt $n install /root/new.deb
		assert_eq "$(lab sh $n dpkg-query -W -f '${Version}' mosix | grep -c next)" 1
		fails [ "$(lab sh $n systemctl show -P MainPID mosixd)" = "$pid" ]
		wait_for 20 old_helpers_are $n ""
	done
}

# ---------------------------------------------------------------- removal

# left NODE: lists the remaining files of MOSIX, whether dpkg or the programs created them
left() {
	lab sh "$1" sh -c 'sed -i /mfs/d /etc/fstab; systemctl daemon-reload
		find / /usr /run /dev/shm -xdev \( -path /.usr -o -path /root \) -prune -o \
			\( -name "*mosix*" -o -name "mfs*" -o -name "mount.*mfs*" \) -prune -print' | grep -v mosix-lab | sort
}

# The guest on n2 continues on another node, and the cluster knows that n2 has left.
removed() {
	job_dir guest
	job_start guest -n n2 -- 'sh -c "until [ -e stop ]; do sleep 0.1; done"'
	apt n2 remove mosix
	# dpkg and its helpers keep a record of what a purge must remove.
	assert_eq "$(left n2 | grep -v deb-systemd-helper)" $'/etc/mosix\n/etc/needrestart/conf.d/mosix.conf\n/etc/pam.d/mosix\n/var/lib/dpkg/info/mosix.list\n/var/lib/dpkg/info/mosix.postrm\n/var/lib/mosix'
	assert_eq "$(lab sh n2 sh -c 'systemctl list-units --all --no-legend "*mfs*" "*mosix*"; pgrep -l mosix; findmnt -t fuse.mfs')" ""
	assert_eq "$(job_field guest node)" 1
	lab sh -u alice n1 touch work/guest/stop
	job_wait guest 20
}

removed_at_home() {
	local status=0
	lab sh -u alice n1 mosix-run -n n1 --scratch sleep 1000 >"$test_tmp/job" 2>&1 &
	wait_for 10 job_id sleep
	wait_for 10 lab sh n1 test -e /var/lib/mosix/reserve/0
	apt n1 remove mosix
	wait $! || status=$?
	assert_eq $status 137
}

scratch=/var/spool/mosix/mosix-scratch

purged() {
	local n
	lab sh n2 sh -ec "mkdir -p /srv/data $scratch/lent; touch /srv/data/kept; mount --bind /srv/data $scratch/lent"
	for n in n1 n2; do
		assert_match "$(apt $n purge mosix)" 'still in /etc/mosix'
		lab sh $n sh -c 'cd /etc/mosix && ls cluster.key mosix.map'
	done
	lab sh n2 sh -ec "umount $scratch/lent; rm -r /srv/data/kept /var/spool/mosix"
	assert_eq "$(left n2)" /etc/mosix
	# The home of a checkpoint keeps its key.
	assert_eq "$(left n1)" $'/etc/mosix\n/var/lib/mosix'
	assert_eq "$(lab sh n1 ls -A /var/lib/mosix)" checkpoint.key
	# A changed configuration stays too; an unchanged one is removed.
	lab sh n2 grep -x 'max = 7' /etc/mosix/mosixd.conf
	fails lab sh n1 test -e /etc/mosix/mosixd.conf
}

needed "installation prints the next steps and keeps the files in /etc/mosix" installed
needed "mosixd starts by hand, and /mfs can be mounted" started
try "the web page and its manual work from the package" page_works
try "the package mosix-slurm puts Slurm's commands on the PATH" slurm_on_path
needed "a job is saved" series_saved
needed "an upgrade replaces the helpers, and disturbs neither jobs nor mounts" with_users upgraded
try "a checkpoint from before the upgrade is restored, and the job moves" series_restored
try "/mfs is there after a boot, and stays when mosixd is restarted or stopped" booted
try "removing the package from a node moves its guest away" removed
try "removing the package from a job's home kills the job" removed_at_home
try "a purge keeps the map, the keys, a changed configuration and what is mounted in its folders" purged

# ---------------------------------------------------------------- old releases
campaign || exit 0
# VERSION:COMMIT, the oldest first
releases=(0.1.0:96bdc95 0.2.0:af9d0f1 0.3.0:e7d3143 0.4.0:5eaa557 0.5.0:48f59e1 0.6.0:fdb0bf9 0.7.0:a2daad5
	0.8.0:5ce0308 0.9.0:8b388e0 0.9.1:87c2be3)
git -c safe.directory="*" -C "$test_dir/../.." cat-file -e "${releases[0]#*:}" 2>/dev/null || {
	echo "# SKIP upgrades from old versions: this checkout has no history"
	exit 0
}

# old_is_since VERSION: succeeds if the old release is VERSION or a later one
old_is_since() { printf '%s\n' "$1" "$old" | sort --check=quiet --version-sort; }

old_version() {
	assert_eq "$("$test_dir/../lab/mkrelease" "$old_commit")" "$old_dir"
	! old_is_since 0.2.0 || "$old_dir/test/lab/mkpackage" >"$test_tmp/old_package"
}

# Release 0.1.0 had no package, so its nodes keep what meson has installed.
old_nodes() {
	local n
	for n in n1 n2; do
		lab sh $n sed -i /exclude/d /etc/dpkg/dpkg.cfg.d/99mmdebstrap
		lab push $n "$package" /root/mosix.deb
		fails lab sh $n dpkg -s mosix
		if old_is_since 0.2.0; then
			lab push $n "$(tail -n 1 "$test_tmp/old_package")" /root/old.deb
			apt $n install /root/old.deb
		fi
		test_number replacement/seconds 1 $n
	done
	lab sh n1 sh -c 'mkdir -p /mfs && mount -t mfs mosix /mfs'
	wait_for 20 lab sh n1 test -d /mfs/n2/etc
	wait_for 20 lab sh n1 mosix-run -n n2 true
}

installed_version() { lab sh "$1" mosixd --version | cut -d ' ' -f 2; } # NODE

# knows_versions NODE: checks that NODE lists the version that is installed on each node
knows_versions() {
	assert_eq "$(lab sh "$1" mosixctl nodes --json | python3 -c '
import json, sys
print(*[n["version"] for n in json.load(sys.stdin)["nodes"]])')" "$(installed_version n1) $(installed_version n2)"
}

to_package() { # NODE
	local before said version
	before=$(lab sh "$1" sha256sum /etc/mosix/mosixd.conf /usr/sbin/mosixd)
	said=$(apt "$1" install /root/mosix.deb)
	! old_is_since 0.2.0 || assert_match "$said" '1 upgraded'
	assert_eq "$(lab sh "$1" sha256sum -c - <<<"$before" 2>/dev/null)" $'/etc/mosix/mosixd.conf: OK\n/usr/sbin/mosixd: FAILED'
	lab sh "$1" sh -c '[ "/proc/$(systemctl show -P MainPID mosixd)/exe" -ef /usr/sbin/mosixd ]'

	version=$(lab sh "$1" dpkg-query -W -f '${Version}' mosix)
	assert_status 0 lab sh "$1" dpkg --compare-versions "$version" gt "$old"
	assert_eq "$(installed_version "$1")" "$version" "the version of mosixd"
	wait_for 20 knows_versions n1
	wait_for 20 knows_versions n2
}

to_new_helpers() { # NODE
	to_package "$1"
	wait_for 30 old_helpers_are "$1" ""
}

# On n2 the successor of mosix-mfs must do without resent requests, in builds with fail points.
first_node() {
	test_number mfs/kernel 6012057 n2
	with_users to_new_helpers n2
	lab sh n2 rm /run/mosix-fail/mfs.kernel
}

# A process on n2 has a lock and a deleted file on n1. A server before 0.3.0 can pass on only the file.
second_node() {
	local user
	lab sh n2 sh -ec 'cd /run/mosix/mfs/1/srv; exec 3>>nameless 4<nameless 5>locked; echo before >&3; rm nameless
		flock 5; touch /run/locked; until [ -e /run/unlock ]; do sleep 0.1; done; exec 5>&-
		until [ -e /run/finish ]; do sleep 0.1; done; echo after >&3; cat <&4' >"$test_tmp/nameless" &
	user=$!
	wait_for 10 lab sh n2 test -e /run/locked
	to_package n1
	if old_is_since 0.3.0; then
		wait_for 30 old_helpers_are n1 ""
	else
		wait_for 30 has_finding upgrade 'problem: mosix-mfsd on n1 .*holds a lock on /srv/locked'
	fi
	fails lab sh n1 flock -n /srv/locked true
	lab sh n2 touch /run/unlock
	wait_for 30 old_helpers_are n1 ""
	lab sh n2 touch /run/finish
	wait $user
	assert_eq "$(cat "$test_tmp/nameless")" $'before\nafter'
	lab sh n1 sh -c 'echo "/srv * ro" >/etc/mosix/exports && systemctl reload mosixd'
	wait_for 10 fails lab sh n2 touch /run/mosix/mfs/1/srv/new
	lab sh n1 ls /mfs/n2/etc/hostname
	has_no_findings upgrade
	lab sh n1 sh -c 'rm /etc/mosix/exports && systemctl reload mosixd'
	wait_for 10 lab sh n2 touch /run/mosix/mfs/1/srv/new
}

# The connection keeps the old relay of n2 from exiting by itself.
first_node_with_network() {
	lab sh -u alice n1 mkdir -p work
	echo_start n2
	first_node
	echo_end
}

# Saves a job with threads, children and pipes.
old_file_saved() {
	payload_install
	name=allsorts
	job_dir $name
	job_start $name -n n2 -- "../../payload/allsorts 1000000"
	job=$(job_id $name)
	job_goes_on $name
	wait_for 20 here mosixctl checkpoint "$job" saved
	wait_for 20 job_more_lines $name $(($(job_lines $name) + 30))
	here mosixctl kill "$job"
	wait_for 20 job_ended $name
}

# The restored job repeats the lines that it wrote after its checkpoint.
old_file_restored() {
	name=allsorts
	here sh -c 'mosix-run -n n2 --restore saved | head -n 20 >again'
	assert_eq "$(here sh -c 'tail -n +2 out | grep -Fxf again')" "$(here cat again)"
	assert_eq "$(here grep -c . again)" 20
}

old_state_made() {
	lab sh -u alice n1 mosix-run -d -n n2 --scratch sh -c 'cd $TMPDIR; touch kept; until [ -e ~/go ]; do sleep 0.1; done; rm kept' \
		>"$test_tmp/scratch_job"
	wait_for 20 lab sh n2 sh -c "test -e $scratch/*/kept"
	# apt may unpack many packages before it restarts mosixd. Some guests have been started ahead.
	lab sh n2 sh -c 'dpkg-deb --fsys-tarfile /root/mosix.deb | tar -C / -x ./usr/libexec/mosix/mosix-guest'
	for _ in 1 2 3 4; do lab sh -u alice n1 mosix-run -n n2 --scratch true; done
	lab sh n2 mkdir $scratch/1-9999.1
	lab sh n1 sh -ec 'mkdir -p /var/lib/mosix/lost-copies/7; ln -s lost /var/lib/mosix/lost-copies/7/9999'
}

scratch_has() { assert_eq "$(lab sh n2 find $scratch -mindepth 1 -maxdepth 1 ! -name gone | wc -l)" "$1" "scratch folders"; }
old_scratch_kept() {
	wait_for 20 scratch_has 1
	lab sh -u alice n1 sh -c 'touch go; mosixctl wait "$0"' "$(<"$test_tmp/scratch_job")"
	wait_for 20 scratch_has 0
}

in_new_cgroup() { # NODE
	assert_match "$(lab sh -u alice n1 mosix-run -n "$1" cat /proc/self/cgroup </dev/null)" 0::/mosix-jobs.service/jobs/
}
new_cgroups() { for n in n1 n2; do wait_for 30 in_new_cgroup $n; done; }

for release in "${releases[@]}"; do
	[[ $release =~ ^(${RELEASES:-.}) ]] || continue
	old=${release%:*} old_commit=${release#*:}
	old_dir=${MOSIX_LAB_CACHE:-/var/cache/mosix-lab}/releases/$old_commit
	needed "version $old is built" old_version
	lab down
	lab_command=$old_dir/test/lab/lab
	lab_need 2 --writable-usr
	needed "the nodes run version $old" old_nodes
	step=first_node
	if old_is_since 0.2.0; then
		needed "version $old saves a job in one file" old_file_saved
		needed "version $old saves a job with its own network in a series" series_saved --net
		step=first_node_with_network
	fi
	! old_is_since 0.9.0 || needed "version $old has scratch folders and a lost copy" old_state_made
	needed "one node is upgraded from $old while jobs and mounts are in use" $step
	! old_is_since 0.9.0 || try "a scratch folder stays until its job ends" old_scratch_kept
	needed "the other is upgraded, and its mosix-mfsd loses neither a lock nor a deleted file" second_node
	! old_is_since 0.9.0 || try "the lost copy stays known" lab sh n1 test -L /run/mosix/lost-copies/7/9999
	try "once the jobs of $old have gone, new ones run in mosix-jobs.service" new_cgroups
	old_is_since 0.2.0 || continue
	try "a job's record and a series of checkpoints of $old are read, and the restored job moves" series_restored
	try "threads, children and pipes continue from a checkpoint of $old" old_file_restored
done
