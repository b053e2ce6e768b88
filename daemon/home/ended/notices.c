/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the notices of the detached jobs that have not ended; see notices.h. */
#include "daemon/home/ended/notices.h"

#include <string.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/safe_text.h"
#include "daemon/base/mosixd.h"
#include "daemon/home/jobs.h"
#include "daemon/home/record.h"

static struct notices {
	uint64_t job;
	char **texts; /* the oldest first */
	size_t count;
	struct mosixd *d;
	struct ev_timer save; /* the caller may be halfway through a change of the job */
	UT_hash_handle hh;
} *table;

bool notices_append(char ***texts, size_t *count, const char *text)
{
	_cleanup_free_ char *safe = strndup(text, ERR_MAX - 1);

	if (!safe)
		return false;
	text_make_safe(safe);
	for (size_t i = 0; i < *count; i++)
		if (!strcmp((*texts)[i], safe))
			return false;
	if (ARRAY_RESERVE(*texts, ARRAY_NO_CAPACITY, *count + 1) < 0)
		return false;
	if (*count >= NOTICES_MAX) {
		char **middle = *texts + NOTICES_MAX / 2;

		free(*middle);
		(*count)--;
		memmove(middle, middle + 1, (*count - NOTICES_MAX / 2) * sizeof(*middle));
	}
	(*texts)[(*count)++] = steal_ptr(safe);
	return true;
}

static struct notices *find_notices(uint64_t job)
{
	struct notices *n;

	HASH_FIND(hh, table, &job, sizeof(job), n);
	return n;
}

static void on_save(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	const struct notices *n = w->data;
	struct job *j = jobs_find(n->d, n->job);

	if (j && !job_has_ended(j) && job_write_record(j) < 0)
		log_err("Job %s: cannot record a notice for its user", jobid_str(n->job).s);
}

static struct notices *get_notices(const struct job *j)
{
	struct notices *n = find_notices(j->id);

	if (n)
		return n;
	n = calloc(1, sizeof(*n));
	if (!n)
		return NULL;
	n->job = j->id;
	n->d = j->d;
	timer_init(&n->save, on_save, n);
	HASH_ADD(hh, table, job, sizeof(n->job), n);
	return n;
}

bool notices_keep(const struct job *j, const char *text)
{
	const struct job *root = j->spec->parent ? jobs_find(j->d, j->spec->parent) : j;
	struct notices *n = root && root->spec->detach && text && *text ? get_notices(root) : NULL;

	if (!n || !notices_append(&n->texts, &n->count, text))
		return false;
	timer_soon(j->d->loop, &n->save);
	return true;
}

size_t notices_of(uint64_t job, char ***ret_texts)
{
	const struct notices *n = find_notices(job);

	*ret_texts = n ? n->texts : NULL;
	return n ? n->count : 0;
}

void notices_job_loaded(const struct job *j, const Mosix__JobRecord *record)
{
	struct notices *n = record->n_notices ? get_notices(j) : NULL;

	for (size_t i = 0; n && i < record->n_notices; i++)
		if (record->notices[i])
			(void)notices_append(&n->texts, &n->count, record->notices[i]);
}

static void drop(struct notices *n)
{
	HASH_DEL(table, n);
	ev_timer_stop(n->d->loop, &n->save);
	while (n->count)
		free(n->texts[--n->count]);
	free(n->texts);
	free(n);
}

/* A job that goes back into the queue keeps its notices for the next try. */
void notices_job_dropped(const struct job *j)
{
	struct notices *n = find_notices(j->id);

	if (n && !j->end.returns)
		drop(n);
}

void notices_free(void)
{
	while (table)
		drop(table);
}
