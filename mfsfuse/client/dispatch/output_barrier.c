/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Waits for the guest in a thread for each request, so that no job holds up another. */
#include "mfsfuse/client/dispatch/output_barrier.h"

#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/files/identity.h"
#include "common/log.h"
#include "common/mfs/job_marks.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/base/callers.h"
#include "mfsfuse/client/base/requests.h"
#include "mfsfuse/client/base/workers.h"
#include "mfsfuse/client/dispatch/closes.h"
#include "mfsfuse/client/inodes/inodes.h"
#include "mfsfuse/wire/hash_table.h"

#define SILENCE_MS 15000 /* after which the guest counts as hung */
#define THREADS_MAX 1024 /* for each user */

struct copy_id {
	uint64_t job, generation;
};

/* What we know of the output of a copy. */
struct copy {
	struct copy_id id;
	int under_way; /* the guest's descriptor, or -1 */
	bool is_used;
	struct job_numbers files; /* the inodes that its deputy writes */
	UT_hash_handle hh;
};

struct waiter {
	struct task task;
	struct copy_id copy;
	int guest;
	uint64_t context;
	void (*go_on)(void *arg);
	void *arg;
};

struct request_aside {
	uint64_t close_mark;
	size_t len;
	uint64_t request[];
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects the copies */
static struct copy *copies;
static struct workers waiters;

/* ------------------------------------------------------------------ copies */

static struct copy_id copy_of(pid_t pid)
{
	uint32_t generation = 0;
	const uint64_t job = caller_copy(pid, &generation);

	return (struct copy_id){job, generation};
}

/* Needs the lock. Returns NULL without memory. */
static struct copy *get_copy(struct copy_id id)
{
	struct copy *c;

	HASH_FIND(hh, copies, &id, sizeof(id), c);
	if (!c) {
		HASH_ADD_NEW(copies, id, id, c);
		if (!c)
			return NULL;
		c->under_way = -1;
		job_mark_read_numbers(id.job, JOB_MARK_OUTPUT_FILES, &c->files);
	}
	c->is_used = true;
	return c;
}

void output_barrier_expire(void)
{
	struct copy *c, *next;

	LOCK_SCOPE(&lock);
	HASH_ITER (hh, copies, c, next) {
		if (c->is_used) {
			c->is_used = false;
			continue;
		}
		HASH_DEL(copies, c);
		fd_close(c->under_way);
		free(c);
	}
}

static void take_descriptor(struct copy_id id, int fd)
{
	struct copy *c;

	LOCK_SCOPE(&lock);
	c = get_copy(id);
	fd_close(c ? c->under_way : fd);
	if (c)
		c->under_way = fd;
}

/* One look could miss output that the guest takes from a pipe at that moment. */
static bool may_have_output(struct copy_id id)
{
	const struct copy *c;

	LOCK_SCOPE(&lock);
	c = get_copy(id);
	if (!c || c->under_way < 0)
		return true;
	return poll((struct pollfd[]){{c->under_way, POLLIN, 0}, {c->under_way, POLLIN, 0}}, 2, 0);
}

/* A file with the same number on another disk merely waits too. */
static bool is_output_file(struct copy_id id, uint64_t node)
{
	_cleanup_inode_ struct inode *i = NULL;
	struct job_numbers files = {0};
	const struct copy *c;

	pthread_mutex_lock(&lock);
	c = get_copy(id);
	if (c)
		files = c->files;
	pthread_mutex_unlock(&lock);
	i = files.count ? inode_get(node) : NULL;
	for (size_t k = 0; i && k < files.count; k++)
		if (file_inode(files.list[k]) == file_inode(inode_attr(i).ino))
			return true;
	return false;
}

bool output_barrier_is_output_file(pid_t pid, uint64_t node)
{
	const struct copy_id id = copy_of(pid);

	return id.job && is_output_file(id, node);
}

/* ------------------------------------------------------------------ waiting */

static void await_guest(struct task *task)
{
	_cleanup_free_ struct waiter *w = (struct waiter *)task;
	char byte;
	int fd;

	while (fd_poll(w->guest, POLLIN, SILENCE_MS) > 0 &&
	       unix_receive_fd(w->guest, &byte, 1, &fd, 0) > 0)
		if (fd >= 0)
			take_descriptor(w->copy, fd);
	close(w->guest);
	request_adopt(w->context);
	w->go_on(w->arg);
}

/* Takes over @model.guest. Returns false without memory. */
static bool start_waiter(struct waiter model, uid_t uid)
{
	struct waiter *w = malloc(sizeof(*w));

	if (!w) {
		close(model.guest);
		return false;
	}
	*w = model;
	w->task.run = await_guest;
	if (workers_add(&waiters, uid, &w->task, THREADS_MAX) < 0)
		log_warn("Cannot start a thread, so a job's request waits for its next one");
	return true;
}

void output_barrier_hold_unlock(pid_t pid, uid_t uid, void (*go_on)(void *arg), void *arg)
{
	struct waiter w = {
		.copy = copy_of(pid), .context = request_context(), .go_on = go_on, .arg = arg};

	w.guest = w.copy.job ? job_mark_connect(w.copy.job, JOB_MARK_UNLOCKS) : -1;
	if (w.guest < 0 || !start_waiter(w, uid))
		go_on(arg);
}

/* ------------------------------------------------------------------ requests */

enum effect { EFFECT_NONE, EFFECT_LOOKS, EFFECT_CHANGES };

static enum effect effect_of(const struct fuse_in_header *h, size_t len)
{
	static const enum effect effects[] = {
		[FUSE_GETATTR] = EFFECT_LOOKS,       [FUSE_OPEN] = EFFECT_LOOKS,
		[FUSE_READ] = EFFECT_LOOKS,          [FUSE_LSEEK] = EFFECT_LOOKS,
		[FUSE_FSYNC] = EFFECT_LOOKS,         [FUSE_SETATTR] = EFFECT_CHANGES,
		[FUSE_SYMLINK] = EFFECT_CHANGES,     [FUSE_MKNOD] = EFFECT_CHANGES,
		[FUSE_MKDIR] = EFFECT_CHANGES,       [FUSE_UNLINK] = EFFECT_CHANGES,
		[FUSE_RMDIR] = EFFECT_CHANGES,       [FUSE_RENAME] = EFFECT_CHANGES,
		[FUSE_RENAME2] = EFFECT_CHANGES,     [FUSE_LINK] = EFFECT_CHANGES,
		[FUSE_WRITE] = EFFECT_CHANGES,       [FUSE_SETXATTR] = EFFECT_CHANGES,
		[FUSE_REMOVEXATTR] = EFFECT_CHANGES, [FUSE_CREATE] = EFFECT_CHANGES,
		[FUSE_FALLOCATE] = EFFECT_CHANGES,   [FUSE_COPY_FILE_RANGE] = EFFECT_CHANGES,
	};
	const struct fuse_open_in *open = (const void *)(h + 1);

	if (h->opcode == FUSE_OPEN && len >= sizeof(*h) + sizeof(*open) && open->flags & O_TRUNC)
		return EFFECT_CHANGES;
	return h->opcode < ARRAY_SIZE(effects) ? effects[h->opcode] : EFFECT_NONE;
}

static void run_request(void *arg)
{
	_cleanup_free_ struct request_aside *r = arg;
	const struct fuse_buf buf = {.size = r->len, .mem = r->request};

	if (!closes_put_aside(buf.mem, buf.size, r->close_mark))
		fuse_session_process_buf(client.se, &buf);
}

bool output_barrier_put_aside(const struct fuse_in_header *h, size_t len, uint64_t close_mark)
{
	const enum effect effect = effect_of(h, len);
	struct waiter w = {.context = h->unique, .go_on = run_request};
	struct request_aside *r;

	if (effect != EFFECT_NONE)
		w.copy = copy_of((pid_t)h->pid);
	if (!w.copy.job || (effect == EFFECT_LOOKS && !is_output_file(w.copy, h->nodeid)) ||
	    !may_have_output(w.copy))
		return false;
	w.guest = job_mark_connect(w.copy.job, JOB_MARK_CHANGES);
	w.arg = r = w.guest < 0 ? NULL : malloc(sizeof(*r) + len);
	if (!r) {
		fd_close(w.guest);
		return false;
	}
	*r = (struct request_aside){close_mark, len};
	memcpy(r->request, h, len);
	if (start_waiter(w, h->uid))
		return true;
	free(r);
	return false;
}
