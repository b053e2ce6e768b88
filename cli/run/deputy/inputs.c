/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Serves the streams that the job reads, except its keyboard; see inputs.h. */
#include "cli/run/deputy/inputs.h"

#include <errno.h>
#include <poll.h>
#include <stdbit.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cli/run/user/input_peek.h"
#include "cli/run/user/open_file.h"
#include "cli/run/user/shared_offset.h"
#include "common/fd.h"

#define READ_SIZE (128u << 10)
#define FIRST_LOOK_CLAIMS 16 /* we look for the other readers again at each doubling */

struct input {
	struct ufd *from; /* NULL: the stream is no input; else @extra or standard input */
	struct ufd extra;
	struct input_peek *peek; /* NULL: reading it consumes it, unless @is_reopened */
	uint64_t read;
	bool ended;
	int error;      /* that has ended it; the job sees an end of file */
	bool is_unused; /* see Descriptor.unused */
	bool on_demand;
	uint64_t demanded; /* up to there the job has real bytes, and then copies */
	uint32_t wanted;   /* bytes of the next read, if it is on demand */
	bool is_claimed;   /* see Descriptor.is_claimed */
	uint64_t claims;
	bool may_be_unread; /* the last demand or claim came from no call that is sure to read */
	/* The job may have opened the file itself, so the deputy leaves its offset alone. */
	bool is_reopened;
	bool has_offset; /* the job has opened it, and has left it at @offset */
	off_t offset;
	struct shared_offset shared;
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
	in->is_claimed = from->is_claimed && (in->peek || in->is_reopened);
	if (from->has_path)
		in->from->start_offset = (off_t)from->offset;
	in->shared.followed = in->shared.asked = in->shared.told = in->from->start_offset;
	if (from->on_demand) {
		in->peek = input_peek_free(in->peek);
		in->on_demand = in->may_be_unread = true;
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
	if (all->has_failed)
		return;
	all->has_failed = true;
	voice_say(all->voice,
		  "the job has read input that another process has read too; if they are to "
		  "share a %s at the same time, %s",
		  kind,
		  all->opts->automatic ? "do not use --spread" : "use mosix-run --read-ahead");
}

static void settle_up_to(struct inputs *all, unsigned int stream, uint64_t taken)
{
	struct input *in = &all->by_stream[stream];

	if (!in->peek || input_peek_remove(in->peek, MAX(taken, in->demanded) - in->demanded))
		return;
	in->peek = input_peek_free(in->peek);
	/* Nobody knows where the copied bytes end now, so more input could double more. */
	endpoint_put_eof(all->ep, stream);
	end_input(all, stream);
	say_doubled(all, "pipe");
}

static void settle(struct inputs *all, unsigned int stream)
{
	if (all->by_stream[stream].peek)
		settle_up_to(all, stream, endpoint_taken(all->ep, stream));
}

void inputs_settle(struct inputs *all)
{
	for (unsigned int s = 0; s < endpoint_stream_end(all->ep); s++)
		settle(all, s);
}

static size_t input_room(const struct inputs *all, unsigned int stream)
{
	const size_t space = endpoint_space(all->ep, stream);
	const size_t window =
		MIN(MAX(LINK_INPUT_WINDOW / all->count, LINK_PIPE_BYTES), LINK_WINDOW);
	const struct input *in = &all->by_stream[stream];

	if (in->on_demand)
		return MIN(space, in->wanted);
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

/* A terminal has hung up, or the peer of a unix socket has closed it without reading all. */
static bool is_plain_end(const struct ufd *from, ssize_t error)
{
	if (error == -ECONNRESET)
		return socket_get_int(from->fd, SOL_SOCKET, SO_DOMAIN) == AF_UNIX;
	return error == -EIO && (isatty(from->fd) || errno == EIO);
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
	in->error = is_plain_end(in->from, n) ? 0 : (int)n;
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

	/* The job then gets standard input itself. */
	if (ud->has_real && ud->first_real == STDIN_FILENO)
		all->by_stream[LINK_IN] =
			(struct input){.peek = input_peek_free(all->by_stream[LINK_IN].peek)};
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

static void follow_job(struct inputs *all, struct input *in, off_t offset)
{
	if (!shared_offset_follow(&in->shared, in->from->fd, offset))
		say_doubled(all, "file");
}

/*
 * Returns where the job's read() finds the @count @bytes that a read of @len has got; else the end
 * of its copies. Those may lack a part at their end, unless the stream has ended.
 */
static uint64_t find_in_copies(const struct inputs *all, unsigned int stream, uint64_t position,
			       const uint8_t *bytes, size_t count, size_t len)
{
	const struct input *in = &all->by_stream[stream];
	const uint8_t *copies, *found;
	size_t left;

	/* A short read must take the last bytes. */
	if (count < len)
		position = MAX(position, in->read - MIN(count, in->read));
	left = in->read - position;
	if (!left)
		return position;
	copies = endpoint_put_bytes(all->ep, stream, position);
	if (!in->ended)
		return memcmp(copies, bytes, MIN(count, left)) ? in->read : position;
	found = memmem(copies, left, bytes, count);
	return found ? position + (uint64_t)(found - copies) : in->read;
}

/* Returns the position. The job's own bytes then end at in->demanded. */
static uint64_t claim_from_pipe(struct inputs *all, unsigned int stream, size_t len,
				uint64_t position)
{
	struct input *in = &all->by_stream[stream];
	static uint8_t buf[LINK_PIPE_BYTES];
	size_t count, copied;
	ssize_t n = -EAGAIN;

	position = MIN(MAX(position, endpoint_taken(all->ep, stream)), in->read);
	settle_up_to(all, stream, position);
	if (!in->peek || endpoint_is_broken(all->ep, stream) || position < in->demanded ||
	    (in->ended && position == in->read))
		return position;
	len = in->ended ? MIN(len, in->read - position) : len;
	while (n == -EAGAIN && fd_poll(in->from->io_fd, POLLIN, 0))
		n = ufd_read(in->from, buf, len);
	count = (size_t)MAX(n, 0);
	position = find_in_copies(all, stream, position, buf, count, len);
	copied = MIN(count, in->read - position);
	input_peek_restart(in->peek, in->read - position - copied);
	if (copied < count &&
	    (in->ended || endpoint_put(all->ep, stream, buf + copied, count - copied) < 0)) {
		all->has_failed = true;
		voice_say(all->voice, "the job misses input that has come after the end of a pipe");
		count = copied;
	}
	in->read += count - copied;
	in->demanded = position + count;
	return position;
}

/* Short claims may have matched by chance, in copies of what others have read. */
static bool has_true_copies(const struct inputs *all, unsigned int stream)
{
	const struct input *in = &all->by_stream[stream];
	const uint64_t start = MAX(in->demanded, endpoint_taken(all->ep, stream));

	return !in->peek || start >= in->read ||
	       input_peek_matches(in->peek, endpoint_put_bytes(all->ep, stream, start), in->ended);
}

int64_t inputs_claim(struct inputs *all, const uint64_t args[LINK_CALL_WORDS])
{
	const unsigned int stream = (uint8_t)args[0];
	struct input *in;
	uint64_t result;

	if (stream >= LINK_STREAM_END || !all->by_stream[stream].is_claimed)
		return -EBADF;
	in = &all->by_stream[stream];
	in->claims++;
	if (in->is_reopened) {
		follow_job(all, in, (off_t)args[2]);
		result = (uint64_t)shared_offset_claim(&in->shared, in->from->fd, (off_t)args[2],
						       (int)(args[0] >> LINK_WHENCE_SHIFT) - 1,
						       args[1]);
	} else {
		in->may_be_unread = args[0] & LINK_FOR_SLEEPER;
		result = claim_from_pipe(all, stream, MIN(args[1], LINK_PIPE_BYTES), args[2]);
		result = result << LINK_COUNT_BITS | (MAX(in->demanded, result) - result);
	}
	if (in->claims >= FIRST_LOOK_CLAIMS && stdc_has_single_bit(in->claims))
		in->is_claimed = open_file_has_rival(in->from->fd) || !has_true_copies(all, stream);
	return (int64_t)result;
}

/* A job that a signal has killed could as well have read those bytes just before. */
static void check_demanded(struct inputs *all, const struct input *in, uint64_t taken,
			   bool has_exited)
{
	if (!has_exited || !in->may_be_unread || taken >= in->demanded)
		return;
	all->has_failed = true;
	voice_say(all->voice,
		  "the job has asked for input from a shared pipe but has not read it, so other "
		  "readers miss it%s",
		  all->opts->automatic ? "; do not use --spread for this command" : "");
}

/* We read ahead, so an error matters only to a job that has come as far. */
static void check_error(struct inputs *all, unsigned int stream)
{
	const struct input *in = &all->by_stream[stream];

	if (!in->error || endpoint_taken(all->ep, stream) < in->read)
		return;
	all->has_failed |= in->read > 0;
	voice_say(all->voice, "cannot read the job's input: %s", strerror(-in->error));
}

void inputs_give_back(struct inputs *all, bool has_exited, bool is_heir)
{
	for (unsigned int s = 0; s < endpoint_stream_end(all->ep); s++) {
		struct input *in = &all->by_stream[s];

		check_error(all, s);
		if (in->demanded || in->on_demand)
			check_demanded(all, in, endpoint_taken(all->ep, s), has_exited);
		else if (in->is_reopened && !is_heir)
			follow_job(all, in,
				   in->has_offset ? in->offset
						  : in->from->start_offset +
							    (off_t)endpoint_taken(all->ep, s));
		else if (in->from)
			ufd_give_back(in->from, (off_t)in->read, (off_t)endpoint_taken(all->ep, s));
	}
}
