/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Serves page faults of a restored job from the destination's page files; see late_pages.h.
 *
 * Each served process is a member. A child that is forked while pages are missing becomes a member
 * too, and shares its parent's page file. A member has a bitmap of its missing pages, and a list of
 * pieces that maps addresses to those pages. The pieces change when the process moves a mapping.
 *
 * All members are served until none lacks a page. Closing a complete member's userfaultfd early
 * would not release that process, because others hold the descriptor as well.
 *
 * The kernel reports the calls of different threads in any order. So mremap() may seem to move a
 * mapping to a place that another thread frees only afterwards. Moved pieces therefore wait as an
 * arrival until no event is pending. doc/moves.md lists the races that remain.
 */
#include "ckpt/memory/late_pages.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include <utlist.h>
#include <linux/userfaultfd.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"

#define AHEAD 16u /* pages copied per fault, including read-ahead */
#define CHUNK 64u /* pages copied at a time in the background */
#define ARRIVALS_MANY 256
#define ARRIVALS_MAX 16384
#define EVENTS 16 /* epoll events read at a time */

struct store {
	int fd;
	unsigned int users;
};

/* Maps the addresses [start, end) to the bits from @first on, and to @offset in the page file. */
struct piece {
	uint64_t start, end, offset;
	size_t first;
};

struct arrival {
	struct range from; /* until the unmapping that ends mremap() is reported; then empty */
	struct range to;
	struct arrival *next;
	size_t count;
	struct piece pieces[];
};

struct member {
	int uffd;
	struct store *store;
	struct piece *pieces; /* in ascending order */
	size_t count;
	struct arrival *arrivals;   /* oldest first */
	uint64_t *missing;          /* bitmap, one bit per page */
	size_t bits, missing_count; /* size of the bitmap; number of set bits */
	size_t next_piece;          /* the background copy resumes in this piece */
	uint64_t next_address;      /* and at this address */
	bool stalled;               /* faults must wait until the next event is read */
	struct member *next;
};

struct late_pages {
	struct member *members;
	int epoll_fd;
	uint8_t *buffer;   /* buffer for CHUNK pages */
	bool recent_event; /* an event has just arrived; more may follow soon */
	size_t chunk;      /* pages per copy; shrinks when a copy spans mappings */
	int (*new_fd)(void *arg, int fd);
	bool (*has_threads)(void *arg);
	void *arg;
};

/* ------------------------------------------------------------------ bits */

static bool is_missing(const struct member *m, size_t bit)
{
	return m->missing[bit / 64] >> (bit % 64) & 1;
}

static void clear_missing(struct member *m, size_t bit)
{
	if (!is_missing(m, bit))
		return;
	m->missing[bit / 64] &= ~(UINT64_C(1) << (bit % 64));
	m->missing_count--;
}

static size_t bit_of(const struct piece *p, uint64_t address)
{
	return p->first + (address - p->start) / PAGE_SIZE;
}

/* Returns the piece that contains @address, or NULL if no stored page belongs there. */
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

static void arrival_free(struct member *m, struct arrival *a)
{
	LL_DELETE(m->arrivals, a);
	free(a);
}

static void member_free(struct member *m)
{
	while (m->arrivals)
		arrival_free(m, m->arrivals);
	fd_close(m->uffd);
	if (m->store && !--m->store->users) {
		fd_close(m->store->fd);
		free(m->store);
	}
	free(m->pieces);
	free(m->missing);
	free(m);
}

static int member_join(struct late_pages *l, struct member *m)
{
	struct epoll_event ev = {.events = EPOLLIN, .data.ptr = m};
	int r;

	if (epoll_ctl(l->epoll_fd, EPOLL_CTL_ADD, m->uffd, &ev) < 0)
		return -errno;
	r = l->new_fd ? l->new_fd(l->arg, m->uffd) : 0;
	if (r < 0) {
		(void)epoll_ctl(l->epoll_fd, EPOLL_CTL_DEL, m->uffd, NULL);
		return r;
	}
	/* Keep the oldest member first: children inherit the pages that their parent has. */
	LL_APPEND(l->members, m);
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
	l->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
	l->buffer = malloc(CHUNK * PAGE_SIZE);
	*ret = l;
	if (l->epoll_fd >= 0 && l->buffer)
		return 0;
	*ret = late_pages_free(l);
	return -ENOMEM;
}

void late_pages_ask_about_threads(struct late_pages *l, bool (*has_threads)(void *arg))
{
	l->has_threads = has_threads;
}

struct late_pages *late_pages_free(struct late_pages *l)
{
	struct member *m;

	if (!l)
		return NULL;
	while ((m = l->members)) {
		l->members = m->next;
		member_free(m);
	}
	fd_close(l->epoll_fd);
	free(l->buffer);
	free(l);
	return NULL;
}

static struct member *member_new(size_t pieces, size_t bits)
{
	struct member *m = calloc(1, sizeof(*m));

	if (!m)
		return NULL;
	m->uffd = -1;
	m->bits = bits;
	m->count = pieces;
	m->pieces = calloc(pieces + 1, sizeof(*m->pieces));
	m->missing = calloc(bits / 64 + 1, sizeof(*m->missing));
	if (m->pieces && m->missing)
		return m;
	member_free(m);
	return NULL;
}

static struct member *member_from(const struct ranges *map)
{
	struct member *m = member_new(map->count, ranges_bytes(map) / PAGE_SIZE);

	if (!m)
		return NULL;
	for (size_t i = 0, bit = 0; i < map->count; i++) {
		const struct range *x = &map->list[i];

		m->pieces[i] = (struct piece){x->start, x->end, x->start, bit};
		bit += (x->end - x->start) / PAGE_SIZE;
	}
	memset(m->missing, 0xff, (m->bits / 64 + 1) * sizeof(*m->missing));
	m->missing_count = m->bits;
	return m;
}

int late_pages_add(struct late_pages *l, int uffd, int store, const struct ranges *map)
{
	_cleanup_fd_ int own = uffd, file = store;
	struct member *m = member_from(map);
	int r;

	if (!m)
		return -ENOMEM;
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

/* Frees copied pages in the page file, unless another process still needs the file. */
static void drop_pages(const struct member *m, uint64_t offset, size_t len)
{
	if (m->store->users == 1)
		fallocate(m->store->fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, (off_t)offset,
			  (off_t)len);
}

/*
 * Copies pages into the process. Returns the bytes copied, 0 if an event about changed mappings
 * must be read first, or a negative errno.
 */
static ssize_t copy_to_process(const struct member *m, uint64_t address, const uint8_t *data,
			       size_t len)
{
	struct uffdio_copy c = {.dst = address, .src = (uintptr_t)data, .len = len};

	if (ioctl(m->uffd, UFFDIO_COPY, &c) == 0)
		return (ssize_t)len;
	if (c.copy > 0)
		return (ssize_t)c.copy;
	return errno == EAGAIN ? 0 : -errno;
}

static void wake_page(const struct member *m, uint64_t address)
{
	struct uffdio_range r = {address, PAGE_SIZE};

	(void)ioctl(m->uffd, UFFDIO_WAKE, &r);
}

/* Counts the consecutive missing pages from @address on, up to @max. */
static size_t count_missing(const struct member *m, const struct piece *p, uint64_t address,
			    size_t max)
{
	const size_t bit = bit_of(p, address);
	size_t n = 0;

	while (n < max && address + n * PAGE_SIZE < p->end && is_missing(m, bit + n))
		n++;
	return n;
}

/*
 * Gives the process up to @max missing pages from @address on. Returns their number, 0 if the
 * caller must retry later, or a negative errno.
 */
static ssize_t give_pages(struct late_pages *l, struct member *m, const struct piece *p,
			  uint64_t address, size_t max)
{
	size_t n = count_missing(m, p, address, max < l->chunk ? max : l->chunk);
	uint64_t offset = p->offset + (address - p->start);
	ssize_t done;
	int r = read_pages(m, l->buffer, n * PAGE_SIZE, offset);

	if (r < 0)
		return r;
	done = copy_to_process(m, address, l->buffer, n * PAGE_SIZE);
	/* Retry with fewer pages if one is already present, or the mapping is gone or was split. */
	while ((done == -EEXIST || done == -ENOENT) && n > 1) {
		n = l->chunk = n / 2;
		done = copy_to_process(m, address, l->buffer, n * PAGE_SIZE);
	}
	/*
	 * A copy that races with mremap() finds no mapping. Only a retry reveals the pending event.
	 */
	if (done == -ENOENT)
		done = copy_to_process(m, address, l->buffer, PAGE_SIZE);
	if (done == -EEXIST || done == -ENOENT) {
		wake_page(m, address);
		done = PAGE_SIZE;
	}
	if (done <= 0)
		return done;
	if (l->chunk < CHUNK)
		l->chunk *= 2;
	for (size_t i = 0; i < (size_t)done / PAGE_SIZE; i++)
		clear_missing(m, bit_of(p, address) + i);
	drop_pages(m, offset, (size_t)done);
	return done / PAGE_SIZE;
}

/* Resolves a fault on a page that never had contents or has since been discarded. */
static ssize_t give_zeros(const struct member *m, uint64_t address)
{
	struct uffdio_zeropage z = {.range = {address, PAGE_SIZE}};

	if (ioctl(m->uffd, UFFDIO_ZEROPAGE, &z) == 0)
		return 1;
	if (errno != EEXIST && errno != ENOENT)
		return errno == EAGAIN ? 0 : -errno;
	/* Make the waiting threads retry the access. */
	wake_page(m, address);
	return 1;
}

/* ------------------------------------------------------------------ changed mappings */

/* Forgets the missing pages in [start, end): the process has discarded their contents. */
static void forget_pages(struct member *m, uint64_t start, uint64_t end)
{
	for (size_t i = 0; i < m->count; i++) {
		const struct piece *p = &m->pieces[i];

		for (uint64_t at = p->start > start ? p->start : start; at < end && at < p->end;
		     at += PAGE_SIZE)
			clear_missing(m, bit_of(p, at));
	}
}

static int by_address(const void *a, const void *b)
{
	const struct piece *x = a, *y = b;

	return x->start < y->start ? -1 : x->start > y->start;
}

/* Clips a piece to [start, end). Returns false if nothing is left. */
static bool piece_clip(const struct piece *p, uint64_t start, uint64_t end, struct piece *ret)
{
	uint64_t from = p->start > start ? p->start : start, to = p->end < end ? p->end : end;

	if (from >= to)
		return false;
	*ret = (struct piece){from, to, p->offset + (from - p->start), bit_of(p, from)};
	return true;
}

/* Allocates enough pieces for all parts that one cut through @count pieces can produce. */
static struct piece *new_pieces(size_t count)
{
	return calloc(count * 3 + 1, sizeof(struct piece));
}

/* Removes [start, end) from all pieces. Stores the removed parts in @ret_moved, if given. */
static int remove_from_pieces(struct member *m, uint64_t start, uint64_t end,
			      struct piece *ret_moved, size_t *ret_count)
{
	struct piece *list = new_pieces(m->count);
	size_t n = 0;

	if (!list)
		return -ENOMEM;
	for (size_t i = 0; i < m->count; i++) {
		const struct piece *p = &m->pieces[i];

		n += piece_clip(p, 0, start, &list[n]);
		n += piece_clip(p, end, UINT64_MAX, &list[n]);
		if (ret_moved)
			*ret_count += piece_clip(p, start, end, &ret_moved[*ret_count]);
	}
	free(m->pieces);
	m->pieces = list;
	m->count = n;
	return 0;
}

static int remove_range(struct member *m, struct range range)
{
	forget_pages(m, range.start, range.end);
	return remove_from_pieces(m, range.start, range.end, NULL, NULL);
}

static int place_pieces(struct member *m, const struct arrival *a)
{
	if (remove_range(m, a->to) < 0 ||
	    ARRAY_RESERVE(m->pieces, ARRAY_NO_CAPACITY, m->count + a->count + 1) < 0)
		return -ENOMEM;
	memcpy(m->pieces + m->count, a->pieces, a->count * sizeof(*m->pieces));
	m->count += a->count;
	qsort(m->pieces, m->count, sizeof(*m->pieces), by_address);
	m->next_piece = 0;
	m->next_address = 0;
	return 0;
}

/* False while the place still has its former pieces: the call that has freed it is yet to come. */
static bool is_touched(const struct member *m, const struct arrival *a, struct range range)
{
	if (range.start >= a->to.end || a->to.start >= range.end)
		return false;
	for (size_t i = 0; i < m->count; i++)
		if (m->pieces[i].start < a->to.end && a->to.start < m->pieces[i].end)
			return false;
	return true;
}

/* A call that begins further down has freed the place, into which its mapping had grown unseen. */
static bool is_vacated(const struct member *m, const struct arrival *a, struct range range)
{
	return is_touched(m, a, range) &&
	       (range.start >= a->to.start || find_piece(m, a->to.start - PAGE_SIZE));
}

static bool is_complete(const struct member *m, const struct arrival *a, struct range range)
{
	return !a->from.end && is_touched(m, a, a->to);
}

/* Places the arrivals that a call on @range concerns; all of them if @concerns is NULL. */
static int settle_if(struct member *m,
		     bool (*concerns)(const struct member *, const struct arrival *, struct range),
		     struct range range)
{
	for (struct arrival *a = m->arrivals; a;) {
		if (concerns && !concerns(m, a, range)) {
			a = a->next;
			continue;
		}
		if (place_pieces(m, a) < 0)
			return -ENOMEM;
		arrival_free(m, a);
		a = m->arrivals;
	}
	return 0;
}

/* Returns 1 if all pieces are in their places, 0 while an event is pending, or -ENOMEM. */
static int settle(struct member *m)
{
	struct uffdio_zeropage nothing = {0};

	if (m->arrivals && ioctl(m->uffd, UFFDIO_ZEROPAGE, &nothing) < 0 && errno == EAGAIN)
		return 0;
	return settle_if(m, NULL, (struct range){0}) < 0 ? -ENOMEM : 1;
}

/* ------------------------------------------------------------------ userfaultfd events */

static int on_page_fault(struct late_pages *l, struct member *m, uint64_t address)
{
	const struct piece *p;
	ssize_t n = settle(m);

	address &= ~(uint64_t)(PAGE_SIZE - 1);
	p = find_piece(m, address);
	if (n > 0)
		n = p && is_missing(m, bit_of(p, address)) ? give_pages(l, m, p, address, AHEAD)
							   : give_zeros(m, address);
	m->stalled |= n == 0;
	return n < 0 ? (int)n : 0;
}

/*
 * Wakes stalled threads so that they fault again. Call it only after all events are read: earlier,
 * their new faults would keep us from reading the pending event.
 */
static void wake_stalled(struct member *m)
{
	struct uffdio_range all = {PAGE_SIZE, (UINT64_C(1) << 47) - 2 * PAGE_SIZE};

	if (m->stalled)
		(void)ioctl(m->uffd, UFFDIO_WAKE, &all);
	m->stalled = false;
}

/* Adds a forked child as a member. It lacks the same pages as its parent. */
static int on_fork(struct late_pages *l, const struct member *parent, int uffd)
{
	_cleanup_fd_ int fd = uffd;
	struct member *m = member_new(parent->count, parent->bits);
	int r = 0;

	if (!m)
		return -ENOMEM;
	m->uffd = steal_fd(&fd);
	memcpy(m->pieces, parent->pieces, parent->count * sizeof(*m->pieces));
	memcpy(m->missing, parent->missing, (parent->bits / 64 + 1) * sizeof(*m->missing));
	m->missing_count = parent->missing_count;
	m->store = parent->store;
	m->store->users++;
	for (const struct arrival *a = parent->arrivals; r == 0 && a; a = a->next)
		r = place_pieces(m, a);
	if (r == 0)
		r = member_join(l, m);
	if (r < 0)
		member_free(m);
	return r;
}

static int add_arrival(struct member *m, struct range from, uint64_t to)
{
	_cleanup_free_ struct piece *moved = new_pieces(m->count);
	struct arrival *a;
	size_t n = 0;

	if (!moved || remove_from_pieces(m, from.start, from.end, moved, &n) < 0)
		return -ENOMEM;
	a = malloc(sizeof(*a) + n * sizeof(*moved));
	if (!a)
		return -ENOMEM;
	*a = (struct arrival){.from = from, .to = {to, to + from.end - from.start}, .count = n};
	for (size_t i = 0; i < n; i++) {
		a->pieces[i] = moved[i];
		a->pieces[i].start += to - from.start;
		a->pieces[i].end += to - from.start;
	}
	LL_APPEND(m->arrivals, a);
	return 0;
}

static int on_remap(const struct late_pages *l, struct member *m, uint64_t from, uint64_t to,
		    uint64_t len)
{
	const struct range source = {from, from + len};
	const struct arrival *a;
	size_t count;

	if (settle_if(m, is_vacated, source) < 0 || add_arrival(m, source, to) < 0)
		return -ENOMEM;
	if (l->has_threads && !l->has_threads(l->arg))
		return settle_if(m, NULL, source);
	LL_COUNT(m->arrivals, a, count);
	if (count >= ARRIVALS_MAX)
		return -ENOBUFS;
	return count < ARRIVALS_MANY ? 0 : settle_if(m, is_complete, source);
}

static int on_unmap(struct member *m, struct range range)
{
	for (struct arrival *a = m->arrivals; a; a = a->next) {
		if (a->from.start == range.start && a->from.end == range.end) {
			a->from = (struct range){0};
			return 0;
		}
	}
	return settle_if(m, is_vacated, range) < 0 ? -ENOMEM : remove_range(m, range);
}

static int on_remove(struct member *m, struct range range)
{
	const int r = settle_if(m, is_touched, range);

	forget_pages(m, range.start, range.end);
	return r;
}

static int on_message(struct late_pages *l, struct member *m, const struct uffd_msg *msg)
{
	switch (msg->event) {
	case UFFD_EVENT_PAGEFAULT:
		return on_page_fault(l, m, msg->arg.pagefault.address);
	case UFFD_EVENT_FORK:
		return on_fork(l, m, (int)msg->arg.fork.ufd);
	case UFFD_EVENT_REMAP:
		return on_remap(l, m, msg->arg.remap.from, msg->arg.remap.to, msg->arg.remap.len);
	case UFFD_EVENT_REMOVE:
		return on_remove(m, (struct range){msg->arg.remove.start, msg->arg.remove.end});
	case UFFD_EVENT_UNMAP:
		return on_unmap(m, (struct range){msg->arg.remove.start, msg->arg.remove.end});
	default:
		return -EPROTO;
	}
}

/*
 * Reads and handles a single message. Once a message is read the kernel accepts copies again, so
 * the pieces must reflect it before the next copy.
 */
static int read_event(struct late_pages *l, struct member *m)
{
	struct uffd_msg msg;
	int r;

	if (read(m->uffd, &msg, sizeof(msg)) < 0)
		return errno == EAGAIN || errno == EINTR ? 0 : -errno;
	r = on_message(l, m, &msg);
	/* The process has exited or executed another program. */
	if (r == -ESRCH)
		m->missing_count = 0;
	return r == -ESRCH ? 0 : r;
}

static int read_events(struct late_pages *l)
{
	struct epoll_event ev[EVENTS];
	int n = epoll_wait(l->epoll_fd, ev, EVENTS, 0), r = 0;

	l->recent_event = n > 0;
	for (int i = 0; r == 0 && i < n; i++)
		r = read_event(l, ev[i].data.ptr);
	/* Wake stalled threads once no event is pending. */
	for (struct member *m = l->members; n == 0 && m; m = m->next)
		wake_stalled(m);
	return r;
}

/* ------------------------------------------------------------------ background copy */

/* Advances m->next_address to the next missing page. Returns its piece, or NULL at the end. */
static const struct piece *seek_missing(struct member *m)
{
	for (; m->next_piece < m->count; m->next_piece++) {
		const struct piece *p = &m->pieces[m->next_piece];

		if (m->next_address < p->start || m->next_address >= p->end)
			m->next_address = p->start;
		for (; m->next_address < p->end; m->next_address += PAGE_SIZE) {
			if (is_missing(m, bit_of(p, m->next_address)))
				return p;
		}
	}
	/* Start over: a mapping may have moved to an address that the search has passed. */
	m->next_piece = 0;
	m->next_address = 0;
	return NULL;
}

/* Gives a member its next missing pages. Returns their number or a negative errno. */
static ssize_t give_next(struct late_pages *l, struct member *m)
{
	ssize_t n = settle(m);
	const struct piece *p = seek_missing(m);

	if (n > 0)
		n = p ? give_pages(l, m, p, m->next_address, l->recent_event ? AHEAD : CHUNK) : 0;
	if (n != -ESRCH)
		return n;
	m->missing_count = 0;
	return 0;
}

/* Returns the first member that still lacks pages, or NULL. */
static struct member *find_incomplete(const struct late_pages *l)
{
	struct member *m = l->members;

	while (m && !m->missing_count)
		m = m->next;
	return m;
}

int late_pages_fd(const struct late_pages *l)
{
	return l->epoll_fd;
}

int late_pages_step(struct late_pages *l, size_t bytes)
{
	size_t given = 0;
	struct member *m;
	ssize_t n;
	int r;

	for (;;) {
		r = read_events(l);
		if (r < 0)
			return r;
		m = find_incomplete(l);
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
