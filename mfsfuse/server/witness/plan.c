/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Weighs a trail against the files as they are now; see plan.h. */
#include "mfsfuse/server/witness/plan.h"

#include <errno.h>
#include <stdio.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/array.h"
#include "common/err.h"
#include "common/fd.h"
#include "mfsfuse/server/exports.h"

#define DEPTH_MAX 32
#define NAMES_BYTES 300

static struct step *add_step(struct plan *p, const struct trail_file *f)
{
	struct step s = {0};

	if (f) {
		s.facts = f->facts;
		s.length = trail_length_at(f, p->epoch);
	}
	if (ARRAY_APPEND(p->steps, p->room, p->count, s) == 0)
		return &p->steps[p->count - 1];
	p->has_gap = true;
	return NULL;
}

static void add_trail(struct plan *p, const uint8_t *checkpoint)
{
	WITH_TRAIL(t, p->w);

	p->epoch = trail_epoch_of(t, checkpoint);
	p->has_gap = t->gap >= p->epoch;
	p->is_blind = !p->epoch;
	for (const struct trail_file *f = t->files; p->epoch && f; f = f->hh.next)
		if (f->facts.written >= p->epoch || trail_length_at(f, p->epoch).use)
			(void)add_step(p, f);
}

static struct step *find_step(const struct plan *p, const struct object_key *key)
{
	for (size_t i = 0; i < p->count; i++)
		if (memcmp(&p->steps[i].facts.key, key, sizeof(*key)) == 0)
			return &p->steps[i];
	return NULL;
}

static bool may_show(const struct plan *p, const char *path)
{
	return !p->peer || exports_show(p->peer, path);
}

static void decide(struct plan *p, struct step *s, const char *path, enum verdict verdict)
{
	if (!s || !verdict)
		return;
	if (!may_show(p, path)) {
		p->is_blind |= s->facts.written >= p->epoch;
		return;
	}
	s->path = strdup(path);
	if (s->path)
		s->verdict = verdict;
	else
		p->has_gap = true;
}

static void note_open_file(void *arg, const struct witness_file *f)
{
	struct plan *p = arg;
	LOCAL_FILE(file);
	const int r = local_files_open(watch_files(p->w), f->path, &file);
	struct step *s = r == 0 ? find_step(p, &file.key) : NULL;
	const bool may_repeat =
		f->use == WITNESS_APPENDS || (f->use == WITNESS_STREAM && (r < 0 || !p->epoch));

	if (r < 0 && r != -EREMOTE)
		return;
	if (r < 0 && f->use == WITNESS_WORKS_IN && may_show(p, f->path))
		p->is_blind |= faccessat(file.fd, "", W_OK, AT_EMPTY_PATH | AT_EACCESS) == 0;
	if (s)
		s->use = MAX(s->use, f->use);
	else if (may_repeat && S_ISREG(file.st.st_mode) && (uint64_t)file.st.st_size > f->offset)
		decide(p, add_step(p, NULL), f->path, VERDICT_UNKNOWN);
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

	if (above == VERDICT_SET_ASIDE || above == VERDICT_CREATED || above == VERDICT_INSIDE)
		return VERDICT_INSIDE;
	/* Each move binds the job's sockets anew. */
	if (S_ISSOCK(f->st.st_mode) || s->use)
		return VERDICT_NONE;
	/* It may have replaced a file that the job will read again, as with sed -i. */
	if (s->facts.renamed && !S_ISDIR(f->st.st_mode))
		return VERDICT_CHANGED;
	if (!is_all_new(p, f->fd, 0))
		return VERDICT_SHARED;
	return p->rolls_back ? VERDICT_SET_ASIDE : VERDICT_CREATED;
}

static enum verdict judge_length(const struct plan *p, const struct step *s,
				 const struct local_file *f)
{
	const bool appends = s->length.use == WITNESS_APPENDS || s->length.use == WITNESS_STREAM;
	_cleanup_fd_ int fd = local_file_read(f);
	struct sample sample;

	if (s->bytes < s->length.bytes)
		return s->length.use == WITNESS_STREAM ? VERDICT_SHORTER : VERDICT_CHANGED;
	if (fd < 0 || !local_files_sample(fd, s->length.bytes, &sample))
		return VERDICT_DENIED;
	if (sample.sum != s->length.sum || !(appends || sample.is_telling))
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
	/* The restore itself compares the files that the job has open. */
	if (verdict == VERDICT_CHANGED && (use == WITNESS_APPENDS || use == WITNESS_WRITES))
		return VERDICT_NONE;
	return verdict;
}

static bool may_change(const struct plan *p, const struct local_file *f, bool cuts)
{
	return (!p->peer || exports_can_move(p->peer, f->path)) &&
	       faccessat(f->dir, "", R_OK | W_OK, AT_EMPTY_PATH | AT_EACCESS) == 0 &&
	       (!cuts || faccessat(f->fd, "", W_OK, AT_EMPTY_PATH | AT_EACCESS) == 0);
}

static void judge(struct plan *p, struct step *s)
{
	enum verdict verdict;
	LOCAL_FILE(file);

	if (local_files_find(watch_files(p->w), &s->facts, &file) < 0)
		return;
	s->bytes = (uint64_t)file.st.st_size;
	verdict = s->facts.created >= p->epoch ? judge_new(p, s, &file) : judge_old(p, s, &file);
	if (verdict == VERDICT_CUT || verdict == VERDICT_SET_ASIDE) {
		if (p->original_runs)
			verdict = VERDICT_IN_USE;
		else if (!may_change(p, &file, verdict == VERDICT_CUT))
			verdict = VERDICT_DENIED;
		else if (s->facts.unseen >= p->epoch && !p->rolls_back)
			verdict = VERDICT_UNSEEN;
	}
	decide(p, s, file.path, verdict);
}

void plan_make(struct plan *p, const struct witness_request *m)
{
	struct witness_file f;

	add_trail(p, m->checkpoint);
	for (struct unpacker u = witness_data(m); witness_next_file(&u, &f);)
		note_open_file(p, &f);
	local_files_each_stream(watch_files(p->w), m->deputy, note_open_file, p);
	for (size_t i = 0; i < p->count; i++)
		judge(p, &p->steps[i]);
}

void plan_done(struct plan *p)
{
	for (size_t i = 0; i < p->count; i++)
		free(p->steps[i].path);
	free(p->steps);
}

/* ------------------------------------------------------------------ messages */

static const struct {
	const char *before, *after;
} texts[VERDICTS] = {
	[VERDICT_CUT] = {"the job has appended to ",
			 " since the checkpoint; a restore moves that part to .NAME.later-N"},
	[VERDICT_SET_ASIDE] = {"the job has created ",
			       " since the checkpoint; a restore renames that to .NAME.later-N"},
	[VERDICT_CREATED] = {"the job has created ",
			     " since the checkpoint; --roll-back sets such files aside"},
	[VERDICT_SHARED] = {"another program may have written to ",
			    " since the checkpoint, so nothing is undone there; look for repeated "
			    "output"},
	[VERDICT_HELD] = {"another program has ",
			  " open for writing, so nothing is cut; look for repeated output, or end "
			  "that program and restore again"},
	[VERDICT_CHANGED] = {"cannot undo the changes to ",
			     " since the checkpoint; check the job's results"},
	[VERDICT_SHORTER] = {"output from before the checkpoint is missing in ",
			     "; the job will not write it again"},
	[VERDICT_UNKNOWN] = {"cannot tell what the job has written to ",
			     " since the checkpoint, so nothing is cut; look for repeated output, "
			     "or move a file that the job had open away and restore again"},
	[VERDICT_UNSEEN] =
		{"home went down before it had noted who wrote last to ",
		 ", so nothing is cut; look for repeated output, or restore with --roll-back"},
	[VERDICT_DENIED] = {"no permission to undo what the job has written to ",
			    " since the checkpoint; look for repeated output"},
	[VERDICT_IN_USE] = {"the saved job still runs, so nothing is undone in ",
			    "; end it before a restore"},
	[VERDICT_RACED] = {"another program wrote to ",
			   " at the moment of the cut; check that its output is there"},
};

static void describe_verdict(const struct plan *p, enum verdict verdict, struct packer *out)
{
	char names[NAMES_BYTES + 32];
	const char *last = "";
	size_t len = 0, more = 0;
	struct err line;

	for (size_t i = 0; i < p->count; i++) {
		if (p->steps[i].verdict != verdict || strcmp(last, p->steps[i].path) == 0)
			continue;
		last = p->steps[i].path;
		if (len && len + strlen(last) > NAMES_BYTES)
			more++;
		else
			len += (size_t)snprintf(names + len, sizeof(names) - len, "%s%.*s",
						len ? ", " : "", NAMES_BYTES, last);
	}
	if (!len || !texts[verdict].before)
		return;
	if (more)
		snprintf(names + len, sizeof(names) - len, " and %zu more", more);
	err_set(&line, 0, "%s%s%s", texts[verdict].before, names, texts[verdict].after);
	pack_raw(out, line.text, strlen(line.text) + 1);
}

void plan_describe(const struct plan *p, struct packer *out)
{
	static const char gap[] = "home has not seen all that the job has written since the "
				  "checkpoint; look for half-written files and repeated output";

	/* Success is silent, because standard error may be one of the files. */
	for (enum verdict v = p->is_preview ? VERDICT_CUT : VERDICT_CREATED; v < VERDICTS; v++)
		describe_verdict(p, v, out);
	if (p->is_blind || (p->has_gap && (p->rolls_back || p->is_preview)))
		pack_raw(out, gap, sizeof(gap));
}
