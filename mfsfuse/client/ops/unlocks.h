/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Holds a job's unlock until its earlier output has arrived at home, which its guest tells
 * (job/guest/unlocks.h). Otherwise the next holder of the lock could write first.
 *
 * A lock that ends with a close is held at FLUSH, while the program is still inside close(2). At
 * RELEASE it may have written more, and that output must follow the unlock (dispatch/closes.h).
 */
#ifndef MOSIX_MFSFUSE_CLIENT_OPS_UNLOCKS_H
#define MOSIX_MFSFUSE_CLIENT_OPS_UNLOCKS_H

#include <sys/types.h>

/*
 * Calls @go_on(@arg) when the job of @pid has no earlier output under way. That may be at once, or
 * in another thread, which then has the caller's current request.
 */
void unlock_after_output(pid_t pid, uid_t uid, void (*go_on)(void *arg), void *arg);

#endif
