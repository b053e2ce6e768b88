/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starts mosix-standby, and lets it continue the guest's loop; see standby.h. */
#include "job/guest/standby.h"

#include <errno.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <ucontext.h>
#include <unistd.h>

#include "common/fd.h"
#include "common/log.h"
#include "job/guest/event_loop.h"

#define STACK_BYTES (64 << 10)
#define RETRY_SECONDS 10.0

/* glibc's other name for clone(). ThreadSanitizer replaces the usual one, and assumes a fork. */
extern typeof(clone) plain_clone __asm__("__clone");

static struct {
	int guest, pidfd; /* pidfds of the two processes */
	ev_io died;
	ev_tstamp retry_at;
	atomic_bool is_waiting; /* the loop is between two events */
	ucontext_t before_loop;
} standby = {.guest = -1, .pidfd = -1};

/* It shares even errno with the guest, so it makes only plain system calls that do not fail. */
__attribute__((no_sanitize("address", "thread"))) static int stand_by(void *unused)
{
	struct pollfd guest = {.fd = standby.guest, .events = POLLIN};

	(void)syscall(SYS_prctl, PR_SET_NAME, "mosix-standby");
	while (syscall(SYS_ppoll, &guest, 1, NULL, NULL, 0) != 1)
		;
	if (guest.revents & POLLIN && standby.is_waiting)
		setcontext(&standby.before_loop);
	return EXIT_FAILURE;
}

static int clone_standby(void)
{
	/* A successor has left this stack before it starts the next standby. */
	static alignas(max_align_t) char stack[STACK_BYTES];
	sigset_t all, before;
	int r = 0;

	if (standby.guest < 0 && (standby.guest = pidfd_open(getpid(), 0)) < 0)
		return -errno;
	sigfillset(&all);
	sigprocmask(SIG_SETMASK, &all, &before);
	if (plain_clone(stand_by, stack + sizeof(stack),
			CLONE_VM | CLONE_FILES | CLONE_PIDFD | SIGCHLD, NULL, &standby.pidfd) < 0) {
		r = -errno;
		standby.pidfd = -1;
	}
	sigprocmask(SIG_SETMASK, &before, NULL);
	return r;
}

void standby_start(void)
{
	int r;

	if (standby.pidfd >= 0 || ev_now(event_loop) < standby.retry_at)
		return;
	r = clone_standby();
	if (r < 0) {
		log_warn("Cannot start mosix-standby: %s", strerror(-r));
		standby.retry_at = ev_now(event_loop) + RETRY_SECONDS;
	}
	watch_io(&standby.died, standby.pidfd, EV_READ);
}

static void on_died(struct ev_loop *loop, ev_io *w, int revents)
{
	watch_close(w, &standby.pidfd);
}

static void before_wait(struct ev_loop *loop)
{
	standby.is_waiting = true;
}

static void after_wait(struct ev_loop *loop)
{
	standby.is_waiting = false;
}

/* A successor abandons the wait of the guest. Events are levels, so its own wait finds them. */
void standby_run_loop(void (*on_takeover)(void *arg), void *arg)
{
	ev_io_init(&standby.died, on_died, -1, 0);
	ev_set_loop_release_cb(event_loop, before_wait, after_wait);
	/* Or the kernel would clear the C library's record of this thread when it dies. */
	(void)syscall(SYS_set_tid_address, NULL);
	/* cppcheck-suppress getcontextCalled */
	getcontext(&standby.before_loop);
	if (standby.is_waiting) {
		standby.is_waiting = false;
		standby.guest = fd_close(standby.guest);
		watch_close(&standby.died, &standby.pidfd);
		ev_break(event_loop,
			 EVBREAK_CANCEL); /* or libev takes the next run for a nested one */
		ev_now_update(event_loop);
		on_takeover(arg);
	}
	ev_run(event_loop, 0);
	if (pidfd_send_signal(standby.pidfd, SIGKILL, NULL, 0) == 0)
		waitid(P_PIDFD, (id_t)standby.pidfd, &(siginfo_t){0}, WEXITED);
}
