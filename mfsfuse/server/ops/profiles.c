/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Implements profiles.h. A hash of user and program picks one of a fixed number of files, which
 * holds {u32 format, u32 uid, u64 program, u64 time of creation, profile}.
 */
#include "mfsfuse/server/ops/profiles.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <time.h>

#include "common/config/settings.h"
#include "common/fd.h"
#include "common/hash.h"
#include "common/scope_lock.h"
#include "mfsfuse/server/base/credentials.h"
#include "mfsfuse/server/base/server.h"
#include "mfsfuse/server/files/exports.h"
#include "mfsfuse/wire/profile.h"

#define PROFILES_DIR CONF_STATE "/profiles"
#define FORMAT 1u
#define HEAD_BYTES 24u
#define FILES 509u
/* Nobody reports what a program has stopped using, so each profile begins anew after a week. */
#define LIFE_SECONDS (UINT64_C(7) * 24 * 3600)

struct stored {
	char path[sizeof(PROFILES_DIR) + 8];
	char *bytes;
	uint64_t created;
	struct unpacker entries; /* in `bytes` */
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects the files */

static void stored_done(struct stored *s)
{
	free(s->bytes);
}

static void load(const struct request *rq, struct stored *s)
{
	const uint64_t key[] = {rq->h.uid, rq->h.a};
	struct unpacker in = {0};
	uint64_t created;

	snprintf(s->path, sizeof(s->path), PROFILES_DIR "/%u",
		 (unsigned int)(hash_words(HASH_START, key, ARRAY_SIZE(key)) % FILES));
	s->created = (uint64_t)time(NULL);
	if (file_read_at(AT_FDCWD, s->path, HEAD_BYTES + PROFILE_BYTES_MAX, &s->bytes, &in.len) < 0)
		return;
	in.data = (const uint8_t *)s->bytes;
	if (unpack_u32(&in) != FORMAT || unpack_u32(&in) != rq->h.uid || unpack_u64(&in) != rq->h.a)
		return;
	created = unpack_u64(&in);
	if (in.failed || s->created - created > LIFE_SECONDS)
		return;
	s->created = created;
	s->entries = in;
}

static int store(const struct request *rq, const struct stored *s, const struct packer *profile)
{
	uint8_t buf[HEAD_BYTES];
	struct packer head = packer_on(buf, sizeof(buf));
	_cleanup_fd_ int fd = -1;
	int r = mkdir_p(PROFILES_DIR, 0700);

	if (r < 0)
		return r;
	pack_u32(&head, FORMAT);
	pack_u32(&head, rq->h.uid);
	pack_u64(&head, rq->h.a);
	pack_u64(&head, s->created);
	fd = open(s->path, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);
	r = fd < 0 ? -errno : fd_write_full(fd, head.data, head.len);
	return r < 0 ? r : fd_write_full(fd, profile->data, profile->len);
}

/* A server that runs without mosixd has no era, and no state directory. */
static int become_root(void)
{
	return server.era ? credentials_become(0, 0) : -ENOSYS;
}

int op_get_profile(struct request *rq, struct reply *rp)
{
	_cleanup_(stored_done) struct stored s = {0};
	struct profile_entry e;
	const int r = become_root();

	if (r < 0)
		return r;
	pthread_mutex_lock(&lock);
	load(rq, &s);
	pthread_mutex_unlock(&lock);
	while (profile_get(&s.entries, &e) > 0)
		if (exports_show(rq, e.path))
			profile_put(&rp->out, &e);
	return 0;
}

/* New entries come first, so a full profile loses its oldest. */
int op_add_profile(struct request *rq, struct reply *rp)
{
	_cleanup_(stored_done) struct stored s = {0};
	_cleanup_free_ uint8_t *buf = malloc(PROFILE_BYTES_MAX);
	struct packer merged = packer_on(buf, PROFILE_BYTES_MAX);
	int r = buf ? become_root() : -ENOMEM;

	if (r == 0)
		r = profile_merge(&merged, (struct unpacker){.data = rq->body, .len = rq->h.len});
	if (r < 0 || !merged.len)
		return r;
	LOCK_SCOPE(&lock);
	load(rq, &s);
	(void)profile_merge(&merged, s.entries);
	return store(rq, &s, &merged);
}
