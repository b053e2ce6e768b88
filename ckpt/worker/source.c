/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The main loop of the worker at the source of a move. criu dumps the job into a tmpfs while the
 * worker sends the images. criu thaws the cgroup, so the worker freezes it again when the dump is
 * done; otherwise the job would run if criu exited. The worker then waits for the decision, and
 * kills the old copy on a commit.
 *
 * Around the dump it refuses threads that criu cannot save, lists the files of a checkpoint,
 * closes name service connections, packs /dev/shm and moves named sockets aside.
 */
#include "ckpt/worker/source.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "ckpt/criu/criu_log.h"
#include "ckpt/criu/image_directory.h"
#include "ckpt/criu/leftover_files.h"
#include "ckpt/criu/saved_rights.h"
#include "ckpt/files/dev_shm.h"
#include "ckpt/files/open_files.h"
#include "ckpt/process/inject.h"
#include "ckpt/process/snapshot.h"
#include "ckpt/process/tasks.h"
#include "ckpt/sockets/inner_connections.h"
#include "ckpt/sockets/log_sockets.h"
#include "ckpt/sockets/name_service.h"
#include "ckpt/sockets/named_sockets.h"
#include "ckpt/state/late_signals.h"
#include "ckpt/transfer/transfer.h"
#include "ckpt/worker/extra_state.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/net/message.h"
#include "common/net/preamble.h"
#include "common/system/cgroup.h"
#include "common/system/proc.h"

#define GHOST_LIMIT (1u << 30)     /* largest open deleted file that can move */
#define PARKING_BUDGET (64u << 20) /* for images, however little memory is free */
#define CRIU_TIMEOUT_S 60
#define CRIU_END_MS 60000
#define SEIZED "query-ext-files" /* criu's notification once it holds all threads */
#define TELL_MS 1000
#define LOOK_MS 5 /* interval of checks for new image data */

/* ------------------------------------------------------------------ criu */

static int request_dump(struct source *s)
{
	CriuReq req = CRIU_REQ__INIT;
	_cleanup_(criu_opts_done) CriuOpts opts = CRIU_OPTS__INIT;
	int r = 0;

	worker_criu_opts(&opts, s->images_fd, s->cmd->own_network);
	/* Not always: criu would then refuse a restore without it. */
	opts.has_tcp_close = opts.tcp_close =
		s->has_sockets && !s->cmd->own_network && inner_connections_exist(s->cmd->cgroup);
	opts.has_pid = true;
	opts.pid = s->cmd->init;
	opts.freeze_cgroup = s->cmd->cgroup;
	opts.has_ghost_limit = true;
	opts.ghost_limit = GHOST_LIMIT;
	opts.has_timeout = true;
	opts.timeout = CRIU_TIMEOUT_S;
	for (size_t i = 0; r == 0 && i < s->cmd->n_mounts; i++)
		r = criu_add_external(&opts, "mnt[%s]:%s", s->cmd->mounts[i]->mountpoint,
				      s->cmd->mounts[i]->key);
	for (size_t i = 0; r == 0 && i < s->cmd->n_external_ttys; i++)
		r = criu_add_external(&opts, "%s", s->cmd->external_ttys[i]);
	req.type = CRIU_REQ_TYPE__DUMP;
	req.opts = &opts;
	if (r == 0)
		r = criu_request(s->criu, &req);
	s->dump_requested = r == 0;
	return r < 0 ? err_sys(&s->err, r, "Cannot ask criu to save the job") : 0;
}

static struct shm_job shm_of(const struct source *s)
{
	return (struct shm_job){source_shm_path(s), s->images_fd, s->w->briefing,
				copier_hidden_fd(s->copier), NULL};
}

static int pack_shm(struct source *s)
{
	const struct shm_job shm = shm_of(s);

	s->tar_pid = shm.dir ? shm_pack(&shm, &s->err) : 0;
	return s->tar_pid < 0 ? s->tar_pid : 0;
}

/*
 * Waits for tar, which packed /dev/shm while criu ran, then adds the links that criu has made there
 * since.
 */
static int complete_shm(struct source *s)
{
	const struct shm_job shm = shm_of(s);
	const int r = shm_pack_wait(&shm, s->tar_pid, &s->err);

	s->tar_pid = 0;
	return r < 0 || !shm.dir ? r : shm_pack_links(&shm, &s->err);
}

/* Fails if the job has fewer processes than at the last call. */
static int count_processes(struct source *s)
{
	_cleanup_free_ pid_t *list = NULL;
	const int n = tasks_list(s->cmd->cgroup, &list);

	if (n < 0)
		return err_sys(&s->err, n, "Cannot list the job's processes");
	/* criu may have saved the dead process alive, but its pipes and sockets as closed. */
	if (n < s->process_count)
		return err_set(&s->err, -ESRCH, "A process was killed while criu saved the job.");
	s->process_count = n;
	return 0;
}

static int on_post_dump(struct source *s)
{
	int r;

	r = cgroup_freeze(s->cmd->cgroup, WORKER_FREEZE_MS);
	if (r == 0)
		r = FAIL_POINT("ckpt/frozen-again");
	if (r < 0)
		return err_sys(&s->err, r, "Cannot freeze the job again after saving it");
	s->dumped = true;
	steps_add(&s->w->steps, "criu has saved it");
	criu_pause(s->criu, false); /* criu may have finished just before it was paused */
	r = complete_shm(s);
	if (r == 0)
		r = count_processes(s);
	if (r == 0)
		r = images_check_known(s->images_fd, &s->err);
	if (r == 0)
		r = saved_rights_check(s->rights, s->images_fd, &s->err);
	if (r == 0)
		r = late_signals_rearm_timers(s->cmd->cgroup, s->images_fd, s->begun_ms, &s->err);
	/* The images may have such a signal in a queue, from which criu cannot restore it. */
	if (r == 0 && briefing_has(s->w->briefing, BRIEFING_SIGNALLED))
		r = err_set(&s->err, -EAGAIN,
			    "the job got SIGSTOP or SIGTRAP while it was saved: try again");
	if (r == 0 && s->cmd->checkpoint)
		r = source_send_files(s);
	if (r < 0)
		return r;
	/* This must happen before the destination can have all images. */
	if (s->has_sockets && !s->cmd->checkpoint)
		named_sockets_move_aside(s->cmd->init, s->cmd->cgroup);
	if (s->phase != SOURCE_SENDING)
		return 0;
	r = xfer_sender_finish(s->sender);
	return r < 0 ? err_sys(&s->err, r, "Cannot read the job's images") : source_send(s);
}

static int on_notify(struct source *s, const char *script)
{
	if (strcmp(script, "post-dump") == 0)
		return on_post_dump(s); /* no reply: criu waits here for the decision */
	if (strcmp(script, "network-lock") == 0 && s->cmd->own_network) {
		const int r = worker_tell(s->w, ENGINE_NETWORK, 0, 0);

		s->criu_waits = r == 0;
		return r < 0 ? err_sys(&s->err, r, "The guest process is gone") : 0;
	}
	if (strcmp(script, "pre-dump") == 0)
		FAIL_POINT("ckpt/pre-dump");
	if (strcmp(script, SEIZED) == 0 && FAIL_POINT("ckpt/seized") < 0)
		return err_set(&s->err, -EIO, "The dump was made to fail.");
	return criu_continue(s->criu, &s->err);
}

/*
 * Sends the last pages while criu reads the job's namespaces and mappings. Both take milliseconds
 * per GiB. criu runs no code in the user's processes until source_copy_last() has ended.
 */
static int send_last_round(struct source *s)
{
	int r = saved_rights_new(&s->rights, s->cmd->cgroup);

	if (r < 0)
		return err_sys(&s->err, r, "cannot read the rights of the job's threads");
	r = count_processes(s);
	if (r == 0)
		r = source_copy_last(s);
	if (r == 0)
		r = pack_shm(s);
	if (r == 0)
		r = source_copy_last_shared(s);
	FAIL_POINT("ckpt/last-round-sent");
	if (r == 0 && FAIL_POINT("ckpt/dumping") < 0)
		r = err_set(&s->err, -EIO, "The dump was made to fail.");
	return r < 0 ? r : source_start_sending(s);
}

/*
 * Handles a notification from criu. criu needs a reply even on failure, or it does not roll back.
 */
static int take_notify(struct source *s, const char *script)
{
	int r = briefing_on_notify(s->w->briefing, &s->err);

	if (r == 0)
		r = on_notify(s, script);
	if (r < 0 && !s->dumped)
		criu_answer(s->criu, false);
	return r == 0 && strcmp(script, SEIZED) == 0 ? send_last_round(s) : r;
}

/* Translates a pid to the job's pid namespace. Returns 0 if the process is not part of the job. */
static pid_t job_pid_of(void *arg, pid_t pid)
{
	const struct source *s = arg;
	_cleanup_free_ pid_t *list = NULL;
	int n = tasks_list(s->cmd->cgroup, &list);
	pid_t inner;

	for (int i = 0; i < n; i++) {
		if (list[i] == pid && proc_ns_pid(pid, &inner) == 0)
			return inner;
	}
	return 0;
}

static int on_criu(struct source *s)
{
	struct criu_event ev;
	uint32_t inode;
	int r;

	r = criu_next(s->criu, &ev);
	if (r == 0)
		return 0;
	if (r < 0) {
		s->criu_exited = true;
		/* With complete images and a frozen job, the move can go on without criu. */
		if (s->dumped)
			return 0;
		return err_set(&s->err, r, "criu ended unexpectedly while it saved the job.");
	}
	if (ev.kind == CRIU_NOTIFY)
		return take_notify(s, ev.script);
	inode = worker_criu_error(s->w, s->images_fd, ev.errmsg, "criu could not save the job",
				  false, &s->err);
	criu_log_translate_pids(&s->err, job_pid_of, s);
	if (inode)
		open_files_explain(s->cmd->cgroup, inode, &s->err);
	return -EIO;
}

/* ------------------------------------------------------------------ the end */

/*
 * Aborts the dump by rejecting every notification until criu exits, which makes it put the
 * processes back as they were. Leaves the job frozen.
 */
static void end_criu(struct source *s)
{
	bool killed = s->criu_exited;
	struct criu_event ev;

	if (!s->dump_requested) {
		s->criu = criu_free(s->criu, 0);
		return;
	}
	copier_cancel(s->copier);
	criu_pause(s->criu, false);
	if ((s->dumped || s->criu_waits) && !s->criu_exited)
		criu_answer(s->criu, false);
	while (!s->criu_exited && criu_wait(s->criu, &ev, CRIU_END_MS) > 0) {
		if (ev.kind == CRIU_DONE)
			break;
		criu_answer(s->criu, false);
	}
	s->criu = criu_free(s->criu, WORKER_FREEZE_MS);
	cgroup_freeze(s->cmd->cgroup, WORKER_FREEZE_MS);
	if (killed)
		leftover_remove_links(s->cmd->init, s->cmd->cgroup);
	if (s->dumped)
		named_sockets_relink(s->cmd->init, s->cmd->cgroup);
}

static void tell_destination(struct source *s)
{
	if (s->sender)
		xfer_sender_fail(s->sender, &s->err, TELL_MS);
	else if (s->net)
		xfer_write_end(s->net, &s->err, TELL_MS);
}

static int source_fail(struct source *s, bool refused)
{
	tell_destination(s);
	if (s->criu)
		end_criu(s);
	return worker_tell_failed(s->w, &s->err, refused);
}

static int has_pending_signal(void *unused, pid_t pid, pid_t tid)
{
	const struct pending_masks pending = pending_signals_of(tid);

	return pending.of_thread || pending.of_process;
}

static bool was_killed(pid_t pid)
{
	struct proc_stat st;

	return pending_signals_of(pid).of_process & SIGNAL_BIT(SIGKILL) ||
	       proc_stat(pid, &st) < 0 || st.state == 'Z' || st.state == 'X';
}

/*
 * Finds the signals that the job has got since the vote. A copy that has lost its init was killed
 * as a whole, as by a node that shuts down, so the saved job goes on.
 */
static void collect_signals(struct source *s, struct pending_signals *l)
{
	/* Only their tracer can read the threads' queues. criu must not undo its dump. */
	if (tasks_each_thread(s->cmd->cgroup, has_pending_signal, NULL) > 0) {
		if (criu_pid(s->criu) > 0)
			(void)kill(criu_pid(s->criu), SIGKILL);
		s->criu = criu_free(s->criu, WORKER_FREEZE_MS);
		s->criu_exited = true;
	}
	for (int i = 0; i < s->process_count; i++) {
		const struct voted_process *p = &s->voted[i];

		if (!s->criu && p->pid != s->cmd->init)
			(void)late_signals_collect(l, s->images_fd, p->pid);
		if (was_killed(p->pid))
			(void)ARRAY_APPEND(l->list, l->capacity, l->count,
					   (struct pending_signal){p->inner, SIGKILL, SI_USER, 0});
	}
	l->count = was_killed(s->cmd->init) ? 0 : MIN(l->count, PENDING_SIGNALS_MAX);
}

static int source_commit(struct source *s)
{
	_cleanup_(pending_signals_done) struct pending_signals late = {0};
	struct criu_event ev;
	int r;

	FAIL_POINT("ckpt/commit");
	s->lock_offers.connection = fd_close(s->lock_offers.connection);
	if (s->has_sockets)
		named_sockets_remove_aside(s->cmd->init, s->cmd->cgroup);
	collect_signals(s, &late);
	(void)cgroup_kill(s->cmd->cgroup, 0); /* at once, because any further signal is lost */
	if (!s->criu_exited && criu_answer(s->criu, true) == 0)
		while (criu_wait(s->criu, &ev, CRIU_END_MS) > 0 && ev.kind != CRIU_DONE)
			criu_answer(s->criu, true);
	/* Kill all processes of this copy, even if criu has failed to. */
	r = cgroup_kill(s->cmd->cgroup, WORKER_FREEZE_MS);
	s->criu = criu_free(s->criu, WORKER_FREEZE_MS);
	if (r < 0) {
		err_sys(&s->err, r, "Cannot kill the job's old copy after the move");
		return worker_tell_failed(s->w, &s->err, false);
	}
	return worker_tell_data(s->w, ENGINE_FINISHED, 0, late.list,
				late.count * sizeof(*late.list));
}

static int source_abort(struct source *s)
{
	FAIL_POINT("ckpt/abort");
	s->lock_offers.connection = fd_close(s->lock_offers.connection);
	end_criu(s);
	return worker_tell(s->w, ENGINE_FINISHED, 0, 0);
}

/*
 * Carries out the guest's decision if it has arrived. Returns 1 when that is done, 0 if there is
 * none yet, or a negative errno if the guest is gone.
 */
static int on_guest(struct source *s)
{
	_cleanup_(msg_freep) Worker__Decide *d = NULL;
	struct chan_frame f;
	int r;

	r = chan_next(s->w->chan, &f);
	if (r <= 0)
		return r;
	if (f.type == WORKER_CONTINUE && s->criu_waits) {
		s->criu_waits = false;
		(void)criu_answer(s->criu, true); /* on_criu() reports a criu that has ended */
		return 0;
	}
	if (f.type == WORKER_DECIDE)
		d = msg_unpack(&worker__decide__descriptor, f.body, f.len);
	if (!d)
		return -EPROTO;
	if (d->commit && (s->phase != SOURCE_AWAITS_DECISION || !s->voted))
		return -EPROTO;
	r = d->commit ? source_commit(s) : source_abort(s);
	return r < 0 ? r : 1;
}

/* ------------------------------------------------------------------ the loop */

enum { POLL_GUEST, POLL_CRIU, POLL_NET, POLL_COUNT };

/* Fails if the images cannot replace the job. It is the last moment at which the job can stay. */
static int check_unchanged(struct source *s)
{
	const int r = count_processes(s);

	return r < 0 ? r : late_signals_check(s->cmd->cgroup, s->images_fd, s->begun_ms, &s->err);
}

static int note_voted(struct source *s)
{
	_cleanup_free_ pid_t *list = NULL;
	int r = tasks_list(s->cmd->cgroup, &list) == s->process_count ? 0 : -ESRCH;

	s->voted = calloc((size_t)s->process_count, sizeof(*s->voted));
	if (!s->voted)
		r = -ENOMEM;
	for (int i = 0; r == 0 && i < s->process_count; i++) {
		s->voted[i].pid = list[i];
		r = proc_ns_pid(list[i], &s->voted[i].inner);
	}
	return r < 0 ? err_sys(&s->err, r, "cannot list the job's processes") : 0;
}

static int on_net(struct source *s)
{
	uint64_t digest;
	int r = source_on_net(s);

	if (r <= 0)
		return r;
	digest = s->cmd->parks ? pending_signals_digest(s->cmd->cgroup) : 0;
	r = !s->cmd->checkpoint || s->cmd->parks ? check_unchanged(s) : 0;
	if (r == 0 && !s->cmd->checkpoint)
		r = note_voted(s);
	if (r < 0)
		return r;
	return worker_tell_data(s->w, ENGINE_DUMPED,
				copier_bytes(s->copier) + xfer_sender_bytes(s->sender), &digest,
				sizeof(digest));
}

/* True while the worker must poll the images: no event says that criu has written pages. */
static bool must_poll_images(const struct source *s)
{
	return !s->dumped;
}

static int source_poll(struct source *s, struct pollfd *p)
{
	int timeout = s->phase == SOURCE_AWAITS_DECISION ? -1
		      : must_poll_images(s)              ? LOOK_MS
							 : WORKER_STALL_MS;
	int r;

	p[POLL_GUEST] = (struct pollfd){chan_fd(s->w->chan), chan_events(s->w->chan), 0};
	p[POLL_CRIU] = (struct pollfd){s->criu_exited ? -1 : criu_fd(s->criu), POLLIN, 0};
	p[POLL_NET] = (struct pollfd){s->net_events ? stream_fd(s->net) : -1, s->net_events, 0};
	r = (int)TEMP_FAILURE_RETRY(poll(p, POLL_COUNT, timeout));
	if (r < 0)
		return -errno;
	s->idle_ms = r ? 0 : s->idle_ms + timeout;
	if (!s->dumped && !s->criu_exited) {
		r = worker_note_criu_cpu(s->w, criu_used_usec(s->criu), s->reported_bytes);
		if (r < 0)
			return r;
		if (r > 0)
			s->idle_ms = 0;
	}
	if (s->idle_ms >= WORKER_STALL_MS)
		return err_set(
			&s->err, -ETIMEDOUT,
			"The move made no progress for %d seconds while sending the job to %s.",
			WORKER_STALL_MS / 1000, s->cmd->address);
	return 0;
}

/*
 * Runs one iteration of the main loop. Returns 0 to continue, 1 once the decision is carried out,
 * or a negative errno with a message in s->err.
 */
static int source_step(struct source *s)
{
	struct pollfd p[POLL_COUNT];
	int r;

	/*
	 * Sending an event may read the guest's next command into the channel, so check before each
	 * wait.
	 */
	r = on_guest(s);
	if (r < 0)
		return err_sys(&s->err, r, "The guest process is gone");
	if (r > 0)
		return r;
	r = source_poll(s, p);
	if (r == 0 && p[POLL_GUEST].revents)
		chan_process(s->w->chan); /* an error surfaces after the last frame */
	if (r == 0 && p[POLL_CRIU].revents)
		r = on_criu(s);
	if (r == 0 && p[POLL_NET].revents)
		r = on_net(s);
	if (r == 0 && must_poll_images(s))
		r = source_poll_images(s);
	return r;
}

static int check_command(const Worker__Dump *d)
{
	if (!d->cgroup || !d->address || d->init < 1 || (d->port < 1 && !d->checkpoint) ||
	    d->port > 65535)
		return -EPROTO;
	if (d->token.len != PREAMBLE_TOKEN || d->key.len != ENGINE_KEY_SIZE)
		return -EPROTO;
	for (size_t i = 0; i < d->n_mounts; i++) {
		if (!d->mounts[i]->key || !d->mounts[i]->mountpoint)
			return -EPROTO;
	}
	return 0;
}

static int brief_criu(struct source *s)
{
	const struct carried_file *carried = (const void *)s->cmd->carried.data;
	const size_t count = MIN(s->cmd->carried.len / sizeof(*carried), CARRIED_MAX);
	const struct lent_file *lent = (const void *)s->cmd->lent.data;

	s->user = (struct file_user){s->cmd->uid, s->cmd->gid, s->cmd->groups, s->cmd->n_groups};
	briefing_set_carried(s->w->briefing, carried, count);
	snapshot_hide(carried, count);
	for (size_t i = 0; i < s->cmd->lent.len / sizeof(*lent); i++) {
		briefing_add_lent(s->w->briefing, &lent[i]);
		snapshot_hide_lent(&lent[i]);
	}
	return briefing_set_job(s->w->briefing, BRIEFING_DUMP, &s->user, s->images_fd,
				s->cmd->mounts, s->cmd->n_mounts, &s->err);
}

static int stop_at_socket(void *unused, pid_t pid, int number, int fd)
{
	return 1;
}

static int start_dump(struct source *s)
{
	int r;

	r = check_command(s->cmd);
	if (r < 0)
		return err_sys(&s->err, r, "The guest sent an invalid dump command");
	s->images_budget = images_memory_budget();
	if (s->cmd->parks && s->images_budget < PARKING_BUDGET)
		s->images_budget = PARKING_BUDGET;
	s->images_fd = images_open(s->images_budget);
	if (s->images_fd < 0)
		return err_sys(&s->err, s->images_fd, "Cannot make a file system for images");
	r = brief_criu(s);
	if (r == 0)
		r = extra_check(s);
	/* WORKER_COPY is optional. */
	if (r == 0 && !s->net)
		r = source_connect(s);
	if (r == 0)
		r = source_send_state(s);
	if (r < 0)
		return r;
	s->has_sockets = snapshot_each_socket(s->cmd->cgroup, stop_at_socket, NULL) != 0;
	if (s->has_sockets) {
		named_sockets_move_back(s->cmd->init, s->cmd->cgroup);
		name_service_disconnect(s->cmd->cgroup);
		r = log_sockets_hide(s->cmd->cgroup, s->w->briefing, &s->log_sockets);
	}
	if (r < 0)
		return err_sys(&s->err, r, "Cannot save the job's connection to the system log");
	r = request_dump(s);
	if (r == 0)
		r = extra_save(s);
	if (r == 0)
		copier_save_smaps(s->copier, s->images_fd);
	return r;
}

static int run_dump(struct source *s)
{
	int r;

	copier_note_frozen(s->copier);
	r = start_dump(s);
	if (r < 0)
		return source_fail(s, r == -ENOTSUP);
	do
		r = source_step(s);
	while (r == 0);
	return r < 0 ? source_fail(s, false) : 0;
}

static void source_done(struct source *s)
{
	xfer_sender_free(s->sender);
	stream_free(s->net);
	copier_free(s->copier);
	saved_rights_free(s->rights);
	free(s->voted);
	free(s->log_sockets.data);
	fd_close(s->images_fd);
	fd_close(s->lock_offers.connection);
	criu_free(s->criu, WORKER_FREEZE_MS);
	msg_free(s->numbers);
	msg_free(s->cmd);
}

/* Handles WORKER_COPY while the job runs: connects, reserves memory and copies it in rounds. */
static int run_copy(struct source *s)
{
	int r = check_command(s->cmd);

	if (r < 0)
		return err_sys(&s->err, r, "The guest sent an invalid copy command");
	r = s->cmd->checkpoint ? source_connect_store(s) : source_connect(s);
	s->precopies = s->cmd->copy;
	s->is_plain = s->cmd->checkpoint;
	if (r == 0 && !s->is_plain)
		r = source_reserve(s);
	worker_hurry(s->cmd->urgent);
	if (r == 0 && !s->is_plain && !s->cmd->urgent)
		r = source_announce_programs(s);
	if (r == 0 && s->precopies)
		r = source_copy(s);
	worker_hurry(true);
	if (r == 0)
		FAIL_POINT("ckpt/before-freeze");
	return r < 0 ? r : worker_tell_copied(s->w, copier_bytes(s->copier), &s->warning);
}

/*
 * Handles the guest's commands until WORKER_DUMP, which comes when the job is frozen. Returns 1
 * then, 0 if the move has failed, or a negative errno if the guest is gone.
 */
static int wait_command(struct source *s)
{
	struct chan_frame f;
	int r;

	for (;;) {
		r = chan_recv(s->w->chan, &f, -1);
		if (r < 0)
			return r;
		if (f.type == WORKER_DECIDE) {
			/*
			 * Pass the reason on. Otherwise the destination would report a broken
			 * connection, and its report might arrive first.
			 */
			(void)worker_take_abort(&f, &s->err);
			tell_destination(s);
			return 0;
		}
		if (f.type == WORKER_WATCH) {
			r = source_watch(s, &f);
			if (r < 0)
				return r;
			continue;
		}
		msg_free(s->cmd);
		s->cmd = msg_unpack(&worker__dump__descriptor, f.body, f.len);
		if (!s->cmd || (f.type != WORKER_DUMP && (f.type != WORKER_COPY || s->net)))
			return -EPROTO;
		if (f.type == WORKER_DUMP)
			return 1;
		if (run_copy(s) < 0) {
			tell_destination(s);
			return worker_tell_failed(s->w, &s->err, true);
		}
	}
}

static int source_prepare(struct source *s)
{
	struct criu_spawn spawn = {.briefing = s->w->briefing};
	int r;

	r = copier_new(&s->copier);
	if (r < 0)
		return err_sys(&s->err, r, "Cannot prepare to copy memory");
	worker_hurry(true);
	spawn.hidden_fd = copier_hidden_fd(s->copier);
	r = criu_spawn(&s->criu, &spawn, &s->err);
	if (r == 0)
		r = worker_probe_criu(s->w, s->criu, &s->err);
	if (r == 0)
		r = worker_tell_criu(s->w, s->criu);
	return r < 0 ? r : worker_tell(s->w, ENGINE_READY, 0, 0);
}

int worker_source(struct worker *w)
{
	struct source s = {.w = w, .images_fd = -1, .lock_offers.connection = -1};
	int r;

	r = source_prepare(&s);
	if (r < 0)
		worker_tell_failed(w, &s.err, true);
	if (r == 0)
		r = wait_command(&s);
	s.begun_ms = clock_ms();
	if (r > 0)
		r = run_dump(&s);
	source_done(&s);
	return r;
}
