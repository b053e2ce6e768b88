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

#define PROOFS_SIZE ((size_t)PROOF_COUNT * SEAL_TAG)

struct nonce {
	uint8_t bytes[SEAL_NONCE];
};

static struct nonce nonce_at(uint64_t offset)
{
	struct nonce n = {{0}};

	le_put(n.bytes, offset, sizeof(offset));
	return n;
}

/* Returns the size in the file of a record whose sealed body has @stored bytes. */
static size_t record_size(const struct checkpoint_file *f, size_t stored)
{
	return sizeof(struct record_head) + stored + (f->head.is_portable ? PROOFS_SIZE : 0);
}

static size_t end_size(const struct checkpoint_file *f)
{
	return record_size(f, sizeof(uint64_t) + SEAL_TAG);
}

static bool make_seal(struct seal **ret, const struct checkpoint_file *f,
		      const uint8_t from[KEY_SIZE], const char *purpose)
{
	uint8_t key[KEY_SIZE];

	return checkpoint_derive_key(f->head.fields, from, purpose, key) == 0 &&
	       seal_new(ret, key) == 0;
}

/* A shelf has the head of the checkpoint that wrote it, but must not have its keys. */
static int prepare_records(struct checkpoint_file *f, struct checkpoint_keys keys, struct err *e)
{
	const char *proof = f->is_shelf ? "shelf proof" : "proof";
	uint8_t key[KEY_SIZE];
	const int r = checkpoint_head_verify(&f->head, keys, f->name, key, e);

	if (r < 0)
		return r;
	f->is_of_other_home = r == CHECKPOINT_OF_OTHER_HOME;
	f->offset = f->head.bytes.len;
	for (size_t i = 0; i < 2; i++)
		f->buffers[i] = malloc(record_size(f, RECORD_MAX + SEAL_TAG));
	if (!f->buffers[0] || !f->buffers[1] ||
	    !make_seal(&f->seal, f, key, f->is_shelf ? "s" : "") ||
	    !make_seal(&f->proofs[PROOF_HOME], f, keys.home, proof) ||
	    (keys.cluster && !make_seal(&f->proofs[PROOF_CLUSTER], f, keys.cluster, proof)))
		return err_sys(e, -ENOMEM, "Cannot use %s", f->name);
	return 0;
}

struct checkpoint_keys checkpoint_keys_of_order(const Mosix__CheckpointRequest *order)
{
	return (struct checkpoint_keys){order->key.data, order->cluster_key.len == KEY_SIZE
								 ? order->cluster_key.data
								 : NULL};
}

bool checkpoint_file_suits(const struct checkpoint_file *f, const Mosix__CheckpointRequest *order)
{
	const uint8_t *cluster = checkpoint_keys_of_order(order).cluster;
	uint8_t key[KEY_SIZE];

	return cluster ? checkpoint_head_unseal(&f->head, cluster, key) : !f->head.is_portable;
}

void checkpoint_file_done(struct checkpoint_file *f)
{
	fd_close(f->fd);
	checkpoint_head_done(&f->head);
	seal_free(f->seal);
	for (size_t i = 0; i < PROOF_COUNT; i++)
		seal_free(f->proofs[i]);
	free(f->buffers[0]);
	free(f->buffers[1]);
	*f = (struct checkpoint_file)CHECKPOINT_FILE_NULL;
}

/* ------------------------------------------------------------------ writing */

/* Appends the proofs to the @len bytes of @record. */
static int add_proofs(const struct checkpoint_file *f, uint8_t *record, size_t len)
{
	int r = f->proofs[PROOF_CLUSTER] ? 0 : -ENOKEY;

	for (size_t i = 0; r == 0 && i < PROOF_COUNT; i++, len += SEAL_TAG)
		r = seal_encrypt(f->proofs[i], nonce_at(f->offset).bytes, record, len, "", 0,
				 record + len);
	return r;
}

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
	if (r == 0 && f->head.is_portable)
		r = add_proofs(f, f->buffers[1], sizeof(h) + stored);
	if (r == 0)
		r = fd_write_full(f->fd, f->buffers[1], record_size(f, stored));
	if (r < 0)
		return err_sys(e, r, "Cannot write %s", f->name);
	if (kind >= RECORD_SUMS && !f->sums_offset)
		f->sums_offset = f->offset;
	f->offset += record_size(f, stored);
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
		r = prepare_records(f, checkpoint_keys_of_order(order), e);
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

/* Checks the proof of whoever vouches for the head. The proofs follow the @len bytes of @record. */
static bool has_proof(const struct checkpoint_file *f, const uint8_t *record, size_t len)
{
	const size_t proof = f->is_of_other_home ? PROOF_CLUSTER : PROOF_HOME;
	uint8_t nothing[SEAL_TAG];

	len += proof * SEAL_TAG;
	return seal_decrypt(f->proofs[proof], nonce_at(f->offset).bytes, record, len, record + len,
			    SEAL_TAG, nothing) == 0;
}

int checkpoint_file_read(struct checkpoint_file *f, struct record *ret, struct err *e)
{
	struct record_head h;
	uint8_t *body = f->buffers[0] + sizeof(h);
	ssize_t expanded;
	size_t stored;
	int r = read_exactly(f, &h, sizeof(h), f->offset, e);

	*ret = (struct record){0};
	if (r < 0)
		return r;
	stored = le32toh(h.len);
	if (stored > RECORD_MAX + SEAL_TAG)
		return checkpoint_damaged(f->name, e);
	memcpy(f->buffers[0], &h, sizeof(h));
	r = read_exactly(f, body, record_size(f, stored) - sizeof(h), f->offset + sizeof(h), e);
	if (r < 0)
		return r;
	if ((f->head.is_portable && !has_proof(f, f->buffers[0], sizeof(h) + stored)) ||
	    seal_decrypt(f->seal, nonce_at(f->offset).bytes, &h, sizeof(h), body, stored,
			 f->buffers[1]) < 0)
		return checkpoint_damaged(f->name, e);
	f->offset += record_size(f, stored);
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
	r = checkpoint_file_read_at(f, f->size - 2 * end_size(f), &record, e);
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

	f->offset = f->size - end_size(f); /* the file's head is longer than END */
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
			 struct checkpoint_keys keys, struct err *e)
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
		r = prepare_records(f, keys, e);
	if (r == 0)
		r = read_end(f, e);
	return r < 0 ? r : read_base(f, e);
}

int checkpoint_file_open_base(struct checkpoint_file *base, int dir,
			      const struct checkpoint_file *f, struct checkpoint_keys keys,
			      struct err *e)
{
	int r = checkpoint_file_open(base, dir, f->base_name, keys, e);

	if (r == 0 && memcmp(base->head.fields->id.data, f->base_id, CHECKPOINT_ID_SIZE) != 0)
		r = err_set(e, -ESTALE, "Another checkpoint has that name now");
	return r < 0 ? err_wrap(e, r, "%s holds only the changes since %s", f->name, f->base_name)
		     : 0;
}
