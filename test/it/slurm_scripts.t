#!/bin/bash
# Runs the batch scripts in slurm/scripts on Debian's Slurm and on MOSIX. SCRIPTS='array*' picks some.
# campaign: batch scripts give the same files, states and exit codes on Slurm and on MOSIX
# time limit: 900 s
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
campaign || skip "only in the campaign"
layer=$("$test_dir/../lab/mkqueues" | tail -n 1)
lab_need 3 --cpu 200 --layer "$layer"
on_exit 'lab down'

slurm_is_idle() { [ "$(lab sh n1 sinfo -h -t idle -o %D)" = 3 ]; }

# Slurm needs a shared folder, which /mfs provides.
start_slurm() {
	local node
	lab sh n1 rm -rf /srv/slurm /home/alice/mosix /home/alice/slurm
	lab push n1 "$test_dir/slurm" /srv/slurm
	for node in n1 n2 n3; do
		lab sh $node sh -ec 'mkdir -p /etc/slurm /var/lib/slurm/spool /etc/munge /run/munge /var/lib/munge /mfs
			mountpoint -q /mfs || mount -t mfs mosix /mfs
			cat >/etc/slurm/slurm.conf
			echo CgroupPlugin=disabled >/etc/slurm/cgroup.conf
			(umask 077; echo "$0" >/srv/munge.key)
			systemd-run -q --collect munged -F -f --key-file /srv/munge.key' "$test_tmp$test_tmp" <"$test_dir/slurm/slurm.conf"
		wait_for 10 lab sh $node test -S /run/munge/munge.socket.2
		wait_for 20 lab sh $node test -d /mfs/n1/home
	done
	for node in n2 n3; do lab sh $node ln -sfn /mfs/n1/home/alice/slurm /home/alice/slurm; done
	lab sh n1 systemd-run -q --collect slurmctld -D -c
	each_node_up systemd-run -q --collect slurmd -D -c
	wait_for 30 slurm_is_idle
}
try_or_end "Slurm starts" start_slurm

run_scripts() { # PATH FOLDER
	lab sh -x -u alice n1 env PATH="$1" bash -c 'timeout 800 /srv/slurm/run-scripts "$0" /srv/slurm/scripts/$1.sbatch' \
		"$2" "${SCRIPTS:-*}" </dev/null
}
run_both() {
	run_scripts /usr/bin /home/alice/slurm >"$test_tmp/slurm" &
	run_scripts /usr/lib/mosix/slurm:/usr/bin /home/alice/mosix >"$test_tmp/mosix"
	wait $!
}
try_or_end "the scripts run on both" run_both

is_same() {
	grep -q "^$1: " "$test_tmp/slurm"
	diff -U 20 --label Slurm --label MOSIX <(grep "^$1: " "$test_tmp/slurm") <(grep "^$1: " "$test_tmp/mosix")
}
# shellcheck disable=SC2231
for script in "$test_dir"/slurm/scripts/${SCRIPTS:-*}.sbatch; do
	script=$(basename "$script" .sbatch)
	try "$script" is_same "$script"
done
