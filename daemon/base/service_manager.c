/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Implements service_manager.h with sd_notify(), or with stubs if built without systemd. */
#include "daemon/base/service_manager.h"

#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "common/clock.h"

bool has_service_manager(void)
{
	return getenv("NOTIFY_SOCKET") != NULL;
}

#ifdef HAVE_SYSTEMD
#include <systemd/sd-daemon.h>

void notify_ready(void)
{
	sd_notify(0, "READY=1");
}

void notify_reloading(void)
{
	sd_notifyf(0, "RELOADING=1\nMONOTONIC_USEC=%lld", (long long)clock_usec());
}

void notify_stopping(void)
{
	sd_notify(0, "STOPPING=1");
}

void notify_status(const char *text)
{
	sd_notifyf(0, "STATUS=%s", text);
}

void fd_store_add(const char *name, int fd)
{
	char text[128];

	/* FDPOLL=0 keeps systemd from dropping the descriptor when poll() reports an error. */
	snprintf(text, sizeof(text), "FDSTORE=1\nFDNAME=%s\nFDPOLL=0", name);
	sd_pid_notify_with_fds(0, 0, text, &fd, 1);
}

void fd_store_remove(const char *name)
{
	sd_notifyf(0, "FDSTOREREMOVE=1\nFDNAME=%s", name);
}

void fd_store_take_all(void (*take)(void *data, const char *name, int fd), void *data)
{
	char **names = NULL;
	int n = sd_listen_fds_with_names(1, &names);

	for (int i = 0; i < n; i++) {
		take(data, names[i], SD_LISTEN_FDS_START + i);
		free(names[i]);
	}
	free(names);
}
#else
void notify_ready(void)
{
}

void notify_reloading(void)
{
}

void notify_stopping(void)
{
}

void notify_status(const char *text)
{
}

void fd_store_add(const char *name, int fd)
{
}

void fd_store_remove(const char *name)
{
}

void fd_store_take_all(void (*take)(void *data, const char *name, int fd), void *data)
{
}
#endif
