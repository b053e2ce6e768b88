/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Gives each line a name for its output; see output_dir.h. A waiting job has no file yet, so
 * detached batches list their jobs in the directory: one record "JOB NUMBER VARIANT" for each.
 * An attached batch instead locks byte VARIANT of the directory, which stands for all line numbers.
 */
#include "cli/batch/output_dir.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/base/waiting_jobs.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/net/message.h"
#include "common/number.h"

#define CLAIMS_FILE ".mosix-batch"
#define CLAIMS_MAX_BYTES (1u << 30)
#define ALL_FILES UINT32_MAX /* as a variant: each one that has a file */
#define NOTICES_MAX 5

struct output_dir {
	uint64_t *owned; /* results of name_key(), sorted */
	size_t count, capacity;
	bool *is_locked; /* by another batch, for each variant that has come up */
	size_t variants, variants_capacity;
	int dir_fd;           /* -1 if the directory cannot be read */
	int claims_fd;        /* -1 unless this batch records its jobs */
	char aside[PATH_MAX]; /* the directory for replaced files; empty until there is one */
	size_t notices;
};

static uint64_t name_key(size_t number, uint32_t variant)
{
	return (uint64_t)number << 32 | variant;
}

static bool contains(const uint64_t *sorted, size_t count, uint64_t value)
{
	return count && bsearch(&value, sorted, count, sizeof(value), jobid_compare);
}

/* ------------------------------------------------------------------ owners */

/* Returns the sorted numbers of the user's jobs that have not ended. */
static int ask_jobs(uint64_t **ret, size_t *ret_count, struct err *e)
{
	const Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_PS);
	_cleanup_(msg_freep) Mosix__Reply *m = NULL;
	struct chan *daemon;
	uint64_t *jobs;
	int r = client_connect(&daemon, e);

	if (r < 0)
		return r;
	r = waiting_jobs_ask(daemon, &q, SIZE_MAX, &m, e);
	chan_free(daemon);
	if (r < 0)
		return r;
	jobs = calloc(m->n_jobs + 1, sizeof(*jobs));
	if (!jobs)
		return err_sys(e, -ENOMEM, "cannot list the jobs");
	for (size_t i = 0; i < m->n_jobs; i++)
		jobs[i] = m->jobs[i]->job;
	qsort(jobs, m->n_jobs, sizeof(*jobs), jobid_compare);
	*ret = jobs;
	*ret_count = m->n_jobs;
	return 0;
}

static bool parse_claim(char *record, uint64_t *ret_job, uint64_t *ret_key)
{
	const char *job = strsep(&record, " "), *number = strsep(&record, " ");
	int64_t n, variant;

	if (!record || jobid_parse(job, ret_job) < 0)
		return false;
	n = number_parse(number, 1, BATCH_LINES_MAX);
	variant = number_parse(record, 0, ALL_FILES - 1);
	if (n < 0 || variant < 0)
		return false;
	*ret_key = name_key((size_t)n, (uint32_t)variant);
	return true;
}

static int add_claims(struct batch *b, char *records, struct err *e)
{
	struct output_dir *d = b->output_dir;
	_cleanup_free_ uint64_t *jobs = NULL;
	size_t count = 0;
	int r = *records ? ask_jobs(&jobs, &count, e) : 0;

	while (r == 0 && records) {
		uint64_t job, key;

		if (!parse_claim(strsep(&records, "\n"), &job, &key))
			continue;
		/* Only its own home knows whether a job has ended. */
		if ((jobid_home(job) != b->home || contains(jobs, count, job)) &&
		    ARRAY_APPEND(d->owned, d->capacity, d->count, key) < 0)
			r = err_sys(e, -ENOMEM, "cannot list the jobs");
	}
	return r;
}

/* A directory takes only read locks, so a batch sets its own first, and then looks for others. */
static int add_variant(struct batch *b, struct err *e)
{
	struct output_dir *d = b->output_dir;
	struct flock own = {.l_type = F_RDLCK, .l_start = (off_t)d->variants, .l_len = 1};
	struct flock other = own;
	bool is_locked;

	if (!b->opts.detach)
		(void)fcntl(d->dir_fd, F_SETLK, &own); /* some file systems have no locks */
	other.l_type = F_WRLCK;
	is_locked = fcntl(d->dir_fd, F_GETLK, &other) == 0 && other.l_type != F_UNLCK &&
		    other.l_len != 0; /* no batch locks all bytes, and the search must end */
	own.l_type = F_UNLCK;
	if (is_locked)
		(void)fcntl(d->dir_fd, F_SETLK, &own);
	if (ARRAY_APPEND(d->is_locked, d->variants_capacity, d->variants, is_locked) < 0)
		return err_sys(e, -ENOMEM, "cannot use %s", b->dir);
	return 0;
}

/* Returns the locked file in *@ret_fd, if there is one. */
static int read_claims(struct batch *b, int *ret_fd, struct err *e)
{
	const bool writes = b->opts.detach;
	struct output_dir *d = b->output_dir;
	_cleanup_free_ char *records = NULL;
	_cleanup_fd_ int fd = -1;
	char path[PATH_MAX];
	bool is_cut;
	size_t len;
	int r;

	snprintf(path, sizeof(path), "%s/" CLAIMS_FILE, b->dir);
	fd = open(path,
		  O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK |
			  (writes ? O_RDWR | O_APPEND | O_CREAT : O_RDONLY),
		  0666);
	if (fd < 0) {
		if (writes)
			batch_say(b, "as things are now, the jobs cannot write to %s: %s", b->dir,
				  strerror(errno));
		return 0;
	}
	(void)flock(fd, writes ? LOCK_EX : LOCK_SH); /* some file systems have no locks */
	r = fd_read_all(fd, CLAIMS_MAX_BYTES, &records, &len);
	if (r < 0)
		return err_sys(e, r, "cannot read %s", path);
	is_cut = len && records[len - 1] != '\n'; /* by a full disk */
	r = add_claims(b, records, e);
	if (r < 0)
		return r;
	if (writes && len && !d->count)
		r = ftruncate(fd, 0) < 0 ? -errno : 0;
	else if (writes && is_cut)
		r = fd_write_full(fd, "\n", 1);
	if (r < 0)
		return err_sys(e, r, "cannot write %s", path);
	*ret_fd = steal_fd(&fd);
	return 0;
}

/* A FIFO or a link to /dev/null holds nothing that could be lost. */
static bool has_file(const struct batch *b, const struct batch_line *l, const char *kind,
		     char ret_path[PATH_MAX])
{
	struct stat st;

	batch_output_path(b, l, kind, ret_path);
	return stat(ret_path, &st) == 0 && S_ISREG(st.st_mode);
}

static bool has_owner(const struct batch *b, const struct batch_line *l)
{
	const struct output_dir *d = b->output_dir;
	char path[PATH_MAX];

	return contains(d->owned, d->count, name_key(l->number, l->variant)) ||
	       (contains(d->owned, d->count, name_key(l->number, ALL_FILES)) &&
		(has_file(b, l, "out", path) || has_file(b, l, "err", path)));
}

static int choose_name(struct batch *b, struct batch_line *l, struct err *e)
{
	const struct output_dir *d = b->output_dir;

	for (l->variant = 0;; l->variant++) {
		if (l->variant == d->variants && add_variant(b, e) < 0)
			return -ENOMEM;
		if (!d->is_locked[l->variant] && !has_owner(b, l))
			return 0;
	}
}

int output_dir_open(struct batch *b, struct err *e)
{
	_cleanup_fd_ int claims = -1;
	struct output_dir *d;
	int r;

	if (!b->opts.output)
		return 0;
	d = b->output_dir = calloc(1, sizeof(*d));
	if (!d)
		return err_sys(e, -ENOMEM, "cannot use %s", b->dir);
	d->claims_fd = -1;
	d->dir_fd = open(b->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	/* A detached batch that begins now either sees this lock or has made the file of claims. */
	r = b->opts.detach ? 0 : add_variant(b, e);
	if (r == 0)
		r = read_claims(b, &claims, e);
	for (size_t i = 0; i < b->count && r == 0; i++) {
		const uint64_t key = name_key(b->lines[i].recorded_number, ALL_FILES);

		if (b->lines[i].state == LINE_SKIPPED &&
		    ARRAY_APPEND(d->owned, d->capacity, d->count, key) < 0)
			r = err_sys(e, -ENOMEM, "cannot use %s", b->dir);
	}
	if (d->count)
		qsort(d->owned, d->count, sizeof(*d->owned), jobid_compare);
	for (size_t i = 0; i < b->count && r == 0; i++)
		if (b->lines[i].state == LINE_WAITING)
			r = choose_name(b, &b->lines[i], e);
	if (b->opts.detach)
		d->claims_fd = steal_fd(&claims);
	return r;
}

int output_dir_claim(struct batch *b, const struct batch_line *l, struct err *e)
{
	const struct output_dir *d = b->output_dir;

	if (d && d->claims_fd >= 0 &&
	    dprintf(d->claims_fd, "%s %zu %u\n", jobid_str(l->job).s, l->number, l->variant) < 0)
		return err_sys(e, -errno, "cannot write %s/" CLAIMS_FILE, b->dir);
	return 0;
}

void output_dir_close(struct batch *b)
{
	struct output_dir *d = steal_ptr(b->output_dir);

	if (!d)
		return;
	if (d->claims_fd >= 0)
		(void)fdatasync(d->claims_fd); /* the jobs outlive a reboot too */
	fd_close(d->claims_fd);
	fd_close(d->dir_fd);
	free(d->is_locked);
	free(d->owned);
	free(d);
}

/* ------------------------------------------------------------------ names */

static int make_aside(struct batch *b)
{
	struct output_dir *d = b->output_dir;

	for (unsigned int n = 1;; n++) {
		snprintf(d->aside, sizeof(d->aside), "%s/.replaced-%u", b->dir, n);
		if (mkdir(d->aside, 0777) == 0)
			break;
		if (errno != EEXIST)
			return -errno;
	}
	batch_say(b, "the output of an earlier run moves to %s/ as the lines replace it", d->aside);
	return 0;
}

static int set_aside(struct batch *b, const struct batch_line *l, const char *kind, struct err *e)
{
	const char *aside = b->output_dir->aside;
	char from[PATH_MAX], to[2 * PATH_MAX];
	int r;

	if (!has_file(b, l, kind, from))
		return 0;
	r = *aside ? 0 : make_aside(b);
	snprintf(to, sizeof(to), "%s/%s", aside, basename(from));
	if (r == 0 && rename(from, to) < 0)
		r = -errno;
	return r < 0 ? err_sys(e, r, "cannot move the earlier output %s out of the way", from) : 0;
}

static void tell_name(struct batch *b, const struct batch_line *l)
{
	const size_t told = b->output_dir->notices++;
	char path[PATH_MAX];

	batch_output_path(b, l, "out", path);
	if (told < NOTICES_MAX)
		batch_say(b, "line %zu writes to %s, because %zu.out belongs to an earlier job",
			  l->number, path, l->number);
	else if (told == NOTICES_MAX)
		batch_say(b, "more lines get such names");
}

int output_dir_prepare(struct batch *b, struct batch_line *l, struct err *e)
{
	int r;

	if (!b->output_dir)
		return 0;
	if (l->variant)
		tell_name(b, l);
	r = set_aside(b, l, "out", e);
	return r < 0 ? r : set_aside(b, l, "err", e);
}
