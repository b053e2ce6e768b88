/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Writes and reads the records of a checkpoint file (see file.h). The reader authenticates a body
 * before it decompresses or uses it.
 */
#include "ckpt/checkpoint/file.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ckpt/transfer/codec.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/net/message.h"
#include "common/net/seal.h"
#include "common/pack.h"

#define COMPRESS_MIN 256u /* bytes; also keeps INDEX and END at a fixed size */

struct record_head {
	uint16_t kind, codec;
	uint32_t len;
};

#define END_SIZE (sizeof(struct record_head) + sizeof(uint64_t) + SEAL_TAG)

struct nonce {
	uint8_t bytes[SEAL_NONCE];
};

static struct nonce nonce_at(uint64_t offset)
{
	struct nonce n = {{0}};

	le_put(n.bytes, offset, sizeof(offset));
	return n;
}

static int prepare_records(struct checkpoint_file *f, const uint8_t user_key[KEY_SIZE],
			   struct err *e)
{
	char label[2 * CHECKPOINT_ID_SIZE + 2] = "";
	uint8_t key[KEY_SIZE];

	for (size_t i = 0; i < CHECKPOINT_ID_SIZE; i++)
		snprintf(label + 2 * i, 3, "%02x", f->head.fields->id.data[i]);
	/* A shelf has the head of the checkpoint that wrote it, but must not have its key. */
	if (f->is_shelf)
		label[sizeof(label) - 2] = 's';
	f->offset = f->head.bytes.len;
	for (size_t i = 0; i < 2; i++)
		f->buffers[i] = malloc(sizeof(struct record_head) + RECORD_MAX + SEAL_TAG);
	if (!f->buffers[0] || !f->buffers[1] || key_derive(user_key, label, key) < 0 ||
	    seal_new(&f->seal, key) < 0)
		return err_sys(e, -ENOMEM, "Cannot use %s", f->name);
	return 0;
}

void checkpoint_file_done(struct checkpoint_file *f)
{
	fd_close(f->fd);
	checkpoint_head_done(&f->head);
	seal_free(f->seal);
	free(f->buffers[0]);
	free(f->buffers[1]);
	*f = (struct checkpoint_file)CHECKPOINT_FILE_NULL;
}

/* ------------------------------------------------------------------ writing */

int checkpoint_file_write(struct checkpoint_file *f, enum record_kind kind, const void *body,
			  size_t len, struct err *e)
{
	const size_t packed =
		len < COMPRESS_MIN ? 0 : codec_compress(CODEC_ZSTD, body, len, f->buffers[0], len);
	const size_t stored = (packed ? packed : len) + SEAL_TAG;
	const struct record_head h = {htole16(kind), htole16(packed ? CODEC_ZSTD : CODEC_NONE),
				      htole32((uint32_t)stored)};
	int r;

	memcpy(f->buffers[1], &h, sizeof(h));
	r = seal_encrypt(f->seal, nonce_at(f->offset).bytes, &h, sizeof(h),
			 packed ? f->buffers[0] : body, stored - SEAL_TAG,
			 f->buffers[1] + sizeof(h));
	if (r == 0)
		r = fd_write_full(f->fd, f->buffers[1], sizeof(h) + stored);
	if (r < 0)
		return err_sys(e, r, "Cannot write %s", f->name);
	if (kind >= RECORD_SUMS && !f->sums_offset)
		f->sums_offset = f->offset;
	f->offset += sizeof(h) + stored;
	return 0;
}

static int write_base(struct checkpoint_file *f, const struct checkpoint_file *base, struct err *e)
{
	uint8_t body[CHECKPOINT_ID_SIZE + NAME_MAX];

	if (!base)
		return checkpoint_file_write(f, RECORD_BASE, "", 0, e);
	memcpy(body, base->head.fields->id.data, CHECKPOINT_ID_SIZE);
	memcpy(body + CHECKPOINT_ID_SIZE, base->name, strlen(base->name));
	return checkpoint_file_write(f, RECORD_BASE, body, CHECKPOINT_ID_SIZE + strlen(base->name),
				     e);
}

int checkpoint_file_create(struct checkpoint_file *f, int dir, const char *name,
			   const Mosix__CheckpointRequest *order,
			   const struct checkpoint_file *base, struct err *e)
{
	int r;

	/* Messages name the file that the user asked for, not the unfinished one. */
	snprintf(f->name, sizeof(f->name), "%s", basename(order->path));
	r = checkpoint_head_parse(&f->head, &order->head, name, e);
	if (r == 0)
		r = prepare_records(f, order->key.data, e);
	if (r < 0)
		return r;
	f->fd = openat(dir, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	r = f->fd < 0 ? -errno : fd_write_full(f->fd, order->head.data, order->head.len);
	return r < 0 ? err_sys(e, r, "Cannot write %s", order->path) : write_base(f, base, e);
}

int checkpoint_file_write_list(struct checkpoint_file *f, const Kept__List *list, struct err *e)
{
	_cleanup_free_ uint8_t *data = NULL;
	size_t len;

	if (msg_pack(&list->base, &data, &len) < 0 || len > RECORD_MAX)
		return err_sys(e, -ENOMEM, "Cannot write %s", f->name);
	f->list_offset = f->offset;
	return checkpoint_file_write(f, RECORD_LIST, data, len, e);
}

int checkpoint_file_finish(struct checkpoint_file *f, struct err *e)
{
	const uint64_t sums = htole64(f->sums_offset ? f->sums_offset : f->offset);
	const uint64_t list = htole64(f->list_offset);
	int r = 0;

	if (list)
		r = checkpoint_file_write(f, RECORD_INDEX, &list, sizeof(list), e);
	if (r == 0)
		r = checkpoint_file_write(f, RECORD_END, &sums, sizeof(sums), e);
	return r == 0 && fsync(f->fd) < 0 ? err_sys(e, -errno, "Cannot write %s", f->name) : r;
}

/* ------------------------------------------------------------------ reading */

static int read_exactly(const struct checkpoint_file *f, void *buf, size_t len, uint64_t offset,
			struct err *e)
{
	const ssize_t n = pread(f->fd, buf, len, (off_t)offset);

	if (n < 0)
		return err_sys(e, -errno, "Cannot read %s", f->name);
	return (size_t)n == len ? 0 : checkpoint_damaged(f->name, e);
}

int checkpoint_file_read(struct checkpoint_file *f, struct record *ret, struct err *e)
{
	struct record_head h;
	ssize_t expanded;
	size_t stored;
	int r = read_exactly(f, &h, sizeof(h), f->offset, e);

	*ret = (struct record){0};
	if (r < 0)
		return r;
	stored = le32toh(h.len);
	if (stored > RECORD_MAX + SEAL_TAG)
		return checkpoint_damaged(f->name, e);
	r = read_exactly(f, f->buffers[0], stored, f->offset + sizeof(h), e);
	if (r < 0)
		return r;
	if (seal_decrypt(f->seal, nonce_at(f->offset).bytes, &h, sizeof(h), f->buffers[0], stored,
			 f->buffers[1]) < 0)
		return checkpoint_damaged(f->name, e);
	f->offset += sizeof(h) + stored;
	*ret = (struct record){le16toh(h.kind), f->buffers[1], stored - SEAL_TAG};
	if (h.codec == CODEC_NONE)
		return 0;
	expanded = codec_expand(le16toh(h.codec), ret->body, ret->len, f->buffers[0], RECORD_MAX);
	if (expanded < 0)
		return checkpoint_damaged(f->name, e);
	*ret = (struct record){ret->kind, f->buffers[0], (size_t)expanded};
	return 0;
}

int checkpoint_file_read_at(struct checkpoint_file *f, uint64_t offset, struct record *ret,
			    struct err *e)
{
	const uint64_t next = f->offset;
	int r;

	f->offset = offset;
	r = checkpoint_file_read(f, ret, e);
	f->offset = next;
	return r;
}

int checkpoint_file_read_list(struct checkpoint_file *f, Kept__List **ret, struct err *e)
{
	struct record record;
	int r = checkpoint_file_read_at(f, f->sums_offset, &record, e);

	*ret = NULL;
	if (r < 0 || record.kind == RECORD_SUMS || record.kind == RECORD_END)
		return r;
	r = checkpoint_file_read_at(f, f->size - 2 * END_SIZE, &record, e);
	if (r == 0 && record.kind == RECORD_INDEX && record.len == sizeof(f->list_offset)) {
		f->list_offset = le_get64(record.body);
		r = checkpoint_file_read_at(f, f->list_offset, &record, e);
	}
	if (r < 0)
		return r;
	if (record.kind == RECORD_LIST)
		*ret = kept_list_unpack(record.body, record.len);
	return *ret ? 0 : checkpoint_damaged(f->name, e);
}

static int read_end(struct checkpoint_file *f, struct err *e)
{
	struct record end;
	int r;

	f->offset = f->size - END_SIZE; /* the file's head is longer than END */
	r = checkpoint_file_read(f, &end, e);
	if (r < 0)
		return r;
	if (end.kind != RECORD_END || end.len != sizeof(f->sums_offset))
		return checkpoint_damaged(f->name, e);
	f->sums_offset = le_get64(end.body);
	return 0;
}

static int read_base(struct checkpoint_file *f, struct err *e)
{
	struct record base;
	int r;

	f->offset = f->head.bytes.len;
	r = checkpoint_file_read(f, &base, e);
	if (r < 0)
		return r;
	if (base.kind != RECORD_BASE || base.len > CHECKPOINT_ID_SIZE + NAME_MAX)
		return checkpoint_damaged(f->name, e);
	if (base.len > CHECKPOINT_ID_SIZE) {
		memcpy(f->base_id, base.body, CHECKPOINT_ID_SIZE);
		memcpy(f->base_name, base.body + CHECKPOINT_ID_SIZE, base.len - CHECKPOINT_ID_SIZE);
	}
	return 0;
}

int checkpoint_file_open(struct checkpoint_file *f, int dir, const char *name,
			 const uint8_t key[KEY_SIZE], struct err *e)
{
	struct stat st;
	int r;

	snprintf(f->name, sizeof(f->name), "%s", name);
	f->fd = openat(dir, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
	if (f->fd < 0 || fstat(f->fd, &st) < 0)
		return err_sys(e, -errno, "Cannot open %s", name);
	f->size = (uint64_t)st.st_size;
	r = checkpoint_head_read(&f->head, f->fd, name, e);
	if (r == 0)
		r = checkpoint_head_verify(&f->head, key, name, e);
	if (r == 0)
		r = prepare_records(f, key, e);
	if (r == 0)
		r = read_end(f, e);
	return r < 0 ? r : read_base(f, e);
}

int checkpoint_file_open_base(struct checkpoint_file *base, int dir,
			      const struct checkpoint_file *f, const uint8_t key[KEY_SIZE],
			      struct err *e)
{
	int r = checkpoint_file_open(base, dir, f->base_name, key, e);

	if (r == 0 && memcmp(base->head.fields->id.data, f->base_id, CHECKPOINT_ID_SIZE) != 0)
		r = err_set(e, -ESTALE, "Another checkpoint has that name now");
	return r < 0 ? err_wrap(e, r, "%s holds only the changes since %s", f->name, f->base_name)
		     : 0;
}
