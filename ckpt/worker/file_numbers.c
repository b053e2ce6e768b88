/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Watches over the numbers of a job's locked and updated files (ckpt/movable/numbered_files.h). The
 * source notes them while the job is frozen, and the destination compares them before it runs.
 * Other numbers of a locked file are refused, unless the user has allowed them; the rest is a
 * warning.
 */
#include <errno.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ckpt/files/stat_shim.h"
#include "ckpt/kept/list.h"
#include "ckpt/kept/plan.h"
#include "ckpt/movable/numbered_files.h"
#include "ckpt/process/file_reader.h"
#include "ckpt/process/inject.h"
#include "ckpt/worker/destination.h"
#include "ckpt/worker/source.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/files/identity.h"
#include "common/net/message.h"
#include "common/system/proc.h"

static int warn(struct worker *w, const char *name)
{
	struct err e;

	err_set(&e, 0,
		"the job has %.200s open for update, which may have other device or inode numbers "
		"now; a program that compares them, as SQLite and gfortran do, may fail or lose "
		"data",
		name);
	return worker_warn(w, e.text);
}

struct stat_view stat_view_of_message(const Worker__StatView *m)
{
	struct stat_view view = {0};

	if (!m || m->aliases.len > sizeof(view.aliases))
		return view;
	view = (struct stat_view){m->token, m->home, m->mfs_device,
				  .alias_count = (uint8_t)(m->aliases.len / sizeof(*view.aliases))};
	if (view.alias_count)
		memcpy(view.aliases, m->aliases.data, m->aliases.len);
	return view;
}

/* Turns the kernel's numbers into those that process @pid sees. */
static void translate(const Worker__StatView *m, pid_t pid, dev_t *dev, uint64_t *inode,
		      uint32_t block)
{
	struct stat_view view = stat_view_of_message(m);

	/* A 32-bit process runs only at home, and has no shim there. */
	if (view.alias_count && inject_find_site(pid).is_32bit)
		view.alias_count = 0;
	if (view.token)
		stat_view_translate(&view, dev, inode, block);
}

/* ------------------------------------------------------------------ the source */

/* Returns 0, or -EBUSY if the locked @file is sure to get other numbers. */
static int check_locked(struct source *s, const struct numbered_file *file)
{
	const Worker__Dump *c = s->cmd;
	const char *shm = source_shm_path(s);
	struct stat st;

	if (!c->keeps_numbers && (!c->checkpoint || c->parks))
		return err_because(
			&s->err, -EBUSY, CAUSE_FILE_NUMBERS,
			"process %d has locked a part of %.200s: %s, so the job stays until "
			"it has unlocked the file; %s",
			(int)file->inner_pid, file->name, LOCKED_MISMATCH, RENUMBER_ADVICE);
	if (shm && stat(shm, &st) == 0 && st.st_dev == file->dev)
		return err_because(
			&s->err, -EBUSY, CAUSE_FILE_NUMBERS,
			"process %d has locked a part of %.200s, and a restore makes a new "
			"/dev/shm: %s; keep the file on a disk; %s",
			(int)file->inner_pid, file->name, LOCKED_MISMATCH, RENUMBER_ADVICE);
	return 0;
}

static int note_file(void *source, const struct numbered_file *file)
{
	struct source *s = source;
	const bool is_locked = file->kind == NUMBERED_LOCKED;
	const int r = is_locked && !s->cmd->renumber_files ? check_locked(s, file) : 0;
	Worker__NumberedFile note = WORKER__NUMBERED_FILE__INIT;

	if (r < 0)
		return r;
	note.pid = file->inner_pid;
	note.fd = file->holding->number;
	note.device = file->dev;
	note.inode = file->inode;
	note.name = (char *)file->name;
	translate(s->cmd->stat_view, file->holding->pid, &note.device, &note.inode, file->block);
	if (is_locked)
		return MSG_APPEND(s->numbers, locked, &note) ? 0 : -ENOMEM;
	return MSG_APPEND(s->numbers, updated, &note) ? 0 : -ENOMEM;
}

static int note_all(struct source *s)
{
	const Worker__Dump *c = s->cmd;
	const unsigned int kinds = (c->lacks_locks ? 0 : NUMBERED_LOCKED) |
				   (c->lacks_updated_files ? 0 : NUMBERED_UPDATED);
	_cleanup_snapshot_ struct snapshot *job = kinds ? snapshot_take(c->cgroup) : NULL;

	return kinds ? numbered_files_each(job, kinds, note_file, s) : 0;
}

int source_note_numbers(struct source *s)
{
	Worker__FileNumbers empty = WORKER__FILE_NUMBERS__INIT;
	char host[HOST_NAME_MAX + 1] = "";
	int r;

	if (!TEST_NUMBER("node/notes-numbers", 1))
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
		return err_sys(&s->err, r, "cannot read the numbers of the job's files");
	s->numbers->has_has_warned = s->numbers->has_warned =
		s->numbers->n_locked && !s->cmd->renumber_files;
	return 0;
}

void source_warn_of_numbers(const struct source *s, Kept__List *list)
{
	if (!s->numbers || !s->numbers->has_warned)
		return;
	if (s->cmd->keeps_numbers)
		kept_list_warn(list,
			       "the job has locked a part of %.150s, so a restore needs that very "
			       "file, unless it has " RENUMBER_OPTION,
			       s->numbers->locked[0]->name);
	else
		kept_list_warn(list,
			       "the job has locked a part of %.150s, so a restore needs that very "
			       "file, and must run on %s, unless it has " RENUMBER_OPTION,
			       s->numbers->locked[0]->name, s->numbers->host);
}

/* ------------------------------------------------------------------ the destination */

/* One warning is enough, but a later file may still be refused. */
static int warn_once(struct destination *d, const char *name)
{
	if (d->has_warned_of_numbers)
		return 0;
	d->has_warned_of_numbers = true;
	return warn(d->w, name);
}

/*
 * An older release may have parked a job with a locked file, and no resume takes an option. Nor can
 * anybody give the old numbers to a file that the restore has brought back.
 */
static bool may_renumber(const struct destination *d, const char *name)
{
	return d->cmd->renumber_files || d->cmd->was_parked || kept_plan_remakes(d->kept, name);
}

static int refuse_noted(struct destination *d, const Worker__NumberedFile *note, ino_t inode)
{
	char host[HOST_NAME_MAX + 1] = "";

	if (file_inode(inode) != file_inode(note->inode))
		return err_because(
			&d->err, -ESTALE, CAUSE_FILE_NUMBERS,
			"the locked file %.200s was removed or replaced after the checkpoint: "
			"%s; move the original back; %s",
			note->name, LOCKED_MISMATCH, RENUMBER_ADVICE);
	if (gethostname(host, sizeof(host)) == 0 && strcmp(host, d->extra->numbers->host) == 0)
		return err_because(
			&d->err, -ESTALE, CAUSE_FILE_NUMBERS,
			"the disk of the locked file %.200s has another number now: %s; %s",
			note->name, LOCKED_MISMATCH, RENUMBER_ADVICE);
	return err_because(
		&d->err, -ESTALE, CAUSE_FILE_NUMBERS,
		"the locked file %.200s had another device on %.64s, where the job was saved: "
		"%s; restore the job there with --node; %s",
		note->name, d->extra->numbers->host, LOCKED_MISMATCH, RENUMBER_ADVICE);
}

static int compare_note(struct destination *d, pid_t pid, const Worker__NumberedFile *note,
			bool is_locked)
{
	struct stat st;
	const int r = stat(proc_path(pid, "fd/%d", note->fd).s, &st) < 0 ? -errno : 0;

	if (r == 0)
		translate(d->cmd->stat_view, pid, &st.st_dev, &st.st_ino, (uint32_t)st.st_blksize);
	if (r == 0 && st.st_dev == note->device && st.st_ino == note->inode)
		return 0;
	if (!is_locked || may_renumber(d, note->name))
		return warn_once(d, note->name);
	return r < 0 ? r : refuse_noted(d, note, st.st_ino);
}

static int compare_notes(struct destination *d, struct snapshot *job, Worker__NumberedFile **notes,
			 size_t note_count, bool is_locked)
{
	int r = note_count ? snapshot_error(job) : 0;

	for (struct job_process *p = NULL;
	     r == 0 && note_count && snapshot_next_process(job, &p);) {
		pid_t inner;

		r = process_inner_pid(p, &inner);
		for (size_t k = 0; r == 0 && k < note_count; k++)
			if (notes[k]->pid == inner)
				r = compare_note(d, process_pid(p), notes[k], is_locked);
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
			if (f->places[k] != (uint64_t)file->holding->number)
				continue;
			return f->devices[k] == file->dev && f->inodes[k] == file_inode(file->inode)
				       ? RECORDED_SAME
				       : RECORDED_OTHER;
		}
	}
	return RECORDED_NOT;
}

/* Serves a checkpoint before release 0.5.0, which has no notes. */
static int compare_found(void *destination, const struct numbered_file *file)
{
	struct destination *d = destination;
	const enum recorded recorded = compare_recorded(d->extra, file);

	if (recorded == RECORDED_SAME)
		return 0;
	if (file->kind == NUMBERED_UPDATED || may_renumber(d, file->name) ||
	    recorded == RECORDED_NOT)
		return warn_once(d, file->name);
	return err_because(
		&d->err, -ESTALE, CAUSE_FILE_NUMBERS,
		"the locked file %.200s is not where it was: %s; restore the job on the node "
		"where it was saved, with the original file; %s",
		file->name, LOCKED_MISMATCH, RENUMBER_ADVICE);
}

static int compare_all(struct destination *d)
{
	_cleanup_snapshot_ struct snapshot *job = snapshot_take(d->w->cgroup);
	const Worker__FileNumbers *n = d->extra->numbers;
	int r;

	if (n) {
		r = compare_notes(d, job, n->locked, n->n_locked, true);
		return r ? r : compare_notes(d, job, n->updated, n->n_updated, false);
	}
	r = numbered_files_each(job, NUMBERED_LOCKED, compare_found, d);
	return r ? r : numbered_files_each(job, NUMBERED_UPDATED, compare_found, d);
}

int destination_compare_numbers(struct destination *d)
{
	int r = file_reader_become(&d->user);

	if (r == 0)
		r = compare_all(d);
	file_user_become_root();
	if (r >= 0)
		return 0;
	return *d->err.text ? r
			    : err_sys(&d->err, r, "cannot check the numbers of the job's files");
}
