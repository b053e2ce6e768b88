/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Watches over the numbers of a job's SQLite databases and Fortran files (doc/files.md). The
 * source notes them while the job is frozen, and the destination compares them before it runs.
 * Other numbers of a database are refused, unless the user has allowed them; the rest is a warning.
 */
#include <errno.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ckpt/files/stat_shim.h"
#include "ckpt/kept/list.h"
#include "ckpt/movable/databases.h"
#include "ckpt/movable/fortran_files.h"
#include "ckpt/process/file_reader.h"
#include "ckpt/worker/destination.h"
#include "ckpt/worker/source.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/files/identity.h"
#include "common/net/message.h"
#include "common/system/proc.h"

#define WARNED 1 /* ends a walk: one warning of each kind is enough */

static int warn(struct worker *w, const char *name, bool is_database)
{
	struct err e;
	int r;

	if (is_database)
		err_set(&e, 0,
			"the SQLite database %.200s may have other device or inode numbers now; "
			"until the job opens it anew, SQLite may refuse to write or lose rows",
			name);
	else
		err_set(&e, 0,
			"the job writes %.200s, which may have other device or inode numbers now: "
			"%s; check its results",
			name, FORTRAN_MISMATCH);
	r = worker_warn(w, e.text);
	return r < 0 ? r : WARNED;
}

/* Turns the kernel's numbers into those that process @pid sees. Older guests send no view. */
static void translate(const Worker__StatView *m, pid_t pid, dev_t *dev, uint64_t *inode,
		      uint32_t block)
{
	struct stat_view view;

	if (!m || m->aliases.len > sizeof(view.aliases) || !stat_shim_suits(pid))
		return;
	view = (struct stat_view){m->token, m->home, m->mfs_device,
				  .alias_count = (uint8_t)(m->aliases.len / sizeof(*view.aliases))};
	if (view.alias_count)
		memcpy(view.aliases, m->aliases.data, m->aliases.len);
	stat_view_translate(&view, dev, inode, block);
}

/* ------------------------------------------------------------------ the source */

static Worker__NumberedFile note_of(const struct source *s, const struct numbered_file *file)
{
	Worker__NumberedFile note = WORKER__NUMBERED_FILE__INIT;

	note.pid = file->inner_pid;
	note.fd = file->fd;
	note.device = file->dev;
	note.inode = file->inode;
	note.name = (char *)file->name;
	translate(s->cmd->stat_view, file->pid, &note.device, &note.inode, file->block);
	return note;
}

/* The copy of a deleted file has no name to open, and a restore warns of its new numbers. */
static int note_database(void *arg, const struct numbered_file *db)
{
	struct source *s = arg;
	Worker__NumberedFile note = note_of(s, db);
	const char *shm = source_shm_path(s);
	struct stat st;

	if (db->is_deleted)
		return 0;
	if (!s->cmd->renumber_files && shm && stat(shm, &st) == 0 && st.st_dev == db->dev)
		return err_set(
			&s->err, -EBUSY,
			"process %d has the SQLite database %.200s open, and a restore makes a "
			"new /dev/shm: %s; keep the database on a disk; %s",
			(int)db->inner_pid, db->name, DATABASE_MISMATCH, RENUMBER_ADVICE);
	return MSG_APPEND(s->numbers, databases, &note) ? 0 : -ENOMEM;
}

static int note_fortran_file(void *arg, const struct numbered_file *file)
{
	struct source *s = arg;
	Worker__NumberedFile note = note_of(s, file);

	return MSG_APPEND(s->numbers, fortran_files, &note) ? 0 : -ENOMEM;
}

static int note_all(struct source *s)
{
	const Worker__Dump *c = s->cmd;
	_cleanup_snapshot_ struct snapshot *job = snapshot_take(c->cgroup);
	int r;

	if (c->renumber_files || c->keeps_numbers || (c->checkpoint && !c->parks))
		r = databases_each(job, note_database, s);
	else
		r = databases_check(job, NULL, NULL, &s->err);
	if (r == 0 && !c->lacks_fortran)
		r = fortran_files_each(job, note_fortran_file, s);
	if (r == 0 && c->warns_of_numbers && s->numbers->n_databases)
		r = warn(s->w, s->numbers->databases[0]->name, true);
	if (r >= 0 && c->warns_of_numbers && s->numbers->n_fortran_files)
		r = warn(s->w, s->numbers->fortran_files[0]->name, false);
	return r;
}

int source_note_numbers(struct source *s)
{
	Worker__FileNumbers empty = WORKER__FILE_NUMBERS__INIT;
	char host[HOST_NAME_MAX + 1] = "";
	int r;

	if (!TEST_NUMBER("node/finds-databases", 1))
		return 0;
	(void)gethostname(host, sizeof(host));
	empty.host = host;
	s->numbers = msg_copy(&empty.base);
	r = s->numbers ? file_reader_become(&s->user) : -ENOMEM;
	if (r == 0)
		r = note_all(s);
	file_user_become_root();
	if (r == -EBUSY)
		return -ENOTSUP;
	if (r < 0)
		return err_sys(&s->err, r, "cannot look for the job's databases");
	s->numbers->has_has_warned = s->numbers->has_warned =
		s->numbers->n_databases && !s->cmd->renumber_files;
	return 0;
}

void source_warn_of_databases(const struct source *s, Kept__List *list)
{
	if (!s->numbers || !s->numbers->has_warned)
		return;
	if (s->cmd->keeps_numbers)
		kept_list_warn(list,
			       "the job has the SQLite database %.150s open, so a restore needs "
			       "that very file, unless it has " RENUMBER_OPTION,
			       s->numbers->databases[0]->name);
	else
		kept_list_warn(
			list,
			"the job has the SQLite database %.150s open, so a restore needs that "
			"very file, and must run on %s, unless it has " RENUMBER_OPTION,
			s->numbers->databases[0]->name, s->numbers->host);
}

/* ------------------------------------------------------------------ the destination */

/* An older release may have parked a job with a database, and no resume takes an option. */
static bool may_renumber(const struct destination *d)
{
	return d->cmd->renumber_files || d->cmd->was_parked;
}

static int refuse_noted(struct destination *d, const Worker__NumberedFile *db, ino_t inode)
{
	char host[HOST_NAME_MAX + 1] = "";

	if (file_inode(inode) != file_inode(db->inode))
		return err_set(&d->err, -ESTALE,
			       "the database %.200s was removed or replaced after the checkpoint: "
			       "%s; move the original back; %s",
			       db->name, DATABASE_MISMATCH, RENUMBER_ADVICE);
	if (gethostname(host, sizeof(host)) == 0 && strcmp(host, d->extra->numbers->host) == 0)
		return err_set(&d->err, -ESTALE,
			       "the disk of the database %.200s has another number now: %s; %s",
			       db->name, DATABASE_MISMATCH, RENUMBER_ADVICE);
	return err_set(&d->err, -ESTALE,
		       "the database %.200s had another device on %.64s, where the job was saved: "
		       "%s; restore the job there with --node; %s",
		       db->name, d->extra->numbers->host, DATABASE_MISMATCH, RENUMBER_ADVICE);
}

static int compare_note(struct destination *d, pid_t pid, const Worker__NumberedFile *note,
			bool is_database)
{
	struct stat st;
	const int r = stat(proc_path(pid, "fd/%d", note->fd).s, &st) < 0 ? -errno : 0;

	if (r == 0)
		translate(d->cmd->stat_view, pid, &st.st_dev, &st.st_ino, (uint32_t)st.st_blksize);
	if (r == 0 && st.st_dev == note->device && st.st_ino == note->inode)
		return 0;
	if (!is_database || may_renumber(d))
		return warn(d->w, note->name, is_database);
	return r < 0 ? r : refuse_noted(d, note, st.st_ino);
}

static int compare_notes(struct destination *d, struct snapshot *job, Worker__NumberedFile **notes,
			 size_t note_count, bool is_database)
{
	int r = note_count ? snapshot_error(job) : 0;

	for (struct job_process *p = NULL;
	     r == 0 && note_count && snapshot_next_process(job, &p);) {
		pid_t inner;

		r = process_inner_pid(p, &inner);
		for (size_t k = 0; r == 0 && k < note_count; k++)
			if (notes[k]->pid == inner)
				r = compare_note(d, process_pid(p), notes[k], is_database);
	}
	return r;
}

enum recorded { RECORDED_NOT, RECORDED_SAME, RECORDED_OTHER };

/* The list of open files has only those of home, and lacks the numbers before release 0.4.0. */
static enum recorded compare_recorded(const Worker__Extra *extra, const struct numbered_file *file)
{
	for (size_t i = 0; i < extra->n_files; i++) {
		const Worker__OpenFiles *f = extra->files[i];

		if (f->pid != file->inner_pid || f->n_devices != f->n_places ||
		    f->n_inodes != f->n_places)
			continue;
		for (size_t k = 0; k < f->n_places; k++) {
			if (f->places[k] != (uint64_t)file->fd)
				continue;
			return f->devices[k] == file->dev && f->inodes[k] == file_inode(file->inode)
				       ? RECORDED_SAME
				       : RECORDED_OTHER;
		}
	}
	return RECORDED_NOT;
}

/* This and the next serve a source or checkpoint before release 0.5.0, which has no notes. */
static int compare_found_database(void *arg, const struct numbered_file *db)
{
	struct destination *d = arg;
	const enum recorded recorded = compare_recorded(d->extra, db);
	int r;

	if (recorded == RECORDED_SAME || (d->checkpoint && db->is_deleted))
		return 0;
	if (may_renumber(d))
		return warn(d->w, db->name, true);
	if (!d->checkpoint)
		return err_set(&d->err, -ESTALE, "process %d has the database %.200s open: %s; %s",
			       (int)db->inner_pid, db->name, DATABASE_MISMATCH, RENUMBER_ADVICE);
	if (recorded == RECORDED_OTHER)
		return err_set(
			&d->err, -ESTALE,
			"the database %.200s is not where it was: %s; restore the job on the "
			"node where it was saved, with the original file; %s",
			db->name, DATABASE_MISMATCH, RENUMBER_ADVICE);
	/* A later database may still be refused. */
	r = warn(d->w, db->name, true);
	return r < 0 ? r : 0;
}

static int compare_found_fortran_file(void *arg, const struct numbered_file *file)
{
	struct destination *d = arg;

	return compare_recorded(d->extra, file) == RECORDED_SAME ? 0
								 : warn(d->w, file->name, false);
}

static int compare_all(struct destination *d)
{
	_cleanup_snapshot_ struct snapshot *job = snapshot_take(d->w->cgroup);
	const Worker__FileNumbers *n = d->extra->numbers;
	int r;

	if (n) {
		r = compare_notes(d, job, n->databases, n->n_databases, true);
		return r < 0 ? r
			     : compare_notes(d, job, n->fortran_files, n->n_fortran_files, false);
	}
	r = databases_each(job, compare_found_database, d);
	return r < 0 ? r : fortran_files_each(job, compare_found_fortran_file, d);
}

int destination_compare_numbers(struct destination *d)
{
	int r = file_reader_become(&d->user);

	if (r == 0)
		r = compare_all(d);
	file_user_become_root();
	if (r >= 0)
		return 0;
	return *d->err.text ? r : err_sys(&d->err, r, "cannot check the job's databases");
}
