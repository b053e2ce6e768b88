/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Holds the files of shared memory while their pages arrive; see shared_store.h. */
#include "ckpt/transfer/shared_store.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ckpt/memory/page_allocator.h"
#include "ckpt/memory/private_memory.h"
#include "ckpt/memory/system_v.h"
#include "common/cleanup.h"
#include "common/fd.h"

struct slot {
	struct shared_file file;
	int fd;
	uint64_t used_bytes;
	uint64_t kept_bytes, kept_end;
};

struct shared_store {
	const char *cgroup, *shm;
	struct page_allocator *allocator; /* NULL until a page needs it */
	struct namespace_owner owner;
	int ipc_ns; /* negative until a segment needs it */
	uint64_t used_bytes;
	struct slot *slots[SHARED_FILES_MAX];
};

int shared_store_new(struct shared_store **ret, const char *cgroup, const char *shm,
		     struct namespace_owner owner)
{
	struct shared_store *s = malloc(sizeof(*s));

	if (!s)
		return -ENOMEM;
	*s = (struct shared_store){.cgroup = cgroup, .shm = shm, .owner = owner, .ipc_ns = -1};
	*ret = s;
	return 0;
}

int shared_store_take(struct shared_store *s, uint32_t slot, struct shared_file *ret)
{
	_cleanup_free_ struct slot *t = steal_ptr(s->slots[slot]);

	if (!t)
		return -1;
	s->used_bytes -= t->used_bytes;
	*ret = t->file;
	return t->fd;
}

struct shared_store *shared_store_free(struct shared_store *s)
{
	struct shared_file file;

	if (!s)
		return NULL;
	page_allocator_free(s->allocator);
	for (uint32_t i = 0; i < SHARED_FILES_MAX; i++)
		fd_close(shared_store_take(s, i, &file));
	fd_close(s->ipc_ns);
	free(s);
	return NULL;
}

uint64_t shared_store_used(const struct shared_store *s)
{
	return s->used_bytes;
}

int shared_store_namespace(const struct shared_store *s)
{
	return s->ipc_ns;
}

/* ------------------------------------------------------------------ files */

static int create_segment(struct shared_store *s, const struct shared_file *f)
{
	if (s->ipc_ns < 0)
		s->ipc_ns = system_v_new_namespace(s->owner);
	if (s->ipc_ns < 0)
		return s->ipc_ns;
	return system_v_create(s->ipc_ns, (int)f->inode, f->key, f->segment_bytes);
}

static int create_file(struct shared_store *s, const struct shared_file *f)
{
	int fd;

	if (f->kind == SHARED_SYSTEM_V)
		return create_segment(s, f);
	if (f->kind == SHARED_MEMFD)
		fd = memfd_create(f->name, MFD_CLOEXEC | MFD_ALLOW_SEALING);
	else if (s->shm)
		fd = open(s->shm, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
	else
		return -EPROTO;
	return fd < 0 ? -errno : fd;
}

static int add_file(struct shared_store *s, uint32_t slot, const struct shared_file *f)
{
	_cleanup_free_ struct slot *t = malloc(sizeof(*t));

	if (!t)
		return -ENOMEM;
	*t = (struct slot){.file = *f, .fd = create_file(s, f)};
	if (t->fd < 0)
		return t->fd;
	s->slots[slot] = steal_ptr(t);
	return 0;
}

static int discard_file(struct shared_store *s, uint32_t slot)
{
	struct shared_file f = {0};
	_cleanup_fd_ int fd = shared_store_take(s, slot, &f);

	if (fd < 0)
		return -EPROTO;
	return f.kind == SHARED_SYSTEM_V ? system_v_remove(s->ipc_ns, (int)f.inode) : 0;
}

int shared_store_announce(struct shared_store *s, uint32_t slot, const uint8_t *body, size_t len)
{
	struct shared_file f;

	if (slot >= SHARED_FILES_MAX || shared_file_unpack(body, len, &f) < 0)
		return -EPROTO;
	if (f.kind == SHARED_NONE)
		return discard_file(s, slot);
	if (!s->slots[slot])
		return add_file(s, slot, &f);
	if (!shared_file_is_same(&s->slots[slot]->file, &f))
		return -EPROTO;
	s->slots[slot]->file = f;
	return 0;
}

/* ------------------------------------------------------------------ pages */

/* Returns the slot if its file may have a page that ends at @end, or NULL. */
static struct slot *find_slot(const struct shared_store *s, uint32_t slot, uint64_t end)
{
	struct slot *t = slot < SHARED_FILES_MAX ? s->slots[slot] : NULL;

	if (!t || end > SHARED_FILE_BYTES_MAX)
		return NULL;
	return t->file.kind == SHARED_SYSTEM_V && end > t->file.segment_bytes ? NULL : t;
}

static int update_used(struct shared_store *s, struct slot *t)
{
	struct stat st;

	if (fstat(t->fd, &st) < 0)
		return -errno;
	s->used_bytes -= t->used_bytes;
	t->used_bytes = (uint64_t)st.st_blocks * DEV_BSIZE;
	s->used_bytes += t->used_bytes;
	return 0;
}

/* SEEK_HOLE would search the whole rest of the file. */
static bool has_pages(int fd, uint64_t offset, size_t len)
{
	for (uint64_t at = offset; at < offset + len; at += PAGE_SIZE) {
		if (lseek(fd, (off_t)at, SEEK_DATA) != (off_t)at)
			return false;
	}
	return true;
}

int shared_store_admit(struct shared_store *s, uint32_t slot, uint64_t offset, size_t len)
{
	struct slot *t = find_slot(s, slot, offset + len);
	int r = 0;

	if (!t || t->kept_end)
		return -EPROTO;
	if (has_pages(t->fd, offset, len))
		return t->fd;
	if (!s->allocator)
		r = page_allocator_new(&s->allocator, s->cgroup);
	if (r == 0)
		r = page_allocator_fill(s->allocator, t->fd, offset, len);
	if (r == 0)
		r = update_used(s, t);
	return r < 0 ? r : t->fd;
}

static int make_hole_up_to(const struct slot *t, uint64_t end)
{
	if (end > t->kept_end && fallocate(t->fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
					   (off_t)t->kept_end, (off_t)(end - t->kept_end)) < 0)
		return -errno;
	return 0;
}

int shared_store_keep(struct shared_store *s, uint32_t slot, uint64_t start, uint64_t end)
{
	struct slot *t = find_slot(s, slot, end);
	int r;

	if (!t || start < t->kept_end)
		return -EPROTO;
	r = make_hole_up_to(t, start);
	t->kept_bytes += end - start;
	t->kept_end = end;
	return r;
}

/* The file may have shrunk, and criu does not set the size of a small deleted one. */
static int drop_rest(const struct slot *t)
{
	if (t->file.kind == SHARED_SYSTEM_V)
		return make_hole_up_to(t, SHARED_FILE_BYTES_MAX);
	return ftruncate(t->fd, (off_t)t->kept_end) < 0 ? -errno : 0;
}

int shared_store_finish(struct shared_store *s)
{
	int r = 0;

	s->allocator = page_allocator_free(s->allocator);
	for (uint32_t i = 0; r == 0 && i < SHARED_FILES_MAX; i++) {
		struct slot *t = s->slots[i];

		if (!t)
			continue;
		r = drop_rest(t);
		if (r == 0)
			r = update_used(s, t);
		if (r == 0 && t->used_bytes < t->kept_bytes)
			r = -EBADMSG;
	}
	return r;
}
