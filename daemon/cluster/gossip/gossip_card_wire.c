/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Packs and unpacks cards, versions, claims and refusals (gossip_card_wire.h). */
#include "daemon/cluster/gossip/gossip_card_wire.h"

#include <ctype.h>
#include <string.h>

#include "common/pack.h"

static_assert((int)VERSIONS_SIZE_MAX <= (int)SESSION_BODY_MAX,
	      "a list of versions fits a datagram");

/* Writes a length of one byte, then the characters. */
static void pack_text(struct packer *p, const char *text)
{
	pack_u8(p, (uint8_t)strlen(text));
	pack_raw(p, text, strlen(text));
}

/* Returns false if the input ends early, or if the text has a zero byte or does not fit. */
static bool unpack_text(struct unpacker *u, char *ret, size_t size)
{
	const size_t len = unpack_u8(u);

	if (len >= size)
		return false;
	unpack_copy(u, ret, len);
	ret[len] = '\0';
	return !u->failed && strlen(ret) == len;
}

static bool has_only_alnum_or(const char *text, const char *others)
{
	for (; *text; text++)
		if (!isalnum((unsigned char)*text) && !strchr(others, *text))
			return false;
	return true;
}

bool is_version_valid(const char *text)
{
	return *text && strlen(text) <= CARD_VERSION_MAX && has_only_alnum_or(text, ".+-~");
}

static bool unpack_version(struct unpacker *u, char ret[CARD_VERSION_MAX + 1])
{
	return unpack_text(u, ret, CARD_VERSION_MAX + 1) && is_version_valid(ret);
}

size_t card_pack(const struct card *c, uint8_t *body)
{
	struct packer p = packer_on(body, CARD_MAX);

	pack_u8(&p, CARD);
	pack_u16(&p, (uint16_t)c->number);
	pack_u64(&p, c->identity);
	pack_raw(&p, &c->addr, sizeof(c->addr));
	pack_u16(&p, c->port);
	pack_u32(&p, c->incarnation);
	pack_u8(&p, c->has_jobs);
	pack_text(&p, c->name);
	if (c->version[0])
		pack_text(&p, c->version);
	return p.len;
}

bool card_unpack(const uint8_t *body, size_t len, struct card *c)
{
	struct unpacker u = {.data = body, .len = len};

	memset(c, 0, sizeof(*c));
	(void)unpack_u8(&u); /* the kind */
	c->number = unpack_u16(&u);
	c->identity = unpack_u64(&u);
	unpack_copy(&u, &c->addr, sizeof(c->addr));
	c->port = unpack_u16(&u);
	c->incarnation = unpack_u32(&u);
	c->has_jobs = unpack_bool(&u);
	if (!unpack_text(&u, c->name, sizeof(c->name)) || !has_only_alnum_or(c->name, ".-_"))
		return false;
	if (!unpack_version(&u, c->version))
		c->version[0] = '\0';
	return c->number && c->port;
}

size_t versions_pack(const struct node_version *list, size_t count, uint8_t *body)
{
	struct packer p = packer_on(body, VERSIONS_SIZE_MAX);

	pack_u8(&p, VERSIONS);
	for (size_t i = 0; i < count; i++) {
		pack_u16(&p, (uint16_t)list[i].number);
		pack_u32(&p, list[i].incarnation);
		pack_text(&p, list[i].text);
	}
	return p.len;
}

size_t versions_unpack(const uint8_t *body, size_t len, struct node_version ret[VERSIONS_MAX])
{
	struct unpacker u = {.data = body, .len = len};
	size_t count;

	(void)unpack_u8(&u); /* the kind */
	for (count = 0; count < VERSIONS_MAX; count++) {
		ret[count].number = unpack_u16(&u);
		ret[count].incarnation = unpack_u32(&u);
		if (!unpack_version(&u, ret[count].text))
			break;
	}
	return count;
}

void claim_pack(uint8_t *p, enum card_kind kind, uint32_t number, uint64_t whose)
{
	p[0] = (uint8_t)kind;
	le_put(p + 1, number, 2);
	le_put(p + 3, whose, 8);
}

bool claim_unpack(const uint8_t *p, size_t len, enum card_kind kind, uint32_t *ret_number,
		  uint64_t *ret_whose)
{
	if (len < CLAIM_SIZE || p[0] != kind)
		return false;
	*ret_number = le_get16(p + 1);
	*ret_whose = le_get64(p + 3);
	return true;
}

int join_ask_seal(struct sessions *s, uint32_t wanted, uint64_t identity, bool is_volatile,
		  uint8_t out[SESSION_DATAGRAM_MAX])
{
	uint8_t body[JOIN_ASK_SIZE] = {0};

	claim_pack(body, JOIN_ASK, wanted, identity);
	body[CLAIM_SIZE] = is_volatile;
	return sessions_seal(s, 0, body, sizeof(body), out, NULL);
}

bool join_answer_open(struct sessions *s, int64_t now_ms, const uint8_t *in, size_t len,
		      uint32_t *ret_number)
{
	struct session_opened o;
	uint64_t session;
	uint32_t number;

	if (len > SESSION_DATAGRAM_MAX)
		return false;
	sessions_open(s, now_ms, in, len, &o);
	if (o.verdict != SESSION_STRANGER || o.len < JOIN_ASK_SIZE ||
	    !claim_unpack(o.body, o.len, JOIN_ANSWER, &number, &session) ||
	    !sessions_is_own(s, session))
		return false;
	*ret_number = number;
	return true;
}

size_t refusal_pack(uint8_t *p, const char *text)
{
	size_t len = strnlen(text, REFUSAL_MAX - 1);

	p[0] = CARD_REFUSAL;
	memcpy(p + 1, text, len);
	return 1 + len;
}

bool refusal_unpack(const uint8_t *p, size_t len, char *ret)
{
	size_t n = 0;

	if (len < 2 || len > REFUSAL_MAX || p[0] != CARD_REFUSAL)
		return false;
	/* Short bodies are padded with zeros. */
	for (; n < len - 1 && p[1 + n]; n++) {
		if (p[1 + n] < ' ' || p[1 + n] > '~')
			return false;
		ret[n] = (char)p[1 + n];
	}
	ret[n] = '\0';
	return n;
}
