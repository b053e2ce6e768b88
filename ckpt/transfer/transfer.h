/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Image files on the wire: frames with a 16-byte little-endian header {u16 kind; u16 zero;
 * u32 id; u32 len; u32 zero}, then the body.
 *
 *	PAGES  body = u64 address, u32 process, u32 zero, pages: what the job's memory holds there.
 *	       A page may come again, as the job runs on until STATE
 *	MAP    body = u64 process, {u64 start, u64 end}…: these pages it has; all of them were sent
 *	STATE  body = the guest's blob; once
 *	EXTRA  body = worker.Extra; once
 *	FILE   body = name; ids count from 0
 *	DATA   body = the next bytes of file @id
 *	END    body = u64 size, u64 XXH3 of file @id
 *	DONE   body = u64 number of files, u64 bytes of all DATA
 *	OK     from the receiver: everything is there and right
 *	FAIL   from either end, its last word: body = one sentence
 *
 * Version 2 (ENGINE_STREAM_VERSION) adds:
 *
 *	NEED   body = u64 bytes of memory to reserve; once, first. The receiver answers OK or FAIL
 *	REPEAT body = as PAGES, but for each page the u64 address of an equal page of that process
 *	PACKED body = frames PAGES, REPEAT and MAP, compressed; id = enum codec
 *
 * Page images are sent while criu writes them, all others when it has finished. Both ends are
 * non-blocking: pump when the stream is readable or writable.
 */
#ifndef MOSIX_CKPT_TRANSFER_TRANSFER_H
#define MOSIX_CKPT_TRANSFER_TRANSFER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"
#include "common/net/stream.h"

#define XFER_HEADER 16
#define XFER_DATA_MAX (1u << 20)
#define XFER_EXTRA_MAX (2u << 20)
#define XFER_FILES_MAX 65536u
#define XFER_PAGES_HEAD 16u       /* before the pages of PAGES */
#define XFER_PAGES_MAX 255u       /* pages in one */
#define XFER_MAP_MAX 65000u       /* ranges in one MAP */
#define XFER_BATCH_MAX (2u << 20) /* bytes of the frames in one PACKED */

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
	_XFER_KIND_MAX,
};

struct xfer_head {
	enum xfer_kind kind;
	uint32_t id;
	uint32_t len;
};

void xfer_head_pack(const struct xfer_head *h, uint8_t ret[XFER_HEADER]);
/* Reads a u64 of a body. */
uint64_t xfer_get64(const uint8_t *p);
/* Writes OK, or FAIL with @why. */
int xfer_write_end(struct stream *s, const struct err *why, int timeout_ms);
/* 0 or -EPROTO; checks what each kind may have for a length. */
int xfer_head_unpack(const uint8_t buf[XFER_HEADER], struct xfer_head *ret);

/* ---------------------------------------------------------------- the source */

struct xfer_sender;

/* Sends NEED and waits for the answer. 0, or negative with a sentence. */
int xfer_ask_memory(struct stream *s, uint64_t bytes, int timeout_ms, struct err *e);
/* @stream and the directory are borrowed. */
int xfer_sender_new(struct xfer_sender **ret, struct stream *s, int dir);
struct xfer_sender *xfer_sender_free(struct xfer_sender *x);
/* Queues STATE or EXTRA; the data is copied. */
int xfer_sender_blob(struct xfer_sender *x, enum xfer_kind kind, const void *data, size_t len);
/* Looks for page images that criu has begun; to be called now and then while it works. */
int xfer_sender_look(struct xfer_sender *x);
/* criu has finished: every file goes out, then DONE. */
int xfer_sender_finish(struct xfer_sender *x);
/* Writes as much as goes: 1 = everything incl. DONE is written; 0 = not yet; or negative. */
int xfer_sender_pump(struct xfer_sender *x);
bool xfer_sender_wants_write(const struct xfer_sender *x);
uint64_t xfer_sender_bytes(const struct xfer_sender *x);
/* The move has failed at this end: tells the other one @why. */
int xfer_sender_fail(struct xfer_sender *x, const struct err *why, int timeout_ms);
/* The receiver's answer: 1 = OK, 0 = none yet, negative = FAIL (sentence in @e) or broken. */
int xfer_sender_answer(struct xfer_sender *x, struct err *e);

/* ----------------------------------------------------------- the destination */

struct xfer_receiver;

enum {
	_XFER_MORE,
	XFER_GOT_STATE, /* see xfer_receiver_state() */
	XFER_GOT_ALL,   /* every file complete and right */
	XFER_GOT_NEED,  /* see xfer_receiver_need(); the source waits for an answer */
	XFER_GOT_MUCH,  /* there may be more: time to say so */
};

struct page_store;

/* At most @max_bytes of images are taken. @pages (or NULL: none are taken) is borrowed. */
int xfer_receiver_new(struct xfer_receiver **ret, struct stream *s, int dir, uint64_t max_bytes,
		      struct page_store *pages);
struct xfer_receiver *xfer_receiver_free(struct xfer_receiver *x);
/* 0 = wait for more; XFER_GOT_*: call again; or negative with a sentence. */
int xfer_receiver_pump(struct xfer_receiver *x, struct err *e);
uint64_t xfer_receiver_bytes(const struct xfer_receiver *x);
uint64_t xfer_receiver_need(const struct xfer_receiver *x);
const uint8_t *xfer_receiver_state(const struct xfer_receiver *x, size_t *ret_len);
const uint8_t *xfer_receiver_extra(const struct xfer_receiver *x, size_t *ret_len);
/* Sends OK, or FAIL with @why. */
int xfer_receiver_answer(struct xfer_receiver *x, const struct err *why, int timeout_ms);

#endif
