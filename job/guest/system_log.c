/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Takes the job's lines for the system log, and relays them to home; see system_log.h. */
#include "job/guest/system_log.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "ckpt/sockets/log_sockets.h"
#include "common/config/settings.h"
#include "common/fd.h"
#include "common/files/mount_point.h"
#include "job/guest/event_loop.h"

#define REPEAT_SECONDS 0.5
#define BATCH_BYTES (32u << 10)
#define LINE_BYTES_MAX (256u << 10) /* above Linux's default limit for a datagram */

static struct {
	struct daemon_connection *daemon;
	int fd;
	ev_io io;
	ev_timer repeat;
	uint64_t serial;
	struct packer batch; /* that is under way */
} relay = {.fd = -1};

static void send_batch(struct ev_loop *loop, ev_timer *w, int revents)
{
	daemon_ask_names(relay.daemon, MOSIX__LOOKUP_KIND__LOOKUP_LOG, relay.serial,
			 relay.batch.data, relay.batch.len);
	ev_timer_again(loop, w);
}

static void on_lines(struct ev_loop *loop, ev_io *w, int revents)
{
	static uint8_t line[LINE_BYTES_MAX];

	for (ssize_t len; !relay.batch.failed && relay.batch.len < BATCH_BYTES &&
			  (len = recv(relay.fd, line, sizeof(line), 0)) >= 0;)
		pack_blob(&relay.batch, line, (size_t)len);
	relay.serial++;
	ev_io_stop(loop, w);
	send_batch(loop, &relay.repeat, 0);
}

void system_log_on_reply(const Mosix__NameLookup *m)
{
	if (m->serial != relay.serial || !ev_is_active(&relay.repeat))
		return;
	relay.batch.len = 0;
	relay.batch.failed = false;
	ev_timer_stop(event_loop, &relay.repeat);
	ev_io_start(event_loop, &relay.io);
}

bool system_log_is_idle(void)
{
	return relay.fd < 0 ||
	       (!ev_is_active(&relay.repeat) && !(fd_poll(relay.fd, POLLIN, 0) & POLLIN));
}

/* @point lies in the job's own /dev or /run. */
static int add_link(const struct container *c, const char *point)
{
	char path[PATH_MAX], folder[PATH_MAX];
	int r;

	if ((size_t)snprintf(path, sizeof(path), "%s/ext%s", c->dir, point) >= sizeof(path))
		return -ENAMETOOLONG;
	strlcpy(folder, path, (size_t)(strrchr(path, '/') - path) + 1);
	r = mkdir_p(folder, 0755);
	return r == 0 && symlink(LOG_SOCKET_OF_GUEST, path) < 0 ? -errno : r;
}

int system_log_listen(const struct job_copy *copy, struct daemon_connection *daemon, struct err *e)
{
	const char *of_home = copy->spec->home_log;
	struct sockaddr_un a = {.sun_family = AF_UNIX};
	int r;

	if (!of_home)
		return 0;
	relay.daemon = daemon;
	snprintf(a.sun_path, sizeof(a.sun_path), "%s/ext" LOG_SOCKET_OF_GUEST, copy->container.dir);
	relay.fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (relay.fd < 0 || bind(relay.fd, (struct sockaddr *)&a, sizeof(a)) < 0 ||
	    chmod(a.sun_path, 0666) < 0)
		return err_sys(e, -errno, "cannot listen for the job's system log");
	r = add_link(&copy->container, CONF_SYSTEM_LOG);
	/* Home's own /dev/log is such a link, but the job's /run lacks its target. */
	if (r == 0 && job_copy_is_at_home(copy) && path_is_within(of_home, "/run"))
		r = add_link(&copy->container, of_home);
	if (r < 0)
		return err_sys(e, r, "cannot create the job's " CONF_SYSTEM_LOG);
	ev_timer_init(&relay.repeat, send_batch, 0, REPEAT_SECONDS);
	ev_io_init(&relay.io, on_lines, relay.fd, EV_READ);
	ev_io_start(event_loop, &relay.io);
	return 0;
}
