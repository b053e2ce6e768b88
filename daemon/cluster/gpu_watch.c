/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks at the times of /dev once a second; see gpu_watch.h. */
#include "daemon/cluster/gpu_watch.h"

#include <pthread.h>
#include <sys/stat.h>

#include "common/array.h"
#include "common/log.h"
#include "common/net/message.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/second_tick.h"
#include "daemon/cluster/nodes.h"
#include "job/gpus/discovery.h"

#define START_SECONDS 2

static const char *const folders[] = {"/dev", "/dev/dri"};

static struct ev_periodic tick;
static struct timespec changed[ARRAY_SIZE(folders)];
static bool must_look, is_looking;
static pthread_t looker;
static struct gpu_list found; /* the looker's, until it is joined */
static struct gpu_list known; /* as in the description */

static void *look(void *arg)
{
	gpus_discover(&found);
	return arg;
}

static void look_if_due(void)
{
	struct timespec now[ARRAY_SIZE(folders)] = {0};
	struct stat st;

	for (size_t i = 0; i < ARRAY_SIZE(folders); i++)
		if (stat(folders[i], &st) == 0)
			now[i] = st.st_ctim;
	must_look |= memcmp(now, changed, sizeof(now)) != 0;
	memcpy(changed, now, sizeof(now));
	is_looking = must_look && pthread_create(&looker, NULL, look, NULL) == 0;
	must_look &= !is_looking;
}

static void keep_usable(struct gpu_list *l)
{
	size_t kept = 0;

	for (size_t i = 0; i < l->count; i++)
		if (!*l->cards[i].missing)
			l->cards[kept++] = l->cards[i];
	l->count = kept;
}

static int describe(Mosix__NodeInfo *info, struct gpu_list *l)
{
	Mosix__Gpu **list = calloc(l->count + 1, sizeof(Mosix__Gpu *));
	size_t count = 0;

	if (!list)
		return -ENOMEM;
	for (struct gpu *g = l->cards; g < l->cards + l->count; g++) {
		Mosix__Gpu m = MOSIX__GPU__INIT;

		m.slot = g->slot;
		m.model = g->model;
		m.device = g->device;
		list[count] = msg_copy(&m.base);
		count += list[count] != NULL;
	}
	while (info->n_gpus)
		msg_free(info->gpus[--info->n_gpus]);
	free(info->gpus);
	info->gpus = count ? list : NULL;
	info->n_gpus = count;
	if (!count)
		free(list);
	return count == l->count ? 0 : -ENOMEM;
}

/* Returns true if the description has changed. */
static bool take_cards(struct mosixd *d)
{
	is_looking = false;
	keep_usable(&found);
	if (found.count == known.count &&
	    !memcmp(found.cards, known.cards, found.count * sizeof(*found.cards)))
		return false;
	if (describe(d->own_info, &found) == 0)
		known = found;
	else
		must_look = true;
	log_info("This node has %zu usable GPU%s", found.count, found.count == 1 ? "" : "s");
	return true;
}

static void on_tick(struct ev_loop *loop, struct ev_periodic *w, int revents)
{
	if (is_looking && pthread_tryjoin_np(looker, NULL) == 0 && take_cards(w->data))
		nodes_unlink(w->data, "the GPUs have changed");
	if (!is_looking)
		look_if_due();
}

void gpu_watch_start(struct mosixd *d)
{
	struct timespec until;

	look_if_due();
	clock_gettime(CLOCK_REALTIME, &until);
	until.tv_sec += START_SECONDS;
	if (is_looking && pthread_timedjoin_np(looker, NULL, &until) == 0)
		(void)take_cards(d);
	second_tick_start(d->loop, &tick, on_tick, d);
}

void gpu_watch_stop(struct mosixd *d)
{
	ev_periodic_stop(d->loop, &tick);
	if (is_looking)
		pthread_detach(looker);
}

void gpu_watch_look_again(void)
{
	must_look = true;
}
