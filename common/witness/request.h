/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Requests to the witness, the part of home's mosix-mfsd that knows what a job has written since
 * each of its checkpoints (doc/checkpoints.md). Only root may ask.
 */
#ifndef MOSIX_COMMON_WITNESS_REQUEST_H
#define MOSIX_COMMON_WITNESS_REQUEST_H

#include <errno.h>
#include <stdint.h>
#include <sys/ioctl.h>

#include "common/checkpoint/head.h"
#include "common/pack.h"

#define WITNESS_SOCK "/run/mosix/witness.sock"
/* Has an entry HOME.SEQ for each job that the witness follows. */
#define WITNESS_JOBS "/run/mosix/witness"
/* A reply has this error if the job's files forbid the restore. */
#define WITNESS_REFUSED ENOTRECOVERABLE
#define WITNESS_IS_SILENT                                                                \
	"home's mosix-mfsd does not say what the job has written since the checkpoint; " \
	"see mosixctl check and try again, or go on with --overwrite"

enum witness_kind {
	WITNESS_WATCH = 1, /* a checkpoint begins */
	WITNESS_MARK,      /* the job is frozen for it */
	WITNESS_CHECK,     /* fails unless the job alone has changed each of the further files */
	WITNESS_REWIND,    /* the job is restored, and has not run yet */
	WITNESS_PREVIEW,   /* tells what WITNESS_REWIND would do */
	WITNESS_ARRIVE,    /* the job has moved home */
	WITNESS_SPEAK,     /* for a few seconds, the writes of @pid count as the job's */
	WITNESS_LIST,      /* a part of the further files of the request with the same @list */
};

enum witness_flag {
	WITNESS_ROLL_BACK = 1,
	WITNESS_UNSENT_OUTPUT = 2, /* the deputy has yet to write some of the job's output */
	WITNESS_ORIGINAL_RUNS = 4, /* as in CheckpointRequest */
	WITNESS_OVERWRITE = 8,
	WITNESS_LIST_BEGINS = 16,
	WITNESS_DIED_WITH_HOME = 32, /* as in CheckpointRequest */
};

/* How a job holds a file. If it does so in several ways, the highest counts. */
enum witness_use {
	WITNESS_CLOSED,
	WITNESS_APPENDS,
	WITNESS_WRITES,  /* at its own offset */
	WITNESS_UPDATES, /* and reads */
	WITNESS_STREAM,  /* the deputy has it open */
	WITNESS_WORKS_IN,
	/* These come in WITNESS_LIST. */
	WITNESS_MAY_WRITE,  /* that file differs from the offset on */
	WITNESS_COMES_BACK, /* the restore puts it back or rolls it back */
	WITNESS_TO_CHECK,   /* the offset is 1 if the checkpoint holds this inode, under any name */
};

/* A request and its reply. This layout travels between nodes. */
struct witness_request {
	uint32_t kind, flags;
	uint64_t job, first_start_usec;
	uint8_t checkpoint[CHECKPOINT_ID_SIZE];
	uint32_t uid, gid;
	int32_t deputy;
	int32_t pid; /* of mosix-init, if the job is at home */
	union {
		uint32_t list; /* request: 0, or the random number of its WITNESS_LIST */
		int32_t error; /* reply: 0 or a positive errno, which the last line explains */
	};
	uint32_t len;
	uint8_t data[16000]; /* request: files; reply: lines for the user, each with a NUL */
};

/* On a directory in /mfs: asks the witness of that node. */
#define WITNESS_IOC _IOWR('m', 0x56, struct witness_request)

struct witness_file {
	enum witness_use use;
	uint64_t offset;
	const char *path; /* absolute */
};

void witness_pack_file(struct packer *p, const struct witness_file *f);
/* Leaves out a file that is listed already, or that does not fit. */
void witness_add_file(struct witness_request *m, const struct witness_file *f);
struct unpacker witness_data(const struct witness_request *m);
/* These return false or NULL at the end, and at anything malformed. */
bool witness_next_file(struct unpacker *u, struct witness_file *ret);
const char *witness_next_line(struct unpacker *u);

/*
 * Asks the witness of the node that has @dir in /mfs, or with -1 this node's. @further has the
 * files for WITNESS_LIST. Returns 0 with the reply in @m, or a negative errno and leaves @m.
 */
int witness_ask(int dir, struct witness_request *m, const struct packer *further);
/* True if this node's witness follows @job. */
bool witness_is_following(uint64_t job);
/* Makes the writes of @child count as those of @root, until a call with @root 0. */
void witness_set_root(uint64_t child, uint64_t root);
/* Returns that root, or else @job. */
uint64_t witness_root_of(uint64_t job);
/* Lets the caller add a line to the output of @job without counting as somebody else. */
void witness_speak_for(uint64_t job);

#endif
