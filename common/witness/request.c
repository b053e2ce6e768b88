/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Packs and sends requests to the witness; see request.h. */
#include "common/witness/request.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/job_id.h"

#define ROOTS WITNESS_JOBS "-roots"

struct unpacker witness_data(const struct witness_request *m)
{
	return (struct unpacker){.data = m->data, .len = MIN(m->len, sizeof(m->data))};
}

const char *witness_next_line(struct unpacker *u)
{
	if (u->failed || !u->len)
		return NULL;
	return (const char *)unpack_raw(u, strnlen((const char *)u->data, u->len) + 1);
}

bool witness_next_file(struct unpacker *u, struct witness_file *ret)
{
	ret->use = (enum witness_use)unpack_u8(u);
	ret->offset = unpack_u64(u);
	ret->path = witness_next_line(u);
	return ret->path && ret->path[0] == '/' && ret->use <= WITNESS_TO_CHECK;
}

void witness_pack_file(struct packer *p, const struct witness_file *f)
{
	pack_u8(p, (uint8_t)f->use);
	pack_u64(p, f->offset);
	pack_raw(p, f->path, strlen(f->path) + 1);
}

void witness_add_file(struct witness_request *m, const struct witness_file *f)
{
	struct packer p = packer_on(m->data + m->len, sizeof(m->data) - m->len);
	struct unpacker u = witness_data(m);
	struct witness_file listed;

	while (witness_next_file(&u, &listed))
		if (listed.use == f->use && strcmp(listed.path, f->path) == 0)
			return;
	witness_pack_file(&p, f);
	if (!p.failed)
		m->len += (uint32_t)p.len;
}

static int ask_here(struct witness_request *m)
{
	_cleanup_fd_ int sk = unix_connect(WITNESS_SOCK);
	struct witness_request reply;
	int r = sk < 0 ? sk : fd_set_nonblock(sk, false);

	if (r < 0)
		return r;
	if (send(sk, m, sizeof(*m), MSG_NOSIGNAL) != sizeof(*m))
		return -ECONNRESET;
	r = fd_read_full(sk, &reply, sizeof(reply));
	if (r == 0)
		*m = reply;
	return r;
}

static int ask(int dir, struct witness_request *m)
{
	if (dir < 0)
		return ask_here(m);
	return ioctl(dir, WITNESS_IOC, m) < 0 ? -errno : 0;
}

/* If the witness drops the list, the request fails with its explanation. */
static int send_list(int dir, const struct witness_request *m, const struct packer *files)
{
	int r = files->failed ? -ENOMEM : 0;

	for (size_t at = 0; r == 0 && at < files->len; at += sizeof(m->data)) {
		struct witness_request part = {
			.kind = WITNESS_LIST,
			.flags = at ? 0 : WITNESS_LIST_BEGINS,
			.job = m->job,
			.list = m->list,
			.len = (uint32_t)MIN(files->len - at, sizeof(part.data)),
		};

		memcpy(part.data, files->data + at, part.len);
		r = ask(dir, &part);
	}
	return r;
}

int witness_ask(int dir, struct witness_request *m, const struct packer *further)
{
	int r;

	m->list = further->len ? arc4random() | 1 : 0;
	r = send_list(dir, m, further);
	return r < 0 ? r : ask(dir, m);
}

struct job_path {
	char s[64];
};

static struct job_path job_path(const char *dir, uint64_t job)
{
	struct job_path path;

	snprintf(path.s, sizeof(path.s), "%s/%s", dir, jobid_str(job).s);
	return path;
}

bool witness_is_following(uint64_t job)
{
	struct stat st;

	return lstat(job_path(WITNESS_JOBS, job).s, &st) == 0;
}

void witness_set_root(uint64_t child, uint64_t root)
{
	if (!root)
		(void)unlink(job_path(ROOTS, child).s);
	else if (mkdir(ROOTS, 0700) == 0 || errno == EEXIST)
		(void)!symlink(jobid_str(root).s, job_path(ROOTS, child).s);
}

uint64_t witness_root_of(uint64_t job)
{
	char text[JOBID_TEXT_MAX] = "";
	uint64_t root;

	if (readlink(job_path(ROOTS, job).s, text, sizeof(text) - 1) < 0)
		return job;
	return jobid_parse(text, &root) < 0 ? job : root;
}

void witness_speak_for(uint64_t job)
{
	struct witness_request m = {.kind = WITNESS_SPEAK, .job = job, .pid = getpid()};

	if (witness_is_following(job))
		(void)ask_here(&m);
}
