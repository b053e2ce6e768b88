/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps and packs a write log; see write_log.h. */
#include "mfsfuse/server/tracker/write_log.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/fanotify.h>
#include <sys/param.h>

#include "common/hash.h"
#include "mfsfuse/wire/hash_table.h"

#define FORMAT 3u
#define NAMES_MAX (WRITE_LOG_FILES_MAX / 4) /* beyond it, names that merely pass are left out */
#define ALL_FILES_MAX (8 * WRITE_LOG_FILES_MAX)

static atomic_uint all_files;

struct logged_file *write_log_find(const struct write_log *log, const struct object_key *key)
{
	struct logged_file *f;

	HASH_FIND(hh, log->files, key, sizeof(*key), f);
	return f;
}

static void set_name(struct logged_file *f, const struct object_key *dir, const char *name)
{
	f->facts.dir = *dir;
	snprintf(f->facts.name, sizeof(f->facts.name), "%s", name);
}

struct logged_file *write_log_add(struct write_log *log, const struct object_key *key,
				  const struct object_key *dir, const char *name)
{
	/* Other write logs never take the room for a job's first few files. */
	const unsigned int max = all_files < ALL_FILES_MAX ? WRITE_LOG_FILES_MAX : 64;
	struct logged_file *f = write_log_find(log, key);

	if (f) {
		set_name(f, dir, name);
		return f;
	}
	if (HASH_COUNT(log->files) < max)
		HASH_ADD_NEW(log->files, facts.key, *key, f);
	if (!f) {
		log->gap = log->epoch;
		return NULL;
	}
	all_files++;
	log->name_count += !key->fsid;
	set_name(f, dir, name);
	return f;
}

/* Returns a key that no file has. */
static struct object_key key_of_name(const struct object_key *dir, const char *name)
{
	const uint64_t hash =
		hash_more(hash_more(HASH_START, dir, sizeof(*dir)), name, strlen(name));
	struct object_key key;

	memset(&key, 0, sizeof(key));
	key.len = sizeof(hash);
	memcpy(key.data, &hash, sizeof(hash));
	return key;
}

/* Finds or adds the entry of a name whose file is gone. Files have the first claim to the room. */
static struct logged_file *add_name(struct write_log *log, const struct object_key *dir,
				    const char *name)
{
	const struct object_key key = key_of_name(dir, name);

	if (HASH_COUNT(log->files) < WRITE_LOG_FILES_MAX / 2 || write_log_find(log, &key))
		return write_log_add(log, &key, dir, name);
	log->gap = log->epoch;
	return NULL;
}

void write_log_keep_place(struct write_log *log, const struct object_key *dir, const char *path)
{
	const struct object_key none = {0}, key = key_of_name(&none, path);
	struct logged_file *former =
		log->name_count < NAMES_MAX ? write_log_add(log, &key, &none, "") : NULL;

	if (!former)
		log->gap = log->epoch;
	else if (!former->path)
		former->path = strdup(path);
	for (const struct logged_file *f = log->files; former && f; f = f->hh.next) {
		struct logged_file *name;

		if (!f->facts.written || memcmp(&f->facts.dir, dir, sizeof(key)) != 0)
			continue;
		name = add_name(log, &key, f->facts.name);
		if (name)
			name->facts.written = WRITE_LOG_FIRST_EPOCH; /* it may be gone */
	}
}

void write_log_place(struct write_log *log, const struct object_key *dir, const char *path,
		     bool has_moved)
{
	struct logged_file *d = write_log_find(log, dir);

	if (!d && dir->fsid)
		d = write_log_add(log, dir, &(struct object_key){0}, "");
	if (!d || (d->path && !has_moved))
		return;
	if (d->path)
		write_log_keep_place(log, dir, d->path);
	free(d->path);
	d->path = strdup(path);
	for (struct logged_file *f = has_moved ? log->files : NULL; f; f = f->hh.next)
		if (memcmp(&f->facts.dir, dir, sizeof(*dir)) == 0)
			f->facts.foreign = log->epoch;
}

void write_log_drop(struct write_log *log, struct logged_file *f)
{
	if (!f)
		return;
	HASH_DEL(log->files, f);
	all_files--;
	log->name_count -= !f->facts.key.fsid;
	free(f->lengths);
	free(f->path);
	free(f);
}

void write_log_done(struct write_log *log)
{
	while (log->files)
		write_log_drop(log, log->files);
	*log = (struct write_log){0};
}

void write_log_make_room(struct write_log *log)
{
	const bool drops_files = HASH_COUNT(log->files) >= WRITE_LOG_FILES_MAX / 2;
	struct logged_file *f, *next;

	if (!drops_files && log->name_count < NAMES_MAX / 2)
		return;
	HASH_ITER (hh, log->files, f, next) {
		/* A directory that the job changes again gets its path anew. */
		if ((drops_files || !f->facts.key.fsid) && f->facts.written < log->epoch &&
		    f->now.use == WITNESS_CLOSED) {
			log->gap = MAX(log->gap, f->facts.written);
			write_log_drop(log, f);
		}
	}
}

static void add_length(struct logged_file *f, struct length l)
{
	struct length *all;

	if (f->lengths && f->length_count == WRITE_LOG_MARKS_MAX)
		memmove(f->lengths, f->lengths + 1, --f->length_count * sizeof(l));
	all = reallocarray(f->lengths, f->length_count + 1, sizeof(l));
	if (!all)
		return;
	f->lengths = all;
	f->lengths[f->length_count++] = l;
}

/*
 * The job may build a file's successor on it. So a further entry for the name keeps at which
 * checkpoints the file was watched there, and when somebody else has changed it.
 */
static void leave_name(struct write_log *log, const struct logged_file *f, enum author author)
{
	const uint32_t foreign = author == AUTHOR_OTHER ? log->epoch : f->facts.foreign;
	struct object_key key = key_of_name(&f->facts.dir, f->facts.name);
	struct logged_file *name;

	if (author == AUTHOR_REWIND || (author != AUTHOR_JOB && !f->facts.written) ||
	    (!foreign && !f->length_count))
		return;
	key.len++;
	name = write_log_add(log, &key, &f->facts.dir, f->facts.name);
	if (!name)
		return;
	name->facts.foreign = MAX(name->facts.foreign, foreign);
	for (const struct length *l = f->lengths; l < f->lengths + f->length_count; l++)
		if (l->last > f->facts.renamed)
			add_length(name,
				   (struct length){.first = MAX(l->first, f->facts.renamed + 1),
						   .last = l->last});
}

static bool has_name(const struct logged_file *f, const struct object_key *dir, const char *name)
{
	return name && strcmp(f->facts.name, name) == 0 &&
	       memcmp(&f->facts.dir, dir, sizeof(*dir)) == 0;
}

bool write_log_is_name_own(const struct write_log *log, const struct object_key *dir,
			   const char *name, uint32_t epoch)
{
	bool was_watched = false;

	for (const struct logged_file *f = log->files; f; f = f->hh.next) {
		if (!has_name(f, dir, name))
			continue;
		if (f->facts.foreign >= epoch)
			return false;
		was_watched |= f->facts.renamed < epoch && write_log_length_at(f, epoch).last;
	}
	return was_watched;
}

/* ------------------------------------------------------------------ events */

static enum log_news note_overflow(struct write_log *log)
{
	log->gap = log->epoch;
	for (struct logged_file *f = log->files; f; f = f->hh.next) {
		f->facts.foreign = log->epoch;
		f->state = FILE_CHANGED;
	}
	return NEWS_URGENT;
}

/* The restored job will use this name again. There may be very many, and they matter least. */
static void add_passing_name(struct write_log *log, const struct object_key *dir, const char *name)
{
	struct logged_file *f =
		name && log->name_count < NAMES_MAX ? add_name(log, dir, name) : NULL;

	if (f)
		f->facts.written = log->epoch;
	else if (name)
		log->gap = log->epoch;
}

bool write_log_is_nameless(const struct file_facts *f)
{
	return !f->created && f->name[0] == '#' && !f->name[1 + strspn(f->name + 1, "0123456789")];
}

static enum log_news note_end(struct write_log *log, struct logged_file *f,
			      const struct change_event *e, enum author author)
{
	const struct file_facts facts = f->facts;
	/* A restored job gets its output anew, so it does not miss the former file. */
	const bool was_output = write_log_length_at(f, log->epoch).use == WITNESS_STREAM;

	/* The names in a directory need its path. */
	if (f->path || (e->mask & FAN_ONDIR && author != AUTHOR_JOB && !facts.removed))
		return NEWS_NONE;
	if (e->mask & FAN_ONDIR && facts.created == log->epoch &&
	    HASH_COUNT(log->files) < NAMES_MAX)
		return NEWS_NONE;
	leave_name(log, f, author);
	write_log_drop(log, f);
	if (!facts.written || facts.removed || write_log_is_nameless(&facts))
		return NEWS_NONE;
	if (author == AUTHOR_JOB && facts.created == log->epoch) {
		log->just_gone[log->gone_count++ % WRITE_LOG_GONE_MAX] = facts.key;
		return NEWS_NONE;
	}
	f = add_name(log, &facts.dir, facts.name);
	if (!f)
		return NEWS_PLAIN;
	f->facts.written = MAX(f->facts.written, facts.written);
	if (author == AUTHOR_OTHER && facts.created < log->epoch && !was_output)
		f->facts.foreign = log->epoch;
	return NEWS_PLAIN;
}

/* Linux does not tell which file a rename has replaced, but reports its end soon afterwards. */
static void note_replaced(struct write_log *log, const struct logged_file *ended)
{
	const struct logged_file *f = write_log_find(log, &log->last_renamed);
	struct logged_file *name = NULL;

	if (f && f != ended && !(ended && ended->facts.created == log->epoch))
		name = add_name(log, &f->facts.dir, f->facts.name);
	if (name)
		name->facts.removed = name->facts.written = log->epoch;
	log->last_renamed = (struct object_key){0};
}

static enum log_news note_removal(struct write_log *log, struct logged_file *f,
				  const struct change_event *e)
{
	add_passing_name(log, &e->dir.key, e->dir.name);
	for (unsigned int i = 0; i < WRITE_LOG_GONE_MAX; i++)
		if (memcmp(&log->just_gone[i], &e->self.key, sizeof(e->self.key)) == 0)
			return NEWS_NONE;
	if (f)
		f->facts.removed = log->epoch;
	if (f && f->facts.created == log->epoch)
		return NEWS_NONE;
	/* Without room, note_end() drops a temporary directory, and so the way to this name. */
	f = write_log_find(log, &e->dir.key);
	if (f && f->facts.created == log->epoch && HASH_COUNT(log->files) >= NAMES_MAX)
		log->gap = log->epoch;
	f = add_name(log, &e->dir.key, e->dir.name);
	if (f)
		f->facts.removed = f->facts.written = log->epoch;
	return NEWS_URGENT;
}

static enum log_news note_change(struct write_log *log, struct logged_file *f,
				 const struct change_event *e, enum author author, int64_t now_nsec)
{
	const struct change_object *place = e->new_dir.name ? &e->new_dir : &e->dir;
	const bool is_new = !f;
	const bool is_link = f && (e->mask & ~(uint64_t)FAN_DELETE) == FAN_CREATE;

	if (author == AUTHOR_JOB && (is_link || e->mask & FAN_RENAME))
		add_passing_name(log, &e->dir.key, e->dir.name);
	/* A further link changes no contents. A failed restore renames that to the old name. */
	if (is_link || (f && author != AUTHOR_JOB && e->mask == FAN_RENAME &&
			has_name(f, &place->key, place->name)))
		return NEWS_PLAIN;
	if (f && author == AUTHOR_JOB && e->mask & FAN_RENAME)
		leave_name(log, f, author);
	if (author == AUTHOR_JOB && place->name)
		f = write_log_add(log, &e->self.key, &place->key, place->name);
	if (!f)
		return NEWS_NONE;
	if (is_new && e->mask & FAN_CREATE)
		f->facts.created = log->epoch;
	f->state = FILE_CHANGED;
	f->facts.seen_nsec = now_nsec;
	if (author == AUTHOR_JOB) {
		f->facts.written = log->epoch;
		if (e->mask & FAN_RENAME) {
			f->facts.renamed = log->epoch;
			log->last_renamed = f->facts.key;
		}
	}
	if (author != AUTHOR_OTHER)
		return NEWS_PLAIN;
	if (f->facts.foreign == log->epoch)
		return NEWS_NONE;
	f->facts.foreign = log->epoch;
	return NEWS_URGENT;
}

/* One event may report several things. */
enum log_news write_log_note(struct write_log *log, const struct change_event *e,
			     enum author author, int64_t now_nsec)
{
	const struct object_key *key = e->self.known ? &e->self.key : &e->dir.key;
	enum log_news news = NEWS_NONE, more = NEWS_NONE;

	if (e->mask & FAN_Q_OVERFLOW)
		return note_overflow(log);
	if (author == AUTHOR_UNKNOWN) {
		struct logged_file *f = write_log_find(log, key);

		/* A restore is then refused if the file is gone. */
		if (f && f->is_older_than_job && e->mask & (FAN_DELETE_SELF | FAN_RENAME))
			f->facts.written = log->epoch;
		/* The job may write over whatever has these names. */
		if (f && f->facts.written == log->epoch && !f->is_older_than_job &&
		    !(e->mask & FAN_ONDIR))
			add_passing_name(log, &e->new_dir.key, e->new_dir.name);
		if (e->mask & FAN_DELETE && e->mask & FAN_ONDIR && write_log_find(log, &e->dir.key))
			add_passing_name(log, &e->dir.key, e->dir.name);
		author = AUTHOR_OTHER;
	}
	if (e->mask & FAN_DELETE_SELF && author == AUTHOR_JOB)
		note_replaced(log, write_log_find(log, key));
	if (e->mask & FAN_DELETE_SELF)
		return write_log_find(log, key) ? note_end(log, write_log_find(log, key), e, author)
						: NEWS_NONE;
	/* The times of a directory change no contents. */
	if (!e->self.known)
		return NEWS_NONE;
	if (e->mask & (FAN_CREATE | FAN_MODIFY | FAN_RENAME))
		news = note_change(log, write_log_find(log, key), e, author, now_nsec);
	if (e->mask & FAN_DELETE && author == AUTHOR_JOB && e->dir.name)
		more = note_removal(log, write_log_find(log, key), e);
	return MAX(news, more);
}

/* ------------------------------------------------------------------ checkpoints */

static void mark_file(struct logged_file *f, uint32_t epoch)
{
	struct length *l = f->length_count ? &f->lengths[f->length_count - 1] : NULL;

	f->now.first = f->now.last = epoch;
	if (l && l->last == epoch - 1 && l->bytes == f->now.bytes && l->sum == f->now.sum &&
	    l->whole == f->now.whole && l->use == f->now.use)
		l->last = epoch;
	else
		add_length(f, f->now);
}

void write_log_mark(struct write_log *log, const uint8_t *checkpoint)
{
	if (log->mark_count == WRITE_LOG_MARKS_MAX)
		memmove(log->marks, log->marks + 1, --log->mark_count * sizeof(*log->marks));
	memcpy(log->marks[log->mark_count].checkpoint, checkpoint, CHECKPOINT_ID_SIZE);
	log->marks[log->mark_count].nsec = log->epoch_nsec;
	log->marks[log->mark_count++].epoch = log->epoch;
	for (struct logged_file *f = log->files; f; f = f->hh.next)
		if (f->state == FILE_MEASURED && f->facts.written < log->epoch)
			mark_file(f, log->epoch);
}

void write_log_adopt(struct write_log *log, uint32_t epoch)
{
	for (struct logged_file *f = log->files; f; f = f->hh.next) {
		if (f->state == FILE_MEASURED && (f->now.use || f->has_returned) &&
		    !write_log_length_at(f, epoch).last)
			mark_file(f, epoch);
		f->has_returned = false;
	}
}

struct log_mark write_log_mark_of(const struct write_log *log, const uint8_t *checkpoint)
{
	for (size_t i = 0; i < log->mark_count; i++)
		if (memcmp(log->marks[i].checkpoint, checkpoint, CHECKPOINT_ID_SIZE) == 0)
			return log->marks[i];
	return (struct log_mark){0};
}

void write_log_go_back(struct write_log *log, uint32_t epoch)
{
	while (log->mark_count && log->marks[log->mark_count - 1].epoch > epoch)
		log->mark_count--;
}

struct length write_log_length_at(const struct logged_file *f, uint32_t epoch)
{
	for (size_t i = 0; i < f->length_count; i++)
		if (f->lengths[i].first <= epoch && epoch <= f->lengths[i].last)
			return f->lengths[i];
	return (struct length){0};
}

/* ------------------------------------------------------------------ the stored form */

static void pack_file(const struct logged_file *f, struct packer *p)
{
	const char *path = f->path ? f->path : "";

	pack_raw(p, &f->facts.key, sizeof(f->facts.key));
	pack_raw(p, &f->facts.dir, sizeof(f->facts.dir));
	pack_raw(p, f->facts.name, strlen(f->facts.name) + 1);
	pack_u32(p, f->facts.created);
	pack_u32(p, f->facts.renamed);
	pack_u32(p, f->facts.written);
	pack_u32(p, f->facts.foreign);
	pack_u32(p, f->facts.unseen);
	pack_u64(p, (uint64_t)f->facts.seen_nsec);
	pack_u8(p, (uint8_t)f->length_count);
	for (size_t i = 0; i < f->length_count; i++) {
		pack_u32(p, f->lengths[i].first);
		pack_u32(p, f->lengths[i].last);
		pack_u64(p, f->lengths[i].bytes);
		pack_u64(p, f->lengths[i].sum);
		pack_u8(p, (uint8_t)f->lengths[i].use);
		pack_u64(p, f->lengths[i].whole);
	}
	pack_u32(p, f->facts.removed);
	pack_raw(p, path, strlen(path) + 1);
}

void write_log_pack(const struct write_log *log, struct packer *p)
{
	pack_u32(p, FORMAT);
	pack_u64(p, log->job);
	pack_u32(p, (uint32_t)log->deputy);
	pack_u32(p, log->epoch);
	pack_u32(p, log->gap);
	pack_u64(p, (uint64_t)log->saved_nsec);
	pack_u8(p, log->has_ended);
	pack_u8(p, (uint8_t)log->mark_count);
	for (size_t i = 0; i < log->mark_count; i++) {
		pack_raw(p, log->marks[i].checkpoint, CHECKPOINT_ID_SIZE);
		pack_u32(p, log->marks[i].epoch);
		pack_u64(p, (uint64_t)log->marks[i].nsec);
	}
	for (const struct logged_file *f = log->files; f; f = f->hh.next)
		pack_file(f, p);
}

static bool unpack_file(struct write_log *log, struct unpacker *u, uint32_t format)
{
	struct object_key key, dir;
	struct logged_file *f;
	const char *name, *path;

	unpack_copy(u, &key, sizeof(key));
	unpack_copy(u, &dir, sizeof(dir));
	name = witness_next_line(u);
	if (!name || strchr(name, '/') || key.len > sizeof(key.data) || dir.len > sizeof(dir.data))
		return false;
	f = write_log_add(log, &key, &dir, name);
	if (!f)
		return false;
	f->facts.created = unpack_u32(u);
	f->facts.renamed = unpack_u32(u);
	f->facts.written = unpack_u32(u);
	f->facts.foreign = unpack_u32(u);
	f->facts.unseen = unpack_u32(u);
	f->facts.seen_nsec = (int64_t)unpack_u64(u);
	for (unsigned int left = unpack_u8(u); left; left--) {
		struct length l;

		l.first = unpack_u32(u);
		l.last = unpack_u32(u);
		l.bytes = unpack_u64(u);
		l.sum = unpack_u64(u);
		l.use = (enum witness_use)unpack_u8(u);
		l.whole = format > 1 ? unpack_u64(u) : 0;
		add_length(f, l);
	}
	if (format == 1)
		return !u->failed;
	f->facts.removed = unpack_u32(u);
	path = witness_next_line(u);
	if (path && *path == '/')
		write_log_place(log, &key, path, false);
	return path && !u->failed;
}

bool write_log_unpack(struct write_log *log, struct unpacker u)
{
	const uint32_t format = unpack_u32(&u);
	bool ok = format >= 1 && format <= FORMAT;

	log->job = unpack_u64(&u);
	log->deputy = (pid_t)unpack_u32(&u);
	log->epoch = unpack_u32(&u);
	log->gap = unpack_u32(&u);
	log->saved_nsec = (int64_t)unpack_u64(&u);
	log->has_ended = unpack_u8(&u);
	log->mark_count = unpack_u8(&u);
	ok = ok && log->mark_count <= WRITE_LOG_MARKS_MAX;
	for (size_t i = 0; ok && i < log->mark_count; i++) {
		unpack_copy(&u, log->marks[i].checkpoint, CHECKPOINT_ID_SIZE);
		log->marks[i].epoch = unpack_u32(&u);
		log->marks[i].nsec = format > 2 ? (int64_t)unpack_u64(&u) : 0;
	}
	ok = ok && !u.failed;
	while (ok && u.len)
		ok = unpack_file(log, &u, format);
	if (!ok)
		write_log_done(log);
	return ok;
}
