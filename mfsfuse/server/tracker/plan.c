/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Weighs a write log against the files as they are now; see plan.h. */
#include "mfsfuse/server/tracker/plan.h"

#include <errno.h>
#include <stdio.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/array.h"
#include "common/fd.h"
#include "common/files/mount_point.h"
#include "mfsfuse/server/files/exports.h"

#define DEPTH_MAX 32

struct step_place {
	struct object_key key; /* comes first, for compare_keys() */
	size_t step;
};

static struct step *add_step(struct plan *p, const struct logged_file *f)
{
	struct step s = {0};

	if (f) {
		s.facts = f->facts;
		s.length = write_log_length_at(f, p->epoch);
	}
	if (ARRAY_APPEND(p->steps, p->room, p->count, s) == 0)
		return &p->steps[p->count - 1];
	p->has_gap = true;
	return NULL;
}

static void add_log(struct plan *p, const uint8_t *checkpoint)
{
	WITH_LOG(log, p->w);
	const struct log_mark mark = write_log_mark_of(log, checkpoint);

	p->epoch = mark.epoch;
	p->epoch_nsec = mark.nsec;
	p->has_gap = log->gap >= p->epoch;
	p->is_blind = !p->epoch;
	for (const struct logged_file *f = log->files; f; f = f->hh.next)
		if (f->facts.written || write_log_length_at(f, p->epoch).use)
			(void)add_step(p, f);
}

static int compare_keys(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(struct object_key));
}

static int index_steps(struct plan *p)
{
	p->index = calloc(p->count + 1, sizeof(*p->index));
	if (!p->index)
		return -ENOMEM;
	for (size_t i = 0; i < p->count; i++)
		p->index[i] = (struct step_place){p->steps[i].facts.key, i};
	p->of_log = p->count;
	qsort(p->index, p->of_log, sizeof(*p->index), compare_keys);
	return 0;
}

static struct step *find_step(const struct plan *p, const struct object_key *key)
{
	const struct step_place *found;

	if (!key->fsid || !p->of_log)
		return NULL;
	found = bsearch(key, p->index, p->of_log, sizeof(*p->index), compare_keys);
	return found ? &p->steps[found->step] : NULL;
}

static bool may_show(const struct plan *p, const char *path)
{
	return !p->peer || exports_show(p->peer, path);
}

static bool may_change(const struct plan *p, const struct local_file *f, bool cuts)
{
	return (!p->peer || exports_can_move(p->peer, f->path)) &&
	       faccessat(f->dir, "", R_OK | W_OK, AT_EMPTY_PATH | AT_EACCESS) == 0 &&
	       (!cuts || faccessat(f->fd, "", W_OK, AT_EMPTY_PATH | AT_EACCESS) == 0);
}

int plan_open(const struct plan *p, const struct step *s, struct local_file *ret)
{
	const int r = local_files_open(watch_files(p->w), s->path, ret);

	if (r < 0 && r != -EREMOTE)
		return r;
	return local_file_is(ret, &s->found) ? 0 : -ENOENT;
}

/* ------------------------------------------------------------------ names */

/* Sets the path under which the restored job will use the file, whatever others have moved. */
static void find_path(struct plan *p, struct step *s, int depth)
{
	struct step *parent = s->path ? NULL : find_step(p, &s->facts.dir);
	char found[PATH_MAX];
	const char *dir = found;

	if (s->path || !s->facts.name[0] || depth == DEPTH_MAX)
		return;
	if (parent && parent->facts.created >= p->epoch) {
		find_path(p, parent, depth + 1);
		dir = parent->path;
	} else if (!watch_find_place(p->w, &s->facts.dir, found) &&
		   local_files_locate(watch_files(p->w), &s->facts.dir, found) < 0) {
		dir = NULL;
	}
	if (dir && asprintf(&s->path, "%s/%s", dir[1] ? dir : "", s->facts.name) < 0) {
		s->path = NULL;
		p->has_gap = true;
	}
}

bool plan_comes_back(const struct plan *p, const char *path)
{
	return path_set_has(&p->returning, path);
}

int plan_open_as_job(const struct plan *p, const char *path, struct local_file *ret)
{
	const int r = local_files_open(watch_files(p->w), path, ret);

	if (r == -ELOOP || (r == 0 && S_ISLNK(ret->st.st_mode) && !find_step(p, &ret->key)))
		return local_files_follow(watch_files(p->w), path, ret);
	return r;
}

void plan_add_file(struct plan *p, uint64_t offset, const struct local_file *file,
		   enum verdict verdict, enum keep keep)
{
	struct step *s;

	if (!S_ISREG(file->st.st_mode) || (uint64_t)file->st.st_size <= offset ||
	    !may_show(p, file->path) || !(s = add_step(p, NULL)))
		return;
	if (keep == KEEP_TAIL && !may_change(p, file, false))
		keep = KEEP_IMPOSSIBLE;
	*s = (struct step){.verdict = verdict,
			   .keep = p->original_runs ? KEEP_NOTHING : keep,
			   .path = strdup(file->path),
			   .length.bytes = offset,
			   .found = file->key,
			   .bytes = (uint64_t)file->st.st_size};
	if (!s->path) {
		p->count--;
		p->has_gap = true;
	}
}

static void note_open_file(void *arg, const struct witness_file *f)
{
	struct plan *p = arg;
	LOCAL_FILE(file);
	const int r = local_files_open(watch_files(p->w), f->path, &file);
	struct step *s = r == 0 ? find_step(p, &file.key) : NULL;

	if (r < 0 && r != -EREMOTE)
		return;
	if (r < 0 && f->use == WITNESS_WORKS_IN && may_show(p, f->path))
		p->is_blind |= faccessat(file.fd, "", W_OK, AT_EMPTY_PATH | AT_EACCESS) == 0;
	if (s)
		s->use = MAX(s->use, f->use);
	if (!s || !p->epoch) {
		const bool is_unwatched = r < 0 || !p->epoch;

		if (plan_comes_back(p, f->path))
			return;
		if (f->use == WITNESS_APPENDS || (f->use == WITNESS_STREAM && is_unwatched))
			plan_add_file(p, f->offset, &file, VERDICT_UNKNOWN, KEEP_NOTHING);
		else if (f->use == WITNESS_WRITES)
			plan_add_file(p, f->offset, &file,
				      is_unwatched ? VERDICT_NONE : VERDICT_SHARED, KEEP_TAIL);
		return;
	}
	s->overwrites |= f->use == WITNESS_WRITES;
	if (!s->path && f->use != WITNESS_WORKS_IN)
		s->path = strdup(f->path);
}

/* ------------------------------------------------------------------ verdicts */

static bool is_shared(const struct plan *p, const struct file_facts *facts, const struct stat *st)
{
	return facts->foreign >= p->epoch ||
	       (!S_ISDIR(st->st_mode) && file_time_nsec(st->st_mtim) > facts->seen_nsec);
}

/* True if the job alone has made @fd and all below it. */
static bool is_all_new(const struct plan *p, int fd, int depth)
{
	_cleanup_dir_ DIR *dir = NULL;
	const struct dirent *e;
	const struct step *s;
	struct object_key key;
	struct stat st;

	s = object_key(fd, &key) < 0 ? NULL : find_step(p, &key);
	if (!s || s->use || s->facts.created < p->epoch || fstat(fd, &st) < 0 ||
	    is_shared(p, &s->facts, &st))
		return false;
	if (!S_ISDIR(st.st_mode))
		return true;
	if (depth == DEPTH_MAX || fd_opendir(fd, ".", &dir) < 0)
		return false;
	while ((e = readdir(dir))) {
		_cleanup_fd_ int child = -1;

		if (strcmp(e->d_name, ".") == 0 || strcmp(e->d_name, "..") == 0)
			continue;
		child = openat(fd, e->d_name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
		if (child < 0 || !is_all_new(p, child, depth + 1))
			return false;
	}
	return true;
}

static enum verdict judge_new(const struct plan *p, const struct step *s,
			      const struct local_file *f)
{
	const struct step *parent = find_step(p, &f->dir_key);
	const enum verdict above = parent ? parent->verdict : VERDICT_NONE;

	if (above == VERDICT_SET_ASIDE || above == VERDICT_INSIDE)
		return VERDICT_INSIDE;
	/* The job has replaced its open file by one that begins with the saved bytes. */
	if (S_ISREG(f->st.st_mode) && (s->use == WITNESS_APPENDS || s->use == WITNESS_WRITES))
		return VERDICT_CHANGED;
	/* Each move binds the job's sockets anew. */
	if (S_ISSOCK(f->st.st_mode) || s->use)
		return VERDICT_NONE;
	/* It may have replaced a file that the job will read again, as with sed -i. */
	if (s->facts.renamed && !S_ISDIR(f->st.st_mode))
		return VERDICT_CHANGED;
	return is_all_new(p, f->fd, 0) ? VERDICT_SET_ASIDE : VERDICT_SHARED;
}

/* For a closed file that still has both ends. */
static bool is_old_part_same(const struct plan *p, const struct step *s, int fd,
			     const struct stat *st, const struct sample *sample)
{
	if (s->length.whole)
		return s->length.whole == local_files_sum(fd, s->length.bytes);
	if (s->bytes != s->length.bytes)
		return sample->is_text;
	return s->facts.written < p->epoch && !is_shared(p, &s->facts, st);
}

static enum verdict judge_length(const struct plan *p, const struct step *s,
				 const struct local_file *f)
{
	_cleanup_fd_ int fd = local_file_read(f);
	struct sample sample;

	if (s->bytes < s->length.bytes)
		return s->length.use == WITNESS_STREAM ? VERDICT_SHORTER : VERDICT_CHANGED;
	if (fd < 0 || !local_files_sample(fd, s->length.bytes, &sample))
		return VERDICT_DENIED;
	if (sample.sum != s->length.sum)
		return VERDICT_CHANGED;
	/* The restore itself compares the old part of an open file. */
	if (s->length.use == WITNESS_CLOSED && !sample.is_whole &&
	    !is_old_part_same(p, s, fd, &f->st, &sample))
		return VERDICT_CHANGED;
	if (s->bytes == s->length.bytes)
		return VERDICT_NONE;
	return is_shared(p, &s->facts, &f->st) || s->facts.written < p->epoch ? VERDICT_SHARED
									      : VERDICT_CUT;
}

static enum verdict judge_old(const struct plan *p, const struct step *s,
			      const struct local_file *f)
{
	const enum witness_use use = s->length.use;
	enum verdict verdict;

	if (s->facts.renamed >= p->epoch)
		return VERDICT_CHANGED;
	if (!S_ISREG(f->st.st_mode) || use == WITNESS_UPDATES || s->use == WITNESS_UPDATES)
		return VERDICT_NONE;
	if (!s->length.last)
		return VERDICT_UNKNOWN;
	/* The user has chosen another or an empty file for the rest of the output. */
	if (use == WITNESS_STREAM && (!s->bytes || (!s->use && !p->is_preview)))
		return VERDICT_NONE;
	verdict = judge_length(p, s, f);
	/* The restore itself compares the files that the job writes at an offset. */
	return verdict == VERDICT_CHANGED && use == WITNESS_WRITES ? VERDICT_NONE : verdict;
}

/* A rename of its directory leaves the ctime alone, so that must be in its place too. */
static bool was_there_unchanged(const struct plan *p, const struct local_file *f)
{
	char dir[PATH_MAX];

	return file_time_nsec(f->st.st_ctim) < p->epoch_nsec &&
	       watch_find_place(p->w, &f->dir_key, dir) && path_is_within(f->path, dir);
}

/* The job's own file is not under its name. @f has that now, or is NULL. */
static enum verdict judge_name(const struct plan *p, const struct step *s,
			       const struct local_file *f)
{
	const struct step *own = f ? find_step(p, &f->key) : NULL;
	const bool has_step = own && own->path && strcmp(own->path, s->path) == 0;
	const bool is_rewritten = has_step && own->facts.written >= p->epoch &&
				  (own->facts.created >= p->epoch || own->facts.foreign < p->epoch);
	const bool is_name = !s->facts.key.fsid;
	const bool was_there = is_name ? s->facts.foreign >= p->epoch
				       : s->length.last && !s->length.use && !s->facts.removed;

	if (plan_comes_back(p, s->path))
		return VERDICT_BACK;
	/* A file that the job has renamed to this name gets a verdict of its own. */
	if (is_name && s->facts.removed >= p->epoch &&
	    (!f || (is_rewritten && !own->facts.renamed)))
		return VERDICT_REMOVED;
	/* The restore itself compares the files that the job has open. */
	if (s->length.use && s->facts.renamed < p->epoch)
		return VERDICT_NONE;
	if (!f && write_log_is_nameless(&s->facts))
		return VERDICT_NONE;
	if (!f)
		return was_there && s->facts.written != WRITE_LOG_FIRST_EPOCH ? VERDICT_GONE
									      : VERDICT_NONE;
	if (is_rewritten || !S_ISREG(f->st.st_mode) || (has_step && own->use))
		return VERDICT_NONE;
	if (s->facts.written < p->epoch && !s->is_behind_link &&
	    (has_step || (is_name && was_there_unchanged(p, f))))
		return VERDICT_NONE;
	/* The job has given its file this further name. */
	if (own && own->facts.written >= p->epoch && own->facts.foreign < p->epoch)
		return VERDICT_CHANGED;
	return VERDICT_TAKEN;
}

/* For a file whose directory is gone. The job will make it again, but not that directory. */
static bool lacks_directory(const struct plan *p, const struct step *s)
{
	const struct step *parent = find_step(p, &s->facts.dir);

	return (s->facts.key.fsid ? s->facts.created : s->facts.written) >= p->epoch &&
	       !s->facts.removed && !(parent && parent->facts.created >= p->epoch);
}

/* The restore itself compares the rest of an open file. */
static enum keep choose_keep(const struct plan *p, const struct step *s, enum verdict judged,
			     const struct local_file *f)
{
	if (p->original_runs || !S_ISREG(f->st.st_mode) || !s->bytes || !judged ||
	    judged == VERDICT_BACK || judged == VERDICT_CUT || judged == VERDICT_REMOVED ||
	    (s->use > WITNESS_WRITES && !s->overwrites))
		return KEEP_NOTHING;
	return KEEP_IMPOSSIBLE;
}

const struct step *plan_find_doubt(const struct plan *p)
{
	const struct step *found = NULL;

	for (const struct step *s = p->steps; s < p->steps + p->count; s++)
		if ((s->verdict > VERDICT_LEFT || s->keep == KEEP_IMPOSSIBLE) &&
		    (!found || s->verdict > found->verdict))
			found = s;
	return found;
}

bool plan_may_undo(const struct plan *p)
{
	if (p->overwrites && p->rolls_back)
		return true;
	return !p->is_blind && !p->has_gap && !plan_find_doubt(p);
}

void plan_leave(struct plan *p)
{
	for (struct step *s = p->steps; s < p->steps + p->count; s++)
		if (s->verdict == VERDICT_CUT || s->verdict == VERDICT_SET_ASIDE)
			s->verdict = VERDICT_LEFT;
}

bool plan_sets_aside(const struct plan *p, const struct step *s)
{
	for (int depth = 0; s && s->verdict == VERDICT_INSIDE && depth < DEPTH_MAX; depth++)
		s = find_step(p, &s->facts.dir);
	return s && s->verdict == VERDICT_SET_ASIDE;
}

static enum verdict weaken(const struct plan *p, const struct step *s, enum verdict verdict,
			   const struct local_file *f)
{
	if (verdict != VERDICT_CUT && verdict != VERDICT_SET_ASIDE)
		return verdict;
	if (p->original_runs)
		return VERDICT_IN_USE;
	if (!may_change(p, f, verdict == VERDICT_CUT))
		return VERDICT_DENIED;
	return s->facts.unseen >= p->epoch && !p->rolls_back ? VERDICT_UNSEEN : verdict;
}

/* A directory may also be out of the user's reach, like that in which mosix-mfsd pins files. */
static bool has_lost_directory(const struct plan *p, const struct step *s)
{
	struct stat st;
	const bool is_lost =
		s->facts.key.fsid && s->facts.name[0] && s->facts.written >= p->epoch &&
		!(local_files_stat(watch_files(p->w), &s->facts.dir, &st) && st.st_nlink);

	return local_files_become_user(watch_files(p->w)) < 0 || is_lost;
}

/* Opens what the job will find under the step's path, which then leads there without a link. */
static int find_present(struct plan *p, struct step *s, struct local_file *ret)
{
	const int r = plan_open_as_job(p, s->path, ret);
	char *path;

	if ((r < 0 && r != -EREMOTE) || strcmp(ret->path, s->path) == 0)
		return r;
	path = strdup(ret->path);
	if (!path) {
		p->has_gap = true;
		return -ENOMEM;
	}
	free(s->path);
	s->path = path;
	s->is_behind_link = true;
	return 0;
}

static void judge(struct plan *p, struct step *s)
{
	LOCAL_FILE(file);
	const int r = s->path ? find_present(p, s, &file) : -ENOENT;
	enum verdict verdict;

	p->has_gap |= !s->path && has_lost_directory(p, s);
	if (!s->path || (r < 0 && r != -ENOENT))
		return;
	if (!may_show(p, s->path)) {
		p->is_blind |= s->facts.written >= p->epoch;
		return;
	}
	s->found = file.key;
	s->bytes = r < 0 ? 0 : (uint64_t)file.st.st_size;
	if (r < 0 && file.dir < 0 && lacks_directory(p, s))
		verdict = VERDICT_GONE;
	else if (r < 0 || !local_file_is(&file, &s->facts.key))
		verdict = judge_name(p, s, r < 0 ? NULL : &file);
	else if (plan_comes_back(p, s->path))
		verdict = VERDICT_NONE;
	else if (s->facts.created >= p->epoch)
		verdict = judge_new(p, s, &file);
	else if (s->length.use || MAX(s->facts.written, s->facts.foreign) >= p->epoch ||
		 is_shared(p, &s->facts, &file.st))
		verdict = judge_old(p, s, &file);
	else
		verdict = VERDICT_NONE;
	s->verdict = weaken(p, s, verdict, &file);
	if (r < 0 || plan_sets_aside(p, s))
		return;
	s->keep = choose_keep(p, s, verdict, &file);
	/* A job that makes or renames a directory often runs "rm -rf" first, which may not show. */
	s->may_be_cleared =
		S_ISDIR(file.st.st_mode) && s->facts.written >= p->epoch &&
		(!s->facts.key.fsid || MAX(s->facts.created, s->facts.renamed) >= p->epoch);
}

/* Without the checkpoint's epoch, any change of the job may have come later. */
static void judge_blindly(struct plan *p, struct step *s)
{
	LOCAL_FILE(file);

	if (!s->path || s->use || !s->facts.written || p->original_runs)
		return;
	if (find_present(p, s, &file) == 0 && !S_ISREG(file.st.st_mode))
		return;
	if (may_show(p, s->path) && !plan_comes_back(p, s->path))
		s->verdict = VERDICT_UNKNOWN;
}

struct unpacker plan_further_files(const struct plan *p)
{
	return (struct unpacker){.data = p->further.data, .len = p->further.len};
}

static int list_returning(struct plan *p)
{
	struct path_set *all = &p->returning;
	struct witness_file f;
	int r = 0;

	for (struct unpacker u = plan_further_files(p); r == 0 && witness_next_file(&u, &f);)
		if (f.use == WITNESS_COMES_BACK)
			r = path_set_add(all, f.path);
	path_set_sort(all);
	return r;
}

int plan_make(struct plan *p)
{
	const struct witness_request *m = p->request;
	struct witness_file f;

	add_log(p, m->checkpoint);
	if (index_steps(p) < 0 || list_returning(p) < 0)
		return -ENOMEM;
	for (struct unpacker u = witness_data(m); witness_next_file(&u, &f);)
		if (f.use <= WITNESS_WORKS_IN)
			note_open_file(p, &f);
	local_files_each_stream(watch_files(p->w), m->deputy, note_open_file, p);
	for (size_t i = 0; i < p->of_log; i++)
		find_path(p, &p->steps[i], 0);
	for (size_t i = 0; i < p->of_log; i++) {
		if (p->epoch)
			judge(p, &p->steps[i]);
		else
			judge_blindly(p, &p->steps[i]);
	}
	return 0;
}

void plan_done(struct plan *p)
{
	for (size_t i = 0; i < p->count; i++)
		free(p->steps[i].path);
	free(p->steps);
	free(p->index);
	free(p->returning.paths);
	free(p->further.data);
}
