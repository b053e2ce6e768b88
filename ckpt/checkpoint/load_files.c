/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Plans, puts back, and adds the images of ckpt/kept/outcome.h to the stream; see load_files.h. */
#include "ckpt/checkpoint/load_files.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>
#define XXH_STATIC_LINKING_ONLY
#include <xxhash.h>

#include "ckpt/checkpoint/contents.h"
#include "ckpt/checkpoint/holder.h"
#include "ckpt/checkpoint/preview.h"
#include "ckpt/criu/image_directory.h"
#include "ckpt/kept/outcome.h"
#include "ckpt/kept/put_back.h"
#include "ckpt/kept/renamed.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/net/message.h"
#include "common/pack.h"

#define PULSE_MS TEST_NUMBER("store/pulse-ms", 1000)
#define UNDO_SECONDS 2

struct image {
	XXH3_state_t hash;
	uint64_t bytes;
	uint32_t id;
};

struct loading {
	struct image list_image;
	struct store *store;
	const Mosix__CheckpointHead *head;
	struct kept_restore restore;
	Kept__List *held; /* the answer of a parked job's holder, while it is being judged */
	struct contents *contents;
	uint64_t image_count, image_bytes; /* of the whole stream */
	int64_t pulse_at_ms;
	int stream_error; /* the first; later frames are dropped */
};

/* ------------------------------------------------------------------ images */

static void send_frame(struct loading *l, enum xfer_kind kind, uint32_t id, const void *body,
		       size_t len)
{
	uint8_t head[XFER_HEADER];

	xfer_head_pack(&(struct xfer_head){kind, id, (uint32_t)len}, head);
	if (!l->stream_error)
		l->stream_error = stream_write_full(l->store->worker, head, sizeof(head), -1);
	if (!l->stream_error)
		l->stream_error = stream_write_full(l->store->worker, body, len, -1);
}

static void send_pair(struct loading *l, enum xfer_kind kind, uint32_t id, uint64_t a, uint64_t b)
{
	uint8_t body[16];

	le_put(body, a, 8);
	le_put(body + 8, b, 8);
	send_frame(l, kind, id, body, sizeof(body));
}

static void begin_image(struct loading *l, struct image *image, const char *name)
{
	*image = (struct image){.id = (uint32_t)l->image_count++};
	XXH3_64bits_reset(&image->hash);
	send_frame(l, XFER_FILE, image->id, name, strlen(name));
}

static void send_data(struct loading *l, struct image *image, const uint8_t *data, size_t len)
{
	XXH3_64bits_update(&image->hash, data, len);
	image->bytes += len;
	l->image_bytes += len;
	for (size_t at = 0; at < len; at += XFER_DATA_MAX)
		send_frame(l, XFER_DATA, image->id, data + at, MIN(len - at, XFER_DATA_MAX));
}

static void end_image(struct loading *l, const struct image *image)
{
	send_pair(l, XFER_END, image->id, image->bytes, XXH3_64bits_digest(&image->hash));
}

/* Keeps the worker waiting. These bytes set List.init, which the list behind them sets again. */
static int pulse(void *arg)
{
	static const uint8_t field[] = {3 << 3, 0};
	struct loading *l = arg;

	if (clock_ms() >= l->pulse_at_ms) {
		l->pulse_at_ms = clock_ms() + PULSE_MS;
		send_data(l, &l->list_image, field, sizeof(field));
	}
	return l->stream_error;
}

static int read_piece(void *arg, const Kept__File *f, size_t piece, const uint8_t **ret,
		      struct err *e)
{
	const struct loading *l = arg;

	return contents_read(l->contents, l->restore.list, f, piece, ret, e);
}

static int send_copy(struct loading *l, size_t index)
{
	static uint8_t zeroes[KEPT_PIECE];
	const Kept__File *f = l->restore.list->files[index];
	char name[IMAGE_NAME_MAX];
	struct image image;

	snprintf(name, sizeof(name), KEPT_COPY_IMAGE, index);
	begin_image(l, &image, name);
	for (size_t i = 0; !l->stream_error && i < f->n_pieces; i++) {
		const uint8_t *data;
		const int r = read_piece(l, f, i, &data, &l->store->err);

		if (r < 0)
			return err_wrap(&l->store->err, r, "cannot read the saved %s", f->path);
		send_data(l, &image, data ? data : zeroes, kept_piece_bytes(f, i));
	}
	end_image(l, &image);
	return 0;
}

/* An upgrade may have replaced many libraries, which get one line. */
static void turn_remarks_into_warnings(Kept__List *list)
{
	_cleanup_free_ char *of_program = NULL;
	bool has_more = false;

	for (size_t i = 0; i < list->n_files; i++) {
		Kept__File *f = list->files[i];
		_cleanup_free_ char *remark = steal_ptr(f->remark);

		if (!remark)
			continue;
		if (f->action != KEPT_COPY || !kept_is_program(f))
			kept_list_tell(list, f->action != KEPT_COPY, "%s", remark);
		else if (of_program)
			has_more = true;
		else
			of_program = steal_ptr(remark);
	}
	if (of_program)
		kept_list_warn(list, "%s%s", of_program,
			       has_more ? ", as for further programs or libraries" : "");
}

static int send_list(struct loading *l)
{
	_cleanup_free_ uint8_t *data = NULL;
	size_t len;

	turn_remarks_into_warnings(l->restore.list);
	if (msg_pack(&l->restore.list->base, &data, &len) < 0)
		return err_set(&l->store->err, -ENOMEM, "out of memory");
	send_data(l, &l->list_image, data, len);
	end_image(l, &l->list_image);
	send_pair(l, XFER_DONE, 0, l->image_count, l->image_bytes);
	return 0;
}

/* ------------------------------------------------------------------ a parked job */

/* The plan has looked only at the old name of an executable, and not at its mode. */
static bool is_spoilt(const struct loading *l, const Kept__File *held, const Kept__File *kept)
{
	struct stat st;
	_cleanup_fd_ int found =
		kept_look_up(l->restore.tree, held->new_path ? held->new_path : held->path, &st);

	if (found < 0)
		return false;
	return !S_ISREG(st.st_mode) || !(st.st_mode & S_IXUSR) ||
	       (held->new_path && kept_compare(&l->restore, kept, found, &st) != KEPT_SAME);
}

/* Decides between the file that the holder has, and the kept program of that name, if any. */
static int choose_source(struct loading *l, Kept__File *held)
{
	Kept__File *kept = kept_list_find(l->restore.list, held->path);
	const bool is_kept = kept && (kept->action == KEPT_USE || kept->action == KEPT_COPY ||
				      kept->action == KEPT_PUT_BACK);

	if (held->remark && !is_kept)
		return err_set(&l->store->err, -ESTALE, "%s", held->remark);
	/* Home's file in same_trees need not be the one that the job had on its node. */
	if (is_kept && held->uses & KEPT_OF_NODE)
		held->state = KEPT_UNREACHABLE;
	if (is_kept && kept->has_sums && held->uses & KEPT_EXECUTES && held->state == KEPT_SAME &&
	    is_spoilt(l, held, kept)) {
		held->state = KEPT_UNREACHABLE;
		kept->action = KEPT_COPY;
	}
	if (kept && renamed_has_new_name(held)) {
		kept->action = KEPT_SKIP;
		free(steal_ptr(kept->remark));
	}
	return 0;
}

static int choose_sources(void *arg)
{
	struct loading *l = arg;
	int r = 0;

	for (size_t i = 0; r == 0 && i < l->held->n_files; i++)
		r = choose_source(l, l->held->files[i]);
	return r;
}

static int send_new_names(struct loading *l, const struct series *series)
{
	_cleanup_(msg_freep) Kept__List *held = holder_ask(series, l->restore.list->holder);
	_cleanup_free_ uint8_t *data = NULL;
	struct image image;
	size_t len;
	int r;

	/* The files may still have their old names. */
	if (!held)
		return 0;
	l->held = held;
	r = store_as_user(l->store, choose_sources, l);
	l->held = NULL;
	if (r < 0)
		return r;
	if (msg_pack(&held->base, &data, &len) < 0)
		return err_set(&l->store->err, -ENOMEM, "out of memory");
	begin_image(l, &image, RENAMED_IMAGE);
	send_data(l, &image, data, len);
	end_image(l, &image);
	return 0;
}

/* ------------------------------------------------------------------ the restore */

static bool is_sole_author(void *arg, const struct packer *files)
{
	const struct loading *l = arg;

	return preview_is_sole_author(l->head, l->store->request, files);
}

static int make_plan(void *arg)
{
	struct loading *l = arg;
	const Kept__List *list = l->restore.list;
	const int r = kept_plan(&l->restore);

	if (r < 0)
		return err_sys(&l->store->err, r, "cannot compare the job's files");
	for (size_t i = 0; i < list->n_files; i++)
		if (list->files[i]->action == KEPT_REFUSE)
			return err_because(&l->store->err, -ESTALE, CAUSE_FILES, "%s",
					   list->files[i]->remark);
	return 0;
}

/* The job runs only after the worker's second OK, and a byte from the guest. */
static bool has_restore_failed(const struct loading *l)
{
	uint8_t answer[XFER_HEADER];
	struct xfer_head h;

	for (int i = 0; i < 2; i++)
		if (l->stream_error ||
		    stream_read_full(l->store->worker, answer, sizeof(answer), -1) < 0 ||
		    xfer_head_unpack(answer, &h) < 0 || h.kind != XFER_OK)
			return true;
	return stream_read_full(l->store->worker, answer, 1, -1) < 0;
}

/* Leaves a moment to take the changes back. Later on, another restore may rely on them. */
static void end_soon(int sig)
{
	alarm(UNDO_SECONDS);
}

static int change_files(void *arg)
{
	struct loading *l = arg;
	_cleanup_(put_back_freep) struct put_back *p = put_back_new(&l->restore, read_piece);
	int r;

	if (!p)
		return err_set(&l->store->err, -ENOMEM, "out of memory");
	signal(SIGTERM, end_soon);
	r = put_back_run(p, &l->store->err);
	if (r == 0)
		r = send_list(l);
	if (r < 0 || has_restore_failed(l))
		put_back_undo(p);
	return r;
}

/*
 * Nothing brings such a job home while it runs either. But only --lock lets a new job leave what
 * the saved one had there.
 */
static bool stays_away(const Mosix__JobSpec *spec, const Mosix__JobSpec *saved)
{
	return spec->lock || (saved->job == spec->job && !spec->automatic && spec->n_allowed &&
			      !array_has_id(spec->allowed, spec->n_allowed, spec->home));
}

int load_files(struct store *s, const struct series *series, struct checkpoint_file *file,
	       Kept__List *list, const uint8_t done[16])
{
	_cleanup_(contents_freep) struct contents *contents = contents_new(series, file);
	struct loading l = {
		.store = s,
		.head = file->head.fields,
		.contents = contents,
		.image_count = le_get64(done),
		.image_bytes = le_get64(done + 8),
	};
	int r;

	if (!contents)
		return err_set(&s->err, -ENOMEM, "out of memory");
	l.restore = (struct kept_restore){
		.list = list,
		.tree = s->tree_fd,
		.rolls_back = s->request->spec->roll_back,
		.overwrites = s->request->spec->overwrite,
		.original_runs = s->request->original_runs,
		.keeps_output = s->request->spec->same_output,
		.was_parked = s->request->parking != NULL,
		.has_booted = s->request->parking && s->request->parking->home_has_booted,
		.is_sole_author = is_sole_author,
		.pulse = pulse,
		.arg = &l,
	};
	list->has_stays_away = true;
	list->stays_away = stays_away(s->request->spec, file->head.fields->spec);
	begin_image(&l, &l.list_image, KEPT_LIST_IMAGE);
	/* The tracker must look at the job's directories before the restore changes them. */
	if (s->request->died_with_home)
		(void)is_sole_author(&l, &(struct packer){0});
	r = store_as_user(s, make_plan, &l);
	if (r == 0 && s->request->parking && list->holder)
		r = send_new_names(&l, series);
	for (size_t i = 0; r == 0 && i < list->n_files; i++)
		if (list->files[i]->action == KEPT_COPY)
			r = send_copy(&l, i);
	return r < 0 ? r : store_as_user(s, change_files, &l);
}
