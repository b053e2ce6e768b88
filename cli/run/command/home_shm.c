/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Searches text, because the files that a command names need not exist yet; see home_shm.h. */
#include "cli/run/command/home_shm.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "ckpt/process/own_shm.h"
#include "common/cleanup.h"
#include "common/files/mount_point.h"

/* Whatever precedes the name may be an option, as in -T/dev/shm. */
static bool is_named_in(const char *text)
{
	for (const char *p = text; (p = strstr(p, OWN_SHM_USUAL));) {
		p += strlen(OWN_SHM_USUAL);
		if (!isalnum((unsigned char)*p) && *p != '_' && *p != '-' && *p != '.')
			return true;
	}
	return false;
}

static bool is_tmpdir(void)
{
	const char *tmpdir = getenv("TMPDIR");
	_cleanup_free_ char *real = tmpdir ? realpath(tmpdir, NULL) : NULL;

	return tmpdir && path_is_within(real ? real : tmpdir, OWN_SHM_USUAL);
}

bool home_shm_is_named(const struct run_opts *o, const char *cwd)
{
	for (char *const *word = o->argv; *word; word++)
		if (is_named_in(*word))
			return true;
	return path_is_within(cwd, OWN_SHM_USUAL) || (o->output && is_named_in(o->output)) ||
	       (!o->has_own_tmpdir && is_tmpdir());
}
