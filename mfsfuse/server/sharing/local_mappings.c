/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Implements the gates of local_mappings.h. */
#include "mfsfuse/server/sharing/local_mappings.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/files/own_shm.h"
#include "common/log.h"
#include "mfsfuse/server/base/server.h"
#include "mfsfuse/server/changes/gate.h"
#include "mfsfuse/server/changes/gate_call.h"
#include "mfsfuse/server/sharing/mappers.h"
#include "mfsfuse/server/sharing/writers.h"

#define SYS_MMAP2_I386 192

static bool may_open_to_map(const struct gate_call *c)
{
	return c->number != SYS_openat || (c->args[2] & O_ACCMODE) == O_RDWR;
}

/*
 * As on clients, the descriptor's mode decides, not the mapping's: LMDB reads its mapping and
 * writes with pwrite().
 */
static bool is_shared_writable_mapping(pid_t tid, const struct gate_call *c)
{
	struct stat link;
	char path[48];

	if ((c->number != SYS_mmap && c->number != SYS_MMAP2_I386) || !(c->args[3] & MAP_SHARED))
		return false;
	snprintf(path, sizeof(path), "../%d/fd/%d", (int)tid, (int)c->args[4]);
	return fstatat(server.proc, path, &link, AT_SYMLINK_NOFOLLOW) == 0 &&
	       link.st_mode & S_IWUSR;
}

static bool local_maps_needs_decision(const struct gate_event *event)
{
	const struct gate_call c = gate_call_read(event->tid);

	if (!event->is_open)
		return is_shared_writable_mapping(event->tid, &c) &&
		       !gate_call_is_restore(event->tid);
	if (may_open_to_map(&c))
		gate_heed_access(event->gate, event->fd);
	return false;
}

static bool local_maps_decide(const struct gate_event *event)
{
	if (writers_wait_until_mappable(event->fd, NULL) || mappers_call_home(event->fd))
		return true;
	log_info("Kept process %d from mapping a file that another node writes without locks.",
		 (int)event->tid);
	return false;
}

static struct gate gate = {
	.needs_decision = local_maps_needs_decision,
	.decide = local_maps_decide,
	.error = EBUSY,
	.is_evictable = true,
	.fan = -1,
};

static bool is_shared_memory(int fd)
{
	char link[48], start[sizeof(OWN_SHM_USUAL "/")] = "";

	snprintf(link, sizeof(link), "../%d/fd/%d", (int)gettid(), fd);
	return readlinkat(server.proc, link, start, sizeof(start) - 1) > 0 &&
	       !strcmp(start, OWN_SHM_USUAL "/");
}

enum open_use { OPENS_OTHERWISE, OPENS_TO_VIEW, OPENS_TO_SHARE };

/*
 * A program that truncates the file or appends to it is unlikely to share memory through it. A
 * reader in /dev/shm expects to see each store at once, unless it only saves or holds the file for
 * a job.
 */
static enum open_use find_use(const struct gate_event *event)
{
	const struct gate_call c = gate_call_read(event->tid);
	const unsigned long flags =
		c.args[c.number == SYS_open ? 1 : 2] & (O_ACCMODE | O_TRUNC | O_APPEND);

	if (c.number != SYS_open && c.number != SYS_openat)
		return OPENS_OTHERWISE;
	if (flags == O_RDONLY && is_shared_memory(event->fd))
		return gate_call_is_helper(event->tid) ? OPENS_OTHERWISE : OPENS_TO_VIEW;
	return flags == O_RDWR ? OPENS_TO_SHARE : OPENS_OTHERWISE;
}

static bool local_open_needs_decision(const struct gate_event *event)
{
	return find_use(event) != OPENS_OTHERWISE && !gate_call_is_restore(event->tid);
}

static bool local_open_decide(const struct gate_event *event)
{
	struct mfs_fh node;

	if (!writers_find_mappable(event->fd, &node) || !mappers_exist(NULL, &node, -1))
		return true;
	if (find_use(event) == OPENS_TO_SHARE)
		return local_maps_decide(event);
	(void)mappers_call_home(event->fd);
	return true;
}

/* The fallback for files where the kernel sends no event for mmap(). */
static struct gate open_gate = {
	.needs_decision = local_open_needs_decision,
	.decide = local_open_decide,
	.error = EPERM,
	.is_evictable = true,
	.fan = -1,
};

void local_maps_start(void)
{
	gate_start(&gate);
	gate_start(&open_gate);
}

void local_maps_guard(int fd)
{
	if (!gate_watch_access(&gate, fd))
		(void)gate_watch(&open_gate, fd);
}

void local_maps_release(int fd)
{
	gate_unwatch(&open_gate, fd);
	gate_unwatch_access(&gate, fd);
}
