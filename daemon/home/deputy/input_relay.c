/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Holds a deputy's frames until other nodes have seen earlier changes to files (input_relay.h). */
#include "daemon/home/deputy/input_relay.h"

#include <stdlib.h>
#include <utlist.h>

#include "daemon/base/mosixd.h"
#include "daemon/cluster/dispatch.h"
#include "daemon/cluster/nodes.h"
#include "daemon/home/deputy/job_link.h"
#include "daemon/home/jobs.h"
#include "daemon/home/jobs_priv.h"
#include "daemon/mfs/barrier.h"

/* More than the windows of all inputs. Only a flood of tiny frames reaches it. */
#define HELD_BYTES_MAX (2 * LINK_INPUT_WINDOW + LINK_EXTRA_MAX * LINK_PIPE_BYTES)

static void send_frame(struct job *j, const void *body, size_t len)
{
	(void)node_send_raw(j->d, j->copy.node, MOSIX__MSG_TYPE__MSG_LINK, body, len);
}

static void charge(struct job *j, ssize_t bytes)
{
	j->input.bytes += (size_t)bytes;
	clients_charge(j->d, j->spec->uid, bytes);
}

static void drop_oldest(struct job *j)
{
	struct queued_message *h = message_queue_take(&j->input.frames);

	charge(j, -(ssize_t)(sizeof(*h) + h->len));
	free(h);
}

static void send_covered(struct job *j)
{
	for (; j->input.covered; j->input.covered--) {
		send_frame(j, j->input.frames->body, j->input.frames->len);
		drop_oldest(j);
	}
}

static void begin_barrier(struct job *j);

static void on_barrier(struct mosixd *d, uint64_t job, uint64_t unused)
{
	struct job *j = jobs_find(d, job);

	if (!j)
		return;
	j->input.barrier_pending = false;
	send_covered(j);
	if (j->input.frames)
		begin_barrier(j);
}

static void begin_barrier(struct job *j)
{
	struct queued_message *h;

	DL_COUNT(j->input.frames, h, j->input.covered);
	j->input.barrier_pending = mfs_barrier(j->d, on_barrier, j->id, 0);
	if (!j->input.barrier_pending)
		send_covered(j);
}

static bool hold_frame(struct job *j, const struct chan_frame *f)
{
	const size_t size = sizeof(struct queued_message) + f->len;

	if (j->input.bytes + size > HELD_BYTES_MAX ||
	    message_queue_add(&j->input.frames, f->type, f->body, f->len) < 0)
		return false;
	charge(j, (ssize_t)size);
	return true;
}

void input_relay_send(struct job *j, enum link_kind kind, const struct chan_frame *f)
{
	/* The job does not notice these two kinds, so they wait only to keep the order. */
	if (!j->input.frames && (kind == LINK_ACK || kind == LINK_HELLO)) {
		send_frame(j, f->body, f->len);
	} else if (!hold_frame(j, f)) {
		/* On a new path the deputy repeats its input, in large frames. */
		job_link_down(j);
		job_link_update(j);
	} else if (!j->input.barrier_pending) {
		begin_barrier(j);
	}
}

void input_relay_reset(struct job *j)
{
	while (j->input.frames)
		drop_oldest(j);
	j->input.covered = 0;
}
