/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs mosix-admit for each user, and keeps its answers; see admission.h. */
#include "daemon/base/admission.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <uthash.h>

#include "common/array.h"
#include "common/clock.h"
#include "common/hash.h"
#include "common/log.h"
#include "common/net/message.h"
#include "common/rights/file_user.h"
#include "daemon/base/connection.h"
#include "daemon/base/local_socket.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/reaper.h"
#include "daemon/base/spawn.h"

#define VALID_MS 60000
#define RENEW_MS 20000   /* an older answer is renewed when somebody uses it */
#define RETRY_MS 1000    /* after a lookup has failed */
#define PATIENCE_MS 3000 /* a peer link that waits for longer would count as broken */
#define SHORT_PATIENCE_MS 200
#define DOUBTS_MAX 512u
#define USERS_MAX 4096u
#define LOOKUPS_MAX 64u

struct user {
	uint32_t uid;
	struct mosixd *d;
	Mosix__Admission *answer; /* the last one, or NULL */
	uint32_t *doubts;         /* groups; each new one outdates the answer */
	size_t doubt_count;
	/* The last lookup, which runs while @conn is set. */
	bool is_due; /* since @asked_ms; it may still wait for a place */
	struct conn *conn;
	struct process process;
	int64_t asked_ms, renews_ms;
	uint64_t asked_state;
	/* The last lookup that is over. */
	int64_t expires_ms;
	uint64_t state;
	int64_t slow_until_ms; /* it was slow or has failed, so nobody waits for the next one */
	UT_hash_handle hh;
};

static struct user *users;
static unsigned int lookups;
static uint64_t reloads;
static int64_t slow_until_ms; /* a lookup has recently failed, or taken too long */

/* Returns a number that changes with the settings and with the local user database. */
static uint64_t read_state(struct mosixd *d)
{
	static const char *const files[] = {"/etc/passwd", "/etc/shadow", "/etc/group"};
	static unsigned int iteration;
	static uint64_t state;
	struct stat st;

	if (state && iteration == ev_iteration(d->loop))
		return state + reloads;
	iteration = ev_iteration(d->loop);
	state = HASH_START;
	for (size_t i = 0; i < ARRAY_SIZE(files); i++) {
		if (stat(files[i], &st) < 0)
			continue;
		state = hash_more(state, &st.st_ino, sizeof(st.st_ino));
		state = hash_more(state, &st.st_size, sizeof(st.st_size));
		state = hash_more(state, &st.st_ctim, sizeof(st.st_ctim));
	}
	return state + reloads;
}

static void stop_lookup(struct user *u)
{
	lookups -= u->conn != NULL;
	u->conn = conn_free(u->conn);
	process_kill(&u->process);
	(void)reaper_take(u->d->loop, &u->process);
	process_close(&u->process);
}

/* Waits for several users add up on a peer link. */
static void add_delay(int64_t now, int64_t ms)
{
	static int64_t sum_ms, since_ms;

	if (now - since_ms >= VALID_MS) {
		sum_ms = 0;
		since_ms = now;
	}
	sum_ms += MAX(ms, 0);
	if (sum_ms >= PATIENCE_MS)
		slow_until_ms = now + VALID_MS;
}

/* Takes @answer, which is NULL if the lookup has failed. */
static void end_lookup(struct user *u, Mosix__Admission *answer)
{
	const int64_t now = clock_ms();

	stop_lookup(u);
	u->is_due = false;
	if (!answer || now - u->asked_ms > PATIENCE_MS)
		slow_until_ms = u->slow_until_ms = now + VALID_MS;
	add_delay(now, now - u->asked_ms - SHORT_PATIENCE_MS);
	u->state = u->asked_state;
	u->expires_ms = now + (answer ? VALID_MS : RETRY_MS);
	u->renews_ms = now + (answer ? RENEW_MS : RETRY_MS);
	if (!answer)
		return;
	msg_free(u->answer);
	u->answer = answer;
}

static int on_answer(struct conn *conn, struct chan_frame *f)
{
	end_lookup(conn->owner, msg_unpack(&mosix__admission__descriptor, f->body, f->len));
	return 0;
}

static void on_closed(struct conn *conn, int error)
{
	struct user *u = conn->owner;

	log_warn("mosix-admit has not checked the account of user %u", u->uid);
	end_lookup(u, NULL);
}

static void start_lookup(struct user *u)
{
	static const struct conn_ops ops = {.frame = on_answer, .closed = on_closed};
	const struct conf *conf = &u->d->config.conf;
	const char *mode = conf->strict_users ? "strict" : "lenient";
	char uid[16], doubts[DOUBTS_MAX * sizeof("4294967295,")] = "";
	const char *const program = LIBEXECDIR "/mosix-admit";
	const char *const argv[] = {program, uid, mode, conf->allowed_users, doubts, NULL};
	int r;

	snprintf(uid, sizeof(uid), "%u", u->uid);
	for (size_t i = 0, len = 0; i < u->doubt_count; i++)
		len += (size_t)snprintf(doubts + len, sizeof(doubts) - len, "%u,", u->doubts[i]);
	u->asked_state = read_state(u->d) + u->doubt_count;
	r = spawn_connected(u->d, &u->process, (struct spawn){.argv = argv});
	if (r >= 0)
		r = local_conn_new(&u->conn, u->d, r, 0, &ops, u);
	lookups += u->conn != NULL;
	if (r < 0) {
		log_warn("Cannot start mosix-admit for user %u: %s", u->uid, strerror(-r));
		end_lookup(u, NULL);
	}
}

static void user_free(struct user *u)
{
	HASH_DEL(users, u);
	stop_lookup(u);
	msg_free(u->answer);
	free(u->doubts);
	free(u);
}

static struct user *find_user(uint32_t uid)
{
	struct user *u;

	HASH_FIND(hh, users, &uid, sizeof(uid), u);
	return u;
}

/* Returns NULL if memory is short. */
static struct user *get_user(struct mosixd *d, uint32_t uid)
{
	struct user *u = find_user(uid);

	if (u)
		return u;
	u = malloc(sizeof(*u));
	if (!u)
		return NULL;
	/* A user with subordinate IDs can call under thousands of them. */
	if (HASH_COUNT(users) == USERS_MAX)
		user_free(users);
	*u = (struct user){.uid = uid, .d = d, .process = PROCESS_NULL};
	HASH_ADD(hh, users, uid, sizeof(uid), u);
	return u;
}

static bool is_outdated(struct user *u)
{
	return u->state != read_state(u->d) + u->doubt_count || clock_ms() >= u->expires_ms;
}

/* Starts a lookup if one is due. */
static struct user *look_up(struct mosixd *d, uint32_t uid)
{
	struct user *u = get_user(d, uid);

	if (!u || u->conn || (!is_outdated(u) && clock_ms() < u->renews_ms))
		return u;
	if (!u->is_due || lookups < LOOKUPS_MAX)
		u->asked_ms = clock_ms();
	u->is_due = true;
	if (lookups < LOOKUPS_MAX)
		start_lookup(u);
	return u;
}

static bool is_pending(struct user *u)
{
	const int64_t now = clock_ms();

	if (!u || !u->is_due || now < u->slow_until_ms || !is_outdated(u))
		return false;
	if (now - u->asked_ms >= PATIENCE_MS)
		slow_until_ms = now + VALID_MS;
	return now - u->asked_ms < (now < slow_until_ms ? SHORT_PATIENCE_MS : PATIENCE_MS);
}

void admission_doubt_groups(const struct file_user *who)
{
	struct user *u = find_user(who->uid);
	const Mosix__Admission *a = admission_account(who->uid);

	for (size_t i = 0; a && i <= who->group_count && u->doubt_count < DOUBTS_MAX; i++) {
		const uint32_t gid = i ? who->groups[i - 1] : who->gid;

		if (!array_has_id(a->groups, a->n_groups, gid) &&
		    !array_has_id(u->doubts, u->doubt_count, gid))
			(void)ARRAY_APPEND(u->doubts, ARRAY_NO_CAPACITY, u->doubt_count, gid);
	}
}

bool admission_has_lost_group(uint32_t uid, uint32_t gid)
{
	const struct user *u = find_user(uid);
	const Mosix__Admission *a = admission_account(uid);

	if (!a || array_has_id(a->groups, a->n_groups, gid))
		return false;
	/* A user can fill the list with subordinate IDs, and must gain nothing by that. */
	return array_has_id(a->lost_groups, a->n_lost_groups, gid) ||
	       (u->doubt_count == DOUBTS_MAX && !array_has_id(u->doubts, u->doubt_count, gid));
}

bool admission_is_pending(struct mosixd *d, uint32_t uid)
{
	return uid && is_pending(look_up(d, uid));
}

int admission_check(struct mosixd *d, uint32_t uid, bool needs_account, struct err *e)
{
	const struct conf *conf = &d->config.conf;
	const char *node = d->config.own_node.name[0] ? d->config.own_node.name : "this node";
	struct user *u = uid ? look_up(d, uid) : NULL;
	const Mosix__Admission *a = u ? u->answer : NULL;

	if (!a && (!uid || is_pending(u) || (!conf->strict_users && !*conf->allowed_users)))
		return 0;
	if (!a)
		return err_set(e, -EPERM,
			       "%s cannot check the account of user %u, because its user database "
			       "does not answer; try again",
			       node, uid);
	if (a->refusal)
		return err_set(e, -EPERM, "%s takes no jobs of user %u: %s", node, uid, a->refusal);
	if (needs_account && !a->has_gid)
		return err_set(e, -EPERM, "%s takes no jobs of user %u, who has no account there",
			       node, uid);
	return 0;
}

const Mosix__Admission *admission_account(uint32_t uid)
{
	const struct user *u = find_user(uid);

	return u && u->answer && u->answer->has_gid ? u->answer : NULL;
}

void admission_reload(void)
{
	reloads++;
}

void admission_free(void)
{
	while (users)
		user_free(users);
}
