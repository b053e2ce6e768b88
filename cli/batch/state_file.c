/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads and writes the file of mosix-batch --state: a header line, then one record "HASH NUMBER
 * JOB" for each line that succeeded. With "queued" behind it, only the job's home knows the result,
 * so a later run asks there. A line's last record counts. A single write() appends each record; an
 * incomplete last record, left by a crash, is discarded.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>
#include <uthash.h>

#include "cli/base/waiting_jobs.h"
#include "cli/batch/batch.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/net/message.h"
#include "common/number.h"

#define HEADER "mosix-batch state 1\n"
#define QUEUED " queued"
#define STATE_MAX (1u << 30)

struct done {
	uint64_t hash, job;
	uint32_t number;
	enum { SUCCEEDED, UNKNOWN, IN_QUEUE, HAS_JUST_SUCCEEDED, FAILED } result;
	bool found;
	UT_hash_handle hh;
};

static int add_done(struct done **table, const char *line)
{
	char job[32] = "";
	struct done *d;
	uint64_t hash;

	if (sscanf(line, "%16" SCNx64 " %*s %31s", &hash, job) < 1)
		return -EBADMSG;
	HASH_FIND(hh, *table, &hash, sizeof(hash), d);
	if (!d) {
		d = calloc(1, sizeof(*d));
		if (!d)
			return -ENOMEM;
		d->hash = hash;
		HASH_ADD(hh, *table, hash, sizeof(d->hash), d);
	}
	d->number = (uint32_t)number_after(line, " ", 10);
	d->result = strstr(line, QUEUED) ? UNKNOWN : SUCCEEDED;
	return d->result == UNKNOWN && jobid_parse(job, &d->job) < 0 ? -EBADMSG : 0;
}

/*
 * Adds the records in @text, the whole file, to @table. *ret_good is the length of the file up to
 * the end of its last complete record.
 */
static int parse_records(struct done **table, char *text, size_t *ret_good)
{
	char *line = text + strlen(HEADER), *end;
	int r = 0;

	while (r == 0 && (end = strchr(line, '\n'))) {
		*end = '\0';
		r = add_done(table, line);
		line = end + 1;
	}
	*ret_good = (size_t)(line - text);
	return r;
}

static struct done *find_done(struct done *table, const struct batch_line *l)
{
	struct done *d;

	HASH_FIND(hh, table, &l->hash, sizeof(l->hash), d);
	return d;
}

static void done_table_free(struct done **table)
{
	struct done *d = *table, *next;

	HASH_CLEAR(hh, *table);
	for (; d; d = next) {
		next = d->hh.next;
		free(d);
	}
}

/* ------------------------------------------------------------------ results of queued lines */

struct queued {
	uint64_t job; /* first, for jobid_compare() */
	struct done *done;
};

static int ask_rows(struct chan *daemon, const Mosix__Request *q, struct queued *list, size_t count,
		    struct err *e)
{
	_cleanup_(msg_freep) Mosix__Reply *m = NULL;
	const int r = waiting_jobs_ask(daemon, q, SIZE_MAX, &m, e);

	for (size_t i = 0; r == 0 && i < m->n_jobs; i++) {
		const Mosix__JobRow *row = m->jobs[i];
		struct queued *x = bsearch(&row->job, list, count, sizeof(*list), jobid_compare);

		if (x && !row->has_ended)
			x->done->result = IN_QUEUE;
		else if (x)
			x->done->result = row->status || row->lost ? FAILED : HAS_JUST_SUCCEEDED;
	}
	return r;
}

/* The order of the questions follows a job's life, so that no job slips through. */
static int ask_home(struct chan *daemon, struct queued *list, size_t count, struct err *e)
{
	Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_PS);
	char home[16];
	int r;

	snprintf(home, sizeof(home), "%u", jobid_home(list->job));
	q.node = home;
	r = ask_rows(daemon, &q, list, count, e);
	q.has_ended = q.ended = q.has_jobs_from = q.has_jobs_until = true;
	q.jobs_from = list->job;
	q.jobs_until = list[count - 1].job;
	return r < 0 ? r : ask_rows(daemon, &q, list, count, e);
}

static int ask_results(struct done *table, struct err *e)
{
	_cleanup_free_ struct queued *list = calloc(HASH_COUNT(table) + 1, sizeof(*list));
	struct chan *daemon = NULL;
	size_t count = 0;
	int r;

	if (!list)
		return err_sys(e, -ENOMEM, "cannot list the jobs");
	for (struct done *d = table; d; d = d->hh.next)
		if (d->found && d->result == UNKNOWN)
			list[count++] = (struct queued){d->job, d};
	qsort(list, count, sizeof(*list), jobid_compare);
	r = count ? client_connect(&daemon, e) : 0;
	for (size_t first = 0, end = 0; r == 0 && first < count; first = end) {
		while (end < count && jobid_home(list[end].job) == jobid_home(list[first].job))
			end++;
		r = ask_home(daemon, list + first, end - first, e);
	}
	chan_free(daemon);
	return r;
}

/* ------------------------------------------------------------------ the file */

static int state_write_error(const struct batch *b, struct err *e)
{
	return err_sys(e, -(errno ? errno : ENOSPC), "cannot write the state file %s",
		       b->opts.state);
}

static int add_record(const struct batch *b, const struct done *d, struct err *e)
{
	char text[96];
	const int n = snprintf(text, sizeof(text), "%016" PRIx64 " %u %s%s\n", d->hash, d->number,
			       jobid_str(d->job).s, d->result == IN_QUEUE ? QUEUED : "");

	if (b->state_fd < 0 || b->opts.dry_run)
		return 0;
	errno = 0;
	return write(b->state_fd, text, (size_t)n) == n ? 0 : state_write_error(b, e);
}

static int skip_unless_failed(struct batch *b, struct batch_line *l, const struct done *d,
			      struct err *e)
{
	if (d->result == FAILED)
		return 0;
	if (d->result == UNKNOWN)
		return err_set(e, -ENODATA,
			       "the result of line %zu (job %s) is no longer known; in %s, delete "
			       "the word 'queued' to skip such lines, or their records to run them",
			       l->number, jobid_str(d->job).s, b->opts.state);
	if (d->result == IN_QUEUE && !b->opts.detach)
		return err_set(e, -EBUSY,
			       "line %zu has not ended as job %s; wait for that, or use --detach",
			       l->number, jobid_str(d->job).s);
	l->state = LINE_SKIPPED;
	l->recorded_number = d->number;
	b->skipped++;
	/* Home forgets the result after a week. */
	return d->result == HAS_JUST_SUCCEEDED ? add_record(b, d, e) : 0;
}

static int skip_done_lines(struct batch *b, struct done *table, size_t *ret_gone, struct err *e)
{
	struct done *d;
	struct err why;
	int r;

	for (size_t i = 0; i < b->count; i++)
		if ((d = find_done(table, &b->lines[i])))
			d->found = true;
	r = ask_results(table, &why);
	if (r < 0)
		return err_set(e, r, "cannot learn how the queued lines of %s have ended: %s",
			       b->opts.state, why.text);
	for (size_t i = 0; r == 0 && i < b->count; i++)
		if ((d = find_done(table, &b->lines[i])))
			r = skip_unless_failed(b, &b->lines[i], d, e);
	for (d = table; d; d = d->hh.next)
		*ret_gone += !d->found && d->result == SUCCEEDED;
	return r;
}

static int begin_file(int fd)
{
	if (ftruncate(fd, 0) < 0)
		return -errno;
	return fd_write_full(fd, HEADER, strlen(HEADER));
}

static int read_file(struct batch *b, int fd, struct done **table)
{
	_cleanup_free_ char *text = NULL;
	size_t len, good;
	int r;

	r = file_read_at(AT_FDCWD, fd_link(fd).s, STATE_MAX, &text, &len);
	if (r < 0)
		return r;
	/* The file is new, or an earlier run was killed while it wrote the header. */
	if (len < strlen(HEADER) && !strncmp(text, HEADER, len))
		return b->opts.dry_run ? 0 : begin_file(fd);
	if (strncmp(text, HEADER, strlen(HEADER)) != 0)
		return -EBADMSG;
	r = parse_records(table, text, &good);
	if (r == 0 && good < len && !b->opts.dry_run && ftruncate(fd, (off_t)good) < 0)
		r = -errno;
	return r;
}

int batch_state_open(struct batch *b, size_t *ret_gone, struct err *e)
{
	const char *path = b->opts.state;
	const bool dry = b->opts.dry_run;
	_cleanup_(done_table_free) struct done *table = NULL;
	_cleanup_fd_ int fd = -1;
	int r;

	*ret_gone = 0;
	if (!path)
		return 0;
	fd = open(path, O_CLOEXEC | (dry ? O_RDONLY : O_RDWR | O_APPEND | O_CREAT), 0666);
	if (fd < 0 && dry && errno == ENOENT)
		return 0;
	if (fd < 0)
		return err_sys(e, -errno, "cannot open the state file %s", path);
	r = flock(fd, LOCK_NB | (dry ? LOCK_SH : LOCK_EX)) < 0 ? -errno : 0;
	if (r == -EWOULDBLOCK)
		return err_set(e, -EBUSY, "another mosix-batch uses the state file %s", path);
	if (r < 0)
		return err_sys(e, r, "cannot lock the state file %s", path);
	r = read_file(b, fd, &table);
	if (r == -EBADMSG)
		return err_set(e, r, "%s is not a state file of mosix-batch; name another one",
			       path);
	if (r < 0)
		return err_sys(e, r, "cannot use the state file %s", path);
	b->state_fd = steal_fd(&fd);
	return skip_done_lines(b, table, ret_gone, e);
}

int batch_state_add(struct batch *b, const struct batch_line *l, struct err *e)
{
	const struct done d = {.hash = l->hash,
			       .job = l->job,
			       .number = (uint32_t)l->number,
			       .result = l->state == LINE_QUEUED ? IN_QUEUE : SUCCEEDED};

	return add_record(b, &d, e);
}

int batch_state_sync(struct batch *b, struct err *e)
{
	return b->state_fd < 0 || fdatasync(b->state_fd) == 0 ? 0 : state_write_error(b, e);
}
