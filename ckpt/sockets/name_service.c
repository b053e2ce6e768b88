/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Recognises connections to name services by their peer's address, and shuts them down. See
 * name_service.h.
 */
#include "ckpt/sockets/name_service.h"

#include <arpa/nameser.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "ckpt/process/interrupted_calls.h"
#include "ckpt/process/snapshot.h"
#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/config/settings.h"
#include "common/fd.h"
#include "common/files/mount_point.h"
#include "common/net/flow.h"
#include "common/net/interface.h"
#include "common/word_list.h"

/* How long to wait for the services to close their ends. They hardly ever need a millisecond. */
#define HANGUP_MS 500

static const char *const service_directories[] = {
	"/var/lib/sss/pipes/",
	"/run/samba/winbindd/",
	"/var/run/samba/winbindd/",
	"/var/lib/samba/winbindd_privileged/",
	NULL,
};

/* Fills the zeroed @ret. */
static bool get_unix_peer(int fd, struct sockaddr_un *ret)
{
	socklen_t len = sizeof(*ret) - 1;

	return getpeername(fd, (struct sockaddr *)ret, &len) == 0 && ret->sun_family == AF_UNIX;
}

static bool is_guest_socket(const char *path)
{
	return path_is_within(path, CONF_JOB_DIR) && strstr(path, NAME_SERVICE_GUEST_SOCKET);
}

bool name_service_is_guest(int fd)
{
	struct sockaddr_un a = {0};

	return get_unix_peer(fd, &a) && is_guest_socket(a.sun_path);
}

bool name_service_is_query(int fd)
{
	return socket_get_int(fd, SOL_SOCKET, SO_TYPE) == SOCK_DGRAM && netns_is_other(fd);
}

bool name_service_is_asked(int fd)
{
	union socket_address a = {};
	struct in6_addr ip;

	if (socket_get_int(fd, SOL_SOCKET, SO_PROTOCOL) != IPPROTO_UDP ||
	    getpeername(fd, &a.sa, &(socklen_t){sizeof(a)}) < 0)
		return false;
	ip = socket_address_ip(&a);
	return address_is_loopback(&ip) && ntohs(a.in.sin_port) == NS_DEFAULTPORT;
}

bool name_service_is_connection(int fd)
{
	struct sockaddr_un a = {0};

	return get_unix_peer(fd, &a) && (is_guest_socket(a.sun_path) ||
					 word_list_has_prefix_of(service_directories, a.sun_path));
}

bool name_service_is_awaited(pid_t pid, int number)
{
	_cleanup_fd_ int fd = tasks_copy_fd(pid, number);

	if (fd >= 0 && name_service_is_guest(fd))
		return !(fd_poll(fd, 0, 0) & POLLHUP);
	return fd >= 0 && name_service_is_connection(fd) && call_waits_for(pid, number);
}

static int shut_down_connection(void *arg, pid_t pid, int number, int fd)
{
	if (name_service_is_connection(fd))
		(void)shutdown(fd, SHUT_WR);
	return 0;
}

static int wait_for_hangup(void *arg, pid_t pid, int number, int fd)
{
	const int64_t *until = arg, left = *until - clock_ms();

	if (name_service_is_connection(fd))
		(void)fd_wait(fd, 0, left > 0 ? (int)left : 0);
	return 0;
}

void name_service_disconnect(const char *cgroup)
{
	int64_t until = clock_ms() + HANGUP_MS;

	(void)snapshot_each_socket(cgroup, shut_down_connection, NULL);
	(void)snapshot_each_socket(cgroup, wait_for_hangup, &until);
}
