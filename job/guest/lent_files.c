/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gives the job the deputy's output files, and takes them back; see lent_files.h. */
#include "job/guest/lent_files.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "ckpt/process/relayed_name.h"
#include "ckpt/process/snapshot.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/number.h"
#include "job/container/descriptor_spec.h"
#include "job/guest/carried/deputy_fds.h"

static_assert(LENT_MAX == 2 + LINK_EXTRA_MAX, "one for each output");

static struct {
	struct lent_file list[LENT_MAX];
	int former_ends[LENT_MAX]; /* the job's, which keep the streams open; -1 for a pipe */
	size_t count;
	/* Both have the link_output_bit() of streams. Linux lets epoll watch no regular file. */
	uint64_t lent, watched;
	struct lent_numbers numbers; /* as the source of the last move has found them */
} files;

static uint64_t pipe_inode(struct streams *s, unsigned int stream)
{
	return number_after(streams_stdio(s)->pipe_keys[stream], "[", 10);
}

bool lent_files_replace(struct streams *s, unsigned int stream, int number, mode_t type, int *fd)
{
	struct lent_file *file = &files.list[files.count];
	struct statx st;
	int real;

	if (files.count == LENT_MAX || (files.lent | files.watched) & link_output_bit(stream))
		return false;
	real = deputy_fds_copy_file(number, type, &st);
	if (real < 0)
		return false;
	*file = lent_file_from(&st);
	file->pipe = pipe_inode(s, stream);
	file->deputy = deputy_fds_pid();
	file->number = number;
	snapshot_hide_lent(file);
	files.lent |= link_output_bit(stream);
	files.former_ends[files.count++] = type == S_IFREG ? *fd : -1;
	*fd = real;
	return true;
}

size_t lent_files_list(const struct lent_file **ret)
{
	*ret = files.list;
	return files.count;
}

void lent_files_end(void)
{
	while (files.count)
		fd_close(files.former_ends[--files.count]);
}

/* -------------------------------------------------------------------------------- moving */

static bool stands_for_file(const Mosix__JobSpec *spec, unsigned int stream)
{
	const struct stream_kind kind = descriptor_spec_stream(spec, stream).kind;

	return kind.lends_file || kind.is_relayed;
}

bool lent_files_await_output(const struct job_copy *c, const struct streams *s)
{
	for (unsigned int i = 0; i < LINK_STREAM_END; i++)
		if (stands_for_file(c->spec, i) && !streams_is_idle(s, i))
			return true;
	return false;
}

static bool has_further_open(struct snapshot *job, int number)
{
	const struct lent_file *file;

	for (struct holding *h = NULL; (file = snapshot_next_lent(job, &h));)
		if (file->number == number && !lent_file_is_shared(file, h->pid, h->number))
			return true;
	return false;
}

/* Moves the deputy's offset behind what the job has written through further open files. */
static int join_offsets(struct snapshot *job)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < files.count; i++)
		if (files.former_ends[i] >= 0 && has_further_open(job, files.list[i].number))
			r = deputy_fds_seek_end(files.list[i].number);
	return r;
}

/* The fdinfo of an epoll instance has a line with " ino:1f3a " for each of its files. */
static uint64_t find_watched(const struct job_copy *c, struct streams *s, struct snapshot *job)
{
	uint64_t watched = 0;

	for (struct holding *h = NULL; snapshot_next(job, HOLDS_DESCRIPTOR, &h);) {
		const char *info = holding_is(h, "anon_inode:[eventpoll]") ? holding_info(h) : NULL;

		for (unsigned int i = 0; info && i < LINK_STREAM_END; i++) {
			char field[32];

			snprintf(field, sizeof(field), " ino:%" PRIx64 " ", pipe_inode(s, i));
			if (strstr(info, field) && stands_for_file(c->spec, i))
				watched |= link_output_bit(i);
		}
	}
	return watched;
}

static void add_number(struct lent_numbers *n, uint32_t number)
{
	for (size_t i = 0; i < n->count; i++)
		if (n->list[i] == number)
			return;
	if (n->count < ARRAY_SIZE(n->list))
		n->list[n->count++] = number;
}

static void pack_numbers(const struct job_copy *c, struct streams *s, struct snapshot *job,
			 struct packer *p)
{
	struct lent_numbers n = {};

	for (struct holding *h = NULL; snapshot_next_lent(job, &h);)
		add_number(&n, (uint32_t)h->number);
	for (struct holding *h = NULL; snapshot_next(job, HOLDS_DESCRIPTOR, &h);)
		if (holding_is(h, RELAYED_PREFIX) &&
		    stands_for_file(c->spec,
				    stdio_find_stream(streams_stdio(s), holding_link(h).s)))
			add_number(&n, (uint32_t)h->number);
	pack_u8(p, n.count);
	for (size_t i = 0; i < n.count; i++)
		pack_u32(p, n.list[i]);
}

static bool may_have_files(const Mosix__JobSpec *spec)
{
	return descriptor_spec_has_lent(spec) || (spec->automatic && spec->n_file_fds);
}

int lent_files_pack(const struct job_copy *c, struct streams *s, struct packer *p)
{
	_cleanup_snapshot_ struct snapshot *job = NULL;
	int r;

	if (!may_have_files(c->spec))
		return 0;
	job = snapshot_take(c->cgroup);
	pack_u64(p, find_watched(c, s, job));
	pack_numbers(c, s, job, p);
	r = join_offsets(job);
	return r < 0 ? r : snapshot_error(job);
}

void lent_files_unpack(const struct job_copy *c, struct unpacker *u)
{
	if (!may_have_files(c->spec))
		return;
	files.watched = unpack_u64(u);
	for (size_t left = unpack_u8(u); left; left--)
		add_number(&files.numbers, unpack_u32(u));
}

static void add_if_lent(struct lent_numbers *n, const Mosix__JobSpec *spec, uint32_t number)
{
	if (descriptor_spec_stream_at(spec, number).kind.lends_file)
		add_number(n, number);
}

struct lent_numbers lent_files_find_numbers(const Mosix__JobSpec *spec)
{
	struct lent_numbers n = {};

	for (size_t i = 0; spec->automatic && i < spec->n_file_fds; i++)
		add_number(&n, spec->file_fds[i]);
	add_if_lent(&n, spec, STDOUT_FILENO);
	add_if_lent(&n, spec, STDERR_FILENO);
	for (size_t i = 0; i < spec->n_descriptors; i++)
		add_if_lent(&n, spec, spec->descriptors[i]->number);
	for (size_t i = 0; i < files.numbers.count; i++)
		add_number(&n, files.numbers.list[i]);
	/* A shell hands any of them to a command as ">&2" or "2>&3". */
	for (uint32_t fd = STDOUT_FILENO; n.count && fd <= STDERR_FILENO; fd++)
		add_number(&n, fd);
	return n;
}
