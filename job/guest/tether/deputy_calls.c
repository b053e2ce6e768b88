/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the stream behind a call's descriptor; see deputy_calls.h. */
#include "job/guest/tether/deputy_calls.h"

#include <sys/syscall.h>

#include "ckpt/process/far_semaphore.h"
#include "common/system/proc.h"
#include "job/container/descriptor_spec.h"
#include "job/watcher/likeness.h"

static_assert((int)FAR_WAIT == LINK_CALL_WAIT && (int)FAR_POST == LINK_CALL_POST &&
		      (int)FAR_VALUE == LINK_CALL_VALUE && (int)FAR_POLL == LINK_CALL_POLL,
	      "the same numbers");

bool deputy_call_is_lock(int number)
{
	return number == SYS_flock || number == SYS_fcntl;
}

bool deputy_call_is_known(int number)
{
	return deputy_call_is_lock(number) || number == FAR_CALL || number == SYS_lseek ||
	       number == SYS_fsync || number == SYS_fdatasync || number == SYS_ftruncate;
}

/* Returns LINK_CONTROL if the descriptor is none of the job's streams. */
static unsigned int find_stream(const struct stdio *stdio, pid_t tid, uint64_t fd)
{
	return stdio_find_stream(stdio, proc_path(tid, "fd/%u", (uint32_t)fd).s);
}

bool deputy_call_needs_file(int number)
{
	return deputy_call_is_lock(number) || number == SYS_pwrite64 || number == SYS_pwritev ||
	       number == SYS_pwritev2 || number == SYS_fallocate;
}

int deputy_call_find_lent(const struct shared_input *input, const struct held_call *call)
{
	const uint64_t fd = call->args[0];
	const unsigned int stream = find_stream(streams_stdio(input->streams), call->tid, fd);

	return descriptor_spec_stream(input->copy->spec, stream).kind.lends_file ? (int)fd : -1;
}

static uint64_t find_written(const struct stdio *stdio, pid_t tid, uint64_t fds)
{
	uint64_t streams = 0;

	if (fds == FAR_ALL_FDS)
		return UINT64_MAX;
	for (; fds; fds >>= FAR_FD_BITS)
		streams |= link_output_bit(find_stream(stdio, tid, (uint16_t)(fds - 1)));
	return streams;
}

bool deputy_call_translate(const struct shared_input *input, const struct held_call *call,
			   struct deputy_call *ret)
{
	const struct stdio *stdio = streams_stdio(input->streams);
	const uint64_t *a = call->args;
	unsigned int stream;

	if (call->number == FAR_CALL && a[0] == FAR_OPEN) {
		*ret = (struct deputy_call){LINK_CALL_OPEN, {a[1], a[2], a[3]}};
		/* The process may have given up the rights that its deputy has. */
		return likeness_has_same_rights(call->tid, input->copy->init,
						input->copy->spec->uid);
	}
	if (call->number == FAR_CALL && a[0] != FAR_POLL) {
		*ret = (struct deputy_call){(enum link_call)a[0],
					    {a[1], a[2], find_written(stdio, call->tid, a[3])}};
		return a[0] < FAR_POLL;
	}
	stream = find_stream(stdio, call->tid, a[call->number == FAR_CALL]);
	if (call->number == FAR_CALL) {
		*ret = (struct deputy_call){LINK_CALL_POLL, {stream, a[2]}};
		return shared_input_is_at_home(input, stream);
	}
	*ret = (struct deputy_call){LINK_CALL_SYNC, {stream, a[1], a[2]}};
	if (call->number == SYS_lseek)
		ret->kind = LINK_CALL_SEEK;
	else if (call->number == SYS_ftruncate)
		ret->kind = LINK_CALL_TRUNCATE;
	return stream != LINK_CONTROL &&
	       (!link_is_input(stream) || deputy_call_is_lock(call->number) ||
		shared_input_is_at_home(input, stream));
}
