/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Parses mosix-run's command line. Options end at the program's name; the rest belongs to the
 * program.
 */
#include "cli/run/command/options.h"

#include <argp.h>
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "ckpt/kept/limits.h"
#include "cli/base/queue_options.h"
#include "cli/base/task_list.h"
#include "cli/base/typed_list.h"
#include "common/array.h"
#include "common/checkpoint/head.h"
#include "common/cleanup.h"
#include "common/config/quantity.h"
#include "common/net/published_port.h"
#include "common/number.h"
#include "job/container/job_spec.h"
#include "policy/queue/wish.h"

enum {
	OPT_EVERY = 256,
	OPT_FILE,
	OPT_KEEP,
	OPT_KEEP_FILES,
	OPT_ROLL_BACK,
	OPT_OVERWRITE,
	OPT_RECOVER,
	OPT_NEW_HOME,
	OPT_RESTORE,
	OPT_SAME_OUTPUT,
	OPT_NET,
	OPT_NO_NET,
	OPT_HOME_PORT,
	OPT_REPLICAS,
	OPT_READ_AHEAD,
	OPT_PIPE_OUTPUT,
	OPT_CLOSE_FDS,
	OPT_NO_TETHER,
	OPT_RENUMBER_FILES,
	OPT_OWN_IPC,
	OPT_HOME_SHM,
	OPT_OWN_SHM,
	OPT_WAIT_ALL,
	OPT_COPY_SCRIPT,
	OPT_SPREAD,
	OPT_WIDE,
	OPT_SEND,
	OPT_RESIDENT,
	OPT_SCRATCH,
	OPT_ARRAY,
	OPT_NODES,
	OPT_RETRY
};

static struct queue_options queue;

/* The sections of --help. The first three have what most users need. */
enum {
	PARALLEL = 1,
	LONG = QUEUE_OPTIONS_GROUP + 1,
	PLACE,
	SAVING = QUEUE_OPTIONS_MORE + 1,
	SERVERS,
	RARE
};

static const struct argp_option options[] = {
	{NULL, 0, NULL, 0, "Run a parallel command on all nodes:", PARALLEL},
	{"spread", OPT_SPREAD, NULL, 0, "let the job's processes use all nodes, each on its own",
	 0},
	{"wide", OPT_WIDE, NULL, 0,
	 "like --spread, and make pools of processes as large as the cluster", 0},

	{"array", OPT_ARRAY, "INDEXES", 0,
	 "run a task for each index, like 1-1000, or 1-1000%20 for 20 at once; implies --detach",
	 QUEUE_OPTIONS_GROUP},

	{NULL, 0, NULL, 0, "Run for days:", LONG},
	{"detach", 'd', NULL, 0, "print the job's number and do not wait for the job", 0},
	{"output", 'o', "FILE", 0, "with --detach: write the job's output to FILE", 0},
	{"checkpoint-every", OPT_EVERY, "TIME", 0, "save the job this often, like 90s, 10m or 2h",
	 0},
	{"restore", OPT_RESTORE, "FILE", 0,
	 "resume from the checkpoint FILE instead of starting a program", 0},

	{NULL, 0, NULL, 0, "Choose where the job runs:", PLACE},
	{"home", 'h', NULL, 0, "run the job here and keep it here", 0},
	{"node", 'n', "NODE", 0, "start the job on NODE (number, name or address)", 0},
	{"best", 'b', NULL, 0, "start the job on the best node, even if this one is idle", 0},
	{"on", 'r', "NODES", 0, "run the job on these nodes only, like n1,3-5", 0},
	{"or-home", 'F', NULL, 0, "with --on: run at home if none of those nodes is available", 0},
	{"lock", 'L', NULL, 0, "keep the job on the node where it starts", 0},
	{"resident", OPT_RESIDENT, NULL, 0,
	 "give the job the name, devices and ports of its node, and never move it", 0},
	{"scratch", OPT_SCRATCH, NULL, 0,
	 "give the job a TMPDIR on its node's disk; implies --resident", 0},
	{"cpu-bound", 'c', NULL, 0, "the job mostly computes: ignore where its files are", 0},
	{"io-bound", 'i', NULL, 0, "the job mostly uses files: keep it near them", 0},
	{"class", 'G', "N", 0, "class of the job, 0 to 7; a node may refuse some classes", 0},
	{"send", OPT_SEND, "PROGRAMS", 0,
	 "these programs are worth another node from their first run, like sim,'fit-*'; implies "
	 "--spread",
	 0},
	{"verbose", 'v', NULL, 0, "say on standard error where the job runs and what it has used",
	 0},

	{"name", 'J', "NAME", 0, "name of the job, for mosixctl ps", QUEUE_OPTIONS_MORE},
	{"nodes", OPT_NODES, "N", 0,
	 "nodes that the job will need, each with its --cpus, --memory and --gpus", 0},
	{"retry", OPT_RETRY, "N", 0,
	 "start the job again up to N times if it fails or is lost; implies --detach", 0},
	{"copy-script", OPT_COPY_SCRIPT, "FILE", OPTION_ARG_OPTIONAL,
	 "run a copy of the script as it is now", 0},

	{NULL, 0, NULL, 0, "More on checkpoints:", SAVING},
	{"recover", OPT_RECOVER, NULL, 0,
	 "resume from the last checkpoint when the job's node dies; implies --detach", 0},
	{"checkpoint-file", OPT_FILE, "FILE", 0, "save the job to FILE (default: mosix-JOB.ckpt)",
	 0},
	{"keep", OPT_KEEP, "N", 0, "keep the last N checkpoints (default: 2)", 0},
	{"keep-files", OPT_KEEP_FILES, "SIZE", 0,
	 "let a checkpoint hold this much of the job's files (default: 512M)", 0},
	{"roll-back", OPT_ROLL_BACK, NULL, 0,
	 "with --restore or --recover: give the job's open files their saved contents", 0},
	{"overwrite", OPT_OVERWRITE, NULL, 0,
	 "with --restore or --recover: go on with files that differ from the checkpoint", 0},
	{"new-home", OPT_NEW_HOME, NULL, 0,
	 "with --restore: the job's home is gone for good; this node replaces it", 0},
	{"same-output", OPT_SAME_OUTPUT, NULL, 0,
	 "with --restore: go on in the file that the job had as its standard output", 0},

	{NULL, 0, NULL, 0, "Servers:", SERVERS},
	{"net", OPT_NET, NULL, 0, "give the job its own network, so that its connections can move",
	 0},
	{"no-net", OPT_NO_NET, NULL, 0, "share the node's network, even if --net is the default",
	 0},
	{"publish", 'p', "PORTS", 0,
	 "lead a port of this node to the job, like 8080:80 or 127.0.0.1:53:53/udp; implies --net",
	 0},
	{"home-port", OPT_HOME_PORT, "PORTS", 0,
	 "let the job reach these TCP ports of this node's 127.0.0.1, like 5432,6379; implies "
	 "--net",
	 0},
	{"replicas", OPT_REPLICAS, "N", 0,
	 "keep N copies running, and spread the connections to their ports over them", 0},

	{NULL, 0, NULL, 0, "Unusual programs:", RARE},
	{"read-ahead", OPT_READ_AHEAD, NULL, 0,
	 "take input before the job reads it, which is faster if others have it open", 0},
	{"pipe-output", OPT_PIPE_OUTPUT, NULL, 0,
	 "give the job a pipe even if standard output is a file", 0},
	{"close-fds", OPT_CLOSE_FDS, NULL, 0, "give the job no descriptors above 2", 0},
	{"no-tether", OPT_NO_TETHER, NULL, 0,
	 "do not lead the job to the servers and processes of this node", 0},
	{"own-ipc", OPT_OWN_IPC, NULL, 0,
	 "give the job its own System V IPC, which can move and be saved with it", 0},
	{"own-shm", OPT_OWN_SHM, NULL, 0, "give the job its own /dev/shm, which moves with it", 0},
	{"home-shm", OPT_HOME_SHM, NULL, 0,
	 "give the job this node's /dev/shm even with --resident or --checkpoint-every", 0},
	{"renumber-files", OPT_RENUMBER_FILES, NULL, 0,
	 "move and restore the job even if its open files get other inode numbers", 0},
	{"wait-all", OPT_WAIT_ALL, NULL, 0,
	 "wait for the processes that the program leaves running", 0},
	{0},
};

static uint32_t parse_class(struct argp_state *state, const char *text)
{
	if (*text < '0' || *text > '0' + RUN_CLASS_MAX || text[1])
		argp_error(state, "'%s' is not a class: use a number from 0 to %d", text,
			   RUN_CLASS_MAX);
	return (uint32_t)(*text - '0');
}

static uint32_t parse_seconds(struct argp_state *state, const char *text)
{
	double seconds = 0;

	if (!quantity_parse(text, QUANTITY_SECONDS, 1, UINT32_MAX, &seconds))
		argp_error(state,
			   "'%s' is not a time of a second or more: write it like 90s, 10m or 2h",
			   text);
	return (uint32_t)seconds;
}

static uint32_t parse_count(struct argp_state *state, const char *option, const char *text,
			    uint32_t min, uint32_t max)
{
	const int64_t n = number_parse_lax(text, min, max);

	if (n < 0)
		argp_error(state, "%s needs a number from %u to %u, not '%s'", option, min, max,
			   text);
	return (uint32_t)n;
}

static void parse_keep_files(struct argp_state *state, struct run_opts *o, const char *text)
{
	double mib = 0;

	if (!quantity_parse(text, QUANTITY_MIB, 0, KEEP_FILES_MAX >> 20, &mib))
		argp_error(state, "--keep-files needs a size from 0 to %lluG, not '%s'",
			   KEEP_FILES_MAX >> 30, text);
	o->has_keep_files = true;
	o->keep_files_bytes = (uint64_t)(mib * (1 << 20));
}

static error_t parse_checkpoint_option(int key, const char *arg, struct argp_state *state)
{
	struct run_opts *o = state->input;

	if (key == OPT_EVERY)
		o->checkpoint_every = parse_seconds(state, arg);
	else if (key == OPT_KEEP)
		o->keep = parse_count(state, "--keep", arg, 1, CHECKPOINT_KEEP_MAX);
	else if (key == OPT_KEEP_FILES)
		parse_keep_files(state, o, arg);
	else if (key == OPT_ROLL_BACK)
		o->roll_back = true;
	else if (key == OPT_OVERWRITE)
		o->overwrite = true;
	else if (key == OPT_FILE)
		o->checkpoint_file = arg;
	else if (key == OPT_RESTORE)
		o->restore = arg;
	else if (key == OPT_RECOVER)
		o->recover = o->detach = true;
	else
		return ARGP_ERR_UNKNOWN;
	return 0;
}

static void parse_home_ports(struct argp_state *state, Mosix__JobNetwork *to, const char *list)
{
	static uint32_t ports[HOME_PORTS_MAX];
	_cleanup_free_ char *copy = strdup(list);
	char *text = copy;
	const char *word;

	if (!copy)
		argp_failure(state, RUN_EXIT_FAILED, ENOMEM, "--home-port");
	to->home_ports = ports;
	while ((word = typed_list_next(&text))) {
		if (to->n_home_ports == HOME_PORTS_MAX)
			argp_error(state, "--home-port takes %d ports at most", HOME_PORTS_MAX);
		else
			ports[to->n_home_ports++] =
				parse_count(state, "--home-port", word, 1, UINT16_MAX);
	}
}

static error_t parse_network_option(int key, const char *arg, struct argp_state *state)
{
	static Mosix__JobNetwork network = MOSIX__JOB_NETWORK__INIT;
	struct run_opts *o = state->input;
	struct err e;

	if (key == OPT_NO_NET)
		o->shared_network = true;
	else if (key == OPT_REPLICAS)
		o->replicas = parse_count(state, "--replicas", arg, 1, RUN_REPLICAS_MAX);
	else if (key == OPT_NET || key == 'p' || key == OPT_HOME_PORT)
		o->network = &network;
	else
		return parse_checkpoint_option(key, arg, state);
	if (key == OPT_HOME_PORT)
		parse_home_ports(state, &network, arg);
	if (key == 'p' && published_port_parse(&network, arg, &e) < 0)
		argp_error(state, "%s", e.text);
	return 0;
}

static void parse_programs(struct argp_state *state, struct run_opts *o, const char *list)
{
	static char names[JOB_SEND_MAX][NAME_MAX + 1], *patterns[JOB_SEND_MAX];
	_cleanup_free_ char *copy = strdup(list);
	char *rest = copy;

	if (!copy)
		argp_failure(state, RUN_EXIT_FAILED, ENOMEM, "--send");
	o->send = patterns;
	o->spread = true;
	for (const char *word; (word = typed_list_next(&rest));) {
		const size_t len = strlen(word);

		if (!len)
			continue;
		if (len > NAME_MAX || strchr(word, '/') || o->send_count == JOB_SEND_MAX) {
			argp_error(state,
				   "--send takes up to %d names of programs, without directories",
				   JOB_SEND_MAX);
			return;
		}
		patterns[o->send_count] = memcpy(names[o->send_count], word, len);
		o->send_count++;
	}
}

static void parse_node_count(struct argp_state *state, const char *text)
{
	const int64_t n = number_parse(text, 1, NEED_NODES_MAX);

	if (n < 0)
		argp_error(state, "--nodes needs a number from 1 to %u; --on takes names",
			   NEED_NODES_MAX);
	queue.message.nodes = (uint32_t)n;
	queue.message.has_nodes = n > 1;
	queue.queue = true;
}

static void parse_array(struct argp_state *state, struct run_opts *o, const char *text)
{
	static struct task_list tasks;
	struct err e;

	if (task_list_parse(&tasks, text, &e) < 0)
		argp_error(state, "--array: %s", e.text);
	queue.message.array = &tasks.message;
	queue.queue = o->detach = true;
}

static void check_options(struct argp_state *state, const struct run_opts *o)
{
	const bool has_nodes = queue.message.nodes > 1;
	const struct {
		bool wrong;
		const char *text;
	} rules[] = {
		{!o->argc && !o->restore, "no program was given"},
		{o->wide && o->restore, "--restore takes no --wide: the job keeps its own choice"},
		{o->spread && (o->node || o->best),
		 "--spread excludes --node and --best, because the job itself stays here; --on "
		 "names the nodes for its processes"},
		{o->spread && (o->home || o->lock || o->no_tether),
		 "--spread excludes --home, --lock and --no-tether, because its processes must be "
		 "able to leave and to come back"},
		{o->spread && o->replicas, "--spread and --replicas exclude each other"},
		{(o->resident || o->scratch) &&
			 (o->spread || o->network || o->restore || o->checkpoint_every),
		 "--resident and --scratch exclude --spread, --net and checkpoints, because the "
		 "job belongs to one node"},
		{(queue.message.gpus || has_nodes) &&
			 (o->spread || o->network || o->restore || o->checkpoint_every),
		 "--gpus and --nodes exclude --spread, --net and checkpoints, because the job "
		 "belongs to its nodes"},
		{has_nodes && (o->node || o->home),
		 "--nodes excludes --node and --home; --on names the nodes to choose from"},
		{queue.message.array && (o->restore || o->checkpoint_file),
		 "--array excludes --restore and --checkpoint-file, because its tasks would share "
		 "the file"},
		{queue.message.array && o->output && !strstr(o->output, "%a") &&
			 strcmp(o->output, "/dev/null") != 0,
		 "with --array, --output needs %a for the task's index, like out-%a.txt"},
		{o->own_shm && (o->home_shm || o->spread),
		 "--own-shm excludes --home-shm and --spread"},
		{o->own_ipc && o->spread, "--own-ipc and --spread exclude each other"},
		{o->restore && (o->home_shm || o->own_shm),
		 "--restore takes neither --home-shm nor --own-shm: the job keeps its own choice"},
		{o->restore && o->argc, "--restore takes no program: the checkpoint has it"},
		{o->restore && o->output, "--restore takes no --output: the job keeps its file"},
		{o->new_home && !o->restore, "--new-home needs --restore"},
		{o->roll_back && !o->restore && !o->recover,
		 "--roll-back needs --restore or --recover"},
		{o->overwrite && !o->restore && !o->recover,
		 "--overwrite needs --restore or --recover"},
		{o->same_output && !o->restore, "--same-output needs --restore"},
		{o->restore && o->wait_all,
		 "--restore takes no --wait-all: the job keeps its own choice"},
		{!o->restore && run_opts_lack_series(o), RUN_NO_SERIES},
		{o->checkpoint_file && !*basename(o->checkpoint_file),
		 "--checkpoint-file needs the name of a file"},
		{o->home && o->node, "--home and --node exclude each other"},
		{o->home && o->on, "--home and --on exclude each other"},
		{o->home && o->best, "--home and --best exclude each other"},
		{o->node && o->best, "--node and --best exclude each other"},
		{o->node && o->or_home, "--node and --or-home exclude each other"},
		{o->or_home && !o->on, "--or-home needs --on"},
		{o->output && !o->detach,
		 "--output needs --detach; without it, write '>FILE' as usual"},
		{o->output && !*o->output, "--output needs the name of a file"},
		{o->cpu_bound && o->io_bound, "--cpu-bound and --io-bound exclude each other"},
		{o->network && o->shared_network && o->network->n_home_ports,
		 "--no-net excludes --home-port"},
		{o->network && o->shared_network, "--no-net excludes --net and --publish"},
		{o->replicas && (!o->network || !o->network->n_ports),
		 "--replicas needs a port to spread, like -p 8080:80"},
		{o->replicas && o->detach,
		 "--replicas excludes --detach, because mosix-run must stay to replace copies; "
		 "start it as a service, as with systemd-run"},
		{o->replicas && (o->restore || o->checkpoint_every),
		 "--replicas starts copies anew and takes no checkpoint options"},
		{o->replicas && o->queue, "--replicas and --queue exclude each other"},
		{queue.message.retries && o->restore,
		 "--retry excludes --restore, because it starts the program anew"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rules); i++)
		if (rules[i].wrong)
			argp_error(state, "%s", rules[i].text);
}

/*
 * Returns the field that the boolean option @key sets, or NULL if @key is another kind of option.
 */
static bool *option_flag(struct run_opts *o, int key)
{
	switch (key) {
	case OPT_READ_AHEAD:
		return &o->read_ahead;
	case OPT_NEW_HOME:
		return &o->new_home;
	case OPT_SAME_OUTPUT:
		return &o->same_output;
	case OPT_PIPE_OUTPUT:
		return &o->pipe_output;
	case OPT_CLOSE_FDS:
		return &o->close_fds;
	case OPT_NO_TETHER:
		return &o->no_tether;
	case OPT_OWN_IPC:
		return &o->own_ipc;
	case OPT_HOME_SHM:
		return &o->home_shm;
	case OPT_OWN_SHM:
		return &o->own_shm;
	case OPT_RENUMBER_FILES:
		return &o->renumber_files;
	case OPT_WAIT_ALL:
		return &o->wait_all;
	case OPT_SPREAD:
		return &o->spread;
	case OPT_RESIDENT:
		return &o->resident;
	case OPT_SCRATCH:
		return &o->scratch;
	case 'b':
		return &o->best;
	case 'F':
		return &o->or_home;
	case 'c':
		return &o->cpu_bound;
	case 'i':
		return &o->io_bound;
	case 'h':
		return &o->home;
	case 'L':
		return &o->lock;
	case 'd':
		return &o->detach;
	case 'v':
		return &o->verbose;
	default:
		return NULL;
	}
}

static error_t parse_option(int key, char *arg, struct argp_state *state)
{
	struct run_opts *o = state->input;

	if (option_flag(o, key)) {
		*option_flag(o, key) = true;
		return 0;
	}
	switch (key) {
	case 'n':
		o->node = arg;
		return 0;
	case 'r':
		o->on = arg;
		return 0;
	case OPT_RETRY:
		queue.message.has_retries = true;
		queue.message.retries =
			parse_count(state, "--retry", arg, 0, QUEUE_OPTIONS_RETRY_MAX);
		/* Input from a terminal or pipe could not be read again. */
		if (queue.message.retries)
			queue.queue = o->detach = true;
		return 0;
	case OPT_NODES:
		parse_node_count(state, arg);
		return 0;
	case OPT_ARRAY:
		parse_array(state, o, arg);
		return 0;
	case 'G':
		o->job_class = parse_class(state, arg);
		return 0;
	case 'o':
		o->output = arg;
		return 0;
	case 'J':
		o->name = arg;
		return 0;
	case OPT_COPY_SCRIPT:
		o->copy_script = arg ? arg : "";
		return 0;
	case OPT_WIDE:
		o->wide = o->spread = true;
		return 0;
	case OPT_SEND:
		parse_programs(state, o, arg);
		return 0;
	case ARGP_KEY_INIT:
		state->child_inputs[0] = &queue;
		return 0;
	case ARGP_KEY_ARG:
		o->argv = state->argv + state->next - 1;
		o->argc = state->argc - state->next + 1;
		state->next = state->argc;
		return 0;
	case ARGP_KEY_END:
		o->queue = queue.queue ? &queue.message : NULL;
		o->memory = queue.memory;
		o->time_limit = queue.time_limit;
		o->on_end = queue.on_end;
		o->recover |= o->detach && o->checkpoint_every;
		check_options(state, o);
		return 0;
	default:
		return parse_network_option(key, arg, state);
	}
}

/* For qsub, -V exports the environment. */
static void print_version(FILE *out, struct argp_state *state)
{
	fprintf(out, "%s\n", argp_program_version);
	if (state->next < state->argc)
		argp_failure(state, 0, 0, "nothing runs, because -V means --version here");
}

void run_opts_parse(struct run_opts *ret, int argc, char **argv)
{
	static const struct argp argp = {
		.options = options,
		.parser = parse_option,
		.children = queue_options_children,
		.args_doc = "PROGRAM [ARG...]\n--restore FILE",
		.doc = "Run PROGRAM as a job that may move among the nodes of the cluster, as if "
		       "it ran here.\vSee mosix-run(1).",
	};
	struct run_opts o = {0};

	argp_err_exit_status = RUN_EXIT_FAILED;
	argp_program_version_hook = print_version;
	argp_parse(&argp, argc, argv, ARGP_IN_ORDER, NULL, &o);
	o.inherits = !o.detach && !o.replicas;
	o.reports_usage = o.verbose;
	*ret = o;
}
