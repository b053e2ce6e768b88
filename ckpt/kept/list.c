/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Builds, checks and searches the list of kept files; see list.h. */
#include "ckpt/kept/list.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <semaphore.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#define XXH_STATIC_LINKING_ONLY /* declares XXH3_generateSecret() */
#include <xxhash.h>
#include <linux/openat2.h>

#include "ckpt/process/far_semaphore.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/files/mount_point.h"
#include "common/net/message.h"
#include "common/word_list.h"

/* With these limits and KEEP_FILES_MAX, a list fits into one frame and one record. */
#define FILES_MAX 8192
#define TEXT_MAX (5u << 18)
#define WARNINGS_MAX 16

Kept__List *kept_list_new(void)
{
	const Kept__List empty = KEPT__LIST__INIT;

	return msg_copy(&empty.base);
}

static bool is_plain_path(const char *path)
{
	if (*path != '/' || strlen(path) >= PATH_MAX)
		return false;
	if (!path[1])
		return true;
	while (*path++) {
		const size_t len = strcspn(path, "/");

		if (len > NAME_MAX || (len <= 2 && strspn(path, ".") == len))
			return false;
		path += len;
	}
	return true;
}

static bool is_valid(const Kept__List *list, const Kept__File *f)
{
	if (!is_plain_path(f->path) || f->size > INT64_MAX || (S_ISLNK(f->mode) && !f->target))
		return false;
	if (f->new_path && !is_plain_path(f->new_path))
		return false;
	if (!f->has_sums)
		return !f->n_pieces;
	return list->secret.len == KEPT_SECRET_SIZE && f->n_pieces == kept_piece_count(f) &&
	       f->sums.len == f->n_pieces * sizeof(struct kept_sum) && (!f->shelf || list->series);
}

Kept__List *kept_list_unpack(const void *data, size_t len)
{
	_cleanup_(msg_freep) Kept__List *list = msg_unpack(&kept__list__descriptor, data, len);

	if (!list || list->n_files > FILES_MAX)
		return NULL;
	for (size_t i = 0; i < list->n_files; i++)
		if (!is_valid(list, list->files[i]) ||
		    (i && strcmp(list->files[i - 1]->path, list->files[i]->path) >= 0))
			return NULL;
	return steal_ptr(list);
}

/* Returns the index at which @path is, or belongs. */
static size_t position_of(const Kept__List *list, const char *path)
{
	size_t low = 0, high = list->n_files;

	while (low < high) {
		const size_t middle = (low + high) / 2;

		if (strcmp(list->files[middle]->path, path) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

Kept__File *kept_list_find(const Kept__List *list, const char *path)
{
	const size_t at = list ? position_of(list, path) : 0;

	if (!list || at == list->n_files || strcmp(list->files[at]->path, path) != 0)
		return NULL;
	return list->files[at];
}

Kept__File *kept_list_parent(const Kept__List *list, const Kept__File *f)
{
	const int len = (int)(basename(f->path) - f->path) - 1;
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%.*s", MAX(len, 1), f->path);
	return f->path[1] ? kept_list_find(list, path) : NULL;
}

int kept_list_reserve(Kept__List *list, size_t bytes)
{
	if (list->text_bytes + bytes > TEXT_MAX)
		return -E2BIG;
	list->text_bytes += (uint32_t)bytes;
	return 0;
}

/* Makes sure of an entry for the first @len bytes of @path. */
static int insert(Kept__List *list, const char *path, size_t len)
{
	Kept__File entry = KEPT__FILE__INIT, *copy;
	char part[PATH_MAX];
	size_t at;

	snprintf(part, sizeof(part), "%.*s", (int)len, path);
	if (kept_list_find(list, part))
		return 0;
	if (list->n_files == FILES_MAX || kept_list_reserve(list, len) < 0)
		return -E2BIG;
	entry.path = part;
	if (ARRAY_RESERVE(list->files, ARRAY_NO_CAPACITY, list->n_files + 1) < 0)
		return -ENOMEM;
	copy = msg_copy(&entry.base);
	if (!copy)
		return -ENOMEM;
	at = position_of(list, part);
	for (size_t i = list->n_files++; i > at; i--)
		list->files[i] = list->files[i - 1];
	list->files[at] = copy;
	return 0;
}

int kept_list_add(Kept__List *list, const char *path, unsigned int uses, Kept__File **ret)
{
	const size_t len = strlen(path);
	Kept__File *f = kept_list_find(list, path);
	int r = is_plain_path(path) ? 0 : -EINVAL;

	for (size_t i = 1; !f && r == 0 && i <= len; i++)
		if (i == 1 || i == len || path[i] == '/')
			r = insert(list, path, i);
	if (r == -E2BIG)
		list->is_cut_short = true;
	f = kept_list_find(list, path);
	if (!f)
		return r < 0 ? r : -EINVAL;
	f->uses |= uses;
	if (ret)
		*ret = f;
	return 0;
}

void kept_list_tell(Kept__List *list, bool is_grave, const char *fmt, ...)
{
	const size_t max = is_grave ? 2 * WARNINGS_MAX : WARNINGS_MAX;
	char text[ERR_MAX], *copy;
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	if (list->n_warnings > max)
		return;
	if (list->n_warnings == max)
		copy = strdup("further files have changed since the checkpoint");
	else
		copy = strdup(text);
	if (copy && ARRAY_APPEND(list->warnings, ARRAY_NO_CAPACITY, list->n_warnings, copy) < 0)
		free(copy);
}

/* Releases up to 0.9.1 stored only the hashes of mosix-init, with pieces that stand for zeroes. */
bool kept_has_contents(const Kept__File *f)
{
	if (f->uses & KEPT_INIT)
		return f->n_pieces && f->pieces[0] & ~PIECE_IN_BASE;
	return f->has_sums;
}

bool kept_is_program(const Kept__File *f)
{
	return !(f->uses & KEPT_WRITES) &&
	       (f->uses & KEPT_RUNS || (f->uses & KEPT_MAPS && !f->uid));
}

bool kept_is_volatile(const char *path)
{
	return path_is_within(path, "/tmp") || path_is_within(path, "/dev/shm") ||
	       path_is_within(path, "/run");
}

bool kept_is_own_semaphore(const Kept__File *f)
{
	static const char *const starts[] = {FAR_PYTHON_NAMES(FAR_FILE_PREFIX), NULL};

	return f->uses & KEPT_OVERWRITES && f->size == sizeof(sem_t) &&
	       word_list_has_prefix_of(starts, f->path);
}

bool kept_may_be_of_others(const Kept__File *f)
{
	return (f->uses & (KEPT_SCRATCH | KEPT_HELD | KEPT_OWN)) == KEPT_SCRATCH;
}

bool kept_is_same_file(const Kept__File *a, const Kept__File *b)
{
	return a->inode == b->inode && a->device == b->device && S_ISREG(a->mode) &&
	       a->mode == b->mode && a->size == b->size;
}

size_t kept_piece_count(const Kept__File *f)
{
	return (f->size + KEPT_PIECE - 1) / KEPT_PIECE;
}

size_t kept_piece_bytes(const Kept__File *f, size_t piece)
{
	return MIN(KEPT_PIECE, f->size - piece * KEPT_PIECE);
}

struct kept_sum kept_sum_of(const Kept__List *list, const void *data, size_t len)
{
	uint8_t secret[XXH3_SECRET_SIZE_MIN];
	XXH128_canonical_t hash;
	struct kept_sum sum;

	XXH3_generateSecret(secret, sizeof(secret), list->secret.data, list->secret.len);
	XXH128_canonicalFromHash(&hash, XXH3_128bits_withSecret(data, len, secret, sizeof(secret)));
	memcpy(sum.bytes, hash.digest, sizeof(sum.bytes));
	return sum;
}

bool kept_has_sum(const Kept__File *f, size_t piece, struct kept_sum sum)
{
	return piece < f->n_pieces &&
	       memcmp(f->sums.data + piece * sizeof(sum), sum.bytes, sizeof(sum)) == 0;
}

int kept_look_up(int root, const char *path, struct stat *ret)
{
	_cleanup_fd_ int fd = open_resolved(root, path, O_PATH | O_NOFOLLOW,
					    RESOLVE_IN_ROOT | RESOLVE_NO_SYMLINKS);

	*ret = (struct stat){0};
	if (fd < 0)
		return fd;
	return fstat(fd, ret) < 0 ? -errno : steal_fd(&fd);
}

int64_t kept_time_ns(struct timespec t)
{
	/* A user can set any time, so let it wrap. */
	return (int64_t)((uint64_t)t.tv_sec * KEPT_SECOND_NS + (uint64_t)t.tv_nsec);
}

bool kept_looks_unchanged(const Kept__File *f, const struct stat *st)
{
	return (uint64_t)st->st_size == f->size && kept_time_ns(st->st_mtim) == f->mtime_ns;
}
