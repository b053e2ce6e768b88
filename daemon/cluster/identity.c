/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Stores this machine's identity, detects a cloned one, and seeds the job and move numbers of
 * diskless machines (identity.h).
 */
#include "daemon/cluster/identity.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <inttypes.h>
#include <net/ethernet.h>
#include <netinet/ether.h>
#include <netpacket/packet.h>
#include <stdio.h>
#include <string.h>
#include <sys/vfs.h>
#include <unistd.h>
#include <linux/magic.h>

#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/net/cluster_key.h"
#include "common/net/own_address.h"

#define NODE_FILE CONF_STATE "/node"
#define FILE_SIZE_MAX 128
#define MAC_TEXT_SIZE 18

/* ------------------------------------------------------------------ recognising the machine */

/*
 * Writes the first interface's MAC address to @ret, or looks for @wanted if it is not NULL. Returns
 * false if there is none.
 */
static bool find_mac_address(const char *wanted, char ret[MAC_TEXT_SIZE])
{
	static const struct ether_addr none;
	struct ifaddrs *list;
	bool found = false;

	if (getifaddrs(&list) < 0)
		return false;
	for (struct ifaddrs *i = list; i && !found; i = i->ifa_next) {
		struct sockaddr_ll ll;
		struct ether_addr a;

		if (!i->ifa_addr || i->ifa_addr->sa_family != AF_PACKET)
			continue;
		memcpy(&ll, i->ifa_addr, sizeof(ll));
		memcpy(&a, ll.sll_addr, sizeof(a));
		if (ll.sll_halen != sizeof(a) || !memcmp(&a, &none, sizeof(a)))
			continue;
		ether_ntoa_r(&a, ret);
		found = !wanted || !strcmp(wanted, ret);
	}
	freeifaddrs(list);
	return found;
}

struct address_search {
	struct in_addr wanted;
	bool found;
};

static bool match_address(void *arg, struct in_addr addr)
{
	struct address_search *s = arg;

	s->found = addr.s_addr == s->wanted.s_addr;
	return !s->found;
}

/* Accepts a match of either the IP or the MAC address: each may change, but rarely both at once. */
static bool is_this_machine(const char *address, const char *mac)
{
	struct address_search s = {0};
	char found[MAC_TEXT_SIZE];

	if (find_mac_address(mac, found) || inet_pton(AF_INET, address, &s.wanted) != 1)
		return true;
	return own_address_each(match_address, &s) < 0 || s.found;
}

/* ------------------------------------------------------------------ the file */

int identity_save(uint64_t identity, uint32_t number, struct err *e)
{
	char text[FILE_SIZE_MAX], mac[MAC_TEXT_SIZE] = "-";
	int r = mkdir_p(CONF_STATE, 0700), n;

	if (!find_mac_address(NULL, mac))
		strcpy(mac, "-");
	n = snprintf(text, sizeof(text), "%u %016" PRIx64 " %s %s\n", number, identity,
		     inet_ntoa(own_address_first()), mac);
	if (r == 0)
		r = file_replace_at(AT_FDCWD, NODE_FILE, text, (size_t)n, 0600);
	return r < 0 ? err_sys(e, r,
			       "Cannot write %s: mount a file system there that can be written, "
			       "such "
			       "as a tmpfs",
			       NODE_FILE)
		     : 0;
}

/* Sets both results to 0 if the file is invalid or was cloned from another machine. */
static void parse_identity(const char *text, uint64_t *identity, uint32_t *number)
{
	char address[INET_ADDRSTRLEN], mac[MAC_TEXT_SIZE];
	int n = sscanf(text, "%u %" SCNx64 " %15s %17s", number, identity, address, mac);

	if (n < 2 || *number > UINT16_MAX) {
		*number = 0;
		*identity = 0;
	} else if (n == 4 && !is_this_machine(address, mac)) {
		log_info("%s was copied from the machine with address %s: this machine joins as a "
			 "new node",
			 NODE_FILE, address);
		*number = 0;
		*identity = 0;
	}
}

int identity_load(uint64_t *ret_identity, uint32_t *ret_number, struct err *e)
{
	_cleanup_free_ char *text = NULL;
	uint64_t identity = 0;
	uint32_t number = 0;
	int r;

	r = file_read_at(AT_FDCWD, NODE_FILE, FILE_SIZE_MAX, &text, NULL);
	if (r < 0 && r != -ENOENT)
		return err_sys(e, r, "Cannot read %s", NODE_FILE);
	if (r == 0)
		parse_identity(text, &identity, &number);
	if (!identity) {
		r = key_random((uint8_t *)&identity, sizeof(identity));
		if (r < 0)
			return err_sys(e, r, "Cannot generate an identity for this machine");
		r = identity_save(identity, number, e);
		if (r < 0)
			return r;
	}
	*ret_identity = identity;
	if (ret_number)
		*ret_number = number;
	return 0;
}

/* ------------------------------------------------------------------ numbers of jobs and moves */

bool state_is_volatile(void)
{
	struct statfs fs;

	return statfs(CONF_STATE, &fs) == 0 &&
	       (fs.f_type == TMPFS_MAGIC || fs.f_type == RAMFS_MAGIC ||
		fs.f_type == OVERLAYFS_SUPER_MAGIC);
}

/*
 * Creates the counter file @path with a random start, unless it exists. daemon/home/job_numbers.h
 * reads the file.
 */
static int seed_counter_file(const char *path)
{
	uint32_t thousands;
	char text[16];
	int r, n;

	if (access(path, F_OK) == 0)
		return 0;
	r = key_random((uint8_t *)&thousands, sizeof(thousands));
	if (r < 0)
		return r;
	n = snprintf(text, sizeof(text), "%u001\n", 1 + thousands % 999999);
	return file_replace_at(AT_FDCWD, path, text, (size_t)n, 0600);
}

int state_directory_init(struct err *e)
{
	int r = mkdir_p(CONF_STATE, 0700);

	if (r < 0 || !state_is_volatile())
		return r < 0 ? err_sys(e, r, "Cannot make %s", CONF_STATE) : 0;
	r = seed_counter_file(CONF_STATE "/job.seq");
	if (r == 0)
		r = seed_counter_file(CONF_STATE "/move.seq");
	return r < 0 ? err_sys(e, r, "Cannot write to %s", CONF_STATE) : 0;
}
