/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Opens the deputy's pipes through /proc, with the user's rights; see lent_pipes.h. */
#include "job/guest/family/lent_pipes.h"

#include <fcntl.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "ckpt/process/file_user.h"
#include "ckpt/process/snapshot.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/proc.h"
#include "job/container/job_spec.h"
#include "job/guest/event_loop.h"
#include "job/guest/inspector.h"

#define LOOK_SECONDS 0.25
#define SEARCH_SECONDS 10
#define MISSES 2 /* a descriptor may change its number or its process during a search */

struct lent {
	char keys[LINK_STREAM_END][STDIO_KEY_MAX]; /* empty for a stream that is not lent */
};

/* The deputy keeps its reader open for as long as we keep the job's former end. */
static struct {
	struct lent lent;
	int former_ends[LINK_STREAM_END];
	unsigned int misses[LINK_STREAM_END];
	struct inspector inspector;
	ev_timer timer;
} pipes;

/* Runs in an inspector, and gives the streams whose pipes a process holds. */
static int find_held(const struct job_copy *c, const void *question, void *answer)
{
	_cleanup_snapshot_ struct snapshot *job = snapshot_take(c->cgroup);
	const struct lent *lent = question;
	bool *is_held = answer;

	for (struct holding *h = NULL; snapshot_next(job, HOLDS_DESCRIPTOR, &h);) {
		const char *name = holding_name(h);

		for (unsigned int s = 0; name && s < LINK_STREAM_END; s++)
			is_held[s] |= strcmp(name, lent->keys[s]) == 0;
	}
	return snapshot_error(job);
}

static void on_searched(void *arg, void *answer)
{
	const bool *is_held = answer;
	bool has_lent = false;

	for (unsigned int s = 0; s < LINK_STREAM_END; s++) {
		if (!pipes.lent.keys[s][0])
			continue;
		pipes.misses[s] = is_held && !is_held[s] ? pipes.misses[s] + 1 : 0;
		if (pipes.misses[s] == MISSES && job_copy_is_running(pipes.inspector.copy)) {
			close(pipes.former_ends[s]);
			pipes.lent.keys[s][0] = '\0';
		}
		pipes.misses[s] %= MISSES;
		has_lent |= pipes.lent.keys[s][0] != '\0';
	}
	if (!has_lent)
		lent_pipes_stop();
}

static void on_timer(struct ev_loop *loop, ev_timer *w, int revents)
{
	static const struct inspection kind = {"mosix-pipes", find_held, sizeof(pipes.lent),
					       LINK_STREAM_END * sizeof(bool)};

	if (job_copy_is_running(pipes.inspector.copy) && !inspector_is_busy(&pipes.inspector))
		inspector_ask(&pipes.inspector, &kind, &pipes.lent, SEARCH_SECONDS, on_searched);
}

static void watch(const struct job_copy *c, unsigned int stream, int former_end, const char *key)
{
	pipes.former_ends[stream] = former_end;
	memcpy(pipes.lent.keys[stream], key, STDIO_KEY_MAX);
	pipes.inspector.copy = c;
	if (!ev_is_active(&pipes.timer)) {
		ev_timer_init(&pipes.timer, on_timer, LOOK_SECONDS, LOOK_SECONDS);
		ev_timer_start(event_loop, &pipes.timer);
	}
}

void lent_pipes_stop(void)
{
	ev_timer_stop(event_loop, &pipes.timer);
	inspector_stop(&pipes.inspector);
}

static const Mosix__Descriptor *find_shared(const Mosix__JobSpec *spec, unsigned int stream)
{
	for (size_t i = 0; i < spec->n_descriptors; i++)
		if (spec->descriptors[i]->on_demand && spec->descriptors[i]->source == stream)
			return spec->descriptors[i]->unused ? NULL : spec->descriptors[i];
	return NULL;
}

/* Opens nothing but an anonymous pipe, so it cannot block. */
static int open_pipe(pid_t pid, uint32_t number, char ret_key[STDIO_KEY_MAX])
{
	_cleanup_fd_ int place = open(proc_path(pid, "fd/%u", number).s, O_PATH | O_CLOEXEC);

	if (place < 0 || readlink(fd_link(place).s, ret_key, STDIO_KEY_MAX - 1) < 0 ||
	    strncmp(ret_key, "pipe:[", strlen("pipe:[")) != 0)
		return -1;
	return fd_reopen(place, O_RDONLY);
}

/* The deputy is a process of the user, and may have executed a privileged program. */
static int open_as_user(const Mosix__JobSpec *spec, pid_t pid, uint32_t number,
			char ret_key[STDIO_KEY_MAX])
{
	const struct file_user user = job_spec_user(spec);
	struct capabilities all, none;
	int fd = -1;

	if (capabilities_call(SYS_capget, &all) < 0)
		return -1;
	none = all;
	none.sets[0].effective = none.sets[1].effective = 0;
	if (file_user_become(&user) == 0 && capabilities_call(SYS_capset, &none) == 0)
		fd = open_pipe(pid, number, ret_key);
	(void)capabilities_call(SYS_capset, &all);
	file_user_become_root();
	return fd;
}

unsigned int lent_pipes_replace(const struct job_copy *c, struct streams *s, pid_t deputy, int *fd)
{
	struct stdio *stdio = streams_stdio(s);
	const unsigned int stream = stdio_find_stream(stdio, fd_link(*fd).s);
	const Mosix__Descriptor *d = find_shared(c->spec, stream);
	char key[STDIO_KEY_MAX] = "";
	int real;

	if (!d || !c->spec->exact_streams || deputy <= 0 || !job_copy_is_at_home(c) ||
	    !(streams_find_settled(s) & link_output_bit(stream)))
		return LINK_CONTROL;
	real = open_as_user(c->spec, deputy, d->number, key);
	if (real < 0)
		return LINK_CONTROL;
	watch(c, stream, *fd, key);
	*fd = real;
	memcpy(stdio->pipe_keys[stream], key, sizeof(key));
	return stream;
}
