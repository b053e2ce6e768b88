/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs the threads of the write tracker; see watch.h. */
#include "mfsfuse/server/tracker/watch.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <sys/param.h>
#include <unistd.h>
#include <utlist.h>

#include "common/array.h"
#include "common/clock.h"
#include "common/config/settings.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/scope_lock.h"
#include "mfsfuse/server/base/credentials.h"
#include "mfsfuse/server/base/server.h"
#include "mfsfuse/server/tracker/authors.h"
#include "mfsfuse/server/tracker/events.h"
#include "mfsfuse/server/tracker/power_cut.h"
#include "mfsfuse/server/tracker/short_threads.h"
#include "mfsfuse/wire/start_thread.h"

#define WATCHES_MAX 1024u
#define BATCH_USEC 20000 /* meanwhile the kernel merges a writer's events */
#define SAVE_MS 2000
#define FRESH_MS 50   /* by its time, such a change could be newer than the saved log */
#define BUSY_MS 60000 /* a request may hang in a file system, and others must not pile up */
#define PRUNE_MS 60000
/* A write log is saved well within this time after a change, unless the node goes down first. */
#define LAST_NSEC INT64_C(5000000000)

struct watch {
	struct log_name name;
	struct write_log log;
	enum log_news news;
	int64_t news_ms, saved_ms;
	uint64_t restore; /* a restore that the write log does not follow, and its deputy */
	pid_t restore_deputy;
	pid_t user; /* the thread that serves a request, or 0; it owns the next two */
	struct local_files *files;
	bool has_rebooted;
	bool may_close_gap; /* that a power cut has left, in place of @former_gap */
	uint32_t former_gap;
	struct watch *prev, *next;
};

static struct tracker_queues queues;
static int64_t start_nsec;
static pthread_key_t thread_job;
static atomic_uint count; /* of @watches */

/* Protects what follows, and authors.c. Only the saver removes a watch. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static struct watch *watches;
static int unsynced[256];
static size_t unsynced_count;
static bool has_work;

static void add_news(struct watch *w, enum log_news news)
{
	if (news)
		w->news_ms = clock_ms();
	if (news <= w->news)
		return;
	w->news = news;
	has_work = true;
	pthread_cond_broadcast(&changed);
}

/* ------------------------------------------------------------------ events */

static enum author author_for(const struct watch *w, const struct change_event *e, uint32_t job)
{
	const pid_t tid = e->tid;

	if (tid && tid == w->user)
		return AUTHOR_REWIND;
	if ((tid && (tid == w->log.deputy || tid == w->restore_deputy)) ||
	    (job && job == jobid_seq(w->log.job)))
		return AUTHOR_JOB;
	if (job == AUTHORS_UNKNOWN && e->mask & TRACKER_NAME_EVENTS &&
	    authors_has_queue(jobid_seq(w->log.job)) && watch_is_alive(w->log.job))
		return AUTHOR_UNKNOWN;
	return AUTHOR_OTHER;
}

/* Many jobs may work in one directory, and need no copies of each other's files. */
static void leave_to_other_job(struct write_log *log, const struct change_event *e)
{
	struct logged_file *f = e->self.known ? write_log_find(log, &e->self.key) : NULL;

	if (f && f->facts.written == WRITE_LOG_FIRST_EPOCH && watch_is_alive(log->job))
		f->facts.written = 0;
}

static void take_event(const struct change_event *e, void *looks)
{
	uint32_t job = authors_find(e->tid);

	if (job == AUTHORS_UNKNOWN)
		job = short_threads_find(queues.processes, e);
	if (e->mask == FAN_CLOSE_WRITE && authors_is_working_for_job(e->tid))
		return;
	for (struct watch *w = watches; w; w = w->next) {
		const enum author author = author_for(w, e, job);

		if (author == AUTHOR_OTHER && job && job != AUTHORS_UNKNOWN &&
		    e->mask != FAN_CLOSE_WRITE)
			leave_to_other_job(&w->log, e);
		add_news(w, events_note(looks, &w->log, e, author));
	}
}

static void read_queue(void)
{
	struct event_looks looks = {.queues = queues};

	change_queue_read(queues.threads, take_event, &looks);
	local_files_free(looks.files);
}

/* The thread may be acting for a user, who cannot find out to which job a writer belongs. */
static void read_events(void)
{
	credentials_call_raised(read_queue);
}

static void *reader_thread(void *arg)
{
	for (;;) {
		(void)fd_poll(change_queue_fd(queues.threads), POLLIN, count ? 250 : -1);
		usleep(BATCH_USEC);
		LOCK_SCOPE(&lock);
		read_events();
		short_threads_expire(queues.processes);
		authors_expire();
	}
	return arg;
}

static bool is_followed(uint32_t job)
{
	for (const struct watch *w = watches; w; w = w->next)
		if (jobid_seq(w->log.job) == job)
			return true;
	return false;
}

/* Its earlier events must be read first, since they name only the thread. */
static void switch_thread(uint32_t job)
{
	read_events();
	if (pthread_setspecific(thread_job, (void *)(uintptr_t)job) == 0)
		authors_set_thread(gettid(), job);
}

static void on_thread_end(void *job)
{
	LOCK_SCOPE(&lock);
	switch_thread(0);
}

void watch_work_for(uint32_t job)
{
	const uintptr_t former = !queues.threads ? 0 : (uintptr_t)pthread_getspecific(thread_job);

	if (job == former || (!former && !count))
		return;
	if (job)
		job = jobid_seq(witness_root_of(jobid_make(server.node, job)));
	if (job == former)
		return;
	LOCK_SCOPE(&lock);
	if (is_followed(job))
		switch_thread(job);
	else if (former)
		switch_thread(0);
}

/* Returns a queue to free without the lock, since that waits for the kernel. */
static struct change_queue *take_queue(uint32_t job, pid_t init, struct change_queue *queue)
{
	LOCK_SCOPE(&lock);
	if (!is_followed(job))
		return queue;
	if (init > 0)
		authors_add_members(init, job);
	return authors_swap_queue(job, queue);
}

void watch_note_arrival(uint64_t job, pid_t init)
{
	change_queue_free(
		take_queue(jobid_seq(job), init, init > 0 ? authors_open_queue(init) : NULL));
}

void watch_note_speaker(uint64_t job, pid_t pid)
{
	LOCK_SCOPE(&lock);
	authors_add_speaker(pid, jobid_seq(job));
}

/* ------------------------------------------------------------------ requests */

struct write_log *watch_lock(struct watch *w)
{
	pthread_mutex_lock(&lock);
	read_events();
	return &w->log;
}

void watch_unlockp(struct write_log *const *log)
{
	pthread_mutex_unlock(&lock);
}

/* Nobody has watched since the write log was saved, so only its times can clear a file. */
static void note_missed_changes(const struct watch *w, struct write_log *log)
{
	const int64_t down_nsec =
		w->has_rebooted ? MIN(log->saved_nsec, start_nsec - LAST_NSEC) + LAST_NSEC : 0;

	for (struct logged_file *f = log->files; f; f = f->hh.next) {
		int64_t changed_nsec;
		struct stat st;

		if (!local_files_stat(w->files, &f->facts.key, &st) || S_ISDIR(st.st_mode))
			continue;
		/* A writer can set the mtime back, as cp -p does. */
		changed_nsec = file_time_nsec(st.st_ctim);
		if (changed_nsec <= log->saved_nsec &&
		    file_time_nsec(st.st_mtim) <= f->facts.seen_nsec)
			continue;
		if (changed_nsec > down_nsec || f->facts.written <= WRITE_LOG_FIRST_EPOCH)
			f->facts.foreign = log->epoch;
		else
			f->facts.written = f->facts.unseen = log->epoch;
		f->facts.seen_nsec = changed_nsec;
	}
}

static void load_log(struct watch *w)
{
	struct write_log stored = {0};

	log_store_read(&w->name, &stored);
	stored.epoch = MAX(stored.epoch, WRITE_LOG_FIRST_EPOCH);
	stored.epoch_nsec = clock_read_nsec(CLOCK_REALTIME_COARSE);
	if (stored.job && !stored.has_ended) {
		w->former_gap = stored.gap;
		stored.gap = stored.epoch;
		w->has_rebooted = !witness_is_following(stored.job);
	}
	if (w->has_rebooted || !watch_is_alive(stored.job))
		stored.deputy = 0;
	if (stored.job)
		log_store_list(stored.job, &w->name);
	/* The job may have run unseen under a later process than the one that has saved the log. */
	w->may_close_gap = w->has_rebooted && server.former_nsec &&
			   stored.saved_nsec > server.former_nsec &&
			   power_cut_has_hidden_nothing(w->files, &stored, start_nsec);
	/* Writes in /mfs wait for the lock, so a first pass gets the inodes from the disk. */
	note_missed_changes(w, &stored);
	WITH_LOG(log, w);
	write_log_done(log);
	*log = stored;
	note_missed_changes(w, log);
}

static struct watch *find_watch(const struct log_name *name)
{
	struct watch *w = watches;

	while (w && strcmp(w->name.s, name->s) != 0)
		w = w->next;
	return w;
}

static struct watch *take_watch(const struct log_name *name)
{
	const struct timespec deadline = clock_deadline(BUSY_MS);
	struct watch *w;

	LOCK_SCOPE(&lock);
	while ((w = find_watch(name)) && w->user)
		if (pthread_cond_clockwait(&changed, &lock, CLOCK_MONOTONIC, &deadline))
			return NULL;
	if (!w) {
		w = count < WATCHES_MAX ? calloc(1, sizeof(*w)) : NULL;
		if (!w)
			return NULL;
		w->name = *name;
		DL_APPEND(watches, w);
		count++;
	}
	switch_thread(0);
	w->user = gettid();
	return w;
}

struct watch *watch_begin(const struct log_name *name, uid_t uid, gid_t gid)
{
	_cleanup_(watch_endp) struct watch *w = !queues.threads ? NULL : take_watch(name);

	if (w)
		w->files = local_files_new(queues, uid, gid);
	if (!w || !w->files)
		return NULL;
	if (!w->log.epoch) /* only this thread changes it */
		load_log(w);
	return steal_ptr(w);
}

void watch_endp(struct watch **w)
{
	if (!*w)
		return;
	local_files_free(steal_ptr((*w)->files));
	credentials_raise();
	LOCK_SCOPE(&lock);
	read_events();
	(*w)->user = 0;
	(*w)->news = NEWS_NONE; /* so that all who wait are woken */
	add_news(*w, NEWS_URGENT);
}

const struct local_files *watch_files(const struct watch *w)
{
	return w->files;
}

bool watch_find_place(struct watch *w, const struct object_key *dir, char ret[PATH_MAX])
{
	WITH_LOG(log, w);
	const struct logged_file *f = write_log_find(log, dir);

	return f && f->path && snprintf(ret, PATH_MAX, "%s", f->path) < PATH_MAX;
}

void watch_close_gap(struct watch *w)
{
	WITH_LOG(log, w);

	if (!w->may_close_gap)
		return;
	w->may_close_gap = false;
	log->gap = w->former_gap;
	for (struct logged_file *f = log->files; f; f = f->hh.next)
		f->facts.unseen = 0;
}

bool watch_has_rebooted(const struct watch *w)
{
	return w->has_rebooted;
}

bool watch_is_alive(uint64_t job)
{
	char path[64];
	struct stat st;

	snprintf(path, sizeof(path), CONF_RUN "/jobs/%s", jobid_str(job).s);
	return stat(path, &st) == 0 || errno != ENOENT;
}

/* Returns a queue to free without the lock. */
static struct change_queue *stop_following(uint64_t job)
{
	log_store_list(job, NULL);
	return authors_swap_queue(jobid_seq(job), NULL);
}

void watch_follow(struct watch *w, uint64_t job, pid_t deputy)
{
	struct write_log *log = watch_lock(w);
	struct change_queue *queue = NULL;

	if (log->job != job)
		queue = stop_following(log->job);
	log_store_list(job, &w->name);
	log->job = job;
	log->deputy = deputy;
	w->has_rebooted = w->may_close_gap = false;
	watch_unlockp(&log);
	change_queue_free(queue);
}

void watch_note_restore(struct watch *w, uint64_t job, pid_t deputy)
{
	LOCK_SCOPE(&lock);
	w->restore = job;
	w->restore_deputy = deputy;
}

void watch_sync(int fd)
{
	LOCK_SCOPE(&lock);
	if (unsynced_count < ARRAY_SIZE(unsynced))
		unsynced[unsynced_count++] = fd;
	else
		close(fd);
}

/* ------------------------------------------------------------------ the saver */

/* The next three need the lock, and drop it while they wait. */

static void save_log(struct watch *w, bool has_ended)
{
	struct packer p = {0};
	bool is_saved;

	w->log.saved_nsec = clock_read_nsec(CLOCK_REALTIME);
	read_events();
	w->saved_ms = clock_ms();
	w->news = !has_ended && w->saved_ms < w->news_ms + FRESH_MS ? NEWS_PLAIN : NEWS_NONE;
	w->log.has_ended = has_ended;
	if (has_ended)
		w->log.deputy = 0;
	if (!w->log.job)
		return;
	write_log_pack(&w->log, &p);
	pthread_mutex_unlock(&lock);
	is_saved = log_store_write(&w->name, &p);
	free(p.data);
	pthread_mutex_lock(&lock);
	if (!is_saved)
		w->news = MAX(w->news, NEWS_PLAIN);
}

static void remove_watch(struct watch *w)
{
	static int64_t prune_ms;
	struct change_queue *queue = stop_following(w->log.job);

	DL_DELETE(watches, w);
	write_log_done(&w->log);
	free(w);
	if (--count == 0) {
		change_queue_unwatch_all(queues.threads, FAN_MARK_FILESYSTEM);
		change_queue_unwatch_all(queues.processes, FAN_MARK_FILESYSTEM);
	}
	pthread_mutex_unlock(&lock);
	change_queue_free(queue);
	if (clock_ms() >= prune_ms) {
		prune_ms = clock_ms() + PRUNE_MS;
		log_store_prune();
	}
	pthread_mutex_lock(&lock);
}

static void save_logs(void)
{
	struct watch *w, *next;

	DL_FOREACH_SAFE (watches, w, next) {
		bool has_ended;

		if (w->news != NEWS_URGENT && clock_ms() < w->saved_ms + SAVE_MS)
			continue;
		if (w->restore && !watch_is_alive(w->restore)) {
			read_events();
			w->restore = 0;
			w->restore_deputy = 0;
		}
		has_ended = !w->user && !watch_is_alive(w->log.job);
		if (w->news || has_ended)
			save_log(w, has_ended);
		if (has_ended && !w->user && !w->news && !w->restore)
			remove_watch(w);
	}
}

static void resume_log(const struct log_name *name)
{
	struct watch *w = watch_begin(name, 0, 0);

	watch_endp(&w);
}

static void *saver_thread(void *arg)
{
	log_store_each_listed(resume_log);
	for (;;) {
		const struct timespec tick = clock_deadline(count ? SAVE_MS / 2 : INT_MAX);

		LOCK_SCOPE(&lock);
		if (!has_work)
			pthread_cond_clockwait(&changed, &lock, CLOCK_MONOTONIC, &tick);
		has_work = false;
		save_logs();
	}
	return arg;
}

/* A large file would hold the saver up for too long. */
static void *sync_thread(void *arg)
{
	for (;;) {
		_cleanup_fd_ int fd = -1;

		pthread_mutex_lock(&lock);
		while (!unsynced_count)
			pthread_cond_wait(&changed, &lock);
		fd = unsynced[--unsynced_count];
		pthread_mutex_unlock(&lock);
		(void)fdatasync(fd);
	}
	return arg;
}

void watch_start(void)
{
	const unsigned int flags = CHANGES_WITH_TARGET | CHANGES_BOUNDED;
	int r = -pthread_key_create(&thread_job, on_thread_end);

	start_nsec = clock_read_nsec(CLOCK_REALTIME);
	authors_init();
	if (r == 0) {
		queues.threads = change_queue_new(flags);
		queues.processes =
			queues.threads ? change_queue_new(flags | CHANGES_BY_PROCESS) : NULL;
		r = queues.processes ? thread_start(reader_thread, NULL, 0) : -errno;
	}
	if (r == 0)
		r = thread_start(sync_thread, NULL, 0);
	if (r == 0)
		r = thread_start(saver_thread, NULL, 0);
	if (r == 0)
		return;
	log_warn("Cannot watch what saved jobs write, so a restore needs --overwrite: %s",
		 strerror(-r));
	queues.threads = NULL;
}
