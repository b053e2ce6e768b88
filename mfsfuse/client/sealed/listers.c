/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes listers, and closes the idle ones; see listers.h. */
#include "mfsfuse/client/sealed/listers.h"

#include <fcntl.h>

#include "common/clock.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/inodes/kernel_cache.h"
#include "mfsfuse/client/sealed/implied_files.h"
#include "mfsfuse/client/sealed/sweeper.h"

#define IDLE_MS 20

static bool check_idle(struct file *f, void *unused)
{
	if (f->check_ms > clock_ms())
		return false;
	if (!f->is_listing_granted)
		(void)kernel_drop_pages_soon(f->inode, TASK_PAGES, NULL, NULL);
	return true;
}

static bool sweep_listers(void)
{
	return implied_close_if(FILE_LISTER, check_idle, NULL);
}

static struct sweeper sweeper = {.sweep = sweep_listers, .pause_ms = IDLE_MS};

int listers_start(void)
{
	return sweeper_start(&sweeper);
}

/* The call of a killed thread may still use its lister, but without a request it leaves it alone.
 */
static bool is_of_caller(struct file *f, void *req)
{
	const struct fuse_ctx *caller = fuse_req_ctx(req);

	return caller->pid && f->lister == caller->pid && f->uid == caller->uid;
}

struct file *lister_get(fuse_req_t req, struct inode *dir)
{
	struct file *known = implied_find(dir, FILE_LISTER, is_of_caller, req);
	struct file *f = known ? known : implied_new(req, dir, O_RDONLY, FILE_LISTER);

	if (!f)
		return NULL;
	sweeper_wake(&sweeper);
	LOCK_SCOPE(&dir->peer->lock);
	f->lister = fuse_req_ctx(req)->pid;
	f->check_ms = clock_ms() + IDLE_MS;
	f->is_listing_granted =
		(!known || f->is_listing_granted) && grants_hold(&dir->grants, GRANT_CONTENTS);
	return f;
}
