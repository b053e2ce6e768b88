/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * One end of a job link (job/link/link.h), in the deputy or in the guest. It buffers the byte
 * streams and queues the control messages (signals, terminal settings, job control) until the peer
 * acknowledges them. The guest packs its endpoint for a move or a checkpoint, and restarts it for a
 * new deputy when a checkpoint is restored.
 *
 * An endpoint is pure: it uses no descriptors and no clock. Its owner moves bytes between
 * descriptors and the endpoint, and frames between the endpoint and the current path:
 *
 *	a path came up:    endpoint_path_up(), then endpoint_next_to_send() until it returns false
 *	a frame arrived:   endpoint_receive(); on error call endpoint_path_down() and reconnect
 *	user/job wrote:    n = read(fd, buf, endpoint_space(ep, s)); endpoint_put(ep, s, buf, n)
 *	user/job closed:   endpoint_put_eof(ep, s)
 *	bytes arrived:     n = endpoint_pending(ep, s, &p); n = write(fd, p, n);
 *	                   endpoint_delivered(ep, s, n)
 *	endpoint_is_at_end(): close(fd); endpoint_end_delivered(ep, s)
 *	write gave EPIPE:  endpoint_break(ep, s)
 *	after any of them: call endpoint_next_to_send()
 *
 * Without a path, the endpoint accepts data until a window is full. Streams are numbered by enum
 * link_stream. Each side may put only into the streams that it sends and deliver only from the
 * others; assertions check this.
 *
 * A byte is "delivered" once the receiving owner has written it to its descriptor. It counts as
 * "consumed" too, unless the owner reports that it is still unread in the job's pipe.
 * endpoint_taken() is the sender's count of consumed bytes. Four tests tell how far a stream is:
 *
 *	sender    is_flushed   all bytes put so far are delivered or dropped; more may follow
 *	sender    is_finished  the EOF is delivered too, or the stream is broken; final
 *	receiver  is_at_end    only the EOF is left to deliver: the owner must close its descriptor
 *	receiver  is_closed    the owner has delivered the EOF or broken the stream; final
 */
#ifndef MOSIX_JOB_LINK_ENDPOINT_H
#define MOSIX_JOB_LINK_ENDPOINT_H

#include <stddef.h>
#include <stdint.h>

#include "common/pack.h"
#include "job/link/link.h"

/* The most that a sender buffers per stream: the window, plus the output of a drained terminal. */
#define ENDPOINT_STREAM_MAX (LINK_WINDOW + (1u << 20))
#define ENDPOINT_CONTROL_QUEUE 64 /* unacknowledged control messages per direction */
#define ENDPOINT_CONTROL_DATA 64  /* maximum body of a control message, in bytes */

struct endpoint;

enum endpoint_side { ENDPOINT_DEPUTY, ENDPOINT_GUEST };

/* endpoint.c: the endpoint and its path */

int endpoint_new(struct endpoint **ret, enum endpoint_side side);
struct endpoint *endpoint_free(struct endpoint *ep);
void endpoint_freep(struct endpoint **ep);
/* Adds an extra stream. Both ends must add the same ones before their first path. */
void endpoint_add_stream(struct endpoint *ep, unsigned int stream);
/* Returns the number after that of the highest stream. */
unsigned int endpoint_stream_end(const struct endpoint *ep);

/*
 * Starts using a new path. After the HELLOs, anything that was lost on the old path is sent again.
 */
void endpoint_path_up(struct endpoint *ep);
void endpoint_path_down(struct endpoint *ep);
/* True if the path is up and the peer's HELLO has arrived. */
bool endpoint_is_synced(const struct endpoint *ep);

/*
 * Processes a frame and copies its data. Returns 0, -ENOMEM, or -EPROTO if the peer may not send
 * this frame now; the caller then drops the path.
 */
int endpoint_receive(struct endpoint *ep, const struct link_frame *f);
/*
 * Returns true and the next frame, which the caller must send now and in full. The frame's data is
 * valid until the next call on @ep.
 */
bool endpoint_next_to_send(struct endpoint *ep, struct link_frame *ret);

/*
 * These carry the first bytes of each input from a new deputy to a new guest, before the two have a
 * path. The second returns 0, -EPROTO or -ENOMEM.
 */
void endpoint_pack_input(const struct endpoint *ep, struct packer *p);
int endpoint_unpack_input(struct endpoint *ep, struct unpacker *u);

/* endpoint.c: the sending side of a stream */

/* Returns how many more bytes fit into the window; 0 after EOF or BROKEN. */
size_t endpoint_space(const struct endpoint *ep, unsigned int stream);
/*
 * Queues data. Returns 0, -ENOBUFS beyond ENDPOINT_STREAM_MAX, -ENOMEM, or -EPIPE after BROKEN,
 * which discards the data. Output counts as one piece (job/link/pieces.h).
 */
int endpoint_put(struct endpoint *ep, unsigned int stream, const void *data, size_t len);
/* From now on the stream serves a relayed file: the receiver collects what endpoint_put() queues.
 */
void endpoint_begin_writes(struct endpoint *ep, unsigned int stream);
/*
 * Queues one write to that file, which must fit into the window. The receiver gets it whole, and
 * ahead of the other streams. Short ones linger while earlier ones are under way.
 */
int endpoint_put_write(struct endpoint *ep, unsigned int stream, const void *data, size_t len);
/* Lets nothing linger that has been put so far. */
void endpoint_hurry(struct endpoint *ep);
void endpoint_put_eof(struct endpoint *ep, unsigned int stream);
uint64_t endpoint_put_total(const struct endpoint *ep, unsigned int stream);
/* Returns the bytes from @offset on, which must be unacknowledged and below the total. */
const uint8_t *endpoint_put_bytes(const struct endpoint *ep, unsigned int stream, uint64_t offset);
/* True if the peer sent BROKEN. The owner then closes its read end, so that the writer notices. */
bool endpoint_is_broken(const struct endpoint *ep, unsigned int stream);
/* True if all data and the EOF were delivered at the other side, or the stream is broken. */
bool endpoint_is_finished(const struct endpoint *ep, unsigned int stream);
/* True if no byte awaits an acknowledgement, as is also the case after BROKEN. Ignores the EOF. */
bool endpoint_is_flushed(const struct endpoint *ep, unsigned int stream);
/*
 * Returns how many bytes the other side is known to have consumed: the delivered bytes, minus those
 * left unread if the stream is broken.
 */
uint64_t endpoint_taken(const struct endpoint *ep, unsigned int stream);

/* endpoint.c: the receiving side of a stream */

/* Returns the number of received but undelivered bytes. *@ret_data is valid until the next call. */
size_t endpoint_pending(const struct endpoint *ep, unsigned int stream, const uint8_t **ret_data);
/* True if those bytes have come as LINK_DATA_COLLECTED. */
bool endpoint_is_collected(const struct endpoint *ep, unsigned int stream);
/* Returns how many of the pending bytes of output to give to one write() on a pipe. */
size_t endpoint_next_write(const struct endpoint *ep, unsigned int stream);
/* Reports that the owner has written the first @len pending bytes to its descriptor. */
void endpoint_delivered(struct endpoint *ep, unsigned int stream, size_t len);
uint64_t endpoint_delivered_total(const struct endpoint *ep, unsigned int stream);
/*
 * Reports that the last @unread delivered bytes still wait in the job's pipe. They are acknowledged
 * only once they are read. endpoint_pack() does not save this number.
 */
void endpoint_set_unread(struct endpoint *ep, unsigned int stream, uint64_t unread);
/*
 * While @hold is set, the stream's acknowledgement goes only ahead of data or a control message,
 * which may tell somebody that the job has read. endpoint_pack() does not save this.
 */
void endpoint_hold_acks(struct endpoint *ep, unsigned int stream, bool hold);
/*
 * True if the peer sent EOF and all data was delivered, until endpoint_end_delivered() is called.
 */
bool endpoint_is_at_end(const struct endpoint *ep, unsigned int stream);
/* Reports that the owner has passed the EOF on. */
void endpoint_end_delivered(struct endpoint *ep, unsigned int stream);
/* True after endpoint_end_delivered() or endpoint_break(). */
bool endpoint_is_closed(const struct endpoint *ep, unsigned int stream);
/* Reports that the stream's reader is gone: drops the pending data and tells the peer. */
void endpoint_break(struct endpoint *ep, unsigned int stream);
/*
 * Like endpoint_break(), but also works after the end was delivered. The last @unread delivered
 * bytes are still in the job's pipe and will never be read.
 */
void endpoint_break_unread(struct endpoint *ep, unsigned int stream, uint64_t unread);
/* True once the peer has acknowledged BROKEN, and so knows how many bytes were consumed. */
bool endpoint_is_break_acked(const struct endpoint *ep, unsigned int stream);

/* endpoint.c: control messages, which endpoint_control.c checks and stores */

/*
 * Queues a control message. Control messages are delivered once and in order, and the receiver
 * confirms each after acting on it. A WINSIZE replaces an earlier one that is still unsent. Returns
 * 0, -ENOBUFS, or -EINVAL for a bad kind or length.
 */
int endpoint_control_put(struct endpoint *ep, enum link_kind kind, uint16_t arg, const void *data,
			 size_t len);
/*
 * Peeks at the oldest received control message that endpoint_control_done() has not yet confirmed.
 * @ret->data is valid until the next call.
 */
bool endpoint_control_next(const struct endpoint *ep, struct link_frame *ret);
void endpoint_control_done(struct endpoint *ep);
/* True if the peer has acted on all control messages that were put. */
bool endpoint_control_is_finished(const struct endpoint *ep);
/* These count the control messages that were put, and those on which the peer has acted. */
uint64_t endpoint_control_put_total(const struct endpoint *ep);
uint64_t endpoint_control_done_total(const struct endpoint *ep);
/* True if data that is put now still goes ahead of a new control message or end of file. */
bool endpoint_has_new_event(const struct endpoint *ep);

/* endpoint_pack.c: moves and checkpoints */

/*
 * Serialises all state except the path, for a job that moves. The caller frees *@ret. Returns 0 or
 * -ENOMEM.
 */
int endpoint_pack(const struct endpoint *ep, uint8_t **ret, size_t *ret_len);
/* Creates an endpoint from the output of endpoint_pack(). Returns 0, -EPROTO or -ENOMEM. */
int endpoint_unpack(struct endpoint **ret, const uint8_t *data, size_t len);
/*
 * Prepares an endpoint from a checkpoint for a new deputy: all streams count from 0 again. Keeps
 * the unacknowledged output, and drops undelivered input and all control messages.
 *
 * The new deputy sends each input from its start, so @ret_skip says for each stream how many bytes
 * the caller must skip: those delivered before the checkpoint. An input that was already closed
 * (endpoint_is_closed()) is broken instead, so that the deputy stops sending.
 */
void endpoint_restart(struct endpoint *ep, uint64_t ret_skip[LINK_STREAM_END]);
/* These carry the pieces of the unacknowledged output. Unpack them after a restart. */
void endpoint_pack_pieces(const struct endpoint *ep, struct packer *p);
void endpoint_unpack_pieces(struct endpoint *ep, struct unpacker *u);

#endif
