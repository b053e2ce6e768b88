/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds out whether a job waits for clients, who would not find it on another node: at a TCP
 * listener, a bound UDP socket without a peer, or a unix socket with a name.
 *
 * The search never holds one of the job's sockets, because that would delay the job's close(). So
 * it may run at any time.
 */
#ifndef MOSIX_CKPT_SOCKETS_LISTENING_H
#define MOSIX_CKPT_SOCKETS_LISTENING_H

#include <stddef.h>
#include <stdint.h>

struct snapshot;

struct listening {
	char text[224]; /* "Process 12 listens at TCP port 80"; empty if no process listens */
	bool on_tcp;    /* the job has a TCP listener, and @text names one */
};

/*
 * Looks at the @job, which shares the caller's network namespace, and describes one such
 * socket in *@ret. Returns false if it finds none.
 */
bool listening_find(struct snapshot *job, struct listening *ret);

/* Something that a program looks for on "this machine". The numbers of the kinds are on the wire.
 */
struct service {
	enum service_kind {
		SERVICE_NONE,
		SERVICE_TCP,      /* the port @number, at the 4 or 16 bytes of @name on loopback */
		SERVICE_UDP,      /* likewise */
		SERVICE_ABSTRACT, /* a unix socket with the abstract @name */
		SERVICE_FILE,     /* a unix socket whose inode number ends in the 32 bits @number */
		SERVICE_ADDRESS,  /* an address to bind to: the 4 or 16 bytes of @name */
		SERVICE_KINDS,
	} kind;
	uint32_t number;
	uint32_t device; /* of SERVICE_FILE, as the kernel numbers it inside; 0: any */
	uint8_t name[108];
	size_t name_len;
};

enum service_owner {
	SERVICE_ABSENT,
	SERVICE_OF_NODE,
	SERVICE_OF_JOB,
	SERVICE_OF_SIBLING, /* another job of the same home */
};

/*
 * Looks for @what in the caller's network namespace. @cgroup is that of the job, whose name begins
 * with its home and a dot; or NULL.
 */
enum service_owner listening_owner(const struct service *what, const char *cgroup);

#endif
