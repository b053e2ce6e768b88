/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Records and compares the identity of a job's files; see open_files.h. */
#include "ckpt/files/open_files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "ckpt/files/adopted_files.h"
#include "ckpt/files/file_places.h"
#include "ckpt/files/former_init.h"
#include "ckpt/files/later_mounts.h"
#include "ckpt/process/job_tree.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/files/identity.h"
#include "common/number.h"
#include "common/system/mountinfo.h"
#include "common/system/proc.h"

/* ------------------------------------------------------------------ mounts */

bool open_files_covers(const struct open_files_job *job, const char *name)
{
	const Worker__Mount *mount = job_tree_mount_of(job->mounts, job->mount_count, name);

	return !mount || mount->of_home;
}

/* A mount of the job that holds files of the home node. */
struct home_mount {
	const char *point;
	uint64_t id; /* in the job's namespace */
	dev_t dev;   /* of its top directory */
	uint16_t mark;
	uint32_t number; /* source: 1 + its index in the record; 0 while no file is on it */
};

struct home_mounts {
	struct home_mount *list;
	size_t count;
	struct mount_table of_job; /* empty while it has no processes */
};

static void home_mounts_done(struct home_mounts *m)
{
	free(m->list);
	mount_table_done(&m->of_job);
}

/* A mount that cannot be examined stays in the list, so its files still count by inode. */
static void add_home_mount(struct home_mounts *m, const char *point, const char *source)
{
	struct statx st = {0};

	(void)file_places_stat_path(source, &st);
	m->list[m->count++] = (struct home_mount){point, 0, file_dev(&st), file_mark(&st), 0};
}

static struct home_mount *mount_by_point(const struct home_mounts *m, const char *point)
{
	for (size_t i = 0; i < m->count; i++)
		if (strcmp(m->list[i].point, point) == 0)
			return &m->list[i];
	return NULL;
}

/* A later mount counts as a part of the mount above it, like a subvolume of btrfs. */
static struct home_mount *mount_by_id(const struct home_mounts *m, uint64_t id)
{
	id = later_mounts_holder(&m->of_job, id);
	for (size_t i = 0; i < m->count; i++)
		if (m->list[i].id == id)
			return &m->list[i];
	return NULL;
}

/* Returns the id of the job's mount that has the file. An adopted file's mark names that mount. */
static uint64_t find_mount_id(const struct open_files_job *job, const struct home_mounts *m,
			      const struct statx *st)
{
	return mount_table_by_id(&m->of_job, st->stx_mnt_id)
		       ? st->stx_mnt_id
		       : adopted_file_find(job->cgroup, st).mount;
}

static int read_mount_ids(pid_t init, struct home_mounts *mounts)
{
	const int r = mount_table_read(&mounts->of_job, init);

	for (size_t i = 0; r == 0 && i < mounts->of_job.count; i++) {
		const struct mountinfo *line = &mounts->of_job.lines[i];
		struct home_mount *m = line->shared ? NULL : mount_by_point(mounts, line->point);

		if (m)
			m->id = line->id;
	}
	return r;
}

static int find_home_mounts(const struct open_files_job *job, struct home_mounts *ret)
{
	ret->list = calloc(job->mount_count + 1, sizeof(*ret->list));
	if (!ret->list)
		return -ENOMEM;
	add_home_mount(ret, "/", job->root ? job->root : proc_path(job->init, "root").s);
	for (size_t i = 0; i < job->mount_count; i++)
		if (job->mounts[i]->of_home && job->mounts[i]->source)
			add_home_mount(ret, job->mounts[i]->mountpoint, job->mounts[i]->source);
	return job->root ? 0 : read_mount_ids(job->init, ret);
}

/*
 * The details of a place, in one number. The mark tells the file's device from that of the mount's
 * top directory, as with the subvolumes of btrfs; it is 0 if they are the same.
 */
struct details {
	int access;
	uint32_t mount; /* an index into Extra.mount_points */
	uint16_t mark;
};

static uint64_t details_pack(struct details d)
{
	return (uint64_t)d.access | (uint64_t)d.mount << 3 | (uint64_t)d.mark << 32;
}

static struct details details_unpack(uint64_t n)
{
	return (struct details){(int)(n & 7), (uint32_t)n >> 3, (uint16_t)(n >> 32)};
}

/* ------------------------------------------------------------------ the source */

struct record {
	const struct open_files_job *job;
	const struct home_mounts *mounts;
	Worker__Extra *extra;
	Worker__OpenFiles *files;
	size_t *files_size; /* of extra->files */
	size_t places_size, inodes_size, details_size, devices_size;
};

static int number_mount(Worker__Extra *extra, struct home_mount *m)
{
	if (m->number)
		return 0;
	extra->mount_points[extra->n_mount_points] = strdup(m->point);
	if (!extra->mount_points[extra->n_mount_points])
		return -ENOMEM;
	m->number = (uint32_t)++extra->n_mount_points;
	return 0;
}

static int add_place(struct record *rec, struct holding *h)
{
	Worker__OpenFiles *f = rec->files;
	struct home_mount *mount;
	struct held_file held;
	struct statx st;
	uint64_t id;

	if (!file_places_stat(h, &st))
		return 0;
	held = (struct held_file){file_inode(st.stx_ino), file_dev(&st), file_mark(&st),
				  (uint16_t)holding_access(h)};
	briefing_add_held(rec->job->briefing, &held);
	id = find_mount_id(rec->job, rec->mounts, &st);
	if (id != st.stx_mnt_id)
		briefing_add_alias(rec->job->briefing, (struct mount_alias){st.stx_mnt_id, id});
	mount = mount_by_id(rec->mounts, id);
	if (!st.stx_nlink || !mount)
		return 0;
	if (ARRAY_RESERVE(f->places, rec->places_size, f->n_places + 1) < 0 ||
	    ARRAY_RESERVE(f->inodes, rec->inodes_size, f->n_inodes + 1) < 0 ||
	    ARRAY_RESERVE(f->details, rec->details_size, f->n_details + 1) < 0 ||
	    ARRAY_RESERVE(f->devices, rec->devices_size, f->n_devices + 1) < 0 ||
	    number_mount(rec->extra, mount) < 0)
		return -ENOMEM;
	f->places[f->n_places++] = file_places_of(h);
	f->inodes[f->n_inodes++] = held.inode;
	f->devices[f->n_devices++] = file_dev(&st);
	f->details[f->n_details++] = details_pack(
		(struct details){held.access, mount->number - 1, held.mark ^ mount->mark});
	return 0;
}

static int record_process(struct record rec, struct job_process *p)
{
	int r;

	if (ARRAY_RESERVE(rec.extra->files, *rec.files_size, rec.extra->n_files + 1) < 0)
		return -ENOMEM;
	rec.files = malloc(sizeof(*rec.files));
	if (!rec.files)
		return -ENOMEM;
	worker__open_files__init(rec.files);
	rec.extra->files[rec.extra->n_files++] = rec.files;
	rec.files->has_pid = true;
	r = process_inner_pid(p, &rec.files->pid);
	if (r == 0)
		r = process_list(p, HOLDS_DESCRIPTOR | HOLDS_MAPPING);
	for (struct holding *h = NULL; r == 0 && file_places_next(p, &h);)
		r = add_place(&rec, h);
	return file_places_is_process_gone(r) ? 0 : r;
}

int open_files_record(const struct open_files_job *job, struct snapshot *s, Worker__Extra *extra)
{
	_cleanup_(home_mounts_done) struct home_mounts mounts = {0};
	size_t size = 0;
	const struct record empty = {
		.job = job, .mounts = &mounts, .extra = extra, .files_size = &size};
	int r = find_home_mounts(job, &mounts);

	if (r < 0)
		return r;
	extra->mount_points = calloc(mounts.count, sizeof(*extra->mount_points));
	if (!extra->mount_points)
		return -ENOMEM;
	for (struct job_process *p = NULL; r == 0 && snapshot_next_process(s, &p);)
		r = record_process(empty, p);
	return r < 0 ? r : snapshot_error(s);
}

static const char *name_of(struct holding *h)
{
	const char *name = h ? holding_name(h) : NULL;

	return name ? name : "A file of the job";
}

/* criu prints only 32 bits of an inode number. */
static struct holding *find_inode(struct job_process *p, uint32_t inode)
{
	struct statx st;

	for (struct holding *h = NULL; file_places_next(p, &h);)
		if (file_places_stat(h, &st) && (uint32_t)st.stx_ino == inode)
			return h;
	return NULL;
}

void open_files_explain(const char *cgroup, uint32_t inode, struct err *e)
{
	_cleanup_snapshot_ struct snapshot *s = snapshot_take(cgroup);

	for (struct job_process *p = NULL; snapshot_next_process(s, &p);) {
		struct holding *h = find_inode(p, inode);
		pid_t inner;

		if (!h || process_inner_pid(p, &inner) < 0)
			continue;
		err_set(e, 0,
			"process %d uses %.*s, whose name now belongs to another file; try again "
			"when it has closed the file",
			(int)inner, (int)proc_name_length(name_of(h)), name_of(h));
		return;
	}
}

/* ------------------------------------------------------------------ the destination */

/* Checkpoints of release 0.2.0 give no details, and those of 0.3.0 no devices. */
static bool is_valid(const Worker__OpenFiles *f)
{
	return f->n_places == f->n_inodes && (!f->n_details || f->n_details == f->n_places) &&
	       (!f->n_devices || f->n_devices == f->n_places);
}

static const struct home_mount *recorded_mount(const struct home_mounts *mounts,
					       const Worker__Extra *extra, struct details d)
{
	return d.mount < extra->n_mount_points
		       ? mount_by_point(mounts, extra->mount_points[d.mount])
		       : NULL;
}

int open_files_brief(const struct open_files_job *job, const Worker__Extra *extra)
{
	_cleanup_(home_mounts_done) struct home_mounts mounts = {0};
	const int r = find_home_mounts(job, &mounts);

	for (size_t i = 0; r == 0 && i < extra->n_files; i++) {
		const Worker__OpenFiles *f = extra->files[i];

		if (!is_valid(f))
			return -EBADMSG;
		for (size_t k = 0; k < f->n_details; k++) {
			const struct details d = details_unpack(f->details[k]);
			const struct home_mount *m = recorded_mount(&mounts, extra, d);

			if (m && m->dev)
				briefing_add_held(
					job->briefing,
					&(struct held_file){f->inodes[k], d.mark ? 0 : m->dev,
							    m->mark ^ d.mark, (uint16_t)d.access});
		}
	}
	return r;
}

struct comparison {
	const struct open_files_job *job;
	const Worker__Extra *extra;
	const struct ghost_files *ghosts;
	struct home_mounts mounts;
	struct err *e;
};

static bool is_on_recorded_device(const struct comparison *c, const struct statx *st,
				  struct details d)
{
	const struct home_mount *m = recorded_mount(&c->mounts, c->extra, d);
	const uint64_t id = find_mount_id(c->job, &c->mounts, st);
	uint16_t mark;

	if (!m || m->id != later_mounts_holder(&c->mounts.of_job, id))
		return false;
	mark = file_mark(st) ^ m->mark;
	/* A reboot since the checkpoint may have renumbered the devices. */
	return c->job->checkpoint ? !mark == !d.mark : mark == d.mark;
}

static bool is_from_checkpoint(const struct comparison *c, const char *name, const struct statx *st)
{
	const bool is_deleted = name[proc_name_length(name)];

	/* A copy lies in the job's own tmpfs. */
	if (is_deleted && st->stx_mnt_id && !mount_by_id(&c->mounts, st->stx_mnt_id))
		return true;
	return c->job->is_approved(c->job->arg, is_deleted ? NULL : name, file_inode(st->stx_ino));
}

static int compare_place(const struct comparison *c, struct job_process *p,
			 const Worker__OpenFiles *f, size_t i)
{
	struct holding *h = file_places_find(p, f->places[i]);
	struct statx st = {0};
	const char *name;

	if (h && file_places_stat(h, &st) && file_inode(st.stx_ino) == f->inodes[i] &&
	    (!f->n_details || is_on_recorded_device(c, &st, details_unpack(f->details[i]))))
		return 0;
	/* The file may have been deleted between the record and the dump, and so be a copy now. */
	name = name_of(h);
	if (name[proc_name_length(name)] &&
	    ghost_files_has(c->ghosts, f->n_devices ? f->devices[i] : 0, f->inodes[i]))
		return 0;
	if (c->job->is_approved && is_from_checkpoint(c, name, &st))
		return 0;
	if (c->job->checkpoint && is_former_init(name))
		return 0;
	return err_set(c->e, -ESTALE, "%s was replaced by another file %s. Process %d uses it.%s",
		       name, c->job->checkpoint ? "after the checkpoint" : "while the job moved",
		       f->pid, c->job->checkpoint ? "" : " Try again.");
}

static const Worker__OpenFiles *find_files(const Worker__Extra *extra, pid_t pid)
{
	for (size_t i = 0; i < extra->n_files; i++) {
		if (extra->files[i]->pid == pid)
			return extra->files[i];
	}
	return NULL;
}

static int compare_process(const struct comparison *c, struct job_process *p)
{
	const Worker__OpenFiles *f;
	pid_t inner;
	int r;

	r = process_inner_pid(p, &inner);
	if (r < 0)
		return r;
	f = find_files(c->extra, inner);
	if (!f || !is_valid(f))
		return f ? -EBADMSG : 0;
	r = process_list(p, HOLDS_DESCRIPTOR | HOLDS_MAPPING);
	for (size_t i = 0; r == 0 && i < f->n_places; i++)
		r = compare_place(c, p, f, i);
	return r;
}

int open_files_compare(const struct open_files_job *job, const Worker__Extra *extra,
		       const struct ghost_files *ghosts, struct err *e)
{
	struct comparison c = {job, extra, ghosts, {0}, e};
	_cleanup_snapshot_ struct snapshot *s = NULL;
	int r;

	if (!extra->n_files)
		return 0; /* a checkpoint may lack the list */
	s = snapshot_take(job->cgroup);
	r = find_home_mounts(job, &c.mounts);
	for (struct job_process *p = NULL; r == 0 && snapshot_next_process(s, &p);) {
		r = compare_process(&c, p);
		if (file_places_is_process_gone(r))
			r = 0;
	}
	home_mounts_done(&c.mounts);
	return r < 0 ? r : snapshot_error(s);
}

/* ------------------------------------------------------------------ single descriptors */

/* Returns the index of @fd in the record, or -1. */
static ssize_t find_descriptor(const Worker__OpenFiles *f, uint64_t fd)
{
	const uint64_t *place;

	if (!f || !is_valid(f) || !f->n_places)
		return -1;
	place = bsearch(&fd, f->places, f->n_places, sizeof(fd), file_places_compare);
	return place ? place - f->places : -1;
}

static struct recorded_file recorded_at(const Worker__OpenFiles *f, ssize_t i)
{
	struct details d;

	if (i < 0 || !f->n_details)
		return (struct recorded_file){0};
	d = details_unpack(f->details[i]);
	return (struct recorded_file){f->inodes[i], d.mount, d.mark, d.access != R_OK};
}

struct recorded_file open_files_find(const Worker__Extra *extra, pid_t pid, uint32_t fd)
{
	const Worker__OpenFiles *f = find_files(extra, pid);

	return recorded_at(f, find_descriptor(f, fd));
}

bool open_files_is_writer(const Worker__OpenFiles *f, uint32_t fd, struct recorded_file file)
{
	const struct recorded_file own = recorded_at(f, find_descriptor(f, fd));

	return own.is_writable && own.inode == file.inode && own.mount == file.mount &&
	       own.mark == file.mark;
}

static void remove_number(uint64_t *list, size_t *count, size_t index)
{
	if (index < *count)
		memmove(list + index, list + index + 1, (--*count - index) * sizeof(*list));
}

void open_files_forget(Worker__OpenFiles *f, uint64_t place)
{
	const ssize_t i = find_descriptor(f, place);

	if (i < 0)
		return;
	remove_number(f->places, &f->n_places, (size_t)i);
	remove_number(f->inodes, &f->n_inodes, (size_t)i);
	remove_number(f->details, &f->n_details, (size_t)i);
	remove_number(f->devices, &f->n_devices, (size_t)i);
}
