/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds out the kind and the name of a file of shared memory, and packs them; see shared_file.h. */
#include "ckpt/memory/shared_file.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "ckpt/memory/system_v.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/files/own_shm.h"
#include "common/pack.h"

#define DELETED " (deleted)"

/* Returns the part of @text behind @prefix, or NULL. */
static const char *after(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix) : NULL;
}

static bool set_name(struct shared_file *f, const char *name, size_t len)
{
	if (len > NAME_MAX)
		return false;
	memcpy(f->name, name, len);
	return true;
}

/* The destination replaces tar's copy of the file, and would lose further names and attributes. */
static bool describe_in_shm(int fd, const struct stat *st, int shm, const char *path,
			    struct shared_file *f)
{
	const char *name = after(path, OWN_SHM_USUAL "/");
	struct stat named;

	f->kind = SHARED_DEV_SHM;
	if (!name || strchr(name, '/'))
		return false;
	if (!st->st_nlink)
		return true;
	return st->st_nlink == 1 && flistxattr(fd, NULL, 0) == 0 &&
	       fstatat(shm, name, &named, AT_SYMLINK_NOFOLLOW) == 0 && named.st_ino == st->st_ino &&
	       set_name(f, name, strlen(name));
}

static bool describe_memfd(const char *path, struct shared_file *f)
{
	const char *name = after(path, "/memfd:");

	f->kind = SHARED_MEMFD;
	if (!name)
		name = path;
	return strlen(name) >= strlen(DELETED) && set_name(f, name, strlen(name) - strlen(DELETED));
}

static bool describe(int fd, const struct shared_places *job, struct shared_file *f)
{
	_cleanup_fd_ int shm = job->shm ? open(job->shm, O_PATH | O_DIRECTORY | O_CLOEXEC) : -1;
	char path[PATH_MAX] = "";
	struct stat st, top;

	if (fstat(fd, &st) < 0 || readlink(fd_link(fd).s, path, sizeof(path) - 1) < 0 ||
	    (uint64_t)st.st_size > SHARED_FILE_BYTES_MAX ||
	    (job->shm && (shm < 0 || fstat(shm, &top) < 0)))
		return false;
	f->device = st.st_dev;
	f->inode = st.st_ino;
	if (job->shm && top.st_dev == st.st_dev)
		return describe_in_shm(fd, &st, shm, path, f);
	if (!after(path, "/SYSV"))
		return describe_memfd(path, f);
	f->kind = SHARED_SYSTEM_V;
	f->segment_bytes = (uint64_t)st.st_size;
	return system_v_key(job->init, (int)st.st_ino, &f->key) == 0;
}

void shared_file_describe(int fd, const struct shared_places *job, struct shared_file *ret)
{
	*ret = (struct shared_file){0};
	if (!describe(fd, job, ret))
		*ret = (struct shared_file){0};
}

bool shared_file_is_same(const struct shared_file *a, const struct shared_file *b)
{
	return a->kind == b->kind && a->device == b->device && a->inode == b->inode &&
	       a->key == b->key && a->segment_bytes == b->segment_bytes &&
	       (a->kind == SHARED_DEV_SHM || strcmp(a->name, b->name) == 0);
}

size_t shared_file_pack(const struct shared_file *f, uint8_t ret[SHARED_FILE_HEAD + NAME_MAX])
{
	struct packer p = packer_on(ret, SHARED_FILE_HEAD + NAME_MAX);

	pack_u32(&p, f->kind);
	pack_u32(&p, f->key);
	pack_u64(&p, f->device);
	pack_u64(&p, f->inode);
	pack_u64(&p, f->segment_bytes);
	pack_raw(&p, f->name, strlen(f->name));
	return p.len;
}

int shared_file_unpack(const uint8_t *data, size_t len, struct shared_file *ret)
{
	struct unpacker u = {.data = data, .len = len};
	const uint32_t kind = unpack_u32(&u);
	struct shared_file f = {.key = unpack_u32(&u)};

	f.device = unpack_u64(&u);
	f.inode = unpack_u64(&u);
	f.segment_bytes = unpack_u64(&u);
	if (u.failed || kind > SHARED_DEV_SHM || !set_name(&f, (const char *)u.data, u.len) ||
	    strlen(f.name) != u.len || f.segment_bytes > SHARED_FILE_BYTES_MAX)
		return -EPROTO;
	f.kind = (enum shared_kind)kind;
	if ((kind == SHARED_DEV_SHM && strchr(f.name, '/')) ||
	    (kind == SHARED_SYSTEM_V && f.inode > INT_MAX))
		return -EPROTO;
	*ret = f;
	return 0;
}
