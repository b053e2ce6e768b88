/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Orders checkpoints from the job's home (checkpoints.h): a single one at a user's request, or the
 * next one of a job's series. Also derives each user's checkpoint key, signs the head of each
 * checkpoint, and handles the result or a cancellation.
 */
#include <errno.h>
#include <limits.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>
#include <unistd.h>

#include "common/checkpoint_head.h"
#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/job_id.h"
#include "common/log.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"
#include "daemon/home/jobs.h"
#include "daemon/home/saved/parking.h"

/* Separate from the cluster key, because checkpoints must survive a change of that key. */
#define SECRET_FILE CONF_STATE "/checkpoint.key"
#define RETRY_SECONDS 60u
#define USEC 1000000

int checkpoint_key(uint32_t uid, uint8_t ret[KEY_SIZE], struct err *e)
{
	uint8_t secret[KEY_SIZE];
	char label[32];
	int r = access(SECRET_FILE, F_OK) == 0 ? 0 : key_create(SECRET_FILE, NULL);

	snprintf(label, sizeof(label), "checkpoints of %u", uid);
	if (r == 0)
		r = key_load(SECRET_FILE, secret, NULL);
	if (r == 0)
		r = key_derive(secret, label, ret);
	explicit_bzero(secret, sizeof(secret));
	return r < 0 ? err_sys(e, r, "Cannot use " SECRET_FILE " (64 hex digits, mode 0600)") : 0;
}

int checkpoint_check_node(const struct node *n, struct err *e)
{
	const Mosix__NodeInfo *info = node_info(n);
	const char *title = node_title(n->d, n->number);

	if (!info)
		return err_set(e, -EAGAIN, "Nothing is known of %s yet; try again", title);
	if (!info->checkpoints)
		return err_set(e, -ENOTSUP, "%s has a MOSIX without checkpoints; upgrade it",
			       title);
	if (info->criu_problem && *info->criu_problem)
		return err_set(e, -ENOTSUP, "%s cannot save or restore jobs: %s", title,
			       info->criu_problem);
	return 0;
}

/* ------------------------------------------------------------------ the order */

static int sign_head(const struct job *j, const uint8_t key[KEY_SIZE], ProtobufCBinaryData *ret)
{
	Mosix__CheckpointHead head = MOSIX__CHECKPOINT_HEAD__INIT;
	Mosix__NodeInfo node = MOSIX__NODE_INFO__INIT;
	uint8_t id[CHECKPOINT_ID_SIZE];

	arc4random_buf(id, sizeof(id));
	node.has_criu_version = node.has_xfeatures = true;
	node.criu_version = node_info(nodes_find(j->d, j->copy.node))->criu_version;
	node.xfeatures = j->cpu_features.xfeatures;
	node.has_xsave_size = true;
	node.xsave_size = j->cpu_features.xsave_size;
	node.cpu_flags = j->cpu_features.flags;
	node.n_cpu_flags = j->cpu_features.flag_count;
	head.has_id = head.has_time = true;
	head.id = (ProtobufCBinaryData){sizeof(id), id};
	head.time = (uint64_t)time(NULL);
	head.spec = j->spec;
	head.command = (char *)j->command;
	head.node = &node;
	return checkpoint_head_sign(&head, key, ret);
}

static int send_order(const struct job *j, uint64_t req, Mosix__CheckpointRequest *m)
{
	m->has_req = m->has_job = m->has_gen = true;
	m->req = req;
	m->job = j->id;
	m->gen = j->copy.gen;
	return node_send(j->d, j->copy.node, MOSIX__MSG_TYPE__MSG_CHECKPOINT_REQUEST, &m->base);
}

int checkpoint_check_job(const struct job *j, struct err *e)
{
	const struct node *n = nodes_find(j->d, j->copy.node);

	if (j->search || j->checkpoints.awaits_recovery || j->killed ||
	    j->state != MOSIX__JOB_STATE__JOB_RUNNING)
		return err_set(e, -EAGAIN, "It is not running");
	if (j->spec->spread || j->spec->parent)
		return err_set(e, -ENOTSUP,
			       "It runs under --spread, and a checkpoint holds only the processes "
			       "of one node");
	if (job_is_parked(j))
		return err_set(e, -EAGAIN, "It is parked; try again when it runs");
	if (j->moving || j->checkpoints.req)
		return err_set(e, -EBUSY, "It is being moved or saved; try again");
	if (!n || !node_is_linked(n))
		return err_set(e, -EHOSTUNREACH, "%s cannot be reached",
			       node_title(j->d, j->copy.node));
	return 0;
}

static int check_can_save(const struct job *j, struct err *e)
{
	const int r = checkpoint_check_job(j, e);

	if (r == 0 && j->frozen)
		return err_set(e, -EAGAIN, "It is frozen (mosixctl continue lets it run)");
	return r;
}

int checkpoint_order(struct job *j, const struct requester *who, const char *path,
		     Mosix__Parking *parking, struct err *e)
{
	Mosix__CheckpointRequest m = MOSIX__CHECKPOINT_REQUEST__INIT;
	const char *series = j->spec->checkpoint_file;
	const int64_t now = clock_usec();
	_cleanup_(key_wipe) uint8_t key[KEY_SIZE] = {0};
	int r = checkpoint_check_node(nodes_find(j->d, j->copy.node), e);

	if (r == 0)
		r = checkpoint_key(j->spec->uid, key, e);
	if (r < 0)
		return r;
	m.has_key = m.has_head = m.has_keep = true;
	m.key = (ProtobufCBinaryData){sizeof(key), key};
	m.path = (char *)path;
	m.parking = parking;
	m.keep = !parking && series && strcmp(path, series) == 0 ? j->spec->checkpoint_keep : 0;
	r = sign_head(j, key, &m.head);
	if (r == 0)
		r = send_order(j, (uint64_t)now, &m);
	free(m.head.data);
	if (r < 0)
		return err_sys(e, r, "Cannot ask %s", node_title(j->d, j->copy.node));
	/* The time serves as a request number that no earlier daemon has used. */
	j->checkpoints.req = (uint64_t)now;
	j->checkpoints.who = *who;
	j->checkpoints.parks = parking != NULL;
	j->checkpoints.gen = j->copy.gen;
	return 0;
}

static void refuse_request(const struct job *j, const struct requester *who, int error,
			   const char *why)
{
	request_fail(j->d, who, error, "Cannot save job %s: %s", jobid_str(j->id).s, why);
}

bool checkpoint_path_is_bad(const char *path)
{
	return path && (*path != '/' || strlen(path) >= PATH_MAX);
}

void checkpoint_request(struct job *j, const struct requester *who, const char *path)
{
	struct err e;
	int r = check_can_save(j, &e);

	if (!path || checkpoint_path_is_bad(path))
		r = err_set(&e, -EINVAL, "The file name is not valid");
	if (r == 0)
		r = checkpoint_order(j, who, path, NULL, &e);
	if (r < 0)
		refuse_request(j, who, -r, e.text);
}

bool checkpoint_cancel(const struct job *j)
{
	Mosix__CheckpointRequest m = MOSIX__CHECKPOINT_REQUEST__INIT;
	const struct job_checkpoints *c = &j->checkpoints;

	return c->req && !c->who.by_daemon && c->gen == j->copy.gen &&
	       send_order(j, c->req, &m) == 0;
}

/* ------------------------------------------------------------------ series */

/* Schedules the next checkpoint. @problem is why the last one failed, or NULL. */
static void plan_next(struct job *j, const char *problem)
{
	struct job_checkpoints *c = &j->checkpoints;
	const uint32_t every = j->spec->checkpoint_every;
	const bool is_new = problem && (!c->problem || strcmp(problem, c->problem) != 0);

	if (is_new)
		log_warn("Cannot save job %s: %s", jobid_str(j->id).s, problem);
	free(c->problem);
	c->problem = problem ? strndup(problem, ERR_MAX) : NULL;
	c->due_usec = clock_usec() + (int64_t)(is_new ? MIN(every, RETRY_SECONDS) : every) * USEC;
}

void checkpoint_tick(struct job *j)
{
	static const struct requester nobody = {.by_daemon = true};
	const int64_t every = (int64_t)j->spec->checkpoint_every * USEC, now = clock_usec();
	struct job_checkpoints *c = &j->checkpoints;
	struct err e;

	if (c->gen != j->copy.gen)
		checkpoint_fail(j, "It has left its node; try again");
	/* Count from the job's start, so that a restart of mosixd delays no checkpoint. */
	if (every && !c->due_usec)
		c->due_usec = now + every - (now - j->born_usec) % every;
	if (every && now >= c->due_usec && check_can_save(j, NULL) == 0 &&
	    checkpoint_order(j, &nobody, j->spec->checkpoint_file, NULL, &e) < 0)
		plan_next(j, e.text);
}

bool checkpoint_describe(const struct job *j, struct err *ret)
{
	const struct job_checkpoints *c = &j->checkpoints;
	char last[64] = "";

	if (!j->spec->checkpoint_every)
		return false;
	if (c->saved_usec)
		snprintf(last, sizeof(last), ", last %ld s ago",
			 (clock_usec() - c->saved_usec) / USEC);
	err_set(ret, 0, "It is saved to %.200s every %u s%s.%s%s", j->spec->checkpoint_file,
		j->spec->checkpoint_every, last, c->problem ? " The last try failed: " : "",
		c->problem ? c->problem : "");
	return true;
}

/* ------------------------------------------------------------------ the result */

void checkpoint_fail(struct job *j, const char *why)
{
	if (!j->checkpoints.req)
		return;
	j->checkpoints.req = 0;
	if (j->checkpoints.parks)
		parking_refused(j, &j->checkpoints.who, why);
	else if (j->checkpoints.who.by_daemon)
		plan_next(j, why);
	else
		refuse_request(j, &j->checkpoints.who, EIO, why);
}

static void reply_to_requester(const struct job *j, const Mosix__CheckpointResult *m)
{
	Mosix__Reply a = MOSIX__REPLY__INIT;

	a.has_more = a.has_bytes = a.has_downtime_usec = a.has_total_usec = true;
	a.more = m->more;
	a.text = m->more ? (char *)"saving" : NULL;
	a.bytes = m->bytes;
	a.downtime_usec = m->downtime_usec;
	a.total_usec = (uint64_t)clock_usec() - j->checkpoints.req;
	request_answer(j->d, &j->checkpoints.who, &a);
}

int checkpoints_on_result(struct mosixd *d, uint32_t from, Mosix__CheckpointResult *m)
{
	struct job *j = jobs_find(d, m->job);

	if (!j || j->copy.node != from || !m->req || m->req != j->checkpoints.req)
		return 0;
	if (m->error) {
		checkpoint_fail(j, m->error);
		return 0;
	}
	if (j->checkpoints.parks)
		return 0;
	reply_to_requester(j, m);
	if (m->more)
		return 0;
	j->checkpoints.req = 0;
	if (j->checkpoints.who.by_daemon) {
		j->checkpoints.saved_usec = clock_usec();
		j->checkpoints.recoveries = 0;
		plan_next(j, NULL);
	}
	return 0;
}
