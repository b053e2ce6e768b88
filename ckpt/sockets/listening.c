/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compares the job's descriptors with the node's lists of sockets; see listening.h. */
#include "ckpt/sockets/listening.h"

#include <glob.h>
#include <limits.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <linux/unix_diag.h>

#include "ckpt/process/snapshot.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/net/flow.h"
#include "common/number.h"
#include "common/safe_text.h"
#include "common/system/proc.h"
#include "common/system/sock_diag.h"

struct held_socket {
	uint64_t inode;
	pid_t pid;
};

struct search {
	struct held_socket *list;
	size_t count, capacity;
	const char *protocol; /* of the list that is being read */
	struct listening *result;
	const struct service *wanted; /* or NULL, for any socket of the job */
	uint32_t found_inode;
};

static int compare_inodes(const void *a, const void *b)
{
	const struct held_socket *x = a, *y = b;

	return (x->inode > y->inode) - (x->inode < y->inode);
}

/* Returns the job's own number for a process that holds the socket, or 0 if the job has none. */
static pid_t find_holder(const struct search *s, uint32_t inode)
{
	const struct held_socket key = {.inode = inode};
	const struct held_socket *at =
		bsearch(&key, s->list, s->count, sizeof(key), compare_inodes);
	pid_t inner;

	return at && proc_ns_pid(at->pid, &inner) == 0 ? inner : 0;
}

/* Linux takes a call for 0.0.0.0 or :: as one for loopback. */
static struct in6_addr wanted_address(const struct service *w)
{
	const uint32_t v4_loopback = htonl(INADDR_LOOPBACK);
	const struct in6_addr a =
		address_of(w->name_len == sizeof(a) ? AF_INET6 : AF_INET, w->name);

	if (!address_is_any(&a))
		return a;
	return IN6_IS_ADDR_V4MAPPED(&a) ? address_mapped(&v4_loopback) : in6addr_loopback;
}

/* As in the kernel, a socket that is bound to the wanted address wins over a wildcard. */
static int match_ip_socket(void *arg, const struct sock_diag_report *report)
{
	const struct inet_diag_msg *m = report->head;
	const uint8_t *is_v6_only = sock_diag_attribute(report, INET_DIAG_SKV6ONLY, 1, nullptr);
	struct search *s = arg;
	const struct in6_addr wanted = wanted_address(s->wanted);
	const struct in6_addr own = address_of(m->idiag_family, m->id.idiag_src);
	const bool has_family = IN6_IS_ADDR_V4MAPPED(&wanted) ? !is_v6_only || !*is_v6_only
							      : !IN6_IS_ADDR_V4MAPPED(&own);

	if (ntohs(m->id.idiag_sport) == s->wanted->number && has_family &&
	    (IN6_ARE_ADDR_EQUAL(&own, &wanted) || (address_is_any(&own) && !s->found_inode)))
		s->found_inode = m->idiag_inode;
	return 0;
}

static int match_unix_socket(void *arg, const struct sock_diag_report *report)
{
	const struct unix_diag_msg *m = report->head;
	struct search *s = arg;
	const struct service *w = s->wanted;
	const struct unix_diag_vfs *file =
		sock_diag_attribute(report, UNIX_DIAG_VFS, sizeof(*file), NULL);
	size_t len = 0;
	const void *name = sock_diag_attribute(report, UNIX_DIAG_NAME, 1, &len);

	if (m->udiag_type != SOCK_DGRAM && m->udiag_state != TCP_LISTEN)
		return 0;
	if (w->kind == SERVICE_FILE ? file && file->udiag_vfs_ino == w->number &&
					      (!w->device || file->udiag_vfs_dev == w->device)
				    : name && len == w->name_len && !memcmp(name, w->name, len))
		s->found_inode = m->udiag_ino;
	return 0;
}

static int take_ip_socket(void *arg, const struct sock_diag_report *report)
{
	const struct inet_diag_msg *m = report->head;
	const struct search *s = arg;
	const pid_t pid = s->result->text[0] ? 0 : find_holder(s, m->idiag_inode);

	if (pid)
		snprintf(s->result->text, sizeof(s->result->text),
			 "Process %d listens at %s port %u", (int)pid, s->protocol,
			 ntohs(m->id.idiag_sport));
	return 0;
}

/* A datagram socket is in the state "established" once a client has connected to it. */
static bool takes_clients(const struct sock_diag_report *report)
{
	const struct unix_diag_msg *m = report->head;

	if (m->udiag_type != SOCK_DGRAM)
		return m->udiag_state == TCP_LISTEN;
	return !sock_diag_attribute(report, UNIX_DIAG_PEER, sizeof(uint32_t), NULL);
}

static int take_unix_socket(void *arg, const struct sock_diag_report *report)
{
	const struct unix_diag_msg *m = report->head;
	const struct search *s = arg;
	size_t len = 0;
	const char *name = sock_diag_attribute(report, UNIX_DIAG_NAME, 1, &len);
	const pid_t pid = name && takes_clients(report) ? find_holder(s, m->udiag_ino) : 0;
	bool abstract;

	if (!pid || s->result->text[0])
		return 0;
	abstract = !name[0];
	snprintf(s->result->text, sizeof(s->result->text),
		 "Process %d listens at the unix socket %s%.*s", (int)pid, abstract ? "@" : "",
		 (int)MIN(len - abstract, 108), name + abstract);
	text_make_safe(s->result->text);
	return 0;
}

/* A UDP socket is in the list once it has a port, and in the state "closed" unless it has a peer.
 */
static void search_ip(struct search *s, int diag, int family, bool tcp)
{
	const struct inet_diag_req_v2 q = {
		.sdiag_family = (uint8_t)family,
		.sdiag_protocol = tcp ? IPPROTO_TCP : IPPROTO_UDP,
		.idiag_states = 1u << (tcp ? TCP_LISTEN : TCP_CLOSE),
	};
	const struct sock_diag_reader reader = {sizeof(struct inet_diag_msg),
						s->wanted ? match_ip_socket : take_ip_socket, s};

	s->protocol = tcp ? "TCP" : "UDP";
	if (s->wanted || !s->result->text[0])
		(void)sock_diag_ask(diag, SOCK_DIAG_BY_FAMILY, NLM_F_DUMP, &q, sizeof(q), &reader);
}

static void search_unix(struct search *s, int diag)
{
	const struct unix_diag_req q = {
		.sdiag_family = AF_UNIX,
		.udiag_states = ~0u,
		.udiag_show = UDIAG_SHOW_NAME | (s->wanted ? UDIAG_SHOW_VFS : UDIAG_SHOW_PEER)};
	const struct sock_diag_reader reader = {
		sizeof(struct unix_diag_msg), s->wanted ? match_unix_socket : take_unix_socket, s};

	(void)sock_diag_ask(diag, SOCK_DIAG_BY_FAMILY, NLM_F_DUMP, &q, sizeof(q), &reader);
}

static void search_lists(struct search *s)
{
	_cleanup_fd_ int diag = sock_diag_open(0);

	if (diag < 0)
		return;
	search_ip(s, diag, AF_INET, true);
	search_ip(s, diag, AF_INET6, true);
	s->result->on_tcp = s->result->text[0] != '\0';
	search_ip(s, diag, AF_INET, false);
	search_ip(s, diag, AF_INET6, false);
	if (!s->result->text[0])
		search_unix(s, diag);
}

static void list_sockets_of_job(struct search *s, struct snapshot *job)
{
	for (struct holding *h = NULL; snapshot_next(job, HOLDS_DESCRIPTOR, &h);)
		if (holding_is(h, "socket:[") &&
		    ARRAY_APPEND(s->list, s->capacity, s->count,
				 (struct held_socket){number_after(holding_name(h), "[", 10),
						      h->pid}) < 0)
			break;
	if (s->count)
		qsort(s->list, s->count, sizeof(*s->list), compare_inodes);
}

bool listening_find(struct snapshot *job, struct listening *ret)
{
	struct search s = {.result = ret};

	ret->text[0] = '\0';
	ret->on_tcp = false;
	list_sockets_of_job(&s, job);
	if (s.count)
		search_lists(&s);
	free(s.list);
	return ret->text[0] != '\0';
}

static bool has_address(const struct service *what)
{
	const bool is_v4 = what->name_len == sizeof(struct in_addr);
	struct sockaddr_in v4 = {.sin_family = AF_INET};
	struct sockaddr_in6 v6 = {.sin6_family = AF_INET6};
	_cleanup_fd_ int fd = socket(is_v4 ? AF_INET : AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return false;
	memcpy(&v4.sin_addr, what->name, sizeof(v4.sin_addr));
	memcpy(&v6.sin6_addr, what->name, sizeof(v6.sin6_addr));
	return (is_v4 ? bind(fd, (struct sockaddr *)&v4, sizeof(v4))
		      : bind(fd, (struct sockaddr *)&v6, sizeof(v6))) == 0;
}

static bool holds_socket(const char *cgroup, uint32_t inode)
{
	_cleanup_snapshot_ struct snapshot *job = snapshot_take(cgroup);
	char name[32];

	snprintf(name, sizeof(name), "socket:[%u]", inode);
	for (struct holding *h = nullptr; snapshot_next(job, HOLDS_DESCRIPTOR, &h);)
		if (holding_is(h, name))
			return true;
	return false;
}

static bool has_sibling_with(const char *cgroup, uint32_t inode)
{
	const char *name = basename(cgroup);
	_cleanup_(globfree) glob_t siblings = {};
	char pattern[PATH_MAX];

	snprintf(pattern, sizeof(pattern), "%.*s.*", (int)(strchrnul(name, '.') - cgroup), cgroup);
	if (glob(pattern, GLOB_ONLYDIR | GLOB_NOSORT, nullptr, &siblings) != 0)
		return false;
	for (size_t i = 0; i < siblings.gl_pathc; i++)
		if (holds_socket(siblings.gl_pathv[i], inode))
			return true;
	return false;
}

enum service_owner listening_owner(const struct service *what, const char *cgroup)
{
	struct search s = {.wanted = what};
	_cleanup_fd_ int diag = -1;

	if (what->kind == SERVICE_ADDRESS)
		return has_address(what) ? SERVICE_OF_NODE : SERVICE_ABSENT;
	diag = sock_diag_open(0);
	if (what->kind == SERVICE_TCP || what->kind == SERVICE_UDP) {
		search_ip(&s, diag, AF_INET, what->kind == SERVICE_TCP);
		search_ip(&s, diag, AF_INET6, what->kind == SERVICE_TCP);
	} else {
		search_unix(&s, diag);
	}
	if (!s.found_inode)
		return SERVICE_ABSENT;
	if (cgroup && holds_socket(cgroup, s.found_inode))
		return SERVICE_OF_JOB;
	return cgroup && has_sibling_with(cgroup, s.found_inode) ? SERVICE_OF_SIBLING
								 : SERVICE_OF_NODE;
}
