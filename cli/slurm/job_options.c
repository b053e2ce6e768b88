/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of the options of sbatch and srun; see job_options.h. */
#include "cli/slurm/job_options.h"

#include <strings.h>
#include <unistd.h>

#include "cli/slurm/command.h"
#include "common/array.h"
#include "common/number.h"
#include "common/word_list.h"

#define NUMBER_MAX 65535
#define NO_MAIL "MOSIX sends no mail"
#define NO_BINDING "MOSIX binds no task to a CPU"

static const struct slurm_option table[JOB_OPTION_COUNT] = {
	[JOB_ARRAY] = {"array", 'a', OPTION_VALUE, NULL},
	[JOB_NO_REQUEUE] = {"no-requeue", 0, OPTION_FLAG, NULL},
	[JOB_PARSABLE] = {"parsable", 0, OPTION_FLAG, NULL},
	[JOB_REQUEUE] = {"requeue", 0, OPTION_FLAG, NULL},
	[JOB_WAIT] = {"wait", 'W', OPTION_FLAG, NULL},
	[JOB_WRAP] = {"wrap", 0, OPTION_VALUE, NULL},
	[JOB_ACCOUNT] = {"account", 'A', OPTION_VALUE, NULL},
	[JOB_CHDIR] = {"chdir", 'D', OPTION_VALUE, NULL},
	[JOB_COMMENT] = {"comment", 0, OPTION_VALUE, NULL},
	[JOB_CONSTRAINT] = {"constraint", 'C', OPTION_VALUE, NULL},
	[JOB_CPUS_PER_GPU] = {"cpus-per-gpu", 0, OPTION_VALUE, NULL},
	[JOB_CPUS_PER_TASK] = {"cpus-per-task", 'c', OPTION_VALUE, NULL},
	[JOB_DEPENDENCY] = {"dependency", 'd', OPTION_VALUE, NULL},
	[JOB_ERROR] = {"error", 'e', OPTION_VALUE, NULL},
	[JOB_EXCLUDE] = {"exclude", 'x', OPTION_VALUE, NULL},
	[JOB_EXCLUSIVE] = {"exclusive", 0, OPTION_OPTIONAL, NULL},
	[JOB_EXPORT] = {"export", 0, OPTION_VALUE, NULL},
	[JOB_GPUS] = {"gpus", 'G', OPTION_VALUE, NULL},
	[JOB_GPUS_PER_NODE] = {"gpus-per-node", 0, OPTION_VALUE, NULL},
	[JOB_GPUS_PER_TASK] = {"gpus-per-task", 0, OPTION_VALUE, NULL},
	[JOB_GRES] = {"gres", 0, OPTION_VALUE, NULL},
	[JOB_INPUT] = {"input", 'i', OPTION_VALUE, NULL},
	[JOB_KILL_ON_INVALID_DEP] = {"kill-on-invalid-dep", 0, OPTION_VALUE, NULL},
	[JOB_MEM] = {"mem", 0, OPTION_VALUE, NULL},
	[JOB_MEM_PER_CPU] = {"mem-per-cpu", 0, OPTION_VALUE, NULL},
	[JOB_MEM_PER_GPU] = {"mem-per-gpu", 0, OPTION_VALUE, NULL},
	[JOB_NAME] = {"job-name", 'J', OPTION_VALUE, NULL},
	[JOB_NICE] = {"nice", 0, OPTION_OPTIONAL, NULL},
	[JOB_NODELIST] = {"nodelist", 'w', OPTION_VALUE, NULL},
	[JOB_NODES] = {"nodes", 'N', OPTION_VALUE, NULL},
	[JOB_NTASKS] = {"ntasks", 'n', OPTION_VALUE, NULL},
	[JOB_NTASKS_PER_GPU] = {"ntasks-per-gpu", 0, OPTION_VALUE, NULL},
	[JOB_NTASKS_PER_NODE] = {"ntasks-per-node", 0, OPTION_VALUE, NULL},
	[JOB_TASKS_PER_NODE] = {"tasks-per-node", 0, OPTION_VALUE, NULL},
	[JOB_OPEN_MODE] = {"open-mode", 0, OPTION_VALUE, NULL},
	[JOB_OUTPUT] = {"output", 'o', OPTION_VALUE, NULL},
	[JOB_PARTITION] = {"partition", 'p', OPTION_VALUE, NULL},
	[JOB_QUIET] = {"quiet", 'Q', OPTION_FLAG, NULL},
	[JOB_SIGNAL] = {"signal", 0, OPTION_VALUE, NULL},
	[JOB_TIME] = {"time", 't', OPTION_VALUE, NULL},
	[JOB_WCKEY] = {"wckey", 0, OPTION_VALUE, NULL},
	[JOB_FIRST_IGNORED] = {"clusters", 'M', OPTION_VALUE, "there is only this cluster"},
	{"distribution", 'm', OPTION_VALUE, "each node gets a block of tasks"},
	{"get-user-env", 0, OPTION_OPTIONAL, "the job gets the environment of sbatch"},
	{"gpu-bind", 0, OPTION_VALUE, "each task sees all GPUs that the job has on its node"},
	{"hint", 0, OPTION_VALUE, NO_BINDING},
	{"mail-type", 0, OPTION_VALUE, NO_MAIL},
	{"mail-user", 0, OPTION_VALUE, NO_MAIL},
	{"mem-bind", 0, OPTION_VALUE, NO_BINDING},
	{"no-kill", 'k', OPTION_OPTIONAL, "a job ends if it loses a node"},
	{"ntasks-per-core", 0, OPTION_VALUE, NO_BINDING},
	{"oversubscribe", 's', OPTION_FLAG, "each job of the queue gets its own CPUs"},
	{"qos", 'q', OPTION_VALUE, "MOSIX has no such classes; --nice orders your jobs"},
	{"threads-per-core", 0, OPTION_VALUE, NO_BINDING},
	{"time-min", 0, OPTION_VALUE, "the job gets all of --time"},
	{"tmp", 0, OPTION_VALUE, "MOSIX reserves no disk space"},
	{"verbose", 'v', OPTION_FLAG, "'mosixctl explain' tells more about a job"},
	[JOB_CPU_BIND] = {"cpu-bind", 0, OPTION_VALUE, NULL},
	[JOB_EXACT] = {"exact", 0, OPTION_FLAG, NULL},
	[JOB_KILL_ON_BAD_EXIT] = {"kill-on-bad-exit", 'K', OPTION_OPTIONAL, NULL},
	[JOB_LABEL] = {"label", 'l', OPTION_FLAG, NULL},
	[JOB_MPI] = {"mpi", 0, OPTION_VALUE, NULL},
	[JOB_OVERCOMMIT] = {"overcommit", 'O', OPTION_FLAG, NULL},
	[JOB_OVERLAP] = {"overlap", 0, OPTION_FLAG, NULL},
	[JOB_PTY] = {"pty", 0, OPTION_FLAG, NULL},
	[JOB_UNBUFFERED] = {"unbuffered", 'u', OPTION_FLAG, NULL},
};

static void override(struct job_options *o, char **values)
{
	char **v = o->values;

	if (values[JOB_REQUEUE])
		v[JOB_NO_REQUEUE] = NULL;
	if (values[JOB_TASKS_PER_NODE])
		v[JOB_NTASKS_PER_NODE] = values[JOB_TASKS_PER_NODE];
	for (size_t i = 0; i < JOB_OPTION_COUNT; i++)
		if (values[i])
			v[i] = values[i];
}

int job_options_read(struct job_options *o, int argc, char **argv, const char *where)
{
	const size_t first = o->is_srun ? JOB_ACCOUNT : 0;
	const size_t end = o->is_srun ? JOB_OPTION_COUNT : JOB_CPU_BIND;
	char *values[JOB_OPTION_COUNT] = {0};
	const int index =
		options_read(table + first, end - first, argc, argv, true, where, values + first);

	override(o, values);
	return index;
}

static char *flag_variable(const char *name)
{
	char *value = getenv(name);

	return value && (!*value || !strcasecmp(value, "yes") || variable_number(name)) ? value
											: NULL;
}

void job_options_read_variables(struct job_options *o, const struct job_options *typed)
{
	char *values[JOB_OPTION_COUNT] = {
		[JOB_ACCOUNT] = getenv("SBATCH_ACCOUNT"),
		[JOB_ARRAY] = getenv("SBATCH_ARRAY_INX"),
		[JOB_CONSTRAINT] = getenv("SBATCH_CONSTRAINT"),
		[JOB_CPUS_PER_GPU] = getenv("SBATCH_CPUS_PER_GPU"),
		[JOB_ERROR] = getenv("SBATCH_ERROR"),
		[JOB_EXCLUSIVE] = getenv("SBATCH_EXCLUSIVE"),
		[JOB_EXPORT] = getenv("SBATCH_EXPORT"),
		[JOB_GPUS] = getenv("SBATCH_GPUS"),
		[JOB_GPUS_PER_NODE] = getenv("SBATCH_GPUS_PER_NODE"),
		[JOB_GPUS_PER_TASK] = getenv("SBATCH_GPUS_PER_TASK"),
		[JOB_GRES] = getenv("SBATCH_GRES"),
		[JOB_INPUT] = getenv("SBATCH_INPUT"),
		[JOB_MEM] = getenv("SBATCH_MEM_PER_NODE"),
		[JOB_MEM_PER_CPU] = getenv("SBATCH_MEM_PER_CPU"),
		[JOB_MEM_PER_GPU] = getenv("SBATCH_MEM_PER_GPU"),
		[JOB_NAME] = getenv("SBATCH_JOB_NAME"),
		[JOB_NO_REQUEUE] = flag_variable("SBATCH_NO_REQUEUE"),
		[JOB_OPEN_MODE] = getenv("SBATCH_OPEN_MODE"),
		[JOB_OUTPUT] = getenv("SBATCH_OUTPUT"),
		[JOB_PARTITION] = getenv("SBATCH_PARTITION"),
		[JOB_REQUEUE] = flag_variable("SBATCH_REQUEUE"),
		[JOB_SIGNAL] = getenv("SBATCH_SIGNAL"),
		[JOB_TIME] = getenv("SBATCH_TIMELIMIT"),
		[JOB_WAIT] = flag_variable("SBATCH_WAIT"),
	};

	/* A variable for memory yields to an option of another kind, also in the script. */
	for (size_t i = JOB_MEM; i <= JOB_MEM_PER_GPU; i++)
		for (size_t k = JOB_MEM; k <= JOB_MEM_PER_GPU; k++)
			if (k != i && (o->values[k] || typed->values[k]))
				values[i] = NULL;
	override(o, values);
}

void job_options_read_step_variables(struct job_options *o)
{
	char *values[JOB_OPTION_COUNT] = {
		[JOB_CPUS_PER_TASK] = getenv("SRUN_CPUS_PER_TASK"),
		[JOB_EXPORT] = getenv("SRUN_EXPORT_ENV") ? getenv("SRUN_EXPORT_ENV")
							 : getenv("SLURM_EXPORT_ENV"),
		[JOB_KILL_ON_BAD_EXIT] = getenv("SLURM_KILL_BAD_EXIT"),
		[JOB_LABEL] = flag_variable("SLURM_LABELIO"),
		[JOB_MPI] = getenv("SLURM_MPI_TYPE"),
		[JOB_OPEN_MODE] = getenv("SLURM_OPEN_MODE"),
		[JOB_OVERCOMMIT] = flag_variable("SLURM_OVERCOMMIT"),
		[JOB_OVERLAP] = flag_variable("SLURM_OVERLAP"),
		[JOB_UNBUFFERED] = flag_variable("SLURM_UNBUFFEREDIO"),
	};

	if (variable_number("SLURM_WAIT"))
		fail("MOSIX does not have --wait, so unset SLURM_WAIT; try --kill-on-bad-exit");
	override(o, values);
}

void job_options_check(const struct job_options *o)
{
	static const enum job_option files[] = {JOB_INPUT, JOB_OUTPUT, JOB_ERROR};
	char *const *v = o->values;

	if (!!v[JOB_MEM] + !!v[JOB_MEM_PER_CPU] + !!v[JOB_MEM_PER_GPU] > 1)
		fail("--mem, --mem-per-cpu and --mem-per-gpu exclude each other; give only one%s",
		     o->is_srun ? "" : ", counting the #SBATCH lines");
	for (size_t i = 0; i < ARRAY_SIZE(files); i++) {
		const char *name = v[files[i]];

		if (name && !*name)
			job_option_refuse(o, files[i], "give the name of a file");
		if (name && o->is_srun &&
		    (!strcasecmp(name, "all") || !name[strspn(name, "0123456789")]))
			job_option_refuse(o, files[i],
					  "this srun cannot choose tasks; for a file, put ./ "
					  "before the name");
	}
}

void job_options_warn(const struct job_options *o)
{
	static const char *const no_binding[] = {"q", "quiet", "no", "none", NULL};
	char *const *v = o->values;

	options_warn(table, JOB_OPTION_COUNT, v);
	if (v[JOB_PARTITION] && strcmp(v[JOB_PARTITION], PARTITION) != 0)
		say("warning: --partition is ignored: all nodes are in the partition " PARTITION);
	if (v[JOB_CPU_BIND] && !word_list_has(no_binding, v[JOB_CPU_BIND]))
		say("warning: --cpu-bind is ignored: " NO_BINDING);
	if (v[JOB_KILL_ON_INVALID_DEP] && strcasecmp(v[JOB_KILL_ON_INVALID_DEP], "yes") != 0)
		say("warning: --kill-on-invalid-dep is ignored: such a job is always cancelled");
	if (v[JOB_GPUS_PER_TASK] && (v[JOB_NTASKS] || v[JOB_NTASKS_PER_NODE]))
		say("warning: --gpus-per-task only counts GPUs; each task sees all that the job "
		    "has "
		    "on its node, so choose one by SLURM_LOCALID");
}

void job_option_refuse(const struct job_options *o, enum job_option option, const char *advice)
{
	const char *text = text_of("cannot use --%s=%.100s: %s", table[option].name,
				   o->values[option], advice);

	if ((option >= JOB_MEM && option <= JOB_MEM_PER_GPU) || option == JOB_NODES ||
	    option == JOB_OPEN_MODE || option == JOB_SIGNAL || option == JOB_TIME)
		fail_syntax("%s", text);
	fail("%s", text);
}

uint32_t job_option_number(const struct job_options *o, enum job_option option)
{
	uint64_t first, last;

	if (!o->values[option])
		return 0;
	if (!number_parse_range(o->values[option], NUMBER_MAX, &first, &last) || !first ||
	    (first != last && option != JOB_NODES))
		job_option_refuse(o, option, text_of("give a number from 1 to %d", NUMBER_MAX));
	return (uint32_t)first;
}

bool job_options_append(const struct job_options *o)
{
	const char *mode = o->values[JOB_OPEN_MODE];

	if (mode && (!*mode || !strchr("aAtT", *mode)))
		job_option_refuse(o, JOB_OPEN_MODE, "write append or truncate");
	return mode && tolower(*mode) == 'a';
}

/* Slurm would take the first few from a login shell. */
static bool is_exported(const char *entry, const char *list)
{
	static const char *const always[] = {
		"HOME=", "LANG=", "LOGNAME=", "PATH=", "SHELL=", "USER=", "SLURM", "MOSIX_", NULL};

	return word_list_has_prefix_of(always, entry) ||
	       strstr(list, text_of(",%.*s,", (int)strcspn(entry, "="), entry));
}

void job_options_export(const struct job_options *o)
{
	const char *list = text_of(",%s,", o->values[JOB_EXPORT] ? o->values[JOB_EXPORT] : "ALL");
	char *rest = text_of("%s", list), **kept = environ;

	if (environ && !strcasestr(list, ",ALL,")) {
		for (char **entry = environ; *entry; entry++)
			if (is_exported(*entry, list))
				*kept++ = *entry;
		*kept = NULL;
	}
	while (*rest) {
		char *name = rest, *out = rest, quote = '\0';

		for (; *rest && (quote || *rest != ','); rest++) {
			if (*rest == quote)
				quote = '\0';
			else if (!quote && (*rest == '"' || *rest == '\'') && out > name &&
				 out[-1] == '=')
				quote = *rest;
			else
				*out++ = *rest;
		}
		if (quote)
			job_option_refuse(o, JOB_EXPORT, "close its quote");
		rest++;
		*out = '\0';
		if ((out = strchr(name, '='))) {
			*out = '\0';
			set_variable(name, "%s", out + 1);
		}
	}
}
