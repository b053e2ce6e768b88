/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads and writes the file of mosix-batch --state: a header line, then one record "HASH NUMBER
 * JOB" for each line that succeeded. A single write() appends each record; an incomplete last
 * record, left by a crash, is discarded. Marks the lines that an earlier run finished as skipped.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>
#include <uthash.h>

#include "cli/batch/batch.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/number.h"

#define HEADER "mosix-batch state 1\n"
#define STATE_MAX (1u << 30)

struct done {
	uint64_t hash;
	uint32_t number;
	bool found;
	UT_hash_handle hh;
};

static int add_done(struct done **table, const char *line)
{
	struct done *d;
	uint64_t hash;

	if (sscanf(line, "%16" SCNx64 " ", &hash) != 1)
		return -EBADMSG;
	HASH_FIND(hh, *table, &hash, sizeof(hash), d);
	if (d)
		return 0;
	d = calloc(1, sizeof(*d));
	if (!d)
		return -ENOMEM;
	d->hash = hash;
	d->number = (uint32_t)number_after(line, " ", 10);
	HASH_ADD(hh, *table, hash, sizeof(d->hash), d);
	return 0;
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

static size_t skip_done_lines(struct batch *b, struct done *table)
{
	struct done *d, *tmp;
	size_t gone = 0;

	for (size_t i = 0; i < b->count; i++) {
		struct batch_line *l = &b->lines[i];

		HASH_FIND(hh, table, &l->hash, sizeof(l->hash), d);
		if (!d)
			continue;
		d->found = true;
		l->state = LINE_SKIPPED;
		l->recorded_number = d->number;
		b->skipped++;
	}
	HASH_ITER (hh, table, d, tmp) {
		gone += !d->found;
		HASH_DEL(table, d);
		free(d);
	}
	return gone;
}

static int begin_file(int fd)
{
	if (ftruncate(fd, 0) < 0)
		return -errno;
	return fd_write_full(fd, HEADER, strlen(HEADER));
}

static int read_file(struct batch *b, int fd, size_t *ret_gone)
{
	_cleanup_free_ char *text = NULL;
	struct done *table = NULL;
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
	r = parse_records(&table, text, &good);
	*ret_gone = skip_done_lines(b, table);
	if (r == 0 && good < len && !b->opts.dry_run && ftruncate(fd, (off_t)good) < 0)
		r = -errno;
	return r;
}

int batch_state_open(struct batch *b, size_t *ret_gone, struct err *e)
{
	const char *path = b->opts.state;
	const bool dry = b->opts.dry_run;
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
	r = read_file(b, fd, ret_gone);
	if (r == -EBADMSG)
		return err_set(e, r, "%s is not a state file of mosix-batch; name another one",
			       path);
	if (r < 0)
		return err_sys(e, r, "cannot use the state file %s", path);
	b->state_fd = steal_fd(&fd);
	return 0;
}

static int state_write_error(const struct batch *b, struct err *e)
{
	return err_sys(e, -(errno ? errno : ENOSPC), "cannot write the state file %s",
		       b->opts.state);
}

int batch_state_add(struct batch *b, const struct batch_line *l, struct err *e)
{
	char text[64];
	int n;

	if (b->state_fd < 0)
		return 0;
	n = snprintf(text, sizeof(text), "%016" PRIx64 " %zu %s\n", l->hash, l->number,
		     jobid_str(l->job).s);
	errno = 0;
	return write(b->state_fd, text, (size_t)n) == n ? 0 : state_write_error(b, e);
}

int batch_state_sync(struct batch *b, struct err *e)
{
	return b->state_fd < 0 || fdatasync(b->state_fd) == 0 ? 0 : state_write_error(b, e);
}
