/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Counts the bytes that the TCP connections of cgroups carry, for daemon/copies/traffic.c. It polls
 * sock_diag, which covers IPv4 and IPv6 in this network namespace only and has no counts for other
 * protocols. A connection that was seen once is counted to its end, which the kernel announces; one
 * that opens and closes between two polls is missed.
 */
#ifndef MOSIX_DAEMON_SAMPLE_TCP_BYTES_H
#define MOSIX_DAEMON_SAMPLE_TCP_BYTES_H

#include <stddef.h>
#include <stdint.h>

struct tcp_bytes;

/* A cgroup to poll. */
struct tcp_group {
	uint64_t id;          /* inode number of the cgroup's directory */
	bool already_counted; /* the earlier bytes of its connections are already counted */
	uint64_t bytes;       /* result: bytes acknowledged and received since the last poll */
	void *owner;          /* for the caller's use */
};

/* Returns 0, or a negative errno if the kernel does not support sock_diag. */
int tcp_bytes_new(struct tcp_bytes **ret);
struct tcp_bytes *tcp_bytes_free(struct tcp_bytes *t); /* returns NULL */
/*
 * Sorts @groups and fills in their bytes. While no group has a connection and the namespace has
 * made no new one, this only reads one short file. Returns 0 or a negative errno.
 */
int tcp_bytes_poll(struct tcp_bytes *t, struct tcp_group *groups, size_t count);

#endif
