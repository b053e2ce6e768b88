/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Seals and opens gossip datagrams, and tracks each node's session (gossip_session.h). */
#include "daemon/cluster/gossip/gossip_session.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <uthash.h>

#include "common/net/seal.h"
#include "common/pack.h"

#define MAGIC "MXG\1"
#define NONCE_AT 4 /* the session and the counter in the head form the nonce */
#define INNER (2 + 8)
#define HELLO_BODY (1 + 8 + 4)
#define SENT_COUNTERS 8   /* recent datagrams per node that a hello may answer */
#define HELLO_PAUSE_MS 50 /* between hellos to one node */
#define HELLO_BURST 64    /* largest burst of hellos, to all nodes */
#define HELLO_COST_MS 10  /* sustained rate: one hello per this many ms */

struct peer_session {
	uint32_t node;    /* 0 stands for all addresses with unknown numbers */
	uint64_t session; /* 0 = not known */
	uint32_t highest; /* highest counter received */
	uint64_t seen;    /* bit n: counter highest - n was received */
	uint32_t sent_counters[SENT_COUNTERS];
	unsigned int next_slot;
	int64_t hello_ms; /* when the last hello was sent to the node */
	UT_hash_handle hh;
};

struct sessions {
	struct seal *seal;
	uint32_t self;
	uint64_t session;
	uint32_t counter;
	struct peer_session *peers;
	int64_t hello_credit_ms; /* token bucket for hellos, in ms of credit */
	int64_t hello_credit_at;
};

int sessions_new(struct sessions **ret, const uint8_t key[KEY_SIZE], uint32_t self)
{
	struct sessions *s = calloc(1, sizeof(*s));
	int r;

	if (!s)
		return -ENOMEM;
	s->self = self;
	s->hello_credit_ms = HELLO_BURST * HELLO_COST_MS;
	r = seal_new(&s->seal, key);
	while (r == 0 && s->session == 0)
		r = key_random((uint8_t *)&s->session, sizeof(s->session));
	if (r < 0) {
		sessions_free(s);
		return r;
	}
	*ret = s;
	return 0;
}

struct sessions *sessions_free(struct sessions *s)
{
	struct peer_session *p, *tmp;

	if (!s)
		return NULL;
	HASH_ITER (hh, s->peers, p, tmp) {
		HASH_DEL(s->peers, p);
		free(p);
	}
	seal_free(s->seal);
	free(s);
	return NULL;
}

static struct peer_session *peer_session_find(const struct sessions *s, uint32_t node)
{
	struct peer_session *p;

	HASH_FIND(hh, s->peers, &node, sizeof(node), p);
	return p;
}

/* Finds or adds the entry for @node. The table is bounded, as node numbers have 16 bits. */
static struct peer_session *peer_session_get(struct sessions *s, uint32_t node)
{
	struct peer_session *p = peer_session_find(s, node);

	if (p)
		return p;
	p = calloc(1, sizeof(*p));
	if (!p)
		return NULL;
	p->node = node;
	p->hello_ms = INT64_MIN / 2;
	HASH_ADD(hh, s->peers, node, sizeof(p->node), p);
	return p;
}

bool sessions_is_own(const struct sessions *s, uint64_t session)
{
	return session == s->session;
}

/* ------------------------------------------------------------------ sealing */

static int seal_for(struct sessions *s, uint64_t session, const uint8_t *body, size_t len,
		    uint8_t *out)
{
	uint8_t in[SESSION_DATAGRAM_MAX] = {0};
	size_t body_len = len < SESSION_BODY_MIN ? SESSION_BODY_MIN : len;

	memcpy(out, MAGIC, 4);
	le_put(out + 4, s->session, 8);
	le_put(out + 12, ++s->counter, 4);
	le_put(in, s->self, 2);
	le_put(in + 2, session, 8);
	memcpy(in + INNER, body, len);
	if (seal_encrypt(s->seal, out + NONCE_AT, out, SESSION_HEAD, in, INNER + body_len,
			 out + SESSION_HEAD) < 0)
		return -EIO;
	return (int)(SESSION_OVERHEAD + body_len);
}

int sessions_seal(struct sessions *s, uint32_t to, const void *body, size_t len, uint8_t *out,
		  uint32_t *ret_counter)
{
	struct peer_session *p = peer_session_get(s, to);
	int r;

	if (!p)
		return -ENOMEM;
	if (len < 1 || len > SESSION_BODY_MAX)
		return -EMSGSIZE;
	r = seal_for(s, p->session, body, len, out);
	if (r < 0)
		return r;
	p->sent_counters[p->next_slot++ % SENT_COUNTERS] = s->counter;
	if (ret_counter)
		*ret_counter = s->counter;
	return r;
}

int sessions_hello(struct sessions *s, const struct session_opened *o, uint8_t *out)
{
	const struct peer_session *p = peer_session_find(s, o->from);
	bool known = p && p->session == o->session;
	uint8_t body[HELLO_BODY] = {known ? SESSION_HELLO : SESSION_WELCOME};
	int r;

	le_put(body + 1, o->session, 8);
	le_put(body + 9, o->counter, 4);
	r = seal_for(s, o->session, body, sizeof(body), out);
	/* Remember the counter of a WELCOME: the hello that answers it must echo it. */
	if (r >= 0 && !known && peer_session_get(s, o->from)) {
		struct peer_session *q = peer_session_get(s, o->from);

		q->sent_counters[q->next_slot++ % SENT_COUNTERS] = s->counter;
	}
	return r;
}

/* ------------------------------------------------------------------ opening */

static int unseal(struct sessions *s, const uint8_t *in, size_t len, struct session_opened *ret,
		  uint64_t *ret_to)
{
	uint8_t plain[SESSION_DATAGRAM_MAX];

	if (len < SESSION_OVERHEAD + SESSION_BODY_MIN || len > SESSION_DATAGRAM_MAX ||
	    memcmp(in, MAGIC, 4) != 0)
		return -EBADMSG;
	ret->bad_seal = seal_decrypt(s->seal, in + NONCE_AT, in, SESSION_HEAD, in + SESSION_HEAD,
				     len - SESSION_HEAD, plain) < 0;
	if (ret->bad_seal)
		return -EBADMSG;
	ret->session = le_get64(in + 4);
	ret->counter = le_get32(in + 12);
	ret->from = le_get16(plain);
	ret->len = len - SESSION_OVERHEAD;
	memcpy(ret->body, plain + INNER, ret->len);
	*ret_to = le_get64(plain + 2);
	return 0;
}

/* Records @counter in the replay window. Returns false if it is a replay or too old. */
static bool replay_window_accept(struct peer_session *p, uint32_t counter)
{
	uint32_t back;

	if (counter > p->highest) {
		uint32_t ahead = counter - p->highest;

		p->seen = ahead < 64 ? p->seen << ahead | 1 : 1;
		p->highest = counter;
		return true;
	}
	back = p->highest - counter;
	if (back >= 64 || p->seen & 1ull << back)
		return false;
	p->seen |= 1ull << back;
	return true;
}

/* Returns true if datagram @counter was sent to @p and is unanswered, and marks it answered. */
static bool mark_answered(struct peer_session *p, uint32_t counter)
{
	for (int i = 0; p && counter && i < SENT_COUNTERS; i++) {
		if (p->sent_counters[i] != counter)
			continue;
		p->sent_counters[i] = 0;
		return true;
	}
	return false;
}

static bool take_hello_credit(struct sessions *s, int64_t now_ms, uint32_t from)
{
	struct peer_session *p = peer_session_get(s, from);

	s->hello_credit_ms += now_ms - s->hello_credit_at;
	s->hello_credit_at = now_ms;
	if (s->hello_credit_ms > HELLO_BURST * HELLO_COST_MS)
		s->hello_credit_ms = HELLO_BURST * HELLO_COST_MS;
	if (!p || s->hello_credit_ms < HELLO_COST_MS ||
	    (from && now_ms - p->hello_ms < HELLO_PAUSE_MS))
		return false;
	s->hello_credit_ms -= HELLO_COST_MS;
	p->hello_ms = now_ms;
	return true;
}

static void on_hello(struct sessions *s, int64_t now_ms, struct session_opened *o)
{
	const uint32_t counter = le_get32(o->body + 9);
	struct peer_session *p;

	if (le_get64(o->body + 1) != s->session || o->from == s->self || o->from == 0)
		return;
	if (!mark_answered(peer_session_find(s, o->from), counter) &&
	    !mark_answered(peer_session_find(s, 0), counter))
		return;
	p = peer_session_get(s, o->from);
	if (!p)
		return;
	if (p->session != o->session) {
		p->session = o->session;
		p->highest = o->counter;
		p->seen = 1;
	}
	o->verdict = SESSION_KNOWN;
	o->echo = counter;
	o->hello = o->body[0] == SESSION_WELCOME && take_hello_credit(s, now_ms, o->from);
}

void sessions_open(struct sessions *s, int64_t now_ms, const uint8_t *in, size_t len,
		   struct session_opened *ret)
{
	struct peer_session *p;
	uint64_t to;

	ret->verdict = SESSION_DROP;
	ret->hello = ret->bad_seal = false;
	if (unseal(s, in, len, ret, &to) < 0 || ret->session == s->session)
		return;
	if (ret->body[0] == SESSION_HELLO || ret->body[0] == SESSION_WELCOME) {
		on_hello(s, now_ms, ret);
		return;
	}
	p = peer_session_find(s, ret->from);
	if (to == s->session && p && p->session == ret->session && ret->from != s->self) {
		if (replay_window_accept(p, ret->counter))
			ret->verdict = SESSION_TAKE;
		return;
	}
	ret->verdict = SESSION_STRANGER;
	ret->hello = take_hello_credit(s, now_ms, ret->from);
}
