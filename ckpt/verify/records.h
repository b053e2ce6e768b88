/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads all records of a checkpoint file, which checks their seals, and keeps the small images. */
#ifndef MOSIX_CKPT_VERIFY_RECORDS_H
#define MOSIX_CKPT_VERIFY_RECORDS_H

#include "ckpt/checkpoint/file.h"
#include "ckpt/worker.pb-c.h"

struct records {
	int images;            /* gets those on processes, files and mounts; -1 for a base */
	Worker__Extra *extra;  /* the caller frees it */
	uint64_t memory_bytes; /* that a restore reads into memory */
};

/* Returns 0, or a negative errno with a message in @e. */
int records_read(struct records *to, struct checkpoint_file *f, struct err *e);

#endif
