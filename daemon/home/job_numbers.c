/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Allocates numbers for jobs and moves from blocks that are reserved on disk (job_numbers.h). */
#include "daemon/home/job_numbers.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "job/scratch/folder.h"

/* A block that lasts less than BURST_MS doubles the next. A crash skips the rest of a block. */
#define BLOCK_MIN 64
#define BLOCK_MAX 8192
#define BURST_MS 10000

static int write_limit(void *arg)
{
	const struct job_numbers *s = arg;
	char text[32];
	const int n = snprintf(text, sizeof(text), "%" PRIu64 "\n", s->wanted);

	scratch_reserve_release((size_t)n);
	return file_replace_at(AT_FDCWD, s->path, text, (size_t)n, 0600);
}

static void reserve_block(struct job_numbers *s, uint64_t first)
{
	const bool is_burst = s->block && clock_ms() - s->reserved_ms < BURST_MS;

	s->block = is_burst ? MIN(2 * s->block, BLOCK_MAX) : BLOCK_MIN;
	s->reserved_ms = clock_ms();
	s->wanted = first + s->block;
	disk_task_start(&s->writer);
}

int job_numbers_open(struct job_numbers *s, const char *path, struct err *e)
{
	_cleanup_free_ char *text = NULL;
	uint64_t next = 1;
	int r;

	r = file_read_at(AT_FDCWD, path, 64, &text, NULL);
	if (r < 0 && r != -ENOENT)
		return err_sys(e, r, "Cannot read %s", path);
	if (r == 0 && (sscanf(text, "%" SCNu64, &next) != 1 || next == 0))
		return err_set(e, -EINVAL,
			       "%s does not hold a number; write one that exceeds every job number "
			       "that this node has used, such as 1000000",
			       path);
	*s = (struct job_numbers){.path = path, .next = next, .limit = next};
	s->writer = (struct disk_task){.work = write_limit, .arg = s};
	reserve_block(s, next);
	return 0;
}

static int await_block(struct job_numbers *s)
{
	const int r = disk_task_await(&s->writer);

	if (r == 0)
		s->limit = s->wanted;
	else
		s->block = 0;
	return r;
}

bool job_numbers_are_pending(struct job_numbers *s, uint32_t count)
{
	const uint64_t next = s->next + count;

	if (next <= s->limit)
		return false;
	if (!disk_task_is_idle(&s->writer))
		return true;
	if (await_block(s) < 0 || next <= s->limit)
		return false;
	reserve_block(s, next);
	return true;
}

int job_numbers_skip(struct job_numbers *s, uint32_t count)
{
	const uint64_t next = s->next + count;

	if (next > s->limit || disk_task_is_idle(&s->writer))
		(void)await_block(s);
	if (next > s->limit) {
		int r;

		if (disk_task_is_idle(&s->writer))
			reserve_block(s, next);
		r = await_block(s);
		if (r < 0 || next > s->limit)
			return r < 0 ? r : -ETIMEDOUT;
	}
	s->next = next;
	if (s->limit - next < MAX(s->block, BLOCK_MIN) / 2 && disk_task_is_idle(&s->writer)) {
		(void)await_block(s);
		reserve_block(s, s->limit);
	}
	return 0;
}

int job_numbers_next(struct job_numbers *s, uint64_t *ret)
{
	const int r = job_numbers_skip(s, 1);

	if (r == 0)
		*ret = s->next - 1;
	return r;
}

void job_numbers_close(struct job_numbers *s)
{
	if (!s->path)
		return;
	(void)disk_task_wait(&s->writer);
	s->wanted = s->limit = s->next;
	/* If the write fails, the next daemon merely skips some numbers. */
	(void)write_limit(s);
}
