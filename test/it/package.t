#!/bin/bash
# Checks the Debian package: apt and dpkg install, upgrade and remove it on nodes where jobs run and /mfs is in use.
# everyday: the Debian package is installed, upgraded under jobs and mounts, removed and purged; /mfs after a boot
# campaign: a cluster of another protocol with running, waiting, parked and saved jobs is upgraded by the manual's steps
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

# newer [SUFFIX]: creates the same package with a higher version, on both nodes
newer() {
	lab sh n1 sh -ec 'cd /root && dpkg-deb -R mosix.deb new && sed -i "s/^Version: .*/&+next$0/" new/DEBIAN/control &&
		dpkg-deb -Znone -b new new.deb >&2 && rm -r new && cat new.deb' "${1:-}" | lab push n2 - /root/new.deb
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
	lab sh n2 sh -ec 'cd /etc/mosix; for f in mosixd.conf mosix.map; do cp $f /root/$f; iconv -t UTF-16 -o $f /root/$f; done'
	for n in n2 n1; do
		pid=$(lab sh $n systemctl show -P MainPID mosixd)
		apt $n install /root/new.deb
		assert_eq "$(lab sh $n dpkg-query -W -f '${Version}' mosix | grep -c next)" 1
		fails [ "$(lab sh $n systemctl show -P MainPID mosixd)" = "$pid" ]
		wait_for 20 old_helpers_are $n ""
	done
	lab sh n2 sh -ec 'cd /etc/mosix; for f in mosixd.conf mosix.map; do cmp $f /root/$f; done'
}

# ---------------------------------------------------------------- upgrade to another protocol

alice() { lab sh -u alice n1 env -C "$job_base/work/across" "$@"; }
state_of() { assert_eq "$(job_field "$1" state) $(job_field "$1" frozen)" "$2 ${3:-false}" "state of $1"; }
is_drained() { lab sh "$1" grep -qx drain /var/lib/mosix/controls; }
helper_pids() { lab sh "$1" pgrep -x 'mosix-(mfs|mfsd|relay|holder)'; }

# counter NAME OPTION...: starts payload/ledger.py as a detached job, in a directory of its own
counter() {
	job_dir "$1"
	lab sh -u alice n1 touch "work/$1/out"
	lab sh -u alice n1 env -C "work/$1" mosix-run -d -J "$1" -o out "${@:2}" ../../payload/ledger.py 4 >"$test_tmp/$1"
	job_goes_on "$1"
}

jobs_of_all_kinds() {
	local n
	for n in n1 n2; do lab sh $n mosixctl balance off; done
	job_dir across
	counter away -n n2
	counter queued -q -n n1 --on-end 'echo ended >>../across/ends'
	counter parked -n n2
	counter frozen -n n1
	alice mosixctl park "$(<"$test_tmp/parked")"
	alice mosixctl freeze "$(<"$test_tmp/frozen")"
	alice mosix-run -q -d -J next --after "$(<"$test_tmp/queued")" sh -c 'echo next >>ends'
	alice mosix-run -d -J locker -n n2 --on-end 'echo unlocked >>ends' \
		flock lock sh -c 'touch locked; until [ -e go ]; do sleep 0.1; done' >"$test_tmp/locker"
	wait_for 20 alice test -e locked
	alice sh -c 'echo removed >input'
	alice mosix-run -d -n n2 sh -c 'exec 3<input; : >opened; while [ -e input ]; do sleep 0.1; done; cat <&3 >>ends'
	wait_for 20 alice test -e opened
	job_dir attached
	job_start attached -n n2 -- 'sh -c "until [ -e ../across/go ]; do sleep 0.1; done
		echo reached | socat -u - UDP4:127.0.0.1:7009"'
}

refuses() { # NODE PACKAGE PATTERN
	local before said
	before=$(lab sh "$1" dpkg-query -W mosix && helper_pids "$1")
	said=$(assert_status 100 apt "$1" install "$2")
	assert_match "$said" "another protocol.*$3"
	assert_eq "$(lab sh "$1" dpkg-query -W mosix && helper_pids "$1")" "$before" "the release and its helpers"
	lab sh "$1" mosixctl status
}

refuses_jobs() { # PACKAGE
	local n
	for n in n1 n2; do refuses $n "$1" "away.*attached.*mosixctl upgrade"; done
	job_goes_on away
}

# called_off COMMAND...: COMMAND prepares the cluster
called_off() {
	local said
	assert_status 1 lab sh -u alice n1 "$@"
	lab sh n1 "$@" --json >"$test_tmp/json" 2>"$test_tmp/named" &
	wait_for 60 grep -q "job $(<"$test_tmp/locker"): .*lock" "$test_tmp/named"
	wait_for 60 state_of away parked
	lab sh n1 pkill -TERM -of mosix-upgrade
	assert_status 143 wait $!
	said=$(python3 -c 'import json, sys; o = json.load(sys.stdin); print(o["ready"], o["waiting"])' <"$test_tmp/json")
	assert_eq "$said" "False 1"
	assert_match "$(<"$test_tmp/named")" "job $(job_id attached): it is not detached.*upgrade end"
	assert_status 1 lab sh n2 "$@" end
	lab sh n1 "$@" end
	job_goes_on away
}

prepared() { # COMMAND...
	local upgrade
	lab sh n1 "$@" >"$test_tmp/said" 2>&1 &
	wait_for 60 grep -q "job $(job_id attached)" "$test_tmp/said"
	assert_status 125 alice mosix-run true
	alice mosix-run -q -d -J tasks --array 1-2 sh -c 'echo task >>ends'
	upgrade=$!
	alice timeout 100 socat -d -d -u UDP4-RECVFROM:7009 - >"$test_tmp/heard" 2>&1 &
	wait_for 20 grep -q receiving "$test_tmp/heard"
	alice touch go
	assert_status 0 wait "$upgrade"
	wait_for 20 grep -x reached "$test_tmp/heard" # the drain has not kept the job from its home
	assert_match "$(<"$test_tmp/said")" 'ready; parked jobs: 5, waiting jobs: 2'
	alice rm input # only its holder has it now
	job_wait attached 20
}

# The holder finds no directory that takes its copy of the removed file.
refuses_unsaved() { # PACKAGE
	lab sh n1 sh -c "chmod o-w /tmp /var/tmp; cd $job_base && chmod u-w . work work/across"
	trap 'lab sh n1 sh -c "chmod o+w /tmp /var/tmp; cd $job_base && chmod u+w . work work/across"' EXIT
	refuses n1 "$1" "across/input \\(deleted\\), of job 1\\.[0-9]+"
}

refuses_writer() { # PACKAGE
	lab sh n2 sh -c 'rm -f /run/close; exec 3>/mfs/n1/srv/written; echo all >&3; until [ -e /run/close ]; do sleep 0.1; done' &
	wait_for 20 lab sh n1 test -s /srv/written
	refuses n1 "$1" "/srv/written, through /mfs"
	refuses n2 "$1" "/srv/written, by process"
	lab sh n2 touch /run/close
	wait $!
}

replaced() { # PACKAGE
	local n before
	for n in n1 n2; do
		before=$(helper_pids $n)
		apt $n install "$1"
		wait_for 20 old_helpers_are $n ""
		assert_eq "$(helper_pids $n | grep -xF "$before")" "" "helpers that have stayed"
		wait_for 20 lab sh $n test -d /mfs/$n/etc
		state_of away parked
		state_of next waiting
	done
	wait_for 20 lab sh n2 grep -x all /mfs/n1/srv/written
}

goes_on() {
	lab sh n1 mosixctl upgrade end
	fails is_drained n1
	fails is_drained n2
	for name in parked frozen; do
		state_of $name parked true
		alice mosixctl continue "$(<"$test_tmp/$name")"
	done
	for name in away queued parked frozen; do
		job=$(<"$test_tmp/$name")
		ledger_ends_well 0
	done
	alice mosixctl wait "$(<"$test_tmp/locker")"
	wait_for 60 ran_once
}
ran_once() { assert_eq "$(alice sort ends | xargs)" "ended next removed task task unlocked"; }

# across PACKAGE COMMAND...: the steps of the manual
across() {
	needed "jobs run, wait and are parked" jobs_of_all_kinds
	try "a package of another protocol refuses to install over jobs" refuses_jobs "$1"
	try "an upgrade names the jobs that it waits for, and can be interrupted and called off" called_off "${@:2}"
	needed "an upgrade holds the queue, refuses new jobs, parks what it can, and waits for the rest" prepared "${@:2}"
	try "the package refuses while a parked job's deleted file cannot be saved" refuses_unsaved "$1"
	try "the package refuses while a program writes through /mfs" refuses_writer "$1"
	needed "the package replaces all helpers, node by node, and /mfs comes back" replaced "$1"
	try "afterwards each job goes on, and runs once" goes_on
}

# The installed programs then seem to be of another protocol.
pretended() {
	local n
	newer later
	lab sh n2 sh -c 'mkdir -p /mfs && mount /mfs'
	for n in n1 n2; do lab sh $n sh -c 'echo 0 >/usr/libexec/mosix/protocol'; done
}

admins_drain_stays() {
	lab sh n1 mosixctl drain n2
	lab sh n1 sh -c 'mosixctl upgrade && mosixctl upgrade end'
	fails is_drained n1
	is_drained n2
	lab sh n1 sh -c 'mosixctl undrain n2 && mosixctl upgrade && mosixctl upgrade end'
	fails is_drained n2
}

left_parked() {
	local id
	id=$(alice mosix-run -d -J torn sh -c 'until [ -e torn ]; do sleep 0.1; done')
	lab sh n1 sh -ec 'mkdir -p /run/shy; printf "%s\n" "#!/bin/sh" "[ \$1 != continue ] && exec /usr/bin/mosixctl \"\$@\"" >/run/shy/mosixctl
		chmod +x /run/shy/mosixctl; PATH=/run/shy:$PATH /usr/libexec/mosix/mosix-upgrade'
	state_of torn parked true
	lab sh n1 mosixctl upgrade end
	alice touch torn
	alice timeout 60 mosixctl wait "$id"
}

node_down_is_named() {
	lab stop n2
	wait_for 30 is_gone n2
	assert_match "$(assert_status 1 lab sh n1 mosixctl upgrade 2>&1)" 'do not answer.*: 2'
	lab sh n1 mosixctl upgrade end
	lab start n2
	wait_for 30 alice mosix-run -n n2 true
}
is_gone() { [[ $(see n1 "$1") =~ left|dead ]]; }

attached_starts_first() {
	local first
	first=$(alice mosix-run -q -d sh -c 'until [ -e first ]; do sleep 0.1; done')
	job_start attached -q --after "$first" -- true
	assert_match "$(assert_status 1 lab sh n1 mosixctl upgrade --no-wait 2>&1)" "job $(job_id attached): it is waiting"
	fails is_drained n1
	alice touch first
	job_wait attached 20
	lab sh n1 rm -r "$job_base/work/across"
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
needed "the nodes seem to have another protocol" pretended
across /root/new.deb mosixctl upgrade
try "a node that was drained before an upgrade stays so" admins_drain_stays
try "the end of an upgrade continues a job that its beginning could not" left_parked
try "an upgrade names a node that is down, and ends without it" node_down_is_named
try "an upgrade lets a waiting job that is not detached start first" attached_starts_first
try "/mfs is there after a boot, and stays when mosixd is restarted or stopped" booted
try "removing the package from a node moves its guest away" removed
try "removing the package from a job's home kills the job" removed_at_home
try "a purge keeps the map, the keys, a changed configuration and what is mounted in its folders" purged

# ---------------------------------------------------------------- a real release of another protocol
campaign || exit 0
old_commit=8b388e0
git -c safe.directory="*" -C "$test_dir/../.." cat-file -e $old_commit 2>/dev/null || {
	echo "# SKIP the upgrade from an earlier release: this checkout has no history"
	exit 0
}
old_dir=${MOSIX_LAB_CACHE:-/var/cache/mosix-lab}/releases/$old_commit

old_package() {
	assert_eq "$("$test_dir/../lab/mkrelease" $old_commit)" "$old_dir"
	"$old_dir/test/lab/mkpackage" >"$test_tmp/old_package"
}

old_nodes() {
	local n
	for n in n1 n2; do
		lab sh $n sed -i /exclude/d /etc/dpkg/dpkg.cfg.d/99mmdebstrap
		lab push $n "$package" /root/mosix.deb
		lab push $n "$(tail -n 1 "$test_tmp/old_package")" /root/old.deb
		apt $n install /root/old.deb
		lab sh $n sh -ec 'mkdir -p /mfs; mount -t mfs mosix /mfs
			dpkg-deb --fsys-tarfile /root/mosix.deb | tar -xO ./usr/libexec/mosix/mosix-upgrade >/srv/mosix-upgrade'
	done
	wait_for 20 lab sh n1 test -d /mfs/n2/etc
	wait_for 20 lab sh n1 mosix-run -n n2 true
}

needed "the earlier release is built" old_package
lab down
lab_command=$old_dir/test/lab/lab
lab_need 2 --writable-usr
needed "the nodes run it" old_nodes
needed "it saves a job with its own network" series_saved --net
across /root/mosix.deb bash /srv/mosix-upgrade
try "its checkpoint is restored, and the job moves" series_restored
try "mosixctl check finds no old code" has_no_findings upgrade
