/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Draws mosixctl's progress line. Also waits for the end of migrate or checkpoint, and cancels the
 * request on ^C.
 */
#include "cli/ctl/core/progress.h"

#include <poll.h>
#include <signal.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "cli/base/human.h"
#include "cli/ctl/core/async_client.h"
#include "cli/ctl/core/errors.h"
#include "cli/ctl/core/output.h"
#include "cli/ctl/core/requests.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/net/message.h"

/* ------------------------------------------------------------------ the progress line */

void progress_init(struct progress *p, const struct ctl *ctl, const char *name)
{
	*p = (struct progress){
		.name = name,
		.enabled = !ctl->quiet && !ctl->json && isatty(STDERR_FILENO),
		.first_only = ctl->no_wait,
	};
}

/* Prints the transfer's progress, like ", round 2, 1.2 GiB sent, 300 MiB to go, 250 MiB/s". */
static void show_bytes(const Mosix__Reply *m, struct progress *p)
{
	const int64_t now = clock_ms();

	if (!p->since_ms) {
		p->since_ms = now;
		p->since_bytes = m->bytes;
	}
	if (m->has_round)
		fprintf(stderr, ", round %u", m->round);
	fprintf(stderr, ", %s sent", human_bytes(m->bytes).s);
	if (m->has_left_bytes)
		fprintf(stderr, ", %s to go", human_bytes(m->left_bytes).s);
	if (now > p->since_ms + 1000 && m->bytes > p->since_bytes)
		fprintf(stderr, ", %s/s",
			human_bytes((m->bytes - p->since_bytes) * 1000 /
				    (uint64_t)(now - p->since_ms))
				.s);
}

bool progress_show(const Mosix__Reply *m, void *progress)
{
	_cleanup_free_ char *text = human_safe(m->text);
	struct progress *p = progress;

	if (p->enabled && text && !p->first_only) {
		fputs("\r\033[K", stderr);
		if (p->name)
			fprintf(stderr, "%s: ", p->name);
		if (m->has_left)
			fprintf(stderr, "%u moved, %u to go%s", m->done, m->left,
				*text ? ", " : "");
		fputs(text, stderr);
		if (m->bytes)
			show_bytes(m, p);
		fflush(stderr);
		p->line_drawn = true;
	}
	return !p->first_only;
}

void progress_wipe(const struct progress *p)
{
	if (p->line_drawn)
		fputs("\r\033[K", stderr);
}

/* ------------------------------------------------------------------ cancellable requests */

struct interrupts {
	int fd; /* signalfd; -1 if SIGINT was ignored at start */
	bool seen;
};

static sigset_t only_sigint(void)
{
	sigset_t set;

	sigemptyset(&set);
	sigaddset(&set, SIGINT);
	return set;
}

static void catch_interrupts(struct interrupts *in)
{
	const sigset_t set = only_sigint();
	struct sigaction before;

	*in = (struct interrupts){.fd = -1};
	if (sigaction(SIGINT, NULL, &before) == 0 && before.sa_handler != SIG_IGN &&
	    sigprocmask(SIG_BLOCK, &set, NULL) == 0)
		in->fd = signalfd(-1, &set, SFD_CLOEXEC);
}

/* Asks mosixd to cancel @request. The reply to @request itself then reports the outcome. */
static void cancel_request(const Mosix__Request *request)
{
	_cleanup_(msg_freep) Mosix__Reply *m = NULL;
	Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_CANCEL);
	struct err e;

	q.has_job = request->has_job;
	q.job = request->job;
	q.has_pid = request->has_pid;
	q.pid = request->pid;
	q.path = request->path;
	if (client_ask_once(&q, &m, &e) < 0) {
		fputc('\n', stderr);
		ctl_warn("%s (press ^C again to stop waiting without cancelling)", e.text);
	}
}

/* Handles the first ^C. A second one kills mosixctl, even while cancel_request() is waiting. */
static void on_interrupt(struct interrupts *in, const Mosix__Request *request)
{
	const sigset_t set = only_sigint();
	struct signalfd_siginfo si;

	if (read(in->fd, &si, sizeof(si)) != (ssize_t)sizeof(si))
		return;
	in->seen = true;
	sigprocmask(SIG_UNBLOCK, &set, NULL);
	cancel_request(request);
}

static void show_progress(const Mosix__Reply *m, struct progress *progress)
{
	if (!m->warning) {
		progress_show(m, progress);
		return;
	}
	json_array_append_new(progress->warnings, ctl_json_str(m->warning));
	if (progress->warns) {
		progress_wipe(progress);
		ctl_warn("%s", m->warning);
	}
}

/* Waits for the final reply. Returns 0 or a negative errno. */
static int wait_for_reply(struct async_client *a, struct interrupts *in,
			  const Mosix__Request *request, struct progress *progress,
			  Mosix__Reply **ret, struct err *e)
{
	for (;;) {
		_cleanup_(msg_freep) Mosix__Reply *m = NULL;
		struct pollfd p[] = {client_pollfd(a->chan), {in->fd, POLLIN, 0}};
		int r = async_client_receive(a, &m, e);

		if (r < 0)
			return r;
		if (m && m->more) {
			show_progress(m, progress);
		} else if (m) {
			r = client_error(m, e);
			*ret = r < 0 ? NULL : steal_ptr(m);
			return r;
		} else if (poll(p, 2, -1) > 0 && p[1].revents) {
			on_interrupt(in, request);
		}
	}
}

int ctl_ask_cancellable(struct ctl *ctl, const Mosix__Request *q, Mosix__Reply **ret)
{
	struct async_client a = {0};
	struct interrupts in;
	struct progress progress;
	struct err e;
	int r = ctl_connect(ctl);

	if (r)
		return r;
	a.chan = ctl->chan;
	progress_init(&progress, ctl, NULL);
	progress.warns = !ctl->quiet && !ctl->json;
	json_decref(ctl->warnings);
	progress.warnings = ctl->warnings = json_array();
	catch_interrupts(&in);
	r = async_client_send(&a, q, &e);
	if (r == 0)
		r = wait_for_reply(&a, &in, q, &progress, ret, &e);
	ctl->chan = a.chan;
	progress_wipe(&progress);
	if (r < 0)
		r = ctl_fail(CTL_FAILED, &e);
	/* Die by SIGINT, so that the shell sees the interruption. */
	if (r && in.seen)
		raise(SIGINT);
	fd_close(in.fd);
	return r;
}
