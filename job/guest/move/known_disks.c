/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compares the devices of a job's mounts before and after a checkpoint; see known_disks.h. */
#include "job/guest/move/known_disks.h"

#include <string.h>
#include <sys/param.h>

#include "ckpt/files/file_places.h"
#include "common/files/identity.h"
#include "common/hash.h"

/* Mount 0 is the job's "/". Returns NULL for one that is not home's. */
static const char *point_of(const struct container *c, size_t mount, const char **ret_source)
{
	const struct engine_mount *m = mount ? &c->mounts[mount - 1] : NULL;

	*ret_source = m ? m->source : c->root;
	if (!m)
		return "/";
	return m->of_home ? m->mountpoint : NULL;
}

static uint64_t hash_of(const char *point)
{
	return hash_more(HASH_START, point, strlen(point));
}

/* Returns the device that the job sees at the mount @source, or 0. */
static uint32_t seen_device(const struct stat_view *v, const char *source)
{
	struct statx st;
	uint64_t inode;
	dev_t dev;

	if (!file_places_stat_path(source, &st))
		return 0;
	dev = file_dev(&st);
	inode = st.stx_ino;
	stat_view_translate(v, &dev, &inode, st.stx_blksize);
	return file_kernel_dev(dev);
}

static bool has_device(const struct known_disks *disks, uint32_t device)
{
	for (size_t i = 0; i < disks->count; i++)
		if (disks->list[i].device == device)
			return true;
	return false;
}

void known_disks_find(const struct job_copy *c, struct known_disks *ret)
{
	for (size_t i = 0; i <= c->container.mount_count && ret->count < STAT_ALIASES_MAX; i++) {
		const char *source, *point = point_of(&c->container, i, &source);
		const uint32_t device = point ? seen_device(&c->view, source) : 0;

		if (!device || has_device(ret, device))
			continue;
		ret->list[ret->count].point = hash_of(point);
		ret->list[ret->count++].device = device;
	}
}

void known_disks_pack(const struct job_copy *c, const struct known_disks *disks, struct packer *p)
{
	const uint8_t count = MIN(disks->count, STAT_ALIASES_MAX);

	pack_u8(p, count);
	for (size_t i = 0; i < count; i++) {
		pack_u64(p, disks->list[i].point);
		pack_u32(p, disks->list[i].device);
	}
	pack_u8(p, c->view.alias_count);
	for (size_t i = 0; i < c->view.alias_count; i++) {
		pack_u32(p, c->view.aliases[i].real);
		pack_u32(p, c->view.aliases[i].known);
	}
}

static void add_alias(struct stat_view *v, uint32_t real, uint32_t known)
{
	for (size_t i = 0; i < v->alias_count; i++)
		if (v->aliases[i].real == real)
			return;
	if (real && real != known && v->alias_count < STAT_ALIASES_MAX)
		v->aliases[v->alias_count++] = (struct stat_alias){real, known};
}

static uint32_t device_at(const struct job_copy *c, const struct stat_view *v, uint64_t hash)
{
	for (size_t i = 0; i <= c->container.mount_count; i++) {
		const char *source, *point = point_of(&c->container, i, &source);

		if (point && hash_of(point) == hash)
			return seen_device(v, source);
	}
	return 0;
}

void known_disks_unpack(struct job_copy *c, struct unpacker *u)
{
	const struct stat_view plain = job_copy_plain_view(c);
	const size_t disk_count = u->len && plain.token ? unpack_u8(u) : 0;

	for (size_t i = 0; i < disk_count && !u->failed; i++) {
		const uint64_t point = unpack_u64(u);
		const uint32_t known = unpack_u32(u);

		add_alias(&c->view, device_at(c, &plain, point), known);
	}
	if (disk_count || !u->len || !plain.token)
		return;
	for (size_t count = unpack_u8(u); count && !u->failed; count--) {
		const uint32_t real = unpack_u32(u);

		add_alias(&c->view, real, unpack_u32(u));
	}
}
