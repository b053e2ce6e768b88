/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Walks /run with the rights of a job's user; see run_servers.h. Another file system might hang. */
#include "daemon/home/start/run_servers.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>
#include <linux/openat2.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/files/mount_point.h"
#include "common/net/message.h"
#include "job/container/job_spec.h"

constexpr int ENTRIES_MAX = 256; /* users can fill some folders */

static int open_entry(int dir, const struct dirent *e)
{
	return open_resolved(dir, e->d_name, O_PATH, RESOLVE_NO_SYMLINKS | RESOLVE_NO_XDEV);
}

static bool is_server(int dir, const struct dirent *e)
{
	_cleanup_fd_ int fd = e->d_type == DT_SOCK ? open_entry(dir, e) : -1;

	return fd >= 0 && faccessat(fd, "", W_OK, AT_EMPTY_PATH | AT_EACCESS) == 0;
}

static bool holds_server(int run, const struct dirent *folder)
{
	_cleanup_fd_ int fd = folder->d_type == DT_DIR ? open_entry(run, folder) : -1;
	_cleanup_dir_ DIR *dir = nullptr;
	const struct dirent *e;

	if (fd < 0 || fd_opendir(fd, ".", &dir) < 0)
		return false;
	for (int i = 0; i < ENTRIES_MAX && (e = readdir(dir)); i++)
		if (is_server(fd, e))
			return true;
	return false;
}

static int add_servers(Mosix__JobSpec *s, DIR *run)
{
	char point[sizeof("/run/") + NAME_MAX];
	Mosix__RunServer server = MOSIX__RUN_SERVER__INIT;

	server.point = point;
	for (const struct dirent *e; s->n_run_servers < RUN_SERVERS_MAX && (e = readdir(run));) {
		snprintf(point, sizeof(point), "/run/%s", e->d_name);
		/* The guest serves the system log. */
		if (!mount_point_is_for_server(point) ||
		    (s->home_log && path_is_within(s->home_log, point)))
			continue;
		server.is_socket = is_server(dirfd(run), e);
		if ((server.is_socket || holds_server(dirfd(run), e)) &&
		    !MSG_APPEND(s, run_servers, &server))
			return -ENOMEM;
	}
	return 0;
}

int run_servers_describe(Mosix__JobSpec *s)
{
	const struct file_user user = job_spec_user(s);
	_cleanup_dir_ DIR *run = nullptr;
	int r;

	while (s->n_run_servers)
		msg_free(s->run_servers[--s->n_run_servers]);
	/* No tether leads the calls of such a job home. */
	if (s->resident)
		return 0;
	r = fd_opendir(AT_FDCWD, "/run", &run);
	if (r == 0)
		r = file_user_become(&user);
	if (r == 0)
		r = add_servers(s, run);
	file_user_become_root();
	return r;
}
