/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lets mosix-mfsd ask its clients about a file (MFS_OP_ASK), and wait for their answers. */
#ifndef MOSIX_MFSFUSE_SERVER_SHARING_QUESTIONS_H
#define MOSIX_MFSFUSE_SERVER_SHARING_QUESTIONS_H

#include "mfsfuse/server/session/request.h"

/* Returns true if the session must be asked, and gives its handle of the file. */
typedef bool question_for_fn(struct session *s, const void *arg, struct mfs_fh *ret);

/*
 * Returns true if a client says yes. One that is silent for two seconds counts as saying no. A gate
 * (gate.h) may call this. Only MFS_ASK_HOME uses @job.
 */
bool questions_ask(enum mfs_question kind, uint64_t job, question_for_fn *is_for, const void *arg);

int op_answer(struct request *rq, struct reply *rp);

#endif
