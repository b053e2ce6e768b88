/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Controls one `criu swrk` process, which the worker starts ahead of time. The two exchange the
 * messages of criu's rpc.proto over a SOCK_SEQPACKET pair. criu sends a notification at each stage
 * and waits for the answer before it continues.
 */
#ifndef MOSIX_CKPT_CRIU_CRIU_RPC_H
#define MOSIX_CKPT_CRIU_CRIU_RPC_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "ckpt/rpc.pb-c.h"
#include "common/err.h"

#define CRIU_ERRMSG_MAX 512

struct briefing;
struct criu;

struct criu_spawn {
	const char *cgroup;   /* for criu and the restored job; NULL = the caller's */
	bool die_with_parent; /* SIGKILL when the calling thread ends */
	int hidden_fd;        /* a dump: the pages not to save (ckpt/criu/hidden_pages.h); else 0 */
	const struct briefing *briefing; /* NULL for a criu that only answers questions */
};

enum criu_event_kind {
	CRIU_NOTIFY = 1, /* criu waits for criu_answer() */
	CRIU_DONE,       /* the reply to the request */
};

struct criu_event {
	enum criu_event_kind kind;
	char script[32];  /* NOTIFY: "pre-dump", "post-dump", "pre-resume", … */
	pid_t pid;        /* NOTIFY at restore and DONE of a restore: the root task; or 0 */
	bool success;     /* DONE */
	uint32_t version; /* DONE of VERSION: 40201 = 4.2.1 */
	char errmsg[CRIU_ERRMSG_MAX]; /* DONE: criu's error text; may be set on success too */
};

/*
 * Starts criu. Returns 0 or a negative errno. If criu is not installed, the child exits and the
 * first request or reply fails with -ECONNRESET.
 */
int criu_spawn(struct criu **ret, const struct criu_spawn *s, struct err *e);
/*
 * Closes the socket, which makes criu give up at its next notification. Kills criu if it has not
 * exited after @timeout_ms, and reaps it. Returns NULL.
 */
struct criu *criu_free(struct criu *c, int timeout_ms);
void criu_freep(struct criu **c);

int criu_fd(const struct criu *c);
pid_t criu_pid(const struct criu *c);
int criu_pidfd(const struct criu *c);
/* Returns the CPU time that criu has used so far, without its children; 0 if unknown. */
uint64_t criu_used_usec(const struct criu *c);

/* Appends to the external resources in @o, which criu_opts_done() frees. Returns 0 or -ENOMEM. */
int criu_add_external(CriuOpts *o, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
void criu_opts_done(CriuOpts *o);

/*
 * Gives a copy of @fd to a criu that is about to restore (ckpt/preload/restore/late_descriptors.c).
 * Returns its number there, or a negative errno.
 */
int criu_give_fd(struct criu *c, int fd);
int criu_request(struct criu *c, const CriuReq *req);
int criu_answer(struct criu *c, bool ok);
/* Answers a notification with success. Returns 0, or a negative errno with a message in @e. */
int criu_continue(struct criu *c, struct err *e);
/*
 * Reads an event without blocking. Returns 1, 0 if there is none yet, or a negative errno:
 * -ECONNRESET if criu is gone.
 */
int criu_next(struct criu *c, struct criu_event *ret);
/* Like criu_next(), but waits for the event, or returns -ETIMEDOUT. */
int criu_wait(struct criu *c, struct criu_event *ret, int timeout_ms);
/* Waits until criu has exited, and reaps it. Returns 0 or a negative errno, such as -ETIMEDOUT. */
int criu_reap(struct criu *c, int timeout_ms);
/*
 * Stops or continues criu, to throttle it when it writes images faster than they can be sent. A
 * process that cleans up after the caller's death must send criu SIGCONT.
 */
void criu_pause(struct criu *c, bool on);
/* Asks criu for its version. criu accepts another request afterwards. */
int criu_ask_version(struct criu *c, uint32_t *ret, int timeout_ms);
/*
 * Checks that criu answers, and makes it probe the kernel's features now, unless it has cached
 * them. Otherwise the first dump or restore after boot would spend 40 ms on that. criu accepts
 * another request afterwards.
 */
int criu_probe(struct criu *c, int timeout_ms, struct err *e);
/* Returns the version that criu_probe() has found: 40101 for 4.1.1. */
uint32_t criu_probed_version(const struct criu *c);

#endif
