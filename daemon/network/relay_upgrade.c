/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Implements relay_upgrade.h. The first version of the relay ignores the request to exit. The
 * daemon kills that one, when nothing that it can see from outside speaks against it.
 */
#include "daemon/network/relay_upgrade.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/net/job_address.h"
#include "common/system/old_code.h"
#include "common/system/proc.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/replacement.h"
#include "daemon/copies/copies.h"

#define NAME "mosix-relay"
#define REASON "a job is moving, or has connections that are still closing"
/* For so long the relay remembers a silent connection that a job has left on its last node. */
#define CLOSING_SECONDS TEST_NUMBER("relay/closing-seconds", 150)

static struct replacement replacement;
static void (*ask_relay)(struct mosixd *d);
static bool asked, answered; /* on the present connection */

/* Counts the network devices of copies that the process holds. */
static unsigned int count_devices(pid_t pid)
{
	_cleanup_(proc_fds_done) struct proc_fds fds = {0};
	unsigned int count = 0;

	(void)proc_fds_open(&fds, pid);
	while (proc_fds_next(&fds)) {
		_cleanup_free_ char *info = NULL;
		char name[32];

		snprintf(name, sizeof(name), "fdinfo/%d", fds.number);
		if (proc_fds_is(&fds, "/dev/net/tun") && proc_read(pid, name, &info) == 0)
			count += !strstr(info, "iff:\t" GATEWAY_DEVICE "\n");
	}
	return count;
}

static bool has_just_arrived(const struct copy *c)
{
	const int64_t now = clock_read_nsec(CLOCK_BOOTTIME) / 1000000000;
	struct proc_stat st;

	return c->key.gen > 1 && proc_stat(c->init_pid, &st) == 0 &&
	       now - (int64_t)st.start / sysconf(_SC_CLK_TCK) < CLOSING_SECONDS;
}

static bool is_safe_to_kill(struct mosixd *d, pid_t relay)
{
	unsigned int devices = 0;

	for (const struct copy *c = copies_first(d); c; c = c->hh.next) {
		if (!count_devices(c->process.pid))
			continue;
		if (!c->state_known || c->move_number || c->checkpoint_req || has_just_arrived(c))
			return false;
		devices++;
	}
	/* A device without a guest belongs to a copy that has left connections behind. */
	return count_devices(relay) <= devices;
}

static void kill_if_safe(struct mosixd *d)
{
	_cleanup_(process_close) struct process relay = PROCESS_NULL;

	if (process_open(&relay, helper_find(d, NAME), 0) < 0)
		return;
	if (is_safe_to_kill(d, relay.pid))
		process_kill(&relay);
	else
		replacement_postpone(&replacement, REASON);
}

static bool is_needed(struct replacement *r)
{
	return old_code_find(helper_find(r->d, NAME), LIBEXECDIR "/" NAME) != OLD_NOTHING;
}

static void attempt(struct replacement *r)
{
	/* The first attempt after a reload may come too soon for an answer. */
	if (asked && !answered && r->attempts)
		kill_if_safe(r->d);
	else
		ask_relay(r->d);
	asked = true;
}

void relay_upgrade_on_connected(void)
{
	asked = answered = false;
	replacement_check(&replacement);
}

void relay_upgrade_on_postponed(void)
{
	answered = true;
	replacement_postpone(&replacement, REASON);
}

void relay_upgrade_init(struct mosixd *d, void (*ask)(struct mosixd *d))
{
	replacement = (struct replacement){
		.d = d, .name = NAME, .is_needed = is_needed, .attempt = attempt};
	ask_relay = ask;
	replacement_add(&replacement);
}

void relay_upgrade_done(void)
{
	replacement_remove(&replacement);
}
