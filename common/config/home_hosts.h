/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Debian's /etc/hosts leads the machine's own name to 127.0.1.1. A resident job on another node
 * would look for its home there, so it gets a copy of the file with home's real address.
 */
#ifndef MOSIX_COMMON_CONFIG_HOME_HOSTS_H
#define MOSIX_COMMON_CONFIG_HOME_HOSTS_H

#define HOSTS_FILE "/etc/hosts"
#define HOME_HOSTS_MAX (256u << 10)

/*
 * Returns @text with @address in place of each loopback address of @name, or NULL if there is none
 * or memory is short. The caller frees it.
 */
char *home_hosts_rewrite(const char *text, const char *name, const char *address);

#endif
