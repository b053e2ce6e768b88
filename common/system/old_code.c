/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compares the program and the libraries of a process with the installed ones (old_code.h). */
#include "common/system/old_code.h"

#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/system/proc.h"
#include "common/system/proc_maps.h"

static bool is_deleted(const char *name)
{
	return proc_name_length(name) != strlen(name);
}

bool old_code_is_deleted(pid_t pid)
{
	char name[PATH_MAX] = "";

	return readlink(proc_path(pid, "exe").s, name, sizeof(name) - 1) > 0 && is_deleted(name);
}

static int match_deleted_library(void *arg, const struct proc_mapping *m)
{
	return !m->shared && strstr(m->name, ".so") && is_deleted(m->name);
}

enum old_code old_code_find(pid_t pid, const char *program)
{
	struct stat running, installed;

	if (stat(proc_path(pid, "exe").s, &running) < 0 || stat(program, &installed) < 0)
		return OLD_NOTHING;
	if (running.st_dev != installed.st_dev || running.st_ino != installed.st_ino)
		return OLD_PROGRAM;
	return proc_maps_each(pid, match_deleted_library, NULL) > 0 ? OLD_LIBRARY : OLD_NOTHING;
}
