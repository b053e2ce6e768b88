/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compares two processes in /proc; see confinement.h. Nothing here touches a user's files. */
#include "daemon/base/confinement.h"

#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/number.h"
#include "common/system/proc.h"

#define UNKNOWN "cannot be examined"

static const struct sign {
	const char *name, *words;
} views[] = {
	{"ns/user", "has a user namespace of its own"},
	{"ns/mnt", "has a mount namespace of its own"},
	{"ns/net", "has a network namespace of its own"},
	{"ns/pid", "has a PID namespace of its own"},
	{"ns/ipc", "has an IPC namespace of its own"},
	{"root", "has another root directory"},
};

const char *confinement_find_in_job(pid_t pid, pid_t init)
{
	char its[PATH_MAX], ours[PATH_MAX];

	for (size_t i = 0; i < ARRAY_SIZE(views); i++) {
		const char *link = views[i].name;
		const ssize_t len = readlink(proc_path(pid, "%s", link).s, its, sizeof(its));

		if (len < 0)
			return UNKNOWN;
		if (readlink(proc_path(init, "%s", link).s, ours, sizeof(ours)) != len ||
		    memcmp(its, ours, (size_t)len) != 0)
			return views[i].words;
	}
	return NULL;
}

static const char *compare_status(const char *its, const char *ours)
{
	static const struct sign counts[] = {
		{"\nSeccomp_filters:", "has a system call filter"},
		/* Linux does not show Landlock, but users can have it only with this flag. */
		{"\nNoNewPrivs:", "has the flag no_new_privs"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(counts); i++)
		if (number_after(its, counts[i].name, 10) > number_after(ours, counts[i].name, 10))
			return counts[i].words;
	if (number_after(its, "\nUid:", 10) == 0 &&
	    number_after(ours, "\nCapEff:", 16) & ~number_after(its, "\nCapEff:", 16))
		return "lacks some of root's capabilities";
	return NULL;
}

/* AppArmor writes "PROFILE (MODE)", and SELinux "USER:ROLE:TYPE:LEVEL". */
static bool has_own_profile(pid_t pid)
{
	_cleanup_free_ char *its = NULL, *ours = NULL;

	if (proc_read(pid, "attr/current", &its) < 0 ||
	    proc_read(getpid(), "attr/current", &ours) < 0 || !strcmp(its, ours))
		return false;
	if (strstr(its, " ("))
		return !strstr(its, " (complain)") && !strstr(its, " (unconfined)");
	return strchr(its, ':') && !strstr(its, ":unconfined_");
}

const char *confinement_find(pid_t pid)
{
	_cleanup_free_ char *its = NULL, *ours = NULL;
	const char *words = confinement_find_in_job(pid, getpid());

	if (words)
		return words;
	if (proc_read(pid, "status", &its) < 0 || proc_read(getpid(), "status", &ours) < 0)
		return UNKNOWN;
	words = compare_status(its, ours);
	return !words && has_own_profile(pid) ? "has a profile of AppArmor or SELinux" : words;
}
