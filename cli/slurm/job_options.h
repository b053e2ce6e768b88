/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The options of sbatch and srun, as typed. */
#ifndef MOSIX_CLI_SLURM_JOB_OPTIONS_H
#define MOSIX_CLI_SLURM_JOB_OPTIONS_H

#include <stdint.h>

/* Those of sbatch alone come first, and those of srun alone last. */
enum job_option { /* NOLINT(cert-int09-c): the gap is for the ignored options */
		  JOB_ARRAY,
		  JOB_NO_REQUEUE,
		  JOB_PARSABLE,
		  JOB_REQUEUE,
		  JOB_WAIT,
		  JOB_WRAP,

		  JOB_ACCOUNT,
		  JOB_CHDIR,
		  JOB_COMMENT,
		  JOB_CONSTRAINT,
		  JOB_CPUS_PER_GPU,
		  JOB_CPUS_PER_TASK,
		  JOB_DEPENDENCY,
		  JOB_ERROR,
		  JOB_EXCLUDE,
		  JOB_EXCLUSIVE,
		  JOB_EXPORT,
		  JOB_GPUS,
		  JOB_GPUS_PER_NODE,
		  JOB_GPUS_PER_TASK,
		  JOB_GRES,
		  JOB_INPUT,
		  JOB_KILL_ON_INVALID_DEP,
		  JOB_MEM,
		  JOB_MEM_PER_CPU,
		  JOB_MEM_PER_GPU,
		  JOB_NAME,
		  JOB_NICE,
		  JOB_NODELIST,
		  JOB_NODES,
		  JOB_NTASKS,
		  JOB_NTASKS_PER_GPU,
		  JOB_NTASKS_PER_NODE,
		  JOB_TASKS_PER_NODE, /* another name of that */
		  JOB_OPEN_MODE,
		  JOB_OUTPUT,
		  JOB_PARTITION,
		  JOB_QUIET,
		  JOB_SIGNAL,
		  JOB_TIME,
		  JOB_WCKEY,
		  JOB_FIRST_IGNORED,

		  JOB_CPU_BIND = JOB_FIRST_IGNORED + 16,
		  JOB_EXACT,
		  JOB_KILL_ON_BAD_EXIT,
		  JOB_LABEL,
		  JOB_MPI,
		  JOB_OVERCOMMIT,
		  JOB_OVERLAP,
		  JOB_PTY,
		  JOB_UNBUFFERED,
		  JOB_OPTION_COUNT,
};

struct job_options {
	char *values[JOB_OPTION_COUNT]; /* NULL: not given */
	bool is_srun;
};

/* Reads options, which override the earlier ones. Returns the index of the first other word. */
int job_options_read(struct job_options *o, int argc, char **argv, const char *where);
/* Likewise reads SBATCH_PARTITION and its kin. @typed has the options that will follow. */
void job_options_read_variables(struct job_options *o, const struct job_options *typed);
/* Likewise reads SLURM_OVERLAP and its kin, for srun. */
void job_options_read_step_variables(struct job_options *o);
/* Refuses two kinds of --mem, and a name that is no file's. */
void job_options_check(const struct job_options *o);
/* Names each option that has no effect. */
void job_options_warn(const struct job_options *o);

/* Fails with the option's name and value, and with what it should be like. */
[[noreturn]] void job_option_refuse(const struct job_options *o, enum job_option option,
				    const char *advice);
/* Returns the option's positive number, or 0 if it is not given. Of a range, it takes the start. */
uint32_t job_option_number(const struct job_options *o, enum job_option option);
bool job_options_append(const struct job_options *o);
/* Applies --export to our environment. */
void job_options_export(const struct job_options *o);

#endif
