/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Receives the image stream (transfer.h) in the destination's worker: writes image files and passes
 * pages to the page store. All input is untrusted and is checked before use.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <xxhash.h>

#include "ckpt/criu/image_directory.h"
#include "ckpt/transfer/codec.h"
#include "ckpt/transfer/page_store.h"
#include "ckpt/transfer/transfer.h"
#include "common/array.h"
#include "common/fd.h"
#include "common/pack.h"

#define BUF_SIZE (256u << 10)
#define PROGRESS_STEP (64u << 20)

struct file {
	char name[IMAGE_NAME_MAX];
	uint64_t size;
	XXH3_state_t *hash; /* NULL once the file has ended */
};

struct blob {
	uint8_t *data; /* NULL until the frame has arrived */
	size_t len;
};

struct xfer_receiver {
	struct stream *s;
	int dir;
	uint64_t max_bytes, bytes;
	bool complete;
	struct file *files;
	uint32_t count, ended;
	size_t size;
	int fd;         /* the most recently written file */
	uint32_t fd_id; /* its id */
	uint8_t head[XFER_HEADER];
	size_t head_len; /* bytes of the header read so far */
	struct xfer_head h;
	size_t left;  /* bytes of the body still to come */
	uint8_t *buf; /* the body, or a part of it for DATA */
	size_t buf_size, buf_len;
	struct blob blobs[_XFER_KIND_MAX]; /* of STATE, EXTRA, NEED and MAPPED */
	uint8_t *batch;                    /* the expanded body of a PACKED frame */
	struct page_store *pages;
	uint64_t reported_bytes; /* bytes of pages at the last XFER_GOT_PROGRESS */
};

int xfer_receiver_new(struct xfer_receiver **ret, struct stream *s, int dir, uint64_t max_bytes,
		      struct page_store *pages)
{
	struct xfer_receiver *x = calloc(1, sizeof(*x));

	if (!x)
		return -ENOMEM;
	x->s = s;
	x->dir = dir;
	x->max_bytes = max_bytes;
	x->pages = pages;
	x->fd = -1;
	x->buf_size = BUF_SIZE;
	x->buf = malloc(x->buf_size);
	if (!x->buf) {
		free(x);
		return -ENOMEM;
	}
	*ret = x;
	return 0;
}

struct xfer_receiver *xfer_receiver_free(struct xfer_receiver *x)
{
	if (!x)
		return NULL;
	for (uint32_t i = 0; i < x->count; i++)
		XXH3_freeState(x->files[i].hash);
	free(x->files);
	fd_close(x->fd);
	for (size_t i = 0; i < ARRAY_SIZE(x->blobs); i++)
		free(x->blobs[i].data);
	free(x->batch);
	free(x->buf);
	free(x);
	return NULL;
}

uint64_t xfer_receiver_bytes(const struct xfer_receiver *x)
{
	return x->bytes;
}

const uint8_t *xfer_receiver_blob(const struct xfer_receiver *x, enum xfer_kind kind,
				  size_t *ret_len)
{
	*ret_len = x->blobs[kind].len;
	return x->blobs[kind].data;
}

uint64_t xfer_receiver_need(const struct xfer_receiver *x)
{
	return le_get64(x->blobs[XFER_NEED].data);
}

/* ------------------------------------------------------------------ bodies */

/* Keeps the body of a frame that may come only once. Returns @result or a negative errno. */
static int take_blob(struct xfer_receiver *x, int result)
{
	struct blob *b = &x->blobs[x->h.kind];

	if (b->data)
		return -EPROTO;
	b->data = malloc(x->buf_len + 1);
	if (!b->data)
		return -ENOMEM;
	memcpy(b->data, x->buf, x->buf_len);
	b->len = x->buf_len;
	return result;
}

static bool is_name_taken(const struct xfer_receiver *x, const char *name)
{
	return faccessat(x->dir, name, F_OK, AT_SYMLINK_NOFOLLOW) == 0;
}

static int take_file(struct xfer_receiver *x)
{
	struct file *f;
	int r;

	if (x->h.id != x->count || x->count == XFER_FILES_MAX)
		return -EPROTO;
	r = ARRAY_RESERVE(x->files, x->size, x->count + 1);
	if (r < 0)
		return r;
	f = &x->files[x->count];
	memset(f, 0, sizeof(*f));
	memcpy(f->name, x->buf, x->buf_len);
	if (strlen(f->name) != x->buf_len || !images_is_image_name(f->name) ||
	    is_name_taken(x, f->name))
		return -EPROTO;
	f->hash = XXH3_createState();
	if (!f->hash)
		return -ENOMEM;
	XXH3_64bits_reset(f->hash);
	x->count++;
	fd_close(x->fd);
	x->fd_id = x->h.id;
	x->fd = openat(x->dir, f->name, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);
	return x->fd < 0 ? -errno : 0;
}

static struct file *find_unfinished_file(struct xfer_receiver *x)
{
	struct file *f;

	if (x->h.id >= x->count)
		return NULL;
	f = &x->files[x->h.id];
	return f->hash ? f : NULL;
}

static int select_file(struct xfer_receiver *x, const struct file *f)
{
	if (x->fd >= 0 && x->fd_id == x->h.id)
		return 0;
	fd_close(x->fd);
	x->fd_id = x->h.id;
	x->fd = openat(x->dir, f->name, O_WRONLY | O_NOFOLLOW | O_CLOEXEC);
	return x->fd < 0 ? -errno : 0;
}

static int take_data(struct xfer_receiver *x)
{
	struct file *f = find_unfinished_file(x);
	int r;

	if (!f)
		return -EPROTO;
	/* Images and stored pages count against the same limit. */
	if (x->buf_len > x->max_bytes - x->bytes ||
	    (x->pages && page_store_used(x->pages) + x->buf_len > x->max_bytes))
		return -ENOSPC;
	r = select_file(x, f);
	if (r < 0)
		return r;
	XXH3_64bits_update(f->hash, x->buf, x->buf_len);
	r = fd_pwrite_full(x->fd, x->buf, x->buf_len, f->size);
	if (r < 0)
		return r;
	f->size += x->buf_len;
	x->bytes += x->buf_len;
	return 0;
}

static int take_end(struct xfer_receiver *x)
{
	struct file *f = find_unfinished_file(x);

	if (!f)
		return -EPROTO;
	if (le_get64(x->buf) != f->size || le_get64(x->buf + 8) != XXH3_64bits_digest(f->hash))
		return -EBADMSG;
	XXH3_freeState(f->hash);
	f->hash = NULL;
	x->ended++;
	return 0;
}

static int take_done(struct xfer_receiver *x)
{
	if (!x->blobs[XFER_STATE].data || !x->blobs[XFER_EXTRA].data || x->ended != x->count)
		return -EPROTO;
	if (le_get64(x->buf) != x->count || le_get64(x->buf + 8) != x->bytes)
		return -EBADMSG;
	x->complete = true;
	return XFER_GOT_ALL;
}

/*
 * Returns XFER_GOT_PROGRESS after every PROGRESS_STEP bytes of pages. Otherwise a fast source could
 * keep the caller from reporting progress for a long time.
 */
static int note_progress(struct xfer_receiver *x)
{
	const uint64_t bytes = page_store_bytes(x->pages);

	if (bytes - x->reported_bytes < PROGRESS_STEP)
		return 0;
	x->reported_bytes = bytes;
	return XFER_GOT_PROGRESS;
}

static int take_memory(struct xfer_receiver *x, const struct xfer_head *h, const uint8_t *body)
{
	if (!x->pages)
		return -EPROTO;
	if (h->kind == XFER_PAGES)
		return page_store_put(x->pages, body, h->len);
	if (h->kind == XFER_REPEAT)
		return page_store_repeat(x->pages, body, h->len);
	return h->kind == XFER_MAP ? page_store_map(x->pages, body, h->len) : -EPROTO;
}

static int take_packed(struct xfer_receiver *x)
{
	struct xfer_head h;
	ssize_t len;
	int r = 0;

	if (!x->batch)
		x->batch = malloc(XFER_BATCH_MAX);
	if (!x->batch)
		return -ENOMEM;
	len = codec_expand(x->h.id, x->buf, x->buf_len, x->batch, XFER_BATCH_MAX);
	if (len <= 0)
		return -EPROTO;
	for (ssize_t at = 0; r == 0 && at < len; at += XFER_HEADER + h.len) {
		if (len - at < XFER_HEADER || xfer_head_unpack(x->batch + at, &h) < 0 ||
		    h.len > len - at - XFER_HEADER)
			return -EPROTO;
		r = take_memory(x, &h, x->batch + at + XFER_HEADER);
	}
	return r;
}

static int take_body(struct xfer_receiver *x)
{
	int r;

	if (x->complete)
		return -EPROTO;
	switch (x->h.kind) {
	case XFER_STATE:
		return take_blob(x, XFER_GOT_STATE);
	case XFER_EXTRA:
		return take_blob(x, 0);
	case XFER_FILE:
		return take_file(x);
	case XFER_DATA:
		return take_data(x);
	case XFER_END:
		return take_end(x);
	case XFER_DONE:
		return take_done(x);
	case XFER_NEED:
		return take_blob(x, XFER_GOT_NEED);
	case XFER_MAPPED:
		return take_blob(x, XFER_GOT_MAPPED);
	case XFER_PAGES:
	case XFER_REPEAT:
	case XFER_MAP:
		r = take_memory(x, &x->h, x->buf);
		return r < 0 ? r : note_progress(x);
	case XFER_PACKED:
		r = take_packed(x);
		return r < 0 ? r : note_progress(x);
	case XFER_SHARED:
		return x->pages ? page_store_announce(x->pages, x->h.id, x->buf, x->buf_len)
				: -EPROTO;
	case XFER_SYNC:
		return x->blobs[XFER_STATE].data ? -EPROTO : XFER_GOT_SYNC;
	case XFER_FAIL:
		return -ECANCELED;
	case XFER_OK:
	case _XFER_KIND_MAX:
	default:
		return -EPROTO;
	}
}

/* ------------------------------------------------------------------ frames */

static int start_body(struct xfer_receiver *x)
{
	int r;

	r = xfer_head_unpack(x->head, &x->h);
	if (r < 0)
		return r;
	x->left = x->h.len;
	x->buf_len = 0;
	return x->h.kind == XFER_DATA ? 0 : ARRAY_RESERVE(x->buf, x->buf_size, x->h.len);
}

/*
 * Reads and handles one frame, or one part of a DATA frame. Returns 0 if the stream would block, 1
 * to continue, XFER_GOT_* + 1, or a negative errno.
 */
static int receive_frame(struct xfer_receiver *x)
{
	size_t want;
	int r;

	if (x->head_len < XFER_HEADER) {
		r = xfer_read(x->s, x->head, XFER_HEADER, &x->head_len);
		if (r <= 0)
			return r;
		r = start_body(x);
		if (r < 0)
			return r;
	}
	want = x->left < x->buf_size ? x->left : x->buf_size;
	r = xfer_read(x->s, x->buf, want, &x->buf_len);
	if (r <= 0)
		return r;
	x->left -= want;
	if (!x->left)
		x->head_len = 0;
	r = take_body(x);
	x->buf_len = 0;
	return r < 0 ? r : r + 1;
}

int xfer_receiver_pump(struct xfer_receiver *x, struct err *e)
{
	int r;

	do
		r = receive_frame(x);
	while (r == 1);
	if (r >= 0)
		return r ? r - 1 : 0;
	switch (r) {
	case -ENOSPC:
		return err_because(e, r, CAUSE_NO_MEMORY, IMAGES_NO_MEMORY);
	case -EBADMSG:
		return err_set(e, r, "The job's images arrived damaged.");
	case -ECANCELED:
		return err_because(e, r, x->h.id, "%.*s", (int)x->h.len, (const char *)x->buf);
	case -EPROTO:
		return err_set(e, r, "The source sent an invalid image stream.");
	default:
		return err_sys(e, r, "The image connection broke");
	}
}
