/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Collects the times of a move's steps from source and destination, and converts them to the clock
 * of the job's home for the reply to mosixctl migrate.
 */
#include "daemon/base/mosixd.h"
#include "daemon/moves/move_priv.h"

#define USEC_MAX (INT64_MAX / 4) /* bounds a peer's times, so that sums cannot overflow */

/*
 * A node sends the message right after its last step. The arrival time here minus the time of that
 * step is therefore the clock difference plus the message's delay, and the fastest message gives
 * the best offset. All steps of a node use the same offset, which keeps them in order.
 */
void move_steps_record(struct move *mv, uint32_t node, const Mosix__MoveProgress *m)
{
	struct remote_steps *t =
		node == mv->machine.source ? &mv->steps.source : &mv->steps.destination;
	int64_t last = m->n_steps ? m->steps[m->n_steps - 1]->usec : -1, offset;

	if (last < 0 || last > USEC_MAX)
		return;
	offset = clock_usec() - last;
	if (!t->steps.count || offset < t->offset)
		t->offset = offset;
	for (size_t i = 0; i < m->n_steps; i++) {
		const Mosix__MoveStep *step = m->steps[i];

		if (step->name && step->usec >= 0 && step->usec <= last)
			steps_add_at(&t->steps, step->name, step->usec);
	}
}

/* Appends the steps @s of @node to the reply. @offset converts that node's clock to ours. */
static void append_steps(const struct move *mv, const struct steps *s, int64_t offset,
			 uint32_t node, struct move_steps_reply *buf, Mosix__Reply *m)
{
	for (unsigned int i = 0; i < s->count; i++) {
		Mosix__MoveStep *step = &buf->steps[m->n_steps];
		int64_t usec = s->list[i].usec + offset - mv->started_usec;

		mosix__move_step__init(step);
		step->has_usec = step->has_node = true;
		step->name = (char *)(uintptr_t)s->list[i].name;
		step->usec = usec > 0 ? usec : 0;
		step->node = node;
		buf->list[m->n_steps++] = step;
	}
}

void move_steps_reply(const struct move *mv, struct move_steps_reply *buf, Mosix__Reply *m)
{
	const struct remote_steps *source = &mv->steps.source,
				  *destination = &mv->steps.destination;

	m->steps = buf->list;
	append_steps(mv, &mv->steps.home, 0, mv->machine.home, buf, m);
	append_steps(mv, &source->steps, source->offset, mv->machine.source, buf, m);
	append_steps(mv, &destination->steps, destination->offset, mv->machine.destination, buf, m);
}
