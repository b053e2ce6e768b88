/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * "mosix-store load": sends a checkpoint to the worker as an image stream, first the pages of its
 * base, then its own frames. Refuses a checkpoint that the job neither wrote nor was restored from.
 */
#include <errno.h>
#include <string.h>

#include "ckpt/checkpoint/fence.h"
#include "ckpt/checkpoint/series.h"
#include "ckpt/checkpoint/store.h"
#include "common/cleanup.h"

struct loader {
	struct series series;
	struct checkpoint_file file, base;
};

static void loader_done(struct loader *l)
{
	series_done(&l->series);
	checkpoint_file_done(&l->file);
	checkpoint_file_done(&l->base);
}

/*
 * True for the two kinds of heads that the home node has checked: those that it made for this job,
 * and the one from which it restored the job.
 */
static bool is_of_job(const Mosix__CheckpointHead *head, const Mosix__JobSpec *spec)
{
	const ProtobufCBinaryData theirs = head->spec->adopted_key, ours = spec->adopted_key;
	/* A home that was installed anew repeats the job numbers of the one whose key it adopts. */
	const bool is_of_home = theirs.len == ours.len &&
				(!ours.len || memcmp(theirs.data, ours.data, ours.len) == 0);

	return (is_of_home && head->spec->job == spec->job) ||
	       (spec->restore_id.len == CHECKPOINT_ID_SIZE &&
		memcmp(head->id.data, spec->restore_id.data, CHECKPOINT_ID_SIZE) == 0);
}

static int open_checkpoint(struct store *s, const char *path, struct loader *l)
{
	const uint8_t *key = s->request->key.data;
	int r;

	loader_done(l);
	r = series_open(&l->series, s->tree_fd, path, key, &s->err);
	if (r == 0)
		r = series_open_newest(&l->series, &l->file, &s->err);
	if (r < 0)
		return r;
	r = fence_pass(s, l->file.head.fields->spec);
	if (r < 0)
		return r;
	if (!is_of_job(l->file.head.fields, s->request->spec))
		return err_set(&s->err, -ENOENT, "%s is a checkpoint of another job", path);
	return 0;
}

static int send_file(struct store *s, struct checkpoint_file *f, bool only_pages)
{
	while (f->offset < f->sums_offset) {
		struct record record;
		int r = checkpoint_file_read(f, &record, &s->err);

		if (r < 0)
			return r;
		if (record.kind == RECORD_PAGES || !only_pages)
			r = stream_write_full(s->worker, record.body, record.len, -1);
		if (r < 0)
			return err_sys(&s->err, r, "The process that restores the job has ended");
	}
	return 0;
}

static int send_base(struct store *s, struct loader *l)
{
	int r = checkpoint_file_open_base(&l->base, l->series.dir, &l->file, l->series.key,
					  &s->err);

	return r < 0 ? r : send_file(s, &l->base, true);
}

int store_load(struct store *s)
{
	_cleanup_(loader_done) struct loader l = {
		{.dir = -1}, CHECKPOINT_FILE_NULL, CHECKPOINT_FILE_NULL};
	uint8_t answer[XFER_HEADER];
	int r = open_checkpoint(s, s->request->path, &l);

	/*
	 * If a restored job was lost before its first checkpoint, go back to the file it came from.
	 */
	if (r == -ENOENT && !s->request->parking && s->request->spec->restore_file)
		r = open_checkpoint(s, s->request->spec->restore_file, &l);
	if (r == 0 && *l.file.base_name)
		r = send_base(s, &l);
	if (r == 0)
		r = send_file(s, &l.file, false);
	if (r == 0)
		(void)stream_read_full(s->worker, answer, sizeof(answer), -1);
	return r;
}
