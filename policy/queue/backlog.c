/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The order of the waiting jobs of a home. */
#include "policy/queue/backlog.h"

#include <stdlib.h>

#include "policy/queue/rules.h"
#include "policy/queue/tree.h"
#include "policy/random.h"

#define FILTERS_MAX 1024u /* kinds that one call sets aside, and kinds that it reviews */
#define USE_FORGOTTEN 0.01

struct user {
	struct tree by_uid, by_turn;
	struct tree *jobs;
	struct tree *groups; /* those that are not set aside */
	uint32_t uid;
	int32_t rank; /* of its first group */
	double level; /* log2 of its use, scaled back to time 0: decay does not change the order */
};

/* A kind and its jobs. */
struct group {
	struct kind kind;
	struct tree by_need, by_turn;
	struct tree *jobs;
	struct user *user;
	bool is_aside;
	uint32_t allowed[];
};

struct line_job {
	struct tree in_group, in_user;
	struct group *group;
	uint64_t job;
	int64_t since_ms;
};

struct backlog {
	struct tree *users, *groups;
	struct tree *turns;  /* users who have groups that are not set aside */
	struct tree *aside;  /* groups that no node takes; they must not clog the front */
	uint32_t unreviewed; /* at the end of @aside */
	bool wants_review;
	uint32_t job_count;
	uint64_t last_id;
	struct random random;
	backlog_filter *has_node;
	void *data;
};

#define USER(link, member) TREE_OWNER(link, struct user, member)
#define GROUP(link, member) TREE_OWNER(link, struct group, member)
#define JOB(link, member) TREE_OWNER(link, struct line_job, member)

static int compare_urgency(const struct line_request *a, const struct line_request *b)
{
	if (a->need.rank != b->need.rank)
		return COMPARE(b->need.rank, a->need.rank);
	if (a->need.priority != b->need.priority)
		return COMPARE(b->need.priority, a->need.priority);
	return has_begun(b) - has_begun(a);
}

static int compare_jobs(const struct line_job *a, const struct line_job *b)
{
	const int order = compare_urgency(&a->group->kind.first, &b->group->kind.first);

	if (order)
		return order;
	return a->since_ms != b->since_ms ? COMPARE(a->since_ms, b->since_ms)
					  : COMPARE(a->job, b->job);
}

static int jobs_in_group(const struct tree *a, const struct tree *b)
{
	return compare_jobs(JOB(a, in_group), JOB(b, in_group));
}

static int jobs_in_user(const struct tree *a, const struct tree *b)
{
	return compare_jobs(JOB(a, in_user), JOB(b, in_user));
}

static int groups_by_turn(const struct tree *a, const struct tree *b)
{
	return jobs_in_group(tree_at(GROUP(a, by_turn)->jobs, 0),
			     tree_at(GROUP(b, by_turn)->jobs, 0));
}

static int groups_by_need(const struct tree *x, const struct tree *y)
{
	const struct line_request *a = &GROUP(x, by_need)->kind.first;
	const struct line_request *b = &GROUP(y, by_need)->kind.first;
	const int order = memcmp(&a->need, &b->need, sizeof(a->need));

	if (order)
		return order;
	if (a->resumes != b->resumes)
		return a->resumes - b->resumes;
	if (a->needs_home_cpu != b->needs_home_cpu)
		return a->needs_home_cpu - b->needs_home_cpu;
	if (a->further_nodes != b->further_nodes)
		return COMPARE(a->further_nodes, b->further_nodes);
	if (a->held_count != b->held_count)
		return COMPARE(a->held_count, b->held_count);
	if (a->held_count && a->job != b->job)
		return COMPARE(a->job, b->job);
	if (!a->allowed || !b->allowed)
		return !a->allowed - !b->allowed;
	if (a->allowed_count != b->allowed_count)
		return COMPARE(a->allowed_count, b->allowed_count);
	return memcmp(a->allowed, b->allowed, a->allowed_count * sizeof(*a->allowed));
}

static int users_by_uid(const struct tree *a, const struct tree *b)
{
	return COMPARE(USER(a, by_uid)->uid, USER(b, by_uid)->uid);
}

static int users_by_turn(const struct tree *x, const struct tree *y)
{
	const struct user *a = USER(x, by_turn), *b = USER(y, by_turn);

	if (a->rank != b->rank)
		return COMPARE(b->rank, a->rank);
	return a->level != b->level ? COMPARE(a->level, b->level) : COMPARE(a->uid, b->uid);
}

/* Whatever changes the place of a user or a group happens between its unlist and its list. */
static void unlist_user(struct backlog *b, struct user *u)
{
	if (u->groups)
		tree_remove(&b->turns, &u->by_turn, users_by_turn);
}

static void list_user(struct backlog *b, struct user *u)
{
	if (!u->groups)
		return;
	u->rank = GROUP(tree_at(u->groups, 0), by_turn)->kind.first.need.rank;
	tree_add(&b->turns, &u->by_turn, users_by_turn);
}

static void unlist_group(struct backlog *b, struct group *g)
{
	unlist_user(b, g->user);
	if (g->jobs)
		tree_remove(g->is_aside ? &b->aside : &g->user->groups, &g->by_turn,
			    groups_by_turn);
}

static void list_group(struct backlog *b, struct group *g, bool is_aside)
{
	if (g->jobs) {
		const struct line_job *first = JOB(tree_at(g->jobs, 0), in_group);

		if (g->kind.first.job != first->job)
			g->kind.changes = g->kind.gathered_s = 0;
		g->kind.first.job = first->job;
		g->kind.first.since_ms = first->since_ms;
		g->kind.count = tree_size(g->jobs);
		g->is_aside = is_aside;
		tree_add(is_aside ? &b->aside : &g->user->groups, &g->by_turn, groups_by_turn);
	}
	list_user(b, g->user);
}

static struct user *get_user(struct backlog *b, uint32_t uid)
{
	const struct user key = {.uid = uid, .level = -HUGE_VAL};
	struct tree *found = tree_find(b->users, &key.by_uid, users_by_uid);
	struct user *u;

	if (found)
		return USER(found, by_uid);
	u = malloc(sizeof(*u));
	if (!u)
		return NULL;
	*u = key;
	u->by_uid.weight = u->by_turn.weight = (uint32_t)random_next(&b->random);
	tree_add(&b->users, &u->by_uid, users_by_uid);
	return u;
}

static struct group *get_group(struct backlog *b, const struct line_request *rq)
{
	const struct group key = {.kind.first = *rq, .user = get_user(b, rq->need.uid)};
	const size_t bytes = rq->allowed ? rq->allowed_count * sizeof(*rq->allowed) : 0;
	struct tree *found = tree_find(b->groups, &key.by_need, groups_by_need);
	struct group *g;

	if (found)
		return GROUP(found, by_need);
	if (!key.user)
		return NULL;
	g = malloc(sizeof(*g) + bytes);
	if (!g)
		return NULL;
	*g = key;
	g->kind.id = ++b->last_id;
	if (rq->allowed)
		g->kind.first.allowed = memcpy(g->allowed, rq->allowed, bytes);
	g->by_need.weight = g->by_turn.weight = (uint32_t)random_next(&b->random);
	tree_add(&b->groups, &g->by_need, groups_by_need);
	return g;
}

struct backlog *backlog_new(uint64_t seed, backlog_filter *has_node, void *data)
{
	struct backlog *b = calloc(1, sizeof(*b));

	if (!b)
		return NULL;
	random_seed(&b->random, seed);
	b->has_node = has_node;
	b->data = data;
	return b;
}

static void drop_user(struct backlog *b, struct user *u)
{
	while (u->jobs)
		backlog_remove(b, JOB(u->jobs, in_user));
	tree_remove(&b->users, &u->by_uid, users_by_uid);
	free(u);
}

void backlog_free(struct backlog *b)
{
	while (b && b->users)
		drop_user(b, USER(b->users, by_uid));
	free(b);
}

struct line_job *backlog_add(struct backlog *b, const struct line_request *rq)
{
	struct line_job *j = malloc(sizeof(*j));
	struct group *g;

	if (!j)
		return NULL;
	g = get_group(b, rq);
	if (!g) {
		free(j);
		return NULL;
	}
	*j = (struct line_job){.group = g, .job = rq->job, .since_ms = rq->since_ms};
	j->in_group.weight = j->in_user.weight = (uint32_t)random_next(&b->random);
	unlist_group(b, g);
	tree_add(&g->jobs, &j->in_group, jobs_in_group);
	tree_add(&g->user->jobs, &j->in_user, jobs_in_user);
	list_group(b, g, false);
	b->job_count++;
	return j;
}

void backlog_remove(struct backlog *b, struct line_job *j)
{
	struct group *g = j->group;

	unlist_group(b, g);
	tree_remove(&g->jobs, &j->in_group, jobs_in_group);
	tree_remove(&g->user->jobs, &j->in_user, jobs_in_user);
	list_group(b, g, false);
	b->job_count--;
	free(j);
	if (g->jobs)
		return;
	tree_remove(&b->groups, &g->by_need, groups_by_need);
	free(g);
}

const struct kind *backlog_kind(const struct line_job *j)
{
	return &j->group->kind;
}

bool backlog_is_first(const struct line_job *j)
{
	return j->job == j->group->kind.first.job;
}

struct line_place backlog_place(const struct backlog *b, const struct line_job *j)
{
	struct tree *jobs = j->group->user->jobs;
	struct line_place place = {
		.ahead = tree_count_before(jobs, &j->in_user, jobs_in_user),
		.other_jobs = b->job_count - tree_size(jobs),
	};

	if (place.ahead)
		place.first_ahead = JOB(tree_at(jobs, 0), in_user)->job;
	return place;
}

static double use_of(const struct user *u, int64_t now_ms)
{
	return exp2(u->level - (double)now_ms / USE_HALF_LIFE_MS);
}

double backlog_use(const struct kind *k, int64_t now_ms)
{
	return use_of(GROUP(k, kind)->user, now_ms);
}

void backlog_note_use(struct backlog *b, int64_t now_ms, uint32_t uid, double cpu_seconds)
{
	struct user *u = get_user(b, uid);

	if (!u || !(cpu_seconds > 0))
		return;
	unlist_user(b, u);
	u->level = log2(fmin(use_of(u, now_ms) + cpu_seconds, USE_MAX)) +
		   (double)now_ms / USE_HALF_LIFE_MS;
	list_user(b, u);

	/* One random check for each note keeps former users from piling up. */
	u = USER(tree_at(b->users, random_below(&b->random, tree_size(b->users))), by_uid);
	if (!u->jobs && use_of(u, now_ms) < USE_FORGOTTEN)
		drop_user(b, u);
}

void backlog_review(struct backlog *b)
{
	b->wants_review = true;
}

static void review_some(struct backlog *b)
{
	if (!b->unreviewed && b->wants_review) {
		b->unreviewed = UINT32_MAX;
		b->wants_review = false;
	}
	b->unreviewed = MIN(b->unreviewed, tree_size(b->aside));
	for (uint32_t i = 0; i < FILTERS_MAX && b->unreviewed; i++, b->unreviewed--) {
		struct group *g =
			GROUP(tree_at(b->aside, tree_size(b->aside) - b->unreviewed), by_turn);

		if (b->has_node(b->data, &g->kind)) {
			unlist_group(b, g);
			list_group(b, g, false);
		}
	}
}

/* Returns the kind at @depth of @u, or NULL. Sets aside up to *@budget kinds that have no node. */
static struct kind *kind_at(struct backlog *b, struct user *u, uint32_t depth, uint32_t *budget)
{
	while (depth < tree_size(u->groups)) {
		struct group *g = GROUP(tree_at(u->groups, depth), by_turn);

		if (b->has_node(b->data, &g->kind))
			return &g->kind;
		if (!*budget)
			break;
		--*budget;
		unlist_group(b, g);
		list_group(b, g, true);
		if (b->unreviewed)
			b->unreviewed++;
	}
	return NULL;
}

size_t backlog_front(struct backlog *b, struct kind *ret[FRONT_MAX], uint32_t ret_users[FRONT_MAX])
{
	struct user *users[FRONT_MAX];
	uint32_t user_count, budget = FILTERS_MAX;
	size_t count = 0;

	review_some(b);
	user_count = MIN(tree_size(b->turns), FRONT_MAX);
	for (uint32_t i = 0; i < user_count; i++)
		users[i] = USER(tree_at(b->turns, i), by_turn);
	for (uint32_t depth = 0, left = user_count; left && count < FRONT_MAX; depth++) {
		for (uint32_t i = 0; i < user_count && count < FRONT_MAX; i++) {
			if (!users[i])
				continue;
			ret[count] = kind_at(b, users[i], depth, &budget);
			if (ret[count]) {
				ret_users[count++] = i;
			} else {
				users[i] = NULL;
				left--;
			}
		}
	}
	return count;
}
