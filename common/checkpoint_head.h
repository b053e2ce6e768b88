/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The head of a checkpoint file describes the saved job; mosix-run, mosixd and mosix-store use it.
 * Anybody can read a head, but only the job's home can sign one:
 *
 *	"MOSIXCKP", u32 version, u32 length, a CheckpointHead of that length, 16 bytes of signature
 *
 * Numbers are little-endian. ckpt/checkpoint/file.h describes the rest of the file.
 */
#ifndef MOSIX_COMMON_CHECKPOINT_HEAD_H
#define MOSIX_COMMON_CHECKPOINT_HEAD_H

#include <stdint.h>

#include "common/err.h"
#include "common/net/cluster_key.h"
#include "proto/mosix.pb-c.h"

#define CHECKPOINT_MAGIC "MOSIXCKP"
#define CHECKPOINT_VERSION 1u
#define CHECKPOINT_SIGNATURE 16u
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

/* Sign and verify a head; in checkpoint_sign.c (library common-tls). The caller frees ret->data. */
int checkpoint_head_sign(const Mosix__CheckpointHead *fields, const uint8_t key[KEY_SIZE],
			 ProtobufCBinaryData *ret);
int checkpoint_head_verify(const struct checkpoint_head *h, const uint8_t key[KEY_SIZE],
			   const char *name, struct err *e);

#endif
