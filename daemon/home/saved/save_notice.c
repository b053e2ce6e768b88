/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends a notice to the deputy, or appends it to a detached job's output; see save_notice.h. */
#include "daemon/home/saved/save_notice.h"

#include <ctype.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <utlist.h>
#include <linux/openat2.h>

#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/hash.h"
#include "common/net/message.h"
#include "common/safe_text.h"
#include "common/system/child.h"
#include "common/witness/request.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/watchers.h"
#include "daemon/home/deputy/deputy.h"
#include "daemon/home/jobs.h"
#include "daemon/home/reports.h"

#define QUIET_MS 3600000
#define WRITE_SECONDS 60
#define HELD_BYTES_MAX 16384

/* A child that appends to a job's output. */
struct writer {
	struct mosixd *d;
	uint64_t job;
	struct process process;
	struct ev_io ended;
	struct writer *prev, *next;
};

static struct writer *writers;

char *save_notice_path(const Mosix__JobSpec *s)
{
	const bool is_relative = s->output.len && s->output.data[0] != '/';
	char *path;

	if (!s->output.len)
		return s->former_output ? strdup(s->former_output) : NULL;
	if (asprintf(&path, "%.*s%s%.*s", is_relative ? (int)s->cwd.len : 0,
		     (const char *)s->cwd.data, is_relative ? "/" : "", (int)s->output.len,
		     (const char *)s->output.data) < 0)
		return NULL;
	return path;
}

/*
 * Runs in a child, which must not allocate or lock. Its real user stays root, so the job's user
 * cannot read the keys in its memory. Another user may have put a link or a file in the output's
 * place since the job opened it.
 */
static bool append_as_user(const Mosix__JobSpec *s, const char *path, const char *line)
{
	struct stat st;
	int fd;

	alarm(WRITE_SECONDS);
	FAIL_POINT("daemon/notice");
	witness_speak_for(s->job);
	if (syscall(SYS_setgroups, s->n_groups, s->groups) < 0 ||
	    syscall(SYS_setresgid, -1, s->gid, -1) < 0 ||
	    syscall(SYS_setresuid, -1, s->uid, -1) < 0)
		return false;
	fd = open_resolved(AT_FDCWD, path, O_WRONLY | O_APPEND | O_NONBLOCK | O_NOCTTY | O_NOFOLLOW,
			   RESOLVE_NO_MAGICLINKS);
	return fd >= 0 && fstat(fd, &st) == 0 && S_ISREG(st.st_mode) && st.st_uid == s->uid &&
	       fd_write_full(fd, line, strlen(line)) == 0;
}

struct line {
	char s[ERR_MAX + 16];
};

static struct line line_of(const char *text)
{
	struct line line;
	struct err safe;

	err_set(&safe, 0, "%s", text);
	snprintf(line.s, sizeof(line.s), "mosix-run: %s\n", text_make_safe(safe.text));
	return line;
}

static void on_written(struct ev_loop *loop, struct ev_io *io, int revents)
{
	_cleanup_free_ struct writer *w = io->data;

	ev_io_stop(loop, io);
	DL_DELETE(writers, w);
	process_reap(&w->process);
	process_close(&w->process);
	job_retry_end(jobs_find(w->d, w->job));
}

static void append_to_output(const struct job *j, const char *lines)
{
	static const struct child_setup setup = {
		.name = "mosix-notice", .unblock_signals = true, .close_fds = true};
	_cleanup_free_ char *path = save_notice_path(j->spec);
	struct writer *w = path ? calloc(1, sizeof(*w)) : NULL;

	if (!w)
		return;
	w->process.pid = child_fork(&setup, &w->process.pidfd);
	if (w->process.pid == 0)
		_exit(!append_as_user(j->spec, path, lines));
	if (w->process.pid < 0) {
		free(w);
		return;
	}
	w->d = j->d;
	w->job = j->id;
	DL_APPEND(writers, w);
	reader_start(j->d->loop, &w->ended, on_written, w, w->process.pidfd);
}

bool save_notice_delays_end(const struct job *j, const Mosix__GuestExited *m)
{
	struct writer *w;

	DL_SEARCH_SCALAR(writers, w, job, j->id);
	return w && !m->lost && !m->parking && !j->life.is_killed;
}

/* Two reasons are the same if only their numbers differ, such as PIDs. */
static uint64_t hash_reason(const char *why)
{
	uint64_t hash = HASH_START;

	for (; *why; why++)
		if (!isdigit((unsigned char)*why))
			hash = hash_more(hash, why, 1);
	return hash;
}

void save_notice_tell(struct job *j, const char *text)
{
	struct save_notices *told = &j->checkpoints.notices;
	const uint64_t hash = hash_reason(text);

	for (unsigned int i = 0; i < told->count; i++)
		if (told->hashes[i] == hash)
			return;
	if (told->count == SAVE_NOTICES_MAX || (!j->spec->detach && !j->client))
		return;
	told->hashes[told->count++] = hash;
	told->last_ms = clock_ms();
	if (j->spec->detach)
		append_to_output(j, line_of(text).s);
	deputy_send_notice(j, text);
}

static bool is_being_restored(const struct job *j)
{
	if (job_is_starting(j))
		return j->spec->restore_file != NULL;
	return j->checkpoints.recoveries && j->end.reason[0];
}

void save_notice_hold(struct job *j, const char *text)
{
	struct job *root = j->spec->parent ? jobs_find(j->d, j->spec->parent) : j;
	const struct line line = line_of(text);
	const char *held;
	char *all;

	if (!root || !root->spec->detach || !is_being_restored(j))
		return;
	held = root->checkpoints.notices.of_restore ? root->checkpoints.notices.of_restore : "";
	if (strlen(held) > HELD_BYTES_MAX || strstr(held, line.s) ||
	    asprintf(&all, "%s%s", held, line.s) < 0)
		return;
	free(root->checkpoints.notices.of_restore);
	root->checkpoints.notices.of_restore = all;
	if (!is_being_restored(root))
		save_notice_restored(root);
}

void save_notice_restored(struct job *j)
{
	_cleanup_free_ char *held = steal_ptr(j->checkpoints.notices.of_restore);

	if (held)
		append_to_output(j, held);
}

void save_notice_succeeded(struct job *j)
{
	struct save_notices *told = &j->checkpoints.notices;

	if (clock_ms() - told->last_ms >= QUIET_MS)
		told->count = 0;
}
