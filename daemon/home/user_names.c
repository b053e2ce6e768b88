/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starts mosix-names processes, and relays their lookups and answers; see user_names.h. */
#include "daemon/home/user_names.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <utlist.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/files/mount_point.h"
#include "common/log.h"
#include "common/net/message.h"
#include "daemon/base/connection.h"
#include "daemon/base/local_socket.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/reaper.h"
#include "daemon/base/spawn.h"
#include "daemon/cluster/nodes.h"
#include "daemon/home/jobs.h"
#include "daemon/home/twins.h"
#include "job/container/job_spec.h"
#include "job/names/nscd.h"
#include "job/names/processes.h"
#include "proto/messages.h"

#define IDLE_SECONDS 10.0
#define QUEUE_MAX (16u << 20)
#define NSSWITCH_MAX (64u << 10)

struct helper {
	struct helper *next;
	struct mosixd *d;
	Mosix__JobSpec *user; /* only uid, gid and groups */
	struct process process;
	struct conn *conn;
	struct ev_timer idle;
};

static struct helper *helpers;

/*
 * Most systems list systemd as a source, but have only services there. Their jobs shall not depend
 * on mosixd for a lookup.
 */
static bool systemd_has_users(void)
{
	static const char *const signs[] = {"/run/systemd/userdb/io.systemd.Home", "/etc/userdb",
					    "/run/userdb"};

	for (size_t i = 0; i < ARRAY_SIZE(signs); i++)
		if (access(signs[i], F_OK) == 0)
			return true;
	return false;
}

/* A job reads its node's own file in same_trees, and cannot reach one in /run. */
static bool is_from_home(const Mosix__JobSpec *s, const char *path)
{
	for (size_t i = 0; i < s->n_same_trees; i++) {
		_cleanup_free_ char *tree =
			strndup((const char *)s->same_trees[i].data, s->same_trees[i].len);

		if (!tree || path_is_within(path, tree))
			return false;
	}
	return !path_is_of_node(path);
}

void user_names_describe(Mosix__JobSpec *s)
{
	_cleanup_free_ char *text = NULL, *path = realpath("/etc/nsswitch.conf", NULL);

	free(steal_ptr(s->nsswitch));
	free(steal_ptr(s->nsswitch_path));
	s->has_home_names = s->home_names =
		path && file_read_at(AT_FDCWD, path, NSSWITCH_MAX, &text, NULL) >= 0 &&
		nscd_is_needed(text, systemd_has_users());
	if (s->home_names && is_from_home(s, path) && (s->nsswitch = nscd_add_module(text)))
		s->nsswitch_path = steal_ptr(path);
}

static void helper_free(struct helper *h)
{
	LL_DELETE(helpers, h);
	ev_timer_stop(h->d->loop, &h->idle);
	conn_free(h->conn);
	process_kill(&h->process);
	(void)reaper_take(h->d->loop, &h->process);
	process_close(&h->process);
	msg_free(h->user);
	free(h);
}

static void on_idle(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	helper_free(w->data);
}

static void on_closed(struct conn *conn, int error)
{
	helper_free(conn->owner);
}

/* One user's large replies must not overflow a link that all jobs share. */
static void send_to_copy(const struct job *j, Mosix__NameLookup *m)
{
	const struct conn *link = node_conn(j->d, j->copy.node);

	m->job = j->id;
	m->gen = j->copy.gen;
	if (!link || chan_queued(link->chan) < CONN_HIGH_WATER)
		(void)node_send(j->d, j->copy.node, MOSIX__MSG_TYPE__MSG_NAME_REPLY, &m->base);
}

/* The process has the user's rights, so it may answer only that user's jobs. */
static int on_reply(struct conn *conn, struct chan_frame *f)
{
	_cleanup_(msg_freep) Mosix__NameLookup *m = NULL;
	const struct helper *h = conn->owner;
	const struct job *j;

	if (f->type == MOSIX__MSG_TYPE__MSG_NAME_REPLY && f->len <= message_info(f->type)->max)
		m = msg_unpack(&mosix__name_lookup__descriptor, f->body, f->len);
	if (!m)
		return -EPROTO;
	j = jobs_find(h->d, m->job);
	if (j && j->copy.gen == m->gen && job_spec_has_user(j->spec, h->user) &&
	    m->kind != MOSIX__LOOKUP_KIND__LOOKUP_ACCOUNT)
		send_to_copy(j, m);
	return 0;
}

static int helper_start(struct helper *h, const Mosix__JobSpec *s)
{
	static const char *const argv[] = {LIBEXECDIR "/mosix-names", NULL};
	static const struct conn_ops ops = {.frame = on_reply, .closed = on_closed};
	int fd, r;

	h->user = job_spec_copy_user(s);
	if (!h->user)
		return -ENOMEM;
	fd = spawn_connected(h->d, &h->process,
			     (struct spawn){.argv = argv, .logs_for_jobs = true});
	if (fd < 0)
		return fd;
	r = local_conn_new(&h->conn, h->d, fd, QUEUE_MAX, &ops, h);
	return r < 0 ? r : conn_send(h->conn, MOSIX__MSG_TYPE__MSG_NONE, &h->user->base, -1);
}

/* Finds or starts the process for the user of @s. Returns NULL if that fails. */
static struct helper *helper_get(struct mosixd *d, const Mosix__JobSpec *s)
{
	struct helper *h;
	int r;

	for (h = helpers; h; h = h->next)
		if (job_spec_has_user(s, h->user))
			return h;
	h = malloc(sizeof(*h));
	if (!h)
		return NULL;
	*h = (struct helper){.d = d, .process = PROCESS_NULL};
	timer_init(&h->idle, on_idle, h);
	LL_PREPEND(helpers, h);
	r = helper_start(h, s);
	if (r >= 0)
		return h;
	log_warn("Cannot start mosix-names for user %u: %s", s->uid, strerror(-r));
	helper_free(h);
	return NULL;
}

/* Returns false if the lookup is for mosix-names. */
static bool ask_for_account(const struct job *asker, Mosix__NameLookup *m)
{
	struct process_query q;
	const struct job *j;

	if (m->kind != MOSIX__LOOKUP_KIND__LOOKUP_PROCESS ||
	    !processes_parse(m->data.data, m->data.len, &q))
		return false;
	j = q.wants_real ? twins_find_job(asker, q.pid) : nullptr;
	q.wants_real = j && node_is_reachable(nodes_find(j->d, j->copy.node));
	if (!q.wants_real && !q.is_deputy)
		return false;
	memcpy(m->data.data, &q, sizeof(q));
	m->kind = MOSIX__LOOKUP_KIND__LOOKUP_ACCOUNT;
	m->has_asker = m->has_asker_gen = true;
	m->asker = asker->id;
	m->asker_gen = asker->copy.gen;
	send_to_copy(q.wants_real ? j : asker, m);
	return true;
}

static void return_account(const struct job *j, Mosix__NameLookup *m)
{
	const struct job *asker = jobs_find(j->d, m->asker);

	m->kind = MOSIX__LOOKUP_KIND__LOOKUP_PROCESS;
	if (asker && asker->copy.gen == m->asker_gen && asker->spec->uid == j->spec->uid)
		send_to_copy(asker, m);
}

int user_names_on_request(struct mosixd *d, uint32_t from, Mosix__NameLookup *m)
{
	const struct job *j = jobs_find(d, m->job);
	struct helper *h;

	if (!j || j->copy.gen != m->gen || j->copy.node != from)
		return 0;
	if (m->kind == MOSIX__LOOKUP_KIND__LOOKUP_ACCOUNT) {
		return_account(j, m);
		return 0;
	}
	h = ask_for_account(j, m) ? nullptr : helper_get(d, j->spec);
	if (!h)
		return 0;
	timer_restart(d->loop, &h->idle, IDLE_SECONDS, 0.0);
	(void)conn_send(h->conn, MOSIX__MSG_TYPE__MSG_NAME_REQUEST, &m->base, -1);
	return 0;
}
