/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The guest's end of the job link: copies bytes between the job's pipes and terminal and the link,
 * and frames between the link and its current path. Applies the deputy's signals, terminal settings
 * and job control. The link keeps running while the copy is frozen, because its state stays valid
 * on either node; only I/O with the job pauses.
 *
 * After the restore of a checkpoint it skips the input that the job already had, and kills the job
 * if the input ends before that point.
 */
#ifndef MOSIX_JOB_GUEST_STREAMS_H
#define MOSIX_JOB_GUEST_STREAMS_H

#include "job/container/stdio_ends.h"
#include "job/guest/daemon_connection.h"
#include "job/link/lane.h"

struct streams;

/* A place in all of the job's output: an offset for each stream. Posts count as LINK_CONTROL's. */
struct output_mark {
	uint64_t offsets[LINK_STREAM_END];
};

/* These callbacks pass the deputy's requests on to the job's processes. */
struct streams_handlers {
	void (*on_signal)(void *arg, int sig, bool group);
	void (*on_ground)(void *arg, bool foreground);
	void (*on_result)(void *arg, int64_t result); /* of streams_ask_kill() or streams_call() */
	void (*on_file_result)(void *arg, int64_t result); /* of streams_call_for_file() */
	void (*on_parent_ended)(void);
	void (*on_interrupt_key)(void *arg); /* the job's terminal turns it into SIGINT */
};

struct streams *streams_new(const struct job_copy *copy, struct daemon_connection *daemon,
			    const struct streams_handlers *handlers, void *arg);
/* Takes over the data of GuestStart.first_input. */
void streams_note_first_input(struct streams *s, ProtobufCBinaryData *input);
/* Creates the pipes and the terminal of a new job; see stdio_create(). */
int streams_create(struct streams *s, const struct stdio_spec *spec, int ret_child[LINK_STREAM_END],
		   struct err *e);
/* Returns the guest's ends of the streams. */
struct stdio *streams_stdio(struct streams *s);
struct lane *streams_lane(const struct streams *s);
/* Acts on the deputy's control messages. Call it before streams_before_wait(). */
void streams_take_messages(struct streams *s);
/* The same, but first reads a direct path, whose messages the daemon's could overtake. */
void streams_catch_up(struct streams *s);
/* Waits until mosix-init has sent the signals of which it has been told. */
void streams_await_signal(struct streams *s);
/* Does the I/O that the last events made possible. Call it before the loop waits. */
void streams_before_wait(struct streams *s);

/* Queues as much terminal output as fits, so that it precedes the next report on the job. */
void streams_take_tty(struct streams *s);
/* The same, and lets no early write linger. */
void streams_hurry(struct streams *s);
/* The same for all output, out of turn, and even while the job is being frozen. */
void streams_take_output(struct streams *s);
/* Reads the output whose turn has come (turns.h), and goes on until that is empty. */
void streams_take_turn(struct streams *s, unsigned int stream);
/* True if the job has closed this pipe, and we have read all its data. */
bool streams_has_only_end(const struct streams *s, unsigned int stream);
/* Marks the output of the turns so far, except that of the @next stream. */
void streams_mark_turns(const struct streams *s, unsigned int next, struct output_mark *ret);
/* Marks all that the job has written and closed so far. */
void streams_mark_output(const struct streams *s, struct output_mark *ret);
/* Returns how much the deputy has yet to write up to @mark. Call streams_take_tty() first. */
uint64_t streams_bytes_before(const struct streams *s, const struct output_mark *mark);
/* @kind is LINK_STOPPED with the signal, or LINK_ENDED with the wait status. */
void streams_tell_deputy(struct streams *s, enum link_kind kind, int arg);
/* Makes later control messages wait for what the job has written. Returns 0 or a negative errno. */
int streams_flush(struct streams *s);
/* Sends LINK_WANT, unless input waits for the job. Returns 0 or a negative errno. */
int streams_want(struct streams *s, unsigned int stream, uint32_t count);
/* True if no input has arrived since that. A count of 0 withdraws it, but may come too late. */
bool streams_is_wanted(const struct streams *s, unsigned int stream);
/* Returns how many bytes of that input the job has been given. */
uint64_t streams_input_total(const struct streams *s, unsigned int stream);
/* Returns how many of those it has read. */
uint64_t streams_input_position(const struct streams *s, unsigned int stream);
/* Gives the job no input behind @end for now. The second is true if some waits there. */
void streams_limit_input(struct streams *s, unsigned int stream, uint64_t end);
bool streams_withholds_input(const struct streams *s, unsigned int stream);
/* Takes the input before that @position away again. Returns false if it cannot. */
bool streams_drop_input(struct streams *s, unsigned int stream, uint64_t position);
/* Returns the link_output_bit() of each input of which the deputy has taken nothing too much. */
uint64_t streams_find_settled(const struct streams *s);
/* Takes that result over from the source of a move. */
void streams_note_settled(struct streams *s, uint64_t settled);
/* Sends LINK_CALL behind the job's output. Returns 0 or a negative errno. */
int streams_call(struct streams *s, enum link_call call, const uint64_t args[LINK_CALL_WORDS]);
/* The same for a relayed file, whose output comes by streams_put() and not through its pipe. */
int streams_call_for_file(struct streams *s, enum link_call call,
			  const uint64_t args[LINK_CALL_WORDS]);
void streams_begin_file(struct streams *s, unsigned int stream);
int streams_put(struct streams *s, unsigned int stream, const void *data, size_t len);
/*
 * Sends a write that goes on where the last LINK_CALL_WRITE has ended, and needs no call. Returns
 * false without room, or if it would overtake other output.
 */
bool streams_put_early(struct streams *s, unsigned int stream, const void *data, size_t len);
/* Passes their results on although the job is being frozen. False if another message is first. */
bool streams_take_file_results(struct streams *s);
/* Sends LINK_KILL. Returns 0 or a negative errno. */
int streams_ask_kill(struct streams *s, uint32_t pid, uint16_t sig);
/* Sends LINK_DESCENDANT. Returns 0 or a negative errno. */
int streams_tell_descendant(struct streams *s, uint32_t pid);
/* Sends LINK_OFFSET. */
void streams_tell_offset(struct streams *s, unsigned int stream, uint64_t offset);
/* Sends LINK_KEYS, just before streams_end(). */
void streams_return_keys(struct streams *s);
/* Closes the job's input. Call it once, when init is gone. */
void streams_end(struct streams *s);
/* True if the job has written to a pipe what the deputy has not confirmed. */
bool streams_has_output(const struct streams *s);
/* True if the deputy has written all of this output, and can write more. */
bool streams_is_idle(const struct streams *s, unsigned int stream);
/* True if the deputy has written all that the guest has taken from the job's pipes. */
bool streams_is_flushed(const struct streams *s);
/* True once the deputy has all output of the ended job. */
bool streams_is_finished(const struct streams *s);
/* True until the deputy has taken the last post of a semaphore. */
bool streams_is_posting(const struct streams *s);
/* True once a split process has a deputy, and the input that was waiting for it. */
bool streams_has_begun(const struct streams *s);

/* These handle LinkUp (and take its @fd), LinkDown and a frame that came through the daemon. */
void streams_link_up(struct streams *s, const Mosix__LinkUp *m, int fd);
void streams_link_down(struct streams *s);
void streams_link_frame(struct streams *s, const struct chan_frame *f);
/* Takes the path down if it led through the daemon. */
void streams_daemon_lost(struct streams *s);

/* Stops I/O with a job that is about to be frozen. */
void streams_stop(struct streams *s);
/* See stdio_freeze(), stdio_thaw(), stdio_pack() and stdio_restore(); these add the job link. */
int streams_freeze(struct streams *s);
void streams_thaw(struct streams *s);
int streams_pack(const struct streams *s, struct packer *p);
int streams_unpack(struct streams *s, struct unpacker *u, bool from_checkpoint,
		   struct engine_inherit *ret_inherit, size_t *ret_count, struct err *e);
/* These carry where the unread output may be cut. Call them after the two calls above. */
int streams_pack_pieces(const struct streams *s, struct packer *p);
int streams_unpack_pieces(struct streams *s, struct unpacker *u, struct err *e);
/* True while the job has not yet got the input that follows its checkpoint. */
bool streams_is_skipping(const struct streams *s);

#endif
