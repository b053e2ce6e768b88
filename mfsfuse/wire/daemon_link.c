/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The thread that connects mosix-mfs or mosix-mfsd to the daemon and dispatches the daemon's
 * messages. See daemon_link.h.
 */
#include "mfsfuse/wire/daemon_link.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/config/settings.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/net/channel.h"
#include "common/net/message.h"
#include "mfsfuse/wire/start_thread.h"
#include "mfsfuse/wire/upgrade.h"

#define FIRST_FD 3
#define QUEUE_MAX (64u << 10)
#define TICK_MS 1000
#define RETRY_MS 300

static unsigned int connection_count;

unsigned int dlink_connection_count(void)
{
	return connection_count;
}

static int first_connection(void)
{
	struct stat st;

	/* After an upgrade the number may belong to one of this program's own sockets. */
	if (fstat(FIRST_FD, &st) < 0 || !S_ISSOCK(st.st_mode) ||
	    fcntl(FIRST_FD, F_GETFD) & FD_CLOEXEC)
		return unix_connect(CONF_MFS_SOCK);
	fd_set_cloexec(FIRST_FD, true);
	return FIRST_FD;
}

/* @postponed says why an upgrade has failed, or is NULL. */
static int say_hello(struct chan *c, const struct dlink_ops *ops, char *postponed)
{
	Mosix__MfsHello m = MOSIX__MFS_HELLO__INIT;
	int r;

	m.has_server = m.has_pid = true;
	m.postponed = postponed;
	m.server = ops->accept != NULL;
	m.pid = (int32_t)getpid();
	r = msg_send(c, MOSIX__MSG_TYPE__MSG_MFS_HELLO, &m.base, -1);
	return r < 0 ? r : chan_flush(c, 5000);
}

static int take_config(const struct dlink_ops *ops, struct chan *c, const struct chan_frame *f)
{
	_cleanup_(msg_freep) Mosix__MfsConfig *m =
		msg_unpack(&mosix__mfs_config__descriptor, f->body, f->len);
	struct err e;

	if (!m) {
		log_err("Cannot decode the table of nodes that mosixd sent");
		return 0;
	}
	ops->config(m);
	if (!m->upgrade)
		return 0;
	upgrade_request(&e);
	return say_hello(c, ops, e.text);
}

static int take_barrier(const struct dlink_ops *ops, struct chan *c, const struct chan_frame *f)
{
	Mosix__MfsBarrier *m = msg_unpack(&mosix__mfs_barrier__descriptor, f->body, f->len);
	int r = m ? ops->barrier(c, m) : -EPROTO;

	msg_free(m);
	return r;
}

static int take_frame(const struct dlink_ops *ops, struct chan *c, const struct chan_frame *f)
{
	if (f->type == MOSIX__MSG_TYPE__MSG_MFS_CONFIG)
		return take_config(ops, c, f);
	if (f->type == MOSIX__MSG_TYPE__MSG_MFS_ACCEPT && f->has_fd && ops->accept)
		ops->accept(chan_take_fd(c));
	else if (f->type == MOSIX__MSG_TYPE__MSG_MFS_BARRIER && ops->barrier)
		return take_barrier(ops, c, f);
	return 0;
}

/*
 * Waits for data from the daemon, a wake-up or the next tick, and runs the callbacks that are due.
 */
static int dlink_wait(struct chan *c, const struct dlink_ops *ops, uint64_t *ticked)
{
	struct pollfd fds[2] = {
		{.fd = chan_fd(c), .events = chan_events(c)},
		{.fd = ops->wake_fd, .events = POLLIN},
	};
	uint64_t drop;
	int r = 0;

	if (poll(fds, ops->woken ? 2 : 1, ops->tick ? TICK_MS : -1) < 0 && errno != EINTR)
		return -errno;
	if (ops->woken && fds[1].revents & POLLIN && read(ops->wake_fd, &drop, sizeof(drop)) > 0)
		r = ops->woken(c);
	if (r >= 0 && ops->tick && (uint64_t)clock_ms() - *ticked >= TICK_MS) {
		*ticked = (uint64_t)clock_ms();
		r = ops->tick(c);
	}
	return r;
}

static void dlink_receive(struct chan *c, const struct dlink_ops *ops)
{
	uint64_t ticked = 0;
	struct chan_frame f;
	int r;

	do {
		r = chan_recv(c, &f, 0);
		if (r > 0)
			r = take_frame(ops, c, &f);
		else if (r == -ETIMEDOUT)
			r = dlink_wait(c, ops, &ticked);
	} while (r >= 0);
}

/* Serves one connection until it breaks. Takes ownership of @fd. */
static void dlink_serve(int fd, const struct dlink_ops *ops)
{
	struct stream *s;
	struct chan *c;

	if (stream_new_plain(&s, fd) < 0)
		return;
	if (chan_new(&c, s, CHAN_FRAME_MAX, QUEUE_MAX) < 0)
		return;
	connection_count++;
	if (say_hello(c, ops, NULL) == 0)
		dlink_receive(c, ops);
	chan_free(c);
}

static void *dlink_thread(void *arg)
{
	const struct dlink_ops *ops = arg;
	int fd = first_connection();

	for (;;) {
		if (fd >= 0)
			dlink_serve(fd, ops);
		usleep(RETRY_MS * 1000);
		fd = unix_connect(CONF_MFS_SOCK);
	}
	return NULL;
}

int dlink_start(const struct dlink_ops *ops)
{
	return thread_start(dlink_thread, (void *)(uintptr_t)ops, 0);
}
