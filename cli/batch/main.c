/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * main() of mosix-batch: parses the command line and calls the other parts (batch.h) in order. It
 * also decides how many jobs run at a time (--jobs, or else the capacity of the
 * allowed nodes), prints the lines for --dry-run, and chooses the exit status.
 */
#include <argp.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/base/capacity.h"
#include "cli/base/closed_streams.h"
#include "cli/base/daemon_client.h"
#include "cli/base/node_list.h"
#include "cli/batch/batch.h"
#include "cli/batch/review.h"
#include "cli/batch/run_options.h"
#include "cli/batch/submit.h"
#include "cli/run/command/checkpoint_files.h"
#include "cli/run/command/options.h"
#include "cli/run/wide/wide.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/config/settings.h"
#include "common/fd.h"
#include "common/net/message.h"
#include "common/number.h"
#include "common/version.h"

const char *argp_program_version = "mosix-batch " MOSIX_VERSION;

enum { OPT_DETACH = 256, OPT_NAME, OPT_INDEPENDENT, OPT_ON };

static const struct argp_option options[] = {
	{"jobs", 'j', "N", 0,
	 "run at most N jobs at a time (default: as many as there are free CPUs)", 0},
	{"nodes", 'r', "NODES", 0, "use these nodes only, like n1,3-5", 0},
	{"on", OPT_ON, "COMMAND", OPTION_HIDDEN, NULL, 0},
	{"keep-order", 'k', NULL, 0, "show outputs in the order of the lines", 0},
	{"output", 'o', "DIR", 0, "write outputs to DIR/LINE.out and DIR/LINE.err", 0},
	{"state", 's', "FILE", 0, "record finished lines in FILE, and skip them next time", 0},
	{"retry", 'R', "N", 0,
	 "restart a line up to N times if it is lost with its node; with --detach, also if it "
	 "fails",
	 0},
	{"fail-fast", 'f', NULL, 0, "end all jobs when a line fails", 0},
	{"dry-run", 'd', NULL, 0, "print the lines instead of running them", 0},
	{"independent", OPT_INDEPENDENT, NULL, 0,
	 "run each line by itself, even if the input looks like a script", 0},
	{"json", 'J', NULL, 0, "print a summary in JSON at the end", 0},
	{"verbose", 'v', NULL, 0, "say where each job runs", 0},
	{"name", OPT_NAME, "NAME", 0, "name of the jobs, for mosixctl", 0},
	{"detach", OPT_DETACH, NULL, 0, "do not wait: print the numbers of the jobs and exit",
	 QUEUE_OPTIONS_GROUP},
	{0},
};

static unsigned int parse_number(struct argp_state *state, const char *text, unsigned int min,
				 unsigned int max)
{
	const int64_t v = number_parse(text, min, max);

	if (v < 0)
		argp_error(state, "'%s' is not a number from %u to %u", text, min, max);
	return (unsigned int)v;
}

static bool *option_flag(struct batch_opts *o, int key)
{
	switch (key) {
	case 'k':
		return &o->keep_order;
	case 'f':
		return &o->fail_fast;
	case 'd':
		return &o->dry_run;
	case OPT_INDEPENDENT:
		return &o->independent;
	case 'J':
		return &o->json;
	case 'v':
		return &o->verbose;
	default:
		return NULL;
	}
}

static void finish_detach_options(struct argp_state *state, struct batch_opts *o)
{
	if (o->jobs || o->keep_order || o->fail_fast || o->verbose)
		argp_error(state, "--detach excludes --jobs, --keep-order, --fail-fast and "
				  "--verbose, because mosix-batch does not stay");
	if (o->retry > QUEUE_OPTIONS_RETRY_MAX)
		argp_error(state, "with --detach, --retry takes %d at most",
			   QUEUE_OPTIONS_RETRY_MAX);
	o->job.message.has_retries = o->retry != 0;
	o->job.message.retries = o->retry;
	if (!o->name)
		o->name = o->file && strcmp(o->file, "-") != 0 ? basename(o->file) : "batch";
}

static error_t parse_option(int key, char *arg, struct argp_state *state)
{
	struct batch_opts *o = state->input;

	if (option_flag(o, key)) {
		*option_flag(o, key) = true;
		return 0;
	}
	switch (key) {
	case 'j':
		o->jobs = parse_number(state, arg, 1, BATCH_AT_ONCE_MAX);
		return 0;
	case 'R':
		o->retry = parse_number(state, arg, 0, 1000);
		return 0;
	case 'r':
		o->nodes = arg;
		return 0;
	case OPT_ON: /* in mosix-run it names nodes */
		if (!*arg)
			argp_error(state, "--on-end needs a command");
		argp_failure(state, 0, 0, "--on is short for --on-end here; --nodes chooses nodes");
		o->job.on_end = arg;
		return 0;
	case 'o':
		o->output = arg;
		return 0;
	case 's':
		o->state = arg;
		return 0;
	case OPT_NAME:
		o->name = arg;
		return 0;
	case OPT_DETACH:
		o->detach = o->job.queue = true;
		return 0;
	case ARGP_KEY_INIT:
		state->child_inputs[0] = &o->job;
		return 0;
	case ARGP_KEY_END:
		if (o->detach)
			finish_detach_options(state, o);
		return 0;
	case ARGP_KEY_ARG:
		if (o->file)
			argp_error(state, "give only one file%s",
				   o->json ? "; -J means --json here, and --name names the jobs"
					   : "");
		o->file = arg;
		return 0;
	default:
		return ARGP_ERR_UNKNOWN;
	}
}

static int read_lines(struct batch *b, struct err *e)
{
	const char *path = batch_input_file(b);
	_cleanup_file_ FILE *f = NULL;

	if (!path)
		return batch_read(b, stdin, e);
	f = fopen(path, "re");
	if (!f)
		return err_sys(e, -errno, "cannot open %s", path);
	return batch_read(b, f, e);
}

static bool is_allowed(const struct batch *b, uint32_t node)
{
	return node_list_allows(b->nodes.nodes, b->nodes.count, node);
}

static unsigned int cluster_capacity(const struct batch *b, const Mosix__Reply *nodes)
{
	uint64_t cpus = 0;

	for (size_t i = 0; i < nodes->n_nodes; i++)
		if (is_allowed(b, nodes->nodes[i]->node))
			cpus += capacity_cpus(nodes->nodes[i]);
	return capacity_tasks(cpus);
}

/* Asks mosixd for the nodes, resolves --nodes and decides how many jobs run at a time. */
static int plan_concurrency(struct batch *b, struct err *e)
{
	_cleanup_(msg_freep) Mosix__Reply *nodes = NULL;
	const Mosix__NodeRow *self;
	int r = client_ask_nodes(&nodes, e);

	if (r == 0 && b->opts.nodes)
		r = node_list_parse(b->opts.nodes, nodes, &b->nodes.nodes, &b->nodes.count, e);
	if (r < 0)
		return r;
	self = node_find_self(nodes);
	b->home = self ? self->node : 0;
	b->at_once = b->opts.jobs ? b->opts.jobs : cluster_capacity(b, nodes);
	if (b->at_once > b->count)
		b->at_once = b->count ? (unsigned int)b->count : 1;
	return 0;
}

static void show_plan(const struct batch *b)
{
	for (size_t i = 0; i < b->count; i++)
		if (b->lines[i].state == LINE_WAITING)
			printf("%zu\t%s\n", b->lines[i].number, b->lines[i].text);
}

/* Call it when our own temporary directory exists. */
static int use_scratch(const struct batch *b, struct err *e)
{
	if (b->opts.run.scratch && setenv("TMPDIR", CONF_SCRATCH_IN_JOB, true) < 0)
		return err_sys(e, -errno, "cannot set TMPDIR");
	return 0;
}

static int run_lines(struct batch *b, struct err *e)
{
	int r;

	r = plan_concurrency(b, e);
	if (r == 0 && b->opts.detach)
		return use_scratch(b, e) < 0 ? -ENOMEM : batch_submit(b, e);
	if (r == 0)
		r = batch_output_init(b, e);
	if (r == 0)
		r = use_scratch(b, e);
	if (r == 0)
		r = batch_run(b, e);
	batch_output_done(b);
	return r < 0 ? r : batch_summary(b, e);
}

static int run_batch(struct batch *b, struct err *e)
{
	size_t gone = 0;
	int r;

	r = read_lines(b, e);
	if (r == 0)
		r = batch_refuse_script(b, e);
	if (r == 0)
		r = batch_state_open(b, &gone, e);
	if (r < 0)
		return r;
	if (!b->count && batch_input_file(b))
		batch_say(b, "%s has no line to run", b->opts.file);
	if (gone)
		batch_say(b,
			  "the state file lists %zu finished %s no longer in the input; "
			  "changed lines run again",
			  gone, gone == 1 ? "line that is" : "lines that are");
	batch_warn(b);
	if (!b->opts.dry_run)
		return run_lines(b, e);
	show_plan(b);
	if (fflush(stdout) < 0 || ferror(stdout))
		return err_sys(e, -(errno ? errno : EIO), "cannot write to standard output");
	return 0;
}

static int exit_status_or_raise(const struct batch *b, int r)
{
	if (r < 0)
		return RUN_EXIT_FAILED;
	/* Die by the same signal, so that a loop in the calling shell ends too. */
	if (b->signal) {
		sigset_t none;

		signal(b->signal, SIG_DFL);
		raise(b->signal);
		sigemptyset(&none);
		sigprocmask(SIG_SETMASK, &none, NULL);
	}
	return b->failed ? 1 : 0;
}

static int prepare_environment(struct run_opts *o, struct err *e)
{
	static struct run_checkpoint checkpoint;

	if (o->wide && wide_prepare(o, e) != 0)
		return -EINVAL;
	return run_checkpoint_prepare(&checkpoint, o, e);
}

/* mosix-run's parser does not see our own options. */
static void refuse_conflicts(const struct batch_opts *o)
{
	if (o->job.message.gpus && (o->run.spread || o->run.network || o->run.checkpoint_every))
		argp_failure(NULL, RUN_EXIT_FAILED, 0,
			     "--gpus excludes --spread, --net and checkpoints, because the job "
			     "belongs to its node");
	if (o->run.recover && !o->detach)
		argp_failure(NULL, RUN_EXIT_FAILED, 0, "--recover needs --detach");
	if (o->run.home && o->nodes)
		argp_failure(NULL, RUN_EXIT_FAILED, 0, "--home and --nodes exclude each other");
}

/* Lets mosix-run's parser judge its options, for a job like those of the lines. */
static void parse_options(const struct argp *own, struct batch_opts *o, int argc, char **argv)
{
	_cleanup_free_ char **words = calloc((size_t)argc + 4, sizeof(*words));
	int count = 2;

	if (!words)
		argp_failure(NULL, RUN_EXIT_FAILED, ENOMEM, "cannot read the options");
	words[0] = argv[0];
	count += run_options_take(own, &argc, argv, words + count);
	argp_parse(own, argc, argv, 0, NULL, o);
	o->says_queue = o->job.queue;
	/* Inside a job of the queue, the lines could wait for ever for the CPUs that it holds. */
	o->job.queue |= !getenv("MOSIX_JOB") || !getenv("MOSIX_CPUS");
	words[1] = (char *)(o->detach ? "--detach" : "--close-fds");
	words[count++] = (char *)"sh";
	run_opts_parse(&o->run, count, words);
	refuse_conflicts(o);
}

int main(int argc, char **argv)
{
	static const struct argp argp = {
		.options = options,
		.parser = parse_option,
		.children = queue_options_children,
		.args_doc = "[FILE]",
		.doc = "Queue each line of FILE, or of standard input, as a job, and wait for "
		       "them.\vMost long options of mosix-run work too, such as --scratch and "
		       "--checkpoint-every. See mosix-batch(1).",
	};
	struct batch b = {.state_fd = -1, .begun_ms = clock_ms(), .tty = isatty(STDERR_FILENO)};
	struct err e;
	int r;

	closed_streams_fill(O_WRONLY, O_RDONLY); /* using them must still fail */
	argp_err_exit_status = RUN_EXIT_FAILED;
	parse_options(&argp, &b.opts, argc, argv);
	if (b.opts.job.queue)
		queue_forget_own_job();
	queue_prepare_environment(b.opts.run.spread ? NULL : &b.opts.job.message);
	r = prepare_environment(&b.opts.run, &e);
	if (r == 0)
		r = run_batch(&b, &e);
	if (r < 0)
		batch_say(&b, "%s", e.text);
	b.state_fd = fd_close(b.state_fd);
	free(b.nodes.nodes);
	batch_free_lines(&b);
	return exit_status_or_raise(&b, r);
}
