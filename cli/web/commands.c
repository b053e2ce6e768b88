/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists and runs the commands of the page; see commands.h. */
#include "cli/web/commands.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/pidfd.h>
#include <sys/sendfile.h>
#include <unistd.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/child.h"

#define ERRORS_MAX 8192

static const struct web_command commands[] = {
	{"nodes", {"nodes", "--json"}, {NULL}},
	{"history", {"nodes", "--json", "--history"}, {NULL}},
	{"jobs", {"ps", "--json", "--all", "--cluster", "--tree", "--max-waiting=2000"}, {NULL}},
	{"ended", {"ps", "--json", "--all", "--cluster", "--ended"}, {NULL}},
	{"moves", {"moves", "--json", "--all", "--last=300"}, {NULL}},
	{"way", {"moves", "--json"}, {"job"}},
	{"explain", {"explain", "--json"}, {"job"}},
	{"logs", {"logs", "--json"}, {"job"}},
	{"check", {"check", "--json"}, {NULL}},
	{"migrate", {"migrate", "--json"}, {"job", "node"}},
	{"checkpoint", {"checkpoint", "--json"}, {"job", "file"}},
	{"lock", {"lock", "--json"}, {"job"}},
	{"unlock", {"unlock", "--json"}, {"job"}},
	{"freeze", {"freeze", "--json"}, {"job"}},
	{"continue", {"continue", "--json"}, {"job"}},
	{"priority", {"priority", "--json"}, {"priority", "job"}},
	{"terminate", {"kill", "-TERM"}, {"job"}},
	{"kill", {"kill", "-KILL"}, {"job"}},
	{"drain", {"drain", "--json", "--no-wait"}, {"node"}},
	{"undrain", {"undrain", "--json"}, {"node"}},
};

const struct web_command *web_command_find(const char *name)
{
	for (size_t i = 0; i < ARRAY_SIZE(commands); i++)
		if (!strcmp(commands[i].name, name))
			return &commands[i];
	return NULL;
}

/* Returns the result of child_wait(). */
static int wait_while_connected(pid_t pid, int client)
{
	_cleanup_fd_ int pidfd = pidfd_open(pid, 0);
	struct pollfd p[] = {{.fd = pidfd, .events = POLLIN}, {.fd = client, .events = POLLRDHUP}};

	if (pidfd < 0 || TEMP_FAILURE_RETRY(poll(p, ARRAY_SIZE(p), -1)) < 0 || !p[0].revents)
		kill(pid, SIGKILL);
	return child_wait(pid);
}

int web_command_run(const char *mosixctl, const struct web_command *c,
		    const char *const values[WEB_OPERANDS_MAX], int client, struct web_output *ret)
{
	const char *argv[WEB_OPTIONS_MAX + WEB_OPERANDS_MAX + 3] = {mosixctl};
	_cleanup_fd_ int out = memfd_create("output", MFD_CLOEXEC);
	_cleanup_fd_ int err = memfd_create("errors", MFD_CLOEXEC);
	size_t count = 1;
	pid_t pid;

	if (out < 0 || err < 0)
		return -errno;
	for (size_t i = 0; i < WEB_OPTIONS_MAX && c->options[i]; i++)
		if (!geteuid() || strcmp(c->options[i], "--all") != 0)
			argv[count++] = c->options[i];
	argv[count++] = "--";
	for (size_t i = 0; i < WEB_OPERANDS_MAX && c->operands[i]; i++)
		argv[count++] = values[i];
	pid = child_spawn(argv, -1, out, err);
	if (pid < 0)
		return pid;
	ret->has_failed = wait_while_connected(pid, client) != 0;
	if (write(out, "\f", 1) < 0 || sendfile(out, err, &(off_t){0}, ERRORS_MAX) < 0)
		return -errno;
	ret->fd = steal_fd(&out);
	return 0;
}
