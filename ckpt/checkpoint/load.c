/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * "mosix-store load": sends a checkpoint to the worker as an image stream, first the pages of its
 * base, then its own frames. Refuses a checkpoint that the job neither wrote nor was restored from.
 */
#include <errno.h>
#include <string.h>

#include "ckpt/checkpoint/child_files.h"
#include "ckpt/checkpoint/fence.h"
#include "ckpt/checkpoint/load_files.h"
#include "ckpt/checkpoint/series.h"
#include "ckpt/checkpoint/store.h"
#include "common/cleanup.h"
#include "common/net/message.h"

struct loader {
	struct series series;
	struct checkpoint_file file, base;
	Kept__List *list; /* NULL if the checkpoint keeps no files */
};

static void loader_done(struct loader *l)
{
	series_done(&l->series);
	checkpoint_file_done(&l->file);
	checkpoint_file_done(&l->base);
	msg_free(steal_ptr(l->list));
}

/*
 * True for the two kinds of heads that the home node has checked: those that it made for this job,
 * and the one from which it restored the job.
 */
static bool is_of_job(const struct checkpoint_file *f, const Mosix__JobSpec *spec)
{
	const Mosix__CheckpointHead *head = f->head.fields;

	/* A home that was installed anew repeats job numbers, and so does each try of a job. */
	return (!f->is_of_other_home && head->spec->job == spec->job &&
		head->spec->first_start_usec == spec->first_start_usec) ||
	       (spec->restore_id.len == CHECKPOINT_ID_SIZE &&
		memcmp(head->id.data, spec->restore_id.data, CHECKPOINT_ID_SIZE) == 0);
}

struct passage {
	struct store *store;
	const Mosix__JobSpec *saved;
};

/* Fails if the job has been replaced, and puts up the fence if it replaces the saved one. */
static int pass_fence(void *arg)
{
	const struct passage *p = arg;
	struct store *s = p->store;

	if (fence_is_up(s->tree_fd, s->request->spec))
		return err_set(&s->err, -EALREADY, FENCE_IS_UP);
	if (s->request->spec->former_job != p->saved->job)
		return 0;
	return fence_put_up(s->tree_fd, p->saved, &s->err);
}

static int open_checkpoint(struct store *s, const char *path, struct loader *l)
{
	const struct checkpoint_keys keys = checkpoint_keys_of_order(s->request);
	int r;

	loader_done(l);
	r = series_open(&l->series, s->tree_fd, path, keys, &s->err);
	if (r == 0)
		r = series_open_newest(&l->series, &l->file, &s->err);
	if (r < 0)
		return r;
	r = store_as_user(s, pass_fence, &(struct passage){s, l->file.head.fields->spec});
	if (r < 0)
		return r;
	if (!is_of_job(&l->file, s->request->spec))
		return err_set(&s->err, -ENOENT, "%s is a checkpoint of another job", path);
	r = checkpoint_file_read_list(&l->file, &l->list, &s->err);
	if (r == 0 && !l->list && s->request->spec->roll_back && !s->request->parking)
		return err_set(&s->err, -ENOTSUP,
			       "an older MOSIX wrote %s, so it holds no files; restore it without "
			       "--roll-back",
			       path);
	return r;
}

static int send_file(struct store *s, struct loader *l, struct checkpoint_file *f)
{
	const bool only_pages = f == &l->base;

	while (f->offset < f->sums_offset) {
		struct record record;
		int r = checkpoint_file_read(f, &record, &s->err);

		if (r < 0)
			return r;
		/* The last frame is DONE. */
		if (!only_pages && l->list && f->offset == f->sums_offset)
			return load_files(s, &l->series, f, l->list, record.body + XFER_HEADER);
		if (record.kind == RECORD_PAGES || !only_pages)
			r = stream_write_full(s->worker, record.body, record.len, -1);
		if (r < 0)
			return err_sys(&s->err, r, "The process that restores the job has ended");
	}
	return 0;
}

static int send_base(struct store *s, struct loader *l)
{
	int r = checkpoint_file_open_base(&l->base, l->series.dir, &l->file, l->series.keys,
					  &s->err);

	return r < 0 ? r : send_file(s, l, &l->base);
}

int store_load(struct store *s)
{
	_cleanup_(loader_done) struct loader l = {
		{.dir = -1}, CHECKPOINT_FILE_NULL, CHECKPOINT_FILE_NULL, NULL};
	uint8_t answer[XFER_HEADER];
	int r = open_checkpoint(s, s->request->path, &l);

	/*
	 * If a restored job was lost before its first checkpoint, go back to the file it came from.
	 */
	if (r == -ENOENT && !s->request->parking && s->request->spec->restore_file)
		r = open_checkpoint(s, s->request->spec->restore_file, &l);
	/* The restore of a root cuts and rolls back files before those of its children begin. */
	if (r == 0)
		r = child_files_check(&l.series, l.file.head.fields, &s->err);
	if (r == 0 && *l.file.base_name)
		r = send_base(s, &l);
	if (r == 0)
		r = send_file(s, &l, &l.file);
	if (r == 0 && !l.list)
		(void)stream_read_full(s->worker, answer, sizeof(answer), -1);
	return r;
}
