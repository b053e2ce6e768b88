/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Builds the replies to "mosixctl status", "nodes" and "ps". See report.h. */
#include "daemon/api/report.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "ckpt/process/cpu_features.h"
#include "common/cleanup.h"
#include "common/job_id.h"
#include "daemon/api/load_history.h"
#include "daemon/api/requests.h"
#include "daemon/base/clients.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/advertised_load.h"
#include "daemon/cluster/gossip/gossip_io.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/copies.h"
#include "daemon/copies/usage.h"
#include "daemon/home/ended/end.h"
#include "daemon/home/family.h"
#include "daemon/home/jobs.h"
#include "daemon/queue/commands.h"
#include "daemon/sample/sample.h"

void report_status(struct mosixd *d, const struct requester *who)
{
	Mosix__Reply m = MOSIX__REPLY__INIT;
	unsigned int up = 0, all = 0;
	char text[ERR_MAX];
	struct node *n;

	for (n = nodes_first(d); n; n = n->hh.next) {
		all += node_is_listed(n);
		up += node_is_reachable(n);
	}
	snprintf(text, sizeof(text), "%s is node %u; %u of %u nodes are up; %u jobs, %u guests%s%s",
		 node_title(d, d->config.self), d->config.self, up, all, jobs_count(d),
		 copies_count_foreign(d),
		 d->own_info->criu_problem && d->own_info->criu_problem[0] ? "; no moves: " : "",
		 d->own_info->criu_problem ? d->own_info->criu_problem : "");
	m.has_uptime = true;
	m.uptime = (uint64_t)(clock_usec() - d->started_usec) / 1000000;
	m.version = d->own_info->version;
	m.text = text;
	request_answer(d, who, &m);
}

/* ------------------------------------------------------------------ nodes */

enum gossip_state report_state(const struct node *n)
{
	enum gossip_state s = gossip_io_state(n, NULL);

	/* A link proves that a node is alive even if gossip datagrams do not get through. */
	return s == GOSSIP_UNKNOWN && node_is_reachable(n) ? GOSSIP_ALIVE : s;
}

bool report_age(const struct node *n, uint32_t *ret)
{
	struct node_facts f;

	if (n->self || !gossip_io_facts(n, &f))
		return false;
	*ret = f.age_ms;
	return true;
}

struct node_row {
	Mosix__NodeRow row;
	Mosix__NodeInfo info;
	Mosix__Load load;
	char address[INET_ADDRSTRLEN];
};

static void fill_node(struct node_row *w, struct node *n)
{
	const Mosix__NodeInfo *info = node_info(n);
	struct node_facts facts;
	bool known = gossip_io_facts(n, &facts);

	mosix__node_row__init(&w->row);
	w->row.has_node = w->row.has_up = w->row.has_self = true;
	w->row.node = n->number;
	w->row.name = n->name;
	w->row.address = w->address;
	inet_ntop(AF_INET, &n->addr, w->address, sizeof(w->address));
	w->row.up = node_is_reachable(n);
	w->row.self = n->self;
	w->row.has_is_refused = w->row.is_refused = node_is_refused(n);
	w->row.version = (char *)node_version(n);
	if (info) {
		w->info = *info;
		w->row.info = &w->info;
	}
	mosix__load__init(&w->load);
	if (n->self)
		advertised_load_fill(n->d, 0, &w->load);
	else if (known)
		load_from_facts(&facts, &w->load);
	else
		load_copy(&w->load, &n->load);
	if (n->peer)
		load_copy_queue(&w->load, &n->load);
	/* A link tells of a drain at once, so a script sees the effect of its last command. */
	if (n->peer && n->load_usec)
		w->load.flags = (w->load.flags & ~(uint32_t)NODE_DRAINING) |
				(n->load.flags & NODE_DRAINING);
	if (known || w->row.up)
		w->row.load = &w->load;
	(void)gossip_io_state(n, &w->row.incarnation);
	w->row.has_incarnation = w->row.incarnation != 0;
	w->row.state = (char *)gossip_state_name(report_state(n));
	w->row.has_age_ms = report_age(n, &w->row.age_ms);
	if (n->link_problem[0])
		w->row.problem = n->link_problem;
	else if (info && info->criu_problem && info->criu_problem[0])
		w->row.problem = info->criu_problem;
}

struct cpu_classes {
	uint32_t list[CPU_CLASSES_MAX];
	size_t count;
};

/* A CPU has a hundred flags, so only the first node of each class keeps them. */
static void drop_repeated_flags(struct node_row *w, struct cpu_classes *seen)
{
	bool is_new = w->row.load && w->info.n_cpu_flags && seen->count < CPU_CLASSES_MAX;

	for (size_t i = 0; is_new && i < seen->count; i++)
		is_new = seen->list[i] != w->load.cpu_class;
	if (is_new)
		seen->list[seen->count++] = w->load.cpu_class;
	else
		w->info.n_cpu_flags = 0;
}

static int compare_node_numbers(struct node *a, struct node *b)
{
	return a->number < b->number ? -1 : a->number > b->number;
}

void report_nodes(struct mosixd *d, const struct requester *who, bool with_history)
{
	unsigned int count = nodes_count(d), used = 0;
	_cleanup_free_ struct node_row *rows = calloc(count, sizeof(*rows));
	_cleanup_free_ Mosix__NodeRow **list = calloc(count, sizeof(*list));
	Mosix__Reply m = MOSIX__REPLY__INIT;
	struct cpu_classes classes = {0};
	struct node *n;

	if (!rows || !list) {
		request_fail(d, who, ENOMEM, "Out of memory");
		return;
	}
	nodes_sort(d, compare_node_numbers);
	for (n = nodes_first(d); n && used < REPORT_ROWS_MAX; n = n->hh.next) {
		if (!node_is_listed(n))
			continue;
		fill_node(&rows[used], n);
		drop_repeated_flags(&rows[used], &classes);
		if (with_history)
			rows[used].row.history = load_history_of(n->number);
		list[used] = &rows[used].row;
		used++;
	}
	m.n_nodes = used;
	m.nodes = list;
	request_answer(d, who, &m);
}

/* ------------------------------------------------------------------ jobs */

struct job_rows {
	Mosix__JobRow *rows;
	Mosix__JobRow **list;
	unsigned int count, max;
	uint32_t uid;
	bool all, tree;
	uint64_t inside; /* the root of the requester's family; 0 = none */
};

static Mosix__JobRow *next_row(struct job_rows *rs, uint64_t id)
{
	Mosix__JobRow *row;

	if (rs->count == rs->max)
		return NULL;
	row = &rs->rows[rs->count];
	rs->list[rs->count++] = row;
	mosix__job_row__init(row);
	row->has_job = row->has_pid = row->has_uid = row->has_home = row->has_node = true;
	row->has_cpu_usec = row->has_rss = row->has_moves = row->has_started = true;
	row->has_lock = row->has_start_node = true;
	row->job = id;
	row->home = jobid_home(id);
	return row;
}

static const char *job_state_name(const struct job *j)
{
	if (j->life.is_killed)
		return "killed";
	if (job_awaits_deputy(j))
		return "ending";
	if (job_is_parked(j))
		return "parked";
	if (j->checkpoints.awaits_user)
		return "stalled";
	if (job_is_moving(j))
		return "moving";
	if (job_is_sought(j) || !node_is_reachable(nodes_find(j->d, j->copy.node)))
		return "unreachable";
	if (job_is_starting(j) || job_looks_unstarted(j))
		return "starting";
	if (job_is_frozen(j, JOB_HELD))
		return "frozen";
	return job_is_frozen(j, LIFE_STOPPED) ? "stopped" : "running";
}

/* Adds the job's resource usage, as last reported by the node where it runs. */
static void add_job_usage(Mosix__JobRow *row, const struct job *j)
{
	const struct node *n = nodes_find(j->d, j->copy.node);
	const Mosix__NodeInfo *info = n ? node_info(n) : NULL;

	row->has_demand = row->has_used = row->has_processes = true;
	row->demand = j->usage.demand;
	row->used = j->usage.used;
	row->processes = j->usage.processes;
	row->has_net_bytes = row->has_net_rate = true;
	row->net_bytes = j->usage.earlier_net_bytes + j->usage.net_bytes;
	row->net_rate = j->usage.net_rate;
	if (!info)
		return;
	row->has_memory_total = true;
	row->memory_total =
		!n->self && n->load.has_memory_total ? n->load.memory_total : info->memory;
}

static uint64_t root_of(const struct job *j)
{
	return j->spec->parent ? j->spec->parent : j->id;
}

/* A family has its own PIDs, and sees no process of other jobs. */
static pid_t visible_pid(const struct job_rows *rs, const struct job *j)
{
	if (!rs->inside)
		return j->deputy.pid;
	return root_of(j) == rs->inside ? (pid_t)j->spec->pid : 0;
}

static void add_job(struct job_rows *rs, struct job *j)
{
	Mosix__JobRow *row = next_row(rs, j->id);

	if (!row)
		return;
	row->pid = visible_pid(rs, j);
	row->uid = j->spec->uid;
	row->node = job_is_parked(j) ? 0 : j->copy.node;
	row->state = (char *)job_state_name(j);
	row->cpu_usec = j->usage.earlier_cpu_usec + j->usage.cpu_usec;
	row->rss = j->usage.rss;
	row->moves = j->move.count;
	row->name = j->spec->name;
	row->command = j->command;
	row->started = j->start_time;
	row->lock = j->spec->lock;
	row->start_node = j->start_node;
	row->has_frozen = true;
	row->frozen = job_is_frozen(j, JOB_HELD_BY_USER);
	row->has_spread = row->spread = j->spec->spread;
	row->has_parent = j->spec->parent != 0;
	row->parent = j->spec->parent;
	row->has_cwd = j->spec->has_cwd;
	row->cwd = j->spec->cwd;
	row->network = j->spec->network;
	row->has_weight = row->network && row->network->service;
	row->weight = j->network.weight;
	row->queue = j->spec->queue;
	row->has_memory_hint = j->spec->has_memory_hint;
	row->memory_hint = j->spec->memory_hint;
	row->has_time_limit = j->spec->has_time_limit;
	row->time_limit = j->spec->time_limit;
	row->has_saved = j->checkpoints.saved_usec != 0;
	row->saved =
		j->start_time + (uint64_t)((j->checkpoints.saved_usec - j->born_usec) / 1000000);
	row->save_problem = j->checkpoints.problem;
	add_job_usage(row, j);
}

static void sum_into_root(Mosix__JobRow *root, const struct job *child)
{
	root->cpu_usec += child->usage.earlier_cpu_usec + child->usage.cpu_usec;
	root->rss += child->usage.rss;
	root->demand += child->usage.demand;
	root->used += child->usage.used;
	root->processes += child->usage.processes;
	root->net_bytes += child->usage.earlier_net_bytes + child->usage.net_bytes;
	root->net_rate += child->usage.net_rate;
}

static bool is_listed(const struct job_rows *rs, const struct job *j)
{
	return !job_has_result(j) && (rs->all || j->spec->uid == rs->uid);
}

struct root_row {
	Mosix__JobRow *row;
	UT_hash_handle hh;
};

/* Adds the children to @rs, which holds their roots already. Returns 0 or -ENOMEM. */
static int add_children(struct job_rows *rs, struct mosixd *d)
{
	_cleanup_free_ struct root_row *entries = calloc(rs->count + 1, sizeof(*entries));
	struct root_row *roots = NULL, *root;

	if (!entries)
		return -ENOMEM;
	for (unsigned int i = 0; i < rs->count; i++) {
		root = &entries[i];
		root->row = rs->list[i];
		if (root->row->spread)
			HASH_ADD_KEYPTR(hh, roots, &root->row->job, sizeof(uint64_t), root);
	}
	for (struct job *j = jobs_first(d); j; j = j->hh.next) {
		if (!j->spec->parent || !is_listed(rs, j))
			continue;
		HASH_FIND(hh, roots, &j->spec->parent, sizeof(uint64_t), root);
		if (root) {
			root->row->has_children = true;
			root->row->children++;
		}
		/* A child on an unreachable node can outlast its root, and must stay visible. */
		if (!root || rs->tree || j->spec->parent == rs->inside)
			add_job(rs, j);
		else
			sum_into_root(root->row, j);
	}
	HASH_CLEAR(hh, roots);
	return 0;
}

static const char *copy_state_name(const struct copy *c)
{
	switch (c->state) {
	case MOSIX__GUEST_STATE__GUEST_STARTING:
		return "starting";
	case MOSIX__GUEST_STATE__GUEST_RUNNING:
		if (c->settings.frozen || c->awaits_memory)
			return "frozen";
		return c->stopped ? "stopped" : "running";
	case MOSIX__GUEST_STATE__GUEST_DUMPING:
	case MOSIX__GUEST_STATE__GUEST_DUMPED:
	case MOSIX__GUEST_STATE__GUEST_RESTORING:
	case MOSIX__GUEST_STATE__GUEST_READY:
		return "moving";
	case MOSIX__GUEST_STATE__GUEST_ENDED:
	case _MOSIX__GUEST_STATE_IS_INT_SIZE:
		break;
	}
	return "ended";
}

static void add_copy_usage(Mosix__JobRow *row, struct copy *c)
{
	struct job_facts f;

	copy_usage_facts(c, &f);
	row->has_demand = row->has_used = row->has_memory_total = true;
	row->demand = f.demand;
	row->used = f.used;
	row->has_net_bytes = row->has_net_rate = true;
	row->net_bytes = copy_usage_net_bytes(c);
	row->net_rate = (uint64_t)f.net_rate << 10;
	row->memory_total = (uint64_t)sample_facts(c->d)->mem_total << 20;
}

static void add_copy(struct job_rows *rs, struct copy *c)
{
	Mosix__JobRow *row = next_row(rs, c->key.job);

	if (!row)
		return;
	row->uid = c->uid;
	row->node = c->d->config.self;
	row->state = (char *)copy_state_name(c);
	row->cpu_usec = c->cpu_usec;
	row->rss = c->rss;
	row->name = c->name;
	row->command = c->command;
	row->started = c->start_time;
	row->has_frozen = true;
	row->frozen = c->settings.frozen;
	row->lock = c->settings.lock;
	add_copy_usage(row, c);
}

static uint64_t requester_root(struct mosixd *d, const struct requester *who)
{
	const struct client *c = clients_find(d, who->client_serial);

	return c ? family_root_of(d, c->inside) : 0;
}

void report_jobs(struct mosixd *d, const struct requester *who, bool all, bool tree, uint64_t from)
{
	const unsigned int max = jobs_count(d) + copies_count(d);
	_cleanup_free_ Mosix__JobRow *rows = calloc(max + 1, sizeof(*rows));
	_cleanup_free_ Mosix__JobRow **list = calloc(max + 1, sizeof(*list));
	struct job_rows rs = {
		.rows = rows,
		.list = list,
		.max = max,
		.uid = who->uid,
		.all = all,
		.tree = tree,
		.inside = requester_root(d, who),
	};
	Mosix__Reply m = MOSIX__REPLY__INIT;

	if (!rows || !list) {
		request_fail(d, who, ENOMEM, "Out of memory");
		return;
	}
	for (struct job *j = jobs_first(d); j; j = j->hh.next)
		if (!j->spec->parent && is_listed(&rs, j))
			add_job(&rs, j);
	for (struct copy *c = copies_first(d); c; c = c->hh.next)
		if (jobid_home(c->key.job) != d->config.self && !c->discarded &&
		    (all || c->uid == who->uid))
			add_copy(&rs, c);
	if (add_children(&rs, d) < 0) {
		request_fail(d, who, ENOMEM, "Out of memory");
		return;
	}
	for (const struct job *j = jobs_first(d); j && !all; j = j->hh.next)
		m.hides_jobs |= j->spec->uid != who->uid && !job_has_result(j);
	for (const struct copy *c = copies_first(d); c && !all; c = c->hh.next)
		m.hides_jobs |= c->uid != who->uid && copy_holds_room(c);
	queue_announce(d, who, all, &m);
	m.has_hides_jobs = m.hides_jobs;
	m.n_jobs = rs.count;
	m.jobs = list;
	request_answer_jobs(d, who, &m, from);
}
