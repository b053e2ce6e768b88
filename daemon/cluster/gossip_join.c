/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The number of a node that no map names: what it had the last time, else what the seeds give it.
 * This is done before the daemon's loop runs, since the number is in everything.
 */
#include "daemon/cluster/gossip_io_priv.h"

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/net/own_address.h"
#include "daemon/base/config.h"
#include "daemon/base/journal.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/identity.h"
#include "daemon/journal.pb-c.h"
#include <arpa/inet.h>
#include <endian.h>
#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define ASK_TRIES 6
#define ASK_MS 500

static struct in_addr own_address(const struct conf *c)
{
	struct in_addr a = {0};

	for (uint32_t i = 0; i < c->seed_count && !a.s_addr; i++)
		a = own_address_towards(c->seeds[i].addr);
	return a.s_addr ? a : own_address_first();
}

/* ------------------------------------------------------------------ asking the seeds */

/* False: there is nobody but this node itself. */
static bool ask_all(int fd, struct sessions *s, const struct conf *c, uint32_t wanted,
		    uint64_t identity)
{
	bool others = false;
	uint8_t body[JOIN_ASK_SIZE] = {0}, out[SESSION_DATAGRAM_MAX];

	claim_pack(body, JOIN_ASK, wanted, identity);
	body[CLAIM_SIZE] = state_is_volatile();
	for (uint32_t i = 0; i < c->seed_count; i++) {
		struct sockaddr_in sin = {.sin_family = AF_INET,
					  .sin_addr = c->seeds[i].addr,
					  .sin_port = htons(c->seeds[i].port)};
		int len;

		if (own_address_towards(c->seeds[i].addr).s_addr == sin.sin_addr.s_addr)
			continue;
		others = true;
		len = sessions_close(s, 0, body, sizeof(body), out, NULL);
		if (len > 0)
			(void)sendto(fd, out, (size_t)len, 0, (struct sockaddr *)&sin, sizeof(sin));
	}
	return others;
}

/* The number that an answer names; 0 = it is none, or not to this life's question. */
static uint32_t take_answer(int fd, struct sessions *s)
{
	static struct session_opened o;
	uint8_t in[SESSION_DATAGRAM_MAX + 1];
	ssize_t n = recv(fd, in, sizeof(in), MSG_DONTWAIT | MSG_TRUNC);
	uint64_t session;
	uint32_t number;

	if (n <= 0 || n > SESSION_DATAGRAM_MAX)
		return 0;
	sessions_open(s, gossip_now_ms(), in, (size_t)n, &o);
	if (o.verdict != SESSION_STRANGER || o.len < JOIN_ASK_SIZE ||
	    !claim_unpack(o.body, o.len, JOIN_ANSWER, &number, &session))
		return 0;
	return sessions_is_own(s, session) ? number : 0;
}

/* 0 = nobody answers. */
static uint32_t ask_seeds(const struct config *c, uint32_t wanted, uint64_t identity)
{
	_cleanup_fd_ int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	struct sessions *s = NULL;
	uint32_t number = 0;

	if (fd < 0 || sessions_new(&s, c->gossip_key, 0) < 0)
		return 0;
	for (int i = 0; i < ASK_TRIES && !number; i++) {
		struct pollfd p = {.fd = fd, .events = POLLIN};
		int64_t end = gossip_now_ms() + ASK_MS, left;

		if (!ask_all(fd, s, &c->conf, wanted, identity))
			break;
		while (!number && (left = end - gossip_now_ms()) > 0 && poll(&p, 1, (int)left) > 0)
			number = take_answer(fd, s);
	}
	sessions_free(s);
	return number;
}

static void look_at_record(void *found, void *record)
{
	const Mosix__JobRecord *m = record;

	*(bool *)found |= m->state != MOSIX__JOB_STATE__JOB_ENDED;
}

/* A daemon that is restarted finds the jobs of the earlier one, which bear the old number. Of those
 * that have ended only the exit status is kept. */
static bool has_jobs(const char *kind)
{
	bool found = false;

	(void)journal_read(kind, &mosix__job_record__descriptor, look_at_record, &found);
	return found;
}

/* The number that this machine had is now another one's in the map. */
static int give_up_number(const struct config *c, uint32_t *number, struct err *e)
{
	if (has_jobs(JOURNAL_JOBS) || has_jobs(JOURNAL_DETACHED))
		return err_set(
			e, -EEXIST,
			"%s gives number %u, which this machine has, to another one, and jobs of "
			"this machine still run: choose another number there",
			c->conf.map_path, *number);
	log_info("Number %u is now another node's in %s: this machine takes another", *number,
		 c->conf.map_path);
	*number = 0;
	return 0;
}

/* Without an answer: the one that its address suggests, or the next that the map leaves free. */
static uint32_t free_number(const struct config *c, uint32_t wanted)
{
	for (uint32_t i = 0; i < GOSSIP_NODE_MAX; i++) {
		uint32_t n = (wanted + i - 1) % GOSSIP_NODE_MAX + 1;

		if (!map_by_number(&c->map, n))
			return n;
	}
	return 0;
}

int gossip_join(const struct config *c, uint32_t *ret_number, struct in_addr *ret_addr,
		struct err *e)
{
	struct in_addr addr = own_address(&c->conf);
	uint32_t number, wanted = ntohl(addr.s_addr) & 0xffff;
	uint64_t identity;
	int r;

	*ret_addr = addr;
	if (c->conf.node) {
		*ret_number = c->conf.node;
		return 0;
	}
	r = identity_load(&identity, &number, e);
	if (r == 0 && number && map_by_number(&c->map, number))
		r = give_up_number(c, &number, e);
	if (r < 0)
		return r;
	wanted = free_number(c, wanted ? wanted : 1);
	if (!number) {
		number = ask_seeds(c, wanted, identity);
		if (!number)
			log_info("No other node answers yet: this one starts alone");
	}
	number = number ? number : wanted;
	r = identity_save(identity, number, e);
	if (r == 0)
		*ret_number = number;
	return r;
}
