/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Signs and verifies the head of a checkpoint file (checkpoint_head.h). The signature is the tag of
 * an empty sealed message that has the head as its associated data.
 */
#include <endian.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "common/checkpoint/head.h"
#include "common/cleanup.h"
#include "common/net/seal.h"

static_assert(CHECKPOINT_SIGNATURE == SEAL_TAG, "the signature is a tag");
static_assert(CHECKPOINT_ID_SIZE >= SEAL_NONCE, "the random id is the nonce");

int checkpoint_derive_key(const Mosix__CheckpointHead *fields, const uint8_t from[KEY_SIZE],
			  const char *purpose, uint8_t ret[KEY_SIZE])
{
	char id[2 * CHECKPOINT_ID_SIZE + 1], label[64];

	for (size_t i = 0; i < CHECKPOINT_ID_SIZE; i++)
		snprintf(id + 2 * i, 3, "%02x", fields->id.data[i]);
	snprintf(label, sizeof(label), "%s%s", id, purpose);
	return key_derive(from, label, ret);
}

/* Seals @len bytes at the end of @head. The seal covers all bytes before them too. */
static int append_sealed(ProtobufCBinaryData *head, const uint8_t *id, const uint8_t key[KEY_SIZE],
			 const void *secret, size_t len)
{
	struct seal *seal = NULL;
	int r = seal_new(&seal, key);

	if (r == 0)
		r = seal_encrypt(seal, id, head->data, head->len, secret, len,
				 head->data + head->len);
	seal_free(seal);
	head->len += len + SEAL_TAG;
	return r;
}

/* Opens the @len bytes that end at the offset @end. */
static int open_sealed(const struct checkpoint_head *h, const uint8_t key[KEY_SIZE], size_t end,
		       size_t len, uint8_t ret[KEY_SIZE])
{
	struct seal *seal = NULL;
	int r = seal_new(&seal, key);

	if (r == 0)
		r = seal_decrypt(seal, h->fields->id.data, h->bytes.data, end - len,
				 h->bytes.data + end - len, len, ret);
	seal_free(seal);
	return r;
}

static int derive_portable_key(const Mosix__CheckpointHead *fields, const uint8_t home[KEY_SIZE],
			       uint8_t ret[KEY_SIZE])
{
	return checkpoint_derive_key(fields, home, "portable", ret);
}

int checkpoint_head_sign(const Mosix__CheckpointHead *fields, struct checkpoint_keys keys,
			 ProtobufCBinaryData *ret)
{
	const size_t len = mosix__checkpoint_head__get_packed_size(fields);
	const uint32_t format = keys.cluster ? CHECKPOINT_FORMAT_PORTABLE : CHECKPOINT_FORMAT_HOME;
	struct checkpoint_prefix p = {.version = htole32(format), .length = htole32((uint32_t)len)};
	ProtobufCBinaryData head = {sizeof(p) + len, NULL};
	_cleanup_free_ uint8_t *data = NULL;
	uint8_t key[KEY_SIZE];
	int r;

	if (len > CHECKPOINT_HEAD_MAX)
		return -E2BIG;
	head.data = data = malloc(head.len + CHECKPOINT_SEALED_KEY + SEAL_TAG);
	if (!data)
		return -ENOMEM;
	memcpy(p.magic, CHECKPOINT_MAGIC, sizeof(p.magic));
	memcpy(data, &p, sizeof(p));
	mosix__checkpoint_head__pack(fields, data + sizeof(p));
	r = derive_portable_key(fields, keys.home, key);
	if (r == 0 && keys.cluster)
		r = append_sealed(&head, fields->id.data, keys.cluster, key, sizeof(key));
	explicit_bzero(key, sizeof(key));
	if (r == 0)
		r = append_sealed(&head, fields->id.data, keys.home, "", 0);
	if (r == 0)
		*ret = (ProtobufCBinaryData){head.len, steal_ptr(data)};
	return r;
}

bool checkpoint_head_unseal(const struct checkpoint_head *h, const uint8_t cluster[KEY_SIZE],
			    uint8_t ret[KEY_SIZE])
{
	return h->is_portable &&
	       open_sealed(h, cluster, h->bytes.len - SEAL_TAG, CHECKPOINT_SEALED_KEY, ret) == 0;
}

int checkpoint_head_verify(const struct checkpoint_head *h, struct checkpoint_keys keys,
			   const char *name, uint8_t ret[KEY_SIZE], struct err *e)
{
	int r = open_sealed(h, keys.home, h->bytes.len, SEAL_TAG, ret);

	if (r == 0 && h->is_portable)
		r = derive_portable_key(h->fields, keys.home, ret);
	else if (r == 0)
		memcpy(ret, keys.home, KEY_SIZE);
	if (r != -EBADMSG)
		return r < 0 ? err_sys(e, r, "Cannot check %s", name) : 0;
	if (keys.cluster && checkpoint_head_unseal(h, keys.cluster, ret))
		return CHECKPOINT_OF_OTHER_HOME;
	return err_set(
		e, r,
		"The checkpoint %s is damaged, or has another user or home: only user %u can "
		"restore it, on node %u",
		name, h->fields->spec->uid, h->fields->spec->home);
}
