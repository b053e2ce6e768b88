/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosix-twins is the parent of the twins of all jobs of this home (doc/processes.md). It outlives
 * mosixd, and ends when it has neither a daemon nor a twin, or at SIGTERM. The twins then die
 * without harm to the jobs. Descriptor 3 is its listening socket.
 */
#include <argp.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/net/message.h"
#include "common/rights/confine.h"
#include "common/version.h"
#include "job/twins/table.h"
#include "job/twins/twin.h"

constexpr int LISTENER = 3;
constexpr int TICK_MS = 20;
constexpr uint64_t RIGHTS =
	CAP_BIT(CAP_SETUID) | CAP_BIT(CAP_SETGID) | CAP_BIT(CAP_KILL) | CAP_BIT(CAP_SYS_PTRACE);

static void on_list(struct chan *mosixd, const struct chan_frame *f)
{
	_cleanup_(msg_freep) Mosix__ProcessList *m =
		msg_unpack(&mosix__process_list__descriptor, f->body, f->len);

	if (!m)
		return;
	table_update(m);
	if (m->is_last)
		(void)msg_send(mosixd, f->type, &m->base, -1);
}

static void on_answer(const struct chan_frame *f)
{
	_cleanup_(msg_freep) Mosix__Kill *m = msg_unpack(&mosix__kill__descriptor, f->body, f->len);

	if (m)
		table_on_answer(m);
}

/* Returns NULL if the daemon has gone. */
static struct chan *serve_daemon(struct chan *mosixd)
{
	struct chan_frame f;
	int r;

	(void)chan_process(mosixd);
	while ((r = chan_next(mosixd, &f)) > 0) {
		if (f.type == MOSIX__MSG_TYPE__MSG_PROCESS_LIST)
			on_list(mosixd, &f);
		else
			on_answer(&f);
	}
	return r < 0 ? chan_free(mosixd) : mosixd;
}

static struct chan *accept_daemon(void)
{
	const int fd = accept4(LISTENER, nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK);
	struct chan *mosixd;
	struct stream *s;

	if (fd < 0 || stream_new_plain(&s, fd) < 0 ||
	    chan_new(&mosixd, s, CHAN_FRAME_MAX, CHAN_FRAME_MAX) < 0)
		return nullptr;
	table_introduce(mosixd);
	return mosixd;
}

static void serve(int signals)
{
	for (struct chan *mosixd = accept_daemon(); mosixd || !table_is_empty();) {
		const bool waits = mosixd && table_send_signals(mosixd);
		struct pollfd p[] = {{.fd = signals, .events = POLLIN},
				     {.fd = mosixd ? chan_fd(mosixd) : LISTENER,
				      .events = mosixd ? chan_events(mosixd) : POLLIN}};
		struct signalfd_siginfo info;

		(void)poll(p, ARRAY_SIZE(p), waits ? TICK_MS : -1);
		if (p[0].revents && read(signals, &info, sizeof(info)) > 0) {
			if (info.ssi_signo == SIGTERM)
				return;
			table_take_signals();
		}
		if (p[1].revents)
			mosixd = mosixd ? serve_daemon(mosixd) : accept_daemon();
	}
}

const char *argp_program_version = "mosix-twins " MOSIX_VERSION;

int main(int argc, char **argv)
{
	static const struct argp argp = {.doc = "Shows the processes of MOSIX jobs at their home. "
						"Started by mosixd, not by hand."};
	/* A confined node may have only the wider right. */
	const int to_choose_pids = prctl(PR_CAPBSET_READ, CAP_CHECKPOINT_RESTORE, 0, 0, 0) > 0
					   ? CAP_CHECKPOINT_RESTORE
					   : CAP_SYS_ADMIN;
	sigset_t set;
	int signals;

	argp_parse(&argp, argc, argv, 0, nullptr, nullptr);
	sigfillset(&set);
	sigprocmask(SIG_BLOCK, &set, nullptr);
	sigemptyset(&set);
	sigaddset(&set, SIGCHLD);
	sigaddset(&set, SIGTERM);
	signals = signalfd(-1, &set, SFD_CLOEXEC);
	(void)setsid();
	/* To kill a twin frees no memory, and ends a job's process. */
	(void)file_write_at(AT_FDCWD, "/proc/self/oom_score_adj", "-1000");
	if (signals < 0 || socket_get_int(LISTENER, SOL_SOCKET, SO_ACCEPTCONN) != 1 ||
	    twin_prepare() < 0 || confine_capabilities(RIGHTS | CAP_BIT(to_choose_pids)) < 0) {
		log_err("mosix-twins cannot start; it needs root, and a socket as descriptor 3");
		return 1;
	}
	serve(signals);
	return 0;
}
