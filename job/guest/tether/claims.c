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

/* mosix-init keeps each file that the job has opened again (job/init/descriptors.c). */
static unsigned int find_file(const struct job_copy *c, const struct held_call *call)
{
	for (size_t i = 0; i < c->spec->n_descriptors; i++) {
		const Mosix__Descriptor *d = c->spec->descriptors[i];

		if (d->is_claimed && d->has_inode &&
		    !syscall(SYS_kcmp, c->init, call->tid, KCMP_FILE, d->number,
			     (uint32_t)call->args[0]))
			return d->source;
	}
	return LINK_CONTROL;
}

bool claims_find(struct claims *c, const struct held_call *call, struct deputy_call *ret)
{
	const uint64_t *a = call->args;
	struct job_stream found;
	unsigned int stream;
	bool is_file;

	if (call->number != SYS_read && call->number != SYS_lseek &&
	    (call->number != SYS_copy_file_range || a[1]))
		return false;
	claims_forget(c, call->tid);
	stream = find_file(c->copy, call);
	is_file = stream != LINK_CONTROL;
	if (!is_file && call->number == SYS_read && a[2])
		stream = stdio_find_stream(streams_stdio(c->streams),
					   proc_path(call->tid, "fd/%u", (uint32_t)a[0]).s);
	found = descriptor_spec_stream(c->copy->spec, stream);
	if (!found.kind.is_claimed || found.kind.is_own_file != is_file ||
	    c->inputs[stream].is_alone)
		return false;
	c->inputs[stream].is_file = is_file;
	c->inputs[stream].number = found.number;
	*ret = (struct deputy_call){LINK_CALL_CLAIM, {stream, a[call->number == SYS_read ? 2 : 4]}};
	if (call->number == SYS_lseek) {
		ret->args[0] |= ((uint64_t)(uint32_t)a[2] + 1) << LINK_WHENCE_SHIFT;
		ret->args[1] = a[1];
	}
	return true;
}

/* -------------------------------------------------------------- the reads that have gone on */

/* Linux counts each read() of a thread when it returns. Gives 0 for a thread that is gone. */
static uint64_t count_reads(pid_t tid)
{
	_cleanup_free_ char *io = nullptr;
	char name[32];

	snprintf(name, sizeof(name), "task/%d/io", (int)tid);
	return proc_read(tid, name, &io) < 0 ? 0 : 1 + number_after(io, "syscr:", 10);
}

static void forget_returned(struct claims *c)
{
	size_t kept = 0;

	for (size_t i = 0; i < c->reader_count; i++)
		if (count_reads(c->readers[i].call.tid) == c->readers[i].reads)
			c->readers[kept++] = c->readers[i];
	c->reader_count = kept;
}

static struct claimant *find_reader(struct claims *c, unsigned int stream, bool must_sleep)
{
	for (size_t i = 0; i < c->reader_count; i++)
		if (c->readers[i].stream == stream && (c->readers[i].may_sleep || !must_sleep))
			return &c->readers[i];
	return nullptr;
}

void claims_forget(struct claims *c, pid_t tid)
{
	size_t kept = 0;

	for (size_t i = 0; i < c->reader_count; i++)
		if (c->readers[i].call.tid != tid)
			c->readers[kept++] = c->readers[i];
	c->reader_count = kept;
}

static void add_reader(struct claims *c, const struct held_call *call, unsigned int stream,
		       bool may_sleep)
{
	const uint64_t reads = call && call->number == SYS_read ? count_reads(call->tid) : 0;

	if (reads && c->reader_count < CLAIMS_READERS_MAX)
		c->readers[c->reader_count++] = (struct claimant){*call, stream, reads, may_sleep};
}

/* Keeps all input behind @end from the job. */
static void set_gate(struct claims *c, unsigned int stream, uint64_t end)
{
	c->inputs[stream].is_gated = end != UINT64_MAX;
	streams_limit_input(c->streams, stream, end);
}

bool claims_find_sleeper(struct claims *c, struct held_call *ret_call, struct deputy_call *ret)
{
	for (unsigned int s = 0; s < LINK_STREAM_END; s++) {
		const struct claimed *in = &c->inputs[s];
		struct claimant *reader;
		struct held_call now;

		if (!in->is_gated || !streams_withholds_input(c->streams, s) ||
		    streams_input_position(c->streams, s) < in->end)
			continue;
		forget_returned(c);
		reader = find_reader(c, s, true);
		if (!reader) {
			set_gate(c, s, UINT64_MAX);
			continue;
		}
		c->must_look = true;
		if (!held_call_of(reader->call.tid, &now))
			continue;
		reader->may_sleep = now.number == SYS_read && now.args[0] == reader->call.args[0];
		*ret = (struct deputy_call){LINK_CALL_CLAIM, {s | LINK_FOR_SLEEPER, now.args[2]}};
		*ret_call = reader->call;
		if (reader->may_sleep)
			return true;
	}
	return false;
}

/* -------------------------------------------------------------------------------- a claim */

bool claims_begin(struct claims *c, struct deputy_call *claim)
{
	const unsigned int stream = (uint8_t)claim->args[0];
	const struct claimed *in = &c->inputs[stream];

	forget_returned(c);
	claim->args[2] = in->is_file ? proc_fd_number(c->copy->init, in->number, "pos:", 10)
				     : streams_input_position(c->streams, stream);
	/* Another thread has yet to take what it has claimed. */
	if (find_reader(c, stream, false) && (in->is_file || claim->args[2] < in->end)) {
		c->must_look = true;
		return false;
	}
	if (!in->is_file)
		set_gate(c, stream, in->end);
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

static int finish_in_pipe(struct claims *c, const struct held_call *call, unsigned int stream,
			  uint64_t result)
{
	const uint64_t position = result >> LINK_COUNT_BITS;
	const uint64_t count = result & ((1u << LINK_COUNT_BITS) - 1);
	bool may_sleep;

	if (!streams_drop_input(c->streams, stream, position))
		return -EIO;
	c->inputs[stream].end = position + count;
	may_sleep = !call || find_reader(c, stream, true) || count < call->args[2] ||
		    streams_input_total(c->streams, stream) < position + count;
	add_reader(c, call, stream, may_sleep);
	set_gate(c, stream, may_sleep ? position + count : UINT64_MAX);
	return 0;
}

int claims_finish(struct claims *c, const struct held_call *call, const struct deputy_call *claim,
		  int64_t result)
{
	const unsigned int stream = (uint8_t)claim->args[0];
	struct claimed *in = &c->inputs[stream];
	struct seek seek = {c->copy->init, in->number, result};

	in->is_alone = result < 0;
	if (result < 0) {
		set_gate(c, stream, UINT64_MAX);
		return 0;
	}
	if (!in->is_file)
		return finish_in_pipe(c, call, stream, (uint64_t)result);
	add_reader(c, call, stream, false);
	if ((uint64_t)result == claim->args[2])
		return 0;
	return child_call("mosix-seek", move_offset, &seek, SEEK_MS) < 0 ? -EIO : 0;
}

bool claims_end_at_once(const struct claims *c, const struct deputy_call *claim)
{
	return !c->inputs[(uint8_t)claim->args[0]].is_file;
}
