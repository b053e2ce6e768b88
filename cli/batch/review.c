/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Refuses scripts, and warns of mistakes; see review.h. */
#include "cli/batch/review.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/batch/shell_line.h"
#include "cli/run/advice/pitfalls.h"
#include "common/cleanup.h"
#include "common/word_list.h"

#define WARNINGS_MAX 5

/* ------------------------------------------------------------------ scripts */

/* In a list like ". ./job1", ". ./job2", the sourced files are the work. */
static bool is_list_of_sources(const struct batch *b)
{
	struct shell_line line;

	for (size_t i = 0; i < b->count; i++) {
		shell_line_read(b->lines[i].text, &line);
		if (!line.ends_by_sourcing)
			return false;
	}
	return true;
}

/* The state that the lines so far would have left behind in a script. */
struct earlier_lines {
	bool keep_cd, do_other_work; /* than to remove files */
	char variables[SHELL_WORD_MAX];
};

static bool removes_files(const struct shell_line *line)
{
	return word_list_has((const char *const[]){"rm", "mv", NULL}, basename(line->program));
}

/*
 * "cd a && ./run" may well precede "./other" in a batch. So a directory ties lines only if the
 * input calls itself a script, or if the mistake would destroy files.
 */
static const char *find_heritage(const struct batch *b, const struct earlier_lines *earlier,
				 const struct shell_line *line, const char *text)
{
	if (shell_line_needs(line, text, earlier->variables))
		return "needs a variable that an earlier line sets";
	if (earlier->keep_cd && !line->has_cd && (b->has_interpreter || removes_files(line)))
		return "would not run in the directory that an earlier line enters";
	if (b->has_interpreter && earlier->do_other_work && removes_files(line))
		return "would remove files while earlier lines still run";
	return NULL;
}

/* Returns the first line that is tied to its neighbours, and how in *@ret_why, or NULL. */
static const struct batch_line *find_tie(const struct batch *b, const char **ret_why)
{
	const bool sources_work = is_list_of_sources(b);
	struct earlier_lines earlier = {0};
	struct shell_line line;

	for (size_t i = 0; i < b->count; i++) {
		const bool has_next = i + 1 < b->count;

		shell_line_read(b->lines[i].text, &line);
		if (has_next && line.unfinished)
			*ret_why = line.unfinished;
		else if (has_next && line.only_prepares && !sources_work)
			*ret_why = "only prepares the shell for later lines";
		else if (i && line.looks_back)
			*ret_why = "refers to the command of an earlier line";
		else
			*ret_why = find_heritage(b, &earlier, &line, b->lines[i].text);
		if (*ret_why)
			return &b->lines[i];
		earlier.keep_cd |= line.keeps_cd;
		earlier.do_other_work |= !removes_files(&line);
		shell_line_add_sets(&line, earlier.variables);
	}
	return NULL;
}

/* Writes the command that runs the input as one job. */
static void describe_one_job(const struct batch *b, struct err *ret)
{
	const char *file = batch_input_file(b), *quote, *start = "bash ";

	if (!file) {
		err_set(ret, 0, "save it as FILE and use: mosix-run -q -d bash FILE");
		return;
	}
	quote = strpbrk(file, " \t\"\\$`;&|()<>*?[#") ? "'" : "";
	if (b->has_interpreter && access(file, X_OK) == 0)
		start = strchr(file, '/') ? "" : "./";
	err_set(ret, 0, "use: mosix-run -q -d %s%s%s%s", start, quote, file, quote);
}

int batch_refuse_script(struct batch *b, struct err *e)
{
	const struct batch_line *l = NULL;
	struct err command;
	const char *why;

	if (b->opts.independent)
		return 0;
	if (b->directive)
		batch_say(b, "line %zu is a %s directive, which belongs to a script",
			  b->directive_number, b->directive);
	else if ((l = find_tie(b, &why)))
		batch_say(b, "line %zu %s: %.60s", l->number, why, l->text);
	else
		return 0;
	batch_say(b, "nothing has run, because each line would be a job with a shell of its own; "
		     "--independent allows that");
	describe_one_job(b, &command);
	return err_set(e, -EINVAL, "to run a script as one job, %s", command.text);
}

/* ------------------------------------------------------------------ warnings */

static bool is_sh_bash(void)
{
	_cleanup_free_ char *path = realpath("/bin/sh", NULL);

	return path && !strcmp(basename(path), "bash");
}

static bool is_builtin(const char *name, bool in_bash)
{
	static const char *const builtins[] = {
		".",     ":",       "alias",  "break", "cd",       "chdir", "command", "continue",
		"echo",  "eval",    "exec",   "exit",  "export",   "false", "getopts", "hash",
		"jobs",  "kill",    "printf", "pwd",   "readonly", "read",  "return",  "set",
		"shift", "test",    "times",  "trap",  "true",     "type",  "ulimit",  "umask",
		"unset", "unalias", "wait",   NULL};

	/* In bash, any name may be an exported function. */
	return in_bash ? !strchr(name, '/') : word_list_has(builtins, name);
}

/* Does not look again at what the line before has had too. */
static bool has_pitfall(const struct shell_line *line, const struct shell_line *before,
			bool in_bash, struct err *e)
{
	if (line->lookalike) {
		err_set(e, 0, "the shell takes %s for part of a word; type the line anew",
			line->lookalike);
		return true;
	}
	if (line->redirects_both && !before->redirects_both && !in_bash) {
		err_set(e, 0,
			"/bin/sh reads '&>' as '&' and '>', so the job does not wait for the "
			"command; write '>FILE 2>&1'");
		return true;
	}
	if (*line->program && strcmp(line->program, before->program) != 0 &&
	    !is_builtin(line->program, in_bash) && pitfall_in_program(line->program, e))
		return true;
	return *line->output && strcmp(line->output, before->output) != 0 &&
	       (pitfall_in_output(line->output, e) || pitfall_in_name(line->output, e));
}

static void warn_of_lines(struct batch *b)
{
	const bool in_bash = is_sh_bash();
	struct shell_line line, before = {0};
	unsigned int warnings = 0;
	struct err e;

	for (size_t i = 0; i < b->count; i++) {
		const struct batch_line *l = &b->lines[i];

		if (l->state != LINE_WAITING)
			continue;
		shell_line_read(l->text, &line);
		if (has_pitfall(&line, &before, in_bash, &e) || pitfall_in_variables(l->text, &e)) {
			if (warnings++ == WARNINGS_MAX) {
				batch_say(b, "there are more such lines");
				return;
			}
			batch_say(b, "line %zu: %s", l->number, e.text);
		}
		before = line;
	}
}

static void warn_of_mount_edges(struct batch *b)
{
	for (size_t i = 0; i < b->count; i++) {
		const struct batch_line *l = &b->lines[i];
		char *argv[BATCH_ARGC + 1];

		if (l->state != LINE_WAITING || !batch_line_needs_home(b, l))
			continue;
		batch_say(b,
			  "line %zu asks to stay on one file system, which works only on its home "
			  "node; %s",
			  l->number,
			  batch_line_options(b, l, argv).home
				  ? "such lines stay there"
				  : "elsewhere it fails at other mounts or enters them, so use "
				    "--home");
		return;
	}
}

void batch_warn(struct batch *b)
{
	const struct batch_opts *o = &b->opts;
	struct err e;

	if (o->dry_run && !o->detach && (o->job.queue || b->tty))
		batch_say(b, "nothing runs, because -d means --dry-run here; --detach queues the "
			     "lines");
	if (b->has_interpreter && b->count > 1 && !o->independent) {
		describe_one_job(b, &e);
		batch_say(
			b,
			"the input begins with '#!', but its lines run side by side; to run it as "
			"one job, %s",
			e.text);
	}
	if (o->output && pitfall_in_name(o->output, &e))
		batch_say(b, "%s", e.text);
	if (o->detach && !o->output && pitfall_in_output(NULL, &e))
		batch_say(b, "%s", e.text);
	if (o->detach && batch_input_file(b) && pitfall_in_input(&e))
		batch_say(b, "%s", e.text);
	warn_of_lines(b);
	warn_of_mount_edges(b);
}
