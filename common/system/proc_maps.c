/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Parses /proc/PID/maps line by line; see proc_maps.h. */
#include "common/system/proc_maps.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/sysmacros.h>

#include "common/cleanup.h"
#include "common/system/proc.h"

#define BUFFER_SIZE 4096 /* the kernel returns no more per read() */

/* Parses a line such as "7f0c8a200000-7f0c8a228000 r--p 00000000 08:01 1321    /usr/lib/…". */
static bool parse_line(const char *line, struct proc_mapping *ret)
{
	unsigned int major, minor;
	char rights[5] = "";
	int name = 0;

	if (sscanf(line, "%" SCNx64 "-%" SCNx64 " %4s %" SCNx64 " %x:%x %" SCNu64 " %n",
		   &ret->start, &ret->end, rights, &ret->offset, &major, &minor, &ret->inode,
		   &name) != 7)
		return false;
	ret->writable = rights[1] == 'w';
	ret->executable = rights[2] == 'x';
	ret->shared = rights[3] == 's';
	ret->dev = makedev(major, minor);
	ret->name = line + name;
	return true;
}

int proc_maps_each(pid_t pid, int (*fn)(void *arg, const struct proc_mapping *m), void *arg)
{
	struct proc_mapping m = {.pid = pid};
	char buffer[BUFFER_SIZE];
	_cleanup_free_ char *line = NULL;
	_cleanup_file_ FILE *f = NULL;
	size_t size = 0;
	ssize_t len;
	int r = 0;

	f = fopen(proc_path(pid, "maps").s, "re");
	if (!f)
		return errno == ENOENT ? -ESRCH : -errno;
	setvbuf(f, buffer, _IOFBF, sizeof(buffer));
	while (r == 0 && (len = getline(&line, &size, f)) > 0) {
		line[len - 1] = '\0';
		if (parse_line(line, &m))
			r = fn(arg, &m);
	}
	return r == 0 && !feof(f) ? -errno : r;
}

void proc_maps_link(const struct proc_mapping *m, char ret[PROC_MAPS_LINK_MAX])
{
	snprintf(ret, PROC_MAPS_LINK_MAX, "/proc/%d/map_files/%" PRIx64 "-%" PRIx64, (int)m->pid,
		 m->start, m->end);
}
