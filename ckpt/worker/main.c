/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The entry point of the worker, which the guest starts as "mosix-ckpt ROLE FD [CGROUP]". */
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/perf_event.h>

#include "ckpt/worker/worker.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/number.h"
#include "common/system/cgroup.h"
#include "common/version.h"

/*
 * Keeps a dummy perf event open to save criu time. criu opens a perf event, and the kernel flips
 * static keys in the scheduler when the first one is opened and the last one closed, which takes up
 * to 16 ms.
 */
static void hold_perf_event(void)
{
	struct perf_event_attr a = {.size = sizeof(a),
				    .type = PERF_TYPE_SOFTWARE,
				    .config = PERF_COUNT_SW_DUMMY,
				    .exclude_kernel = 1};

	syscall(SYS_perf_event_open, &a, 0, -1, -1, PERF_FLAG_FD_CLOEXEC);
}

static void raise_limits(void)
{
	struct rlimit l;

	if (getrlimit(RLIMIT_NOFILE, &l) == 0) {
		l.rlim_cur = l.rlim_max;
		setrlimit(RLIMIT_NOFILE, &l);
	}
}

static int worker_init(struct worker *w, const char *fd_text)
{
	struct stream *s;
	int fd, r;

	fd = (int)number_parse(fd_text, 3, INT_MAX);
	if (fd < 0)
		return fd;
	signal(SIGPIPE, SIG_IGN);
	raise_limits();
	hold_perf_event();
	r = fd_set_cloexec(fd, true);
	if (r == 0)
		r = stream_new_plain(&s, fd);
	if (r == 0)
		r = chan_new(&w->chan, s, CHAN_FRAME_MAX, WORKER_QUEUE_MAX);
	if (r == 0)
		r = cgroup_self(w->own_cgroup, sizeof(w->own_cgroup));
	if (r == 0)
		r = briefing_new(&w->briefing);
	return r;
}

int main(int argc, char **argv)
{
	struct worker w = {0};
	int r;

	version_exit_if_asked(argc, argv);
	if (argc < 3) {
		fprintf(stderr, "mosix-ckpt is started by mosix-guest.\n");
		return 2;
	}
	r = worker_init(&w, argv[2]);
	if (r < 0) {
		log_err("mosix-ckpt cannot start: %s", strerror(-r));
		return 1;
	}
	if (strcmp(argv[1], "source") == 0) {
		r = worker_source(&w);
	} else if (strcmp(argv[1], "destination") == 0 && argc == 4) {
		w.cgroup = argv[3];
		r = worker_destination(&w);
	} else {
		return 2;
	}
	chan_free(w.chan);
	briefing_free(w.briefing);
	return r < 0;
}
