/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps the blocks of PIDs and routes signals between jobs; see job_pids.h. Home asks one job after
 * the other, and each reply says where the search stands. So home may forget it in a restart.
 */
#include "daemon/home/job_pids.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/config/settings.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/net/message.h"
#include "common/system/proc.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"
#include "daemon/home/jobs.h"
#include "daemon/home/saved/parking.h"
#include "daemon/mfs/barrier.h"
#include "job/container/job_spec.h"
#include "job/container/pid_range.h"
#include "policy/pid_blocks.h"

#define HISTORY_FILE CONF_RUN "/pids"
#define RANGE_MAX (PID_LIMIT / 32) /* the largest block; a search looks that far for any job */
#define PATIENCE_MS 60000
#define POLL_MS 250 /* a proxy will ask again, and its root's other calls wait meanwhile */
/* Other users choose their jobs' PIDs and nodes, so those jobs may delay a call only a little. */
#define STRANGERS_MAX 4
#define STRANGERS_MS 3000

/* -------------------------------------------------------------------------------- blocks */

static bool is_valid_range(const Mosix__PidRange *r)
{
	return !r->base.n_unknown_fields && r->first >= INIT_PIDS_MIN && r->first <= INT32_MAX &&
	       r->count <= RANGE_MAX;
}

/*
 * The blocks of the jobs, side by side and sorted: a walk over the jobs themselves takes twenty
 * times as long.
 */
static struct pid_block *held;
static struct holder {
	uint32_t job; /* the lower half of its number */
	uint32_t uid;
	uint32_t clash; /* the lowest PID above its block that an ended job of that user has used */
} *holders;
static size_t held_count, held_max, holder_max;

static struct pid_block block_of(const struct job *j)
{
	return (struct pid_block){j->spec->pids->first, j->spec->pids->count};
}

/* Returns 1 + the index of the job's block, or 0. */
static size_t find_holder(const struct job *j)
{
	size_t i = held_count;

	while (i && holders[i - 1].job != (uint32_t)j->id)
		i--;
	return i;
}

static uint32_t clash_of(const struct job *j)
{
	const size_t i = find_holder(j);

	return i ? holders[i - 1].clash : UINT32_MAX;
}

void job_pids_forget(struct job *j)
{
	const size_t i = find_holder(j);

	if (!i)
		return;
	memmove(held + i - 1, held + i, (held_count - i) * sizeof(*held));
	memmove(holders + i - 1, holders + i, (held_count - i) * sizeof(*holders));
	held_count--;
}

/* Without memory the block stays unknown, and another job may get an overlapping one. */
void job_pids_note(struct job *j)
{
	const uint32_t clash = clash_of(j);
	size_t i;

	job_pids_forget(j);
	if (!j->spec->pids || !is_valid_range(j->spec->pids) ||
	    j->state == MOSIX__JOB_STATE__JOB_ENDED ||
	    ARRAY_RESERVE(held, held_max, held_count + 1) < 0 ||
	    ARRAY_RESERVE(holders, holder_max, held_count + 1) < 0)
		return;
	for (i = held_count++; i && held[i - 1].first > j->spec->pids->first; i--) {
		held[i] = held[i - 1];
		holders[i] = holders[i - 1];
	}
	held[i] = block_of(j);
	holders[i] = (struct holder){(uint32_t)j->id, j->spec->uid, clash};
}

/* A file in /run outlasts mosixd as long as the machine's own count of PIDs does. */
static struct pid_history *get_history(void)
{
	static struct pid_history *history, in_memory;
	_cleanup_fd_ int fd = -1;
	void *file = MAP_FAILED;

	if (history)
		return history;
	fd = open(HISTORY_FILE, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	/* A write to a hole would kill us if /run is full. */
	if (fd >= 0 && fallocate(fd, 0, 0, sizeof(*history)) == 0)
		file = mmap(NULL, sizeof(*history), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (file == MAP_FAILED)
		log_warn("Cannot use " HISTORY_FILE ": %s; jobs may repeat PIDs after a restart",
			 strerror(errno));
	history = file == MAP_FAILED ? &in_memory : file;
	return history;
}

static uint32_t last_process(void *proc, struct pid_block b)
{
	return pid_range_last_process(*(const int *)proc, b.first, b.count);
}

static struct pid_block choose_block(struct pid_view v)
{
	static bool was_crowded;
	_cleanup_fd_ int proc = open("/proc", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	struct pid_history *h = get_history();
	struct pid_block b;
	bool is_crowded;

	/* Other homes, and this one before its reboot, should not give out the same PIDs. */
	if (!h->cursor)
		h->cursor = (v.home_last + v.max / 4 + arc4random_uniform(v.max / 4)) % v.max;
	v.last_process = last_process;
	v.arg = &proc;
	is_crowded = !pid_blocks_choose(h, &v, &b);
	if (is_crowded && !was_crowded)
		log_warn("There are too few PIDs for %zu jobs, so new jobs share theirs with "
			 "others; raise kernel.pid_max",
			 held_count);
	was_crowded = is_crowded;
	return b;
}

/*
 * A mosix-run that proposes no PIDs is too old for a block. But none proposes any for a detached
 * job of the queue.
 */
int job_pids_choose(Mosix__JobStart *m, struct err *e)
{
	struct pid_view v = {.min = INIT_PIDS_MIN,
			     .caller = m->spec->pid,
			     .held = held,
			     .held_count = held_count};
	Mosix__PidRange range = MOSIX__PID_RANGE__INIT;
	struct pid_block b;

	msg_free(steal_ptr(m->spec->pids));
	for (size_t i = 0; i < m->n_pids; i++)
		if (i == JOB_PID_RANGES_MAX || !is_valid_range(m->pids[i]))
			return err_set(e, -EINVAL, "The job's range of process IDs is not valid");
	if ((!m->n_pids && !(m->spec->queue && m->spec->detach)) ||
	    !pid_range_read_limits(&v.max, &v.home_last))
		return 0;
	b = choose_block(v);
	range.has_first = range.has_count = true;
	range.first = b.first;
	range.count = b.count;
	m->spec->pids = msg_copy(&range.base);
	return m->spec->pids ? 0 : err_sys(e, -ENOMEM, "Cannot start the job");
}

bool job_pids_spend(const struct job *j, uint32_t last)
{
	bool has_clashed = last >= clash_of(j);
	struct pid_block b;

	if (!j->spec->pids || !is_valid_range(j->spec->pids))
		return false;
	b = block_of(j);
	pid_blocks_spend(get_history(), b, last);
	for (size_t i = 0; last >= pid_block_start(b) && i < held_count; i++) {
		const uint32_t start = pid_block_start(held[i]);

		if (holders[i].uid != j->spec->uid)
			continue;
		if (held[i].first + held[i].count <= b.first)
			holders[i].clash = MIN(holders[i].clash, pid_block_start(b));
		has_clashed |= start >= b.first + b.count && start <= last;
	}
	return has_clashed;
}

void job_pids_keep(const struct job *j)
{
	if (j->spec->pids)
		(void)job_pids_spend(j, j->spec->pids->first + j->spec->pids->count - 1);
}

/* ------------------------------------------------------------------------------- signals */

#define NO_RANK UINT64_MAX

static bool is_stranger(const struct job *j, const struct job *asker)
{
	return j->spec->uid != asker->spec->uid;
}

/* False if @j will not answer soon. A link that is down for a moment does not count. */
static bool can_answer(const struct job *j)
{
	const struct node *n = nodes_find(j->d, j->copy.node);

	return n && !n->reported_lost && (!node_info(n) || node_info(n)->descriptors);
}

static bool is_tree_from(const struct job *j, const struct job *root)
{
	return j->spec->split && j->spec->pid == root->kill.tree && j->copy.gen > 1 &&
	       !is_stranger(j, root) &&
	       j->spec->parent == (root->spec->parent ? root->spec->parent : root->id);
}

/*
 * Returns the place of @j in the search: the user's own jobs come first, so that no other user's
 * job can hide them, and among those the ones whose PIDs begin just below @pid.
 */
static uint64_t rank_of(const struct job *j, const struct job *asker, uint32_t pid)
{
	const Mosix__JobSpec *s = j->spec;
	uint32_t distance;

	if (j == asker || j->state == MOSIX__JOB_STATE__JOB_ENDED ||
	    (j->state == MOSIX__JOB_STATE__JOB_STARTING && !s->restore_file) || !s->pids)
		return NO_RANK;
	if (asker->kill.tree)
		return is_tree_from(j, asker) ? (uint32_t)j->id : NO_RANK;
	distance = pid == s->pid ? 0 : pid - job_spec_first_pid(s);
	if (distance >= RANGE_MAX)
		return NO_RANK;
	return (uint64_t)is_stranger(j, asker) << 63 | (uint64_t)distance << 32 | (uint32_t)j->id;
}

/* A job has a PID beyond its block only if it has outgrown that, so it must not delay the call. */
static bool is_worth_asking(const struct job *j, const struct job *asker, uint32_t pid)
{
	const Mosix__JobSpec *s = j->spec;

	if (!asker->kill.tree && pid != s->pid && pid - s->pids->first >= s->pids->count)
		return can_answer(j) && !j->search && !j->checkpoints.awaits_recovery &&
		       node_is_reachable(nodes_find(j->d, j->copy.node));
	return !is_stranger(j, asker) || can_answer(j);
}

/* Returns the job to ask after @last, which may be NULL; or NULL if none is left. */
static struct job *next_candidate(const struct job *asker, const struct job *last, uint32_t pid)
{
	const uint64_t after = last ? rank_of(last, asker, pid) : 0;
	uint64_t best = NO_RANK;
	struct job *found = NULL;

	for (struct job *j = jobs_first(asker->d); j; j = j->hh.next) {
		const uint64_t rank = rank_of(j, asker, pid);

		if (rank > after && rank < best && is_worth_asking(j, asker, pid)) {
			best = rank;
			found = j;
		}
	}
	return found;
}

static void send_to_copy(const struct job *j, uint16_t type, Mosix__Kill *m)
{
	m->job = j->id;
	m->gen = j->copy.gen;
	(void)node_send(j->d, j->copy.node, type, &m->base);
}

static void answer(const struct job *asker, Mosix__Kill *m, uint32_t error)
{
	m->has_error = true;
	m->error = error;
	send_to_copy(asker, MOSIX__MSG_TYPE__MSG_KILL_ANSWER, m);
}

/* A detached job has no deputy with its user's rights, so it only learns what lives at home. */
static uint32_t look_at_home(const struct job *asker, const Mosix__Kill *m)
{
	uid_t uid;

	if (!asker->spec->detach || asker->kill.tree || proc_uid((pid_t)m->pid, &uid) < 0)
		return ESRCH;
	return m->signal || (asker->spec->uid && asker->spec->uid != uid) ? EPERM : 0;
}

/* Returns what kill() is to report. */
static uint32_t signal_parked(struct job *asker, struct job *j, uint32_t signal)
{
	if (signal && job_signal(j, signal, NULL) < 0)
		return EPERM;
	asker->kill.is_delivered = true;
	return 0;
}

/* If the user's own job does not answer, its process may well live. EPERM says so. */
static void search(struct job *asker, const struct job *last, Mosix__Kill *m)
{
	const int64_t waited_ms = clock_ms() - asker->kill.begun_ms;
	struct job *j = next_candidate(asker, last, m->pid);

	if (asker->kill.is_delivered) {
		answer(asker, m, 0);
		return;
	}
	if (j && !j->copy.node && !is_stranger(j, asker) && parking_is_main_pid(j, m->pid)) {
		answer(asker, m, signal_parked(asker, j, m->signal));
		return;
	}
	if (j && is_stranger(j, asker) &&
	    (waited_ms > STRANGERS_MS || ++asker->kill.strangers > STRANGERS_MAX))
		j = NULL;
	if (!j || !can_answer(j) ||
	    waited_ms > (asker->kill.tree && !m->signal ? POLL_MS : PATIENCE_MS)) {
		answer(asker, m, j ? EPERM : look_at_home(asker, m));
		return;
	}
	/* Any user can give a process the PID that root means, so root too only learns of it. */
	m->has_forbidden = true;
	m->forbidden = is_stranger(j, asker);
	send_to_copy(j, MOSIX__MSG_TYPE__MSG_KILL_ORDER, m);
}

static void begin_search(struct mosixd *d, uint64_t job, uint64_t serial)
{
	struct job *asker = jobs_find(d, job);
	Mosix__Kill m = MOSIX__KILL__INIT;

	if (!asker || asker->kill.serial != serial || asker->kill.gen != asker->copy.gen)
		return;
	m.has_job = m.has_gen = m.has_asker = m.has_asker_gen = true;
	m.has_serial = m.has_pid = m.has_signal = true;
	m.asker = job;
	m.asker_gen = asker->kill.gen;
	m.serial = serial;
	m.pid = asker->kill.pid;
	m.signal = asker->kill.signal;
	search(asker, NULL, &m);
}

/* Returns the job whose present copy has sent @m, or NULL. */
static struct job *find_sender(struct mosixd *d, uint32_t from, const Mosix__Kill *m)
{
	struct job *j = jobs_find(d, m->job);

	return j && j->copy.node == from && j->copy.gen == m->gen ? j : NULL;
}

static bool is_valid(const Mosix__Kill *m)
{
	return m->pid > 1 && m->pid <= INT32_MAX && m->signal < NSIG;
}

int job_pids_on_ask(struct mosixd *d, uint32_t from, Mosix__Kill *m)
{
	struct job *asker = find_sender(d, from, m);

	if (!is_valid(m))
		return -EPROTO;
	if (!asker)
		return 0;
	if (asker->kill.gen != m->gen || asker->kill.serial != m->serial)
		asker->kill = (struct job_kill){m->gen,     m->pid, m->signal, m->serial,
						clock_ms(), 0,      m->tree,   false};
	asker->kill.strangers = 0;
	/* The handler of a signal may read files that its sender has just changed. */
	if (!m->signal || !mfs_barrier(d, begin_search, asker->id, m->serial))
		begin_search(d, asker->id, m->serial);
	return 0;
}

int job_pids_on_done(struct mosixd *d, uint32_t from, Mosix__Kill *m)
{
	const struct job *asked = find_sender(d, from, m);
	struct job *asker = jobs_find(d, m->asker);

	if (!is_valid(m))
		return -EPROTO;
	if (!asked || !asker || asker->kill.gen != m->asker_gen ||
	    asker->kill.serial != m->serial || asker->copy.gen != m->asker_gen ||
	    rank_of(asked, asker, m->pid) == NO_RANK)
		return 0;
	if (m->error == ESRCH)
		search(asker, asked, m);
	else
		answer(asker, m, m->error ? EPERM : 0);
	return 0;
}
