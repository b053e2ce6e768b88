/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Implements the gates of local_mappings.h. */
#include "mfsfuse/server/sharing/local_mappings.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/fanotify.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/log.h"
#include "mfsfuse/server/base/server.h"
#include "mfsfuse/server/changes/gate.h"
#include "mfsfuse/server/changes/gate_call.h"
#include "mfsfuse/server/sharing/mappers.h"
#include "mfsfuse/server/sharing/writers.h"

#ifndef FAN_PRE_ACCESS
#define FAN_PRE_ACCESS 0x00100000
#endif
#define GUARD_EVENTS (FAN_OPEN_PERM | FAN_PRE_ACCESS)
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

	if (!(event->mask & FAN_OPEN_PERM))
		return is_shared_writable_mapping(event->tid, &c) &&
		       !gate_call_is_restore(event->tid);
	if (may_open_to_map(&c))
		fanotify_mark(event->gate->fan, FAN_MARK_REMOVE | FAN_MARK_IGNORED_MASK,
			      FAN_PRE_ACCESS, event->fd, NULL);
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
	.fan = -1,
};

/* A program that truncates the file or appends to it is unlikely to share memory through it. */
static bool local_open_needs_decision(const struct gate_event *event)
{
	const struct gate_call c = gate_call_read(event->tid);
	const unsigned long flags = c.args[c.number == SYS_open ? 1 : 2];

	return (c.number == SYS_open || c.number == SYS_openat) &&
	       (flags & (O_ACCMODE | O_TRUNC | O_APPEND)) == O_RDWR &&
	       !gate_call_is_restore(event->tid);
}

static bool local_open_decide(const struct gate_event *event)
{
	struct mfs_fh node;

	return !writers_find_mappable(event->fd, &node) || !mappers_exist(NULL, &node, -1) ||
	       local_maps_decide(event);
}

/* The fallback for files where the kernel sends no event for mmap(). */
static struct gate open_gate = {
	.needs_decision = local_open_needs_decision,
	.decide = local_open_decide,
	.error = EPERM,
	.fan = -1,
};

void local_maps_start(void)
{
	gate_start(&gate);
	gate_start(&open_gate);
}

static atomic_bool guards_opens;

void local_maps_guard_opens(bool on)
{
	guards_opens = on;
}

/* The marks are evictable, so that they keep no deleted file alive. */
void local_maps_guard(int fd)
{
	const unsigned int add = FAN_MARK_ADD | FAN_MARK_EVICTABLE;

	if (fanotify_mark(gate.fan, add | FAN_MARK_IGNORED_MASK | FAN_MARK_IGNORED_SURV_MODIFY,
			  FAN_PRE_ACCESS, fd, NULL) == 0 &&
	    fanotify_mark(gate.fan, add, GUARD_EVENTS, fd, NULL) == 0)
		return;
	if (guards_opens)
		fanotify_mark(open_gate.fan, add, FAN_OPEN_PERM, fd, NULL);
}

void local_maps_release(int fd)
{
	fanotify_mark(open_gate.fan, FAN_MARK_REMOVE, FAN_OPEN_PERM, fd, NULL);
	fanotify_mark(gate.fan, FAN_MARK_REMOVE, GUARD_EVENTS, fd, NULL);
	fanotify_mark(gate.fan, FAN_MARK_REMOVE | FAN_MARK_IGNORED_MASK, FAN_PRE_ACCESS, fd, NULL);
}
