/* SPDX-License-Identifier: GPL-2.0-or-later */
/* When the steps of a move were done, at all its nodes, by the clock of its home. */
#include "daemon/moves/move_priv.h"

#include "daemon/base/mosixd.h"

#define USEC_MAX (INT64_MAX / 4) /* what a peer says can be added to without an overflow */

/* A node sends the message right after its last step. So the time of arrival here, less the time of
 * that step there, is the difference of the clocks and the delay of the message. The fastest
 * message gives the best offset. All steps of a node use the same one, which keeps them in order.
 */
void move_steps_take(struct move *mv, uint32_t node, const Mosix__MoveProgress *m)
{
	struct steps_there *t = node == mv->m.source ? &mv->steps.source : &mv->steps.destination;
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

/* @offset: from the clock of @s to ours. */
static void add(const struct move *mv, const struct steps *s, int64_t offset, uint32_t node,
		struct move_steps_reply *buf, Mosix__Reply *m)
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
	const struct steps_there *source = &mv->steps.source, *destination = &mv->steps.destination;

	m->steps = buf->list;
	add(mv, &mv->steps.home, 0, mv->m.home, buf, m);
	add(mv, &source->steps, source->offset, mv->m.source, buf, m);
	add(mv, &destination->steps, destination->offset, mv->m.destination, buf, m);
}
