/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The guest's ends of a job's pipes and terminal, and their transfer in a move. Unread
 * pipe contents and type-ahead live in the node's kernel. The guest must carry them itself, because
 * criu does not save them when the other end is outside the dumped processes.
 */
#ifndef MOSIX_JOB_CONTAINER_STDIO_ENDS_H
#define MOSIX_JOB_CONTAINER_STDIO_ENDS_H

#include <stddef.h>
#include <stdint.h>
#include <sys/ioctl.h>
#include <sys/types.h>
#include <termios.h>

#include "ckpt/engine/engine.h"
#include "common/err.h"
#include "common/pack.h"
#include "job/container/container.h"
#include "job/link/endpoint.h"
#include "job/link/fifo.h"

enum stdio_kind { STDIO_KIND_NULL, STDIO_KIND_PIPE, STDIO_KIND_TTY, _STDIO_KIND_MAX };

#define STDIO_KEY_MAX 64
#define STDIO_PIPES_MAX (3 + LINK_EXTRA_MAX)
#define STDIO_INHERIT_MAX (STDIO_PIPES_MAX + 1) /* with the terminal */
#define STDIO_PIPE_MAX (1u << 20) /* most bytes that one pipe can carry across a move */

struct stdio_spec {
	enum stdio_kind kinds[3];
	bool err_to_out;               /* stdout and stderr share one pipe */
	uint64_t extra;                /* see struct stdio */
	uid_t owner;                   /* of the pipes and the terminal */
	const struct winsize *winsize; /* or NULL */
	const struct termios *termios; /* or NULL */
};

struct stdio {
	enum stdio_kind kinds[3];
	bool err_to_out;
	uint64_t extra; /* bit n: the job has the stream LINK_EXTRA + n */
	/*
	 * The guest's ends, by the number of their stream: the write end for input, the read end
	 * for output, or -1 if absent or closed. After the end of an input it is a read end, which
	 * only serves to inspect the unread bytes.
	 */
	int pipes[LINK_STREAM_END];
	bool input_ended[LINK_STREAM_END];
	char pipe_keys[LINK_STREAM_END][STDIO_KEY_MAX]; /* "pipe:[INO]" */
	/* We have closed this output's pipe. It still travels, since a restore has a new reader. */
	bool has_lost_reader[LINK_STREAM_END];
	/*
	 * The guest keeps the slave open, so that the job can close all its own descriptors of it.
	 */
	int master, slave;
	char slave_path[32]; /* in the job */
	char tty_key[STDIO_KEY_MAX];
	struct fifo type_ahead; /* type-ahead taken off the terminal and not yet put back */
};

/* stdio_ends.c */

void stdio_init(struct stdio *s);
/*
 * Creates the pipes and the terminal. @ret_child receives the job's ends, in the form of
 * container_start.fds. The caller closes those >= 0 once the process has started.
 */
int stdio_create(struct stdio *ret, const struct stdio_spec *spec, const struct container *c,
		 int ret_child[LINK_STREAM_END], struct err *e);
/* Closes all descriptors and drops the saved type-ahead. */
void stdio_done(struct stdio *s);

bool stdio_has_tty(const struct stdio *s);
/* True if the job was given a pipe for this stream of the job link, even if it is closed now. */
bool stdio_has_pipe(const struct stdio *s, unsigned int stream);
/* Closes the write end of an input, so that the job reads end of file. */
int stdio_end_input(struct stdio *s, unsigned int stream);
/* Returns the bytes in the pipe of an input that the job has not read. */
uint64_t stdio_unread(const struct stdio *s, unsigned int stream);
/* Creates the pipe for @stream and sets its key. The guest's end is non-blocking. */
int stdio_make_pipe(struct stdio *s, unsigned int stream, uid_t owner, int *ret_job);
/* Stores the inode numbers of the pipes that the guest holds an end of. Returns their count. */
size_t stdio_inodes(const struct stdio *s, ino_t ret[STDIO_PIPES_MAX]);
/* Returns the stream to which this link in /proc leads, or LINK_CONTROL. */
unsigned int stdio_find_stream(const struct stdio *s, const char *link);

/* stdio_move.c */

/*
 * Drains the terminal of a frozen job at the source: output goes to @ep and type-ahead to
 * @s->type_ahead. Leaves the pipes alone. Returns -ENOBUFS if the user's terminal accepts no more
 * output.
 */
int stdio_freeze(struct stdio *s, struct endpoint *ep);
/* Serialises the state that stdio_restore() needs. The job must be frozen. */
int stdio_pack(const struct stdio *s, struct packer *p);
/*
 * Puts the type-ahead back on the terminal. Call it before the job runs again, at the source or
 * after a restore.
 */
int stdio_thaw(struct stdio *s);

/*
 * Recreates the streams at the destination: pipes with their old size and contents, and a new
 * terminal. Fills at most STDIO_INHERIT_MAX entries of @ret_inherit, whose keys point into @u's
 * data. The caller owns their descriptors and closes them when the restore is done.
 */
int stdio_restore(struct stdio *ret, struct unpacker *u, const struct container *c, uid_t owner,
		  struct engine_inherit *ret_inherit, size_t *ret_count, struct err *e);

/* These carry the pieces (job/link/pieces.h) in the pipes of output, after the two calls above. */
int stdio_pack_pieces(const struct stdio *s, struct packer *p);
int stdio_restore_pieces(const struct stdio *s, struct unpacker *u);

#endif
