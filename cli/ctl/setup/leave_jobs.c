/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosixctl leave: deals with the jobs before the node stops. Jobs of other nodes move away. Jobs
 * that were started here cannot run without their home, so they must end first: their waiters learn
 * of the end, and no copy stays on another node. While such jobs exist the command refuses, unless
 * --force kills them.
 */
#include "cli/ctl/setup/leave.h"

#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "cli/ctl/control/steering.h"
#include "cli/ctl/core/errors.h"
#include "cli/ctl/core/progress.h"
#include "cli/ctl/core/requests.h"
#include "cli/ctl/rows/node_fields.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/job_id.h"
#include "common/net/message.h"
#include "policy/balance/facts.h"

#define LISTED_MAX 4u
#define POLL_MS 200
#define KILL_POLLS 10u    /* polls between kills: a starting job misses signals */
#define PATIENCE_MS 10000 /* give up after this long without a job ending or moving */
#define RECORDS_OF_JOBS CONF_RUN "/jobs"
#define RECORDS_OF_GUESTS CONF_RUN "/guests"

enum whose { OWN, GUESTS };

struct jobs {
	unsigned int count, moving;
	char list[400]; /* "3.4 on n2, 3.5 on n1" */
};

/* ------------------------------------------------------------------ listing and waiting */

static bool is_selected(const struct leaving *l, enum whose whose, const Mosix__JobRow *row)
{
	return (row->home == l->self->node) == (whose == OWN);
}

static void add_job(const struct leaving *l, const Mosix__JobRow *row, struct jobs *ret)
{
	size_t len = strlen(ret->list);
	char buf[16];

	ret->moving += row->state && !strcmp(row->state, "moving");
	if (++ret->count <= LISTED_MAX)
		snprintf(ret->list + len, sizeof(ret->list) - len, "%s%s %s%s", len ? ", " : "",
			 jobid_str(row->job).s, row->node ? "on " : "in the queue",
			 row->node ? client_node_name(l->nodes, row->node, buf, sizeof(buf)) : "");
	else if (ret->count == LISTED_MAX + 1)
		snprintf(ret->list + len, sizeof(ret->list) - len, ", ...");
}

/*
 * Counts and lists the node's own jobs or its guests. @ret_ps, if not NULL, receives the daemon's
 * reply. Returns 0 or an exit status.
 */
static int list_jobs(const struct leaving *l, enum whose whose, struct jobs *ret,
		     Mosix__Reply **ret_ps)
{
	_cleanup_(msg_freep) Mosix__Reply *ps = NULL;
	Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_PS);
	int r;

	q.has_all = q.all = true;
	r = ctl_ask_jobs(l->s->ctl, &q, &ps);
	*ret = (struct jobs){0};
	for (size_t i = 0; !r && i < ps->n_jobs; i++)
		if (is_selected(l, whose, ps->jobs[i]))
			add_job(l, ps->jobs[i], ret);
	if (!r && ret_ps)
		*ret_ps = steal_ptr(ps);
	return r;
}

static void kill_own_jobs(const struct leaving *l, const Mosix__Reply *ps)
{
	Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_KILL);
	struct err e;

	q.has_job = q.has_signal = true;
	q.signal = SIGKILL;
	/* Backwards, so that waiting jobs do not start in the room of the others. */
	for (size_t i = ps->n_jobs; i-- > 0;) {
		Mosix__Reply *m = NULL;

		if (!is_selected(l, OWN, ps->jobs[i]))
			continue;
		q.job = ps->jobs[i]->job;
		/* The next poll finds the jobs that the signal did not reach. */
		(void)client_ask(l->s->ctl->chan, &q, NULL, NULL, &m, &e);
		msg_free(m);
	}
}

/*
 * Waits until the node's own jobs or its guests are gone, or until nothing has changed for
 * PATIENCE_MS. Kills own jobs meanwhile. @ret receives the jobs that are left.
 */
static int wait_until_gone(const struct leaving *l, enum whose whose, struct jobs *ret)
{
	int64_t changed = clock_ms();
	unsigned int least = UINT32_MAX;

	for (unsigned int polls = 0;; polls++) {
		_cleanup_(msg_freep) Mosix__Reply *ps = NULL;
		int r = list_jobs(l, whose, ret, &ps);

		if (r || !ret->count)
			return r;
		if (ret->count < least || ret->moving)
			changed = clock_ms();
		if (clock_ms() - changed > PATIENCE_MS)
			return 0;
		least = ret->count < least ? ret->count : least;
		if (whose == OWN && polls % KILL_POLLS == 0)
			kill_own_jobs(l, ps);
		usleep(POLL_MS * 1000);
	}
}

/* ------------------------------------------------------------------ jobs that were started here */

static int end_own_jobs(struct leaving *l)
{
	struct jobs before, left;
	int r = list_jobs(l, OWN, &before, NULL);

	if (r || before.count <= l->unreachable_jobs)
		return r;
	if (!l->s->ctl->force)
		return ctl_error("%u job%s started on this machine would end with it: wait "
				 "for them, or end them with 'mosixctl leave --force' (%s)",
				 before.count, before.count == 1 ? " that was" : "s that were",
				 before.list);
	r = wait_until_gone(l, OWN, &left);
	if (r)
		return r;
	l->unreachable_jobs = left.count;
	if (before.count > left.count)
		setup_note(l->s, "jobs", true, "%u started on this machine: ended",
			   before.count - left.count);
	if (left.count)
		setup_note(l->s, "jobs", false,
			   "%u started on this machine could not be reached and may still be "
			   "running: %s",
			   left.count, left.list);
	return 0;
}

/* ------------------------------------------------------------------ jobs of other nodes */

static bool stop_at_first_reply(const Mosix__Reply *m, void *data)
{
	return false;
}

/*
 * Asks the daemon to drain this node. Without --force, waits for the end of the drain, with no
 * timeout.
 */
static int drain_node(struct leaving *l, Mosix__Reply **ret)
{
	Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_DRAIN);
	struct ctl *ctl = l->s->ctl;
	struct progress progress;
	int r;

	l->started_drain = !(node_load_of(l->self)->flags & NODE_DRAINING);
	if (l->started_drain)
		ctl_set_interrupt_message("this machine stays drained", "undrain");
	progress_init(&progress, ctl, "jobs");
	r = ctl_ask(ctl, &q, ctl->force ? stop_at_first_reply : progress_show, &progress, ret);
	progress_wipe(&progress);
	/* Drop the connection, because more replies to this request may arrive on it. */
	if (!r && (*ret)->more)
		ctl->chan = chan_free(ctl->chan);
	return r;
}

static int send_guests_away(struct leaving *l)
{
	_cleanup_(msg_freep) Mosix__Reply *m = NULL;
	struct jobs before, left;
	int r;

	r = list_jobs(l, GUESTS, &before, NULL);
	if (!r)
		r = drain_node(l, &m);
	/*
	 * If the drain reported held jobs, list them. Otherwise wait: some jobs may have been on
	 * their way here when the drain began.
	 */
	if (!r && !m->more && m->left)
		r = list_jobs(l, GUESTS, &left, NULL);
	else if (!r)
		r = wait_until_gone(l, GUESTS, &left);
	if (r)
		return r;
	if (left.count && !l->s->ctl->force)
		return ctl_error("%u job%s of other nodes cannot leave this machine (see 'mosixctl "
				 "ps -a'); 'mosixctl leave --force' ends them: %s",
				 left.count, left.count == 1 ? "" : "s", left.list);
	if (before.count > left.count || !left.count)
		setup_note(l->s, "jobs", before.count > left.count, "%u moved to other nodes",
			   before.count - left.count);
	if (left.count)
		setup_note(l->s, "jobs", true,
			   "%u of other nodes cannot leave and will be killed: %s", left.count,
			   left.list);
	return 0;
}

/* ------------------------------------------------------------------ with the daemon */

int leave_jobs(struct leaving *l)
{
	int r = end_own_jobs(l);

	if (!r)
		r = send_guests_away(l);
	/* Users may have started new jobs meanwhile. */
	return r ? r : end_own_jobs(l);
}

void leave_jobs_undo(struct leaving *l)
{
	Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_UNDRAIN);
	struct ctl *ctl = l->s->ctl;
	Mosix__Reply *m = NULL;
	struct err e;

	if (!l->started_drain)
		return;
	/* The old connection may be what has failed. */
	ctl->chan = chan_free(ctl->chan);
	if (client_ask_once(&q, &m, &e) < 0)
		ctl_warn("this machine stays drained until 'mosixctl undrain': %s", e.text);
	msg_free(m);
}

/* ------------------------------------------------------------------ without the daemon */

/* Counts the records in a directory, and deletes them if @remove is set. */
static unsigned int scan_records(const char *path, bool remove)
{
	_cleanup_dir_ DIR *dir = opendir(path);
	const struct dirent *d;
	unsigned int n = 0;

	while (dir && (d = readdir(dir))) {
		if (d->d_name[0] == '.')
			continue;
		n++;
		if (remove)
			(void)unlinkat(dirfd(dir), d->d_name, 0);
	}
	return n;
}

int leave_jobs_without_daemon(struct setup *s)
{
	if (s->ctl->force ||
	    scan_records(RECORDS_OF_JOBS, false) + scan_records(RECORDS_OF_GUESTS, false) == 0)
		return 0;
	return ctl_error("mosixd is not running, and leaving would kill the jobs on this "
			 "machine: start mosixd first ('systemctl start mosixd') so that "
			 "they can move away, or end them with 'mosixctl leave --force'");
}

void leave_jobs_forget(void)
{
	(void)scan_records(RECORDS_OF_JOBS, true);
	(void)scan_records(RECORDS_OF_GUESTS, true);
}
