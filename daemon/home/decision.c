/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Packs, words, logs and remembers balancing decisions (decision.h). */
#include "daemon/home/decision.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <utlist.h>

#include "common/job_id.h"
#include "common/log.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"
#include "daemon/home/jobs.h"

void decision_pack(Mosix__Decision *ret, const struct balance_decision *dec, uint32_t from)
{
	mosix__decision__init(ret);
	ret->has_reason = ret->has_from = ret->has_to = ret->has_at = true;
	ret->reason = dec->reason;
	ret->from = from;
	ret->to = dec->to;
	ret->at = (uint64_t)time(NULL);
	ret->has_cost_here = ret->has_cost_there = ret->has_threshold = true;
	ret->cost_here = dec->cost_here;
	ret->cost_there = dec->cost_there;
	ret->threshold = dec->threshold;
	ret->has_load_here = ret->has_load_there = true;
	ret->load_here = dec->load_here;
	ret->load_there = dec->load_there;
	ret->has_move_ms = ret->has_downtime_ms = ret->has_age_needed_ms = true;
	ret->move_ms = dec->move_ms;
	ret->downtime_ms = dec->downtime_ms;
	ret->age_needed_ms = dec->age_needed_ms;
	ret->has_files_node = ret->has_files_time = dec->files_node != 0;
	ret->files_node = dec->files_node;
	ret->files_time = dec->files_time;
}

void decision_copy(Mosix__Decision *to, const Mosix__Decision *from)
{
	*to = *from;
	to->text = NULL;
	/* Fields of a newer version belong to the message that contains @from. */
	to->base.n_unknown_fields = 0;
	to->base.unknown_fields = NULL;
}

void decision_log(struct mosixd *d, uint64_t job, const Mosix__Decision *m, const char *what)
{
	log_info("Job %s %s from %s to %s (%s): cost here %.3g, there %.3g, threshold %.3g; load "
		 "here %u, there %u; a move takes %u ms, age needed %u ms",
		 jobid_str(job).s, what, node_title(d, m->from), node_title(d, m->to),
		 balance_reason_name((enum balance_reason)m->reason), m->cost_here, m->cost_there,
		 m->threshold, m->load_here, m->load_there, m->move_ms, m->age_needed_ms);
}

void decision_keep(struct job *j, const Mosix__Decision *m, const char *text)
{
	struct decision_note *n, *tmp;
	unsigned int count;

	DL_COUNT(j->decisions, tmp, count);
	if (count >= DECISIONS_KEPT) {
		n = j->decisions;
		DL_DELETE(j->decisions, n);
	} else {
		n = malloc(sizeof(*n));
		if (!n)
			return;
	}
	decision_copy(&n->d, m);
	snprintf(n->text, sizeof(n->text), "%s", text);
	n->d.text = n->text;
	DL_APPEND(j->decisions, n);
}

void decisions_done(struct job *j)
{
	struct decision_note *n, *tmp;

	DL_FOREACH_SAFE (j->decisions, n, tmp)
		free(n);
	j->decisions = NULL;
}
