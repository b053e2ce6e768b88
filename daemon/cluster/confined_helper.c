/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starts such a program, answers it, and notices its end; see confined_helper.h. */
#include "daemon/cluster/confined_helper.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/system/launch.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/reaper.h"
#include "daemon/base/spawn.h"
#include "daemon/base/watchers.h"

#define RESTART_SECONDS 1.0 /* at least, between two starts */
#define END_MS 100

struct confined_helper {
	struct mosixd *d;
	const struct helper_kind *kind;
	int listener;
	struct process process;
	struct ev_io questions; /* active while the program runs */
	struct ev_timer restart;
	ev_tstamp started_at;
};

static void disconnect(struct confined_helper *h)
{
	if (!ev_is_active(&h->questions))
		return;
	ev_io_stop(h->d->loop, &h->questions);
	fd_close(h->questions.fd);
	if (!reaper_take(h->d->loop, &h->process))
		process_close(&h->process);
}

static int answer_question(const struct confined_helper *h)
{
	_cleanup_fd_ int file = -1;
	uint8_t question;
	const ssize_t n = recv(h->questions.fd, &question, 1, MSG_DONTWAIT);

	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return 0;
	if (n <= 0 || !h->kind->answer)
		return -EPIPE;
	file = h->kind->answer(h->d, question);
	return file < 0 ? file : (int)unix_send_fd(h->questions.fd, "", 1, file, MSG_DONTWAIT);
}

static void on_question(struct ev_loop *loop, struct ev_io *w, int revents)
{
	struct confined_helper *h = w->data;
	const bool has_lasted = ev_now(loop) - h->started_at >= RESTART_SECONDS;

	if (answer_question(h) >= 0)
		return;
	log_warn("Starting %s again, because it has ended", h->kind->name);
	process_kill(&h->process);
	disconnect(h);
	timer_restart(loop, &h->restart, has_lasted ? 0.0 : RESTART_SECONDS, 0.0);
}

static void start_program(struct confined_helper *h)
{
	char path[PATH_MAX];
	const char *const argv[] = {path, NULL};
	int sk;

	snprintf(path, sizeof(path), LIBEXECDIR "/%s", h->kind->name);
	sk = spawn_connected(
		h->d, &h->process,
		(struct spawn){.argv = argv, .extra_fds = &h->listener, .extra_fd_count = 1});
	h->started_at = ev_now(h->d->loop);
	if (sk >= 0) {
		reader_start(h->d->loop, &h->questions, on_question, h, sk);
		return;
	}
	log_err("Cannot start %s: %s", h->kind->name, strerror(-sk));
	timer_restart(h->d->loop, &h->restart, RESTART_SECONDS, 0.0);
}

static void on_restart(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	start_program(w->data);
}

struct confined_helper *confined_helper_new(struct mosixd *d, const struct helper_kind *kind,
					    int listener)
{
	struct confined_helper *h = malloc(sizeof(*h));

	if (!h) {
		fd_close(listener);
		return NULL;
	}
	*h = (struct confined_helper){
		.d = d, .kind = kind, .listener = listener, .process = PROCESS_NULL};
	timer_init(&h->restart, on_restart, h);
	start_program(h);
	return h;
}

struct confined_helper *confined_helper_leave(struct confined_helper *h)
{
	if (!h)
		return NULL;
	if (h->d->stopping)
		process_close(&h->process);
	disconnect(h);
	ev_timer_stop(h->d->loop, &h->restart);
	launch_await_closes();
	fd_close(h->listener);
	free(h);
	return NULL;
}

struct confined_helper *confined_helper_stop(struct confined_helper *h)
{
	if (h && ev_is_active(&h->questions)) {
		process_kill(&h->process);
		(void)fd_wait(h->process.pidfd, POLLIN, END_MS);
	}
	return confined_helper_leave(h);
}
