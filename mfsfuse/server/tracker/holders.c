/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Walks /proc for the writers of a file, and locks those of /mfs out; see holders.h. */
#include "mfsfuse/server/tracker/holders.h"

#include <errno.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
#include <linux/kcmp.h>

#include "common/clock.h"
#include "common/fail_point.h"
#include "common/hash.h"
#include "common/job_id.h"
#include "common/number.h"
#include "common/system/proc.h"
#include "common/system/proc_files.h"
#include "mfsfuse/server/tracker/authors.h"

#define LOCKS 256
#define WAIT_SECONDS 10
/* During the search nobody can open the files. */
#define SEARCH_MS TEST_NUMBER("witness/search-ms", 60000)

struct search {
	const struct witness_request *request;
	struct step *const *steps;
	struct stat *files;
	size_t count;
};

/* A cut takes one of them before the lock of watch.c. */
static pthread_rwlock_t locks[LOCKS];

static bool is_shared_with(const struct proc_file *file, pid_t pid)
{
	_cleanup_(proc_fds_done) struct proc_fds fds = {0};
	const long fd = number_parse(basename(file->link), 0, INT32_MAX);

	(void)proc_fds_open(&fds, pid);
	while (!file->mapped && proc_fds_next(&fds))
		if (syscall(SYS_kcmp, file->pid, pid, KCMP_FILE, fd, (long)fds.number) == 0)
			return true;
	return false;
}

static bool is_foreign(const struct witness_request *m, struct proc_file file)
{
	struct proc_stat deputy;

	if (authors_is_part_of(file.pid, jobid_seq(m->job)))
		return false;
	if (m->deputy > 0 && proc_stat(m->deputy, &deputy) == 0 &&
	    (is_shared_with(&file, m->deputy) || is_shared_with(&file, deputy.parent)))
		return false;
	return proc_file_describe(&file); /* the process may have ended meanwhile */
}

static int check_file(void *arg, const struct proc_file *file)
{
	const struct search *s = arg;

	for (size_t i = 0; file->writable && i < s->count; i++)
		if (s->files[i].st_ino == file->ino && s->files[i].st_dev == file->dev &&
		    s->steps[i]->verdict != VERDICT_HELD && is_foreign(s->request, *file))
			s->steps[i]->verdict = VERDICT_HELD;
	return 0;
}

void holders_find(const struct witness_request *m, struct step *const *steps, const int *fds,
		  size_t count)
{
	_cleanup_free_ struct stat *files = calloc(count, sizeof(*files));
	struct search s = {m, steps, files, count};

	for (size_t i = 0; files && i < count; i++)
		if (fds[i] >= 0)
			(void)fstat(fds[i], &files[i]);
	if (files && proc_files_of_live_threads(check_file, &s, clock_ms() + SEARCH_MS) == 0)
		return;
	for (size_t i = 0; i < count; i++)
		steps[i]->verdict = VERDICT_SHARED;
}

static void init_locks(void)
{
	for (size_t i = 0; i < LOCKS; i++)
		pthread_rwlock_init(&locks[i], NULL);
}

static pthread_rwlock_t *lock_of(const uint8_t *handle, size_t len)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	pthread_once(&once, init_locks);
	return &locks[hash_more(HASH_START, handle, len) % LOCKS];
}

pthread_rwlock_t *holders_begin_write(const struct mfs_fh *fh)
{
	pthread_rwlock_t *lock = lock_of(fh->data, fh->len);

	return pthread_rwlock_rdlock(lock) == 0 ? lock : NULL;
}

/* ThreadSanitizer does not know pthread_rwlock_clockwrlock(). */
pthread_rwlock_t *holders_stop_writes(const struct object_key *key)
{
	const struct timespec deadline = {.tv_sec = time(NULL) + WAIT_SECONDS};
	pthread_rwlock_t *lock = lock_of(key->data, key->len);

	return pthread_rwlock_timedwrlock(lock, &deadline) == 0 ? lock : NULL;
}

void holders_unlockp(pthread_rwlock_t *const *lock)
{
	if (*lock)
		pthread_rwlock_unlock(*lock);
}
