/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * srun: inside a job it places the tasks of a step, and runs them (step.h). Outside, it
 * waits for a job of its own, in which the wrapper calls it again.
 */
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/base/closed_streams.h"
#include "cli/run/command/find_program.h"
#include "cli/slurm/command.h"
#include "cli/slurm/step.h"
#include "cli/slurm/step_room.h"
#include "cli/slurm/submission.h"
#include "cli/slurm/wrapper.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/word_list.h"

#define WORDS_SEARCHED 8           /* for a program with MPI */
#define BYTES_SEARCHED (16u << 20) /* of each; a program names its libraries early */
#define OWN_JOB WRAPPER_PREFIX "SRUN"

/* ------------------------------------------------------------------ MPI */

static bool uses_mpi(const char *path)
{
	_cleanup_fd_ int fd = -1;
	struct stat st;
	size_t len;
	void *data;
	bool found;

	if (stat(path, &st) < 0 || !S_ISREG(st.st_mode) || st.st_size < 4)
		return false;
	len = MIN((size_t)st.st_size, BYTES_SEARCHED);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	data = mmap(NULL, len, PROT_READ, MAP_PRIVATE, fd, 0);
	if (!data || data == MAP_FAILED)
		return false;
	if (!memcmp(data, "\177ELF", 4))
		found = memmem(data, len, "\0MPI_Init", 9) || memmem(data, len, "\0libmpi", 7);
	else
		found = memmem(data, len, "from mpi4py", 11) ||
			memmem(data, len, "import mpi4py", 13);
	munmap(data, len);
	return found;
}

/* Without PMI, each task would take itself for rank 0 of 1. */
static void refuse_mpi(const struct job_options *o, char **argv, uint32_t tasks)
{
	const char *mpi = o->values[JOB_MPI];
	char program[PATH_MAX];
	bool found = mpi;

	if (tasks == 1 || (mpi && !strcmp(mpi, "none")))
		return;
	for (size_t i = 0; !found && i < WORDS_SEARCHED && argv[i]; i++) {
		find_program(argv[i], program);
		found = uses_mpi(argv[i]) || uses_mpi(program);
	}
	if (found)
		fail("this srun has no PMI, so it cannot start a program with MPI; write 'mpirun "
		     "-n "
		     "%u %s ...' in a batch script, or --mpi=none for tasks that work alone",
		     tasks, argv[0]);
}

/* ------------------------------------------------------------------ the place of the tasks */

static struct step_need find_need(const struct job_options *o, char **hosts, uint32_t count)
{
	const char *wanted = o->values[JOB_NODELIST], *unwanted = o->values[JOB_EXCLUDE];
	const uint32_t per_node = job_option_number(o, JOB_NTASKS_PER_NODE);
	struct step_need n = {.job_nodes = count,
			      .node_cpus = MAX(1, variable_number("MOSIX_CPUS")),
			      .nodes = job_option_number(o, JOB_NODES),
			      .tasks = job_option_number(o, JOB_NTASKS),
			      .task_cpus = job_option_number(o, JOB_CPUS_PER_TASK)};
	bool *allowed = keep(calloc(count, sizeof(*allowed)));
	size_t in_count, out_count;
	char **in = hosts_of(wanted ? wanted : "", &in_count);
	char **out = hosts_of(unwanted ? unwanted : "", &out_count);
	uint32_t usable = 0;

	for (uint32_t i = 0; i < count; i++) {
		allowed[i] = (!in_count || word_list_has((const char *const *)in, hosts[i])) &&
			     !word_list_has((const char *const *)out, hosts[i]);
		usable += allowed[i];
	}
	if (!usable || n.nodes > usable)
		fail("the step asks for nodes that the job lacks; it has %s",
		     getenv("SLURM_JOB_NODELIST"));
	if (!n.tasks && !per_node)
		n.tasks = n.nodes * variable_number("SLURM_NTASKS_PER_NODE");
	n.nodes = n.nodes ? n.nodes : usable;
	if (!n.tasks)
		n.tasks = per_node ? per_node * n.nodes : variable_number("SLURM_NTASKS");
	n.tasks = n.tasks ? n.tasks : n.nodes;
	n.nodes = MIN(n.nodes, per_node ? howmany(n.tasks, per_node) : n.tasks);
	if (!n.task_cpus)
		n.task_cpus = MAX(1, variable_number("SLURM_CPUS_PER_TASK"));
	if ((uint64_t)howmany(n.tasks, n.nodes) * n.task_cpus > n.node_cpus &&
	    !o->values[JOB_OVERCOMMIT])
		fail("%u tasks with %u CPUs each need more than the job's %u CPUs on each of %u "
		     "nodes; ask sbatch for more, or add --overcommit",
		     n.tasks, n.task_cpus, n.node_cpus, n.nodes);
	n.overlaps = o->values[JOB_OVERLAP] || o->values[JOB_OVERCOMMIT];
	n.allowed = allowed;
	return n;
}

/* Returns the number of nodes. */
static uint32_t place_tasks(const struct step *s, struct step_node **ret)
{
	const char *list = getenv("SLURM_JOB_NODELIST"), *names = "";
	size_t count;
	char **hosts = hosts_of(list ? list : "", &count);
	const struct step_need need = find_need(s->options, hosts, (uint32_t)count);
	uint32_t *nodes = keep(calloc(need.nodes, sizeof(*nodes)));
	struct name_facts facts = job_facts();
	const char *here = facts.host;

	refuse_mpi(s->options, s->program, need.tasks);
	facts.step = text_of("%u", step_room_take(&need, nodes));
	*ret = keep(calloc(need.nodes, sizeof(**ret)));
	for (facts.node = 0; facts.node < need.nodes; facts.node++) {
		facts.host = hosts[nodes[facts.node]];
		names = text_of("%s%s%s", names, *names ? "," : "", facts.host);
		(*ret)[facts.node] =
			(struct step_node){facts, tasks_on_node(need.tasks, need.nodes, facts.node),
					   strcmp(facts.host, here)};
		facts.task += (*ret)[facts.node].tasks;
	}
	(void)unsetenv(WRAPPER_STEPS); /* a step inside this one shares its CPUs */
	set_variable("SLURM_STEP_ID", "%s", facts.step);
	set_variable("SLURM_STEPID", "%s", facts.step);
	set_variable("SLURM_STEP_NODELIST", "%s", names);
	set_variable("SLURM_STEP_NUM_NODES", "%u", need.nodes);
	set_variable("SLURM_NNODES", "%u", need.nodes);
	set_variable("SLURM_STEP_NUM_TASKS", "%u", need.tasks);
	set_variable("SLURM_NTASKS", "%u", need.tasks);
	set_variable("SLURM_NPROCS", "%u", need.tasks);
	set_variable("SLURM_STEP_TASKS_PER_NODE", "%s",
		     tasks_per_node_text(need.tasks, need.nodes));
	set_variable("SLURM_TASKS_PER_NODE", "%s", tasks_per_node_text(need.tasks, need.nodes));
	if (s->options->values[JOB_CPUS_PER_TASK]) {
		if (variable_number("OMP_NUM_THREADS") == variable_number("SLURM_CPUS_PER_TASK"))
			set_variable("OMP_NUM_THREADS", "%u", need.task_cpus);
		set_variable("SLURM_CPUS_PER_TASK", "%u", need.task_cpus);
	}
	return need.nodes;
}

/* Tasks may share a file, so none of them may empty it. */
static void empty_files(const struct job_options *o, const struct step_node *node)
{
	const char *patterns[] = {o->values[JOB_OUTPUT], o->values[JOB_ERROR]};

	for (struct name_facts f = node->facts; f.task < node->facts.task + node->tasks; f.task++)
		for (size_t i = 0; i < ARRAY_SIZE(patterns); i++)
			if (patterns[i] && truncate(job_file_name(patterns[i], &f), 0) < 0)
				continue; /* the step makes the file, or says why not */
}

static void warn_in_job(const struct job_options *o)
{
	job_options_warn(o);
	if (o->values[JOB_TIME] || o->values[JOB_SIGNAL] || o->values[JOB_DEPENDENCY])
		say("warning: a step ignores --time, --signal and --dependency; give them to "
		    "sbatch");
	if (o->values[JOB_GRES] || o->values[JOB_GPUS] || o->values[JOB_GPUS_PER_NODE])
		say("warning: a step ignores --gres and --gpus; it sees all GPUs of the job");
}

int srun_main(int argc, char **argv)
{
	struct job_options o = {.is_srun = true};
	struct step s = {.options = &o, .argv = argv};
	char *const *v = o.values;
	struct step_node *nodes;
	uint32_t count;
	int first, status;

	job_options_read_step_variables(&o);
	first = job_options_read(&o, argc, argv, "");
	s.program = argv + first;
	if (first == argc)
		fail("the command is missing; see --help");
	job_options_check(&o);
	if (getenv(STEP_NODE_TASKS))
		return step_run_shepherd(&s);
	if (!getenv("MOSIX_JOB") || !getenv("SLURM_JOB_ID")) {
		struct run_opts run = submission_prepare(&o, basename(argv[first]));

		refuse_mpi(&o, s.program, MAX(variable_number("SLURM_NTASKS"), run.queue->nodes));
		job_options_warn(&o);
		set_variable(OWN_JOB, "1");
		run.inherits = run.close_fds = true;
		argv[0] = program_invocation_short_name;
		submission_start(&run, argc, argv);
	}
	if (getenv(OWN_JOB)) {
		/* These have chosen the job's nodes, and a job that can move has its home's name.
		 */
		o.values[JOB_NODES] = o.values[JOB_NODELIST] = o.values[JOB_EXCLUDE] = NULL;
	} else {
		warn_in_job(&o);
		job_options_export(&o);
	}
	(void)unsetenv(OWN_JOB);
	closed_streams_fill(O_RDWR, O_RDWR);
	if (v[JOB_CHDIR] && chdir(v[JOB_CHDIR]) < 0)
		job_option_refuse(&o, JOB_CHDIR, strerror(errno));
	if (v[JOB_PTY]) {
		o.values[JOB_NTASKS] = o.values[JOB_NODES] = text_of("1");
		o.values[JOB_OVERLAP] = text_of("1");
	}
	count = place_tasks(&s, &nodes);
	for (uint32_t i = 0; i < count && !job_options_append(&o); i++)
		empty_files(&o, &nodes[i]);
	status = step_run(&s, nodes, count);
	step_room_leave();
	return status;
}
