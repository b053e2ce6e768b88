/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Turns tasks into nodes and CPUs, and dependencies into --after; see submission.h. */
#include "cli/slurm/submission.h"

#include <limits.h>
#include <pwd.h>
#include <sys/param.h>
#include <unistd.h>

#include "cli/base/node_list.h"
#include "cli/base/queue_options.h"
#include "cli/base/signal_name.h"
#include "cli/base/task_list.h"
#include "cli/run/deputy.h"
#include "cli/slurm/command.h"
#include "cli/slurm/job_list.h"
#include "cli/slurm/values.h"
#include "cli/slurm/wrapper.h"
#include "common/array.h"
#include "common/config/quantity.h"
#include "common/number.h"
#include "common/word_list.h"
#include "policy/queue/wish.h"

#define MEMORY_MIB_MAX 1e9
#define SIGNAL_SECONDS 60 /* the default of --signal */

struct shape {
	uint32_t nodes, tasks, task_cpus;
	uint32_t gpus; /* as typed */
	enum job_option gpu_option;
};

static Mosix__QueueOptions queue = MOSIX__QUEUE_OPTIONS__INIT;

/* ------------------------------------------------------------------ nodes, CPUs and GPUs */

/* A job with such a list listens on its own node, as in Slurm. Any other would be pulled home. */
static struct job_nodes find_allowed(const struct job_options *o)
{
	const Mosix__Reply *all = cluster_nodes();
	const char *wanted = o->values[JOB_NODELIST], *unwanted = o->values[JOB_EXCLUDE];
	struct job_nodes allowed = {keep(calloc(all->n_nodes + 1, sizeof(uint32_t))), 0};
	size_t in_count, out_count;
	const uint32_t *in = cluster_find_nodes(wanted ? wanted : "", &in_count);
	const uint32_t *out = cluster_find_nodes(unwanted ? unwanted : "", &out_count);

	for (size_t i = 0; i < all->n_nodes; i++) {
		const uint32_t node = all->nodes[i]->node;

		if (all->nodes[i]->self && node >= ID_HOMES)
			fail("this node has the number %u, but IDs exist only up to node %u; "
			     "submit "
			     "on another node, or with mosix-run",
			     node, ID_HOMES - 1);
		if (node_list_allows(in, in_count, node) && !array_has_id(out, out_count, node))
			allowed.nodes[allowed.count++] = node;
	}
	if (!allowed.count)
		job_option_refuse(o, JOB_EXCLUDE, "it leaves no node");
	return allowed;
}

static const Mosix__NodeRow *row_of(uint32_t node)
{
	const Mosix__Reply *all = cluster_nodes();
	size_t i = 0;

	while (all->nodes[i]->node != node)
		i++;
	return all->nodes[i];
}

static void read_gpus(const struct job_options *o, struct shape *s)
{
	static const enum job_option options[] = {JOB_GRES, JOB_GPUS, JOB_GPUS_PER_TASK,
						  JOB_GPUS_PER_NODE};

	for (size_t i = 0; i < ARRAY_SIZE(options); i++) {
		const char *text = o->values[options[i]], *colon;
		int64_t n;

		if (!text || !strcasecmp(text, "none"))
			continue;
		if (options[i] == JOB_GRES) {
			if (strncmp(text, "gpu", 3) != 0 || (text[3] && text[3] != ':'))
				job_option_refuse(o, JOB_GRES, "MOSIX counts only GPUs");
			text = text[3] ? text + 4 : "1";
			if (!strchr(text, ':') && number_parse(text, 0, INT32_MAX) < 0)
				text = text_of("%s:1", text);
		}
		colon = strrchr(text, ':');
		n = number_parse(colon ? colon + 1 : text, 0, UINT16_MAX);
		if (n < 0 || strchr(text, ',') || (colon && colon - text >= NEED_MODEL_SIZE))
			job_option_refuse(o, options[i], "give one count, perhaps after a model");
		s->gpus = (uint32_t)n;
		s->gpu_option = options[i];
		queue.gpu_model = colon && n ? text_of("%.*s", (int)(colon - text), text) : NULL;
	}
}

/* Sets what each of so many @nodes must have. */
static void set_need(const struct job_options *o, const struct shape *s, uint32_t nodes)
{
	const uint32_t tasks = howmany(s->tasks, nodes);

	queue.gpus = s->gpus;
	if (s->gpu_option == JOB_GPUS)
		queue.gpus = howmany(s->gpus, nodes);
	if (s->gpu_option == JOB_GPUS_PER_TASK)
		queue.gpus = s->gpus * tasks;
	queue.cpus = MAX(tasks * s->task_cpus, queue.gpus * job_option_number(o, JOB_CPUS_PER_GPU));
}

/* Returns the least number of nodes that can hold the tasks, or else 1 for mosixd to refuse. */
static uint32_t count_nodes(const struct job_options *o, const struct shape *s,
			    struct job_nodes allowed)
{
	for (uint32_t nodes = 1; nodes <= MIN(s->tasks, allowed.count); nodes++) {
		uint32_t fitting = 0;

		set_need(o, s, nodes);
		for (size_t i = 0; i < allowed.count && fitting < nodes; i++) {
			const Mosix__NodeRow *row = row_of(allowed.nodes[i]);

			fitting += cluster_node_cpus(row) >= queue.cpus &&
				   (!row->info || row->info->n_gpus >= queue.gpus);
		}
		if (fitting == nodes)
			return nodes;
	}
	return 1;
}

/* A job asks for the same CPUs on each node, so it takes whole nodes of the most common size. */
static void take_whole_nodes(struct job_nodes *allowed)
{
	uint32_t *sizes = keep(calloc(allowed->count, sizeof(*sizes))), best = 0;
	size_t most = 0, kept = 0;

	for (size_t i = 0; i < allowed->count; i++) {
		const Mosix__NodeRow *row = row_of(allowed->nodes[i]);
		size_t same = 0;

		if (cluster_node_cpus(row) < queue.cpus ||
		    (row->info && row->info->n_gpus < queue.gpus))
			continue;
		sizes[i] = cluster_node_cpus(row);
		for (size_t k = 0; k <= i; k++)
			same += sizes[k] == sizes[i];
		if (same > most) {
			most = same;
			best = sizes[i];
		}
	}
	if (!best)
		return;
	for (size_t i = 0; i < allowed->count; i++)
		if (sizes[i] == best)
			allowed->nodes[kept++] = allowed->nodes[i];
	allowed->count = kept;
	queue.cpus = best;
}

static struct shape find_shape(const struct job_options *o, struct job_nodes *allowed)
{
	const uint32_t per_node = job_option_number(o, JOB_NTASKS_PER_NODE);
	struct shape s = {.nodes = job_option_number(o, JOB_NODES),
			  .tasks = job_option_number(o, JOB_NTASKS),
			  .task_cpus = MAX(1, job_option_number(o, JOB_CPUS_PER_TASK))};

	read_gpus(o, &s);
	if (!s.nodes && o->values[JOB_NODELIST])
		s.nodes = (uint32_t)allowed->count;
	if (!s.nodes && per_node)
		s.nodes = MAX(1, howmany(s.tasks, per_node));
	if (!s.tasks)
		s.tasks = job_option_number(o, JOB_NTASKS_PER_GPU) * s.gpus *
			  (s.gpu_option == JOB_GPUS ? 1 : MAX(1, s.nodes));
	if (!s.tasks)
		s.tasks = MAX(1, s.nodes) * MAX(1, per_node);
	if (s.tasks > UINT16_MAX)
		fail("a job has at most %d tasks", UINT16_MAX);
	s.nodes = s.nodes ? MIN(s.nodes, s.tasks) : count_nodes(o, &s, *allowed);
	if (per_node && howmany(s.tasks, s.nodes) > per_node)
		job_option_refuse(o, JOB_NTASKS_PER_NODE, "the tasks need more nodes then");
	set_need(o, &s, s.nodes);
	if (o->values[JOB_OVERCOMMIT])
		queue.cpus = s.task_cpus;
	if (o->values[JOB_EXCLUSIVE])
		take_whole_nodes(allowed);
	if (queue.cpus > NEED_CPUS_MAX || s.nodes > NEED_NODES_MAX)
		fail("no node has %u CPUs for the job; 'sinfo -N -o \"%%N %%c\"' shows what there "
		     "is",
		     queue.cpus);
	queue.nodes = s.nodes;
	queue.has_cpus = true;
	queue.has_gpus = queue.gpus > 0;
	queue.has_nodes = s.nodes > 1;
	return s;
}

/* ------------------------------------------------------------------ the other options */

static uint64_t read_mib(const struct job_options *o, enum job_option option, const char *variable)
{
	double mib;

	if (!o->values[option])
		return 0;
	if (!quantity_parse(o->values[option], QUANTITY_MIB, 0, MEMORY_MIB_MAX, &mib))
		job_option_refuse(o, option, "write it like 500, 500M or 4G");
	if (mib > 0)
		set_variable(variable, "%.0f", MAX(mib, 1));
	else
		say("warning: a memory size of 0 reserves nothing; add --exclusive for a whole "
		    "node");
	return variable_number(variable);
}

static void add_dependency(uint64_t job, bool any_end)
{
	static uint64_t after[QUEUE_OPTIONS_AFTER_MAX], after_any[QUEUE_OPTIONS_AFTER_MAX];

	/* A job that is named twice must succeed if either says so. */
	for (size_t i = 0; !any_end && i < queue.n_after_any; i++)
		if (after_any[i] == job)
			after_any[i] = after_any[--queue.n_after_any];
	for (size_t i = 0; i < queue.n_after; i++)
		if (after[i] == job)
			return;
	if (queue.n_after == QUEUE_OPTIONS_AFTER_MAX)
		fail("--dependency takes %d jobs at most", QUEUE_OPTIONS_AFTER_MAX);
	queue.after = after;
	queue.after_any = after_any;
	after[queue.n_after++] = job;
	if (any_end)
		after_any[queue.n_after_any++] = job;
}

static void add_namesakes(const char *name)
{
	const struct job_filter filter = {.names = name, .users = text_of("%u", getuid())};
	const struct job_list list = job_list_load(&filter);
	uint64_t last = 0;

	for (const struct slurm_job *j = list.jobs; j < list.jobs + list.count; j++)
		if (j->about->job != last &&
		    j->about->home == node_find_self(cluster_nodes())->node)
			add_dependency(last = j->array ? j->array : j->job, true);
}

static uint64_t find_awaited(const struct job_options *o, const char *word)
{
	const char *rest = word;
	const uint64_t job = id_take(&rest);
	struct job_list list;

	if (!job || (*rest && *rest != '_'))
		job_option_refuse(o, JOB_DEPENDENCY,
				  "MOSIX knows afterok:ID, afterany:ID and singleton, and no '?'");
	if (!*rest || !strcmp(rest, "_*"))
		return job;
	list = job_list_load(&(struct job_filter){.ids = word, .ended_since = 1});
	if (list.count != 1)
		job_option_refuse(o, JOB_DEPENDENCY, text_of("there is no task %s", word));
	return list.jobs->job;
}

static void read_dependencies(const struct job_options *o, const char *name)
{
	char *rest = o->values[JOB_DEPENDENCY] ? text_of("%s", o->values[JOB_DEPENDENCY]) : NULL;
	bool any_end = true;

	for (char *item; (item = strsep(&rest, ","));) {
		if (!strcmp(item, "singleton")) {
			add_namesakes(name);
			continue;
		}
		if (!strncmp(item, "afterok:", 8) || !strncmp(item, "afterany:", 9))
			any_end = !strcmp(strsep(&item, ":"), "afterany");
		else if (!*item)
			continue;
		while (item)
			add_dependency(find_awaited(o, strsep(&item, ":")), any_end);
	}
}

static void read_array(const struct job_options *o)
{
	static struct task_list tasks;
	const uint32_t *n = tasks.numbers;
	struct err e;

	if (!o->values[JOB_ARRAY])
		return;
	if (task_list_parse(&tasks, o->values[JOB_ARRAY], &e) < 0)
		job_option_refuse(o, JOB_ARRAY, e.text);
	queue.array = &tasks.message;
	set_variable("SLURM_ARRAY_TASK_COUNT", "%u",
		     task_ranges_count(task_list_ranges(queue.array)));
	set_variable("SLURM_ARRAY_TASK_MIN", "%u", n[0]);
	set_variable("SLURM_ARRAY_TASK_MAX", "%u", n[queue.array->n_ranges - 2]);
	set_variable("SLURM_ARRAY_TASK_STEP", "%u", queue.array->n_ranges == 3 ? n[2] : 1);
}

static void read_signal(const struct job_options *o, uint32_t time_limit)
{
	char *before = text_of("%s", o->values[JOB_SIGNAL]), *name = strsep(&before, "@");
	const int64_t seconds = before ? number_parse(before, 0, UINT16_MAX) : SIGNAL_SECONDS;
	const bool is_for_script = !strncmp(name, "B:", 2);
	const int signal = signal_parse(is_for_script ? name + 2 : name);

	if (!signal || seconds < 0)
		job_option_refuse(o, JOB_SIGNAL, "write it like USR1@60 or B:USR1@60");
	if (time_limit)
		wrapper_plan_signal(signal, is_for_script, (uint32_t)MAX(1, time_limit - seconds));
}

static void read_nice(const struct job_options *o)
{
	const char *text = *o->values[JOB_NICE] ? o->values[JOB_NICE] : "100";
	const int64_t n = number_parse(text + (*text == '-'), 0, INT32_MAX);

	if (n < 0)
		job_option_refuse(o, JOB_NICE, "give a whole number");
	queue.has_priority = true;
	queue.priority = (int32_t)MIN(n, PRIORITY_MAX) * (*text == '-' ? 1 : -1);
}

/* ------------------------------------------------------------------ variables */

const char *tasks_per_node_text(uint32_t tasks, uint32_t nodes)
{
	const uint32_t fuller = tasks % nodes, rest = nodes - fuller;
	const char *last = text_of("%u%s", tasks / nodes, rest > 1 ? text_of("(x%u)", rest) : "");

	if (!fuller)
		return last;
	return text_of("%u%s,%s", tasks / nodes + 1, fuller > 1 ? text_of("(x%u)", fuller) : "",
		       last);
}

static void forget_own_job(void)
{
	static const char *const prefixes[] = {"SLURM_ARRAY_", "SLURM_CPUS_",
					       "SLURM_GPUS",   "SLURM_GTIDS=",
					       "SLURM_JOB_",   "SLURM_LOCALID",
					       "SLURM_MEM_",   "SLURM_NPROCS=",
					       "SLURM_NTASKS", "SLURM_RESTART_",
					       "SLURM_STEP",   WRAPPER_PREFIX,
					       "PMI_",         NULL};

	if (getenv("SLURM_CPUS_PER_TASK") &&
	    variable_number("SLURM_CPUS_PER_TASK") == variable_number("OMP_NUM_THREADS"))
		(void)unsetenv("OMP_NUM_THREADS");
	for (size_t i = 0; environ && environ[i];)
		if (!word_list_has_prefix_of(prefixes, environ[i]) || !strchr(environ[i], '=') ||
		    unsetenv(text_of("%.*s", (int)strcspn(environ[i], "="), environ[i])) < 0)
			i++;
}

static void set_variables(const struct job_options *o, const struct shape *s, const char *name)
{
	static const struct {
		enum job_option option;
		const char *name;
	} copies[] = {
		{JOB_ACCOUNT, "SLURM_JOB_ACCOUNT"},
		{JOB_CPUS_PER_TASK, "SLURM_CPUS_PER_TASK"},
		{JOB_DEPENDENCY, "SLURM_JOB_DEPENDENCY"},
		{JOB_GPUS, "SLURM_GPUS"},
		{JOB_GPUS_PER_NODE, "SLURM_GPUS_PER_NODE"},
		{JOB_NTASKS_PER_NODE, "SLURM_NTASKS_PER_NODE"},
	};
	const bool has_tasks = o->values[JOB_NTASKS] || o->values[JOB_NTASKS_PER_NODE] ||
			       o->values[JOB_NTASKS_PER_GPU];
	const struct passwd *user = getpwuid(getuid());
	char text[PATH_MAX] = "";

	for (size_t i = 0; i < ARRAY_SIZE(copies); i++)
		if (o->values[copies[i].option])
			set_variable(copies[i].name, "%s", o->values[copies[i].option]);
	if (has_tasks) {
		set_variable("SLURM_NTASKS", "%u", s->tasks);
		set_variable("SLURM_NPROCS", "%u", s->tasks);
	}
	if (queue.gpus)
		set_variable("SLURM_GPUS_ON_NODE", "%u", queue.gpus);
	queue.has_tasks = true;
	queue.tasks = has_tasks ? s->tasks : MIN(queue.cpus / s->task_cpus * s->nodes, UINT16_MAX);
	set_variable("SLURM_TASKS_PER_NODE", "%s", tasks_per_node_text(queue.tasks, s->nodes));
	set_variable("SLURM_JOB_CPUS_PER_NODE", "%s",
		     tasks_per_node_text(queue.cpus * s->nodes, s->nodes));
	set_variable("SLURM_CPUS_ON_NODE", "%u", queue.cpus);
	set_variable("SLURM_JOB_NUM_NODES", "%u", s->nodes);
	set_variable("SLURM_NNODES", "%u", s->nodes);
	set_variable("SLURM_JOB_NAME", "%s", name);
	set_variable("SLURM_JOB_PARTITION", PARTITION);
	set_variable("SLURM_CLUSTER_NAME", PARTITION);
	set_variable("SLURM_JOB_UID", "%u", getuid());
	set_variable("SLURM_JOB_USER", "%s", user ? user->pw_name : getenv("SLURM_JOB_UID"));
	(void)gethostname(text, sizeof(text) - 1);
	set_variable("SLURM_SUBMIT_HOST", "%s", text);
	if (getcwd(text, sizeof(text)))
		set_variable("SLURM_SUBMIT_DIR", "%s", text);
}

/* ------------------------------------------------------------------ the job */

struct run_opts submission_prepare(const struct job_options *o, const char *default_name)
{
	char *const *v = o->values;
	const int64_t time_limit = v[JOB_TIME] ? time_limit_parse(v[JOB_TIME]) : 0;
	struct run_opts run = {.message_prefix = program_invocation_short_name,
			       .program = MOSIX_LIBEXECDIR "/mosix-slurm",
			       .name = v[JOB_NAME] && *v[JOB_NAME] ? v[JOB_NAME] : default_name,
			       .allowed = find_allowed(o),
			       .queue = &queue,
			       .time_limit = (uint32_t)time_limit,
			       .carries_script = true};
	const struct shape s = find_shape(o, &run.allowed);

	if (time_limit < 0)
		job_option_refuse(o, JOB_TIME, "write minutes, or like 1:30:00 or 2-12");
	if (v[JOB_CONSTRAINT] && strcmp(v[JOB_CONSTRAINT], "resident") != 0)
		job_option_refuse(o, JOB_CONSTRAINT,
				  "the only feature is 'resident'; choose nodes with --nodelist or "
				  "--exclude, and GPUs with --gpus=MODEL:N");
	/* The tasks of MPI find each other by the name of their node. */
	run.resident = s.tasks > 1 || v[JOB_CONSTRAINT] || v[JOB_EXCLUSIVE] || v[JOB_NODELIST];
	run.own_ipc = !run.resident && !array_has_id(run.allowed.nodes, run.allowed.count,
						     node_find_self(cluster_nodes())->node);
	forget_own_job();
	queue_forget_own_job();
	job_options_export(o);
	/* Slurm binds a task to its CPUs, which gives OpenMP and BLAS the same number. */
	queue_prepare_environment(&(Mosix__QueueOptions){.has_cpus = v[JOB_CPUS_PER_TASK] != NULL,
							 .cpus = s.task_cpus});
	set_variables(o, &s, run.name);
	run.memory = read_mib(o, JOB_MEM, "SLURM_MEM_PER_NODE");
	run.memory =
		MAX(run.memory, read_mib(o, JOB_MEM_PER_CPU, "SLURM_MEM_PER_CPU") * queue.cpus);
	run.memory =
		MAX(run.memory, read_mib(o, JOB_MEM_PER_GPU, "SLURM_MEM_PER_GPU") * queue.gpus);
	run.memory <<= 20;
	if (time_limit)
		set_variable(WRAPPER_TIME_LIMIT, "%u", run.time_limit);
	if (v[JOB_SIGNAL])
		read_signal(o, run.time_limit);
	if (v[JOB_NICE])
		read_nice(o);
	read_array(o);
	read_dependencies(o, run.name);
	queue.has_may_requeue = queue.may_requeue = !o->is_srun && !v[JOB_NO_REQUEUE];
	return run;
}

uint64_t submission_start(struct run_opts *run, int argc, char **argv)
{
	struct deputy_result result;
	struct deputy_end end = {0};
	struct deputy *d;
	struct err e;

	run->argc = argc + 1;
	run->argv = keep(calloc((size_t)argc + 2, sizeof(*argv)));
	run->argv[0] = text_of(WRAPPER_NAME);
	memcpy(run->argv + 1, argv, (size_t)argc * sizeof(*argv));
	d = keep(deputy_new(run));
	end.exit_status = deputy_start(d, &e);
	result = deputy_result(d);
	end.signal = result.start_signal;
	if (!end.exit_status && !end.signal && !run->detach)
		end = deputy_run(d);
	else if (end.exit_status && !end.signal)
		fail("%s%s", run->detach ? "Batch job submission failed: " : "", e.text);
	deputy_free(d);
	if (!run->detach || end.signal)
		exit(deputy_end(&end));
	return result.job;
}
