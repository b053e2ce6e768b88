/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads what a thread that waits at a gate is doing; see gate_call.h. */
#include "mfsfuse/server/changes/gate_call.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "mfsfuse/server/base/server.h"
#include "mfsfuse/server/changes/leases.h"

/* A thread reports its event before it sleeps, but /proc shows the call only once it sleeps. */
#define SLEEP_TRIES 5000
#define SLEEP_PAUSE_US 20

/* Returns the text of a file in /proc/TID, or NULL. */
static char *read_thread_file(pid_t tid, const char *name)
{
	char path[48], *text = NULL;

	snprintf(path, sizeof(path), "../%d/%s", (int)tid, name);
	return file_read_at(server.proc, path, 256, &text, NULL) < 0 ? NULL : text;
}

static struct gate_call parse_call(char *text)
{
	struct gate_call c = {.number = strtol(text, &text, 10)};

	for (size_t i = 0; i < ARRAY_SIZE(c.args); i++)
		c.args[i] = strtoul(text, &text, 16);
	return c;
}

struct gate_call gate_call_read(pid_t tid)
{
	for (int i = 0; i < SLEEP_TRIES; i++) {
		_cleanup_free_ char *text = read_thread_file(tid, "syscall");

		if (!text)
			break;
		if (strcmp(text, "running\n") != 0)
			return parse_call(text);
		usleep(SLEEP_PAUSE_US);
	}
	return (struct gate_call){.number = -1};
}

bool gate_call_is_restore(pid_t tid)
{
	_cleanup_free_ char *name = read_thread_file(tid, "comm");
	struct stat owner;
	char path[32];

	snprintf(path, sizeof(path), "../%d", (int)tid);
	return name && strcmp(name, "criu\n") == 0 && fstatat(server.proc, path, &owner, 0) == 0 &&
	       owner.st_uid == 0;
}

bool gate_call_is_helper(pid_t tid)
{
	_cleanup_free_ char *name = read_thread_file(tid, "comm");

	return name && !strncmp(name, "mosix-", strlen("mosix-"));
}

/* The kernel already counts a writer that waits at a gate, and that is quicker to ask. */
enum gate_access gate_call_access(pid_t tid, int fd)
{
	struct gate_call c;

	if (lease_rules_out_writer(fd))
		return GATE_READS;
	c = gate_call_read(tid);
	if (c.number == SYS_open || c.number == SYS_openat)
		return c.args[c.number == SYS_open ? 1 : 2] & (O_ACCMODE | O_TRUNC) ? GATE_WRITES
										    : GATE_READS;
	if (c.number == SYS_execve || c.number == SYS_execveat)
		return GATE_READS;
	return c.number == SYS_creat ? GATE_WRITES : GATE_UNKNOWN;
}
