/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Asks an outdated file-system process to upgrade itself (upgrade.h). */
#include "daemon/mfs/upgrade.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/system/old_code.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/replacement.h"
#include "daemon/base/spawn.h"

struct mfs_upgrade {
	struct replacement replacement;
	struct mfs_supervised of;
	pid_t greeted; /* the process that has sent the last hello */
};

static bool has_old_child(const struct mfs_upgrade *u)
{
	char program[128];

	if (!u->of.child)
		return false;
	snprintf(program, sizeof(program), LIBEXECDIR "/%s", u->of.child);
	return old_code_find(helper_find(u->replacement.d, u->of.child), program) != OLD_NOTHING;
}

static bool is_needed(struct replacement *r)
{
	const struct mfs_upgrade *u = r->owner;
	const struct process *p = u->of.process;

	if (p->pidfd < 0 || p->pid != u->greeted)
		return false;
	return old_code_find(p->pid, u->of.program) != OLD_NOTHING || has_old_child(u);
}

static void attempt(struct replacement *r)
{
	const struct mfs_upgrade *u = r->owner;

	u->of.ask(u->of.slot);
}

void mfs_upgrade_on_hello(struct mfs_upgrade *u, const Mosix__MfsHello *m)
{
	u->greeted = u->of.process->pid;
	if (m->postponed)
		replacement_postpone(&u->replacement, m->postponed);
	else
		replacement_check(&u->replacement);
}

struct mfs_upgrade *mfs_upgrade_new(struct mosixd *d, const struct mfs_supervised *s)
{
	struct mfs_upgrade *u = malloc(sizeof(*u));

	if (!u)
		return NULL;
	*u = (struct mfs_upgrade){
		.replacement = {.d = d,
				.name = s->name,
				.owner = u,
				.is_needed = is_needed,
				.attempt = attempt},
		.of = *s,
	};
	replacement_add(&u->replacement);
	return u;
}

void mfs_upgrade_free(struct mfs_upgrade *u)
{
	if (!u)
		return;
	replacement_remove(&u->replacement);
	free(u);
}
