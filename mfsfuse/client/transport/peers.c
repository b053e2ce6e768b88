/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The table of peers in mosix-mfs, with their views, the cluster key, and each peer's thread pools.
 * main.c fills it from the daemon's configuration.
 */
#include "mfsfuse/client/transport/peers.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>

#include "common/clock.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/mfs/disk_marks.h"
#include "common/net/cluster_key.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/base/watchdog_sleep.h"
#include "mfsfuse/wire/start_thread.h"

static pthread_rwlock_t lock = PTHREAD_RWLOCK_INITIALIZER; /* protects the table and the key */
static struct peer *peers[NODE_MAX + 1];
static bool named[NODE_MAX + 1];
static _Atomic uint32_t highest;
static uint8_t key[KEY_SIZE];
static bool have_key;

struct peer *peer_find(uint32_t number)
{
	struct peer *p;

	if (number > NODE_MAX)
		return NULL;
	pthread_rwlock_rdlock(&lock);
	p = peers[number];
	pthread_rwlock_unlock(&lock);
	return p;
}

/* A peer's views are chained behind it and are never removed. */
static struct peer *next_view(const struct peer *p)
{
	struct peer *next;

	pthread_rwlock_rdlock(&lock);
	next = p->next_view;
	pthread_rwlock_unlock(&lock);
	return next;
}

struct peer *peer_after(uint32_t number)
{
	struct peer *p = NULL;

	pthread_rwlock_rdlock(&lock);
	for (uint32_t n = number + 1; n <= highest && !p; n++) {
		if (peers[n] && peers[n]->listed)
			p = peers[n];
	}
	pthread_rwlock_unlock(&lock);
	return p;
}

struct peer *peer_by_name(const char *name)
{
	struct peer *p = NULL;

	pthread_rwlock_rdlock(&lock);
	for (uint32_t n = 1; n <= highest && !p; n++) {
		if (peers[n] && peers[n]->listed && strcmp(peers[n]->name, name) == 0)
			p = peers[n];
	}
	pthread_rwlock_unlock(&lock);
	return p;
}

void peer_name(const struct peer *p, char ret[NODE_NAME_MAX])
{
	pthread_rwlock_rdlock(&lock);
	memcpy(ret, p->name, NODE_NAME_MAX);
	pthread_rwlock_unlock(&lock);
}

bool peer_is_self(struct peer *p)
{
	LOCK_SCOPE(&p->lock);
	return p->self;
}

struct peer *peer_next(const struct peer *p)
{
	struct peer *next = p ? next_view(p) : NULL;

	for (uint32_t n = p ? p->number + 1 : 1; !next && n <= highest; n++)
		next = peer_find(n);
	return next;
}

/* ------------------------------------------------------------------ threads */

/*
 * For each peer and user. A page drop waits for the kernel's write requests, which the FUSE threads
 * receive. It cannot end until the first page is sent, so sending that has its own threads.
 */
static const unsigned int threads_max[TASK_KINDS] = {
	[TASK_DELEG] = 12,    [TASK_PAGES] = 8,  [TASK_FIRST_PAGES] = 8, [TASK_RECOVER] = 1,
	[TASK_QUESTIONS] = 4, [TASK_LOCKS] = 16, [TASK_SIZES] = 8,
};

void peer_work(struct peer *p, enum task_kind kind, uid_t uid, struct task *t)
{
	const int r = workers_add(&p->workers[kind], uid, t, threads_max[kind]);

	if (r < 0)
		log_err("cannot start a thread for node %u: %s", p->number, strerror(-r));
}

/* ------------------------------------------------------------------ configuration */

static struct peer *peer_new(uint32_t number)
{
	struct peer *p = calloc(1, sizeof(*p));

	if (!p)
		return NULL;
	p->number = number;
	p->down_since = (uint64_t)clock_ms();
	pthread_mutex_init(&p->lock, NULL);
	pthread_mutex_init(&p->grants_lock, NULL);
	pthread_cond_init(&p->cond, NULL);
	pthread_cond_init(&p->reopened, NULL);
	p->wake_fd = -1;
	return p;
}

/* Like peer_find(), but creates a missing peer, without an address. */
static struct peer *peer_get(uint32_t number)
{
	struct peer *p = peer_find(number), *new;

	if (p || number == 0 || number > NODE_MAX)
		return p;
	new = peer_new(number);
	if (!new)
		return NULL;
	pthread_rwlock_wrlock(&lock);
	if (!peers[number])
		peers[number] = new;
	p = peers[number];
	if (number > highest)
		highest = number;
	pthread_rwlock_unlock(&lock);
	if (p != new)
		free(new); /* another thread was faster */
	else
		disk_marks_prepare(number);
	return p;
}

static struct peer *find_view(struct peer *p, uint32_t home)
{
	while (p && p->view != home)
		p = next_view(p);
	return p;
}

static void copy_config(struct peer *to, struct peer *p)
{
	LOCK_SCOPE(&p->lock);
	to->addr = p->addr;
	to->self = p->self;
	to->listed = p->listed;
	memcpy(to->name, p->name, sizeof(to->name));
	/* A new view of a dead node must not wait for the whole timeout again. */
	if (!p->stream)
		to->down_since = p->down_since;
}

struct peer *peer_view(struct peer *p, uint32_t home)
{
	struct peer *v = find_view(p, home), *new;

	if (v)
		return v;
	new = peer_new(p->number);
	if (!new)
		return NULL;
	new->view = home;
	pthread_rwlock_wrlock(&lock);
	for (v = p->next_view; v && v->view != home;)
		v = v->next_view;
	if (!v) {
		copy_config(new, p);
		new->next_view = p->next_view;
		p->next_view = new;
	}
	pthread_rwlock_unlock(&lock);
	if (v)
		free(new); /* another thread was faster */
	return v ? v : new;
}

#define VIEW_SHIFT 16

uint32_t peer_record(const struct peer *p)
{
	return p->view << VIEW_SHIFT | p->number;
}

struct peer *peer_by_record(uint32_t record)
{
	struct peer *p = peer_get(record & NODE_MAX);

	return p && record >> VIEW_SHIFT ? peer_view(p, record >> VIEW_SHIFT) : p;
}

static bool is_same_addr(const struct sockaddr_in *a, const struct sockaddr_in *b)
{
	return a->sin_addr.s_addr == b->sin_addr.s_addr && a->sin_port == b->sin_port;
}

static void apply_config(struct peer *p, const struct node_config *c)
{
	LOCK_SCOPE(&p->lock);
	if (p->stream && (p->self != c->self || !is_same_addr(&p->addr, &c->addr)))
		p->broken = true;
	p->addr = c->addr;
	p->self = c->self;
	p->listed = true;
	snprintf(p->name, sizeof(p->name), "%s", c->name);
	peer_kick(p);
}

int peer_configure(const struct node_config *c)
{
	struct peer *p;

	if (c->number == 0 || c->number > NODE_MAX)
		return -EINVAL;
	p = peer_get(c->number);
	if (!p)
		return -ENOMEM;
	pthread_rwlock_wrlock(&lock);
	for (struct peer *v = p; v; v = v->next_view)
		apply_config(v, c);
	named[c->number] = true;
	if (c->self)
		client.self = c->number;
	pthread_rwlock_unlock(&lock);
	return 0;
}

void peers_sweep(void)
{
	pthread_rwlock_wrlock(&lock);
	for (uint32_t n = 1; n <= highest; n++) {
		if (peers[n] && !named[n])
			peers[n]->listed = false;
		named[n] = false;
	}
	pthread_rwlock_unlock(&lock);
}

void peers_set_key(const uint8_t new_key[KEY_SIZE])
{
	pthread_rwlock_wrlock(&lock);
	memcpy(key, new_key, KEY_SIZE);
	have_key = true;
	pthread_rwlock_unlock(&lock);
}

bool peers_key(uint8_t ret[KEY_SIZE])
{
	bool have;

	pthread_rwlock_rdlock(&lock);
	memcpy(ret, key, KEY_SIZE);
	have = have_key;
	pthread_rwlock_unlock(&lock);
	return have;
}

/* ------------------------------------------------------------------ the peer's thread */

static void *(*thread_main)(void *peer);

void peers_on_first_use(void *(*thread)(void *peer))
{
	thread_main = thread;
}

void peer_kick(struct peer *p)
{
	/* If the eventfd is full, the thread will wake up anyway. */
	(void)eventfd_write(p->wake_fd, 1);
}

/* The first call starts the thread, because most nodes of a large cluster are never used. */
static int start_thread(struct peer *p)
{
	int r;

	p->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (p->wake_fd < 0)
		return -errno;
	r = thread_start(thread_main, p, 0);
	if (r < 0)
		p->wake_fd = fd_close(p->wake_fd);
	return r;
}

void peer_want(struct peer *p)
{
	int r = p->wake_fd < 0 ? start_thread(p) : 0;

	if (r < 0)
		log_err("cannot connect to node %u: %s", p->number, strerror(-r));
	p->wanted = true;
	pthread_cond_signal(&p->cond);
	watchdog_kick();
}
