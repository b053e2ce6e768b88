/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Takes kernel leases on delegated files. The kernel blocks a process that opens such a file for
 * writing, or truncates it, until the server releases the lease. That applies to local processes
 * and the server's own threads alike. Other changes do not break a lease; local_changes.c watches
 * for those.
 *
 * A writer that opens with O_NONBLOCK, as truncate(1) does, would get EAGAIN from the lease. So a
 * gate (gate.h) stops it before it reaches the lease, until the lease is gone.
 */
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "mfsfuse/server/base/server.h"
#include "mfsfuse/server/changes/gate.h"
#include "mfsfuse/server/delegation/object.h"

static bool is_writer_at_gate(const struct gate_event *event)
{
	return lease_has_writer(event->fd);
}

/*
 * Breaks the lease by a blocking open for writing. No new lease can follow, because the kernel
 * already counts the local writer.
 */
static bool break_lease(const struct gate_event *event)
{
	char path[48];
	int writer;

	snprintf(path, sizeof(path), "task/%d/fd/%d", (int)gettid(), event->fd);
	writer = openat(server.proc, path, O_WRONLY | O_APPEND | O_CLOEXEC);
	if (writer >= 0)
		close(writer);
	return true;
}

static struct gate gate = {.needs_decision = is_writer_at_gate, .decide = break_lease, .fan = -1};

void lease_start(void)
{
	gate_start(&gate);
}

bool lease_take(struct object *o, int fd)
{
	if (!lease_is_system_file(fd))
		(void)gate_watch(&gate, o->fd);
	o->leased = lease_take_read(o->fd);
	if (!o->leased)
		lease_drop(o);
	return o->leased;
}

void lease_drop(struct object *o)
{
	fcntl(o->fd, F_SETLEASE, F_UNLCK);
	gate_unwatch(&gate, o->fd);
	o->leased = false;
}

void lease_broken(int fd)
{
	struct object *o = NULL, *next;

	if (fd >= 0) {
		HASH_FIND(by_fd, deleg.by_fd, &fd, sizeof(fd), o);
		if (o && o->leased)
			object_recall(o, NULL);
		return;
	}
	HASH_ITER (by_fd, deleg.by_fd, o, next) {
		if (o->leased && fcntl(o->fd, F_GETLEASE) != F_RDLCK)
			object_recall(o, NULL);
	}
}
