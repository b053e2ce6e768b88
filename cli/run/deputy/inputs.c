/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Serves the streams that the job reads, except its keyboard; see inputs.h. */
#include "cli/run/deputy/inputs.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "cli/run/user/input_peek.h"
#include "common/fd.h"

#define READ_SIZE (128u << 10)
/* Home holds input back now and then (daemon/home/deputy/input_relay.h), and has room for this
 * much. */
#define SHARED_WINDOW (2 * (size_t)LINK_WINDOW)

struct input {
	struct ufd *from; /* NULL: the stream is no input; else @extra or standard input */
	struct ufd extra;
	struct input_peek *peek; /* NULL: reading it consumes it, unless @is_reopened */
	uint64_t read;
	bool ended;
	bool is_unused; /* see Descriptor.unused */
	bool on_demand;
	uint64_t demanded; /* bytes that were read on demand */
	uint32_t wanted;   /* bytes of the next read, if it is on demand */
	/* The job may have opened the file itself, so the deputy leaves its offset alone. */
	bool is_reopened;
	bool has_offset; /* the job has opened it, and has left it at @offset */
	off_t offset;
};

struct inputs {
	const struct run_opts *opts;
	const struct voice *voice;
	struct user_io *io;
	struct endpoint *ep;

	struct input by_stream[LINK_STREAM_END];
	size_t count;
	bool has_failed;
};

static void add(struct inputs *all, unsigned int stream, struct ufd *from)
{
	struct input *in = &all->by_stream[stream];

	in->from = from;
	if (!all->opts->read_ahead)
		in->peek = input_peek_new(from->fd);
	all->count++;
}

struct inputs *inputs_new(const struct run_opts *opts, const struct voice *voice,
			  struct user_io *io, struct endpoint *ep)
{
	struct inputs *all = malloc(sizeof(*all));

	if (!all)
		return NULL;
	*all = (struct inputs){.opts = opts, .voice = voice, .io = io, .ep = ep};
	if (io->std[0].fd >= 0)
		add(all, LINK_IN, &io->std[0]);
	return all;
}

void inputs_free(struct inputs *all)
{
	if (!all)
		return;
	for (size_t s = 0; s < LINK_STREAM_END; s++)
		input_peek_free(all->by_stream[s].peek);
	free(all);
}

void inputs_add(struct inputs *all, const Mosix__Descriptor *from)
{
	const unsigned int stream = from->source;
	struct input *in = &all->by_stream[stream];

	if (stream >= LINK_EXTRA && !in->from) {
		ufd_init(&in->extra, user_descriptors_open_stream(from), false);
		endpoint_add_stream(all->ep, stream);
		add(all, stream, &in->extra);
	}
	in->is_reopened = from->has_path;
	in->is_unused = from->unused;
	if (from->on_demand) {
		in->peek = input_peek_free(in->peek);
		in->on_demand = true;
	}
}

int inputs_fd(const struct inputs *all, unsigned int stream)
{
	const struct ufd *from = all->by_stream[stream].from;

	return from ? from->fd : -1;
}

uint64_t inputs_total_bytes(const struct inputs *all)
{
	uint64_t bytes = 0;

	for (unsigned int s = 0; s < endpoint_stream_end(all->ep); s++)
		bytes += all->by_stream[s].read;
	return bytes;
}

bool inputs_have_failed(const struct inputs *all)
{
	return all->has_failed;
}

int inputs_demand(struct inputs *all, unsigned int stream, uint64_t offset, uint32_t count)
{
	struct input *in = &all->by_stream[stream];

	if (in->is_unused)
		return -EMFILE;
	if (!in->on_demand || in->ended)
		return 0;
	if (count == LINK_WANT_ALL) {
		in->on_demand = false;
		in->peek = input_peek_new(in->from->fd);
	} else if (offset == in->read) {
		in->wanted = count;
	}
	return 0;
}

static void end_input(struct inputs *all, unsigned int stream)
{
	struct input *in = &all->by_stream[stream];

	/* Keep the descriptor if its position depends on how much the job reads. */
	if (!in->from->seekable && !in->peek)
		ufd_close(in->from);
	in->ended = true;
	all->io->in_ended |= stream == LINK_IN;
}

static void say_doubled(struct inputs *all, const char *kind)
{
	all->has_failed = true;
	voice_say(all->voice,
		  "the job has read input that another process has read too; if they are to "
		  "share a %s at the same time, %s",
		  kind,
		  all->opts->automatic ? "do not use --spread" : "use mosix-run --read-ahead");
}

static void settle(struct inputs *all, unsigned int stream)
{
	struct input *in = &all->by_stream[stream];

	if (!in->peek ||
	    input_peek_remove(in->peek,
			      MAX(endpoint_taken(all->ep, stream), in->demanded) - in->demanded))
		return;
	in->peek = input_peek_free(in->peek);
	/* Nobody knows where the copied bytes end now, so more input could double more. */
	endpoint_put_eof(all->ep, stream);
	end_input(all, stream);
	say_doubled(all, "pipe");
}

void inputs_settle(struct inputs *all)
{
	for (unsigned int s = 0; s < endpoint_stream_end(all->ep); s++)
		settle(all, s);
}

static size_t input_room(const struct inputs *all, unsigned int stream)
{
	const size_t space = endpoint_space(all->ep, stream);
	const size_t window = MIN(SHARED_WINDOW / all->count, LINK_WINDOW);

	if (all->by_stream[stream].on_demand)
		return MIN(space, all->by_stream[stream].wanted);
	return space > LINK_WINDOW - window ? space - (LINK_WINDOW - window) : 0;
}

int inputs_want(struct inputs *all, unsigned int stream, bool job_has_ended)
{
	struct input *in = &all->by_stream[stream];

	if (!in->from || in->from->fd < 0)
		return -1;
	if (job_has_ended || endpoint_is_broken(all->ep, stream)) {
		/* Close it, so that the writer notices that nobody reads any more. */
		settle(all, stream);
		in->peek = input_peek_free(in->peek);
		end_input(all, stream);
	}
	if (in->ended || !input_room(all, stream))
		return -1;
	/* Most likely the job has the file itself, and its guest is about to say so. */
	if (in->is_reopened && !endpoint_is_synced(all->ep))
		return -1;
	return in->peek ? input_peek_fd(in->peek) : in->from->io_fd;
}

int inputs_read(struct inputs *all, unsigned int stream)
{
	struct input *in = &all->by_stream[stream];
	static uint8_t buf[READ_SIZE];
	const size_t len = MIN(input_room(all, stream), sizeof(buf));
	ssize_t n;

	if (in->peek)
		n = input_peek_read(in->peek, buf, len);
	else if (in->is_reopened)
		n = pread(in->from->fd, buf, len, in->from->start_offset + (off_t)in->read);
	else
		n = ufd_read(in->from, buf, len);
	if (n == -EAGAIN)
		return 0;
	if (n > 0) {
		in->read += (uint64_t)n;
		in->demanded += in->on_demand ? (uint64_t)n : 0;
		in->wanted = 0;
		return endpoint_put(all->ep, stream, buf, (size_t)n);
	}
	/* Treat an error as end of file: the link cannot report it to the job. */
	endpoint_put_eof(all->ep, stream);
	end_input(all, stream);
	return 0;
}

static int read_waiting(struct inputs *all, unsigned int stream)
{
	const struct input *in = &all->by_stream[stream];
	int r = 0;

	for (uint64_t before = UINT64_MAX; r == 0 && before != in->read;) {
		const int fd = inputs_want(all, stream, false);

		before = in->read;
		if (fd >= 0 && fd_poll(fd, POLLIN, 0))
			r = inputs_read(all, stream);
	}
	return r;
}

int inputs_read_waiting(struct inputs *all)
{
	int r = 0;

	for (unsigned int s = 0; r == 0 && s < endpoint_stream_end(all->ep); s++)
		r = read_waiting(all, s);
	return r;
}

/* The start may fail, so this takes only input that stays in the user's pipe or socket. */
uint8_t *inputs_pack_first(struct inputs *all, const struct user_descriptors *ud, size_t *ret_len)
{
	struct packer p = {0};

	for (size_t i = 0; i < ud->count; i++)
		if (ud->list[i]->kind == MOSIX__DESCRIPTOR_KIND__DESCRIPTOR_STREAM &&
		    link_is_input(ud->list[i]->source) && !ud->list[i]->has_path)
			inputs_add(all, ud->list[i]);
	for (unsigned int s = 0; s < endpoint_stream_end(all->ep); s++)
		if (all->by_stream[s].peek && read_waiting(all, s) < 0)
			all->has_failed = true;
	endpoint_pack_input(all->ep, &p);
	*ret_len = p.failed ? 0 : p.len;
	return p.data;
}

void inputs_note_offset(struct inputs *all, unsigned int stream, uint64_t offset)
{
	all->by_stream[stream].has_offset = offset <= INT64_MAX;
	all->by_stream[stream].offset = (off_t)offset;
}

/* Moves the user's file, which we have not moved so far, to where the job has left it. */
static void follow_job(struct inputs *all, const struct input *in, uint64_t taken)
{
	const off_t start = in->from->start_offset;
	const off_t end = in->has_offset ? in->offset : start + (off_t)taken;

	if (end == start)
		return;
	if (lseek(in->from->fd, 0, SEEK_CUR) == start)
		lseek(in->from->fd, end, SEEK_SET);
	else
		say_doubled(all, "file");
}

/* A job that a signal has killed could as well have read those bytes just before. */
static void check_demanded(struct inputs *all, const struct input *in, uint64_t taken,
			   bool has_exited)
{
	if (!has_exited || taken >= in->demanded)
		return;
	all->has_failed = true;
	voice_say(all->voice,
		  "the job has asked for input from a shared pipe but has not read it, so other "
		  "readers miss it; do not use --spread for this command");
}

void inputs_give_back(struct inputs *all, bool has_exited, bool is_heir)
{
	for (unsigned int s = 0; s < endpoint_stream_end(all->ep); s++) {
		const struct input *in = &all->by_stream[s];

		if (in->demanded || in->on_demand)
			check_demanded(all, in, endpoint_taken(all->ep, s), has_exited);
		else if (in->is_reopened && !is_heir)
			follow_job(all, in, endpoint_taken(all->ep, s));
		else if (in->from)
			ufd_give_back(in->from, (off_t)in->read, (off_t)endpoint_taken(all->ep, s));
	}
}
