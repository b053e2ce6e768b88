/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The protocol in which glibc and musl ask nscd for users and groups. A client connects, sends one
 * request and reads one reply. All numbers have 32 bits, and all strings end in a NUL.
 *
 *	request      version, type, length of the key; the key, which is a name or a decimal number
 *	user         version, found, 2 lengths, uid, gid, 3 lengths; the 5 strings
 *	group        version, found, 2 lengths, gid, count; a length for each member; the strings
 *	memberships  version, found, count; the gids
 */
#ifndef MOSIX_JOB_NAMES_NSCD_H
#define MOSIX_JOB_NAMES_NSCD_H

#include <stddef.h>
#include <stdint.h>

#include "common/pack.h"

#define NSCD_REQUEST_MAX (12 + 1024)
#define NSCD_REPLY_MAX (1000u << 10) /* fits into one message */

#define NSCD_VERSION 2

enum nscd_type {
	NSCD_USER_BY_NAME = 0,
	NSCD_USER_BY_ID = 1,
	NSCD_GROUP_BY_NAME = 2,
	NSCD_GROUP_BY_ID = 3,
	NSCD_MEMBERSHIPS = 15,
};

struct nscd_request {
	uint32_t type;
	const char *key; /* points into the parsed data */
};

/*
 * Returns 0, -EAGAIN if @data is only the beginning of a request, -EPROTO, or -ENOTSUP for a whole
 * request that concerns neither users nor groups.
 */
int nscd_parse(const uint8_t *data, size_t len, struct nscd_request *ret);
/* Asks this node's name services, which may take any time, and fills the zeroed @ret. */
void nscd_answer(const struct nscd_request *q, struct packer *ret);
/* True if the text of an nsswitch.conf takes users or groups from more than the files in /etc. */
bool nscd_is_needed(const char *nsswitch, bool systemd_has_users);
/* Returns a copy of that text in which nss_module.c comes first, or NULL without memory. */
char *nscd_add_module(const char *nsswitch);

#endif
