/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps invitations and hands their letters to joining machines (invite.h). */
#include "daemon/cluster/invite.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#include "common/fd.h"
#include "common/log.h"
#include "common/net/cluster_key.h"
#include "daemon/base/connection.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/requester.h"

#define INVITATIONS_MAX 1000
#define SECONDS_MAX 86400
#define DELIVERY_SECONDS 10.0 /* timeout for the handshake and the letter */
#define QUEUE_MAX (1u << 20)

struct invitation {
	struct mosixd *d;
	uint8_t id[PREAMBLE_TOKEN];
	uint8_t key[KEY_SIZE];
	char *letter;
	struct ev_timer expiry;
	struct conn *conn; /* to the joining machine, or NULL */
	struct ev_timer deadline;
	bool letter_sent; /* the letter was sent, so the token is spent */
	struct invitation *prev, *next;
};

static struct invitation *invitations;
static unsigned int invitation_count;

static void invitation_disconnect(struct invitation *i)
{
	ev_timer_stop(i->d->loop, &i->deadline);
	i->conn = conn_free(i->conn);
}

static void invitation_free(struct invitation *i)
{
	invitation_disconnect(i);
	ev_timer_stop(i->d->loop, &i->expiry);
	DL_DELETE(invitations, i);
	invitation_count--;
	if (i->letter)
		explicit_bzero(i->letter, strlen(i->letter));
	free(i->letter);
	explicit_bzero(i->key, sizeof(i->key));
	free(i);
}

/* ------------------------------------------------------------------ the machine that joins */

static void invitation_on_ready(struct conn *c)
{
	struct invitation *i = c->owner;
	Mosix__Reply m = MOSIX__REPLY__INIT;

	/* The handshake has proved that the other end knows the token. */
	i->letter_sent = true;
	m.text = i->letter;
	(void)conn_send(c, MOSIX__MSG_TYPE__MSG_REPLY, &m.base, -1);
}

static int invitation_on_frame(struct conn *c, struct chan_frame *f)
{
	return -EPROTO;
}

static void invitation_on_closed(struct conn *c, int error)
{
	struct invitation *i = c->owner;

	if (i->letter_sent) {
		log_info("A machine has used its invitation to this cluster");
		invitation_free(i);
	} else {
		invitation_disconnect(i);
	}
}

static void invitation_on_deadline(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	struct invitation *i = w->data;

	invitation_on_closed(i->conn, -ETIMEDOUT);
}

static int invitation_start_handshake(struct invitation *i, int fd)
{
	static const struct conn_ops ops = {.ready = invitation_on_ready,
					    .frame = invitation_on_frame,
					    .closed = invitation_on_closed};
	struct stream *s;
	struct chan *c;
	int r;

	r = stream_new_bulk_tls(&s, fd, true, "join", i->key);
	if (r == 0)
		r = chan_new(&c, s, CHAN_FRAME_MAX, QUEUE_MAX);
	if (r == 0)
		r = conn_new(&i->conn, i->d->loop, c, &ops, i);
	if (r < 0)
		return r;
	timer_restart(i->d->loop, &i->deadline, DELIVERY_SECONDS, 0.0);
	return 0;
}

void invite_accept(struct mosixd *d, const uint8_t id[PREAMBLE_TOKEN], int fd)
{
	struct invitation *i;

	DL_FOREACH (invitations, i)
		if (!memcmp(i->id, id, sizeof(i->id)))
			break;
	if (!i || i->conn)
		fd_close(fd);
	else if (invitation_start_handshake(i, fd) < 0)
		log_warn("Cannot answer a machine that wants to join");
}

/* ------------------------------------------------------------------ the administrator's request */

static void invitation_on_expiry(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	invitation_free(w->data);
}

static struct invitation *invitation_new(struct mosixd *d, const Mosix__Request *m)
{
	struct invitation *i = invitation_count < INVITATIONS_MAX ? calloc(1, sizeof(*i)) : NULL;

	if (!i)
		return NULL;
	i->d = d;
	i->letter = strdup(m->letter);
	memcpy(i->id, m->secret.data, sizeof(i->id));
	memcpy(i->key, m->secret.data + sizeof(i->id), sizeof(i->key));
	timer_init(&i->deadline, invitation_on_deadline, i);
	timer_start(d->loop, &i->expiry, invitation_on_expiry, i, m->value, 0.0);
	DL_APPEND(invitations, i);
	invitation_count++;
	if (i->letter)
		return i;
	invitation_free(i);
	return NULL;
}

void invite_request(struct mosixd *d, const struct requester *who, const Mosix__Request *m)
{
	if (who->uid != 0 || !who->client_serial)
		request_fail_not_root(d, who);
	else if (m->secret.len != PREAMBLE_TOKEN + KEY_SIZE || !m->letter || !m->value ||
		 m->value > SECONDS_MAX)
		request_fail(d, who, EINVAL, "The invitation is malformed");
	else if (!invitation_new(d, m))
		request_fail(d, who, EAGAIN,
			     "There are too many invitations: wait until some are "
			     "used");
	else
		request_done(d, who, NULL);
}
