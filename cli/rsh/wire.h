/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * How mosix-rsh finds the mosix-rshd of a part, and what they exchange. No daemon takes part. The
 * job's key gives both the TLS key and a few ports, and the server listens on the first free one.
 * The TLS identity is the part's address, so nobody can pass a call on to another part.
 */
#ifndef MOSIX_CLI_RSH_WIRE_H
#define MOSIX_CLI_RSH_WIRE_H

#include <netinet/in.h>
#include <sys/resource.h>

#include "common/err.h"
#include "common/net/channel.h"
#include "common/pack.h"

#define RSH_PORT_FIRST 21000
#define RSH_PORT_LAST 21999
#define RSH_CANDIDATES 16
#define RSH_EXIT_FAILED 125

enum rsh_frame {
	RSH_READY = 1, /* to the client, first: a process of its own serves the call */
	RSH_REQUEST,   /* to the server, first */
	RSH_SIGNAL,    /* to the server: u8 */
	RSH_EXIT,      /* to the client, last: u32 wait status */
	RSH_DATA,      /* u8 stream, and its next bytes; none at its end */
	RSH_CREDIT,    /* u8 stream, u32 bytes that were written; 0 if the reader has gone */
};

struct rsh_secret {
	uint8_t key[STREAM_KEY_SIZE];
	uint16_t ports[RSH_CANDIDATES];
};

struct rsh_request {
	uint32_t umask;
	bool spreads_signals; /* the program passes them on, so its group does not get them */
	struct rlimit limits[RLIM_NLIMITS];
	const char *directory;
	char **argv, **environment;
};

/* Derives @ret from the job's key. Returns 0, or a negative errno with @e set. */
int rsh_secret_load(struct rsh_secret *ret, struct err *e);
/*
 * Begins TLS for the part at @address. Takes ownership of @fd, even on failure. A stranger may be
 * at the other end, so call handshake_fork_helpers() first.
 */
int rsh_chan_new(struct chan **ret, int fd, bool is_server, const struct rsh_secret *s,
		 struct in_addr address);

void rsh_request_pack(struct packer *p, const struct rsh_request *r);
/* The strings stay in @body, and the caller frees ret->argv. Returns -EPROTO or -ENOMEM. */
int rsh_request_unpack(const uint8_t *body, size_t len, struct rsh_request *ret);

#endif
