/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Asks an outdated relay to exit, until it does; see relay_upgrade.h. */
#include "daemon/network/relay_upgrade.h"

#include "common/system/old_code.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/replacement.h"

#define NAME "mosix-relay"
#define REASON "a job is moving, or has connections that are still closing"

static struct replacement replacement;
static void (*ask_relay)(struct mosixd *d);

static bool is_needed(struct replacement *r)
{
	return old_code_find(helper_find(r->d, NAME), LIBEXECDIR "/" NAME) != OLD_NOTHING;
}

static void attempt(struct replacement *r)
{
	ask_relay(r->d);
}

void relay_upgrade_on_connected(void)
{
	replacement_check(&replacement);
}

void relay_upgrade_on_postponed(void)
{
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
