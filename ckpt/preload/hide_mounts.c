/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Edits mountinfo and fdinfo as criu opens them; see hide_mounts.h. */
#include "ckpt/preload/hide_mounts.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "ckpt/preload/briefed.h"
#include "ckpt/preload/edited_copy.h"
#include "common/cleanup.h"
#include "common/fd.h"

#define SHARED_TAG " shared:" /* paths cannot hold it, because the kernel escapes their spaces */
#define MOUNT_FIELD "mnt_id:"

static struct hidden {
	unsigned long id, parent;
} *hidden;
static size_t hidden_count;

static const struct hidden *find_hidden(unsigned long id)
{
	for (size_t i = 0; i < hidden_count; i++)
		if (hidden[i].id == id)
			return &hidden[i];
	return NULL;
}

static bool edit_mount(const char *line, FILE *out)
{
	const char *tag = strstr(line, SHARED_TAG), *source = strstr(line, " - ");
	struct hidden *more;
	char *rest;

	if (!tag || !source || tag > source)
		return fprintf(out, "%s\n", line) > 0;
	more = reallocarray(hidden, hidden_count + 1, sizeof(*hidden));
	if (!more)
		return false;
	hidden = more;
	hidden[hidden_count].id = strtoul(line, &rest, 10);
	hidden[hidden_count++].parent = strtoul(rest, NULL, 10);
	return true;
}

static unsigned long resolve_alias(unsigned long id)
{
	const struct briefing_file *b = briefed_file();

	for (uint32_t i = 0; i < b->alias_count; i++)
		if (b->aliases[i].foreign == id)
			return b->aliases[i].own;
	return id;
}

static bool edit_descriptor(const char *line, FILE *out)
{
	const struct hidden *h;
	unsigned long id;

	if (strncmp(line, MOUNT_FIELD, strlen(MOUNT_FIELD)) != 0)
		return fprintf(out, "%s\n", line) > 0;
	id = resolve_alias(strtoul(line + strlen(MOUNT_FIELD), NULL, 10));
	for (size_t steps = 0; steps < hidden_count && (h = find_hidden(id)); steps++)
		id = h->parent;
	return fprintf(out, MOUNT_FIELD "\t%lu\n", id) > 0;
}

/* True if @dir, a process's directory in /proc, leads to another mount namespace than criu's. */
static bool is_of_job(int dir)
{
	char own[64] = "", other[sizeof(own)] = "";

	return readlink("/proc/self/ns/mnt", own, sizeof(own) - 1) > 0 &&
	       readlinkat(dir, "ns/mnt", other, sizeof(other) - 1) > 0 && strcmp(own, other) != 0;
}

int hide_mounts_in(int fd, int dir, const char *path)
{
	const struct briefing_file *b = briefed_file();

	if (fd < 0 || !b || b->task != BRIEFING_DUMP || !atomic_load(&b->ready))
		return fd;
	if (strcmp(path, "mountinfo") == 0 && is_of_job(dir))
		fd = edited_copy(fd, edit_mount);
	else if ((hidden_count || b->alias_count) &&
		 strncmp(path, "fdinfo/", strlen("fdinfo/")) == 0)
		fd = edited_copy(fd, edit_descriptor);
	if (fd < 0)
		errno = -fd;
	return fd < 0 ? -1 : fd;
}
