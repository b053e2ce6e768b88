/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sums the copies of each user as the queue counts them; see holdings.h. */
#include "daemon/queue/holdings.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>

#include "common/cleanup.h"
#include "daemon/balance/balancer.h"
#include "daemon/cluster/requester.h"
#include "daemon/copies/copies.h"
#include "policy/balance/facts.h"

static Mosix__Holding *row_of(Mosix__Holdings *m, Mosix__Holding *rows, uint32_t uid)
{
	for (size_t i = 0; i < m->n_users; i++)
		if (rows[i].uid == uid)
			return &rows[i];
	rows[m->n_users] = (Mosix__Holding)MOSIX__HOLDING__INIT;
	rows[m->n_users].uid = uid;
	m->users[m->n_users] = &rows[m->n_users];
	return &rows[m->n_users++];
}

static void add_copy(Mosix__Holding *row, const struct copy *c)
{
	struct job_facts f;

	balancer_job_facts(c, &f);
	row->jobs++;
	row->has_gpus = true;
	row->gpus += c->cards == CARDS_UNKNOWN ? 0 : (uint32_t)__builtin_popcountll(c->cards);
	row->millicpus += c->need.cpus ? (uint64_t)c->need.cpus * 1000 : f.demand;
	row->memory_mib += MAX(c->need.memory_mib, f.memory);
}

void holdings_report(struct mosixd *d, const struct requester *who)
{
	const size_t most = (size_t)copies_count(d) + 1;
	_cleanup_free_ Mosix__Holding *rows = calloc(most, sizeof(*rows));
	_cleanup_free_ Mosix__Holding **list = calloc(most, sizeof(Mosix__Holding *));
	Mosix__Holdings m = MOSIX__HOLDINGS__INIT;
	Mosix__Reply reply = MOSIX__REPLY__INIT;

	if (!rows || !list) {
		request_fail(d, who, -ENOMEM, "Cannot list the users of this node");
		return;
	}
	m.users = list;
	for (const struct copy *c = copies_first(d); c; c = c->hh.next)
		if (copy_holds_room(c))
			add_copy(row_of(&m, rows, c->uid), c);
	reply.holdings = &m;
	request_answer(d, who, &reply);
}
