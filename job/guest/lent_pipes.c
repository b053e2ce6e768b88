/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gives the job the deputy's pipes, and finds out when it has closed them; see lent_pipes.h. */
#include "job/guest/lent_pipes.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/param.h>
#include <unistd.h>

#include "ckpt/process/snapshot.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/number.h"
#include "common/system/proc.h"
#include "job/container/descriptor_spec.h"
#include "job/container/job_spec.h"
#include "job/guest/carried/deputy_fds.h"
#include "job/guest/event_loop.h"
#include "job/guest/inspector.h"
#include "job/guest/lent_files.h"

#define FIRST_LOOK_SECONDS 0.01 /* most closes are those of a job that is about to end */
#define LOOK_SECONDS 0.25
#define SEARCH_SECONDS 10
/* A shell renumbers its output at each redirection, so one pass often misses it. */
#define PASSES 32
#define PASSES_MS 2000 /* after which no third or later pass begins */
#define USUAL_PIPE_BYTES (64 << 10)

struct lent {
	char keys[LINK_STREAM_END][STDIO_KEY_MAX]; /* empty for a stream that is not lent */
};

static struct {
	const struct job_copy *copy;
	struct streams *streams;
	int inotify;

	struct lent lent;
	int former_ends[LINK_STREAM_END]; /* the job's; they keep the streams open */
	int places[LINK_STREAM_END];      /* O_PATH, so neither reader nor writer; -1 if named */

	bool is_search_due;
	bool misses_closes; /* a pipe has no watch */
	struct inspector inspector;
	ev_timer timer;
} pipes;

/* ------------------------------------------------------------------ the job closes a pipe */

static bool is_lent(unsigned int stream)
{
	return pipes.lent.keys[stream][0];
}

static bool has_lent(void)
{
	for (unsigned int s = 0; s < LINK_STREAM_END; s++)
		if (is_lent(s))
			return true;
	return false;
}

static void end_stream(unsigned int stream)
{
	close(pipes.former_ends[stream]);
	fd_close(pipes.places[stream]);
	pipes.lent.keys[stream][0] = '\0';
}

/* Clears the keys of the pipes that a process holds. Returns how many are left, or an error. */
static int clear_held(const char *cgroup, struct lent *lent)
{
	_cleanup_snapshot_ struct snapshot *job = snapshot_take(cgroup);
	const struct lent_file *named;
	int left = 0;

	for (unsigned int s = 0; s < LINK_STREAM_END; s++)
		left += lent->keys[s][0] != '\0';
	for (struct holding *h = nullptr; left && (named = snapshot_next_lent(job, &h));) {
		for (unsigned int s = 0; s < LINK_STREAM_END; s++) {
			if (number_after(lent->keys[s], "[", 10) == named->pipe) {
				lent->keys[s][0] = '\0';
				left--;
			}
		}
	}
	for (struct holding *h = NULL; left && snapshot_next(job, HOLDS_DESCRIPTOR, &h);) {
		const char *name = holding_name(h);

		for (unsigned int s = 0; name && s < LINK_STREAM_END; s++) {
			if (strcmp(name, lent->keys[s]) == 0 &&
			    holding_access(h) & (link_is_input(s) ? R_OK : W_OK)) {
				lent->keys[s][0] = '\0';
				left--;
			}
		}
	}
	return left && snapshot_error(job) < 0 ? snapshot_error(job) : left;
}

/* Runs in an inspector, and gives the pipes that no process holds. */
static int find_closed(const struct job_copy *c, const void *question, void *answer)
{
	const int64_t deadline = clock_ms() + PASSES_MS;
	int left = 1;

	memcpy(answer, question, sizeof(struct lent));
	for (int pass = 0; left > 0 && pass < PASSES && (pass < 2 || clock_ms() < deadline); pass++)
		left = clear_held(c->cgroup, answer);
	return MIN(left, 0);
}

static void on_searched(void *arg, void *answer)
{
	const struct lent *closed = job_copy_is_running(pipes.copy) ? answer : NULL;

	for (unsigned int s = 0; closed && s < LINK_STREAM_END; s++)
		if (closed->keys[s][0] && is_lent(s))
			end_stream(s);
	inspector_stop(&pipes.inspector);
	if (!closed || pipes.misses_closes)
		lent_pipes_note_close();
}

static void on_timer(struct ev_loop *loop, ev_timer *w, int revents)
{
	static const struct inspection kind = {"mosix-pipes", find_closed, sizeof(pipes.lent),
					       sizeof(pipes.lent), INSPECTOR_READS};

	if (inspector_is_busy(&pipes.inspector))
		return;
	if (!pipes.is_search_due || !has_lent()) {
		ev_timer_stop(loop, w);
	} else if (job_copy_is_running(pipes.copy)) {
		pipes.is_search_due = false;
		inspector_ask(&pipes.inspector, &kind, &pipes.lent, SEARCH_SECONDS, on_searched);
	}
}

/* The close may be that of another process, or of one of the job's several open files. */
void lent_pipes_note_close(void)
{
	pipes.is_search_due = true;
	if (ev_is_active(&pipes.timer))
		return;
	ev_timer_init(&pipes.timer, on_timer, FIRST_LOOK_SECONDS, LOOK_SECONDS);
	ev_timer_start(event_loop, &pipes.timer);
}

void lent_pipes_end(void)
{
	ev_timer_stop(event_loop, &pipes.timer);
	inspector_stop(&pipes.inspector);
	lent_files_end();
	for (unsigned int s = 0; s < LINK_STREAM_END; s++)
		if (is_lent(s))
			end_stream(s);
}

/* -------------------------------------------------------------------------------- lending */

void lent_pipes_prepare(const struct job_copy *c, struct streams *s, int inotify)
{
	pipes.copy = pipes.inspector.copy = c;
	pipes.streams = s;
	pipes.inotify = inotify;
}

/* criu would take both directions of one pipe for one stream. */
static bool is_lent_for_input(const char *key)
{
	for (unsigned int s = 0; s < LINK_STREAM_END; s++)
		if (link_is_input(s) && strcmp(key, pipes.lent.keys[s]) == 0)
			return true;
	return false;
}

/* A job that has enlarged its pipe may count on the room. */
static void enlarge(int fd, int model)
{
	const int bytes = fcntl(model, F_GETPIPE_SZ);

	if (bytes > USUAL_PIPE_BYTES && bytes > fcntl(fd, F_GETPIPE_SZ))
		(void)fcntl(fd, F_SETPIPE_SZ, MIN(bytes, (int)STDIO_PIPE_MAX));
}

static bool lend(unsigned int stream, int number, int *fd)
{
	_cleanup_(deputy_pipe_done) struct deputy_pipe real = {.place = -1, .fd = -1};
	const bool is_input = link_is_input(stream);

	deputy_fds_open_pipe((uint32_t)number, is_input ? O_RDONLY : O_WRONLY, &real);
	if (real.fd < 0 || (!is_input && is_lent_for_input(real.key)))
		return false;
	if (inotify_add_watch(pipes.inotify, fd_link(real.place).s, IN_CLOSE) < 0) {
		pipes.misses_closes = true;
		lent_pipes_note_close();
	}
	enlarge(real.fd, *fd);
	memcpy(pipes.lent.keys[stream], real.key, STDIO_KEY_MAX);
	memcpy(streams_stdio(pipes.streams)->pipe_keys[stream], real.key, STDIO_KEY_MAX);
	pipes.places[stream] = steal_fd(&real.place);
	pipes.former_ends[stream] = *fd;
	*fd = steal_fd(&real.fd);
	return true;
}

static unsigned int find_stream(int fd)
{
	if (fd < 0 || !deputy_fds_pid())
		return LINK_CONTROL;
	return stdio_find_stream(streams_stdio(pipes.streams), fd_link(fd).s);
}

unsigned int lent_pipes_replace_input(int *fd)
{
	const unsigned int stream = find_stream(*fd);
	const struct job_stream found = descriptor_spec_stream(pipes.copy->spec, stream);

	if (!found.kind.is_on_demand || !found.kind.lends_pipe ||
	    !(streams_find_settled(pipes.streams) & link_output_bit(stream)))
		return LINK_CONTROL;
	return lend(stream, found.number, fd) ? stream : LINK_CONTROL;
}

/* If a restored job's caller has left a descriptor out, the deputy may use that number itself. */
static bool is_inherited_output(int number)
{
	const uint64_t flags = proc_fd_number(deputy_fds_pid(), number, "\nflags:", 8);

	return (flags & O_ACCMODE) != O_RDONLY && !(flags & O_CLOEXEC);
}

/* In a family, it would keep the workers at home. */
static void lend_named(unsigned int stream, int number, int *fd)
{
	const int former_end = *fd;

	if (job_spec_is_in_family(pipes.copy->spec) ||
	    !lent_files_replace(pipes.streams, stream, number, S_IFIFO, fd))
		return;
	memcpy(pipes.lent.keys[stream], streams_stdio(pipes.streams)->pipe_keys[stream],
	       STDIO_KEY_MAX);
	pipes.places[stream] = -1;
	pipes.former_ends[stream] = former_end;
	pipes.misses_closes = true;
	lent_pipes_note_close();
}

bool lent_pipes_replace_output(int *fd, bool is_start)
{
	const unsigned int stream = find_stream(*fd);
	const struct job_stream found = descriptor_spec_stream(pipes.copy->spec, stream);

	if (stream == LINK_CONTROL || link_is_input(stream) ||
	    !streams_is_idle(pipes.streams, stream) || !is_inherited_output(found.number))
		return false;
	if (found.kind.lends_file)
		return lent_files_replace(pipes.streams, stream, found.number, S_IFREG, fd);
	if (found.kind.lends_pipe && !lend(stream, found.number, fd) && is_start)
		lend_named(stream, found.number, fd);
	return false;
}

void lent_pipes_copy_sizes(void)
{
	for (unsigned int s = 0; s < LINK_STREAM_END; s++) {
		_cleanup_fd_ int real = -1;

		if (!is_lent(s) || link_is_input(s))
			continue;
		real = pipes.places[s] >= 0
			       ? fd_reopen(pipes.places[s], O_WRONLY)
			       : deputy_fds_copy_file(
					 descriptor_spec_stream(pipes.copy->spec, s).number,
					 S_IFIFO, &(struct statx){});
		enlarge(pipes.former_ends[s], real);
	}
}
