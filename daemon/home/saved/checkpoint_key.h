/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The keys of checkpoints (doc/checkpoints.md). Each user has one at each home. A job that comes
 * from another home keeps the key that it had there, so that its series goes on.
 */
#ifndef MOSIX_DAEMON_HOME_SAVED_CHECKPOINT_KEY_H
#define MOSIX_DAEMON_HOME_SAVED_CHECKPOINT_KEY_H

#include <string.h>

#include "common/checkpoint_head.h"
#include "common/net/seal.h"

#define SEALED_KEY_SIZE (KEY_SIZE + SEAL_TAG)
#define KEY_OF_OTHER_HOME 1

struct job;
struct mosixd;

/* Wipes a key when it goes out of scope; for _cleanup_(). */
static inline void key_wipe(uint8_t (*key)[KEY_SIZE])
{
	explicit_bzero(*key, KEY_SIZE);
}

/* Gets the key of the job's checkpoints. Makes this node's secret at the first call. */
int checkpoint_job_key(const struct job *j, uint8_t ret[KEY_SIZE], struct err *e);
/* Seals the job's @key for CheckpointHead.portable_key. */
int checkpoint_key_export(const struct job *j, const uint8_t key[KEY_SIZE],
			  uint8_t ret[SEALED_KEY_SIZE]);
/*
 * Verifies that the head of the file @name was signed for user @uid, and gets its key. Returns 0,
 * KEY_OF_OTHER_HOME or a negative errno.
 */
int checkpoint_key_of_head(const struct mosixd *d, uint32_t uid, const struct checkpoint_head *h,
			   const char *name, uint8_t ret[KEY_SIZE], struct err *e);
/* Makes @key that of a new job. */
int checkpoint_key_adopt(Mosix__JobSpec *s, const uint8_t key[KEY_SIZE], struct err *e);

#endif
