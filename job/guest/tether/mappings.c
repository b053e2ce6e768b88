/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks at the name, the mode and the other writers of a mapped file; see mappings.h. */
#include "job/guest/tether/mappings.h"

#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ckpt/movable/databases.h"
#include "ckpt/movable/shared_files.h"
#include "ckpt/process/file_reader.h"
#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/system/proc.h"
#include "common/word_list.h"
#include "job/container/job_spec.h"

#define NAME_SHOWN (PULL_TEXT_MAX - 48)

typedef bool writer_fn(const struct proc_file *file);

struct search {
	writer_fn *has_writer;
	char *text;
};

/* Puts the file's name into @ret, which must be zeroed. */
static bool is_harmless(const struct proc_file *file, char ret[NAME_SHOWN])
{
	/* Only monitors read the last one, which every Java program makes. */
	static const char *const unshared[] = {"/memfd:", "/dev/zero", OWN_SHM_IN_FAMILY,
					       "/tmp/hsperfdata_", NULL};
	struct stat link;

	return readlink(file->link, ret, NAME_SHOWN - 1) < 0 || lstat(file->link, &link) < 0 ||
	       word_list_has_prefix_of(unshared, ret) ||
	       (!(link.st_mode & S_IWUSR) && !shared_files_may_change(ret));
}

static bool needs_home(const struct proc_file *file, writer_fn *has_writer, char ret[PULL_TEXT_MAX])
{
	char name[NAME_SHOWN] = "";
	pid_t inner = 0;

	if (is_harmless(file, name) || (!file->writable && !has_writer(file)))
		return false;
	(void)proc_ns_pid(file->pid, &inner);
	snprintf(ret, PULL_TEXT_MAX, "process %d maps %s as shared memory", (int)inner, name);
	return true;
}

static struct proc_file file_of(const struct held_call *call)
{
	struct proc_file file = {.pid = call->tid};

	snprintf(file.link, sizeof(file.link), "/proc/%d/fd/%d", (int)call->tid,
		 (int)call->args[4]);
	return file;
}

bool mapping_is_harmless(const struct held_call *call)
{
	const struct proc_file file = file_of(call);
	char name[NAME_SHOWN] = "";

	return is_harmless(&file, name);
}

bool mapping_needs_home(const struct held_call *call, char ret[PULL_TEXT_MAX])
{
	struct proc_file file = file_of(call);

	/* The process could not come home, and SQLite would fail without its mapping. */
	if (databases_is_shared_file(call->tid, (int)call->args[4]))
		return false;
	/* The judge cannot check other objects, such as an io_uring, so they need home. */
	if (!proc_file_describe(&file))
		file.writable = true;
	return needs_home(&file, shared_files_has_remote_writer, ret);
}

static int check_mapping(void *arg, const struct proc_mapping *m)
{
	const struct search *s = arg;
	struct proc_file file = {.pid = m->pid};

	if (!m->shared || !shared_files_may_change(m->name))
		return false;
	proc_maps_link(m, file.link);
	return proc_file_describe(&file) && !file.writable &&
	       needs_home(&file, s->has_writer, s->text);
}

void mappings_search(const struct job_copy *c, char ret[PULL_TEXT_MAX])
{
	const struct file_user user = job_spec_user(c->spec);
	_cleanup_free_ pid_t *pids = NULL;
	const int count = tasks_list(c->cgroup, &pids);
	struct search s = {c->spec->automatic ? shared_files_has_remote_writer
					      : shared_files_has_unlocked_writer,
			   ret};

	if (file_reader_become(&user) == 0)
		for (int i = 0; i < count && !*ret; i++)
			(void)proc_maps_each(pids[i], check_mapping, &s);
	file_user_become_root();
}
