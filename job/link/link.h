/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The wire format of the job link, which carries standard input and output, the terminal, signals
 * and job control between the deputy (at home) and the guest (where the job runs). The path below
 * the link may break or change at any time: the job moves, a daemon restarts, a cable is cut.
 * Therefore streams count their bytes, control messages are numbered, and a sender keeps everything
 * that is unacknowledged, so that nothing is lost, duplicated or reordered. job/link/endpoint.h
 * implements this for both ends.
 *
 * A path carries frames of type MSG_LINK on a channel (common/net/channel.h), directly or through
 * the daemons. A frame consists of a 16-byte reference (u64 job, u32 gen, u32 zero), this 16-byte
 * header, and @len bytes of body:
 *
 *	u8 kind; u8 stream; u16 arg; u32 len; u64 seq		(all little-endian)
 *
 * DATA: seq is the stream offset of the first byte, counted from the job's start. A frame of output
 * is a piece (job/link/pieces.h). For a relayed file (job/guest/relayed_files.h), arg may be
 * LINK_DATA_UNFINISHED: the frame may end inside a write, so the deputy waits for one without that
 * mark. Or it is LINK_DATA_COLLECTED: the bytes belong to the next LINK_CALL_WRITE.
 *
 * ACK: all bytes before seq are delivered. For standard input that means read by the job; for
 * keys, written to its terminal; for output, written to the user's descriptor. With
 * arg = LINK_ACK_EOF the end of the stream is delivered too. For the stream LINK_CONTROL, seq is
 * the number of the last control message that was acted upon.
 *
 * EOF: seq is the length of the whole stream. With arg = LINK_EOF_BROKEN this is the reply to
 * BROKEN.
 *
 * HELLO: the first frame on every path, in both directions; other frames are ignored until it
 * arrives. The body is one u64 for each stream number up to the job's highest: the next expected
 * offset if the peer sends that stream, otherwise 0, and for LINK_CONTROL the last control number
 * received. The peer resumes there.
 *
 * BROKEN: the stream's reader is gone (the deputy got EPIPE, or the job closed its input). The
 * sender drops its data and behaves like a pipe without a reader. As far as the receiver knows, all
 * bytes before seq were read.
 *
 * Control messages have seq = 1, 2, … in each direction. From the deputy to the guest:
 * - SIGNAL: send the signal arg to the job's main process, or with LINK_SIGNAL_GROUP to its process
 *   group (for signals that the deputy's whole group got).
 * - WINSIZE: the body is a struct winsize. With arg = LINK_PARENT_ENDED it says instead that the
 *   deputy's parent has ended, so the job's must. The deputies in a family's checkpoint say it so.
 * - TERMIOS: the body is a struct termios.
 * - CONT: the deputy was continued; continue the job's processes. With arg = LINK_CONT_IF_STOPPED
 *   a job that runs gets no signal.
 * - GROUND: arg is 1 if the deputy is in the foreground of the user's terminal. If it is 0, the job
 *   must be in the background of its own terminal too.
 * - BEGIN: the deputy of a split process has sent the input that was waiting; the process may run.
 * - KILLED: the answer to KILL; arg is 0 or the errno.
 *
 * From the guest to the deputy:
 * - STOPPED: the signal arg stopped the job's main process; the deputy stops itself. With
 *   arg = LINK_STOPPED_WITH_DEPUTY, home has stopped it because the deputy was stopped. A deputy
 *   that reads this runs again, and repeats its CONT, which may have overtaken that stop.
 * - ENDED: the job's main process ended with the wait(2) status arg. Its last output may still be
 *   in flight.
 * - OFFSET: the job has ended, and had a file in place of the stream arg. The body is the
 *   u64 offset at which the job has left that file, or the negative errno of a failed write.
 * - KILL: call kill(2) with the signal arg, which may be 0, on the process of home whose u32 PID is
 *   the body. The guest waits for the answer before it asks again, or moves.
 * - FLUSH: the job has written its output arg up to the u64 in the body. Later calls wait for that;
 *   is_held() in cli/run/deputy.c has the exceptions.
 * - KEYS: the job has ended. The body holds the next keys that wait unread in its terminal, or
 *   none. arg is 1 if further keys follow, or if the guest has dropped them.
 * - CALL: make the enum link_call arg. The body is three u64: a semaphore or a stream, and two
 *   arguments. Except for a post, the deputy answers with RESULT, whose body is the i64 value or
 *   negative errno. The guest waits for that as for KILLED.
 *
 * Only from the guest of an automatic child (doc/families.md):
 * - WANT: the job waits at the input arg, which the deputy reads only on demand. The body is the
 *   u64 offset up to which the guest has the stream, and a u32 count. The deputy makes one read of
 *   that many bytes, unless it has read beyond the offset. LINK_WANT_ALL ends the demands: the
 *   deputy treats the input like any other from then on.
 * - LEADS: the main process has made itself a process group, or with arg = 1 a session.
 * - ORPHANS: the main process ended with the wait(2) status arg, and other processes run on.
 * - DESCENDANT: the process with the u32 PID in the body has left together with the main one.
 *
 * Order: control messages and ends of file are *events*. An event follows what was written to all
 * streams before it, as far as pipes and windows have room. The sender takes what waits in its
 * pipes, and sends that first; the receiver passes it on before it acts. Keys are the exception.
 *
 * A frame whose stream has the bit LINK_LANE belongs to the lane (job/link/lane.h).
 *
 * Flow control: a sender has at most LINK_WINDOW unacknowledged bytes in flight per stream.
 */
#ifndef MOSIX_JOB_LINK_LINK_H
#define MOSIX_JOB_LINK_LINK_H

#include <stddef.h>
#include <stdint.h>

#define LINK_HEADER 16
#define LINK_REF 16
#define LINK_DATA_MAX (32u << 10)
#define LINK_BODY_MAX (LINK_REF + LINK_HEADER + LINK_DATA_MAX)
#define LINK_WINDOW (256u << 10)
/* A job's inputs share this window, but each has room for what a pipe of the usual size holds. */
#define LINK_INPUT_WINDOW (2 * (size_t)LINK_WINDOW)
#define LINK_PIPE_BYTES (64u << 10)
#define LINK_LANE 0x80u
#define LINK_DATA_UNFINISHED 1u
#define LINK_DATA_COLLECTED 2u
#define LINK_ACK_EOF 1u
#define LINK_EOF_BROKEN 1u
#define LINK_SIGNAL_GROUP 0x100u
#define LINK_PARENT_ENDED 1u
#define LINK_CONT_IF_STOPPED 1u
/* The number of SIGCONT, because the deputies in old checkpoints accept only signals. */
#define LINK_STOPPED_WITH_DEPUTY 18
#define LINK_WANT_SIZE 12 /* bytes */
#define LINK_WANT_ALL UINT32_MAX
#define LINK_FIRST_INPUT_MAX (128u << 10) /* bytes in JobStart.first_input */
#define LINK_KEYS_MAX 1024                /* bytes in all KEYS messages */

/*
 * Three streams serve the job's standard descriptors of kind STDIO_PIPE. Two more serve its
 * terminal if any descriptor is of kind STDIO_TTY. The extra streams serve descriptors above 2.
 * Each such descriptor takes one number of a pair: the even one for input, the odd one for output.
 */
enum link_stream {
	LINK_IN,      /* deputy -> guest */
	LINK_OUT,     /* guest -> deputy */
	LINK_ERR,     /* guest -> deputy */
	LINK_TTY_IN,  /* deputy -> guest: keyboard input */
	LINK_TTY_OUT, /* guest -> deputy: terminal output */
	LINK_STREAMS,
	LINK_CONTROL = LINK_STREAMS,
	LINK_EXTRA,
};

#define LINK_EXTRA_MAX 32 /* pairs */
#define LINK_STREAM_END (LINK_EXTRA + 2 * LINK_EXTRA_MAX)

/* True if the stream leads from the deputy to the guest. */
static inline bool link_is_input(unsigned int stream)
{
	return stream < LINK_EXTRA ? stream == LINK_IN || stream == LINK_TTY_IN : stream % 2 == 0;
}

enum link_kind {
	LINK_DATA = 1,
	LINK_ACK,
	LINK_EOF,
	LINK_HELLO,
	LINK_BROKEN,
	LINK_SIGNAL,
	LINK_WINSIZE,
	LINK_TERMIOS,
	LINK_STOPPED,
	LINK_CONT,
	LINK_ENDED,
	LINK_GROUND,
	LINK_OFFSET,
	LINK_KILL,
	LINK_KILLED,
	LINK_KEYS,
	LINK_WANT,
	LINK_FLUSH,
	LINK_LEADS,
	LINK_ORPHANS,
	LINK_CALL,
	LINK_RESULT,
	LINK_DESCENDANT,
	LINK_BEGIN,
	_LINK_KIND_MAX,
};

#define LINK_CALL_WORDS 3

enum link_call {
	/*
	 * The first four are those of ckpt/process/far_semaphore.h. For a semaphore, the last word
	 * has the link_output_bit() of each stream that the calling thread has written.
	 */
	LINK_CALL_WAIT,
	LINK_CALL_POST,
	LINK_CALL_VALUE,
	LINK_CALL_POLL,
	LINK_CALL_SEEK,
	LINK_CALL_SYNC,
	LINK_CALL_TRUNCATE,
	LINK_CALL_OPEN, /* FAR_OPEN: the whole body is a name */
	/* The rest are for relayed files (job/guest/relayed_files.h). */
	LINK_CALL_SIZE, /* and the mode, from bit LINK_MODE_SHIFT on */
	/*
	 * The deputy writes all that it has collected with one call. The second word is an offset
	 * in the file, or one of LINK_AT_*. Later output that is not collected goes on from there.
	 */
	LINK_CALL_WRITE,
	LINK_CALL_CHMOD,
	LINK_CALL_CHOWN, /* user and group, or UINT32_MAX */
	LINK_CALL_TOUCH, /* seconds and nanoseconds of the modification, as for futimens() */
	/*
	 * A claim (job/guest/tether/claims.h): the stream, the length of a read, and the job's
	 * position. For lseek(), the first word has 1 + whence too, and the second is the offset.
	 * The result for a pipe has the number of bytes in its low LINK_COUNT_BITS.
	 */
	LINK_CALL_CLAIM,
};

#define LINK_WHENCE_SHIFT 8
#define LINK_FOR_SLEEPER (1u << LINK_WHENCE_SHIFT) /* likewise in the first word, for a pipe */
#define LINK_COUNT_BITS 17
#define LINK_MODE_SHIFT 51
#define LINK_SIZE_MASK ((INT64_C(1) << LINK_MODE_SHIFT) - 1)
#define LINK_AT_OFFSET UINT64_MAX        /* that of the open file, as for write() */
#define LINK_AT_END (UINT64_MAX - 1)     /* the same with O_APPEND */
#define LINK_AT_OWN_END (UINT64_MAX - 2) /* the offset of the open file stays */
#define LINK_WRITE_MAX (64u << 20)       /* bytes; a longer write arrives in parts */
#define LINK_HAS_ROOM (INT64_C(1) << 62) /* in the result of a write; it allows … */
#define LINK_EARLY_MAX (64u << 20)       /* … this many bytes without a call */

/* Returns a bit of its own for each output pipe. */
static inline uint64_t link_output_bit(unsigned int stream)
{
	return stream == LINK_CONTROL ? 0 : UINT64_C(1) << stream / 2;
}

struct link_frame {
	enum link_kind kind;
	uint8_t stream;
	uint16_t arg;
	uint64_t seq;
	const uint8_t *data;
	uint32_t len;
	bool is_of_lane;
};

/* Writes the reference and the header. The caller appends the data. */
void link_frame_pack(uint64_t job, uint32_t gen, const struct link_frame *f,
		     uint8_t ret[LINK_REF + LINK_HEADER]);
/*
 * Decodes a frame; @ret->data points into @body. Returns 0, or -EPROTO if a field is out of range.
 */
int link_frame_unpack(const uint8_t *body, size_t len, uint64_t *ret_job, uint32_t *ret_gen,
		      struct link_frame *ret);

#endif
