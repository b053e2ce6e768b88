/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Debian's /etc/hosts leads the machine's own name to 127.0.1.1. A resident job on another node
 * would look for its home there, so it gets a copy of the file with home's real address. In the
 * copy for a job with several nodes, the names of all nodes lead to their addresses.
 */
#ifndef MOSIX_COMMON_CONFIG_HOME_HOSTS_H
#define MOSIX_COMMON_CONFIG_HOME_HOSTS_H

#include <netinet/in.h>
#include <stddef.h>

#define HOSTS_FILE "/etc/hosts"
#define HOME_HOSTS_MAX (256u << 10) /* the copy lacks the lines beyond this */

struct home_host {
	const char *name;
	struct in_addr address;
	bool is_binding; /* the name loses other addresses too, and gets a line if it has none */
	bool is_listed;  /* for home_hosts_rewrite() */
};

/*
 * Returns @text with the address of each of @hosts in place of its loopback addresses, or NULL if
 * memory is short. The caller frees it. Sorts @hosts.
 */
char *home_hosts_rewrite(const char *text, struct home_host *hosts, size_t count);

#endif
