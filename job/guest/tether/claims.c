/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the job's position in a shared input, and moves it; see claims.h. */
#include "job/guest/tether/claims.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/kcmp.h>

#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/number.h"
#include "common/system/child.h"
#include "common/system/proc.h"
#include "job/container/descriptor_spec.h"

#define SEEK_MS 60000

static const Mosix__Descriptor *find_shared(const Mosix__JobSpec *spec, unsigned int stream)
{
	for (size_t i = 0; i < spec->n_descriptors; i++)
		if (spec->descriptors[i]->is_claimed && spec->descriptors[i]->source == stream)
			return spec->descriptors[i];
	return nullptr;
}

uint8_t claims_list(const Mosix__JobSpec *spec, uint32_t ret[CLAIMS_FDS_MAX])
{
	uint8_t count = 1;

	ret[0] = STDIN_FILENO; /* a shell reads another one as "<&3" */
	for (size_t i = 0; i < spec->n_descriptors && count < CLAIMS_FDS_MAX; i++) {
		const uint32_t number = spec->descriptors[i]->number;

		if (number && find_shared(spec, descriptor_spec_stream_of(spec, number)))
			ret[count++] = number;
	}
	return count > 1 || find_shared(spec, LINK_IN) ? count : 0;
}

/* mosix-init keeps each file that the job has opened again (job/init/descriptors.c). */
static const Mosix__Descriptor *find_file(const struct job_copy *c, const struct held_call *call)
{
	for (size_t i = 0; i < c->spec->n_descriptors; i++) {
		const Mosix__Descriptor *d = c->spec->descriptors[i];

		if (d->is_claimed && d->has_inode &&
		    !syscall(SYS_kcmp, c->init, call->tid, KCMP_FILE, d->number,
			     (uint32_t)call->args[0]))
			return d;
	}
	return nullptr;
}

static bool begin_in_file(const struct job_copy *c, const Mosix__Descriptor *d,
			  const struct held_call *call, struct deputy_call *ret)
{
	const uint64_t whence = (uint32_t)call->args[2];
	_cleanup_free_ char *info = nullptr;
	char name[32];

	snprintf(name, sizeof(name), "fdinfo/%u", d->number);
	if (proc_read(c->init, name, &info) < 0)
		return false;
	*ret = (struct deputy_call){LINK_CALL_CLAIM,
				    {d->source, call->args[2], number_after(info, "pos:", 10)}};
	if (call->number == SYS_copy_file_range)
		ret->args[1] = call->args[4];
	if (call->number == SYS_lseek) {
		ret->args[0] |= (whence + 1) << LINK_WHENCE_SHIFT;
		ret->args[1] = call->args[1];
	}
	return call->number != SYS_copy_file_range || !call->args[1];
}

bool claims_begin(const struct claims *c, const struct held_call *call, struct deputy_call *ret)
{
	const Mosix__Descriptor *d;
	unsigned int stream;

	if (call->number != SYS_read && call->number != SYS_lseek &&
	    call->number != SYS_copy_file_range)
		return false;
	d = find_file(c->copy, call);
	if (d)
		return !c->is_alone[d->source] && begin_in_file(c->copy, d, call, ret);
	if (call->number != SYS_read || !call->args[2])
		return false;
	stream = stdio_find_stream(streams_stdio(c->streams),
				   proc_path(call->tid, "fd/%u", (uint32_t)call->args[0]).s);
	d = find_shared(c->copy->spec, stream);
	if (!d || d->has_inode || c->is_alone[stream])
		return false;
	*ret = (struct deputy_call){
		LINK_CALL_CLAIM,
		{stream, call->args[2], streams_input_position(c->streams, stream)}};
	return true;
}

struct seek {
	pid_t init;
	int number;
	off_t offset;
};

/* Runs in a child, because another thread's read may hold the offset. */
static int move_offset(void *seek)
{
	const struct seek *s = seek;

	return lseek(tasks_copy_fd(s->init, s->number), s->offset, SEEK_SET) < 0 ? -EIO : 0;
}

int claims_finish(struct claims *c, const struct deputy_call *claim, int64_t result)
{
	const unsigned int stream = (uint8_t)claim->args[0];
	const Mosix__Descriptor *d = find_shared(c->copy->spec, stream);
	struct seek seek = {c->copy->init, (int)d->number, result};

	c->is_alone[stream] = result < 0;
	if (result < 0 || (uint64_t)result == claim->args[2])
		return 0;
	if (!d->has_inode)
		return streams_drop_input(c->streams, stream, (uint64_t)result) ? 0 : -EIO;
	return child_call("mosix-seek", move_offset, &seek, SEEK_MS) < 0 ? -EIO : 0;
}
