/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Orders the parking of a job, for its node or its user (parking.h). The order is a checkpoint
 * whose success ends the copy; parking.c takes over from there.
 */
#include "daemon/home/saved/parking.h"

#include <errno.h>

#include "common/fail_point.h"
#include "common/log.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"
#include "daemon/home/jobs.h"
#include "daemon/home/saved/parked_files.h"
#include "daemon/home/user_settings.h"
#include "job/container/job_spec.h"

constexpr int64_t PAUSE_MS = 2000;

static const struct requester nobody = {.by_daemon = true};

bool job_is_parking(const struct job *j)
{
	return j->checkpoints.req && j->checkpoints.parks;
}

static void send_refusal(struct mosixd *d, struct handover_job copy, const char *why)
{
	Mosix__ParkRequest m = MOSIX__PARK_REQUEST__INIT;
	struct err e;

	err_set(&e, 0, "%s", why); /* cuts it to a size that fits */
	m.has_job = m.has_gen = true;
	m.job = copy.job;
	m.gen = copy.gen;
	m.text = e.text;
	(void)node_send(d, copy.node, MOSIX__MSG_TYPE__MSG_PARK_REFUSED, &m.base);
}

void parking_refused(const struct job *j, const struct requester *who, const char *why)
{
	log_info("Job %s is not parked: %s", jobid_str(j->id).s, why);
	j->d->counters.parkings[false]++;
	if (who->by_daemon)
		send_refusal(j->d, j->copy, why);
	else
		request_fail(j->d, who, EIO, "Cannot park job %s: %s", jobid_str(j->id).s, why);
	parked_files_request_pass();
}

static int check_can_park(const struct job *j, struct err *e)
{
	const struct node *n = nodes_find(j->d, j->copy.node);
	const int r = checkpoint_check_job(j, e);

	if (job_spec_is_in_family(j->spec))
		return err_set(e, -ENOTSUP, "it runs under --spread, and its family needs it");
	if (r < 0)
		return r;
	/* Until the old copy is gone, the arbiter takes all reports about the job. */
	if (j->move.arbiter)
		return err_set(e, -EBUSY, "its last move is not over yet; try again");
	if (!n || !node_info(n))
		return err_set(e, -EAGAIN, "nothing is known of its node yet; try again");
	if (j->spec->network && j->spec->network->n_ports)
		return err_set(e, -ENOTSUP, "it publishes ports, whose clients would not find it");
	return parked_files_check(e);
}

static void order_parking(struct job *j, const struct requester *who, const char *why,
			  uint64_t memory_bytes)
{
	const struct parked_image image = {j->id, j->copy.gen, j->copy.gen + 1};
	Mosix__Parking m = MOSIX__PARKING__INIT;
	struct err e;
	int r = check_can_park(j, &e);

	if (r == 0) {
		m.has_memory = m.has_by_user = m.has_criu_version = true;
		m.has_holds_files = m.holds_files = TEST_NUMBER("park/holds-files", 1) != 0;
		m.why = (char *)why;
		m.memory = memory_bytes;
		m.by_user = !who->by_daemon;
		m.criu_version = node_info(nodes_find(j->d, j->copy.node))->criu_version;
		m.has_home_journal = true;
		m.home_journal = j->d->own_info->journal;
		r = checkpoint_order(j, who, parked_path(image, "").s, &m, &e);
	}
	if (r < 0)
		parking_refused(j, who, e.text);
}

int parking_on_request(struct mosixd *d, uint32_t from, Mosix__ParkRequest *m)
{
	struct job *j = jobs_find(d, m->job);

	if (!j || j->copy.node != from || j->copy.gen != m->gen)
		send_refusal(d, (struct handover_job){.job = m->job, .gen = m->gen, .node = from},
			     "it has ended or left this node");
	else if (!job_is_parking(j) || !j->checkpoints.who.by_daemon)
		order_parking(j, &nobody, m->text ? m->text : "its node needs the room", m->memory);
	return 0;
}

bool job_save_before_stop(struct job *j, const char *why)
{
	struct job_checkpoints *c = &j->checkpoints;
	struct last_save *last = &c->last_save;
	const int r = checkpoint_check_job(j, NULL);
	const int64_t now = clock_ms();
	struct err e;

	if (r < 0 && r != -EBUSY && r != -EHOSTUNREACH)
		return false;
	if (last->is_over)
		return c->req;
	if (r < 0 || j->move.arbiter || now < last->next_ms)
		return true;
	if (!last->since_ms)
		last->since_ms = now;
	if (why && now < last->since_ms + SAVE_PATIENCE_MS && check_can_park(j, &e) != -ENOTSUP) {
		last->next_ms = now + PAUSE_MS;
		order_parking(j, &nobody, why, 0);
		return true;
	}
	last->is_over = true;
	return j->spec->checkpoint_every && clock_usec() >= c->stops_until_usec &&
	       !job_is_frozen(j, LIFE_FROZEN_BY_USER) &&
	       checkpoint_order(j, &nobody, j->spec->checkpoint_file, NULL, &e) == 0;
}

void job_park_for_user(struct job *j, const struct requester *who)
{
	struct err e;

	if (!job_is_parked(j) || j->copy.node)
		order_parking(j, who, "mosixctl park has asked for that", 0);
	else if (job_freeze(j, true, &e) < 0)
		request_fail(j->d, who, EIO, "%s", e.text);
	else
		request_done(j->d, who, NULL);
}
