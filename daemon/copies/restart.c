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
#include "common/net/message.h"
#include "common/protocol.h"
#include "common/version.h"
#include "daemon/base/jobs_cgroup.h"
#include "daemon/base/local_socket.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/storage/journal.h"
#include "daemon/base/user_cgroup.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/copies_priv.h"
#include "daemon/copies/forks.h"
#include "daemon/copies/need.h"
#include "daemon/copies/scratch.h"
#include "daemon/journal.pb-c.h"
#include "daemon/sample/tcp_bytes.h"

static void find_other_protocol(void *ret_job, void *message)
{
	const Mosix__GuestRecord *m = message;
	_cleanup_(process_close) struct process guest = PROCESS_NULL;

	if (m->protocol != MOSIX_PROTOCOL && process_open(&guest, m->pid, m->pid_start) == 0 &&
	    !process_has_ended(&guest))
		*(uint64_t *)ret_job = m->job;
}

int copies_check_protocol(struct err *e)
{
	uint64_t job = 0;

	/* copies_new() reports a journal that cannot be read. */
	(void)journal_read(JOURNAL_GUESTS, &mosix__guest_record__descriptor, find_other_protocol,
			   &job);
	if (!job)
		return 0;
	return err_set(e, -EPROTO,
		       "Job %s runs here under another release, and MOSIX %s would lose it; "
		       "install that release again, then %s",
		       jobid_str(job).s, MOSIX_VERSION, PROTOCOL_REMEDY);
}

static void recover_record(void *arg, void *message)
{
	const Mosix__GuestRecord *m = message;
	_cleanup_(msg_freep) Mosix__Need *need =
		msg_unpack(&mosix__need__descriptor, m->need.data, m->need.len);
	struct mosixd *d = arg;
	struct copy *c;

	if (!m->job || !m->gen || copies_find(d, m->job, m->gen))
		return;
	c = copy_add(d, m->job, m->gen);
	if (!c)
		return;
	c->inherited = true;
	c->process.pid = m->pid;
	c->uid = m->uid;
	c->need = need_from_wire(need);
	c->cards = m->cards;
	c->start_time = m->started;
	c->detached = m->detached;
	c->move_peer = m->other;
	snprintf(c->name, sizeof(c->name), "%s", m->name ? m->name : "");
	snprintf(c->command, sizeof(c->command), "%s", m->command ? m->command : "");
	if (process_open(&c->process, m->pid, m->pid_start) == 0)
		copy_watch_guest(c);
	else
		log_warn("Copy %s: its guest process %d is gone", copy_title(c), m->pid);
	copy_await_guest(c);
}

/* Recovers the copy of the cgroup @name. @uid is the user whose cgroup contains it, or 0. */
static void recover_cgroup(struct mosixd *d, const char *name, uint32_t uid)
{
	struct copy *c;
	uint64_t job;
	uint32_t gen;

	if (!copy_parse_title(name, &job, &gen))
		return;
	c = copies_find(d, job, gen);
	if (!c) {
		c = copy_add(d, job, gen);
		if (!c)
			return;
		c->inherited = true;
		c->uid = uid;
		c->cards = CARDS_UNKNOWN;
		log_warn("Copy %s has a control group but no record", copy_title(c));
		copy_await_guest(c);
	}
	c->in_user_cgroup = uid && c->uid == uid;
}

static int recover_cgroups(struct mosixd *d, const char *below, uint32_t uid)
{
	_cleanup_dir_ DIR *dir = NULL;
	struct dirent *e;
	uint32_t user;

	dir = opendir(cgroup_below(jobs_cgroup_path(), below).s);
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

void copies_check_all_known(struct mosixd *d)
{
	struct node *n;

	if (d->copies->all_known)
		return;
	for (struct copy *c = d->copies->table; c; c = c->hh.next)
		if (!c->state_known)
			return;
	d->copies->all_known = true;
	for (n = nodes_first(d); n; n = n->hh.next)
		if (node_is_linked(n))
			copies_send_list(d, n->number);
}

int copies_new(struct mosixd *d, struct err *e)
{
	int r;

	d->copies = calloc(1, sizeof(*d->copies));
	if (!d->copies)
		return err_sys(e, -ENOMEM, "Cannot create the table of copies");
	r = journal_read(JOURNAL_GUESTS, &mosix__guest_record__descriptor, recover_record, d);
	if (r == 0)
		r = recover_cgroups(d, "", 0);
	if (r < 0)
		return err_sys(e, r, "Cannot recover the copies of jobs on this node");
	scratch_sweep(d);
	return guest_socket_new(d, e);
}

void copies_free(struct mosixd *d)
{
	struct copy *c, *tmp;

	if (!d->copies)
		return;
	forks_stop(d);
	local_socket_free(d->copies->socket);
	HASH_ITER (hh, d->copies->table, c, tmp)
		copy_drop(c);
	tcp_bytes_free(d->copies->traffic.tcp);
	free(d->copies);
	d->copies = NULL;
}
