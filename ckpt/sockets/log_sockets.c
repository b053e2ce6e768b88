/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Knows a connection to the system log by the name of its peer; see log_sockets.h. */
#include "ckpt/sockets/log_sockets.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>
#include <linux/openat2.h>

#include "ckpt/criu/leftover_files.h"
#include "ckpt/process/snapshot.h"
#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/fd.h"
#include "common/rights/file_user.h"
#include "common/system/proc.h"

struct search {
	struct briefing *briefing;
	struct packer *list;
};

bool log_socket_is(int fd)
{
	struct sockaddr_un peer = {};

	return socket_get_int(fd, SOL_SOCKET, SO_TYPE) == SOCK_DGRAM &&
	       getpeername(fd, (struct sockaddr *)&peer, &(socklen_t){sizeof(peer) - 1}) == 0 &&
	       peer.sun_family == AF_UNIX &&
	       (!strcmp(peer.sun_path, CONF_JOB_DIR "/copy/ext" LOG_SOCKET_OF_GUEST) ||
		!strcmp(peer.sun_path, CONF_SYSTEM_LOG));
}

/* An entry of the list names a socket by a process in the job's namespace, and its descriptor. */
static uint64_t entry_of(pid_t pid, int number)
{
	pid_t inner = 0;

	(void)proc_ns_pid(pid, &inner);
	return (uint64_t)inner << 32 | (uint32_t)number;
}

static int compare_entries(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(uint64_t));
}

static int hide_socket(void *search, pid_t pid, int number, int fd)
{
	const struct search *s = search;
	struct stat st;

	if (!log_socket_is(fd) || fstat(fd, &st) < 0)
		return 0;
	briefing_add_log(s->briefing, (uint32_t)st.st_ino);
	pack_u64(s->list, entry_of(pid, number));
	return s->list->failed ? -ENOMEM : 0;
}

int log_sockets_hide(const char *cgroup, struct briefing *b, struct packer *ret)
{
	const int r = snapshot_each_socket(cgroup, hide_socket, &(struct search){b, ret});

	if (r == 0 && ret->len)
		qsort(ret->data, ret->len / sizeof(uint64_t), sizeof(uint64_t), compare_entries);
	return r;
}

static int connect_socket(void *arg, pid_t pid, int number, int fd)
{
	const struct unpacker *list = arg;
	_cleanup_fd_ int root = -1, file = -1;
	struct sockaddr_un log = {.sun_family = AF_UNIX};
	uint8_t entry[sizeof(uint64_t)];

	le_put(entry, entry_of(pid, number), sizeof(entry));
	if (!bsearch(entry, list->data, list->len / sizeof(entry), sizeof(entry), compare_entries))
		return 0;
	root = leftover_open_root(pid);
	if (tasks_become_user_of(pid) == 0)
		file = open_resolved(root, CONF_SYSTEM_LOG, O_PATH,
				     RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS);
	snprintf(log.sun_path, sizeof(log.sun_path), "%s", fd_link(file).s);
	if (file >= 0 && socket_get_int(fd, SOL_SOCKET, SO_TYPE) == SOCK_DGRAM)
		(void)!connect(fd, (struct sockaddr *)&log, sizeof(log));
	return file_user_become_root();
}

void log_sockets_connect(const char *cgroup, const uint8_t *list, size_t len)
{
	if (len)
		(void)snapshot_each_socket(cgroup, connect_socket,
					   &(struct unpacker){.data = list, .len = len});
}
