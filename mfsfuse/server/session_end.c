/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Implements session_end.h. */
#include "mfsfuse/server/session_end.h"

#include <utlist.h>

#include "mfsfuse/server/delegation/delegations.h"
#include "mfsfuse/server/files/open_files.h"
#include "mfsfuse/server/inotify/file_events.h"
#include "mfsfuse/server/locks/owners.h"
#include "mfsfuse/server/ops/working_directories.h"

void sessions_expire(void)
{
	struct session *s, *next;

	LL_FOREACH_SAFE (sessions_take_expired(), s, next) {
		deleg_end(s);
		events_end(s);
		lock_owners_free(s);
		served_files_free(s);
		held_dirs_free(s->held_dirs);
		session_free(s);
	}
}
