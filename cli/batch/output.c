/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Everything that mosix-batch prints: the jobs' output (in input order with --keep-order), the
 * progress line and the summary. Manages the directory in which the output is collected, and
 * records a line in the state file once its output is written.
 */
#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/base/human.h"
#include "cli/batch/batch.h"
#include "cli/batch/output_dir.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/job_id.h"

#define DRAW_MS 200
#define COPY_SIZE (64u << 10)

static void clear_progress(struct batch *b)
{
	if (b->progress_shown)
		fputs("\r\033[K", stderr);
	b->progress_shown = false;
}

void batch_say(struct batch *b, const char *fmt, ...)
{
	_cleanup_free_ char *safe = NULL;
	va_list ap;

	va_start(ap, fmt);
	safe = human_vsafe(fmt, ap);
	va_end(ap);
	clear_progress(b);
	fprintf(stderr, "mosix-batch: %s\n", safe ? safe : "out of memory");
}

void batch_progress(struct batch *b, unsigned int running)
{
	int64_t t = clock_ms(), s = (t - b->begun_ms) / 1000;
	size_t done = b->skipped + b->succeeded + b->failed;

	if (!b->tty || t - b->drawn_ms < DRAW_MS)
		return;
	b->drawn_ms = t;
	b->progress_shown = true;
	fprintf(stderr, "\r%zu of %zu done, %u running", done, b->count, running);
	if (!running)
		fputs(", waiting in the queue", stderr);
	if (b->failed)
		fprintf(stderr, ", %zu failed", b->failed);
	fprintf(stderr, ", %d:%02d\033[K", (int)(s / 60), (int)(s % 60));
	fflush(stderr);
}

/* -------------------------------------------------------------------------- outputs */

int batch_output_init(struct batch *b, struct err *e)
{
	const char *tmp = getenv("TMPDIR"), *dir = b->opts.output;
	size_t room = sizeof(b->dir);

	if (!dir) {
		tmp = tmp && *tmp ? tmp : "/tmp";
		if (snprintf(b->dir, room, "%s/mosix-batch.XXXXXX", tmp) >= (int)room)
			return err_set(e, -ENAMETOOLONG,
				       "cannot make a directory for outputs: TMPDIR is too long");
		if (!mkdtemp(b->dir))
			return err_sys(e, -errno, "cannot make a directory for outputs in %s", tmp);
		b->own_dir = true;
		return 0;
	}
	if (mkdir(dir, 0777) < 0 && errno != EEXIST)
		return err_sys(e, -errno, "cannot make the directory %s", dir);
	if (snprintf(b->dir, room, "%s", dir) >= (int)room)
		return err_set(e, -ENAMETOOLONG, "the name of the directory %s is too long", dir);
	return output_dir_open(b, e);
}

void batch_output_path(const struct batch *b, const struct batch_line *l, const char *kind,
		       char ret[PATH_MAX])
{
	if (l->variant)
		snprintf(ret, PATH_MAX, "%s/%zu.%u.%s", b->dir, l->number, l->variant + 1, kind);
	else
		snprintf(ret, PATH_MAX, "%s/%zu.%s", b->dir, l->number, kind);
}

static int copy_file_to(const char *path, int to)
{
	_cleanup_fd_ int fd = open(path, O_RDONLY | O_CLOEXEC);
	_cleanup_free_ char *buf = malloc(COPY_SIZE);
	ssize_t n;
	int r = 0;

	if (!buf)
		return -ENOMEM;
	/* A job that could not be started has no output file. */
	if (fd < 0)
		return errno == ENOENT ? 0 : -errno;
	while (r == 0 && (n = read(fd, buf, COPY_SIZE)) != 0)
		r = n < 0 ? -errno : fd_write_full(to, buf, (size_t)n);
	return r;
}

static int print_output(struct batch *b, const struct batch_line *l, struct err *e)
{
	char path[PATH_MAX];
	int r;

	clear_progress(b);
	fflush(NULL);
	batch_output_path(b, l, "out", path);
	r = copy_file_to(path, STDOUT_FILENO);
	unlink(path);
	if (r < 0)
		return err_sys(e, r, "cannot write the output of line %zu", l->number);
	batch_output_path(b, l, "err", path);
	/* Ignore errors: standard error may have no reader. */
	(void)copy_file_to(path, STDERR_FILENO);
	unlink(path);
	return 0;
}

bool batch_line_succeeded(const struct batch_line *l)
{
	return !l->lost && WIFEXITED(l->status) && WEXITSTATUS(l->status) == 0;
}

/*
 * Prints the line's output and then records its success. The order matters: a later run skips a
 * recorded line and prints nothing for it.
 */
static int print_and_record(struct batch *b, const struct batch_line *l, struct err *e)
{
	int r = b->own_dir ? print_output(b, l, e) : 0;

	return r == 0 && batch_line_succeeded(l) ? batch_state_add(b, l, e) : r;
}

static bool is_output_ordered(const struct batch *b)
{
	return b->own_dir && b->opts.keep_order;
}

int batch_output_line(struct batch *b, struct batch_line *l, struct err *e)
{
	int r = 0;

	if (!is_output_ordered(b))
		r = print_and_record(b, l, e);
	while (is_output_ordered(b) && r == 0 && b->printed < b->count) {
		l = &b->lines[b->printed];
		if (l->state != LINE_SKIPPED && l->state != LINE_ENDED)
			break;
		if (l->state == LINE_ENDED)
			r = print_and_record(b, l, e);
		b->printed++;
	}
	return r < 0 ? r : batch_state_sync(b, e);
}

int batch_output_rest(struct batch *b, struct err *e)
{
	int r = 0;

	if (!is_output_ordered(b))
		return 0;
	for (; r == 0 && b->printed < b->count; b->printed++)
		if (b->lines[b->printed].state == LINE_ENDED)
			r = print_and_record(b, &b->lines[b->printed], e);
	return r < 0 ? r : batch_state_sync(b, e);
}

static void remove_outputs(const struct batch *b, const struct batch_line *l)
{
	char path[PATH_MAX];

	batch_output_path(b, l, "out", path);
	unlink(path);
	batch_output_path(b, l, "err", path);
	unlink(path);
}

void batch_output_done(struct batch *b)
{
	clear_progress(b);
	output_dir_close(b);
	if (!b->own_dir)
		return;
	/* Files are left in the directory only after an error. */
	for (size_t i = 0; rmdir(b->dir) < 0 && errno == ENOTEMPTY && i < b->count; i++)
		if (b->lines[i].tries)
			remove_outputs(b, &b->lines[i]);
}

/* -------------------------------------------------------------------------- summary */

static json_t *failure_to_json(const struct batch_line *l)
{
	_cleanup_free_ char *text = human_safe(l->text);
	json_t *o = json_pack("{s:I, s:s, s:i, s:b}", "line", (json_int_t)l->number, "command",
			      text ? text : "", "tries", (int)l->tries, "lost", (int)l->lost);

	if (l->job)
		json_object_set_new(o, "job", json_string(jobid_str(l->job).s));
	if (!l->lost && WIFSIGNALED(l->status))
		json_object_set_new(o, "signal", json_integer(WTERMSIG(l->status)));
	else if (!l->lost)
		json_object_set_new(o, "status", json_integer(WEXITSTATUS(l->status)));
	return o;
}

int batch_print_json(json_t *summary)
{
	int r = 0;

	errno = 0;
	if (!summary || json_dumpf(summary, stdout, JSON_INDENT(2) | JSON_REAL_PRECISION(6)) < 0)
		r = -(errno ? errno : EIO);
	putchar('\n');
	json_decref(summary);
	return r;
}

static int print_json(const struct batch *b)
{
	size_t ended = b->skipped + b->succeeded + b->failed;
	json_t *failures = json_array(), *all;

	for (size_t i = 0; i < b->count; i++) {
		const struct batch_line *l = &b->lines[i];

		if (l->state == LINE_ENDED && !batch_line_succeeded(l))
			json_array_append_new(failures, failure_to_json(l));
	}
	all = json_pack("{s:I, s:I, s:I, s:I, s:I, s:f, s:o}", "lines", (json_int_t)b->count,
			"succeeded", (json_int_t)b->succeeded, "failed", (json_int_t)b->failed,
			"skipped", (json_int_t)b->skipped, "not_started",
			(json_int_t)(b->count - ended), "seconds",
			(double)(clock_ms() - b->begun_ms) / 1e3, "failures", failures);
	return batch_print_json(all);
}

int batch_summary(struct batch *b, struct err *e)
{
	size_t ended = b->skipped + b->succeeded + b->failed;
	int r;

	clear_progress(b);
	if (b->failed)
		batch_say(b, "%zu of %zu lines failed", b->failed, b->count);
	if (ended < b->count)
		batch_say(b, "%zu of %zu lines were not started", b->count - ended, b->count);
	r = b->opts.json ? print_json(b) : 0;
	if (r < 0)
		return err_sys(e, r, "cannot write the summary to standard output");
	if (fflush(stdout) < 0 || ferror(stdout))
		return err_sys(e, -(errno ? errno : EIO), "cannot write to standard output");
	return 0;
}
