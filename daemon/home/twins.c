/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the connection to mosix-twins; see twins.h. */
#include "daemon/home/twins.h"

#include <errno.h>
#include <string.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/net/message.h"
#include "daemon/base/connection.h"
#include "daemon/base/local_socket.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/reaper.h"
#include "daemon/base/spawn.h"
#include "daemon/base/watchers.h"
#include "daemon/cluster/nodes.h"
#include "daemon/home/reports.h"
#include "daemon/home/signals.h"
#include "job/container/job_spec.h"
#include "job/twins/process_list.h"
#include "proto/messages.h"

#define SOCKET_PATH CONF_RUN "/twins.sock"
constexpr size_t QUEUE_MAX = 64 << 20;
constexpr double PAUSE_SECONDS = 0.1;
constexpr double PATIENCE_SECONDS = 3;

static struct conn *helper;
static struct ev_timer pause_timer; /* runs after the helper has ended, or could not start */
static struct ev_timer patience;    /* runs while the end of a job waits */

static void send_list(uint64_t job, Mosix__ProcessList *m)
{
	m->has_job = true;
	m->job = job;
	(void)conn_send(helper, MOSIX__MSG_TYPE__MSG_PROCESS_LIST, &m->base, -1);
}

static void send_empty_list(uint64_t job, bool is_last)
{
	Mosix__ProcessList m = MOSIX__PROCESS_LIST__INIT;

	m.has_is_last = m.is_last = is_last;
	send_list(job, &m);
}

static void ask_for_list(const struct job *j)
{
	Mosix__ProcessList m = MOSIX__PROCESS_LIST__INIT;

	m.has_job = m.has_gen = m.has_repeats = m.repeats = true;
	m.job = j->id;
	m.gen = j->copy.gen;
	if (j->copy.node)
		(void)node_send(j->d, j->copy.node, MOSIX__MSG_TYPE__MSG_PROCESS_LIST_REQUEST,
				&m.base);
}

/* A restored job may have waited for these PIDs. */
static void forget_twins(struct job *j)
{
	j->twins.exist = false;
	for (const struct job *other = jobs_first(j->d); other; other = other->hh.next)
		if (other->twins.exist && other->spec->restore_file &&
		    job_spec_first_pid(other->spec) == job_spec_first_pid(j->spec))
			ask_for_list(other);
}

void twins_remove(struct job *j)
{
	j->twins.are_ending = false;
	if (!j->twins.exist || j->d->stopping)
		return;
	send_empty_list(j->id, false);
	forget_twins(j);
}

static void finish_end(struct job *j)
{
	if (!j->twins.are_ending)
		return;
	j->twins.are_ending = false;
	forget_twins(j);
	job_retry_end(j);
}

static void finish_all_ends(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	for (struct job *j = jobs_first(w->data); j; j = j->hh.next)
		finish_end(j);
}

bool twins_delay_end(struct job *j, const Mosix__GuestExited *m)
{
	if (!helper || !j->twins.exist || m->lost || m->parking)
		return false;
	if (!j->twins.are_ending)
		send_empty_list(j->id, true);
	if (!ev_is_active(&patience))
		timer_restart(j->d->loop, &patience, PATIENCE_SECONDS, 0);
	j->twins.are_ending = true;
	return true;
}

/* ------------------------------------------------------------------ the helper */

static void on_news(struct mosixd *d, const Mosix__ProcessList *m)
{
	struct job *j = jobs_find(d, m->job);

	if (m->is_last && j)
		finish_end(j);
	else if (j && !job_has_ended(j))
		j->twins.exist = true;
	else if (!m->is_last)
		send_empty_list(m->job, false);
}

/* The helper repeats a signal for which the job has no room yet. */
static void on_signal(struct mosixd *d, Mosix__Kill *m)
{
	struct job *j = jobs_find(d, m->job);

	m->has_error = true;
	if (j && !job_has_ended(j) && job_signal_process(j, m->pid, m->signal) < 0)
		m->error = EAGAIN;
	(void)conn_send(helper, MOSIX__MSG_TYPE__MSG_TWIN_SIGNAL, &m->base, -1);
}

static int on_frame(struct conn *c, struct chan_frame *f)
{
	_cleanup_(msg_freep) void *m = nullptr;

	if (message_check(CONN_FROM_TWINS, PHASE_OPEN, f->type, f->len) == 0)
		m = msg_unpack(message_info(f->type)->descriptor, f->body, f->len);
	if (!m)
		return -EPROTO;
	if (f->type == MOSIX__MSG_TYPE__MSG_TWIN_SIGNAL)
		on_signal(c->owner, m);
	else
		on_news(c->owner, m);
	return 0;
}

static void on_closed(struct conn *c, int error)
{
	const struct mosixd *d = c->owner;

	helper = conn_free(c);
	log_warn("mosix-twins has ended; it will be started again");
	timer_restart(d->loop, &pause_timer, PAUSE_SECONDS, 0);
	timer_restart(d->loop, &patience, PAUSE_SECONDS, 0);
}

static void ask_for_lists(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	for (const struct job *j = jobs_first(w->data); j; j = j->hh.next)
		if (j->twins.exist)
			ask_for_list(j);
}

void twins_catch_up(struct job *j)
{
	if (j->twins.has_missed_list)
		ask_for_list(j);
	j->twins.has_missed_list = false;
}

static int connect_helper(struct mosixd *d)
{
	static const struct conn_ops ops = {.frame = on_frame, .closed = on_closed};
	const int fd = unix_connect(SOCKET_PATH);

	return fd < 0 ? fd : local_conn_new(&helper, d, fd, QUEUE_MAX, &ops, d);
}

static int start_helper(struct mosixd *d)
{
	static const char *const argv[] = {LIBEXECDIR "/mosix-twins", nullptr};
	_cleanup_fd_ int listener = unix_listen(SOCKET_PATH, 0600);
	struct process p = PROCESS_NULL;
	const int r = listener < 0
			      ? listener
			      : spawn_process(d, &p, &(struct spawn){.argv = argv, .fd = listener});

	(void)reaper_take(d->loop, &p);
	process_close(&p);
	return r < 0 ? r : connect_helper(d);
}

static void note_pids(struct job_twins *t, ProtobufCBinaryData list)
{
	struct unpacker u = {.data = list.data, .len = list.len};
	struct process_record r;

	for (t->count = 0; t->count < PROCESS_LIST_MAX && process_record_unpack(&u, &r);)
		if (ARRAY_APPEND(t->pids, t->capacity, t->count, (uint32_t)r.pid) < 0)
			return;
}

static int compare_pids(const void *a, const void *b)
{
	return (*(const uint32_t *)a > *(const uint32_t *)b) -
	       (*(const uint32_t *)a < *(const uint32_t *)b);
}

static bool has_process(const struct job *j, uint32_t pid)
{
	const struct job_twins *t = &j->twins;

	return j->spec->pid == pid ||
	       (t->count && bsearch(&pid, t->pids, t->count, sizeof(pid), compare_pids));
}

/* A child is newer than the job that has its deputy. */
const struct job *twins_find_job(const struct job *asker, uint32_t pid)
{
	const struct job *found = nullptr;

	for (const struct job *j = jobs_first(asker->d); j; j = j->hh.next)
		if (j != asker && j->copy.node && j->spec->uid == asker->spec->uid &&
		    !job_has_ended(j) && !job_is_starting(j) &&
		    (!j->spec->split || j->copy.gen > 1) && has_process(j, pid) &&
		    (!found || j->id > found->id))
			found = j;
	return found;
}

int twins_on_list(struct mosixd *d, uint32_t from, Mosix__ProcessList *m)
{
	struct job *j = jobs_find(d, m->job);
	int r;

	if (!j || job_has_ended(j) || j->twins.are_ending)
		return 0;
	if (j->copy.node != from || j->copy.gen != m->gen) {
		j->twins.has_missed_list = true;
		return 0;
	}
	j->twins.exist |= m->list.len > 0;
	note_pids(&j->twins, m->list);
	if (!helper && m->list.len && !ev_is_active(&pause_timer) && connect_helper(d) < 0 &&
	    (r = start_helper(d)) < 0) {
		log_err("Cannot start mosix-twins: %s", strerror(-r));
		timer_restart(d->loop, &pause_timer, PATIENCE_SECONDS, 0);
	}
	m->has_uid = m->has_gid = m->has_max_processes = true;
	m->max_processes = job_spec_owner(j->spec).max_processes;
	m->uid = j->spec->uid;
	m->gid = j->spec->gid;
	m->has_is_last = false;
	send_list(j->id, m);
	return 0;
}

void twins_start(struct mosixd *d)
{
	timer_init(&pause_timer, ask_for_lists, d);
	timer_init(&patience, finish_all_ends, d);
	(void)connect_helper(d);
}

void twins_stop(struct mosixd *d)
{
	ev_timer_stop(d->loop, &pause_timer);
	ev_timer_stop(d->loop, &patience);
	helper = conn_free(helper);
}
