/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Implements writers.h with a table of inodes. Each inode has a list of its writers, oldest first.
 */
#include "mfsfuse/server/sharing/writers.h"

#include <fcntl.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/files/identity.h"
#include "common/mfs/lost_copies.h"
#include "common/scope_lock.h"
#include "mfsfuse/server/base/fds.h"
#include "mfsfuse/server/changes/leases.h"
#include "mfsfuse/server/sharing/local_mappings.h"
#include "mfsfuse/server/sharing/lone_mappers.h"
#include "mfsfuse/server/sharing/uses.h"

/* The time from close(2) on a busy client to the end of the open file here. */
#define CLOSE_MS 100u
/* The time that a program which uses locks may need to take its first one. */
#define LOCK_MS 1000u
/* How long to look for a lock of a local process, which may hold its locks only briefly. */
#define LOCAL_MS 200u
/* After a wait has timed out, the same wait is skipped for this long. */
#define SKIP_WAIT_MS TEST_NUMBER("mfs/again-ms", 3000)
#define SKIP_LOCAL_WAIT_MS 60000u
#define LOCKLESS_SLOTS 256u
#define WAITING_MAX 64u
/* A local writer that has just passed its gate is not in /proc yet, and the search is dear. */
#define LONE_AGAIN_MS 1000

struct file_key {
	uint64_t dev, ino;
};

struct written_file {
	struct file_key key;
	struct writer *writers;
	bool locked;          /* a client has taken a lock since this entry was made */
	unsigned int mappers; /* writers that may map the file */
	struct mfs_fh node;   /* set while there are such writers */
	struct lone_mapper lone;
	bool is_lone_confirmed;
	unsigned int lone_enders; /* writers that wait for it */
	int64_t lone_ended_ms;
	UT_hash_handle hh;
};

struct writer {
	struct writer *prev, *next;
	struct written_file *file;
	const struct session *s;
	uint32_t job;
	bool reads; /* also open for reading */
	bool may_map;
	bool closing;           /* it no longer conflicts with other writers */
	uint64_t opened_ms;     /* milliseconds */
	uint64_t no_wait_until; /* until then, nobody waits again for its close or lock */
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;  /* protects all state of this file */
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER; /* a lock was taken or a writer closed */
static struct written_file *files;
static unsigned int waiting;

/* ------------------------------------------------------------------ files without locks */

static struct {
	struct file_key key;
	uint64_t until; /* milliseconds */
} lockless[LOCKLESS_SLOTS];

static unsigned int lockless_slot(const struct file_key *k)
{
	return (unsigned int)((k->ino ^ k->dev) % LOCKLESS_SLOTS);
}

static bool is_lockless(const struct file_key *k)
{
	const unsigned int n = lockless_slot(k);

	return lockless[n].key.ino == k->ino && lockless[n].key.dev == k->dev &&
	       (uint64_t)clock_ms() < lockless[n].until;
}

static void note_lockless(const struct file_key *k)
{
	lockless[lockless_slot(k)].key = *k;
	lockless[lockless_slot(k)].until = (uint64_t)clock_ms() + SKIP_LOCAL_WAIT_MS;
}

/* ------------------------------------------------------------------ the table */

static bool get_file_key(int fd, struct file_key *ret)
{
	struct statx st;

	/* The caller may hold deleg.lock, and so must not wait for NFS. */
	if (statx(fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_TYPE | STATX_INO, &st) < 0 ||
	    !S_ISREG(st.stx_mode))
		return false;
	*ret = (struct file_key){.dev = file_dev(&st), .ino = st.stx_ino};
	return true;
}

static struct written_file *find_written_file(const struct file_key *key)
{
	struct written_file *f = NULL;

	HASH_FIND(hh, files, key, sizeof(*key), f);
	return f;
}

struct writer *writer_new(struct session *s, uint32_t job, int fd, int flags)
{
	struct file_key key;
	struct writer *w;

	if ((flags & O_ACCMODE) == O_RDONLY || !get_file_key(fd, &key))
		return NULL;
	w = calloc(1, sizeof(*w));
	if (!w)
		return NULL;
	w->s = s;
	w->job = job;
	w->reads = (flags & O_ACCMODE) == O_RDWR;
	w->opened_ms = (uint64_t)clock_ms();
	pthread_mutex_lock(&lock);
	w->file = find_written_file(&key);
	if (!w->file)
		HASH_ADD_NEW(files, key, key, w->file);
	if (w->file)
		DL_APPEND(w->file->writers, w);
	pthread_mutex_unlock(&lock);
	if (!w->file) {
		free(w);
		return NULL;
	}
	return w;
}

void writer_allow_mapping(struct writer *w, int fd, const struct mfs_fh *node, bool is_remote)
{
	if (!w || !w->reads)
		return;
	LOCK_SCOPE(&lock);
	w->may_map = true;
	w->file->node = *node;
	/* A gate opens the file as root, which a network file system may refuse. */
	if (w->file->mappers++ == 0 && !w->file->locked && !is_remote)
		local_maps_guard(fd);
}

static void writer_free(struct writer *w)
{
	struct written_file *f;

	if (!w)
		return;
	f = w->file;
	pthread_mutex_lock(&lock);
	DL_DELETE(f->writers, w);
	if (!f->writers) {
		HASH_DEL(files, f);
		free(f);
	}
	pthread_cond_broadcast(&changed);
	pthread_mutex_unlock(&lock);
	free(w);
}

void writer_close(struct writer *w, int fd)
{
	if (w) {
		pthread_mutex_lock(&lock);
		w->closing = true;
		if (w->may_map && --w->file->mappers == 0) {
			local_maps_release(fd);
			lone_mappers_release(fd);
			w->file->lone.s = NULL;
			w->file->is_lone_confirmed = false;
		}
		pthread_cond_broadcast(&changed);
		pthread_mutex_unlock(&lock);
		FAIL_POINT("mfs/writer-closes");
	}
	fd_close(fd);
	writer_free(w);
}

void writer_freep(struct writer **w)
{
	writer_free(*w);
}

void writer_note_lock(struct writer *w, int fd)
{
	if (!w)
		return;
	LOCK_SCOPE(&lock);
	if (w->file->mappers && !w->file->locked)
		local_maps_release(fd);
	w->file->locked = true;
	pthread_cond_broadcast(&changed);
}

bool writer_may_map(const struct writer *w)
{
	return w && w->may_map;
}

bool writer_has_seen_lock(const struct writer *w)
{
	LOCK_SCOPE(&lock);
	return w && w->file->locked;
}

/* ------------------------------------------------------------------ lone mappers */

static void clear_lone(struct written_file *f)
{
	f->lone.s = NULL;
	f->is_lone_confirmed = false;
	f->lone_ended_ms = clock_ms();
}

enum lone_claim writer_claim_lone(struct writer *w, const struct mfs_fh *node)
{
	struct written_file *f = w && w->may_map ? w->file : NULL;

	LOCK_SCOPE(&lock);
	if (!f || f->lone_enders || clock_ms() < f->lone_ended_ms + LONE_AGAIN_MS)
		return LONE_REFUSED;
	for (const struct writer *o = f->writers; o; o = o->next)
		if (o->s != w->s)
			return LONE_REFUSED;
	if (f->lone.s)
		return f->is_lone_confirmed ? LONE_HELD : LONE_REFUSED;
	f->lone = (struct lone_mapper){w->s, *node};
	return LONE_CLAIMED;
}

bool writer_confirm_lone(struct writer *w, bool is_alone)
{
	struct written_file *f = w->file;

	LOCK_SCOPE(&lock);
	if (!is_alone || f->lone_enders || f->lone.s != w->s)
		clear_lone(f);
	else
		f->is_lone_confirmed = true;
	return f->is_lone_confirmed;
}

struct lone_mapper writers_begin_sharing(const struct session *s, int fd)
{
	struct written_file *f;
	struct file_key key;

	if (!get_file_key(fd, &key))
		return (struct lone_mapper){0};
	LOCK_SCOPE(&lock);
	f = find_written_file(&key);
	if (!f || !f->lone.s || f->lone.s == s)
		return (struct lone_mapper){0};
	f->lone_enders++;
	return f->lone;
}

/* The entry may have been made anew meanwhile. */
void writers_end_sharing(int fd)
{
	struct written_file *f;
	struct file_key key;

	if (!get_file_key(fd, &key))
		return;
	LOCK_SCOPE(&lock);
	f = find_written_file(&key);
	if (f && f->lone_enders) {
		f->lone_enders--;
		clear_lone(f);
	}
}

/* ------------------------------------------------------------------ other nodes */

/*
 * Returns an earlier writer than @w from another session, or NULL. With @skip_timed_out, it skips
 * the writers for which a wait has recently timed out.
 */
static struct writer *find_earlier_writer(const struct writer *w, bool skip_timed_out)
{
	struct writer *o = w->file->writers;

	while (o != w && (o->s == w->s || o->closing ||
			  (skip_timed_out && (uint64_t)clock_ms() < o->no_wait_until)))
		o = o->next;
	return o == w ? NULL : o;
}

/* Returns until when @w waits for @o to close the file or, if @patient, to lock it. */
static uint64_t conflict_deadline(const struct writer *o, const struct writer *w, bool patient)
{
	const uint64_t closed = w->opened_ms + CLOSE_MS, locked = o->opened_ms + LOCK_MS;

	return patient && locked > closed ? locked : closed;
}

static void wait_for_change(uint64_t ms)
{
	const struct timespec t = clock_deadline((int64_t)ms - clock_ms());

	waiting++;
	pthread_cond_clockwait(&changed, &lock, CLOCK_MONOTONIC, &t);
	waiting--;
}

bool writer_check_conflict(struct writer *w, bool patient)
{
	struct writer *o;

	LOCK_SCOPE(&lock);
	while (!w->file->locked && waiting < WAITING_MAX && (o = find_earlier_writer(w, true))) {
		const uint64_t end = conflict_deadline(o, w, patient);

		if ((uint64_t)clock_ms() >= end) {
			o->no_wait_until = (uint64_t)clock_ms() + SKIP_WAIT_MS;
			continue;
		}
		wait_for_change(end);
	}
	return !w->file->locked && find_earlier_writer(w, false);
}

/* ------------------------------------------------------------------ this node */

/*
 * Returns a writer of @s to wait for, or NULL if there is none or other sessions write the file.
 * Such a writer must be closing: a client asks for the check only if it has no other open file that
 * could be mapped.
 */
static struct writer *find_closing_writer(const struct written_file *f, const struct session *s)
{
	struct writer *o, *own = NULL;

	DL_FOREACH (f->writers, o) {
		if (o->s != s)
			return NULL;
		if (o->reads && (uint64_t)clock_ms() >= o->no_wait_until)
			own = o;
	}
	return own;
}

/* Waits briefly for the files that @s is closing. The caller holds the lock. */
static void wait_for_closing_writers(const struct file_key *key, const struct session *s)
{
	const uint64_t end = (uint64_t)clock_ms() + CLOSE_MS;
	struct written_file *f;
	struct writer *o;

	while ((f = find_written_file(key)) && waiting < WAITING_MAX &&
	       (o = find_closing_writer(f, s))) {
		if ((uint64_t)clock_ms() >= end)
			o->no_wait_until = (uint64_t)clock_ms() + SKIP_WAIT_MS;
		else
			wait_for_change(end);
	}
}

static bool has_record_lock(int fd)
{
	struct flock fl = {.l_type = F_WRLCK, .l_whence = SEEK_SET};

	return fcntl(fd, F_OFD_GETLK, &fl) == 0 && fl.l_type != F_UNLCK;
}

static bool has_client_writer(const struct file_key *key)
{
	LOCK_SCOPE(&lock);
	return find_written_file(key);
}

bool writers_exist(int fd)
{
	struct file_key key;

	return get_file_key(fd, &key) && has_client_writer(&key);
}

bool writers_exist_beside_lost(int fd, uint32_t seq)
{
	const struct written_file *f;
	struct file_key key;

	if (!get_file_key(fd, &key))
		return false;
	LOCK_SCOPE(&lock);
	f = find_written_file(&key);
	for (const struct writer *w = f ? f->writers : NULL; w; w = w->next)
		if ((w->job != seq && w->job != WRITER_OF_LOCKS) ||
		    !lost_copy_exists(w->s->node, seq))
			return true;
	return false;
}

/* A lease cannot tell a local writer from the server, but programs that lock need no search. */
static bool has_hidden_local_writer(int fd, const struct file_key *key)
{
	const struct written_file *f;
	bool is_locked;

	pthread_mutex_lock(&lock);
	f = find_written_file(key);
	is_locked = f && f->locked;
	pthread_mutex_unlock(&lock);
	return !is_locked && uses_has_local_writer(fd);
}

bool writers_are_local(const struct session *s, int fd, bool patient)
{
	_cleanup_fd_ int file = -1;
	struct file_key key;
	uint64_t end;

	if (!get_file_key(fd, &key))
		return false;
	pthread_mutex_lock(&lock);
	wait_for_closing_writers(&key, s);
	patient = patient && !is_lockless(&key);
	pthread_mutex_unlock(&lock);
	file = reopen_fd(fd, O_RDONLY | O_NONBLOCK | O_NOCTTY);
	end = (uint64_t)clock_ms() + LOCAL_MS;
	while (file >= 0 && lease_has_writer(file)) {
		if (has_record_lock(file) ||
		    (has_client_writer(&key) && !has_hidden_local_writer(file, &key)))
			return false;
		if (!patient || (uint64_t)clock_ms() >= end) {
			pthread_mutex_lock(&lock);
			note_lockless(&key);
			pthread_mutex_unlock(&lock);
			return true;
		}
		usleep(has_client_writer(&key) ? LOCAL_MS * 1000 / 4 : 1000);
	}
	return false;
}

static bool has_lockless_mapper(const struct file_key *key, const struct session *ignored)
{
	const struct written_file *f = find_written_file(key);

	for (const struct writer *w = f && !f->locked ? f->writers : NULL; w; w = w->next)
		if (w->may_map && !w->closing && w->s != ignored)
			return true;
	return false;
}

bool writers_find_mappable(int fd, struct mfs_fh *ret)
{
	struct file_key key;

	if (!get_file_key(fd, &key))
		return false;
	LOCK_SCOPE(&lock);
	if (!has_lockless_mapper(&key, NULL))
		return false;
	*ret = find_written_file(&key)->node;
	return true;
}

bool writers_wait_until_mappable(int fd, const struct session *ignored)
{
	const uint64_t end = (uint64_t)clock_ms() + LOCK_MS;
	struct file_key key;

	if (!get_file_key(fd, &key) || has_record_lock(fd))
		return true;
	LOCK_SCOPE(&lock);
	while (has_lockless_mapper(&key, ignored) && (uint64_t)clock_ms() < end)
		wait_for_change(end);
	return !has_lockless_mapper(&key, ignored);
}
