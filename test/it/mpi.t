#!/bin/bash
# Runs the examples of mosix-rsh(1) with Debian's Open MPI and MPICH, which only n1 has.
# campaign: six ranks of Open MPI and of MPICH compute on three nodes
# time limit: 600 s
# shellcheck disable=SC2016
. "${0%/*}/lib.sh"
layer=$("$test_dir/../lab/mkparallel" mpi) || exit 1
on_exit 'lab down'
lab_need 3 --writable-usr
. "$test_dir/queue.sh"

prepare() {
	tar -C "$layer" -c usr etc/alternatives etc/openmpi | lab sh -x n1 sh -c 'tar -C / -xP && ldconfig'
	lab sh n1 sh -c 'hosts=$(grep -vw n1 /etc/hosts); printf "127.0.1.1 n1\n%s\n" "$hosts" >/etc/hosts'
	each_node_up mosix-run -h --net true # leaves the device mosix0
	here tee ranks.c >/dev/null <<-'END'
		#include <mpi.h>
		#include <stdio.h>
		#include <unistd.h>
		int main(int argc, char **argv)
		{
			char own[16] = "", all[6][16];
			int rank, sum;
			MPI_Init(&argc, &argv);
			MPI_Comm_rank(MPI_COMM_WORLD, &rank);
			gethostname(own, sizeof(own));
			MPI_Allreduce(&rank, &sum, 1, MPI_INT, MPI_SUM, MPI_COMM_WORLD);
			MPI_Gather(own, 16, MPI_CHAR, all, 16, MPI_CHAR, 0, MPI_COMM_WORLD);
			for (int i = 0; !rank && i < 6; i++)
				printf("%s:%d\n", all[i], sum);
			return MPI_Finalize();
		}
	END
}
try_or_end "n1 has both MPIs and Debian's 127.0.1.1 in /etc/hosts; all nodes have mosix0" prepare

computes() { # MPI PATTERN
	local example
	example=$(grep "^mpirun.*$2" "$test_dir/../../man/mosix-rsh.1.scd")
	here "mpicc.$1" -o a.out ranks.c
	assert_eq "$(here timeout -k 5 120 sh -c "mpirun.$1 ${example#mpirun }" </dev/null | xargs)" \
		"n1:15 n1:15 n2:15 n2:15 n3:15 n3:15"
}
try "Open MPI computes on three nodes" computes openmpi --mca
try "MPICH computes on three nodes" computes mpich -launcher
