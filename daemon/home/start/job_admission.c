/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Checks a job's caller, account and groups; see job_admission.h. */
#include "daemon/home/start/job_admission.h"

#include <errno.h>
#include <stdlib.h>
#include <utlist.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/job_id.h"
#include "common/log.h"
#include "daemon/base/admission.h"
#include "daemon/base/clients.h"
#include "daemon/base/mosixd.h"
#include "daemon/copies/copies.h"
#include "daemon/home/life.h"
#include "daemon/home/reports.h"
#include "job/container/job_spec.h"

#define PENDING_SECONDS 0.001
#define REFUSED_SECONDS 1.0

static struct wait {
	uint64_t job;
	uint32_t gen;
	void (*go_on)(struct job *j);
	bool is_logged;
	struct wait *prev, *next;
} *waits;

static struct ev_timer timer;

/* ------------------------------------------------------------------ groups */

static bool has_lost(const Mosix__JobSpec *s, uint32_t gid)
{
	return s->user_is_listed && admission_has_lost_group(s->uid, gid) &&
	       !array_has_id(s->session_groups, s->n_session_groups, gid);
}

static void drop_lost_groups(Mosix__JobSpec *s)
{
	size_t kept = 0;

	for (size_t i = 0; i < s->n_groups; i++)
		if (!has_lost(s, s->groups[i]))
			s->groups[kept++] = s->groups[i];
	s->n_groups = kept;
	if (has_lost(s, s->gid))
		s->gid = admission_account(s->uid)->gid;
}

static int note_session_groups(Mosix__JobSpec *s, struct err *e)
{
	const Mosix__Admission *a = admission_account(s->uid);

	s->session_groups = calloc(s->n_groups + 1, sizeof(*s->session_groups));
	if (!s->session_groups)
		return err_sys(e, -ENOMEM, "cannot describe the job");
	for (size_t i = 0; i <= s->n_groups; i++) {
		const uint32_t gid = i ? s->groups[i - 1] : s->gid;

		if (!array_has_id(a->groups, a->n_groups, gid))
			s->session_groups[s->n_session_groups++] = gid;
	}
	return 0;
}

/* Saved processes come back with the groups that they had. */
static int check_saved_groups(const Mosix__JobSpec *s, struct err *e)
{
	for (size_t i = 0; i <= s->n_groups; i++) {
		const uint32_t gid = i ? s->groups[i - 1] : s->gid;

		if (has_lost(s, gid))
			return err_set(
				e, -EPERM,
				"the job is in group %u, and its user no longer is; it waits "
				"until the user is a member again",
				gid);
	}
	return 0;
}

/* ------------------------------------------------------------------ new jobs */

static int check_confinement(const struct client *c, struct err *e)
{
	const char *words = c->caller ? c->caller->confinement : c->confinement;

	if (words)
		return err_set(e, -EPERM,
			       "the caller %s, and a job would be free of that; start the job "
			       "outside of the sandbox, or see [users] strict in mosixd.conf(5)",
			       words);
	return !c->caller && process_has_ended(&c->process)
		       ? err_set(e, -ESRCH, "the caller has ended")
		       : 0;
}

int job_admit_caller(const struct client *c, Mosix__JobSpec *s, struct err *e)
{
	const bool is_strict = c->d->config.conf.strict_users;

	free(steal_ptr(s->session_groups));
	s->n_session_groups = 0;
	s->has_user_is_listed = s->user_is_listed = false;
	if (is_strict && check_confinement(c, e) < 0)
		return -EPERM;
	/* Such a child could as well run on in its family. */
	if (s->automatic)
		return 0;
	if (admission_check(c->d, s->uid, is_strict, e) < 0)
		return -EPERM;
	if (!admission_account(s->uid))
		return 0;
	s->has_user_is_listed = s->user_is_listed = true;
	if (!is_strict)
		return note_session_groups(s, e);
	drop_lost_groups(s);
	return 0;
}

/* ------------------------------------------------------------------ each copy */

static bool awaits_answer(struct mosixd *d, const Mosix__JobSpec *s)
{
	const struct file_user user = job_spec_user(s);

	admission_doubt_groups(&user);
	return admission_is_pending(d, s->uid);
}

static int check_account(struct mosixd *d, const Mosix__JobSpec *s, struct err *e)
{
	return admission_check(d, s->uid, s->user_is_listed || d->config.conf.strict_users, e);
}

int job_admit_later(struct mosixd *d, Mosix__JobSpec *s, struct err *e)
{
	/* job_admission_wait() follows, and an outdated answer must not cost the job a group. */
	if (awaits_answer(d, s))
		return 0;
	if (check_account(d, s, e) < 0)
		return -EPERM;
	drop_lost_groups(s);
	return 0;
}

/* Returns 0, -EINPROGRESS, or -EPERM with @e set. */
static int admit_copy(struct job *j, struct err *e)
{
	Mosix__JobSpec *s = j->spec;

	/* A child is saved and restored with its family, which has been admitted as a whole. */
	if (j->life.is_killed || (s->parent && !s->queue))
		return 0;
	if (awaits_answer(j->d, s))
		return -EINPROGRESS;
	if (job_is_starting(j) && !s->restore_file)
		return job_admit_later(j->d, s, e);
	if (check_account(j->d, s, e) < 0)
		return -EPERM;
	return j->d->config.conf.strict_users ? check_saved_groups(s, e) : 0;
}

static void refuse(struct job *j, struct err *e)
{
	/* A parked job then tells its user, and a recovery does not count the try. */
	Mosix__GuestStartResult m = {.job = j->id,
				     .gen = j->copy.gen,
				     .error = EPERM,
				     .text = e->text,
				     .refused = !job_is_parked(j)};

	if (job_is_starting(j))
		job_start_failed(j, NEVER_RAN_FOR_HOME, EXIT_FAILED, e->text);
	else
		(void)jobs_on_start_result(j->d, j->copy.node, &m);
}

/* Returns the time after which @w needs another look, or 0 if it is over. */
static double review(struct mosixd *d, struct wait *w)
{
	struct job *j = jobs_find(d, w->job);
	struct err e;
	int r;

	if (!j || job_has_ended(j) || j->copy.gen != w->gen)
		return 0;
	r = admit_copy(j, &e);
	if (r == -EINPROGRESS)
		return PENDING_SECONDS;
	if (r < 0 && j->spec->ended_job) {
		if (!w->is_logged)
			log_warn("Job %s, an --on-end command, waits: %s", jobid_str(j->id).s,
				 e.text);
		w->is_logged = true;
		return REFUSED_SECONDS;
	}
	if (r < 0)
		refuse(j, &e);
	else
		w->go_on(j);
	return 0;
}

static void on_timer(struct ev_loop *loop, struct ev_timer *t, int revents)
{
	struct wait *due = steal_ptr(waits), *w, *next;

	DL_FOREACH_SAFE (due, w, next) {
		const double seconds = review(t->data, w);

		if (seconds <= 0) {
			free(w);
			continue;
		}
		DL_APPEND(waits, w);
		if (!ev_is_active(t) || seconds < ev_timer_remaining(loop, t))
			timer_restart(loop, t, seconds, 0.0);
	}
}

bool job_admission_wait(struct job *j, void (*go_on)(struct job *j))
{
	struct wait *w;

	if (admit_copy(j, NULL) == 0)
		return false;
	w = malloc(sizeof(*w));
	if (!w) {
		log_err("Out of memory");
		abort();
	}
	*w = (struct wait){.job = j->id, .gen = j->copy.gen, .go_on = go_on};
	DL_APPEND(waits, w);
	ev_timer_stop(j->d->loop, &timer);
	timer_start(j->d->loop, &timer, on_timer, j->d, 0.0, 0.0);
	return true;
}

void job_admission_free(struct mosixd *d)
{
	struct wait *w, *next;

	ev_timer_stop(d->loop, &timer);
	DL_FOREACH_SAFE (waits, w, next)
		free(w);
	waits = NULL;
}
