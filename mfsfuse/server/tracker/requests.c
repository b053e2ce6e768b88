/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Takes requests to the write tracker from this node and from others; see requests.h. */
#include "mfsfuse/server/tracker/requests.h"

#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/fail_point.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "mfsfuse/server/base/credentials.h"
#include "mfsfuse/server/tracker/account.h"
#include "mfsfuse/server/tracker/lengths.h"
#include "mfsfuse/server/tracker/lists.h"
#include "mfsfuse/server/tracker/other_files.h"
#include "mfsfuse/server/tracker/rewind.h"
#include "mfsfuse/server/tracker/sole_author.h"
#include "mfsfuse/wire/start_thread.h"

#define DYING_MS 2000
#define LOOK_MS 20

static uint64_t job_of(struct watch *w)
{
	WITH_LOG(log, w);

	return log->job;
}

/* True if the write log belongs to another job, which lives on for @wait_ms. */
static bool has_rival(struct watch *w, const struct witness_request *m, int wait_ms)
{
	const uint64_t job = job_of(w);

	if (!job || job == m->job)
		return false;
	for (int ms = 0; ms < wait_ms && watch_is_alive(job); ms += LOOK_MS)
		usleep(LOOK_MS * 1000);
	/* After a reboot, mosixd has no record of a job until it has found its node. */
	return watch_is_alive(job) || (watch_has_rebooted(w) && m->flags & WITNESS_ORIGINAL_RUNS);
}

static void go_back(struct watch *w, uint32_t epoch)
{
	WITH_LOG(log, w);

	write_log_go_back(log, epoch);
}

static void follow(struct watch *w, const struct witness_request *m)
{
	watch_follow(w, m->job, m->deputy);
	watch_note_arrival(m->job, m->pid);
}

static int serve_save(struct watch *w, const struct witness_request *m)
{
	if (has_rival(w, m, 0) || (m->kind == WITNESS_MARK && job_of(w) != m->job))
		return -EBUSY;
	if (m->kind == WITNESS_MARK) {
		lengths_mark(w, m);
		return 0;
	}
	if (job_of(w) != m->job)
		go_back(w, 0);
	follow(w, m);
	lengths_prepare(w, m);
	return 0;
}

static int serve_restore(struct watch *w, const struct request *peer,
			 const struct witness_request *m, struct packer *out)
{
	const bool is_preview = m->kind == WITNESS_PREVIEW;
	_cleanup_(plan_done) struct plan plan = {
		.w = w,
		.peer = peer,
		.request = m,
		.rolls_back = m->flags & WITNESS_ROLL_BACK,
		.overwrites = m->flags & WITNESS_OVERWRITE,
		.is_preview = is_preview,
		.original_runs = has_rival(w, m, is_preview ? 0 : DYING_MS),
	};
	const bool acts = !is_preview && !plan.original_runs;
	struct err e;
	int r;

	FAIL_POINT("witness/restore");
	r = lists_take(m, &plan.further);
	if (r < 0)
		err_set(&e, r, "home has lost the list of the job's files; try again");
	else if (plan_make(&plan) < 0 || other_files_add(&plan) < 0)
		r = err_set(&e, -ENOMEM, "home is out of memory");
	if (r == 0 && acts)
		r = rewind_files(&plan, m, &e);
	if (r == 0)
		r = account_refuse(&plan, &e);
	if (r == -WITNESS_REFUSED && is_preview)
		account_write(&plan, out);
	if (r < 0 && acts)
		watch_note_restore(w, m->job, m->deputy);
	if (r < 0) {
		pack_raw(out, e.text, strlen(e.text) + 1);
		return r;
	}
	if (!plan_may_undo(&plan))
		plan_leave(&plan);
	if (acts)
		follow(w, m);
	if (acts && plan.epoch) {
		go_back(w, plan.epoch);
		lengths_adopt(w, m, plan.epoch, &plan.returning);
	}
	account_write(&plan, out);
	return 0;
}

static int serve_check(struct watch *w, const struct request *peer, const struct witness_request *m)
{
	_cleanup_(plan_done) struct plan plan = {.w = w, .peer = peer, .request = m};
	const int r = lists_take(m, &plan.further);

	if (r < 0)
		return r;
	if (m->job)
		watch_note_restore(w, m->job, 0);
	return has_rival(w, m, DYING_MS) || !job_is_sole_author(&plan) ? -WITNESS_REFUSED : 0;
}

static int serve_kind(const struct request *peer, const struct witness_request *m,
		      struct packer *out)
{
	const struct log_name name = log_store_name(m->uid, m->first_start_usec);
	_cleanup_(watch_endp) struct watch *w = NULL;

	if (m->kind == WITNESS_ARRIVE) {
		watch_note_arrival(m->job, m->pid);
		return 0;
	}
	if (m->kind == WITNESS_LIST)
		return lists_add(m);
	if (m->kind == WITNESS_SPEAK) {
		watch_note_speaker(m->job, m->pid);
		return 0;
	}
	if (m->kind >= WITNESS_WATCH && m->kind <= WITNESS_PREVIEW)
		w = watch_begin(&name, m->uid, m->gid);
	if (!w)
		return -EOPNOTSUPP;
	if (m->flags & WITNESS_DIED_WITH_HOME)
		watch_close_gap(w);
	if (m->kind == WITNESS_CHECK)
		return serve_check(w, peer, m);
	return m->kind <= WITNESS_MARK ? serve_save(w, m) : serve_restore(w, peer, m, out);
}

static void serve(const struct request *peer, const struct witness_request *m,
		  struct witness_request *reply)
{
	struct packer out = packer_on(reply->data, sizeof(reply->data));
	const int r = credentials_become(0, 0);

	reply->error = r < 0 ? -r : -serve_kind(peer, m, &out);
	reply->len = (uint32_t)out.len;
}

static void *serve_connection(void *arg)
{
	_cleanup_fd_ int connection = (int)(intptr_t)arg;
	struct witness_request m, reply = {0};

	if (fd_read_full(connection, &m, sizeof(m)) == 0) {
		serve(NULL, &m, &reply);
		(void)send(connection, &reply, sizeof(reply), MSG_NOSIGNAL);
	}
	return NULL;
}

void tracker_accept(int connection)
{
	if (thread_start(serve_connection, (void *)(intptr_t)connection, 0))
		fd_close(connection);
}

int op_witness(struct request *rq, struct reply *rp)
{
	struct witness_request m, reply = {0};

	if (rq->h.uid != 0)
		return -EPERM;
	if (rq->h.len != sizeof(m))
		return -EINVAL;
	memcpy(&m, rq->body, sizeof(m));
	if ((m.kind > WITNESS_REWIND && m.kind != WITNESS_LIST) || m.pid || !watch_is_alive(m.job))
		return -EINVAL;
	serve(rq, &m, &reply);
	pack_raw(&rp->out, &reply, sizeof(reply));
	return 0;
}
