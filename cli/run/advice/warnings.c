/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Warns of pitfalls, and of habits from Slurm and PBS; see warnings.h. */
#include "cli/run/advice/warnings.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/mempolicy.h>

#include "cli/run/advice/pitfalls.h"
#include "cli/run/command/find_program.h"
#include "cli/run/user/voice.h"
#include "common/cleanup.h"
#include "common/config/home_hosts.h"
#include "common/config/text_file.h"
#include "common/fd.h"
#include "common/number.h"
#include "common/word_list.h"

#define SCRIPT_MAX_BYTES (32u << 10)

static const struct voice voice;

/* Elsewhere some of our flags take a value. Here that value becomes the program. */
static void warn_of_value_as_program(const struct run_opts *o)
{
	const char *word = o->argv[0], *option = o->argv[-1], *advice;
	struct err e;

	if (o->cpu_bound && number_parse(word, 0, INT64_MAX) >= 0)
		advice = "-c means --cpu-bound and takes no number; --cpus N asks for CPUs";
	else if (o->detach && !strncmp(word, "after", strlen("after")) && strchr(word, ':'))
		advice = "-d means --detach; --after JOBS waits for other jobs";
	else if (strchr(word, '=') && !strchr(word, ' '))
		advice = "the job inherits your environment, so put NAME=VALUE before mosix-run";
	else if (o->argc > 1 && !strchr(word, '/') && !strcmp(option, "-q"))
		advice = "-q takes no name, because there is only one queue";
	else if (o->argc > 1 && !strcmp(option, "-i"))
		advice = "-i means --io-bound and takes no file";
	else
		return;
	if (pitfall_in_program(word, &e))
		voice_say(&voice, "'%s' is taken for the program: %s", word, advice);
}

static void warn_of_interpreter(const char *path, const char *text)
{
	const size_t mark = text_bom_len(text, strlen(text));
	_cleanup_free_ char *name = NULL;
	struct err e;

	if (strncmp(text + mark, "#!", 2) != 0)
		return;
	text += mark + 2;
	text += strspn(text, " \t");
	name = strndup(text, strcspn(text, " \t\n"));
	if (mark)
		voice_say(&voice,
			  "%s begins with a byte-order mark, which hides its '#!'; save it without",
			  path);
	else if (text[strcspn(text, "\r\n")] == '\r')
		voice_say(&voice,
			  "the lines of %s end in CR, which spoils its '#!'; save it with LF only",
			  path);
	else if (name && *name == '/' && pitfall_in_program(name, &e))
		voice_say(&voice, "%s (the interpreter of %s)", e.text, path);
}

static void warn_of_script(const char *path, bool is_executed)
{
	_cleanup_free_ char *text = calloc(1, SCRIPT_MAX_BYTES + 1);
	const char *mark = NULL;
	_cleanup_fd_ int fd = -1;
	struct stat st;
	struct err e;

	if (text && stat(path, &st) == 0 && S_ISREG(st.st_mode))
		fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	if (fd < 0 || pread(fd, text, SCRIPT_MAX_BYTES, 0) <= 0)
		return;
	if (is_executed)
		warn_of_interpreter(path, text);
	for (const char *line = text; line && !mark; line = strchr(line, '\n')) {
		line += *line == '\n';
		mark = pitfall_directive(line);
	}
	if (mark)
		voice_say(&voice,
			  "MOSIX ignores the %s lines of %s; use options such as --cpus, --memory, "
			  "--time-limit and --output%s",
			  mark, path,
			  strcmp(mark, "#SBATCH") ? "" : ", or sbatch (see mosix-slurm(1))");
	if (pitfall_in_variables(text, &e))
		voice_say(&voice, "%s: %s", path, e.text);
}

/* Returns the script of a command like "bash job.sh", or NULL. */
static const char *script_argument(char *const *argv)
{
	static const char *const interpreters[] = {"sh",      "bash", "dash",    "zsh",   "python",
						   "python3", "perl", "Rscript", "julia", NULL};

	if (!word_list_has(interpreters, basename(argv[0])) || !argv[1] || strchr("-+", *argv[1]))
		return NULL;
	return argv[1];
}

static void warn_of_program(const struct run_opts *o)
{
	const char *script = script_argument(o->argv);
	char path[PATH_MAX];
	struct err e;

	if (pitfall_in_program(o->argv[0], &e)) {
		/* Without the queue the start fails at once, and says why. */
		if (o->queue)
			voice_say(&voice, "%s", e.text);
		return;
	}
	find_program(script ? script : o->argv[0], path);
	if (!script)
		warn_of_script(path[0] ? path : o->argv[0], true);
	else if (access(script, R_OK) == 0)
		warn_of_script(script, false);
	else if (!path[0])
		voice_say(&voice, "as things are now, the job cannot read %s: %s", script,
			  strerror(errno));
}

static void warn_of_numa_policy(void)
{
	int mode = MPOL_DEFAULT;

	if (syscall(SYS_get_mempolicy, &mode, NULL, 0, NULL, 0) == 0 && mode != MPOL_DEFAULT)
		voice_say(&voice, "the job does not inherit a NUMA policy; put numactl after "
				  "mosix-run and its options");
}

static void warn_of_large_hosts(const struct run_opts *o)
{
	const bool is_resident =
		o->resident || (o->queue && (o->queue->gpus || o->queue->nodes > 1));
	struct stat st;

	if (is_resident && stat(HOSTS_FILE, &st) == 0 && st.st_size > HOME_HOSTS_MAX)
		voice_say(&voice,
			  "the job may see only the first %u KiB of " HOSTS_FILE
			  "; put the names that it needs there",
			  HOME_HOSTS_MAX >> 10);
}

/* Returns the output's name for the first task of an array, or NULL. */
static char *name_first_output(const char *pattern, const Mosix__TaskArray *array)
{
	char *name = NULL;
	size_t len;
	FILE *f = open_memstream(&name, &len);

	if (!f)
		return NULL;
	for (const char *mark; (mark = strstr(pattern, "%a")); pattern = mark + 2)
		fprintf(f, "%.*s%u", (int)(mark - pattern), pattern, array->ranges[0]);
	fputs(pattern, f);
	return fclose(f) == 0 ? name : NULL;
}

static void warn_of_output(const struct run_opts *o)
{
	const Mosix__TaskArray *array = o->queue && o->output ? o->queue->array : NULL;
	_cleanup_free_ char *first = array ? name_first_output(o->output, array) : NULL;
	const char *output = first ? first : o->output;
	struct err e;

	if (o->queue && o->detach && pitfall_in_output(output, &e))
		voice_say(&voice, "%s", e.text);
	if (output && pitfall_in_name(output, &e))
		voice_say(&voice, "%s; with --queue and no --output, each job gets its own",
			  e.text);
}

void warn_of_command(const struct run_opts *o, char *const *argv)
{
	struct err e;

	warn_of_numa_policy();
	warn_of_large_hosts(o);
	if (!o->restore)
		warn_of_value_as_program(o);
	if (o->checkpoint_file && pitfall_in_name(basename(o->checkpoint_file), &e))
		voice_say(&voice, "%s", e.text);
	if (o->restore || (!o->queue && !o->detach))
		return;
	warn_of_program(o);
	warn_of_output(o);
	for (; o->detach && o->wait_all && argv < o->argv; argv++)
		if (!strcmp(*argv, "--wait"))
			voice_say(&voice, "--wait means --wait-all here; 'mosixctl wait JOB' waits "
					  "for the job");
}

void warn_of_lost_input(const struct run_opts *o)
{
	static const char prefix[] = "/dev/fd/";
	struct err e;

	if (pitfall_in_input(&e))
		voice_say(&voice, "%s", e.text);
	for (char *const *arg = o->argv; *arg; arg++) {
		/* The shell puts such a name in the place of <(COMMAND). */
		const char *name = strstr(*arg, prefix);

		if (name && number_parse(name + strlen(prefix), 3, INT32_MAX) > 0 &&
		    access(name, F_OK) == 0)
			voice_say(&voice,
				  "a detached job does not get the input or output %s; use a file",
				  name);
	}
}
