/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Starts criu in service mode with MOSIX's preload libraries (ckpt/preload/), sends it requests and
 * parses its replies. Also pauses, kills and reaps it. See criu_rpc.h.
 */
#include "ckpt/criu/criu_rpc.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "ckpt/criu/briefing.h"
#include "ckpt/criu/criu_usable.h"
#include "ckpt/criu/hidden_pages.h"
#include "ckpt/preload/environment.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/system/child.h"

#define KERNEL_FEATURES_CACHE "/run/criu.kdat"
#define DUMP_LIBRARY "mosix-criu-dump.so"
#define RESTORE_LIBRARY "mosix-criu.so"
#define MESSAGE_MAX (512u << 10) /* a request lists all mounts */
#define FIRST_GIVEN_FD 64        /* above the few that an idle criu has */
#define ENV_PATH "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

struct criu {
	int sk;
	int pidfd;
	pid_t pid; /* 0 once reaped */
	bool paused;
	int given_fds;
	uint32_t version;
};

struct environment {
	char tty[PATH_MAX], cgroup[PATH_MAX];
	struct briefing_environment briefing;
	struct hidden_environment hidden;
	char graft[sizeof(GRAFT_ENV) + GRAFT_ENV_MAX];
	char *list[11];
};

static char *const *build_environment(struct environment *e, const struct criu_spawn *s)
{
	size_t n = 0;

	/* Ignore the machine's criu configuration and plugins: they are meant for other uses. */
	e->list[n++] = (char *)"CRIU_LIBS_DIR=/proc/self/ns"; /* exists, and has no plugins */
	e->list[n++] = (char *)ENV_PATH;
	e->list[n++] = (char *)"LC_ALL=C";
	if (s->briefing) {
		briefing_environment(s->briefing, s->hidden_fd ? DUMP_LIBRARY : RESTORE_LIBRARY,
				     &e->briefing);
		e->list[n++] = e->briefing.preload;
		e->list[n++] = e->briefing.file;
	}
	if (s->cgroup) {
		snprintf(e->cgroup, sizeof(e->cgroup), "%s=%s", GUARD_ENV, s->cgroup);
		e->list[n++] = e->cgroup;
	}
	if (s->cgroup && getenv(CTTY_ENV)) {
		snprintf(e->tty, sizeof(e->tty), "%s=%s", CTTY_ENV, getenv(CTTY_ENV));
		e->list[n++] = e->tty;
	}
	if (getenv(GRAFT_ENV)) {
		snprintf(e->graft, sizeof(e->graft), "%s=%s", GRAFT_ENV, getenv(GRAFT_ENV));
		e->list[n++] = e->graft;
	}
	if (s->hidden_fd) {
		hidden_environment(s->hidden_fd, &e->hidden);
		e->list[n++] = e->hidden.list;
	}
	e->list[n] = NULL;
	return e->list;
}

static void exec_criu(const struct criu_spawn *s, int sk)
{
	char arg[16];
	char *argv[] = {(char *)"criu", (char *)"--no-default-config", (char *)"swrk", arg, NULL};
	struct environment env;
	int null;

	fd_set_cloexec(sk, false);
	null = open("/dev/null", O_RDWR | O_CLOEXEC);
	for (int i = 0; null >= 0 && i < 3; i++)
		dup2(null, i);
	if (chdir("/") < 0)
		_exit(CHILD_FAILED);
	/*
	 * Reset oom_score_adj: the job's processes inherit it, and criu restores only values other
	 * than 0.
	 */
	if (s->cgroup)
		(void)file_write_at(AT_FDCWD, "/proc/self/oom_score_adj", "0");
	snprintf(arg, sizeof(arg), "%d", sk);
	for (size_t i = 0; i < CRIU_PATH_COUNT; i++)
		execve(criu_paths[i], argv, build_environment(&env, s));
	_exit(CHILD_FAILED);
}

int criu_spawn(struct criu **ret, const struct criu_spawn *s, struct err *e)
{
	_cleanup_fd_ int mine = -1, theirs = -1;
	const struct child_setup setup = {.cgroup = s->cgroup,
					  .dies_with_parent = s->die_with_parent,
					  .own_session = true,
					  .unblock_signals = true};
	_cleanup_free_ struct criu *c = calloc(1, sizeof(*c));
	int sk[2];

	if (!c)
		return -ENOMEM;
	c->sk = c->pidfd = -1;
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, sk) < 0)
		return err_sys(e, -errno, "Cannot make a socket pair for criu");
	mine = sk[0];
	theirs = sk[1];
	setsockopt(mine, SOL_SOCKET, SO_SNDBUFFORCE, &(int){MESSAGE_MAX}, sizeof(int));
	c->pid = child_fork(&setup, &c->pidfd);
	if (c->pid == 0)
		exec_criu(s, theirs);
	if (c->pid < 0)
		return err_sys(e, c->pid, "Cannot start criu");
	c->sk = steal_fd(&mine);
	*ret = steal_ptr(c);
	return 0;
}

int criu_fd(const struct criu *c)
{
	return c->sk;
}

pid_t criu_pid(const struct criu *c)
{
	return c->pid;
}

uint64_t criu_used_usec(const struct criu *c)
{
	return clock_cpu_usec(c->pid);
}

int criu_pidfd(const struct criu *c)
{
	return c->pidfd;
}

int criu_reap(struct criu *c, int timeout_ms)
{
	siginfo_t si;
	int r;

	if (!c->pid)
		return 0;
	r = fd_wait(c->pidfd, POLLIN, timeout_ms);
	if (r < 0)
		return r;
	while (waitid(P_PIDFD, (id_t)c->pidfd, &si, WEXITED) < 0 && errno == EINTR)
		;
	c->pid = 0;
	return 0;
}

void criu_pause(struct criu *c, bool on)
{
	if (c->paused == on || !c->pid)
		return;
	if (syscall(SYS_pidfd_send_signal, c->pidfd, on ? SIGSTOP : SIGCONT, NULL, 0) == 0)
		c->paused = on;
}

struct criu *criu_free(struct criu *c, int timeout_ms)
{
	if (!c)
		return NULL;
	c->sk = fd_close(c->sk);
	criu_pause(c, false);
	if (c->pid && criu_reap(c, timeout_ms) < 0) {
		syscall(SYS_pidfd_send_signal, c->pidfd, SIGKILL, NULL, 0);
		criu_reap(c, -1);
	}
	fd_close(c->pidfd);
	free(c);
	return NULL;
}

void criu_freep(struct criu **c)
{
	*c = criu_free(*c, 0);
}

int criu_add_external(CriuOpts *o, const char *fmt, ...)
{
	va_list ap;
	int r = ARRAY_RESERVE(o->external, ARRAY_NO_CAPACITY, o->n_external + 1);

	if (r < 0)
		return r;
	va_start(ap, fmt);
	r = vasprintf(&o->external[o->n_external], fmt, ap);
	va_end(ap);
	if (r < 0)
		return -ENOMEM;
	o->n_external++;
	return 0;
}

void criu_opts_done(CriuOpts *o)
{
	for (size_t i = 0; i < o->n_external; i++)
		free(o->external[i]);
	free(o->external);
}

int criu_give_fd(struct criu *c, int fd)
{
	const int number = FIRST_GIVEN_FD + c->given_fds++;
	const ssize_t n = unix_send_fd(c->sk, &number, sizeof(number), fd, 0);

	return n < 0 ? (int)n : number;
}

int criu_request(struct criu *c, const CriuReq *req)
{
	size_t len = criu_req__get_packed_size(req);
	_cleanup_free_ uint8_t *buf = NULL;
	ssize_t n;

	if (len > MESSAGE_MAX)
		return -EMSGSIZE;
	buf = malloc(len ? len : 1);
	if (!buf)
		return -ENOMEM;
	criu_req__pack(req, buf);
	n = send(c->sk, buf, len, MSG_NOSIGNAL);
	if (n < 0)
		return errno == EPIPE ? -ECONNRESET : -errno;
	return 0;
}

int criu_answer(struct criu *c, bool ok)
{
	CriuReq req = CRIU_REQ__INIT;

	req.type = CRIU_REQ_TYPE__NOTIFY;
	req.has_notify_success = true;
	req.notify_success = ok;
	return criu_request(c, &req);
}

int criu_continue(struct criu *c, struct err *e)
{
	const int r = criu_answer(c, true);

	return r < 0 ? err_sys(e, r, "Cannot tell criu to continue") : 0;
}

/* The engine needs none of the descriptors that come with a notification; Linux closes them. */
static ssize_t receive_reply(struct criu *c, void *buf, size_t size)
{
	const ssize_t n = TEMP_FAILURE_RETRY(recv(c->sk, buf, size, MSG_DONTWAIT | MSG_TRUNC));

	if (n < 0)
		return -errno;
	if (n == 0)
		return -ECONNRESET;
	return (size_t)n > size ? -EMSGSIZE : n;
}

static uint32_t version_number(const CriuVersion *v)
{
	return (uint32_t)v->major_number * 10000u + (uint32_t)v->minor_number * 100u +
	       (v->has_sublevel ? (uint32_t)v->sublevel : 0);
}

static void reply_to_event(const CriuResp *resp, struct criu_event *ret)
{
	memset(ret, 0, sizeof(*ret));
	if (resp->type == CRIU_REQ_TYPE__NOTIFY) {
		ret->kind = CRIU_NOTIFY;
		if (resp->notify && resp->notify->script)
			snprintf(ret->script, sizeof(ret->script), "%s", resp->notify->script);
		if (resp->notify && resp->notify->has_pid)
			ret->pid = resp->notify->pid;
		return;
	}
	ret->kind = CRIU_DONE;
	ret->success = resp->success;
	if (resp->restore)
		ret->pid = resp->restore->pid;
	if (resp->version)
		ret->version = version_number(resp->version);
	if (resp->cr_errmsg)
		snprintf(ret->errmsg, sizeof(ret->errmsg), "%s", resp->cr_errmsg);
}

int criu_next(struct criu *c, struct criu_event *ret)
{
	_cleanup_free_ uint8_t *buf = malloc(MESSAGE_MAX);
	CriuResp *resp;
	ssize_t n;

	if (!buf)
		return -ENOMEM;
	n = receive_reply(c, buf, MESSAGE_MAX);
	if (n == -EAGAIN)
		return 0;
	if (n < 0)
		return (int)n;
	resp = criu_resp__unpack(NULL, (size_t)n, buf);
	if (!resp)
		return -EPROTO;
	reply_to_event(resp, ret);
	criu_resp__free_unpacked(resp, NULL);
	return 1;
}

int criu_wait(struct criu *c, struct criu_event *ret, int timeout_ms)
{
	int r;

	r = fd_wait(c->sk, POLLIN, timeout_ms);
	if (r < 0)
		return r;
	r = criu_next(c, ret);
	return r ? r : -EPROTO;
}

int criu_ask_version(struct criu *c, uint32_t *ret, int timeout_ms)
{
	CriuReq req = CRIU_REQ__INIT;
	struct criu_event ev;
	int r;

	req.type = CRIU_REQ_TYPE__VERSION;
	req.has_keep_open = true;
	req.keep_open = true;
	r = criu_request(c, &req);
	if (r < 0)
		return r;
	r = criu_wait(c, &ev, timeout_ms);
	if (r < 0)
		return r;
	if (ev.kind != CRIU_DONE || !ev.success || !ev.version)
		return -EPROTO;
	*ret = TEST_NUMBER("ckpt/criu-version", ev.version);
	return 0;
}

static int probe_kernel(struct criu *c, int timeout_ms)
{
	CriuFeatures features = CRIU_FEATURES__INIT;
	CriuReq req = CRIU_REQ__INIT;
	struct criu_event ev;
	int r;

	if (access(KERNEL_FEATURES_CACHE, F_OK) == 0)
		return 0;
	req.type = CRIU_REQ_TYPE__FEATURE_CHECK;
	req.features = &features;
	req.has_keep_open = true;
	req.keep_open = true;
	r = criu_request(c, &req);
	return r < 0 ? r : criu_wait(c, &ev, timeout_ms);
}

int criu_probe(struct criu *c, int timeout_ms, struct err *e)
{
	int r = criu_ask_version(c, &c->version, timeout_ms);

	/* criu may have been replaced since mosixd has looked at it. */
	if (r == 0 && criu_check_tested(c->version, e) < 0)
		return -ENOTSUP;
	if (r == 0)
		r = probe_kernel(c, timeout_ms);
	return r < 0 ? err_set(e, r, "Cannot start criu. Check that it is installed.") : 0;
}

uint32_t criu_probed_version(const struct criu *c)
{
	return c->version;
}
