/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Queues the lines; see submit.h. mosixd answers when a job is on disk. Many requests are under
 * way at once, so that it can write them together.
 */
#include "cli/batch/submit.h"

#include <errno.h>
#include <jansson.h>
#include <signal.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "cli/base/daemon_client.h"
#include "cli/batch/output_dir.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/net/message.h"

#define UNANSWERED_MAX 256u
#define UNSENT_MAX_BYTES (256u << 10)

struct submission {
	struct batch *b;
	struct chan *daemon;
	size_t next; /* index of the first line that may be unsent */
	size_t unanswered, queued;
	bool warned;
	int error; /* the first one, with its message in @e */
	struct err *e;
};

static void note_error(struct submission *s, int r, const struct err *e)
{
	if (r >= 0 || s->error)
		return;
	s->error = r;
	*s->e = *e;
}

static void note_refusal(struct submission *s, const struct batch_line *l, const char *why)
{
	if (!s->error)
		s->error = err_set(s->e, -EINVAL, "cannot queue line %zu: %s", l->number, why);
}

static void send_line(struct submission *s, struct batch_line *l)
{
	static const struct user_descriptors none;
	char *argv[BATCH_ARGC + 1], output[PATH_MAX];
	struct run_opts opts = batch_line_options(s->b, l, argv);
	struct user_io io;
	struct err e;

	opts.serial = (uint64_t)(l - s->b->lines);
	if (output_dir_prepare(s->b, l, &e) < 0) {
		note_refusal(s, l, e.text);
		return;
	}
	if (s->b->opts.output) {
		batch_output_path(s->b, l, "out", output);
		opts.output = output;
	}
	user_io_init_null(&io);
	if (job_start_send(s->daemon, &opts, &s->b->nodes, &io, &none, &e) < 0) {
		note_refusal(s, l, e.text);
		return;
	}
	l->state = LINE_SENT;
	s->unanswered++;
}

static void send_lines(struct submission *s)
{
	/* The first line goes alone, because mosixd may refuse the options. */
	const size_t window = s->queued ? UNANSWERED_MAX : 1;

	while (s->next < s->b->count && !s->error && !s->b->signal && s->unanswered < window &&
	       chan_queued(s->daemon) < UNSENT_MAX_BYTES) {
		struct batch_line *l = &s->b->lines[s->next++];

		if (l->state == LINE_WAITING)
			send_line(s, l);
	}
}

static int take_result(struct submission *s, const struct chan_frame *f)
{
	_cleanup_(msg_freep) Mosix__JobStartResult *m =
		msg_unpack(&mosix__job_start_result__descriptor, f->body, f->len);
	struct batch_line *l;
	struct err e;

	if (!m || m->serial >= s->next || s->b->lines[m->serial].state != LINE_SENT)
		return -EPROTO;
	l = &s->b->lines[m->serial];
	s->unanswered--;
	if (m->error) {
		l->state = LINE_WAITING;
		note_refusal(s, l, m->text ? m->text : "mosixd has refused it");
		return 0;
	}
	if (m->warning && !s->warned) {
		batch_say(s->b, "%s", m->warning);
		s->warned = true;
	}
	l->state = LINE_QUEUED;
	l->job = m->job;
	s->queued++;
	note_error(s, batch_state_add(s->b, l, &e), &e);
	note_error(s, output_dir_claim(s->b, l, &e), &e);
	return 0;
}

static int take_results(struct submission *s)
{
	struct chan_frame f;
	int r = chan_process(s->daemon);

	while (r >= 0 && (r = chan_next(s->daemon, &f)) > 0)
		if (f.type == MOSIX__MSG_TYPE__MSG_JOB_START_RESULT)
			r = take_result(s, &f);
	return r;
}

/* After the first signal it still collects the answers. The second one ends that too. */
static void exchange(struct submission *s, int signal_fd)
{
	for (send_lines(s); s->unanswered; send_lines(s)) {
		struct pollfd p[] = {client_pollfd(s->daemon), {.fd = signal_fd, .events = POLLIN}};
		struct signalfd_siginfo info;
		struct err e;
		int r;

		poll(p, ARRAY_SIZE(p), -1);
		if (p[1].revents && read(signal_fd, &info, sizeof(info)) > 0) {
			if (s->b->signal)
				return;
			s->b->signal = (int)info.ssi_signo;
			batch_say(
				s->b,
				"waiting for mosixd to confirm the last lines (^C again gives up)");
		}
		r = take_results(s);
		if (r < 0 && s->unanswered) {
			note_error(s, err_sys(&e, r, "mosixd has not answered"), &e);
			return;
		}
	}
}

static int submit_lines(struct submission *s)
{
	static const int signals[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT};
	const uint64_t ignored = job_start_ignored_signals();
	_cleanup_fd_ int fd = -1;
	struct err e;
	sigset_t set;

	sigemptyset(&set);
	for (size_t i = 0; i < ARRAY_SIZE(signals); i++)
		if (!(ignored >> (signals[i] - 1) & 1))
			sigaddset(&set, signals[i]);
	fd = signalfd(-1, &set, SFD_CLOEXEC);
	if (fd < 0)
		return err_sys(s->e, -errno, "cannot watch for signals");
	sigprocmask(SIG_BLOCK, &set, NULL);
	exchange(s, fd);
	note_error(s, batch_state_sync(s->b, &e), &e);
	return s->error;
}

/* Lists the lines in @state, like "1-40,43". A range may span comments and empty lines. */
static void say_lines(const struct batch *b, enum batch_line_state state, const char *title)
{
	bool any = false;

	for (size_t i = 0; i < b->count; i++) {
		const size_t first = i;

		if (b->lines[i].state != state)
			continue;
		while (i + 1 < b->count && b->lines[i + 1].state == state)
			i++;
		if (!any)
			fprintf(stderr, "mosix-batch: %s: ", title);
		fprintf(stderr, "%s%zu", any ? "," : "", b->lines[first].number);
		if (i > first)
			fprintf(stderr, "-%zu", b->lines[i].number);
		any = true;
	}
	if (any)
		fputc('\n', stderr);
}

static int print_json(const struct submission *s)
{
	const struct batch *b = s->b;
	json_t *jobs = json_array(), *unconfirmed = json_array();

	for (size_t i = 0; i < b->count; i++) {
		const struct batch_line *l = &b->lines[i];
		const json_int_t number = (json_int_t)l->number;

		if (l->state == LINE_QUEUED)
			json_array_append_new(jobs, json_pack("{s:I, s:s}", "line", number, "job",
							      jobid_str(l->job).s));
		else if (l->state == LINE_SENT)
			json_array_append_new(unconfirmed, json_integer(number));
	}
	return batch_print_json(json_pack("{s:I, s:I, s:I, s:o, s:o}", "lines",
					  (json_int_t)b->count, "queued", (json_int_t)s->queued,
					  "skipped", (json_int_t)b->skipped, "unconfirmed",
					  unconfirmed, "jobs", jobs));
}

static int print_numbers(const struct batch *b)
{
	for (size_t i = 0; i < b->count; i++)
		if (b->lines[i].state == LINE_QUEUED && puts(jobid_str(b->lines[i].job).s) < 0)
			return -errno;
	return 0;
}

int batch_submit(struct batch *b, struct err *e)
{
	struct submission s = {.b = b, .e = e};
	int r = b->opts.output ? batch_output_init(b, e) : 0, printed;

	if (r == 0)
		r = client_connect(&s.daemon, e);
	if (r < 0) {
		output_dir_close(b);
		return r;
	}
	r = submit_lines(&s);
	output_dir_close(b);
	chan_free(s.daemon);
	/* ^C may have ended the reader too. The jobs would have inherited this setting earlier. */
	signal(SIGPIPE, SIG_IGN);
	printed = b->opts.json ? print_json(&s) : print_numbers(b);
	if (fflush(stdout) < 0)
		printed = -errno;
	if (r == 0 && printed < 0)
		r = err_sys(e, printed, "cannot write the jobs' numbers to standard output");
	if (r == 0 && !b->signal)
		return 0;
	say_lines(b, LINE_QUEUED, "queued lines");
	say_lines(b, LINE_SENT, "lines that may be queued (see 'mosixctl ps')");
	say_lines(b, LINE_WAITING, "lines that are not queued");
	return r;
}
