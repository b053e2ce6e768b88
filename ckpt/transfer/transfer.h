/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The image stream, which carries a job's memory and criu's images from the source's worker to the
 * destination's, or between a worker and mosix-store. Each frame has a 16-byte little-endian header
 * {u16 kind; u16 zero; u32 id; u32 len; u32 zero}, then the body.
 *
 *	PAGES  body = u64 address, u32 process, u32 zero, then the pages from that address on.
 *	       A page may be sent again, because the job keeps running until STATE
 *	MAP    body = u64 process, {u64 start, u64 end}…: its pages, all of them already sent
 *	STATE  body = the guest's blob; once
 *	EXTRA  body = worker.Extra; once
 *	FILE   body = name; ids count from 0
 *	DATA   body = the next bytes of file @id
 *	END    body = u64 size, u64 XXH3 of file @id
 *	DONE   body = u64 number of files, u64 bytes of all DATA
 *	OK     from the receiver: everything has arrived intact
 *	FAIL   from either end, as its last frame: id = enum cause, body = an error message
 *	MAPPED to mosix-store: body = kept.List; before DONE, without an answer
 *
 * That is the *plain stream*, which mosix-store gets, because it compares and compresses the pages
 * itself. A move also uses these frames:
 *
 *	NEED   body = u64 bytes of memory to reserve; once, first. The receiver answers OK or FAIL
 *	MAPPED body = worker.MappedFiles; once, after NEED. The receiver fetches them and answers OK
 *	REPEAT body = as PAGES, but for each page the u64 address of an equal page of that process
 *	PACKED body = frames PAGES, REPEAT and MAP, compressed; id = enum codec
 *	SHARED body = ckpt/memory/shared_file.h: the file of shared memory in slot @id from now on.
 *	       Its pages and its map have the process SHARED_OWNER + @id, and offsets as addresses
 *	SYNC   the receiver answers OK, having stored all earlier pages; only before STATE
 *
 * In both streams, *stashes* hold the pages that processes share since a fork. In PAGES and REPEAT,
 * XFER_STASH(k) takes the place of the process and the zero. A MAP of XFER_STASH(k) | process lists
 * the addresses at which that process has the pages of that stash.
 *
 * Page images are sent while criu writes them, all other images when it has finished. Both ends are
 * non-blocking: call their pump function when the stream is readable or writable.
 */
#ifndef MOSIX_CKPT_TRANSFER_TRANSFER_H
#define MOSIX_CKPT_TRANSFER_TRANSFER_H

#include <stddef.h>
#include <stdint.h>

#include "common/err.h"
#include "common/net/channel.h"
#include "common/net/stream.h"

#define XFER_HEADER 16
/* Size limit of the guest's blob: room for three full 1 MiB pipes and the data in flight. */
#define XFER_STATE_MAX (CHAN_FRAME_MAX - (64u << 10))
#define XFER_DATA_MAX (1u << 20)
#define XFER_EXTRA_MAX (2u << 20)
#define XFER_FILES_MAX 65536u
#define XFER_PAGES_HEAD 16u       /* bytes of a PAGES body before its pages */
#define XFER_PAGES_MAX 255u       /* pages in one PAGES or REPEAT */
#define XFER_MAP_MAX 65000u       /* ranges in one MAP */
#define XFER_BATCH_MAX (2u << 20) /* bytes of the frames in one PACKED */
#define XFER_STASHES 8u           /* so many different shared pages can have one address */
#define XFER_STASH(k) (((uint64_t)(k) + 1) << 32)

enum xfer_kind {
	XFER_STATE = 1,
	XFER_EXTRA,
	XFER_FILE,
	XFER_DATA,
	XFER_END,
	XFER_DONE,
	XFER_OK,
	XFER_FAIL,
	XFER_PAGES,
	XFER_MAP,
	XFER_NEED,
	XFER_REPEAT,
	XFER_PACKED,
	XFER_MAPPED,
	XFER_SHARED,
	XFER_SYNC,
	_XFER_KIND_MAX,
};

struct xfer_head {
	enum xfer_kind kind;
	uint32_t id;
	uint32_t len;
};

/* ------------------------------------------------------ both ends: transfer.c */

void xfer_head_pack(const struct xfer_head *h, uint8_t ret[XFER_HEADER]);
/*
 * Reads until @buf, which holds *@len bytes, holds @size. Returns 1 when it does, 0 if the stream
 * would block, or a negative errno.
 */
int xfer_read(struct stream *s, uint8_t *buf, size_t size, size_t *len);
/* Writes FAIL with @why, or OK if @why is NULL. */
int xfer_write_end(struct stream *s, const struct err *why, int timeout_ms);
/* Parses a header and checks the length against the limits of its kind. Returns 0 or -EPROTO. */
int xfer_head_unpack(const uint8_t buf[XFER_HEADER], struct xfer_head *ret);

/* ------------------------------------------------------ the source: sender.c */

struct xfer_sender;

/* Sends NEED and waits for the reply. Returns 0, or a negative errno with a message in @e. */
int xfer_ask_memory(struct stream *s, uint64_t bytes, int timeout_ms, struct err *e);
/* Sends MAPPED with the packed @list and waits for the reply. Returns as xfer_ask_memory() does. */
int xfer_ask_mapped(struct stream *s, const void *list, size_t len, int timeout_ms, struct err *e);
/* The same for SYNC. */
int xfer_ask_sync(struct stream *s, int timeout_ms, struct err *e);
/* Creates a sender for the images in @dir. Borrows @s and @dir. */
int xfer_sender_new(struct xfer_sender **ret, struct stream *s, int dir);
struct xfer_sender *xfer_sender_free(struct xfer_sender *x);
/* Queues STATE or EXTRA; the data is copied. */
int xfer_sender_blob(struct xfer_sender *x, enum xfer_kind kind, const void *data, size_t len);
/* Looks for page images that criu has begun. Call it periodically while criu runs. */
int xfer_sender_scan(struct xfer_sender *x);
/* Queues all remaining files, then DONE. Call it when criu has finished. */
int xfer_sender_finish(struct xfer_sender *x);
/*
 * Writes until the stream would block. Returns 1 once DONE is written, 0 before that, or a negative
 * errno.
 */
int xfer_sender_pump(struct xfer_sender *x);
bool xfer_sender_wants_write(const struct xfer_sender *x);
uint64_t xfer_sender_bytes(const struct xfer_sender *x);
/* Tells the receiver that the move has failed at this end, and @why. */
int xfer_sender_fail(struct xfer_sender *x, const struct err *why, int timeout_ms);
/*
 * Reads the receiver's reply. Returns 1 for OK, 0 if there is none yet, or a negative errno with a
 * message in @e; -EREMOTEIO means FAIL.
 */
int xfer_sender_answer(struct xfer_sender *x, struct err *e);

/* ----------------------------------------------- the destination: receiver.c */

struct xfer_receiver;

enum {
	_XFER_MORE,
	XFER_GOT_STATE,    /* see xfer_receiver_blob() */
	XFER_GOT_ALL,      /* all files have arrived intact */
	XFER_GOT_NEED,     /* see xfer_receiver_need(); the source waits for an answer */
	XFER_GOT_MAPPED,   /* see xfer_receiver_blob(); the source waits for an answer */
	XFER_GOT_PROGRESS, /* many pages have arrived: report progress */
	XFER_GOT_SYNC,     /* the source waits for an answer */
};

struct page_store;

/*
 * Creates a receiver that writes at most @max_bytes of images to @dir. Borrows @pages; if that is
 * NULL, page frames are a protocol error.
 */
int xfer_receiver_new(struct xfer_receiver **ret, struct stream *s, int dir, uint64_t max_bytes,
		      struct page_store *pages);
struct xfer_receiver *xfer_receiver_free(struct xfer_receiver *x);
/*
 * Reads until the stream would block, then returns 0. Returns XFER_GOT_* when the caller must act
 * and call again, or a negative errno with a message in @e.
 */
int xfer_receiver_pump(struct xfer_receiver *x, struct err *e);
uint64_t xfer_receiver_bytes(const struct xfer_receiver *x);
uint64_t xfer_receiver_need(const struct xfer_receiver *x);
/* Returns the body of the frame STATE, EXTRA or MAPPED, or NULL if it has not arrived. */
const uint8_t *xfer_receiver_blob(const struct xfer_receiver *x, enum xfer_kind kind,
				  size_t *ret_len);

#endif
