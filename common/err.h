/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Carries an error message up to the code that shows it to the user: one sentence that says what
 * failed, on what, and what to do. A function that can explain its failure takes a `struct err *`,
 * which may be NULL.
 */
#ifndef MOSIX_COMMON_ERR_H
#define MOSIX_COMMON_ERR_H

#define ERR_MAX 512

/*
 * What code may know of a failure; only people read its text. Whoever passes the text on passes the
 * cause with it. The numbers are part of the protocol, and an unknown one means CAUSE_OTHER.
 */
enum cause {
	CAUSE_OTHER,
	CAUSE_TRANSIENT,     /* another restore of the same images may succeed */
	CAUSE_BUSY,          /* the job cannot take the order for a checkpoint just now */
	CAUSE_ENDED,         /* the job has ended instead */
	CAUSE_TOO_SOON,      /* the destination still cleans up after an earlier move */
	CAUSE_OVERTAKEN,     /* a user's move has replaced this one */
	CAUSE_NO_ROOM,       /* the node's queue has no room for the job */
	CAUSE_NO_MEMORY,     /* the node has no memory for the images */
	CAUSE_REGISTERS,     /* the job cannot be adapted to the registers of that CPU */
	CAUSE_OTHER_CPU,     /* nobody has agreed to that kind of CPU */
	CAUSE_NEEDS_HOME,    /* the job shares a file or a lock in a way that works only at home */
	CAUSE_FILE_NUMBERS,  /* the job would lose data under other device or inode numbers */
	CAUSE_DENIED,        /* criu has got EACCES */
	CAUSE_KERNEL,        /* no criu works with the node's kernel */
	CAUSE_UNTESTED_CRIU, /* the node's criu is too new */
	CAUSE_FILES,         /* the job's files differ from its checkpoint */
};

struct err {
	char text[ERR_MAX];
	enum cause cause;
};

/* Copies both into the initializer of an event or a message. */
#define ERR_FIELDS(e) .text = (e).text, .cause = (e).cause

/*
 * Sets the message, truncated to ERR_MAX, and returns @r (a negative errno), as in `return
 * err_set(e, -EINVAL, "%s:%u: ...", file, line);`. The cause becomes CAUSE_OTHER.
 */
int err_set(struct err *e, int r, const char *fmt, ...) __attribute__((format(printf, 3, 4)));

/* Like err_set(), with a cause. */
int err_because(struct err *e, int r, enum cause cause, const char *fmt, ...)
	__attribute__((format(printf, 4, 5)));

/* Like err_set(), and appends ": <strerror(-r)>". */
int err_sys(struct err *e, int r, const char *fmt, ...) __attribute__((format(printf, 3, 4)));

/* Prepends "<text>: " to the existing message, and keeps the cause. Returns @r. */
int err_wrap(struct err *e, int r, const char *fmt, ...) __attribute__((format(printf, 3, 4)));

#endif
