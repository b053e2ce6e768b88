/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes readers, and closes those that no program needs; see readers.h. */
#include "mfsfuse/client/sealed/readers.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/scope_lock.h"
#include "common/system/proc_files.h"
#include "mfsfuse/client/base/saved_state.h"
#include "mfsfuse/client/dispatch/delegating.h"
#include "mfsfuse/client/dispatch/file_lifetime.h"
#include "mfsfuse/client/dispatch/local_opens.h"
#include "mfsfuse/client/sealed/implied_files.h"
#include "mfsfuse/client/sealed/sweeper.h"

/* A program asks for permission some time before its descriptor appears in /proc. */
#define FIRST_CHECK_MS 1000
#define NEXT_CHECK_MS 5000

struct numbers {
	uint64_t *list;
	size_t count, size;
};

/* The state of one round. Only the sweeper's thread uses it. */
static struct round {
	int64_t begin_ms;
	bool needs_scan;
	struct numbers used;    /* st_ino of the files that programs use, sorted */
	struct numbers dropped; /* ids of those inodes, for one peer */
} this_round;

static bool sweep_readers(void);

static struct sweeper sweeper = {.sweep = sweep_readers, .pause_ms = 500};

/* ------------------------------------------------------------------ making readers */

/* Returns the inode's reader, pinned. @offer, which may be NULL, replaces a broken one. */
static struct file *pin_reader(struct inode *i, struct file *offer)
{
	LOCK_SCOPE(&i->peer->lock);
	if (!i->reader || i->reader->err)
		i->reader = offer;
	if (i->reader) {
		i->reader->pins++;
		i->reader->was_missed = false;
		i->reader->check_ms = clock_ms() + FIRST_CHECK_MS;
	}
	if (offer)
		sweeper_wake(&sweeper);
	return i->reader;
}

struct file *reader_get(struct inode *i)
{
	struct file *f = pin_reader(i, NULL);
	_cleanup_pin_ struct file *offer = f ? NULL : implied_new(NULL, i, O_RDONLY, FILE_READER);

	return f ? f : pin_reader(i, offer);
}

bool reader_exists(const struct inode *i)
{
	LOCK_SCOPE(&i->peer->lock);
	return i->reader;
}

void reader_offer(struct file *f)
{
	struct file *reader = pin_reader(f->inode, f);

	file_unpinp(&reader);
	file_unpinp(&f);
}

void readers_on_recall(struct inode *i)
{
	struct file *f = S_ISREG(inode_attr(i).mode) ? reader_get(i) : NULL;

	file_unpinp(&f);
}

void readers_on_drop(struct peer *p)
{
	p->unswept_drops++;
	sweeper_wake(&sweeper);
}

/* ------------------------------------------------------------------ files in use */

static int add_number(void *numbers, uint64_t number)
{
	struct numbers *n = numbers;

	if (n->count && n->list[n->count - 1] == number)
		return 0;
	return ARRAY_APPEND(n->list, n->size, n->count, number);
}

static int compare_numbers(const void *a, const void *b)
{
	const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return x < y ? -1 : x > y;
}

static bool scan_processes(void)
{
	struct numbers *used = &this_round.used;

	if (proc_files_on_device(state_head()->sealed_dev, add_number, used) < 0)
		return false;
	if (used->count)
		qsort(used->list, used->count, sizeof(*used->list), compare_numbers);
	return true;
}

static bool is_used(uint64_t ino)
{
	const struct numbers *used = &this_round.used;

	return used->count && bsearch(&ino, used->list, used->count, sizeof(ino), compare_numbers);
}

/* ------------------------------------------------------------------ a round */

static bool is_spare(struct file *f, void *unused)
{
	if (f != f->inode->reader)
		return true;
	if (f->check_ms > this_round.begin_ms)
		return false;
	this_round.needs_scan |= !grants_hold(&f->inode->grants, GRANT_CONTENTS);
	return grants_hold(&f->inode->grants, GRANT_CONTENTS);
}

/* One scan can miss a descriptor that changes its number or its process. */
static bool is_unused(struct file *f, void *unused)
{
	const bool was_missed = f->was_missed;

	if (f->check_ms > this_round.begin_ms)
		return false;
	f->was_missed = !is_used(inode_attr(f->inode).ino);
	if (!f->was_missed)
		f->check_ms = this_round.begin_ms + NEXT_CHECK_MS;
	return was_missed && f->was_missed;
}

/* The kernel opens a file by itself until its invalidation has ended. True if drops wait. */
static bool count_ended_drops(struct peer *p)
{
	LOCK_SCOPE(&p->lock);
	p->drops_in_sweep = p->pending_invalidations ? 0 : p->unswept_drops;
	this_round.needs_scan |= p->drops_in_sweep;
	return p->unswept_drops;
}

static void collect_if_used(struct inode *i)
{
	if (is_used(i->attr.ino))
		(void)add_number(&this_round.dropped, i->id);
}

static void reopen_used_files(struct peer *p)
{
	this_round.dropped.count = 0;
	inodes_each(p, collect_if_used);
	for (size_t n = 0; n < this_round.dropped.count; n++) {
		_cleanup_inode_ struct inode *i = inode_get(this_round.dropped.list[n]);

		if (!i)
			continue;
		readers_on_recall(i);
		local_open_at_server(i, false);
	}
	pthread_mutex_lock(&p->lock);
	p->unswept_drops -= p->drops_in_sweep;
	pthread_mutex_unlock(&p->lock);
	deleg_ask(p);
}

static bool sweep_readers(void)
{
	bool again;

	this_round = (struct round){.begin_ms = clock_ms()};
	again = implied_close_if(FILE_READER, is_spare, NULL);
	for (struct peer *p = peer_next(NULL); p; p = peer_next(p))
		again |= count_ended_drops(p);
	if (this_round.needs_scan && scan_processes()) {
		(void)implied_close_if(FILE_READER, is_unused, NULL);
		for (struct peer *p = peer_next(NULL); p; p = peer_next(p))
			if (p->drops_in_sweep)
				reopen_used_files(p);
	}
	free(this_round.used.list);
	free(this_round.dropped.list);
	return again;
}

static bool adopt_restored(struct file *f, void *unused)
{
	if (!f->inode->reader || f->inode->reader->local)
		f->inode->reader = f;
	f->check_ms = clock_ms() + FIRST_CHECK_MS;
	return false;
}

int readers_start(void)
{
	(void)implied_close_if(FILE_READER, adopt_restored, NULL);
	/* The earlier process may have ended between a drop and its round. */
	for (struct peer *p = peer_next(NULL); p; p = peer_next(p)) {
		LOCK_SCOPE(&p->lock);
		p->unswept_drops += peer_is_sealed(p);
	}
	return sweeper_start(&sweeper);
}
