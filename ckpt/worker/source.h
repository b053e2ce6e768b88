/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The state and internal functions of the worker at the source of a move. source.c runs the main
 * loop, send.c the image connection, and copy_rounds.c the copying of memory.
 */
#ifndef MOSIX_CKPT_WORKER_SOURCE_H
#define MOSIX_CKPT_WORKER_SOURCE_H

#include <stdint.h>
#include <sys/types.h>

#include "ckpt/files/open_files.h"
#include "ckpt/kept.pb-c.h"
#include "ckpt/locks/lock_handover.h"
#include "ckpt/time/job_clocks.h"
#include "ckpt/transfer/transfer.h"
#include "ckpt/worker/worker.h"
#include "common/pack.h"

enum phase {
	SOURCE_PREPARING,       /* the job runs, or has just been frozen */
	SOURCE_SENDING,         /* DONE is not written yet */
	SOURCE_CONFIRMING,      /* waiting for the receiver's OK */
	SOURCE_AWAITS_DECISION, /* waiting for the guest's decision */
};

struct source {
	struct worker *w;
	Worker__Dump *cmd;
	struct file_user user; /* the job's; set with WORKER_DUMP */
	struct criu *criu;
	bool criu_exited;
	bool dump_requested; /* criu was told to save the job */
	bool criu_waits;     /* for WORKER_CONTINUE */
	bool dumped;         /* criu has reached post-dump, and the job is frozen again */
	bool has_sockets;    /* if the frozen job has none, no step searches for them again */
	struct saved_rights *rights; /* set once criu holds the job */
	int process_count;           /* likewise */
	struct voted_process {
		pid_t pid, inner;
	} *voted; /* the processes at the vote of a move; @process_count of them */
	struct lock_offers lock_offers;
	struct packer log_sockets;    /* those that criu sees as unconnected */
	Worker__FileNumbers *numbers; /* set before criu starts */
	int images_fd;
	uint64_t images_budget; /* bytes that the images may take at a time */
	pid_t tar_pid;          /* packs /dev/shm */
	struct stream *net;
	struct copier *copier;
	bool precopies; /* if false, all memory travels in criu's images */
	bool is_plain;  /* sends the plain stream (ckpt/transfer/transfer.h) */
	struct xfer_sender *sender;
	enum phase phase;
	uint64_t reported_bytes; /* bytes in the last progress event */
	int idle_ms;             /* time since the last activity */
	int64_t begun_ms;        /* clock_ms() just after the job was frozen */
	struct clock_readings clocks;
	short net_events;
	struct err warning; /* for the user, before the job is frozen */
	struct err err;
};

/* Returns the path of the job's /dev/shm as the worker sees it, or NULL if the job has none. */
static inline const char *source_shm_path(const struct source *s)
{
	return worker_mount_source(s->cmd->mounts, s->cmd->n_mounts, ENGINE_SHM_KEY);
}

/*
 * The source_*() functions that return int return 0, or a negative errno with a message in s->err.
 */

/* send.c */

struct open_files_job source_job(const struct source *s);
/* Opens the image connection and waits for the TLS handshake. */
int source_connect(struct source *s);
/* Takes the socket to mosix-store as the image connection. */
int source_connect_store(struct source *s);
/* Asks the destination to reserve memory for the job. */
int source_reserve(struct source *s);
/* Has the destination fetch the file pages that the job uses (ckpt/worker/mapped_files.h). */
int source_announce_programs(struct source *s);
/*
 * Returns the connection's recent delivery rate in bytes per second, or HUGE_VAL if not yet known.
 */
double source_link_speed(const struct source *s);
/* Writes to the image connection and blocks until all data is written. */
int source_write(struct source *s, const void *data, size_t len);
/*
 * Sends the guest's blob once the job is frozen, so that the destination can prepare the restore.
 */
int source_send_state(struct source *s);
/* Starts sending images. Call it after the last round. */
int source_start_sending(struct source *s);
/* Handles an event on the image connection. Returns 1 when the dump is complete and confirmed. */
int source_on_net(struct source *s);
/* Sends queued image data until the connection would block. */
int source_send(struct source *s);
/* Pauses criu while too much image data is unsent: it may write faster than the network sends. */
void source_throttle_criu(struct source *s);
/* Sends the image data that criu has written since the last call, and pauses or resumes criu. */
int source_poll_images(struct source *s);

/* file_numbers.c */

/* Looks at the frozen job. Returns -ENOTSUP if it must stay because of a locked file. */
int source_note_numbers(struct source *s);
/* Tells the user where the checkpoint can be restored, in the first warning of @list. */
void source_warn_of_numbers(const struct source *s, Kept__List *list);

/* kept_files.c */

/* Queues the list of the files that a checkpoint should keep. Call it when criu has finished. */
int source_send_files(struct source *s);

/* copy_rounds.c */

/* These send the job's memory: in rounds while the job runs, and the rest once it is frozen. */
int source_copy(struct source *s);
int source_copy_last(struct source *s);
/* Completes the last round with the files of copy_shared.h, for which criu and tar need not wait.
 */
int source_copy_last_shared(struct source *s);
/* Takes the userfaultfd that comes with a WORKER_WATCH. Does not set s->err. */
int source_watch(struct source *s, const struct chan_frame *f);

int copier_new(struct copier **ret);
struct copier *copier_free(struct copier *c);
/*
 * Returns the file that lists the pages criu must skip (ckpt/criu/hidden_pages.h).
 * source_copy_last() fills it.
 */
int copier_hidden_fd(const struct copier *c);
/* Call it when the job is frozen for the dump. The worker then has only one thread again. */
void copier_note_frozen(struct copier *c);
/* Spares criu the slow smaps of huge processes. No mapping may change after this call. */
void copier_save_smaps(struct copier *c, int images);
/* Makes a criu that waits for that file give up. */
void copier_cancel(struct copier *c);
uint64_t copier_bytes(const struct copier *c); /* memory sent so far */

#endif
