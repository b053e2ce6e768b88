# shellcheck shell=bash disable=SC2154,SC2016
# rivals.sh - GNU parallel and Slurm for test/bench/queue. Each has a function to start, to run and to stop it.

# A writable /usr would not be sealed. So only what runs under /opt/rivals/run sees the rivals' files in /usr.
rivals_install() {
	local node layer
	layer=$("$bench_dir/../lab/mkqueues")
	for node in "${nodes[@]}"; do
		! lab sh "$node" test -x /opt/rivals/run || continue
		tar -C "$layer" -c usr etc/alternatives | lab sh "$node" sh -ec '
			mkdir -p /opt/rivals; tar -C /opt/rivals -x; cp -a /opt/rivals/etc/alternatives /etc'
		lab sh "$node" sh -ec 'cat >$0; chmod +x $0' /opt/rivals/run <<-'EOF'
			#!/bin/sh
			exec unshare -m sh -ec 'mount -t overlay rivals -o lowerdir=/opt/rivals/usr:/usr /usr; exec "$@"' sh "$@"
		EOF
	done
}

rival_seconds() { # SCRIPT: like seconds
	lab sh n1 /opt/rivals/run runuser -u alice -- bash -c "cd ~/queue; TIMEFORMAT=%R; { time { $1; } 2>&3; } 3>&2 2>&1"
}

# All jobs of a node share one ssh connection, which is open before the clock starts. Jobs on n1 need no ssh.
parallel_start() {
	local node
	rivals_install
	for node in "${nodes[@]:1}"; do
		bench_ssh n1 "$node"
		lab sh "$node" sh -ec 'cp -r /root/.ssh ~alice; chown -R alice: ~alice/.ssh'
	done
	lab sh n1 sh -ec 'cp -r /root/.ssh ~alice; cat >~alice/.ssh/config; chown -R alice: ~alice/.ssh' <<-'EOF'
		ControlPath ~/.ssh/shared-%h
	EOF
	for node in "${nodes[@]:1}"; do as_user "ssh -MNf $node </dev/null &>/dev/null"; done
}

parallel_run() { rival_seconds "parallel -j $slots -S :$(printf ,%s "${nodes[@]:1}") <lines >out/all"; }
parallel_stop() { as_user "for node in ${nodes[*]:1}; do ssh -q -O exit \$node; done"; }

slurm_is_idle() { [ "$(lab sh n1 /opt/rivals/run sinfo -h -t idle -o %D 2>/dev/null)" = "${#nodes[@]}" ]; }
rival_service() { lab sh "$1" systemd-run -q --collect -u "rival-$2" /opt/rivals/run "${@:2}"; } # NODE COMMAND...

slurm_start() {
	local node key
	rivals_install
	key=$(head -c 48 /dev/urandom | base64)
	for node in "${nodes[@]}"; do
		sed "s/@NODES@/${#nodes[@]}/; s/@SLOTS@/$slots/" "$bench_dir/queue.d/slurm.conf" | lab sh "$node" sh -ec '
			mkdir -p /etc/slurm /var/lib/slurm/spool /etc/munge /run/munge /var/lib/munge
			cat >/etc/slurm/slurm.conf
			echo CgroupPlugin=disabled >/etc/slurm/cgroup.conf
			umask 077; echo "$0" >/etc/munge/munge.key' "$key"
		rival_service "$node" munged -F --num-threads 10
		await 30 lab sh "$node" test -S /run/munge/munge.socket.2
	done
	rival_service n1 slurmctld -D -c
	for node in "${nodes[@]}"; do rival_service "$node" slurmd -D -c; done
	await 60 slurm_is_idle
}

# One job array, whose output stays on each node's own disk. "sbatch --wait" would notice the end up to 32 s late.
slurm_run() {
	printf '#!/bin/sh\n%s; echo done $SLURM_ARRAY_TASK_ID\n' "$work" | as_user 'cat >task'
	rival_seconds "sbatch -Q --array 1-$1 -o out/%a task"' && while [ -n "$(squeue -h -o %i)" ]; do sleep 0.5; done'
}

slurm_stop() {
	local node
	for node in "${nodes[@]}"; do lab sh "$node" sh -c 'systemctl stop "rival-slurm*"; systemctl stop rival-munged'; done
}
