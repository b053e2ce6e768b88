/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps a job from running under other numbers of its SQLite databases (ckpt/movable/databases.h).
 * The source looks at the frozen job: it refuses a move or a parking, and notes the numbers in a
 * checkpoint. The destination compares them before the job runs.
 */
#include <errno.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ckpt/kept/list.h"
#include "ckpt/movable/databases.h"
#include "ckpt/process/file_reader.h"
#include "ckpt/process/tasks.h"
#include "ckpt/worker/destination.h"
#include "ckpt/worker/source.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/file_identity.h"
#include "common/net/message.h"
#include "common/system/proc.h"

/* ------------------------------------------------------------------ the source */

/* The copy of a deleted file has no name to open, and a restore warns of its new numbers. */
static int note_database(void *arg, const struct database *db)
{
	Worker__Database entry = WORKER__DATABASE__INIT;
	struct source *s = arg;
	const char *shm = source_shm_path(s);
	struct stat st;

	if (db->is_deleted)
		return 0;
	if (shm && stat(shm, &st) == 0 && st.st_dev == db->dev)
		return err_set(
			&s->err, -EBUSY,
			"process %d has the SQLite database %.200s open, and a restore makes a "
			"new /dev/shm: %s; keep the database on a disk",
			(int)db->inner_pid, db->name, DATABASE_MISMATCH);
	entry.pid = db->inner_pid;
	entry.fd = db->fd;
	entry.device = db->dev;
	entry.inode = db->inode;
	entry.name = (char *)db->name;
	return MSG_APPEND(s->databases, list, &entry) ? 0 : -ENOMEM;
}

int source_find_databases(struct source *s)
{
	Worker__Databases empty = WORKER__DATABASES__INIT;
	char host[HOST_NAME_MAX + 1] = "";
	int r;

	if (!TEST_NUMBER("node/finds-databases", 1))
		return 0;
	(void)gethostname(host, sizeof(host));
	empty.host = host;
	s->databases = msg_copy(&empty.base);
	r = s->databases ? file_reader_become(&s->user) : -ENOMEM;
	if (r == 0 && s->cmd->checkpoint && !s->cmd->parks)
		r = databases_each(s->cmd->cgroup, note_database, s);
	else if (r == 0)
		r = databases_check(s->cmd->cgroup, &s->err);
	file_user_become_root();
	if (r == -EBUSY)
		return -ENOTSUP;
	return r < 0 ? err_sys(&s->err, r, "cannot look for the job's databases") : 0;
}

void source_warn_of_databases(const struct source *s, Kept__List *list)
{
	if (s->databases && s->databases->n_list)
		kept_list_warn(
			list,
			"the job has the SQLite database %.150s open, so a restore needs that "
			"very file, and must run on %s",
			s->databases->list[0]->name, s->databases->host);
}

/* ------------------------------------------------------------------ the destination */

static int compare_noted(struct destination *d, pid_t pid, const Worker__Database *db)
{
	char host[HOST_NAME_MAX + 1] = "";
	struct stat st;

	if (stat(proc_path(pid, "fd/%d", db->fd).s, &st) < 0)
		return -errno;
	if (st.st_dev == db->device && st.st_ino == db->inode)
		return 0;
	if (file_inode(st.st_ino) != file_inode(db->inode))
		return err_set(&d->err, -ESTALE,
			       "the database %.200s was removed or replaced after the checkpoint: "
			       "%s; move the original back",
			       db->name, DATABASE_MISMATCH);
	if (gethostname(host, sizeof(host)) == 0 && strcmp(host, d->extra->databases->host) == 0)
		return err_set(&d->err, -ESTALE,
			       "the disk of the database %.200s has another number now: %s",
			       db->name, DATABASE_MISMATCH);
	return err_set(&d->err, -ESTALE,
		       "the database %.200s had another device on %.64s, where the job was saved: "
		       "%s; restore the job there with --node",
		       db->name, d->extra->databases->host, DATABASE_MISMATCH);
}

static int compare_all_noted(struct destination *d)
{
	const Worker__Databases *noted = d->extra->databases;
	_cleanup_free_ pid_t *pids = NULL;
	const int count = noted->n_list ? tasks_list(d->w->cgroup, &pids) : 0;
	int r = count < 0 ? count : 0;

	for (int i = 0; r == 0 && i < count; i++) {
		pid_t inner;

		r = proc_ns_pid(pids[i], &inner);
		for (size_t k = 0; r == 0 && k < noted->n_list; k++)
			if (noted->list[k]->pid == inner)
				r = compare_noted(d, pids[i], noted->list[k]);
	}
	return r;
}

/* Returns false if the list of open files lacks the numbers, as it does before release 0.4.0. */
static bool find_recorded(const Worker__Extra *extra, const struct database *db, dev_t *ret_dev,
			  uint64_t *ret_inode)
{
	for (size_t i = 0; i < extra->n_files; i++) {
		const Worker__OpenFiles *f = extra->files[i];

		if (f->pid != db->inner_pid || f->n_devices != f->n_places ||
		    f->n_inodes != f->n_places)
			continue;
		for (size_t k = 0; k < f->n_places; k++) {
			if (f->places[k] != (uint64_t)db->fd)
				continue;
			*ret_dev = f->devices[k];
			*ret_inode = f->inodes[k];
			return true;
		}
	}
	return false;
}

/* For a source or checkpoint before release 0.5.0, which has not looked for databases. */
static int compare_found(void *arg, const struct database *db)
{
	struct destination *d = arg;
	uint64_t inode = 0;
	dev_t dev = 0;
	const bool is_known = find_recorded(d->extra, db, &dev, &inode);
	struct err e;

	if (is_known && dev == db->dev && inode == file_inode(db->inode))
		return 0;
	if (!d->checkpoint)
		return err_set(&d->err, -ESTALE, "process %d has the database %.200s open: %s",
			       (int)db->inner_pid, db->name, DATABASE_MISMATCH);
	if (is_known)
		return err_set(
			&d->err, -ESTALE,
			"the database %.200s is not where it was: %s; restore the job on the "
			"node where it was saved, with the original file",
			db->name, DATABASE_MISMATCH);
	err_set(&e, 0,
		"the checkpoint does not say whether %.200s still has its numbers, and %s; let the "
		"job "
		"open the database again",
		db->name, DATABASE_MISMATCH);
	return db->is_deleted ? 0 : worker_warn(d->w, e.text);
}

int destination_compare_databases(struct destination *d)
{
	int r = file_reader_become(&d->user);

	if (r == 0 && d->extra->databases)
		r = compare_all_noted(d);
	else if (r == 0)
		r = databases_each(d->w->cgroup, compare_found, d);
	file_user_become_root();
	return r < 0 && !*d->err.text ? err_sys(&d->err, r, "cannot check the job's databases") : r;
}
