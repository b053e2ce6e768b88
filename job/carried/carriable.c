/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds who else has each of a job's open files, and where its sockets lead; see carriable.h. */
#include "job/carried/carriable.h"

#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <linux/major.h>

#include "ckpt/movable/outsiders.h"
#include "ckpt/process/tasks.h"
#include "ckpt/sockets/name_service.h"
#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/fd.h"
#include "common/files/identity.h"
#include "common/net/interface.h"
#include "common/number.h"
#include "common/system/proc.h"
#include "job/carried/private_net.h"
#include "job/carried/stand_in.h"
#include "job/link/link.h"

#define STAYS_IN_JOB ((enum carried_mode)0)
#define DEPUTY_FDS 256 /* that a deputy may need beside the spare pipes */

struct search {
	struct carriable *found;
	enum carriable_scope scope;
	struct snapshot *job;
	const Mosix__JobSpec *spec;
	pid_t deputy;
	struct snapshot *others; /* the user's other processes on this node; NULL until needed */
	struct snapshot *parent; /* of the process that is to leave; likewise */
	uint64_t spare_end;      /* spare pipes have lower numbers */
	size_t socket_count;
	bool listens;
};

/* ------------------------------------------------------------------------------- sharing */

/* An error counts as "shared". */
static bool is_shared(struct search *s, struct holding *own)
{
	const char *name = holding_name(own);

	if (!s->others)
		s->others = outsiders_snapshot(s->job, s->spec->uid);
	for (struct holding *h = NULL; name && snapshot_next(s->others, HOLDS_DESCRIPTOR, &h);)
		if (h->pid != s->deputy && h->pid != getpid() && holding_is(h, name) &&
		    holding_is_same_file(own, h->pid, h->number))
			return true;
	return snapshot_error(s->others) < 0;
}

static bool is_output(struct holding *h)
{
	return holding_is_same_file(h, h->pid, STDOUT_FILENO) ||
	       holding_is_same_file(h, h->pid, STDERR_FILENO);
}

/* ------------------------------------------------------------------------------- sockets */

/* The tether would miss a question about input on the number of an output (traps.h). */
static bool is_input_or_output(struct holding *h)
{
	return is_output(h) != holding_is_same_file(h, h->pid, STDIN_FILENO);
}

/* Returns the job's descriptor of the other end of a connection, or NULL. */
static struct holding *find_peer(const struct search *s, uint32_t inode)
{
	char name[32];

	snprintf(name, sizeof(name), "socket:[%u]", inode);
	for (struct holding *h = NULL; inode && snapshot_next(s->job, HOLDS_DESCRIPTOR, &h);)
		if (holding_is(h, name))
			return h;
	return NULL;
}

static uint32_t peer_inode(const struct socket_facts *f, uint64_t inode)
{
	const struct flow own = socket_facts_flow(f), other = flow_reversed(&own);
	struct socket_sight sight = {0};

	if (f->family == AF_UNIX)
		return private_net_see_unix(NULL, (uint32_t)inode, &sight) < 0 ? 0 : sight.peer;
	return private_net_see_tcp(NULL, &other, &sight) < 0 ? 0 : sight.inode;
}

/* mosixd knows its clients by their processes, and a name service is dialled again. */
static bool leads_to_node(int fd, const struct socket_facts *f)
{
	const char *path = socket_name_path(&f->remote);

	return name_service_is_connection(fd) ||
	       (path && !strncmp(path, CONF_RUN, strlen(CONF_RUN)));
}

/* criu carries a connection within the job, but not one that a carried listener has accepted. */
static enum carried_mode judge_connection(struct search *s, int fd, const struct socket_facts *f,
					  uint64_t inode)
{
	const bool is_pair = socket_name_is_empty(&f->local) && socket_name_is_empty(&f->remote);
	const uint32_t other = peer_inode(f, inode);
	struct holding *peer;

	if (!socket_facts_is_local(f) || leads_to_node(fd, f))
		return STAYS_IN_JOB;
	if (s->scope != CARRIABLE_CONNECTIONS && !is_pair)
		return CARRIED_OWN;
	if (!other && fd_poll(fd, 0, 0) & POLLHUP)
		return STAYS_IN_JOB;
	peer = find_peer(s, other);
	return !peer || (s->scope != CARRIABLE_CONNECTIONS && is_shared(s, peer)) ? CARRIED_OWN
										  : STAYS_IN_JOB;
}

static enum carried_mode judge_socket(struct search *s, struct holding *h, uint64_t inode)
{
	_cleanup_fd_ int fd = tasks_copy_fd(h->pid, h->number);
	struct socket_facts f;
	const bool is_known = fd >= 0 && socket_facts_read(fd, &f);
	const bool is_connection = is_known && f.state == SOCKET_CONNECTED;

	if (s->scope == CARRIABLE_STAND_INS)
		return fd >= 0 && netns_is_other(fd) && !name_service_is_query(fd) &&
				       f.state != SOCKET_ENDED
			       ? CARRIED_OWN
			       : STAYS_IN_JOB;
	if (s->scope == CARRIABLE_CONNECTIONS) {
		s->listens |= socket_get_int(fd, SOL_SOCKET, SO_ACCEPTCONN) == 1;
		return is_connection && !s->listens && judge_connection(s, fd, &f, inode) &&
				       !is_shared(s, h)
			       ? CARRIED_OWN
			       : STAYS_IN_JOB;
	}
	if (is_shared(s, h))
		return is_connection && f.family == AF_UNIX && is_input_or_output(h)
			       ? CARRIED_SHARED
			       : CARRIED_KEPT;
	if (is_connection)
		return judge_connection(s, fd, &f, inode);
	/* A server at a unix socket often forks workers, which leave best from the parent job. */
	if (!is_known || (f.family == AF_UNIX && s->scope >= CARRIABLE_FOR_SPLIT))
		return STAYS_IN_JOB;
	return (f.state == SOCKET_BOUND || f.state == SOCKET_LISTENS) ? CARRIED_OWN : STAYS_IN_JOB;
}

/* --------------------------------------------------------------------------- other files */

/* True for what the plan of a split carries in a way that lets the process use it. */
static bool is_left_to_plan(struct holding *h, const struct statx *st, const char *info)
{
	const uint64_t flags = number_after(info, "\nflags:", 8);
	const bool is_input = (flags & O_ACCMODE) == O_RDONLY;

	if (is_output(h))
		return true;
	if (holding_is_same_file(h, h->pid, STDIN_FILENO))
		return !S_ISREG(st->stx_mode);
	return holding_is(h, "pipe:") && (!is_input || !(flags & O_NONBLOCK));
}

/* Only such a terminal follows the process. */
static bool is_standard_terminal(struct holding *h)
{
	const char *name = holding_name(h);

	for (unsigned int fd = 0; name && fd <= STDERR_FILENO; fd++) {
		struct holding *standard = process_find(h->process, HOLDS_DESCRIPTOR, fd);

		if (standard && holding_is(standard, name))
			return true;
	}
	return false;
}

/* A process's /proc/PID/mem would be dead in its deputy. */
static bool is_made_anew(struct holding *h, const struct statx *st)
{
	const uint32_t major = st->stx_rdev_major;
	const char *name = holding_name(h);

	if (name && holding_is(h, "/proc/") && !strcmp(basename(name), "mem"))
		return true;
	return S_ISDIR(st->stx_mode) ||
	       (S_ISCHR(st->stx_mode) &&
		(major == MEM_MAJOR ||
		 (major == UNIX98_PTY_SLAVE_MAJOR && is_standard_terminal(h)) ||
		 (major == TTYAUX_MAJOR && !st->stx_rdev_minor)));
}

/* A lock that belongs to the open file stays with that. Other locks belong to the process. */
static enum carried_mode judge_file(struct search *s, struct holding *h, const struct statx *st)
{
	const bool is_split = s->scope == CARRIABLE_FOR_SPLIT;
	const char *info = is_made_anew(h, st) ? NULL : holding_info(h);
	const uint64_t flags = info ? number_after(info, "\nflags:", 8) : 0;
	const bool is_locked = info && strstr(info, "\nlock:");

	if (!info || flags & O_PATH || (flags & O_ASYNC && !S_ISREG(st->stx_mode)) ||
	    strstr(info, " POSIX ") || strstr(info, " LEASE ") ||
	    (is_split && is_left_to_plan(h, st, info)))
		return STAYS_IN_JOB;
	if (S_ISREG(st->stx_mode) && st->stx_nlink && flags & O_APPEND && !is_locked &&
	    !holding_is_on_foreign_mount(h))
		return STAYS_IN_JOB;
	return (is_split && is_locked) || is_shared(s, h) ? CARRIED_KEPT : STAYS_IN_JOB;
}

/* --------------------------------------------------------------------------- spare pipes */

/* Returns 0 unless the process has more pipes than a job has streams. */
static uint64_t find_spare_end(struct snapshot *job, pid_t pid)
{
	struct rlimit limits[RLIM_NLIMITS];
	size_t pipes = 0;

	for (struct holding *h = NULL; snapshot_next(job, HOLDS_DESCRIPTOR, &h);)
		pipes += h->pid == pid && holding_is(h, "pipe:");
	if (pipes <= LINK_EXTRA_MAX || proc_limits(pid, limits) < 0)
		return 0;
	return MAX(limits[RLIMIT_NOFILE].rlim_cur, DEPUTY_FDS) - DEPUTY_FDS;
}

/* The ends of a pipe are R_OK and W_OK. */
static int find_ends(struct snapshot *s, const char *name)
{
	int ends = 0;

	for (struct holding *h = NULL; snapshot_next(s, HOLDS_DESCRIPTOR, &h);)
		if (holding_is(h, name))
			ends |= holding_access(h);
	return ends;
}

static bool is_in_plan(const struct search *s, struct holding *h)
{
	for (size_t i = 0; i < s->spec->n_descriptors; i++)
		if (holding_is_same_file(h, h->pid, (int)s->spec->descriptors[i]->number))
			return true;
	return false;
}

static bool has_no_other_end(const struct holding *h)
{
	_cleanup_fd_ int fd = tasks_copy_fd(h->pid, h->number);

	return fd >= 0 && fd_poll(fd, 0, 0) & (POLLHUP | POLLERR);
}

/*
 * Each worker of a pool inherits the ends with which its parent watches the older workers. The
 * parent closes its own when such a worker has ended. The plan does not name these pipes.
 */
static bool is_spare(struct search *s, struct holding *h)
{
	const char *info = (uint64_t)h->number < s->spare_end && holding_is(h, "pipe:")
				   ? holding_info(h)
				   : NULL;
	const int ends = info ? find_ends(s->job, holding_name(h)) : 0;
	struct proc_stat st;

	if (!info || !(number_after(info, "\nflags:", 8) & O_CLOEXEC) || ends == (R_OK | W_OK) ||
	    is_output(h) || holding_is_same_file(h, h->pid, STDIN_FILENO))
		return false;
	if (s->scope == CARRIABLE_AS_PLANNED)
		return h->pid == s->spec->split->pid && !is_in_plan(s, h);
	if (!s->parent && proc_stat(h->pid, &st) == 0)
		s->parent = snapshot_take_of(&st.parent, 1);
	return find_ends(s->parent, holding_name(h)) == ends || has_no_other_end(h);
}

/* ---------------------------------------------------------------------------- the search */

static const struct carried_file *find_file(const struct carriable *c, const struct statx *st,
					    pid_t pid, int number)
{
	for (size_t i = 0; i < c->count; i++)
		if (carried_file_is(&c->files[i], file_dev(st), st->stx_ino, pid, number))
			return &c->files[i];
	return NULL;
}

/* A worker may connect anew for each task, so its own sockets need not be in the plan. */
static enum carried_mode planned_mode(struct search *s, struct holding *h, uint64_t inode)
{
	if (h->pid != s->spec->split->pid)
		return STAYS_IN_JOB;
	for (size_t i = 0; i < s->spec->n_descriptors; i++) {
		const Mosix__Descriptor *d = s->spec->descriptors[i];

		if (d->number == (uint32_t)h->number && d->carried_inode == inode)
			return (enum carried_mode)d->carried_mode;
	}
	return h->number > STDERR_FILENO && holding_is(h, "socket:[") &&
			       judge_socket(s, h, inode) == CARRIED_OWN
		       ? CARRIED_OWN
		       : STAYS_IN_JOB;
}

/* Under another number, a shared file would pass for the process's own. */
static void check_plan(const struct search *s)
{
	size_t missing = 0;

	for (size_t i = 0; i < s->spec->n_descriptors; i++)
		missing += s->spec->descriptors[i]->carried_mode > CARRIED_OWN;
	for (size_t i = 0; i < s->found->count; i++)
		missing -= s->found->files[i].mode > CARRIED_OWN && !s->found->files[i].is_spare;
	if (missing)
		err_set(&s->found->obstacle, 0, "has just closed an inherited descriptor");
}

static void judge(struct search *s, struct holding *h)
{
	const bool is_socket = holding_is(h, "socket:[");
	const bool is_blank = s->scope == CARRIABLE_STAND_INS && holding_is(h, STAND_IN_BLANK_LINK);
	struct carriable *c = s->found;
	enum carried_mode mode = CARRIED_KEPT;
	struct statx st;
	bool spare;

	if ((s->scope < CARRIABLE_ALL && !is_socket && !is_blank) || !holding_stat(h, &st) ||
	    find_file(c, &st, h->pid, h->number))
		return;
	spare = is_spare(s, h);
	if (s->scope == CARRIABLE_AS_PLANNED && !spare)
		mode = planned_mode(s, h, st.stx_ino);
	else if (is_socket)
		mode = judge_socket(s, h, st.stx_ino);
	else if (!is_blank && !spare)
		mode = judge_file(s, h, &st);
	s->socket_count += mode && mode != CARRIED_KEPT;
	if (s->socket_count > CARRIED_SOCKETS_MAX)
		err_set(&c->obstacle, 0, "has more than %d sockets; close some",
			CARRIED_SOCKETS_MAX);
	else if (mode && c->count == CARRIED_MAX)
		err_set(&c->obstacle, 0, "has more than %d sockets and inherited files; close some",
			CARRIED_MAX);
	else if (mode)
		c->files[c->count++] =
			(struct carried_file){file_dev(&st),
					      st.stx_ino,
					      h->pid,
					      h->number,
					      is_socket || is_blank,
					      spare,
					      S_ISREG(st.stx_mode) && holding_is(h, "/"),
					      mode};
}

/* An epoll set and what it watches must be on the same side, unless others use them too. */
static void check_watches(struct search *s, struct holding *set, bool is_kept)
{
	_cleanup_free_ char *info = holding_info(set) ? strdup(holding_info(set)) : NULL;
	struct statx st;

	for (const char *line = info; line && (line = strstr(line + 1, "\ntfd:"));) {
		struct holding *h =
			process_find(set->process, HOLDS_DESCRIPTOR, number_after(line, ":", 10));
		const struct carried_file *f;

		if (!h || !holding_stat(h, &st) || st.stx_ino != number_after(line, "ino:", 16))
			continue;
		f = find_file(s->found, &st, h->pid, h->number);
		if (is_kept ? !f && !is_shared(s, h) : f && f->mode != CARRIED_OWN)
			err_set(&s->found->obstacle, 0,
				"waits with epoll for descriptor %d, and shares that or the epoll "
				"set; give each worker its own",
				h->number);
	}
}

static void set_traps(struct search *s)
{
	struct carriable *c = s->found;
	bool fit = true;
	struct statx st;

	for (struct holding *h = NULL; snapshot_next(s->job, HOLDS_DESCRIPTOR, &h);) {
		const struct carried_file *f =
			holding_stat(h, &st) ? find_file(c, &st, h->pid, h->number) : NULL;

		if (f)
			fit &= traps_add(&c->traps, (uint32_t)h->number, (enum carried_mode)f->mode,
					 f->is_regular);
		if (holding_is(h, "anon_inode:[eventpoll]"))
			check_watches(s, h, f);
	}
	if (!fit || !traps_fit(&c->traps))
		err_set(&c->obstacle, 0, "shares too many descriptors, or one above %d; close some",
			TRAPS_NUMBER_END - 1);
}

void carriable_find(struct carriable *ret, enum carriable_scope scope, struct snapshot *job,
		    const Mosix__JobSpec *spec, pid_t deputy)
{
	struct search s = {
		.found = ret, .scope = scope, .job = job, .spec = spec, .deputy = deputy};

	*ret = (struct carriable){0};
	snapshot_hide(NULL, 0);
	for (struct job_process *p = NULL; scope && snapshot_next_process(job, &p);) {
		if (scope >= CARRIABLE_FOR_SPLIT)
			s.spare_end = find_spare_end(job, process_pid(p));
		for (struct holding *h = NULL;
		     !*ret->obstacle.text && process_next(p, HOLDS_DESCRIPTOR, &h);)
			judge(&s, h);
		if (scope == CARRIABLE_FOR_SPLIT)
			break;
	}
	/* The port of a server moves in another way, which its open connections would block. */
	if (s.listens)
		*ret = (struct carriable){0};
	if (scope == CARRIABLE_AS_PLANNED)
		check_plan(&s);
	if (ret->count)
		set_traps(&s);
	snapshot_freep(&s.others);
	snapshot_freep(&s.parent);
	snapshot_hide(ret->files, ret->count);
}
