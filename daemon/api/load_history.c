/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Samples what gossip says about each node; see load_history.h. */
#include "daemon/api/load_history.h"

#include <sys/param.h>

#include "common/clock.h"
#include "daemon/cluster/gossip/gossip_io.h"
#include "daemon/cluster/nodes.h"

#define STEP_MS 5000
#define SAMPLES 120
#define NODES_MAX 1024 /* their histories fit into one reply */

static struct history {
	uint32_t node;
	int32_t runnable[SAMPLES], memory_used_mib[SAMPLES];
	Mosix__LoadHistory message;
	UT_hash_handle hh;
} *histories;
static int64_t last_step;

static struct history *find_history(uint32_t node)
{
	struct history *h;

	HASH_FIND(hh, histories, &node, sizeof(node), h);
	return h;
}

static void add_history(uint32_t node)
{
	struct history *h = calloc(1, sizeof(*h));

	if (!h)
		return;
	h->node = node;
	mosix__load_history__init(&h->message);
	h->message.has_step_ms = true;
	h->message.step_ms = STEP_MS;
	h->message.runnable = h->runnable;
	h->message.memory_used_mib = h->memory_used_mib;
	HASH_ADD(hh, histories, node, sizeof(h->node), h);
}

static void history_free(struct history *h)
{
	HASH_DEL(histories, h);
	free(h);
}

static void append(int32_t *samples, size_t *count, int64_t value)
{
	if (*count == SAMPLES)
		memmove(samples, samples + 1, --*count * sizeof(*samples));
	samples[(*count)++] = (int32_t)MIN(value, INT32_MAX);
}

/* @f is NULL if the node's figures are not known. */
static void add_sample(struct history *h, const struct node_facts *f)
{
	append(h->runnable, &h->message.n_runnable, f ? (int64_t)f->runnable : -1);
	append(h->memory_used_mib, &h->message.n_memory_used_mib,
	       f ? (int64_t)f->mem_total - MIN(f->mem_free, f->mem_total) : -1);
}

void load_history_sampled(struct mosixd *d)
{
	const int64_t step = clock_ms() / STEP_MS;
	const int64_t missed = last_step ? MIN(step - last_step - 1, SAMPLES) : 0;
	struct history *h, *next;

	if (step == last_step)
		return;
	last_step = step;
	for (const struct node *n = nodes_first(d); n; n = n->hh.next)
		if (HASH_COUNT(histories) < NODES_MAX && node_is_listed(n) &&
		    !find_history(n->number))
			add_history(n->number);
	HASH_ITER (hh, histories, h, next) {
		const struct node *n = nodes_find(d, h->node);
		struct node_facts f;

		if (!n || !node_is_listed(n)) {
			history_free(h);
			continue;
		}
		for (int64_t i = 0; i < missed; i++)
			add_sample(h, NULL);
		add_sample(h, (n->self || gossip_io_is_alive(n)) && gossip_io_facts(n, &f) ? &f
											   : NULL);
	}
}

Mosix__LoadHistory *load_history_of(uint32_t node)
{
	struct history *h = find_history(node);

	return h ? &h->message : NULL;
}

void load_history_free(void)
{
	while (histories)
		history_free(histories);
}
