/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds who else has each descriptor, and numbers the streams; see plan.h. */
#include "job/split/plan.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/kcmp.h>

#include "ckpt/movable/outsiders.h"
#include "ckpt/process/snapshot.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/files/descriptor_title.h"
#include "common/hash.h"

/* The ends of a pipe are R_OK and W_OK, as in holding_access(). */
#define BOTH_ENDS (R_OK | W_OK)

#define SHARED                                                                                 \
	"in common with other processes; close it in the workers, or open it after they have " \
	"started"
#define TOO_MANY "beyond the pipes and files that can travel; close some, or start fewer workers"
#define MAYBE_SENT                                                                        \
	"open, and may have sent it to a process that has not received it yet; let that " \
	"one read its socket"

struct holders {
	int own, others; /* for a file, 0 unless they have the same open file */
};

struct planner {
	struct plan *plan;
	struct err *obstacle;
	pid_t pid;
	const struct ties *ties;
	const struct tree *tree; /* what these processes hold counts as its own */
	struct holders holders[TIES_FDS_MAX];
	bool maps_written_file;
	unsigned int next_pair;
};

/* Returns false. @rest follows the words "has the file NAME (descriptor 3)". */
static bool refuse(const struct planner *p, const struct tied_fd *fd, const char *rest)
{
	return err_set(p->obstacle, false, "has %s %s", descriptor_title(p->pid, fd->number).s,
		       rest);
}

static bool is_input(const struct tied_fd *fd)
{
	return (fd->flags & O_ACCMODE) == O_RDONLY;
}

/* An error counts as "the same". */
static bool is_same_file(pid_t a, int fd_a, pid_t b, int fd_b)
{
	return syscall(SYS_kcmp, a, b, KCMP_FILE, fd_a, fd_b) <= 0;
}

static void note_holder(struct planner *p, struct holding *held)
{
	const uint64_t name = ties_name(held);

	for (size_t i = 0; i < p->ties->mapped_count; i++) {
		if (p->ties->mapped[i] != name || !(holding_access(held) & W_OK))
			continue;
		p->maps_written_file = true;
		err_set(p->obstacle, 0,
			"maps a file while a process has %s open for writing; close that "
			"descriptor first",
			descriptor_title(held->pid, held->number).s);
	}
	for (size_t i = 0; i < p->ties->fd_count; i++) {
		const struct tied_fd *fd = &p->ties->fds[i];
		struct holders *h = &p->holders[i];

		if (fd->name != name ||
		    (fd->kind != TIED_PIPE && fd->kind != TIED_DELETED &&
		     !is_same_file(p->pid, fd->number, held->pid, held->number)))
			continue;
		*(tree_has(p->tree, held->pid) ? &h->own : &h->others) |= holding_access(held);
	}
}

/* A caller that collects output, as GNU parallel does, may have deleted the file already. */
static bool is_file(const struct tied_fd *fd, const struct holders *h)
{
	return fd->kind == TIED_FILE ||
	       (fd->kind == TIED_DELETED && h->others && fd->is_standard_output);
}

static bool is_stream(const struct tied_fd *fd, const struct holders *h)
{
	if (fd->kind == TIED_PIPE)
		return h->others || h->own != BOTH_ENDS;
	if (fd->kind != TIED_FILE)
		return is_file(fd, h);
	if (is_input(fd))
		return h->others;
	return fd->number == STDERR_FILENO || (h->others && !fd->appends_alone);
}

/* True if it would move as in any job, but not if another process had it too. */
static bool is_taken_along(const struct tied_fd *fd, const struct holders *h)
{
	if (h->others || fd->kind == TIED_NOTHING || fd->kind == TIED_TERMINAL)
		return false;
	if (fd->kind == TIED_OBJECT || fd->kind == TIED_DELETED)
		return true;
	return !is_stream(fd, h) && is_stream(fd, &(struct holders){.others = BOTH_ENDS});
}

/* The deputy reads ahead in such a pipe. */
static bool is_only_reader(const struct tied_fd *fd, const struct holders *h)
{
	return fd->kind == TIED_PIPE && is_input(fd) && is_stream(fd, h) && !(h->others & R_OK);
}

/* A running tree may have grown since it was listed. */
static bool is_outside(const struct tree *t, pid_t pid)
{
	struct proc_stat st;

	if (proc_stat(pid, &st) < 0)
		return false;
	for (int depth = 0; depth < GRAFTED_MAX; depth++) {
		if (tree_has(t, st.parent))
			return false;
		if (proc_stat(st.parent, &st) < 0)
			break;
	}
	return true;
}

/* Notes who else of @uid has the descriptors for which @matters is true, but for @known. */
static bool note_outsiders(struct planner *p, const struct snapshot *known, uid_t uid,
			   bool (*matters)(const struct tied_fd *fd, const struct holders *h))
{
	_cleanup_snapshot_ struct snapshot *s = NULL;
	size_t wanted[TIES_FDS_MAX], count = 0;

	for (size_t i = 0; i < p->ties->fd_count; i++)
		if (matters(&p->ties->fds[i], &p->holders[i]))
			wanted[count++] = i;
	if (!count)
		return true;
	s = outsiders_snapshot(known, uid);
	for (struct holding *h = NULL; snapshot_next(s, HOLDS_DESCRIPTOR, &h);) {
		const uint64_t name = ties_name(h);

		for (const size_t *i = wanted; i < wanted + count; i++) {
			const struct tied_fd *fd = &p->ties->fds[*i];

			if (fd->name == name &&
			    (fd->kind == TIED_PIPE ||
			     holding_is_same_file(h, p->pid, fd->number)) &&
			    is_outside(p->tree, h->pid))
				p->holders[*i].others |= holding_access(h);
		}
	}
	return snapshot_error(s) == 0;
}

/* Any of its descriptors may be the one that waits in a socket. Returns false if it must stay. */
static bool note_unseen_holder(struct planner *p)
{
	for (size_t i = 0; i < p->ties->fd_count; i++) {
		const struct tied_fd *fd = &p->ties->fds[i];

		if (is_taken_along(fd, &p->holders[i]))
			return refuse(p, fd, MAYBE_SENT);
		if (is_only_reader(fd, &p->holders[i]))
			p->holders[i].others |= R_OK;
	}
	return true;
}

static bool may_have_sent(const struct tree *t, uid_t uid)
{
	_cleanup_snapshot_ struct snapshot *s = snapshot_take_of(t->pids, t->count);

	return outsiders_is_user_sending(uid) && outsiders_is_awaiting(s);
}

/*
 * Returns false if the process has to stay. Only its user's processes count as further readers,
 * because a guest has both ends of its job's pipes.
 */
static bool note_holders(struct planner *p, const pid_t *family, size_t count)
{
	_cleanup_snapshot_ struct snapshot *s = snapshot_take_of(family, count);
	bool is_in_doubt;
	uid_t uid;

	if (proc_uid(p->tree->pids[0], &uid) < 0)
		return false;
	is_in_doubt = may_have_sent(p->tree, uid);
	snapshot_show_hidden(s);
	for (struct holding *h = NULL; snapshot_next(s, HOLDS_DESCRIPTOR, &h);)
		note_holder(p, h);
	return snapshot_error(s) == 0 && !p->maps_written_file &&
	       note_outsiders(p, s, OUTSIDERS_OF_ANY_USER, is_taken_along) &&
	       note_outsiders(p, s, uid, is_only_reader) && (!is_in_doubt || note_unseen_holder(p));
}

/* Returns the first descriptor that is the same open file as @fd, or the same terminal. */
static const struct tied_fd *find_original(const struct planner *p, const struct tied_fd *fd)
{
	const struct tied_fd *first = p->ties->fds;

	while (first < fd && !(first->name == fd->name &&
			       (fd->kind == TIED_TERMINAL ||
				is_same_file(p->pid, first->number, p->pid, fd->number))))
		first++;
	return first;
}

static void add(struct planner *p, const struct tied_fd *fd, struct planned_fd entry)
{
	entry.number = (uint32_t)fd->number;
	p->plan->fds[p->plan->fd_count++] = entry;
}

static bool plan_standard(struct planner *p, const struct tied_fd *fd, bool on_demand)
{
	p->plan->stdio[fd->number] = fd->kind == TIED_TERMINAL ? STDIO_KIND_TTY : STDIO_KIND_PIPE;
	if (fd->kind == TIED_TERMINAL)
		return true;
	p->plan->err_to_out = find_original(p, fd) != fd;
	if (fd->number == STDIN_FILENO)
		add(p, fd, (struct planned_fd){.source = LINK_IN, .on_demand = on_demand});
	return is_input(fd) == (fd->number == STDIN_FILENO) ||
	       refuse(p, fd, "open in the wrong direction; redirect it");
}

static bool plan_further(struct planner *p, const struct tied_fd *fd, bool on_demand)
{
	const int original = find_original(p, fd)->number;

	if (original != fd->number) {
		add(p, fd, (struct planned_fd){.source = (uint32_t)original, .is_copy = true});
		return true;
	}
	if (fd->kind == TIED_TERMINAL || (fd->flags & O_ACCMODE) == O_RDWR)
		return refuse(p, fd, SHARED);
	if (p->next_pair == LINK_STREAM_END)
		return refuse(p, fd, TOO_MANY);
	/* A program may lock or map a file that it has opened itself, so a stream will not do. */
	if (fd->kind == TIED_FILE)
		return refuse(p, fd, SHARED);
	add(p, fd,
	    (struct planned_fd){.source = p->next_pair + !is_input(fd), .on_demand = on_demand});
	p->next_pair += 2;
	return true;
}

/* All descriptors of one open file must go the same way. */
static bool has_stream(const struct planner *p, const struct tied_fd *fd)
{
	for (size_t i = 0; i < p->ties->fd_count; i++) {
		const struct tied_fd *other = &p->ties->fds[i];

		if (other->name == fd->name && is_stream(other, &p->holders[i]) &&
		    is_same_file(p->pid, other->number, p->pid, fd->number))
			return true;
	}
	return false;
}

static bool plan_descriptor(struct planner *p, const struct tied_fd *fd, const struct holders *h)
{
	const bool on_demand = is_input(fd) && h->others & R_OK;

	if (fd->kind == TIED_OBJECT || (fd->kind == TIED_DELETED && !is_file(fd, h)))
		return !h->others || refuse(p, fd, SHARED);
	if (fd->kind != TIED_TERMINAL && !has_stream(p, fd))
		return true;
	/* The deputy keeps such a file if it can (job/carried/carriable.h). */
	if (fd->kind == TIED_FILE && is_input(fd))
		return refuse(p, fd, SHARED);
	/* No call would show that the process waits for such input. */
	if ((on_demand || fd->kind == TIED_TERMINAL) && (fd->is_watched || fd->flags & O_NONBLOCK))
		return refuse(p, fd,
			      "in common with other readers, and polls it; give each worker its "
			      "own input");
	if (is_file(fd, h) && p->plan->file_count == STDIO_PIPES_MAX)
		return refuse(p, fd, TOO_MANY);
	if (is_file(fd, h)) {
		p->plan->file_inodes[p->plan->file_count] = fd->inode;
		p->plan->file_fds[p->plan->file_count++] = (uint32_t)fd->number;
	}
	if (is_file(fd, h) && fd->flags & O_APPEND)
		p->plan->append_fds[p->plan->append_count++] = (uint32_t)fd->number;
	if (fd->number <= STDERR_FILENO)
		return plan_standard(p, fd, on_demand);
	return plan_further(p, fd, on_demand);
}

bool plan_make(struct plan *ret, pid_t pid, const struct ties *t, const pid_t *family, size_t count)
{
	struct planner p = {.plan = ret,
			    .obstacle = &ret->obstacle,
			    .pid = pid,
			    .ties = t,
			    .tree = &t->tree,
			    .next_pair = LINK_EXTRA};

	*ret = (struct plan){0};
	if (!note_holders(&p, family, count))
		return false;
	for (size_t i = 0; i < t->fd_count; i++)
		if (!plan_descriptor(&p, &t->fds[i], &p.holders[i]))
			return false;
	return true;
}

static bool is_read_ahead(const Mosix__JobSpec *spec, const struct tied_fd *fd)
{
	for (size_t i = 0; i < spec->n_descriptors; i++) {
		const Mosix__Descriptor *d = spec->descriptors[i];

		if (d->number == (uint32_t)fd->number)
			return d->kind == MOSIX__DESCRIPTOR_KIND__DESCRIPTOR_STREAM &&
			       !d->on_demand;
	}
	return false;
}

bool plan_is_read_by_outsider(const Mosix__JobSpec *spec, const struct ties *t, const pid_t *family,
			      size_t count)
{
	_cleanup_snapshot_ struct snapshot *s = snapshot_take_of(family, count);
	struct planner p = {.pid = t->tree.pids[0], .ties = t, .tree = &t->tree};
	bool is_found;

	for (size_t i = 0; i < t->fd_count; i++)
		p.holders[i].others = is_read_ahead(spec, &t->fds[i]) ? 0 : R_OK;
	is_found = may_have_sent(&t->tree, spec->uid) ||
		   !note_outsiders(&p, s, spec->uid, is_only_reader);
	for (size_t i = 0; i < t->fd_count; i++)
		is_found |= is_read_ahead(spec, &t->fds[i]) && p.holders[i].others & R_OK;
	return is_found;
}

bool plan_find_carried(struct carriable *ret, const struct tree *t, const Mosix__JobSpec *root)
{
	_cleanup_snapshot_ struct snapshot *s = snapshot_take_of(t->pids, t->count);

	carriable_find(ret, root->carries ? CARRIABLE_FOR_SPLIT : CARRIABLE_NOTHING, s, root, 0);
	return !*ret->obstacle.text;
}

static int compare_numbers(const void *a, const void *b)
{
	const struct planned_fd *x = a, *y = b;

	return (x->number > y->number) - (x->number < y->number);
}

/* The plan names one descriptor of each, so the deputy closes the duplicates. */
bool plan_add_carried(struct plan *p, const struct carriable *c)
{
	for (const struct carried_file *f = c->files; f < c->files + c->count; f++) {
		if (f->is_spare)
			continue;
		if (p->fd_count == TIES_FDS_MAX)
			return err_set(&p->obstacle, false, "has too many descriptors; close some");
		p->fds[p->fd_count++] = (struct planned_fd){.number = (uint32_t)f->number,
							    .source = (uint32_t)f->number,
							    .carried_mode = (uint8_t)f->mode,
							    .carried_inode = f->inode};
	}
	qsort(p->fds, p->fd_count, sizeof(*p->fds), compare_numbers);
	return true;
}

static bool has_same_file(const struct ties *t, pid_t other, const struct tied_fd *of_other)
{
	for (const struct tied_fd *fd = t->fds; fd < t->fds + t->fd_count; fd++)
		if (fd->name == of_other->name &&
		    is_same_file(t->tree.pids[0], fd->number, other, of_other->number))
			return true;
	return false;
}

static bool is_private(const struct tied_fd *fd, const struct holders *h)
{
	return fd->kind == TIED_NOTHING || (fd->kind != TIED_TERMINAL && !h->others &&
					    (fd->kind != TIED_PIPE || h->own == BOTH_ENDS));
}

bool plan_admits(const struct ties *t, struct ties *of_descendant, const pid_t *family,
		 size_t count)
{
	struct ties *d = of_descendant;
	struct planner p = {
		.obstacle = &d->obstacle, .pid = d->tree.pids[0], .ties = d, .tree = &t->tree};

	if (d->semaphore_count)
		return err_set(p.obstacle, false, "has a named semaphore; start it directly");
	if (d->group != t->group)
		return err_set(p.obstacle, false, "is in another process group; start it directly");
	if (!note_holders(&p, family, count))
		return false;
	for (size_t i = 0; i < d->fd_count; i++)
		if (!is_private(&d->fds[i], &p.holders[i]) &&
		    (d->fds[i].is_watched || !has_same_file(t, p.pid, &d->fds[i])))
			return refuse(&p, &d->fds[i], SHARED);
	return true;
}

uint64_t plan_digest(const struct plan *p, const struct ties *t)
{
	uint32_t named[ARRAY_SIZE(p->stdio) + TIES_FDS_MAX];
	uint64_t hash = HASH_START + p->err_to_out;
	size_t count = 0;

	for (uint32_t fd = 0; fd < ARRAY_SIZE(p->stdio); fd++)
		if (p->stdio[fd] != STDIO_KIND_NULL)
			named[count++] = fd;
	for (const struct planned_fd *fd = p->fds; fd < p->fds + p->fd_count; fd++) {
		const uint64_t facts[] = {fd->source, fd->is_copy, fd->on_demand};

		if (fd->carried_mode)
			continue;
		hash = hash_words(hash, facts, ARRAY_SIZE(facts));
		named[count++] = fd->number;
	}
	return hash ^ ties_digest(t, named, count, true);
}
