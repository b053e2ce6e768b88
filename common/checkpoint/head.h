/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The head of a checkpoint file describes the saved job; mosix-run, mosixd and mosix-store use it.
 * Anybody can read a head, but only the job's home can sign one:
 *
 *	"MOSIXCKP", u32 version, u32 length, a CheckpointHead of that length, 16 bytes of signature
 *
 * In format 2, which a new home can restore, the key of the file's records precedes the signature.
 * It is sealed, together with all bytes before it, under the user's key for the cluster.
 *
 * Numbers are little-endian. ckpt/checkpoint/file.h describes the rest of the file.
 */
#ifndef MOSIX_COMMON_CHECKPOINT_HEAD_H
#define MOSIX_COMMON_CHECKPOINT_HEAD_H

#include <stdint.h>
#include <string.h>
#include <unistd.h>

#include "common/err.h"
#include "common/net/cluster_key.h"
#include "proto/mosix.pb-c.h"

#define CHECKPOINT_MAGIC "MOSIXCKP"
#define CHECKPOINT_FORMAT_HOME 1u
#define CHECKPOINT_FORMAT_PORTABLE 2u
#define CHECKPOINT_SIGNATURE 16u
#define CHECKPOINT_SEALED_KEY (KEY_SIZE + CHECKPOINT_SIGNATURE)
#define CHECKPOINT_OF_OTHER_HOME 1
#define CHECKPOINT_ID_SIZE 16u
#define CHECKPOINT_HEAD_MAX (512u << 10)
#define CHECKPOINT_KEEP_MAX 1000u

struct checkpoint_prefix {
	char magic[8];
	uint32_t version, length;
};

struct checkpoint_head {
	ProtobufCBinaryData bytes; /* as in the file */
	Mosix__CheckpointHead *fields;
	bool is_portable;
};

/* One user's keys of KEY_SIZE bytes. No file holds them, in any form. */
struct checkpoint_keys {
	const uint8_t *home;    /* derives from the secret of the job's home */
	const uint8_t *cluster; /* derives from today's cluster key; or NULL */
};

/*
 * Read a head from a file or from memory. They return 0, or a negative errno with a message about
 * the file @name; -ENOMSG means that it is not a checkpoint. Call checkpoint_head_done() in either
 * case.
 */
int checkpoint_head_read(struct checkpoint_head *ret, int fd, const char *name, struct err *e);
int checkpoint_head_parse(struct checkpoint_head *ret, const ProtobufCBinaryData *bytes,
			  const char *name, struct err *e);
void checkpoint_head_done(struct checkpoint_head *h);
/* Sets the message for a file that fails an integrity check. Returns -EBADMSG. */
int checkpoint_damaged(const char *name, struct err *e);

/* ---------------------------------------------------------------- checkpoint_sign.c (common-tls)
 */

/* Derives a key for one file, and for the short word @purpose. */
int checkpoint_derive_key(const Mosix__CheckpointHead *fields, const uint8_t from[KEY_SIZE],
			  const char *purpose, uint8_t ret[KEY_SIZE]);
/* Makes a portable head if there is a key for the cluster. The caller frees ret->data. */
int checkpoint_head_sign(const Mosix__CheckpointHead *fields, struct checkpoint_keys keys,
			 ProtobufCBinaryData *ret);
/* Gets the key of the records, as a new home does. False if @cluster does not vouch for the head.
 */
bool checkpoint_head_unseal(const struct checkpoint_head *h, const uint8_t cluster[KEY_SIZE],
			    uint8_t ret[KEY_SIZE]);
/* Also gets the key of the records. Returns 0, CHECKPOINT_OF_OTHER_HOME or a negative errno. */
int checkpoint_head_verify(const struct checkpoint_head *h, struct checkpoint_keys keys,
			   const char *name, uint8_t ret[KEY_SIZE], struct err *e);

/* True if the file @fd begins like a checkpoint. */
static inline bool checkpoint_has_magic(int fd)
{
	char magic[sizeof(CHECKPOINT_MAGIC) - 1];

	return fd >= 0 && pread(fd, magic, sizeof(magic), 0) == sizeof(magic) &&
	       memcmp(magic, CHECKPOINT_MAGIC, sizeof(magic)) == 0;
}

#endif
