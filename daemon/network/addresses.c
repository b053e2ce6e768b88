/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Gives each new job that has its own network an address from this node's pool, a resolv.conf
 * that works from there, and the list of this node's addresses. The job's record holds all three.
 */
#include <errno.h>
#include <fcntl.h>
#include <ifaddrs.h>

#include "common/cleanup.h"
#include "common/config/resolver.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "daemon/home/jobs.h"
#include "daemon/network/network.h"
#include "daemon/network/network_priv.h"
#include "job/container/job_spec.h"

#define HOME_ADDRESSES_MAX 64

/* Returns a bitmap of the pool's addresses that other jobs have, or NULL when out of memory. */
static uint8_t *list_used(struct mosixd *d, const struct job *new, struct pool pool)
{
	uint8_t *used = calloc(pool_size(pool) / 8, 1);

	for (const struct job *j = jobs_first(d); used && j; j = j->hh.next) {
		const uint32_t address =
			j != new && job_has_network(j) ? j->spec->network->address : 0;

		if (pool_has_job(pool, address))
			used[(address - pool.base) / 8] |=
				(uint8_t)(1u << (address - pool.base) % 8);
	}
	return used;
}

static bool is_free(const uint8_t *used, struct pool pool, uint32_t address)
{
	return pool_has_job(pool, address) &&
	       !(used[(address - pool.base) / 8] >> (address - pool.base) % 8 & 1);
}

/* The job's number decides, so an address rests as long as possible before it is used again. */
static uint32_t find_free(const uint8_t *used, struct pool pool, uint64_t job)
{
	for (uint32_t i = 1; i <= pool_size(pool); i++) {
		const uint32_t address = pool.base + (jobid_seq(job) + i) % pool_size(pool);

		if (is_free(used, pool, address))
			return address;
	}
	return 0;
}

/* A changed pool takes effect when no job uses the old one any longer. */
static struct pool current_pool(struct mosixd *d, const struct job *new)
{
	for (const struct job *j = jobs_first(d); j; j = j->hh.next)
		if (j != new && job_has_network(j))
			return d->network->pool;
	return d->config.conf.pool;
}

/*
 * The job has its own /run, so a file there must always be supplied. Any other file is replaced
 * only if it names a server that the job cannot reach.
 */
static int set_resolver(const Mosix__JobSpec *s, struct pool pool)
{
	const struct file_user user = job_spec_user(s);
	_cleanup_fd_ int fd = file_user_open(&user, RESOLVER_FILE);
	_cleanup_free_ char *path = realpath(RESOLVER_FILE, NULL), *text = NULL, *rewritten = NULL;
	Mosix__JobNetwork *n = s->network;

	if (!path || fd < 0 || fd_read_all(fd, RESOLVER_MAX, &text, NULL) < 0)
		return 0;
	rewritten = resolver_rewrite(text, pool_gateway(pool));
	if (!rewritten)
		return -ENOMEM;
	if (strcmp(rewritten, text) != 0 || !strncmp(path, "/run/", strlen("/run/"))) {
		n->resolver_path = steal_ptr(path);
		n->resolver = steal_ptr(rewritten);
	}
	return 0;
}

static int set_home_addresses(Mosix__JobNetwork *n, struct pool pool)
{
	struct ifaddrs *all = NULL;

	free(n->home_addresses);
	n->n_home_addresses = 0;
	n->home_addresses = calloc(HOME_ADDRESSES_MAX, sizeof(*n->home_addresses));
	if (!n->home_addresses || getifaddrs(&all) < 0)
		return -ENOMEM;
	for (const struct ifaddrs *i = all; i; i = i->ifa_next) {
		uint32_t address;

		if (!i->ifa_addr || i->ifa_addr->sa_family != AF_INET)
			continue;
		address = ntohl(((const struct sockaddr_in *)(void *)i->ifa_addr)->sin_addr.s_addr);
		if (address >> IN_CLASSA_NSHIFT != IN_LOOPBACKNET &&
		    address != pool_gateway(pool) && n->n_home_addresses < HOME_ADDRESSES_MAX)
			n->home_addresses[n->n_home_addresses++] = address;
	}
	freeifaddrs(all);
	return 0;
}

static int check_address(const Mosix__JobNetwork *n, const uint8_t *used, struct pool pool,
			 struct err *e)
{
	if (n->prefix == pool.prefix && used && is_free(used, pool, n->address))
		return 0;
	return err_set(e, -EADDRINUSE,
		       "The saved job needs its address %s, which another job has or which "
		       "is not in [network] pool; see mosixctl ps",
		       job_address_text(n->address, AF_INET).s);
}

int network_check_saved(struct mosixd *d, const Mosix__JobNetwork *n, struct err *e)
{
	const struct pool pool = current_pool(d, NULL);
	_cleanup_free_ uint8_t *used = d->config.conf.pool.prefix ? list_used(d, NULL, pool) : NULL;

	return check_address(n, used, pool, e);
}

int address_assign(struct job *j, struct err *e)
{
	const struct pool pool = current_pool(j->d, j);
	Mosix__JobNetwork *n = j->spec->network;
	_cleanup_free_ uint8_t *used = NULL;

	if (!j->d->config.conf.pool.prefix)
		return err_set(
			e, -EPERM,
			"This node gives jobs no networks of their own ([network] pool is off "
			"in mosixd.conf)");
	used = list_used(j->d, j, pool);
	if (!used || (!n->has_address && set_resolver(j->spec, pool) < 0) ||
	    set_home_addresses(n, pool) < 0)
		return err_sys(e, -ENOMEM, "Cannot give the job an address");
	j->d->network->pool = pool;
	if (n->has_address && check_address(n, used, pool, e) < 0)
		return -EADDRINUSE;
	if (!n->has_address)
		n->address = find_free(used, pool, j->id);
	n->has_address = n->has_prefix = true;
	n->prefix = pool.prefix;
	return n->address ? 0
			  : err_set(e, -EAGAIN,
				    "All addresses for jobs are in use; wait until a job ends, or "
				    "enlarge [network] pool in mosixd.conf");
}
