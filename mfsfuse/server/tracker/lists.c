/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps each list for a few minutes at most; see lists.h. */
#include "mfsfuse/server/tracker/lists.h"

#include <errno.h>
#include <utlist.h>

#include "common/clock.h"
#include "common/scope_lock.h"

#define LISTS_MAX 1024
#define ALL_BYTES_MAX ((size_t)64 << 20)
#define KEEP_MS 300000

struct list {
	uint32_t number;
	uint64_t job;
	int64_t until_ms;
	struct packer files;
	struct list *next;
};

/* Protects what follows. No other lock is taken under it. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct list *lists;
static size_t count, all_bytes;

static struct packer remove_list(struct list *l)
{
	const struct packer files = l->files;

	LL_DELETE(lists, l);
	count--;
	all_bytes -= files.len;
	free(l);
	return files;
}

/* Also drops the lists whose senders have given up. */
static struct list *find_list(const struct witness_request *m)
{
	struct list *l, *next, *found = NULL;

	LL_FOREACH_SAFE (lists, l, next) {
		if (l->number == m->list && l->job == m->job)
			found = l;
		else if (clock_ms() > l->until_ms)
			free(remove_list(l).data);
	}
	return found;
}

int lists_add(const struct witness_request *m)
{
	const struct unpacker part = witness_data(m);
	struct list *l;
	size_t before;

	LOCK_SCOPE(&lock);
	l = find_list(m);
	if (!l && m->flags & WITNESS_LIST_BEGINS && count < LISTS_MAX) {
		l = calloc(1, sizeof(*l));
		if (!l)
			return -ENOMEM;
		*l = (struct list){.number = m->list, .job = m->job};
		LL_PREPEND(lists, l);
		count++;
	}
	if (!l)
		return -ESTALE;
	l->until_ms = clock_ms() + KEEP_MS;
	before = l->files.len;
	pack_raw(&l->files, part.data, part.len);
	all_bytes += l->files.len - before;
	if (!l->files.failed && all_bytes <= ALL_BYTES_MAX)
		return 0;
	free(remove_list(l).data);
	return -ENOMEM;
}

int lists_take(const struct witness_request *m, struct packer *ret)
{
	struct list *l;

	if (!m->list)
		return 0;
	LOCK_SCOPE(&lock);
	l = find_list(m);
	if (!l)
		return -ESTALE;
	*ret = remove_list(l);
	return 0;
}
