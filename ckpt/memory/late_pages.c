/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A member is a process; those that are forked while pages are missing become members, too, and
 * share the file. Which pages a member still misses, a bit for each says; its pieces say where
 * these pages belong, which changes when the process moves its mappings.
 *
 * All members are served until nobody misses anything: as others have their descriptors as well, a
 * member that has all its pages would still wait for us.
 *
 * One case is left: a thread forks while another one unmaps, and the kernel tells of the unmapping
 * first. Then the child reads zeros in what its parent has just given up.
 */
#include "ckpt/memory/late_pages.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/userfaultfd.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"

#define AHEAD 16u  /* pages that come along with one that is wanted */
#define CHUNK 256u /* pages at a time of those that nobody waits for */
#define EVENTS 16  /* of epoll at a time */

struct store {
	int fd;
	unsigned int users;
};

/* Pages of [start, end) are those from bit @first on; @offset: in the file. */
struct piece {
	uint64_t start, end, offset;
	size_t first;
};

struct member {
	int uffd;
	struct store *store;
	struct piece *pieces; /* in ascending order */
	size_t count;
	uint64_t *missing; /* bits */
	size_t bits, left; /* all of them, and those that are set */
	size_t next;       /* piece … */
	uint64_t at;       /* … and address at which to go on */
	bool stalled; /* threads wait for pages that cannot be given before the next event is read
		       */
	struct member *after;
};

struct late_pages {
	struct member *members;
	int ep;
	uint8_t *room; /* of CHUNK pages */
	bool asked;    /* somebody has just waited, and may so again in a moment */
	size_t chunk;  /* so many pages at a time, as long as they stand in one mapping */
	int (*new_fd)(void *arg, int fd);
	void *arg;
};

/* ------------------------------------------------------------------ bits */

static bool is_missing(const struct member *m, size_t bit)
{
	return m->missing[bit / 64] >> (bit % 64) & 1;
}

static void is_there(struct member *m, size_t bit)
{
	if (!is_missing(m, bit))
		return;
	m->missing[bit / 64] &= ~(UINT64_C(1) << (bit % 64));
	m->left--;
}

static size_t bit_of(const struct piece *p, uint64_t address)
{
	return p->first + (address - p->start) / PAGE_SIZE;
}

/* NULL: no page that came early belongs there. */
static const struct piece *find_piece(const struct member *m, uint64_t address)
{
	size_t low = 0, high = m->count;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (m->pieces[middle].end <= address)
			low = middle + 1;
		else
			high = middle;
	}
	return low < m->count && m->pieces[low].start <= address ? &m->pieces[low] : NULL;
}

/* ------------------------------------------------------------------ members */

static void store_drop(struct store *s)
{
	if (--s->users)
		return;
	fd_close(s->fd);
	free(s);
}

static void member_free(struct member *m)
{
	fd_close(m->uffd);
	if (m->store)
		store_drop(m->store);
	free(m->pieces);
	free(m->missing);
	free(m);
}

static int member_join(struct late_pages *l, struct member *m)
{
	struct epoll_event ev = {.events = EPOLLIN, .data.ptr = m};
	struct member **p = &l->members;
	int r;

	if (epoll_ctl(l->ep, EPOLL_CTL_ADD, m->uffd, &ev) < 0)
		return -errno;
	r = l->new_fd ? l->new_fd(l->arg, m->uffd) : 0;
	if (r < 0) {
		(void)epoll_ctl(l->ep, EPOLL_CTL_DEL, m->uffd, NULL);
		return r;
	}
	/* The oldest first: what a process has, its children inherit. */
	while (*p)
		p = &(*p)->after;
	*p = m;
	return 0;
}

int late_pages_new(struct late_pages **ret, int (*new_fd)(void *arg, int fd), void *arg)
{
	struct late_pages *l = calloc(1, sizeof(*l));

	if (!l)
		return -ENOMEM;
	l->chunk = CHUNK;
	l->new_fd = new_fd;
	l->arg = arg;
	l->ep = epoll_create1(EPOLL_CLOEXEC);
	l->room = malloc(CHUNK * PAGE_SIZE);
	*ret = l;
	if (l->ep >= 0 && l->room)
		return 0;
	*ret = late_pages_free(l);
	return -ENOMEM;
}

struct late_pages *late_pages_free(struct late_pages *l)
{
	struct member *m;

	if (!l)
		return NULL;
	while ((m = l->members)) {
		l->members = m->after;
		member_free(m);
	}
	fd_close(l->ep);
	free(l->room);
	free(l);
	return NULL;
}

static int member_new(struct member **ret, size_t pieces, size_t bits)
{
	struct member *m = calloc(1, sizeof(*m));

	if (!m)
		return -ENOMEM;
	m->uffd = -1;
	m->bits = bits;
	m->count = pieces;
	m->pieces = calloc(pieces + 1, sizeof(*m->pieces));
	m->missing = calloc(bits / 64 + 1, sizeof(*m->missing));
	*ret = m;
	if (m->pieces && m->missing)
		return 0;
	member_free(m);
	return -ENOMEM;
}

static int member_from(struct member **ret, const struct ranges *map)
{
	size_t bits = 0;
	int r;

	for (size_t i = 0; i < map->count; i++)
		bits += (map->list[i].end - map->list[i].start) / PAGE_SIZE;
	r = member_new(ret, map->count, bits);
	if (r < 0)
		return r;
	bits = 0;
	for (size_t i = 0; i < map->count; i++) {
		const struct range *x = &map->list[i];

		(*ret)->pieces[i] = (struct piece){x->start, x->end, x->start, bits};
		bits += (x->end - x->start) / PAGE_SIZE;
	}
	for (size_t i = 0; i < bits; i++)
		(*ret)->missing[i / 64] |= UINT64_C(1) << (i % 64);
	(*ret)->left = bits;
	return 0;
}

int late_pages_add(struct late_pages *l, int uffd, int store, const struct ranges *map)
{
	_cleanup_fd_ int own = uffd, file = store;
	struct member *m;
	int r = member_from(&m, map);

	if (r < 0)
		return r;
	m->uffd = steal_fd(&own);
	m->store = calloc(1, sizeof(*m->store));
	if (m->store)
		*m->store = (struct store){steal_fd(&file), 1};
	r = m->store ? member_join(l, m) : -ENOMEM;
	if (r < 0)
		member_free(m);
	return r;
}

/* ------------------------------------------------------------------ pages */

static int read_pages(const struct member *m, uint8_t *to, size_t len, uint64_t offset)
{
	ssize_t n = pread(m->store->fd, to, len, (off_t)offset);

	return n == (ssize_t)len ? 0 : n < 0 ? -errno : -EIO;
}

/* The file gets shorter as memory gets fuller, unless another process needs it. */
static void drop_pages(const struct member *m, uint64_t offset, size_t len)
{
	if (m->store->users == 1)
		fallocate(m->store->fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, (off_t)offset,
			  (off_t)len);
}

/* Bytes that are there now; 0: something is about to change in the mappings, which we are to hear
 * of first; or negative. */
static ssize_t put(const struct member *m, uint64_t address, const uint8_t *data, size_t len)
{
	struct uffdio_copy c = {.dst = address, .src = (uintptr_t)data, .len = len};

	if (ioctl(m->uffd, UFFDIO_COPY, &c) == 0)
		return (ssize_t)len;
	if (c.copy > 0)
		return (ssize_t)c.copy;
	return errno == EAGAIN ? 0 : -errno;
}

static void wake(const struct member *m, uint64_t address)
{
	struct uffdio_range r = {address, PAGE_SIZE};

	(void)ioctl(m->uffd, UFFDIO_WAKE, &r);
}

/* Missing pages from @address on that stand together: @max at most. */
static size_t count_missing(const struct member *m, const struct piece *p, uint64_t address,
			    size_t max)
{
	const size_t bit = bit_of(p, address);
	size_t n = 0;

	while (n < max && address + n * PAGE_SIZE < p->end && is_missing(m, bit + n))
		n++;
	return n;
}

/* Gives up to @max of them. How many; 0: later; or negative. */
static ssize_t give(struct late_pages *l, struct member *m, const struct piece *p, uint64_t address,
		    size_t max)
{
	size_t n = count_missing(m, p, address, max < l->chunk ? max : l->chunk);
	uint64_t offset = p->offset + (address - p->start);
	ssize_t done;
	int r = read_pages(m, l->room, n * PAGE_SIZE, offset);

	if (r < 0)
		return r;
	done = put(m, address, l->room, n * PAGE_SIZE);
	/* One is there already, or its mapping has ended or been cut in two. */
	while ((done == -EEXIST || done == -ENOENT) && n > 1) {
		n = l->chunk = n / 2;
		done = put(m, address, l->room, n * PAGE_SIZE);
	}
	/* A call that races with mremap() finds no mapping. Only the next one tells of the event.
	 */
	if (done == -ENOENT)
		done = put(m, address, l->room, PAGE_SIZE);
	if (done == -EEXIST || done == -ENOENT) {
		wake(m, address);
		done = PAGE_SIZE;
	}
	if (done <= 0)
		return done;
	if (l->chunk < CHUNK)
		l->chunk *= 2;
	for (size_t i = 0; i < (size_t)done / PAGE_SIZE; i++)
		is_there(m, bit_of(p, address) + i);
	drop_pages(m, offset, (size_t)done);
	return done / PAGE_SIZE;
}

/* A page that never had contents, or has lost them since. */
static ssize_t give_zeros(const struct member *m, uint64_t address)
{
	struct uffdio_zeropage z = {.range = {address, PAGE_SIZE}};

	if (ioctl(m->uffd, UFFDIO_ZEROPAGE, &z) == 0)
		return 1;
	if (errno != EEXIST && errno != ENOENT)
		return errno == EAGAIN ? 0 : -errno;
	/* The threads that wait for this page look at it again. */
	wake(m, address);
	return 1;
}

/* ------------------------------------------------------------------ what processes do */

static int on_touch(struct late_pages *l, struct member *m, uint64_t address)
{
	const struct piece *p;
	ssize_t n;

	address &= ~(uint64_t)(PAGE_SIZE - 1);
	p = find_piece(m, address);
	n = p && is_missing(m, bit_of(p, address)) ? give(l, m, p, address, AHEAD)
						   : give_zeros(m, address);
	m->stalled |= n == 0;
	return n < 0 ? (int)n : 0;
}

/* They ask again. Before the event was read that would only have kept us from reading it. */
static void wake_stalled(struct member *m)
{
	struct uffdio_range all = {PAGE_SIZE, (UINT64_C(1) << 47) - 2 * PAGE_SIZE};

	if (m->stalled)
		(void)ioctl(m->uffd, UFFDIO_WAKE, &all);
	m->stalled = false;
}

/* A child has its parent's memory, as far as that has it. */
static int on_fork(struct late_pages *l, const struct member *parent, int uffd)
{
	_cleanup_fd_ int fd = uffd;
	struct member *m;
	int r = member_new(&m, parent->count, parent->bits);

	if (r < 0)
		return r;
	m->uffd = steal_fd(&fd);
	memcpy(m->pieces, parent->pieces, parent->count * sizeof(*m->pieces));
	memcpy(m->missing, parent->missing, (parent->bits / 64 + 1) * sizeof(*m->missing));
	m->left = parent->left;
	m->store = parent->store;
	m->store->users++;
	r = member_join(l, m);
	if (r < 0)
		member_free(m);
	return r;
}

/* These pages are wanted no more: what comes there later is new. */
static void on_remove(struct member *m, uint64_t start, uint64_t end)
{
	for (size_t i = 0; i < m->count; i++) {
		const struct piece *p = &m->pieces[i];

		for (uint64_t at = p->start > start ? p->start : start; at < end && at < p->end;
		     at += PAGE_SIZE)
			is_there(m, bit_of(p, at));
	}
}

static int by_address(const void *a, const void *b)
{
	const struct piece *x = a, *y = b;

	return x->start < y->start ? -1 : x->start > y->start;
}

/* The part of a piece in [start, end), if there is one. */
static bool cut(const struct piece *p, uint64_t start, uint64_t end, struct piece *ret)
{
	uint64_t from = p->start > start ? p->start : start, to = p->end < end ? p->end : end;

	if (from >= to)
		return false;
	*ret = (struct piece){from, to, p->offset + (from - p->start), bit_of(p, from)};
	return true;
}

/* Room for all parts of pieces that one cut makes. */
static struct piece *new_pieces(size_t count)
{
	return calloc(count * 3 + 1, sizeof(struct piece));
}

/* Takes [start, end) out of all pieces; what is there moves to @ret_moved, if that is not NULL. */
static int cut_all(struct member *m, uint64_t start, uint64_t end, struct piece *ret_moved,
		   size_t *ret_count)
{
	struct piece *list = new_pieces(m->count);
	size_t n = 0;

	if (!list)
		return -ENOMEM;
	for (size_t i = 0; i < m->count; i++) {
		const struct piece *p = &m->pieces[i];

		n += cut(p, 0, start, &list[n]);
		n += cut(p, end, UINT64_MAX, &list[n]);
		if (ret_moved)
			*ret_count += cut(p, start, end, &ret_moved[*ret_count]);
	}
	free(m->pieces);
	m->pieces = list;
	m->count = n;
	return 0;
}

static int on_move(struct member *m, uint64_t from, uint64_t to, uint64_t len)
{
	struct piece *moved = new_pieces(m->count), *all;
	size_t n = 0;
	int r = moved ? cut_all(m, from, from + len, moved, &n) : -ENOMEM;

	/* The move has ended the mapping that was at @to. */
	on_remove(m, to, to + len);
	if (r == 0)
		r = cut_all(m, to, to + len, NULL, NULL);
	all = r == 0 ? reallocarray(m->pieces, m->count + n + 1, sizeof(*all)) : NULL;
	if (!all) {
		free(moved);
		return -ENOMEM;
	}
	for (size_t i = 0; i < n; i++) {
		moved[i].start = moved[i].start - from + to;
		moved[i].end = moved[i].end - from + to;
		all[m->count++] = moved[i];
	}
	free(moved);
	qsort(all, m->count, sizeof(*all), by_address);
	m->pieces = all;
	m->next = 0;
	m->at = 0;
	return 0;
}

static int on_message(struct late_pages *l, struct member *m, const struct uffd_msg *msg)
{
	switch (msg->event) {
	case UFFD_EVENT_PAGEFAULT:
		return on_touch(l, m, msg->arg.pagefault.address);
	case UFFD_EVENT_FORK:
		return on_fork(l, m, (int)msg->arg.fork.ufd);
	case UFFD_EVENT_REMAP:
		return on_move(m, msg->arg.remap.from, msg->arg.remap.to, msg->arg.remap.len);
	case UFFD_EVENT_REMOVE:
	case UFFD_EVENT_UNMAP:
		on_remove(m, msg->arg.remove.start, msg->arg.remove.end);
		return 0;
	default:
		return -EPROTO;
	}
}

/* One message at a time: from when it is read the kernel lets us add pages again, which must be as
 * it says by then. */
static int listen_to(struct late_pages *l, struct member *m)
{
	struct uffd_msg msg;
	int r;

	if (read(m->uffd, &msg, sizeof(msg)) < 0)
		return errno == EAGAIN || errno == EINTR ? 0 : -errno;
	r = on_message(l, m, &msg);
	/* The process has ended, or runs another program. */
	if (r == -ESRCH)
		m->left = 0;
	return r == -ESRCH ? 0 : r;
}

static int listen_to_all(struct late_pages *l)
{
	struct epoll_event ev[EVENTS];
	int n = epoll_wait(l->ep, ev, EVENTS, 0), r = 0;

	l->asked = n > 0;
	for (int i = 0; r == 0 && i < n; i++)
		r = listen_to(l, ev[i].data.ptr);
	/* All events are read. */
	for (struct member *m = l->members; n == 0 && m; m = m->after)
		wake_stalled(m);
	return r;
}

/* ------------------------------------------------------------------ what nobody asks for */

/* Goes to the next missing page. */
static const struct piece *find_next(struct member *m)
{
	for (; m->next < m->count; m->next++) {
		const struct piece *p = &m->pieces[m->next];

		if (m->at < p->start || m->at >= p->end)
			m->at = p->start;
		for (; m->at < p->end; m->at += PAGE_SIZE) {
			if (is_missing(m, bit_of(p, m->at)))
				return p;
		}
	}
	/* A mapping may have moved to where this had been already. */
	m->next = 0;
	m->at = 0;
	return NULL;
}

/* How many pages it got. */
static ssize_t give_next(struct late_pages *l, struct member *m)
{
	const struct piece *p = find_next(m);
	ssize_t n = p ? give(l, m, p, m->at, l->asked ? AHEAD : CHUNK) : 0;

	if (n != -ESRCH)
		return n;
	m->left = 0;
	return 0;
}

/* The first that misses something, or NULL. */
static struct member *find_needy(const struct late_pages *l)
{
	struct member *m = l->members;

	while (m && !m->left)
		m = m->after;
	return m;
}

int late_pages_fd(const struct late_pages *l)
{
	return l->ep;
}

int late_pages_step(struct late_pages *l, size_t bytes)
{
	size_t given = 0;
	struct member *m;
	ssize_t n;
	int r;

	for (;;) {
		r = listen_to_all(l);
		if (r < 0)
			return r;
		m = find_needy(l);
		if (!m)
			return 1;
		if (given >= bytes)
			return 0;
		n = give_next(l, m);
		if (n <= 0)
			return (int)n;
		given += (size_t)n * PAGE_SIZE;
	}
}

int late_pages_finish(struct late_pages *l)
{
	int r;

	do
		r = late_pages_step(l, CHUNK * PAGE_SIZE);
	while (r == 0);
	return r < 0 ? r : 0;
}
