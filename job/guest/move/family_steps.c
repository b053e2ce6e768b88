/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reports each step to home, and waits for the order to take the next; see family_steps.h. */
#include "job/guest/move/family_steps.h"

#include <errno.h>

#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/net/message.h"
#include "common/system/proc.h"
#include "job/container/job_spec.h"
#include "job/guest/family/splitter.h"
#include "job/guest/family/watcher_process.h"
#include "job/guest/move/move.h"

#define STEP(name) MOSIX__FAMILY_STEP__FAMILY_##name

static struct {
	family_step_fn *next;
	Mosix__SavedFamily *family;
} steps;

/* Returns the step after which the copy waits, or STEP(NONE). */
static Mosix__FamilyStep reached(const struct guest *g)
{
	if (g->copy.machine.state == GUEST_HELD)
		return STEP(HOLD);
	if (g->copy.machine.state == GUEST_DUMP_HELD)
		return STEP(DUMP);
	return g->copy.machine.state == GUEST_LOADED ? STEP(LOAD) : STEP(NONE);
}

static void report(struct guest *g, Mosix__FamilyStep step)
{
	checkpoint_report_step(g, step, step == STEP(LOAD) ? steps.family : NULL);
}

/*
 * criu saves no connection that leads out of the root. So the guests close those of the deputies,
 * or pass them to mosixd, which does.
 */
static void let_go_of_deputies(struct guest *g)
{
	if (job_copy_may_spread(&g->copy))
		family_socket_pass_all(g->family_socket);
	if (!g->copy.spec->spread)
		streams_link_down(g->streams);
}

void family_steps_reach(struct guest *g, family_step_fn *next)
{
	if (g->copy.machine.move || !job_spec_is_in_family(g->copy.spec)) {
		next(g);
		return;
	}
	steps.next = next;
	GUEST_STEP(g, FAMILY_STEP);
}

void family_steps_report(struct guest *g, const struct guest_event *ev)
{
	const Mosix__FamilyStep step = reached(g);

	if (step == STEP(HOLD))
		let_go_of_deputies(g);
	if (step == STEP(LOAD) && !daemon_chan(g->daemon))
		daemon_quit(g->daemon);
	/* A child may end as soon as it runs, and its mosix-store with it. */
	if (step != STEP(DUMP) || g->copy.spec->spread || !store_process_pid(g->store))
		report(g, step);
}

void family_steps_note_stored(struct guest *g)
{
	if (reached(g) == STEP(DUMP))
		report(g, STEP(DUMP));
}

void family_steps_note_link(struct guest *g)
{
	if (reached(g) == STEP(HOLD) && job_copy_is_at_home(&g->copy))
		let_go_of_deputies(g);
}

void family_steps_obey(struct guest *g, const Mosix__CheckpointRequest *m)
{
	if (m->family_step == STEP(PUBLISH))
		store_process_let_publish(g->store);
	if (m->family_step != (reached(g) == STEP(HOLD) ? STEP(DUMP) : STEP(RUN)))
		return;
	if (reached(g) == STEP(DUMP))
		report(g, STEP(RUN));
	GUEST_STEP(g, FAMILY_ORDER, .detail = m);
}

void family_steps_take_next(struct guest *g, const struct guest_event *ev)
{
	const Mosix__CheckpointRequest *m = ev->detail;

	family_steps_release();
	steps.family = m->family ? msg_copy(&m->family->base) : NULL;
	steps.next(g);
}

void family_steps_release(void)
{
	msg_free(steal_ptr(steps.family));
}

/* ------------------------------------------------------------------------------ the root */

int family_steps_pack(struct packer *p)
{
	_cleanup_free_ uint8_t *packed = NULL;
	size_t len;
	const int r = steps.family ? msg_pack(&steps.family->base, &packed, &len) : -ENOMEM;

	if (r == 0)
		pack_blob(p, packed, len);
	return r;
}

int family_steps_unpack(struct unpacker *u, struct err *e)
{
	size_t len;
	const uint8_t *packed = unpack_blob(u, ENGINE_STATE_MAX, &len);

	if (!u->failed)
		steps.family = msg_unpack(&mosix__saved_family__descriptor, packed, len);
	return steps.family ? 0 : err_set(e, -EPROTO, "cannot read the list of the job's children");
}

/* Gives each deputy the PID that it has for mosixd, or 0. */
static int translate_deputies(const struct job_copy *c, Mosix__SavedFamily *f)
{
	_cleanup_free_ pid_t *pids = NULL, *found = calloc(f->n_children + 1, sizeof(*found));
	const int count = found ? tasks_list(c->cgroup, &pids) : -ENOMEM;
	pid_t inner;

	if (count < 0)
		return count;
	for (int i = 0; i < count; i++) {
		if (proc_ns_pid(pids[i], &inner) < 0)
			continue;
		for (size_t k = 0; k < f->n_children; k++)
			if (f->children[k]->deputy == (uint32_t)inner)
				found[k] = pids[i];
	}
	for (size_t k = 0; k < f->n_children; k++)
		f->children[k]->deputy = (uint32_t)found[k];
	return 0;
}

int family_steps_revive_root(struct guest *g, struct err *e)
{
	int r;

	if (!job_copy_is_at_home(&g->copy))
		return err_set(e, -EPERM, "a job with --spread runs only at home");
	r = translate_deputies(&g->copy, steps.family);
	if (r < 0)
		return err_sys(e, r, "cannot list the job's processes");
	r = splitter_start(&g->copy, g->daemon, streams_stdio(g->streams), e);
	return r < 0 ? r : watcher_process_start(&g->copy, g->copy.init, e);
}
