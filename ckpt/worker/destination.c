/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The main loop of the worker at the destination of a move. It receives the images, has criu
 * restore them inside the new cgroup, and freezes that cgroup before criu releases the processes.
 * It then adds the pre-copied pages that they have not inherited (inherited_restore.h) and the
 * state that criu does not carry (extra_state.h), and verifies the job's open files. After a
 * failure it kills the copy and removes criu's temporary files.
 */
#include "ckpt/worker/destination.h"

#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sched.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <unistd.h>

#include "ckpt/criu/criu_log.h"
#include "ckpt/criu/image_directory.h"
#include "ckpt/criu/image_fix.h"
#include "ckpt/process/snapshot.h"
#include "ckpt/process/tasks.h"
#include "ckpt/process/thread_stop.h"
#include "ckpt/sockets/unread_input.h"
#include "ckpt/worker/extra_state.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/net/message.h"
#include "common/system/cgroup.h"
#include "common/system/child.h"
#include "common/system/proc.h"

#define CRIU_END_MS 10000

/* ------------------------------------------------------------------ criu */

/*
 * Mounts a private /tmp. criu creates a directory there, which must vanish however criu ends, and
 * works in it with the rights of the job's user.
 */
static int hide_tmp(void)
{
	if (unshare(CLONE_NEWNS) < 0 || mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL) < 0 ||
	    mount("tmpfs", "/tmp", "tmpfs", MS_NOSUID | MS_NODEV, "mode=0777") < 0)
		return -errno;
	return 0;
}

/* Also checks that criu works, so that a node without it refuses the move before the job stops. */
static int spawn_criu(struct destination *d)
{
	struct criu_spawn s = {
		.cgroup = d->w->cgroup, .die_with_parent = true, .briefing = d->w->briefing};
	int r;

	r = hide_tmp();
	if (r < 0)
		return err_sys(&d->err, r, "Cannot mount a private /tmp for criu");
	worker_hurry(true); /* criu gives each restored thread its own nice value */
	r = criu_spawn(&d->criu, &s, &d->err);
	worker_hurry(false);
	if (r == 0)
		r = worker_probe_criu(d->w, d->criu, &d->err);
	return r < 0 ? r : worker_tell_criu(d->w, d->criu);
}

static int send_request(struct destination *d, CriuOpts *opts)
{
	InheritFd inherit[ENGINE_INHERIT_MAX];
	InheritFd *list[ENGINE_INHERIT_MAX];
	CriuReq req = CRIU_REQ__INIT;
	int r;

	for (size_t i = 0; i < d->inherit_count; i++) {
		inherit_fd__init(&inherit[i]);
		inherit[i].key = d->inherit_key[i];
		inherit[i].fd = criu_give_fd(d->criu, d->inherit[i]);
		if (inherit[i].fd < 0)
			return inherit[i].fd;
		list[i] = &inherit[i];
	}
	opts->inherit_fd = list;
	opts->n_inherit_fd = d->inherit_count;
	req.type = CRIU_REQ_TYPE__RESTORE;
	req.opts = opts;
	r = criu_request(d->criu, &req);
	opts->inherit_fd = NULL;
	opts->n_inherit_fd = 0;
	return r;
}

static int set_up_shared_memory(struct destination *d)
{
	const struct job_tree tree = {
		.mounts = d->cmd->mounts, .mount_count = d->cmd->n_mounts, .user = d->user};
	const int r = shared_setup_new(&d->shared_setup, d->shared, d->images_fd, &tree, d->ghosts);

	return r < 0 ? err_sys(&d->err, r, "cannot give the job its shared memory") : 0;
}

static int serve_shared_memory(struct destination *d)
{
	const int r = shared_setup_serve(d->shared_setup);

	return r < 0 ? err_sys(&d->err, r, "cannot pass the job's shared memory to criu") : 0;
}

static int request_restore(struct destination *d)
{
	_cleanup_(criu_opts_done) CriuOpts opts = CRIU_OPTS__INIT;
	int r;

	r = destination_fix_images(d);
	if (r == 0)
		r = destination_prepare_files(d);
	if (r == 0)
		r = set_up_shared_memory(d);
	if (r < 0)
		return r;
	worker_criu_opts(&opts, d->images_fd, d->cmd->own_network);
	opts.root = d->cmd->root;
	opts.has_tcp_close = opts.tcp_close = unread_input_has_connections(&d->extra->unread_input);
	/*
	 * Make criu free the images as it reads them, so that the node does not hold the job's
	 * memory twice.
	 */
	opts.has_auto_dedup = true;
	opts.auto_dedup = true;
	opts.has_rst_sibling = true;
	opts.rst_sibling = true;
	for (size_t i = 0; r == 0 && i < d->cmd->n_mounts; i++)
		r = criu_add_external(&opts, "mnt[%s]:%s", d->cmd->mounts[i]->key,
				      d->cmd->mounts[i]->source);
	steps_add(&d->w->steps, "images ready");
	if (r == 0)
		r = send_request(d, &opts);
	d->restore_requested = true;
	return r < 0 ? err_sys(&d->err, r, "Cannot ask criu to restore the job") : 0;
}

/* The kernel needs about 10 ms to move a process to another cgroup. criu can leave as soon as it
 * has made the job's first process, so a child moves it while the restore goes on. */
static void start_mover(struct destination *d)
{
	d->cgroup_helper = child_fork(&(struct child_setup){.close_fds = true}, NULL);
	if (d->cgroup_helper == 0)
		_exit(cgroup_enter(d->w->own_cgroup, criu_pid(d->criu)) < 0);
}

static void reap_mover(struct destination *d)
{
	(void)child_wait(d->cgroup_helper);
	d->cgroup_helper = 0;
}

/*
 * Moves criu and its helpers to the worker's cgroup. They started in the job's cgroup so that the
 * restored processes are created there.
 */
static int move_criu_out(struct destination *d)
{
	_cleanup_free_ pid_t *list = NULL;
	ino_t own = tasks_namespace(getpid(), "pid");
	int n, r = 0;

	reap_mover(d);
	n = tasks_list(d->w->cgroup, &list);
	if (n < 0)
		return n;
	for (int i = 0; r == 0 && i < n; i++) {
		if (tasks_namespace(list[i], "pid") == own)
			r = cgroup_enter(d->w->own_cgroup, list[i]);
		if (r == -ESRCH)
			r = 0;
	}
	return r;
}

static int on_pre_resume(struct destination *d)
{
	int r;

	FAIL_POINT("ckpt/unfrozen");
	steps_add(&d->w->steps, "criu has restored it");
	r = move_criu_out(d);
	if (r == 0)
		r = cgroup_freeze(d->w->cgroup, WORKER_FREEZE_MS);
	if (r == 0)
		r = FAIL_POINT("ckpt/pre-resume");
	return r < 0 ? err_sys(&d->err, r, "Cannot freeze the restored job") : 0;
}

/* Reports progress while pages are copied in, so that the move does not time out. */
static int tell_filled(void *arg, uint64_t bytes)
{
	struct destination *d = arg;

	return worker_tell(d->w, ENGINE_PROGRESS, d->reported_bytes + bytes, 0);
}

static int give_memory(struct destination *d)
{
	int r;

	if (!shared_setup_is_complete(d->shared_setup, d->init))
		return err_set(&d->err, -ENOTSUP,
			       "the destination's criu has not taken the job's shared memory; move "
			       "the job with --mode stop");
	if (!page_store_bytes(d->pages))
		return 0;
	r = page_store_fill(d->pages, d->w->cgroup);
	return r < 0 ? err_sys(&d->err, r, "Cannot restore the memory of the job") : 0;
}

static int on_notify(struct destination *d, const struct criu_event *ev)
{
	int r = briefing_on_notify(d->w->briefing, &d->err);

	if (r < 0)
		return r;
	if (ev->pid)
		d->init = ev->pid;
	if (strcmp(ev->script, "post-restore") == 0)
		FAIL_POINT("ckpt/post-restore");
	if (strcmp(ev->script, "setup-namespaces") == 0) {
		FAIL_POINT("ckpt/setup-namespaces");
		r = d->cmd->own_network ? worker_tell(d->w, ENGINE_NETWORK, 0, d->init)
					: criu_continue(d->criu, &d->err);
		start_mover(d);
		return r;
	}
	if (strcmp(ev->script, "post-setup-namespaces") == 0)
		r = destination_add_later_mounts(d);
	if (strcmp(ev->script, "pre-resume") != 0)
		return r < 0 ? r : criu_continue(d->criu, &d->err);
	r = on_pre_resume(d);
	if (r == 0)
		r = give_memory(d);
	if (r == 0)
		r = criu_continue(d->criu, &d->err);
	/* Restore the extra state while criu detaches. */
	if (r == 0)
		r = extra_restore(d, EXTRA_PROCESSES);
	return r < 0 ? r : extra_restore(d, EXTRA_OBJECTS);
}

static int complete_threads(void *destination)
{
	struct destination *d = destination;
	const int r = page_store_fill_protected(d->pages);

	return r < 0 ? err_sys(&d->err, r, "cannot restore the read-only memory of the job")
		     : extra_restore(d, EXTRA_INJECTED);
}

/*
 * Checks that the job is frozen and alive, then completes it while criu exits: open files and
 * timeouts.
 */
static int complete_restore(struct destination *d)
{
	struct proc_stat st;
	int r;

	r = cgroup_freeze(d->w->cgroup, WORKER_FREEZE_MS);
	if (r < 0)
		return err_sys(&d->err, r, "The restored job cannot be frozen");
	r = proc_stat(d->init, &st);
	if (r < 0 || st.state == 'Z' || st.state == 'X')
		return err_set(&d->err, -ESRCH, "The restored job's first process has ended.");
	steps_add(&d->w->steps, "criu has ended");
	r = extra_restore(d, EXTRA_DETACHED);
	if (r < 0)
		return r;
	r = thread_stops_call(d->w->cgroup, WORKER_FREEZE_MS, complete_threads, d);
	if (r < 0)
		return *d->err.text ? r
				    : err_sys(&d->err, r, "cannot stop the restored job's threads");
	r = extra_restore(d, EXTRA_COMPARED);
	return r < 0 ? r : extra_restore(d, EXTRA_LAST);
}

/* Tells the user what the job can see of this move, beyond what every move changes. */
static int warn_of_changes(struct destination *d)
{
	const char *const warnings[] = {
		ghost_files_warning(d->ghosts),
		d->content & IMAGE_HAS_DUMPED_CORE
			? "A child that has ended no longer reports that it dumped core."
			: NULL,
		d->checkpoint && d->content & IMAGE_HAS_INOTIFY
			? "the job's watches (inotify) will not report what has changed since the "
			  "checkpoint"
			: NULL,
		d->content & IMAGE_HAS_UNLINKED_SOCKET
			? "A unix socket whose name was removed no longer reports that name."
			: NULL,
		briefing_has(d->w->briefing, BRIEFING_DROPS_WATCH)
			? "the job's epoll instances no longer watch files on a local disk, "
			  "because "
			  "Linux does not allow that"
			: NULL,
	};
	int r = 0;

	for (size_t i = 0; r == 0 && i < ARRAY_SIZE(warnings); i++)
		if (warnings[i])
			r = worker_warn(d->w, warnings[i]);
	return r;
}

static int hand_over_loans(struct destination *d)
{
	if (fd_poll(d->loans.connection, POLLIN, 0))
		return err_set(&d->err, -ENOLCK,
			       "mosix-mfsd ended while it guarded the job's locks.");
	return worker_tell_loans(d->w, d->loans.connection);
}

static int on_restored(struct destination *d)
{
	int r;

	r = complete_restore(d);
	if (r == 0 && criu_reap(d->criu, CRIU_END_MS) < 0)
		r = err_set(&d->err, -ETIMEDOUT, "criu did not exit after the restore.");
	if (r == 0)
		r = warn_of_changes(d);
	if (r == 0 && d->loans.connection >= 0)
		r = hand_over_loans(d);
	if (r < 0)
		return r;
	FAIL_POINT("ckpt/restored");
	destination_answer_store(d, true);
	steps_add(&d->w->steps, "checked");
	worker_hurry(false);
	shared_setup_touch(d->shared_setup, d->w->cgroup);
	/*
	 * The guest may run the job and close the channel before this call returns, so an error
	 * must not kill the job. A guest that misses the event cleans up, as after our death.
	 */
	(void)worker_tell(d->w, ENGINE_RESTORED,
			  xfer_receiver_bytes(d->receiver) + page_store_bytes(d->pages), d->init);
	return 1;
}

static int on_criu(struct destination *d)
{
	struct criu_event ev;
	int r;

	r = criu_next(d->criu, &ev);
	if (r == 0)
		return 0;
	if (r < 0 && d->pool && !d->restore_requested)
		return err_set(&d->err, r,
			       "criu ended while it received the job's memory; check that the job "
			       "fits into the destination's memory and its [users] limit");
	if (r < 0)
		return err_set(&d->err, r, "criu ended unexpectedly while it restored the job.");
	if (ev.kind == CRIU_NOTIFY)
		return on_notify(d, &ev);
	if (!ev.success || ev.pid <= 0) {
		worker_criu_error(d->w, d->images_fd, ev.errmsg, "criu could not restore the job",
				  d->checkpoint, &d->err);
		return -EIO;
	}
	d->init = ev.pid;
	return on_restored(d);
}

/* ------------------------------------------------------------------ the guest */

static bool has_mounts(const Worker__Restore *m)
{
	for (size_t i = 0; m && i < m->n_mounts; i++)
		if (!m->mounts[i]->key || !m->mounts[i]->mountpoint || !m->mounts[i]->source)
			return false;
	return m && m->root;
}

static int create_stores(struct destination *d, uint64_t memory)
{
	const Worker__Restore *v = d->view;
	const char *shm = v ? worker_mount_source(v->mounts, v->n_mounts, ENGINE_SHM_KEY) : NULL;
	const struct namespace_owner owner = {v ? v->uid : 0, v ? v->max_processes : 0};
	int r = shared_store_new(&d->shared, d->w->cgroup, shm, owner);

	if (r == 0)
		r = page_store_new(&d->pages, d->images_fd, memory);
	if (r == 0)
		page_store_use_shared(d->pages, d->shared);
	return r;
}

static int on_recv(struct destination *d, const struct chan_frame *f)
{
	_cleanup_(msg_freep) Worker__Recv *m =
		msg_unpack(&worker__recv__descriptor, f->body, f->len);
	int fd = chan_take_fd(d->w->chan);
	uint64_t memory;
	int r;

	if (!m || (m->has_key && m->key.len != ENGINE_KEY_SIZE) || fd < 0 || d->net) {
		fd_close(fd);
		return -EPROTO;
	}
	if (has_mounts(m->view))
		d->view = steal_ptr(m->view);
	setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
	r = m->has_key ? stream_new_bulk_tls(&d->net, fd, true, WORKER_BULK_IDENTITY, m->key.data)
		       : stream_new_plain(&d->net, fd);
	if (r < 0)
		return r;
	d->net_events = POLLIN;
	d->images_fd = images_open(0);
	if (d->images_fd < 0)
		return d->images_fd;
	/* Only a move has a key. */
	memory = m->has_key ? images_memory_budget() : images_memory_limit();
	r = create_stores(d, memory);
	if (r == 0)
		page_store_report_to(d->pages, &(struct page_progress){tell_filled, d});
	return r < 0 ? r : xfer_receiver_new(&d->receiver, d->net, d->images_fd, memory, d->pages);
}

static bool note_lent_file(struct destination *d, int fd)
{
	struct lent_file file;
	struct statx st;

	if (!lent_file_stat(fd, &st))
		return false;
	file = lent_file_from(&st);
	briefing_add_lent(d->w->briefing, &file);
	snapshot_hide_lent(&file);
	return true;
}

static int on_inherit(struct destination *d, const struct chan_frame *f)
{
	_cleanup_(msg_freep) Worker__Inherit *m =
		msg_unpack(&worker__inherit__descriptor, f->body, f->len);
	_cleanup_fd_ int fd = chan_take_fd(d->w->chan);

	if (!m || !m->key || fd < 0 || d->inherit_count == ENGINE_INHERIT_MAX ||
	    (m->is_lent_file && !note_lent_file(d, fd)))
		return -EPROTO;
	d->inherit_key[d->inherit_count] = strdup(m->key);
	if (!d->inherit_key[d->inherit_count])
		return -ENOMEM;
	d->inherit[d->inherit_count++] = steal_fd(&fd);
	return 0;
}

static int on_restore(struct destination *d, const struct chan_frame *f)
{
	if (d->cmd)
		return -EPROTO;
	d->cmd = msg_unpack(&worker__restore__descriptor, f->body, f->len);
	if (!has_mounts(d->cmd))
		return -EPROTO;
	d->user = (struct file_user){d->cmd->uid, d->cmd->gid, d->cmd->groups, d->cmd->n_groups};
	d->checkpoint = !d->cmd->move;
	worker_hurry(true);
	/* Until now the node could unmount what it liked, but criu needs a stable list. */
	return mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0 ? -errno : 0;
}

static int on_frame(struct destination *d, const struct chan_frame *f)
{
	switch (f->type) {
	case WORKER_RECV:
		return on_recv(d, f);
	case WORKER_INHERIT:
		return on_inherit(d, f);
	case WORKER_RESTORE:
		return on_restore(d, f);
	case WORKER_CONTINUE:
		return d->restore_requested ? criu_continue(d->criu, &d->err) : -EPROTO;
	default:
		return -EPROTO;
	}
}

/*
 * Handles all pending commands. Call it before each wait: sending an event may read the guest's
 * next command into the channel.
 */
static int take_commands(struct destination *d)
{
	struct chan_frame f;
	int r;

	while ((r = chan_next(d->w->chan, &f)) > 0) {
		r = on_frame(d, &f);
		if (r < 0)
			break;
	}
	if (r < 0 && !*d->err.text)
		err_sys(&d->err, r, "Cannot carry out the guest's restore command");
	return r;
}

/* ------------------------------------------------------------------ the loop */

enum { POLL_GUEST, POLL_CRIU, POLL_NET, POLL_SHARED, POLL_COUNT };

static int check_criu_progress(struct destination *d)
{
	uint64_t used;
	int r;

	if (!d->restore_requested || cgroup_cpu_usec(d->w->cgroup, &used) < 0)
		return 0;
	r = worker_note_criu_cpu(d->w, used + criu_used_usec(d->criu), d->reported_bytes);
	if (r > 0)
		d->idle_ms = 0;
	return r < 0 ? r : 0;
}

/*
 * True while the source scans the job's memory or its criu works. Both may send nothing for a long
 * time. The source ends the move if they make no progress, so the time-outs of this node must not
 * run.
 */
static bool awaits_source(const struct destination *d)
{
	return !d->images_complete && (d->cmd ? !d->checkpoint : d->view && d->handshake_done);
}

static int destination_poll(struct destination *d, struct pollfd *p)
{
	int r;

	p[POLL_GUEST] = (struct pollfd){chan_fd(d->w->chan), chan_events(d->w->chan), 0};
	p[POLL_CRIU] = (struct pollfd){criu_fd(d->criu), POLLIN, 0};
	p[POLL_NET] =
		(struct pollfd){d->net_events ? stream_wait_fd(d->net) : -1, d->net_events, 0};
	p[POLL_SHARED] = (struct pollfd){shared_setup_fd(d->shared_setup), POLLIN, 0};
	r = (int)TEMP_FAILURE_RETRY(poll(p, POLL_COUNT, d->net ? CRIU_PROGRESS_MS : -1));
	if (r < 0)
		return -errno;
	if (r == 0 && awaits_source(d))
		return worker_tell(d->w, ENGINE_PROGRESS, d->reported_bytes, 0);
	d->idle_ms = r ? 0 : d->idle_ms + CRIU_PROGRESS_MS;
	r = check_criu_progress(d);
	if (r < 0)
		return r;
	if (d->idle_ms >= WORKER_STALL_MS && d->restore_requested && d->checkpoint)
		return err_set(
			&d->err, -ETIMEDOUT,
			"The restore has waited for %d seconds. Does another program, or the "
			"original job, hold a file lock that the saved job had?",
			WORKER_STALL_MS / 1000);
	if (d->idle_ms >= WORKER_STALL_MS)
		return err_set(&d->err, -ETIMEDOUT,
			       "The move made no progress for %d seconds while receiving or "
			       "restoring the job.",
			       WORKER_STALL_MS / 1000);
	return 0;
}

/*
 * Runs one iteration of the main loop. Returns 0 to continue, 1 once the job is restored, or a
 * negative errno with a message in d->err.
 */
static int destination_step(struct destination *d)
{
	struct pollfd p[POLL_COUNT];
	int r;

	r = take_commands(d);
	if (r == 0 && d->images_complete && d->cmd && !d->restore_requested)
		r = request_restore(d);
	if (r == 0)
		r = destination_poll(d, p);
	if (r == 0 && p[POLL_GUEST].revents)
		chan_process(d->w->chan); /* an error surfaces after the last frame */
	if (r == 0 && p[POLL_NET].revents)
		r = destination_on_net(d);
	if (r == 0 && p[POLL_SHARED].revents)
		r = serve_shared_memory(d);
	if (r == 0 && p[POLL_CRIU].revents)
		r = on_criu(d);
	return r;
}

static void destination_done(struct destination *d)
{
	for (size_t i = 0; i < d->inherit_count; i++) {
		fd_close(d->inherit[i]);
		free(d->inherit_key[i]);
	}
	xfer_receiver_free(d->receiver);
	reservation_free(d->reservation);
	page_store_free(d->pages);
	page_pool_free(d->pool);
	shared_setup_free(d->shared_setup);
	shared_store_free(d->shared);
	free(d->rseq.list);
	stream_free(d->net);
	fd_close(d->images_fd);
	lock_loans_done(&d->loans);
	fd_close(d->loans.connection);
	criu_free(d->criu, 0);
	ghost_files_free(d->ghosts);
	msg_free(d->kept);
	msg_free(d->renamed);
	msg_free(d->view);
	msg_free(d->cmd);
	msg_free(d->extra);
}

/* Reports the failure and removes everything that was partly restored. */
static int destination_fail(struct destination *d)
{
	if (d->receiver && !d->images_complete)
		xfer_write_end(d->net, &d->err, 1000);
	reap_mover(d);
	d->criu = criu_free(d->criu, 0);
	if (d->cmd)
		cgroup_kill(d->w->cgroup, WORKER_FREEZE_MS);
	if (d->restore_requested)
		destination_remove_leftovers(d);
	destination_answer_store(d, false);
	return worker_tell_failed(d->w, &d->err, false);
}

int worker_destination(struct worker *w)
{
	struct destination d = {.w = w, .images_fd = -1, .loans = {.connection = -1, .rivals = -1}};
	int r = spawn_criu(&d);

	if (r < 0) {
		destination_done(&d);
		return worker_tell_failed(w, &d.err, true);
	}
	r = worker_tell(w, ENGINE_READY, 0, 0);
	while (r == 0)
		r = destination_step(&d);
	if (r < 0)
		r = destination_fail(&d);
	destination_done(&d);
	return r;
}
