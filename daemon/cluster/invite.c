/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Letters that wait for machines which join. */
#include "daemon/cluster/invite.h"

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/net/cluster_key.h"
#include "daemon/base/connection.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/requester.h"
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#define INVITATIONS_MAX 1000
#define SECONDS_MAX 86400
#define GUEST_SECONDS 10.0 /* for the handshake and the letter */
#define QUEUE_MAX (1u << 20)

struct invitation {
	struct mosixd *d;
	uint8_t id[PREAMBLE_TOKEN];
	uint8_t key[KEY_SIZE];
	char *letter;
	struct ev_timer end;
	struct conn *conn; /* of the machine that asks, or NULL */
	struct ev_timer deadline;
	bool given; /* its token is worth nothing any more */
	struct invitation *prev, *next;
};

static struct invitation *invitations;
static unsigned int count;

static void hang_up(struct invitation *i)
{
	ev_timer_stop(i->d->loop, &i->deadline);
	i->conn = conn_free(i->conn);
}

static void invitation_free(struct invitation *i)
{
	hang_up(i);
	ev_timer_stop(i->d->loop, &i->end);
	DL_DELETE(invitations, i);
	count--;
	if (i->letter)
		explicit_bzero(i->letter, strlen(i->letter));
	free(i->letter);
	explicit_bzero(i->key, sizeof(i->key));
	free(i);
}

/* ------------------------------------------------------------------ the machine that joins */

static void on_ready(struct conn *c)
{
	struct invitation *i = c->owner;
	Mosix__Reply m = MOSIX__REPLY__INIT;

	/* The other end has proved that it knows the token. */
	i->given = true;
	m.text = i->letter;
	(void)conn_send(c, MOSIX__MSG_TYPE__MSG_REPLY, &m.base, -1);
}

static int on_frame(struct conn *c, struct chan_frame *f)
{
	(void)c;
	(void)f;
	return -EPROTO;
}

static void on_closed(struct conn *c, int error)
{
	struct invitation *i = c->owner;

	(void)error;
	if (i->given) {
		log_info("A machine has used its invitation to this cluster");
		invitation_free(i);
	} else {
		hang_up(i);
	}
}

static void on_deadline(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	struct invitation *i = w->data;

	(void)loop;
	(void)revents;
	on_closed(i->conn, -ETIMEDOUT);
}

static int talk(struct invitation *i, int fd)
{
	static const struct conn_ops ops = {
		.ready = on_ready, .frame = on_frame, .closed = on_closed};
	struct stream *s;
	struct chan *c;
	int r;

	r = stream_new_tls(&s, fd, true, "join", i->key);
	if (r == 0)
		r = chan_new(&c, s, CHAN_FRAME_MAX, QUEUE_MAX);
	if (r == 0)
		r = conn_new(&i->conn, i->d->loop, c, &ops, i);
	if (r == 0)
		ev_timer_start(i->d->loop, &i->deadline);
	return r;
}

void invite_accept(struct mosixd *d, const uint8_t id[PREAMBLE_TOKEN], int fd)
{
	struct invitation *i;

	(void)d;
	DL_FOREACH (invitations, i)
		if (!memcmp(i->id, id, sizeof(i->id)))
			break;
	if (!i || i->conn)
		fd_close(fd);
	else if (talk(i, fd) < 0)
		log_warn("Cannot answer a machine that wants to join");
}

/* ------------------------------------------------------------------ who invites */

static void on_end(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	(void)loop;
	(void)revents;
	invitation_free(w->data);
}

static struct invitation *invitation_new(struct mosixd *d, const Mosix__Request *m)
{
	struct invitation *i = count < INVITATIONS_MAX ? calloc(1, sizeof(*i)) : NULL;

	if (!i)
		return NULL;
	i->d = d;
	i->letter = strdup(m->letter);
	memcpy(i->id, m->secret.data, sizeof(i->id));
	memcpy(i->key, m->secret.data + sizeof(i->id), sizeof(i->key));
	ev_timer_init(&i->end, on_end, m->value, 0.0);
	ev_timer_init(&i->deadline, on_deadline, GUEST_SECONDS, 0.0);
	i->end.data = i->deadline.data = i;
	ev_timer_start(d->loop, &i->end);
	DL_APPEND(invitations, i);
	count++;
	if (i->letter)
		return i;
	invitation_free(i);
	return NULL;
}

void invite_request(struct mosixd *d, const struct requester *who, const Mosix__Request *m)
{
	Mosix__Reply answer = MOSIX__REPLY__INIT;

	if (who->uid != 0 || !who->client)
		request_fail(d, who, EPERM, "Only root may do that");
	else if (m->secret.len != PREAMBLE_TOKEN + KEY_SIZE || !m->letter || !m->value ||
		 m->value > SECONDS_MAX)
		request_fail(d, who, EINVAL, "This is no invitation");
	else if (!invitation_new(d, m))
		request_fail(d, who, EAGAIN,
			     "There are too many invitations: wait until some are "
			     "used");
	else
		request_answer(d, who, &answer);
}
