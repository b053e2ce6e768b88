#!/bin/bash
# Runs Debian's Open MPI 5 and MPICH, and conda-forge's Open MPI 4. Only n1 has them.
# campaign: Open MPI 4 and 5 and MPICH compute on three nodes, with --nodes and by mosix-rsh alone
# time limit: 600 s
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
. "$test_dir/mpi.sh"
layer=$("$test_dir/../lab/mkparallel" mpi) || exit 1
older=$("$test_dir/../lab/mkopenmpi") || [ $? = 77 ] || exit 1
on_exit 'lab down'
lab_need 3 --writable-usr
. "$test_dir/queue.sh"

prepare() {
	tar -C "$layer" -c usr etc/alternatives etc/openmpi | lab sh -x n1 sh -c 'tar -C / -xP && ldconfig'
	lab sh n1 sh -c 'printf "127.0.0.1 localhost\n127.0.1.1 n1\n%s\n" "$(grep -w "n[23]" /etc/hosts)" >/etc/hosts'
	each_node_up mosix-run -h --net true # leaves the device mosix0
	ranks_source | here tee ranks.c >/dev/null
	here mpicc.openmpi -o openmpi ranks.c
	here mpicc.mpich -o mpich ranks.c
	[ -n "$older" ] || return 0
	tar -C "$older" -c usr | lab sh -x n1 tar -C / -xP
	lab sh n1 sh -c 'printf "#!/bin/sh\nexec /usr/lib/openmpi/bin/mpirun \"\$@\"\n" | install /dev/stdin /usr/bin/mpirun.openmpi4'
	here env OMPI_CC=gcc /usr/lib/openmpi/bin/mpicc -o openmpi4 ranks.c
}
try_or_end "n1 has the MPIs and Debian's 127.0.1.1 in /etc/hosts; all nodes have mosix0" prepare

example() { # MPI PATTERN
	local example
	example=$(grep "^mpirun.*$2" "$test_dir/../../man/mosix-rsh.1.scd")
	here cp "$1" a.out
	assert_eq "$(here timeout -k 5 120 sh -c "mpirun.$1 ${example#mpirun }" </dev/null | xargs)" \
		"n1:15 n1:15 n2:15 n2:15 n3:15 n3:15"
}
try "without the queue, Open MPI computes on three nodes" example openmpi --mca
try "... and so does MPICH" example mpich -launcher

# ranks_on EACH NODE...: prints what the program must print
ranks_on() {
	local node count=$(($1 * ($# - 1)))
	for node in "${@:2}"; do seq "$1" | sed "s/.*/$node:$((count * (count - 1) / 2))/"; done
}
queued() { here mosix-run -q --time-limit 120s "$@" | sort; }
# as_sbatch NODES COMMAND...: runs COMMAND with Slurm's variables, and with an srun that fails
as_sbatch() {
	here sh -c 'mkdir -p bin && ln -sf /bin/false bin/srun'
	here env PATH=/home/alice/queue/bin:/usr/bin:/bin SLURM_JOB{_ID,ID}=7 SLURM_{JOB_,}NODELIST="n[1-$1]" SLURM_NODEID=0 \
		SLURM_{JOB_NUM_,N}NODES="$1" SLURM_NTASKS="$1" SLURM_TASKS_PER_NODE="1(x$1)" "${@:2}" | sort
}

three_nodes() { # MPI
	assert_eq "$(queued --nodes 3 --cpus "$cpus" "mpirun.$1" "./$1")" "$(ranks_on "$cpus" n1 n2 n3)"
	assert_eq "$(as_sbatch 3 mosix-run -q --time-limit 120s --nodes 3 "mpirun.$1" "./$1")" "$(ranks_on 1 n1 n2 n3)"
}

one_node() { # MPI
	local allowed='grep Cpus_allowed_list /proc/self/status'
	requires "needs two CPUs" test "$cpus" -ge 2
	assert_eq "$(queued --resident -n n2 --cpus 2 "mpirun.$1" "./$1")" "$(ranks_on 2 n2)"
	assert_eq "$(queued --resident -n n2 --cpus 2 "mpirun.$1" -n $((cpus + 1)) "./$1")" "$(ranks_on $((cpus + 1)) n2)"
	assert_eq "$(as_sbatch 1 mosix-run -q --time-limit 120s --resident -n n2 "mpirun.$1" "./$1")" "$(ranks_on 1 n2)"
	assert_eq "$(queued -n n2 --cpus 2 "mpirun.$1" sh -c "$allowed" | uniq)" "$(lab sh n2 sh -c "$allowed")"
}

# A tree with one branch lets the first part start the second.
from_part_to_part() {
	here sh -c 'cat >agent && chmod +x agent' <<<$'#!/bin/sh\nhostname >>~/queue/callers\nexec mosix-rsh "$@"'
	assert_eq "$(queued --nodes 3 mpirun.openmpi --prtemca rml_base_radix 1 --prtemca plm_ssh_agent /home/alice/queue/agent \
		./openmpi)" "$(ranks_on 1 n1 n2 n3)"
	assert_eq "$(here sort -u callers | wc -l)" 2
}

has_begun() { [ "$(here grep -c : out)" = 3 ]; }
begin() { # MPI: sets $job
	here rm -f go out
	job=$(submit --nodes 3 -o out "mpirun.$1" "./$1" go)
	wait_for 60 has_begun
}
has_no_process() { [ -z "$(each_node_up pgrep -u alice)" ]; }
faults() { # MPI
	local node
	begin "$1"
	for node in n1 n2 n3; do crash $node; done
	here touch go
	ends_with 0 "$job"
	begin "$1"
	kill_listed "$(here mosixctl ps --tree -o node,command | awk '/mosix-rshd/ { print $1; exit }')" pgrep -x mosix-rshd
	assert_match "$(here timeout 150 mosixctl wait --json "$job")" '"lost": true'
	wait_for 10 has_no_process
}

# Open MPI believes that its launcher runs the user's login shell.
with_csh() { # MPI
	lab sh n1 sh -c 'ln -sf bash /usr/bin/tcsh && usermod -s /usr/bin/tcsh alice'
	here env SHELL=/usr/bin/tcsh mosix-run -q --time-limit 120s --nodes 2 "mpirun.$1" "./$1" >"$test_tmp/out" || true
	lab sh n1 usermod -s /bin/bash alice
	assert_eq "$(grep -c :1 "$test_tmp/out")" 2
}

for mpi in openmpi mpich ${older:+openmpi4}; do
	# See LIMITS in mosix-rsh(1).
	[ $mpi != openmpi4 ] || for node in n2 n3; do lab sh $node ip link del mosix0; done
	try "$mpi: a plain mpirun starts a rank on each CPU of --nodes, also with Slurm's variables" three_nodes $mpi
	try "$mpi: ... and on each CPU of a job with one node, and pins none" one_node $mpi
	try "$mpi: it survives kill -9 of all mosixd, and is lost with a part" faults $mpi
	try "$mpi: it works for a user of tcsh" with_csh $mpi
done
try "Open MPI starts its daemons as a tree" from_part_to_part
