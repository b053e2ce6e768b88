/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Describes the descriptors and mappings of a process that no resource vetoes; see ties.h. */
#include "job/split/ties.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/uio.h>
#include <unistd.h>

#include "ckpt/movable/descriptors.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/hash.h"
#include "common/number.h"
#include "common/system/proc.h"

uint64_t ties_name(struct holding *h)
{
	const char *name = holding_name(h);

	return name ? hash_more(HASH_START, name, strlen(name)) : 0;
}

static void find_kind(struct holding *h, const struct statx *st, dev_t terminal, struct tied_fd *fd)
{
	if (holding_is(h, "anon_inode:") || S_ISSOCK(st->stx_mode))
		fd->kind = TIED_OBJECT;
	else if (S_ISFIFO(st->stx_mode))
		fd->kind = TIED_PIPE;
	else if (S_ISCHR(st->stx_mode) &&
		 makedev(st->stx_rdev_major, st->stx_rdev_minor) == terminal)
		fd->kind = TIED_TERMINAL;
	else if (S_ISREG(st->stx_mode))
		fd->kind = st->stx_nlink ? TIED_FILE : TIED_DELETED;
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
		const char *info = holding_info(h);
		struct tied_fd fd = {.number = h->number, .name = ties_name(h)};
		struct statx st;

		if (t->fd_count == TIES_FDS_MAX)
			return err_set(
				&t->obstacle, false,
				"has more than %d descriptors; close those that it does not need",
				(int)TIES_FDS_MAX);
		if (!info || !fd.name || !holding_stat(h, &st))
			return false;
		fd.flags = (int)number_after(info, "\nflags:", 8);
		fd.inode = st.stx_ino;
		find_kind(h, &st, terminal, &fd);
		fd.appends_alone = fd.kind == TIED_FILE && fd.flags & O_APPEND &&
				   !holding_is_on_foreign_mount(h);
		for (int other = STDOUT_FILENO; fd.kind == TIED_DELETED && other <= STDERR_FILENO;
		     other++)
			fd.is_standard_output |= holding_is_same_file(h, h->pid, other);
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
	/* NOLINTNEXTLINE(bugprone-sizeof-expression): at counts bytes */
	for (size_t at = 0; at + sizeof(state) <= sizeof(page); at += sizeof(*page)) {
		memcpy(&state, (char *)page + at, sizeof(state));
		if (state.mark != FAR_MARK)
			continue;
		t->library = m->start + at;
		t->is_in_library = state.inside;
		t->posts = state.posts;
	}
}

static bool read_mappings(struct job_process *p, struct ties *t)
{
	for (struct holding *h = NULL; process_next(p, HOLDS_MAPPING, &h);) {
		const enum sharing sharing = descriptors_sharing(h);
		const char *name = h->mapping->writable ? holding_name(h) : NULL;

		if (name && strcmp(name, FAR_LIBRARY) == 0)
			read_library(h->mapping, t);
		if (sharing == SHARES_READ_FILE && t->mapped_count < TIES_MAPPED_MAX)
			t->mapped[t->mapped_count++] = ties_name(h);
		else if (sharing == SHARES_SEMAPHORE && t->semaphore_count < FAR_SEMAPHORES_MAX)
			t->semaphores[t->semaphore_count++] = h->mapping->start;
		else if (sharing != SHARES_NOTHING)
			return err_set(&t->obstacle, false, "has too many %s; use fewer",
				       sharing == SHARES_SEMAPHORE ? "semaphores"
								   : "shared mappings");
	}
	if (process_list(p, HOLDS_MAPPING) < 0)
		return false;
	if (t->semaphore_count && !t->library)
		return err_set(&t->obstacle, false,
			       "shares a named semaphore, which only Python can take along; use a "
			       "pipe or flock() instead");
	return true;
}

static bool read_holdings(pid_t pid, const struct movable_job *job, struct ties *t)
{
	_cleanup_snapshot_ struct snapshot *s = snapshot_take_of(&pid, 1);
	_cleanup_(movable_done) struct movable m = {0};
	struct job_process *p = NULL;

	if (movable_find(&m, job, s, VETOES) < 0 || !snapshot_next_process(s, &p))
		return false;
	if (m.count)
		return err_set(&t->obstacle, false, "%s", m.reasons[0]);
	return read_descriptors(p, job->terminal, t) && read_mappings(p, t);
}

bool ties_read(pid_t pid, dev_t terminal, bool may_renumber, bool keeps_numbers, struct ties *ret)
{
	const struct movable_job job = {.purpose = PURPOSE_SPLIT,
					.may_renumber = may_renumber,
					.keeps_numbers = keeps_numbers,
					.terminal = terminal};
	struct proc_stat st;

	*ret->obstacle.text = '\0';
	if (proc_stat(pid, &st) < 0 || strchr("TtZ", st.state))
		return false;
	*ret = (struct ties){.parent = st.parent, .group = getpgid(pid), .session = getsid(pid)};
	if (!tree_list(pid, &ret->tree))
		return err_set(&ret->obstacle, false,
			       "has too many descendants; let it start fewer");
	return read_holdings(pid, &job, ret);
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
