/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Copies the job's input from the user's pipes and files to the job link, in the deputy. Reads only
 * as much as the link has room for, and leaves each descriptor just behind what the job has read.
 */
#include "cli/run/deputy.h"

#include <errno.h>
#include <sys/param.h>
#include <sys/wait.h>
#include <unistd.h>

#define READ_SIZE (128u << 10)
/* Home holds input back now and then (daemon/home/input_relay.h), and has room for this much. */
#define SHARED_WINDOW (2 * (size_t)LINK_WINDOW)

void deputy_input_add(struct deputy *d, unsigned int stream, struct ufd *from)
{
	struct deputy_input *in = &d->inputs[stream];

	in->from = from;
	if (!d->opts->read_ahead)
		in->peek = input_peek_new(from->fd);
	d->input_count++;
}

void deputy_input_set_on_demand(struct deputy *d, unsigned int stream)
{
	struct deputy_input *in = &d->inputs[stream];

	in->peek = input_peek_free(in->peek);
	in->on_demand = true;
}

void deputy_input_want(struct deputy *d, unsigned int stream, uint64_t offset, uint32_t count)
{
	struct deputy_input *in = &d->inputs[stream];

	if (!in->on_demand || in->ended)
		return;
	if (count == LINK_WANT_ALL) {
		in->on_demand = false;
		in->peek = input_peek_new(in->from->fd);
	} else if (offset == in->read) {
		in->wanted = count;
	}
}

static void end_input(struct deputy *d, unsigned int stream)
{
	struct deputy_input *in = &d->inputs[stream];

	/* Keep the descriptor if its position depends on how much the job reads. */
	if (!in->from->seekable && !in->peek)
		ufd_close(in->from);
	in->ended = true;
	d->io.in_ended |= stream == LINK_IN;
}

static void say_doubled(struct deputy *d, const char *kind)
{
	d->input_doubled = true;
	deputy_say(d,
		   "the job has read input that another process has read too; if they are to "
		   "share a %s at the same time, %s",
		   kind, d->opts->automatic ? "do not use --spread" : "use mosix-run --read-ahead");
}

static void settle(struct deputy *d, unsigned int stream)
{
	struct deputy_input *in = &d->inputs[stream];

	if (!in->peek ||
	    input_peek_remove(in->peek,
			      MAX(endpoint_taken(d->ep, stream), in->demanded) - in->demanded))
		return;
	in->peek = input_peek_free(in->peek);
	/* Nobody knows where the copied bytes end now, so more input could double more. */
	endpoint_put_eof(d->ep, stream);
	end_input(d, stream);
	say_doubled(d, "pipe");
}

void deputy_input_settle(struct deputy *d)
{
	for (unsigned int s = 0; s < endpoint_stream_end(d->ep); s++)
		settle(d, s);
}

static size_t input_room(const struct deputy *d, unsigned int stream)
{
	const size_t space = endpoint_space(d->ep, stream);
	const size_t window = MIN(SHARED_WINDOW / d->input_count, LINK_WINDOW);

	if (d->inputs[stream].on_demand)
		return MIN(space, d->inputs[stream].wanted);
	return space > LINK_WINDOW - window ? space - (LINK_WINDOW - window) : 0;
}

int deputy_input_wanted(struct deputy *d, unsigned int stream)
{
	struct deputy_input *in = &d->inputs[stream];

	if (!in->from || in->from->fd < 0)
		return -1;
	if (d->ended || endpoint_is_broken(d->ep, stream)) {
		/* Close it, so that the writer notices that nobody reads any more. */
		settle(d, stream);
		in->peek = input_peek_free(in->peek);
		end_input(d, stream);
	}
	if (in->ended || !input_room(d, stream))
		return -1;
	/* Most likely the job has the file itself, and its guest is about to say so. */
	if (in->is_reopened && !endpoint_is_synced(d->ep))
		return -1;
	return in->peek ? input_peek_fd(in->peek) : in->from->io_fd;
}

void deputy_input_read(struct deputy *d, unsigned int stream)
{
	struct deputy_input *in = &d->inputs[stream];
	static uint8_t buf[READ_SIZE];
	const size_t len = MIN(input_room(d, stream), sizeof(buf));
	ssize_t n;

	if (in->peek)
		n = input_peek_read(in->peek, buf, len);
	else if (in->is_reopened)
		n = pread(in->from->fd, buf, len, in->from->start_offset + (off_t)in->read);
	else
		n = ufd_read(in->from, buf, len);
	if (n == -EAGAIN)
		return;
	if (n > 0) {
		in->read += (uint64_t)n;
		in->demanded += in->on_demand ? (uint64_t)n : 0;
		in->wanted = 0;
		n = endpoint_put(d->ep, stream, buf, (size_t)n);
		if (n < 0)
			d->own_error = (int)n;
		return;
	}
	/* Treat an error as end of file: the link cannot report it to the job. */
	endpoint_put_eof(d->ep, stream);
	end_input(d, stream);
}

void deputy_input_note_offset(struct deputy *d, unsigned int stream, uint64_t offset)
{
	d->inputs[stream].has_offset = offset <= INT64_MAX;
	d->inputs[stream].offset = (off_t)offset;
}

/* Moves the user's file, which we have not moved so far, to where the job has left it. */
static void follow_job(struct deputy *d, const struct deputy_input *in, uint64_t taken)
{
	const off_t start = in->from->start_offset;
	const off_t end = in->has_offset ? in->offset : start + (off_t)taken;

	if (end == start)
		return;
	if (lseek(in->from->fd, 0, SEEK_CUR) == start)
		lseek(in->from->fd, end, SEEK_SET);
	else
		say_doubled(d, "file");
}

/* A job that a signal has killed could as well have read those bytes just before. */
static void check_demanded(struct deputy *d, const struct deputy_input *in, uint64_t taken)
{
	if (!d->ended || WIFSIGNALED(d->status) || taken >= in->demanded)
		return;
	d->input_doubled = true;
	deputy_say(d,
		   "the job has asked for input from a shared pipe but has not read it, so other "
		   "readers miss it; do not use --spread for this command");
}

void deputy_input_give_back(struct deputy *d)
{
	for (unsigned int s = 0; s < endpoint_stream_end(d->ep); s++) {
		const struct deputy_input *in = &d->inputs[s];

		if (in->demanded || in->on_demand)
			check_demanded(d, in, endpoint_taken(d->ep, s));
		else if (in->is_reopened && !d->is_heir)
			follow_job(d, in, endpoint_taken(d->ep, s));
		else if (in->from)
			ufd_give_back(in->from, (off_t)in->read, (off_t)endpoint_taken(d->ep, s));
	}
}
