/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Searches the sessions and /proc, within a budget of CPU time; see uses.h. */
#include "mfsfuse/server/sharing/uses.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "common/fd.h"
#include "common/mfs/ioctl.h"
#include "common/scope_lock.h"
#include "common/system/proc_files.h"
#include "common/time_budget.h"
#include "mfsfuse/server/base/fds.h"
#include "mfsfuse/server/changes/leases.h"

#define WRITERS_SHARE 5 /* searches for writers take at most this fraction of a CPU */
#define SEARCHES_MAX 16 /* at a time; a process that hangs can hold them up */

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* no other is taken while it is held */
static struct time_budget budget;                        /* lock */
static unsigned int searches;                            /* lock */

struct use_search {
	const struct session *asker;
	const struct mfs_fh *node;
	dev_t dev;
	ino_t ino;
	unsigned int uses; /* enum mfs_use */
};

static void add_session_uses(struct session *s, void *arg)
{
	struct use_search *search = arg;

	if (s != search->asker)
		search->uses |= session_uses(s, search->node);
}

static int add_local_use(void *arg, const struct proc_file *file)
{
	struct use_search *search = arg;

	if (file->dev == search->dev && file->ino == search->ino)
		search->uses |= (file->writable ? MFS_USE_WRITE : MFS_USE_READ) |
				(file->mapped ? MFS_USE_MAP : 0);
	return 0;
}

static bool may_have_writer(int fd)
{
	_cleanup_fd_ int own = reopen_fd(fd, O_RDONLY | O_NONBLOCK | O_NOCTTY);

	return own < 0 || !lease_rules_out_writer(own);
}

static bool begin_search(void)
{
	LOCK_SCOPE(&lock);
	if (searches == SEARCHES_MAX || time_budget_wait(&budget))
		return false;
	searches++;
	return true;
}

static void end_search(int64_t cpu_usec)
{
	LOCK_SCOPE(&lock);
	searches--;
	time_budget_spend(&budget, cpu_usec, WRITERS_SHARE);
}

/* A job can ask at will. Beyond the budget it hears of a writer, and so a child comes home. */
static int add_local_writers(struct use_search *search)
{
	const int64_t begun_nsec = clock_read_nsec(CLOCK_THREAD_CPUTIME_ID);
	int r;

	if (search->uses & MFS_USE_WRITE)
		return 0;
	if (!begin_search()) {
		search->uses |= MFS_USE_WRITE | MFS_USE_GUESSED;
		return 0;
	}
	r = proc_files_of_others(add_local_use, search);
	end_search((clock_read_nsec(CLOCK_THREAD_CPUTIME_ID) - begun_nsec) / 1000);
	return r;
}

/* Does not ask a network file system, which may refuse root. */
static int identify(struct use_search *search, int fd)
{
	struct statx st;

	if (statx(fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_INO, &st) < 0)
		return -errno;
	search->dev = makedev(st.stx_dev_major, st.stx_dev_minor);
	search->ino = st.stx_ino;
	return 0;
}

unsigned int uses_find_local_writers(int fd)
{
	struct use_search search = {0};

	if (identify(&search, fd) < 0 || add_local_writers(&search) < 0)
		return MFS_USE_WRITE | MFS_USE_GUESSED;
	return search.uses;
}

bool uses_has_local_writer(int fd)
{
	return (uses_find_local_writers(fd) & (MFS_USE_WRITE | MFS_USE_GUESSED)) == MFS_USE_WRITE;
}

bool uses_may_have_local_writer(int fd)
{
	return uses_find_local_writers(fd) & MFS_USE_WRITE;
}

int uses_find(const struct session *asker, const struct served_file *f, bool only_writers,
	      uint64_t *ret)
{
	struct use_search search = {.asker = asker, .node = &f->node};
	int r;

	if (only_writers && !may_have_writer(f->fd))
		return 0;
	r = identify(&search, f->fd);
	if (r < 0)
		return r;
	sessions_each(add_session_uses, &search);
	r = only_writers ? add_local_writers(&search)
			 : proc_files_of_others(add_local_use, &search);
	*ret |= search.uses;
	return r;
}
