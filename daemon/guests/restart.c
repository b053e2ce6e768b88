/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Sets up and frees the table of copies. After a restart of the daemon it finds the copies again:
 * from their records, from their cgroups, and from the guests that reconnect. Homes get their lists
 * only when all copies are accounted for, because a home treats a missing copy as lost.
 */
#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/job_id.h"
#include "common/log.h"
#include "daemon/base/connection.h"
#include "daemon/base/journal.h"
#include "daemon/base/local_socket.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/user_cgroup.h"
#include "daemon/cluster/nodes.h"
#include "daemon/guests/guests_priv.h"
#include "daemon/journal.pb-c.h"

static void recover_record(void *arg, void *message)
{
	const Mosix__GuestRecord *m = message;
	struct mosixd *d = arg;
	struct guest *g;

	if (!m->job || !m->gen || guests_find(d, m->job, m->gen))
		return;
	g = guest_add(d, m->job, m->gen);
	if (!g)
		return;
	g->inherited = true;
	g->process.pid = m->pid;
	g->uid = m->uid;
	g->start_time = m->started;
	g->detached = m->detached;
	g->move_peer = m->other;
	snprintf(g->name, sizeof(g->name), "%s", m->name ? m->name : "");
	snprintf(g->command, sizeof(g->command), "%s", m->command ? m->command : "");
	if (process_open(&g->process, m->pid, m->pid_start) == 0)
		guest_watch(g);
	else
		log_warn("Copy %s: its guest process %d is gone", guest_title(g), m->pid);
	guest_await_reconnect(g);
}

/* Recovers the copy of the cgroup @name. @uid is the user whose cgroup contains it, or 0. */
static void recover_cgroup(struct mosixd *d, const char *name, uint32_t uid)
{
	uint32_t home, seq, gen;
	struct guest *g;
	char end;

	if (sscanf(name, "%" SCNu32 ".%" SCNu32 ".%" SCNu32 "%c", &home, &seq, &gen, &end) != 3 ||
	    !home || !seq || !gen)
		return;
	g = guests_find(d, jobid_make(home, seq), gen);
	if (!g) {
		g = guest_add(d, jobid_make(home, seq), gen);
		if (!g)
			return;
		g->inherited = true;
		g->uid = uid;
		log_warn("Copy %s has a control group but no record", guest_title(g));
		guest_await_reconnect(g);
	}
	g->in_user_cgroup = uid && g->uid == uid;
}

static int recover_cgroups(struct mosixd *d, const char *below, uint32_t uid)
{
	_cleanup_dir_ DIR *dir = NULL;
	char path[CGROUP_PATH_MAX + 64];
	struct dirent *e;
	uint32_t user;

	snprintf(path, sizeof(path), "%s/jobs/%s", d->cgroup, below);
	dir = opendir(path);
	if (!dir)
		return -errno;
	while ((e = readdir(dir))) {
		if (e->d_type != DT_DIR)
			continue;
		if (!uid && sscanf(e->d_name, JOB_USER_GROUP "%" SCNu32, &user) == 1 && user)
			(void)recover_cgroups(d, e->d_name, user);
		else
			recover_cgroup(d, e->d_name, uid);
	}
	return 0;
}

static int guests_recover(struct mosixd *d)
{
	int r;

	r = journal_read(JOURNAL_GUESTS, &mosix__guest_record__descriptor, recover_record, d);
	return r < 0 ? r : recover_cgroups(d, "", 0);
}

void guests_check_all_known(struct mosixd *d)
{
	struct guest *g, *tmp;
	struct node *n;

	if (d->guests->all_known)
		return;
	HASH_ITER (hh, d->guests->table, g, tmp)
		if (!g->state_known)
			return;
	d->guests->all_known = true;
	for (n = nodes_first(d); n; n = n->hh.next)
		if (node_is_linked(n))
			guests_send_list(d, n->number);
}

void guests_recovered(struct mosixd *d)
{
	guests_check_all_known(d);
}

int guests_new(struct mosixd *d, struct err *e)
{
	int r;

	d->guests = calloc(1, sizeof(*d->guests));
	if (!d->guests)
		return err_sys(e, -ENOMEM, "Cannot create the table of copies");
	r = guests_recover(d);
	if (r < 0)
		return err_sys(e, r, "Cannot recover the copies of jobs on this node");
	return guest_socket_new(d, e);
}

void guests_free(struct mosixd *d)
{
	struct guest *g, *tmp;

	if (!d->guests)
		return;
	local_socket_free(d->guests->socket);
	HASH_ITER (hh, d->guests->table, g, tmp)
		guest_drop(g);
	guest_traffic_free(d);
	free(d->guests);
	d->guests = NULL;
}
