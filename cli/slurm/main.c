/* SPDX-License-Identifier: GPL-2.0-or-later */
/* main() of mosix-slurm, which is the command of Slurm whose name it was called by. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cli/slurm/command.h"
#include "cli/slurm/wrapper.h"
#include "common/array.h"
#include "common/version.h"

int main(int argc, char **argv)
{
	static const struct {
		const char *name;
		int (*run)(int argc, char **argv);
	} commands[] = {
		{"sacct", sacct_main},     {"sbatch", sbatch_main},
		{"scancel", scancel_main}, {"scontrol", scontrol_main},
		{"sinfo", sinfo_main},     {"squeue", squeue_main},
		{"srun", srun_main},       {WRAPPER_NAME, wrapper_main},
	};

	for (size_t i = 0; i < ARRAY_SIZE(commands); i++) {
		if (!strcmp(program_invocation_short_name, commands[i].name)) {
			const int status = commands[i].run(argc, argv);

			if (fflush(stdout) != 0 || ferror(stdout))
				fail("cannot write to standard output");
			return status;
		}
	}
	version_exit_if_asked(argc, argv);
	fail("call this program as sbatch, squeue or another command; see mosix-slurm(1)");
}
