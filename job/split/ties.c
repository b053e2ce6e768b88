/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Goes through the descriptors and mappings of a process in /proc; see ties.h. */
#include "job/split/ties.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/uio.h>
#include <unistd.h>
#include <linux/major.h>

#include "ckpt/movable/databases.h"
#include "ckpt/movable/fortran_files.h"
#include "ckpt/process/tasks.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/hash.h"
#include "common/mount_point.h"
#include "common/number.h"
#include "common/system/proc.h"
#include "common/system/proc_maps.h"

uint64_t ties_name(struct holding *h)
{
	const char *name = holding_name(h);

	return name ? hash_more(HASH_START, name, strlen(name)) : 0;
}

static bool find_kind(const struct statx *st, const char *target, dev_t terminal,
		      struct tied_fd *fd)
{
	if (strncmp(target, "anon_inode:", strlen("anon_inode:")) == 0)
		fd->kind = TIED_OBJECT;
	else if (S_ISFIFO(st->stx_mode) && *target != '/' && (fd->flags & O_ACCMODE) != O_RDWR)
		fd->kind = TIED_PIPE;
	else if (S_ISCHR(st->stx_mode) &&
		 makedev(st->stx_rdev_major, st->stx_rdev_minor) == terminal)
		fd->kind = TIED_TERMINAL;
	else if (S_ISREG(st->stx_mode))
		fd->kind = st->stx_nlink ? TIED_FILE : TIED_DELETED;
	else if (!S_ISDIR(st->stx_mode) &&
		 !(S_ISCHR(st->stx_mode) && st->stx_rdev_major == MEM_MAJOR))
		return false;
	return !path_is_within(target, "/proc") && (*target == '/' || !strstr(target, "pidfd")) &&
	       !(fd->flags & (O_ASYNC | O_DIRECT));
}

static void note_watched(struct ties *t, const char *info)
{
	while ((info = strstr(info + 1, "\ntfd:")))
		for (size_t i = 0; i < t->fd_count; i++)
			t->fds[i].is_watched |=
				number_after(info, ":", 10) == (uint64_t)t->fds[i].number;
}

static bool read_descriptors(struct job_process *p, dev_t terminal, struct ties *t)
{
	if (process_list(p, HOLDS_DESCRIPTOR) < 0)
		return false;
	for (struct holding *h = NULL; process_next(p, HOLDS_DESCRIPTOR, &h);) {
		const char *info = holding_info(h), *name = holding_name(h);
		struct tied_fd fd = {.number = h->number, .name = ties_name(h)};
		struct statx st;

		if (!info || !name || t->fd_count == TIES_FDS_MAX || strstr(info, "\nlock:") ||
		    !holding_stat(h, &st))
			return false;
		fd.flags = (int)number_after(info, "\nflags:", 8);
		fd.is_at_end = number_after(info, "pos:", 10) >= st.stx_size;
		if (!find_kind(&st, name, terminal, &fd))
			return false;
		t->fds[t->fd_count++] = fd;
	}
	for (struct holding *h = NULL; process_next(p, HOLDS_DESCRIPTOR, &h);) {
		const char *info = holding_is(h, "anon_inode:[eventpoll]") ? holding_info(h) : NULL;

		if (info)
			note_watched(t, info);
	}
	return true;
}

static void read_library(const struct proc_mapping *m, struct ties *t)
{
	uint64_t page[FAR_PAGE_BYTES / sizeof(uint64_t)];
	const struct iovec own = {page, sizeof(page)},
			   theirs = {(void *)(uintptr_t)m->start, sizeof(page)};
	struct far_state state;

	if (process_vm_readv(m->pid, &own, 1, &theirs, 1, 0) != sizeof(page))
		return;
	for (size_t at = 0; at + sizeof(state) <= sizeof(page); at += sizeof(*page)) {
		memcpy(&state, (char *)page + at, sizeof(state));
		if (state.mark != FAR_MARK)
			continue;
		t->library = m->start + at;
		t->is_in_library = state.inside;
	}
}

/* mprotect() can make a mapping writable if its file was opened for writing. */
static bool is_read_only(const struct proc_mapping *m)
{
	char link[PROC_MAPS_LINK_MAX];
	struct stat st;

	proc_maps_link(m, link);
	return !m->writable && lstat(link, &st) == 0 && !(st.st_mode & S_IWUSR);
}

/* Returns true for memory that others may change, or may see changed. */
static int check_mapping(void *arg, const struct proc_mapping *m)
{
	struct ties *t = arg;

	if (m->writable && strcmp(m->name, FAR_LIBRARY) == 0)
		read_library(m, t);
	if (!m->shared)
		return false;
	if (is_read_only(m) && t->mapped_count < TIES_MAPPED_MAX) {
		t->mapped[t->mapped_count++] = hash_more(HASH_START, m->name, strlen(m->name));
		return m->name[proc_name_length(m->name)] || tasks_is_kernel_file(m->name);
	}
	if (strncmp(m->name, FAR_FILE_PREFIX, strlen(FAR_FILE_PREFIX)) != 0 ||
	    m->end - m->start != FAR_PAGE_BYTES || t->semaphore_count == FAR_SEMAPHORES_MAX)
		return true;
	t->semaphores[t->semaphore_count++] = m->start;
	return false;
}

bool ties_read(pid_t pid, dev_t terminal, bool may_renumber, struct ties *ret)
{
	_cleanup_snapshot_ struct snapshot *s = snapshot_take_of(&pid, 1);
	struct job_process *p = NULL;
	struct proc_stat st;

	ret->obstacle = NULL;
	if (!snapshot_next_process(s, &p) || proc_stat(pid, &st) < 0 || strchr("TtZ", st.state))
		return false;
	*ret = (struct ties){.parent = st.parent, .group = getpgid(pid), .session = getsid(pid)};
	if (!tree_list(pid, &ret->tree))
		ret->obstacle = "has too many descendants";
	else if (!may_renumber && databases_is_any_open(pid))
		ret->obstacle = "has an SQLite database open (see " RENUMBER_OPTION ")";
	else if (!may_renumber && fortran_files_is_any_open(pid))
		ret->obstacle =
			"writes a file, and uses Fortran's INQUIRE (see " RENUMBER_OPTION ")";
	else if (!read_descriptors(p, terminal, ret))
		ret->obstacle = "has a socket, device, named pipe or lock, or too many descriptors";
	else if (proc_maps_each(pid, check_mapping, ret) != 0 ||
		 (ret->semaphore_count && !ret->library))
		ret->obstacle = "shares memory";
	return !ret->obstacle;
}

uint64_t ties_digest(const struct ties *t, const uint32_t *shared, size_t shared_count,
		     bool only_shared)
{
	const uint64_t head[] = {(uint64_t)t->parent, (uint64_t)t->group, (uint64_t)t->session,
				 t->library};
	uint64_t hash = hash_words(HASH_START, head, ARRAY_SIZE(head));

	hash = hash_words(hash, t->semaphores, t->semaphore_count);
	for (const struct tied_fd *fd = t->fds; fd < t->fds + t->fd_count; fd++) {
		const uint64_t facts[] = {(uint64_t)fd->number, (uint64_t)fd->flags, fd->name,
					  fd->is_watched};
		bool counts = !only_shared && fd->kind != TIED_FILE && fd->kind != TIED_NOTHING;

		for (size_t i = 0; i < shared_count; i++)
			counts |= shared[i] == (uint32_t)fd->number;
		if (counts)
			hash = hash_words(hash, facts, ARRAY_SIZE(facts));
	}
	return hash;
}
