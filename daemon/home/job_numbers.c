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

/* A block that lasts less than BURST_MS doubles the next. A crash skips the rest of a block. */
#define BLOCK_MIN 64
#define BLOCK_MAX 16384
#define BURST_MS 10000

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
	return 0;
}

static int write_limit(const struct job_numbers *s, uint64_t limit)
{
	char text[32];
	int n;

	n = snprintf(text, sizeof(text), "%" PRIu64 "\n", limit);
	return file_replace_at(AT_FDCWD, s->path, text, (size_t)n, 0600);
}

int job_numbers_next(struct job_numbers *s, uint64_t *ret)
{
	int r;

	if (s->next == s->limit) {
		const bool is_burst = s->block && clock_ms() - s->reserved_ms < BURST_MS;
		const uint64_t block = is_burst ? MIN(2 * s->block, BLOCK_MAX) : BLOCK_MIN;

		r = write_limit(s, s->limit + block);
		if (r < 0)
			return r;
		s->limit += block;
		s->block = block;
		s->reserved_ms = clock_ms();
	}
	*ret = s->next++;
	return 0;
}

int job_numbers_skip(struct job_numbers *s, uint32_t count)
{
	const uint64_t next = s->next + count;
	const int r = next > s->limit ? write_limit(s, next + BLOCK_MIN) : 0;

	if (r < 0)
		return r;
	if (next > s->limit)
		s->limit = next + BLOCK_MIN;
	s->next = next;
	return 0;
}

void job_numbers_close(struct job_numbers *s)
{
	/* If the write fails, the next daemon merely skips some numbers. */
	if (s->next != s->limit)
		(void)write_limit(s, s->next);
	s->limit = s->next;
}
