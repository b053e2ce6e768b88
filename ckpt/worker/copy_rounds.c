/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Runs the rounds in which the source's worker copies a job's memory while the job runs. It sends
 * all memory, then repeatedly the changed pages, which it finds while the guest briefly pauses the
 * job. It stops when the rest fits into the wanted downtime or no longer shrinks, and warns the
 * user of a long downtime. The last round sends the rest while the job is frozen, and criu saves
 * only the memory that was not sent.
 */
#include "ckpt/worker/copy_rounds.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ckpt/criu/image_directory.h"
#include "ckpt/memory/parallel.h"
#include "ckpt/memory/written_pages.h"
#include "ckpt/preload/environment.h"
#include "ckpt/preload/worker_files.h"
#include "ckpt/process/tasks.h"
#include "ckpt/worker/copy_shared.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/net/message.h"
#include "common/system/proc.h"

#define ROUNDS_MAX 20
#define NEWCOMERS_MAX 2 /* new processes that get an extra round; a build keeps starting more */
#define NOTICEABLE_USEC 500000 /* a downtime that exceeds its budget by this much is announced */
#define DOWNTIME_MS 30         /* for a checkpoint, which sets none */
#define SYNC_BYTES (16u << 20) /* a smaller round is not worth a round trip */
#define HUGE_BYTES ((uint64_t)TEST_NUMBER("ckpt/huge-kib", 256 << 10) << 10)

int copier_new(struct copier **ret)
{
	struct copier *c = calloc(1, sizeof(*c));

	if (!c)
		return -ENOMEM;
	c->chunk = malloc(COPY_CHUNK);
	c->batch = calloc(1, sizeof(*c->batch));
	*ret = c;
	if (hidden_init(&c->hidden) == 0 && shared_watch_new(&c->watch) == 0 && c->chunk &&
	    c->batch)
		return 0;
	*ret = copier_free(c);
	return -ENOMEM;
}

static void process_free(struct copier *c, struct copied_process *p)
{
	HASH_DEL(c->processes, p);
	page_sums_free(p->sums);
	ranges_done(&p->written);
	ranges_done(&p->present);
	ranges_done(&p->map);
	for (unsigned int k = 0; k < XFER_STASHES; k++)
		ranges_done(&p->stashed[k]);
	quick_smaps_free(p->smaps);
	areas_done(&p->areas);
	fd_close(p->uffd);
	free(p);
}

struct copier *copier_free(struct copier *c)
{
	struct copied_process *p, *next;

	if (!c)
		return NULL;
	HASH_ITER (hh, c->processes, p, next)
		process_free(c, p);
	for (unsigned int k = 0; k < XFER_STASHES; k++)
		page_sums_free(c->stashes[k]);
	hidden_done(&c->hidden);
	shared_areas_done(&c->shared);
	shared_watch_free(c->watch);
	shared_copy_free(c->files);
	free(c->chunk);
	free(c->batch);
	free(c);
	return NULL;
}

int copier_hidden_fd(const struct copier *c)
{
	return c->hidden.fd;
}

uint64_t copier_bytes(const struct copier *c)
{
	return c->bytes_sent;
}

/* ------------------------------------------------------------------ processes */

static struct copied_process *add_process(struct copier *c, pid_t pid, uint64_t start)
{
	struct copied_process *p = calloc(1, sizeof(*p));
	pid_t inner;

	if (!p || proc_ns_pid(pid, &inner) < 0 || page_sums_new(&p->sums, tasks_memory(pid)) < 0) {
		free(p);
		return NULL;
	}
	p->pid = pid;
	p->start_time = start;
	p->inner_pid = (uint64_t)inner;
	p->uffd = -1;
	HASH_ADD_INT(c->processes, pid, p);
	if (p->hh.tbl)
		return p;
	page_sums_free(p->sums);
	free(p);
	return NULL;
}

/*
 * Looks up a process and adds it if it is new. Returns NULL if it has exited, if it is new in the
 * last round, or if out of memory.
 */
static struct copied_process *find_or_add_process(struct copier *c, pid_t pid,
						  struct proc_stat *ret)
{
	struct copied_process *p;

	HASH_FIND_INT(c->processes, &pid, p);
	if (proc_stat(pid, ret) < 0 || ret->state == 'Z')
		return NULL;
	if (p && p->start_time != ret->start) {
		process_free(c, p);
		p = NULL;
	}
	return p || c->last_round ? p : add_process(c, pid, ret->start);
}

static void note_fork(struct copier *c, pid_t pid)
{
	struct copied_process *p;

	HASH_FIND_INT(c->processes, &pid, p);
	if (p)
		p->forked = true;
}

static bool has_stashed(const struct copied_process *p)
{
	for (unsigned int k = 0; k < XFER_STASHES; k++)
		if (p->stashed[k].count)
			return true;
	return false;
}

/* Marks the processes that share pages since a fork. One with stashed pages must keep its mark. */
static void note_forks(struct copier *c, const pid_t *list, int count)
{
	uint64_t total = 0;
	struct proc_stat st;

	for (int i = 0; i < count; i++)
		total += tasks_memory(list[i]);
	for (int i = 0; i < count; i++) {
		struct copied_process *p = find_or_add_process(c, list[i], &st);

		if (!p || has_stashed(p))
			continue;
		/* Asking is slow, and needless if the other processes have little to share. */
		p->forked = tasks_memory(p->pid) / 10 * 11 < total && memory_is_fork_shared(p->pid);
		c->uses_stashes |= c->may_stash && p->forked && memory_is_large(p->pid);
	}
}

/* In the last round, marks the processes that were forked since the previous, and their parents. */
static void note_new_forks(struct copier *c, const pid_t *list, int count)
{
	for (int i = 0; i < count; i++) {
		struct proc_stat st = {0};

		if (find_or_add_process(c, list[i], &st) || !st.start || st.state == 'Z' ||
		    !memory_is_fork_shared(list[i]))
			continue;
		note_fork(c, st.parent);
		c->uses_stashes |= c->may_stash && memory_is_large(list[i]);
		if (c->uses_stashes && add_process(c, list[i], st.start))
			note_fork(c, list[i]);
	}
}

static int copy_pid(struct source *s, pid_t pid)
{
	struct copier *c = s->copier;
	struct proc_stat st;
	struct copied_process *p = find_or_add_process(c, pid, &st);

	if (!p)
		return 0;
	/* A job can have thousands of small processes, and criu saves those anyway. */
	if (c->last_round && !p->has_sent && !s->cmd->parks && !(p->forked && c->uses_stashes))
		return 0;
	return copy_process(s, p);
}

/* ------------------------------------------------------------------ smaps */

static void prepare_smaps(struct copier *c)
{
	for (struct copied_process *p = c->processes; p; p = p->hh.next) {
		_cleanup_(ranges_done) struct ranges shared = {0};

		(void)shared_watch_mappings(c->watch, p->pid, &shared);
		if (p->uffd >= 0 || shared.count)
			p->smaps = quick_smaps_new(
				p->pid, MAX(HUGE_BYTES, tasks_memory(p->pid) / 8), &shared);
	}
}

struct smaps_copy {
	const struct copied_process *process;
	int shared_uffd, images;
};

static void save_smaps(void *copies, size_t index)
{
	const struct smaps_copy *copy = (const struct smaps_copy *)copies + index;
	const struct copied_process *p = copy->process;
	_cleanup_free_ char *text = NULL;
	char name[IMAGE_NAME_MAX];

	if (quick_smaps_read(p->smaps, p->uffd, copy->shared_uffd, &text) < 0)
		return;
	snprintf(name, sizeof(name), SMAPS_COPY, (int)p->pid);
	if (images_write(copy->images, name, (uint8_t *)text, strlen(text)) < 0)
		unlinkat(copy->images, name, 0);
}

void copier_save_smaps(struct copier *c, int images)
{
	_cleanup_free_ struct smaps_copy *copies =
		calloc(HASH_COUNT(c->processes) + 1, sizeof(*copies));
	size_t count = 0;

	for (const struct copied_process *p = c->processes; copies && p; p = p->hh.next)
		if (p->smaps)
			copies[count++] =
				(struct smaps_copy){p, shared_watch_uffd(c->watch, p->pid), images};
	parallel_each(count, save_smaps, copies);
}

/* ------------------------------------------------------------------ written pages */

int source_watch(struct source *s, const struct chan_frame *f)
{
	_cleanup_(msg_freep) Worker__Watch *m =
		msg_unpack(&worker__watch__descriptor, f->body, f->len);
	_cleanup_fd_ int fd = chan_take_fd(s->w->chan);
	struct proc_stat st;
	struct copied_process *p;

	if (!m || fd < 0)
		return -EPROTO;
	if (m->shared) {
		shared_watch_add(s->copier->watch, m->pid, steal_fd(&fd));
		return 0;
	}
	p = find_or_add_process(s->copier, m->pid, &st);
	if (p && p->uffd < 0 && written_pages_begin(fd) == 0)
		p->uffd = steal_fd(&fd);
	return 0;
}

/*
 * Scans a process and adds its written pages to those that earlier rounds left unsent. Drops the
 * userfaultfd if the scan fails.
 */
static void find_written(struct copied_process *p, bool last)
{
	_cleanup_fd_ int pagemap = proc_open(p->pid, "pagemap");
	const struct ranges *mappings = &p->areas.anonymous;

	areas_done(&p->areas);
	p->scanned = pagemap >= 0 && memory_areas(p->pid, &p->areas) == 0 &&
		     (last ? written_pages_find_last(pagemap, mappings, &p->written, &p->present)
			   : written_pages_find(p->uffd, pagemap, mappings, &p->written)) == 0;
	if (p->scanned)
		return;
	p->uffd = fd_close(p->uffd);
	p->uffd_requested = false;
}

static bool find_all_written(struct copier *c, bool paused)
{
	struct copied_process *p, *next;
	bool any = false;

	HASH_ITER (hh, c->processes, p, next) {
		p->scanned = false;
		any |= p->uffd >= 0;
		if (paused && p->uffd >= 0)
			find_written(p, c->last_round);
	}
	return any;
}

/* Returns a large process without a userfaultfd, each one once, or 0. It was started, has grown, or
 * has executed another program since the copy began. */
static pid_t choose_unwatched(struct copier *c, const char *cgroup)
{
	_cleanup_free_ pid_t *list = NULL;
	const int n = tasks_list(cgroup, &list);
	struct proc_stat st;

	for (int i = 0; i < n; i++) {
		struct copied_process *p =
			memory_is_large(list[i]) ? find_or_add_process(c, list[i], &st) : NULL;

		if (!p || p->uffd >= 0 || p->uffd_requested ||
		    (!c->may_stash && memory_is_fork_shared(p->pid)))
			continue;
		p->uffd_requested = true;
		return p->pid;
	}
	return 0;
}

/*
 * Asks the guest to watch process @unwatched (0 for none) and to pause the job. Returns 1 if the
 * job is paused, 0 if it cannot be paused now, or a negative errno if the move is aborted.
 */
static int wait_paused(struct source *s, pid_t unwatched)
{
	_cleanup_(msg_freep) Worker__Paused *m = NULL;
	struct chan_frame f;
	int r = worker_tell(s->w, ENGINE_PAUSE, s->copier->bytes_sent, unwatched);

	while (r == 0 && (r = chan_recv(s->w->chan, &f, -1)) >= 0 && f.type == WORKER_WATCH)
		r = source_watch(s, &f);
	if (r < 0)
		return r;
	if (f.type == WORKER_DECIDE)
		return worker_take_abort(&f, &s->err);
	if (f.type == WORKER_PAUSED)
		m = msg_unpack(&worker__paused__descriptor, f.body, f.len);
	return m ? m->ok : -EPROTO;
}

/* Protects the pages while the job runs, which keeps the first scan as short as the later ones. */
static int prepare_tracking(struct source *s)
{
	struct copier *c = s->copier;
	int r;

	if (!find_all_written(c, false))
		return 0;
	r = wait_paused(s, 0);
	for (struct copied_process *p = c->processes; r > 0 && p; p = p->hh.next)
		if (p->uffd >= 0 && memory_areas(p->pid, &p->areas) == 0)
			written_pages_register(p->uffd, &p->areas.anonymous);
	if (r >= 0)
		r = worker_tell(s->w, ENGINE_GO_ON, 0, 0);
	for (struct copied_process *p = c->processes; r == 0 && p; p = p->hh.next) {
		_cleanup_fd_ int pagemap = proc_open(p->pid, "pagemap");

		if (pagemap >= 0)
			written_pages_prepare(pagemap, &p->areas.anonymous, &p->written);
	}
	return r < 0 && !*s->err.text ? err_sys(&s->err, r, "Cannot copy the job's memory") : r;
}

/* Estimates the bytes that the coming round must read. */
static uint64_t estimate_round_bytes(const struct copier *c, const pid_t *list, int count)
{
	uint64_t left = 0;

	for (int i = 0; i < count; i++) {
		const struct copied_process *p;

		HASH_FIND_INT(c->processes, &list[i], p);
		left += p && p->scanned ? ranges_bytes(&p->written) : tasks_memory(list[i]);
	}
	for (size_t i = 0; i < c->shared.count; i++)
		left += c->shared.list[i].mapping.end - c->shared.list[i].mapping.start;
	return left;
}

static void scan_shared(struct source *s)
{
	_cleanup_free_ pid_t *list = NULL;
	const int n = tasks_list(s->cmd->cgroup, &list);

	shared_watch_scan(s->copier->watch, list, n);
}

void copier_note_frozen(struct copier *c)
{
	shared_watch_hold(c->watch);
}

/*
 * Finds the written pages before a round. Pauses the job for the scan unless it is already frozen.
 */
static int scan_before_round(struct source *s, pid_t unwatched)
{
	struct copier *c = s->copier;
	const bool any = find_all_written(c, c->last_round);
	const bool shares = c->files && shared_watch_is_on(c->watch);
	int r;

	if (c->last_round)
		shared_watch_scan_last(c->watch, &c->hidden);
	if (c->last_round || (!any && !shares && !unwatched))
		return 0;
	r = wait_paused(s, unwatched);
	if (r < 0)
		return r;
	FAIL_POINT("ckpt/paused");
	(void)find_all_written(c, r);
	if (r > 0 && shares)
		scan_shared(s);
	return worker_tell(s->w, ENGINE_GO_ON, c->bytes_sent, 0);
}

/* ------------------------------------------------------------------ rounds */

/*
 * Updates the list of shared areas. If the earlier rounds found none, the last round leaves all
 * shared memory to criu.
 */
static int update_shared_areas(struct copier *c, const pid_t *list, int count)
{
	if (c->last_round && !c->shared.count)
		return 0;
	return shared_areas_find(&c->shared, list, count, c->shm_dev);
}

static int copy_round(struct source *s, pid_t unwatched)
{
	_cleanup_free_ pid_t *list = NULL;
	struct copier *c = s->copier;
	int r = scan_before_round(s, unwatched), n = tasks_list(s->cmd->cgroup, &list);

	if (r == 0)
		r = n < 0 ? n : update_shared_areas(c, list, n);
	if (r == 0 && c->files)
		r = shared_copy_choose(c->files, s);
	if (c->last_round) {
		note_new_forks(c, list, n);
	} else {
		note_forks(c, list, n);
		c->bytes_left = estimate_round_bytes(c, list, n);
	}
	/* Children come first, so that their parents find the shared pages in the stashes. */
	for (int i = n - 1; r == 0 && i >= 0; i--)
		r = copy_pid(s, list[i]);
	if (r == 0 && c->files && !c->last_round)
		r = shared_copy_send(c->files, s);
	if (r == 0)
		r = copy_flush(s);
	return r < 0 && !*s->err.text ? err_sys(&s->err, r, "Cannot copy the job's memory") : r;
}

/*
 * Packed pages in the sockets' buffers can stand for hundreds of MiB. The destination must not be
 * left to store them in the downtime.
 */
static int await_destination(struct source *s)
{
	const int64_t begin = clock_usec();
	const int r = xfer_ask_sync(s->net, WORKER_STALL_MS, &s->err);

	s->copier->sending_usec += clock_usec() - begin;
	return r;
}

static dev_t shm_device(const struct source *s)
{
	const char *path = source_shm_path(s);
	struct stat st;

	return path && stat(path, &st) == 0 ? st.st_dev : 0;
}

/* Has the last round send all the memory that can travel in rounds. */
static int skip_rounds(struct source *s)
{
	_cleanup_free_ pid_t *list = NULL;
	const int n = tasks_list(s->cmd->cgroup, &list);
	struct copier *c = s->copier;
	int r;

	note_forks(c, list, n);
	r = n < 0 ? n : update_shared_areas(c, list, n);
	return r < 0 ? err_sys(&s->err, r, "Cannot copy the job's memory") : 0;
}

int source_copy(struct source *s)
{
	const int64_t enough = (s->cmd->downtime ? s->cmd->downtime : DOWNTIME_MS) * 1000;
	struct copier *c = s->copier;
	/* A round must shrink to this. So all rounds send at most 2 or 5 times the memory. */
	const unsigned int percent = s->cmd->urgent ? 50 : 80;
	uint64_t before = UINT64_MAX;
	unsigned int newcomers = 0;
	pid_t unwatched = 0;
	int r;

	c->shm_dev = shm_device(s);
	c->may_stash = s->cmd->may_stash && !getenv(GRAFT_ENV);
	if (s->cmd->parks)
		return skip_rounds(s);
	if (!s->is_plain && shared_copy_new(&c->files) < 0)
		return err_sys(&s->err, -ENOMEM, "Cannot copy the job's memory");
	r = prepare_tracking(s);
	if (r < 0)
		return r;
	for (c->round = 1; c->round <= ROUNDS_MAX; c->round++) {
		const uint64_t sent = c->bytes_sent;

		c->sending_usec = 0;
		r = copy_round(s, unwatched);
		if (r == 0 && !s->is_plain && c->bytes_sent - sent >= SYNC_BYTES)
			r = await_destination(s);
		if (r < 0)
			return r;
		if (c->round == 1)
			prepare_smaps(c);
		FAIL_POINT("ckpt/copied");
		unwatched = newcomers < NEWCOMERS_MAX ? choose_unwatched(c, s->cmd->cgroup) : 0;
		newcomers += unwatched != 0;
		/* Stop when the job writes as fast as we send, or when the rest is sent soon. */
		if (!unwatched &&
		    (c->bytes_sent - sent > before / 100 * percent || c->sending_usec <= enough))
			break;
		/* The next round also sends all memory of the new process, so it may be longer. */
		before = unwatched ? UINT64_MAX : c->bytes_sent - sent;
	}
	/* The rest has stopped shrinking, so it will take as long as the latest round did. */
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
	struct copier *c = s->copier;
	int r;

	c->last_round = true;
	if (s->precopies) {
		FAIL_POINT("ckpt/last-round");
		r = copy_round(s, 0);
		if (r < 0)
			return r;
		steps_add(&s->w->steps, "copied the rest");
	}
	r = hidden_publish(&c->hidden);
	return r < 0 ? err_sys(&s->err, r, "Cannot list the pages that were sent") : 0;
}

int source_copy_last_shared(struct source *s)
{
	int r;

	if (!s->copier->files || !s->copier->shared.count)
		return 0;
	r = shared_copy_send(s->copier->files, s);
	steps_add(&s->w->steps, shared_watch_is_on(s->copier->watch) ? "copied shared writes"
								     : "copied shared memory");
	return r < 0 && !*s->err.text ? err_sys(&s->err, r, "cannot copy the job's shared memory")
				      : r;
}

void copier_cancel(struct copier *c)
{
	hidden_cancel(&c->hidden);
}
