/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads /proc/PID/fd and /proc/PID/maps, and remembers what it has read; see snapshot.h. */
#include "ckpt/process/snapshot.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "ckpt/process/tasks.h"
#include "common/array.h"
#include "common/fd.h"
#include "common/files/identity.h"
#include "common/files/own_proc.h"
#include "common/system/mountinfo.h"

#define HOLDINGS_MAX (1u << 22)    /* no look at more would end within its time limit */
#define KEPT_BYTES_MAX (32u << 20) /* of names and attributes; further ones are read each time */
#define FDINFO_MAX (16u << 20)
#define KINDS 3

struct holdings {
	struct holding *list;
	size_t count, capacity;
	bool is_read;
	int error;
};

struct job_process {
	struct snapshot *snapshot;
	pid_t pid, inner_pid;
	bool hides_files;
	struct holdings of_kind[KINDS];
	struct proc_mapping *mappings;
	size_t mapping_count, mapping_capacity;
};

struct snapshot {
	struct job_process *processes;
	size_t count, holding_count, kept_bytes;
	int error;
	bool shows_hidden;
	struct holding *unkept; /* its name is above KEPT_BYTES_MAX, and makes way for the next */
	const struct holding *informed;
	char *info; /* of that one alone, because it may take megabytes */
};

static struct {
	struct carried_file files[CARRIED_MAX];
	size_t count;
	struct lent_file lent[LENT_MAX];
	size_t lent_count;
} hidden;

static int note_error(struct snapshot *s, int r)
{
	if (r == -ENOMEM || r == -EMFILE || r == -ENFILE || r == -E2BIG)
		s->error = r;
	return r;
}

/* ------------------------------------------------------------------ the job */

struct snapshot *snapshot_take_of(const pid_t *pids, size_t count)
{
	_cleanup_snapshot_ struct snapshot *s = calloc(1, sizeof(*s));

	if (s)
		s->processes = calloc(count + 1, sizeof(*s->processes));
	if (!s || !s->processes)
		return NULL;
	for (; s->count < count; s->count++)
		s->processes[s->count] = (struct job_process){.snapshot = s, .pid = pids[s->count]};
	return steal_ptr(s);
}

struct snapshot *snapshot_take(const char *cgroup)
{
	_cleanup_free_ pid_t *pids = NULL;
	const int count = tasks_list(cgroup, &pids);
	struct snapshot *s = snapshot_take_of(pids, count < 0 ? 0 : (size_t)count);

	if (s && count < 0)
		s->error = count;
	return s;
}

static void process_done(struct job_process *p)
{
	for (struct holdings *l = p->of_kind; l < p->of_kind + KINDS; l++) {
		for (size_t i = 0; i < l->count; i++) {
			free(l->list[i].name);
			free(l->list[i].stat);
		}
		free(l->list);
	}
	free(p->mappings);
}

void snapshot_freep(struct snapshot **s)
{
	if (!*s)
		return;
	for (size_t i = 0; i < (*s)->count; i++)
		process_done(&(*s)->processes[i]);
	free((*s)->processes);
	free((*s)->info);
	free(steal_ptr(*s));
}

int snapshot_error(const struct snapshot *s)
{
	return s ? s->error : -ENOMEM;
}

void snapshot_hide(const struct carried_file *files, size_t count)
{
	for (hidden.count = 0; hidden.count < count; hidden.count++)
		hidden.files[hidden.count] = files[hidden.count];
}

void snapshot_hide_lent(const struct lent_file *file)
{
	if (hidden.lent_count < LENT_MAX)
		hidden.lent[hidden.lent_count++] = *file;
}

void snapshot_show_lent(void)
{
	hidden.lent_count = 0;
}

void snapshot_show_hidden(struct snapshot *s)
{
	if (s)
		s->shows_hidden = true;
}

void snapshot_hide_containers(struct snapshot *s, pid_t init)
{
	const ino_t usual = tasks_namespace(init, "mnt");

	for (size_t i = 0; s && usual && i < s->count; i++) {
		const ino_t own = tasks_namespace(s->processes[i].pid, "mnt");

		s->processes[i].hides_files = own && own != usual;
	}
}

static const struct lent_file *find_lent(struct holding *h)
{
	const struct lent_file *file;
	struct statx st;

	if (!hidden.lent_count || !holding_stat(h, &st))
		return nullptr;
	file = holding_find_lent(h, &st);
	return file && holding_access(h) & W_OK ? file : nullptr;
}

static bool is_hidden(struct holding *h)
{
	struct statx st;

	if (h->process->hides_files && holding_is(h, "/"))
		return true;
	if (h->process->snapshot->shows_hidden || h->kind != HOLDS_DESCRIPTOR)
		return false;
	if (find_lent(h))
		return true;
	if (!hidden.count || !holding_stat(h, &st))
		return false;
	for (size_t i = 0; i < hidden.count; i++)
		if (carried_file_is(&hidden.files[i], file_dev(&st), st.stx_ino, h->pid, h->number))
			return true;
	return false;
}

bool snapshot_has_process(const struct snapshot *s, pid_t pid)
{
	for (size_t i = 0; s && i < s->count; i++)
		if (s->processes[i].pid == pid)
			return true;
	return false;
}

bool snapshot_next_process(struct snapshot *s, struct job_process **p)
{
	if (!s)
		return false;
	*p = *p ? *p + 1 : s->processes;
	return *p < s->processes + s->count;
}

bool snapshot_next(struct snapshot *s, unsigned int kinds, struct holding **h)
{
	struct job_process *p = *h ? (*h)->process : NULL;

	if (p && process_next(p, kinds, h))
		return true;
	*h = NULL;
	while (snapshot_next_process(s, &p))
		if (process_next(p, kinds, h))
			return true;
	return false;
}

const struct lent_file *snapshot_next_lent(struct snapshot *s, struct holding **h)
{
	const struct lent_file *file = nullptr;
	bool showed_hidden;

	if (!s || !hidden.lent_count)
		return nullptr;
	showed_hidden = s->shows_hidden;
	s->shows_hidden = true;
	while (!file && snapshot_next(s, HOLDS_DESCRIPTOR, h))
		file = find_lent(*h);
	s->shows_hidden = showed_hidden;
	return file;
}

int snapshot_each_socket(const char *cgroup, int (*fn)(void *arg, pid_t pid, int number, int fd),
			 void *arg)
{
	_cleanup_snapshot_ struct snapshot *s = snapshot_take(cgroup);
	int r = 0;

	for (struct holding *h = NULL; r == 0 && snapshot_next(s, HOLDS_DESCRIPTOR, &h);) {
		_cleanup_fd_ int fd =
			holding_is(h, "socket:[") ? tasks_copy_fd(h->pid, h->number) : -1;

		if (fd >= 0)
			r = fn(arg, h->pid, h->number, fd);
	}
	return r ? r : snapshot_error(s);
}

/* ------------------------------------------------------------------ one process */

pid_t process_pid(const struct job_process *p)
{
	return p->pid;
}

int process_inner_pid(struct job_process *p, pid_t *ret)
{
	const int r = p->inner_pid ? 0 : proc_ns_pid(p->pid, &p->inner_pid);

	if (r == 0)
		*ret = p->inner_pid;
	return r;
}

static struct holdings *holdings_of(struct job_process *p, enum holding_kind kind)
{
	return &p->of_kind[kind / 2];
}

static int add_holding(struct job_process *p, enum holding_kind kind, int number)
{
	struct holdings *l = holdings_of(p, kind);

	if (p->snapshot->holding_count++ >= HOLDINGS_MAX)
		return -E2BIG;
	return ARRAY_APPEND(
		l->list, l->capacity, l->count,
		(struct holding){.process = p, .pid = p->pid, .kind = kind, .number = number});
}

static int read_links(struct job_process *p)
{
	int r = 0;

	for (int i = 0; r == 0 && i < HELD_LINKS; i++)
		r = add_holding(p, HOLDS_LINK, i);
	return r;
}

static int read_descriptors(struct job_process *p)
{
	_cleanup_(proc_fds_done) struct proc_fds f = {0};
	int r = proc_fds_open(&f, p->pid);

	while (r == 0 && proc_fds_next(&f))
		r = add_holding(p, HOLDS_DESCRIPTOR, f.number);
	return r;
}

/* The name is left out, because /proc/PID/maps shows a newline in it as "\012". */
static int add_mapping(void *arg, const struct proc_mapping *m)
{
	struct proc_mapping nameless = *m;
	struct job_process *p = arg;
	int r;

	if (!m->dev && !m->inode)
		return 0;
	nameless.name = NULL;
	r = ARRAY_APPEND(p->mappings, p->mapping_capacity, p->mapping_count, nameless);
	return r < 0 ? r : add_holding(p, HOLDS_MAPPING, -1);
}

static int read_mappings(struct job_process *p)
{
	struct holdings *l = holdings_of(p, HOLDS_MAPPING);
	const int r = proc_maps_each(p->pid, add_mapping, p);

	for (size_t i = 0; i < l->count; i++)
		l->list[i].mapping = &p->mappings[i];
	return r;
}

static struct holdings *read_once(struct job_process *p, enum holding_kind kind)
{
	static int (*const readers[KINDS])(struct job_process *p) = {read_links, read_descriptors,
								     read_mappings};
	struct holdings *l = holdings_of(p, kind);

	if (!l->is_read)
		l->error = note_error(p->snapshot, readers[l - p->of_kind](p));
	l->is_read = true;
	return l;
}

int process_list(struct job_process *p, unsigned int kinds)
{
	int r = 0;

	for (unsigned int kind = HOLDS_LINK; r == 0 && kind <= HOLDS_MAPPING; kind <<= 1)
		if (kinds & kind)
			r = read_once(p, kind)->error;
	return r;
}

bool process_next(struct job_process *p, unsigned int kinds, struct holding **h)
{
	const unsigned int first = *h ? (*h)->kind : HOLDS_LINK;

	for (unsigned int kind = first; kind <= HOLDS_MAPPING; kind <<= 1) {
		const struct holdings *l;
		size_t next;

		if (!(kinds & kind))
			continue;
		l = read_once(p, kind);
		next = *h && kind == first ? (size_t)(*h - l->list) + 1 : 0;
		while (next < l->count && is_hidden(&l->list[next]))
			next++;
		if (next < l->count) {
			*h = &l->list[next];
			return true;
		}
	}
	return false;
}

static int compare_key(const void *wanted, const void *holding)
{
	const uint64_t key = *(const uint64_t *)wanted;
	const struct holding *h = holding;

	if (h->mapping)
		return (key >= h->mapping->end) - (key < h->mapping->start);
	return (key > (uint64_t)h->number) - (key < (uint64_t)h->number);
}

struct holding *process_find(struct job_process *p, enum holding_kind kind, uint64_t key)
{
	const struct holdings *l = read_once(p, kind);

	return l->count ? bsearch(&key, l->list, l->count, sizeof(*l->list), compare_key) : NULL;
}

/* ------------------------------------------------------------------ one holding */

struct proc_path holding_link(const struct holding *h)
{
	static const char *const links[HELD_LINKS] = {"cwd", "root", "exe"};

	if (h->mapping)
		return proc_path(h->pid, "map_files/%" PRIx64 "-%" PRIx64, h->mapping->start,
				 h->mapping->end);
	if (h->kind == HOLDS_LINK)
		return proc_path(h->pid, "%s", links[h->number]);
	return proc_path(h->pid, "fd/%d", h->number);
}

static bool take_room(struct snapshot *s, size_t bytes)
{
	if (s->kept_bytes + bytes > KEPT_BYTES_MAX)
		return false;
	s->kept_bytes += bytes;
	return true;
}

const char *holding_name(struct holding *h)
{
	struct snapshot *s = h->process->snapshot;
	char name[PATH_MAX];
	ssize_t len;

	if (h->name)
		return h->name;
	len = readlink(holding_link(h).s, name, sizeof(name));
	if (len < 0)
		return NULL;
	len = (ssize_t)own_proc_unhide(name, (size_t)len);
	if (!take_room(s, (size_t)len + 1)) {
		if (s->unkept)
			free(steal_ptr(s->unkept->name));
		s->unkept = h;
	}
	h->name = strndup(name, (size_t)len);
	if (!h->name)
		s->error = -ENOMEM;
	return h->name;
}

const char *holding_info(struct holding *h)
{
	struct snapshot *s = h->process->snapshot;
	int r;

	if (s->informed == h && s->info)
		return s->info;
	free(steal_ptr(s->info));
	s->informed = h;
	r = file_read_at(AT_FDCWD, proc_path(h->pid, "fdinfo/%d", h->number).s, FDINFO_MAX,
			 &s->info, NULL);
	if (note_error(s, r) < 0)
		errno = -r;
	return s->info;
}

bool holding_is(struct holding *h, const char *prefix)
{
	const char *name = holding_name(h);

	return name && strncmp(name, prefix, strlen(prefix)) == 0;
}

bool holding_is_same_file(const struct holding *h, pid_t pid, int number)
{
	return syscall(SYS_kcmp, h->pid, pid, KCMP_FILE, h->number, number) == 0;
}

const struct lent_file *holding_find_lent(const struct holding *h, const struct statx *st)
{
	if (h->kind != HOLDS_DESCRIPTOR)
		return nullptr;
	return lent_file_find(hidden.lent, hidden.lent_count, st, h->pid, h->number);
}

bool holding_is_on_foreign_mount(struct holding *h)
{
	_cleanup_(mount_table_done) struct mount_table mounts = {};
	struct statx st;

	return holding_stat(h, &st) && mount_table_read(&mounts, h->pid) == 0 &&
	       !mount_table_by_id(&mounts, st.stx_mnt_id);
}

/* The mode of the link shows how the file is open. */
int holding_access(struct holding *h)
{
	struct stat link;

	if (h->kind == HOLDS_LINK)
		return h->number == HELD_PROGRAM ? R_OK : 0;
	if (!h->has_access && lstat(holding_link(h).s, &link) == 0) {
		h->access =
			(link.st_mode & S_IRUSR ? R_OK : 0) | (link.st_mode & S_IWUSR ? W_OK : 0);
		h->has_access = true;
	}
	return h->access;
}

static bool get_attributes(struct holding *h, bool is_fresh, struct statx *ret)
{
	if (h->stat && (h->is_stat_fresh || !is_fresh)) {
		*ret = *h->stat;
		return true;
	}
	if (statx(AT_FDCWD, holding_link(h).s,
		  AT_NO_AUTOMOUNT | (is_fresh ? 0 : AT_STATX_DONT_SYNC),
		  STATX_BASIC_STATS | STATX_MNT_ID, ret) < 0)
		return false;
	if (!h->stat && take_room(h->process->snapshot, sizeof(*ret)))
		h->stat = malloc(sizeof(*ret));
	if (h->stat)
		*h->stat = *ret;
	h->is_stat_fresh = is_fresh;
	return true;
}

bool holding_stat(struct holding *h, struct statx *ret)
{
	return get_attributes(h, false, ret);
}

bool holding_stat_now(struct holding *h, struct statx *ret)
{
	return get_attributes(h, true, ret);
}
