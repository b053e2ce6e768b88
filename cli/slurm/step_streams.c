/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Relays the children's streams through pipes; see step_streams.h. */
#include "cli/slurm/step_streams.h"

#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>
#include <utlist.h>

#include "cli/slurm/command.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/pack.h"

constexpr size_t CHUNK_BYTES = 64 << 10; /* a longer line comes in parts */
constexpr size_t LAG_BYTES_MAX = 64 << 20;
constexpr int LOOK_MS = 200;
constexpr int STALLED_MS = 2000;

struct reader {
	int fd;
	size_t offset; /* in step_streams.input */
};

struct output {
	int fd, target;
	const char *label;
	size_t len;
	char *text;
};

/* Lines that wait for their target. */
struct piece {
	struct piece *prev, *next;
	struct output *from; /* NULL: a message of ours */
	int target;
	bool is_file;
	size_t offset;
	struct packer text;
};

struct step_streams {
	struct reader *readers;
	struct output *outputs;
	size_t reader_count, output_count;
	struct pollfd *polled;
	struct packer input;
	struct piece *pieces;
	int64_t flowed_ms; /* when output last moved, or did not have to */
	bool has_input_ended, has_failed;
};

struct step_streams *step_streams_new(size_t children)
{
	struct step_streams *s = keep(calloc(1, sizeof(*s)));

	s->readers = keep(calloc(children, sizeof(*s->readers)));
	s->outputs = keep(calloc(2 * children, sizeof(*s->outputs)));
	s->polled = keep(calloc(3 * children + 3, sizeof(*s->polled)));
	return s;
}

/* Returns the child's end, and stores ours in *@ret. */
static int make_pipe(bool is_input, int *ret)
{
	int ends[2];

	if (pipe2(ends, O_CLOEXEC) < 0 || fd_set_nonblock(ends[is_input], true) < 0)
		fail("cannot make a pipe for a task: %s", strerror(errno));
	*ret = ends[is_input];
	return ends[!is_input];
}

/* A child that reads a file itself holds up no other. */
int step_streams_add_input(struct step_streams *s)
{
	const off_t offset = lseek(STDIN_FILENO, 0, SEEK_CUR);
	int fd = offset < 0 ? -1 : fd_reopen(STDIN_FILENO, O_RDONLY);

	if (fd >= 0 && lseek(fd, offset, SEEK_SET) >= 0)
		return fd;
	fd_close(fd);
	return make_pipe(true, &s->readers[s->reader_count++].fd);
}

int step_streams_add_output(struct step_streams *s, int target, const char *label)
{
	struct output *o = &s->outputs[s->output_count++];

	*o = (struct output){.target = target, .label = label, .text = keep(malloc(CHUNK_BYTES))};
	return make_pipe(false, &o->fd);
}

void step_streams_close(struct step_streams *s)
{
	while (s->reader_count)
		fd_close(s->readers[--s->reader_count].fd);
	while (s->output_count)
		fd_close(s->outputs[--s->output_count].fd);
}

static void note_failure(struct step_streams *s, const char *deed, int error)
{
	if (!s->has_failed)
		say("error: cannot %s: %s", deed, strerror(error));
	s->has_failed = true;
}

bool step_streams_have_failed(const struct step_streams *s)
{
	return s->has_failed;
}

/* ------------------------------------------------------------------ input */

/* Drops what all have got. Returns true if a child waits for more, and there is room for that. */
static bool wants_input(struct step_streams *s)
{
	size_t least = s->input.len;
	bool is_awaited = false;

	for (struct reader *r = s->readers; r < s->readers + s->reader_count; r++) {
		if (r->offset == s->input.len && s->has_input_ended)
			r->fd = fd_close(r->fd);
		is_awaited |= r->fd >= 0 && r->offset == s->input.len;
		least = r->fd < 0 ? least : MIN(least, r->offset);
	}
	if (least && least >= s->input.len - least) {
		s->input.len -= least;
		memmove(s->input.data, s->input.data + least, s->input.len);
		for (size_t i = 0; i < s->reader_count; i++)
			s->readers[i].offset -= least;
		least = 0;
	}
	return is_awaited && s->input.len - least < LAG_BYTES_MAX;
}

static void read_input(struct step_streams *s)
{
	static uint8_t chunk[CHUNK_BYTES];
	const ssize_t n = read(STDIN_FILENO, chunk, sizeof(chunk));

	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	if (n < 0 && errno != EBADF) /* as under nohup */
		note_failure(s, "read the tasks' input", errno);
	pack_raw(&s->input, chunk, (size_t)MAX(n, 0));
	if (s->input.failed)
		fail("out of memory");
	s->has_input_ended = n <= 0;
}

static void write_input(const struct step_streams *s, struct reader *r)
{
	const size_t len = s->input.len - r->offset;
	const ssize_t n = len ? write(r->fd, s->input.data + r->offset, len) : -1;

	if (n >= 0)
		r->offset += (size_t)n;
	else if (!len || errno != EAGAIN)
		r->fd = fd_close(r->fd);
}

/* ------------------------------------------------------------------ output */

static void add_labels(struct packer *p, const char *label, const char *text, size_t len)
{
	for (const char *end = text + len, *stop; text < end; text = stop + 1) {
		stop = memchr(text, '\n', (size_t)(end - text));
		stop = stop ? stop : end;
		pack_raw(p, label, strlen(label));
		pack_raw(p, text, (size_t)(stop - text));
		pack_u8(p, '\n');
	}
}

static void add_piece(struct step_streams *s, struct output *from, const char *text, size_t len)
{
	struct piece *p, piece = {.from = from, .target = from ? from->target : STDERR_FILENO};
	struct stat st;

	if (from && from->label)
		add_labels(&piece.text, from->label, text, len);
	else
		pack_raw(&piece.text, text, len);
	piece.is_file = fstat(piece.target, &st) == 0 && S_ISREG(st.st_mode);
	p = piece.text.failed ? nullptr : malloc(sizeof(*p));
	if (p) {
		*p = piece;
		DL_APPEND(s->pieces, p);
		return;
	}
	fail("out of memory");
}

static void take_output(struct step_streams *s, struct output *o, size_t len)
{
	if (len)
		add_piece(s, o, o->text, len);
	o->len -= len;
	memmove(o->text, o->text + len, o->len);
}

/* A pipe that poll() calls writable takes PIPE_BUF bytes without a wait. */
static size_t count_writable(const struct piece *p)
{
	const uint8_t *start = p->text.data + p->offset, *end;
	const size_t len = p->text.len - p->offset;

	if (p->is_file || len <= PIPE_BUF)
		return len;
	end = memrchr(start, '\n', PIPE_BUF);
	return end ? (size_t)(end + 1 - start) : PIPE_BUF;
}

/* If some text is left, the child gets SIGPIPE, as if it had lost its reader itself. */
static void drop_piece(struct step_streams *s, struct piece *p)
{
	if (p->offset < p->text.len && p->from)
		p->from->fd = fd_close(p->from->fd);
	DL_DELETE(s->pieces, p);
	free(p->text.data);
	free(p);
}

static void write_piece(struct step_streams *s, struct piece *p)
{
	const ssize_t n = write(p->target, p->text.data + p->offset, count_writable(p));

	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	if (n < 0 && errno != EPIPE)
		note_failure(s, "write the tasks' output", errno);
	s->flowed_ms = clock_ms();
	p->offset += (size_t)MAX(n, 0);
	if (n < 0 || p->offset == p->text.len)
		drop_piece(s, p);
}

/* Returns how many bytes it has read. */
static size_t read_output(struct step_streams *s, struct output *o)
{
	const ssize_t n = read(o->fd, o->text + o->len, CHUNK_BYTES - o->len);
	const char *end;

	if (n < 0)
		return 0;
	o->len += (size_t)n;
	end = memrchr(o->text, '\n', o->len);
	if (!n)
		o->fd = fd_close(o->fd);
	if (end || !n || o->len == CHUNK_BYTES)
		take_output(s, o, end ? (size_t)(end + 1 - o->text) : o->len);
	return (size_t)n;
}

void step_streams_drain(struct step_streams *s, bool is_last)
{
	for (struct output *o = s->outputs; o < s->outputs + s->output_count; o++) {
		int left = 0;

		(void)ioctl(o->fd, FIONREAD, &left);
		for (size_t n = 1; left > 0 && n; left -= (int)n)
			n = read_output(s, o);
		if (is_last)
			take_output(s, o, o->len);
	}
}

void step_streams_say(struct step_streams *s, const char *line)
{
	add_piece(s, nullptr, line, strlen(line));
}

bool step_streams_have_output(const struct step_streams *s)
{
	return s->pieces;
}

/* In the background, a read of the terminal would stop the whole step. */
static bool is_in_background(void)
{
	const pid_t group = tcgetpgrp(STDIN_FILENO);

	return group > 0 && group != getpgrp();
}

bool step_streams_serve(struct step_streams *s, int other_fd, int timeout_ms, bool is_ending)
{
	struct pollfd *own = s->polled, *readers = own + 3, *outputs = readers + s->reader_count;
	bool reads = wants_input(s);

	if (!s->pieces || !is_ending) {
		s->flowed_ms = clock_ms();
	} else if (clock_ms() - s->flowed_ms > STALLED_MS &&
		   !fd_poll(s->pieces->target, POLLOUT, 0)) {
		s->has_failed = true; /* a message would wait too */
		drop_piece(s, s->pieces);
		return false;
	}
	if ((s->pieces && is_ending) || (reads && is_in_background())) {
		reads = reads && !is_in_background();
		timeout_ms = timeout_ms < 0 ? LOOK_MS : MIN(timeout_ms, LOOK_MS);
	}
	own[0] = (struct pollfd){other_fd, POLLIN, 0};
	own[1] = (struct pollfd){reads ? STDIN_FILENO : -1, POLLIN, 0};
	own[2] = (struct pollfd){s->pieces ? s->pieces->target : -1, POLLOUT, 0};
	for (size_t i = 0; i < s->reader_count; i++)
		readers[i] = (struct pollfd){s->readers[i].fd,
					     s->readers[i].offset < s->input.len ? POLLOUT : 0, 0};
	for (size_t i = 0; i < s->output_count; i++)
		outputs[i] = (struct pollfd){s->pieces ? -1 : s->outputs[i].fd, POLLIN, 0};
	if (poll(own, 3 + s->reader_count + s->output_count, timeout_ms) <= 0)
		return false;
	if (own[2].revents)
		write_piece(s, s->pieces);
	for (size_t i = 0; i < s->reader_count; i++)
		if (readers[i].revents)
			write_input(s, &s->readers[i]);
	for (size_t i = 0; i < s->output_count; i++)
		if (outputs[i].revents)
			(void)read_output(s, &s->outputs[i]);
	if (own[1].revents && !is_in_background())
		read_input(s);
	return own[0].revents;
}
