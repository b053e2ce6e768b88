/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Provides this node's CPU speed: mosix-speed measures it at the daemon's first start, and an
 * administrator can override it. /var/lib/mosix/speed keeps both values.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/fd.h"
#include "common/log.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/spawn.h"
#include "daemon/base/storage/state_file.h"
#include "daemon/cluster/requester.h"
#include "daemon/sample/sample_priv.h"
#include "daemon/sample/speed_benchmark.h"

#define FILE_NAME CONF_STATE "/speed"

uint32_t sample_speed(const struct mosixd *d)
{
	const struct sample_speed *s = &d->sample->speed;

	return s->override ? s->override : s->measured ? s->measured : SPEED_STANDARD;
}

static bool is_speed_valid(uint32_t speed)
{
	return speed >= SPEED_MIN && speed <= SPEED_MAX;
}

static void speed_load(struct sample_speed *s)
{
	_cleanup_free_ char *text = NULL;
	uint32_t measured = 0, set = 0;

	if (file_read_at(AT_FDCWD, FILE_NAME, 256, &text, NULL) < 0)
		return;
	if (sscanf(text, "measured %u set %u", &measured, &set) < 1)
		log_warn("%s cannot be read; the speed is measured again", FILE_NAME);
	s->measured = is_speed_valid(measured) ? measured : 0;
	s->override = is_speed_valid(set) ? set : 0;
}

static void speed_save(const struct sample_speed *s, void (*done)(void *arg, int r), void *arg)
{
	char text[64];

	snprintf(text, sizeof(text), "measured %u\nset %u\n", s->measured, s->override);
	state_file_write(s->d->loop, (struct state_file){FILE_NAME, text, 0644, done, arg});
}

static void on_measurement_saved(void *unused, int r)
{
	if (r < 0)
		log_warn("Cannot write %s; the next start measures again", FILE_NAME);
}

static void on_measurement_done(struct ev_loop *loop, struct ev_io *w, int revents)
{
	struct sample_speed *s = w->data;
	unsigned int speed = 0;
	char text[32];
	ssize_t n = read(s->fd, text, sizeof(text) - 1);

	ev_io_stop(loop, w);
	process_reap(&s->process);
	process_close(&s->process);
	s->fd = fd_close(s->fd);
	text[n > 0 ? n : 0] = '\0';
	if (sscanf(text, "%u", &speed) != 1 || !is_speed_valid(speed)) {
		log_warn("The speed of this node could not be measured; %u is assumed",
			 SPEED_STANDARD);
		return;
	}
	s->measured = speed;
	log_info("Speed of a CPU: %u (%u is the standard)", speed, SPEED_STANDARD);
	speed_save(s, on_measurement_saved, NULL);
}

static int start_measurement(struct sample_speed *s)
{
	static const char *const argv[] = {LIBEXECDIR "/mosix-speed", NULL};
	struct spawn sp = {.argv = argv};
	int fds[2], r;

	if (pipe2(fds, O_CLOEXEC | O_NONBLOCK) < 0)
		return -errno;
	sp.fd = fds[1];
	r = spawn_process(s->d, &s->process, &sp);
	fd_close(fds[1]);
	if (r < 0) {
		fd_close(fds[0]);
		return r;
	}
	s->fd = fds[0];
	reader_start(s->d->loop, &s->died, on_measurement_done, s, s->process.pidfd);
	return 0;
}

void sample_speed_init(struct mosixd *d)
{
	struct sample_speed *s = &d->sample->speed;

	s->d = d;
	s->fd = s->process.pidfd = -1;
	speed_load(s);
	if (!s->measured && start_measurement(s) < 0)
		log_warn("The speed of this node cannot be measured; %u is assumed",
			 SPEED_STANDARD);
}

void sample_speed_free(struct mosixd *d)
{
	struct sample_speed *s = &d->sample->speed;

	ev_io_stop(d->loop, &s->died);
	process_close(&s->process);
	s->fd = fd_close(s->fd);
}

struct change {
	struct mosixd *d;
	struct requester who;
	uint32_t before;
};

static void on_override_saved(void *arg, int r)
{
	_cleanup_free_ struct change *c = arg;

	if (r == 0) {
		request_done(c->d, &c->who, NULL);
		return;
	}
	c->d->sample->speed.override = c->before;
	request_fail(c->d, &c->who, -r, "Cannot write %s: %s", FILE_NAME, strerror(-r));
}

void sample_set_speed(struct mosixd *d, const struct requester *who, uint32_t speed)
{
	struct sample_speed *s = &d->sample->speed;
	struct change *c;

	if (speed && !is_speed_valid(speed)) {
		request_fail(d, who, EINVAL, "A speed is a number from %u to %u, or 0: as measured",
			     SPEED_MIN, SPEED_MAX);
		return;
	}
	c = malloc(sizeof(*c));
	if (!c) {
		request_fail(d, who, ENOMEM, "mosixd has run out of memory");
		return;
	}
	*c = (struct change){d, *who, s->override};
	s->override = speed;
	speed_save(s, on_override_saved, c);
}
