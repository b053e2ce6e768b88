/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Turns a job's waits for input into LINK_WANT; see shared_input.h. */
#include "job/guest/tether/shared_input.h"

#include <string.h>
#include <sys/param.h>

#include "job/container/descriptor_spec.h"

/* Counts the sample that has found the reader too. */
#define IDLE_SAMPLES 3

static bool is_among(uint32_t fd, const uint32_t *list, size_t count)
{
	while (count && list[count - 1] != fd)
		count--;
	return count > 0;
}

uint8_t shared_input_list(const Mosix__JobSpec *spec, uint32_t ret[SHARED_INPUT_FDS_MAX])
{
	bool is_shared = false;
	uint8_t count = 0;

	for (uint32_t fd = 0; fd < MIN(spec->n_stdio, 3); fd++)
		if (spec->stdio[fd] == MOSIX__STDIO_KIND__STDIO_TTY)
			ret[count++] = fd;
	for (size_t i = 0; i < spec->n_descriptors && count < SHARED_INPUT_FDS_MAX; i++) {
		const Mosix__Descriptor *d = spec->descriptors[i];

		is_shared |= d->on_demand;
		if (d->on_demand || (d->kind == MOSIX__DESCRIPTOR_KIND__DESCRIPTOR_COPY &&
				     !d->unused && is_among(d->source, ret, count)))
			ret[count++] = d->number;
	}
	/* A shell reads such input as "<&3". */
	if (is_shared && count < SHARED_INPUT_FDS_MAX && !is_among(0, ret, count))
		ret[count++] = 0;
	return spec->automatic ? count : 0;
}

bool shared_input_is_at_home(const struct shared_input *s, unsigned int stream)
{
	const struct stdio *stdio = streams_stdio(s->streams);

	return descriptor_spec_stream(s->copy->spec, stream).kind.is_on_demand &&
	       !s->inputs[stream].is_open && !stdio->input_ended[stream] &&
	       !stdio_unread(stdio, stream);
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

static void want(struct shared_input *s, unsigned int stream, bool is_for_read)
{
	(void)streams_want(s->streams, stream, MAX(s->inputs[stream].length, 1));
	s->inputs[stream].is_for_read = is_for_read;
	s->inputs[stream].idle_samples = 0;
}

static bool can_get_pipe(const struct shared_input *s, unsigned int stream)
{
	return stream != LINK_TTY_IN && !s->stays && !job_copy_is_at_home(s->copy) &&
	       descriptor_spec_stream(s->copy->spec, stream).kind.lends_pipe;
}

/* A job cannot come home while others wait for its lock. With that lock, it reads alone. */
static enum fetched fetch_for_poll(struct shared_input *s, unsigned int stream)
{
	const bool was_wanted = streams_is_wanted(s->streams, stream);

	if (!shared_input_is_at_home(s, stream))
		return FETCHED_NOTHING;
	if (can_get_pipe(s, stream) && !s->has_locked && !was_wanted)
		return FETCHED_NEEDS_HOME;
	want(s, stream, false);
	return was_wanted ? FETCHED_NOTHING : FETCHED_FOR_POLL;
}

static enum fetched fetch(struct shared_input *s, const struct awaited *a, unsigned int stream)
{
	if (stream == LINK_CONTROL || s->inputs[stream].is_open)
		return FETCHED_NOTHING;
	if (stream != LINK_TTY_IN && a->how == AWAITED_POLL)
		return fetch_for_poll(s, stream);
	if (stream != LINK_TTY_IN && a->how == AWAITED_READ) {
		s->inputs[stream].length = (uint32_t)MIN(a->length, LINK_WINDOW);
		if (a->length)
			want(s, stream, true);
		return FETCHED_FOR_READ;
	}
	if (can_get_pipe(s, stream))
		return FETCHED_NEEDS_HOME;
	s->inputs[stream].is_open = streams_want(s->streams, stream, LINK_WANT_ALL) == 0;
	return s->inputs[stream].is_open ? FETCHED_FOR_POLL : FETCHED_NOTHING;
}

enum fetched shared_input_fetch(struct shared_input *s, const struct awaited_input *a)
{
	enum fetched most = FETCHED_NOTHING;

	for (size_t i = 0; i < MIN(a->count, AWAITED_MAX); i++) {
		const enum fetched f = fetch(s, &a->list[i], find_stream(s, &a->list[i]));

		most = MAX(most, f);
	}
	return most;
}

/* A reader may have been killed or interrupted, and must not take what comes later. */
static void withdraw_if_idle(struct shared_input *s, unsigned int stream)
{
	if (s->inputs[stream].is_for_read && streams_is_wanted(s->streams, stream) &&
	    ++s->inputs[stream].idle_samples == IDLE_SAMPLES)
		(void)streams_want(s->streams, stream, 0);
}

/* A read still waits if nothing has arrived since the sample before, which has ended earlier. */
enum fetched shared_input_fetch_sampled(struct shared_input *s, const struct awaited_input *a)
{
	enum fetched most = FETCHED_NOTHING;

	for (size_t i = 0; i < MIN(a->count, AWAITED_MAX); i++) {
		const unsigned int stream = find_stream(s, &a->list[i]);
		enum fetched f;

		if (stream == LINK_CONTROL || s->inputs[stream].is_open)
			continue;
		/* The demand for this read is out, unless we have withdrawn it. */
		if (a->list[i].how == AWAITED_READ && streams_is_wanted(s->streams, stream) &&
		    s->inputs[stream].idle_samples < IDLE_SAMPLES) {
			s->inputs[stream].idle_samples = 0;
			continue;
		}
		f = s->inputs[stream].sampled == streams_input_total(s->streams, stream)
			    ? fetch(s, &a->list[i], stream)
			    : FETCHED_FOR_READ;
		most = MAX(most, f);
	}
	for (unsigned int i = 0; i < LINK_STREAM_END; i++) {
		if (!link_is_input(i) || !stdio_has_pipe(streams_stdio(s->streams), i))
			continue;
		s->inputs[i].sampled = streams_input_total(s->streams, i);
		withdraw_if_idle(s, i);
	}
	return most;
}
