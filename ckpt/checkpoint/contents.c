/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the record of a piece, and checks it against the list; see contents.h. */
#include "ckpt/checkpoint/contents.h"

#include <stdlib.h>

#include "ckpt/kept/plan.h"

struct contents {
	const struct series *series;
	struct checkpoint_file *file, base, shelf;
};

struct contents *contents_new(const struct series *series, struct checkpoint_file *file)
{
	struct contents *c = malloc(sizeof(*c));

	if (c)
		*c = (struct contents){series, file, CHECKPOINT_FILE_NULL, CHECKPOINT_FILE_NULL};
	return c;
}

void contents_freep(struct contents **c)
{
	if (!*c)
		return;
	checkpoint_file_done(&(*c)->base);
	checkpoint_file_done(&(*c)->shelf);
	free(*c);
}

static int open_holder(struct contents *c, const Kept__List *list, const Kept__File *f,
		       size_t piece, struct checkpoint_file **ret, struct err *e)
{
	const struct series *s = c->series;
	int r = 0;

	*ret = c->file;
	if (f->shelf) {
		*ret = &c->shelf;
		r = series_open_shelf(
			&(struct series){.dir = s->dir, .name = list->series, .keys = s->keys},
			f->shelf, &c->shelf, e);
	} else if (f->pieces[piece] & PIECE_IN_BASE) {
		*ret = &c->base;
		if (c->base.fd < 0)
			r = checkpoint_file_open_base(&c->base, s->dir, c->file, s->keys, e);
		if (r < 0)
			checkpoint_file_done(&c->base);
	}
	return r;
}

int contents_read(struct contents *c, const Kept__List *list, const Kept__File *f, size_t piece,
		  const uint8_t **ret, struct err *e)
{
	const uint64_t offset = f->pieces[piece] & ~PIECE_IN_BASE;
	struct checkpoint_file *holder;
	struct record record;
	int r;

	*ret = NULL;
	if (!offset)
		return 0;
	r = open_holder(c, list, f, piece, &holder, e);
	if (r == 0)
		r = checkpoint_file_read_at(holder, offset, &record, e);
	if (r != 0)
		return r;
	if (record.kind != RECORD_PIECE || record.len != kept_piece_bytes(f, piece) ||
	    !kept_has_sum(f, piece, kept_sum_of(list, record.body, record.len)))
		return checkpoint_damaged(holder->name, e);
	*ret = record.body;
	return 0;
}

int contents_check(struct contents *c, const Kept__List *list, struct err *e)
{
	for (size_t i = 0; i < list->n_files; i++) {
		const Kept__File *f = list->files[i];

		if (f->action != KEPT_PUT_BACK && f->action != KEPT_ROLL_BACK &&
		    f->action != KEPT_COPY)
			continue;
		for (size_t k = 0; k < f->n_pieces; k++) {
			const uint8_t *data;
			const int r = contents_read(c, list, f, k, &data, e);

			if (r < 0)
				return err_wrap(e, r, "cannot read the saved %s", f->path);
		}
	}
	return 0;
}
