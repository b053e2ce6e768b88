/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks at a job's mappings and descriptors, and at home's System V IPC; see home_ties.h. */
#include "ckpt/movable/home_ties.h"

#include <fcntl.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/kcmp.h>

#include "ckpt/files/shared_files.h"
#include "ckpt/movable/descriptors.h"
#include "ckpt/movable/home_ipc.h"
#include "ckpt/movable/outsiders.h"
#include "ckpt/process/family_helpers.h"
#include "common/number.h"

#define SUSPECTS_MAX 256

/* ------------------------------------------------------------------ memory */

/* A relative may map a named file at any time, so that counts even if none has yet. */
static void check_mappings(struct look *l)
{
	struct err e;

	for (struct holding *h = NULL; snapshot_next(l->snapshot, HOLDS_MAPPING, &h);) {
		const enum sharing sharing = descriptors_sharing(h);

		if (sharing != SHARES_NOTHING && sharing != SHARES_READ_FILE &&
		    !shared_files_is_private(look_name(h))) {
			look_report(l, RESOURCE_HOME_FILE, h, NULL);
			return;
		}
	}
	if (shared_files_check(l->job->init, l->snapshot,
			       SHARED_DELETED | SHARED_MAPPED | SHARED_READ_MAPPING |
				       SHARED_ANY_WRITER,
			       &e) < 0)
		look_report(l, RESOURCE_HOME_OBJECT, NULL, "a mapped or deleted file");
}

/* ------------------------------------------------------------------ System V IPC */

/* The end of the old copy would undo its operations, and so free a semaphore that it holds. */
static void check_undo(struct look *l)
{
	for (struct job_process *p = NULL; snapshot_next_process(l->snapshot, &p);)
		if (process_pid(p) != l->job->init &&
		    home_ipc_may_undo(process_pid(p), l->job->uid))
			look_report_process(l, RESOURCE_HOME_SEMAPHORE, process_pid(p), NULL);
}

static void check_segments(struct look *l)
{
	for (struct holding *h = NULL; snapshot_next(l->snapshot, HOLDS_MAPPING, &h);) {
		if (h->mapping->shared && holding_is(h, "/SYSV")) {
			look_report(l, RESOURCE_HOME_SEGMENT, h, NULL);
			return;
		}
	}
}

/* ------------------------------------------------------------------ descriptors */

static bool is_in_epoll_set(const struct holding *fd)
{
	for (struct holding *h = NULL; process_next(fd->process, HOLDS_DESCRIPTOR, &h);) {
		const char *info = holding_is(h, "anon_inode:[eventpoll]") ? holding_info(h) : NULL;

		while (info && (info = strstr(info + 1, "\ntfd:")))
			if (number_after(info, ":", 10) == (uint64_t)fd->number)
				return true;
	}
	return false;
}

/*
 * True if a move is exact only while nobody else has it. Elsewhere, no call would show that the
 * child waits for a shared pipe of this kind.
 */
static bool is_suspect(struct holding *h, const struct statx *st, uint64_t flags)
{
	if (S_ISFIFO(st->stx_mode))
		return holding_access(h) == R_OK && (flags & O_NONBLOCK || is_in_epoll_set(h));
	return holding_is(h, "anon_inode:") || (S_ISREG(st->stx_mode) && !(flags & O_APPEND));
}

static bool is_shared_with(struct holding *own, struct holding *other)
{
	if (strcmp(look_name(own), look_name(other)) != 0)
		return false;
	if (holding_is(own, "pipe:["))
		return holding_access(other) & R_OK;
	return syscall(SYS_kcmp, own->pid, other->pid, KCMP_FILE, own->number, other->number) == 0;
}

static struct holding *find_shared_with(pid_t pid, struct holding *const *suspects, size_t count)
{
	_cleanup_snapshot_ struct snapshot *s = snapshot_take_of(&pid, 1);

	for (struct holding *h = NULL; snapshot_next(s, HOLDS_DESCRIPTOR, &h);)
		for (size_t i = 0; i < count; i++)
			if (is_shared_with(suspects[i], h))
				return suspects[i];
	return NULL;
}

static void check_other_holders(struct look *l, struct holding *const *suspects, size_t count)
{
	_cleanup_dir_ DIR *proc = opendir("/proc");
	struct holding *found = proc ? NULL : suspects[0];
	const struct dirent *entry;

	while (proc && !found && (entry = readdir(proc))) {
		const pid_t pid = (pid_t)number_after(entry->d_name, "", 10);
		uid_t uid;

		if (pid > 0 && !snapshot_has_process(l->snapshot, pid) &&
		    proc_uid(pid, &uid) == 0 && uid == l->job->uid)
			found = find_shared_with(pid, suspects, count);
	}
	if (found)
		look_report(l, RESOURCE_HOME_FILE, found, NULL);
}

static void check_descriptors(struct look *l)
{
	struct holding *suspects[SUSPECTS_MAX];
	size_t count = 0;

	for (struct holding *h = NULL; snapshot_next(l->snapshot, HOLDS_DESCRIPTOR, &h);) {
		const char *info = h->pid == l->job->init ? NULL : holding_info(h);
		struct statx st;

		if (!info || !holding_stat(h, &st))
			continue;
		/* Only the locks of regular files travel. */
		if (count == SUSPECTS_MAX || (!S_ISREG(st.stx_mode) && strstr(info, "\nlock:"))) {
			look_report(l, RESOURCE_HOME_FILE, h, NULL);
			return;
		}
		if (is_suspect(h, &st, number_after(info, "\nflags:", 8)))
			suspects[count++] = h;
	}
	if (count)
		check_other_holders(l, suspects, count);
}

/* ------------------------------------------------------------------ its own children */

static bool has_deputy(struct look *l)
{
	for (struct job_process *p = NULL; snapshot_next_process(l->snapshot, &p);)
		if (family_helper_is_deputy(process_pid(p)))
			return true;
	return false;
}

void home_ties_check(struct look *l)
{
	size_t count;

	/* A node that allows no tether gives no file numbers either, and has let the calls pass. */
	if (!l->job->is_at_home && l->job->has_home_ipc && !l->job->keeps_numbers &&
	    look_wants(l, RESOURCE_NODE_IPC) && home_ipc_has_objects(0, 0))
		look_report(l, RESOURCE_NODE_IPC, NULL, NULL);
	if (l->job->has_home_ipc && look_wants(l, RESOURCE_HOME_SEGMENT))
		check_segments(l);
	if (!l->job->is_at_home)
		return;
	if (l->job->has_home_ipc && look_wants(l, RESOURCE_HOME_SEMAPHORE))
		check_undo(l);
	if (!l->job->is_automatic_child)
		return;
	if (look_wants(l, RESOURCE_HOSTED_DEPUTY) && has_deputy(l))
		look_report(l, RESOURCE_HOSTED_DEPUTY, NULL, NULL);
	if (!look_wants(l, RESOURCE_HOME_FILE))
		return;
	/* Its next call would only pull the child again. */
	if (home_ipc_is_busy(l->job->uid))
		look_report(l, RESOURCE_HOME_OBJECT, NULL, "System V IPC");
	count = l->result->count;
	check_mappings(l);
	if (l->result->count == count && outsiders_is_user_sending(l->job->uid) &&
	    outsiders_is_awaiting(l->snapshot))
		look_report(l, RESOURCE_HOME_OBJECT, NULL, "a descriptor that waits in a socket");
	if (l->result->count == count)
		check_descriptors(l);
	l->result->shares_with_family = l->result->count > count;
}
