/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Mounts the file system or resumes an existing FUSE connection; see kernel_session.h. The first
 * process saves the kernel's INIT request. A later process replays it to libfuse, discards the
 * reply, and asks the kernel to resend the requests that were left unanswered. After an upgrade
 * there are none but those in the saved state (open_requests.h).
 */
#include "mfsfuse/client/kernel_session.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>
#include <linux/fuse.h>

#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/files/identity.h"
#include "common/files/mount_point.h"
#include "common/log.h"
#include "mfsfuse/client/base/requests.h"
#include "mfsfuse/client/base/saved_state.h"
#include "mfsfuse/client/cache/cached_names.h"
#include "mfsfuse/client/dispatch/open_requests.h"
#include "mfsfuse/client/inodes/denied_names.h"
#include "mfsfuse/client/inodes/inodes.h"
#include "mfsfuse/client/restore.h"
#include "mfsfuse/client/saved_copies.h"
#include "mfsfuse/client/sealed/operations.h"
#include "mfsfuse/client/sealed/top.h"
#include "mfsfuse/client/session/recalls.h"
#include "mfsfuse/wire/kernel_features.h"
#include "mfsfuse/wire/start_thread.h"
#include "mfsfuse/wire/upgrade.h"

#define THREADS 16
#define UPGRADE_PAUSES 4
#define BETWEEN_PAUSES_MS 50
#define READ_AHEAD_KIB "1024"

struct connection {
	int fd; /* -1: none */
	const char *path, *options;
	struct fuse_session **se;
	uint64_t tag; /* see open_requests.h */
	_Atomic uint64_t fetched;
};

static struct connection ordinary = {.fd = -1, .options = "", .se = &client.se};
static struct connection sealed = {
	-1, CONF_MFS_SEALED, ",default_permissions", &client.sealed_se, UINT64_C(1) << 62, 0};
static bool has_daemon_fds; /* the daemon keeps our descriptors */

/* The length of the INIT request while it is received but unanswered; otherwise 0. */
static thread_local uint32_t init_pending;
/* Set while the saved INIT is replayed, to discard libfuse's reply. */
static thread_local bool mute;

uint64_t session_fetched(bool of_sealed)
{
	return of_sealed ? sealed.fetched : ordinary.fetched;
}

/* ------------------------------------------------------------------ between libfuse and kernel */

/*
 * Faults the buffer in. If this process is killed while the kernel copies a request to pages that
 * are not present, the kernel fails the request with EIO instead of keeping it for the next
 * process.
 */
static void touch_pages(uint8_t *buf, size_t len)
{
	static thread_local const uint8_t *touched;
	const size_t page = (size_t)sysconf(_SC_PAGESIZE);

	if (touched == buf)
		return;
	for (size_t at = 0; at < len; at += page)
		*(volatile uint8_t *)(buf + at) = 0;
	touched = buf;
}

static ssize_t io_read(int fd, void *buf, size_t len, void *data)
{
	const struct fuse_in_header *h = buf;
	struct connection *c = data;
	ssize_t n;

	touch_pages(buf, len);
	n = open_requests_read(fd, c->tag, buf, len);
	if (n < (ssize_t)sizeof(*h))
		return n;
	request_adopt(h->unique | c->tag);
	atomic_fetch_add_explicit(&c->fetched, 1, memory_order_relaxed);
	if (h->opcode == FUSE_INIT && n <= STATE_INIT_MAX) {
		if (c == &ordinary)
			memcpy(state_head()->init, buf, (size_t)n);
		init_pending = (uint32_t)n;
	}
	return n;
}

/*
 * Raises the read-ahead through sysfs: INIT allows at most 128 KiB, too little to keep a link busy.
 */
static void widen_read_ahead(const struct connection *c)
{
	struct statx x;
	char path[64];

	if (statx(AT_FDCWD, c->path, AT_STATX_DONT_SYNC, 0, &x) < 0)
		return;
	snprintf(path, sizeof(path), "/sys/class/bdi/%u:%u/read_ahead_kb", x.stx_dev_major,
		 x.stx_dev_minor);
	if (file_write_at(AT_FDCWD, path, READ_AHEAD_KIB) < 0)
		log_info("Cannot write %s, so large files are read more slowly", path);
}

static ssize_t io_writev(int fd, struct iovec *v, int count, void *data)
{
	const struct connection *c = data;
	ssize_t n = 0;

	if (mute) {
		for (int i = 0; i < count; i++)
			n += (ssize_t)v[i].iov_len;
		return n;
	}
	n = open_requests_write(fd, c->tag, v, count);
	if (init_pending && n > 0) {
		if (c == &ordinary)
			state_head()->init_len = init_pending;
		else
			state_head()->sealed_has_init = true;
		init_pending = 0;
		widen_read_ahead(c);
	}
	return n;
}

/* ------------------------------------------------------------------ opening */

static void keep_daemon_fds(bool keep)
{
	for (int fd = DAEMON_FUSE_FD; fd <= (sealed.fd < 0 ? DAEMON_STATE_FD : DAEMON_EPOLL_FD);
	     fd++)
		(void)fd_set_cloexec(fd, !keep);
}

/* A caller other than the daemon may pass only one connection. */
static bool has_second_connection(void)
{
	struct stat first, second;

	return fstat(DAEMON_FUSE_FD, &first) == 0 && fstat(DAEMON_SEALED_FD, &second) == 0 &&
	       S_ISCHR(second.st_mode) && second.st_rdev == first.st_rdev;
}

int session_open(bool daemon_fds, struct err *e)
{
	int state_fd = daemon_fds ? DAEMON_STATE_FD : memfd_create("mosix-mfs", MFD_CLOEXEC);
	int r;

	has_daemon_fds = daemon_fds;
	ordinary.fd = daemon_fds ? DAEMON_FUSE_FD : open("/dev/fuse", O_RDWR | O_CLOEXEC);
	if (ordinary.fd < 0)
		return err_sys(e, -errno, "cannot open /dev/fuse; is the module loaded?");
	if (state_fd < 0)
		return err_sys(e, -errno, "cannot create the memory file for the saved state");
	if (daemon_fds) {
		sealed.fd = has_second_connection() ? DAEMON_SEALED_FD : -1;
		keep_daemon_fds(false);
	}
	r = state_open(state_fd);
	return r < 0 ? err_sys(e, r, "cannot use the memory file with the saved state") : 0;
}

bool session_is_resumed(void)
{
	return state_head()->init_len != 0;
}

/*
 * Unmounts what a dead client has left, because nobody can use it and nothing can be mounted over
 * it. The kernel may not know yet that the mount is dead, so stat() could hang for ever. But if the
 * daemon has given us a new connection, it has given up the old one, and no check is needed.
 */
static void drop_dead_mount(const char *path)
{
	struct stat st;

	if (has_daemon_fds)
		umount2(path, MNT_FORCE | MNT_DETACH);
	else if (stat(path, &st) < 0 && errno == ENOTCONN)
		umount2(path, MNT_DETACH);
}

static int mount_new(const struct connection *c, struct err *e)
{
	const char *path = c->path;
	char options[128];

	drop_dead_mount(path);
	if (mkdir(path, 0755) < 0 && errno != EEXIST)
		return err_sys(e, -errno, "cannot make %s", path);
	snprintf(options, sizeof(options),
		 "fd=%d,rootmode=40000,user_id=0,group_id=0,allow_other,max_read=%u%s", c->fd,
		 MFS_DATA_MAX, c->options);
	if (mount("mosix", path, MOUNT_TYPE_MFS, MS_NOSUID | MS_NODEV, options) < 0)
		return err_sys(e, -errno, "cannot mount on %s", path);
	if (c == &ordinary && !kernel_resends(kernel_running()))
		log_warn("This kernel cannot repeat its requests: if mosix-mfs dies, open files "
			 "are lost. Use Linux 6.12.96, 6.18.39, 7.1.4 or later, or see "
			 "kernel_fixes in mosixd.conf(5)");
	return 0;
}

static bool is_mounted(const struct connection *c)
{
	return c->fd >= 0 && !(fd_poll(c->fd, POLLIN, 0) & POLLERR);
}

/*
 * Jobs can do without this mount. Kernels that cannot resend requests may also deadlock in memory
 * reclaim if a file system has no opens.
 */
static void mount_sealed(void)
{
	struct state_head *h = state_head();
	struct statx first, second;
	struct err e;

	if (!is_mounted(&sealed)) {
		h->sealed_has_init = h->sealed_is_primed = false;
		if (kernel_resends(kernel_running()) && mount_new(&sealed, &e) < 0)
			log_warn("Jobs will read their system trees more slowly: %s", e.text);
	}
	if (h->sealed_has_init ||
	    statx(AT_FDCWD, ordinary.path, AT_STATX_DONT_SYNC, 0, &first) < 0 ||
	    statx(AT_FDCWD, sealed.path, AT_STATX_DONT_SYNC, 0, &second) < 0)
		return;
	h->sealed_dev = file_dev(&second);
	h->sealed_mark =
		file_device_mark(file_device(&first)) ^ file_device_mark(file_device(&second));
}

/* ------------------------------------------------------------------ resuming */

/* The kernel offers both connections the same. */
static void replay_init(void)
{
	struct state_head *h = state_head();
	struct fuse_buf buf = {.size = h->init_len, .mem = h->init};

	mute = true;
	fuse_session_process_buf(client.se, &buf);
	if (client.sealed_se && h->sealed_has_init)
		fuse_session_process_buf(client.sealed_se, &buf);
	mute = false;
}

static int request_resend(struct err *e)
{
	const struct fuse_out_header h = {.len = sizeof(h), .error = FUSE_NOTIFY_RESEND};

	if (!kernel_resends(kernel_running()))
		return err_set(e, -ENOTSUP, "this kernel cannot repeat its requests");
	if (write(ordinary.fd, &h, sizeof(h)) < 0 ||
	    (is_mounted(&sealed) && write(sealed.fd, &h, sizeof(h)) < 0 &&
	     state_head()->sealed_has_init))
		return err_sys(e, -errno, "cannot make the kernel resend unanswered requests");
	return 0;
}

/* The server may have these requests already, so they count as resent. */
static void restart_lock_waits(void)
{
	struct state_head *head = state_head();

	for (uint32_t i = 0; i < head->lock_wait_count; i++) {
		struct lock_wait *w = &head->lock_waits[i];
		const struct fuse_in_header *h = (const void *)w->request;
		const struct fuse_buf buf = {.size = h->len, .mem = w->request};
		const struct connection *c = w->unique & sealed.tag ? &sealed : &ordinary;

		request_adopt(w->unique | FUSE_UNIQUE_RESEND);
		open_requests_inherit(c->tag, buf.mem, buf.size);
		fuse_session_process_buf(*c->se, &buf);
	}
}

static int resume_mount(int copies, struct err *e)
{
	const bool drained = state_head()->drained;
	int r = inodes_restore();

	if (r == 0 && copies >= 0)
		saved_copies_read(copies);
	if (r == 0)
		r = denied_restore();
	if (r == 0)
		r = name_cache_restore();
	if (r == 0)
		r = files_restore();
	if (r == 0)
		r = sealed_start(DAEMON_EPOLL_FD);
	if (r < 0)
		return err_sys(
			e, r, "cannot restore the inodes and open files of the previous mosix-mfs");
	inodes_sweep();
	replay_init();
	state_head()->drained = false;
	if (drained)
		restart_lock_waits();
	else
		r = request_resend(e);
	if (r == 0)
		log_info("resumed the mount of the previous mosix-mfs");
	return r;
}

static bool make_session(struct connection *c, struct fuse_lowlevel_ops ops)
{
	static const struct fuse_custom_io io = {.read = io_read, .writev = io_writev};
	char name[] = "mosix-mfs", flag[] = "-o", max_read[32];
	char *argv[] = {name, flag, max_read, NULL};
	struct fuse_args args = FUSE_ARGS_INIT(3, argv);

	snprintf(max_read, sizeof(max_read), "max_read=%u", MFS_DATA_MAX);
	*c->se = fuse_session_new(&args, &ops, sizeof(ops), c);
	fuse_opt_free_args(&args);
	return *c->se && fuse_session_custom_io(*c->se, &io, sizeof(io), c->fd) == 0;
}

static int start_afresh(struct err *e)
{
	const int r = sealed_start(DAEMON_EPOLL_FD);

	return r < 0 ? err_sys(e, r, "cannot start a thread") : 0;
}

int session_start(const char *mountpoint, const struct fuse_lowlevel_ops *ops, int copies,
		  struct err *e)
{
	const bool resumed = session_is_resumed();
	int r;

	ordinary.path = client.mountpoint = mountpoint;
	if (!make_session(&ordinary, *ops) ||
	    (sealed.fd >= 0 && !make_session(&sealed, sealed_operations(ops))))
		return err_set(e, -EIO, "cannot make a FUSE session");
	r = resumed ? 0 : mount_new(&ordinary, e);
	if (r < 0)
		return r;
	if (sealed.fd >= 0)
		mount_sealed();
	r = resumed ? resume_mount(copies, e) : start_afresh(e);
	if (r == 0) {
		deleg_take_over();
		return 0;
	}
	/* Abort the connections, so that waiting callers get an error. */
	if (sealed.fd >= 0)
		umount2(sealed.path, MNT_FORCE | MNT_DETACH);
	umount2(mountpoint, MNT_FORCE | MNT_DETACH);
	return r;
}

static int serve(const struct connection *c)
{
	struct fuse_loop_config *config = fuse_loop_cfg_create();
	int r;

	fuse_loop_cfg_set_clone_fd(config, 0);
	fuse_loop_cfg_set_max_threads(config, THREADS);
	fuse_loop_cfg_set_idle_threads(config, THREADS);
	r = fuse_session_loop_mt(*c->se, config);
	fuse_loop_cfg_destroy(config);
	return r;
}

static void *serve_sealed(void *unused)
{
	top_prime();
	(void)serve(&sealed);
	return NULL;
}

int session_run(void)
{
	const int r = is_mounted(&sealed) ? thread_start(serve_sealed, NULL, 0) : 0;

	return r < 0 ? r : serve(&ordinary);
}

/* ------------------------------------------------------------------ upgrading */

static int execute_with_copies(int copies, struct err *e)
{
	char option[32];
	int r;

	if (copies < 0)
		return err_sys(e, copies, "its copies of mapped pages cannot be saved");
	snprintf(option, sizeof(option), "--resume=%d", copies);
	(void)fd_set_cloexec(copies, false);
	keep_daemon_fds(true);
	FAIL_POINT("mfs/client-upgrade");
	r = upgrade_execute("--kept", option, ordinary.path, e);
	keep_daemon_fds(false);
	return r;
}

int session_upgrade(struct err *e)
{
	if (!has_daemon_fds || !session_is_resumed())
		return err_set(e, -EAGAIN, "it cannot pass its mount on");
	for (int i = 0; i < UPGRADE_PAUSES; i++) {
		_cleanup_fd_ int copies = -1;
		int r;

		if (i)
			usleep(BETWEEN_PAUSES_MS * 1000);
		if (!open_requests_pause())
			continue;
		/* This takes locks that a frozen thread might hold. */
		copies = saved_copies_write();
		if (!open_requests_freeze())
			continue;
		r = execute_with_copies(copies, e);
		open_requests_thaw();
		return r;
	}
	return err_set(e, -EBUSY, "programs wait for it to finish operations on files");
}
