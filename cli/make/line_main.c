/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosix-line runs one line of a recipe; preload.c makes make start it as "mosix-line FILE ARG0
 * ARG…". It starts the line as a job on the best node and acts as its deputy. It runs the line at
 * home instead if the line needs that, or if no job can be started.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/make/environment.h"
#include "cli/make/recipe_line.h"
#include "cli/run/deputy.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/number.h"
#include "common/system/mountinfo.h"
#include "common/system/proc.h"
#include "common/version.h"

/*
 * A start that fails later than this may have begun to run, so the line is not run again at home.
 */
#define RETRY_MS 10000

struct line {
	const char *file;
	char **argv;
};

/* Executes the line in this process, with the environment changed by the MAKE_ENV_ flags @env. */
static int run_here(const struct line *l, unsigned int env)
{
	char **changed = make_env_copy(environ, env);
	int error;

	if (changed)
		environ = changed;
	/* Like make, execvp() passes a file that the kernel cannot run to sh. */
	execvp(l->file, l->argv);
	error = errno;
	fprintf(stderr, "mosix-make: %s: %s\n", l->argv[0], strerror(error));
	return error == ENOENT ? RUN_EXIT_NOT_FOUND : RUN_EXIT_CANNOT_RUN;
}

/* make leaves the jobserver's pipe open for lines with $(MAKE) or a "+", and only for those. */
static bool has_jobserver(void)
{
	const char *flags = getenv("MAKEFLAGS"), *auth;
	struct stat a, b;
	int in, out;

	auth = flags ? strstr(flags, "--jobserver-") : NULL;
	auth = auth ? strchr(auth, '=') : NULL;
	return auth && sscanf(auth, "=%d,%d", &in, &out) == 2 && in > 2 && out > 2 &&
	       fstat(in, &a) == 0 && fstat(out, &b) == 0 && S_ISFIFO(a.st_mode) &&
	       S_ISFIFO(b.st_mode);
}

/* Returns true for a $(shell …) call, which writes to a pipe other than make's standard output. */
static bool is_shell_function(void)
{
	struct stat own, parents;

	if (fstat(STDOUT_FILENO, &own) < 0 || !S_ISFIFO(own.st_mode))
		return false;
	return stat(proc_path(getppid(), "fd/1").s, &parents) < 0 || parents.st_dev != own.st_dev ||
	       parents.st_ino != own.st_ino;
}

/* All lines share them, and a job would read ahead in a pipe or get an offset of its own. */
static bool has_further_descriptors(void)
{
	_cleanup_(proc_fds_done) struct proc_fds f = {0};

	if (proc_fds_open(&f, getpid()) < 0)
		return true;
	while (proc_fds_next(&f))
		if (f.number > STDERR_FILENO && fcntl(f.number, F_GETFD) == 0)
			return true;
	return false;
}

/* A job would look its paths up in the files of process 1. */
static bool has_own_mounts(void)
{
	_cleanup_free_ char *own = NULL, *usual = NULL;

	return mountinfo_read(0, &own) == 0 && mountinfo_read(1, &usual) == 0 &&
	       strcmp(own, usual) != 0;
}

/* Returns what the line inherits that a job would not get, or NULL. */
static const char *find_tie(void)
{
	if (has_further_descriptors())
		return "a descriptor above 2; close it if no line needs it";
	return has_own_mounts() ? "its own root directory or mounts" : NULL;
}

/* Parses the list of allowed nodes, whose names mosix-make has already turned into numbers. */
static int parse_nodes(struct job_nodes *allowed, const char *text)
{
	size_t n = 1;

	if (!text || !*text)
		return 0;
	for (const char *p = text; *p; p++)
		n += *p == ',';
	allowed->nodes = calloc(n, sizeof(*allowed->nodes));
	if (!allowed->nodes)
		return -ENOMEM;
	while (allowed->count < n) {
		allowed->nodes[allowed->count++] = (uint32_t)number_after(text, "", 10);
		text += strcspn(text, ",") + 1;
	}
	return 0;
}

/*
 * Returns the line's exit status, or a negative value if no job started and the line has not run.
 */
static int run_job(const struct run_opts *o)
{
	const int64_t begun_ms = clock_ms();
	struct deputy *d = deputy_new(o);
	struct deputy_end end = {0};
	struct err e;

	if (!d)
		return -ENOMEM;
	end.exit_status = deputy_start(d, &e);
	if (end.exit_status && o->verbose)
		voice_say(deputy_voice(d), "%s", e.text);
	if (!end.exit_status) {
		deputy_set_title(o->argv[0]);
		end = deputy_run(d);
	} else if (!deputy_result(d).is_unknown && clock_ms() - begun_ms < RETRY_MS) {
		end.exit_status = -EAGAIN;
	} else {
		voice_say(deputy_voice(d), "%s", e.text);
	}
	deputy_free(d);
	return deputy_end(&end);
}

static int run_line_as_job(const struct line *l)
{
	struct run_opts opts = {
		.message_prefix = "mosix-make",
		.program = l->file,
		.argv = l->argv,
		.best = true,
		.or_home = true,
		.any_cpu = getenv(MAKE_ENV_NODES),
		.same_cpu = true, /* a compiler may build for the CPU on which it runs */
		.no_terminal = true,
		.verbose = getenv(MAKE_ENV_VERBOSE),
	};
	_cleanup_free_ char *nodes = strdup(getenv(MAKE_ENV_NODES) ? getenv(MAKE_ENV_NODES) : "");
	/* The jobserver's pipe exists only on this node, so a make in the job cannot use it. */
	const unsigned int env = MAKE_ENV_CLEAN | MAKE_ENV_NO_JOBSERVER;
	_cleanup_free_ char **changed = NULL;
	char **before = environ;
	char name[64];
	int r;

	make_line_name(l->argv, name, sizeof(name));
	opts.name = name;
	while (l->argv[opts.argc])
		opts.argc++;
	changed = make_env_copy(before, env);
	if (!changed || !nodes)
		return -ENOMEM;
	environ = changed;
	r = parse_nodes(&opts.allowed, nodes);
	if (r == 0)
		r = run_job(&opts);
	free(opts.allowed.nodes);
	environ = before;
	return r;
}

int main(int argc, char **argv)
{
	const char *tie;
	struct line l;
	int r;

	version_exit_if_asked(argc, argv);
	if (argc < 3) {
		fputs("mosix-line: started by make under mosix-make(1), not by hand\n", stderr);
		return RUN_EXIT_FAILED;
	}
	l = (struct line){.file = argv[1], .argv = argv + 2};
	if (has_jobserver())
		return run_here(&l, MAKE_ENV_LOADED);
	if (is_shell_function())
		return run_here(&l, MAKE_ENV_CLEAN);
	tie = find_tie();
	if (tie && getenv(MAKE_ENV_VERBOSE))
		fprintf(stderr, "mosix-make: a line runs here, because make has %s\n", tie);
	r = tie ? -ENOTSUP : run_line_as_job(&l);
	return r < 0 ? run_here(&l, MAKE_ENV_CLEAN) : r;
}
