/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks at files by their handles; see events.h. */
#include "mfsfuse/server/tracker/events.h"

#include <stdio.h>

#include "common/clock.h"
#include "common/files/mount_point.h"

#define LATE_MS 1000 /* a look may have come after the events that are read within this time */

/* Notes if @key cannot be looked at. */
static const struct local_files *files_for(struct event_looks *looks, const struct object_key *key)
{
	if (!looks->files)
		looks->files = local_files_new_soon(looks->queues);
	looks->has_missed |= looks->files && local_files_is_out_of_reach(looks->files, key);
	return looks->files;
}

static bool find_directory(struct event_looks *looks, const struct object_key *dir,
			   char ret[PATH_MAX])
{
	return files_for(looks, dir) && local_files_path_of(looks->files, dir, ret);
}

/* Linux reports no write through a mapping, but it moves the mtime. */
static bool was_changed_unseen(struct event_looks *looks, const struct write_log *log,
			       const struct object_key *key)
{
	const struct logged_file *f = write_log_find(log, key);
	const int64_t seen_nsec = f && f->facts.seen_nsec ? f->facts.seen_nsec : log->epoch_nsec;
	struct stat st;

	return files_for(looks, key) && local_files_stat(looks->files, key, &st) && st.st_nlink &&
	       S_ISREG(st.st_mode) && file_time_nsec(st.st_mtim) > seen_nsec;
}

/* A directory that the job has just made is found by its name. Returns true if it adds a place. */
static bool place_directory(struct event_looks *looks, struct write_log *log,
			    const struct change_object *dir)
{
	struct logged_file *d = write_log_find(log, &dir->key);
	char path[PATH_MAX];

	if (!dir->name || (d && (d->path || d->facts.created == log->epoch)) ||
	    !find_directory(looks, &dir->key, path))
		return false;
	write_log_place(log, &dir->key, path, false);
	d = write_log_find(log, &dir->key);
	if (d)
		d->placed_ms = log->placed_ms = clock_ms();
	return true;
}

static bool find_name(struct event_looks *looks, const struct change_object *o, char ret[PATH_MAX])
{
	char dir[PATH_MAX];

	return o->name && find_directory(looks, &o->key, dir) &&
	       snprintf(ret, PATH_MAX, "%s/%s", dir[1] ? dir : "", o->name) < PATH_MAX;
}

/* A look that has come after this rename has found a path that the job has not used. */
static void undo_rename(struct event_looks *looks, struct write_log *log,
			const struct change_event *e)
{
	const int64_t since_ms = clock_ms() - LATE_MS;
	char from[PATH_MAX], to[PATH_MAX];

	if (log->placed_ms < since_ms || !find_name(looks, &e->dir, from) ||
	    !find_name(looks, &e->new_dir, to))
		return;
	for (struct logged_file *d = log->files; d; d = d->hh.next) {
		char now[PATH_MAX], *path;

		/* Another directory may have had that path before. */
		if (d->placed_ms < since_ms || !d->path || !path_is_within(d->path, to) ||
		    !find_directory(looks, &d->facts.key, now) || !path_is_within(now, to) ||
		    asprintf(&path, "%s%s", from, d->path + strlen(to)) < 0)
			continue;
		free(d->path);
		d->path = path;
		d->placed_ms = 0;
	}
}

/* A directory that the job has made goes by its name, which is about to change or mislead. */
static void keep_old_path(struct event_looks *looks, struct write_log *log,
			  const struct change_event *e, enum author author)
{
	const struct logged_file *d = e->self.known ? write_log_find(log, &e->self.key) : NULL;
	char from[PATH_MAX];

	if (!d || d->path || !d->facts.created || author == AUTHOR_REWIND ||
	    !find_name(looks, &e->dir, from))
		return;
	if (author == AUTHOR_JOB)
		write_log_keep_place(log, &e->self.key, from);
	else
		write_log_place(log, &e->self.key, from, false);
}

enum log_news events_note(struct event_looks *looks, struct write_log *log,
			  const struct change_event *e, enum author author)
{
	struct change_event change = *e;
	enum log_news news;

	if (e->mask & FAN_RENAME && e->mask & FAN_ONDIR) {
		undo_rename(looks, log, e);
		keep_old_path(looks, log, e, author);
	}
	change.mask &= ~(uint64_t)FAN_CLOSE_WRITE;
	if (!change.mask && author == AUTHOR_JOB && e->self.known &&
	    was_changed_unseen(looks, log, &e->self.key))
		change.mask = FAN_MODIFY;
	news = write_log_note(log, &change, author, clock_read_nsec(CLOCK_REALTIME));
	/* The search after a power cut relies on the saves that follow here (power_cut.h). */
	if (news && author == AUTHOR_JOB) {
		const bool has_placed = place_directory(looks, log, &e->dir);

		if (place_directory(looks, log, &e->new_dir) || has_placed)
			news = NEWS_URGENT;
	}
	if (!news && (write_log_find(log, &e->dir.key) || write_log_find(log, &e->new_dir.key)))
		news = NEWS_PLAIN;
	if (!looks->has_missed)
		return news;
	looks->has_missed = false;
	log->gap = log->epoch;
	return news ? news : NEWS_PLAIN;
}
