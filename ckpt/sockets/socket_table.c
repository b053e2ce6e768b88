/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists sockets with sock_diag(7); see socket_table.h. */
#include "ckpt/sockets/socket_table.h"

#include <errno.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/sock_diag.h"

static int add_row(void *arg, const struct sock_diag_report *report)
{
	const struct inet_diag_msg *d = report->head;
	struct socket_table *t = arg;
	const struct socket_row row = {
		.flow.local = address_of(d->idiag_family, d->id.idiag_src),
		.flow.remote = address_of(d->idiag_family, d->id.idiag_dst),
		.flow.local_port = d->id.idiag_sport,
		.flow.remote_port = d->id.idiag_dport,
		.state = d->idiag_state,
		.held = d->idiag_inode != 0,
		.unread = d->idiag_rqueue,
		.unacked = d->idiag_wqueue,
	};

	return ARRAY_APPEND(t->rows, t->capacity, t->count, row);
}

static int request_rows(struct socket_table *t, int fd, int family, int protocol)
{
	struct inet_diag_req_v2 q = {
		.sdiag_family = (uint8_t)family,
		.sdiag_protocol = (uint8_t)protocol,
		.idiag_states = ((2u << TCP_CLOSING) - 1) & ~(1u << TCP_TIME_WAIT),
	};
	const struct sock_diag_reader reader = {sizeof(struct inet_diag_msg), add_row, t};

	return sock_diag_ask(fd, SOCK_DIAG_BY_FAMILY, NLM_F_DUMP, &q, sizeof(q), &reader);
}

int socket_table_read(struct socket_table *t, int protocol)
{
	_cleanup_fd_ int fd = sock_diag_open(0);
	int r = fd < 0 ? fd : request_rows(t, fd, AF_INET, protocol);

	if (r == 0)
		r = request_rows(t, fd, AF_INET6, protocol);
	return r == 0 || r == -ENOMEM ? r : -EIO;
}

void socket_table_done(struct socket_table *t)
{
	free(t->rows);
	*t = (struct socket_table){0};
}

bool socket_row_is_closing(const struct socket_row *row)
{
	return !row->held && (row->state == TCP_FIN_WAIT1 || row->state == TCP_FIN_WAIT2 ||
			      row->state == TCP_CLOSING || row->state == TCP_LAST_ACK);
}
