/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Chooses the node on which a new job starts: the one that the user named, or else the choice of
 * balancing. A job that asks for more memory than any node has is refused. Also notes the CPU
 * features that limit its later nodes.
 */
#include "daemon/home/start/placement.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "daemon/base/mosixd.h"
#include "daemon/cluster/compatibility.h"
#include "daemon/cluster/gossip/gossip_io.h"
#include "daemon/cluster/nodes.h"
#include "daemon/home/decision.h"
#include "daemon/home/start/spec.h"
#include "daemon/sample/sample.h"
#include "policy/balance/load.h"

/* Looks up and checks the node that the user named. */
static int find_named_node(struct mosixd *d, const Mosix__JobStart *m, struct node **ret,
			   struct err *e)
{
	bool home = m->spec->home_only || !strcasecmp(m->node, "home");
	struct node *n = home ? nodes_find(d, d->config.self) : nodes_find_text(d, m->node);

	if (!n)
		return err_set(e, -ENOENT, "There is no node %.128s in this cluster", m->node);
	if (!job_spec_tolerates(m->spec, n->number))
		return err_set(e, -EINVAL, "%s is not among the nodes that the job may run on",
			       node_title(d, n->number));
	if (!node_is_reachable(n) && !link_is_awaited(n) && !m->spec->queue)
		return err_set(e, -EHOSTUNREACH, "%s cannot be reached%s%s",
			       node_title(d, n->number), n->link_problem[0] ? ": " : "",
			       n->link_problem);
	*ret = n;
	return 0;
}

/* Returns the node's last known total memory in MiB, or 0 if unknown. */
static uint32_t memory_of(const struct node *n)
{
	struct node_facts f;

	if (gossip_io_facts(n, &f) && f.mem_total)
		return f.mem_total;
	if (n->load.memory_total)
		return (uint32_t)(n->load.memory_total >> 20);
	return node_info(n) ? (uint32_t)(node_info(n)->memory >> 20) : 0;
}

/* Formats @mem MiB as "900 MiB", "15.6 GiB" or "4.0 TiB". */
static const char *size_text(uint32_t mem, char buf[24])
{
	if (mem < 1024)
		snprintf(buf, 24, "%u MiB", mem);
	else if (mem < 1024 * 1024)
		snprintf(buf, 24, "%.1f GiB", mem / 1024.0);
	else
		snprintf(buf, 24, "%.1f TiB", mem / 1024.0 / 1024);
	return buf;
}

/*
 * Refuses a job for which all nodes are too small. An unreachable node counts, because it may come
 * back, and a node of unknown size counts as large enough.
 */
static int check_memory(struct mosixd *d, const Mosix__JobStart *m, const struct node *only,
			struct err *e)
{
	uint32_t need = mib(m->spec->memory_hint), most = 0, largest = 0, lesser = 0;
	char asked[24], there[24];

	for (struct node *n = need ? nodes_first(d) : NULL; n; n = n->hh.next) {
		uint32_t memory = memory_of(n);

		/* The queue grants no part of the reserve. */
		if (m->spec->queue)
			memory -= load_reserve_mib(memory, d->config.conf.memory_reserve);
		if (!node_is_listed(n) || (only && n != only) ||
		    !(job_spec_allows(m->spec, n->number) || (n->self && m->or_home)))
			continue;
		if (memory >= need && job_spec_avoids_cpu(m->spec, n)) {
			lesser = n->number;
			continue;
		}
		if (!memory || memory >= need)
			return 0;
		if (memory > most) {
			most = memory;
			largest = n->number;
		}
	}
	if (lesser && job_spec_accept_lesser_cpu(m->spec))
		return 0;
	if (lesser)
		return err_set(e, -EINVAL, "%s has %s of memory, but " JOB_OTHER_CPU,
			       node_title(d, lesser), size_text(need, asked));
	if (!most)
		return 0;
	return err_set(
		e, -EINVAL,
		"No node %s %s of memory: the largest, %s, has %s. Ask for no more than that "
		"with --memory",
		only || m->spec->n_allowed ? "that the job may run on has" : "has",
		size_text(need, asked), node_title(d, largest), size_text(most, there));
}

/* A login node may be drained for good, and its waiting jobs would then never start. */
static bool has_only_lesser_nodes(struct mosixd *d, const Mosix__JobSpec *s)
{
	for (struct node *n = nodes_first(d); n; n = n->hh.next)
		if (node_is_listed(n) && !(n->self ? d->admin.drain : job_spec_avoids_cpu(s, n)))
			return false;
	return true;
}

int job_check_placement(struct mosixd *d, const Mosix__JobStart *m, uint32_t *ret_node,
			struct err *e)
{
	struct node *n = NULL;
	int r = 0;

	if (m->spec->home_only || (m->node && m->node[0]))
		r = find_named_node(d, m, &n, e);
	if (has_only_lesser_nodes(d, m->spec))
		(void)job_spec_accept_lesser_cpu(m->spec);
	*ret_node = n ? n->number : 0;
	return r < 0 ? r : check_memory(d, m, m->spec->queue && !m->spec->spread ? n : NULL, e);
}

int job_choose_node(struct mosixd *d, const Mosix__JobStart *m, struct node **ret,
		    struct balance_decision *dec, struct err *e)
{
	uint32_t number;
	int r;

	*dec = (struct balance_decision){.reason = BALANCE_NOTHING};
	r = job_check_placement(d, m, &number, e);
	if (r == 0 && !number)
		r = ASK(d, place_job, d, m, &number, dec, e);
	if (r == -EAGAIN && d->admin.drain && job_spec_accept_lesser_cpu(m->spec))
		r = ASK(d, place_job, d, m, &number, dec, e);
	if (r == 0)
		*ret = nodes_find(d, number);
	return r;
}

void job_note_placement(struct job *j, const struct balance_decision *dec)
{
	char text[ERR_MAX];
	Mosix__Decision m;

	if (dec->reason == BALANCE_NOTHING || dec->reason == BALANCE_STAYS_OFF)
		return;
	decision_pack(&m, dec, j->d->config.self);
	snprintf(text, sizeof(text), "%s%s", balance_reason_sentence(m.reason),
		 dec->one_way ? ", but cannot move home from there" : "");
	if (!j->spec->automatic)
		decision_log(j->d, j->id, &m, dec->one_way ? "is placed one way" : "is placed");
	decision_keep(j, &m, text);
	j->d->counters.decisions[dec->reason]++;
}

/* ------------------------------------------------------------------ CPU features */

int job_note_cpu(struct job *j, const Mosix__NodeInfo *info)
{
	struct cpu node;

	if (!info)
		return 0;
	node = cpu_of_node(info);
	/* This CPU has accepted the job as it is now, but might refuse its last checkpoint. */
	if (j->spec->recover && j->cpu_features.flag_count &&
	    !cpu_has_same_registers(&j->cpu_features, &node)) {
		j->checkpoints.due_usec = clock_usec();
		if (!j->former_cpu.flag_count && cpu_add_node(&j->former_cpu, &j->cpu_features) < 0)
			return -ENOMEM;
	}
	return cpu_add_node(&j->cpu_features, &node);
}

int job_note_changed_registers(struct job *j)
{
	const struct node *n = nodes_find(j->d, j->copy.node);

	return compatibility_changes_registers(&j->cpu_features, n) ? job_note_cpu(j, node_info(n))
								    : 0;
}
