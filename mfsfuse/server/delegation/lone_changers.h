/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The server does not grant the attributes of a directory that has just changed, because the next
 * change would recall them. A client's own changes cause no recall, though. So the jobs of a client
 * get that grant while nobody else changes the directory.
 */
#ifndef MOSIX_MFSFUSE_SERVER_DELEGATION_LONE_CHANGERS_H
#define MOSIX_MFSFUSE_SERVER_DELEGATION_LONE_CHANGERS_H

#include "mfsfuse/server/session/request.h"
#include "mfsfuse/wire/wire.h"

struct mutation;
struct object;

/* Part of a directory's object. */
struct changers {
	const struct session *last; /* only to compare; NULL: a local process */
	int64_t last_at, others_at; /* when it and anybody else made a change, as time() counts */
	bool last_has_log;
};

/* Adds MFS_GRANT_PARENT to the finished reply, after a job has changed a name in @dir. */
void lone_changer_grant(const struct request *rq, int dir, struct reply *rp);

/* The rest needs deleg.lock. */

void lone_changer_note(struct object *o, const struct mutation *m);
/* True if the session may get the attributes of the directory @fh, however new they are. */
bool is_lone_changer(struct session *s, const struct mfs_fh *fh);

#endif
