/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Adds up the CPU time and the resident memory that copies report; see meters.h. */
#include "daemon/accounts/meters.h"

#include <string.h>

#include "common/clock.h"
#include "daemon/home/record.h"

#define NODES_MAX 256 /* a job's use of further ones goes to node 0 */
/* After a restart, the next report stands for the memory since the job's record was written. */
#define SAVE_USEC INT64_C(900000000)
#define SAVE_CHILDREN_USEC 1000000

/* CPU time by node, in the order of the nodes' numbers. */
struct node_times {
	size_t count;
	Mosix__NodeTime list[NODES_MAX + 1];
};

static struct meter {
	uint64_t job, try;
	uint32_t gen;       /* of the copy that has reported last */
	uint64_t cpu_usec;  /* of that copy, as far as @nodes have it */
	uint64_t rss;       /* of that copy; 0: not known */
	int64_t until_usec; /* @nodes have the memory up to this time, by clock_usec() */
	int64_t saved_usec;
	enum meter_state state;
	struct sum *nodes;
	size_t count;
	struct node_times *children; /* of a root with a deputy: those that have ended; or NULL */
	bool has_unsaved_children;
	struct packer packed; /* for the record that is being written */
	UT_hash_handle hh;
} *meters;

static struct meter *find_meter(const struct job *j)
{
	struct meter *m;

	HASH_FIND(hh, meters, &j->id, sizeof(j->id), m);
	return m;
}

static struct meter *get_meter(const struct job *j)
{
	struct meter *m = find_meter(j);

	if (m)
		return m;
	m = calloc(1, sizeof(*m));
	if (!m)
		return NULL;
	m->job = j->id;
	m->try = (uint64_t)j->born_usec;
	m->until_usec = m->saved_usec = clock_usec();
	HASH_ADD(hh, meters, job, sizeof(m->job), m);
	return m;
}

static struct sum *get_node(struct meter *m, uint32_t uid, uint32_t node)
{
	struct sum *nodes;

	for (size_t i = 0; i < m->count; i++)
		if (m->nodes[i].node == node)
			return &m->nodes[i];
	nodes = reallocarray(m->nodes, m->count + 1, sizeof(*nodes));
	if (!nodes)
		return NULL;
	m->nodes = nodes;
	nodes[m->count] = (struct sum){.uid = uid, .node = node};
	return &nodes[m->count++];
}

/* Counts the use since the last call. The copy has @rss bytes now. */
static void advance(struct meter *m, const struct job *j, uint64_t rss)
{
	struct sum *s = get_node(m, j->spec->uid,
				 m->count < NODES_MAX || m->state != METER_RUNS ? j->copy.node : 0);
	const int64_t now = clock_usec();

	if (!s || !j->copy.node)
		return;
	if (m->gen != j->copy.gen) {
		m->gen = j->copy.gen;
		m->cpu_usec = m->rss = 0;
	}
	if (j->usage.cpu_usec > m->cpu_usec) {
		s->cpu_usec += j->usage.cpu_usec - m->cpu_usec;
		m->cpu_usec = j->usage.cpu_usec;
	}
	/* Nobody knows how long a lost job has lived after its last report. */
	if (!j->end.lost)
		s->memory_byte_seconds +=
			(double)(m->rss ? m->rss : rss) * (double)(now - m->until_usec) / 1e6;
	m->until_usec = now;
	m->rss = rss;
}

static void add_time(struct node_times *t, uint32_t node, uint64_t cpu_usec)
{
	size_t at = 0;

	while (at < t->count && t->list[at].node < node)
		at++;
	if (t->count >= NODES_MAX && (at == t->count || t->list[at].node != node))
		at = node = 0;
	if (at == t->count || t->list[at].node != node) {
		memmove(t->list + at + 1, t->list + at, (t->count++ - at) * sizeof(*t->list));
		mosix__node_time__init(&t->list[at]);
		t->list[at].has_node = t->list[at].has_cpu_usec = true;
		t->list[at].node = node;
	}
	t->list[at].cpu_usec += cpu_usec;
}

static void add_times_of(struct node_times *t, const struct job *j)
{
	const struct meter *m = find_meter(j);
	const uint64_t counted_usec = m && m->gen == j->copy.gen ? m->cpu_usec : 0;

	for (size_t i = 0; m && i < m->count; i++)
		add_time(t, m->nodes[i].node, m->nodes[i].cpu_usec);
	if (j->usage.cpu_usec > counted_usec)
		add_time(t, j->copy.node, j->usage.cpu_usec - counted_usec);
}

static struct node_times *get_children(struct meter *m)
{
	if (!m->children)
		m->children = calloc(1, sizeof(*m->children));
	return m->children;
}

static void save_if_due(const struct meter *m, struct job *j)
{
	if (clock_usec() - m->saved_usec >
	    (m->has_unsaved_children ? SAVE_CHILDREN_USEC : SAVE_USEC))
		(void)job_write_record(j);
}

void meters_job_ending(struct job *j)
{
	struct job *root = jobs_find(j->d, j->spec->parent);
	struct meter *m = root && !root->spec->detach ? get_meter(root) : NULL;

	if (!m || !get_children(m))
		return;
	add_times_of(m->children, j);
	m->has_unsaved_children = true;
	if (job_is_active(root))
		save_if_due(m, root);
}

void meters_describe_family_end(const struct job *root, Mosix__JobEnded *ended)
{
	static Mosix__NodeTime *pointers[NODES_MAX + 1];
	static struct node_times all;
	const struct meter *m = find_meter(root);

	all.count = 0;
	if (m && m->children)
		all = *m->children;
	for (const struct job *j = jobs_first(root->d); j; j = j->hh.next)
		if (j == root || (j->spec->parent == root->id && !job_has_ended(j)))
			add_times_of(&all, j);
	for (size_t i = 0; i < all.count; i++)
		pointers[i] = &all.list[i];
	ended->node_times = pointers;
	ended->n_node_times = all.count;
}

void meters_job_measured(struct job *j)
{
	struct meter *m = get_meter(j);

	if (!m || m->state != METER_RUNS)
		return;
	advance(m, j, j->usage.rss);
	save_if_due(m, j);
}

void meters_parking_changed(struct job *j)
{
	struct meter *m = find_meter(j);

	if (!m)
		return;
	m->rss = 0;
	m->until_usec = clock_usec();
}

void meters_describe_job(const struct job *j, Mosix__JobRecord *record)
{
	struct meter *m = get_meter(j);
	size_t own_len;

	if (!m)
		return;
	m->has_unsaved_children = false;
	m->saved_usec = clock_usec();
	m->packed.len = 0;
	m->packed.failed = false;
	pack_u64(&m->packed, m->try);
	pack_u32(&m->packed, m->gen);
	pack_u64(&m->packed, m->cpu_usec);
	pack_u64(&m->packed, (uint64_t)m->until_usec);
	for (size_t i = 0; i < m->count; i++)
		sum_pack(&m->packed, &m->nodes[i]);
	own_len = m->packed.len;
	for (size_t i = 0; m->children && i < m->children->count; i++)
		sum_pack(&m->packed, &(struct sum){.node = m->children->list[i].node,
						   .cpu_usec = m->children->list[i].cpu_usec});
	record->has_meter = !m->packed.failed;
	record->meter = (ProtobufCBinaryData){own_len, m->packed.data};
	record->has_child_meter = record->has_meter && m->children;
	if (record->has_child_meter)
		record->child_meter =
			(ProtobufCBinaryData){m->packed.len - own_len, m->packed.data + own_len};
}

void meters_job_loaded(struct job *j, const Mosix__JobRecord *record)
{
	struct unpacker u = {.data = record->meter.data, .len = record->meter.len};
	struct meter *m = get_meter(j);
	struct sum saved, *s;
	uint64_t until_usec;

	if (!m || !u.len)
		return;
	m->try = unpack_u64(&u);
	m->gen = unpack_u32(&u);
	m->cpu_usec = unpack_u64(&u);
	until_usec = unpack_u64(&u);
	/* Otherwise the time is from an earlier boot. */
	if (record->has_born_usec && until_usec < (uint64_t)m->until_usec)
		m->until_usec = (int64_t)until_usec;
	while (sum_unpack(&u, &saved) && (s = get_node(m, j->spec->uid, saved.node)))
		*s = saved;
	u = (struct unpacker){.data = record->child_meter.data, .len = record->child_meter.len};
	while (u.len && sum_unpack(&u, &saved) && get_children(m))
		add_time(m->children, saved.node, saved.cpu_usec);
}

void meters_job_dropped(struct job *j)
{
	struct meter *m = find_meter(j);

	if (!m)
		return;
	HASH_DEL(meters, m);
	free(m->packed.data);
	free(m->children);
	free(m->nodes);
	free(m);
}

uint64_t meter_try(const struct job *j)
{
	const struct meter *m = get_meter(j);

	return m ? m->
	try:
		0;
}

enum meter_state meter_state(const struct job *j)
{
	const struct meter *m = find_meter(j);

	return m ? m->state : METER_RUNS;
}

/* Such a job has one node. If it is lost, its last report ends its time. */
static void count_gpus(struct meter *m, const struct job *j, int64_t reported_usec)
{
	const int64_t until_usec = j->end.lost ? reported_usec : clock_usec();
	const uint32_t gpus = j->spec->queue ? j->spec->queue->gpus : 0;
	struct sum *s = gpus && j->copy.node ? get_node(m, j->spec->uid, j->copy.node) : NULL;

	if (s && until_usec > j->born_usec)
		s->gpu_usec = gpus * (uint64_t)(until_usec - j->born_usec);
}

const struct sum *meter_close(const struct job *j, enum meter_state state, size_t *ret_count)
{
	struct meter *m = get_meter(j);
	const bool was_counted = meter_state(j) != METER_RUNS;

	*ret_count = 0;
	if (!m)
		return NULL;
	m->state = state;
	count_gpus(m, j, m->until_usec);
	/* A job that has ended before its first report has only its peak. */
	advance(m, j, j->end.max_rss);
	for (size_t i = 0; was_counted && i < m->count; i++)
		m->nodes[i] = (struct sum){.uid = j->spec->uid, .node = m->nodes[i].node};
	*ret_count = m->count;
	return m->nodes;
}
