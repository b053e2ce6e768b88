/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Derives the keys of checkpoints; see checkpoint_key.h. */
#include "daemon/home/saved/checkpoint_key.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/config/settings.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/storage/disk_task.h"

/* Separate from the cluster key, because checkpoints must survive a change of that key. */
#define SECRET_FILE CONF_STATE "/checkpoint.key"

static uint8_t loaded[KEY_SIZE]; /* belongs to the thread */

static int load_secret(void *unused)
{
	const int r = access(SECRET_FILE, F_OK) == 0 ? 0 : key_create(SECRET_FILE, NULL);

	return r < 0 ? r : key_load(SECRET_FILE, loaded, NULL);
}

/* The file may have changed. But a slow disk must fail no checkpoint or restore. */
static int refresh_secret(uint8_t secret[KEY_SIZE])
{
	static struct disk_task loader = {.work = load_secret};
	static bool is_known;
	const int r = disk_task_call(&loader);

	if (r == 0)
		memcpy(secret, loaded, KEY_SIZE);
	if (r != -ETIMEDOUT)
		is_known = r == 0;
	return is_known ? 0 : r;
}

int user_keys_get(struct user_keys *ret, const struct mosixd *d, uint32_t uid, struct err *e)
{
	static uint8_t secret[KEY_SIZE];
	int r = refresh_secret(secret);
	char label[32];

	snprintf(label, sizeof(label), "checkpoints of %u", uid);
	if (r == 0)
		r = key_derive(secret, label, ret->home);
	if (r == 0)
		r = key_derive(d->config.checkpoint_key, label, ret->cluster);
	return r < 0 ? err_sys(e, r, "Cannot use " SECRET_FILE " (64 hex digits, mode 0600)") : 0;
}

void user_keys_wipe(struct user_keys *keys)
{
	explicit_bzero(keys, sizeof(*keys));
}

int user_keys_for_head(struct user_keys *ret, const struct mosixd *d, uint32_t uid,
		       const struct checkpoint_head *h, const char *name, struct err *e)
{
	const Mosix__JobSpec *saved = h->fields->spec;
	const char *cause = h->is_portable ? "is damaged or was saved under another cluster key"
					   : "has format 1";
	uint8_t key[KEY_SIZE];
	int r = user_keys_get(ret, d, uid, e);

	if (r < 0)
		return r;
	r = checkpoint_head_verify(h, (struct checkpoint_keys){ret->home, ret->cluster}, name, key,
				   e);
	explicit_bzero(key, sizeof(key));
	if (r == -EBADMSG && saved->uid == uid && saved->home != d->config.self)
		return err_set(e, r,
			       "%s %s, so only user %u can restore it, on node %u; "
			       "if that node is gone, see mosix-checkpoints(7)",
			       name, cause, uid, saved->home);
	return r;
}
