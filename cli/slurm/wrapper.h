/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The first program of each job. It sets the variables that are known only now, opens the output
 * files, and replaces itself by the script or by srun. Its orders travel in the environment, and so
 * does the script: mosixd keeps that while the job waits, once for all tasks of an array.
 */
#ifndef MOSIX_CLI_SLURM_WRAPPER_H
#define MOSIX_CLI_SLURM_WRAPPER_H

#include <stdint.h>

#include "cli/slurm/values.h"

#define WRAPPER_NAME "slurm-job" /* its argv[0]; the script's name or "srun" follows */
#define WRAPPER_PREFIX "MOSIX_SLURM_"
#define WRAPPER_TIME_LIMIT WRAPPER_PREFIX "TIME_LIMIT"
#define WRAPPER_COMMAND WRAPPER_PREFIX "COMMAND" /* where sbatch has read the script */
#define WRAPPER_STEPS WRAPPER_PREFIX "STEPS"     /* the file of step_room.h */
#define WRAPPER_SCRIPT_MAX (1u << 20)

/* Patterns of file names. Each may be NULL. */
struct job_files {
	const char *input, *output, *error;
	bool append;
};

/* These two give the orders, before the submission. */
void wrapper_plan_script(const char *script, const struct job_files *files);
void wrapper_plan_signal(int signal, bool is_for_script, uint32_t after_seconds);

int wrapper_main(int argc, char **argv);

/* Describes the job in which we run. */
struct name_facts job_facts(void);
char *job_file_name(const char *pattern, const struct name_facts *facts);
/* With O_CREAT, this also makes the directories. */
int job_file_open(const char *name, int flags);
/* Puts the files on the standard descriptors. Without an error file, errors join the output. */
void job_files_redirect(const struct job_files *files, const struct name_facts *facts);
/* Makes the folder that TMPDIR names, or sets TMPDIR to /tmp. Scripts rely on `cd $TMPDIR`. */
void job_tmpdir_prepare(void);

#endif
