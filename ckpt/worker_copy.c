/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Copying a job's memory while the job runs: the source sends all of it, then again what has
 * changed, until little does. What is left is sent when the job stands still, and criu saves only
 * the rest.
 */
#include <errno.h>
#include <fcntl.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/uio.h>
#include <unistd.h>

#include "ckpt/hidden.h"
#include "ckpt/memory.h"
#include "ckpt/page_batch.h"
#include "ckpt/page_sums.h"
#include "ckpt/tasks.h"
#include "ckpt/worker_source.h"
#include "ckpt/writes.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail.h"
#include "common/fd.h"
#include "common/msg.h"
#include "common/proc.h"

#define HASH_NONFATAL_OOM 1
#include <uthash.h>

#define CHUNK (1u << 20)
#define PROGRESS_MS 500 /* so often the guest hears how much was sent */
#define SILENCE_MS 5000 /* … and the other node that something goes on */
#define ROUNDS_MAX 10
#define NOTICEABLE_USEC 500000 /* a downtime that exceeds its budget by this much is announced */
#define DOWNTIME_MS 30         /* where an older mosixd does not say it */

struct process {
	pid_t pid;
	uint64_t start;  /* of the process: numbers are used again */
	uint64_t number; /* in the job's pid namespace */
	struct page_sums *sums;
	int memory, pagemap;   /* its files in /proc, while it is copied */
	int uffd;              /* finds written pages; -1: hashes of all pages are compared */
	struct ranges written; /* pages to send in this round, if @known */
	bool known;            /* else all pages are compared */
	bool behind;           /* a round has skipped pages that were found to be written */
	bool left;             /* criu saves it whole */
	UT_hash_handle hh;
};

struct copier {
	struct process *processes;
	uint8_t *chunk;
	struct page_batch *batch;
	uint64_t sent;        /* bytes of memory, however few of them the wire carried */
	uint64_t left;        /* bytes to look at in this round, about */
	uint32_t round;       /* from 1 on */
	int64_t sending_usec; /* in this round */
	int64_t next_usec;    /* when the bandwidth allows more */
	int64_t told_ms;
	int hidden; /* a file of struct hidden, for criu */
	bool last;  /* the job stands still */
};

int copier_new(struct copier **ret)
{
	struct copier *c = calloc(1, sizeof(*c));

	if (!c)
		return -ENOMEM;
	c->chunk = malloc(CHUNK);
	c->batch = calloc(1, sizeof(*c->batch));
	c->hidden = memfd_create("hidden", MFD_CLOEXEC);
	*ret = c;
	if (c->chunk && c->batch && c->hidden >= 0)
		return 0;
	*ret = copier_free(c);
	return -ENOMEM;
}

static void process_free(struct copier *c, struct process *p)
{
	HASH_DEL(c->processes, p);
	page_sums_free(p->sums);
	ranges_done(&p->written);
	fd_close(p->uffd);
	free(p);
}

struct copier *copier_free(struct copier *c)
{
	struct process *p, *next;

	if (!c)
		return NULL;
	HASH_ITER (hh, c->processes, p, next)
		process_free(c, p);
	fd_close(c->hidden);
	free(c->chunk);
	free(c->batch);
	free(c);
	return NULL;
}

int copier_hidden(const struct copier *c)
{
	return c->hidden;
}

uint64_t copier_bytes(const struct copier *c)
{
	return c->sent;
}

/* ------------------------------------------------------------------ frames */

/* Keeps to the bandwidth that the copy may take: after @len bytes the next ones have to wait. */
static void slow_down(struct source *s, size_t len)
{
	struct copier *c = s->copier;
	const int64_t now = clock_usec();

	if (!s->cmd->bandwidth || c->last)
		return;
	if (c->next_usec > now)
		usleep((useconds_t)(c->next_usec - now));
	else
		c->next_usec = now;
	c->next_usec += (int64_t)len * 8 / s->cmd->bandwidth;
}

/* Returns the bytes per second against which compression has to pay. */
static double link_speed(const struct source *s)
{
	const double limit = s->cmd->bandwidth * 1e6 / 8;
	double speed;

	if (!s->packs)
		return HUGE_VAL;
	speed = source_link_speed(s);
	return s->cmd->bandwidth && !s->copier->last && limit < speed ? limit : speed;
}

static int flush(struct source *s)
{
	struct copier *c = s->copier;
	int64_t begin = clock_usec();
	size_t len;
	const uint8_t *data = page_batch_take(c->batch, link_speed(s), &len);
	int r;

	c->sending_usec += clock_usec() - begin;
	slow_down(s, len);
	begin = clock_usec();
	r = source_write(s, data, len);
	c->sending_usec += clock_usec() - begin;
	if (r < 0 || clock_ms() - c->told_ms < PROGRESS_MS)
		return r;
	c->told_ms = clock_ms();
	return worker_tell_copy(s->w, c->sent, c->left, c->round);
}

static int flush_if_full(struct source *s)
{
	return page_batch_is_full(s->copier->batch) ? flush(s) : 0;
}

static int send_page(struct source *s, const struct process *p, uint64_t address,
		     const uint8_t *page)
{
	struct copier *c = s->copier;
	uint64_t original;

	if (s->packs && page_sums_find_equal(p->sums, address, &original))
		page_batch_add_repeat(c->batch, p->number, address, original);
	else
		page_batch_add_page(c->batch, p->number, address, page);
	c->sent += PAGE_SIZE;
	return flush_if_full(s);
}

static int send_map(struct source *s, const struct process *p, const struct ranges *map)
{
	size_t done = 0;
	int r;

	do {
		done += page_batch_add_map(s->copier->batch, p->number, map, done);
		r = flush_if_full(s);
	} while (r == 0 && done < map->count);
	return r;
}

/* ------------------------------------------------------------------ memory */

static int send_changed(struct source *s, struct process *p, uint64_t address, size_t len)
{
	const uint8_t *data = s->copier->chunk;
	int r = 0;

	for (size_t at = 0; r == 0 && at < len; at += PAGE_SIZE) {
		r = page_sums_changed(p->sums, address + at, data + at);
		if (r > 0)
			r = send_page(s, p, address + at, data + at);
	}
	return r;
}

/* How many bytes are there; 0: the first page cannot be read. What the process itself may not read
 * is read through its file. */
static ssize_t read_memory(const struct process *p, uint64_t address, uint8_t *buf, size_t len)
{
	struct iovec own = {buf, len}, theirs = {(void *)(uintptr_t)address, len};
	ssize_t n = process_vm_readv(p->pid, &own, 1, &theirs, 1, 0);

	if (n < 0 && errno == ESRCH)
		return -ESRCH;
	if (n <= 0)
		n = pread(p->memory, buf, len, (off_t)address);
	return n < 0 ? 0 : n - n % (ssize_t)PAGE_SIZE;
}

/* Pages that cannot be read, such as guard pages, are for criu. */
static int copy_range(struct source *s, struct process *p, const struct range *range)
{
	static const struct ranges none;

	for (uint64_t at = range->start; at < range->end;) {
		size_t len = range->end - at < CHUNK ? (size_t)(range->end - at) : CHUNK;
		ssize_t n = read_memory(p, at, s->copier->chunk, len);
		int r;

		if (n < 0)
			return (int)n;
		r = send_changed(s, p, at, (size_t)n);
		if (n == 0)
			page_sums_forget(p->sums, at);
		/* Nothing may have changed for long: the other node hears that this one is at work.
		 */
		if (r == 0 && clock_ms() - s->copier->told_ms > SILENCE_MS)
			r = send_map(s, p, &none) < 0 ? -EIO : flush(s);
		if (r < 0)
			return r;
		at += n ? (uint64_t)n : PAGE_SIZE;
		s->copier->left -= s->copier->left < (uint64_t)n ? s->copier->left : (uint64_t)n;
	}
	return 0;
}

static int hide(const struct copier *c, const struct process *p, const struct ranges *map)
{
	for (size_t i = 0; i < map->count; i++) {
		const struct hidden h = {(uint64_t)p->pid, map->list[i].start, map->list[i].end};
		int r = fd_write_full(c->hidden, &h, sizeof(h));

		if (r < 0)
			return r;
	}
	return 0;
}

/* The job stands still: the other node has these @pages, and criu need not save them. */
static int leave_out(struct source *s, const struct process *p, const struct ranges *pages)
{
	struct ranges map = {0};
	int r = 0;

	for (size_t i = 0; r == 0 && i < pages->count; i++)
		r = page_sums_sent(p->sums, &pages->list[i], &map);
	if (r == 0 && map.count)
		r = send_map(s, p, &map);
	if (r == 0)
		r = hide(s->copier, p, &map);
	ranges_done(&map);
	return r;
}

static int copy_areas(struct source *s, struct process *p)
{
	struct ranges areas = {0}, pages = {0};
	const struct ranges *changed = p->known ? &p->written : &pages;
	int r = memory_areas(p->pid, &areas);

	if (r == 0 && (!p->known || s->copier->last))
		r = memory_pages_in(p->pagemap, &areas, &pages);
	for (size_t i = 0; r == 0 && i < changed->count; i++)
		r = copy_range(s, p, &changed->list[i]);
	if (r == 0 && s->copier->last)
		r = leave_out(s, p, &pages);
	ranges_done(&areas);
	ranges_done(&pages);
	return r;
}

/* The files belong to the memory that it had when they were opened: not for long. */
static int copy_process(struct source *s, struct process *p)
{
	int r;

	p->memory = proc_open(p->pid, "mem");
	p->pagemap = proc_open(p->pid, "pagemap");
	r = p->memory < 0 || p->pagemap < 0 ? -ESRCH : copy_areas(s, p);
	p->behind = r < 0;
	p->memory = fd_close(p->memory);
	p->pagemap = fd_close(p->pagemap);
	return r == -ESRCH ? 0 : r;
}

/* ------------------------------------------------------------------ processes */

static struct process *add_process(struct copier *c, pid_t pid, uint64_t start)
{
	struct process *p = calloc(1, sizeof(*p));
	pid_t inner;

	if (!p || proc_ns_pid(pid, &inner) < 0 || page_sums_new(&p->sums, tasks_memory(pid)) < 0) {
		free(p);
		return NULL;
	}
	p->pid = pid;
	p->start = start;
	p->number = (uint64_t)inner;
	p->uffd = -1;
	HASH_ADD_INT(c->processes, pid, p);
	if (p->hh.tbl)
		return p;
	page_sums_free(p->sums);
	free(p);
	return NULL;
}

/* NULL: a new one while the job stands still, one that has ended, or no memory. */
static struct process *find_process(struct copier *c, pid_t pid, struct proc_stat *ret)
{
	struct process *p;

	HASH_FIND_INT(c->processes, &pid, p);
	if (proc_stat(pid, ret) < 0 || ret->state == 'Z')
		return NULL;
	if (p && p->start != ret->start) {
		process_free(c, p);
		p = NULL;
	}
	return p || c->last ? p : add_process(c, pid, ret->start);
}

/* criu lets a parent and its children share at the destination what they share here. So it has to
 * save both. */
static void leave_to_criu(struct copier *c, pid_t pid)
{
	struct process *p;

	HASH_FIND_INT(c->processes, &pid, p);
	if (p)
		p->left = true;
}

static int copy_one(struct source *s, pid_t pid)
{
	struct proc_stat st;
	struct process *p = find_process(s->copier, pid, &st);

	if (!p)
		return 0;
	if (!s->copier->last)
		p->left = memory_is_shared(pid);
	return p->left ? 0 : copy_process(s, p);
}

/* Those that were forked since the last copy. */
static void look_for_new(struct copier *c, const pid_t *list, int count)
{
	struct proc_stat st;

	for (int i = 0; i < count; i++) {
		if (!find_process(c, list[i], &st) && memory_is_shared(list[i]))
			leave_to_criu(c, st.parent);
	}
}

/* ------------------------------------------------------------------ what was written */

void copier_watch(struct copier *c, pid_t pid, int uffd)
{
	_cleanup_fd_ int fd = uffd;
	struct proc_stat st;
	struct process *p = find_process(c, pid, &st);

	if (p && p->uffd < 0 && writes_begin(fd) == 0)
		p->uffd = steal_fd(&fd);
}

static void find_written(struct process *p)
{
	_cleanup_fd_ int pagemap = proc_open(p->pid, "pagemap");

	ranges_done(&p->written);
	p->known = pagemap >= 0 && writes_find(p->uffd, p->pid, pagemap, &p->written) == 0 &&
		   !p->behind;
	p->behind = true;
}

static bool find_all_written(struct copier *c, bool stands)
{
	struct process *p, *next;
	bool any = false;

	HASH_ITER (hh, c->processes, p, next) {
		p->known = false;
		any |= p->uffd >= 0;
		if (stands && p->uffd >= 0)
			find_written(p);
	}
	return any;
}

/* 1: the job stands still; 0: it cannot now; negative: the move is given up. */
static int wait_paused(struct source *s)
{
	_cleanup_(msg_freep) Worker__Paused *m = NULL;
	struct chan_frame f;
	int r = worker_tell(s->w, ENGINE_PAUSE, s->copier->sent, 0);

	if (r == 0)
		r = chan_recv(s->w->chan, &f, -1);
	if (r < 0)
		return r;
	if (f.type == WORKER_DECIDE)
		return source_given_up(s, &f);
	if (f.type == WORKER_PAUSED)
		m = msg_unpack(&worker__paused__descriptor, f.body, f.len);
	return m ? m->ok : -EPROTO;
}

static uint64_t bytes_of(const struct ranges *r)
{
	uint64_t n = 0;

	for (size_t i = 0; i < r->count; i++)
		n += r->list[i].end - r->list[i].start;
	return n;
}

/* About how much is to be looked at in the coming round. */
static uint64_t estimate(const struct copier *c, const pid_t *list, int count)
{
	uint64_t left = 0;

	for (int i = 0; i < count; i++) {
		const struct process *p;

		HASH_FIND_INT(c->processes, &list[i], p);
		left += p && p->known ? bytes_of(&p->written) : tasks_memory(list[i]);
	}
	return left;
}

/* Before each round. */
static int look_for_written(struct source *s)
{
	int r;

	if (!find_all_written(s->copier, s->copier->last) || s->copier->last)
		return 0;
	r = wait_paused(s);
	if (r < 0)
		return r;
	FAIL_POINT("ckpt/paused");
	(void)find_all_written(s->copier, r);
	return worker_tell(s->w, ENGINE_GO_ON, s->copier->sent, 0);
}

/* ------------------------------------------------------------------ rounds */

static int copy_all(struct source *s)
{
	_cleanup_free_ pid_t *list = NULL;
	int n = tasks_list(s->cmd->cgroup, &list), r = look_for_written(s);

	if (s->copier->last)
		look_for_new(s->copier, list, n);
	else
		s->copier->left = estimate(s->copier, list, n);
	for (int i = 0; r == 0 && i < n; i++)
		r = copy_one(s, list[i]);
	if (r == 0)
		r = n < 0 ? n : flush(s);
	return r < 0 && !*s->err.text ? err_sys(&s->err, r, "Cannot copy the job's memory") : r;
}

int source_copy(struct source *s)
{
	const int64_t enough = (s->cmd->downtime ? s->cmd->downtime : DOWNTIME_MS) * 1000;
	struct copier *c = s->copier;
	uint64_t before = UINT64_MAX;
	int r;

	for (c->round = 1; c->round <= ROUNDS_MAX; c->round++) {
		const uint64_t sent = c->sent;

		c->sending_usec = 0;
		r = copy_all(s);
		if (r < 0)
			return r;
		FAIL_POINT("ckpt/copied");
		/* Stop when the job writes as fast as we send, or when the rest is sent soon. */
		if (c->sent - sent > before / 2 || c->sending_usec <= enough)
			break;
		before = c->sent - sent;
	}
	/* The rest has stopped shrinking, so it will take as long as the last round. */
	if (c->sending_usec > enough + NOTICEABLE_USEC)
		err_set(&s->warning, 0,
			"The job writes its memory faster than it can be sent, so it will stand "
			"still for about %.1f s",
			(double)c->sending_usec / 1e6);
	steps_add(&s->w->steps, "copied");
	return 0;
}

int source_copy_last(struct source *s)
{
	int r;

	s->copier->last = true;
	r = copy_all(s);
	steps_add(&s->w->steps, "copied the rest");
	return r;
}
