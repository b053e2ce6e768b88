/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * "mosix-store save": writes the worker's image stream to a checkpoint file, and leaves out the
 * pages that the base checkpoint already has. A file that becomes a base also gets the sums of its
 * pages. Publishes the file when it is complete (series.h), and removes it after a failure.
 */
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <math.h>
#include <signal.h>
#include <string.h>
#include <sys/param.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "ckpt/checkpoint/child_files.h"
#include "ckpt/checkpoint/holder.h"
#include "ckpt/checkpoint/parked_image.h"
#include "ckpt/checkpoint/save_files.h"
#include "ckpt/checkpoint/series.h"
#include "ckpt/checkpoint/store.h"
#include "ckpt/memory/page_sums.h"
#include "ckpt/transfer/page_batch.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/net/message.h"
#include "common/pack.h"

#define HASH_NONFATAL_OOM 1
#include <uthash.h>

#define WORKER_GONE "The process that saves the job has ended"
#define FLUSH_BYTES (4u << 20)
/* We look at the disk after half of this, and one record may need the other half. */
#define ROOM_BYTES (2u << 20)
#define RESERVE_SHARE 20 /* a checkpoint leaves this part of a small disk instead */
/* We leave this much of the disk to the job, to home's journal and to other programs. */
#define RESERVE_BYTES ((uint64_t)TEST_NUMBER("store/reserve-mib", 256) << 20)

/* Checksums of a process's pages, as a restore will have them at this point of the file. */
struct process {
	uint64_t number;
	struct page_sums *sums;
	UT_hash_handle hh;
};

struct sums_record {
	uint64_t process;
	struct page_sums_block block;
};

struct saver {
	struct store *store;
	struct series series, shelves; /* the latter is the root's, for a child */
	struct series_name root_name;
	uint32_t keep; /* 0 unless the file itself joins a series */
	struct series_name unfinished, unfinished_shelf, holder;
	Kept__List *list, *base_list; /* of kept files */
	struct save_files *files;
	struct checkpoint_file file;
	bool becomes_base;          /* later checkpoints need its sums */
	uint64_t flush_at, look_at; /* offsets */
	uint8_t sums_key[KEY_SIZE];
	struct process *processes;
	struct page_batch batch;
	uint8_t frame[RECORD_MAX];
};

/* Static because it is large and the SIGTERM handler needs it. */
static struct saver saver;

static void remove_unfinished(void)
{
	if (unlinkat(saver.series.dir, saver.unfinished.s, 0) == 0) {
		child_files_remove(&saver.series, saver.file.head.fields);
		unlinkat(saver.series.dir, saver.holder.s, 0);
	}
	unlinkat(saver.series.dir, saver.unfinished_shelf.s, 0);
}

static void cancel_save(int sig)
{
	remove_unfinished();
	_exit(128 + sig);
}

static int out_of_memory(const struct saver *s)
{
	return err_sys(&s->store->err, -ENOMEM, "Cannot write %s", s->series.name);
}

/* ------------------------------------------------------------------ sums */

static struct page_sums *get_process_sums(struct saver *s, uint64_t number)
{
	struct process *p;

	HASH_FIND(hh, s->processes, &number, sizeof(number), p);
	if (p)
		return p->sums;
	p = calloc(1, sizeof(*p));
	if (!p || page_sums_new(&p->sums, 0) < 0) {
		free(p);
		return NULL;
	}
	page_sums_use_key(p->sums, s->sums_key, sizeof(s->sums_key));
	p->number = number;
	HASH_ADD(hh, s->processes, number, sizeof(p->number), p);
	return p->hh.tbl ? p->sums : NULL;
}

static void forget_sums(struct saver *s)
{
	struct process *p, *next;

	HASH_ITER (hh, s->processes, p, next) {
		HASH_DEL(s->processes, p);
		page_sums_free(p->sums);
		free(p);
	}
}

static bool read_sums(struct saver *s, struct checkpoint_file *base)
{
	struct sums_record sums;
	struct page_sums *to;
	struct record record;

	if (checkpoint_file_read_list(base, &s->base_list, NULL) < 0)
		return false;
	base->offset = s->base_list ? base->list_offset : base->sums_offset;
	if (s->base_list && checkpoint_file_read(base, &record, NULL) < 0)
		return false;
	while (checkpoint_file_read(base, &record, NULL) == 0 && record.len == sizeof(sums)) {
		memcpy(&sums, record.body, sizeof(sums));
		to = get_process_sums(s, le64toh(sums.process));
		if (!to || page_sums_import(to, &sums.block) < 0)
			break;
	}
	if (record.kind == RECORD_INDEX || record.kind == RECORD_END)
		return true;
	forget_sums(s);
	return false;
}

static int write_sums(struct saver *s)
{
	int r = 0;

	for (const struct process *p = s->processes; p; p = p->hh.next) {
		struct sums_record sums = {.process = htole64(p->number)};

		while (r == 0 && page_sums_export(p->sums, &sums.block))
			r = checkpoint_file_write(&s->file, RECORD_SUMS, &sums, sizeof(sums),
						  &s->store->err);
	}
	return r;
}

/* ------------------------------------------------------------------ frames */

static int write_batch(struct saver *s)
{
	size_t len;
	const uint8_t *frames = page_batch_take(&s->batch, HUGE_VAL, &len);

	return len ? checkpoint_file_write(&s->file, RECORD_PAGES, frames, len, &s->store->err) : 0;
}

static int save_pages(struct saver *s, const uint8_t *body, size_t len)
{
	const uint64_t start = le_get64(body), process = le_get64(body + 8);
	struct page_sums *sums = get_process_sums(s, process);
	int r = 0;

	for (size_t at = XFER_PAGES_HEAD; r == 0 && at + PAGE_SIZE <= len; at += PAGE_SIZE) {
		const uint64_t address = start + at - XFER_PAGES_HEAD;
		const int changed = sums ? page_sums_changed(sums, address, body + at) : -ENOMEM;

		if (changed < 0)
			return out_of_memory(s);
		if (changed)
			page_batch_add_page(&s->batch, process, address, body + at);
		if (page_batch_is_full(&s->batch))
			r = write_batch(s);
	}
	return r;
}

/* Reads one frame from the worker and saves it. Returns the frame's kind, or a negative errno. */
static int save_frame(struct saver *s)
{
	uint8_t *body = s->frame + XFER_HEADER;
	struct err *e = &s->store->err;
	struct xfer_head h;
	int r;

	if (stream_read_full(s->store->worker, s->frame, XFER_HEADER, -1) < 0 ||
	    xfer_head_unpack(s->frame, &h) < 0 ||
	    stream_read_full(s->store->worker, body, h.len, -1) < 0)
		return err_set(e, -EPIPE, WORKER_GONE);
	if (h.kind == XFER_FAIL)
		return err_because(e, -ECANCELED, h.id, "%.*s", (int)h.len, (const char *)body);
	if (h.kind == XFER_MAPPED && !s->list) {
		s->list = kept_list_unpack(body, h.len);
		return s->list ? XFER_MAPPED : out_of_memory(s);
	}
	/* A job that is parked sends each page once, so it needs no sums. */
	if (h.kind == XFER_PAGES && s->store->request->parking) {
		r = checkpoint_file_write(&s->file, RECORD_PAGES, s->frame, XFER_HEADER + h.len, e);
		return r < 0 ? r : XFER_PAGES;
	}
	r = h.kind == XFER_PAGES ? save_pages(s, body, h.len) : write_batch(s);
	if (r == 0 && h.kind != XFER_PAGES)
		r = checkpoint_file_write(&s->file, RECORD_FRAME, s->frame, XFER_HEADER + h.len, e);
	return r < 0 ? r : (int)h.kind;
}

/* ------------------------------------------------------------------ the file */

static int create_file(struct saver *s)
{
	_cleanup_(checkpoint_file_done) struct checkpoint_file base = CHECKPOINT_FILE_NULL;
	const Mosix__CheckpointRequest *order = s->store->request;
	bool has_base;

	if (key_derive(order->key.data, "page sums", s->sums_key) < 0)
		return out_of_memory(s);
	has_base = s->keep && series_open_base(&s->series, order->job, &base) &&
		   checkpoint_file_suits(&base, order) && read_sums(s, &base);
	if (!has_base)
		msg_free(steal_ptr(s->base_list));
	s->becomes_base = s->keep && !has_base;
	return checkpoint_file_create(&s->file, s->series.dir, s->unfinished.s, order,
				      has_base ? &base : NULL, &s->store->err);
}

/* Fails before the next ROOM_BYTES could eat into the disk's reserve. */
static int check_room(const struct saver *s)
{
	uint64_t reserve = RESERVE_BYTES;
	struct statvfs fs;

	/* Some file systems give no figures. */
	if (fstatvfs(s->file.fd, &fs) < 0 || !fs.f_blocks)
		return 0;
	if (!s->store->request->parking)
		reserve = MIN(reserve, fs.f_blocks * fs.f_frsize / RESERVE_SHARE);
	return fs.f_bavail * fs.f_frsize < reserve + ROOM_BYTES ? -ENOSPC : 0;
}

/* Keeps a checkpoint off the disk's reserve, and the image of a parked job out of the page cache.
 */
static int flush_image(uint64_t on_shelf)
{
	struct saver *s = &saver;
	const uint64_t bytes = s->file.offset + on_shelf;
	int r = 0;

	if (bytes >= s->look_at) {
		s->look_at = bytes + ROOM_BYTES / 2;
		r = check_room(s);
	}
	if (!s->store->request->parking)
		return r < 0 ? err_set(&s->store->err, r,
				       "Cannot write %s: No space left on device, but for a "
				       "reserve "
				       "that is left to the job",
				       s->series.name)
			     : 0;
	if (r == 0 && bytes >= s->flush_at) {
		s->flush_at = bytes + FLUSH_BYTES;
		r = fdatasync(s->file.fd) < 0 ? -errno : 0;
		(void)posix_fadvise(s->file.fd, 0, 0, POSIX_FADV_DONTNEED);
	}
	return r < 0 ? err_sys(&s->store->err, r, "cannot write to " PARKED_DIR " at home") : 0;
}

/* Writes all that must be read before the job resumes. */
static int write_frozen(struct saver *s)
{
	const Mosix__Parking *parking = s->store->request->parking;
	int r = create_file(s);

	/* Failed attempts must not pile up. The present children are not being dumped yet. */
	if (r == 0 && s->store->request->spec->spread) {
		child_files_sweep(&s->series);
		if (s->keep)
			series_sweep_shelves(&s->series);
	}
	while (r >= 0 && r != XFER_DONE) {
		r = flush_image(0);
		if (r == 0)
			r = save_frame(s);
	}
	/* The job's processes must hold its files until the holder does. */
	if (r >= 0 && s->list && parking && parking->holds_files)
		r = holder_begin(&s->series, s->list, &s->holder, &s->store->err);
	if (r < 0 || !s->list)
		return r < 0 ? r : 0;
	return save_files_begin(&s->files,
				&(struct save_files_setup){s->store, &s->shelves, &s->file, s->list,
							   s->base_list, s->unfinished_shelf.s,
							   flush_image});
}

static int write_file(struct saver *s)
{
	int r = write_frozen(s);

	if (r < 0)
		return r;
	/*
	 * Acknowledge now, so that the job need not wait for the disk. Without its worker the job
	 * may have run already, while its files were read.
	 */
	if (!s->store->request->parking && xfer_write_end(s->store->worker, NULL, -1) < 0)
		return err_set(&s->store->err, -EPIPE, WORKER_GONE);
	FAIL_POINT("store/received");
	if (s->files)
		r = series_choose_numbers(&s->series, s->keep, s->list, &s->store->err);
	if (r == 0 && s->files)
		r = save_files_finish(s->files);
	if (r == 0 && s->becomes_base)
		r = write_sums(s);
	if (r == 0)
		r = checkpoint_file_finish(&s->file, &s->store->err);
	if (r == 0 && s->store->request->spec->spread)
		r = child_files_await(&s->series, s->file.head.fields, &s->store->err);
	return r == 0 && s->files ? save_files_publish(s->files) : r;
}

int store_save(struct store *store)
{
	const Mosix__CheckpointRequest *order = store->request;
	/* A series neither builds on the files of another home nor removes them. */
	const struct checkpoint_keys keys = {.home = order->key.data};
	struct saver *s = &saver;
	int r;

	s->store = store;
	s->keep = order->spec->parent ? 0 : order->keep;
	r = series_open(&s->series, store->tree_fd, order->path, keys, &store->err);
	if (r == 0)
		r = series_check_name(&s->series, s->keep, &store->err);
	if (r < 0)
		return r;
	s->shelves = s->series;
	if (order->spec->parent) {
		s->root_name = child_files_root_name(s->series.name);
		s->shelves.name = s->root_name.s;
	}
	s->unfinished = series_begin(&s->series, order->job);
	if (order->keep)
		s->unfinished_shelf = series_begin(&s->series, order->job);
	signal(SIGTERM, cancel_save);
	child_files_expect();
	r = write_file(s);
	save_files_free(steal_ptr(s->files));
	if (r == 0)
		r = series_publish(&s->series, s->unfinished.s, s->keep, &store->err);
	if (r < 0)
		remove_unfinished();
	if (!order->parking && !order->spec->parent)
		child_files_sweep(&s->series);
	/* The guest kills a job that is parked as soon as the worker has this answer. */
	if (r == 0 && order->parking)
		(void)xfer_write_end(store->worker, NULL, -1);
	store->bytes = s->file.offset;
	return r;
}
