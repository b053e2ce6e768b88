/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Chooses the number of a node that is not in the map: its previous number, or else one that a seed
 * assigns. Gives up a number that the map now assigns to another machine, and fails if jobs still
 * use it. Runs before the event loop starts, because all parts of mosixd depend on the number.
 * Restarts mosixd if the address that it has guessed for this node turns out to be wrong.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/config/hosts.h"
#include "common/config/node_config.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/net/own_address.h"
#include "daemon/base/config.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/service_manager.h"
#include "daemon/base/storage/journal.h"
#include "daemon/cluster/gossip/gossip_io_priv.h"
#include "daemon/cluster/identity.h"
#include "daemon/cluster/nodes.h"
#include "daemon/journal.pb-c.h"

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

/* Sends JOIN_ASK to every seed. Returns false if there is no seed but this node itself. */
static bool send_join_requests(int fd, struct sessions *s, const struct conf *c, uint32_t wanted,
			       uint64_t identity)
{
	const bool is_volatile = state_is_volatile();
	uint8_t out[SESSION_DATAGRAM_MAX];
	bool others = false;

	for (uint32_t i = 0; i < c->seed_count; i++) {
		struct sockaddr_in sin = {.sin_family = AF_INET,
					  .sin_addr = c->seeds[i].addr,
					  .sin_port = htons(c->seeds[i].port)};
		int len;

		if (own_address_towards(c->seeds[i].addr).s_addr == sin.sin_addr.s_addr)
			continue;
		others = true;
		len = join_ask_seal(s, wanted, identity, is_volatile, out);
		if (len > 0)
			(void)sendto(fd, out, (size_t)len, 0, (struct sockaddr *)&sin, sizeof(sin));
	}
	return others;
}

/* Reads a datagram. Returns the assigned number, or 0 unless it answers this session's request. */
static uint32_t receive_join_answer(int fd, struct sessions *s)
{
	uint8_t in[SESSION_DATAGRAM_MAX + 1];
	ssize_t n = recv(fd, in, sizeof(in), MSG_DONTWAIT | MSG_TRUNC);
	uint32_t number;

	return n > 0 && join_answer_open(s, clock_ms(), in, (size_t)n, &number) ? number : 0;
}

/* Returns the number that a seed assigns, or 0 if none answers. */
static uint32_t ask_seeds(const struct config *c, uint32_t wanted, uint64_t identity)
{
	_cleanup_fd_ int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	struct sessions *s = NULL;
	uint32_t number = 0;

	if (fd < 0 || sessions_new(&s, c->gossip_key, 0) < 0)
		return 0;
	for (int i = 0; i < ASK_TRIES && !number; i++) {
		struct pollfd p = {.fd = fd, .events = POLLIN};
		int64_t end = clock_ms() + ASK_MS, left;

		if (!send_join_requests(fd, s, &c->conf, wanted, identity))
			break;
		while (!number && (left = end - clock_ms()) > 0 && poll(&p, 1, (int)left) > 0)
			number = receive_join_answer(fd, s);
	}
	sessions_free(s);
	return number;
}

static void note_running_job(void *found, void *record)
{
	const Mosix__JobRecord *m = record;

	*(bool *)found |= m->state != MOSIX__JOB_STATE__JOB_ENDED;
}

/*
 * Returns true if the journal holds a job that has not ended. Such jobs have the old node number in
 * their ids. Ended jobs do not matter, as only their exit status is kept.
 */
static bool has_running_jobs(const char *kind)
{
	bool found = false;

	(void)journal_read(kind, &mosix__job_record__descriptor, note_running_job, &found);
	return found;
}

/* Gives up *@number, which the map now assigns to another machine. Fails if jobs still use it. */
static int give_up_number(const struct config *c, uint32_t *number, struct err *e)
{
	if (has_running_jobs(JOURNAL_JOBS) || has_running_jobs(JOURNAL_DETACHED))
		return err_set(
			e, -EEXIST,
			"%s gives number %u, which this machine has, to another one, and jobs of "
			"this machine still run: choose another number there",
			c->conf.map_path, *number);
	log_info("Number %u now belongs to another node in %s: choosing a new number", *number,
		 c->conf.map_path);
	*number = 0;
	return 0;
}

/* Returns the first number from @wanted on that the map leaves free, or 0. */
static uint32_t next_unmapped_number(const struct config *c, uint32_t wanted)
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
	wanted = next_unmapped_number(c, wanted ? wanted : 1);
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

/* ------------------------------------------------------------------ a late address */

/*
 * At boot, mosixd may start before the cluster's network card has its address, and take another
 * card's. No node could then reach it. The first link proves that the address is right.
 */
void gossip_check_address(struct gossip_io *io, bool has_link)
{
	struct mosixd *d = io->d;
	const struct config *c = &d->config;
	const in_addr_t guessed = c->own_node.addr.s_addr;
	struct in_addr now;

	io->has_checked_address |= (c->in_map && !c->own_node.here) ||
				   (guessed && !address_is_loopback(c->own_node.addr) && has_link);
	if (io->has_checked_address)
		return;
	now = c->in_map ? node_config_guess_address(&c->map) : own_address(&c->conf);
	if (!now.s_addr || now.s_addr == guessed)
		return;
	io->has_checked_address = true;
	if (!has_service_manager()) {
		log_err("This node's address is now %s: restart mosixd to use it", inet_ntoa(now));
		return;
	}
	log_warn("This node's address is now %s: restarting to use it", inet_ntoa(now));
	ev_break(d->loop, EVBREAK_ALL);
	d->must_restart = true;
}
