# shellcheck shell=bash
# mpi.sh - the program that tests of MPI run

# Prints C source. The program prints "HOST:SUM" for each rank, where SUM adds up the numbers of all ranks.
ranks_source() {
	cat <<-'END'
		#include <mpi.h>
		#include <stdio.h>
		#include <unistd.h>
		int main(int argc, char **argv)
		{
			char own[16] = "", all[64][16];
			int rank, size, sum;
			MPI_Init(&argc, &argv);
			MPI_Comm_rank(MPI_COMM_WORLD, &rank);
			MPI_Comm_size(MPI_COMM_WORLD, &size);
			gethostname(own, sizeof(own));
			MPI_Allreduce(&rank, &sum, 1, MPI_INT, MPI_SUM, MPI_COMM_WORLD);
			MPI_Gather(own, 16, MPI_CHAR, all, 16, MPI_CHAR, 0, MPI_COMM_WORLD);
			for (int i = 0; !rank && i < size; i++)
				printf("%s:%d\n", all[i], sum);
			fflush(stdout);
			while (argc > 1 && access(argv[1], F_OK) < 0)
				usleep(100000);
			MPI_Barrier(MPI_COMM_WORLD);
			return MPI_Finalize();
		}
	END
}
