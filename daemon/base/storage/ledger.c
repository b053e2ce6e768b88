/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads a ledger, and writes it without blocking the loop; see ledger.h. */
#include "daemon/base/storage/ledger.h"

#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/log.h"
#include "daemon/base/storage/disk_task.h"
#include "daemon/base/watchers.h"
#include "job/scratch/folder.h"

#define DELAY_SECONDS 1.0
#define RETRY_SECONDS 10.0
#define SLACK_BYTES (16u << 10) /* spares a small file frequent rewrites */
#define TAIL_BYTES_MAX (32u << 20)
#define FILE_BYTES_MAX (UINT64_C(8) << 30)

struct ledger {
	struct ev_loop *loop;
	struct ledger_owner owner;
	uint64_t serial;       /* of the last entry */
	struct packer pending; /* lines that no write has taken yet */
	size_t tail_bytes;
	size_t spare_bytes; /* by which the file may still grow */
	bool is_stale;      /* the file lacks more than the pending lines */
	bool is_urgent;
	int error;
	uint64_t batch_serial; /* of the last entry that a write has taken */
	enum { IDLE, DESCRIBING, WRITING } state;
	struct ev_timer timer;
	struct disk_task writer;

	/* In WRITING, only the thread uses these. */
	struct packer batch;
	bool replaces;
};

static void drop_lines(struct packer *lines)
{
	free(lines->data);
	*lines = (struct packer){0};
}

static int append_to_file(const char *path, int flags, const uint8_t *data, size_t len)
{
	_cleanup_fd_ int fd = open(path, O_WRONLY | O_APPEND | O_CLOEXEC | flags, 0600);

	return fd < 0 ? -errno : fd_write_full(fd, data, len);
}

static void prepare_batch(struct ledger *l)
{
	l->replaces = l->is_stale || l->pending.len > l->spare_bytes;
	if (l->replaces) {
		drop_lines(&l->pending);
		l->state = DESCRIBING;
		l->owner.describe(l->owner.arg);
		l->spare_bytes = l->pending.len + SLACK_BYTES;
	} else {
		l->spare_bytes -= l->pending.len;
	}
	l->batch_serial = l->serial;
	l->batch = l->pending;
	l->pending = (struct packer){0};
	l->is_stale = l->is_urgent = false;
	l->state = WRITING;
}

static int write_batch(void *arg)
{
	const struct ledger *l = arg;

	(void)FAIL_POINT("ledger/write");
	if (l->batch.failed)
		return -ENOMEM;
	scratch_reserve_release(l->batch.len);
	if (l->replaces)
		return file_replace_at(AT_FDCWD, l->owner.path, l->batch.data, l->batch.len, 0600);
	return append_to_file(l->owner.path, O_DSYNC, l->batch.data, l->batch.len);
}

static void finish_batch(struct ledger *l, int r)
{
	(void)FAIL_POINT("ledger/written");
	l->state = IDLE;
	drop_lines(&l->batch);
	if (r < 0 && !l->error)
		log_err("Cannot write %s: %s. Until this is fixed, a reboot loses its new entries",
			l->owner.path, strerror(-r));
	l->error = r;
	l->is_stale |= r < 0;
	if (r < 0)
		return;
	/* If old entries stay in the tail, the next daemon knows them by their serials. */
	l->tail_bytes = l->pending.len;
	if (l->tail_bytes)
		(void)file_replace_at(AT_FDCWD, l->owner.tail_path, l->pending.data, l->tail_bytes,
				      0600);
	else
		(void)unlink(l->owner.tail_path);
}

static bool is_behind(const struct ledger *l)
{
	return l->is_stale || l->pending.len;
}

static void schedule(struct ledger *l)
{
	if (l->state != IDLE || !is_behind(l))
		return;
	if (l->is_urgent && !l->error)
		timer_restart(l->loop, &l->timer, 0.0, 0.0);
	else if (!ev_is_active(&l->timer))
		timer_restart(l->loop, &l->timer, l->error ? RETRY_SECONDS : DELAY_SECONDS, 0.0);
}

static void on_written(void *arg, int r)
{
	struct ledger *l = arg;

	finish_batch(l, r);
	schedule(l);
	if (l->owner.written)
		l->owner.written(l->owner.arg, l->batch_serial, l->error);
}

static void on_timer(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	struct ledger *l = w->data;

	prepare_batch(l);
	disk_task_start(&l->writer);
}

void ledger_add(struct ledger *l, const struct packer *entry)
{
	const size_t start = l->pending.len;

	l->serial++;
	if (entry->failed || (l->state != DESCRIBING && l->tail_bytes > TAIL_BYTES_MAX))
		l->pending.failed = true;
	else
		ledger_lines_put(&l->pending, l->serial, entry->data, entry->len);
	if (l->state == DESCRIBING)
		return;
	l->tail_bytes += l->pending.len - start;
	if (l->pending.failed)
		l->is_stale = l->is_urgent = true;
	else if (append_to_file(l->owner.tail_path, O_CREAT, l->pending.data + start,
				l->pending.len - start) < 0)
		l->is_urgent = true;
	schedule(l);
}

int ledger_error(const struct ledger *l)
{
	return l->error;
}

uint64_t ledger_hurry(struct ledger *l)
{
	l->is_urgent = true;
	schedule(l);
	return l->serial;
}

/* Removes what file_replace_at() has left when an earlier daemon was killed. */
static void remove_unfinished(const char *path)
{
	char pattern[PATH_MAX];
	glob_t found;

	snprintf(pattern, sizeof(pattern), "%s.*.tmp", path);
	if (glob(pattern, GLOB_NOSORT, NULL, &found) != 0)
		return;
	for (size_t i = 0; i < found.gl_pathc; i++)
		(void)unlink(found.gl_pathv[i]);
	globfree(&found);
}

/* Returns the size of the file. */
static size_t read_entries(struct ledger *l, const char *path)
{
	_cleanup_free_ char *text = NULL;
	char aside[PATH_MAX];
	size_t len, damaged;
	const int r = file_read_at(AT_FDCWD, path, FILE_BYTES_MAX, &text, &len);

	remove_unfinished(path);
	/* The file is sound, so the daemon must not go on without it. */
	if (r == -ENOMEM || r == -EMFILE || r == -ENFILE)
		l->error = r;
	if (r == -ENOENT || l->error)
		return 0;
	if (r < 0) {
		snprintf(aside, sizeof(aside), "%s.damaged", path);
		log_err("Cannot read %s: %s. Moving it to %s", path, strerror(-r), aside);
		(void)rename(path, aside);
		return 0;
	}
	damaged = ledger_lines_parse((uint8_t *)text, len, &l->serial, l->owner.take, l->owner.arg);
	if (damaged)
		log_warn("Skipped damaged entries of %s: %zu", path, damaged);
	return len;
}

struct ledger *ledger_new(struct ev_loop *loop, const struct ledger_owner *owner)
{
	struct ledger *l = calloc(1, sizeof(*l));

	if (!l)
		return NULL;
	l->loop = loop;
	l->owner = *owner;
	timer_init(&l->timer, on_timer, l);
	l->writer =
		(struct disk_task){.loop = loop, .work = write_batch, .done = on_written, .arg = l};
	read_entries(l, owner->path);
	l->tail_bytes = read_entries(l, owner->tail_path);
	if (l->error) {
		free(l);
		return NULL;
	}
	l->is_stale = l->tail_bytes > 0;
	schedule(l);
	return l;
}

void ledger_free(struct ledger *l)
{
	if (!l)
		return;
	if (l->state == WRITING)
		finish_batch(l, disk_task_wait(&l->writer));
	if (is_behind(l)) {
		prepare_batch(l);
		finish_batch(l, write_batch(l));
	}
	ev_timer_stop(l->loop, &l->timer);
	free(l);
}
