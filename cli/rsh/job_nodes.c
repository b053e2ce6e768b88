/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Matches a host by its name in the job, then by its addresses; see job_nodes.h. */
#include "cli/rsh/job_nodes.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <string.h>
#include <sys/utsname.h>

#include "common/cleanup.h"
#include "common/config/hosts.h"
#include "common/net/own_address.h"
#include "policy/queue/wish.h"

struct job_node {
	const char *name;
	struct in_addr address;
};

/* Returns how many nodes @text has, which it cuts into pieces. Returns 0 if it is not valid. */
static size_t parse(char *text, struct job_node ret[NEED_NODES_MAX])
{
	size_t count = 0;

	for (char *entry; (entry = strsep(&text, ",")); count++) {
		if (count == NEED_NODES_MAX)
			return 0;
		ret[count].name = strsep(&entry, "=");
		if (!entry || inet_pton(AF_INET, entry, &ret[count].address) != 1)
			return 0;
	}
	return count;
}

static bool look_further(void *arg, struct in_addr own)
{
	struct in_addr *sought = arg;

	if (sought->s_addr == own.s_addr)
		sought->s_addr = INADDR_ANY;
	return sought->s_addr != INADDR_ANY;
}

static bool is_own(struct in_addr address)
{
	(void)own_address_each(look_further, &address);
	return address.s_addr == INADDR_ANY || address_is_loopback(address);
}

/* Open MPI drops the domain of a name. */
static bool is_short_for(const char *host, const char *name)
{
	return !strncasecmp(name, host, strlen(host)) && name[strlen(host)] == '.' &&
	       !inet_aton(name, NULL);
}

static const struct job_node *find_name(const struct job_node *nodes, size_t count,
					const char *host)
{
	for (size_t i = 0; i < count; i++)
		if (!strcasecmp(nodes[i].name, host))
			return &nodes[i];
	for (size_t i = 0; i < count; i++)
		if (is_short_for(host, nodes[i].name))
			return &nodes[i];
	return NULL;
}

static const struct job_node *find_address(const struct job_node *nodes, size_t count,
					   const char *host)
{
	static const struct job_node own = {"localhost", {INADDR_ANY}};
	const struct addrinfo hints = {.ai_family = AF_INET, .ai_socktype = SOCK_STREAM};
	const struct job_node *found = NULL;
	struct addrinfo *list;
	struct utsname u;

	if (uname(&u) == 0 && (!strcasecmp(u.nodename, host) || is_short_for(host, u.nodename)))
		return &own;
	if (getaddrinfo(host, NULL, &hints, &list) != 0)
		return NULL;
	for (const struct addrinfo *a = list; a && !found; a = a->ai_next) {
		struct sockaddr_in in;

		memcpy(&in, a->ai_addr, sizeof(in));
		for (size_t i = 0; i < count; i++)
			if (nodes[i].address.s_addr == in.sin_addr.s_addr)
				found = &nodes[i];
		if (!found && is_own(in.sin_addr))
			found = &own;
	}
	freeaddrinfo(list);
	return found;
}

int job_nodes_find(const char *nodes, const char *host, struct in_addr *ret, struct err *e)
{
	static struct job_node list[NEED_NODES_MAX];
	_cleanup_free_ char *text = strdup(nodes);
	const size_t count = parse(text, list);
	const struct job_node *n = find_name(list, count, host);

	if (!count)
		return err_set(
			e, -EINVAL,
			"MOSIX_RSH_NODES is no list of nodes; leave that variable as the job "
			"gets it");
	if (!n)
		n = find_address(list, count, host);
	if (!n)
		return err_set(e, -ENOENT,
			       "%.64s is not a node of this job; $MOSIX_NODE_FILE lists its nodes",
			       host);
	if (is_own(n->address))
		return 0;
	if (n == list)
		return err_set(e, -ENOTSUP,
			       "%s is the job's first node, which takes no commands from the "
			       "others; start the command there",
			       n->name);
	*ret = n->address;
	return 1;
}
