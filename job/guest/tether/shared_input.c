/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Turns a job's waits for input into LINK_WANT; see shared_input.h. */
#include "job/guest/tether/shared_input.h"

#include <string.h>
#include <sys/param.h>

static bool is_among(uint32_t fd, const uint32_t *list, size_t count)
{
	while (count && list[count - 1] != fd)
		count--;
	return count > 0;
}

uint8_t shared_input_list(const Mosix__JobSpec *spec, uint32_t ret[SHARED_INPUT_FDS_MAX])
{
	uint8_t count = 0;

	for (uint32_t fd = 0; fd < MIN(spec->n_stdio, 3); fd++)
		if (spec->stdio[fd] == MOSIX__STDIO_KIND__STDIO_TTY)
			ret[count++] = fd;
	for (size_t i = 0; i < spec->n_descriptors && count < SHARED_INPUT_FDS_MAX; i++) {
		const Mosix__Descriptor *d = spec->descriptors[i];

		if (d->on_demand || (d->kind == MOSIX__DESCRIPTOR_KIND__DESCRIPTOR_COPY &&
				     !d->unused && is_among(d->source, ret, count)))
			ret[count++] = d->number;
	}
	return spec->automatic ? count : 0;
}

bool shared_input_is_at_home(const struct shared_input *s, unsigned int stream)
{
	const struct stdio *stdio = streams_stdio(s->streams);
	const Mosix__JobSpec *spec = s->copy->spec;

	for (size_t i = 0; i < spec->n_descriptors; i++)
		if (spec->descriptors[i]->on_demand && spec->descriptors[i]->source == stream)
			return !s->is_open[stream] && !stdio->input_ended[stream] &&
			       !stdio_unread(stdio, stream);
	return false;
}

static bool is_named(const struct awaited *a, const char *name)
{
	return strncmp(a->name, name, sizeof(a->name)) == 0;
}

/* Returns the stream that @a waits for, or LINK_CONTROL if that is no shared input. */
static unsigned int find_stream(const struct shared_input *s, const struct awaited *a)
{
	const struct stdio *stdio = streams_stdio(s->streams);
	const Mosix__JobSpec *spec = s->copy->spec;

	if (stdio_has_tty(stdio) && (is_named(a, stdio->slave_path) || is_named(a, "/dev/tty")))
		return LINK_TTY_IN;
	for (size_t i = 0; i < spec->n_descriptors; i++) {
		const unsigned int stream = spec->descriptors[i]->source;

		if (spec->descriptors[i]->on_demand && stream < LINK_STREAM_END &&
		    link_is_input(stream) && is_named(a, stdio->pipe_keys[stream]))
			return stream;
	}
	return LINK_CONTROL;
}

/* True if the filter holds each repetition of this read, too. */
static bool is_held_read(const struct shared_input *s, const struct awaited *a)
{
	uint32_t fds[SHARED_INPUT_FDS_MAX];
	const size_t count = shared_input_list(s->copy->spec, fds);

	return a->how == AWAITED_READ && is_among(a->fd, fds, count);
}

static void fetch(struct shared_input *s, const struct awaited *a, unsigned int stream)
{
	if (stream == LINK_CONTROL || s->is_open[stream])
		return;
	if (stream != LINK_TTY_IN && is_held_read(s, a))
		(void)streams_want(s->streams, stream, (uint32_t)MIN(a->length, LINK_WINDOW));
	else if (a->how != AWAITED_POLL || stream == LINK_TTY_IN ||
		 shared_input_is_at_home(s, stream))
		s->is_open[stream] = streams_want(s->streams, stream, LINK_WANT_ALL) == 0;
}

bool shared_input_fetch(struct shared_input *s, const struct awaited_input *a)
{
	bool has_opened = false;

	for (size_t i = 0; i < MIN(a->count, AWAITED_MAX); i++) {
		const unsigned int stream = find_stream(s, &a->list[i]);
		const bool was_open = s->is_open[stream];

		fetch(s, &a->list[i], stream);
		has_opened |= !was_open && s->is_open[stream];
	}
	return has_opened;
}

/* A read still waits if nothing has arrived since the sample before, which has ended earlier. */
void shared_input_fetch_sampled(struct shared_input *s, const struct awaited_input *a)
{
	for (size_t i = 0; i < MIN(a->count, AWAITED_MAX); i++) {
		const unsigned int stream = find_stream(s, &a->list[i]);

		if (stream == LINK_CONTROL)
			continue;
		if (s->sampled[stream] == streams_input_total(s->streams, stream))
			fetch(s, &a->list[i], stream);
	}
	for (unsigned int i = 0; i < LINK_STREAM_END; i++)
		if (link_is_input(i) && stdio_has_pipe(streams_stdio(s->streams), i))
			s->sampled[i] = streams_input_total(s->streams, i);
}
