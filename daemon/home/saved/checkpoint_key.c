/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Derives, seals and unseals the keys of checkpoints; see checkpoint_key.h. */
#include "daemon/home/saved/checkpoint_key.h"

#include <errno.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/config/settings.h"
#include "daemon/base/mosixd.h"
#include "daemon/home/jobs.h"

/* Separate from the cluster key, because checkpoints must survive a change of that key. */
#define SECRET_FILE CONF_STATE "/checkpoint.key"

/* A repeated nonce reveals only that two sealed keys are equal. */
static const uint8_t nonce[SEAL_NONCE];

static int own_key(uint32_t uid, uint8_t ret[KEY_SIZE], struct err *e)
{
	_cleanup_(key_wipe) uint8_t secret[KEY_SIZE] = {0};
	char label[32];
	int r = access(SECRET_FILE, F_OK) == 0 ? 0 : key_create(SECRET_FILE, NULL);

	snprintf(label, sizeof(label), "checkpoints of %u", uid);
	if (r == 0)
		r = key_load(SECRET_FILE, secret, NULL);
	if (r == 0)
		r = key_derive(secret, label, ret);
	return r < 0 ? err_sys(e, r, "Cannot use " SECRET_FILE " (64 hex digits, mode 0600)") : 0;
}

/* The user is part of the seal, so nobody can use the sealed key in another user's head. */
static int make_seal(struct seal **ret, const uint8_t outer[KEY_SIZE], uint32_t uid)
{
	_cleanup_(key_wipe) uint8_t key[KEY_SIZE] = {0};
	char label[32];
	int r;

	snprintf(label, sizeof(label), "sealed key of %u", uid);
	r = key_derive(outer, label, key);
	return r < 0 ? r : seal_new(ret, key);
}

static int seal_key(const uint8_t outer[KEY_SIZE], uint32_t uid, const uint8_t key[KEY_SIZE],
		    uint8_t ret[SEALED_KEY_SIZE])
{
	struct seal *seal = NULL;
	int r = make_seal(&seal, outer, uid);

	if (r == 0)
		r = seal_encrypt(seal, nonce, "", 0, key, KEY_SIZE, ret);
	seal_free(seal);
	return r;
}

/* Leaves @ret, which may be @outer, untouched on failure. */
static int unseal_key(const uint8_t *outer, uint32_t uid, const ProtobufCBinaryData *sealed,
		      uint8_t *ret)
{
	_cleanup_(key_wipe) uint8_t key[KEY_SIZE] = {0};
	struct seal *seal = NULL;
	int r = sealed->len == SEALED_KEY_SIZE ? make_seal(&seal, outer, uid) : -EBADMSG;

	if (r == 0)
		r = seal_decrypt(seal, nonce, "", 0, sealed->data, sealed->len, key);
	if (r == 0)
		memcpy(ret, key, KEY_SIZE);
	seal_free(seal);
	return r;
}

int checkpoint_job_key(const struct job *j, uint8_t ret[KEY_SIZE], struct err *e)
{
	const struct job *root = jobs_find(j->d, j->spec->parent);
	const Mosix__JobSpec *s = root ? root->spec : j->spec;
	const int r = own_key(s->uid, ret, e);

	if (r == 0 && s->has_adopted_key && unseal_key(ret, s->uid, &s->adopted_key, ret) < 0)
		return err_set(e, -EBADMSG,
			       SECRET_FILE " has changed since the job started; put it back");
	return r;
}

int checkpoint_key_export(const struct job *j, const uint8_t key[KEY_SIZE],
			  uint8_t ret[SEALED_KEY_SIZE])
{
	return seal_key(j->d->config.checkpoint_key, j->spec->uid, key, ret);
}

int checkpoint_key_of_head(const struct mosixd *d, uint32_t uid, const struct checkpoint_head *h,
			   const char *name, uint8_t ret[KEY_SIZE], struct err *e)
{
	const Mosix__JobSpec *saved = h->fields->spec;
	const char *cause = h->fields->has_portable_key ? "under another cluster key"
							: "by a MOSIX before 0.4.0";
	int r = own_key(uid, ret, e);

	if (r < 0)
		return r;
	if (saved->has_adopted_key)
		r = unseal_key(ret, uid, &saved->adopted_key, ret);
	if (r == 0 && checkpoint_head_verify(h, ret, name, NULL) == 0)
		return 0;
	r = unseal_key(d->config.checkpoint_key, uid, &h->fields->portable_key, ret);
	if (r < 0 && saved->uid == uid && saved->home != d->config.self)
		return err_set(e, r,
			       "%s was saved %s, so only user %u can restore it, on node %u; "
			       "if that node is gone, see mosix-checkpoints(7)",
			       name, cause, uid, saved->home);
	r = checkpoint_head_verify(h, ret, name, e);
	return r < 0 ? r : KEY_OF_OTHER_HOME;
}

int checkpoint_key_adopt(Mosix__JobSpec *s, const uint8_t key[KEY_SIZE], struct err *e)
{
	_cleanup_(key_wipe) uint8_t own[KEY_SIZE] = {0};
	_cleanup_free_ uint8_t *sealed = NULL;
	int r = own_key(s->uid, own, e);

	if (r < 0 || memcmp(own, key, KEY_SIZE) == 0)
		return r;
	sealed = malloc(SEALED_KEY_SIZE);
	r = sealed ? seal_key(own, s->uid, key, sealed) : -ENOMEM;
	if (r < 0)
		return err_sys(e, r, "cannot take over the key of the checkpoint");
	s->has_adopted_key = true;
	s->adopted_key = (ProtobufCBinaryData){SEALED_KEY_SIZE, steal_ptr(sealed)};
	return 0;
}
