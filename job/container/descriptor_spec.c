/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Checks the descriptors that a user's mosix-run has described; see descriptor_spec.h. */
#include "job/container/descriptor_spec.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/net/message.h"

static_assert((int)INIT_COPY == MOSIX__DESCRIPTOR_KIND__DESCRIPTOR_COPY &&
		      (int)INIT_STREAM == MOSIX__DESCRIPTOR_KIND__DESCRIPTOR_STREAM &&
		      (int)INIT_REAL == MOSIX__DESCRIPTOR_KIND__DESCRIPTOR_REAL &&
		      (int)INIT_TOKENS == MOSIX__DESCRIPTOR_KIND__DESCRIPTOR_TOKENS,
	      "the kinds have the same numbers");

static bool is_stream(const Mosix__Descriptor *d)
{
	return d->kind == MOSIX__DESCRIPTOR_KIND__DESCRIPTOR_STREAM;
}

static bool is_carried(const Mosix__Descriptor *d)
{
	return d->kind == MOSIX__DESCRIPTOR_KIND__DESCRIPTOR_CARRIED;
}

static bool has_valid_path(const Mosix__Descriptor *d)
{
	const uint32_t access = d->flags & O_ACCMODE;
	const bool fits = access == (link_is_input(d->source) ? O_RDONLY : O_WRONLY) ||
			  (access == O_RDWR && d->source <= LINK_OUT);

	return is_stream(d) && d->path.len && d->path.len < PATH_MAX && d->path.data[0] == '/' &&
	       !memchr(d->path.data, '\0', d->path.len) && fits;
}

static bool is_listed(const Mosix__JobSpec *s, size_t before, uint32_t number)
{
	for (size_t i = 0; i < before; i++)
		if (s->descriptors[i]->number == number)
			return true;
	return false;
}

/* *@next_stream is the lowest extra stream that is still free. */
static bool is_valid(const Mosix__JobSpec *s, size_t index, uint32_t *next_stream)
{
	const Mosix__Descriptor *d = s->descriptors[index];

	if (d->base.n_unknown_fields || d->number > INT_MAX ||
	    (d->has_path && !has_valid_path(d)) ||
	    (d->lends_file && (!is_stream(d) || link_is_input(d->source) || d->has_path)) ||
	    (d->on_demand && (!s->automatic || !is_stream(d) || !link_is_input(d->source))) ||
	    (d->is_claimed && (s->automatic || !is_stream(d) || !link_is_input(d->source))) ||
	    (index && d->number <= s->descriptors[index - 1]->number))
		return false;
	if (is_carried(d) || d->carried_mode)
		return is_carried(d) && d->carried_mode && s->automatic && s->carries &&
		       (d->number > 2 || (d->number < s->n_stdio &&
					  s->stdio[d->number] == MOSIX__STDIO_KIND__STDIO_NULL));
	if (d->kind == MOSIX__DESCRIPTOR_KIND__DESCRIPTOR_REAL)
		return s->home_only;
	if (d->kind == MOSIX__DESCRIPTOR_KIND__DESCRIPTOR_NULL)
		return true;
	if (d->number < 3)
		return !(d->has_path && d->number == LINK_OUT && s->err_to_out && !s->spread) &&
		       !(d->number == LINK_ERR && (d->has_path || s->err_to_out)) && is_stream(d) &&
		       d->source == d->number && d->number < s->n_stdio &&
		       s->stdio[d->number] == MOSIX__STDIO_KIND__STDIO_PIPE;
	if (is_stream(d) && d->source >= *next_stream && d->source < LINK_STREAM_END) {
		*next_stream = (d->source | 1) + 1;
		return true;
	}
	if (d->kind == MOSIX__DESCRIPTOR_KIND__DESCRIPTOR_COPY)
		return d->source < 3 || is_listed(s, index, d->source);
	return d->kind == MOSIX__DESCRIPTOR_KIND__DESCRIPTOR_TOKENS && s->automatic;
}

int descriptor_spec_check(const Mosix__JobSpec *s, struct err *e)
{
	uint32_t next_stream = LINK_EXTRA;

	if (s->n_descriptors > (s->detach ? 0 : INIT_DESCRIPTORS_MAX))
		return err_set(e, -EINVAL, "The job has too many descriptors");
	for (size_t i = 0; i < s->n_descriptors; i++)
		if (!is_valid(s, i, &next_stream))
			return err_set(e, -EINVAL, "The job's descriptor %u is not valid",
				       s->descriptors[i]->number);
	return 0;
}

uint64_t descriptor_spec_streams(const Mosix__JobSpec *s)
{
	uint64_t streams = 0;

	for (size_t i = 0; i < s->n_descriptors; i++) {
		const Mosix__Descriptor *d = s->descriptors[i];

		if (is_stream(d) && d->source >= LINK_EXTRA && d->source < LINK_STREAM_END)
			streams |= UINT64_C(1) << (d->source - LINK_EXTRA);
	}
	return streams;
}

unsigned int descriptor_spec_stream_of(const Mosix__JobSpec *s, uint32_t fd)
{
	/* A copy names a lower descriptor. */
	for (size_t i = s->n_descriptors; i-- > 0;) {
		const Mosix__Descriptor *d = s->descriptors[i];

		if (d->number == fd && is_stream(d))
			return d->source;
		if (d->number == fd && d->kind == MOSIX__DESCRIPTOR_KIND__DESCRIPTOR_COPY)
			fd = d->source;
	}
	if (fd > LINK_ERR || fd >= s->n_stdio || s->stdio[fd] != MOSIX__STDIO_KIND__STDIO_PIPE)
		return LINK_CONTROL;
	return fd == LINK_ERR && s->err_to_out ? LINK_OUT : fd;
}

enum kind {
	KIND_PIPE,
	KIND_OWN_FILE,
	KIND_CLAIMED_PIPE,
	KIND_CLAIMED_FILE,
	KIND_SHARED_PIPE, /* a child's */
	KIND_SHARED_FILE,
	KIND_UNTETHERED_FILE,
	KIND_CHILDS_FILE,
	KIND_OLD_INPUT, /* only checkpoints have these two */
	KIND_OLD_UNUSED,
};

static const struct stream_kind kinds[] = {
	[KIND_PIPE] = {.lends_pipe = true},
	[KIND_OWN_FILE] = {.lends_pipe = true, .is_own_file = true}, /* a pipe after a restore */
	[KIND_CLAIMED_PIPE] = {.is_claimed = true},
	[KIND_CLAIMED_FILE] = {.is_claimed = true, .is_own_file = true},
	[KIND_SHARED_PIPE] = {.lends_pipe = true, .is_on_demand = true},
	[KIND_SHARED_FILE] = {.lends_file = true, .is_relayed = true},
	[KIND_UNTETHERED_FILE] = {.lends_file = true},
	[KIND_CHILDS_FILE] = {.lends_file = true, .is_relayed = true},
	[KIND_OLD_INPUT] = {.is_on_demand = true},
	[KIND_OLD_UNUSED] = {},
};

static bool is_among(const Mosix__JobSpec *s, unsigned int stream, const uint32_t *fds,
		     size_t count)
{
	while (count && descriptor_spec_stream_of(s, fds[count - 1]) != stream)
		count--;
	return count > 0;
}

static enum kind find_kind(const Mosix__JobSpec *s, const Mosix__Descriptor *d)
{
	const bool is_childs_file =
		s->automatic && !d->has_inode && is_among(s, d->source, s->file_fds, s->n_file_fds);

	if (d->on_demand)
		return s->exact_streams && !is_childs_file && !d->unused ? KIND_SHARED_PIPE
									 : KIND_OLD_INPUT;
	if (d->unused)
		return KIND_OLD_UNUSED;
	if (d->is_claimed)
		return d->has_inode ? KIND_CLAIMED_FILE : KIND_CLAIMED_PIPE;
	if (d->lends_file && !s->parent)
		return s->tethered ? KIND_SHARED_FILE : KIND_UNTETHERED_FILE;
	if (is_childs_file && s->exact_streams && !link_is_input(d->source))
		return KIND_CHILDS_FILE;
	return d->has_inode ? KIND_OWN_FILE : KIND_PIPE;
}

struct job_stream descriptor_spec_stream(const Mosix__JobSpec *s, unsigned int stream)
{
	const Mosix__Descriptor standard = {.number = stream, .source = stream}, *d = &standard;

	if (stream == LINK_CONTROL)
		return (struct job_stream){.number = -1};
	for (size_t i = 0; i < s->n_descriptors; i++)
		if (is_stream(s->descriptors[i]) && s->descriptors[i]->source == stream)
			d = s->descriptors[i];
	return (struct job_stream){kinds[find_kind(s, d)], (int)d->number,
				   is_among(s, stream, s->append_fds, s->n_append_fds)};
}

struct job_stream descriptor_spec_stream_at(const Mosix__JobSpec *s, uint32_t fd)
{
	return descriptor_spec_stream(s, descriptor_spec_stream_of(s, fd));
}

bool descriptor_spec_has_lent(const Mosix__JobSpec *s)
{
	for (size_t i = 0; !s->parent && i < s->n_descriptors; i++)
		if (s->descriptors[i]->lends_file)
			return true;
	return false;
}

bool descriptor_spec_may_append_until_seek(const Mosix__JobSpec *s)
{
	for (size_t i = 0; i < s->n_descriptors; i++)
		if (s->descriptors[i]->flags & INIT_APPENDS_UNTIL_SEEK)
			return true;
	return s->output.len || s->former_output || s->split;
}

bool descriptor_spec_has_carried(const Mosix__JobSpec *s)
{
	for (size_t i = 0; i < s->n_descriptors; i++)
		if (is_carried(s->descriptors[i]))
			return true;
	return false;
}

int descriptor_spec_first_real(const Mosix__JobSpec *s)
{
	for (size_t i = 0; i < s->n_descriptors; i++)
		if (s->descriptors[i]->kind == MOSIX__DESCRIPTOR_KIND__DESCRIPTOR_REAL)
			return (int)s->descriptors[i]->number;
	return -1;
}

void descriptor_spec_drop_path(Mosix__Descriptor *d)
{
	free(steal_ptr(d->path.data));
	d->path.len = 0;
	d->has_path = false;
}

void descriptor_spec_drop_paths(Mosix__JobSpec *s)
{
	for (size_t i = 0; i < s->n_descriptors; i++)
		descriptor_spec_drop_path(s->descriptors[i]);
}

void descriptor_spec_drop(Mosix__JobSpec *s)
{
	while (s->n_descriptors)
		msg_free(s->descriptors[--s->n_descriptors]);
	free(steal_ptr(s->descriptors));
}

int descriptor_spec_to_init(const Mosix__JobSpec *s, struct init_spec *ret)
{
	ret->descriptors = calloc(s->n_descriptors + 1, sizeof(*ret->descriptors));
	if (!ret->descriptors)
		return -ENOMEM;
	for (size_t i = 0; i < s->n_descriptors; i++) {
		const Mosix__Descriptor *d = s->descriptors[i];
		const char *path = d->has_path ? strndup((char *)d->path.data, d->path.len) : NULL;

		if (d->has_path && !path)
			return -ENOMEM;
		ret->descriptors[ret->descriptor_count++] = (struct init_descriptor){
			d->number, is_carried(d) ? (uint32_t)INIT_REAL : d->kind,
			d->source, d->flags,
			path,      d->inode,
			d->offset};
	}
	return 0;
}
