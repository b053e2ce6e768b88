/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Moves bytes between descriptors and a channel; see pump.h. */
#include "cli/rsh/pump.h"

#include <poll.h>
#include <signal.h>
#include <sys/param.h>
#include <sys/time.h>
#include <unistd.h>

#include "cli/rsh/wire.h"
#include "common/fd.h"

#define WINDOW_BYTES (256u << 10)
#define CHUNK_BYTES (64u << 10)
#define PATIENCE_USEC 20000

struct pumped_stream {
	int fd;         /* -1 after its end */
	bool is_source; /* this end reads it */
	bool has_end;   /* the other end has sent all */
	size_t head;
	size_t len; /* of a source: bytes without credit; otherwise those in @ring */
	uint8_t ring[WINDOW_BYTES];
};

struct pump {
	struct chan *chan;
	int error;
	struct pumped_stream streams[PUMP_STREAMS];
};

static void on_alarm(int signal)
{
}

/* Other processes share the client's descriptors, so those must stay blocking. */
static void limit_blocking(suseconds_t usec)
{
	const struct itimerval t = {{0, usec}, {0, usec}};
	const int saved = errno;

	(void)setitimer(ITIMER_REAL, &t, NULL);
	errno = saved;
}

struct pump *pump_new(struct chan *c, const int fds[PUMP_STREAMS], bool is_server)
{
	const struct sigaction interrupt = {.sa_handler = on_alarm};
	struct pump *p = calloc(1, sizeof(*p));
	sigset_t alarm;

	if (!p)
		return NULL;
	p->chan = c;
	for (int i = 0; i < PUMP_STREAMS; i++) {
		p->streams[i].fd = fds[i];
		p->streams[i].is_source = (i != STDIN_FILENO) == is_server;
	}
	sigemptyset(&alarm);
	sigaddset(&alarm, SIGALRM);
	(void)sigaction(SIGALRM, &interrupt, NULL);
	(void)sigprocmask(SIG_UNBLOCK, &alarm, NULL);
	return p;
}

void pump_freep(struct pump **p)
{
	for (int i = 0; *p && i < PUMP_STREAMS; i++)
		fd_close((*p)->streams[i].fd);
	free(*p);
}

static void close_stream(struct pumped_stream *s)
{
	s->fd = fd_close(s->fd);
	s->len = 0;
}

static int send_data(struct pump *p, uint8_t index)
{
	static uint8_t chunk[CHUNK_BYTES];
	struct pumped_stream *s = &p->streams[index];
	ssize_t n;

	limit_blocking(PATIENCE_USEC);
	n = read(s->fd, chunk, MIN(sizeof(chunk), WINDOW_BYTES - s->len));
	limit_blocking(0);
	if (n < 0 && (errno == EINTR || errno == EAGAIN))
		return 0;
	if (n < 0 && errno != EBADF) /* as under nohup */
		p->error = -errno;
	if (n > 0)
		s->len += (size_t)n;
	else
		close_stream(s);
	return chan_send_parts(p->chan, RSH_DATA, &index, 1, chunk, (size_t)MAX(n, 0));
}

static int write_data(struct pump *p, uint8_t index)
{
	struct pumped_stream *s = &p->streams[index];
	uint8_t credit[4] = {0};
	ssize_t n;

	limit_blocking(PATIENCE_USEC);
	n = write(s->fd, s->ring + s->head, MIN(s->len, WINDOW_BYTES - s->head));
	limit_blocking(0);
	if (n == 0 || (n < 0 && (errno == EINTR || errno == EAGAIN)))
		return 0;
	if (n < 0 && errno != EPIPE)
		p->error = -errno;
	if (n > 0) {
		s->head = (s->head + (size_t)n) % WINDOW_BYTES;
		s->len -= (size_t)n;
		le_put(credit, (uint64_t)n, sizeof(credit));
	}
	if (n < 0 || (s->has_end && !s->len))
		close_stream(s);
	return chan_send_parts(p->chan, RSH_CREDIT, &index, 1, credit, sizeof(credit));
}

static int take_data(struct pumped_stream *s, const uint8_t *data, size_t len)
{
	const size_t tail = (s->head + s->len) % WINDOW_BYTES,
		     first = MIN(len, WINDOW_BYTES - tail);

	if (s->is_source || len > WINDOW_BYTES - s->len)
		return -EPROTO;
	memcpy(s->ring + tail, data, first);
	memcpy(s->ring, data + first, len - first);
	s->len += len;
	s->has_end |= !len;
	if (s->fd < 0 || (s->has_end && !s->len))
		close_stream(s);
	return 0;
}

static int take_credit(struct pumped_stream *s, const uint8_t *data, size_t len)
{
	if (!s->is_source || len != 4)
		return -EPROTO;
	if (le_get32(data))
		s->len -= MIN(s->len, le_get32(data));
	else
		close_stream(s);
	return 0;
}

/* Returns as pump_step() does, or 2 for a frame that was about a stream. */
static int take_frame(struct pump *p, struct chan_frame *f)
{
	int r = chan_next(p->chan, f);

	if (r <= 0 || (f->type != RSH_DATA && f->type != RSH_CREDIT))
		return r;
	if (!f->len || f->body[0] >= PUMP_STREAMS)
		return -EPROTO;
	if (f->type == RSH_DATA)
		r = take_data(&p->streams[f->body[0]], f->body + 1, f->len - 1);
	else
		r = take_credit(&p->streams[f->body[0]], f->body + 1, f->len - 1);
	return r < 0 ? r : 2;
}

int pump_step(struct pump *p, int other_fd, struct chan_frame *ret)
{
	struct pollfd fds[PUMP_STREAMS + 2];
	int r = take_frame(p, ret);

	if (r != 0)
		return r == 2 ? 0 : r;
	for (int i = 0; i < PUMP_STREAMS; i++) {
		const struct pumped_stream *s = &p->streams[i];
		const bool is_due = s->is_source ? s->len < WINDOW_BYTES : s->len > 0;

		fds[i] = (struct pollfd){is_due ? s->fd : -1, s->is_source ? POLLIN : POLLOUT, 0};
	}
	fds[PUMP_STREAMS] = (struct pollfd){chan_fd(p->chan), chan_events(p->chan), 0};
	fds[PUMP_STREAMS + 1] = (struct pollfd){other_fd, POLLIN, 0};
	if (poll(fds, ARRAY_SIZE(fds), -1) < 0)
		return errno == EINTR ? 0 : -errno;
	for (uint8_t i = 0; r == 0 && i < PUMP_STREAMS; i++)
		if (fds[i].revents)
			r = p->streams[i].is_source ? send_data(p, i) : write_data(p, i);
	return r < 0 ? r : chan_process(p->chan);
}

bool pump_has_ended_output(const struct pump *p)
{
	return p->streams[STDOUT_FILENO].fd < 0 && p->streams[STDERR_FILENO].fd < 0;
}

int pump_error(const struct pump *p)
{
	return p->error;
}
