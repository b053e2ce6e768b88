/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Leads glibc's calls to a stat shim, and fills its table; see stat_shim.h. */
#include "ckpt/files/stat_shim.h"

#include <errno.h>
#include <fcntl.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/syscall.h>
#include <sys/user.h>

#include "ckpt/files/repeat_shim.h"
#include "ckpt/process/inject.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/fd.h"
#include "common/files/identity.h"
#include "common/mfs/disk_marks.h"
#include "common/system/proc.h"

#define ENTRIES_MAX ((STAT_SHIM_REPEATS - STAT_SHIM_TABLE) / ENTRY_SIZE - 1)
#define ENTRIES_AT_ONCE 64
#define DISKS_AHEAD 256
#define NEAR_BYTES 256
#define LOADER_MAX (1u << 20)
#define FUNCTION_START 48 /* bytes in which glibc makes its call */

struct entry {
	uint32_t key, device, real;
	uint16_t flip;
	uint8_t is_valid, unused;
};

static_assert(sizeof(struct entry) == ENTRY_SIZE &&
		      offsetof(struct entry, device) == ENTRY_DEVICE &&
		      offsetof(struct entry, real) == ENTRY_REAL &&
		      offsetof(struct entry, flip) == ENTRY_FLIP &&
		      offsetof(struct entry, is_valid) == ENTRY_IS_VALID,
	      "as in stat_shim_code.S");

static_assert(STAT_SHIM_REPEATS + REPEAT_SHIM_SIZE == STAT_SHIM_SIZE, "one mapping holds both");

extern const uint8_t stat_shim_code[STAT_SHIM_SLOTS];

const struct shim_kind stat_shim = {stat_shim_code,  STAT_SHIM_CODE, STAT_SHIM_SLOTS,
				    STAT_SHIM_TABLE, STAT_SHIM_SIZE, .leads_threads = false};

/* ------------------------------------------------------------------ views */

static uint32_t device_of_mount(const char *path)
{
	struct statx st;

	if (statx(AT_FDCWD, path, AT_STATX_DONT_SYNC, 0, &st) < 0 ||
	    !(st.stx_attributes & STATX_ATTR_MOUNT_ROOT) || st.stx_dev_major)
		return 0;
	return st.stx_dev_minor;
}

uint32_t stat_shim_mfs_device(void)
{
	return device_of_mount(CONF_MFS_MOUNT);
}

uint64_t stat_shim_node_token(void)
{
	const uint64_t ordinary = stat_shim_mfs_device(), sealed = device_of_mount(CONF_MFS_SEALED);

	if (!ordinary)
		return 0;
	return TOKEN_OF_HOME | (sealed ? sealed : ordinary) << TOKEN_MINOR_BITS | ordinary;
}

bool stat_shim_serves(int call)
{
	return call == SYS_fstat || call == SYS_newfstatat || call == SYS_statx ||
	       call == SYS_getdents64 || call == SYS_stat || call == SYS_lstat ||
	       call == SYS_getdents;
}

bool stat_view_is_translated(const struct stat_view *v)
{
	return v->token && v->token != TOKEN_OF_HOME;
}

bool stat_view_is_away(const struct stat_view *v)
{
	return stat_view_is_translated(v) && v->token != TOKEN_OF_ALIASES;
}

static uint32_t ordinary_minor(const struct stat_view *v)
{
	return v->token & TOKEN_MINOR_MASK;
}

static uint32_t sealed_minor(const struct stat_view *v)
{
	return v->token >> TOKEN_MINOR_BITS & TOKEN_MINOR_MASK;
}

static uint16_t mark_of_other_mount(const struct stat_view *v, uint16_t mark)
{
	return mark ^ file_device_mark(ordinary_minor(v) & 0xfff) ^
	       file_device_mark(sealed_minor(v) & 0xfff);
}

/* Another disk may have got the number by which the job knows a renumbered one. */
static uint32_t known_device(const struct stat_view *v, uint32_t real)
{
	uint32_t known = real;

	for (const struct stat_alias *a = v->aliases; a < v->aliases + v->alias_count; a++) {
		if (a->real == real)
			return a->known;
		if (a->known == real)
			known = real | FAR_DEVICE;
	}
	return known;
}

/* Returns the mark of a file on that disk of home whose own number has 48 bits. */
static uint16_t mark_of_disk(const struct stat_view *v, uint32_t device)
{
	const dev_t dev = file_dev_of_kernel(device);
	const struct statx st = {.stx_dev_major = major(dev), .stx_dev_minor = minor(dev)};

	return (uint16_t)(v->home ^ file_device_mark(file_device(&st)));
}

static struct entry home_entry(const struct stat_view *v, struct disk_mark disk)
{
	return (struct entry){disk.key, known_device(v, disk.device), disk.device,
			      mark_of_disk(v, disk.device), .is_valid = true};
}

/* Files of other nodes keep their marks, as they do at home. */
static struct entry foreign_entry(const struct stat_view *v, uint32_t key)
{
	const uint32_t device = v->mfs_device ? v->mfs_device : FAR_DEVICE;

	return (struct entry){key, known_device(v, device), device, .is_valid = true};
}

static struct entry entry_of_key(const struct stat_view *v, uint32_t key)
{
	struct disk_mark disks[DISK_MARKS_MAX];
	const size_t count = disk_marks_read(v->home, disks);

	for (size_t i = 0; i < count; i++)
		if (disks[i].key == key)
			return home_entry(v, disks[i]);
	return foreign_entry(v, key);
}

void stat_view_translate(const struct stat_view *v, dev_t *dev, uint64_t *inode, uint32_t block)
{
	const uint32_t device = file_kernel_dev(*dev);
	uint16_t mark = (uint16_t)(*inode >> FILE_MARK_SHIFT);
	struct entry e;

	if (v->token == TOKEN_OF_ALIASES)
		*dev = file_dev_of_kernel(known_device(v, device));
	if (!stat_view_is_translated(v) ||
	    (device != ordinary_minor(v) && device != sealed_minor(v)))
		return;
	if (device != ordinary_minor(v))
		mark = mark_of_other_mount(v, mark);
	e = entry_of_key(v, block == BLOCK_USUAL || block == BLOCK_OF_TOP ? mark
									  : KEY_OF_BLOCK | block);
	*dev = file_dev_of_kernel(e.device);
	*inode = file_inode(*inode) | (uint64_t)(mark ^ e.flip) << FILE_MARK_SHIFT;
}

/* ------------------------------------------------------------------ calls */

/*
 * A repeat shim shares the mapping, because another one would slow each start of a program. It also
 * gets the site in syscall(), and passes on the calls that are ours.
 */
static void add_repeats(const struct shims *s)
{
	const uint64_t shim = shims_find_near(s, s->glibc_code), page = shim + STAT_SHIM_REPEATS;
	const struct entry none[2] = {0};
	struct entry found[2]; /* the end of the table, and the start of the page */

	if (shim && shims_peek(s, page - ENTRY_SIZE, found, sizeof(found)) == 0 &&
	    memcmp(found, none, sizeof(none)) == 0)
		(void)repeat_shim_add(s, page, shim + STAT_SHIM_CODE);
}

int stat_shim_patch_glibc(struct shims *s)
{
	/* Programs that were built with a glibc before 2.33 call those with underscores. */
	static struct shim_functions functions = {
		.size = FUNCTION_START,
		.list = {{"fstat", SYS_fstat},
			 {"fstatat", SYS_newfstatat},
			 {"statx", SYS_statx},
			 {"getdents64", SYS_getdents64},
			 {"__xstat", SYS_stat},
			 {"__lxstat", SYS_lstat},
			 {"__fxstat", SYS_fstat},
			 {"__fxstatat", SYS_newfstatat}},
	};
	static struct shim_functions any = {FUNCTION_START,
					    .list = {{"syscall", SHIM_CALL_OF_ANY}}};
	const int r = shims_patch_glibc(s, &functions);

	if (s->harm == 0 && r != -EIO) {
		add_repeats(s);
		(void)shims_patch_glibc(s, &any); /* unless the repeat shim has taken that site */
	}
	/* The tether holds the calls of a site that is unknown, out of reach, or in such a process.
	 */
	return r == -ENOEXEC || r == -ENOSPC || r == -ENOTSUP ? 0 : r;
}

void stat_shim_patch_near(struct shims *s, uint64_t site)
{
	const uint64_t start = MAX(site - NEAR_BYTES / 2, site & PAGE_MASK);
	const size_t size = MIN(NEAR_BYTES, (site | ~PAGE_MASK) + 1 - start);
	const struct shim_search list[] = {{start, size, SYS_fstat}, {start, size, SYS_newfstatat}};

	(void)shims_patch(s, list, ARRAY_SIZE(list));
}

/* The loader exports none of these functions, so this searches its code. */
static void patch_loader(struct shims *s)
{
	static const char call[] = "\xb8\x06\x01\0\0\x0f\x05"; /* of newfstatat() */
	static uint64_t last_inode, last_place;
	const size_t size = MIN(s->loader_code_end - s->loader_code, LOADER_MAX);

	if (size && last_inode != s->loader_inode) {
		_cleanup_free_ char *code = malloc(size);
		const char *found = code && shims_peek(s, s->loader_code, code, size) == 0
					    ? memmem(code, size, call, sizeof(call) - 1)
					    : NULL;

		last_inode = s->loader_inode;
		last_place = found ? (uint64_t)(found - code) : 0;
	}
	if (last_place && last_place < size)
		stat_shim_patch_near(s, s->loader_code + last_place);
}

/* A shim of release 0.7.0 would not notice the stand-in of a kept descriptor. */
static void renew_code(const struct shims *s, uint64_t shim)
{
	uint8_t addition;

	if (shims_peek(s, shim + STAT_SHIM_ADDITION, &addition, 1) == 0 && !addition)
		(void)shims_poke(s, shim + STAT_SHIM_CODE, stat_shim_code + STAT_SHIM_CODE,
				 STAT_SHIM_SLOTS - STAT_SHIM_CODE);
}

int stat_shim_add(pid_t pid, struct call_site site, const struct stat_view *v)
{
	_cleanup_fd_ int memory = open(proc_path(pid, "mem").s, O_RDWR | O_CLOEXEC);
	struct shims s = {&stat_shim, pid, memory, .call_site = &site};
	int r = memory < 0 ? -errno : shims_find(&s);

	/* A process that has a shim has got these patches too, unless it has only just begun. */
	if (r == 0 && !s.count && stat_view_is_translated(v)) {
		r = stat_shim_patch_glibc(&s);
		if (r == 0 && s.harm == 0)
			patch_loader(&s);
	}
	for (size_t i = 0; r == 0 && i < s.count; i++) {
		renew_code(&s, s.list[i]);
		r = stat_shim_update(&s, s.list[i], v);
	}
	if (r == 0 && s.harm == 0 && stat_view_is_translated(v))
		add_repeats(&s); /* for the shim of an older release */
	return s.harm < 0 ? s.harm : -r;
}

/* ------------------------------------------------------------------ tables */

struct table {
	struct entry entries[ENTRIES_MAX + ENTRIES_AT_ONCE];
	size_t old_count, count;
};

static int add_entry(struct table *t, struct entry e)
{
	for (size_t i = 0; i < t->count; i++)
		if (t->entries[i].key == e.key)
			return 0;
	if (t->count == ENTRIES_MAX)
		return -ENOSPC;
	t->entries[t->count++] = e;
	return 0;
}

/* Reads the entries of the process, and adds the disks that have become known since. */
static int read_table(const struct shims *s, uint64_t shim, const struct stat_view *v,
		      struct table *t)
{
	struct disk_mark disks[DISK_MARKS_MAX];
	const size_t disk_count = disk_marks_read(v->home, disks);

	for (t->count = 0; t->count < ENTRIES_MAX; t->count++) {
		struct entry *e = &t->entries[t->count];

		if (t->count % ENTRIES_AT_ONCE == 0 &&
		    shims_peek(s, shim + STAT_SHIM_TABLE + t->count * ENTRY_SIZE, e,
			       ENTRIES_AT_ONCE * sizeof(*e)) < 0)
			return -EFAULT;
		if (!e->is_valid)
			break;
	}
	t->old_count = t->count;
	/* At home, no mark makes these disks known. */
	for (const struct stat_alias *a = v->aliases; a < v->aliases + v->alias_count; a++)
		(void)add_entry(
			t, home_entry(v, (struct disk_mark){a->real, mark_of_disk(v, a->real)}));
	/* The latest are the likeliest to matter, and the shim asks for any other. */
	for (size_t i = disk_count - MIN(disk_count, DISKS_AHEAD); i < disk_count; i++)
		(void)add_entry(t, home_entry(v, disks[i]));
	return 0;
}

/* Other threads may be reading the table, so one byte makes all new entries appear. */
static int write_new_entries(const struct shims *s, uint64_t shim, struct table *t)
{
	const uint64_t address = shim + STAT_SHIM_TABLE + t->old_count * ENTRY_SIZE;
	struct entry *first = &t->entries[t->old_count];
	int r;

	if (t->count == t->old_count)
		return 0;
	first->is_valid = false;
	r = shims_poke(s, address, first, (t->count - t->old_count) * ENTRY_SIZE);
	first->is_valid = true;
	return r < 0 ? r : shims_poke(s, address + ENTRY_IS_VALID, &first->is_valid, 1);
}

int stat_shim_update(const struct shims *s, uint64_t shim, const struct stat_view *v)
{
	struct table t;
	uint64_t token;
	int r = shims_peek(s, shim + STAT_SHIM_TOKEN, &token, sizeof(token));

	if (r == 0 && stat_view_is_translated(v)) {
		r = read_table(s, shim, v, &t);
		if (r == 0)
			r = write_new_entries(s, shim, &t);
	}
	if (r < 0 || token == v->token)
		return r;
	return shims_poke(s, shim + STAT_SHIM_TOKEN, &v->token, sizeof(v->token));
}

static void reset_shim(const struct shims *s, uint64_t shim)
{
	const uint64_t token = TOKEN_OF_HOME;
	const struct entry none = {0};
	struct entry e;

	(void)shims_poke(s, shim + STAT_SHIM_TOKEN, &token, sizeof(token));
	for (uint64_t at = shim + STAT_SHIM_TABLE; at < shim + STAT_SHIM_REPEATS; at += sizeof(e))
		if (shims_peek(s, at, &e, sizeof(e)) < 0 || !e.is_valid ||
		    shims_poke(s, at, &none, sizeof(none)) < 0)
			return;
}

void stat_shim_reset(pid_t pid)
{
	_cleanup_fd_ int memory = open(proc_path(pid, "mem").s, O_RDWR | O_CLOEXEC);
	struct shims s = {.kind = &stat_shim, .pid = pid, .memory = memory};

	(void)shims_find(&s);
	for (size_t i = 0; i < s.count; i++)
		reset_shim(&s, s.list[i]);
}

/* Returns the bits to flip in the listing of descriptor @fd. */
static int answer_listing(pid_t tid, const struct stat_view *v, int fd)
{
	struct statx st;
	uint64_t inode;
	dev_t dev;

	if (statx(AT_FDCWD, proc_path(tid, "fd/%d", fd).s, AT_STATX_DONT_SYNC, STATX_INO, &st) < 0)
		return 0;
	dev = file_dev(&st);
	inode = st.stx_ino;
	stat_view_translate(v, &dev, &inode, st.stx_blksize);
	return (int)((inode ^ st.stx_ino) >> FILE_MARK_SHIFT);
}

int stat_shim_answer(const struct shims *s, uint64_t shim, const struct stat_view *v, int call,
		     uint32_t about)
{
	struct table t;
	int r;

	if (call == SYS_getdents64 || call == SYS_getdents)
		return answer_listing(s->pid, v, (int)about);
	r = read_table(s, shim, v, &t);
	if (r == 0)
		r = add_entry(&t, entry_of_key(v, about));
	return r < 0 ? r : write_new_entries(s, shim, &t);
}
