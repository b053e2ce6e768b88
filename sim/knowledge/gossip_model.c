/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A model of gossip for large simulated clusters: it applies the rules of policy/gossip/gossip.h to
 * all nodes at once. A node stores only the time of each other node's report, in four bytes; the
 * reports themselves are stored once for all nodes. Messages arrive at once, and a death is known
 * after a fixed time. Use real_gossip.c to study the membership protocol.
 */
#include <stdlib.h>
#include <string.h>

#include "policy/gossip/wire.h"
#include "sim/run.h"

#define LIST_MAX 1023u    /* nodes that a decision can look at */
#define LIST_LARGE 48u    /* that limit in clusters above LIST_MAX nodes */
#define DETECT_US 5000000 /* from a crash until nobody counts the node any more */
#define SCAN 400u         /* entries searched for the oldest one */
#define SCAN_LARGE 64u    /* that limit in clusters above SCAN_NODES nodes */
#define SCAN_NODES 4000u
#define STREAM_GOSSIP 301u

struct load_sample {
	uint32_t runnable, mem_free, guests; /* tasks in thousandths; MiB; jobs */
};

struct know {
	struct sim *s;
	struct know_stats *stats;
	struct random random;
	uint32_t count, list_max, window, ring;
	uint32_t *stamps; /* count × count: slot + 1 of the other node's report; 0: none */
	uint64_t *lists;  /* count × list_max: stamp << 32 | node, freshest first */
	uint32_t *list_count;
	uint32_t *hands;             /* per node: where the search for the oldest entry resumes */
	uint8_t *pulls;              /* the next step is a pull */
	struct load_sample *reports; /* count × ring: each node's report of each second */
	struct node_facts *fixed;    /* per node: the facts that never change */
	int64_t *down_us;            /* SIM_NEVER: up */
	uint32_t *marks;             /* scratch: equals mark if the node's entry has just come */
	uint32_t mark;
	uint64_t *merged;
};

static void model_free(struct know *k)
{
	free(k->stamps);
	free(k->lists);
	free(k->list_count);
	free(k->hands);
	free(k->pulls);
	free(k->reports);
	free(k->fixed);
	free(k->down_us);
	free(k->marks);
	free(k->merged);
	free(k);
}

static bool alloc_tables(struct know *k)
{
	size_t n = k->count;

	k->stamps = calloc(n * n, sizeof(*k->stamps));
	k->lists = calloc(n * k->list_max, sizeof(*k->lists));
	k->list_count = calloc(n, sizeof(*k->list_count));
	k->hands = calloc(n, sizeof(*k->hands));
	k->pulls = calloc(n, sizeof(*k->pulls));
	k->reports = calloc(n * k->ring, sizeof(*k->reports));
	k->fixed = calloc(n, sizeof(*k->fixed));
	k->down_us = calloc(n, sizeof(*k->down_us));
	k->marks = calloc(n, sizeof(*k->marks));
	k->merged = calloc((size_t)k->list_max + 1, sizeof(*k->merged));
	return k->stamps && k->lists && k->list_count && k->hands && k->pulls && k->reports &&
	       k->fixed && k->down_us && k->marks && k->merged;
}

static struct know *model_new(struct sim *s)
{
	struct know *k = calloc(1, sizeof(*k));

	if (!k)
		return NULL;
	k->s = s;
	k->stats = &s->result->gossip;
	k->count = s->c.count;
	k->list_max = k->count <= LIST_MAX ? k->count : LIST_LARGE;
	k->ring = k->count <= LIST_MAX ? 1024 : 128;
	k->window = know_window(s->conf->window);
	k->stats->window = k->window;
	random_seed(&k->random, s->conf->seed * 1000 + STREAM_GOSSIP);
	if (!alloc_tables(k)) {
		model_free(k);
		return NULL;
	}
	for (uint32_t i = 0; i < k->count; i++) {
		k->down_us[i] = SIM_NEVER;
		sim_self_facts(s, i, &k->fixed[i]);
	}
	return k;
}

/* ------------------------------------------------------------------ entries */

static uint32_t now_stamp(const struct know *k)
{
	return (uint32_t)(k->s->now_us / SLOT_US) + 1;
}

static uint32_t *stamp_row(struct know *k, uint32_t node)
{
	return &k->stamps[(size_t)node * k->count];
}

static uint64_t *fresh_list(struct know *k, uint32_t node)
{
	return &k->lists[(size_t)node * k->list_max];
}

/* Stores the entries that are new to @to in its row and in @ret_news. Returns their number. */
static uint32_t take_news(struct know *k, uint32_t to, const uint64_t *entries, uint32_t count,
			  uint64_t *ret_news)
{
	uint32_t *stamps = stamp_row(k, to), news = 0;

	/* The rows fit in no cache, so overlap the misses by prefetching. */
	for (uint32_t i = 0; i < count; i++)
		__builtin_prefetch(&stamps[(uint32_t)entries[i]], 1);
	for (uint32_t i = 0; i < k->list_count[to]; i += 8)
		__builtin_prefetch(fresh_list(k, to) + i, 1);
	k->mark++;
	for (uint32_t i = 0; i < count; i++) {
		uint32_t node = (uint32_t)entries[i], stamp = (uint32_t)(entries[i] >> 32);

		if (node == to || stamps[node] >= stamp)
			continue;
		stamps[node] = stamp;
		k->marks[node] = k->mark;
		ret_news[news++] = entries[i];
	}
	return news;
}

/* Merges @news into the list of @to, replacing older entries of the same nodes. Both are sorted. */
static void merge_news(struct know *k, uint32_t to, const uint64_t *news, uint32_t count)
{
	uint64_t *old = fresh_list(k, to), *out = k->merged;
	uint32_t olds = k->list_count[to], i = 0, o = 0, n = 0;

	while (n < k->list_max && (i < count || o < olds)) {
		if (o < olds && k->marks[(uint32_t)old[o]] == k->mark)
			o++;
		else if (o == olds || (i < count && news[i] > old[o]))
			out[n++] = news[i++];
		else
			out[n++] = old[o++];
	}
	memcpy(old, out, n * sizeof(*old));
	k->list_count[to] = n;
}

static void count_message(struct know *k, uint32_t entries)
{
	k->stats->messages++;
	k->stats->bytes += GOSSIP_WIRE_AROUND + GOSSIP_WIRE_HEAD + entries * GOSSIP_WIRE_ENTRY;
}

static bool lose_message(struct know *k, uint32_t from, uint32_t to)
{
	return !sim_is_reachable(k->s, from, to) ||
	       (k->s->conf->loss > 0 && random_unit(&k->random) < k->s->conf->loss);
}

/* Sends the freshest entries of @from, its own first, to @to. */
static void transfer_entries(struct know *k, uint32_t from, uint32_t to)
{
	uint64_t entries[GOSSIP_WINDOW_MAX], news[GOSSIP_WINDOW_MAX];
	uint32_t count = k->list_count[from] < k->window - 1 ? k->list_count[from] : k->window - 1;

	count_message(k, count + 1);
	if (lose_message(k, from, to))
		return;
	entries[0] = (uint64_t)now_stamp(k) << 32 | from;
	memcpy(entries + 1, fresh_list(k, from), count * sizeof(*entries));
	count = take_news(k, to, entries, count + 1, news);
	merge_news(k, to, news, count);
}

/* ------------------------------------------------------------------ steps */

static bool is_believed_up(const struct know *k, uint32_t node)
{
	return k->down_us[node] == SIM_NEVER || k->s->now_us - k->down_us[node] < DETECT_US;
}

static uint32_t random_peer(struct know *k, uint32_t node)
{
	uint32_t to = node;

	for (int tries = 0; tries < 8; tries++) {
		to = random_below(&k->random, k->count - 1);
		to += to >= node;
		if (is_believed_up(k, to))
			break;
	}
	return to;
}

/* Returns the peer with the oldest entry in the next part of @node's row. */
static uint32_t oldest_peer(struct know *k, uint32_t node)
{
	uint32_t most = k->count <= SCAN_NODES ? SCAN : SCAN_LARGE, at = k->hands[node];
	uint32_t scan = k->count < most ? k->count : most, best = node, oldest = UINT32_MAX;
	const uint32_t *stamps = stamp_row(k, node);

	for (uint32_t i = 0; i < scan; i++, at = at + 1 < k->count ? at + 1 : 0) {
		if (stamps[at] < oldest && at != node && is_believed_up(k, at)) {
			best = at;
			oldest = stamps[at];
		}
	}
	k->hands[node] = at;
	return best != node ? best : random_peer(k, node);
}

static void model_step(struct know *k, uint32_t node)
{
	uint32_t peer;

	if (k->count < 2)
		return;
	k->stats->node_seconds += (double)GOSSIP_STEP_MS / 1000;
	k->pulls[node] = !k->pulls[node];
	peer = k->pulls[node] ? random_peer(k, node) : oldest_peer(k, node);
	count_message(k, 0); /* the request of a pull, or the ACK of a push */
	if (k->pulls[node])
		transfer_entries(k, node, peer);
	else if (!lose_message(k, node, peer))
		transfer_entries(k, peer, node);
}

static void model_facts(struct know *k, uint32_t node, const struct node_facts *f)
{
	uint64_t second = (uint64_t)k->s->now_us / 1000000;

	k->reports[(size_t)node * k->ring + second % k->ring] =
		(struct load_sample){f->runnable, f->mem_free, f->jobs};
}

static void model_down(struct know *k, uint32_t node)
{
	k->down_us[node] = k->s->now_us;
	k->list_count[node] = 0;
	memset(stamp_row(k, node), 0, k->count * sizeof(*k->stamps));
}

static void model_up(struct know *k, uint32_t node)
{
	k->down_us[node] = SIM_NEVER;
}

/* ------------------------------------------------------------------ queries */

/* Returns the sample that @node reported at @stamp, which was at most a second old then. */
static const struct load_sample *said_at(const struct know *k, uint32_t node, uint32_t stamp)
{
	uint64_t slot = stamp - 1, now = (uint64_t)k->s->now_us / 1000000, second;

	second = slot < k->s->phase[node] ? 0 : (slot - k->s->phase[node]) / SLOTS;
	if (second + k->ring <= now)
		second = now + 1 - k->ring;
	return &k->reports[(size_t)node * k->ring + second % k->ring];
}

static size_t model_view(struct know *k, uint32_t node, struct node_facts *ret, size_t max)
{
	const uint64_t *entries = fresh_list(k, node);
	uint32_t now = now_stamp(k);
	size_t count = 0;

	for (uint32_t i = 0; i < k->list_count[node]; i++) {
		uint32_t other = (uint32_t)entries[i];

		__builtin_prefetch(said_at(k, other, (uint32_t)(entries[i] >> 32)));
		__builtin_prefetch(&k->fixed[other]);
	}
	for (uint32_t i = 0; i < k->list_count[node] && count < max; i++) {
		uint32_t other = (uint32_t)entries[i], stamp = (uint32_t)(entries[i] >> 32);
		const struct load_sample *said = said_at(k, other, stamp);
		struct node_facts *f = &ret[count];

		if (!is_believed_up(k, other))
			continue;
		*f = k->fixed[other];
		f->runnable = said->runnable;
		f->mem_free = said->mem_free;
		f->jobs = (uint16_t)said->guests;
		f->age_ms = (now - stamp) * (SLOT_US / 1000);
		count++;
	}
	return count;
}

static uint32_t model_alive(struct know *k, uint32_t node)
{
	uint32_t down = 0;

	if (!k->s->trace->fault_count)
		return k->count;
	for (uint32_t i = 0; i < k->count; i++)
		down += !is_believed_up(k, i);
	return k->count - down;
}

static void model_ages(struct know *k, uint32_t node)
{
	const uint32_t *stamps = stamp_row(k, node);
	uint32_t now = now_stamp(k), oldest = 0;

	for (uint32_t i = 0; i < k->count; i++) {
		if (i == node || !stamps[i] || !is_believed_up(k, i))
			continue;
		know_count_age(k->stats, (double)(now - stamps[i]) / STEP_SLOTS);
		oldest = now - stamps[i] > oldest ? now - stamps[i] : oldest;
	}
	know_count_max(k->stats, (double)oldest / STEP_SLOTS);
}

static void model_until(struct know *k, int64_t us)
{
}

const struct know_ops know_model = {
	.new = model_new,
	.free = model_free,
	.deliver_until = model_until,
	.step = model_step,
	.set_facts = model_facts,
	.down = model_down,
	.up = model_up,
	.view = model_view,
	.alive_count = model_alive,
	.record_ages = model_ages,
};
