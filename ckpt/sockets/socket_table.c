/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists sockets with sock_diag(7); see socket_table.h. */
#include "ckpt/sockets/socket_table.h"

#include <errno.h>
#include <netlink/msg.h>
#include <netlink/netlink.h>
#include <linux/inet_diag.h>
#include <linux/sock_diag.h>

#include "common/array.h"

static struct in6_addr address_of(int family, const uint32_t words[4])
{
	struct in6_addr a;

	memcpy(&a, words, sizeof(a));
	return family == AF_INET ? address_mapped(words) : a;
}

static int add_row(struct nl_msg *m, void *arg)
{
	const struct inet_diag_msg *d = nlmsg_data(nlmsg_hdr(m));
	struct socket_table *t = arg;

	if (ARRAY_RESERVE(t->rows, t->capacity, t->count + 1) < 0)
		return -NLE_NOMEM;
	t->rows[t->count++] = (struct socket_row){
		.flow.local = address_of(d->idiag_family, d->id.idiag_src),
		.flow.remote = address_of(d->idiag_family, d->id.idiag_dst),
		.flow.local_port = d->id.idiag_sport,
		.flow.remote_port = d->id.idiag_dport,
		.state = d->idiag_state,
		.held = d->idiag_inode != 0,
		.unread = d->idiag_rqueue,
		.unacked = d->idiag_wqueue,
	};
	return NL_OK;
}

static int request_rows(struct nl_sock *s, int family, int protocol)
{
	struct inet_diag_req_v2 q = {
		.sdiag_family = (uint8_t)family,
		.sdiag_protocol = (uint8_t)protocol,
		.idiag_states = ((2u << TCP_CLOSING) - 1) & ~(1u << TCP_TIME_WAIT),
	};
	const int r = nl_send_simple(s, SOCK_DIAG_BY_FAMILY, NLM_F_DUMP, &q, sizeof(q));

	return r < 0 ? r : nl_recvmsgs_default(s);
}

int socket_table_read(struct socket_table *t, int protocol)
{
	struct nl_sock *s = nl_socket_alloc();
	int r = s ? nl_connect(s, NETLINK_SOCK_DIAG) : -NLE_NOMEM;

	if (r >= 0)
		r = nl_socket_modify_cb(s, NL_CB_VALID, NL_CB_CUSTOM, add_row, t);
	if (r >= 0)
		r = request_rows(s, AF_INET, protocol);
	if (r >= 0)
		r = request_rows(s, AF_INET6, protocol);
	nl_socket_free(s);
	return r >= 0 ? 0 : r == -NLE_NOMEM ? -ENOMEM : -EIO;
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
