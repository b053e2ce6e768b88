/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Adds a step for each such file that the plan lacks; see other_files.h. */
#include "mfsfuse/server/tracker/other_files.h"

#include <errno.h>

#include "common/fd.h"

#define DEPTH_MAX 32

struct search {
	struct plan *p;
	struct path_set judged, at_risk, undone, cleared;
	size_t names;
};

static bool is_judged(const struct plan *p, const struct step *s)
{
	return s->verdict || s->keep;
}

static bool is_at_risk(const struct plan *p, const struct step *s)
{
	return s->keep == KEEP_IMPOSSIBLE;
}

static bool is_undone(const struct plan *p, const struct step *s)
{
	return s->verdict == VERDICT_CUT || plan_sets_aside(p, s);
}

static int list_steps(const struct plan *p,
		      bool (*matches)(const struct plan *p, const struct step *s),
		      struct path_set *ret)
{
	int r = 0;

	ret->count = 0;
	for (const struct step *s = p->steps; r == 0 && s < p->steps + p->count; s++)
		if (matches(p, s))
			r = path_set_add(ret, s->path);
	path_set_sort(ret);
	return r;
}

/* The job may have written it before the write tracker began to watch, or where that cannot. */
static void add_scratch_file(const struct search *k, const struct witness_file *f)
{
	LOCAL_FILE(file);
	const int r = plan_open_as_job(k->p, f->path, &file);

	if ((r < 0 && r != -EREMOTE) ||
	    path_set_has(f->offset ? &k->judged : &k->at_risk, file.path) ||
	    path_set_has(&k->undone, file.path))
		return;
	if (f->offset)
		plan_add_file(k->p, f->offset, &file,
			      r < 0 || !k->p->epoch ? VERDICT_UNKNOWN : VERDICT_SHARED, KEEP_TAIL);
	else
		plan_add_file(k->p, 0, &file, VERDICT_NONE, KEEP_IMPOSSIBLE);
}

static void add_directory(struct search *k, const char *path, int depth)
{
	const struct local_files *files = watch_files(k->p->w);
	_cleanup_dir_ DIR *dir = NULL;
	const struct dirent *e;
	LOCAL_FILE(file);

	k->p->has_gap |= depth == DEPTH_MAX;
	if (depth == DEPTH_MAX || local_files_open(files, path, &file) < 0 ||
	    fd_opendir(file.fd, ".", &dir) < 0)
		return;
	while ((e = readdir(dir))) {
		if (k->names++ >= WRITE_LOG_FILES_MAX) {
			k->p->has_gap = true;
			return;
		}
		if (strcmp(e->d_name, ".") == 0 || strcmp(e->d_name, "..") == 0 ||
		    local_files_is_mount_point(dirfd(dir), e->d_name) ||
		    local_files_open_in(files, path, e->d_name, &file) < 0)
			continue;
		if (S_ISDIR(file.st.st_mode) && !path_set_has(&k->cleared, file.path))
			add_directory(k, file.path, depth + 1);
		else if (!path_set_has(&k->at_risk, file.path) && !plan_comes_back(k->p, file.path))
			plan_add_file(k->p, 0, &file, VERDICT_NONE, KEEP_IMPOSSIBLE);
	}
}

static int add_cleared(struct search *k)
{
	const struct path_set *all = &k->cleared;
	int r = list_steps(k->p, is_at_risk, &k->at_risk);

	for (size_t i = 0; r == 0 && i < k->p->of_log; i++)
		if (k->p->steps[i].may_be_cleared && !path_set_has(&k->undone, k->p->steps[i].path))
			r = path_set_add(&k->cleared, k->p->steps[i].path);
	path_set_sort(&k->cleared);
	for (size_t i = 0; r == 0 && i < all->count; i++)
		if (!i || strcmp(all->paths[i], all->paths[i - 1]) != 0)
			add_directory(k, all->paths[i], 0);
	return r;
}

int other_files_add(struct plan *p)
{
	struct search k = {.p = p};
	struct witness_file f;
	int r = list_steps(p, is_judged, &k.judged);

	if (r == 0)
		r = list_steps(p, is_at_risk, &k.at_risk);
	if (r == 0)
		r = list_steps(p, is_undone, &k.undone);
	for (struct unpacker u = plan_further_files(p); r == 0 && witness_next_file(&u, &f);)
		if (f.use == WITNESS_MAY_WRITE)
			add_scratch_file(&k, &f);
	if (r == 0 && !p->original_runs)
		r = add_cleared(&k);
	free(k.judged.paths);
	free(k.at_risk.paths);
	free(k.undone.paths);
	free(k.cleared.paths);
	return r;
}
