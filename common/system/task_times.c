/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads the run and wait times of processes from taskstats or /proc; see task_times.h. The netlink
 * code is hand-written because every guest process contains it, and libnl would cost each of them
 * more than this file does.
 */
#include "common/system/task_times.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>
#include <linux/genetlink.h>
#include <linux/netlink.h>
#include <linux/taskstats.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/kernel_file.h"

#define REPLY_MAX 4096
#define PATH_SIZE 512
/* The part of struct taskstats that we need; the later fields differ between kernels. */
#define STATS_MIN (offsetof(struct taskstats, cpu_run_virtual_total) + sizeof(uint64_t))

/* ------------------------------------------------------------------ netlink */

#define ALIGNED(len) (((size_t)(len) + 3) & ~(size_t)3)
#define HEADERS (sizeof(struct nlmsghdr) + sizeof(struct genlmsghdr))

struct request {
	struct nlmsghdr n;
	struct genlmsghdr g;
	struct nlattr a;
	char value[16];
};

/*
 * Sends one request and receives the reply into @buf. On success, *@ret and *@ret_len describe the
 * attributes after the headers.
 */
static int netlink_call(int fd, uint16_t type, uint8_t cmd, uint16_t attr, const void *value,
			size_t len, char buf[REPLY_MAX], const char **ret, size_t *ret_len)
{
	struct request q = {.n.nlmsg_type = type, .n.nlmsg_flags = NLM_F_REQUEST};
	struct nlmsghdr n;
	ssize_t got;

	q.g.cmd = cmd;
	q.g.version = 1;
	q.a.nla_type = attr;
	q.a.nla_len = (uint16_t)(sizeof(q.a) + len);
	memcpy(q.value, value, len);
	q.n.nlmsg_len = (uint32_t)(offsetof(struct request, value) + ALIGNED(len));
	if (send(fd, &q, q.n.nlmsg_len, 0) < 0)
		return -errno;
	got = recv(fd, buf, REPLY_MAX, 0);
	if (got < 0)
		return -errno;
	if ((size_t)got < HEADERS)
		return -EPROTO;
	memcpy(&n, buf, sizeof(n));
	if (n.nlmsg_type == NLMSG_ERROR) {
		int error;

		memcpy(&error, buf + sizeof(n), sizeof(error));
		return error < 0 ? error : -EPROTO;
	}
	*ret = buf + HEADERS;
	*ret_len = (size_t)got - HEADERS;
	return 0;
}

/* Finds the attribute @type in the list at *@p, and narrows *@p and *@len to its value. */
static bool enter_attribute(const char **p, size_t *len, uint16_t type)
{
	struct nlattr a;

	for (; *len >= sizeof(a); *p += ALIGNED(a.nla_len), *len -= ALIGNED(a.nla_len)) {
		memcpy(&a, *p, sizeof(a));
		if (a.nla_len < sizeof(a) || a.nla_len > *len)
			return false;
		if ((a.nla_type & NLA_TYPE_MASK) == type) {
			*p += sizeof(a);
			*len = a.nla_len - sizeof(a);
			return true;
		}
		if (ALIGNED(a.nla_len) > *len)
			return false;
	}
	return false;
}

static int find_family(int fd, uint16_t *ret)
{
	static const char name[] = TASKSTATS_GENL_NAME;
	alignas(8) char buf[REPLY_MAX];
	const char *p;
	size_t len;
	int r;

	r = netlink_call(fd, GENL_ID_CTRL, CTRL_CMD_GETFAMILY, CTRL_ATTR_FAMILY_NAME, name,
			 sizeof(name), buf, &p, &len);
	if (r < 0)
		return r;
	if (!enter_attribute(&p, &len, CTRL_ATTR_FAMILY_ID) || len < sizeof(*ret))
		return -EPROTO;
	memcpy(ret, p, sizeof(*ret));
	return 0;
}

static int times_netlink(const struct task_times_source *s, pid_t pid, struct times *ret)
{
	alignas(8) char buf[REPLY_MAX];
	uint32_t number = (uint32_t)pid;
	uint64_t t[2];
	const char *p;
	size_t len;
	int r;

	r = netlink_call(s->fd, s->family, TASKSTATS_CMD_GET, TASKSTATS_CMD_ATTR_TGID, &number,
			 sizeof(number), buf, &p, &len);
	if (r < 0)
		return r;
	if (!enter_attribute(&p, &len, TASKSTATS_TYPE_AGGR_TGID) ||
	    !enter_attribute(&p, &len, TASKSTATS_TYPE_STATS) || len < STATS_MIN)
		return -EPROTO;
	memcpy(&t[0], p + offsetof(struct taskstats, cpu_run_virtual_total), sizeof(t[0]));
	memcpy(&t[1], p + offsetof(struct taskstats, cpu_delay_total), sizeof(t[1]));
	*ret = (struct times){.run = t[0], .wait = t[1]};
	return 0;
}

static int open_netlink(struct task_times_source *s)
{
	/* The kernel replies during send(). The timeout only ensures that we never hang. */
	const struct timeval timeout = {.tv_usec = 100000};
	struct sockaddr_nl a = {.nl_family = AF_NETLINK};
	_cleanup_fd_ int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_GENERIC);
	struct times t;
	int r;

	if (fd < 0 || bind(fd, (void *)&a, sizeof(a)) < 0 ||
	    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout)) < 0)
		return -errno;
	r = find_family(fd, &s->family);
	if (r < 0)
		return r;
	s->fd = steal_fd(&fd);
	return times_netlink(s, getpid(), &t);
}

/* ------------------------------------------------------------------ /proc */

static bool add_task(const char *dir, const char *tid, struct times *sum)
{
	char name[64], buf[128];
	uint64_t run, wait;

	snprintf(name, sizeof(name), "%.20s/schedstat", tid);
	if (!kernel_file_read(dir, name, buf, sizeof(buf)) ||
	    sscanf(buf, "%" SCNu64 " %" SCNu64, &run, &wait) != 2)
		return false;
	sum->run += run;
	sum->wait += wait;
	return true;
}

static int times_proc(const struct task_times_source *s, pid_t pid, struct times *ret)
{
	_cleanup_dir_ DIR *dir = NULL;
	struct times sum = {0};
	char path[PATH_SIZE];
	struct dirent *e;
	bool any = false;

	snprintf(path, sizeof(path), "%s/proc/%d/task", s->root, (int)pid);
	dir = opendir(path);
	if (!dir)
		return -ESRCH;
	while ((e = readdir(dir)))
		if (e->d_name[0] != '.')
			any |= add_task(path, e->d_name, &sum);
	if (!any)
		return -ESRCH;
	*ret = sum;
	return 0;
}

/* ------------------------------------------------------------------ interface */

void task_times_open(struct task_times_source *s, const char *root)
{
	*s = (struct task_times_source){.root = root, .fd = -1};
	if (!*root && open_netlink(s) < 0)
		task_times_close(s);
}

void task_times_close(struct task_times_source *s)
{
	s->fd = fd_close(s->fd);
}

int task_times_read(const struct task_times_source *s, pid_t pid, struct times *ret)
{
	return s->fd >= 0 ? times_netlink(s, pid, ret) : times_proc(s, pid, ret);
}
