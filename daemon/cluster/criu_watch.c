/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks at criu's file once a second, and asks a new criu for its version (criu_watch.h). */
#include "daemon/cluster/criu_watch.h"

#include <errno.h>
#include <pthread.h>
#include <string.h>
#include <sys/stat.h>

#include "ckpt/criu/criu_usable.h"
#include "common/log.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/second_tick.h"
#include "daemon/cluster/node_info.h"
#include "daemon/cluster/nodes.h"

#define RETRY_TICKS 5

/* Identifies the contents of a file; all zero if there is none. */
struct stamp {
	uint64_t dev, ino;
	struct timespec changed;
};

static struct ev_periodic tick;
static struct stamp known[CRIU_PATH_COUNT];
static bool must_ask, is_asking, has_ticked;
static unsigned int silent_ticks; /* for which criu has not run */
static pthread_t asker;
/* The asker's, until it is joined. */
static uint32_t answer;
static int result;

static void look_at_files(void)
{
	struct stamp now[CRIU_PATH_COUNT] = {0};
	struct stat st;

	for (size_t i = 0; i < CRIU_PATH_COUNT; i++)
		if (stat(criu_paths[i], &st) == 0)
			now[i] = (struct stamp){st.st_dev, st.st_ino, st.st_ctim};
	must_ask |= memcmp(now, known, sizeof(now)) != 0;
	memcpy(known, now, sizeof(now));
}

static bool is_installed(void)
{
	for (size_t i = 0; i < CRIU_PATH_COUNT; i++)
		if (known[i].ino)
			return true;
	return false;
}

static void *ask_criu(void *arg)
{
	answer = 0;
	result = criu_version(&answer);
	return arg;
}

static void take_answer(struct mosixd *d)
{
	/* An overloaded node may be unable to ask, which says nothing about criu. */
	const bool unknown = result < 0 && result != -ENOENT && result != -EPROTO;
	const int r = unknown ? result : node_info_set_criu(d->own_info, answer);

	must_ask |= r < 0;
	if (r <= 0)
		return;
	if (d->own_info->criu_problem)
		log_warn("Jobs cannot move to or from this node: %s", d->own_info->criu_problem);
	else
		log_info("This node has criu %u.%u.%u now", answer / 10000, answer / 100 % 100,
			 answer % 100);
	nodes_unlink(d, "criu has changed");
}

static void on_tick(struct ev_loop *loop, struct ev_periodic *w, int revents)
{
	const struct mosixd *d = w->data;

	/* On a busy boot, criu may have been too slow for the question at the daemon's start. */
	must_ask |= !has_ticked && !d->own_info->criu_version;
	has_ticked = true;
	if (is_asking) {
		if (pthread_tryjoin_np(asker, NULL) != 0)
			return;
		is_asking = false;
		take_answer(w->data);
	}
	look_at_files();
	/* A package manager may install criu before its libraries. */
	if (!d->own_info->criu_version && is_installed())
		must_ask |= ++silent_ticks % RETRY_TICKS == 0;
	if (must_ask && pthread_create(&asker, NULL, ask_criu, NULL) == 0) {
		is_asking = true;
		must_ask = false;
	}
}

void criu_watch_start(struct mosixd *d)
{
	look_at_files();
	must_ask = false;
	second_tick_start(d->loop, &tick, on_tick, d);
}

void criu_watch_stop(struct mosixd *d)
{
	ev_periodic_stop(d->loop, &tick);
	if (is_asking)
		pthread_detach(asker);
}

void criu_watch_ask_again(void)
{
	must_ask = true;
}
