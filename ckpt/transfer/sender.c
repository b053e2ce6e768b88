/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Sends the image stream (transfer.h) from the source's worker. Follows the page images while criu
 * writes them, and frees the parts that are sent. Also asks the destination to reserve memory, and
 * reads its replies.
 */
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <utlist.h>
#include <xxhash.h>

#include "ckpt/criu/image_directory.h"
#include "ckpt/transfer/transfer.h"
#include "common/array.h"
#include "common/fd.h"
#include "common/pack.h"

#define OUT_SIZE (256u << 10)   /* a multiple of a TLS record */
#define SMALL_MAX 4096          /* the buffer is sent when it has less room than this */
#define PUNCH_STEP (512u << 10) /* less than the page image of most processes */
#define PAGE_IMAGE "pages-%u.img"
#define NO_FILE UINT32_MAX

struct file {
	char name[IMAGE_NAME_MAX];
	int fd; /* open while the file is being sent */
	uint64_t sent;
	uint64_t punched; /* the file is freed up to this offset */
	bool announced, ended;
	XXH3_state_t *hash; /* exists between FILE and END */
};

struct blob {
	struct blob *next;
	enum xfer_kind kind;
	size_t len;
	uint8_t data[];
};

struct xfer_sender {
	struct stream *s;
	int dir;
	bool finishing, done_queued;
	struct blob *blobs;
	struct file *files;
	uint32_t count;
	size_t size;
	uint32_t page_images; /* number that xfer_sender_scan() has found */
	uint32_t newest, shm; /* indexes of the files that still grow; shm may be NO_FILE */
	uint32_t first;       /* page images before this index have nothing to send now */
	uint64_t bytes;
	uint8_t *out; /* frames that are being written */
	size_t out_size, out_len, out_pos;
	uint8_t in[XFER_HEADER + ERR_MAX];
	size_t in_len;
};

int xfer_sender_new(struct xfer_sender **ret, struct stream *s, int dir)
{
	struct xfer_sender *x = calloc(1, sizeof(*x));

	if (!x)
		return -ENOMEM;
	x->s = s;
	x->dir = dir;
	x->shm = NO_FILE;
	x->out_size = OUT_SIZE;
	x->out = malloc(x->out_size);
	if (!x->out) {
		free(x);
		return -ENOMEM;
	}
	*ret = x;
	return 0;
}

static void file_done(struct file *f)
{
	f->fd = fd_close(f->fd);
	XXH3_freeState(f->hash);
	f->hash = NULL;
}

struct xfer_sender *xfer_sender_free(struct xfer_sender *x)
{
	if (!x)
		return NULL;
	for (uint32_t i = 0; i < x->count; i++)
		file_done(&x->files[i]);
	for (struct blob *b; (b = x->blobs);) {
		x->blobs = b->next;
		free(b);
	}
	free(x->files);
	free(x->out);
	free(x);
	return NULL;
}

int xfer_sender_blob(struct xfer_sender *x, enum xfer_kind kind, const void *data, size_t len)
{
	struct blob *b = malloc(sizeof(*b) + len);

	if (!b)
		return -ENOMEM;
	b->kind = kind;
	b->len = len;
	if (len)
		memcpy(b->data, data, len);
	LL_APPEND(x->blobs, b);
	return 0;
}

uint64_t xfer_sender_bytes(const struct xfer_sender *x)
{
	return x->bytes;
}

/* ------------------------------------------------------------------ finding files */

static int add_file(struct xfer_sender *x, const char *name)
{
	struct file f = {.fd = -1};

	if (x->count == XFER_FILES_MAX)
		return -E2BIG;
	snprintf(f.name, sizeof(f.name), "%s", name);
	return ARRAY_APPEND(x->files, x->size, x->count, f);
}

/* Returns 1 if the file exists and was added, 0 if it does not exist yet, or a negative errno. */
static int add_if_begun(struct xfer_sender *x, const char *name)
{
	int r;

	if (faccessat(x->dir, name, F_OK, AT_SYMLINK_NOFOLLOW) < 0)
		return 0;
	r = add_file(x, name);
	return r < 0 ? r : 1;
}

/* criu numbers page images from 1, so probing the next name avoids reading the whole directory. */
int xfer_sender_scan(struct xfer_sender *x)
{
	char name[IMAGE_NAME_MAX];
	int r = 0;

	if (x->finishing)
		return 0;
	if (x->shm == NO_FILE && (r = add_if_begun(x, SHM_IMAGE)) > 0)
		x->shm = x->count - 1;
	while (r >= 0) {
		snprintf(name, sizeof(name), PAGE_IMAGE, x->page_images + 1);
		r = add_if_begun(x, name);
		if (r <= 0)
			break;
		x->page_images++;
		x->newest = x->count - 1;
	}
	return r;
}

static int add_remaining_file(void *arg, const char *name)
{
	struct xfer_sender *x = arg;
	unsigned int number;

	if (sscanf(name, PAGE_IMAGE, &number) == 1 && number >= 1 && number <= x->page_images)
		return 0;
	return x->shm != NO_FILE && strcmp(name, SHM_IMAGE) == 0 ? 0 : add_file(x, name);
}

int xfer_sender_finish(struct xfer_sender *x)
{
	x->finishing = true;
	x->first = 0;
	return images_each(x->dir, add_remaining_file, x);
}

/* ------------------------------------------------------------------ frames */

/*
 * Returns where the caller must build the next frame's body, after the space for its header. Frames
 * accumulate in x->out so that small ones are sent together.
 */
static uint8_t *frame_body(struct xfer_sender *x)
{
	return x->out + x->out_len + XFER_HEADER;
}

static void put_frame(struct xfer_sender *x, enum xfer_kind kind, uint32_t id, size_t len)
{
	struct xfer_head h = {.kind = kind, .id = id, .len = (uint32_t)len};

	xfer_head_pack(&h, x->out + x->out_len);
	x->out_len += XFER_HEADER + len;
}

static void put_pair(struct xfer_sender *x, enum xfer_kind kind, uint32_t id, uint64_t a,
		     uint64_t b)
{
	le_put(frame_body(x), a, 8);
	le_put(frame_body(x) + 8, b, 8);
	put_frame(x, kind, id, 16);
}

static int next_blob(struct xfer_sender *x)
{
	struct blob *b = x->blobs;

	if (ARRAY_RESERVE(x->out, x->out_size, x->out_len + XFER_HEADER + b->len) < 0)
		return -ENOMEM;
	memcpy(frame_body(x), b->data, b->len);
	put_frame(x, b->kind, 0, b->len);
	x->blobs = b->next;
	free(b);
	return 1;
}

static int announce_file(struct xfer_sender *x, uint32_t id)
{
	struct file *f = &x->files[id];
	size_t len = strlen(f->name);

	f->fd = openat(x->dir, f->name, O_RDWR | O_NOFOLLOW | O_CLOEXEC);
	if (f->fd < 0)
		return -errno;
	f->hash = XXH3_createState();
	if (!f->hash || XXH3_64bits_reset(f->hash) != XXH_OK)
		return -ENOMEM;
	memcpy(frame_body(x), f->name, len);
	put_frame(x, XFER_FILE, id, len);
	f->announced = true;
	return 1;
}

/*
 * Frees the sent part of a file, so that images do not take memory at both ends. Those of threads
 * stay for late_signals_check().
 */
static void free_sent_part(struct file *f)
{
	if (f->sent - f->punched < PUNCH_STEP || strncmp(f->name, "core-", strlen("core-")) == 0)
		return;
	fallocate(f->fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, (off_t)f->punched,
		  (off_t)(f->sent - f->punched));
	f->punched = f->sent;
}

/*
 * Adds the file's next DATA frame, or its END. Returns 1 if it added a frame, 0 if the file has no
 * new data, or a negative errno.
 */
static int next_data(struct xfer_sender *x, uint32_t id)
{
	struct file *f = &x->files[id];
	size_t room = OUT_SIZE - x->out_len - XFER_HEADER;
	ssize_t n;

	n = pread(f->fd, frame_body(x), room, (off_t)f->sent);
	if (n < 0)
		return -errno;
	if (n > 0) {
		XXH3_64bits_update(f->hash, frame_body(x), (size_t)n);
		f->sent += (uint64_t)n;
		x->bytes += (uint64_t)n;
		free_sent_part(f);
		put_frame(x, XFER_DATA, id, (size_t)n);
		return 1;
	}
	if (!x->finishing)
		return 0;
	put_pair(x, XFER_END, id, f->sent, XXH3_64bits_digest(f->hash));
	f->ended = true;
	file_done(f);
	return 1;
}

static int next_of_file(struct xfer_sender *x, uint32_t id)
{
	if (x->files[id].ended)
		return 0;
	return x->files[id].announced ? next_data(x, id) : announce_file(x, id);
}

/*
 * Returns 1 if it added a frame to x->out, 0 if there is nothing to send now, or a negative errno.
 */
static int next_frame(struct xfer_sender *x)
{
	int r;

	if (x->blobs)
		return next_blob(x);
	/* criu writes page images one after the other. The final pass does not rely on that. */
	for (; x->first < x->count; x->first++) {
		r = next_of_file(x, x->first);
		if (r)
			return r;
		if (!x->finishing && x->first == x->newest)
			break;
	}
	if (!x->finishing)
		return x->shm == NO_FILE ? 0 : next_of_file(x, x->shm);
	if (x->done_queued)
		return 0;
	put_pair(x, XFER_DONE, 0, x->count, x->bytes);
	x->done_queued = true;
	return 1;
}

bool xfer_sender_wants_write(const struct xfer_sender *x)
{
	return x->out_pos < x->out_len;
}

static int fill_buffer(struct xfer_sender *x)
{
	int r;

	x->out_pos = x->out_len = 0;
	do
		r = next_frame(x);
	while (r > 0 && x->out_len + SMALL_MAX < OUT_SIZE);
	return r < 0 ? r : 0;
}

int xfer_sender_pump(struct xfer_sender *x)
{
	ssize_t n;
	int r;

	for (;;) {
		if (x->out_pos == x->out_len) {
			r = fill_buffer(x);
			if (r < 0)
				return r;
			if (!x->out_len)
				return x->done_queued;
		}
		n = stream_write(x->s, x->out + x->out_pos, x->out_len - x->out_pos);
		if (n == -EAGAIN)
			return 0;
		if (n < 0)
			return (int)n;
		x->out_pos += (size_t)n;
	}
}

int xfer_sender_fail(struct xfer_sender *x, const struct err *why, int timeout_ms)
{
	int r;

	/* Finish the partly written frames first. */
	r = stream_write_full(x->s, x->out + x->out_pos, x->out_len - x->out_pos, timeout_ms);
	x->out_pos = x->out_len;
	return r < 0 ? r : xfer_write_end(x->s, why, timeout_ms);
}

/* ------------------------------------------------------------------ the answer */

int xfer_sender_answer(struct xfer_sender *x, struct err *e)
{
	struct xfer_head h;
	int r;

	r = xfer_read(x->s, x->in, XFER_HEADER, &x->in_len);
	if (r <= 0)
		return r < 0 ? err_sys(e, r, "The other node closed the image connection") : 0;
	r = xfer_head_unpack(x->in, &h);
	if (r < 0 || (h.kind != XFER_OK && h.kind != XFER_FAIL))
		return err_set(e, -EPROTO,
			       "The other node sent an invalid reply on the image connection.");
	r = xfer_read(x->s, x->in, XFER_HEADER + h.len, &x->in_len);
	if (r <= 0)
		return r < 0 ? err_sys(e, r, "The other node closed the image connection") : 0;
	if (h.kind == XFER_OK)
		return x->done_queued ? 1
				      : err_set(e, -EPROTO,
						"The other node confirmed the images before all "
						"were sent.");
	return err_because(e, -EREMOTEIO, h.id, "%.*s", (int)h.len,
			   (const char *)x->in + XFER_HEADER);
}

/* Sends a frame and waits for the reply. @what begins the message if the connection fails. */
static int ask_receiver(struct stream *s, const struct xfer_head *h, const void *body,
			int timeout_ms, const char *what, struct err *e)
{
	struct xfer_sender x = {.s = s, .done_queued = true}; /* makes OK a valid reply */
	uint8_t head[XFER_HEADER];
	int r;

	xfer_head_pack(h, head);
	r = stream_write_full(s, head, sizeof(head), timeout_ms);
	if (r == 0)
		r = stream_write_full(s, body, h->len, timeout_ms);
	if (r < 0)
		return err_sys(e, r, "%s", what);
	while ((r = xfer_sender_answer(&x, e)) == 0) {
		if (fd_wait(stream_fd(s), POLLIN, timeout_ms) == -ETIMEDOUT)
			return err_sys(e, -ETIMEDOUT, "%s", what);
	}
	return r < 0 ? r : 0;
}

int xfer_ask_memory(struct stream *s, uint64_t bytes, int timeout_ms, struct err *e)
{
	const struct xfer_head h = {.kind = XFER_NEED, .len = sizeof(bytes)};

	bytes = htole64(bytes);
	return ask_receiver(s, &h, &bytes, timeout_ms, "Cannot ask the other node for memory", e);
}

int xfer_ask_mapped(struct stream *s, const void *list, size_t len, int timeout_ms, struct err *e)
{
	const struct xfer_head h = {.kind = XFER_MAPPED, .len = (uint32_t)len};

	return ask_receiver(s, &h, list, timeout_ms,
			    "Cannot ask the other node to fetch the job's programs", e);
}

int xfer_ask_sync(struct stream *s, int timeout_ms, struct err *e)
{
	return ask_receiver(s, &(struct xfer_head){.kind = XFER_SYNC}, "", timeout_ms,
			    "the other node has not confirmed the job's memory", e);
}
