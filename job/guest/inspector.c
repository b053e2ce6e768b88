/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starts inspectors, and carries their questions and answers; see inspector.h. */
#include "job/guest/inspector.h"

#include <assert.h>
#include <errno.h>
#include <sched.h>
#include <signal.h>
#include <string.h>
#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/rights/confine.h"
#include "common/system/child.h"
#include "common/system/proc.h"
#include "job/container/job_spec.h"
#include "job/guest/event_loop.h"

struct packet {
	int result;
	alignas(max_align_t) char data[INSPECTOR_DATA_MAX];
};

static size_t packet_size(size_t data_size)
{
	return offsetof(struct packet, data) + data_size;
}

static bool has_capability(unsigned long cap)
{
	return prctl(PR_CAPBSET_READ, cap, 0, 0, 0) > 0;
}

static uint64_t needed_capabilities(const struct job_copy *c, enum inspector_rights rights)
{
	/* A confined node may have only the wider one of each pair. */
	const uint64_t to_read =
		CAP_BIT(CAP_SYS_PTRACE) |
		CAP_BIT(has_capability(CAP_DAC_READ_SEARCH) ? CAP_DAC_READ_SEARCH
							    : CAP_DAC_OVERRIDE) |
		CAP_BIT(has_capability(CAP_CHECKPOINT_RESTORE) ? CAP_CHECKPOINT_RESTORE
							       : CAP_SYS_ADMIN);

	if (rights == INSPECTOR_MEASURES)
		return to_read | CAP_BIT(CAP_NET_ADMIN);
	if (rights == INSPECTOR_WATCHES)
		return to_read | CAP_BIT(CAP_SYS_ADMIN);
	if (rights == INSPECTOR_READS_NETWORK)
		return to_read | CAP_BIT(CAP_NET_ADMIN) |
		       (c->spec->network ? CAP_BIT(CAP_SYS_ADMIN) : 0);
	return to_read;
}

/* Fails only if the job has ended, and then there is nothing to find. */
static void enter_pid_namespace(pid_t init)
{
	_cleanup_fd_ int ns = proc_open(init, "ns/pid");

	(void)setns(ns, 0);
}

static int give_up_root(const struct job_copy *c, enum inspector_rights rights)
{
	const struct file_user user = job_spec_user(c->spec);

	if (rights == INSPECTOR_IS_ROOT || !user.uid)
		return 0;
	if (rights == INSPECTOR_READS_PIDS)
		enter_pid_namespace(c->init);
	return confine_as_agent(user.uid, user.gid, user.groups, user.group_count,
				needed_capabilities(c, rights),
				rights == INSPECTOR_TRACES ? CALLS_OF_TRACER : CALLS_OF_AGENT);
}

[[noreturn]] static void answer_questions(const struct inspector *i, int sk)
{
	const struct inspection *kind = i->kind;
	struct packet question, answer;

	if (give_up_root(i->copy, kind->rights) < 0)
		_exit(CHILD_FAILED);
	while (recv(sk, &question, sizeof(question), 0) > 0) {
		/* In root, a change of the user cancels the signal at the guest's death. */
		alarm(INSPECTOR_SECONDS_MAX);
		memset(&answer, 0, packet_size(kind->answer_size));
		answer.result = kind->answer(i->copy, question.data, answer.data);
		alarm(0);
		send(sk, &answer, packet_size(kind->answer_size), MSG_NOSIGNAL);
	}
	_exit(0);
}

static int start_inspector(struct inspector *i)
{
	struct child_setup setup = {.name = i->kind->name,
				    .dies_with_parent = true,
				    .close_fds = true,
				    .keep = {i->kept_fd, 0, i->copy->proc}};
	int sk[2];
	pid_t pid;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, sk) < 0)
		return -errno;
	setup.keep[1] = sk[1];
	pid = child_fork(&setup, &i->pidfd);
	if (pid == 0)
		answer_questions(i, sk[1]);
	close(sk[1]);
	if (pid < 0) {
		close(sk[0]);
		return pid;
	}
	i->socket = sk[0];
	i->is_running = true;
	return 0;
}

void inspector_stop(struct inspector *i)
{
	if (i->done)
		ev_timer_stop(event_loop, &i->deadline);
	i->done = NULL;
	if (!i->is_running)
		return;
	pidfd_send_signal(i->pidfd, SIGKILL, NULL, 0);
	close(i->pidfd);
	watch_close(&i->io, &i->socket);
	i->is_running = false;
}

static void give_up(struct inspector *i, const char *why)
{
	inspector_done_fn *done = i->done;

	if (!i->has_failed)
		log_warn("Job %s cannot be inspected now: %s %s", jobid_str(i->copy->job).s,
			 i->kind->name, why);
	i->has_failed = true;
	inspector_stop(i);
	done(i->arg, NULL);
}

static void on_deadline(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct inspector *i = w->data;

	give_up(i, i->is_running ? "takes too long" : "cannot be started");
}

static void on_answer(struct ev_loop *loop, ev_io *w, int revents)
{
	struct inspector *i = w->data;
	inspector_done_fn *done = i->done;
	struct packet p;
	const ssize_t n = recv(i->socket, &p, sizeof(p), MSG_DONTWAIT);

	if (n < 0 && errno == EAGAIN)
		return;
	if (!done) {
		inspector_stop(i); /* it has died while idle; the next question starts another */
	} else if (n != (ssize_t)packet_size(i->kind->answer_size)) {
		give_up(i, "has died");
	} else {
		ev_timer_stop(loop, &i->deadline);
		i->done = NULL;
		i->has_failed = false;
		done(i->arg, p.result < 0 ? NULL : p.data);
	}
}

void inspector_ask(struct inspector *i, const struct inspection *kind, const void *question,
		   double seconds, inspector_done_fn *done)
{
	struct packet p;

	assert(!i->done && seconds < INSPECTOR_SECONDS_MAX);
	assert(kind->question_size <= sizeof(p.data) && kind->answer_size <= sizeof(p.data));
	i->kind = kind;
	i->done = done;
	if (!i->is_running && start_inspector(i) == 0) {
		ev_io_init(&i->io, on_answer, i->socket, EV_READ);
		ev_set_priority(&i->io, 1); /* an answer that has come beats the deadline */
		i->io.data = i;
		ev_io_start(event_loop, &i->io);
	}
	memset(&p, 0, packet_size(0));
	if (question)
		memcpy(p.data, question, kind->question_size);
	/* If this fails the inspector is dead, and on_answer() finds that out. */
	if (i->is_running)
		send(i->socket, &p, packet_size(kind->question_size), MSG_DONTWAIT | MSG_NOSIGNAL);
	ev_now_update(event_loop);
	ev_timer_init(&i->deadline, on_deadline, i->is_running ? seconds : 0.0, 0.0);
	i->deadline.data = i;
	ev_timer_start(event_loop, &i->deadline);
}

bool inspector_is_busy(const struct inspector *i)
{
	return i->done;
}
