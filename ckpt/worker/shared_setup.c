/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Puts each file of shared memory where criu will find it; see shared_setup.h. */
#include "ckpt/worker/shared_setup.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ckpt/criu/criu_image.h"
#include "ckpt/criu/image_fix.h"
#include "ckpt/images.pb-c.h"
#include "ckpt/memory/shared_memory.h"
#include "ckpt/preload/restore/prepared_memory.h"
#include "ckpt/process/tasks.h"
#include "ckpt/worker/worker.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/child.h"

#define TOUCH_DELAY_USEC 100000 /* leaves the CPU to the rest of the downtime */
#define TOUCH_SECONDS 60        /* a job can block the reading of its memory */

/* A file that waits for criu under a name. The name vanishes when criu takes the file. */
struct offer {
	int dir; /* borrowed */
	char name[NAME_MAX + 1];
	int memfd, listener; /* or -1 */
	uint32_t inode;      /* of the memfd at the source */
};

struct shared_setup {
	int run, shm; /* the job's directories, or negative */
	int epoll_fd; /* watches the listeners; -1 if there is none */
	ino_t ipc_ns; /* or 0 */
	bool has_files;
	struct offer *offers;
	size_t count;
};

static struct offer *add_offer(struct shared_setup *s, int dir)
{
	if (ARRAY_RESERVE(s->offers, ARRAY_NO_CAPACITY, s->count + 1) < 0)
		return NULL;
	s->offers[s->count] = (struct offer){.dir = dir, .memfd = -1, .listener = -1};
	return &s->offers[s->count++];
}

/* ------------------------------------------------------------------ memfds and segments */

static int offer_memfd(struct shared_setup *s, int *fd, const struct shared_file *f)
{
	struct epoll_event ev = {.events = EPOLLIN, .data.u64 = s->count};
	struct offer *o = add_offer(s, s->run);
	char path[PATH_MAX];

	if (!o)
		return -ENOMEM;
	o->memfd = steal_fd(fd);
	o->inode = (uint32_t)f->inode;
	snprintf(o->name, sizeof(o->name), "%s%08x%08x", basename(PREPARED_MEMFD), arc4random(),
		 arc4random());
	snprintf(path, sizeof(path), "%s/%s", fd_link(s->run).s, o->name);
	/* criu connects as the user. No other process of a user sees this mount yet. */
	o->listener = unix_listen(path, 0666);
	if (o->listener < 0)
		return o->listener;
	if (s->epoll_fd < 0)
		s->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
	return epoll_ctl(s->epoll_fd, EPOLL_CTL_ADD, o->listener, &ev) < 0 ? -errno : 0;
}

static int rename_memfd(ProtobufCMessage *m, void *arg)
{
	Image__Memfd *memfd = (Image__Memfd *)m;
	const struct shared_setup *s = arg;
	char *name;

	for (size_t i = 0; !memfd->has_huge_pages && i < s->count; i++) {
		if (s->offers[i].memfd < 0 || s->offers[i].inode != memfd->inode)
			continue;
		if (asprintf(&name, PREPARED_MEMFD_DIRECTORY "/%s", s->offers[i].name) < 0)
			return -ENOMEM;
		free(memfd->name);
		memfd->name = name;
		return 1;
	}
	return 0;
}

int shared_setup_fd(const struct shared_setup *s)
{
	return s ? s->epoll_fd : -1;
}

int shared_setup_serve(struct shared_setup *s)
{
	_cleanup_fd_ int sk = -1;
	struct epoll_event ev;
	struct offer *o;
	ssize_t n;

	if (epoll_wait(s->epoll_fd, &ev, 1, 0) < 1)
		return 0;
	o = &s->offers[ev.data.u64];
	sk = accept4(o->listener, NULL, NULL, SOCK_CLOEXEC);
	if (sk < 0 || unlinkat(o->dir, o->name, 0) < 0)
		return -errno;
	n = unix_send_fd(sk, "", 1, o->memfd, 0);
	o->memfd = fd_close(o->memfd);
	return n < 0 ? (int)n : 0;
}

static int offer_namespace(struct shared_setup *s, int ns)
{
	char path[64];
	struct stat st;

	if (s->ipc_ns)
		return 0;
	snprintf(path, sizeof(path), "/proc/%d/fd/%d", (int)getpid(), ns);
	if (fstat(ns, &st) < 0 || symlink(path, PREPARED_NAMESPACE) < 0)
		return -errno;
	s->ipc_ns = st.st_ino;
	return 0;
}

/* ------------------------------------------------------------------ /dev/shm */

static int link_as_user(int fd, int dir, const char *name, const struct file_user *user)
{
	int r = file_user_become(user), back;

	if (r == 0 && ((unlinkat(dir, name, 0) < 0 && errno != ENOENT) ||
		       linkat(AT_FDCWD, fd_link(fd).s, dir, name, AT_SYMLINK_FOLLOW) < 0))
		r = -errno;
	back = file_user_become_root();
	return back < 0 ? back : r;
}

/* Gives @fd all that tar has restored: the attributes, and an incomplete last page. */
static int complete_from(int fd, int unpacked, const struct stat *st)
{
	const size_t len = (size_t)st->st_size % PAGE_SIZE;
	const off_t offset = st->st_size - (off_t)len;
	_cleanup_fd_ int from = fd_reopen(unpacked, O_RDONLY);
	uint8_t tail[PAGE_SIZE];

	if (from < 0 || pread(from, tail, len, offset) != (ssize_t)len ||
	    pwrite(fd, tail, len, offset) != (ssize_t)len)
		return -EIO;
	if (ftruncate(fd, st->st_size) < 0 || fchown(fd, st->st_uid, st->st_gid) < 0 ||
	    fchmod(fd, st->st_mode & 07777) < 0 ||
	    futimens(fd, (struct timespec[]){st->st_atim, st->st_mtim}) < 0)
		return -errno;
	return 0;
}

/* The dump may have given the file further names; see shm_pack_links(). */
static int replace_unpacked(int shm, int fd, const char *name, const struct file_user *user)
{
	_cleanup_fd_ int unpacked = openat(shm, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	_cleanup_dir_ DIR *dir = NULL;
	const struct dirent *e;
	struct stat st;
	int r;

	if (unpacked < 0 || fstat(unpacked, &st) < 0)
		return -errno;
	if (!S_ISREG(st.st_mode))
		return -EBADMSG;
	r = complete_from(fd, unpacked, &st);
	if (r == 0)
		r = fd_opendir(shm, ".", &dir);
	while (r == 0 && st.st_nlink && (e = readdir(dir))) {
		if (e->d_ino != st.st_ino)
			continue;
		r = link_as_user(fd, shm, e->d_name, user);
		st.st_nlink--;
	}
	return r == 0 && st.st_nlink ? -EMLINK : r;
}

/* @path is that of criu's temporary file in the job, or NULL. */
static int offer_deleted(struct shared_setup *s, int fd, const char *path,
			 const struct file_user *user)
{
	struct offer *o = add_offer(s, s->shm);

	if (!o || !path)
		return o ? -EBADMSG : -ENOMEM;
	snprintf(o->name, sizeof(o->name), "%s", basename(path));
	if (fchown(fd, user->uid, user->gid) < 0)
		return -errno;
	return link_as_user(fd, s->shm, o->name, user);
}

/* ------------------------------------------------------------------ all kinds */

static int open_mount(const struct job_tree *tree, const char *key)
{
	const char *path = worker_mount_source(tree->mounts, tree->mount_count, key);

	return path ? open(path, O_PATH | O_DIRECTORY | O_CLOEXEC) : -1;
}

static int place_files(struct shared_setup *s, struct shared_store *store,
		       const struct file_user *user, const struct ghost_files *ghosts)
{
	int r = shared_store_finish(store);

	for (uint32_t slot = 0; r == 0 && slot < SHARED_FILES_MAX; slot++) {
		struct shared_file f;
		_cleanup_fd_ int fd = shared_store_take(store, slot, &f);

		if (fd < 0)
			continue;
		s->has_files = true;
		if (f.kind == SHARED_MEMFD)
			r = offer_memfd(s, &fd, &f);
		else if (f.kind == SHARED_SYSTEM_V)
			r = offer_namespace(s, shared_store_namespace(store));
		else if (s->shm < 0)
			r = -ENOENT;
		else if (*f.name)
			r = replace_unpacked(s->shm, fd, f.name, user);
		else
			r = offer_deleted(s, fd, ghost_files_path_of(ghosts, f.device, f.inode),
					  user);
	}
	return r;
}

int shared_setup_new(struct shared_setup **ret, struct shared_store *store, int images,
		     const struct job_tree *tree, const struct ghost_files *ghosts)
{
	struct shared_setup *s = calloc(1, sizeof(*s));
	int r;

	if (!s)
		return -ENOMEM;
	s->epoll_fd = -1;
	s->run = open_mount(tree, "run");
	s->shm = open_mount(tree, ENGINE_SHM_KEY);
	r = place_files(s, store, &tree->user, ghosts);
	if (r == 0 && s->epoll_fd >= 0)
		r = image_edit(images, "memfd.img", IMAGE_MAGIC_MEMFD, &image__memfd__descriptor,
			       rename_memfd, s);
	if (r < 0) {
		shared_setup_free(s);
		return r;
	}
	*ret = s;
	return 0;
}

struct shared_setup *shared_setup_free(struct shared_setup *s)
{
	if (!s)
		return NULL;
	for (size_t i = 0; i < s->count; i++) {
		fd_close(s->offers[i].memfd);
		fd_close(s->offers[i].listener);
	}
	free(s->offers);
	fd_close(s->epoll_fd);
	fd_close(s->run);
	fd_close(s->shm);
	free(s);
	return NULL;
}

bool shared_setup_is_complete(const struct shared_setup *s, pid_t init)
{
	for (size_t i = 0; i < s->count; i++) {
		const struct offer *o = &s->offers[i];

		if (faccessat(o->dir, o->name, F_OK, AT_SYMLINK_NOFOLLOW) == 0 || errno != ENOENT)
			return false;
	}
	return !s->ipc_ns || s->ipc_ns == tasks_namespace(init, "ipc");
}

/* The process outlives the worker, and the guest reaps it. */
void shared_setup_touch(const struct shared_setup *s, const char *cgroup)
{
	const struct child_setup setup = {
		.name = "mosix-touch", .unblock_signals = true, .close_fds = true};
	struct shared_areas areas = {0};
	struct stat shm;
	pid_t *pids;
	int n;

	if (!s->has_files || fstat(s->shm, &shm) < 0 || child_fork(&setup, NULL) != 0)
		return;
	alarm(TOUCH_SECONDS);
	usleep(TOUCH_DELAY_USEC);
	n = tasks_list(cgroup, &pids);
	if (n > 0 && shared_areas_find(&areas, pids, n, shm.st_dev) == 0)
		shared_areas_touch(&areas);
	_exit(0);
}
