/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Describes and compares mounts of NFS; see own_nfs.h. */
#include "daemon/copies/own_nfs.h"

#include <stdio.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/files/mount_point.h"
#include "common/net/message.h"

/* Returns the mount at @point, or NULL if there is none or another may hide it. */
static const struct mountinfo *find_visible(const struct mount_table *t, const char *point)
{
	const struct mountinfo *found = NULL, *m;
	size_t on_the_way = 0;

	for (size_t i = 0; i < t->count; i++) {
		m = &t->lines[i];
		on_the_way += path_is_within(point, m->point);
		if (strcmp(m->point, point) == 0 && strcmp(m->type, MOUNT_TYPE_AUTOFS) != 0)
			found = m;
	}
	/* Each other mount on the way must be one of its ancestors. */
	for (m = found; m && on_the_way; on_the_way--)
		m = m->parent == m->id ? NULL : mount_table_by_id(t, m->parent);
	return on_the_way ? NULL : found;
}

/* Returns NfsMount.identity, or NULL. A server's name may mean another machine on each node. */
static char *identify(const struct mount_table *t, const char *point)
{
	const struct mountinfo *m = find_visible(t, point);
	const char *address, *path;
	char *text;

	if (!m || !mount_type_is_nfs(m->type) || !strstr(m->options, ",sec=sys") ||
	    !strstr(m->options, ",local_lock=none"))
		return NULL;
	address = strstr(m->options, ",addr=");
	path = strstr(m->source, ":/");
	if (!address || !path || strstr(address, "=127.") || strstr(address, "=::1"))
		return NULL;
	address += strlen(",addr=");
	if (asprintf(&text, "%.*s%s %.2s %.2s %s %s", (int)strcspn(address, ","), address, path,
		     m->mount_options, m->options,
		     strstr(m->mount_options, "noexec") ? "noexec" : "exec", m->root) < 0)
		return NULL;
	return text;
}

int own_nfs_offer(Mosix__JobSpec *spec, const struct mount_table *mounts, const char *point)
{
	_cleanup_free_ char *identity = identify(mounts, point), *copy = strdup(point);
	_cleanup_free_ Mosix__NfsMount *m = NULL;

	if (!identity)
		return 0;
	m = malloc(sizeof(*m));
	if (!m || !copy ||
	    ARRAY_RESERVE(spec->nfs_mounts, ARRAY_NO_CAPACITY, spec->n_nfs_mounts + 1) < 0)
		return -ENOMEM;
	mosix__nfs_mount__init(m);
	m->point = steal_ptr(copy);
	m->identity = steal_ptr(identity);
	spec->nfs_mounts[spec->n_nfs_mounts++] = steal_ptr(m);
	return 0;
}

void own_nfs_clear(Mosix__JobSpec *spec)
{
	for (size_t i = 0; i < spec->n_nfs_mounts; i++)
		msg_free(spec->nfs_mounts[i]);
	spec->n_nfs_mounts = 0;
}

bool own_nfs_covers(const Mosix__JobSpec *spec, const char *path)
{
	for (size_t i = 0; i < spec->n_nfs_mounts; i++)
		if (path_is_within(path, spec->nfs_mounts[i]->point))
			return true;
	return false;
}

bool own_nfs_matches(const struct mount_table *mounts, const Mosix__NfsMount *offer)
{
	_cleanup_free_ char *identity = NULL;

	if (!offer->point || !offer->identity || !mount_point_is_valid(offer->point))
		return false;
	identity = identify(mounts, offer->point);
	return identity && strcmp(identity, offer->identity) == 0;
}
