/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosix-make runs make as "mosix-run --spread make" does, with two differences. What a recipe
 * leaves in the background runs on. And where no such job can start, it executes plain make.
 */
#include <argp.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/base/daemon_client.h"
#include "cli/base/node_list.h"
#include "cli/base/queue_options.h"
#include "cli/run/command/find_program.h"
#include "cli/run/deputy.h"
#include "common/cleanup.h"
#include "common/net/message.h"
#include "common/system/mountinfo.h"
#include "common/version.h"
#include "common/word_list.h"

const char *argp_program_version = "mosix-make " MOSIX_VERSION;

static const struct voice voice = {"mosix-make", NULL, false};

/* These have no short form, which would clash with make's options. Only the usual -v has one. */
enum { OPT_LOCAL = 0x100, OPT_NODES };

static const struct argp_option options[] = {
	{"nodes", OPT_NODES, "NODES", 0, "use these nodes only, like n1,3-5", 0},
	{"local", OPT_LOCAL, "PATTERN", 0, "some line needs this node: run plain make here", 0},
	{"verbose", 'v', NULL, 0, "say at the end how much work each node has done", 0},
	{0},
};

static error_t parse_option(int key, char *arg, struct argp_state *state)
{
	struct run_opts *o = state->input;

	if (key == OPT_LOCAL)
		o->home = true;
	else if (key == OPT_NODES)
		o->on = arg;
	else if (key == 'v')
		o->verbose = true;
	else
		return ARGP_ERR_UNKNOWN;
	return 0;
}

/* Our options come first. Everything from the first other argument on belongs to make. */
static int count_own_arguments(int argc, char **argv)
{
	static const char *const with_value[] = {"--local", "--nodes", NULL};
	static const char *const joined[] = {"--local=", "--nodes=", NULL};
	static const char *const alone[] = {"-v",      "--verbose", "-?", "--help",
					    "--usage", "--version", "-V", NULL};
	int n = 1;

	while (n < argc) {
		if (word_list_has(with_value, argv[n]))
			n += 2;
		else if (word_list_has(alone, argv[n]) || word_list_has_prefix_of(joined, argv[n]))
			n++;
		else
			return n + !strcmp(argv[n], "--");
	}
	return argc;
}

static int resolve_nodes(struct run_opts *o, struct err *e)
{
	_cleanup_(msg_freep) Mosix__Reply *nodes = NULL;
	const int r = client_ask_nodes(&nodes, e);

	return r < 0 ? r : node_list_parse(o->on, nodes, &o->allowed.nodes, &o->allowed.count, e);
}

/* A job would look its paths up in the files of process 1. */
static bool has_own_mounts(void)
{
	_cleanup_free_ char *own = NULL, *usual = NULL;

	return mountinfo_read(0, &own) == 0 && mountinfo_read(1, &usual) == 0 &&
	       strcmp(own, usual) != 0;
}

static int run_plain(const struct run_opts *o, const char *why)
{
	voice_say(&voice, "everything runs here: %s", why);
	execv(o->program, o->argv);
	voice_say(&voice, "cannot run %s: %s", o->program, strerror(errno));
	return RUN_EXIT_CANNOT_RUN;
}

/* make lets its output files append, but gets pipes from us. */
static void let_append(int fd)
{
	struct stat st;

	if (fstat(fd, &st) == 0 && S_ISREG(st.st_mode))
		(void)fcntl(fd, F_SETFL, fcntl(fd, F_GETFL) | O_APPEND);
}

static int run_spread(const struct run_opts *o)
{
	struct deputy *d = deputy_new(o);
	struct deputy_end end = {0};
	bool never_ran;
	struct err e;

	let_append(STDOUT_FILENO);
	let_append(STDERR_FILENO);
	if (!d)
		return run_plain(o, "out of memory");
	end.exit_status = deputy_start(d, &e);
	never_ran = end.exit_status && deputy_result(d).never_ran;
	if (!end.exit_status)
		end = deputy_run(d);
	else if (!never_ran)
		voice_say(deputy_voice(d), "%s", e.text);
	deputy_free(d);
	return never_ran ? run_plain(o, e.text) : deputy_end(&end);
}

int main(int argc, char **argv)
{
	static const struct argp argp = {
		.options = options,
		.parser = parse_option,
		.args_doc = "[MAKE-ARGUMENT...]",
		.doc = "Run make, and spread its programs over the cluster. Options come before "
		       "the arguments for make.\vSee mosix-make(1).",
	};
	static char program[PATH_MAX];
	/* The job may outlive us, so it must not write at an offset of its own in a shared file. */
	static struct run_opts o = {.message_prefix = "mosix-make",
				    .program = program,
				    .spread = true,
				    .inherits = true,
				    .wait_all = true,
				    .leaves_orphans = true,
				    .pipe_output = true};
	const int own = count_own_arguments(argc, argv);
	struct err e;

	argp_err_exit_status = RUN_EXIT_FAILED;
	argp_parse(&argp, own, argv, 0, NULL, &o);
	o.argv = argv + own - 1;
	o.argv[0] = (char *)"make";
	o.argc = argc - own + 1;
	find_program("make", program);
	if (!program[0]) {
		voice_say(&voice, "there is no 'make' in PATH");
		return RUN_EXIT_NOT_FOUND;
	}
	if (o.on && resolve_nodes(&o, &e) < 0) {
		voice_say(&voice, "%s", e.text);
		return RUN_EXIT_FAILED;
	}
	if (o.home)
		return run_plain(&o, "--local asks for that; only a line that gains privileges, as "
				     "with sudo, needs this option");
	if (has_own_mounts())
		return run_plain(&o, "this command has its own root directory or mounts");
	queue_prepare_environment(NULL);
	return run_spread(&o);
}
