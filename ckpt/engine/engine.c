/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The guest's side of the engine (see engine.h): starts the worker, sends it commands and receives
 * its events. However the worker ends, the guest gets one final event, after both worker and criu
 * have exited. Cleans up after a dead worker: kills a partly restored job, removes criu's temporary
 * files and makes named sockets reachable again.
 */
#include "ckpt/engine/engine.h"

#include <assert.h>
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/pidfd.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "ckpt/criu/leftover_files.h"
#include "ckpt/engine/engine_priv.h"
#include "ckpt/process/program_paths.h"
#include "ckpt/sockets/named_sockets.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/net/message.h"
#include "common/system/cgroup.h"
#include "common/system/child.h"

#define PROGRAM "mosix-ckpt"
/*
 * If the worker dies at the source, criu gets this long to put the job's processes back in order
 * before it is killed.
 */
#define CRIU_GRACE_S 20
#define FREE_GRACE_MS 3000

/* ------------------------------------------------------------------ phases */

#define BIT(n) (1u << (n))
#define BEFORE_DUMP (BIT(PHASE_STARTED) | BIT(PHASE_COPYING))

static const struct {
	const char *name;
	unsigned int roles, follows; /* bit masks */
} phases[] = {
	[PHASE_STARTED] = {"started", 0, 0},
	[PHASE_COPYING] = {"copying", BIT(ENGINE_SOURCE), BIT(PHASE_STARTED)},
	[PHASE_DUMPING] = {"dumping", BIT(ENGINE_SOURCE), BEFORE_DUMP},
	[PHASE_DUMPED] = {"dumped", BIT(ENGINE_SOURCE), BIT(PHASE_DUMPING)},
	[PHASE_COMMITTING] = {"committing", BIT(ENGINE_SOURCE), BIT(PHASE_DUMPED)},
	[PHASE_ABORTING] = {"aborting", BIT(ENGINE_SOURCE), ~BIT(PHASE_COMMITTING)},
	[PHASE_RECEIVING] = {"receiving", BIT(ENGINE_DESTINATION), BIT(PHASE_STARTED)},
	[PHASE_RESTORING] = {"restoring", BIT(ENGINE_DESTINATION), BIT(PHASE_RECEIVING)},
	[PHASE_ENDED] = {"ended", ~0u, ~0u},
};

void engine_enter(struct engine *en, enum engine_phase phase)
{
	if (en->phase == PHASE_ENDED)
		return;
	log_debug("The migration engine of process %d goes from %s to %s", (int)getpid(),
		  phases[en->phase].name, phases[phase].name);
	assert(phases[phase].roles & BIT(en->role));
	assert(phases[phase].follows & BIT(en->phase));
	en->phase = phase;
}

/* ------------------------------------------------------------------ start */

static void exec_worker(const char *path, enum engine_role role, int fd, const char *cgroup)
{
	char text[16];
	char *argv[] = {(char *)(uintptr_t)PROGRAM, (char *)(uintptr_t)"source", text,
			(char *)(uintptr_t)cgroup, NULL};

	if (role == ENGINE_DESTINATION)
		argv[1] = (char *)(uintptr_t)"destination";
	else
		argv[3] = NULL;
	snprintf(text, sizeof(text), "%d", fd);
	fd_set_cloexec(fd, false);
	execv(path, argv);
	_exit(CHILD_FAILED);
}

static int change_epoll(struct engine *en, int op, int fd, uint32_t events)
{
	struct epoll_event ev = {.events = events, .data.fd = fd};

	return epoll_ctl(en->epoll_fd, op, fd, &ev) < 0 ? -errno : 0;
}

static uint32_t to_epoll(short events)
{
	return (events & POLLIN ? EPOLLIN : 0u) | (events & POLLOUT ? EPOLLOUT : 0u);
}

/* Updates the epoll events of the channel, which may have started or stopped waiting to write. */
static void update_channel_events(struct engine *en)
{
	if (en->chan)
		change_epoll(en, EPOLL_CTL_MOD, chan_fd(en->chan), to_epoll(chan_events(en->chan)));
}

static int start_worker(struct engine *en, const char *cgroup, const char *worker_cgroup)
{
	const struct child_setup setup = {.cgroup = worker_cgroup, .unblock_signals = true};
	struct stream *s;
	char path[512];
	int sk[2], r;

	if ((size_t)snprintf(path, sizeof(path), "%s/" PROGRAM, libexec_dir()) >= sizeof(path))
		return -ENAMETOOLONG;
	if (access(path, X_OK) < 0)
		return -errno;
	en->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
	if (en->epoll_fd < 0 || socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, sk) < 0)
		return -errno;
	_cleanup_fd_ int theirs = sk[1];
	(void)socket_set_int(sk[0], SOL_SOCKET, SO_SNDBUFFORCE, CARRIED_QUEUE_BYTES);
	r = stream_new_plain(&s, sk[0]);
	if (r == 0)
		r = chan_new(&en->chan, s, CHAN_FRAME_MAX, WORKER_QUEUE_MAX);
	if (r < 0)
		return r;
	en->pid = child_fork(&setup, &en->pidfd);
	if (en->pid == 0)
		exec_worker(path, en->role, theirs, cgroup);
	if (en->pid < 0) {
		r = en->pid;
		en->pid = 0;
		return r;
	}
	return change_epoll(en, EPOLL_CTL_ADD, chan_fd(en->chan), EPOLLIN);
}

int engine_spawn(struct engine **ret, enum engine_role role, const char *cgroup,
		 const char *worker_cgroup, struct err *e)
{
	struct engine *en;
	int r;

	if (role == ENGINE_DESTINATION && !cgroup)
		return -EINVAL;
	en = calloc(1, sizeof(*en));
	if (!en)
		return -ENOMEM;
	en->role = role;
	en->pidfd = en->criu_pidfd = en->grace_timer = en->epoll_fd = en->loans = -1;
	r = start_worker(en, cgroup, worker_cgroup);
	if (r < 0) {
		engine_free(en);
		return err_sys(e, r, "Cannot start " PROGRAM);
	}
	*ret = en;
	return 0;
}

/* ------------------------------------------------------------------ shutdown */

static bool has_exited(int pidfd)
{
	return pidfd < 0 || fd_poll(pidfd, POLLIN, 0);
}

static void reap_pidfd(int pidfd)
{
	siginfo_t si;

	/* This fails harmlessly for a criu that the worker has reaped itself. */
	if (pidfd >= 0)
		waitid(P_PIDFD, (id_t)pidfd, &si, WEXITED | WNOHANG);
}

static void signal_pidfd(int pidfd, int signo)
{
	if (pidfd >= 0)
		pidfd_send_signal(pidfd, signo, NULL, 0);
}

static void remove_ghosts(const struct engine *en)
{
	const struct engine_restore *r = &en->restore;
	Worker__Mount mounts[ENGINE_MOUNTS_MAX], *list[ENGINE_MOUNTS_MAX];

	engine_mounts_to_message(r->mounts, r->mount_count, mounts, list);
	leftover_remove(en->ghosts, en->ghosts_len,
			&(struct job_tree){r->root, list, r->mount_count, r->user, NULL});
}

/* Cleans up after a restore that has lost its worker: kills the job, removes the ghost files. */
static void clean_up_restore(struct engine *en)
{
	if (!en->restore.cgroup)
		return;
	cgroup_kill(en->restore.cgroup, WORKER_FREEZE_MS);
	if (en->ghosts_len)
		remove_ghosts(en);
}

void engine_wait_by(struct engine *en, engine_wait_fn *wait, void *arg)
{
	en->wait = wait;
	en->wait_arg = arg;
}

struct engine *engine_free(struct engine *en)
{
	if (!en)
		return NULL;
	chan_free(en->chan);
	if (en->pid) {
		signal_pidfd(en->pidfd, SIGKILL);
		(void)fd_wait(en->pidfd, POLLIN, -1);
		reap_pidfd(en->pidfd);
	}
	if (!has_exited(en->criu_pidfd)) {
		signal_pidfd(en->criu_pidfd, SIGCONT); /* the worker may have paused it */
		if (en->wait)
			en->wait(en->wait_arg, en->criu_pidfd, FREE_GRACE_MS);
		else if (en->role == ENGINE_SOURCE)
			(void)fd_wait(en->criu_pidfd, POLLIN, FREE_GRACE_MS);
		signal_pidfd(en->criu_pidfd, SIGKILL);
		(void)fd_wait(en->criu_pidfd, POLLIN, FREE_GRACE_MS);
	}
	reap_pidfd(en->criu_pidfd);
	if (en->ghosts_len && en->phase != PHASE_ENDED)
		clean_up_restore(en);
	msg_free(en->current_event);
	msg_free(en->final_event);
	free(en->ghosts);
	fd_close(en->pidfd);
	fd_close(en->criu_pidfd);
	fd_close(en->grace_timer);
	fd_close(en->loans);
	fd_close(en->epoll_fd);
	free(en);
	return NULL;
}

static void start_grace_timer(struct engine *en)
{
	struct itimerspec t = {.it_value.tv_sec = CRIU_GRACE_S};

	en->grace_timer = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC);
	if (en->grace_timer < 0) {
		signal_pidfd(en->criu_pidfd, SIGKILL);
		return;
	}
	timerfd_settime(en->grace_timer, 0, &t, NULL);
	change_epoll(en, EPOLL_CTL_ADD, en->grace_timer, EPOLLIN);
}

/* Starts waiting for the worker and criu to exit, once the worker has closed its channel. */
static void worker_closed(struct engine *en)
{
	change_epoll(en, EPOLL_CTL_DEL, chan_fd(en->chan), 0);
	en->chan = chan_free(en->chan);
	change_epoll(en, EPOLL_CTL_ADD, en->pidfd, EPOLLIN);
	if (has_exited(en->criu_pidfd))
		return;
	change_epoll(en, EPOLL_CTL_ADD, en->criu_pidfd, EPOLLIN);
	signal_pidfd(en->criu_pidfd, SIGCONT); /* the worker may have paused it */
	/*
	 * At the destination criu would let the job run, so kill it. At the source it needs time to
	 * put the job back in order.
	 */
	if (en->role == ENGINE_DESTINATION)
		signal_pidfd(en->criu_pidfd, SIGKILL);
	else
		start_grace_timer(en);
}

static bool timer_expired(const struct engine *en)
{
	uint64_t n;

	return en->grace_timer >= 0 && read(en->grace_timer, &n, sizeof(n)) == (ssize_t)sizeof(n);
}

/* Reaps the worker and criu, and kills a criu that is overdue. Returns true once both are gone. */
static bool reap_all(struct engine *en)
{
	if (en->pid) {
		if (!has_exited(en->pidfd))
			return false;
		reap_pidfd(en->pidfd);
		en->pid = 0;
		change_epoll(en, EPOLL_CTL_DEL, en->pidfd, 0);
	}
	if (!has_exited(en->criu_pidfd)) {
		if (timer_expired(en))
			signal_pidfd(en->criu_pidfd, SIGKILL);
		return false;
	}
	reap_pidfd(en->criu_pidfd);
	/* Both are gone: stop polling. */
	change_epoll(en, EPOLL_CTL_DEL, en->criu_pidfd, 0);
	change_epoll(en, EPOLL_CTL_DEL, en->grace_timer, 0);
	return true;
}

/* ------------------------------------------------------------------ events */

int engine_fd(const struct engine *en)
{
	return en->epoll_fd;
}

short engine_events(const struct engine *en)
{
	return POLLIN;
}

uint64_t engine_used_usec(const struct engine *en)
{
	return clock_cpu_usec(en->pid);
}

static void unpack_event(struct engine_event *ret, const Worker__Event *m)
{
	memset(ret, 0, sizeof(*ret));
	ret->kind = (enum engine_event_kind)m->kind;
	ret->bytes = m->bytes;
	ret->bytes_left = m->left;
	ret->round = m->round;
	ret->pid = m->pid;
	ret->refused = m->refused;
	ret->cause = m->cause;
	if (m->text)
		snprintf(ret->text, sizeof(ret->text), "%s", m->text);
	if (m->has_data) {
		ret->data = m->data.data;
		ret->data_len = m->data.len;
	}
	for (size_t i = 0; i < m->n_steps; i++)
		steps_add_at(&ret->steps, m->steps[i]->name ? m->steps[i]->name : "",
			     m->steps[i]->usec);
}

/* True for the events that the caller gets only when the worker and criu are gone. */
static bool is_final(uint32_t kind)
{
	return kind == ENGINE_FINISHED || kind == ENGINE_FAILED;
}

int engine_take_loans(struct engine *en)
{
	return steal_fd(&en->loans);
}

/*
 * Stores what the guest needs after the worker is gone: a listener, its loans, criu's pidfd, or
 * the list of ghost files.
 */
static int store_worker_info(struct engine *en, const Worker__Event *m)
{
	if (m->listener && en->restore.take_listener) {
		const int fd = chan_take_fd(en->chan);

		if (fd >= 0)
			en->restore.take_listener(en->restore.arg, fd);
		return fd < 0 ? -EPROTO : 0;
	}
	if (m->loans) {
		fd_close(en->loans);
		en->loans = chan_take_fd(en->chan);
		return en->loans < 0 ? -EPROTO : 0;
	}
	if (!m->has_ghosts) {
		fd_close(en->criu_pidfd);
		en->criu_pidfd = chan_take_fd(en->chan);
		return 0;
	}
	free(en->ghosts);
	en->ghosts = malloc(m->ghosts.len + 1);
	if (!en->ghosts)
		return -ENOMEM;
	memcpy(en->ghosts, m->ghosts.data, m->ghosts.len);
	en->ghosts_len = m->ghosts.len;
	return 0;
}

/*
 * Handles a frame from the worker. Returns 1 if *ret holds an event for the caller, 0 if the frame
 * was consumed here, or a negative errno.
 */
static int take_frame(struct engine *en, const struct chan_frame *f, struct engine_event *ret)
{
	Worker__Event *m = NULL;
	int r;

	if (f->type == WORKER_EVENT)
		m = msg_unpack(&worker__event__descriptor, f->body, f->len);
	if (!m || m->kind == ENGINE_DIED || m->kind > ENGINE_NETWORK || en->final_event) {
		msg_free(m);
		return -EPROTO;
	}
	if (m->kind == 0) {
		r = store_worker_info(en, m);
		msg_free(m);
		return r;
	}
	if (is_final(m->kind)) {
		en->final_event = m;
		return 0;
	}
	/* The event may cross an abort. */
	if (m->kind == ENGINE_DUMPED && en->phase == PHASE_DUMPING)
		engine_enter(en, PHASE_DUMPED);
	if (m->kind == ENGINE_RESTORED)
		engine_enter(en, PHASE_ENDED);
	msg_free(en->current_event);
	en->current_event = m;
	unpack_event(ret, m);
	return 1;
}

static int next_frame(struct engine *en, struct engine_event *ret)
{
	struct chan_frame f;
	int r;

	r = chan_process(en->chan);
	while (r >= 0 && (r = chan_next(en->chan, &f)) > 0) {
		r = take_frame(en, &f, ret);
		if (r)
			break;
	}
	if (r == -EPROTO)
		signal_pidfd(en->pidfd, SIGKILL);
	return r;
}

void engine_tidy(pid_t init, const char *cgroup)
{
	leftover_remove_links(init, cgroup);
	named_sockets_relink(init, cgroup);
}

int engine_next(struct engine *en, struct engine_event *ret)
{
	int r;

	if (en->phase == PHASE_ENDED)
		return 0;
	if (en->chan) {
		r = next_frame(en, ret);
		update_channel_events(en);
		/* The restored job need not wait for the worker's exit; engine_free() does. */
		if (en->phase == PHASE_ENDED)
			change_epoll(en, EPOLL_CTL_DEL, chan_fd(en->chan), 0);
		if (r >= 0)
			return r;
		worker_closed(en);
	}
	if (!reap_all(en))
		return 0;
	engine_enter(en, PHASE_ENDED);
	memset(ret, 0, sizeof(*ret));
	if (en->final_event) {
		unpack_event(ret, en->final_event);
		return 1;
	}
	ret->kind = ENGINE_DIED;
	clean_up_restore(en);
	return 1;
}

/* ------------------------------------------------------------------ commands */

int engine_command(struct engine *en, enum worker_frame type, const ProtobufCMessage *m, int fd)
{
	int r;

	if (!en->chan)
		return -EPIPE;
	r = msg_send(en->chan, (uint16_t)type, m, fd);
	/*
	 * Leave the writing to the next engine_next(). Writing here would also read, and the
	 * descriptor would not wake the caller for an event that is already buffered.
	 */
	update_channel_events(en);
	return r;
}
