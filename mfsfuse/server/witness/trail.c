/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps and packs a trail; see trail.h. */
#include "mfsfuse/server/witness/trail.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "common/hash.h"
#include "mfsfuse/wire/hash_table.h"

#define FORMAT 3u
#define NAMES_MAX (TRAIL_FILES_MAX / 4) /* beyond it, names that merely pass are left out */
#define ALL_FILES_MAX (8 * TRAIL_FILES_MAX)

static atomic_uint all_files;

struct trail_file *trail_find(const struct trail *t, const struct object_key *key)
{
	struct trail_file *f;

	HASH_FIND(hh, t->files, key, sizeof(*key), f);
	return f;
}

static void set_name(struct trail_file *f, const struct object_key *dir, const char *name)
{
	f->facts.dir = *dir;
	snprintf(f->facts.name, sizeof(f->facts.name), "%s", name);
}

struct trail_file *trail_add(struct trail *t, const struct object_key *key,
			     const struct object_key *dir, const char *name)
{
	/* Other trails never take the room for a job's first few files. */
	const unsigned int max = all_files < ALL_FILES_MAX ? TRAIL_FILES_MAX : 64;
	struct trail_file *f = trail_find(t, key);

	if (f) {
		set_name(f, dir, name);
		return f;
	}
	if (HASH_COUNT(t->files) < max)
		HASH_ADD_NEW(t->files, facts.key, *key, f);
	if (!f) {
		t->gap = t->epoch;
		return NULL;
	}
	all_files++;
	t->name_count += !key->fsid;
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
static struct trail_file *add_name(struct trail *t, const struct object_key *dir, const char *name)
{
	const struct object_key key = key_of_name(dir, name);

	if (HASH_COUNT(t->files) < TRAIL_FILES_MAX / 2 || trail_find(t, &key))
		return trail_add(t, &key, dir, name);
	t->gap = t->epoch;
	return NULL;
}

void trail_keep_place(struct trail *t, const struct object_key *dir, const char *path)
{
	const struct object_key none = {0}, key = key_of_name(&none, path);
	struct trail_file *former =
		t->name_count < NAMES_MAX ? trail_add(t, &key, &none, "") : NULL;

	if (!former)
		t->gap = t->epoch;
	else if (!former->path)
		former->path = strdup(path);
	for (const struct trail_file *f = t->files; former && f; f = f->hh.next) {
		struct trail_file *name;

		if (!f->facts.written || memcmp(&f->facts.dir, dir, sizeof(key)) != 0)
			continue;
		name = add_name(t, &key, f->facts.name);
		if (name)
			name->facts.written = TRAIL_FIRST_EPOCH; /* no warning if it is gone */
	}
}

void trail_place(struct trail *t, const struct object_key *dir, const char *path, bool has_moved)
{
	struct trail_file *d = trail_find(t, dir);

	if (!d && dir->fsid)
		d = trail_add(t, dir, &(struct object_key){0}, "");
	if (!d || (d->path && !has_moved))
		return;
	if (d->path)
		trail_keep_place(t, dir, d->path);
	free(d->path);
	d->path = strdup(path);
	for (struct trail_file *f = has_moved ? t->files : NULL; f; f = f->hh.next)
		if (memcmp(&f->facts.dir, dir, sizeof(*dir)) == 0)
			f->facts.foreign = t->epoch;
}

void trail_drop(struct trail *t, struct trail_file *f)
{
	if (!f)
		return;
	HASH_DEL(t->files, f);
	all_files--;
	t->name_count -= !f->facts.key.fsid;
	free(f->lengths);
	free(f->path);
	free(f);
}

void trail_done(struct trail *t)
{
	while (t->files)
		trail_drop(t, t->files);
	*t = (struct trail){0};
}

void trail_make_room(struct trail *t)
{
	const bool drops_files = HASH_COUNT(t->files) >= TRAIL_FILES_MAX / 2;
	struct trail_file *f, *next;

	if (!drops_files && t->name_count < NAMES_MAX / 2)
		return;
	HASH_ITER (hh, t->files, f, next) {
		/* A directory that the job changes again gets its path anew. */
		if ((drops_files || !f->facts.key.fsid) && f->facts.written < t->epoch &&
		    f->now.use == WITNESS_CLOSED) {
			t->gap = MAX(t->gap, f->facts.written);
			trail_drop(t, f);
		}
	}
}

/* ------------------------------------------------------------------ events */

static enum trail_news note_overflow(struct trail *t)
{
	t->gap = t->epoch;
	for (struct trail_file *f = t->files; f; f = f->hh.next) {
		f->facts.foreign = t->epoch;
		f->state = FILE_CHANGED;
	}
	return NEWS_URGENT;
}

/* The restored job will use this name again. There may be very many, and they matter least. */
static void add_passing_name(struct trail *t, const struct object_key *dir, const char *name)
{
	struct trail_file *f = name && t->name_count < NAMES_MAX ? add_name(t, dir, name) : NULL;

	if (f)
		f->facts.written = t->epoch;
	else if (name)
		t->gap = t->epoch;
}

static enum trail_news note_end(struct trail *t, struct trail_file *f, const struct fan_event *e,
				enum author author)
{
	const struct file_facts facts = f->facts;

	/* The names in a directory need its path. */
	if (f->path || (e->mask & FAN_ONDIR && author != AUTHOR_JOB && !facts.removed))
		return NEWS_NONE;
	if (e->mask & FAN_ONDIR && facts.created == t->epoch && HASH_COUNT(t->files) < NAMES_MAX)
		return NEWS_NONE;
	trail_drop(t, f);
	if (!facts.written || facts.removed)
		return NEWS_NONE;
	if (author == AUTHOR_JOB && facts.created == t->epoch) {
		t->just_gone[t->gone_count++ % TRAIL_GONE_MAX] = facts.key;
		return NEWS_NONE;
	}
	f = add_name(t, &facts.dir, facts.name);
	if (!f)
		return NEWS_PLAIN;
	f->facts.written = MAX(f->facts.written, facts.written);
	if (author == AUTHOR_OTHER && facts.created < t->epoch)
		f->facts.foreign = t->epoch;
	return NEWS_PLAIN;
}

/* Linux does not tell which file a rename has replaced, but reports its end soon afterwards. */
static void note_replaced(struct trail *t, const struct trail_file *ended)
{
	const struct trail_file *f = trail_find(t, &t->last_renamed);
	struct trail_file *name = NULL;

	if (f && f != ended && !(ended && ended->facts.created == t->epoch))
		name = add_name(t, &f->facts.dir, f->facts.name);
	if (name)
		name->facts.removed = name->facts.written = t->epoch;
	t->last_renamed = (struct object_key){0};
}

static enum trail_news note_removal(struct trail *t, struct trail_file *f,
				    const struct fan_event *e)
{
	add_passing_name(t, &e->dir.key, e->dir.name);
	for (unsigned int i = 0; i < TRAIL_GONE_MAX; i++)
		if (memcmp(&t->just_gone[i], &e->self.key, sizeof(e->self.key)) == 0)
			return NEWS_NONE;
	if (f)
		f->facts.removed = t->epoch;
	if (f && f->facts.created == t->epoch)
		return NEWS_NONE;
	/* Without room, note_end() drops a temporary directory, and so the way to this name. */
	f = trail_find(t, &e->dir.key);
	if (f && f->facts.created == t->epoch && HASH_COUNT(t->files) >= NAMES_MAX)
		t->gap = t->epoch;
	f = add_name(t, &e->dir.key, e->dir.name);
	if (f)
		f->facts.removed = f->facts.written = t->epoch;
	return NEWS_PLAIN;
}

static enum trail_news note_change(struct trail *t, struct trail_file *f, const struct fan_event *e,
				   enum author author, int64_t now_nsec)
{
	const struct fan_object *place = e->new_dir.name ? &e->new_dir : &e->dir;
	const bool is_new = !f;
	const bool is_link = f && (e->mask & ~(uint64_t)FAN_DELETE) == FAN_CREATE;

	if (author == AUTHOR_JOB && (is_link || e->mask & FAN_RENAME))
		add_passing_name(t, &e->dir.key, e->dir.name);
	/* A further link changes no contents. */
	if (is_link)
		return NEWS_PLAIN;
	if (author == AUTHOR_JOB && place->name)
		f = trail_add(t, &e->self.key, &place->key, place->name);
	if (!f)
		return NEWS_NONE;
	if (is_new && e->mask & FAN_CREATE)
		f->facts.created = t->epoch;
	f->state = FILE_CHANGED;
	f->facts.seen_nsec = now_nsec;
	if (author == AUTHOR_JOB) {
		f->facts.written = t->epoch;
		if (e->mask & FAN_RENAME) {
			f->facts.renamed = t->epoch;
			t->last_renamed = f->facts.key;
		}
	}
	if (author != AUTHOR_OTHER)
		return NEWS_PLAIN;
	if (f->facts.foreign == t->epoch)
		return NEWS_NONE;
	f->facts.foreign = t->epoch;
	return NEWS_URGENT;
}

/* One event may report several things. */
enum trail_news trail_note(struct trail *t, const struct fan_event *e, enum author author,
			   int64_t now_nsec)
{
	const struct object_key *key = e->self.known ? &e->self.key : &e->dir.key;
	enum trail_news news = NEWS_NONE, more = NEWS_NONE;

	if (e->mask & FAN_Q_OVERFLOW)
		return note_overflow(t);
	if (author == AUTHOR_UNKNOWN) {
		struct trail_file *f = trail_find(t, key);

		/* A restore then warns if the file is gone. */
		if (f && f->is_older_than_job && e->mask & (FAN_DELETE_SELF | FAN_RENAME))
			f->facts.written = t->epoch;
		/* These names lead only to copies. */
		if (f && f->facts.written == t->epoch && !f->is_older_than_job &&
		    !(e->mask & FAN_ONDIR))
			add_passing_name(t, &e->new_dir.key, e->new_dir.name);
		if (e->mask & FAN_DELETE && e->mask & FAN_ONDIR && trail_find(t, &e->dir.key))
			add_passing_name(t, &e->dir.key, e->dir.name);
		author = AUTHOR_OTHER;
	}
	if (e->mask & FAN_DELETE_SELF && author == AUTHOR_JOB)
		note_replaced(t, trail_find(t, key));
	if (e->mask & FAN_DELETE_SELF)
		return trail_find(t, key) ? note_end(t, trail_find(t, key), e, author) : NEWS_NONE;
	/* The times of a directory change no contents. */
	if (!e->self.known)
		return NEWS_NONE;
	if (e->mask & (FAN_CREATE | FAN_MODIFY | FAN_RENAME))
		news = note_change(t, trail_find(t, key), e, author, now_nsec);
	if (e->mask & FAN_DELETE && author == AUTHOR_JOB && e->dir.name)
		more = note_removal(t, trail_find(t, key), e);
	return MAX(news, more);
}

/* ------------------------------------------------------------------ checkpoints */

static void add_length(struct trail_file *f, struct length l)
{
	struct length *all;

	if (f->lengths && f->length_count == TRAIL_MARKS_MAX)
		memmove(f->lengths, f->lengths + 1, --f->length_count * sizeof(l));
	all = reallocarray(f->lengths, f->length_count + 1, sizeof(l));
	if (!all)
		return;
	f->lengths = all;
	f->lengths[f->length_count++] = l;
}

static void mark_file(struct trail_file *f, uint32_t epoch)
{
	struct length *l = f->length_count ? &f->lengths[f->length_count - 1] : NULL;

	f->now.first = f->now.last = epoch;
	if (l && l->last == epoch - 1 && l->bytes == f->now.bytes && l->sum == f->now.sum &&
	    l->whole == f->now.whole && l->use == f->now.use)
		l->last = epoch;
	else
		add_length(f, f->now);
}

void trail_mark(struct trail *t, const uint8_t *checkpoint)
{
	if (t->mark_count == TRAIL_MARKS_MAX)
		memmove(t->marks, t->marks + 1, --t->mark_count * sizeof(*t->marks));
	memcpy(t->marks[t->mark_count].checkpoint, checkpoint, CHECKPOINT_ID_SIZE);
	t->marks[t->mark_count].nsec = t->epoch_nsec;
	t->marks[t->mark_count++].epoch = t->epoch;
	for (struct trail_file *f = t->files; f; f = f->hh.next)
		if (f->state == FILE_MEASURED && f->facts.written < t->epoch)
			mark_file(f, t->epoch);
}

void trail_adopt(struct trail *t, uint32_t epoch)
{
	for (struct trail_file *f = t->files; f; f = f->hh.next)
		if (f->state == FILE_MEASURED && f->now.use && !trail_length_at(f, epoch).last)
			mark_file(f, epoch);
}

struct trail_mark trail_mark_of(const struct trail *t, const uint8_t *checkpoint)
{
	for (size_t i = 0; i < t->mark_count; i++)
		if (memcmp(t->marks[i].checkpoint, checkpoint, CHECKPOINT_ID_SIZE) == 0)
			return t->marks[i];
	return (struct trail_mark){0};
}

void trail_go_back(struct trail *t, uint32_t epoch)
{
	while (t->mark_count && t->marks[t->mark_count - 1].epoch > epoch)
		t->mark_count--;
}

struct length trail_length_at(const struct trail_file *f, uint32_t epoch)
{
	for (size_t i = 0; i < f->length_count; i++)
		if (f->lengths[i].first <= epoch && epoch <= f->lengths[i].last)
			return f->lengths[i];
	return (struct length){0};
}

/* ------------------------------------------------------------------ the stored form */

static void pack_file(const struct trail_file *f, struct packer *p)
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

void trail_pack(const struct trail *t, struct packer *p)
{
	pack_u32(p, FORMAT);
	pack_u64(p, t->job);
	pack_u32(p, (uint32_t)t->deputy);
	pack_u32(p, t->epoch);
	pack_u32(p, t->gap);
	pack_u64(p, (uint64_t)t->saved_nsec);
	pack_u8(p, t->has_ended);
	pack_u8(p, (uint8_t)t->mark_count);
	for (size_t i = 0; i < t->mark_count; i++) {
		pack_raw(p, t->marks[i].checkpoint, CHECKPOINT_ID_SIZE);
		pack_u32(p, t->marks[i].epoch);
		pack_u64(p, (uint64_t)t->marks[i].nsec);
	}
	for (const struct trail_file *f = t->files; f; f = f->hh.next)
		pack_file(f, p);
}

static bool unpack_file(struct trail *t, struct unpacker *u, uint32_t format)
{
	struct object_key key, dir;
	struct trail_file *f;
	const char *name, *path;

	unpack_copy(u, &key, sizeof(key));
	unpack_copy(u, &dir, sizeof(dir));
	name = witness_next_line(u);
	if (!name || strchr(name, '/') || key.len > sizeof(key.data) || dir.len > sizeof(dir.data))
		return false;
	f = trail_add(t, &key, &dir, name);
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
		trail_place(t, &key, path, false);
	return path && !u->failed;
}

bool trail_unpack(struct trail *t, struct unpacker u)
{
	const uint32_t format = unpack_u32(&u);
	bool ok = format >= 1 && format <= FORMAT;

	t->job = unpack_u64(&u);
	t->deputy = (pid_t)unpack_u32(&u);
	t->epoch = unpack_u32(&u);
	t->gap = unpack_u32(&u);
	t->saved_nsec = (int64_t)unpack_u64(&u);
	t->has_ended = unpack_u8(&u);
	t->mark_count = unpack_u8(&u);
	ok = ok && t->mark_count <= TRAIL_MARKS_MAX;
	for (size_t i = 0; ok && i < t->mark_count; i++) {
		unpack_copy(&u, t->marks[i].checkpoint, CHECKPOINT_ID_SIZE);
		t->marks[i].epoch = unpack_u32(&u);
		t->marks[i].nsec = format > 2 ? (int64_t)unpack_u64(&u) : 0;
	}
	ok = ok && !u.failed;
	while (ok && u.len)
		ok = unpack_file(t, &u, format);
	if (!ok)
		trail_done(t);
	return ok;
}
