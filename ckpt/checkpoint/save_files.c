/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Chooses the files that fit into a checkpoint, and copies them; see save_files.h. */
#include "ckpt/checkpoint/save_files.h"

#include <errno.h>
#include <limits.h>
#include <semaphore.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>
#include <unistd.h>

#include "ckpt/checkpoint/contents.h"
#include "ckpt/kept/limits.h"
#include "ckpt/kept/survey.h"
#include "ckpt/process/program_paths.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/files/mount_point.h"
#include "common/files/own_shm.h"
#include "common/net/message.h"

/* Less than the time for which the worker waits. */
#define FROZEN_MS TEST_NUMBER("store/frozen-ms", 15000)
#define SEARCHED_CHILDREN 64 /* each child of a family reads their lists */
#define COARSE_SECONDS 2     /* of file times */
#define TOO_SLOW "it would keep the job frozen too long"
#define HAS_CHANGED "it changed meanwhile"

struct candidate {
	Kept__File *file;
	int fd; /* while its contents are still to be read */
};

struct save_files {
	struct save_files_setup to;
	struct candidate *files; /* the regular ones, by priority */
	size_t count;
	struct checkpoint_file shelf;
	int64_t thaw_at_ms; /* 0 once the job runs again */
	const Kept__File *left_out;
	const char *why_left_out;
	size_t left_out_count;
	uint8_t piece[KEPT_PIECE];
};

/* An upgrade replaces such a file, so it is kept beyond the limit, and never on a shelf. */
static bool is_of_mosix(const Kept__File *f)
{
	return kept_is_program(f) && path_is_within(f->path, libexec_dir());
}

static bool can_wait_for_thaw(const struct save_files *s, const Kept__File *f)
{
	if (f->uses & (KEPT_WRITES | KEPT_SCRATCH) || !(f->uses & KEPT_READS) || is_of_mosix(f))
		return false;
	if (kept_is_program(f))
		return true;
	/* A further change of a new file might not show in its times. */
	return f->ctime_ns / KEPT_SECOND_NS < time(NULL) - COARSE_SECONDS &&
	       (f->size > KEPT_PIECE || f->uid != s->to.store->request->spec->uid);
}

/* Call it after reading a file of a job that runs again. A rename or removal sets the ctime too. */
static bool has_changed_since_freeze(const struct candidate *c)
{
	char name[PATH_MAX] = "";
	struct stat st;

	if (fstat(c->fd, &st) < 0 || !kept_looks_unchanged(c->file, &st))
		return true;
	return kept_time_ns(st.st_ctim) != c->file->ctime_ns &&
	       readlink(fd_link(c->fd).s, name, sizeof(name) - 1) > 0 &&
	       strcmp(name, c->file->path) == 0;
}

static void leave_out(struct save_files *s, Kept__File *f, const char *why)
{
	free(steal_ptr(f->sums.data));
	free(steal_ptr(f->pieces));
	f->sums.len = f->n_pieces = f->shelf = 0;
	f->has_sums = f->has_shelf = false;
	s->left_out_count++;
	if (!s->left_out || (f->uses & KEPT_WRITES && !(s->left_out->uses & KEPT_WRITES))) {
		s->left_out = f;
		s->why_left_out = why;
	}
}

/* ------------------------------------------------------------------ the choice */

static int rank_of(const Kept__File *f)
{
	return !kept_is_program(f) + !(f->uses & KEPT_HELD) + !!(f->uses & KEPT_GUESSED);
}

static int compare_candidates(const void *a, const void *b)
{
	const Kept__File *x = ((const struct candidate *)a)->file;
	const Kept__File *y = ((const struct candidate *)b)->file;

	if (rank_of(x) != rank_of(y))
		return rank_of(x) - rank_of(y);
	return (x->size > y->size) - (x->size < y->size);
}

static uint64_t limit_bytes(const Mosix__CheckpointRequest *order)
{
	const Mosix__JobSpec *spec = order->spec;
	const uint64_t wanted = spec->has_keep_files ? spec->keep_files : KEEP_FILES_DEFAULT;

	return MIN(wanted, KEEP_FILES_MAX);
}

static int add_pieces(Kept__File *f)
{
	f->n_pieces = kept_piece_count(f);
	f->pieces = calloc(f->n_pieces + 1, sizeof(*f->pieces));
	f->has_sums = true;
	f->sums.len = f->n_pieces * sizeof(struct kept_sum);
	f->sums.data = malloc(f->sums.len + 1);
	return f->pieces && f->sums.data ? 0 : -ENOMEM;
}

static const Kept__File *find_in_base(const struct save_files *s, const Kept__File *f)
{
	const Kept__File *old = kept_list_find(s->to.of_base, f->path);

	return old && !old->shelf && kept_has_contents(old) ? old : NULL;
}

static void refer_to(Kept__File *f, const Kept__File *old)
{
	memcpy(f->sums.data, old->sums.data, f->sums.len);
	f->has_shelf = old->has_shelf;
	f->shelf = old->shelf;
	for (size_t i = 0; i < f->n_pieces; i++)
		f->pieces[i] = old->pieces[i] | (old->shelf ? 0 : PIECE_IN_BASE);
}

/* A semaphore counts even for a parked job, and so does the second name that criu has given it. */
static bool is_memory(const struct save_files *s, const Kept__File *f)
{
	return path_is_within(f->path, OWN_SHM_USUAL) &&
	       (f->size == sizeof(sem_t) ||
		(f->uses & KEPT_OVERWRITES && !s->to.store->request->parking));
}

/* Linux lets nobody write to a program that runs, but that of a parked job does not run. */
static bool may_be_overwritten(const struct save_files *s, const Kept__File *f)
{
	const Mosix__CheckpointRequest *order = s->to.store->request;

	return order->parking && f->uses & KEPT_EXECUTES && f->uid == order->spec->uid;
}

static int choose_files(struct save_files *s, int root)
{
	const Kept__List *list = s->to.list;
	const bool parks = s->to.store->request->parking;
	const uint64_t limit = limit_bytes(s->to.store->request);
	uint64_t for_files = limit, for_programs = MIN(limit, KEEP_FILES_PARKED);

	s->files = calloc(list->n_files + 1, sizeof(*s->files));
	if (!s->files)
		return -ENOMEM;
	s->count = 0;
	for (size_t i = 0; i < list->n_files; i++)
		if (S_ISREG(list->files[i]->mode) && list->files[i]->uses != KEPT_WATCHED)
			s->files[s->count++] = (struct candidate){list->files[i], -1};
	qsort(s->files, s->count, sizeof(*s->files), compare_candidates);
	for (struct candidate *c = s->files; c < s->files + s->count; c++) {
		uint64_t *room = parks && kept_is_program(c->file) ? &for_programs : &for_files;

		if (c->file->uses & KEPT_FOREIGN) {
			leave_out(s, c->file, "it is no file of the job's home");
			continue;
		}
		if (c->file->size > *room && !is_of_mosix(c->file) && !is_memory(s, c->file) &&
		    !may_be_overwritten(s, c->file)) {
			leave_out(s, c->file, "too large for --keep-files");
			continue;
		}
		if (add_pieces(c->file) < 0)
			return -ENOMEM;
		if (!is_of_mosix(c->file))
			*room -= MIN(*room, c->file->size);
		c->fd = clock_ms() < s->thaw_at_ms ? kept_open_file(root, c->file) : -ETIME;
		if (c->fd < 0)
			leave_out(s, c->file, c->fd == -ETIME ? TOO_SLOW : strerror(-c->fd));
	}
	return 0;
}

static int open_files(void *arg)
{
	struct save_files *s = arg;
	struct store *store = s->to.store;
	_cleanup_fd_ int root = kept_open_root(s->to.list);
	int r;

	if (root < 0)
		return err_sys(&store->err, root, "cannot reach the job's files");
	r = kept_survey(s->to.list, root, store->request->spec, store->request->parking != NULL,
			&store->err);
	if (r == 0 && choose_files(s, root) < 0)
		return err_set(&store->err, -ENOMEM, "out of memory");
	return r;
}

/* ------------------------------------------------------------------ the contents */

static bool is_zero(const uint8_t *data, size_t len)
{
	return !*data && memcmp(data, data + 1, len - 1) == 0;
}

/* Sets *@ret_why if the file must be left out. */
static int copy_pieces(struct save_files *s, const struct candidate *c, struct checkpoint_file *to,
		       const char **ret_why)
{
	Kept__File *f = c->file;
	const Kept__File *old = to == &s->shelf ? NULL : find_in_base(s, f);
	int r = 0;

	for (size_t i = 0; r == 0 && i < f->n_pieces; i++) {
		const size_t len = kept_piece_bytes(f, i);
		struct kept_sum sum;
		ssize_t n;

		if (s->thaw_at_ms && clock_ms() >= s->thaw_at_ms) {
			*ret_why = TOO_SLOW;
			break;
		}
		n = fd_read_up_to(c->fd, s->piece, len);
		if (n != (ssize_t)len) {
			*ret_why = n < 0 ? strerror((int)-n) : HAS_CHANGED;
			break;
		}
		sum = kept_sum_of(s->to.list, s->piece, len);
		memcpy(f->sums.data + i * sizeof(sum), &sum, sizeof(sum));
		if (is_zero(s->piece, len))
			continue;
		if (old && kept_has_sum(old, i, sum)) {
			f->pieces[i] = old->pieces[i] | PIECE_IN_BASE;
			continue;
		}
		f->pieces[i] = to->offset;
		r = checkpoint_file_write(to, RECORD_PIECE, s->piece, len, &s->to.store->err);
		if (r == 0)
			r = s->to.flush(s->shelf.offset);
	}
	return r;
}

static int copy_file(struct save_files *s, struct candidate *c, struct checkpoint_file *to)
{
	const char *why = NULL;
	const int r = copy_pieces(s, c, to, &why);

	if (!why && !s->thaw_at_ms && has_changed_since_freeze(c))
		why = HAS_CHANGED;
	if (why)
		leave_out(s, c->file, why);
	c->fd = fd_close(c->fd);
	return r;
}

/* Equal times prove nothing: a write to a mapping need not change them. */
static bool has_same_bytes(struct save_files *s, const struct candidate *c, const Kept__File *old)
{
	const Kept__File *f = c->file;

	if (!f->size || f->size != old->size)
		return false;
	for (size_t i = 0; i < f->n_pieces; i++) {
		const ssize_t n = pread(c->fd, s->piece, KEPT_PIECE, (off_t)(i * KEPT_PIECE));

		if (n < 0 || !kept_has_sum(old, i, kept_sum_of(s->to.list, s->piece, (size_t)n)))
			return false;
	}
	return !has_changed_since_freeze(c);
}

/* Refers to the files that the checkpoint with the list @earlier has on shelves, or in the base. */
static void use_shelves(struct save_files *s, const Kept__List *earlier)
{
	_cleanup_(checkpoint_file_done) struct checkpoint_file shelf = CHECKPOINT_FILE_NULL;

	for (struct candidate *c = s->files; c < s->files + s->count; c++) {
		const Kept__File *old = c->fd < 0 ? NULL : kept_list_find(earlier, c->file->path);

		if (!old || (!old->shelf && earlier != s->to.of_base) || !has_same_bytes(s, c, old))
			continue;
		if (old->shelf && (series_open_shelf(s->to.series, old->shelf, &shelf, NULL) < 0 ||
				   !checkpoint_file_suits(&shelf, s->to.store->request)))
			continue;
		refer_to(c->file, old);
		c->fd = fd_close(c->fd);
	}
}

static void use_shelves_of(struct save_files *s, struct checkpoint_file *earlier)
{
	_cleanup_(msg_freep) Kept__List *list = NULL;

	if (checkpoint_file_read_list(earlier, &list, NULL) == 0)
		use_shelves(s, list);
}

static bool has_unsaved_file(const struct save_files *s)
{
	for (size_t i = 0; i < s->count; i++)
		if (s->files[i].fd >= 0 && s->files[i].file->size)
			return true;
	return false;
}

static void use_old_shelves(struct save_files *s)
{
	_cleanup_(checkpoint_file_done) struct checkpoint_file newest = CHECKPOINT_FILE_NULL;
	const struct series *series = s->to.series;
	size_t children = 0;

	if (series_open_newest(series, &newest, NULL) == 0) {
		use_shelves_of(s, &newest);
		children = MIN(newest.head.fields->n_children, SEARCHED_CHILDREN);
	}
	use_shelves(s, s->to.of_base);
	for (size_t i = 0; i < children && has_unsaved_file(s); i++) {
		_cleanup_(checkpoint_file_done) struct checkpoint_file child = CHECKPOINT_FILE_NULL;

		if (checkpoint_file_open(&child, series->dir, newest.head.fields->children[i],
					 series->keys, NULL) == 0)
			use_shelves_of(s, &child);
	}
}

static int copy_to_shelf(struct save_files *s, struct candidate *c)
{
	int r = 0;

	if (s->shelf.fd < 0)
		r = checkpoint_file_create(&s->shelf, s->to.series->dir, s->to.shelf_name,
					   s->to.store->request, NULL, &s->to.store->err);
	if (r < 0)
		return r;
	c->file->has_shelf = true;
	c->file->shelf = series_shelf_id(&s->shelf);
	return copy_file(s, c, &s->shelf);
}

/* ------------------------------------------------------------------ the interface */

int save_files_begin(struct save_files **ret, const struct save_files_setup *setup)
{
	struct save_files *s = calloc(1, sizeof(*s));
	Kept__List *list = setup->list;
	int r;

	*ret = s;
	if (!s)
		return err_set(&setup->store->err, -ENOMEM, "out of memory");
	s->to = *setup;
	s->shelf = (struct checkpoint_file){.fd = -1, .is_shelf = true};
	s->thaw_at_ms = clock_ms() + FROZEN_MS;
	list->series = strdup(setup->series->name);
	list->has_secret = true;
	list->secret = (ProtobufCBinaryData){KEPT_SECRET_SIZE, malloc(KEY_SIZE)};
	if (!list->series || !list->secret.data ||
	    key_derive(setup->series->keys.home, "file sums", list->secret.data) < 0)
		return err_set(&setup->store->err, -ENOMEM, "out of memory");
	r = store_as_user(setup->store, open_files, s);
	for (size_t i = 0; r == 0 && i < s->count; i++)
		if (s->files[i].fd >= 0 &&
		    (setup->store->request->parking || !can_wait_for_thaw(s, s->files[i].file)))
			r = copy_file(s, &s->files[i], setup->file);
	s->thaw_at_ms = 0;
	return r;
}

static void describe_left_out(const struct save_files *s, struct err *warning)
{
	const bool has_more = s->left_out_count > 1 || s->to.list->is_cut_short;

	/* A guessed file may not be the job's, so it must not hide another warning. */
	if (s->left_out && !(s->left_out->uses & KEPT_GUESSED && s->to.list->n_warnings))
		err_set(warning, 0,
			"the checkpoint does not hold %.300s (%s)%s; a restore can neither put "
			"back "
			"nor roll back such a file",
			s->left_out->path, s->why_left_out, has_more ? " and further files" : "");
	else if (has_more)
		err_set(warning, 0,
			"the job has more files than a checkpoint can hold; a restore can put back "
			"or roll back only some of them");
	if (s->to.list->n_warnings) {
		const struct err of_files = *warning;

		err_set(warning, 0, "%s%s%s", s->to.list->warnings[0], *of_files.text ? "; " : "",
			of_files.text);
	}
}

int save_files_finish(struct save_files *s)
{
	struct store *store = s->to.store;
	int r = 0;

	if (store->request->keep)
		use_old_shelves(s);
	for (struct candidate *c = s->files; r == 0 && c < s->files + s->count; c++) {
		if (c->fd < 0)
			continue;
		if (store->request->keep && c->file->size)
			r = copy_to_shelf(s, c);
		else
			r = copy_file(s, c, s->to.file);
	}
	if (r == 0 && s->shelf.fd >= 0)
		r = checkpoint_file_finish(&s->shelf, &store->err);
	describe_left_out(s, &store->warning);
	return r < 0 ? r : checkpoint_file_write_list(s->to.file, s->to.list, &store->err);
}

int save_files_publish(struct save_files *s)
{
	if (s->shelf.fd < 0)
		return 0;
	return series_publish_shelf(s->to.series, s->to.shelf_name, series_shelf_id(&s->shelf),
				    &s->to.store->err);
}

void save_files_free(struct save_files *s)
{
	if (!s)
		return;
	for (size_t i = 0; i < s->count; i++)
		fd_close(s->files[i].fd);
	checkpoint_file_done(&s->shelf);
	free(s->files);
	free(s);
}
