/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Searches a command for paths and patterns that match files in /dev/shm; see home_shm.h. */
#include "cli/run/advice/home_shm.h"

#include <glob.h>
#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"

#define SHM "/dev/shm/"

static bool names_files(const char *text)
{
	_cleanup_free_ char *pattern = strndup(text, strcspn(text, " \t\n\"'`;:,&|<>()"));
	glob_t found;

	if (!pattern || !strcmp(pattern, SHM) || glob(pattern, GLOB_NOSORT, NULL, &found) != 0)
		return false;
	globfree(&found);
	return true;
}

bool home_shm_is_named(char *const *argv)
{
	for (; *argv; argv++)
		for (const char *p = *argv; (p = strstr(p, SHM)); p++)
			if (names_files(p))
				return true;
	return false;
}
