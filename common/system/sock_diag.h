/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Asks the kernel about sockets, with sock_diag(7). Functions return 0 or a negative errno unless
 * their comment says otherwise.
 */
#ifndef MOSIX_COMMON_SYSTEM_SOCK_DIAG_H
#define MOSIX_COMMON_SYSTEM_SOCK_DIAG_H

#include <stddef.h>
#include <stdint.h>

#include "common/net/flow.h"

/* The kernel describes one socket in a report, which is valid until the callback returns. */
struct sock_diag_report {
	const void *head; /* a struct inet_diag_msg or unix_diag_msg, of the reader's @head_size */
	struct nlattr *attributes;
	int attributes_len;
};

struct sock_diag_reader {
	size_t head_size; /* shorter reports are skipped */
	/* After it has returned a negative errno, the rest of the answer is read and dropped. */
	int (*fn)(void *arg, const struct sock_diag_report *report);
	void *arg;
};

/*
 * Returns a descriptor that sees the caller's network namespace, and that receives the reports of
 * the multicast @groups, a mask that is mostly 0.
 */
int sock_diag_open(uint32_t groups);

/*
 * Sends the @len bytes of @request in a message of @type, and passes each socket of the answer to
 * @reader. @flags is NLM_F_DUMP to list sockets, or 0 to ask about one. Returns the first error of
 * the kernel or of the reader. A list that the kernel cannot make, as for a protocol that it lacks,
 * may come back empty.
 */
int sock_diag_ask(int fd, int type, int flags, const void *request, size_t len,
		  const struct sock_diag_reader *reader);
/* Asks for a dump. If the kernel lacks the module for it, that is -ENOENT and no empty list. */
int sock_diag_list(int fd, const void *request, size_t len, const struct sock_diag_reader *reader);

/* Asks about the local end of @f on loopback, or else the listener that would take it. */
int sock_diag_find_tcp(int fd, const struct flow *f, const struct sock_diag_reader *reader);

/*
 * Passes one waiting datagram of multicast reports to @reader. Returns -EAGAIN if none waits, and
 * -ENOBUFS once after reports were lost.
 */
int sock_diag_receive(int fd, const struct sock_diag_reader *reader);

/*
 * Returns the payload of the attribute @type, or NULL if it is missing or shorter than @min_len.
 * The payload is aligned to 4 bytes only. @ret_len may be NULL.
 */
const void *sock_diag_attribute(const struct sock_diag_report *report, int type, size_t min_len,
				size_t *ret_len);

/*
 * Returns the inode of the other end of the unix socket @inode. Returns 0 if that end is closed or
 * not accepted yet, if there is none, or if the socket is not of the caller's network namespace.
 */
uint32_t sock_diag_unix_peer(uint32_t inode);

#endif
