/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Mounts the file system, reads its requests and knows its names; see relayed_mount.h. */
#include "job/guest/fuse/relayed_mount.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "ckpt/files/stat_shim_layout.h"
#include "ckpt/process/relayed_name.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/number.h"
#include "job/guest/event_loop.h"

#define DIR_INODE 2
#define FIRST_INODE 3 /* that of a file is its stream plus this */
#define BUFFER_BYTES (RELAYED_PART_MAX + FUSE_MIN_READ_BUFFER)
/* stdio takes this for its buffer. If it mixes with standard error, it must be as on a disk. */
#define BLOCK_BYTES 65536
#define MIXED_BLOCK_BYTES 4096

bool relayed_mount_reply(const struct relayed_mount *m, uint64_t id, int error, const void *body,
			 size_t len)
{
	return fuse_device_reply(m->io.fd, id, error, body, len);
}

static struct fuse_attr describe(const struct relayed_mount *m, uint64_t inode, uint64_t size)
{
	const uint64_t now = (uint64_t)time(NULL);

	if (inode < FIRST_INODE)
		return (struct fuse_attr){.ino = inode, .mode = S_IFDIR | 0700, .nlink = 1};
	return (struct fuse_attr){
		/* NOLINTNEXTLINE(clang-analyzer-security.ArrayBound): the kernel got it from us */
		.ino = number_after(m->stdio->pipe_keys[inode - FIRST_INODE], "[", 10),
		.size = size,
		.blocks = howmany(size, DEV_BSIZE),
		.atime = now,
		.mtime = now,
		.ctime = now,
		.mode = S_IFREG | 0600,
		.nlink = 1,
		.uid = m->copy->spec->uid,
		.gid = m->copy->spec->gid,
		.blksize = m->stdio->err_to_out ? MIXED_BLOCK_BYTES : BLOCK_BYTES,
	};
}

static void reply_attributes(const struct relayed_mount *m, uint64_t id, struct fuse_attr attr)
{
	const struct fuse_attr_out out = {.attr = attr};

	(void)relayed_mount_reply(m, id, 0, &out, sizeof(out));
}

void relayed_mount_reply_file(const struct relayed_mount *m, uint64_t id, unsigned int stream,
			      uint64_t size, mode_t mode, int home_fd)
{
	struct fuse_attr attr = describe(m, FIRST_INODE + stream, size);

	attr.mode = S_IFREG | mode;
	if (home_fd >= 0) {
		attr.atime = (uint64_t)KEPT_ATIME_SECONDS;
		attr.atimensec = KEY_OF_RELAYED | (uint32_t)home_fd;
	}
	reply_attributes(m, id, attr);
}

static void look_up(const struct relayed_mount *m, const struct fuse_in_header *h)
{
	struct fuse_entry_out out = {.nodeid = h->nodeid == FUSE_ROOT_ID ? DIR_INODE : 0,
				     .entry_valid = INT32_MAX};

	for (unsigned int i = 0; !out.nodeid && i < LINK_STREAM_END; i++)
		if (!strcmp((const char *)(h + 1), m->stdio->pipe_keys[i]))
			out.nodeid = FIRST_INODE + i;
	out.attr = describe(m, out.nodeid, 0);
	(void)relayed_mount_reply(m, h->unique, 0, &out, sizeof(out));
}

static void answer(const struct relayed_mount *m, const struct fuse_in_header *h)
{
	switch (h->opcode) {
	case FUSE_LOOKUP:
		look_up(m, h);
		break;
	case FUSE_GETATTR:
		reply_attributes(m, h->unique, describe(m, h->nodeid, 0));
		break;
	case FUSE_GETLK: /* a lock would exclude nobody at home */
	case FUSE_SETLK:
	case FUSE_SETLKW:
		(void)relayed_mount_reply(m, h->unique, -ENOLCK, NULL, 0);
		break;
	default:
		fuse_device_answer(m->io.fd, h,
				   FUSE_BIG_WRITES | FUSE_MAX_PAGES | FUSE_POSIX_LOCKS |
					   FUSE_FLOCK_LOCKS,
				   RELAYED_PART_MAX);
	}
}

static bool is_for_owner(const struct relayed_mount *m, const struct fuse_in_header *h)
{
	const struct relayed_request q = {h->opcode,
					  h->unique,
					  (pid_t)h->pid,
					  h->uid,
					  (unsigned int)(h->nodeid - FIRST_INODE),
					  h + 1};

	return h->nodeid >= FIRST_INODE && q.stream < LINK_STREAM_END && m->handle(m->arg, &q);
}

/* Returns false if the connection has ended. */
static bool serve(const struct relayed_mount *m)
{
	const ssize_t n = read(m->io.fd, m->buffer, BUFFER_BYTES);

	if (n < 0)
		return errno != ENODEV;
	if (!is_for_owner(m, m->buffer))
		answer(m, m->buffer);
	return true;
}

static void on_request(struct ev_loop *loop, ev_io *w, int revents)
{
	if (!serve(w->data))
		ev_io_stop(loop, w);
}

int relayed_mount_start(struct relayed_mount *m)
{
	_cleanup_fd_ int device = open("/dev/fuse", O_RDWR | O_NONBLOCK | O_CLOEXEC);
	_cleanup_fd_ int root = device < 0 ? -errno : fuse_device_mount(device, "mosix-output");

	if (root < 0)
		return root;
	m->buffer = malloc(BUFFER_BYTES);
	if (!m->buffer)
		return -ENOMEM;
	m->root = steal_fd(&root);
	ev_io_init(&m->io, on_request, -1, 0);
	m->io.data = m;
	watch_io(&m->io, steal_fd(&device), EV_READ);
	return 0;
}

void relayed_mount_serve_until(const struct relayed_mount *m, int fd, int64_t end_ms)
{
	struct pollfd p[] = {{.fd = fd, .events = POLLIN}, {.fd = m->io.fd, .events = POLLIN}};
	bool serves = m->buffer;

	for (int64_t left; !p[0].revents && (left = end_ms - clock_ms()) > 0;)
		if (poll(p, 1 + serves, (int)MIN(left, INT_MAX)) > 0 && serves && p[1].revents)
			serves = serve(m);
}

struct opening {
	int root, flags, done, result;
	char path[sizeof(RELAYED_DIR) + STDIO_KEY_MAX];
};

static void *open_file(void *arg)
{
	struct opening *o = arg;
	const int fd = openat(o->root, o->path + 1, O_WRONLY | O_CLOEXEC | o->flags);

	o->result = fd < 0 ? -errno : fd;
	(void)eventfd_write(o->done, 1);
	return NULL;
}

/* We must answer the requests of our own open(), so a thread makes that call. */
int relayed_mount_open(struct relayed_mount *m, unsigned int stream, int flags)
{
	_cleanup_fd_ int done = eventfd(0, EFD_CLOEXEC);
	struct opening o = {.root = m->root, .flags = flags, .done = done};
	pthread_t thread;
	int error;

	snprintf(o.path, sizeof(o.path), RELAYED_DIR "%s", m->stdio->pipe_keys[stream]);
	if (done < 0)
		return -errno;
	error = pthread_create(&thread, NULL, open_file, &o);
	if (error)
		return -error;
	relayed_mount_serve_until(m, done, INT64_MAX);
	pthread_join(thread, NULL);
	return o.result;
}

/* The mount itself goes with the process: unmounting it would delay the job's end. */
void relayed_mount_stop(struct relayed_mount *m)
{
	ev_io_stop(event_loop, &m->io);
	close(m->io.fd);
	free(steal_ptr(m->buffer));
}
