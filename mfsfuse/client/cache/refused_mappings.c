/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Counts each inode's mappable and unmappable open files, and answers the server's question whether
 * a file is mapped here. See refused_mappings.h.
 */
#include "mfsfuse/client/cache/refused_mappings.h"

#include <errno.h>
#include <fcntl.h>
#include <mqueue.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/sysmacros.h>
#include <unistd.h>
#include <linux/fuse.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/mfs/ioctl.h"
#include "common/mfs/job_marks.h"
#include "common/scope_lock.h"
#include "common/system/proc.h"
#include "common/system/proc_files.h"
#include "mfsfuse/client/base/callers.h"
#include "mfsfuse/client/base/saved_state.h"

/* A value of fi->fh that no struct file has: its lower half is 0. */
#define NO_FILE_HANDLE (1ull << 32)
/* For this long, a job that has moved here may still have its files open at the source. */
#define MOVED_MS 10000
#define MAPPERS_MAX 64 /* that are sent home at a time */

static pthread_mutex_t lock =
	PTHREAD_MUTEX_INITIALIZER; /* protects the counts and the backing id */

/* ------------------------------------------------------------------ the backing file */

static int make_backing(void)
{
	struct mq_attr attr = {.mq_maxmsg = 1, .mq_msgsize = 1};
	struct fuse_backing_map map = {.fd = -1};
	char name[32];
	int id;

	snprintf(name, sizeof(name), "/mosix-mfs-%d", (int)getpid());
	map.fd = mq_open(name, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600, &attr);
	if (map.fd < 0)
		return -errno;
	mq_unlink(name);
	id = ioctl(fuse_session_fd(client.se), FUSE_DEV_IOC_BACKING_OPEN, &map);
	if (id < 0)
		id = -errno;
	close(map.fd);
	return id;
}

/*
 * Returns the backing file's id, which stays the same for the life of the mount. Returns 0 if the
 * kernel has no passthrough, or had none at mount time.
 */
static int32_t get_backing_id(void)
{
	static bool tried;
	struct state_head *h = state_head();
	int id;

	if (h->backing_id || tried)
		return h->backing_id;
	tried = true;
	id = make_backing();
	if (id > 0)
		h->backing_id = id;
	else
		log_warn("The kernel cannot refuse mappings (%s): programs cannot open a file for "
			 "reading and writing while another node maps it without locks.",
			 strerror(-id));
	return h->backing_id;
}

/* ------------------------------------------------------------------ jobs that move here */

/* Needs the lock. */
static enum mfs_map_check choose_check(const struct call *c, uint64_t now)
{
	const struct inode *i = c->inode;

	if (i->unmappable)
		return MFS_MAP_REFUSED;
	if (i->rivalled && c->file->has_held_maps)
		return MFS_MAP_REFUSED;
	if (i->mappable_rw > i->rivalled ||
	    (i->job_arrived_ms && now <= i->job_arrived_ms + MOVED_MS))
		return MFS_MAP_UNCHECKED;
	if (c->file->has_held_maps ||
	    (!i->mappable && !(c->fi.flags & O_DIRECT) && get_backing_id()))
		return MFS_MAP_REFUSABLE;
	return MFS_MAP_UNREFUSABLE;
}

static bool has_held_maps(const struct peer *p, uint64_t job)
{
	return !p->view && jobid_home(job) == p->number && job_mark_is_set(job, JOB_MARK_HELD_MAPS);
}

/* The tether holds no calls of other programs, whose auxiliary vector has shorter words. */
static bool is_64_bit(pid_t pid)
{
	_cleanup_fd_ int fd = proc_open(pid, "auxv");
	uint64_t type;

	return fd >= 0 && read(fd, &type, sizeof(type)) == sizeof(type) && type <= UINT32_MAX;
}

void maps_ask(struct call *c)
{
	struct inode *i = c->inode;
	const uint64_t now = (uint64_t)clock_ms();
	bool moving;

	if ((c->fi.flags & O_ACCMODE) != O_RDWR)
		return;
	c->file->has_held_maps = has_held_maps(c->peer, c->file->job) && is_64_bit(c->pid);
	if (c->h.op == MFS_OP_CREATE) {
		c->h.c = MFS_MAP_REFUSABLE;
		return;
	}
	/* criu opens a job's files here while the frozen source copy still has them open. */
	moving = request_is_from_criu(c->req);
	LOCK_SCOPE(&lock);
	if (moving)
		i->job_arrived_ms = now;
	c->h.c = choose_check(c, now);
}

/* ------------------------------------------------------------------ open files */

/* A mapping needs read access, so write-only files do not count. */
static void count_mappable(const struct file *f, int change)
{
	const int mode = f->flags & O_ACCMODE;

	if (mode == O_RDONLY || mode == O_RDWR)
		f->inode->mappable += (unsigned int)change;
	if (mode == O_RDWR)
		f->inode->mappable_rw += (unsigned int)change;
	if (f->is_rivalled)
		f->inode->rivalled += (unsigned int)change;
}

static void refuse_maps(struct fuse_file_info *fi)
{
	fi->backing_id = state_head()->backing_id;
	fi->direct_io = 1;
	fi->keep_cache = 0;
}

int maps_open(struct file *f, struct fuse_file_info *fi, bool refuse)
{
	struct inode *i = f->inode;
	int err = 0;

	LOCK_SCOPE(&lock);
	/* A file that refuses mappings cannot use O_DIRECT either. */
	f->is_rivalled = refuse && f->has_held_maps && !i->unmappable;
	if (refuse && !f->is_rivalled && !i->mappable && !(fi->flags & O_DIRECT) &&
	    get_backing_id())
		f->no_maps = true;
	if (i->unmappable) {
		f->no_maps = true;
		err = fi->flags & FMODE_EXEC ? ETXTBSY : fi->flags & O_DIRECT ? EINVAL : 0;
	}
	f->maps_counted = true;
	f->rec->no_maps = f->is_rivalled ? REFUSER_TETHER : f->no_maps;
	if (f->no_maps) {
		i->unmappable++;
		refuse_maps(fi);
	} else {
		count_mappable(f, 1);
	}
	return err;
}

void maps_mark_rivals(const struct file *f)
{
	if (!f->has_held_maps)
		return;
	if (f->is_rivalled)
		job_mark_set(f->job, JOB_MARK_RIVALS, NULL);
	LOCK_SCOPE(&f->peer->lock);
	for (const struct file *o = f->inode->was_locked ? NULL : f->inode->files; o; o = o->next) {
		if ((o->flags & O_ACCMODE) == O_RDWR && o->rec->job && o->rec->job != f->job) {
			job_mark_set(f->job, JOB_MARK_RIVALS, NULL);
			job_mark_set(o->rec->job, JOB_MARK_RIVALS, NULL);
			return; /* an earlier open has marked the others */
		}
	}
}

void maps_open_again(const struct file *f, struct fuse_file_info *fi)
{
	if (f->no_maps)
		refuse_maps(fi);
}

bool maps_are_refused(const struct inode *i)
{
	LOCK_SCOPE(&lock);
	return i->unmappable || (i->rivalled && i->rivalled == i->mappable_rw);
}

void maps_close(struct file *f)
{
	if (!f->maps_counted)
		return;
	LOCK_SCOPE(&lock);
	if (f->no_maps)
		f->inode->unmappable--;
	else
		count_mappable(f, -1);
	if (!f->inode->mappable_rw)
		f->inode->writes_alone = false;
	f->maps_counted = false;
}

void maps_restore(struct file *f)
{
	f->no_maps = f->rec->no_maps == REFUSER_KERNEL;
	f->is_rivalled = f->rec->no_maps == REFUSER_TETHER;
	f->maps_counted = true;
	if (f->no_maps)
		f->inode->unmappable++;
	else
		count_mappable(f, 1);
}

/* ------------------------------------------------------------------ without a struct file */

void maps_open_plain(fuse_ino_t ino, struct fuse_file_info *fi)
{
	_cleanup_inode_ struct inode *i = inode_get(ino);

	/* Bypass the page cache: otherwise no mapping could be refused while this is open. */
	fi->fh = 0;
	fi->direct_io = 1;
	fi->keep_cache = 1;
	LOCK_SCOPE(&lock);
	if (i && i->unmappable) {
		i->unmappable++;
		fi->fh = NO_FILE_HANDLE;
		refuse_maps(fi);
	}
}

void maps_close_plain(fuse_ino_t ino, const struct fuse_file_info *fi)
{
	_cleanup_inode_ struct inode *i = fi->fh == NO_FILE_HANDLE ? inode_get(ino) : NULL;

	if (!i)
		return;
	LOCK_SCOPE(&lock);
	i->unmappable--;
}

/* ------------------------------------------------------------------ jobs that come home */

/* Needs the peer's lock. */
static bool may_be_mapped(const struct file *f)
{
	return (f->flags & O_ACCMODE) == O_RDWR && !f->no_maps && !f->is_rivalled;
}

bool maps_are_rivalled(const struct inode *i)
{
	LOCK_SCOPE(&lock);
	return i->rivalled;
}

bool maps_have_neighbour(struct inode *i, uint64_t job)
{
	if (i->was_locked || !has_held_maps(i->peer, job))
		return false;
	LOCK_SCOPE(&i->peer->lock);
	for (const struct file *f = i->files; f; f = f->next)
		if (may_be_mapped(f) && f->rec->job && f->rec->job != job)
			return true;
	return false;
}

/* Lists the jobs that may map the file, perhaps twice. Returns their number. */
static size_t list_mappers(struct inode *i, uint64_t ret[MAPPERS_MAX])
{
	size_t count = 0;

	LOCK_SCOPE(&i->peer->lock);
	for (const struct file *f = i->files; f && count < MAPPERS_MAX; f = f->next)
		if (may_be_mapped(f) && (!count || ret[count - 1] != f->rec->job))
			ret[count++] = f->rec->job;
	return count;
}

bool maps_send_jobs_home(struct inode *i, uint64_t asking_job)
{
	char name[MFS_NAME_MAX + 1] = "a file", why[ERR_MAX];
	uint64_t jobs[MAPPERS_MAX];
	const size_t count = list_mappers(i, jobs);
	bool has_sent = false;

	inode_put(inode_place(i, name));
	snprintf(why, sizeof(why), "it writes %.100s, which another program maps", name);
	for (size_t n = 0; n < count; n++) {
		if (jobs[n] == asking_job || !has_held_maps(i->peer, jobs[n]))
			continue;
		if (job_mark_take(jobs[n], JOB_MARK_STAYS, NULL))
			return false;
		job_mark_set(jobs[n], JOB_MARK_WANTED_HOME, why);
		has_sent = true;
	}
	return has_sent;
}

/* ------------------------------------------------------------------ the server's question */

/* Our inode numbers include the node's number, so they tell files of different mounts apart. */
static int match_mapping(void *arg, const struct proc_file *file)
{
	const struct mfs_attr *attr = arg;

	return file->mapped && file->writable && major(file->dev) == 0 && file->ino == attr->ino;
}

bool maps_is_mapped(struct inode *i)
{
	struct mfs_attr attr = inode_attr(i);

	return i->mappable_rw && proc_files_of_others(match_mapping, &attr) != 0;
}
