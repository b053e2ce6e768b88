/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The format of checkpoint files, which mosix-store writes and reads. A file consists of a head
 * (common/checkpoint/head.h) and records:
 *
 *	u16 kind, u16 codec (ckpt/transfer/codec.h), u32 length, the body: compressed, then sealed
 *
 * Each file has its own key, derived from its user's key and its id. A record's offset is its
 * nonce. So nobody can change, drop or move a record, or copy one from another file. This matters
 * because criu restores the images as root.
 *
 * A parked image has CHECKPOINT_FORMAT_HOME, because only its home resumes it. A checkpoint has
 * CHECKPOINT_FORMAT_PORTABLE: whoever has the cluster key of the file's time can get the file's
 * key. So two proofs of 16 bytes follow each of its records, one for each of the user's keys. Each
 * covers all of the record before it, and its offset.
 */
#ifndef MOSIX_CKPT_CHECKPOINT_FILE_H
#define MOSIX_CKPT_CHECKPOINT_FILE_H

#include <limits.h>
#include <stdint.h>

#include "ckpt/kept/list.h"
#include "ckpt/transfer/transfer.h"
#include "common/checkpoint/head.h"

#define RECORD_MAX (XFER_HEADER + XFER_STATE_MAX)

/*
 * A file has BASE, then PAGES and FRAME in the order of the image stream, then PIECE, LIST, SUMS,
 * INDEX and END. Files from before release 0.4.0 have no PIECE, LIST or INDEX.
 */
enum record_kind {
	RECORD_BASE = 1, /* id and name of the checkpoint that has the unchanged pages; or empty */
	RECORD_PAGES,    /* XFER_PAGES frames */
	RECORD_FRAME,    /* one frame of any other kind */
	RECORD_SUMS,     /* u64 process, then a block of its page sums (ckpt/memory/page_sums.h) */
	RECORD_END,      /* u64 offset of the first record behind the image stream */
	RECORD_PIECE,    /* bytes of a file of the job (contents.h) */
	RECORD_LIST,     /* kept.List */
	RECORD_INDEX,    /* u64 offset of LIST */
};

enum { PROOF_CLUSTER, PROOF_HOME, PROOF_COUNT };

struct record {
	enum record_kind kind;
	const uint8_t *body; /* valid until the next call on the file */
	size_t len;
};

struct checkpoint_file {
	int fd;
	char name[NAME_MAX + 1];
	struct checkpoint_head head;
	struct seal *seal, *proofs[PROOF_COUNT];
	uint64_t offset;      /* of the next record */
	uint64_t sums_offset; /* where the image stream ends; 0 while it is written */
	uint64_t list_offset; /* of LIST; 0 until that is written or read */
	bool is_shelf;        /* see series.h; set it before the file is created or opened */

	/* Set only for reading: */
	uint64_t size;                /* of the file, in bytes */
	char base_name[NAME_MAX + 1]; /* name of the base; "" if the file needs none */
	uint8_t base_id[CHECKPOINT_ID_SIZE];
	bool is_of_other_home;

	uint8_t *buffers[2]; /* work space for a record's body */
};

#define CHECKPOINT_FILE_NULL {.fd = -1}

struct checkpoint_keys checkpoint_keys_of_order(const Mosix__CheckpointRequest *order);
/* True if the checkpoint of @order may depend on @f, because the same nodes can read both. */
bool checkpoint_file_suits(const struct checkpoint_file *f, const Mosix__CheckpointRequest *order);

/*
 * All other functions return 0, or a negative errno with a message in @e. Call
 * checkpoint_file_done() in either case.
 */

/* Creates the file and writes its head and BASE. @base may be NULL. */
int checkpoint_file_create(struct checkpoint_file *f, int dir, const char *name,
			   const Mosix__CheckpointRequest *order,
			   const struct checkpoint_file *base, struct err *e);
int checkpoint_file_write(struct checkpoint_file *f, enum record_kind kind, const void *body,
			  size_t len, struct err *e);
int checkpoint_file_write_list(struct checkpoint_file *f, const Kept__List *list, struct err *e);
/* Writes INDEX and END, and flushes the file to disk. */
int checkpoint_file_finish(struct checkpoint_file *f, struct err *e);

/* Opens the file, verifies its head, and reads END and BASE. */
int checkpoint_file_open(struct checkpoint_file *f, int dir, const char *name,
			 struct checkpoint_keys keys, struct err *e);
/* Opens the file that the BASE record of @f names. */
int checkpoint_file_open_base(struct checkpoint_file *base, int dir,
			      const struct checkpoint_file *f, struct checkpoint_keys keys,
			      struct err *e);
int checkpoint_file_read(struct checkpoint_file *f, struct record *ret, struct err *e);
/* The next two leave f->offset as it is. */
int checkpoint_file_read_at(struct checkpoint_file *f, uint64_t offset, struct record *ret,
			    struct err *e);
/* Gets the list of kept files, or NULL if the checkpoint has none. */
int checkpoint_file_read_list(struct checkpoint_file *f, Kept__List **ret, struct err *e);

void checkpoint_file_done(struct checkpoint_file *f);

#endif
