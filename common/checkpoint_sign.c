/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Signs and verifies the head of a checkpoint file (checkpoint_head.h). The signature is the tag of
 * an empty sealed message that has the head as its associated data.
 */
#include <endian.h>
#include <errno.h>
#include <string.h>

#include "common/checkpoint_head.h"
#include "common/cleanup.h"
#include "common/net/seal.h"

_Static_assert(CHECKPOINT_SIGNATURE == SEAL_TAG, "the signature is a tag");
_Static_assert(CHECKPOINT_ID_SIZE >= SEAL_NONCE, "the random id is the nonce");

int checkpoint_head_sign(const Mosix__CheckpointHead *fields, const uint8_t key[KEY_SIZE],
			 ProtobufCBinaryData *ret)
{
	const size_t len = mosix__checkpoint_head__get_packed_size(fields);
	struct checkpoint_prefix p = {.version = htole32(CHECKPOINT_VERSION),
				      .length = htole32((uint32_t)len)};
	const size_t signed_len = sizeof(p) + len;
	_cleanup_free_ uint8_t *data = NULL;
	struct seal *seal;
	int r;

	if (len > CHECKPOINT_HEAD_MAX)
		return -E2BIG;
	data = malloc(signed_len + SEAL_TAG);
	if (!data || seal_new(&seal, key) < 0)
		return -ENOMEM;
	memcpy(p.magic, CHECKPOINT_MAGIC, sizeof(p.magic));
	memcpy(data, &p, sizeof(p));
	mosix__checkpoint_head__pack(fields, data + sizeof(p));
	r = seal_encrypt(seal, fields->id.data, data, signed_len, "", 0, data + signed_len);
	seal_free(seal);
	if (r == 0)
		*ret = (ProtobufCBinaryData){signed_len + SEAL_TAG, steal_ptr(data)};
	return r;
}

int checkpoint_head_verify(const struct checkpoint_head *h, const uint8_t key[KEY_SIZE],
			   const char *name, struct err *e)
{
	const size_t signed_len = h->bytes.len - SEAL_TAG;
	uint8_t nothing[SEAL_TAG];
	struct seal *seal;
	int r = seal_new(&seal, key);

	if (r < 0)
		return err_sys(e, r, "Cannot check %s", name);
	r = seal_decrypt(seal, h->fields->id.data, h->bytes.data, signed_len,
			 h->bytes.data + signed_len, SEAL_TAG, nothing);
	seal_free(seal);
	if (r == 0)
		return 0;
	return err_set(
		e, r,
		"The checkpoint %s is damaged, or has another user or home: only user %u can "
		"restore it, on node %u",
		name, h->fields->spec->uid, h->fields->spec->home);
}
