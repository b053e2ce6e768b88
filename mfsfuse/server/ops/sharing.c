/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The server's operations USES and GATHER, which ask about a file's other users. Only root may ask.
 */
#include <errno.h>

#include "mfsfuse/server/files/open_files.h"
#include "mfsfuse/server/ops/handlers.h"
#include "mfsfuse/server/sharing/mappers.h"
#include "mfsfuse/server/sharing/uses.h"

int op_uses(struct request *rq, struct reply *rp)
{
	_cleanup_file_ref_ struct file_ref file = {.s = rq->s};
	const int r = rq->h.uid ? -EPERM : served_file_get(rq->s, rq->h.file, &file.f);

	return r < 0 ? r : uses_find(rq->s, file.f, rq->h.a, &rp->h.a);
}

int op_gather(struct request *rq, struct reply *rp)
{
	_cleanup_file_ref_ struct file_ref file = {.s = rq->s};
	const int r = rq->h.uid ? -EPERM : served_file_get(rq->s, rq->h.file, &file.f);

	if (r < 0)
		return r;
	rp->h.a = mappers_gather(rq->s, file.f, rq->h.a, rq->h.b);
	return 0;
}
