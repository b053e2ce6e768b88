/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Writes the briefing into a memfd, and reads the libraries' reports from it; see briefing.h. */
#include "ckpt/criu/briefing.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ckpt/process/program_paths.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/files/own_shm.h"

struct briefing {
	pid_t worker;
	int fd;
	struct briefing_file *file;
};

int briefing_new(struct briefing **ret)
{
	_cleanup_free_ struct briefing *b = malloc(sizeof(*b));
	_cleanup_fd_ int fd = memfd_create("briefing", MFD_CLOEXEC);
	void *file;

	if (!b || fd < 0 || ftruncate(fd, sizeof(*b->file)) < 0)
		return -errno;
	file = mmap(NULL, sizeof(*b->file), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (file == MAP_FAILED)
		return -errno;
	*b = (struct briefing){getpid(), steal_fd(&fd), file};
	*ret = steal_ptr(b);
	return 0;
}

struct briefing *briefing_free(struct briefing *b)
{
	if (!b)
		return NULL;
	munmap(b->file, sizeof(*b->file));
	close(b->fd);
	free(b);
	return NULL;
}

void briefing_environment(const struct briefing *b, const char *library,
			  struct briefing_environment *ret)
{
	snprintf(ret->preload, sizeof(ret->preload), "LD_PRELOAD=%s/%s", libexec_dir(), library);
	snprintf(ret->file, sizeof(ret->file), BRIEFING_ENV "=/proc/%d/fd/%d", (int)b->worker,
		 b->fd);
}

/* Returns 0 if the job has no such mount. */
static dev_t mount_device(Worker__Mount *const *mounts, size_t count, const char *point)
{
	struct stat st;

	for (size_t i = 0; i < count; i++)
		if (strcmp(mounts[i]->mountpoint, point) == 0 && mounts[i]->source &&
		    stat(mounts[i]->source, &st) == 0)
			return st.st_dev;
	return 0;
}

int briefing_set_job(struct briefing *b, enum briefing_task task, const struct file_user *user,
		     int images, Worker__Mount *const *mounts, size_t mount_count, struct err *e)
{
	struct briefing_file *f = b->file;
	struct stat of_images, of_memory;

	if (user->group_count > BRIEFING_GROUPS_MAX)
		return err_set(e, -E2BIG, "The job's user is in too many groups.");
	if (fstat(images, &of_images) < 0 || fstat(b->fd, &of_memory) < 0)
		return err_sys(e, -errno, "Cannot give criu the rights of the job's user");
	f->task = task;
	f->uid = user->uid;
	f->gid = user->gid;
	for (f->group_count = 0; f->group_count < user->group_count; f->group_count++)
		f->groups[f->group_count] = user->groups[f->group_count];
	f->images_dev = of_images.st_dev;
	f->memory_dev = of_memory.st_dev;
	f->run_dev = mount_device(mounts, mount_count, "/run");
	f->shm_dev = mount_device(mounts, mount_count, OWN_SHM_IN_FAMILY);
	if (!f->shm_dev)
		f->shm_dev = mount_device(mounts, mount_count, OWN_SHM_USUAL);
	return 0;
}

void briefing_set_carried(struct briefing *b, const struct carried_file *files, size_t count)
{
	for (size_t i = 0; i < count; i++)
		b->file->carried[b->file->carried_count++] = files[i];
}

void briefing_add_lent(struct briefing *b, const struct lent_file *file)
{
	if (b->file->lent_count < LENT_MAX)
		b->file->lent[b->file->lent_count++] = *file;
}

void briefing_add_log(struct briefing *b, uint32_t inode)
{
	if (b->file->log_count < BRIEFING_LOGS_MAX)
		b->file->logs[b->file->log_count++] = inode;
}

void briefing_add_alias(struct briefing *b, struct mount_alias alias)
{
	struct briefing_file *f = b->file;

	for (uint32_t i = 0; i < f->alias_count; i++)
		if (f->aliases[i].foreign == alias.foreign)
			return;
	if (f->alias_count < BRIEFING_ALIASES_MAX)
		f->aliases[f->alias_count++] = alias;
}

void briefing_limit_processes(struct briefing *b, uint64_t max_processes)
{
	b->file->max_processes = max_processes;
}

void briefing_set_placeholder(struct briefing *b, uint32_t pid)
{
	b->file->placeholder = pid;
}

/* A file beyond the limit is opened only if the user can open it. */
void briefing_add_held(struct briefing *b, const struct held_file *file)
{
	if (b->file->held_count < BRIEFING_HELD_MAX)
		b->file->held[b->file->held_count++] = *file;
}

/*
 * Leaves one entry for each file, with all the access that the job has to it. After a checkpoint an
 * inode number proves nothing, so only working directories stay, which give no access.
 */
static void merge_held(struct briefing_file *f)
{
	uint32_t kept = 0;

	qsort(f->held, f->held_count, sizeof(*f->held), held_compare);
	for (uint32_t i = 0; i < f->held_count;) {
		struct held_file file = f->held[i];

		while (i < f->held_count && held_compare(&file, &f->held[i]) == 0)
			file.access |= f->held[i++].access;
		if (f->task != BRIEFING_CHECKPOINT || !file.access)
			f->held[kept++] = file;
	}
	f->held_count = kept;
}

int briefing_on_notify(struct briefing *b, struct err *e)
{
	struct briefing_file *f = b->file;
	const unsigned int traces = f->task == BRIEFING_DUMP ? 0 : BRIEFING_TRACES;

	if (atomic_load(&f->ready))
		return briefing_check(b, BRIEFING_ACTS_AS_USER | traces, e);
	merge_held(f);
	qsort(f->logs, f->log_count, sizeof(*f->logs), log_compare);
	atomic_store(&f->ready, true);
	return briefing_check(b, BRIEFING_LOADED, e);
}

int briefing_check(const struct briefing *b, unsigned int reports, struct err *e)
{
	const char *program = reports & BRIEFING_TAR ? "tar" : "criu";
	const struct briefing_file *f = b->file;

	if ((atomic_load(&f->reports) & reports) != reports)
		return err_set(
			e, -ENOTSUP,
			"This node's %s runs without MOSIX's libraries in %s, which keep it "
			"from acting as root for users. Reinstall MOSIX, and use a %s that is "
			"linked dynamically and obeys LD_PRELOAD.",
			program, libexec_dir(), program);
	if (f->unknown_call[0])
		return err_set(
			e, -ENOTSUP,
			"This node's criu calls %.*s(), which MOSIX cannot limit to the user's "
			"rights. Upgrade MOSIX, or install an older criu.",
			(int)sizeof(f->unknown_call), f->unknown_call);
	return 0;
}

bool briefing_has(const struct briefing *b, enum briefing_report report)
{
	return atomic_load(&b->file->reports) & report;
}

void briefing_explain(const struct briefing *b, struct err *e)
{
	const char *path = b->file->denied;

	if (briefing_has(b, BRIEFING_NEEDS_WATCH))
		err_set(e, 0,
			"the job waits for a file with epoll, which Linux does not allow on a "
			"local "
			"disk or for a deleted file; choose a node that does not store the file");
	if (!*path || e->cause != CAUSE_DENIED)
		return;
	err_set(e, 0, "The job has %s%.*s open, which its user may no longer open.",
		*path == '/' ? "" : "/", (int)sizeof(b->file->denied), path);
}
