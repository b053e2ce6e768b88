/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Runs mosix-check for a "mosixctl check" request and replies with its output (check_request.h).
 * Limits the number of checks at a time, their duration and the size of their output.
 */
#include "daemon/api/check_request.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "daemon/api/requests.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/reaper.h"
#include "daemon/base/replacement.h"
#include "daemon/base/spawn.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/copies.h"
#include "daemon/home/jobs.h"

#define TIMEOUT_SECONDS 30.0
#define RUNNING_MAX 8
/* A reply to another node must fit into one message. */
#define ANSWER_MAX (1000u << 10)
#define READ_MIN 16384

struct check_run {
	struct mosixd *d;
	struct requester who;
	struct process process;
	struct ev_io io;
	struct ev_timer deadline;
	char *text;
	size_t len, size;
};

static unsigned int running;

static void check_free(struct check_run *c)
{
	ev_io_stop(c->d->loop, &c->io);
	ev_timer_stop(c->d->loop, &c->deadline);
	fd_close(c->io.fd);
	process_kill(&c->process);
	(void)reaper_take(c->d->loop, &c->process);
	process_close(&c->process);
	free(c->text);
	free(c);
	running--;
}

static void check_fail(struct check_run *c, int error, const char *why)
{
	request_fail(c->d, &c->who, error, "%s cannot check itself: %s",
		     node_title(c->d, c->d->config.self), why);
	check_free(c);
}

static void on_deadline(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	check_fail(w->data, ETIMEDOUT, "its user database or name service does not answer");
}

static void check_reply(struct check_run *c)
{
	Mosix__Reply m = MOSIX__REPLY__INIT;

	if (!c->len || c->len > ANSWER_MAX) {
		check_fail(c, EIO,
			   c->len ? "it has too many users"
				  : "mosix-check printed nothing; see the node's log");
		return;
	}
	c->text[c->len] = '\0';
	m.text = c->text;
	request_answer(c->d, &c->who, &m);
	check_free(c);
}

static void on_output(struct ev_loop *loop, struct ev_io *w, int revents)
{
	struct check_run *c = w->data;
	ssize_t n;

	if (c->len >= 2 * ANSWER_MAX || ARRAY_RESERVE(c->text, c->size, c->len + READ_MIN) < 0) {
		check_fail(c, ENOMEM, "out of memory");
		return;
	}
	n = read(w->fd, c->text + c->len, c->size - c->len - 1);
	if (n > 0)
		c->len += (size_t)n;
	else if (n == 0)
		check_reply(c);
	else if (errno != EAGAIN && errno != EINTR)
		check_fail(c, errno, strerror(errno));
}

/* Lists the other nodes, one "NUMBER ADDRESS PORT" per line. */
static void list_nodes(struct mosixd *d, FILE *f)
{
	for (const struct node *n = nodes_first(d); n; n = n->hh.next) {
		char addr[INET_ADDRSTRLEN];

		if (n->self || !node_is_listed(n))
			continue;
		inet_ntop(AF_INET, &n->addr, addr, sizeof(addr));
		fprintf(f, "%u %s %u\n", n->number, addr, n->port);
	}
}

static void list_helper(struct mosixd *d, FILE *f, const char *name, const char *program)
{
	fprintf(f, "%d - %s/%s ", (int)helper_find(d, name), LIBEXECDIR, program);
	/* The reason may name a user's file, and JSON takes only valid text. */
	for (const char *c = replacement_reason(name); *c; c++)
		fputc(*c >= ' ' && *c <= '~' ? *c : '?', f);
	fputc('\n', f);
}

/* Lists the long-lived processes as daemon/check/old_processes.h says. */
static void list_processes(struct mosixd *d, FILE *f)
{
	static const char *const helpers[] = {"mosix-mfsd", "mosix-mfs", "mosix-mfs-inotify",
					      "mosix-relay"};

	fprintf(f, "%d - %s \n", (int)getpid(), program_invocation_name);
	for (size_t i = 0; i < ARRAY_SIZE(helpers); i++)
		list_helper(d, f, helpers[i], helpers[i]);
	list_helper(d, f, "mosix-spare", "mosix-guest");
	for (const struct copy *c = copies_first(d); c; c = c->hh.next)
		if (!c->process_ended)
			fprintf(f, "%d %s %s/mosix-guest \n", (int)c->process.pid,
				jobid_str(c->key.job).s, LIBEXECDIR);
	for (const struct job *j = jobs_first(d); j; j = j->hh.next)
		if (j->deputy.pidfd >= 0)
			fprintf(f, "%d %s - \n", (int)j->deputy.pid, jobid_str(j->id).s);
}

/* Returns a memfd with what @list writes, or a negative errno. */
static int make_list(struct mosixd *d, void (*list)(struct mosixd *d, FILE *f))
{
	_cleanup_free_ char *text = NULL;
	size_t len;
	FILE *f = open_memstream(&text, &len);

	if (!f)
		return -ENOMEM;
	list(d, f);
	if (fclose(f) != 0)
		return -ENOMEM;
	return memfd_from("mosix-check", text, len);
}

static int check_start(struct check_run *c)
{
	const char *const argv[] = {LIBEXECDIR "/mosix-check", c->d->config_path, NULL};
	_cleanup_fd_ int nodes = make_list(c->d, list_nodes), out = -1;
	_cleanup_fd_ int processes = make_list(c->d, list_processes);
	const int lists[] = {nodes, processes};
	struct spawn sp = {.argv = argv, .extra_fds = lists, .extra_fd_count = 2};
	int fds[2], r;

	if (nodes < 0 || processes < 0)
		return nodes < 0 ? nodes : processes;
	if (pipe2(fds, O_CLOEXEC) < 0)
		return -errno;
	out = fds[1];
	ev_io_init(&c->io, on_output, fds[0], EV_READ);
	c->io.data = c;
	sp.fd = out;
	r = fd_set_nonblock(fds[0], true);
	if (r == 0)
		r = spawn_process(c->d, &c->process, &sp);
	if (r < 0)
		return r;
	ev_io_start(c->d->loop, &c->io);
	timer_start(c->d->loop, &c->deadline, on_deadline, c, TIMEOUT_SECONDS, 0.0);
	return 0;
}

void check_request(struct mosixd *d, const struct requester *who)
{
	struct check_run *c;
	int r;

	if (who->uid != 0) {
		request_fail_not_root(d, who);
		return;
	}
	c = running < RUNNING_MAX ? calloc(1, sizeof(*c)) : NULL;
	if (!c) {
		request_fail(d, who, EAGAIN, "%s is running too many checks; try again",
			     node_title(d, d->config.self));
		return;
	}
	running++;
	c->d = d;
	c->who = *who;
	c->process = (struct process)PROCESS_NULL;
	ev_io_init(&c->io, on_output, -1, EV_READ);
	r = check_start(c);
	if (r < 0)
		check_fail(c, -r, strerror(-r));
}
