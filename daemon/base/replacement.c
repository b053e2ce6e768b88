/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Schedules the attempts to replace outdated helpers (replacement.h). */
#include "daemon/base/replacement.h"

#include <stdio.h>
#include <string.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/log.h"
#include "common/system/cgroup.h"
#include "common/system/proc.h"
#include "daemon/base/mosixd.h"

/* An attempt can hold up the helper's work for a moment, so they become rarer. */
#define FIRST_SECONDS 1.0
#define MAX_SECONDS TEST_NUMBER("replacement/seconds", 30)
#define NAME_BYTES 15 /* the kernel cuts the name of a process */

static struct replacement *replacements;

static void try_now(struct replacement *r)
{
	const double longest = MAX_SECONDS;
	const double pause = r->attempts ? 2 * r->timer.repeat : FIRST_SECONDS;

	if (!ev_is_active(&r->timer))
		log_info("%s runs old code; replacing it", r->name);
	r->timer.repeat = pause < longest ? pause : longest;
	ev_timer_again(r->d->loop, &r->timer);
	r->attempt(r);
	r->attempts++;
}

static void finish(struct replacement *r)
{
	if (ev_is_active(&r->timer))
		log_info("%s no longer runs old code", r->name);
	ev_timer_stop(r->d->loop, &r->timer);
	r->attempts = 0;
	r->reason[0] = '\0';
}

static void try_if_needed(struct replacement *r)
{
	if (r->is_needed(r))
		try_now(r);
	else
		finish(r);
}

static void on_timer(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	try_if_needed(w->data);
}

void replacement_add(struct replacement *r)
{
	timer_init(&r->timer, on_timer, r);
	LL_APPEND(replacements, r);
}

void replacement_remove(struct replacement *r)
{
	ev_timer_stop(r->d->loop, &r->timer);
	LL_DELETE(replacements, r);
}

void replacement_check(struct replacement *r)
{
	if (!r->is_needed(r))
		finish(r);
	else if (!ev_is_active(&r->timer))
		try_now(r);
}

void replacement_postpone(struct replacement *r, const char *reason)
{
	/* The reason may name another file each time, so only the first is logged. */
	if (!r->reason[0])
		log_warn("%s keeps running old code because %s; mosixd will replace it as soon as "
			 "that is safe",
			 r->name, reason);
	snprintf(r->reason, sizeof(r->reason), "%s", reason);
}

void replacements_hurry(void)
{
	for (struct replacement *r = replacements; r; r = r->next) {
		r->attempts = 0;
		try_if_needed(r);
	}
}

const char *replacement_reason(const char *name)
{
	for (const struct replacement *r = replacements; r; r = r->next)
		if (!strcmp(r->name, name))
			return r->reason;
	return "";
}

static bool has_name(pid_t pid, const char *name)
{
	_cleanup_free_ char *text = NULL;
	char line[NAME_BYTES + 2];

	snprintf(line, sizeof(line), "%.*s\n", NAME_BYTES, name);
	return proc_read(pid, "comm", &text) == 0 && !strcmp(text, line);
}

pid_t helper_find(const struct mosixd *d, const char *name)
{
	char cgroup[CGROUP_PATH_MAX + 16];
	_cleanup_free_ pid_t *pids = NULL;
	int room, count;

	snprintf(cgroup, sizeof(cgroup), "%s/guests", d->cgroup);
	room = cgroup_pids(cgroup, NULL, 0) + 64;
	pids = room > 0 ? calloc((size_t)room, sizeof(*pids)) : NULL;
	count = pids ? cgroup_pids(cgroup, pids, room) : 0;
	for (int i = 0; i < count && i < room; i++)
		if (has_name(pids[i], name))
			return pids[i];
	return 0;
}
