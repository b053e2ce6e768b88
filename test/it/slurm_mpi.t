#!/bin/bash
# Runs Debian's Open MPI and MPICH in batch scripts. Only n1 has them.
# campaign: mpirun computes in the jobs of sbatch, and srun refuses to start a program with MPI
# time limit: 600 s
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
. "$test_dir/mpi.sh"
campaign || skip "only in the campaign"
layer=$("$test_dir/../lab/mkparallel" mpi) || exit 1
on_exit 'lab down'
lab_need 3 --cpu 200 --writable-usr
. "$test_dir/queue.sh"

prepare() {
	tar -C "$layer" -c usr etc/alternatives etc/openmpi | lab sh -x n1 sh -c 'tar -C / -xP && ldconfig'
	ranks_source | here tee ranks.c >/dev/null
	here mpicc.openmpi -o openmpi ranks.c
	here mpicc.mpich -o mpich ranks.c
}
try_or_end "n1 has the MPIs" prepare

# batch COMMAND OPTION...: prints the sorted output of the job
batch() {
	here env PATH=/usr/lib/mosix/slurm:/usr/bin sbatch -Q --wait -t 2 -o out --wrap "$@" || echo failed
	here sort out
}

computes() { # MPI
	assert_eq "$(batch "mpirun.$1 ./$1" -n 6 | xargs)" "n1:15 n1:15 n2:15 n2:15 n3:15 n3:15"
	assert_eq "$(batch "mpirun.$1 -n \$SLURM_NTASKS ./$1" -n 2 -x n1,n3 | xargs)" "n2:1 n2:1"
	assert_eq "$(batch "mpirun.$1 ./$1" -N 2 --ntasks-per-node 1 -c 2 -x n1 | xargs)" "n2:1 n3:1"
	assert_match "$(batch "srun ./$1" -n 2)" "^failed.srun: error: .*write 'mpirun -n 2 ./$1"
}
try "Open MPI computes on three nodes and on one; srun refuses it" computes openmpi
try "... and so does MPICH" computes mpich

in_movable_job() { assert_eq "$(batch "mpirun.$1 -n 2 ./$1" -c 2 -x n1 | xargs)" "n1:1 n1:1"; }
try "Open MPI also computes in a job with one task, away from home" in_movable_job openmpi
try "... and so does MPICH" in_movable_job mpich

behind_script() {
	assert_match "$(batch "srun sh -c './mpich 2>&1'" -n 2)" '^failed.*MPI_Init.* failed'
	assert_match "$(batch "srun sh -c './openmpi 2>&1'" -n 2)" '2 singletons will be started'
}
try "a program with MPI that srun cannot see does not run silently" behind_script
