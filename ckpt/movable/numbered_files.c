/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Judges a descriptor by its mode and its locks; see numbered_files.h. */
#include "ckpt/movable/numbered_files.h"

#include <errno.h>
#include <unistd.h>

#include "ckpt/locks/descriptor_locks.h"
#include "ckpt/process/tasks.h"
#include "common/files/identity.h"
#include "common/files/mount_point.h"

static bool is_named_file(struct holding *h, struct statx *ret)
{
	const char *name = holding_name(h);

	return name && *name == '/' && !name[proc_name_length(name)] &&
	       !path_is_within(name, "/proc") && !path_is_within(name, "/sys") &&
	       !tasks_is_kernel_file(name) && holding_stat(h, ret) && S_ISREG(ret->stx_mode);
}

static bool has_partial_lock(struct remote_locks *remote, struct holding *h)
{
	const char *info = holding_info(h);
	struct descriptor_locks locks = {0};

	if (info)
		descriptor_locks_get_local(info, &locks);
	if (!locks.count)
		remote_locks_get(remote, h->pid, h->number, &locks);
	for (uint32_t i = 0; i < locks.count; i++)
		if (locks.kinds[i] && locks.list[i].len)
			return true;
	return false;
}

static bool is_shared_memory(struct job_process *p, const struct statx *file)
{
	struct statx st;

	for (struct holding *h = NULL; process_next(p, HOLDS_MAPPING, &h);)
		if (h->mapping->shared && h->mapping->writable && holding_stat(h, &st) &&
		    st.stx_ino == file->stx_ino && file_dev(&st) == file_dev(file))
			return true;
	return false;
}

static bool is_updated(struct holding *h)
{
	return h->number > STDERR_FILENO && holding_access(h) == (R_OK | W_OK);
}

int numbered_files_each(struct snapshot *s, unsigned int kinds, numbered_file_fn *fn, void *arg)
{
	struct remote_locks remote = {0};
	int r = 0;

	for (struct holding *h = NULL; r == 0 && snapshot_next(s, HOLDS_DESCRIPTOR, &h);) {
		struct numbered_file file = {.holding = h};
		struct statx st;

		if (!is_named_file(h, &st))
			continue;
		if (kinds & NUMBERED_LOCKED && has_partial_lock(&remote, h))
			file.kind = NUMBERED_LOCKED;
		else if (kinds & NUMBERED_UPDATED && is_updated(h))
			file.kind = NUMBERED_UPDATED;
		if (!file.kind || is_shared_memory(h->process, &st) ||
		    process_inner_pid(h->process, &file.inner_pid) < 0)
			continue;
		file.dev = file_dev(&st);
		file.inode = st.stx_ino;
		file.block = st.stx_blksize;
		file.name = holding_name(h);
		r = fn(arg, &file);
	}
	return r ? r : snapshot_error(s);
}
